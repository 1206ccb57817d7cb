/*
 * Handler of delivery.search: all that the role helpdesk can learn of mail passes through this file.
 *
 * The caller's words become quoted values of three keys, and this node asks records.search for them as a
 * viewer. Of the answer only the fields of protocol/deliveries.h are copied. An appliance's or a server's
 * own words may quote a subject, a link or a file name, so only their status code is taken.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <ctype.h>
#include <strings.h>

#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/deliveries.h"
#include "protocol/record_result.h"
#include "protocol/rpc_frame.h"
#include "protocol/search_answers.h"

/* ---- The question ---- */

#define KEY_COUNT 3
/* A '>' closes an address, or begins a quoted line. */
#define BLANKS " \t\r>"
#define GAPS BLANKS "\n,;"
/* With the words of a name, which are dropped when its address follows. */
#define TYPED_WORDS_MAX 32

static const char *const keys[KEY_COUNT] = {"from", "to", "message_id"};

struct word {
    /* One of `keys`, or NULL for any of them. */
    const char *key;
    struct slice value;
    /* It is an alternative to the word before it. */
    bool follows_or;
    /* It has no key, and shares its line only with alternatives. */
    bool is_listed;
    bool begins_line;
    bool is_quoted;
    bool is_bracketed;
};

struct words {
    struct word items[TYPED_WORDS_MAX];
    size_t count;
    /* The words from this index on may be a name, as in "Lee, Ann <ann@example.com>". */
    size_t name_index;
};

static struct status refuse_text(void)
{
    return fail_as("delivery_text", STATUS_INVALID,
                   "only senders, recipients and Message-IDs can be searched for\n"
                   "Write from:ann@example.com, to:bob or message_id:<1@example.com>, "
                   "or just the value.");
}

static struct status refuse_count(void)
{
    return fail_as("delivery_count", STATUS_INVALID, "give at most %d addresses",
                   RPC_DELIVERY_WORDS_MAX);
}

static bool has(struct slice text, char byte)
{
    return text.size > 0 && memchr(text.data, byte, text.size) != NULL;
}

static bool says(struct slice text, const char *word)
{
    return text.size == strlen(word) && strncasecmp(text.data, word, text.size) == 0;
}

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
    for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++) {
        replace_all(text, marks[i][0], marks[i][1][0]);
    }
}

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
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (says(name, names[i][0])) {
            return names[i][1];
        }
    }
    return NULL;
}

static struct slice trim(const char *first, const char *end, const char *before, const char *after)
{
    while (first < end && strchr(before, *first) != NULL) {
        first++;
    }
    while (end > first && strchr(after, end[-1]) != NULL) {
        end--;
    }
    return (struct slice){first, (size_t)(end - first)};
}

/* Returns what follows the value. A quote or a bracket that is not closed ends with the line. */
static const char *read_value(const char *at, struct word *out)
{
    static const char *const pairs[][2] = {
        {"\"", "\"\n"}, {"<", "><\n"}, {"[", "]\n"}, {"(", ")\n"}};
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        if (*at != pairs[i][0][0]) {
            continue;
        }
        const char *end = at + 1 + strcspn(at + 1, pairs[i][1]);
        out->value = trim(at + 1, end, " ", " \r");
        out->is_quoted = *at == '"';
        out->is_bracketed = !out->is_quoted && has(out->value, '@') && !has(out->value, ' ');
        end += *end == pairs[i][1][0];
        if (!out->is_quoted && !out->is_bracketed) {
            out->value = (struct slice){at, (size_t)(end - at)};
        }
        return end;
    }
    const char *end = at + strcspn(at, GAPS "<");
    out->value = trim(at, end, "'", "'.");
    return end;
}

/* An address in brackets takes the place of its name, or of a copy of itself. */
static void add_word(struct words *words, struct word word)
{
    if (word.is_bracketed && words->name_index < words->count) {
        words->items[words->name_index].value = word.value;
        words->items[words->name_index].is_bracketed = true;
        words->count = words->name_index + 1;
    } else if (word.key != NULL || word.follows_or || words->count == 0 ||
               !slice_equal(word.value, words->items[words->count - 1].value)) {
        words->items[words->count++] = word;
    }
}

/* "from:ann <1@example.com>" has two criteria, and "From: Ann <ann@example.com>" has one. */
static bool may_be_name(const struct word *word, bool touches_key)
{
    const bool is_address = has(word->value, '@');
    if (word->is_quoted) {
        return !touches_key || !is_address;
    }
    return !touches_key && !is_address;
}

