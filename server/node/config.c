/*
 * The option rows of musterd and their reading.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "config.h"

#include <confuse.h>
#include <ctype.h>
#include <errno.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/array.h"
#include "base/hex.h"
#include "base/log.h"
#include "base/typed_text.h"
#include "https/region.h"
#include "protocol/setup_messages.h"

#define CONFIG_FILE_SIZE_MAX 1048576U
#define SERIAL_AUTO "auto"
#define SERIAL_HASH_SIZE 6 /* Bytes. */

#define TEXT(member, kind_, fallback_, summary_)                                                   \
    {                                                                                              \
        .name = #member, .kind = (kind_), .offset = offsetof(struct config, member),               \
        .fallback = (fallback_), .unit = "", .summary = (summary_)                                 \
    }

#define NUMBER(member, fallback_, min_, max_, unit_, summary_)                                     \
    {                                                                                              \
        .name = #member, .kind = CONFIG_NUMBER, .offset = offsetof(struct config, member),         \
        .fallback = (fallback_), .min = (min_), .max = (max_), .unit = (unit_),                    \
        .summary = (summary_)                                                                      \
    }

const struct config_row config_rows[] = {
    TEXT(name, CONFIG_NAME, "",
         "Name of this node, unique in its cluster. Default: the host name."),
    TEXT(serial, CONFIG_NAME, SERIAL_AUTO,
         "On an appliance: its serial number, as its own logs print it. Joins and the registration "
         "know the appliance by it. On an ordinary server, keep auto, which generates one."),
    TEXT(model, CONFIG_TEXT, "", "Model of this appliance. Cisco XDR shows it."),
    TEXT(data_directory, CONFIG_PATH, "/var/lib/muster",
         "Folder for the Raft log, the stored data and the node's encrypted keys."),
    TEXT(root_secret_file, CONFIG_PATH, "",
         "File with the 32 bytes that encrypt the node's keys. Default: systemd's credential "
         "muster-root-secret, or else DATA_DIRECTORY/root.secret, which is created at the first "
         "start."),
    TEXT(socket, CONFIG_PATH, "/run/muster/rpc.sock", "UNIX socket of the admin RPC."),
    TEXT(socket_operator_group, CONFIG_NAME, CONFIG_FEED_GROUP,
         "UNIX group whose members have the role operator on the socket. They must be able to open "
         "it."),
    TEXT(web_user, CONFIG_NAME, CONFIG_WEB_USER,
         "UNIX user that muster-web runs as. It may sign users in, and act on their behalf."),
    TEXT(feed_user, CONFIG_NAME, CONFIG_FEED_USER,
         "UNIX user that muster-feed runs as. It may only submit records, whatever its groups."),
    TEXT(log_level, CONFIG_TEXT, "info",
         "Lowest level that is logged: error, warning, notice, info or debug."),
    TEXT(rpc_listen, CONFIG_ADDRESS, "127.0.0.1:7670",
         "Address on which the admin RPC listens with TLS, for members, joining nodes and users, "
         "such as 192.0.2.10:7670."),
    TEXT(rpc_address, CONFIG_ADDRESS, "",
         "Address at which other nodes reach the admin RPC. Default: rpc_listen."),
    TEXT(peer_listen, CONFIG_ADDRESS, "127.0.0.1:7671",
         "Address on which this node listens for other members, such as 192.0.2.10:7671."),
    TEXT(peer_address, CONFIG_ADDRESS, "",
         "Address at which other members reach this node. Default: peer_listen."),
    TEXT(contact, CONFIG_ADDRESS, "",
         "Admin RPC address of a member, asked when no known member answers. Needed if all members "
         "moved at once."),
    TEXT(visibility_url, CONFIG_URL, "", "URL to use instead of the region's visibility host."),
    TEXT(ctia_url, CONFIG_URL, "", "URL to use instead of the region's private intelligence host."),
    TEXT(portal_url, CONFIG_URL, "",
         "URL to use instead of the region's portal in links. Set it on all members."),
    TEXT(page_url, CONFIG_URL, "",
         "URL at which users open the web interface, such as https://muster.example.com:8443. If "
         "set, sightings and the relay link back to it. Set it on all members."),
    TEXT(cloud_ca_file, CONFIG_PATH, "",
         "File with CA certificates (PEM) to verify Cisco XDR with. Default: those of the system. "
         "The mailbox's token service is trusted with them, too."),
    TEXT(cloud_proxy, CONFIG_PROXY, "",
         "HTTP proxy for all calls to Cisco XDR, Microsoft 365 and the mailbox: http://host:port. "
         "It must "
         "support CONNECT. The proxy variables of the environment are ignored."),
    TEXT(cloud_proxy_login_file, CONFIG_PATH, "",
         "File with the user for that proxy in its first line, and the password in its second. "
         "Only musterd should be able to read it."),
    TEXT(m365_url, CONFIG_URL, "",
         "URL to use instead of both Microsoft's login host and Microsoft Graph, for a simulator."),
    TEXT(m365_ca_file, CONFIG_PATH, "",
         "File with CA certificates (PEM) to verify Microsoft 365 with. Default: those of the "
         "system."),
    TEXT(verdicts, CONFIG_TEXT, "screen",
         "Observables for which the leader asks Cisco XDR for verdicts: screen (all that a user "
         "has on screen, except links), click (only on request) or off."),
    TEXT(respond_role, CONFIG_TEXT, "operator",
         "Lowest role for response actions: operator or admin. Use the same value on all members."),
    TEXT(connector_url, CONFIG_LOCAL, "http://127.0.0.1:8080",
         "Local interface of the vendor's connector program, asked only when the cluster registers "
         "through it: http://127.0.0.1:port or http://[::1]:port."),
    NUMBER(device_heartbeat_s, "300", 1, 3600, "s",
           "Interval at which the leader checks a relay's module or the connector program."),
    NUMBER(appliance_look_s, "600", 1, 600, "s",
           "Interval at which the leader checks whether the appliances that it logs in to are "
           "registered."),
    NUMBER(export_interval_ms, "10000", 100, 600000, "ms",
           "Time for which new records are collected before they are exported together. A shorter "
           "one uses more of the organisation's API calls. A full bundle is sent at once."),
    NUMBER(export_reports_s, "900", 0, 86400, "s",
           "An hour's report is exported after this long without new mail of that hour. 0: never."),
    NUMBER(voters, "3", 1, 7, "nodes",
           "Number of voters of a cluster that is formed on this node: 1, 3, 5 or 7. To change it "
           "later: `muster "
           "cluster set voters`."),
    NUMBER(election_timeout_ms, "1000", 100, 60000, "ms",
           "Time without contact with the leader after which another node stands for election."),
    NUMBER(heartbeat_ms, "100", 10, 10000, "ms", "Interval between the leader's heartbeats."),
    NUMBER(join_timeout_s, "120", 5, 3600, "s",
           "Time without an answer from a joining node after which its join is undone."),
    NUMBER(flush_delay_ms, "250", 0, 1000, "ms",
           "Longest time before applied entries are committed to LMDB. They are durable in the log "
           "before."),
    NUMBER(outbox_max, "0", 1000, 100000000, "records",
           "Maximum number of records pending for an enabled export. Beyond it feeds must wait. 0: "
           "as many as the store holds. Use the same value on all nodes."),
    NUMBER(records_max, "0", 1000, 1000000000, "records",
           "Maximum number of records kept for search. Beyond it the oldest are deleted, web "
           "requests first, unless they are pending for an enabled export. 0: no limit."),
    NUMBER(audit_max, "1000000", 100, 100000000, "lines",
           "Maximum number of audit log entries. Beyond it the oldest tenth is deleted."),
    NUMBER(audit_journal, "0", 0, 1, "",
           "1: this node also writes each audit log entry to the journal, or to standard error."),
    NUMBER(access_log_mib, "256", 0, 16384, "MiB",
           "Maximum size of this node's access log. Beyond it the oldest entries are deleted. 0: "
           "nothing is recorded."),
    NUMBER(compress_after_s, "0", 0, 86400, "s",
           "Time after its start during which this node, as leader, compresses no records. A first "
           "import is then faster, and takes more disk."),
    NUMBER(store_size_max_mib, "16384", 64, 1048576, "MiB",
           "Maximum size of the stored data. From 90 % on, the oldest records are deleted. With "
           "its free pages, the data file may become a sixteenth and 32 MiB larger."),
    NUMBER(disk_reserve_mib, "64", 1, 1048576, "MiB",
           "Free disk space that is reserved for entries that were already accepted. With less, "
           "the node accepts no "
           "new ones and hands over leadership."),
    NUMBER(disk_alarm_percent, "5", 0, 50, "%",
           "Free part of the disk below which `muster status` warns. It also warns below twice "
           "disk_reserve_mib."),
    NUMBER(backup_alarm_s, "172800", 0, 31622400, "s",
           "Time without a saved backup after which `muster status` warns. 0: never. Use the same "
           "value on all nodes."),
    NUMBER(host_alarm_s, "0", 0, 86400, "s",
           "Time for which a service or setting of this host must be wrong before `muster status` "
           "warns. 0: the host is not watched. Under musterd.service the default is 30."),
    NUMBER(hold_level, "0", 0, 1, "",
           "1: the cluster keeps its feature level while this node is a member, so that upgraded "
           "nodes can go back to the older version."),
    NUMBER(snapshot_after_mib, "64", 1, 4096, "MiB",
           "Amount of uncompressed Raft log after which the node checkpoints its data and shortens "
           "that log. This is not a backup."),
    NUMBER(catchup_rate_max_mib, "32", 0, 100000, "MiB/s",
           "Maximum rate of all state transfers from this node to members that catch up. 0: no "
           "limit."),
    NUMBER(catchup_log_max_mib, "256", 16, 65536, "MiB",
           "Maximum uncompressed log kept in memory for a member that catches up. Beyond it the "
           "member gets the log from the backlog."),
    NUMBER(catchup_backlog_percent, "10", 0, 100, "%",
           "Size of the older log that this node keeps on disk for members that return, as a part "
           "of its store. 0: a member that has missed more than the Raft log gets a state "
           "transfer."),
    NUMBER(connections_max, "4096", 8, 65536, "connections",
           "Maximum number of open admin RPC connections."),
    NUMBER(connections_per_address_max, "256", 1, 65536, "connections",
           "Maximum number of open admin RPC connections from one address, or from one user of the "
           "socket. Members, and "
           "administrators on the socket, are exempt."),
    NUMBER(connections_per_s_max, "50", 0, 100000, "connections/s",
           "New connections per second from one address, with bursts of twice as many. 0: no "
           "limit. Members, and administrators on the socket, are exempt."),
    NUMBER(
        requests_per_s_max, "1000", 0, 1000000, "requests/s",
        "Requests per second from one address, with bursts of twice as many. Beyond it requests "
        "are refused as busy. 0: no limit. Members, and administrators on the socket, are exempt."),
    NUMBER(
        scrub_mib_per_s, "4", 0, 1024, "MiB/s",
        "Rate at which the stored data is read again in the background to find damage. 0: never."),
};

