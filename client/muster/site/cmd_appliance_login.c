/*
 * `muster appliance login add`, `check` and the others about the appliances that muster logs in to.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/array.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"
#include "protocol/schema/entries.h"

/* The leader logs in to the appliance meanwhile. */
#define VISIT_PATIENCE_MS 30000U
#define COMPARE "Compare it with the appliance's own: muster will trust no other."

static bool is(const struct rpc_entry *entry, const char *registration)
{
    return slice_equal(entry->registration, slice_of(registration));
}

static bool is_unregistered(const struct rpc_entry *entry)
{
    return is(entry, "not_registered") || is(entry, "off");
}

/* For people, `registration` says how far it can be believed. */
static struct rpc_entry in_words(struct cli *cli, struct rpc_entry entry)
{
    char words[OUTPUT_TEXT_SIZE];
    const char *proof = entry.proven ? " (proven)" : " (seen, unproven)";
    (void)snprintf(
        words, sizeof words, "%.*s%s",
        SLICE_ARG(is(&entry, "not_registered") ? slice_of("not registered") : entry.registration),
        is_unregistered(&entry) || is(&entry, "registered") ? proof : "");
    entry.registration = entry.ssh.size > 0 ? arena_copy(&cli->arena, slice_of(words))
                                            : slice_of("not seen: no SSH");
    return entry;
}

static int show_entries(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"NAME", "name", COLUMN_TEXT},
        {"SERIAL", "serial", COLUMN_SPARE},
        {"SSH", "ssh", COLUMN_TEXT},
        {"REGISTRATION", "registration", COLUMN_TEXT},
        {"SINCE", "since_ms", COLUMN_SPARE_TIME},
        {"STOPPED", "stopped", COLUMN_YES_NO},
        {"REST", "rest", COLUMN_TEXT},
        {"CLUSTER", "cluster", COLUMN_TEXT},
        {"ACCEPTED", "accepted", COLUMN_TEXT},
    };
    const struct rpc_entries *entries = result;
    struct rpc_entry rows[RPC_ENTRIES_MAX];
    for (size_t i = 0; i < entries->entries.count; i++) {
        rows[i] = in_words(cli, entries->entries.items[i]);
    }
    const int exit_code =
        output_list(cli, &rpc_entry_codec,
                    &(union list_of_rpc_entry){.items = rows, .count = entries->entries.count}.any,
                    columns, COUNT(columns),
                    "muster logs in to no appliance: registrations are recorded, not verified. See "
                    "`muster appliance login add`.");
    if (!compact && !cli->csv && entries->public_key.size > 0) {
        (void)printf("\nmuster's key:\n%s\n", output_safe(&cli->arena, entries->public_key));
    }
    return exit_code;
}

static int run_access(struct cli *cli)
{
    struct rpc_entries entries = {0};
    return cmd_read(cli, RPC_ENTRY_LIST, &entries, show_entries);
}

/* Whoever replaces an entry to change something else does not expect a new pin. */
static void warn_of_new_pin(struct cli *cli, const char *what, struct slice pinned,
                            struct slice shown)
{
    if (pinned.size > 0 && shown.size > 0 && !slice_equal(pinned, shown)) {
        (void)fprintf(stderr, "Warning: the %s has changed. Until now %s was pinned.\n", what,
                      output_safe(&cli->arena, pinned));
    }
}

/* Ask for the pins that were not given. False with `*exit_code` set. */
static bool confirm_pins(struct cli *cli, const struct rpc_entry *replaced,
                         struct rpc_entry_add *params, int *exit_code)
{
    const bool lacks_host_key = params->ssh.size > 0 && params->host_key.size == 0;
    const bool lacks_certificate =
        params->rest_url.size > 0 && params->certificate.size + params->rest_ca.size == 0;
    struct rpc_entry_pins shown = {0};
    if (lacks_host_key || lacks_certificate) {
        *exit_code = cli_call(cli, RPC_ENTRY_IDENTIFY, params, &shown);
    }
    if (*exit_code != 0) {
        return false;
    }
    warn_of_new_pin(cli, "host key", replaced->host_key, shown.host_key);
    warn_of_new_pin(cli, "certificate", replaced->certificate, shown.certificate);
    if (lacks_host_key) {
        params->host_key = slice_of(output_safe(&cli->arena, shown.host_key));
    }
    if (lacks_certificate) {
        params->certificate = slice_of(output_safe(&cli->arena, shown.certificate));
    }
    return (!lacks_host_key ||
            cli_confirm(cli, exit_code, "%s shows the host key %.*s. " COMPARE,
                        output_safe(&cli->arena, params->ssh), SLICE_ARG(params->host_key))) &&
           (!lacks_certificate ||
            cli_confirm(cli, exit_code, "%s shows a certificate with the key %.*s. " COMPARE,
                        output_safe(&cli->arena, params->rest_url),
                        SLICE_ARG(params->certificate)));
}

