/*
 * Handlers of case.plan and case.contain (protocol/wave.h). Both read the wave on a worker thread first.
 *
 *     the wave ─┬─► groups and blocks ─► what cannot or need not be listed ─► the copies at the gateways ─► the plan
 *               └─► a case that keeps it, or the one that its campaign has
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <ctype.h>

#include "action_request.h"
#include "alert_closing.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/text.h"
#include "campaign/case_remains.h"
#include "campaign/wave_blocks.h"
#include "campaign/wave_case.h"
#include "campaign/wave_groups.h"
#include "campaign/wave_mailboxes.h"
#include "campaign/wave_past.h"
#include "case_view.h"
#include "catalogue/appliance_calls.h"
#include "catalogue/groups.h"
#include "contained.h"
#include "handlers.h"
#include "held_dangers.h"
#include "https/reason.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/view_text.h"
#include "protocol/answer_gaps.h"
#include "protocol/methods.h"
#include "protocol/record_result.h"
#include "repair/restore_pause.h"
#include "reports/report_read.h"
#include "reports/search_gaps.h"
#include "response/gateway.h"
#include "response/held_copies.h"
#include "response/term.h"
#include "search/reads.h"
#include "store/alerts.h"
#include "store/command.h"
#include "store/entry.h"
#include "withheld_view.h"

/* Of the copies in one answer, with their searches. */
#define COPIES_SIZE_MAX (700U << 10)
#define COPY_SIZE 550
/* Of a link or the name of a file in a copy. */
#define EXAMPLE_SIZE_MAX 120

/* In the call's arena. The thread reads it, and writes only to its job. */
struct containing {
    struct rpc_wave_query query;
    struct search_plan search;
    /* With the observables that the case gets. */
    struct rpc_case_new opening;
    /* The same in their one form: struct observable. */
    union list_of_observable observables;
    /* With the query's `of_case`: the wave that this case keeps. */
    struct rpc_wave kept;
    union list_of_appliance_entry entries;
    struct codec_list held; /* struct held_message */
    /* So many of `held` are in the wave. Those of nearby mail follow. */
    size_t held_in_wave;
    struct rpc_wave_plan plan;
    /* Takes the command that makes or extends the case, with the call's earlier state. NULL for a plan. */
    case_filing file;
    void *earlier_state;
    /* As wave_read_for_case() has it. */
    struct contained_mail *contained;
    struct wave_removal *removal;
    /* The plan offers a removal from mailboxes. */
    bool offers_removal;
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
    union list_of_rpc_wave_group groups;
    struct wave_blocks offer;
    struct rpc_plan_mailboxes mailboxes;
    struct wave_removal removal;
    /* For case.contain: wave_case_list_chosen(). */
    union codec_texts chosen;
    /* For case.contain of a search, texts: what its mail links to. */
    union codec_texts sites;
    /* That the campaign has already, or 0. */
    uint64_t casebook;
};

/* ---- The question ---- */

static bool asks_for_something(const struct search_terms *terms)
{
    for (size_t i = 0; i < terms->count; i++) {
        if (!terms->items[i].excludes) {
            return true;
        }
    }
    return false;
}

/* `*out` is untouched if the case has no wave, and `*stored` is then empty. */
static struct status read_kept(struct call *call, uint64_t *id, struct slice *stored,
                               struct rpc_wave *out)
{
    const struct containing *containing = call->state;
    struct status status = case_find(call, containing->query.casebook, id);
    if (!failed(status)) {
        status = store_case_wave(call->daemon->store, &call->arena, *id, stored);
    }
    if (failed(status) || stored->size == 0) {
        return status;
    }
    return codec_decode(&rpc_wave_codec, CODEC_TAGS, *stored, &call->arena, out);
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
        containing->opening.observables =
            wave_past_list_named(&call->arena, &containing->search.terms);
    }
    status = case_check(call, &containing->opening, &containing->observables);
    if (!failed(status) && query->of_case) {
        status = read_kept(call, &(uint64_t){0}, &(struct slice){0}, &containing->kept);
    }
    if (!failed(status)) {
        status = store_entries(call->daemon->store, &call->arena, &view);
        containing->entries = view.entries;
    }
    return status;
}

