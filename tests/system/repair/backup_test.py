"""One recovery key opens every snapshot, and the status says how the backup stands.

The key is saved once. Snapshots follow a join, a removal, rotations, a recovery and a restore; `snapshot verify`
must take each of them with that key. What a removed member knew opens none made after its removal, even while the
rotation waits, and neither does a revoked key.

SPDX-License-Identifier: Apache-2.0
"""
import base64
import hashlib
import json
import os
import pathlib
import resource
import signal
import subprocess
import time

import pytest

from testenv.cluster import PASSING, Cluster, Node, World
from testenv.ledger import Ledger
from testenv.packs import spoil
from testenv.rpc import RpcError
from testenv.tokens import crc32c
from testenv.wait import Failure, check, check_equal, wait_for

ERROR, REFUSED = 1, 3  # Exit codes.
KEYS_MAX = 16
RECORDS = 200
# tests/unit/server/old_backup.h describes these backups.
GOLDEN = pathlib.Path(__file__).parents[2] / "unit/server/golden"
GOLDEN_RECORDS = 200


def iso(at_ms):
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(at_ms // 1000)) + f".{at_ms % 1000:03}Z"


def read(path):
    with open(path, "rb") as file:
        return file.read()


class Safe:
    """Snapshots and keys, by name."""

    def __init__(self, world):
        self.world = world
        self.scratch = os.path.join(world.directory, "scratch")
        os.mkdir(self.scratch)

    def path(self, name):
        return os.path.join(self.world.directory, name)

    def write(self, name, data):
        with open(self.path(name), "wb") as file:
            file.write(data)
        return name

    def save(self, node, name):
        return json.loads(node.muster("-o", "json", "snapshot", "save", self.path(name)))

    def header(self, name):
        return json.loads(self.world.nodes[0].muster("-o", "json", "snapshot", "status", self.path(name)))

    def fetch(self, node, name, *options):
        node.muster("cluster", "recovery-key", self.path(name), *options)
        return name

    def fail_to_fetch(self, node, *options):
        """The file can be made, but not written."""
        def forbid_writing():
            signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
            resource.setrlimit(resource.RLIMIT_FSIZE, (0, 0))
        done = subprocess.run([self.world.program("muster"), "--socket", node.socket, "cluster", "recovery-key",
                               self.path("unwritten"), *options], capture_output=True, text=True, check=False,
                              env=self.world.environment(), preexec_fn=forbid_writing)
        check(done.returncode != 0 and "none revoked" in done.stderr, f"a key that is not written: {done.stderr}")
        check(not os.path.exists(self.path("unwritten")), "an empty key file is left")

    def members_part(self, key):
        """The half of a key that follows from the cluster key, which every member of that time knows."""
        text = read(self.path(key)).strip().removeprefix(b"muster-recovery2.")
        half = base64.urlsafe_b64decode(text + b"==")[:32]
        return self.write(key + ".half",
                          b"muster-recovery1." + base64.urlsafe_b64encode(half + crc32c(half)))

    def verify(self, snapshot, key, expect=0):
        """Without a node."""
        done = subprocess.run([self.world.program("muster"), "--socket", self.path("nobody"), "snapshot", "verify",
                               self.path(snapshot), "--recovery-key-file", self.path(key)], capture_output=True,
                              text=True, env={**self.world.environment(), "TMPDIR": self.scratch}, check=False)
        told = done.stdout + done.stderr
        check_equal(f"verifying {snapshot} with {key}: {told}", done.returncode, expect)
        check_equal("what verifying left behind", os.listdir(self.scratch), [])
        check(("can be restored" in told) == (expect == 0), f"the verdict on {snapshot}: {told}")
        check(("key does not match" in told) == (expect == REFUSED), f"the reason for {snapshot}: {told}")
        return told


def wait_backup(cluster, **expected):
    """Gives the problems about the backup, by topic."""
    def reached():
        status = cluster.leader().status(stale=False)
        return all(status["backup"].get(name) == value for name, value in expected.items()) and status
    problems = wait_for(f"the backup is {expected}", reached, 30, PASSING).get("problems", [])
    return {each["topic"]: each["what"] for each in problems if each.get("topic") in ("backup", "recovery-key")}


def wait_rotated(cluster):
    def done():
        key = cluster.call("cluster.key")
        return "next_epoch" not in key and "reason" not in key and key["key_epoch"]
    return wait_for("the rotation is over", done, 60, PASSING)


def check_refused(call, arguments, words):
    try:
        call(*arguments)
    except RpcError as error:
        check(words in error.message, f"expected {words!r}: {error}")
    else:
        raise Failure(f"not refused with {words!r}")


def start_alone(world, cluster, name, **settings):
    node = Node(world, name, cluster.cloud, **settings)
    node.start()
    cluster.wait_standalone(node)
    return node


def first_key(cluster, safe):
    check_equal("a new cluster", wait_backup(cluster, state="none", key="none"), {})
    check("no backup recorded; no recovery key saved" in cluster.leader().muster("status"), "the status is silent")
    follower = cluster.followers()[0]
    early = safe.save(follower, "early")
    check_equal("the format without a lasting key", (early["format"], early.get("recovery_keys", [])), (4, []))
    problems = wait_backup(cluster, state="recent", key="none", node=follower.name)
    check("nobody can open" in problems["recovery-key"], f"a snapshot without a key: {problems}")
    follower.muster("cluster", "recovery-key", safe.path("no/folder"), expect=REFUSED)
    safe.fail_to_fetch(follower)
    check("nobody can open" in wait_backup(cluster, key="none")["recovery-key"], "an unwritten key counts as saved")
    safe.fetch(follower, "key")
    check_equal("with a key", wait_backup(cluster, key="lasting"), {})
    safe.save(follower, "first")
    safe.verify("first", safe.members_part("key"))


def damaged(safe):
    check("checksum" in safe.verify(safe.write("flipped", spoil(safe.path("first"))), "key", ERROR), "a flipped piece")
    check("changed or moved" in safe.verify(safe.write("forged", spoil(safe.path("first"), True)), "key", ERROR),
          "a forged piece")


def members_change(world, cluster, safe):
    joiner = start_alone(world, cluster, "d")
    cluster.join(joiner)
    safe.save(joiner, "joined")
    cluster.wait_voters(3)
    down = next(node for node in cluster.followers() if node is not joiner)
    joiner.stop()
    cluster.wait_voters(3)
    down.stop()
    cluster.leader().muster("cluster", "remove", "d", "--force", "--yes")
    check_equal("the cluster key, whose rotation waits", safe.save(cluster.leader(), "removed")["key_epoch"], 1)
    safe.verify("removed", "key.half", REFUSED)
    down.start()
    check_equal("the cluster key after the removal", wait_rotated(cluster), 2)
    cluster.leader().muster("cluster", "rotate-key", "--yes")
    safe.save(cluster.leader(), "rotated")
    safe.verify("rotated", "key.half", REFUSED)
    check_equal("after two rotations", wait_backup(cluster, key="lasting"), {})


def no_lasting_key(cluster, safe):
    """The last backup names no recovery key, and no saved key is of its cluster key."""
    node = cluster.followers()[0]
    node.call("snapshot.saved", {"node": node.name, "key_epoch": wait_rotated(cluster)})
    problems = wait_backup(cluster, node=node.name)
    check("no valid recovery key opens" in problems["recovery-key"], f"after such a backup: {problems}")
    safe.write("second", node.call("cluster.recovery_key")["key"].encode())
    check_equal("with the key of its time", wait_backup(cluster, key="lasting"), {})


def recover(cluster, safe):
    survivor, *lost = cluster.nodes
    cluster.kill_together(lost)
    cluster.nodes = [survivor]
    wait_for("the quorum is lost", lambda: not survivor.status()["quorum"], 30, PASSING)
    safe.save(survivor, "alone")
    wait_for("it recovers", lambda: survivor.world.muster(survivor, "cluster", "recover", "--yes")[0] == 0, 60)
    wait_rotated(cluster)
    safe.save(survivor, "recovered")
    safe.verify("recovered", "second")


def restore(world, cluster, safe):
    """From a snapshot that is older than the key."""
    cluster.nodes[0].stop()
    fresh = start_alone(world, cluster, "n")
    restoring = ("snapshot", "restore", safe.path("early"), "--recovery-key-file", safe.path("key"))
    told = fresh.muster(*restoring[:2], safe.path("forged"), *restoring[3:], "--yes", expect=ERROR)
    check("changed or moved" in told, f"a forged piece: {told}")
    check("FILE --recovery-key-file KEY --yes" in fresh.muster(*restoring), "the dry run's advice lacks the key")
    fresh.muster(*restoring, "--yes")
    cluster.nodes = [fresh]
    check_equal("the cluster key after the restore", wait_rotated(cluster), 2)
    safe.save(fresh, "restored")
    fresh.stop()
    fresh = start_alone(world, cluster, "m")
    fresh.muster("snapshot", "restore", safe.path("recovered"), "--recovery-key-file", safe.path("key"), "--yes")
    cluster.nodes = [fresh]
    wait_rotated(cluster)
    backup, header = cluster.leader().status(stale=False)["backup"], safe.header("recovered")
    check_equal("the last snapshot", (iso(backup["saved_at_ms"]), backup.get("node")), (header["taken_at"], None))
    check("on a former member" in fresh.muster("status"), "the status names a host that is gone")
    check_equal("its problems", wait_backup(cluster, state="recent", key="lasting"), {})
    check_equal("records restored", cluster.export()["produced"], RECORDS)
    fresh.muster("credentials", "verify", "main")
    safe.save(fresh, "restored again")


def replace(cluster, safe):
    node = cluster.leader()
    known = len(cluster.call("cluster.key")["recovery_keys"])
    check_equal("keys that came back", known, 2)
    for number in range(known, KEYS_MAX):
        safe.fetch(node, f"key {number}")
    check(read(safe.path(safe.fetch(node, "surplus"))).startswith(b"muster-recovery1."), "a key beyond the limit")
    safe.save(node, "full")
    for key in ("key", f"key {KEYS_MAX - 1}", "surplus"):
        safe.verify("full", key)
    epoch = wait_rotated(cluster)
    safe.fail_to_fetch(node, "--replace", "--yes")
    unconfirmed = node.call("cluster.recovery_key", {"replace": True, "pending": True})["key"]
    check_refused(node.call, ("cluster.recovery_key", {"replace": True}), "needs `pending`")
    check_equal("keys after failed replacements", len(safe.save(node, "kept")["recovery_keys"]), KEYS_MAX)
    safe.verify("kept", "key")
    safe.fetch(node, "new", "--replace", "--yes")
    check_equal("keys of a snapshot", len(safe.save(node, "replaced")["recovery_keys"]), 1)
    wait_for("the cluster key is rotated", lambda: wait_rotated(cluster) == epoch + 1, 30)
    check_refused(node.call, ("cluster.recovery_key_saved", {"key": unconfirmed, "replace": True}), "[key_changed]")
    safe.save(node, "later")
    for snapshot in ("replaced", "later"):
        safe.verify(snapshot, "new")
        for key in ("key", f"key {KEYS_MAX - 1}", "surplus"):
            safe.verify(snapshot, key, REFUSED)


def overdue(world, cluster, safe):
    cluster.nodes[0].stop()
    cluster.nodes = [start_alone(world, cluster, "o", backup_alarm_s=1)]
    Ledger(cluster).feed(10, 2).join()
    wait_for("the lack is a problem", lambda: "no backup" in wait_backup(cluster, state="none").get("backup", ""), 30)
    safe.save(cluster.leader(), "other")
    check("overdue" in wait_backup(cluster, state="overdue")["backup"], "an old snapshot is no problem")
    safe.verify("other", "key", REFUSED)


def test_one_recovery_key_opens_every_snapshot(world: World) -> None:
    cluster, safe = Cluster(world), Safe(world)
    cluster.form()
    cluster.add_credentials()
    Ledger(cluster).feed(RECORDS, 1).join()
    first_key(cluster, safe)
    damaged(safe)
    members_change(world, cluster, safe)
    no_lasting_key(cluster, safe)
    recover(cluster, safe)
    restore(world, cluster, safe)
    for name in ("early", "first", "joined", "removed", "rotated", "alone", "recovered", "restored", "restored again"):
        safe.verify(name, "key")
    replace(cluster, safe)
    overdue(world, cluster, safe)


@pytest.mark.parametrize("number", (1, 2, 3))
def test_an_old_format_is_verified_and_restored(world: World, number: int) -> None:
    node, safe = Cluster(world, 1).nodes[0], Safe(world)
    node.start_alone()
    data = bytearray(read(GOLDEN / f"format_{number}.snapshot"))
    safe.write("key", read(GOLDEN / "recovery.key"))
    check_equal("the format", safe.header(safe.write("old", data))["format"], number)
    safe.verify("old", "key")
    safe.verify("old", safe.members_part("key"))
    safe.verify("old", safe.fetch(node, "foreign"), REFUSED)

    data[len(data) // 2] ^= 1
    check("checksum" in safe.verify(safe.write("flipped", data), "key", ERROR), "a flipped bit")
    data[-32:] = hashlib.sha256(data[:-32]).digest()
    check("changed or moved" in safe.verify(safe.write("forged", data), "key", ERROR), "a fitting checksum")
    options = ("--recovery-key-file", safe.path("key"), "--yes")
    told = node.muster("snapshot", "restore", safe.path("forged"), *options, expect=ERROR)
    check("changed or moved" in told, f"a forged image: {told}")

    node.muster("snapshot", "restore", safe.path("old"), *options)
    check_equal("the records", node.call("export.status")["produced"], GOLDEN_RECORDS)


def test_a_backup_without_pieces_is_refused(world: World) -> None:
    node = Cluster(world, 1).nodes[0]
    node.start_alone()
    check_refused(node.call, ("snapshot.begin", {"compressed": True, "lasting": True}), "only in pieces")
    check(node.call("snapshot.begin", {"compressed": True, "lasting": True, "pieces": True})["pieces"],
          "the tool of 0.8.0 is not told that pieces follow")
