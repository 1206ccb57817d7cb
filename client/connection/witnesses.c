/*
 * Witnesses, asked one after the other, each over a transport of its own.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "witnesses.h"

#include <poll.h>
#include <string.h>

#include "base/clock.h"
#include "base/skim.h"
#include "protocol/methods.h"
#include "protocol/rpc_frame.h"
#include "rpc_request.h"
#include "transport.h"

#define PATIENCE_MS 2000U     /* With each witness at first: what a dead machine costs. */
#define PAUSE_MS 250U         /* Between two rounds. */
#define ANSWER_SIZE_MAX 8192U /* A standing, or an error. */

enum testimony {
    TESTIMONY_NOT_YET, /* Not asked, too slow, or without a leader. */
    TESTIMONY_NONE,    /* Nobody listens there, or somebody else does. */
    TESTIMONY_MEMBER,
    TESTIMONY_GONE,
    TESTIMONY_COUNT,
};

bool witnesses_add(struct witnesses *witnesses, const struct witness *witness)
{
    for (size_t i = 0; i < witnesses->count; i++) {
        if (memcmp(witnesses->all[i].key, witness->key, sizeof witness->key) == 0) {
            return true;
        }
    }
    if (witnesses->count == RPC_MEMBERS_MAX) {
        return false;
    }
    witnesses->all[witnesses->count++] = *witness;
    return true;
}

static struct status send_question(struct transport *transport, const uint8_t key[X509_HASH_SIZE],
                                   uint64_t deadline_ms)
{
    struct rpc_node_id node = {0}; /* The start of the key's hash, without the sign bit. */
    for (size_t i = 0; i < sizeof node.node_id; i++) {
        node.node_id = (node.node_id << 8U | key[i]) & INT64_MAX;
    }
    const struct connection_request request = {.method = RPC_CLUSTER_STANDING, .params = &node};
    struct buffer bytes = {0};
    struct status status = rpc_request_encode(&request, 1, &bytes);
    while (!failed(status) && bytes.size > 0) {
        size_t sent = 0;
        status = transport_wait(transport, true, deadline_ms);
        status = failed(status) ? status : transport_send(transport, buffer_slice(&bytes), &sent);
        buffer_consume(&bytes, sent);
    }
    buffer_release(&bytes);
    return status;
}

static enum testimony read_answer(struct slice bytes)
{
    struct rpc_frame frame;
    struct rpc_standing answer = {0};
    struct arena arena = {0};
    bool id_known = false;
    if (failed(rpc_frame_parse(bytes, &frame, &id_known)) || !frame.response) {
        return TESTIMONY_NONE;
    }
    if (frame.error != RPC_OK) {
        return TESTIMONY_NOT_YET;
    }
    enum testimony testimony = TESTIMONY_NONE;
    if (!failed(codec_decode(&rpc_standing_codec, CODEC_NAMES, frame.result, &arena, &answer))) {
        bool member = slice_equal(answer.standing, slice_of(KNOWN_STANDING_MEMBER)) ||
                      slice_equal(answer.standing, slice_of(KNOWN_STANDING_LEAVING));
        testimony = member ? TESTIMONY_MEMBER : TESTIMONY_GONE;
    }
    arena_release(&arena);
    return testimony;
}

static enum testimony question(struct transport *transport, const uint8_t key[X509_HASH_SIZE],
                               uint64_t deadline_ms)
{
    static const struct skim_limits limits = {
        .size_max = ANSWER_SIZE_MAX, .depth_max = RPC_DEPTH_MAX, .values_max = RPC_VALUES_MAX};
    struct buffer in = {0};
    struct skim skim = {0};
    size_t size = 0;
    enum skim_result skimmed = SKIM_PARTIAL;
    struct status status = send_question(transport, key, deadline_ms);
    while (!failed(status) && skimmed == SKIM_PARTIAL) {
        status = transport_wait(transport, false, deadline_ms);
        status = failed(status) ? status : transport_receive(transport, ANSWER_SIZE_MAX, &in);
        skimmed = skim_continue(&skim, buffer_slice(&in), &limits, &size);
    }
    enum testimony testimony = skimmed == SKIM_COMPLETE
                                   ? read_answer((struct slice){.data = in.data, .size = size})
                                   : TESTIMONY_NOT_YET;
    buffer_release(&in);
    return testimony;
}

static enum testimony ask(const struct witness *witness, struct connection_options options,
                          const uint8_t key[X509_HASH_SIZE], uint64_t deadline_ms)
{
    struct transport *transport = NULL;
    uint8_t shown[X509_HASH_SIZE];
    options.address = witness->address;
    struct status status = transport_open(&options, deadline_ms, &transport);
    if (failed(status)) {
        return status.code == STATUS_TIMEOUT ? TESTIMONY_NOT_YET : TESTIMONY_NONE;
    }
    bool genuine = !failed(transport_peer_key(transport, shown)) &&
                   memcmp(shown, witness->key, sizeof shown) == 0;
    enum testimony testimony = genuine ? question(transport, key, deadline_ms) : TESTIMONY_NONE;
    transport_close(transport);
    return testimony;
}

struct hearing {
    enum testimony said[RPC_MEMBERS_MAX];
    size_t counts[TESTIMONY_COUNT];
    uint64_t patience_ms; /* With each witness, in this round. */
};

static struct status ask_round(struct hearing *hearing, const struct witnesses *witnesses,
                               const struct connection_options *options,
                               const uint8_t key[X509_HASH_SIZE])
{
    memset(hearing->counts, 0, sizeof hearing->counts);
    for (size_t i = 0; i < witnesses->count; i++) {
        if (hearing->said[i] == TESTIMONY_NOT_YET) {
            hearing->said[i] =
                ask(&witnesses->all[i], *options, key, clock_monotonic_ms() + hearing->patience_ms);
        }
        if (hearing->said[i] == TESTIMONY_GONE) {
            return fail(
                STATUS_UNAUTHORIZED,
                "%.45s says that %.45s is no longer a member; no secret was sent\nAsk "
                "another node. If the first was removed, delete its line in your .crt file.",
                witnesses->all[i].address, options->address);
        }
        hearing->counts[hearing->said[i]]++;
    }
    return OK;
}

struct status witnesses_confirm(const struct witnesses *witnesses,
                                const struct connection_options *options,
                                const uint8_t key[X509_HASH_SIZE])
{
    const uint64_t deadline_ms = clock_monotonic_ms() + options->timeout_ms;
    const size_t needed = options->trusted ? 0 : (witnesses->count + 1) / 2;
    struct hearing hearing = {.patience_ms = PATIENCE_MS};
    for (;;) {
        struct status status = ask_round(&hearing, witnesses, options, key);
        size_t confirmed = hearing.counts[TESTIMONY_MEMBER];
        size_t open = hearing.counts[TESTIMONY_NOT_YET];
        if (failed(status) || confirmed >= needed) {
            return status;
        }
        uint64_t next_ms = clock_monotonic_ms() + PAUSE_MS;
        if (confirmed + open < needed || next_ms >= deadline_ms) {
            return fail(STATUS_UNREACHABLE,
                        "%zu of %zu other nodes confirmed that this one is still a member; no "
                        "secret was sent\nRun the command on a member itself. If you are sure of "
                        "this node, set " CONNECTION_TRUSTED_VARIABLE " to its HOST:PORT.",
                        confirmed, witnesses->count);
        }
        hearing.patience_ms = (deadline_ms - next_ms) / open;
        (void)poll(NULL, 0, PAUSE_MS);
    }
}
