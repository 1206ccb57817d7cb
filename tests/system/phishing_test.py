"""deploy/demo-phishing gets from a reported mail to a blocked domain and a listed sender, with one call for
verdicts, one for links.

SPDX-License-Identifier: Apache-2.0
"""
import os
import subprocess
from pathlib import Path

from muster_cluster import PASSING, Cluster, World
from muster_wait import check, wait_for
from simulated_appliance import Appliance

DEMO = Path(__file__).resolve().parents[2] / "deploy" / "demo-phishing"


def main() -> None:
    with World("phishing") as world:
        gateway = Appliance(world, "mx1", "MX1")
        cluster = Cluster(world, 1)
        cluster.form()
        cluster.add_credentials()
        wait_for("it knows the commands", lambda: cluster.leader().status()["level"] >= 3, 30, PASSING)
        demo = Path(world.directory, "demo")  # Laid out as deploy/demo does it.
        (demo / "a").mkdir(parents=True)
        (demo / "a" / "rpc.sock").symlink_to(cluster.nodes[0].socket)
        (demo / "cloud").symlink_to(cluster.cloud.directory)
        (demo / "gateway-mx1").symlink_to(Path(gateway.path).parent)
        gateway.state(dictionaries={"machine": {"muster_senders": []}})
        gateway.add_rest(cluster.nodes[0])
        environment = {**world.environment(), "MUSTER_DEMO_DIR": str(demo), "MUSTER_BUILD": os.environ["MUSTER_BUILD"]}
        done = subprocess.run([DEMO], env=environment, capture_output=True, text=True, check=False)
        check(done.returncode == 0, done.stdout + done.stderr)
        for route in ("enrich/deliberate", "enrich/refer"):
            check(f" 1 POST /iroh/iroh-{route}/observables" in done.stdout, done.stdout)
        found = cluster.call("case.show", {"case": "1"})["observables"]
        check([one["type"] for one in found] == ["ip", "domain", "url"], f"found in the mail: {found}")
        acted = [one["title"] for one in cluster.call("pivot.history", {"case": "1"})["actions"]]
        check(acted == ["List this sender", "Block this domain"], f"the actions of the case: {acted}")


if __name__ == "__main__":
    main()
