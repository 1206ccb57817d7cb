/*
 * `muster registration`, also known as `muster cloudserviceconfig`: the cluster's one registration
 * with the cloud.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/secret.h"
#include "catalogue/refusals.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "cloud_lines.h"
#include "protocol/methods.h"
#include "way.h"

#define WAIT_DEFAULT_MS 180000U /* Appliances take up to two minutes. */
#define CALL_DEADLINE_MS 30000U
#define LOOK_MS 1000U
#define WATCH_MS 300U /* A step of a registration takes at least as long. */

static void print_way(const struct way *way)
{
    (void)printf("  provides    %s\n  requires    %s\n  to undo     %s\n  tested with %s\n  "
                 "monitored   %s\n",
                 way->gives, way->needs, way->undone, way->tried, way->watched);
}

static void print_doubts(struct cli *cli, const struct rpc_registration *registration)
{
    const struct rpc_leftover *all = registration->leftovers.items;
    char at[OUTPUT_TEXT_SIZE];
    if (!registration->outdated && registration->leftovers.count == 0) {
        return;
    }
    (void)printf("\n");
    if (registration->outdated) {
        (void)printf("The cluster was recovered or restored, and may have missed a registration or "
                     "deregistration.\n");
    }
    for (size_t i = 0; i < registration->leftovers.count; i++) {
        (void)printf(
            "Forgotten at %s, and perhaps still in Cisco XDR: %s of %s (%s), in %s %s %s\n",
            output_time(all[i].forgotten_at_ms, at), output_safe(&cli->arena, all[i].through),
            output_safe(&cli->arena, all[i].machine), output_safe(&cli->arena, all[i].serial),
            output_safe(&cli->arena, all[i].region), output_safe(&cli->arena, all[i].tenant),
            output_safe(&cli->arena, all[i].device_id));
    }
    (void)printf("Compare with the portal and delete what is left there. Then: muster registration "
                 "confirm\n");
}

static int show_registration(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"state", "state", COLUMN_TEXT},
        {"checked", "verified", COLUMN_TEXT},
        {"region", "region", COLUMN_TEXT},
        {"through", "through", COLUMN_TEXT},
        {"url", "url", COLUMN_TEXT},
        {"mode", "mode", COLUMN_TEXT},
        {"machine", "machine", COLUMN_TEXT},
        {"not a member", "lost", COLUMN_YES_NO},
        {"serial", "serial", COLUMN_TEXT},
        {"device", "device_id", COLUMN_TEXT},
        {"tenant", "tenant", COLUMN_TEXT},
        {"since", "since_ms", COLUMN_TIME},
        {"attempt", "attempt", COLUMN_TALLY},
        {"next try", "next_try_ms", COLUMN_TIME},
        {"error code", "error_code", COLUMN_TEXT},
        {"error", "error", COLUMN_TEXT},
        {"certificate until", "not_after_ms", COLUMN_TIME},
        {"not confirmed", "unconfirmed", COLUMN_YES_NO},
        {"appliance", "appliance", COLUMN_TEXT},
    };
    if (compact) {
        cloud_lines_registration(cli, result);
        return 0;
    }
    struct rpc_registration shown = *(const struct rpc_registration *)result;
    shown.verified = slice_of(way_verification(shown.verified));
    if (slice_equal(shown.appliance, shown.serial)) {
        shown.appliance.size = 0;
    }
    int exit_code = output_facts(cli, &rpc_registration_codec, &shown, columns, COUNT(columns));
    if (!cli->csv) {
        print_doubts(cli, &shown);
    }
    return exit_code;
}

static void print_appliances(struct cli *cli, const struct rpc_registration *registration,
                             FILE *out)
{
    const struct rpc_registrant *all = registration->appliances.items;
    if (registration->misplaced) {
        (void)fputs("\nThe registration is recorded for a node that no login or log shows to be an "
                    "appliance. Name the registered appliance.\n",
                    out);
    } else if (!way_get(registration->through)->is_recorded) {
        return;
    }
    (void)fputs("\nAppliances, for `muster registration register --appliance NAME`\n", out);
    if (registration->appliances.count == 0) {
        (void)fputs(
            "  none yet: give its serial number, or add it with `muster appliance login add`\n",
            out);
    }
    for (size_t i = 0; i < registration->appliances.count; i++) {
        const struct slice seen = all[i].registration;
        (void)fprintf(out, "  %s (%s)%s%s\n", output_safe(&cli->arena, all[i].name),
                      output_safe(&cli->arena, all[i].serial), seen.size > 0 ? ": " : "",
                      slice_equal(seen, slice_of(LOGIN_REGISTRATION_NOT_REGISTERED))
                          ? "not registered"
                          : output_safe(&cli->arena, seen));
    }
}

