"""tests/run notices each way in which a test can fail, and goes on to the next test.

SPDX-License-Identifier: Apache-2.0
"""
import os
import pathlib
import re
import tempfile
import threading
from collections.abc import Iterator
from typing import Any

import pytest

from runner import job, plan
from runner.__main__ import Run, chosen, parse
from runner.job import ROOT, Job, Outcome, run_job
from runner.report import Report
from runner.scheduler import run_jobs, slots_for
from testenv.cluster import SHARES
from testenv.releases import PREVIOUS, release_build
from testenv.wait import wait_for

HANG = "exec tail -f /dev/null"


@pytest.fixture(autouse=True)
def scratch(monkeypatch: pytest.MonkeyPatch) -> Iterator[pathlib.Path]:
    with tempfile.TemporaryDirectory() as folder:
        monkeypatch.setattr(tempfile, "tempdir", folder)
        monkeypatch.setattr(job, "LINGER_S", 0.5)
        monkeypatch.delenv("CI", raising=False)
        yield pathlib.Path(folder)


def script(text: str, name: str = "planted", **fields: Any) -> Job:
    return Job(name, ["sh", "-c", text], f"tests/run {name}", **fields)


@pytest.mark.parametrize(("planted", "reason"), [
    (script("exit 3"), "exit code 3"),
    (script("exit 77"), "exit code 77"),
    (script("echo 'SKIPPED one: no root'; exit 1"), "exit code 1"),
    (script("kill -9 $$"), "ended by a signal"),
    (script("touch $TMPDIR/file"), "left behind: file"),
    (script("setsid -f sh -c 'echo; kill -STOP $$' | read line"), "left running: sh"),
    (script(f"trap '' INT; {HANG}", timeout_s=0.2), "not finished"),
    (script("echo fine", finds="seed [0-9]+: lost"), "the output lacks"),
    (Job("missing", ["/no/such/program"], ""), "exit code 127"),
])
def test_a_failure_keeps_its_folder_and_no_process(planted: Job, reason: str, scratch: pathlib.Path) -> None:
    result = run_job(planted, threading.Event())
    assert result.outcome is Outcome.FAILED and reason in result.reasons[0]
    assert pathlib.Path(result.folder, "output.txt").exists()
    wait_for("the job's processes have ended", lambda: not job.processes_in(scratch))


@pytest.mark.parametrize("good", [script("true"), script("echo seed 4: lost; exit 1", finds="seed [0-9]+: lost")])
def test_a_pass_leaves_nothing(good: Job, scratch: pathlib.Path) -> None:
    assert run_job(good, threading.Event()).outcome is Outcome.PASSED
    assert not list(scratch.iterdir())


@pytest.mark.parametrize("text", ["echo SKIPPED test_root; exit 77", "echo '[  SKIPPED ] test_root'"])
def test_a_skip_is_named_and_fails_in_ci(text: str, monkeypatch: pytest.MonkeyPatch) -> None:
    result = run_job(script(text), threading.Event())
    assert (result.outcome, result.reasons) == (Outcome.SKIPPED, ["test_root"])
    monkeypatch.setenv("CI", "true")
    assert run_job(script(text), threading.Event()).outcome is Outcome.FAILED


def test_the_longest_starts_first() -> None:
    jobs = [script("true", "short", cost=1), script("true", "long", cost=9, slots=4), script("true", "middle", cost=5)]
    assert [result.name for result in run_jobs(jobs, 1, threading.Event())] == ["long", "middle", "short"]


def test_a_stop_ends_what_runs_and_starts_nothing(scratch: pathlib.Path) -> None:
    stop = threading.Event()
    for result in run_jobs([script(HANG), script("true", "quick"), script(f"touch {scratch}/late")], 2, stop):
        assert result.name == "quick"
        stop.set()
    assert not list(scratch.iterdir()) and not job.processes_in(scratch)


def test_a_large_machine_has_enough_ports() -> None:
    assert 2 * slots_for(256) <= SHARES


def test_one_list_has_the_failures_of_all_phases_and_runs(scratch: pathlib.Path, monkeypatch: pytest.MonkeyPatch,
                                                          capsys: pytest.CaptureFixture[str]) -> None:
    tests = {"release": [script("false", "linter", depth="run"),
                         script("echo the cause; false", "bad", depth="run", requires=("release",)),
                         script("true", "good", depth="ci", requires=("release",)),
                         script("false", "deep", depth="all", requires=("release",))],
             "asan": [script("true", "asan/stale", depth="ci", requires=("asan",))]}
    monkeypatch.setattr(plan, "tests_of", tests.get)
    monkeypatch.setattr(plan, "shell_job", lambda name, _: script("false" if name == "prepare: asan" else "true", name))
    for arguments in ([], ["--ci"]):
        run = Run(1, Report(str(scratch / "results")))
        run.play(parse(arguments))
        run.report.finish()
    last_list = capsys.readouterr().out.rpartition("== failures\n")[2]
    assert re.findall("repeat: tests/run (.*)", last_list) == ["linter", "bad", "prepare: asan"]
    assert "bad\n    | the cause\n" in last_list
    assert last_list.endswith("\n1 passed, 3 failed\n")


def test_a_misspelt_requirement_drops_no_test(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(plan, "tests_of", lambda _: [script("false", depth="run", requires=("browsr",))])
    with pytest.raises(SystemExit, match="2"):
        chosen(plan.choose(parse([])))


def test_an_empty_part_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(plan, "tests_of", lambda _build: [plan.shell_job("sso.recipe", "true")])
    assert chosen(plan.choose(parse(["--all", "sso"])))
    with pytest.raises(SystemExit):
        chosen(plan.choose(parse(["--all", "sso", "fuzz"])))


def test_an_unmarked_test_gets_no_earlier_release(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("MUSTER_PREPARED", "release")
    with pytest.raises(RuntimeError, match="previous_release"):
        release_build(PREVIOUS)


def test_the_help_names_every_part() -> None:
    named = (ROOT / "tests/run").read_text().partition("these parts of it:")[2].partition("tests/run")[0]
    assert re.findall(r"\w+", named) == list(plan.PARTS)


def test_each_requirement_has_a_test_at_the_first_depth() -> None:
    if os.environ.get("MUSTER_BUILD") != str(ROOT / "build/release"):
        pytest.skip("only the release build has the first depth")
    first = {test.name for test in plan.tests_of("release") if test.depth == "run"}
    page = (ROOT / "docs/developers/testing.md").read_text()
    table = page.partition("| requirement | tests |")[2].partition("\n\n")[0]
    rows = re.findall(r"\| (`.*`) \|$", table, re.M)
    assert len(rows) == 21
    assert {name for names in rows for name in re.findall("`(.+?)`", names)} <= first


def test_a_feature_is_the_tests_of_its_folder() -> None:
    def wanted(feature: str, name: str, depth: str = "run") -> bool:
        return plan.by_names([feature]).wants(Job(name, [], "", depth=depth))
    assert wanted("core", "system.refusal") and wanted("core", "asan/system.registration_rows_test", "ci")
    assert wanted("response", "system.contain") and wanted("feed", "system.gaps.previous_release", "ci")
    assert not (wanted("core", "system.contain") or wanted("core", "system.twenty", "all"))
    assert plan.by_names(["reponse"]).patterns == ("reponse",)
