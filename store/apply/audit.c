/*
 * Writing and verifying audit lines.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "audit.h"

#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>

#include "apply.h"
#include "base/array.h"
#include "base/hex.h"
#include "rows/archive_row.h"
#include "rows/command_fields.h"
#include "rows/entry_row.h"
#include "rows/registered_machine.h"
#include "rows/rows.h"
#include "store/alerts.h"
#include "store/join_refusals.h"
#include "store/retention_view.h"

/* Bytes of a recovery's source that fit beside lineage and name; the row of the cluster has it
 * whole. It is plain ASCII, so that a cut is never within a character. */
#define AUDIT_SOURCE_MAX 140

#define MAILBOX_USER_LEVEL 7 /* From this level on, the audit says whose mailbox is collected. */
#define DETAIL_LEVEL 9       /* From this level on, a line has its `detail`. */
#define FAILURES_LEVEL 2     /* The cluster's level from which on the audit says "failed". */

static const struct codec_field audit_fields[] = {
    CODEC_FIELD(struct audit_view, 1, sequence, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct audit_view, 2, index, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct audit_view, 3, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct audit_view, 4, actor, CODEC_TEXT, STORE_ACTOR_SIZE_MAX),
    CODEC_OPTIONAL(struct audit_view, 5, origin, CODEC_TEXT, STORE_ACTOR_SIZE_MAX),
    CODEC_FIELD(struct audit_view, 6, command, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct audit_view, 7, target, CODEC_TEXT, AUDIT_TARGET_SIZE),
    CODEC_FIELD(struct audit_view, 8, outcome, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct audit_view, 9, comment, CODEC_TEXT, STORE_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct audit_view, 10, evidence, CODEC_BYTES, STORE_PEM_SIZE_MAX),
    CODEC_OPTIONAL(struct audit_view, 11, detail, CODEC_TEXT, STORE_NAME_SIZE_MAX),
};
static const struct codec audit_codec = CODEC(struct audit_view, "audit", audit_fields);

static void print_text(char out[AUDIT_TARGET_SIZE], struct slice text, const char *note)
{
    (void)snprintf(out, AUDIT_TARGET_SIZE, "%.*s%s", (int)text.size,
                   text.size == 0 ? "" : (const char *)text.data, note);
}

static void print_number(char out[AUDIT_TARGET_SIZE], const char *what, uint64_t number)
{
    (void)snprintf(out, AUDIT_TARGET_SIZE, "%s %llu", what, (unsigned long long)number);
}

/* "key epoch 3", of the field key_epoch. */
static void print_field(char out[AUDIT_TARGET_SIZE], const char *field, uint64_t number)
{
    print_number(out, field, number);
    for (char *at = strchr(out, '_'); at != NULL; at = strchr(at, '_')) {
        *at = ' ';
    }
}

static void print_member(struct txn *txn, uint64_t node_id, const char *note,
                         char out[AUDIT_TARGET_SIZE])
{
    struct member member;
    if (member_row_get(txn, node_id, &member)) {
        print_text(out, member.name, note);
    } else {
        print_number(out, "node", node_id);
    }
}

/* ---- What the table calls OWN: print_NAME() ---- */

static void print_standing_set(struct txn *txn, const struct command *command,
                               char out[AUDIT_TARGET_SIZE])
{
    (void)txn;
    print_text(out,
               slice_of(command->body.standing_set.standing == STANDING_JOINING ? "joining"
                                                                                : "standalone"),
               "");
}

static void print_export_pause(struct txn *txn, const struct command *command,
                               char out[AUDIT_TARGET_SIZE])
{
    (void)txn;
    print_text(out, slice_of(command->body.export_pause.paused ? "pause" : "resume"), "");
}

static struct slice role_word(uint64_t role)
{
    static const char *const words[] = {[ROLE_VIEWER] = "viewer",
                                        [ROLE_OPERATOR] = "operator",
                                        [ROLE_ADMIN] = "admin",
                                        [ROLE_FEED] = "feed",
                                        [ROLE_HELPDESK] = "helpdesk"};
    return slice_of(role < COUNT(words) && words[role] != NULL ? words[role] : "");
}

