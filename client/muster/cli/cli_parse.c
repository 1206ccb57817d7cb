/*
 * Reading the command line.
 *
 * First the words that name a command are found (options may stand between them), then argp reads
 * the rest against what that command takes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli_parse.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "cli_aliases.h"
#include "cli_help.h"
#include "cli_slips.h"

#define WORDS_SIZE 64
#define TIMEOUT_MAX_S 86400ULL

/* Keys of argp options that have no letter. */
enum {
    KEY_SOCKET = 0x100,
    KEY_ADDRESS,
    KEY_CA,
    KEY_CERTIFICATE,
    KEY_KEY,
    KEY_TIMEOUT,
    KEY_STALE,
    KEY_COMMENT,
    KEY_SECRET, /* --token, --password: never taken */
    KEY_HELP,
    KEY_VERSION,
    KEY_COMMAND = 0x200, /* + the index of the command's option */
};

const struct argp_option cli_parse_global_options[] = {
    {NULL, 0, NULL, 0, "Which node to ask:", 10},
    {"socket", KEY_SOCKET, "PATH", 0,
     "The node's UNIX socket (default " CONNECTION_SOCKET_DEFAULT ", or $MUSTER_SOCKET)", 10},
    {"address", KEY_ADDRESS, "HOST:PORT", 0, "The node's address; needs the files below", 10},
    {"ca", KEY_CA, "FILE", 0, "The cluster's CA, if the certificate's file does not contain it",
     10},
    {"certificate", KEY_CERTIFICATE, "FILE", 0, "Your certificate", 10},
    {"key", KEY_KEY, "FILE", 0, "The key of your certificate", 10},
    {"timeout", KEY_TIMEOUT, "SECONDS", 0,
     "Maximum time to wait (default 10; longer for slow commands)", 10},
    {"stale", KEY_STALE, NULL, 0, "Read the node's own data, which may be old", 10},
    {NULL, 0, NULL, 0, "Output and audit:", 11},
    {"output", 'o', "FORMAT", 0,
     "table (default), wide (all columns, whatever the terminal), json, or csv for lists", 11},
    {"comment", KEY_COMMENT, "TEXT", 0, "Comment for the audit log", 11},
    {"token", KEY_SECRET, "", OPTION_HIDDEN, NULL, 11},
    {"password", KEY_SECRET, "", OPTION_HIDDEN, NULL, 11},
    {"secret", KEY_SECRET, "", OPTION_HIDDEN, NULL, 11},
    {0},
};

static _Noreturn void refuse_secret(const char *what)
{
    (void)fprintf(
        stderr,
        "muster: %s is not taken from the command line: every user of this machine could "
        "read it in the list of processes, and the shell keeps it in its history\n  how "
        "to fix: run the command without it to be prompted, or give it in a file "
        "(--token-file, --password-file or --recovery-key-file FILE, - for standard input)\n",
        what);
    exit(CLI_EXIT_USAGE);
}

static error_t parse_timeout(struct cli *cli, const char *text, struct argp_state *state)
{
    char *end = NULL;
    errno = 0;
    unsigned long long seconds = strtoull(text, &end, 10);
    if (errno != 0 || end == text || *end != '\0' || seconds == 0 || seconds > TIMEOUT_MAX_S) {
        argp_error(state, "--timeout must be 1 to %llu seconds", TIMEOUT_MAX_S);
    }
    cli->timeout_ms = seconds * 1000;
    return 0;
}

static error_t parse_output(struct cli *cli, const char *text, struct argp_state *state)
{
    cli->json = strcmp(text, "json") == 0;
    cli->csv = strcmp(text, "csv") == 0;
    cli->wide = strcmp(text, "wide") == 0;
    if (!cli->json && !cli->csv && !cli->wide && strcmp(text, "table") != 0) {
        argp_error(state, "--output must be table, wide, json or csv");
    }
    return 0;
}

static error_t parse_global(int key, char *value, struct argp_state *state)
{
    struct cli *cli = state->input;
    switch (key) {
    case KEY_SOCKET: cli->connect.socket_path = value; return 0;
    case KEY_ADDRESS: cli->connect.address = value; return 0;
    case KEY_CA: cli->connect.ca_path = value; return 0;
    case KEY_CERTIFICATE: cli->connect.certificate_path = value; return 0;
    case KEY_KEY: cli->connect.key_path = value; return 0;
    case KEY_TIMEOUT: return parse_timeout(cli, value, state);
    case KEY_STALE: cli->stale = true; return 0;
    case KEY_COMMENT: cli->comment = value; return 0;
    case KEY_SECRET: refuse_secret("a secret");
    case 'o': return parse_output(cli, value, state);
    default: return ARGP_ERR_UNKNOWN; /* Keys are numbers of argp's, not an enumeration of ours. */
    }
}

