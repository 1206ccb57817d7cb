"""Disks that fill up, fail or lose their power, in a mount namespace of the test's own.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import ctypes
import fcntl
import os
import pathlib
import signal
import struct
import subprocess
import time

from testenv.privileges import require
from testenv.wait import Failure, check, wait_for

SIZE_MIB = 160
HOST_SIZE_MIB = 256
RESERVE_MIB = 16
INODES = 200
CLONE_NEWNS = 0x20000  # From <sched.h>.
EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH = 0x8004587D, 2  # From <linux/ext4.h>.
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

    def fill(self, leave_mib=0, name=FILLER):
        """Until no more than so much is left; others write meanwhile."""
        path = os.path.join(self.folder, name)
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


class HostDisk(Disk):
    """A file system for several programs. One that can lose its power is ext4 in a file, which needs a loop device."""

    def __init__(self, world, can_lose_power: bool) -> None:
        self.folder, self.image = pathlib.Path(world.directory, "disk"), f"{world.directory}/disk.image"
        self.folder.mkdir()
        if can_lose_power:
            require("loop devices")
            run("mkfs.ext4", "-q", "-b", "4096", "-m", "0", self.image, f"{HOST_SIZE_MIB}m")
            self.mount_image()
        else:
            run("mount", "-t", "tmpfs", "-o", f"size={HOST_SIZE_MIB}m", "tmpfs", str(self.folder))
        world.cleanups.append(self.remove)

    def mount_image(self) -> None:
        """The journal is written only when a program asks for it."""
        run("mount", "-o", "loop,commit=600", self.image, str(self.folder))

    def keep_full(self) -> None:
        """Takes what has become free since the last call."""
        if self.free() > 0:
            with contextlib.suppress(OSError):  # Another program may have taken the last block.
                self.fill(name=f"{FILLER}{time.monotonic_ns()}")

    def cut_power(self) -> None:
        """What was not synced is lost, and every later call on this file system fails."""
        check(self.folder.is_mount(), f"{self.folder} is not the test's own file system")
        folder = os.open(self.folder, os.O_RDONLY)
        try:
            fcntl.ioctl(folder, EXT4_IOC_SHUTDOWN, struct.pack("I", EXT4_GOING_FLAGS_NOLOGFLUSH))
        finally:
            os.close(folder)

    def restore_power(self) -> None:
        """After all programs that used the disk have ended."""
        run("umount", str(self.folder))
        self.mount_image()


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
