/*
 * Finding the site's own domain that an observable belongs to.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/own_domains.h"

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
