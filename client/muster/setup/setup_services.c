/*
 * The steps of `muster setup` for the services around the node: syslog, the page and notices.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/address_scope.h"
#include "base/clock.h"
#include "cli/cmd.h"
#include "setup.h"
#include "setup_address.h"
#include "setup_certificate.h"
#include "setup_file.h"
#include "setup_unit.h"
#include "try/try_programs.h"

#define SYSLOG_PATH SETUP_FOLDER "/syslog-mail.conf"
#define SYSLOG_DEFAULT "tcp:514"
#define PAGE_DEFAULT "8443"
#define PAGE_PATIENCE_MS 30000U
#define LOOK_MS 50U

static bool is_off(struct slice answer)
{
    return slice_equal(answer, slice_of(SETUP_OFF));
}

/* ---- Syslog ---- */

/* " OPTION ITEM" for each item. */
static const char *repeat(struct setup *setup, const char *option, struct slice list)
{
    const char *text = "";
    struct slice item;
    while (setup_next_item(&list, &item)) {
        text = setup_text(setup, "%s %s %.*s", text, option, SLICE_ARG(item));
    }
    return text;
}

/* Only muster-feed knows the zones, and which gateways contradict each other. */
static struct status check_with_feed(struct setup *setup, const char *options)
{
    char program[PATH_MAX];
    char said[SETUP_OUTPUT_SIZE];
    const char *argv[RPC_SETUP_TEXT_SIZE_MAX] = {program, "--dry-run", "-"};
    size_t count = 3;
    char *rest = NULL;
    for (const char *word = strtok_r(setup_text(setup, "%s", options), " ", &rest);
         word != NULL && count + 1 < sizeof argv / sizeof argv[0];
         word = strtok_r(NULL, " ", &rest)) {
        argv[count++] = word;
    }
    const struct status status = try_find_program("muster-feed", program);
    if (failed(status)) {
        return status;
    }
    if (setup_unit_spawn(argv, said) != CLI_EXIT_USAGE) {
        return OK;
    }
    const char *after_name = strstr(said, ": ");
    return fail(STATUS_INVALID, "%s", after_name != NULL ? after_name + 2 : said);
}

static const char *syslog_ports(const struct rpc_setup *answers)
{
    return answers->syslog.size > 0 ? answers->syslog.data : SYSLOG_DEFAULT;
}

static const char *gateway_options(struct setup *setup, const struct rpc_setup *answers)
{
    return setup_text(setup, "%s%s", repeat(setup, "--timezone", answers->timezone),
                      repeat(setup, "--serial", answers->gateways));
}

struct status setup_check_gateways(struct setup *setup)
{
    struct rpc_setup wanted;
    /* No answer mends what the cluster keeps; the plan stops at it. */
    if (setup_shared(setup, &wanted) != 0) {
        return OK;
    }
    const struct status status = setup_check_zones(setup, wanted.gateways);
    return failed(status) ? status : check_with_feed(setup, gateway_options(setup, &wanted));
}

/* The text of its file; NULL if no syslog is to be received. */
static const char *compose_syslog(struct setup *setup, const struct rpc_setup *answers)
{
    if (is_off(answers->syslog) || answers->syslog.size + answers->gateways.size == 0) {
        return NULL;
    }
    const char *listen = repeat(setup, "--listen", slice_of(syslog_ports(answers)));
    return setup_text(setup, "OPTIONS=%s%s\n", listen + 1, gateway_options(setup, answers));
}

bool setup_is_syslog_outdated(struct cli *cli)
{
    struct setup setup = {.cli = cli};
    struct rpc_setup_view view = {0};
    struct rpc_setup wanted;
    struct connection_error error;
    struct setup_file file;
    if (failed(setup_file_read(&setup, SYSLOG_PATH, &file)) || file.origin == SETUP_FOREIGN ||
        (file.origin == SETUP_MISSING && !setup_wrote_config(&setup))) {
        return false;
    }
    /* There may be no leader to wait for. */
    const bool was_stale = cli->stale;
    cli->stale = true;
    const struct status status =
        cli_try(cli, RPC_SETUP_SHOW, &(struct rpc_empty){0}, &view, &error);
    cli->stale = was_stale;
    setup.cluster.stored = view.setup;
    /* A node that has left its cluster, or waits for a restore, has no answers. */
    if (failed(status) || view.setup.syslog.size + view.setup.gateways.size == 0 ||
        setup_shared(&setup, &wanted) != 0) {
        return false;
    }
    const char *text = compose_syslog(&setup, &wanted);
    return strcmp(text != NULL ? text : "", file.text) != 0;
}

