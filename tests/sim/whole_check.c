/*
 * The rules of the design, seen from outside: by the cloud, on the way to it, and at the end.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "names.h"
#include "raft_view.h"
#include "store/command.h"
#include "store_fixture.h"
#include "whole_cases.h"

const char *whole_count_name(enum whole_count count)
{
    static const char *const names[WHOLE_COUNT_COUNT] = {
        [WHOLE_CALLS] = "calls",
        [WHOLE_UNREACHABLE] = "unreachable",
        [WHOLE_REPLIES_LOST] = "replies lost",
        [WHOLE_TWICE] = "taken twice",
        [WHOLE_LATE] = "too late",
        [WHOLE_ERRORS] = "errors",
        [WHOLE_PORTAL] = "acts in the portal",
        [WHOLE_BUNDLES] = "bundles",
        [WHOLE_SIGHTINGS] = "sightings",
        [WHOLE_REGISTRATIONS] = "registrations",
        [WHOLE_ACTIONS] = "acts of operators",
        [WHOLE_ADMISSIONS] = "admissions",
        [WHOLE_ORPHANS] = "of them too late",
        [WHOLE_ROTATIONS] = "rotations of the key",
        [WHOLE_RECORDS] = "records taken",
        [WHOLE_MERGED] = "messages merged",
        [WHOLE_THREATS] = "late verdicts",
        [WHOLE_READS] = "reads",
        [WHOLE_SWAPS] = "swaps",
        [WHOLE_UNDECIDED] = "histories undecided",
        [WHOLE_CASE_CHANGES] = "changes of cases",
        [WHOLE_CASEBOOKS] = "casebooks",
        [WHOLE_CASEBOOK_WRITES] = "writes to them",
        [WHOLE_COLLEAGUE] = "writes of a colleague",
        [WHOLE_RESPONSES] = "response actions",
        [WHOLE_DELETED] = "messages deleted",
        [WHOLE_CLOSED] = "alerts closed",
        [WHOLE_OVERTAKEN] = "commands overtaken",
    };
    return names[count];
}

/* ---- On the way out ---- */

/* An entry of the leader's own term is applied before it acts, and each term has one exporter. */
void whole_check_departure(struct site *site, const struct errand *errand)
{
    struct sim_node *node = site->node;
    struct world *world = node->world;
    if (site->lone != NULL) {
        return; /* Leads itself. */
    }
    const struct raft *raft = node->raft;
    raft_term term = raft->current_term;
    raft_index applied = raft->last_applied;
    bool in_term = raft->state == RAFT_LEADER && raft_view_term(raft, applied) == term;
    bool in_snapshot =
        raft->log.snapshot.last_index == applied && raft->log.snapshot.last_term == term;
    bool is_barred = world->options.sabotage != SABOTAGE_EXPORTERS; /* It is about two exporters. */
    if (!in_term && !in_snapshot && is_barred) {
        check_fail(world, VERDICT_RULE, "early act: node %u asks %s without a barrier of term %llu",
                   node->number, errand->path, term);
    }
    if (strncmp(errand->path, "/ctia/", 6) != 0 || term >= SIM_INDEX_MAX) {
        return;
    }
    unsigned *exporter = &world->whole->term_exporters[site->term];
    if (*exporter != 0 && *exporter != node->number + 1) {
        check_fail(world, VERDICT_RULE, "two exporters: nodes %u and %u export in term %llu",
                   *exporter - 1, node->number, term);
    }
    *exporter = node->number + 1;
}

/* ---- At the cloud ---- */

/* Two leaders may each make a module, and the later one then deletes the second. But one leader
 * must find its own module again, however many replies are lost. */
void whole_check_new_module(struct world *world, const struct module *made)
{
    for (const struct module *other = world->whole->vendor.modules; other < made; other++) {
        if (other->is_present && other->maker == made->maker && other->term == made->term) {
            check_fail(world, VERDICT_RULE, "two modules: %s is made beside %s", made->id,
                       other->id);
        }
    }
}

/* ---- When something is applied ---- */

void whole_check_leader(const struct sim_node *node)
{
    struct world *world = node->world;
    raft_term term = node->raft->current_term;
    if (raft_state(node->raft) != RAFT_LEADER || term >= SIM_INDEX_MAX) {
        return;
    }
    raft_id *leader = &world->whole->term_leaders[term];
    if (*leader != 0 && *leader != node->id) {
        check_fail(world, VERDICT_RULE, "nodes %llu and %u lead in term %llu", *leader - 1,
                   node->number, term);
    }
    *leader = node->id;
}

/* What the cluster must keep to itself is in no entry. */
static void check_secrets(struct world *world, struct slice entry)
{
    static const char *const canaries[] = {"password-", "PRIVATE KEY"};
    for (size_t i = 0; i < sizeof canaries / sizeof canaries[0]; i++) {
        if (memmem(entry.data, entry.size, canaries[i], strlen(canaries[i])) != NULL) {
            check_fail(world, VERDICT_RULE, "secret told: '%s' is in an entry", canaries[i]);
        }
    }
}

