#!/bin/sh
# Print the folder that has version 14 of a tool of clang: clang_14.sh [clang-format | clang-tidy]
#
# Each version lays code out differently and has other checks, so everybody lints with the one of Debian 12. Where
# the system lacks it, micromamba installs it from conda-forge the first time, into $XDG_CACHE_HOME/muster-clang-14.
#
# SPDX-License-Identifier: Apache-2.0
set -eu
debian=/usr/lib/llvm-14/bin
if [ -x "$debian/${1:-clang-format}" ]; then
    echo $debian
    exit
fi

home=${XDG_CACHE_HOME:-$HOME/.cache}/muster-clang-14
mkdir -p "$home"
exec 9>"$home/lock" # Tests ask at the same time.
flock 9
if [ ! -e "$home/installed" ]; then
    if ! command -v micromamba >/dev/null; then
        echo "C is linted with clang-format and clang-tidy 14, which this system lacks." \
            "Install micromamba, and they are fetched from conda-forge." >&2
        exit 1
    fi
    rm -rf "$home/conda"
    # The package clang-14 has the compiler's own headers, such as stddef.h.
    micromamba create -y -p "$home/conda" --override-channels -c conda-forge \
        clang-tools=14.0.6 clang-14=14.0.6 >&2
    touch "$home/installed"
fi
echo "$home/conda/bin"
