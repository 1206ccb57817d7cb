"""What some tests need, and a container or an ordinary user may lack.

SPDX-License-Identifier: Apache-2.0
"""
import subprocess

# Each trial changes only namespaces that end with it.
TRIALS = {
    "mounts": "unshare --mount mount -t tmpfs tmpfs /tmp",
    "loop devices": "test -w /dev/loop-control",
    "network namespaces": "unshare --net --mount sh -ec "
                          "'ip link add type bridge; ip link add type veth; nft add table inet trial'",
    "TAP devices": "unshare --net ip tuntap add trial mode tap",
    # muster's programs make themselves undumpable, so tracing them takes this capability.
    "tracing": "setpriv --inh-caps +sys_ptrace --ambient-caps +sys_ptrace setpriv --dump | grep ^Ambient.*sys_ptrace",
}


def require(privilege: str) -> None:
    """Skips the test if the machine refuses the privilege. In CI, a skipped test fails."""
    if subprocess.run(["sh", "-c", TRIALS[privilege]], capture_output=True, check=False).returncode != 0:
        import pytest  # The benchmarks import this module, and run where pytest is not installed.
        pytest.skip(f"this machine or user is allowed no {privilege}")
