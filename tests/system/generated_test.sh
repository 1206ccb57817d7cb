#!/bin/sh
# A file that a program prints is up to date: generated_test.sh [--update] FILE PROGRAM [ARGUMENT...]
#
# With --update, the file is written instead. If it has a line that begins with "<!-- Generated from here on", the
# program prints only what follows that line.
#
# SPDX-License-Identifier: Apache-2.0
set -eu

update=no
if [ "$1" = --update ]; then
    update=yes
    shift
fi
file=$1
shift

made=$(mktemp)
trap 'rm -f "$made"' EXIT
mark='^<!-- Generated from here on'
if grep -qs "$mark" "$file"; then
    sed "/$mark/q" "$file" >"$made"
fi
"$@" >>"$made"
if [ "$update" = yes ]; then
    cmp -s "$made" "$file" || cat "$made" >"$file"
elif ! diff -u "$file" "$made"; then
    echo "$file is out of date: cmake --build BUILD --target regenerate" >&2
    exit 1
fi
