/*
 * Handlers of case.plan and case.contain (protocol/wave.h). Both read the wave on a worker thread first.
 *
 *     the wave ─┬─► own domains ─► what cannot be listed ─► the held copies at the gateways ─► the plan
 *               └─► a case that keeps it
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <ctype.h>

#include "action_request.h"
#include "appliance/gateway.h"
#include "appliance/held_copies.h"
#include "appliance/term.h"
#include "base/clock.h"
#include "case_view.h"
#include "catalogue/appliance_calls.h"
#include "handlers.h"
#include "https/reason.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/view_text.h"
#include "protocol/answer_gaps.h"
#include "protocol/observable_table.h"
#include "protocol/record_result.h"
#include "repair/restore_pause.h"
#include "reports/report_read.h"
#include "reports/search_gaps.h"
#include "reports/wave_blocks.h"
#include "reports/wave_likeness.h"
#include "search/reads.h"
#include "store/entry.h"

/* Of the copies in one answer, with their searches. */
#define COPIES_SIZE_MAX (700U << 10)
#define COPY_SIZE 400

/* In the call's arena. The thread reads it, and writes only to its job. */
struct containing {
    struct rpc_wave_query query;
    struct search_plan search;
    /* With the observables that the case gets. */
    struct rpc_case_new opening;
    /* The same in their one form: struct observable. */
    struct codec_list observables;
    struct codec_list entries; /* struct appliance_entry */
    struct codec_list held;    /* struct held_message */
    struct rpc_wave_plan plan;
};

struct wave_job {
    struct read_job read; /* First. */
    const struct containing *containing;
    bool is_plan;
    uint64_t end_at_ms;
    struct report report;
    struct wave_reading reading;
    /* Of the wave's own period: the block list also reads earlier mail. */
    struct rpc_deleted deleted;
    struct rpc_freshness freshness;
    struct wave_blocks offer;
};

/* ---- The question ---- */

static void take_from_term(const struct search_term *term, struct codec_list *out)
{
    for (size_t i = 0; !term->excludes && i < term->count; i++) {
        const char *type = observable_type_of_choice(term->choices[i]);
        if (type != NULL && out->count < RPC_CASE_CHANGE_MAX) {
            ((struct record_observable *)out->items)[out->count++] =
                (struct record_observable){.type = slice_of(type), .value = term->choices[i].text};
        }
    }
}

static struct codec_list take_from_search(struct arena *arena, const struct search_terms *terms)
{
    struct codec_list taken = {
        .items = arena_alloc(arena, RPC_CASE_CHANGE_MAX, sizeof(struct record_observable))};
    for (size_t i = 0; i < terms->count; i++) {
        take_from_term(&terms->items[i], &taken);
    }
    return taken;
}

static bool asks_for_something(const struct search_terms *terms)
{
    for (size_t i = 0; i < terms->count; i++) {
        if (!terms->items[i].excludes) {
            return true;
        }
    }
    return false;
}

static struct status read_question(struct call *call, struct containing *containing)
{
    const struct rpc_wave_query *query = &containing->query;
    struct entries_view view;
    struct status status = search_plan_of(&query->search, &call->arena, &containing->search);
    if (failed(status)) {
        return status;
    }
    if (!asks_for_something(&containing->search.terms)) {
        return fail_as(STATUS_INVALID, CODED_CONTAIN_NO_SEARCH());
    }
    containing->opening = (struct rpc_case_new){.title = query->title,
                                                .observables = query->observables,
                                                .current = true,
                                                .request_id = query->request_id};
    if (query->observables.count == 0) {
        containing->opening.observables = take_from_search(&call->arena, &containing->search.terms);
    }
    status = case_check(call, &containing->opening, &containing->observables);
    if (!failed(status)) {
        status = store_entries(call->daemon->store, &call->arena, &view);
        containing->entries = view.entries;
    }
    return status;
}

/* ---- What both methods say of the wave ---- */

