/*
 * What the commands of `muster` share: the options of one call of the tool, the connection, how
 * errors become words and exit codes, and how a person is asked.
 *
 * A command is one row in the table of its cmd_*.c, with its options, help and example, and one
 * function there. Help, completions and man pages are made from the rows. The function returns the
 * exit code: 0 ok, 1 error, 2 usage, 3 refused or not found, 4 not reachable or no quorum, 5 not
 * authorised, 6 outcome unknown, 7 warnings, 78 bad configuration. Results go to stdout, everything
 * else to stderr.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLI_H
#define CLI_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <time.h>

#include "base/arena.h"
#include "base/secret.h"
#include "base/slice.h"
#include "client/connection.h"
#include "protocol/methods.h"
#include "protocol/protocol.h"

#define CLI_EXIT_ERROR 1
#define CLI_EXIT_USAGE 2
#define CLI_EXIT_REFUSED 3
#define CLI_EXIT_UNREACHABLE 4
#define CLI_EXIT_UNKNOWN 6
#define CLI_EXIT_WARNING 7    /* Of `muster doctor`. */
#define CLI_ARGUMENTS_MAX 101 /* `muster case add`: a case and its observables. */
#define CLI_WATCH_MS 2000

/* What happens when an option is given again. */
enum cli_repeat {
    CLI_REPEAT_REPLACES,
    CLI_REPEAT_ADDS,       /* To a list with commas. */
    CLI_REPEAT_ADDS_PAIRS, /* The same if both values are NAME=VALUE; otherwise it replaces. */
};

struct cli_option {
    const char *name;     /* "--title" */
    const char *argument; /* "TEXT"; NULL: a flag. */
    const char *help;
    enum cli_repeat repeat;
};

// clang-format off
#define CLI_FLAG(name, help)             {name, NULL, help, CLI_REPEAT_REPLACES}
#define CLI_OPTION(name, argument, help) {name, argument, help, CLI_REPEAT_REPLACES}
#define CLI_LIST(name, argument, help)   {name, argument, help, CLI_REPEAT_ADDS}
#define CLI_PAIRS(name, argument, help)  {name, argument, help, CLI_REPEAT_ADDS_PAIRS}
// clang-format on
#define CLI_OPTIONS(...) ((const struct cli_option[]){__VA_ARGS__, {0}})

/* Options that mean the same in many commands. */
#define CLI_OPTION_YES CLI_FLAG("--yes", "Do not ask for confirmation; required without a terminal")
#define CLI_OPTION_CHECK CLI_FLAG("--check", "Show what would happen; change nothing")
#define CLI_OPTION_WATCH CLI_FLAG("--watch", "Repeat every two seconds")
#define CLI_OPTION_SINCE                                                                           \
    CLI_OPTION("--since", "TIME",                                                                  \
               "Start at TIME: 2026-01-31 or \"2026-01-31 08:00\" (local time), "                  \
               "2026-01-31T08:00:00Z, or 2h for two hours ago")
#define CLI_OPTION_UNTIL CLI_OPTION("--until", "TIME", "Up to TIME, or to the end of a day")
#define CLI_OPTION_PASSWORD_FILE                                                                   \
    CLI_OPTION("--password-file", "FILE", "Read the password from FILE, or from stdin if it is -")

struct cli;

struct cli_command {
    const char *words; /* "cluster token create" */
    struct {
        const char *usage; /* "NAME", "[NAME]", "KEY VALUE"; NULL: none. */
        size_t min;
        size_t max;
    } arguments;
    const char *secret;  /* What a person might wrongly give as an argument: "a join token". */
    const char *summary; /* One sentence. */
    /* "muster ...", up to 74 columns. A further line is another example, or, if it begins with a blank,
     * the rest of this one. */
    const char *example;
    const struct cli_option *options; /* CLI_OPTIONS(...); NULL: only the global ones. */
    bool has_exact_verb;              /* Its verb's synonym would mislead (cli_aliases.h). */
    bool is_hidden; /* Plumbing or a double, which only `muster help all` and the reference list. */
    int (*run)(struct cli *cli);
};

/* All commands in the order of the help, from 0; NULL after the last. */
const struct cli_command *cli_command_at(size_t index);
const struct cli_command *cli_command_find(const char *words);

