/*
 * The answers of `muster setup`: their forms, the questions for them, and how options meet what the cluster keeps.
 *
 * Answers go into files that systemd splits into arguments, and they may come from another node. So each must match a
 * pattern that allows no blank, quote or line end.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/cmd_backup_copy.h"
#include "base/array.h"
#include "base/text.h"
#include "catalogue/setup.h"
#include "cli/cli_output.h"
#include "parse/gateway_list.h"
#include "protocol/retention_messages.h"
#include "setup.h"
#include "setup_address.h"
#include "setup_unit.h"

#define NAME "[A-Za-z0-9._-]{1,64}"
#define PORT                                                                                       \
    "([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])"
#define LIST(item) item "(," item ")*"
#define HOST "[A-Za-z0-9][A-Za-z0-9._:-]*"
#define SERVER "([A-Za-z0-9][A-Za-z0-9.-]*|\\[[0-9A-Fa-f:]+])"
#define ZONE "[A-Za-z0-9+-][A-Za-z0-9/_:+-]*"
#define DAYS "forever|[1-9][0-9]{0,4}"
#define PAGE_NAMES_MAX 16   /* muster-web takes no more. */
#define EMPTY_SECRETS_MAX 3 /* A terminal that was closed gives nothing else. */

static bool is_days(const char *text)
{
    return strtoul(text, NULL, 10) <= RPC_RETENTION_DAYS_MAX;
}

/* Not below the default: a size that was meant in GiB must not make the cluster delete records. */
static bool is_store_size(const char *text)
{
    const unsigned long mib = strtoul(text, NULL, 10);
    return mib >= 16384 && mib <= 1048576;
}

/* muster-web has no privileges. On a new host, the node's ports are still free. */
static bool is_page_port(const char *text)
{
    const bool is_of_node =
        access(SETUP_FOLDER "/musterd.conf", F_OK) != 0 &&
        (strcmp(text, SETUP_RPC_PORT) == 0 || strcmp(text, SETUP_PEER_PORT) == 0);
    return strcmp(text, SETUP_OFF) == 0 || (strtoul(text, NULL, 10) > 1023 && !is_of_node);
}

static bool is_page_names(const char *text)
{
    struct slice list = slice_of(text);
    struct slice name;
    size_t count = 0;
    while (setup_next_item(&list, &name)) {
        count++;
    }
    return count <= PAGE_NAMES_MAX;
}

static bool is_destination(const char *text)
{
    return strcmp(text, SETUP_OFF) == 0 || snapshot_copy_is_destination(text);
}

/* The ports of a unit that runs may be its own, which only the plan can tell. */
static struct status check_ports(struct setup *setup, const char *unit, const char *ports,
                                 const char *reserved)
{
    struct slice list = slice_of(ports);
    struct slice port;
    if (strstr(ports, SETUP_OFF) != NULL || !failed(setup_unit_control(setup, "is-active", unit))) {
        return OK;
    }
    while (setup_next_item(&list, &port)) {
        if (strstr(reserved, setup_text(setup, "%.*s,", SLICE_ARG(port))) != NULL ||
            setup_address_is_taken(port)) {
            return fail_as(STATUS_REFUSED, CODED_SETUP_PORT_TAKEN(port));
        }
    }
    return OK;
}

static struct status check_syslog_ports(struct setup *setup)
{
    return check_ports(setup, SETUP_SYSLOG_UNIT, cli_text(setup->cli, "--syslog"),
                       "tcp:" SETUP_RPC_PORT ",tcp:" SETUP_PEER_PORT ",");
}

static struct status check_page_port(struct setup *setup)
{
    const char *syslog = cli_text(setup->cli, "--syslog");
    return check_ports(setup, SETUP_PAGE_UNIT,
                       setup_text(setup, "tcp:%s", cli_text(setup->cli, "--page")),
                       syslog != NULL ? setup_text(setup, "%s,", syslog) : "");
}

