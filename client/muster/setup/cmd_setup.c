/*
 * `muster setup`: makes this host ready, as the first member of a cluster or as a further one. setup.h has the overview.
 *
 * Exit code: 0 although `muster doctor` warns; 1 if it finds a failure; 7 if an option had no effect because somebody
 * wrote its file, or if the backup's copy or this host's last mail has failed; otherwise
 * that of the step that failed.
 *
 * With -o json, stdout has only the result, and the plan, the progress and the advice go to stderr.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/array.h"
#include "base/hex.h"
#include "base/text.h"
#include "cli/cli_output.h"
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

static struct status parse_token(struct setup *setup)
{
    struct join_token token;
    const struct status status = join_token_parse(secret_slice(&setup->token), &token);
    if (!failed(status)) {
        hex_encode((struct slice){token.id, sizeof token.id}, setup->token_id);
        hex_encode((struct slice){token.cluster_id, sizeof token.cluster_id}, setup->token_cluster);
        (void)snprintf(setup->token_address, sizeof setup->token_address, "%s", token.addresses[0]);
    }
    secret_wipe(&token, sizeof token);
    return status;
}

static int read_token(struct setup *setup)
{
    const char *value = cli_text(setup->cli, "--join");
    if (is_token(value)) {
        const struct status status = secret_copy(&setup->token, slice_of(value));
        /* This ends its showing in the list of processes. */
        memset((char *)(uintptr_t)value, 'x', strlen(value));
        return setup_result(setup, failed(status) ? status : parse_token(setup));
    }
    if (strcmp(value, "-") == 0 && isatty(STDIN_FILENO) != 0) {
        cli_set(setup->cli, "--join", NULL);
    }
    return setup_ask_secret(setup, "--join", "Join token", &setup->token, parse_token);
}

