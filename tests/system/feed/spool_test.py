"""The syslog spool of muster-feed on a small disk: full, below the reserve, stopped, restarted.

The node is a FakeStore. Needs root: it mounts, in a mount namespace of its own.

SPDX-License-Identifier: Apache-2.0
"""
import os
import pathlib
import shutil
import socket
import struct
import subprocess
import threading
import types

import pytest

from testenv.cluster import World
from testenv.disk import Strace
from testenv.fake_node import FakeStore, socket_of
from testenv.feed import Service, connect, write
from testenv.log_lines import START, bare_lines, stamped
from testenv.wait import check, check_equal, wait_for

MIB = 1 << 20
DISK_MIB = 20


def sent(*texts: str) -> bytes:
    """Lines of mail_logs as syslog messages."""
    return "".join("<14>" + stamped(START, text) for text in texts).encode()


PADDING = sent("x" * 1000)


def messages(first: int, count: int, padding: int = 0) -> bytes:
    return b"".join((PADDING * padding).join(map(sent, bare_lines(mid))) for mid in range(first, first + count))


def spooled(data: bytes) -> bytes:
    """Syslog messages from this host as a spool of 0.8.0 keeps them."""
    return data.replace(b"<14>", b"").replace(b" Info:", b" 127.0.0.1 -: Info:")


class Receiver:
    """muster-feed with its spool on a disk of its own. The node is away until `node()` is called."""

    def __init__(self, world: World) -> None:
        self.world, self.port, self.runs = world, world.free_port(), 0
        self.disk = pathlib.Path(world.directory, "disk")
        self.disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_MIB}m", "tmpfs", self.disk], check=True)
        world.cleanups.append(lambda: subprocess.run(["umount", "--lazy", self.disk], check=True))

    def start(self, *options: str) -> None:
        self.runs += 1
        self.service = Service(
            self.world, str(self.runs), "--socket", socket_of(self.world), "--serial=127.0.0.1=S", "--timezone=UTC",
            f"--listen=tcp:127.0.0.1:{self.port}", f"--listen=udp:127.0.0.1:{self.port}", *options, self.disk / "spool")

    def connect(self) -> socket.socket:
        return connect(self.port)

    def send(self, data: bytes) -> threading.Thread:
        def run(link: socket.socket) -> None:
            with link:
                link.sendall(data)
        thread = threading.Thread(target=run, args=(self.connect(),), daemon=True)
        thread.start()
        return thread

    def says(self, words: str) -> None:
        self.service.says(words)

    def stop(self) -> dict:
        return self.service.stop()

    def node(self) -> FakeStore:
        return FakeStore(self.world)

    def fill(self, free_mib: int = 0) -> None:
        """Again if the feed took some of the free space meanwhile."""
        def filled() -> bool:
            with open(self.disk / "ballast", "ab") as file:
                os.posix_fallocate(file.fileno(), 0, file.tell() + shutil.disk_usage(self.disk).free - free_mib * MIB)
            return True
        wait_for("the disk is filled", filled, ignore=(OSError,))


@pytest.fixture
def feed(own_mounts: None, world: World) -> Receiver:
    return Receiver(world)


def has_all(node: FakeStore, count: int) -> None:
    wait_for(f"{count} messages are stored",
             lambda: len({key[1] for key, record in list(node.records.items()) if record.get("finished")}) == count)


def test_the_reserve_stays_free(feed: Receiver) -> None:
    """More is sent than the disk holds while the node is away. Half of a small disk stays free."""
    feed.start()
    feed.send(sent("Start MID 99999 ICID 0") + messages(1, 1000, 30))
    feed.says("less than 10 MiB free")
    check(shutil.disk_usage(feed.disk).free > 8 * MIB, "the reserve was used up")
    has_all(feed.node(), 1000)
    feed.says("is received again")
    check_equal("cut connections", feed.stop()["syslog_broken"], 0)


def test_a_full_disk_is_freed(feed: Receiver) -> None:
    """Another program takes the last byte, and the feed is restarted. It frees space without needing any."""
    feed.start("--disk-reserve=0")
    feed.send(b"<14>Jan  2 03:04:05 other mail_logs: Info: Start MID 1 ICID 0\n" + messages(1, 1000, 9)).join()
    feed.stop()
    feed.fill()
    feed.start("--disk-reserve=0")
    feed.send(messages(1001, 100, 9))
    feed.says("No space left")
    has_all(feed.node(), 1100)
    feed.stop()
    check_equal("exit code", feed.service.wait(), 0)


