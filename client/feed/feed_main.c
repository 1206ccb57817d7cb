/*
 * muster-feed: reads an appliance's log and submits its records to the cluster.
 *
 *     log file -> log_follow -> input -> batch -> node
 *                     ^                    |
 *                     +---- checkpoint <---+
 *
 * The checkpoint moves only over what the cluster has, so a crash at any moment costs nothing but
 * reading some lines again. At the end of input, messages that are still open are submitted as
 * incomplete; the checkpoint stays before them, so that a later run finds the rest of their lines.
 *
 * While the cluster stores up to two batches of a file's records, the next is read (feed_link.h).
 *
 * Archives and exports reach the input as plain lines, too (tail/log_stage.h).
 *
 * With --listen, the log is a folder that a thread writes received syslog into (syslog_server.h). Its lines are
 * read only from their appliances' own addresses, and when their times are certain (feed_admission.h).
 *
 * A message of which this receiver has missed the beginning is delayed a little, so that a second
 * receiver's whole record is stored first, and the part is a duplicate.
 *
 * The cluster is also told which periods of the log are missing, and which are whole (feed_gaps.h).
 *
 * With --print, records go to standard output instead, and nothing is remembered.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>
#include <malloc.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <time.h>
#include <unistd.h>

#include "assemble/input.h"
#include "base/clock.h"
#include "base/units.h"
#include "client/json_view.h"
#include "feed_admission.h"
#include "feed_batch.h"
#include "feed_gaps_file.h"
#include "feed_kept.h"
#include "feed_link.h"
#include "feed_losses.h"
#include "feed_mixture.h"
#include "feed_options.h"
#include "feed_report.h"
#include "feed_shifts.h"
#include "feed_stdin.h"
#include "feed_summary.h"
#include "feed_unnamed.h"
#include "feed_unread.h"
#include "parse/log_kind.h"
#include "parse/time_zone.h"
#include "syslog_server.h"
#include "tail/feed_exit.h"
#include "tail/log_follow.h"

#define SAVE_EVERY_MS 1000
#define PROGRESS_EVERY_MS 200
#define POLL_EVERY_MS 1000    /* Besides inotify, which network file systems do not have. */
#define ARRIVAL_MAX_MS 30000  /* A file that others write to for longer is left to the next run. */
#define STUCK_MAX_MS 3000     /* The syslog thread notices free space much sooner. */
#define DELETING_MAX_MS 10000 /* A busy cluster at its limit is always about to delete. */
#define PARTS_DELAY_MS 5000
#define NO_LOG_LINES 100000  /* Of which none is understood. */
#define FORMAT_LINES_MAX 200 /* A later line does not change the format. */
#define HELD_FILES (LOG_CHECKPOINT_FILES_MAX / 2)
#define AWAITING_SIZE_MAX (UINT64_C(256) << 20) /* Bytes that are kept for a silent appliance. */

/* Freed memory that stays with the process. Otherwise the kernel maps and zeroes it anew for each batch. */
#define KEPT_MEMORY_SIZE (16 << 20)

static volatile sig_atomic_t stop;

struct feed {
    struct feed_options options;
    struct syslog_server *syslog;       /* NULL: nothing is listened to. */
    struct syslog_counts syslog_counts; /* Once it has stopped. */
    struct log_follow *follow;          /* NULL: standard input. */
    struct input *input;
    struct feed_batch batch;
    /* The batches before it, the oldest first, whose answers have not been taken yet. */
    struct feed_batch sent[FEED_FLIGHTS_MAX];
    size_t sent_count;
    struct feed_batch parts; /* Delayed records. */
    uint64_t parts_due_ms;
    struct feed_link link;
    uint64_t repeated_hour_count; /* The end of summer time explains so many of `link.shifted`. */
    struct feed_unnamed unnamed;
    struct feed_admission *admission; /* NULL: nothing is listened to. */
    struct buffer context;            /* Of the last checkpoint. */
    uint64_t listening_ms;            /* No line of this run has arrived earlier. */
    struct feed_losses losses;
    struct feed_kept kept;
    struct feed_mixture mixture;
    struct feed_report report;
    struct feed_shifts shifts;
    struct feed_gaps gaps;
    struct feed_gaps_file gaps_file;
    struct feed_unread unread;
    const struct mail_logs_counts *counts; /* The input's, once it is read. */
    uint64_t header_lines;                 /* The header lines, as counted at the last line. */
    uint64_t blank_lines;                  /* The lines that stood for marks of the spool. */
    int watch;                             /* inotify, -1: none. */
    uint64_t start_ms;
    uint64_t saved_ms;
    uint64_t position_min;   /* Nothing before it may be read again. */
    uint64_t saved_position; /* In the stream; UINT64_MAX: nothing saved yet. */
    uint64_t progress_ms;
    uint64_t stuck_ms;    /* Since when all is read and the spool is full; 0: not. */
    uint64_t deleting_ms; /* Since when files wait for the cluster to end its deleting; 0: not. */
    bool is_unsaved;      /* The last checkpoint could not be written. */
    bool has_warned;      /* That the followed file is damaged or no log. */
    bool is_doubtful;     /* A single file or standard input does not begin like a log. */
    uint64_t waiting_ms;  /* Since when, for a file; 0: not. */
    bool is_begun;        /* The first bytes were looked at. */
    bool is_other_log;    /* They are none of the log that was said. */
    enum log_kind kind;   /* What they are. */
    bool is_format_open;  /* Neither --format nor a line has said it yet. */
    struct buffer text;   /* A record as JSON. */
    struct feed_stdin pipe;
};

static void on_signal(int number)
{
    (void)number;
    stop = 1;
}

/* -------------------------------------------------------------------------------- submitting */

