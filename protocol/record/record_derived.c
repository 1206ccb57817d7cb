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

#include "network.h"
#include "unicode_fold.h"

#define KEY_COST 8           /* Bytes of a key beside its value. */
#define WORD_SIZE_MAX 32     /* Bytes; a longer word is known by its beginning. */
#define QUESTION_KEYS_MAX 16 /* Of a longer question the first ones are looked up. */

/* Lengths, in letters, by which the beginnings of names are stored. */
static const size_t mailbox_lengths[] = {16, 8, 4, 2};

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

struct collector {
    struct record_key_list *list;
    struct arena *arena;
    size_t count_max; /* Of keys added. */
    size_t size_max;
    size_t count;
    size_t size;
    uint32_t overflow; /* A bit for each kind of which a key was left out. */
    bool
        only_looks; /* Nothing is added; `seen` gets a bit for each key of the list that comes by. */
    uint32_t seen;
    bool no_memory;
};

static void collect(struct collector *to, enum record_key_kind kind, struct slice value)
{
    if (value.size == 0) {
        return;
    }
    for (size_t i = 0; i < to->list->count; i++) {
        if (to->list->items[i].kind == kind && slice_equal(to->list->items[i].value, value)) {
            to->seen |= to->only_looks ? 1U << i : 0;
            return;
        }
    }
    if (to->only_looks || to->count == to->count_max ||
        to->size + value.size + KEY_COST > to->size_max) {
        to->overflow |= 1U << (unsigned)kind;
        return;
    }
    struct slice kept = arena_copy(to->arena, value);
    if (kept.data == NULL) {
        to->no_memory = true;
        return;
    }
    to->list->items[to->list->count] = (struct record_key){.kind = kind, .value = kept};
    to->list->count++;
    to->count++;
    to->size += value.size + KEY_COST;
}

static struct slice part(struct slice text, size_t from, size_t to)
{
    return (struct slice){.data = (const char *)text.data + from, .size = to - from};
}

/* --------------------------------------------------------------------------------------- domains */

/* "mx.mail.example.com" under itself, "mail.example.com" and "example.com". */
static void collect_parents(struct collector *to, struct slice domain)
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
            collect(to, RECORD_KEY_PARENT_DOMAIN, part(name, i, name.size));
        }
    }
    collect(to, RECORD_KEY_PARENT_DOMAIN, name);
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
    return at == NULL ? address : part(address, 0, (size_t)(at - (const char *)address.data));
}

/* The beginning of `count` letters, or nothing if there are fewer. */
static struct slice first_letters(struct slice text, size_t count)
{
    struct slice rest = text;
    uint32_t letter = 0;
    while (count > 0 && unicode_next(&rest, &letter)) {
        count--;
    }
    return count > 0 ? (struct slice){0} : part(text, 0, text.size - rest.size);
}

static void collect_mailbox(struct collector *to, struct slice address)
{
    char room[MESSAGE_ADDRESS_SIZE_MAX * 2];
    struct slice name = unicode_fold(record_mailbox_of(address), room, sizeof(room));
    for (size_t i = 0; i < COUNT(mailbox_lengths); i++) {
        collect(to, RECORD_KEY_MAILBOX, first_letters(name, mailbox_lengths[i]));
    }
}

/* ----------------------------------------------------------------------------------------- words */

static void collect_word(struct collector *to, struct slice word)
{
    struct slice kept = slice_cut(word, WORD_SIZE_MAX);
    collect(to, RECORD_KEY_WORD, kept.size > 1 ? kept : (struct slice){0});
}

/* Each two letters that stand together; or the only one. */
static void collect_pairs(struct collector *to, struct slice run)
{
    struct slice rest = run;
    uint32_t letter = 0;
    const char *start = run.data;
    (void)unicode_next(&rest, &letter);
    if (rest.size == 0) {
        collect(to, RECORD_KEY_WORD, run);
    }
    while (rest.size > 0) {
        const char *second = rest.data;
        (void)unicode_next(&rest, &letter);
        collect(to, RECORD_KEY_WORD,
                (struct slice){.data = start, .size = (size_t)((const char *)rest.data - start)});
        start = second;
    }
}

static void collect_words(struct collector *to, struct slice text)
{
    char room[MESSAGE_SUBJECT_SIZE_MAX * 2];
    struct slice rest = unicode_fold(text, room, sizeof(room));
    while (rest.size > 0) {
        enum unicode_class class = UNICODE_BREAK;
        struct slice run = unicode_next_run(&rest, &class);
        if (class == UNICODE_LETTER) {
            collect_word(to, run);
        } else if (class == UNICODE_DENSE) {
            collect_pairs(to, run);
        }
    }
}

struct slice record_display_name(struct slice from)
{
    const char *open = from.size == 0 ? NULL : memrchr(from.data, '<', from.size);
    return open == NULL ? (struct slice){0}
                        : part(from, 0, (size_t)(open - (const char *)from.data));
}

