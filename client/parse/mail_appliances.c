/*
 * Telling appliances apart.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mail_appliances.h"

#include <string.h>
#include <strings.h>

#include "line_reader.h"

#define UNKNOWN_SERIAL "unknown"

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

static void set_offset(struct mail_appliances *all, struct mail_appliance *appliance,
                       int64_t offset_s, uint64_t position)
{
    struct mail_logs_context *context = &appliance->context;
    if (!context->has_offset || context->utc_offset_s != offset_s) {
        mail_appliances_note(all, appliance, position);
        context->has_offset = true;
        context->utc_offset_s = offset_s;
    }
}

void mail_appliances_set_offset(struct mail_appliances *all, struct mail_appliance *appliance,
                                const struct mail_event *event, uint64_t position)
{
    set_offset(all, appliance, event->flag ? -(int64_t)event->number : (int64_t)event->number,
               position);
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
        serial = host.size > 0 ? host : slice_of(UNKNOWN_SERIAL);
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
    return all->is_open && all->serial == NULL && !all->names_unknown;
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

struct status mail_appliances_replace(struct mail_appliances *all, struct slice serial,
                                      uint64_t position, struct mail_appliance **appliance)
{
    struct mail_appliance *known = *appliance;
    if (slice_equal(slice_of(known->context.serial), serial)) {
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
        if (known->is_given) {
            next->context = known->context;
        }
        (void)slice_to_text(serial, next->context.serial, sizeof(next->context.serial));
        next->context.year = known->context.year;
        number_appliance(all, next);
    }
    known->is_current = failed(status);
    return status;
}

struct status mail_appliances_name(struct mail_appliances *all, struct slice serial,
                                   uint64_t position, struct mail_appliance **appliance)
{
    return (*appliance)->is_given ? OK : mail_appliances_replace(all, serial, position, appliance);
}

void mail_appliances_begin_header(struct mail_appliances *all, struct mail_appliance *appliance,
                                  const struct mail_frame *frame, enum mail_event_kind kind,
                                  uint64_t position)
{
    const size_t index = (size_t)(appliance - all->items);
    appliance->has_own_header |= kind == MAIL_VERSION;
    if (kind == MAIL_OFFSET) {
        appliance->context.header_time = frame->time;
    }
    if (all->is_open || mail_frame_has_own_host(frame)) {
        return;
    }
    if (kind == MAIL_VERSION || all->header.index != index || all->header.end <= position) {
        all->header = (struct mail_header){index, position, UINT64_MAX, kind == MAIL_VERSION};
    }
    for (size_t i = 0; i < all->count; i++) {
        struct mail_appliance *other = &all->items[i];
        other->has_met_header = false;
        /* Another relay's next line may come only in a later file or run. */
        if (kind == MAIL_OFFSET && other->number == appliance->number &&
            other->context.has_offset) {
            set_offset(all, other, appliance->context.utc_offset_s, position);
            other->context.header_time = frame->time;
        }
    }
}

void mail_appliances_end_header(struct mail_appliances *all, uint64_t position)
{
    if (position < all->header.end) {
        all->header.end = position;
    }
}

static bool has_hostless_header(const struct mail_appliances *all, uint64_t position)
{
    return all->header.begin <= position && position < all->header.end &&
           host_of(&all->items[all->header.index]).size == 0;
}

/* Whether the options or earlier lines give `serial` to another host, and the options not to this one. */
static bool is_taken(const struct mail_appliances *all, struct slice serial, struct slice host)
{
    bool taken = false;
    for (size_t i = 0; i < all->serial_count; i++) {
        taken |= slice_equal(all->serials[i].serial, serial);
    }
    for (size_t i = 0; i < all->count; i++) {
        const struct mail_appliance *other = &all->items[i];
        taken |= host_of(other).size > 0 && !mail_host_is_same(host_of(other), host) &&
                 slice_equal(slice_of(other->context.serial), serial);
    }
    return taken && !slice_equal(mail_appliances_given(all, host), serial);
}

static void report_guess(const struct mail_appliances *all, enum mail_guess guess,
                         const struct mail_appliance *sender)
{
    if (all->on_guess != NULL) {
        all->on_guess(guess, &sender->context);
    }
}