static struct slice choose_title(struct call *call, const struct rpc_wave *wave)
{
    const struct rpc_wave_query *query = &((struct containing *)call->state)->query;
    char time[CLOCK_TEXT_SIZE];
    if (query->title.size > 0) {
        return query->title;
    }
    (void)clock_format(wave->first_ms, time);
    return view_text(&call->arena, "Wave of mail, %.10s %.5s UTC", time, time + 11);
}

static void print_criterion(struct buffer *out, struct slice key, struct slice value)
{
    enum record_key_kind kind;
    if (value.size == 0) {
        return;
    }
    if (out->size > 0) {
        buffer_append(out, " ", 1);
    }
    if (slice_equal(key, slice_of(SEARCH_KEY_QUERY))) {
        buffer_append(out, value.data, value.size);
        return;
    }
    search_value_print(
        out, record_key_kind_parse(key, &kind) ? slice_of(key_row_get(kind)->text_name) : key,
        value);
}

static struct slice print_search(struct arena *arena, const struct rpc_search *search)
{
    const struct rpc_search_key *also = search->also.items;
    struct buffer text = {0};
    print_criterion(&text, search->key, search->value);
    for (size_t i = 0; i < search->also.count; i++) {
        print_criterion(&text, also[i].key, also[i].value);
    }
    print_criterion(&text, slice_of("serial"), search->serial);
    const struct slice copy =
        arena_copy(arena, slice_cut(buffer_slice(&text), WAVE_SEARCH_SIZE_MAX));
    buffer_release(&text);
    return copy;
}

static void name_gateway(const struct containing *containing, struct rpc_wave_message *message)
{
    const struct appliance_entry *entries = containing->entries.items;
    for (size_t i = 0; i < containing->entries.count; i++) {
        if (entry_serials_equal(entries[i].access.serial, message->serial)) {
            message->appliance = entries[i].access.name;
        }
    }
}

/* ---- case.contain ---- */

static struct status open_case(struct call *call, struct rpc_wave *wave)
{
    const struct containing *containing = call->state;
    struct rpc_case_new opening = containing->opening;
    struct buffer stored = {0};
    wave->guesses = containing->query.guesses;
    if (!visits_have_level(call->daemon, CODED_FIELD_LEVEL)) {
        /* Older members decode the stored wave strictly. */
        wave->gaps.missing.reason_coded = (struct coded){0};
    }
    opening.title = choose_title(call, wave);
    for (size_t i = 0; i < wave->messages.count; i++) {
        name_gateway(containing, (struct rpc_wave_message *)wave->messages.items + i);
    }
    struct status status = wave_encode(wave, STORE_WAVE_SIZE_MAX, &stored);
    if (!failed(status)) {
        status = case_create(call, opening, buffer_slice(&stored));
    }
    buffer_release(&stored);
    return status;
}

/* ---- case.plan ---- */

static void on_copies(struct call *call, struct codec_list copies)
{
    struct containing *containing = call->state;
    containing->plan.copies = copies;
    call_reply(call, &containing->plan);
}

static struct status on_own_domains(struct call *call, const struct rpc_own_domains *own)
{
    struct containing *containing = call->state;
    struct rpc_wave_block *blocks = containing->plan.blocks.items;
    for (size_t i = 0; i < containing->plan.blocks.count; i++) {
        struct term term;
        struct status status = term_make(blocks[i].type, blocks[i].value, &call->arena, &term);
        if (!failed(status)) {
            status = action_check_listing(&term, blocks[i].value, own);
        }
        if (failed(status)) {
            blocks[i].suggested = false;
            blocks[i].refusal_coded = reason_show(&call->arena, &status);
            blocks[i].refusal = blocks[i].refusal_coded.text;
        }
    }
    held_copies_find(call, containing->held, on_copies);
    return OK;
}

struct holding {
    struct containing *containing;
    struct arena *arena;
    size_t size;
};

