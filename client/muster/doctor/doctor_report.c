/*
 * `muster doctor --report`: one file that tells a maintainer how a site differs from what muster assumes.
 *
 * The file leaves the organisation. So only muster's own codes and counts, and an appliance's release and menu
 * verbs, are written as they are. Every other text is masked as unknown log lines are (mail_samples.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>
#include <sys/stat.h>

#include "assemble/mail_samples.h"
#include "base/text.h"
#include "catalogue/appliance_calls.h"
#include "cli/cli_output.h"
#include "doctor.h"
#include "protocol/methods.h"
#include "protocol/schema/cloud_check.h"
#include "protocol/schema/entries.h"
#include "try/try_programs.h"
#include "try/try_read.h"

/* The syslog service that `muster setup` enables always keeps its newest file here. */
#define SPOOL_FOLDER "/var/lib/muster-feed/syslog-mail"
#define TITLE "Report of muster "
#define VISIT_PATIENCE_MS 30000U

struct report {
    struct cli *cli;
    FILE *file;
};

static const char *mask(const struct report *report, struct slice text)
{
    char *masked = arena_alloc(&report->cli->arena, text.size + 1, 1);
    mail_logs_mask(text, masked);
    return output_safe(&report->cli->arena, slice_of(masked));
}

/* `why` is in muster's own words. The user also sees the `detail`, which may name a path or a host. */
static void write_gap(const struct report *report, const char *why, const char *detail)
{
    (void)fprintf(report->file, "Not gathered: %s\n", why);
    (void)fprintf(stderr, "Not gathered: %s %s\n", why,
                  output_safe(&report->cli->arena, slice_before_any(slice_of(detail), "\n")));
}

static bool ask(const struct report *report, enum rpc_method method, const void *params,
                void *result)
{
    struct connection_error error;
    char why[RPC_TEXT_SIZE_MAX];
    if (!failed(cli_try(report->cli, method, params, result, &error))) {
        return true;
    }
    if (error.code == RPC_UNAUTHORIZED) {
        write_gap(report, "it needs the role admin.", error.message);
    } else {
        (void)snprintf(why, sizeof why, "the node %s [%s].",
                       error.code == RPC_UNREACHABLE ? "cannot be reached" : "could not answer",
                       error.name);
        write_gap(report, why, error.message);
    }
    return false;
}

/* Ends a line. The codes and the HTTP status say what the mask takes from muster's own sentence. */
static void write_reason(const struct report *report, struct slice text, const struct coded *coded)
{
    const struct coded_value *values = coded->values.items;
    if (coded->code.size > 0) {
        (void)fprintf(report->file, " [%.*s]", SLICE_ARG(coded->code));
    }
    for (size_t i = 0; i < coded->values.count; i++) {
        if (values[i].code.size > 0) {
            (void)fprintf(report->file, " [%.*s]", SLICE_ARG(values[i].code));
        } else if (slice_ends(values[i].name, "status")) {
            (void)fprintf(report->file, " [HTTP %llu]", (unsigned long long)values[i].count);
        }
    }
    const bool is_menu =
        coded_is(coded, CODE_DIALOGUE_MENU) || coded_is(coded, CODE_DIALOGUE_MENU_UNKNOWN);
    (void)fprintf(report->file, " %s\n",
                  is_menu ? output_safe(&report->cli->arena, text) : mask(report, text));
}

static void write_findings(const struct report *report, const struct doctor *doctor)
{
    (void)fprintf(report->file, "\n== Checks ==\nOf %zu checks, these are not ok:\n",
                  doctor->view.findings.count);
    for (size_t i = 0; i < doctor->view.findings.count; i++) {
        const struct rpc_finding *finding = &doctor->items[i];
        const struct slice code =
            doctor->problem_codes[i].size > 0 ? doctor->problem_codes[i] : finding->code;
        if (!slice_is(finding->verdict, FINDING_VERDICT_OK)) {
            (void)fprintf(report->file, "%.*s: %.*s [%.*s]\n", SLICE_ARG(finding->group),
                          SLICE_ARG(finding->verdict), SLICE_ARG(code));
        }
    }
}

static void write_check(const struct report *report, const struct rpc_entry_checked *checked)
{
    const struct rpc_entry *entry = &checked->entry;
    const struct rpc_entry_need *needs = checked->needs.items;
    if (entry->registration.size > 0) {
        (void)fprintf(report->file, "Release: %.*s\nSSH: %.*s", SLICE_ARG(entry->release),
                      SLICE_ARG(entry->registration));
        write_reason(report, entry->detail, &entry->detail_coded);
    }
    if (entry->rest.size > 0) {
        (void)fprintf(report->file, "REST: %.*s", SLICE_ARG(entry->rest));
        write_reason(report, entry->rest_error, &entry->rest_error_coded);
    }
    for (size_t i = 0; i < checked->needs.count; i++) {
        (void)fprintf(report->file, "%s: %.*s", mask(report, needs[i].name),
                      SLICE_ARG(needs[i].state));
        write_reason(report, needs[i].detail, &needs[i].detail_coded);
    }
    for (struct slice rest = checked->transcript; rest.size > 0;) {
        const struct slice line = slice_take_until(&rest, "\n");
        (void)fprintf(report->file, "  %s\n",
                      slice_begins(line, "= ") ? output_safe(&report->cli->arena, line)
                                               : mask(report, line));
    }
}

