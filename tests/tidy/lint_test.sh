#!/bin/sh
# Each linter of tests/lint is seen to complain: lint_test.sh LINT
#
# SPDX-License-Identifier: Apache-2.0
set -eu
lint=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

complains() { # File, its text, a part of the complaint.
    printf '%b' "$2" >"$work/$1"
    if "$lint" "$work/$1" >"$work/said" 2>&1 || ! grep -qF "$3" "$work/said"; then
        echo "lint_test.sh: $1 is not refused for $3" >&2
        cat "$work/said" >&2
        exit 1
    fi
}

complains import.py 'import os\n' F401
complains script "#!/bin/sh\nrm \$1\n" SC2086
complains format.h 'int  two_blanks;\n' clang-format-violations
complains name.c 'int CamelCase;\n' readability-identifier-naming
complains warning.c 'static int unused;\n' unused-variable
printf 'int fine;\n' >"$work/fine.c"
"$lint" "$work/fine.c"

# A pass is remembered, but not beyond a change of a header or of the settings.
PATH=$("${lint%/*}/tidy/clang_14.sh" clang-tidy):$PATH
cached() { XDG_CACHE_HOME=$work /usr/bin/python3 -B "${lint%/*}/tidy/cached_tidy.py" "$work" "$work" "$work/user.c"; }
cp "${lint%/*}/../.clang-tidy" "$work"
printf '[{"directory": "%s", "file": "%s", "command": "clang -o user.o -c user.c"}]' "$work" "$work/user.c" \
    >"$work/compile_commands.json"
printf '#include "used.h"\nnumber fine;\n' >"$work/user.c"
printf 'typedef int number;\n' >"$work/used.h"
cached
[ -n "$(ls "$work/muster-lint")" ]
: >"$work/used.h"
cached 2>&1 | grep -q 'unknown type name'
printf 'typedef int number;\n' >"$work/used.h"
sed -i s/lower_case/UPPER_CASE/ "$work/.clang-tidy"
cached 2>&1 | grep -q readability-identifier-naming
