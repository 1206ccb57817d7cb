/*
 * Reading and writing the text of a search.
 *
 *     text   = (term | "since:" time | "until:" time)...
 *     term   = ["-" | "not"] value ["or" value]...
 *     value  = [key ":"] (word | quoted) | key ":(" value ["or" value]... ")"
 *
 * A value after "or" has the key of the value before it, unless it names one. Two quotes in a quoted
 * value stand for one; a backslash is an ordinary character, as in CORP\ann.
 *
 * People paste subjects, too. So plain words that follow each other are one term, and "not", "or",
 * "-" and a key are plain words wherever they cannot be anything else. They paste
 * what a colleague has forwarded, so "FW:" or "[EXTERNAL]" before such words is left out, as is the name in
 * "Ann Lee <ann@example.com>". They paste lists, so values on lines of their own have an "or"
 * between them, and so have addresses, domains and the like with a comma or semicolon between them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <ctype.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "catalogue/search_text.h"
#include "finding.h"
#include "protocol/message_name.h"
#include "protocol/pivot.h"
#include "search_alternatives.h"
#include "search_pattern.h"
#include "search_refusal.h"
#include "search_value.h"

struct token {
    struct slice typed;
    /* NULL if it has none. */
    const char *key;
    struct slice value;
    /* The value as it was typed. */
    struct slice span;
    bool is_quoted;
    bool excludes;
    /* It has no key, excludes nothing, and has its line to itself. */
    bool is_listed;
    /* A comma or semicolon of a list follows it. That is no part of `typed`. */
    bool has_comma;
};

struct reader {
    const char *at;
    const char *end;
    /* After "key:(" and before ")". */
    bool is_in_group;
    /* The value follows a comma of a list. */
    bool is_in_list;
    /* The list has a key, so any word is a value. */
    bool takes_words;
    /* Its values are names, such as "cn=ann,ou=staff", so only a comma before a blank ends one. */
    bool takes_names;
    /* See struct search_terms. */
    bool is_stored;
    struct arena *arena;
    struct status status;
};

/* ---- Tokens ---- */

/* With the no-break space, and the space of Japanese keyboards. */
static const char *const blanks[] = {" ", "\t", "\r", "\n", "\xc2\xa0", "\xe3\x80\x80", NULL};
static const char *const quotes[] = {"\"", "“", "”", NULL};
static const char *const colons[] = {":", "：", NULL};
static const char *const commas[] = {",", ";", "、", "，", NULL};

/* The size of the mark that stands at `at`; 0 if none does. */
static size_t mark_at(const char *at, const char *end, const char *const *marks)
{
    for (; *marks != NULL; marks++) {
        if ((size_t)(end - at) >= strlen(*marks) && memcmp(at, *marks, strlen(*marks)) == 0) {
            return strlen(*marks);
        }
    }
    return 0;
}

/* `end` if there is none. */
static const char *find_mark(const char *at, const char *end, const char *const *marks)
{
    while (at < end && mark_at(at, end, marks) == 0) {
        at++;
    }
    return at;
}

static const char *after_blanks(const char *at, const char *end)
{
    while (mark_at(at, end, blanks) > 0) {
        at += mark_at(at, end, blanks);
    }
    return at;
}

static const char *end_of_word(const char *at, const char *end)
{
    while (at < end && mark_at(at, end, blanks) == 0) {
        at++;
    }
    return at;
}

static bool has_only(struct slice text, const char *bytes)
{
    for (size_t i = 0; i < text.size; i++) {
        if (strchr(bytes, ((const char *)text.data)[i]) == NULL) {
            return false;
        }
    }
    return true;
}

/* "form:ann", "TLS:none", "md5:0a1b" and "Size:>5M" would find nothing. "re:hello", "PO:4711" and "fe80::1" are
 * values. `value` is the rest of the word. */
static bool looks_like_key(struct slice name, struct slice value)
{
    const char *first = value.data;
    if (name.size < 2 || value.size == 0 || *first == '/' ||
        !isalpha(*(const unsigned char *)name.data) || slice_is_caseless(name, "re") ||
        slice_is_caseless(name, "fw") || slice_is_caseless(name, "fwd")) {
        return false;
    }
    if (has_only(name, "abcdef0123456789")) {
        return (slice_is_caseless(name, "cc") || slice_is_caseless(name, "bcc")) &&
               memchr(first, ':', value.size) == NULL;
    }
    return has_only(name, "abcdefghijklmnopqrstuvwxyz0123456789_-") || *first == '>' ||
           search_key_is_near(name);
}

static const char since_key[] = "since";
static const char until_key[] = "until";

/* "Valid until: Friday", "Reason: late" and "Extension: 12" are subjects, so these keys have one spelling,
 * and no blank after them. */