static struct codec_list copy_texts(struct holding *holding, struct codec_list texts)
{
    struct slice *copies = arena_alloc(holding->arena, texts.count, sizeof *copies);
    for (size_t i = 0; i < texts.count; i++) {
        copies[i] = arena_copy(holding->arena, ((const struct slice *)texts.items)[i]);
    }
    return (struct codec_list){copies, texts.count};
}

/* "File Analysis" for "FILE ANALYSIS". That of a built-in quarantine is sure. */
static void respell(struct holding *holding, struct held_message *held)
{
    static const char *const built_in[] = {"Policy", "Virus", "Outbreak", "Spam"};
    char name[RPC_NAME_SIZE_MAX + 1];
    if (!slice_to_text(held->quarantine, name, sizeof name) ||
        strpbrk(name, "abcdefghijklmnopqrstuvwxyz") != NULL) {
        return;
    }
    for (size_t i = held->quarantine.size; i > 1; i--) {
        if (isalpha((unsigned char)name[i - 2])) {
            name[i - 1] = (char)tolower((unsigned char)name[i - 1]);
        }
    }
    for (size_t i = 0; i < sizeof built_in / sizeof built_in[0]; i++) {
        if (strcmp(name, built_in[i]) == 0) {
            held->quarantine = slice_of(built_in[i]);
        }
    }
    if (!slice_equal(held->quarantine, slice_of(name))) {
        held->respelt = arena_copy(holding->arena, slice_of(name));
    }
}

/* The spam quarantine may keep a copy for each recipient; the others keep the message. */
static void add_held(struct holding *holding, struct held_message held, struct codec_list names)
{
    struct containing *containing = holding->containing;
    struct held_message *all = containing->held.items;
    const bool is_spam = held_message_is_spam(&held);
    for (size_t i = containing->held.count; !is_spam && i > 0; i--) {
        if (all[i - 1].message == held.message &&
            slice_equal(all[i - 1].quarantine, held.quarantine)) {
            return;
        }
    }
    names = copy_texts(holding, names);
    struct slice *copies = names.items;
    const size_t per_copy = is_spam ? 1 : names.count;
    for (size_t i = 0; i == 0 || (is_spam && i < names.count); i++) {
        if (i < names.count) {
            held.recipient = copies[i];
            held.recipients = (struct codec_list){&copies[i], per_copy};
        }
        holding->size += COPY_SIZE + 2 * held.recipient.size + 3 * held.message->sender.size +
                         held.message->subject.size + held.other_header.size;
        if (containing->held.count == WAVE_COPIES_MAX || holding->size > COPIES_SIZE_MAX) {
            containing->plan.more_copies = true;
            return;
        }
        all[containing->held.count++] = held;
    }
}

static bool begins(struct slice text, const char *literal)
{
    return slice_equal(slice_cut(text, strlen(literal)), slice_of(literal));
}

/* Results call the spam quarantine "Spam", too. Only a policy quarantine has these responses. */
static struct slice name_quarantine(struct holding *holding, const struct record_result *hold)
{
    char marked[sizeof QUARANTINE_POLICY_MARK REMEDY_SPAM] = QUARANTINE_POLICY_MARK;
    if (!quarantine_is_called_spam(hold->quarantine) ||
        (!begins(hold->response, "quarantine") && !begins(hold->response, "enqueued"))) {
        return arena_copy(holding->arena, hold->quarantine);
    }
    memcpy(marked + strlen(QUARANTINE_POLICY_MARK), hold->quarantine.data, hold->quarantine.size);
    return arena_copy(holding->arena, slice_of(marked));
}

