/*
 * SSH sessions. libssh does not block here: each call is repeated until it is done, so that one
 * deadline holds for all of them and a stopping daemon does not wait. Only looking up a host's name
 * blocks, for as long as the resolver allows.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "shell.h"

#include <libssh/libssh.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>

#include "base/array.h"
#include "catalogue/appliance_calls.h"
#include "dialogue.h"
#include "https/reason.h"

/* Older releases may know no other type of user key than RSA. */
#define KEY_BITS 3072
#define POLL_MS 50
/* So large that lines are not wrapped, and seldom paged. */
#define COLUMNS 500
#define ROWS 10000

#define SIGNATURES                                                                                 \
    "ssh-ed25519,ecdsa-sha2-nistp256,ecdsa-sha2-nistp384,ecdsa-sha2-nistp521,rsa-sha2-512,rsa-"    \
    "sha2-256"
#define EXCHANGES                                                                                  \
    "curve25519-sha256,curve25519-sha256@libssh.org,ecdh-sha2-nistp256,ecdh-sha2-nistp384,ecdh-"   \
    "sha2-nistp521,"                                                                               \
    "diffie-hellman-group16-sha512,diffie-hellman-group14-sha256"
#define MACS                                                                                       \
    "hmac-sha2-256-etm@openssh.com,hmac-sha2-512-etm@openssh.com,hmac-sha2-256,hmac-sha2-512"

struct shell {
    const struct visit *visit;
    ssh_session session;
    ssh_channel channel;
    ssh_key key;
};

static void close_shell(struct shell *shell)
{
    ssh_key_free(shell->key);
    if (shell->session != NULL) {
        ssh_disconnect(shell->session); /* Frees the channel. */
        ssh_free(shell->session);
    }
}

/* Wait a little for the appliance. False if the visit is over. */
static bool await(const struct shell *shell)
{
    struct pollfd watched = {.fd = ssh_get_fd(shell->session), .events = POLLIN};
    (void)poll(&watched, 1, POLL_MS);
    return !visit_is_over(shell->visit);
}

/* libssh's message may quote the other side. */
static struct status read_cause(const struct shell *shell)
{
    if (visit_is_over(shell->visit)) {
        return reason_of(CODED_LINK_SILENT());
    }
    char safe[160];
    (void)snprintf(safe, sizeof safe, "%s", ssh_get_error(shell->session));
    for (char *at = safe; *at != '\0'; at++) {
        *at = (char)(*at >= ' ' && *at <= '~' ? *at : '?');
    }
    return fail(STATUS_IO, "%s", safe);
}

static bool configure(ssh_session session, const struct entry_access *access, const char *host)
{
    char user[STORE_NAME_SIZE_MAX + 1];
    const bool sha1 = access->allows_sha1;
    const bool no = false;
    const unsigned port = (unsigned)access->ssh_port;
    const struct {
        enum ssh_options_e name;
        const void *value;
    } options[] = {
        {SSH_OPTIONS_PROCESS_CONFIG, &no},
        {SSH_OPTIONS_SSH_DIR, "/nonexistent"},
        {SSH_OPTIONS_KNOWNHOSTS, "/dev/null"},
        {SSH_OPTIONS_GLOBAL_KNOWNHOSTS, "/dev/null"},
        {SSH_OPTIONS_HOST, host},
        {SSH_OPTIONS_PORT, &port},
        {SSH_OPTIONS_USER, user},
        {SSH_OPTIONS_COMPRESSION, "no"},
        {SSH_OPTIONS_HOSTKEYS, sha1 ? SIGNATURES ",ssh-rsa" : SIGNATURES},
        {SSH_OPTIONS_PUBLICKEY_ACCEPTED_TYPES, sha1 ? SIGNATURES ",ssh-rsa" : SIGNATURES},
        {SSH_OPTIONS_KEY_EXCHANGE, sha1 ? EXCHANGES ",diffie-hellman-group14-sha1" : EXCHANGES},
        {SSH_OPTIONS_HMAC_C_S, sha1 ? MACS ",hmac-sha1" : MACS},
        {SSH_OPTIONS_HMAC_S_C, sha1 ? MACS ",hmac-sha1" : MACS},
    };
    bool is_good = slice_to_text(access->ssh_user, user, sizeof user);
    for (size_t i = 0; is_good && i < COUNT(options); i++) {
        is_good = ssh_options_set(session, options[i].name, options[i].value) == SSH_OK;
    }
    ssh_set_blocking(session, 0);
    return is_good;
}

static bool read_pin(ssh_session session, char out[SHELL_PIN_SIZE])
{
    ssh_key key = NULL;
    unsigned char *hash = NULL;
    size_t size = 0;
    char *text =
        ssh_get_server_publickey(session, &key) == SSH_OK &&
                ssh_get_publickey_hash(key, SSH_PUBLICKEY_HASH_SHA256, &hash, &size) == SSH_OK
            ? ssh_get_fingerprint_hash(SSH_PUBLICKEY_HASH_SHA256, hash, size)
            : NULL;
    const bool is_good = text != NULL && slice_to_text(slice_of(text), out, SHELL_PIN_SIZE);
    ssh_string_free_char(text);
    ssh_clean_pubkey_hash(&hash);
    ssh_key_free(key);
    return is_good;
}

