/*
 * The pivot menu's questions, tied to the store and to the visibility service.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cloud_pivot.h"

#include <string.h>

#include "base/clock.h"
#include "base/units.h"
#include "catalogue/cloud.h"
#include "catalogue/cloud_calls.h"
#include "catalogue/cluster.h"
#include "cloud_state.h"
#include "https/reason.h"
#include "https/scopes.h"
#include "protocol/json_write.h"

#define ROWS_CALLS_MAX 1000U            /* An hour, for verdicts that nobody clicked. */
#define QUOTA_DOCUMENTED 8000U          /* Calls an hour, until the cloud names a limit. */
#define QUOTA_KNOWN_MS (10 * MINUTE_MS) /* How long the cloud's word on its quota counts. */
#define INSPECT_TIMEOUT_MS 15000
#define ENRICH_TIMEOUT_MS 60000  /* One deliberate took 32 s (KNOWN), */
#define OBSERVE_TIMEOUT_MS 90000 /* and an observe 62 s. */

static const struct topic_row {
    const char *path;
    const char *scope; /* KNOWN: what the service's description asks for. */
    unsigned timeout_ms;
    uint64_t kept_ms; /* 0: not kept. */
    const struct codec *codec;
    struct status (*read)(const json_t *answer, struct arena *arena, void *out);
} topics[CLOUD_TOPIC_COUNT] = {
    [CLOUD_LINKS] = {"/iroh/iroh-enrich/refer/observables", "enrich/observables/refer:read",
                     ENRICH_TIMEOUT_MS, 10 * MINUTE_MS, &rpc_pivot_menu_codec, pivot_read_links},
    [CLOUD_ACTIONS] = {"/iroh/iroh-response/respond/observables", "response/observables:read",
                       ENRICH_TIMEOUT_MS, MINUTE_MS, &rpc_pivot_menu_codec, pivot_read_actions},
    [CLOUD_REPORT] = {"/iroh/iroh-enrich/observe/observables", "enrich/observables/observe:read",
                      OBSERVE_TIMEOUT_MS, 10 * MINUTE_MS, &rpc_pivot_report_codec,
                      pivot_read_report},
    [CLOUD_INSPECT] = {"/iroh/iroh-inspect/inspect", "inspect:read", INSPECT_TIMEOUT_MS, 0, NULL,
                       pivot_read_found},
};

bool verdict_policy_parse(const char *name, enum verdict_policy *out)
{
    static const char *const names[VERDICT_POLICY_COUNT] = {
        [VERDICTS_SCREEN] = "screen", [VERDICTS_CLICK] = "click", [VERDICTS_OFF] = "off"};
    for (unsigned i = 0; i < VERDICT_POLICY_COUNT; i++) {
        if (strcmp(name, names[i]) == 0) {
            *out = (enum verdict_policy)i;
            return true;
        }
    }
    return false;
}

/* ---- May we ask? ---- */

struct status cloud_check_client(struct cloud *cloud, const char *scope, enum region *region)
{
    struct arena arena = {0};
    struct credential_view client;

    struct status status =
        store_credential(cloud->context.store, &arena, (struct slice){0}, &client);
    if (status.code == STATUS_NOT_FOUND) {
        status = fail_as(STATUS_NOT_FOUND, CODED_CREDENTIAL_MISSING());
    } else if (!failed(status)) {
        status = region_parse(client.region, region);
    }
    if (!failed(status) && client.verified_at_ms != 0 && !client.verified) {
        const struct status refusal = reason_stored(client.error, client.error_coded);
        status = fail_as(STATUS_REFUSED, CODED_CREDENTIAL_REFUSED(&refusal));
    } else if (!failed(status) && client.verified &&
               !scopes_cover(client.scopes, slice_of(scope))) {
        /* The portal offers whole scopes only. */
        status = fail_as(STATUS_REFUSED,
                         CODED_CREDENTIAL_SCOPE(((struct slice){scope, strcspn(scope, "/:")})));
    }
    arena_release(&arena);
    return status;
}

