/*
 * What verdicts mean: the words of several engines and releases, in one word each.
 *
 * Verdicts quote links, addresses and file names, which a sender chooses. So a verdict is matched from its
 * beginning, and never searched for a word.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/record_verdict.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"

/* The first row that fits counts. */
static const struct {
    /* In any letter case. "*" is the rest of a word, and "#" a score from -6 to -10: the range
     * that appliances call malicious. */
    const char *begins;
    const char *class;
} rows[] = {
    {"antivirus positive", "virus"},
    {"antivirus repaired", "virus"},
    {"anti-virus: POSITIVE", "virus"},
    {"anti-virus: REPAIRED", "virus"},
    {"antivirus unscannable", "unscanned"},
    {"antivirus encrypted", "unscanned"},
    {"anti-virus: UNSCANNABLE", "unscanned"},
    {"anti-virus: ENCRYPTED", "unscanned"},
    {"AMP: UNSCANNABLE", "unscanned"},
    {"AMP file reputation verdict : UNSCANNABLE", "unscanned"},
    {"not scanned", "unscanned"},
    {"not completely scanned", "unscanned"},
    {RECORD_VERDICT_UNCLEAR, "unclear"},
    {"anti-spam: POSITIVE", "spam"},
    {"anti-spam: SUSPECT", "suspect"},
    {"Brightmail positive", "spam"},
    {"graymail: POSITIVE", "marketing"},
    {"GRAYMAIL positive", "marketing"},
    {"marketing", "marketing"},
    {"MALICIOUS", "malware"},
    {"AMP: MALICIOUS", "malware"},
    {"AMP file reputation verdict : MALICIOUS", "malware"},
    {"AMP file reputation verdict : MALWARE", "malware"},
    {"decision BLOCK_AMW", "malware"},
    {"decision BLOCK_AMP", "malware"},
    {"decision MONITOR_AMW", "malware"},
    {"category", NULL},
    {"site reputation phish", "phishing"},
    {"site reputation", "link"},
    {"Threat feeds source * detected malicious", "malware"},
    {"outbreak filter: POSITIVE", "outbreak"},
    {"Outbreak Filters: verdict positive", "outbreak"},
    {"Threat Level=0", NULL},
    {"Threat Level=* Category=Phish", "phishing"},
    {"Threat Level=", "outbreak"},
    {"Virus Threat Level=0", NULL},
    {"Virus Threat Level=", "outbreak"},
    {"Forged Email Detection", "forged"},
    {"SDR: Consolidated Sender Threat Level: * Threat Category: Phishing", "phishing"},
    {"SDR: Consolidated Sender Reputation: * Threat Category: Phishing", "phishing"},
    {"SDR: Consolidated Sender Threat Level: Untrusted", "sender"},
    {"SDR: Consolidated Sender Threat Level: Questionable", "sender"},
    {"SDR: Consolidated Sender Reputation: Awful", "sender"},
    {"SDR: Consolidated Sender Reputation: Poor", "sender"},
    {"DLP: VIOLATION", "dlp"},
    {"DLP violation", "dlp"},
    {"DKIM: fail", "dkim"},
    {"DKIM: permfail", "dkim"},
    {"DKIM: hardfail", "dkim"},
    {"DMARC: fail", "dmarc"},
    {"DMARC: reject", "dmarc"},
    {"DMARC: Verification failed", "dmarc"},
    {"DMARC: Message from domain * DMARC fail", "dmarc"},
    {"SPF: * identity * Fail", "spf"},
    {"SPF: * identity * SoftFail", "spf"},
    {"SPF: Fail", "spf"},
    {"SPF: SoftFail", "spf"},
    {"URL * has category Phishing", "phishing"},
    {"URL * has category Malware", "link"},
    {"URL * has category Malicious", "link"},
    {"URL * has reputation #", "link"},
    {"URL: * , URL reputation: #", "link"},
    {"URL: * , URL category: Phishing", "phishing"},
    {"URL", NULL}, /* Not the name of an engine, as the first word is below. */
    {"* spam positive", "spam"},
    {"* spam suspect", "suspect"},
    {"* marketing", "marketing"},
    {"* bulk", "marketing"},
    {"* social_mail", "marketing"},
    {"CASE social", "marketing"},
    {"* VIRAL", "virus"},
    {"* REPAIRED", "virus"},
    {"* UNSCANNABLE", "unscanned"},
    {"* ENCRYPTED", "unscanned"},
};

