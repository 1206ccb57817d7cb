/*
 * Handlers of relay.tile and relay.refer: what the relay shows besides sightings, from this node's own copy, for
 * whoever has the relay's secret.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "handlers.h"
#include "https/investigate.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/relay.h"
#include "protocol/withheld.h"
#include "reports/tiles.h"
#include "search/reads.h"

/* Takes `data` over; NULL: memory ran out. */
static void reply_part(struct call *call, json_t *data, struct rpc_missing missing)
{
    char *text = json_dumps(data, JSON_COMPACT);
    if (text == NULL) {
        call_fail(call, fail(STATUS_NO_MEMORY, "answer the cloud"));
    } else {
        call_reply(call, &(struct rpc_relay_data){.data = slice_of(text), .missing = missing});
    }
    free(text);
    json_decref(data);
}

static void reply_data(struct call *call, json_t *data)
{
    reply_part(call, data, (struct rpc_missing){0});
}

/* ---- relay.tile ---- */

struct tile_job {
    struct read_job read; /* First. */
    struct report report;
    struct tile_query query;
    json_t *content;
};

static void run_tile(struct read_job *read)
{
    struct tile_job *job = (struct tile_job *)read;
    json_decref(job->content);
    job->report.status = OK;
    job->content = tile_fill(&job->report, &job->query);
    read->status = job->report.status;
}

static void on_tile(struct read_job *read)
{
    struct tile_job *job = (struct tile_job *)read;
    if (!read->call->answered && failed(read->status)) {
        call_fail(read->call, read->status);
    } else if (!read->call->answered) {
        reply_part(read->call, json_incref(job->content), read->reach.missing);
    }
    json_decref(job->content);
    arena_release(&job->report.arena);
    free(job);
}

static void begin_tile(struct call *call, const struct tile_query *query)
{
    const uint64_t now_ms = clock_monotonic_ms();
    const uint64_t left_ms = call->deadline_at_ms > now_ms ? call->deadline_at_ms - now_ms : 0;
    const uint64_t span_ms = left_ms / 4 * 3; /* An unproven list must still arrive in time. */
    struct tile_job *job = alloc_try_zeroed(1, sizeof *job);
    if (job == NULL) {
        call_fail(call, fail(STATUS_NO_MEMORY, "make a tile"));
        return;
    }
    job->read =
        (struct read_job){.call = call, .run = run_tile, .may_reach = true, .done = on_tile};
    job->report.store = call->daemon->store;
    job->report.reach = &job->read.reach;
    job->report.end_at_ms = now_ms + (span_ms < REPORT_MS_MAX ? span_ms : REPORT_MS_MAX);
    job->query = *query;
    reads_begin(&job->read);
}

static void answer_tile(struct call *call, uint64_t omitted)
{
    struct rpc_relay_tile asked;
    struct tile_query query = {
        .now_ms = clock_now_ms(), .page_url = call->daemon->config.page_url, .omitted = omitted};
    if (!call_params(call, &asked)) {
        return;
    }
    query.tile = tile_find(asked.tile);
    query.days = tile_period_days(asked.period);
    if (asked.tile.size == 0) {
        reply_data(call, tile_define_all());
    } else if (query.tile == NULL || query.days == 0) {
        call_fail(call, fail(STATUS_NOT_FOUND, "there is no such tile or period"));
    } else if (asked.content) {
        begin_tile(call, &query);
    } else {
        reply_data(call, tile_define(query.tile));
    }
}

void handle_relay_tile(struct call *call)
{
    struct rpc_relay_tile asked;
    if (call_params(call, &asked)) {
        relay_admit(call, asked.authorization, answer_tile);
    }
}

/* ---- relay.refer ---- */

/* The cloud's types of observable, and the keys of the page's address that search for them. */
static const char *find_key(struct slice type)
{
    static const char *const keys[][2] = {
        {"ip", "ip"},          {"ipv6", "ip"},
        {"domain", "domain"},  {"url", "url"},
        {"sha256", "sha256"},  {"email", "address"},
        {"file_name", "file"}, {"email_messageid", "message_id"},
        {"cisco_mid", "mid"},  {"email_subject", "subject"},
    };
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        if (slice_equal(type, slice_of(keys[i][0]))) {
            return keys[i][1];
        }
    }
    return NULL;
}

static json_t *make_link(const char *page_url, const char *key,
                         const struct rpc_relay_question *asked)
{
    struct buffer escaped = {0};
    json_t *list = NULL;
    if (url_escape(asked->value, &escaped)) {
        const struct slice value = buffer_slice(&escaped);
        list = json_pack(
            "[{so ss ss so s[ss]}]", "id",
            json_sprintf("ref-muster-search-%.*s-%.*s", SLICE_ARG(asked->type), SLICE_ARG(value)),
            "title", "Search in muster", "description",
            "Mail and web requests with this observable", "url",
            json_sprintf("%s/#/messages?%s=%.*s", page_url, key, SLICE_ARG(value)), "categories",
            "muster", "Search");
    }
    buffer_release(&escaped);
    return list;
}

/* No record is read, so a link does not tell whether there is one. */
static void answer_refer(struct call *call, uint64_t omitted)
{
    struct rpc_relay_question asked;
    const struct withheld withheld = {.omitted = omitted};
    const char *page_url = call->daemon->config.page_url;
    if (!call_params(call, &asked)) {
        return;
    }
    const char *key = find_key(asked.type);
    bool links = key != NULL && page_url[0] != '\0' && asked.value.size > 0 &&
                 withheld_by(&withheld, asked.type, asked.value) == 0;
    reply_data(call, links ? make_link(page_url, key, &asked) : json_array());
}

void handle_relay_refer(struct call *call)
{
    struct rpc_relay_question asked;
    if (call_params(call, &asked)) {
        relay_admit(call, asked.authorization, answer_refer);
    }
}
