#!/bin/sh
# The stored formats are those of stored_formats.txt: stored_formats_test.sh PROGRAM
#
# PROGRAM is built from stored_formats.c, which explains the lines. No target remakes the file.
#
# SPDX-License-Identifier: Apache-2.0
set -eu

golden=$(dirname "$0")/stored_formats.txt
formats=$("$1")
if ! printf '%s\n' "$formats" | LC_ALL=C sort -u | diff -U0 "$golden" -; then
    cat >&2 <<END
A stored format has changed. Members of different releases would disagree on what is valid.
A stored message may only gain a new optional field, at a new feature level. If you added such a
field or a new message, add it to $golden by hand. Otherwise undo the change.
END
    exit 1
fi
