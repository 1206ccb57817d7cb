/*
 * The turns of the recorder of look-alikes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "lookalike_recorder.h"

#include "base/array.h"
#include "base/clock.h"
#include "domain_look.h"
#include "merge/record_revision.h"
#include "node/daemon.h"
#include "protocol/delivery.h"
#include "protocol/record_email.h"
#include "search/message_finder.h"
#include "store/command.h"

#define RETRY_MS 5000U
#define PARTS_MAX 512U
/* A turn takes no further domain after TURN_MS. A walk ends after WALK_MS, with the newest mail done. */
#define TURN_MS 500U
#define WALK_MS 20000U
/* A domain may have much mail to read, so the chore rests longer than it has worked. */
#define REST_FACTOR 2U
/* The newest so many messages of a domain are read at each turn, because their later lines are still to come. */
#define OPEN_COUNT 32U

_Static_assert(PARTS_MAX <= STORE_RECORDS_MAX, "a turn is one submission");

struct walk {
    struct lookalike_recorder *recorder;
    struct lookalike_view row;
    struct message_finder finder;
    size_t count;
    /* Mail before this time goes into `older`. It is 0 until OPEN_COUNT messages were read. */
    uint64_t before_ms;
    struct domain_sums newer;
    struct domain_sums older;
    /* Some older mail lacked the right mark, or the walk ran out of time. */
    bool is_unsettled;
};

/* ---- One message ---- */

/* Our mail that did not reach the domain counts only after the domain has appeared. */
static bool is_of_domain(const struct message_record *message, const struct resemblance *match)
{
    struct arena arena = {0};
    const union domain_hosts hosts = domain_look_hosts(message, &arena);
    bool found = false;
    for (size_t i = 0; !found && i < hosts.count; i++) {
        char buffer[RECORD_KEY_SIZE_MAX + 1];
        struct slice host;
        found = (!hosts.items[i].is_unreached || message_arrival_ms(message) >= match->first_ms) &&
                record_key_normalise(RECORD_KEY_DOMAIN, hosts.items[i].name, buffer, &host) &&
                record_is_in_domain(host, match->domain);
    }
    arena_release(&arena);
    return found && message->mid != 0;
}

/* Earlier mail changes nothing once the domain is no imitation. */
static struct status date_domain(void *context, const struct message_story *story)
{
    struct walk *walk = context;
    struct resemblance *match = &walk->row.match;
    if (is_of_domain(&story->whole, match)) {
        match->first_ms = number_min(match->first_ms, message_arrival_ms(&story->whole));
    }
    walk->finder.is_full = !resemblance_is_imitation(match);
    return OK;
}

static void add_part(struct walk *walk, const struct message_record *message, bool is_marked)
{
    struct lookalike_recorder *recorder = walk->recorder;
    const struct resemblance *match = &walk->row.match;
    struct message_lookalike mark = {.domain = match->domain};
    for (size_t i = 0; i < message->lookalikes.count; i++) {
        if (slice_equal(message->lookalikes.items[i].domain, match->domain)) {
            mark = message->lookalikes.items[i];
        }
    }
    const struct slice imitated = is_marked ? match->imitated : (struct slice){0};
    if (slice_equal(mark.imitated, imitated) ||
        (mark.version == 0 && message->lookalikes.count == MESSAGE_LOOKALIKES_MAX) ||
        number_max(message->revision, mark.version) + REVISION_STEP > RECORD_NUMBER_MAX) {
        return;
    }
    struct message_lookalike *kept = arena_alloc(&recorder->arena, 1, sizeof *kept);
    *kept = (struct message_lookalike){match->domain, mark.version + 1, imitated,
                                       is_marked ? match->how : (struct slice){0}};
    recorder->parts.items[recorder->parts.count++] =
        (struct message_record){.serial = arena_copy(&recorder->arena, message->serial),
                                .mid = message->mid,
                                .revision = message->revision + REVISION_STEP,
                                .start_ms = message->start_ms,
                                .last_ms = message->last_ms,
                                .disposition = slice_of(message_disposition_name(MESSAGE_PENDING)),
                                .lookalikes = {{kept, 1}}};
}

static void add_person(struct alert_finding *sum, struct slice person, struct arena *arena)
{
    person = slice_cut(person, STORE_ALERT_TEXT_SIZE_MAX);
    if (slices_have_caseless(sum->people.items, sum->people.count, person)) {
        return;
    }
    sum->has_more_people = sum->people.count == STORE_ALERT_PEOPLE_MAX;
    if (!sum->has_more_people) {
        sum->people.items[sum->people.count++] = arena_copy(arena, person);
    }
}