/* With the way that was chosen, or those that there are. */
static int show_with_ways(struct cli *cli, const void *result, bool compact)
{
    const struct rpc_registration *registration = result;
    int exit_code = show_registration(cli, result, compact);
    const struct way *chosen = way_get(registration->through);
    if (compact || exit_code != 0 || chosen->name == NULL) {
        return exit_code;
    }
    if (!slice_equal(registration->state, slice_of(REGISTRATION_STATE_DISABLED))) {
        if (registration->misplaced ||
            slice_equal(registration->state, slice_of(REGISTRATION_STATE_ENABLED))) {
            print_appliances(cli, registration, stdout);
        }
        (void)printf("\nRegistration method\n");
        print_way(chosen);
        return 0;
    }
    for (size_t i = 0; i < WAY_COUNT; i++) {
        if (ways[i].name[0] != '\0') {
            (void)printf("\nmuster registration enable REGION --through %s\n", ways[i].name);
            print_way(&ways[i]);
        }
    }
    return 0;
}

static int run_registration_status(struct cli *cli)
{
    struct rpc_registration registration = {0};
    return cmd_read(cli, RPC_REGISTRATION_STATUS, &registration, show_with_ways);
}

static int run_registration_enable(struct cli *cli)
{
    struct rpc_enable enable = {.region = cli_argument(cli, 0),
                                .mode = cli_value(cli, "--mode"),
                                .machine = cli_value(cli, "--machine"),
                                .through = cli_value(cli, "--through"),
                                .url = cli_value(cli, "--url")};
    return cli_call(cli, RPC_REGISTRATION_ENABLE, &enable, NULL);
}

static int run_registration_disable(struct cli *cli)
{
    struct rpc_disable disable = {.mode = cli_value(cli, "--mode"),
                                  .machine = cli_value(cli, "--machine")};
    int exit_code = 0;
    if (!cli_confirm(cli, &exit_code,
                     "The cloud service will be disabled for the whole cluster. This does not stop "
                     "the export, cases or the pivot menu, which use the API client.")) {
        return exit_code;
    }
    return cli_call(cli, RPC_REGISTRATION_DISABLE, &disable, NULL);
}

static bool is_state(const struct rpc_registration *registration, const char *state)
{
    return slice_equal(registration->state, slice_of(state));
}

static bool is_under_way(const struct rpc_registration *registration)
{
    return is_state(registration, "registering") || is_state(registration, "deregistering");
}

static void show_progress(struct cli *cli, char last[CMD_PROGRESS_SIZE],
                          const struct rpc_registration *registration)
{
    char since[OUTPUT_TEXT_SIZE];
    char next[OUTPUT_TEXT_SIZE];
    char attempt[OUTPUT_TEXT_SIZE] = "";
    bool retrying = registration->attempt > 1 && registration->next_try_ms > 0;
    if (registration->attempt > 1) {
        (void)snprintf(attempt, sizeof attempt, ", attempt %llu",
                       (unsigned long long)registration->attempt);
    }
    cmd_progress(
        last, "%s since %s%s%s%s%s%.100s ...", output_safe(&cli->arena, registration->state),
        output_time(registration->since_ms, since), attempt, retrying ? ", next try " : "",
        retrying ? output_time(registration->next_try_ms, next) : "",
        registration->error.size > 0 ? ": " : "", output_safe(&cli->arena, registration->error));
}

/* Look again. False, and `*registration` stays, if nobody answers: a change of leader in between is no
 * reason to give up. What was seen before is let go of, however long it takes. */
static bool look_again(struct cli *cli, struct rpc_registration *registration)
{
    struct rpc_empty empty = {0};
    struct rpc_registration next = {0};
    struct connection_error error;
    struct arena before = cli->arena;
    cli->arena = (struct arena){0};
    if (failed(cli_try(cli, RPC_REGISTRATION_STATUS, &empty, &next, &error))) {
        arena_release(&cli->arena);
        cli->arena = before;
        return false;
    }
    *registration = next;
    arena_release(&before);
    return true;
}

