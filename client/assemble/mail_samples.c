/*
 * Masking lines for display: the shape stays, names go. Two lines are of one shape if they differ in
 * numbers, and in how long the masked words are.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mail_samples.h"

#include <ctype.h>
#include <string.h>

#include "base/crc32c.h"
#include "parse/line_reader.h"

#define WORD_SIZE_MAX 20 /* Bytes: a longer word may be a secret or a name. */

/* Addresses, hosts, paths, session ids and what is in brackets; plain words and "word:" are the
 * shape. */
static bool is_telling(const char *word, size_t size)
{
    bool has_digit = false;
    bool has_letter = false;
    if (size > WORD_SIZE_MAX) {
        return true;
    }
    for (size_t i = 0; i < size; i++) {
        unsigned char byte = (unsigned char)word[i];
        bool ends = i + 1 == size;
        has_digit = has_digit || isdigit(byte) != 0;
        has_letter = has_letter || isalpha(byte) != 0;
        if (byte >= 0x80 || (strchr("@./\\=<>&%", byte) != NULL) || (byte == ':' && !ends)) {
            return true;
        }
    }
    return has_digit && has_letter;
}

static size_t word_size(const char *text, size_t size)
{
    const char *blank = memchr(text, ' ', size);
    return blank == NULL ? size : (size_t)(blank - text);
}

static char masked(unsigned char byte, bool hide)
{
    if (isdigit(byte)) {
        return '0';
    }
    if (byte >= 0x80 || (hide && isalpha(byte))) {
        return 'x';
    }
    return (char)byte;
}

/* `*quote` is the quote that is open, or zero. */
static void mask_word(const char *word, size_t size, char *quote, char *out)
{
    bool telling = is_telling(word, size);
    for (size_t i = 0; i < size; i++) {
        bool quoted = *quote != '\0';
        if (!quoted && (word[i] == '\'' || word[i] == '"')) {
            *quote = word[i];
        } else if (quoted && word[i] == *quote) {
            *quote = '\0';
        }
        out[i] = masked((unsigned char)word[i], telling || quoted);
    }
}

void mail_logs_mask(struct slice line, char out[MAIL_SAMPLE_SIZE])
{
    line = slice_cut(line, MAIL_SAMPLE_SIZE - 1);
    const char *bytes = line.data;
    char quote = '\0';
    size_t i = 0;
    while (i < line.size) {
        size_t size = word_size(bytes + i, line.size - i);
        mask_word(bytes + i, size, &quote, out + i);
        i += size;
        if (i < line.size) {
            out[i] = ' ';
            i++;
        }
    }
    out[line.size] = '\0';
}

/* The masked text without repeated letters: "000.00.0" and "0.0.000" become "0.0.0". */
static uint32_t shape_of(const char *masked)
{
    char shape[MAIL_SAMPLE_SIZE];
    size_t size = 0;
    for (size_t i = 0; masked[i] != '\0'; i++) {
        bool repeats =
            i > 0 && masked[i] == masked[i - 1] && (masked[i] == '0' || masked[i] == 'x');
        if (!repeats) {
            shape[size] = masked[i];
            size++;
        }
    }
    return crc32c(0, (struct slice){.data = shape, .size = size});
}

void mail_samples_add(struct mail_samples *samples, struct slice line)
{
    char masked[MAIL_SAMPLE_SIZE];
    mail_logs_mask(line, masked);
    uint32_t shape = shape_of(masked);
    for (size_t i = 0; i < samples->count; i++) {
        if (samples->items[i].shape == shape) {
            samples->items[i].count++;
            return;
        }
    }
    if (samples->count == MAIL_SAMPLES_MAX) {
        samples->others++;
        return;
    }
    struct mail_sample *sample = &samples->items[samples->count];
    *sample = (struct mail_sample){.count = 1, .shape = shape};
    memcpy(sample->text, masked, sizeof(masked));
    samples->count++;
}
