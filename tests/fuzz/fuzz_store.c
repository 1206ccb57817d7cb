/*
 * The store of the fuzzers.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "fuzz_store.h"

#include <stdlib.h>
#include <string.h>

#include "audit.h"
#include "command_fields.h"
#include "identity_pages.h"
#include "search_index.h"
#include "store/command.h"
#include "store_script.h"

#define STEPS 300
#define RECORDS_MIN 4105U
#define CONVERTED_STEPS 9 /* Of the 16 that so many records have. */
#define ROWS_MAX 1024
#define ROWS_OF_TABLE_MAX 40 /* From either end. */

static struct {
    struct fixture fixture;
    struct head head;
    struct fuzz_row rows[ROWS_MAX];
    size_t row_count;
} made;

/* ---- Making it ---- */

static void list_rows(struct txn *txn, enum table table, bool forward)
{
    struct scan scan;
    scan_open(&scan, txn, table);
    size_t count = 0;
    for (bool more = forward ? scan_first(&scan) : scan_last(&scan);
         more && count < ROWS_OF_TABLE_MAX && made.row_count < ROWS_MAX;
         more = forward ? scan_next(&scan) : scan_previous(&scan)) {
        void *key = malloc(scan.key.size);
        fuzz_must(key != NULL, "there is memory");
        memcpy(key, scan.key.data, scan.key.size);
        made.rows[made.row_count++] =
            (struct fuzz_row){.table = table, .key = {.data = key, .size = scan.key.size}};
        count++;
    }
    scan_close(&scan);
}

/* All commands may be used. */
static void raise_level(struct fixture *fixture)
{
    static const uint64_t nodes[] = {NODE_A, NODE_B, NODE_C};
    for (size_t i = 0; i < sizeof nodes / sizeof nodes[0]; i++) {
        (void)fixture_apply(fixture,
                            (struct command){.type = COMMAND_MEMBER_SET,
                                             .body.member_set = {nodes[i], .level = STORE_LEVEL}});
    }
    (void)fixture_apply(
        fixture, (struct command){.type = COMMAND_LEVEL_RAISE, .body.level_raise = {STORE_LEVEL}});
}

/* Four blocks of every other record, so that plain records and those in blocks lie side by side. No
 * command would compress them while the index is being converted. */
static void compress_some(struct txn *txn)
{
    uint64_t sequence = 1000;
    for (int i = 0; i < 4; i++) {
        struct block_records records = {.count = BLOCK_RECORDS_MAX};
        struct record_block *block = NULL;
        struct slice frame;
        for (size_t k = 0; k < records.count; k++, sequence += 2) {
            struct record_row row;
            fuzz_must(record_row_get(txn, sequence, &row), "the record is there");
            records.sequences[k] = sequence;
            records.stored[k] = row.stored;
        }
        fuzz_ok(record_block_encode(&records, txn->arena, &frame));
        fuzz_ok(record_block_decode(frame, &block));
        fuzz_must(record_replace_by_block(txn, frame, &block->records), "the block is taken");
        struct buffer identities = {0};
        identity_pages_list(txn, block, &identities);
        identity_pages_add(txn, &identities);
        free(block);
    }
}

static void make(void)
{
    struct script script = {.state = 7};
    struct fixture *fixture = &made.fixture;
    fixture_open(fixture);
    fixture_form(fixture);
    fixture_register(fixture);
    raise_level(fixture);
    (void)fixture_apply(fixture, token_command("t9"));
    (void)fixture_apply(fixture, credential_command("prod", 1));
    for (int i = 0; i < STEPS; i++) {
        (void)fixture_apply(fixture, script_next(&script, fixture));
    }
    for (uint64_t i = 0; fixture->store->head.export.last_sequence < RECORDS_MIN; i++) {
        fuzz_ok(fixture_try(fixture, record_command(1000 + i)));
    }
    /* Runs below, none above: the index of a store that is being converted. */
    (void)search_index_convert(&fixture->store->writer, 7, CONVERTED_STEPS);
    compress_some(&fixture->store->writer);
    arena_release(&fixture->arena);
    fuzz_ok(store_flush(fixture->store));
    made.head = fixture->store->head;

    struct txn txn;
    struct arena arena = {0};
    reader_begin(&txn, fixture->store, &arena);
    for (int table = 0; table < TABLE_COUNT; table++) {
        list_rows(&txn, (enum table)table, true);
        list_rows(&txn, (enum table)table, false);
    }
    fuzz_ok(reader_end(&txn, fixture->store, true, "row"));
    arena_release(&arena);
}

struct store *fuzz_store_begin(void)
{
    if (made.fixture.store == NULL) {
        make();
    }
    struct store *store = made.fixture.store;
    struct txn *txn = &store->writer; /* As the first command after a flush opens it. */
    txn->tables = store->tables;
    txn->head = &store->head;
    txn->arena = &store->arena;
    txn->divergence = &store->divergence;
    txn->written = 0;
    txn->status = OK;
    fuzz_must(mdb_txn_begin(store->env, NULL, 0, &txn->mdb) == MDB_SUCCESS, "a transaction begins");
    return store;
}

struct status fuzz_store_verify_audit(struct store *store)
{
    struct txn txn;
    reader_begin(&txn, store, NULL);
    txn_fail(&txn, audit_verify(&txn));
    return reader_end(&txn, store, true, "audit");
}

void fuzz_store_roll_back(struct store *store)
{
    txn_abort(&store->writer);
    block_cache_forget(&store->blocks);
    store->writer.status = OK;
    store->broken = OK;
    store->damage = OK;
    store->head = made.head;
    store->dirty = false;
    store->divergence = (struct divergence){0};
    arena_release(&store->arena);
}

const struct fuzz_row *fuzz_store_rows(size_t *count)
{
    *count = made.row_count;
    return made.rows;
}

/* ---- Commands ---- */

void fuzz_command(struct fuzz_input *input, struct arena *arena, struct command *out)
{
    static const enum command_type types[] = {
#define ROW(type, number, name, level, read, target, field) type,
        COMMANDS(ROW)
#undef ROW
    };
    *out = (struct command){.type = types[fuzz_u8(input) % (sizeof types / sizeof types[0])]};
    fuzz_value(input, &stamp_codec, arena, &out->stamp);
    fuzz_value(input, command_codec(out->type), arena, &out->body);
}
