"""The manual's recipes for rsyslog and syslog-ng, with a gateway in Berlin and a relay in UTC.

The two packages exclude each other. The test runs the one that is installed; deploy/packages installs rsyslog
if none is.

SPDX-License-Identifier: Apache-2.0
"""
import datetime
import os
import pathlib
import re
import shutil
import zoneinfo

import pytest

from testenv.cluster import Node, World
from testenv.feed import Feed, connect
from testenv.wait import check, check_equal, wait_for

MANUAL = pathlib.Path(__file__).parents[2] / "docs/reference/logs.md"
NOW = datetime.datetime.now(zoneinfo.ZoneInfo("Europe/Berlin"))
NOON = NOW.replace(hour=12, minute=0, second=0, microsecond=0) - datetime.timedelta(days=1)
# In RFC 5424, rsyslog gives a line the present year, so on 1 January yesterday's line would lie in the future.
SENT = NOON if NOON.year == NOW.astimezone(datetime.timezone.utc).year else NOW.replace(second=0, microsecond=0)
# On New Year's Eve the relay is an hour west of UTC, so that its year does not end during the test.
RELAY_ZONE = "WEST+1" if (SENT.month, SENT.day) == (12, 31) else "UTC"
LOGS = {"mail_logs": [f"mail_logs: Info: {text}" for text in (
            "Start MID 5 ICID 0", "MID 5 ICID 0 From: <ann@example.org>", "Message finished MID 5 done")],
        "cef": ["CEF:0|Cisco|C1|15|ESA_CONSOLIDATED_LOG_EVENT|Event|5|ESAMID=5 act=DELIVERED "
                f"msg='{'long ' * 3000}' suser=ann@example.org"]}
# The program, what must stand in front of the recipe, and how the recipe is changed to RFC 5424.
RELAYS = {"rsyslog": ("rsyslogd -n -f {0}/conf -i {0}/pid", 'global(workDirectory="{0}")\n',
                      ("RSYSLOG_TraditionalForwardFormat", "RSYSLOG_SyslogProtocol23Format")),
          "syslog-ng": ("syslog-ng -F --no-caps -f {0}/conf -p {0}/pid -R {0}/persist -c {0}/control",
                        "@version: 3.38\n", ("ts-format(rfc3164)", "flags(syslog-protocol)"))}


@pytest.fixture
def name(monkeypatch: pytest.MonkeyPatch) -> str:
    """Of the relay that is installed."""
    monkeypatch.setenv("PATH", os.environ["PATH"] + ":/usr/sbin")
    names = [name for name, (command, _, _) in RELAYS.items() if shutil.which(command.split()[0])]
    check(names, "neither rsyslog nor syslog-ng is installed: deploy/packages ci")
    return names[0]


@pytest.mark.parametrize("option", ["--timezone", "--force-timezone"])
@pytest.mark.parametrize("form", LOGS)
def test_the_recipe_keeps_time_and_sender(world: World, node: Node, feed: Feed, name: str, form: str,
                                          option: str) -> None:
    command, preamble, newer = RELAYS[name]
    serial = f"{name}-{form}{option}"
    folder = pathlib.Path(world.directory, serial)
    folder.mkdir()
    inner, outer = world.free_port(), world.free_port()
    recipe = re.search(f"```{name}\n(.*?)```", MANUAL.read_text(), re.DOTALL)[1].replace("192.0.2.1", "127.0.0.1")
    recipe = re.sub(r'port="1514"|port\(1514\)|\b514\b', lambda found: {
        'port="1514"': f'address="127.0.0.1" port="{outer}"', "port(1514)": f'ip("127.0.0.1") port({outer})',
        "514": str(inner)}[found[0]], recipe)
    (folder / "conf").write_text(preamble.format(folder) + (recipe.replace(*newer) if "force" in option else recipe))
    feed.start("relayed", f"--format={form}", f"--listen=tcp:127.0.0.1:{inner}", f"--serial=esa1={serial}",
               option, "esa1=Europe/Berlin", folder / "spool")
    connect(inner).close()
    world.spawn(command.format(folder).split(), str(folder / "relay.log"), {"TZ": RELAY_ZONE})
    with connect(outer) as link:
        link.sendall("".join(f"<22>{SENT:%b %e %T} esa1 {line}\n" for line in LOGS[form]).encode())
    record = wait_for(f"the record of {serial}", lambda: next((
        row["record"] for row in node.call("records.search", {"limit": 100}).get("records", [])
        if row["record"]["serial"] == serial), None))
    check_equal(serial, (record["sender"], record["start_ms"]), ("ann@example.org", int(SENT.timestamp()) * 1000))