static struct status connect_at(struct shell *shell, const struct entry_access *access,
                                const struct addrinfo *address, char pin[SHELL_PIN_SIZE])
{
    char host[STORE_URL_SIZE_MAX + 1];
    int code;
    ssh_free(shell->session); /* Of the address before. */
    shell->session = ssh_new();
    if (shell->session == NULL) {
        return fail(STATUS_NO_MEMORY, "connect by SSH");
    }
    code = getnameinfo(address->ai_addr, address->ai_addrlen, host, sizeof host, NULL, 0,
                       NI_NUMERICHOST);
    if (code != 0 || !configure(shell->session, access, host)) {
        const struct status cause = read_cause(shell);
        return fail_as(STATUS_UNREACHABLE, CODED_SSH_NOT_SET_UP(&cause));
    }
    do {
        code = ssh_connect(shell->session);
    } while (code == SSH_AGAIN && await(shell));
    /* Without a common algorithm either side may close first, so libssh's reason varies. */
    if (code == SSH_ERROR && ssh_get_serverbanner(shell->session) != NULL) {
        return fail_as(STATUS_UNREACHABLE, CODED_SSH_KEY_EXCHANGE());
    }
    if (code == SSH_OK && read_pin(shell->session, pin)) {
        return OK;
    }
    struct status cause = read_cause(shell);
    if (code == SSH_ERROR && !failed_as(cause, CODE_LINK_SILENT)) {
        cause = reason_of(CODED_LINK_CONNECTION(&cause));
    }
    return fail_as(STATUS_UNREACHABLE, CODED_SSH_UNREACHABLE(&cause));
}

/* libssh alone would try only the first address of a name, because it does not block. */
static struct status connect_to(struct shell *shell, const struct entry_access *access,
                                char pin[SHELL_PIN_SIZE])
{
    char host[STORE_URL_SIZE_MAX + 1] = "";
    struct addrinfo *addresses = NULL;
    (void)slice_to_text(access->ssh_host, host, sizeof host);
    const int code =
        getaddrinfo(host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &addresses);
    if (code != 0) {
        return fail_as(STATUS_UNREACHABLE, CODED_SSH_NAME(gai_strerror(code)));
    }
    const struct addrinfo *address = addresses;
    struct status status;
    do {
        status = connect_at(shell, access, address, pin);
        address = address->ai_next;
    } while (status.code == STATUS_UNREACHABLE && address != NULL &&
             ssh_get_serverbanner(shell->session) == NULL && !visit_is_over(shell->visit));
    freeaddrinfo(addresses);
    return status;
}

struct status shell_identify(const struct visit *visit, const struct entry_access *access,
                             char out[SHELL_PIN_SIZE])
{
    struct shell shell = {.visit = visit};
    const struct status status = connect_to(&shell, access, out);
    close_shell(&shell);
    return status;
}

/* libssh tells these cases apart only in its message. */
static struct status judge_login(const struct shell *shell, int code)
{
    const char *words = ssh_get_error(shell->session);
    if (code == SSH_AUTH_SUCCESS) {
        return OK;
    }
    /* libssh itself denies, and offers no key, if the server announces no signature with SHA-2. */
    if (strstr(words, "PUBLICKEY_ACCEPTED_TYPES") != NULL) {
        return fail_as(STATUS_UNREACHABLE, CODED_SSH_ONLY_SHA1());
    }
    if (code == SSH_AUTH_DENIED || code == SSH_AUTH_PARTIAL ||
        strstr(words, "Received SSH_MSG_DISCONNECT") != NULL) {
        return fail_as(STATUS_UNAUTHORIZED,
                       CODED_SSH_KEY_REFUSED(shell->visit->entry.access.ssh_user));
    }
    const struct status cause = read_cause(shell);
    return fail_as(STATUS_UNREACHABLE, CODED_SSH_LOGIN_FAILED(&cause));
}

/* STATUS_UNAUTHORIZED if the appliance refuses. */
static struct status log_in(struct shell *shell)
{
    const struct entry_access *access = &shell->visit->entry.access;
    const struct slice key = secret_slice(&shell->visit->key);
    char pin[SHELL_PIN_SIZE] = "";
    int code;
    const struct status status = connect_to(shell, access, pin);
    if (failed(status)) {
        return status;
    }
    if (!slice_equal(access->host_key, slice_of(pin))) {
        return fail_as(STATUS_UNREACHABLE, CODED_SSH_HOST_KEY_DIFFERS(pin));
    }
    if (key.size == 0 || ((const char *)key.data)[key.size - 1] != '\0' ||
        ssh_pki_import_privkey_base64(key.data, NULL, NULL, NULL, &shell->key) != SSH_OK) {
        return fail_as(STATUS_CORRUPT, CODED_SSH_KEY_UNREADABLE());
    }
    /* This is no login. It lets the list of the server's signatures arrive, which the login needs. */
    do {
        code = ssh_userauth_none(shell->session, NULL);
    } while (code == SSH_AUTH_AGAIN && await(shell));
    if (code == SSH_AUTH_DENIED || code == SSH_AUTH_PARTIAL) {
        do {
            code = ssh_userauth_publickey(shell->session, NULL, shell->key);
        } while (code == SSH_AUTH_AGAIN && await(shell));
    }
    return judge_login(shell, code);
}

