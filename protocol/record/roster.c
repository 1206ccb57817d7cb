/*
 * Reading, joining and writing rosters.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/roster.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/number.h"
#include "protocol/record_action.h"
#include "protocol/record_outcome.h"
#include "protocol/record_result.h"
#include "record_derived.h"

/* Of two accounts of a recipient, the later row holds. A CEF line says "delivered" of all alike, so a
 * bounce outweighs that. The letters are stored. */
static const struct {
    char letter;
    enum message_disposition disposition;
} states[] = {
    {'?', MESSAGE_PENDING}, {'q', MESSAGE_QUARANTINED}, {'s', MESSAGE_SPLIT},
    {'a', MESSAGE_ABORTED}, {'x', MESSAGE_DROPPED},     {'d', MESSAGE_DELIVERED},
    {'b', MESSAGE_BOUNCED},
};
#define STATE_COUNT COUNT(states)
#define STATE_FIRST_FINAL 2U

/* Bytes of two rosters that are compared at once. */
#define BLOCK_SIZE 256U

struct entry {
    uint64_t rid;
    struct slice address;
    size_t state;
    /* An outcome of the record stands for it. */
    bool is_listed;
};

struct entries {
    struct entry *items;
    size_t count;
};

/* The roster keeps what the logs say, so a presumed outcome is a hold. */
static size_t state_of(const struct message_outcome *outcome)
{
    const struct slice disposition = message_outcome_is_presumed(outcome)
                                         ? slice_of(message_disposition_name(MESSAGE_QUARANTINED))
                                         : outcome->disposition;
    size_t state = STATE_COUNT - 1;
    while (state > 0 && !message_disposition_is(disposition, states[state].disposition)) {
        state--;
    }
    return state;
}

/* With its "@"; empty if the address has none. */
static struct slice domain_of(struct slice address)
{
    const size_t size = record_mailbox_of(address).size;
    return size == address.size
               ? (struct slice){0}
               : (struct slice){(const char *)address.data + size, address.size - size};
}

/* STATE_COUNT if it stands for none. */
static size_t state_of_letter(char letter)
{
    size_t state = 0;
    while (state < STATE_COUNT && states[state].letter != letter) {
        state++;
    }
    return state;
}

/* ---- Reading ---- */

struct reader {
    struct slice rest;
    uint64_t next_rid;
    struct slice domain;
};

/* `*domain` gets what is left out of the address, without its "@". False at the end, and at a line
 * that is none. */
static bool read_line(struct reader *reader, struct entry *out, struct slice *domain)
{
    const char *at = reader->rest.data;
    const char *end = reader->rest.size == 0 ? NULL : memchr(at, '\n', reader->rest.size);
    if (end == NULL) {
        return false;
    }
    *out = (struct entry){.rid = *at >= '0' && *at <= '9' ? 0 : reader->next_rid};
    for (; *at >= '0' && *at <= '9' && out->rid <= RECORD_NUMBER_MAX; at++) {
        out->rid = out->rid * 10 + (uint64_t)(*at - '0');
    }
    out->state = state_of_letter(*at);
    if (out->state == STATE_COUNT || out->rid > RECORD_NUMBER_MAX ||
        out->rid + 1 < reader->next_rid) {
        return false;
    }
    out->address = (struct slice){.data = at + 1, .size = (size_t)(end - at - 1)};
    const struct slice own = domain_of(out->address);
    reader->domain =
        own.size > 1 ? (struct slice){(const char *)own.data + 1, own.size - 1} : reader->domain;
    *domain = own.size == 1 ? reader->domain : (struct slice){0};
    reader->next_rid = out->rid + 1;
    reader->rest = (struct slice){end + 1, reader->rest.size -
                                               (size_t)(end + 1 - (const char *)reader->rest.data)};
    return out->address.size + domain->size <= MESSAGE_ADDRESS_SIZE_MAX;
}

/* Of the lines within the limits. `*size` gets the bytes that they take. */
static size_t count_lines(struct slice text, size_t *size)
{
    struct reader reader = {.rest = text};
    struct entry entry;
    struct slice domain;
    size_t count = 0;
    size_t spelled = 0;
    *size = 0;
    while (count < ROSTER_COUNT_MAX && read_line(&reader, &entry, &domain)) {
        spelled += entry.address.size + domain.size;
        if (spelled > ROSTER_SPELLED_SIZE_MAX || text.size - reader.rest.size > ROSTER_SIZE_MAX) {
            break;
        }
        *size = text.size - reader.rest.size;
        count++;
    }
    return count;
}

bool roster_is_valid(struct slice text)
{
    size_t size;
    (void)count_lines(text, &size);
    return size == text.size;
}

/* Only a number may stand before the letter of a line. */
static bool is_at_letter(const char *text, size_t at)
{
    while (at > 0 && text[at - 1] >= '0' && text[at - 1] <= '9') {
        at--;
    }
    return at == 0 || text[at - 1] == '\n';
}

