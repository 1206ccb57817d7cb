/*
 * Rules of the guard that no weather of the simulation brings to harm, because what they repair needs
 * a disk without order, or load, or two rare things at once: that each does what it says, and that
 * without it nobody does. What stands for libraft takes what it is given.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "scratch.h"

#include <stdlib.h>
#include <string.h>

#include "guard.h"
#include "raft_view.h"

#define LOG_OFFSET 40U
#define LOG_END 50U
#define TERM 9U

struct bench {
    struct raft raft;
    struct raft_entry log[16];
    struct raft_server servers[3];
    struct raft_io below;
    struct guard *guard;

    raft_io_recv_cb recv; /* How to hand a message to the guard. */
    raft_io_tick_cb tick; /* How time passes. */
    unsigned ticks;       /* That reached libraft. */
    unsigned received;    /* Messages that reached libraft. */
    struct raft_io_append *append;
    raft_io_append_cb append_done;
    struct raft_io_snapshot_put *put;
    raft_io_snapshot_put_cb put_done;
    int put_code; /* At once. */
    int fatal_code;
    struct raft_io_send *send;
    raft_io_send_cb send_done;
    unsigned sent_entry_count;
    size_t plain_size; /* Of each entry, however few bytes it has. */
    raft_time passed_ms;
};

static struct bench bench;
static char address[] = "a";

/* ---- The io below, and what stands for libraft ---- */

static int below_start(struct raft_io *io, unsigned period_ms, raft_io_tick_cb tick,
                       raft_io_recv_cb recv)
{
    (void)io;
    (void)period_ms;
    bench.tick = tick;
    bench.recv = recv;
    return 0;
}

static raft_time below_time(struct raft_io *io)
{
    (void)io;
    return 1 + bench.passed_ms;
}

static int below_append(struct raft_io *io, struct raft_io_append *request,
                        const struct raft_entry *entries, unsigned count,
                        raft_io_append_cb callback)
{
    (void)io;
    (void)entries;
    (void)count;
    bench.append = request;
    bench.append_done = callback;
    return 0;
}

static int below_truncate(struct raft_io *io, raft_index index)
{
    (void)io;
    (void)index;
    return 0;
}

static int below_put(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *request,
                     const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb callback)
{
    (void)io;
    (void)trailing;
    (void)snapshot;
    bench.put = request;
    bench.put_done = callback;
    return bench.put_code;
}

static int below_send(struct raft_io *io, struct raft_io_send *request,
                      const struct raft_message *message, raft_io_send_cb callback)
{
    (void)io;
    if (message->type == RAFT_IO_APPEND_ENTRIES) {
        bench.sent_entry_count = message->append_entries.n_entries;
    }
    bench.send = request;
    bench.send_done = callback;
    return 0;
}

static void libraft_tick(struct raft_io *io)
{
    (void)io;
    bench.ticks++;
}

static void libraft_recv(struct raft_io *io, struct raft_message *message)
{
    (void)io;
    bench.received++;
    raft_view_drop(message);
}

static void libraft_appended(struct raft_io_append *request, int status)
{
    (void)request;
    (void)status;
}

static void libraft_put(struct raft_io_snapshot_put *request, int status)
{
    (void)request;
    (void)status;
}

static void libraft_sent(struct raft_io_send *request, int status)
{
    (void)status;
    request->data = NULL;
}

static void on_fatal(void *context, const char *action, int code)
{
    (void)context;
    (void)action;
    bench.fatal_code = code;
}

static size_t plain_size_of(const struct raft_entry *entry)
{
    (void)entry;
    return bench.plain_size;
}

