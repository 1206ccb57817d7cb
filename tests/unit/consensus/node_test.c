/*
 * The node by its promises, with real logs and real TLS peers.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cluster.h"

#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fault.h"
#include "guard/raft_view.h"
#include "node.h"
#include "peer_state.h"
#include "toy_pieces.h"

static struct cluster cluster;

static int remove_cluster(void **state)
{
    (void)state;
    (void)fault_reset();
    cluster_remove(&cluster);
    return 0;
}

/* For tests that need no time-out: the leader changes only when they say so. */
static void make_patient(int count)
{
    cluster_make(&cluster, count);
    cluster.options.election_timeout_ms = PATIENCE_MS;
}

static void test_alone(void **state)
{
    (void)state;
    cluster_make(&cluster, 1);
    cluster_start(&cluster, 1);
    unsigned answers = 0;
    CHECK_U64(cluster_propose(&cluster, 0, 1000, 40, &answers), 1000);
    CHECK_U64(answers, 1000);
    CHECK_U64(cluster.nodes[0].state.count, 1000);
    CHECK_OK(cluster_read(&cluster, 0));

    struct consensus_status status;
    consensus_status(cluster.nodes[0].consensus, &status);
    CHECK(status.quorum && status.event.ready && status.event.leader_id == cluster.nodes[0].id);
    CHECK_U64(status.member_count, 1);
    CHECK_U64(status.proposals, 1000);
    CHECK(status.entries > 0 && status.entries <= 1000);
    CHECK_SLICE(slice_of(status.library), slice_of("raft library 0.15.0, guarded"));
}

static void test_entries_hold_no_old_memory(void **state)
{
    (void)state;
    static const char zeros[8];
    cluster_make(&cluster, 1);
    cluster_start(&cluster, 1);
    const struct raft_entry *barrier = raft_view_entry(&cluster.nodes[0].consensus->raft, 2);
    CHECK_U64(barrier->type, RAFT_BARRIER);
    CHECK_U64(barrier->buf.len, sizeof zeros);
    CHECK(memcmp(barrier->buf.base, zeros, sizeof zeros) == 0);
}

static void test_restart(void **state)
{
    (void)state;
    cluster_make(&cluster, 1);
    cluster_start(&cluster, 1);
    CHECK_U64(cluster_propose(&cluster, 0, 200, 40, NULL), 200);
    uint64_t term = cluster.nodes[0].event.term;
    cluster_close(&cluster, 0);
    cluster_open(&cluster, 0, true); /* The flag is for an empty log only. */
    CHECK(cluster_wait_leader(&cluster, -1) == 0);
    CHECK(cluster.nodes[0].event.term > term);
    CHECK_U64(cluster_propose(&cluster, 0, 10, 40, NULL), 10);
    CHECK_U64(cluster.nodes[0].state.count, 210);
    CHECK_U64(cluster.nodes[0].replays, 0);
}

static void test_three(void **state)
{
    (void)state;
    cluster_make(&cluster, 3);
    cluster_start(&cluster, 3);
    CHECK_U64(cluster_propose(&cluster, 0, 10000, 128, NULL), 10000);
    cluster_wait_agreed(&cluster);
    CHECK_U64(cluster.nodes[2].state.count, 10000);

    cluster_close(&cluster, 0);
    int leader = cluster_wait_leader(&cluster, 0);
    CHECK_U64(cluster_propose(&cluster, leader, 500, 64, NULL), 500);
    CHECK_OK(cluster_read(&cluster, leader));
    cluster_open(&cluster, 0, false);
    cluster_wait_agreed(&cluster);
    CHECK_U64(cluster.nodes[0].state.count, 10500);
    for (int i = 0; i < 3; i++) {
        CHECK_U64(cluster.nodes[i].replays, 0);
    }
}

/* Two voters, so the follower is in the quorum. One that is still writing the entry waits for the next message. */
static void test_followers_apply_a_large_entry_without_a_heartbeat(void **state)
{
    (void)state;
    make_patient(2);
    cluster_start(&cluster, 2);
    cluster_wait_agreed(&cluster);
    raft_set_heartbeat_timeout(&cluster.nodes[0].consensus->raft, 10 * PATIENCE_MS);
    const uint64_t term = cluster.nodes[0].event.term;
    CHECK_U64(cluster_propose(&cluster, 0, 1, 4096, NULL), 1);
    cluster_wait_agreed(&cluster);
    cluster.allows_compression = true;
    CHECK_U64(cluster_propose(&cluster, 0, 1, 40000, NULL), 1);
    cluster_wait_agreed(&cluster);
    CHECK_U64(cluster.nodes[1].state.count, 2);
    CHECK_U64(cluster.nodes[1].event.term, term);
}

/* Propose 40,000 bytes, nearly all zeros. */
static bool is_next_entry_compressed(void)
{
    const struct consensus *leader = cluster.nodes[0].consensus;
    const size_t log_size = leader->log_size;
    CHECK_U64(cluster_propose(&cluster, 0, 1, 40000, NULL), 1);
    cluster_wait_agreed(&cluster);
    CHECK_U64(leader->log_size - log_size,
              40016); /* The next snapshot is due as soon either way. */
    return raft_view_entry(&leader->raft, raft_view_last(&leader->raft))->buf.len < 1000;
}

static struct status add_sizes(void *sum, uint64_t index, const struct slice *commands,
                               size_t count, struct outcome *outcomes)
{
    (void)index;
    (void)outcomes;
    for (size_t i = 0; i < count; i++) {
        *(size_t *)sum += commands[i].size;
    }
    return OK;
}

static uint64_t none_applied(void *context)
{
    (void)context;
    return 0;
}

static void test_compressed_entries(void **state)
{
    (void)state;
    make_patient(2);
    cluster.allows_compression = true;
    cluster_start(&cluster, 1);
    CHECK(!is_next_entry_compressed());
    cluster_open(&cluster, 1, false);
    CHECK_OK(cluster_add(&cluster, 0, 1));
    CHECK_OK(cluster_assign(&cluster, 0, 1, MEMBER_STANDBY));
    CHECK(is_next_entry_compressed());
    cluster.allows_compression = false;
    CHECK(!is_next_entry_compressed());
    CHECK_CODE(consensus_propose(cluster.nodes[0].consensus, &(struct proposal){0},
                                 slice_of("\x28\xb5\x2f\xfd"), NULL),
               STATUS_INVALID);

    size_t sum = 0;
    struct consensus_log_end end;
    const struct machine machine = {
        .context = &sum, .apply = add_sizes, .applied_index = none_applied};
    cluster_close(&cluster, 1);
    CHECK_OK(consensus_salvage(cluster.nodes[1].directory, &machine, &end));
    CHECK_U64(sum, 120000);
}

struct answer {
    struct proposal proposal;
    /* 1 for the first that came; 0 until it has. */
    unsigned rank;
    enum status_code code;
};

static unsigned answer_count;