/* In the order of the questions. */
static const struct answer {
    const char *option;
    const char *pattern;
    /* What the pattern cannot say; may be NULL. */
    bool (*is_valid)(const char *text);
    const char *form;
    const char *question;
    /* What the plan would refuse, so that the question is repeated at once; may be NULL. */
    setup_check *check;
} answers[] = {
    {"--host", "[0-9A-Fa-f.:]+", setup_address_is_own, "an IP address of this host",
     "Address at which the other hosts reach this one", NULL},
    {"--serial", NAME, NULL, "a serial number, such as 564D0A1B2C3D-FFFF", NULL, NULL},
    {"--store-size", "[1-9][0-9]{0,6}", is_store_size, "16384 to 1048576 MiB", NULL, NULL},
    {"--cloud-proxy", SETUP_OFF "|http://" SERVER ":" PORT, NULL,
     "http://HOST:PORT, or off; give a login with --cloud-proxy-user", NULL, NULL},
    {"--cloud-proxy-user", "[^:[:cntrl:]]+", NULL, "a user's name, without ':' and password", NULL,
     NULL},
    {"--cluster", NAME, NULL, "a name of letters, digits, '.', '_' and '-'",
     "Name of the new cluster", NULL},
    {"--gateway", LIST(HOST "=(" NAME "(@[0-9A-Fa-f.:]+)*)?"), NULL,
     "HOST=SERIAL, such as esa1=564D0A1B2C3D-FFFF; separate several by commas",
     "Gateways that send syslog, as HOST=SERIAL,HOST=SERIAL", setup_check_gateways},
    {"--syslog", SETUP_OFF "|" LIST("(tcp|udp):" PORT), NULL,
     "tcp:PORT or udp:PORT, several with commas, or off", "Ports for their syslog",
     check_syslog_ports},
    {"--timezone", LIST("(" ZONE "|" HOST "=(" ZONE ")?)"), NULL,
     "a zone, such as Europe/Berlin or esa1=+09:00",
     "Their time zone, such as Europe/Berlin; without one, it is measured", setup_check_gateways},
    {"--page", SETUP_OFF "|" PORT, is_page_port, "a port above 1023 that is not the node's, or off",
     "Port of the web interface, or off", check_page_port},
    {"--page-name", LIST("[A-Za-z0-9][A-Za-z0-9.-]{0,252}"), is_page_names,
     "up to 16 names, such as muster.example.com, or off", NULL, NULL},
    {"--keep-mail", DAYS, is_days, "1 to 36500 days, or forever",
     "Days to keep mail records, or forever", setup_check_retention},
    {"--keep-web", DAYS, is_days, "1 to 36500 days, or forever",
     "Days to keep allowed web requests, or forever", setup_check_retention},
    {"--notify", SETUP_OFF "|" LIST("[A-Za-z0-9_][A-Za-z0-9._+=-]*(@[A-Za-z0-9.-]+)?"), NULL,
     "mail addresses with commas between them, or off", "Mail address for notices of problems",
     NULL},
    {"--smtp", "((starttls|smtps)://)?" SERVER "(:" PORT ")?", NULL,
     "HOST or HOST:PORT, perhaps after starttls:// or smtps://, or off",
     "SMTP relay for them, if this host's sendmail is not to be used", NULL},
    {"--copy-to", ".+", is_destination,
     "USER@HOST:FOLDER, such as backup@vault:/srv/muster, or off",
     "Where to copy the backups by SFTP, as USER@HOST:FOLDER", NULL},
    {"--admin", "[^[:space:][:cntrl:]]{1,64}", NULL, "a user's name",
     "Name of the first administrator", setup_check_admin},
};

#define ANSWER_COUNT COUNT(answers)

static bool fits(const struct answer *answer, const char *text)
{
    char pattern[512];
    regex_t compiled;
    (void)snprintf(pattern, sizeof pattern, "^(%s)$", answer->pattern);
    if (strlen(text) > RPC_SETUP_TEXT_SIZE_MAX ||
        regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB) != 0) {
        return false;
    }
    const bool matches = regexec(&compiled, text, 0, NULL, 0) == 0;
    regfree(&compiled);
    return matches && (answer->is_valid == NULL || answer->is_valid(text));
}

