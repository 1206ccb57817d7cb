/*
 * The periods of records that were deleted while their dates lay in the future.
 *
 * If the leader's clock was the wrong one, those dates were right, and answers about them lack records. The time from
 * which a class is complete cannot tell that: it would call everything before them incomplete, too.
 *
 * When such a period comes, searches of it carry a note, and no hourly reports are sent for it. With an archive, those
 * records are missing from searches and reports until the cluster's retention has passed their date.
 *
 * An administrator who confirms dates in the future says that they were wrong. If a limit had moved the time from which
 * their class is complete into the future, the confirmation lowers that time again.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_MISDATED_H
#define STORE_MISDATED_H

#include "store/schema/deletion.h"
#include "store/store.h"

/* For the thread that applies. */
MUST_USE struct status store_misdated(struct store *store, struct arena *arena,
                                      struct misdated *out);

/* Does one of the periods meet this one? Both times are included. */
bool misdated_meets(const union list_of_misdated_period *periods, uint64_t since_ms,
                    uint64_t until_ms);

#endif