bool roster_follows(struct slice later, struct slice earlier)
{
    const char *now = later.data;
    const char *before = earlier.data;
    bool follows = later.size == earlier.size;
    for (size_t block = 0; follows && block < later.size; block += BLOCK_SIZE) {
        const size_t end = number_min(block + BLOCK_SIZE, later.size);
        const bool is_same = memcmp(now + block, before + block, end - block) == 0;
        for (size_t at = block; follows && !is_same && at < end; at++) {
            follows = now[at] == before[at] ||
                      (is_at_letter(now, at) && state_of_letter(now[at]) < STATE_COUNT &&
                       state_of_letter(now[at]) > state_of_letter(before[at]));
        }
    }
    return follows;
}

static struct slice complete(struct slice mailbox, struct slice domain, struct arena *arena)
{
    char *whole = arena_alloc(arena, mailbox.size + domain.size, 1);
    memcpy(mempcpy(whole, mailbox.data, mailbox.size), domain.data, domain.size);
    return (struct slice){.data = whole, .size = mailbox.size + domain.size};
}

/* Append `count` lines, of count_lines(). */
static void read_lines(struct slice text, size_t count, struct arena *arena, struct entries *out)
{
    struct reader reader = {.rest = text};
    struct entry entry;
    struct slice domain;
    for (size_t i = 0; i < count && read_line(&reader, &entry, &domain); i++) {
        if (domain.size > 0) {
            entry.address = complete(entry.address, domain, arena);
        }
        out->items[out->count++] = entry;
    }
}

/* ---- Joining and writing ---- */

static int compare_by_rid(const void *left, const void *right)
{
    const struct entry *l = left;
    const struct entry *r = right;
    return l->rid != r->rid ? (l->rid > r->rid) - (l->rid < r->rid)
                            : slice_compare(l->address, r->address);
}

static int compare_by_address(const void *left, const void *right)
{
    const struct entry *l = left;
    const struct entry *r = right;
    const int order = slice_compare_caseless(l->address, r->address);
    if (order != 0) {
        return order;
    }
    const int by_spelling = slice_compare(l->address, r->address);
    return by_spelling != 0 ? by_spelling : (l->state < r->state) - (l->state > r->state);
}

/* What is said of a number alone is said of the first address under it. */
static void join_numbers(struct entries *all)
{
    struct entry *items = all->items;
    size_t count = 0;
    qsort(items, all->count, sizeof *items, compare_by_rid);
    for (size_t i = 0; i < all->count; i++) {
        struct entry *last = count > 0 ? &items[count - 1] : NULL;
        if (last != NULL && last->rid == items[i].rid &&
            (last->address.size == 0 || slice_equal(last->address, items[i].address))) {
            last->address = items[i].address;
            last->state = items[i].state > last->state ? items[i].state : last->state;
        } else {
            items[count++] = items[i];
        }
    }
    all->count = count;
}

/* A release from the spam quarantine names its recipient by address alone, so it comes under number 0. */
static bool may_lack_number(uint64_t rid, size_t state)
{
    return rid == 0 && states[state].disposition == MESSAGE_SPLIT;
}

/* If `other` is the numbered entry of an entry without a number, give it that one's state. */
static bool hand_over(const struct entry *entry, struct entry *other)
{
    if (entry->address.size == 0 || !may_lack_number(entry->rid, entry->state) ||
        slice_compare_caseless(entry->address, other->address) != 0) {
        return false;
    }
    other->state = entry->state > other->state ? entry->state : other->state;
    return true;
}

/* Drop those whose address has a number, in any letter case. The entries are sorted by address. */
static void drop_unnumbered(struct entries *all)
{
    struct entry *items = all->items;
    size_t count = 0;
    for (size_t i = 0; i < all->count; i++) {
        if (!(count > 0 && hand_over(&items[i], &items[count - 1])) &&
            !(i + 1 < all->count && hand_over(&items[i], &items[i + 1]))) {
            items[count++] = items[i];
        }
    }
    all->count = count;
}

/* A CEF log has numbers of its own, so an address may have two, and then has one state under both.
 * Returns the number of different addresses. */
static size_t join_addresses(struct entries *all)
{
    struct entry *items = all->items;
    qsort(items, all->count, sizeof *items, compare_by_address);
    drop_unnumbered(all);
    const size_t count = all->count;
    size_t different = 0;
    for (size_t i = 0; i < count; i++) {
        if (i > 0 && items[i].address.size > 0 &&
            slice_equal(items[i].address, items[i - 1].address)) {
            items[i].state = items[i - 1].state;
        } else {
            different += items[i].address.size > 0;
        }
    }
    qsort(items, count, sizeof *items, compare_by_rid);
    return different;
}

