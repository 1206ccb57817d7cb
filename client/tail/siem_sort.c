/*
 * The sorter. In memory and in the temporary file, a line is its key followed by its text.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "siem_sort.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"
#include "parse/line_reader.h"
#include "parse/mail_appliances.h"
#include "parse/syslog.h"
#include "parse/text_scan.h"

#define QUARTER_US INT64_C(900000000) /* Zones differ by multiples of it. */
#define DRIFT_MAX_US INT64_C(60000000)
#define DRIFTING_SHARE 10 /* Of so many lines, one may have been collected late. */
#define MINORITY_SHARE 50 /* Fewer than one in so many are exceptions. */
#define VOTE_WINDOW 32    /* Lines that are searched for another of the same message. */
#define SEEN_COUNT 65536  /* Of lines within one time; beyond it, a repeated one may be missed. */
#define SEEN_PROBES 8
#define RUN_READ_SIZE ((size_t)8 << 10)

/* The order of lines within one time, by what they say. */
enum phase { PHASE_HEADER, PHASE_CONNECTION, PHASE_MESSAGE, PHASE_FAILURE, PHASE_CLOSE };

enum tie_order { TIE_FORWARD, TIE_BACKWARD, TIE_CONTENT };

struct key {
    uint64_t own_us;
    uint64_t column_us;
    uint64_t row;
    uint64_t number; /* Its MID in PHASE_MESSAGE, else its ICID; or 0. */
    uint32_t icid;   /* Its low bits. */
    uint32_t host;   /* A hash; 0: it has none. */
    uint8_t phase;
    uint8_t
        event; /* enum mail_event_kind, which lists a message's lines much as they are logged. */
    uint16_t detail; /* Among lines of one event. */
    uint32_t size;   /* Of the text, with its line end. */
};

struct header {
    struct key key;
    struct buffer text; /* Empty: there is none. */
};

struct host {
    uint64_t name_hash;
    uint64_t serial_hash; /* 0: none yet. */
    bool has_distance;
    int64_t distance_us; /* From its first line's time to the column's. */
    struct header headers[SIEM_HEADER_COUNT];
};

struct run {
    uint64_t offset; /* Of what is not in `bytes` yet. */
    uint64_t end;
    struct buffer bytes;
    size_t at; /* Of the current line in `bytes`. */
    struct key key;
};

/* A slot of another time is free. */
struct seen {
    uint64_t own_us;
    uint64_t hash;
};

struct siem_sort {
    size_t run_size;
    struct buffer lines;
    struct buffer places; /* size_t: where each line begins. */
    struct key last;
    struct host hosts[MAIL_APPLIANCES_MAX];
    size_t host_count;
    bool mixes_appliances;
    bool has_mail;

    /* Of the lines that a parser knows. */
    char first_host[MAIL_HOST_SIZE_MAX + 1];
    bool has_other_host;
    bool export_has[2]; /* A line without a host, and one with a host. */
    bool has_partial_export;
    uint64_t serial_hash; /* Of the last header, of whatever host. */
    bool has_other_serial;
    struct buffer room;
    struct status adoption;

    uint64_t steady_count; /* Lines whose column keeps its distance. */
    uint64_t drifting_count;
    uint64_t forward_count; /* Lines that are later than the row before them. */
    uint64_t backward_count;
    bool trusts_column;
    enum tie_order tie_order;
    struct siem_sort_findings findings;
    struct seen seen[SEEN_COUNT];

    struct log_scratch scratch;
    struct run *runs;
    size_t run_count;
};

/* ------------------------------------------------------------------------------------------ order */

static int compare_times(const struct siem_sort *sort, const struct key *left,
                         const struct key *right)
{
    const int by_own = number_compare(left->own_us, right->own_us);
    const int by_column = number_compare(left->column_us, right->column_us);
    if (sort->trusts_column) {
        return by_column != 0 ? by_column : by_own;
    }
    return by_own != 0 ? by_own : by_column;
}

