/*
 * Reading a search from the command line: a text, or pairs of key and value.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli_search.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "base/text.h"
#include "cli_output.h"
#include "protocol/message_name.h"
#include "protocol/pivot.h"
#include "protocol/search_terms.h"

/* Subjects, and valid URLs and addresses, may contain what only looks defanged. */
static bool may_be_defanged(enum record_key_kind kind, const char *value)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice normal;
    if (kind == RECORD_KEY_URL) {
        return strncasecmp(value, "hxxp", 4) == 0 ||
               !record_key_normalise(kind, slice_of(value), room, &normal);
    }
    if (key_row_get(kind)->form == FORM_ADDRESS) {
        return strchr(value, '[') != NULL;
    }
    if (kind == RECORD_KEY_FROM) { /* A name may have brackets: "[External] Ann". */
        return strchr(value, '[') != NULL && strchr(value, ' ') == NULL;
    }
    return kind == RECORD_KEY_IP || kind == RECORD_KEY_NETWORK ||
           key_row_get(kind)->form == FORM_DOMAIN;
}

static bool refuse(struct cli *cli, struct status status)
{
    const char *line_end = strchr(status.message, '\n');
    (void)cli_usage(
        cli, "%s%s%s",
        output_safe(&cli->arena, (struct slice){status.message, strcspn(status.message, "\n")}),
        line_end != NULL ? ". " : "",
        output_safe(&cli->arena, slice_of(line_end != NULL ? line_end + 1 : "")));
    return false;
}

/* KEY VALUE, as often as there are things to ask for. */
static bool read_keys(struct cli *cli, struct rpc_search *search)
{
    static struct rpc_search_key also[RPC_SEARCH_KEYS_MAX];
    enum record_key_kind kind;
    if (cli->argument_count > (size_t)2 * RPC_SEARCH_KEYS_MAX) {
        (void)cli_usage(cli, "a search has at most %d pairs of KEY and VALUE", RPC_SEARCH_KEYS_MAX);
        return false;
    }
    for (size_t i = 0; i < cli->argument_count; i += 2) {
        struct rpc_search_key pair = {.key = cli_argument(cli, i),
                                      .value = cli_argument(cli, i + 1)};
        if (!record_key_kind_parse(pair.key, &kind)) {
            return refuse(cli,
                          search_key_refuse(pair.key, "subject result" KEY_PAIR_NAMES,
                                            "Write each criterion with a colon, as in to:ann."));
        }
        if (i + 1 == cli->argument_count) {
            (void)cli_usage(cli, "write %s:VALUE for the field, or subject:%s for the word",
                            cli->arguments[i], cli->arguments[i]);
            return false;
        }
        if (may_be_defanged(kind, cli->arguments[i + 1])) {
            pair.value = pivot_refang(pair.value, &cli->arena);
        }
        if (kind == RECORD_KEY_IP && strchr(cli->arguments[i + 1], '/') != NULL) {
            (void)cli_usage(cli, "ip takes one address; for a range, use: network %.60s",
                            output_safe(&cli->arena, pair.value));
            return false;
        }
        if (i == 0) {
            search->key = pair.key;
            search->value = pair.value;
        } else {
            also[search->also.count++] = pair;
        }
    }
    search->also.items = also;
    return true;
}

static bool is_key(const struct cli *cli, size_t index)
{
    enum record_key_kind kind;
    return record_key_kind_parse(cli_argument(cli, index), &kind);
}

/* No subject begins with such a key. */
static bool is_only_key(struct slice key)
{
    return slice_has(key, "_") || slice_is(key, "sender") || slice_is(key, "recipient") ||
           slice_is(key, "subject") || slice_is(key, "sha256");
}