/* Follow what has begun until it ends, or our patience. `*registration` is the last one seen. */
static struct status follow(struct cli *cli, uint64_t deadline_ms,
                            struct rpc_registration *registration)
{
    char last[CMD_PROGRESS_SIZE] = "";
    struct status status = OK;
    while (is_under_way(registration)) {
        show_progress(cli, last, registration);
        if (clock_monotonic_ms() >= deadline_ms) {
            status =
                fail(STATUS_UNKNOWN, "it is still in progress and continues in the background");
            break;
        }
        cmd_pause(LOOK_MS);
        if (!look_again(cli, registration)) {
            cmd_progress(last, "Waiting for an answer ...");
        }
    }
    cmd_progress_end(last);
    return status;
}

/* Nobody named the appliance, and muster has not seen the registration. */
static void explain_choice(struct cli *cli, const struct rpc_registration *registration)
{
    (void)fflush(stdout);
    if (registration->misplaced) {
        print_appliances(cli, registration, stderr);
    } else if (registration->appliances.count > 1) {
        (void)fprintf(
            stderr,
            "\nmuster chose %s by this node's setting `serial`. If you registered another "
            "appliance, run `muster registration deregister`, then name it.\n",
            output_safe(&cli->arena, registration->serial));
        print_appliances(cli, registration, stderr);
    }
}

static int conclude(struct cli *cli, const struct rpc_registration *registration)
{
    int exit_code = 0;
    if (!output_json(cli, &rpc_registration_codec, registration, &exit_code)) {
        exit_code = show_registration(cli, registration, false);
    }
    if (slice_equal(registration->verified, slice_of(REGISTRATION_PROOF_RECORDED)) &&
        !cli_has(cli, "--appliance")) {
        explain_choice(cli, registration);
    }
    if (is_state(registration, "registered") && way_get(registration->through)->needs_module) {
        (void)fprintf(stderr,
                      "Last step: in the portal, add the appliance as an integration module "
                      "(Add New Module), and choose this device there.\n");
    }
    return is_state(registration, "failed") ? CLI_EXIT_ERROR : exit_code;
}

static int run(struct cli *cli, enum rpc_method method, const void *params)
{
    struct rpc_registration registration = {0};
    uint64_t patience_ms = cli->timeout_ms > 0 ? cli->timeout_ms : WAIT_DEFAULT_MS;
    uint64_t deadline_ms = clock_monotonic_ms() + patience_ms;
    if (cli->timeout_ms == 0 || cli->timeout_ms > CALL_DEADLINE_MS) {
        cli->timeout_ms = CALL_DEADLINE_MS;
    }
    int exit_code = cli_call(cli, method, params, &registration);
    if (exit_code != 0) {
        return exit_code;
    }
    if (!cli_has(cli, "--no-wait")) {
        struct status status = follow(cli, deadline_ms, &registration);
        if (failed(status)) {
            return cli_explain_status(cli, status);
        }
    }
    return conclude(cli, &registration);
}

/* Where no token is needed, a person's yes is. */
static int register_confirmed(struct cli *cli, const char *what)
{
    struct rpc_register params = {.appliance = cli_value(cli, "--appliance"),
                                  .mode = cli_value(cli, "--mode"),
                                  .machine = cli_value(cli, "--machine")};
    int exit_code = 0;
    if (!cli_confirm(cli, &exit_code, "%s", what)) {
        return exit_code;
    }
    return run(cli, RPC_REGISTRATION_REGISTER, &params);
}

static int register_appliance(struct cli *cli)
{
    const struct slice named = cli_value(cli, "--appliance");
    struct rpc_cluster_status cluster = {0};
    char what[RPC_TEXT_SIZE_MAX];
    const int exit_code = cli_call(cli, RPC_CLUSTER_STATUS, &(struct rpc_empty){0}, &cluster);
    if (exit_code != 0) {
        return exit_code;
    }
    (void)snprintf(what, sizeof what,
                   "%.64s was registered in its own interface (Network > Cloud Service "
                   "Settings), with a token from the portal, and shows that it is registered.%s",
                   named.size > 0 ? output_safe(&cli->arena, named) : "The appliance",
                   cluster.registration.misplaced ? " This replaces what was recorded for a node."
                                                  : "");
    return register_confirmed(cli, what);
}

