/*
 * How long a search takes, from ten thousand records to twenty million, while more come in at full rate; and
 * what the index costs the one who writes.
 *
 *     search_bench DIRECTORY [RECORDS]
 *
 * Records have a body of 300 bytes and 10 search keys: three of them unique, one that 7 of 10 records share, the
 * others in between. They are applied 100 a command and flushed every 50 ms, as the server does, while another
 * thread searches. At each count SQLite, holding the same records, answers the same questions. It has all keys
 * of the first SQLITE_KEYS_MAX records; of the others only the one asked for, which favours it, because its index
 * would take longer to make than all else. The directory must not exist; it is made and left behind.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>

#include "sqlite_rival.h"
#include "store/command.h"
#include "store/selection.h"
#include "store/store.h"

#define BODY_SIZE 300
#define KEY_COUNT 10
#define BATCH 100U
#define CHUNK 100U /* Commands that are encoded ahead. */
#define FLUSH_EVERY_S 0.05
#define MAP_SIZE ((size_t)64 << 30U)
#define SAMPLES_MAX 20000U
#define SEARCHES 2000U
#define COUNTS 200U
#define SEARCHED_COUNT 200000U /* Records that come in while another thread searches. */
#define SQLITE_KEYS_MAX 1000000U
#define MONTH_MS (UINT64_C(30) * 86400000)
#define BEGAN_MS UINT64_C(1700000000000)

static double seconds(clockid_t clock)
{
    struct timespec now;
    (void)clock_gettime(clock, &now);
    return (double)now.tv_sec + (double)now.tv_nsec * 1e-9;
}

static void must(struct status status)
{
    if (failed(status)) {
        (void)fprintf(stderr, "search_bench: %s\n", status.message);
        exit(1);
    }
}

/* ---- Records ---- */

struct sample_record {
    char serial[24];
    char id[24];
    char values[KEY_COUNT][48];
    uint64_t observed_at_ms;
};

static uint64_t scatter(uint64_t number, uint64_t salt)
{
    number = (number + salt) * UINT64_C(0x9E3779B97F4A7C15);
    number = (number ^ number >> 29U) * UINT64_C(0xBF58476D1CE4E5B9);
    return number ^ number >> 32U;
}

/* Few of the values are most of them, as in mail. */
static uint64_t often(uint64_t number, uint64_t salt, uint64_t count)
{
    uint64_t drawn = scatter(number, salt);
    return drawn % count >> drawn / count % 12;
}

static uint64_t total; /* Records of the whole run, which fill a month. */

static void make_record(uint64_t number, struct sample_record *out)
{
    uint64_t network = often(number, 3, 20000);
    (void)snprintf(out->serial, sizeof out->serial, "564D7A1B2C3D-%05" PRIu64, number % 20);
    (void)snprintf(out->id, sizeof out->id, "%" PRIu64, 1000000 + number / 20);
    (void)snprintf(out->values[0], 48, "%s", out->id);
    (void)snprintf(out->values[1], 48, "%016" PRIx64 "@mail.example.com", scatter(number, 1));
    (void)snprintf(out->values[2], 48, "%016" PRIx64, scatter(number, 2));
    (void)snprintf(out->values[3], 48, "10.%" PRIu64 ".%" PRIu64 ".%" PRIu64, network / 256,
                   network % 256, often(number, 4, 256));
    (void)snprintf(out->values[4], 48, "10.%" PRIu64 ".%" PRIu64, network / 256, network % 256);
    (void)snprintf(out->values[5], 48, "user%" PRIu64 "@example.com", often(number, 5, 50000));
    (void)snprintf(out->values[6], 48, "sender%" PRIu64 "@example.net", often(number, 6, 1000000));
    (void)snprintf(out->values[7], 48, "%s", number % 10 < 7 ? "example.com" : "example.org");
    (void)snprintf(out->values[8], 48, "word%" PRIu64, often(number, 7, 5000));
    (void)snprintf(out->values[9], 48, "hundredth%" PRIu64, scatter(number, 8) % 100);
    out->observed_at_ms = BEGAN_MS + (uint64_t)((double)number / (double)total * MONTH_MS) -
                          (scatter(number, 9) % 100 == 0 ? scatter(number, 10) % 3600000 : 0);
}

