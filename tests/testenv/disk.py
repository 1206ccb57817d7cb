"""Disks that fill up or fail, in a mount namespace of the test's own.

SPDX-License-Identifier: Apache-2.0
"""
import ctypes
import os
import signal
import subprocess
import time

from testenv.privileges import require
from testenv.wait import Failure, wait_for

SIZE_MIB = 160
RESERVE_MIB = 16
INODES = 200
CLONE_NEWNS = 0x20000  # From <sched.h>.
FILLER = "filler"


def run(*argv):
    done = subprocess.run(argv, capture_output=True, check=False)
    if done.returncode != 0:
        raise Failure(f"`{' '.join(argv)}` says: {done.stderr.decode()}")


class Disk:
    """The file system that a node's data folder is."""

    def __init__(self, world, node):
        self.folder = node.data
        self.files = []
        run("mount", "-t", "tmpfs", "-o", f"size={SIZE_MIB}m,nr_inodes={INODES},mode=0700", "tmpfs", self.folder)
        world.cleanups.append(self.remove)

    def remove(self):
        subprocess.run(["umount", "--lazy", self.folder], capture_output=True, check=False)

    def free(self):
        info = os.statvfs(self.folder)
        return info.f_bavail * info.f_frsize

    def fill(self, leave_mib=0):
        """Until no more than so much is left; others write meanwhile."""
        path = os.path.join(self.folder, FILLER)
        end = time.monotonic() + 10
        with open(path, "wb") as file:
            while self.free() > leave_mib << 20 and time.monotonic() < end:
                more = max(self.free() - (leave_mib << 20), 4096)
                try:
                    os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, more)
                except OSError:
                    try:
                        file.seek(0, os.SEEK_END)
                        file.write(bytes(4096))
                        file.flush()
                    except OSError:
                        break

    def fill_inodes(self):
        for i in range(INODES):
            try:
                with open(os.path.join(self.folder, f"{FILLER}{i}"), "wb"):
                    pass
            except OSError:
                return
        raise Failure("the inodes did not run out")

    def empty(self):
        for name in os.listdir(self.folder):
            if name.startswith(FILLER):
                os.unlink(os.path.join(self.folder, name))

    def remount(self, how):
        run("mount", "-o", f"remount,{how}", self.folder)


class Strace:
    """Makes calls of a running node fail, until it is ended."""

    def __init__(self, world, node, calls, error, when):
        require("tracing")
        self.log = os.path.join(node.directory, f"strace-{time.monotonic_ns()}.out")
        argv = ["strace", "-f", "-p", str(node.process.pid), "-o", self.log]
        for call in calls.split(","):
            argv += ["-e", f"inject={call}:error={error}:when={when}"]
        argv[1:1] = ["-e", f"trace={calls}"]
        self.process = world.spawn(argv, self.log + ".err")
        wait_for(f"strace is attached to {node.name}", self.is_attached, 20)

    def is_attached(self):
        if self.process.poll() is not None:
            with open(self.log + ".err") as file:
                raise Failure(f"this test needs strace, which says: {file.read()}")
        with open(self.log + ".err") as file:
            return "attached" in file.read()

    def injected(self):
        with open(self.log, errors="replace") as file:
            return file.read().count("(INJECTED)")

    def end(self):
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGINT)
            self.process.wait(20)


def enter_own_mounts() -> None:
    """Moves this process into a mount namespace of its own, so that no mount outlives it."""
    require("mounts")
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS) != 0:
        raise Failure(f"no mount namespace, which needs root: {os.strerror(ctypes.get_errno())}")
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