static void count_message(struct domain_sums *sums, const struct message_record *message,
                          bool is_sent, struct arena *arena)
{
    struct alert_finding *sum = is_sent ? &sums->sent : &sums->received;
    struct arena scratch = {0};
    const union delivery_list all = record_deliveries(message, 0, &scratch);
    sum->count++;
    sum->last_ms = number_max(sum->last_ms, message_arrival_ms(message));
    for (size_t i = 0; i < all.count; i++) {
        const struct slice person = is_sent ? message->sender : all.items[i].outcome.recipient;
        sum->has_reached |= delivery_has_arrived(&all.items[i]);
        if (person.size > 0) {
            add_person(sum, person, arena);
        }
    }
    arena_release(&scratch);
}

/* An original whose copies count in its place gets no mark, but keeps one that it has. */
static struct status take_message(void *context, const struct message_story *story)
{
    struct walk *walk = context;
    const struct message_record *message = &story->whole;
    const bool is_sent = slice_is(message->direction, "outgoing");
    const bool is_flagged = lookalike_marks(&walk->row, message_arrival_ms(message)) &&
                            is_of_domain(message, &walk->row.match);
    walk->finder.is_full = walk->recorder->parts.count == PARTS_MAX;
    if (walk->finder.is_full) {
        return OK;
    }
    const bool is_older = message_arrival_ms(message) < walk->before_ms;
    const size_t part_count = walk->recorder->parts.count;
    if (is_flagged && record_is_counted(message)) {
        count_message(is_older ? &walk->older : &walk->newer, message, is_sent,
                      &walk->recorder->arena);
    }
    if (!is_flagged || record_is_counted(message)) {
        add_part(walk, message, is_flagged && !is_sent);
    }
    walk->is_unsettled |= is_older && walk->recorder->parts.count > part_count;
    if (++walk->count == OPEN_COUNT) {
        walk->before_ms = message_arrival_ms(message);
    }
    return OK;
}

/* ---- Sums ---- */

static struct domain_sums new_sums(struct arena *arena)
{
    struct slice *people = arena_alloc(arena, 2 * (size_t)STORE_ALERT_PEOPLE_MAX, sizeof *people);
    return (struct domain_sums){.received.people.items = people,
                                .sent.people.items = people + STORE_ALERT_PEOPLE_MAX};
}

static void add_finding(struct alert_finding *sum, const struct alert_finding *more,
                        struct arena *arena)
{
    sum->count += more->count;
    sum->last_ms = number_max(sum->last_ms, more->last_ms);
    sum->has_reached |= more->has_reached;
    for (size_t i = 0; i < more->people.count; i++) {
        add_person(sum, more->people.items[i], arena);
    }
    sum->has_more_people |= more->has_more_people;
}

static void add_sums(struct domain_sums *sums, const struct domain_sums *more, struct arena *arena)
{
    add_finding(&sums->received, &more->received, arena);
    add_finding(&sums->sent, &more->sent, arena);
}

static void forget_sums(struct kept_sums *kept)
{
    arena_release(&kept->arena);
    *kept = (struct kept_sums){0};
}

static void keep_sums(struct kept_sums *kept, const struct walk *walk)
{
    const struct resemblance *match = &walk->row.match;
    forget_sums(kept);
    kept->match = (struct resemblance){.domain = arena_copy(&kept->arena, match->domain),
                                       .first_ms = match->first_ms,
                                       .imitated = arena_copy(&kept->arena, match->imitated),
                                       .is_strong = match->is_strong};
    kept->before_ms = walk->before_ms;
    kept->through = walk->recorder->through;
    kept->sums = new_sums(&kept->arena);
    add_sums(&kept->sums, &walk->older, &kept->arena);
}

/* ---- One domain ---- */

static struct slice search_of(struct walk *walk, bool has_received, bool has_sent, const char *more)
{
    const struct slice domain = walk->row.match.domain;
    struct buffer text = {0};
    if (has_received) {
        buffer_print(&text, "from:@%.*s or reply_to:%.*s", SLICE_ARG(domain), SLICE_ARG(domain));
    }
    if (has_sent) {
        buffer_print(&text, "%sto:@%.*s", has_received ? " or " : "", SLICE_ARG(domain));
    }
    buffer_print(&text, "%s", more);
    const struct slice search = arena_copy(&walk->recorder->arena, buffer_slice(&text));
    buffer_release(&text);
    return search;
}

