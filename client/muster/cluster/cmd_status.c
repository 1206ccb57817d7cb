/*
 * `muster cluster status`: everything an operator asks first, on one page.
 *
 *     cluster       mail-eu (3 members), answered by esa1
 *     leader        esa2, term 7
 *     quorum        yes, tolerates 1 failure (3 voters)
 *     registration  registered with AMERICAS as esa1, since 2026-11-22 09:01:12
 *     export        waiting for data, by esa2; 1,234 produced = 1,200 exported + 34 pending ...
 *     storage       12.1 MiB of 1.0 GiB, log 3.0 MiB
 *     catching up   esa3, 412.0 MiB of 1.0 GiB (40 %), 31.9 MiB/s, 20 s left
 *
 *     NAME  ROLE     STATE      LAG  VERSION  LAST CONTACT  ADDRESS
 *     esa1  voter    connected    0  0.1.0    ...
 *
 *     Problems
 *     ! FAILURE: esa3 was not heard for 3 min
 *       Check its power and its network; ...
 *     ! warning: the last snapshot is 3 days old
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/array.h"
#include "base/text.h"
#include "cli/cli_output.h"
#include "cli/cli_progress.h"
#include "cli/cli_wrap.h"
#include "cli/cmd.h"
#include "cli/status_view.h"
#include "cloud/cloud_lines.h"
#include "protocol/methods.h"
#include "protocol/retention_messages.h"
#include "site/cmd_retention.h"

static void print_title(struct cli *cli, const char *title)
{
    (void)printf("%s%-*s%s", output_colour(cli, COLOUR_FAINT), STATUS_VIEW_TITLE_WIDTH, title,
                 output_plain(cli));
}

/* ---- Who ---- */

static void print_cluster(struct cli *cli, const struct rpc_cluster_status *status)
{
    char room[OUTPUT_TEXT_SIZE];
    print_title(cli, "cluster");
    if (slice_is(status->standing, NODE_STANDING_STANDALONE)) {
        (void)printf("none: this node is standalone");
    } else if (status->name.size == 0) {
        (void)printf("none yet");
    } else {
        output_print_coloured(cli, COLOUR_BOLD, status->name);
        size_t count = status_view_count_members(&status->members);
        (void)printf(", %zu member%s", count, count == 1 ? "" : "s");
    }
    (void)printf("; answered by %s", output_safe(&cli->arena, status->node_name));
    if (!slice_is(status->standing, NODE_STANDING_STANDALONE) &&
        !slice_is(status->standing, NODE_STANDING_MEMBER)) {
        (void)printf(", which is ");
        output_print_coloured(cli, COLOUR_WARN, status->standing);
    }
    if (status->freshness.stale) {
        bool heard = status->freshness.age_ms != UINT64_MAX;
        (void)printf("; %s%s%s%s%s", output_colour(cli, COLOUR_WARN),
                     heard ? "as of " : "no contact with a leader",
                     heard ? output_span(status->freshness.age_ms, room) : "", heard ? " ago" : "",
                     output_plain(cli));
    }
    (void)printf("\n");
}

static void print_leader(struct cli *cli, const struct rpc_cluster_status *status)
{
    print_title(cli, "leader");
    if (status->leader.size == 0) {
        (void)printf("%snone%s, term %llu\n", output_colour(cli, COLOUR_BAD), output_plain(cli),
                     (unsigned long long)status->term);
    } else {
        output_print_coloured(cli, COLOUR_BOLD, status->leader);
        (void)printf(", term %llu\n", (unsigned long long)status->term);
    }
}

/* "configured for 5 voters" while they are being made as many, or cannot be. */
static void print_voters_wanted(const struct rpc_cluster_status *status, size_t voters)
{
    if (status->voters != 0 && voters != status->voters &&
        status_view_count_members(&status->members) > voters) {
        (void)printf("; configured for %llu voter%s", (unsigned long long)status->voters,
                     status->voters == 1 ? "" : "s");
    }
    (void)printf("\n");
}

