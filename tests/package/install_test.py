"""Follow docs/start/install.md on fresh hosts with Debian 12 and 13, and count the commands.
Then lose one host and follow docs/guides/replace-host.md, and lose all and follow docs/guides/backup.md.
tests/package/run starts it.

SPDX-License-Identifier: Apache-2.0
"""
import os
import pathlib
import re
import shutil
import subprocess
import sys

from testenv.cluster import World
from testenv.hosts import find_on_page, send_message
from testenv.slapd import make_certificate
from testenv.wait import Failure, check, check_equal, wait_for
from package_test import Machine
from testenv.network import Network

DOCS = pathlib.Path(__file__).parents[2] / "docs"
PASSWORD = "twelve and more characters"
SERIAL = "564D0A1B2C3D-FFFF"  # That of esa1 on the page.


def commands_under(page: str, heading: str) -> list[tuple[str, str]]:
    """Host and command of each line with a prompt, in the section's sh blocks. The manual's node1 is mx1 here."""
    text = re.sub(r"\bnode(\d)", r"mx\1", (DOCS / page).read_text()).replace("\\\n", "")
    section = text.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    blocks = "".join(re.findall(r"^```sh\n(.*?)^```$", section, re.M | re.S))
    commands = re.findall(r"^(mx\d)# (.*)", blocks, re.M)
    check(bool(commands), f"{page} has no commands under {heading}")
    return commands


FIRST_HOST = commands_under("start/install.md", "2. Set up the first host")
MORE_HOSTS = commands_under("start/install.md", "3. Add two hosts")
COPY = commands_under("guides/backup.md", "2. Copy backups off the hosts")
RESTORE = commands_under("guides/backup.md", "Restore a backup")
REPLACE = (commands_under("guides/replace-host.md", "2. Remove the old host") +
           commands_under("guides/replace-host.md", "3. Let the new host join"))


class Site:
    def __init__(self, world: World) -> None:
        self.world = world
        self.network = Network(world, ["mx1", "mx2", "mx3", "mx4"])
        self.machines: dict[str, Machine] = {}
        self.relay_certificate = pathlib.Path(
            make_certificate(world.directory, "relay", "-addext", "subjectAltName=DNS:relay.example.com"))

    def install(self, number: int, root: str) -> None:
        machine = self.machines[f"mx{number}"] = Machine(self.world, root, number, self.network)
        machine.run("apt-get install -qy /new.deb; ! systemctl is-active musterd")
        machine.run(f"echo {self.network.address('mx4')} vault relay.example.com >>/etc/hosts")
        machine.run("cat >/usr/local/share/ca-certificates/relay.crt; update-ca-certificates",
                    self.relay_certificate.read_text())
        print(f"{machine.name} runs Debian {machine.run('cat /etc/debian_version')}", end="", flush=True)

    def start_vault(self, root: str) -> Machine:
        """A machine without muster: OpenSSH takes the backups, and Exim the notices."""
        vault = self.machines["vault"] = Machine(self.world, root, 4, self.network)
        guide = (DOCS / "guides/backup.md").read_text()
        vault.run("; ".join(re.findall(r"^vault# ((?:useradd|install) .*)", guide, re.M)) + "; useradd -m ops")
        vault.run("cat >>/etc/ssh/sshd_config", re.search(r"^Match User .*?(?=^```)", guide, re.M | re.S)[0])
        vault.run("cat >>/etc/exim4/update-exim4.conf.conf",
                  "dc_local_interfaces='0.0.0.0'\ndc_other_hostnames='example.com'\ndc_minimaldns='true'\n")
        for kind in ("crt", "key"):
            vault.run(f"cat >/etc/exim4/exim.{kind}; chmod 644 /etc/exim4/exim.{kind}",
                      self.relay_certificate.with_suffix(f".{kind}").read_text())
        vault.run("echo 'MAIN_TLS_ENABLE = yes' >/etc/exim4/exim4.conf.localmacros")
        vault.run("systemctl unmask ssh exim4; systemctl start ssh exim4")
        return vault

    def lose(self, name: str) -> None:
        machine = self.machines.pop(name)
        machine.shut_down()
        machine.remove()

    def allow_copies(self, host: str, said: str) -> None:
        """Do what setup has asked for."""
        for line in re.findall(r"^  (restrict,.*\n)", said, re.M):
            self.machines["vault"].run("cat >>/etc/ssh/muster-keys/backup-hq", line)
            again = self.machines[host].run("muster setup --yes 2>&1 || true")
            check("The backup is copied." in again and "NOT yet" not in again, again)

    def type(self, commands: list[tuple[str, str]]) -> int:
        """There is no terminal: a token is piped instead of pasted, and --yes answers. Their number."""
        token = ""
        for host, command in commands:
            print(f"{host}# {command}", flush=True)
            is_token = "token create" in command
            ending = "--yes 2>&1 && echo exit 0 || echo exit $?"
            text = self.machines[host].run(command if is_token else f"{command} {ending}", token)
            # A host's first copy fails, because the vault does not know its key yet.
            check(is_token or text.endswith("exit 7\n" if "NOT yet copied" in text else "exit 0\n"), text)
            token = text if is_token else ""
            print("" if is_token else text, end="", flush=True)
            self.allow_copies(host, text)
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
        for machine in (self.machines[name] for name in ("mx1", "mx2", "mx3")):
            machine.wait("muster status --exit-code")
            check_equal("units in trouble", machine.run(
                "systemctl list-units --state=failed,auto-restart --no-legend 'muster*'"), "")