struct status cloud_start_call(struct cloud *cloud, struct visibility_call *call, const char *scope,
                               const struct visibility_request *request, visibility_done done)
{
    struct authorised_target target = {.http = cloud->http, .oauth = &cloud->oauth};

    if (!cloud->leading) {
        return fail_as(STATUS_UNREACHABLE, CODED_LINK_NOT_LEADING());
    }
    struct status status = cloud_check_client(cloud, scope, &target.region);
    if (!failed(status)) {
        status = cloud_open_to_us(cloud);
    }
    if (failed(status)) {
        return status;
    }
    target.endpoints = cloud_endpoints(cloud, target.region);
    return visibility_start(call, &target, request, done);
}

/* The cloud said lately that less than this part of the quota is left. */
static bool is_below(const struct cloud *cloud, uint64_t part)
{
    uint64_t now_ms = cloud->context.ops->now_ms(cloud->context.context);
    return cloud->pivot.remaining_until_ms > now_ms &&
           cloud->pivot.remaining < cloud->quota_limit / part;
}

/* Until when the last quarter of the quota is reserved; 0: more is left. Not every answer says what
 * is left. Then our own calls are all that is known, and their count changes by the minute. */
static uint64_t reserved_until_ms(struct cloud *cloud)
{
    struct calls_view calls;
    uint64_t now_ms = cloud_now_ms(cloud);
    if (cloud->pivot.remaining_until_ms > now_ms) {
        return is_below(cloud, 4) ? cloud->pivot.remaining_until_ms : 0;
    }
    cloud_view_calls(cloud, &calls);
    uint64_t limit = calls.limit != 0 ? calls.limit : QUOTA_DOCUMENTED;
    return calls.last_hour > limit - limit / 4 ? now_ms + MINUTE_MS : 0;
}

bool cloud_is_scarce(const struct cloud *cloud)
{
    return is_below(cloud, 20);
}

void cloud_note_answer(struct cloud *cloud, const struct visibility_answer *answer)
{
    struct cloud_pivot *pivot = &cloud->pivot;

    for (unsigned i = 0; i < answer->calls; i++) {
        cloud_count_call(cloud);
    }
    if (answer->quota_limit != 0) {
        cloud->quota_limit = answer->quota_limit;
    }
    if (answer->quota_remaining != UINT64_MAX) {
        pivot->remaining = answer->quota_remaining;
        pivot->remaining_until_ms = cloud_now_ms(cloud) + QUOTA_KNOWN_MS;
    }
    if (answer->result == VISIBILITY_LIMITED) {
        unsigned delay_s = answer->retry_after_s > 0 ? answer->retry_after_s : HTTP_LIMITED_S;
        cloud_propose_pause(cloud, cloud_now_ms(cloud) + (uint64_t)delay_s * 1000, answer->reason);
    }
}

struct status cloud_status_of(const struct visibility_answer *answer)
{
    switch (answer->result) {
    case VISIBILITY_ANSWERED: return OK;
    case VISIBILITY_CREDENTIALS:
    case VISIBILITY_FORBIDDEN: return reason_as(STATUS_REFUSED, answer->reason);
    case VISIBILITY_LIMITED: return reason_as(STATUS_BUSY, answer->reason);
    case VISIBILITY_REFUSED:
    case VISIBILITY_FAILED:
    case VISIBILITY_UNKNOWN: break;
    }
    return reason_as(answer->code == 403 ? STATUS_REFUSED : STATUS_IO, answer->reason);
}

#define SCARCE "less than a quarter of the organisation's API calls is left"

struct status cloud_open_to_viewers(struct cloud *cloud)
{
    uint64_t until_ms = reserved_until_ms(cloud);

    return until_ms != 0 ? fail_as(STATUS_BUSY, CODED_CLOUD_QUOTA_RESERVED(until_ms)) : OK;
}