static void print_quorum(struct cli *cli, const struct rpc_cluster_status *status)
{
    size_t voters = 0;
    for (size_t i = 0; i < status->members.count; i++) {
        voters += slice_is(status->members.items[i].role, RAFT_ROLE_VOTER);
    }
    print_title(cli, "quorum");
    if (!status->quorum) {
        (void)printf("%sno%s: reads are stale, changes are refused", output_colour(cli, COLOUR_BAD),
                     output_plain(cli));
    } else if (slice_is(status->not_storing, NOT_STORING_DISK)) {
        (void)printf("%syes, but nothing can be written%s (%zu voter%s)",
                     output_colour(cli, COLOUR_BAD), output_plain(cli), voters,
                     voters == 1 ? "" : "s");
    } else if (!status_view_is_from_leader(status)) {
        (void)printf("%syes%s (%zu voters); ask the leader for the failure tolerance",
                     output_colour(cli, COLOUR_GOOD), output_plain(cli), voters);
    } else if (status->can_lose == 0) {
        (void)printf("%syes, no redundancy%s (%zu voter%s)",
                     output_colour(cli, voters > 2 ? COLOUR_WARN : COLOUR_NONE), output_plain(cli),
                     voters, voters == 1 ? "" : "s");
    } else {
        (void)printf("%syes%s, tolerates %llu failure%s (%zu voters)",
                     output_colour(cli, COLOUR_GOOD), output_plain(cli),
                     (unsigned long long)status->can_lose, status->can_lose == 1 ? "" : "s",
                     voters);
    }
    print_voters_wanted(status, voters);
}

/* ---- Members ---- */

struct member_row {
    struct slice name;
    struct slice role;
    struct slice state;
    uint64_t lag;
    struct slice version;
    struct slice heard;
    struct slice address;
};

static const struct codec_field member_row_fields[] = {
    CODEC_FIELD(struct member_row, 1, name, CODEC_TEXT, 0),
    CODEC_FIELD(struct member_row, 2, role, CODEC_TEXT, 0),
    CODEC_FIELD(struct member_row, 3, state, CODEC_TEXT, 0),
    CODEC_FIELD(struct member_row, 4, lag, CODEC_U64, 0),
    CODEC_FIELD(struct member_row, 5, version, CODEC_TEXT, 0),
    CODEC_FIELD(struct member_row, 6, heard, CODEC_TEXT, 0),
    CODEC_FIELD(struct member_row, 7, address, CODEC_TEXT, 0),
};
static const struct codec member_row_codec =
    CODEC(struct member_row, "member_row", member_row_fields);

static struct slice member_state(const struct rpc_member *member, bool by_leader)
{
    if (!slice_is(member->standing, NODE_STANDING_MEMBER) &&
        !slice_is(member->standing, NODE_STANDING_STANDALONE)) {
        return member->standing;
    }
    if (member->leader) {
        return slice_of("leader");
    }
    if (member->self) {
        return slice_of("connected");
    }
    if (!by_leader) {
        return slice_of("unknown");
    }
    return slice_of(member->connected ? "connected" : "UNREACHABLE");
}

static void fill_member_row(struct cli *cli, const struct rpc_member *member, bool by_leader,
                            struct member_row *row)
{
    char heard[OUTPUT_TEXT_SIZE] = "";
    if (by_leader && !member->self) {
        (void)output_span(member->heard_ms_ago, heard);
    }
    *row = (struct member_row){
        .name = member->name,
        .role = member->role,
        .state = member_state(member, by_leader),
        .lag = !member->self && by_leader && member->heard_ms_ago == UINT64_MAX ? UINT64_MAX
                                                                                : member->lag,
        .version = member->version,
        .heard = arena_copy(&cli->arena, slice_of(heard)),
        .address = member->rpc_address,
    };
}

static int print_members(struct cli *cli, const union list_of_rpc_member *list, bool by_leader)
{
    static const struct column columns[] = {
        {"NAME", "name", COLUMN_TEXT},        {"ROLE", "role", COLUMN_TEXT},
        {"STATE", "state", COLUMN_TEXT},      {"LAG", "lag", COLUMN_COUNT},
        {"VERSION", "version", COLUMN_SPARE}, {"LAST CONTACT", "heard", COLUMN_SPARE},
        {"ADDRESS", "address", COLUMN_SPARE},
    };
    struct member_row *rows = arena_alloc(&cli->arena, list->count, sizeof(*rows));
    struct codec_list shown = {.items = rows};
    const struct rpc_member *members = list->items;
    for (size_t i = 0; i < list->count; i++) {
        if (!status_view_is_removed(&members[i]) || members[i].self) {
            fill_member_row(cli, &members[i], by_leader, &rows[shown.count++]);
        }
    }
    return output_list(cli, &member_row_codec, &shown, columns, COUNT(columns),
                       "There are no members.");
}

/* ---- Problems ---- */

/* The exit code for a monitor, which is that of `muster doctor`. */
static int judge(struct cli *cli, const struct rpc_cluster_status *status)
{
    const union list_of_rpc_problem problems = status_view_problems(cli, status);
    bool has_failure = !status->quorum || status_view_is_suspended(status);
    for (size_t i = 0; i < problems.count; i++) {
        has_failure = has_failure || problems.items[i].severe;
    }
    if (has_failure) {
        return CLI_EXIT_ERROR;
    }
    return problems.count > 0 ? CLI_EXIT_WARNING : 0;
}

/* ---- Catching up ---- */

