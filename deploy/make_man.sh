#!/bin/sh
# Write the man page of a program, and one for each of its commands, from what --help says:
# make_man.sh PROGRAM SECTION FOLDER
#
# SPDX-License-Identifier: Apache-2.0
set -eu

here=$(dirname "$0")
program=$1
section=$2
folder=$3
name=${program##*/}
case "$name" in
musterd) summary='the daemon of a cluster of security appliances with one cloud identity' ;;
muster) summary='build, register and show a cluster of security appliances' ;;
muster-feed) summary="submit an appliance's log to its cluster" ;;
muster-web) summary='serve the web page of a cluster' ;;
*)
    echo "make_man.sh: what is $name?" >&2
    exit 2
    ;;
esac

export ASAN_OPTIONS=detect_leaks=0 # glibc loses two bytes in the help of a command without options.
export ARGP_HELP_FMT=rmargin=10000,no-dup-args-note # One line a paragraph: man breaks the lines.
version=$("$program" --version)

write_page() { # Name of the page; its summary, or nothing for the first sentence of the help; the help.
    text=$(printf '%s\n' "$3" | awk -f "$here/make_man.awk" -v page="$1" -v section="$section" \
        -v version="$version" -v summary="$2")
    printf '%s\n' "$text" | gzip -9n >"$folder/$1.$section.gz"
}

full_help() {
    if [ "$name" = muster ]; then "$program" help all; else "$program" --help; fi
}

write_command_pages() { # Prints their examples, which the program's own page shows, too.
    full_help | sed -nE -e 's/$/ /' -e 's/^  muster (([a-z0-9-]+ )+).*/\1/p' | while read -r words; do
        # shellcheck disable=SC2086  # Each word is an argument.
        help=$("$program" $words --help)
        write_page "$(echo "$name $words" | tr ' ' -)" '' "$help"
        printf '%s\n' "$help" | sed -n '/^Example:$/,/^$/p'
    done
}

rm -rf "$folder"
mkdir -p "$folder"
examples=$(write_command_pages)
help=$(full_help)
write_page "$name" "$summary" "$help
$examples"
