/*
 * Why a join is refused. The checks run in this order; the names are those that an error shows in brackets.
 *
 * On the joining node, called by joiner_begin() in join.c:
 *   admission_of_self()     already_member, standing_joining, registered, registration_in_doubt
 *   saved_is_full()         saved_full
 * On the leader, called by handle_cluster_admit() in server/handlers/handle_admit.c:
 *   admission_of_token()    token_unknown, token_revoked, token_used, token_expired
 *   admission_of_joiner()   not_in_cluster, old_version, token_for_other, registered, registration_in_doubt,
 *                           node_exists, name_exists, serial_exists, members_full
 *   admission_of_room()     joiner_store_limit, joiner_disk, leader_disk
 *   admission_of_appliance()  seen_registered, appliance_unseen; after a look (server/appliance/survey.h).
 *                           These two spare the cluster's registered appliance.
 *   cloud_lookup()          cloud_lists_serial
 * On every member, in store/apply/apply_member.c:
 *   apply_member_admit()    the reasons that lie in the state again, because it may have changed. This answer is final.
 *
 * The leader records each refusal of a token's holder with the token and in the audit log (struct join_refuse). A node that
 * refuses by itself tells the leader so, in a question that can only be a check.
 *
 * The sentence and the remedy for each name are in catalogue/refusals.txt. The joining node and the leader each report all
 * their reasons at once, except that a caller without a valid token learns nothing else.
 *
 * Errors without a name in brackets are worded where they are found:
 *   protocol/rpc/join_token.c   the token cannot be read
 *   join.c                         a join is under way, or the cluster does not answer
 *   join_obstacles.c               an address cannot work (join_probe.h), or an impostor answers at the token's
 *   server/handlers/handle_admit.c      the node's signed statement is not valid
 *   join_request.c                 the cluster's answer does not match the token, or it is too old to keep the node's leftovers
 *
 * A cluster that uses the cloud asks there about the joining node's serial number. If it gets no answer, the join
 * continues, with a note in the audit log.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ADMISSION_H
#define SERVER_ADMISSION_H

#include "base/arena.h"
#include "protocol/protocol.h"
#include "store/refusal.h"
#include "store/store.h"

#define ADMISSION_REASONS_MAX 16

struct call;
struct join_obstacles;

/* The disk of a node's data folder, in MiB. */
struct admission_disk {
    uint64_t free_mib;
    uint64_t needed_mib;
};

/* The leader's side of the question whether the store fits. */
struct admission_leader {
    /* Borrowed. */
    struct slice name;
    /* Bytes. */
    uint64_t store_used;
    uint64_t disk_free;
    /* Its settings. */
    uint64_t store_size_max_mib;
    uint64_t disk_reserve_mib;
};

/* The figures that a refusal for lack of room names. */
struct admission_room {
    struct admission_leader leader;
    struct admission_disk leader_disk;
    struct admission_disk joiner_disk;
    uint64_t store_mib;
    uint64_t joiner_store_size_max_mib;
};

struct admission {
    enum refusal reasons[ADMISSION_REASONS_MAX];
    size_t count;
    /* What was seen at the joiner's appliance, if that is a reason. Borrowed. */
    struct slice look;
    /* The joiner's name, if it is known. Borrowed. */
    struct slice name;
    struct admission_room room;
};

void admission_add(struct admission *admission, enum refusal reason);

/* Why this standalone node may not ask to join: its standing and its own registration. */
MUST_USE struct status admission_of_self(struct store *store, struct admission *out);

/* Why the token that `admit` shows is worth nothing, or REFUSAL_NONE: one row, and one hash or, of a token that
 * there is, one signature by its own key; before anything of the joiner's choice is looked at. `binding` is
 * of the connection that the joiner asks on. */
enum refusal admission_of_token(struct store *store, const struct rpc_admit *admit,
                                struct slice binding, uint64_t now_ms);

/* Why the cluster would refuse what `admit` asks, whose token is good. */
MUST_USE struct status admission_of_joiner(struct store *store, const struct rpc_admit *admit,
                                           uint64_t node_id, struct admission *out);

/* Add the reasons why the store could not be moved to the joiner. Each disk must keep twice its disk_reserve_mib, below
 * which `muster status` warns. Beyond that:
 *
 *   the joiner needs   one copy of the store, and a new log
 *   the leader needs   a sixteenth of the store, for the pieces that change during the transfer */
void admission_of_room(const struct rpc_admit *admit, const struct admission_leader *leader,
                       struct admission *admission);

struct admission_look {
    /* For the joiner and the audit. Empty if muster does not log in to its appliance. */
    struct slice words;
    /* The appliance cannot be read, and the administrator gave a reason to go on. */
    bool is_waived;
};

/* Add what the latest look at the joiner's appliance has against it. */
MUST_USE struct status admission_of_appliance(struct store *store, const struct rpc_admit *admit,
                                              struct arena *arena, struct admission *admission,
                                              struct admission_look *out);

/* As a list of struct rpc_problem, in the arena. */
void admission_problems(const struct admission *admission, struct arena *arena,
                        union list_of_rpc_problem *out);

/* The same, followed by the problems that another node found; each once. */
void admission_merge(const struct admission *own, const union list_of_rpc_problem *theirs,
                     struct arena *arena, union list_of_rpc_problem *out);

/* Answer the call with all reasons, of which there is one at least: "[registered] ... [name_exists]
 * ...", a newline, and what helps against each. The error's number is the first one's. */
void admission_refuse(const struct admission *admission, struct call *call);

/* The same as text; every set of reasons fits RPC_ERROR_SIZE_MAX. */
void admission_message(const struct admission *admission, char *out, size_t out_size);

/* For the audit log: "[name_exists] [seen_registered] the appliance esa1 is registered". Without a reason it has the
 * obstacles and their remedies, and without those it is empty. */
void admission_summary(const struct admission *admission, const struct join_obstacles *obstacles,
                       char out[RPC_TEXT_SIZE_MAX + 1]);

#endif
