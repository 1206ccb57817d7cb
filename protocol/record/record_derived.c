/*
 * Keys derived from what a record says, and the questions that they answer.
 *
 * A key is found by equality alone, so what people ask for in parts is stored in parts: a domain
 * under each of its parents, an address under its networks, a name by its first letters, a text by
 * its words, and, where a script puts no blanks between words, by each two letters that stand
 * together. A question is cut up in the same way; record_answers() then looks at the text itself.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "record_derived.h"

#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "base/units.h"
#include "message_amount.h"
#include "network.h"
#include "protocol/delivery.h"
#include "protocol/header_address.h"
#include "protocol/link.h"
#include "protocol/link_visit.h"
#include "protocol/lookalike.h"
#include "protocol/observables.h"
#include "protocol/record_details.h"
#include "protocol/record_email.h"
#include "protocol/record_fact.h"
#include "protocol/record_judgement.h"
#include "protocol/record_key_walk.h"
#include "protocol/record_making.h"
#include "protocol/record_names.h"
#include "protocol/record_outcome.h"
#include "protocol/record_part.h"
#include "protocol/record_route.h"
#include "protocol/record_tls.h"
#include "protocol/record_verdict.h"
#include "protocol/report_keys.h"
#include "protocol/sender_tag.h"
#include "protocol/web_category.h"
#include "record_reason.h"
#include "request_file.h"
#include "unicode_fold.h"

#define WORD_SIZE_MAX 32      /* Bytes; a longer word is known by its beginning. */
#define EXTENSION_SIZE_MAX 24 /* Bytes; "settingcontent-ms" has 17. */
#define QUESTION_KEYS_MAX 16  /* Of a longer question the first ones are looked up. */

/* A message with more rejected addresses is read instead. */
#define REJECTED_KEYS_MAX 16

/* Bytes of a packed key beside its value. */
#define KEY_COST 4

/* Lengths, in letters, by which the beginnings of names are stored. */
static const size_t mailbox_lengths[] = {16, 8, 4, 2};

_Static_assert(RECORD_KEY_KIND_END < 64, "a collector has a bit for each kind");

struct collector {
    struct record_key_list *list;
    struct arena *arena;
    size_t count_max; /* Of keys added. */
    size_t size_max;
    /* Of the cluster that the keys are for. */
    uint64_t level;
    size_t count;
    size_t size;
    /* Of the list: the first key that was added, and a bit for each kind that was. */
    size_t first;
    uint64_t kinds;
    uint64_t prints;   /* A bit for each key that was added, see print_of(). */
    uint64_t overflow; /* A bit for each kind of which a key was left out. */
    bool
        only_looks; /* Nothing is added; `seen` gets a bit for each key of the list that comes by. */
    uint32_t seen;
    /* If this is set, nothing is added, and it gets each key. */
    record_key_visit *visit;
    void *context;
};

/* One of 64 bits, the same for equal keys: most new keys need not be compared with the list. */
static uint64_t print_of(enum record_key_kind kind, struct slice value)
{
    const uint8_t *bytes = value.data;
    const unsigned sum = 11U * kind + 7U * (unsigned)value.size + 3U * bytes[0];
    return UINT64_C(1) << (sum + bytes[value.size - 1]) % 64;
}

static void collect(struct collector *to, enum record_key_kind kind, struct slice value)
{
    if (value.size == 0) {
        return;
    }
    if (to->visit != NULL) {
        to->visit(to->context, (struct record_key){.kind = kind, .value = value});
        return;
    }
    const uint64_t print = print_of(kind, value);
    bool may_repeat =
        to->only_looks || ((to->kinds >> (unsigned)kind & 1U) != 0 && (to->prints & print) != 0);
    for (size_t i = to->first; may_repeat && i < to->list->count; i++) {
        if (to->list->items[i].kind == kind && slice_equal(to->list->items[i].value, value)) {
            to->seen |= to->only_looks ? 1U << i : 0;
            return;
        }
    }
    if (to->only_looks || to->count == to->count_max ||
        to->size + value.size + KEY_COST > to->size_max) {
        to->overflow |= UINT64_C(1) << (unsigned)kind;
        return;
    }
    struct slice kept = arena_copy(to->arena, value);
    to->list->items[to->list->count] = (struct record_key){.kind = kind, .value = kept};
    to->list->count++;
    to->kinds |= UINT64_C(1) << (unsigned)kind;
    to->prints |= print;
    to->count++;
    to->size += value.size + KEY_COST;
}

/* --------------------------------------------------------------------------------------- domains */

/* "mx.mail.example.com" under itself, "mail.example.com" and "example.com". */
static void collect_parents(struct collector *to, enum record_key_kind kind, struct slice domain)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice name;
    size_t labels = 0;
    if (!record_key_normalise(RECORD_KEY_DOMAIN, domain, room, &name)) {
        return;
    }
    const char *bytes = name.data;
    for (size_t i = name.size; i > 0; i--) {
        if (bytes[i - 1] != '.') {
            continue;
        }
        labels++;
        if (labels > 1) {
            collect(to, kind, slice_part(name, i, name.size));
        }
    }
    collect(to, kind, name);
}

/* -------------------------------------------------------------------------------------- networks */

static void collect_networks(struct collector *to, struct slice ip)
{
    char room[NETWORK_TEXT_SIZE];
    struct network network;
    if (network_parse(ip, &network)) {
        const unsigned *sizes = network_sizes(network.family);
        collect(to, RECORD_KEY_NETWORK, network_name(&network, sizes[0], room));
        collect(to, RECORD_KEY_NETWORK, network_name(&network, sizes[1], room));
    }
}

/* The smallest stored network that the one asked for lies in. */
static struct slice network_of_question(struct slice text, char room[NETWORK_TEXT_SIZE])
{
    struct network network;
    if (!network_parse(text, &network)) {
        return (struct slice){0};
    }
    const unsigned *sizes = network_sizes(network.family);
    struct slice value = network_name(&network, sizes[0], room);
    return value.size > 0 ? value : network_name(&network, sizes[1], room);
}

/* ------------------------------------------------------------------------------------- mailboxes */

struct slice record_mailbox_of(struct slice address)
{
    const char *at = address.size == 0 ? NULL : memrchr(address.data, '@', address.size);
    return at == NULL ? address : slice_part(address, 0, (size_t)(at - (const char *)address.data));
}

static void collect_domain_of(struct collector *to, enum record_key_kind kind, struct slice address)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice domain;
    (void)record_key_normalise(RECORD_KEY_DOMAIN, record_address_domain(address), buffer, &domain);
    collect(to, kind, domain);
}

/* The beginning of `count` letters, or nothing if there are fewer. */
static struct slice first_letters(struct slice text, size_t count)
{
    struct slice rest = text;
    uint32_t letter = 0;
    if (text.size < count) {
        return (struct slice){0};
    }
    if (unicode_is_ascii(slice_part(text, 0, count))) {
        return slice_part(text, 0, count);
    }
    while (count > 0 && unicode_next(&rest, &letter)) {
        count--;
    }
    return count > 0 ? (struct slice){0} : slice_part(text, 0, text.size - rest.size);
}

