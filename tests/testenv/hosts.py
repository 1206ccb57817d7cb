"""Hosts on which the package seems to be freshly installed, for `muster setup`. Needs root.

Each has a root folder, a network and processes of its own, and sees this machine's /usr read-only. systemctl.sh stands
in for systemd; tests/package has the real one.

SPDX-License-Identifier: Apache-2.0
"""
import os
import pathlib
import re
import secrets
import shutil
import socket
import subprocess
import time

from testenv.cluster import PASSING, SANITIZER_WORDS, World
from testenv.wait import PATIENCE, check, wait_for
from testenv.network import Network
from testenv.page import Browser

HERE = pathlib.Path(__file__).resolve().parent
DEPLOY = HERE.parent.parent / "deploy"
PROGRAMS = ("muster", "musterd", "muster-feed", "muster-web")
PRELOADED = os.environ.get("LD_PRELOAD", "")  # By tests/jitter.
INHERITED = ("JITTER", "LD_PRELOAD", "ASAN_OPTIONS", "UBSAN_OPTIONS")
ENVIRONMENT = {**{name: value for name, value in os.environ.items() if name.startswith(INHERITED)},
               "PATH": "/opt:/usr/sbin:/usr/bin", "TERM": "dumb"}
# The mounts end with the namespace, so nothing of this machine lies in the root folder when that is removed.
BOOT = """hostname "$1"; shift
mount --bind -o ro /usr usr; mount --rbind /dev dev; mount -t proc proc proc
for program; do touch "opt/${program##*/}"; mount --bind -o ro "$program" "opt/${program##*/}"; done
echo 0 >proc/sys/net/ipv4/ip_unprivileged_port_start
exec chroot . sh -c 'touch /run/booted; sleep infinity & wait'"""


class Host:
    def __init__(self, world: World, network: Network, place: str, name: str) -> None:
        """`place` is its name in the network."""
        self.name, self.address = name, network.address(place)
        self.root = pathlib.Path(world.directory, place)
        self.lay_out()
        self.process = subprocess.Popen(
            [*network.inside(place), "unshare", "--mount", "--uts", "--pid", "--fork", "--kill-child", "sh", "-ec",
             BOOT, "boot", name, *map(world.program, PROGRAMS)], cwd=self.root, env=ENVIRONMENT)
        world.cleanups.append(self.switch_off)
        wait_for(f"{name} is up", self.file("/run/booted").exists)
        self.init = subprocess.check_output(["pgrep", "-P", str(self.process.pid)], text=True).strip()
        self.enter = ["nsenter", "--target", self.init, "--mount", "--uts", "--net", "--pid", "--root", "--wd"]
        self.run("systemd-sysusers /units/sysusers.conf; systemd-tmpfiles --create /units/tmpfiles.conf")

    def lay_out(self) -> None:
        for folder in ("usr", "dev", "proc", "opt", "root", "etc", "run/units", "var/lib", "var/log", "var/tmp"):
            self.file(folder).mkdir(parents=True)
        for link in ("bin", "sbin", "lib", "lib64"):
            self.file(link).symlink_to(f"usr/{link}")
        shutil.copytree(DEPLOY, self.file("units"))
        unit = self.file("units/musterd.service")
        unit.write_text(unit.read_text().replace("HOST_ALARM_S=30", "HOST_ALARM_S=1"))
        shutil.copy(HERE / "systemctl.sh", self.file("opt/systemctl"))
        self.file("opt/sendmail").write_text("#!/bin/sh\ncat >/dev/null\n")
        # The checkout may have been made with a umask of 077.
        for path in (self.file("units"), *self.file("units").rglob("*"), *self.file("opt").iterdir()):
            path.chmod(0o755)
        if PRELOADED:
            self.file(PRELOADED).parent.mkdir(parents=True)
            shutil.copy(PRELOADED, self.file(PRELOADED))
        self.file("etc/passwd").write_text("root:x:0:0::/root:/bin/sh\n")
        self.file("etc/group").write_text("root:x:0:\n")
        self.file("etc/machine-id").write_text(secrets.token_hex(16) + "\n")
        self.file("etc/nsswitch.conf").write_text("passwd: files\ngroup: files\nhosts: files\n")
        self.file("etc/hosts").write_text(f"127.0.0.1 localhost\n{self.address} {self.name}.example {self.name}\n")

    def file(self, path: str) -> pathlib.Path:
        return self.root / path.lstrip("/")

    def switch_off(self) -> None:
        self.process.kill()
        self.process.wait()
        wait_for(f"{self.name} is off", lambda: not os.path.exists(f"/proc/{self.init}/root"))

    def attempt(self, command: str, stdin: str = "") -> subprocess.CompletedProcess:
        """It may end with any code, but not with the report of a sanitizer. Those of services are in their logs."""
        ran = subprocess.run([*self.enter, "sh", "-ec", command], input=stdin, capture_output=True, text=True,
                             env=ENVIRONMENT, start_new_session=True, timeout=120 * PATIENCE, check=False)
        check(not any(word.decode() in ran.stderr for word in SANITIZER_WORDS), f"{self.name}# {command}: {ran.stderr}")
        return ran

    def run(self, command: str, stdin: str = "", expect: int = 0) -> str:
        """Its standard output, and then its standard error."""
        ran = self.attempt(command, stdin)
        check(ran.returncode == expect, f"{self.name}# {command}: exit {ran.returncode}\n{ran.stdout}{ran.stderr}")
        return ran.stdout + ran.stderr


def shown_key(text: str) -> str:
    """The recovery key that setup has shown at a terminal."""
    return re.findall(r"a safe now:\s+(\S+)", text)[-1]


def send_message(address: str, gateway: str, mid: int, sender: str) -> None:
    """The lines of one delivered message, as a gateway sends them by syslog."""
    lines = (f"Start MID {mid} ICID {mid}", f"MID {mid} ICID {mid} From: <{sender}>",
             f"MID {mid} ICID {mid} RID 0 To: <postmaster@example.com>", f"MID {mid} queued for delivery",
             f"Message done DCID {mid} MID {mid} to RID [0]", f"Message finished MID {mid} done")
    header = f"<22>{time.strftime('%b %e %H:%M:%S', time.gmtime())} {gateway} mail_logs: Info: "
    with wait_for("the syslog port is open", lambda: socket.create_connection((address, 514), 5),
                  ignore=(ConnectionError,)) as link:
        link.sendall("".join(f"{header}{line}\n" for line in lines).encode())


def find_on_page(address: str, user: str, password: str, sender: str) -> list[tuple[str, int]]:
    """Serial number and MID of the messages that the page's search finds, once there is one."""
    browser = Browser(address)
    wait_for(f"{user} signs in", lambda: browser.sign_in(user, password)[0] == 200, 30, PASSING)

    def found() -> list[tuple[str, int]]:
        _, answer = browser.call("records.search", {"key": "query", "value": f"from:{sender}"})
        return [(row["record"]["serial"], row["record"]["mid"]) for row in answer.get("records", [])]
    return wait_for(f"the page finds mail from {sender}", found, 60)
