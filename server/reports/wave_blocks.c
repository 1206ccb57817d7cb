/*
 * Candidates for the block list.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "wave_blocks.h"

#include "affected_links.h"
#include "base/clock.h"
#include "protocol/sender_tag.h"

/* So that a wave with many senders leaves room for its links. */
#define OF_KIND_MAX 25
/* The places after so many are kept for values that tell the wave. */
#define UNTELLING_MAX 10
#define COUNT_READING_MS 300
#define CARRIERS_READ_MAX 2000

enum block_kind { BLOCK_SENDER, BLOCK_FROM, BLOCK_DOMAIN, BLOCK_LINK, BLOCK_KIND_COUNT };

static const struct {
    const char *type;
    /* For its one form, and for the mail that has it. */
    enum record_key_kind form;
    enum record_key_kind key;
} kinds[BLOCK_KIND_COUNT] = {
    [BLOCK_SENDER] = {"email", RECORD_KEY_SENDER, RECORD_KEY_SENDER},
    [BLOCK_FROM] = {"from", RECORD_KEY_SENDER, RECORD_KEY_FROM},
    [BLOCK_DOMAIN] = {"domain", RECORD_KEY_DOMAIN, RECORD_KEY_SENDER_DOMAIN},
    [BLOCK_LINK] = {"url", RECORD_KEY_URL, RECORD_KEY_URL},
};

struct choosing {
    struct report *report;
    struct codec_list observables;
    struct rpc_wave_block blocks[BLOCK_KIND_COUNT][OF_KIND_MAX];
    size_t counts[BLOCK_KIND_COUNT];
    bool has_more[BLOCK_KIND_COUNT];
    bool has_more_telling;
};

static bool is_named(struct codec_list observables, enum block_kind kind, struct slice text)
{
    const struct observable *all = observables.items;
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    if (!record_key_normalise(kinds[kind].form, text, buffer, &text)) {
        return false;
    }
    for (size_t i = 0; i < observables.count; i++) {
        if (slice_equal(all[i].type, slice_of(kinds[kind].type)) &&
            (slice_equal(all[i].value, text) ||
             (kind == BLOCK_DOMAIN && record_is_in_domain(text, all[i].value)))) {
            return true;
        }
    }
    return false;
}

bool wave_link_is_named(struct codec_list observables, struct slice link)
{
    return is_named(observables, BLOCK_LINK, link) ||
           is_named(observables, BLOCK_DOMAIN, record_url_host(link));
}

/* NULL if the text is not of that kind, or there are too many. */
static struct rpc_wave_block *find_or_add(struct choosing *choosing, enum block_kind kind,
                                          struct slice text, bool tells)
{
    struct rpc_wave_block *blocks = choosing->blocks[kind];
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    if (!record_key_normalise(kinds[kind].form, text, buffer, &text)) {
        return NULL;
    }
    for (size_t i = 0; i < choosing->counts[kind]; i++) {
        if (slice_equal(blocks[i].value, text)) {
            return &blocks[i];
        }
    }
    if (choosing->counts[kind] >= (tells ? OF_KIND_MAX : UNTELLING_MAX)) {
        choosing->has_more[kind] = true;
        choosing->has_more_telling |= tells;
        return NULL;
    }
    struct rpc_wave_block *block = &blocks[choosing->counts[kind]++];
    block->type = slice_of(kinds[kind].type);
    block->value = arena_copy(&choosing->report->arena, text);
    return block;
}

static void count_message(struct choosing *choosing, const struct wave_member *member,
                          enum block_kind kind, struct slice text, bool tells)
{
    struct rpc_wave_block *block = find_or_add(choosing, kind, text, tells);
    if (block != NULL) {
        block->messages++;
        block->suggested |= tells;
        block->outgoing |= member->is_outgoing && kind != BLOCK_LINK;
    }
}

