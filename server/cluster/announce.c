/*
 * Announcing: asking several members at once, each in its turn.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "announce.h"

#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "key_rotation.h"
#include "node/ask.h"
#include "node/ask_method.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/methods.h"
#include "store/command.h"

#define AT_ONCE 4 /* Questions; one to an address where nobody is lasts long. */
#define ANNOUNCE_EVERY_MS 500
#define LOOK_EVERY_MS 2000    /* Without a leader, when there is nothing to announce. */
#define LOST_AFTER_TIMEOUTS 4 /* Election time-outs without a leader. */

struct question {
    struct announcer *announcer;
    struct ask *ask; /* NULL: none. */
    uint64_t about;  /* Whom it went to; 0: the contact of the configuration. */
};

struct announcer {
    struct daemon *daemon;
    struct question questions[AT_ONCE];
    size_t turn; /* Of the members. */
    uint64_t next_at_ms;
    bool proposing;
    bool stopped;
};

void announcer_start(struct daemon *daemon)
{
    struct announcer *announcer = arena_alloc(&daemon->workers_arena, 1, sizeof *announcer);
    announcer->daemon = daemon;
    for (size_t i = 0; i < AT_ONCE; i++) {
        announcer->questions[i].announcer = announcer;
    }
    daemon->announcer = announcer;
}

void announcer_stop(struct daemon *daemon)
{
    struct announcer *announcer = daemon->announcer;
    announcer->stopped = true;
    for (size_t i = 0; i < AT_ONCE; i++) {
        ask_cancel(announcer->questions[i].ask);
        announcer->questions[i].ask = NULL;
    }
}

uint64_t announce_level(const struct config *config, struct store *store)
{
    uint64_t level = 0;
    if (config->hold_level == 0) {
        return STORE_LEVEL;
    }
    /* The state refuses a level below its own, so an unreadable one does not end the hold. */
    return failed(store_level(store, &level)) || level < STORE_LEVEL_MIN ? STORE_LEVEL_MIN : level;
}

/* ---- What others say ---- */

/* `index` is how far the other's state is: what it has of a third one counts if that is further. */
static void take_news(struct daemon *daemon, const struct rpc_announce *said)
{
    const struct rpc_address_news *news = said->news.items;
    bool further = said->index > store_applied_index(daemon->store);
    for (size_t i = 0; i < said->news.count; i++) {
        struct arena arena = {0};
        struct member member;
        if (news[i].node_id != daemon->identity.node_id && (news[i].said_at_ms != 0 || further) &&
            !failed(store_member(daemon->store, &arena, news[i].node_id, &member)) &&
            member.standing != STANDING_REMOVED) {
            address_book_note(&daemon->addresses, &member, &news[i]);
        }
        arena_release(&arena);
    }
}

/* All that this node knows, itself first; false if the members cannot be read. */
static bool tell(struct daemon *daemon, struct arena *arena, struct rpc_announce *out)
{
    union list_of_member members;
    if (failed(store_members(daemon->store, arena, &members))) {
        return false;
    }
    const struct member *all = members.items;
    struct rpc_address_news *news = arena_alloc(arena, members.count + 1, sizeof *news);
    size_t count = 0;
    news[count++] = (struct rpc_address_news){
        .node_id = daemon->identity.node_id,
        .peer_address = slice_of(daemon->config.peer_address),
        .rpc_address = slice_of(daemon->config.rpc_address),
        .said_at_ms = clock_now_ms(),
    };
    for (size_t i = 0; i < members.count && count < RPC_MEMBERS_MAX; i++) {
        if (all[i].standing != STANDING_REMOVED && all[i].node_id != daemon->identity.node_id) {
            news[count++] = address_book_tell(&daemon->addresses, &all[i]);
        }
    }
    struct key_hold hold = {0};
    (void)key_news(daemon->key, arena, &hold);
    *out = (struct rpc_announce){
        .key_epoch = hold.epoch,
        .key_check = hold.check,
        .version = slice_of(MUSTER_VERSION),
        .level = announce_level(&daemon->config, daemon->store),
        .index = store_applied_index(daemon->store),
        .news = {.items = news, .count = count},
    };
    return true;
}

/* ---- What the state shall say ---- */

