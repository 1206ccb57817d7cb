"""Follow docs/install.md on fresh hosts with Debian 12 and 13, and count the commands. tests/package/run starts it.

SPDX-License-Identifier: Apache-2.0
"""
import os
import pathlib
import re
import subprocess
import sys

from testenv.cluster import World
from testenv.hosts import find_on_page, send_message
from testenv.wait import Failure, check, check_equal, wait_for
from package_test import Machine
from testenv.network import Network

PAGE = (pathlib.Path(__file__).parents[2] / "docs/install.md").read_text().replace("\\\n", "")
PASSWORD = "twelve and more characters"
SERIAL = "564D0A1B2C3D-FFFF"  # That of esa1 on the page.


def commands_under(heading: str) -> list[tuple[str, str]]:
    """Host and command of each line with a prompt."""
    section = PAGE.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return re.findall(r"^    (mx\d)# (.*)", section, re.M)


class Site:
    def __init__(self, world: World) -> None:
        self.world = world
        self.network = Network(world, ["mx1", "mx2", "mx3"])
        self.machines: dict[str, Machine] = {}

    def install(self, number: int, root: str) -> None:
        machine = self.machines[f"mx{number}"] = Machine(self.world, root, number, self.network)
        machine.run("apt-get install -qy /new.deb; ! systemctl is-active musterd")
        print(f"{machine.name} runs Debian {machine.run('cat /etc/debian_version')}", end="", flush=True)

    def type(self, commands: list[tuple[str, str]]) -> int:
        """There is no terminal: a token is piped instead of pasted, and --yes answers. Their number."""
        token = ""
        for host, command in commands:
            print(f"{host}# {command}", flush=True)
            is_token = "token create" in command
            text = self.machines[host].run(command if is_token else f"{command} --yes 2>&1", token)
            token = text if is_token else ""
            print("" if is_token else text, end="", flush=True)
        return len(commands)

    def find(self, receiver: str, server: str, mid: int) -> None:
        sender = f"sender{mid}@example.org"
        send_message(self.machines[receiver].address, "esa1", mid, sender)
        check_equal("what the page finds",
                    find_on_page(f"{self.machines[server].address}:8443", "ann", PASSWORD, sender), [(SERIAL, mid)])
        print(f"a message sent by syslog to {receiver} is found on the page of {server}", flush=True)

    def wait_healthy(self) -> None:
        first = self.machines["mx1"]
        wait_for("three voters", lambda: first.status()["can_lose"] == 1, 60)
        for machine in self.machines.values():
            machine.wait("muster status --exit-code")
            check_equal("units in trouble", machine.run(
                "systemctl list-units --state=failed,auto-restart --no-legend 'muster*'"), "")


def follow(site: Site, twelve: str, thirteen: str) -> None:
    for number, root in ((1, twelve), (2, thirteen), (3, twelve)):
        site.install(number, root)
    first = site.machines["mx1"]
    first.run("umask 077; cat >/root/password", PASSWORD)
    count = site.type(commands_under("2. Set up the first host")[1:] + commands_under("3. Add two hosts"))
    check(count <= 5, f"{count} commands for three hosts")
    site.find("mx2", "mx3", 1)
    site.wait_healthy()

    site.machines["mx3"].shut_down()
    site.machines["mx3"].remove()
    site.install(3, thirteen)
    replacing = site.type(commands_under("Replace a host"))
    site.find("mx3", "mx3", 2)
    site.wait_healthy()

    # The key is older than the joins and the removal, and the snapshot is verified where it was never seen.
    third = site.machines["mx3"]
    third.run("systemctl is-enabled muster-snapshot.timer; systemctl start muster-snapshot")
    third.run("umask 077; cat >/root/key", first.run("cat /root/muster-recovery.key"))
    print(third.run("muster snapshot verify /var/backups/muster/* --recovery-key-file /root/key"), flush=True)

    third.run("systemctl restart musterd; muster node status")  # The socket is open when systemctl returns.
    third.run("echo nonsense >>/etc/muster/musterd.conf; ! systemctl restart musterd")
    print(f"after installing: {count} commands for three hosts, {replacing} to replace one", flush=True)


def main() -> None:
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with World("install") as world:
        site = Site(world)
        try:
            follow(site, *map(os.path.abspath, sys.argv[1:]))
        except Failure:
            for machine in site.machines.values():
                print(machine.run("journalctl --no-pager -n 30; muster status || true"))
            raise
        finally:
            for machine in site.machines.values():
                machine.shut_down()


if __name__ == "__main__":
    main()
