/*
 * Counting the domains of a sample of recipients.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "domain_listing.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "protocol/delivery.h"
#include "search/message_finder.h"
#include "store/domain_list.h"

#define SAMPLE_COUNT 2000
#define SAMPLE_MS_MAX 1000

/* An alias may forward incoming mail to another site. So a domain is learnt only if it has received
 * one in so many of the sampled messages. */
#define SHARE_MIN 200

#define DOMAINS_MAX (RPC_OWN_DOMAINS_SET_MAX + RPC_OWN_DOMAINS_LEARNT_MAX)

struct domain_listing {
    struct arena *arena;
    struct message_finder finder;
    struct search_plan plan;
    struct rpc_own_domains view;
    struct rpc_own_domain domains[DOMAINS_MAX];
    /* For each domain, the number of the last message that counted for it. */
    uint64_t counted[DOMAINS_MAX];
};

/* DOMAINS_MAX if it is new and there is no space. */
static size_t find_domain(struct domain_listing *listing, struct slice name)
{
    size_t *count = &listing->view.domains.count;
    for (size_t i = 0; i < *count; i++) {
        if (slice_equal(listing->domains[i].domain, name)) {
            return i;
        }
    }
    if (*count == DOMAINS_MAX) {
        return DOMAINS_MAX;
    }
    listing->domains[*count].domain = arena_copy(listing->arena, name);
    return (*count)++;
}

static void count_recipient(struct domain_listing *listing, struct slice address)
{
    const char *at = address.size == 0 ? NULL : memrchr(address.data, '@', address.size);
    const char *end = at == NULL ? NULL : (const char *)address.data + address.size;
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice name;
    if (at == NULL ||
        !record_key_normalise(RECORD_KEY_DOMAIN, (struct slice){at + 1, (size_t)(end - at - 1)},
                              buffer, &name)) {
        return;
    }
    const size_t index = find_domain(listing, name);
    if (index < DOMAINS_MAX && listing->counted[index] != listing->view.sampled) {
        listing->counted[index] = listing->view.sampled;
        listing->domains[index].messages++;
    }
}

static struct status visit(void *context, const struct message_story *story)
{
    struct domain_listing *listing = context;
    struct arena arena = {0};
    const union delivery_list deliveries = record_deliveries(&story->whole, 0, &arena);
    listing->view.sampled++;
    for (size_t i = 0; i < deliveries.count; i++) {
        const struct delivery *delivery = &deliveries.items[i];
        /* An alias is the site's own, but may have members anywhere. */
        if (delivery_has_arrived(delivery)) {
            count_recipient(listing, delivery->aliases.count > 0 ? delivery->aliases.items[0]
                                                                 : delivery->outcome.recipient);
        }
    }
    arena_release(&arena);
    listing->finder.is_full = listing->view.sampled >= SAMPLE_COUNT;
    return OK;
}

static int compare_domains(const void *left, const void *right)
{
    return slice_compare(((const struct rpc_own_domain *)left)->domain,
                         ((const struct rpc_own_domain *)right)->domain);
}

struct status domain_listing_learn(struct domain_listing *listing, struct rpc_own_domains *out)
{
    bool is_complete = false;
    size_t kept = 0;
    listing->finder.end_at_ms = clock_monotonic_ms() + SAMPLE_MS_MAX;
    const struct status status = message_finder_run(&listing->finder, &is_complete);
    for (size_t i = 0; i < listing->view.domains.count; i++) {
        const struct rpc_own_domain *domain = &listing->domains[i];
        if (domain->set || domain->messages * SHARE_MIN >= listing->view.sampled) {
            listing->domains[kept++] = *domain;
        }
    }
    qsort(listing->domains, kept, sizeof listing->domains[0], compare_domains);
    listing->view.domains =
        (union list_of_rpc_own_domain){.items = listing->domains, .count = kept};
    *out = listing->view;
    return status;
}

static struct status add_set_domains(struct domain_listing *listing)
{
    struct slice rest = {0};
    struct status status = store_own_domains(listing->finder.store, listing->arena, &rest);
    while (!failed(status) && rest.size > 0) {
        const char *comma = memchr(rest.data, ',', rest.size);
        const size_t size = comma == NULL ? rest.size : (size_t)(comma - (const char *)rest.data);
        const size_t index = find_domain(listing, (struct slice){rest.data, size});
        if (index == DOMAINS_MAX) {
            return fail(STATUS_NO_MEMORY, "list the own domains");
        }
        listing->domains[index].set = true;
        rest = comma == NULL ? (struct slice){0} : (struct slice){comma + 1, rest.size - size - 1};
    }
    return status;
}

struct status domain_listing_begin(struct store *store, struct arena *arena,
                                   struct domain_listing **out)
{
    const struct rpc_search delivered = {.key = slice_of(SEARCH_KEY_QUERY),
                                         .value = slice_of("class:incoming result:delivered")};
    struct domain_listing *listing = *out = arena_alloc(arena, 1, sizeof *listing);
    listing->arena = arena;
    listing->finder = (struct message_finder){
        .store = store, .plan = &listing->plan, .context = listing, .visit = visit};
    const struct status status = add_set_domains(listing);
    return failed(status) ? status : search_plan_of(&delivered, arena, &listing->plan);
}
