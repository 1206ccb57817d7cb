"""Install, upgrade while records come in, be told, save snapshots, remove and purge. tests/package/run starts it.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import pathlib
import secrets
import subprocess
import sys
import threading
from typing import Any

from testenv.cloud import Cloud
from testenv.cluster import World
from testenv.wait import Failure, check, check_equal, wait_for
from testenv.network import Network

MAKE_LOG = pathlib.Path(__file__).parent.parent / "system/make_mail_log.py"
MESSAGES = 1500  # For each machine.
MAILBOX = "/var/mail/anna"


def own_cgroups(name: str) -> list[pathlib.Path]:
    """Each systemd needs a control group to itself. They are made below ours, so this machine needs no systemd."""
    top = pathlib.Path("/sys/fs/cgroup")
    mounts = {"": top / "unified" if (top / "unified").exists() else top, "name=systemd": top / "systemd"}
    rows = [line.split(":", 2) for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines()]
    return [mounts[kind] / path.lstrip("/") / name for _, kind, path in rows if kind in mounts]


class Machine:
    def __init__(self, world: World, root: str, number: int, network: Network | None = None) -> None:
        """Without a network, all machines share the loopback interface."""
        self.name = f"mx{number}"
        self.address = network.address(self.name) if network else f"127.0.1.{number}"
        self.wires = [f"--network-namespace-path=/run/netns/{network.space(self.name)}"] if network else []
        self.root = pathlib.Path(root + "-" + self.name)
        self.root.mkdir()
        self.cgroups = own_cgroups(f"muster-{os.getpid()}-{self.name}")
        world.cleanups.append(self.remove)
        subprocess.run(["cp", "-aT", root, self.root], check=True)
        self.write("/etc/machine-id", secrets.token_hex(16) + "\n")
        self.write("/etc/hostname", self.name)
        self.write("/etc/hosts", f"127.0.0.1 localhost\n{self.address} {self.name}.example {self.name}\n")
        self.boot(world)

    def boot(self, world: World) -> None:
        self.process = world.spawn(["systemd-nspawn", "--boot", "--register=no", "--keep-unit", "--link-journal=no",
                                    "--resolv-conf=off", *self.wires, "--directory", self.root],
                                   f"{world.directory}/{self.name}.log", preexec_fn=self.enter_cgroups)
        self.init = wait_for(f"{self.name} has a systemd", self.find_init, 60, (OSError,))
        self.wait("systemctl is-active multi-user.target")

    def enter_cgroups(self) -> None:
        for group in self.cgroups:
            group.mkdir()
            (group / "cgroup.procs").write_text("0")

    def find_init(self) -> str | None:
        check(self.process.poll() is None, "systemd-nspawn has ended")
        children = subprocess.run(["pgrep", "-xP", str(self.process.pid), "systemd"], capture_output=True, text=True)
        return children.stdout.strip() or None

    def shut_down(self) -> None:
        self.process.terminate()
        self.process.wait()

    def reboot(self, world: World) -> None:
        self.shut_down()
        self.remove_cgroups()
        self.boot(world)

    def remove(self) -> None:
        subprocess.run(["rm", "-rf", "--one-file-system", self.root], check=True)
        self.remove_cgroups()

    def remove_cgroups(self) -> None:
        subprocess.run(["find", *self.cgroups, "-type", "d", "-delete"], check=False, capture_output=True)

    def write(self, path: str, text: str) -> None:
        (self.root / path.lstrip("/")).write_text(text)

    def run(self, command: str, stdin: str = "") -> str:
        ran = subprocess.run(["nsenter", "--all", "--target", self.init, "sh", "-ec", command], input=stdin,
                             capture_output=True, text=True, env={"PATH": "/usr/sbin:/usr/bin"})
        check(ran.returncode == 0, f"{self.name}# {command}: exit {ran.returncode}\n{ran.stdout}{ran.stderr}")
        return ran.stdout

    def wait(self, command: str) -> None:
        wait_for(f"{self.name}# {command}", lambda: [self.run(command)], 60, (Failure,))

    def status(self) -> Any:
        return wait_for("a status", lambda: json.loads(self.run("muster status -o json")), 60, (Failure,))

    def install(self, cloud: Cloud, package: str) -> None:
        region = cloud.endpoints["regions"]["nam"]
        self.run(f"dpkg -i {package}; ! systemctl is-active musterd")
        self.write("/etc/muster/ca.pem", pathlib.Path(cloud.endpoints["ca"]).read_text())
        settings = {"serial": self.name, "rpc_listen": f"{self.address}:7670", "peer_listen": f"{self.address}:7671",
                    "visibility_url": region["visibility"], "ctia_url": region["private_intel"],
                    "cloud_ca_file": "/etc/muster/ca.pem"}
        self.write("/etc/muster/musterd.conf", "".join(f'{key} = "{value}"\n' for key, value in settings.items()))
        self.run("musterd --check-config; systemctl enable --now musterd")
        self.status()


def form(machines: list[Machine], cloud: Cloud) -> None:
    first = machines[0]
    for machine in machines:
        machine.install(cloud, "/old.deb")
    first.run("muster cluster init office")
    for machine in machines[1:]:
        machine.run("muster cluster join --yes --token-file -", first.run("muster cluster token create"))
    wait_for("three voters", lambda: first.status()["can_lose"] == 1)
    first.run(f"muster registration enable AMERICAS; muster registration register --appliance {first.name} --yes")
    first.run("muster export enable --yes")  # The previous release then exports everything.
    cloud.add_client("client-1", "a password")
    first.run("muster credentials add main --client-id client-1 --password-file -", "a password")


def write_log(machine: Machine, hurry: threading.Event) -> None:
    with open(machine.root / "var/log/mail.current", "ab", buffering=0) as log:
        for line in (machine.root / "whole.log").read_bytes().splitlines(keepends=True):
            log.write(line)
            hurry.wait(0.005)


def upgrade(machines: list[Machine], cloud: Cloud) -> None:
    hurry = threading.Event()
    for machine in machines:
        subprocess.run([sys.executable, MAKE_LOG, "--messages", str(MESSAGES), "--serial", machine.name,
                        "--output", machine.root / "whole.log"], check=True)
        machine.write("/etc/muster/feed-mail.conf", f"LOG=/var/log/mail.current\nOPTIONS=--serial {machine.name}\n")
        machine.run("touch /var/log/mail.current; systemctl enable --now muster-feed@mail")
        threading.Thread(target=write_log, args=(machine, hurry), daemon=True).start()
    for machine in machines:
        before = machine.status()["export"]["produced"]
        wait_for("records come in", lambda: machine.status()["export"]["produced"] > before + 100, 60)
        version = machine.run("dpkg -i /new.deb >&2; dpkg-deb -f /new.deb Version").strip()
        wait_for(f"{machine.name} runs {version}", lambda: any(
            member["name"] == machine.name and member["version"] == version for member in machine.status()["members"]))
        machine.run("test /proc/$(systemctl show -P MainPID muster-feed@mail)/exe -ef /usr/bin/muster-feed")
        print(f"{machine.name} upgraded at {machine.status()['export']['produced']} records", flush=True)
    hurry.set()
    first = machines[0]

    def messages() -> list[Any]:
        """Without refused connections, of which only the new version makes records."""
        text = wait_for("a leader answers", lambda: first.run("muster records follow --no-wait"), 60, (Failure,))
        records = [json.loads(line)["record"] for line in text.splitlines()]
        return [(record["serial"], record["mid"], record["revision"]) for record in records if record["mid"]]

    wait_for("every message is stored", lambda: len({row[:2] for row in messages()}) == MESSAGES * len(machines), 30)
    # The log counts whole seconds. The leader raises a revision when the new feed resumes and adds to a message.
    # Each step of 16 is one more record. All records of a message are shown with its highest revision.
    stored = messages()
    raised = sum(revision % 1000 // 16 for _, _, revision in set(stored))
    print(f"{len(stored)} records of messages, {raised} with a raised revision", flush=True)
    check_equal("records of messages", len(stored), MESSAGES * len(machines) + raised)
    total = first.status()["export"]["produced"]
    wait_for("all is exported", lambda: first.status()["export"]["delivered"] >= total, 120)
    summary = cloud.summary()
    check_equal("records, sightings, doubled ones",
                (first.status()["export"]["produced"], summary["distinct_external_ids"], summary["doubled"]),
                (total, total, 0))

    def is_well() -> bool:
        """The invented logs deliver files that another of their scans calls malicious."""
        check_equal("problems", [one for one in first.status()["problems"] if "malware" not in one["code"]], [])
        return True
    wait_for("nothing is wrong", is_well, ignore=(Failure,))
    first.run("systemctl is-active muster-duties")
    first.run("muster audit verify; systemctl enable --now muster-web")
    first.wait(r"printf 'GET /readyz HTTP/1.0\r\nHost: localhost\r\n\r\n' | "
               "openssl s_client -quiet -connect 127.0.0.1:8443 | grep ' 200 '")
    print(f"{MESSAGES * len(machines)} messages, {total} records, each exported once", flush=True)


def notices(machines: list[Machine]) -> None:
    def subjects() -> str:
        return "".join(machine.run(f"grep -s ^Subject: {MAILBOX} | grep -v TEST: || true") for machine in machines)

    for machine in machines:
        machine.write("/etc/muster/notify.conf", "MAIL_TO=anna@localhost\nOPTIONS=--delay 5s\n"
                      "COMMAND=echo $MUSTER_LEVEL >>/var/lib/muster-notify/ran\n")
        machine.run("useradd -m anna; systemctl enable --now muster-notify")
    leader = machines[0].status()["leader"]
    dead = next(machine for machine in machines if machine.name == leader)
    for verb, level in (("stop", "FAILURE"), ("start", "RESOLVED")):
        dead.run(f"systemctl {verb} musterd")
        for words in (f"{level}: {leader} is unreachable", f"{level}: musterd on {leader} reports no status"):
            wait_for(words, lambda: words in subjects(), 60)
        dead.wait(f"journalctl -t muster | grep {level}; grep {level} /var/lib/muster-notify/ran")
    wait_for("the notice that registering has enabled the export", lambda: "enabled the export" in subjects(), 60)
    print(subjects(), end="", flush=True)
    check_equal("mails", subjects().count("\n"), 5)


def snapshots(machines: list[Machine]) -> None:
    machine = machines[0]
    machine.write("/etc/muster/snapshot.conf", "KEEP=2\n")
    machine.run("systemctl start muster-snapshot; systemctl start muster-snapshot")
    oldest = machine.run("ls /var/backups/muster/*.snapshot").split()[0]
    machine.run("mkdir /etc/systemd/system/muster-snapshot.timer.d")
    machine.write("/etc/systemd/system/muster-snapshot.timer.d/now.conf",
                  "[Timer]\nOnActiveSec=1\nAccuracySec=1\nRandomizedDelaySec=0\n")
    machine.run("systemctl enable --now muster-snapshot.timer")
    machine.wait(f"test ! -e {oldest}; test $(systemctl show -P ActiveState muster-snapshot) = inactive")
    checked = machine.run("ls /var/backups/muster/*.snapshot | xargs -n 1 muster snapshot status")
    check_equal("intact snapshots", checked.count("checksum matches"), 2)
    machine.write("/etc/muster/snapshot.conf", "FOLDER=/nowhere\n")
    machine.run("! systemctl start muster-snapshot")
    wait_for("a notice", lambda: any(
        f"the last backup on {machine.name} failed" in one.run(f"cat {MAILBOX} || true") for one in machines), 60)
    print("the timer keeps two snapshots, and a failure is mailed", flush=True)


def remove_and_purge(machine: Machine, cloud: Cloud) -> None:
    machine.run("dpkg --remove muster")
    check_equal("what runs", machine.run("systemctl list-units --no-legend --state=active 'muster*'"), "")
    machine.run("dpkg -i /new.deb")
    for unit in ("musterd", "muster-web", "muster-notify", "muster-feed@mail", "muster-snapshot.timer"):
        machine.run(f"systemctl is-active {unit}")
    check_equal("after it is installed again", machine.status()["standing"], "member")
    machine.run("dpkg --purge muster; dpkg -i /new.deb; systemctl enable --now musterd")
    check_equal("after a plain purge", machine.status()["standing"], "member")
    machine.run("test ! -e /var/lib/muster/root.secret; test -s /etc/credstore/muster-root-secret")
    machine.run("MUSTER_PURGE_DATA=yes dpkg --purge muster; rm -r /etc/systemd/system/muster-snapshot.timer.d")
    check_equal("what is left", machine.run("find /etc /usr /var -name '*muster*' -prune"), "/var/backups/muster\n")
    machine.install(cloud, "/new.deb")
    check_equal("after a purge", machine.status()["standing"], "standalone")
    print("remove and purge keep the node; a purge of the data keeps only the snapshots", flush=True)


def main() -> None:
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with World("package") as world:
        cloud = Cloud(world)
        machines: list[Machine] = []
        try:
            for number in (1, 2, 3):
                machines.append(Machine(world, os.path.abspath(sys.argv[1]), number))
            form(machines, cloud)
            upgrade(machines, cloud)
            notices(machines)
            snapshots(machines)
            remove_and_purge(machines[0], cloud)
        except Failure:
            for machine in machines:
                print(machine.run("journalctl --no-pager -n 30; muster status || true"))
            raise
        finally:
            for machine in machines:
                machine.shut_down()


if __name__ == "__main__":
    main()
