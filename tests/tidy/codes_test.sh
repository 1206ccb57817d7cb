#!/bin/sh
# check_codes.mjs passes a copy of the tree, and names each fault that is put into it: codes_test.sh NODE CHECKER ROOT.
#
# SPDX-License-Identifier: Apache-2.0
set -eu
node=$1 checker=$2 root=$3
copy=$(mktemp -d)
trap 'rm -rf "$copy"' EXIT
words=client/web/page/src/words
table=server/health/problem_table.h
tar -C "$root" -c server client/mime client/connection protocol/extract store/apply/refusal.c protocol/include/protocol/protocol.h \
    protocol/include/protocol/key_table.h protocol/rpc/password_rule.c $words | tar -C "$copy" -x
"$node" "$checker" "$copy"

fails() { # FILE SED_SCRIPT COMPLAINT
    sed -i "$2" "$copy/$1"
    if said=$("$node" "$checker" "$copy" 2>&1) || ! echo "$said" | grep -qF "$3"; then
        echo "after '$2' on $1, expected '$3', but got: $said" >&2
        exit 1
    fi
    cp "$root/$1" "$copy/$1"
}

# shellcheck disable=SC2016
fails $table '$a PROBLEM(ON_FIRE, "{node} burns", "Put it out.")' 'problem on_fire: a Japanese sentence is missing'
fails $table 's/"{node} is unreachable"/""/' 'UNREACHABLE: the code is too long, or an English sentence is missing'
fails $table 's/{node} is unreachable/{nod} is unreachable/' 'UNREACHABLE: there is no value for {nod}'
fails $table 's/HOLE(mib, COUNT)/HOLE(mib, TIME)/' 'hole mib: it is of the kind TIME, not count'
fails $words/problems.ts 's/{node} が応答しません/ノードが応答しません/' 'problem unreachable: the hole {node} is missing'
fails $words/problems.ts 's/{node} が応答しません/{node} が {at} から応答しません/' 'problem unreachable: there is no value for {at}'
fails $words/problems.ts 's/{node} が応答しません。/{node} is down/' 'problem unreachable: a Japanese sentence is missing'
fails $words/problems.ts '/^  is_reached:/d' 'phrase is_reached: a Japanese sentence is missing'
fails $words/sentences.ts '/^  resume_export:/d' '{@resume_export} is no label'
fails store/apply/refusal.c 's/{"case_changed"/{"case_moved"/' 'refusal case_moved: a Japanese sentence is missing'
fails server/repair/restore_pause.c 's/"\[paused\]/"[halted]/' 'refusal halted: a Japanese sentence is missing'
fails server/https/region.c 's/"region_unsupported"/"region_closed"/' 'failure region_closed: a Japanese sentence is missing'
fails server/https/region.c 's/"region %s is not supp/"this region is not supp/' 'failure region_unsupported: there is no value for {0}'
fails server/https/oauth_grant.c 's/"wrong client password/"bad client password/' 'no source has these words'
fails server/cloud/connector.c 's/"the connector refused/"it refused/' 'has no row in outcomes.ts'
fails server/appliance/shell.c 's/"it takes no input"/is_deaf ? "it is deaf" : &/' '"it is deaf" has no row'
fails server/appliance/readiness.c 's/"serial", "number"/"licence", "key"/' 'need "licence key" has no row'
fails server/appliance/gateway.c 's/"a term must be text"/"a term is no text"/' '"a term is no text" has no row in outcomes.ts'
fails server/cloud/casebook.c 's/"it was deleted in the cloud"/"it is gone"/' '"it is gone" has no row in outcomes.ts'
fails server/archive/archive_link.c 's/"OpenSearch has not/"OpenSearch never/' 'its cluster yet" has no row'
fails server/access/directory_link.c 's/"start TLS"/"begin TLS"/' '"begin TLS" has no row'
fails server/cloud/exchange.c 's/"no device id"/"no device name"/' '"no device name" has no row'