static void note_answer(struct proposal *proposal, struct status status, struct outcome outcome)
{
    struct answer *answer = proposal->context;
    (void)outcome;
    answer->rank = ++answer_count;
    answer->code = status.code;
}

static bool has_both_answers(struct cluster *unused, void *context)
{
    (void)unused;
    (void)context;
    return answer_count == 2;
}

/* The large command is with its thread when this returns, for the loop has not run. */
static void propose_large_and_small(struct answer answers[2])
{
    static char bytes[2 * BATCH_SIZE_MAX];
    const size_t sizes[] = {sizeof bytes, 64};
    struct consensus *leader = cluster.nodes[0].consensus;
    answer_count = 0;
    for (size_t i = 0; i < 2; i++) {
        answers[i] = (struct answer){.proposal.context = &answers[i]};
        CHECK_OK(consensus_propose(leader, &answers[i].proposal, (struct slice){bytes, sizes[i]},
                                   note_answer));
    }
    propose_turn(leader);
    CHECK(leader->proposals.job.is_running);
}

static void test_large_entry_on_a_thread(void **state)
{
    struct answer answers[2];
    (void)state;
    make_patient(3);
    cluster.options.segment_size = 4 << 20;
    cluster.allows_compression = true;
    cluster_start(&cluster, 3);
    struct consensus *leader = cluster.nodes[0].consensus;
    const uint64_t count = cluster.nodes[0].state.count;
    propose_large_and_small(answers);
    CHECK(cluster_wait(&cluster, has_both_answers, NULL));
    CHECK(answers[0].rank == 1 && answers[0].code == STATUS_OK && answers[1].code == STATUS_OK);
    CHECK(raft_view_entry(&leader->raft, raft_view_last(&leader->raft) - 1)->buf.len < 1000);
    cluster_wait_agreed(&cluster);
    CHECK_U64(cluster.nodes[2].state.count, count + 2);

    check_row("the node is closed meanwhile");
    propose_large_and_small(answers);
    cluster_close(&cluster, 0);
    CHECK(answer_count == 2 && answers[0].code == STATUS_NOT_LEADER &&
          answers[1].code != STATUS_OK);
}

/* Who was held up itself has no reason to think that its leader is gone, or its followers. */
static void test_held_up(void **state)
{
    (void)state;
    cluster_make(&cluster, 3);
    cluster_start(&cluster, 3);
    uint64_t term = cluster.nodes[0].event.term;
    for (int i = 0; i < 5; i++) {
        uv_sleep(700); /* The hold-up: longer than any election time-out here. */
        CHECK_U64(cluster_propose(&cluster, 0, 10, 64, NULL), 10);
        CHECK_OK(cluster_read(&cluster, 0));
    }
    CHECK_U64(cluster.nodes[0].event.term, term);
}

struct knocks {
    const struct peer_out *out;
    uint64_t retry_at_ms;
    unsigned count;
};

static bool has_knocked_often(struct cluster *unused, void *context)
{
    struct knocks *knocks = context;
    (void)unused;
    knocks->count += knocks->out->retry_at_ms != knocks->retry_at_ms;
    knocks->retry_at_ms = knocks->out->retry_at_ms;
    return knocks->count >= 8;
}

/* However long a member was off, its leader calls again within an election time-out. */
static void test_long_off(void **state)
{
    (void)state;
    cluster_make(&cluster, 2);
    cluster_start(&cluster, 1);
    cluster_open(&cluster, 1, false);
    CHECK_OK(cluster_add(&cluster, 0, 1));
    CHECK_OK(cluster_assign(&cluster, 0, 1, MEMBER_STANDBY));
    CHECK_U64(cluster_propose(&cluster, 0, 1, 64, NULL), 1);
    cluster_wait_agreed(&cluster);
    cluster_close(&cluster, 1);
    const struct consensus *leader = cluster.nodes[0].consensus;
    struct knocks knocks = {.out = leader->peers->outs};
    CHECK(cluster_wait(&cluster, has_knocked_often, &knocks));
    CHECK(knocks.retry_at_ms < uv_now(&cluster.loop) + leader->options.election_timeout_ms);
}

static void test_refusals(void **state)
{
    (void)state;
    make_patient(2);
    cluster_start(&cluster, 2);
    struct proposal proposal;
    struct read_barrier barrier;
    struct consensus *leader = cluster.nodes[0].consensus;
    struct consensus *follower = cluster.nodes[1].consensus;
    CHECK_CODE(consensus_propose(leader, &proposal, slice_of(""), NULL), STATUS_INVALID);
    CHECK_CODE(consensus_propose(follower, &proposal, slice_of("x"), NULL), STATUS_NOT_LEADER);
    CHECK_CODE(consensus_read(follower, &barrier, NULL), STATUS_NOT_LEADER);
    CHECK_CODE(cluster_add(&cluster, 1, 0), STATUS_NOT_LEADER);
    CHECK_CODE(cluster_add(&cluster, 0, 1), STATUS_INVALID);
    CHECK_CODE(cluster_assign(&cluster, 0, 1, MEMBER_VOTER), STATUS_INVALID);
    CHECK_CODE(cluster_transfer(&cluster, 0, 0), STATUS_NOT_FOUND);
}

static void test_members(void **state)
{
    (void)state;
    make_patient(4);
    cluster_start(&cluster, 3);
    CHECK_U64(cluster_propose(&cluster, 0, 100, 64, NULL), 100);
    cluster_open(&cluster, 3, false);
    CHECK_CODE(cluster_assign(&cluster, 0, 3, MEMBER_VOTER), STATUS_NOT_FOUND);
    CHECK_OK(cluster_add(&cluster, 0, 3));
    CHECK_OK(cluster_assign(&cluster, 0, 3, MEMBER_STANDBY));
    cluster_wait_agreed(&cluster);
    CHECK_OK(cluster_assign(&cluster, 0, 3, MEMBER_VOTER));

    CHECK_OK(cluster_transfer(&cluster, 0, 3));
    CHECK(cluster_wait_leader(&cluster, 0) == 3);
    CHECK_CODE(cluster_take_out(&cluster, 3, 3), STATUS_INVALID);
    CHECK_CODE(cluster_assign(&cluster, 3, 3, MEMBER_STANDBY), STATUS_INVALID);
    CHECK_OK(cluster_take_out(&cluster, 3, 0));
    CHECK_OK(cluster_assign(&cluster, 3, 1, MEMBER_SPARE));
    cluster_close(&cluster, 0);
    CHECK_U64(cluster_propose(&cluster, 3, 100, 64, NULL), 100);

    struct consensus_status status;
    consensus_status(cluster.nodes[3].consensus, &status);
    CHECK_U64(status.member_count, 3);
    CHECK_CODE(cluster_take_out(&cluster, 3, 0), STATUS_NOT_FOUND);
    CHECK_OK(cluster_transfer(&cluster, 3, -1)); /* The only other voter is 2. */
    CHECK(cluster_wait_leader(&cluster, 3) == 2);
}

