/*
 * Neighbours: one question under way to each member at most, and few at once.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "neighbours.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "node/ask.h"
#include "node/ask_method.h"
#include "node/daemon.h"
#include "node/disk_watch.h"
#include "protocol/methods.h"

#define EVERY_MS 10000U    /* To each: a question is a TLS handshake on both sides. */
#define EVERY_MS_BAD 3000U /* To one that was not well, or did not answer. */
#define SPACING_MS 200U    /* Between two questions, so that a large cluster asks more rarely. */
#define UNDER_WAY_MAX 8U

/* As for the cloud's clock in `muster doctor`. Two slow answers cannot bridge the gap between these two. */
#define SKEW_BEGINS_MS 60000
#define SKEW_ENDS_MS 30000
#define ROUND_TRIP_MS_MAX 10000U

/* A larger change of the wall clock against the monotonic one means that it was set. */
#define STEP_MS 2000

/* The end of the year 9999; a later time is taken as this one, so that no difference overflows. */
#define TIME_MS_MAX UINT64_C(253402300799999)

struct reading {
    uint64_t node_id;
    /* Monotonic; 0: there is none. */
    uint64_t read_at_ms;
    /* The member's clock minus this node's, give or take `error_ms`. */
    int64_t offset_ms;
    int64_t error_ms;
    struct neighbour_clock clock;
};

struct row {
    struct neighbours *neighbours;
    struct neighbour told;
    struct arena host_arena;
    struct reading reading;
    struct ask *ask; /* Under way, or NULL. */
    uint64_t asked_at_ms;
    uint64_t next_ask_ms;
    /* neighbours_ask_again() was called since the last question began. */
    bool is_wanted;
    bool is_silent;
};

struct neighbours {
    struct daemon *daemon;
    unsigned under_way;
    uint64_t next_ask_ms;
    /* This node's wall clock minus its monotonic one, at the last tick. */
    int64_t clock_base_ms;
    struct reading own;
    struct row rows[CONSENSUS_NODES_MAX]; /* node_id 0: free. */
};

void neighbours_start(struct daemon *daemon)
{
    daemon->neighbours = arena_alloc(&daemon->workers_arena, 1, sizeof *daemon->neighbours);
    daemon->neighbours->daemon = daemon;
}

void neighbours_stop(struct daemon *daemon)
{
    struct neighbours *neighbours = daemon->neighbours;
    for (size_t i = 0; i < CONSENSUS_NODES_MAX; i++) {
        if (neighbours->rows[i].ask != NULL) {
            ask_cancel(neighbours->rows[i].ask);
        }
        arena_release(&neighbours->rows[i].host_arena);
    }
    daemon->neighbours = NULL;
}

/* ---- Asking ---- */

static bool is_well(const struct neighbour *told)
{
    return !told->suspended && strcmp(told->disk, disk_state_name(DISK_OK)) == 0;
}

static void take(struct neighbour *told, const struct rpc_node_status *answer)
{
    told->told_at_ms = clock_monotonic_ms();
    told->suspended = answer->suspended;
    told->disk_free = answer->disk_free;
    told->aside = answer->aside;
    told->damaged_size = answer->damaged_size;
    told->store_size_max_mib = answer->store_size_max_mib;
    /* The codec has held them to their sizes. */
    (void)slice_to_text(answer->disk, told->disk, sizeof told->disk);
    (void)slice_to_text(answer->damaged_folder, told->damaged_folder, sizeof told->damaged_folder);
    (void)slice_to_text(answer->kind, told->kind, sizeof told->kind);
    (void)slice_to_text(answer->reason, told->reason, sizeof told->reason);
    (void)slice_to_text(answer->remedy, told->remedy, sizeof told->remedy);
}

static void keep_host(struct row *row, struct rpc_host host)
{
    size_t size = 0;
    arena_release(&row->host_arena);
    const bool is_kept = !failed(codec_keep(&rpc_host_codec, &host, &row->host_arena, &size));
    row->told.host = is_kept ? host : (struct rpc_host){0};
}

static void read_clock(struct row *row, uint64_t clock_ms)
{
    const uint64_t round_trip_ms = row->told.told_at_ms - row->asked_at_ms;
    struct reading *reading = &row->reading;
    if (clock_ms == 0) {
        reading->read_at_ms = 0;
    } else if (round_trip_ms <= ROUND_TRIP_MS_MAX) {
        const int64_t theirs_ms = (int64_t)(clock_ms < TIME_MS_MAX ? clock_ms : TIME_MS_MAX);
        reading->read_at_ms = row->told.told_at_ms;
        reading->error_ms = (int64_t)(round_trip_ms / 2);
        reading->offset_ms = theirs_ms - ((int64_t)clock_now_ms() - reading->error_ms);
    }
}

