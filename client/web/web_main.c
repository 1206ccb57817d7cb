/*
 * muster-web: the web page of a cluster and its relay, served by one of its nodes.
 *
 * It has no rights of its own but to sign people in: each call is made with the session, or the relay's secret,
 * of its caller.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <argp.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/x509.h"
#include "protocol/methods.h"
#include "web_api.h"
#include "web_certificate.h"
#include "web_hosts.h"

#define EXIT_USAGE 2
#define CERTIFICATE_CHECK_S 60
#define REPORT_DEADLINE_MS 2000U /* A signal waits that long at most. */
#define LISTEN_DEFAULT "127.0.0.1:8443"

enum option_key {
    OPTION_LISTEN = 0x100,
    OPTION_NAME,
    OPTION_CERTIFICATE,
    OPTION_KEY,
    OPTION_SOCKET,
    OPTION_RELAY_LISTEN,
    OPTION_RELAY_CERTIFICATE,
    OPTION_RELAY_KEY,
};

const char *argp_program_version = "muster-web " MUSTER_VERSION;

static const struct argp_option options[] = {
    {"listen", OPTION_LISTEN, "HOST:PORT", 0,
     "Address to listen on for browsers (" LISTEN_DEFAULT ")", 0},
    {"name", OPTION_NAME, "NAME", 0,
     "A name that browsers use for this server, besides those in the certificate; may be repeated",
     0},
    {"certificate", OPTION_CERTIFICATE, "FILE", 0,
     "TLS certificate with its chain (PEM). Without it, only localhost is served", 0},
    {"key", OPTION_KEY, "FILE", 0, "Private key of the certificate (PEM)", 0},
    {"socket", OPTION_SOCKET, "PATH", 0, "Socket of the node (" CONNECTION_SOCKET_DEFAULT ")", 0},
    {"relay-listen", OPTION_RELAY_LISTEN, "HOST:PORT", 0,
     "Address to listen on for Cisco XDR, if the cluster is registered through the relay", 0},
    {"relay-certificate", OPTION_RELAY_CERTIFICATE, "FILE", 0, "Like --certificate, for the relay",
     0},
    {"relay-key", OPTION_RELAY_KEY, "FILE", 0, "Like --key, for the relay", 0},
    {0},
};

/* A port, and what it proves itself with. */
struct door {
    struct web_server_options options;
    const char *certificate_path;
    const char *key_path;
    struct buffer certificate;
    struct secret key;
    struct web_server *server;
};

struct web_options {
    struct door page;
    struct door relay; /* Stays closed without an address. */
    const char *socket_path;
};

static bool is_for_this_machine(const char *listen)
{
    char host[WEB_HOST_SIZE];
    return web_host_of(listen, host) && web_host_is_loopback(host);
}

/* `prefix` is how the names of its options begin. */
static void check_door(const struct argp_state *state, const struct door *door, const char *prefix)
{
    const char *listen = door->options.listen;
    if ((door->certificate_path == NULL) != (door->key_path == NULL)) {
        argp_error(state, "%scertificate and %skey must be given together", prefix, prefix);
    }
    if (door->certificate_path != NULL && listen == NULL) {
        argp_error(state, "%scertificate needs %slisten", prefix, prefix);
    }
    if (door->certificate_path == NULL && listen != NULL && !is_for_this_machine(listen)) {
        argp_error(state, "to listen on %s, %scertificate and %skey are needed", listen, prefix,
                   prefix);
    }
}

/* NOLINTNEXTLINE(readability-non-const-parameter): argp's type. */
static error_t parse(int key, char *value, struct argp_state *state)
{
    struct web_options *web = state->input;
    switch (key) {
    case OPTION_LISTEN: web->page.options.listen = value; return 0;
    case OPTION_NAME:
        if (web->page.options.name_count == WEB_NAMES_MAX) {
            argp_error(state, "at most %d names", WEB_NAMES_MAX);
        }
        web->page.options.names[web->page.options.name_count++] = value;
        return 0;
    case OPTION_CERTIFICATE: web->page.certificate_path = value; return 0;
    case OPTION_KEY: web->page.key_path = value; return 0;
    case OPTION_SOCKET: web->socket_path = value; return 0;
    case OPTION_RELAY_LISTEN: web->relay.options.listen = value; return 0;
    case OPTION_RELAY_CERTIFICATE: web->relay.certificate_path = value; return 0;
    case OPTION_RELAY_KEY: web->relay.key_path = value; return 0;
    case ARGP_KEY_ARG: argp_error(state, "muster-web takes options only"); return 0;
    case ARGP_KEY_END:
        check_door(state, &web->page, "--");
        check_door(state, &web->relay, "--relay-");
        return 0;
    default: return ARGP_ERR_UNKNOWN;
    }
}

/* `*not_after_ms` stays 0 for a certificate that is made here, and renewed in time. */
static struct status load_certificate(struct door *door, uint64_t *not_after_ms)
{
    if (door->options.listen == NULL) {
        return OK;
    }
    if (door->certificate_path == NULL) {
        return web_certificate_make(&door->certificate, &door->key);
    }
    const struct status status = web_certificate_read(door->certificate_path, door->key_path,
                                                      &door->certificate, &door->key);
    if (!failed(status) &&
        failed(x509_not_after_ms(buffer_slice(&door->certificate), not_after_ms))) {
        *not_after_ms = 0; /* The server says what is wrong with it. */
    }
    return status;
}

