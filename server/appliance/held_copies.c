/*
 * The visits that look for held copies.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "held_copies.h"

#include <ctype.h>
#include <stdio.h>
#include <strings.h>

#include "catalogue/appliance_calls.h"
#include "gateway.h"
#include "https/reason.h"
#include "node/call.h"
#include "node/daemon.h"
#include "origin.h"
#include "store/entry.h"
#include "survey.h"

#define NEAR_MS UINT64_C(600000)
/* A log may have been read in the wrong time zone. */
#define FAR_MS UINT64_C(86400000)
/* In UTF-8. A text is cut between characters. */
#define CHARACTER_SIZE_MAX 4

/* Of several appliances, the one that comes last here says what became of a message. */
enum copy_state {
    COPY_NO_ACCESS,
    COPY_GONE,
    COPY_UNREAD,
    COPY_UNSURE,
    COPY_GUESSED,
    COPY_FOUND,
    /* It is the copy of another recipient of the same message. */
    COPY_SHARED,
};

struct finding {
    enum copy_state state;
    struct quarantine_query query;
    uint64_t id;
    /* This and `doubt` are codes of the catalogue, or NULL. */
    const char *error;
    /* Why a row that no message has is not taken for this one; NULL if there is no such row. */
    const char *doubt;
    /* Such a row fits as well as that of `id`. */
    bool has_twin;
    /* As in struct rpc_held_copy. */
    char also_in[RPC_NAME_SIZE_MAX + 1];
};

struct lookup;

struct lookup_visit {
    struct visit visit; /* First. */
    struct lookup *lookup;
    struct slice serial;
    bool is_manager;
    /* One for each message. */
    struct finding *findings;
    /* After a failure the appliance is not asked for that quarantine again. */
    struct slice failed_quarantine;
    struct status status;
};

/* In the call's arena, like its visits. */
struct lookup {
    struct call *call;
    const struct held_message *messages;
    size_t count;
    struct origins origins;
    struct lookup_visit *visits;
    size_t visit_count;
    size_t done_count;
    held_copies_found found;
};

static bool is_same(struct slice one, struct slice other)
{
    return one.size == other.size &&
           (one.size == 0 || strncasecmp(one.data, other.data, one.size) == 0);
}

bool held_message_is_spam(const struct held_message *held)
{
    return is_same(held->quarantine, slice_of(REMEDY_SPAM));
}

/* ---- On the visit's thread ---- */

static bool may_hold(const struct lookup_visit *own, const struct held_message *held)
{
    return held->quarantine.size > 0 &&
           (own->is_manager || entry_serials_equal(own->serial, held->message->serial));
}

static bool is_within(const struct quarantine_row *row, const struct held_message *held,
                      uint64_t span_ms)
{
    return row->received_ms + span_ms >= held->message->at_ms &&
           row->received_ms <= held->last_ms + span_ms;
}

static bool has_recipient(const struct quarantine_row *row, struct slice recipient)
{
    for (size_t i = 0; i < row->recipient_count; i++) {
        if (is_same(row->recipients[i], recipient)) {
            return true;
        }
    }
    return false;
}

enum agreement { AGREEMENT_NO, AGREEMENT_UNKNOWN, AGREEMENT_YES };

static enum agreement compare_recipients(const struct quarantine_row *row, struct codec_list logged)
{
    const struct slice *names = logged.items;
    for (size_t i = 0; i < logged.count; i++) {
        if (has_recipient(row, names[i])) {
            return AGREEMENT_YES;
        }
    }
    const bool is_whole = row->recipient_count > 0 && row->recipient_count == row->recipient_total;
    return is_whole && logged.count > 0 ? AGREEMENT_NO : AGREEMENT_UNKNOWN;
}

/* Folding changes the blanks of a header. */
static void remove_blanks(struct slice text, char out[WAVE_TEXT_SIZE_MAX + 1])
{
    const char *bytes = text.data;
    size_t size = 0;
    for (size_t i = 0; i < text.size && size < WAVE_TEXT_SIZE_MAX; i++) {
        if ((unsigned char)bytes[i] > ' ') {
            out[size++] = bytes[i];
        }
    }
    out[size] = '\0';
}