static void write_appliances(const struct report *report)
{
    struct rpc_entries list = {0};
    (void)fputs("\n== Appliances ==\n", report->file);
    if (!ask(report, RPC_ENTRY_LIST, &(struct rpc_empty){0}, &list)) {
        return;
    }
    const struct rpc_entry *entries = list.entries.items;
    (void)fprintf(report->file, "muster has a login to %zu.\n", list.entries.count);
    for (size_t i = 0; i < list.entries.count; i++) {
        const char *name = output_safe(&report->cli->arena, entries[i].name);
        struct rpc_entry_checked checked = {0};
        (void)fprintf(stderr, "Checking %s, as appliance %zu\n", name, i + 1);
        (void)fprintf(report->file, "\n-- Appliance %zu --\n", i + 1);
        if (entries[i].stopped || slice_is(entries[i].rest, LOGIN_REST_STOPPED)) {
            write_gap(report, "logins are stopped, and another try might lock the account.", "");
        } else if (ask(report, RPC_ENTRY_CHECK, &(struct rpc_name){entries[i].name}, &checked)) {
            write_check(report, &checked);
            continue;
        }
        write_check(report, &(struct rpc_entry_checked){.entry = entries[i]});
    }
}

static void write_export(const struct report *report)
{
    struct rpc_export export = {0};
    struct rpc_dead_letters dead = {0};
    (void)fputs("\n== Export ==\n", report->file);
    if (!ask(report, RPC_EXPORT_STATUS, &(struct rpc_empty){0}, &export)) {
        return;
    }
    (void)fprintf(report->file, "State: %.*s", SLICE_ARG(export.state));
    write_reason(report, export.last_error, &export.last_error_coded);
    if (ask(report, RPC_EXPORT_DEAD_LETTERS, &(struct rpc_page){.limit = 1}, &dead) &&
        dead.dead_letters.count > 0) {
        const struct rpc_dead_letter *first = dead.dead_letters.items;
        (void)fputs("First dead letter:", report->file);
        write_reason(report, first->reason, &first->reason_coded);
    }
}

static void write_probe_rows(const struct report *report, union list_of_rpc_probe_row list)
{
    const struct rpc_probe_row *rows = list.items;
    for (size_t i = 0; i < list.count; i++) {
        (void)fprintf(report->file, "%-8.*s %3.0llu %.*s: %.*s %s\n", SLICE_ARG(rows[i].outcome),
                      (unsigned long long)rows[i].status, SLICE_ARG(rows[i].name),
                      SLICE_ARG(rows[i].note), mask(report, rows[i].detail));
    }
}

/* The check writes to Cisco XDR, so the report begins none. */
static void write_probe(const struct report *report)
{
    struct rpc_probe probe = {0};
    (void)fputs("\n== Last cloud check ==\n", report->file);
    if (!ask(report, RPC_CLOUD_CHECK, &(struct rpc_probe_order){0}, &probe)) {
        return;
    }
    if (!probe.done) {
        write_gap(report, "this leader has finished no `muster cloud check`.", "");
    }
    write_probe_rows(report, probe.calls);
    write_probe_rows(report, probe.questions);
}

static void write_log_lines(const struct report *report)
{
    struct cli *cli = report->cli;
    const char *path = cli_text(cli, "--log");
    struct try_sources *sources = arena_alloc(&cli->arena, 1, sizeof *sources);
    struct buffer samples = {0};
    struct try_summary summary = {.samples = &samples};
    int exit_code = 0;
    (void)fputs("\n== Log lines ==\n", report->file);
    struct status status =
        try_sources_add(sources, path != NULL ? path : SPOOL_FOLDER, &cli->arena);
    if (!failed(status)) {
        try_catch_signals();
        status = try_read(cli, sources, NULL, &summary, &exit_code);
    }
    if (failed(status)) {
        write_gap(report, "no log could be read. Name one with --log.", status.message);
    } else if (exit_code != 0 || try_is_interrupted()) {
        write_gap(report, "some or all of the log, which muster-feed could not read.", "");
    }
    if (summary.line_count > 0) {
        (void)fprintf(report->file, "%llu of %llu were not understood.\n%.*s",
                      (unsigned long long)summary.unknown_count,
                      (unsigned long long)summary.line_count, SLICE_ARG(buffer_slice(&samples)));
    }
    buffer_release(&samples);
}

/* A log is easily given to --report instead of --log. */
static bool has_other_content(const char *path)
{
    char start[sizeof TITLE] = "";
    struct stat facts;
    if (stat(path, &facts) != 0 || !S_ISREG(facts.st_mode) || facts.st_size == 0) {
        return false;
    }
    FILE *file = fopen(path, "re");
    if (file != NULL) {
        (void)!fread(start, 1, strlen(TITLE), file);
        (void)fclose(file);
    }
    return strcmp(start, TITLE) != 0;
}

struct status doctor_write_report(const struct doctor *doctor, const char *path)
{
    if (has_other_content(path)) {
        return fail(STATUS_INVALID,
                    "%.80s exists, and is no earlier report\nName a new file. To read a log, add "
                    "--log PATH.",
                    path);
    }
    const struct report report = {doctor->cli, fopen(path, "we")};
    if (report.file == NULL) {
        return fail_errno(errno, "write %s", path);
    }
    if (report.cli->timeout_ms == 0) {
        report.cli->timeout_ms = VISIT_PATIENCE_MS;
    }
    (void)fflush(stdout);
    (void)fputs(TITLE MUSTER_VERSION ". In masked text, x stands for a letter and 0 for a digit.\n",
                report.file);
    write_findings(&report, doctor);
    write_appliances(&report);
    write_export(&report);
    write_probe(&report);
    write_log_lines(&report);
    const bool has_failed = ferror(report.file) != 0;
    if (fclose(report.file) != 0 || has_failed) {
        return fail_errno(errno, "write %s", path);
    }
    (void)fprintf(stderr,
                  "Wrote %s. Read it, and fill in each masked word that matters and names nobody.\n"
                  "See \"Report a difference\" in the manual's guide \"Troubleshooting\".\n",
                  path);
    return OK;
}
