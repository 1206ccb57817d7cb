/*
 * The worker for verdicts that come after delivery: its table of files, and what a step does.
 *
 *              a step has made parts                ingest yields
 *     IDLE ─────────────────────────► PROPOSING ◄───────────────────► YIELDING
 *      ▲                                  │          the next step        │
 *      └──────── ingest is done ──────────┴───────────────────────────────┘
 *
 * Loading and sweeping happen only in IDLE, so the table does not change under a submission.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "file_verdicts.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/log.h"
#include "base/number.h"
#include "base/state_machine.h"
#include "base/units.h"
#include "file_conviction.h"
#include "protocol/record_verdict.h"
#include "store/command.h"
#include "store/find_applied.h"

#define RELOAD_MS HOUR_MS
#define RETRY_MS 10000U
/* A whole sweep that would only count the recipients again waits so long for each record of the last one, which is
 * about a hundred times what it costs. One with few records does not wait. */
#define RECOUNT_MS_PER_RECORD 50U
#define RECOUNT_FEW 100U
/* See on_mention(). */
#define RECOUNT_SETTLED_MS 60000U
/* How often the table is searched for those that are due. */
#define RECOUNT_MS 1000U

/* Loading pauses while so many files wait for their sweep. */
#define QUEUE_COUNT_MAX 64U

/* Sweeps in a row that each follow one with changes. Each reaches one more generation of copies. */
#define RESWEEPS_MAX 8U

struct malicious_file {
    char sha256[FILE_DIGEST_SIZE];
    /* Of the newest record that calls it malicious. */
    uint64_t sequence;
    struct buffer verdicts[FILE_VERDICTS_MAX];
    size_t verdict_count;
    /* When the newest of those was logged. */
    uint64_t convicted_ms;
    /* Empty unless a scan has convicted it; and the time of the newest such scan. */
    struct buffer shared;
    uint64_t scanned_ms;
    /* Whole sweeps that are due. The second one counts the recipients of what the first has changed. */
    unsigned whole_count;
    /* The newest record that a sweep has read. */
    uint64_t swept_sequence;
    /* Its alert may lack messages that came since the last whole sweep; and when the next may begin (monotonic). */
    bool needs_recount;
    uint64_t recount_at_ms;
    /* Looked up before the first sweep that follows a verdict record. */
    struct withdrawal_search withdrawal;

    bool is_queued;
    struct malicious_file *next_queued;
    unsigned resweep_count;
    /* The archive has not been searched for it since it was loaded. */
    bool is_unasked;

    /* Empty if the file reached nobody. */
    struct buffer alert;
    uint64_t changed_ms;

    /* Such a file is in no table, and its `sequence` is 0. See file_verdicts_undo(). */
    struct malicious_file *next_undone;
};

enum worker_state { WORKER_IDLE, WORKER_PROPOSING, WORKER_YIELDING, WORKER_STATE_COUNT };

/* A load goes from the newest record down to `loaded_sequence`. */
struct load {
    bool is_needed;
    bool is_running;
    uint64_t loaded_sequence;
    uint64_t newest_sequence;
    uint64_t before_sequence;
};

/* What is forgotten with the term. */
struct file_table {
    /* Sorted by digest; senders choose digests, so this is no hash table. */
    struct malicious_file *files[FILE_VERDICTS_FILES_MAX];
    size_t count;

    struct malicious_file *first_queued;
    struct malicious_file *last_queued;
    size_t queued_count;
    /* The file whose sweep is under way, or NULL. */
    struct malicious_file *swept;
    /* The first of the worker's undone files has been queued. */
    bool has_undone;

    /* Verdict records are few, and must not wait for the many records with scans. */
    struct load late;
    struct load scans;

    /* Monotonic. */
    uint64_t reload_at_ms;
    uint64_t recount_at_ms;
    uint64_t retry_at_ms;
};

struct file_verdicts {
    struct file_verdicts_options options;
    enum worker_state state;
    uint64_t term;
    /* The cluster has RECORD_WITHDRAWAL_LEVEL. */
    bool may_withdraw;
    /* See file_verdicts_forget(). */
    bool is_outdated;
    uint64_t now_ms;
    struct file_table table;
    struct malicious_file *undone;
    size_t undone_count;
    /* See file_verdicts_ignore(). */
    struct buffer ignored;
    struct file_sweep sweep;
    struct file_step step;
    struct ingest ingest;
    /* The file whose parts are submitted. */
    struct malicious_file *submitted;
    /* The parts are messages from the archive instead. */
    bool is_recalling;
};