static int compare_contents(const struct key *left, const struct key *right)
{
    if (left->phase != right->phase) {
        return number_compare(left->phase, right->phase);
    }
    if (left->number != right->number) {
        return number_compare(left->number, right->number);
    }
    return left->event != right->event ? number_compare(left->event, right->event)
                                       : number_compare(left->detail, right->detail);
}

static int compare(const struct siem_sort *sort, const struct key *left, const struct key *right)
{
    int order = compare_times(sort, left, right);
    if (order == 0 && sort->tie_order == TIE_CONTENT) {
        order = compare_contents(left, right);
    }
    if (order != 0) {
        return order;
    }
    return sort->tie_order == TIE_BACKWARD ? number_compare(right->row, left->row)
                                           : number_compare(left->row, right->row);
}

static size_t line_count(const struct siem_sort *sort)
{
    return sort->places.size / sizeof(size_t);
}

static const char *line_at(const struct siem_sort *sort, const void *place)
{
    size_t offset = 0;
    memcpy(&offset, place, sizeof(offset));
    return sort->lines.data + offset;
}

static struct key key_in(const char *line)
{
    struct key key;
    memcpy(&key, line, sizeof(key));
    return key;
}

static struct key key_at(const struct siem_sort *sort, size_t index)
{
    return key_in(line_at(sort, sort->places.data + index * sizeof(size_t)));
}

static int compare_places(const void *left, const void *right, void *context)
{
    const struct key one = key_in(line_at(context, left));
    const struct key other = key_in(line_at(context, right));
    return compare(context, &one, &other);
}

static void sort_lines(struct siem_sort *sort)
{
    if (line_count(sort) > 0) {
        qsort_r(sort->places.data, line_count(sort), sizeof(size_t), compare_places, sort);
    }
}

static enum tie_order majority(uint64_t forward, uint64_t backward)
{
    if (backward * MINORITY_SHARE <= forward) {
        return TIE_FORWARD;
    }
    return forward * MINORITY_SHARE <= backward ? TIE_BACKWARD : TIE_CONTENT;
}

/* Whether this line has come before, as it does where pages of an export overlap. Lines must come by time. A header is
 * never dropped: it may undo another one. */
static bool is_repeated(struct siem_sort *sort, const char *line)
{
    const struct key key = key_in(line);
    const uint64_t hash = scan_hash((struct slice){line + sizeof(key), key.size});
    for (size_t i = 0; i < SEEN_PROBES && key.own_us != 0 && key.phase != PHASE_HEADER; i++) {
        struct seen *slot = &sort->seen[(hash + i) % SEEN_COUNT];
        if (slot->own_us != key.own_us) {
            *slot = (struct seen){key.own_us, hash};
            return false;
        }
        if (slot->hash == hash) {
            return true;
        }
    }
    return false;
}

static bool is_opening(const struct key *key)
{
    return key->event == MAIL_ICID_NEW || key->event == MAIL_ICID_GROUP;
}

static bool is_first_or_last(const struct key *key)
{
    return key->event == MAIL_START || key->event == MAIL_FINISHED || is_opening(key) ||
           key->event == MAIL_ICID_CLOSE;
}

static bool is_envelope(const struct key *key)
{
    return key->event == MAIL_FROM || key->event == MAIL_TO || key->event == MAIL_READY;
}

/* Whether an appliance logs these two lines in the order of compare_contents(). */
static bool have_order(const struct key *one, const struct key *other)
{
    if (one->host != other->host && one->host != 0 && other->host != 0) {
        return false;
    }
    if ((is_opening(one) && other->event == MAIL_START) ||
        (is_opening(other) && one->event == MAIL_START)) {
        return one->icid == other->icid;
    }
    return one->number == other->number &&
           (one->phase == PHASE_MESSAGE) == (other->phase == PHASE_MESSAGE) &&
           (is_first_or_last(one) || is_first_or_last(other) ||
            (is_envelope(one) && is_envelope(other)));
}

