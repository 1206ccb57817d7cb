#!/bin/sh
# Builds the page in the folder WORK, so that the source tree stays as it is, and writes it as one C source:
# make_page.sh WORK OUT.c MANUAL TYPES, where MANUAL is the folder that MkDocs has built, and TYPES is types.ts.
# Types are checked by tests/web/run; here only what the build needs is fetched.
#
# SPDX-License-Identifier: Apache-2.0
set -eu
[ $# -eq 4 ] || { echo 'usage: make_page.sh WORK OUT.c MANUAL TYPES' >&2; exit 2; }
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$1" "$(dirname "$2")"
out=$(cd "$(dirname "$2")" && pwd)/$(basename "$2")
manual=$(cd "$3" && pwd)
types=$(realpath "$4")

cd "$1"
for name in .npmrc package.json package-lock.json tsconfig.json index.html icon.svg build.mjs embed.mjs src; do
    rm -rf "./$name"
    cp -R "$here/$name" "$name"
done
if ! cmp -s package-lock.json node_modules/.installed; then
    npm ci --omit=dev --prefer-offline --loglevel=error
    cp package-lock.json node_modules/.installed
fi
cp "$types" src/wire/types.ts
node "$here/../../../catalogue/generate.mjs" page src/words/catalogue.ts
node build.mjs "$manual"
node embed.mjs "$out"
