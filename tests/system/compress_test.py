#!/usr/bin/env python3
"""Records are compressed while leaders are killed. They are still found, shown and known as duplicates.

SPDX-License-Identifier: Apache-2.0
"""
import os
import subprocess

from testenv.cluster import PASSING, Cluster, World
from testenv.ledger import Ledger, check_replicas
from testenv.log_lines import access_line
from testenv.wait import check_equal, wait_for

MESSAGES = 2500
REQUESTS = 2500

# Plain, these records take over 800 bytes each. The state's other rows count here, too.
BYTES_MAX = 500


def feed_requests(cluster: Cluster, log: str) -> None:
    world = cluster.nodes[0].world
    subprocess.run([world.program("muster-feed"), "-q", "--socket", cluster.leader().socket, "--serial", "W",
                    "--format", "access", log], check=True, env=world.environment())


def check_found(cluster: Cluster) -> None:
    for number in (10, 11):
        url = f"https://www.site{number}.test/news/{number}/index.html"
        [found] = cluster.call("records.search", {"key": "url", "value": url})["records"]
        [shown] = cluster.call("records.show", {"serial": "W", "icid": found["record"]["icid"]})["records"]
        check_equal("a request that is asked for by its id", shown["sequence"], found["sequence"])
    check_equal("requests of one user", cluster.call("report.count", {"key": "user", "value": "CORP\\user7@realm"})
                ["count"], REQUESTS // 50)


def main() -> None:
    with World("compress") as world:
        cluster = Cluster(world)
        cluster.form()
        log = os.path.join(world.directory, "access.log")
        with open(log, "w", encoding="utf-8") as out:
            out.writelines(access_line(number) for number in range(REQUESTS))
        feed_requests(cluster, log)
        feed = Ledger(cluster).feed(MESSAGES, "compress")
        for taken in (1, MESSAGES // 2):
            feed.wait_taken(taken)
            cluster.leader().kill()
            cluster.restart_dead()
        feed.join()
        for node in cluster.nodes:
            wait_for(f"the records of {node.name} are compressed",
                     lambda node=node: node.status()["store_used"] < BYTES_MAX * (MESSAGES + REQUESTS), 60, PASSING)
        check_found(cluster)
        feed_requests(cluster, log)
        check_equal("records after the log was read again", cluster.export()["produced"], MESSAGES + REQUESTS)
        check_replicas(cluster)
        print("compress_test: passed")


if __name__ == "__main__":
    main()
