/*
 * The HTTPS client and a DNS server that does not answer: a call ends in time, and nothing waits for the
 * look-up, which goes on in a thread of libcurl's. Without that the whole node would stand still.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "http_client.h"

#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <unistd.h>
#include <uv.h>

#include "base/clock.h"
#include "scratch.h"

#define CALL_MS 200

/* While it is held, DNS says nothing. */
static pthread_mutex_t silence = PTHREAD_MUTEX_INITIALIZER;
static _Atomic pid_t resolver_thread;

/* In place of the C library's: libcurl's threads come here.
 * NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
                struct addrinfo **out)
{
    (void)name;
    (void)service;
    (void)hints;
    (void)out;
    resolver_thread = gettid();
    (void)pthread_mutex_lock(&silence);
    (void)pthread_mutex_unlock(&silence);
    return EAI_AGAIN;
}

/* Not by counting threads: the thread sanitizer starts one of its own. */
static bool is_resolving(void)
{
    return resolver_thread == 0 || tgkill(getpid(), resolver_thread, 0) == 0;
}

static void on_done(struct http_call *call, const struct http_response *response)
{
    bool *done = call->context;
    *done = true;
    CHECK_CODE(response->status, STATUS_TIMEOUT);
    CHECK_U64(response->trace.at, HTTP_BREAK_NAME);
    CHECK(response->trace.timed_out);
}

static void on_closed(void *context)
{
    bool *closed = context;
    *closed = true;
}

static void test_silent_dns(void **state)
{
    (void)state;
    uv_loop_t loop;
    struct http_client *client = NULL;
    bool done = false;
    bool closed = false;
    CHECK(uv_loop_init(&loop) == 0);
    CHECK_OK(http_client_open(&loop, "test", NULL, &client));
    struct http_call call = {
        .method = "HEAD", .url = "https://a.example", .timeout_ms = CALL_MS, .context = &done};
    CHECK(pthread_mutex_lock(&silence) == 0);
    CHECK_OK(http_start(client, &call, on_done));
    while (!done) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    http_client_close(client, on_closed, &closed);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    CHECK(closed);
    CHECK(uv_loop_close(&loop) == 0);
    CHECK(is_resolving()); /* All this did not wait for it. */
    CHECK(pthread_mutex_unlock(&silence) == 0);
    uint64_t deadline_ms = clock_monotonic_ms() + PATIENCE_MS;
    while (is_resolving()) { /* It must not outlive the process. */
        CHECK(clock_monotonic_ms() < deadline_ms);
        (void)poll(NULL, 0, 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_silent_dns)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
