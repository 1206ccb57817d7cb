"""Upgrade a running host from Debian 12 to 13, as docs/start/install.md says. tests/package/run starts it.

SPDX-License-Identifier: Apache-2.0
"""
import os
import subprocess
import sys

from package_test import Machine
from testenv.cluster import World
from testenv.hosts import find_on_page, send_message
from testenv.network import Network
from testenv.wait import check, check_equal

PASSWORD = "twelve and more characters"
# The packages of the libraries that the programs load.
LOADED = ("ldd /usr/bin/muster* /usr/libexec/muster/* | awk '$2 == \"=>\" { print \"*/\" $1 }' | sort -u | "
          "xargs dpkg -S | cut -d: -f1")


def upgrade(world: World, machine: Machine) -> None:
    def find(sender: str) -> list[tuple[str, int]]:
        return find_on_page(f"{machine.address}:8443", "ann", PASSWORD, sender)

    machine.run("dpkg --configure muster")
    machine.run("muster setup --yes --cluster hq --gateway esa1=A --admin ann --password-file -", PASSWORD)
    send_message(machine.address, "esa1", 1, "before@example.org")
    check_equal("on Debian 12", find("before@example.org"), [("A", 1)])
    machine.run("export DEBIAN_FRONTEND=noninteractive; apt-get full-upgrade -qy; apt-get autoremove -qy")
    machine.reboot(world)
    machine.run("grep ^13 /etc/debian_version; dpkg -s libldap2")
    obsolete = {line.split("/")[0] for line in machine.run("apt list '?obsolete'").splitlines()}
    loaded = set(machine.run(LOADED).split())
    check("muster" in obsolete and "libc6" in loaded, f"the lists are incomplete: {obsolete}, {loaded}")
    check_equal("libraries that get no updates", loaded & obsolete, set())
    send_message(machine.address, "esa1", 2, "after@example.org")
    check_equal("on Debian 13", find("before@example.org") + find("after@example.org"), [("A", 1), ("A", 2)])
    print(f"after the upgrade to Debian 13, all {len(loaded)} packages of libraries are its own", flush=True)


def main() -> None:
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with World("debian") as world:
        machine = Machine(world, os.path.abspath(sys.argv[1]), 1, Network(world, ["mx1"]))
        try:
            upgrade(world, machine)
        finally:
            machine.shut_down()


if __name__ == "__main__":
    main()