static void collect_mailbox(struct collector *to, struct slice address)
{
    char room[MESSAGE_ADDRESS_SIZE_MAX * 2];
    char unquoted[MESSAGE_ADDRESS_SIZE_MAX];
    /* The first names of a large mailing fill the list. */
    if (!to->only_looks && to->count == to->count_max &&
        (to->overflow >> (unsigned)RECORD_KEY_MAILBOX & 1U) != 0) {
        return;
    }
    address = record_address_unquote(address, unquoted);
    struct slice name = unicode_fold(record_mailbox_of(address), room, sizeof(room));
    for (size_t i = 0; i < COUNT(mailbox_lengths); i++) {
        collect(to, RECORD_KEY_MAILBOX, first_letters(name, mailbox_lengths[i]));
    }
}

/* ----------------------------------------------------------------------------------------- words */

static void collect_word(struct collector *to, enum record_key_kind kind, struct slice word)
{
    struct slice kept = slice_cut(word, WORD_SIZE_MAX);
    collect(to, kind, kept.size > 1 ? kept : (struct slice){0});
}

/* Each two letters that stand together; or the only one. */
static void collect_pairs(struct collector *to, enum record_key_kind kind, struct slice run)
{
    struct slice rest = run;
    uint32_t letter = 0;
    const char *start = run.data;
    (void)unicode_next(&rest, &letter);
    if (rest.size == 0) {
        collect(to, kind, run);
    }
    while (rest.size > 0) {
        const char *second = rest.data;
        (void)unicode_next(&rest, &letter);
        collect(to, kind,
                (struct slice){.data = start, .size = (size_t)((const char *)rest.data - start)});
        start = second;
    }
}

/* In "第3回", the letters beside the digit are all that can be looked up. So they are stored alone,
 * even where the text goes on and they are part of a pair. */
static void collect_beside(struct collector *to, enum record_key_kind kind, struct slice text)
{
    struct slice previous = {0};
    enum unicode_class previous_class = UNICODE_BREAK;
    uint32_t letter = 0;
    for (struct slice rest = text; unicode_next(&rest, &letter); text = rest) {
        const struct slice current = slice_part(text, 0, text.size - rest.size);
        const enum unicode_class class = unicode_class_of(letter);
        if (class != previous_class && class != UNICODE_BREAK && previous_class != UNICODE_BREAK) {
            collect(to, kind, class == UNICODE_DENSE ? current : previous);
        }
        previous = current;
        previous_class = class;
    }
}

static void collect_words(struct collector *to, enum record_key_kind kind, struct slice text)
{
    char room[MESSAGE_SUBJECT_SIZE_MAX * 2];
    const struct slice folded = unicode_fold(text, room, sizeof(room));
    bool has_dense = false;
    for (struct slice rest = folded; rest.size > 0;) {
        enum unicode_class class = UNICODE_BREAK;
        struct slice run = unicode_next_run(&rest, &class);
        if (class == UNICODE_LETTER) {
            collect_word(to, kind, run);
        } else if (class == UNICODE_DENSE) {
            collect_pairs(to, kind, run);
            has_dense = true;
        }
    }
    if (has_dense) {
        collect_beside(to, kind, folded);
    }
}

/* ------------------------------------------------------------------------------- the From header */

static struct slice without_quotes(struct slice name)
{
    const char *bytes = name.data;
    size_t first = 0;
    size_t end = name.size;
    while (first < end && strchr(" \"'", bytes[first]) != NULL) {
        first++;
    }
    while (first < end && strchr(" \"'", bytes[end - 1]) != NULL) {
        end--;
    }
    return first == end ? (struct slice){0} : slice_part(name, first, end);
}

/* False if the text is no address. */
static bool collect_from_address(struct collector *to, struct slice text)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice address;
    bool is_address = record_key_normalise(RECORD_KEY_SENDER, text, room, &address);
    collect(to, RECORD_KEY_FROM, address);
    return is_address;
}

/* Addresses have an "@", domains have dots only, and words have neither: one kind holds them all.
 * These are the keys of level 3; collect_from_domains() adds an address that a comment follows. */
static void collect_from(struct collector *to, struct slice from)
{
    struct slice address = header_in_brackets(from);
    struct slice mailbox = record_mailbox_of(address);
    struct slice name = header_name(from);
    (void)collect_from_address(to, address);
    if (mailbox.size < address.size) {
        collect_parents(to, RECORD_KEY_FROM, slice_part(address, mailbox.size + 1, address.size));
    }
    /* Forgers give the address that they pretend to have as the name. */
    (void)collect_from_address(to, without_quotes(name));
    collect_words(to, RECORD_KEY_FROM, name);
    collect_words(to, RECORD_KEY_FROM, mailbox);
}

/* The address, if it was logged, and its domain as collect_from() has it. */
static void collect_reply_to(struct collector *to, struct slice reply_to)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    const struct slice address = header_address(reply_to);
    const bool has_address = record_address_domain(reply_to).size > 0;
    const struct slice domain = has_address ? record_address_domain(address) : reply_to;
    struct slice value;
    bool is_read = record_key_normalise(RECORD_KEY_DOMAIN, domain, buffer, &value);
    collect_parents(to, RECORD_KEY_REPLY_TO, domain);
    if (has_address) {
        is_read &= record_key_normalise(RECORD_KEY_SENDER, address, buffer, &value);
        collect(to, RECORD_KEY_REPLY_TO, value);
    }
    for (struct slice rest = reply_to; to->level >= RECORD_PARTS_LEVEL && rest.size > 0;) {
        const struct slice member = header_address(header_take_member(&rest));
        if (!slice_equal(member, address)) {
            collect_parents(to, RECORD_KEY_REPLY_TO, record_address_domain(member));
        }
    }
    if (!is_read || !header_is_plain(reply_to)) {
        collect(to, RECORD_KEY_NOT_STORED, slice_of(NOT_STORED_REPLY_TO));
    }
}

/* ----------------------------------------------------------------------------------------- names */

static void collect_name(struct collector *to, enum record_key_kind kind, struct slice name)
{
    char room[MESSAGE_TEXT_SIZE_MAX];
    collect(to, kind, unicode_fold(name, room, sizeof(room)));
}

/* The facts whose texts are the values of a key. */
static void collect_facts(struct collector *to, const struct message_record *record)
{
    for (const struct fact_row *row = fact_rows; row < fact_rows + FACT_COUNT; row++) {
        size_t count = 0;
        const struct slice *texts = row->is_name ? fact_texts(row, record, &count) : NULL;
        const unsigned level = count > 0 ? key_row_get(row->key)->level : 0;
        for (size_t i = 0; level <= to->level && i < count; i++) {
            collect_name(to, row->key, texts[i]);
        }
    }
}

/* A code has an underscore, unless it is as short as "nc". A name of the table is asked for by its code. */
static bool is_new_category_name(struct slice text)
{
    return text.size > strlen("nc") && !slice_has(text, "_") && !slice_is(text, "err") &&
           web_category_code(text).size == 0;
}

