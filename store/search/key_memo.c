/*
 * The bits of a key that several counts share.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "key_memo.h"

struct key_memo {
    struct key_memo *next;
    struct arena *arena;
    uint64_t hash;
    uint64_t first; /* The number of its first span. */
    uint64_t count;
    struct memo_span *spans[];
};

struct key_memo *key_memo_of(struct search_memo *memo, uint64_t hash, uint64_t trimmed,
                             uint64_t indexed)
{
    for (struct key_memo *key = memo->keys; key != NULL; key = key->next) {
        if (key->hash == hash) {
            return key;
        }
    }
    uint64_t first = trimmed / MEMO_SPAN;
    uint64_t count = indexed / MEMO_SPAN > first ? indexed / MEMO_SPAN - first : 0;
    struct key_memo *key =
        arena_alloc(memo->arena, 1, sizeof *key + count * sizeof(struct memo_span *));
    if (key != NULL) {
        *key = (struct key_memo){
            .next = memo->keys, .arena = memo->arena, .hash = hash, .first = first, .count = count};
        memo->keys = key;
    }
    return key;
}

struct memo_span *key_memo_span(struct key_memo *memo, struct txn *txn, uint64_t sequence)
{
    uint64_t number = (sequence - 1) / MEMO_SPAN;
    if (number < memo->first || number - memo->first >= memo->count ||
        number * MEMO_SPAN < txn->head->export.trimmed) {
        return NULL;
    }
    struct memo_span **span = &memo->spans[number - memo->first];
    if (*span == NULL) {
        *span = arena_alloc(memo->arena, 1, sizeof **span);
    }
    if (*span == NULL) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "count records"));
    }
    return *span;
}

void memo_span_add(struct memo_span *span, uint64_t sequence)
{
    uint64_t bit = (sequence - 1) % MEMO_SPAN;
    span->words[bit / 64] |= UINT64_C(1) << bit % 64;
}

uint64_t memo_span_find(const struct memo_span *span, uint64_t sequence)
{
    uint64_t bit = (sequence - 1) % MEMO_SPAN;
    uint64_t at = bit / 64;
    uint64_t word = span->words[at] & UINT64_MAX >> (63 - bit % 64);
    while (word == 0 && at > 0) {
        word = span->words[--at];
    }
    return word == 0 ? 0 : sequence - bit + at * 64 + 63 - (uint64_t)__builtin_clzll(word);
}