/* A follower in term 9 with entries 41 to 50 in memory, with this rule alone or with none. */
static void bench_make(unsigned rule)
{
    memset(&bench, 0, sizeof bench);
    struct raft *raft = &bench.raft;
    *raft = (struct raft){.id = 1,
                          .state = RAFT_FOLLOWER,
                          .current_term = TERM,
                          .commit_index = 44,
                          .last_stored = 50};
    for (size_t i = 0; i < 16; i++) {
        bench.log[i] = (struct raft_entry){.term = TERM, .type = RAFT_COMMAND};
    }
    raft->log.entries = bench.log;
    raft->log.size = 16;
    raft->log.back = LOG_END - LOG_OFFSET;
    raft->log.offset = LOG_OFFSET;
    for (unsigned i = 0; i < 3; i++) {
        bench.servers[i] =
            (struct raft_server){.id = i + 1, .address = address, .role = RAFT_VOTER};
    }
    raft->configuration = (struct raft_configuration){.servers = bench.servers, .n = 3};
    bench.below = (struct raft_io){.start = below_start,
                                   .time = below_time,
                                   .append = below_append,
                                   .truncate = below_truncate,
                                   .snapshot_put = below_put,
                                   .send = below_send};
    struct guard_options options = {.raft = raft,
                                    .below = &bench.below,
                                    .disabled = GUARD_ALL & ~rule,
                                    .size_of = plain_size_of,
                                    .on_fatal = on_fatal};
    CHECK_OK(guard_create(&options, &bench.guard));
    struct raft_io *io = guard_io(bench.guard);
    CHECK(io->start(io, 1, libraft_tick, libraft_recv) == 0);
}

/* True if libraft was given it. */
static bool hand_in(struct raft_message *message)
{
    unsigned before = bench.received;
    bench.recv(&bench.below, message);
    return bench.received > before;
}

/* ---- What may be under way, for TRUNCATE and INSTALL ---- */

static struct raft_io_append append_request;
static struct raft_io_snapshot_put put_request;
static struct raft_io_send send_request;
static struct raft_snapshot snapshot = {.index = 44, .term = TERM};

static void begin_append(void)
{
    struct raft_io *io = guard_io(bench.guard);
    CHECK(io->append(io, &append_request, bench.log, 1, libraft_appended) == 0);
}

static void end_append(void)
{
    bench.append_done(bench.append, 0);
}

static void begin_put(void)
{
    struct raft_io *io = guard_io(bench.guard);
    CHECK(io->snapshot_put(io, 1, &put_request, &snapshot, libraft_put) == 0);
}

static void end_put(void)
{
    bench.put_done(bench.put, 0);
}

static void begin_truncation(void)
{
    struct raft_io *io = guard_io(bench.guard);
    CHECK(io->truncate(io, 50) == 0);
}

static void end_truncation(void)
{
    begin_append(); /* Its answer tells that all before it is on disk. */
    end_append();
}

static void begin_send(void)
{
    struct raft_io *io = guard_io(bench.guard);
    struct raft_message message = {
        .type = RAFT_IO_APPEND_ENTRIES,
        .server_id = 2,
        .server_address = "b",
        .append_entries = {.term = TERM, .entries = bench.log, .n_entries = 1}};
    CHECK(io->send(io, &send_request, &message, libraft_sent) == 0);
}

static void end_send(void)
{
    bench.send_done(bench.send, 0);
}

static const struct under_way {
    const char *name;
    void (*begin)(void);
    void (*end)(void);
    bool installs; /* Rule INSTALL waits for it, too. */
} under_ways[] = {
    {"a write of entries", begin_append, end_append, true},
    {"a snapshot", begin_put, end_put, true},
    {"a truncation", begin_truncation, end_truncation, true},
    {"a send that refers to entries", begin_send, end_send, false},
};

/* Entries of a later leader that differ from 46 on. */
static struct raft_message conflict(void)
{
    struct raft_message message = {
        .type = RAFT_IO_APPEND_ENTRIES,
        .server_id = 2,
        .server_address = "b",
        .append_entries = {
            .term = TERM + 1, .prev_log_index = 45, .prev_log_term = TERM, .n_entries = 1}};
    struct raft_entry *entry = raft_calloc(1, sizeof *entry);
    void *batch = raft_calloc(1, 8);
    assert_non_null(entry);
    assert_non_null(batch);
    *entry = (struct raft_entry){.term = TERM + 1, .type = RAFT_COMMAND, .batch = batch};
    message.append_entries.entries = entry;
    return message;
}

static struct raft_message install(void)
{
    struct raft_message message = {
        .type = RAFT_IO_INSTALL_SNAPSHOT,
        .server_id = 2,
        .server_address = "b",
        .install_snapshot = {.term = TERM, .last_index = 60, .last_term = TERM}};
    return message;
}