static bool is_stdin(const struct cli *cli, const char *option)
{
    return slice_equal(cli_value(cli, option), slice_of("-"));
}

static bool is_folder(const char *path)
{
    struct stat facts;
    return stat(path, &facts) == 0 && S_ISDIR(facts.st_mode);
}

static bool names_file(struct setup *setup, const char *path)
{
    const char *slash = strrchr(path, '/');
    return !is_folder(path) &&
           (slash == NULL || is_folder(setup_text(setup, "%.*s/", (int)(slash - path), path)));
}

/* Where the cluster comes from. */
static int check_origin(const struct cli *cli)
{
    if (cli_has(cli, "--join") + cli_has(cli, "--cluster") + cli_has(cli, "--restore") > 1) {
        return cli_usage(cli, "--cluster forms a cluster, --join joins one, and --restore brings "
                              "one back: give one of them");
    }
    if (cli_has(cli, "--recovery-key-file") && !cli_has(cli, "--restore")) {
        return cli_usage(cli, "--recovery-key-file opens the backup of --restore FILE");
    }
    if (cli_has(cli, "--recovery-key") && cli_has(cli, "--restore")) {
        return cli_usage(cli, "give the key that opens the backup with --recovery-key-file");
    }
    return 0;
}

int setup_check_options(struct setup *setup)
{
    const struct cli *cli = setup->cli;
    for (const struct answer *answer = answers; answer < answers + ANSWER_COUNT; answer++) {
        if (cli_has(cli, answer->option) && !fits(answer, cli_text(cli, answer->option))) {
            return cli_usage(cli, "%s takes %s", answer->option, answer->form);
        }
    }
    if (cli_has(cli, "--page-certificate") != cli_has(cli, "--page-key")) {
        return cli_usage(cli, "--page-certificate and --page-key must be given together");
    }
    if (cli_has(cli, "--recovery-key") && !names_file(setup, cli_text(cli, "--recovery-key"))) {
        return cli_usage(cli, "--recovery-key takes the name of a file, in a folder that exists");
    }
    if ((is_stdin(cli, "--join") || is_stdin(cli, "--recovery-key-file")) +
            is_stdin(cli, "--password-file") + is_stdin(cli, "--cloud-proxy-password-file") >
        1) {
        return cli_usage(cli, "only one of token, key and password can come from stdin");
    }
    /* Without --socket, the path is the environment's own string, which setup ignores. */
    const bool has_socket = cli->connect.socket_path != getenv("MUSTER_SOCKET");
    if (has_socket || cli->connect.address != NULL || cli->csv || cli->stale) {
        return cli_usage(cli, "setup works on this host's service, and takes no --socket, "
                              "--address, --stale or -o csv");
    }
    return check_origin(cli);
}

/* ---- Questions ---- */

static bool has_recipients(const struct cli *cli)
{
    const char *notify = cli_text(cli, "--notify");
    return notify != NULL && strcmp(notify, SETUP_OFF) != 0;
}

/* The suggestion, which may be empty; NULL if the question is not to be asked. */
static const char *suggest(const struct setup *setup, const char *option)
{
    const struct rpc_setup *stored = &setup->cluster.stored;
    const bool is_new_host = access(SETUP_FOLDER "/musterd.conf", F_OK) != 0;
    /* The administrator is the last answer that takes effect. */
    const bool is_new = !setup->is_blind && !setup_has_admin(setup);
    const bool has_gateways = cli_has(setup->cli, "--gateway");
    const struct {
        const char *option;
        bool is_open;
        const char *suggestion;
    } rows[] = {
        {"--host", is_new_host, setup->host != NULL ? setup->host : ""},
        {"--serial", false, ""},
        {"--store-size", false, ""},
        {"--cloud-proxy", false, ""},
        {"--cloud-proxy-user", false, ""},
        {"--cluster", !setup->is_blind && !setup_has_cluster(setup), "muster"},
        {"--gateway", is_new && stored->gateways.size == 0, ""},
        {"--syslog", is_new && has_gateways && stored->syslog.size == 0, "tcp:514"},
        {"--timezone", is_new && has_gateways && stored->timezone.size == 0, ""},
        {"--page", is_new && stored->page.size == 0, "8443"},
        {"--page-name", false, ""},
        {"--keep-mail", is_new && !setup_has_retention(setup, "mail"), "90"},
        {"--keep-web", is_new && !setup_has_retention(setup, "web"), "7"},
        {"--notify", is_new && stored->notify.size == 0, ""},
        {"--smtp", is_new && has_recipients(setup->cli) && stored->smtp.size == 0, ""},
        {"--copy-to", is_new && stored->copy_to.size == 0, ""},
        {"--admin", is_new, "admin"},
    };
    _Static_assert(COUNT(rows) == ANSWER_COUNT, "each answer has a row");
    size_t at = 0;
    while (at + 1 < ANSWER_COUNT && strcmp(rows[at].option, option) != 0) {
        at++;
    }
    return rows[at].is_open ? rows[at].suggestion : NULL;
}

