/*
 * `muster case`: cases of observables. Without a CASE the caller's current one is meant; a number is always a
 * CASE, for no observable is one.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "cli/cli_notes.h"
#include "cli/cli_output.h"
#include "cli/cli_pasted.h"
#include "cli/cli_search.h"
#include "cli/cmd.h"
#include "cmd_case_left.h"
#include "protocol/alert_messages.h"
#include "protocol/campaign.h"
#include "protocol/cases.h"
#include "protocol/ctim_casebook.h"
#include "protocol/mail_report.h"
#include "protocol/methods.h"
#include "protocol/pasted_document.h"
#include "protocol/pivot.h"
#include "site/cmd_domain.h"

/* ---- Arguments ---- */

struct values {
    struct record_observable *items; /* Room for RPC_CASE_OBSERVABLES_MAX. */
    size_t count;
    bool cut; /* There were more. */
};

static void add_value(struct values *values, struct slice type, struct slice value)
{
    if (values->count < RPC_CASE_OBSERVABLES_MAX) {
        values->items[values->count++] = (struct record_observable){.type = type, .value = value};
    } else {
        values->cut = true;
    }
}

static bool is_blank(char byte)
{
    return byte == ' ' || byte == '\t' || byte == '\r';
}

/* Whoever gives a value on a line of its own has chosen it. */
static bool is_chosen(struct slice text, struct slice value)
{
    for (size_t at = 0; at < text.size;) {
        const char *first = (const char *)text.data + at;
        const char *end = memchr(first, '\n', text.size - at);
        const struct slice line = {first, end != NULL ? (size_t)(end - first) : text.size - at};
        if (slice_equal(slice_trim(line, is_blank), value)) {
            return true;
        }
        at += line.size + 1;
    }
    return false;
}

/* What is found in the text, one for each place: a URL stands for its host, too. */
static void add_found(struct cli *cli, struct slice text, struct rpc_pivot_found found,
                      bool is_argument, struct values *values)
{
    const struct rpc_found *items = found.found.items;
    const void *last_place = NULL;
    values->cut = values->cut || found.more;
    for (size_t i = 0; i < found.found.count; i++) {
        const bool is_named = i == 0 && is_argument;
        if (items[i].doubt.size > 0 && !is_named && !is_chosen(text, items[i].stood)) {
            (void)fprintf(stderr, "note: %s may not be a %.*s; to add it, give it as an argument\n",
                          output_safe(&cli->arena, items[i].stood), SLICE_ARG(items[i].type));
        } else if (items[i].stood.data != last_place) {
            last_place = items[i].stood.data;
            add_value(values, items[i].type, items[i].value);
        }
    }
}

static struct status add_pasted(struct cli *cli, struct slice text, struct values *values)
{
    struct pasted_document document;
    const struct status status = pasted_document_read(text, &cli->arena, &document);
    if (failed(status)) {
        return status;
    }
    if (!document.is_known) {
        pivot_find(text, &cli->arena, &document.found);
    }
    add_found(cli, text, document.found, false, values);
    if (document.unread_count > 0) {
        (void)fprintf(stderr, "note: %zu %s: %s\n", document.unread_count,
                      document.unread_count == 1 ? "indicator was left out"
                                                 : "indicators were left out, such as",
                      output_safe(&cli->arena, document.first_unread));
    }
    return OK;
}

/* An argument is an observable as a whole. */
static struct status add_argument(struct cli *cli, struct slice text, struct values *values)
{
    size_t before = values->count;
    if (cli_has(cli, "--type")) {
        add_value(values, cli_value(cli, "--type"), text);
        return OK;
    }
    struct rpc_pivot_found found;
    pivot_find(text, &cli->arena, &found);
    add_found(cli, text, found, true, values);
    if (!cli->json && values->count == before + 1 && memchr(text.data, '@', text.size) != NULL &&
        slice_equal(values->items[before].type, slice_of("domain"))) {
        (void)fprintf(stderr,
                      "note: %s stands for its domain; for the address, give --type email\n",
                      output_safe(&cli->arena, text));
    }
    return values->count > before
               ? OK
               : fail(STATUS_INVALID,
                      "this is not an address, domain, URL or SHA-256: %.*s\nFor another kind, "
                      "name its type: --type email",
                      SLICE_ARG(text));
}