/* An appliance or a connector whose registration was forgotten. muster may be unable to look there. */
static const struct rpc_leftover *find_device_leftover(const struct rpc_registration *registration)
{
    const struct rpc_leftover *all = registration->leftovers.items;
    for (size_t i = 0; i < registration->leftovers.count; i++) {
        if (way_get(all[i].through)->needs_module) {
            return &all[i];
        }
    }
    return NULL;
}

/* The cloud may have a registration already. A script is only told. */
static bool may_register(struct cli *cli, int *exit_code)
{
    struct rpc_registration registration = {0};
    struct connection_error error;
    if (failed(
            cli_try(cli, RPC_REGISTRATION_STATUS, &(struct rpc_empty){0}, &registration, &error))) {
        return true;
    }
    const struct rpc_leftover *leftover = find_device_leftover(&registration);
    if (registration.outdated) {
        (void)fputs("muster: warning: the cluster was recovered or restored, and may have missed a "
                    "registration. If the portal lists one, delete it first.\n",
                    stderr);
    } else if (leftover != NULL) {
        (void)fprintf(stderr,
                      "muster: warning: the registration of %s was forgotten, and may still be in "
                      "Cisco XDR. If the portal lists it, delete it first.\n",
                      output_safe(&cli->arena, leftover->machine));
    } else {
        return true;
    }
    return isatty(STDIN_FILENO) == 0 ||
           cli_confirm(cli, exit_code, "Otherwise this makes a second one.");
}

static int run_registration_register(struct cli *cli)
{
    struct secret token = {0};
    int exit_code = 0;
    if (!may_register(cli, &exit_code)) {
        return exit_code;
    }
    /* With a token the way is known, and no leader is needed to ask for it. */
    if (!cli_has(cli, "--token-file")) {
        struct rpc_registration registration = {0};
        exit_code = cli_call(cli, RPC_REGISTRATION_STATUS, &(struct rpc_empty){0}, &registration);
        if (exit_code != 0) {
            return exit_code;
        }
        const struct way *way = way_get(registration.through);
        if (way->is_recorded || cli_has(cli, "--appliance")) {
            return register_appliance(cli);
        }
        if (way->consent != NULL) {
            return register_confirmed(cli, way->consent);
        }
        if (is_state(&registration, "disabled")) {
            return cli_explain_status(cli, fail_as(STATUS_REFUSED, CODED_REFUSAL_DISABLED()));
        }
    }
    if (!cli_secret(cli, "--token-file", "Registration token", &token, &exit_code)) {
        return exit_code;
    }
    struct rpc_register params = {
        .token = secret_slice(&token),
        .appliance = cli_value(cli, "--appliance"),
        .mode = cli_value(cli, "--mode"),
        .machine = cli_value(cli, "--machine"),
    };
    exit_code = run(cli, RPC_REGISTRATION_REGISTER, &params);
    secret_release(&token);
    return exit_code;
}

static int run_registration_deregister(struct cli *cli)
{
    struct rpc_deregister params = {.mode = cli_value(cli, "--mode"),
                                    .machine = cli_value(cli, "--machine"),
                                    .forget = cli_has(cli, "--forget")};
    struct rpc_registration registration = {0};
    int exit_code = cli_call(cli, RPC_REGISTRATION_STATUS, &(struct rpc_empty){0}, &registration);
    if (exit_code != 0) {
        return exit_code;
    }
    const char *what =
        way_get(registration.through)->is_recorded && !params.forget
            ? "The appliance was deregistered in its own interface, and the cluster forgets its "
              "registration."
        : params.forget
            ? "The cluster will forget the registration and NOT ask Cisco XDR to delete the "
              "device. Do this only if the portal no longer lists it, or will never accept it "
              "again."
            : "The registered machine will be deregistered in Cisco XDR, for the whole cluster.";
    if (!cli_confirm(cli, &exit_code, "%s", what)) {
        return exit_code;
    }
    return run(cli, RPC_REGISTRATION_DEREGISTER, &params);
}

static int run_registration_confirm(struct cli *cli)
{
    struct rpc_empty empty = {0};
    struct rpc_registration registration = {0};
    int exit_code = cli_call(cli, RPC_REGISTRATION_STATUS, &empty, &registration);
    if (exit_code != 0) {
        return exit_code;
    }
    const struct rpc_confirm params = {.epoch = registration.epoch};
    const struct slice own =
        is_state(&registration, "enabled") ? slice_of("") : registration.serial;
    if (!cli_confirm(cli, &exit_code,
                     "You confirm that the portal lists no registration of this cluster%s%s.",
                     own.size > 0 ? " but that of " : "", output_safe(&cli->arena, own))) {
        return exit_code;
    }
    return cli_call(cli, RPC_REGISTRATION_CONFIRM, &params, NULL);
}

