/*
 * Sets of the digests of addresses.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/record_removals.h"

#include <ctype.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>

#include "base/number.h"
#include "base/text.h"

struct slice removal_recipient(struct slice text)
{
    if (!slice_skip(&text, "'") || !slice_ends(text, "status: Remediated.") ||
        !slice_has(slice_take_until(&text, "' remedial action for recipient '"), "Delete")) {
        return (struct slice){0};
    }
    /* An address may have an apostrophe, but no blank after it. */
    const char *end = text.size == 0 ? NULL : memmem(text.data, text.size, "' ", 2);
    return end == NULL ? (struct slice){0}
                       : slice_cut(text, (size_t)(end - (const char *)text.data));
}

struct slice removal_of(struct slice address, char out[REMOVAL_SIZE + 1])
{
    unsigned char lower[MESSAGE_ADDRESS_SIZE_MAX];
    unsigned char digest[SHA256_DIGEST_LENGTH] = {0};
    const size_t size = number_min(address.size, sizeof lower);
    for (size_t i = 0; i < size; i++) {
        lower[i] = (unsigned char)tolower(((const unsigned char *)address.data)[i]);
    }
    (void)SHA256(lower, size, digest);
    (void)EVP_EncodeBlock((unsigned char *)out, digest, (int)(REMOVAL_SIZE / 4 * 3));
    return (struct slice){out, REMOVAL_SIZE};
}

static int compare_removals(const void *left, const void *right)
{
    return memcmp(left, right, REMOVAL_SIZE);
}

bool removals_are_valid(struct slice set)
{
    const char *bytes = set.data;
    bool is_valid = set.size % REMOVAL_SIZE == 0;
    for (size_t at = 0; is_valid && at < set.size; at++) {
        is_valid = isascii(bytes[at]);
    }
    for (size_t at = REMOVAL_SIZE; is_valid && at < set.size; at += REMOVAL_SIZE) {
        is_valid = compare_removals(bytes + at - REMOVAL_SIZE, bytes + at) < 0;
    }
    return is_valid;
}

bool removals_have(struct slice set, struct slice address)
{
    char own[REMOVAL_SIZE + 1];
    return set.size > 0 && address.size > 0 &&
           bsearch(removal_of(address, own).data, set.data, set.size / REMOVAL_SIZE, REMOVAL_SIZE,
                   compare_removals) != NULL;
}

struct slice removals_unite(struct slice one, struct slice other, struct arena *arena)
{
    const size_t count = (one.size + other.size) / REMOVAL_SIZE;
    if (count == 0) {
        return (struct slice){0};
    }
    char *all = arena_alloc(arena, one.size + other.size, 1);
    if (one.size > 0) {
        memcpy(all, one.data, one.size);
    }
    if (other.size > 0) {
        memcpy(all + one.size, other.data, other.size);
    }
    qsort(all, count, REMOVAL_SIZE, compare_removals);
    size_t size = REMOVAL_SIZE;
    for (size_t i = 1; i < count && size < REMOVALS_SIZE_MAX; i++) {
        if (compare_removals(all + size - REMOVAL_SIZE, all + i * REMOVAL_SIZE) != 0) {
            memmove(all + size, all + i * REMOVAL_SIZE, REMOVAL_SIZE);
            size += REMOVAL_SIZE;
        }
    }
    return (struct slice){all, size};
}