static void print_operator_role(struct txn *txn, const struct command *command,
                                char out[AUDIT_TARGET_SIZE])
{
    const struct operator_role *change = &command->body.operator_role;
    /* Nobody becomes a feed, and every release writes that attempt without the role. */
    const struct slice role = role_word(change->role == ROLE_FEED ? ROLE_NONE : change->role);
    (void)txn;
    (void)snprintf(out, AUDIT_TARGET_SIZE, "%.*s%s%.*s", SLICE_ARG(change->name),
                   role.size > 0 ? " to " : "", SLICE_ARG(role));
}

static void print_factor_require(struct txn *txn, const struct command *command,
                                 char out[AUDIT_TARGET_SIZE])
{
    (void)txn;
    print_text(out, slice_of(command->body.factor_require.everybody ? "everybody" : "removal"), "");
}

static void print_entry_see(struct txn *txn, const struct command *command,
                            char out[AUDIT_TARGET_SIZE])
{
    const struct entry_see *see = &command->body.entry_see;
    (void)txn;
    (void)snprintf(out, AUDIT_TARGET_SIZE, "%.*s: %s", SLICE_ARG(see->name),
                   sight_name(see->look.sight));
}

/* "1200 records: mail older than 90d", or "1200 records: records_max 5000". */
static void print_deletion_confirm(struct txn *txn, const struct command *command,
                                   char out[AUDIT_TARGET_SIZE])
{
    const struct deletion_confirm *confirm = &command->body.deletion_confirm;
    const unsigned long long count = confirm->record_count;
    (void)txn;
    if (confirm->reason == DELETION_AGE) {
        (void)snprintf(out, AUDIT_TARGET_SIZE, "%llu records: %s older than %llud", count,
                       retention_class_name((enum retention_class)confirm->retention_class),
                       (unsigned long long)confirm->days);
    } else if (confirm->reason == DELETION_FUTURE) {
        (void)snprintf(out, AUDIT_TARGET_SIZE, "%llu records: %s dated in the future", count,
                       retention_class_name((enum retention_class)confirm->retention_class));
    } else {
        (void)snprintf(out, AUDIT_TARGET_SIZE, "%llu records: %s %llu", count,
                       deletion_reason_name((enum deletion_reason)confirm->reason),
                       (unsigned long long)confirm->limit);
    }
}

/* The import, the appliance, or both. The deletion log has the figures. */
static void print_records_undo(struct txn *txn, const struct command *command,
                               char out[AUDIT_TARGET_SIZE])
{
    const struct records_undo *undo = &command->body.records_undo;
    (void)txn;
    if (undo->run.size > 0 && undo->serial.size > 0) {
        (void)snprintf(out, AUDIT_TARGET_SIZE, "%.*s (%.*s)", SLICE_ARG(undo->run),
                       SLICE_ARG(undo->serial));
    } else {
        const struct slice name = undo->run.size > 0 ? undo->run : undo->serial;
        (void)snprintf(out, AUDIT_TARGET_SIZE, "%.*s", SLICE_ARG(name));
    }
}

static void print_retention_set(struct txn *txn, const struct command *command,
                                char out[AUDIT_TARGET_SIZE])
{
    const struct retention_set *set = &command->body.retention_set;
    const char *name = retention_class_name((enum retention_class)set->retention_class);
    (void)txn;
    if (set->days == RETENTION_FOREVER) {
        (void)snprintf(out, AUDIT_TARGET_SIZE, "%s forever", name);
    } else {
        (void)snprintf(out, AUDIT_TARGET_SIZE, "%s %llud", name, (unsigned long long)set->days);
    }
}

/* A title may be longer than a line of the audit. */
static void print_title(char out[AUDIT_TARGET_SIZE], struct slice title)
{
    print_text(out, slice_cut(title, AUDIT_TARGET_SIZE - 1), "");
}

static void print_proxy_enable(struct txn *txn, const struct command *command,
                               char out[AUDIT_TARGET_SIZE])
{
    const struct proxy_enable *proxy = &command->body.proxy_enable;
    (void)txn;
    (void)snprintf(out, AUDIT_TARGET_SIZE, "%soperators=%.*s viewers=%.*s helpdesk=%.*s",
                   proxy->allow_delete ? "allow-delete " : "",
                   SLICE_ARG(slice_cut(proxy->operators, AUDIT_TARGET_SIZE / 4)),
                   SLICE_ARG(slice_cut(proxy->viewers, AUDIT_TARGET_SIZE / 4)),
                   SLICE_ARG(slice_cut(proxy->helpdesk, AUDIT_TARGET_SIZE / 4)));
}