static void send_report(struct feed *feed, bool is_final)
{
    struct rpc_feed_health *health = &feed->report.health;
    if (feed->syslog != NULL) {
        health->is_full = syslog_server_is_full(feed->syslog);
        feed_admission_report(feed->admission, health);
        feed_gaps_report(&feed->gaps, health);
        feed_unread_report(&feed->unread, clock_now_ms(), health);
        feed_shifts_report(&feed->shifts, clock_now_ms(), health);
    } else if (feed->follow != NULL) {
        health->files_unread = log_follow_counts(feed->follow)->unread;
        health->kept_mib =
            feed->options.remove ? feed_kept_check(&feed->kept, feed->options.path) : 0;
    }
    /* A file that is left unread for this reason is reported as such. */
    health->lacks_serial = feed->unnamed.has_lines && health->files_unread == 0;
    health->unnamed_host = slice_of(feed->unnamed.host);
    feed_report_send(&feed->report, &feed->link, is_final);
}

/* The batch must have been submitted. */
static void send_gaps(struct feed *feed, bool is_final)
{
    const struct feed_gaps_sending sending = {.source = slice_of(feed->report.source),
                                              .has_covers = feed->parts.count == 0,
                                              .is_final = is_final};
    if (!feed->options.dry_run) {
        feed_gaps_send(&feed->gaps, &feed->link, &sending);
    }
}

/* Whether the zone's clocks show this time twice, because summer time ends. */
static bool is_shown_twice(const struct time_zone *zone, uint64_t at_ms)
{
    const int64_t apart_ms = 3 * (int64_t)DAY_MS;
    const int64_t offsets_s[] = {time_zone_offset(zone, (int64_t)at_ms - apart_ms, NULL, 0),
                                 time_zone_offset(zone, (int64_t)at_ms + apart_ms, NULL, 0)};
    bool is = false;
    for (size_t i = 0; offsets_s[0] > offsets_s[1] && i < 2; i++) {
        const int64_t local_ms = (int64_t)at_ms + 1000 * offsets_s[i];
        is |= time_zone_offset(zone, local_ms, NULL, offsets_s[0]) !=
              time_zone_offset(zone, local_ms, NULL, offsets_s[1]);
    }
    return is;
}

static bool is_of_repeated_hour(const struct feed_options *options,
                                const struct message_record *record)
{
    const struct mail_zones *zones = &options->mail_logs.zones;
    bool is = false;
    for (size_t i = 0; !is && i <= zones->count; i++) {
        const struct time_zone *zone =
            i < zones->count ? zones->items[i].rules : zones->others.rules;
        is = is_shown_twice(zone, record->start_ms) || is_shown_twice(zone, record->last_ms);
    }
    return is;
}

/* The right zone may shift the records of a repeated hour, because CEF does not say which of the two it means. */
static struct status submit_batch(struct feed *feed, struct feed_batch *batch)
{
    const uint64_t before = feed->link.shifted;
    const struct status status = feed_link_submit(&feed->link, batch);
    uint64_t left = feed->link.is_import ? feed->link.shifted - before : 0;
    for (size_t i = 0; left > 0 && i < batch->count; i++) {
        if (is_of_repeated_hour(&feed->options, &batch->records[i])) {
            feed->repeated_hour_count++;
            left--;
        }
    }
    return status;
}

static struct status submit_parts(struct feed *feed)
{
    struct status status = submit_batch(feed, &feed->parts);
    if (!failed(status)) {
        feed_batch_clear(&feed->parts);
    }
    return status;
}

static uint64_t count_too_old(const struct feed *feed)
{
    return feed->link.old.refused.count + feed->link.old.crowded_count;
}

static bool is_in_other_zone(const struct feed *feed)
{
    return feed->link.is_import && feed->link.shifted > feed->repeated_hour_count;
}

/* The cluster has the batch when this succeeds. */
static struct status settle(struct feed *feed, struct feed_batch *batch)
{
    const uint64_t rejected = feed->link.rejected;
    const uint64_t too_old = count_too_old(feed);
    const uint64_t shifted = feed->link.shifted;
    struct status status = feed->options.dry_run ? OK : submit_batch(feed, batch);
    if (feed->link.rejected > rejected || count_too_old(feed) > too_old) {
        feed_gaps_drop_covers(&feed->gaps);
    }
    if (!failed(status) && feed->link.rejected > rejected && feed->follow != NULL) {
        status = log_follow_keep(feed->follow, batch->position, batch->last, LOG_KEEP_REJECTED);
    }
    if (!failed(status) && count_too_old(feed) > too_old && feed->follow != NULL) {
        status = log_follow_keep(feed->follow, batch->position, batch->last, LOG_KEEP_TOO_OLD);
    }
    if (!failed(status) && feed->link.shifted > shifted && is_in_other_zone(feed) &&
        feed->follow != NULL) {
        status = log_follow_keep(feed->follow, batch->position, batch->last, LOG_KEEP_SHIFTED);
    }
    if (!failed(status)) {
        feed_batch_clear(batch);
    }
    return status;
}

static struct status settle_oldest(struct feed *feed)
{
    const struct status status = settle(feed, &feed->sent[0]);
    if (!failed(status)) {
        feed->sent_count--;
        memmove(feed->sent, feed->sent + 1, feed->sent_count * sizeof *feed->sent);
    }
    return status;
}

static struct status settle_sent(struct feed *feed)
{
    struct status status = OK;
    while (!failed(status) && feed->sent_count > 0) {
        status = settle_oldest(feed);
    }
    return status;
}

static bool are_parts_due(const struct feed *feed)
{
    return feed->parts.count > 0 && clock_monotonic_ms() >= feed->parts_due_ms;
}

/* All that goes before the current batch. */
static struct status submit_earlier(struct feed *feed)
{
    const struct status status = settle_sent(feed);
    return failed(status) || !are_parts_due(feed) ? status : submit_parts(feed);
}

static struct status submit(struct feed *feed)
{
    struct status status = submit_earlier(feed);
    status = failed(status) ? status : settle(feed, &feed->batch);
    if (!failed(status)) {
        send_report(feed, false);
    }
    return status;
}

