"""`muster snapshot save` waits for as long as the node makes progress, and gives up after ten minutes without.

A relay before the node answers "not ready" for a while. With each such answer, the tool's clock jumps.

SPDX-License-Identifier: Apache-2.0
"""
import pathlib
import socket
import subprocess
import time

from installation import STEADY, Clock, Cluster, World, check
from testenv.rpc import RpcClient, Unpacker, pack

STEP_S, STEPS = 200, 9  # Half an hour.


def relay(tool: RpcClient, node: RpcClient, clock: Clock, has_progress: bool) -> int:
    """Until the tool hangs up. How often it was told to wait."""
    steps = 0
    while tool.stream.recv(1, socket.MSG_PEEK):
        _, number, method, _ = request = Unpacker(tool.take).value()
        if method == "snapshot.read" and steps < STEPS:
            steps += 1
            clock.shift_monotonic(steps * STEP_S)
            answer = [1, number, None, {"ready": False, "size": 0, "bytes": b"", "work_ms": steps * has_progress}]
        else:
            node.stream.sendall(pack(request))
            answer = Unpacker(node.take).value()
        tool.stream.sendall(pack(answer))
    return steps


def save(cluster: Cluster, clock: Clock, has_progress: bool) -> tuple[int, bool, str]:
    """How often the tool waited, whether it saved the file, and its errors."""
    path = pathlib.Path(cluster.world.directory, f"progress-{has_progress}")
    clock.shift_monotonic(0)
    with socket.socket(socket.AF_UNIX) as listener, RpcClient(cluster.nodes[0].socket, 120) as node:
        listener.settimeout(120)
        listener.bind(f"{path}.socket")
        listener.listen()
        with subprocess.Popen([cluster.world.program("muster"), "--socket", f"{path}.socket", "--timeout", "600",
                               "snapshot", "save", path], env=cluster.world.environment(), text=True,
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as process:
            with RpcClient(stream=listener.accept()[0]) as tool:
                steps = relay(tool, node, clock, has_progress)
            errors = process.communicate()[1]
    return steps, process.returncode == 0 and path.exists(), errors


def test_saving_waits_while_there_is_progress(world: World) -> None:
    cluster = Cluster(world, 1, **STEADY)
    cluster.form()
    clock = Clock(world, time.time())  # The node runs already, and keeps the true clock.
    steps, is_saved, errors = save(cluster, clock, True)
    check(steps == STEPS and is_saved, f"with progress, after {steps} steps: {errors}")
    steps, is_saved, errors = save(cluster, clock, False)
    check(steps < STEPS and not is_saved and "no progress" in errors, f"without, after {steps} steps: {errors}")
