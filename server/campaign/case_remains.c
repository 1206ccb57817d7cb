/*
 * Reading a campaign's people and sites, and making one item of each.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "case_remains.h"

#include <openssl/sha.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/number.h"
#include "base/text.h"
#include "catalogue/cases.h"
#include "catalogue/notes.h"
#include "node/view_text.h"
#include "protocol/note_list.h"
#include "reports/affected_people.h"
#include "reports/search_gaps.h"
#include "wave_reading.h"

/* A proxy's clock may be behind the gateway's, so a request shortly before the first message may be a click. */
#define CLOCK_SLACK_MS UINT64_C(900000)

struct reading {
    struct report *report;
    const struct case_campaign *campaign;
    struct rpc_affected affected;
    struct case_remains *out;
};

/* ---- Reading ---- */

static bool is_released(void *context, const struct message_record *found)
{
    return case_campaign_has_released(((const struct reading *)context)->campaign, found);
}

/* Where the logs begin, every host seems new, so a search also asks who went there on the day before. */
static enum familiarity judge_other_host(void *context, struct slice host)
{
    const struct reading *reading = context;
    const uint64_t first_ms = reading->campaign->first_ms;
    const struct period before = {number_minus(first_ms, AFFECTED_LEAD_MS),
                                  number_minus(first_ms, CLOCK_SLACK_MS)};
    if (!reading->campaign->is_of_search) {
        return FAMILIARITY_IGNORED;
    }
    return affected_probe_requests(reading->report, host, before) == FAMILIARITY_KNOWN
               ? FAMILIARITY_KNOWN
               : FAMILIARITY_UNKNOWN;
}

static void read_people(struct reading *reading)
{
    struct report *report = reading->report;
    const struct case_campaign *campaign = reading->campaign;
    const size_t count = campaign->searches.count;
    struct search_plan *plans = arena_alloc(&report->arena, count, sizeof *plans);
    for (size_t i = 0; i < count; i++) {
        const struct rpc_search search = {.key = slice_of(SEARCH_KEY_QUERY),
                                          .value = campaign->searches.items[i]};
        /* A search that was cut when it was stored leaves the list incomplete, and must not fail the case's report. */
        if (failed(search_plan_of(&search, &report->arena, &plans[i]))) {
            return;
        }
        plans[i].period = (struct period){.from_ms = campaign->since_ms};
    }
    struct affected_wave wave = {.more_plans = plans + 1,
                                 .more_plan_count = count - 1,
                                 .lists_all = true,
                                 .context = reading,
                                 .skips = is_released,
                                 .judge_host = judge_other_host};
    for (size_t i = 0; i < campaign->telling.count; i++) {
        wave_add_telling(report, &campaign->telling.items[i].observable, campaign->since_ms, &wave);
    }
    const struct rpc_affected_query asked = {.list = slice_of(affected_list_name(AFFECTED_COPIES))};
    if (!failed(report->status)) {
        affected_people_of_wave(report, plans, &asked, &wave, &reading->affected);
    }
    for (size_t i = 0; i < count && !failed(report->status); i++) {
        report->status =
            search_note_gaps(report->reach, &plans[i], NULL, report->store, &reading->out->gaps);
    }
}

static union list_of_rpc_affected_row rows_of(const struct reading *reading,
                                              enum affected_list list)
{
    return reading->affected.lists.items[list].rows;
}

/* ---- Sites ---- */

static bool is_link(struct slice site)
{
    return slice_has(site, "/");
}

static bool is_on_host(struct slice url, struct slice host)
{
    const struct slice own = record_url_host(url);
    return record_is_in_domain(own.size > 0 ? own : url, host);
}

/* Whether the whole host of the URL is a site of the campaign. */
static bool has_host(const struct reading *reading, struct slice url)
{
    const struct rpc_affected_link *links = reading->affected.links.items;
    bool found = false;
    for (size_t i = 0; i < reading->affected.links.count && !found; i++) {
        found = !links[i].familiar && !is_link(links[i].link) && is_on_host(url, links[i].link);
    }
    return found;
}

/* A row has one URL for all its requests to a host. So links on a shared host have the same requests. */
static void add_requests(union list_of_rpc_affected_row rows, struct slice site,
                         struct rpc_left_item *sum)
{
    const struct rpc_affected_row *all = rows.items;
    const struct slice host = is_link(site) ? record_url_host(site) : site;
    for (size_t i = 0; i < rows.count; i++) {
        if (is_on_host(all[i].detail, host)) {
            sum->count += all[i].count;
            sum->last_ms = number_max(sum->last_ms, all[i].last_ms);
        }
    }
}

