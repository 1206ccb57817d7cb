/*
 * Comparing a web request with a link.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/link_visit.h"

#include "base/array.h"
#include "base/text.h"
#include "protocol/link.h"
#include "protocol/link_parameter.h"
#include "protocol/record_danger.h"
#include "protocol/record_outcome.h"

struct link_parts link_parts_of(struct slice link, struct arena *arena)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice url;
    if (!link_unwrap(link, buffer, &url) &&
        !record_key_normalise(RECORD_KEY_URL, link, buffer, &url)) {
        return (struct link_parts){0};
    }
    url = arena_copy(arena, url);
    struct link_parts parts = {.host = record_url_host(url)};
    struct slice rest = slice_between((const char *)parts.host.data + parts.host.size,
                                      (const char *)url.data + url.size);
    parts.host = slice_strip(parts.host, "[", "]");
    parts.port = slice_before_any(rest, "/?#");
    rest = slice_after(rest, parts.port.size);
    parts.is_site = slice_is(rest, "/");
    parts.query = slice_before_any(rest, "#");
    parts.path = link_unescape(slice_strip(slice_take_until(&parts.query, "?"), "", "/"), arena);
    parts.query = link_unescape(parts.query, arena);
    return parts;
}

struct link_parts link_parts_of_question(struct slice question, struct arena *arena)
{
    struct buffer link = {0};
    buffer_print(&link, "https:%.*s", SLICE_ARG(question));
    const struct link_parts parts = link_parts_of(buffer_slice(&link), arena);
    buffer_release(&link);
    return parts;
}

/* The first observable of this type; empty if there is none. */
static struct slice find_observable(const struct message_record *record, const char *type)
{
    for (size_t i = 0; i < record->observables.count; i++) {
        if (slice_is(record->observables.items[i].type, type)) {
            return record->observables.items[i].value;
        }
    }
    return (struct slice){0};
}

/* A tunnel that names only an IP address does not count, because its pages are not logged under that address. */
static bool is_decrypted_tunnel(const struct message_record *record)
{
    return slice_begins(record->request.action, "DECRYPT") &&
           message_disposition_is(record->disposition, MESSAGE_DELIVERED) &&
           find_observable(record, "domain").size > 0;
}

/* SVG is not among the endings, because it can be a page with scripts. A form that was sent is no picture, whatever
 * came back. Nor is a download that the proxy objected to. */
static bool loads_picture(const struct message_record *record, struct slice path)
{
    const struct proxy_request *request = &record->request;
    static const char *const endings[] = {".png", ".gif", ".jpg", ".jpeg", ".webp", ".bmp", ".ico"};
    if (slice_is(request->method, "POST") || malware_finding_of(record) != NULL ||
        slice_begins(request->action, "BLOCK_ADMIN_FILE_TYPE")) {
        return false;
    }
    if (request->content.size > 0) {
        return slice_is(request->content, REQUEST_CONTENT_PICTURE);
    }
    bool found = false;
    for (size_t i = 0; i < COUNT(endings) && !found; i++) {
        found = slice_ends_caseless(path, endings[i]);
    }
    return found;
}

struct link_request link_request_of(const struct message_record *record, struct arena *arena)
{
    struct link_request request = {.record = record};
    if (record_form_of(record)->kind != RECORD_WEB) {
        return request;
    }
    const struct slice url = find_observable(record, "url");
    if (url.size > 0) {
        request.seen = LINK_VISIT_PAGE;
        request.page = link_parts_of(url, arena);
        request.is_picture = loads_picture(record, request.page.path);
    } else if (!is_decrypted_tunnel(record)) {
        request.seen = LINK_VISIT_CONNECTION;
    }
    return request;
}

struct link_list link_list_of(const struct message_record *record, struct arena *arena)
{
    struct link_list list = {.items =
                                 arena_alloc(arena, record->observables.count, sizeof *list.items)};
    for (size_t i = 0; i < record->observables.count; i++) {
        if (slice_is(record->observables.items[i].type, "url")) {
            list.items[list.count++] = link_parts_of(record->observables.items[i].value, arena);
        }
    }
    return list;
}

static bool has_parameters(struct slice query, struct slice wanted)
{
    bool found = true;
    while (found && wanted.size > 0) {
        const struct slice pair = link_take_parameter(&wanted);
        found = pair.size == 0;
        for (struct slice rest = query; !found && rest.size > 0;) {
            found = slice_equal(link_take_parameter(&rest), pair);
        }
    }
    return found;
}

bool link_has_page(const struct link_parts *link, const struct link_parts *page)
{
    return slice_equal(link->host, page->host) && slice_equal(link->port, page->port) &&
           (link->is_site ||
            (slice_equal(link->path, page->path) && has_parameters(page->query, link->query)));
}

bool link_has_any_page(const struct link_parts *link, struct link_list pages)
{
    bool found = false;
    for (size_t i = 0; !found && link->host.size > 0 && i < pages.count; i++) {
        found = link_has_page(link, &pages.items[i]);
    }
    return found;
}

/* A transparent proxy logs both the server's address and its name. */
static bool connects_to(const struct message_record *record, struct slice host)
{
    bool found = false;
    for (size_t i = 0; !found && i < record->observables.count; i++) {
        found = slice_equal(record->observables.items[i].value, host);
    }
    return found && !slice_equal(record->sender_ip, host);
}

enum link_visit link_visit_of(const struct link_parts *link, const struct link_request *request)
{
    const bool belongs = request->seen == LINK_VISIT_PAGE
                             ? link_has_page(link, &request->page)
                             : connects_to(request->record, link->host);
    return belongs && link->host.size > 0 ? request->seen : LINK_VISIT_NONE;
}

enum record_key_kind link_host_key(struct slice host)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    return record_key_normalise(RECORD_KEY_IP, host, buffer, &host) ? RECORD_KEY_IP
                                                                    : RECORD_KEY_DOMAIN;
}
