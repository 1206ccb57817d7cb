/*
 * Deciding whether a revision can be an interim record, and making it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "interim_record.h"

#include <string.h>

#include "base/array.h"
#include "protocol/record_email.h"
#include "protocol/record_removals.h"
#include "protocol/roster.h"
#include "store/store.h"

/* A body weighs 1, and one more for each so many bytes. All on one base then have less than 512 KiB. */
#define WEIGHT_SIZE ((size_t)12 << 10U)

/* Two revisions mostly have a key at the same place. */
static bool has_keys(const struct record_key_list *list, const struct record_key_list *wanted)
{
    bool has = true;
    for (size_t i = 0; has && i < wanted->count; i++) {
        has = false;
        for (size_t k = 0; !has && k < list->count; k++) {
            const struct record_key *key = &list->items[(i + k) % list->count];
            has = key->kind == wanted->items[i].kind &&
                  slice_equal(key->value, wanted->items[i].value);
        }
    }
    return has;
}

/* `*out` gets the keys of `merged`, but for those of its addresses. */
static bool have_same_keys(const struct message_record *previous,
                           const struct message_record *merged, uint64_t level, struct arena *arena,
                           struct record_key_list *out)
{
    struct record_key_list before;
    struct buffer addresses[2] = {{0}};
    record_keys_beside_roster(previous, level, arena, &before, &addresses[0]);
    record_keys_beside_roster(merged, level, arena, out, &addresses[1]);
    const bool have = slice_equal(buffer_slice(&addresses[0]), buffer_slice(&addresses[1])) &&
                      has_keys(&before, out) && has_keys(out, &before);
    buffer_release(&addresses[0]);
    buffer_release(&addresses[1]);
    return have;
}

/* A verdict is news for every recipient. */
static bool have_same_verdicts(const struct message_record *previous,
                               const struct message_record *merged)
{
    bool have = true;
    for (size_t i = 0; have && i < merged->verdicts.count; i++) {
        have = slices_have(previous->verdicts.items, previous->verdicts.count,
                           merged->verdicts.items[i]);
    }
    return have;
}

/* It may be of the same second as the last line before it. */
static bool is_new_answer(const struct message_record *previous,
                          const struct message_outcome *outcome)
{
    bool is = outcome->at_ms >= previous->last_ms && outcome->response.size > 0;
    for (size_t i = 0; is && i < previous->outcomes.count; i++) {
        const struct message_outcome *known = &previous->outcomes.items[i];
        is = known->rid != outcome->rid || known->at_ms != outcome->at_ms ||
             !slice_equal(known->response, outcome->response);
    }
    return is;
}

/* Add the keys of the recipients who have a new state, answer or removal. */
static void add_news(const struct message_record *previous, const struct message_record *merged,
                     uint64_t level, struct arena *arena, struct record_key_list *keys)
{
    const bool has_removal = !slice_equal(merged->removals, previous->removals);
    struct message_record whole = *merged;
    if (has_removal) {
        roster_expand(&whole, arena);
    }
    const union list_of_message_outcome listed = whole.outcomes;
    struct message_record news = {.roster = roster_changes(merged->roster, previous->roster, arena),
                                  .outcomes.items =
                                      arena_alloc(arena, listed.count, sizeof *listed.items)};
    for (size_t i = 0; i < listed.count; i++) {
        const struct slice address = listed.items[i].recipient;
        if (is_new_answer(previous, &listed.items[i]) ||
            (has_removal && removals_have(merged->removals, address) &&
             !removals_have(previous->removals, address))) {
            news.outcomes.items[news.outcomes.count++] = listed.items[i];
        }
    }
    struct record_key_list more;
    record_keys_at_level(&news, level, arena, &more);
    struct record_key *all = arena_alloc(arena, keys->count + more.count, sizeof *all);
    keys->items = memcpy(all, keys->items, keys->count * sizeof *all);
    for (size_t i = 0; i < more.count; i++) {
        if (more.items[i].kind == RECORD_KEY_RECIPIENT ||
            more.items[i].kind == RECORD_KEY_RECIPIENT_DOMAIN) {
            all[keys->count++] = more.items[i];
        }
    }
}

bool interim_record_make(const struct interim_basis *basis, const struct message_record *merged,
                         uint64_t level, struct arena *arena, struct interim_record *out)
{
    const struct message_record *previous = basis->previous;
    if (level < STORE_INTERIM_LEVEL || basis->roster.size == 0 ||
        basis->weight >= STORE_INTERIM_MAX || previous->supplement ||
        previous->start_ms != merged->start_ms ||
        message_arrival_ms(previous) != message_arrival_ms(merged) ||
        !have_same_verdicts(previous, merged)) {
        return false;
    }
    out->body = *merged;
    out->body.roster = roster_changes(merged->roster, basis->roster, arena);
    if (out->body.roster.size == 0 || out->body.roster.size > merged->roster.size / 2 ||
        !have_same_keys(previous, merged, level, arena, &out->keys)) {
        return false;
    }
    add_news(previous, merged, level, arena, &out->keys);
    return true;
}

struct interim_basis interim_basis_of(const struct message_record *whole)
{
    return (struct interim_basis){.roster = whole != NULL ? whole->roster : (struct slice){0}};
}

struct interim_basis interim_basis_extend(struct interim_basis basis, size_t size)
{
    return (struct interim_basis){.roster = basis.roster,
                                  .weight = (uint8_t)(basis.weight + 1 + size / WEIGHT_SIZE)};
}