static void add_site(struct reading *reading, struct slice site)
{
    struct rpc_left_item reached = {.name = site};
    struct rpc_left_item blocked = {0};
    add_requests(rows_of(reading, AFFECTED_CLICKED), site, &reached);
    if (!is_link(site)) {
        add_requests(rows_of(reading, AFFECTED_SAME_HOST), site, &reached);
    }
    /* A block of one link says nothing of its neighbours. */
    const union list_of_rpc_affected_row rows = rows_of(reading, AFFECTED_BLOCKED);
    for (size_t i = 0; i < rows.count; i++) {
        struct rpc_affected_row *row = rows.items + i;
        if (!is_link(site) || slice_equal(row->detail, site)) {
            add_requests((union list_of_rpc_affected_row){.items = row, .count = 1}, site,
                         &blocked);
        }
    }
    reading->out->items[reading->out->count++] =
        (struct remain){.kind = LEFT_SITE,
                        .state = blocked.last_ms > reached.last_ms ? REMAIN_DONE : REMAIN_OPEN,
                        .item = reached};
}

static void add_sites(struct reading *reading)
{
    const struct rpc_affected_link *links = reading->affected.links.items;
    for (size_t i = 0; i < reading->affected.links.count; i++) {
        if (!links[i].familiar && !(is_link(links[i].link) && has_host(reading, links[i].link))) {
            add_site(reading, links[i].link);
        }
    }
}

/* ---- People ---- */

/* Add a remain for each row. merge_remains() makes one of those of a person. */
static void add_rows(struct reading *reading, enum affected_list list, enum left_kind kind)
{
    const union list_of_rpc_affected_row rows = rows_of(reading, list);
    for (size_t i = 0; i < rows.count; i++) {
        const struct rpc_affected_row *row = rows.items + i;
        /* Everybody connects to a shared host. Only a recipient may have done so for the link. */
        if ((list == AFFECTED_SAME_HOST && !row->recipient && !has_host(reading, row->detail)) ||
            (list == AFFECTED_RECEIVED && row->removed == 0)) {
            continue;
        }
        reading->out->items[reading->out->count++] = (struct remain){
            .kind = list == AFFECTED_CLICKED && row->posts > 0 ? LEFT_SENT_DATA : kind,
            .state = list == AFFECTED_RECEIVED ? REMAIN_DONE : REMAIN_OPEN,
            .item = {.name = row->address.size > 0 ? row->address : row->person,
                     .count = row->count,
                     .last_ms = row->last_ms,
                     .detail = kind <= LEFT_REPLIED ? row->detail : (struct slice){0}}};
    }
}

/* The three kinds of visitors count as one. */
static int compare_subjects(const struct remain *one, const struct remain *other)
{
    const int order = number_compare(number_max(one->kind, LEFT_CONNECTED),
                                     number_max(other->kind, LEFT_CONNECTED));
    return order != 0 ? order : slice_compare(one->item.name, other->item.name);
}

static int compare_ranks(const struct remain *one, const struct remain *other)
{
    const int order = number_compare(one->kind, other->kind);
    return order != 0 ? order : number_compare(one->state, other->state);
}

static int compare_for_merging(const void *left, const void *right)
{
    const int order = compare_subjects(left, right);
    return order != 0 ? order : compare_ranks(left, right);
}

static int compare_for_showing(const void *left, const void *right)
{
    const int order = compare_ranks(left, right);
    return order != 0 ? order : compare_subjects(left, right);
}

static void add_item(struct rpc_left_item *sum, const struct rpc_left_item *more)
{
    sum->count += more->count;
    if (more->last_ms > sum->last_ms) {
        sum->last_ms = more->last_ms;
        sum->detail = more->detail;
    }
}

/* A person keeps the most urgent remains only: a mailbox with one copy removed and one left is open, with one copy. */
static void merge_remains(struct case_remains *remains)
{
    struct remain *all = remains->items;
    size_t count = 0;
    qsort(all, remains->count, sizeof *all, compare_for_merging);
    for (size_t i = 0; i < remains->count; i++) {
        if (count == 0 || compare_subjects(&all[count - 1], &all[i]) != 0) {
            all[count++] = all[i];
        } else if (compare_ranks(&all[count - 1], &all[i]) == 0) {
            add_item(&all[count - 1].item, &all[i].item);
        }
    }
    remains->count = count;
}

/* ---- Ticks ---- */

static uint64_t make_key(struct report *report, const struct remain *remain)
{
    uint8_t digest[SHA256_DIGEST_LENGTH] = {0};
    const struct slice text =
        view_text(&report->arena, "%s %llu %llu %.*s", left_kind_name(remain->kind),
                  (unsigned long long)remain->item.count, (unsigned long long)remain->item.last_ms,
                  SLICE_ARG(remain->item.name));
    if (SHA256(text.data, text.size, digest) == NULL) {
        report->status = fail(STATUS_NO_MEMORY, "name what is left in a case");
    }
    uint64_t key = 0;
    for (size_t i = 0; i < sizeof key; i++) {
        key = key << 8U | digest[i];
    }
    return key;
}

static int compare_with_tick(const void *key, const void *tick)
{
    return number_compare(*(const uint64_t *)key, ((const struct case_tick_view *)tick)->key);
}

