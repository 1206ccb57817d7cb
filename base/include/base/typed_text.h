/*
 * Small files of text that a person saved: configurations, tokens, passwords, certificates. Editors put marks in
 * front of them, end their lines in their own way, or write them in UTF-16.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_TYPED_TEXT_H
#define BASE_TYPED_TEXT_H

#include <stddef.h>

#include "base/slice.h"
#include "base/status.h"

/* In place: without a byte-order mark, and with LF alone at the end of lines. STATUS_INVALID, with the text as it
 * was, if it is in UTF-16. */
MUST_USE struct status typed_text_tidy(char *text, size_t *size);

/* In place: zero bytes, and bytes that are not UTF-8, become spaces. */
void typed_text_blank(char *text, size_t size);

/* Append a file's text, tidied. STATUS_NOT_FOUND, STATUS_INVALID (also above `size_max` bytes), STATUS_IO; the
 * words name the file. */
MUST_USE struct status typed_text_read(const char *path, size_t size_max, struct buffer *out);

#endif
