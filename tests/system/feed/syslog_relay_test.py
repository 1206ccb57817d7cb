"""The manual's recipes for rsyslog and syslog-ng, with a gateway in Berlin and a relay in UTC.

SPDX-License-Identifier: Apache-2.0
"""
import datetime
import pathlib
import zoneinfo

import pytest

from testenv.cluster import Node, World
from testenv.feed import Feed, connect
from testenv.syslog_relays import installed_relay, start_relay
from testenv.wait import check_equal, wait_for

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
# How the recipes are changed to RFC 5424.
NEWER = (("RSYSLOG_TraditionalForwardFormat", "RSYSLOG_SyslogProtocol23Format"),
         ("ts-format(rfc3164)", "flags(syslog-protocol)"))


@pytest.mark.parametrize("option", ["--timezone", "--force-timezone"])
@pytest.mark.parametrize("form", LOGS)
def test_the_recipe_keeps_time_and_sender(world: World, node: Node, feed: Feed, form: str, option: str) -> None:
    serial = f"{installed_relay()}-{form}{option}"
    folder = pathlib.Path(world.directory, serial)
    folder.mkdir()
    inner = world.free_port()
    feed.start("relayed", f"--format={form}", f"--listen=tcp:127.0.0.1:{inner}", f"--serial=esa1={serial}",
               option, "esa1=Europe/Berlin", folder / "spool")
    connect(inner).close()
    outer = start_relay(world, folder, inner, NEWER if "force" in option else (), RELAY_ZONE)
    with connect(outer) as link:
        link.sendall("".join(f"<22>{SENT:%b %e %T} esa1 {line}\n" for line in LOGS[form]).encode())
    record = wait_for(f"the record of {serial}", lambda: next((
        row["record"] for row in node.call("records.search", {"limit": 100}).get("records", [])
        if row["record"]["serial"] == serial), None))
    check_equal(serial, (record["sender"], record["start_ms"]), ("ann@example.org", int(SENT.timestamp()) * 1000))