static const char *find_key(struct slice name, bool has_value)
{
    const char *const words[] = {since_key,
                                 until_key,
                                 key_row_get(RECORD_KEY_REASON)->text_name,
                                 key_row_get(RECORD_KEY_EXTENSION)->text_name,
                                 key_row_get(RECORD_KEY_SIZE)->text_name,
                                 key_row_get(RECORD_KEY_DELAY)->text_name,
                                 key_row_get(RECORD_KEY_RECIPIENTS)->text_name};
    for (size_t i = 0; i < COUNT(words); i++) {
        if (slice_is_caseless(name, words[i])) {
            return has_value && slice_equal(name, slice_of(words[i])) ? words[i] : NULL;
        }
    }
    return search_key_find(name);
}

/* Blanks may follow the colon, as in a pasted header. */
static const char *read_key(struct reader *reader)
{
    const char *word_end = end_of_word(reader->at, reader->end);
    const char *colon = find_mark(reader->at, word_end, colons);
    if (colon == word_end) {
        return NULL;
    }
    const struct slice name = slice_between(reader->at, colon);
    const char *after = colon + mark_at(colon, word_end, colons);
    const char *key = find_key(name, after < word_end);
    if (key == NULL && *colon != ':') {
        return NULL;
    }
    if ((slice_is_caseless(name, "cc") || slice_is_caseless(name, "bcc")) &&
        memchr(colon, '@', (size_t)(reader->end - colon)) != NULL) {
        key = "to";
    }
    const char *value = after_blanks(after, reader->end);
    if (key == NULL && !reader->is_stored &&
        looks_like_key(name, slice_between(colon + 1, word_end))) {
        reader->status = search_key_refuse(name, SEARCH_TEXT_KEYS " since until",
                                           "`muster records search --help` lists the fields. To "
                                           "search for the text itself, put it in quotes.");
    }
    if (!reader->is_stored && *reader->at == '(' && colon + 1 < word_end &&
        search_key_find(slice_after(name, 1)) != NULL) {
        reader->status = fail_as(STATUS_INVALID, CODED_SEARCH_BRACKETS());
    }
    if (key == NULL || value == reader->end) {
        return NULL;
    }
    reader->is_in_group =
        *value == '(' && memchr(value, ')', (size_t)(reader->end - value)) != NULL;
    reader->at = reader->is_in_group ? after_blanks(value + 1, reader->end) : value;
    return key;
}

/* A quote that is not closed ends with the text. */
static struct slice read_quoted(struct reader *reader)
{
    char *out = arena_alloc(reader->arena, (size_t)(reader->end - reader->at) + 1, 1);
    const bool is_straight = *reader->at == '"';
    size_t size = 0;
    reader->at += mark_at(reader->at, reader->end, quotes);
    while (reader->at < reader->end) {
        const size_t quote =
            is_straight ? (size_t)(*reader->at == '"') : mark_at(reader->at, reader->end, quotes);
        reader->at += quote;
        if (quote > 0 && (reader->at == reader->end || *reader->at != '"')) {
            break;
        }
        out[size++] = *reader->at++;
    }
    return (struct slice){.data = out, .size = size};
}

/* The key that the value's looks suggest. */
static const char *guess_key(struct slice value, struct arena *arena)
{
    const char *keys[SEARCH_READINGS_MAX];
    (void)search_readings(search_value_refang(value, arena), keys);
    return keys[0];
}

/* The value without the marks of the text from which it was copied. A single star is a wildcard. Angle brackets may be
 * those of a Message-ID, and square brackets those of a subject's tag. */
static struct slice trim_marks(struct slice value, struct arena *arena)
{
    const bool is_marked = slice_begins_among(value, "'`+_~(") || slice_begins(value, "**") ||
                           slice_begins(value, "「") || slice_begins(value, FINDING_GATEWAY_MARK) ||
                           (slice_begins_among(value, "<[") && slice_has(value, "//")) ||
                           (slice_begins(value, "[") && slice_has(value, "@"));
    const struct slice bare = is_marked ? finding_trim(value) : value;
    const bool is_enclosed =
        (const char *)bare.data + bare.size < (const char *)value.data + value.size;
    if (!is_enclosed) {
        return value;
    }
    const struct finding found = finding_of(pivot_refang(bare, arena));
    if (found.kind == FINDING_EMAIL) {
        return found.value; /* Without the "mailto:" of a pasted header. */
    }
    return found.kind != FINDING_NONE ? bare : value;
}

/* Words and numbers with commas are a subject, unless a key says otherwise. */
static bool is_list_value(const struct reader *reader, struct slice value)
{
    const char *key = guess_key(trim_marks(value, reader->arena), reader->arena);
    return value.size > 0 &&
           (reader->takes_words || (strcmp(key, "subject") != 0 && strcmp(key, "mid") != 0));
}

/* The key of an amount whose name ends this text, or NULL. */
static const enum record_key_kind *find_amount(struct slice text)
{
    static const enum record_key_kind kinds[] = {RECORD_KEY_SIZE, RECORD_KEY_DELAY,
                                                 RECORD_KEY_RECIPIENTS};
    for (size_t i = 0; i < COUNT(kinds); i++) {
        if (slice_ends_caseless(text, key_row_get(kinds[i])->text_name)) {
            return &kinds[i];
        }
    }
    return NULL;
}

