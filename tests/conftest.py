"""Loads the fixtures, and lets no test be skipped in CI.

SPDX-License-Identifier: Apache-2.0
"""
import os
from collections.abc import Generator
from typing import Any

import pytest

pytest.register_assert_rewrite("testenv")
pytest_plugins = ["testenv.fixtures", "testenv.feed"]


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport() -> Generator[None, Any, None]:
    outcome = yield
    report = outcome.get_result()
    if report.skipped and os.environ.get("CI"):
        report.outcome = "failed"
        report.longrepr = f"in CI, every test must run. {report.longrepr[2]}"


def pytest_terminal_summary(terminalreporter: Any) -> None:
    """Names each skipped test, in the form that tests/run looks for."""
    for report in terminalreporter.stats.get("skipped", []):
        terminalreporter.write_line(f"SKIPPED {report.nodeid}: {report.longrepr[2].removeprefix('Skipped: ')}")
