"""deploy/demo-phishing gets from a reported mail to deleted and removed copies, a blocked domain, a listed sender and
a report, with one call for verdicts, one for links.

SPDX-License-Identifier: Apache-2.0
"""
import subprocess
from pathlib import Path

from testenv.appliance import Appliance
from testenv.cluster import PASSING, Cluster, World
from testenv.graph import Graph
from testenv.wait import check, check_equal, wait_for

DEMO = Path(__file__).resolve().parents[3] / "deploy" / "demo-phishing"


def test_the_demo_contains_its_campaign(world: World) -> None:
    gateway = Appliance(world, "mx1", "564D0A1B2C3D-MX1")
    graph = Graph(world)
    cluster = Cluster(world, 1, **graph.settings)
    cluster.form()
    cluster.add_credentials()
    wait_for("it knows the commands", lambda: cluster.leader().status()["level"] >= 4, 30, PASSING)
    demo = Path(world.directory, "demo")  # Laid out as deploy/demo does it.
    (demo / "mx1").mkdir(parents=True)
    (demo / "mx1" / "rpc.sock").symlink_to(cluster.nodes[0].socket)
    (demo / "cloud").symlink_to(cluster.cloud.directory)
    (demo / "gateway-mx1").symlink_to(Path(gateway.path).parent)
    (demo / "m365").symlink_to(Path(graph.ca_path).parent)
    (demo / "m365" / "url").write_text(graph.url)
    graph.connect(cluster.nodes[0])
    gateway.state(dictionaries={"machine": {"muster_senders": [], "muster_urls": []}})
    gateway.add_rest(cluster.nodes[0])
    environment = {**world.environment(), "MUSTER_DEMO_DIR": str(demo), "MUSTER_BUILD": world.build}
    done = subprocess.run([DEMO], env=environment, capture_output=True, text=True, check=False)
    check(done.returncode == 0, done.stdout + done.stderr)
    for route in ("enrich/deliberate", "enrich/refer"):
        check(f" 1 POST /iroh/iroh-{route}/observables" in done.stdout, done.stdout)
    check_equal("the deleted copies", sorted(gateway.state()["deleted"]), [900109, 900110, 900111, 900112])
    report = (demo / "wave-1" / "report.md").read_text()
    for words in ("12 messages arrived", "8 people received", "quarantine for 4", "2 users clicked",
                  "Deleted 4 held copies", "Added 3 entries", "Cisco XDR carried out 1 action",
                  "Removed 8 delivered copies", "passwords are reset"):
        check(words in report, f"{words} is not in: {report}")