/* As in a real record, the values of the keys stand in it. */
static const uint8_t *body_of(uint64_t number, const struct sample_record *record)
{
    static uint8_t body[BODY_SIZE];
    for (size_t i = 0; i + 8 <= sizeof body; i += 8) {
        uint64_t word = scatter(number, i);
        memcpy(body + i, &word, sizeof word);
    }
    for (size_t key = 0, at = 0; key < KEY_COUNT; key++) {
        const struct slice value = slice_of(record->values[key]);
        memcpy(body + at, value.data, value.size);
        at += value.size + 2;
    }
    return body;
}

static void encode(const struct command *command, struct buffer *out)
{
    buffer_clear(out);
    must(command_encode(command, out));
}

static void encode_batch(uint64_t first, struct buffer *out)
{
    static struct sample_record samples[BATCH];
    static struct buffer keys[BATCH];
    static struct record_put puts[BATCH];
    static uint8_t bodies[BATCH][BODY_SIZE];
    for (size_t i = 0; i < BATCH; i++) {
        make_record(first + i, &samples[i]);
        memcpy(bodies[i], body_of(first + i, &samples[i]), BODY_SIZE);
        puts[i] = (struct record_put){
            .kind = 1,
            .serial = slice_of(samples[i].serial),
            .id = slice_of(samples[i].id),
            .revision = 1 + first + i,
            .observed_at_ms = samples[i].observed_at_ms,
            .body = {.data = bodies[i], .size = BODY_SIZE},
        };
        buffer_clear(&keys[i]);
        for (size_t kind = 1; kind <= KEY_COUNT; kind++) {
            const struct index_key key = {.kind = kind,
                                          .value = slice_of(samples[i].values[kind - 1])};
            must(record_put_pack_key(&puts[i], &key, &keys[i])
                     ? OK
                     : fail(STATUS_NO_MEMORY, "pack a key"));
        }
        puts[i].packed_keys = buffer_slice(&keys[i]);
    }
    const struct command command = {
        .type = COMMAND_RECORDS_PUT,
        .stamp = {.at_ms = BEGAN_MS, .actor = slice_of("muster-feed"), .origin = slice_of("local")},
        .body.records_put = {.feed = slice_of("mail_logs"),
                             .records = {.items = puts, .count = BATCH}},
    };
    encode(&command, out);
}

/* ---- Searching ---- */

/* Of each search: by the clock, and of the processor. The latter is what remains when the machine is busy
 * with other things. */
struct times {
    double clock_s[SAMPLES_MAX];
    double processor_s[SAMPLES_MAX];
    size_t count;
};

struct watch {
    double clock_s;
    double processor_s;
};

static struct watch start(void)
{
    return (struct watch){seconds(CLOCK_MONOTONIC), seconds(CLOCK_THREAD_CPUTIME_ID)};
}

static void stop(struct times *times, struct watch begun)
{
    if (times->count < SAMPLES_MAX) {
        times->clock_s[times->count] = seconds(CLOCK_MONOTONIC) - begun.clock_s;
        times->processor_s[times->count++] = seconds(CLOCK_THREAD_CPUTIME_ID) - begun.processor_s;
    }
}

static int compare_times(const void *left, const void *right)
{
    double a = *(const double *)left;
    double b = *(const double *)right;
    return (a > b) - (a < b);
}

/* Median and 99th percentile in ms, by the clock; then the same of the processor. */
static void print_times(const char *what, struct times *times)
{
    if (times->count == 0) {
        return;
    }
    size_t middle = times->count / 2;
    size_t high = times->count * 99 / 100;
    qsort(times->clock_s, times->count, sizeof times->clock_s[0], compare_times);
    qsort(times->processor_s, times->count, sizeof times->processor_s[0], compare_times);
    printf("    %-28s %8.3f %8.3f   %8.3f %8.3f\n", what, times->clock_s[middle] * 1e3,
           times->clock_s[high] * 1e3, times->processor_s[middle] * 1e3,
           times->processor_s[high] * 1e3);
    times->count = 0;
}

/* A record's MID, as the bench's first key. */
static void find_one(struct store *store, uint64_t number, struct times *times)
{
    struct sample_record record;
    struct arena arena = {0};
    struct codec_list list;
    uint64_t next;
    make_record(number, &record);
    const struct record_query query = {
        .keys = {{.kind = 1, .value = slice_of(record.values[0])}},
        .key_count = 1,
    };
    struct watch watch = start();
    must(store_find(store, &arena, &query, 100, &list, &next));
    stop(times, watch);
    if (list.count == 0) {
        (void)fprintf(stderr, "search_bench: record %" PRIu64 " is not found\n", number);
        exit(1);
    }
    arena_release(&arena);
}

