/*
 * `muster triage`: from a reported mail to its campaign and its people (docs/guides/investigate-phishing.md).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "appliance_label.h"
#include "base/array.h"
#include "base/clock.h"
#include "catalogue/groups.h"
#include "cli/cli_notes.h"
#include "cli/cli_output.h"
#include "cli/cli_terms.h"
#include "cli/cmd.h"
#include "cmd_case_contain.h"
#include "cmd_records_search.h"
#include "cmd_report_affected.h"
#include "email_view.h"
#include "protocol/mail_reader.h"
#include "protocol/methods.h"

/* The tool prints so many of the campaign's messages. The campaign's search lists all. */
#define MEMBERS_SHOWN_MAX 20

struct wording {
    const char *code;
    const char *text;
};

/* A newer node may know more codes. */
static struct slice word(const struct wording *rows, struct slice code)
{
    for (; rows->code != NULL; rows++) {
        if (slice_equal(code, slice_of(rows->code))) {
            return slice_of(rows->text);
        }
    }
    return code;
}

static void print_title(struct cli *cli, struct slice title)
{
    (void)printf("%s%s%s\n", output_colour(cli, COLOUR_BOLD), output_safe(&cli->arena, title),
                 output_plain(cli));
}

/* ---- The question ---- */

/* The words of an option. False if there are too many. */
static bool split(const char *text, struct slice words[TRIAGE_FEATURES_MAX], union codec_texts *out)
{
    *out = (union codec_texts){.items = words};
    for (const char *at = text != NULL ? text : ""; *(at += strspn(at, " ")) != '\0';) {
        if (out->count == TRIAGE_FEATURES_MAX) {
            return false;
        }
        words[out->count] = (struct slice){at, strcspn(at, " ")};
        at += words[out->count++].size;
    }
    return true;
}

/* ---- The answer ---- */

static void print_contained(struct cli *cli, const struct rpc_contained *known)
{
    if (known->casebook.size == 0) {
        return;
    }
    const struct slice by = terms_on_screen("by", known->by);
    const struct coded heading = coded_make(
        &cli->arena, known->closed ? CODED_CONTAINED_IN_CLOSED(known->casebook, known->at_ms, by)
                                   : CODED_CONTAINED_IN(known->casebook, known->at_ms, by));
    print_title(cli, coded_word(&cli->arena, &heading, &cli_notes_style).what);
    (void)printf("  title    %s\n", output_safe(&cli->arena, known->title));
    for (size_t i = 0; i < known->summary.count; i++) {
        (void)printf("  %-8s %s\n", i == 0 ? "actions" : "",
                     output_safe(&cli->arena, known->summary.items[i].text));
    }
    (void)putchar('\n');
}

static void print_heading(struct cli *cli, const struct rpc_triage *triage)
{
    static const struct wording keys[] = {{"message_id", "its Message-ID"},
                                          {"mid", "its MID, sender and time"},
                                          {"subject", "its subject, recipient and day"},
                                          {0}};
    const struct rpc_triage_member *message = &triage->message;
    char time[OUTPUT_TEXT_SIZE];
    if (!triage->found) {
        print_title(cli, slice_of("Not found: the stored logs do not have this mail."));
        return;
    }
    const struct slice gateway = appliance_label(cli, message->serial);
    print_title(cli, record_text(cli, "Found by %.*s: MID %llu on %.*s, %s",
                                 SLICE_ARG(word(keys, triage->identified_by)),
                                 (unsigned long long)message->mid, SLICE_ARG(gateway),
                                 output_time(message->at_ms, time)));
}

struct feature_row {
    struct rpc_triage_feature feature; /* First. */
    struct slice verdict;
};