/* Blanks in quotes do not end a word. */
static const char *skip_word(const char *at, const char *end)
{
    const char *quote =
        *at == '\'' || *at == '"' ? memchr(at + 1, *at, (size_t)(end - at - 1)) : NULL;
    at = quote != NULL ? quote : at;
    const char *blank = memchr(at, ' ', (size_t)(end - at));
    return blank != NULL ? blank : end;
}

static bool is_malicious_score(const char *at, const char *end)
{
    return end - at >= 2 && at[0] == '-' &&
           ((at[1] >= '6' && at[1] <= '9') || (end - at >= 3 && at[1] == '1' && at[2] == '0'));
}

static bool fits(const char *at, const char *end, const char *pattern)
{
    for (; *pattern != '\0'; pattern++) {
        if (*pattern == '#') {
            return is_malicious_score(at, end);
        }
        if (at == end ||
            (*pattern != *at && *pattern != '*' && byte_lower(*pattern) != byte_lower(*at))) {
            return false;
        }
        at = *pattern == '*' ? skip_word(at, end) : at + 1;
    }
    return true;
}

/* Many rows begin alike, so the last letter before any "*" or "#" is compared first. The pattern
 * must not begin with those. */
static ALWAYS_INLINE bool fits_row(const char *at, const char *end, const char *pattern)
{
    const size_t size = strcspn(pattern, "*#");
    if (at == end || byte_lower(*pattern) != byte_lower(*at) || size > (size_t)(end - at) ||
        byte_lower(pattern[size - 1]) != byte_lower(at[size - 1])) {
        return false;
    }
    /* Logs mostly have the row's own letter case. */
    const size_t same = memcmp(at, pattern, size) == 0 ? size : 0;
    return fits(at + same, end, pattern + same);
}

const char *record_verdict_class(struct slice verdict)
{
    if (verdict.size == 0) {
        return NULL;
    }
    const char *at = verdict.data;
    const char *end = at + verdict.size;
    const char *after_word = skip_word(at, end);
    /* Unrolled, those letters of each row are constants. This runs several times for each verdict. */
#pragma GCC unroll 128
    for (size_t i = 0; i < COUNT(rows); i++) {
        const char *begins = rows[i].begins;
        if (*begins == '*' ? fits_row(after_word, end, begins + 1) : fits_row(at, end, begins)) {
            return rows[i].class;
        }
    }
    return NULL;
}

/* A verdict that begins with RECORD_VERDICT_LATEST. Its times sort as text. */
struct file_statement {
    enum file_state state;
    struct slice time;
    struct slice sha256;
};

static struct file_statement read_statement(struct slice verdict)
{
    if (!slice_skip(&verdict, RECORD_VERDICT_LATEST)) {
        return (struct file_statement){0};
    }
    const struct slice time = slice_take_until(&verdict, "Z");
    if (slice_skip(&verdict, RECORD_VERDICT_CLEAN)) {
        return (struct file_statement){FILE_STATE_CLEAN, time, verdict};
    }
    return slice_skip(&verdict, RECORD_VERDICT_MALICIOUS)
               ? (struct file_statement){FILE_STATE_MALICIOUS, time, verdict}
               : (struct file_statement){0};
}

