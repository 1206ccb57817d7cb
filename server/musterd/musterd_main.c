/*
 * musterd: the daemon, one per appliance.
 *
 * Reads its configuration, hardens the process, runs the daemon, and runs it again when it has
 * joined or left a cluster, or has to be suspended.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <argp.h>
#include <errno.h>
#include <malloc.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include <curl/curl.h>

#include "base/alloc.h"
#include "base/array.h"
#include "base/fault.h"
#include "base/log.h"
#include "catalogue/stream.h"
#include "https/http_login.h"
#include "life.h"
#include "node/config.h"
#include "process.h"
#include "repair/snapshot_verify.h"

#define EXIT_CONFIG 78
#define DEFAULT_FILE "/etc/muster/musterd.conf"

/* The threads of libuv. Writes wait for one too, so there are more than all jobs can take at once: 6 reads for callers,
 * 2 deep reads, 2 passwords, 2 for the directory, the access log, 16 chores, the drafts, the compressing of an entry,
 * and 9 for backups, transfers and name look-ups. */
#define WORKER_THREADS "40"

/* Of the C library. Each keeps the space of the largest report that a thread has made in it. */
#define HEAPS_MAX 4

/* Freed memory that stays with a heap. Otherwise the kernel maps and zeroes it anew for each batch of records. */
#define KEPT_MEMORY_SIZE (8 << 20)

enum option_key {
    OPTION_FILE = 'c',
    OPTION_CHECK = 0x100,
    OPTION_EXAMPLE,
    OPTION_MARKDOWN,
    OPTION_ROW, /* And so many more: one a configuration row. */
};

struct arguments {
    const char *file;
    bool check;
    struct {
        const struct config_row *row;
        const char *value;
    } settings[64];
    size_t setting_count;
};

static error_t parse_option(int key, char *argument, struct argp_state *state)
{
    struct arguments *arguments = state->input;
    if (key >= OPTION_ROW && key < OPTION_ROW + (int)config_row_count) {
        if (arguments->setting_count == COUNT(arguments->settings)) {
            argp_error(state, "too many options");
        }
        arguments->settings[arguments->setting_count].row = &config_rows[key - OPTION_ROW];
        arguments->settings[arguments->setting_count].value = argument;
        arguments->setting_count++;
        return 0;
    }
    switch (key) {
    case OPTION_FILE: arguments->file = argument; return 0;
    case OPTION_CHECK: arguments->check = true; return 0;
    case OPTION_EXAMPLE: config_print_example(); exit(0);
    case OPTION_MARKDOWN: config_print_markdown(); exit(0);
    case ARGP_KEY_ARG: argp_error(state, "%s: musterd takes options only", argument); return 0;
    default: return ARGP_ERR_UNKNOWN;
    }
}

/* The options of the configuration, with dashes, after our own. */
static struct argp_option *make_options(char (*names)[CONFIG_TEXT_SIZE])
{
    static const struct argp_option own[] = {
        {"config", OPTION_FILE, "FILE", 0, "Read this file (" DEFAULT_FILE " if it is there)", 0},
        {"check-config", OPTION_CHECK, NULL, 0, "Check the configuration and exit", 0},
        {"print-example", OPTION_EXAMPLE, NULL, 0, "Print an example file, and exit", 0},
        {"print-markdown", OPTION_MARKDOWN, NULL, OPTION_HIDDEN,
         "For docs/reference/configuration.md", 0},
    };
    size_t own_count = COUNT(own);
    struct argp_option *options = alloc_zeroed(own_count + config_row_count + 1, sizeof *options);
    memcpy(options, own, sizeof own);
    for (size_t i = 0; i < config_row_count; i++) {
        (void)snprintf(names[i], CONFIG_TEXT_SIZE, "%s", config_rows[i].name);
        for (char *at = names[i]; *at != '\0'; at++) {
            *at = (char)(*at == '_' ? '-' : *at);
        }
        options[own_count + i] = (struct argp_option){
            .name = names[i],
            .key = OPTION_ROW + (int)i,
            .arg = config_rows[i].kind == CONFIG_NUMBER ? "NUMBER" : "TEXT",
            .doc = config_rows[i].summary,
            .group = 1,
        };
    }
    return options;
}