static void collect_category_name(struct collector *to, struct slice name)
{
    char text[MESSAGE_TEXT_SIZE_MAX];
    (void)snprintf(text, sizeof text, WEB_CATEGORY_NAME_MARK "%.*s",
                   SLICE_ARG(slice_cut(name, sizeof text - 2)));
    collect_name(to, RECORD_KEY_CATEGORY, slice_of(text));
}

/* A log may also have a name in place of the code. */
static void collect_category(struct collector *to, const struct message_record *record)
{
    const struct slice logged = web_category_logged_name(record);
    const struct slice name = logged.size > 0 ? logged : record->request.category;
    if (to->level >= WEB_CATEGORY_NAME_LEVEL && is_new_category_name(name)) {
        collect_category_name(to, name);
    }
}

static const struct {
    enum record_name_kind name;
    enum record_key_kind key;
} name_kinds[] = {
    {RECORD_NAME_POLICY, RECORD_KEY_POLICY},
    {RECORD_NAME_QUARANTINE, RECORD_KEY_QUARANTINE},
    {RECORD_NAME_FILTER, RECORD_KEY_FILTER},
    {RECORD_NAME_THREAT, RECORD_KEY_THREAT},
};

bool record_name_kind_of(enum record_key_kind key, enum record_name_kind *out)
{
    for (size_t i = 0; i < COUNT(name_kinds); i++) {
        if (name_kinds[i].key == key) {
            *out = name_kinds[i].name;
            return true;
        }
    }
    return false;
}

/* Most mail has no finding, and its verdicts are not read again. */
static bool may_have_finding(const struct collector *to)
{
    return to->only_looks || (to->kinds >> RECORD_KEY_VERDICT & 1U) != 0;
}

static void collect_names(struct collector *to, const struct message_record *record)
{
    struct slice names[RECORD_NAMES_MAX];
    const bool may_have_threat = may_have_finding(to) || record->request.threat.size > 0;
    for (size_t i = 0; i < COUNT(name_kinds); i++) {
        if (name_kinds[i].name == RECORD_NAME_THREAT && !may_have_threat) {
            continue;
        }
        size_t count = record_names(record, name_kinds[i].name, names);
        for (size_t k = 0; k < count; k++) {
            collect_name(to, name_kinds[i].key, names[k]);
        }
    }
}

/* The details that collect_facts() does not give as they are. */
static void collect_read_details(struct collector *to, const struct message_record *record)
{
    struct slice values[RECORD_DETAIL_VALUES_MAX];
    for (const struct key_row *key = key_rows; key < key_rows + KEY_ROW_COUNT; key++) {
        const bool is_wanted = key->is_detail && key->level <= to->level;
        const size_t count = is_wanted ? record_detail_read(record, key->kind, values) : 0;
        for (size_t i = 0; i < count; i++) {
            collect_name(to, key->kind, record_detail_name(key->kind, values[i]));
        }
    }
    if (record->tls_failure.size > 0) {
        collect(to, RECORD_KEY_TLS_FAILURE, slice_of(KEY_ANY_FAILURE));
    }
    for (size_t i = 0; to->level >= RECORD_AMOUNTS_LEVEL && i < record->verdicts.count; i++) {
        if (slice_begins(record->verdicts.items[i], RECORD_LOG_ENTRY)) {
            collect(to, RECORD_KEY_LOG_ENTRY, slice_of(KEY_ANY_ENTRY));
        }
    }
}

struct slice record_file_name_fold(struct slice name, char buffer[RECORD_KEY_SIZE_MAX + 1])
{
    name = unicode_fold(name, buffer, RECORD_KEY_SIZE_MAX);
    while (name.size > 0 && strchr(". ", ((const char *)name.data)[name.size - 1]) != NULL) {
        name.size--;
    }
    return name;
}

/* What follows the last dot. A question such as "docm" needs no dot. */
static void collect_extension(struct collector *to, struct slice name, bool needs_dot)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    name = record_file_name_fold(name, buffer);
    const char *bytes = name.data;
    size_t first = name.size;
    while (first > 0 && strchr(". /\\*?,;", bytes[first - 1]) == NULL) {
        first--;
    }
    const bool is_extension = first == 0 ? !needs_dot : bytes[first - 1] == '.';
    if (is_extension && name.size > 0 && name.size - first <= EXTENSION_SIZE_MAX) {
        collect(to, RECORD_KEY_EXTENSION, slice_part(name, first, name.size));
    }
}

/* A proxy logs "DOMAIN\name@realm". */
static void collect_user_names(struct collector *to, struct slice user)
{
    const char *bytes = user.data;
    if (user.size == 0) {
        return;
    }
    const char *at = memchr(bytes, '@', user.size);
    size_t end = at == NULL ? user.size : (size_t)(at - bytes);
    const char *slash = memrchr(bytes, '\\', end);
    collect_name(to, RECORD_KEY_USER_NAME, slice_part(user, 0, end));
    if (slash != NULL) {
        collect_name(to, RECORD_KEY_USER_NAME, slice_part(user, (size_t)(slash + 1 - bytes), end));
    }
}

/* --------------------------------------------------------------------------------------- results */

static void collect_results(struct collector *to, const struct message_record *record)
{
    collect(to, RECORD_KEY_DISPOSITION, record->disposition);
    for (size_t i = 0; i < record->outcomes.count; i++) {
        collect(to, RECORD_KEY_DISPOSITION, record->outcomes.items[i].disposition);
    }
    for (size_t i = 0; i < record->verdicts.count; i++) {
        collect(to, RECORD_KEY_VERDICT, slice_of(record_finding(record, i)));
        collect(to, RECORD_KEY_VERDICT,
                slice_of(record_verdict_second_class(record->verdicts.items[i])));
    }
    if (record_judgement(record) != NULL) {
        collect(to, RECORD_KEY_VERDICT, slice_of("phishing"));
        collect(to, RECORD_KEY_VERDICT, slice_of(JUDGEMENT_TERM));
    } else if (record_is_judged_spam(record)) {
        collect(to, RECORD_KEY_VERDICT, slice_of(MILD_VERDICT_SPAM));
    }
    if (record_is_lookalike(record)) {
        collect(to, RECORD_KEY_VERDICT, slice_of(SCAN_FINDING_LOOKALIKE));
    }
}

static void collect_delivery_term(struct collector *to, struct slice term)
{
    if (to->level >= key_row_level(key_row_get(RECORD_KEY_DELIVERY), term)) {
        collect(to, RECORD_KEY_DELIVERY, term);
    }
}

static void collect_deliveries(struct collector *to, const struct message_record *record)
{
    const bool seeks_other =
        to->only_looks && to->visit == NULL && to->list->items[0].kind != RECORD_KEY_DELIVERY;
    if (record->mid == 0 || seeks_other) {
        return;
    }
    const union delivery_list deliveries = record_deliveries(record, 0, to->arena);
    for (size_t i = 0; i < deliveries.count; i++) {
        const char *terms[DELIVERY_TERMS_MAX];
        const size_t count = delivery_terms(&deliveries.items[i], terms);
        for (size_t k = 0; k < count; k++) {
            collect_delivery_term(to, slice_of(terms[k]));
        }
    }
    if (may_have_finding(to) && record_disarmed(record) != NULL) {
        collect(to, RECORD_KEY_DELIVERY, slice_of(DELIVERY_TERM_DISARMED));
    }
}

