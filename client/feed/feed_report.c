/*
 * Counting lines by appliance, and reporting them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed_report.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "protocol/methods.h"

#define REPORT_EVERY_MS 5000

void feed_report_name(struct feed_report *report, const char *path)
{
    char host[HOST_NAME_MAX + 1] = "";
    (void)gethostname(host, HOST_NAME_MAX);
    host[strcspn(host, ".")] = '\0';
    /* The end of a path tells feeds apart. */
    size_t room = RPC_FEED_SOURCE_SIZE_MAX - strlen(host) - 1;
    path += strlen(path) > room ? strlen(path) - room : 0;
    (void)snprintf(report->source, sizeof report->source, "%s:%s", host, path);
    for (char *at = report->source; *at != '\0'; at++) {
        if ((unsigned char)*at < ' ' || (unsigned char)*at > '~') {
            *at = '?';
        }
    }
}

/* NULL if there is no room for another appliance. */
static struct feed_tally *find_or_add(struct feed_report *report, struct slice serial)
{
    for (size_t i = 0; i < report->count; i++) {
        size_t at = (report->last + i) % report->count;
        if (slice_equal(serial, slice_of(report->items[at].serial))) {
            report->last = at;
            return &report->items[at];
        }
    }
    if (report->count == RPC_APPLIANCES_MAX || !slice_is_text(serial)) {
        return NULL;
    }
    struct feed_tally *tally = &report->items[report->count];
    *tally = (struct feed_tally){0};
    if (!slice_to_text(serial, tally->serial, sizeof tally->serial)) {
        return NULL;
    }
    report->last = report->count++;
    return tally;
}

void feed_report_on_line(struct feed_report *report, const struct mail_line *line)
{
    struct feed_tally *tally = line->serial.size == 0 ? NULL : find_or_add(report, line->serial);
    if (tally == NULL || tally->counts.lines == UINT32_MAX) {
        return;
    }
    if (tally->host[0] == '\0' && line->host.size > 0 && slice_is_text(line->host)) {
        (void)slice_to_text(slice_cut(line->host, RPC_NAME_SIZE_MAX), tally->host,
                            sizeof tally->host);
    }
    tally->counts.lines++;
    tally->counts.lines_not_understood += !line->is_understood;
    if (line->at_ms > tally->counts.newest_ms) {
        tally->counts.newest_ms = line->at_ms;
    }
}

void feed_report_on_misread(struct feed_report *report, struct slice serial)
{
    struct feed_tally *tally = find_or_add(report, serial);
    if (tally != NULL && tally->counts.misread < UINT32_MAX) {
        tally->counts.misread++;
    }
}

void feed_report_send(struct feed_report *report, struct feed_link *link, bool is_final)
{
    struct rpc_appliance_lines items[RPC_APPLIANCES_MAX];
    bool has_trouble = report->source[0] != '\0' && !rpc_feed_is_well(&report->health);
    bool has_news = report->count > 0 || has_trouble || report->has_told_trouble;
    if (!has_news || (!is_final && clock_monotonic_ms() < report->next_at_ms)) {
        return;
    }
    for (size_t i = 0; i < report->count; i++) {
        items[i] = report->items[i].counts;
        items[i].serial = slice_of(report->items[i].serial);
        items[i].host = slice_of(report->items[i].host);
    }
    struct rpc_appliance_report params = {.feed = link->feed,
                                          .appliances = {.items = items, .count = report->count},
                                          .health = report->health};
    params.health.source = slice_of(report->source);
    struct status status = feed_link_call(link, RPC_APPLIANCE_REPORT, &params);
    bool is_sent = !failed(status);
    report->has_told_trouble = is_sent ? has_trouble : report->has_told_trouble;
    report->count = is_sent ? 0 : report->count;
    report->next_at_ms =
        clock_monotonic_ms() + (is_sent ? REPORT_EVERY_MS : feed_link_retry_ms(status));
}
