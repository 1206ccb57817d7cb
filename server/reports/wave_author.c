/*
 * Comparing the From and Reply-To headers of two messages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "wave_author.h"

#include <ctype.h>

#include "protocol/header_address.h"

/* Each part can be empty. */
struct author {
    struct slice name;
    struct slice address;
    struct slice domain;
};

/* "Ann <ann@example.com>", "ann@example.com (Ann)", the address alone, or its domain. */
static struct author parse_header(struct slice header)
{
    struct slice name = header_name(header);
    const struct slice address = header_address(header);
    const struct slice inner = header_in_brackets(header);
    const char *comment = inner.size > 0 ? memchr(inner.data, '(', inner.size) : NULL;
    if (comment != NULL) {
        name = (struct slice){comment, inner.size - (size_t)(comment - (const char *)inner.data)};
    }
    const struct slice domain = record_address_domain(address);
    return domain.size > 0 ? (struct author){name, address, domain}
                           : (struct author){.name = name, .domain = address};
}

/* In lower case, and without what folding and quoting add. */
static struct slice squeeze(struct slice text, char out[WAVE_TEXT_SIZE_MAX])
{
    const unsigned char *bytes = text.data;
    size_t size = 0;
    for (size_t i = 0; i < text.size && size < WAVE_TEXT_SIZE_MAX; i++) {
        if (bytes[i] > ' ' && strchr("\"\\()", bytes[i]) == NULL) {
            out[size++] = (char)tolower(bytes[i]);
        }
    }
    return (struct slice){out, size};
}

static bool differs(struct slice logged, struct slice reported)
{
    char buffers[2][WAVE_TEXT_SIZE_MAX];
    logged = squeeze(logged, buffers[0]);
    return logged.size > 0 && !slice_equal(logged, squeeze(reported, buffers[1]));
}

static bool address_differs(struct author logged, struct author reported)
{
    return differs(logged.domain, reported.domain) || differs(logged.address, reported.address);
}

/* The file may have the whole address where the log has its domain. */
static struct slice choose_header(struct slice logged, struct slice in_file)
{
    const struct author author = parse_header(logged);
    return author.address.size > 0 || address_differs(author, parse_header(in_file)) ? logged
                                                                                     : in_file;
}

void wave_author_find(const struct message_record *record, const struct rpc_reported_mail *file,
                      struct rpc_triage_member *out)
{
    const bool has_no_reply_to = record->from_domain.size > 0 && record->reply_to.size == 0;
    out->from_domain = record_logged_from_domain(record);
    out->from = record->from.size > 0 ? record->from : choose_header(out->from_domain, file->from);
    out->reply_to =
        has_no_reply_to ? (struct slice){0} : choose_header(record->reply_to, file->reply_to);
}

static struct slice print_header(struct report *report, const char *name, struct slice value)
{
    struct buffer text = {0};
    buffer_print(&text, "%s: %.*s", name, SLICE_ARG(value));
    const struct slice kept =
        arena_copy(&report->arena, slice_cut(buffer_slice(&text), WAVE_TEXT_SIZE_MAX));
    buffer_release(&text);
    return kept;
}

static bool from_differs(const struct wave_member *member, const struct rpc_triage_member *reported)
{
    const struct author from = parse_header(reported->from);
    if (member->message.from.size == 0) {
        /* The gateway may read another domain out of an odd header than we do. */
        return differs(member->from_domain,
                       reported->from_domain.size > 0 ? reported->from_domain : from.domain);
    }
    /* A member's header is cut, but its address was taken from the whole. */
    return differs(parse_header(member->message.from).name,
                   parse_header(slice_cut(reported->from, WAVE_TEXT_SIZE_MAX)).name) ||
           address_differs(parse_header(member->from), from);
}

void wave_author_mark(struct report *report, struct wave_reading *reading,
                      const struct rpc_triage_member *reported)
{
    const struct author reply_to = parse_header(reported->reply_to);
    /* Whether a CEF log has Reply-To beside From is a setting of the gateway. */
    bool logs_both = false;
    for (size_t i = 0; i < reading->member_count; i++) {
        logs_both |= record_address_domain(reading->members[i].reply_to).size > 0;
    }
    for (size_t i = 0; i < reading->member_count; i++) {
        struct wave_member *member = &reading->members[i];
        const bool has_from = member->message.from.size > 0;
        const struct slice header = has_from ? member->message.from : member->from_domain;
        const bool has_no_reply_to =
            member->reply_to.size == 0 && (member->has_sdr_line || (has_from && logs_both));
        if (from_differs(member, reported)) {
            member->other_header = print_header(report, "From", header);
        } else if (address_differs(parse_header(member->reply_to), reply_to)) {
            member->other_header = print_header(report, "Reply-To", member->reply_to);
        } else if (has_no_reply_to && reported->reply_to.size > 0) {
            member->other_header = print_header(report, "Reply-To", slice_of("<>"));
        }
    }
}