static const unsigned moves[WORKER_STATE_COUNT] = {
    [WORKER_IDLE] = TO(WORKER_PROPOSING),
    [WORKER_PROPOSING] = TO(WORKER_PROPOSING) | TO(WORKER_YIELDING) | TO(WORKER_IDLE),
    [WORKER_YIELDING] = TO(WORKER_PROPOSING) | TO(WORKER_YIELDING) | TO(WORKER_IDLE),
};

static void become(struct file_verdicts *worker, enum worker_state next)
{
    assert(state_may_move(moves[worker->state], next));
    worker->state = next;
}

/* ---- The table ---- */

static struct slice digest_of(const struct malicious_file *file)
{
    return (struct slice){.data = file->sha256, .size = FILE_DIGEST_SIZE};
}

/* A scan that convicts the file after a withdrawal overrules that. */
static struct file_withdrawal withdrawal_of(const struct malicious_file *file)
{
    struct file_withdrawal found = file->withdrawal.found;
    found.malicious_ms = number_max(found.malicious_ms, file->scanned_ms);
    if (found.withdrawn_ms == 0) {
        found.malicious_ms = number_max(found.malicious_ms, file->convicted_ms);
    }
    return found;
}

static bool is_withdrawn(const struct malicious_file *file)
{
    return file->withdrawal.state == WITHDRAWAL_KNOWN && file_withdrawal_holds(withdrawal_of(file));
}

/* NULL if the digest is not there. `*position` is where it stands, or would. */
static struct malicious_file *table_find(const struct file_table *table, struct slice sha256,
                                         size_t *position)
{
    size_t end = table->count;
    *position = 0;
    while (*position < end) {
        size_t middle = *position + (end - *position) / 2;
        if (slice_compare(digest_of(table->files[middle]), sha256) < 0) {
            *position = middle + 1;
        } else {
            end = middle;
        }
    }
    struct malicious_file *file = *position < table->count ? table->files[*position] : NULL;
    return file != NULL && slice_equal(digest_of(file), sha256) ? file : NULL;
}

static void file_destroy(struct malicious_file *file)
{
    for (size_t i = 0; i < FILE_VERDICTS_MAX; i++) {
        buffer_release(&file->verdicts[i]);
    }
    buffer_release(&file->shared);
    buffer_release(&file->alert);
    free(file);
}

/* Remove the file with the oldest verdict that does not wait for a sweep. There is one, because
 * loading pauses long before all files wait. */
static void table_evict(struct file_table *table)
{
    size_t oldest = table->count;
    for (size_t i = 0; i < table->count; i++) {
        const struct malicious_file *file = table->files[i];
        if (!file->is_queued &&
            (oldest == table->count || file->sequence < table->files[oldest]->sequence)) {
            oldest = i;
        }
    }
    assert(oldest < table->count);
    file_destroy(table->files[oldest]);
    table->count--;
    memmove(&table->files[oldest], &table->files[oldest + 1],
            (table->count - oldest) * sizeof(struct malicious_file *));
}

/* The file with this digest, added if need be. */
static struct malicious_file *table_add(struct file_table *table, struct slice sha256)
{
    size_t position = 0;
    struct malicious_file *file = table_find(table, sha256, &position);
    if (file != NULL) {
        return file;
    }
    file = alloc_zeroed(1, sizeof *file);
    if (table->count == FILE_VERDICTS_FILES_MAX) {
        table_evict(table);
        (void)table_find(table, sha256, &position);
    }
    memcpy(file->sha256, sha256.data, FILE_DIGEST_SIZE);
    memmove(&table->files[position + 1], &table->files[position],
            (table->count - position) * sizeof(struct malicious_file *));
    table->files[position] = file;
    table->count++;
    return file;
}

static void table_clear(struct file_table *table)
{
    for (size_t i = 0; i < table->count; i++) {
        file_destroy(table->files[i]);
    }
    memset(table, 0, sizeof *table);
}

static void enqueue(struct file_table *table, struct malicious_file *file, unsigned resweep_count)
{
    if (file->is_queued) {
        file->resweep_count = resweep_count == 0 ? 0 : file->resweep_count;
        return;
    }
    file->resweep_count = resweep_count;
    file->is_queued = true;
    file->next_queued = NULL;
    *(table->queued_count == 0 ? &table->first_queued : &table->last_queued->next_queued) = file;
    table->last_queued = file;
    table->queued_count++;
}

