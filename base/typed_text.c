/*
 * Text that a person saved.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/typed_text.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/utf8.h"

#define MARK "\xEF\xBB\xBF"
#define MARK_SIZE 3
#define READ_SIZE 4096

/* With its mark, or, without one, by the zero in the first character, for what we read begins in ASCII. */
static bool is_utf16(const char *text, size_t size)
{
    return size >= 2 && (memcmp(text, "\xFF\xFE", 2) == 0 || memcmp(text, "\xFE\xFF", 2) == 0 ||
                         (text[0] == '\0') != (text[1] == '\0'));
}

struct status typed_text_tidy(char *text, size_t *size)
{
    size_t used = 0;
    if (is_utf16(text, *size)) {
        return fail(STATUS_INVALID, "it is text in UTF-16: save it as UTF-8");
    }
    for (size_t i = *size >= MARK_SIZE && memcmp(text, MARK, MARK_SIZE) == 0 ? MARK_SIZE : 0;
         i < *size; i++) {
        if (text[i] != '\r' || i + 1 == *size || text[i + 1] != '\n') {
            text[used++] = text[i];
        }
    }
    *size = used;
    return OK;
}

void typed_text_blank(char *text, size_t size)
{
    for (size_t at = 0; at < size;) {
        size_t used = utf8_character_size((struct slice){text + at, size - at});
        if (used == 0) {
            text[at] = ' ';
        }
        at += used;
    }
}

static struct status read_all(FILE *file, size_t size_max, struct buffer *out)
{
    size_t size_before = out->size;
    size_t got = 0;
    do {
        if (!buffer_try_reserve(out, READ_SIZE)) {
            return fail(STATUS_NO_MEMORY, "read it");
        }
        got = fread(out->data + out->size, 1, READ_SIZE, file);
        out->size += got;
        if (out->size - size_before > size_max) {
            return fail(STATUS_INVALID, "it has more than %zu bytes", size_max);
        }
    } while (got > 0);
    return ferror(file) != 0 ? fail_errno(errno, "read it") : OK;
}

struct status typed_text_read(const char *path, size_t size_max, struct buffer *out)
{
    FILE *file = fopen(path, "re");
    size_t size_before = out->size;
    if (file == NULL) {
        return fail_errno(errno, "read %s", path);
    }
    (void)setvbuf(file, NULL, _IONBF, 0); /* A secret is to stand in no buffer of the library. */
    struct status status = read_all(file, size_max, out);
    (void)fclose(file);
    size_t size = out->size - size_before;
    if (!failed(status) && size > 0) {
        status = typed_text_tidy(out->data + size_before, &size);
    }
    out->size = size_before + size;
    return failed(status) ? wrap(status, "%s", path) : OK;
}
