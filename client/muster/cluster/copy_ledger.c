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
#include "copy_ledger_file.h"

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
        out->count = copies.size / sizeof(struct kept_copy);
        out->items = memcpy(arena_alloc(arena, copies.size, 1), copies.data, copies.size);
        qsort(out->items, out->count, sizeof(struct kept_copy), order_by_age);
    }
    buffer_release(&copies);
    return OK;
}
