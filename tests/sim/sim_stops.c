/*
 * Stops: what befalls the members of a healthy cluster when some of its machines are switched off.
 *
 * All the other weather ends with everybody up again, and then every cluster recovers, even one that
 * had given the votes to the wrong nodes. So after it, a few times, with all at rest: somebody hangs
 * for a while, the voters are to be more or fewer, and as many machines as the voters bear are stopped
 * one after the other, the leader first of all. Who hung goes on, who was stopped stays off, and writes must
 * be accepted again soon: a majority of the voters of before lives, and can reach each other.
 *
 * Out of this are two moments that no order of steps makes safe (membership_decide.h): fewer than
 * three voters, and a second failure between the two steps by which a dead voter is replaced. That is
 * why whoever hangs for so long that it counts as dead is joined by a stop in good order only.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "sim.h"

#include <stdlib.h>

#include "cluster/membership_decide.h"
#include "raft_view.h"

#define EPISODES 6U
#define EPISODES_WHOLE 2U         /* Whole nodes take their time. */
#define WRITES_AFTER_TIMEOUTS 30U /* Election time-outs until a write must be accepted. */

static uint64_t timeouts(const struct world *world, unsigned tenths)
{
    return (uint64_t)node_election_ms(world) * tenths / 10;
}

static void run_for(struct world *world, uint64_t time_ms)
{
    uint64_t until_ms = world->now_ms + time_ms;
    while (world->now_ms < until_ms) {
        uint64_t next_ms = world->now_ms + timeouts(world, 1);
        world_run_until(world, next_ms < until_ms ? next_ms : until_ms);
        (void)roles_step(world);
    }
}

/* As musterd at SIGTERM: a leader sees to it that the others can do without it, lets one of them lead,
 * and still answers them for a moment. */
static void stop_in_order(struct world *world, struct sim_node *node)
{
    const uint64_t since_ms = world->now_ms;
    world_say(world, "node %u is to stop", node->number);
    world->roles.stopping = node;
    while (node_leads(node) &&
           world->now_ms - since_ms < membership_stop_limit_ms(raft_view_voters(node->raft)) &&
           !roles_may_stop(node)) {
        run_for(world, timeouts(world, 1));
    }
    uint64_t given_up_ms = world->now_ms + timeouts(world, 10);
    if (node_leads(node) && roles_hand_over(node)) {
        while (node_leads(node) && world->now_ms < given_up_ms) {
            world_run_until(world, world->now_ms + 1);
        }
    }
    run_for(world, world_between(world, 0, (unsigned)timeouts(world, 5)));
    world->roles.stopping = NULL;
    if (node->alive) {
        node_stop(node);
    }
}

static struct sim_node *leader_of(struct world *world)
{
    struct sim_node *leader = NULL;
    for (unsigned i = 0; i < world->options.node_count; i++) {
        struct sim_node *node = &world->nodes[i];
        if (node_leads(node) &&
            (leader == NULL || node->raft->current_term > leader->raft->current_term)) {
            leader = node;
        }
    }
    return leader;
}

static struct sim_node *any_running(struct world *world)
{
    struct sim_node *node;
    do {
        node = &world->nodes[world_between(world, 0, world->options.node_count - 1)];
    } while (!node->alive || node->paused);
    return node;
}

static void stop_one(struct world *world, bool in_order)
{
    struct sim_node *leader = leader_of(world);
    struct sim_node *node =
        leader != NULL && (in_order || world_chance(world, 70)) ? leader : any_running(world);
    if (in_order || world_chance(world, 60)) {
        stop_in_order(world, node);
    } else {
        node_kill(node);
    }
}

/* Of those who lead now: do they take a write? */
static bool takes_writes(struct world *world)
{
    size_t answered = world->acknowledged_count;
    uint64_t until_ms = world->now_ms + timeouts(world, 10 * WRITES_AFTER_TIMEOUTS);
    while (world->now_ms < until_ms && world->acknowledged_count == answered) {
        sim_propose(world);
        run_for(world, timeouts(world, 2));
    }
    return world->acknowledged_count > answered;
}

static unsigned count_running(const struct world *world)
{
    unsigned count = 0;
    for (unsigned i = 0; i < world->options.node_count; i++) {
        count += world->nodes[i].alive;
    }
    return count;
}

/* Any running node, but seldom the leader. */
static struct sim_node *pick_hung(struct world *world, const struct sim_node *leader)
{
    struct sim_node *hung;
    do {
        hung = any_running(world);
    } while (hung == leader && world_chance(world, 80));
    return hung;
}

static void episode(struct world *world)
{
    const struct sim_node *leader = leader_of(world);
    unsigned voters = leader == NULL ? 0 : raft_view_voters(leader->raft);
    if (voters < 3 || world->roles.voters < 3) {
        return;
    }
    struct sim_node *hung = pick_hung(world, leader);
    bool is_long = world_chance(world, 30);
    uint64_t hangs_ms =
        timeouts(world, is_long ? world_between(world, 80, 130) : world_between(world, 1, 25));
    world_say(world, "node %u hangs for %llu ms", hung->number, (unsigned long long)hangs_ms);
    world->troubles[TROUBLE_PAUSE]++;
    hung->paused = true;
    if (!is_long && world_chance(world, 40)) {
        roles_change_voters(world, 3);
    }
    run_for(world, hangs_ms);
    voters = world->roles.voters < voters ? (unsigned)world->roles.voters : voters;
    for (unsigned stops = is_long ? 1 : (voters - 1) / 2; stops > 0; stops--) {
        stop_one(world, is_long);
        if (hung->paused && world_chance(world, 70)) {
            world_unpause(world, hung->number);
        }
        run_for(world, world_between(world, 0, (unsigned)timeouts(world, 20)));
    }
    world_unpause(world, hung->number);
    if (!takes_writes(world)) {
        check_fail(world, VERDICT_RULE, "no write is accepted, though %u of %u nodes run",
                   count_running(world), world->options.node_count);
    }
}

void stops_run(struct world *world)
{
    unsigned episodes = world->whole != NULL ? EPISODES_WHOLE : EPISODES;
    for (unsigned i = 0; i < episodes && world->verdict == VERDICT_GOOD; i++) {
        if (sim_settle(world)) {
            episode(world);
        }
    }
    (void)sim_settle(world);
}