/* The verdict on the file is new, so all its mail is swept. */
static void enqueue_whole(struct file_table *table, struct malicious_file *file)
{
    file->whole_count = 2;
    enqueue(table, file, 0);
}

/* ---- Loading ---- */

/* Verdicts beyond the limit are dropped. */
static void add_verdict(struct malicious_file *file, struct slice verdict)
{
    for (size_t i = 0; i < file->verdict_count; i++) {
        if (slice_equal(buffer_slice(&file->verdicts[i]), verdict)) {
            return;
        }
    }
    if (file->verdict_count == FILE_VERDICTS_MAX) {
        return;
    }
    buffer_append(&file->verdicts[file->verdict_count], verdict.data, verdict.size);
    file->verdict_count++;
}

static struct malicious_file *add_source(struct file_table *table, struct slice sha256,
                                         uint64_t sequence)
{
    struct malicious_file *file = table_add(table, sha256);
    file->sequence = sequence > file->sequence ? sequence : file->sequence;
    return file;
}

static bool is_malicious_verdict(const struct message_record *record)
{
    return record_is_file_verdict(record) && record->attachments.count == 1 &&
           record->verdicts.count == 1 &&
           record->attachments.items->sha256.size == FILE_DIGEST_SIZE &&
           record_verdicts_have(record->verdicts.items, 1, FILE_FINDING);
}

static void load_verdict(struct file_table *table, const struct message_record *record,
                         uint64_t sequence)
{
    if (!is_malicious_verdict(record)) {
        return;
    }
    struct malicious_file *file = add_source(table, record->attachments.items->sha256, sequence);
    add_verdict(file, record->verdicts.items[0]);
    file->is_unasked = true;
    file->convicted_ms = number_max(file->convicted_ms, record->last_ms);
    file->withdrawal = (struct withdrawal_search){0};
    enqueue_whole(table, file);
}

/* Of the many scans of one file, only the first is news, and one that overrules a withdrawal. */
static void load_scans(struct file_table *table, const struct message_record *record,
                       uint64_t sequence)
{
    for (size_t i = 0; i < record->attachments.count; i++) {
        const struct slice sha256 = record->attachments.items[i].sha256;
        if (sha256.size != FILE_DIGEST_SIZE || !file_is_convicted(record, sha256)) {
            continue;
        }
        struct malicious_file *file = add_source(table, sha256, sequence);
        const bool was_withdrawn = is_withdrawn(file);
        const bool is_first = file->shared.size == 0;
        if (is_first) {
            file_conviction_print(record, sha256, &file->shared);
        }
        if (record->start_ms > file->scanned_ms) {
            file->scanned_ms = record->start_ms;
        }
        if (is_first || was_withdrawn != is_withdrawn(file)) {
            file->is_unasked = !is_withdrawn(file);
            enqueue_whole(table, file);
        }
    }
}

static bool is_due(const struct load *load)
{
    return load->is_needed || load->is_running;
}

/* Verdict records have no key of their own, but few messages share these two with them. */
static struct status load_page(struct file_verdicts *worker, struct load *load)
{
    const bool is_late = load == &worker->table.late;
    struct record_query query = {
        .keys = {{RECORD_KEY_VERDICT, slice_of(FILE_FINDING)},
                 {RECORD_KEY_DISPOSITION, slice_of(message_disposition_name(MESSAGE_FINISHED))}},
        .key_count = is_late ? 2 : 1,
        .before_sequence = load->before_sequence,
    };
    struct codec_list page;
    load->is_needed = load->is_needed && load->is_running;
    load->is_running = true;
    struct status status = file_step_find(&worker->step, &query, &page);
    const struct record_view *views = page.items;
    for (size_t i = 0;
         !failed(status) && i < page.count && views[i].sequence > load->loaded_sequence; i++) {
        struct message_record record;
        if (views[i].sequence > load->newest_sequence) {
            load->newest_sequence = views[i].sequence;
        }
        worker->step.read_size += views[i].body.size;
        status = codec_decode(&message_record_codec, CODEC_SHORT, views[i].body,
                              &worker->step.arena, &record);
        if (!failed(status)) {
            (is_late ? load_verdict : load_scans)(&worker->table, &record, views[i].sequence);
        }
    }
    if (failed(status)) {
        return status;
    }
    load->is_running = query.before_sequence > load->loaded_sequence + 1;
    load->before_sequence = load->is_running ? query.before_sequence : 0;
    load->loaded_sequence = load->is_running ? load->loaded_sequence : load->newest_sequence;
    return OK;
}