const size_t config_row_count = COUNT(config_rows);

static char *text_of(struct config *config, const struct config_row *row)
{
    return (char *)config + row->offset;
}

static uint64_t *number_of(struct config *config, const struct config_row *row)
{
    return (uint64_t *)(void *)((char *)config + row->offset);
}

static const struct config_row *find_row(const char *name)
{
    for (size_t i = 0; i < config_row_count; i++) {
        if (strcmp(config_rows[i].name, name) == 0) {
            return &config_rows[i];
        }
    }
    return NULL;
}

static struct status set_number(struct config *config, const struct config_row *row,
                                const char *value)
{
    char *end = NULL;
    errno = 0;
    unsigned long long number = strtoull(value, &end, 10);
    if (!isdigit((unsigned char)value[0]) || *end != '\0' || errno != 0 ||
        (number < row->min && strcmp(value, row->fallback) != 0) || number > row->max) {
        return fail(STATUS_INVALID, "%s must be a number from %llu to %llu %s, not \"%s\"",
                    row->name, (unsigned long long)row->min, (unsigned long long)row->max,
                    row->unit, value);
    }
    *number_of(config, row) = number;
    return OK;
}

static bool is_address(const char *value)
{
    const char *colon = strrchr(value, ':');
    if (colon == NULL || colon == value || !isdigit((unsigned char)colon[1])) {
        return false;
    }
    char *end = NULL;
    unsigned long port = strtoul(colon + 1, &end, 10);
    if (*end != '\0' || end - colon > 6 || port > 65535 || strncmp(value, "[]:", 3) == 0) {
        return false; /* Also what only looks like one: zeros before the port, empty brackets. */
    }
    /* A version 6 address must be bracketed, or its last group would pass for a port. */
    bool several = memchr(value, ':', (size_t)(colon - value)) != NULL;
    return !several || (value[0] == '[' && colon[-1] == ']');
}