static struct status take_values(struct cli *cli, size_t first, struct values *out)
{
    struct status status = OK;
    *out = (struct values){
        .items = arena_alloc(&cli->arena, RPC_CASE_OBSERVABLES_MAX, sizeof *out->items)};
    for (size_t i = first; i < cli->argument_count && !failed(status); i++) {
        struct slice text = slice_of(cli->arguments[i]);
        bool is_stdin = strcmp(cli->arguments[i], "-") == 0;
        if (is_stdin) {
            status = cli_pasted_read("-", &cli->arena, &text);
        }
        if (!failed(status)) {
            status = is_stdin ? add_pasted(cli, text, out) : add_argument(cli, text, out);
        }
    }
    if (!failed(status) && out->cut) {
        status = fail(STATUS_INVALID,
                      "there are more than %u observables; none was added\nAdd them in batches.",
                      (unsigned)RPC_CASE_OBSERVABLES_MAX);
    }
    if (!failed(status) && out->count == 0) {
        status = fail(STATUS_NOT_FOUND, "there are no observables in the text");
    }
    return status;
}

/* ---- Showing ---- */

static void show_list(struct cli *cli, const char *title, const char *field_name,
                      const struct rpc_case *casebook, const struct column *columns,
                      size_t column_count)
{
    for (size_t i = 0; i < rpc_case_codec.field_count; i++) {
        const struct codec_field *field = &rpc_case_codec.fields[i];
        const struct codec_list *list =
            (const struct codec_list *)(const void *)((const char *)casebook + field->offset);
        if (strcmp(field->name, field_name) == 0 && list->count > 0) {
            (void)printf("\n%s\n", title);
            (void)output_list(cli, field->of, list, columns, column_count, "");
        }
    }
}

/* On the wire, `messages` includes the web requests. Scripts count originals, as in a search. */
static void show_observables(struct cli *cli, const struct rpc_case *casebook)
{
    static const struct column columns[] = {
        {"TYPE", "type", COLUMN_TEXT},
        {"VALUE", "value", COLUMN_WRAPPED},
        {"MESSAGES", "messages", COLUMN_COUNT},
        {"WEB REQUESTS", "requests", COLUMN_TALLY},
        {"LAST SEEN", "last_seen_ms", COLUMN_AGE},
        {"ADDED BY", "by", COLUMN_TEXT},
        {"WITHHELD", "withheld", COLUMN_TEXT},
    };
    const struct rpc_case_observable *items = casebook->observables.items;
    struct rpc_case shown = *casebook;
    struct rpc_case_observable *rows =
        arena_alloc(&cli->arena, shown.observables.count, sizeof *rows);
    for (size_t i = 0; i < shown.observables.count; i++) {
        rows[i] = items[i];
        rows[i].messages =
            rpc_count_messages(items[i].messages, items[i].requests,
                               cli->terminal && !cli->wide && !cli->csv ? items[i].uncounted : 0);
        rows[i].requests = items[i].messages == UINT64_MAX ? UINT64_MAX : items[i].requests;
    }
    shown.observables.items = rows;
    show_list(cli, "Observables", "observables", &shown, columns, COUNT(columns));
}

static void tell_address_counts(const struct rpc_case *casebook)
{
    for (size_t i = 0; i < casebook->observables.count; i++) {
        if (slice_equal(casebook->observables.items[i].type, slice_of("email"))) {
            (void)fputs("MESSAGES counts the mail from an address, or with it as a stored "
                        "Reply-To. For the mail to it, run "
                        "`muster records search to:ADDRESS`.\n",
                        stderr);
            return;
        }
    }
}

static void tell_withheld(const struct rpc_case *casebook)
{
    size_t count = 0;
    for (size_t i = 0; i < casebook->observables.count; i++) {
        count += casebook->observables.items[i].withheld.size > 0;
    }
    if (count > 0) {
        (void)fprintf(stderr,
                      "`muster export omit` withholds %zu of the observables from Cisco XDR. "
                      "Description and notes are sent as written.\n",
                      count);
    }
}

