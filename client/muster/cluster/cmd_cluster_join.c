/*
 * `muster cluster init` and `join`: how a node becomes a member, also of a cluster that went on without it.
 *
 * A join may take as long as the store needs. The command stops waiting when the transfer has kept failing, or the node
 * has heard no leader, for ten minutes, or when --timeout has passed. That does not cancel the join. A young cluster
 * that still has all of its log sends the log instead of the store, and the total in the progress is then an estimate.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_cluster_join.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/secret.h"
#include "base/text.h"
#include "cli/cli_output.h"
#include "cli/cli_progress.h"
#include "cli/cmd.h"
#include "cli/status_view.h"
#include "cmd_cluster.h"
#include "protocol/methods.h"
#include "protocol/setup_messages.h"

#define JOIN_PATIENCE_MS 120000U  /* A node that restarts its consensus and finds the leader. */
#define STALL_PATIENCE_MS 600000U /* After that, either host may reboot. */
#define JOIN_LOOK_MS 1000U
#define JOIN_AGAIN                                                                                 \
    "Fix that, then run `muster cluster token create` on a member and `muster cluster join` here."
#define JOIN_STANDALONE_LOOKS 5U /* Before that, it may still be changing its standing. */

#define JOIN_UNSEEN                                                                                \
    "muster cannot see whether this appliance, or a connector program on it, is registered with "  \
    "Cisco XDR on its own. If so, deregister it there"
#define JOIN_CONFIRM                                                                               \
    "\nUnless the cluster logs in to it, " JOIN_UNSEEN                                             \
    " first: by joining you confirm that neither is."

static void print_look(struct cli *cli, const struct rpc_joined *joined)
{
    if (joined->appliance_check.size > 0) {
        (void)fprintf(stderr, "muster looked: %s.\n",
                      output_safe(&cli->arena, joined->appliance_check));
    }
}

/* Whether the node was given no appliance's serial number. */
static bool is_server(struct cli *cli)
{
    const struct slice prefix = slice_of(RPC_SERVER_SERIAL_PREFIX);
    struct rpc_members list = {0};
    struct connection_error error;
    if (failed(cli_try(cli, RPC_CLUSTER_MEMBERS, &(struct rpc_empty){0}, &list, &error))) {
        return false;
    }
    const struct rpc_member *members = list.members.items;
    for (size_t i = 0; i < list.members.count; i++) {
        if (members[i].self) {
            return slice_equal(slice_cut(members[i].serial, prefix.size), prefix);
        }
    }
    return false;
}

static int show_joined(struct cli *cli, const struct rpc_joined *joined)
{
    int exit_code = 0;
    bool refused = joined->problems.count > 0;
    if (output_json(cli, &rpc_joined_codec, joined, &exit_code)) {
        return refused ? CLI_EXIT_REFUSED : exit_code;
    }
    print_look(cli, joined);
    if (refused) {
        (void)printf("This node cannot join%s%s:\n", joined->cluster.size > 0 ? " " : "",
                     output_safe(&cli->arena, joined->cluster));
        status_view_print_problems(cli, &joined->problems);
        return CLI_EXIT_REFUSED;
    }
    if (slice_equal(joined->cloud_check, slice_of(JOIN_CLOUD_CHECK_UNREACHABLE))) {
        (void)fprintf(stderr,
                      "Cisco XDR could not be asked whether it lists this appliance, so "
                      "the appliance's own statement is used.\n"
                      "Asking needs a connection to Cisco XDR and an API client with the scope "
                      "Integration; the leader's log has the reason.\n");
    }
    if (joined->appliance_check.size == 0 && (joined->check || cli_has(cli, "--yes")) &&
        !(slice_equal(joined->cloud_check, slice_of(JOIN_CLOUD_CHECK_UNUSED)) && is_server(cli))) {
        /* Nobody was asked. */
        (void)fprintf(stderr, JOIN_UNSEEN ".\n");
    }
    if (joined->check && joined->undelivered > 0) {
        (void)fprintf(stderr,
                      "%llu of its own records were not exported: they would be set aside in %s, "
                      "or submitted to the cluster with --keep-records.\n",
                      (unsigned long long)joined->undelivered,
                      output_safe(&cli->arena, joined->saved));
    }
    if (joined->message.size > 0) {
        (void)printf("%s\n", output_safe(&cli->arena, joined->message));
    } else if (joined->check) {
        (void)printf("All checks passed: this node would join %s.\n",
                     output_safe(&cli->arena, joined->cluster));
    } else {
        (void)printf("This node is a member of %s.\n", output_safe(&cli->arena, joined->cluster));
    }
    return exit_code;
}