static void promotion_on_done(struct membership_change *change, struct status status)
{
    *(struct status *)change->context = status;
}

static bool has_listened_until(struct cluster *whole, void *context)
{
    return node_listened_ms(whole->nodes[0].consensus) >= *(uint64_t *)context;
}

/* By the first node's own clock, which a busy machine slows down with everything else. */
static void pass_ms(uint64_t time_ms)
{
    uint64_t until_ms = node_listened_ms(cluster.nodes[0].consensus) + time_ms;
    CHECK(cluster_wait(&cluster, has_listened_until, &until_ms));
}

static void pass_timeouts(uint64_t count)
{
    pass_ms(count * cluster.nodes[0].consensus->options.election_timeout_ms);
}

/* A promotion waits for a standby that lags, but not for one that has died. */
static void test_standby_dies_in_promotion(void **state)
{
    static struct status outcome; /* If a check fails, the teardown still answers. */
    static struct membership_change change = {.context = &outcome};
    (void)state;
    cluster_make(&cluster, 2);
    cluster.options.election_timeout_ms = 200;
    cluster_start(&cluster, 1);
    cluster_open(&cluster, 1, false);
    CHECK_OK(cluster_add(&cluster, 0, 1));
    CHECK_OK(cluster_assign(&cluster, 0, 1, MEMBER_STANDBY));
    CHECK_U64(cluster_propose(&cluster, 0, 1, 64, NULL), 1);
    cluster_wait_agreed(&cluster);
    cluster.nodes[1].follower_full = true;
    CHECK_U64(cluster_propose(&cluster, 0, 10, 64, NULL), 10);
    CHECK_OK(consensus_assign(cluster.nodes[0].consensus, cluster.nodes[1].id, MEMBER_VOTER,
                              &change, promotion_on_done));
    pass_timeouts(7);
    CHECK_CODE(cluster_take_out(&cluster, 0, 1), STATUS_BUSY);
    cluster_close(&cluster, 1);
    pass_timeouts(7);
    CHECK_CODE(outcome, STATUS_TIMEOUT);
    CHECK_OK(cluster_take_out(&cluster, 0, 1));
}

/* One voter becomes two, and both restart. */
static void test_grow_and_restart(void **state)
{
    (void)state;
    cluster_make(&cluster, 2);
    cluster_start(&cluster, 1);
    CHECK_CODE(cluster_transfer(&cluster, 0, -1), STATUS_NOT_FOUND);
    cluster_open(&cluster, 1, false);
    CHECK_OK(cluster_add(&cluster, 0, 1));
    CHECK_OK(cluster_assign(&cluster, 0, 1, MEMBER_VOTER));
    cluster_close(&cluster, 0);
    cluster_close(&cluster, 1);
    cluster_open(&cluster, 0, false);
    cluster_open(&cluster, 1, false);
    int leader = cluster_wait_leader(&cluster, -1);
    CHECK_U64(cluster_propose(&cluster, leader, 100, 64, NULL), 100);
    cluster_wait_agreed(&cluster);
}

/* Far more than one turn of the loop takes: the limit answers, and nothing accepted is lost. */
static void test_pending_limit(void **state)
{
    (void)state;
    cluster_make(&cluster, 1);
    cluster.options.pending_size_max = 64 << 10;
    cluster_start(&cluster, 1);
    static struct proposal proposal;
    static char command[1024];
    struct slice bytes = {.data = command, .size = sizeof command};
    unsigned accepted = cluster_propose(&cluster, 0, 99, sizeof command, NULL);
    CHECK(accepted >= 64 && accepted < 99);
    CHECK_U64(cluster.nodes[0].state.count, accepted);
    bytes.size = 0;
    CHECK_CODE(consensus_propose(cluster.nodes[0].consensus, &proposal, bytes, NULL),
               STATUS_INVALID);
}

static bool has_stored_snapshot(struct cluster *whole, void *unused)
{
    (void)unused;
    return whole->nodes[0].consensus->raft.snapshot.put.data == NULL;
}

/* A snapshot that is due is taken with the next entry, and cuts the log once it is on the disk. A node
 * that is added before that would get the log, or the offer of an outdated image. */
static void finish_snapshot(void)
{
    CHECK(cluster_wait(&cluster, has_stored_snapshot, NULL));
    CHECK_U64(cluster_propose(&cluster, 0, 1, 128, NULL), 1);
    CHECK(cluster_wait(&cluster, has_stored_snapshot, NULL));
}

static void test_image(void **state)
{
    (void)state;
    make_patient(3);
    cluster.options.snapshot_after_size = 64 << 10;
    cluster.options.snapshot_trailing_count = 4;
    cluster.options.segment_size = 64 << 10;
    cluster_start(&cluster, 2);
    cluster.nodes[0].state.padding = 3 << 20;
    for (int i = 0; i < 10; i++) {
        CHECK_U64(cluster_propose(&cluster, 0, 200, 128, NULL), 200);
    }
    finish_snapshot();
    struct consensus_status status;
    consensus_status(cluster.nodes[0].consensus, &status);
    CHECK(status.snapshots_taken > 0);
    CHECK(status.first_index > 1);

    cluster.nodes[2].is_new = true;
    cluster_tell_address(&cluster, 0);
    cluster_open(&cluster, 2, false);
    CHECK_OK(cluster_add(&cluster, 0, 2));
    CHECK_OK(cluster_assign(&cluster, 0, 2, MEMBER_VOTER));
    cluster_wait_agreed(&cluster);
    CHECK_U64(cluster.nodes[2].installs, 1);
    CHECK_U64(cluster_propose(&cluster, 0, 10, 128, NULL), 10);
    cluster_wait_agreed(&cluster);
    cluster_close(&cluster, 2);
    cluster_open(&cluster, 2, false);
    cluster_wait_agreed(&cluster);
    CHECK_U64(cluster.nodes[2].replays, 0);
}

static bool serves(struct cluster *unused, void *context)
{
    struct consensus_status status;
    (void)unused;
    consensus_status(((struct cluster_node *)context)->consensus, &status);
    return status.transfer_count == 1 && status.transfers[0].sending &&
           status.transfers[0].done_size > 1 << 20;
}

/* Write until a node that was added has what the others have. At 2 MB a second or less, the leader's
 * memory holds the log for as long as the test waits. */
static void write_until_caught_up(struct cluster_node *late)
{
    uint64_t deadline_ms = clock_monotonic_ms() + PATIENCE_MS;
    while (late->state.count + 100 < cluster.nodes[0].state.count) {
        CHECK(clock_monotonic_ms() < deadline_ms);
        CHECK_U64(cluster_propose(&cluster, 0, 20, 1024, NULL), 20);
        pass_ms(10);
    }
}

/* The image takes far longer than the log between two snapshots, while the writes go on: it must be one
 * image, cut off and gone on with, and not one after the other for ever. */
