/*
 * Handler of relay.ask: the sightings of one observable, from this node's own copy, for whoever has the relay's secret.
 *
 * A message is an answer only if its sighting, written as the export would write it, names the observable. So what
 * the export leaves out is not shown, and cannot be confirmed by asking for it either. Of a large mailing, though,
 * the relay lists the recipient who is asked for, where the export lists only the first.
 *
 * The copy may lag behind. A missing record does no harm, but a missing omission would let out what an administrator
 * was told is withheld. So the omissions come from the leader, for each call.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <assert.h>

#include "access/access_note.h"
#include "base/clock.h"
#include "catalogue/requests.h"
#include "cloud/instance.h"
#include "handlers.h"
#include "node/ask_method.h"
#include "node/call.h"
#include "node/daemon.h"
#include "notes/coverage_needs.h"
#include "notes/search_notes.h"
#include "protocol/methods.h"
#include "protocol/observable_table.h"
#include "protocol/record_outcome.h"
#include "protocol/rpc_frame.h"
#include "protocol/schema/relay.h"
#include "protocol/sender_tag.h"
#include "protocol/sighting.h"
#include "search/message_finder.h"
#include "search/reads.h"

/* Longer than an election. A node that is cut off would not learn of a new secret. */
#define CUT_OFF_MS 30000U

struct observation {
    struct read_job job; /* First. */
    const struct observable_row *row;
    struct slice value; /* Normalised. */
    struct slice cluster_id;
    struct sighting_options options;
    uint64_t end_at_ms; /* Monotonic. */
    struct buffer sightings;
    struct rpc_freshness gaps;
    /* The `covered` of the question, and of the answer. */
    uint64_t asked_covered;
    uint64_t covered;
    /* The key that is being searched, and the number of its sightings. */
    enum record_key_kind kind;
    size_t count;
    /* The sighting that was written last names the observable. */
    bool is_named;
    bool more;
};

/* ---- On a worker thread ---- */

/* A subject counts as it is written. */
static struct slice normal_form(const struct observable_row *row, struct slice value,
                                char room[RECORD_KEY_SIZE_MAX + 1])
{
    struct slice normal;
    return row->relay_keys[0] != RECORD_KEY_WORD &&
                   record_key_normalise(row->relay_keys[0], value, room, &normal)
               ? normal
               : value;
}

static void on_named(void *context, const char *type, struct slice value)
{
    struct observation *observation = context;
    char room[RECORD_KEY_SIZE_MAX + 1];
    const struct observable_row *row = observation->row;
    if (observation->is_named || strcmp(type, row->type) != 0) {
        return;
    }
    value = normal_form(row, value, room);
    observation->is_named = slice_equal(value, observation->value) ||
                            (row->relay_keys[0] == RECORD_KEY_SENDER &&
                             slice_equal(sender_strip_batv(value), observation->value));
}

/* STATUS_BUSY, here and below: the answer is full, or the time is over. */
static struct status append(struct observation *observation, struct slice sighting)
{
    struct buffer *out = &observation->sightings;
    if (observation->count++ == RELAY_SIGHTINGS_MAX ||
        out->size + sighting.size + sizeof ",]" > RELAY_ANSWER_SIZE_MAX) {
        return fail_as(STATUS_BUSY, CODED_RELAY_ANSWER_FULL());
    }
    buffer_print(out, "%c%.*s", out->size == 0 ? '[' : ',', SLICE_ARG(sighting));
    return OK;
}

static bool is_asked_address(const struct observation *observation, struct slice address)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    return slice_equal(normal_form(observation->row, address, room), observation->value);
}

/* If only the roster has the recipient who is asked for, that one replaces the last of a full list. */
static void list_asked_recipient(const struct observation *observation,
                                 struct message_record *record,
                                 struct slice room[MESSAGE_RECIPIENTS_MAX])
{
    const struct message_outcome *outcomes = record->outcomes.items;
    const struct slice *listed = record->recipients.items;
    size_t count = 0;
    for (size_t i = 0; i < record->recipients.count; i++) {
        if (is_asked_address(observation, listed[i])) {
            return;
        }
        if (count < MESSAGE_RECIPIENTS_MAX - 1) {
            room[count++] = listed[i];
        }
    }
    for (size_t i = 0; i < record->outcomes.count; i++) {
        if (!message_disposition_is(outcomes[i].disposition, MESSAGE_REJECTED) &&
            is_asked_address(observation, outcomes[i].recipient)) {
            room[count] = outcomes[i].recipient;
            record->recipients = (union codec_texts){{room, count + 1}};
            return;
        }
    }
}