/* ---- Sweeping ---- */

static void prepare_sweep(const struct malicious_file *file, struct file_sweep *out)
{
    *out = (struct file_sweep){.sha256 = digest_of(file),
                               .verdict_count = file->verdict_count,
                               .shared = buffer_slice(&file->shared),
                               .withdrawal = withdrawal_of(file)};
    for (size_t i = 0; i < file->verdict_count; i++) {
        out->verdicts[i] = buffer_slice(&file->verdicts[i]);
    }
}

static struct status find_withdrawal(struct file_step *step, struct malicious_file *file)
{
    const struct status status =
        file_withdrawal_step_applied(step->store, &step->arena, digest_of(file), &file->withdrawal);
    step->read_size += FILE_QUERY_SIZE;
    file->is_unasked = file->is_unasked && !is_withdrawn(file);
    return status;
}

/* The record that calls the file malicious may be gone, as after the undoing of an import. All is then loaded anew. */
static struct status start_sweep(struct file_verdicts *worker)
{
    struct file_table *table = &worker->table;
    struct malicious_file *file = table->first_queued;
    bool is_stored = true;
    uint64_t malicious_ms = 0;
    const struct status status =
        file == worker->undone ? file_find_malicious_applied(worker->step.store, digest_of(file),
                                                             &worker->ignored, &malicious_ms)
                               : store_has_applied(worker->step.store, file->sequence, &is_stored);
    worker->step.read_size += FILE_QUERY_SIZE;
    if (failed(status)) {
        return status;
    }
    if (!is_stored) {
        worker->submitted = NULL;
        table_clear(table);
        return OK;
    }
    table->first_queued = file->next_queued;
    table->queued_count--;
    file->is_queued = false;
    if (malicious_ms != 0) {
        return OK; /* Another record still convicts the undone file. */
    }
    table->swept = file;
    prepare_sweep(file, &worker->sweep);
    worker->sweep.may_withdraw = worker->may_withdraw;
    worker->sweep.ignored = file == worker->undone ? &worker->ignored : NULL;
    file->needs_recount = file->whole_count == 0 && worker->now_ms < file->recount_at_ms;
    worker->sweep.after_sequence = file->needs_recount ? file->swept_sequence : 0;
    if (file->whole_count > 0) {
        file->whole_count--;
    }
    return OK;
}

/* A sweep that changed messages is repeated: the next one confirms them, and finds their copies. */
static void end_sweep(struct file_verdicts *worker)
{
    struct malicious_file *file = worker->table.swept;
    worker->table.swept = NULL;
    if (worker->sweep.has_changed && file->resweep_count < RESWEEPS_MAX) {
        enqueue(&worker->table, file, file->resweep_count + 1);
    }
    file->swept_sequence = number_max(file->swept_sequence, worker->sweep.newest_sequence);
    if (worker->sweep.after_sequence != 0) {
        return;
    }
    if (!file->is_queued) {
        file->whole_count = 0;
    }
    file->recount_at_ms =
        worker->now_ms +
        RECOUNT_MS_PER_RECORD * number_minus(worker->sweep.record_count, RECOUNT_FEW);
    buffer_clear(&file->alert);
    file->changed_ms = worker->sweep.changed_ms;
    if (worker->sweep.delivered_count != 0) {
        file_sweep_describe(&worker->sweep, &file->alert);
    }
}

static struct status continue_sweep(struct file_verdicts *worker)
{
    worker->submitted = worker->table.swept;
    const struct status status = file_sweep_continue(&worker->sweep, &worker->step);
    if (!failed(status) && worker->sweep.has_ended) {
        end_sweep(worker);
    }
    return status;
}

static void drop_undone(struct file_verdicts *worker)
{
    struct malicious_file *file = worker->undone;
    worker->undone = file->next_undone;
    worker->undone_count--;
    worker->submitted = NULL;
    file_destroy(file);
}