/* With `after`, only messages with a record after that sequence. A name that no search takes has no mail. */
static struct status run_walk(struct walk *walk, const char *more, struct period period,
                              uint64_t after, message_finder_visit visit)
{
    const struct rpc_search search = {.key = slice_of(SEARCH_KEY_QUERY),
                                      .value = search_of(walk, true, true, more),
                                      .since_ms = period.from_ms,
                                      .until_ms = period_last_ms(period)};
    struct search_plan *plan = arena_alloc(&walk->recorder->arena, 1, sizeof *plan);
    bool is_complete = true;
    walk->finder = (struct message_finder){.store = walk->recorder->chore.daemon->store,
                                           .plan = plan,
                                           .each_revision = after != 0,
                                           .after_sequence = after,
                                           .end_at_ms = clock_monotonic_ms() + WALK_MS,
                                           .context = walk,
                                           .visit = visit};
    const struct status status = failed(search_plan_of(&search, &walk->recorder->arena, plan))
                                     ? OK
                                     : message_finder_run(&walk->finder, &is_complete);
    walk->is_unsettled = !is_complete || walk->is_unsettled;
    return status;
}

static struct status stop_walk(void *context, const struct message_story *story)
{
    (void)story;
    ((struct walk *)context)->finder.is_full = true;
    return OK;
}

/* `*out` gets the domain's sums, which are empty unless they still hold; NULL if it has none. */
static struct status find_sums(const struct walk *walk, struct kept_sums **out)
{
    const struct resemblance *match = &walk->row.match;
    struct kept_sums *kept = walk->recorder->kept;
    while (!slice_equal(kept->match.domain, match->domain)) {
        if (++kept == walk->recorder->kept + LOOKALIKE_SUMS_MAX) {
            return OK;
        }
    }
    struct walk changes = *walk;
    struct status status = OK;
    changes.is_unsettled = !lookalike_is_flagged(&walk->row) ||
                           kept->match.first_ms != match->first_ms ||
                           !slice_equal(kept->match.imitated, match->imitated) ||
                           kept->match.is_strong != match->is_strong;
    if (!changes.is_unsettled) {
        status =
            run_walk(&changes, "", (struct period){0, kept->before_ms}, kept->through, stop_walk);
    }
    if (changes.is_unsettled) {
        forget_sums(kept);
    }
    *out = kept;
    return status;
}

/* The alert's search leaves our replies out, so that they are not contained with the fraudster's mail. */
static struct alert_finding finding_of(struct walk *walk)
{
    const struct resemblance *match = &walk->row.match;
    struct alert_finding finding =
        walk->newer.sent.count > 0 ? walk->newer.sent : walk->newer.received;
    finding.kind = ALERT_LOOKALIKE;
    finding.search =
        search_of(walk, walk->newer.received.count > 0, walk->newer.received.count == 0, "");
    finding.first_ms = match->first_ms;
    finding.last_ms = number_max(walk->newer.sent.last_ms, walk->newer.received.last_ms);
    finding.count =
        walk->newer.received.count > 0 ? walk->newer.received.count : walk->newer.sent.count;
    finding.replies = walk->newer.sent.count;
    finding.value = match->domain;
    finding.detail = match->imitated;
    finding.how = match->how;
    return finding;
}

static struct status settle_domain(struct lookalike_recorder *recorder,
                                   const struct lookalike_view *row)
{
    struct arena *arena = &recorder->arena;
    struct walk walk = {recorder, *row, .newer = new_sums(arena), .older = new_sums(arena)};
    const uint64_t first_ms = row->match.first_ms != LOOKALIKE_UNDATED_MS ? row->match.first_ms : 0;
    struct kept_sums *kept = NULL;
    struct status status = run_walk(&walk, "", period_through(0, first_ms), 0, date_domain);
    const bool is_flagged = lookalike_is_flagged(&walk.row);
    if (!failed(status)) {
        status = find_sums(&walk, &kept);
    }
    const struct period unread = {.from_ms = kept != NULL ? kept->before_ms : 0};
    if (!failed(status)) {
        status = run_walk(&walk, is_flagged ? "" : " verdict:lookalike", unread, 0, take_message);
    }
    if (failed(status) || walk.finder.is_full) {
        return status;
    }
    if (kept != NULL) {
        add_sums(&walk.older, &kept->sums, arena);
    }
    if (is_flagged && walk.before_ms != 0 && !walk.is_unsettled) {
        keep_sums(kept != NULL ? kept : &recorder->kept[recorder->next_kept++ % LOOKALIKE_SUMS_MAX],
                  &walk);
    }
    add_sums(&walk.newer, &walk.older, arena);
    recorder->settled.items[recorder->settled.count++] =
        (struct settled_domain){row->match.domain, row->changes, walk.row.match.first_ms,
                                finding_of(&walk), walk.newer.sent.last_ms};
    return OK;
}

/* ---- Turns ---- */