/* Whether an address in angle brackets may follow. The sign in size:<1MB begins none. */
static bool has_bracket(const char *at, const char *end)
{
    const char *sign = memchr(at, '<', (size_t)(end - at));
    while (sign != NULL && sign > at && sign[-1] == ':' &&
           find_amount(slice_between(at, sign - 1)) != NULL) {
        sign = memchr(sign + 1, '<', (size_t)(end - sign - 1));
    }
    return sign != NULL;
}

/* Where the first value of a list ends, in the word up to `end`; `end` if there is no list. A link
 * may have commas, and ends with its word. */
static const char *end_of_list_value(const struct reader *reader, const char *end)
{
    const char *comma = find_mark(reader->at, end, commas);
    if (comma < end &&
        (reader->takes_names ||
         strcmp(guess_key(slice_between(reader->at, comma), reader->arena), "url") == 0)) {
        comma = find_mark(end - 1, end, commas);
    }
    if (comma == end || !is_list_value(reader, slice_between(reader->at, comma))) {
        return end;
    }
    const char *next = after_blanks(comma + mark_at(comma, end, commas), reader->end);
    const struct slice second =
        slice_between(next, find_mark(next, end_of_word(next, reader->end), commas));
    const bool is_link =
        strcmp(guess_key(slice_between(reader->at, comma), reader->arena), "url") == 0;
    const bool has_person_next = memchr(reader->at, '@', (size_t)(comma - reader->at)) != NULL &&
                                 has_bracket(next, reader->end);
    return ((next == reader->end || has_person_next) && !is_link) || is_list_value(reader, second)
               ? comma
               : end;
}

/* Names, subjects, files and amounts may have commas; so has "To: Lee, Ann <ann@example.com>". */
static bool takes_words(const struct reader *reader, const char *key)
{
    return key != NULL && !has_bracket(reader->at, reader->end) &&
           find_amount(slice_of(key)) == NULL && strcmp(key, "subject") != 0 &&
           strcmp(key, "file") != 0 && strcmp(key, "header_from") != 0 && key != since_key &&
           key != until_key;
}

static bool is_person_key(const char *key)
{
    return strcmp(key, "from") == 0 || strcmp(key, "to") == 0 ||
           strcmp(key, SEARCH_KEY_ADDRESS) == 0;
}

/* An address as it stands in a sentence, or with the "@" of Japanese keyboards. Other values stay. */
static struct slice clean_address(struct slice value, struct arena *arena)
{
    static const char *const wide_at[] = {"＠", NULL};
    const char *end = (const char *)value.data + value.size;
    char *out = arena_alloc(arena, value.size + 1, 1);
    size_t size = 0;
    for (const char *at = value.data; at < end; at++) {
        out[size++] = *at;
        if (mark_at(at, end, wide_at) > 0) {
            out[size - 1] = '@';
            at += strlen(wide_at[0]) - 1;
        } else if ((unsigned char)*at > '~' || *at == '/') {
            return value;
        }
    }
    const char *domain = strchr(out, '@');
    if (domain == NULL || strchr(domain, '.') == NULL) {
        return value;
    }
    size -= out[size - 1] == '.';
    return slice_between(out, out + size);
}

/* The unit in "size:>5 MB" belongs to the value, and is no word of a subject. */
static const char *end_of_value(const struct reader *reader, const char *key)
{
    const char *end = end_of_word(reader->at, reader->end);
    const enum record_key_kind *kind = key != NULL ? find_amount(slice_of(key)) : NULL;
    if (kind == NULL) {
        return end;
    }
    const char *next = after_blanks(end, reader->end);
    const char *longer = end_of_word(next, reader->end);
    return next < longer && search_is_question(*kind, slice_between(reader->at, longer)) ? longer
                                                                                         : end;
}

static void read_value(struct reader *reader, struct token *token)
{
    const char *first = reader->at;
    token->is_quoted = mark_at(reader->at, reader->end, quotes) > 0;
    if (token->is_quoted) {
        token->value = read_quoted(reader);
        token->has_comma = reader->takes_names && mark_at(reader->at, reader->end, commas) > 0;
    } else {
        const char *end = end_of_value(reader, token->key);
        end -= reader->is_in_group && end > reader->at && end[-1] == ')';
        const bool is_subject = token->key != NULL && strcmp(token->key, "subject") == 0;
        const char *comma = is_subject ? end : end_of_list_value(reader, end);
        token->value = slice_between(reader->at, comma);
        if (token->key == NULL || is_person_key(token->key)) {
            token->value = clean_address(token->value, reader->arena);
        }
        if (!is_subject) {
            token->value = trim_marks(token->value, reader->arena);
        }
        token->has_comma = comma < end;
        reader->at = comma;
    }
    token->span = slice_between(first, reader->at);
    const char *next = after_blanks(reader->at, reader->end);
    if (reader->is_in_group && next < reader->end && *next == ')') {
        reader->at = next + 1;
        reader->is_in_group = false;
    }
}