static struct file_statement find_newest(const struct message_record *record, struct slice sha256)
{
    struct file_statement newest = {0};
    for (size_t i = 0; i < record->verdicts.count; i++) {
        const struct file_statement one = read_statement(record->verdicts.items[i]);
        if (one.state == FILE_STATE_NONE || !slice_equal(one.sha256, sha256)) {
            continue;
        }
        const int order =
            newest.state == FILE_STATE_NONE ? 1 : slice_compare(one.time, newest.time);
        if (order > 0 || (order == 0 && one.state == FILE_STATE_MALICIOUS)) {
            newest = one;
        }
    }
    return newest;
}

enum file_state record_file_state(const struct message_record *record, struct slice sha256)
{
    return find_newest(record, sha256).state;
}

struct slice record_file_state_time(const struct message_record *record, struct slice sha256)
{
    return find_newest(record, sha256).time;
}

bool record_has_withdrawal(const struct message_record *record)
{
    bool has = false;
    for (size_t i = 0; !has && i < record->verdicts.count; i++) {
        has = read_statement(record->verdicts.items[i]).state == FILE_STATE_CLEAN;
    }
    return has;
}

bool record_is_or_was_threat(const struct message_record *record)
{
    return record_is_threat(record) || record_has_withdrawal(record) ||
           (record->judgements.count > 0 && record->judgements.items->revokes);
}

/* A full list may have lost a verdict that calls a file malicious again. */
static bool are_files_clean(const struct message_record *record)
{
    bool has_any = false;
    for (size_t i = 0; i < record->verdicts.count; i++) {
        const struct file_statement one = read_statement(record->verdicts.items[i]);
        if (one.state != FILE_STATE_NONE &&
            record_file_state(record, one.sha256) != FILE_STATE_CLEAN) {
            return false;
        }
        has_any |= one.state != FILE_STATE_NONE;
    }
    return has_any && record->verdicts.count < MESSAGE_VERDICTS_MAX;
}

/* Whether the message's own scan tells which file it has convicted. */
static bool names_scanned_file(const struct message_record *record)
{
    bool names = record->attachments.count == 1 && !record->cut;
    for (size_t i = 0; !names && i < record->verdicts.count; i++) {
        const struct slice verdict = record->verdicts.items[i];
        names = slice_begins(verdict, "MALICIOUS" RECORD_VERDICT_FILE_BEGIN) &&
                !slice_has(verdict, ",") && !slice_ends(verdict, "(file analysis)");
    }
    return names;
}

/* For a verdict of the class "malware". */
static bool is_withdrawn(const struct message_record *record, struct slice verdict)
{
    if (!are_files_clean(record) || slice_begins_caseless(verdict, "Threat feeds")) {
        return false;
    }
    if (slice_ends(verdict, "(retrospective verdict)") || slice_ends(verdict, "(file analysis)")) {
        return true;
    }
    (void)slice_take_until(&verdict, RECORD_VERDICT_FILE_BEGIN);
    return verdict.size > 0
               ? record_file_state(record, slice_before_any(verdict, ",)")) == FILE_STATE_CLEAN
               : names_scanned_file(record);
}

const char *record_finding(const struct message_record *record, size_t index)
{
    const struct slice verdict = record->verdicts.items[index];
    const char *finding = record_verdict_class(verdict);
    return finding != NULL && strcmp(finding, "malware") == 0 && is_withdrawn(record, verdict)
               ? NULL
               : finding;
}

/* It is the class of the next row that fits. */
const char *record_verdict_second_class(struct slice verdict)
{
    if (!slice_begins_caseless(verdict, "SDR: Consolidated") &&
        !slice_begins_caseless(verdict, "Threat Level=")) {
        return NULL;
    }
    const char *end = (const char *)verdict.data + verdict.size;
    bool is_phishing = false;
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (!fits(verdict.data, end, rows[i].begins)) {
            continue;
        }
        if (!slice_is(slice_of(rows[i].class), "phishing")) {
            return is_phishing ? rows[i].class : NULL;
        }
        is_phishing = true;
    }
    return NULL;
}

