"""The duties of hosts: what fails on one member is a problem of the cluster, and another member sends its notices.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import pathlib
import shutil
import subprocess
import tempfile

from testenv.clock import Clock, HostClock
from testenv.cluster import Cluster, Node, World
from testenv.fake_node import Checker
from testenv.hosts import Host
from testenv.network import Network
from testenv.wait import Failure, check, check_equal, contains, wait_for

UNITS = ["muster-syslog@mail", "muster-web", "muster-notify", "muster-snapshot.timer"]
# In place of ssh, a server on this host that has no posix-rename. The file /vault/full limits the size of files.
SSH = """#!/bin/sh -e
echo vault >>/var/lib/muster-copy/known_hosts
test -r /var/lib/muster-copy/key
if test -e /vault/full; then ulimit -f "$(cat /vault/full)"; fi
exec /usr/lib/openssh/sftp-server -P posix-rename
"""
COPY = "muster snapshot copy /var/backups/muster backup@vault:/vault"
NIGHTLY = f"setpriv --reuid muster --regid muster --init-groups {COPY}"
ALL_IS_NFS = "int statfs(const char *path, long *type) { *type = 0x6969; return 0; }"


def wait_problems(host: Host, *topics: str, clock: Clock | None = None) -> dict[str, str]:
    """Until `muster status` has just these problems of hosts and copies. Their sentences, by topic.
    With its `clock`, the host learns sooner of another's problems."""
    found: dict[str, str] = {}

    def has_them() -> bool:
        problems = json.loads(host.attempt("muster status --stale -o json").stdout)["problems"]
        found.clear()
        found.update({one["topic"]: one["what"] for one in problems
                      if one["about"] == "host" or one["topic"] == "backup-copy"})
        if sorted(found) != sorted(topics):
            if clock:
                clock.nudge()
            raise ValueError(found)
        return True
    wait_for(f"the problems {topics}", has_them, 90, (ValueError,), poll_s=0.5)
    if clock:
        clock.shift(0)
    return found


def test_a_member_knows_what_fails_on_another_host(world: World) -> None:
    network = Network(world, ["a", "b"])
    first, second = Host(world, network, "a", "mx1"), Host(world, network, "b", "mx2")
    clock = HostClock(world, first)
    first.run("muster setup --cluster hq --gateway esa1=SERIAL-1 --timezone UTC --yes")
    wait_problems(first, "key-file:mx1", "backup-copy")
    first.run("rm /root/muster-recovery.key; muster snapshot copied /var/backups/muster --to vault")

    token = json.loads(first.run("muster cluster token create -o json 2>/dev/null"))["token"]
    second.run("python3 -c 'import os, signal, socket; s = socket.create_server((\"\", 514)); "
               "print(os.fork() or signal.pause())' >/run/squatter 2>&1")
    contains(second.attempt("muster setup --join - --yes", token).stderr, "another program does")
    contains(wait_problems(first, "setup:mx2", clock=clock)["setup:mx2"], *UNITS)

    second.run("kill $(cat /run/squatter); muster setup --yes")
    second.run("; ".join(f"systemctl stop {unit}" for unit in [*UNITS, "musterd", "muster-duties"]))
    second.run("systemctl start musterd; echo FOLDER=/nowhere/x >/etc/muster/snapshot.conf; "
               "! systemctl start muster-snapshot")
    second.run("rm /run/units/muster-snapshot.failed")  # As a reboot does.
    found = wait_problems(first, "services:mx2", "host-backup:mx2", clock=clock)
    contains(found["services:mx2"], *UNITS)
    contains(first.attempt("muster doctor -o json").stdout, *found.values())

    second.run("rm /etc/muster/snapshot.conf; muster setup --yes; systemctl start muster-snapshot")
    first.run("muster setup --gateway esa2=SERIAL-2 --page 9443 --yes")
    contains(wait_problems(first, "settings:mx2", clock=clock)["settings:mx2"], "muster-syslog@mail", "muster-web")
    second.run("muster setup --yes")
    wait_problems(second)
    contains(first.run("muster status"), "the copy on vault")