/* The tools take MUSTER_SOCKET for the socket to call, so it may be in the environment by accident. */
static struct status read_environment(struct config *config, const char *file)
{
    struct config defaults;
    char before[CONFIG_TEXT_SIZE];
    config_init(&defaults);
    memcpy(before, config->socket, sizeof before);
    const struct status status = config_read_environment(config);
    if (strcmp(before, defaults.socket) != 0 && strcmp(before, config->socket) != 0) {
        (void)fprintf(stderr, "musterd: note: MUSTER_SOCKET overrides the socket in %s: it is %s\n",
                      file, config->socket);
    }
    return status;
}

static struct status read_config(const struct arguments *arguments, struct config *config)
{
    config_init(config);
    const char *file = arguments->file == NULL ? DEFAULT_FILE : arguments->file;
    /* From musterd.service. MUSTER_HOST_ALARM_S would override the file. */
    const char *alarm_s = getenv("MUSTER_DEFAULT_HOST_ALARM_S");
    struct status status = alarm_s != NULL ? config_set(config, "host_alarm_s", alarm_s) : OK;
    if (!failed(status)) {
        status = config_read_file(config, file);
    }
    bool no_file = status.code == STATUS_NOT_FOUND && arguments->file == NULL;
    if (no_file) {
        status = OK;
    }
    if (!failed(status)) {
        status = read_environment(config, file);
    }
    for (size_t i = 0; !failed(status) && i < arguments->setting_count; i++) {
        status = config_set(config, arguments->settings[i].row->name, arguments->settings[i].value);
    }
    if (failed(status)) {
        return status;
    }
    status = config_finish(config);
    return failed(status) && no_file ? wrap(status, "there is no " DEFAULT_FILE) : status;
}

/* Only a warning: the file may be meant for another machine, or the interface may come up later. */
static void warn_if_foreign(const char *option, const char *address)
{
    char host[CONFIG_TEXT_SIZE];
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    bool bracket = address[0] == '[';
    (void)snprintf(host, sizeof host, "%.*s", (int)strcspn(address + bracket, bracket ? "]" : ":"),
                   address + bracket);
    if (getaddrinfo(host, NULL, &hints, &found) != 0) {
        return;
    }
    int fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0) {
        if (bind(fd, found->ai_addr, found->ai_addrlen) != 0 && errno == EADDRNOTAVAIL) {
            /* `muster doctor` reads the code. */
            const struct status warning =
                fail_as(STATUS_INVALID, CODED_ADDRESS_NOT_LOCAL(option, host));
            (void)fprintf(stderr, "musterd: warning: %s [%s]\n", warning.message, warning.name);
        }
        (void)close(fd);
    }
    freeaddrinfo(found);
}

/* Connections are files: as many as the administrator lets us have. */
static void raise_files(void)
{
    struct rlimit files;
    if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur < files.rlim_max) {
        files.rlim_cur = files.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &files); /* What could not be had is lived without. */
    }
}

static bool is_verifying(int argc, char **argv)
{
    if (argc == 2) {
        return strcmp(argv[1], SNAPSHOT_VERIFY_PIECES_OPTION) == 0 ||
               strcmp(argv[1], SNAPSHOT_TRY_KEY_OPTION) == 0;
    }
    return argc == 3 && strcmp(argv[1], SNAPSHOT_VERIFY_OPTION) == 0;
}

/* For `muster backup verify`. It reads no configuration, and signals end it. */
static int verify_snapshot(char **argv)
{
    process_harden();
    if (argv[2] != NULL) {
        return snapshot_verify_main(argv[2]);
    }
    return snapshot_verify_input_main(strcmp(argv[1], SNAPSHOT_TRY_KEY_OPTION) == 0);
}