static void add_member(struct holding *holding, const struct wave_member *member)
{
    const struct record_result *holds = member->holds.items;
    struct rpc_wave_message *message = arena_alloc(holding->arena, 1, sizeof *message);
    *message =
        (struct rpc_wave_message){.serial = arena_copy(holding->arena, member->message.serial),
                                  .mid = member->message.mid,
                                  .at_ms = member->message.at_ms,
                                  .sender = arena_copy(holding->arena, member->message.sender),
                                  .subject = arena_copy(holding->arena, member->message.subject)};
    message->appliance = message->serial;
    name_gateway(holding->containing, message);
    for (size_t i = 0; i < member->holds.count; i++) {
        struct held_message held = {.message = message,
                                    .last_ms = member->last_ms,
                                    .is_unlike = member->is_unlike,
                                    .other_header =
                                        arena_copy(holding->arena, member->other_header),
                                    .from = arena_copy(holding->arena, member->from),
                                    .quarantine = name_quarantine(holding, &holds[i])};
        /* An external spam quarantine answers "ok: Message 7 accepted". */
        held.is_central = begins(holds[i].response, "enqueued") || begins(holds[i].response, "ok");
        held.response = arena_copy(holding->arena, holds[i].response);
        respell(holding, &held);
        add_held(holding, held, holds[i].recipients);
    }
}

/* The newest first: each deletion then makes room for an older one among a search's newest. */
static void list_held(struct call *call, const struct wave_reading *reading)
{
    struct containing *containing = call->state;
    struct holding holding = {.containing = containing, .arena = &call->arena};
    containing->held.items =
        arena_alloc(&call->arena, WAVE_COPIES_MAX, sizeof(struct held_message));
    for (size_t i = reading->member_count; i > 0 && !containing->plan.more_copies; i--) {
        if (reading->members[i - 1].holds.count > 0) {
            add_member(&holding, &reading->members[i - 1]);
        }
    }
}

static void list_gateways(struct call *call, struct containing *containing)
{
    const struct appliance_entry *entries = containing->entries.items;
    struct codec_list *out = &containing->plan.gateways;
    struct slice *names = arena_alloc(&call->arena, containing->entries.count, sizeof *names);
    out->items = names;
    for (size_t i = 0; i < containing->entries.count; i++) {
        if (entry_has_rest(&entries[i]) && !entry_is_manager(&entries[i].access)) {
            names[out->count++] = entries[i].access.name;
        }
    }
}

static struct status check_actions(const struct call *call)
{
    const struct status status = action_check_role(call);
    return failed(status) ? status : restore_pause_check(call->daemon->store, RPC_DICTIONARY_ADD);
}

static struct status make_plan(struct call *call, struct wave_job *job)
{
    struct containing *containing = call->state;
    struct rpc_wave_plan *plan = &containing->plan;
    struct rpc_wave *wave = &job->reading.wave;
    const struct status allowed = check_actions(call);
    size_t size = 0;
    plan->title = choose_title(call, wave);
    plan->freshness = job->freshness;
    /* A gateway's clock may be ahead. */
    plan->until_ms = wave->last_ms > wave->at_ms ? wave->last_ms : wave->at_ms;
    if (wave->until_ms != 0 && wave->until_ms < plan->until_ms) {
        plan->until_ms = wave->until_ms;
    }
    plan->wave = *wave;
    plan->wave.messages.count = 1;
    for (size_t i = 0; i < wave->lists.count; i++) {
        ((struct rpc_wave_list *)plan->wave.lists.items)[i].rows.count = 0;
    }
    list_gateways(call, containing);
    if (failed(allowed)) {
        plan->no_actions = view_text(&call->arena, "%s", allowed.message);
        plan->no_actions_coded = coded_of_status(&call->arena, &allowed);
    } else {
        if (plan->gateways.count > 0) {
            plan->blocks = job->offer.blocks;
            plan->more_blocks = job->offer.more_blocks;
            plan->more_telling = job->offer.more_telling;
        }
        list_held(call, &job->reading);
    }
    const struct status status = codec_keep(&rpc_wave_plan_codec, plan, &call->arena, &size);
    if (failed(status)) {
        return status;
    }
    return learn_own_domains(call, on_own_domains);
}

/* ---- Reading ---- */

static bool is_triaged(const struct containing *containing)
{
    const struct rpc_triage_member *message = &containing->query.message;
    return containing->query.observables.count > 0 || message->mid != 0 ||
           message->subject.size > 0 || message->sender.size > 0;
}

