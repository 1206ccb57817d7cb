/*
 * Turning lines and losses into gaps and covers, and sending those.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed_gaps.h"

#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/units.h"
#include "parse/syslog.h"
#include "protocol/methods.h"

#define SEND_EVERY_MS 10000
/* A log that has moved on by so much may have ended a silence. */
#define URGENT_STEP_MS 240000
/* A file continues another if it begins so soon after the end of that. Appliances roll their logs over less often. */
#define FILE_STEP_MAX_MS 30000
/* Cut lines that are further apart are two gaps. */
#define CUT_STEP_MAX_MS 600000
/* An appliance that has sent nothing for so long has no share in a loss. */
#define ABSENCE_MAX_MS (7 * DAY_MS)

static const char *const reason_names[FEED_GAP_REASON_COUNT] = {
    [FEED_GAP_UNCLEAN_END] = LOSS_REASON_UNCLEAN_END,
    [FEED_GAP_DROPPED] = LOSS_REASON_DROPPED,
    [FEED_GAP_ROTATION] = LOSS_REASON_ROTATION,
    [FEED_GAP_CUT_LINES] = LOSS_REASON_CUT_LINES,
    [FEED_GAP_CUT_LINKS] = LOSS_REASON_CUT_LINES,
    [FEED_GAP_CUT_SUBJECTS] = LOSS_REASON_CUT_LINES,
};

static struct slice cut_name(enum feed_gap_reason reason)
{
    if (reason == FEED_GAP_CUT_LINKS) {
        return slice_of(CUT_PART_LINKS);
    }
    return slice_of(reason == FEED_GAP_CUT_SUBJECTS ? CUT_PART_SUBJECTS : "");
}

/* ---------------------------------------------------------------------------------------- covers */

static struct rpc_log_cover cover_of(const struct feed_appliance *appliance)
{
    return (struct rpc_log_cover){slice_of(appliance->serial), appliance->from_ms,
                                  appliance->until_ms, appliance->pause_ms};
}

static bool has_new_cover(const struct feed_appliance *appliance)
{
    return appliance->from_ms != 0 && appliance->until_ms > appliance->told_ms;
}

static void keep_cover(struct feed_gaps *gaps, struct rpc_log_cover cover)
{
    if (gaps->cover_count < RPC_GAPS_REPORTED_MAX) {
        gaps->covers[gaps->cover_count++] = cover;
        return;
    }
    struct rpc_log_cover *shortest = &cover;
    for (size_t i = 0; i < gaps->cover_count; i++) {
        struct rpc_log_cover *one = &gaps->covers[i];
        if (one->until_ms - one->from_ms < shortest->until_ms - shortest->from_ms) {
            shortest = one;
        }
    }
    *shortest = cover;
}

static void end_stretch(struct feed_gaps *gaps, struct feed_appliance *appliance)
{
    if (has_new_cover(appliance)) {
        keep_cover(gaps, cover_of(appliance));
    }
    appliance->from_ms = 0;
}

static void extend_stretch(struct feed_gaps *gaps, struct feed_appliance *appliance, uint64_t at_ms)
{
    if (appliance->file != gaps->file &&
        (at_ms > appliance->until_ms + FILE_STEP_MAX_MS || at_ms < appliance->from_ms)) {
        end_stretch(gaps, appliance);
    }
    appliance->file = gaps->file;
    if (appliance->from_ms == 0) {
        appliance->from_ms = at_ms;
        appliance->until_ms = at_ms;
        appliance->told_ms = 0;
    } else if (at_ms > appliance->until_ms) {
        appliance->pause_ms = MAX(appliance->pause_ms, at_ms - appliance->until_ms);
        appliance->until_ms = at_ms;
    }
}

static void keep_mids(struct feed_gaps *gaps, struct feed_appliance *appliance)
{
    if (appliance->mids.count > 0 && gaps->mid_count < RPC_GAPS_REPORTED_MAX) {
        appliance->mids.serial = slice_of(appliance->serial);
        gaps->mids[gaps->mid_count++] = appliance->mids;
    }
    appliance->mids.count = 0;
}