/* --------------------------------------------------------------------------------------- results */

static void collect_results(struct collector *to, const struct message_record *record)
{
    const struct slice *verdicts = record->verdicts.items;
    const struct message_outcome *outcomes = record->outcomes.items;
    collect(to, RECORD_KEY_DISPOSITION, record->disposition);
    for (size_t i = 0; i < record->outcomes.count; i++) {
        collect(to, RECORD_KEY_DISPOSITION, outcomes[i].disposition);
    }
    for (size_t i = 0; i < record->verdicts.count; i++) {
        collect(to, RECORD_KEY_VERDICT, slice_of(record_verdict_class(verdicts[i])));
    }
}

/* The original message has a relation to this one only if the log says so there, too. */
static void collect_origins(struct collector *to, const struct message_record *record)
{
    const struct message_relation *relations = record->relations.items;
    for (size_t i = 0; i < record->relations.count; i++) {
        struct slice name = relations[i].relation;
        char mid[24];
        if (name.size > 5 && slice_equal(part(name, name.size - 5, name.size), slice_of("_from"))) {
            (void)snprintf(mid, sizeof(mid), "%llu", (unsigned long long)relations[i].mid);
            collect(to, RECORD_KEY_ORIGIN, slice_of(mid));
        }
    }
}

/* ---------------------------------------------------------------------------------- a record's */

static void collect_recipient(struct collector *to, struct slice address)
{
    struct slice name = record_mailbox_of(address);
    collect_mailbox(to, address);
    if (name.size < address.size) {
        collect_parents(to, part(address, name.size + 1, address.size));
    }
}

/* The sender's domain is usually an observable, and then it has its keys already. */
static void collect_sender(struct collector *to, const struct message_record *record)
{
    const struct record_observable *observables = record->observables.items;
    struct slice name = record_mailbox_of(record->sender);
    collect_mailbox(to, record->sender);
    if (name.size == record->sender.size) {
        return;
    }
    struct slice domain = part(record->sender, name.size + 1, record->sender.size);
    for (size_t i = 0; i < record->observables.count; i++) {
        if (slice_equal(observables[i].value, domain)) {
            return;
        }
    }
    collect_parents(to, domain);
}

static void collect_request(struct collector *to, const struct message_record *record)
{
    char room[MESSAGE_TEXT_SIZE_MAX];
    collect(to, RECORD_KEY_USER, unicode_fold(record->request.user, room, sizeof(room)));
    collect(to, RECORD_KEY_CATEGORY, unicode_fold(record->request.category, room, sizeof(room)));
}

