/*
 * How many connections muster-web takes from one place.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "web_server.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/secret.h"
#include "scratch.h"
#include "web_certificate.h"
#include "web_guests.h"
#include "web_hosts.h"

static void source_of(const char *text, uint8_t out[WEB_SOURCE_SIZE])
{
    struct sockaddr_in v4 = {.sin_family = AF_INET};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};
    if (inet_pton(AF_INET, text, &v4.sin_addr) == 1) {
        web_host_source((const struct sockaddr *)&v4, out);
    } else {
        CHECK(inet_pton(AF_INET6, text, &v6.sin6_addr) == 1);
        web_host_source((const struct sockaddr *)&v6, out);
    }
}

static void test_sources(void **state)
{
    static const struct {
        const char *name;
        const char *addresses[2];
        bool same;
    } rows[] = {
        {"one network", {"2001:db8:1:2::1", "2001:db8:1:2:ffff:ffff:ffff:ffff"}, true},
        {"two networks", {"2001:db8:1:2::1", "2001:db8:1:3::1"}, false},
        {"version 4", {"192.0.2.1", "192.0.2.2"}, false},
        {"both ways", {"192.0.2.1", "::ffff:192.0.2.1"}, true},
        {"mapped", {"::ffff:192.0.2.1", "::ffff:192.0.2.2"}, false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint8_t sources[2][WEB_SOURCE_SIZE];
        check_row(rows[i].name);
        source_of(rows[i].addresses[0], sources[0]);
        source_of(rows[i].addresses[1], sources[1]);
        CHECK_U64(memcmp(sources[0], sources[1], WEB_SOURCE_SIZE) == 0, rows[i].same);
    }
}

/* Never asked. */
static void handle(void *context, const struct web_request *request, struct web_answer *answer)
{
    (void)context;
    (void)request;
    answer->status = 500;
}

static int connect_from(const char *source, in_port_t port)
{
    struct sockaddr_in from = {.sin_family = AF_INET};
    const struct sockaddr_in to = {
        .sin_family = AF_INET, .sin_port = port, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    CHECK(inet_pton(AF_INET, source, &from.sin_addr) == 1);
    CHECK(bind(fd, (const struct sockaddr *)&from, sizeof from) == 0);
    CHECK(connect(fd, (const struct sockaddr *)&to, sizeof to) == 0);
    return fd;
}

/* Nobody sends anything, so what can be read is the end. */
static bool is_closed(int fd, int patience_ms)
{
    struct pollfd wait = {.fd = fd, .events = POLLIN};
    return poll(&wait, 1, patience_ms) == 1;
}

static void test_connections_of_one_address(void **state)
{
    enum { OTHER = WEB_CONNECTIONS_PER_ADDRESS_MAX, TOO_MANY, COUNT };
    char listen[32];
    struct buffer certificate = {0};
    struct secret key = {0};
    struct web_server *server = NULL;
    int fds[COUNT];
    in_port_t port = htons(scratch_port());
    (void)state;
    CHECK_OK(web_certificate_make(&certificate, &key));
    (void)snprintf(listen, sizeof listen, "127.0.0.1:%u", ntohs(port));
    const struct web_server_options options = {.listen = listen,
                                               .certificate = buffer_slice(&certificate),
                                               .key = secret_slice(&key),
                                               .handle = handle};
    CHECK_OK(web_server_start(&options, &server));
    for (int i = 0; i < COUNT; i++) {
        fds[i] = connect_from(i == OTHER ? "127.0.0.2" : "127.0.0.1", port);
    }
    CHECK(is_closed(fds[TOO_MANY], WEB_ARRIVE_MS / 2)); /* Accepted last. */
    for (int i = 0; i < TOO_MANY; i++) {
        CHECK(!is_closed(fds[i], 0));
    }
    for (int i = 0; i < COUNT; i++) {
        (void)close(fds[i]);
    }
    web_server_stop(server);
    secret_release(&key);
    buffer_release(&certificate);
}

/* A few addresses fill the server and go on connecting. */
static void test_crowd(void **state)
{
    enum { ALONE = 0, SERVED = WEB_CONNECTIONS_PER_ADDRESS_MAX };
    struct web_guests guests = {0};
    int pairs[WEB_CONNECTIONS_MAX][2];
    size_t open_count = 0;
    (void)state;
    for (size_t i = 0; i < WEB_CONNECTIONS_MAX; i++) {
        const uint8_t source[WEB_SOURCE_SIZE] = {
            (uint8_t)(i == ALONE ? 0 : 1 + (i - 1) / WEB_CONNECTIONS_PER_ADDRESS_MAX)};
        CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pairs[i]) == 0);
        web_guests_add(&guests, pairs[i][0], source, i)->served = i == SERVED;
        CHECK(!is_closed(pairs[i][1], 0));
    }
    CHECK(!is_closed(pairs[ALONE][1], 0) && !is_closed(pairs[SERVED][1], 0));
    for (size_t i = 0; i < WEB_CONNECTIONS_MAX; i++) {
        open_count += !is_closed(pairs[i][1], 0);
        (void)close(pairs[i][0]);
        (void)close(pairs[i][1]);
    }
    CHECK_U64(open_count, WEB_GUESTS_CROWDED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sources),
        cmocka_unit_test(test_connections_of_one_address),
        cmocka_unit_test(test_crowd),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
