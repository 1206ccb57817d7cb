/*
 * Two tables, records and keys, and an index over the keys.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "sqlite_rival.h"

#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>

struct rival {
    sqlite3 *database;
    sqlite3_stmt *put;
    sqlite3_stmt *put_key;
    sqlite3_stmt *find;
};

static void must(struct rival *rival, int rv)
{
    if (rv != SQLITE_OK && rv != SQLITE_DONE && rv != SQLITE_ROW) {
        (void)fprintf(stderr, "SQLite: %s\n", sqlite3_errmsg(rival->database));
        exit(1);
    }
}

static void run(struct rival *rival, const char *statement)
{
    must(rival, sqlite3_exec(rival->database, statement, NULL, NULL, NULL));
}

static void prepare(struct rival *rival, const char *statement, sqlite3_stmt **out)
{
    must(rival, sqlite3_prepare_v2(rival->database, statement, -1, out, NULL));
}

struct rival *rival_open(const char *directory)
{
    char path[512];
    struct rival *rival = calloc(1, sizeof *rival);
    if (rival == NULL) {
        exit(1);
    }
    (void)snprintf(path, sizeof path, "%.480s/rival.sqlite", directory);
    must(rival, sqlite3_open(path, &rival->database));
    run(rival, "PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF; PRAGMA cache_size = -1000000;"
               "PRAGMA mmap_size = 30000000000;"
               "CREATE TABLE record (sequence INTEGER PRIMARY KEY, body BLOB);"
               "CREATE TABLE key (kind INTEGER, value TEXT, sequence INTEGER)");
    prepare(rival, "INSERT INTO record VALUES (?, ?)", &rival->put);
    prepare(rival, "INSERT INTO key VALUES (?, ?, ?)", &rival->put_key);
    return rival;
}

void rival_close(struct rival *rival)
{
    (void)sqlite3_finalize(rival->put);
    (void)sqlite3_finalize(rival->put_key);
    (void)sqlite3_finalize(rival->find);
    (void)sqlite3_close(rival->database);
    free(rival);
}

void rival_begin(struct rival *rival)
{
    (void)sqlite3_finalize(rival->find);
    rival->find = NULL;
    run(rival, "PRAGMA journal_mode = OFF; BEGIN; DROP INDEX IF EXISTS found");
}

void rival_commit(struct rival *rival)
{
    run(rival, "CREATE INDEX found ON key (kind, value, sequence); COMMIT;"
               "PRAGMA journal_mode = WAL");
    prepare(rival,
            "SELECT record.sequence, body FROM key JOIN record USING (sequence)"
            " WHERE kind = ? AND value = ? ORDER BY key.sequence DESC LIMIT 100",
            &rival->find);
}

void rival_put(struct rival *rival, uint64_t sequence, const void *body, size_t size)
{
    must(rival, sqlite3_reset(rival->put));
    must(rival, sqlite3_bind_int64(rival->put, 1, (sqlite3_int64)sequence));
    must(rival, sqlite3_bind_blob(rival->put, 2, body, (int)size, SQLITE_STATIC));
    must(rival, sqlite3_step(rival->put));
}

void rival_put_key(struct rival *rival, uint64_t kind, const char *value, uint64_t sequence)
{
    must(rival, sqlite3_reset(rival->put_key));
    must(rival, sqlite3_bind_int64(rival->put_key, 1, (sqlite3_int64)kind));
    must(rival, sqlite3_bind_text(rival->put_key, 2, value, -1, SQLITE_STATIC));
    must(rival, sqlite3_bind_int64(rival->put_key, 3, (sqlite3_int64)sequence));
    must(rival, sqlite3_step(rival->put_key));
}

size_t rival_find(struct rival *rival, uint64_t kind, const char *value)
{
    static volatile int sink; /* The bodies are read. */
    size_t count = 0;
    must(rival, sqlite3_reset(rival->find));
    must(rival, sqlite3_bind_int64(rival->find, 1, (sqlite3_int64)kind));
    must(rival, sqlite3_bind_text(rival->find, 2, value, -1, SQLITE_STATIC));
    for (int rv; (rv = sqlite3_step(rival->find)) != SQLITE_DONE; count++) {
        must(rival, rv);
        const unsigned char *body = sqlite3_column_blob(rival->find, 1);
        sink += body[0] + body[sqlite3_column_bytes(rival->find, 1) - 1];
    }
    (void)sink;
    return count;
}