def take_key(machine: Machine) -> str:
    return machine.run("cat /root/muster-recovery.key; rm /root/muster-recovery.key")


def lose_all(site: Site, key: str, roots: list[str]) -> None:
    vault = site.machines["vault"]
    for number, root in enumerate(roots, 1):
        site.lose(f"mx{number}")
        site.install(number, root)
    first = site.machines["mx1"]
    copies = vault.run("ls -t /srv/muster/*/copies/*.snapshot").split()
    sums = vault.run("find /srv/muster -type f -exec sha256sum {} +")
    shutil.copy(vault.root / copies[0].lstrip("/"), first.root / "root/hq.snapshot")
    shutil.copytree(vault.root / "srv/muster/backup-hq/copies/muster-pieces", first.root / "root/muster-pieces")
    first.run("umask 077; cat >/root/muster-recovery.key", key)
    check_equal("commands to come back", site.type(RESTORE), 1)
    check_equal("copies", len(vault.run("ls /srv/muster/*/copies/*.snapshot").split()), len(copies) + 1)
    vault.run("sha256sum --check", sums)
    take_key(first)
    site.type([("mx1", "muster cluster resume")] + MORE_HOSTS)
    for mid in (1, 2):
        check_equal("what came back",
                    find_on_page(f"{first.address}:8443", "ann", PASSWORD, f"sender{mid}@example.org"), [(SERIAL, mid)])
    site.find("mx1", "mx2", 3)
    site.wait_healthy()


def mute_leader(site: Site) -> None:
    """The leader does not reach the relay, and its page stops."""
    first = site.machines["mx1"]
    leader = first.status()["leader"]
    vault = site.machines["vault"]
    site.machines[leader].run("sed -i /relay/d /etc/hosts; echo 127.0.0.1 relay.example.com >>/etc/hosts")
    vault.run("rm -f /var/mail/ops")
    site.machines[leader].run("systemctl stop muster-web")
    print(wait_for("a notice", lambda: vault.run("grep '^Subject:.*muster-web' /var/mail/ops"), 400, (Failure,)))
    check_equal("the leader", first.status()["leader"], leader)
    print(f"{leader} leads and cannot send, so another member has sent the notice", flush=True)


def follow(site: Site, twelve: str, thirteen: str) -> None:
    vault = site.start_vault(twelve)
    for number, root in ((1, twelve), (2, thirteen), (3, twelve)):
        site.install(number, root)
    first = site.machines["mx1"]
    first.run("umask 077; cat >/root/password", PASSWORD)
    count = site.type(FIRST_HOST + MORE_HOSTS)
    check(count <= 5, f"{count} commands for three hosts")
    vault.wait("test $(grep -c '^Subject:.* TEST:' /var/mail/ops) = 3")
    site.find("mx2", "mx3", 1)
    key = take_key(first)
    site.type(COPY)
    first.run("systemctl is-active muster-copy.timer")
    check_equal("the recorded copy", first.status()["backup"]["copied_to"], "backup-hq@vault:/copies")
    site.wait_healthy()

    site.lose("mx3")
    site.install(3, thirteen)
    replacing = site.type(REPLACE)
    site.find("mx3", "mx3", 2)
    site.wait_healthy()

    # The key is older than the joins and the removal, and the snapshot is verified where it was never seen.
    third = site.machines["mx3"]
    third.run("systemctl is-enabled muster-snapshot.timer; systemctl start muster-snapshot")
    third.run("umask 077; cat >/root/key", key)
    newest = third.run("ls /var/backups/muster/*.snapshot").split()[-1]
    print(third.run(f"muster snapshot verify {newest} --recovery-key-file /root/key"), flush=True)
    vault.wait(f"sha256sum /srv/muster/*/copies/*.snapshot | grep {third.run(f'sha256sum {newest}').split()[0]}")

    third.run("systemctl restart musterd; muster node status")  # The socket is open when systemctl returns.
    third.run("echo nonsense >>/etc/muster/musterd.conf; ! systemctl restart musterd")
    print(f"after installing: {count} commands for three hosts, {replacing} to replace one", flush=True)
    lose_all(site, key, [thirteen, twelve, twelve])
    mute_leader(site)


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
