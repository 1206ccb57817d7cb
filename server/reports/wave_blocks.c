/*
 * Candidates for the block list.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "wave_blocks.h"

#include "affected_links.h"
#include "base/clock.h"
#include "search_count.h"

/* So that a wave with many senders leaves room for its links. */
#define OF_KIND_MAX 10
#define COUNT_READING_MS 300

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
};

/* A domain includes those below it, as in a search. */
static bool is_below(struct slice name, struct slice domain)
{
    const char *end = (const char *)name.data + name.size;
    return name.size > domain.size && *(end - domain.size - 1) == '.' &&
           memcmp(end - domain.size, domain.data, domain.size) == 0;
}

static bool is_named(const struct choosing *choosing, enum block_kind kind, struct slice text)
{
    const struct observable *all = choosing->observables.items;
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    if (!record_key_normalise(kinds[kind].form, text, buffer, &text)) {
        return false;
    }
    for (size_t i = 0; i < choosing->observables.count; i++) {
        if (slice_equal(all[i].type, slice_of(kinds[kind].type)) &&
            (slice_equal(all[i].value, text) ||
             (kind == BLOCK_DOMAIN && is_below(text, all[i].value)))) {
            return true;
        }
    }
    return false;
}

/* NULL if the text is not of that kind, or there are too many. */
static struct rpc_wave_block *find_or_add(struct choosing *choosing, enum block_kind kind,
                                          struct slice text)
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
    if (choosing->counts[kind] == OF_KIND_MAX) {
        return NULL;
    }
    struct rpc_wave_block *block = &blocks[choosing->counts[kind]++];
    block->type = slice_of(kinds[kind].type);
    block->value = arena_copy(&choosing->report->arena, text);
    if (block->value.data == NULL) {
        choosing->report->status = fail(STATUS_NO_MEMORY, "read a wave");
    }
    return block;
}

static void count_message(struct choosing *choosing, enum block_kind kind, struct slice text,
                          bool tells)
{
    struct rpc_wave_block *block = find_or_add(choosing, kind, text);
    if (block != NULL) {
        block->messages++;
        block->suggested |= tells;
    }
}

static void add_member(struct choosing *choosing, const struct wave_member *member)
{
    const struct slice sender = member->message.sender;
    const char *at = sender.size > 0 ? memrchr(sender.data, '@', sender.size) : NULL;
    const bool is_sender_named = is_named(choosing, BLOCK_SENDER, sender);
    const bool is_from_named = is_named(choosing, BLOCK_SENDER, member->from);
    if (at != NULL) {
        const struct slice domain = {at + 1,
                                     sender.size - (size_t)(at + 1 - (const char *)sender.data)};
        count_message(choosing, BLOCK_SENDER, sender, is_sender_named || is_from_named);
        count_message(choosing, BLOCK_DOMAIN, domain, is_named(choosing, BLOCK_DOMAIN, domain));
    }
    /* Few gateways have the dictionary for From headers, so that is never suggested. */
    if (is_from_named && !is_sender_named) {
        count_message(choosing, BLOCK_FROM, member->from, false);
    }
    for (size_t i = 0; i < member->links.count; i++) {
        const struct slice link = ((const struct slice *)member->links.items)[i];
        if (is_named(choosing, BLOCK_LINK, link) ||
            is_named(choosing, BLOCK_DOMAIN, record_url_host(link))) {
            count_message(choosing, BLOCK_LINK, link, true);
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
        report->status = search_plan_branch(&plan, &arena);
        if (!failed(report->status)) {
            count = search_count(report, &plan, COUNT_READING_MS);
        }
    }
    arena_release(&arena);
    return count.is_exact ? count.count : UINT64_MAX;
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
    block->suggested = block->suggested && block->earlier == 0 && host == FAMILIARITY_NEW;
}

static void add_named_links(struct choosing *choosing)
{
    const struct observable *all = choosing->observables.items;
    for (size_t i = 0; i < choosing->observables.count; i++) {
        struct rpc_wave_block *block = slice_equal(all[i].type, slice_of("url"))
                                           ? find_or_add(choosing, BLOCK_LINK, all[i].value)
                                           : NULL;
        if (block != NULL) {
            block->suggested = true;
        }
    }
}

struct codec_list wave_blocks(struct report *report, const struct wave_reading *reading,
                              struct codec_list observables)
{
    struct choosing choosing = {.report = report, .observables = observables};
    struct rpc_wave_block *blocks = arena_alloc(&report->arena, WAVE_BLOCKS_MAX, sizeof *blocks);
    size_t count = 0;
    _Static_assert(BLOCK_KIND_COUNT * OF_KIND_MAX <= WAVE_BLOCKS_MAX, "a plan has all");
    if (blocks == NULL) {
        report->status = fail(STATUS_NO_MEMORY, "read a wave");
        return (struct codec_list){0};
    }
    /* A gateway need not log links, so these come whether a message has them or not. */
    add_named_links(&choosing);
    for (size_t i = 0; i < reading->member_count; i++) {
        add_member(&choosing, &reading->members[i]);
    }
    for (size_t kind = 0; kind < BLOCK_KIND_COUNT; kind++) {
        for (size_t i = 0; i < choosing.counts[kind]; i++) {
            blocks[count] = choosing.blocks[kind][i];
            judge(report, (enum block_kind)kind, reading->wave.first_ms, &blocks[count++]);
        }
    }
    return (struct codec_list){blocks, count};
}
