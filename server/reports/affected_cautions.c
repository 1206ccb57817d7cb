/*
 * Looking up the Message-IDs of a list of copies.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "affected_cautions.h"

#include <stdlib.h>

#include "base/number.h"
#include "search/shared_ids.h"

/* Two gateways do not give the same MID to mail with one Message-ID in the same second. */
struct own_message {
    uint64_t mid;
    uint64_t start_ms;
};

static int compare_own(const void *left, const void *right)
{
    return memcmp(left, right, sizeof(struct own_message));
}

void affected_cautions_add_own(struct buffer *own, const struct message_record *record)
{
    buffer_append(own, &(struct own_message){record->mid, record->start_ms},
                  sizeof(struct own_message));
}

static bool is_own(const void *context, const struct record_view *view)
{
    const struct buffer *own = context;
    struct own_message key = {.start_ms = view->observed_at_ms};
    return number_parse(view->id, RECORD_NUMBER_MAX, &key.mid) &&
           bsearch(&key, own->data, own->size / sizeof key, sizeof key, compare_own) != NULL;
}

static struct slice find_caution(struct report *report, const struct buffer *own,
                                 const struct rpc_affected_row *rows, size_t index)
{
    const struct slice message_id = rows[index].message_id;
    struct arena scratch = {0};
    struct shared_id shared;
    if (!shared_id_is_plain(message_id)) {
        return slice_of("unsafe");
    }
    for (size_t i = 0; i < index; i++) {
        if (slice_equal(rows[i].message_id, message_id)) {
            return rows[i].caution;
        }
    }
    report->status = shared_id_find(report->store, message_id, is_own, own, &scratch, &shared);
    arena_release(&scratch);
    return slice_of(shared.is_everywhere || shared.mailboxes.count > 0 ? "shared" : "");
}

void affected_cautions_set(struct report *report, struct buffer *own,
                           union list_of_rpc_affected_list lists)
{
    if (own->size == 0) {
        return;
    }
    qsort(own->data, own->size / sizeof(struct own_message), sizeof(struct own_message),
          compare_own);
    for (size_t i = 0; i < lists.count; i++) {
        const struct rpc_affected_list *list = lists.items + i;
        struct rpc_affected_row *rows = list->rows.items;
        for (size_t k = 0;
             affected_is_copies(list->list) && k < list->rows.count && !failed(report->status);
             k++) {
            rows[k].caution = find_caution(report, own, rows, k);
        }
    }
}
