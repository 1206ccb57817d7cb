/*
 * Completions. Each shell has a few lines that ask the tool itself, which knows the commands, their options
 * and their values, and asks the node for the names of members, API clients, operators and tokens.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli_completion.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "cli_aliases.h"
#include "protocol/methods.h"
#include "protocol/search_terms.h"

#define ASK_MS 2000 /* A person waits at the keyboard. */
#define PLACE_SIZE 128

#define TEXT_KEYS "since until" SEARCH_TEXT_KEYS
#define REGIONS "AMERICAS EUROPE APJC"

/* What may stand at a place: after an option, or as the argument with that number, from 0. */
static const struct {
    const char *place; /* A pattern of fnmatch(). */
    const char *words; /* NULL: the names in the answer to `method`. */
    enum rpc_method method;
    const char *ending; /* Of each word. */
} values[] = {
    {"@(-o|--output)", .words = "table wide json csv"},
    {"--region", .words = REGIONS},
    {"--mode", .words = "machine"},
    {"--through", .words = "appliance connector relay"},
    {"--tlp", .words = "white green amber red"},
    {"--by", .words = "messages threats blocked"},
    {"--@(machine|hand-over)", .method = RPC_CLUSTER_MEMBERS},
    {"--action", .words = "sign-in refused search open report download relay review"},
    {"--actor", .method = RPC_OPERATOR_LIST},
    {"cluster @(remove|transfer) 0", .method = RPC_CLUSTER_MEMBERS},
    {"cluster set 0", .words = "voters"},
    {"cluster set 1", .words = "1 3 5 7"},
    {"cluster token revoke 0", .method = RPC_CLUSTER_TOKEN_LIST},
    {"@(registration|cloudserviceconfig) @(enable|settrs) 0", .words = REGIONS},
    {"registration hand-over 0", .method = RPC_CLUSTER_MEMBERS},
    {"credentials @(add|verify|select|remove) 0", .method = RPC_CREDENTIALS_LIST},
    {"@(records search|report @(flow|affected|held)) *", .words = TEXT_KEYS, .ending = ":"},
    {"report @(top|web) [1-9]*", .words = TEXT_KEYS, .ending = ":"},
    {"quarantine @(search|release|delete) 0", .words = "spam Policy Virus Outbreak"},
    {"export omit 0", .words = "subjects recipients internal web-urls nothing"},
    {"export dead-letters @(retry|discard) 0", .words = "all"},
    {"user @(add|remove|password) 0", .method = RPC_OPERATOR_LIST},
    {"user add 1", .words = "helpdesk viewer operator admin feed"},
    {"api token create 1", .words = "monitor helpdesk viewer operator admin"},
    {"completion 0", .words = "bash zsh fish"},
};

/* The command line up to the cursor. */
struct line {
    struct cli *cli;
    const struct argp_option *common;
    char words[PLACE_SIZE / 2]; /* Of the command, each with a space after it. */
    size_t argument_count;
    bool has_pairs;      /* The first argument is a key. */
    struct slice option; /* That waits for its value. */
    bool remote;         /* Another node is meant than the one at the socket. */
    struct slice lead;   /* "--output=", if the last word begins so. */
    const char *typed;   /* The rest of the last word. */
};

/* ---- Offering ---- */

/* Only what a shell takes literally: bash puts it on the command line without quotes. */
static void offer(const struct line *line, struct slice word)
{
    const char *text = word.data;
    size_t size = strlen(line->typed);
    bool fits = word.size > 0 && word.size >= size && memcmp(text, line->typed, size) == 0;
    for (size_t i = 0; i < word.size && fits; i++) {
        fits = isalnum((unsigned char)text[i]) || strchr("-_.@:", text[i]) != NULL;
    }
    if (fits) {
        (void)printf("%.*s%.*s\n", SLICE_ARG(line->lead), SLICE_ARG(word));
    }
}

static struct slice first_word(const char *words)
{
    return (struct slice){.data = words, .size = strcspn(words, " ")};
}

/* Empty if it is no longer useful. */
static struct slice name_at(enum rpc_method method, const void *items, size_t i)
{
    if (method == RPC_CLUSTER_MEMBERS) {
        const struct rpc_member *member = (const struct rpc_member *)items + i;
        return slice_equal(member->standing, slice_of(NODE_STANDING_REMOVED)) ? slice_of("")
                                                                              : member->name;
    }
    if (method == RPC_CLUSTER_TOKEN_LIST) {
        const struct rpc_token *token = (const struct rpc_token *)items + i;
        return slice_equal(token->state, slice_of(JOIN_TOKEN_STATE_USABLE)) ? token->token_id
                                                                            : slice_of("");
    }
    return method == RPC_OPERATOR_LIST ? ((const struct rpc_operator *)items)[i].name
                                       : ((const struct rpc_credential *)items)[i].name;
}

/* Each of these answers begins with its list. */
static void offer_names(const struct line *line, enum rpc_method method)
{
    struct cli *cli = line->cli;
    struct rpc_empty empty = {0};
    struct connection_error error;
    struct codec_list *list = arena_alloc(&cli->arena, 1, rpc_methods[method].result->size);
    cli->stale = true;
    cli->timeout_ms = cli->timeout_ms != 0 ? cli->timeout_ms : ASK_MS;
    if (line->remote || failed(cli_try(cli, method, &empty, list, &error))) {
        return;
    }
    for (size_t i = 0; i < list->count; i++) {
        offer(line, name_at(method, list->items, i));
    }
}

static void offer_words(const struct line *line, const char *words, const char *ending)
{
    for (const char *at = words; at != NULL; at = strchr(at, ' ')) {
        char word[PLACE_SIZE];
        at += *at == ' ';
        (void)snprintf(word, sizeof word, "%.*s%s", SLICE_ARG(first_word(at)), ending);
        offer(line, slice_of(word));
    }
}

