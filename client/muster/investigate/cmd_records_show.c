/*
 * `muster records show`: all that became of one message, or all that is known of one web request.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "appliance_label.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/text.h"
#include "cli/cli_notes.h"
#include "cli/cli_output.h"
#include "cli/cli_terms.h"
#include "cli/cmd.h"
#include "cmd_records_search.h"
#include "protocol/answer_words.h"
#include "protocol/methods.h"
#include "protocol/record_outcome.h"
#include "protocol/record_route.h"
#include "protocol/record_tls.h"
#include "protocol/table_rows.h"
#include "result_text.h"

/* Something that happened to one of the messages. */
struct step {
    uint64_t at_ms;
    struct slice mid;
    struct slice who;
    struct slice what;
    struct slice why;
};

static const struct codec_field step_fields[] = {
    CODEC_FIELD(struct step, 1, at_ms, CODEC_U64, 0),
    CODEC_FIELD(struct step, 2, mid, CODEC_TEXT, 0),
    CODEC_FIELD(struct step, 3, who, CODEC_TEXT, 0),
    CODEC_FIELD(struct step, 4, what, CODEC_TEXT, 0),
    CODEC_FIELD(struct step, 5, why, CODEC_TEXT, 0),
};
static const struct codec step_codec = CODEC(struct step, "step", step_fields);

/* "split into 4712" */
static struct slice what_of(struct cli *cli, const struct rpc_step *step)
{
    if (step->mid == 0) {
        return slice_is(step->what, "moved") ? step->note.text : table_outcome_text(step->what);
    }
    const struct slice text =
        record_text(cli, "%.*s %llu%s%.*s", SLICE_ARG(step->what), (unsigned long long)step->mid,
                    step->serial.size > 0 ? " on " : "", SLICE_ARG(step->serial));
    char *blank = memchr((void *)(uintptr_t)text.data, '_', step->what.size);
    if (blank != NULL) {
        *blank = ' ';
    }
    return text;
}

static struct slice join(struct cli *cli, struct slice left, const char *between,
                         struct slice right)
{
    if (left.size == 0 || right.size == 0) {
        return left.size == 0 ? right : left;
    }
    return record_text(cli, "%.*s%s%.*s", SLICE_ARG(left), between, SLICE_ARG(right));
}

static struct slice tls_of(struct cli *cli, const struct rpc_step *step)
{
    struct slice text = {0};
    for (size_t i = 0; i < step->tls.count; i++) {
        struct slice name = step->tls.items[i];
        if (slice_is(name, MESSAGE_WITHOUT_TLS)) {
            name = slice_of("no TLS");
        } else if (slice_is(name, RECORD_TLS_NOT_LOGGED)) {
            name = slice_of("TLS not logged");
        }
        text = join(cli, text, " or ", name);
    }
    return text;
}

static struct slice why_of(struct cli *cli, const struct rpc_step *step)
{
    const bool is_arrival = slice_is(step->what, "began") || slice_is(step->what, "seen");
    struct slice why = join(cli, step->peer, ": ", step->response);
    const struct slice tls = cli->terminal && !cli->csv ? tls_of(cli, step) : slice_of("");
    if (step->note.text.size > 0 && !slice_is(step->what, "moved")) {
        return step->note.text;
    }
    if (step->peer.size > 0 && step->response.size == 0) {
        why = join(cli, slice_of(is_arrival ? "from" : "to"), " ", why);
    }
    return is_arrival || tls.size == 0
               ? join(cli, why, ", ", tls)
               : join(cli, why, " ", record_text(cli, "(%.*s)", SLICE_ARG(tls)));
}

/* By time, and those without one last. What happened at once stays as it is. */
static int compare_steps(const void *left, const void *right)
{
    const struct step *l = left;
    const struct step *r = right;
    if (l->at_ms != r->at_ms) {
        return l->at_ms - 1 < r->at_ms - 1 ? -1 : 1;
    }
    return l < r ? -1 : l > r;
}