/* Messages that begin together may be logged out of order. */
static void note_mid(struct feed_gaps *gaps, struct feed_appliance *appliance, uint64_t mid)
{
    struct rpc_mid_range *range = &appliance->mids;
    const bool is_later = mid > range->last;
    if (range->last == 0 || (is_later ? mid - range->last > RPC_MID_SKIPS_MAX + 1
                                      : range->last - mid > RPC_MID_COUNT_MIN)) {
        if (appliance->mid_streak >= RPC_MID_COUNT_MIN) {
            keep_mids(gaps, appliance);
        }
        gaps->is_urgent |= range->last == 0 || appliance->mid_streak >= RPC_MID_COUNT_MIN;
        appliance->mid_streak = 0;
        *range = (struct rpc_mid_range){0};
    }
    if (range->count == 0) {
        range->first = mid;
        range->from_ms = range->until_ms = appliance->last_ms;
    }
    range->first = MIN(range->first, mid);
    range->last = MAX(range->last, mid);
    range->until_ms = MAX(range->until_ms, appliance->last_ms);
    range->count++;
    appliance->mid_streak++;
}

void feed_gaps_drop_covers(struct feed_gaps *gaps)
{
    gaps->cover_count = 0;
    gaps->mid_count = 0;
    for (size_t i = 0; i < gaps->appliance_count; i++) {
        gaps->appliances[i].mids.count = 0;
        gaps->appliances[i].from_ms = 0;
    }
}

/* ------------------------------------------------------------------------------------------ gaps */

static void widen(struct feed_gaps *gaps, struct feed_gap *gap, uint64_t at_ms)
{
    gap->from_ms = at_ms < gap->from_ms ? at_ms : gap->from_ms;
    gap->until_ms = at_ms > gap->until_ms ? at_ms : gap->until_ms;
    gap->is_changed = true;
    gaps->must_save = true;
}

/* The newest gap of an appliance for a reason; NULL if it has none. */
static struct feed_gap *find_gap(struct feed_gaps *gaps, const char *serial,
                                 enum feed_gap_reason reason)
{
    for (size_t i = gaps->count; i > 0; i--) {
        struct feed_gap *gap = &gaps->items[i - 1];
        if (gap->reason == reason && strcmp(gap->serial, serial) == 0) {
            return gap;
        }
    }
    return NULL;
}

/* Forget the oldest gap that the cluster has. False if there is none. */
static bool make_room(struct feed_gaps *gaps)
{
    for (size_t i = 0; i < gaps->count; i++) {
        if (!gaps->items[i].is_changed) {
            gaps->count--;
            memmove(&gaps->items[i], &gaps->items[i + 1], (gaps->count - i) * sizeof(*gaps->items));
            return true;
        }
    }
    return false;
}

/* The gap for a loss at `at_ms`: the last one if the loss touches it, else a new one. Without room, a gap grows. */
static struct feed_gap *gap_at(struct feed_gaps *gaps, const char *serial,
                               enum feed_gap_reason reason, uint64_t at_ms)
{
    const uint64_t step_ms = reason >= FEED_GAP_CUT_LINES ? CUT_STEP_MAX_MS : 0;
    struct feed_gap *gap = find_gap(gaps, serial, reason);
    const bool touches =
        gap != NULL &&
        (gap->is_open || (at_ms + step_ms >= gap->from_ms && at_ms <= gap->until_ms + step_ms));
    if (!touches && (gaps->count < FEED_GAPS_MAX || make_room(gaps))) {
        gap = &gaps->items[gaps->count++];
        *gap = (struct feed_gap){.reason = reason, .from_ms = at_ms, .until_ms = at_ms};
        (void)slice_to_text(slice_of(serial), gap->serial, sizeof gap->serial);
    } else if (gap == NULL) {
        gap = &gaps->items[gaps->count - 1];
        gap->serial[0] = '\0';
    }
    widen(gaps, gap, at_ms);
    return gap;
}

static bool is_concerned(const struct feed_appliance *appliance, struct slice host)
{
    return (host.size == 0 || slice_is(host, appliance->host)) &&
           clock_now_ms() < appliance->seen_ms + ABSENCE_MAX_MS;
}

static void note_handover(struct feed_appliance *appliance, uint64_t number)
{
    struct feed_handover *all = appliance->handovers;
    memmove(all + 1, all, (FEED_HANDOVERS_MAX - 1) * sizeof(*all));
    all[0] = (struct feed_handover){number, appliance->last_ms};
}

/* The time of the last line before a loss; see syslog_mark.since. */
static uint64_t time_before(const struct feed_appliance *appliance, uint64_t since)
{
    uint64_t at_ms = appliance->last_ms;
    for (size_t i = 0; since != 0 && i < FEED_HANDOVERS_MAX; i++) {
        if (appliance->handovers[i].number >= since) {
            at_ms = appliance->handovers[i].last_ms;
        }
    }
    return at_ms;
}