/* ---- Verdicts ---- */

static void refuse_calls(struct verdicts_gate *out, uint64_t until_ms, const char *what)
{
    out->why = "quota";
    out->until_ms = until_ms;
    (void)snprintf(out->what, sizeof out->what, "%s", what);
}

/* After `export disable` or a restore, or if that cannot be read. */
static bool is_sending_forbidden(const struct cloud *cloud)
{
    struct arena arena = {0};
    struct export_view export;

    bool forbidden = failed(store_export(cloud->context.store, &arena, &export)) ||
                     export.consent == CONSENT_REFUSED || store_is_paused(cloud->context.store);
    arena_release(&arena);
    return forbidden;
}

/* Verdicts that nobody clicked leave a quarter of the organisation's quota to others. */
static void check_rows(struct cloud *cloud, uint64_t reserve_ms, struct verdicts_gate *out)
{
    struct cloud_pivot *pivot = &cloud->pivot;
    uint64_t now_ms = cloud_now_ms(cloud);

    if (cloud->context.verdicts != VERDICTS_SCREEN) {
        out->why = "off";
        (void)snprintf(out->what, sizeof out->what, "verdicts are fetched only on request");
    } else if (is_sending_forbidden(cloud)) {
        out->why = "off";
        (void)snprintf(
            out->what, sizeof out->what, "%s, so Cisco XDR is asked only on request (--again)",
            store_is_paused(cloud->context.store) ? "the cluster is paused since a restore"
                                                  : "the export is disabled");
    } else if (reserve_ms != 0) {
        refuse_calls(out, reserve_ms, SCARCE);
    } else if (pivot->rows_until_ms > now_ms && pivot->rows_calls >= ROWS_CALLS_MAX) {
        refuse_calls(out, pivot->rows_until_ms, "this hour's calls for verdicts are used up");
    } else {
        if (pivot->rows_until_ms <= now_ms) {
            pivot->rows_until_ms = now_ms + 60 * MINUTE_MS;
            pivot->rows_calls = 0;
        }
        pivot->rows_calls++;
    }
}

static void gate(void *context, enum verdict_wish wish, struct verdicts_gate *out)
{
    struct cloud *cloud = context;
    struct arena arena = {0};
    struct export_view export;
    enum region region;
    uint64_t reserve_ms = reserved_until_ms(cloud);

    struct status status = cloud_check_client(cloud, "enrich/observables/deliberate:read", &region);
    if (cloud->context.verdicts == VERDICTS_OFF) {
        out->why = "off";
        (void)snprintf(out->what, sizeof out->what,
                       "verdicts are disabled in the node's configuration");
    } else if (failed(status)) {
        out->why = status.code == STATUS_REFUSED     ? "scope"
                   : status.code == STATUS_NOT_FOUND ? "off"
                                                     : "failed";
        (void)snprintf(out->what, sizeof out->what, "%.*s", (int)strcspn(status.message, "\n"),
                       status.message);
    } else if (failed(cloud_open_to_us(cloud))) {
        status = store_export(cloud->context.store, &arena, &export);
        refuse_calls(out, failed(status) ? 0 : export.cloud_pause_until_ms,
                     "the organisation's API calls are used up");
        arena_release(&arena);
    } else if (wish == WISH_ROW) {
        check_rows(cloud, reserve_ms, out);
    } else if (wish == WISH_VIEWER && reserve_ms != 0) {
        refuse_calls(out, reserve_ms, SCARCE);
    }
}

static void on_verdicts(struct visibility_call *call, const struct visibility_answer *answer)
{
    struct cloud *cloud = call->context;
    cloud_note_answer(cloud, answer);
    verdicts_on_answer(&cloud->pivot.verdicts, (unsigned)(call - cloud->pivot.batches), answer);
}

