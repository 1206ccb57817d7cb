/*
 * A *ledger*: what one node has read back at one destination, and when.
 *
 * It is a hidden file in the local folder of backups, in CODEC_TAGS and with a checksum. Each node and destination has
 * its own, so hosts that share a folder need no lock. A lost or damaged ledger only means that everything is read again.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef COPY_LEDGER_FILE_H
#define COPY_LEDGER_FILE_H

#include "copy_ledger.h"

#define COPY_LEDGER_PREFIX ".copy-ledger-"
#define COPY_LEDGER_PATTERN COPY_LEDGER_PREFIX "????????"

/* The last reading of a pack. */
struct pack_reading {
    uint64_t id;
    uint64_t size;
    /* 0 if there was none. */
    uint64_t at_ms;
    /* The ledger's turn at that time; 0 makes the pack due. */
    uint64_t turn;
    bool is_damaged;
};

struct copy_ledger {
    struct slice destination;
    struct slice node;
    /* This counts the finished copies, from 1. Unlike the clock, it never jumps. */
    uint64_t turn;
    CODEC_LIST_OF(pack_readings, struct pack_reading) packs;
    CODEC_LIST_OF(kept_copies, struct kept_copy) copies;
};

/* Read the file `name` into the arena; false if it is no intact ledger. */
bool copy_ledger_read(const char *folder, const char *name, struct arena *arena,
                      struct copy_ledger *out);

/* Fill a ledger whose destination and node are set. It is empty if the folder has none. */
void copy_ledger_load(const char *folder, struct arena *arena, struct copy_ledger *ledger);

MUST_USE struct status copy_ledger_save(const char *folder, const struct copy_ledger *ledger);

#endif
