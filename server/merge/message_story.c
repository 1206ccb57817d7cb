/*
 * Reading messages: grouping stored revisions by message, and merging each group.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "message_story.h"

#include "base/number.h"
#include "hand_over_undo.h"
#include "message_merge.h"
#include "protocol/record_action.h"
#include "protocol/record_email.h"
#include "protocol/record_outcome.h"
#include "protocol/record_route.h"
#include "protocol/roster.h"

/* The search begins at `likely`. */
static bool has_outcome(union list_of_message_outcome list, const struct message_outcome *outcome,
                        size_t likely)
{
    for (size_t i = 0; i < list.count; i++) {
        const struct message_outcome *other = &list.items[(likely + i) % list.count];
        if (other->rid == outcome->rid && other->at_ms == outcome->at_ms &&
            slice_equal(other->disposition, outcome->disposition)) {
            return true;
        }
    }
    return false;
}

/* A large mailing lists other recipients from one revision to the next, although nothing has happened to them. */
static bool is_no_event(const struct message_record *mailing, const struct message_outcome *outcome)
{
    return message_disposition_is(outcome->disposition, MESSAGE_DELIVERED)
               ? !roster_outcome_is_late(mailing, outcome)
               : !roster_outcome_is_dated(outcome) &&
                     !message_disposition_is(outcome->disposition, MESSAGE_QUARANTINED);
}

/* Add the outcomes that `later` has replaced to the history, except a bare "pending" and what was only presumed. */
static void add_history(const struct message_record *earlier, const struct message_record *later,
                        struct arena *arena, union list_of_message_outcome *history)
{
    for (size_t i = 0; i < earlier->outcomes.count && history->count < MESSAGE_OUTCOMES_MAX; i++) {
        const struct message_outcome *outcome = &earlier->outcomes.items[i];
        if (has_outcome(later->outcomes, outcome, i) ||
            (outcome->response.size == 0 &&
             disposition_of_name(outcome->disposition) == MESSAGE_PENDING) ||
            message_outcome_is_presumed(outcome) || message_outcome_is_handed_on(later, outcome) ||
            (later->roster.size > 0 &&
             (is_no_event(later, outcome) || has_outcome(*history, outcome, 0)))) {
            continue;
        }
        if (history->items == NULL) {
            history->items = arena_alloc(arena, MESSAGE_OUTCOMES_MAX, sizeof *outcome);
        }
        history->items[history->count++] = *outcome;
    }
}

/* A late delivery leaves a large mailing's list when a later one comes. It is still that recipient's last outcome. */
static void restore_deliveries(struct message_story *story)
{
    const union list_of_message_outcome all = story->whole.outcomes;
    size_t kept = 0;
    for (size_t i = 0; i < story->history.count; i++) {
        const struct message_outcome past = story->history.items[i];
        size_t at = story->whole.roster.size > 0 && roster_outcome_is_late(&story->whole, &past)
                        ? 0
                        : all.count;
        while (at < all.count && !(all.items[at].rid == past.rid &&
                                   slice_equal(all.items[at].disposition, past.disposition))) {
            at++;
        }
        if (at == all.count) {
            story->history.items[kept++] = past;
        } else if (!roster_outcome_is_dated(&all.items[at])) {
            const struct slice recipient = all.items[at].recipient;
            all.items[at] = past;
            all.items[at].recipient = recipient;
        }
    }
    story->whole.cut |= kept < story->history.count;
    story->history.count = kept;
}

static struct status decode_all(const struct codec_list *revisions, struct arena *arena,
                                struct message_record *out)
{
    const struct record_view *views = revisions->items;
    for (size_t i = 0; i < revisions->count; i++) {
        const struct status status =
            codec_decode(&message_record_codec, CODEC_SHORT, views[i].body, arena, &out[i]);
        if (failed(status)) {
            return wrap(status, "record %llu", (unsigned long long)views[i].sequence);
        }
    }
    return OK;
}

/* Give each interim record its whole roster (interim_record.h). The archive keeps no keys, so the bodies tell which
 * those are. For any other record of the message this only does early what merging would. */
