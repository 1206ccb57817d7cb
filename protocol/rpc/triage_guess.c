/*
 * The guesses of a triage in words, for the terminal and the report of a case.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/triage.h"

#include <stdio.h>

bool triage_guess_word(struct arena *arena, const struct rpc_triage_guess *guess, struct coded *out)
{
    char code[CODED_CODE_SIZE_MAX + 1];
    const int size = snprintf(code, sizeof code, "guess_%.*s", SLICE_ARG(guess->code));
    const struct catalogue_row *row = catalogue_find(slice_of(code));
    if (row == NULL || (size_t)size >= sizeof code) {
        return false;
    }
    const struct coded_argument count = coded_argument_count("count", guess->count);
    *out = coded_make(arena, &(struct coded_draft){row->code, &count, row->hole_count > 0 ? 1 : 0});
    return true;
}