/* `*at` moves behind the word. `gap` is what stands before it. */
static struct status read_word(const char **at, struct slice gap, bool follows_or,
                               struct words *words)
{
    const size_t key_size = key_size_of(*at);
    const size_t blank_count = strspn(*at + key_size, BLANKS "\n");
    const char *value = *at + key_size + blank_count;
    struct word word = {.follows_or = follows_or,
                        .begins_line = words->count == 0 || has(gap, '\n')};
    if (key_size > 0) {
        word.key = find_key((struct slice){*at, key_size - 1});
        if (word.key == NULL || key_size_of(value) > 0) {
            return refuse_text();
        }
    }
    *at = read_value(value, &word);
    if (words->count > 0 && (has(gap, ',') || has(gap, ';'))) {
        word.follows_or |=
            word.key == NULL || says(slice_of(words->items[words->count - 1].key), word.key);
    }
    if (word.key != NULL || follows_or || word.begins_line) {
        words->name_index = words->count;
    }
    add_word(words, word);
    if (!may_be_name(&word, key_size > 0 && blank_count == 0)) {
        words->name_index = words->count;
    }
    return OK;
}

static struct status read_words(const char *text, struct words *words)
{
    bool follows_or = false;
    for (const char *at = text; at[strspn(at, GAPS)] != '\0';) {
        const struct slice gap = {at, strspn(at, GAPS)};
        at += gap.size;
        const struct slice next = {at, strcspn(at, GAPS)};
        if (words->count > 0 && (says(next, "or") || says(next, "and"))) {
            follows_or = says(next, "or");
            at += next.size;
            continue;
        }
        if (words->count == TYPED_WORDS_MAX) {
            return refuse_count();
        }
        const struct status status = read_word(&at, gap, follows_or, words);
        if (failed(status)) {
            return status;
        }
        follows_or = false;
    }
    return OK;
}

/* Wildcards, exclusions and groups would find nothing, which reads as "there was no such mail". */
static bool is_value(const struct word *word)
{
    const struct slice value = word->value;
    if (value.size == 0 || word->is_quoted || word->is_bracketed) {
        return value.size > 0;
    }
    const bool is_operator = word->key == NULL && (says(value, "not") || find_key(value) != NULL);
    return !is_operator && !has(value, '*') && strchr("-([", *(const char *)value.data) == NULL;
}

/* Values on lines of their own are alternatives, and an alternative inherits a key. */
static void join_words(struct words *words)
{
    for (size_t i = 0; i < words->count; i++) {
        struct word *word = &words->items[i];
        word->is_listed = word->key == NULL && (word->begins_line || word->follows_or) &&
                          (i + 1 == words->count || word[1].begins_line || word[1].follows_or);
        word->follows_or |= i > 0 && word->is_listed && word[-1].is_listed;
        if (word->follows_or && word->key == NULL) {
            word->key = word[-1].key;
        }
    }
}

static bool print_criterion(struct buffer *out, const char *joint, const char *key,
                            struct slice value)
{
    const char *bytes = value.data;
    bool done = buffer_try_print(out, "%s%s:\"", out->size > 0 ? joint : "", key);
    for (size_t i = 0; i < value.size && done; i++) {
        done = buffer_try_append(out, &bytes[i], 1) &&
               (bytes[i] != '"' || buffer_try_append(out, "\"", 1));
    }
    return done && buffer_try_print(out, "\"");
}

static bool print_word(struct buffer *out, const struct word *word)
{
    const char *joint = word->follows_or ? " or " : " ";
    if (word->key != NULL) {
        return print_criterion(out, joint, word->key, word->value);
    }
    /* The last key is message_id, which takes no blank. */
    const size_t key_count = has(word->value, ' ') ? KEY_COUNT - 1 : KEY_COUNT;
    bool done = true;
    for (size_t i = 0; i < key_count && done; i++) {
        done = print_criterion(out, i > 0 ? " or " : joint, keys[i], word->value);
    }
    return done;
}

static struct status print_query(struct slice typed, struct buffer *out)
{
    char text[RECORD_KEY_SIZE_MAX + 1] = "";
    struct words words = {0};
    (void)slice_to_text(typed, text, sizeof text);
    make_plain(text);
    const struct status status = read_words(text, &words);
    if (failed(status)) {
        return status;
    }
    if (words.count > RPC_DELIVERY_WORDS_MAX) {
        return refuse_count();
    }
    join_words(&words);
    for (size_t i = 0; i < words.count; i++) {
        if (!is_value(&words.items[i])) {
            return refuse_text();
        }
        if (!print_word(out, &words.items[i])) {
            return fail(STATUS_NO_MEMORY, "search");
        }
    }
    return words.count > 0 ? OK : refuse_text();
}

