#!/bin/sh
# The order of the rooms by object code: no object needs a symbol that only a higher room of its library
# defines. order.txt has the order; file names are unique, so an object's name leads to its room.
#
#     objects.sh TREE LIBRARY.a...
#
# SPDX-License-Identifier: Apache-2.0
set -eu
here=$(cd "$(dirname "$0")" && pwd)
tree=$1
shift
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

(cd "$tree" && find store consensus protocol client server -name '*.c') >"$work/sources"
nm -A "$@" >"$work/symbols"
awk '
    FNR == 1 { input++ }
    input == 1 {
        for (i = 2; i <= NF; i++) {
            count = split($i, beside, ",")
            for (j = 1; j <= count; j++) {
                rank[$1 "/" beside[j]] = i
            }
        }
    }
    input == 2 {
        count = split($0, part, "/")
        room[part[1] "/" part[count]] = part[1] "/" (count == 2 ? "." : part[2])
    }
    input == 3 && /:(store|protocol)_schema\.c\.o:/ { next } # Generated tables, which every room may use.
    input == 3 && match($0, /lib[a-z]+\.a:[^:]+\.c\.o:/) { # "libstore.a:audit.c.o:0000 T store_audit"
        split(substr($0, RSTART + 3, RLENGTH - 3), part, /\.a:|\.o:/)
        at = room[part[1] "/" part[2]]
        symbol = part[1] " " $NF
        if (at == "") {
            print "objects.sh: the tree has no source of " part[2] ", which is in " part[1]
            bad = 1
        } else if ($(NF - 1) ~ /^[A-TV-Z]$/) {
            defined[symbol] = at
            count_defined++
        } else if ($(NF - 1) ~ /^[Uvw]$/) {
            needs[++needed] = symbol
            needed_at[needed] = at
            needed_by[needed] = part[2]
        }
    }
    END {
        if (!count_defined) {
            print "objects.sh: nothing is defined here: are these the libraries?"
            bad = 1
        }
        for (i = 1; i <= needed; i++) {
            from = needed_at[i]
            to = defined[needs[i]]
            if (to != "" && to != from && rank[to] >= rank[from]) {
                split(needs[i], part, " ")
                print "objects.sh: " from "/" needed_by[i] " needs " part[2] ", which " to " defines"
                bad = 1
            }
        }
        exit bad
    }' "$here/order.txt" "$work/sources" "$work/symbols" >&2
