/*
 * Rows of response actions.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "action_row.h"

#include <endian.h>
#include <string.h>

#include "case_row.h"
#include "command_fields.h"
#include "store/command.h"

static const char by_number[] = "action/";
static const char by_request[] = "action_request/";

#define KEY_SIZE (sizeof by_request + STORE_REQUEST_SIZE)

static struct slice number_key(uint64_t number, char room[KEY_SIZE])
{
    uint64_t digits = htobe64(number);
    memcpy(room, by_number, sizeof by_number - 1);
    memcpy(room + sizeof by_number - 1, &digits, sizeof digits);
    return (struct slice){room, sizeof by_number - 1 + sizeof digits};
}

static struct slice request_key(struct slice request_id, char room[KEY_SIZE])
{
    size_t size = request_id.size < STORE_REQUEST_SIZE ? request_id.size : STORE_REQUEST_SIZE;
    memcpy(room, by_request, sizeof by_request - 1);
    memcpy(room + sizeof by_request - 1, request_id.data, size);
    return (struct slice){room, sizeof by_request - 1 + size};
}

bool action_row_get(struct txn *txn, uint64_t number, struct action_view *out)
{
    char room[KEY_SIZE];
    return row_get(txn, TABLE_META, number_key(number, room), &action_view_codec, out);
}

static bool is_first_of_request(const struct action_view *row)
{
    return row->batch == 0 || row->batch == row->number;
}

void action_row_put(struct txn *txn, const struct action_view *row)
{
    char room[KEY_SIZE];
    uint64_t storage;
    row_put(txn, TABLE_META, number_key(row->number, room), &action_view_codec, row);
    case_action_put(txn, row);
    if (is_first_of_request(row)) {
        txn_put(txn, TABLE_META, request_key(row->request_id, room),
                u64_key(row->number, &storage));
    }
}

void action_row_delete(struct txn *txn, const struct action_view *row)
{
    char room[KEY_SIZE];
    if (is_first_of_request(row)) {
        txn_delete(txn, TABLE_META, request_key(row->request_id, room));
    }
    txn_delete(txn, TABLE_META, number_key(row->number, room));
}

uint64_t action_row_find(struct txn *txn, struct slice request_id)
{
    char room[KEY_SIZE];
    struct slice stored;
    return txn_get(txn, TABLE_META, request_key(request_id, room), &stored)
               ? u64_of_key(txn, stored)
               : 0;
}

uint64_t action_row_last(struct txn *txn)
{
    char room[KEY_SIZE];
    struct slice end = number_key(UINT64_MAX, room);
    size_t prefix = sizeof by_number - 1;
    uint64_t number = 0;
    struct scan scan;
    scan_open(&scan, txn, TABLE_META);
    bool found = scan_seek(&scan, end) ? scan_previous(&scan) : scan_last(&scan);
    if (found && scan.key.size == end.size && memcmp(scan.key.data, by_number, prefix) == 0) {
        struct slice digits = {(const char *)scan.key.data + prefix, sizeof number};
        number = u64_of_key(txn, digits);
    }
    scan_close(&scan);
    return number;
}