/* Count the pairs of a line and an earlier one of its message or connection and its time, by their order. */
static void vote(const struct siem_sort *sort, size_t index, uint64_t *forward, uint64_t *backward)
{
    const struct key later = key_at(sort, index);
    for (size_t back = 1; later.number != 0 && back <= index && back <= VOTE_WINDOW; back++) {
        const struct key earlier = key_at(sort, index - back);
        if (compare_times(sort, &earlier, &later) != 0) {
            return;
        }
        if (have_order(&earlier, &later)) {
            const int order = compare_contents(&earlier, &later);
            *forward += order < 0;
            *backward += order > 0;
        }
    }
}

/* The lines are sorted by time, and then by row. */
static enum tie_order find_tie_order(struct siem_sort *sort)
{
    uint64_t forward = 0;
    uint64_t backward = 0;
    for (size_t i = 0; i < line_count(sort); i++) {
        if (!is_repeated(sort, line_at(sort, sort->places.data + i * sizeof(size_t)))) {
            vote(sort, i, &forward, &backward);
        }
    }
    memset(sort->seen, 0, sizeof(sort->seen));
    if (forward + backward == 0) {
        return sort->has_mail ? TIE_CONTENT : majority(sort->forward_count, sort->backward_count);
    }
    const enum tie_order order = majority(forward, backward);
    sort->findings.is_shuffled = order == TIE_CONTENT;
    return order;
}

static void sort_run(struct siem_sort *sort)
{
    if (sort->run_count == 0) {
        sort->trusts_column = sort->drifting_count * DRIFTING_SHARE <= sort->steady_count;
        sort_lines(sort);
        sort->tie_order = find_tie_order(sort);
    }
    if (sort->run_count > 0 || sort->tie_order != TIE_FORWARD) {
        sort_lines(sort);
    }
}

/* ----------------------------------------------------------------------------------------- adding */

static bool adopts(const struct siem_sort *sort)
{
    return sort->has_partial_export && !sort->has_other_host && !sort->has_other_serial;
}

static struct status append_line(void *context, const struct siem_line *line)
{
    log_scratch_append(context, line->text);
    log_scratch_append(context, slice_of("\n"));
    return OK;
}

/* `text` has no line end. */
static void write_with_host(struct siem_sort *sort, struct slice text, struct log_scratch *out)
{
    const struct siem_row row = {.line = text, .host = slice_of(sort->first_host)};
    if (!adopts(sort) || syslog_line_host(text).size > 0) {
        (void)append_line(out, &(struct siem_line){.text = text});
    } else if (!failed(sort->adoption)) {
        sort->findings.adopted_count++;
        sort->adoption = siem_line_split(&row, &sort->room, out, append_line);
    }
}

static void write_text(struct siem_sort *sort, const char *line, struct log_scratch *out)
{
    if (is_repeated(sort, line)) {
        sort->findings.repeated_count++;
    } else {
        write_with_host(sort, (struct slice){line + sizeof(struct key), key_in(line).size - 1},
                        out);
    }
}

static void write_lines(struct siem_sort *sort, bool has_keys, struct log_scratch *out)
{
    sort_run(sort);
    for (size_t i = 0; i < line_count(sort); i++) {
        const char *line = line_at(sort, sort->places.data + i * sizeof(size_t));
        if (has_keys) {
            log_scratch_append(out, (struct slice){line, sizeof(struct key) + key_in(line).size});
        } else {
            write_text(sort, line, out);
        }
    }
    buffer_clear(&sort->lines);
    buffer_clear(&sort->places);
}

