/*
 * Threats that only a scanner's log reported. Such a record, a supplement, keeps its own body, without
 * sender or recipients (ingest.h). If only threats are exported, the cloud never gets the message's
 * other records, so the supplement must tell of the whole message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SCANNED_THREATS_H
#define SERVER_SCANNED_THREATS_H

#include "store/store.h"

/* In a list of struct record_view, give each such record the body of the merged message, allocated
 * from `arena`. */
MUST_USE struct status scanned_threats_complete(struct store *store, struct arena *arena,
                                                struct codec_list *records);

#endif
