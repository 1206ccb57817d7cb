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
CLICK = """[...document.querySelectorAll('button, [role^=menuitem]')].filter(one => /%s/i.test(one.textContent))
    .slice(0, 1).map(one => one.click()).length"""
ROWS = """[...document.querySelectorAll('main .scroll tbody tr')]
    .map(row => [...row.children].map(cell => cell.textContent))"""


@contextlib.contextmanager
def new_tab(directory: str) -> Iterator[Command]:
    program = os.environ.get("CHROMIUM") or shutil.which("chromium-headless-shell") or shutil.which("chromium")
    check(program, "chromium is missing: deploy/packages web")
    ours, theirs = socket.socketpair()
    ours.settimeout(PATIENCE_S)
    # It takes commands from descriptor 3, and answers on 4.
    with theirs, open(os.path.join(directory, "chromium.log"), "ab") as log:
        process = subprocess.Popen(
            ["sh", "-c", 'exec "$@" 3<&0 4<&0', "sh", program, "--headless", "--remote-debugging-pipe", "--no-sandbox",
             "--disable-gpu", "--disable-background-networking", "--ignore-certificate-errors",
             f"--user-data-dir={directory}/chromium"], stdin=theirs, stdout=log, stderr=log)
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


def last_week(installation: Installation, zone: str, now_ms: int) -> list[list[str]]:
    """Reports, all mail, "Last 7 days", as a table: its cells."""
    address = f"https://{installation.page.address}/"
    with new_tab(installation.world.directory) as command:
        def value_of(script: str) -> Any:
            return command("Runtime.evaluate", expression=script, returnByValue=True)["result"].get("value")
        command("Page.enable")
        command("Emulation.setTimezoneOverride", timezoneId=zone)
        command("Page.addScriptToEvaluateOnNewDocument", source=SET_CLOCK % now_ms)
        command("Network.setCookie", name="__Host-muster", value=installation.page.cookie, url=address, secure=True)
        command("Page.navigate", url=f"{address}#/reports?direction=both")
        for text in ("last 24 hours", "last 7 days", "table"):
            wait_for(f"the page offers {text!r}", lambda: value_of(CLICK % text), poll_s=0.1)
        # Until then it has the 24 hours.
        return wait_for("the table has the days", lambda: 0 < len(rows := value_of(ROWS)) < 24 and rows, poll_s=0.1)