static void show_journal(struct cli *cli, union list_of_rpc_case_activity entries)
{
    static const struct column columns[] = {
        {"TIME", "at_ms", COLUMN_AGE},        {"BY", "by", COLUMN_TEXT},
        {"EVENT", "what", COLUMN_TEXT},       {"DETAIL", "detail", COLUMN_WRAPPED},
        {"REASON", "reason", COLUMN_WRAPPED},
    };
    for (size_t i = 0; i < entries.count; i++) {
        entries.items[i].what = entries.items[i].summary.text;
    }
    if (entries.count > 0 && !cli->csv) {
        (void)printf("\nActivity\n");
        (void)output_list(cli, &rpc_case_activity_codec, &entries.any, columns, COUNT(columns), "");
    }
}

static void show_actions(struct cli *cli, struct slice id)
{
    static const struct column columns[] = {
        {"TIME", "at_ms", COLUMN_AGE},      {"BY", "by", COLUMN_TEXT},
        {"MODULE", "module", COLUMN_TEXT},  {"DESCRIPTION", "title", COLUMN_TEXT},
        {"VALUE", "value", COLUMN_WRAPPED}, {"STATE", "state", COLUMN_TEXT},
    };
    struct rpc_case_campaign kept = {0};
    struct connection_error error;
    if (failed(cli_try(cli, RPC_CASE_WAVE, &(struct rpc_case_id){.casebook = id}, &kept, &error))) {
        return;
    }
    if (kept.reporters > 0 && !cli->csv) {
        (void)printf("\nReported by %llu %s\n", (unsigned long long)kept.reporters,
                     kept.reporters == 1 ? "person" : "people");
    }
    show_journal(cli, kept.journal);
    const struct coded *lines = kept.summary.items;
    for (size_t i = 0; i < kept.summary.count && !cli->csv; i++) {
        (void)printf("%s  %s\n", i == 0 ? "\nWhat was done\n" : "",
                     output_safe(&cli->arena, lines[i].text));
    }
    if (kept.summary.count > 0 && cli->terminal && !cli->wide && !cli->csv) {
        (void)printf("  `-o wide` lists each action.\n");
    } else if (kept.actions.count > 0) {
        (void)printf("\n%s\n",
                     kept.more_actions ? "The newest response actions" : "Response actions");
        (void)output_list(cli, &rpc_pivot_answer_codec, &kept.actions.any, columns, COUNT(columns),
                          "");
    }
}

static void show_alert(const struct cli *cli, const struct rpc_case *casebook)
{
    struct buffer news = {0};
    case_news_print(&casebook->news, &news);
    if (casebook->alert != 0 && !cli->csv) {
        (void)printf("\nAlert %llu is open: %.*s\n", (unsigned long long)casebook->alert,
                     SLICE_ARG(buffer_slice(&news)));
    }
    buffer_release(&news);
}

static int show_case(struct cli *cli, const struct rpc_case *casebook)
{
    static const struct column facts[] = {
        {"case", "id", COLUMN_TEXT},
        {"title", "title", COLUMN_TEXT},
        {"description", "description", COLUMN_TEXT},
        {"TLP", "tlp", COLUMN_TEXT},
        {"current", "current", COLUMN_YES_NO},
        {"owner", "owner", COLUMN_TEXT},
        {"closed", "closed_ms", COLUMN_TIME},
        {"created", "created_ms", COLUMN_TIME},
        {"by", "created_by", COLUMN_TEXT},
        {"changed", "changed_ms", COLUMN_TIME},
        {"cloud", "cloud", COLUMN_TEXT},
        {"saved", "saved_ms", COLUMN_TIME},
        {"error", "error", COLUMN_TEXT},
        {"investigate", "investigate_url", COLUMN_TEXT},
    };
    static const struct column notes[] = {
        {"NOTE", "id", COLUMN_TEXT},
        {"TIME", "at_ms", COLUMN_AGE},
        {"BY", "by", COLUMN_TEXT},
        {"TEXT", "text", COLUMN_WRAPPED},
    };
    static const struct column related[] = {
        {"CASE", "id", COLUMN_TEXT},
        {"TITLE", "title", COLUMN_TEXT},
        {"ALSO HAS", "value", COLUMN_TEXT},
    };
    int exit_code = output_facts(cli, &rpc_case_codec, casebook, facts, COUNT(facts));
    if (exit_code == 0) {
        show_alert(cli, casebook);
        cmd_case_left_summarise(cli, casebook->id);
        show_observables(cli, casebook);
    }
    show_list(cli, "Notes", "notes", casebook, notes, COUNT(notes));
    show_actions(cli, casebook->id);
    show_list(cli, "Related cases", "related", casebook, related, COUNT(related));
    tell_address_counts(casebook);
    tell_withheld(casebook);
    return exit_code;
}