static void add_member(struct choosing *choosing, const struct wave_member *member)
{
    const struct slice sender = member->message.sender;
    const struct slice domain = record_address_domain(sender);
    const bool is_sender_named = is_named(choosing->observables, BLOCK_SENDER, sender);
    const bool is_from_named = is_named(choosing->observables, BLOCK_SENDER, member->from);
    if (domain.size > 0) {
        count_message(choosing, member, BLOCK_SENDER, sender,
                      (is_sender_named || is_from_named) && !sender_is_tagged(sender));
        count_message(choosing, member, BLOCK_DOMAIN, domain,
                      is_named(choosing->observables, BLOCK_DOMAIN, domain));
    }
    /* Few gateways have the dictionary for From headers, so that is never suggested. */
    if (is_from_named && !is_sender_named) {
        count_message(choosing, member, BLOCK_FROM, member->from, false);
    }
    for (size_t i = 0; i < member->links.count; i++) {
        const struct slice link = ((const struct slice *)member->links.items)[i];
        if (wave_link_is_named(choosing->observables, link)) {
            count_message(choosing, member, BLOCK_LINK, link, true);
        }
    }
}

/* A site's own mail has other paths on the same host, and comes from its domain. */
static bool has_block(const struct wave_member *member, enum block_kind kind, struct slice value)
{
    const struct slice *links = member->links.items;
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice sender = {0};
    const bool has_sender =
        record_key_normalise(RECORD_KEY_SENDER, member->message.sender, buffer, &sender);
    if (kind != BLOCK_LINK) {
        return has_sender && (slice_equal(sender, value) ||
                              record_is_in_domain(record_address_domain(sender), value));
    }
    const struct slice host = record_url_host(value);
    bool found = has_sender && record_is_in_domain(host, record_address_domain(sender));
    for (size_t i = 0; i < member->links.count && !found; i++) {
        found = slice_equal(record_url_host(affected_link_target(links[i], buffer)), host);
    }
    return found;
}

/* Whoever sent the reported mail stays suggested whatever else they sent: a block can be undone. */
static void mark_unlike(const struct wave_reading *reading, enum block_kind kind,
                        struct rpc_wave_block *block)
{
    for (size_t i = 0; i < reading->member_count && (block->suggested || !block->unlike); i++) {
        const struct wave_member *member = &reading->members[i];
        if (member->is_unlike && !member->is_indirect && has_block(member, kind, block->value)) {
            block->unlike = true;
            block->suggested = block->suggested && kind == BLOCK_SENDER && member->is_of_sender;
        }
    }
}

static uint64_t count_earlier(struct report *report, struct search_choice choice,
                              uint64_t before_ms)
{
    struct arena arena = {0};
    struct search_plan plan = {.terms = {.items = {{.choices = &choice, .count = 1}}, .count = 1},
                               .period.until_ms = before_ms,
                               .counted = slice_of(RECORD_CLASS_MAIL)};
    struct search_count count = {0};
    if (!failed(report->status) && clock_monotonic_ms() < report->end_at_ms) {
        search_plan_branch(&plan, &arena);
        if (!failed(report->status)) {
            count = affected_count_earlier(report, &plan, COUNT_READING_MS);
        }
    }
    arena_release(&arena);
    return count.is_exact ? count.count : UINT64_MAX;
}

static struct status stop_at_direct(void *context, const struct message_story *story)
{
    struct message_finder *finder = context;
    finder->is_full |= !wave_match_is_indirect(&finder->plan->terms, &story->whole);
    return OK;
}

/* Whether the link's host stands only in carried links from the wave's lead up to `direct_ms`. */
static bool is_only_carried(struct report *report, struct slice link, uint64_t first_ms,
                            uint64_t direct_ms)
{
    struct search_choice choice = affected_host_choice(record_url_host(link));
    struct search_plan plan = {
        .terms = {.items = {{.choices = &choice, .count = 1}}, .count = 1},
        .period = {.from_ms = first_ms > AFFECTED_LEAD_MS ? first_ms - AFFECTED_LEAD_MS : 0,
                   .until_ms = direct_ms}};
    struct message_finder finder = {
        .revision_max = CARRIERS_READ_MAX, .context = &finder, .visit = stop_at_direct};
    search_plan_branch(&plan, &report->arena);
    return affected_walk(report, &plan, &finder) && !finder.is_full;
}

