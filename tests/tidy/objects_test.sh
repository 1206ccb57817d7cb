#!/bin/sh
# Prove that objects.sh can fail: libraries of two rooms, one of which calls the other.
#
#     objects_test.sh objects.sh CC
#
# SPDX-License-Identifier: Apache-2.0
set -eu
check=$1
cc=$2
house=$(mktemp -d)
trap 'rm -rf "$house"' EXIT
tree=$house/tree
failures=0

printf 'int callee(void);\nint caller(void);\nint caller(void) { return callee(); }\n' >"$house/caller.c"
printf 'int callee(void);\nint callee(void) { return 1; }\n' >"$house/callee.c"
"$cc" -c "$house/caller.c" -o "$house/caller.c.o"
"$cc" -c "$house/callee.c" -o "$house/callee.c.o"

try() { # good or bad, the library, the room that calls, the room that is called.
    rm -rf "$tree"
    mkdir -p "$tree/store" "$tree/protocol" "$tree/consensus" "$tree/client" "$tree/server" "$tree/$2/$3" "$tree/$2/$4"
    cp "$house/caller.c" "$tree/$2/$3"
    cp "$house/callee.c" "$tree/$2/$4"
    rm -f "$house/lib$2.a"
    ar rc "$house/lib$2.a" "$house/caller.c.o" "$house/callee.c.o"
    if "$check" "$tree" "$house/lib$2.a" 2>"$house/said"; then found=good; else found=bad; fi
    if [ "$found" != "$1" ] ||
        { [ "$found" = bad ] && ! grep -q 'caller.c needs callee, which' "$house/said"; }; then
        echo "objects.sh finds $2 $found, where $3 calls $4" >&2
        cat "$house/said" >&2
        failures=$((failures + 1))
    fi
}

try good server rpc node
try good server node node
try bad server node rpc
try bad server https musterd
try good consensus guard log
try bad consensus guard peers
try good consensus . log
try bad consensus peers .
try good store apply db
try bad store db apply
try bad protocol ctim extract
try good client feed tail
try bad client feed muster
try bad client muster feed

# What is no library of this tree is not taken for a good one.
rm "$tree/client/feed/callee.c"
if "$check" "$tree" "$house/libclient.a" 2>"$house/said"; then
    echo 'objects.sh does not miss the source of an object' >&2
    failures=$((failures + 1))
fi
[ "$failures" -eq 0 ]