/* One line about what was done. */
static int show_change(struct cli *cli, const struct rpc_case_change *change, const char *what)
{
    int exit_code = 0;
    if (!output_json(cli, &rpc_case_change_codec, change, &exit_code)) {
        (void)printf("%s: case %s, %s\n", what, output_safe(&cli->arena, change->casebook.id),
                     output_safe(&cli->arena, change->casebook.title));
        struct buffer closed = {0};
        alert_closed_print(change->closed_alerts, &closed);
        (void)printf("%.*s%s", SLICE_ARG(buffer_slice(&closed)), closed.size > 0 ? "\n" : "");
        buffer_release(&closed);
    }
    return exit_code;
}

static int fetch_case(struct cli *cli, struct slice id, struct rpc_case *out)
{
    const struct rpc_case_id params = {.casebook = id};
    return cli_call(cli, RPC_CASE_SHOW, &params, out);
}

/* ---- Commands ---- */

/* One page, or all as one. */
static int read_cases(struct cli *cli, struct rpc_case_query query, struct rpc_cases *out)
{
    union list_of_rpc_case_brief all = {0};
    for (;;) {
        *out = (struct rpc_cases){0};
        const int exit_code = cli_call(cli, RPC_CASE_LIST, &query, out);
        if (exit_code != 0 || !cmd_wants_all(cli)) {
            return exit_code;
        }
        cmd_append_rows(cli, &all.any, out->cases.any, sizeof(struct rpc_case_brief));
        if (!out->more || out->cases.count == 0) {
            out->cases = all;
            return 0;
        }
        query.after = all.items[all.count - 1].id;
    }
}

static int run_case_list(struct cli *cli)
{
    static const struct column columns[] = {
        {"CASE", "id", COLUMN_TEXT},           {"TITLE", "title", COLUMN_TEXT},
        {"OBSERVABLES", "count", COLUMN_TEXT}, {"CHANGED", "changed_ms", COLUMN_AGE},
        {"SAVED", "saved_ms", COLUMN_AGE},     {"OWNER", "owner", COLUMN_TEXT},
        {"CLOSED", "closed_ms", COLUMN_AGE},
    };
    struct rpc_case_query query = {.text = cli_argument(cli, 0),
                                   .after = cli_value(cli, "--after")};
    struct rpc_cases cases = {0};
    if (!cmd_read_page_size(cli, &query.limit)) {
        return CLI_EXIT_USAGE;
    }
    int exit_code = read_cases(cli, query, &cases);
    if (exit_code != 0 || output_json(cli, &rpc_cases_codec, &cases, &exit_code)) {
        return exit_code;
    }
    exit_code = output_list(cli, &rpc_case_brief_codec, &cases.cases.any, columns, COUNT(columns),
                            query.text.size > 0 ? "No matching cases."
                                                : "There are no cases: muster case create TITLE");
    if (cases.more) {
        const struct rpc_case_brief *all = cases.cases.items;
        (void)fprintf(stderr, "More results: --after %s\n",
                      output_safe(&cli->arena, all[cases.cases.count - 1].id));
    }
    return exit_code;
}

static int run_case_show(struct cli *cli)
{
    struct rpc_case casebook = {0};
    int exit_code = fetch_case(cli, cli_argument(cli, 0), &casebook);
    return exit_code != 0 || output_json(cli, &rpc_case_codec, &casebook, &exit_code)
               ? exit_code
               : show_case(cli, &casebook);
}

static int run_case_new(struct cli *cli)
{
    const struct rpc_case_new new = {.title = cli_argument(cli, 0), .current = true};
    struct rpc_case_change change = {0};
    int exit_code = cli_call(cli, RPC_CASE_NEW, &new, &change);
    return exit_code != 0 ? exit_code : show_change(cli, &change, "created");
}