/* Standard input may block for long, and a batch that failed would not be tried again meanwhile. */
static struct status send_ahead(struct feed *feed)
{
    if (feed->follow == NULL || feed->options.dry_run) {
        return submit(feed);
    }
    const size_t sent_before = feed->sent_count;
    struct status status = are_parts_due(feed) ? submit_earlier(feed) : OK;
    while (!failed(status) && !feed_link_may_begin(&feed->link, feed->sent_count)) {
        status = settle_oldest(feed);
    }
    if (failed(status)) {
        return status;
    }
    if (feed->sent_count < sent_before) {
        send_report(feed, false);
    }
    feed_link_begin(&feed->link, &feed->batch);
    feed->sent[feed->sent_count++] = feed->batch;
    feed_batch_init(&feed->batch, feed->options.batch);
    return OK;
}

static struct status print(struct feed *feed, const struct message_record *record)
{
    buffer_clear(&feed->text);
    struct status status = json_view(record_form_of(record)->view, record, false, &feed->text);
    if (!failed(status) &&
        (fwrite(feed->text.data, feed->text.size, 1, stdout) != 1 || putchar('\n') == EOF)) {
        status = fail_errno(errno, "write to standard output");
    }
    return status;
}

static bool lacks_beginning(const struct message_record *record)
{
    return record->mid != 0 && !record->supplement &&
           (!record->started || (record->icid != 0 && record->sender_ip.size == 0));
}

/* After a failure, the record is submitted without a delay. */
static struct status delay(struct feed *feed, const struct message_record *record,
                           uint64_t position)
{
    if (feed->parts.count == 0) {
        feed->parts_due_ms = clock_monotonic_ms() + PARTS_DELAY_MS;
    }
    return feed_batch_add(&feed->parts, record, position);
}

static struct status on_record(void *context, const struct message_record *record,
                               uint64_t position)
{
    struct feed *feed = context;
    if (feed->options.print) {
        return print(feed, record);
    }
    if (feed->syslog != NULL && feed->options.format == INPUT_MAIL_LOGS &&
        lacks_beginning(record) && !failed(delay(feed, record, position))) {
        return OK;
    }
    struct status status = feed_batch_add(&feed->batch, record, position);
    if (status.code == STATUS_FULL) {
        status = send_ahead(feed);
        status = failed(status) ? status : feed_batch_add(&feed->batch, record, position);
    }
    feed->batch.last = feed->follow == NULL ? 0 : log_follow_position(feed->follow) - 1;
    if (failed(status) || !feed->options.remove || feed->follow == NULL) {
        return status;
    }
    if (record->last_ms + FEED_OLD_MS >= clock_now_ms()) {
        return record_form_of(record)->kind == RECORD_WEB
                   ? OK
                   : log_follow_note_mail(feed->follow, position, feed->batch.last,
                                          record->start_ms);
    }
    feed->link.old.is_import = !feed->options.follow;
    return log_follow_keep(feed->follow, position, feed->batch.last, LOG_KEEP_OLD);
}

static void on_line(void *context, const struct mail_line *line)
{
    struct feed *feed = context;
    feed_report_on_line(&feed->report, line);
    /* The kept lines of feed_unnamed.h have no place in the log. */
    if (feed->counts == NULL) {
        return;
    }
    const uint64_t headers = feed->counts->kinds[MAIL_VERSION] + feed->counts->kinds[MAIL_OFFSET];
    if (headers == feed->header_lines) {
        feed_gaps_note_line(&feed->gaps, line);
    }
    feed->header_lines = headers;
}

static void on_misread(void *context, struct slice serial)
{
    struct feed *feed = context;
    feed_report_on_misread(&feed->report, serial);
}

/* -------------------------------------------------------------------------------- checkpoints */

/* A service outlasts a full disk: without a checkpoint, a restart only reads some lines again. */
static struct status write_checkpoint(struct feed *feed, uint64_t position, struct slice context)
{
    struct status status = feed_unnamed_sync(&feed->unnamed);
    if (!failed(status)) {
        status = feed_gaps_file_save(&feed->gaps_file, &feed->gaps, stop != 0);
    }
    status = failed(status) ? status : log_follow_save(feed->follow, position, context);
    if (failed(status) && (status.code != STATUS_FULL || !feed->options.follow)) {
        return status;
    }
    if (failed(status) && !feed->is_unsaved) {
        (void)fprintf(stderr, "muster-feed: continuing without a checkpoint: %s\n", status.message);
    } else if (!failed(status) && feed->is_unsaved) {
        (void)fputs("muster-feed: the checkpoint is saved again\n", stderr);
    }
    feed->is_unsaved = failed(status);
    feed->saved_position = position;
    return OK;
}

static struct status save(struct feed *feed)
{
    uint64_t position = 0;
    if (feed->follow == NULL) {
        return OK;
    }
    if (feed->options.dry_run) {
        log_follow_forget(feed->follow, log_follow_position(feed->follow));
        return OK;
    }
    if (log_follow_held(feed->follow) > HELD_FILES ||
        (feed->saved_position != UINT64_MAX &&
         log_follow_position(feed->follow) - feed->saved_position > AWAITING_SIZE_MAX)) {
        input_stop_awaiting(feed->input);
    }
    uint64_t unsafe =
        feed->parts.position < feed->batch.position ? feed->parts.position : feed->batch.position;
    for (size_t i = 0; i < feed->sent_count; i++) {
        unsafe = feed->sent[i].position < unsafe ? feed->sent[i].position : unsafe;
    }
    buffer_clear(&feed->context);
    struct status status = input_checkpoint(feed->input, unsafe, &position, &feed->context);
    position = position < feed->position_min ? feed->position_min : position;
    uint64_t now_ms = clock_monotonic_ms();
    feed_gaps_note_checkpoint(&feed->gaps, position, log_follow_position(feed->follow));
    /* Writing the same again would also wake us up, if it lies in the log's folder. */
    bool is_due = position != feed->saved_position || log_follow_has_longer_head(feed->follow) ||
                  (feed->is_unsaved && now_ms - feed->saved_ms >= SAVE_EVERY_MS);
    feed->saved_ms = now_ms;
    if (!failed(status) && is_due) {
        status = write_checkpoint(feed, position, buffer_slice(&feed->context));
    } else if (!feed->is_unsaved) {
        /* A failure shows with the next checkpoint. */
        (void)failed(feed_gaps_file_save(&feed->gaps_file, &feed->gaps, stop != 0));
    }
    return status;
}

