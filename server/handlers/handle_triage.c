/*
 * The handler of report.triage, which is worked out on a worker thread.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

#include "actions/domain_learning.h"
#include "alerts/alert_text.h"
#include "base/clock.h"
#include "base/units.h"
#include "campaign/campaign_kept.h"
#include "campaign/triage_campaign.h"
#include "campaign/triage_identify.h"
#include "cases/contained.h"
#include "catalogue/requests.h"
#include "handlers.h"
#include "mailbox/report_sorter.h"
#include "node/call.h"
#include "node/daemon.h"
#include "notes/search_notes.h"
#include "notes/search_refused.h"
#include "protocol/answer_gaps.h"
#include "reports/affected_pages.h"
#include "reports/affected_people.h"
#include "reports/report_read.h"
#include "search/reads.h"

/* How far the time of a reported mail may be from that of its lines. */
#define MAIL_SLACK_MS (26 * HOUR_MS)

struct triage_job {
    struct read_job read; /* First. */
    struct report report;
    struct rpc_triage_query asked;
    struct rpc_own_domains own;
    struct rpc_triage view;
    uint64_t casebook;
    struct kept_report *kept;
};

/* A mail that was not found has no campaign whose search would get the note, but it may lie in a gap itself. */
static void note_gaps_around(struct triage_job *job)
{
    const struct rpc_reported_mail *mails = job->view.mails.items;
    const uint64_t at_ms = triage_time_of(&mails[job->view.reported]);
    struct period around = {0};
    if (at_ms > MAIL_SLACK_MS) {
        around = (struct period){at_ms - MAIL_SLACK_MS, at_ms + MAIL_SLACK_MS};
    }
    const struct search_plan plan = search_plan_all(around, RECORD_CLASS_MAIL);
    const struct search_answer answer = {.plan = &plan,
                                         .store = job->report.store,
                                         .reach = job->report.reach,
                                         .freshness = &job->view.freshness,
                                         .arena = &job->report.arena};
    search_refused_note_gaps(&job->report, &answer);
    if (!failed(job->report.status)) {
        job->report.status = search_notes_add_coverage(&answer);
    }
}

static void add_guess(struct triage_job *job, const char *code)
{
    union list_of_rpc_triage_guess *guesses = &job->view.guesses;
    if (guesses->count < TRIAGE_GUESSES_MAX) {
        guesses->items[guesses->count++] = (struct rpc_triage_guess){.code = slice_of(code)};
    }
}

/* Those of the reports that hold the reported mail. Its own words are no comment. */
static union list_of_rpc_report_comment list_comments(const struct rpc_triage *triage,
                                                      struct arena *arena)
{
    const struct rpc_reported_mail *mails = triage->mails.items;
    struct rpc_report_comment *all = arena_alloc(arena, triage->reported, sizeof *all);
    size_t count = 0;
    for (size_t i = 0; i < triage->reported; i++) {
        if (mails[i].comment.size > 0) {
            all[count++] = (struct rpc_report_comment){mails[i].from, mails[i].comment};
        }
    }
    return (union list_of_rpc_report_comment){.items = all, .count = count};
}

static struct status run(struct read_job *read)
{
    struct triage_job *job = (struct triage_job *)read;
    struct alert_view alert = {0};
    job->report.end_at_ms = clock_monotonic_ms() + REPORT_MS_MAX;
    job->report.status = OK;
    if (job->kept->answer != NULL) {
        const struct rpc_affected_query page = {.list = job->asked.list, .after = job->asked.after};
        job->view = *(const struct rpc_triage *)job->kept->answer;
        job->view.lists = affected_people_list(&job->report, &job->kept->tally, &page);
        job->casebook = campaign_kept_find(&job->report, &job->view.message);
        return job->report.status;
    }
    affected_tally_release(&job->kept->tally);
    if (job->asked.alert != 0) {
        const struct status status = report_sorter_load(&job->report, &job->asked, &alert);
        if (failed(status)) {
            return status;
        }
    }
    triage_mail(&job->report, &job->asked, &job->own, &job->kept->tally, &job->view);
    job->view.comments = job->asked.alert != 0 ? alert_describe_comments(&alert, &job->report.arena)
                                               : list_comments(&job->view, &job->report.arena);
    if (alert_is_unconfirmed(&alert)) {
        add_guess(job, TRIAGE_GUESS_UNCONFIRMED);
    }
    if (!job->view.found && !failed(job->report.status)) {
        note_gaps_around(job);
    }
    job->casebook = campaign_kept_find(&job->report, &job->view.message);
    return job->report.status;
}

static struct status on_done(struct read_job *read)
{
    struct triage_job *job = (struct triage_job *)read;
    rpc_freshness_merge(&job->view.freshness, reads_freshness(read));
    /* Until the upgrade has ended, no record is found by the target of a wrapped link. */
    if (read->awaits_link_keys) {
        job->view.freshness.reindexing = true;
    }
    struct rpc_triage view = job->view;
    struct status status = contained_view(read->call, job->casebook, &view.contained);
    if (!failed(status)) {
        status = call_reply(read->call, &view);
    }
    affected_pages_keep(read->call->daemon->pages, job->kept, &rpc_triage_codec, &job->view,
                        view.lists);
    job->kept = NULL;
    return status;
}

static void release(struct read_job *read)
{
    affected_pages_destroy(((struct triage_job *)read)->kept);
}

static struct status check_query(const struct rpc_triage_query *asked)
{
    bool is_known = asked->list.size == 0;
    for (unsigned list = 0; list < AFFECTED_LIST_COUNT && !is_known; list++) {
        is_known = slice_equal(asked->list, slice_of(affected_list_name((enum affected_list)list)));
    }
    if (!is_known) {
        return fail_as(STATUS_INVALID, CODED_TRIAGE_LIST_INVALID());
    }
    return asked->mails.count > 0 || asked->alert != 0
               ? OK
               : fail_as(STATUS_INVALID, CODED_TRIAGE_MAILS_EMPTY());
}

static struct status begin_triage(struct call *call, const struct rpc_own_domains *own)
{
    static const struct read_kind kind = {
        .run = run, .done = on_done, .release = release, .may_reach = true};
    struct triage_job *job = reads_create(call, &kind, sizeof *job);
    size_t size = 0;
    report_read_init(&job->report, &job->read);
    job->asked = *(const struct rpc_triage_query *)call->in;
    job->own.domains = own->domains;
    struct rpc_triage_query question = job->asked;
    question.list = question.after = (struct slice){0};
    job->kept = affected_pages_take(call->daemon->pages, &rpc_triage_query_codec, &question,
                                    job->asked.list, job->asked.after);
    return reads_begin(&job->read,
                       codec_keep(&rpc_own_domains_codec, &job->own, &job->report.arena, &size));
}

struct status handle_report_triage(struct call *call, const struct rpc_triage_query *in)
{
    const struct status status = check_query(in);
    if (failed(status)) {
        return status;
    }
    return learn_own_domains(call, begin_triage);
}
