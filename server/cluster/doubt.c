/*
 * Doubt: asking the members for a standing, one question at a time.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "doubt.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/fault.h"
#include "base/hex.h"
#include "base/log.h"
#include "base/secret.h"
#include "node/daemon.h"
#include "saved_life.h"
#include "standing.h"

#define DOUBT_EVERY_MS 5000
#define VOUCH_EVERY_MS 500
#define RETURN_EVERY_MS 2000
#define VOUCHED_MS 10000        /* What a member said of a node holds so long; */
#define VOUCH_AGAIN_MS 6000     /* with so much left it is asked again. */
#define DOUBT_AFTER_TIMEOUTS 10 /* Election time-outs without a leader, for a member. */
#define CALLER_MEMORY_MS 30000  /* Longer than a refused node waits before it calls again. */

enum doubt_about {
    DOUBT_SELF,    /* Leaderless: is this node still a member? */
    DOUBT_TOKEN,   /* The same question to those whom a token names. */
    DOUBT_PEER,    /* Of one that this node's state does not name. */
    DOUBT_LINEAGE, /* All is well here: does another member live in a newer lineage? */
};

struct doubt {
    struct daemon *daemon;
    struct ask *ask; /* Under way, or NULL. */
    enum doubt_about about;
    uint64_t about_id;       /* Node id. */
    uint64_t next_ask_ms;    /* Monotonic. */
    uint64_t next_round_ms;  /* The same. */
    uint64_t next_return_ms; /* The same, for a question about a removed node. */
    bool hurried;            /* doubt_hurry() */
    struct join_token token; /* With addresses: of doubt_hurry_by_token(), not answered yet. */
    size_t round;            /* Whose turn it is to be asked about a newer lineage. */
    /* The last node that called and was not known, and when (monotonic). */
    uint64_t caller_id;
    uint64_t called_at_ms;
    /* When a member last said whether a node is one (monotonic); 0: never. */
    uint64_t settled_at_ms;
    /* A member that this node knows has said that this node is gone, and perhaps with certainty. */
    bool is_told;
    bool is_certain;
    /* Of the last doubt_hurry_by_token(). */
    bool is_check;
    char denial[RPC_TEXT_SIZE_MAX + 1];
};

void doubt_start(struct daemon *daemon)
{
    daemon->doubt = arena_alloc(&daemon->workers_arena, 1, sizeof *daemon->doubt);
    daemon->doubt->daemon = daemon;
}

void doubt_stop(struct daemon *daemon)
{
    struct doubt *doubt = daemon->doubt;
    ask_cancel(doubt->ask);
    secret_wipe(&doubt->token, sizeof doubt->token);
}

static uint64_t standing_of(struct daemon *daemon, uint64_t node_id)
{
    struct arena arena = {0};
    struct member member;
    struct status status = store_member(daemon->store, &arena, node_id, &member);
    uint64_t standing = failed(status) ? 0 : member.standing;
    arena_release(&arena);
    return standing;
}

static uint64_t own_standing(struct daemon *daemon)
{
    return standing_of(daemon, daemon->identity.node_id);
}

/* To the life before, unless this node became a member since: then its records may be given away. */
static bool can_return(const struct daemon *daemon)
{
    const struct identity *identity = &daemon->identity;
    char path[IDENTITY_PATH_SIZE];
    struct saved_note note;
    (void)snprintf(path, sizeof path, "%.400s/%.31s", daemon->config.data_directory,
                   identity->previous);
    return identity->previous[0] != '\0' && !failed(saved_note_read(path, &note)) && !note.looked &&
           identity_is_aside(daemon->config.data_directory, identity->previous, identity);
}

static void on_forgotten(struct doubt *doubt, const struct rpc_standing *answer)
{
    struct daemon *daemon = doubt->daemon;
    if (own_standing(daemon) == STANDING_MEMBER || !can_return(daemon)) {
        daemon->removed = true;
        (void)slice_to_text(answer->reason, daemon->removed_reason, sizeof daemon->removed_reason);
        log_event(LOG_LEVEL_WARNING, "the cluster has removed this node",
                  log_text("reason", daemon->removed_reason));
        return;
    }
    fault_step(FAULT_LINEAGE_STAGED);
    struct status status =
        identity_switch(daemon->config.data_directory, daemon->identity.previous);
    fault_step(FAULT_LINEAGE_SWITCHED);
    if (failed(status)) {
        log_event(LOG_LEVEL_WARNING, "could not return to the standalone lineage",
                  log_text("error", status.message));
        return;
    }
    daemon_stop(daemon, true, "the cluster did not keep this node; it is standalone again");
}