/* Whether the text has only tags such as [SPAM]. If it `is_cut`, the last may lack its end. */
static bool is_tags(const char *text, size_t size, bool is_cut)
{
    bool is_open = false;
    for (size_t i = 0; i < size; i++) {
        if (!is_open && text[i] != '[') {
            return false;
        }
        is_open = text[i] != ']';
    }
    return !is_open || is_cut;
}

/* How a quarantine decodes and escapes a subject is not published, and a log's may be undecodable. */
static bool is_readable(const char *subject)
{
    static const char *const marks[] = {"=?",    "??",   "\xEF\xBF\xBD", "&#",
                                        "&amp;", "&lt;", "&gt;",         "&quot;"};
    for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++) {
        if (strstr(subject, marks[i]) != NULL) {
            return false;
        }
    }
    return true;
}

/* After logging a subject, a gateway may prepend or append any text (user guide, "Add Text to Subject").
 * Only tags are surely the gateway's, and "Invoice 12" is not "Invoice 1" with an added text. */
static enum agreement compare_subjects(const struct quarantine_row *row, struct slice subject)
{
    char shown[WAVE_TEXT_SIZE_MAX + 1];
    char logged[WAVE_TEXT_SIZE_MAX + 1];
    const bool is_cut = row->subject.size + CHARACTER_SIZE_MAX > GATEWAY_TEXT_SIZE_MAX;
    remove_blanks(row->subject, shown);
    remove_blanks(subject, logged);
    const size_t end = strlen(shown);
    const size_t logged_size = strlen(logged);
    bool may_agree = !is_readable(shown) || !is_readable(logged);
    for (size_t at = 0; at <= end; at++) {
        const size_t left = end - at;
        const size_t size = is_cut && left > at && left < logged_size ? left : logged_size;
        if (size > left || memcmp(shown + at, logged, size) != 0) {
            continue;
        }
        if (is_tags(shown, at, false) && is_tags(shown + at + size, left - size, is_cut)) {
            return AGREEMENT_YES;
        }
        may_agree = may_agree || !isdigit((unsigned char)shown[at + size]);
    }
    return may_agree ? AGREEMENT_UNKNOWN : AGREEMENT_NO;
}

struct likeness {
    enum copy_state state;
    /* Of COPY_UNSURE. */
    const char *why;
};

static struct likeness compare_spam(const struct quarantine_row *row,
                                    const struct held_message *held)
{
    const bool has_sender =
        is_same(row->sender, held->from) || is_same(row->sender, held->message->sender);
    const enum agreement recipients = compare_recipients(row, held->recipients);
    const enum agreement subjects = compare_subjects(row, held->message->subject);
    if (recipients == AGREEMENT_NO) {
        return (struct likeness){.state = COPY_GONE};
    }
    if (has_sender && row->sender.size > 0 && recipients == AGREEMENT_YES &&
        subjects == AGREEMENT_YES) {
        return (struct likeness){.state = COPY_GUESSED};
    }
    /* A filter may rewrite the subject or the From header, which not every log has. */
    if (has_sender || subjects == AGREEMENT_YES ||
        (subjects == AGREEMENT_UNKNOWN && held->from.size == 0)) {
        return (struct likeness){COPY_UNSURE, CODE_COPY_SIMILAR};
    }
    return (struct likeness){.state = COPY_GONE};
}

static struct likeness compare_by_mid(const struct lookup_visit *own,
                                      const struct quarantine_row *row,
                                      const struct held_message *held)
{
    const struct rpc_wave_message *message = held->message;
    const bool has_sender = is_same(row->sender, message->sender);
    if (row->esa_mid != message->mid || (!has_sender && message->sender.size > 0)) {
        return (struct likeness){.state = COPY_GONE};
    }
    const struct slice serial =
        own->is_manager ? origins_find(&own->lookup->origins, row->esa_host) : own->serial;
    if (serial.size > 0 && !entry_serials_equal(serial, message->serial)) {
        return (struct likeness){.state = COPY_GONE};
    }
    const enum agreement recipients = compare_recipients(row, held->recipients);
    const enum agreement subjects = compare_subjects(row, message->subject);
    if (!has_sender) {
        return (struct likeness){COPY_UNSURE, CODE_COPY_HAS_SENDER};
    }
    if (recipients == AGREEMENT_NO) {
        return (struct likeness){COPY_UNSURE, CODE_COPY_OTHER_RECIPIENTS};
    }
    if (subjects == AGREEMENT_NO) {
        return (struct likeness){COPY_UNSURE, CODE_COPY_OTHER_SUBJECT};
    }
    const bool is_sure =
        serial.size > 0 && recipients == AGREEMENT_YES && subjects == AGREEMENT_YES;
    return (struct likeness){.state = is_sure ? COPY_FOUND : COPY_GUESSED};
}

