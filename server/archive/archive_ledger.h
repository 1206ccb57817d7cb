/*
 * The ledger: how muster notices that the archive has lost what the cluster no longer has.
 *
 * For each index the state notes that it had N documents with a sequence up to S, first stored up to
 * the time T. muster removes no document from an index, and raises neither value of a document, so
 * that stays true. A *census* counts them again. If fewer are found, the rest is *absent*. The line
 * then moves on to the highest values, and to the present count with those that are absent.
 *
 * New messages do not hide a loss: they have higher sequences or, where an adoption or a restore
 * gives sequences out again, later times. Documents that are sent again or restored from a snapshot
 * have their old values, so they end it.
 *
 * The exception is a message that a late verdict brought back into the cluster. If its document is lost, it is sent
 * again with the values of its return, and a line from an earlier backup would miss it. So a restored line also counts
 * the malware of its time that was stored before the restore.
 *
 * The line of an expired month ends with the census that follows its purge. The deleter waits for a
 * census of its records, so it deletes none that a pending purge would take from the archive.
 *
 * A census only counts. So a changed document is noticed only while the cluster still has its message, and a document
 * that somebody has added is taken for an archived message. After the restore of an older backup, messages can be
 * reported as lost from a repaired index, if the index was lost while they were back in the cluster. `muster archive
 * forget` clears that report.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARCHIVE_LEDGER_H
#define SERVER_ARCHIVE_LEDGER_H

#include "archive_month.h"
#include "archive_query.h"

struct archive_month;

/* Take a census. `ledger` and `*out`, which lies in `arena`, are lists of struct archive_month,
 * the oldest first. Fails as archive_query_send() does, and if a month has two indices. */
MUST_USE struct status archive_ledger_count(struct archive_link *link,
                                            const union list_of_archive_month *ledger,
                                            struct arena *arena, union list_of_archive_month *out);

/* The indices in the answer to a census, as such a list. STATUS_IO. */
MUST_USE struct status archive_ledger_read(const char *prefix, const json_t *answer,
                                           struct arena *arena, union list_of_archive_month *out);

/* The months, as such a list, that have documents without a time of storing: 0.3.0 made their indices. */
MUST_USE struct status archive_ledger_undated(struct archive_link *link, struct arena *arena,
                                              union list_of_archive_month *out);

/* Make the index of such a month keep the times of new documents. Without them, one whose sequence was
 * given out before would stand in for a lost one. */
MUST_USE struct status archive_ledger_map(struct archive_link *link,
                                          const struct archive_month *month);

/* Delete the indices of the expired months, whatever suffix their names have. */
MUST_USE struct status archive_ledger_purge(struct archive_link *link,
                                            const union list_of_archive_month *ledger);

#endif