static int show_steps(struct cli *cli, const struct rpc_record *rows, size_t count)
{
    static const struct column columns[] = {
        {"TIME", "at_ms", COLUMN_AGE},  {"MID", "mid", COLUMN_WHOLE},
        {"WHO", "who", COLUMN_WRAPPED}, {"WHAT", "what", COLUMN_WHOLE},
        {"WHY", "why", COLUMN_WRAPPED}, {"TIME ZONE", "at_ms", COLUMN_ZONE},
    };
    struct step *lines = arena_alloc(&cli->arena, count * RPC_STEPS_MAX, sizeof *lines);
    struct codec_list list = {.items = lines};
    for (size_t i = 0; i < count; i++) {
        const union list_of_rpc_step steps = rows[i].steps;
        for (const struct rpc_step *step = steps.items; step < steps.items + steps.count; step++) {
            lines[list.count++] = (struct step){
                .at_ms = step->at_ms,
                .mid = record_name(cli, &rows[i].record),
                .who = step->by.size > 0 ? terms_on_screen("by", step->by) : step->who,
                .what = what_of(cli, step),
                .why = why_of(cli, step)};
        }
    }
    qsort(lines, list.count, sizeof *lines, compare_steps);
    return output_list(cli, &step_codec, &list, columns, COUNT(columns) - !cli->csv, "");
}

static void print_fact(struct cli *cli, const char *title, struct slice text)
{
    if (text.size > 0) {
        (void)printf("  %s%-12s%s %s\n", output_colour(cli, COLOUR_FAINT), title, output_plain(cli),
                     output_safe(&cli->arena, text));
    }
}

static void print_request(struct cli *cli, const struct rpc_record *row)
{
    const struct message_record *record = &row->record;
    const struct record_result *result = row->results.items;
    char time[CLOCK_TEXT_SIZE];
    char size[OUTPUT_TEXT_SIZE];
    print_fact(cli, "time", slice_of(clock_format(record->start_ms, time)));
    print_fact(cli, "client", record->sender_ip);
    print_fact(cli, "user", record->request.user);
    print_fact(cli, "method", record->request.method);
    print_fact(cli, "url", record->request.url);
    print_fact(cli, "response", record->response);
    print_fact(cli, "policy", record->policy);
    print_fact(cli, "reputation", record->request.reputation);
    print_fact(cli, "category", result != NULL ? result->category : record->request.category);
    print_fact(cli, "size", slice_of(record->size > 0 ? output_size(record->size, size) : ""));
}

/* Each stands under the name by which it is searched. */
static void print_details(struct cli *cli, const struct rpc_record *row)
{
    const struct rpc_search_key *details = row->details.items;
    for (size_t i = 0; i < row->details.count; i++) {
        print_fact(cli, output_safe(&cli->arena, details[i].key), details[i].value);
    }
}

static void print_lookalikes(struct cli *cli, const struct rpc_record *row)
{
    for (size_t i = 0; i < row->lookalikes.count; i++) {
        print_fact(cli, "look-alike", result_lookalike_text(cli, &row->lookalikes.items[i]));
    }
}

static void print_message(struct cli *cli, const struct rpc_record *row)
{
    const struct message_record *record = &row->record;
    const struct message_attachment *files = record->attachments.items;
    char size[OUTPUT_TEXT_SIZE];
    (void)printf("%s%s of %s: %s%s\n", output_colour(cli, COLOUR_BOLD),
                 output_safe(&cli->arena, record_name(cli, record)),
                 output_safe(&cli->arena, appliance_label(cli, record->serial)),
                 output_safe(&cli->arena, result_word(cli, row)), output_plain(cli));
    if (row->casebook.size > 0) {
        (void)printf("  %s\n", output_safe(&cli->arena, result_contained_text(cli, row->casebook)));
    }
    for (size_t i = 0; i < row->results.count && !record_is_file_verdict(record); i++) {
        const struct record_result *result = row->results.items + i;
        const struct slice text = result_text(cli, &result->what, &result->why, result->remarks);
        (void)printf("  %s\n", output_safe(&cli->arena, text));
    }
    if (record_form_of(record)->kind == RECORD_WEB) {
        print_request(cli, row);
    } else {
        /* A forger chooses the From header freely, so the two are never shown as one. */
        print_fact(cli, "sender", record->sender);
        print_fact(cli, "From header", record->from);
        print_fact(cli, "From domain",
                   record->from.size > 0 ? slice_of("") : record_logged_from_domain(record));
        print_fact(cli, "Reply-To", record->reply_to);
        print_lookalikes(cli, row);
        print_fact(cli, "user", record->request.user);
        print_fact(cli, "subject", record->subject);
        print_fact(cli, "message id", record->message_id);
        print_fact(cli, "size", slice_of(record->size > 0 ? output_size(record->size, size) : ""));
    }
    print_details(cli, row);
    for (size_t i = 0; i < record->verdicts.count; i++) {
        print_fact(cli, i == 0 ? "verdicts" : "", record->verdicts.items[i]);
    }
    for (size_t i = 0; i < record->attachments.count; i++) {
        print_fact(
            cli, i == 0 ? "files" : "",
            record_text(cli, "%.*s %.*s", SLICE_ARG(files[i].name), SLICE_ARG(files[i].sha256)));
    }
}

