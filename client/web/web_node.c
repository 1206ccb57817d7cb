/*
 * The gateway's connections to the node.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "web_node.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "catalogue/calls.h"
#include "protocol/methods.h"

#define CONNECT_MS 2000U

struct web_node {
    const char *socket_path;
    pthread_mutex_t lock;
    pthread_cond_t given_back;
    struct connection *idle[WEB_NODE_CONNECTIONS_MAX];
    size_t idle_count;
    size_t taken;
};

struct web_node *web_node_create(const char *socket_path)
{
    struct web_node *node = alloc_zeroed(1, sizeof *node);
    node->socket_path = socket_path;
    (void)pthread_mutex_init(&node->lock, NULL);
    (void)pthread_cond_init(&node->given_back, NULL);
    return node;
}

static void close_idle(struct web_node *node)
{
    while (node->idle_count > 0) {
        connection_close(node->idle[--node->idle_count]);
    }
}

void web_node_destroy(struct web_node *node)
{
    if (node != NULL) {
        close_idle(node);
        (void)pthread_cond_destroy(&node->given_back);
        (void)pthread_mutex_destroy(&node->lock);
        free(node);
    }
}

static struct status take(struct web_node *node, struct connection **out)
{
    const struct connection_options options = {.socket_path = node->socket_path,
                                               .timeout_ms = CONNECT_MS};
    *out = NULL;
    (void)pthread_mutex_lock(&node->lock);
    while (node->taken == WEB_NODE_CONNECTIONS_MAX) {
        (void)pthread_cond_wait(&node->given_back, &node->lock);
    }
    node->taken++;
    if (node->idle_count > 0) {
        *out = node->idle[--node->idle_count];
    }
    (void)pthread_mutex_unlock(&node->lock);
    return *out != NULL ? OK : connection_open(&options, out);
}

/* One that is broken tells that the node began anew, and the idle ones are no better. */
static void give_back(struct web_node *node, struct connection *connection)
{
    (void)pthread_mutex_lock(&node->lock);
    node->taken--;
    if (connection != NULL && !connection_is_broken(connection)) {
        node->idle[node->idle_count++] = connection;
        connection = NULL;
    } else {
        close_idle(node);
    }
    (void)pthread_cond_signal(&node->given_back);
    (void)pthread_mutex_unlock(&node->lock);
    connection_close(connection);
}

static struct status call_once(struct web_node *node, const struct connection_request *request,
                               struct arena *arena, void *result, struct connection_error *error,
                               bool *lost)
{
    struct connection *connection = NULL;
    struct status status = take(node, &connection);
    if (failed(status)) {
        connection_error_of(fail_as(STATUS_UNREACHABLE, CODED_WEB_NODE_DOWN()), error);
    } else {
        status = connection_call(connection, request, arena, result, error);
    }
    *lost = connection != NULL && connection_is_broken(connection);
    give_back(node, connection);
    return status;
}

struct status web_node_call(struct web_node *node, const struct connection_request *request,
                            struct arena *arena, void *result, struct connection_error *error)
{
    bool lost = false;
    *error = (struct connection_error){0};
    struct status status = call_once(node, request, arena, result, error, &lost);
    /* An idle connection may have ended long ago. What changes the cluster is not repeated. */
    if (failed(status) && lost && rpc_methods[request->method].routing != RPC_LEADER) {
        *error = (struct connection_error){0};
        status = call_once(node, request, arena, result, error, &lost);
    }
    return status;
}
