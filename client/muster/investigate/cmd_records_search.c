/*
 * `muster records search`: records that fit a question.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_records_search.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "appliance_label.h"
#include "base/array.h"
#include "base/text.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/mail_report.h"
#include "protocol/methods.h"
#include "protocol/record_outcome.h"
#include "protocol/record_route.h"
#include "protocol/search_terms.h"
#include "result_text.h"

#define SEARCH_ROWS_DEFAULT 100
#define SEARCH_ROWS_MAX 10000
#define TEXT_SIZE_MAX 1024

struct slice record_text(struct cli *cli, const char *format, ...)
{
    char text[TEXT_SIZE_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    return arena_copy(&cli->arena, slice_of(text));
}

struct slice record_name(struct cli *cli, const struct message_record *record)
{
    char id[RECORD_ID_SIZE];
    return arena_copy(&cli->arena, slice_of(message_record_id(record, id)));
}

/* The columns of table_rows.h that a screen has room for. Scripts may count on those of what is piped. */
static const struct column piped_columns[] = {
    {"SEQUENCE", "sequence", COLUMN_TEXT}, {"TIME", "time_ms", COLUMN_AGE},
    {"SERIAL", "serial", COLUMN_SPARE},    {"MID", "mid", COLUMN_WHOLE},
    {"FROM", "from", COLUMN_ADDRESS},      {"TO", "to", COLUMN_TEXT},
    {"SUBJECT", "subject", COLUMN_TEXT},   {"RESULT", "result", COLUMN_WHOLE},
    {"EXPORT", "export", COLUMN_SPARE},
};

static const struct column terminal_columns[] = {
    {"TIME", "time_ms", COLUMN_AGE},     {"MESSAGE", "mid", COLUMN_WHOLE},
    {"FROM", "from", COLUMN_ADDRESS},    {"TO", "to", COLUMN_TEXT},
    {"SUBJECT", "subject", COLUMN_TEXT}, {"RESULT", "result", COLUMN_WHOLE},
};

static const struct column request_columns[] = {
    {"TIME", "time_ms", COLUMN_AGE},     {"SERIAL", "serial", COLUMN_SPARE},
    {"REQUEST", "request", COLUMN_TEXT}, {"CLIENT", "client", COLUMN_WHOLE},
    {"USER", "user", COLUMN_ADDRESS},    {"METHOD", "method", COLUMN_SPARE},
    {"URL", "url", COLUMN_WRAPPED},      {"STATUS", "status", COLUMN_SPARE},
    {"RESULT", "result", COLUMN_WHOLE},  {"ACTION", "action", COLUMN_SPARE},
};

/* Such a recipient is in neither `recipients` nor `recipient_count`. */
static bool is_rejected_on_arrival(const struct message_record *record,
                                   const struct message_outcome *outcome)
{
    bool is_rejected = outcome->recipient.size > 0 &&
                       message_disposition_is(outcome->disposition, MESSAGE_REJECTED);
    for (size_t i = 0; is_rejected && i < record->recipients.count; i++) {
        is_rejected = !slice_equal(record->recipients.items[i], outcome->recipient);
    }
    return is_rejected;
}

/* The first recipient, or who was rejected, and how many there are beside. */
static struct slice recipients_of(struct cli *cli, const struct message_record *record)
{
    const struct message_outcome *outcomes = record->outcomes.items;
    struct slice first = record->recipients.count > 0 ? record->recipients.items[0]
                         : record->outcomes.count > 0 ? outcomes[0].recipient
                                                      : (struct slice){0};
    uint64_t count = record->recipient_count;
    for (size_t i = 0; i < record->outcomes.count; i++) {
        count += is_rejected_on_arrival(record, &outcomes[i]);
    }
    /* The row's result is not that of a recipient who moved to a copy. */
    for (size_t i = record->outcomes.count; i > 0; i--) {
        if (message_disposition_is(outcomes[0].disposition, MESSAGE_SPLIT) &&
            slice_equal(outcomes[i - 1].disposition, record->disposition) &&
            outcomes[i - 1].recipient.size > 0) {
            first = outcomes[i - 1].recipient;
        }
    }
    return count < 2
               ? first
               : record_text(cli, "%.*s +%llu", SLICE_ARG(first), (unsigned long long)count - 1);
}

