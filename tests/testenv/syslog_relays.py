"""Debian's rsyslog or syslog-ng, configured by the manual's recipe.

The two packages exclude each other. The tests run the one that is installed; deploy/packages installs rsyslog
if none is.

SPDX-License-Identifier: Apache-2.0
"""
import os
import pathlib
import re
import shutil
from collections.abc import Iterable

from testenv.cluster import World
from testenv.wait import check

MANUAL = pathlib.Path(__file__).parents[2] / "docs/reference/logs.md"
SBIN_PATH = os.environ["PATH"] + ":/usr/sbin"
# The command, and what must stand in front of the recipe.
RELAYS = {"rsyslog": ("rsyslogd -n -f {0}/conf -i {0}/pid", 'global(workDirectory="{0}")\n'),
          "syslog-ng": ("syslog-ng -F --no-caps -f {0}/conf -p {0}/pid -R {0}/persist -c {0}/control",
                        "@version: 3.38\n")}


def installed_relay() -> str:
    names = [name for name, (command, _) in RELAYS.items() if shutil.which(command.split()[0], path=SBIN_PATH)]
    check(names, "neither rsyslog nor syslog-ng is installed: deploy/packages ci")
    return names[0]


def start_relay(world: World, folder: pathlib.Path, receiver_port: int, changes: Iterable[tuple[str, str]] = (),
                zone: str = "UTC") -> int:
    """Gives the port on which the relay will listen. Each of the changes replaces a text in the recipe."""
    name, port = installed_relay(), world.free_port()
    command, preamble = RELAYS[name]
    recipe = re.search(f"```{name}\n(.*?)```", MANUAL.read_text(), re.DOTALL)[1].replace("192.0.2.1", "127.0.0.1")
    recipe = re.sub(r'port="1514"|port\(1514\)|\b514\b', lambda found: {
        'port="1514"': f'address="127.0.0.1" port="{port}"', "port(1514)": f'ip("127.0.0.1") port({port})',
        "514": str(receiver_port)}[found[0]], recipe)
    for old, new in changes:
        recipe = recipe.replace(old, new)
    (folder / "conf").write_text(preamble.format(folder) + recipe)
    world.spawn(command.format(folder).split(), str(folder / "relay.log"), {"TZ": zone, "PATH": SBIN_PATH})
    return port