/* One that a line cannot hold is no address, and is left out. */
static void add_outcomes(const union list_of_message_outcome *list, struct entries *out)
{
    const struct message_outcome *outcomes = list->items;
    for (size_t i = 0; i < list->count; i++) {
        const struct slice address = outcomes[i].recipient;
        const bool fits = address.size > 0 && address.size <= MESSAGE_ADDRESS_SIZE_MAX &&
                          domain_of(address).size != 1 &&
                          memchr(address.data, '\n', address.size) == NULL;
        if (!message_disposition_is(outcomes[i].disposition, MESSAGE_REJECTED)) {
            out->items[out->count++] = (struct entry){.rid = outcomes[i].rid,
                                                      .address = fits ? address : (struct slice){0},
                                                      .state = state_of(&outcomes[i])};
        }
    }
}

static struct slice write_lines(const struct entries *all, struct arena *arena)
{
    struct buffer text = {0};
    struct slice last_domain = {0};
    uint64_t next_rid = 0;
    for (size_t i = 0; i < all->count && text.size < ROSTER_SIZE_MAX; i++) {
        const struct entry *entry = &all->items[i];
        const struct slice domain = domain_of(entry->address);
        const size_t left_out =
            domain.size > 0 && slice_equal(domain, last_domain) ? domain.size - 1 : 0;
        if (entry->rid != next_rid) {
            buffer_print(&text, "%llu", (unsigned long long)entry->rid);
        }
        buffer_append(&text, &states[entry->state].letter, 1);
        buffer_append(&text, entry->address.data, entry->address.size - left_out);
        buffer_append(&text, "\n", 1);
        last_domain = domain.size > 0 ? domain : last_domain;
        next_rid = entry->rid + 1;
    }
    struct slice kept = buffer_slice(&text);
    (void)count_lines(buffer_slice(&text), &kept.size);
    kept = arena_copy(arena, kept);
    buffer_release(&text);
    return kept;
}

/* ---- Changes ---- */

struct slice roster_changes(struct slice later, struct slice earlier, struct arena *arena)
{
    if (!roster_follows(later, earlier)) {
        return (struct slice){0};
    }
    struct reader reader = {.rest = later};
    struct buffer changed = {0};
    struct entry entry;
    struct slice domain;
    while (read_line(&reader, &entry, &domain)) {
        const char *letter = (const char *)entry.address.data - 1;
        if (changed.size == 0 ||
            *letter != ((const char *)earlier.data)[letter - (const char *)later.data]) {
            entry.address =
                domain.size > 0 ? complete(entry.address, domain, arena) : entry.address;
            buffer_append(&changed, &entry, sizeof entry);
        }
    }
    const struct slice text =
        write_lines(&(struct entries){(void *)changed.data, changed.size / sizeof entry}, arena);
    buffer_release(&changed);
    return text;
}

/* Read on to the line of the recipient whom `wanted` has just read as `entry`. False if there is none. */
static bool seek_line(struct reader *reader, const struct reader *wanted, const struct entry *entry,
                      struct entry *out)
{
    struct slice domain;
    const bool has_domain = domain_of(entry->address).size > 0;
    while (read_line(reader, out, &domain) && out->rid <= entry->rid) {
        if (out->rid == entry->rid &&
            slice_equal(record_mailbox_of(out->address), record_mailbox_of(entry->address)) &&
            (domain_of(out->address).size > 0) == has_domain &&
            (!has_domain || slice_equal(reader->domain, wanted->domain))) {
            return true;
        }
    }
    return false;
}

bool roster_update(struct slice whole, struct slice changes, struct arena *arena, struct slice *out)
{
    struct reader reader = {.rest = whole};
    struct reader changed = {.rest = changes};
    struct entry entry;
    struct entry known;
    struct slice domain;
    char *copy = NULL;
    while (!slice_equal(whole, changes) && read_line(&changed, &entry, &domain)) {
        if (!seek_line(&reader, &changed, &entry, &known)) {
            return false;
        }
        if (entry.state > known.state) {
            copy = copy != NULL
                       ? copy
                       : memcpy(arena_reserve(arena, whole.size, 1), whole.data, whole.size);
            copy[(const char *)known.address.data - 1 - (const char *)whole.data] =
                states[entry.state].letter;
        }
    }
    *out = (struct slice){copy != NULL ? copy : whole.data, whole.size};
    return true;
}

/* ---- Outcomes ---- */

bool roster_outcome_is_late(const struct message_record *record,
                            const struct message_outcome *outcome)
{
    return message_disposition_is(outcome->disposition, MESSAGE_DELIVERED) &&
           roster_outcome_is_dated(outcome) &&
           !record_result_times_agree(record->start_ms, outcome->at_ms);
}

