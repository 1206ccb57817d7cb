/*
 * What the help desk types or pastes, as a search for senders, recipients and Message-IDs.
 *
 * The grammar of search_text.c does not serve here. It takes whatever it does not know for a subject, which the
 * help desk must not search, and it knows neither pasted headers such as "To: Ruiz [mailto:carla@example.com]" nor
 * their Japanese forms. So this file picks the values out of the text, and writes each in quotes behind one of
 * three keys.
 *
 *     typed                    From: Lee, Ann <ann@example.org> To: bob, carla
 *     1. make_plain()          the same, with ASCII for the characters of other keyboards
 *     2. read_words()          from:ann@example.org   to:bob   or carla           (the name is dropped)
 *     3. join_lines(),
 *        inherit_keys()        from:ann@example.org   to:bob   or to:carla
 *     4. find_names()          none here; "Carla Ruiz" would be one
 *     5. print_word()          from:"ann@example.org" to:"bob" or to:"carla"
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/delivery_query.h"

#include <ctype.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "catalogue/search_text.h"
#include "protocol/search_terms.h"
#include "search_pattern.h"

/* A '>' closes an address, or begins a quoted line. */
#define BLANKS " \t\r>"
#define GAPS BLANKS "\n,;"
/* With the words of a name, which are dropped when its address follows. */
#define TYPED_WORDS_MAX 32

/* What stands between a word and the word before it. */
enum joint {
    JOINT_BLANK, /* Both words must match. */
    JOINT_LINE, /* The word begins a line or the text. Both must match, unless join_lines() finds a list. */
    JOINT_OR, /* One of them must match. */
};

enum word_form {
    WORD_PLAIN,
    WORD_QUOTED,
    WORD_BRACKETED, /* An address in <>, [] or (). */
};

struct delivery_word {
    enum joint joint;
    /* "from", "to" or "message_id"; NULL for any of them. */
    const char *key;
    /* Without its quotes or brackets. */
    struct slice value;
    enum word_form form;
    /* The name that it is a word of, or NULL. */
    const struct delivery_name *name;
};

struct reader {
    const char *at;
    struct delivery_word words[TYPED_WORDS_MAX];
    size_t count;
    /* The words from this index on may be a name, as in "Lee, Ann <ann@example.com>". */
    size_t name_index;
};

static struct status refuse_text(void)
{
    return fail_as(STATUS_INVALID, CODED_DELIVERY_TEXT());
}

static struct status refuse_count(void)
{
    return fail_as(STATUS_INVALID, CODED_DELIVERY_COUNT(RPC_DELIVERY_WORDS_MAX));
}

/* ---- 1. Plain characters ---- */

static void replace_all(char *text, const char *mark, char plain)
{
    for (char *at = strcasestr(text, mark); at != NULL; at = strcasestr(at, mark)) {
        const char *rest = at + strlen(mark);
        *at = plain;
        memmove(at + 1, rest, strlen(rest) + 1);
    }
}

/* Japanese keyboards type U+FF01 to U+FF5E for ASCII. Mail programs put a scheme before an address. */
static void make_plain(char *text)
{
    static const char *const marks[][2] = {
        {"\xc2\xa0", " "}, {"\xe3\x80\x80", " "}, {"“", "\""},   {"”", "\""},
        {"、", ","},       {"mailto:", " "},      {"smtp:", " "}};
    for (unsigned i = 0x01; i <= 0x5e; i++) {
        const char wide[] = {'\xef', (char)(0xbc + i / 64), (char)(0x80 + i % 64), '\0'};
        replace_all(text, wide, (char)(' ' + i));
    }
    for (size_t i = 0; i < COUNT(marks); i++) {
        replace_all(text, marks[i][0], marks[i][1][0]);
    }
}

/* ---- 2. Words ---- */

/* The size of the "key:" that a text begins with, or 0. */
static size_t key_size_of(const char *text)
{
    const size_t size = strcspn(text, GAPS ":<\"@.0123456789");
    return size > 0 && text[size] == ':' ? size + 1 : 0;
}