/* A call takes RPC_CASE_CHANGE_MAX of them. The last answer has the counts of all. */
static int change_observables(struct cli *cli, enum rpc_method method, struct slice id,
                              const struct values *values, struct rpc_case_change *out)
{
    uint64_t changed = 0;
    uint64_t known = 0;
    int exit_code = 0;
    for (size_t from = 0; from < values->count && exit_code == 0; from += RPC_CASE_CHANGE_MAX) {
        size_t left = values->count - from;
        const struct rpc_case_observables params = {
            .casebook = id,
            .observables = {.items = values->items + from,
                            .count = left < RPC_CASE_CHANGE_MAX ? left : RPC_CASE_CHANGE_MAX},
        };
        exit_code = cli_call(cli, method, &params, out);
        changed += out->changed;
        known += out->known;
    }
    out->changed = changed;
    out->known = known;
    return exit_code;
}

/* A pasted mail names its recipients, too. What a script adds is added all the same. */
static void tell_own(struct cli *cli, const struct values *values)
{
    const struct rpc_own_domains own = cmd_own_domains(cli);
    for (size_t i = 0; i < values->count; i++) {
        if (own_domain_find(&own, &values->items[i]) != NULL) {
            (void)fprintf(stderr, "%s is your own; `muster case drop` removes it.\n",
                          output_safe(&cli->arena, values->items[i].value));
        }
    }
}

static int run_case_add(struct cli *cli)
{
    size_t first;
    struct values values;
    struct rpc_case_change change = {0};
    char what[64];
    struct slice id = cmd_case_take(cli, &first);
    if (first == cli->argument_count) {
        return cli_usage(cli, "VALUE is missing; use - to extract observables from text on stdin");
    }
    struct status status = take_values(cli, first, &values);
    if (failed(status)) {
        return cli_explain_status(cli, status);
    }
    int exit_code = change_observables(cli, RPC_CASE_ADD, id, &values, &change);
    if (exit_code == 0 && !cli->json) {
        tell_own(cli, &values);
    }
    (void)snprintf(what, sizeof what, "%llu added, %llu already in the case",
                   (unsigned long long)change.changed, (unsigned long long)change.known);
    tell_withheld(&change.casebook);
    return exit_code != 0 ? exit_code : show_change(cli, &change, what);
}

/* Those of the case that have this value, whatever their type. */
static size_t match(const struct rpc_case *casebook, struct slice wanted, struct values *out)
{
    const struct rpc_case_observable *items = casebook->observables.items;
    size_t before = out->count;
    for (size_t i = 0; i < casebook->observables.count; i++) {
        if (slice_equal(items[i].value, wanted) && out->count < RPC_CASE_OBSERVABLES_MAX) {
            out->items[out->count++] =
                (struct record_observable){.type = items[i].type, .value = items[i].value};
        }
    }
    return out->count - before;
}

static struct status take_present(struct cli *cli, const struct rpc_case *casebook, size_t first,
                                  struct values *out)
{
    struct values typed = {
        .items = arena_alloc(&cli->arena, RPC_CASE_OBSERVABLES_MAX, sizeof *typed.items)};
    *out = (struct values){
        .items = arena_alloc(&cli->arena, RPC_CASE_OBSERVABLES_MAX, sizeof *out->items)};
    for (size_t i = first; i < cli->argument_count; i++) {
        struct slice wanted = slice_of(cli->arguments[i]);
        typed.count = 0;
        struct rpc_pivot_found found;
        pivot_find(wanted, &cli->arena, &found);
        add_found(cli, wanted, found, true, &typed);
        if (match(casebook, wanted, out) == 0 &&
            (typed.count == 0 || match(casebook, typed.items[0].value, out) == 0)) {
            return fail(STATUS_NOT_FOUND, "the case does not have %s", cli->arguments[i]);
        }
    }
    return OK;
}

static int run_case_drop(struct cli *cli)
{
    size_t first;
    struct values values;
    struct rpc_case casebook = {0};
    struct rpc_case_change change = {0};
    struct slice id = cmd_case_take(cli, &first);
    if (first == cli->argument_count) {
        return cli_usage(cli, "VALUE is missing");
    }
    int exit_code = fetch_case(cli, id, &casebook);
    if (exit_code != 0) {
        return exit_code;
    }
    struct status status = take_present(cli, &casebook, first, &values);
    if (failed(status)) {
        return cli_explain_status(cli, status);
    }
    exit_code = change_observables(cli, RPC_CASE_DROP, casebook.id, &values, &change);
    return exit_code != 0 ? exit_code : show_change(cli, &change, "dropped");
}

