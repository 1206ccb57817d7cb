"""Records are compressed while leaders are killed. They are still found, shown and known as duplicates.

SPDX-License-Identifier: Apache-2.0
"""
from testenv.cluster import PASSING, Cluster
from testenv.feed import Feed
from testenv.ledger import Ledger, check_replicas
from testenv.log_lines import access_line
from testenv.wait import check_equal, wait_for

MESSAGES = 2500
REQUESTS = 2500

# Plain, these records take over 800 bytes each. The state's other rows count here, too.
BYTES_MAX = 500


def check_found(cluster: Cluster) -> None:
    for number in (10, 11):
        url = f"https://www.site{number}.test/news/{number}/index.html"
        [found] = cluster.call("records.search", {"key": "url", "value": url})["records"]
        [shown] = cluster.call("records.show", {"serial": "W", "icid": found["record"]["icid"]})["records"]
        check_equal("a request that is asked for by its id", shown["sequence"], found["sequence"])
    check_equal("requests of one user", cluster.call("report.count", {"key": "user", "value": "CORP\\user7@realm"})
                ["count"], REQUESTS // 50)


def test_records_are_compressed_while_leaders_die(cluster: Cluster) -> None:
    log = "".join(access_line(number) for number in range(REQUESTS))
    Feed(cluster.leader()).read("W", log, "--format", "access")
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
    Feed(cluster.leader()).read("W", log, "--format", "access")
    check_equal("records after the log was read again", cluster.export()["produced"], MESSAGES + REQUESTS)
    check_replicas(cluster)
