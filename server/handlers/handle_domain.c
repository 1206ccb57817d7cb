/*
 * Handlers of domain.*: the site's own domains, as an administrator has set them, and as they are
 * learnt on a worker thread from the recipients of the newest incoming mail.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "catalogue/site.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/own_domains.h"
#include "reports/domain_listing.h"
#include "search/reads.h"
#include "store/command.h"
#include "store/domain_list.h"

struct listing {
    struct read_job job; /* First. */
    own_domains_learnt next;
    struct domain_listing *domains;
    struct rpc_own_domains view;
};

static struct status learn(struct read_job *job)
{
    struct listing *listing = (struct listing *)job;
    return domain_listing_learn(listing->domains, &listing->view);
}

static struct status on_learnt(struct read_job *job)
{
    struct listing *listing = (struct listing *)job;
    listing->view.freshness = daemon_freshness(job->call->daemon, job->call->options.stale);
    return listing->next(job->call, &listing->view);
}

struct status learn_own_domains(struct call *call, own_domains_learnt next)
{
    static const struct read_kind kind = {.run = learn, .done = on_learnt};
    struct listing *listing = reads_create(call, &kind, sizeof *listing);
    listing->next = next;
    const struct status status =
        domain_listing_begin(call->daemon->store, listing->job.arena, &listing->domains);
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

static struct status join_domains(const union codec_texts *list, struct buffer *out)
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