static void print_catching_up(struct cli *cli, const union list_of_rpc_member *list)
{
    for (size_t i = 0; i < list->count; i++) {
        const struct rpc_member *member = &list->items[i];
        const struct progress_figures figures = {member->image_done, member->image_size,
                                                 member->image_rate};
        char text[CMD_PROGRESS_SIZE];
        if (member->catching_up) {
            print_title(cli, "catching up");
            (void)printf("%s, %s\n", output_safe(&cli->arena, member->name),
                         member->image_size == 0 ? "the state transfer is being prepared"
                                                 : progress_text(figures, text));
        }
    }
}

/* ---- The page ---- */

static void print_storage(struct cli *cli, const struct rpc_cluster_status *status)
{
    char used[OUTPUT_TEXT_SIZE];
    char most[OUTPUT_TEXT_SIZE];
    char log[OUTPUT_TEXT_SIZE];
    print_title(cli, "storage");
    (void)printf("%s of %s", output_size(status->store_used, used),
                 output_size(status->store_max, most));
    if (!status_view_is_suspended(status)) {
        (void)printf(", log %s", output_size(status->log_size, log));
    }
    (void)printf("\n");
}

/* From the node's own copy, so that it needs no quorum. */
static void print_retention(struct cli *cli)
{
    struct rpc_retention retention = {0};
    struct connection_error error;
    const bool stale = cli->stale;
    cli->stale = true;
    if (!failed(cli_try(cli, RPC_RETENTION_STATUS, &(struct rpc_empty){0}, &retention, &error))) {
        print_title(cli, "retention");
        cmd_print_retention_line(cli, &retention);
    }
    cli->stale = stale;
}

static void print_backup_line(struct cli *cli, const struct rpc_backup *backup)
{
    static const char *const keys[][2] = {
        {"lasting", "recovery key saved"},
        {"temporary", "recovery key saved, but not a lasting one"},
        {"outdated", "the saved recovery key is outdated"},
        {"none", "no recovery key saved"},
    };
    char ago[OUTPUT_TEXT_SIZE];
    const bool is_good = slice_equal(backup->state, slice_of(BACKUP_AGE_RECENT)) &&
                         slice_equal(backup->key, slice_of(SAVED_KEY_LASTING));
    (void)printf("%s", output_colour(cli, is_good ? COLOUR_NONE : COLOUR_WARN));
    if (backup->saved_at_ms != 0) {
        (void)printf("saved %s on %s", output_ago(backup->saved_at_ms, ago),
                     backup->node.size > 0 ? output_safe(&cli->arena, backup->node)
                                           : "a former member");
    } else {
        (void)printf(backup->state.size > 0 ? "no backup recorded"
                                            : "not recorded during the upgrade");
    }
    if (backup->copied_at_ms != 0) {
        (void)printf("; the copy on %s is from %s", output_safe(&cli->arena, backup->copied_to),
                     output_ago(backup->copied_at_ms, ago));
    }
    for (size_t i = 0; i < COUNT(keys); i++) {
        if (slice_equal(backup->key, slice_of(keys[i][0]))) {
            (void)printf("; %s", keys[i][1]);
        }
    }
    (void)printf("%s\n", output_plain(cli));
}

static void print_alerts_line(struct cli *cli, const struct rpc_cluster_status *status)
{
    const unsigned long long count = status->open_alerts;
    if (count > 0) {
        (void)printf("\n%s%llu alert%s open%s: muster alert list\n",
                     output_colour(cli, COLOUR_WARN), count, count == 1 ? " is" : "s are",
                     output_plain(cli));
    }
}

/* Where nothing was ever exported, nothing is pending or discarded in any sense that concerns the reader. */
static void print_export(struct cli *cli, const struct rpc_export *export, bool is_page)
{
    if (slice_is(export->enabled, EXPORT_ENABLED_NO) &&
        export->delivered + export->dead_lettered == 0) {
        (void)printf("not enabled\n");
    } else {
        cloud_lines_export(cli, export, is_page);
    }
}

static void print_facts(struct cli *cli, const struct rpc_cluster_status *status)
{
    print_cluster(cli, status);
    /* Until a joining node has the cluster's state, its other facts would be those of an empty store. */
    if (slice_is(status->standing, NODE_STANDING_JOINING) && status->name.size == 0) {
        print_storage(cli, status);
        print_catching_up(cli, &status->members);
        return;
    }
    if (!status_view_is_suspended(status)) {
        print_leader(cli, status);
        print_quorum(cli, status);
    }
    print_title(cli, "registration");
    cloud_lines_registration(cli, &status->registration);
    print_title(cli, "export");
    print_export(cli, &status->export, true);
    if (status->export.sends.size > 0) {
        print_title(cli, "to Cisco XDR");
        (void)printf("%s\n", output_safe(&cli->arena, cloud_lines_sent(cli, &status->export)));
    }
    print_storage(cli, status);
    if (status_view_is_suspended(status)) {
        return;
    }
    print_retention(cli);
    if (status->backup.key.size > 0) {
        print_title(cli, "backup");
        print_backup_line(cli, &status->backup);
    }
    if (status->m365_not_after_ms != 0) {
        char until[OUTPUT_TEXT_SIZE];
        print_title(cli, "m365");
        (void)printf("connected, with a certificate until %s\n",
                     output_time(status->m365_not_after_ms, until));
    }
    print_catching_up(cli, &status->members);
}