/* NULL if the roster has none for this outcome. */
static struct entry *find_entry(const struct entries *all, const struct message_outcome *outcome)
{
    size_t low = 0;
    for (size_t high = all->count; low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (all->items[middle].rid < outcome->rid) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    for (; low < all->count && all->items[low].rid == outcome->rid; low++) {
        const struct slice address = all->items[low].address;
        if (outcome->recipient.size == 0 || address.size == 0 ||
            slice_equal(address, outcome->recipient)) {
            return &all->items[low];
        }
    }
    return NULL;
}

static struct message_outcome outcome_of(const struct message_record *record,
                                         const struct entry *entry)
{
    return (struct message_outcome){
        .rid = entry->rid,
        .recipient = entry->address,
        .disposition = slice_of(message_disposition_name(states[entry->state].disposition)),
        .at_ms = entry->state >= STATE_FIRST_FINAL ? record->last_ms : record->start_ms};
}

/* False if another outcome stands for its recipient already. A recipient that was rejected by itself
 * has no number, so it needs the address to be taken for one of the roster. */
static bool update_outcome(const struct message_record *record, const struct entries *all,
                           struct message_outcome *outcome)
{
    struct entry *entry = find_entry(all, outcome);
    const bool is_rejected = message_disposition_is(outcome->disposition, MESSAGE_REJECTED);
    if (entry == NULL) {
        return !may_lack_number(outcome->rid, state_of(outcome));
    }
    if (is_rejected && !slice_equal(entry->address, outcome->recipient)) {
        return true;
    }
    if (entry->is_listed) {
        return false;
    }
    entry->is_listed = true;
    if (outcome->recipient.size == 0) {
        outcome->recipient = entry->address;
    }
    if (!is_rejected && entry->state >= STATE_FIRST_FINAL && entry->state > state_of(outcome)) {
        entry->address = outcome->recipient;
        *outcome = outcome_of(record, entry);
    }
    return true;
}

void roster_expand(struct message_record *record, struct arena *arena)
{
    if (record->roster.size == 0) {
        return;
    }
    size_t size;
    const size_t line_count = count_lines(record->roster, &size);
    const struct message_outcome *listed = record->outcomes.items;
    struct entries all = {.items = arena_alloc(arena, line_count, sizeof *all.items)};
    struct message_outcome *outcomes =
        arena_alloc(arena, record->outcomes.count + line_count, sizeof *outcomes);
    size_t count = 0;
    read_lines(record->roster, line_count, arena, &all);
    for (size_t i = 0; i < record->outcomes.count; i++) {
        outcomes[count] = listed[i];
        count += update_outcome(record, &all, &outcomes[count]);
    }
    for (size_t i = 0; i < all.count; i++) {
        if (!all.items[i].is_listed) {
            outcomes[count++] = outcome_of(record, &all.items[i]);
        }
    }
    record->outcomes = (union list_of_message_outcome){.items = outcomes, .count = count};
    message_record_settle(record);
}

/* Whether the entries, which are in the order of their numbers, say all that the outcomes do. */
static bool include_all(const struct entries *all, union list_of_message_outcome list)
{
    bool include = true;
    for (size_t i = 0; include && i < list.count; i++) {
        const struct message_outcome *outcome = &list.items[i];
        const struct entry *entry = find_entry(all, outcome);
        include = message_disposition_is(outcome->disposition, MESSAGE_REJECTED) ||
                  (entry != NULL && entry->state >= state_of(outcome) &&
                   (outcome->recipient.size == 0 || entry->address.size > 0));
    }
    return include;
}

void roster_fold(struct message_record *record, struct slice other,
                 const union list_of_message_outcome *more, struct arena *arena)
{
    const union list_of_message_outcome none = {0};
    size_t size;
    /* Two revisions mostly have the same lines. These need no sorting, unless an outcome adds to them. */
    const bool is_joined = other.size > 0 && other.size == record->roster.size &&
                           roster_update(record->roster, other, arena, &record->roster);
    other = is_joined ? (struct slice){0} : other;
    const size_t counts[] = {count_lines(record->roster, &size), count_lines(other, &size)};
    more = more != NULL ? more : &none;
    struct entries all = {
        .items = arena_alloc(arena, counts[0] + counts[1] + record->outcomes.count + more->count,
                             sizeof *all.items)};
    read_lines(record->roster, counts[0], arena, &all);
    read_lines(other, counts[1], arena, &all);
    if (!is_joined || more->count > 0 || !include_all(&all, record->outcomes)) {
        add_outcomes(&record->outcomes, &all);
        add_outcomes(more, &all);
        join_numbers(&all);
        record->recipient_count = number_max(join_addresses(&all), record->recipient_count);
        record->roster = write_lines(&all, arena);
    }
    roster_expand(record, arena);
    /* Its response is that of an outcome that is still listed. */
    (void)message_outcomes_cut(record);
    message_record_settle(record);
}
