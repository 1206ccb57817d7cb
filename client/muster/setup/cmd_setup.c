/*
 * `muster setup`: makes this host ready, as the first member of a cluster or as a further one. setup.h has the overview.
 *
 * Exit code: 0 although `muster doctor` warns; 1 if it finds a failure; 7 if an option had no effect because somebody
 * wrote its file; otherwise that of the step that failed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/hex.h"
#include "cli/cmd.h"
#include "cli/status_view.h"
#include "setup.h"
#include "setup_certificate.h"

/* ---- Before the plan ---- */

/* The lock lasts as long as the program. */
static struct status lock_folder(void)
{
    if (geteuid() != 0) {
        return fail(STATUS_UNAUTHORIZED, "setup writes to " SETUP_FOLDER "\nRun it as root.");
    }
    const int fd = open(SETUP_FOLDER, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return fail(STATUS_NOT_FOUND, "there is no " SETUP_FOLDER "\nInstall the package first.");
    }
    return flock(fd, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK
               ? OK
               : fail(STATUS_BUSY, "another `muster setup` is running on this host");
}

/* Also one that is cut or mistyped, which must not be shown as the name of a missing file. */
static bool is_token(const char *value)
{
    return fnmatch("muster[0-9].*", value, 0) == 0;
}

static int take_token(struct setup *setup)
{
    const char **value = &setup->cli->values[CLI_SETUP_JOIN];
    int exit_code = 0;
    if (is_token(*value)) {
        exit_code = setup_result(setup, secret_copy(&setup->token, slice_of(*value)));
        /* This ends its showing in the list of processes. */
        memset((char *)(uintptr_t)*value, 'x', strlen(*value));
        return exit_code;
    }
    if (strcmp(*value, "-") == 0 && isatty(STDIN_FILENO) != 0) {
        *value = NULL;
    }
    (void)cli_secret(setup->cli, CLI_SETUP_JOIN, "Join token", &setup->token, &exit_code);
    return exit_code;
}

static int read_token(struct setup *setup)
{
    struct join_token token;
    const int exit_code = take_token(setup);
    if (exit_code != 0) {
        return exit_code;
    }
    const struct status status = join_token_parse(secret_slice(&setup->token), &token);
    if (!failed(status)) {
        hex_encode((struct slice){token.cluster_id, sizeof token.cluster_id}, setup->token_cluster);
        (void)snprintf(setup->token_address, sizeof setup->token_address, "%s", token.addresses[0]);
    }
    secret_wipe(&token, sizeof token);
    return setup_result(setup, status);
}

static int look(struct setup *setup)
{
    struct connection_error error;
    const int exit_code = setup_look_at_host(setup);
    if (exit_code != 0 || setup_is_joining(setup)) {
        setup->is_blind = true;
    } else if (setup->node.standing.size == 0) {
        setup->is_blind = setup_has_data();
    } else {
        setup->is_blind = failed(setup_look_at_cluster(setup, &error));
    }
    return exit_code;
}

static int prepare(struct setup *setup)
{
    int exit_code = setup_check_options(setup);
    if (exit_code == 0 && cli_has(setup->cli, CLI_SETUP_JOIN)) {
        exit_code = read_token(setup);
    }
    if (exit_code == 0) {
        const struct status status = lock_folder();
        exit_code = setup_result(setup, failed(status) ? status : setup_certificate_check(setup));
    }
    setup_step *const steps[] = {look, setup_ask, setup_read_password};
    for (size_t i = 0; exit_code == 0 && i < sizeof steps / sizeof steps[0]; i++) {
        exit_code = steps[i](setup);
    }
    return exit_code;
}

/* ---- The steps ---- */

static int look_again(struct setup *setup)
{
    struct connection_error error;
    if (setup->is_plan) {
        return 0;
    }
    return failed(setup_look_at_cluster(setup, &error)) ? cli_explain(setup->cli, &error) : 0;
}

/* The answers are stored before the services start, so that a failure loses none; the key is saved before a
 * snapshot is. */
static setup_step *const steps[] = {
    setup_node,      setup_membership,   look_again,   setup_store_answers,
    setup_retention, setup_recovery_key, setup_admin,  setup_syslog,
    setup_page,      setup_notices,      setup_backup,
};

static int walk(struct setup *setup, bool is_plan)
{
    int exit_code = 0;
    setup->is_plan = is_plan;
    setup->change_count = 0;
    for (size_t i = 0; exit_code == 0 && i < sizeof steps / sizeof steps[0]; i++) {
        if (steps[i] == look_again && is_plan && setup->is_blind) {
            (void)setup_will(setup,
                             "then set up syslog, the page, notices and the nightly backup,\n"
                             "    as the cluster and the options say");
            exit_code = setup_retention(setup);
            break;
        }
        exit_code = steps[i](setup);
    }
    return exit_code;
}

/* ---- The end ---- */

static void print_next_steps(struct setup *setup)
{
    if (setup->page_url != NULL) {
        (void)printf("\nThe page: %s\n", setup->page_url);
        setup_certificate_explain(setup);
    }
    if (setup->key_path != NULL) {
        (void)printf("\nMove %s off this host: backups open only with it.\n", setup->key_path);
    }
    if (!setup_has_admin(setup) && !cli_has(setup->cli, CLI_SETUP_ADMIN)) {
        (void)printf("\nTo add an administrator: muster setup --admin NAME\n");
    }
    if (status_view_count_members(&setup->cluster.status.members) < 3) {
        (void)printf("\nThree hosts survive the loss of one. To add a host:\n"
                     "  here:   muster cluster token create\n"
                     "  there:  muster setup --join -\n");
    }
}

static int finish(struct setup *setup)
{
    (void)printf("\n");
    const int verdict = setup_run(setup, "doctor", NULL);
    print_next_steps(setup);
    if (verdict != 0 && verdict != CLI_EXIT_WARNING) {
        return verdict;
    }
    return setup->has_ignored ? CLI_EXIT_WARNING : 0;
}

static int plan_and_act(struct setup *setup)
{
    int exit_code = walk(setup, true);
    if (exit_code == 0 && setup->change_count == 0) {
        (void)printf("This host is set up; there is nothing to change.\n");
    }
    if (exit_code != 0 || cli_has(setup->cli, CLI_CHECK)) {
        return exit_code;
    }
    if (setup->change_count == 0) {
        return finish(setup);
    }
    (void)printf("\n");
    (void)fflush(stdout);
    if (!cli_confirm(setup->cli, &exit_code, "Nothing was changed yet.")) {
        return exit_code;
    }
    exit_code = walk(setup, false);
    if (exit_code != 0) {
        (void)fprintf(stderr,
                      "Setup is not complete. Mend the cause and run it again; it continues.\n");
        return exit_code;
    }
    return finish(setup);
}

static int run_setup(struct cli *cli)
{
    struct setup setup = {.cli = cli};
    int exit_code = prepare(&setup);
    if (exit_code == 0) {
        exit_code = plan_and_act(&setup);
    }
    secret_release(&setup.token);
    secret_release(&setup.password);
    arena_wipe(&cli->arena); /* It has the page's key. */
    return exit_code;
}

const struct cli_command setup_commands[] = {
    {"setup", NULL, 0, 0,
     CLI_TAKES(CLI_SETUP_JOIN) | CLI_TAKES(CLI_SETUP_CLUSTER) | CLI_TAKES(CLI_SETUP_HOST) |
         CLI_TAKES(CLI_SETUP_SERIAL) | CLI_TAKES(CLI_SETUP_SYSLOG) | CLI_TAKES(CLI_SETUP_GATEWAY) |
         CLI_TAKES(CLI_TIMEZONE) | CLI_TAKES(CLI_SETUP_PAGE) | CLI_TAKES(CLI_SETUP_CERTIFICATE) |
         CLI_TAKES(CLI_SETUP_KEY) | CLI_TAKES(CLI_SETUP_ADMIN) | CLI_TAKES(CLI_PASSWORD_FILE) |
         CLI_TAKES(CLI_SETUP_KEEP_MAIL) | CLI_TAKES(CLI_SETUP_KEEP_WEB) |
         CLI_TAKES(CLI_SETUP_NOTIFY) | CLI_TAKES(CLI_SETUP_RECOVERY_KEY) | CLI_TAKES(CLI_CHECK) |
         CLI_TAKES(CLI_YES),
     NULL, "Make this host ready: cluster, syslog, page, notices and backup", run_setup},
    {0},
};
