/*
 * The stored form of a feed's gaps.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed_gaps_file.h"

#include <stdio.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "tail/log_files.h"

/* If the times of the appliances are older, a gap only begins earlier than it need. */
#define TIMES_EVERY_MS 10000

struct stored_appliance {
    struct slice serial;
    struct slice host;
    uint64_t stored_ms;
    uint64_t seen_ms;
};

struct stored_gap {
    struct slice serial;
    uint64_t reason;
    uint64_t from_ms;
    uint64_t until_ms;
    uint64_t lines;
    uint64_t line_size;
    bool is_open;
    bool is_changed;
    bool waits;
};

struct stored {
    struct codec_list appliances;
    struct codec_list gaps;
    uint64_t mark_number;
    struct syslog_loss untaken;
};

static const struct codec_field appliance_fields[] = {
    CODEC_FIELD(struct stored_appliance, 1, serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
    CODEC_OPTIONAL(struct stored_appliance, 2, host, CODEC_BYTES, SYSLOG_MARK_HOST_SIZE_MAX),
    CODEC_FIELD(struct stored_appliance, 3, stored_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct stored_appliance, 4, seen_ms, CODEC_U64, UINT64_MAX),
};
static const struct codec appliance_codec =
    CODEC(struct stored_appliance, "appliance", appliance_fields);

static const struct codec_field gap_fields[] = {
    CODEC_OPTIONAL(struct stored_gap, 1, serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
    CODEC_FIELD(struct stored_gap, 2, reason, CODEC_U64, FEED_GAP_REASON_COUNT - 1),
    CODEC_FIELD(struct stored_gap, 3, from_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct stored_gap, 4, until_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct stored_gap, 5, lines, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct stored_gap, 6, line_size, CODEC_U64, UINT32_MAX),
    CODEC_OPTIONAL(struct stored_gap, 7, is_open, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct stored_gap, 8, is_changed, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct stored_gap, 9, waits, CODEC_BOOL, 1),
};
static const struct codec gap_codec = CODEC(struct stored_gap, "gap", gap_fields);

static const struct codec_field stored_fields[] = {
    CODEC_NESTED_OPTIONAL(struct stored, 1, appliances, CODEC_LIST, RPC_APPLIANCES_MAX,
                          &appliance_codec),
    CODEC_NESTED_OPTIONAL(struct stored, 2, gaps, CODEC_LIST, FEED_GAPS_MAX, &gap_codec),
    CODEC_FIELD(struct stored, 3, mark_number, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct stored, 4, untaken.messages, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct stored, 5, untaken.connections, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct stored, 6, untaken.failed_syncs, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct stored, 7, untaken.unclean_ends, CODEC_U64, UINT64_MAX),
};
static const struct codec stored_codec = CODEC(struct stored, "feed_gaps", stored_fields);

static void restore(const struct stored *stored, struct feed_gaps *gaps)
{
    const struct stored_appliance *appliances = stored->appliances.items;
    const struct stored_gap *items = stored->gaps.items;
    gaps->appliance_count = stored->appliances.count;
    gaps->count = stored->gaps.count;
    gaps->mark_number = stored->mark_number;
    gaps->untaken = stored->untaken;
    for (size_t i = 0; i < gaps->appliance_count; i++) {
        struct feed_appliance *one = &gaps->appliances[i];
        *one = (struct feed_appliance){.last_ms = appliances[i].stored_ms,
                                       .seen_ms = appliances[i].seen_ms,
                                       .stored_ms = appliances[i].stored_ms,
                                       .sample_ms = appliances[i].stored_ms,
                                       .has_open_gap = gaps->count > 0};
        (void)slice_to_text(appliances[i].serial, one->serial, sizeof one->serial);
        (void)slice_to_text(appliances[i].host, one->host, sizeof one->host);
    }
    for (size_t i = 0; i < gaps->count; i++) {
        struct feed_gap *one = &gaps->items[i];
        *one = (struct feed_gap){.reason = (enum feed_gap_reason)items[i].reason,
                                 .from_ms = items[i].from_ms,
                                 .until_ms = items[i].until_ms,
                                 .lines = items[i].lines,
                                 .line_size = items[i].line_size,
                                 .is_open = items[i].is_open,
                                 .is_resumed = true,
                                 .is_changed = items[i].is_changed,
                                 .wait_until_ms =
                                     items[i].waits ? clock_monotonic_ms() + FEED_GAP_WAIT_MS : 0};
        (void)slice_to_text(items[i].serial, one->serial, sizeof one->serial);
    }
}

struct status feed_gaps_file_open(struct feed_gaps_file *file, const char *checkpoint_path,
                                  struct feed_gaps *gaps)
{
    struct arena arena = {0};
    struct stored stored = {0};
    struct stat info;
    gaps->since_ms = clock_now_ms();
    if (checkpoint_path == NULL) {
        return OK;
    }
    if (snprintf(file->path, sizeof file->path, "%s" LOG_GAPS_SUFFIX, checkpoint_path) >=
        (int)sizeof file->path) {
        return fail(STATUS_INVALID, "checkpoint path is too long");
    }
    if (stat(checkpoint_path, &info) == 0) {
        gaps->since_ms = log_files_mtime_ns(&info) / 1000000;
    }
    const struct status status = log_state_load(file->path, &stored_codec, &arena, &stored);
    if (!failed(status)) {
        restore(&stored, gaps);
    } else if (status.code == STATUS_CORRUPT) {
        (void)fprintf(stderr,
                      "muster-feed: warning: %s is damaged; gaps that the cluster did not have yet "
                      "are forgotten\n",
                      file->path);
    }
    arena_release(&arena);
    gaps->must_save = failed(status); /* Saving reserves the file's space. */
    return status.code == STATUS_NOT_FOUND || status.code == STATUS_CORRUPT ? OK : status;
}

struct status feed_gaps_file_save(struct feed_gaps_file *file, struct feed_gaps *gaps,
                                  bool is_final)
{
    struct stored_appliance appliances[RPC_APPLIANCES_MAX];
    struct stored_gap items[FEED_GAPS_MAX];
    const bool is_due = gaps->must_save || (gaps->should_save &&
                                            (is_final || clock_monotonic_ms() >= file->next_at_ms));
    if (file->path[0] == '\0' || !is_due) {
        return OK;
    }
    struct stored stored = {.appliances = {.items = appliances, .count = gaps->appliance_count},
                            .gaps = {.items = items},
                            .mark_number = gaps->mark_number,
                            .untaken = gaps->untaken};
    for (size_t i = 0; i < gaps->appliance_count; i++) {
        const struct feed_appliance *one = &gaps->appliances[i];
        appliances[i] = (struct stored_appliance){slice_of(one->serial), slice_of(one->host),
                                                  one->stored_ms, one->seen_ms};
    }
    for (size_t i = 0; i < gaps->count; i++) {
        const struct feed_gap *one = &gaps->items[i];
        if (one->is_changed || one->is_open) {
            items[stored.gaps.count++] = (struct stored_gap){.serial = slice_of(one->serial),
                                                             .reason = one->reason,
                                                             .from_ms = one->from_ms,
                                                             .until_ms = one->until_ms,
                                                             .lines = one->lines,
                                                             .line_size = one->line_size,
                                                             .is_open = one->is_open,
                                                             .is_changed = one->is_changed,
                                                             .waits = one->wait_until_ms != 0};
        }
    }
    const struct status status = log_state_save(file->path, &stored_codec, &stored);
    if (!failed(status)) {
        gaps->must_save = false;
        gaps->should_save = false;
        file->next_at_ms = clock_monotonic_ms() + TIMES_EVERY_MS;
    }
    return status;
}
