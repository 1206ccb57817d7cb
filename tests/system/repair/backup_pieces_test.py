"""A backup is made while it is read, and restored while it is uploaded. Either end may go away at any time.

SPDX-License-Identifier: Apache-2.0
"""
import os
import pathlib
import subprocess

from testenv.cloud import Cloud
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.packs import FRONT_SIZE, listed, pack_end, stored
from testenv.privileges import require
from testenv.rpc import RpcClient, RpcError
from testenv.stored import submit_noise
from testenv.wait import Failure, check, check_equal, contains, wait_for

MESSAGES = 3000


def fill(world: World, cloud: Cloud) -> tuple[Node, str, str]:
    """A node with a store of many parts; the paths of its key and of a backup."""
    cluster = Cluster(world, 1, cloud=cloud)
    cluster.form()
    node, key, path = cluster.leader(), f"{world.directory}/key", f"{world.directory}/backup"
    node.muster("cluster", "recovery-key", key)
    submit_noise(node, 1, MESSAGES)
    node.muster("snapshot", "save", path)
    return node, key, path


def refusal(client: RpcClient, method: str, params: dict) -> str:
    try:
        client.call(method, params)
    except RpcError as error:
        return error.message
    raise Failure(f"{method} is not refused")


def begin_reading(client: RpcClient) -> dict:
    """The params of the read after the first bytes."""
    read = {"id": client.call("snapshot.begin", {"pieces": True})["id"], "offset": 0}
    part = wait_for("bytes", lambda: (part := client.call("snapshot.read", read))["bytes"] and part)
    check(not part["ready"] and 0 < part["walked_size"] < part["state_size"], "the node has not waited for the reader")
    return {**read, "offset": len(part["bytes"])}


def test_a_backup_ends_with_its_reader_or_its_node(world: World, cloud: Cloud) -> None:
    node, key, path = fill(world, cloud)
    with RpcClient(node.socket) as client:
        read = begin_reading(client)
        contains(refusal(client, "snapshot.begin", {"pieces": True}), "is being saved")
        contains(refusal(client, "snapshot.read", {**read, "offset": 0}), "the next begins at")
        contains(refusal(client, "snapshot.known", {"id": read["id"], "names": bytes(16)}), "before the first read")
        submit_noise(node, MESSAGES + 1, 400)
    wait_for("it is given up", lambda: "no snapshot was made" in pathlib.Path(node.log).read_text())
    with RpcClient(node.socket) as client:
        contains(refusal(client, "snapshot.read", read), "no longer exists")
        begin_reading(client)
        node.stop()
    node.start()
    wait_for("a leader", lambda: node.status(stale=False), 30, PASSING)
    with RpcClient(node.socket) as client:
        begin_reading(client)
        node.kill()
    node.start()
    node.muster("snapshot", "save", path)
    node.muster("snapshot", "verify", path, "--recovery-key-file", key)


def test_an_upload_must_be_whole(world: World, cloud: Cloud) -> None:
    _, key, path = fill(world, cloud)
    data = pathlib.Path(path).read_bytes()
    places = stored(data, FRONT_SIZE, pack_end(data))
    pieces = [data[at:at + size] for at, size in map(places.get, listed(path))]
    restore = {"header": data[:FRONT_SIZE - 12], "recovery_key": pathlib.Path(key).read_text().strip()}
    proceed = {**restore, "proceed": True, "cluster": "office"}
    fresh = Node(world, "n", cloud)
    fresh.start_alone()
    work = os.path.join(fresh.data, "restore.work")

    def upload(client: RpcClient, *parts: bytes) -> dict:
        """The params of one more part."""
        client.call("snapshot.restore", {**restore, "unpack": True})
        whole = b"".join([data[pack_end(data):], *parts])
        for at in range(0, len(whole), 500000):
            client.call("snapshot.upload", {"offset": at, "bytes": whole[at:at + 500000], "pieces": True})
        return {"offset": len(whole), "bytes": b"x", "pieces": True}

    with RpcClient(fresh.socket) as client:
        contains(refusal(client, "snapshot.upload", {"offset": 0, "bytes": b"x", "pieces": True}), "start again")
        contains(refusal(client, "snapshot.restore", proceed), "start again")
        upload(client, pieces[1])
        contains(refusal(client, "snapshot.restore", proceed), "changed or moved")
        check(not os.path.exists(work), "a failed upload is kept")
        client.call("snapshot.upload", upload(client, *pieces))
        contains(refusal(client, "snapshot.restore", proceed), "more pieces than its list")
        contains(refusal(client, "snapshot.upload", {**upload(client, *pieces[:-1]), "offset": 1}), "begins at 1")
        contains(refusal(client, "snapshot.restore", proceed), f"ends after {len(pieces) - 1} of")
    fresh.kill()
    fresh.start()
    check(not os.path.exists(work), "an upload outlasts a restart")
    wait_for("a leader", lambda: fresh.status(stale=False), 30, PASSING)
    fresh.muster("snapshot", "restore", path, "--recovery-key-file", key, "--yes")
    check_equal("records", fresh.call("export.status")["produced"], MESSAGES)


def test_verifying_needs_no_unnamed_files(world: World, cloud: Cloud) -> None:
    """strace refuses O_TMPFILE in TMPDIR, as NFS does."""
    require("tracing")
    _, key, path = fill(world, cloud)
    folder, trace = pathlib.Path(world.directory, "nfs"), pathlib.Path(world.directory, "trace")
    folder.mkdir()
    done = subprocess.run(["strace", "-f", "-o", trace, "-E", "ASAN_OPTIONS=detect_leaks=0", "-E", f"TMPDIR={folder}",
                           "-P", folder, "-e", "trace=openat", "-e", "inject=openat:error=EOPNOTSUPP",
                           world.program("muster"), "backup", "verify", path, "--recovery-key-file", key],
                          capture_output=True, text=True, env=world.environment(), check=False)
    contains(trace.read_text(), "O_TMPFILE", "INJECTED")
    contains(done.stdout + done.stderr, "can be restored")
    check_equal("the exit code, and what is left", (done.returncode, os.listdir(folder)), (0, []))