static void warn_of_leftovers(struct cli *cli, const struct rpc_cluster_status *status)
{
    const struct rpc_leftover *all = status->registration.leftovers.items;
    for (size_t i = 0; i < status->registration.leftovers.count; i++) {
        (void)fprintf(stderr,
                      "Warning: the %s of %s may still hold a registration that the "
                      "cluster has forgotten.\n  how to fix: see `muster status`\n",
                      output_safe(&cli->arena, all[i].through),
                      output_safe(&cli->arena, all[i].machine));
    }
}

/* What was seen of a node after its answer to the join was lost. */
struct join_watch {
    struct slice cloud_check; /* As the answer had it, if it came. */
    struct slice appliance_check;
    bool joining_seen;         /* It was admitted: if it is standalone now, that was undone. */
    struct progress progress;  /* The progress line must end before a message. */
    unsigned standalone_looks; /* In a row. */
    /* What the leader had applied when the node first called itself a member; 0 if that is not known. */
    uint64_t leader_index;
    /* With --timeout the deadline is fixed. Otherwise it moves on while the join does. */
    bool has_timeout;
    /* The problem of a transfer that keeps failing has been printed, and still stands. */
    bool is_failing;
};

/* A node that joins again replays the entries of its earlier membership, and then seems to be a member already. */
static bool has_caught_up(struct cli *cli, const struct rpc_cluster_status *own,
                          struct join_watch *watch)
{
    struct rpc_cluster_status led = {0};
    struct connection_error error;
    cli->stale = false;
    if (watch->leader_index == 0 &&
        !failed(cli_try_patiently(cli, RPC_CLUSTER_STATUS, &(struct rpc_empty){0}, &led, &error))) {
        watch->leader_index = led.freshness.index;
    }
    cli->stale = true;
    return own->freshness.index >= watch->leader_index;
}

/* Whether what the node says of itself decides the matter; `*exit_code` then. */
static bool judge_join(struct cli *cli, const struct rpc_cluster_status *status,
                       struct join_watch *watch, int *exit_code)
{
    struct rpc_joined joined = {.cluster = status->name,
                                .cloud_check = watch->cloud_check,
                                .appliance_check = watch->appliance_check};
    const bool is_member = slice_equal(status->standing, slice_of(NODE_STANDING_MEMBER));
    if (is_member && has_caught_up(cli, status, watch)) {
        progress_end(&watch->progress);
        *exit_code = show_joined(cli, &joined);
        warn_of_leftovers(cli, status);
        return true;
    }
    if (is_member || slice_equal(status->standing, slice_of(NODE_STANDING_JOINING)) ||
        slice_equal(status->standing, slice_of(NODE_STANDING_LEAVING))) {
        watch->joining_seen = true;
        watch->standalone_looks = 0;
        return false;
    }
    if (status->standing.size == 0) { /* The node cannot read its store at the moment. */
        return false;
    }
    if (watch->joining_seen) {
        progress_end(&watch->progress);
        *exit_code = cli_explain_status(
            cli,
            fail(STATUS_REFUSED,
                 "the join was undone: the leader heard nothing from this node for join_timeout_s, "
                 "or the node was removed\n"
                 "Both must reach each other's peer_address. " JOIN_AGAIN));
        return true;
    }
    if (++watch->standalone_looks < JOIN_STANDALONE_LOOKS) {
        return false;
    }
    progress_end(&watch->progress);
    *exit_code = cli_explain_status(
        cli, fail(STATUS_REFUSED,
                  "the join was interrupted, and the node is standalone; check the musterd "
                  "log\n" JOIN_AGAIN));
    return true;
}

/* The life before the join, if the node tells of it and has looked into it; false while it has not, or
 * while its records are being submitted and that is to be awaited. */