static void offer_ranked_keys(const struct line *line, bool is_web)
{
    for (const struct key_row *row = key_rows; row < key_rows + KEY_ROW_COUNT; row++) {
        if (!row->is_unranked && !(is_web && row->is_mail)) {
            offer(line, slice_of(row->name));
        }
    }
}

static void offer_values(const struct line *line, const char *place)
{
    if (fnmatch("report @(top|web) 0", place, FNM_EXTMATCH) == 0) {
        offer_ranked_keys(line, strcmp(place, "report web 0") == 0);
    }
    if (line->has_pairs && fnmatch("records search *", place, 0) == 0) {
        offer_words(line, line->argument_count % 2 == 0 ? "subject result" KEY_PAIR_NAMES : NULL,
                    "");
        return;
    }
    for (size_t i = 0; i < COUNT(values); i++) {
        if (fnmatch(values[i].place, place, FNM_EXTMATCH) != 0) {
            continue;
        }
        if (values[i].words == NULL) {
            offer_names(line, values[i].method);
        }
        offer_words(line, values[i].words, values[i].ending != NULL ? values[i].ending : "");
    }
}

static bool is_end(const struct argp_option *option)
{
    return option->name == NULL && option->doc == NULL;
}

static void offer_option(const struct line *line, const char *name)
{
    char word[PLACE_SIZE];
    (void)snprintf(word, sizeof word, "--%s", name);
    offer(line, slice_of(word));
}

static void offer_options(const struct line *line)
{
    const struct cli_command *command = line->cli->command;
    for (size_t i = 0; command != NULL && cli_option_at(command, i) != NULL; i++) {
        offer(line, slice_of(cli_option_at(command, i)->name));
    }
    for (const struct argp_option *option = line->common; !is_end(option); option++) {
        if (option->name != NULL && option->flags != OPTION_HIDDEN) {
            offer_option(line, option->name);
        }
    }
    offer_option(line, "help");
}

/* The shells drop what comes twice. */
static void offer_commands(const struct line *line)
{
    size_t size = strlen(line->words);
    for (size_t i = 0; cli_command_at(i) != NULL; i++) {
        if (strncmp(cli_command_at(i)->words, line->words, size) == 0 &&
            (size > 0 || !cli_command_at(i)->is_hidden)) {
            offer(line, first_word(cli_command_at(i)->words + size));
        }
    }
}

/* ---- Reading the line ---- */

static bool takes_value(const struct line *line, const char *word)
{
    const char *name = strcmp(word, "-o") == 0 ? "output" : word + strspn(word, "-");
    for (const struct argp_option *option = line->common; !is_end(option); option++) {
        if (option->name != NULL && strcmp(option->name, name) == 0) {
            return option->arg != NULL;
        }
    }
    const struct cli_command *command = line->cli->command;
    const struct cli_option *option = command != NULL ? cli_option_find(command, word) : NULL;
    return option != NULL && option->argument != NULL;
}

static void take_command_word(struct line *line, const char *word)
{
    size_t used = strlen(line->words);
    if (used == 0 && strcmp(word, "help") == 0) {
        return;
    }
    (void)snprintf(line->words + used, sizeof line->words - used, "%s", word);
    cli_alias_resolve(line->words, sizeof line->words);
    line->cli->command = cli_command_find(line->words);
    used = strlen(line->words);
    (void)snprintf(line->words + used, sizeof line->words - used, " ");
}

/* Of "--option=value", note the option and give the value; any other word as it is. */
static const char *split_option(struct line *line, const char *word)
{
    const char *equals = strchr(word, '=');
    if (line->option.size > 0 || word[0] != '-' || equals == NULL) {
        return word;
    }
    line->option = (struct slice){.data = word, .size = (size_t)(equals - word)};
    return equals + 1;
}

static void take_word(struct line *line, const char *word)
{
    if (line->option.size > 0) {
        if (slice_equal(line->option, slice_of("--socket"))) {
            line->cli->connect.socket_path = word;
        }
        if (slice_equal(line->option, slice_of("--timeout"))) {
            line->cli->timeout_ms = strtoull(word, NULL, 10) * 1000;
        }
        line->remote |= slice_equal(line->option, slice_of("--address"));
        line->option = (struct slice){0};
    } else if (word[0] == '-' && word[1] != '\0') {
        line->option = slice_of(takes_value(line, word) ? word : NULL);
    } else if (line->cli->command != NULL) {
        enum record_key_kind kind;
        line->has_pairs |=
            line->argument_count == 0 && record_key_kind_parse(slice_of(word), &kind);
        line->argument_count++;
    } else {
        take_command_word(line, word);
    }
}

void cli_completion_offer(struct cli *cli, const struct argp_option *common, int count,
                          char **words)
{
    char place[PLACE_SIZE];
    struct line line = {.cli = cli, .common = common};
    for (int i = 0; i < count - 1; i++) {
        take_word(&line, split_option(&line, words[i]));
    }
    const char *last = words[count - 1];
    line.typed = split_option(&line, last);
    line.lead = (struct slice){.data = last, .size = (size_t)(line.typed - last)};
    if (line.option.size > 0) {
        (void)slice_to_text(line.option, place, sizeof place);
        offer_values(&line, place);
    } else if (last[0] == '-') {
        offer_options(&line);
    } else if (cli->command != NULL) {
        (void)snprintf(place, sizeof place, "%s%zu", line.words, line.argument_count);
        offer_values(&line, place);
    } else {
        offer_commands(&line);
    }
}
