/*
 * Answering a reader's claims from the senders and the clocks, and saving both.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed_admission.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/file.h"
#include "feed_clocks.h"
#include "feed_senders.h"
#include "parse/text_scan.h"

#define FILE_NAME ".appliances" /* Hidden from the reader of the spool. */
#define FILE_SIZE_MAX ((size_t)4 << 20U)
#define YEAR_MS UINT64_C(31556952000) /* On average. */

struct feed_admission {
    const struct feed_options *options;
    struct feed_unnamed *unnamed;
    char path[PATH_MAX];
    struct feed_senders senders;
    struct feed_clocks clocks;
    bool is_unsaved;
    bool is_repeating; /* The lines that are being read were measured in this run. */
    /* The last address that was not admitted, and the value of --serial that would admit it. */
    char stranger[INET6_ADDRSTRLEN];
    char acceptance[RPC_ACCEPTANCE_SIZE_MAX + 1];
};

/* A service outlasts a full disk, so a failure is only reported. */
static void save(struct feed_admission *admission)
{
    struct buffer text = {0};
    feed_senders_write(&admission->senders, &text);
    feed_clocks_write(&admission->clocks, &text);
    const struct status status = file_write(admission->path, buffer_slice(&text));
    if (failed(status) && !admission->is_unsaved) {
        (void)fprintf(stderr, "muster-feed: the appliances' addresses are not saved yet: %s\n",
                      status.message);
    }
    admission->is_unsaved = failed(status);
    admission->senders.is_changed = false;
    admission->clocks.is_changed = false;
    buffer_release(&text);
}

static void keep_stranger(struct feed_admission *admission, const struct mail_claim *claim,
                          const struct feed_binding *binding, const char *address)
{
    const bool has_host = binding->host[0] != '\0' && strcmp(binding->host, FEED_ANY_HOST) != 0;
    const struct slice host =
        has_host ? slice_of(binding->host) : slice_cut(claim->host, MAIL_HOST_SIZE_MAX);
    (void)snprintf(admission->stranger, sizeof admission->stranger, "%s", address);
    (void)snprintf(admission->acceptance, sizeof admission->acceptance, "%.*s=%s%s@%s",
                   SLICE_ARG(host), binding->serial, binding->addresses, address);
    /* A sender may have chosen these words, and an administrator will paste them into a shell. */
    for (char *at = admission->acceptance; *at != '\0'; at++) {
        if (!isalnum((unsigned char)*at) && strchr("._-:=@", *at) == NULL) {
            *at = '_';
        }
    }
    feed_unnamed_keep(admission->unnamed, claim->line, slice_of(admission->acceptance),
                      "comes from a new address: if that is the appliance's, restart with --serial",
                      "");
}

/* The time that a line shows, as if it were UTC, in the year that is nearest to its arrival. */
static bool shown_time(const struct mail_time *time, uint64_t arrival_ms, uint64_t *out_ms)
{
    struct mail_logs_context context = {.has_offset = true, .year = 1970 + arrival_ms / YEAR_MS};
    return mail_time_resolve(time, &context, &arrival_ms, out_ms);
}

static bool measure(struct feed_admission *admission, const struct mail_claim *claim,
                    const char *serial, uint64_t arrival_ms, int64_t *out_s)
{
    struct feed_clock *clock = feed_clocks_get(&admission->clocks, serial);
    uint64_t shown_ms = 0;
    if (!admission->is_repeating && shown_time(&claim->time, arrival_ms, &shown_ms)) {
        feed_clocks_note(&admission->clocks, clock, shown_ms, arrival_ms);
    }
    if (feed_clock_offset(clock, arrival_ms, out_s)) {
        return true;
    }
    feed_unnamed_keep(admission->unnamed, claim->line, slice_of(serial),
                      "has no time zone: it is being measured, or restart with --timezone",
                      "=ZONE");
    return false;
}