static bool judge_saved(struct cli *cli, bool keep, char last[CMD_PROGRESS_SIZE],
                        struct rpc_saved_life *out)
{
    struct rpc_saved saved = {0};
    struct rpc_empty empty = {0};
    struct connection_error error;
    *out = (struct rpc_saved_life){0};
    if (failed(cli_try(cli, RPC_NODE_SAVED_LIST, &empty, &saved, &error)) ||
        saved.lives.count == 0) {
        return true;
    }
    *out = saved.lives.items[saved.lives.count - 1];
    if (keep && slice_equal(out->state, slice_of(SAVED_STATE_SUBMITTING))) {
        cmd_progress(last, "Own records: %llu of %llu submitted ...",
                     (unsigned long long)out->given, (unsigned long long)out->undelivered);
        return false;
    }
    return !slice_equal(out->state, slice_of(SAVED_STATE_LOOKING));
}

/* What became of the records that were the node's own. */
static void tell_saved(struct cli *cli, bool keep, char last[CMD_PROGRESS_SIZE],
                       uint64_t deadline_ms)
{
    struct rpc_saved_life life;
    while (!judge_saved(cli, keep, last, &life) && clock_monotonic_ms() < deadline_ms) {
        cmd_pause(JOIN_LOOK_MS);
    }
    cmd_progress_end(last);
    unsigned long long left = life.undelivered - life.given;
    const char *folder = output_safe(&cli->arena, life.folder);
    if (slice_equal(life.state, slice_of(SAVED_STATE_SUBMITTED))) {
        (void)fprintf(stderr, "All %llu of its own unexported records are in the cluster.\n",
                      (unsigned long long)life.undelivered);
    } else if (slice_equal(life.state, slice_of(SAVED_STATE_SUBMITTING))) {
        (void)fprintf(stderr,
                      "%llu of its own records are still to be submitted; the node continues in "
                      "the background: muster node saved list\n",
                      left);
    } else if (left > 0) {
        (void)fprintf(stderr,
                      "%llu of its own records were never exported, and are not in the cluster: "
                      "they are set aside in %s.\n"
                      "  how to fix: muster node saved submit, or muster node saved delete\n",
                      left, folder);
    } else if (folder[0] != '\0') {
        (void)fprintf(stderr, "What it had as a standalone node is kept in %s.\n", folder);
    }
}

static int finish_join(struct cli *cli, char last[CMD_PROGRESS_SIZE], uint64_t deadline_ms,
                       int exit_code)
{
    if (exit_code == 0) {
        tell_saved(cli, cli_has(cli, "--keep-records"), last, deadline_ms);
    }
    return exit_code;
}

/* Print once why the transfer keeps failing. The node keeps retrying. */
static void tell_failure(struct cli *cli, const struct rpc_cluster_status *status,
                         struct join_watch *watch)
{
    const struct rpc_problem *problems = status->problems.items;
    const struct rpc_problem *failure = NULL;
    for (size_t i = 0; i < status->problems.count; i++) {
        if (slice_is(problems[i].code, "transfer_fails")) {
            failure = &problems[i];
        }
    }
    if (failure != NULL && !watch->is_failing) {
        progress_end(&watch->progress);
        (void)fprintf(stderr, "muster: warning: %s\n  how to fix: %s\n",
                      output_safe(&cli->arena, failure->what),
                      output_safe(&cli->arena, failure->remedy));
    }
    watch->is_failing = failure != NULL;
}

static const struct rpc_member *find_own_transfer(const struct rpc_cluster_status *status)
{
    const struct rpc_member *members = status->members.items;
    for (size_t i = 0; i < status->members.count; i++) {
        if (members[i].self && members[i].catching_up) {
            return &members[i];
        }
    }
    return NULL;
}

static void show_progress(struct cli *cli, const struct rpc_cluster_status *status,
                          struct join_watch *watch)
{
    const struct rpc_member *own = find_own_transfer(status);
    if (own != NULL && own->image_size > 0) {
        progress_show(&watch->progress, "State transfer",
                      (struct progress_figures){own->image_done, own->image_size, own->image_rate});
    } else if (own != NULL && !watch->is_failing) {
        cmd_progress(watch->progress.last, "The state transfer is being prepared ...");
    } else {
        cmd_progress(watch->progress.last, "This node is %s ...",
                     watch->joining_seen ? "joining" : output_safe(&cli->arena, status->standing));
    }
}

/* The daemon starts again as a member of the cluster, or went away before it could say so: look
 * what became of it. */
