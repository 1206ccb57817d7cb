/*
 * The messages of a batch: the remedies that somebody has confirmed together. They are stored all or not at all,
 * each as a response action (pivot.h), and the leader carries them out whether or not the client stays.
 *
 *     remedy.start or remedy.delete ─► remedy.progress ... until none waits
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_REMEDY_BATCH_H
#define PROTOCOL_REMEDY_BATCH_H

#include "protocol/remedy.h"
#include "protocol/schema/remedy_batch.h"

#endif
