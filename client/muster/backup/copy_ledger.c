/*
 * Listing the copies of all ledgers in a folder.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "copy_ledger.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>

#include "base/number.h"
#include "base/units.h"
#include "copy_ledger_file.h"

/* A destination is a former one when it lacks eight days of the copies that went elsewhere. */
#define FORMER_MS (8 * DAY_MS)

static int order_by_age(const void *left, const void *right)
{
    const struct kept_copy *one = left;
    const struct kept_copy *other = right;
    if (one->taken_at_ms != other->taken_at_ms) {
        return number_compare(other->taken_at_ms, one->taken_at_ms);
    }
    const int order = slice_compare(one->destination, other->destination);
    return order != 0 ? order : slice_compare(one->name, other->name);
}

/* The time of the newest copy of a node, at one destination or, if that is empty, at any. */
static uint64_t find_newest_ms(const struct kept_copy *copies, size_t count, struct slice node,
                               struct slice destination)
{
    for (size_t i = 0; i < count; i++) {
        if (slice_equal(copies[i].node, node) &&
            (destination.size == 0 || slice_equal(copies[i].destination, destination))) {
            return copies[i].taken_at_ms;
        }
    }
    return 0;
}

/* The copies are in order. Nobody reads or mends those at a former destination, so nothing is known of them. */
static struct codec_list drop_former(const struct kept_copy *copies, size_t count,
                                     struct arena *arena)
{
    struct kept_copy *kept = arena_alloc(arena, count, sizeof *kept);
    size_t kept_count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct kept_copy *copy = &copies[i];
        const uint64_t here_ms = find_newest_ms(copies, count, copy->node, copy->destination);
        if (find_newest_ms(copies, count, copy->node, slice_of("")) - here_ms <= FORMER_MS) {
            kept[kept_count++] = *copy;
        }
    }
    return (struct codec_list){kept, kept_count};
}

struct status copy_ledger_list(const char *folder, struct arena *arena, struct codec_list *out)
{
    struct buffer copies = {0};
    DIR *listing = opendir(folder);
    *out = (struct codec_list){0};
    if (listing == NULL) {
        return fail_errno(errno, "list %s", folder);
    }
    for (const struct dirent *one = readdir(listing); one != NULL; one = readdir(listing)) {
        struct copy_ledger ledger;
        if (fnmatch(COPY_LEDGER_PATTERN, one->d_name, 0) == 0 &&
            copy_ledger_read(folder, one->d_name, arena, &ledger)) {
            buffer_append(&copies, ledger.copies.items,
                          ledger.copies.count * sizeof(struct kept_copy));
        }
    }
    (void)closedir(listing);
    if (copies.size > 0) {
        const size_t count = copies.size / sizeof(struct kept_copy);
        qsort(copies.data, count, sizeof(struct kept_copy), order_by_age);
        *out = drop_former((const void *)copies.data, count, arena);
    }
    buffer_release(&copies);
    return OK;
}
