"""The README's commands, typed at the terminals of two freshly installed hosts, beside the simulated cloud.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import pty
import re
import shutil
import time

from fixed_demo import ROOT
from testenv.cloud import Cloud
from testenv.cluster import World
from testenv.hosts import ENVIRONMENT, Host, shown_key
from testenv.network import Network
from testenv.terminal import answer_questions
from testenv.wait import PATIENCE

SERIAL, CLIENT = "564D0A1B2C3D-FFFF", "client-7d1f3a"  # As the README has them.
PASSWORD = "twelve and more characters"


def use_cloud(host: Host, cloud: Cloud) -> None:
    region = cloud.endpoints["regions"]["eu"]
    shutil.copy(cloud.endpoints["ca"], host.file("/etc/cloud.pem"))
    host.file("/etc/cloud.pem").chmod(0o644)
    with host.file("/units/musterd.service").open("a") as unit:
        unit.write(f"Environment=MUSTER_VISIBILITY_URL={region['visibility']} MUSTER_CTIA_URL={region['private_intel']}"
                   " MUSTER_CLOUD_CA_FILE=/etc/cloud.pem\n")


def type_at(host: Host, command: str, answers: dict) -> str:
    pid, terminal = pty.fork()
    if pid == 0:
        os.execvpe("nsenter", [*host.enter, "sh", "-c", command], ENVIRONMENT)
    text = answer_questions(terminal, time.monotonic() + 30 * PATIENCE, answers)
    os.close(terminal)
    assert os.waitpid(pid, 0)[1] == 0, f"{host.name}# {command}\n{text}"
    return text


def test_the_commands_work_as_shown(world: World) -> None:
    network = Network(world, ["a", "b"])
    cloud = Cloud(world, network.address(None))
    cloud.add_client(CLIENT, PASSWORD, "eu")
    hosts = {name: Host(world, network, place, name) for place, name in (("a", "node1"), ("b", "node2"))}
    for host in hosts.values():
        use_cloud(host, cloud)
    answers = {"SERIAL [none]: ": f"esa1={SERIAL}", "characters: ": PASSWORD, "again: ": PASSWORD,
               "password: ": PASSWORD, "[yes/no] ": "yes", "from there: ": shown_key, "]: ": ""}

    commands = re.findall(r"^(node\d)# (.*)$", (ROOT / "README.md").read_text(), re.M)
    for name, command in commands:
        if token := re.search(r"^muster\d\.\S+", type_at(hosts[name], command, answers), re.M):
            answers["token: "] = token[0]

    def ask(command: str) -> dict:
        return json.loads(hosts["node2"].run(f"muster {command} -o json --timeout 60 2>/dev/null"))
    assert sorted(member["name"] for member in ask("status")["members"]) == ["node1", "node2"]
    registration = ask("registration status")
    assert (registration["state"], registration["region"], registration["serial"]) == ("registered", "EUROPE", SERIAL)
    assert ask("export status")["only"] == "threats"
    hosts["node2"].run("muster credentials verify main --timeout 60")