/* Likewise the options of one command. */
const struct cli_option *cli_option_at(const struct cli_command *command, size_t index);
const struct cli_option *cli_option_find(const struct cli_command *command, const char *name);

struct cli_value;

/* One call of the tool. */
struct cli {
    const struct cli_command *command;
    const char *arguments[CLI_ARGUMENTS_MAX];
    size_t argument_count;
    const struct cli_value *values; /* The options that were given; see cli_text(). */
    struct arena values_arena;      /* Their own, because long commands empty `arena` as they go. */

    struct connection_options connect;
    uint64_t timeout_ms; /* 0: not given. */
    bool json;
    bool csv;  /* For lists; the rest is as without. */
    bool wide; /* Tables with all columns. */
    bool stale;
    const char *comment;

    bool terminal; /* stdout is one. */
    bool colours;
    /* Of all answers so far, in `values_arena`: see cli_notes.h. */
    union list_of_rpc_note notes;
    bool lacks_archive;
    bool lacks_rows;               /* See cli_notes_more(). */
    struct connection *connection; /* NULL until the first call. */
    struct arena arena;            /* Lives as long as the call of the tool. */
};

/* ---- Calling ---- */

/* Connect if need be, call, and say what went wrong. The exit code. `result` may be NULL for
 * methods whose result is struct rpc_done: its sentence is printed. */
int cli_call(struct cli *cli, enum rpc_method method, const void *params, void *result);

/* The same without words: the failure is in `error`. */
MUST_USE struct status cli_try(struct cli *cli, enum rpc_method method, const void *params,
                               void *result, struct connection_error *error);

/* The same, and again while an election is under way. */
MUST_USE struct status cli_try_patiently(struct cli *cli, enum rpc_method method,
                                         const void *params, void *result,
                                         struct connection_error *error);

/* Say on stderr what failed and what helps; the exit code. */
int cli_explain(const struct cli *cli, const struct connection_error *error);

/* The same of a failure on our side. */
int cli_explain_status(const struct cli *cli, struct status status);

/* A mistake in the words of the command line; CLI_EXIT_USAGE. */
int cli_usage(const struct cli *cli, const char *format, ...) PRINTF_LIKE(2, 3);

/* ---- Arguments ---- */

/* An option is named as it is typed: "--title". tests/tidy/options.py finds a misspelt one. */

/* Its value; "" for a flag; NULL if it is not given, or the command has no such option. */
const char *cli_text(const struct cli *cli, const char *option);

/* As if it was given so; with NULL, as if it was not. Both texts are borrowed. */
void cli_set(struct cli *cli, const char *option, const char *text);

bool cli_has(const struct cli *cli, const char *option);
struct slice cli_value(const struct cli *cli, const char *option); /* Empty if not given. */
struct slice cli_argument(const struct cli *cli, size_t index);    /* Empty if not given. */

/* A number of an option; `otherwise` if not given. False, after saying so, if it is none. */
bool cli_number(const struct cli *cli, const char *option, uint64_t otherwise, uint64_t *out);

/* The number of an "alert", a "case" or a "records gap". False, after saying so, if it is none. */
bool cli_listed_number(const struct cli *cli, const char *text, const char *what, uint64_t *out);

/* A span of an option, "90", "90s", "15m", "2h", "7d", in seconds. As above. */
bool cli_span_s(const struct cli *cli, const char *option, uint64_t otherwise, uint64_t *out);

/* A time of an option: RFC 3339, a day or a time of day in local time, or a span before now. The end of a day for
 * --until. As above. */
bool cli_time_ms(const struct cli *cli, const char *option, uint64_t *out);

/* The first second of the local day that lies `days_later` after the date. */
time_t cli_day_start_s(const struct tm *date, int days_later);

/* ---- Asking a person ---- */

/*
 * "What will happen. Really? [yes/no]", answered by a person on a terminal or by --yes. True to go
 * on; otherwise `*exit_code` is set and the reason said.
 */
bool cli_confirm(const struct cli *cli, int *exit_code, const char *format, ...) PRINTF_LIKE(3, 4);

/*
 * A secret: from the file that the option names ("-": stdin), otherwise asked for on the terminal
 * without echo. Space around it is taken off. False after saying why, with `*exit_code` set.
 */
bool cli_secret(const struct cli *cli, const char *file_option, const char *prompt,
                struct secret *out, int *exit_code);

#endif
