/*
 * Looking for mail that has an unused feature, and lies outside the wave.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "triage_doubts.h"

#include "malware.h"
#include "triage_others.h"
#include "triage_plan.h"

static struct search_plan plan_mail(const struct triage_features *features,
                                    const struct triage_feature *feature)
{
    return triage_plan_mail(features, feature, triage_plan_period(features));
}

static struct triage_others compare(const struct triage_features *features, struct search_plan plan)
{
    return triage_plan_finish(features->report, &plan) ? triage_others_compare(features, &plan)
                                                       : (struct triage_others){0};
}

static uint64_t count_aside(const struct triage_features *features)
{
    uint64_t count = 0;
    for (size_t i = 0; i < features->count; i++) {
        const struct triage_feature *feature = &features->items[i];
        count +=
            triage_feature_is_aside(feature) &&
            (feature->messages > 1 || feature->requests > 0 || feature->reason == REASON_SHARED);
    }
    return count;
}

static uint64_t count_same_sender(const struct triage_features *features)
{
    uint64_t count = 0;
    for (size_t i = 0; i < features->count; i++) {
        const struct triage_feature *feature = &features->items[i];
        /* A bulk mailer's address is new in each copy, so its domain and subject stand for it. */
        const bool is_sender = feature->kind == FEATURE_SENDER ||
                               (feature->kind == FEATURE_SENDER_SUBJECT && count == 0);
        if (is_sender && !feature->is_used && !feature->is_switched) {
            count += compare(features, plan_mail(features, feature)).unmatched_count;
        }
    }
    return count;
}

static uint64_t count_same_subject(const struct triage_features *features)
{
    for (size_t i = 0; i < features->count; i++) {
        const struct triage_feature *feature = &features->items[i];
        if (feature->kind == FEATURE_SUBJECT && !feature->is_used &&
            feature->earlier_messages == 0) {
            return compare(features, plan_mail(features, feature)).unmatched_copy_count;
        }
    }
    return 0;
}

static bool has_malware_outside(const struct triage_features *features)
{
    const struct search_choice infected[] = {{RECORD_KEY_VERDICT, slice_of("malware")},
                                             {RECORD_KEY_VERDICT, slice_of("virus")}};
    for (size_t i = 0; i < features->count; i++) {
        const struct triage_feature *file = &features->items[i];
        if (file->kind != FEATURE_FILE || file->is_used) {
            continue;
        }
        struct search_plan plan = plan_mail(features, file);
        if (malware_finding_of(features->record) == NULL) {
            triage_plan_require(features->report, &plan, infected,
                                sizeof infected / sizeof infected[0]);
        }
        if (compare(features, plan).unmatched_count > 0) {
            return true;
        }
    }
    return false;
}

struct triage_doubts triage_doubts_find(const struct triage_features *features)
{
    struct triage_doubts doubts = {.aside_count = count_aside(features)};
    doubts.same_sender_count = count_same_sender(features);
    doubts.same_subject_count = count_same_subject(features);
    doubts.has_malware_outside = has_malware_outside(features);
    return doubts;
}