static bool differs(struct slice state, struct slice now)
{
    return now.size > 0 && !slice_equal(state, now);
}

static bool is_news(const struct member *member, const struct member_set *set)
{
    return differs(member->peer_address, set->peer_address) ||
           differs(member->rpc_address, set->rpc_address) ||
           differs(member->version, set->version) || member->level != set->level;
}

static struct status reply(struct call *call)
{
    struct rpc_announce answer;
    if (tell(call->daemon, &call->arena, &answer)) {
        return call_reply(call, &answer);
    }
    return fail(STATUS_NO_MEMORY, "announce the members' addresses");
}

/* Does the member hold the new cluster key, and the state does not say so yet? */
static bool is_key_news(struct call *call, const struct rpc_announce *said, uint64_t node_id)
{
    struct key_rotation_view rotation;
    struct key_holder holder;
    return said->key_epoch != 0 &&
           !failed(store_key_rotation(call->daemon->store, &call->arena, &rotation)) &&
           rotation.epoch == said->key_epoch && slice_equal(rotation.check, said->key_check) &&
           key_holder_find(&rotation.holders, node_id, &holder) && !holder.held;
}

struct status handle_announce(struct call *call, const struct rpc_announce *in)
{
    struct member member;
    const struct rpc_address_news *own = in->news.items;
    if (in->news.count == 0 || own->node_id != call->caller.peer_id) {
        return fail(STATUS_INVALID, "a member must list its own address first");
    }
    take_news(call->daemon, in);
    if (daemon_leads(call->daemon) && is_key_news(call, in, own->node_id)) {
        struct command hold = {
            .type = COMMAND_KEY_HOLD,
            .body.key_hold = {in->key_epoch, in->key_check, own->node_id},
        };
        return call_propose(call, &hold, reply); /* Anything else comes with the next one. */
    }
    struct command command = {
        .type = COMMAND_MEMBER_SET,
        .body.member_set = {.node_id = own->node_id,
                            .version = in->version,
                            .level = in->level == 0 ? 1 : in->level, /* Before there were any. */
                            .peer_address = own->peer_address,
                            .rpc_address = own->rpc_address},
    };
    if (daemon_leads(call->daemon) &&
        !failed(store_member(call->daemon->store, &call->arena, own->node_id, &member)) &&
        is_news(&member, &command.body.member_set)) {
        return call_propose(call, &command, reply);
    }
    return reply(call);
}

/* ---- Telling ---- */

static struct member_set own_row(const struct daemon *daemon)
{
    return (struct member_set){
        .node_id = daemon->identity.node_id,
        .version = slice_of(MUSTER_VERSION),
        .level = announce_level(&daemon->config, daemon->store),
        .peer_address = slice_of(daemon->config.peer_address),
        .rpc_address = slice_of(daemon->config.rpc_address),
    };
}

static void on_proposed(void *argument, struct status status, struct apply_outcome outcome)
{
    struct announcer *announcer = argument;
    announcer->proposing = false;
    if (!announcer->stopped && (failed(status) || outcome.refusal != REFUSAL_NONE)) {
        log_event(LOG_LEVEL_NOTICE, "own row not written down yet, will be tried again",
                  log_text("error", failed(status)
                                        ? status.message
                                        : refusal_reason((enum refusal)outcome.refusal)));
    }
}

static void on_answer(void *context, struct status status, uint64_t error, struct slice result)
{
    struct question *question = context;
    struct arena arena = {0};
    struct rpc_announce answer = {0};
    (void)error;
    question->ask = NULL;
    if (!failed(status)) {
        status = codec_decode(&rpc_announce_codec, CODEC_NAMES, result, &arena, &answer);
    }
    if (!failed(status)) {
        take_news(question->announcer->daemon, &answer);
    }
    arena_release(&arena);
}

static bool believe_member(void *context, uint64_t node_id)
{
    const struct question *question = context;
    return daemon_knows(question->announcer->daemon, node_id);
}

static bool is_asked(const struct announcer *announcer, uint64_t node_id)
{
    for (size_t i = 0; i < AT_ONCE; i++) {
        if (announcer->questions[i].ask != NULL && announcer->questions[i].about == node_id) {
            return true;
        }
    }
    return false;
}