/* `is_timely`: the appliance was asked for this message's period. It matters if the row has no time. */
static struct likeness compare(const struct lookup_visit *own, const struct quarantine_row *row,
                               const struct held_message *held, bool is_timely)
{
    const bool is_spam = held_message_is_spam(held);
    /* The appliance tells whole minutes. */
    const uint64_t span_ms = (is_spam ? NEAR_MS : FAR_MS) + 60000;
    if (row->received_ms == 0 ? !is_timely : !is_within(row, held, span_ms)) {
        return (struct likeness){.state = COPY_GONE};
    }
    return is_spam ? compare_spam(row, held) : compare_by_mid(own, row, held);
}

static bool is_logged_in(const struct lookup *lookup, const struct held_message *held,
                         struct slice name)
{
    for (size_t i = 0; i < lookup->count; i++) {
        if (lookup->messages[i].message == held->message &&
            remedy_quarantine_is(lookup->messages[i].quarantine, name)) {
            return true;
        }
    }
    return false;
}

static void note_other_quarantine(struct lookup_visit *own, const struct quarantine_row *row,
                                  size_t index)
{
    struct finding *finding = &own->findings[index];
    struct slice rest = row->quarantines;
    struct slice name;
    while (remedy_quarantine_next(&rest, &name)) {
        if (!is_logged_in(own->lookup, &own->lookup->messages[index], name)) {
            (void)slice_to_text(slice_cut(name, RPC_NAME_SIZE_MAX), finding->also_in,
                                sizeof finding->also_in);
        }
    }
}

/* The message that already has this number of the quarantine; NULL if none does. */
static const struct held_message *find_owner(const struct lookup_visit *own,
                                             struct slice quarantine, uint64_t id)
{
    for (size_t i = 0; i < own->lookup->count; i++) {
        const struct held_message *held = &own->lookup->messages[i];
        if (own->findings[i].state >= COPY_GUESSED && own->findings[i].id == id &&
            is_same(held->quarantine, quarantine)) {
            return held;
        }
    }
    return NULL;
}

static void match_rows(struct lookup_visit *own, const struct quarantine_query *query,
                       const struct quarantine_rows *rows, size_t index, bool is_timely)
{
    const struct held_message *held = &own->lookup->messages[index];
    struct finding *finding = &own->findings[index];
    for (size_t i = 0; i < rows->count && finding->state < COPY_FOUND; i++) {
        const struct quarantine_row *row = &rows->rows[i];
        const enum copy_state state = compare(own, row, held, is_timely).state;
        if (state < COPY_GUESSED || state <= finding->state) {
            continue;
        }
        const struct held_message *owner = find_owner(own, held->quarantine, row->mid);
        if (owner == NULL || owner->message == held->message) {
            *finding = (struct finding){
                .state = owner == NULL ? state : COPY_SHARED, .query = *query, .id = row->mid};
            note_other_quarantine(own, row, index);
        }
    }
}

/* After match_rows() for all messages: look at the rows that are left over. */
static void note_doubts(struct lookup_visit *own, const struct quarantine_rows *rows, size_t index,
                        bool is_timely)
{
    const struct held_message *held = &own->lookup->messages[index];
    struct finding *finding = &own->findings[index];
    for (size_t i = 0; i < rows->count && !finding->has_twin; i++) {
        const struct likeness likeness = compare(own, &rows->rows[i], held, is_timely);
        if (likeness.state == COPY_GONE ||
            find_owner(own, held->quarantine, rows->rows[i].mid) != NULL) {
            continue;
        }
        if (likeness.state == COPY_UNSURE) {
            finding->doubt = likeness.why;
        } else if (likeness.state == finding->state) {
            finding->doubt = CODE_COPY_TWINS;
            finding->has_twin = true;
        }
    }
}