static void forget_turn(struct lookalike_recorder *recorder)
{
    recorder->parts.count = recorder->settled.count = 0;
    arena_release(&recorder->arena);
}

void lookalike_recorder_release(struct lookalike_recorder *recorder)
{
    forget_turn(recorder);
    for (size_t i = 0; i < LOOKALIKE_SUMS_MAX; i++) {
        forget_sums(&recorder->kept[i]);
    }
}

static struct status propose_settled(struct lookalike_recorder *recorder)
{
    const struct command command = {.type = COMMAND_LOOKALIKES_SETTLE,
                                    .body.lookalikes_settle = {recorder->settled}};
    const struct status status = chore_propose(&recorder->chore, &command);
    forget_turn(recorder);
    return status;
}

static struct status begin(struct chore *chore, uint64_t now_ms)
{
    struct lookalike_recorder *recorder = chore->owner;
    struct alert_counters counters;
    if (recorder->term == chore->daemon->event.term && recorder->parts.count == 0 &&
        recorder->settled.count > 0) {
        return propose_settled(recorder);
    }
    forget_turn(recorder);
    if (recorder->term != chore->daemon->event.term) {
        lookalike_recorder_release(recorder);
    }
    recorder->term = chore->daemon->event.term;
    recorder->began_ms = now_ms;
    struct status status = store_alert_counters(chore->daemon->store, &counters);
    /* During an upgrade, a search may lack the keys that find a domain's mail. */
    if (failed(status) || counters.due == 0 || store_is_reindexing(chore->daemon->store)) {
        return status;
    }
    struct export_view export = {0};
    status = store_export(chore->daemon->store, &chore->arena, &export);
    if (failed(status)) {
        return status;
    }
    if (recorder->deleted != export.last_sequence - export.retained) {
        lookalike_recorder_release(recorder);
    }
    recorder->through = export.last_sequence;
    recorder->deleted = export.last_sequence - export.retained;
    return chore_work(chore);
}

static struct status work(struct chore *chore)
{
    struct lookalike_recorder *recorder = chore->owner;
    struct arena *arena = &recorder->arena;
    const uint64_t end_ms = clock_monotonic_ms() + TURN_MS;
    union list_of_lookalike_view rows = {0};
    recorder->parts.items = arena_reserve(arena, PARTS_MAX, sizeof *recorder->parts.items);
    recorder->settled.items =
        arena_reserve(arena, STORE_SETTLED_DOMAINS_MAX, sizeof *recorder->settled.items);
    struct status status = store_flushed_lookalikes(chore->daemon->store, arena, &rows);
    bool has_space = true;
    for (size_t i = 0; !failed(status) && has_space && i < rows.count; i++) {
        const struct lookalike_view *row = &rows.items[recorder->next_row++ % rows.count];
        if (row->is_due) {
            status = settle_domain(recorder, row);
            has_space = recorder->settled.count < STORE_SETTLED_DOMAINS_MAX &&
                        recorder->parts.count < PARTS_MAX && clock_monotonic_ms() < end_ms;
        }
    }
    if (failed(status)) {
        forget_turn(recorder);
    }
    return status;
}

static struct status on_worked(struct chore *chore, struct status status)
{
    struct lookalike_recorder *recorder = chore->owner;
    if (failed(status)) {
        return status;
    }
    const uint64_t now_ms = clock_monotonic_ms();
    if (recorder->parts.count < PARTS_MAX) {
        chore->next_at_ms = now_ms + REST_FACTOR * (now_ms - recorder->began_ms);
    }
    if (recorder->parts.count == 0) {
        return propose_settled(recorder);
    }
    recorder->submission = (struct part_submission){.chore = chore,
                                                    .feed = "lookalikes",
                                                    .parts = recorder->parts.any,
                                                    .addition_count = recorder->parts.count};
    return part_submission_start(&recorder->submission);
}

/* After a failure the rows stay due, and a later turn repeats the work. */
static struct status on_answer(struct chore *chore, struct status status,
                               struct apply_outcome outcome)
{
    struct lookalike_recorder *recorder = chore->owner;
    (void)outcome;
    if (!failed(status)) {
        recorder->parts.count = 0;
    }
    return status;
}

void lookalike_recorder_init(struct lookalike_recorder *recorder, struct chore_runner *runner)
{
    static const struct chore_row row = {.name = "record look-alikes",
                                         .needs_leader = true,
                                         .needs_flush = true,
                                         .retry_ms = RETRY_MS,
                                         .begin = begin,
                                         .work = work,
                                         .on_worked = on_worked,
                                         .on_answer = on_answer};
    chore_init(&recorder->chore, &row, recorder, runner);
}