static struct token read_token(struct reader *reader)
{
    const char *first = reader->at;
    struct token token = {.excludes = *first == '-' && end_of_word(first, reader->end) > first + 1};
    reader->at += token.excludes;
    token.key = reader->is_in_group ? NULL : read_key(reader);
    if (token.key != NULL || !reader->is_in_list) {
        const struct key_row *row =
            token.key == NULL ? NULL : key_row_find_in_text(slice_of(token.key));
        reader->takes_words = takes_words(reader, token.key);
        reader->takes_names = row != NULL && row->form == FORM_NAME;
    }
    read_value(reader, &token);
    token.typed = slice_between(first, reader->at);
    reader->at += token.has_comma ? mark_at(reader->at, reader->end, commas) : 0;
    reader->is_in_list = token.has_comma;
    return token;
}

/* ---- Terms ---- */

static bool is_word(const struct token *token, const char *word)
{
    return token->key == NULL && !token->is_quoted && !token->excludes &&
           slice_is_caseless(token->value, word);
}

/* Whether an "or" and another value follow the first token. */
static bool has_or(const struct token *tokens, size_t count)
{
    return count > 2 && is_word(&tokens[1], "or");
}

static bool is_bare_address(const struct token *token, struct arena *arena)
{
    return (token->key == NULL || is_person_key(token->key)) &&
           strcmp(guess_key(token->value, arena), SEARCH_KEY_ADDRESS) == 0;
}

/* Whether the first token is a "not" that excludes even after plain words. */
static bool is_not(const struct token *tokens, size_t count, struct arena *arena)
{
    return count > 1 && is_word(&tokens[0], "not") && !tokens[1].excludes &&
           (tokens[1].key != NULL || is_bare_address(&tokens[1], arena));
}

/* How many plain words the tokens begin with. A number among words is a word. */
static size_t count_words(const struct token *tokens, size_t count, struct arena *arena)
{
    size_t words = 0;
    for (; words < count; words++) {
        const struct token *token = &tokens[words];
        const char *keys[SEARCH_READINGS_MAX];
        (void)search_readings(search_value_refang(token->value, arena), keys);
        if (token->key != NULL || token->is_quoted || token->excludes ||
            has_or(token, count - words) || is_not(token, count - words, arena) ||
            (strcmp(keys[0], "subject") != 0 && strcmp(keys[0], "mid") != 0)) {
            break;
        }
    }
    return words;
}

static struct slice span_of(const struct token *first, const struct token *last)
{
    return slice_between(first->typed.data, (const char *)last->typed.data + last->typed.size);
}

/* Replace a pattern by the question that it stands for. Quotes make a star an ordinary character, except in
 * "*.docm". */
static struct status read_pattern(const char **key, struct token *token, struct arena *arena,
                                  struct search_terms *terms)
{
    const bool is_file = strcmp(*key, "file") == 0 || strcmp(*key, "extension") == 0;
    if (is_file && search_pattern_extension(token->value).size > 0) {
        *key = "extension";
        token->value = search_pattern_extension(token->value);
        return OK;
    }
    if (token->is_quoted || !search_pattern_is_meant(*key, token->value)) {
        return OK;
    }
    const struct slice plain = search_pattern_rewrite(*key, token->value, arena);
    if (plain.size == 0) {
        return terms->is_stored ? OK : search_pattern_refuse(*key, token->value, arena);
    }
    token->value = plain;
    terms->has_pattern = true;
    return OK;
}

static bool is_md5_or_sha1(const struct token *token)
{
    enum { MD5_DIGITS = 32, SHA1_DIGITS = 40 };
    return !token->is_quoted &&
           (token->value.size == MD5_DIGITS || token->value.size == SHA1_DIGITS) &&
           has_only(token->value, "0123456789abcdefABCDEF") &&
           !has_only(token->value, "0123456789");
}

static struct status add_value(struct search_term *term, const char *key, struct token token,
                               struct arena *arena, struct search_terms *terms)
{
    if (key == NULL && !terms->is_stored && is_md5_or_sha1(&token)) {
        return fail_as(STATUS_INVALID, CODED_SEARCH_DIGEST());
    }
    if (key == NULL || (strcmp(key, "subject") != 0 && strcmp(key, "file") != 0)) {
        token.value = search_value_refang(token.value, arena);
    }
    if (key == NULL) {
        key = guess_key(token.value, arena);
    }
    struct status status = read_pattern(&key, &token, arena, terms);
    if (failed(status)) {
        return status;
    }
    /* A name in a From header may begin with an "@". */
    const bool is_name = token.is_quoted && strcmp(key, "header_from") == 0;
    if (!terms->is_stored && !is_name && search_is_part_of_domain(key, token.value)) {
        return fail_as(STATUS_INVALID,
                       CODED_SEARCH_DOMAIN_PART(slice_cut(token.value, SEARCH_QUOTED_SIZE_MAX)));
    }
    term->spans[term->value_count] = token.span;
    term->values[term->value_count++] =
        (struct rpc_search_key){.key = slice_of(key), .value = token.value};
    status = search_value_add(term, key, token.value, arena);
    if (!failed(status) && !token.is_quoted && strcmp(key, "file") == 0 &&
        search_may_be_extension(token.value)) {
        status = search_value_add(term, "extension", token.value, arena);
    }
    return status;
}

