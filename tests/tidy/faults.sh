#!/bin/sh
# "Compiled out of releases", checked on the objects of a build that is one: no file that names a fault point
# defines or calls anything of it, or names it in a text.
#
#     faults.sh SOURCE_FOLDER compile_commands.json
#
# SPDX-License-Identifier: Apache-2.0
set -eu
source=$1
commands=$2
python3 - "$source" "$commands" <<'PYTHON'
import json, os, re, shlex, subprocess, sys

source, commands = sys.argv[1:]
rooms = tuple(f"{source}/{room}/" for room in ("base", "store", "consensus", "protocol", "client", "server"))
found = []
count = 0
for entry in json.load(open(commands)):
    path = entry["file"]
    if not path.startswith(rooms) or "fault" not in open(path).read():
        continue
    words = shlex.split(entry["command"])
    out = os.path.join(entry["directory"], words[words.index("-o") + 1])
    if not os.path.exists(out): # Of a test, which a release does not build.
        continue
    count += 1
    symbols = subprocess.run(["nm", out], capture_output=True, text=True, check=True).stdout
    texts = subprocess.run(["strings", out], capture_output=True, text=True, check=True).stdout
    names = re.findall(r".*\bfault_(?:fires|step|arm|reset|name|open)\b.*", symbols)
    names += [line for line in texts.splitlines() if "MUSTER_FAULT" in line]
    found += [f"{path}: {name.strip()}" for name in names]
if count < 2:
    sys.exit(f"faults.sh: {commands} compiles {count} files with fault points: is it of this tree?")
for line in found:
    print(f"a release has a fault point: {line}", file=sys.stderr)
sys.exit(1 if found else 0)
PYTHON