/* Where the member whose turn it is may be: by the news, then by the state. */
static bool list_addresses(struct announcer *announcer, const union list_of_member *members,
                           struct question *question, struct ask_addresses *out)
{
    struct daemon *daemon = announcer->daemon;
    const struct member *member = &members->items[announcer->turn++ % members->count];
    question->about = member->node_id;
    if (member->node_id == daemon->identity.node_id || member->standing == STANDING_REMOVED ||
        is_asked(announcer, member->node_id)) {
        return false;
    }
    out->count += address_book_rpc(&daemon->addresses, member, out->texts[out->count]);
    out->count += slice_to_text(member->rpc_address, out->texts[out->count], ADDRESS_SIZE);
    return out->count > 0;
}

/* Each time, as long as there is no leader: nobody else may be where he was. */
static bool list_contact(const struct announcer *announcer, struct question *question,
                         struct ask_addresses *out)
{
    const struct daemon *daemon = announcer->daemon;
    question->about = 0;
    if (daemon->config.contact[0] == '\0' || daemon->event.leader_id != 0 ||
        is_asked(announcer, 0)) {
        return false;
    }
    out->count += slice_to_text(slice_of(daemon->config.contact), out->texts[0], ADDRESS_SIZE);
    return out->count > 0;
}

static void ask_next(struct announcer *announcer, struct question *question,
                     const union list_of_member *members, const struct rpc_announce *news)
{
    struct ask_question asked = {
        .believe = believe_member,
        .done = on_answer,
        .context = question,
    };
    bool listed = list_contact(announcer, question, &asked.addresses);
    for (size_t tries = 0; !listed && tries < members->count; tries++) {
        asked.addresses.count = 0;
        listed = list_addresses(announcer, members, question, &asked.addresses);
    }
    if (listed) { /* If that fails, again at its next turn. */
        struct status status =
            ask_method(announcer->daemon, RPC_PEER_ANNOUNCE, news, &asked, &question->ask);
        (void)status;
    }
}

static void ask_round(struct announcer *announcer, struct arena *arena)
{
    union list_of_member members;
    struct rpc_announce announce;
    if (failed(store_members(announcer->daemon->store, arena, &members)) ||
        !tell(announcer->daemon, arena, &announce)) {
        return;
    }
    for (size_t i = 0; i < AT_ONCE; i++) {
        if (announcer->questions[i].ask == NULL) {
            ask_next(announcer, &announcer->questions[i], &members, &announce);
        }
    }
}

static void propose_own(struct announcer *announcer, const struct command *command)
{
    announcer->proposing = true;
    struct status status = daemon_propose(announcer->daemon, command, on_proposed, announcer);
    if (failed(status)) {
        on_proposed(announcer, status, (struct apply_outcome){0});
    }
}

static bool is_lost(const struct daemon *daemon, uint64_t now_ms)
{
    return daemon->leaderless_since_ms != 0 && !daemon->removed &&
           now_ms > daemon->leaderless_since_ms +
                        LOST_AFTER_TIMEOUTS * daemon->config.election_timeout_ms;
}

void announcer_on_tick(struct announcer *announcer)
{
    struct daemon *daemon = announcer->daemon;
    uint64_t now_ms = clock_monotonic_ms();
    struct arena arena = {0};
    struct member member;
    if (announcer->proposing || now_ms < announcer->next_at_ms) {
        return;
    }
    struct command own = {.type = COMMAND_MEMBER_SET, .body.member_set = own_row(daemon)};
    bool known = !failed(store_member(daemon->store, &arena, daemon->identity.node_id, &member)) &&
                 member.standing != STANDING_REMOVED;
    bool news = known && is_news(&member, &own.body.member_set);
    if (known && !news && key_news(daemon->key, &arena, &own.body.key_hold)) {
        own.type = COMMAND_KEY_HOLD;
        news = true;
    }
    announcer->next_at_ms = now_ms + ANNOUNCE_EVERY_MS;
    if (news && daemon_leads(daemon)) {
        propose_own(announcer, &own);
    } else if (news && daemon->event.role != CONSENSUS_LEADER) {
        ask_round(announcer, &arena);
    } else if (known && is_lost(daemon, now_ms)) {
        announcer->next_at_ms = now_ms + LOOK_EVERY_MS;
        ask_round(announcer, &arena);
    }
    arena_release(&arena);
}
