/*
 * From a stored case and its wave to its campaign.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "case_campaign.h"

#include "base/number.h"
#include "base/text.h"
#include "merge/message_inherit.h"
#include "protocol/observable_table.h"
#include "protocol/record_judgement.h"
#include "protocol/search_terms.h"
#include "reports/affected_links.h"
#include "search/case_marks.h"
#include "wave_reading.h"

static bool is_host(struct slice type)
{
    return slice_is(type, "domain") || slice_is(type, "ip") || slice_is(type, "ipv6");
}

/* An older case does not say how it was made. Without any site, it is better read as a search. */
static bool is_of_search(const struct case_view *view, const struct rpc_wave *wave)
{
    const struct case_observable *all = view->observables.items;
    bool has_site = false;
    for (size_t i = 0; i < view->observables.count; i++) {
        has_site |= is_host(all[i].observable.type) || slice_is(all[i].observable.type, "url");
    }
    return wave->sequence != 0 ? wave->is_of_search : !has_site;
}

static union list_of_case_observable list_telling(const struct case_view *view,
                                                  const struct rpc_wave *wave, bool takes_all,
                                                  struct arena *arena)
{
    const struct case_observable *all = view->observables.items;
    struct case_observable *kept =
        arena_alloc(arena, view->observables.count + wave->sites.count, sizeof *kept);
    size_t count = 0;
    for (size_t i = 0; i < view->observables.count; i++) {
        const struct slice type = all[i].observable.type;
        const bool is_chosen = takes_all || all[i].at_ms > view->created_ms;
        if (slice_is(type, "url") || (is_chosen && (is_host(type) || slice_is(type, "email")))) {
            kept[count++] = all[i];
        }
    }
    for (size_t i = 0; i < wave->sites.count; i++) {
        const struct slice site = wave->sites.items[i];
        const char *type = observable_type_of_value(site);
        if (type != NULL) {
            kept[count++] = (struct case_observable){.observable = {slice_of(type), site}};
        }
    }
    return (union list_of_case_observable){.items = kept, .count = count};
}

/* The search words for the classes that a judgement replaces, and for what it adds. */
static const char *const lost_words[] = {"clean",   "graymail", "spam",    "stopped",
                                         "unclear", "rejected", "refused", NULL};
static const char *const gained_words[] = {"threat", "phishing", NULL};
static const char *const judged_words[] = {JUDGEMENT_TERM, NULL};

/* A class may follow a direction, as in "incoming spam". */
static bool has_word(const struct search_term *term, enum record_key_kind kind,
                     const char *const *words)
{
    bool found = false;
    for (; *words != NULL; words++) {
        for (size_t i = 0; i < term->count; i++) {
            found |=
                term->choices[i].kind == kind && slice_ends_caseless(term->choices[i].text, *words);
        }
    }
    return found;
}

static bool excludes_judged(const struct search_term *term)
{
    return term->excludes && (has_word(term, RECORD_KEY_VERDICT, judged_words) ||
                              has_word(term, RECORD_KEY_VERDICT, gained_words) ||
                              has_word(term, RECORD_KEY_CLASS, gained_words));
}

static bool asks_for_lost_class(const struct search_term *term)
{
    return !term->excludes && has_word(term, RECORD_KEY_CLASS, lost_words) &&
           !has_word(term, RECORD_KEY_VERDICT, judged_words);
}

static void print_time(struct buffer *out, const char *key, struct slice time)
{
    if (time.size > 0) {
        search_value_print(out, slice_of(key), time);
        buffer_append(out, " ", 1);
    }
}

struct slice case_campaign_widen_search(struct slice search, struct arena *arena)
{
    struct search_terms terms = {0};
    struct buffer text = {0};
    size_t kept_count = 0;
    bool is_changed = false;
    if (failed(search_terms_parse(search, arena, &terms))) {
        return search;
    }
    print_time(&text, "since", terms.since);
    print_time(&text, "until", terms.until);
    for (size_t i = 0; i < terms.count; i++) {
        const struct search_term *term = &terms.items[i];
        const bool drops = excludes_judged(term);
        const bool widens = asks_for_lost_class(term);
        is_changed |= drops || widens;
        if (!drops) {
            buffer_print(&text, "%s%.*s%s", kept_count++ > 0 ? " " : "", SLICE_ARG(term->typed),
                         widens ? " or verdict:" JUDGEMENT_TERM : "");
        }
    }
    if (is_changed && kept_count > 0) {
        search = arena_copy(arena, buffer_slice(&text));
    }
    buffer_release(&text);
    return search;
}

void case_campaign_init(struct case_campaign *campaign, const struct case_view *view,
                        const struct rpc_wave *wave, struct arena *arena)
{
    struct slice *searches = arena_alloc(arena, 1 + wave->more_searches.count, sizeof *searches);
    searches[0] = case_campaign_widen_search(wave->search, arena);
    for (size_t i = 0; i < wave->more_searches.count; i++) {
        searches[1 + i] = case_campaign_widen_search(wave->more_searches.items[i], arena);
    }
    const bool has_start = wave->since_ms != 0 && wave->since_ms <= wave->first_ms;
    *campaign = (struct case_campaign){
        .searches = {.items = searches, .count = 1 + wave->more_searches.count},
        .since_ms = has_start ? wave->since_ms : number_minus(wave->first_ms, AFFECTED_LEAD_MS),
        .first_ms = wave->first_ms,
        .sequence = wave->sequence,
        .is_of_search = is_of_search(view, wave),
        .harmless = wave->harmless};
    campaign->telling = list_telling(view, wave, !campaign->is_of_search, arena);
}

bool case_campaign_of(const struct case_view *view, struct slice wave, struct arena *arena,
                      struct case_campaign *out)
{
    struct rpc_wave decoded;
    if (wave.size == 0 ||
        failed(codec_decode(&rpc_wave_codec, CODEC_TAGS, wave, arena, &decoded)) ||
        (decoded.harmless.count > 0 && decoded.harmful.count == 0)) {
        return false;
    }
    case_campaign_init(out, view, &decoded, arena);
    return true;
}

bool case_campaign_has_released(const struct case_campaign *campaign,
                                const struct message_record *message)
{
    const uint64_t mids[] = {message->mid, message_original(message)};
    struct arena arena = {0};
    bool found = false;
    for (size_t i = 0; i < 2 && campaign->harmless.count > 0; i++) {
        found |= wave_set_has(campaign->harmless,
                              case_marks_key(&arena, message->serial, mids[i], message->sender));
    }
    arena_release(&arena);
    return found;
}
