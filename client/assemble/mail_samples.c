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

/* The logs' own words, each between two blanks. They end a name. */
static const char log_words[] =
    " a action address alert amp an and are at attachment been by case cef connection critical "
    "dane "
    "dcid debug delivery detection dkim dlp dmarc dns domain email engine error failed file filter "
    "filters for from has have header host http icid id in info interface ip is ldap level "
    "listener "
    "log mail message mid new no not of on or outbreak policy port quarantine queue reason "
    "recipient "
    "reputation response rid rpc sbrs scan score sdr sender server session smtp spf ssl status "
    "subject "
    "system "
    "the threat tls to url user using verdict version virus warning was were with mon tue wed thu "
    "fri "
    "sat sun jan feb mar apr jun jul aug sep oct nov dec ";

/* Words that a name may follow. */
static const char name_cues[] =
    " account administrator as by entry for from login name of operator owner recipient sender "
    "subject to user username ";

/* Whether a word, without the punctuation behind it, is in one of the lists above. */
static bool is_among(const char *word, size_t size, const char *list)
{
    char key[WORD_SIZE_MAX + 3] = " ";
    while (size > 0 && !isalnum((unsigned char)word[size - 1])) {
        size--;
    }
    if (size == 0 || size > WORD_SIZE_MAX) {
        return false;
    }
    memcpy(key + 1, word, size);
    key[size + 1] = ' ';
    return strcasestr(list, key) != NULL;
}

static bool has_capital(const char *word, size_t size)
{
    size_t i = 0;
    while (i < size && !isupper((unsigned char)word[i])) {
        i++;
    }
    return i < size;
}

/* A name has a capital letter, or follows a cue. The line's first word is none if lower case follows. */
static bool may_be_name(struct slice line, size_t at, size_t size, bool *follows_cue)
{
    const char *word = (const char *)line.data + at;
    bool is_known = is_among(word, size, log_words);
    bool opens_sentence = at == 0 && (size + 1 >= line.size || word[size - 1] == ':' ||
                                      !isupper((unsigned char)word[size + 1]));
    bool is_name = !is_known && (*follows_cue || (has_capital(word, size) && !opens_sentence));
    bool is_plain = isalpha((unsigned char)word[0]) && isalpha((unsigned char)word[size - 1]);
    bool is_cue = is_among(word, size, name_cues);
    *follows_cue = is_cue || (*follows_cue && is_name && is_plain);
    return is_name && !is_cue;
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
static void mask_word(const char *word, size_t size, bool is_name, char *quote, char *out)
{
    bool telling = is_name || is_telling(word, size);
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
    bool follows_cue = false;
    size_t i = 0;
    while (i < line.size) {
        size_t size = word_size(bytes + i, line.size - i);
        bool is_name = size > 0 && may_be_name(line, i, size, &follows_cue);
        mask_word(bytes + i, size, is_name, &quote, out + i);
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