int record_print_csv(const struct cli *cli, const struct codec *table,
                     union list_of_rpc_record rows, bool has_titles)
{
    struct buffer text = {0};
    const bool done = (!has_titles || csv_titles(&text, table)) &&
                      table_csv_rows(&text, table, rows, (struct csv_zone){.is_local = true});
    return output_text(cli, &text, done);
}

static bool are_requests(const union list_of_rpc_record *list)
{
    bool all = list->count > 0;
    for (size_t i = 0; all && i < list->count; i++) {
        all = record_form_of(&list->items[i].record)->kind == RECORD_WEB;
    }
    return all;
}

/* Whether the row's message was rewritten or split, and another row shows what became of it. */
static bool is_folded(const union list_of_rpc_record *found, const struct message_record *original)
{
    bool has_copy = false;
    if (!record_is_replaced(original)) {
        return false;
    }
    for (size_t i = 0; i < original->relations.count; i++) {
        for (size_t row = 0; !has_copy && row < found->count; row++) {
            has_copy = message_leads_to(original, &original->relations.items[i],
                                        &found->items[row].record);
        }
    }
    return has_copy;
}

static void word_for_people(struct cli *cli, const struct rpc_appliances *known,
                            struct table_row *row)
{
    const struct rpc_record *found = &row->found;
    /* A request's long number would take the room of every message in a mixed list. */
    row->name = record_form_of(&found->record)->kind == RECORD_WEB
                    ? slice_of("(web)")
                    : appliance_message_name(cli, known, found->record.serial, row->name);
    if (found->casebook.size > 0) {
        row->result = record_text(cli, "%.*s (case %.*s)", SLICE_ARG(row->result),
                                  SLICE_ARG(found->casebook));
    }
}

static int list_records(struct cli *cli, const struct rpc_records *records)
{
    const union list_of_rpc_record *found = &records->records;
    const struct codec *table = are_requests(found) ? &table_of_requests : &table_of_mail;
    if (cli->csv) {
        return record_print_csv(cli, table, *found, true);
    }
    struct table_row *rows = arena_alloc(&cli->arena, found->count, sizeof *rows);
    struct codec_list list = {.items = rows};
    const struct rpc_appliances known =
        output_is_fitted(cli) ? appliance_list(cli) : (struct rpc_appliances){0};
    for (size_t i = 0; i < found->count; i++) {
        const struct rpc_record *one = found->items + i;
        struct table_row *row = &rows[list.count];
        if (!table_row_fill(one, &cli->arena, row)) {
            return cli_explain_status(cli, fail(STATUS_NO_MEMORY, "show the records"));
        }
        row->to = recipients_of(cli, &one->record);
        row->result = result_word(cli, one);
        if (output_is_fitted(cli)) {
            word_for_people(cli, &known, row);
        }
        list.count += !output_is_fitted(cli) || !is_folded(found, &one->record);
    }
    const char *none = "No matching records.";
    if (table == &table_of_requests) {
        return output_list(cli, table, &list, request_columns, COUNT(request_columns), none);
    }
    if (output_is_fitted(cli)) {
        return output_list(cli, table, &list, terminal_columns, COUNT(terminal_columns), none);
    }
    /* EXPORT is the last column, so no other moves without it. */
    return output_list(cli, table, &list, piped_columns,
                       COUNT(piped_columns) - (size_t)records->export_unused, none);
}

static int show_records(struct cli *cli, const struct rpc_records *records)
{
    int exit_code = 0;
    if (output_json(cli, &rpc_records_codec, records, &exit_code)) {
        return exit_code;
    }
    exit_code = list_records(cli, records);
    if (records->more) {
        (void)fprintf(stderr, "More results: --before %llu\n", (unsigned long long)records->next);
    }
    return exit_code;
}