/* Every second token is a value. */
static struct status add_values(struct search_term *term, const struct token *tokens, size_t count,
                                struct arena *arena, struct search_terms *terms)
{
    const size_t value_count = (count + 1) / 2;
    const char *key = NULL;
    if (value_count > SEARCH_VALUES_MAX) {
        return fail_as(STATUS_INVALID, CODED_SEARCH_TOO_MANY_VALUES(SEARCH_VALUES_MAX));
    }
    term->values = arena_alloc(arena, value_count, sizeof *term->values);
    term->spans = arena_alloc(arena, value_count, sizeof *term->spans);
    term->choices =
        arena_alloc(arena, value_count * SEARCH_VALUE_CHOICES_MAX, sizeof *term->choices);
    struct status status = OK;
    for (size_t i = 0; i < count && !failed(status); i += 2) {
        if (tokens[i].value.size > RECORD_KEY_SIZE_MAX) {
            return fail_as(STATUS_INVALID, CODED_SEARCH_VALUE_SIZE(RECORD_KEY_SIZE_MAX));
        }
        key = tokens[i].key != NULL ? tokens[i].key : key;
        status = i > 0 && tokens[i].excludes ? fail_as(STATUS_INVALID, CODED_SEARCH_OR_NOT())
                                             : add_value(term, key, tokens[i], arena, terms);
    }
    return status;
}

/* Skip what a mail program puts before the subject of a reply or a forward, or a gateway's tag. A tag with a digit
 * stays, because "[Ticket 4711]" tells one subject from another. `*skipped_tag` gets a skipped tag. */
static bool skip_subject_mark(struct slice *subject, struct slice *skipped_tag)
{
    static const char *const marks[] = {
        "re:", "fw:", "fwd:", "aw:", "wg:", "tr:", "転送:", "返信:"};
    static const char *const brackets[][2] = {{"[", "]"}, {"【", "】"}, {"［", "］"}};
    const char *end = (const char *)subject->data + subject->size;
    const struct slice word = slice_between(subject->data, end_of_word(subject->data, end));
    struct slice rest = slice_after(*subject, word.size);
    bool found = false;
    for (size_t i = 0; !found && i < COUNT(marks); i++) {
        found = slice_is_caseless(word, marks[i]);
    }
    const bool is_tag = !found;
    for (size_t i = 0; !found && i < COUNT(brackets); i++) {
        if (slice_begins(*subject, brackets[i][0])) {
            rest = *subject;
            const struct slice tag = slice_take_until(&rest, brackets[i][1]);
            found = slice_before_any(tag, "0123456789").size == tag.size;
        }
    }
    rest = slice_strip(rest, ":", "");
    if (!found || rest.size == 0) {
        return false;
    }
    if (is_tag) {
        *skipped_tag = slice_between(subject->data, rest.data);
    }
    *subject = slice_between(after_blanks(rest.data, end), end);
    return true;
}

static struct status read_subject(const struct token *tokens, size_t words, struct arena *arena,
                                  struct search_terms *terms, struct search_term *term)
{
    *term = (struct search_term){.typed = span_of(tokens, &tokens[words - 1]), .is_guess = true};
    struct token all = {.key = "subject", .value = term->typed};
    while (skip_subject_mark(&all.value, &term->left_out_tag)) {
    }
    /* Among other words, it may be the number of a ticket. */
    if (!terms->is_stored && is_md5_or_sha1(&tokens[words - 1]) &&
        (is_md5_or_sha1(tokens) || is_word(tokens, "md5:") || is_word(tokens, "sha1:"))) {
        return fail_as(STATUS_INVALID, CODED_SEARCH_DIGEST());
    }
    if (failed(
            search_choice_check((struct search_choice){RECORD_KEY_WORD, all.value}, all.value))) {
        all.value = term->typed;
        term->left_out_tag.size = 0;
    }
    return add_values(term, &all, 1, arena, terms);
}

static bool has_at(const struct token *token)
{
    return token->value.size > 0 && memchr(token->value.data, '@', token->value.size) != NULL;
}

