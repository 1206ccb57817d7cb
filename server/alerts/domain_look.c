/*
 * From the domains of a message to notes on partners and resemblances.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "domain_look.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/crc32c.h"
#include "merge/public_suffix.h"
#include "protocol/delivery.h"
#include "protocol/header_address.h"
#include "protocol/record_email.h"
#include "protocol/record_making.h"
#include "search/message_finder.h"
#include "store/domain_list.h"
#include "store/find_applied.h"

#define PLAIN_HOST_COUNT (1U << 16U)
#define HOSTS_MAX MESSAGE_OUTCOMES_MAX
#define REVIEW_MS 250U

/* Domains that are remembered, with about 100 bytes each. Beyond that, each review reads the mail. */
#define SEEN_MAX 200000U
#define SEEN_SLOT_COUNT (1U << 18U)

/* The own domains are learnt at each look until so much mail has told of them, and then after this pause. */
#define OWN_SAMPLE_MIN 500U
#define OWN_PAUSE_MS (10 * MINUTE_MS)

_Static_assert(SEEN_MAX < SEEN_SLOT_COUNT, "a search of the slots ends");
_Static_assert(STORE_DOMAIN_NOTES_MAX > 2 * HOSTS_MAX, "a look has space for a message");

/* ---- What is kept ---- */

bool domain_look_has_news(const struct domain_look *look)
{
    const struct alerts_raise *notes = &look->notes;
    return notes->partners.count + notes->matches.count + notes->review_ms + notes->reviewed > 0;
}

bool domain_look_has_space(const struct domain_look *look)
{
    return number_max(look->notes.partners.count, look->notes.matches.count) +
               2 * (size_t)HOSTS_MAX <=
           STORE_DOMAIN_NOTES_MAX;
}

void domain_look_release(struct domain_look *look)
{
    free(look->seen_slots);
    buffer_release(&look->seen);
    domain_index_release(&look->changed);
    domain_index_release(&look->index);
    arena_release(&look->own_arena);
    free(look->plain_hosts);
    *look = (struct domain_look){0};
}

struct status domain_look_begin(struct domain_look *look, struct store *store, uint64_t term,
                                const struct alert_counters *counters, struct arena *arena)
{
    struct slice set = {0};
    const bool is_first = look->term != term && counters->mark == 0 && counters->reviews == 0;
    if (look->term != term || look->reviews != counters->reviews || domain_look_has_news(look) ||
        failed(look->status)) {
        domain_look_release(look);
    }
    look->seen_from_ms = is_first ? 1 : look->seen_from_ms;
    look->store = store;
    look->arena = arena;
    look->counters = *counters;
    look->term = term;
    look->reviews = counters->reviews;
    look->now_ms = clock_now_ms();
    look->listing = NULL;
    look->notes.partners.items =
        arena_reserve(arena, STORE_DOMAIN_NOTES_MAX, sizeof(struct partner_view));
    look->notes.matches.items =
        arena_reserve(arena, STORE_DOMAIN_NOTES_MAX, sizeof(struct resemblance));
    const struct status status = store_own_domains(store, arena, &set);
    if (failed(status) ||
        (crc32c(0, set) == look->set_own_hash && clock_monotonic_ms() < look->learn_at_ms)) {
        return status;
    }
    look->set_own_hash = crc32c(0, set);
    return domain_listing_begin(store, arena, &look->listing);
}

static void read_partners(struct domain_look *look)
{
    union list_of_partner_view all = {0};
    look->status = store_flushed_partners(look->store, look->arena, &all);
    for (size_t i = 0; i < all.count; i++) {
        domain_index_add(&look->index, all.items[i].domain)->written_ms = all.items[i].written_ms;
    }
    look->plain_hosts = alloc_zeroed(PLAIN_HOST_COUNT, sizeof *look->plain_hosts);
    look->seen_slots = alloc_zeroed(SEEN_SLOT_COUNT, sizeof *look->seen_slots);
    look->salt = look->seen_salt = look->now_ms;
    /* An earlier leader may have compared mail of any time. */
    look->newest_ms = look->counters.mark > 0 ? look->now_ms : 0;
    look->is_read = true;
}

static struct slice add_own(struct domain_look *look, struct slice domain)
{
    if (look->seen.size > 0 && domain_index_find(&look->index, domain) == NULL) {
        (void)domain_index_add(&look->changed, domain);
    }
    return domain_index_add(&look->index, domain)->domain;
}

