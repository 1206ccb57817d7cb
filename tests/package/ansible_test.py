"""deploy/ansible takes three hosts that have only an SSH server to a cluster. tests/package/run starts it.

SPDX-License-Identifier: Apache-2.0
"""
import base64
import json
import os
import pathlib
import re
import subprocess
import sys

from testenv.cluster import World
from testenv.hosts import find_on_page, send_message
from testenv.network import Network
from testenv.wait import check, check_equal, contains, wait_for
from package_test import Machine

EXAMPLE = pathlib.Path(__file__).resolve().parents[2] / "deploy/ansible"
FAILED = 2  # Ansible's exit code if a host has failed.
PASSWORD = "twelve and more characters"
SERIAL = "564D0A1B2C3D-FFFF"  # That of esa1 in the example.
TOKEN = re.compile(r"muster\d\.[\w-]{20}")
# It stands before the tool in PATH, and records the arguments that other users of the host could see.
RECORDER = '#!/bin/sh\necho "$*" >>/var/log/arguments\nexec /usr/bin/muster "$@"\n'


class Site:
    """The machine that runs Ansible, and its hosts. The example's node1 has the host name mx1."""

    def __init__(self, world: World, package: str) -> None:
        self.world = world
        self.home = pathlib.Path(world.directory)
        self.network = Network(world, ["mx1", "mx2", "mx3"])
        self.machines: dict[int, Machine] = {}
        self.printed = ""
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.home / "id"], check=True)
        hosts = {f"node{number}": {"ansible_host": self.network.address(f"mx{number}")} for number in (1, 2, 3)}
        hosts["node3"].update(ansible_user="ops", muster_host_options=["--store-size=20480"])
        (self.home / "site.json").write_text(json.dumps({"muster": {"hosts": hosts, "vars": {
            "muster_package": package, "muster_admin_password": PASSWORD}}}))
        # A date is no JSON, so Ansible 2.14 cannot pass on the variables of a host that has one.
        (self.home / "host_vars").mkdir()
        (self.home / "host_vars/node2.yml").write_text("installed_on: 2026-05-01\n")

    def boot(self, number: int, root: str) -> None:
        machine = self.machines[number] = Machine(self.world, root, number, self.network)
        machine.write("/etc/apt/sources.list", "deb [trusted=yes] file:/var/mirror ./\n")
        machine.write("/usr/local/bin/muster", RECORDER)
        machine.run("chmod +x /usr/local/bin/muster; test ! -e /usr/bin/python3; test ! -e /usr/bin/muster")
        if number == 3:
            machine.run("apt-get update -qq; apt-get install -qq sudo; useradd -m ops; "
                        "echo 'ops ALL=NOPASSWD: ALL' >/etc/sudoers.d/ops")
        home = "/home/ops" if number == 3 else "/root"
        machine.run(f"mkdir -p {home}/.ssh; cat >{home}/.ssh/authorized_keys", (self.home / "id.pub").read_text())
        machine.run("systemctl unmask ssh; systemctl start ssh")
        with open(self.home / "known_hosts", "a") as known:
            known.write(f"{machine.address} {machine.run('cat /etc/ssh/ssh_host_ed25519_key.pub')}")

    def play(self, *options: str, expect: int = 0) -> set[str]:
        """The hosts that Ansible calls changed. It prints as much as it can."""
        ran = subprocess.run(
            ["ansible-playbook", "-vvvv", "--diff", "-i", EXAMPLE / "inventory.yml", "-i", self.home / "site.json",
             EXAMPLE / "muster.yml", *options],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False,
            env={"PATH": "/usr/bin", "LC_ALL": "C.UTF-8", "HOME": str(self.home),
                 "ANSIBLE_REMOTE_TMP": "$HOME/.ansible/tmp",
                 "ANSIBLE_SSH_ARGS": f"-F none -i {self.home}/id -o UserKnownHostsFile={self.home}/known_hosts"})
        self.printed += ran.stdout
        check(ran.returncode == expect, f"ansible-playbook {options}: exit {ran.returncode}\n{ran.stdout[-6000:]}")
        print(*options, ran.stdout[ran.stdout.index("PLAY RECAP"):], flush=True)
        return set(re.findall(r"^(node\d) +: ok=\d+ +changed=[1-9]", ran.stdout, re.M))

    def keys(self) -> list[pathlib.Path]:
        return list((self.home / "muster-keys").iterdir())

    def picture(self) -> list[str]:
        """Each host's files of muster, and the processes of its services."""
        return [machine.run("stat -c '%n %y' /etc/muster/* /var/backups/muster/*; "
                            "systemctl show -P MainPID musterd muster-web muster-notify muster-syslog@mail")
                for machine in self.machines.values()]

    def token_states(self) -> list[str]:
        return [one["state"] for one in json.loads(self.machines[2].run("muster cluster token list -o json"))["tokens"]]

    def check_cluster(self, mid: int) -> None:
        wait_for("three voters", lambda: self.machines[2].status()["can_lose"] == 1, 60)
        sender = f"sender{mid}@example.org"
        send_message(self.machines[1].address, "esa1", mid, sender)
        check_equal("what the page finds", find_on_page(f"{self.machines[3].address}:8443", "ann", PASSWORD, sender),
                    [(SERIAL, mid)])

    def check_secrets(self) -> None:
        key = self.keys()[0].read_bytes()
        places = {"Ansible's output": self.printed}
        for machine in self.machines.values():
            places[f"the journal of {machine.name}"] = machine.run("journalctl --no-pager --all -o export")
            places[f"the arguments on {machine.name}"] = machine.run("cat /var/log/arguments")
        contains(places["the arguments on mx2"], "--join -")
        for place, text in places.items():
            for secret in (PASSWORD, key.decode().strip(), base64.b64encode(key).decode()):
                check(secret not in text, f"{place} has a secret")
            check(not TOKEN.search(text), f"{place} has a token")