static struct status add_message(void *context, const struct message_story *story)
{
    struct observation *observation = context;
    /* The index finds every subject that has the words. */
    if (observation->kind == RECORD_KEY_WORD &&
        !slice_equal(story->whole.subject, observation->value)) {
        return OK;
    }
    const struct sighting_key key = {
        .cluster_id = observation->cluster_id,
        .kind = story->newest.kind,
        .serial = story->newest.serial,
        .id = story->newest.id,
        .revision = story->newest.revision,
    };
    struct message_record record = story->whole;
    struct slice recipients[MESSAGE_RECIPIENTS_MAX];
    if (observation->kind == RECORD_KEY_RECIPIENT && record.roster.size > 0) {
        list_asked_recipient(observation, &record, recipients);
    }
    struct buffer text = {0};
    observation->is_named = false;
    struct status status = sighting_write_message(&key, &observation->options, &record, &text);
    if (!failed(status) && observation->is_named) {
        status = append(observation, buffer_slice(&text));
    }
    buffer_release(&text);
    return status;
}

/* The logs lack the same for all values of a key, so an inquiry is told once. A value with mail may be told less. */
static bool is_covered(struct observation *observation, struct search_choice choice)
{
    const uint64_t bit = UINT64_C(1) << (unsigned)choice.kind;
    if ((observation->covered & bit) != 0) {
        return true;
    }
    struct report look = {.store = observation->job.store, .end_at_ms = observation->end_at_ms};
    observation->covered |=
        observation->count > 0 || coverage_needs_is_party(&look, choice) ? 0 : bit;
    arena_release(&look.arena);
    return false;
}

static struct status add_all(struct observation *observation, enum record_key_kind kind)
{
    struct search_plan plan = {0};
    struct message_finder finder = {.store = observation->job.store,
                                    .reach = &observation->job.reach,
                                    .plan = &plan,
                                    .end_at_ms = observation->end_at_ms,
                                    .context = observation,
                                    .visit = add_message};
    struct status status = search_terms_add(
        &plan.terms, (struct search_choice){kind, observation->value}, observation->job.arena);
    if (status.code == STATUS_INVALID) {
        return OK;
    }
    observation->kind = kind;
    observation->count = 0;
    for (bool left = true; left && !failed(status);) {
        size_t found_count = 0;
        status = message_finder_step(&finder, RELAY_SIGHTINGS_MAX + 1, &found_count);
        left = finder.position.sequence != 0;
        if (left && !failed(status) && message_finder_is_spent(&finder)) {
            status = fail_as(STATUS_BUSY, CODED_RELAY_TIME_OVER());
        }
    }
    observation->more = observation->more || status.code == STATUS_BUSY;
    if (failed(status)) {
        return status.code == STATUS_BUSY ? OK : status;
    }
    return search_notes_add_coverage(&(struct search_answer){
        .plan = &plan,
        .is_covered = is_covered(observation, plan.terms.items[0].choices[0]),
        .store = finder.store,
        .reach = finder.reach,
        .freshness = &observation->gaps,
        .arena = observation->job.arena});
}

/* Not even the time that a search takes shall tell of it. */
static bool is_omitted(const struct observation *observation, enum record_key_kind kind)
{
    return (kind == RECORD_KEY_RECIPIENT &&
            (observation->options.omitted & SIGHTING_OMIT_RECIPIENTS) != 0) ||
           (kind == RECORD_KEY_WORD &&
            (observation->options.omitted & SIGHTING_OMIT_SUBJECTS) != 0) ||
           (kind == RECORD_KEY_IP && record_ip_is_internal(observation->value));
}

static struct status run(struct read_job *job)
{
    struct observation *observation = (struct observation *)job;
    const enum record_key_kind *kinds = observation->row->relay_keys;
    struct buffer *out = &observation->sightings;
    buffer_clear(out);
    observation->more = false;
    observation->covered = observation->asked_covered;
    struct status status = OK;
    for (size_t i = 0; i < OBSERVABLE_KEYS_MAX && kinds[i] != 0 && !failed(status); i++) {
        status = is_omitted(observation, kinds[i]) ? OK : add_all(observation, kinds[i]);
    }
    buffer_print(out, "%s]", out->size == 0 ? "[" : "");
    return status;
}

/* ---- On the loop ---- */

static struct status on_read(struct read_job *job)
{
    struct observation *observation = (struct observation *)job;
    /* The number of lone scans would tell of withheld file names. Their sightings say "scanned". */
    const struct rpc_relay_answer answer = {.sightings = buffer_slice(&observation->sightings),
                                            .more = observation->more,
                                            .missing = job->reach.missing,
                                            .deleted = job->reach.deleted,
                                            .notes = observation->gaps.notes,
                                            .covered = observation->covered,
                                            .reindexing = observation->gaps.reindexing,
                                            .recipients_cut = observation->gaps.recipients_cut};
    return call_reply(job->call, &answer);
}

static void release(struct read_job *job)
{
    buffer_release(&((struct observation *)job)->sightings);
}