/* The appliance may have used the MID again, so the first that fits is taken. NULL if there is none. */
static const struct rpc_record *find_copy(const struct message_record *original,
                                          const struct message_relation *relation,
                                          const struct rpc_record *rows, size_t count)
{
    const struct rpc_record *first = NULL;
    if (!message_relation_is_to_copy(relation)) {
        return NULL;
    }
    for (size_t i = 0; i < count; i++) {
        const struct message_record *copy = &rows[i].record;
        if (copy->mid == relation->mid && message_is_made_from(copy, original) &&
            (first == NULL || copy->start_ms < first->record.start_ms)) {
            first = &rows[i];
        }
    }
    return first;
}

/* This also ends a circle of reused MIDs. The table of steps has the others. */
#define COPIES_SHOWN_MAX 100

/* Only the last copies of a split or rewritten message say what became of the mail. */
static void print_copies(struct cli *cli, const struct rpc_record *original,
                         const struct rpc_record *rows, size_t count)
{
    const struct rpc_record *family[COPIES_SHOWN_MAX + 1] = {original};
    size_t family_count = 1;
    for (size_t i = 0; i < family_count; i++) {
        const struct message_record *member = &family[i]->record;
        if (i > 0 && !record_is_replaced(member)) {
            print_message(cli, family[i]);
        }
        for (size_t k = 0; k < member->relations.count && family_count <= COPIES_SHOWN_MAX; k++) {
            family[family_count] = find_copy(member, &member->relations.items[k], rows, count);
            family_count += family[family_count] != NULL;
        }
    }
}

/* The messages of one appliance: what is known of the one that was asked for, and what happened to all. */
static int show_story(struct cli *cli, const struct rpc_message *asked,
                      const struct rpc_record *rows, size_t count, bool export_unused)
{
    for (size_t i = 0; i < count && !cli->csv; i++) {
        if (rows[i].record.mid != asked->mid) {
            continue;
        }
        print_message(cli, &rows[i]);
        if (!export_unused) {
            print_fact(cli, "export", table_export_text(rows[i].fate));
        }
        if (cli->terminal) {
            print_copies(cli, &rows[i], rows, count);
        }
    }
    bool has_steps = cli->csv || record_form_of(&rows->record)->kind == RECORD_MESSAGE;
    return has_steps ? show_steps(cli, rows, count) : 0;
}

static int show_stories(struct cli *cli, const struct rpc_message *asked,
                        const struct rpc_records *records)
{
    const struct rpc_record *rows = records->records.items;
    size_t count = records->records.count;
    int exit_code = 0;
    if (output_json(cli, &rpc_records_codec, records, &exit_code)) {
        return exit_code;
    }
    for (size_t first = 0, end = 0; first < count && exit_code == 0; first = end) {
        while (end < count && slice_equal(rows[end].record.serial, rows[first].record.serial)) {
            end++;
        }
        (void)fputs(first > 0 ? "\n" : "", stdout);
        exit_code = show_story(cli, asked, &rows[first], end - first, records->export_unused);
    }
    bool is_cut = false;
    for (size_t i = 0; i < count; i++) {
        is_cut |= rows[i].record.cut && rows[i].record.mid == asked->mid;
    }
    if (is_cut) {
        (void)fflush(stdout);
        (void)fputs("Some details or steps were too long or too many to keep, such as the times of "
                    "a large mailing.\n",
                    stderr);
    }
    if (records->more) {
        const struct slice advice =
            record_text(cli,
                        "Not all related messages are shown. To list the copies: muster records "
                        "search origin:%llu appliance:%.*s",
                        (unsigned long long)rows->record.mid, SLICE_ARG(rows->record.serial));
        cli_notes_more(cli, output_safe(&cli->arena, advice));
    }
    return exit_code;
}