static struct status write_run(struct siem_sort *sort)
{
    if (sort->run_count == SIEM_SORT_RUNS_MAX) {
        return fail(STATUS_FULL, "the export is too large to be sorted; export shorter periods");
    }
    struct run *runs = alloc_try_resize(sort->runs, (sort->run_count + 1) * sizeof(*runs));
    if (runs == NULL) {
        return fail(STATUS_NO_MEMORY, "sort an export");
    }
    sort->runs = runs;
    const uint64_t offset = sort->scratch.size;
    write_lines(sort, true, &sort->scratch);
    runs[sort->run_count++] = (struct run){.offset = offset, .end = sort->scratch.size};
    return log_scratch_flush(&sort->scratch);
}

static struct status keep_line(struct siem_sort *sort, struct key key, struct slice text)
{
    const size_t offset = sort->lines.size;
    key.size = (uint32_t)text.size + 1;
    if (!buffer_try_append(&sort->places, &offset, sizeof(offset)) ||
        !buffer_try_append(&sort->lines, &key, sizeof(key)) ||
        !buffer_try_append(&sort->lines, text.data, text.size) ||
        !buffer_try_append(&sort->lines, "\n", 1)) {
        return fail(STATUS_NO_MEMORY, "sort an export");
    }
    return sort->lines.size >= sort->run_size ? write_run(sort) : OK;
}

/* NULL if there are too many; their reader will say so. */
static struct host *find_host(struct siem_sort *sort, struct slice name)
{
    const uint64_t hash = scan_hash(name);
    for (size_t i = 0; i < sort->host_count; i++) {
        if (sort->hosts[i].name_hash == hash) {
            return &sort->hosts[i];
        }
    }
    if (sort->host_count == MAIL_APPLIANCES_MAX) {
        return NULL;
    }
    sort->hosts[sort->host_count].name_hash = hash;
    return &sort->hosts[sort->host_count++];
}

static enum phase phase_of(const struct siem_line *line)
{
    const struct mail_event *event = &line->what.event;
    if (line->header != SIEM_HEADER_NONE || event->kind == MAIL_LOG_BEGIN) {
        return PHASE_HEADER;
    }
    if (event->has_mid) {
        return PHASE_MESSAGE;
    }
    if (event->kind == MAIL_ICID_CLOSE || event->kind == MAIL_DCID_CLOSE) {
        return PHASE_CLOSE;
    }
    return event->kind >= MAIL_START ? PHASE_FAILURE : PHASE_CONNECTION;
}

/* Recipients come by their numbers. A message leaves each quarantine, and then all. */
static uint16_t detail_of(const struct mail_event *event)
{
    if (event->kind == MAIL_RELEASED || event->kind == MAIL_DELETED) {
        return !event->flag;
    }
    return event->kind == MAIL_TO ? (uint16_t)event->number : 0;
}

/* One time stands in for the other. A line without any stays beside the row before it. */
static struct key key_of(const struct siem_sort *sort, const struct siem_line *line)
{
    const struct mail_event *event = &line->what.event;
    const bool is_note = event->kind == MAIL_NOTE || event->kind == MAIL_UNKNOWN;
    struct key key = {
        .own_us = line->own_us != 0 ? line->own_us : line->column_us,
        .column_us = line->column_us != 0 ? line->column_us : line->own_us,
        .row = sort->last.row + 1,
        .number = event->has_mid ? event->mid : event->icid,
        .icid = (uint32_t)event->icid,
        .host = line->host.size == 0 ? 0 : (uint32_t)scan_hash(line->host),
        .phase = (uint8_t)phase_of(line),
        .event = (uint8_t)(is_note ? MAIL_VERDICT : event->kind),
        .detail = detail_of(event),
    };
    if (key.own_us == 0) {
        key.own_us = sort->last.own_us;
        key.column_us = sort->last.column_us;
    }
    return key;
}

static void measure_drift(struct siem_sort *sort, struct host *host, const struct siem_line *line)
{
    const int64_t distance_us = (int64_t)line->column_us - (int64_t)line->own_us;
    if (!host->has_distance) {
        host->has_distance = true;
        host->distance_us = distance_us;
    }
    const int64_t drift_us = llabs((distance_us - host->distance_us) % QUARTER_US);
    const bool is_steady = drift_us <= DRIFT_MAX_US || drift_us >= QUARTER_US - DRIFT_MAX_US;
    sort->steady_count += is_steady;
    sort->drifting_count += !is_steady;
}