def form(site: Site) -> None:
    check_equal("the first run", site.play(), {"node1", "node2", "node3"})
    for line in (rf"The web interface: https://{site.machines[3].address}:8443/",
                 r"The recovery key: .*/muster-keys/.*", r"warning: .*", r"  How to fix: .*"):
        check(bool(re.search(rf'^ +"{line}",?$', site.printed, re.M)), f"the playbook does not end with '{line}'")
    site.machines[1].run("test ! -e /root/muster-recovery.key; test ! -e /var/lib/muster/root.secret")
    site.check_cluster(1)
    contains(site.machines[3].run("cat /etc/muster/musterd.conf"), "20480")
    before = site.picture()
    check_equal("the second run", site.play(), set())
    check_equal("after the second run", site.picture(), before)
    check_equal("tokens", site.token_states(), ["used", "used"])
    check(bool(TOKEN.match(site.machines[1].run("muster cluster token create"))), "the pattern finds no token")
    site.check_secrets()


def change(site: Site) -> None:
    options = ("-e", json.dumps({"muster_options": ["--gateway=esa2=SERIAL-2"]}))
    before = site.picture()
    check_equal("a check", site.play("--check", *options), {"node1", "node2", "node3"})
    check_equal("after the check", site.picture(), before)
    check_equal("a new gateway", site.play(*options), {"node1", "node2", "node3"})
    for machine in site.machines.values():
        contains(machine.run("cat /etc/muster/syslog-mail.conf"), f"esa1={SERIAL}", "esa2=SERIAL-2")


def replace_first(site: Site, root: str) -> None:
    """The new host joins instead of forming a cluster, and the copied key opens its backup."""
    lost = site.machines.pop(1)
    lost.shut_down()
    lost.remove()
    wait_for("the doctor misses mx1", lambda: "FAILURE" in site.machines[2].run("muster doctor || true"), 60)
    options = json.dumps({"muster_options": ["--gateway=esa3=SERIAL-3"]})
    check_equal("a run without the lost host", site.play("--limit", "!node1", "-e", options, expect=FAILED),
                {"node2", "node3"})
    site.machines[2].run("muster cluster remove mx1 --force --yes --timeout 60")
    site.boot(1, root)
    site.play("--limit", "node1", expect=FAILED)
    contains(site.printed, "a cluster may exist")
    check_equal("the check of a new host", site.play("--check"), {"node1"})
    check_equal("the run for a new host", site.play(), {"node1"})
    site.check_cluster(2)
    check_equal("the modes of the copied keys", [key.stat().st_mode & 0o777 for key in site.keys()], [0o600])
    site.machines[1].run("systemctl start muster-snapshot; muster snapshot verify --recovery-key-file - "
                         "$(ls /var/backups/muster/*.snapshot | tail -n 1)", site.keys()[0].read_text())


def remove_admin(site: Site) -> None:
    site.machines[2].run("cd /root; muster user add bob admin; muster user remove ann --yes")
    check_equal("a run after the first administrator has left", site.play("--limit", "node2"), set())
    users = json.loads(site.machines[2].run("muster user list -o json"))["operators"]
    check_equal("users", [one["name"] for one in users], ["bob"])


def fail(site: Site) -> None:
    """The playbook shows setup's reason, although the task's output is hidden. Nothing listens at the relay's port."""
    for options, words in ((["--page=80"], "--page takes"),
                           (["--notify=ops@example.com", "--smtp=127.0.0.1:2525"], "The last mail was NOT sent"),
                           ([], "The last mail was NOT sent")):
        earlier = len(site.printed)
        site.play("--limit", "node2", "-e", json.dumps({"muster_options": options}), expect=FAILED)
        contains(site.printed[earlier:], words)
    site.check_secrets()


def main() -> None:
    twelve, thirteen, package = map(os.path.abspath, sys.argv[1:])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with World("ansible") as world:
        site = Site(world, package)
        try:
            for number, root in ((1, twelve), (2, thirteen), (3, twelve)):
                site.boot(number, root)
            form(site)
            change(site)
            replace_first(site, twelve)
            remove_admin(site)
            fail(site)
        finally:
            for machine in site.machines.values():
                machine.shut_down()


if __name__ == "__main__":
    main()