static struct status send_batch(void *context, unsigned batch, struct slice body)
{
    struct cloud *cloud = context;
    const struct visibility_request request = {
        .path = "/iroh/iroh-enrich/deliberate/observables",
        .body = body,
        .timeout_ms = ENRICH_TIMEOUT_MS,
        .changes_nothing = true,
    };
    cloud->pivot.batches[batch].context = cloud;
    return cloud_start_call(cloud, &cloud->pivot.batches[batch],
                            "enrich/observables/deliberate:read", &request, on_verdicts);
}

static void cancel_batch(void *context, unsigned batch)
{
    struct cloud *cloud = context;
    visibility_cancel(&cloud->pivot.batches[batch]);
}

static void start_timer(void *context, uint64_t delay_ms)
{
    cloud_start_timer(context, CLOUD_TIMER_VERDICTS, delay_ms);
}

static const struct verdicts_ops verdicts_ops = {
    .now_ms = cloud_now_ms,
    .monotonic_ms = cloud_monotonic_ms,
    .gate = gate,
    .send = send_batch,
    .cancel = cancel_batch,
    .start_timer = start_timer,
};

void cloud_verdicts(struct cloud *cloud, struct verdict_question *question)
{
    verdicts_ask(&cloud->pivot.verdicts, question);
}

void cloud_on_verdicts_timer(struct cloud *cloud)
{
    if (cloud->leading) {
        cloud_follow_account(cloud); /* Before anything is asked with it. */
    }
    verdicts_on_timer(&cloud->pivot.verdicts);
}

/* ---- Kept answers ---- */

static struct cloud_kept *find_kept(struct cloud *cloud, const struct cloud_ask *ask)
{
    uint64_t now_ms = cloud_monotonic_ms(cloud);
    uint64_t age_max_ms = ask->age_max_ms != 0 ? ask->age_max_ms : topics[ask->topic].kept_ms;

    if (topics[ask->topic].kept_ms == 0) {
        return NULL; /* It has no observable, either. */
    }
    struct verdict_key key = verdict_key_of(&ask->observable);
    for (size_t i = 0; i < CLOUD_KEPT_MAX; i++) {
        struct cloud_kept *kept = &cloud->pivot.kept[i];
        if (kept->bytes.size > 0 && kept->topic == ask->topic &&
            memcmp(&kept->key, &key, sizeof key) == 0 && now_ms - kept->at_ms < age_max_ms) {
            return kept;
        }
    }
    return NULL;
}

static struct status read_kept(const struct cloud_kept *kept, struct cloud_ask *ask)
{
    struct slice bytes = arena_copy(ask->arena, buffer_slice(&kept->bytes));

    return codec_decode(topics[ask->topic].codec, CODEC_TAGS, bytes, ask->arena, ask->result);
}

/* In the place of the oldest. What cannot be kept is asked for again. */
static void keep(struct cloud *cloud, const struct cloud_ask *ask)
{
    struct cloud_kept *place = &cloud->pivot.kept[0];

    for (size_t i = 1; i < CLOUD_KEPT_MAX; i++) {
        struct cloud_kept *kept = &cloud->pivot.kept[i];
        place = kept->at_ms < place->at_ms ? kept : place;
    }
    buffer_release(&place->bytes);
    *place = (struct cloud_kept){.topic = ask->topic,
                                 .key = verdict_key_of(&ask->observable),
                                 .at_ms = cloud_monotonic_ms(cloud)};
    struct status status =
        codec_encode(topics[ask->topic].codec, CODEC_TAGS, ask->result, &place->bytes);
    if (failed(status) || place->bytes.size > CLOUD_KEPT_SIZE_MAX) {
        buffer_release(&place->bytes);
    }
}

/* ---- Single questions ---- */

static void end(struct cloud_ask *ask, struct status status)
{
    struct cloud_ask **at = &ask->cloud->pivot.asks;

    while (*at != ask) {
        at = &(*at)->next;
    }
    *at = ask->next;
    ask->done(ask, status);
}

