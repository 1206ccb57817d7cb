/*
 * Taking the features from a reported mail and its record (docs/reference/triage.md).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_TRIAGE_COLLECT_H
#define SERVER_TRIAGE_COLLECT_H

#include "triage_features.h"

/* Fill the empty list with the mail's features, judged and counted. A failure becomes the report's. */
void triage_collect(struct triage_features *features);

#endif