static void learn_own(struct domain_look *look)
{
    struct rpc_own_domains own = {0};
    look->status = domain_listing_learn(look->listing, &own);
    arena_release(&look->own_arena);
    look->own.items = arena_alloc(&look->own_arena, 2 * own.domains.count, sizeof(struct slice));
    look->own.count = 0;
    for (size_t i = 0; i < own.domains.count; i++) {
        const struct slice name = own.domains.items[i].domain;
        const struct slice site = public_suffix_site(name);
        look->own.items[look->own.count++] = add_own(look, site);
        /* A fraudster can register us-alder.com for us.alder.com. */
        if (slice_equal(slice_after_first(name, '.'), site)) {
            look->own.items[look->own.count++] = add_own(look, name);
        }
    }
    look->salt++;
    look->learn_at_ms = own.sampled < OWN_SAMPLE_MIN ? 0 : clock_monotonic_ms() + OWN_PAUSE_MS;
}

void domain_look_prepare(struct domain_look *look)
{
    if (!look->is_read) {
        read_partners(look);
    }
    if (!failed(look->status) && look->listing != NULL) {
        learn_own(look);
    }
}

/* ---- One domain ---- */

static bool is_own(const struct domain_look *look, struct slice site)
{
    return slices_have(look->own.items, look->own.count, site);
}

static struct resemblance *find_note(const struct domain_look *look, struct slice domain)
{
    for (size_t i = 0; i < look->notes.matches.count; i++) {
        if (slice_equal(look->notes.matches.items[i].domain, domain)) {
            return &look->notes.matches.items[i];
        }
    }
    return NULL;
}

/* The domain's row as it will be with the notes of this look. False if it has none. */
static bool read_row(struct domain_look *look, struct slice domain, struct arena *scratch,
                     struct lookalike_view *out)
{
    const struct resemblance *note = find_note(look, domain);
    *out = (struct lookalike_view){0};
    if (!failed(look->status)) {
        look->status = store_flushed_lookalike(look->store, scratch, domain, out);
    }
    if (note != NULL && out->match.domain.size == 0) {
        out->match = *note;
    } else if (note != NULL) {
        (void)resemblance_add(&out->match, *note);
    }
    return out->match.domain.size > 0;
}

struct comparison {
    struct domain_look *look;
    struct arena *scratch;
    struct lookalike_name name;
    /* The best match's `imitated` is empty until something resembles the name. */
    struct resemblance best;
};

/* An imitation comes first, then a strong match, then the domain that is protected longest. */
static bool is_better(const struct resemblance *one, const struct resemblance *other)
{
    const int orders[] = {
        other->imitated.size == 0, resemblance_is_imitation(one) - resemblance_is_imitation(other),
        one->is_strong - other->is_strong, number_compare(other->protected_ms, one->protected_ms),
        slice_compare(other->imitated, one->imitated)};
    size_t at = 0;
    while (at + 1 < COUNT(orders) && orders[at] == 0) {
        at++;
    }
    return orders[at] > 0;
}

static void compare_entry(void *context, const struct partner_view *entry)
{
    struct comparison *comparison = context;
    struct lookalike_name real;
    struct lookalike_view row;
    if (slice_equal(entry->domain, comparison->best.domain) ||
        !domain_index_read_name(entry->domain, &real)) {
        return;
    }
    const struct lookalike_match match = lookalike_compare(&comparison->name, &real);
    if (match.how == NULL) {
        return;
    }
    struct resemblance found = comparison->best;
    found.imitated = entry->domain;
    found.how = slice_of(match.how);
    found.is_strong = match.is_strong;
    found.protected_ms = UINT64_MAX;
    if (is_own(comparison->look, entry->domain)) {
        found.is_strong = true;
        found.protected_ms = 0;
    } else if (entry->written_ms != UINT64_MAX &&
               !(read_row(comparison->look, entry->domain, comparison->scratch, &row) &&
                 lookalike_is_flagged(&row))) {
        found.protected_ms = entry->written_ms + PARTNER_AGE_MS;
    }
    if (is_better(&found, &comparison->best)) {
        comparison->best = found;
    }
}

/* Mail needs a note if it changes the row, or needs a mark. */
static void note_match(struct domain_look *look, struct resemblance match, uint64_t at_ms,
                       struct arena *scratch)
{
    struct lookalike_view row;
    struct resemblance *note = find_note(look, match.domain);
    if (read_row(look, match.domain, scratch, &row)
            ? !resemblance_add(&row.match, match) && !lookalike_marks(&row, at_ms)
            : !resemblance_is_imitation(&match) || at_ms == LOOKALIKE_UNDATED_MS) {
        return;
    }
    if (note != NULL) {
        match.domain = note->domain;
        (void)resemblance_add(note, match);
    } else {
        match.domain = arena_copy(look->arena, match.domain);
        look->notes.matches.items[look->notes.matches.count++] = match;
    }
}

static size_t count_seen(const struct domain_look *look)
{
    return look->seen.size / sizeof(struct slice);
}