static struct slice verdict_of(struct cli *cli, const struct rpc_triage_feature *feature)
{
    static const struct wording reasons[] = {
        {"own", "an own address, which anybody can forge"},
        {"shared", "also in other mail of a known sender"},
        {"footer", "a page of a known sender's site"},
        {"carrier", "its link carries another; it may only redirect"},
        {"carried", "stands inside another link; it may be honest"},
        {"wider", "a wider domain, which others may share; --use adds it"},
        {"weak", "says too little alone"},
        {"unknown", "its past could not be counted"},
        {"unlogged", "may be new; the earlier logs could not show it"},
        {0}};
    char messages[OUTPUT_TEXT_SIZE];
    char requests[OUTPUT_TEXT_SIZE];
    struct slice why = word(reasons, feature->why);
    if (slice_equal(feature->why, slice_of(TRIAGE_REASON_FAMILIAR))) {
        why = record_text(cli, "seen before: %s%s earlier message%s, %s request%s",
                          feature->at_least ? "at least " : "",
                          output_count(feature->earlier_messages, messages),
                          feature->earlier_messages == 1 ? "" : "s",
                          output_count(feature->earlier_requests, requests),
                          feature->earlier_requests == 1 ? "" : "s");
    }
    const char *choice = feature->used ? "switched on; " : "switched off; ";
    return record_text(cli, "%s%.*s", feature->switched ? choice : "", SLICE_ARG(why));
}

static int print_features(struct cli *cli, const union list_of_rpc_triage_feature *features)
{
    static const struct column columns[] = {
        {"USED", "used", COLUMN_YES_NO},        {"INDICATOR", "kind", COLUMN_TEXT},
        {"VALUE", "value", COLUMN_WRAPPED},     {"MESSAGES", "messages", COLUMN_COUNT},
        {"REQUESTS", "requests", COLUMN_TALLY}, {"WHY", "verdict", COLUMN_WRAPPED},
    };
    const struct codec_field verdict = CODEC_FIELD(struct feature_row, 1, verdict, CODEC_TEXT, 0);
    struct codec_field fields[CODEC_FIELDS_MAX];
    const struct codec codec =
        output_extend(&rpc_triage_feature_codec, &verdict, 1, sizeof(struct feature_row), fields);
    struct feature_row rows[TRIAGE_FEATURES_MAX];
    for (size_t i = 0; i < features->count; i++) {
        rows[i].feature = features->items[i];
        rows[i].verdict = verdict_of(cli, &rows[i].feature);
    }
    (void)putchar('\n');
    return output_list(cli, &codec, &(struct codec_list){rows, features->count}, columns,
                       COUNT(columns), "It has nothing to search by.");
}

struct member_row {
    struct rpc_triage_member member; /* First. */
    struct slice same;
    struct slice name;
};

static int print_members(struct cli *cli, const struct rpc_triage *triage)
{
    const bool is_fitted = output_is_fitted(cli);
    const struct rpc_appliances known =
        is_fitted ? appliance_list(cli) : (struct rpc_appliances){0};
    const struct column columns[] = {
        {"TIME", "at_ms", COLUMN_AGE},
        {is_fitted ? "MESSAGE" : "MID", is_fitted ? "name" : "mid", COLUMN_WHOLE},
        {"FROM", "sender", COLUMN_ADDRESS},
        {"SUBJECT", "subject", COLUMN_TEXT},
        {"RESULT", "disposition", COLUMN_WHOLE},
        {"MATCHED BY", "same", COLUMN_TEXT},
    };
    const struct codec_field more[] = {CODEC_FIELD(struct member_row, 1, same, CODEC_TEXT, 0),
                                       CODEC_FIELD(struct member_row, 2, name, CODEC_TEXT, 0)};
    struct codec_field fields[CODEC_FIELDS_MAX];
    const struct codec codec = output_extend(&rpc_triage_member_codec, more, COUNT(more),
                                             sizeof(struct member_row), fields);
    struct member_row rows[MEMBERS_SHOWN_MAX];
    struct codec_list list = {.items = rows};
    char since[CLOCK_TEXT_SIZE];
    for (; list.count < triage->members.count && list.count < MEMBERS_SHOWN_MAX; list.count++) {
        struct member_row *row = &rows[list.count];
        row->member = triage->members.items[list.count];
        row->name =
            appliance_message_name(cli, &known, row->member.serial,
                                   record_text(cli, "%llu", (unsigned long long)row->member.mid));
        row->same = slice_of("");
        for (size_t i = 0; i < row->member.because.count; i++) {
            row->same = record_text(cli, "%.*s%s%.*s", SLICE_ARG(row->same), i > 0 ? ", " : "",
                                    SLICE_ARG(row->member.because.items[i]));
        }
    }
    (void)printf("\n%sThe campaign:%s %s since:%s\n", output_colour(cli, COLOUR_BOLD),
                 output_plain(cli), output_safe(&cli->arena, triage->search.value),
                 clock_format(triage->search.since_ms, since));
    const int exit_code = output_list(cli, &codec, &list, columns, COUNT(columns), "");
    (void)puts(triage->messages > list.count ? "... and more: that search lists all\n" : "");
    cmd_contain_print_malware(cli, stdout, triage->malware);
    return exit_code;
}

