/*
 * What the AMP and anti-virus engines say of files, in mail_logs and in logs of their own.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <ctype.h>
#include <string.h>

#include "base/array.h"
#include "mail_logs_parse.h"
#include "protocol/record.h"
#include "text_scan.h"

/* The value of "key = value", spelt with or without blanks around the sign, up to the next key
 * that lines of this engine have. A quoted name ends at its quote. An empty key was taken off
 * already. */
static bool find_value(struct slice text, const char *key, struct slice *out)
{
    struct slice before;
    if (key[0] != '\0' && !scan_until(&text, key, &before)) {
        return false;
    }
    scan_blanks(&text);
    if (!slice_skip(&text, "=") && !slice_skip(&text, ":")) {
        return false;
    }
    scan_blanks(&text);
    *out = text;
    return text.size > 0;
}

/* The text from the first or the last pair with this key on; empty if there is none. */
static struct slice from_key(struct slice text, const char *key, bool is_last)
{
    struct slice found = {0};
    struct slice rest = text;
    struct slice unused;
    while ((is_last || found.size == 0) && scan_until(&rest, key, &unused)) {
        if (find_value(rest, "", &unused)) {
            found = slice_after(text, text.size - rest.size - strlen(key));
        }
    }
    return found;
}

/* The text from the pair with the file's name on. */
static struct slice from_name(struct slice text)
{
    static const char *const keys[] = {"File Name", "FileName", "file name", "File name"};
    struct slice first = {0};
    for (size_t i = 0; i < COUNT(keys); i++) {
        const struct slice pair = from_key(text, keys[i], false);
        first = pair.size > first.size ? pair : first;
    }
    return first;
}

/* A name may hold commas and quotes, so it ends where the next key begins. */
static struct slice file_name(struct slice text)
{
    static const char *const ends[] = {", MID",         ", File Size", ", File Type",
                                       ", Disposition", ", SHA256",    ", sha256",
                                       ", Submit",      ", Timestamp", ", Verdict"};
    const struct slice pair = from_name(text);
    struct slice value;
    if (!find_value(slice_after(pair, slice_before_any(pair, "=:").size), "", &value)) {
        return (struct slice){0};
    }
    for (size_t i = 0; i < COUNT(ends); i++) {
        struct slice at = value;
        struct slice before;
        value = scan_until(&at, ends[i], &before) ? before : value;
    }
    struct slice quoted;
    struct slice at = value;
    return scan_quoted(&at, &quoted) ? quoted : scan_trim(value);
}

/* The 64 digits behind the first "sha256 =", "SHA256:" or "SHA256[". A later one may be a part of the
 * file's name. */
static struct slice file_digest(struct slice text)
{
    static const char *const keys[] = {"sha256", "SHA256", "SHA-256"};
    struct slice first = {0};
    for (size_t i = 0; i < COUNT(keys); i++) {
        struct slice at = text;
        struct slice before;
        first = scan_until(&at, keys[i], &before) && at.size > first.size ? at : first;
    }
    while (first.size > 0 && strchr(" =:['", *(const char *)first.data) != NULL) {
        first = (struct slice){.data = (const char *)first.data + 1, .size = first.size - 1};
    }
    return first.size >= 64 ? (struct slice){.data = first.data, .size = 64} : (struct slice){0};
}

/*
 * The pairs behind a file's name. The sender chooses the name, and must not be able to state another message, verdict
 * or digest in it. So they begin at the last key that is sure to be the engine's: the MID or, in a line that has the
 * MID in front, the digest. A name in quotes ends at the last quote before that.
 */
static struct slice pairs_behind(struct slice name, bool follows_mid)
{
    struct slice pairs = from_key(name, follows_mid ? "sha256" : "MID", true);
    const struct slice upper = from_key(name, "SHA256", true);
    if (follows_mid && upper.size > 0 && (pairs.size == 0 || upper.size < pairs.size)) {
        pairs = upper;
    }
    const struct slice value =
        slice_strip(slice_after_first(slice_part(name, 0, name.size - pairs.size), '='), " ", "");
    if (slice_begins_among(value, "'\"")) {
        pairs.size += slice_after_last(slice_after(value, 1), *(const char *)value.data).size;
    }
    return slice_after(name, name.size - pairs.size);
}