static const char *find_key(struct slice name)
{
    static const char *const names[][2] = {
        {"from", "from"},
        {"差出人", "from"},
        {"to", "to"},
        {"cc", "to"},
        {"bcc", "to"},
        {"宛先", "to"},
        {"message_id", "message_id"},
        {"message-id", "message_id"},
    };
    for (size_t i = 0; i < COUNT(names); i++) {
        if (slice_is_caseless(name, names[i][0])) {
            return names[i][1];
        }
    }
    return NULL;
}

/* Moves over the bytes that are in `set`, and returns them. */
static struct slice skip(struct reader *reader, const char *set)
{
    const struct slice skipped = {reader->at, strspn(reader->at, set)};
    reader->at += skipped.size;
    return skipped;
}

/* Returns the text between the mark at the reader and `closer`. A byte of `ends` ends a text that is not closed. */
static struct slice read_enclosed(struct reader *reader, char closer, const char *ends)
{
    const char *first = reader->at + 1;
    const char *end = first;
    while (*end != '\0' && *end != closer && strchr(ends, *end) == NULL) {
        end++;
    }
    reader->at = *end == closer ? end + 1 : end;
    return slice_strip(slice_between(first, end), " ", " \r");
}

/* Brackets around anything but an address, as in "(Sales)", stay a part of the value. */
static void read_bracketed(struct reader *reader, char closer, const char *ends,
                           struct delivery_word *word)
{
    const char *first = reader->at;
    const struct slice inner = read_enclosed(reader, closer, ends);
    if (slice_has(inner, "@") && !slice_has(inner, " ")) {
        word->form = WORD_BRACKETED;
        word->value = inner;
    } else {
        word->value = (struct slice){first, (size_t)(reader->at - first)};
    }
}

static void read_value(struct reader *reader, struct delivery_word *word)
{
    const char *first = reader->at;
    if (*first == '"') {
        word->form = WORD_QUOTED;
        word->value = read_enclosed(reader, '"', "\n");
    } else if (*first == '<') {
        /* Mail programs write <ann@example.com<mailto:ann@example.com>>. */
        read_bracketed(reader, '>', "<\n", word);
    } else if (*first == '[') {
        read_bracketed(reader, ']', "\n", word);
    } else if (*first == '(') {
        read_bracketed(reader, ')', "\n", word);
    } else {
        reader->at += strcspn(first, GAPS "<");
        word->value = slice_strip(slice_between(first, reader->at), "'", "'.");
    }
}

/* An address in brackets takes the place of the name before it. A word that only repeats the last one is dropped. */
static void add_word(struct reader *reader, struct delivery_word word)
{
    if (word.form == WORD_BRACKETED && reader->name_index < reader->count) {
        struct delivery_word *name = &reader->words[reader->name_index];
        name->value = word.value;
        name->form = WORD_BRACKETED;
        reader->count = reader->name_index + 1;
        return;
    }
    const bool is_repetition = reader->count > 0 && word.key == NULL && word.joint != JOINT_OR &&
                               slice_equal(word.value, reader->words[reader->count - 1].value);
    if (!is_repetition) {
        reader->words[reader->count++] = word;
    }
}

/* "from:ann <1@example.com>" has two criteria, and "From: Ann <ann@example.com>" has one. */
static bool may_be_name(const struct delivery_word *word, bool touches_key)
{
    const bool is_address = slice_has(word->value, "@");
    if (word->form == WORD_QUOTED) {
        return !touches_key || !is_address;
    }
    return !touches_key && !is_address;
}

/* A comma means "or" in "to:ann, bob" and in "to:ann, to:bob", but not in "from:ann, to:bob". */
static bool continues_list(const struct reader *reader, struct slice gap, const char *key)
{
    if (reader->count == 0 || (!slice_has(gap, ",") && !slice_has(gap, ";"))) {
        return false;
    }
    return key == NULL || slice_is_caseless(slice_of(reader->words[reader->count - 1].key), key);
}

/* Reads "value", "key:value" or "key: value". `gap` is what stood before it. */
static struct status read_word(struct reader *reader, struct slice gap, bool follows_or)
{
    struct delivery_word word = {.joint = JOINT_BLANK};
    if (follows_or) {
        word.joint = JOINT_OR;
    } else if (reader->count == 0 || slice_has(gap, "\n")) {
        word.joint = JOINT_LINE;
    }