/* The number of tokens in a name with its <address>; 0 if they begin with none. */
static size_t count_mailbox(const struct token *tokens, size_t count, struct arena *arena)
{
    const bool has_key = tokens[0].key != NULL;
    if (has_key && (!is_person_key(tokens[0].key) || has_at(tokens))) {
        return 0;
    }
    const bool excludes_name =
        tokens[0].excludes && strcmp(guess_key(tokens[0].value, arena), "subject") == 0;
    const size_t first = has_key || excludes_name || (tokens[0].is_quoted && !tokens[0].excludes);
    const size_t at = first + count_words(&tokens[first], count - first, arena);
    if (at == 0 || at == count || tokens[at].key != NULL) {
        return 0;
    }
    const char *typed = tokens[at].typed.data;
    return typed[0] == '<' && typed[tokens[at].typed.size - 1] == '>' && has_at(&tokens[at])
               ? at + 1
               : 0;
}

/* Whether a term begins with a "not" that is no part of a subject, or of a name like "Not Boring". */
static bool begins_with_not(const struct token *tokens, size_t count, struct arena *arena)
{
    if (count < 2 || !is_word(tokens, "not") || tokens[1].excludes) {
        return false;
    }
    return count_words(&tokens[1], 1, arena) == 0 ||
           (!slice_equal(tokens[0].value, slice_of("Not")) &&
            count_mailbox(&tokens[1], count - 1, arena) > 0);
}

/* People with "or" between them, as tokens for add_values(). One too many fits, which that refuses. */
struct people {
    struct token addresses[2 * SEARCH_VALUES_MAX + 1];
    size_t count;
};

/* The number of tokens in a list of people, of whom one has a name; 0 if they begin with none. */
static size_t list_people(const struct token *tokens, size_t count, struct arena *arena,
                          struct people *out)
{
    bool has_name = false;
    for (size_t at = 0, place = 0;; at += 2, place += 2) {
        const size_t named = count_mailbox(&tokens[at], count - at, arena);
        if (named == 0 && !is_bare_address(&tokens[at], arena)) {
            return 0;
        }
        out->addresses[place] = tokens[at];
        out->count = place + 1;
        if (named > 0) {
            at += named - 1;
            out->addresses[place].value =
                (struct slice){(const char *)tokens[at].value.data + 1, tokens[at].value.size - 2};
            has_name = true;
        }
        if (!has_or(&tokens[at], count - at) || place / 2 == SEARCH_VALUES_MAX) {
            return has_name ? at + 1 : 0;
        }
    }
}

/* Read the term that the tokens begin with. `*used` gets the number of its tokens. */
static struct status read_term(const struct token *tokens, size_t count, struct arena *arena,
                               struct search_terms *terms, struct search_term *term, size_t *used)
{
    struct people people;
    const size_t first = begins_with_not(tokens, count, arena);
    *used = first + list_people(&tokens[first], count - first, arena, &people);
    if (*used > first) {
        people.addresses[0].key =
            tokens[first].key != NULL ? tokens[first].key : SEARCH_KEY_ADDRESS;
        *term = (struct search_term){.excludes = first > 0 || tokens[0].excludes,
                                     .typed = span_of(tokens, &tokens[*used - 1]),
                                     .is_guess = first == 0 && people.count == 1};
        return add_values(term, people.addresses, people.count, arena, terms);
    }
    *used = count_words(tokens, count, arena);
    /* A Japanese subject has no blanks, even after its tag. */
    struct slice word = tokens[0].typed;
    if (*used > 1 || (*used == 1 && skip_subject_mark(&word, &(struct slice){0}))) {
        return read_subject(tokens, *used, arena, terms, term);
    }
    size_t last = first;
    while (has_or(&tokens[last], count - last)) {
        last += 2;
    }
    *term = (struct search_term){.excludes = first > 0 || tokens[0].excludes,
                                 .typed = span_of(tokens, &tokens[last]),
                                 .is_guess = last == 0 && tokens[0].key == NULL};
    *used = last + 1;
    return add_values(term, &tokens[first], last - first + 1, arena, terms);
}

/* A dash or a single letter between other terms asks for nothing. */
static bool is_filler(const struct search_term *term, struct status status)
{
    return status.code == STATUS_INVALID && term->is_guess && term->value_count == 1 &&
           slice_equal(term->values[0].key, slice_of("subject"));
}

static struct status add_terms(const struct token *tokens, size_t count, struct arena *arena,
                               struct search_terms *terms)
{
    const size_t known = terms->count;
    struct status filler = OK;
    for (size_t i = 0, used = 0; i < count; i += used) {
        struct search_term term;
        struct status status = read_term(&tokens[i], count - i, arena, terms, &term, &used);
        if (used == 1 && i > 0 && i + 1 < count && is_word(&tokens[i], "and")) {
            continue;
        }
        if (is_filler(&term, status)) {
            filler = status;
        } else if (failed(status)) {
            return status;
        } else if (terms->count == SEARCH_TERMS_MAX) {
            return fail_as(STATUS_INVALID, CODED_SEARCH_TOO_LONG(SEARCH_TERMS_MAX));
        } else {
            terms->items[terms->count++] = term;
        }
    }
    return terms->count > known ? OK : filler;
}

/* ---- The whole text ---- */

