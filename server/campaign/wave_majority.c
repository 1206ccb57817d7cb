/*
 * Finding the main part of a wave.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "wave_majority.h"

#include <stdlib.h>

#include "protocol/sender_tag.h"
#include "wave_model.h"
#include "wave_past.h"

enum trait { TRAIT_SENDER, TRAIT_SUBJECT, TRAIT_COUNT };

struct candidate {
    struct wave_member *member;
    struct slice traits[TRAIT_COUNT];
    bool is_named;
    /* The messages with its sender, plus those with its subject. */
    size_t shared_count;
};

static bool is_named(struct codec_list observables, struct slice address)
{
    return wave_past_is_named(observables, "email", address);
}

/* Mail without a tag may forge a sender whose real mail has one. */
static bool may_ignore_tags(const struct wave_reading *reading, struct codec_list observables)
{
    for (size_t i = 0; i < reading->member_count; i++) {
        const struct slice sender = reading->members[i].message.sender;
        if (!reading->members[i].is_indirect && !sender_is_tagged(sender) &&
            is_named(observables, sender)) {
            return false;
        }
    }
    return true;
}

static bool has_named_sender(struct codec_list observables, const struct candidate *one)
{
    const struct slice logged = one->member->message.sender;
    const bool is_named_untagged = is_named(observables, sender_strip_batv(logged));
    return is_named(observables, logged) ||
           is_named(observables, is_named_untagged ? one->traits[TRAIT_SENDER] : one->member->from);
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

/* NULL if there is none. */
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

const struct wave_member *wave_majority_tick(struct report *report, struct wave_reading *reading,
                                             struct codec_list observables)
{
    const bool ignores_tags = may_ignore_tags(reading, observables);
    struct candidate *all = arena_alloc(&report->arena, reading->member_count, sizeof *all);
    size_t count = 0;
    for (size_t i = 0; i < reading->member_count; i++) {
        struct wave_member *member = &reading->members[i];
        if (!member->is_indirect) {
            struct candidate *one = &all[count++];
            *one = (struct candidate){
                .member = member,
                .traits = {wave_model_sender(report, member->message.sender, ignores_tags),
                           member->whole_subject}};
            one->is_named = has_named_sender(observables, one);
        }
    }
    const struct candidate *model = find_main_part(all, count);
    for (size_t i = 0; i < count; i++) {
        all[i].member->is_ticked = all[i].is_named || (model != NULL && resembles(&all[i], model));
    }
    return model != NULL ? model->member : NULL;
}
