/*
 * The steps of `muster setup` for the services around the node: syslog, the page and notices.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/address_scope.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/program.h"
#include "base/text.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "notify/notice_channel.h"
#include "protocol/methods.h"
#include "setup.h"
#include "setup_address.h"
#include "setup_certificate.h"
#include "setup_file.h"
#include "setup_unit.h"

#define SYSLOG_PATH SETUP_FOLDER "/syslog-mail.conf"
#define PAGE_PATH SETUP_FOLDER "/web.conf"
#define NOTICES_PATH SETUP_FOLDER "/notify.conf"
#define SYSLOG_DEFAULT "tcp:514"
#define PAGE_DEFAULT "8443"
#define PAGE_PATIENCE_MS 30000U
#define MAIL_PATIENCE_MS 30000U
#define LOOK_MS 50U

static bool is_off(struct slice answer)
{
    return slice_equal(answer, slice_of(SETUP_OFF));
}

/* `text` is what setup would write; NULL for no file. Whoever wrote a foreign file decides about its unit. */
static struct setup_duty compare_file(struct setup *setup, const char *unit, const char *path,
                                      const char *text)
{
    struct setup_file file;
    if (failed(setup_file_read(setup, path, &file)) || file.origin == SETUP_FOREIGN) {
        return (struct setup_duty){.unit = unit};
    }
    return (struct setup_duty){unit, text != NULL,
                               strcmp(text != NULL ? text : "", file.text) != 0};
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
         word != NULL && count + 1 < COUNT(argv); word = strtok_r(NULL, " ", &rest)) {
        argv[count++] = word;
    }
    const struct status status = program_find("muster-feed", program);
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
    setup->host_page_url = setup_text(
        setup, "https://%s/", setup_address_join(setup, name != NULL ? name : host, colon + 1));
    setup->page_url = setup->host_page_url;
    if (setup->page_names.size > 0 && file.origin != SETUP_FOREIGN) {
        name = setup_text(setup, "%.*s", SLICE_ARG(slice_before_any(setup->page_names, ",")));
        setup->page_url =
            setup_text(setup, "https://%s/", setup_address_join(setup, name, colon + 1));
    }
    return OK;
}

static const char *page_port(const struct rpc_setup *answers)
{
    return answers->page.size > 0 ? answers->page.data : PAGE_DEFAULT;
}

static struct slice page_names(const struct rpc_setup *answers)
{
    return is_off(answers->page_name) ? slice_of("") : answers->page_name;
}

/* NULL if the page is off. */
static const char *compose_page(struct setup *setup, const struct rpc_setup *answers, bool is_ipv6)
{
    if (is_off(answers->page)) {
        return NULL;
    }
    return setup_text(setup,
                      "OPTIONS=--listen %s:%s --certificate " SETUP_CERTIFICATE_PATH
                      " --key " SETUP_KEY_PATH "%s\n",
                      is_ipv6 ? "[::]" : "0.0.0.0", page_port(answers),
                      repeat(setup, "--name", page_names(answers)));
}

int setup_page(struct setup *setup)
{
    const struct cli *cli = setup->cli;
    struct rpc_setup wanted;
    struct setup_file file;
    struct setup_unit unit = {
        .name = SETUP_PAGE_UNIT,
        .path = PAGE_PATH,
        .is_asked = cli_has(cli, "--page") || cli_has(cli, "--page-name") ||
                    cli_has(cli, "--page-certificate"),
    };
    int exit_code = setup_shared(setup, &wanted);
    if (exit_code != 0 || is_off(wanted.page)) {
        return exit_code != 0 ? exit_code : setup_unit_withdraw(setup, &unit);
    }
    setup->page_names = page_names(&wanted);
    unit.ports = setup_text(setup, "tcp:%s", page_port(&wanted));
    unit.text = compose_page(setup, &wanted, strchr(setup->host, ':') != NULL);
    struct status status = setup_file_read(setup, unit.path, &file);
    if (!failed(status) &&
        (file.origin != SETUP_FOREIGN || strstr(file.text, SETUP_CERTIFICATE_PATH) != NULL)) {
        status = setup_certificate_provide(setup, unit.name, &unit.is_stopped);
    }
    exit_code = failed(status) ? setup_result(setup, status) : setup_unit_provide(setup, &unit);
    return exit_code != 0 ? exit_code : setup_result(setup, await_page(setup, unit.path));
}

/* ---- Notices ---- */

static const char *compose_notices(struct setup *setup, const struct rpc_setup *answers)
{
    if (answers->notify.size == 0 || is_off(answers->notify)) {
        return NULL;
    }
    const char *text = setup_text(setup, "MAIL_TO=%.*s\n", SLICE_ARG(answers->notify));
    if (answers->smtp.size == 0 || is_off(answers->smtp)) {
        return text;
    }
    return setup_text(setup, "%sSMTP=%.*s\n", text, SLICE_ARG(answers->smtp));
}

static struct rpc_channel find_mail(const struct rpc_host *host)
{
    const struct rpc_channel *channels = host->channels.items;
    for (size_t i = 0; i < host->channels.count; i++) {
        if (slice_is(channels[i].name, CHANNEL_NAME_MAIL)) {
            return channels[i];
        }
    }
    return (struct rpc_channel){0};
}

/* What this host's notifier has last told the node of its mail; all zero if nothing. */
static struct rpc_channel ask_for_mail(struct cli *cli)
{
    struct rpc_cluster_status status = {0};
    struct connection_error error;
    cli->stale = true;
    const bool is_known =
        !failed(cli_try(cli, RPC_CLUSTER_STATUS, &(struct rpc_empty){0}, &status, &error));
    cli->stale = false;
    const struct rpc_member *members = status.members.items;
    for (size_t i = 0; is_known && i < status.members.count; i++) {
        if (members[i].self) {
            return find_mail(&members[i].host);
        }
    }
    return (struct rpc_channel){0};
}