static void on_answer(struct visibility_call *call, const struct visibility_answer *answer)
{
    struct cloud_ask *ask = call->context;

    cloud_note_answer(ask->cloud, answer);
    struct status status = cloud_status_of(answer);
    if (!failed(status)) {
        status = topics[ask->topic].read(answer->body, ask->arena, ask->result);
    }
    if (!failed(status) && topics[ask->topic].kept_ms > 0) {
        keep(ask->cloud, ask);
    }
    end(ask, status);
}

static struct status write_question(const struct cloud_ask *ask, struct buffer *out)
{
    struct json_writer json = {.out = out};

    if (ask->topic == CLOUD_INSPECT) {
        json_open(&json, '{');
        json_member(&json, "content", ask->text); /* White space untouched: it tells them apart. */
        json_close(&json, '}');
    } else {
        json_open(&json, '[');
        json_open(&json, '{');
        json_member(&json, "type", ask->observable.type);
        json_member(&json, "value", ask->observable.value);
        json_close(&json, '}');
        json_close(&json, ']');
    }
    return json.failed ? fail(STATUS_NO_MEMORY, "ask Cisco XDR") : OK;
}

static struct status post(struct cloud_ask *ask)
{
    const struct topic_row *row = &topics[ask->topic];
    struct buffer body = {0};

    struct status status = write_question(ask, &body);
    if (!failed(status)) {
        const struct visibility_request request = {
            .path = row->path,
            .body = buffer_slice(&body),
            .timeout_ms = row->timeout_ms,
            .changes_nothing = true,
        };
        ask->call.context = ask;
        status = cloud_start_call(ask->cloud, &ask->call, row->scope, &request, on_answer);
    }
    buffer_release(&body);
    return status;
}

static void begin(struct cloud_ask *ask)
{
    const struct cloud_kept *kept = find_kept(ask->cloud, ask);

    ask->begun = true;
    if (!ask->cloud->leading) {
        end(ask, fail_as(STATUS_UNREACHABLE, CODED_ASK_AGAIN(CODED_LINK_NOT_LEADING())));
    } else if (kept != NULL) {
        end(ask, read_kept(kept, ask));
    } else {
        struct status status = ask->viewer ? cloud_open_to_viewers(ask->cloud) : OK;
        if (!failed(status)) {
            status = post(ask);
        }
        if (failed(status)) {
            end(ask, status);
        }
    }
}

void cloud_ask(struct cloud *cloud, struct cloud_ask *ask)
{
    ask->cloud = cloud;
    ask->begun = false;
    ask->next = cloud->pivot.asks;
    cloud->pivot.asks = ask;
    cloud_on_applied(cloud); /* Begun at the end of this turn. */
}

/* An answer may ask anew, or take others off: begin again from the front after each. */
void cloud_begin_asks(struct cloud *cloud)
{
    struct cloud_ask *ask = cloud->pivot.asks;

    while (ask != NULL) {
        if (ask->begun) {
            ask = ask->next;
        } else {
            begin(ask);
            ask = cloud->pivot.asks;
        }
    }
}

/* ---- The whole ---- */

void cloud_init_pivot(struct cloud *cloud)
{
    verdicts_init(&cloud->pivot.verdicts, &verdicts_ops, cloud);
}

void cloud_forget_answers(struct cloud *cloud)
{
    verdicts_release(&cloud->pivot.verdicts);
    for (size_t i = 0; i < CLOUD_KEPT_MAX; i++) {
        buffer_release(&cloud->pivot.kept[i].bytes);
    }
}

void cloud_end_pivot(struct cloud *cloud)
{
    verdicts_on_follower(&cloud->pivot.verdicts);
    while (cloud->pivot.asks != NULL) {
        struct cloud_ask *ask = cloud->pivot.asks;
        visibility_cancel(&ask->call);
        end(ask, fail_as(STATUS_UNREACHABLE, CODED_LEADER_STEPPED_DOWN()));
    }
    cloud_end_actions(cloud);
    cloud_forget_answers(cloud);
}