/* A command cannot tell which version its user has read, so it shows what it has replaced. */
static void tell_replaced(struct cli *cli, const char *what, struct slice before,
                          struct slice after)
{
    if (before.size > 0 && !slice_equal(before, after)) {
        (void)fprintf(stderr, "note: this replaces the %s: %s\n", what,
                      output_safe(&cli->arena, before));
    }
}

static int run_case_edit(struct cli *cli)
{
    struct rpc_case casebook = {0};
    struct rpc_case_change change = {0};
    if (!cli_has(cli, "--title") && !cli_has(cli, "--description") && !cli_has(cli, "--tlp")) {
        return cli_usage(cli, "specify what to change: --title, --description or --tlp");
    }
    int exit_code = fetch_case(cli, cli_argument(cli, 0), &casebook);
    if (exit_code != 0) {
        return exit_code;
    }
    const struct rpc_case_edit edit = {
        .casebook = casebook.id,
        .revision = casebook.revision,
        .title = cli_value(cli, "--title"),
        .description =
            cli_has(cli, "--description") ? cli_value(cli, "--description") : casebook.description,
        .tlp = cli_value(cli, "--tlp"),
        .unread =
            !cli_has(cli, "--overwrite") &&
            (cli_has(cli, "--title") || cli_has(cli, "--tlp") || casebook.description.size > 0),
    };
    exit_code = cli_call(cli, RPC_CASE_EDIT, &edit, &change);
    if (exit_code != 0) {
        return exit_code;
    }
    tell_replaced(cli, "title", casebook.title, change.casebook.title);
    tell_replaced(cli, "description", casebook.description, change.casebook.description);
    tell_replaced(cli, "TLP", casebook.tlp, change.casebook.tlp);
    return show_change(cli, &change, "changed");
}

static int run_case_note(struct cli *cli)
{
    size_t first;
    struct rpc_case_change change = {0};
    struct rpc_case_note note = {.casebook = cmd_case_take(cli, &first),
                                 .remove = cli_value(cli, "--remove")};
    note.text = cli_argument(cli, first);
    if (first + 1 < cli->argument_count) {
        return cli_usage(cli, "TEXT is one argument: put it in quotes");
    }
    if (note.text.size == 0 && note.remove.size == 0) {
        return cli_usage(cli, "TEXT is missing");
    }
    int exit_code = cli_call(cli, RPC_CASE_NOTE, &note, &change);
    return exit_code != 0 ? exit_code : show_change(cli, &change, "noted");
}

static int run_case_use(struct cli *cli)
{
    const struct rpc_case_id params = {.casebook = cli_argument(cli, 0)};
    return cli_call(cli, RPC_CASE_CURRENT, &params, NULL);
}

static int run_case_export(struct cli *cli)
{
    struct rpc_case casebook = {0};
    struct buffer file = {0};
    int exit_code = fetch_case(cli, cli_argument(cli, 0), &casebook);
    if (exit_code != 0) {
        return exit_code;
    }
    struct status status =
        cli_has(cli, "--csv") ? case_file_csv(&casebook, &file) : case_file_json(&casebook, &file);
    if (!failed(status) && fwrite(file.data, 1, file.size, stdout) != file.size) {
        status = fail(STATUS_IO, "write the case");
    }
    buffer_release(&file);
    return failed(status) ? cli_explain_status(cli, status) : 0;
}

static int change_case(struct cli *cli, enum rpc_method method, const void *params,
                       const char *what)
{
    struct rpc_case_change change = {0};
    int exit_code = cli_call(cli, method, params, &change);
    return exit_code != 0 ? exit_code : show_change(cli, &change, what);
}

static int run_case_close(struct cli *cli)
{
    const struct rpc_case_id params = {.casebook = cli_argument(cli, 0)};
    int exit_code = 0;
    return cmd_case_left_confirm(cli, params.casebook, &exit_code)
               ? change_case(cli, RPC_CASE_CLOSE, &params, "closed")
               : exit_code;
}

static int run_case_reopen(struct cli *cli)
{
    const struct rpc_case_id params = {.casebook = cli_argument(cli, 0)};
    return change_case(cli, RPC_CASE_REOPEN, &params, "reopened");
}