static void print_guesses(const union list_of_rpc_triage_guess *guesses)
{
    struct arena arena = {0};
    (void)fflush(stdout);
    for (size_t i = 0; i < guesses->count; i++) {
        struct coded guess;
        if (triage_guess_word(&arena, &guesses->items[i], &guess)) {
            const struct coded_words words = coded_word(&arena, &guess, &cli_notes_style);
            (void)fprintf(stderr, "guess: %.*s%s%.*s\n", SLICE_ARG(words.what),
                          words.help.size > 0 ? " " : "", SLICE_ARG(words.help));
        }
    }
    arena_release(&arena);
}

static struct rpc_affected people_of(const struct rpc_triage *triage)
{
    return (struct rpc_affected){.lists = triage->lists,
                                 .messages = triage->messages,
                                 .requests = triage->requests,
                                 .unnamed = triage->unnamed,
                                 .complete = triage->complete,
                                 .limited = triage->limited,
                                 .freshness = triage->freshness};
}

static int ask_for_rows(struct cli *cli, void *query, const struct rpc_affected_list *list,
                        struct rpc_affected *out)
{
    struct rpc_triage_query next = *(struct rpc_triage_query *)query;
    struct rpc_triage page = {0};
    next.list = list->list;
    next.after = list->next;
    const int exit_code = cli_call(cli, RPC_REPORT_TRIAGE, &next, &page);
    *out = people_of(&page);
    return exit_code;
}

static int print_triage(struct cli *cli, struct rpc_triage_query *query,
                        const struct rpc_triage *triage)
{
    const struct rpc_affected people = people_of(triage);
    int exit_code = 0;
    if (!cli->csv) {
        print_contained(cli, &triage->contained);
        print_heading(cli, triage);
        email_view_print(cli, "  ", triage);
        exit_code = print_features(cli, &triage->features);
    } else if (!triage->found) {
        (void)fputs("muster: the stored logs do not have this mail\n", stderr);
    }
    if (exit_code == 0 && triage->found && !cli->csv) {
        exit_code = print_members(cli, triage);
    }
    if (exit_code == 0 && triage->found) {
        exit_code = cmd_affected_print(cli, &people, query, ask_for_rows);
    }
    print_guesses(&triage->guesses);
    return exit_code;
}

/* ---- Containing ---- */

static int contain(struct cli *cli, const struct rpc_triage *triage)
{
    /* The node refuses this, too, but not if it has finished since the triage. */
    if (triage->freshness.reindexing) {
        return cli_explain_status(
            cli, fail(STATUS_REFUSED,
                      "known links may look new until the upgrade has ended, so nothing was done\n"
                      "Wait until older records are indexed."));
    }
    if (triage->limited) {
        return cli_explain_status(cli,
                                  fail(STATUS_REFUSED,
                                       "the campaign is not known in full, so nothing was done\n"
                                       "%s, or give a search to `muster case contain`.",
                                       triage->freshness.missing.until_ms != 0
                                           ? "Try again when the archive answers in full"
                                           : "Use fewer indicators"));
    }
    (void)fputs(cli->json ? "" : "\n", stdout);
    return cmd_contain(cli, (struct rpc_campaign_query){.search = triage->search,
                                                        .message = triage->message,
                                                        .observables = triage->observables,
                                                        .guesses = triage->guesses});
}

