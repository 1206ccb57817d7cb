/*
 * Lines of mail_logs that lack their end: which show it, and what they still say.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/array.h"
#include "line_cuts.h"
#include "mail_logs_parse.h"

/* Whether the first Python string of the text lacks its second quote. `label` stands in front of that string. */
static bool ends_in_string(struct slice text, const char *label)
{
    struct slice before;
    if (!scan_until(&text, label, &before)) {
        return false;
    }
    text = slice_strip(text, ": u", "");
    if (!slice_begins_among(text, "'\"")) {
        return false;
    }
    const char *bytes = text.data;
    size_t at = 1;
    while (at < text.size && bytes[at] != bytes[0]) {
        at += bytes[at] == '\\' ? 2 : 1;
    }
    return at >= text.size;
}

static bool ends_between(struct slice text, const char *opening, const char *closing)
{
    struct slice before;
    return scan_until(&text, opening, &before) && !slice_has(text, closing);
}

/* Take the text up to its link off, and return that link, without a quote in front. Empty if there is none. */
static struct slice take_link(struct slice *text)
{
    struct slice word;
    while (scan_word(text, &word)) {
        if ((slice_is(word, "URL") || slice_is(word, "URL:")) && scan_word(text, &word)) {
            (void)(slice_skip(&word, "u'") || slice_skip(&word, "'"));
            return word;
        }
    }
    return (struct slice){0};
}

/* "URL http://x", and at most a part of the words in front of its rating. */
static bool ends_before_rating(struct slice text)
{
    static const char *const ratings[] = {"has reputation -", "has category", "matched category",
                                          "has been expanded to"};
    const struct slice link = take_link(&text);
    bool is_part = false;
    for (size_t i = 0; i < COUNT(ratings); i++) {
        is_part |= slice_equal(text, slice_cut(slice_of(ratings[i]), text.size));
    }
    return is_part && (slice_has(link, ".") || slice_has(link, "://")) &&
           !slice_ends_among(slice_strip(link, "", ".,"), "'\"");
}

/* Lists of logged headers, of recipients and their numbers, and of the lines of a server's answer. */
static bool ends_in_list(struct slice text, enum mail_event_kind kind)
{
    const bool has_lists = kind == MAIL_DELIVERED || kind == MAIL_DELIVERY_START ||
                           kind == MAIL_BOUNCED || kind == MAIL_DELAYED || kind == MAIL_ALIAS;
    return has_lists && (ends_between(text, " [(", ")]") || ends_between(text, " [", "]") ||
                         ends_between(text, ", ['", "]"));
}

bool mail_text_is_open(struct slice text, const struct mail_event *event)
{
    const enum mail_event_kind kind = event->kind;
    if (!event->has_mid && kind != MAIL_UNKNOWN) {
        return false;
    }
    if (kind == MAIL_SUBJECT) {
        return ends_in_string(text, " Subject");
    }
    if (kind == MAIL_MESSAGE_ID) {
        return ends_in_string(text, " Message-ID");
    }
    if (kind == MAIL_RESPONSE) {
        return ends_in_string(text, " Response");
    }
    if (kind == MAIL_ATTACHMENT) {
        return ends_in_string(text, " attachment") ||
               (!slice_ends_among(text, "'\"") && ends_before_rating(text));
    }
    if (kind == MAIL_URL && slice_has(text, " rewritten URL")) {
        return ends_in_string(text, " rewritten URL");
    }
    if (kind == MAIL_URL || kind == MAIL_UNKNOWN) {
        return (event->has_mid && ends_before_rating(text)) || ends_between(text, " to RID [", "]");
    }
    return ends_in_list(text, kind);
}

/* The MID of a line such as "Message done DCID 7 MID 9 to RID [0, 1", of which nothing else is understood. */
static bool find_mid(struct slice text, uint64_t *out)
{
    struct slice before;
    return scan_until(&text, "MID ", &before) && mail_scan_id(&text, "", out) && *out != 0 &&
           slice_begins(text, "to RID [");
}

struct mail_event mail_event_parse_cut(struct slice text)
{
    const struct slice kept =
        scan_trim(slice_part(text, 0, text.size - slice_after_last(text, ' ').size));
    struct mail_event event = mail_event_parse(kept);
    struct slice rest = text;
    const struct slice link = take_link(&rest);
    event.is_cut = true;
    event.is_unclear = false;
    if (!event.has_mid && event.kind == MAIL_UNKNOWN) {
        event.has_mid = find_mid(text, &event.mid);
    }
    const enum mail_event_kind kind = event.kind;
    const bool is_vague = kind == MAIL_UNKNOWN || kind == MAIL_NOTE || kind == MAIL_MESSAGE_ID ||
                          kind == MAIL_ATTACHMENT || kind == MAIL_RESPONSE;
    /* What a link's rating was going to be, its first words do not say. */
    if (kind == MAIL_URL && ends_before_rating(kept)) {
        event.more = (struct slice){0};
    }
    if (!event.has_mid || !is_vague) {
        return event;
    }
    /* The message learns that a line was cut, and of a link as much as is certain. */
    event = (struct mail_event){.kind = MAIL_DOMAINS,
                                .mid = event.mid,
                                .has_mid = true,
                                .flag = true,
                                .by_scanner = event.by_scanner,
                                .is_cut = true};
    if (kind == MAIL_MESSAGE_ID || kind == MAIL_RESPONSE) {
        return event;
    }
    if (rest.size > 0 && slice_has(link, "://")) {
        event.kind = MAIL_URL;
        event.text = link;
    } else {
        event.text = line_cut_host(link);
    }
    return event;
}