static void check_waits(unsigned rule, struct raft_message (*make)(void), bool installs)
{
    for (size_t i = 0; i < sizeof under_ways / sizeof under_ways[0]; i++) {
        const struct under_way *under_way = &under_ways[i];
        check_row(under_way->name);
        if (installs && !under_way->installs) {
            continue;
        }
        bench_make(rule);
        struct raft_message message = make();
        CHECK(hand_in(&message)); /* Nothing is under way. */
        under_way->begin();
        message = make();
        CHECK(!hand_in(&message));
        under_way->end();
        message = make();
        CHECK(hand_in(&message));
        guard_destroy(bench.guard);

        bench_make(0);
        under_way->begin();
        message = make();
        CHECK(hand_in(&message)); /* Nobody else holds it up. */
        under_way->end();
        guard_destroy(bench.guard);
    }
}

static void test_truncate(void **state)
{
    (void)state;
    check_waits(GUARD_TRUNCATE, conflict, false);
}

static void test_install(void **state)
{
    (void)state;
    check_waits(GUARD_INSTALL, install, true);
}

/* ---- ELECTION ---- */

/* Our log has all that was asked of it on disk when it has stored a term, so that no seed comes to
 * harm by the first of these. */
static void test_election(void **state)
{
    (void)state;
    static struct raft_snapshot installed = {.index = 60, .term = TERM};
    struct raft_message vote = {
        .type = RAFT_IO_REQUEST_VOTE,
        .server_id = 2,
        .server_address = "b",
        .request_vote = {.term = TERM + 1, .candidate_id = 2, .last_log_index = 60}};
    for (unsigned i = 0; i < 2; i++) {
        bool rule = i == 0;
        bench_make(rule ? GUARD_ELECTION : 0);
        begin_append();
        bench.tick(&bench.below);
        CHECK_U64(bench.ticks, rule ? 0 : 1);
        CHECK(hand_in(&vote)); /* It may vote; libraft compares what is stored. */
        end_append();
        bench.tick(&bench.below);
        CHECK_U64(bench.ticks, rule ? 1 : 2);
        struct raft_io *io = guard_io(bench.guard);
        CHECK(io->snapshot_put(io, 0, &put_request, &installed, libraft_put) == 0);
        CHECK(hand_in(&vote) == !rule);
        end_put();
        CHECK(hand_in(&vote));
        guard_destroy(bench.guard);
    }
}

/* ---- VOTE ---- */

static void test_vote(void **state)
{
    static const struct vote_row {
        const char *name;
        raft_id candidate;
        raft_term term;
        bool pre_vote;
        bool transfers;
        bool passes;
    } rows[] = {
        {"a second candidate of the term", 3, TERM, false, true, false},
        {"the one that was voted for", 2, TERM, false, true, true},
        {"of a later term", 3, TERM + 1, false, true, true},
        {"only asking", 3, TERM, true, true, true},
        {"nothing is handed over", 3, TERM, false, false, true},
    };
    (void)state;
    static struct raft_transfer transfer;
    for (size_t i = 0; i < 2 * (sizeof rows / sizeof rows[0]); i++) {
        const struct vote_row *row = &rows[i / 2];
        unsigned rule = i % 2 == 0 ? GUARD_VOTE : 0;
        check_row(row->name);
        bench_make(rule);
        bench.raft.voted_for = 2;
        bench.raft.transfer = row->transfers ? &transfer : NULL;
        struct raft_message message = {.type = RAFT_IO_REQUEST_VOTE,
                                       .server_id = row->candidate,
                                       .server_address = "c",
                                       .request_vote = {.term = row->term,
                                                        .candidate_id = row->candidate,
                                                        .pre_vote = row->pre_vote}};
        CHECK(hand_in(&message) == (rule == 0 || row->passes));
        guard_destroy(bench.guard);
    }
}

/* ---- XFER ---- */