/* With an empty queue, the undone file that was queued last is done. False if none is left. */
static bool enqueue_undone(struct file_verdicts *worker)
{
    if (worker->table.has_undone) {
        drop_undone(worker);
    }
    worker->table.has_undone = worker->undone != NULL;
    if (worker->undone != NULL) {
        worker->undone->is_queued = false;
        enqueue_whole(&worker->table, worker->undone);
    } else {
        buffer_clear(&worker->ignored);
    }
    return worker->table.has_undone;
}

/* Load and sweep until the step's budget is spent, or the parts of one file are to be submitted. */
static struct status work(struct file_verdicts *worker)
{
    struct file_table *table = &worker->table;
    struct status status = OK;
    while (!failed(status) && file_step_has_budget(&worker->step)) {
        struct load *load = is_due(&table->late) ? &table->late : &table->scans;
        bool may_load = is_due(load) && table->queued_count < QUEUE_COUNT_MAX;
        if (table->swept != NULL) {
            status = continue_sweep(worker);
        } else if (worker->step.part_count > 0 ||
                   (!may_load && table->queued_count == 0 && !enqueue_undone(worker))) {
            break;
        } else if (may_load) {
            worker->submitted = NULL;
            status = load_page(worker, load);
        } else if (table->first_queued->withdrawal.state != WITHDRAWAL_KNOWN) {
            status = find_withdrawal(&worker->step, table->first_queued);
        } else {
            status = start_sweep(worker);
        }
    }
    return status;
}

/* ---- Submitting ---- */

/* After a failure the file is swept again from the beginning, some time later. */
static void end_step(struct file_verdicts *worker, struct status status)
{
    if (failed(status)) {
        log_event(LOG_LEVEL_NOTICE, "a verdict on a file was not applied, will be tried again",
                  log_text("error", status.message));
        worker->table.retry_at_ms = worker->now_ms + RETRY_MS;
        worker->table.swept = NULL;
    }
    if (failed(status) && worker->submitted != NULL) {
        enqueue_whole(&worker->table, worker->submitted);
    }
    if (failed(status) && worker->is_recalling) {
        file_verdicts_reload(worker);
    }
    worker->is_recalling = false;
    worker->submitted = NULL;
    worker->step.part_count = 0;
    worker->step.read_size = 0;
    arena_release(&worker->step.arena);
}

static void on_proposed(void *argument, struct status status, struct apply_outcome outcome)
{
    struct file_verdicts *worker = argument;
    ingest_on_answer(&worker->ingest, status, outcome);
}

static struct status propose(void *context, struct command *command)
{
    struct file_verdicts *worker = context;
    struct status status =
        worker->options.propose(worker->options.context, command, on_proposed, worker);
    if (!failed(status)) {
        become(worker, WORKER_PROPOSING);
    }
    return status;
}

static struct status yield(void *context)
{
    become(context, WORKER_YIELDING);
    return OK;
}

static void on_submitted(void *context, struct status status, size_t accepted)
{
    (void)accepted;
    become(context, WORKER_IDLE);
    end_step(context, status);
}

static struct status submit(struct file_verdicts *worker)
{
    static const struct ingest_ops ops = {.propose = propose, .yield = yield, .done = on_submitted};
    const struct ingest_request request = {
        .store = worker->step.store,
        .list = worker->options.list,
        .feed = slice_of("file verdicts"),
        .records = {.items = worker->step.parts, .count = worker->step.part_count},
        /* A recalled message is not in the store. */
        .addition_count = worker->is_recalling ? 0 : worker->step.part_count,
        .is_of_sweep = true,
        .joins_nothing = worker->undone != NULL && worker->submitted == worker->undone,
        .ops = &ops,
        .context = worker,
    };
    const struct status status = ingest_start(&worker->ingest, &request);
    return status.code == STATUS_NOT_FOUND ? OK : status;
}

/* ---- Events ---- */

/* In a campaign that the gateways recognise, no message needs a sweep. Nor does clean mail with a file that is clean
 * again. */
static bool needs_sweep(const struct malicious_file *file, const struct message_record *record)
{
    return is_withdrawn(file)
               ? file_sweep_knows_malware(record)
               : file->verdict_count > 0 || !file_is_convicted(record, digest_of(file));
}

/* Mail that was stored with the verdict of another message's scan, and has no copies, only changes a count in the
 * alert. Such mail can be frequent, so it is counted together later. */