static const struct argp global_argp = {.options = cli_parse_global_options,
                                        .parser = parse_global};

/* ---- The words that name a command ---- */

struct word_search {
    struct cli *cli;
    char words[WORDS_SIZE];
    bool help;
    bool lists_all; /* `muster help all` lists the commands instead of their groups. */
    int next;       /* argv index after the last word. */
};

static bool begins_a_command(const char *words)
{
    size_t size = strlen(words);
    for (size_t i = 0; cli_command_at(i) != NULL; i++) {
        const char *of = cli_command_at(i)->words;
        if (strncmp(of, words, size) == 0 && (of[size] == ' ' || of[size] == '\0')) {
            return true;
        }
    }
    return false;
}

static _Noreturn void print_help(const char *words, bool is_overview)
{
    (void)printf("Usage: muster [OPTION...] COMMAND [ARGUMENT...]\n\n");
    if (is_overview) {
        cli_help_overview(stdout);
        exit(0);
    }
    (void)printf(
        "Connect a cluster of security appliances to Cisco XDR, and search their logs.\n\n");
    cli_help_list(stdout, words);
    (void)printf("\nEvery command has --help. All of them take\n"
                 "  --socket PATH, or --address HOST:PORT --certificate FILE --key FILE --ca FILE\n"
                 "  -o table|wide|json|csv, --timeout SECONDS, --stale, --comment TEXT\n"
                 "\nExit codes: 0 ok, 1 error, 2 usage, 3 refused or not found,\n"
                 "4 not reachable or no quorum, 5 not authorised, 6 outcome unknown, 7 warnings,\n"
                 "78 bad configuration.\n");
    exit(0);
}

/* A token of any version counts, such as one that begins with "muster2.". */
static bool is_join_token(const char *word)
{
    size_t family_size = strlen("muster");
    return strncmp(word, "muster", family_size) == 0 && isdigit((unsigned char)word[family_size]) &&
           word[family_size + 1] == '.';
}

static _Noreturn void refuse_word(const char *words, const char *word)
{
    const char *space = words[0] == '\0' ? "" : " ";
    char guess[CLI_HELP_WORD_SIZE];
    cli_help_guess(words, word, guess);
    (void)fprintf(stderr, "muster: there is no command \"%s%s%.40s\"\n", words, space, word);
    if (guess[0] != '\0') {
        (void)fprintf(stderr, "  did you mean: muster %s%s%s\n", words, space, guess);
    } else {
        (void)fprintf(stderr, "  how to fix: muster help%s%s\n", space, words);
    }
    exit(CLI_EXIT_USAGE);
}

static error_t take_word(struct word_search *search, const char *word, struct argp_state *state)
{
    size_t used = strlen(search->words);
    if (used == 0 && !search->help && strcmp(word, "help") == 0) {
        search->help = true;
        return 0;
    }
    if (used == 0 && search->help && strcmp(word, "all") == 0) {
        search->lists_all = true;
        return 0;
    }
    int size = snprintf(search->words + used, sizeof(search->words) - used, "%s%s",
                        used > 0 ? " " : "", word);
    if (is_join_token(word)) {
        refuse_secret("a join token");
    }
    cli_alias_resolve(search->words, sizeof(search->words));
    if (size < 0 || (size_t)size >= sizeof(search->words) - used ||
        !begins_a_command(search->words)) {
        search->words[used] = '\0';
        refuse_word(search->words, word);
    }
    search->cli->command = cli_command_find(search->words);
    if (search->cli->command != NULL) {
        search->next = state->next;
        state->next = state->argc;
    }
    return 0;
}

static error_t parse_word(int key, char *value, struct argp_state *state)
{
    struct word_search *search = state->input;
    switch (key) {
    case ARGP_KEY_INIT: state->child_inputs[0] = search->cli; return 0;
    case ARGP_KEY_ARG: return take_word(search, value, state);
    case 'h':
    case KEY_HELP: search->help = true; return 0;
    case KEY_VERSION: (void)printf("muster %s\n", MUSTER_VERSION); exit(0);
    default: return ARGP_ERR_UNKNOWN;
    }
}

static void read_arguments(struct cli *cli, int argc, char **argv, int first);

