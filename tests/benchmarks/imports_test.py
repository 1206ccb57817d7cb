"""tests/bench needs no Python package, because `deploy/packages bench` installs none for it.

SPDX-License-Identifier: Apache-2.0
"""
import pathlib
import subprocess
import sys

BENCH = pathlib.Path(__file__).resolve().parents[1] / "bench"


def test_bench_starts_with_the_standard_library_alone() -> None:
    """Python's -S hides all installed packages, and -E ignores PYTHONPATH."""
    ran = subprocess.run([sys.executable, "-B", "-E", "-S", BENCH, "--help"], capture_output=True, text=True,
                         check=False)
    assert (ran.returncode, ran.stderr) == (0, "")
    assert "muster beside etcd" in ran.stdout