/* ---- What both methods say of the wave ---- */

/* That of the reported mail, or else the one that most of the first messages have. */
static struct slice choose_subject(const struct rpc_wave_query *query, const struct rpc_wave *wave)
{
    const struct rpc_wave_message *messages = wave->messages.items;
    struct slice best = slice_cut(query->message.subject, WAVE_TEXT_SIZE_MAX);
    size_t best_count = 0;
    if (best.size > 0 || query->message.mid != 0) {
        return best;
    }
    for (size_t i = 0; i + best_count < wave->messages.count; i++) {
        size_t count = 0;
        for (size_t k = i; k < wave->messages.count; k++) {
            count += slice_equal(messages[k].subject, messages[i].subject);
        }
        if (count > best_count) {
            best = messages[i].subject;
            best_count = count;
        }
    }
    return best;
}

static bool quotes(struct slice title, struct slice subject)
{
    return subject.size > 0 && memmem(title.data, title.size, subject.data, subject.size) != NULL;
}

/* A client may send the plan's title back, and more mail may have come since. */
static bool quotes_wave(struct slice title, const struct rpc_wave *wave)
{
    bool found = false;
    for (size_t i = 0; i < wave->messages.count && !found; i++) {
        found = quotes(title, wave->messages.items[i].subject);
    }
    return found;
}

