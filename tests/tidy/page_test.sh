#!/bin/sh
# A page that does not build fails the build, and so does a missing npm or mkdocs: page_test.sh ROOT BUILD
#
# SPDX-License-Identifier: Apache-2.0
set -eu
root=$1 build=$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export NODE_DISABLE_COMPILE_CACHE=1 # npm would leave it in TMPDIR.

tar -C "$root" --exclude=node_modules -c CMakeLists.txt cmake base catalogue client consensus deploy protocol server store \
    tests/standins/cloudsim docs mkdocs.yml | tar -x
# With the packages that BUILD has fetched, no network is needed.
mkdir -p build/client/page
[ ! -d "$build/client/page/node_modules" ] || cp -a "$build/client/page/node_modules" build/client/page

configure() { cmake -S . -B build -G Ninja -DBUILD_TESTING=OFF "$@"; }
build_page() { cmake --build build --target page; }
fails() { # A part of the complaint, then the command.
    complaint=$1
    shift
    if "$@" >said 2>&1 || ! grep -qF -e "$complaint" said; then
        echo "page_test.sh: $* does not fail with \"$complaint\"" >&2
        cat said >&2
        exit 1
    fi
}

fails -DWEB_PAGE=OFF configure -DNPM=OFF
fails 'mkdocs is missing' configure -UNPM -DMKDOCS=OFF
configure -DNPM=OFF -DWEB_PAGE=OFF

configure -UNPM -UMKDOCS -DWEB_PAGE=ON
build_page
echo "import './no_such_file';" >>client/web/page/src/main.tsx
fails no_such_file build_page
fails no_such_file build_page # The page of the earlier build does not pass for this one.