def test_a_checkpoint_needs_no_space(feed: Receiver) -> None:
    """On a full disk a checkpoint is saved, and the next start keeps the lines without a serial number."""
    node, state = feed.node(), feed.disk / "spool" / "state"
    feed.start("--disk-reserve=0")
    feed.send(b"<14>Jan  2 03:04:05 other mail_logs: Info: Start MID 1 ICID 0\n")
    feed.says("other has no serial number")
    feed.stop()
    feed.start("--disk-reserve=0")
    feed.send(PADDING)
    wait_for("a new spool file", lambda: any(b"xxx" in path.read_bytes() for path in feed.disk.glob("spool/syslog*")),
             ignore=(FileNotFoundError,))
    wait_for("the first one is removed", lambda: len(list(feed.disk.glob("spool/syslog*"))) == 1)
    feed.fill()
    before = state.read_bytes()
    feed.send(messages(1, 1).replace(b"03:04:05", b"03:05:05") + PADDING.replace(b"03:04:05", b"04:04:05"))
    has_all(node, 1)
    wait_for("a new checkpoint", lambda: state.read_bytes() != before)
    feed.stop()
    check("without a checkpoint" not in feed.service.log.read_text(), "the checkpoint needed space")
    feed.fill()
    feed.start("--disk-reserve=0")
    feed.says("other has no serial number")
    feed.stop()
    check_equal("exit code and kept lines",
                (feed.service.wait(), (feed.disk / "spool/.no-serial").read_text().count(" other ")), (0, 1))


def test_what_was_acknowledged_is_kept(feed: Receiver) -> None:
    """What the system has acknowledged while the spool was full is there after a restart."""
    feed.fill(3)
    feed.start("--disk-reserve=8")
    feed.says("less than 8 MiB free")
    with feed.connect() as link, socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as datagrams:
        link.sendall(messages(1, 300))
        datagrams.sendto(PADDING, ("127.0.0.1", feed.port))
        feed.says("1 syslog messages over UDP were dropped")
        told = feed.stop()
    check_equal("received, dropped, cut", (told["syslog_messages"], told["syslog_drops"], told["syslog_broken"]),
                (600, 1, 0))
    feed.start("--disk-reserve=8")
    has_all(feed.node(), 300)
    feed.stop()


def test_it_starts_and_stops_without_the_node(feed: Receiver) -> None:
    """As at a boot and a shutdown, where systemd does not order the two. The unit must not count as failed."""
    unit = pathlib.Path(__file__).parents[3].joinpath("deploy", "muster-syslog@.service").read_text()
    feed.start()
    feed.send(messages(1, 200)).join()
    feed.says("waiting: ")
    feed.send(messages(201, 100)).join()
    feed.stop()
    check(f"\nSuccessExitStatus={feed.service.wait()}\n" in unit, f"the unit fails by {feed.service.wait()}")
    feed.start()
    feed.send(messages(301, 100)).join()
    feed.says("waiting: ")
    has_all(feed.node(), 400)
    feed.stop()
    check_equal("exit code", feed.service.wait(), 0)


def test_the_spare_file_makes_room(feed: Receiver) -> None:
    """Stopped on a disk without a free byte, it writes what its spare file makes room for, and counts the rest."""
    feed.start()
    feed.connect().close()
    for count, padding in ((300, 0), (500, 2)):
        feed.fill()
        feed.says("syslog over TCP waits")
        sender = feed.send(messages(1, count, padding))
        told = feed.stop()
        sender.join()
        written = sum(path.read_bytes().count(b"Info:") for path in feed.disk.glob("spool/syslog*"))
        check_equal("received, cut", (told["syslog_messages"], told["syslog_broken"]), (count * (2 + padding), 0))
        check_equal("lost", told["syslog_unwritten"], count * (2 + padding) + 600 - written if padding else 0)
        check(written >= 600, f"{written} lines are written")
        feed.start()
        feed.connect().close()
    (feed.disk / "ballast").unlink()  # The mark of the loss needs a block in the spool.
    node = feed.node()
    has_all(node, 300)
    wait_for("the next run reports the loss", lambda: node.health.get("messages_lost") == told["syslog_unwritten"] > 0)
    feed.stop()