static bool is_searched(const struct lookup_visit *own, size_t index, struct slice quarantine)
{
    const struct held_message *held = &own->lookup->messages[index];
    return may_hold(own, held) && is_same(held->quarantine, quarantine);
}

static struct quarantine_query query_for(const struct held_message *held, struct slice name,
                                         bool is_narrow)
{
    const bool is_spam = held_message_is_spam(held);
    const uint64_t span_ms = is_narrow ? NEAR_MS : FAR_MS;
    const uint64_t at_ms = held->message->at_ms;
    return (struct quarantine_query){
        .quarantine = is_spam ? slice_of("") : name,
        .from_ms = at_ms > span_ms ? at_ms - span_ms : 1,
        .to_ms = held->last_ms + span_ms,
        .sender = is_spam ? slice_of("") : held->message->sender,
        .recipient = is_spam || is_narrow ? held->recipient : slice_of(""),
    };
}

/* Search for one message, and compare what comes with the others, too. True if there may be more. */
static bool search(struct lookup_visit *own, size_t index, struct slice name, bool is_narrow)
{
    const struct lookup *lookup = own->lookup;
    const struct held_message *held = &lookup->messages[index];
    const struct quarantine_query query =
        query_for(held, name, is_narrow || held_message_is_spam(held));
    struct quarantine_rows rows;
    struct arena arena = {0};
    const struct status status = quarantine_search(&own->visit, &query, &arena, &rows);
    if (failed(status)) {
        own->status = status;
        own->failed_quarantine = name;
    }
    for (size_t i = 0; i < lookup->count && !failed(status); i++) {
        if (is_searched(own, i, held->quarantine)) {
            match_rows(own, &query, &rows, i, i == index);
        }
    }
    for (size_t i = 0; i < lookup->count && !failed(status); i++) {
        if (is_searched(own, i, held->quarantine)) {
            note_doubts(own, &rows, i, i == index);
        }
    }
    arena_release(&arena);
    return failed(status) || rows.is_cut;
}

static bool has_failed_for(const struct lookup_visit *own, struct slice name)
{
    return slice_equal(own->failed_quarantine, name) || visit_is_over(&own->visit);
}

/* True if the quarantine of this name surely lacks the message. */
static bool look_in(struct lookup_visit *own, size_t index, struct slice name)
{
    struct finding *finding = &own->findings[index];
    if (finding->state != COPY_UNREAD || has_failed_for(own, name)) {
        return false;
    }
    const bool is_cut = search(own, index, name, false);
    if (finding->state != COPY_UNREAD || has_failed_for(own, name)) {
        return false;
    }
    if (is_cut) {
        (void)search(own, index, name, true);
    }
    if (is_cut && !has_failed_for(own, name)) {
        finding->error = CODE_COPY_TOO_MANY;
    }
    return !is_cut;
}

/* A quarantine that does not exist may look empty, so a name in capitals never shows that a copy is gone. */
static void look_for(struct lookup_visit *own, size_t index)
{
    const struct held_message *held = &own->lookup->messages[index];
    struct finding *finding = &own->findings[index];
    /* The search for another message has covered only a part of the period in which a twin may be. */
    if (finding->state == COPY_GUESSED && held_message_is_spam(held) &&
        !has_failed_for(own, held->quarantine)) {
        (void)search(own, index, held->quarantine, false);
    }
    if (held->respelt.size > 0) {
        (void)look_in(own, index, held->respelt);
    }
    if (!look_in(own, index, held->quarantine)) {
        return;
    }
    if (held->respelt.size == 0) {
        finding->state = held->is_central && !own->is_manager ? COPY_NO_ACCESS : COPY_GONE;
    } else {
        finding->error = CODE_COPY_GONE_OR_MISSPELT;
    }
}

/* The log may have been read in the wrong time zone, so spam is gone only if nothing similar is held within FAR_MS.
 * What is found so far away is never taken. Call this after look_for() for all messages. */
