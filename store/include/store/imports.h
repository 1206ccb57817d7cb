/*
 * What each import has stored, and what was refused. From level 5 on.
 *
 * A feed gives each of its *runs* a random name. An *import* is a run that ends with its input, unlike that of a service.
 * The state notes the sequences that an import got, as *spans*. So it can be undone without the live mail that arrived
 * between its batches (server/retention/undo_choice.h).
 *
 * Records that a limit refuses are a *refused period* of their appliance. The state does not know them singly:
 *   1. A run is refused 600 records of 1 to 6 May. That period lacks 600.
 *   2. Another run reads the same log, and is refused, too. Its records lie in the period, so they are not counted.
 *   3. The limit is raised, and a third run stores 600 new records in the period. That ends it.
 *
 * A message that counted twice would keep its period open for ever. So the state remembers the last refusals: a batch
 * is sent again if its answer is lost, and a message may be submitted both before and after its end.
 *
 * From UNDONE_LEVEL on, the state also remembers which records were undone. A service still has such a message in its
 * memory or its spool, and would submit all of it with the next line or after a restart (server/merge/ingest.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_IMPORTS_H
#define STORE_IMPORTS_H

#include "store/schema/imports.h"
#include "store/store.h"

/* Beyond it the oldest span is forgotten. A batch needs a span only if other records were stored since the last. */
#define IMPORT_SPANS_MAX 65536U

#define UNDONE_LEVEL 9

/* Beyond it the record that was undone first is forgotten. An undo ends with the newest records, which are those that
 * a service can still have. */
#define UNDONE_RECORDS_MAX 100000U

/* Of mail, and of web requests. Beyond it, the two that were noted first become one. */
#define REFUSED_PERIODS_MAX 64U

/* For the thread that applies. Of the query, only `kind`, `serial` and `id` count. */
MUST_USE struct status store_undone(struct store *store, struct arena *arena,
                                    const struct story_query *query, struct undone_message *out);

/* For the thread that applies: the highest `last_ms` of all undone messages, or 0. */
MUST_USE struct status store_undone_last_ms(struct store *store, struct arena *arena,
                                            uint64_t *out);

/* For the thread that applies: a list of struct refused_period. */
MUST_USE struct status store_refused(struct store *store, struct arena *arena, bool is_web,
                                     union list_of_refused_period *out);

/* ---- From any thread, of what was flushed last ---- */

MUST_USE struct status store_refused_flushed(struct store *store, struct arena *arena, bool is_web,
                                             union list_of_refused_period *out);

/* A list of struct import_span, the oldest first. An empty run or serial is any; with a run, marks are left out. */
MUST_USE struct status store_import_spans(struct store *store, struct arena *arena,
                                          struct slice run, struct slice serial,
                                          union list_of_import_span *out);

/* The records of an appliance that were stored in a period. Bounds are included. */
struct stored_query {
    /* Empty: any. */
    struct slice serial;
    uint64_t since_ms;
    uint64_t until_ms;
    uint64_t last_sequence;
};

/* Some of them, or none, after the sequence `*after`: a list of struct record_view. `*after` moves on, in the end to
 * the query's last sequence. */
MUST_USE struct status store_stored(struct store *store, struct arena *arena,
                                    const struct stored_query *query, uint64_t *after,
                                    struct codec_list *out);

#endif
