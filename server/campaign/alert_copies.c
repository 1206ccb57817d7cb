/*
 * Making a model of an alert's email, and comparing messages with it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "alert_copies.h"

#include "base/number.h"
#include "store/mailbox.h"
#include "triage_identify.h"
#include "wave_author.h"
#include "wave_model.h"
#include "wave_past.h"

/* False if the alert has no email, or the logs lack it. */
static bool find_reported(struct report *report, uint64_t alert, struct wave_member *member,
                          struct rpc_triage_member *author)
{
    struct alert_mails stored = {0};
    struct rpc_triage_query query = {0};
    struct rpc_freshness gaps = {0};
    if (failed(store_alert_mails(report->store, &report->arena, alert, &stored)) ||
        failed(codec_decode(&rpc_triage_query_codec, CODEC_NAMES, stored.mails, &report->arena,
                            &query)) ||
        query.mails.count == 0) {
        return false;
    }
    const struct triage_identity identity = triage_identify(report, &query.mails, &gaps);
    if (identity.key == TRIAGE_NOT_FOUND) {
        return false;
    }
    *member = wave_member_make(report, &identity.record);
    wave_author_find(&identity.record, query.mails.items + identity.index, author);
    return true;
}

/* Of struct observable: what the triage has used. */
static union list_of_observable list_used(struct report *report, struct slice search)
{
    struct search_terms terms = {0};
    if (failed(search_terms_parse(search, &report->arena, &terms))) {
        return (union list_of_observable){0};
    }
    const union list_of_record_observable named = wave_past_list_named(&report->arena, &terms);
    const struct record_observable *all = named.items;
    struct observable *used = arena_alloc(&report->arena, named.count, sizeof *used);
    for (size_t i = 0; i < named.count; i++) {
        used[i] = (struct observable){all[i].type, all[i].value};
    }
    return (union list_of_observable){.items = used, .count = named.count};
}

const bool *alert_copies_find(struct report *report, const struct alert_view *alert,
                              const struct wave_member *found, size_t count)
{
    struct wave_member *members = arena_alloc(&report->arena, count + 1, sizeof *members);
    struct wave_reading reading = {
        .wave.first_ms = alert->finding.first_ms, .members = members, .member_count = count + 1};
    /* The triage's period begins before its first message. */
    struct wave_model model = {.member = &members[count],
                               .is_reported = true,
                               .observables = list_used(report, alert->finding.search),
                               .since_ms = number_minus(alert->finding.first_ms, AFFECTED_LEAD_MS)};
    struct rpc_triage_member author = {0};
    if (!find_reported(report, alert->number, &members[count], &author)) {
        return NULL;
    }
    bool *is_copy = arena_alloc(&report->arena, count, sizeof *is_copy);
    for (size_t i = 0; i < count; i++) {
        members[i] = found[i];
    }
    wave_author_mark(report, &reading, &author);
    wave_model_study(report, &reading, &model);
    for (size_t i = 0; i < count; i++) {
        is_copy[i] = wave_model_has_copy(report, &model, &members[i]);
    }
    return failed(report->status) ? NULL : is_copy;
}