static void on_answer(void *context, struct status status, uint64_t error, struct slice result)
{
    struct row *row = context;
    struct rpc_node_status answer = {0};
    struct arena arena = {0};
    (void)error;
    row->ask = NULL;
    row->neighbours->under_way--;
    row->is_silent = failed(status) && status.code != STATUS_REFUSED;
    if (!failed(status)) {
        status = codec_decode(&rpc_node_status_codec, CODEC_NAMES, result, &arena, &answer);
    }
    if (!failed(status)) {
        take(&row->told, &answer);
        keep_host(row, answer.host);
        row->told.is_current = !row->is_wanted;
        read_clock(row, answer.clock_ms);
        if (is_well(&row->told)) {
            row->next_ask_ms += EVERY_MS - EVERY_MS_BAD;
        }
    }
    arena_release(&arena);
}

static bool is_the_one(void *context, uint64_t node_id)
{
    const struct row *row = context;
    return node_id == row->told.node_id;
}

static void ask_row(struct row *row, struct slice address)
{
    struct daemon *daemon = row->neighbours->daemon;
    struct ask_question question = {
        .believe = is_the_one, .done = on_answer, .context = row, .addresses.count = 1};
    const struct rpc_empty nothing = {0};
    if (!slice_to_text(address, question.addresses.texts[0], ADDRESS_SIZE)) {
        return;
    }
    row->asked_at_ms = clock_monotonic_ms();
    if (!failed(ask_method(daemon, RPC_NODE_STATUS, &nothing, &question, &row->ask))) {
        row->neighbours->under_way++; /* Otherwise it is asked again in time. */
    }
}

static struct row *row_of(struct neighbours *neighbours, uint64_t node_id)
{
    struct row *free_row = NULL;
    for (size_t i = 0; i < CONSENSUS_NODES_MAX; i++) {
        struct row *row = &neighbours->rows[i];
        if (row->told.node_id == node_id) {
            return row;
        }
        bool stale =
            row->told.node_id == 0 || /* Or nobody asks it any more. */
            (row->ask == NULL && row->next_ask_ms + NEIGHBOUR_FRESH_MS < clock_monotonic_ms());
        free_row = free_row == NULL && stale ? row : free_row;
    }
    if (free_row != NULL) {
        arena_release(&free_row->host_arena);
        *free_row = (struct row){
            .neighbours = neighbours, .told.node_id = node_id, .reading.node_id = node_id};
    }
    return free_row;
}

void neighbours_ask_again(struct neighbours *neighbours)
{
    for (size_t i = 0; i < CONSENSUS_NODES_MAX; i++) {
        neighbours->rows[i].is_wanted = true;
        neighbours->rows[i].told.is_current = false;
    }
}

/* The member that is due for longest, so that each gets its turn however many are not well. */
static void ask_next(struct neighbours *neighbours, union list_of_member members, uint64_t now_ms)
{
    const struct member *all = members.items;
    struct row *next = NULL;
    struct slice address = {0};
    for (size_t i = 0; i < members.count; i++) {
        if (all[i].node_id == neighbours->own.node_id || all[i].standing != STANDING_MEMBER) {
            continue;
        }
        struct row *row = row_of(neighbours, all[i].node_id);
        if (row != NULL && row->ask == NULL && (row->is_wanted || now_ms >= row->next_ask_ms) &&
            (next == NULL || row->next_ask_ms < next->next_ask_ms)) {
            next = row;
            address = all[i].rpc_address;
        }
    }
    if (next != NULL) {
        next->next_ask_ms = now_ms + EVERY_MS_BAD; /* Later, if it says that it is well. */
        next->is_wanted = false;
        ask_row(next, address);
    }
}

/* ---- Clocks ---- */

/* When this node's clock is set, every offset from it is wrong. */
static void forget_readings_if_set(struct neighbours *neighbours)
{
    const int64_t base_ms = (int64_t)clock_now_ms() - (int64_t)clock_monotonic_ms();
    if (llabs(base_ms - neighbours->clock_base_ms) > STEP_MS) {
        for (size_t i = 0; i < CONSENSUS_NODES_MAX; i++) {
            neighbours->rows[i].reading.read_at_ms = 0;
        }
        neighbours_ask_again(neighbours);
    }
    neighbours->clock_base_ms = base_ms;
}

static bool is_member(union list_of_member members, uint64_t node_id)
{
    const struct member *all = members.items;
    for (size_t i = 0; i < members.count; i++) {
        if (all[i].node_id == node_id) {
            return all[i].standing == STANDING_MEMBER;
        }
    }
    return false;
}

/* The readings that count, this node's among them, by rising offset. The others lose their verdicts. */
static size_t list_readings(struct neighbours *neighbours, union list_of_member members,
                            struct reading *out[CONSENSUS_NODES_MAX + 1])
{
    const uint64_t now_ms = clock_monotonic_ms();
    size_t count = 0;
    out[count++] = &neighbours->own;
    for (size_t i = 0; i < CONSENSUS_NODES_MAX; i++) {
        struct reading *reading = &neighbours->rows[i].reading;
        if (reading->read_at_ms == 0 || now_ms - reading->read_at_ms >= NEIGHBOUR_MEMORY_MS ||
            !is_member(members, reading->node_id)) {
            reading->clock = (struct neighbour_clock){0};
            continue;
        }
        size_t at = count++;
        for (; at > 0 && out[at - 1]->offset_ms > reading->offset_ms; at--) {
            out[at] = out[at - 1];
        }
        out[at] = reading;
    }
    return count;
}

