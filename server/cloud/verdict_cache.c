/*
 * The cache of verdicts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "verdict_cache.h"

#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"

struct verdict_key verdict_key_of(const struct record_observable *observable)
{
    uint8_t bytes[RECORD_WORD_SIZE_MAX + 1 + RECORD_KEY_SIZE_MAX] = {0};
    uint8_t hash[SHA256_DIGEST_LENGTH];
    struct verdict_key key;
    size_t type_size =
        observable->type.size < RECORD_WORD_SIZE_MAX ? observable->type.size : RECORD_WORD_SIZE_MAX;
    size_t size =
        observable->value.size < RECORD_KEY_SIZE_MAX ? observable->value.size : RECORD_KEY_SIZE_MAX;

    memcpy(bytes, observable->type.data, type_size);
    memcpy(bytes + RECORD_WORD_SIZE_MAX + 1, observable->value.data, size);
    (void)SHA256(bytes, RECORD_WORD_SIZE_MAX + 1 + size, hash);
    memcpy(key.bytes, hash, sizeof key.bytes);
    return key;
}

static struct kept_verdict *set_of(const struct verdict_cache *cache, const struct verdict_key *key)
{
    uint64_t number;
    memcpy(&number, key->bytes, sizeof number);
    return cache->places + number % VERDICT_CACHE_SETS * VERDICT_CACHE_WAYS;
}

static bool is_same(const struct kept_verdict *verdict, const struct verdict_key *key)
{
    return memcmp(verdict->key.bytes, key->bytes, sizeof key->bytes) == 0;
}

const struct kept_verdict *verdict_cache_find(const struct verdict_cache *cache,
                                              const struct verdict_key *key, uint64_t now_ms)
{
    const struct kept_verdict *set = cache->places == NULL ? NULL : set_of(cache, key);

    for (size_t i = 0; set != NULL && i < VERDICT_CACHE_WAYS; i++) {
        if (set[i].until_ms > now_ms && is_same(&set[i], key)) {
            return &set[i];
        }
    }
    return NULL;
}

void verdict_cache_keep(struct verdict_cache *cache, const struct kept_verdict *verdict)
{
    if (cache->places == NULL) {
        cache->places = alloc_try_zeroed((size_t)VERDICT_CACHE_SETS * VERDICT_CACHE_WAYS,
                                         sizeof *cache->places);
    }
    if (cache->places == NULL) {
        return;
    }
    struct kept_verdict *set = set_of(cache, &verdict->key);
    struct kept_verdict *place = set;
    for (size_t i = 0; i < VERDICT_CACHE_WAYS; i++) {
        if (is_same(&set[i], &verdict->key)) {
            place = &set[i];
            break;
        }
        place = set[i].until_ms < place->until_ms ? &set[i] : place;
    }
    *place = *verdict;
}

void verdict_cache_release(struct verdict_cache *cache)
{
    free(cache->places);
    cache->places = NULL;
}