/* Neither a path nor a user: a password does not belong into this file. */
static bool is_proxy(const char *value)
{
    static const char scheme[] = "http://";
    const char *host = value + sizeof scheme - 1;
    return strncmp(value, scheme, sizeof scheme - 1) == 0 && is_address(host) &&
           strpbrk(host, "/@?#") == NULL;
}

/* A registration token goes there in plain text: it must not leave this machine. */
static bool is_local(const char *value)
{
    return is_proxy(value) && (strncmp(value, "http://127.0.0.1:", 17) == 0 ||
                               strncmp(value, "http://[::1]:", 13) == 0);
}

static bool is_name(const char *value)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    return strlen(value) <= 64 && value[strspn(value, allowed)] == '\0';
}

/* What a value of this kind must be, or NULL if it is that. */
static const char *complaint_of_kind(const struct config_row *row, const char *value)
{
    if (value[0] == '\0' && row->kind != CONFIG_NAME && row->kind != CONFIG_LOCAL) {
        return NULL; /* The others may be unset. */
    }
    switch (row->kind) {
    case CONFIG_NAME:
        return is_name(value) ? NULL : "must be 1 to 64 letters, digits, '.', '_' or '-'";
    case CONFIG_PATH: return value[0] == '/' ? NULL : "must be an absolute path";
    case CONFIG_ADDRESS: return is_address(value) ? NULL : "must be host:port or [address]:port";
    case CONFIG_URL: return !failed(region_url_check(value)) ? NULL : "must be https://host[:port]";
    case CONFIG_PROXY: return is_proxy(value) ? NULL : "must be http://host:port";
    case CONFIG_LOCAL:
        return is_local(value) ? NULL : "must be http://127.0.0.1:port or http://[::1]:port";
    case CONFIG_TEXT:
    case CONFIG_NUMBER: return NULL;
    }
    return NULL;
}