/* What was just stored may push out the mail of earlier files, so they stay until the cluster has made room. */
static struct status remove_files(struct feed *feed, bool is_all_read)
{
    if (stop != 0 || feed->follow == NULL ||
        !log_follow_awaits_cluster(feed->follow, is_all_read)) {
        feed->deleting_ms = 0;
        return OK;
    }
    struct status status = submit(feed);
    if (failed(status)) {
        return status;
    }
    status = feed_link_ask_deleted(&feed->link);
    if (failed(status)) {
        return stop != 0 ? OK : status;
    }
    if (feed->deleting_ms == 0) {
        feed->deleting_ms = clock_monotonic_ms();
    }
    if (is_all_read && feed->link.is_deleting &&
        clock_monotonic_ms() - feed->deleting_ms < DELETING_MAX_MS) {
        return OK;
    }
    feed->deleting_ms = 0;
    return log_follow_remove_mail(feed->follow, feed->link.mail_from_ms);
}

static struct feed_summary summary_of(struct feed *feed, struct status outcome)
{
    bool is_zone_guessed = input_counts(feed->input)->zone_gaps.is_guessed;
    return (struct feed_summary){
        .log = input_counts(feed->input),
        .files = feed->follow != NULL ? log_follow_counts(feed->follow) : NULL,
        .link = feed->options.dry_run ? NULL : &feed->link,
        .blank_lines = feed->blank_lines,
        .syslog = feed->syslog_counts,
        .ignores_others = feed->options.ignore >= FEED_IGNORE_FORMATS,
        .outcome = outcome,
        .took_ms = clock_monotonic_ms() - feed->start_ms,
        .zone = is_zone_guessed ? time_zone_name() : NULL,
    };
}

static struct status after_chunk(struct feed *feed)
{
    uint64_t now_ms = clock_monotonic_ms();
    if (!feed->options.quiet && now_ms - feed->progress_ms >= PROGRESS_EVERY_MS) {
        struct feed_summary summary = summary_of(feed, OK);
        feed_progress(&summary, feed->follow != NULL ? log_follow_remaining(feed->follow) : 0);
        feed->progress_ms = now_ms;
    }
    /* Many small files may not fill a batch, and each is held until its records are stored. */
    if (feed->follow != NULL && log_follow_held(feed->follow) > HELD_FILES) {
        const struct status status = submit(feed);
        return failed(status) ? status : save(feed);
    }
    return now_ms - feed->saved_ms >= SAVE_EVERY_MS ? save(feed) : OK;
}

/* ------------------------------------------------------------------------------------ reading */

static struct status refuse_log(struct feed *feed, const char *advice)
{
    const char *name = feed_options_input_name(&feed->options);
    feed->is_other_log = true;
    return fail(STATUS_INVALID, "%s is %s%s", name, log_kind_name(feed->kind), advice);
}

static void set_format(struct feed *feed, enum input_format format)
{
    feed->options.format = format;
    feed->link.feed = slice_of(input_format_name(format));
}

/* Until a line tells the format, the reader is that of mail logs. It reads scanners' lines, too. */
static struct status recognise(struct feed *feed, struct slice chunk)
{
    enum input_format format = INPUT_MAIL_LOGS;
    if (!feed->is_format_open || !input_format_of(log_kind_within(chunk), &format)) {
        return OK;
    }
    feed->is_format_open = false;
    if (format == INPUT_MAIL_LOGS || format == INPUT_SCANNER ||
        input_counts(feed->input)->lines > FORMAT_LINES_MAX) {
        return OK;
    }
    struct input *other = NULL;
    struct buffer context = {0};
    struct input_start start = {.format = format};
    struct status status = input_checkpoint(feed->input, UINT64_MAX, &start.position, &context);
    start.position = feed->follow == NULL ? 0 : log_follow_position(feed->follow) - chunk.size;
    start.saved = feed->is_begun ? buffer_slice(&context) : (struct slice){0};
    if (!failed(status)) {
        status = input_create(&start, &feed->options.mail_logs, feed, on_record, &other);
    }
    if (!failed(status)) {
        input_destroy(feed->input);
        feed->input = other;
        feed->is_doubtful = false;
        set_format(feed, format);
    }
    buffer_release(&context);
    return status;
}

/* A large file that is no log must not be read to its end first. */
static struct status check_is_log(struct feed *feed)
{
    const struct mail_logs_counts *counts = input_counts(feed->input);
    if (!feed->is_doubtful || feed->options.follow || feed->options.format_is_given ||
        counts->lines < NO_LOG_LINES || counts->lines_bad + counts->lines_unknown < counts->lines) {
        return OK;
    }
    return refuse_log(feed, "; if lines of a log come only later in it, give --format");
}