/* The title for the cloud. `*subject` is what the cluster shows instead: see struct case_view. */
static struct slice choose_title(struct call *call, const struct rpc_wave *wave,
                                 struct slice *subject)
{
    const struct rpc_wave_query *query = &((struct containing *)call->state)->query;
    const struct slice offered = choose_subject(query, wave);
    const struct slice title = query->title.size > 0 ? query->title : offered;
    const bool is_withheld = (withheld_view_omitted(call) & SIGHTING_OMIT_SUBJECTS) != 0;
    char time[CLOCK_TEXT_SIZE];
    *subject = (struct slice){0};
    if (title.size > 0 && !is_withheld && !quotes(title, offered) && !quotes_wave(title, wave)) {
        return title;
    }
    *subject = title;
    (void)clock_format(wave->first_ms, time);
    return view_text(&call->arena, "Email campaign, %.10s %.5s UTC", time, time + 11);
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

static struct status file_case(struct call *call, struct status status, struct command *command)
{
    const struct containing *containing = call->state;
    if (failed(status)) {
        return status;
    }
    call->state = containing->earlier_state;
    return containing->file(call, command);
}

static struct status add_to_case(struct call *call, const struct rpc_wave *wave)
{
    const struct containing *containing = call->state;
    struct case_add add = {.request = containing->query.request_id,
                           .observables = containing->observables,
                           .audit_seen = store_audit_last(call->daemon->store)};
    struct rpc_wave kept = *wave;
    struct buffer merged = {0};
    struct status status = read_kept(call, &add.casebook, &add.wave, &kept);
    if (failed(status)) {
        return status;
    }
    if (add.wave.size > 0) {
        wave_case_merge(&call->arena, &kept, wave);
    }
    status = wave_encode(&kept, STORE_WAVE_SIZE_MAX, &merged);
    if (!failed(status)) {
        struct command command;
        add.wave = buffer_slice(&merged);
        status = file_case(call, case_make_addition(call, add, &command), &command);
    }
    buffer_release(&merged);
    return status;
}

static struct status open_case(struct call *call, struct rpc_wave *wave, union codec_texts chosen)
{
    const struct containing *containing = call->state;
    struct rpc_case_new opening = containing->opening;
    struct buffer stored = {0};
    wave->guesses = containing->query.guesses;
    wave->left = containing->query.left;
    wave->has_left = containing->query.has_left;
    *(containing->query.releases ? &wave->harmless : &wave->harmful) = chosen;
    for (size_t i = 0; i < wave->messages.count; i++) {
        name_gateway(containing, wave->messages.items + i);
    }
    if (containing->query.casebook.size > 0) {
        return add_to_case(call, wave);
    }
    struct slice subject;
    opening.title = choose_title(call, wave, &subject);
    struct status status = wave_encode(wave, STORE_WAVE_SIZE_MAX, &stored);
    if (!failed(status)) {
        struct command command;
        status = case_make_opening(call, opening, subject, buffer_slice(&stored), &command);
        status = file_case(call, status, &command);
    }
    buffer_release(&stored);
    return status;
}

/* ---- case.plan ---- */

static void find_first_exit(struct rpc_wave_group *group, union list_of_rpc_held_copy copies)
{
    for (size_t i = 0; i < copies.count; i++) {
        const struct rpc_held_copy *copy = copies.items + i;
        if (slice_equal(copy->group, group->id) && copy->exit_ms != 0 &&
            (group->exit_ms == 0 || copy->exit_ms < group->exit_ms)) {
            group->exit_ms = copy->exit_ms;
            group->exit_action = copy->exit_action;
        }
    }
}

static void on_nearby_copies(struct call *call, union list_of_rpc_held_copy copies)
{
    struct rpc_wave_plan *plan = &((struct containing *)call->state)->plan;
    struct rpc_wave_group *groups = plan->groups.items;
    plan->nearby_copies = copies;
    for (size_t i = 0; i < plan->groups.count; i++) {
        find_first_exit(&groups[i], plan->copies);
        find_first_exit(&groups[i], plan->nearby_copies);
    }
    if (plan->copies.count + copies.count > 0) {
        plan->caution = coded_make(&call->arena, CODED_GROUP_CAUTION());
    }
    call_reply(call, plan);
}

/* Nearby mail is looked up apart. Otherwise a copy with a twin outside the wave would no longer be unsure. */
static void on_copies(struct call *call, union list_of_rpc_held_copy copies)
{
    struct containing *containing = call->state;
    struct held_message *held = containing->held.items;
    const size_t nearby_count = containing->held.count - containing->held_in_wave;
    containing->plan.copies = copies;
    if (nearby_count == 0) {
        on_nearby_copies(call, (union list_of_rpc_held_copy){0});
    } else {
        held_copies_find(call, (struct codec_list){held + containing->held_in_wave, nearby_count},
                         on_nearby_copies);
    }
}

static struct status on_judged(struct call *call, const struct held_danger *judged)
{
    const struct containing *containing = call->state;
    struct held_message *held = containing->held.items;
    for (size_t i = 0; i < containing->held.count; i++) {
        held[i].logged.malware = judged[i].danger.verdict >= DANGER_UNCLEAR;
        held[i].logged.barred = danger_bars_release(judged[i].danger);
        held[i].logged.danger = danger_warning(&call->arena, judged[i].danger);
    }
    held_copies_find(call, (struct codec_list){held, containing->held_in_wave}, on_copies);
    return OK;
}

static struct status judge_held(struct call *call)
{
    const struct containing *containing = call->state;
    const struct held_message *held = containing->held.items;
    struct action_view *copies = arena_alloc(&call->arena, containing->held.count, sizeof *copies);
    for (size_t i = 0; i < containing->held.count; i++) {
        const struct rpc_wave_message *message = held[i].message;
        copies[i] = held_dangers_copy_of_logged(&call->arena, message->serial, message->mid,
                                                message->sender, held[i].recipient, message->at_ms);
    }
    return held_dangers_judge(call, copies, containing->held.count, on_judged);
}

static struct status on_own_domains(struct call *call, const struct rpc_own_domains *own)
{
    struct containing *containing = call->state;
    struct rpc_wave_block *blocks = containing->plan.blocks.items;
    union list_of_action_view actions = {0};
    const struct status read =
        store_actions(call->daemon->store, &call->arena, 0, STORE_ACTIONS_MAX, &actions);
    if (failed(read)) {
        return read;
    }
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
            blocks[i].reason = (struct coded){0};
        } else {
            contained_mark_block(&call->arena, actions, containing->plan.gateways, &term.observable,
                                 &blocks[i]);
        }
    }
    return judge_held(call);
}