const char *argp_program_version = "musterd " MUSTER_VERSION;

static void configure_heaps(void)
{
    (void)mallopt(M_ARENA_MAX, HEAPS_MAX);
    (void)mallopt(M_MMAP_THRESHOLD, KEPT_MEMORY_SIZE);
    (void)mallopt(M_TRIM_THRESHOLD, KEPT_MEMORY_SIZE);
}

/* Says on stderr why the login cannot be read. */
static bool read_proxy(const struct config *config, struct http_proxy *out)
{
    *out = (struct http_proxy){.url = config->cloud_proxy};
    if (out->url[0] == '\0' || config->cloud_proxy_login_file[0] == '\0') {
        return true;
    }
    const struct status status = http_login_read(config->cloud_proxy_login_file, out);
    if (failed(status)) {
        (void)fprintf(stderr, "musterd: cloud_proxy_login_file: %s\n", status.message);
    }
    return !failed(status);
}

static int check_config(const struct config *config)
{
    struct http_proxy proxy;
    if (!read_proxy(config, &proxy)) {
        return EXIT_CONFIG;
    }
    secret_release(&proxy.login);
    warn_if_foreign("rpc_listen", config->rpc_listen);
    warn_if_foreign("peer_listen", config->peer_listen);
    (void)printf("the configuration is valid\n");
    return 0;
}

/* The proxy's login is read once, so that `muster doctor` tests the one that the export uses. */
static int run(struct config config)
{
    struct http_proxy proxy;
    if (!read_proxy(&config, &proxy)) {
        return EXIT_CONFIG;
    }
    config.proxy = proxy.url[0] != '\0' ? &proxy : NULL;
    int exit_code;
    struct life_next next = {0};
    do {
        exit_code = life_run(&config, &next);
        fault_step(FAULT_DAEMON_RESTART);
    } while (next.restart);
    secret_release(&proxy.login);
    return exit_code;
}

int main(int argc, char **argv)
{
    if (is_verifying(argc, argv)) {
        return verify_snapshot(argv);
    }
    life_hold_signals();
    struct arguments arguments = {0};
    struct config config;
    char(*names)[CONFIG_TEXT_SIZE] = alloc_zeroed(config_row_count, sizeof *names);
    struct argp_option *options = make_options(names);
    const struct argp argp = {
        .options = options,
        .parser = parse_option,
        .doc = "Give a cluster of security appliances one identity in Cisco XDR.\vOptions can also "
               "be set in the file (name = value, with underscores) or in the environment "
               "(MUSTER_NAME); the command line takes precedence, then the environment.",
    };
    /* glibc garbles the help of an option whose name reaches into the column of the texts. */
    (void)setenv("ARGP_HELP_FMT", "opt-doc-col=42", 0);
    argp_err_exit_status = EXIT_CONFIG;
    (void)argp_parse(&argp, argc, argv, 0, NULL, &arguments);
    struct status status = process_start_libraries();
    if (!failed(status)) {
        status = fault_open();
    }
    if (!failed(status)) {
        status = read_config(&arguments, &config);
    }
    free(options);
    free(names);
    if (failed(status)) {
        (void)fprintf(stderr, "musterd: %s\n", status.message);
        return EXIT_CONFIG;
    }
    if (arguments.check) {
        return check_config(&config);
    }
    enum log_level level = LOG_LEVEL_INFO;
    (void)log_level_parse(config.log_level, &level);
    log_open("musterd");
    log_set_level(level);
    process_harden();
    raise_files();
    (void)setenv("UV_THREADPOOL_SIZE", WORKER_THREADS, 0);
    configure_heaps();
    const int exit_code = run(config);
    /* Otherwise libuv's threads end after OpenSSL has, which then cannot free what it keeps for each. */
    uv_library_shutdown();
    curl_global_cleanup();
    return exit_code;
}