/* "alert 7", or "3 alerts (7, 8, 12) as spam". A list that is too long ends with "...". */
static void print_alerts_close(struct txn *txn, const struct command *command,
                               char out[AUDIT_TARGET_SIZE])
{
    const struct alerts_close *close = &command->body.alerts_close;
    const size_t count = close->alerts.count;
    const char *as = close->verdict != ALERT_VERDICT_NONE ? " as " : "";
    char numbers[AUDIT_TARGET_SIZE - sizeof "128 alerts () as phishing"] = "";
    size_t size = 0;
    size_t listed = 0;
    (void)txn;
    for (; listed < count && size + sizeof ", 18446744073709551615, ..." < sizeof numbers;
         listed++) {
        size += (size_t)snprintf(numbers + size, sizeof numbers - size, "%s%llu",
                                 listed > 0 ? ", " : "",
                                 (unsigned long long)close->alerts.items[listed].number);
    }
    if (count == 1) {
        (void)snprintf(out, AUDIT_TARGET_SIZE, "alert %s%s%s", numbers, as,
                       alert_verdict_name(close->verdict));
    } else {
        (void)snprintf(out, AUDIT_TARGET_SIZE, "%zu alerts (%s%s)%s%s", count, numbers,
                       listed < count ? ", ..." : "", as, alert_verdict_name(close->verdict));
    }
}

static void print_release_ask(struct txn *txn, const struct command *command,
                              char out[AUDIT_TARGET_SIZE])
{
    const struct release_ask *ask = &command->body.release_ask;
    (void)txn;
    (void)snprintf(out, AUDIT_TARGET_SIZE, "%.*s (%.*s, MID %llu)",
                   SLICE_ARG(slice_cut(ask->recipient, AUDIT_TARGET_SIZE / 2)),
                   SLICE_ARG(ask->serial), (unsigned long long)ask->mid);
}

static void print_own_domains_set(struct txn *txn, const struct command *command,
                                  char out[AUDIT_TARGET_SIZE])
{
    (void)txn;
    print_title(out, command->body.own_domains_set.domains);
}

static void print_case_new(struct txn *txn, const struct command *command,
                           char out[AUDIT_TARGET_SIZE])
{
    (void)txn;
    print_title(out, command->body.case_new.title);
}

static void print_case_contain(struct txn *txn, const struct command *command,
                               char out[AUDIT_TARGET_SIZE])
{
    (void)txn;
    print_title(out, command->body.case_contain.opening.title);
}

static void print_case_mirror(struct txn *txn, const struct command *command,
                              char out[AUDIT_TARGET_SIZE])
{
    (void)txn;
    print_title(out, command->body.case_mirror.content.title);
}

static void print_export_consent(struct txn *txn, const struct command *command,
                                 char out[AUDIT_TARGET_SIZE])
{
    bool given = command->body.export_consent.consent == CONSENT_GIVEN;
    (void)txn;
    print_text(out, slice_of(given ? "enable" : "disable"), "");
}

static void print_export_select(struct txn *txn, const struct command *command,
                                char out[AUDIT_TARGET_SIZE])
{
    (void)txn;
    print_text(out, slice_of(command->body.export_select.only_threats ? "threats" : "all"), "");
}

/* "Block this domain: sender.example", cut at a character. */
static void print_ask(const struct action_ask *ask, char out[AUDIT_TARGET_SIZE])
{
    (void)snprintf(out, AUDIT_TARGET_SIZE, "%.*s: %.*s", SLICE_ARG(ask->title),
                   SLICE_ARG(ask->value));
    for (size_t size = strlen(out); size > 0 && !slice_is_text(slice_of(out));) {
        out[--size] = '\0';
    }
}

static void print_action_ask(struct txn *txn, const struct command *command,
                             char out[AUDIT_TARGET_SIZE])
{
    (void)txn;
    print_ask(&command->body.action_ask, out);
}