static void remember(struct domain_look *look, struct slice domain)
{
    const struct slice *seen = (const void *)look->seen.data;
    size_t at = store_hash(look->seen_salt, domain) % SEEN_SLOT_COUNT;
    while (look->seen_slots[at] != 0 && !slice_equal(seen[look->seen_slots[at] - 1], domain)) {
        at = (at + 1) % SEEN_SLOT_COUNT;
    }
    if (look->seen_slots[at] == 0 && count_seen(look) < SEEN_MAX) {
        const struct slice kept = arena_copy(&look->index.arena, domain);
        buffer_append(&look->seen, &kept, sizeof kept);
        look->seen_slots[at] = (uint32_t)count_seen(look);
    }
}

/* Returns whether the domain resembles any other. */
static bool compare_domain(struct domain_look *look, struct slice domain, struct slice ending,
                           uint64_t at_ms, struct arena *scratch)
{
    const struct partner_view *known = domain_index_find(&look->index, domain);
    struct comparison comparison = {
        look, scratch,
        .best = {.domain = domain,
                 .first_ms = known != NULL ? number_min(at_ms, known->written_ms) : at_ms}};
    if (!lookalike_name_read(domain, ending, &comparison.name)) {
        return false;
    }
    remember(look, domain);
    domain_index_search(&look->index, &comparison.name, &comparison, compare_entry);
    if (comparison.best.imitated.size == 0 || lookalike_name_is_exempt(&comparison.name)) {
        return false;
    }
    note_match(look, comparison.best, at_ms, scratch);
    return true;
}

static void note_partner(struct domain_look *look, struct slice site, uint64_t at_ms)
{
    union list_of_partner_view *notes = &look->notes.partners;
    const struct partner_view *known = domain_index_find(&look->index, site);
    if (known != NULL ? known->written_ms <= at_ms
                      : look->counters.partners + notes->count >= STORE_PARTNERS_MAX) {
        return;
    }
    struct partner_view *entry = domain_index_add(&look->index, site);
    size_t at = 0;
    entry->written_ms = at_ms;
    look->salt += known == NULL;
    while (at < notes->count && notes->items[at].domain.data != entry->domain.data) {
        at++;
    }
    notes->count += at == notes->count;
    notes->items[at] = *entry;
    const uint64_t protected_ms = at_ms + PARTNER_AGE_MS;
    if (protected_ms > look->newest_ms) {
        return;
    }
    (void)domain_index_add(&look->changed, site);
    if (look->notes.review_ms == 0 || protected_ms < look->notes.review_ms) {
        look->notes.review_ms = protected_ms;
        look->reviews = look->counters.reviews + 1;
    }
}

/* ---- One message ---- */

static void note_host(struct domain_look *look, struct slice host, uint64_t at_ms, bool is_written,
                      struct arena *scratch)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    const uint64_t hash = store_hash(look->salt, host);
    uint64_t *plain = &look->plain_hosts[hash % PLAIN_HOST_COUNT];
    if ((*plain == hash && !is_written) ||
        !record_key_normalise(RECORD_KEY_DOMAIN, host, buffer, &host)) {
        return;
    }
    const struct slice site = public_suffix_site(host);
    const struct slice ending = slice_after_first(site, '.');
    bool is_split = false;
    if (is_own(look, site)) {
        *plain = hash;
        return;
    }
    if (*plain != hash) {
        /* The owner of der.com can write as al.der.com. */
        if (site.size < host.size) {
            const char *dot = memrchr(buffer, '.', host.size - site.size - 1);
            const struct slice wider =
                slice_between(dot != NULL ? dot + 1 : buffer, buffer + host.size);
            is_split = compare_domain(look, wider, ending, at_ms, scratch);
        }
        if (!compare_domain(look, site, ending, at_ms, scratch) && !is_split) {
            *plain = hash;
        }
    }
    if (is_written && !is_split) {
        note_partner(look, site, at_ms);
    }
}

union domain_hosts domain_look_hosts(const struct message_record *message, struct arena *arena)
{
    union domain_hosts hosts = {0};
    if (!slice_is(message->direction, "outgoing")) {
        struct slice rest = message->reply_to;
        hosts.items = arena_alloc(arena, 3 + rest.size, sizeof *hosts.items);
        hosts.items[hosts.count++].name = record_address_domain(message->sender);
        hosts.items[hosts.count++].name = record_address_domain(header_address(message->from));
        hosts.items[hosts.count++].name = record_logged_from_domain(message);
        while (rest.size > 0) {
            const struct slice member = header_address(header_take_member(&rest));
            const struct slice host =
                slice_has(message->reply_to, "@") ? record_address_domain(member) : member;
            hosts.items[hosts.count].name = host;
            hosts.count += host.size > 0;
        }
        return hosts;
    }
    /* Nobody has written a bounce or an automatic reply. */
    if (message->sender.size == 0 || record_is_generated(message)) {
        return hosts;
    }
    const union delivery_list all = record_deliveries(message, 0, arena);
    hosts.items = arena_alloc(arena, all.count, sizeof *hosts.items);
    for (size_t i = 0; i < all.count; i++) {
        const struct delivery *one = &all.items[i];
        if (one->state != DELIVERY_CONTINUED && one->state != DELIVERY_HANDED_ON) {
            hosts.items[hosts.count++] = (struct domain_host){
                record_address_domain(one->outcome.recipient), !delivery_has_arrived(one)};
        }
    }
    return hosts;
}