static void on_mention(struct file_table *table, struct malicious_file *file,
                       const struct message_record *record, uint64_t now_ms)
{
    const bool is_settled =
        file->verdict_count == 0 && file->withdrawal.state == WITHDRAWAL_KNOWN &&
        file->withdrawal.found.withdrawn_ms == 0 && file->alert.size > 0 &&
        record->relations.count == 0 && file_conviction_shared(record, digest_of(file)).size > 0;
    if (!is_settled) {
        enqueue(table, file, 0);
    } else if (!file->needs_recount) {
        file->needs_recount = true;
        file->recount_at_ms = number_max(file->recount_at_ms, now_ms + RECOUNT_SETTLED_MS);
    }
}

static void on_record(struct file_table *table, const struct message_record *record,
                      uint64_t now_ms)
{
    const struct record_observable *observables = record->observables.items;
    const bool is_verdict = record_is_file_verdict(record);
    table->late.is_needed = table->late.is_needed || is_verdict;
    for (size_t i = 0;
         (is_verdict || record->mid != 0) && table->count > 0 && i < record->observables.count;
         i++) {
        size_t position = 0;
        struct malicious_file *file = observables[i].value.size == FILE_DIGEST_SIZE
                                          ? table_find(table, observables[i].value, &position)
                                          : NULL;
        if (file != NULL && is_verdict) {
            file->withdrawal = (struct withdrawal_search){0};
            enqueue_whole(table, file);
        } else if (file != NULL && needs_sweep(file, record)) {
            on_mention(table, file, record, now_ms);
        }
    }
}

/* The file may wait in the queue behind a long sweep, so its withdrawal is looked up here if need be. */
static bool still_holds(struct store *store, struct arena *arena, struct malicious_file *file)
{
    struct status status = OK;
    bool is_stored = false;
    while (!failed(status) && file->withdrawal.state != WITHDRAWAL_KNOWN) {
        status = file_withdrawal_step_applied(store, arena, digest_of(file), &file->withdrawal);
    }
    file->is_unasked = file->is_unasked && !is_withdrawn(file);
    return !failed(status) && !is_withdrawn(file) &&
           !failed(store_has_applied(store, file->sequence, &is_stored)) && is_stored;
}

void file_verdicts_mark(struct file_verdicts *worker, struct store *store, struct arena *arena,
                        struct message_record *record)
{
    if (worker->table.count == 0 || record->mid == 0 ||
        record->verdicts.count >= MESSAGE_VERDICTS_MAX) {
        return;
    }
    for (size_t i = 0; i < record->attachments.count; i++) {
        size_t position = 0;
        struct malicious_file *file =
            table_find(&worker->table, record->attachments.items[i].sha256, &position);
        if (file != NULL && needs_sweep(file, record) && still_holds(store, arena, file)) {
            struct file_sweep sweep;
            prepare_sweep(file, &sweep);
            file_sweep_mark(&sweep, arena, record);
        }
    }
}

static void on_batch_ended(void *context, const struct record_batch *batch)
{
    struct file_verdicts *worker = context;
    const bool is_news = batch != &worker->ingest.batch || worker->is_recalling;
    for (size_t i = 0; is_news && i < batch->count; i++) {
        const struct message_record *merged = batch->found[i].merged;
        on_record(&worker->table, merged != NULL ? merged : &batch->records[i], worker->now_ms);
        worker->table.scans.is_needed |= file_any_is_convicted(&batch->records[i]);
    }
}

static void cancel_yield(struct file_verdicts *worker)
{
    if (worker->state == WORKER_YIELDING) {
        ingest_on_failed(&worker->ingest, fail(STATUS_NOT_LEADER, "leadership was lost"));
    }
}

static void enqueue_recounts(struct file_table *table, uint64_t now_ms)
{
    table->recount_at_ms = now_ms + RECOUNT_MS;
    for (size_t i = 0; i < table->count; i++) {
        if (table->files[i]->needs_recount && now_ms >= table->files[i]->recount_at_ms) {
            enqueue(table, table->files[i], 0);
        }
    }
}