/* `*out` stays empty if no entry is replaced. Returns the exit code. */
static int find_replaced(struct cli *cli, const struct rpc_entry_add *params, struct rpc_entry *out)
{
    struct rpc_entries entries = {0};
    const int exit_code =
        params->replace ? cli_call(cli, RPC_ENTRY_LIST, &(struct rpc_empty){0}, &entries) : 0;
    const struct rpc_entry *all = entries.entries.items;
    for (size_t i = 0; exit_code == 0 && i < entries.entries.count; i++) {
        if (slice_equal(all[i].name, params->name)) {
            *out = all[i];
        }
    }
    return exit_code;
}

/* `--replace` forgets what is not given again. Ask first, because a user who adds REST access does
 * not expect to lose SSH access, or the reverse. False with `*exit_code` set. */
static bool confirm_loss(struct cli *cli, const struct rpc_entry *replaced,
                         const struct rpc_entry_add *params, int *exit_code)
{
    const char *loss = NULL;
    if (replaced->ssh.size > 0 && params->ssh.size == 0) {
        loss = "Without --host, muster no longer sees whether it is registered.";
    } else if (replaced->rest_url.size > 0 && params->rest_url.size == 0) {
        loss = "Without --rest-url, muster no longer reaches its dictionaries and quarantines.";
    } else {
        return true;
    }
    (void)fprintf(stderr, "%s\n", loss);
    return cli_confirm(cli, exit_code, "This ends that access to %.64s.", cli->arguments[0]);
}

static void print_added(struct cli *cli, const struct rpc_entry_add *params,
                        struct slice public_key)
{
    if (params->ssh.size > 0) {
        (void)printf("Added, with the host key %.*s.\nGive muster's user on the appliance this key "
                     "(sshconfig, USERKEY, NEW, commit):\n\n%s\n\n",
                     SLICE_ARG(params->host_key), output_safe(&cli->arena, public_key));
    }
    if (params->rest_url.size > 0) {
        (void)printf("Added its REST API, with %s%.*s.\n",
                     params->rest_ca.size > 0 ? "your CA" : "the certificate ",
                     SLICE_ARG(params->certificate));
    }
    (void)printf("Then run: muster appliance login check %.*s%s\n", SLICE_ARG(params->name),
                 params->ssh.size > 0 ? "" : " --rest");
}

static int add(struct cli *cli, struct rpc_entry_add *params)
{
    struct rpc_entries entries = {0};
    struct secret password = {0};
    struct rpc_entry replaced = {0};
    cli->timeout_ms = cli->timeout_ms == 0 ? VISIT_PATIENCE_MS : cli->timeout_ms;
    int exit_code = find_replaced(cli, params, &replaced);
    if (exit_code != 0 || !confirm_loss(cli, &replaced, params, &exit_code) ||
        !confirm_pins(cli, &replaced, params, &exit_code) ||
        (params->rest_url.size > 0 &&
         !cli_secret(cli, "--password-file", "Password on the appliance", &password, &exit_code))) {
        return exit_code;
    }
    params->password = secret_slice(&password);
    exit_code = cli_call(cli, RPC_ENTRY_ADD, params, &entries);
    secret_release(&password);
    if (exit_code == 0 && !output_json(cli, &rpc_entries_codec, &entries, &exit_code)) {
        print_added(cli, params, entries.public_key);
    }
    return exit_code;
}

static int run_add(struct cli *cli)
{
    char ca[RPC_ENTRY_CA_SIZE_MAX + 1];
    struct rpc_entry_add params = {
        .name = cli_argument(cli, 0),
        .serial = cli_value(cli, "--serial"),
        .machine = cli_value(cli, "--machine"),
        .ssh = cli_value(cli, "--host"),
        .ssh_user = cli_value(cli, "--user"),
        .host_key = cli_value(cli, "--host-key"),
        .sha1 = cli_has(cli, "--sha1"),
        .new_key = cli_has(cli, "--new-key"),
        .replace = cli_has(cli, "--replace"),
        .cluster = cli_value(cli, "--cluster"),
        .rest_url = cli_value(cli, "--rest-url"),
        .rest_user = cli_value(cli, "--rest-user"),
        .certificate = cli_value(cli, "--rest-pin"),
    };
    if (params.ssh.size + params.rest_url.size == 0 || params.serial.size == 0) {
        return cli_usage(cli, "--serial is needed, and --host or --rest-url");
    }
    if (params.rest_url.size == 0 && cli_has(cli, "--password-file")) {
        return cli_usage(cli, "--password-file needs --rest-url");
    }
    const char *path = cli_text(cli, "--rest-ca");
    const struct status status =
        path == NULL ? OK : cmd_read_ca(path, ca, sizeof ca, &params.rest_ca);
    return failed(status) ? cli_explain_status(cli, status) : add(cli, &params);
}