static void complete_rosters(struct message_record *records, size_t count, struct arena *arena)
{
    for (struct message_record *record = records; record < records + count; record++) {
        /* Another message with the MID may lie between the two. */
        size_t at = record->roster.size > 0 ? (size_t)(record - records) : 0;
        while (at > 0 &&
               (records[at - 1].roster.size == 0 || records[at - 1].start_ms != record->start_ms)) {
            at--;
        }
        if (at > 0 && record->roster.size <= records[at - 1].roster.size / 2) {
            (void)roster_update(records[at - 1].roster, record->roster, arena, &record->roster);
        }
    }
}

/* Those that the records begin with. */
static size_t count_supplements(const struct message_record *records, size_t count)
{
    size_t found = 0;
    while (found < count && records[found].supplement) {
        found++;
    }
    return found;
}

/* An earlier release has merged the two, as a higher revision with the held message's beginning shows. */
static bool replaces_held(const struct message_record *message,
                          const struct message_record *records, size_t count)
{
    bool replaces = message_replaces_held(message, records);
    for (size_t i = 1; replaces && i < count; i++) {
        replaces = records[i].start_ms > message->last_ms;
    }
    return replaces;
}

/* Whether the first of `count` revisions continues the message. A supplement has a lower revision than the rest of
 * its message, so it seems to continue the one before if that is held. The next other revision tells. */
static bool continues(const struct message_record *message, const struct message_record *records,
                      size_t count)
{
    const size_t next = count_supplements(records, count);
    const bool is_of_next = next > 0 && next < count &&
                            !message_continues(message, &records[next]) &&
                            message_part_is_of_next(records, message, records[next].start_ms) &&
                            records[0].start_ms > message->last_ms;
    return !is_of_next && message_continues(message, records) &&
           !replaces_held(message, records, count);
}

/* The revisions of one serial and id, oldest first. */
struct revisions {
    const struct record_view *views;
    const struct message_record *records;
    size_t count;
};

/* Whether the revision at `at` is a large mailing that tells all that the one before it does of the recipients. The
 * leader has merged the two if they were stored one after the other, and before all higher ones (ingest.h). */
static bool is_sequel(struct revisions all, size_t at)
{
    if (at == 0 || at == all.count || all.records[at].roster.size == 0) {
        return false;
    }
    const struct message_record *earlier = &all.records[at - 1];
    const struct message_record *later = &all.records[at];
    const uint64_t first = all.views[at - 1].sequence;
    const uint64_t second = all.views[at].sequence;
    bool is = first < second && !earlier->supplement && !later->supplement &&
              earlier->start_ms == later->start_ms &&
              !message_outcome_yields(&later->overall, &earlier->overall);
    for (size_t i = 0; is && i < all.count; i++) {
        const uint64_t own = all.views[i].sequence;
        is = all.records[i].supplement ||
             (!all.views[i].is_out_of_order && (own >= second || (i < at && own <= first)));
    }
    return is && roster_follows(later->roster, earlier->roster);
}

/* Like a scan, it is merged without a look at the roster. */
static struct message_record without_recipients(struct message_record record)
{
    record.supplement = true;
    record.roster = record.response = (struct slice){0};
    record.outcomes = (union list_of_message_outcome){0};
    record.overall = (struct message_outcome){0};
    record.disposition = slice_of(message_disposition_name(MESSAGE_PENDING));
    return record;
}

/* Merge a further revision into its story. One that has a sequel leaves the recipients to that. So of 72 retries to one
 * of 5,000 recipients only the last roster is read, and the history comes from the outcomes that each revision lists. */
static void continue_story(const struct message_record *record, bool follows, bool has_sequel,
                           struct arena *arena, struct message_story *story)
{
    const struct message_record earlier =
        follows && story->whole.supplement ? without_recipients(story->whole) : story->whole;
    if (follows) {
        add_history(hand_over_undo_apply(&record[-1], record, arena), record, arena,
                    &story->history);
    }
    if (follows && has_sequel) {
        const struct message_record rest = without_recipients(*record);
        message_merge(&earlier, &rest, arena, &story->whole);
        return;
    }
    message_merge(&earlier, record, arena, &story->whole);
    add_history(hand_over_undo_apply(&earlier, record, arena), &story->whole, arena,
                &story->history);
}