static int run_registration_hand_over(struct cli *cli)
{
    struct rpc_name heir = {.name = cli_argument(cli, 0)};
    int exit_code = 0;
    if (!cli_confirm(cli, &exit_code, "%.64s will become the registered machine.",
                     cli->arguments[0])) {
        return exit_code;
    }
    return cli_call(cli, RPC_REGISTRATION_HAND_OVER, &heir, NULL);
}

/* ---- Watching ---- */

/* What of a registration moves while it is watched: a line for each. */
struct watched {
    uint64_t epoch;
    uint64_t since_ms;
    uint64_t attempt;
    uint64_t next_try_ms;
    char error[RPC_TEXT_SIZE_MAX + 1];
};

static int show_change(struct cli *cli, struct watched *seen,
                       const struct rpc_registration *registration)
{
    struct watched now = {.epoch = registration->epoch,
                          .since_ms = registration->since_ms,
                          .attempt = registration->attempt,
                          .next_try_ms = registration->next_try_ms};
    char at[OUTPUT_TEXT_SIZE];
    int exit_code = 0;
    (void)slice_to_text(registration->error, now.error, sizeof(now.error));
    if (now.epoch == seen->epoch && now.since_ms == seen->since_ms &&
        now.attempt == seen->attempt && now.next_try_ms == seen->next_try_ms &&
        strcmp(now.error, seen->error) == 0) {
        return 0;
    }
    *seen = now;
    if (!output_json_line(cli, &rpc_registration_codec, registration, &exit_code)) {
        (void)printf("%s  ", output_time(clock_now_ms(), at));
        exit_code = show_registration(cli, registration, true);
    }
    (void)fflush(stdout);
    return exit_code;
}

/* A device that the cloud does not take is not what was wanted. */
static int verdict(const struct rpc_registration *registration)
{
    bool held = is_state(registration, "registered") && registration->error_code.size > 0;
    return held || is_state(registration, "failed") ? CLI_EXIT_REFUSED : 0;
}

static int run_registration_watch(struct cli *cli)
{
    struct rpc_empty empty = {0};
    struct rpc_registration registration = {0};
    struct watched seen = {.epoch = UINT64_MAX};
    char last[CMD_PROGRESS_SIZE] = "";
    int exit_code = cli_call(cli, RPC_REGISTRATION_STATUS, &empty, &registration);
    if (exit_code == 0) {
        exit_code = show_change(cli, &seen, &registration);
    }
    while (exit_code == 0 && is_under_way(&registration) && ferror(stdout) == 0) {
        cmd_pause(WATCH_MS);
        if (look_again(cli, &registration)) {
            exit_code = show_change(cli, &seen, &registration);
        } else {
            cmd_progress(last, "Waiting for an answer ...");
        }
    }
    cmd_progress_end(last);
    return exit_code != 0 ? exit_code : verdict(&registration);
}

#define MACHINE                                                                                    \
    CLI_OPTION("--mode", "MODE", "Must be \"machine\" in a cluster"),                              \
        CLI_OPTION("--machine", "NODE", "Must be the node that you are connected to")
#define REGISTER                                                                                   \
    CLI_OPTION("--appliance", "NAME",                                                              \
               "The appliance that you registered, by name or serial number"),                     \
        CLI_OPTION("--token-file", "FILE", "Read the token from FILE, or from stdin if it is -"),  \
        CLI_OPTION_YES, CLI_FLAG("--wait", "Show progress until it is done (default)"),            \
        CLI_FLAG("--no-wait", "Do not wait for the outcome"), MACHINE
#define DEREGISTER                                                                                 \
    CLI_OPTION_YES, CLI_FLAG("--wait", "Show progress until it is done (default)"),                \
        CLI_FLAG("--no-wait", "Do not wait for the outcome"), MACHINE,                             \
        CLI_FLAG("--forget",                                                                       \
                 "The portal has already deleted the device: do not contact Cisco XDR")
#define REGISTRATION_TOKEN "a registration token"