struct searcher {
    struct store *store;
    atomic_uint_fast64_t there; /* Records that were flushed. */
    atomic_bool stop;
    struct times times;
};

/* The server does this on a worker thread; here it counts as the writer's time. */
static void make_filters(struct store *store)
{
    for (bool more = true; more;) {
        must(store_filter_step(store, &more));
    }
}

static void *search_on(void *argument)
{
    struct searcher *searcher = argument;
    for (uint64_t i = 0; !atomic_load(&searcher->stop); i++) {
        uint64_t there = atomic_load(&searcher->there);
        if (there > 0) {
            find_one(searcher->store, scatter(i, 11) % there, &searcher->times);
        }
    }
    return NULL;
}

/* A value's records in nine tenths of the time. */
static void count_one(struct store *store, uint64_t kind, const char *value, uint64_t there,
                      struct times *times)
{
    for (uint64_t i = 0; i < COUNTS; i++) {
        struct arena arena = {0};
        uint64_t span = (uint64_t)((double)there / (double)total * MONTH_MS);
        const struct index_key key = {.kind = kind, .value = slice_of(value)};
        struct selection selection = {
            .store = store,
            .arena = &arena,
            .since_ms = BEGAN_MS + span / 20,
            .until_ms = BEGAN_MS + span - span / 20 + i,
        };
        struct watch watch = start();
        selection_begin(&selection);
        (void)selection_count(&selection, selection_messages(&selection, &key, 1));
        must(selection.status);
        stop(times, watch);
        arena_release(&arena);
    }
}

/* ---- Writing ---- */

struct run {
    struct store *store;
    uint64_t index;
    uint64_t done;
    double cpu_s;
    double wall_s;
    double longest_s; /* Apply of one batch. */
};

static void apply_chunk(struct run *run, struct searcher *searcher)
{
    static struct buffer encoded[CHUNK];
    static double flushed_at;
    for (size_t i = 0; i < CHUNK; i++) {
        encode_batch(run->done + i * BATCH, &encoded[i]);
    }
    double cpu = seconds(CLOCK_THREAD_CPUTIME_ID);
    double begun = seconds(CLOCK_MONOTONIC);
    for (size_t i = 0; i < CHUNK; i++) {
        struct apply_outcome outcome;
        struct slice command = buffer_slice(&encoded[i]);
        double before = seconds(CLOCK_MONOTONIC);
        must(store_apply(run->store, ++run->index, &command, 1, &outcome));
        double now = seconds(CLOCK_MONOTONIC);
        run->longest_s = now - before > run->longest_s ? now - before : run->longest_s;
        run->done += outcome.value;
        if (now - flushed_at > FLUSH_EVERY_S) {
            must(store_flush(run->store));
            make_filters(run->store);
            atomic_store(&searcher->there, run->done);
            flushed_at = seconds(CLOCK_MONOTONIC);
        }
    }
    run->cpu_s += seconds(CLOCK_THREAD_CPUTIME_ID) - cpu;
    run->wall_s += seconds(CLOCK_MONOTONIC) - begun;
}

/* The last part of the way another thread searches. */
static void apply_to(struct run *run, uint64_t last)
{
    static struct searcher searcher;
    pthread_t thread;
    searcher.store = run->store;
    while (run->done + SEARCHED_COUNT < last) {
        apply_chunk(run, &searcher);
    }
    uint64_t begun = run->done;
    *run = (struct run){.store = run->store, .index = run->index, .done = run->done};
    atomic_store(&searcher.stop, false);
    if (pthread_create(&thread, NULL, search_on, &searcher) != 0) {
        exit(1);
    }
    while (run->done < last) {
        apply_chunk(run, &searcher);
    }
    must(store_flush(run->store));
    make_filters(run->store);
    atomic_store(&searcher.stop, true);
    (void)pthread_join(thread, NULL);
    struct store_size size;
    store_size(run->store, &size);
    double count = (double)(run->done - begun);
    printf("%" PRIu64 " records: %.0f a second, %.2f us of the processor each, %.1f ms the longest "
           "batch; %.0f bytes a record\n",
           run->done, count / run->wall_s, run->cpu_s / count * 1e6, run->longest_s * 1e3,
           (double)size.used / (double)run->done);
    print_times("one record, beside the writer", &searcher.times);
}