    const size_t key_size = key_size_of(reader->at);
    bool touches_key = false;
    if (key_size > 0) {
        word.key = find_key((struct slice){reader->at, key_size - 1});
        reader->at += key_size;
        touches_key = skip(reader, BLANKS "\n").size == 0;
        if (word.key == NULL || key_size_of(reader->at) > 0) {
            return refuse_text();
        }
    }
    read_value(reader, &word);

    /* No name reaches across a key, a line's end or an "or". It does reach across a comma. */
    if (word.key != NULL || word.joint != JOINT_BLANK) {
        reader->name_index = reader->count;
    }
    if (continues_list(reader, gap, word.key)) {
        word.joint = JOINT_OR;
    }
    add_word(reader, word);
    if (!may_be_name(&word, touches_key)) {
        reader->name_index = reader->count;
    }
    return OK;
}

static struct status read_words(struct reader *reader)
{
    bool follows_or = false;
    for (struct slice gap = skip(reader, GAPS); *reader->at != '\0'; gap = skip(reader, GAPS)) {
        const struct slice next = {reader->at, strcspn(reader->at, GAPS)};
        if (reader->count > 0 &&
            (slice_is_caseless(next, "or") || slice_is_caseless(next, "and"))) {
            follows_or = slice_is_caseless(next, "or");
            reader->at += next.size;
            continue;
        }
        if (reader->count == TYPED_WORDS_MAX) {
            return refuse_count();
        }
        const struct status status = read_word(reader, gap, follows_or);
        if (failed(status)) {
            return status;
        }
        follows_or = false;
    }
    return OK;
}

/* ---- 3. Alternatives ---- */

/* Whether a word has no key, and shares its line only with alternatives. */
static bool is_list_item(const struct delivery_word *words, size_t count, size_t index)
{
    const bool is_last = index + 1 == count;
    return words[index].key == NULL && words[index].joint != JOINT_BLANK &&
           (is_last || words[index + 1].joint != JOINT_BLANK);
}

/* Values on lines of their own are a pasted list, of which one must match. */
static void join_lines(struct delivery_word *words, size_t count)
{
    for (size_t i = 1; i < count; i++) {
        if (is_list_item(words, count, i - 1) && is_list_item(words, count, i)) {
            words[i].joint = JOINT_OR;
        }
    }
}

/* "to:ann or bob" means "to:ann or to:bob". */
static void inherit_keys(struct delivery_word *words, size_t count)
{
    for (size_t i = 1; i < count; i++) {
        if (words[i].joint == JOINT_OR && words[i].key == NULL) {
            words[i].key = words[i - 1].key;
        }
    }
}

/* ---- 4. Values and names ---- */

/* Exclusions and groups would find nothing, which reads as "there was no such mail". */
static bool is_value(const struct delivery_word *word)
{
    const struct slice value = word->value;
    if (value.size == 0) {
        return false;
    }
    if (word->form != WORD_PLAIN) {
        return true;
    }
    const bool is_operator =
        word->key == NULL && (slice_is_caseless(value, "not") || find_key(value) != NULL);
    return !is_operator && strchr("-([", *(const char *)value.data) == NULL;
}

/* A pasted address or Message-ID may have a star of its own, as in <a*b@example.com>. */
static bool has_wildcard(const struct delivery_word *word)
{
    const char *first = word->value.data;
    const char *at = memchr(first, '@', word->value.size);
    if (word->form == WORD_PLAIN || at == NULL || at == first) {
        return slice_has(word->value, "*");
    }
    const struct slice domain = {at, word->value.size - (size_t)(at - first)};
    return *first == '*' || at[-1] == '*' || slice_has(domain, "*");
}

static bool is_message_id(const struct delivery_word *word)
{
    return word->key != NULL && strcmp(word->key, "message_id") == 0;
}

/* A wildcard means what it does in any search for an address. */
static struct status check_value(struct delivery_word *word, struct arena *arena)
{
    if (!is_value(word)) {
        return refuse_text();
    }
    if (has_wildcard(word)) {
        word->value = is_message_id(word) ? (struct slice){0}
                                          : search_pattern_rewrite("to", word->value, arena);
    }
    return word->value.size > 0 ? OK : fail_as(STATUS_INVALID, CODED_DELIVERY_WILDCARD());
}