static const char enable_summary[] =
    "Enable the Cisco XDR service and choose its region: AMERICAS, EUROPE, or APJC (relay only)";
static const char disable_summary[] = "Disable the Cisco XDR service";
static const char register_summary[] =
    "Record which appliance is registered, or register this node's connector or a relay";
static const char deregister_summary[] = "Deregister the cluster";
static const char registration_status_summary[] = "Show the state of the registration";

const struct cli_command registration_commands[] = {
    {
        .words = "registration status",
        .summary = registration_status_summary,
        .example = "muster registration status --watch",
        .options = CLI_OPTIONS(CLI_OPTION_WATCH),
        .run = run_registration_status,
    },
    {
        .words = "registration watch",
        .summary = "Show each change of the registration until it succeeds (exit 0) or fails (3)",
        .example = "muster registration watch",
        .run = run_registration_watch,
    },
    {
        .words = "registration enable",
        .arguments = {"REGION", 1, 1},
        .summary = enable_summary,
        .example = "muster registration enable EUROPE --through appliance",
        .options = CLI_OPTIONS(
            MACHINE,
            CLI_OPTION(
                "--through", "WAY",
                "Registration method. appliance: in the appliance's own interface; connector: "
                "through its connector program; relay: Cisco XDR queries the cluster at --url"),
            CLI_OPTION("--url", "URL", "Public URL of muster-web's relay")),
        .run = run_registration_enable,
    },
    {
        .words = "registration disable",
        .summary = disable_summary,
        .example = "muster registration disable",
        .options = CLI_OPTIONS(CLI_OPTION_YES, MACHINE),
        .run = run_registration_disable,
    },
    {
        .words = "registration register",
        .secret = REGISTRATION_TOKEN,
        .summary = register_summary,
        .example = "muster registration register --appliance esa1",
        .options = CLI_OPTIONS(REGISTER),
        .run = run_registration_register,
    },
    {
        .words = "registration deregister",
        .summary = deregister_summary,
        .example = "muster registration deregister --forget",
        .options = CLI_OPTIONS(DEREGISTER),
        .run = run_registration_deregister,
    },
    {
        .words = "registration confirm",
        .summary = "Confirm that the portal lists no other registration of this cluster",
        .example = "muster registration confirm",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_registration_confirm,
    },
    {
        .words = "registration hand-over",
        .arguments = {"NODE", 1, 1},
        .summary = "Make NODE the registered machine, so that the current one can leave",
        .example = "muster registration hand-over mx2",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_registration_hand_over,
    },
    {0},
};

const struct cli_command cloudserviceconfig_commands[] = {
    {
        .words = "cloudserviceconfig status",
        .is_hidden = true,
        .summary = registration_status_summary,
        .example = "muster cloudserviceconfig status",
        .options = CLI_OPTIONS(CLI_OPTION_WATCH),
        .run = run_registration_status,
    },
    {
        .words = "cloudserviceconfig enable",
        .is_hidden = true,
        .arguments = {"REGION", 1, 1},
        .summary = enable_summary,
        .example = "muster cloudserviceconfig enable EUROPE",
        .options = CLI_OPTIONS(MACHINE),
        .run = run_registration_enable,
    },
    {
        .words = "cloudserviceconfig disable",
        .is_hidden = true,
        .summary = disable_summary,
        .example = "muster cloudserviceconfig disable",
        .options = CLI_OPTIONS(CLI_OPTION_YES, MACHINE),
        .run = run_registration_disable,
    },
    {
        .words = "cloudserviceconfig settrs",
        .is_hidden = true,
        .arguments = {"REGION", 1, 1},
        .summary = "Choose the Cisco XDR (Threat Response) server",
        .example = "muster cloudserviceconfig settrs EUROPE",
        .options = CLI_OPTIONS(MACHINE),
        .run = run_registration_enable,
    },
    {
        .words = "cloudserviceconfig register",
        .is_hidden = true,
        .secret = REGISTRATION_TOKEN,
        .summary = register_summary,
        .example = "muster cloudserviceconfig register",
        .options = CLI_OPTIONS(REGISTER),
        .run = run_registration_register,
    },
    {
        .words = "cloudserviceconfig deregister",
        .is_hidden = true,
        .summary = deregister_summary,
        .example = "muster cloudserviceconfig deregister",
        .options = CLI_OPTIONS(DEREGISTER),
        .run = run_registration_deregister,
    },
    {0},
};