int setup_syslog(struct setup *setup)
{
    const struct cli *cli = setup->cli;
    const struct rpc_setup *stored = &setup->cluster.stored;
    struct rpc_setup wanted;
    struct setup_unit unit = {
        .name = SETUP_SYSLOG_UNIT,
        .path = SYSLOG_PATH,
        .former = slice_of(setup_text(setup, "%.*s,%.*s,%.*s", SLICE_ARG(stored->syslog),
                                      SLICE_ARG(stored->gateways), SLICE_ARG(stored->timezone))),
        .is_asked =
            cli_has(cli, "--syslog") || cli_has(cli, "--gateway") || cli_has(cli, "--timezone"),
    };
    int exit_code = setup_shared(setup, &wanted);
    if (exit_code != 0) {
        return exit_code;
    }
    unit.text = compose_syslog(setup, &wanted);
    if (unit.text == NULL) {
        return setup_unit_withdraw(setup, &unit);
    }
    unit.ports = syslog_ports(&wanted);
    exit_code = setup_result(setup, check_with_feed(setup, gateway_options(setup, &wanted)));
    return exit_code != 0 ? exit_code : setup_unit_provide(setup, &unit);
}

/* ---- The page ---- */

/* The address in the page's options file, which an administrator may have edited. */
static const char *find_listen(struct setup *setup, const struct setup_file *file)
{
    const char *options = setup_file_value(setup, file->text, "OPTIONS");
    const char *at = options != NULL ? strstr(options, "--listen") : NULL;
    if (at == NULL) {
        return "localhost:" PAGE_DEFAULT;
    }
    at += strlen("--listen");
    at += strspn(at, " =");
    return setup_text(setup, "%.*s", (int)strcspn(at, " "), at);
}

static struct status await_page(struct setup *setup, const char *path)
{
    struct setup_file file;
    const struct status status = setup_file_read(setup, path, &file);
    const char *listen = find_listen(setup, &file);
    const char *colon = strrchr(listen, ':');
    if (failed(status) || colon == NULL) {
        return status;
    }
    const bool is_everywhere = address_scope_of(listen) == ADDRESS_WILDCARD;
    const char *host = is_everywhere ? setup->host : setup_address_host(setup, listen);
    const char *own = !is_everywhere ? host : listen[0] == '[' ? "::1" : "127.0.0.1";
    const uint64_t deadline_ms = clock_monotonic_ms() + PAGE_PATIENCE_MS;
    while (!setup->is_plan && !setup_address_answers(own, colon + 1)) {
        if (clock_monotonic_ms() > deadline_ms ||
            failed(setup_unit_control(setup, "is-active", SETUP_PAGE_UNIT))) {
            return fail(STATUS_UNREACHABLE, "the page does not answer\nSee `journalctl -u "
                                            "muster-web`, then run setup again.");
        }
        cmd_pause(LOOK_MS);
    }
    const char *name = is_everywhere ? setup_certificate_name(setup) : NULL;
    setup->page_url = setup_text(setup, "https://%s/",
                                 setup_address_join(setup, name != NULL ? name : host, colon + 1));
    return OK;
}

int setup_page(struct setup *setup)
{
    const struct cli *cli = setup->cli;
    struct rpc_setup wanted;
    struct setup_file file;
    struct setup_unit unit = {
        .name = SETUP_PAGE_UNIT,
        .path = SETUP_FOLDER "/web.conf",
        .is_asked = cli_has(cli, "--page") || cli_has(cli, "--page-certificate"),
    };
    int exit_code = setup_shared(setup, &wanted);
    if (exit_code != 0 || is_off(wanted.page)) {
        return exit_code != 0 ? exit_code : setup_unit_withdraw(setup, &unit);
    }
    const char *port = wanted.page.size > 0 ? wanted.page.data : PAGE_DEFAULT;
    unit.ports = setup_text(setup, "tcp:%s", port);
    unit.text = setup_text(setup,
                           "OPTIONS=--listen %s:%s --certificate " SETUP_CERTIFICATE_PATH
                           " --key " SETUP_KEY_PATH "\n",
                           strchr(setup->host, ':') != NULL ? "[::]" : "0.0.0.0", port);
    struct status status = setup_file_read(setup, unit.path, &file);
    if (!failed(status) &&
        (file.origin != SETUP_FOREIGN || strstr(file.text, SETUP_CERTIFICATE_PATH) != NULL)) {
        status = setup_certificate_provide(setup, unit.name, &unit.is_stopped);
    }
    exit_code = failed(status) ? setup_result(setup, status) : setup_unit_provide(setup, &unit);
    return exit_code != 0 ? exit_code : setup_result(setup, await_page(setup, unit.path));
}

/* ---- Notices ---- */

/* Without recipients the service still writes to syslog. */
int setup_notices(struct setup *setup)
{
    struct rpc_setup wanted;
    struct setup_unit unit = {.name = SETUP_NOTICES_UNIT,
                              .path = SETUP_FOLDER "/notify.conf",
                              .former = setup->cluster.stored.notify,
                              .is_asked = cli_has(setup->cli, "--notify")};
    const int exit_code = setup_shared(setup, &wanted);
    if (exit_code == 0 && wanted.notify.size > 0 && !is_off(wanted.notify)) {
        unit.text = setup_text(setup, "MAIL_TO=%.*s\n", SLICE_ARG(wanted.notify));
    }
    return exit_code != 0 ? exit_code : setup_unit_provide(setup, &unit);
}