static void collect_awaited(struct collector *to, const struct message_record *record)
{
    if (to->only_looks || (record->message_id.size == 0 && to->level < RECORD_EMAIL_LEVEL)) {
        return;
    }
    uint64_t mids[MESSAGE_NEXT_MIDS_MAX];
    const size_t count = message_awaited_mids(record, to->arena, mids);
    for (size_t i = 0; i < count; i++) {
        char buffer[MESSAGE_ROUTE_KEY_SIZE];
        collect(to, RECORD_KEY_MAILBOX, message_route_key(mids[i], buffer));
    }
}

static void collect_email(struct collector *to, const struct message_record *record)
{
    if (to->only_looks || to->level < RECORD_EMAIL_LEVEL) {
        return;
    }
    const struct slice key = message_email_key(record, to->arena);
    if (key.size > 0) {
        collect(to, REPORT_KEY_KIND, key);
        collect(to, REPORT_KEY_KIND, slice_of(MESSAGE_COPY_KEY));
    }
}

static void collect_gateways(struct collector *to, const struct message_record *record)
{
    collect(to, RECORD_KEY_SERIAL, record->serial);
    for (size_t i = 0; i < record->relations.count; i++) {
        if (slice_is(record->relations.items[i].relation, MESSAGE_HANDED_BY)) {
            collect(to, RECORD_KEY_SERIAL, record->relations.items[i].serial);
        }
    }
}

/* The original message has a relation to this one only if the log says so there, too. */
static void collect_origins(struct collector *to, const struct message_record *record)
{
    const struct message_relation *relations = record->relations.items;
    for (size_t i = 0; i < record->relations.count; i++) {
        struct slice name = relations[i].relation;
        char mid[24];
        if (name.size > 5 &&
            slice_equal(slice_part(name, name.size - 5, name.size), slice_of("_from"))) {
            (void)snprintf(mid, sizeof(mid), "%llu", (unsigned long long)relations[i].mid);
            collect(to, RECORD_KEY_ORIGIN, slice_of(mid));
        }
    }
}

/* ---------------------------------------------------------------------------------- a record's */

static void collect_recipient_domains(struct collector *to, struct slice address)
{
    struct slice name = record_mailbox_of(address);
    if (name.size < address.size) {
        collect_parents(to, RECORD_KEY_PARENT_DOMAIN,
                        slice_part(address, name.size + 1, address.size));
    }
}

/* The sender's domain is usually an observable, and then it has its keys already. */
static void collect_sender(struct collector *to, const struct message_record *record)
{
    struct slice name = record_mailbox_of(record->sender);
    char buffer[MESSAGE_ADDRESS_SIZE_MAX];
    const struct slice untagged = sender_plain(record->sender, buffer);
    collect_mailbox(to, record->sender);
    if (untagged.size < record->sender.size) {
        collect_mailbox(to, untagged);
    }
    if (name.size == record->sender.size) {
        return;
    }
    struct slice domain = slice_part(record->sender, name.size + 1, record->sender.size);
    for (size_t i = 0; i < record->observables.count; i++) {
        if (slice_equal(record->observables.items[i].value, domain)) {
            return;
        }
    }
    collect_parents(to, RECORD_KEY_PARENT_DOMAIN, domain);
}

/* Class and direction are one key, too: whoever counts by both subtracts two numbers (ADR 11). */
static void collect_class(struct collector *to, const struct message_record *record)
{
    char both[3 * RECORD_WORD_SIZE_MAX];
    struct slice class = slice_of(record_class(record));
    if (!slice_equal(record->direction, slice_of(RECORD_DIRECTION_WEB))) {
        collect(to, RECORD_KEY_CLASS, slice_of(RECORD_CLASS_MAIL));
        collect(to, RECORD_KEY_CLASS, class);
    }
    if (record->direction.size > 0 && record->direction.size <= RECORD_WORD_SIZE_MAX) {
        char *blank = mempcpy(both, record->direction.data, record->direction.size);
        *blank = ' ';
        memcpy(blank + 1, class.data, class.size + 1);
        collect(to, RECORD_KEY_CLASS, record->direction);
        collect(to, RECORD_KEY_CLASS, slice_of(both));
    }
}

/* The kinds of RECORD_KEYS_LEVEL that few bytes hold. */
static void collect_details(struct collector *to, const struct message_record *record)
{
    collect_domain_of(to, RECORD_KEY_SENDER_DOMAIN, record->sender);
    collect_user_names(to, record->request.user);
    collect_names(to, record);
    if (record->from.size > 0) {
        collect_from(to, record->from);
    }
}

/* Mail may be rejected or aborted before its headers arrive. An original leaves them to its copies. */
static bool should_have_headers(const struct message_record *record)
{
    if (record->mid == 0 || record->supplement ||
        message_disposition_is(record->disposition, MESSAGE_SPLIT)) {
        return false;
    }
    const bool is_accepted = !message_disposition_is(record->disposition, MESSAGE_REJECTED) &&
                             !message_disposition_is(record->disposition, MESSAGE_ABORTED);
    return is_accepted || record->message_id.size > 0 || record->subject.size > 0 ||
           record_verdicts_have(record->verdicts.items, record->verdicts.count, "dmarc");
}

/* False if the text is no domain. */
static bool collect_from_domain(struct collector *to, struct slice logged)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice domain;
    if (logged.size == 0 || !record_key_normalise(RECORD_KEY_DOMAIN, logged, buffer, &domain)) {
        return false;
    }
    collect(to, RECORD_KEY_FROM_DOMAIN, domain);
    collect_parents(to, RECORD_KEY_FROM, logged);
    collect_parents(to, RECORD_KEY_PARENT_DOMAIN, logged);
    return true;
}

/* The header itself, SDR and DMARC may each name it. */
static void collect_from_domains(struct collector *to, const struct message_record *record)
{
    const struct slice address = header_address(record->from);
    bool has_domain =
        collect_from_domain(to, record_address_domain(address)) && header_is_plain(record->from);
    if (address.size > 0) {
        (void)collect_from_address(to, address);
    }
    has_domain |= collect_from_domain(to, record->from_domain);
    for (size_t i = 0; i < record->verdicts.count; i++) {
        has_domain |=
            collect_from_domain(to, record_verdict_from_domain(record->verdicts.items[i]));
    }
    if (!has_domain && should_have_headers(record)) {
        collect(to, RECORD_KEY_NOT_STORED, slice_of(NOT_STORED_FROM_DOMAIN));
    }
}