/* Whether a file is what it is taken for can be told before anything is submitted. */
static struct status judge(struct feed *feed, struct slice chunk)
{
    enum input_format format = INPUT_MAIL_LOGS;
    feed->is_begun = true;
    feed->kind = log_kind_within(chunk);
    feed->is_doubtful = feed->kind == LOG_KIND_UNKNOWN;
    if (feed->is_doubtful) {
        return OK; /* It may yet become one. */
    }
    if (input_format_of(feed->kind, &format)) {
        char advice[64];
        (void)snprintf(advice, sizeof(advice), "; read it with --format %s",
                       input_format_name(format));
        bool is_part = format == INPUT_SCANNER && feed->options.format == INPUT_MAIL_LOGS;
        return format == feed->options.format || is_part ? OK : refuse_log(feed, advice);
    }
    if (feed->kind == LOG_KIND_WRAPPED) {
        return refuse_log(feed, FEED_WRAPPED_ADVICE);
    }
    if (feed->kind == LOG_KIND_CR) {
        return refuse_log(feed, "; pipe it in, as in: tr '\\r' '\\n' < FILE | muster-feed -");
    }
    /* The file was still empty when it was opened. */
    return refuse_log(feed, log_kind_class(feed->kind) == LOG_CLASS_OTHER
                                ? ", which muster-feed does not read"
                                : "; start muster-feed again to read it");
}

/* The reader has just been given the last `size` bytes that were read. */
static struct status note_losses(struct feed *feed, size_t size)
{
    return feed->follow == NULL
               ? OK
               : feed_losses_note(&feed->losses, input_counts(feed->input), feed->follow,
                                  log_follow_position(feed->follow) - size);
}

static struct status note_mixture(struct feed *feed, struct slice chunk)
{
    if (feed->options.format != INPUT_MAIL_LOGS || !feed_mixture_read(&feed->mixture, chunk) ||
        feed->follow == NULL || feed->syslog != NULL) {
        return OK;
    }
    const uint64_t position = log_follow_position(feed->follow) - chunk.size;
    return log_follow_keep(feed->follow, position, position, LOG_KEEP_MIXED);
}

/* The input counts positions, so it gets an empty line for each byte of a mark. */
static struct status skip_mark(struct feed *feed, size_t size)
{
    struct status status = OK;
    feed->blank_lines += size;
    for (size_t i = 0; i < size && !failed(status); i++) {
        status = input_read(feed->input, slice_of("\n"));
    }
    return status;
}

/* Line by line, because only the spool's own form of a line tells who has sent it. */
static struct status read_spool(struct feed *feed, struct slice chunk)
{
    for (const char *end; (end = memchr(chunk.data, '\n', chunk.size)) != NULL;) {
        struct syslog_mark mark;
        const struct slice line = {chunk.data, (size_t)(end - (const char *)chunk.data)};
        chunk = (struct slice){end + 1, chunk.size - line.size - 1};
        const uint64_t bad = feed->counts->lines_bad;
        const bool is_mark = syslog_mark_parse(line, &mark);
        feed->gaps.spool_line = line;
        const struct status status =
            is_mark ? skip_mark(feed, line.size + 1)
                    : input_read(feed->input, (struct slice){line.data, line.size + 1});
        feed->gaps.spool_line = (struct slice){0};
        if (failed(status)) {
            return status;
        }
        if (is_mark) {
            feed_gaps_note_mark(&feed->gaps, &mark);
        } else {
            feed_unread_note(&feed->unread, line, feed->counts->lines_bad == bad);
        }
    }
    return input_read(feed->input, chunk);
}

static void begin_file(struct feed *feed)
{
    input_begin_file(feed->input);
    if (!log_follow_is_continuous(feed->follow)) {
        feed_gaps_note_file(&feed->gaps);
    }
}

/* The first records may wait for the cluster. Without the file's first bytes, a restart would not look for its copy. */
static bool lacks_checkpoint(const struct feed *feed)
{
    return feed->options.follow && feed->follow != NULL &&
           (feed->saved_position == UINT64_MAX || log_follow_has_longer_head(feed->follow));
}

/* A service reads the lines of today, so it continues if an appliance's calendar is wrong. */
static struct status check_year(const struct feed *feed)
{
    const uint64_t year = input_counts(feed->input)->missed_leap_year;
    if (year == 0 || feed->options.follow) {
        return OK;
    }
    return fail(STATUS_INVALID,
                "the log has 29 February, but was read as of a year without it: undo what was "
                "stored, and give --year %llu",
                (unsigned long long)year);
}

static struct status take_chunk(struct feed *feed, struct slice chunk)
{
    struct status status = recognise(feed, chunk);
    if (!failed(status) && !feed->is_begun) {
        status = judge(feed, chunk);
    }
    if (!failed(status) && lacks_checkpoint(feed)) {
        status = save(feed);
    }
    if (feed->follow != NULL && log_follow_begins_file(feed->follow, chunk)) {
        begin_file(feed);
    }
    feed->counts = input_counts(feed->input);
    if (!failed(status)) {
        status = feed->syslog != NULL ? read_spool(feed, chunk) : input_read(feed->input, chunk);
    }
    feed->is_other_log = feed->is_other_log || status.code == STATUS_INVALID;
    status = failed(status) ? status : check_is_log(feed);
    status = failed(status) ? status : check_year(feed);
    status = failed(status) ? status : note_losses(feed, chunk.size);
    status = failed(status) ? status : note_mixture(feed, chunk);
    feed_losses_report_zones(&feed->losses, input_counts(feed->input));
    return failed(status) ? status : after_chunk(feed);
}

static struct status read_input(struct feed *feed)
{
    struct status status = OK;
    while (stop == 0 && !failed(status)) {
        struct slice chunk;
        status = feed_stdin_read(&feed->pipe, &chunk);
        if (failed(status) || chunk.size == 0) {
            break;
        }
        status = take_chunk(feed, chunk);
    }
    return status;
}

/* Until something happens in the log's folder, or for a second. */
static void wait_for_more(struct feed *feed)
{
    char events[4096];
    struct pollfd watched = {.fd = feed->watch, .events = POLLIN};
    if (poll(&watched, 1, POLL_EVERY_MS) > 0 && feed->watch >= 0) {
        (void)!read(feed->watch, events, sizeof(events)); /* That there are some is all we ask. */
    }
}

/* A service runs too long to leave these to its end. A folder reports its files by itself, but not
 * that it needs --fields. */