static void test_image_under_load(void **state)
{
    struct consensus_status status;
    struct cluster_node *late = &cluster.nodes[2];
    (void)state;
    make_patient(3);
    cluster.options.snapshot_after_size = 64 << 10;
    cluster.options.snapshot_trailing_count = 4;
    cluster.options.segment_size = 64 << 10;
    cluster.options.catch_up_rate_max = 2 << 20;
    cluster_start(&cluster, 2);
    cluster.nodes[0].state.padding = 4 << 20;
    CHECK_U64(cluster_propose(&cluster, 0, 200, 1024, NULL), 200);
    finish_snapshot();
    cluster_open(&cluster, 2, false);
    CHECK_OK(cluster_add(&cluster, 0, 2));
    CHECK_OK(cluster_assign(&cluster, 0, 2, MEMBER_STANDBY));

    CHECK(cluster_wait(&cluster, serves, &cluster.nodes[0]));
    consensus_status(cluster.nodes[0].consensus, &status);
    uint64_t taken = status.snapshots_taken;
    CHECK_U64(status.transfers[0].node_id, late->id);
    cluster_link(&cluster, 0, 2, false);
    CHECK_U64(cluster_propose(&cluster, 0, 200, 1024, NULL), 200);
    cluster_link(&cluster, 0, 2, true);
    write_until_caught_up(late);
    CHECK_U64(late->installs, 1);
    CHECK(toy_resumed_count > 0);
    consensus_status(cluster.nodes[0].consensus, &status);
    CHECK_U64(status.transfer_count, 0);

    /* It holds the log no longer than that. */
    uint64_t deadline_ms = clock_monotonic_ms() + PATIENCE_MS;
    while (status.snapshots_taken == taken) {
        CHECK(clock_monotonic_ms() < deadline_ms);
        CHECK_U64(cluster_propose(&cluster, 0, 20, 1024, NULL), 20);
        consensus_status(cluster.nodes[0].consensus, &status);
    }
    cluster_wait_agreed(&cluster);
}

static uint64_t snapshots_taken(int number)
{
    struct consensus_status status;
    consensus_status(cluster.nodes[number].consensus, &status);
    return status.snapshots_taken;
}

static bool has_heard(struct cluster *whole, void *node)
{
    uint64_t id = ((const struct cluster_node *)node)->id;
    const struct node_peer *peer = node_peer_find(whole->nodes[0].consensus, id);
    return peer != NULL && peer->heard;
}

/* A snapshot that is due waits for the next entry. A member that returns before that may be fetching an
 * image already, which the cut would make useless. */
static void test_return_before_cut(void **state)
{
    (void)state;
    make_patient(3);
    cluster.options.snapshot_after_size = 32 << 10;
    cluster.options.snapshot_trailing_count = 4;
    cluster_start(&cluster, 2);
    CHECK_OK(cluster_add(&cluster, 0, 2));
    CHECK_OK(cluster_assign(&cluster, 0, 2, MEMBER_STANDBY));
    CHECK_U64(cluster_propose(&cluster, 0, 50, 1024, NULL), 50);
    cluster.nodes[2].follower_full = true;
    cluster_open(&cluster, 2, false);
    CHECK(cluster_wait(&cluster, has_heard, &cluster.nodes[2]));
    CHECK_U64(cluster_propose(&cluster, 0, 1, 128, NULL), 1);
    CHECK_U64(snapshots_taken(0), 0);
}

/* Some 350 KB for each cut. However slow the disk is, node 2 does not count as gone meanwhile. */
static void write_until_cut(uint64_t count)
{
    struct consensus *leader = cluster.nodes[0].consensus;
    for (uint64_t taken = snapshots_taken(0); snapshots_taken(0) < taken + count;) {
        CHECK_U64(cluster_propose(&cluster, 0, 50, 1024, NULL), 50);
        node_peer_of(leader, cluster.nodes[2].id)->heard_ms = node_listened_ms(leader);
    }
    /* If the log ended with the snapshot, a refused heartbeat would make libraft repeat its offer,
     * and the time-out for that would go untested. */
    CHECK_U64(cluster_propose(&cluster, 0, 1, 128, NULL), 1);
}

static void find_backlog(int number, glob_t *out)
{
    char pattern[SCRATCH_PATH_SIZE + 16];
    (void)snprintf(pattern, sizeof pattern, "%s/backlog-*", cluster.nodes[number].directory);
    int code = glob(pattern, 0, NULL, out);
    CHECK(code == 0 || code == GLOB_NOMATCH);
}

/* Bytes of a node's backlog on the disk. */
static uint64_t backlog_size(int number)
{
    glob_t files = {0};
    uint64_t size = 0;
    find_backlog(number, &files);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        struct stat file;
        size += stat(files.gl_pathv[i], &file) == 0 ? (uint64_t)file.st_size : 0;
    }
    globfree(&files);
    return size;
}

static bool is_backlog_below(struct cluster *unused, void *size)
{
    (void)unused;
    return backlog_size(0) < *(const uint64_t *)size;
}

static void wait_backlog_below(uint64_t size)
{
    CHECK(cluster_wait(&cluster, is_backlog_below, &size));
}

/* Node 2 begins to get a state of 8 MiB. */
static void begin_transfer(void)
{
    make_patient(3);
    cluster.options.snapshot_after_size = 32 << 10;
    cluster.options.snapshot_trailing_count = 4;
    cluster.options.catch_up_log_max = 256 << 10;
    cluster.options.catch_up_rate_max = 2 << 20;
    cluster_start(&cluster, 2);
    cluster.nodes[0].state.padding = 8 << 20;
    CHECK_U64(cluster_propose(&cluster, 0, 100, 1024, NULL), 100);
    finish_snapshot();
    cluster_open(&cluster, 2, false);
    CHECK_OK(cluster_add(&cluster, 0, 2));
    CHECK_OK(cluster_assign(&cluster, 0, 2, MEMBER_STANDBY));
    CHECK(cluster_wait(&cluster, serves, &cluster.nodes[0]));
}

/* The leader cuts its log several times. It keeps no more of a backlog than the state's 8 MiB, so a
 * test that needs it must limit what it writes: unchecked, that much is written before the next offer. */
static void cut_off_and_write(void)
{
    cluster_link(&cluster, 0, 2, false);
    write_until_cut(5);
    CHECK(backlog_size(0) > 1 << 20);
}

static bool has_installed(struct cluster *unused, void *node)
{
    (void)unused;
    return ((const struct cluster_node *)node)->installs > 0;
}

static bool has_fetched(struct cluster *unused, void *node)
{
    (void)unused;
    return ((const struct cluster_node *)node)->consensus->images.is_fetched;
}

/* Node 2 can install the state that it has fetched only after the leader's log has gone far beyond it. */
static void outwrite_an_image(void)
{
    struct cluster_node *late = &cluster.nodes[2];
    begin_transfer();
    late->is_being_read = true;
    CHECK(cluster_wait(&cluster, has_fetched, late));
    cut_off_and_write();
    late->is_being_read = false;
    late->consensus->images.retry_at_ms = 0;
    CHECK(cluster_wait(&cluster, has_installed, late));
    CHECK(late->state.count < cluster.nodes[0].state.count);
}

