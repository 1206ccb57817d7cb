/*
 * Telling appliances apart.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mail_appliances.h"

#include <string.h>
#include <strings.h>

#include "line_reader.h"

static struct slice host_of(const struct mail_appliance *appliance)
{
    return slice_of(appliance->context.host);
}

bool mail_host_is_same(struct slice one, struct slice other)
{
    struct slice small = one.size < other.size ? one : other;
    struct slice large = one.size < other.size ? other : one;
    if (small.size == 0) {
        return large.size == 0;
    }
    return (small.size == large.size || ((const char *)large.data)[small.size] == '.') &&
           strncasecmp(small.data, large.data, small.size) == 0;
}

void mail_appliances_note(struct mail_appliances *all, const struct mail_appliance *appliance,
                          uint64_t position)
{
    if (all->change_count == MAIL_CONTEXT_CHANGES_MAX) {
        all->change_count--;
        memmove(&all->changes[0], &all->changes[1], all->change_count * sizeof(all->changes[0]));
    }
    all->changes[all->change_count] = (struct mail_context_change){
        .position = position, .index = (size_t)(appliance - all->items), .before = *appliance};
    all->change_count++;
}

void mail_appliances_set_offset(struct mail_appliances *all, struct mail_appliance *appliance,
                                const struct mail_event *event, uint64_t position)
{
    struct mail_logs_context *context = &appliance->context;
    int64_t offset_s = event->flag ? -(int64_t)event->number : (int64_t)event->number;
    if (!context->has_offset || context->utc_offset_s != offset_s) {
        mail_appliances_note(all, appliance, position);
        context->has_offset = true;
        context->utc_offset_s = offset_s;
    }
}

/* Its number is that of the first one with the same serial. */
static void number_appliance(struct mail_appliances *all, struct mail_appliance *appliance)
{
    appliance->number = (size_t)(appliance - all->items);
    for (size_t i = 0; appliance->context.serial[0] != '\0' && i < appliance->number; i++) {
        if (strcmp(all->items[i].context.serial, appliance->context.serial) == 0) {
            appliance->number = i;
        }
    }
}

struct slice mail_appliances_given(const struct mail_appliances *all, struct slice host)
{
    for (size_t i = 0; i < all->serial_count; i++) {
        if (mail_host_is_same(all->serials[i].host, host)) {
            return all->serials[i].serial;
        }
    }
    return slice_of(all->serial);
}

static struct status add(struct mail_appliances *all, struct slice host, uint64_t position,
                         struct mail_appliance **out)
{
    if (all->count == MAIL_APPLIANCES_MAX) {
        return fail(STATUS_FULL,
                    "more than %d appliances write to this log; read their lines apart",
                    MAIL_APPLIANCES_MAX);
    }
    struct mail_appliance *appliance = &all->items[all->count];
    struct slice serial = mail_appliances_given(all, host);
    *appliance = (struct mail_appliance){.context = {.year = all->year, .quarter = INT64_MIN}};
    mail_appliances_note(all, appliance, position);
    all->count++;
    (void)slice_to_text(host, appliance->context.host, sizeof(appliance->context.host));
    appliance->is_given = serial.size > 0;
    if (serial.size == 0 && all->names_unknown) {
        serial = host.size > 0 ? host : slice_of("unknown");
    }
    (void)slice_to_text(serial, appliance->context.serial, sizeof(appliance->context.serial));
    appliance->is_current = true;
    number_appliance(all, appliance);
    *out = appliance;
    return OK;
}

static bool is_named(const struct mail_appliances *all, struct slice host)
{
    for (size_t i = 0; i < all->serial_count; i++) {
        if (mail_host_is_same(all->serials[i].host, host)) {
            return true;
        }
    }
    return false;
}

/* One serial for all lines, and a line of a second host. */
static struct status refuse_second(const struct mail_appliances *all, struct slice host)
{
    for (size_t i = 0; i < all->count; i++) {
        struct slice known = host_of(&all->items[i]);
        if (known.size > 0 && !mail_host_is_same(known, host) && !is_named(all, known)) {
            return fail(STATUS_INVALID,
                        "this log has lines of two appliances, %.*s and %.*s: give a serial number "
                        "for each, as --serial %.*s=NUMBER",
                        SLICE_ARG(known), SLICE_ARG(host), SLICE_ARG(host));
        }
    }
    return OK;
}

bool mail_appliances_need_header(const struct mail_appliances *all)
{
    return all->is_open && all->serial == NULL;
}

struct mail_appliance *mail_appliances_known(struct mail_appliances *all, struct slice host)
{
    host = slice_cut(host, MAIL_HOST_SIZE_MAX);
    for (size_t i = 0; i < all->count; i++) {
        size_t at = (all->last + i) % all->count; /* Most lines are from the same one. */
        if (all->items[at].is_current && mail_host_is_same(host_of(&all->items[at]), host)) {
            all->last = at;
            return &all->items[at];
        }
    }
    return NULL;
}

struct status mail_appliances_find(struct mail_appliances *all, struct slice host,
                                   uint64_t position, struct mail_appliance **out)
{
    struct mail_appliance *known = mail_appliances_known(all, host);
    if (known != NULL) {
        *out = known;
        return OK;
    }
    host = slice_cut(host, MAIL_HOST_SIZE_MAX);
    bool is_known = host.size == 0 || all->serial == NULL || is_named(all, host);
    struct status status = is_known ? OK : refuse_second(all, host);
    if (failed(status)) {
        return status;
    }
    all->last = all->count;
    return add(all, host, position, out);
}