/* Class and direction are one key, too: whoever counts by both subtracts two numbers (ADR 11). */
static void collect_class(struct collector *to, const struct message_record *record)
{
    char both[3 * RECORD_WORD_SIZE_MAX];
    struct slice class = slice_of(record_class(record));
    if (slice_equal(record->direction, slice_of(RECORD_DIRECTION_WEB))) {
        collect_request(to, record);
    } else {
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

/* A record is found by what a list shows of it. */
static void derive(struct collector *to, const struct message_record *stored)
{
    struct message_record shown = *stored;
    const struct message_record *record = &shown;
    to->no_memory = to->no_memory || !record_add_caption(&shown, to->arena);
    const struct record_observable *observables = record->observables.items;
    const struct slice *recipients = record->recipients.items;
    const struct message_outcome *outcomes = record->outcomes.items;
    collect_results(to, record);
    if (record_is_counted(record)) {
        collect_class(to, record); /* Reports count by these, so they come first. */
    }
    collect(to, RECORD_KEY_SERIAL, record->serial);
    collect_origins(to, record);
    for (size_t i = 0; i < record->observables.count; i++) {
        if (slice_equal(observables[i].type, slice_of("domain"))) {
            collect_parents(to, observables[i].value);
        }
        collect_networks(to, observables[i].value);
    }
    collect_sender(to, record);
    collect_words(to, record_display_name(record->from));
    collect_words(to, record->request.user);
    collect_words(to, record->subject);
    for (size_t i = 0; i < record->recipients.count; i++) {
        collect_recipient(to, recipients[i]);
    }
    for (size_t i = 0; i < record->outcomes.count; i++) {
        collect_recipient(to, outcomes[i].recipient); /* Who was rejected is no recipient. */
    }
}

/* The last keys give way to those that say what was left out. */
static void mark_overflow(struct collector *to)
{
    const struct slice mark = slice_of(RECORD_KEY_OVERFLOW);
    size_t marks = (size_t)__builtin_popcount(to->overflow);
    while (to->count + marks > to->count_max ||
           to->size + marks * (mark.size + KEY_COST) > to->size_max) {
        const struct record_key *last = &to->list->items[--to->list->count];
        to->count--;
        to->size -= last->value.size + KEY_COST;
        to->overflow |= 1U << (unsigned)last->kind;
        marks = (size_t)__builtin_popcount(to->overflow);
    }
    for (unsigned kind = 0; to->overflow >> kind != 0; kind++) {
        if ((to->overflow >> kind & 1U) != 0) {
            collect(to, (enum record_key_kind)kind, mark);
        }
    }
}

struct status record_derived_keys(const struct message_record *record, struct arena *arena,
                                  struct record_key_list *out)
{
    struct collector to = {.list = out,
                           .arena = arena,
                           .count_max = RECORD_DERIVED_KEYS_MAX,
                           .size_max = RECORD_DERIVED_KEYS_SIZE_MAX};
    derive(&to, record);
    mark_overflow(&to);
    return to.no_memory ? fail(STATUS_NO_MEMORY, "list the keys of a record") : OK;
}

bool record_has_keys(const struct message_record *record, struct arena *arena,
                     struct record_key_list *asked)
{
    struct collector to = {.list = asked, .arena = arena, .only_looks = true};
    struct record_key_list stored;
    if (asked->items[0].kind >= RECORD_KEY_PARENT_DOMAIN) {
        derive(&to, record);
    } else if (!failed(record_keys(record, arena, &stored))) {
        for (size_t i = 0; i < stored.count; i++) {
            collect(&to, stored.items[i].kind, stored.items[i].value);
        }
    }
    return to.seen == (1U << asked->count) - 1;
}

bool record_key_may_be_missing(enum record_key_kind kind)
{
    return kind >= RECORD_KEY_PARENT_DOMAIN && kind <= RECORD_KEY_ORIGIN;
}

/* ------------------------------------------------------------------------------------- questions */

bool record_key_is_person(enum record_key_kind kind)
{
    return kind == RECORD_KEY_SENDER || kind == RECORD_KEY_RECIPIENT;
}

struct slice record_domain_asked(struct slice text, char room[RECORD_KEY_SIZE_MAX + 1])
{
    struct slice domain = {0};
    if (text.size > 1 && *(const char *)text.data == '@') {
        (void)record_key_normalise(RECORD_KEY_DOMAIN, part(text, 1, text.size), room, &domain);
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

static void collect_question(struct collector *to, enum record_key_kind kind, struct slice text)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice value = {0};
    if (kind == RECORD_KEY_WORD) {
        collect_words(to, text);
    } else if (kind == RECORD_KEY_NETWORK) {
        collect(to, kind, network_of_question(text, room));
    } else if (kind != RECORD_KEY_MAILBOX && record_key_normalise(kind, text, room, &value)) {
        collect(to, kind, value);
    } else if (record_key_is_person(kind) && record_domain_asked(text, room).size > 0) {
        collect(to, RECORD_KEY_PARENT_DOMAIN, record_domain_asked(text, room));
    } else if (record_key_is_person(kind) || kind == RECORD_KEY_MAILBOX) {
        collect_beginning(to, text);
    }
}

struct status record_question(enum record_key_kind kind, struct slice text, struct arena *arena,
                              struct record_key_list *out)
{
    struct collector to = {
        .list = out, .arena = arena, .count_max = QUESTION_KEYS_MAX, .size_max = SIZE_MAX};
    *out = (struct record_key_list){0};
    out->items = arena_alloc(arena, QUESTION_KEYS_MAX, sizeof(*out->items));
    if (out->items != NULL && slice_is_text(text)) {
        collect_question(&to, kind, text);
    }
    return out->items == NULL || to.no_memory ? fail(STATUS_NO_MEMORY, "read a question") : OK;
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
    return slice_equal(unicode_fold(text, room, sizeof(room)), key);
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
    if (kind == RECORD_KEY_PARENT_DOMAIN) {
        return record_key_normalise(RECORD_KEY_DOMAIN, text, room, &value) ? value.size : 0;
    }
    if (kind == RECORD_KEY_USER || kind == RECORD_KEY_CATEGORY) {
        return slice_is_text(text) ? unicode_fold(text, room, MESSAGE_TEXT_SIZE_MAX).size : 0;
    }
    if (kind == RECORD_KEY_CLASS || kind == RECORD_KEY_SERIAL) { /* As they are stored. */
        return copy_text(text, RECORD_SERIAL_SIZE_MAX, room);
    }
    if (kind == RECORD_KEY_DISPOSITION && !message_disposition_parse(text, &disposition)) {
        return 0;
    }
    if (kind == RECORD_KEY_DISPOSITION || kind == RECORD_KEY_VERDICT) {
        return copy_text(text, RECORD_WORD_SIZE_MAX, room);
    }
    if (!failed(record_question(kind, text, &arena, &keys)) && keys.count == 1 &&
        is_whole_question(kind, text, keys.items[0].value)) {
        value = keys.items[0].value;
        memcpy(room, value.data, value.size);
    }
    arena_release(&arena);
    return value.size;
}
