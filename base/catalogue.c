/*
 * Finding a row of the catalogue.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/catalogue.h"

#include <ctype.h>
#include <stdlib.h>

#include "base/coded.h"

static int compare_code(const void *code, const void *row)
{
    return strcmp(code, ((const struct catalogue_row *)row)->code);
}

const struct catalogue_row *catalogue_find(struct slice code)
{
    char text[CODED_CODE_SIZE_MAX + 1];
    if (code.size == 0 || !slice_to_text(code, text, sizeof text)) {
        return NULL;
    }
    return bsearch(text, catalogue_rows, catalogue_row_count, sizeof *catalogue_rows, compare_code);
}

const struct catalogue_row *catalogue_find_member(struct slice family, struct slice member)
{
    unsigned char code[CODED_CODE_SIZE_MAX];
    const unsigned char *bytes = member.data;
    if (family.size >= sizeof code || member.size >= sizeof code - family.size) {
        return NULL;
    }
    memcpy(code, family.data, family.size);
    size_t size = family.size;
    code[size++] = '.';
    for (size_t i = 0; i < member.size; i++) {
        code[size++] = (unsigned char)(isalnum(bytes[i]) ? tolower(bytes[i]) : '_');
    }
    return catalogue_find((struct slice){code, size});
}
