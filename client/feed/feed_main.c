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
 * With --listen, the log is a folder that a thread writes received syslog into (syslog_server.h).
 *
 * With --print, records go to standard output instead, and nothing is remembered.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <time.h>
#include <unistd.h>

#include "assemble/input.h"
#include "base/clock.h"
#include "client/json_view.h"
#include "feed_batch.h"
#include "feed_link.h"
#include "feed_options.h"
#include "feed_summary.h"
#include "feed_unnamed.h"
#include "parse/log_kind.h"
#include "parse/time_zone.h"
#include "syslog_server.h"
#include "tail/log_files.h"
#include "tail/log_follow.h"

#define SAVE_EVERY_MS 1000
#define PROGRESS_EVERY_MS 200
#define POLL_EVERY_MS 1000   /* Besides inotify, which network file systems do not have. */
#define ARRIVAL_MAX_MS 30000 /* A file that others write to for longer is left to the next run. */
#define HELD_FILES (LOG_CHECKPOINT_FILES_MAX / 2)
#define EXIT_NO_SUCH_LOG 7 /* The file is another one than was said. */

static volatile sig_atomic_t stop;

struct feed {
    struct feed_options options;
    struct syslog_server *syslog; /* NULL: nothing is listened to. */
    struct log_follow *follow;    /* NULL: standard input. */
    struct input *input;
    struct feed_batch batch;
    struct feed_link link;
    struct feed_unnamed unnamed;
    int watch; /* inotify, -1: none. */
    uint64_t start_ms;
    uint64_t saved_ms;
    uint64_t position_min;   /* Nothing before it may be read again. */
    uint64_t saved_position; /* In the stream; UINT64_MAX: nothing saved yet. */
    uint64_t progress_ms;
    uint64_t told_others;
    uint64_t told_cuts;
    uint64_t waiting_ms; /* Since when, for a file; 0: not. */
    bool is_begun;       /* The first bytes were looked at. */
    bool is_other_log;   /* They are none of the log that was said. */
    enum log_kind kind;  /* What they are. */
    bool is_utf16;
    struct utf16_reader utf16; /* For a file that an editor saved so. */
    struct buffer text;        /* A chunk of it as UTF-8; or a record as JSON. */
};

static void on_signal(int number)
{
    (void)number;
    stop = 1;
}

/* -------------------------------------------------------------------------------- submitting */