static void find_tick(struct remain *remain, union list_of_case_tick_view ticks)
{
    if (remain->state != REMAIN_OPEN || ticks.count == 0) {
        return;
    }
    const struct case_tick_view *tick =
        bsearch(&remain->key, ticks.items, ticks.count, sizeof *tick, compare_with_tick);
    if (tick != NULL) {
        remain->state = REMAIN_TICKED;
        remain->item.by = view_actor_name(tick->by);
        remain->item.at_ms = tick->at_ms;
    }
}

/* ---- The list ---- */

static void note_unseen_clicks(struct reading *reading)
{
    struct report *report = reading->report;
    struct search_choice web = {RECORD_KEY_CLASS, slice_of(RECORD_DIRECTION_WEB)};
    const struct period since = {.from_ms =
                                     number_minus(reading->campaign->first_ms, CLOCK_SLACK_MS)};
    if (reading->affected.links.count > 0 && reading->affected.requests == 0 &&
        affected_probe_choices(report, &web, 1, since) == FAMILIARITY_NEW) {
        note_list_add(&reading->out->gaps.notes, &report->arena, CODED_REQUESTS_NOT_STORED());
    }
}

void case_remains_read(struct report *report, const struct case_campaign *campaign,
                       union list_of_case_tick_view ticks, struct case_remains *out)
{
    static const struct {
        enum affected_list list;
        enum left_kind kind;
    } sources[] = {{AFFECTED_CLICKED, LEFT_CLICKED},  {AFFECTED_SAME_HOST, LEFT_CONNECTED},
                   {AFFECTED_REPLIED, LEFT_REPLIED},  {AFFECTED_COPIES, LEFT_MAILBOX},
                   {AFFECTED_RECEIVED, LEFT_MAILBOX}, {AFFECTED_HELD, LEFT_HELD}};
    const size_t source_count = COUNT(sources);
    struct reading reading = {.report = report, .campaign = campaign, .out = out};
    *out = (struct case_remains){0};
    read_people(&reading);
    if (failed(report->status) || reading.affected.lists.count <= AFFECTED_COPIES) {
        return;
    }
    size_t count = reading.affected.links.count;
    for (size_t i = 0; i < source_count; i++) {
        count += rows_of(&reading, sources[i].list).count;
    }
    out->items = arena_alloc(&report->arena, count, sizeof *out->items);
    add_sites(&reading);
    for (size_t i = 0; i < source_count; i++) {
        add_rows(&reading, sources[i].list, sources[i].kind);
    }
    merge_remains(out);
    for (size_t i = 0; i < out->count; i++) {
        out->items[i].key = make_key(report, &out->items[i]);
        find_tick(&out->items[i], ticks);
    }
    qsort(out->items, out->count, sizeof *out->items, compare_for_showing);
    out->is_complete = reading.affected.complete &&
                       reading.affected.links.count < RPC_AFFECTED_LINKS_MAX &&
                       campaign->searches.count <= WAVE_SEARCHES_MAX;
    note_unseen_clicks(&reading);
}

union codec_texts case_remains_list_sites(const struct case_remains *remains, struct arena *arena)
{
    struct slice *names = arena_alloc(arena, RPC_AFFECTED_LINKS_MAX, sizeof *names);
    size_t count = 0;
    for (size_t i = 0; i < remains->count; i++) {
        if (remains->items[i].kind == LEFT_SITE) {
            names[count++] = remains->items[i].item.name;
        }
    }
    return (union codec_texts){.items = names, .count = count};
}

struct rpc_left_group case_remains_group(const struct case_remains *remains, enum left_kind kind,
                                         struct arena *arena)
{
    static const char *const states[] = {
        [REMAIN_OPEN] = "open", [REMAIN_TICKED] = "ticked", [REMAIN_DONE] = "done"};
    const struct coded_draft *const titles[LEFT_KIND_COUNT] = {
        [LEFT_SENT_DATA] = CODED_REMAINS_SENT_DATA(),
        [LEFT_CLICKED] = CODED_REMAINS_CLICKED(),
        [LEFT_CONNECTED] = CODED_REMAINS_CONNECTED(),
        [LEFT_REPLIED] = CODED_REMAINS_REPLIED(),
        [LEFT_SITE] = CODED_REMAINS_SITE(),
        [LEFT_MAILBOX] = CODED_REMAINS_MAILBOX(),
        [LEFT_HELD] = CODED_REMAINS_HELD()};
    struct rpc_left_group group = {
        .kind = slice_of(left_kind_name(kind)),
        .title = coded_make(arena, titles[kind]),
        .items.items = arena_alloc(arena, LEFT_ITEMS_MAX, sizeof(struct rpc_left_item))};
    uint64_t version = 0;
    for (size_t i = 0; i < remains->count; i++) {
        const struct remain *one = &remains->items[i];
        if (one->kind != kind) {
            continue;
        }
        version ^= one->key;
        group.total++;
        group.open += one->state == REMAIN_OPEN;
        if (group.items.count < LEFT_ITEMS_MAX) {
            group.items.items[group.items.count] = one->item;
            group.items.items[group.items.count++].state = slice_of(states[one->state]);
        }
    }
    group.version = view_text(arena, "%016llx", (unsigned long long)version);
    return group;
}