static void warn_of_file(struct feed *feed)
{
    const struct mail_logs_counts *counts = input_counts(feed->input);
    /* Lines without a serial number are reported as they come (feed_unnamed.h). */
    if (feed->has_warned || counts->lines_no_serial > 0 ||
        (log_follow_is_folder(feed->follow) && counts->lines_no_fields == 0)) {
        return;
    }
    struct status status = feed_losses_check(&feed->losses, counts, log_follow_counts(feed->follow),
                                             feed->is_doubtful);
    feed->has_warned = failed(status);
    if (feed->has_warned) {
        (void)fprintf(stderr, "muster-feed: warning: %s\n", status.message);
    }
}

/* Open messages hold their spool files, and their last lines cannot arrive while the spool is full.
 * Submit them as they are, so that the files can be removed. */
static struct status unblock_spool(struct feed *feed)
{
    uint64_t now_ms = clock_monotonic_ms();
    uint64_t position = log_follow_position(feed->follow);
    if (feed->syslog == NULL || !syslog_server_is_full(feed->syslog) ||
        feed->position_min == position) {
        feed->stuck_ms = 0;
        return OK;
    }
    feed->stuck_ms = feed->stuck_ms == 0 ? now_ms : feed->stuck_ms;
    if (now_ms - feed->stuck_ms < STUCK_MAX_MS) {
        return OK;
    }
    struct status status = input_flush(feed->input);
    status = failed(status) ? status : settle_sent(feed);
    status = failed(status) ? status : submit_parts(feed);
    status = failed(status) ? status : submit(feed);
    feed->position_min = failed(status) ? feed->position_min : position;
    return status;
}

/* Whether the end of a single run, or the removal of files, waits for a file that is still being sent. */
static bool may_arrive(struct feed *feed)
{
    uint64_t now_ms = clock_monotonic_ms();
    bool waits = log_follow_waits(feed->follow);
    feed->waiting_ms = !waits ? 0 : feed->waiting_ms == 0 ? now_ms : feed->waiting_ms;
    return waits && now_ms - feed->waiting_ms < ARRIVAL_MAX_MS;
}

/* The waiting lines have a reader of their own, which needs the link to itself. */
static struct status read_waiting(struct feed *feed)
{
    const struct mail_logs_counts *counts = feed->counts;
    feed->counts = NULL;
    const struct status status =
        feed_admission_catch_up(feed->admission, buffer_slice(&feed->context), &feed->link);
    feed->counts = counts;
    return status;
}

/* All that is there is read: nothing must wait in the batch for more to come. */
static struct status catch_up(struct feed *feed)
{
    for (size_t i = 0; feed->syslog != NULL && i < feed->report.count; i++) {
        const struct feed_tally *tally = &feed->report.items[i];
        feed_shifts_note(&feed->shifts, tally->serial, tally->counts.newest_ms, clock_now_ms());
    }
    struct status status = submit(feed);
    status = failed(status) ? status : unblock_spool(feed);
    if (!failed(status) && feed->options.follow) {
        send_gaps(feed, false);
    }
    status = failed(status) ? status : save(feed);
    if (!failed(status) && feed->admission != NULL) {
        status = read_waiting(feed);
    }
    if (!failed(status) && feed->options.follow && !may_arrive(feed)) {
        status = remove_files(feed, true);
    }
    if (!failed(status)) {
        feed_old_tell(&feed->link.old, false);
        warn_of_file(feed);
        wait_for_more(feed);
    }
    return status;
}

static void note_holes(struct feed *feed)
{
    if (feed_losses_report_holes(&feed->losses, log_follow_counts(feed->follow))) {
        feed_gaps_note_hole(&feed->gaps);
    }
}

static struct status read_file(struct feed *feed)
{
    while (stop == 0) {
        struct slice chunk;
        struct status status = log_follow_read(feed->follow, &chunk);
        if (failed(status)) {
            return status;
        }
        note_holes(feed);
        if (chunk.size == 0 && !feed->options.follow && !may_arrive(feed)) {
            break;
        }
        feed->stuck_ms = chunk.size > 0 ? 0 : feed->stuck_ms;
        status = chunk.size > 0 ? take_chunk(feed, chunk) : catch_up(feed);
        if (!failed(status) && log_follow_awaits_cluster(feed->follow, false)) {
            status = remove_files(feed, false);
        }
        if (failed(status)) {
            return status;
        }
    }
    return OK;
}

/* A run is a success only if all of its input was a log, and is stored. */
static struct status check_complete(struct feed *feed)
{
    struct status status = feed->follow == NULL ? OK : log_follow_sweep(feed->follow);
    while (!failed(status)) {
        status = remove_files(feed, true);
        if (feed->deleting_ms == 0) {
            break;
        }
        wait_for_more(feed);
    }
    if (failed(status)) {
        return status;
    }
    status = feed_losses_check(&feed->losses, input_counts(feed->input),
                               feed->follow == NULL ? NULL : log_follow_counts(feed->follow),
                               feed->is_doubtful);
    feed->is_other_log = failed(status);
    if (!failed(status) && feed->link.rejected > 0) {
        return fail(STATUS_REFUSED, "records that the cluster refused as invalid: %llu",
                    (unsigned long long)feed->link.rejected);
    }
    if (!failed(status) && feed->link.old.refused.count > 0) {
        return fail(STATUS_REFUSED, "records that are too old to fit into the cluster: %llu",
                    (unsigned long long)feed->link.old.refused.count);
    }
    if (!failed(status) && is_in_other_zone(feed)) {
        return fail(STATUS_REFUSED, "the stored times are unchanged. Undo the import whose time "
                                    "zone was wrong, and import its log again");
    }
    if (!failed(status) && feed->options.remove && feed->link.old.crowded_count > 0) {
        return fail(STATUS_REFUSED, "this import has met a limit, so its oldest records may be "
                                    "deleted already: see `muster retention log`");
    }
    return status;
}

