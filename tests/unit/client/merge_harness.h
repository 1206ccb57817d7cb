/*
 * For tests of the log readers: merging their records with the code that a node uses.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MERGE_HARNESS_H
#define MERGE_HARNESS_H

#include "merge/message_inherit.h"
#include "merge/message_merge.h"

/* The messages that a node shows for these stored revisions of one serial and MID, oldest first: a
 * list of struct message_record. */
struct codec_list harness_merge(const struct message_record *revisions, size_t count,
                                struct arena *arena);

#endif