static bool has_line_end(const char *first, const char *end)
{
    return memchr(first, '\n', (size_t)(end - first)) != NULL;
}

static struct status take_time(const struct token *token, struct search_terms *terms)
{
    struct slice *time = token->key == since_key ? &terms->since : &terms->until;
    struct period unused;
    if (token->excludes || time->size > 0) {
        return fail_as(STATUS_INVALID, CODED_SEARCH_PERIOD(token->key));
    }
    if (!search_time_parse(token->value, 0, &unused)) {
        return fail_as(STATUS_INVALID, CODED_SEARCH_TIME(token->key));
    }
    *time = token->value;
    return OK;
}

struct token_list {
    struct token *items;
    size_t count;
    /* They are not just those of the text. */
    bool is_changed;
};

static void add_token(struct token_list *list, struct token token)
{
    const struct token *before = list->count > 0 ? &list->items[list->count - 1] : NULL;
    list->is_changed = list->is_changed || token.has_comma;
    if (before != NULL && token.key == NULL && !token.excludes && !is_word(&token, "or") &&
        (before->has_comma || (token.is_listed && before->is_listed))) {
        list->items[list->count++] =
            (struct token){.typed = slice_of("or"), .value = slice_of("or")};
        list->is_changed = true;
    }
    list->items[list->count++] = token;
}

/* In a list, a line that is just "Ann Lee <ann@example.com>" becomes the address. */
static void list_mailbox(struct token_list *list, size_t line_start, struct arena *arena)
{
    const bool has_not = begins_with_not(&list->items[line_start], list->count - line_start, arena);
    line_start += has_not;
    const struct token *line = &list->items[line_start];
    const size_t count = list->count - line_start;
    const bool stands_alone =
        line_start == 0 || line[-1].is_listed || line[-1].key != NULL || is_word(&line[-1], "not");
    if (count > 1 && stands_alone && line->key == NULL && !line->excludes && !is_word(line, "or") &&
        count_mailbox(line, count, arena) == count) {
        struct token address = line[count - 1];
        address.typed = address.value =
            (struct slice){(const char *)address.typed.data + 1, address.typed.size - 2};
        address.is_listed = !has_not;
        list->count = line_start;
        list->is_changed = true;
        add_token(list, address);
    }
}

static bool ends_with_operator(const struct token_list *list)
{
    const struct token *last = list->count > 0 ? &list->items[list->count - 1] : NULL;
    return last != NULL && (is_word(last, "not") || is_word(last, "or"));
}

/* A line end between two values of one kind is a comma, as in `from:$(cat addresses) since:7d`. */
static void continue_list(struct token_list *list, const struct token *next, struct arena *arena)
{
    if (list->count == 0 || next->key != NULL || next->excludes) {
        return;
    }
    struct token *last = &list->items[list->count - 1];
    const bool is_excluded = last->excludes || (list->count > 1 && is_word(&last[-1], "not"));
    const char *key = guess_key(next->value, arena);
    if (!is_excluded && strcmp(key, "subject") != 0 &&
        strcmp(key, guess_key(last->value, arena)) == 0) {
        last->has_comma = true;
    }
}

static struct status read_tokens(struct slice text, struct arena *arena, struct search_terms *terms,
                                 struct token_list *list)
{
    struct reader reader = {
        .end = (const char *)text.data + text.size, .is_stored = terms->is_stored, .arena = arena};
    bool begins_line = true;
    size_t line_start = 0;
    reader.at = after_blanks(text.data, reader.end);
    while (reader.at < reader.end && !failed(reader.status)) {
        struct token token = read_token(&reader);
        const char *next = after_blanks(reader.at, reader.end);
        const bool ends_line = next == reader.end || has_line_end(reader.at, next);
        token.is_listed = begins_line && ends_line && token.key == NULL && !token.excludes &&
                          !is_word(&token, "or") && !is_word(&token, "not");
        if (begins_line) {
            continue_list(list, &token, arena);
        }
        if (token.key != since_key && token.key != until_key) {
            add_token(list, token);
        } else if (!failed(reader.status)) {
            token.excludes = token.excludes || ends_with_operator(list);
            reader.status = take_time(&token, terms);
            list->is_changed = true;
        }
        if (ends_line && (line_start > 0 || next < reader.end)) {
            list_mailbox(list, line_start, arena);
            line_start = list->count;
        }
        begins_line = ends_line;
        reader.at = next;
    }
    return reader.status;
}

static struct slice join_tokens(const struct token_list *list, struct arena *arena)
{
    struct buffer text = {0};
    for (size_t i = 0; i < list->count; i++) {
        buffer_print(&text, "%s%.*s", i > 0 ? " " : "", SLICE_ARG(list->items[i].typed));
    }
    const struct slice joined = arena_copy(arena, buffer_slice(&text));
    buffer_release(&text);
    return joined;
}

