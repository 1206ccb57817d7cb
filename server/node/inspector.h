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
 * A damaged page can crash who reads it through LMDB. So a file stands in the lineage's folder as long as the
 * store was not read to its end: a start that finds it reads all of it first, however large it is.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_INSPECTOR_H
#define SERVER_INSPECTOR_H

#include "identity.h"
#include "store/store.h"

struct daemon;

/* Zero-initialised is ready. */
struct inspector {
    struct store_verification verification;
    uint64_t begun_ms; /* Monotonic. */
    uint64_t size_max; /* Of the data file, while it is read. */
    bool yielded;
    char data[IDENTITY_PATH_SIZE + 32];
    char mark[IDENTITY_PATH_SIZE + 16];
};

/* Look at the store that `options` names, in the lineage's folder `path`, before it is opened: as
 * store_verify(), which knows nothing of rows that are still to be read. */
MUST_USE struct status inspector_begin(struct inspector *inspector, const char *path,
                                       const struct store_options *options);

/* See whether the reading has ended, and what it found. */
void inspector_step(struct inspector *inspector, struct daemon *daemon);

/* End the reading, for the open store's sake. It is made up for at the next start. */
void inspector_yield(struct inspector *inspector, struct store *store);

/* The node stops in order: whatever is still to be read is read at the next start. */
void inspector_stop(struct inspector *inspector);

#endif
