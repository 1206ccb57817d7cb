/*
 * The list of waiting reports, and the look at newly stored mail that makes some of them due.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "waiting_reports.h"

#include "base/array.h"
#include "protocol/record.h"

#define PAGE_COUNT 200U
/* After more new mail than so many pages hold, as from an import, all reports are due. */
#define PAGES_MAX 100U
#define GATEWAYS_MAX 256U

struct waiting_report {
    uint64_t uid;
    uint64_t arrived_ms;
    /* The report is due in a check that begins at this time or later. */
    uint64_t due_ms;
    /* The present check has met the report in the folder. */
    bool is_met;
};

static struct waiting_report *items_of(const struct waiting_reports *reports)
{
    return (struct waiting_report *)(void *)reports->items.data;
}

static size_t count_of(const struct waiting_reports *reports)
{
    return reports->items.size / sizeof(struct waiting_report);
}

/* ---- New mail ---- */

/* A walk through the mail that was stored after the sequence `after`, the last stored first. */
struct new_mail {
    struct store *store;
    uint64_t after;
    uint64_t last_sequence;
    /* The reports that arrived at this time or later are due. */
    uint64_t due_from_ms;
    struct arena arena;
    struct slice serials[GATEWAYS_MAX];
    size_t serial_count;
};

static struct record_query mail_query(struct slice serial, uint64_t before_sequence)
{
    return (struct record_query){
        .keys = {{.kind = RECORD_KEY_CLASS, .value = slice_of(RECORD_CLASS_MAIL)}},
        .key_count = 1,
        .serial = serial,
        .before_sequence = before_sequence};
}

/* A gateway's new mail extends its log from the time of its previous message. */
static struct status add_mail(struct new_mail *mail, const struct record_view *record)
{
    mail->last_sequence = number_max(mail->last_sequence, record->sequence);
    mail->due_from_ms = number_min(mail->due_from_ms, record->observed_at_ms);
    if (slices_have(mail->serials, mail->serial_count, record->serial)) {
        return OK;
    }
    if (mail->serial_count == GATEWAYS_MAX) {
        mail->due_from_ms = 0;
        return OK;
    }
    mail->serials[mail->serial_count++] = arena_copy(&mail->arena, record->serial);
    const struct record_query query = mail_query(record->serial, mail->after + 1);
    struct codec_list found = {0};
    uint64_t next = 0;
    const struct status status = store_find(mail->store, &mail->arena, &query, 1, &found, &next);
    const struct record_view *previous = found.items;
    mail->due_from_ms =
        number_min(mail->due_from_ms, found.count > 0 ? previous->observed_at_ms : 0);
    return status;
}

static struct status read_page(struct new_mail *mail, uint64_t *next)
{
    const struct record_query query = mail_query((struct slice){0}, *next);
    struct arena arena = {0};
    struct codec_list page = {0};
    struct status status = store_find(mail->store, &arena, &query, PAGE_COUNT, &page, next);
    const struct record_view *records = page.items;
    for (size_t i = 0; !failed(status) && i < page.count && records[i].sequence > mail->after;
         i++) {
        status = add_mail(mail, &records[i]);
    }
    arena_release(&arena);
    return status;
}

static struct status read_new_mail(struct new_mail *mail, size_t page_count_max)
{
    uint64_t next = 0;
    for (size_t i = 0; i < page_count_max; i++) {
        const struct status status = read_page(mail, &next);
        if (failed(status) || next <= mail->after + 1) {
            return status;
        }
    }
    mail->due_from_ms = 0;
    return OK;
}

struct status waiting_reports_begin(struct waiting_reports *reports, struct store *store,
                                    uint64_t validity, uint64_t now_ms)
{
    if (reports->validity != validity) {
        buffer_clear(&reports->items);
    }
    struct new_mail mail = {.store = store,
                            .after = reports->sequence,
                            .last_sequence = reports->sequence,
                            .due_from_ms = UINT64_MAX};
    /* An empty list needs only the last sequence. */
    const struct status status = read_new_mail(&mail, count_of(reports) > 0 ? PAGES_MAX : 1);
    arena_release(&mail.arena);
    if (failed(status)) {
        return status;
    }
    for (size_t i = 0; i < count_of(reports); i++) {
        struct waiting_report *report = &items_of(reports)[i];
        report->is_met = false;
        if (report->arrived_ms >= mail.due_from_ms) {
            report->due_ms = 0;
        }
    }
    reports->validity = validity;
    reports->sequence = mail.last_sequence;
    reports->began_ms = now_ms;
    return OK;
}

/* ---- The list ---- */

/* NULL if the list lacks the UID, which then belongs at `*index`. */
static struct waiting_report *find_report(const struct waiting_reports *reports, uint64_t uid,
                                          size_t *index)
{
    struct waiting_report *items = items_of(reports);
    *index = 0;
    for (size_t end = count_of(reports); *index < end;) {
        const size_t middle = *index + (end - *index) / 2;
        if (items[middle].uid == uid) {
            return &items[middle];
        }
        if (items[middle].uid > uid) {
            *index = middle + 1;
        } else {
            end = middle;
        }
    }
    return NULL;
}

bool waiting_reports_keep(struct waiting_reports *reports, uint64_t uid)
{
    size_t index = 0;
    struct waiting_report *report = find_report(reports, uid, &index);
    if (report == NULL || report->due_ms <= reports->began_ms) {
        return false;
    }
    report->is_met = true;
    return true;
}

void waiting_reports_put(struct waiting_reports *reports, uint64_t uid, uint64_t arrived_ms)
{
    const uint64_t lag_end_ms = arrived_ms + WAITING_GATEWAY_LAG_MS;
    const struct waiting_report report = {.uid = uid,
                                          .arrived_ms = arrived_ms,
                                          .due_ms = reports->began_ms < lag_end_ms ? lag_end_ms
                                                                                   : UINT64_MAX,
                                          .is_met = true};
    const size_t count = count_of(reports);
    size_t index = 0;
    struct waiting_report *place = find_report(reports, uid, &index);
    if (place == NULL && count < WAITING_REPORTS_MAX) {
        buffer_append(&reports->items, &report, sizeof report);
        place = items_of(reports) + index;
        memmove(place + 1, place, (count - index) * sizeof report);
    }
    if (place != NULL) {
        *place = report;
    }
}

void waiting_reports_end(struct waiting_reports *reports)
{
    struct waiting_report *items = items_of(reports);
    size_t kept = 0;
    for (size_t i = 0; i < count_of(reports); i++) {
        if (items[i].is_met) {
            items[kept++] = items[i];
        }
    }
    reports->items.size = kept * sizeof *items;
}

void waiting_reports_release(struct waiting_reports *reports)
{
    buffer_release(&reports->items);
    *reports = (struct waiting_reports){0};
}