/* A recovery elsewhere has left this side behind, even if it has a quorum of its own: the two must
 * not act as one device. Of that it is told only by a member that this side knows. */
static bool is_superseded(struct daemon *daemon, const struct rpc_standing *answer)
{
    struct arena arena = {0};
    struct cluster_view cluster = {0};
    bool superseded = !failed(store_cluster(daemon->store, &arena, &cluster)) &&
                      answer->lineage > cluster.lineage && answer->reason.size > 0;
    arena_release(&arena);
    return superseded;
}

static bool is_removed_in_own_lineage(struct daemon *daemon, const struct rpc_standing *answer)
{
    struct arena arena = {0};
    struct cluster_view cluster = {0};
    const bool is_same = !failed(store_cluster(daemon->store, &arena, &cluster)) &&
                         answer->lineage == cluster.lineage;
    arena_release(&arena);
    return is_same && answer->reason.size == 0 &&
           slice_equal(answer->standing, slice_of(KNOWN_STANDING_REMOVED));
}

bool doubt_is_removal_certain(const struct doubt *doubt)
{
    return doubt->is_certain && doubt->daemon->removed && !doubt->daemon->superseded;
}

/* A member answered about a node that this node's state does not name. */
static void note_peer(struct daemon *daemon, uint64_t node_id, bool present)
{
    struct vouched *slot = &daemon->vouched[0];
    bool was_there = false;
    for (size_t i = 0; i < DAEMON_VOUCHED_MAX && !was_there; i++) {
        struct vouched *vouched = &daemon->vouched[i];
        was_there = vouched->node_id == node_id;
        slot = was_there || vouched->until_ms < slot->until_ms ? vouched : slot;
    }
    if (present) {
        *slot = (struct vouched){.node_id = node_id, .until_ms = clock_monotonic_ms() + VOUCHED_MS};
    } else if (was_there) { /* Its join was rolled back, or it was removed. */
        *slot = (struct vouched){0};
        consensus_review(daemon->consensus);
    }
}

/* One whose voucher ends soon, or 0. Those that ended are forgotten, and so is who the state names now. */
static uint64_t review_vouched(struct daemon *daemon, uint64_t now_ms)
{
    uint64_t due = 0;
    bool ended = false;
    for (size_t i = 0; i < DAEMON_VOUCHED_MAX; i++) {
        struct vouched *vouched = &daemon->vouched[i];
        if (vouched->node_id == 0) {
            continue;
        }
        if (now_ms >= vouched->until_ms || daemon_names(daemon, vouched->node_id)) {
            ended = true;
            *vouched = (struct vouched){0};
        } else if (now_ms + VOUCH_AGAIN_MS >= vouched->until_ms) {
            due = vouched->node_id;
        }
    }
    if (ended) {
        consensus_review(daemon->consensus);
    }
    return due;
}

static void on_standing(void *context, struct status status, uint64_t error, struct slice result)
{
    struct doubt *doubt = context;
    struct daemon *daemon = doubt->daemon;
    struct rpc_standing answer;
    struct arena arena = {0};
    enum standing_answer found = standing_read(&status, result, &arena, &answer);
    enum doubt_about about = doubt->about;
    (void)error;
    doubt->ask = NULL;
    doubt->hurried = doubt->hurried && about != DOUBT_SELF;
    if (about == DOUBT_TOKEN) {
        secret_wipe(&doubt->token, sizeof doubt->token);
    }
    if (about == DOUBT_SELF && found == STANDING_GONE) {
        doubt->is_told = true;
        doubt->is_certain = is_removed_in_own_lineage(daemon, &answer);
    }
    if (about == DOUBT_PEER && found != STANDING_UNSURE) {
        doubt->settled_at_ms = clock_monotonic_ms();
        note_peer(daemon, doubt->about_id, found == STANDING_PRESENT);
    } else if (about != DOUBT_PEER && found == STANDING_GONE && is_superseded(daemon, &answer)) {
        if (about == DOUBT_TOKEN && doubt->is_check && daemon->event.leader_id != 0) {
            (void)slice_to_text(answer.reason, doubt->denial, sizeof doubt->denial);
        } else {
            daemon_supersede(daemon, answer.reason);
        }
    } else if ((about == DOUBT_SELF || about == DOUBT_TOKEN) && found == STANDING_GONE &&
               daemon->event.leader_id == 0) {
        on_forgotten(doubt, &answer);
    }
    arena_release(&arena);
}