static bool receives_backlog(struct cluster *unused, void *node)
{
    (void)unused;
    return ((const struct cluster_node *)node)->consensus->images.request.kind == PEER_BACKLOG;
}

/* The writes outrun the image, and then the backlog that follows it: the member gets the backlog's
 * new end, and no second image. */
static void test_backlog(void **state)
{
    struct cluster_node *late = &cluster.nodes[2];
    (void)state;
    outwrite_an_image();
    cluster_link(&cluster, 0, 2, true);
    CHECK(cluster_wait(&cluster, receives_backlog, late));
    uint64_t applied = late->state.applied;
    late->follower_full = true;
    write_until_cut(3);
    CHECK_U64(late->state.applied, applied);
    late->follower_full = false;
    cluster_wait_agreed(&cluster);
    CHECK_U64(late->installs, 1);
    CHECK_U64(late->replays, 0);
    wait_backlog_below(1 << 20);

    cluster_close(&cluster, 2);
    cluster_open(&cluster, 2, false);
    CHECK_U64(cluster_propose(&cluster, 0, 10, 128, NULL), 10);
    cluster_wait_agreed(&cluster);
    CHECK_U64(late->installs, 1);
}

/* A restart forgets the leader's offer. The next one must not wait for an election time-out. */
static void test_restart_in_image(void **state)
{
    (void)state;
    begin_transfer();
    cut_off_and_write();
    cluster_close(&cluster, 2);
    cluster_open(&cluster, 2, false);
    cluster_link(&cluster, 0, 2, true);
    cluster_wait_agreed(&cluster);
    CHECK_U64(cluster.nodes[2].installs, 1);
    CHECK(toy_resumed_count > 0);
}

static bool is_idle(struct cluster *unused, void *out)
{
    (void)unused;
    return ((const struct peer_out *)out)->state == OUT_IDLE;
}

/* The member reaches the leader again before the leader reaches it, and still continues its image. */
static void test_member_reconnects_first(void **state)
{
    struct cluster_node *late = &cluster.nodes[2];
    (void)state;
    begin_transfer();
    cut_off_and_write();
    struct peer_out *out = cluster.nodes[0].consensus->peers->outs;
    while (out->node_id != late->id) {
        out = out->next;
    }
    CHECK(cluster_wait(&cluster, is_idle, out));
    out->retry_at_ms = UINT64_MAX;
    cluster_link(&cluster, 0, late->number, true);
    CHECK(cluster_wait(&cluster, has_installed, late));
    out->retry_at_ms = 0;
    CHECK(toy_resumed_count > 0);
    cluster_wait_agreed(&cluster);
}

static void test_restart_in_backlog(void **state)
{
    struct cluster_node *late = &cluster.nodes[2];
    (void)state;
    outwrite_an_image();
    cluster_link(&cluster, 0, 2, true);
    CHECK(cluster_wait(&cluster, receives_backlog, late));
    cluster_close(&cluster, 2);
    cluster_open(&cluster, 2, false);
    cluster_wait_agreed(&cluster);
    CHECK_U64(late->installs, 1);
    CHECK_U64(late->replays, 0);
}

/* A byte changes on the leader's disk: the member gets a second image, not a wrong entry. */
static void test_damaged_backlog(void **state)
{
    uint8_t byte = 0;
    (void)state;
    outwrite_an_image();
    glob_t files = {0};
    find_backlog(0, &files);
    int fd = open(files.gl_pathv[files.gl_pathc / 2], O_RDWR | O_CLOEXEC);
    globfree(&files);
    CHECK(pread(fd, &byte, 1, 1000) == 1);
    byte ^= 1U;
    CHECK(pwrite(fd, &byte, 1, 1000) == 1);
    (void)close(fd);
    cluster_link(&cluster, 0, 2, true);
    cluster_wait_agreed(&cluster);
    CHECK_U64(cluster.nodes[2].installs, 2);
}

static void test_compressed_backlog(void **state)
{
    (void)state;
    outwrite_an_image();
    uint64_t size = backlog_size(0);
    cluster.allows_compression = true;
    write_until_cut(2);
    CHECK(backlog_size(0) > size && backlog_size(0) < size + 100000);
    cluster_link(&cluster, 0, 2, true);
    cluster_wait_agreed(&cluster);
    CHECK_U64(cluster.nodes[2].installs, 1);
}

/* A member that never arrives does not fill the leader's disk. */
static void test_backlog_limit(void **state)
{
    (void)state;
    begin_transfer();
    cut_off_and_write();
    write_until_cut(35);
    wait_backlog_below(9 << 20);
    CHECK(backlog_size(0) > 7 << 20);
    cluster_link(&cluster, 0, 2, true);
    cluster_wait_agreed(&cluster);
}

/* Earlier releases kept images beside the log. */
static void test_leftovers(void **state)
{
    static const char *const names[] = {"image.part", "image.tmp", "image-7.spool", "state.part"};
    char paths[4][SCRATCH_PATH_SIZE + 16];
    (void)state;
    make_patient(1);
    cluster_start(&cluster, 1);
    cluster_close(&cluster, 0);
    for (size_t i = 0; i < 4; i++) {
        (void)snprintf(paths[i], sizeof paths[i], "%s/%s", cluster.nodes[0].directory, names[i]);
        CHECK(close(creat(paths[i], 0600)) == 0);
    }
    cluster_open(&cluster, 0, false);
    for (size_t i = 0; i < 4; i++) {
        CHECK((access(paths[i], F_OK) == 0) == (strcmp(names[i], "state.part") == 0));
    }
}

/* ---- A member returns ---- */

#define MISSED_SIZE (20 * 50 * 1024)

static const struct machine_backlog_limits generous = {.size_max = 4 << 20,
                                                       .age_max_ms = UINT64_MAX};

static void write_missed_entries(int leader)
{
    for (unsigned i = 0; i < 20; i++) {
        CHECK_U64(cluster_propose(&cluster, leader, 50, 1024, NULL), 50);
    }
}

/* Node 2 is away while the others write MISSED_SIZE and cut their logs. A new leader has never heard it. */
static void leave_one_behind(struct machine_backlog_limits limits)
{
    make_patient(3);
    cluster.options.snapshot_after_size = 32 << 10;
    cluster.options.snapshot_trailing_count = 4;
    cluster.backlog_limits = limits;
    cluster.misses_member = true;
    cluster_start(&cluster, 3);
    CHECK_U64(cluster_propose(&cluster, 0, 10, 128, NULL), 10);
    cluster_wait_agreed(&cluster);
    cluster_close(&cluster, 2);
    CHECK_OK(cluster_transfer(&cluster, 0, 1));
    CHECK(cluster_wait_leader(&cluster, 0) == 1);
    write_missed_entries(1);
    CHECK(snapshots_taken(0) > 5 && snapshots_taken(1) > 5);
}

