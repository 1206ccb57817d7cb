/*
 * What a joining node says, and what it makes of the answer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "join_request.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/hex.h"
#include "base/x509.h"
#include "catalogue/maintenance.h"
#include "catalogue/registration.h"
#include "node/daemon.h"
#include "node/names.h"
#include "protocol/methods.h"
#include "protocol/rpc_frame.h"

_Static_assert(STORE_LEFTOVERS_SIZE_MAX <= RPC_LEFTOVERS_SIZE_MAX, "all can be sent");

/* What this node knows of registrations, in the arena. */
static struct status read_leftovers(struct store *store, struct arena *arena, struct slice *out)
{
    struct buffer packed = {0};
    const struct status status = store_leftovers_pack(store, slice_of(""), clock_now_ms(), &packed);
    *out = arena_copy(arena, buffer_slice(&packed));
    buffer_release(&packed);
    return status;
}

static struct status state_registration(struct store *store, unsigned question, struct arena *arena,
                                        struct rpc_admit *admit)
{
    struct registration_view registration = {.state = REGISTRATION_DISABLED};
    struct status status = OK;
    if ((question & JOIN_AS_RESET) == 0) {
        status = store_registration(store, arena, &registration);
        if (!failed(status)) {
            status = read_leftovers(store, arena, &admit->leftovers);
        }
    }
    admit->registration = slice_of(registration_state_name(registration.state));
    return status;
}

static struct status state_room(const struct config *config, struct rpc_admit *admit)
{
    struct disk_space space;
    const struct status status = disk_space_of(config->data_directory, &space);
    if (failed(status)) {
        return status;
    }
    admit->store_size_max_mib = config->store_size_max_mib;
    admit->disk_reserve_mib = config->disk_reserve_mib;
    admit->disk_free = space.free;
    return OK;
}

struct status join_request(struct daemon *daemon, const struct join_token *token, unsigned question,
                           struct slice remark, const uint8_t binding[RPC_BINDING_SIZE],
                           struct buffer *out)
{
    const struct config *config = &daemon->config;
    struct slice key = secret_slice(&daemon->identity.node_key);
    struct buffer request = {0};
    struct buffer statement = {0};
    struct buffer signature = {0};
    struct arena arena = {0};
    uint8_t proof[RPC_PROOF_SIZE];
    char token_id[2 * sizeof token->id + 1];
    hex_encode((struct slice){.data = token->id, .size = sizeof token->id}, token_id);

    struct status status = x509_make_request(key, slice_of(config->name), &request);
    struct rpc_admit admit = {
        .token_id = slice_of(token_id),
        .check = (question & (JOIN_CHECK | JOIN_REFUSED)) != 0,
        .route = (question & JOIN_ROUTE) != 0,
        .unchecked = (question & JOIN_REFUSED) == 0 ? remark : (struct slice){0},
        .refusal = (question & JOIN_REFUSED) != 0 ? remark : (struct slice){0},
        .name = slice_of(config->name),
        .serial = slice_of(config->serial),
        .model = slice_of(config->model),
        .version = slice_of(MUSTER_VERSION),
        .level = STORE_LEVEL,
        .peer_address = slice_of(config->peer_address),
        .rpc_address = slice_of(config->rpc_address),
        .request = buffer_slice(&request),
        .stated_at_ms = clock_now_ms(),
    };
    if (!failed(status)) {
        status = state_registration(daemon->store, question, &arena, &admit);
    }
    if (!failed(status)) {
        status = state_room(config, &admit);
    }
    if (!failed(status)) {
        status = rpc_admit_statement(&admit, &statement);
    }
    if (!failed(status)) {
        status = x509_sign(key, buffer_slice(&statement), &signature);
    }
    if (!failed(status)) {
        status = join_proof_make(token, (struct slice){.data = binding, .size = RPC_BINDING_SIZE},
                                 buffer_slice(&statement), proof);
        admit.proof = (struct slice){.data = proof, .size = sizeof proof};
    }
    if (!failed(status)) {
        admit.signature = buffer_slice(&signature);
        (void)rpc_frame_begin_request(out, 1, rpc_methods[RPC_CLUSTER_ADMIT].name);
        status = codec_encode(&rpc_admit_codec, CODEC_NAMES, &admit, out);
    }
    buffer_release(&request);
    buffer_release(&statement);
    buffer_release(&signature);
    arena_release(&arena);
    return status;
}

