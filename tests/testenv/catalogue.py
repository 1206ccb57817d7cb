"""What the tests' harness needs from the catalogue of codes.

SPDX-License-Identifier: Apache-2.0
"""
import pathlib
import re

FOLDER = pathlib.Path(__file__).resolve().parents[2] / "catalogue"
ROWS: dict[str, dict[str, str]] = {
    code: dict(re.findall(r"^ +([a-z ]+): +(.+)$", lines, re.MULTILINE))
    for path in FOLDER.glob("*.txt")
    for code, lines in re.findall(r"^([\w.]+).*\n((?: .*\n)+)", path.read_text(encoding="utf-8"), re.MULTILINE)
}


def is_transient(name: str, message: str) -> bool:
    """Whether the error passes in a moment, and has changed nothing. Up to 0.4.0, most such errors had no name."""
    return "retry" in ROWS[name] if name in ROWS else message.endswith("\nAsk again.")
