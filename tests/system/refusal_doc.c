/*
 * refusal_doc: prints the last section of docs/guides/troubleshooting.md, every refusal with its reason, from
 * catalogue/refusals.txt. A test compares the page with what this prints.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/command.h"

static int compare_names(const void *left, const void *right)
{
    return strcmp(refusal_name(*(const enum refusal *)left),
                  refusal_name(*(const enum refusal *)right));
}

int main(void)
{
    enum refusal refusals[REFUSAL_COUNT];
    size_t count = 0;
    for (int i = REFUSAL_NONE + 1; i < REFUSAL_COUNT; i++) {
        refusals[count++] = (enum refusal)i;
    }
    qsort(refusals, count, sizeof refusals[0], compare_names);

    (void)printf("## Refusals\n\n"
                 "A refused command changed nothing. Its message says what to do.\n\n"
                 "| name | reason |\n| --- | --- |\n");
    for (size_t i = 0; i < count; i++) {
        (void)printf("| `%s` | %s |\n", refusal_name(refusals[i]), refusal_reason(refusals[i]));
    }
    return fflush(stdout) == 0 ? 0 : 1;
}
