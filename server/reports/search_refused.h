/*
 * The notes on records that a limit has refused (store/imports.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SEARCH_REFUSED_H
#define SERVER_SEARCH_REFUSED_H

#include "search_notes.h"

void search_refused_note(struct report *report, const struct search_answer *answer);

#endif