static int look_after_join(struct cli *cli, uint64_t deadline_ms, struct join_watch *watch)
{
    cli->stale = true; /* What this node is, it knows by itself. */
    while (clock_monotonic_ms() < deadline_ms) {
        struct rpc_cluster_status status = {0};
        struct rpc_empty empty = {0};
        struct connection_error error;
        int exit_code = 0;
        if (failed(cli_try(cli, RPC_CLUSTER_STATUS, &empty, &status, &error))) {
            cmd_progress(watch->progress.last, "Waiting for the node to restart ...");
        } else if (judge_join(cli, &status, watch, &exit_code)) {
            return finish_join(cli, watch->progress.last, deadline_ms, exit_code);
        } else {
            tell_failure(cli, &status, watch);
            show_progress(cli, &status, watch);
        }
        if (status.leader.size > 0 && !watch->is_failing && !watch->has_timeout) {
            deadline_ms = clock_monotonic_ms() + STALL_PATIENCE_MS;
        }
        cmd_pause(JOIN_LOOK_MS);
    }
    progress_end(&watch->progress);
    return cli_explain_status(cli, fail(STATUS_UNKNOWN,
                                        "the node has not confirmed its membership yet\n"
                                        "It keeps trying; `muster status` shows how far it is."));
}

static int join_with(struct cli *cli, struct slice token, bool has_timeout)
{
    struct rpc_join join = {
        .token = token,
        .check = cli_has(cli, "--check"),
        .unchecked = cli_value(cli, "--unchecked"),
        .keep_records = cli_has(cli, "--keep-records"),
    };
    struct rpc_joined joined = {0};
    struct connection_error error;
    struct join_watch watch = {.has_timeout = has_timeout};
    uint64_t deadline_ms = clock_monotonic_ms() + cli->timeout_ms;
    if (!join.check) {
        cmd_progress(watch.progress.last,
                     "Joining; this takes seconds, or minutes for a large store ...");
    }
    struct status status = cli_try(cli, RPC_CLUSTER_JOIN, &join, &joined, &error);
    if (!join.check && (status.code == STATUS_UNKNOWN || !failed(status))) {
        watch.joining_seen = !failed(status);
        watch.cloud_check = joined.cloud_check;
        watch.appliance_check = joined.appliance_check;
        return look_after_join(cli, deadline_ms, &watch);
    }
    progress_end(&watch.progress);
    return failed(status) ? cli_explain(cli, &error) : show_joined(cli, &joined);
}

/* By its own word: a member, or one that was removed. */
static bool is_in_cluster(struct cli *cli)
{
    struct rpc_node_status node = {0};
    struct rpc_empty empty = {0};
    struct connection_error error;
    return !failed(cli_try(cli, RPC_NODE_STATUS, &empty, &node, &error)) &&
           (slice_equal(node.standing, slice_of(NODE_STANDING_MEMBER)) ||
            slice_equal(node.standing, slice_of(NODE_STANDING_REMOVED)));
}

static bool has_leader(struct cli *cli)
{
    struct rpc_cluster_status cluster = {0};
    struct connection_error error;
    const bool was_stale = cli->stale;
    cli->stale = true;
    const struct status status =
        cli_try(cli, RPC_CLUSTER_STATUS, &(struct rpc_empty){0}, &cluster, &error);
    cli->stale = was_stale;
    return !failed(status) && cluster.leader.size > 0;
}

struct status cmd_join_check_member(struct cli *cli, struct slice token, struct rpc_joined *out,
                                    struct connection_error *error)
{
    const struct rpc_join join = {
        .token = token, .check = true, .unchecked = cli_value(cli, "--unchecked")};
    struct rpc_node_status node = {0};
    *out = (struct rpc_joined){0};
    struct status status = cli_try(cli, RPC_NODE_STATUS, &(struct rpc_empty){0}, &node, error);
    if (failed(status) || node.suspended || node.clock_ms == 0) {
        return status;
    }
    status = cli_try(cli, RPC_CLUSTER_JOIN, &join, out, error);
    if (!failed(status) && out->problems.count > 0) { /* The first is that it is a member. */
        out->problems.items = out->problems.items + 1;
        out->problems.count--;
    }
    return status;
}

/*
 * A member that its cluster has removed, or that was left behind when the cluster was recovered or restored, gives
 * that life up before it joins. `*exit_code` is 0 to go on; of any other node the join itself says why not. Not
 * from afar: a node that stands alone has another CA and would not know its caller.
 */
