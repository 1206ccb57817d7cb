# Completions of bash for musterd, muster-feed and muster-web: the options that their --usage lists, or files.
#
# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
_muster_options() {
    [[ $2 == -* ]] || return 0
    mapfile -t COMPREPLY < <(compgen -W "$("$1" --usage | grep -oE -- '--[a-z0-9-]+')" -- "$2")
}
complete -o default -F _muster_options musterd muster-feed muster-web