struct holding {
    struct containing *containing;
    struct arena *arena;
    size_t size;
    bool is_full;
};

static union codec_texts copy_texts(struct holding *holding, union codec_texts texts)
{
    struct slice *copies = arena_alloc(holding->arena, texts.count, sizeof *copies);
    for (size_t i = 0; i < texts.count; i++) {
        copies[i] = arena_copy(holding->arena, texts.items[i]);
    }
    return (union codec_texts){.items = copies, .count = texts.count};
}

static union codec_texts copy_examples(struct holding *holding, union codec_texts texts)
{
    struct slice examples[WAVE_EXAMPLES_MAX] = {0};
    size_t count = 0;
    for (; count < texts.count && count < WAVE_EXAMPLES_MAX; count++) {
        examples[count] = slice_cut(texts.items[count], EXAMPLE_SIZE_MAX);
    }
    return copy_texts(holding, (union codec_texts){.items = examples, .count = count});
}

static size_t measure(union codec_texts texts)
{
    size_t size = 0;
    for (size_t i = 0; i < texts.count; i++) {
        size += texts.items[i].size;
    }
    return size;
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
    for (size_t i = 0; i < COUNT(built_in); i++) {
        if (strcmp(name, built_in[i]) == 0) {
            held->quarantine = slice_of(built_in[i]);
        }
    }
    if (!slice_equal(held->quarantine, slice_of(name))) {
        held->respelt = arena_copy(holding->arena, slice_of(name));
    }
}

static size_t measure_copy(const struct held_message *held)
{
    return COPY_SIZE + 2 * held->recipient.size + 3 * held->message->sender.size +
           held->message->subject.size + held->logged.other_header.size +
           measure(held->logged.links) + measure(held->logged.files) + DANGER_SIZE_MAX;
}

/* The spam quarantine may keep a copy for each recipient; the others keep the message. */
static void add_held(struct holding *holding, struct held_message held, union codec_texts names)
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
        holding->size += measure_copy(&held);
        if (containing->held.count == WAVE_COPIES_MAX || holding->size > COPIES_SIZE_MAX) {
            holding->is_full = true;
            return;
        }
        all[containing->held.count++] = held;
    }
}

