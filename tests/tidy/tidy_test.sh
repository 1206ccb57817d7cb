#!/bin/sh
# Prove that tidy.sh can fail. One tree has a file that breaks each rule, and files like them that break
# none: it must complain of the former, once each and in the right words, and of nothing else. Without
# them the tree is good.
#
#     tidy_test.sh tidy.sh
#
# SPDX-License-Identifier: Apache-2.0
set -eu
tidy=$1
house=$(mktemp -d)
trap 'rm -rf "$house"' EXIT
tree=$house/tree
head='/*\n * Why.\n *\n * SPDX-License-Identifier: Apache-2.0\n */\n'
count=0
failures=0

place() { # A file, and its text.
    mkdir -p "$tree/${1%/*}"
    printf '%b' "$2" >"$tree/$1"
    case "$1" in
    tests/*) ;;
    *.c) echo "target_sources(${1%%/*} PRIVATE ${1#*/})" >>"$tree/${1%%/*}/CMakeLists.txt" ;;
    esac
}

expect() { # Words of the complaint, the file that it names.
    echo "$1|$2" >>"$house/expected"
}

broken() { # The same, and the file's text.
    expect "$1" "$2"
    place "$2" "$3"
}

include() { # Words of the complaint or nothing for a good file, a folder, what a file in it includes.
    count=$((count + 1))
    if [ -z "$1" ]; then
        place "$2/good_$count.c" "$head#include $3\n"
    else
        broken "$1" "$2/bad_$count.c" "$head#include $3\n"
    fi
}

mkdir -p "$tree/deploy" "$tree/tests"
for header in base/include/base/status.h store/include/store/store.h store/txn.h \
    consensus/include/consensus/consensus.h consensus/node.h consensus/log/wal.h consensus/guard/guard.h \
    protocol/include/protocol/record.h protocol/include/protocol/sighting.h protocol/ctim/sighting.c \
    client/include/client/connection.h client/assemble/input.h \
    client/feed/feed.h client/muster/cli/cli.h server/https/http.h server/node/daemon.h \
    client/muster/cloud/way.h server/rpc/dispatch.h server/musterd/life.h client/connection/connection.c; do
    place "$header" "$head"
done
place base/alloc.c "${head}void *f(void) { return malloc(1); }\n"

# Outside libraries have their homes.
include '' store '<lmdb.h>'
include '' server/https '<curl/curl.h>'
include '' client/web '<microhttpd.h>'
# Libraries know those below them, by their doors.
include '' server/node '"store/store.h"'
# Rooms stand in an order.
include '' server/rpc '"node/daemon.h"'
include '' consensus/guard '"log/wal.h"'
include '' consensus '"guard/guard.h"'
include '' client/feed '"assemble/input.h"'
include '' client/muster/cloud '"cli/cli.h"'
# An include shows whose file it names.
include '' server/node '"daemon.h"'

if ! "$tidy" "$tree"; then
    echo 'tidy.sh finds fault with a good tree' >&2
    exit 1
fi

include 'only store/ may' server/node '<lmdb.h>'
include 'only consensus/ may' store '<raft.h>'
include 'only base/ may' client/feed '<msgpack.h>'
include 'only base/ client/feed/ consensus/ server/ may' store '<uv.h>'
include 'only server/https/' server/cloud '<curl/curl.h>'
include 'only server/https/' client/muster '<curl/curl.h>'
include 'only client/web/ may' client/muster '<microhttpd.h>'

include 'store knows nothing of consensus' store '"consensus/consensus.h"'
include 'consensus knows nothing of store' consensus '"store/store.h"'
include 'client knows nothing of store' client/feed '"store/store.h"'
include 'base knows nothing of protocol' base '"protocol/record.h"'
include 'server knows nothing of client' server/rpc '"client/connection.h"'
include '"store/x.h" is a header of its include folder' server/node '"store/txn.h"'

include 'server/node stands below rpc' server/node '"rpc/dispatch.h"'
include 'server/rpc stands below musterd' server/rpc '"musterd/life.h"'
include 'consensus/log stands below guard' consensus/log '"guard/guard.h"'
include 'client/assemble stands below feed' client/assemble '"feed/feed.h"'
include 'protocol/record stands below ctim' protocol/record '"protocol/sighting.h"'
include 'client/muster/cli stands below cloud' client/muster/cli '"cloud/way.h"'
include 'order.txt has no such room' client/muster/cellar '<stdint.h>'
include 'order.txt has no such room' server/cellar '<stdint.h>'

include 'client/feed stands below muster or beside it' client/feed '"muster/cli/cli.h"'
include 'client/muster stands below feed or beside it' client/muster '"feed/feed.h"'
include 'client/web stands below muster or beside it' client/web '"muster/cli/cli.h"'

include '"x.h" is a file of the same folder' server/rpc '"daemon.h"'
include '"x.h" is a file of the same folder' consensus/log '"node.h"'
include '"room/x.h" is a file of another room' server/node '"node/daemon.h"'
include '"room/x.h" is a file of another room' server/node '"https/none.h"'
include 'climb no walls' server/node '"../https/http.h"'

broken 'banned function' store/banned.c "${head}int f(void) { return atoi(\"1\"); }\n"
broken 'allocate by base/alloc.h' store/copy.c "${head}char *f(void) { return strdup(\"a\"); }\n"
broken 'allocate by base/alloc.h' base/inline.h "${head}static void *f(void) { return calloc(1, 1); }\n"
broken 'compare a word with its constant' store/word.c "${head}bool f(void) { return slice_is(copy->state, \"x\"); }\n"
broken 'a note to self' store/later.c "$head/* TODO */\n"
broken 'open with a comment' store/empty.c ''
broken 'open with a comment' store/bare.c "#include <stdint.h>\n/* SPDX-License-Identifier: Apache-2.0 */\n"
broken 'ends with the SPDX tag' tests/free.c '/*\n * Why.\n */\n'
expect 'two files bear this name' twin.h
place store/twin.h "$head"
place server/node/twin.h "$head"
broken 'no CMakeLists.txt names it' server/node/unnamed.c "$head"
sed -i '/unnamed/d' "$tree/server/CMakeLists.txt"
place server/node/first.c "$head"
expect 'sources are listed in the order of the rooms' node/first.c
sed -i 's|node/first.c|rpc/second.c node/first.c|' "$tree/server/CMakeLists.txt"
place server/rpc/second.c "$head"

if "$tidy" "$tree" 2>"$house/said"; then
    echo 'tidy.sh finds nothing wrong with what is wrong' >&2
    exit 1
fi
while IFS='|' read -r words file; do
    if ! grep -F -- "$words" "$house/said" | grep -qF -- "$file"; then
        echo "tidy.sh does not say of $file: $words" >&2
        failures=$((failures + 1))
    fi
done <"$house/expected"
if [ "$(wc -l <"$house/said")" -ne "$(wc -l <"$house/expected")" ]; then
    echo 'tidy.sh complains of more than is wrong, or twice:' >&2
    cat "$house/said" >&2
    exit 1
fi
[ "$failures" -eq 0 ]