/* ---- The answer ---- */

static bool is(struct slice word, const char *name)
{
    return slice_equal(word, slice_of(name));
}

/* The size of `form` if the text has it at `at`, as a whole word. '9' stands for any digit. */
static size_t match_code(struct slice text, size_t at, const char *form)
{
    const unsigned char *bytes = text.data;
    const size_t size = strlen(form);
    if (at + size > text.size || (bytes[at] != '4' && bytes[at] != '5')) {
        return 0;
    }
    for (size_t i = 0; i < size; i++) {
        if (form[i] == '9' ? !isdigit(bytes[at + i]) : bytes[at + i] != (unsigned char)form[i]) {
            return 0;
        }
    }
    return at + size == text.size || !isalnum(bytes[at + size]) ? size : 0;
}

/* The reply code (RFC 5321, 4.2) and status code (RFC 3463) of a failure, if the text begins with them. */
static struct slice code_of(struct slice response)
{
    static const char *const forms[] = {"999 9.9.999", "999 9.9.99", "999 9.9.9", "9.9.999",
                                        "9.9.99",      "9.9.9",      "999"};
    const size_t at = response.size > 2 && memcmp(response.data, "('", 2) == 0 ? 2 : 0;
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        const size_t size = match_code(response, at, forms[i]);
        if (size > 0) {
            return (struct slice){(const char *)response.data + at, size};
        }
    }
    return (struct slice){0};
}

static struct rpc_delivery_result result_of(const struct record_result *result)
{
    const bool is_named = is(result->cause, "filter") || is(result->cause, "sender_group");
    return (struct rpc_delivery_result){
        .disposition = result->disposition,
        .recipients = result->recipients,
        .at_ms = result->at_ms,
        .quarantine = result->quarantine,
        .cause = result->cause,
        .name = is_named ? result->name : (struct slice){0},
        .code = code_of(result->response),
        .unlisted = result->unlisted,
    };
}

static bool is_same(const struct rpc_delivery_result *one, const struct rpc_delivery_result *other)
{
    return slice_equal(one->disposition, other->disposition) &&
           slice_equal(one->quarantine, other->quarantine) &&
           slice_equal(one->cause, other->cause) && slice_equal(one->name, other->name) &&
           slice_equal(one->code, other->code);
}

static bool join_result(struct rpc_delivery_result *into, const struct rpc_delivery_result *more,
                        struct arena *arena)
{
    const struct codec_list lists[] = {into->recipients, more->recipients};
    struct slice *all = arena_try_alloc(arena, lists[0].count + lists[1].count, sizeof *all);
    into->recipients = (struct codec_list){.items = all};
    for (size_t list = 0; list < 2 && all != NULL; list++) {
        for (size_t i = 0; i < lists[list].count; i++) {
            all[into->recipients.count++] = ((const struct slice *)lists[list].items)[i];
        }
    }
    into->unlisted += more->unlisted;
    into->at_ms = more->at_ms > into->at_ms ? more->at_ms : into->at_ms;
    return all != NULL;
}

/* Results that differ only in what is hidden become one. */
static bool copy_results(struct codec_list results, struct arena *arena, struct codec_list *out)
{
    struct rpc_delivery_result *shown = arena_try_alloc(arena, results.count, sizeof *shown);
    bool done = shown != NULL;
    *out = (struct codec_list){.items = shown};
    for (size_t i = 0; i < results.count && done; i++) {
        const struct rpc_delivery_result one =
            result_of((const struct record_result *)results.items + i);
        size_t at = 0;
        while (at < out->count && !is_same(&shown[at], &one)) {
            at++;
        }
        if (at == out->count) {
            shown[out->count++] = one;
        } else {
            done = join_result(&shown[at], &one, arena);
        }
    }
    return done;
}

static bool copy_message(const struct rpc_record *row, struct arena *arena,
                         struct rpc_delivery *out)
{
    const struct message_record *record = &row->record;
    *out = (struct rpc_delivery){
        .at_ms = record->start_ms,
        .sender = record->sender,
        .from = record->from,
        .recipients = record->recipients,
        .message_id = record->message_id,
        .serial = record->serial,
        .mid = record->mid,
        .findings = row->findings,
    };
    return copy_results(row->results, arena, &out->results);
}

