/*
 * What a mail_logs line says about a link, or about another indicator that a threat feed lists.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "mail_logs_parse.h"
#include "text_scan.h"

#define SHA256_DIGITS 64

/* Take a word off the front, out of the quotes that some lines put around it. */
static bool scan_link(struct slice *rest, struct slice *out)
{
    struct slice word;
    if (!scan_word(rest, &word)) {
        return false;
    }
    struct slice at = word;
    (void)slice_skip(&at, "u");
    if (!scan_quoted(&at, out)) {
        *out = word;
    }
    return true;
}

static bool begins_with_verdict(struct slice rest)
{
    return slice_begins(rest, "has ") || slice_begins(rest, "matched category ");
}

/* "URL http://x has reputation 0.0 matched Condition: URL Reputation Rule", "URL www.x  matched category
 * News Condition: URL Category Rule", or, in the details of message tracking,
 * "URL: http://x/ , URL reputation: -6.8, Condition: ...". */
bool mail_link_parse(struct slice whole, struct mail_event *out)
{
    static const char *const known[] = {"has reputation", "has category", "matched category",
                                        ", URL ", NULL};
    static const char *const ratings[] = {"reputation", "category", NULL};
    struct slice rest = whole;
    slice_skip(&rest, "URL");
    slice_skip(&rest, ":");
    scan_blanks(&rest);
    out->kind = MAIL_URL;
    out->more = whole;
    if (!scan_link(&rest, &out->text)) {
        return false;
    }
    out->is_unclear = !scan_mentions_any(rest, known) && scan_mentions_any(rest, ratings);
    return slice_has(out->text, "://") || begins_with_verdict(rest) || slice_begins(rest, ", URL ");
}

/* "Attachment a.pdf URL http://x has reputation -8.8 ...". The sender chooses the file's name, so
 * the last link counts. */
bool mail_link_in_file_parse(struct slice whole, struct mail_event *out)
{
    struct slice verdict = {0};
    struct slice word;
    while (scan_until(&whole, " URL", &word)) {
        struct slice at = whole;
        (void)slice_skip(&at, ":");
        if (slice_skip(&at, " ") && scan_word(&at, &word) && begins_with_verdict(at)) {
            verdict = (struct slice){(const char *)whole.data - 3, whole.size + 3};
        }
    }
    return verdict.size > 0 && mail_link_parse(verdict, out);
}

/* "Threat feeds source 'S' detected malicious URL: 'http://x'. Action: ...". A domain or a digest
 * may stand in the place of the URL. */
bool mail_threat_feed_parse(struct slice whole, struct mail_event *out)
{
    struct slice rest = whole;
    struct slice word;
    out->kind = MAIL_URL;
    out->more = whole;
    if (!scan_until(&rest, " detected ", &word)) {
        out->is_unclear = slice_has(whole, " malicious ");
        return true;
    }
    static const char *const labels[] = {"URL", "domain", "host", "IP", "address", NULL};
    for (struct slice label = {0}; scan_link(&rest, &word); label = word) {
        while (word.size > 0 && strchr(".,", ((const char *)word.data)[word.size - 1]) != NULL) {
            word.size--;
        }
        bool has_dot = slice_has(word, ".");
        if (slice_has(word, "://") ||
            (has_dot ? scan_mentions_any(label, labels) : word.size == SHA256_DIGITS)) {
            out->text = word;
            break;
        }
    }
    return true;
}

/* "http://short has been expanded to http://long", behind "having URL: " */
bool mail_link_expanded_parse(struct slice rest, struct mail_event *out)
{
    struct slice before;
    out->kind = MAIL_URL;
    if (!scan_link(&rest, &out->text)) {
        return false;
    }
    if (scan_until(&rest, "expanded to ", &before)) {
        (void)scan_link(&rest, &out->third);
    }
    return true;
}

/* "u'http://x'", behind "rewritten URL": the outbreak filter redirected this link. */
bool mail_link_rewritten_parse(struct slice rest, struct mail_event *out)
{
    (void)slice_skip(&rest, ":");
    scan_blanks(&rest);
    out->kind = MAIL_URL;
    return scan_link(&rest, &out->text);
}