/* "Ann B. Lee" may be a name. "ann.lee" is none, and nor is the sender of a bounce. */
static bool looks_like_name(struct slice text)
{
    return text.size > 0 && !slice_has(text, "@") && !slice_has(text, "*") &&
           !slice_has(text, ":") && (slice_has(text, " ") || !slice_has(text, ".")) &&
           !slice_is_caseless(text, "mailer-daemon");
}

static bool is_name_part(const struct delivery_word *word)
{
    return word->form == WORD_PLAIN && !is_message_id(word) && looks_like_name(word->value);
}

/* How many of the words, from the first on, are a name. A single bare word is the beginning of an address. */
static size_t count_name_words(const struct delivery_word *words, size_t count)
{
    if (words->form == WORD_QUOTED) {
        return !is_message_id(words) && slice_has(words->value, " ") &&
               looks_like_name(words->value);
    }
    size_t taken = 1;
    while (taken < count && words[taken].joint == JOINT_BLANK && words[taken].key == NULL &&
           is_name_part(&words[taken])) {
        taken++;
    }
    return is_name_part(words) && taken > 1 ? taken : 0;
}

static bool is_lower_ascii(struct slice text)
{
    const unsigned char *bytes = text.data;
    for (size_t i = 0; i < text.size; i++) {
        if (!isascii(bytes[i]) || isupper(bytes[i])) {
            return false;
        }
    }
    return true;
}

static struct delivery_name *add_name(struct delivery_query *query, struct delivery_word *words,
                                      size_t count, struct arena *arena)
{
    struct delivery_name *name = &query->names[query->name_count++];
    struct buffer text = {0};
    for (size_t i = 0; i < count; i++) {
        buffer_print(&text, "%s%.*s", i > 0 ? " " : "", SLICE_ARG(words[i].value));
        words[i].name = name;
    }
    *name =
        (struct delivery_name){.key = words->key, .text = arena_copy(arena, buffer_slice(&text))};
    buffer_release(&text);
    return name;
}

static void find_names(struct delivery_query *query, struct arena *arena)
{
    for (size_t i = 0; i < query->word_count; i++) {
        struct delivery_word *first = &query->words[i];
        const size_t count =
            first->name == NULL ? count_name_words(first, query->word_count - i) : 0;
        if (count > 0) {
            struct delivery_name *name = add_name(query, first, count, arena);
            name->is_quoted = first->form == WORD_QUOTED;
            name->may_split = count > 1 && is_lower_ascii(name->text);
        }
    }
}

/* Adds the words of `text`, for which `key` is NULL, or those of `from` or `to`. */
static struct status read_field(struct delivery_query *query, const char *key, struct slice typed,
                                struct arena *arena)
{
    char *text = arena_alloc(arena, typed.size + 1, 1);
    (void)slice_to_text(typed, text, typed.size + 1);
    make_plain(text);

    struct reader reader = {.at = text};
    const struct slice whole =
        slice_strip(slice_between(text, text + strlen(text)), GAPS "\"'", GAPS "\"'");
    const bool is_name = key != NULL && looks_like_name(whole);
    struct status status = OK;
    if (is_name) {
        reader.words[reader.count++] =
            (struct delivery_word){.joint = JOINT_LINE, .value = whole, .form = WORD_QUOTED};
    } else {
        status = read_words(&reader);
    }
    if (failed(status)) {
        return status;
    }
    if (query->word_count + reader.count > RPC_DELIVERY_WORDS_MAX) {
        return refuse_count();
    }
    join_lines(reader.words, reader.count);
    inherit_keys(reader.words, reader.count);
    for (size_t i = 0; i < reader.count; i++) {
        struct delivery_word *word = &query->words[query->word_count++];
        *word = reader.words[i];
        /* A further word of a name has no key of its own. */
        if (word->key == NULL &&
            !(word->joint == JOINT_BLANK && count_name_words(word - 1, 2) == 2)) {
            word->key = key;
        }
    }
    if (is_name) {
        (void)add_name(query, &query->words[query->word_count - 1], 1, arena);
    }
    return OK;
}