static const char *complaint(const struct config_row *row, const char *value)
{
    for (const char *at = value; *at != '\0'; at++) {
        if (iscntrl((unsigned char)*at)) {
            return "must not contain control characters";
        }
    }
    if (strlen(value) >= CONFIG_TEXT_SIZE || !slice_is_text(slice_of(value))) {
        return "must be text of at most 255 bytes in UTF-8";
    }
    return complaint_of_kind(row, value);
}

struct status config_set(struct config *config, const char *name, const char *value)
{
    const struct config_row *row = find_row(name);
    if (row == NULL) {
        return fail(STATUS_INVALID, "there is no option %.64s; musterd --help lists them", name);
    }
    if (row->kind == CONFIG_NUMBER) {
        return set_number(config, row, value);
    }
    const char *wrong = complaint(row, value);
    if (wrong != NULL && strchr(value, '@') != NULL) { /* It may hold a password: into no log. */
        return fail(STATUS_INVALID,
                    "%s %s, without a user and password%s (not shown: what was given has an '@')",
                    row->name, wrong,
                    row->kind == CONFIG_PROXY ? "; put them into cloud_proxy_login_file" : "");
    }
    if (wrong != NULL) {
        return fail(STATUS_INVALID, "%s %s, not \"%.100s\"", row->name, wrong, value);
    }
    (void)snprintf(text_of(config, row), CONFIG_TEXT_SIZE, "%s", value);
    return OK;
}