/* Node 0 has only followed meanwhile. Returns the images that node 2 needs from it. */
static unsigned return_to_new_leader(void)
{
    CHECK_OK(cluster_transfer(&cluster, 1, 0));
    CHECK(cluster_wait_leader(&cluster, 1) == 0);
    cluster_open(&cluster, 2, false);
    cluster_wait_agreed(&cluster);
    CHECK_U64(cluster.nodes[2].replays, 0);
    return cluster.nodes[2].installs;
}

static void test_return_by_backlog(void **state)
{
    struct consensus_status status;
    (void)state;
    leave_one_behind(generous);
    CHECK_U64(return_to_new_leader(), 0);
    consensus_status(cluster.nodes[2].consensus, &status);
    CHECK(status.peer_bytes_received < MISSED_SIZE * 5 / 4);
}

static bool has_backlog(struct cluster *unused, void *number)
{
    (void)unused;
    return backlog_size(*(const int *)number) > 0;
}

static bool keeps_place(struct cluster *unused, void *number)
{
    glob_t files = {0};
    (void)unused;
    find_backlog(*(const int *)number, &files);
    const bool has_file = files.gl_pathc > 0;
    globfree(&files);
    return has_file;
}

/* Nothing is copied while all are there. Node 0 is restarted, and learns of the absence only after more was written. */
static void test_absence_noticed_late(void **state)
{
    int follower = 0;
    (void)state;
    make_patient(3);
    cluster.options.snapshot_after_size = 256 << 10;
    cluster.options.snapshot_trailing_count = 4;
    cluster.backlog_limits = generous;
    cluster_start(&cluster, 3);
    CHECK_OK(cluster_transfer(&cluster, 0, 1));
    CHECK(cluster_wait_leader(&cluster, 0) == 1);
    cluster_wait_agreed(&cluster);
    const uint64_t size = backlog_size(0);
    CHECK_U64(cluster_propose(&cluster, 1, 50, 1024, NULL), 50);
    cluster_wait_agreed(&cluster);
    CHECK(cluster_wait(&cluster, keeps_place, &follower));
    CHECK_U64(backlog_size(0), size);

    cluster_close(&cluster, 2);
    CHECK_U64(cluster_propose(&cluster, 1, 50, 1024, NULL), 50);
    cluster_wait_agreed(&cluster);
    cluster_close(&cluster, 0);
    cluster.misses_member = true;
    cluster_open(&cluster, 0, false);
    CHECK(cluster_wait(&cluster, has_backlog, &follower));
    write_missed_entries(1);
    CHECK(snapshots_taken(0) > 0);
    CHECK_U64(return_to_new_leader(), 0);
}

/* A power cut has torn the newest file. What it lacks is still in the log. */
static void test_backlog_after_restart(void **state)
{
    glob_t files = {0};
    struct stat file;
    (void)state;
    leave_one_behind(generous);
    CHECK_U64(cluster_propose(&cluster, 1, 1, 128, NULL), 1);
    cluster_wait_agreed(&cluster);
    cluster_close(&cluster, 0);
    find_backlog(0, &files);
    const char *newest = files.gl_pathv[files.gl_pathc - 1];
    CHECK(stat(newest, &file) == 0 && truncate(newest, file.st_size - 5) == 0);
    globfree(&files);
    cluster_open(&cluster, 0, false);
    write_missed_entries(1);
    cluster_wait_agreed(&cluster);
    CHECK_U64(return_to_new_leader(), 0);
}

static void test_backlog_gives_way(void **state)
{
    static const struct {
        const char *name;
        struct machine_backlog_limits limits;
        uint64_t left_size_max;
    } rows[] = {
        {"too large", {.size_max = MISSED_SIZE / 4, .age_max_ms = UINT64_MAX}, MISSED_SIZE / 2},
        {"too old", {.size_max = UINT64_MAX, .age_max_ms = 100}, 1},
        {"no room", {UINT64_MAX, UINT64_MAX, .free_size_min = UINT64_MAX}, 1},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (i > 0) {
            cluster_remove(&cluster);
        }
        check_row(rows[i].name);
        leave_one_behind(rows[i].limits);
        wait_backlog_below(rows[i].left_size_max);
        CHECK_U64(return_to_new_leader(), 1);
    }
}

/* The entries are still in the log at the restart, and must not come back from there. */
static void test_command_ends_backlog(void **state)
{
    (void)state;
    leave_one_behind(generous);
    CHECK_U64(cluster_propose(&cluster, 1, 1, CLUSTER_ERASING_SIZE, NULL), 1);
    wait_backlog_below(1);
    cluster_close(&cluster, 0);
    cluster_open(&cluster, 0, false);
    CHECK_U64(cluster_propose(&cluster, 1, 1, 128, NULL), 1);
    cluster_wait_agreed(&cluster);
    CHECK(backlog_size(0) < 1024);
    write_missed_entries(1); /* A start reads whole segments, so the log must be cut again. */
    CHECK_U64(return_to_new_leader(), 1);
}

static void test_store_behind_log(void **state)
{
    (void)state;
    cluster_make(&cluster, 1);
    cluster.options.snapshot_after_size = 16 << 10;
    cluster_start(&cluster, 1);
    CHECK_U64(cluster_propose(&cluster, 0, 500, 128, NULL), 500);
    CHECK_U64(cluster_propose(&cluster, 0, 500, 128, NULL), 500);
    cluster_close(&cluster, 0);
    cluster.nodes[0].state = (struct cluster_state){0};
    CHECK_CODE(cluster_try_open(&cluster, 0, false), STATUS_CORRUPT);
}

static bool is_fatal(struct cluster *unused, void *context)
{
    (void)unused;
    return ((struct cluster_node *)context)->fatal_count > 0;
}

static void test_disk_fails(void **state)
{
    (void)state;
    static const enum fault_point points[] = {FAULT_WAL_WRITE, FAULT_WAL_SYNC};
    for (size_t i = 0; i < sizeof points / sizeof points[0]; i++) {
        cluster_make(&cluster, 1);
        cluster_start(&cluster, 1);
        struct cluster_node *node = &cluster.nodes[0];
        CHECK_U64(cluster_propose(&cluster, 0, 10, 64, NULL), 10);
        fault_arm(points[i], 0, -1);
        unsigned answers = 0;
        CHECK_U64(cluster_propose(&cluster, 0, 50, 64, &answers), 0);
        CHECK_U64(answers, 50);
        CHECK(cluster_wait(&cluster, is_fatal, node));
        CHECK(node->event.role == CONSENSUS_STOPPED && !node->event.ready);
        CHECK_U64(node->fatal_count, 1);
        struct proposal proposal;
        CHECK_CODE(consensus_propose(node->consensus, &proposal, slice_of("x"), NULL),
                   STATUS_NOT_LEADER);
        CHECK(fault_reset() > 0);
        cluster_close(&cluster, 0);
        cluster_open(&cluster, 0, false);
        CHECK(cluster_wait_leader(&cluster, -1) == 0);
        CHECK_U64(cluster_propose(&cluster, 0, 10, 64, NULL), 10);
        CHECK_U64(node->replays, 0);
        if (i + 1 < sizeof points / sizeof points[0]) {
            cluster_remove(&cluster);
        }
    }
}

