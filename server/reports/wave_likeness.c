/*
 * Comparing the messages of a wave with its model.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "wave_likeness.h"

#include <stdlib.h>

#include "wave_blocks.h"

enum trait { TRAIT_SENDER, TRAIT_SUBJECT, TRAIT_COUNT };

struct candidate {
    struct wave_member *member;
    struct slice traits[TRAIT_COUNT];
    bool is_named;
    /* A named link or file. Only in a wave that rests on a subject. */
    bool has_bait;
    /* The messages with its sender, plus those with its subject. */
    size_t shared_count;
};

static bool is_named(struct codec_list observables, struct slice address)
{
    const struct observable *all = observables.items;
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    if (!record_key_normalise(RECORD_KEY_SENDER, address, buffer, &address)) {
        return false;
    }
    for (size_t i = 0; i < observables.count; i++) {
        if (slice_equal(all[i].type, slice_of("email")) && slice_equal(all[i].value, address)) {
            return true;
        }
    }
    return false;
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
    return one->has_bait != best->has_bait ? one->has_bait : one->shared_count > best->shared_count;
}

/* NULL if there is none. */
static const struct candidate *find_model(const struct candidate *all, size_t count,
                                          struct slice sender, struct slice subject)
{
    const struct candidate *best = NULL;
    size_t like_count = 0;
    for (size_t i = 0; i < count; i++) {
        if ((subject.size == 0 || slice_equal(all[i].traits[TRAIT_SUBJECT], subject)) &&
            (sender.size == 0 || slice_equal(all[i].traits[TRAIT_SENDER], sender)) &&
            (best == NULL || is_better(&all[i], best))) {
            best = &all[i];
        }
    }
    if (best == NULL || sender.size > 0 || subject.size > 0 || best->is_named) {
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

static bool has_named_link(struct codec_list observables, const struct wave_member *member)
{
    const struct slice *links = member->links.items;
    for (size_t i = 0; i < member->links.count; i++) {
        if (wave_link_is_named(observables, links[i])) {
            return true;
        }
    }
    return false;
}

static bool has_bait(struct codec_list observables, const struct wave_member *member)
{
    const struct observable *all = observables.items;
    const struct slice *files = member->files.items;
    bool found = has_named_link(observables, member);
    for (size_t file = 0; !found && file < member->files.count; file++) {
        for (size_t i = 0; i < observables.count; i++) {
            found |= slice_equal(all[i].value, files[file]);
        }
    }
    return found;
}

/* Observables also name other members' links that were clicked, so only those of the model count. */
static void mark_by_content(struct report *report, struct wave_reading *reading,
                            const struct wave_member *model, struct codec_list observables)
{
    struct observable *all = observables.items;
    struct observable *baits = arena_alloc(&report->arena, observables.count, sizeof *baits);
    size_t count = 0;
    if (baits == NULL) {
        report->status = fail(STATUS_NO_MEMORY, "read a wave");
        return;
    }
    for (size_t i = 0; i < observables.count; i++) {
        if (has_named_link((struct codec_list){&all[i], 1}, model)) {
            baits[count++] = all[i];
        }
    }
    for (size_t i = 0; i < reading->member_count; i++) {
        struct wave_member *member = &reading->members[i];
        const int agreements = slice_equal(member->message.sender, model->message.sender) +
                               shares(member->message.subject, model->message.subject) +
                               has_named_link((struct codec_list){baits, count}, member);
        member->is_unlike = agreements < 2;
    }
}

void wave_likeness_mark(struct report *report, struct wave_reading *reading,
                        const struct search_terms *search, struct slice sender,
                        struct slice subject, struct codec_list observables)
{
    const size_t count = reading->member_count;
    const bool is_by_content = subject.size > 0 && asks_for_subject(search);
    struct candidate *all = arena_alloc(&report->arena, count, sizeof *all);
    if (all == NULL) {
        report->status = fail(STATUS_NO_MEMORY, "read a wave");
        return;
    }
    for (size_t i = 0; i < count; i++) {
        struct wave_member *member = &reading->members[i];
        all[i] = (struct candidate){.member = member,
                                    .traits = {member->message.sender, member->message.subject},
                                    .is_named = is_named(observables, member->message.sender) ||
                                                is_named(observables, member->from),
                                    .has_bait = is_by_content && has_bait(observables, member)};
    }
    count_shared(all, count, TRAIT_SENDER);
    count_shared(all, count, TRAIT_SUBJECT);
    const struct candidate *model = find_model(all, count, slice_cut(sender, WAVE_TEXT_SIZE_MAX),
                                               slice_cut(subject, WAVE_TEXT_SIZE_MAX));
    if (is_by_content && model != NULL) {
        mark_by_content(report, reading, model->member, observables);
        for (size_t i = 0; model->has_bait && i < count; i++) {
            all[i].member->is_unlike |= !all[i].has_bait && !all[i].is_named;
        }
        return;
    }
    for (size_t i = 0; i < count; i++) {
        all[i].member->is_unlike =
            is_by_content || (!all[i].is_named && (model == NULL || !resembles(&all[i], model)));
    }
}