static struct slice word_of(struct slice text, const char *key)
{
    struct slice value;
    struct slice before;
    if (!find_value(text, key, &value)) {
        return (struct slice){0};
    }
    return scan_trim(scan_until(&value, ",", &before) ? before : value);
}

bool mail_verdict_is_unclear(struct slice verdict, struct slice result)
{
    static const char *const words[] = {
        "NEGATIVE",      "SPAM NEGATIVE", "VERDICT NEGATIVE", "CLEAN",
        "UNKNOWN",       "FILE UNKNOWN",  "VERDICT UNKNOWN",  "SKIPPED",
        "NOT_EVALUATED", "FA_PENDING",    "LOWRISK",          "LOW RISK",
        "LOW_RISK",      "LIMIT",         "UNSCANNABLE",      "ENCRYPTED",
        "REPAIRED",      "ERROR",         "TIMED OUT"};
    const unsigned char *bytes = result.data;
    for (size_t i = 0; i < COUNT(words); i++) {
        /* A line may be cut in the middle of the word. */
        const struct slice word = slice_cut(slice_of(words[i]), result.size);
        if (slice_compare_caseless(slice_cut(result, word.size), word) == 0 &&
            (result.size <= word.size || !isalpha(bytes[word.size]))) {
            return false;
        }
    }
    return record_verdict_class(verdict) == NULL;
}

bool mail_file_aside_parse(struct slice rest, struct mail_event *out)
{
    (void)rest;
    out->kind = MAIL_ASIDE;
    out->by_scanner = true;
    return true;
}

static void read_verdict(struct slice sentence, struct slice pairs, struct mail_event *out)
{
    const struct slice threat = word_of(pairs, "Malware");
    out->third = word_of(pairs, "Disposition");
    out->fourth = slice_is(threat, "None") ? (struct slice){0} : threat;
    if (out->third.size > 0) {
        out->is_unclear = mail_verdict_is_unclear(out->third, out->third);
    } else if (slice_has_caseless(sentence, "is marked as malicious")) {
        out->third = slice_of("MALICIOUS");
    } else if (slice_has(pairs, "Unscannable ")) {
        out->third = slice_of("UNSCANNABLE");
        out->fourth = word_of(pairs, "Unscannable Reason");
    } else {
        out->is_unclear = slice_has_caseless(sentence, "malicious");
    }
}

bool mail_file_parse(struct slice rest, struct mail_event *out)
{
    /* Other lines quote what a stranger wrote, and that may look like pairs. */
    const struct slice sentence = slice_before_any(rest, "=<'\"");
    if (!slice_begins(slice_after(rest, sentence.size), "=") || from_name(sentence).size > 0 ||
        !scan_mentions_any(sentence, (const char *[]){"file", "attachment", "sha256", NULL})) {
        return false;
    }
    const struct slice name = from_name(rest);
    const struct slice front = slice_part(rest, 0, rest.size - name.size);
    const struct slice early = from_key(front, "MID", false);
    const struct slice late = name.size > 0 ? pairs_behind(name, early.size > 0) : front;
    struct slice mid = word_of(early.size > 0 ? early : late, "MID");
    if (!scan_number(&mid, RECORD_NUMBER_MAX, &out->mid)) {
        return false;
    }
    out->has_mid = true;
    out->by_scanner = true;
    out->kind = MAIL_FILE;
    out->text = file_name(name);
    out->is_inner_file = slice_has(front, "Extracted");
    /* In the line of an extracted file, the digest in front is the archive's. */
    const bool is_in_front = file_digest(front).size > 0 && !out->is_inner_file;
    out->more = file_digest(is_in_front ? front : late);
    read_verdict(sentence, slice_has(front, "Disposition") ? front : late, out);
    return out->text.size > 0 || out->more.size > 0 || out->third.size > 0;
}

/* All that follows the last "key:". An earlier one may be a part of a file's name. */
static struct slice after_last(struct slice text, const char *key)
{
    struct slice last = {0};
    struct slice value;
    struct slice before;
    while (scan_until(&text, key, &before)) {
        last = find_value(text, "", &value) ? value : last;
    }
    return last;
}

/* A text in brackets or quotes, or up to a comma or a blank. */
static struct slice first_value(struct slice text)
{
    struct slice value;
    if (slice_skip(&text, "[")) {
        return scan_until(&text, "]", &value) ? value : text;
    }
    struct slice at = text;
    text = scan_until(&at, ",", &value) ? value : text;
    if (!scan_quoted(&text, &value) && !scan_word(&text, &value)) {
        return (struct slice){0};
    }
    value.size -= value.size > 0 && ((const char *)value.data)[value.size - 1] == '.';
    return value;
}

