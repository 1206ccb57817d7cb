/*
 * Nodes with a certificate of the cluster that are not who was meant: a joining node and the tool tell them
 * nothing that is secret. And keys that share their id with a member's.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "base/x509.h"
#include "daemon.h"
#include "daemon_harness.h"
#include "protocol/methods.h"
#include "store/command.h"
#include "store_fixture.h"

static struct daemon_harness nodes[2];

static uint64_t ask(size_t node, enum rpc_method method, const void *params, struct arena *arena,
                    void *result, struct connection_error *error)
{
    const struct connection_request request = {.method = method, .params = params};
    return daemon_harness_ask(&nodes[node], &request, arena, result, error);
}

static void make_token(struct join_token *out)
{
    struct arena arena = {0};
    struct rpc_token_created created = {0};
    CHECK_U64(
        ask(0, RPC_CLUSTER_TOKEN_CREATE, &(struct rpc_token_create){0}, &arena, &created, NULL), 0);
    CHECK_OK(join_token_parse(created.token, out));
    arena_release(&arena);
}

static uint64_t join(const struct join_token *token, struct connection_error *error)
{
    struct buffer text = {0};
    CHECK_OK(join_token_format(token, &text));
    const struct rpc_join params = {.token = buffer_slice(&text)};
    uint64_t code = ask(1, RPC_CLUSTER_JOIN, &params, NULL, NULL, error);
    buffer_release(&text);
    return code;
}

static void await_standing(const char *standing)
{
    const struct connection_request request = {
        .method = RPC_CLUSTER_STATUS, .params = &(struct rpc_empty){0}, .options.stale = true};
    uint64_t deadline_ms = daemon_harness_now_ms() + PATIENCE_MS;
    bool reached = false;
    while (!reached) {
        struct arena arena = {0};
        struct rpc_cluster_status status;
        CHECK(daemon_harness_now_ms() < deadline_ms);
        reached = daemon_harness_ask(&nodes[1], &request, &arena, &status, NULL) == 0 &&
                  slice_equal(status.standing, slice_of(standing));
        arena_release(&arena);
        (void)poll(NULL, 0, 20);
    }
}

/* The cluster's own CA vouches for the node there, but the token names another key: as when a machine that was
 * removed answers at a member's address. */
static void test_joiner_wants_the_key(void **state)
{
    struct join_token token;
    struct connection_error error = {0};
    (void)state;
    make_token(&token);
    struct join_token other = token;
    other.keys[0][0] ^= 1;
    CHECK_U64(join(&other, &error), RPC_UNREACHABLE);
    CHECK(strstr(error.message, "nothing secret was sent") != NULL);
    /* The token was not used up, and is good with the right key. */
    await_standing("standalone");
    CHECK_U64(join(&token, &error), 0);
    await_standing("member");
}

/* With anna's files: a password, and something that is no secret. */
static void send_secret(enum status_code expected)
{
    const struct rpc_credential_add secret = {.name = slice_of("c"),
                                              .client_id = slice_of("client-1"),
                                              .password = slice_of("secret"),
                                              .region = slice_of("AMERICAS")};
    const struct connection_request with_secret = {.method = RPC_CREDENTIALS_ADD,
                                                   .params = &secret};
    const struct connection_request without = {.method = RPC_NODE_VERSION,
                                               .params = &(struct rpc_empty){0}};
    uint32_t id = 0;
    struct connection *connection = daemon_harness_connect_tls(&nodes[0], "anna.crt", "anna.key");
    CHECK(connection != NULL);
    CHECK_CODE(connection_send(connection, &with_secret, &id), expected);
    CHECK_OK(connection_send(connection, &without, &id));
    connection_close(connection);
}

