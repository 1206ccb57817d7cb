/*
 * Reading and writing the rows of undone messages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "undone_row.h"

#include <string.h>
#include <sys/param.h>

#include "big_endian.h"

static const char head_key[] = "undone";
static const char message_prefix[] = "undone/message/";
static const char order_prefix[] = "undone/order/";

/* The kind and the serial's size take a byte each. */
#define MESSAGE_KEY_SIZE                                                                           \
    (sizeof message_prefix - 1 + 2 + STORE_SERIAL_SIZE_MAX + STORE_RECORD_ID_SIZE_MAX)
#define ORDER_KEY_SIZE (sizeof order_prefix - 1 + sizeof(uint64_t))

static struct slice message_key(uint64_t kind, struct slice serial, struct slice id,
                                uint8_t storage[MESSAGE_KEY_SIZE])
{
    const size_t serial_size = MIN(serial.size, STORE_SERIAL_SIZE_MAX);
    uint8_t *at = mempcpy(storage, message_prefix, sizeof message_prefix - 1);
    *at++ = (uint8_t)kind;
    *at++ = (uint8_t)serial_size;
    at = mempcpy(at, serial.data, serial_size);
    at = mempcpy(at, id.data, MIN(id.size, STORE_RECORD_ID_SIZE_MAX));
    return (struct slice){.data = storage, .size = (size_t)(at - storage)};
}

static struct slice order_key(uint64_t number, uint8_t storage[ORDER_KEY_SIZE])
{
    (void)big_endian_put(mempcpy(storage, order_prefix, sizeof order_prefix - 1), number, 8);
    return (struct slice){.data = storage, .size = ORDER_KEY_SIZE};
}

static struct undone_message get(struct txn *txn, struct slice key)
{
    struct undone_message row;
    return row_get(txn, TABLE_META, key, &undone_message_codec, &row) ? row
                                                                      : (struct undone_message){0};
}

struct undone_message undone_row_get(struct txn *txn, uint64_t kind, struct slice serial,
                                     struct slice id)
{
    uint8_t key[MESSAGE_KEY_SIZE];
    return get(txn, message_key(kind, serial, id, key));
}

uint64_t undone_row_last_ms(struct txn *txn)
{
    return get(txn, slice_of(head_key)).last_ms;
}

/* The message stays if a later record of it was undone, too. */
static void forget(struct txn *txn, uint64_t number)
{
    uint8_t storage[ORDER_KEY_SIZE];
    const struct slice order = order_key(number, storage);
    struct slice key;
    if (!txn_get(txn, TABLE_META, order, &key)) {
        return;
    }
    key = arena_copy(txn->arena, key);
    if (get(txn, key).number == number) {
        txn_delete(txn, TABLE_META, key);
    }
    txn_delete(txn, TABLE_META, order);
}

void undone_row_add(struct txn *txn, const struct record_row *record)
{
    uint8_t storage[MESSAGE_KEY_SIZE];
    uint8_t order[ORDER_KEY_SIZE];
    const struct slice key = message_key(record->kind, record->serial, record->id, storage);
    const struct undone_message before = get(txn, key);
    struct undone_message head = get(txn, slice_of(head_key));
    struct undone_message message = {.start_ms = record->observed_at_ms,
                                     .last_ms = MAX(record->revision, record->observed_at_ms),
                                     .number = ++head.number};
    if (before.start_ms == message.start_ms) {
        message.last_ms = MAX(message.last_ms, before.last_ms);
    }
    head.last_ms = MAX(head.last_ms, message.last_ms);
    row_put(txn, TABLE_META, key, &undone_message_codec, &message);
    txn_put(txn, TABLE_META, order_key(head.number, order), key);
    row_put(txn, TABLE_META, slice_of(head_key), &undone_message_codec, &head);
    if (head.number > UNDONE_RECORDS_MAX) {
        forget(txn, head.number - UNDONE_RECORDS_MAX);
    }
}