static void print_remedy_ask(struct txn *txn, const struct command *command,
                             char out[AUDIT_TARGET_SIZE])
{
    (void)txn;
    print_ask(&command->body.remedy_ask.ask, out);
}

static void print_moves_ask(struct txn *txn, const struct command *command,
                            char out[AUDIT_TARGET_SIZE])
{
    const struct moves_ask *ask = &command->body.moves_ask;
    const size_t count = ask->copies.count;
    /* The last copy of a person's order is the list, or a confirmed message. */
    const struct move_copy last = count > 0 ? ask->copies.items[count - 1] : (struct move_copy){0};
    const bool is_named = last.members.count > 0 || last.confirmed.count > 0;
    const struct slice mailbox =
        is_named ? slice_cut(last.mailbox, AUDIT_TARGET_SIZE / 2) : slice_of("");
    (void)txn;
    (void)snprintf(out, AUDIT_TARGET_SIZE, "casebook %llu, copies %zu%s%.*s",
                   (unsigned long long)ask->casebook, count, is_named ? ", " : "",
                   SLICE_ARG(mailbox));
}

static const char *settled_word(uint64_t state)
{
    static const char *const words[] = {
        [ACTION_DONE] = "done", [ACTION_FAILED] = "failed", [ACTION_UNKNOWN] = "outcome unknown"};
    return state >= ACTION_DONE && state <= ACTION_UNKNOWN ? words[state] : "";
}

static void print_action_settle(struct txn *txn, const struct command *command,
                                char out[AUDIT_TARGET_SIZE])
{
    const struct action_settle *settle = &command->body.action_settle;
    (void)txn;
    (void)snprintf(out, AUDIT_TARGET_SIZE, "action %llu: %s", (unsigned long long)settle->number,
                   settled_word(settle->state));
}

static void print_remedy_settle(struct txn *txn, const struct command *command,
                                char out[AUDIT_TARGET_SIZE])
{
    const struct remedy_settle *settle = &command->body.remedy_settle;
    (void)txn;
    (void)snprintf(out, AUDIT_TARGET_SIZE, "action %llu (%.*s): %s",
                   (unsigned long long)settle->number, SLICE_ARG(settle->outcome.appliance),
                   settled_word(settle->outcome.state));
}

static void print_dead_letter_retry(struct txn *txn, const struct command *command,
                                    char out[AUDIT_TARGET_SIZE])
{
    (void)txn;
    print_number(out, "record", command->body.dead_letter_retry.sequence);
}

static void print_dead_letter_discard(struct txn *txn, const struct command *command,
                                      char out[AUDIT_TARGET_SIZE])
{
    (void)txn;
    print_number(out, "record", command->body.dead_letter_discard.sequence);
}

static void print_key_reseal(struct txn *txn, const struct command *command,
                             char out[AUDIT_TARGET_SIZE])
{
    (void)txn;
    print_number(out, "key epoch", command->body.key_reseal.epoch);
}

static void print_registration_choose(struct txn *txn, const struct command *command,
                                      char out[AUDIT_TARGET_SIZE])
{
    const struct registration_choose *chosen = &command->body.registration_choose;
    char region[STORE_REGION_SIZE_MAX + 4] = "";
    if (cluster_has_level(txn, REGISTRATION_OWNER_LEVEL)) {
        (void)snprintf(region, sizeof region, " (%.*s)", SLICE_ARG(chosen->region));
    }
    print_text(out, chosen->through, region);
}

static void print_registration_record(struct txn *txn, const struct command *command,
                                      char out[AUDIT_TARGET_SIZE])
{
    const struct registration_record *record = &command->body.registration_record;
    if (record->name.size > 0) {
        print_text(out, record->name, "");
    } else {
        print_member(txn, record->node_id, "", out);
    }
}

static void print_member_remove(struct txn *txn, const struct command *command,
                                char out[AUDIT_TARGET_SIZE])
{
    const struct member_remove *remove = &command->body.member_remove;
    struct registration_view registration;
    registration_row_get(txn, &registration);
    const char *note = "";
    if (remove->rollback) {
        note = " (admission rolled back)";
    } else if (remove->force && registration_exists(&registration) &&
               registration.node_id == remove->node_id) {
        note = " (forced; the registration stays with the cluster)";
    } else if (remove->force) {
        note = " (forced)";
    }
    print_member(txn, remove->node_id, note, out);
}