static void reply(struct call *call, const struct rpc_records *found)
{
    const struct rpc_record *rows = found->records.items;
    struct rpc_delivery *shown = arena_try_alloc(&call->arena, found->records.count, sizeof *shown);
    struct rpc_deliveries view = {
        .messages.items = shown,
        .more = found->more,
        .next = found->next,
        .next_time_ms = found->next_time_ms,
        .incomplete = found->freshness.missing.until_ms != 0 || found->freshness.reindexing ||
                      found->freshness.stale,
        .recipients_cut = found->freshness.recipients_cut,
        .deleted_before_ms = found->freshness.deleted.mail_before_ms,
        .misdated = found->freshness.deleted.misdated,
    };
    bool done = shown != NULL;
    for (size_t i = 0; i < found->records.count && done; i++) {
        if (record_form_of(&rows[i].record)->direction == NULL) {
            done = copy_message(&rows[i], &call->arena, &shown[view.messages.count++]);
        }
    }
    if (done) {
        call_reply(call, &view);
    } else {
        call_fail(call, fail(STATUS_NO_MEMORY, "search"));
    }
}

static void on_found(struct call *question, struct slice bytes)
{
    struct call *call = question->connection;
    struct rpc_frame frame = {0};
    struct rpc_records found = {0};
    bool id_known;
    struct status status = rpc_frame_parse(bytes, &frame, &id_known);
    if (!failed(status) && frame.error == 0) {
        status = codec_decode(&rpc_records_codec, CODEC_NAMES, frame.result, &call->arena, &found);
    }
    if (failed(status)) {
        call_fail(call, status);
    } else if (frame.error != 0) {
        call_named_error(call, frame.error, frame.message, frame.failure);
    } else {
        reply(call, &found);
    }
    call_release(call);
}

/* The params of records.search, and the options that the caller gave. */
struct question {
    struct slice key;
    struct slice value;
    uint64_t since_ms;
    uint64_t until_ms;
    uint64_t limit;
    uint64_t deadline_ms;
    bool stale;
    uint64_t before_sequence;
    uint64_t before_time_ms;
    bool named_errors;
    bool ends_at_match;
};
static const struct codec_field question_fields[] = {
    CODEC_FIELD(struct question, 1, key, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct question, 2, value, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
    CODEC_OPTIONAL(struct question, 3, since_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct question, 4, until_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_FIELD(struct question, 5, limit, CODEC_U64, RPC_DELIVERIES_MAX),
    CODEC_OPTIONAL(struct question, 6, deadline_ms, CODEC_U64, RPC_DEADLINE_MAX_MS),
    CODEC_OPTIONAL(struct question, 7, stale, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct question, 8, before_sequence, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct question, 9, before_time_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct question, 10, named_errors, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct question, 11, ends_at_match, CODEC_BOOL, 1),
};
static const struct codec question_codec = CODEC(struct question, "search", question_fields);

static struct status encode_question(const struct call *call,
                                     const struct rpc_delivery_search *params, struct buffer *out)
{
    /* A sequence alone is looked up, which would tell the time of any record. */
    if ((params->before_sequence == 0) != (params->before_time_ms == 0)) {
        return fail(STATUS_INVALID, "give both before_sequence and before_time, or neither");
    }
    struct buffer query = {0};
    struct status status = print_query(params->text, &query);
    const struct question question = {
        .key = slice_of(SEARCH_KEY_QUERY),
        .value = buffer_slice(&query),
        .since_ms = params->since_ms,
        .until_ms = params->until_ms,
        .limit = RPC_DELIVERIES_MAX,
        .deadline_ms = call->options.deadline_ms,
        .stale = call->options.stale,
        .before_sequence = params->before_sequence,
        .before_time_ms = params->before_time_ms,
        .named_errors = call->options.named_errors,
        .ends_at_match = true,
    };
    if (!failed(status)) {
        status = codec_encode(&question_codec, CODEC_NAMES, &question, out);
    }
    buffer_release(&query);
    return status;
}

/* The inner call has the caller's name, so the access log records the search. */
void handle_delivery_search(struct call *call)
{
    struct rpc_delivery_search params;
    struct buffer bytes = {0};
    struct caller viewer = call->caller;
    if (!call_params(call, &params)) {
        return;
    }
    const struct status status = encode_question(call, &params, &bytes);
    if (failed(status)) {
        call_fail(call, status);
        buffer_release(&bytes);
        return;
    }
    const struct rpc_frame frame = {.id = 1,
                                    .method = slice_of(rpc_methods[RPC_RECORDS_SEARCH].name),
                                    .params = buffer_slice(&bytes)};
    viewer.role = RPC_ROLE_VIEWER;
    call_hold(call);
    if (!call->daemon->ops->dispatch(call->daemon, &frame, &viewer, call, on_found)) {
        call_fail(call, fail(STATUS_NO_MEMORY, "search"));
        call_release(call);
    }
    buffer_release(&bytes);
}