static bool give_up_old_life(struct cli *cli, struct slice token, int *exit_code)
{
    struct rpc_reset reset = {.check = true, .token = token};
    struct rpc_discarded discarded = {0};
    struct rpc_joined checked;
    struct connection_error error;
    if (cli->connect.address != NULL || !is_in_cluster(cli)) {
        return false;
    }
    /* The check of a reset can stop a leaderless node, so there the token is checked first. */
    const bool is_led = has_leader(cli);
    if (is_led && failed(cli_try(cli, RPC_CLUSTER_RESET, &reset, &discarded, &error))) {
        return false;
    }
    if (failed(cmd_join_check_member(cli, token, &checked, &error))) {
        *exit_code = cli_explain(cli, &error);
        return true;
    }
    if (!is_led && failed(cli_try(cli, RPC_CLUSTER_RESET, &reset, &discarded, &error))) {
        return false;
    }
    if (checked.problems.count > 0) {
        *exit_code = show_joined(cli, &checked);
        return true;
    }
    cmd_print_discarded(cli, &discarded);
    if (cli_has(cli, "--check")) {
        (void)fprintf(stderr, "Nothing was changed. `muster cluster join` resets this node, and "
                              "then asks the cluster.\n");
        return true;
    }
    if (!cli_confirm(cli, exit_code,
                     "This node will delete that data and join the cluster again." JOIN_CONFIRM)) {
        return true;
    }
    reset.check = false;
    *exit_code = cli_call(cli, RPC_CLUSTER_RESET, &reset, &discarded);
    if (*exit_code == 0) {
        cmd_await_return(cli);
    }
    return true;
}

int cmd_join(struct cli *cli, struct slice token)
{
    int exit_code = 0;
    const bool has_timeout = cli->timeout_ms != 0;
    cli->timeout_ms = has_timeout ? cli->timeout_ms : JOIN_PATIENCE_MS;
    bool old = give_up_old_life(cli, token, &exit_code);
    if (old && (exit_code != 0 || cli_has(cli, "--check"))) {
        return exit_code;
    }
    bool confirmed =
        old || cli_has(cli, "--check") ||
        cli_confirm(cli, &exit_code,
                    "This node will join the cluster that created the token: its own records and "
                    "API clients are set aside, and the cluster's take their place.%s" JOIN_CONFIRM,
                    cli_has(cli, "--keep-records")
                        ? " Records that were not exported are submitted to the cluster."
                        : "");
    return confirmed ? join_with(cli, token, has_timeout) : exit_code;
}

static int run_cluster_join(struct cli *cli)
{
    struct secret token = {0};
    struct join_token parsed;
    int exit_code = 0;
    if (!cli_secret(cli, "--token-file", "Join token", &token, &exit_code)) {
        return exit_code;
    }
    /* A mistyped token is told from a refused one without asking anybody. */
    struct status status = join_token_parse(secret_slice(&token), &parsed);
    secret_wipe(&parsed, sizeof(parsed));
    exit_code =
        failed(status) ? cli_explain_status(cli, status) : cmd_join(cli, secret_slice(&token));
    secret_release(&token);
    return exit_code;
}

static int run_cluster_init(struct cli *cli)
{
    struct rpc_cluster_init init = {.name = cli_argument(cli, 0)};
    return cli_call(cli, RPC_CLUSTER_INIT, &init, NULL);
}

const struct cli_command join_commands[] = {
    {
        .words = "cluster init",
        .arguments = {"NAME", 1, 1},
        .summary = "Create a cluster with this node as its first member",
        .example = "muster cluster init office",
        .run = run_cluster_init,
    },
    {
        .words = "cluster join",
        .secret = "a join token",
        .summary = "Join the cluster that created the token",
        .example = "muster cluster join --token-file /root/token --check\n"
                   "muster cluster join --token-file /root/token --keep-records",
        .options = CLI_OPTIONS(
            CLI_OPTION("--token-file", "FILE",
                       "Read the token from FILE, or from stdin if it is -"),
            CLI_OPTION_YES, CLI_OPTION_CHECK,
            CLI_FLAG("--keep-records", "Submit this node's own unexported records to the cluster"),
            CLI_OPTION("--unchecked", "REASON",
                       "Join even if muster cannot read the appliance; the reason is audited")),
        .run = run_cluster_join,
    },
    {0},
};
