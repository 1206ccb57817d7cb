/*
 * Following aliases to their members.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/record_alias.h"

#include "base/array.h"

_Static_assert(MESSAGE_ALIASES_MAX <= 64, "a word has a bit for each alias");

static uint64_t with_member(union list_of_message_alias aliases, struct slice address)
{
    uint64_t found = 0;
    for (size_t i = 0; i < aliases.count; i++) {
        const union codec_texts members = aliases.items[i].members;
        if (slices_have_caseless(members.items, members.count, address)) {
            found |= UINT64_C(1) << i;
        }
    }
    return found;
}

uint64_t message_aliases_reaching(union list_of_message_alias aliases, struct slice address)
{
    uint64_t found = with_member(aliases, address);
    for (uint64_t followed = 0; followed != found;) {
        const unsigned next = (unsigned)__builtin_ctzll(found & ~followed);
        followed |= UINT64_C(1) << next;
        found |= with_member(aliases, aliases.items[next].address);
    }
    return found;
}

/* An address that the copy lists already has an outcome or members of its own. */
void message_aliases_inherit(struct message_record *copy, union list_of_message_alias aliases,
                             struct arena *arena)
{
    if (aliases.count == 0) {
        return;
    }
    union codec_texts listed = {
        .items = arena_alloc(arena, MESSAGE_RECIPIENTS_MAX, sizeof *listed.items)};
    union list_of_message_alias kept = {
        .items = arena_alloc(arena, MESSAGE_ALIASES_MAX, sizeof *kept.items)};
    uint64_t reaching = 0;
    for (size_t i = 0; i < copy->recipients.count; i++) {
        listed.items[listed.count++] = copy->recipients.items[i];
        reaching |= message_aliases_reaching(aliases, copy->recipients.items[i]);
    }
    for (size_t i = 0; i < copy->aliases.count; i++) {
        kept.items[kept.count++] = copy->aliases.items[i];
    }
    for (size_t i = 0; i < aliases.count; i++) {
        if ((reaching >> i & 1U) != 0 && listed.count < MESSAGE_RECIPIENTS_MAX &&
            kept.count < MESSAGE_ALIASES_MAX &&
            !slices_have(listed.items, listed.count, aliases.items[i].address)) {
            listed.items[listed.count++] = aliases.items[i].address;
            kept.items[kept.count++] = aliases.items[i];
        }
    }
    copy->recipients = listed;
    copy->recipient_count = number_max(copy->recipient_count, listed.count);
    copy->aliases = kept;
}