static void confirm_spam_gone(struct lookup_visit *own, size_t index)
{
    const struct held_message *held = &own->lookup->messages[index];
    struct finding *finding = &own->findings[index];
    if (!held_message_is_spam(held) || finding->state != COPY_GONE || finding->doubt != NULL) {
        return;
    }
    finding->state = COPY_UNREAD;
    if (has_failed_for(own, held->quarantine)) {
        return;
    }
    const struct quarantine_query query = query_for(held, held->quarantine, false);
    struct quarantine_rows rows;
    struct arena arena = {0};
    const struct status status = quarantine_search(&own->visit, &query, &arena, &rows);
    if (failed(status)) {
        own->status = status;
        own->failed_quarantine = held->quarantine;
    } else if (rows.is_cut) {
        finding->error = CODE_COPY_TOO_MANY;
    } else {
        finding->state = COPY_GONE;
    }
    for (size_t i = 0; !failed(status) && i < rows.count; i++) {
        if (compare_spam(&rows.rows[i], held).state != COPY_GONE &&
            find_owner(own, held->quarantine, rows.rows[i].mid) == NULL) {
            finding->doubt = CODE_COPY_OTHER_TIME;
        }
    }
    arena_release(&arena);
}

static void run_visit(struct visit *visit)
{
    struct lookup_visit *own = (struct lookup_visit *)visit;
    /* The entry may have been replaced while the visit waited for its turn. */
    own->status = slice_equal(visit->entry.access.serial, own->serial)
                      ? gateway_identify(visit)
                      : fail_as(STATUS_REFUSED, CODED_VISIT_LOGIN_REPLACED());
    const bool is_identified = !failed(own->status);
    for (size_t i = 0; i < own->lookup->count && is_identified; i++) {
        look_for(own, i);
    }
    for (size_t i = 0; i < own->lookup->count; i++) {
        struct finding *finding = &own->findings[i];
        confirm_spam_gone(own, i);
        if (finding->doubt != NULL && (finding->has_twin || finding->state < COPY_GUESSED)) {
            finding->state = COPY_UNSURE;
            finding->error = finding->doubt;
        }
    }
}

/* ---- On the loop ---- */

static struct coded explain_unread(struct arena *arena, const struct lookup_visit *own,
                                   const struct finding *finding)
{
    const struct status *status = own->visit.has_run ? &own->status : &own->visit.status;
    struct status why = finding->error != NULL ? reason_named(finding->error) : *status;
    if (!failed(why)) {
        why = reason_of(CODED_COPY_NO_TIME());
    }
    return coded_make(arena, CODED_AT_APPLIANCE(own->visit.name, &why));
}

/* A gateway and a management appliance may each hold a message that looks the same. */
static bool has_twin_elsewhere(const struct lookup *lookup, const struct lookup_visit *best,
                               size_t index)
{
    for (size_t i = 0; i < lookup->visit_count; i++) {
        const struct finding *other = &lookup->visits[i].findings[index];
        if (&lookup->visits[i] != best && (other->state == COPY_GUESSED || other->has_twin)) {
            return true;
        }
    }
    return false;
}

/* False if another row has the copy. */
static bool show_copy(const struct lookup *lookup, size_t index, struct rpc_held_copy *out)
{
    static const char *const names[] = {
        [COPY_NO_ACCESS] = "no_access", [COPY_GONE] = "gone",   [COPY_UNREAD] = "unread",
        [COPY_GUESSED] = "guessed",     [COPY_FOUND] = "found", [COPY_SHARED] = "",
        [COPY_UNSURE] = "unsure",
    };
    const struct held_message *held = &lookup->messages[index];
    const struct lookup_visit *best = NULL;
    struct finding finding = {0};
    for (size_t i = 0; i < lookup->visit_count; i++) {
        if (lookup->visits[i].findings[index].state > finding.state) {
            best = &lookup->visits[i];
            finding = best->findings[index];
        }
    }
    if (finding.state == COPY_GUESSED && has_twin_elsewhere(lookup, best, index)) {
        finding.state = COPY_UNSURE;
        finding.error = CODE_COPY_TWIN_ELSEWHERE;
    }
    *out = held->logged;
    out->sure = finding.state == COPY_FOUND;
    out->state = slice_of(names[out->sure && out->unlike ? COPY_GUESSED : finding.state]);
    out->appliance = held->message->appliance;
    out->mid = held->message->mid;
    out->quarantine = held->quarantine;
    out->recipient = held->recipient;
    out->sender = held->message->sender;
    out->subject = held->message->subject;
    if (best != NULL && (finding.state == COPY_UNREAD || finding.state == COPY_UNSURE)) {
        out->error_coded = explain_unread(&lookup->call->arena, best, &finding);
        out->error = out->error_coded.text;
    }
    if (best != NULL && finding.state >= COPY_GUESSED) {
        out->id = finding.id;
        out->also_in = slice_of(best->findings[index].also_in);
        out->generation = best->visit.entry.generation;
        out->search = (struct rpc_quarantine_search){
            .quarantine = held_message_is_spam(held) ? held->quarantine : finding.query.quarantine,
            .appliance = slice_of(best->visit.name),
            .sender = finding.query.sender,
            .recipient = finding.query.recipient,
            .since_ms = finding.query.from_ms,
            .until_ms = finding.query.to_ms,
        };
    }
    return finding.state != COPY_SHARED;
}