/* Without blanks at its ends or after commas. NULL at the end of the input. */
static const char *read_answer(struct setup *setup)
{
    char *line = NULL;
    size_t capacity = 0;
    char *text = getline(&line, &capacity, stdin) < 0 ? NULL : setup_text(setup, "%s", line);
    free(line);
    size_t size = 0;
    for (const char *at = text; at != NULL && *at != '\0'; at++) {
        const bool is_at_edge =
            size == 0 || text[size - 1] == ',' || at[strspn(at, " \r\n")] == '\0';
        if (!is_at_edge || strchr(" \r\n", *at) == NULL) {
            text[size++] = *at;
        }
    }
    return text == NULL ? NULL : setup_text(setup, "%.*s", (int)size, text);
}

static bool passes(struct setup *setup, setup_check *check)
{
    const struct status status = check != NULL ? check(setup) : OK;
    if (failed(status)) {
        const struct slice line = {status.message, strcspn(status.message, "\n")};
        (void)fprintf(stderr, "  %s\n", output_safe(&setup->cli->arena, line));
    }
    return !failed(status);
}

/* Every answer but the host's address may be left out. */
static bool take_answer(struct setup *setup, const struct answer *answer, const char *text)
{
    if (text[0] == '\0' && strcmp(answer->option, "--host") != 0) {
        return true;
    }
    if (!fits(answer, text)) {
        (void)fprintf(stderr, "  Give %s.\n", answer->form);
        return false;
    }
    cli_set(setup->cli, answer->option, text);
    if (passes(setup, answer->check)) {
        return true;
    }
    cli_set(setup->cli, answer->option, NULL);
    return false;
}

static bool ask(struct setup *setup, const struct answer *answer, const char *suggestion)
{
    for (;;) {
        (void)fprintf(stderr, "%s [%s]: ", answer->question,
                      suggestion[0] != '\0' ? suggestion : "none");
        const char *text = read_answer(setup);
        if (text == NULL) {
            return false;
        }
        if (text[0] == '\0' || (suggestion[0] == '\0' && strcmp(text, "none") == 0)) {
            text = suggestion;
        }
        if (take_answer(setup, answer, text)) {
            return true;
        }
    }
}

int setup_ask(struct setup *setup)
{
    struct cli *cli = setup->cli;
    if (cli_has(cli, "--yes") || isatty(STDIN_FILENO) == 0) {
        return 0;
    }
    if (!cli_has(cli, "--cluster") && suggest(setup, "--cluster") != NULL) {
        (void)fputs("This forms a new, empty cluster. For anything else, press Ctrl-C:\n"
                    "  to join a cluster:    muster setup --join -\n"
                    "  to restore a backup:  muster setup --restore FILE\n\n",
                    stderr);
    }
    for (const struct answer *answer = answers; answer < answers + ANSWER_COUNT; answer++) {
        const char *suggestion = suggest(setup, answer->option);
        if (!cli_has(cli, answer->option) && suggestion != NULL &&
            !ask(setup, answer, suggestion)) {
            (void)fprintf(stderr, "\nmuster: nothing was changed\n");
            return CLI_EXIT_ERROR;
        }
    }
    if (cli_has(cli, "--host")) {
        setup->host = cli_text(cli, "--host");
    }
    return 0;
}