/* Lines are missing up to here. They are of the mark's host, or of anybody if that is empty. */
static void open_gaps(struct feed_gaps *gaps, enum feed_gap_reason reason,
                      const struct syslog_mark *mark, uint64_t lines)
{
    const struct slice host = mark->host;
    struct feed_gap *gap = NULL;
    size_t count = 0;
    for (size_t i = 0; i < gaps->appliance_count; i++) {
        struct feed_appliance *appliance = &gaps->appliances[i];
        if (is_concerned(appliance, host)) {
            end_stretch(gaps, appliance);
            appliance->has_open_gap = true;
            gap = gap_at(gaps, appliance->serial, reason, time_before(appliance, mark->since));
            widen(gaps, gap, appliance->last_ms);
            gap->is_open = true;
            gap->is_resumed = false;
            gap->wait_until_ms = clock_monotonic_ms() + FEED_GAP_WAIT_MS;
            count++;
        }
    }
    if (count == 0 && host.size == 0) {
        gap = gap_at(gaps, "", reason, gaps->since_ms);
        widen(gaps, gap, clock_now_ms());
    }
    /* If several appliances are concerned, any of them may have lost nothing. */
    if (gap != NULL && count <= 1) {
        gap->lines += lines;
    }
}

/* The appliance has a line behind its open gaps. */
static void close_gaps(struct feed_gaps *gaps, struct feed_appliance *appliance, uint64_t at_ms)
{
    appliance->has_open_gap = false;
    for (size_t i = 0; i < gaps->count; i++) {
        struct feed_gap *gap = &gaps->items[i];
        if (!gap->is_open ||
            (gap->serial[0] != '\0' && strcmp(gap->serial, appliance->serial) != 0)) {
            continue;
        }
        if (!gap->is_resumed || at_ms > gap->until_ms) {
            widen(gaps, gap, at_ms);
            gap->is_open = gaps->is_dropping;
            gap->wait_until_ms = 0;
        }
        appliance->has_open_gap |= gap->is_open;
    }
}

/* Open gaps that have waited until `monotonic_ms` end at the clock's time, unless a later line comes. */
static void end_waits(struct feed_gaps *gaps, uint64_t monotonic_ms)
{
    for (size_t i = 0; i < gaps->count; i++) {
        struct feed_gap *gap = &gaps->items[i];
        if (gap->wait_until_ms != 0 && gap->wait_until_ms <= monotonic_ms) {
            gap->wait_until_ms = 0;
            widen(gaps, gap, clock_now_ms() > gap->until_ms ? clock_now_ms() : gap->until_ms);
        }
    }
}

void feed_gaps_finish(struct feed_gaps *gaps)
{
    end_waits(gaps, UINT64_MAX);
}

/* ------------------------------------------------------------------------------ lines and losses */

/* NULL if there is no room for another appliance. */
static struct feed_appliance *find_or_add(struct feed_gaps *gaps, struct slice serial)
{
    if (slice_is(serial, gaps->appliances[gaps->last].serial)) {
        return &gaps->appliances[gaps->last];
    }
    for (size_t i = 0; i < gaps->appliance_count; i++) {
        if (slice_is(serial, gaps->appliances[i].serial)) {
            gaps->last = i;
            return &gaps->appliances[i];
        }
    }
    if (gaps->appliance_count == RPC_APPLIANCES_MAX || !slice_is_text(serial)) {
        return NULL;
    }
    struct feed_appliance *appliance = &gaps->appliances[gaps->appliance_count];
    if (!slice_to_text(serial, appliance->serial, sizeof appliance->serial)) {
        return NULL;
    }
    gaps->last = gaps->appliance_count++;
    return appliance;
}

static void note_time(struct feed_gaps *gaps, struct feed_appliance *appliance, uint64_t at_ms)
{
    if (appliance->last_ms == 0) {
        appliance->stored_ms = at_ms;
        appliance->sample_ms = at_ms;
        gaps->must_save = true;
    }
    gaps->is_urgent |= at_ms >= appliance->urgent_ms;
    appliance->last_ms = at_ms;
    appliance->seen_ms = clock_now_ms();
    if (gaps->spool_line.size > 0) {
        (void)slice_to_text(
            slice_cut(syslog_line_host(gaps->spool_line), SYSLOG_MARK_HOST_SIZE_MAX),
            appliance->host, sizeof appliance->host);
    }
    if (appliance->has_open_gap) {
        close_gaps(gaps, appliance, at_ms);
    }
    if (!gaps->is_dropping) {
        extend_stretch(gaps, appliance, at_ms);
    }
}

