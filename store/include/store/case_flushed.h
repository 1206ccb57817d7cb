/*
 * The actions of a case, for a worker thread.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_CASE_FLUSHED_H
#define STORE_CASE_FLUSHED_H

#include "store/store.h"

/* As store_case_actions(), but of what was flushed last. */
MUST_USE struct status store_case_actions_flushed(struct store *store, struct arena *arena,
                                                  uint64_t id, struct codec_list *out);

#endif