static struct slice threat_name(struct slice text)
{
    static const char *const keys[] = {"Spyname", "SpyName", "Spy Name", "spyname", "Malware"};
    struct slice name = {0};
    for (size_t i = 0; name.size == 0 && i < COUNT(keys); i++) {
        name = first_value(after_last(text, keys[i]));
    }
    return slice_is(name, "None") ? (struct slice){0} : name;
}

/* Whether the text begins with one of AMP's words for a file that is not malicious. */
static bool is_harmless(struct slice result)
{
    static const char *const words[] = {"CLEAN",           "UNKNOWN", "FILE UNKNOWN",
                                        "VERDICT UNKNOWN", "LOWRISK", "LOW RISK"};
    for (size_t i = 0; i < COUNT(words); i++) {
        if (slice_is_caseless(slice_cut(result, strlen(words[i])), words[i])) {
            return true;
        }
    }
    return false;
}

/* A retrospective verdict replaces the file's earlier one. A file analysis is an event only if it condemns
 * the file, which it writes as disposition 3: a sandbox that finds nothing withdraws nothing. */
static bool parse_late_verdict(struct slice rest, bool is_retrospective, struct mail_event *out)
{
    struct slice after_verdict = after_last(rest, "Verdict");
    struct slice result = after_last(rest, "Disposition");
    if (result.size == 0 || (after_verdict.size > 0 && after_verdict.size < result.size)) {
        result = after_verdict;
    }
    struct slice verdict = first_value(result);
    (void)mail_file_aside_parse(rest, out);
    out->flag = is_retrospective && is_harmless(result);
    if (out->flag || slice_is_caseless(verdict, "MALICIOUS") ||
        slice_is_caseless(verdict, "MALWARE") || slice_is(verdict, "3")) {
        out->kind = MAIL_FILE_VERDICT;
        out->text = file_name(rest);
        out->more = file_digest(rest);
        out->third = slice_of(is_retrospective ? "(retrospective verdict)" : "(file analysis)");
        out->fourth = threat_name(out->text.size > 0 ? result : rest);
    } else {
        out->is_unclear = is_retrospective && mail_verdict_is_unclear(result, result);
    }
    return true;
}

/* "verdict received. SHA256: 0a..., Timestamp: 1.2, Verdict: MALICIOUS, Spyname: W32.A" */
bool mail_retrospective_parse(struct slice rest, struct mail_event *out)
{
    return parse_late_verdict(rest, true, out);
}

/* "complete. SHA256: 0a..., ... Disposition: 3 Score: 100, ... Spyname:[W32.A]" */
bool mail_analysis_parse(struct slice rest, struct mail_event *out)
{
    return slice_begins(rest, "complete") || slice_begins(rest, "Complete")
               ? parse_late_verdict(rest, false, out)
               : mail_file_aside_parse(rest, out);
}

/* "antivirus - MID 5 0 - Virus 'Troj/X' 'body.scan/a.zip/b.exe' 1 0", "antivirus - MID 5 - Result 'CLEAN' ()" */
bool mail_antivirus_parse(struct slice rest, struct mail_event *out)
{
    struct slice part;
    scan_blanks(&rest);
    if (!mail_scan_id(&rest, "antivirus - MID ", &out->mid) || !scan_until(&rest, "- ", &part)) {
        return false;
    }
    out->has_mid = true;
    out->by_scanner = true;
    out->kind = slice_begins(rest, "Result 'CLEAN'") ? MAIL_NOTE : MAIL_FILE;
    if (slice_skip(&rest, "Virus '") && scan_until(&rest, "' ", &out->fourth)) {
        out->third = slice_of("antivirus positive");
        out->text = mail_scan_said(rest);
        (void)slice_skip(&out->text, "body.scan/");
    } else {
        out->third =
            slice_of(slice_begins(rest, "Result 'VIRAL'") ? "antivirus positive" : "antivirus");
        out->fourth = scan_until(&rest, " 'body.scan", &part) ? part : rest;
        rest = out->fourth;
        (void)slice_skip(&rest, "Result '");
        out->is_unclear = mail_verdict_is_unclear(out->third, rest);
    }
    return true;
}