static void collect_tls(struct collector *to, const struct message_record *record)
{
    const struct slice not_logged = slice_of(RECORD_TLS_NOT_LOGGED);
    const struct slice arrival = slice_of(record_tls_in(record));
    if (!slice_equal(arrival, not_logged)) {
        collect(to, RECORD_KEY_TLS_IN, arrival);
    } else {
        collect(to, RECORD_KEY_TLS_IN, not_logged);
        collect(to, RECORD_KEY_NOT_STORED, slice_of(NOT_STORED_TLS_IN));
    }
    for (size_t i = 0; i < record->tls_out.count; i++) {
        collect(to, RECORD_KEY_TLS_OUT, slice_of(record_tls_term(record->tls_out.items[i])));
    }
    if (record_tls_out_is_missing(record)) {
        collect(to, RECORD_KEY_TLS_OUT, not_logged);
    }
    for (size_t i = 0; to->level >= RECORD_PARTS_LEVEL && i < record->outcomes.count; i++) {
        if (record->outcomes.items[i].tls_failure.size > 0) {
            collect_name(to, RECORD_KEY_TLS_FAILURE, record->outcomes.items[i].tls_failure);
        }
    }
}

static void collect_reason(struct collector *to, const struct message_record *record,
                           struct slice disposition, struct slice response)
{
    if (record_reason_is_lost(record, disposition, response)) {
        to->overflow |= UINT64_C(1) << RECORD_KEY_REASON;
    } else {
        collect(to, RECORD_KEY_REASON, slice_of(record_reason(disposition, response)));
    }
}

/* Whether the roster was full, the log's line was cut, or an earlier release kept no roster. */
static bool lacks_recipients(const struct message_record *record)
{
    return record->cut && !message_disposition_is(record->disposition, MESSAGE_REJECTED) &&
           message_listed_count(record) < record->recipient_count;
}

/* `cut` does not tell which limit was exceeded, so a list counts as cut if it has no space for another item. */
static void collect_cut(struct collector *to, const struct message_record *record)
{
    bool is_line_cut = false;
    size_t size = 0;
    for (size_t i = 0; i < record->verdicts.count; i++) {
        is_line_cut |= slice_equal(record->verdicts.items[i], slice_of(RECORD_VERDICT_LINE_CUT));
    }
    for (size_t i = 0; i < record->observables.count; i++) {
        size += record->observables.items[i].value.size;
    }
    if (is_line_cut || record->observables.count == RECORD_OBSERVABLES_MAX ||
        size + RECORD_KEY_SIZE_MAX > OBSERVABLES_SIZE_MAX) {
        collect(to, RECORD_KEY_NOT_STORED, slice_of(NOT_STORED_LINKS));
    }
    if (is_line_cut || record->attachments.count == MESSAGE_ATTACHMENTS_MAX) {
        collect(to, RECORD_KEY_NOT_STORED, slice_of(NOT_STORED_FILES));
    }
}

/* What its log left out, or an earlier release did not keep. The SDR line also tells that there is no Reply-To. */
static void collect_not_stored(struct collector *to, const struct message_record *record)
{
    if (record->supplement) {
        collect(to, RECORD_KEY_NOT_STORED, slice_of(NOT_STORED_MESSAGE));
        return;
    }
    if (record->cut) {
        collect_cut(to, record);
    }
    for (size_t i = 0; i < record->verdicts.count; i++) {
        if (slice_is(record->verdicts.items[i], RECORD_VERDICT_FILES_CUT)) {
            collect(to, RECORD_KEY_NOT_STORED, slice_of(NOT_STORED_FILES));
        }
    }
    if (record_tls_out_is_missing(record)) {
        collect(to, RECORD_KEY_NOT_STORED, slice_of(NOT_STORED_TLS_OUT));
    }
    if (record->reply_to.size > 0 && record_address_domain(record->reply_to).size == 0) {
        collect(to, RECORD_KEY_NOT_STORED, slice_of(NOT_STORED_REPLY_ADDRESS));
    }
    if (record->reply_to.size == 0 && record->from_domain.size == 0 &&
        should_have_headers(record)) {
        collect(to, RECORD_KEY_NOT_STORED, slice_of(NOT_STORED_REPLY_TO));
    }
}

/* The kinds of MESSAGE_ROUTE_LEVEL that few bytes hold. */
static void collect_route(struct collector *to, const struct message_record *record)
{
    const struct message_outcome *outcomes = record->outcomes.items;
    collect_tls(to, record);
    collect_reason(to, record, record->disposition, record->response);
    for (size_t i = 0; i < record->outcomes.count; i++) {
        collect_reason(to, record, outcomes[i].disposition, outcomes[i].response);
    }
    if (lacks_recipients(record)) {
        to->overflow |= UINT64_C(1) << RECORD_KEY_RECIPIENT;
        to->overflow |= UINT64_C(1) << RECORD_KEY_RECIPIENT_DOMAIN;
    }
    if (record->reply_to.size > 0) {
        collect_reply_to(to, record->reply_to);
    }
}

/* Who was rejected is no recipient, but is asked for. Most outcomes repeat the list of recipients. */
static void collect_each_recipient(struct collector *to, const struct message_record *record,
                                   void (*collect_one)(struct collector *to, struct slice address))
{
    const struct slice *recipients = record->recipients.items;
    const struct message_outcome *outcomes = record->outcomes.items;
    for (size_t i = 0; i < record->recipients.count; i++) {
        collect_one(to, recipients[i]);
    }
    for (size_t i = 0; i < record->outcomes.count; i++) {
        if (i >= record->recipients.count || !slice_equal(outcomes[i].recipient, recipients[i])) {
            collect_one(to, outcomes[i].recipient);
        }
    }
}

static void collect_files(struct collector *to, const struct message_record *record)
{
    for (size_t i = 0; i < record->attachments.count; i++) {
        collect_name(to, RECORD_KEY_FILE, record->attachments.items[i].name);
    }
}

static void collect_extensions(struct collector *to, const struct message_record *record)
{
    for (size_t i = 0; i < record->attachments.count; i++) {
        collect_extension(to, record->attachments.items[i].name, true);
    }
}

static void collect_request_file(struct collector *to, const struct message_record *record)
{
    char buffer[MESSAGE_TEXT_SIZE_MAX];
    if (to->level >= REQUEST_FILE_LEVEL && record->request.url.size > 0) {
        const struct slice name = request_file_name(record, buffer);
        collect_name(to, RECORD_KEY_FILE, name);
        collect_extension(to, name, true);
    }
}

static void collect_signatures(struct collector *to, const struct message_record *record)
{
    char signatures[LOGGED_SIGNATURES_MAX][LOGGED_SIGNATURE_SIZE];
    const bool is_wanted = to->level >= LOGGED_FACT_LEVEL && !to->only_looks;
    const unsigned count = is_wanted ? logged_record_signatures(record, signatures) : 0;
    for (unsigned i = 0; i < count; i++) {
        collect(to, REPORT_KEY_KIND, (struct slice){signatures[i], LOGGED_SIGNATURE_SIZE});
    }
}

static void collect_amount(struct collector *to, enum record_key_kind kind,
                           const struct message_record *record)
{
    uint64_t amount = 0;
    const bool is_known = message_amount_of(kind, record, &amount);
    for (size_t i = 0; is_known && message_amount_key(kind, amount, i).size > 0; i++) {
        collect(to, kind, message_amount_key(kind, amount, i));
    }
}