static void use_host_name(struct config *config)
{
    char host[CONFIG_TEXT_SIZE] = "";
    (void)gethostname(host, sizeof host - 1);
    if (is_name(host)) {
        (void)snprintf(config->name, sizeof config->name, "%s", host);
    }
}

void config_init(struct config *config)
{
    memset(config, 0, sizeof *config);
    for (size_t i = 0; i < config_row_count; i++) {
        const struct config_row *row = &config_rows[i];
        if (row->kind == CONFIG_NUMBER) {
            *number_of(config, row) = strtoull(row->fallback, NULL, 10);
        } else {
            (void)snprintf(text_of(config, row), CONFIG_TEXT_SIZE, "%s", row->fallback);
        }
    }
    use_host_name(config);
}

/* libconfuse reports through a callback without context; one file is read at a time, at start. */
static char parse_error[STATUS_MESSAGE_SIZE];

static void PRINTF_LIKE(2, 0) note_parse_error(cfg_t *cfg, const char *format, va_list arguments)
{
    char what[160];
    (void)vsnprintf(what, sizeof what, format, arguments);
    (void)snprintf(parse_error, sizeof parse_error, "%s: line %d: %s; correct or remove that line",
                   cfg->filename == NULL ? "configuration" : cfg->filename, cfg->line, what);
}

/* Every value is read as text, so that all three sources go through config_set(). */
static struct status take_file_options(struct config *config, cfg_t *cfg, const char *path)
{
    for (size_t i = 0; i < config_row_count; i++) {
        if (cfg_size(cfg, config_rows[i].name) == 0) {
            continue;
        }
        struct status status =
            config_set(config, config_rows[i].name, cfg_getstr(cfg, config_rows[i].name));
        if (failed(status)) {
            return wrap(status, "%s", path);
        }
    }
    return OK;
}

/* A line that was pasted from a web page may have no-break spaces. libconfuse would take one for a
 * value, and then blame a later line. Outside quotes they become blanks. */
static void replace_no_break_spaces(struct buffer *text)
{
    char quote = '\0';
    for (size_t i = 0; i + 1 < text->size; i++) {
        char *at = text->data + i;
        if (*at == '\n' || *at == quote) {
            quote = '\0';
        } else if (quote == '\0' && (*at == '"' || *at == '\'')) {
            quote = *at;
        } else if (quote == '\0' && memcmp(at, "\xC2\xA0", 2) == 0) {
            memset(at, ' ', 2);
        }
    }
}

static struct status parse_file(cfg_t *cfg, const char *path)
{
    struct buffer text = {0};
    struct status status = typed_text_read(path, CONFIG_FILE_SIZE_MAX, &text);
    replace_no_break_spaces(&text);
    FILE *file = failed(status) || text.size == 0 ? NULL : fmemopen(text.data, text.size, "r");
    if (!failed(status) && text.size > 0) {
        cfg->filename = alloc_text(path); /* For its messages; cfg_free() frees it. */
        bool parsed = file != NULL && cfg_parse_fp(cfg, file) == CFG_SUCCESS;
        if (!parsed && parse_error[0] != '\0') {
            status = fail(STATUS_INVALID, "%s", parse_error);
        } else if (!parsed) { /* For bytes that are no text libconfuse has no words. */
            status = fail(STATUS_INVALID, "%s is not text of the form name = \"value\"", path);
        }
    }
    if (file != NULL) {
        (void)fclose(file);
    }
    buffer_release(&text);
    return status;
}

