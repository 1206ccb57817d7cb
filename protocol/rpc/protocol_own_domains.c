/*
 * The admin RPC's tables about the site's own domains. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/own_domains.h"

static const struct codec_field names_fields[] = {
    CODEC_OPTIONAL(struct rpc_domain_names, 1, domains, CODEC_TEXTS, RPC_OWN_DOMAINS_SET_MAX),
};
const struct codec rpc_domain_names_codec =
    CODEC(struct rpc_domain_names, "domain_names", names_fields);

static const struct codec_field domain_fields[] = {
    CODEC_FIELD(struct rpc_own_domain, 1, domain, CODEC_TEXT, MESSAGE_TEXT_SIZE_MAX),
    CODEC_FIELD(struct rpc_own_domain, 2, set, CODEC_BOOL, 1),
    CODEC_FIELD(struct rpc_own_domain, 3, messages, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_own_domain_codec = CODEC(struct rpc_own_domain, "own_domain", domain_fields);

static const struct codec_field domains_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_own_domains, 1, domains, CODEC_LIST,
                          RPC_OWN_DOMAINS_SET_MAX + RPC_OWN_DOMAINS_LEARNT_MAX,
                          &rpc_own_domain_codec),
    CODEC_FIELD(struct rpc_own_domains, 2, sampled, CODEC_U64, UINT64_MAX),
    CODEC_NESTED(struct rpc_own_domains, 3, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
};
const struct codec rpc_own_domains_codec =
    CODEC(struct rpc_own_domains, "own_domains", domains_fields);

const struct rpc_own_domain *own_domain_find(const struct rpc_own_domains *own,
                                             const struct record_observable *observable)
{
    const struct rpc_own_domain *domains = own->domains.items;
    const bool is_url = slice_equal(observable->type, slice_of("url"));
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice name = is_url ? record_url_host(observable->value) : observable->value;
    if ((!is_url && !slice_equal(observable->type, slice_of("domain"))) ||
        !record_key_normalise(RECORD_KEY_DOMAIN, name, buffer, &name)) {
        return NULL;
    }
    for (size_t i = 0; i < own->domains.count; i++) {
        if (record_is_in_domain(name, domains[i].domain) ||
            record_is_in_domain(domains[i].domain, name)) {
            return &domains[i];
        }
    }
    return NULL;
}