/* The checkpoint is taken before the open messages are given up: see the top of the file. */
static struct status finish(struct feed *feed)
{
    feed->parts_due_ms = 0;
    struct status status = submit(feed);
    if (!failed(status) && feed->options.follow) {
        send_gaps(feed, true);
    }
    if (!failed(status)) {
        status = save(feed);
    }
    if (failed(status) || feed->options.follow || stop != 0) {
        return status;
    }
    bool waits = feed->follow != NULL && log_follow_line_waits(feed->follow, time(NULL));
    if (waits && !feed->options.quiet) {
        (void)fputs("muster-feed: the last line is incomplete; a later run will read it\n", stderr);
    }
    status = waits ? input_flush(feed->input) : input_finish(feed->input);
    status = failed(status) ? status : note_losses(feed, 1);
    status = failed(status) ? status : submit(feed);
    if (failed(status)) {
        return status;
    }
    send_report(feed, true);
    status = check_complete(feed);
    if (failed(status)) {
        feed_gaps_drop_covers(&feed->gaps);
    }
    feed_gaps_finish(&feed->gaps);
    send_gaps(feed, true);
    /* After a failure, the next run only sends a gap again. */
    (void)failed(feed_gaps_file_save(&feed->gaps_file, &feed->gaps, true));
    return status;
}

static struct status run(struct feed *feed)
{
    struct status status = feed->follow != NULL ? read_file(feed) : read_input(feed);
    status = failed(status) ? status : finish(feed);
    /* The summary must count what was sent. If it is reading that has failed, every batch still has its flight. */
    if (feed->link.flight_count == feed->sent_count) {
        (void)settle_sent(feed);
    }
    feed_link_abandon(&feed->link);
    return status;
}

/* ------------------------------------------------------------------------------------ opening */

static void watch_folder(struct feed *feed)
{
    feed->watch = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
    if (feed->watch < 0) {
        return; /* We look once a second anyway. */
    }
    (void)inotify_add_watch(feed->watch, log_follow_folder(feed->follow),
                            IN_MODIFY | IN_CREATE | IN_MOVED_TO);
}

/* A service waits for the first file of its folder. Anybody may send syslog, so that has no say. */
static void survey(struct feed *feed)
{
    enum log_kind kind = LOG_KIND_UNKNOWN;
    enum input_format format = INPUT_MAIL_LOGS;
    bool is_folder = log_follow_is_folder(feed->follow);
    while (
        !log_follow_survey(feed->follow, feed->options.subfolder, feed->options.charset, &kind) &&
        feed->options.follow && stop == 0) {
        wait_for_more(feed);
    }
    bool is_known = input_format_of(kind, &format);
    if (is_known && (is_folder || format != INPUT_SCANNER || log_follow_has_parts(feed->follow))) {
        set_format(feed, format);
    }
    feed->is_format_open = !is_known && !is_folder;
}

static struct status choose_files(struct feed *feed)
{
    bool is_spool = feed->syslog != NULL;
    const struct log_folder_options options = {
        .kind = is_spool ? LOG_KIND_UNKNOWN : input_format_kind(feed->options.format),
        .removes = feed->options.remove && !feed->options.dry_run,
        .is_live = is_spool,
        .ignores_unknown_lines = feed->options.remove_unknown,
        .ignores_foreign_files = feed->options.ignore == FEED_IGNORE_FILES,
        .has_one_serial = feed->options.mail_logs.serial != NULL,
        .has_serials =
            feed->options.mail_logs.serial != NULL || feed->options.mail_logs.serial_count > 0,
        .on_kept = feed_losses_report,
        .context = &feed->losses,
        .subfolder = feed->options.subfolder,
        .charset = feed->options.charset,
        .date_order = feed->options.date_order,
        .is_followed = feed->options.follow,
        .stop = &stop,
        .on_skip = feed_losses_report_skip,
    };
    bool is_folder = log_follow_is_folder(feed->follow);
    struct status status = log_follow_choose(feed->follow, &options);
    feed->losses.is_staged = !is_folder && log_follow_is_staged(feed->follow);
    feed->options.mail_logs.in_turns = (is_folder && !is_spool) || feed->losses.is_staged;
    feed->options.mail_logs.is_open = is_spool;
    feed->is_format_open = feed->is_format_open && !feed->losses.is_staged;
    return status;
}

static struct status open_file(struct feed *feed, const char *path, struct buffer *context,
                               uint64_t *position)
{
    struct status status =
        log_follow_open(path, feed->options.checkpoint_path, context, &feed->follow);
    if (failed(status)) {
        return status;
    }
    feed->losses.folder = log_follow_folder(feed->follow);
    feed->losses.last_cut = &log_follow_counts(feed->follow)->last_cut;
    if (feed->options.follow) {
        watch_folder(feed);
    }
    if (feed->is_format_open) {
        survey(feed);
    }
    status = choose_files(feed);
    if (!failed(status) && !feed->options.dry_run) {
        status = feed_gaps_file_open(&feed->gaps_file, feed->options.checkpoint_path, &feed->gaps);
    }
    if (!failed(status) && feed->syslog != NULL) {
        status = feed_admission_open(&feed->options, &feed->unnamed, feed->listening_ms,
                                     &feed->admission);
    }
    if (failed(status)) {
        return status;
    }
    *position = log_follow_position(feed->follow);
    return feed_unnamed_open(&feed->unnamed, &feed->options, buffer_slice(context), &feed->link);
}

