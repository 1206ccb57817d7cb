#!/bin/sh
# Prove that documents.py can fail: documents_test.sh PYTHON DOCUMENTS.PY BUILD
#
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2016  # The backquotes are those of the pages.
set -eu
python=$1
documents=$2
build=$3
failures=0

check() { # Expected (good, bad), what it is about, a line of a page, or of the file that is named.
    tree=$(mktemp -d)
    mkdir -p "$tree/docs" "$tree/catalogue" "$tree/store/include/store"
    : >"$tree/store/include/store/store.h"
    printf '# Other page\n\n## The (second) heading\n' >"$tree/docs/other.md"
    printf '# Page\n\n%b\n' "$3" >"$tree/${4:-docs/page.md}"
    if "$python" "$documents" "$tree" "$build" 2>/dev/null; then found=good; else found=bad; fi
    if [ "$1" != "$found" ]; then
        echo "documents.py finds a page $found that is $1: $2" >&2
        failures=$((failures + 1))
    fi
    rm -rf "$tree"
}

check good 'links' '[a](other.md), [b](other.md#the-second-heading), [c](#page), [d](https://example.com/x)'
check bad 'a page that does not exist' '[a](another.md)'
check bad 'a heading that does not exist' '[a](other.md#the-third-heading)'
check good 'source files' '`store/include/store/store.h`, `store/store.h`, `docs/*.md`'
check bad 'a source file that does not exist' '`store/shop.h`'
check good 'a source file without its folder' '`store.h`'
check bad 'one without a folder that does not exist' '`shop.h`'
check good 'tests' '`tidy.tree`, `tidy.*`'
check bad 'a test that does not exist' '`tidy.nothing`'
check good 'commands' '`muster cluster join --check`\n\n    muster audit list --since 2h  # --nothing'
check bad 'a command that does not exist' '`muster dance`'
check bad 'an option that does not exist' '    muster cluster join --nothing'
check bad 'one in a fenced block' '```sh\nmuster cluster join --nothing\n```'
check good 'output' '```text\n    muster sees nothing\n```'
check good 'what a program advises' '"Then `muster cluster "\n    "join`."' store/words.c
check bad 'what a program advises in vain' '"Then `muster cluster "\n    "join --nothing`."' store/words.c
check bad 'a comment in a block as a heading' '```sh\n# Note\n```\n[a](#note)'
check good 'a heading that repeats' '## Page\n[a](#page-1)'

other=docs/other # In two parts, or this script would itself name a page that does not exist.
check good 'a page in a comment' "/* See $other.md#the-second-heading. */" store/words.c
check bad 'a missing page in a comment' "/* See ${other}s.md. */" store/words.c
check bad 'a missing heading in a comment' "/* See $other.md#the-third-heading. */" store/words.c
check bad 'a missing page in the catalogue' "en: See ${other}s.md." catalogue/words.txt
check bad 'a missing page where the package puts it' "/usr/share/doc/muster/${other}s.md" store/words.c
check good 'a page that a program names' "\"See $other.md.\"" store/words.c
check bad 'one that it names without its path' '"See other.md."' store/words.c
[ "$failures" -eq 0 ]