/* Whether the notifier has ended no look since the settings were written. */
static bool is_unanswered(const struct rpc_channel *mail, uint64_t written_ms)
{
    return mail->sent_at_ms < written_ms && mail->settled_at_ms < written_ms;
}

/* The service sends the test when it finds new settings, so a failure also stays in `muster status`. A second run of
 * setup sends none, but reports the test that has failed or is still under way. */
static void await_test_mail(struct setup *setup, bool is_first_run)
{
    const uint64_t written_ms = notice_settings_written_ms(NOTICES_PATH);
    const uint64_t deadline_ms = clock_monotonic_ms() + MAIL_PATIENCE_MS;
    const bool is_due = written_ms + NOTICE_SETTINGS_NEW_MS > clock_now_ms();
    struct rpc_channel mail = ask_for_mail(setup->cli);
    while (is_due && is_unanswered(&mail, written_ms) && clock_monotonic_ms() < deadline_ms) {
        cmd_pause(LOOK_MS);
        mail = ask_for_mail(setup->cli);
    }
    const bool is_open =
        is_first_run ? mail.sent_at_ms < written_ms : is_due && is_unanswered(&mail, written_ms);
    if (mail.reason.size > 0) {
        setup->mail_failure = output_safe(&setup->cli->arena, mail.reason);
    } else if (is_open) {
        setup->mail_failure = "no answer yet; see `journalctl -u " SETUP_NOTICES_UNIT "`";
    }
}

/* Without recipients the service still writes to syslog. */
int setup_notices(struct setup *setup)
{
    struct rpc_setup wanted;
    struct setup_unit unit = {
        .name = SETUP_NOTICES_UNIT,
        .path = NOTICES_PATH,
        .former = slice_of(setup_text(setup, "%.*s,%.*s", SLICE_ARG(setup->cluster.stored.notify),
                                      SLICE_ARG(setup->cluster.stored.smtp))),
        .is_asked = cli_has(setup->cli, "--notify") || cli_has(setup->cli, "--smtp")};
    int exit_code = setup_shared(setup, &wanted);
    if (exit_code != 0) {
        return exit_code;
    }
    unit.text = compose_notices(setup, &wanted);
    const bool is_new =
        unit.text != NULL && compare_file(setup, unit.name, unit.path, unit.text).is_outdated;
    exit_code = setup_unit_provide(setup, &unit);
    setup->mail_failure = NULL;
    if (exit_code != 0 || unit.text == NULL) {
        return exit_code;
    }
    if (is_new) {
        (void)setup_will(setup, "send a test mail to %.*s", SLICE_ARG(wanted.notify));
    }
    /* A plan with changes is walked again. */
    if (!setup->is_plan || setup->change_count == 0) {
        await_test_mail(setup, is_new);
    }
    return 0;
}

/* ---- What this host should run ---- */

/* A file that was edited still has setup's first line. */
static bool has_made_host(struct setup *setup)
{
    static const char *const paths[] = {SETUP_FOLDER "/musterd.conf", SYSLOG_PATH, PAGE_PATH};
    struct setup_file file;
    for (size_t i = 0; i < COUNT(paths); i++) {
        if (!failed(setup_file_read(setup, paths[i], &file)) &&
            (file.origin == SETUP_OURS || strstr(file.text, SETUP_FILE_MARK) != NULL)) {
            return true;
        }
    }
    return false;
}

/* False for a node that has left its cluster, waits for a restore, or cannot read its state. */
static bool recall_answers(struct setup *setup, struct rpc_setup *out)
{
    struct cli *cli = setup->cli;
    const struct rpc_empty empty = {0};
    struct rpc_setup_view view = {0};
    struct connection_error error;
    const bool was_stale = cli->stale;
    cli->stale = true;
    const bool is_known = !failed(cli_try(cli, RPC_CLUSTER_STATUS, &empty, &setup->node, &error)) &&
                          slice_equal(setup->node.standing, slice_of(NODE_STANDING_MEMBER)) &&
                          !failed(cli_try(cli, RPC_SETUP_SHOW, &empty, &view, &error));
    cli->stale = was_stale;
    setup->cluster.stored = view.setup;
    return is_known && setup_shared(setup, out) == 0;
}

size_t setup_list_duties(struct cli *cli, struct setup_duty out[SETUP_DUTIES_MAX])
{
    struct setup setup = {.cli = cli};
    struct rpc_setup wanted;
    struct setup_file page;
    size_t count = 0;
    if (!has_made_host(&setup)) {
        return 0;
    }
    const bool is_member = recall_answers(&setup, &wanted);
    if (is_member) {
        const bool is_ipv6 =
            !failed(setup_file_read(&setup, PAGE_PATH, &page)) && strstr(page.text, "[::]") != NULL;
        out[count++] =
            compare_file(&setup, SETUP_SYSLOG_UNIT, SYSLOG_PATH, compose_syslog(&setup, &wanted));
        out[count++] = compare_file(&setup, SETUP_PAGE_UNIT, PAGE_PATH,
                                    compose_page(&setup, &wanted, is_ipv6));
        out[count] = compare_file(&setup, SETUP_NOTICES_UNIT, NOTICES_PATH,
                                  compose_notices(&setup, &wanted));
        out[count++].is_wanted = true;
        out[count] = compare_file(&setup, SETUP_COPY_UNIT, SETUP_COPY_PATH,
                                  setup_compose_copy(&setup, &wanted));
        out[count++].is_wanted = false; /* Other units start it. */
    }
    out[count++] = (struct setup_duty){SETUP_BACKUP_UNIT, is_member, false};
    return count;
}