struct status config_read_file(struct config *config, const char *path)
{
    cfg_opt_t options[COUNT(config_rows) + 1];
    for (size_t i = 0; i < config_row_count; i++) {
        options[i] = (cfg_opt_t)CFG_STR(config_rows[i].name, NULL, CFGF_NODEFAULT);
    }
    options[config_row_count] = (cfg_opt_t)CFG_END();

    cfg_t *cfg = cfg_init(options, CFGF_NONE);
    if (cfg == NULL) {
        return fail(STATUS_NO_MEMORY, "read %s", path);
    }
    (void)cfg_set_error_function(cfg, note_parse_error);
    parse_error[0] = '\0';
    struct status status = parse_file(cfg, path);
    if (!failed(status)) {
        status = take_file_options(config, cfg, path);
    }
    (void)cfg_free(cfg);
    return status;
}

struct status config_read_environment(struct config *config)
{
    for (size_t i = 0; i < config_row_count; i++) {
        char name[CONFIG_TEXT_SIZE];
        (void)snprintf(name, sizeof name, "MUSTER_%s", config_rows[i].name);
        for (char *at = name; *at != '\0'; at++) {
            *at = (char)toupper((unsigned char)*at);
        }
        const char *value = getenv(name);
        if (value == NULL) {
            continue;
        }
        struct status status = config_set(config, config_rows[i].name, value);
        if (failed(status)) {
            return wrap(status, "environment %s", name);
        }
    }
    return OK;
}

/* From the machine's id and the node's name: clones of one image differ by name, and a host that replaces another
 * differs by id, so that it is not taken for the registered machine. */
static void derive_serial(struct config *config)
{
    char text[2 * CONFIG_TEXT_SIZE];
    char id[CONFIG_TEXT_SIZE] = "";
    uint8_t hash[SHA256_DIGEST_LENGTH];
    char digits[2 * SERIAL_HASH_SIZE + 1];
    FILE *file = fopen("/etc/machine-id", "re");
    if (file != NULL) {
        id[fread(id, 1, sizeof id - 1, file)] = '\0';
        (void)fclose(file);
    }
    (void)snprintf(text, sizeof text, "%s%s", id, config->name);
    (void)SHA256((const uint8_t *)text, strlen(text), hash);
    hex_encode((struct slice){hash, SERIAL_HASH_SIZE}, digits);
    (void)snprintf(config->serial, sizeof config->serial, RPC_SERVER_SERIAL_PREFIX "%s", digits);
}

struct status config_finish(struct config *config)
{
    enum log_level level;
    if (config->name[0] == '\0') {
        use_host_name(config);
    }
    if (config->name[0] == '\0') {
        return fail(STATUS_INVALID,
                    "name is empty and the host name is not a valid name: set name");
    }
    if (config->serial[0] == '\0') {
        return fail(STATUS_INVALID, "serial is empty: set it to this appliance's serial number, or "
                                    "to auto if this host is no appliance");
    }
    if (strcmp(config->serial, SERIAL_AUTO) == 0) {
        derive_serial(config);
    }
    if (config->voters % 2 == 0) {
        return fail(STATUS_INVALID, "voters must be odd (1, 3, 5 or 7), not %llu",
                    (unsigned long long)config->voters);
    }
    if (config->heartbeat_ms * 2 > config->election_timeout_ms) {
        return fail(STATUS_INVALID, "heartbeat_ms must be at most half of election_timeout_ms");
    }
    if (strcmp(config->respond_role, "operator") != 0 &&
        strcmp(config->respond_role, "admin") != 0) {
        return fail(STATUS_INVALID, "respond_role must be operator or admin, not \"%s\"",
                    config->respond_role);
    }
    if (!log_level_parse(config->log_level, &level)) {
        return fail(STATUS_INVALID,
                    "log_level must be error, warning, notice, info or debug, not \"%s\"",
                    config->log_level);
    }
    if (config->peer_listen[0] == '\0' || config->rpc_listen[0] == '\0') {
        return fail(STATUS_INVALID, "peer_listen and rpc_listen cannot be empty");
    }
    if (config->rpc_address[0] == '\0') {
        memcpy(config->rpc_address, config->rpc_listen, sizeof config->rpc_address);
    }
    if (config->peer_address[0] == '\0') {
        memcpy(config->peer_address, config->peer_listen, sizeof config->peer_address);
    }
    return OK;
}