/* libraft's request of a handover is gone when the handover ends, which may be before the send. */
static void test_transfer(void **state)
{
    (void)state;
    struct raft_message message = {.type = RAFT_IO_TIMEOUT_NOW,
                                   .server_id = 2,
                                   .server_address = "b",
                                   .timeout_now = {.term = TERM}};
    for (unsigned i = 0; i < 2; i++) {
        bench_make(i == 0 ? GUARD_XFER : 0);
        struct raft_io_send *request = malloc(sizeof *request);
        struct raft_io *io = guard_io(bench.guard);
        assert_non_null(request);
        CHECK(io->send(io, request, &message, NULL) == 0);
        CHECK((bench.send == request) == (i == 1));
        free(request);
        if (i == 0) {
            bench.send_done(bench.send, 0); /* Touches nothing of what was freed. */
        }
        guard_destroy(bench.guard);
    }
}

/* ---- LOGBYTES ---- */

static void test_compressed_entries(void **state)
{
    static const struct {
        size_t plain_size;
        unsigned sent_count;
    } rows[] = {{1, 10}, {GUARD_MESSAGE_SIZE_MAX / 4, 4}, {GUARD_MESSAGE_SIZE_MAX + 1, 1}};
    const struct raft_message message = {
        .type = RAFT_IO_APPEND_ENTRIES,
        .server_id = 2,
        .server_address = "b",
        .append_entries = {.term = TERM, .entries = bench.log, .n_entries = 10}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        bench_make(GUARD_LOGBYTES);
        bench.plain_size = rows[i].plain_size;
        struct raft_io *io = guard_io(bench.guard);
        CHECK(io->send(io, &send_request, &message, libraft_sent) == 0);
        CHECK_U64(bench.sent_entry_count, rows[i].sent_count);
        end_send();
        guard_destroy(bench.guard);
    }
}

#define PROBING 0U /* libraft's states of a follower's progress. */
#define PIPELINING 1U

/* A leader whose entries have this size. Server 2 has those up to LOG_OFFSET. */
static void lead(struct raft_progress progress[3], unsigned short state, size_t entry_size)
{
    bench_make(GUARD_LOGBYTES);
    for (size_t i = 0; i < 16; i++) {
        bench.log[i].buf.len = entry_size;
    }
    progress[1] = (struct raft_progress){
        .state = state, .match_index = LOG_OFFSET, .next_index = LOG_OFFSET + 1};
    bench.raft.state = RAFT_LEADER;
    bench.raft.election_timeout = 1000;
    bench.raft.leader_state.progress = progress;
}

/* libraft sends all entries after this one to server 2. Returns how many went out. */
static unsigned send_after(raft_index index)
{
    const struct raft_message message = {
        .type = RAFT_IO_APPEND_ENTRIES,
        .server_id = 2,
        .server_address = "b",
        .append_entries = {.term = TERM,
                           .prev_log_index = index,
                           .entries = bench.log + (index - LOG_OFFSET),
                           .n_entries = (unsigned)(LOG_END - index)}};
    struct raft_io *io = guard_io(bench.guard);
    CHECK(io->send(io, &send_request, &message, libraft_sent) == 0);
    end_send();
    return bench.sent_entry_count;
}

static void acknowledge(raft_index index, raft_time after_ms)
{
    struct raft_message message = {
        .type = RAFT_IO_APPEND_ENTRIES_RESULT,
        .server_id = 2,
        .server_address = "b",
        .append_entries_result = {.term = TERM, .last_log_index = index}};
    bench.passed_ms += after_ms;
    bench.recv(&bench.below, &message);
    bench.raft.leader_state.progress[1].match_index = index;
}

static void test_probe(void **state)
{
    struct raft_progress progress[3] = {0};
    (void)state;
    lead(progress, PROBING, 1000);
    CHECK_U64(send_after(LOG_OFFSET), 4);
    guard_destroy(bench.guard);

    check_row("a large entry waits until the follower has confirmed the place");
    lead(progress, PROBING, 100000);
    CHECK_U64(send_after(LOG_OFFSET), 0);
    acknowledge(LOG_OFFSET, 100);
    CHECK_U64(progress[1].state, PIPELINING);
    CHECK_U64(send_after(LOG_OFFSET), 1);
    guard_destroy(bench.guard);
}

