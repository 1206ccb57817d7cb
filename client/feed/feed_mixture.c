/*
 * Following the MIDs and ICIDs of each host.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed_mixture.h"

#include <stdio.h>

#include "base/units.h"
#include "parse/syslog.h"
#include "parse/text_scan.h"

#define FALLS_MIN 3
#define FALLS_SPAN_MS DAY_MS
#define WHOLE_SIZE (UINT64_C(256) << 10) /* The beginning of the input is looked at whole. */
#define TWIN_SPAN_MS 60000
#define SAMPLE_SHARE 100
#define MID_GAP_MAX 100 /* From one file of a gateway to its next. */

/* NULL if there are too many; their reader will say so. */
static struct feed_mixture_host *find_host(struct feed_mixture *mixture, struct slice name)
{
    const uint64_t hash = scan_hash(name);
    for (size_t i = 0; i < mixture->host_count; i++) {
        if (mixture->hosts[i].name_hash == hash) {
            return &mixture->hosts[i];
        }
    }
    if (mixture->host_count == MAIL_APPLIANCES_MAX) {
        return NULL;
    }
    mixture->hosts[mixture->host_count].name_hash = hash;
    return &mixture->hosts[mixture->host_count++];
}

static void forget_numbers(struct feed_mixture_host *host)
{
    host->header_count++;
    host->mids.number = 0;
    host->icids.number = 0;
}

/* Whether the number falls. */
static bool add_number(struct feed_series *series, uint64_t number, uint64_t at_ms)
{
    const bool falls = series->number != 0 && number <= series->number && at_ms > series->at_ms;
    if (falls && at_ms - series->fall_ms > FALLS_SPAN_MS) {
        series->fall_count = 0;
        series->fall_ms = at_ms;
    }
    series->fall_count += falls;
    series->number = number;
    series->at_ms = at_ms;
    return falls;
}

/* Whether a new MID comes from another file, as in "manager->/logs/esa2", and does not follow the last one. */
static bool add_path(struct feed_mixture_host *host, struct slice line,
                     const struct mail_frame *frame, uint64_t mid)
{
    struct slice front = {line.data,
                          (size_t)((const char *)frame->level.data - (const char *)line.data)};
    struct slice word;
    const bool has_path =
        !syslog_is_host(frame->host) && scan_until(&front, "->", &word) && scan_word(&front, &word);
    const uint64_t last_hash = host->path_hash;
    const uint64_t last_mid = host->mids.number;
    host->path_hash = has_path ? scan_hash(word) : 0;
    return host->path_hash != last_hash && last_mid != 0 &&
           (mid <= last_mid || mid - last_mid > MID_GAP_MAX);
}

/* Whether a recent line has given this MID another connection or sender. ICID 0 is the gateway's own rewriting. */
static bool add_fact(struct feed_mixture *mixture, const struct feed_mixture_host *host,
                     const struct mail_event *event, uint64_t at_ms)
{
    if ((event->kind != MAIL_START && event->kind != MAIL_FROM) || !event->has_mid ||
        event->icid == 0 || at_ms == 0) {
        return false;
    }
    const uint64_t parts[] = {host->name_hash, host->header_count, event->mid, event->kind};
    const struct feed_fact fact = {scan_hash((struct slice){parts, sizeof(parts)}),
                                   event->kind == MAIL_START ? event->icid : scan_hash(event->text),
                                   at_ms};
    struct feed_fact *slot = &mixture->facts[fact.key % FEED_MIXTURE_RECENT];
    const bool differs = slot->key == fact.key && slot->value != fact.value &&
                         at_ms < slot->at_ms + TWIN_SPAN_MS && slot->at_ms < at_ms + TWIN_SPAN_MS;
    *slot = fact;
    return differs;
}

static void warn(struct feed_mixture_host *known, struct slice host)
{
    if (known->is_reported) {
        return;
    }
    known->is_reported = true;
    const struct slice name = syslog_is_host(host) ? host : slice_of("one appliance");
    (void)fprintf(stderr,
                  "muster-feed: warning: the lines of %.*s seem to be those of several gateways: "
                  "their MIDs or ICIDs are interleaved or used twice. They get one serial number, "
                  "and messages "
                  "with the same MID are merged. Read each gateway's lines by themselves, or with "
                  "its own host in front.\n",
                  SLICE_ARG(name));
}

static bool read_line(struct feed_mixture *mixture, struct slice line)
{
    struct mail_frame frame;
    struct feed_mixture_host *host =
        mail_frame_parse(line, &frame) ? find_host(mixture, frame.host) : NULL;
    if (host == NULL) {
        return false;
    }
    const struct mail_event event = mail_event_parse(frame.text);
    const bool is_message = event.kind == MAIL_START;
    struct feed_series *series = is_message ? &host->mids : &host->icids;
    feed_offsets_read(&mixture->offsets, &host->appliance, &frame, &event);
    if (event.kind == MAIL_VERSION) {
        forget_numbers(host);
    }
    if (add_fact(mixture, host, &event, frame.time.ms)) {
        warn(host, frame.host);
        return true;
    }
    if (!is_message && event.kind != MAIL_ICID_NEW) {
        return false;
    }
    const bool is_other_log = is_message && add_path(host, line, &frame, event.mid);
    if (!add_number(series, is_message ? event.mid : event.icid, frame.time.ms) && !is_other_log) {
        return false;
    }
    const bool is_mixed = is_other_log || series->fall_count >= FALLS_MIN;
    mixture->is_suspect = true;
    if (is_mixed) {
        warn(host, frame.host);
    }
    return is_mixed;
}

bool feed_mixture_read(struct feed_mixture *mixture, struct slice chunk)
{
    struct slice line;
    bool is_mixed = false;
    mixture->size += chunk.size;
    const bool is_sample =
        mixture->is_suspect || mixture->sampled_size <= WHOLE_SIZE + mixture->size / SAMPLE_SHARE;
    mixture->sampled_size += is_sample ? chunk.size : 0;
    mixture->is_suspect = false;
    while (scan_until(&chunk, "\n", &line)) {
        if (is_sample || slice_has(line, "Start MID ") || slice_has(line, "Version: ") ||
            slice_has(line, "UTC: ")) {
            is_mixed |= read_line(mixture, line);
        }
    }
    return is_mixed;
}