/* Of two headers, the later one is sorted like any line. */
static struct status keep_header(struct siem_sort *sort, struct header *earliest, struct key key,
                                 struct slice text)
{
    if (earliest->text.size > 0 && earliest->key.own_us <= key.own_us) {
        return keep_line(sort, key, text);
    }
    struct status status = earliest->text.size > 0
                               ? keep_line(sort, earliest->key, buffer_slice(&earliest->text))
                               : OK;
    earliest->key = key;
    buffer_clear(&earliest->text);
    buffer_append(&earliest->text, text.data, text.size);
    return status;
}

static void note_host(struct siem_sort *sort, const struct siem_line *line)
{
    const struct slice host = slice_cut(line->host, MAIL_HOST_SIZE_MAX);
    if (line->what.kind == LOG_KIND_UNKNOWN && line->header == SIEM_HEADER_NONE) {
        return;
    }
    sort->export_has[host.size > 0] = true;
    if (sort->first_host[0] == '\0') {
        (void)slice_to_text(host, sort->first_host, sizeof(sort->first_host));
    }
    sort->has_other_host |= host.size > 0 && !mail_host_is_same(host, slice_of(sort->first_host));
    if (line->header == SIEM_HEADER_SERIAL) {
        const uint64_t hash = scan_hash(line->what.event.text);
        sort->has_other_serial |= sort->serial_hash != 0 && sort->serial_hash != hash;
        sort->serial_hash = hash;
    }
}

struct status siem_sort_add(struct siem_sort *sort, const struct siem_line *line)
{
    const struct key key = key_of(sort, line);
    struct host *host = find_host(sort, line->host);
    struct slice text = line->text;
    if (text.size > LINE_SIZE_MAX) {
        text.size = LINE_SIZE_MAX + 1; /* Its reader counts it as cut. */
    }
    if (key.row > 1) {
        sort->forward_count += key.column_us > sort->last.column_us;
        sort->backward_count += key.column_us < sort->last.column_us;
    }
    sort->last = key;
    note_host(sort, line);
    sort->has_mail |= key.number != 0;
    if (host != NULL && line->own_us != 0 && line->column_us != 0) {
        measure_drift(sort, host, line);
    }
    if (host != NULL && line->header == SIEM_HEADER_SERIAL) {
        const uint64_t hash = scan_hash(line->what.event.text);
        sort->mixes_appliances |= host->serial_hash != 0 && host->serial_hash != hash;
        host->serial_hash = hash;
    }
    if (host != NULL && line->header != SIEM_HEADER_NONE) {
        return keep_header(sort, &host->headers[line->header], key, text);
    }
    return keep_line(sort, key, text);
}

void siem_sort_end_export(struct siem_sort *sort)
{
    sort->has_partial_export |= sort->export_has[0] && sort->export_has[1];
    memset(sort->export_has, 0, sizeof(sort->export_has));
}

bool siem_sort_lacks_hosts(const struct siem_sort *sort)
{
    return sort->has_partial_export && sort->has_mail && !adopts(sort);
}

bool siem_sort_mixes_appliances(const struct siem_sort *sort)
{
    return sort->mixes_appliances;
}

/* ---------------------------------------------------------------------------------------- merging */

/* Have `size` bytes of the run in memory, from its current line on. */
static struct status load(struct siem_sort *sort, struct run *run, size_t size)
{
    if (run->bytes.size - run->at >= size) {
        return OK;
    }
    if (run->at > 0) {
        buffer_consume(&run->bytes, run->at);
        run->at = 0;
    }
    size_t wanted = (size > RUN_READ_SIZE ? size : RUN_READ_SIZE) - run->bytes.size;
    if (wanted > run->end - run->offset) {
        wanted = (size_t)(run->end - run->offset);
    }
    buffer_reserve(&run->bytes, wanted);
    struct status status =
        log_scratch_read(&sort->scratch, run->offset, run->bytes.data + run->bytes.size, wanted);
    run->bytes.size += wanted;
    run->offset += wanted;
    return status;
}

