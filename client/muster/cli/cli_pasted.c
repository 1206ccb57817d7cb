/*
 * Reading a pasted text.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli_pasted.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/typed_text.h"
#include "protocol/pivot.h"

struct status cli_pasted_read(const char *path, struct arena *arena, struct slice *out)
{
    char *text = arena_alloc(arena, PIVOT_TEXT_SIZE_MAX + 1, 1);
    bool is_stdin = strcmp(path, "-") == 0;
    FILE *file = is_stdin ? stdin : fopen(path, "r");
    if (file == NULL) {
        return fail(STATUS_NOT_FOUND, "%s cannot be read: %s", path, strerror(errno));
    }
    size_t size = fread(text, 1, PIVOT_TEXT_SIZE_MAX + 1, file);
    bool broke = ferror(file) != 0;
    if (!is_stdin) {
        (void)fclose(file);
    }
    if (broke) {
        return fail(STATUS_IO, "%s cannot be read", is_stdin ? "stdin" : path);
    }
    if (size > PIVOT_TEXT_SIZE_MAX) {
        return fail(STATUS_INVALID, "the text is longer than %zu KiB\nSplit it into parts.",
                    PIVOT_TEXT_SIZE_MAX >> 10U);
    }
    struct status status = typed_text_tidy(text, &size);
    *out = (struct slice){text, size};
    if (!failed(status) && !slice_is_text(*out)) {
        (void)fprintf(stderr, "muster: warning: bytes that are not UTF-8 were read as spaces; if "
                              "an address has accented letters, save the text as UTF-8\n");
        typed_text_blank(text, size);
    }
    return status;
}