static int print_state(struct cli *cli, const struct rpc_cluster_status *status)
{
    struct cli_wrap wrap;
    cli_wrap_begin(cli, &wrap);
    print_facts(cli, status);
    cli_wrap_end(&wrap, STATUS_VIEW_TITLE_WIDTH);
    if (status_view_is_suspended(status)) {
        return 0;
    }
    (void)printf("\n");
    return print_members(cli, &status->members, status_view_is_from_leader(status));
}

static int show_status(struct cli *cli, const void *result, bool compact)
{
    const struct rpc_cluster_status *status = result;
    const union list_of_rpc_problem problems = status_view_problems(cli, status);
    if (status_view_is_suspended(status)) {
        struct cli_wrap wrap;
        cli_wrap_begin(cli, &wrap);
        (void)printf("%s is suspended%s, so it does not know the cluster's current status\n",
                     output_safe(&cli->arena, status->node_name),
                     status_view_has_state(status) ? "" : " and cannot read its data");
        cli_wrap_end(&wrap, 0);
    } else if (compact) {
        (void)printf("leader %s, term %llu, quorum %s, %zu problem%s; registration %s; export ",
                     status->leader.size > 0 ? output_safe(&cli->arena, status->leader) : "none",
                     (unsigned long long)status->term, status->quorum ? "yes" : "no",
                     problems.count, problems.count == 1 ? "" : "s",
                     output_safe(&cli->arena, status->registration.state));
        print_export(cli, &status->export, false);
    }
    if (compact) {
        return 0;
    }
    int exit_code = status_view_has_state(status) ? print_state(cli, status) : 0;
    print_alerts_line(cli, status);
    if (problems.count > 0) {
        (void)printf("\n%sProblems%s\n", output_colour(cli, COLOUR_BOLD), output_plain(cli));
        status_view_print_by_severity(cli, &problems);
    }
    return exit_code;
}

/* Where no leader answers, the node's own view says why. The exit code is that of the failure. */
static int read_status(struct cli *cli, struct rpc_cluster_status *status)
{
    struct rpc_empty empty = {0};
    struct connection_error error;
    if (cli->json || cli->stale || cli_has(cli, "--watch")) {
        return cmd_read(cli, RPC_CLUSTER_STATUS, status, show_status);
    }
    if (!failed(cli_try_patiently(cli, RPC_CLUSTER_STATUS, &empty, status, &error))) {
        return show_status(cli, status, false);
    }
    int exit_code = cli_explain(cli, &error);
    cli->stale = true;
    if (!failed(cli_try(cli, RPC_CLUSTER_STATUS, &empty, status, &error))) {
        (void)fflush(stderr);
        (void)show_status(cli, status, false);
    }
    return exit_code;
}

static int run_cluster_status(struct cli *cli)
{
    struct rpc_cluster_status status = {0};
    if (cli_has(cli, "--exit-code") && cli_has(cli, "--watch")) {
        return cli_usage(cli, "--watch does not end, so it takes no --exit-code");
    }
    const int exit_code = read_status(cli, &status);
    return exit_code == 0 && cli_has(cli, "--exit-code") ? judge(cli, &status) : exit_code;
}

static const char status_summary[] =
    "Show leader, members, registration, export, and problems with their remedies";

const struct cli_command status_commands[] = {
    {
        .words = "status",
        .summary = status_summary,
        .example = "muster status --watch\n"
                   "muster status --exit-code",
        .options = CLI_OPTIONS(
            CLI_OPTION_WATCH,
            CLI_FLAG("--exit-code",
                     "For a monitor: a failure is never exit code 0, and a warning is 7")),
        .run = run_cluster_status,
    },
    {
        .words = "cluster status",
        .is_hidden = true,
        .summary = status_summary,
        .example = "muster cluster status --stale",
        .options = CLI_OPTIONS(
            CLI_OPTION_WATCH,
            CLI_FLAG("--exit-code",
                     "For a monitor: a failure is never exit code 0, and a warning is 7")),
        .run = run_cluster_status,
    },
    {0},
};