/* Add each revision to the last message, or as the first of another. */
static void add_revisions(struct revisions all, struct arena *arena, struct codec_list *stories)
{
    bool follows = false;
    for (size_t i = 0; i < all.count; i++) {
        const struct message_record *record = &all.records[i];
        const bool has_sequel = is_sequel(all, i + 1);
        struct message_story *story = (struct message_story *)stories->items + stories->count;
        if (follows || (stories->count > 0 && continues(&story[-1].whole, record, all.count - i))) {
            continue_story(record, follows, has_sequel, arena, --story);
        } else {
            stories->count++;
            *story =
                (struct message_story){.whole = has_sequel ? without_recipients(*record) : *record};
        }
        story->newest = all.views[i];
        story->revision_count++;
        follows = has_sequel;
    }
}

/* A scan that was stored before its message has a time of its own, or the time and keys of another message. */
static bool is_scan_ahead(const struct message_story *story, const struct record_view *view,
                          const struct message_record *record)
{
    return record->supplement && !story->whole.supplement &&
           (message_story_is_misfiled(story, view) ||
            (message_dates_scan(&story->whole, record) &&
             view->observed_at_ms != message_arrival_ms(&story->whole)));
}

static void find_place(struct message_story *story, const struct record_view *views,
                       const struct message_record *records)
{
    for (size_t i = 0; i < story->revision_count; i++) {
        const struct record_position at = {views[i].observed_at_ms, views[i].sequence};
        const struct record_position place = {story->place_ms, story->place};
        if (views[i].fits && !is_scan_ahead(story, &views[i], &records[i]) &&
            (story->place == 0 || record_position_is_before(at, place))) {
            story->place = at.sequence;
            story->place_ms = at.time_ms;
        }
    }
}

struct status message_stories_group(const struct codec_list *revisions, struct arena *arena,
                                    struct codec_list *out)
{
    const struct record_view *views = revisions->items;
    *out = (struct codec_list){
        .items = arena_alloc(arena, revisions->count, sizeof(struct message_story))};
    struct message_record *records = arena_alloc(arena, revisions->count, sizeof *records);
    struct status status = decode_all(revisions, arena, records);
    if (!failed(status)) {
        complete_rosters(records, revisions->count, arena);
        add_revisions((struct revisions){views, records, revisions->count}, arena, out);
    }
    struct message_story *stories = out->items;
    for (size_t i = 0, first = 0; first < revisions->count && !failed(status);
         first += stories[i++].revision_count) {
        find_place(&stories[i], &views[first], &records[first]);
        roster_expand(&stories[i].whole, arena);
        restore_deliveries(&stories[i]);
    }
    return status;
}

bool message_story_is_misfiled(const struct message_story *story,
                               const struct record_view *revision)
{
    return revision->observed_at_ms + MESSAGE_MISFILED_MIN_MS < message_arrival_ms(&story->whole);
}

static bool may_be_scan(const struct record_view *revision)
{
    struct arena arena = {0};
    struct message_record record;
    const bool may_be =
        failed(codec_decode(&message_record_codec, CODEC_SHORT, revision->body, &arena, &record)) ||
        record.supplement;
    arena_release(&arena);
    return may_be;
}

bool message_revision_may_be_misfiled(const struct record_view *revision)
{
    return revision->observed_at_ms + MESSAGE_MISFILED_MIN_MS < revision->revision &&
           may_be_scan(revision);
}

bool message_story_begins_after(const struct message_story *story,
                                const struct record_view *revision)
{
    return message_story_is_misfiled(story, revision) ||
           (revision->observed_at_ms < message_arrival_ms(&story->whole) && may_be_scan(revision));
}

