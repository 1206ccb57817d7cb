"""Reads the page as a person does, for what the page itself works out. Chromium is driven by its DevTools protocol.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import itertools
import json
import os
import shutil
import socket
import subprocess
from collections.abc import Callable, Iterator
from typing import Any

from installation import Installation, check, wait_for

Command = Callable[..., dict[str, Any]]
PATIENCE_S = 180

SET_CLOCK = """{
  const offset = %d - Date.now();
  globalThis.Date = class extends Date {
    constructor(...given) { super(...(given.length ? given : [Date.now()])); }
    static now() { return super.now() + offset; }
  };
}"""
# Takes the next step towards the table of the last 7 days. Gives its cells, or until then the page's text.
NEXT_STEP = """{
  const button = pattern => [...document.querySelectorAll('button')].find(one => pattern.test(one.textContent));
  const rows = [...document.querySelectorAll('main .scroll tbody tr')];
  const next = button(/Last 24 hours/) ? button(/Last 7 days/) ?? button(/Last 24 hours/) : button(/as (a )?table/);
  next?.click();
  !next && rows.length > 0 && rows.length < 24
    ? rows.map(row => [...row.children].map(cell => cell.textContent)) : document.body?.innerText;
}"""


@contextlib.contextmanager
def new_tab(directory: str) -> Iterator[Command]:
    program = os.environ.get("CHROMIUM") or shutil.which("chromium-headless-shell") or shutil.which("chromium")
    check(program, "chromium is missing: deploy/packages web")
    profile = os.path.join(directory, "chromium")
    ours, theirs = socket.socketpair()
    ours.settimeout(PATIENCE_S)
    # It takes commands from descriptor 3, and answers on 4.
    with theirs, open(os.path.join(directory, "chromium.log"), "ab") as log:
        process = subprocess.Popen(
            ["sh", "-c", 'exec "$@" 3<&0 4<&0', "sh", program, "--headless", "--remote-debugging-pipe", "--no-sandbox",
             "--disable-gpu", "--disable-background-networking", "--ignore-certificate-errors",
             "--accept-lang=en-GB", f"--user-data-dir={profile}"], stdin=theirs, stdout=log, stderr=log)
    numbers, session, received = itertools.count(1), {}, bytearray()

    def command(method: str, **params: Any) -> dict[str, Any]:
        number = next(numbers)
        ours.sendall(json.dumps({"id": number, "method": method, "params": params, **session}).encode() + b"\0")
        while True:
            while b"\0" not in received:
                part = ours.recv(65536)
                check(part, "chromium has ended")
                received.extend(part)
            text, _, received[:] = received.partition(b"\0")
            message = json.loads(text)
            if message.get("id") == number:
                check("error" not in message, f"{method}: {message}")
                return message["result"]
    try:
        target = command("Target.createTarget", url="about:blank")["targetId"]
        session.update(command("Target.attachToTarget", targetId=target, flatten=True))
        yield command
    finally:
        ours.close()
        process.terminate()
        process.wait()
        shutil.rmtree(profile, ignore_errors=True)


def shown_at(command: Command, address: str, *texts: str) -> str:
    """Open an address, and wait until the page has these texts. Gives the address that it then has."""
    def evaluate(expression: str) -> str:
        return command("Runtime.evaluate", expression=expression, returnByValue=True)["result"].get("value", "")

    def has_texts() -> bool:
        shown = evaluate("document.body?.innerText")
        if not all(text in shown for text in texts):
            raise LookupError(shown)
        return True
    command("Page.navigate", url="about:blank")
    command("Page.navigate", url=address)
    wait_for(f"the page shows {texts}", has_texts, ignore=(LookupError,), poll_s=0.1)
    return evaluate("location.href")


def last_week(installation: Installation, zone: str, now_ms: int) -> list[list[str]]:
    """Reports, all mail, "Last 7 days", as a table: its cells."""
    address = f"https://{installation.page.address}/"
    with new_tab(installation.world.directory) as command:
        def table() -> list[list[str]]:
            shown = command("Runtime.evaluate", expression=NEXT_STEP, returnByValue=True)["result"].get("value")
            if not isinstance(shown, list):
                raise LookupError(shown)
            return shown
        command("Page.enable")
        command("Emulation.setTimezoneOverride", timezoneId=zone)
        command("Page.addScriptToEvaluateOnNewDocument", source=SET_CLOCK % now_ms)
        command("Network.setCookie", name="__Host-muster", value=installation.page.cookie, url=address, secure=True)
        command("Page.navigate", url=f"{address}#/reports?direction=both")
        return wait_for("the page shows the days", table, ignore=(LookupError,), poll_s=0.1)
