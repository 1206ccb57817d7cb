/*
 * Each key sets three bits of one word.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "key_filter.h"

#include "search_index.h"

/* A record has this key if its own keys are of a lower level. No value has a zero byte. */
#define KEY_BELOW(level) ((struct index_key){.kind = (level), .value = {"\0below", 6}})

static uint64_t hash_of(const struct index_key *key)
{
    return mix_hash(key->kind, key->value);
}

static uint64_t *word_of(struct key_filter filter, uint64_t hash)
{
    return &filter.words[(hash >> 32U & (filter.count - 1)) * filter.stride];
}

static void add(struct key_filter filter, const struct index_key *key)
{
    uint64_t hash = hash_of(key);
    *word_of(filter, hash) |= key_filter_bits(hash);
}

static bool has(struct key_filter filter, uint64_t hash)
{
    return (*word_of(filter, hash) & key_filter_bits(hash)) == key_filter_bits(hash);
}

void key_filter_add(struct key_filter filter, const struct record_row *row)
{
    struct packed_keys keys = row->keys;
    struct index_key key;
    while (packed_keys_next(&keys, &key)) {
        add(filter, &key);
    }
    if (record_row_is_bare(row)) {
        add(filter, &SEARCH_KEY_BARE);
    }
    for (uint64_t level = STORE_KEY_LEVEL_MAX;
         level >= STORE_LEVEL_REKEY && level > record_key_level(row->flags); level--) {
        add(filter, &KEY_BELOW(level));
    }
}

void key_probe_make(const struct record_query *query, struct key_probe *out)
{
    *out = (struct key_probe){.count = query->key_count,
                              .bare = hash_of(&SEARCH_KEY_BARE),
                              .loose = query->loose,
                              .outdated = hash_of(&KEY_BELOW(STORE_NARROW_KEY_LEVEL))};
    for (size_t i = 0; i < query->key_count; i++) {
        const struct index_key overflow = {.kind = query->keys[i].kind,
                                           .value = slice_of(STORE_KEY_OVERFLOW)};
        const struct index_key older = {.kind = query->keys[i].kind, .value = query->older[i]};
        const struct index_key below = KEY_BELOW(query_key_level(query, i));
        out->hashes[i] = hash_of(&query->keys[i]);
        out->olders[i] = older.value.size == 0                      ? out->hashes[i]
                         : slice_equal(older.value, overflow.value) ? hash_of(&below)
                                                                    : hash_of(&older);
        out->overflows[i] = hash_of(&overflow);
        out->is_narrow[i] = query->narrow[i] != NULL;
        for (size_t k = 0; out->is_narrow[i] && k < STORE_NARROW_KEY_COUNT; k++) {
            out->narrow[i][k] = hash_of(&query->narrow[i][k]);
        }
    }
}

static bool passes_narrow_keys(struct key_filter filter, const struct key_probe *probe, size_t key)
{
    bool passes =
        !probe->is_narrow[key] || has(filter, probe->outdated) || has(filter, probe->bare);
    for (size_t i = 0; !passes && i < STORE_NARROW_KEY_COUNT; i++) {
        passes = has(filter, probe->narrow[key][i]);
    }
    return passes;
}

bool key_filter_passes(struct key_filter filter, const struct key_probe *probe)
{
    for (size_t i = 0; i < probe->count; i++) {
        if (!has(filter, probe->hashes[i]) && !has(filter, probe->olders[i]) &&
            !(probe->loose[i] && (has(filter, probe->overflows[i]) || has(filter, probe->bare)))) {
            return false;
        }
        if (!passes_narrow_keys(filter, probe, i)) {
            return false;
        }
    }
    return true;
}
