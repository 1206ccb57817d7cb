"""The check of the manual's examples notices a changed output, and nothing else.

SPDX-License-Identifier: Apache-2.0
"""
import pytest
from transcript import replay


def page_with(shown: str) -> str:
    return f"# Page\n\n```console\n$ muster status \\\n    --stale\n{shown}```\n\n```sh\n$ reboot\n```\n"


@pytest.mark.parametrize("shown, output", [
    ("held  4\n", "held 4\n"),
    ("...\nheld 4\n...\n", "a\nb\nheld 4\n"),
    ("token ... created\n", "token x7 created\n"),
    ("saved 2026-10-14 15:00:31, 3 s ago\n", "saved 2026-10-14 15:02:07, 1 min ago\n"),
])
def test_an_example_holds(shown: str, output: str) -> None:
    assert replay(page_with(shown), lambda _: (0, output)) == page_with(shown)


@pytest.mark.parametrize("shown, code, output, renewed", [
    ("held 4\n", 0, "held 5\n", "held 5\n"),
    ("held 4\n", 0, "held 4\nwarning\n", "held 4\nwarning\n"),
    ("...\nheld 4\n", 0, "a\nheld 5\n", "...\nheld 5\n"),
    ("2026-10-13 15:00:31\n", 0, "2026-10-13 16:00:31\n", "2026-10-13 16:00:31\n"),
    ("...\n", 2, "unknown option\n", "unknown option\n"),
    ("", 1, "", "(exit code 1)\n"),
])
def test_an_example_has_drifted(shown: str, code: int, output: str, renewed: str) -> None:
    assert replay(page_with(shown), lambda _: (code, output)) == page_with(renewed)