/* Page after page, until there are as many as are wanted. */
static int find_records(struct cli *cli, struct rpc_search *search, struct rpc_records *out)
{
    size_t wanted = (size_t)search->limit;
    struct rpc_record *rows = arena_try_alloc(&cli->arena, wanted, sizeof(*rows));
    *out = (struct rpc_records){.records = {.items = rows}, .more = true};
    if (rows == NULL) {
        return cli_explain_status(cli, fail(STATUS_NO_MEMORY, "search records"));
    }
    while (out->more && out->records.count < wanted) {
        struct rpc_records page = {0};
        size_t left = wanted - out->records.count;
        search->limit = left < RPC_LIST_MAX ? left : RPC_LIST_MAX;
        int exit_code = cli_call(cli, RPC_RECORDS_SEARCH, search, &page);
        if (exit_code != 0) {
            return exit_code;
        }
        const struct rpc_record *found = page.records.items;
        size_t count = page.records.count < left ? page.records.count : left;
        if (count > 0) {
            memcpy(&rows[out->records.count], found, count * sizeof(*rows));
            out->records.count += count;
        }
        out->next = page.next;
        out->more = page.more && out->next != 0;
        rpc_freshness_merge(&out->freshness, page.freshness);
        out->next_time_ms = page.next_time_ms;
        out->export_unused = page.export_unused;
        search->before_sequence = out->next;
        search->before_time_ms = out->next_time_ms;
    }
    return 0;
}

/* Whether the search, which begins with this page, finds only web requests. */
static bool finds_only_requests(struct cli *cli, struct rpc_search search,
                                const struct rpc_records *first)
{
    struct rpc_count found = {0};
    struct connection_error error;
    search.before_sequence = search.before_time_ms = 0;
    return are_requests(&first->records) &&
           (!first->more || (!failed(cli_try(cli, RPC_REPORT_COUNT, &search, &found, &error)) &&
                             found.requests == found.count));
}

/* Every row, in the memory of one page. With `--limit all`, only the search's words choose the columns. */
static int print_all(struct cli *cli, struct rpc_search *search)
{
    const struct arena kept = cli->arena;
    struct rpc_records page = {.more = true};
    const struct codec *table = table_of_search(search);
    bool continues = false;
    int exit_code = 0;
    cli->arena = (struct arena){0};
    while (exit_code == 0 && page.more) {
        search->limit = RPC_LIST_MAX;
        exit_code = find_records(cli, search, &page);
        if (exit_code == 0) {
            const bool is_open = !continues && table == &table_of_mail && !cli_has(cli, "--limit");
            table =
                is_open && finds_only_requests(cli, *search, &page) ? &table_of_requests : table;
            exit_code = record_print_csv(cli, table, page.records, !continues);
            continues = true;
        }
        arena_release(&cli->arena);
    }
    cli->arena = kept;
    if (exit_code != 0 && continues) {
        (void)fputs("\"" CSV_INCOMPLETE "\"\r\n", stdout);
    }
    return exit_code;
}

static void print_terms(struct cli *cli, const union list_of_rpc_term *list)
{
    struct buffer text = {0};
    for (size_t i = 0; i < list->count; i++) {
        const struct rpc_term *term = list->items + i;
        const struct rpc_search_key *values = term->values.items;
        for (size_t k = 0; k < term->values.count; k++) {
            buffer_print(&text, "%s", k > 0 ? " or " : term->excludes ? " -" : " ");
            search_value_print(&text, values[k].key, values[k].value);
        }
    }
    (void)fprintf(stderr, "Searched for%s\n", output_safe(&cli->arena, buffer_slice(&text)));
    buffer_release(&text);
}

static void print_found(uint64_t messages, uint64_t requests)
{
    char count[OUTPUT_TEXT_SIZE];
    if (messages > 0 || requests == 0) {
        (void)fprintf(stderr, "%s message%s%s", output_count(messages, count),
                      messages == 1 ? "" : "s", requests > 0 ? " and " : "");
    }
    if (requests > 0) {
        (void)fprintf(stderr, "%s web request%s", output_count(requests, count),
                      requests == 1 ? "" : "s");
    }
}