static void test_window(void **state)
{
    struct raft_progress progress[3] = {0};
    (void)state;
    lead(progress, PIPELINING, 32 << 10);
    CHECK_U64(send_after(40), 2);
    CHECK_U64(send_after(42), 2);
    CHECK_U64(send_after(44), 0);

    check_row("a quick answer doubles it");
    acknowledge(44, 500);
    CHECK_U64(send_after(44), 4);

    check_row("a late answer halves it, but not below its first size");
    acknowledge(48, 501);
    CHECK_U64(guard_window_size(bench.guard, 2), 128 << 10);
    CHECK_U64(send_after(48), 2);
    acknowledge(50, 501);
    CHECK_U64(guard_window_size(bench.guard, 2), 128 << 10);
    guard_destroy(bench.guard);

    check_row("a window that has held nothing back does not grow");
    lead(progress, PIPELINING, 100);
    CHECK_U64(send_after(40), 10);
    acknowledge(50, 1);
    CHECK_U64(guard_window_size(bench.guard, 2), 128 << 10);
    guard_destroy(bench.guard);
}

/* ---- FLOW ---- */

/* A leader whose own write is long on disk hears that a quorum has the entries, too. */
static void test_flow(void **state)
{
    static const struct flow_row {
        const char *name;
        raft_index acknowledged;
        raft_term log_term;
        raft_index commit;
    } rows[] = {
        {"all of it", 50, TERM, 50},
        {"some of it", 47, TERM, 47},
        {"more than this disk has", 52, TERM, 50},
        {"of an earlier term: not by counting", 50, TERM - 1, 44},
        {"nothing new", 44, TERM, 44},
    };
    (void)state;
    for (size_t i = 0; i < 2 * (sizeof rows / sizeof rows[0]); i++) {
        const struct flow_row *row = &rows[i / 2];
        unsigned rule = i % 2 == 0 ? GUARD_FLOW : 0;
        struct raft_progress progress[3] = {{.match_index = 50}, {.match_index = 44}, {0}};
        check_row(row->name);
        bench_make(rule);
        for (size_t k = 0; k < 16; k++) {
            bench.log[k].term = row->log_term;
        }
        bench.raft.state = RAFT_LEADER;
        bench.raft.leader_state.progress = progress;
        struct raft_message message = {
            .type = RAFT_IO_APPEND_ENTRIES_RESULT,
            .server_id = 2,
            .server_address = "b",
            .append_entries_result = {.term = TERM, .last_log_index = row->acknowledged}};
        bench.recv(&bench.below, &message);
        CHECK_U64(bench.raft.commit_index, rule == 0 ? 44 : row->commit);
        bench.raft.leader_state.progress = NULL;
        guard_destroy(bench.guard);
    }
}

/* ---- FAILSTOP ---- */

/* The log has no room for a snapshot that is installed. libraft, which has dropped its own by then, stops
 * itself and does not say why: the guard has said it before. One that it takes of itself may fail. */
static void test_refused_install(void **state)
{
    static struct raft_snapshot installed = {.index = 60, .term = TERM};
    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        bool rule = i != 1;
        bool own = i == 2;
        bench_make(rule ? GUARD_FAILSTOP : 0);
        bench.put_code = RAFT_NOSPACE;
        struct raft_io *io = guard_io(bench.guard);
        const struct raft_snapshot *given = own ? &bench.raft.snapshot.pending : &installed;
        CHECK(io->snapshot_put(io, own, &put_request, given, libraft_put) == RAFT_NOSPACE);
        CHECK_U64((uint64_t)bench.fatal_code, rule && !own ? RAFT_NOSPACE : 0);
        guard_destroy(bench.guard);
    }
}

/* libraft frees an offer whose write is refused only if the answer is RAFT_BUSY. The sanitizer sees a leak, or a
 * second free. */
static void test_refused_offer_is_freed(void **state)
{
    static const int codes[] = {RAFT_NOMEM, RAFT_BUSY};
    (void)state;
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        struct raft_buffer data = {.base = raft_malloc(1), .len = 1};
        struct raft_snapshot offer = {.index = 60, .term = TERM, .bufs = &data, .n_bufs = 1};
        CHECK(raft_configuration_add(&offer.configuration, 1, address, RAFT_VOTER) == 0);
        bench_make(GUARD_FAILSTOP);
        bench.put_code = codes[i];
        struct raft_io *io = guard_io(bench.guard);
        CHECK(io->snapshot_put(io, 0, &put_request, &offer, libraft_put) == codes[i]);
        if (codes[i] == RAFT_BUSY) {
            raft_configuration_close(&offer.configuration);
            raft_free(data.base);
        }
        guard_destroy(bench.guard);
    }
}