/* Whom to ask later; this node itself, which is listed as joining, has nothing to tell. */
static struct status take_contacts(const union list_of_rpc_member *members,
                                   const struct join_token *token, uint64_t own_id,
                                   struct ask_addresses *out)
{
    const struct rpc_member *all = members->items;
    for (size_t i = 0; i < members->count && out->count < ASK_ADDRESSES_MAX; i++) {
        if (all[i].node_id != own_id && all[i].rpc_address.size > 0 &&
            !slice_equal(all[i].standing, slice_of(NODE_STANDING_REMOVED)) &&
            slice_to_text(all[i].rpc_address, out->texts[out->count], ADDRESS_SIZE)) {
            out->count++;
        }
    }
    for (size_t i = 0; out->count == 0 && i < token->address_count; i++) {
        (void)snprintf(out->texts[i], ADDRESS_SIZE, "%s", token->addresses[i]);
    }
    out->count = out->count == 0 ? token->address_count : out->count;
    return out->count > 0 ? OK : fail(STATUS_INVALID, "the cluster named no address");
}

/* Whoever answered, the CA is the one that the token's bearer was given, and the certificate is by it. */
static struct status check_authority(const struct join_token *token,
                                     const struct rpc_admitted *admitted)
{
    uint8_t fingerprint[X509_HASH_SIZE];
    struct status status = x509_fingerprint(admitted->ca_certificate, fingerprint);
    if (!failed(status) && memcmp(fingerprint, token->ca_fingerprint, sizeof fingerprint) != 0) {
        status = fail_as(STATUS_REFUSED, CODED_JOIN_CA_DIFFERS());
    }
    return failed(status) ? status
                          : x509_check_issuer(admitted->certificate, admitted->ca_certificate);
}

struct status join_identity(struct daemon *daemon, const struct join_token *token,
                            const struct rpc_admitted *admitted, struct identity *staged)
{
    const struct identity *present = &daemon->identity;
    uint64_t node_id = 0;
    char cluster_id[2 * sizeof token->cluster_id + 1];
    hex_encode((struct slice){.data = token->cluster_id, .size = sizeof token->cluster_id},
               cluster_id);
    if (!slice_equal(admitted->cluster_id, slice_of(cluster_id))) {
        return fail_as(STATUS_INVALID, CODED_JOIN_OTHER_CLUSTER());
    }
    if (admitted->cluster_key.size != RPC_SECRET_SIZE ||
        !slice_to_text(admitted->cluster_id, staged->cluster_id, sizeof staged->cluster_id)) {
        return fail(STATUS_INVALID, "the cluster's answer is not complete");
    }
    buffer_append(&staged->ca_certificate, admitted->ca_certificate.data,
                  admitted->ca_certificate.size);
    buffer_append(&staged->certificate, admitted->certificate.data, admitted->certificate.size);
    struct status status = check_authority(token, admitted);
    if (!failed(status)) {
        status = secret_copy(&staged->keys.key, admitted->cluster_key);
    }
    if (!failed(status)) {
        status = secret_copy(&staged->node_key, secret_slice(&present->node_key));
    }
    if (!failed(status)) {
        status =
            x509_check_key(buffer_slice(&staged->certificate), secret_slice(&staged->node_key));
    }
    if (!failed(status)) {
        status = node_id_of_certificate(buffer_slice(&staged->certificate), &node_id);
    }
    if (!failed(status)) {
        status = take_contacts(&admitted->members, token, node_id, &staged->contacts);
    }
    const struct rpc_member *members = admitted->members.items;
    for (size_t i = 0; i < admitted->members.count && staged->member_count < IDENTITY_MEMBERS_MAX;
         i++) {
        if (!slice_equal(members[i].standing, slice_of(NODE_STANDING_REMOVED))) {
            staged->members[staged->member_count++] = members[i].node_id;
        }
    }
    staged->node_id = node_id;
    staged->keys.epoch = admitted->key_epoch;
    (void)snprintf(staged->previous, sizeof staged->previous, "%s", present->lineage);
    return status;
}