int setup_ask_secret(struct setup *setup, const char *option, const char *prompt,
                     struct secret *out, setup_check *check)
{
    int exit_code = 0;
    if (cli_has(setup->cli, option) || isatty(STDIN_FILENO) == 0) {
        return cli_secret(setup->cli, option, prompt, out, &exit_code)
                   ? setup_result(setup, check(setup))
                   : exit_code;
    }
    for (unsigned empty_count = 0; empty_count < EMPTY_SECRETS_MAX;) {
        if (!cli_secret(setup->cli, option, prompt, out, &exit_code)) {
            empty_count++;
        } else if (passes(setup, check)) {
            return 0;
        }
        secret_release(out);
    }
    return exit_code;
}

/* Unlike cli_confirm(), it does not take a typing error for a no, which would cost all answers. */
int setup_confirm(struct setup *setup)
{
    int exit_code = 0;
    if (cli_has(setup->cli, "--yes") || isatty(STDIN_FILENO) == 0) {
        return cli_confirm(setup->cli, &exit_code, "Nothing was changed yet.") ? 0 : exit_code;
    }
    for (;;) {
        (void)fputs("Nothing was changed yet. Continue? [yes/no] ", stderr);
        const char *text = read_answer(setup);
        if (text == NULL || strcasecmp(text, "no") == 0 || strcasecmp(text, "n") == 0) {
            (void)fputs("muster: nothing was changed\n", stderr);
            return CLI_EXIT_ERROR;
        }
        if (strcasecmp(text, "yes") == 0 || strcasecmp(text, "y") == 0) {
            return 0;
        }
    }
}

/* ---- What is alike on all hosts ---- */

/* The size of its "HOST="; 0 for the zone of all other hosts. */
static size_t host_size_of(struct slice item)
{
    const char *sign = memchr(item.data, '=', item.size);
    return sign == NULL ? 0 : (size_t)(sign - (const char *)item.data) + 1;
}

/* The list with "HOST=VALUE" in the place of that host, or at its end; "HOST=" takes the host out. */
static struct slice put_item(struct setup *setup, struct slice list, struct slice given)
{
    const size_t host_size = host_size_of(given);
    const char *result = "";
    bool is_due = given.size > host_size;
    struct slice item;
    while (setup_next_item(&list, &item)) {
        if (host_size_of(item) != host_size || strncasecmp(item.data, given.data, host_size) != 0) {
            result = setup_text(setup, "%s,%.*s", result, SLICE_ARG(item));
        } else if (is_due) {
            result = setup_text(setup, "%s,%.*s", result, SLICE_ARG(given));
            is_due = false;
        }
    }
    if (is_due) {
        result = setup_text(setup, "%s,%.*s", result, SLICE_ARG(given));
    }
    return slice_of(result + (result[0] == ','));
}

/* A zone without a name belongs to the gateways of the same command, which keep it when the default changes. It is the
 * default only if the command names no gateway, or is the first to set up syslog. */
static struct slice put_bare_zone(struct setup *setup, struct slice zones, struct slice zone)
{
    const struct rpc_setup *stored = &setup->cluster.stored;
    const bool is_first = stored->gateways.size + stored->timezone.size + stored->syslog.size == 0;
    struct slice gateways = cli_value(setup->cli, "--gateway");
    struct mail_serial gateway;
    bool is_taken = false;
    if (is_first) {
        zones = put_item(setup, zones, zone);
    }
    while (gateway_list_next(&gateways, &gateway)) {
        if (gateway.serial.size == 0 ||
            gateway_list_zone(cli_value(setup->cli, "--timezone"), &gateway).key.size > 0) {
            continue;
        }
        is_taken = true;
        const struct gateway_zone known = gateway_list_zone(zones, &gateway);
        const struct slice key = known.key.size > 0 ? known.key : gateway.host;
        zones = put_item(setup, zones,
                         slice_of(setup_text(setup, "%.*s=%.*s", SLICE_ARG(key), SLICE_ARG(zone))));
    }
    return is_taken ? zones : put_item(setup, zones, zone);
}