/* ---- The command ---- */

static int check_options(struct cli *cli)
{
    if (cli_has(cli, "--contain")) {
        return cli->csv ? cli_usage(cli, "--contain writes no CSV")
                        : cmd_contain_check_options(cli);
    }
    for (const struct cli_option *option = CLI_OPTIONS(CMD_CONTAIN_OPTIONS); option->name != NULL;
         option++) {
        if (cli_has(cli, option->name)) {
            return cli_usage(cli, "%s needs --contain", option->name);
        }
    }
    return 0;
}

/* With --contain, the one object of JSON is that of the containment. */
static int answer(struct cli *cli, struct rpc_triage_query *query)
{
    struct rpc_triage triage = {0};
    int exit_code = cli_call(cli, RPC_REPORT_TRIAGE, query, &triage);
    const bool contains = triage.found && cli_has(cli, "--contain");
    if (exit_code != 0) {
        return exit_code;
    }
    if (!cli->json) {
        exit_code = print_triage(cli, query, &triage);
    } else if (contains) {
        print_guesses(&triage.guesses);
    } else {
        (void)output_json(cli, &rpc_triage_codec, &triage, &exit_code);
    }
    if (exit_code != 0) {
        return exit_code;
    }
    if (contains) {
        return contain(cli, &triage);
    }
    if (triage.found) {
        return 0;
    }
    return triage.freshness.missing.until_ms != 0 ? CLI_EXIT_UNREACHABLE : CLI_EXIT_ERROR;
}

static int run_triage(struct cli *cli)
{
    struct slice use[TRIAGE_FEATURES_MAX];
    struct slice ignore[TRIAGE_FEATURES_MAX];
    struct rpc_triage_query query = {.list = cmd_affected_read_list(cli), .pictures = true};
    struct rpc_triage_query read = {0};
    struct buffer file = {0};
    if (!split(cli_text(cli, "--use"), use, &query.use) ||
        !split(cli_text(cli, "--ignore"), ignore, &query.ignore)) {
        return cli_usage(cli, "an email has at most %d indicators", TRIAGE_FEATURES_MAX);
    }
    if (check_options(cli) != 0 || !cli_time_ms(cli, "--since", &query.since_ms)) {
        return CLI_EXIT_USAGE;
    }
    if (cli_has(cli, "--alert") == (cli->argument_count > 0)) {
        return cli_usage(cli, "give either FILE or --alert");
    }
    if (cli->argument_count == 0) {
        return cli_listed_number(cli, cli_text(cli, "--alert"), "alert", &query.alert)
                   ? answer(cli, &query)
                   : CLI_EXIT_USAGE;
    }
    struct status status = cmd_read_input(cli->arguments[0], TRIAGE_FILE_SIZE_MAX, &file);
    if (!failed(status)) {
        status = mail_reader_read(buffer_slice(&file), &cli->arena, &read);
    }
    buffer_release(&file);
    if (failed(status)) {
        return cli_explain_status(cli, status);
    }
    query.mails = read.mails;
    return answer(cli, &query);
}

const struct cli_command triage_commands[] = {
    {
        .words = "triage",
        .arguments = {"[FILE]", 0, 1},
        .summary = "Find a reported email and its campaign: who received it, clicked and replied",
        .example = "muster triage reported.eml --contain --reason 'Payroll phishing'",
        .options = CLI_OPTIONS(
            CLI_OPTION("--alert", "ALERT", "Take the email from this alert of the mailbox"),
            CLI_OPTION("--use", "INDICATORS",
                       "Also use these indicators, each by its value or its kind"),
            CLI_OPTION("--ignore", "INDICATORS", "Do not use these indicators"),
            CLI_OPTION("--since", "TIME",
                       "When the campaign began: 2026-01-31, or 2h for two hours ago "
                       "(default: a day before the email)"),
            CMD_IN_MAILBOXES_OPTION,
            CLI_FLAG("--contain", "Then contain the campaign, after one confirmation"),
            CMD_CONTAIN_OPTIONS),
        .run = run_triage,
    },
    {0},
};
