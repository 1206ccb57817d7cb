/*
 * The nodes that an operator's certificate file names.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "known_nodes.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/hex.h"
#include "base/typed_text.h"
#include "protocol/methods.h"
#include "protocol/protocol.h"
#include "witnesses.h"

#define LINE_SIZE 512 /* Twice what a node's line needs. */
#define BLANKS " \t\r\n"

/* What the file says about the node that we are connected to. */
struct listing {
    bool names_nodes;
    bool names_address;
    bool names_key; /* At that address. */
    struct witnesses others;
};

static struct slice next_word(const char **at)
{
    const char *begin = *at + strspn(*at, BLANKS);
    size_t size = strcspn(begin, BLANKS);
    *at = begin + size;
    return (struct slice){.data = begin, .size = size};
}

/* False if it is a node's line and damaged: to skip it would lose a witness. */
static bool take_line(struct listing *listing, const char *line, const char *address,
                      const uint8_t key[X509_HASH_SIZE])
{
    const struct slice label = {.data = RPC_NODE_LINE, .size = strcspn(RPC_NODE_LINE, BLANKS)};
    struct witness node = {0};
    if (!slice_equal(next_word(&line), label)) {
        return true;
    }
    if (!slice_to_text(next_word(&line), node.address, sizeof node.address) ||
        !hex_decode(next_word(&line), node.key, sizeof node.key)) {
        return false;
    }
    bool same_address = strcmp(node.address, address) == 0;
    bool same_key = memcmp(node.key, key, sizeof node.key) == 0;
    listing->names_nodes = true;
    listing->names_address = listing->names_address || same_address;
    listing->names_key = listing->names_key || (same_address && same_key);
    return same_key || witnesses_add(&listing->others, &node);
}

static struct status read_listing(const struct connection_options *options,
                                  const uint8_t key[X509_HASH_SIZE], struct listing *out)
{
    const char *path = options->certificate_path;
    char line[LINE_SIZE];
    struct status status = OK;
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return fail(STATUS_INVALID, "read %s: %s", path, strerror(errno));
    }
    for (unsigned number = 1; !failed(status) && fgets(line, sizeof line, file) != NULL; number++) {
        size_t size = strlen(line);
        bool is_text = !failed(typed_text_tidy(line, &size));
        line[size] = '\0';
        if (!is_text || !take_line(out, line, options->address, key)) {
            status = fail(STATUS_INVALID,
                          "line %u of %.100s is damaged\nCopy the file again, or create new files "
                          "with `muster user add`.",
                          number, path);
        }
    }
    if (ferror(file) != 0) {
        status = fail(STATUS_INVALID, "read %s: %s", path, strerror(errno));
    }
    (void)fclose(file);
    return status;
}

/* cluster.reset is meant for removed nodes, and its token is optional. */
static bool has_secret(const struct connection_request *request)
{
    if (request->method == RPC_CLUSTER_RESET) {
        const struct rpc_reset *reset = request->params;
        return reset->token.size > 0;
    }
    return rpc_methods[request->method].secret_params;
}

struct status known_nodes_check(const struct connection_options *options,
                                const struct transport *transport,
                                const struct connection_request *request)
{
    if (options->address == NULL || !has_secret(request)) {
        return OK;
    }
    uint8_t key[X509_HASH_SIZE];
    struct listing listing = {0};
    struct status status = transport_peer_key(transport, key);
    status = failed(status) ? status : read_listing(options, key, &listing);
    if (failed(status) || !listing.names_nodes) {
        return status;
    }
    if (!listing.names_address) {
        return fail(
            STATUS_UNAUTHORIZED,
            "your certificate's file does not list %.60s\nUse an address from its " RPC_NODE_LINE
            "lines, or create new files with `muster user add`.",
            options->address);
    }
    if (!listing.names_key) {
        return fail(STATUS_UNAUTHORIZED,
                    "the node at %.50s does not have the key listed in your certificate's file\nIf "
                    "that machine was replaced, create new files with `muster user add`.",
                    options->address);
    }
    return witnesses_confirm(&listing.others, options, key);
}