/* The command that argv names, and where in argv its arguments begin. */
static int find_words(struct cli *cli, int argc, char **argv)
{
    static const struct argp_option help_options[] = {
        {"help", KEY_HELP, NULL, 0, "Show this help", 0},
        {NULL, 'h', NULL, OPTION_HIDDEN, NULL, 0},
        {"version", KEY_VERSION, NULL, 0, "Print the version of this tool", 0},
        {0},
    };
    static const struct argp_child children[] = {{&global_argp, 0, NULL, 0}, {0}};
    static const struct argp argp = {
        .options = help_options, .parser = parse_word, .children = children};
    struct word_search search = {.cli = cli};
    cli_slips_refuse(NULL,
                     (const struct argp_option *const[]){help_options, cli_parse_global_options},
                     argv + 1, argc - 1);
    error_t error = argp_parse(&argp, argc, argv, ARGP_IN_ORDER | ARGP_NO_HELP, NULL, &search);
    if (search.help && cli->command != NULL) { /* `muster help cluster join` */
        static char program[] = "muster";
        static char help[] = "--help";
        char *words[] = {program, help, NULL};
        read_arguments(cli, 2, words, 1);
    }
    if (search.help) {
        print_help(search.words, !search.lists_all && search.words[0] == '\0');
    }
    if (error != 0 || cli->command == NULL) {
        if (search.words[0] == '\0') {
            cli_help_overview(stderr);
        } else {
            cli_help_list(stderr, search.words);
        }
        (void)fprintf(stderr, "muster: %s\n",
                      search.words[0] == '\0' ? "no command was given"
                                              : "the command is not complete: see above");
        exit(CLI_EXIT_USAGE);
    }
    return search.next;
}

/* ---- What the command takes ---- */

static error_t take_argument(struct cli *cli, const char *value, struct argp_state *state)
{
    bool is_token = is_join_token(value);
    bool too_many = cli->argument_count == cli->command->arguments.max;
    if (too_many && cli->argument_count > 0 && access(value, F_OK) == 0) {
        argp_error(state, "too many arguments: %s is one file too many", value);
    }
    if (is_token || (too_many && cli->command->secret != NULL)) {
        refuse_secret(is_token ? "a join token" : cli->command->secret);
    }
    if (too_many) {
        argp_error(state, "too many arguments");
    }
    cli->arguments[cli->argument_count++] = value;
    return 0;
}

/* Whoever gives a viewer's certificate must not act as root on the socket instead. */
static void check_socket_options(const struct cli *cli, const struct argp_state *state)
{
    struct status status =
        cli->connect.address == NULL ? connection_options_check(&cli->connect) : OK;
    if (failed(status)) {
        argp_error(state, "%s", status.message);
    }
}

static bool is_list(const struct cli_option *option, const char *value)
{
    return option->repeat == CLI_REPEAT_ADDS ||
           (option->repeat == CLI_REPEAT_ADDS_PAIRS && strchr(value, '=') != NULL);
}

static void take_option(struct cli *cli, const struct cli_option *option, const char *value)
{
    const char *earlier = cli_text(cli, option->name);
    if (earlier != NULL && is_list(option, earlier) && is_list(option, value)) {
        const size_t size = strlen(earlier) + strlen(value) + sizeof ",";
        char *joined = arena_alloc(&cli->values_arena, size, 1);
        (void)snprintf(joined, size, "%s,%s", earlier, value);
        value = joined;
    }
    cli_set(cli, option->name, value);
}

/* With the usage "NAME ROLE" and one argument, ROLE is missing. The summary and the example say what that may be. */
static _Noreturn void refuse_missing(const struct cli *cli)
{
    const struct cli_command *command = cli->command;
    const char *missing = command->arguments.usage;
    for (size_t i = 0; i < cli->argument_count && strchr(missing, ' ') != NULL; i++) {
        missing = strchr(missing, ' ') + 1;
    }
    const char *example = command->example;
    size_t size = strcspn(example, "\n");
    while (example[size] == '\n' && example[size + 1] == ' ') {
        size += 1 + strcspn(example + size + 1, "\n");
    }
    const char *optional = strstr(missing, " [");
    (void)fprintf(stderr, "muster %s: %.*s is missing\n  %s\n  for example: %.*s\n", command->words,
                  (int)(optional != NULL ? (size_t)(optional - missing) : strlen(missing)), missing,
                  command->summary, (int)size, example);
    exit(CLI_EXIT_USAGE);
}

static error_t parse_command(int key, char *value, struct argp_state *state)
{
    struct cli *cli = state->input;
    const struct cli_option *option =
        key >= KEY_COMMAND ? cli_option_at(cli->command, (size_t)(key - KEY_COMMAND)) : NULL;
    if (option != NULL) {
        take_option(cli, option, value != NULL ? value : "");
        return 0;
    }
    switch (key) {
    case 'h': argp_state_help(state, stdout, ARGP_HELP_STD_HELP); return 0;
    case ARGP_KEY_INIT: state->child_inputs[0] = cli; return 0;
    case ARGP_KEY_ARG: return take_argument(cli, value, state);
    case ARGP_KEY_END:
        if (cli->argument_count < cli->command->arguments.min) {
            refuse_missing(cli);
        }
        check_socket_options(cli, state);
        return 0;
    default: return ARGP_ERR_UNKNOWN;
    }
}