void config_print_example(void)
{
    (void)printf("# Configuration of musterd: every option with its default.\n");
    for (size_t i = 0; i < config_row_count; i++) {
        const struct config_row *row = &config_rows[i];
        (void)printf("\n# %s\n", row->summary);
        if (row->kind == CONFIG_NUMBER) {
            (void)printf("# %llu to %llu %s.\n", (unsigned long long)row->min,
                         (unsigned long long)row->max, row->unit);
        }
        (void)printf("#%s = \"%s\"\n", row->name, row->fallback);
    }
}

/* Headings of the page, each before the option with which its table begins. */
static const struct section {
    const char *first;
    const char *heading;
} sections[] = {
    {"name", "This node"},
    {"rpc_listen", "Addresses"},
    {"visibility_url", "Cloud"},
    {"voters", "Cluster"},
    {"flush_delay_ms", "Data"},
    {"disk_reserve_mib", "Disk"},
    {"catchup_rate_max_mib", "Members that catch up"},
    {"connections_max", "Callers"},
    {"scrub_mib_per_s", "Checks of the data"},
};

static const char markdown_head[] =
    "# Configuration of musterd\n"
    "\n"
    "`musterd` reads options from three places. The last one wins:\n"
    "\n"
    "1. `/etc/muster/musterd.conf`, or `--config FILE`: `name = \"value\"`\n"
    "2. the environment: `MUSTER_NAME`\n"
    "3. the command line: `--name VALUE`, with dashes instead of underscores\n"
    "\n"
    "For example, to let the store grow to 64 GiB, write `store_size_max_mib = \"65536\"` in the "
    "file. If `muster setup` wrote the file, run `muster setup --store-size 65536` instead, "
    "because setup never changes a file that you have edited.\n"
    "\n"
    "`musterd --check-config` checks the options, and `musterd --print-example` prints a file with "
    "every "
    "default. Changes take effect after a restart.\n"
    "\n"
    "A cluster needs `rpc_listen` and `peer_listen`, and a node on an appliance needs `serial`. "
    "[`muster setup`](../start/install.md) writes them.\n"
    "\n"
    "`musterd --print-markdown` generates this page.\n";

static void print_heading_before(const struct config_row *row)
{
    for (size_t i = 0; i < COUNT(sections); i++) {
        if (strcmp(sections[i].first, row->name) == 0) {
            (void)printf("\n## %s\n\n| option | default | range | meaning |\n"
                         "| --- | --- | --- | --- |\n",
                         sections[i].heading);
        }
    }
}

void config_print_markdown(void)
{
    (void)fputs(markdown_head, stdout);
    for (size_t i = 0; i < config_row_count; i++) {
        const struct config_row *row = &config_rows[i];
        print_heading_before(row);
        (void)printf("| `%s` | %s | ", row->name, row->fallback[0] == '\0' ? "-" : row->fallback);
        if (row->kind == CONFIG_NUMBER) {
            (void)printf("%llu to %llu %s", (unsigned long long)row->min,
                         (unsigned long long)row->max, row->unit);
        }
        (void)printf(" | %s |\n", row->summary);
    }
}