def test_the_end_of_a_message_waits(feed: Receiver) -> None:
    """The end of a message waits for another receiver's whole record, but not for ever."""
    node = feed.node()
    feed.start()
    feed.send(messages(1, 2).partition(b"\n")[2])
    has_all(node, 2)
    check_equal("the order", [key[1] for key in node.records], [2, 1])
    feed.stop()


def test_cut_connections_are_counted(feed: Receiver) -> None:
    """A connection that breaks, or ends within a message, is counted. Half a message is not read."""
    node = feed.node()
    feed.start()
    feed.send(messages(1, 1) + sent("Start MID 12").removesuffix(b"\n")).join()
    feed.says("from 127.0.0.1: it ended within a message")
    with feed.connect() as link:
        link.sendall(messages(2, 1))
        has_all(node, 2)
        link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    told = feed.stop()
    check_equal("received and cut", (told["syslog_messages"], told["syslog_broken"]), (4, 2))


def test_a_power_cut_loses_half_a_line(feed: Receiver) -> None:
    """The last file ends with half a line and unwritten blocks, and the clock has gone back."""
    old = feed.disk / "spool/syslog.@20990102T030405.678"
    old.parent.mkdir()
    old.write_bytes(spooled(messages(1, 2))[:-6] + bytes(9000))
    node = feed.node()
    feed.start()
    feed.says("the spool ended within a line")
    feed.send(messages(3, 1))
    wait_for("message 3 is stored", lambda: any(key[1] == 3 for key in list(node.records)))
    check_equal("the new file's name", max(old.parent.glob("syslog.*")).name, "syslog.@20990102T030405.679")
    feed.stop()
    check_equal("finished", {key[1] for key, record in node.records.items() if record.get("finished")}, {1, 3})


def test_files_that_are_copied_in(feed: Receiver) -> None:
    """Files from another spool are read last. The file that the feed still writes must stay all the same."""
    node, spool = feed.node(), feed.disk / "spool"
    feed.start()
    feed.send(messages(1, 1))
    has_all(node, 1)
    later = PADDING.replace(b"03:04:05", b"04:04:05")  # It lets the checkpoint pass the first message.
    copies = [write(spool / f"syslog.@20200302T100000.00{number}", spooled(later)) for number in (1, 2)]
    wait_for("the first copy is removed", lambda: not copies[0].exists())
    feed.send(messages(2, 1))
    has_all(node, 2)
    feed.stop()


def test_a_failed_sync_is_reported(feed: Receiver) -> None:
    """A sync that fails is counted, and told to the cluster, also by the next run."""
    feed.start()
    feed.connect().close()
    strace = Strace(feed.world, types.SimpleNamespace(name="the feed", directory=feed.world.directory,
                                                      process=feed.service.process), "fdatasync", "EIO", "1+")
    feed.send(messages(1, 1))
    feed.says("spool syncs failed, and messages may be lost")
    strace.end()
    count = feed.stop()["syslog_failed_syncs"]
    node = feed.node()
    feed.start()
    wait_for("the next run reports it", lambda: node.health.get("failed_syncs") == count > 0)
    has_all(node, 1)
    feed.stop()


def test_the_reserve_follows_the_configuration(feed: Receiver) -> None:
    """The reserve follows the node's configuration, which only this mount namespace sees."""
    upper, work = feed.disk / "upper", feed.disk / "work"
    (upper / "muster").mkdir(parents=True)
    work.mkdir()
    (upper / "muster/musterd.conf").write_text('# disk_reserve_mib = 1\nserial = "S"\n  disk_reserve_mib = "3"\n')
    if subprocess.run(["mount", "-t", "overlay", "-o", f"lowerdir=/etc,upperdir={upper},workdir={work}", "overlay",
                       "/etc"], check=False).returncode != 0:
        pytest.skip("it needs the overlay file system")
    feed.world.cleanups.append(lambda: subprocess.run(["umount", "--lazy", "/etc"], check=True))
    feed.fill(5)
    feed.start()
    feed.says("less than 6 MiB free")
    feed.stop()