static void print_offer(struct cli *cli, const struct rpc_offer *offer)
{
    const char *value = output_safe(&cli->arena, offer->value);
    const char *query = output_safe(&cli->arena, offer->query);
    const bool is_like_option = query[0] == '-' && query[strcspn(query, ": ")] == ':';
    char count[OUTPUT_TEXT_SIZE];
    (void)fputs("  ", stderr);
    if (slice_equal(offer->change, slice_of(OFFER_CHANGE_NEAR_MISS))) {
        (void)fprintf(stderr, "Did you mean %s? ", value);
    }
    (void)fputs(offer->at_least ? "at least " : "", stderr);
    if (slice_equal(offer->change, slice_of(OFFER_CHANGE_CONNECTIONS))) {
        (void)fprintf(stderr, "%s rejected connection%s from %s,",
                      output_count(offer->count, count), offer->count == 1 ? "" : "s", value);
    } else {
        print_found(rpc_count_messages(offer->count, offer->requests, offer->uncounted),
                    offer->requests);
    }
    (void)fprintf(stderr, " found by: %s%s%s\n", is_like_option ? "not " : "",
                  query + is_like_option,
                  slice_equal(offer->change, slice_of(OFFER_CHANGE_ANY_TIME))
                      ? " (without --since and --until)"
                      : "");
}

/* Append a pair as a term of a text. `differs` is set if a text means something else by its key. */
static bool print_pair(struct buffer *text, struct rpc_search_key pair, bool *differs)
{
    enum record_key_kind kind;
    char word[OUTPUT_TEXT_SIZE];
    if (!record_key_kind_parse(pair.key, &kind)) {
        return false;
    }
    const struct slice name = slice_of(key_row_get(kind)->text_name);
    (void)snprintf(word, sizeof word, " %.*s ", SLICE_ARG(pair.key));
    const bool is_text_key = strstr(SEARCH_TEXT_KEYS " ", word) != NULL;
    *differs = *differs || (is_text_key && !slice_equal(pair.key, name));
    if (text->size > 0) {
        buffer_append(text, " ", 1);
    }
    search_value_print(text, is_text_key ? pair.key : name, pair.value);
    return true;
}

/* Like the other offers, this one fails silently. */
static void offer_text(struct cli *cli, struct rpc_search search, struct slice text)
{
    struct rpc_count found = {0};
    struct connection_error error;
    search.key = slice_of(SEARCH_KEY_QUERY);
    search.value = text;
    search.also.count = 0;
    search.before_sequence = search.before_time_ms = 0;
    if (failed(cli_try(cli, RPC_REPORT_COUNT, &search, &found, &error)) || found.count == 0) {
        return;
    }
    (void)fflush(stdout);
    if (found.count == UINT64_MAX) {
        (void)fprintf(stderr, "  Try: %s\n", output_safe(&cli->arena, text));
    } else {
        print_offer(cli, &(struct rpc_offer){.query = text,
                                             .count = found.count,
                                             .requests = found.requests,
                                             .uncounted = found.uncounted});
    }
}

void record_offer_other_readings(struct cli *cli, struct rpc_search search)
{
    if (cli->json || cli->csv || search.key.size == 0) {
        return;
    }
    struct buffer text = {0};
    if (slice_is(search.key, SEARCH_KEY_QUERY)) {
        if (cli->argument_count == 2 && key_row_find_in_text(cli_argument(cli, 0)) != NULL) {
            search_value_print(&text, cli_argument(cli, 0), cli_argument(cli, 1));
            offer_text(cli, search, buffer_slice(&text));
        }
        buffer_release(&text);
        return;
    }
    bool differs = false;
    bool done = print_pair(&text, (struct rpc_search_key){.key = search.key, .value = search.value},
                           &differs);
    for (size_t i = 0; done && i < search.also.count; i++) {
        done = print_pair(&text, search.also.items[i], &differs);
    }
    if (done && differs) {
        offer_text(cli, search, buffer_slice(&text));
    }
    buffer_clear(&text);
    struct slice words = cli_argument(cli, 0);
    for (size_t i = 1; i < cli->argument_count; i++) {
        words = record_text(cli, "%.*s %s", SLICE_ARG(words), cli->arguments[i]);
    }
    if (!slice_has(words, "@") && !slice_has(words, ".")) {
        search_value_print(&text, slice_of("subject"), words);
        offer_text(cli, search, buffer_slice(&text));
    }
    buffer_release(&text);
}