static int run_case_assign(struct cli *cli)
{
    const struct rpc_case_assign params = {.casebook = cli_argument(cli, 0),
                                           .owner = cli_argument(cli, 1)};
    return change_case(cli, RPC_CASE_ASSIGN, &params,
                       params.owner.size > 0 ? "assigned" : "without an owner");
}

static int run_case_remove(struct cli *cli)
{
    const struct rpc_case_remove params = {.casebook = cli_argument(cli, 0),
                                           .in_cloud = cli_has(cli, "--in-cloud")};
    int exit_code = CLI_EXIT_USAGE;
    if (!cli_confirm(cli, &exit_code,
                     "The case will be deleted for all users%s. Mail that it has removed stays "
                     "removed, and `muster removal undo %s` still puts it back.",
                     params.in_cloud ? ", here and in Cisco XDR"
                                     : " here; Cisco XDR keeps its copy",
                     output_safe(&cli->arena, params.casebook))) {
        return exit_code;
    }
    return cli_call(cli, RPC_CASE_REMOVE, &params, NULL);
}

/* ---- Casebooks in the cloud ---- */

static int run_case_find(struct cli *cli)
{
    static const struct column columns[] = {
        {"CASEBOOK", "cloud_id", COLUMN_TEXT},
        {"TITLE", "title", COLUMN_TEXT},
        {"OBSERVABLES", "count", COLUMN_TEXT},
        {"OWNER", "by", COLUMN_TEXT},
        {"TOO LARGE TO MIRROR", "too_large", COLUMN_YES_NO},
    };
    const struct rpc_case_find find = {.text = cli_argument(cli, 0)};
    struct rpc_cloud_cases found = {0};
    int exit_code = cli_call(cli, RPC_CASE_FIND, &find, &found);
    if (exit_code != 0 || output_json(cli, &rpc_cloud_cases_codec, &found, &exit_code)) {
        return exit_code;
    }
    exit_code = output_list(cli, &rpc_cloud_case_codec, &found.cases.any, columns, COUNT(columns),
                            "Cisco XDR has no such casebook.");
    if (found.more) {
        cli_notes_more(cli, "More casebooks match. Give a longer text to find them.");
    }
    return exit_code;
}

static int run_case_mirror(struct cli *cli)
{
    const struct rpc_case_mirror mirror = {.cloud_id = cli_argument(cli, 0)};
    struct rpc_case_change change = {0};
    int exit_code = cli_call(cli, RPC_CASE_MIRROR, &mirror, &change);
    return exit_code != 0 ? exit_code : show_change(cli, &change, "mirrored");
}

static int run_case_refresh(struct cli *cli)
{
    const struct rpc_case_id params = {.casebook = cli_argument(cli, 0)};
    struct rpc_case casebook = {0};
    int exit_code = cli_call(cli, RPC_CASE_REFRESH, &params, &casebook);
    if (exit_code == 0 && !output_json(cli, &rpc_case_codec, &casebook, &exit_code)) {
        exit_code = show_case(cli, &casebook);
    }
    if (exit_code != 0 || slice_is(casebook.cloud, CASE_SAVING_SAVED) ||
        slice_is(casebook.cloud, CASE_SAVING_WAITING)) {
        return exit_code;
    }
    (void)fprintf(stderr, "muster: the case is not in sync with Cisco XDR: %s\n",
                  output_safe(&cli->arena, casebook.error));
    return CLI_EXIT_REFUSED;
}