static void print_transcript(struct cli *cli, struct slice transcript)
{
    const char *text = transcript.data;
    size_t start = 0;
    for (size_t i = 0; i < transcript.size; i++) {
        if (text[i] == '\n') {
            (void)printf("%s\n", output_safe(&cli->arena, (struct slice){text + start, i - start}));
            start = i + 1;
        }
    }
}

static void explain_stop(const struct rpc_entry *entry)
{
    if (entry->stopped) {
        (void)fflush(stdout);
        (void)fprintf(stderr,
                      "  how to fix: give the user the key that `muster appliance login list` "
                      "shows, then check again.\n");
    }
}

static int print_needs(struct cli *cli, const union list_of_rpc_entry_need *needs)
{
    static const struct column columns[] = {
        {"NEEDED", "name", COLUMN_TEXT},
        {"STATE", "state", COLUMN_TEXT},
        {"DETAIL", "detail", COLUMN_WRAPPED},
    };
    if (needs->count == 0 || cli->csv) {
        return 0;
    }
    (void)printf("\n");
    return output_list(cli, &rpc_entry_need_codec, &needs->any, columns, COUNT(columns), "");
}

static bool has_need(const union list_of_rpc_entry_need *needs, const char *state)
{
    for (size_t i = 0; i < needs->count; i++) {
        if (slice_equal(needs->items[i].state, slice_of(state))) {
            return true;
        }
    }
    return false;
}

static void offer_transcript(const struct cli *cli, const struct rpc_entry_checked *checked)
{
    if (!cli_has(cli, "--transcript") &&
        (is(&checked->entry, "unknown") || has_need(&checked->needs, "failed"))) {
        (void)fflush(stdout);
        (void)fputs("Add --transcript to see what the appliance answered.\n", stderr);
    }
}

static const char *rest_in_words(const struct rpc_entry_checked *checked)
{
    if (has_need(&checked->needs, "failed")) {
        return "the login works, but listing or releasing would fail";
    }
    if (has_need(&checked->needs, "unsure")) {
        return checked->rest_serial_seen
                   ? "unsure: the login works, but listing or releasing is in doubt"
                   : "unsure: the login works, but listing or releasing is in doubt; no serial "
                     "number was compared";
    }
    return checked->rest_serial_seen ? "ok, with the right serial number"
                                     : "ok; no serial number was compared";
}

/* A gateway that works is unsure while a quarantine is empty, so a doubt counts only on request. */
static int rest_exit_code(const struct cli *cli, const struct rpc_entry_checked *checked,
                          int of_output)
{
    if (!slice_equal(checked->entry.rest, slice_of(LOGIN_REST_OK)) ||
        has_need(&checked->needs, "failed")) {
        return CLI_EXIT_UNREACHABLE;
    }
    return cli_has(cli, "--exit-code") && has_need(&checked->needs, "unsure") ? CLI_EXIT_WARNING
                                                                              : of_output;
}

static int run_check(struct cli *cli)
{
    static const struct column columns[] = {
        {"registration", "registration", COLUMN_TEXT},
        {"because", "detail", COLUMN_TEXT},
        {"since", "since_ms", COLUMN_TIME},
        {"accepted", "accepted", COLUMN_TEXT},
        {"release", "release", COLUMN_TEXT},
        {"clustered", "clustered", COLUMN_YES_NO},
        {"logins stopped", "stopped", COLUMN_YES_NO},
        {"REST API", "rest", COLUMN_TEXT},
        {"REST error", "rest_error", COLUMN_TEXT},
    };
    struct rpc_entry_checked checked = {0};
    cli->timeout_ms = cli->timeout_ms == 0 ? VISIT_PATIENCE_MS : cli->timeout_ms;
    int exit_code =
        cli_call(cli, RPC_ENTRY_CHECK, &(struct rpc_name){cli_argument(cli, 0)}, &checked);
    if (exit_code != 0) {
        return exit_code;
    }
    const bool is_rest_ok = slice_equal(checked.entry.rest, slice_of(LOGIN_REST_OK));
    checked.transcript.size = cli_has(cli, "--transcript") ? checked.transcript.size : 0;
    if (!output_json(cli, &rpc_entry_checked_codec, &checked, &exit_code)) {
        struct rpc_entry shown = in_words(cli, checked.entry);
        if (is_rest_ok) {
            shown.rest = slice_of(rest_in_words(&checked));
        }
        print_transcript(cli, checked.transcript);
        exit_code = output_facts(cli, &rpc_entry_codec, &shown, columns, COUNT(columns));
        if (exit_code == 0) {
            exit_code = print_needs(cli, &checked.needs);
        }
        explain_stop(&checked.entry);
        offer_transcript(cli, &checked);
    }
    if (cli_has(cli, "--rest")) {
        return rest_exit_code(cli, &checked, exit_code);
    }
    if (is_unregistered(&checked.entry)) {
        return exit_code;
    }
    return is(&checked.entry, "unreachable") ? CLI_EXIT_UNREACHABLE : CLI_EXIT_REFUSED;
}