static unsigned freed_count;

static void count_free(void *data, void *memory)
{
    (void)data;
    freed_count += memory != NULL;
}

/* libraft frees the list of a snapshot's buffers only if it restores the snapshot. It does not while the
 * node is closed, for example. */
static void test_discarded_install(void **state)
{
    static struct raft_buffer buffer;
    static struct raft_snapshot installed = {
        .index = 60, .term = TERM, .bufs = &buffer, .n_bufs = 1};
    struct raft_heap heap = {.free = count_free};
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        bool is_restored = i == 0;
        bench_make(GUARD_INSTALL);
        struct raft_io *io = guard_io(bench.guard);
        CHECK(io->snapshot_put(io, 0, &put_request, &installed, libraft_put) == 0);
        bench.raft.last_applied = is_restored ? installed.index : 44;
        freed_count = 0;
        raft_heap_set(&heap);
        end_put();
        raft_heap_set_default();
        CHECK_U64(freed_count, is_restored ? 0 : 1);
        guard_destroy(bench.guard);
    }
}

/* ---- Who is in no configuration ---- */

static const struct intruder_row {
    const char *name;
    raft_id from;
    int state;
    raft_id leader;
    unsigned election_timeout; /* 1 ms has passed since the leader was heard. */
    bool taken;
} intruder_rows[] = {
    {"a member, to a follower", 2, RAFT_FOLLOWER, 3, 10, true},
    {"a member, to a leader", 2, RAFT_LEADER, 1, 10, true},
    {"an intruder, to a follower", 7, RAFT_FOLLOWER, 3, 10, false},
    {"an intruder, to a leader", 7, RAFT_LEADER, 1, 10, false},
    {"a new leader, when the old one is silent", 7, RAFT_FOLLOWER, 3, 1, true},
    {"a new leader, when none is known", 7, RAFT_FOLLOWER, 0, 10, true},
    {"a new leader that is followed", 7, RAFT_FOLLOWER, 7, 10, true},
    {"a new leader, to a candidate", 7, RAFT_CANDIDATE, 0, 10, true},
};

static void check_intruder(const struct intruder_row *row)
{
    struct raft_message messages[] = {
        conflict(),
        install(),
        {.type = RAFT_IO_REQUEST_VOTE,
         .server_address = "b",
         .request_vote = {.term = TERM + 1, .candidate_id = row->from}},
        {.type = RAFT_IO_TIMEOUT_NOW, .server_address = "b", .timeout_now = {.term = TERM}},
    };
    check_row(row->name);
    for (size_t kind = 0; kind < sizeof messages / sizeof messages[0]; kind++) {
        bench_make(0);
        bench.raft.state = (unsigned short)row->state;
        bench.raft.election_timeout = row->election_timeout;
        if (row->state == RAFT_FOLLOWER) {
            bench.raft.follower_state.current_leader.id = row->leader;
        }
        messages[kind].server_id = row->from;
        CHECK(hand_in(&messages[kind]) == row->taken);
        bench.raft.state = RAFT_FOLLOWER;
        guard_destroy(bench.guard);
    }
}

/* A server that was never added cannot take a living leader's place; and a node that lags follows one that it has
 * not heard of, once its own leader is silent. */
static void test_intruder(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof intruder_rows / sizeof intruder_rows[0]; i++) {
        check_intruder(&intruder_rows[i]);
    }
}

/* Hand in entries of the leader 2, and return the follower's time-out after them. */
static unsigned hear_leader_after(raft_time passed_ms)
{
    struct raft_message message = conflict();
    bench.passed_ms = passed_ms;
    /* What libraft does on such a message. */
    bench.raft.follower_state.current_leader.id = 2;
    bench.raft.election_timer_start = below_time(&bench.below);
    CHECK(hand_in(&message));
    return bench.raft.follower_state.randomized_election_timeout;
}

