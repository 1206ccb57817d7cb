#!/bin/sh
# Prove that wire_test.py can fail: it must name a method, a parameter and a field that the node lacks.
#
#     wire_can_fail.sh PYTHON wire_test.py DOCS/rpc.md TYPES.ts
#
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2016  # The backquotes are Markdown's.
set -eu
python=$1 check=$2 document=$3 types=$4
changed=$(mktemp)
trap 'rm -f "$changed"' EXIT

renamed() { # A name in the node's tables, and the complaint when it is gone.
    sed 's/^| `'"$1"'` |/| `renamed` |/' "$document" >"$changed"
    if said=$("$python" "$check" "$changed" "$types") || ! echo "$said" | grep -qF "$2"; then
        printf 'without %s, wire_test.py does not say "%s", but:\n%s\n' "$1" "$2" "$said" >&2
        exit 1
    fi
}

renamed case.new 'case.new: the node has no such method'
renamed title 'case.new.title: '
renamed produced 'cluster.status.export.produced: '