/* Results call the spam quarantine "Spam", too. Only a policy quarantine has these responses. */
static struct slice name_quarantine(struct holding *holding, const struct record_result *hold)
{
    char marked[sizeof QUARANTINE_POLICY_MARK REMEDY_SPAM] = QUARANTINE_POLICY_MARK;
    if (!quarantine_is_called_spam(hold->quarantine) ||
        (!slice_begins(hold->response, "quarantine") &&
         !slice_begins(hold->response, "enqueued"))) {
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
    struct rpc_held_copy logged = {.at_ms = message->at_ms,
                                   .links = copy_examples(holding, member->targets),
                                   .files = copy_examples(holding, member->file_names),
                                   .link_count = member->targets.count,
                                   .file_count = member->files.count,
                                   .group = arena_copy(holding->arena, member->group),
                                   .key = arena_copy(holding->arena, member->key),
                                   .unlike = !member->is_ticked};
    if (logged.unlike) {
        logged.other_header = arena_copy(holding->arena, member->other_header);
    }
    for (size_t i = 0; i < member->holds.count; i++) {
        struct held_message held = {.message = message,
                                    .last_ms = member->last_ms,
                                    .logged = logged,
                                    .from = arena_copy(holding->arena, member->from),
                                    .quarantine = name_quarantine(holding, &holds[i])};
        /* An external spam quarantine answers "ok: Message 7 accepted". */
        held.is_central =
            slice_begins(holds[i].response, "enqueued") || slice_begins(holds[i].response, "ok");
        held.response = arena_copy(holding->arena, holds[i].response);
        respell(holding, &held);
        add_held(holding, held, holds[i].recipients);
    }
}

/* The newest first: each deletion then makes room for an older one among a search's newest. */
static void add_members(struct holding *holding, const struct wave_member *members, size_t count)
{
    for (size_t i = count; i > 0 && !holding->is_full; i--) {
        if (members[i - 1].holds.count > 0) {
            add_member(holding, &members[i - 1]);
        }
    }
}

static void list_held(struct call *call, const struct wave_reading *reading)
{
    struct containing *containing = call->state;
    struct holding holding = {.containing = containing, .arena = &call->arena};
    containing->held.items =
        arena_alloc(&call->arena, WAVE_COPIES_MAX, sizeof(struct held_message));
    add_members(&holding, reading->members, reading->member_count);
    containing->plan.more_copies = holding.is_full;
    containing->held_in_wave = containing->held.count;
    add_members(&holding, reading->members + reading->member_count, reading->nearby_count);
}

static void list_gateways(struct call *call, struct containing *containing)
{
    const struct appliance_entry *entries = containing->entries.items;
    union codec_texts *out = &containing->plan.gateways;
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
    struct slice subject;
    const struct slice title = choose_title(call, wave, &subject);
    plan->title = subject.size > 0 ? subject : title;
    plan->groups = job->groups;
    plan->mailboxes = job->mailboxes;
    plan->freshness = job->freshness;
    /* A gateway's clock may be ahead. */
    plan->until_ms = wave->last_ms > wave->at_ms ? wave->last_ms : wave->at_ms;
    if (wave->until_ms != 0 && wave->until_ms < plan->until_ms) {
        plan->until_ms = wave->until_ms;
    }
    plan->wave = *wave;
    plan->wave.messages.count = 1;
    for (size_t i = 0; i < wave->lists.count; i++) {
        plan->wave.lists.items[i].rows.count = 0;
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
    struct status status = contained_view(call, job->casebook, &plan->contained);
    if (!failed(status)) {
        status = codec_keep(&rpc_wave_plan_codec, plan, &call->arena, &size);
    }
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

static void work_out_plan(struct wave_job *job)
{
    const struct containing *containing = job->containing;
    const struct rpc_triage_member *message = &containing->query.message;
    const struct period period = containing->search.period;
    struct wave_model model = {.observables = containing->observables,
                               .since_ms = period.from_ms != 0 ? period.from_ms
                                                               : job->reading.wave.first_ms,
                               .is_of_search = !is_triaged(containing),
                               .is_of_case = containing->query.of_case};
    wave_model_take_guesses(&model, containing->query.guesses);
    wave_read_nearby(&job->report,
                     model.is_of_case ? containing->kept.more_searches : message->nearby, period,
                     &job->reading);
    if (model.is_of_case) {
        wave_case_mark_own(&job->report, &containing->kept, &job->reading);
    }
    wave_case_mark(&job->report, &job->reading);
    job->groups = wave_groups_make(&job->report, &job->reading, message, &model);
    if (!job->is_plan) {
        job->chosen = wave_case_list_chosen(&job->report.arena, &job->reading, &containing->query);
        if (containing->removal != NULL) {
            wave_mailboxes_choose(&job->report, &job->reading, &containing->query, &job->removal);
        }
        return;
    }
    if (containing->offers_removal) {
        job->mailboxes = wave_mailboxes_offer(&job->report, &job->reading, job->groups);
    }
    job->casebook = wave_case_find(&job->report, message);
    job->offer = wave_blocks(&job->report, &job->reading, &model);
    wave_case_mark_blocks(&job->report, job->casebook, job->offer.blocks);
}

static void find_sites(struct wave_job *job)
{
    struct report *report = &job->report;
    struct rpc_wave wave = job->reading.wave;
    struct case_campaign campaign;
    struct case_remains remains;
    wave.search = print_search(&report->arena, &job->containing->query.search);
    wave.since_ms = job->containing->search.period.from_ms;
    case_campaign_init(&campaign, &(struct case_view){0}, &wave, &report->arena);
    report->end_at_ms = number_min(job->end_at_ms, clock_monotonic_ms() + REPORT_MS_MAX);
    case_remains_read(report, &campaign, (union list_of_case_tick_view){0}, &remains);
    job->sites = case_remains_list_sites(&remains, &report->arena);
}

/* Give the wave what an open case needs to watch its campaign. */
static void prepare_watch(struct call *call, struct wave_job *job)
{
    struct rpc_wave *wave = &job->reading.wave;
    struct alert_counters counters;
    if (!failed(store_alert_counters(call->daemon->store, &counters))) {
        wave->sequence = counters.last_sequence;
        wave->sites = job->sites;
        wave->is_of_search = !is_triaged(job->containing);
    }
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
    if ((job->is_plan || containing->query.has_left) && job->reading.member_count > 0 &&
        !failed(job->report.status)) {
        work_out_plan(job);
    }
    if (!job->is_plan && !is_told && job->reading.member_count > 0 && !failed(job->report.status)) {
        find_sites(job);
    }
    return job->report.status;
}

static struct status explain_no_mail(const struct rpc_wave *wave, struct arena *arena)
{
    if (!wave->complete) {
        return fail_as(STATUS_BUSY, CODED_CONTAIN_UNREAD());
    }
    const union list_of_rpc_note notes = answer_gaps_notes(&wave->gaps, arena);
    if (notes.count > 0) {
        const struct rpc_note *last = notes.items + notes.count - 1;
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
    if (job->read.awaits_link_keys && is_triaged(containing)) {
        /* A link known only in wrappers looks new, which would draw honest mail into the wave. */
        return call_refuse(call, REFUSAL_REINDEXING);
    }
    if (wave->message_count == 0) {
        return call_fail_unchanged(call, explain_no_mail(wave, &call->arena));
    }
    if (job->is_plan) {
        return make_plan(call, job);
    }
    if (containing->removal != NULL) {
        *containing->removal = job->removal;
    }
    if (containing->contained != NULL) {
        *containing->contained = alert_closing_copy_mail(&call->arena, &job->reading, job->chosen,
                                                         is_triaged(containing));
    }
    prepare_watch(call, job);
    return open_case(call, wave, job->chosen);
}

struct status wave_read_for_case(struct call *call, const struct rpc_wave_query *in,
                                 case_filing file, struct contained_mail *contained,
                                 struct wave_removal *removal)
{
    /* A release takes the mark of known phishing off the mail, even if it frees no copy. */
    const struct status allowed = file != NULL && in->releases ? action_check_role(call) : OK;
    if (failed(allowed)) {
        return allowed;
    }
    static const struct read_kind kind = {.run = run_job, .done = use_wave, .may_reach = true};
    struct containing *containing = arena_alloc(&call->arena, 1, sizeof *containing);
    *containing = (struct containing){.query = *in,
                                      .file = file,
                                      .earlier_state = call->state,
                                      .contained = contained,
                                      .removal = removal};
    containing->offers_removal = file == NULL && !failed(check_actions(call)) &&
                                 !failed(removal_check_tenant(call, &(struct slice){0}));
    call->state = containing;
    struct wave_job *job = reads_create(call, &kind, sizeof *job);
    report_read_init(&job->report, &job->read);
    job->containing = containing;
    job->is_plan = file == NULL;
    job->end_at_ms = reads_end_at_ms(call);
    return reads_begin(&job->read, read_question(call, containing));
}

struct status handle_case_plan(struct call *call, const struct rpc_wave_query *in)
{
    return wave_read_for_case(call, in, NULL, NULL, NULL);
}

struct status handle_case_contain(struct call *call, const struct rpc_wave_query *in)
{
    return wave_read_for_case(call, in, case_propose, NULL, NULL);
}