static void collect_amounts(struct collector *to, const struct message_record *record)
{
    collect_amount(to, RECORD_KEY_SIZE, record);
    if (to->level < RECORD_AMOUNTS_LEVEL) {
        return;
    }
    collect_amount(to, RECORD_KEY_RECIPIENTS, record);
    /* Most mail is finished before the first step, and its deliveries are not worked out again. */
    if (record->last_ms >= message_arrival_ms(record) + MINUTE_MS) {
        collect_amount(to, RECORD_KEY_DELAY, record);
    }
}

static void collect_spelling(struct collector *to, struct slice address)
{
    if (to->level >= REPORT_KEY_SPELLING_LEVEL && !to->only_looks && slice_has(address, "+")) {
        collect(to, REPORT_KEY_KIND, report_key_of_spelling(address, to->arena));
    }
}

/* Mail that was rejected as a whole needs no key for its addresses. The last key says that none is missing. */
static void collect_report_keys(struct collector *to, const struct message_record *record)
{
    if (to->only_looks) {
        return;
    }
    collect(to, REPORT_KEY_KIND,
            report_key_of_holdings(record_holdings(record, to->arena), to->arena));
    if (message_disposition_is(record->disposition, MESSAGE_REJECTED)) {
        return;
    }
    const union codec_texts rejected = record_rejected_addresses(record, to->arena);
    if (rejected.count == 0 || rejected.count > REJECTED_KEYS_MAX) {
        return;
    }
    for (size_t i = 0; i < rejected.count; i++) {
        collect(to, REPORT_KEY_KIND, report_key_of_rejected(rejected.items[i], to->arena));
    }
    if (to->overflow == 0) {
        collect(to, REPORT_KEY_KIND, slice_of(REPORT_KEY_REJECTED_KNOWN));
    }
}

/* Returns the key PART_MARK_HARMLESS in the list, or NULL. */
static struct record_key *collect_part_marks(struct collector *to,
                                             const struct message_record *record)
{
    struct record_key *harmless = NULL;
    const char *marks[PART_MARKS_MAX];
    const size_t count = to->level >= RECORD_PARTS_LEVEL && !to->only_looks
                             ? record_part_marks(record, to->kinds, to->arena, marks)
                             : 0;
    for (size_t i = 0; i < count; i++) {
        const size_t before = to->list->count;
        collect(to, REPORT_KEY_KIND, slice_of(marks[i]));
        if (to->list->count > before && strcmp(marks[i], PART_MARK_HARMLESS) == 0) {
            harmless = &to->list->items[before];
        }
    }
    return harmless;
}

/* The mark comes early, because a report must not miss it. The keys that replace it take only what space is left. */
static void replace_harmless_mark(struct collector *to, const struct message_record *record,
                                  struct record_key *mark)
{
    const struct collector before = *to;
    const union codec_texts keys = report_keys_of_harmless(record, to->arena);
    for (size_t i = 0; i < keys.count; i++) {
        collect(to, REPORT_KEY_KIND, keys.items[i]);
    }
    if (to->overflow != 0) {
        to->list->count -= to->count - before.count;
        *to = before;
        return;
    }
    to->size -= mark->value.size + KEY_COST;
    to->count--;
    *mark = to->list->items[--to->list->count];
}

/* Whether each key that record_has_keys() looks for has come by. */
static bool has_seen_all(const struct collector *to)
{
    return to->only_looks && to->visit == NULL && to->seen == (1U << to->list->count) - 1;
}

static void collect_hosts(struct collector *to, const struct message_record *record,
                          const struct codec_list *targets)
{
    const struct record_observable *observables = record->observables.items;
    const struct slice *urls = targets->items;
    for (size_t i = 0; i < record->observables.count; i++) {
        if (slice_equal(observables[i].type, slice_of("domain"))) {
            collect_parents(to, RECORD_KEY_PARENT_DOMAIN, observables[i].value);
        } else if (slice_begins(observables[i].type, "ip")) {
            collect_networks(to, observables[i].value);
        }
    }
    for (size_t i = 0; i < targets->count; i++) {
        collect_parents(to, RECORD_KEY_PARENT_DOMAIN, record_url_host(urls[i]));
    }
}

/* A record is found by what a list shows of it. What comes last is the first to overflow. */
static void derive(struct collector *to, const struct message_record *stored,
                   const struct codec_list *targets)
{
    struct message_record shown = *stored;
    const struct message_record *record = &shown;
    record_add_caption(&shown, to->arena);
    struct record_key *harmless = NULL;
    collect_results(to, record);
    if (record_is_counted(record)) {
        collect_class(to, record); /* Reports count by these, so they come first. */
        collect_signatures(to, stored);
    }
    if (has_seen_all(to)) {
        return;
    }
    collect_email(to, record);
    collect_deliveries(to, stored);
    collect_facts(to, stored);
    collect_category(to, stored);
    collect_gateways(to, record);
    collect_details(to, stored);
    if (has_seen_all(to)) {
        return;
    }
    if (record_form_of(stored)->kind == RECORD_MESSAGE) {
        harmless = collect_part_marks(to, stored);
        collect_not_stored(to, stored);
        collect_route(to, stored);
        collect_from_domains(to, stored);
    }
    collect_read_details(to, stored);
    collect_origins(to, record);
    collect_awaited(to, stored);
    collect_extensions(to, record);
    collect_request_file(to, stored);
    collect_amounts(to, stored);
    collect_hosts(to, record, targets);
    collect_sender(to, record);
    collect_words(to, RECORD_KEY_WORD, header_name(record->from));
    collect_words(to, RECORD_KEY_WORD, record->request.user);
    collect_words(to, RECORD_KEY_WORD, record->subject);
    /* Top lists count by domains and files. The beginnings of mailboxes only make a search faster. */
    collect_each_recipient(to, record, collect_recipient_domains);
    collect_files(to, record);
    collect_each_recipient(to, record, collect_mailbox);
    collect_report_keys(to, stored);
    collect_each_recipient(to, record, collect_spelling);
    if (harmless != NULL && to->overflow == 0) {
        replace_harmless_mark(to, stored, harmless);
    }
}

/* The last keys give way to those that say what was left out. */
static void mark_overflow(struct collector *to)
{
    const struct slice mark = slice_of(RECORD_KEY_OVERFLOW);
    size_t marks = (size_t)__builtin_popcountll(to->overflow);
    while (to->count + marks > to->count_max ||
           to->size + marks * (mark.size + KEY_COST) > to->size_max) {
        const struct record_key *last = &to->list->items[--to->list->count];
        to->count--;
        to->size -= last->value.size + KEY_COST;
        to->overflow |= UINT64_C(1) << (unsigned)last->kind;
        marks = (size_t)__builtin_popcountll(to->overflow);
    }
    for (unsigned kind = 0; to->overflow >> kind != 0; kind++) {
        if ((to->overflow >> kind & 1U) != 0) {
            collect(to, (enum record_key_kind)kind, mark);
        }
    }
}

