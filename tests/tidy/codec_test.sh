#!/bin/sh
# A codec's row compiles only if its kind fits the member, and a record's list only as its own type:
# codec_test.sh CC ROOT BUILD
#
# SPDX-License-Identifier: Apache-2.0
set -eu
cc=$1 root=$2 build=$3

compile() {
    "$cc" -Werror -fsyntax-only -I"$root/base/include" -I"$root/protocol/include" -I"$build/protocol/generated" -x c - 2>&1 <<END
#include "protocol/record.h"
struct sample {
    uint64_t number;
    uint32_t narrow;
    bool flag;
    struct slice text;
    const char *string;
    struct codec_list list;
    union codec_texts texts;
    union list_of_message_outcome outcomes;
    struct message_outcome outcome;
};
$1
END
}

fitting=" number:U64 flag:BOOL text:TEXT text:BYTES list:LIST list:TEXTS texts:TEXTS outcomes:LIST outcome:MESSAGE "
for member in number narrow flag text string list texts outcomes outcome; do
    for kind in U64 BOOL TEXT BYTES MESSAGE LIST TEXTS; do
        row="struct codec_field row = CODEC_FIELD(struct sample, 1, $member, CODEC_$kind, 1);"
        case $fitting in
        *" $member:$kind "*) compile "$row" ;;
        *) compile "$row" | grep -q "the type of $member does not fit CODEC_$kind" || { echo "compiles: $row"; exit 1; } ;;
        esac
    done
done

reader='*first(struct message_record *record) { return record->observables.items; }'
compile "struct record_observable $reader"
compile "struct observable $reader" | grep -q incompatible || { echo "observables compile as another struct"; exit 1; }

# A row of the table of facts compiles only if each of its columns has a known word.
compile_fact() {
    {
        echo '#include "protocol/fact_table.h"'
        echo '#undef REQUEST_FACTS'
        echo "#define REQUEST_FACTS(ROW) ROW($1)"
        cat "$root/protocol/record/record_fact.c"
    } | "$cc" -Werror -fsyntax-only -I"$root/base/include" -I"$root/protocol/include" \
        -I"$build/protocol/generated" -x c - 2>&1
}
row='1, user, TEXT(9), OPTIONAL, 2, ANY, ALWAYS, MISSING, KEEP, NAME(USER), "The user."'
compile_fact "$row"
for column in 'TEXT(9)' OPTIONAL 2 ANY ALWAYS MISSING KEEP 'NAME(USER)'; do
    open=${row%%"$column"*}${row#*"$column"}
    compile_fact "$open" | grep -q error || { echo "compiles: $open"; exit 1; }
done
