#!/bin/sh
# A faulty row of the catalogue, or a faulty use of one, fails the build: catalogue_test.sh NODE CC ROOT.
#
# SPDX-License-Identifier: Apache-2.0
set -eu
node=$1 cc=$2 root=$3
copy=$(mktemp -d)
trap 'rm -rf "$copy"' EXIT
tar -C "$root" -c catalogue client/web/page/src/words/sentences.ts | tar -C "$copy" -x
cd "$copy"

cat >row <<'END'
on_fire(node, days: count)
  en: {node} has burnt for {days} {days:day|days}
  en help: Put it out.
  ja: {node} は {days} 日間燃えています。
  ja help: {@page_overview}を確認してください。
END

generate() { # With the row as this sed script leaves it.
    sed "$1" row >catalogue/fire.txt
    "$node" catalogue/generate.mjs c out
}

compile() { # A failure of this draft.
    printf '#include "catalogue/fire.h"\nstruct status f(void) { return fail_as(STATUS_IO, %s); }\n' "$1" |
        "$cc" -Wall -Werror -fsyntax-only -Iout -I"$root/base/include" -x c -
}

fails() { # COMMAND ARGUMENT COMPLAINT
    if said=$("$1" "$2" 2>&1) || ! echo "$said" | grep -qF "$3"; then
        echo "$1 '$2': expected '$3', but got: $said" >&2
        exit 1
    fi
}

generate ''
compile 'CODED_ON_FIRE("mx1", 2)'
fails compile 'CODED_ON_ICE("mx1", 2)' CODED_ON_ICE
fails compile 'CODED_ON_FIRE("mx1")' argument
fails compile 'CODED_ON_FIRE(1, 2)' pointer
fails compile 'CODED_ON_FIRE("mx1", "2")' unary

fails generate '/ en:/d' 'fire.txt:1: on_fire: the English sentence is missing'
fails generate '/ ja:/d' 'the Japanese sentence is missing'
fails generate 's/日間燃えています。/days of fire/; s/は//' 'the Japanese sentence is missing'
fails generate '/ ja help:/d' 'the Japanese help is missing'
fails generate 's/{node} は/ノードは/' 'the Japanese lacks {node}'
fails generate 's/{node} has/it has/' 'the English lacks {node}'
fails generate 's/Put it/Put {fire}/' 'there is no value for {fire}'
fails generate 's/Put it/Put {it/' 'a brace belongs to no hole'
fails generate 's/: count/: time/' '{days:day|days} is of another kind'
fails generate 's/: count/: weight/' 'declares no hole'
fails generate 's/{node} has/{node:flame} has/' 'there is no family "flame"'
fails generate 's/page_overview/page_fire/' '{@page_fire} is no label'
fails generate 's/on_fire/no_leader/' 'has this code already'
fails generate 's/ja help/jp help/' 'this line cannot be read'
fails generate 's/Put it out/Ask again/' 'retry: at once'
fails generate 's/on_fire/did_fire/' 'must begin with a verb in two forms'
fails generate 's/on_fire/did_fire/' 'the stored form cannot fill the holes'
fails generate 's/on_fire/problem.on_fire/; s/Put it out./{node}/' 'explain it in a line "manual"'
fails generate 's/en help: Put it out./advice: phrase.water/' 'the advice phrase.water is no row'
fails generate '1i # ==== Notes on answers ====' 'explain it in a line "manual"'
fails generate '1i # ==== Notes on fires ====' 'has no section "Notes on fires"'
fails generate 's/ en:/ manual:/; / help:/d; / ja:/d' 'the English sentence is missing'

# A note without words is only in the manual.
generate '1s/.*/# ==== Notes on answers ====\non_fire\n  manual: It burns./; 1!d'
"$node" catalogue/generate.mjs manual note | grep -qx 'It burns.'
fails compile 'CODED_ON_FIRE()' CODED_ON_FIRE
generate ''

# A new code rewrites the table and its own area's header, and nothing else.
find out -type f -exec touch -d 2000-01-01 {} +
generate 's/on_fire/in_flames/'
[ "$(find out -type f -newermt 2001-01-01 | LC_ALL=C sort | xargs)" = 'out/catalogue/fire.h out/catalogue_rows.c' ]