static struct status list_tokens(struct slice text, struct arena *arena, struct search_terms *terms,
                                 struct token_list *list)
{
    /* No token is empty, and an "or" that is added stands for a comma or a line's end. */
    *list = (struct token_list){.items = arena_alloc(arena, text.size, sizeof *list->items)};
    terms->plain = text;
    return read_tokens(text, arena, terms, list);
}

struct status search_terms_parse(struct slice text, struct arena *arena, struct search_terms *terms)
{
    if (text.size > SEARCH_TEXT_SIZE_MAX || !slice_is_text(text)) {
        return fail_as(STATUS_INVALID, CODED_SEARCH_SIZE(SEARCH_TEXT_SIZE_MAX));
    }
    /* "mx1:109" can be nothing else. "ESA1:109" looks like "PO:4711", so only a node that knows ESA1 expands it. */
    struct message_name name;
    const struct slice expanded = message_name_expand(text, arena, &name);
    if (expanded.size > 0 && !terms->is_stored && slice_has(name.word, ":") &&
        looks_like_key(name.gateway, slice_of("1")) && !search_key_is_near(name.gateway)) {
        text = expanded;
    }
    struct token_list list;
    struct status status = list_tokens(arena_copy(arena, text), arena, terms, &list);
    /* Terms are spans of a text, so they are made of the plain one. */
    if (!failed(status) && list.is_changed) {
        status = list_tokens(join_tokens(&list, arena), arena, terms, &list);
    }
    const size_t known = terms->count;
    if (!failed(status)) {
        status = add_terms(list.items, list.count, arena, terms);
    }
    if (failed(status) || terms->is_stored) {
        return status;
    }
    return search_alternatives_check(&terms->items[known], terms->count - known);
}

/* ---- Writing ---- */

static void print_quoted(struct buffer *out, struct slice value)
{
    const char *bytes = value.size == 0 ? "" : value.data;
    const char *end = bytes + value.size;
    buffer_append(out, "\"", 1);
    for (; bytes < end; bytes++) {
        if (*bytes == '"') {
            buffer_append(out, "\"\"", 2);
        } else {
            buffer_append(out, bytes, 1);
        }
    }
    buffer_append(out, "\"", 1);
}

void search_value_quote(struct buffer *out, struct slice value)
{
    const char *bytes = value.size == 0 ? "" : value.data;
    const char *end = bytes + value.size;
    if (value.size > 0 && end_of_word(bytes, end) == end && *bytes != '(' &&
        mark_at(bytes, end, quotes) == 0 && find_mark(bytes, end, commas) == end &&
        memchr(bytes, '*', value.size) == NULL) {
        buffer_append(out, bytes, value.size);
    } else {
        print_quoted(out, value);
    }
}

void search_value_print(struct buffer *out, struct slice key, struct slice value)
{
    buffer_print(out, "%.*s:", SLICE_ARG(key));
    if ((slice_is_caseless(key, "file") && search_may_be_extension(value)) ||
        search_is_part_of_domain(search_key_find(key), value)) {
        print_quoted(out, value);
    } else {
        search_value_quote(out, value);
    }
}

static void print_time(struct buffer *out, const char *key, struct slice time)
{
    if (time.size > 0) {
        search_value_print(out, slice_of(key), time);
        buffer_append(out, " ", 1);
    }
}

struct replacer {
    const char *key;
    void *context;
    bool (*print)(void *context, struct slice value, struct buffer *out);
    struct buffer out;
    /* The end of the part of the text that `out` stands for. */
    const char *copied;
    bool has_replaced;
};

static void replace_in_term(struct replacer *replacer, const struct search_term *term)
{
    for (size_t i = 0; i < term->value_count; i++) {
        if (!slice_is_caseless(term->values[i].key, replacer->key)) {
            continue;
        }
        const struct slice kept = slice_between(replacer->copied, term->spans[i].data);
        buffer_append(&replacer->out, kept.data, kept.size);
        replacer->copied += kept.size;
        if (replacer->print(replacer->context, term->values[i].value, &replacer->out)) {
            replacer->copied += term->spans[i].size;
            replacer->has_replaced = true;
        }
    }
}

struct slice
search_text_replace(struct slice text, const char *key, struct arena *arena, void *context,
                    bool (*print)(void *context, struct slice value, struct buffer *out))
{
    struct search_terms terms = {0};
    if (failed(search_terms_parse(text, arena, &terms))) {
        return text;
    }
    const char *first = terms.plain.data;
    struct replacer replacer = {.key = key, .context = context, .print = print, .copied = first};
    print_time(&replacer.out, since_key, terms.since);
    print_time(&replacer.out, until_key, terms.until);
    for (size_t i = 0; i < terms.count; i++) {
        replace_in_term(&replacer, &terms.items[i]);
    }
    if (replacer.has_replaced) {
        const struct slice rest = slice_between(replacer.copied, first + terms.plain.size);
        buffer_append(&replacer.out, rest.data, rest.size);
        text = arena_copy(arena, buffer_slice(&replacer.out));
    }
    buffer_release(&replacer.out);
    return text;
}
