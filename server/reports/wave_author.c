/*
 * Comparing the From and Reply-To headers of two messages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "wave_author.h"

#include <strings.h>

#include "affected_links.h"

static bool is_padding(char byte)
{
    return byte == ' ' || byte == '"' || byte == '(' || byte == ')';
}

/* A wave keeps only the beginning of a long text. */
static struct slice trim(struct slice text)
{
    const char *bytes = text.data;
    size_t size = slice_cut(text, WAVE_TEXT_SIZE_MAX).size;
    while (size > 0 && is_padding(bytes[0])) {
        bytes++;
        size--;
    }
    while (size > 0 && is_padding(bytes[size - 1])) {
        size--;
    }
    return (struct slice){bytes, size};
}

/* Each part can be empty. */
struct author {
    struct slice name;
    struct slice address;
    struct slice domain;
};

/* "Ann <ann@example.com>", "ann@example.com (Ann)", the address alone, or its domain. */
static struct author parse_header(struct slice header)
{
    struct slice name = record_display_name(header);
    struct slice address = affected_address_in(header);
    const char *comment = address.size > 0 ? memchr(address.data, '(', address.size) : NULL;
    if (comment != NULL) {
        name =
            (struct slice){comment, address.size - (size_t)(comment - (const char *)address.data)};
        address.size -= name.size;
    }
    address = trim(address);
    const struct slice domain = record_address_domain(address);
    return domain.size > 0 ? (struct author){trim(name), address, domain}
                           : (struct author){.name = trim(name), .domain = address};
}

static bool differs(struct slice logged, struct slice reported)
{
    return logged.size > 0 && (logged.size != reported.size ||
                               strncasecmp(logged.data, reported.data, logged.size) != 0);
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
    out->from =
        record->from.size > 0 ? record->from : choose_header(record->from_domain, file->from);
    out->reply_to =
        has_no_reply_to ? (struct slice){0} : choose_header(record->reply_to, file->reply_to);
}

void wave_author_mark(struct wave_reading *reading, const struct rpc_triage_member *reported)
{
    const struct author from = parse_header(slice_cut(reported->from, WAVE_TEXT_SIZE_MAX));
    const struct author reply_to = parse_header(reported->reply_to);
    /* Whether a CEF log has Reply-To beside From is a setting of the gateway. */
    bool logs_both = false;
    for (size_t i = 0; i < reading->member_count; i++) {
        logs_both |= record_address_domain(reading->members[i].reply_to).size > 0;
    }
    for (size_t i = 0; i < reading->member_count; i++) {
        struct wave_member *member = &reading->members[i];
        const bool has_from = member->message.from.size > 0;
        const struct author logged =
            parse_header(has_from ? member->message.from : member->from_domain);
        const bool has_no_reply_to =
            member->reply_to.size == 0 && (member->from_domain.size > 0 || (has_from && logs_both));
        member->has_other_author = differs(logged.name, from.name) ||
                                   address_differs(logged, from) ||
                                   address_differs(parse_header(member->reply_to), reply_to) ||
                                   (has_no_reply_to && reported->reply_to.size > 0);
    }
}