static void print_member_admit(struct txn *txn, const struct command *command,
                               char out[AUDIT_TARGET_SIZE])
{
    const struct member_admit *admit = &command->body.member_admit;
    (void)txn;
    print_text(out, admit->member.name,
               admit->cloud_check == CLOUD_CHECK_UNREACHABLE
                   ? " (the cloud could not be asked for its serial)"
                   : "");
}

static void print_join_refuse(struct txn *txn, const struct command *command,
                              char out[AUDIT_TARGET_SIZE])
{
    const struct join_refuse *refuse = &command->body.join_refuse;
    struct join_token_view token;
    const bool is_last =
        row_get(txn, TABLE_JOIN_TOKEN, refuse->token_id, &join_token_view_codec, &token) &&
        token.refusal_count + 1 == (cluster_has_level(txn, JOIN_REFUSAL_LEVEL)
                                        ? JOIN_OTHER_REFUSALS_MAX
                                        : STORE_JOIN_REFUSALS_MAX);
    print_text(out, refuse->name,
               is_last ? " (further refusals with this token are not recorded)" : "");
}

static void print_cluster_recover(struct txn *txn, const struct command *command,
                                  char out[AUDIT_TARGET_SIZE])
{
    const struct cluster_recover *recover = &command->body.cluster_recover;
    (void)txn;
    (void)snprintf(
        out, AUDIT_TARGET_SIZE, "lineage %llu on %.*s from %.*s",
        (unsigned long long)recover->lineage, (int)recover->member.name.size,
        recover->member.name.size == 0 ? "" : (const char *)recover->member.name.data,
        (int)(recover->source.size > AUDIT_SOURCE_MAX ? AUDIT_SOURCE_MAX : recover->source.size),
        recover->source.size == 0 ? "" : (const char *)recover->source.data);
}

static void print_key_rotate(struct txn *txn, const struct command *command,
                             char out[AUDIT_TARGET_SIZE])
{
    const struct key_rotate *rotate = &command->body.key_rotate;
    (void)txn;
    int size = (int)(rotate->reason.size > AUDIT_SOURCE_MAX ? 0 : rotate->reason.size);
    (void)snprintf(out, AUDIT_TARGET_SIZE, "key epoch %llu%s%.*s",
                   (unsigned long long)rotate->epoch, size == 0 ? "" : ": ", size,
                   size == 0 ? "" : (const char *)rotate->reason.data);
}

uint64_t audit_trim_last(const struct head *head, uint64_t sequence)
{
    uint64_t last = head->audit_trimmed + STORE_AUDIT_TRIM_MAX;
    last = sequence < last ? sequence : last;
    last = last < head->audit_sequence ? last : head->audit_sequence - 1;
    return last > head->audit_trimmed ? last : head->audit_trimmed;
}

bool audit_hash_of(struct txn *txn, uint64_t sequence, uint8_t out[STORE_HASH_SIZE])
{
    uint64_t key;
    struct slice stored;
    if (!txn_get(txn, TABLE_AUDIT, u64_key(sequence, &key), &stored) ||
        stored.size < STORE_HASH_SIZE) {
        return false;
    }
    memcpy(out, stored.data, STORE_HASH_SIZE);
    return true;
}

static void print_audit_trim(struct txn *txn, const struct command *command,
                             char out[AUDIT_TARGET_SIZE])
{
    uint8_t hash[STORE_HASH_SIZE];
    char hex[2 * STORE_HASH_SIZE + 1] = "nothing";
    uint64_t last = audit_trim_last(txn->head, command->body.audit_trim.sequence);
    if (last > txn->head->audit_trimmed && audit_hash_of(txn, last, hash)) {
        hex_encode((struct slice){.data = hash, .size = sizeof hash}, hex);
    }
    (void)snprintf(out, AUDIT_TARGET_SIZE, "up to line %llu, whose hash is %s",
                   (unsigned long long)last, hex);
}

static const char *quarantine_note(uint64_t step)
{
    switch ((enum quarantine)step) {
    case QUARANTINE_NONE: return " (back)";
    case QUARANTINE_TOLD: return " (damaged data)";
    case QUARANTINE_ASKED: return " (damaged data, to be rebuilt)";
    case QUARANTINE_OUT: return " (out of the configuration)";
    }
    return "";
}