static enum feed_gap_reason reason_of_cut(const struct mail_line *line)
{
    if (line->cut_kind == MAIL_URL) {
        return FEED_GAP_CUT_LINKS;
    }
    return line->cut_kind == MAIL_SUBJECT ? FEED_GAP_CUT_SUBJECTS : FEED_GAP_CUT_LINES;
}

static void note_cut(struct feed_gaps *gaps, struct feed_appliance *appliance,
                     const struct mail_line *line)
{
    const uint64_t since_ms = line->cut_since_ms != 0 ? line->cut_since_ms : line->at_ms;
    struct feed_gap *gap = gap_at(gaps, appliance->serial, reason_of_cut(line), since_ms);
    widen(gaps, gap, line->at_ms);
    gap->lines++;
    gap->line_size = line->cut_size;
    /* The stretch ends before the first cut line. */
    if (appliance->from_ms < since_ms) {
        appliance->until_ms = appliance->until_ms < since_ms ? appliance->until_ms : since_ms - 1;
        end_stretch(gaps, appliance);
    }
    appliance->from_ms = 0;
}

void feed_gaps_note_line(struct feed_gaps *gaps, const struct mail_line *line)
{
    struct feed_appliance *appliance =
        line->serial.size == 0 || line->at_ms == 0 ? NULL : find_or_add(gaps, line->serial);
    if (appliance == NULL) {
        return;
    }
    /* A line without a time has that of the line before it, so only a new time says something. */
    if (line->at_ms != appliance->last_ms) {
        note_time(gaps, appliance, line->at_ms);
    }
    if (line->new_mid != 0) {
        note_mid(gaps, appliance, line->new_mid);
    }
    if (line->cut_size > 0) {
        note_cut(gaps, appliance, line);
    }
}

void feed_gaps_note_file(struct feed_gaps *gaps)
{
    gaps->file++;
}

void feed_gaps_note_hole(struct feed_gaps *gaps)
{
    open_gaps(gaps, FEED_GAP_ROTATION, &(struct syslog_mark){0}, 0);
}

static void end_stretches(struct feed_gaps *gaps, const struct syslog_mark *mark)
{
    for (size_t i = 0; i < gaps->appliance_count; i++) {
        if (mark->host.size > 0 && !slice_is(mark->host, gaps->appliances[i].host)) {
            continue;
        }
        end_stretch(gaps, &gaps->appliances[i]);
        if (mark->is_handover) {
            note_handover(&gaps->appliances[i], mark->number);
        }
    }
}

void feed_gaps_note_mark(struct feed_gaps *gaps, const struct syslog_mark *mark)
{
    const struct syslog_loss *loss = &mark->loss;
    end_stretches(gaps, mark);
    /* The last datagrams may have been dropped behind the last line. */
    for (size_t i = 0; gaps->is_dropping && !mark->is_dropping && i < gaps->count; i++) {
        if (gaps->items[i].is_open) {
            gaps->items[i].wait_until_ms = clock_monotonic_ms() + FEED_GAP_WAIT_MS;
        }
    }
    gaps->is_dropping = mark->is_dropping;
    if (syslog_loss_is_none(loss) || mark->number <= gaps->mark_number) {
        return;
    }
    gaps->mark_number = mark->number;
    gaps->must_save = true;
    syslog_loss_add(&gaps->untaken, loss);
    if (loss->unclean_ends > 0 || loss->failed_syncs > 0) {
        open_gaps(gaps, FEED_GAP_UNCLEAN_END, mark, 0);
    }
    if (loss->messages > 0 || loss->connections > 0) {
        open_gaps(gaps, FEED_GAP_DROPPED, mark, loss->messages);
    }
}

/* Only the times at one earlier position are remembered, so `stored_ms` can lag behind the checkpoint. */
void feed_gaps_note_checkpoint(struct feed_gaps *gaps, uint64_t position, uint64_t end)
{
    if (position < gaps->sample_position) {
        return;
    }
    for (size_t i = 0; i < gaps->appliance_count; i++) {
        struct feed_appliance *appliance = &gaps->appliances[i];
        const uint64_t stored_ms = position == end ? appliance->last_ms : appliance->sample_ms;
        gaps->should_save |= stored_ms != appliance->stored_ms;
        appliance->stored_ms = stored_ms;
        appliance->sample_ms = appliance->last_ms;
    }
    gaps->sample_position = end;
}

