/*
 * Comparing the messages of a wave with its model.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "wave_likeness.h"

#include <stdlib.h>

#include "affected_links.h"
#include "protocol/sender_tag.h"
#include "wave_author.h"
#include "wave_blocks.h"

enum trait { TRAIT_SENDER, TRAIT_SUBJECT, TRAIT_COUNT };

struct candidate {
    struct wave_member *member;
    struct slice traits[TRAIT_COUNT];
    bool is_named;
    /* It has the reported mail's serial number and MID. */
    bool is_reported;
    /* The messages with its sender, plus those with its subject. */
    size_t shared_count;
};

static bool asks_for_address(const struct search_terms *search, struct slice address)
{
    bool found = false;
    for (size_t i = 0; i < search->count; i++) {
        const struct search_term *term = &search->items[i];
        for (size_t choice = 0; !term->excludes && choice < term->count; choice++) {
            char buffer[RECORD_KEY_SIZE_MAX + 1];
            struct slice text = term->choices[choice].text;
            found |= record_key_normalise(RECORD_KEY_SENDER, text, buffer, &text) &&
                     slice_equal(text, address);
        }
    }
    return found;
}

/* A triage's search can have a familiar sender, and its observables a familiar Reply-To. So both must
 * name the address. */
static bool is_named(const struct search_terms *search, struct codec_list observables,
                     struct slice address)
{
    const struct observable *all = observables.items;
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    if (!record_key_normalise(RECORD_KEY_SENDER, address, buffer, &address)) {
        return false;
    }
    for (size_t i = 0; i < observables.count; i++) {
        if (slice_equal(all[i].type, slice_of("email")) && slice_equal(all[i].value, address)) {
            return asks_for_address(search, address);
        }
    }
    return false;
}

/* Mail without a tag may forge a sender whose real mail has one. So tags are ignored only if the
 * reported mail has one; without a reported mail, if no member has a named sender without one. */
static bool may_ignore_tags(const struct wave_reading *reading, const struct search_terms *search,
                            const struct rpc_triage_member *reported, struct codec_list observables)
{
    bool has_plain = false;
    if (reported != NULL) {
        return sender_is_tagged(reported->sender);
    }
    for (size_t i = 0; i < reading->member_count && !has_plain; i++) {
        const struct slice sender = reading->members[i].message.sender;
        has_plain = !reading->members[i].is_indirect && !sender_is_tagged(sender) &&
                    is_named(search, observables, sender);
    }
    return !has_plain;
}

/* If the reported mail has forged an address, mail with that address in its envelope may be real.
 * So it must have the reported mail's envelope sender, whatever its From header says.
 * That is NULL without a reported mail. */
static bool has_named_sender(const struct search_terms *search, struct codec_list observables,
                             const struct candidate *one, const struct slice *reported_sender)
{
    const struct slice logged = one->member->message.sender;
    const struct slice sender = one->traits[TRAIT_SENDER];
    const bool is_named_as_logged = is_named(search, observables, logged);
    if (!is_named_as_logged && !is_named(search, observables, sender_strip_batv(logged))) {
        return is_named(search, observables, one->member->from);
    }
    return reported_sender != NULL ? slice_equal(sender, *reported_sender)
                                   : is_named_as_logged || is_named(search, observables, sender);
}

/* The form in which senders are compared. */
static struct slice normalise_sender(struct report *report, struct slice sender, bool ignores_tags)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice key;
    if (!record_key_normalise(RECORD_KEY_SENDER, sender, buffer, &key)) {
        return sender;
    }
    key = arena_copy(&report->arena, key);
    return ignores_tags ? sender_strip_tag(key) : key;
}

/* Two messages without a subject do not share one. */
static bool shares(struct slice one, struct slice other)
{
    return one.size > 0 && slice_equal(one, other);
}

static bool resembles(const struct candidate *one, const struct candidate *model)
{
    return one == model || shares(one->traits[TRAIT_SENDER], model->traits[TRAIT_SENDER]) ||
           shares(one->traits[TRAIT_SUBJECT], model->traits[TRAIT_SUBJECT]);
}

