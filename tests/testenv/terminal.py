"""A person at a terminal, who reads what a program writes and answers its questions.

SPDX-License-Identifier: Apache-2.0
"""
import os
import select
import time
from collections.abc import Callable


def answer_questions(terminal: int, deadline: float, answers: dict[str, str | Callable[[str], str]]) -> str:
    """All that the tool writes, until it ends; what it asks is answered as a person would. A function gets the text."""
    text, answered = "", 0
    while time.monotonic() < deadline:
        if not select.select([terminal], [], [], 1)[0]:
            continue
        try:
            data = os.read(terminal, 65536)
        except OSError:  # The tool has ended.
            break
        text += data.decode(errors="replace")
        for question, answer in answers.items():
            at = text.find(question, answered)
            if at >= 0:
                answered = at + len(question)
                os.write(terminal, (answer(text) if callable(answer) else answer).encode() + b"\n")
    return text.replace("\r", "")