static void finish(const struct lookup *lookup)
{
    struct rpc_held_copy *copies = arena_alloc(&lookup->call->arena, lookup->count, sizeof *copies);
    size_t count = 0;
    /* The last message of which a policy, virus or outbreak quarantine has a copy. */
    const struct rpc_wave_message *last = NULL;
    for (size_t i = 0; i < lookup->count; i++) {
        const struct held_message *held = &lookup->messages[i];
        struct rpc_held_copy *copy = &copies[count];
        count += show_copy(lookup, i, copy);
        if (copy->id != 0 && !held_message_is_spam(held)) {
            copy->further = held->message == last;
            last = held->message;
        }
    }
    lookup->found(lookup->call, (struct codec_list){copies, count});
}

static void on_visited(struct visit *visit)
{
    struct lookup *lookup = ((struct lookup_visit *)visit)->lookup;
    if (++lookup->done_count < lookup->visit_count) {
        return;
    }
    if (!lookup->call->answered) {
        finish(lookup);
    }
    call_release(lookup->call);
}

/* The entry gets a visit if it may hold one of the messages. */
static void add_visit(struct lookup *lookup, const struct entry_access *access)
{
    struct lookup_visit *own = &lookup->visits[lookup->visit_count];
    bool is_needed = false;
    own->lookup = lookup;
    own->serial = access->serial;
    own->is_manager = entry_is_manager(access);
    own->findings = arena_alloc(&lookup->call->arena, lookup->count, sizeof *own->findings);
    for (size_t i = 0; i < lookup->count; i++) {
        if (may_hold(own, &lookup->messages[i])) {
            own->findings[i].state = COPY_UNREAD;
            is_needed = true;
        }
    }
    own->visit.deadline_ms = survey_deadline_ms(lookup->call);
    own->visit.run = run_visit;
    own->visit.done = on_visited;
    (void)slice_to_text(access->name, own->visit.name, sizeof own->visit.name);
    lookup->visit_count += is_needed;
}

static struct status plan_visits(struct lookup *lookup)
{
    struct store *store = lookup->call->daemon->store;
    struct arena *arena = &lookup->call->arena;
    struct entries_view view;
    struct status status = store_entries(store, arena, &view);
    if (!failed(status)) {
        status = origins_load(store, arena, &lookup->origins);
    }
    if (failed(status)) {
        return status;
    }
    const struct appliance_entry *entries = view.entries.items;
    lookup->visits = arena_alloc(arena, view.entries.count, sizeof *lookup->visits);
    for (size_t i = 0; i < view.entries.count; i++) {
        if (entry_has_rest(&entries[i])) {
            add_visit(lookup, &entries[i].access);
        }
    }
    return OK;
}

void held_copies_find(struct call *call, struct codec_list messages, held_copies_found found)
{
    struct lookup *lookup = arena_alloc(&call->arena, 1, sizeof *lookup);
    *lookup = (struct lookup){
        .call = call, .messages = messages.items, .count = messages.count, .found = found};
    const struct status status = plan_visits(lookup);
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    if (lookup->visit_count == 0) {
        finish(lookup);
        return;
    }
    call_hold(call);
    for (size_t i = 0; i < lookup->visit_count; i++) {
        visit_begin(call->daemon, &lookup->visits[i].visit);
    }
}
