/*
 * Handlers of domain.*: the site's own domains, as an administrator has set them, and as they are
 * learnt on a worker thread from the recipients of the newest incoming mail.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "catalogue/site.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/own_domains.h"
#include "search/message_finder.h"
#include "search/reads.h"
#include "store/domain_list.h"

#define SAMPLE_COUNT 2000
#define SAMPLE_MS_MAX 1000

/* An alias may forward incoming mail to another site. So a domain is learnt only if it has received
 * one in so many of the sampled messages. */
#define SHARE_MIN 200

#define DOMAINS_MAX (RPC_OWN_DOMAINS_SET_MAX + RPC_OWN_DOMAINS_LEARNT_MAX)

struct listing {
    struct read_job job; /* First. */
    own_domains_learnt next;
    struct message_finder finder;
    struct search_plan plan;
    struct rpc_own_domains view;
    struct rpc_own_domain domains[DOMAINS_MAX];
    /* For each domain, the number of the last message that counted for it. */
    uint64_t counted[DOMAINS_MAX];
};

/* DOMAINS_MAX if it is new and there is no space. */
static size_t find_domain(struct listing *listing, struct slice name)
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
    listing->domains[*count].domain = arena_copy(listing->job.arena, name);
    return (*count)++;
}

static void count_recipient(struct listing *listing, struct slice address)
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
    struct listing *listing = context;
    const struct message_outcome *outcomes = story->whole.outcomes.items;
    listing->view.sampled++;
    for (size_t i = 0; i < story->whole.outcomes.count; i++) {
        if (slice_equal(outcomes[i].disposition,
                        slice_of(message_disposition_name(MESSAGE_DELIVERED)))) {
            count_recipient(listing, outcomes[i].recipient);
        }
    }
    listing->finder.is_full = listing->view.sampled >= SAMPLE_COUNT;
    return OK;
}

static int compare_domains(const void *left, const void *right)
{
    return slice_compare(((const struct rpc_own_domain *)left)->domain,
                         ((const struct rpc_own_domain *)right)->domain);
}

static struct status learn(struct read_job *job)
{
    struct listing *listing = (struct listing *)job;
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
    listing->view.domains = (struct codec_list){.items = listing->domains, .count = kept};
    return status;
}

static struct status on_learnt(struct read_job *job)
{
    struct listing *listing = (struct listing *)job;
    listing->view.freshness = daemon_freshness(job->call->daemon, job->call->options.stale);
    return listing->next(job->call, &listing->view);
}

static struct status add_set_domains(struct listing *listing)
{
    struct slice rest = {0};
    struct status status = store_own_domains(listing->finder.store, listing->job.arena, &rest);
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

struct status learn_own_domains(struct call *call, own_domains_learnt next)
{
    static const struct read_kind kind = {.run = learn, .done = on_learnt};
    const struct rpc_search delivered = {.key = slice_of(SEARCH_KEY_QUERY),
                                         .value = slice_of("class:incoming result:delivered")};
    struct listing *listing = reads_create(call, &kind, sizeof *listing);
    listing->next = next;
    listing->finder = (struct message_finder){
        .store = call->daemon->store, .plan = &listing->plan, .context = listing, .visit = visit};
    struct status status = add_set_domains(listing);
    if (!failed(status)) {
        status = search_plan_of(&delivered, listing->job.arena, &listing->plan);
    }
    return reads_begin(&listing->job, status);
}

static struct status reply_domains(struct call *call, const struct rpc_own_domains *own)
{
    return call_reply(call, own);
}

struct status handle_domain_list(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    return learn_own_domains(call, reply_domains);
}

static struct status join_domains(const struct codec_list *list, struct buffer *out)
{
    const struct slice *names = list->items;
    for (size_t i = 0; i < list->count; i++) {
        char buffer[RECORD_KEY_SIZE_MAX + 1];
        struct slice name;
        if (!record_key_normalise(RECORD_KEY_DOMAIN, names[i], buffer, &name)) {
            return fail_as(STATUS_INVALID, CODED_DOMAIN_INVALID(slice_cut(names[i], 80)));
        }
        buffer_print(out, "%s%.*s", i > 0 ? "," : "", SLICE_ARG(name));
    }
    return out->size <= STORE_OWN_DOMAINS_SIZE_MAX
               ? OK
               : fail_as(STATUS_INVALID, CODED_DOMAINS_TOO_LONG(STORE_OWN_DOMAINS_SIZE_MAX));
}

struct status handle_domain_set(struct call *call, const struct rpc_domain_names *in)
{
    struct buffer text = {0};
    struct status status = join_domains(&in->domains, &text);
    struct command command = {.type = COMMAND_OWN_DOMAINS_SET,
                              .body.own_domains_set.domains =
                                  arena_copy(&call->arena, buffer_slice(&text))};
    buffer_release(&text);
    if (failed(status)) {
        return call_fail_unchanged(call, status);
    }
    return call_change(
        call, &command,
        "The own domains are set. Those that muster learns from your mail count, too.");
}