struct status message_stories(struct store *store, struct arena *arena,
                              const struct story_query *query, struct codec_list *out)
{
    struct story_query newest = *query;
    struct codec_list revisions = {0};
    *out = (struct codec_list){0};
    newest.below = UINT64_MAX;
    struct status status = store_story(store, arena, &newest, STORY_REVISIONS_MAX, &revisions);
    return failed(status) ? status : message_stories_group(&revisions, arena, out);
}

/* ---- Readers that need neither the history nor the place ---- */

/* A body with a roster lists 100 recipients, and so is larger. */
#define LARGE_SIZE_MIN 1024U

/* The start of the revision's message if that is a large mailing, and the revision includes all that was stored of it
 * before (ingest.h). Otherwise 0. Its `fits` must tell whether it has STORE_KEY_LATE. */
static uint64_t start_if_whole(const struct record_view *view)
{
    struct arena arena = {0};
    struct message_record record;
    const bool is_whole =
        view->body.size >= LARGE_SIZE_MIN && !view->fits && !view->is_out_of_order &&
        view->interim == 0 &&
        !failed(codec_decode(&message_record_codec, CODEC_SHORT, view->body, &arena, &record)) &&
        record.roster.size > 0 && record.started && !record.supplement;
    arena_release(&arena);
    return is_whole ? record.start_ms : 0;
}

struct status message_revisions_skip(struct store *store, struct arena *arena, size_t at,
                                     struct codec_list *revisions)
{
    const struct record_view *views = revisions->items;
    while (at > 0 && views[at].interim != 0) {
        at--;
    }
    if (at < 2 || views[at].body.size < LARGE_SIZE_MIN) {
        return OK;
    }
    const struct record_query late = {.keys = {STORE_KEY_LATE}, .key_count = 1};
    const struct story_query query = {.kind = views[at].kind,
                                      .serial = views[at].serial,
                                      .id = views[at].id,
                                      .from_revision = views[at].revision,
                                      .fits = &late};
    struct codec_list found = {0};
    const struct status status = store_story(store, arena, &query, 1, &found);
    const struct record_view *own = found.items;
    if (failed(status) || found.count == 0 || own->sequence != views[at].sequence ||
        start_if_whole(own) == 0) {
        return status;
    }
    struct record_view *kept = arena_alloc(arena, revisions->count, sizeof *kept);
    size_t count = 0;
    for (size_t i = 0; i < revisions->count; i++) {
        if (i >= at || views[i].sequence > own->sequence) {
            kept[count++] = views[i];
        }
    }
    *revisions = (struct codec_list){kept, count};
    return OK;
}

struct status message_stories_applied(struct store *store, struct arena *arena,
                                      const struct story_query *query, size_t *read_size,
                                      struct codec_list *out)
{
    const struct record_query late = {.keys = {STORE_KEY_LATE}, .key_count = 1};
    struct record_view views[STORY_REVISIONS_MAX];
    struct story_query rest = *query;
    struct codec_list revisions = {0};
    /* Down to this revision, only what came after a whole one is read. */
    uint64_t start_ms = 0;
    *out = (struct codec_list){0};
    rest.below = UINT64_MAX;
    rest.fits = query->fits != NULL ? query->fits : &late;
    while (revisions.count < STORY_REVISIONS_MAX && rest.below > 0) {
        struct record_view *view = &views[STORY_REVISIONS_MAX - 1 - revisions.count];
        const struct status status = store_earlier(store, arena, &rest, view);
        if (failed(status) && status.code != STATUS_NOT_FOUND) {
            return status;
        }
        if (failed(status) || view->revision < start_ms) {
            rest.below = number_min(rest.below, start_ms);
            rest.after_sequence = query->after_sequence;
            start_ms = 0;
            continue;
        }
        if (query->fits == NULL && start_ms == 0) {
            start_ms = start_if_whole(view);
            rest.after_sequence = start_ms != 0 ? view->sequence : rest.after_sequence;
        }
        view->fits |= query->fits == NULL;
        rest.below = view->revision;
        *read_size += view->body.size + sizeof(struct message_story);
        revisions = (struct codec_list){view, revisions.count + 1};
    }
    return message_stories_group(&revisions, arena, out);
}