void record_derived_keys(const struct message_record *record, const struct codec_list *targets,
                         uint64_t level, struct arena *arena, struct record_key_list *out)
{
    struct collector to = {.list = out,
                           .arena = arena,
                           .first = out->count,
                           .level = level,
                           .count_max = RECORD_DERIVED_KEYS_MAX,
                           .size_max = RECORD_DERIVED_KEYS_SIZE_MAX};
    derive(&to, record, targets);
    mark_overflow(&to);
}

static void derive_indexed(struct collector *to, const struct message_record *record)
{
    struct message_record indexed = *record;
    struct codec_list targets;
    indexed.observables = message_outside_observables(record, to->arena);
    record_link_targets(record, to->arena, &targets);
    derive(to, &indexed, &targets);
}

void record_key_walk(const struct message_record *record, struct arena *arena, void *context,
                     record_key_visit *visit)
{
    struct record_key_list stored;
    bool has_overflow = false;
    record_keys(record, arena, &stored);
    for (size_t i = 0; i < stored.count; i++) {
        has_overflow |= slice_is(stored.items[i].value, RECORD_KEY_OVERFLOW);
        visit(context, stored.items[i]);
    }
    if (has_overflow) {
        struct collector to = {.arena = arena,
                               .level = RECORD_KEYS_LEVEL_MAX,
                               .only_looks = true,
                               .visit = visit,
                               .context = context};
        derive_indexed(&to, record);
    }
}

bool record_has_keys(const struct message_record *record, struct arena *arena,
                     struct record_key_list *asked)
{
    struct collector to = {
        .list = asked, .arena = arena, .level = RECORD_KEYS_LEVEL_MAX, .only_looks = true};
    struct record_key_list stored;
    if (record_key_may_be_missing(asked->items[0].kind)) {
        derive_indexed(&to, record);
    } else {
        record_keys_for(record, asked, arena, &stored);
        for (size_t i = 0; i < stored.count; i++) {
            collect(&to, stored.items[i].kind, stored.items[i].value);
        }
    }
    return has_seen_all(&to);
}

bool record_key_may_be_missing(enum record_key_kind kind)
{
    return key_row_get(kind)->level > 1 && !key_row_get(kind)->always_fits;
}

/* ------------------------------------------------------------------------------------- questions */

bool record_key_is_person(enum record_key_kind kind)
{
    return key_row_get(kind)->form == FORM_ADDRESS;
}

struct slice record_domain_asked(struct slice text, char room[RECORD_KEY_SIZE_MAX + 1])
{
    struct slice domain = {0};
    if (text.size > 1 && *(const char *)text.data == '@') {
        (void)record_key_normalise(RECORD_KEY_DOMAIN, slice_part(text, 1, text.size), room,
                                   &domain);
    }
    return domain;
}

static void collect_beginning(struct collector *to, struct slice address)
{
    char folded[RECORD_KEY_SIZE_MAX + 1];
    struct slice value = {0};
    struct slice name = unicode_fold(record_mailbox_of(address), folded, sizeof(folded));
    for (size_t i = 0; value.size == 0 && i < COUNT(mailbox_lengths); i++) {
        value = first_letters(name, mailbox_lengths[i]);
    }
    collect(to, RECORD_KEY_MAILBOX, value);
}

/* An address or a domain, with or without a name before it; or words. */
static void collect_from_asked(struct collector *to, struct slice text)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice domain = record_domain_asked(text, room);
    collect(to, RECORD_KEY_FROM, domain);
    if (domain.size == 0 && !collect_from_address(to, header_in_brackets(text))) {
        collect_words(to, RECORD_KEY_FROM, text);
    }
}

/* An address, or a domain with or without its "@". */
static void collect_reply_to_asked(struct collector *to, struct slice text)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice value = record_domain_asked(text, buffer);
    if (value.size == 0 &&
        !record_key_normalise(RECORD_KEY_SENDER, header_in_brackets(text), buffer, &value)) {
        (void)record_key_normalise(RECORD_KEY_DOMAIN, text, buffer, &value);
    }
    collect(to, RECORD_KEY_REPLY_TO, value);
}

/* An outcome as it is stored, or as tables show it. */
static void collect_outcome_asked(struct collector *to, struct slice text)
{
    enum message_disposition disposition;
    if (key_row_takes(key_row_get(RECORD_KEY_DELIVERY), text)) {
        collect(to, RECORD_KEY_DELIVERY, text);
    } else if (message_disposition_asked(text, &disposition)) {
        collect(to, RECORD_KEY_DISPOSITION, slice_of(message_disposition_name(disposition)));
    }
    if (slice_is(text, MESSAGE_REJECTED_MAIL)) {
        collect(to, RECORD_KEY_CLASS, slice_of(RECORD_CLASS_MAIL));
    }
}

/* The class as it is stored; NULL if the word is none. */
static const char *class_asked(struct slice word)
{
    static const char *const classes[] = {"clean",  "graymail", "refused",           "spam",
                                          "threat", "unclear",  RECORD_CLASS_STOPPED};
    for (size_t i = 0; i < COUNT(classes); i++) {
        if (slice_equal(word, slice_of(classes[i]))) {
            return classes[i];
        }
    }
    return slice_equal(word, slice_of("rejected")) ? "refused" : NULL;
}

/* A class, a direction, or both; no key for any other text. */
static void collect_class_asked(struct collector *to, struct slice text)
{
    static const char *const directions[] = {"incoming", "outgoing", RECORD_DIRECTION_WEB,
                                             RECORD_DIRECTION_FILE};
    const char *blank = text.size > 0 ? memchr(text.data, ' ', text.size) : NULL;
    size_t size = blank != NULL ? (size_t)(blank - (const char *)text.data) : text.size;
    if (slice_is(text, DELIVERY_TERM_GENERATED)) {
        collect(to, RECORD_KEY_DELIVERY, text); /* No report counts it, so it has no class keys. */
    }
    const char *class = class_asked(blank != NULL ? slice_part(text, size + 1, text.size) : text);
    if (blank == NULL && (class != NULL || slice_equal(text, slice_of(RECORD_CLASS_MAIL)))) {
        collect(to, RECORD_KEY_CLASS, class != NULL ? slice_of(class) : text);
    }
    for (size_t i = 0; i < COUNT(directions); i++) {
        char both[3 * RECORD_WORD_SIZE_MAX];
        if (slice_equal(text, slice_of(directions[i]))) {
            collect(to, RECORD_KEY_CLASS, text);
        } else if (class != NULL &&
                   slice_equal(slice_part(text, 0, size), slice_of(directions[i]))) {
            (void)snprintf(both, sizeof(both), "%s %s", directions[i], class);
            collect(to, RECORD_KEY_CLASS, slice_of(both));
        }
    }
}

static void collect_amount_asked(struct collector *to, enum record_key_kind kind, struct slice text)
{
    struct amount_range range;
    if (message_amount_parse(kind, text, &range)) {
        collect(to, kind, message_amount_key(kind, range.min, 0));
    }
}