static void print_member_quarantine(struct txn *txn, const struct command *command,
                                    char out[AUDIT_TARGET_SIZE])
{
    const struct member_quarantine *quarantine = &command->body.member_quarantine;
    print_member(txn, quarantine->node_id, quarantine_note(quarantine->step), out);
}

/* Below MAILBOX_USER_LEVEL, members of an earlier release write the URL alone. The cuts leave room for all three. */
static void print_mailbox_enable(struct txn *txn, const struct command *command,
                                 char out[AUDIT_TARGET_SIZE])
{
    const struct mailbox_place *place = &command->body.mailbox_enable.place;
    if (!cluster_has_level(txn, MAILBOX_USER_LEVEL)) {
        print_text(out, place->url, "");
        return;
    }
    (void)snprintf(out, AUDIT_TARGET_SIZE, "%.*s for %.*s, folder %.*s",
                   SLICE_ARG(slice_cut(place->url, 80)), SLICE_ARG(slice_cut(place->user, 100)),
                   SLICE_ARG(slice_cut(place->folder, 60)));
}

/* Below the ledger's level, members of an earlier release write the URLs alone. */
static void print_archive_enable(struct txn *txn, const struct command *command,
                                 char out[AUDIT_TARGET_SIZE])
{
    const struct archive_enable *enable = &command->body.archive_enable;
    if (!cluster_has_level(txn, ARCHIVE_LEDGER_LEVEL)) {
        print_text(out, enable->place.urls, "");
        return;
    }
    (void)snprintf(out, AUDIT_TARGET_SIZE, "%.*s with the prefix %.*s%s",
                   SLICE_ARG(slice_cut(enable->place.urls, AUDIT_SOURCE_MAX)),
                   SLICE_ARG(enable->place.prefix),
                   enable->adopted_before_ms != 0 ? " (adopted)" : "");
}

static void print_archive_repair(struct txn *txn, const struct command *command,
                                 char out[AUDIT_TARGET_SIZE])
{
    (void)txn;
    (void)snprintf(out, AUDIT_TARGET_SIZE, "%llu messages",
                   (unsigned long long)command->body.archive_repair.difference.count);
}

static void print_archive_expire(struct txn *txn, const struct command *command,
                                 char out[AUDIT_TARGET_SIZE])
{
    char text[ARCHIVE_SUM_TEXT_SIZE];
    struct archive_view row;
    (void)archive_row_get(txn, &row);
    (void)snprintf(
        out, AUDIT_TARGET_SIZE, "%s, older than %llud",
        archive_sum_format(archive_sum_due(&row.months, &command->body.archive_expire), text),
        (unsigned long long)row.retention_days);
}

static void print_archive_forget(struct txn *txn, const struct command *command,
                                 char out[AUDIT_TARGET_SIZE])
{
    struct archive_view row;
    (void)command;
    (void)archive_row_get(txn, &row);
    (void)archive_sum_format(archive_sum_absent(&row.months), out);
}

/* ---- The table's columns on the audit ---- */

struct column {
    enum {
        TARGET_NONE, /* No line. */
        TARGET_ALONE,
        TARGET_TEXT,
        TARGET_NUMBER,
        TARGET_MEMBER,
        TARGET_OWN,
    } kind;
    size_t offset;    /* Of the field in the command's body. */
    const char *what; /* Its name. */
    void (*print)(struct txn *txn, const struct command *command, char out[AUDIT_TARGET_SIZE]);
};

/* A field of another type than the column says does not compile. */
#define TEXT_AT(name, field)                                                                       \
    _Generic(((struct name *)NULL)->field, struct slice : offsetof(struct name, field))
#define NUMBER_AT(name, field)                                                                     \
    _Generic(((struct name *)NULL)->field, uint64_t : offsetof(struct name, field))
#define COLUMN_NONE(name, field) .offset = 0
#define COLUMN_ALONE(name, field) .offset = 0
#define COLUMN_TEXT(name, field) .offset = TEXT_AT(name, field)
#define COLUMN_NUMBER(name, field) .offset = NUMBER_AT(name, field), .what = #field
#define COLUMN_MEMBER(name, field) .offset = NUMBER_AT(name, field)
#define COLUMN_OWN(name, field) .print = print_##name