def test_the_nightly_copy_replaces_one_that_root_made(world: World) -> None:
    host = Host(world, Network(world, ["a"]), "a", "mx1")
    host.run("cat >/opt/ssh; chmod 755 /opt/ssh; install -d -o muster /vault", SSH)
    host.run("muster setup --cluster hq --gateway esa1=SERIAL-1 --timezone UTC --page off --yes")
    host.run("rm -r /var/backups/muster/*; systemctl start muster-snapshot")
    host.run(COPY)
    check_equal("the ledger's owner", host.run("stat -c %U /var/backups/muster/.copy-ledger-*"), "muster\n")
    (file,) = host.file("vault").glob("*.snapshot")
    file.write_text("last week's")
    host.run(f"echo 4 >/vault/full; {NIGHTLY}", expect=1)
    check_equal("after a failed upload", file.read_text(), "last week's")
    host.run(f"rm /vault/full; {NIGHTLY}; cmp /vault/*.snapshot /var/backups/muster/*.snapshot")
    contains(host.run(f"flock /var/lib/muster-copy {NIGHTLY} || true"), "is copying a backup already")
    host.run(f"echo 4 >/vault/full; {NIGHTLY} --if-new")
    host.run(f"{NIGHTLY}/. --if-new", expect=1)
    host.run("systemctl start muster-snapshot")
    host.run(f"rm /vault/full /vault/*.snapshot; {NIGHTLY}/. --if-new; ls /vault/*.snapshot")
    check_equal("parts of an earlier backup", list(host.file("vault").glob(".*.part")), [])

    host.run("install -d -o muster /own; muster setup --copy-to backup@vault:/vault --yes")
    host.run("echo COPY_TO=backup-mx1@vault:/own >/etc/muster/copy.conf")
    contains(host.run("muster setup --yes; ls /own/*.snapshot"), "copy it to backup-mx1@vault:/own")


def test_setup_makes_only_a_fresh_folder_incremental(world: World) -> None:
    host = Host(world, Network(world, ["a"]), "a", "mx1")
    contains(host.run("muster setup --cluster hq --page off --yes"), "keep incremental backups in /var/backups/muster")
    host.run("muster snapshot save /var/backups/muster; test -z \"$(find /var/backups/muster ! -user muster)\"")
    host.run("rm -r /var/backups/muster/*; muster setup --yes; systemctl start muster-snapshot")
    host.run("systemctl disable muster-snapshot.timer; muster setup --yes; test ! -e /var/backups/muster/muster-pieces")
    host.run("muster snapshot incremental /var/backups/muster; systemctl start muster-snapshot")
    host.run("ls /var/backups/muster/muster-pieces/*/*.pack")


def test_setup_sends_one_mail_by_the_stored_settings(world: World) -> None:
    host = Host(world, Network(world, ["a"]), "a", "mx1")
    host.run("cat >/opt/sendmail; chmod 755 /opt/sendmail; install -m 666 /dev/null /sent", "#!/bin/sh\ncat >>/sent\n")
    contains(host.run("muster setup --cluster hq --notify ops@example.com --smtp 127.0.0.1:2525 --yes", expect=7),
             "The last mail was NOT sent", "port 2525")
    contains(host.run("muster setup --yes", expect=7), "nothing to change", "The last mail was NOT sent")
    contains(host.attempt("muster status").stdout, "mx1 cannot send notices")
    contains(host.run("muster setup --smtp off --yes"), "by mail: this host sent one")
    host.run("systemctl stop muster-notify; muster setup --yes")
    check_equal("test mails", host.file("sent").read_text().count("Subject: [muster mx1] TEST"), 1)


def test_a_test_mail_that_hangs_is_no_success_on_a_second_run(world: World) -> None:
    host = Host(world, Network(world, ["a"]), "a", "mx1")
    host.run("cat >/opt/sendmail; chmod 755 /opt/sendmail; mkfifo -m 666 /gate", "#!/bin/sh\nexec cat /gate\n")
    contains(host.run("muster setup --cluster hq --page off --notify ops@example.com --yes", expect=7),
             "The last mail was NOT sent: no answer yet")
    contains(host.run("muster setup --yes", expect=7), "nothing to change", "The last mail was NOT sent")


def test_a_restored_host_is_healthy_alone(world: World) -> None:
    network = Network(world, ["a", "b"])
    lost, host = Host(world, network, "a", "mx1"), Host(world, network, "b", "mx2")
    lost.run("muster setup --cluster hq --gateway esa1=A --page off --yes; cd /var/backups/muster; "
             "cp *.snapshot /root/backup; cp -r muster-pieces /root")
    shutil.copytree(lost.file("root"), host.file("root"), dirs_exist_ok=True)
    said = host.run("muster setup --restore /root/backup --recovery-key-file /root/muster-recovery.key "
                    "--notify off --copy-to off --yes")
    ending = said[said.index("==> save a backup"):]
    check("rehearsal" in ending and "resume" not in ending and "Let each gateway" not in ending, ending)
    lost.switch_off()
    host.run("rm -r /root/*; muster cluster resume --yes; muster snapshot copied /var/backups/muster --to tape")
    wait_for("it is healthy", lambda: host.run("muster status --exit-code"), 60, (Failure,), poll_s=0.5)