struct status mail_appliances_name(struct mail_appliances *all, struct slice serial,
                                   uint64_t position, struct mail_appliance **appliance)
{
    struct mail_appliance *known = *appliance;
    if (known->is_given || slice_equal(slice_of(known->context.serial), serial)) {
        return OK;
    }
    mail_appliances_note(all, known, position);
    if (known->context.serial[0] == '\0') {
        (void)slice_to_text(serial, known->context.serial, sizeof(known->context.serial));
        number_appliance(all, known);
        return OK;
    }
    known->is_current = false;
    for (size_t i = 0; i < all->count; i++) {
        struct mail_appliance *other = &all->items[i];
        if (slice_equal(host_of(other), host_of(known)) &&
            slice_equal(slice_of(other->context.serial), serial)) {
            mail_appliances_note(all, other, position);
            other->is_current = true;
            *appliance = other;
            return OK;
        }
    }
    struct status status = add(all, host_of(known), position, appliance);
    if (!failed(status)) {
        struct mail_appliance *next = *appliance;
        (void)slice_to_text(serial, next->context.serial, sizeof(next->context.serial));
        next->context.year = known->context.year;
        number_appliance(all, next);
    }
    known->is_current = failed(status);
    return status;
}

void mail_appliances_at(struct mail_appliances *all, uint64_t position,
                        struct mail_logs_contexts *out)
{
    struct mail_appliance then[MAIL_APPLIANCES_MAX];
    size_t kept = all->change_count;
    memcpy(then, all->items, sizeof(then));
    while (kept > 0 && all->changes[kept - 1].position > position) {
        kept--;
        then[all->changes[kept].index] = all->changes[kept].before;
    }
    all->change_count -= kept;
    memmove(&all->changes[0], &all->changes[kept], all->change_count * sizeof(all->changes[0]));
    out->items[0] = (struct mail_logs_context){.year = all->year}; /* Before the first line. */
    out->count = 0;
    for (size_t i = 0; i < all->count; i++) {
        if (all->is_open && i < all->serial_count) {
            then[i].context.serial[0] = '\0'; /* It lasts only as long as its option. */
        }
        if (then[i].is_current) {
            out->items[out->count] = then[i].context;
            out->count++;
        }
    }
    out->count = out->count == 0 ? 1 : out->count;
}

/* Whether a checkpoint knows nothing of a host, or a serial that the options now give to another. */
static bool is_stale(const struct mail_appliances *all, const struct mail_logs_context *context)
{
    bool stale = context->serial[0] == '\0' && context->columns[0] == '\0' && !context->has_offset;
    for (size_t i = 0; i < all->serial_count; i++) {
        stale = stale || slice_equal(all->serials[i].serial, slice_of(context->serial));
    }
    return stale && context->host[0] != '\0' && !is_named(all, slice_of(context->host));
}

/* NULL if the host of a checkpoint gets none. */
static struct mail_appliance *place_for(struct mail_appliances *all,
                                        const struct mail_logs_context *context)
{
    struct mail_appliance *appliance = NULL;
    struct slice host = slice_of(context->host);
    if (all->is_open && is_stale(all, context)) {
        return NULL;
    }
    struct status status = all->is_open ? mail_appliances_find(all, host, 0, &appliance)
                                        : add(all, host, 0, &appliance);
    return failed(status) ? NULL : appliance;
}

void mail_appliances_resume(struct mail_appliances *all, const struct mail_logs_contexts *contexts)
{
    struct mail_appliance *appliance = NULL;
    for (size_t i = 0; all->is_open && i < all->serial_count; i++) {
        if (failed(add(all, slice_cut(all->serials[i].host, MAIL_HOST_SIZE_MAX), 0, &appliance))) {
            break; /* Not reached: the options have no more than there are places. */
        }
    }
    for (size_t i = 0; i < contexts->count; i++) {
        const struct mail_logs_context *context = &contexts->items[i];
        appliance = place_for(all, context);
        if (appliance == NULL) {
            continue;
        }
        if (!appliance->is_given && context->serial[0] != '\0') {
            memcpy(appliance->context.serial, context->serial, sizeof(context->serial));
        }
        memcpy(appliance->context.columns, context->columns, sizeof(context->columns));
        appliance->context.year = context->year;
        appliance->context.utc_offset_s = context->utc_offset_s;
        appliance->context.has_offset = context->has_offset;
        number_appliance(all, appliance);
    }
    all->change_count = 0;
}

void mail_appliances_continue(struct mail_appliances *all, struct mail_frame *frame)
{
    struct mail_appliance *appliance = &all->items[0];
    if (frame->host.data != frame->older_host.data && is_named(all, frame->older_host) &&
        !is_named(all, frame->host)) {
        frame->host = frame->older_host;
    }
    if (!all->continues_one) {
        return;
    }
    all->continues_one = false;
    if (all->count != 1 || slice_equal(frame->host, frame->older_host) ||
        !slice_equal(host_of(appliance), frame->older_host)) {
        return;
    }
    /* Lines without a host may still come, and keep their appliance. */
    if (frame->older_host.size == 0) {
        appliance = &all->items[all->count++];
        *appliance = all->items[0];
    }
    struct mail_logs_context *context = &appliance->context;
    const struct slice host = slice_cut(frame->host, MAIL_HOST_SIZE_MAX);
    const struct slice given = mail_appliances_given(all, host);
    (void)slice_to_text(host, context->host, sizeof context->host);
    if (given.size > 0) {
        (void)slice_to_text(given, context->serial, sizeof context->serial);
        appliance->is_given = true;
    }
    number_appliance(all, appliance);
}