static const struct column columns[COMMAND_TYPE_COUNT] = {
#define ROW(type, number, name, level, read, target, field)                                        \
    [type] = {.kind = TARGET_##target, COLUMN_##target(name, field)},
    COMMANDS(ROW)
#undef ROW
};

bool audit_covers(enum command_type type)
{
    return columns[type].kind != TARGET_NONE;
}

/* False if the registration is not that of an appliance, or older members write the line, too. */
static bool print_registered_appliance(struct txn *txn, char out[AUDIT_TARGET_SIZE])
{
    struct registration_view registration;
    struct entries_view entries;
    registration_row_get(txn, &registration);
    if (!registration_is_of_appliance(&registration, registration.serial) ||
        !registration_knows_appliances(txn)) {
        return false;
    }
    (void)entry_row_get(txn, &entries);
    const struct appliance_entry *entry = entry_find_serial(&entries, registration.serial);
    const struct slice name = entry != NULL ? entry->access.name : registration.serial;
    (void)snprintf(out, AUDIT_TARGET_SIZE, "appliance %.*s", SLICE_ARG(name));
    return true;
}

void audit_target(struct txn *txn, const struct command *command, char out[AUDIT_TARGET_SIZE])
{
    const struct column *column = &columns[command->type];
    const void *field = (const char *)&command->body + column->offset;
    out[0] = '\0';
    if (command->type == COMMAND_DEREGISTRATION_BEGIN && print_registered_appliance(txn, out)) {
        return;
    }
    switch (column->kind) {
    case TARGET_NONE:
    case TARGET_ALONE: return;
    case TARGET_TEXT: print_text(out, *(const struct slice *)field, ""); return;
    case TARGET_NUMBER: print_field(out, column->what, *(const uint64_t *)field); return;
    case TARGET_MEMBER: print_member(txn, *(const uint64_t *)field, "", out); return;
    case TARGET_OWN: column->print(txn, command, out); return;
    }
}

static bool hash_line(const uint8_t before[STORE_HASH_SIZE], struct slice line,
                      uint8_t out[STORE_HASH_SIZE])
{
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool good = context != NULL && EVP_DigestInit_ex(context, EVP_sha256(), NULL) == 1 &&
                EVP_DigestUpdate(context, before, STORE_HASH_SIZE) == 1 &&
                EVP_DigestUpdate(context, line.data, line.size) == 1 &&
                EVP_DigestFinal_ex(context, out, NULL) == 1;
    EVP_MD_CTX_free(context);
    return good;
}

/* A command that notes a refusal by the cloud succeeds, but its line says "failed". Below FAILURES_LEVEL some
 * members may run a program that does not write that, and all must write the same line. */
static const char *outcome_of(struct txn *txn, const struct command *command, enum refusal refusal)
{
    struct cluster_view cluster = {0};
    bool bad = (command->type == COMMAND_CREDENTIAL_VERIFIED &&
                !command->body.credential_verified.valid) ||
               command->type == COMMAND_REGISTRATION_FAIL;
    return bad && refusal == REFUSAL_NONE && cluster_row_get(txn, &cluster) &&
                   cluster.level >= FAILURES_LEVEL
               ? "failed"
               : refusal_name(refusal);
}

static struct slice detail_of(struct txn *txn, const struct command *command)
{
    struct slice detail = {0};
    struct join_token_view token;
    if (command->type == COMMAND_OPERATOR_PUT) {
        detail = role_word(command->body.operator_put.role);
    } else if (command->type == COMMAND_API_TOKEN_CREATE) {
        detail = role_word(command->body.api_token_create.role);
    } else if (command->type == COMMAND_JOIN_TOKEN_CREATE) {
        detail = command->body.join_token_create.for_name;
    } else if (command->type == COMMAND_JOIN_TOKEN_REVOKE &&
               row_get(txn, TABLE_JOIN_TOKEN, command->body.join_token_revoke.token_id,
                       &join_token_view_codec, &token)) {
        detail = token.for_name;
    }
    return detail.size > 0 && cluster_has_level(txn, DETAIL_LEVEL) ? detail : (struct slice){0};
}

void audit_write(struct txn *txn, uint64_t index, const struct command *command,
                 const char target[AUDIT_TARGET_SIZE], enum refusal refusal)
{
    if (failed(txn->status)) {
        return;
    }
    const struct audit_view line = {
        .sequence = txn->head->audit_sequence + 1,
        .index = index,
        .at_ms = command->stamp.at_ms,
        .actor = command->stamp.actor,
        .origin = command->stamp.origin,
        .command = slice_of(command_name(command->type)),
        .target = slice_of(target),
        .outcome = slice_of(outcome_of(txn, command, refusal)),
        .comment = command->stamp.comment,
        .detail = detail_of(txn, command),
        .evidence = command->type == COMMAND_MEMBER_ADMIT ? command->body.member_admit.statement
                                                          : (struct slice){0},
    };
    uint8_t hash[STORE_HASH_SIZE] = {0};
    struct buffer *row = &txn->scratch;
    buffer_clear(row);
    struct status status = buffer_try_append(row, hash, sizeof hash)
                               ? codec_encode(&audit_codec, CODEC_TAGS, &line, row)
                               : fail(STATUS_NO_MEMORY, "write the audit");
    if (failed(status)) {
        txn_fail(txn, wrap(status, "write the audit"));
        return;
    }
    struct slice encoded = {.data = row->data + sizeof hash, .size = row->size - sizeof hash};
    if (!hash_line(txn->head->audit_hash, encoded, hash)) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "hash the audit"));
        return;
    }
    memcpy(row->data, hash, sizeof hash);
    uint64_t key;
    txn_append(txn, TABLE_AUDIT, u64_key(line.sequence, &key), buffer_slice(row));
    txn->head->audit_sequence = line.sequence;
    memcpy(txn->head->audit_hash, hash, sizeof hash);
}