void file_verdicts_step(struct file_verdicts *worker, struct store *store, uint64_t term,
                        uint64_t now_ms)
{
    struct file_table *table = &worker->table;
    worker->now_ms = now_ms;
    if (term != worker->term) {
        buffer_clear(&worker->ignored);
        cancel_yield(worker);
    }
    if (worker->state == WORKER_YIELDING) {
        ingest_on_resumed(&worker->ingest);
        return;
    }
    if (worker->state == WORKER_PROPOSING) {
        return;
    }
    uint64_t level = 0;
    const bool may_withdraw =
        term != 0 && !failed(store_level(store, &level)) && level >= RECORD_WITHDRAWAL_LEVEL;
    /* Withdrawals that have waited for their feature level are loaded again. */
    if (term != worker->term || may_withdraw != worker->may_withdraw || worker->is_outdated) {
        table_clear(table);
        worker->is_outdated = false;
        worker->term = term;
        worker->may_withdraw = may_withdraw;
    }
    if (term == 0 || now_ms < table->retry_at_ms) {
        return;
    }
    if (now_ms >= table->reload_at_ms && !table->late.is_running) {
        table->reload_at_ms = now_ms + RELOAD_MS;
        table->late = (struct load){.is_needed = true};
        table->scans.is_needed = true;
    }
    if (now_ms >= table->recount_at_ms) {
        enqueue_recounts(table, now_ms);
    }
    worker->step.store = store;
    struct status status = work(worker);
    if (!failed(status) && worker->step.part_count > 0) {
        status = submit(worker);
    }
    if (worker->state == WORKER_IDLE) {
        end_step(worker, status);
    }
}

void file_verdicts_forget(struct file_verdicts *worker)
{
    worker->is_outdated = true;
}

/* NULL if the list is full. */
static struct malicious_file *add_undone(struct file_verdicts *worker, struct slice sha256)
{
    struct malicious_file **link = &worker->undone;
    while (*link != NULL && !slice_equal(digest_of(*link), sha256)) {
        link = &(*link)->next_undone;
    }
    if (*link == NULL && worker->undone_count < FILE_VERDICTS_FILES_MAX) {
        *link = alloc_zeroed(1, sizeof **link);
        memcpy((*link)->sha256, sha256.data, FILE_DIGEST_SIZE);
        (*link)->withdrawal.state = WITHDRAWAL_KNOWN;
        worker->undone_count++;
    }
    return *link;
}

void file_verdicts_undo(struct file_verdicts *worker, const struct message_record *record)
{
    const bool is_verdict = is_malicious_verdict(record);
    for (size_t i = 0; i < record->attachments.count; i++) {
        const struct slice sha256 = record->attachments.items[i].sha256;
        const bool convicts =
            is_verdict || (sha256.size == FILE_DIGEST_SIZE && file_is_convicted(record, sha256));
        struct malicious_file *file = convicts ? add_undone(worker, sha256) : NULL;
        if (file == NULL) {
            continue;
        }
        if (is_verdict) {
            add_verdict(file, record->verdicts.items[0]);
        }
        uint64_t *withdrawn_ms = &file->withdrawal.found.withdrawn_ms;
        *withdrawn_ms = number_max(*withdrawn_ms, record->last_ms + SECOND_MS);
    }
}

void file_verdicts_ignore(struct file_verdicts *worker, uint64_t sequence)
{
    buffer_append(&worker->ignored, &sequence, sizeof sequence);
}

bool file_verdicts_are_withdrawn(const struct file_verdicts *worker)
{
    return worker->undone == NULL;
}

void file_verdicts_reload(struct file_verdicts *worker)
{
    worker->table.reload_at_ms = 1;
    for (size_t i = 0; i < worker->table.count; i++) {
        worker->table.files[i]->is_unasked = !is_withdrawn(worker->table.files[i]);
    }
}

bool file_verdicts_are_idle(const struct file_verdicts *worker)
{
    const struct file_table *table = &worker->table;
    return worker->state == WORKER_IDLE && table->reload_at_ms != 0 && !is_due(&table->late) &&
           !is_due(&table->scans) && table->queued_count == 0 && table->swept == NULL &&
           worker->undone == NULL;
}

bool file_verdicts_can_step(const struct file_verdicts *worker, uint64_t now_ms)
{
    if (worker->state != WORKER_IDLE) {
        return worker->state == WORKER_YIELDING;
    }
    return !file_verdicts_are_idle(worker) && now_ms >= worker->table.retry_at_ms;
}

/* ---- Mail from the archive ---- */

void file_verdicts_ask(const struct file_verdicts *worker, struct file_question *out)
{
    out->count = 0;
    for (size_t i = 0; i < worker->table.count && out->count < FILE_QUESTION_MAX; i++) {
        if (worker->table.files[i]->is_unasked &&
            worker->table.files[i]->withdrawal.state == WITHDRAWAL_KNOWN) {
            memcpy(out->digests[out->count++], worker->table.files[i]->sha256, FILE_DIGEST_SIZE);
        }
    }
}

