/*
 * Addresses in the manual. They have no host, because the tool cannot know by which name a browser reaches muster-web.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli_manual.h"

#include "base/catalogue.h"

#define ROW_NAME_SIZE 128

void cli_manual_print_entry(FILE *out, int indent, const char *family, struct slice code)
{
    if (code.size == 0) {
        return;
    }
    char row[ROW_NAME_SIZE];
    const int size = snprintf(row, sizeof row, "%s.%.*s", family, SLICE_ARG(code));
    if (size < ROW_NAME_SIZE && catalogue_find(slice_of(row)) != NULL) {
        (void)fprintf(out, "%*ssee /manual/reference/%ss.html#%.*s in the web interface\n", indent,
                      "", family, SLICE_ARG(code));
    }
}