const struct cli_command casebook_commands[] = {
    {
        .words = "case list",
        .arguments = {"[TEXT]", 0, 1},
        .summary = "List the cases, or those that have TEXT in the title or as an observable",
        .example = "muster case list evil.example",
        .options =
            CLI_OPTIONS(CLI_OPTION("--after", "CASE", "Next page: cases after this one"),
                        CLI_OPTION("--limit", "COUNT",
                                   "Maximum number of rows (default 100; all in a CSV file)")),
        .run = run_case_list,
    },
    {
        .words = "case show",
        .arguments = {"[CASE]", 0, 1},
        .summary = "Show a case, or the current one",
        .example = "muster case show 7",
        .run = run_case_show,
    },
    {
        .words = "case create",
        .arguments = {"[TITLE]", 0, 1},
        .summary = "Create a case and make it the current one",
        .example = "muster case create 'Invoice phishing'",
        .run = run_case_new,
    },
    {
        .words = "case add",
        .arguments = {"[CASE] VALUE|- ...", 1, CLI_ARGUMENTS_MAX},
        .summary = "Add observables to a case; - extracts them from text on stdin",
        .example = "muster case add 7 evil.example 192.0.2.7",
        .options = CLI_OPTIONS(CLI_OPTION(
            "--type", "TYPE", "Type of the values, if their form does not reveal it: email")),
        .run = run_case_add,
    },
    {
        .words = "case drop",
        .arguments = {"[CASE] VALUE ...", 1, CLI_ARGUMENTS_MAX},
        .summary = "Remove observables from a case",
        .example = "muster case drop 7 192.0.2.7",
        .run = run_case_drop,
    },
    {
        .words = "case edit",
        .arguments = {"[CASE]", 0, 1},
        .summary = "Change the title, description or TLP of a case",
        .example = "muster case edit 7 --title 'Payroll phishing' --tlp amber",
        .options = CLI_OPTIONS(
            CLI_OPTION("--title", "TEXT", "The new title"),
            CLI_OPTION("--description", "TEXT", "The new description"),
            CLI_OPTION("--tlp", "TLP", "Visibility in Cisco XDR: white, green, amber or red"),
            CLI_FLAG("--overwrite", "Edit the case although somebody else has edited it")),
        .run = run_case_edit,
    },
    {
        .words = "case note",
        .arguments = {"[CASE] TEXT", 0, 2},
        .summary = "Add a note to a case, or remove one",
        .example = "muster case note 7 'Ann has changed her password'",
        .options = CLI_OPTIONS(CLI_OPTION("--remove", "NOTE", "Remove this note")),
        .run = run_case_note,
    },
    {
        .words = "case assign",
        .arguments = {"CASE [NAME]", 1, 2},
        .summary = "Set the owner of a case, or remove the owner if NAME is left out",
        .example = "muster case assign 7 anna",
        .run = run_case_assign,
    },
    {
        .words = "case close",
        .arguments = {"[CASE]", 0, 1},
        .summary = "Close a case; a terminal asks first if something is left",
        .example = "muster case close 7",
        .options = CLI_OPTIONS(CLI_FLAG("--yes", "Do not ask")),
        .run = run_case_close,
    },
    {
        .words = "case reopen",
        .arguments = {"[CASE]", 0, 1},
        .summary = "Open a closed case again",
        .example = "muster case reopen 7",
        .run = run_case_reopen,
    },
    {
        .words = "case use",
        .arguments = {"CASE", 1, 1},
        .summary = "Make a case your current one",
        .example = "muster case use 7",
        .run = run_case_use,
    },
    {
        .words = "case export",
        .arguments = {"[CASE]", 0, 1},
        .summary = "Print a case as a file for other tools",
        .example = "muster case export 7 --csv",
        .options = CLI_OPTIONS(CLI_FLAG("--csv", "Write CSV instead of JSON")),
        .run = run_case_export,
    },
    {
        .words = "case delete",
        .arguments = {"CASE", 1, 1},
        .summary = "Delete a case",
        .example = "muster case delete 7 --in-cloud",
        .options = CLI_OPTIONS(CLI_OPTION_YES,
                               CLI_FLAG("--in-cloud", "Also delete its copy in Cisco XDR")),
        .run = run_case_remove,
    },
    {
        .words = "case find",
        .arguments = {"TEXT", 1, 1},
        .summary = "Find your organisation's casebooks in Cisco XDR",
        .example = "muster case find phishing",
        .run = run_case_find,
    },
    {
        .words = "case mirror",
        .arguments = {"CASEBOOK", 1, 1},
        .summary = "Mirror a casebook from Cisco XDR as a case in this cluster",
        .example = "muster case mirror CASEBOOK",
        .run = run_case_mirror,
    },
    {
        .words = "case refresh",
        .arguments = {"[CASE]", 0, 1},
        .summary = "Fetch what others changed in Cisco XDR, and show the case",
        .example = "muster case refresh 7",
        .run = run_case_refresh,
    },
    {0},
};
