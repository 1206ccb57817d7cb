/*
 * Reading the newest messages of a search, and comparing their addresses.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_similar.h"

#include <ctype.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/text.h"
#include "protocol/header_address.h"
#include "protocol/sender_tag.h"
#include "search/message_finder.h"

/* Of one walk. */
#define READING_MS 250
#define REVISIONS_MAX 2000

#define NAME_WORDS_MAX 3

/* Fewer letters are a part of too many domains. */
#define PART_SIZE_MIN 4

struct comparing {
    struct report *report;
    struct similar_values *found;
    /* Folded: the words of a name, or one value. */
    struct slice words[NAME_WORDS_MAX];
    size_t word_count;
    /* Gets each address of a message, in its one form, and the folded name that stands before it. */
    void (*compare)(struct comparing *comparing, struct slice address, struct slice name);
    /* Gets a From domain that was logged without its address. May be NULL. */
    void (*compare_domain)(struct comparing *comparing, struct slice domain);
    bool skips_recipients;
};

/* Of the last such byte; the text's size if it has none. */
static size_t find_last(struct slice text, char byte)
{
    const char *at = text.size == 0 ? NULL : memrchr(text.data, byte, text.size);
    return at == NULL ? text.size : (size_t)(at - (const char *)text.data);
}

static struct slice fold(struct slice text, struct arena *arena)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice folded;
    (void)record_key_normalise(RECORD_KEY_USER, text, buffer, &folded);
    return arena_copy(arena, folded);
}

static void add_value(struct comparing *comparing, struct slice value)
{
    struct similar_values *found = comparing->found;
    size_t at = 0;
    while (at < found->count && !slice_equal(found->items[at].value, value)) {
        at++;
    }
    if (at == found->count) {
        if (at == SEARCH_SIMILAR_MAX) {
            return;
        }
        found->items[found->count++] =
            (struct similar_value){.value = arena_copy(&comparing->report->arena, value)};
    }
    const struct similar_value counted = {found->items[at].value, found->items[at].count + 1};
    for (; at > 0 && found->items[at - 1].count < counted.count; at--) {
        found->items[at] = found->items[at - 1];
    }
    found->items[at] = counted;
}

/* ---- The walk ---- */

static void compare_address(struct comparing *comparing, struct slice text, struct slice name)
{
    char buffers[2][RECORD_KEY_SIZE_MAX + 1];
    struct slice address;
    if (record_key_normalise(RECORD_KEY_SENDER, text, buffers[0], &address)) {
        (void)record_key_normalise(RECORD_KEY_USER, name, buffers[1], &name);
        comparing->compare(comparing, address, name);
    }
}

static void compare_from(struct comparing *comparing, const struct message_record *record)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice domain;
    if (record->from.size > 0) {
        compare_address(comparing, header_address(record->from), header_name(record->from));
    } else if (comparing->compare_domain != NULL &&
               record_key_normalise(RECORD_KEY_DOMAIN, record_logged_from_domain(record), buffer,
                                    &domain)) {
        comparing->compare_domain(comparing, domain);
    }
}

static struct status visit(void *context, const struct message_story *story)
{
    const struct message_record *record = &story->whole;
    /* These include rejected recipients and all of a large mailing. Records of 0.1.0 have none. */
    const struct message_outcome *outcomes = record->outcomes.items;
    const bool has_outcomes = record->outcomes.count > 0;
    const struct slice no_name = {0};
    compare_address(context, sender_strip_batv(record->sender), no_name);
    compare_from(context, record);
    if (((const struct comparing *)context)->skips_recipients) {
        return OK;
    }
    for (size_t i = 0; i < (has_outcomes ? record->outcomes.count : record->recipients.count);
         i++) {
        compare_address(context, has_outcomes ? outcomes[i].recipient : record->recipients.items[i],
                        no_name);
    }
    return OK;
}

/* The cluster alone is read. A text that is no search finds nothing. */
static void walk(struct comparing *comparing, const struct rpc_search *search)
{
    struct report *report = comparing->report;
    struct arena arena = {0};
    struct search_plan plan;
    struct message_finder finder = {.store = report->store,
                                    .plan = &plan,
                                    .end_at_ms = clock_monotonic_ms() + READING_MS,
                                    .revision_max = REVISIONS_MAX,
                                    .context = comparing,
                                    .visit = visit};
    bool is_complete = false;
    struct status status =
        failed(report->status) ? report->status : search_plan_of(search, &arena, &plan);
    if (!failed(status)) {
        status = message_finder_run(&finder, &is_complete);
        comparing->found->is_partial |= !is_complete;
    }
    if (status.code != STATUS_INVALID) {
        report->status = status;
    }
    arena_release(&arena);
}