static int compare_senders(const void *left, const void *right)
{
    return slice_compare(((const struct candidate *)left)->traits[TRAIT_SENDER],
                         ((const struct candidate *)right)->traits[TRAIT_SENDER]);
}

static int compare_subjects(const void *left, const void *right)
{
    return slice_compare(((const struct candidate *)left)->traits[TRAIT_SUBJECT],
                         ((const struct candidate *)right)->traits[TRAIT_SUBJECT]);
}

static void count_shared(struct candidate *all, size_t count, enum trait trait)
{
    qsort(all, count, sizeof *all, trait == TRAIT_SENDER ? compare_senders : compare_subjects);
    for (size_t begin = 0; begin < count;) {
        size_t end = begin + 1;
        while (end < count && shares(all[begin].traits[trait], all[end].traits[trait])) {
            end++;
        }
        for (size_t i = begin; i < end; i++) {
            all[i].shared_count += end - begin;
        }
        begin = end;
    }
}

static bool is_better(const struct candidate *one, const struct candidate *best)
{
    if (one->is_named != best->is_named) {
        return one->is_named;
    }
    return one->shared_count > best->shared_count;
}

/* The model of a wave without a reported mail. NULL if there is none. */
static const struct candidate *find_main_part(struct candidate *all, size_t count)
{
    const struct candidate *best = NULL;
    size_t like_count = 0;
    count_shared(all, count, TRAIT_SENDER);
    count_shared(all, count, TRAIT_SUBJECT);
    for (size_t i = 0; i < count; i++) {
        best = best == NULL || is_better(&all[i], best) ? &all[i] : best;
    }
    if (best == NULL || best->is_named) {
        return best;
    }
    for (size_t i = 0; i < count; i++) {
        like_count += resembles(&all[i], best);
    }
    return like_count > count / 2 ? best : NULL;
}

static bool asks_for_subject(const struct search_terms *search)
{
    bool found = false;
    for (size_t i = 0; i < search->count; i++) {
        const struct search_term *term = &search->items[i];
        for (size_t choice = 0; !term->excludes && choice < term->count; choice++) {
            found |= term->choices[choice].kind == RECORD_KEY_WORD;
        }
    }
    return found;
}

/* Whether the criterion names one of the member's links or files. */
static bool has_content(const struct wave_member *member, struct search_choice choice)
{
    const struct slice *files = member->files.items;
    const struct slice *links = member->links.items;
    char buffers[2][RECORD_KEY_SIZE_MAX + 1];
    struct observable named = {.type = slice_of(choice.kind == RECORD_KEY_URL ? "url" : "domain")};
    const bool is_link = wave_is_link_kind(choice.kind);
    bool found = false;
    if (!record_key_normalise(choice.kind, choice.text, buffers[0], &named.value)) {
        return false;
    }
    for (size_t i = 0; !found && i < member->files.count; i++) {
        found = slice_equal(files[i], named.value);
    }
    for (size_t i = 0; is_link && !found && i < member->links.count; i++) {
        const struct slice link = affected_link_target(links[i], buffers[1]);
        found = slice_equal(record_url_host(link), named.value) ||
                wave_link_is_named((struct codec_list){&named, 1}, link);
    }
    return found;
}

/* Whether it may be the reported mail itself. */
static bool equals(const struct candidate *one, const struct candidate *model)
{
    return slice_equal(one->traits[TRAIT_SENDER], model->traits[TRAIT_SENDER]) &&
           slice_equal(one->traits[TRAIT_SUBJECT], model->traits[TRAIT_SUBJECT]);
}

static bool has_same_links(const struct wave_member *one, const struct wave_member *other)
{
    bool is_same = one->links.count == other->links.count;
    for (size_t i = 0; i < one->links.count && is_same; i++) {
        is_same = slice_equal(((const struct slice *)one->links.items)[i],
                              ((const struct slice *)other->links.items)[i]);
    }
    return is_same;
}

static bool may_be_other_customer(const struct candidate *one, const struct candidate *reported)
{
    return slice_equal(record_address_domain(one->traits[TRAIT_SENDER]),
                       record_address_domain(reported->traits[TRAIT_SENDER])) &&
           !has_same_links(one->member, reported->member);
}

