"""The checkers of these tests, each seen to fail: a test that cannot fail proves nothing.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import os
import pathlib
import shutil
import subprocess
import sys
import textwrap
from collections.abc import Callable

import pytest

from testenv.cluster import Cluster, World
from testenv.ledger import Ledger, balance_of, external_id
from testenv.rpc import pack, unpack
from testenv.wait import Failure, check, check_equal, contains, must_fail, wait_for

CLUSTER_ID = "0123456789abcdef0123456789abcdef"


class FakeCloud:
    """A cloud that says what it is told to."""

    def __init__(self, ids, **summary):
        self.ids = ids
        self.numbers = {"created": len(set(ids)), "distinct_external_ids": len(set(ids)), "same_id_different_body": 0,
                        "doubled": 0, "without_external_id": 0, "errors": 0, **summary}

    def external_ids(self):
        return self.ids

    def summary(self):
        return self.numbers


class FakeCluster:
    def __init__(self, cloud):
        self.cloud = cloud


def name(mid):
    return external_id(CLUSTER_ID, "FEED-1", mid, 1)


def books(ids, **summary):
    ledger = Ledger(FakeCluster(FakeCloud(ids, **summary)))
    ledger.acknowledged = {1, 2, 3}
    ledger.refused = {4}
    ledger.doubtful = {5}
    return lambda: ledger.check_cloud(CLUSTER_ID)


def test_the_books_notice_each_wrong_entry():
    good = [name(1), name(2), name(3)]
    check(books(good)() == 3, "good books")
    check(books(good + [name(5)])() == 3, "what is in doubt may be there")
    must_fail("a lost record", books([name(1), name(3)]), "are not in the cloud: MIDs [2]")
    must_fail("a refused record that arrived", books(good + [name(4)]), "nothing was changed")
    must_fail("an entity that nobody submitted", books(good + [name(6)]), "nobody submitted")
    must_fail("an external id listed twice", books(good + [name(1)]), "listed twice")
    must_fail("a record created twice", books(good, created=4), "created and distinct")
    must_fail("one id with two bodies", books(good, same_id_different_body=1), "same_id_different_body")
    must_fail("a doubled entity", books(good, doubled=1), "doubled")


def test_a_wrong_balance_is_noticed():
    export = {"produced": 10, "delivered": 5, "pending": 2, "dead_lettered": 2, "discarded": 1}
    balance_of(export)
    must_fail("a balance that is off by one", lambda: balance_of({**export, "produced": 11}), "balance")


def test_waiting_ends():
    must_fail("a condition that never holds", lambda: wait_for("pigs fly", lambda: False, 0.1), "pigs fly")
    must_fail("a condition that only throws",
              lambda: wait_for("it answers", lambda: 1 // 0, 0.1, (ZeroDivisionError,)), "division")


def test_a_call_says_that_no_node_runs(world: World) -> None:
    cluster = Cluster(world, 1)
    must_fail("a call to nobody", lambda: cluster.call("cluster.status", deadline_s=0.1), "no node runs")


def test_the_codec_reads_what_it_writes():
    values = [None, True, False, 0, 127, 128, 255, 256, 65536, 1 << 32, (1 << 64) - 1, -1, -32, -33, -(1 << 40), "",
              "x" * 31, "x" * 32, "x" * 256, "x" * 65536, "\u00e9", b"", b"y" * 300, [], list(range(20)), {},
              {str(i): [i, {"deep": None}] for i in range(20)}, 1.5]
    for value in values:
        check(unpack(pack(value)) == value, f"codec: {value!r}")
    with contextlib.suppress(EOFError):
        unpack(pack("cut short")[:-1])
        raise Failure("a value that is cut short was read")


# The body of a test that has the fixture `world`, and what the failure of its run must say.
PLANTS = {
    "a report of a sanitizer": ("""
        log.write_text("fine\\n==1==ERROR: AddressSanitizer: heap-use-after-free\\n")
        """, "heap-use-after-free"),
    "a process that is left over": ("""
        global stranger  # It ends when pytest does.
        stranger = subprocess.Popen(["/bin/sh", "-c", f"echo; read x # {world.directory}"],
                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        stranger.stdout.readline()  # It bears its arguments only some time after Popen returns.
        """, "left over"),
    "a failure of the test itself": ('check(False, "planted")', "Failure: planted"),
    "the end of the log after a failure": ("""
        log.write_text("".join(f"line {i}\\n" for i in range(10000)) + "what the node said last\\n")
        check(False, "planted")
        """, "\nwhat the node said last\n"),
    "a final check": ('world.final_checks.append(lambda: check(False, "planted"))', "Failure: planted"),
}
PLANTED = """
import pathlib, subprocess, pytest
from testenv.wait import Failure, check, wait_for

def test_planted(world):
    log = pathlib.Path(world.directory, "x.log")
"""


@pytest.fixture
def run_planted(world: World) -> Callable[..., str]:
    """Runs a test under a pytest of its own, with the project's conftest.py. Gives the output."""
    def run(body: str, expect: int, **environment: str) -> str:
        path = pathlib.Path(world.directory, "planted_test.py")
        path.write_text(PLANTED + textwrap.indent(textwrap.dedent(body), "    "))
        tests = pathlib.Path(__file__).resolve().parents[2]
        for file in ("../pytest.ini", "conftest.py"):
            shutil.copy(tests / file, world.directory)
        done = subprocess.run(
            [sys.executable, "-B", "-m", "pytest", path.name], cwd=world.directory, capture_output=True, text=True,
            check=False,
            env={**world.environment(), "CI": "", "PYTHONPATH": str(tests), "TMPDIR": world.directory, **environment})
        check_equal(f"the exit code after {done.stdout}{done.stderr}", done.returncode, expect)
        wait_for("a planted process has ended", lambda: not world.leftovers())
        for kept in list(world.logs()):  # A planted report must not fail this test's own world.
            os.remove(kept)
        return done.stdout
    return run


def test_the_world_passes_a_good_test(world: World, run_planted: Callable[..., str]) -> None:
    contains(run_planted('log.write_text("fine")', 0), "1 passed")
    check_equal("what is left", list(pathlib.Path(world.directory).glob("muster-*")), [])


@pytest.mark.parametrize(("body", "words"), PLANTS.values(), ids=PLANTS)
def test_the_world_notices(run_planted: Callable[..., str], body: str, words: str) -> None:
    contains(run_planted(body, 1), words, "the scratch folder is kept")


def test_a_test_that_hangs_fails(run_planted: Callable[..., str]) -> None:
    said = run_planted('wait_for("pigs fly", lambda: False, 60, (Failure,))', 1, MUSTER_TIMEOUT_S="1")
    contains(said, "the test takes longer than 1 s")


def test_a_skip_fails_in_ci(run_planted: Callable[..., str]) -> None:
    contains(run_planted('pytest.skip("no root")', 0), "1 skipped")
    contains(run_planted('pytest.skip("no root")', 1, CI="1"), "1 failed", "every test must run", "no root")


def test_the_world_of_a_program_notices_a_failure(capsys: pytest.CaptureFixture[str]) -> None:
    with World("harness"):
        pass
    with pytest.raises(SystemExit, match="^1$"), World("harness") as world:
        raise Failure("planted")
    shutil.rmtree(world.directory)
    contains(capsys.readouterr().err, "planted")