static bool judge(struct feed_admission *admission, const struct mail_claim *claim,
                  struct mail_ruling *out)
{
    const struct syslog_stamp stamp = syslog_line_stamp(claim->line);
    /* A line that states its own serial number must fit its host's binding, too. */
    struct feed_binding *named =
        claim->is_given ? NULL : feed_senders_named(&admission->senders, claim->host);
    if (named != NULL && feed_senders_admit(&admission->senders, named, &stamp) == NULL) {
        keep_stranger(admission, claim, named, stamp.address);
        return false;
    }
    struct feed_binding *current = feed_senders_find(&admission->senders, claim);
    if (current == NULL) {
        return true;
    }
    const struct feed_binding *binding = feed_senders_admit(&admission->senders, current, &stamp);
    if (binding == NULL) {
        keep_stranger(admission, claim, current, stamp.address);
        return false;
    }
    const char *serial = claim->is_given ? binding->serial : current->serial;
    out->serial = slice_of(serial);
    /* A line without a stamp keeps the time that an earlier release has given it. */
    out->is_measured = stamp.arrival_ms != 0 && (claim->time.kind == MAIL_TIME_LOCAL ||
                                                 claim->time.kind == MAIL_TIME_NO_YEAR);
    return !out->is_measured || measure(admission, claim, serial, stamp.arrival_ms, &out->offset_s);
}

static bool admit(void *context, const struct mail_claim *claim, struct mail_ruling *out)
{
    struct feed_admission *admission = context;
    const bool is_admitted = judge(admission, claim, out);
    if (admission->senders.is_changed || admission->clocks.is_changed) {
        save(admission);
    }
    return is_admitted;
}

static struct status load(struct feed_admission *admission)
{
    struct buffer text = {0};
    struct slice line;
    const struct status status = file_read(admission->path, FILE_SIZE_MAX, &text);
    for (struct slice rest = buffer_slice(&text); scan_line(&rest, &line);) {
        feed_senders_read(&admission->senders, line);
        feed_clocks_read(&admission->clocks, line);
    }
    buffer_release(&text);
    return status.code == STATUS_NOT_FOUND ? OK : status;
}

struct status feed_admission_open(struct feed_options *options, struct feed_unnamed *unnamed,
                                  uint64_t start_ms, struct feed_admission **out)
{
    struct feed_admission *admission = alloc_zeroed(1, sizeof *admission);
    admission->options = options;
    admission->unnamed = unnamed;
    (void)snprintf(admission->path, sizeof admission->path, "%s/" FILE_NAME, options->path);
    const struct status status = load(admission);
    if (failed(status)) {
        free(admission);
        return status;
    }
    feed_senders_configure(&admission->senders, &options->mail_logs, options->senders, start_ms);
    save(admission);
    options->mail_logs.admit = admit;
    options->mail_logs.admit_context = admission;
    *out = admission;
    return OK;
}

void feed_admission_close(struct feed_admission *admission)
{
    free(admission);
}

struct status feed_admission_catch_up(struct feed_admission *admission, struct slice saved,
                                      struct feed_link *link)
{
    if (admission->is_unsaved) {
        save(admission);
    }
    if (!admission->clocks.has_released) {
        return OK;
    }
    admission->clocks.has_released = false;
    admission->is_repeating = true;
    const struct status status =
        feed_unnamed_submit(admission->unnamed, admission->options, saved, link);
    admission->is_repeating = false;
    return status;
}

void feed_admission_report(const struct feed_admission *admission, struct rpc_feed_health *health)
{
    health->stranger = slice_of(admission->stranger);
    health->acceptance = slice_of(admission->acceptance);
    health->zoneless_serial = (struct slice){0};
    for (size_t i = 0; i < admission->clocks.count; i++) {
        if (admission->clocks.items[i].waiting_ms != 0) {
            health->zoneless_serial = slice_of(admission->clocks.items[i].serial);
        }
    }
}