static int run_accept(struct cli *cli)
{
    const struct rpc_entry_accept params = {cli_argument(cli, 0), cli_value(cli, "--reason")};
    return params.reason.size == 0 ? cli_usage(cli, "--reason is missing")
                                   : cli_call(cli, RPC_ENTRY_ACCEPT, &params, NULL);
}

static int run_remove(struct cli *cli)
{
    int exit_code = 0;
    if (!cli_confirm(cli, &exit_code,
                     "muster will no longer log in to %.64s, or see whether it is registered.",
                     cli->arguments[0])) {
        return exit_code;
    }
    return cli_call(cli, RPC_ENTRY_REMOVE, &(struct rpc_name){cli_argument(cli, 0)}, NULL);
}

const struct cli_command entry_commands[] = {
    {
        .words = "appliance login add",
        .arguments = {"NAME", 1, 1},
        .secret = "a password",
        .summary = "Let muster log in to an appliance, by SSH or through its REST API",
        .example = "muster appliance login add esa1 --host esa1 --serial 564D0A1B2C3D-FFFF",
        .options = CLI_OPTIONS(
            CLI_OPTION("--host", "HOST[:PORT]", "Address of the appliance's SSH service"),
            CLI_OPTION("--serial", "SERIAL", "Serial number that the appliance must show"),
            CLI_OPTION("--user", "NAME", "User on the appliance (default muster)"),
            CLI_OPTION("--machine", "HOST",
                       "Its host name in a cluster of appliances (default: that of --host)"),
            CLI_OPTION("--host-key", "SHA256:...", "Pin this host key, not the one that it shows"),
            CLI_FLAG("--sha1", "Allow SHA-1, which old releases need"),
            CLI_FLAG("--new-key", "Replace muster's key, for all appliances"),
            CLI_OPTION(
                "--rest-url", "URL",
                "https://HOST[:PORT], and /sma for a management appliance; asks for a password"),
            CLI_OPTION("--rest-user", "NAME", "User for the REST API (default: that of --user)"),
            CLI_OPTION_PASSWORD_FILE,
            CLI_OPTION("--rest-pin", "sha256//...",
                       "Pin this key of its certificate instead of the one that it shows"),
            CLI_OPTION("--rest-ca", "FILE", "Verify its certificate with this CA instead of a pin"),
            CLI_OPTION("--cluster", "NAME",
                       "Give the same name to all appliances that share their configuration"),
            CLI_FLAG("--replace", "Replace the login of this name; give all its options again"),
            CLI_OPTION_YES),
        .run = run_add,
    },
    {
        .words = "appliance login list",
        .summary = "List the appliances that muster logs in to, what it saw, and its key",
        .example = "muster appliance login list",
        .options = CLI_OPTIONS(CLI_OPTION_WATCH),
        .run = run_access,
    },
    {
        .words = "appliance login check",
        .arguments = {"NAME", 1, 1},
        .summary = "Check an appliance now; exit with 0 only if it is not registered",
        .example = "muster appliance login check esa1 --rest",
        .options = CLI_OPTIONS(
            CLI_FLAG("--transcript", "Print the SSH dialogue, and the keys of each REST answer"),
            CLI_FLAG("--rest", "Exit with 0 if blocking and releasing would work there"),
            CLI_FLAG("--exit-code", "With --rest: exit with 7 if something could not be verified")),
        .run = run_check,
    },
    {
        .words = "appliance login accept",
        .arguments = {"NAME", 1, 1},
        .summary = "Accept a second registration, or a menu that muster misreads or cannot read",
        .example = "muster appliance login accept esa2 --reason 'smart licensing'",
        .options = CLI_OPTIONS(CLI_OPTION("--reason", "TEXT", "Why it is accepted")),
        .run = run_accept,
    },
    {
        .words = "appliance login remove",
        .arguments = {"NAME", 1, 1},
        .summary = "Stop logging in to an appliance",
        .example = "muster appliance login remove esa1",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_remove,
    },
    {0},
};
