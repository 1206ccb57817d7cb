/*
 * Connections on a node so slow that one read fills a turn of the loop. The test stands in for the
 * streams and sets how late a turn is.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rpc_connection.h"

#include "scratch.h"

enum { FEEDS_MAX = TURN_RUNS_MAX + 3, ROUNDS = 3 };

/* A feed that always has more to send. */
struct stream {
    struct connection connection;
    unsigned reads;
};

static uv_loop_t loop;
static uint64_t late_ms;
static struct rpc_server server;
static struct stream feeds[FEEDS_MAX];
static struct stream *next_to_read; /* Streams are read in the order in which they were resumed. */

/* The linker's names. NOLINTBEGIN(*-reserved-identifier,readability-identifier-naming) */
uint64_t __wrap_uv_hrtime(void);
uint64_t __wrap_uv_hrtime(void)
{
    return (uv_now(&loop) + late_ms) * 1000000;
}

void __wrap_stream_pause(struct stream *stream);
void __wrap_stream_pause(struct stream *stream)
{
    next_to_read = next_to_read == stream ? NULL : next_to_read;
}

void __wrap_stream_resume(struct stream *stream);
void __wrap_stream_resume(struct stream *stream)
{
    next_to_read = next_to_read == NULL ? stream : next_to_read;
}

size_t __wrap_stream_unsent_size(const struct stream *stream);
size_t __wrap_stream_unsent_size(const struct stream *stream)
{
    (void)stream;
    return 0;
}
/* NOLINTEND(*-reserved-identifier,readability-identifier-naming) */

/* Each feed has begun a long message. */
static void open_feeds(size_t count)
{
    CHECK(uv_loop_init(&loop) == 0);
    late_ms = 0;
    server = (struct rpc_server){0};
    rpc_turns_init(&server.turns, &loop);
    for (size_t i = 0; i < count; i++) {
        struct connection *connection = &feeds[i].connection;
        feeds[i].reads = 0;
        *connection = (struct connection){.server = &server,
                                          .next = server.connections,
                                          .stream = &feeds[i],
                                          .pass.limited = true};
        if (connection->next != NULL) {
            connection->next->previous = connection;
        }
        server.connections = connection;
        /* MessagePack: an array whose first value has 255 bytes. */
        rpc_connection_handlers.on_read(&feeds[i], connection, slice_of("\x94\xc4\xff"));
    }
    next_to_read = &feeds[0];
}

static void close_feeds(size_t count)
{
    rpc_turns_close(&server.turns, NULL, NULL);
    CHECK(uv_run(&loop, UV_RUN_DEFAULT) == 0 && uv_loop_close(&loop) == 0);
    for (size_t i = 0; i < count; i++) {
        buffer_release(&feeds[i].connection.input);
    }
}

static void read_slowly(void)
{
    assert_non_null(next_to_read);
    next_to_read->reads++;
    late_ms = TURN_OVERDUE_MS + 1;
    rpc_connection_handlers.on_read(next_to_read, &next_to_read->connection, slice_of("x"));
}

static void begin_turn(void)
{
    late_ms = 0;
    (void)uv_run(&loop, UV_RUN_NOWAIT);
}

static void check_equal_shares(size_t count)
{
    open_feeds(count);
    for (size_t i = 0; i < ROUNDS * count; i++) {
        read_slowly();
        begin_turn();
    }
    close_feeds(count);
    for (size_t i = 0; i < count; i++) {
        CHECK_U64(feeds[i].reads, ROUNDS);
    }
}

static void test_no_feed_starves(void **state)
{
    (void)state;
    check_row("a few feeds");
    check_equal_shares(3);
    check_row("more feeds than one turn resumes");
    check_equal_shares(FEEDS_MAX);
}

/* The deadline of an unfinished message does not run while the node refuses to read it. */
static void test_pause_stops_deadline(void **state)
{
    const struct connection *other = &feeds[1].connection;
    (void)state;
    check_row("two feeds");
    open_feeds(2);
    CHECK(other->begun_at_ms != 0);
    read_slowly();
    CHECK(other->paused && other->begun_at_ms == 0);
    begin_turn();
    CHECK(!other->paused && other->begun_at_ms != 0);
    close_feeds(2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_no_feed_starves),
        cmocka_unit_test(test_pause_stops_deadline),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