/* The list may know the same gateway by another name: its host, or its serial number. */
static struct slice put_zone(struct setup *setup, struct slice zones, struct slice item)
{
    struct slice gateways = setup->cluster.stored.gateways;
    struct mail_serial gateway;
    if (!slice_has(item, "=")) {
        return put_bare_zone(setup, zones, item);
    }
    while (gateway_list_next(&gateways, &gateway)) {
        const struct slice given = gateway_list_zone(item, &gateway).key;
        const struct slice known = gateway_list_zone(zones, &gateway).key;
        if (given.size > 0 && known.size > 0 && !slice_equal_caseless(given, known)) {
            zones = put_item(setup, zones, slice_of(setup_text(setup, "%.*s=", SLICE_ARG(known))));
        }
    }
    return put_item(setup, zones, item);
}

/* The result ends with a zero byte. */
static bool settle(struct setup *setup, const struct answer *answer, struct slice *value)
{
    struct slice given = cli_value(setup->cli, answer->option);
    struct slice item;
    const bool is_zones = strcmp(answer->option, "--timezone") == 0;
    if (is_zones || strcmp(answer->option, "--gateway") == 0) {
        while (setup_next_item(&given, &item)) {
            *value = is_zones ? put_zone(setup, *value, item) : put_item(setup, *value, item);
        }
    } else if (given.size > 0) {
        *value = given;
    }
    const char *text = value->size > 0 ? setup_text(setup, "%.*s", SLICE_ARG(*value)) : "";
    *value = slice_of(text);
    return text[0] == '\0' || fits(answer, text);
}

/* NULL if each host has its own answer. */
static struct slice *find_shared(struct rpc_setup *shared, const char *option)
{
    const struct {
        const char *option;
        struct slice *value;
    } rows[] = {
        {"--syslog", &shared->syslog},     {"--gateway", &shared->gateways},
        {"--timezone", &shared->timezone}, {"--page", &shared->page},
        {"--notify", &shared->notify},     {"--smtp", &shared->smtp},
        {"--copy-to", &shared->copy_to},   {"--page-name", &shared->page_name},
    };
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (strcmp(rows[i].option, option) == 0) {
            return rows[i].value;
        }
    }
    return NULL;
}

/* A zone that was given by a serial number stays with the host when the gateway is replaced. */
static void keep_zone_if_replaced(struct setup *setup, const struct mail_serial *old,
                                  struct rpc_setup *wanted)
{
    const struct gateway_zone zone = gateway_list_zone(wanted->timezone, old);
    struct mail_serial now;
    for (struct slice rest = wanted->gateways; gateway_list_next(&rest, &now);) {
        if (slice_equal_caseless(now.host, old->host) && zone.key.size > 0 &&
            gateway_list_zone(wanted->timezone, &now).key.size == 0) {
            const char *gone = setup_text(setup, "%.*s=", SLICE_ARG(zone.key));
            const char *kept =
                setup_text(setup, "%.*s=%.*s", SLICE_ARG(now.host), SLICE_ARG(zone.name));
            wanted->timezone =
                put_item(setup, put_item(setup, wanted->timezone, slice_of(gone)), slice_of(kept));
        }
    }
}

int setup_shared(struct setup *setup, struct rpc_setup *out)
{
    *out = setup->cluster.stored;
    for (const struct answer *answer = answers; answer < answers + ANSWER_COUNT; answer++) {
        struct slice *value = find_shared(out, answer->option);
        if (value != NULL && !settle(setup, answer, value)) {
            return cli_usage(setup->cli, "what the cluster keeps for %s is too long, or is not %s",
                             answer->option, answer->form);
        }
    }
    struct mail_serial old;
    for (struct slice rest = setup->cluster.stored.gateways; gateway_list_next(&rest, &old);) {
        keep_zone_if_replaced(setup, &old, out);
    }
    return 0;
}