/* --------------------------------------------------------------------------------------- sending */

static bool is_ready(const struct feed_gap *gap)
{
    return gap->is_changed && gap->wait_until_ms == 0;
}

/* A new loss is told at once. For one that still waits for its end, that shows whether the cluster takes gaps. */
static bool has_news(const struct feed_gaps *gaps)
{
    for (size_t i = 0; i < gaps->count; i++) {
        if (is_ready(&gaps->items[i]) && !gaps->items[i].is_known) {
            return true;
        }
    }
    return !syslog_loss_is_none(&gaps->untaken);
}

static size_t list_gaps(const struct feed_gaps *gaps, struct rpc_log_gap out[FEED_GAPS_MAX])
{
    size_t count = 0;
    for (size_t i = 0; i < gaps->count; i++) {
        const struct feed_gap *gap = &gaps->items[i];
        if (is_ready(gap)) {
            out[count++] = (struct rpc_log_gap){.serial = slice_of(gap->serial),
                                                .from_ms = gap->from_ms,
                                                .until_ms = gap->until_ms,
                                                .reason = slice_of(reason_names[gap->reason]),
                                                .lines = gap->lines,
                                                .line_size = gap->line_size,
                                                .cut = cut_name(gap->reason)};
        }
    }
    return count;
}

/* The current stretches are sent like those that have ended, and go on. */
static void collect_covers(struct feed_gaps *gaps)
{
    for (size_t i = 0; i < gaps->appliance_count; i++) {
        struct feed_appliance *appliance = &gaps->appliances[i];
        if (has_new_cover(appliance)) {
            keep_cover(gaps, cover_of(appliance));
            appliance->told_ms = appliance->until_ms;
        }
        keep_mids(gaps, appliance);
        appliance->urgent_ms = appliance->last_ms + URGENT_STEP_MS;
    }
    gaps->is_urgent = false;
}

static void note_taken(struct feed_gaps *gaps)
{
    gaps->must_save |= !syslog_loss_is_none(&gaps->untaken);
    gaps->untaken = (struct syslog_loss){0};
    for (size_t i = 0; i < gaps->count; i++) {
        struct feed_gap *gap = &gaps->items[i];
        if (is_ready(gap)) {
            gap->is_changed = false;
            gap->is_known = true;
            gaps->must_save = true;
        }
    }
}

void feed_gaps_send(struct feed_gaps *gaps, struct feed_link *link,
                    const struct feed_gaps_sending *sending)
{
    struct rpc_log_gap items[FEED_GAPS_MAX];
    const uint64_t now_ms = clock_monotonic_ms();
    end_waits(gaps, now_ms);
    const bool is_due =
        now_ms >= gaps->next_at_ms || has_news(gaps) || (gaps->is_urgent && sending->has_covers);
    if (!sending->is_final && (now_ms < gaps->retry_at_ms || !is_due)) {
        return;
    }
    if (sending->has_covers) {
        collect_covers(gaps);
    }
    const struct rpc_gap_report report = {
        .feed = link->feed,
        .source = sending->source,
        .run = link->run,
        .gaps = {.items = items, .count = list_gaps(gaps, items)},
        .covers = {.items = gaps->covers, .count = sending->has_covers ? gaps->cover_count : 0},
        .mids = {.items = gaps->mids, .count = sending->has_covers ? gaps->mid_count : 0},
    };
    if (report.gaps.count == 0 && report.covers.count == 0 && report.mids.count == 0 &&
        !has_news(gaps)) {
        return;
    }
    const struct status status = feed_link_call(link, RPC_GAPS_REPORT, &report);
    if (!feed_link_is_outage(status)) {
        gaps->is_refused = failed(status);
    }
    if (failed(status)) {
        gaps->retry_at_ms = clock_monotonic_ms() + feed_link_retry_ms(status);
        return;
    }
    gaps->cover_count -= report.covers.count;
    gaps->mid_count -= report.mids.count;
    gaps->next_at_ms = clock_monotonic_ms() + SEND_EVERY_MS;
    note_taken(gaps);
}

void feed_gaps_report(const struct feed_gaps *gaps, struct rpc_feed_health *health)
{
    const struct syslog_loss loss = gaps->is_refused ? gaps->untaken : (struct syslog_loss){0};
    health->messages_lost = loss.messages;
    health->connections_cut = loss.connections + loss.unclean_ends;
    health->failed_syncs = loss.failed_syncs;
}