def test_a_backup_on_a_file_server_is_a_copy_without_the_hosts_report(world: World, node: Node) -> None:
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:  # TMPDIR may allow no code to run.
        subprocess.run(["cc", "-shared", "-fPIC", "-Wl,--defsym=statfs64=statfs", "-xc", "-", "-o", f"{folder}/nfs.so"],
                       input=ALL_IS_NFS, text=True, check=True)
        node.muster("snapshot", "save", folder)
        check("the copy on" not in node.muster("status"), "a local backup counts as a copy")
        Checker(world).run("on NFS", ["--socket", node.socket, "snapshot", "save", folder], environment={
            "LD_PRELOAD": f"{folder}/nfs.so",
            "ASAN_OPTIONS": f"{os.environ.get('ASAN_OPTIONS', '')}:verify_asan_link_order=0"})
        contains(node.muster("status"), f"the copy on {folder}")


def test_the_file_overrides_the_alarm_time_of_the_unit(world: World) -> None:
    host = Host(world, Network(world, ["a"]), "a", "mx1")
    host.run("muster setup --cluster hq --gateway esa1=SERIAL-1 --timezone UTC --yes")
    wait_problems(host, "key-file:mx1", "backup-copy")
    host.run("echo 'host_alarm_s = 0' >>/etc/muster/musterd.conf; systemctl stop musterd; systemctl start musterd")
    wait_for("it is not watched", lambda: '"unwatched"' in host.attempt("muster status --stale -o json").stdout, 60)


def test_a_node_without_setup_or_cloud_has_nothing_to_say_of_them(node: Node) -> None:
    node.muster("cluster", "recovery-key", f"{node.directory}/key")
    node.muster("snapshot", "save", f"{node.directory}/backup")
    shown = node.muster("status", "--exit-code")
    check("not enabled" in shown and "pending" not in shown, shown)


class Notifiers:
    """Each member's command appends to a file of its own, unless it is broken."""

    def __init__(self, world: World) -> None:
        self.cluster = Cluster(world, 3, election_timeout_ms=5000)
        self.clocks = {node: Clock(node) for node in self.cluster.nodes}
        self.cluster.form()
        self.leader, self.followers = self.cluster.leader(), self.cluster.followers()

    def look(self, *nodes: Node) -> None:
        for node in nodes:
            node.world.muster(node, "notify", "once", "--delay=0", f"--state-file={node.directory}/state",
                              f"--run=cd {node.directory} && test ! -e broken && cat >>sent")
        self.clocks[self.leader].nudge()

    def senders(self, words: str) -> list[Node]:
        files = {node: pathlib.Path(node.directory, "sent") for node in self.cluster.nodes}
        return [node for node, file in files.items() if file.exists() for _ in range(file.read_text().count(words))]

    def wait_sent(self, words: str, *nodes: Node) -> list[Node]:
        wait_for(words, lambda: self.look(*nodes) or self.senders(words), 90, poll_s=0.5)
        self.look(*nodes, *nodes)
        return self.senders(words)


def test_one_other_member_sends_what_the_leader_cannot(world: World) -> None:
    site = Notifiers(world)
    leader, everybody = site.leader, [*site.followers, site.leader]
    site.look(*site.followers)
    wait_for("the leader knows both notifiers",
             lambda: sum("channels" in one.get("host", {}) for one in leader.status()["members"]) == 2, 60)
    leader.muster("export", "pause")
    (deputy,) = site.wait_sent("paused", *site.followers)

    site.look(leader)
    for node in (leader, deputy):
        pathlib.Path(node.directory, "broken").touch()
    leader.muster("snapshot", "save", f"{world.directory}/backup")
    last = [node for node in site.followers if node is not deputy]
    check_equal("who sends when two cannot", site.wait_sent("WARNING: no recovery key", *everybody), last)
    failure = f"{leader.name} cannot send notices by its command: it ended with exit code 1"
    check_equal("who tells of that", site.wait_sent(f"WARNING: {failure}", *everybody), last)
    contains(leader.muster("status"), failure)

    def has_settled() -> bool:
        site.look(*everybody)
        return all(notice["reported"] for channel in json.loads(pathlib.Path(leader.directory, "state").read_text())[
            "channels"] for notice in channel["list"])
    wait_for("the leader learns what was sent", has_settled, 90, poll_s=0.5)
    pathlib.Path(leader.directory, "broken").unlink()
    site.wait_sent(f"RESOLVED: {failure}", *everybody)
    check_equal("nothing is repeated", site.senders("WARNING: no recovery key"), last)