/* The command's options as argp wants them, in the arena. */
static const struct argp_option *make_options(struct cli *cli)
{
    size_t count = 0;
    while (cli_option_at(cli->command, count) != NULL) {
        count++;
    }
    /* Each may have a synonym; -h and the end come on top. */
    struct argp_option *rows = arena_alloc(&cli->arena, 2 * count + 2, sizeof *rows);
    size_t used = 0;
    rows[used++] = (struct argp_option){.key = 'h', .flags = OPTION_HIDDEN, .group = 1};
    for (size_t i = 0; i < count; i++) {
        const struct cli_option *option = cli_option_at(cli->command, i);
        const char *synonym = cli_alias_synonym(option->name);
        struct argp_option row = {.name = option->name + strlen("--"),
                                  .key = KEY_COMMAND + (int)i,
                                  .arg = option->argument,
                                  .doc = option->help,
                                  .group = 1};
        rows[used++] = row;
        if (synonym != NULL) {
            row.name = synonym + strlen("--");
            row.flags = OPTION_HIDDEN;
            rows[used++] = row;
        }
    }
    return rows;
}

/* The summary and the example, and after argp's "\v" what follows the options. deploy/make_man.awk reads this form. */
static const char *make_doc(struct cli *cli)
{
    struct buffer doc = {0};
    const char *summary = cli->command->summary;
    const char *fields = strstr(summary, " Fields:"); /* So long a list would bury the example. */
    const size_t first = fields != NULL ? (size_t)(fields - summary) : strlen(summary);
    buffer_print(&doc, "%.*s\n\nExample:", (int)first, summary);
    for (const char *line = cli->command->example; *line != '\0';) {
        const size_t size = strcspn(line, "\n");
        buffer_print(&doc, "\n  %s %.*s", line[0] == ' ' ? " " : "$", (int)size, line);
        line += size + (line[size] == '\n');
    }
    buffer_print(&doc, "\v%s%s", fields != NULL ? fields + 1 : "", fields != NULL ? "\n\n" : "");
    buffer_print(
        &doc, "Every command also takes -o (--output) table|wide|json|csv, --socket, --address, "
              "--certificate, --key, --ca, --timeout, --stale and --comment. See: muster help all");
    buffer_append(&doc, "", 1);
    const char *text = arena_copy(&cli->arena, buffer_slice(&doc)).data;
    buffer_release(&doc);
    return text;
}

/* The same parser, whose options do not bury a command's own in its help. */
static struct argp make_hidden_globals(struct cli *cli)
{
    struct argp_option *rows =
        arena_alloc(&cli->arena, COUNT(cli_parse_global_options), sizeof *rows);
    size_t used = 0;
    for (size_t i = 0; i < COUNT(cli_parse_global_options); i++) {
        if (cli_parse_global_options[i].name != NULL) {
            rows[used] = cli_parse_global_options[i];
            rows[used++].flags |= OPTION_HIDDEN;
        }
    }
    return (struct argp){.options = rows, .parser = parse_global};
}

/* argv[0] and what follows the command's words, with the options that stood between them left out:
 * they have been taken. */
static void read_arguments(struct cli *cli, int argc, char **argv, int first)
{
    const struct argp globals = make_hidden_globals(cli);
    const struct argp_child children[] = {{&globals, 0, NULL, 0}, {0}};
    struct argp argp = {.options = make_options(cli),
                        .parser = parse_command,
                        .args_doc = cli->command->arguments.usage,
                        .doc = make_doc(cli),
                        .children = children};
    static char name[WORDS_SIZE + 8];
    (void)snprintf(name, sizeof(name), "muster %s", cli->command->words);
    cli_slips_refuse(cli->command,
                     (const struct argp_option *const[]){argp.options, cli_parse_global_options},
                     argv + first, argc - first);
    argv[first - 1] = name;
    error_t error = argp_parse(&argp, argc - first + 1, argv + first - 1, 0, NULL, cli);
    if (error != 0) {
        exit(CLI_EXIT_USAGE);
    }
}

void cli_parse(struct cli *cli, int argc, char **argv)
{
    argp_err_exit_status = CLI_EXIT_USAGE;
    read_arguments(cli, argc, argv, find_words(cli, argc, argv));
}