static struct status load_line(struct siem_sort *sort, struct run *run)
{
    struct status status = load(sort, run, sizeof(run->key));
    if (failed(status)) {
        return status;
    }
    run->key = key_in(run->bytes.data + run->at);
    return load(sort, run, sizeof(run->key) + run->key.size);
}

/* The runs are a heap, with the earliest line first. */
static void sift_down(struct siem_sort *sort, size_t index)
{
    struct run *runs = sort->runs;
    for (size_t child = 2 * index + 1; child < sort->run_count; child = 2 * index + 1) {
        child += child + 1 < sort->run_count &&
                 compare(sort, &runs[child + 1].key, &runs[child].key) < 0;
        if (compare(sort, &runs[index].key, &runs[child].key) < 0) {
            return;
        }
        const struct run parent = runs[index];
        runs[index] = runs[child];
        runs[child] = parent;
        index = child;
    }
}

static struct status merge(struct siem_sort *sort, struct log_scratch *out)
{
    struct status status = OK;
    for (size_t i = sort->run_count; i > 0 && !failed(status); i--) {
        status = load_line(sort, &sort->runs[i - 1]);
        sift_down(sort, i - 1);
    }
    while (sort->run_count > 0 && !failed(status) && !failed(out->status)) {
        struct run *run = &sort->runs[0];
        write_text(sort, run->bytes.data + run->at, out);
        run->at += sizeof(run->key) + run->key.size;
        if (run->at == run->bytes.size && run->offset == run->end) {
            buffer_release(&run->bytes);
            *run = sort->runs[--sort->run_count];
        } else {
            status = load_line(sort, run);
        }
        sift_down(sort, 0);
    }
    return status;
}

static struct status write_all(struct siem_sort *sort, struct log_scratch *out)
{
    for (size_t i = 0; i < sort->host_count * SIEM_HEADER_COUNT; i++) {
        const struct buffer *text =
            &sort->hosts[i % sort->host_count].headers[i / sort->host_count].text;
        if (text->size > 0) {
            write_with_host(sort, buffer_slice(text), out);
        }
    }
    if (sort->run_count == 0) {
        write_lines(sort, false, out);
        return OK;
    }
    struct status status = line_count(sort) > 0 ? write_run(sort) : OK;
    buffer_release(&sort->lines);
    return failed(status) ? status : merge(sort, out);
}

struct status siem_sort_write(struct siem_sort *sort, struct log_scratch *out)
{
    const struct status status = write_all(sort, out);
    return failed(status) ? status : sort->adoption;
}

struct siem_sort_findings siem_sort_findings(const struct siem_sort *sort)
{
    return sort->findings;
}

struct siem_sort *siem_sort_create(size_t run_size)
{
    struct siem_sort *sort = alloc_zeroed(1, sizeof(*sort));
    sort->run_size = run_size;
    return sort;
}

void siem_sort_destroy(struct siem_sort *sort)
{
    if (sort == NULL) {
        return;
    }
    for (size_t i = 0; i < sort->host_count * SIEM_HEADER_COUNT; i++) {
        buffer_release(&sort->hosts[i / SIEM_HEADER_COUNT].headers[i % SIEM_HEADER_COUNT].text);
    }
    for (size_t i = 0; i < sort->run_count; i++) {
        buffer_release(&sort->runs[i].bytes);
    }
    free(sort->runs);
    buffer_release(&sort->room);
    buffer_release(&sort->lines);
    buffer_release(&sort->places);
    log_scratch_release(&sort->scratch);
    free(sort);
}
