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

/* What a log may have of an author. Most mail has the domains, so they come first. */
enum part {
    PART_FROM_DOMAIN,
    PART_REPLY_DOMAIN,
    PART_FROM_ADDRESS,
    PART_FROM_NAME,
    PART_REPLY_ADDRESS,
    PART_COUNT
};

static void list_parts(struct slice from_header, struct slice from_domain,
                       struct slice reply_header, struct slice out[PART_COUNT])
{
    const struct author from = parse_header(slice_cut(from_header, WAVE_TEXT_SIZE_MAX));
    const struct author reply_to = parse_header(slice_cut(reply_header, WAVE_TEXT_SIZE_MAX));
    out[PART_FROM_DOMAIN] = from_domain.size > 0 ? from_domain : from.domain;
    out[PART_REPLY_DOMAIN] =
        reply_to.domain.size > 0 ? reply_to.domain : slice_of(WAVE_NO_REPLY_TO);
    out[PART_FROM_ADDRESS] = parse_header(from_header).address;
    out[PART_FROM_NAME] = from.name;
    out[PART_REPLY_ADDRESS] = reply_to.address;
}

static void mark_member(struct report *report, struct wave_member *member,
                        const struct slice parts[PART_COUNT], enum part other)
{
    struct buffer text = {0};
    char buffer[WAVE_TEXT_SIZE_MAX];
    if (other == PART_REPLY_DOMAIN || other == PART_REPLY_ADDRESS) {
        const struct slice header = member->reply_to.size > 0 ? member->reply_to : parts[other];
        buffer_print(&text, "Reply-To: %.*s", SLICE_ARG(header));
    } else {
        const struct slice header =
            member->message.from.size > 0 ? member->message.from : parts[other];
        buffer_print(&text, "From: %.*s", SLICE_ARG(header));
    }
    member->other_header = slice_cut(report_keep_text(report, &text), WAVE_TEXT_SIZE_MAX);
    for (size_t i = 0; i <= other || i <= PART_REPLY_DOMAIN; i++) {
        const struct slice part = squeeze(parts[i], buffer);
        buffer_print(&text, "%.*s ", SLICE_ARG(part));
    }
    member->other_author = report_keep_text(report, &text);
}

/* PART_COUNT if none differs. Deleting is final, so held mail also differs by a part that the model lacks. */
static enum part find_other_part(const struct slice parts[PART_COUNT],
                                 const struct slice model[PART_COUNT], bool is_held)
{
    for (size_t i = 0; i < PART_COUNT; i++) {
        if ((is_held || model[i].size > 0) && differs(parts[i], model[i])) {
            return (enum part)i;
        }
    }
    return PART_COUNT;
}

void wave_author_mark(struct report *report, struct wave_reading *reading,
                      const struct rpc_triage_member *reported)
{
    struct slice model[PART_COUNT];
    list_parts(reported->from, reported->from_domain, reported->reply_to, model);
    /* Whether a CEF log has Reply-To beside From is a setting of the gateway. */
    bool logs_both = false;
    for (size_t i = 0; i < reading->member_count; i++) {
        logs_both |= record_address_domain(reading->members[i].reply_to).size > 0;
    }
    for (size_t i = 0; i < reading->member_count + reading->nearby_count; i++) {
        struct wave_member *member = &reading->members[i];
        struct slice parts[PART_COUNT];
        list_parts(member->message.from, member->from_domain, member->reply_to, parts);
        /* A member's header is cut, but its address was taken from the whole. */
        parts[PART_FROM_ADDRESS] = parse_header(member->from).address;
        if (member->reply_to.size == 0 && !member->has_sdr_line &&
            !(logs_both && member->message.from.size > 0)) {
            parts[PART_REPLY_DOMAIN] = (struct slice){0};
        }
        const enum part other = find_other_part(parts, model, member->holds.count > 0);
        if (other != PART_COUNT) {
            mark_member(report, member, parts, other);
        }
    }
}
