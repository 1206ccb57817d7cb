#!/bin/sh
# A copy of the package that apt has verified is accepted, and a changed one is not: fetch_libraft_test.sh FETCH_LIBRAFT
#
# SPDX-License-Identifier: Apache-2.0
set -eu
[ "$(id -u)" -eq 0 ] || { echo "SKIPPED fetch-libraft: only root can download with apt"; exit 77; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

[ -n "$(apt-get indextargets)" ] || apt-get update -qq
"$1" downloaded
cp downloaded/libraft-dev.deb 'a copy.deb'
mkdir copied
touch copied/other_file
"$1" copied 'a copy.deb'
cmp downloaded/lib/*/libraft.a copied/lib/*/libraft.a
grep -x "prefix=$(realpath copied)" copied/raft.pc
ls copied/other_file

echo >>'a copy.deb'
if "$1" refused 'a copy.deb' 2>said || [ -e refused ]; then
    echo "fetch_libraft_test.sh: a changed package is accepted" >&2
    exit 1
fi
grep 'its SHA-256 is' said