/* What fails is no append: libraft hears nothing of it. */
static void test_disk_fails_in_snapshot(void **state)
{
    (void)state;
    cluster_make(&cluster, 1);
    cluster.options.snapshot_after_size = 4 << 10;
    cluster_start(&cluster, 1);
    struct cluster_node *node = &cluster.nodes[0];
    fault_arm(FAULT_WAL_RENAME, 0, -1);
    for (unsigned i = 0; i < 200 && node->fatal_count == 0; i++) {
        (void)cluster_propose(&cluster, 0, 20, 64, NULL); /* Some entry will be due a snapshot. */
    }
    CHECK_U64(node->fatal_count, 1);
    CHECK(node->event.role == CONSENSUS_STOPPED);
    CHECK(fault_reset() > 0);
}

/* The loop does not run between the failure and the proposal. */
static void test_proposal_after_disk_failed(void **state)
{
    (void)state;
    cluster_make(&cluster, 2);
    cluster_start(&cluster, 1);
    cluster_open(&cluster, 1, false);
    struct consensus *node = cluster.nodes[0].consensus;
    struct proposal proposal;
    fault_arm(FAULT_WAL_WRITE, 0, -1);
    CHECK_CODE(wal_set_term(node->wal, node->raft.current_term + 1), STATUS_IO);
    CHECK_CODE(consensus_propose(node, &proposal, slice_of("x"), NULL), STATUS_NOT_LEADER);
    CHECK_CODE(cluster_add(&cluster, 0, 1), STATUS_NOT_LEADER);
}

static void test_machine_fails(void **state)
{
    (void)state;
    cluster_make(&cluster, 1);
    cluster_start(&cluster, 1);
    struct cluster_node *node = &cluster.nodes[0];
    node->apply_fails = true;
    CHECK_U64(cluster_propose(&cluster, 0, 5, 64, NULL), 0);
    CHECK(cluster_wait(&cluster, is_fatal, node));
    CHECK_CODE(node->fatal, STATUS_FULL);
    node->apply_fails = false;
    cluster_close(&cluster, 0);
    cluster_open(&cluster, 0, false);
    CHECK(cluster_wait_leader(&cluster, -1) == 0);
    CHECK_U64(node->state.count, 5); /* It was in the log. */
}

/* A leader without room refuses, leads on, and can hand over. */
static void test_full_leader(void **state)
{
    (void)state;
    make_patient(3);
    cluster_start(&cluster, 3);
    struct proposal proposal;
    cluster.nodes[0].full = true;
    CHECK_CODE(consensus_propose(cluster.nodes[0].consensus, &proposal, slice_of("x"), NULL),
               STATUS_FULL);
    CHECK(cluster_leader(&cluster) == 0);
    CHECK_U64(cluster.nodes[0].fatal_count, 0);
    CHECK_OK(cluster_read(&cluster, 0));
    CHECK_OK(cluster_transfer(&cluster, 0, 1));
    CHECK(cluster_wait_leader(&cluster, 0) == 1);
    CHECK_U64(cluster_propose(&cluster, 1, 20, 64, NULL), 20);
    cluster_wait_agreed(&cluster); /* As a follower it still had room. */
}

struct lag {
    int leader;
    uint64_t id;
    uint64_t match_index;
    uint64_t last_index; /* Of the leader. */
};

/* The leader hears the lagging node, again and again. */
static bool is_heard(struct cluster *whole, void *context)
{
    struct lag *lag = context;
    static struct consensus_status status;
    consensus_status(whole->nodes[lag->leader].consensus, &status);
    for (size_t i = 0; i < status.member_count; i++) {
        if (status.members[i].node_id == lag->id) {
            lag->match_index = status.members[i].match_index;
            lag->last_index = status.last_index;
            return status.members[i].heard_ms_ago == 0;
        }
    }
    return false;
}

/* A follower without room lags, lives, and catches up; meanwhile the others are a quorum. */
static void test_full_follower(void **state)
{
    (void)state;
    cluster_make(&cluster, 3);
    cluster_start(&cluster, 3);
    struct cluster_node *node = &cluster.nodes[2];
    cluster_wait_agreed(&cluster);
    uint64_t applied = node->state.applied;
    node->full = node->follower_full = true;
    struct lag lag = {.leader = 0, .id = node->id};
    CHECK(cluster_wait(&cluster, is_heard, &lag));
    uint64_t before = lag.last_index;
    for (int i = 0; i < 10; i++) {
        CHECK_U64(cluster_propose(&cluster, 0, 20, 64, NULL), 20);
        CHECK(cluster_wait(&cluster, is_heard, &lag));
    }
    CHECK_U64(node->state.applied, applied);
    CHECK(lag.match_index <= before && lag.last_index > before);
    CHECK(node->event.role == CONSENSUS_FOLLOWER && node->event.leader_id == cluster.nodes[0].id);
    CHECK_U64(node->fatal_count, 0);
    node->full = node->follower_full = false;
    cluster_wait_agreed(&cluster);
    CHECK(node->state.applied > applied);
}

/* Nobody has room: somebody is elected all the same, nobody fails, and it goes on when there is. */
static void test_all_full(void **state)
{
    (void)state;
    cluster_make(&cluster, 3);
    cluster_start(&cluster, 3);
    CHECK_U64(cluster_propose(&cluster, 0, 10, 64, NULL), 10);
    for (int i = 0; i < 3; i++) {
        cluster.nodes[i].full = cluster.nodes[i].follower_full = true;
    }
    cluster_isolate(&cluster, 0, true);
    int leader = cluster_wait_leader(&cluster, 0);
    struct proposal proposal;
    CHECK_CODE(consensus_propose(cluster.nodes[leader].consensus, &proposal, slice_of("x"), NULL),
               STATUS_FULL);
    cluster_isolate(&cluster, 0, false);
    for (int i = 0; i < 3; i++) {
        CHECK_U64(cluster.nodes[i].fatal_count, 0);
        cluster.nodes[i].full = cluster.nodes[i].follower_full = false;
    }
    CHECK_U64(cluster_propose(&cluster, leader, 10, 64, NULL), 10);
    cluster_wait_agreed(&cluster);
}

static bool is_follower(struct cluster *unused, void *context)
{
    (void)unused;
    return ((struct cluster_node *)context)->event.role != CONSENSUS_LEADER;
}