static bool has_other_host(const struct mail_appliances *all,
                           const struct mail_appliance *appliance)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct slice host = host_of(&all->items[i]);
        if (host.size > 0 && !mail_host_is_same(host, host_of(appliance))) {
            return true;
        }
    }
    return false;
}

/* Nothing else tells that a second sender goes by its name: its lines are not refused. */
static void check_relay(struct mail_appliances *all, const struct mail_appliance *sender)
{
    if (!all->has_guessed_no_relay && all->names_unknown && !sender->is_given &&
        strcmp(sender->context.serial, sender->context.host) == 0 && has_other_host(all, sender)) {
        all->has_guessed_no_relay = true;
        report_guess(all, MAIL_GUESS_NO_RELAY, sender);
    }
}

static bool may_take_header(const struct mail_appliances *all, const struct mail_appliance *sender,
                            struct slice serial)
{
    const struct mail_appliance *header = &all->items[all->header.index];
    if (sender->has_own_header) {
        return false;
    }
    if (host_of(sender).size == 0) {
        return !has_other_host(all, header);
    }
    return host_of(header).size == 0 && !is_taken(all, serial, host_of(sender));
}

static void copy_time(struct mail_appliances *all, const struct mail_appliance *source,
                      struct mail_appliance *sender, uint64_t position)
{
    if (source->context.has_offset) {
        set_offset(all, sender, source->context.utc_offset_s, position);
        sender->context.header_time = source->context.header_time;
    }
    /* A line without a year is dated near the line before. */
    if (source->has_time && !sender->has_time) {
        sender->has_time = true;
        sender->now_ms = source->now_ms;
    }
}

struct status mail_appliances_apply_header(struct mail_appliances *all, uint64_t position,
                                           struct mail_appliance **sender)
{
    if ((*sender)->has_met_header || all->is_open) {
        return OK;
    }
    const struct mail_appliance *header = &all->items[all->header.index];
    const struct slice serial = slice_of(all->header.has_serial ? header->context.serial : "");
    if (position < all->header.end && (*sender)->number == header->number) {
        copy_time(all, header, *sender, position);
    } else if (position < all->header.end && may_take_header(all, *sender, serial)) {
        struct status status =
            serial.size == 0 ? OK : mail_appliances_name(all, serial, position, sender);
        if (failed(status)) {
            return status;
        }
        copy_time(all, header, *sender, position);
        report_guess(all, MAIL_GUESS_HEADER, *sender);
    } else if (!(*sender)->context.has_offset) {
        /* A relay whose first line comes in a later file or run. */
        copy_time(all, &all->items[(*sender)->number], *sender, position);
    }
    (*sender)->has_met_header = true;
    check_relay(all, *sender);
    return OK;
}

static void move_hostless(struct mail_logs_contexts *contexts, size_t index)
{
    for (size_t i = 0; i < contexts->count; i++) {
        if (i != index && contexts->items[i].host[0] == '\0') {
            const struct mail_logs_context other = contexts->items[index];
            contexts->items[index] = contexts->items[i];
            contexts->items[i] = other;
        }
    }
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
    if (!all->is_open) {
        move_hostless(out, has_hostless_header(all, position) ? out->count - 1 : 0);
    }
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

static void resume_header(struct mail_appliances *all, const struct mail_appliance *appliance)
{
    const char *serial = appliance->context.serial;
    const bool has_serial = serial[0] != '\0' && strcmp(serial, UNKNOWN_SERIAL) != 0;
    if (has_serial || appliance->context.has_offset) {
        all->header =
            (struct mail_header){(size_t)(appliance - all->items), 0, UINT64_MAX, has_serial};
    }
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
    if (appliance != NULL && host_of(appliance).size == 0) {
        resume_header(all, appliance);
    }
    all->change_count = 0;
}

void mail_appliances_continue(struct mail_appliances *all, struct mail_frame *frame)
{
    struct mail_appliance *appliance = &all->items[0];
    if (frame->host.size == 0 && frame->last_word.size > 0 && is_named(all, frame->last_word)) {
        frame->host = frame->last_word;
    }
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
        if (is_taken(all, slice_of(appliance->context.serial), frame->host)) {
            return;
        }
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
