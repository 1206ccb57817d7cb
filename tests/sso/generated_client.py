"""Generates a client from the served OpenAPI file, and runs client.mts with it: generated_client.py WORK

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

from testenv.page import new_script
from testenv.cluster import Cluster, Node, World
from testenv.slapd import make_certificate
from testenv.wait import Failure, check, check_equal, wait_for
from testenv.page import begin

MANUAL = pathlib.Path(__file__).parents[2] / "docs/reference/api.md"
BAIT = "https://wage-desk.test/in"
REPORTED = f"From: a@bulk.test\r\nTo: ann@example.com\r\nSubject: 給与\r\nMessage-ID: <1@bulk.test>\r\n\r\n{BAIT}\r\n"
AT_MS = 1769904000000  # 2026-02-01
COMMON = {"revision": 1, "complete": True, "disposition": "delivered",
          "observables": [{"type": "url", "value": BAIT}, {"type": "domain", "value": "wage-desk.test"}]}
RECORDS = [{**COMMON, "serial": "ESA1", "mid": 1, "start_ms": AT_MS, "last_ms": AT_MS, "direction": "incoming",
            "sender": "a@bulk.test", "recipients": ["ann@example.com"], "recipient_count": 1, "subject": "給与",
            "message_id": "<1@bulk.test>"},
           {**COMMON, "serial": "WSA1", "mid": 0, "icid": 1, "start_ms": AT_MS + 60000, "last_ms": AT_MS + 60000,
            "direction": "web", "request": {"user": "ann", "method": "GET", "url": BAIT, "status": 200}}]


def type_examples(world: World, node: Node, address: str, certificate: str) -> None:
    """The manual's commands, with only the host and the domain replaced. This site has no gateway and no alert."""
    blocks = re.findall(r"```sh\n(.*?)```", MANUAL.read_text().split("## Calls")[0], re.DOTALL)
    script = "".join(blocks).replace("mx1.example.com:8443", address).replace("evil.example", "wage-desk.test")
    shutil.copy(certificate, os.path.join(world.directory, "muster-ca.pem"))
    pathlib.Path(world.directory, "reported.eml").write_text(REPORTED)
    muster = f'muster() {{ "{world.program("muster")}" --socket "{node.socket}" "$@"; }}\n'
    result = subprocess.run(["bash", "-c", muster + script], cwd=world.directory, env={"PATH": os.environ["PATH"]},
                            capture_output=True, text=True, check=False)
    check_equal("curl's failures", [line for line in result.stderr.splitlines() if line.startswith("curl:")],
                ["curl: (22) The requested URL returned error: 404"] * 2)
    for wanted in ("a@bulk.test\t給与\n", "time,appliance", "\nann\n", "no_rest_access", "no alert 7"):
        check(wanted in result.stdout, f"{wanted!r} in {result.stdout} {result.stderr}")


def main(work: str) -> None:
    with World("client") as world:
        cluster = Cluster(world, 1, web_user="nobody")
        cluster.form()
        node = cluster.nodes[0]
        certificate = make_certificate(world.directory, "page", "-addext", "subjectAltName=IP:127.0.0.1")
        key = os.path.join(world.directory, "page.key")
        os.chmod(key, 0o644)
        address = begin(world, node, "--certificate", certificate, "--key", key).address
        token = wait_for("a token", lambda: new_script(node, address, "reports", "viewer"), 30, (Failure,)).token
        node.call("records.submit", {"feed": "test", "records": RECORDS})
        type_examples(world, node, address, certificate)
        for command in (["curl", "-fsS", "--noproxy", "*", "--cacert", certificate, "-o", "openapi.json",
                         f"https://{address}/api/v1/openapi.json"],
                        ["node_modules/.bin/openapi-typescript", "openapi.json", "-o", "muster.d.ts"],
                        ["node_modules/.bin/tsc", "--strict", "--module", "nodenext", "client.mts"]):
            subprocess.run(command, cwd=work, check=True)

        def run(**trust: str) -> subprocess.CompletedProcess:
            environment = {"PATH": os.environ["PATH"], "MUSTER_URL": f"https://{address}", "MUSTER_TOKEN": token,
                           "REPORTED_MAIL": REPORTED, **trust}
            return subprocess.run(["node", "client.mjs"], cwd=work, env=environment, capture_output=True, text=True,
                                  check=False)
        check("SELF_SIGNED_CERT" in run().stderr, "the client checks the certificate")
        result = run(NODE_EXTRA_CA_CERTS=certificate)
        check(result.returncode == 0, result.stderr)
        check_equal("what the client found", json.loads(result.stdout),
                    {"subjects": ["給与"], "clicked": ["ann"], "refused": [403, True]})


if __name__ == "__main__":
    main(sys.argv[1])