static struct status run_job(struct read_job *read)
{
    struct wave_job *job = (struct wave_job *)read;
    arena_release(&job->report.arena);
    job->report.end_at_ms = job->end_at_ms;
    job->report.status = OK;
    const struct containing *containing = job->containing;
    /* A search may name a familiar domain, whose visitors have not clicked. */
    const bool is_told = is_triaged(containing);
    wave_read(&job->report, &containing->search, is_told ? &containing->observables : NULL,
              &job->reading);
    job->deleted = read->reach.deleted;
    if (!failed(job->report.status)) {
        job->report.status = search_note_gaps(&read->reach, &containing->search, NULL,
                                              job->report.store, &job->freshness);
    }
    if (job->is_plan && !failed(job->report.status)) {
        /* A triage without observables has a familiar sender in its search. */
        const bool is_none_telling = is_told && containing->query.observables.count == 0;
        wave_likeness_mark(&job->report, &job->reading, &containing->search.terms,
                           is_told ? &containing->query.message : NULL,
                           is_none_telling ? (struct codec_list){0} : containing->observables);
        job->offer = wave_blocks(&job->report, &job->reading, containing->observables);
    }
    return job->report.status;
}

static struct status explain_no_mail(const struct rpc_wave *wave, struct arena *arena)
{
    if (!wave->complete) {
        return fail_as(STATUS_BUSY, CODED_CONTAIN_UNREAD());
    }
    const struct codec_list notes = answer_gaps_notes(&wave->gaps, arena);
    if (notes.count > 0) {
        const struct rpc_note *last = (const struct rpc_note *)notes.items + notes.count - 1;
        const struct coded note = {last->code, last->values, last->text};
        return fail_as(STATUS_NOT_FOUND, CODED_CONTAIN_NO_MAIL_NOTED(&note));
    }
    return fail_as(STATUS_NOT_FOUND, CODED_CONTAIN_NO_MAIL());
}

static struct status use_wave(struct read_job *read)
{
    struct wave_job *job = (struct wave_job *)read;
    struct call *call = read->call;
    const struct containing *containing = job->containing;
    struct rpc_wave *wave = &job->reading.wave;
    wave->search = print_search(&call->arena, &containing->query.search);
    wave->since_ms = containing->search.period.from_ms;
    wave->until_ms = period_last_ms(containing->search.period);
    wave->complete = wave->complete && job->read.reach.missing.until_ms == 0;
    rpc_freshness_merge(&job->freshness, reads_freshness(&job->read));
    wave->gaps = job->freshness;
    wave->gaps.deleted = job->deleted;
    if (job->read.is_reindexing && is_triaged(containing)) {
        /* A link known only in wrappers looks new, which would draw honest mail into the wave. */
        return call_refuse(call, REFUSAL_REINDEXING);
    }
    if (wave->message_count == 0) {
        return call_fail_unchanged(call, explain_no_mail(wave, &call->arena));
    }
    if (job->is_plan) {
        return make_plan(call, job);
    }
    return open_case(call, wave);
}

static struct status begin(struct call *call, const struct rpc_wave_query *in, bool is_plan)
{
    static const struct read_kind kind = {.run = run_job, .done = use_wave, .may_reach = true};
    struct containing *containing = call->state = arena_alloc(&call->arena, 1, sizeof *containing);
    struct wave_job *job = reads_create(call, &kind, sizeof *job);
    report_read_init(&job->report, &job->read);
    containing->query = *in;
    job->containing = containing;
    job->is_plan = is_plan;
    job->end_at_ms = reads_end_at_ms(call);
    return reads_begin(&job->read, read_question(call, containing));
}

struct status handle_case_plan(struct call *call, const struct rpc_wave_query *in)
{
    return begin(call, in, true);
}

struct status handle_case_contain(struct call *call, const struct rpc_wave_query *in)
{
    return begin(call, in, false);
}