static struct status open_door(struct door *door, web_handler handle, struct web_api *api)
{
    door->options.certificate = buffer_slice(&door->certificate);
    door->options.key = secret_slice(&door->key);
    door->options.handle = handle;
    door->options.context = api;
    const struct status status = web_server_start(&door->options, &door->server);
    if (!failed(status)) {
        log_event(LOG_LEVEL_NOTICE, "serving", log_text("address", door->options.listen));
    }
    return status;
}

static void close_door(struct door *door)
{
    if (door->server != NULL) {
        web_server_stop(door->server);
        door->server = NULL;
    }
    buffer_release(&door->certificate);
    secret_release(&door->key);
}

static bool needs_new_certificate(const struct door *door)
{
    const struct slice certificate = buffer_slice(&door->certificate);
    if (door->server == NULL) {
        return false;
    }
    return door->certificate_path == NULL
               ? web_certificate_is_old(certificate, clock_now_ms())
               : web_certificate_was_renewed(certificate, door->certificate_path, door->key_path);
}

/* So that `muster status` warns before a certificate expires. A report that fails is repeated anyway. */
static void report_certificates(const struct web_api *api)
{
    struct arena arena = {0};
    struct rpc_done done;
    struct connection_error error;
    const struct connection_request request = {.method = RPC_WEB_REPORT,
                                               .params = &api->certificates,
                                               .options.deadline_ms = REPORT_DEADLINE_MS};
    const struct status status = web_node_call(api->node, &request, &arena, &done, &error);
    if (failed(status)) {
        log_event(LOG_LEVEL_DEBUG, "the node was not told of the certificates",
                  log_text("error", status.message));
    }
    arena_release(&arena);
}

/* False if the program is told to end first. SIGHUP makes it check at once. */
static bool await_renewal(const struct web_options *web, const struct web_api *api,
                          const sigset_t *signals)
{
    do {
        report_certificates(api);
        int number = sigtimedwait(signals, NULL, &(struct timespec){.tv_sec = CERTIFICATE_CHECK_S});
        if (number == SIGTERM || number == SIGINT) {
            return false;
        }
    } while (!needs_new_certificate(&web->page) && !needs_new_certificate(&web->relay));
    return true;
}

/* `*again`: it has ended for a new certificate. The node keeps the sessions, so nobody is signed out. */
static struct status serve(struct web_options *web, const sigset_t *signals, bool *again)
{
    struct web_api api = {.ready.lock = PTHREAD_MUTEX_INITIALIZER};
    api.node = web_node_create(web->socket_path);
    struct status status = web_relay_init(&api.relay, api.node);
    if (!failed(status)) {
        status = web_events_create(api.node, &api.events);
    }
    if (!failed(status)) {
        status = load_certificate(&web->page, &api.certificates.page_not_after_ms);
    }
    if (!failed(status)) {
        status = load_certificate(&web->relay, &api.certificates.relay_not_after_ms);
    }
    if (!failed(status)) {
        status = open_door(&web->page, web_api_handle, &api);
    }
    if (!failed(status) && web->relay.options.listen != NULL) {
        status = open_door(&web->relay, web_api_handle_relay, &api);
    }
    *again = !failed(status) && await_renewal(web, &api, signals);
    if (api.events != NULL) {
        web_events_stop(api.events);
    }
    close_door(&web->relay);
    close_door(&web->page);
    web_relay_release(&api.relay);
    if (api.events != NULL) {
        web_events_destroy(api.events);
    }
    web_node_destroy(api.node);
    return status;
}

int main(int argc, char **argv)
{
    static const struct argp parser = {
        .options = options,
        .parser = parse,
        .doc = "Serve the web page of the cluster that the node on this machine belongs to.\v"
               "Users sign in with the password that `muster user password NAME` sets.",
    };
    struct web_options web = {.page.options.listen = LISTEN_DEFAULT,
                              .relay.options.for_programs = true};
    const struct rlimit no_core = {0};
    sigset_t signals;
    argp_err_exit_status = EXIT_USAGE;
    (void)argp_parse(&parser, argc, argv, 0, NULL, &web);
    /* Passwords pass through here. */
    (void)setrlimit(RLIMIT_CORE, &no_core);
    (void)prctl(PR_SET_DUMPABLE, 0);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGCHLD, SIG_DFL); /* See base/program.h. */
    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGTERM);
    (void)sigaddset(&signals, SIGINT);
    (void)sigaddset(&signals, SIGHUP);
    (void)pthread_sigmask(SIG_BLOCK, &signals, NULL);
    log_open("muster-web");
    struct status status = OK;
    for (bool again = true; again;) {
        status = serve(&web, &signals, &again);
    }
    if (failed(status)) {
        (void)fprintf(stderr, "muster-web: %s\n", status.message);
        return EXIT_FAILURE;
    }
    return EXIT_SUCCESS;
}
