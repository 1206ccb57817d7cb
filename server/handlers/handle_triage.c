/*
 * The handler of report.triage, which is worked out on a worker thread.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/answer_gaps.h"
#include "reports/triage_wave.h"
#include "search/reads.h"

/* What it needs lies in its own arena: its call may be answered meanwhile, by its deadline. */
struct triage_job {
    struct read_job read; /* First. */
    struct report report;
    struct rpc_triage_query asked;
    struct rpc_own_domains own;
    struct rpc_triage view;
};

static void run(struct read_job *read)
{
    struct triage_job *job = (struct triage_job *)read;
    job->report.end_at_ms = clock_monotonic_ms() + REPORT_MS_MAX;
    job->report.status = OK;
    triage_mail(&job->report, &job->asked, &job->own, &job->view);
    read->status = job->report.status;
}

static void on_done(struct read_job *read)
{
    struct triage_job *job = (struct triage_job *)read;
    struct call *call = read->call;
    if (!call->answered && failed(read->status)) {
        call_fail(call, read->status);
    } else if (!call->answered) {
        uint64_t level = 0;
        rpc_freshness_merge(&job->view.freshness, reads_freshness(read));
        /* Until the upgrade has ended, no record is found by the target of a wrapped link. */
        if (failed(store_level(call->daemon->store, &level)) || level < RECORD_LINKS_LEVEL) {
            job->view.freshness.reindexing = true;
        }
        call_reply(call, &job->view);
    }
    arena_release(&job->report.arena);
    free(job);
}

static struct status check_query(const struct rpc_triage_query *asked)
{
    bool is_known = asked->list.size == 0;
    for (unsigned list = 0; list < AFFECTED_LIST_COUNT && !is_known; list++) {
        is_known = slice_equal(asked->list, slice_of(affected_list_name((enum affected_list)list)));
    }
    if (!is_known) {
        return fail(STATUS_INVALID, "`list` must be one of the answer's lists, such as received");
    }
    return asked->mails.count > 0 ? OK : fail(STATUS_INVALID, "`mails` must hold a mail");
}

static void begin_triage(struct call *call, const struct rpc_own_domains *own)
{
    struct rpc_triage_query asked;
    size_t size = 0;
    if (!call_params(call, &asked)) {
        return;
    }
    struct triage_job *job = alloc_try_zeroed(1, sizeof *job);
    if (job == NULL) {
        call_fail(call, fail(STATUS_NO_MEMORY, "triage a mail"));
        return;
    }
    job->read = (struct read_job){.call = call, .may_reach = true, .run = run, .done = on_done};
    job->report = (struct report){.store = call->daemon->store, .reach = &job->read.reach};
    job->asked = asked;
    job->own.domains = own->domains;
    job->read.status = codec_keep(&rpc_triage_query_codec, &job->asked, &job->report.arena, &size);
    if (!failed(job->read.status)) {
        job->read.status = codec_keep(&rpc_own_domains_codec, &job->own, &job->report.arena, &size);
    }
    if (failed(job->read.status)) {
        on_done(&job->read);
    } else {
        reads_begin(&job->read);
    }
}

void handle_report_triage(struct call *call)
{
    struct rpc_triage_query asked;
    if (!call_params(call, &asked)) {
        return;
    }
    const struct status status = check_query(&asked);
    if (failed(status)) {
        call_fail(call, status);
    } else {
        learn_own_domains(call, begin_triage);
    }
}