/* For people only. The rows are printed already, so a failure here is not reported. */
static void print_offers(struct cli *cli, const struct rpc_search *search, bool is_empty)
{
    struct rpc_explanation explanation = {0};
    struct connection_error error;
    if (cli->json || cli->csv) {
        return;
    }
    const bool is_text = slice_equal(search->key, slice_of(SEARCH_KEY_QUERY));
    if (is_empty) {
        record_offer_other_readings(cli, *search);
    }
    if (!is_text || failed(cli_try(cli, RPC_RECORDS_EXPLAIN, search, &explanation, &error))) {
        return;
    }
    (void)fflush(stdout);
    if (is_empty || explanation.offers.count > 0) {
        print_terms(cli, &explanation.terms);
    }
    for (size_t i = 0; i < explanation.offers.count; i++) {
        print_offer(cli, explanation.offers.items + i);
    }
    if (explanation.offers.count > 0 && (search->since_ms != 0 || search->until_ms != 0)) {
        (void)fputs("  Unless it says otherwise, each count is for the period that you gave.\n",
                    stderr);
    }
}

static uint64_t lowest_sequence(const union list_of_rpc_record *found)
{
    const struct rpc_record *rows = found->items;
    uint64_t lowest = 0;
    for (size_t i = 0; i < found->count; i++) {
        lowest = i == 0 || rows[i].sequence < lowest ? rows[i].sequence : lowest;
    }
    return lowest;
}

static int run_records_search(struct cli *cli)
{
    struct rpc_search search;
    struct rpc_records records = {0};
    const bool wants_all = cmd_wants_all(cli);
    if (!record_search_read(cli, &search) ||
        !cli_number(cli, "--before", 0, &search.before_sequence) ||
        (!wants_all && !cli_number(cli, "--limit", SEARCH_ROWS_DEFAULT, &search.limit))) {
        return CLI_EXIT_USAGE;
    }
    search.brief = cli->csv;
    if (wants_all) {
        return cli->csv ? print_all(cli, &search) : cli_usage(cli, "--limit all needs -o csv");
    }
    if (search.limit == 0 || search.limit > SEARCH_ROWS_MAX) {
        return cli_usage(cli, "--limit must be 1 to %d, or all with -o csv", SEARCH_ROWS_MAX);
    }
    search.hide_browsing = output_is_fitted(cli);
    /* Only a text hides web requests, and `subject invoice` must show what `subject:invoice` does. */
    if (search.hide_browsing && slice_is(search.key, "subject") && search.also.count == 0 &&
        slice_before_any(search.value, " \"*,:()").size == search.value.size) {
        search.key = slice_of(SEARCH_KEY_QUERY);
        search.value = record_text(cli, "subject:%.*s", SLICE_ARG(search.value));
    }
    int exit_code = find_records(cli, &search, &records);
    if (exit_code == 0 && !records.more) {
        /* There is no next page. Scripts find the lowest sequence here, as in earlier releases. */
        records.next = lowest_sequence(&records.records);
    }
    exit_code = exit_code != 0 ? exit_code : show_records(cli, &records);
    if (exit_code == 0 && !cli_has(cli, "--before")) {
        print_offers(cli, &search, records.records.count == 0);
    }
    return exit_code;
}

const struct cli_command records_commands[] = {
    {
        .words = "records search",
        .arguments = {"[TEXT]...", 0, CLI_ARGUMENTS_MAX},
        .summary = "Find messages by a text such as 'from:ann to:bob or carla -subject:invoice "
                   "since:7d'. Fields:" SEARCH_TEXT_KEYS,
        .example = "muster records search from:dave@example.com --since 2d\n"
                   "muster records search invoice overdue\n"
                   "muster records search ip:198.51.100.0/24 -o csv",
        .options =
            CLI_OPTIONS(CLI_SEARCH_OPTIONS,
                        CLI_OPTION("--before", "SEQUENCE", "Next page: rows before this one"),
                        CLI_OPTION("--limit", "COUNT",
                                   "Maximum number of rows (default 100; all in a CSV file)")),
        .run = run_records_search,
    },
    {0},
};