/* Nobody vouches for himself, nor who needs a voucher for another. */
static bool believe_member(void *context, uint64_t node_id)
{
    struct doubt *doubt = context;
    return doubt->about == DOUBT_PEER ? daemon_names(doubt->daemon, node_id)
                                      : daemon_knows(doubt->daemon, node_id);
}

static bool is_named(void *context, const uint8_t hash[32])
{
    const struct doubt *doubt = context;
    return join_token_names(&doubt->token, hash);
}

static void list_named(const struct join_token *token, struct ask_addresses *out)
{
    for (size_t i = 0; i < token->address_count && out->count < ASK_ADDRESSES_MAX; i++) {
        memcpy(out->texts[out->count++], token->addresses[i], ADDRESS_SIZE);
    }
}

/* Whom to ask: the members that the state names, then those who admitted this node. */
static void list_contacts(struct daemon *daemon, struct ask_addresses *out)
{
    struct arena arena = {0};
    union list_of_member members = {0};
    const struct ask_addresses *contacts = &daemon->identity.contacts;
    if (failed(store_members(daemon->store, &arena, &members))) {
        members.count = 0;
    }
    const struct member *all = members.items;
    for (size_t i = 0; i < members.count && out->count < ASK_ADDRESSES_MAX; i++) {
        if (all[i].node_id != daemon->identity.node_id && all[i].standing != STANDING_REMOVED &&
            address_book_rpc(&daemon->addresses, &all[i], out->texts[out->count])) {
            out->count++;
        }
    }
    for (size_t i = 0; i < contacts->count && out->count < ASK_ADDRESSES_MAX; i++) {
        memcpy(out->texts[out->count++], contacts->texts[i], ADDRESS_SIZE);
    }
    arena_release(&arena);
}

/* The member whose turn it is; none if there is no other. */
static void list_next(struct doubt *doubt, struct ask_addresses *out)
{
    struct daemon *daemon = doubt->daemon;
    struct arena arena = {0};
    union list_of_member members = {0};
    if (failed(store_members(daemon->store, &arena, &members))) {
        members.count = 0;
    }
    const struct member *all = members.items;
    for (size_t i = 0; i < members.count && out->count == 0; i++) {
        const struct member *member = &all[doubt->round++ % members.count];
        if (member->node_id != daemon->identity.node_id && member->standing == STANDING_MEMBER &&
            slice_to_text(member->rpc_address, out->texts[0], ADDRESS_SIZE)) {
            out->count = 1;
        }
    }
    arena_release(&arena);
}

static void ask_standing(struct doubt *doubt, enum doubt_about kind, uint64_t node_id)
{
    struct daemon *daemon = doubt->daemon;
    struct ask_question question = {
        .believe = believe_member,
        .done = on_standing,
        .context = doubt,
    };
    if (kind == DOUBT_TOKEN) {
        question.believe = NULL;
        question.believe_key = is_named;
        list_named(&doubt->token, &question.addresses);
    } else if (kind == DOUBT_LINEAGE) {
        list_next(doubt, &question.addresses);
    } else {
        list_contacts(daemon, &question.addresses);
    }
    if (question.addresses.count == 0) {
        return;
    }
    doubt->about = kind;
    doubt->about_id = node_id;
    /* If that fails it is asked again in time. */
    struct status status = standing_ask(daemon, node_id, &question, &doubt->ask);
    (void)status;
}

/* Has this node, which once was admitted, reason to ask whether it still is a member? */
static bool doubts_itself(const struct doubt *doubt, uint64_t now_ms)
{
    struct daemon *daemon = doubt->daemon;
    uint64_t standing = own_standing(daemon);
    if (daemon->event.leader_id != 0 || daemon->leaderless_since_ms == 0) {
        return false;
    }
    if (daemon->removed) {
        return !doubt->is_told;
    }
    if (standing == STANDING_MEMBER) {
        return doubt->hurried ||
               now_ms > daemon->leaderless_since_ms +
                            DOUBT_AFTER_TIMEOUTS * daemon->config.election_timeout_ms;
    }
    return daemon->identity.previous[0] != '\0' &&
           now_ms > daemon->started_at_ms + daemon->config.join_timeout_s * 1000;
}