/* Who waits for the answer must not be registered, by its own account and the cloud's. Who
 * has given up may be by now, and is never made a full member. */
static void check_admission(struct world *world, const struct lone *lone)
{
    const struct vendor *vendor = &world->whole->vendor;
    struct arena arena = {0};
    struct registration_view view;
    if (failed(store_registration(lone->node.store, &arena, &view))) {
        abort();
    }
    world->whole->counts[WHOLE_ADMISSIONS]++;
    bool waits = lone->state == LONE_ASKING;
    world->whole->counts[WHOLE_ORPHANS] += !waits;
    if (waits && registration_bars_join(view.state) != REFUSAL_NONE) {
        check_fail(world, VERDICT_RULE, "registered joiner: %s is admitted while %s", lone->name,
                   registration_state_name(view.state));
    }
    for (size_t i = 0; waits && i < vendor->module_count; i++) {
        const struct module *module = &vendor->modules[i];
        if (module->is_present && strcmp(module->serial, lone->serial) == 0) {
            check_fail(world, VERDICT_RULE,
                       "registered joiner: %s is admitted, and the cloud lists it", lone->name);
        }
    }
    arena_release(&arena);
}

static void check_membership(struct world *world, const struct lone *lone)
{
    if (lone->state != LONE_JOINED) {
        check_fail(world, VERDICT_RULE,
                   "registered joiner: %s is a full member and does not know it", lone->name);
    }
}

void whole_check_applied(struct sim_node *node, struct slice entry, uint32_t refusal)
{
    struct world *world = node->world;
    struct arena arena = {0};
    struct command command;
    check_secrets(world, entry);
    world->whole->counts[WHOLE_OVERTAKEN] += refusal == REFUSAL_OVERTAKEN;
    if (refusal == REFUSAL_NONE && !failed(command_decode(entry, &arena, &command))) {
        const struct member_set *set = &command.body.member_set;
        bool admits = command.type == COMMAND_MEMBER_ADMIT;
        bool seats = command.type == COMMAND_MEMBER_SET && set->standing == STANDING_MEMBER;
        const struct lone *lone = admits ? lone_of(world, command.body.member_admit.member.node_id)
                                         : (seats ? lone_of(world, set->node_id) : NULL);
        if (lone != NULL && admits) {
            check_admission(world, lone);
        } else if (lone != NULL) {
            check_membership(world, lone);
        }
        key_check_applied(node, &command);
        deletion_note_applied(world, &command);
        alert_check_applied(node, &command);
    }
    arena_release(&arena);
}

/* ---- The end ---- */

struct store *whole_furthest(struct world *world)
{
    struct sim_node *found = NULL;
    for (unsigned i = 0; i < world->options.node_count; i++) {
        struct sim_node *node = &world->nodes[i];
        if (node->store != NULL && (found == NULL || node->applied > found->applied)) {
            found = node;
        }
    }
    return found != NULL ? found->store : NULL;
}

static bool verdicts_are_applied(const struct site *site)
{
    return site->file_verdicts_term == site->term && file_verdicts_are_idle(site->file_verdicts);
}

/* The cloud has exactly one module of the cluster, and it is as the state says. */
static bool is_registered_once(const struct vendor *vendor, const struct registration_view *view)
{
    size_t count = 0;
    bool agrees = false;
    for (size_t i = 0; i < vendor->module_count; i++) {
        const struct module *module = &vendor->modules[i];
        if (module->is_present && module->maker->lone == NULL) {
            count++;
            agrees = !module->is_disabled && slice_is(view->device_id, module->id) &&
                     slice_is(view->serial, module->serial);
        }
    }
    return view->state == REGISTRATION_REGISTERED && count == 1 && agrees;
}

bool whole_is_settled(struct world *world)
{
    struct arena arena = {0};
    struct export_view export;
    struct registration_view registration;
    const struct site *site = whole_leader(world);
    bool settled = site != NULL && feed_idle(world) && verdicts_are_applied(site) &&
                   !failed(store_export(site->node->store, &arena, &export)) &&
                   !failed(store_registration(site->node->store, &arena, &registration)) &&
                   export.pending == 0 &&
                   is_registered_once(&world->whole->vendor, &registration) &&
                   key_is_settled(world, site->node->store);
    arena_release(&arena);
    return settled &&
           (!world->options.cases || (response_is_settled(site) && case_is_settled(site)));
}

static void check_audits(struct world *world)
{
    for (unsigned i = 0; i < world->options.node_count; i++) {
        uint64_t lines;
        struct store *store = world->nodes[i].store;
        struct status status = store != NULL ? flush_and_verify_audit(store, &lines) : OK;
        if (failed(status)) {
            check_fail(world, VERDICT_RULE, "node %u: the audit chain: %s", i, status.message);
        }
    }
}

void whole_check_end(struct world *world)
{
    struct store *store = whole_furthest(world);
    if (store == NULL) {
        abort();
    }
    mail_check_end(world, store);
    check_audits(world);
    if (world->options.cases) {
        case_check_end(world);
        response_check_end(world);
    } else {
        register_check(world);
    }
    key_check_end(world);
}