bool record_verdict_is_class(struct slice word)
{
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (rows[i].class != NULL && slice_equal(word, slice_of(rows[i].class))) {
            return true;
        }
    }
    return false;
}

enum verdict_blank record_verdict_blank(struct slice verdict)
{
    struct slice rest = slice_strip(verdict, "", " \t");
    if (slice_is_caseless(rest, "antivirus negative") ||
        slice_is_caseless(rest, "anti-virus: negative")) {
        return VERDICT_NO_VIRUS;
    }
    if (slice_is_caseless(rest, "anti-spam: negative") ||
        slice_is_caseless(rest, "Brightmail negative") ||
        slice_is_caseless(slice_after_first(rest, ' '), "spam negative")) {
        return VERDICT_NO_SPAM;
    }
    (void)(slice_skip(&rest, "AMP: ") || slice_skip(&rest, "AMP file reputation verdict : ") ||
           slice_skip(&rest, "AMP file reputation verdict: "));
    (void)(slice_skip(&rest, "FILE ") || slice_skip(&rest, "VERDICT "));
    return slice_is(slice_before_any(rest, " (,.:;"), "UNKNOWN") ? VERDICT_UNKNOWN_FILE
                                                                 : VERDICT_OTHER;
}

struct slice record_verdict_from_domain(struct slice verdict)
{
    const struct slice prefix = slice_of("DMARC: Message from domain ");
    if (verdict.size <= prefix.size || memcmp(verdict.data, prefix.data, prefix.size) != 0) {
        return (struct slice){0};
    }
    const char *domain = (const char *)verdict.data + prefix.size;
    const char *comma = memchr(domain, ',', verdict.size - prefix.size);
    return (struct slice){.data = domain, .size = comma == NULL ? 0 : (size_t)(comma - domain)};
}

struct slice record_logged_from_domain(const struct message_record *record)
{
    struct slice domain = record->from_domain;
    for (size_t i = 0; domain.size == 0 && i < record->verdicts.count; i++) {
        domain = record_verdict_from_domain(record->verdicts.items[i]);
    }
    return domain;
}

bool record_verdicts_have(const struct slice *verdicts, size_t count, const char *finding)
{
    for (size_t i = 0; i < count; i++) {
        if (slice_equal(slice_of(record_verdict_class(verdicts[i])), slice_of(finding))) {
            return true;
        }
    }
    return false;
}

/* False if only a part of the text fits. */
static bool append(char room[MESSAGE_TEXT_SIZE_MAX], size_t *size, struct slice text)
{
    struct slice part = slice_cut(text, MESSAGE_TEXT_SIZE_MAX - *size);
    memcpy(room + *size, text.data, part.size);
    *size += part.size;
    return part.size == text.size;
}

static bool append_word(char room[MESSAGE_TEXT_SIZE_MAX], size_t *size, struct slice word)
{
    if (word.size <= RECORD_VERDICT_WORD_SIZE_MAX) {
        return append(room, size, word);
    }
    const char *first = word.data;
    struct slice head = slice_cut(word, RECORD_VERDICT_WORD_SIZE_MAX);
    bool in_quotes =
        (*first == '\'' || *first == '"') && memrchr(first, *first, head.size) == first;
    return append(room, size, head) && append(room, size, slice_of("...")) &&
           append(room, size, (struct slice){first, in_quotes ? 1 : 0});
}

struct slice record_verdict_shorten(struct slice verdict, char room[MESSAGE_TEXT_SIZE_MAX])
{
    const char *at = verdict.data;
    const char *end = at + verdict.size;
    size_t size = 0;
    for (bool has_room = true; has_room && at < end;) {
        const char *next = *at == ' ' ? at + 1 : skip_word(at, end);
        const struct slice word = {at, (size_t)(next - at)};
        has_room = next == end ? append(room, &size, word) : append_word(room, &size, word);
        at = next;
    }
    return (struct slice){room, size};
}