struct status delivery_query_read(const struct rpc_delivery_search *search, struct arena *arena,
                                  struct delivery_query *out)
{
    *out = (struct delivery_query){
        .words = arena_alloc(arena, RPC_DELIVERY_WORDS_MAX, sizeof *out->words)};
    struct status status = read_field(out, NULL, search->text, arena);
    if (!failed(status)) {
        status = read_field(out, "from", search->from, arena);
    }
    if (!failed(status)) {
        status = read_field(out, "to", search->to, arena);
    }
    if (failed(status)) {
        return status;
    }
    find_names(out, arena);
    for (size_t i = 0; i < out->word_count && !failed(status); i++) {
        status = check_value(&out->words[i], arena);
    }
    return out->word_count > 0 ? status : refuse_text();
}

struct slice delivery_query_recipient(const struct delivery_query *query)
{
    struct slice address = {0};
    size_t count = 0;
    for (size_t i = 0; i < query->word_count; i++) {
        const struct delivery_word *word = &query->words[i];
        if (slice_is(slice_of(word->key), "to")) {
            address = word->name != NULL ? word->name->address : word->value;
            count++;
        }
    }
    return count == 1 ? address : (struct slice){0};
}

/* ---- 5. The query ---- */

/* A quote in the value is doubled, so that no value can end its criterion and begin another. */
static void print_criterion(struct buffer *out, const char *joint, const char *key,
                            struct slice value)
{
    const char *bytes = value.data;
    buffer_print(out, "%s%s:\"", out->size > 0 ? joint : "", key);
    for (size_t i = 0; i < value.size; i++) {
        if (bytes[i] == '"') {
            buffer_append(out, "\"", 1);
        }
        buffer_append(out, &bytes[i], 1);
    }
    buffer_append(out, "\"", 1);
}

static void print_word(struct buffer *out, const struct delivery_word *word)
{
    const char *joint = word->joint == JOINT_OR ? " or " : " ";
    if (word->key != NULL) {
        print_criterion(out, joint, word->key, word->value);
        return;
    }
    print_criterion(out, joint, "from", word->value);
    print_criterion(out, " or ", "to", word->value);
    /* A search refuses a Message-ID with a blank. */
    if (!slice_has(word->value, " ")) {
        print_criterion(out, " or ", "message_id", word->value);
    }
}

static void print_name(struct buffer *out, const struct delivery_name *name, enum joint joint)
{
    if (name->address.size > 0) {
        print_word(
            out, &(struct delivery_word){.joint = joint, .key = name->key, .value = name->address});
        joint = JOINT_OR;
    }
    if (name->address.size == 0 || name->is_quoted) {
        print_word(out,
                   &(struct delivery_word){.joint = joint, .key = name->key, .value = name->text});
    }
}

void delivery_query_print(const struct delivery_query *query, struct buffer *out)
{
    const struct delivery_word *words = query->words;
    for (size_t i = 0; i < query->word_count; i++) {
        if (words[i].name == NULL || words[i].name->is_split) {
            print_word(out, &words[i]);
        } else if (i == 0 || words[i - 1].name != words[i].name) {
            print_name(out, words[i].name, words[i].joint);
        }
    }
}

/* ---- The guard ---- */

static bool is_hidden(enum record_key_kind kind)
{
    return kind != RECORD_KEY_SENDER && kind != RECORD_KEY_FROM && kind != RECORD_KEY_RECIPIENT &&
           kind != RECORD_KEY_MESSAGE_ID;
}

struct status delivery_query_check(struct slice text)
{
    if (text.size > RECORD_KEY_SIZE_MAX) {
        return fail_as(STATUS_INVALID, CODED_SEARCH_SIZE(RECORD_KEY_SIZE_MAX));
    }
    struct arena arena = {0};
    struct search_terms terms = {0};
    const struct status status = search_terms_parse(text, &arena, &terms);
    bool is_allowed = !failed(status) && terms.count > 0;
    for (size_t i = 0; i < terms.count && is_allowed; i++) {
        is_allowed = !terms.items[i].excludes && !search_term_asks_for(&terms.items[i], is_hidden);
    }
    arena_release(&arena);
    return failed(status) || is_allowed ? status : refuse_text();
}