static struct status submit(struct feed *feed)
{
    struct status status = OK;
    if (!feed->options.dry_run) {
        status = feed_link_submit(&feed->link, &feed->batch);
    }
    if (!failed(status)) {
        feed_batch_clear(&feed->batch);
    }
    return status;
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

static struct status on_record(void *context, const struct message_record *record,
                               uint64_t position)
{
    struct feed *feed = context;
    if (feed->options.print) {
        return print(feed, record);
    }
    struct status status = feed_batch_add(&feed->batch, record, position);
    if (status.code != STATUS_FULL) {
        return status;
    }
    status = submit(feed);
    return failed(status) ? status : feed_batch_add(&feed->batch, record, position);
}

/* -------------------------------------------------------------------------------- checkpoints */

static struct status save(struct feed *feed)
{
    uint64_t position = 0;
    struct buffer bytes = {0};
    if (feed->follow == NULL) {
        return OK;
    }
    if (feed->options.dry_run) {
        log_follow_forget(feed->follow, log_follow_position(feed->follow));
        return OK;
    }
    struct status status = input_checkpoint(feed->input, feed->batch.position, &position, &bytes);
    if (!failed(status) && feed->syslog != NULL && syslog_server_is_full(feed->syslog)) {
        feed->position_min =
            feed->batch.count == 0 ? log_follow_position(feed->follow) : feed->position_min;
    }
    position = position < feed->position_min ? feed->position_min : position;
    feed->saved_ms = clock_monotonic_ms();
    /* Writing the same again would also wake us up, if it lies in the log's folder. */
    if (!failed(status) && position != feed->saved_position) {
        status = log_follow_save(feed->follow, position, buffer_slice(&bytes));
        feed->saved_position = failed(status) ? feed->saved_position : position;
    }
    buffer_release(&bytes);
    return status;
}

static struct feed_summary summary_of(struct feed *feed, struct status outcome)
{
    struct syslog_counts syslog = {0};
    if (feed->syslog != NULL) {
        syslog_server_counts(feed->syslog, &syslog);
    }
    return (struct feed_summary){
        .log = input_counts(feed->input),
        .files = feed->follow != NULL ? log_follow_counts(feed->follow) : NULL,
        .link = feed->options.dry_run ? NULL : &feed->link,
        .syslog = syslog,
        .outcome = outcome,
        .took_ms = clock_monotonic_ms() - feed->start_ms,
        .zone = input_counts(feed->input)->times_guessed > 0 ? time_zone_name() : NULL,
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
    bool is_due = now_ms - feed->saved_ms >= SAVE_EVERY_MS ||
                  (feed->follow != NULL && log_follow_held(feed->follow) > HELD_FILES);
    return is_due ? save(feed) : OK;
}

/* ------------------------------------------------------------------------------------ reading */

static struct status refuse_log(struct feed *feed, const char *advice)
{
    const char *name = strcmp(feed->options.path, "-") == 0 ? "the input" : feed->options.path;
    feed->is_other_log = true;
    return fail(STATUS_INVALID, "%s is %s%s", name, log_kind_name(feed->kind), advice);
}

/* Whether a file is what it is taken for can be told before anything is submitted. */
static struct status judge(struct feed *feed, struct slice chunk)
{
    enum input_format format = INPUT_MAIL_LOGS;
    feed->is_begun = true;
    feed->kind = log_kind_of(chunk);
    if (feed->kind == LOG_KIND_UNKNOWN) {
        return OK; /* It may yet become one. */
    }
    if (input_format_of(feed->kind, &format)) {
        char advice[64];
        (void)snprintf(advice, sizeof(advice), "; read it with --format %s",
                       input_format_name(format));
        bool is_part = format == INPUT_SCANNER && feed->options.format == INPUT_MAIL_LOGS;
        return format == feed->options.format || is_part ? OK : refuse_log(feed, advice);
    }
    if (feed->kind == LOG_KIND_COMPRESSED) {
        return refuse_log(feed, "; unpack it and pipe it in, as in: xzcat FILE | muster-feed -");
    }
    if (feed->kind == LOG_KIND_CR) {
        return refuse_log(feed, "; pipe it in, as in: tr '\\r' '\\n' < FILE | muster-feed -");
    }
    if (feed->kind != LOG_KIND_UTF16_LE && feed->kind != LOG_KIND_UTF16_BE) {
        return refuse_log(feed, ", which muster-feed does not read");
    }
    feed->is_utf16 = true;
    feed->utf16.is_big = feed->kind == LOG_KIND_UTF16_BE;
    return feed->options.follow || feed->options.checkpoint_path != NULL
               ? refuse_log(feed, ", which can be read once, but not followed or resumed")
               : OK;
}

static struct status take_chunk(struct feed *feed, struct slice chunk)
{
    struct buffer text = {0};
    bool is_first = !feed->is_begun;
    struct status status = is_first ? judge(feed, chunk) : OK;
    if (!failed(status) && feed->is_utf16) {
        status = utf16_read(&feed->utf16, chunk, &text)
                     ? OK
                     : fail(STATUS_NO_MEMORY, "read text in UTF-16");
        chunk = buffer_slice(&text);
        status = is_first && !failed(status) ? judge(feed, chunk) : status;
    }
    if (!failed(status)) {
        status = input_read(feed->input, chunk);
    }
    buffer_release(&text);
    feed->is_other_log = feed->is_other_log || status.code == STATUS_INVALID;
    return failed(status) ? status : after_chunk(feed);
}

static struct status read_input(struct feed *feed)
{
    static char chunk[LOG_FOLLOW_CHUNK_SIZE];
    struct status status = OK;
    while (stop == 0 && !failed(status)) {
        ssize_t got = read(STDIN_FILENO, chunk, sizeof(chunk));
        if (got == 0) {
            break;
        }
        if (got > 0) {
            status = take_chunk(feed, (struct slice){.data = chunk, .size = (size_t)got});
        } else if (errno != EINTR) {
            status = fail_errno(errno, "read standard input");
        }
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

/* A service runs too long to leave these to the summary at its end. */
static void tell_troubles(struct feed *feed)
{
    const struct log_follow_counts *files = log_follow_counts(feed->follow);
    if (files->others > feed->told_others) {
        (void)fprintf(stderr,
                      "muster-feed: %llu files in %s are of other formats than %s, and left out\n",
                      (unsigned long long)(files->others - feed->told_others), feed->options.path,
                      input_format_name(feed->options.format));
        feed->told_others = files->others;
    }
    if (files->cuts > feed->told_cuts) {
        (void)fprintf(stderr, "muster-feed: a compressed file in %s is cut or damaged\n",
                      feed->options.path);
        feed->told_cuts = files->cuts;
    }
}

/* All that is there is read: nothing must wait in the batch for more to come. */
static struct status catch_up(struct feed *feed)
{
    struct status status = submit(feed);
    if (!failed(status)) {
        status = save(feed);
    }
    if (!failed(status)) {
        tell_troubles(feed);
        wait_for_more(feed);
    }
    return status;
}

/* Whether a single run waits for a file that is still being sent. */
static bool may_arrive(struct feed *feed)
{
    uint64_t now_ms = clock_monotonic_ms();
    bool waits = log_follow_waits(feed->follow);
    feed->waiting_ms = !waits ? 0 : feed->waiting_ms == 0 ? now_ms : feed->waiting_ms;
    return waits && now_ms - feed->waiting_ms < ARRIVAL_MAX_MS;
}

static struct status read_file(struct feed *feed)
{
    while (stop == 0) {
        struct slice chunk;
        struct status status = log_follow_read(feed->follow, &chunk);
        if (failed(status)) {
            return status;
        }
        if (chunk.size == 0 && !feed->options.follow && !may_arrive(feed)) {
            break;
        }
        status = chunk.size > 0 ? take_chunk(feed, chunk) : catch_up(feed);
        if (failed(status)) {
            return status;
        }
    }
    return OK;
}

/* A whole input that gave nothing is an error, not an empty day. */
static struct status check_sense(struct feed *feed)
{
    const struct mail_logs_counts *counts = input_counts(feed->input);
    if (counts->records == 0 && counts->lines_no_serial > 0) {
        feed->is_other_log = true;
        return fail(STATUS_INVALID,
                    "the log says no serial number of its appliance: give --serial");
    }
    const struct log_follow_counts *files =
        feed->follow == NULL ? NULL : log_follow_counts(feed->follow);
    if (counts->lines == 0 && files != NULL && files->cuts + files->others > 0) {
        feed->is_other_log = true;
        return fail(STATUS_INVALID, "%s: %s", feed->options.path,
                    files->cuts > 0 ? "compressed, and cut or damaged"
                                    : "all files there are of other kinds, see --format");
    }
    bool is_none = counts->lines > 0 && counts->lines_bad + counts->lines_unknown == counts->lines;
    return is_none ? refuse_log(feed, ": no line of it is one of the log that was said") : OK;
}

/* The checkpoint is taken before the open messages are given up: see the top of the file. */
static struct status finish(struct feed *feed)
{
    struct status status = submit(feed);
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
    if (!failed(status)) {
        status = submit(feed);
    }
    return failed(status) ? status : check_sense(feed);
}

static struct status run(struct feed *feed)
{
    struct status status = feed->follow != NULL ? read_file(feed) : read_input(feed);
    return failed(status) ? status : finish(feed);
}

/* ------------------------------------------------------------------------------------ opening */

static void watch_folder(struct feed *feed)
{
    struct log_files files;
    feed->watch = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
    if (feed->watch < 0 || failed(log_files_init(&files, feed->options.path, NULL))) {
        return; /* We look once a second anyway. */
    }
    (void)inotify_add_watch(feed->watch, files.folder, IN_MODIFY | IN_CREATE | IN_MOVED_TO);
}

static void choose_files(struct feed *feed)
{
    bool is_spool = feed->syslog != NULL;
    const struct log_folder_options options = {
        .kind = is_spool ? LOG_KIND_UNKNOWN : input_format_kind(feed->options.format),
        .removes = feed->options.remove && !feed->options.dry_run,
        .is_live = is_spool,
    };
    bool is_folder = log_follow_choose(feed->follow, &options);
    feed->options.mail_logs.in_turns = is_folder && !is_spool;
    feed->options.mail_logs.is_open = is_spool;
}

static struct status open_file(struct feed *feed, struct buffer *context, uint64_t *position)
{
    struct status status =
        log_follow_open(feed->options.path, feed->options.checkpoint_path, context, &feed->follow);
    if (failed(status)) {
        return status;
    }
    *position = log_follow_position(feed->follow);
    if (feed->options.follow) {
        log_follow_series(feed->follow);
    }
    choose_files(feed);
    return feed_unnamed_open(&feed->unnamed, &feed->options, buffer_slice(context), &feed->link);
}

static struct status open_log(struct feed *feed)
{
    struct buffer context = {0};
    uint64_t position = 0;
    struct status status = OK;
    if (feed->options.syslog.door_count > 0) {
        status = syslog_server_start(&feed->options.syslog, feed->options.path, &feed->syslog);
    }
    if (!failed(status) && strcmp(feed->options.path, "-") != 0) {
        status = open_file(feed, &context, &position);
    }
    /* A resumed log was checked at its beginning, and the spool is our own: neither is checked now. */
    feed->is_begun = context.size > 0 || feed->syslog != NULL;
    if (!failed(status)) {
        struct input_start start = {feed->options.format, position, buffer_slice(&context)};
        status = input_create(&start, &feed->options.mail_logs, feed, on_record, &feed->input);
    }
    buffer_release(&context);
    return status;
}

static int exit_code(const struct feed *feed, struct status status)
{
    if (feed->is_other_log) {
        return EXIT_NO_SUCH_LOG;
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

    feed_batch_init(&feed.batch, feed.options.batch);
    feed.link = (struct feed_link){
        .options = &feed.options.connection,
        .feed = slice_of(input_format_name(feed.options.format)),
        .give_up_after_ms = feed.options.give_up_after_s * 1000,
        .stop = &stop,
    };
    struct status status = open_log(&feed);
    if (!failed(status)) {
        if (feed.options.follow) {
            watch_folder(&feed);
        }
        status = run(&feed);
        report(&feed, status);
    }
    if (failed(status)) {
        (void)fprintf(stderr, "muster-feed: %s\n", status.message);
    }
    feed_link_close(&feed.link);
    feed_batch_release(&feed.batch);
    buffer_release(&feed.text);
    syslog_server_stop(feed.syslog);
    input_destroy(feed.input);
    feed_unnamed_close(&feed.unnamed);
    log_follow_close(feed.follow);
    if (feed.watch >= 0) {
        close(feed.watch);
    }
    return exit_code(&feed, status);
}