/* Where the logs show a link or file. */
enum presence { IN_NO_MAIL, IN_OTHER_MAIL, IN_REPORTED_MAIL };

static enum presence find_content(struct report *report, const struct candidate *all, size_t count,
                                  const struct candidate *model, struct search_choice choice)
{
    enum presence found = IN_NO_MAIL;
    for (size_t i = 0; i < count && found != IN_REPORTED_MAIL && report_goes_on(report); i++) {
        const enum presence here = equals(&all[i], model) ? IN_REPORTED_MAIL : IN_OTHER_MAIL;
        if (here != found && has_content(all[i].member, choice)) {
            found = here;
        }
    }
    return found;
}

/* Whether the criterion names the value, or the host of this link, or a domain above that. */
static bool covers(struct search_choice choice, struct slice value)
{
    struct observable named = {.type = slice_of("domain"), .value = choice.text};
    /* "@example.com" asks for the senders of a domain. */
    if (named.value.size > 0 && *(const char *)named.value.data == '@') {
        named.value = (struct slice){(const char *)named.value.data + 1, named.value.size - 1};
    }
    return slice_equal(named.value, value) ||
           (wave_is_link_kind(choice.kind) &&
            wave_link_is_named((struct codec_list){&named, 1}, value));
}

static bool asks_for_value(const struct search_terms *search, struct slice value)
{
    bool found = false;
    for (size_t i = 0; i < search->count; i++) {
        const struct search_term *term = &search->items[i];
        for (size_t choice = 0; !term->excludes && choice < term->count; choice++) {
            found |= covers(term->choices[choice], value);
        }
    }
    return found;
}

/* Whether the reported mail may have a telling link or file that the search lacks. */
static bool has_unsearched_content(struct report *report, const struct candidate *all, size_t count,
                                   const struct candidate *model, const struct search_terms *search,
                                   struct codec_list observables)
{
    const struct observable *told = observables.items;
    bool found = false;
    for (size_t i = 0; i < count && !found; i++) {
        found = all[i].member->is_crowded && equals(&all[i], model);
    }
    for (size_t i = 0; i < observables.count && !found; i++) {
        struct search_choice choice = {.text = told[i].value};
        /* Observables also name other members' clicked links. */
        found = !slice_equal(told[i].type, slice_of("email")) &&
                record_key_kind_parse(told[i].type, &choice.kind) &&
                !asks_for_value(search, choice.text) &&
                find_content(report, all, count, model, choice) != IN_OTHER_MAIL;
    }
    return found;
}

/* If the reported mail has this link or file, mark the messages without it. */
static enum presence require_content(struct report *report, const struct candidate *all,
                                     size_t count, const struct candidate *model,
                                     struct search_choice choice)
{
    const enum presence found = find_content(report, all, count, model, choice);
    for (size_t i = 0; i < count && found == IN_REPORTED_MAIL && report_goes_on(report); i++) {
        struct wave_member *member = all[i].member;
        member->is_unlike = member->is_unlike || !has_content(member, choice);
    }
    return found;
}

/* Mark the messages that lack a link or file which the search names and the reported mail has.
 * False if there is none, or the logs show one only in other mail. */
static bool mark_by_content(struct report *report, const struct candidate *all, size_t count,
                            const struct candidate *model, const struct search_terms *search)
{
    bool has_bait = false;
    bool has_unlogged = false;
    for (size_t i = 0; i < search->count; i++) {
        const struct search_term *term = &search->items[i];
        for (size_t choice = 0; !term->excludes && choice < term->count; choice++) {
            const enum presence found =
                require_content(report, all, count, model, term->choices[choice]);
            has_bait |= found == IN_REPORTED_MAIL;
            has_unlogged |= found == IN_OTHER_MAIL;
        }
    }
    return has_bait && !has_unlogged;
}

struct evidence {
    const struct candidate *reported;
    bool is_bait_known;
    /* The search asks for the subject's words, so the sender is a familiar one. */
    bool is_by_subject;
};