void audit_decode(struct txn *txn, struct slice stored, struct audit_view *out)
{
    if (stored.size < STORE_HASH_SIZE) {
        txn_fail(txn, fail(STATUS_CORRUPT, "an audit line of %zu bytes", stored.size));
        return;
    }
    struct slice line = {.data = (const char *)stored.data + STORE_HASH_SIZE,
                         .size = stored.size - STORE_HASH_SIZE};
    row_decode(txn, line, &audit_codec, out);
    memcpy(out->hash, stored.data, STORE_HASH_SIZE);
}

struct status audit_verify(struct txn *txn)
{
    uint8_t before[STORE_HASH_SIZE];
    uint8_t hash[STORE_HASH_SIZE];
    uint64_t expected = txn->head->audit_trimmed + 1;
    memcpy(before, txn->head->audit_anchor, sizeof before);
    struct scan scan;
    scan_open(&scan, txn, TABLE_AUDIT);
    for (bool more = scan_first(&scan); more; more = scan_next(&scan), expected++) {
        uint64_t sequence = u64_of_key(txn, scan.key);
        struct slice line = {.data = (const char *)scan.value.data + STORE_HASH_SIZE,
                             .size = scan.value.size - STORE_HASH_SIZE};
        if (sequence != expected) {
            txn_fail(txn, fail(STATUS_CORRUPT, "audit entry %llu is missing",
                               (unsigned long long)expected));
        } else if (scan.value.size < STORE_HASH_SIZE) {
            txn_fail(txn, fail(STATUS_CORRUPT, "audit entry %llu is truncated",
                               (unsigned long long)expected));
        } else if (!hash_line(before, line, hash)) {
            txn_fail(txn, fail(STATUS_NO_MEMORY, "hash the audit"));
        } else if (memcmp(hash, scan.value.data, sizeof hash) != 0) {
            txn_fail(txn, fail(STATUS_CORRUPT, "audit entry %llu was changed or moved",
                               (unsigned long long)expected));
        }
        memcpy(before, hash, sizeof before);
    }
    scan_close(&scan);
    if (!failed(txn->status) && (expected - 1 != txn->head->audit_sequence ||
                                 memcmp(before, txn->head->audit_hash, sizeof before) != 0)) {
        txn_fail(txn,
                 fail(STATUS_CORRUPT, "audit entry %llu is missing", (unsigned long long)expected));
    }
    return txn->status;
}