void doubt_hurry(struct doubt *doubt)
{
    doubt->hurried = true;
    doubt->next_ask_ms = 0;
}

struct status doubt_hurry_by_token(struct doubt *doubt, struct slice text, bool is_check)
{
    struct join_token token;
    char cluster_id[2 * sizeof token.cluster_id + 1];
    struct status status = join_token_parse(text, &token);
    if (failed(status)) {
        return status;
    }
    doubt->denial[0] = '\0';
    hex_encode((struct slice){.data = token.cluster_id, .size = sizeof token.cluster_id},
               cluster_id);
    if (strcmp(cluster_id, doubt->daemon->identity.cluster_id) == 0) {
        doubt->token = token;
        doubt->is_check = is_check;
        doubt->next_ask_ms = 0;
    }
    secret_wipe(&token, sizeof token);
    return OK;
}

struct slice doubt_denial(const struct doubt *doubt)
{
    return slice_of(doubt->denial);
}

bool doubt_is_hurried(const struct doubt *doubt)
{
    return doubt->token.address_count > 0 ||
           (doubt->hurried && doubt->daemon->event.leader_id == 0);
}

/* The node that wanted to talk to us and is worth a question, or 0. That a removed node has joined again
 * only matters while no leader is heard, and it must not crowd out the other questions. */
static uint64_t take_unknown_peer(struct doubt *doubt, uint64_t now_ms)
{
    struct daemon *daemon = doubt->daemon;
    uint64_t node_id = daemon->unknown_peer;
    daemon->unknown_peer = 0;
    if (node_id != 0) {
        doubt->caller_id = node_id;
        doubt->called_at_ms = now_ms;
    }
    if (node_id == 0 || standing_of(daemon, node_id) != STANDING_REMOVED) {
        return node_id;
    }
    if (daemon->event.leader_id != 0 || now_ms < doubt->next_return_ms) {
        return 0;
    }
    doubt->next_return_ms = now_ms + RETURN_EVERY_MS;
    return node_id;
}

uint64_t doubt_refused_caller(const struct doubt *doubt)
{
    const uint64_t now_ms = clock_monotonic_ms();
    const struct daemon *daemon = doubt->daemon;
    const bool is_lost = daemon->event.leader_id == 0 && daemon->leaderless_since_ms != 0 &&
                         now_ms > daemon->leaderless_since_ms +
                                      DOUBT_AFTER_TIMEOUTS * daemon->config.election_timeout_ms;
    const bool is_calling = now_ms < doubt->called_at_ms + CALLER_MEMORY_MS;
    const bool is_answered =
        doubt->settled_at_ms != 0 && now_ms < doubt->settled_at_ms + CALLER_MEMORY_MS;
    return is_lost && is_calling && !is_answered ? doubt->caller_id : 0;
}

void doubt_step(struct daemon *daemon, uint64_t now_ms)
{
    struct doubt *doubt = daemon->doubt;
    uint64_t due = review_vouched(daemon, now_ms);
    if (doubt->ask != NULL || now_ms < doubt->next_ask_ms) {
        return;
    }
    uint64_t unknown = due != 0 ? due : take_unknown_peer(doubt, now_ms);
    if (doubt->token.address_count > 0) {
        ask_standing(doubt, DOUBT_TOKEN, daemon->identity.node_id);
        if (doubt->ask == NULL) {
            secret_wipe(&doubt->token, sizeof doubt->token);
        }
    } else if (unknown != 0) {
        doubt->next_ask_ms = now_ms + VOUCH_EVERY_MS;
        ask_standing(doubt, DOUBT_PEER, unknown);
    } else if (!daemon->removed && daemon->event.leader_id == 0 &&
               own_standing(daemon) == STANDING_REMOVED) {
        daemon->removed = true; /* Its own state says so, even if no member can be asked. */
    } else if (doubts_itself(doubt, now_ms)) {
        doubt->next_ask_ms = now_ms + DOUBT_EVERY_MS;
        ask_standing(doubt, DOUBT_SELF, daemon->identity.node_id);
        doubt->hurried = doubt->hurried && doubt->ask != NULL;
    } else if (now_ms > doubt->next_round_ms && !daemon->removed) {
        doubt->next_round_ms = now_ms + DOUBT_AFTER_TIMEOUTS * daemon->config.election_timeout_ms;
        ask_standing(doubt, DOUBT_LINEAGE, daemon->identity.node_id);
    }
}