static int request_terminal(ssh_channel channel)
{
    return ssh_channel_request_pty_size(channel, "vt100", COLUMNS, ROWS);
}

static struct status open_terminal(struct shell *shell)
{
    static int (*const steps[])(ssh_channel) = {ssh_channel_open_session, request_terminal,
                                                ssh_channel_request_shell};
    shell->channel = ssh_channel_new(shell->session);
    int code = shell->channel == NULL ? SSH_ERROR : SSH_OK;
    for (size_t i = 0; code == SSH_OK && i < COUNT(steps); i++) {
        do {
            code = steps[i](shell->channel);
        } while (code == SSH_AGAIN && await(shell));
    }
    if (code == SSH_OK) {
        return OK;
    }
    const struct status cause = read_cause(shell);
    return fail_as(STATUS_UNREACHABLE, CODED_SSH_NO_TERMINAL(&cause));
}

static void answer(const struct shell *shell, struct dialogue *dialogue, struct slice output)
{
    const struct slice typed = dialogue_read(dialogue, output);
    if (typed.size > 0 &&
        ssh_channel_write(shell->channel, typed.data, (uint32_t)typed.size) != (int)typed.size) {
        dialogue_break(dialogue, reason_of(CODED_DIALOGUE_NO_INPUT()));
    }
}

static void converse(const struct shell *shell, struct dialogue *dialogue)
{
    char output[4096];
    while (dialogue->step != DIALOGUE_OVER) {
        const int size = ssh_channel_read_nonblocking(shell->channel, output, sizeof output, 0);
        if (size > 0) {
            answer(shell, dialogue, (struct slice){output, (size_t)size});
        } else if ((size < 0 && size != SSH_AGAIN) || ssh_channel_is_closed(shell->channel) != 0) {
            dialogue_break(dialogue, reason_of(CODED_DIALOGUE_CLOSED()));
        } else if (ssh_channel_poll(shell->channel, 1) > 0) {
            /* A terminal has no second stream, and libssh would keep all of it. */
            dialogue_break(dialogue, reason_of(CODED_DIALOGUE_SECOND_STREAM()));
        } else if (ssh_channel_poll(shell->channel, 0) <= 0) {
            (void)await(shell);
        }
        if (visit_is_over(shell->visit)) {
            dialogue_break(dialogue, reason_of(CODED_DIALOGUE_NO_PROMPT()));
        }
    }
}

void shell_look(struct visit *visit)
{
    const struct entry_access *access = &visit->entry.access;
    const bool is_stopped = visit->look.is_login_refused || visit->entry.look.is_login_refused;
    if (!entry_has_ssh(&visit->entry) || (is_stopped && !visit->is_retry)) {
        return;
    }
    struct shell shell = {.visit = visit};
    struct dialogue *dialogue = arena_alloc(&visit->arena, 1, sizeof *dialogue);
    dialogue->serial = access->serial;
    dialogue->machine = access->machine;
    struct status status = log_in(&shell);
    status = failed(status) ? status : open_terminal(&shell);
    if (failed(status)) {
        dialogue->sight = SIGHT_UNREACHABLE;
        dialogue->detail = status;
    } else {
        converse(&shell, dialogue);
    }
    close_shell(&shell);
    const struct coded shown = reason_show(&visit->arena, &dialogue->detail);
    visit->look = (struct entry_look){
        .sight = dialogue->sight,
        .detail = shown.text,
        .detail_coded = shown,
        .release = slice_of(dialogue->release),
        .is_clustered = dialogue->is_clustered,
        .is_login_refused = status.code == STATUS_UNAUTHORIZED,
    };
    if (visit->transcript != NULL) {
        buffer_print(visit->transcript, "%s", dialogue->transcript);
    }
}

struct status shell_make_key(struct secret *private_key, char public_key[STORE_PUBLIC_KEY_SIZE_MAX])
{
    ssh_key key = NULL;
    char *private_text = NULL;
    char *public_text = NULL;
    struct status status = fail(STATUS_NO_MEMORY, "make an SSH key");
    if (ssh_pki_generate(SSH_KEYTYPE_RSA, KEY_BITS, &key) == SSH_OK &&
        ssh_pki_export_pubkey_base64(key, &public_text) == SSH_OK &&
        ssh_pki_export_privkey_base64(key, NULL, NULL, NULL, &private_text) == SSH_OK) {
        (void)snprintf(public_key, STORE_PUBLIC_KEY_SIZE_MAX, "ssh-rsa %s muster", public_text);
        /* With its terminating zero, so that libssh can read it where it lies. */
        status = secret_copy(private_key, (struct slice){private_text, strlen(private_text) + 1});
        secret_wipe(private_text, strlen(private_text));
    }
    ssh_string_free_char(private_text);
    ssh_string_free_char(public_text);
    ssh_key_free(key);
    return status;
}