/* ---- Names ---- */

static bool is_letter(char byte)
{
    return !isascii(byte) || isalpha((unsigned char)byte);
}

/* As a word of its own: "lee" is none of "kathleen". Japanese, from U+3000 on, has no blanks between words. */
static bool has_word(struct slice text, struct slice word)
{
    const char *bytes = text.data;
    for (size_t at = 0; at + word.size <= text.size; at++) {
        const size_t end = at + word.size;
        if (memcmp(bytes + at, word.data, word.size) == 0 &&
            ((unsigned char)bytes[at] >= 0xE3U || ((at == 0 || !is_letter(bytes[at - 1])) &&
                                                   (end == text.size || !is_letter(bytes[end]))))) {
            return true;
        }
    }
    return false;
}

static bool has_all_words(const struct comparing *comparing, struct slice text)
{
    bool has_all = true;
    for (size_t i = 0; has_all && i < comparing->word_count; i++) {
        has_all = has_word(text, comparing->words[i]);
    }
    return has_all;
}

/* Whether the mailbox is `first`, perhaps one sign, and `last`. */
static bool is_joined(struct slice mailbox, struct slice first, struct slice last)
{
    const size_t size = first.size + last.size;
    return (mailbox.size == size ||
            (mailbox.size == size + 1 && !is_letter(((const char *)mailbox.data)[first.size]))) &&
           slice_equal(slice_part(mailbox, 0, first.size), first) &&
           slice_equal(slice_part(mailbox, mailbox.size - last.size, mailbox.size), last);
}

static void compare_name(struct comparing *comparing, struct slice address, struct slice name)
{
    const struct slice mailbox = slice_part(address, 0, find_last(address, '@'));
    const struct slice first = comparing->words[0];
    const struct slice last = comparing->words[comparing->word_count - 1];
    if (has_all_words(comparing, mailbox) || has_all_words(comparing, name) ||
        (comparing->word_count > 1 &&
         (is_joined(mailbox, first, last) || is_joined(mailbox, slice_part(first, 0, 1), last)))) {
        add_value(comparing, address);
    }
}

/* False unless there are one to NAME_WORDS_MAX. */
static bool split_name(struct slice name, struct comparing *comparing)
{
    const char *bytes = name.data;
    for (size_t from = 0, end = 0; from < name.size; from = end + 1) {
        for (end = from; end < name.size && strchr(" ,&", bytes[end]) == NULL;) {
            end++;
        }
        if (end > from && comparing->word_count == NAME_WORDS_MAX) {
            return false;
        }
        if (end > from) {
            comparing->words[comparing->word_count++] = slice_part(name, from, end);
        }
    }
    return comparing->word_count > 0;
}

/* A common first name must not hide the person, so "lena.fischer" is asked for before "lena". */
void search_similar_to_name(struct report *report, const struct rpc_search *asked,
                            struct slice name, struct similar_values *out)
{
    struct comparing comparing = {.report = report, .found = out, .compare = compare_name};
    if (!split_name(fold(name, &report->arena), &comparing)) {
        return;
    }
    const struct slice first = comparing.words[0];
    const struct slice last = comparing.words[comparing.word_count - 1];
    const struct slice initial = slice_cut(first, 1);
    const struct slice none = slice_of("");
    const struct slice beginnings[][3] = {
        {first, slice_of("."), last}, {last, slice_of("."), first},   {first, slice_of("_"), last},
        {first, none, last},          {initial, slice_of("."), last}, {initial, none, last},
    };
    struct rpc_search search = {.since_ms = asked->since_ms,
                                .until_ms = asked->until_ms,
                                .serial = asked->serial,
                                .key = slice_of(record_key_kind_name(RECORD_KEY_MAILBOX))};
    for (size_t i = 0; comparing.word_count > 1 && i < COUNT(beginnings); i++) {
        char text[2 * MESSAGE_TEXT_SIZE_MAX + 1]; /* A folded name is no longer than one. */
        char *end = text;
        for (size_t k = 0; k < 3; k++) {
            end = mempcpy(end, beginnings[i][k].data, beginnings[i][k].size);
        }
        search.value = (struct slice){.data = text, .size = (size_t)(end - text)};
        walk(&comparing, &search);
    }
    if (out->count == 0) {
        search.value = first;
        walk(&comparing, &search);
    }
    search.key = slice_of(record_key_kind_name(RECORD_KEY_FROM));
    search.value = name;
    walk(&comparing, &search);
}