static void test_partition(void **state)
{
    (void)state;
    cluster_make(&cluster, 3);
    cluster_start(&cluster, 3);
    CHECK_U64(cluster_propose(&cluster, 0, 10, 64, NULL), 10);
    cluster_isolate(&cluster, 0, true);
    /* The old leader may believe in itself for an election time-out, but reads nothing. */
    struct status status = cluster_read(&cluster, 0);
    CHECK(status.code == STATUS_NO_QUORUM || status.code == STATUS_UNKNOWN);
    int leader = cluster_wait_leader(&cluster, 0);
    CHECK_U64(cluster_propose(&cluster, leader, 10, 64, NULL), 10);
    CHECK(cluster_wait(&cluster, is_follower, &cluster.nodes[0]));
    CHECK_CODE(cluster_read(&cluster, 0), STATUS_NOT_LEADER);
    CHECK_OK(cluster_read(&cluster, leader));
    cluster_isolate(&cluster, 0, false);
    cluster_wait_agreed(&cluster);
    CHECK_U64(cluster.nodes[0].state.count, 20);
}

static bool has_no_leader(struct cluster *unused, void *context)
{
    (void)unused;
    return ((struct cluster_node *)context)->event.leader_id == 0;
}

static bool has_leader(struct cluster *unused, void *context)
{
    (void)unused;
    return ((struct cluster_node *)context)->event.leader_id != 0;
}

/* A standby stands for no election, and notices all the same that its leader is gone. */
static void test_standby_without_leader(void **state)
{
    (void)state;
    cluster_make(&cluster, 2);
    cluster_start(&cluster, 1);
    cluster_open(&cluster, 1, false);
    CHECK_OK(cluster_add(&cluster, 0, 1));
    CHECK_OK(cluster_assign(&cluster, 0, 1, MEMBER_STANDBY));
    cluster_wait_agreed(&cluster);
    CHECK(cluster_wait(&cluster, has_leader, &cluster.nodes[1]));
    cluster_close(&cluster, 0);
    CHECK(cluster_wait(&cluster, has_no_leader, &cluster.nodes[1]));
    CHECK(cluster.nodes[1].event.role == CONSENSUS_FOLLOWER);
    cluster_open(&cluster, 0, false);
    CHECK(cluster_wait_leader(&cluster, -1) == 0);
    cluster_wait_agreed(&cluster);
}

/* A leader whose process ends is replaced before the time-out, by the clock that elections use. */
static void test_leader_gone(void **state)
{
    (void)state;
    cluster_make(&cluster, 3);
    cluster.options.election_timeout_ms = 20000;
    cluster_start(&cluster, 3);
    const struct consensus *witness = cluster.nodes[1].consensus;
    uint64_t began_ms = node_listened_ms(witness);
    CHECK_U64(cluster_propose(&cluster, 0, 10, 64, NULL), 10);
    cluster_close(&cluster, 0);
    int leader = cluster_wait_leader(&cluster, 0);
    CHECK(leader > 0);
    CHECK(node_listened_ms(witness) - began_ms < cluster.options.election_timeout_ms / 2);
    CHECK_U64(cluster_propose(&cluster, leader, 10, 64, NULL), 10);
    cluster_wait_agreed(&cluster);
    CHECK_U64(cluster.nodes[leader].state.count, 20);
}

static void test_close_answers(void **state)
{
    (void)state;
    cluster_make(&cluster, 3);
    cluster_start(&cluster, 3);
    cluster_isolate(&cluster, 0, true);
    unsigned answers = 0;
    /* Accepted by a leader that cannot commit them: answered when it steps down. */
    unsigned good = cluster_propose(&cluster, 0, 50, 64, &answers);
    CHECK_U64(good, 0);
    cluster_isolate(&cluster, 0, false);
    int leader = cluster_wait_leader(&cluster, -1);
    CHECK_U64(cluster_propose(&cluster, leader, 10, 64, NULL), 10);
    cluster_wait_agreed(&cluster);
}

int main(void)
{
    (void)signal(SIGPIPE, SIG_IGN);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(test_alone, remove_cluster),
        cmocka_unit_test_teardown(test_entries_hold_no_old_memory, remove_cluster),
        cmocka_unit_test_teardown(test_restart, remove_cluster),
        cmocka_unit_test_teardown(test_three, remove_cluster),
        cmocka_unit_test_teardown(test_followers_apply_a_large_entry_without_a_heartbeat,
                                  remove_cluster),
        cmocka_unit_test_teardown(test_compressed_entries, remove_cluster),
        cmocka_unit_test_teardown(test_large_entry_on_a_thread, remove_cluster),
        cmocka_unit_test_teardown(test_held_up, remove_cluster),
        cmocka_unit_test_teardown(test_long_off, remove_cluster),
        cmocka_unit_test_teardown(test_refusals, remove_cluster),
        cmocka_unit_test_teardown(test_members, remove_cluster),
        cmocka_unit_test_teardown(test_standby_dies_in_promotion, remove_cluster),
        cmocka_unit_test_teardown(test_grow_and_restart, remove_cluster),
        cmocka_unit_test_teardown(test_pending_limit, remove_cluster),
        cmocka_unit_test_teardown(test_image, remove_cluster),
        cmocka_unit_test_teardown(test_image_under_load, remove_cluster),
        cmocka_unit_test_teardown(test_return_before_cut, remove_cluster),
        cmocka_unit_test_teardown(test_backlog, remove_cluster),
        cmocka_unit_test_teardown(test_restart_in_image, remove_cluster),
        cmocka_unit_test_teardown(test_member_reconnects_first, remove_cluster),
        cmocka_unit_test_teardown(test_leftovers, remove_cluster),
        cmocka_unit_test_teardown(test_restart_in_backlog, remove_cluster),
        cmocka_unit_test_teardown(test_damaged_backlog, remove_cluster),
        cmocka_unit_test_teardown(test_compressed_backlog, remove_cluster),
        cmocka_unit_test_teardown(test_backlog_limit, remove_cluster),
        cmocka_unit_test_teardown(test_return_by_backlog, remove_cluster),
        cmocka_unit_test_teardown(test_absence_noticed_late, remove_cluster),
        cmocka_unit_test_teardown(test_backlog_after_restart, remove_cluster),
        cmocka_unit_test_teardown(test_backlog_gives_way, remove_cluster),
        cmocka_unit_test_teardown(test_command_ends_backlog, remove_cluster),
        cmocka_unit_test_teardown(test_store_behind_log, remove_cluster),
        cmocka_unit_test_teardown(test_disk_fails, remove_cluster),
        cmocka_unit_test_teardown(test_disk_fails_in_snapshot, remove_cluster),
        cmocka_unit_test_teardown(test_proposal_after_disk_failed, remove_cluster),
        cmocka_unit_test_teardown(test_machine_fails, remove_cluster),
        cmocka_unit_test_teardown(test_full_leader, remove_cluster),
        cmocka_unit_test_teardown(test_full_follower, remove_cluster),
        cmocka_unit_test_teardown(test_all_full, remove_cluster),
        cmocka_unit_test_teardown(test_partition, remove_cluster),
        cmocka_unit_test_teardown(test_standby_without_leader, remove_cluster),
        cmocka_unit_test_teardown(test_leader_gone, remove_cluster),
        cmocka_unit_test_teardown(test_close_answers, remove_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