static struct status observe(struct call *call, const struct observable_row *row,
                             struct slice value, uint64_t omitted)
{
    static const struct read_kind kind = {
        .run = run, .done = on_read, .release = release, .may_reach = true};
    char room[RECORD_KEY_SIZE_MAX + 1];
    uint64_t now_ms = clock_monotonic_ms();
    uint64_t left_ms = call->deadline_at_ms > now_ms ? call->deadline_at_ms - now_ms : 0;
    struct observation *observation = reads_create(call, &kind, sizeof *observation);
    observation->row = row;
    observation->asked_covered = ((const struct rpc_relay_question *)call->in)->covered;
    observation->options = (struct sighting_options){
        .omitted = omitted,
        .page_url = arena_copy(observation->job.arena, slice_of(call->daemon->config.page_url)),
        .asked_type = slice_of(row->type),
        .asked_value = arena_copy(observation->job.arena, value),
        .on_named = on_named,
        .context = observation,
    };
    observation->end_at_ms = now_ms + left_ms / 2; /* Other observables of the question wait. */
    observation->value = arena_copy(observation->job.arena, normal_form(row, value, room));
    observation->cluster_id =
        arena_copy(observation->job.arena, slice_of(call->daemon->identity.cluster_id));
    return reads_begin(&observation->job, OK);
}

/* The cloud may try an instance while it is being made. */
static struct status check_caller(struct call *call, struct slice authorization)
{
    struct daemon *daemon = call->daemon;
    struct registration_view view;
    struct secret secret = {0};
    struct status status = store_registration(daemon->store, &call->arena, &view);
    if (!failed(status) && !daemon->removed && registration_method(view.through)->is_module &&
        (view.state == REGISTRATION_REGISTERING || view.state == REGISTRATION_REGISTERED)) {
        status = instance_secret(&daemon->identity.keys, &view, &secret);
    }
    if (!failed(status) &&
        (secret.size == 0 || !secret_equal(secret_slice(&secret), authorization))) {
        (void)slice_to_text(call->options.client_address, call->caller.origin,
                            sizeof call->caller.origin);
        access_note_refusal(call, "", "relay", "secret");
        status = fail_as(STATUS_REFUSED, CODED_RELAY_SECRET_MISMATCH());
    }
    secret_release(&secret);
    if (!failed(status) && daemon_freshness(daemon, true).age_ms > CUT_OFF_MS) {
        return fail_as(STATUS_NO_QUORUM, CODED_RELAY_NODE_CUT_OFF());
    }
    return status;
}

static bool read_omitted(struct slice bytes, struct arena *arena, uint64_t *out)
{
    struct rpc_frame frame = {0};
    struct rpc_export export = {0};
    bool id_known;
    return !failed(rpc_frame_parse(bytes, &frame, &id_known)) && frame.error == 0 &&
           !failed(codec_decode(&rpc_export_codec, CODEC_NAMES, frame.result, arena, &export)) &&
           sighting_omitted_parse(export.omitted, out);
}

static void on_export_status(struct call *question, struct slice bytes)
{
    struct call *call = question->connection;
    const relay_admitted *admitted = call->state;
    uint64_t omitted = 0;
    if (call->answered) {
        /* Its deadline passed. */
    } else if (call->daemon->phase > DAEMON_RUNNING || daemon_is_suspended(call->daemon) ||
               !read_omitted(bytes, &call->arena, &omitted)) {
        call_fail(call, fail_as(STATUS_NO_QUORUM, CODED_RELAY_OMISSIONS_UNCONFIRMED()));
    } else {
        call_fail_if(call, (*admitted)(call, omitted));
    }
    call_release(call);
}

struct status relay_admit(struct call *call, struct slice authorization, relay_admitted admitted)
{
    const struct caller relay = {
        .role = RPC_ROLE_VIEWER, .actor = "relay", .node_id = call->caller.node_id};
    relay_admitted *kept = call->state = arena_alloc(&call->arena, 1, sizeof *kept);
    struct status status = check_caller(call, authorization);
    if (failed(status)) {
        return status;
    }
    *kept = admitted;
    return call_ask(call, RPC_EXPORT_STATUS, (struct slice){0}, &relay, on_export_status);
}

/* NULL: no record can have such an observable. */
static const struct observable_row *find_type(const struct rpc_relay_question *question)
{
    const struct observable_row *row = observable_row_find(question->type);
    return row != NULL && row->relay_keys[0] != 0 && question->value.size > 0 ? row : NULL;
}

static struct status on_admitted(struct call *call, uint64_t omitted)
{
    const struct rpc_relay_question *in = call->in;
    const struct observable_row *row = find_type(in);
    assert(row != NULL);
    return observe(call, row, in->value, omitted);
}

struct status handle_relay_ask(struct call *call, const struct rpc_relay_question *in)
{
    if (find_type(in) != NULL) {
        return relay_admit(call, in->authorization, on_admitted);
    }
    struct status status = check_caller(call, in->authorization);
    if (failed(status)) {
        return status;
    }
    return call_reply(call, &(struct rpc_relay_answer){.sightings = slice_of("[]")});
}