static void find_at_rival(struct rival *rival, uint64_t number, struct times *times)
{
    struct sample_record record;
    make_record(number, &record);
    struct watch watch = start();
    size_t count = rival_find(rival, 1, record.values[0]);
    stop(times, watch);
    must(count > 0 ? OK : fail(STATUS_NOT_FOUND, "SQLite does not find a record"));
}

/* Each side is asked everything twice, and the second time counts: both may not fit into memory together. */
static void ask(struct run *run, struct rival *rival)
{
    static struct times times;
    for (uint64_t i = 0; i < 2 * (uint64_t)SEARCHES; i++) {
        times.count %= SEARCHES;
        find_one(run->store, scatter(i % SEARCHES, 12) % run->done, &times);
    }
    print_times("one record", &times);
    for (uint64_t i = 0; i < 2 * (uint64_t)SEARCHES; i++) {
        times.count %= SEARCHES;
        find_at_rival(rival, scatter(i % SEARCHES, 12) % run->done, &times);
    }
    print_times("one record, SQLite", &times);
    count_one(run->store, 10, "hundredth7", run->done, &times);
    print_times("count 1 in 100 of a month", &times);
    count_one(run->store, 8, "example.com", run->done, &times);
    print_times("count 7 in 10 of a month", &times);
    (void)fflush(stdout);
}

static void tell_rival(struct rival *rival, uint64_t first, uint64_t last)
{
    rival_begin(rival);
    for (uint64_t number = first; number < last; number++) {
        struct sample_record record;
        make_record(number, &record);
        rival_put(rival, number + 1, body_of(number, &record), BODY_SIZE);
        for (uint64_t key = 0; key < (number < SQLITE_KEYS_MAX ? KEY_COUNT : 1); key++) {
            rival_put_key(rival, key + 1, record.values[key], number + 1);
        }
    }
    rival_commit(rival);
}

static void apply_one(struct run *run, const struct command *command)
{
    struct buffer bytes = {0};
    struct apply_outcome outcome;
    encode(command, &bytes);
    struct slice encoded = buffer_slice(&bytes);
    must(store_apply(run->store, ++run->index, &encoded, 1, &outcome));
    buffer_release(&bytes);
    if (outcome.refusal != 0) {
        (void)fprintf(stderr, "search_bench: %s\n", refusal_reason((enum refusal)outcome.refusal));
        exit(1);
    }
}

/* A cluster of the present level, whose index has its present format from the beginning. */
static void begin_cluster(struct run *run)
{
    const struct command init = {
        .type = COMMAND_CLUSTER_INIT,
        .stamp = {.at_ms = 1, .actor = slice_of("bench")},
        .body.cluster_init =
            {
                .cluster_id = slice_of("0123456789abcdef0123456789abcdef"),
                .ca_certificate = slice_of("ca"),
                .sealed_ca_key = slice_of("key"),
                .key_epoch = 1,
                .member = {.node_id = 1,
                           .name = slice_of("A"),
                           .serial = slice_of("SA"),
                           .level = STORE_LEVEL},
            },
    };
    const struct command convert = {.type = COMMAND_INDEX_CONVERT,
                                    .stamp = {.at_ms = 1, .actor = slice_of("bench")},
                                    .body.index_convert = {.seed = 77, .steps = 1}};
    apply_one(run, &init);
    apply_one(run, &convert);
}

int main(int argument_count, char **arguments)
{
    static const uint64_t counts[] = {10000, 100000, 1000000, 2000000, 5000000, 10000000, 20000000};
    if (argument_count < 2 || mkdir(arguments[1], 0700) != 0) {
        (void)fprintf(stderr, "usage: search_bench NEW_DIRECTORY [RECORDS]\n");
        return 2;
    }
    total = argument_count > 2 ? strtoull(arguments[2], NULL, 10) : 1000000;
    const struct store_options options = {
        .directory = arguments[1], .map_size_max = MAP_SIZE, .outbox_max = UINT64_MAX};
    struct run run = {0};
    must(store_open(&options, &run.store));
    begin_cluster(&run);
    struct rival *rival = rival_open(arguments[1]);
    printf("ms: median and 99th percentile by the clock, and of the processor\n");
    for (size_t i = 0; i < sizeof counts / sizeof counts[0] && counts[i] <= total; i++) {
        uint64_t before = run.done;
        apply_to(&run, counts[i]);
        tell_rival(rival, before, run.done);
        ask(&run, rival);
    }
    rival_close(rival);
    store_close(run.store);
    return 0;
}
