/*
 * Reading a pasted text.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli_pasted.h"

#include "base/typed_text.h"
#include "cmd.h"
#include "parse/charset.h"
#include "protocol/pivot.h"

struct status cli_pasted_read(const char *path, struct arena *arena, struct slice *out)
{
    struct buffer text = {0};
    struct status status = cmd_read_input(path, PIVOT_TEXT_SIZE_MAX, &text);
    if (!failed(status) && text.size <= PIVOT_TEXT_SIZE_MAX) {
        status = charset_decode_file(&text);
    }
    if (!failed(status) && text.size > PIVOT_TEXT_SIZE_MAX) {
        status = fail(STATUS_INVALID, "the text is longer than %zu KiB\nSplit it into parts.",
                      PIVOT_TEXT_SIZE_MAX >> 10U);
    }
    if (!failed(status)) {
        status = typed_text_tidy(text.data, &text.size);
    }
    *out = arena_copy(arena, buffer_slice(&text));
    buffer_release(&text);
    return status;
}