/* A whole address, a domain, or the beginning of an address. */
static void collect_person_asked(struct collector *to, enum record_key_kind kind, struct slice text)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice value;
    if (kind == RECORD_KEY_SENDER && slice_is(text, RECORD_EMPTY_SENDER)) {
        collect(to, RECORD_KEY_DELIVERY, slice_of(DELIVERY_TERM_NO_SENDER));
    } else if (record_key_normalise(kind, text, room, &value)) {
        collect(to, kind, value);
    } else if (record_domain_asked(text, room).size > 0) {
        collect(to, RECORD_KEY_PARENT_DOMAIN, record_domain_asked(text, room));
    } else {
        collect_beginning(to, text);
    }
}

/* Few of a busy host's requests have the words of the path, so the others are not read. */
static void collect_page_asked(struct collector *to, struct slice text)
{
    const struct link_parts link = link_parts_of_question(text, to->arena);
    if (link.host.size > 0) {
        collect(to, link_host_key(link.host), link.host);
        collect(to, RECORD_KEY_CLASS, slice_of(RECORD_DIRECTION_WEB));
    }
    if (link.host.size > 0 && unicode_is_ascii(link.path) && !slice_has(text, "%")) {
        collect_words(to, RECORD_KEY_WORD, link.path);
    }
}

/* The kinds that are mostly asked for by one whole value. */
static void collect_value_asked(struct collector *to, enum record_key_kind kind, struct slice text)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice value;
    if (kind == RECORD_KEY_URL && slice_begins(text, LINK_QUESTION_MARK)) {
        collect_page_asked(to, text);
    } else if (kind == RECORD_KEY_CATEGORY && is_new_category_name(text)) {
        collect_category_name(to, text);
    } else if (kind == RECORD_KEY_LOG_ENTRY && text.size > 0) {
        collect(to, kind, slice_of(KEY_ANY_ENTRY));
    } else if (record_key_normalise(kind, text, buffer, &value)) {
        collect(to, kind, value);
    }
}

static void collect_question(struct collector *to, enum record_key_kind kind, struct slice text)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    if (kind == RECORD_KEY_DISPOSITION) {
        collect_outcome_asked(to, text);
    } else if (kind == RECORD_KEY_CLASS) {
        collect_class_asked(to, text);
    } else if (kind == RECORD_KEY_WORD) {
        collect_words(to, RECORD_KEY_WORD, text);
    } else if (kind == RECORD_KEY_FROM) {
        collect_from_asked(to, text);
    } else if (kind == RECORD_KEY_REPLY_TO) {
        collect_reply_to_asked(to, text);
    } else if (kind == RECORD_KEY_USER && text.size > 0 &&
               memchr(text.data, '@', text.size) == NULL) {
        collect_name(to, RECORD_KEY_USER_NAME, text);
    } else if (kind == RECORD_KEY_USER_AGENT) {
        collect_name(to, kind, record_detail_name(kind, text));
    } else if (kind == RECORD_KEY_EXTENSION) {
        collect_extension(to, text, false);
    } else if (kind == RECORD_KEY_NETWORK) {
        collect(to, kind, network_of_question(text, room));
    } else if (message_amount_is_kind(kind)) {
        collect_amount_asked(to, kind, text);
    } else if (kind == RECORD_KEY_MAILBOX) {
        collect_beginning(to, text);
    } else if (record_key_is_person(kind)) {
        collect_person_asked(to, kind, text);
    } else {
        collect_value_asked(to, kind, text);
    }
}

static bool is_single_letter(struct slice word)
{
    uint32_t letter = 0;
    return unicode_next(&word, &letter) && word.size == 0 &&
           unicode_class_of(letter) == UNICODE_DENSE;
}

/* Where the text goes on, a letter may be stored only in a pair. So the other words are looked up,
 * and record_answers() compares the text. */
static void drop_single_letters(struct record_key_list *words)
{
    size_t count = 0;
    for (size_t i = 0; i < words->count; i++) {
        if (!is_single_letter(words->items[i].value)) {
            words->items[count++] = words->items[i];
        }
    }
    words->count = count > 0 ? count : words->count;
}

void record_question(enum record_key_kind kind, struct slice text, struct arena *arena,
                     struct record_key_list *out)
{
    struct collector to = {
        .list = out, .arena = arena, .count_max = QUESTION_KEYS_MAX, .size_max = SIZE_MAX};
    *out = (struct record_key_list){0};
    out->items = arena_alloc(arena, QUESTION_KEYS_MAX, sizeof(*out->items));
    if (slice_is_text(text)) {
        collect_question(&to, kind, text);
    }
    if (kind == RECORD_KEY_WORD || kind == RECORD_KEY_FROM) {
        drop_single_letters(out);
    }
    for (size_t i = 0; i < out->count; i++) {
        char room[RECORD_KEY_SIZE_MAX + 1];
        out->items[i].older = arena_copy(arena, record_key_older(&out->items[i], text, room));
    }
}

bool record_question_needs_letters(enum record_key_kind kind, struct slice text)
{
    if ((kind != RECORD_KEY_WORD && kind != RECORD_KEY_FROM) || is_single_letter(text)) {
        return false;
    }
    struct arena arena = {0};
    struct record_key_list keys;
    record_question(kind, text, &arena, &keys);
    const bool needs = keys.count > 0 && is_single_letter(keys.items[0].value);
    arena_release(&arena);
    return needs;
}

static bool is_word(struct slice key)
{
    return memchr(key.data, '@', key.size) == NULL && memchr(key.data, '.', key.size) == NULL;
}

/* Whether a key says all that the question does, so that nothing is left to look at. */
static bool is_whole_question(enum record_key_kind kind, struct slice text, struct slice key)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct network network;
    if (kind == RECORD_KEY_NETWORK) {
        return network_parse(text, &network) &&
               slice_equal(network_name(&network, network.bits, room), key);
    }
    return kind == RECORD_KEY_REPLY_TO || (kind == RECORD_KEY_FROM && !is_word(key)) ||
           slice_equal(unicode_fold(text, room, sizeof(room)), key);
}

/* 0 if it is too long, or no text. */
static size_t copy_text(struct slice text, size_t size_max, char *room)
{
    size_t size = text.size <= size_max && slice_is_text(text) ? text.size : 0;
    memcpy(room, text.data, size);
    return size;
}

size_t record_derived_normalise(enum record_key_kind kind, struct slice text,
                                char room[RECORD_KEY_SIZE_MAX + 1])
{
    enum message_disposition disposition;
    struct record_key_list keys;
    struct arena arena = {0};
    struct slice value = {0};
    const enum key_form form = key_row_get(kind)->form;
    if (form == FORM_NAME) {
        return slice_is_text(text) ? unicode_fold(text, room, MESSAGE_TEXT_SIZE_MAX).size : 0;
    }
    if (!key_row_takes(key_row_get(kind), text) ||
        (kind == RECORD_KEY_DISPOSITION && !message_disposition_parse(text, &disposition))) {
        return 0;
    }
    if (form != FORM_PARTS) {
        return copy_text(text, RECORD_SERIAL_SIZE_MAX, room);
    }
    record_question(kind, text, &arena, &keys);
    if (keys.count == 1 && is_whole_question(kind, text, keys.items[0].value)) {
        value = keys.items[0].value;
        memcpy(room, value.data, value.size);
    }
    arena_release(&arena);
    return value.size;
}