void domain_look_note(struct domain_look *look, const struct message_record *message,
                      struct arena *scratch)
{
    const uint64_t at_ms = message_arrival_ms(message);
    if (failed(look->status) || message->mid == 0) {
        return;
    }
    const union domain_hosts hosts = domain_look_hosts(message, scratch);
    for (size_t i = 0; i < hosts.count && i < HOSTS_MAX; i++) {
        const struct domain_host *host = &hosts.items[i];
        if (host->name.size > 0) {
            note_host(look, host->name, host->is_unreached ? LOOKALIKE_UNDATED_MS : at_ms,
                      !host->is_unreached && slice_is(message->direction, "outgoing"), scratch);
        }
    }
    look->newest_ms = number_max(look->newest_ms, number_min(at_ms, look->now_ms));
}

/* ---- The review ---- */

struct review {
    struct domain_look *look;
    struct message_finder finder;
};

static struct status review_message(void *context, const struct message_story *story)
{
    struct review *review = context;
    struct arena scratch = {0};
    review->finder.is_full = !domain_look_has_space(review->look);
    if (!review->finder.is_full) {
        domain_look_note(review->look, &story->whole, &scratch);
    }
    arena_release(&scratch);
    return review->look->status;
}

struct suspect {
    struct slice domain;
    struct lookalike_name name;
    bool resembles;
};

static void compare_changed(void *context, const struct partner_view *entry)
{
    struct suspect *suspect = context;
    struct lookalike_name real;
    suspect->resembles |= !slice_equal(entry->domain, suspect->domain) &&
                          domain_index_read_name(entry->domain, &real) &&
                          lookalike_compare(&suspect->name, &real).how != NULL;
}

/* False if the review that is asked for can find nothing. */
static bool needs_mail(const struct domain_look *look)
{
    const struct slice *seen = (const void *)look->seen.data;
    bool needs = look->seen_from_ms == 0 || look->seen_from_ms > look->counters.review_ms ||
                 count_seen(look) == SEEN_MAX;
    for (size_t i = 0; !needs && i < count_seen(look); i++) {
        struct suspect suspect = {.domain = seen[i]};
        if (domain_index_read_name(suspect.domain, &suspect.name)) {
            domain_index_search(&look->changed, &suspect.name, &suspect, compare_changed);
        }
        needs = suspect.resembles && !lookalike_name_is_exempt(&suspect.name);
    }
    return needs;
}

/* False if no mail is to be read now. A look that asks for a further review leaves both to the next look. */
static bool begin_review(struct domain_look *look)
{
    if (look->notes.review_ms != 0) {
        return false;
    }
    const bool reads = needs_mail(look);
    domain_index_release(&look->changed);
    if (reads) {
        look->review = look->counters;
    } else {
        look->notes.reviewed = look->counters.reviews;
    }
    return reads;
}

void domain_look_review(struct domain_look *look)
{
    if (failed(look->status) || look->counters.review_ms == 0 ||
        (look->review.reviews == 0 && !begin_review(look))) {
        return;
    }
    const struct rpc_search search = {.key = slice_of(SEARCH_KEY_QUERY),
                                      .value = slice_of("class:" RECORD_CLASS_MAIL),
                                      .since_ms = look->review.review_ms};
    struct search_plan plan;
    struct review review = {look,
                            {.store = look->store,
                             .plan = &plan,
                             .position = look->position,
                             .end_at_ms = clock_monotonic_ms() + REVIEW_MS,
                             .context = &review,
                             .visit = review_message}};
    bool is_complete = false;
    look->status = search_plan_of(&search, look->arena, &plan);
    if (!failed(look->status)) {
        look->status = message_finder_run(&review.finder, &is_complete);
    }
    look->position = review.finder.position;
    if (is_complete && !review.finder.is_full) {
        look->notes.reviewed = look->review.reviews;
        look->review.reviews = 0;
        if (look->seen_from_ms == 0 || look->review.review_ms < look->seen_from_ms) {
            look->seen_from_ms = look->review.review_ms;
        }
        look->position = (struct record_position){0};
    }
}