/* What came before this time makes a value familiar. An early bulletin must neither count as such
 * mail, nor hide the honest mail that followed it. */
static uint64_t find_start(struct report *report, uint64_t first_ms,
                           const struct wave_member *direct, enum block_kind kind,
                           struct slice value)
{
    const uint64_t direct_ms = direct != NULL ? direct->message.at_ms : first_ms;
    return kind == BLOCK_LINK && first_ms < direct_ms &&
                   is_only_carried(report, value, first_ms, direct_ms)
               ? first_ms
               : direct_ms;
}

static void judge(struct report *report, enum block_kind kind, uint64_t first_ms,
                  struct rpc_wave_block *block)
{
    enum familiarity host = FAMILIARITY_NEW;
    block->earlier =
        count_earlier(report, (struct search_choice){kinds[kind].key, block->value}, first_ms);
    if (kind == BLOCK_LINK) {
        struct search_choice choice = affected_host_choice(record_url_host(block->value));
        const uint64_t lead_ms = first_ms > AFFECTED_LEAD_MS ? first_ms - AFFECTED_LEAD_MS : 0;
        host = affected_probe_choices(report, &choice, 1, affected_memory_before(lead_ms));
    }
    block->familiar_host = host == FAMILIARITY_KNOWN;
    block->suggested =
        block->suggested && !block->outgoing && block->earlier == 0 && host == FAMILIARITY_NEW;
}

static void add_named_links(struct choosing *choosing, bool has_direct)
{
    const struct observable *all = choosing->observables.items;
    for (size_t i = 0; i < choosing->observables.count; i++) {
        struct rpc_wave_block *block = slice_equal(all[i].type, slice_of("url"))
                                           ? find_or_add(choosing, BLOCK_LINK, all[i].value, true)
                                           : NULL;
        if (block != NULL) {
            block->suggested = has_direct;
            block->unlike = !has_direct;
        }
    }
}

/* NULL if all members are indirect. */
static const struct wave_member *find_first_direct(const struct wave_reading *reading)
{
    for (size_t i = 0; i < reading->member_count; i++) {
        if (!reading->members[i].is_indirect) {
            return &reading->members[i];
        }
    }
    return NULL;
}

struct wave_blocks wave_blocks(struct report *report, const struct wave_reading *reading,
                               struct codec_list observables)
{
    struct choosing choosing = {.report = report, .observables = observables};
    struct rpc_wave_block *blocks = arena_alloc(&report->arena, WAVE_BLOCKS_MAX, sizeof *blocks);
    struct slice *more = arena_alloc(&report->arena, BLOCK_KIND_COUNT, sizeof *more);
    const struct wave_member *direct = find_first_direct(reading);
    size_t more_count = 0;
    size_t count = 0;
    _Static_assert(BLOCK_KIND_COUNT * OF_KIND_MAX <= WAVE_BLOCKS_MAX, "a plan has all");
    /* A gateway need not log links, so these come whether a message has them or not. */
    add_named_links(&choosing, direct != NULL);
    /* Unlike messages come last, so that they do not take the room of the others. */
    for (size_t i = 0; i < 2 * reading->member_count; i++) {
        const struct wave_member *member = &reading->members[i % reading->member_count];
        if (!member->is_indirect && member->is_unlike == (i >= reading->member_count)) {
            add_member(&choosing, member);
        }
    }
    for (size_t kind = 0; kind < BLOCK_KIND_COUNT; kind++) {
        if (choosing.has_more[kind]) {
            more[more_count++] = slice_of(kinds[kind].type);
        }
        for (size_t i = 0; i < choosing.counts[kind]; i++) {
            blocks[count] = choosing.blocks[kind][i];
            mark_unlike(reading, (enum block_kind)kind, &blocks[count]);
            const uint64_t start_ms = find_start(report, reading->wave.first_ms, direct,
                                                 (enum block_kind)kind, blocks[count].value);
            judge(report, (enum block_kind)kind, start_ms, &blocks[count++]);
        }
    }
    return (struct wave_blocks){{blocks, count}, {more, more_count}, choosing.has_more_telling};
}