static bool differs(const struct reading *reading, const struct reading *median)
{
    const bool differed = reading->clock.verdict == NEIGHBOUR_CLOCK_DIFFERS ||
                          reading->clock.verdict == NEIGHBOUR_CLOCK_DISPUTED;
    const int64_t certain_ms =
        llabs(reading->offset_ms - median->offset_ms) - reading->error_ms - median->error_ms;
    return certain_ms > (differed ? SKEW_ENDS_MS : SKEW_BEGINS_MS);
}

static void dispute(struct reading *reading, const struct reading *first,
                    const struct reading *last)
{
    const bool is_late =
        reading->offset_ms - first->offset_ms > last->offset_ms - reading->offset_ms;
    const struct reading *other = is_late ? first : last;
    reading->clock = (struct neighbour_clock){.verdict = NEIGHBOUR_CLOCK_DISPUTED,
                                              .skew_ms = reading->offset_ms - other->offset_ms,
                                              .other_id = other->node_id};
}

static void compare_clocks(struct neighbours *neighbours, union list_of_member members)
{
    struct reading *readings[CONSENSUS_NODES_MAX + 1];
    const size_t count = list_readings(neighbours, members, readings);
    const struct reading *median = readings[count / 2];
    size_t agreeing_count = 0;
    if (count == 1) {
        neighbours->own.clock = (struct neighbour_clock){0};
        return;
    }
    for (size_t i = 0; i < count; i++) {
        const bool agrees = !differs(readings[i], median);
        agreeing_count += agrees;
        readings[i]->clock = (struct neighbour_clock){
            .verdict = agrees ? NEIGHBOUR_CLOCK_AGREES : NEIGHBOUR_CLOCK_DIFFERS,
            .skew_ms = readings[i]->offset_ms - median->offset_ms};
    }
    for (size_t i = 0; i < count && 2 * agreeing_count <= count; i++) {
        dispute(readings[i], readings[0], readings[count - 1]);
    }
}

static bool is_any_away(const struct neighbours *neighbours, union list_of_member members)
{
    for (size_t i = 0; i < CONSENSUS_NODES_MAX; i++) {
        const struct row *row = &neighbours->rows[i];
        if ((row->is_silent || row->told.suspended) && is_member(members, row->told.node_id)) {
            return true;
        }
    }
    return false;
}

void neighbours_on_tick(struct neighbours *neighbours, uint64_t now_ms)
{
    struct daemon *daemon = neighbours->daemon;
    struct arena arena = {0};
    union list_of_member members = {0};
    if (now_ms < neighbours->next_ask_ms) {
        return;
    }
    neighbours->next_ask_ms = now_ms + SPACING_MS;
    neighbours->own.node_id = daemon->identity.node_id;
    if (failed(store_members(daemon->store, &arena, &members))) {
        members.count = 0;
    }
    forget_readings_if_set(neighbours);
    compare_clocks(neighbours, members);
    daemon->misses_member = is_any_away(neighbours, members);
    if (neighbours->under_way < UNDER_WAY_MAX) {
        ask_next(neighbours, members, now_ms);
    }
    arena_release(&arena);
}

/* ---- What is known ---- */

static const struct row *find_row(const struct neighbours *neighbours, uint64_t node_id)
{
    for (size_t i = 0; neighbours != NULL && i < CONSENSUS_NODES_MAX; i++) {
        if (neighbours->rows[i].told.node_id == node_id) {
            return &neighbours->rows[i];
        }
    }
    return NULL;
}

static const struct neighbour *find_told(const struct neighbours *neighbours, uint64_t node_id,
                                         uint64_t age_ms_max)
{
    const struct row *row = find_row(neighbours, node_id);
    const bool is_known = row != NULL && row->told.told_at_ms != 0 &&
                          clock_monotonic_ms() - row->told.told_at_ms < age_ms_max;
    return is_known ? &row->told : NULL;
}

const struct neighbour *neighbours_find(const struct neighbours *neighbours, uint64_t node_id)
{
    return find_told(neighbours, node_id, NEIGHBOUR_FRESH_MS);
}

const struct neighbour *neighbours_recall(const struct neighbours *neighbours, uint64_t node_id)
{
    return find_told(neighbours, node_id, NEIGHBOUR_MEMORY_MS);
}

bool neighbours_is_silent(const struct neighbours *neighbours, uint64_t node_id)
{
    const struct row *row = find_row(neighbours, node_id);
    return row != NULL && row->is_silent;
}

struct neighbour_clock neighbours_clock(const struct neighbours *neighbours, uint64_t node_id)
{
    if (neighbours != NULL && node_id == neighbours->own.node_id) {
        return neighbours->own.clock;
    }
    const struct row *row = find_row(neighbours, node_id);
    return row == NULL ? (struct neighbour_clock){0} : row->reading.clock;
}