static bool is_of_sender(const struct candidate *one, const struct evidence *evidence)
{
    return one->is_named && !evidence->is_by_subject && one->member->other_header.size == 0 &&
           shares(one->traits[TRAIT_SENDER], evidence->reported->traits[TRAIT_SENDER]);
}

/* After mark_by_content(). */
static bool is_like(const struct candidate *one, const struct evidence *evidence)
{
    const struct candidate *reported = evidence->reported;
    const bool has_known_content = !one->member->is_unlike;
    const bool has_bait = has_known_content && evidence->is_bait_known;
    const bool has_subject = equals(one, reported) ||
                             shares(one->traits[TRAIT_SUBJECT], reported->traits[TRAIT_SUBJECT]);
    if (one->member->other_header.size > 0) {
        return has_subject && has_bait && !may_be_other_customer(one, reported);
    }
    const bool is_new = one->is_named && !evidence->is_by_subject;
    return has_subject + has_bait + is_of_sender(one, evidence) >= 2 ||
           (has_subject && has_known_content && (is_new || equals(one, reported)));
}

/* If the wave lacks the reported mail, its bait is not known, and all are unlike. */
static void compare_with_reported(struct report *report, const struct candidate *all, size_t count,
                                  const struct candidate *model, const struct search_terms *search,
                                  struct codec_list observables)
{
    struct evidence evidence = {
        .is_bait_known = mark_by_content(report, all, count, model, search) &&
                         !has_unsearched_content(report, all, count, model, search, observables),
        .is_by_subject = model->traits[TRAIT_SUBJECT].size > 0 && asks_for_subject(search)};
    for (size_t i = 0; i < count; i++) {
        /* A rewritten mail is in the wave only as its copy, with another MID. */
        const struct candidate *best = evidence.reported;
        if (equals(&all[i], model) &&
            (best == NULL || all[i].is_reported ||
             (!best->is_reported && all[i].member->other_header.size == 0))) {
            evidence.reported = &all[i];
        }
    }
    for (size_t i = 0; i < count; i++) {
        all[i].member->is_unlike = evidence.reported == NULL || !is_like(&all[i], &evidence);
        all[i].member->is_of_sender = evidence.reported != NULL && is_of_sender(&all[i], &evidence);
    }
}

static void compare_with_main_part(struct candidate *all, size_t count)
{
    const struct candidate *model = find_main_part(all, count);
    for (size_t i = 0; i < count; i++) {
        all[i].member->is_unlike =
            !all[i].is_named && (model == NULL || !resembles(&all[i], model));
    }
}

void wave_likeness_mark(struct report *report, struct wave_reading *reading,
                        const struct search_terms *search, const struct rpc_triage_member *reported,
                        struct codec_list observables)
{
    size_t count = 0;
    const bool ignores_tags = may_ignore_tags(reading, search, reported, observables);
    struct candidate model = {0};
    struct candidate *all = arena_alloc(&report->arena, reading->member_count, sizeof *all);
    if (reported != NULL) {
        model.traits[TRAIT_SENDER] =
            normalise_sender(report, slice_cut(reported->sender, WAVE_TEXT_SIZE_MAX), ignores_tags);
        model.traits[TRAIT_SUBJECT] = reported->subject;
    }
    for (size_t i = 0; i < reading->member_count; i++) {
        struct wave_member *member = &reading->members[i];
        if (member->is_indirect) {
            member->is_unlike = true;
            continue;
        }
        struct candidate *one = &all[count++];
        *one = (struct candidate){
            .member = member,
            .is_reported = reported != NULL && member->message.mid == reported->mid &&
                           slice_equal(member->message.serial, reported->serial),
            .traits = {normalise_sender(report, member->message.sender, ignores_tags),
                       member->whole_subject}};
        one->is_named = has_named_sender(search, observables, one,
                                         reported != NULL ? &model.traits[TRAIT_SENDER] : NULL);
    }
    if (reported != NULL) {
        wave_author_mark(report, reading, reported);
        compare_with_reported(report, all, count, &model, search, observables);
    } else {
        compare_with_main_part(all, count);
    }
}