/* The messages of further gateways that are shown. The limit also ends a circle of reused MIDs. */
struct route {
    struct rpc_message messages[16];
    size_t count;
};

static void add_next_messages(struct route *route, const struct message_record *record)
{
    const struct message_relation *relations = record->relations.items;
    for (size_t i = 0; i < record->relations.count && route->count < COUNT(route->messages); i++) {
        if (slice_is(relations[i].relation, MESSAGE_HANDED_TO)) {
            route->messages[route->count++] =
                (struct rpc_message){.mid = relations[i].mid, .serial = relations[i].serial};
        }
    }
}

static void add_to_route(struct route *route, const struct rpc_records *records)
{
    for (size_t i = 0; i < records->records.count; i++) {
        add_next_messages(route, &records->records.items[i].record);
    }
}

/* Only the last gateway says what became of the mail. If its record cannot be read, the steps still name it. */
static int show_next_gateways(struct cli *cli, const struct rpc_records *first)
{
    struct route route = {0};
    int exit_code = 0;
    add_to_route(&route, first);
    for (size_t i = 0; i < route.count && exit_code == 0; i++) {
        struct rpc_records next = {0};
        struct connection_error error;
        if (!failed(cli_try(cli, RPC_RECORDS_SHOW, &route.messages[i], &next, &error))) {
            (void)putchar('\n');
            exit_code = show_stories(cli, &route.messages[i], &next);
            add_to_route(&route, &next);
        }
    }
    return exit_code;
}

/* "mx1:4711", "4711", or "icid 7" as the search shows it, in one word or two. */
static bool read_name(struct cli *cli, struct rpc_message *out)
{
    const char *colon = strrchr(cli->arguments[0], ':');
    const char *text = cli->arguments[0];
    struct slice serial = cli_value(cli, "--serial");
    if (colon != NULL && cli_has(cli, "--serial")) {
        (void)cli_usage(cli, "name the gateway either before the colon or with --serial");
        return false;
    }
    if (colon != NULL) {
        serial = slice_between(text, colon);
        text = colon + 1;
    }
    char *end = NULL;
    bool is_connection = false;
    for (size_t i = 0; i < RECORD_FORM_COUNT && !is_connection; i++) {
        size_t size = strcspn(record_forms[i].id_prefix, " ");
        is_connection = strncmp(text, record_forms[i].id_prefix, size) == 0;
        if (is_connection) {
            text = cli->argument_count == 2 ? cli->arguments[1] : text + size;
        }
    }
    text += strspn(text, " ");
    unsigned long long number = strtoull(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || *end != '\0' || number == 0 ||
        number > RECORD_NUMBER_MAX || (!is_connection && cli->argument_count == 2)) {
        (void)cli_usage(cli,
                        "name the message as `muster records search` shows it, such as mx1:4711");
        return false;
    }
    *out = (struct rpc_message){
        .mid = is_connection ? 0 : number, .icid = is_connection ? number : 0, .serial = serial};
    return true;
}

static int run_records_show(struct cli *cli)
{
    struct rpc_message asked;
    struct rpc_records records = {0};
    if (!read_name(cli, &asked)) {
        return CLI_EXIT_USAGE;
    }
    int exit_code = cli_call(cli, RPC_RECORDS_SHOW, &asked, &records);
    if (exit_code == 0) {
        exit_code = show_stories(cli, &asked, &records);
    }
    const bool is_for_people = cli->terminal && !cli->csv && !cli->json;
    return exit_code == 0 && is_for_people ? show_next_gateways(cli, &records) : exit_code;
}

const struct cli_command story_commands[] = {
    {
        .words = "records show",
        .arguments = {"MESSAGE", 1, 2},
        .summary = "Show what happened to a message for each recipient, and to related messages",
        .example = "muster records show mx1:4711",
        .options = CLI_OPTIONS(CLI_OPTION(
            "--serial", "SERIAL", "Only what the appliance with this name or serial handled")),
        .run = run_records_show,
    },
    {0},
};
