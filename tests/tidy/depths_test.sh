#!/bin/sh
# A test without a depth fails the configuration: depths_test.sh ROOT
#
# SPDX-License-Identifier: Apache-2.0
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/suite"
cat >"$work/CMakeLists.txt" <<CMAKE
cmake_minimum_required(VERSION 3.25)
project(depths LANGUAGES NONE)
enable_testing()
include("$1/cmake/Depths.cmake")
add_subdirectory(suite)
require_depths("$work")
require_tests_of(suite/*_test.py)
CMAKE

configure() { # The one row of the suite.
    echo "$1" >"$work/suite/CMakeLists.txt"
    cmake -G Ninja -S "$work" -B "$work/build" >"$work/said" 2>&1
}
is_refused() {
    if configure "$1" || ! tr -s ' \n' ' ' <"$work/said" | grep -q 'has no depth'; then
        echo "depths_test.sh: not refused: $1" >&2
        cat "$work/said" >&2
        exit 1
    fi
}

configure 'add_check(fine ci all COMMAND true)'
ctest --test-dir "$work/build" --no-tests=error -L '^ci$'
is_refused 'add_test(NAME bare COMMAND true)'
is_refused 'add_check(forgotten COMMAND true)'
is_refused 'add_check(misspelt CI - COMMAND true)'
is_refused 'add_check(nowhere - - COMMAND true)'
touch "$work/suite/unlisted_test.py"
is_refused 'add_check(fine ci all COMMAND true)'