static int look(struct setup *setup)
{
    struct connection_error error;
    const int exit_code = setup_look_at_host(setup);
    if (exit_code != 0 || setup_is_joining(setup) || cli_has(setup->cli, "--restore")) {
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
    if (exit_code == 0 && cli_has(setup->cli, "--join")) {
        exit_code = read_token(setup);
    }
    if (exit_code == 0) {
        const struct status status = lock_folder();
        exit_code = setup_result(setup, failed(status) ? status : setup_certificate_check(setup));
    }
    setup_step *const steps[] = {look, setup_open_backup, setup_ask, setup_read_password,
                                 setup_read_proxy_password};
    for (size_t i = 0; exit_code == 0 && i < COUNT(steps); i++) {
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
    setup_node,          setup_remove_proxy_login,
    setup_membership,    look_again,
    setup_store_answers, setup_retention,
    setup_recovery_key,  setup_admin,
    setup_syslog,        setup_page,
    setup_notices,       setup_backup,
};

static int walk(struct setup *setup, bool is_plan)
{
    int exit_code = 0;
    setup->is_plan = is_plan;
    setup->change_count = 0;
    for (size_t i = 0; exit_code == 0 && i < COUNT(steps); i++) {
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

/* The manual's command for a rehearsal has these options. */
static bool is_rehearsal(const struct setup *setup)
{
    return setup->has_restored && slice_is(cli_value(setup->cli, "--notify"), SETUP_OFF) &&
           slice_is(cli_value(setup->cli, "--copy-to"), SETUP_OFF);
}

static void print_advice(struct setup *setup)
{
    struct rpc_setup answers;
    if (setup_shared(setup, &answers) != 0) {
        return;
    }
    if (setup->failed_copy != NULL) {
        setup_explain_failed_copy(setup);
    } else if (answers.copy_to.size == 0) {
        (void)printf(
            "\nTo copy the backups off the hosts: muster setup --copy-to USER@HOST:FOLDER\n");
    }
    if (setup->mail_failure != NULL) {
        (void)printf(
            "\nThe last mail was NOT sent: %s\n"
            "This host keeps trying. To name another relay: muster setup --smtp HOST:PORT\n",
            setup->mail_failure);
    }
    if (is_rehearsal(setup)) {
        (void)printf("\nThe cluster is back, and paused. With notices and copies off, this looks "
                     "like a rehearsal:\n"
                     "leave it paused, and leave the gateways as they are. Otherwise see `muster "
                     "status`.\n");
        return;
    }
    if (answers.gateways.size > 0 && !slice_equal(answers.syslog, slice_of(SETUP_OFF))) {
        (void)printf(
            "\nLet each gateway send its syslog to this host (%s) and to a second one.\n"
            "A single receiver loses lines whenever it restarts; what both get counts once.\n",
            setup->host);
    }
    if (setup->has_restored) {
        (void)printf(
            "\nThe cluster is back, and stores logs. Until you have checked its settings, it\n"
            "admits no user, and exports, archives and deletes nothing.\n"
            "Unless this is a rehearsal, run next: muster cluster resume\n");
    }
}

static void print_next_steps(struct setup *setup)
{
    if (setup->page_url != NULL) {
        (void)printf("\nThe web interface: %s\n", setup->page_url);
        if (strcmp(setup->host_page_url, setup->page_url) != 0) {
            (void)printf("Without the load balancer: %s\n", setup->host_page_url);
        }
        setup_certificate_explain(setup);
    }
    const char *key_path = setup_find_key(setup);
    if (key_path != NULL) {
        (void)printf("\nMove %s off this host, and keep it: it opens this cluster's backups.\n",
                     key_path);
    }
    if (!setup_has_admin(setup) && !cli_has(setup->cli, "--admin")) {
        (void)printf("\nTo add an administrator: muster setup --admin NAME\n");
    }
    print_advice(setup);
    if (status_view_count_members(&setup->cluster.status.members) < 3 && !is_rehearsal(setup)) {
        (void)printf("\nThree hosts survive the loss of one. To add a host:\n"
                     "  here:   muster cluster token create\n"
                     "  there:  muster setup --join -\n");
    }
}

static int finish(struct setup *setup)
{
    setup->is_complete = true;
    setup_revoke_spare_token(setup);
    (void)printf("\n");
    /* The doctor would call the pause after a restore a failure. */
    const int verdict = setup->has_restored ? 0 : setup_run(setup, "doctor", NULL);
    print_next_steps(setup);
    if (verdict != 0 && verdict != CLI_EXIT_WARNING) {
        return verdict;
    }
    const bool has_failure = setup->failed_copy != NULL || setup->mail_failure != NULL;
    return setup->has_ignored || has_failure ? CLI_EXIT_WARNING : 0;
}

static int plan_and_act(struct setup *setup)
{
    int exit_code = walk(setup, true);
    if (exit_code == 0 && setup->change_count == 0) {
        (void)printf("This host is set up; there is nothing to change.\n");
    }
    if (exit_code != 0 || cli_has(setup->cli, "--check")) {
        return exit_code;
    }
    if (setup->change_count == 0) {
        return finish(setup);
    }
    (void)printf("\n");
    (void)fflush(stdout);
    exit_code = setup_confirm(setup);
    if (exit_code != 0) {
        return exit_code;
    }
    exit_code = walk(setup, false);
    if (exit_code != 0) {
        (void)fprintf(stderr,
                      "Setup is not complete. Mend the cause and run it again%s; it continues.\n",
                      setup->has_restored ? ", without --restore" : "");
        return exit_code;
    }
    return finish(setup);
}

struct result {
    bool changed;
    bool complete;
    struct slice page_url;
    struct slice recovery_key_file;
    struct slice host_page_url;
};

static const struct codec_field result_fields[] = {
    CODEC_FIELD(struct result, 1, changed, CODEC_BOOL, 1),
    CODEC_FIELD(struct result, 2, complete, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct result, 3, page_url, CODEC_TEXT, PATH_MAX),
    CODEC_OPTIONAL(struct result, 4, recovery_key_file, CODEC_TEXT, PATH_MAX),
    CODEC_OPTIONAL(struct result, 5, host_page_url, CODEC_TEXT, PATH_MAX),
};
static const struct codec result_codec = CODEC(struct result, "setup_result", result_fields);

/* The commands that setup calls print too, so stdout itself is diverted. The result also follows a failure, because
 * the steps before the failure have changed the host. */
static int plan_and_act_with_json(struct setup *setup)
{
    const int out = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);
    if (out < 0) {
        return setup_result(setup, fail_errno(errno, "duplicate stdout"));
    }
    (void)dup2(STDERR_FILENO, STDOUT_FILENO);
    const int exit_code = plan_and_act(setup);
    (void)fflush(stdout);
    (void)dup2(out, STDOUT_FILENO);
    (void)close(out);
    int print_code = 0;
    const struct result result = {setup->is_changed, setup->is_complete, slice_of(setup->page_url),
                                  slice_of(setup_find_key(setup)), slice_of(setup->host_page_url)};
    (void)output_json(setup->cli, &result_codec, &result, &print_code);
    return exit_code != 0 ? exit_code : print_code;
}

static int run_setup(struct cli *cli)
{
    struct setup setup = {.cli = cli};
    int exit_code = prepare(&setup);
    if (exit_code == 0) {
        exit_code = cli->json ? plan_and_act_with_json(&setup) : plan_and_act(&setup);
    }
    secret_release(&setup.token);
    secret_release(&setup.password);
    secret_release(&setup.proxy_password);
    secret_release(&setup.recovery_key);
    arena_wipe(&cli->arena); /* It has the page's key and the proxy's login. */
    return exit_code;
}

const struct cli_command setup_commands[] = {
    {
        .words = "setup",
        .summary = "Set up this host: cluster, syslog, web interface, notices and backups",
        .example = "muster setup --cluster office --gateway esa1=564D0A1B2C3D-FFFF\n"
                   "muster setup --join -\n"
                   "muster setup --restore hq.snapshot --recovery-key-file muster-recovery.key",
        .options = CLI_OPTIONS(
            CLI_OPTION("--join", "-|FILE|TOKEN",
                       "Join a cluster; with -, the token is asked for or read from stdin"),
            CLI_OPTION("--cluster", "NAME", "Form a cluster, with this host as its first member"),
            CLI_OPTION("--restore", "FILE", "Bring a lost cluster back from this backup"),
            CLI_OPTION("--recovery-key-file", "FILE",
                       "Recovery key for --restore (default: asked for; - for stdin)"),
            CLI_OPTION("--host", "ADDRESS", "IP address at which the other hosts reach this one"),
            CLI_OPTION("--serial", "SERIAL",
                       "Serial number of the gateway that this host stands for in Cisco XDR "
                       "(rarely needed)"),
            CLI_OPTION("--store-size", "MIB",
                       "Let this host's store grow to this size (default 16384)"),
            CLI_OPTION("--cloud-proxy", "URL|off",
                       "Let this host reach Cisco XDR through http://HOST:PORT"),
            CLI_OPTION("--cloud-proxy-user", "NAME",
                       "Log in to that proxy; the password is asked for"),
            CLI_OPTION("--cloud-proxy-password-file", "FILE",
                       "Read that password from FILE, or from stdin if it is -"),
            CLI_LIST("--syslog", "tcp:PORT,udp:PORT|off",
                     "Receive mail logs here (default tcp:514, once there is a gateway)"),
            CLI_LIST("--gateway", "HOST=SERIAL[@ADDRESS]",
                     "Add a gateway that sends syslog; HOST= removes it. Can be repeated"),
            CLI_LIST("--timezone", "NAME",
                     "Zone of the --gateway, else the default; or esa1=Asia/Tokyo,esa2=+01:00"),
            CLI_OPTION("--page", "PORT|off", "Serve the web interface on this port (default 8443)"),
            CLI_LIST("--page-name", "NAME|off",
                     "Let browsers reach every host by this name, such as a load balancer's"),
            CLI_OPTION(
                "--page-certificate", "FILE",
                "Certificate of the web interface, with its chain (default: a self-signed one)"),
            CLI_OPTION("--page-key", "FILE", "Private key of that certificate"),
            CLI_OPTION("--admin", "NAME", "Add this administrator; the password is asked for"),
            CLI_OPTION_PASSWORD_FILE,
            CLI_OPTION("--keep-mail", "DAYS|forever", "Retention of mail records"),
            CLI_OPTION("--keep-web", "DAYS|forever", "Retention of allowed web requests"),
            CLI_LIST("--notify", "ADDRESS|off",
                     "Email notices to these addresses; separate several by commas"),
            CLI_OPTION("--smtp", "HOST[:PORT]|off",
                       "Send notices through this relay, not through sendmail"),
            CLI_OPTION("--copy-to", "DESTINATION|off",
                       "Copy each backup by SFTP to USER@HOST:FOLDER"),
            CLI_OPTION("--recovery-key", "FILE",
                       "Write the first recovery key here (default: show it, or with --yes "
                       "/root/muster-recovery.key)"),
            CLI_OPTION_CHECK, CLI_OPTION_YES),
        .run = run_setup,
    },
    {0},
};
