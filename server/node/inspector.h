/*
 * The inspector: reads the whole store when the node starts.
 *
 * A store that is read in a second or two is read before it is opened. A larger one is opened as soon as its
 * small tables were read, and the rest is read behind the start; every row that is used meanwhile is verified
 * as it always is. What is found then is damage found while running.
 *
 * While the reading lasts LMDB uses no freed page again, and no image can be installed. So it is given up when
 * the file has grown too much, or an image has come. The scrubber still reads every row.
 *
 * A damaged page can crash the node inside LMDB, and would do so after every start. So a crash leaves a mark, the file
 * `unread` in the lineage's folder, and a start that finds the mark reads the whole store first, however large it is.
 * So does a retry after damage. A power cut or a kill says nothing about the store, and leaves no mark.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_INSPECTOR_H
#define SERVER_INSPECTOR_H

#include "identity.h"
#include "store/store.h"

#define INSPECTOR_MARK_SIZE (IDENTITY_PATH_SIZE + 16)

struct daemon;

/* Zero-initialised is ready. */
struct inspector {
    struct store_verification verification;
    uint64_t begun_ms; /* Monotonic. */
    uint64_t size_max; /* Of the data file, while it is read. */
    char data[IDENTITY_PATH_SIZE + 32];
};

/* The path of the mark in the lineage's folder `path`. */
void inspector_name_mark(const char *path, char out[INSPECTOR_MARK_SIZE]);

/* Make the next start read the whole store first. A signal handler may call this. */
void inspector_set_mark(const char *mark);

/* Look at the store that `options` names, in the lineage's folder `path`, before it is opened: as
 * store_verify(), which knows nothing of rows that are still to be read. */
MUST_USE struct status inspector_begin(struct inspector *inspector, const char *path,
                                       const struct store_options *options);

/* See whether the reading has ended, and what it found. */
void inspector_step(struct inspector *inspector, struct daemon *daemon);

/* End the reading, for the open store's sake. The next start reads the store again. */
void inspector_yield(struct inspector *inspector, struct store *store);

/* The node stops in order: whatever is still to be read is read at the next start. */
void inspector_stop(struct inspector *inspector);

#endif