/* The last entries of a dead leader are read after its death was noticed on the other connection. */
static void test_entries_of_a_dead_leader(void **state)
{
    (void)state;
    bench_make(GUARD_SILENCE);
    bench.raft.current_term = TERM + 1;
    bench.raft.election_timeout = bench.raft.follower_state.randomized_election_timeout = 1000;
    bench.raft.follower_state.current_leader.id = 2;
    guard_leader_gone(bench.guard, 2);

    check_row("they do not bring it back");
    CHECK(hear_leader_after(20) < 1000);
    CHECK_U64(bench.raft.follower_state.current_leader.id, 0);
    CHECK(hear_leader_after(200) < 1000);

    check_row("a leader that keeps talking was not gone");
    CHECK(hear_leader_after(300) >= 1000);
    CHECK_U64(bench.raft.follower_state.current_leader.id, 2);
    guard_destroy(bench.guard);
}

/* A follower hurries to replace a leader that is gone, and has its usual patience with the next one. */
static void test_patience_returns(void **state)
{
    struct raft_message message = conflict();
    unsigned *timeout_ms = &bench.raft.follower_state.randomized_election_timeout;
    (void)state;
    bench_make(GUARD_SILENCE);
    bench.raft.election_timeout = *timeout_ms = 1000;
    bench.raft.follower_state.current_leader.id = 3;
    guard_leader_gone(bench.guard, 3);
    CHECK(*timeout_ms < 1000);
    CHECK(hand_in(&message));
    CHECK(*timeout_ms >= 1000);
    guard_destroy(bench.guard);
}

/* How long a follower waits once leader 3 is gone. The last entry but one gives node 1 a new role, which
 * libraft adopts only when that entry is `stored`. */
static unsigned wait_after_change_ms(raft_id follower, uint8_t role, bool stored)
{
    enum { HEAD_SIZE = 9, SERVER_SIZE = 11 }; /* See raft_view_decode(). */
    uint8_t change[48] = {1, 3};
    for (size_t i = 0; i < 3; i++) {
        uint8_t *server = &change[HEAD_SIZE + i * SERVER_SIZE];
        server[0] = (uint8_t)(i + 1);
        server[8] = (uint8_t)('a' + i);
        server[10] = i == 0 ? role : RAFT_VOTER;
    }
    int old_role = role == RAFT_VOTER ? RAFT_STANDBY : RAFT_VOTER;
    bench_make(GUARD_SILENCE);
    bench.log[LOG_END - LOG_OFFSET - 2] = (struct raft_entry){
        .term = TERM, .type = RAFT_CHANGE, .buf = {.base = change, .len = sizeof change}};
    bench.servers[0].role = stored ? role : old_role;
    bench.raft.last_stored = stored ? LOG_END : LOG_END - 2;
    bench.raft.id = follower;
    bench.raft.election_timer_start = below_time(&bench.below);
    bench.raft.election_timeout = bench.raft.follower_state.randomized_election_timeout = 1000;
    bench.raft.follower_state.current_leader.id = 3;
    guard_leader_gone(bench.guard, 3);
    unsigned wait_ms = bench.raft.follower_state.randomized_election_timeout;
    guard_destroy(bench.guard);
    memset(&bench, 0, sizeof bench); /* It points to `change`. */
    return wait_ms;
}

/* Followers with the same log agree on who stands first, however far their disks are. */
static void test_order_of_candidates(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        bool stored = i == 0;
        check_row(stored ? "the change is on disk" : "the change is being written");
        CHECK_U64(wait_after_change_ms(1, RAFT_VOTER, stored), 100);
        CHECK_U64(wait_after_change_ms(2, RAFT_VOTER, stored), 300);
        CHECK_U64(wait_after_change_ms(2, RAFT_STANDBY, stored), 100);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_truncate),
        cmocka_unit_test(test_install),
        cmocka_unit_test(test_vote),
        cmocka_unit_test(test_transfer),
        cmocka_unit_test(test_compressed_entries),
        cmocka_unit_test(test_probe),
        cmocka_unit_test(test_window),
        cmocka_unit_test(test_flow),
        cmocka_unit_test(test_election),
        cmocka_unit_test(test_refused_install),
        cmocka_unit_test(test_refused_offer_is_freed),
        cmocka_unit_test(test_discarded_install),
        cmocka_unit_test(test_intruder),
        cmocka_unit_test(test_entries_of_a_dead_leader),
        cmocka_unit_test(test_patience_returns),
        cmocka_unit_test(test_order_of_candidates),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