/* `muster --address`: a password goes to a node that the operator's file names, and to no other. */
static void test_tool_wants_the_key(void **state)
{
    const struct rpc_operator_add add = {.name = slice_of("anna"), .role = slice_of("admin")};
    struct rpc_operator_added added = {0};
    struct arena arena = {0};
    (void)state;
    CHECK_U64(ask(0, RPC_OPERATOR_ADD, &add, &arena, &added, NULL), 0);
    CHECK(memmem(added.certificate.data, added.certificate.size, RPC_NODE_LINE,
                 strlen(RPC_NODE_LINE)) != NULL);
    daemon_harness_write(&nodes[0], "ca", added.certificate); /* The CA's is in it. */
    daemon_harness_write(&nodes[0], "anna.key", added.key);

    struct buffer file = {0};
    CHECK(buffer_try_append(&file, added.certificate.data, added.certificate.size));
    static const struct {
        const char *name;
        size_t from_end; /* Of the byte that is changed; 0: none. */
        size_t cut;      /* 1: the lines on nodes are left out. */
        enum status_code code;
    } rows[] = {
        {"as it was given", 0, 0, STATUS_OK},
        {"another key", 2, 0, STATUS_UNAUTHORIZED},
        {"another address", 68, 0, STATUS_UNAUTHORIZED},
        {"of version 0.1.0", 0, 1, STATUS_OK},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct slice text = buffer_slice(&file);
        check_row(rows[i].name);
        char *changed = file.data + file.size - rows[i].from_end;
        char before = '1';
        if (rows[i].from_end > 0) {
            before = *changed;
            *changed = before == '1' ? '2' : '1';
        }
        if (rows[i].cut != 0) {
            text.size = (size_t)((char *)memmem(text.data, text.size, RPC_NODE_LINE,
                                                strlen(RPC_NODE_LINE)) -
                                 file.data);
        }
        daemon_harness_write(&nodes[0], "anna.crt", text);
        send_secret(rows[i].code);
        if (rows[i].from_end > 0) {
            *changed = before;
        }
    }
    buffer_release(&file);
    arena_release(&arena);
}

/* An id is 63 bits of the key's hash: a member is known by all of it. */
static void test_whole_keys(void **state)
{
    struct fixture fixture;
    struct identity identity = {0};
    struct secret key = {0};
    uint8_t hash[X509_HASH_SIZE];
    (void)state;
    fixture_open(&fixture);
    CHECK_OK(x509_make_key(&key));
    CHECK_OK(identity_make_standalone(secret_slice(&key), "a", clock_now_ms(), &identity));
    struct command command = cluster_init_command();
    command.body.cluster_init.member.node_id = identity.node_id;
    command.body.cluster_init.member.certificate = buffer_slice(&identity.certificate);
    CHECK_U64(fixture_apply(&fixture, command), REFUSAL_NONE);
    struct daemon *daemon = alloc_zeroed(1, sizeof *daemon);
    CHECK(daemon != NULL);
    daemon->store = fixture.store;
    CHECK_OK(x509_key_hash(buffer_slice(&identity.certificate), hash));
    CHECK(daemon_key_fits(daemon, hash));
    hash[X509_HASH_SIZE - 1] ^= 1;
    CHECK_U64(node_id_of_key_hash(hash), identity.node_id);
    CHECK(!daemon_key_fits(daemon, hash));
    hash[0] ^= 1; /* An id that the state does not know. */
    CHECK(daemon_key_fits(daemon, hash));

    /* What another member said of a node holds for some seconds. */
    const uint64_t stranger = identity.node_id ^ 1;
    CHECK(!daemon_knows(daemon, stranger));
    CHECK_U64(daemon->unknown_peer, stranger);
    daemon->vouched[1] =
        (struct vouched){.node_id = stranger, .until_ms = clock_monotonic_ms() + 1000000};
    CHECK(daemon_knows(daemon, stranger) && !daemon_names(daemon, stranger));
    daemon->vouched[1].until_ms = clock_monotonic_ms();
    CHECK(!daemon_knows(daemon, stranger));
    free(daemon);
    identity_release(&identity);
    secret_release(&key);
    fixture_close(&fixture);
}

static int set_up(void **state)
{
    const struct rpc_cluster_init init = {.name = slice_of("test")};
    (void)state;
    daemon_harness_make(&nodes[0], "a");
    daemon_harness_make(&nodes[1], "b");
    daemon_harness_start(&nodes[0]);
    daemon_harness_start(&nodes[1]);
    CHECK_U64(ask(0, RPC_CLUSTER_INIT, &init, NULL, NULL, NULL), 0);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    for (size_t i = 2; i > 0; i--) {
        CHECK_U64((uint64_t)daemon_harness_stop(&nodes[i - 1]), 0);
        daemon_harness_release(&nodes[i - 1]);
    }
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_whole_keys),
        cmocka_unit_test(test_tool_wants_the_key),
        cmocka_unit_test(test_joiner_wants_the_key),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