static bool is_word(const char *text)
{
    return text[strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_-")] == '\0';
}

/* `size matters` and `delivery failed`: the key is an ordinary word, and cannot have that value. */
static bool is_phrase(const struct cli *cli)
{
    const struct slice key = cli_argument(cli, 0);
    if (cli->argument_count != 2 || !is_word(cli->arguments[1]) ||
        !(slice_is(key, "size") || slice_is(key, "delay") || slice_is(key, "delivery") ||
          slice_is(key, "recipients"))) {
        return false;
    }
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice normal;
    return !slice_is(key, "delivery") ||
           !record_key_normalise(RECORD_KEY_DELIVERY, cli_argument(cli, 1), room, &normal);
}

/* `policy update` is a pair, and `policy update required` a text. `sender ann sbject x` and `domain a.example sbject x`
 * are mistyped pairs, because they have more than ordinary words. `reason` alone stays a text, as before it was a key. */
static bool has_pairs(const struct cli *cli)
{
    enum record_key_kind kind;
    if (!record_key_kind_parse(cli_argument(cli, 0), &kind)) {
        return cli->argument_count == 0;
    }
    if (cli->argument_count == 1) {
        return key_row_get(kind)->level < MESSAGE_ROUTE_LEVEL;
    }
    bool is_paired = cli->argument_count % 2 == 0 && !is_phrase(cli);
    bool has_value = false;
    for (size_t i = 1; i < cli->argument_count; i++) {
        is_paired = is_paired && (i % 2 == 1 || is_key(cli, i));
        has_value = has_value || (i == 1 && strpbrk(cli->arguments[i], "@./") != NULL);
    }
    return is_paired || has_value || is_only_key(cli_argument(cli, 0));
}

/* The shell has taken the quotes off `file:"a b.pdf"`, if that is one argument of several. */
static void append_argument(const struct cli *cli, const char *argument, struct buffer *text)
{
    const size_t key_size = strspn(argument, "-abcdefghijklmnopqrstuvwxyz_");
    const char *value = argument + key_size + (argument[key_size] == ':');
    if (cli->argument_count > 1 && key_size > 0 && argument[key_size] == ':' &&
        strchr(value, ' ') != NULL && strpbrk(value, ":\"") == NULL && *value != '(' &&
        strstr(value, " or ") == NULL) {
        search_value_print(text, (struct slice){argument, key_size}, slice_of(value));
    } else {
        buffer_print(text, "%s", argument);
    }
}

/* A value of since: or until: becomes that of its option, which knows the local time. */
static bool set_time(struct cli *cli, const char *option, struct slice typed)
{
    if (typed.size == 0) {
        return true;
    }
    if (cli_has(cli, option) || cli_option_find(cli->command, option) == NULL) {
        (void)cli_usage(cli,
                        cli_has(cli, option) ? "give either %s: or its option"
                                             : "this command takes no %s:",
                        option + strlen("--"));
        return false;
    }
    char *text = arena_alloc(&cli->arena, OUTPUT_TEXT_SIZE, 1);
    if (!slice_to_text(typed, text, OUTPUT_TEXT_SIZE)) {
        (void)cli_explain_status(cli, fail(STATUS_NO_MEMORY, "read a search"));
        return false;
    }
    cli_set(cli, option, text);
    return true;
}

static bool read_text(struct cli *cli, struct rpc_search *search)
{
    struct buffer text = {0};
    struct search_terms terms = {0};
    for (size_t i = 0; i < cli->argument_count; i++) {
        buffer_append(&text, " ", i > 0);
        append_argument(cli, cli->arguments[i], &text);
    }
    search->key = slice_of(SEARCH_KEY_QUERY);
    search->value = arena_copy(&cli->arena, buffer_slice(&text));
    buffer_release(&text);
    struct status status = search_terms_parse(search->value, &cli->arena, &terms);
    if (failed(status)) {
        return refuse(cli, status);
    }
    /* The parser has made "serial:mx1 mid:109" of "mx1:109". Unlike a text, this field takes only one gateway. */
    struct message_name name;
    if (search->serial.size == 0 &&
        message_name_expand(search->value, &cli->arena, &name).size > 0 &&
        slice_has(name.word, ":") &&
        memmem(terms.plain.data, terms.plain.size, name.word.data, name.word.size) == NULL) {
        search->serial = name.gateway;
    }
    search->value = terms.plain;
    if (terms.plain.size == 0 && (terms.since.size > 0 || terms.until.size > 0)) {
        search->key = (struct slice){0};
    }
    return set_time(cli, "--since", terms.since) && set_time(cli, "--until", terms.until);
}

bool record_search_read(struct cli *cli, struct rpc_search *search)
{
    *search = (struct rpc_search){.serial = cli_value(cli, "--serial")};
    const bool has_option = cli_has(cli, "--until");
    /* With both options, a script that polls may ask for an empty period. */
    const bool may_be_empty = has_option && cli_has(cli, "--since");
    if (!(has_pairs(cli) ? read_keys(cli, search) : read_text(cli, search)) ||
        !cli_time_ms(cli, "--since", &search->since_ms) ||
        !cli_time_ms(cli, "--until", &search->until_ms)) {
        return false;
    }
    /* `until:` ends before a time of day. The released option and `until_ms` include it. */
    if (!has_option && search->until_ms > 1 && strchr(cli_text(cli, "--until"), ':') != NULL) {
        search->until_ms--;
    }
    if (!may_be_empty && period_is_empty(period_through(search->since_ms, search->until_ms))) {
        (void)cli_usage(cli, "the period must end after it begins: give since: the earlier time");
        return false;
    }
    return true;
}

/* The field that a word is, or nearly is. Empty if there is none. */
static struct slice field_meant(struct slice word)
{
    for (struct slice rest = slice_of(SEARCH_TEXT_KEYS KEY_PAIR_NAMES); rest.size > 0;) {
        const struct slice key = slice_take_until(&rest, " ");
        if (slice_equal_caseless(word, key) || (key.size > 2 && search_is_slip(word, key))) {
            return key;
        }
    }
    return (struct slice){0};
}

static bool is_operator(const char *word)
{
    return strcasecmp(word, "or") == 0 || strcasecmp(word, "and") == 0 ||
           strcasecmp(word, "not") == 0;
}

bool record_search_read_strictly(struct cli *cli, struct rpc_search *search)
{
    for (size_t i = 0; i + 1 < cli->argument_count && !has_pairs(cli); i++) {
        const char *word = cli->arguments[i];
        const char *value = cli->arguments[i + 1];
        const struct slice field = field_meant(slice_of(word));
        if (is_word(word) && !is_operator(word) && !is_operator(value) &&
            (field.size > 0 || (i == 0 && strpbrk(value, "@./") != NULL))) {
            const char *safe = output_safe(&cli->arena, slice_of(value));
            const struct slice name = field.size > 0 ? field : slice_of("FIELD");
            (void)cli_usage(
                cli, "write %.*s:%.80s for the field, or '%.40s %.80s' in quotes for the words",
                SLICE_ARG(name), safe, word, safe);
            return false;
        }
    }
    return record_search_read(cli, search);
}