void file_verdicts_answer(struct file_verdicts *worker, const struct file_question *question)
{
    for (size_t i = 0; i < question->count; i++) {
        size_t position = 0;
        struct malicious_file *file = table_find(
            &worker->table, (struct slice){question->digests[i], FILE_DIGEST_SIZE}, &position);
        if (file != NULL) {
            file->is_unasked = false;
        }
    }
}

bool file_verdicts_can_recall(const struct file_verdicts *worker)
{
    return worker->state == WORKER_IDLE && worker->term != 0 && worker->step.store != NULL &&
           worker->now_ms >= worker->table.retry_at_ms;
}

/* The message gets the verdicts of its first malicious file. The sweeps add those of the others. */
static void recall_message(struct file_verdicts *worker, const struct message_story *story)
{
    struct malicious_file *first = NULL;
    for (size_t i = 0; story->whole.mid != 0 && i < story->whole.observables.count; i++) {
        size_t position = 0;
        struct malicious_file *file =
            table_find(&worker->table, story->whole.observables.items[i].value, &position);
        if (first == NULL && file != NULL && !file_withdrawal_holds(withdrawal_of(file))) {
            first = file;
        }
    }
    if (first == NULL) {
        return;
    }
    struct file_sweep *sweep = arena_alloc(&worker->step.arena, 1, sizeof *sweep);
    prepare_sweep(first, sweep);
    file_sweep_recall(sweep, &worker->step, story);
}

void file_verdicts_recall(struct file_verdicts *worker, struct arena *arena,
                          const struct codec_list *stories)
{
    struct status status = OK;
    assert(file_verdicts_can_recall(worker) && stories->count <= FILE_PARTS_MAX);
    worker->step.arena = *arena;
    *arena = (struct arena){0};
    worker->is_recalling = true;
    for (size_t i = 0; i < stories->count; i++) {
        recall_message(worker, (const struct message_story *)stories->items + i);
    }
    if (worker->step.part_count > 0) {
        status = submit(worker);
    }
    if (worker->state == WORKER_IDLE) {
        end_step(worker, status);
    }
}

/* ---- Alerts ---- */

/* Insert into `count` alerts, newest first. The oldest drops out if there would be too many. */
static void insert_alert(const struct malicious_file *file, struct file_alert *alerts, size_t count,
                         size_t count_max)
{
    size_t at = count;
    for (; at > 0 && alerts[at - 1].changed_ms < file->changed_ms; at--) {
        if (at < count_max) {
            alerts[at] = alerts[at - 1];
        }
    }
    if (at < count_max) {
        alerts[at] = (struct file_alert){.sha256 = digest_of(file),
                                         .text = buffer_slice(&file->alert),
                                         .changed_ms = file->changed_ms,
                                         .is_unasked = file->is_unasked};
    }
}

size_t file_verdicts_alerts(const struct file_verdicts *worker, uint64_t now_ms,
                            struct file_alert *out, size_t count_max)
{
    size_t count = 0;
    for (size_t i = 0; i < worker->table.count; i++) {
        const struct malicious_file *file = worker->table.files[i];
        if (file->alert.size > 0 && now_ms < file->changed_ms + FILE_ALERT_LIFE_MS) {
            insert_alert(file, out, count < count_max ? count : count_max, count_max);
            count++;
        }
    }
    return count;
}

bool file_verdicts_is_withdrawn(const struct file_verdicts *worker, struct slice sha256)
{
    size_t position = 0;
    const struct malicious_file *file = table_find(&worker->table, sha256, &position);
    return file != NULL && is_withdrawn(file);
}

void file_verdicts_create(const struct file_verdicts_options *options, struct file_verdicts **out)
{
    *out = alloc_zeroed(1, sizeof **out);
    (*out)->options = *options;
    options->list->on_batch_ended = on_batch_ended;
    options->list->context = *out;
}

void file_verdicts_destroy(struct file_verdicts *worker)
{
    if (worker == NULL) {
        return;
    }
    cancel_yield(worker);
    assert(worker->state == WORKER_IDLE);
    worker->options.list->on_batch_ended = NULL;
    table_clear(&worker->table);
    while (worker->undone != NULL) {
        drop_undone(worker);
    }
    buffer_release(&worker->ignored);
    free(worker);
}