static struct status open_log(struct feed *feed)
{
    struct buffer context = {0};
    uint64_t position = 0;
    struct status status = OK;
    feed->options.mail_logs.on_guess = feed_unnamed_on_guess;
    feed->is_format_open = !feed->options.format_is_given && feed->options.syslog.door_count == 0;
    if (feed->options.follow && !feed->options.dry_run) {
        feed_report_name(&feed->report, feed->options.path);
    }
    if (feed->options.syslog.door_count > 0) {
        feed->listening_ms = clock_now_ms();
        status = syslog_server_start(&feed->options.syslog, feed->options.path, &feed->syslog);
    }
    const char *path = feed->options.path;
    if (!failed(status) && strcmp(path, "-") == 0) {
        status = feed_stdin_open(&feed->pipe, &stop, &path);
    }
    if (!failed(status) && path != NULL) {
        status = open_file(feed, path, &context, &position);
    }
    /* A resumed log was checked at its beginning, and a folder or an archive checks each of its files. */
    feed->is_begun = context.size > 0 || feed->losses.is_staged ||
                     (feed->follow != NULL && log_follow_is_folder(feed->follow));
    if (!failed(status)) {
        struct input_start start = {feed->options.format, position, buffer_slice(&context)};
        status = input_create(&start, &feed->options.mail_logs, feed, on_record, &feed->input);
    }
    buffer_release(&context);
    return status;
}

static int exit_code(const struct feed *feed, struct status status)
{
    if (feed->options.has_run && is_in_other_zone(feed)) {
        return FEED_EXIT_OTHER_ZONE;
    }
    if (feed->is_other_log) {
        return FEED_EXIT_NO_SUCH_LOG;
    }
    return failed(status) ? rpc_exit_code(rpc_error_of_status(status.code)) : EXIT_SUCCESS;
}

static void report(struct feed *feed, struct status outcome)
{
    struct feed_summary summary = summary_of(feed, outcome);
    FILE *out = feed->options.print ? stderr : stdout; /* Records have the other one. */
    feed_progress_end();
    if (!feed->options.quiet && feed->options.json) {
        feed_summary_json(&summary, out);
    } else if (!feed->options.quiet) {
        feed_summary_table(&summary, out);
    }
    (void)fflush(out);
    feed_old_tell(&feed->link.old, true);
    feed_losses_report_unused_zones(&feed->losses, summary.log);
}

/* The messages that only this run has brought may all have wrong times. They stay if a repeated run would not bring
 * them again: from a pipe, or with a checkpoint. A caller that has named the run undoes it itself. */
static void take_back(struct feed *feed)
{
    const struct feed_options *options = &feed->options;
    if (!is_in_other_zone(feed) || options->has_run) {
        return;
    }
    const bool can_repeat =
        strcmp(options->path, "-") != 0 && options->checkpoint_path == NULL && !options->remove;
    const struct status status = can_repeat ? feed_link_undo(&feed->link) : OK;
    if (can_repeat && !failed(status)) {
        (void)fputs("muster-feed: this import has been undone, because its times may be wrong\n",
                    stderr);
    } else if (status.code != STATUS_NOT_FOUND) {
        (void)fprintf(stderr,
                      "muster-feed: this import's new messages may have wrong times. An admin can "
                      "delete them with `muster records undo %s`\n",
                      options->run);
    }
}

/* A host that has left its cluster collects no more mail logs. */
static void on_left(void *context, bool has_left)
{
    const struct feed *feed = context;
    if (feed->syslog != NULL) {
        syslog_server_suspend(feed->syslog, has_left);
    }
}

static void release_feed(struct feed *feed)
{
    feed_link_close(&feed->link);
    feed_batch_release(&feed->batch);
    for (size_t i = 0; i < feed->sent_count; i++) {
        feed_batch_release(&feed->sent[i]);
    }
    feed_batch_release(&feed->parts);
    buffer_release(&feed->text);
    feed_stdin_close(&feed->pipe);
    input_destroy(feed->input);
    feed_unnamed_close(&feed->unnamed);
    feed_admission_close(feed->admission);
    buffer_release(&feed->context);
    log_follow_close(feed->follow);
    feed_options_release(&feed->options);
    if (feed->watch >= 0) {
        close(feed->watch);
    }
}

int main(int argc, char **argv)
{
    struct feed feed = {
        .watch = -1, .start_ms = clock_monotonic_ms(), .saved_position = UINT64_MAX};
    struct sigaction action = {.sa_handler = on_signal}; /* No SA_RESTART: waits must end. */
    feed_options_parse(argc, argv, &feed.options);
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)mallopt(M_MMAP_THRESHOLD, KEPT_MEMORY_SIZE);
    (void)mallopt(M_TRIM_THRESHOLD, KEPT_MEMORY_SIZE);

    feed.mixture.offsets.is_overridden = feed.options.overrides_headers;
    feed.mixture.offsets.zones = &feed.options.mail_logs.zones;
    feed.losses.options = &feed.options;
    feed.options.mail_logs.on_line = feed.options.dry_run ? NULL : on_line;
    feed.options.mail_logs.on_misread = feed.options.dry_run ? NULL : on_misread;
    feed.options.mail_logs.line_context = &feed;
    feed_batch_init(&feed.batch, feed.options.batch);
    feed_batch_init(&feed.parts, feed.options.batch);
    feed.link = (struct feed_link){
        .nodes = feed.options.nodes,
        .node_count = feed.options.node_count,
        .feed = slice_of(input_format_name(feed.options.format)),
        .inexact_times =
            feed.options.syslog.door_count > 0 && feed.options.format == INPUT_MAIL_LOGS,
        .is_import = !feed.options.follow,
        .run = slice_of(feed.options.run),
        .give_up_after_ms = feed.options.give_up_after_s * 1000,
        .stop = &stop,
        .on_left = on_left,
        .context = &feed,
    };
    struct status status = open_log(&feed);
    bool is_open = !failed(status);
    status = is_open ? run(&feed) : status;
    /* What it still receives waits in the spool for the next run. */
    syslog_server_stop(feed.syslog, &feed.syslog_counts);
    if (is_open) {
        report(&feed, status);
    }
    if (failed(status)) {
        (void)fprintf(stderr, "muster-feed: %s\n", status.message);
    }
    take_back(&feed);
    release_feed(&feed);
    return exit_code(&feed, status);
}
