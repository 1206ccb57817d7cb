/*
 * Masking other programs' text for display: the shape stays, and so do the technical words below. Nothing
 * tells a name, a subject or a password from an ordinary word, so every other word goes.
 *
 * Two lines are of one shape if they differ in numbers, and in how long the masked words are.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mail_samples.h"

#include <ctype.h>
#include <string.h>

#include "base/array.h"
#include "base/crc32c.h"
#include "base/text.h"

#define WORD_SIZE_MAX 20

/* The words of logs, menus and APIs, by their first letter, each between two blanks. Add none that is
 * a common name, such as "mark", "max" or "jan". */
/* NOLINTBEGIN(bugprone-suspicious-missing-comma) */
static const char *const vocabulary['z' - 'a' + 1] = {
    " a abort accept access account action active add address after alert alias all allow"
    " already amp an analysis and another answer antispam antivirus any api appliance are"
    " argument as ask at attachment attr attribute auth authentication available ",
    " bad be been before begin block body boolean bounce bundle but by byte ",
    " cache can cannot case casebook category cef certificate change check choose cipher cisco"
    " clean client close cloud cloudserviceconfig cluster clustermode code command complete"
    " confidence config configuration configure confirm connect connection contain content"
    " continue copy could count country create critical current ",
    " dane data date day dcid debug default defer delay delete deliver delivery denied"
    " deregister description destination detail detect detection device dictionaries dictionary"
    " disable disallowed disposition dkim dlp dmarc dns do does domain done drop dropped due ",
    " edit email empty enable encoding encrypt end engine enter entity entry envelope error esa"
    " every exceed exception exist exit expect expire external ",
    " fail failure false feature field file filter finish first for forbidden format found fri"
    " from ",
    " gateway generate get graymail group ",
    " has have header health host hostname http ",
    " icid id ignorecase illegal in inbound incoming index infect info instance interface"
    " interim internal invalid ip is it item its ",
    " json ",
    " key ",
    " last ldap length level license like limit line list listener local log login lost ",
    " machine mail malicious malware mapper mapping match matches maximum menu message meta"
    " method mid missing mode model module mon more msg must muster ",
    " n name negative network neutral new no none not notice now null number ",
    " object observable observe of off offset ok on only open operation or order origin out"
    " outbound outbreak outgoing ",
    " page parameter parse parsing pass password pending per perform period permission policy"
    " port positive press product prompt protocol proxy ",
    " quarantine query question queue quota ",
    " rcpt read ready reason receive receiving recipient record refuse register registration"
    " reject relation relay release remote reply reputation request require response result"
    " retention retrospective retry reverse rewrite rewritten rid role row rpc rule ",
    " sat sbrs scan scanned schedule schema scope score sdr search secure security send sender"
    " sensor sent serial server service session setting severity sha show sighting size"
    " skipped sma smtp source spam spf split ssh ssl start state status string subject success"
    " successful support suspect switch system ",
    " target term text than that the this threat threatresponseconfig thu time timeout"
    " timestamp title tlp tls to token too total track true tue type ",
    " unable unauthorized unavailable understood unexpected unit unknown unscannable update"
    " upload uri url use user using ",
    " valid validation value verdict verification verified version via viral virus ",
    " want warning was web wed were what which wholewords with without word would ",
    "",
    " y yes yet you your ",
    "",
};
/* NOLINTEND(bugprone-suspicious-missing-comma) */

/* `word` has only letters. */
static bool is_in_vocabulary(struct slice word)
{
    static const char *const endings[] = {"", "s", "d", "ed", "ing"};
    for (size_t i = 0; i < COUNT(endings); i++) {
        const size_t size = word.size - strlen(endings[i]);
        char key[WORD_SIZE_MAX + 3] = " ";
        if (!slice_ends_caseless(word, endings[i]) || size > WORD_SIZE_MAX || (i > 0 && size < 2)) {
            continue;
        }
        for (size_t at = 0; at < size; at++) {
            key[at + 1] = byte_lower(((const char *)word.data)[at]);
        }
        key[size + 1] = ' ';
        if (strstr(vocabulary[key[1] - 'a'], key) != NULL) {
            return true;
        }
    }
    return false;
}

/* Each part of "totalCount" must be known. */
static bool is_technical(const unsigned char *word, size_t size)
{
    size_t start = 0;
    for (size_t i = 0; i < size; i++) {
        if (word[i] >= 0x80 || !isalpha(word[i])) {
            return false;
        }
        if (i + 1 < size && !(islower(word[i]) && isupper(word[i + 1]))) {
            continue;
        }
        if (!is_in_vocabulary((struct slice){word + start, i + 1 - start})) {
            return false;
        }
        start = i + 1;
    }
    return true;
}

static bool is_in_word(struct slice text, size_t at)
{
    const unsigned char *bytes = text.data;
    return at < text.size && (bytes[at] >= 0x80 || isalnum(bytes[at]));
}

/* An address, a host or a path is one word, and no technical one. */
static size_t word_end(struct slice text, size_t at)
{
    while (is_in_word(text, at) ||
           (is_in_word(text, at + 1) && slice_begins_among(slice_after(text, at), "@+./\\"))) {
        at++;
    }
    return at;
}

/* The quote that is open after the byte at `at`, or zero. An apostrophe within a word is no quote. */
static char quote_after(struct slice text, size_t at, char open)
{
    const char byte = ((const char *)text.data)[at];
    if (!byte_is_among(byte, "'\"") ||
        (at > 0 && is_in_word(text, at - 1) && is_in_word(text, at + 1))) {
        return open;
    }
    if (open == '\0') {
        return byte;
    }
    return (char)(byte == open ? '\0' : open);
}

static char masked(unsigned char byte)
{
    if (byte >= 0x80 || isalpha(byte)) {
        return 'x';
    }
    return (char)(isdigit(byte) ? '0' : byte);
}

void mail_logs_mask(struct slice line, char *out)
{
    const unsigned char *bytes = line.data;
    char quote = '\0';
    size_t end = 0;
    bool is_shown = false;
    for (size_t i = 0; i < line.size; i++) {
        if (i >= end) {
            end = word_end(line, i);
            quote = quote_after(line, i, quote);
            is_shown = quote == '\0' && is_technical(bytes + i, end - i);
        }
        out[i] = (char)(is_shown ? bytes[i] : masked(bytes[i]));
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
    mail_logs_mask(slice_cut(line, MAIL_SAMPLE_SIZE - 1), masked);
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
