#!/bin/sh
# A faulty schema file is refused with its line, and a wrong item type or a misspelt word does not compile:
# schema_test.sh NODE CC ROOT
#
# SPDX-License-Identifier: Apache-2.0
set -eu
node=$1 cc=$2 root=$3
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
mkdir -p sample/schema sample/include/sample

generate() { # The lines to add to a good file.
    cat >sample/schema/mail.schema <<END
const COPIES_MAX = 2
type address = text(5)  # An address.
words copy_state(16) = planned
    "in doubt"

message rpc_copy
   2 state    copy_state or none  # What became of it.
   1 mailbox  address as to
   - seen     flag  # Not encoded.
message rpc_copies
   # The first copies.
   1 copies?  list(rpc_copy, COPIES_MAX) since 9
$1
END
    "$node" "$root/base/schema/write_c.mjs" sample out --public 2>&1
}

refuses() { # Lines, and a part of the complaint.
    if said=$(generate "$1") || ! echo "$said" | grep -qF -e "$2"; then
        echo "schema_test.sh: \"$1\" does not fail with \"$2\": $said" >&2
        exit 1
    fi
}
refuses '   1 more?  flag  # M.' 'sample/schema/mail.schema:13: copies has this tag or name already'
refuses '   2 more?  flag as copies  # M.' 'copies has this tag or name already'
refuses '   256 more?  flag  # M.' 'a tag is from 1 to 255'
refuses '   2 more?  flag' 'say what more means'
refuses '   2 more?  flga  # M.' 'there is no type flga'
refuses '   2 more?  text  # M.' 'text needs its largest size'
refuses '   2 more?  address(9)  # M.' 'address has its own limit'
refuses '   2 more?  list(rpc_copy)  # M.' 'a list needs the type of its items'
refuses '   2 more?  list(flag, 2)  # M.' 'a list holds messages, words or text'
refuses '   2 more?  address or none' 'only a word or a number without a limit can be none'
refuses '   2 more  flag since 9  # M.' 'must be optional'
refuses '   more flag' 'this field cannot be read'
refuses 'mesage rpc_other' 'this line cannot be read'
refuses 'type address = text(9)' 'address is defined twice'
refuses 'type loop = loop' 'there is no type loop'
refuses 'message rpc_other' 'a message has 1 to 64 fields'
refuses "$(printf 'message rpc_part of rpc_copy\n   1 state  flag  # M.')" 'rpc_copy has no such member'
printf 'message rpc_wave\n   1 copy  rpc_copy  # M.\n' >sample/schema/wave.schema
refuses '   2 wave?  rpc_wave  # M.' 'these subjects need each other'
rm sample/schema/wave.schema

compile() {
    "$cc" -Werror -I"$root/base/include" -Iout -o program out/sample_schema.c -x c - 2>&1 <<END
#undef NDEBUG
#include <assert.h>
#include <string.h>
#include "sample/schema/mail.h"
int main(void) { struct rpc_copies all = {0}; $1; return 0; }
END
}
generate ''
compile 'struct rpc_copy *first = all.copies.items;
    const struct codec_field *to = rpc_copy_codec.fields, *state = to + 1, *copies = rpc_copies_codec.fields;
    assert(first == NULL && rpc_copy_codec.field_count == 2 && strcmp(rpc_copy_codec.name, "copy") == 0);
    assert(to->tag == 1 && to->limit == 5 && to->offset == sizeof(struct slice) && !to->optional);
    assert(strcmp(to->name, "to") == 0 && strcmp(to->meaning, "An address.") == 0);
    assert(state->may_be_none && state->words->count == 2 && strcmp(state->words->items[1], "in doubt") == 0);
    assert(strcmp(COPY_STATE_IN_DOUBT, "in doubt") == 0);
    assert(copies->of == &rpc_copy_codec && copies->limit == 2 && copies->level == 9 && copies->optional);
    assert(strcmp(copies->meaning, "The first copies.") == 0)'
./program
compile 'struct rpc_copies *wrong = all.copies.items' | grep -q incompatible || { echo "a wrong item compiles"; exit 1; }
compile 'puts(COPY_STATE_PLANED)' | grep -q undeclared || { echo "a misspelt word compiles"; exit 1; }
