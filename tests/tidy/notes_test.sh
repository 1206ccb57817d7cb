#!/bin/sh
# Prove that notes.py can fail: notes_test.sh PYTHON NOTES.PY
#
# SPDX-License-Identifier: Apache-2.0
set -eu
python=$1 notes=$2
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
mkdir -p "$tree/docs/reference" "$tree/server/health"

check() { # A code, and a line of C that gives it.
    echo "$2" >"$tree/server/health/checks.c"
    echo "### $1" >"$tree/docs/reference/notes.md"
    "$python" "$notes" "$tree"
    echo '### another' >"$tree/docs/reference/notes.md"
    if said=$("$python" "$notes" "$tree" 2>&1) || ! echo "$said" | grep -qF "the code $1,"; then
        echo "notes.py does not miss the code $1: $said" >&2
        exit 1
    fi
}

check on_fire 'note_list_add(&notes, arena_of(a, b), CODED_ON_FIRE(host, 2));'
check on_ice 'note_list_add_incomplete(&notes, arena, is_cold ? CODED_ON_ICE() : NULL);'
check too_warm 'guess_if(triage, is(form, "inline"), "too_warm", 0);'
check hot 'add(findings, "space, (disk", VERDICT_FAILURE, "hot", slice_of("smoke"), remedy);'
check no-water '{ENOENT, "no-water", "there is none at"},'