void search_similar_to_word(struct report *report, const struct rpc_search *wider,
                            struct slice word, struct similar_values *out)
{
    struct comparing comparing = {.report = report, .found = out, .compare = compare_name};
    if (split_name(word, &comparing)) {
        walk(&comparing, wider);
    }
}

/* ---- Companies ---- */

/* "kite energy ltd" is named by "kite", "kiteenergy" and "kite-energy", and by any label with all its words. */
static bool is_named_by(const struct comparing *comparing, struct slice label)
{
    struct slice rest = label;
    for (size_t i = 0; i < comparing->word_count; i++) {
        const struct slice word = comparing->words[i];
        if (!slice_equal(slice_cut(rest, word.size), word)) {
            break;
        }
        rest = slice_strip(slice_after(rest, word.size), "-", "");
    }
    return (label.size > 0 && rest.size == 0) || has_all_words(comparing, label);
}

/* The domain from the label on that names the company; empty if none does. */
static struct slice find_company(const struct comparing *comparing, struct slice domain)
{
    for (; slice_has(domain, "."); domain = slice_after_first(domain, '.')) {
        if (is_named_by(comparing, slice_before_any(domain, "."))) {
            return domain;
        }
    }
    return (struct slice){0};
}

static void compare_company(struct comparing *comparing, struct slice domain)
{
    const struct slice company = find_company(comparing, domain);
    if (company.size > 0) {
        add_value(comparing, company);
    }
}

static void compare_sender(struct comparing *comparing, struct slice address, struct slice name)
{
    const struct slice company = find_company(comparing, record_address_domain(address));
    if (company.size > 0) {
        add_value(comparing, company);
    } else {
        compare_name(comparing, address, name);
    }
}

void search_similar_to_sender(struct report *report, const struct rpc_search *wider,
                              struct slice name, struct similar_values *out)
{
    struct comparing comparing = {.report = report,
                                  .found = out,
                                  .compare = compare_sender,
                                  .compare_domain = compare_company,
                                  .skips_recipients = true};
    /* The first words of a longer name are enough. */
    if (split_name(name, &comparing) || comparing.word_count > 0) {
        walk(&comparing, wider);
    }
}

/* ---- Near misses ---- */

static bool contains(struct slice text, struct slice value)
{
    return value.size >= PART_SIZE_MIN &&
           memmem(text.data, text.size, value.data, value.size) != NULL;
}

/* "quillpark.example" is near "quillpark-legal.example" and "quillpark.test". */
static void compare_domain(struct comparing *comparing, struct slice domain)
{
    const struct slice value = comparing->words[0];
    if (contains(domain, slice_part(value, 0, find_last(value, '.'))) ||
        search_is_slip(value, domain)) {
        add_value(comparing, domain);
    }
}

static void compare_value(struct comparing *comparing, struct slice address, struct slice name)
{
    const struct slice value = comparing->words[0];
    const size_t at = find_last(address, '@');
    const struct slice domain = slice_part(address, at + 1, address.size);
    (void)name;
    if (find_last(value, '@') < value.size) {
        if (slice_equal(slice_cut(address, value.size), value) || search_is_slip(value, address)) {
            add_value(comparing, address);
        }
        return;
    }
    compare_domain(comparing, domain);
    if (contains(slice_part(address, 0, at), value) ||
        search_is_slip(value, slice_part(address, 0, at))) {
        add_value(comparing, address);
    }
}

void search_similar_to_value(struct report *report, const struct rpc_search *wider,
                             struct slice value, struct similar_values *out)
{
    if (value.size > 0 && *(const char *)value.data == '@') {
        value = slice_part(value, 1, value.size);
    }
    struct comparing comparing = {.report = report,
                                  .found = out,
                                  .words = {fold(value, &report->arena)},
                                  .word_count = 1,
                                  .compare = compare_value,
                                  .compare_domain = compare_domain};
    if (comparing.words[0].size >= PART_SIZE_MIN) {
        walk(&comparing, wider);
    }
}
