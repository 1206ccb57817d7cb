/*
 * What the commands of `muster` share: the options of one call of the tool, the connection, how
 * errors become words and exit codes, and how a person is asked.
 *
 * A command is one row in the table of its cmd_*.c and one function there that returns the exit
 * code: 0 ok, 1 error, 2 usage, 3 refused by the state, 4 not reachable or no quorum, 5 not
 * authorised, 6 outcome unknown, 7 warnings, 78 bad configuration. Results go to stdout, everything else to
 * stderr.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLI_H
#define CLI_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/secret.h"
#include "base/slice.h"
#include "client/connection.h"
#include "protocol/protocol.h"

#define CLI_EXIT_ERROR 1
#define CLI_EXIT_USAGE 2
#define CLI_EXIT_REFUSED 3
#define CLI_EXIT_UNREACHABLE 4
#define CLI_EXIT_UNKNOWN 6
#define CLI_EXIT_WARNING 7    /* Of `muster doctor`. */
#define CLI_WORDS_MAX 3       /* Of a command: "cluster token create". */
#define CLI_ARGUMENTS_MAX 101 /* `muster case add`: a case and its observables. */
#define CLI_WATCH_MS 2000

/* Options of single commands; each command's row names those it takes. */
enum cli_option {
    CLI_CHECK,
    CLI_FORCE,
    CLI_FORCE_UNTESTED,
    CLI_TOKEN_FILE,
    CLI_PASSWORD_FILE,
    CLI_FOR,
    CLI_TTL,
    CLI_REGION,
    CLI_CLIENT_ID,
    CLI_REPLACE,
    CLI_WAIT,
    CLI_NO_WAIT,
    CLI_MODE,
    CLI_MACHINE,
    CLI_THROUGH,
    CLI_URL,
    CLI_SINCE,
    CLI_UNTIL,
    CLI_BEFORE,
    CLI_AFTER,
    CLI_LIMIT,
    CLI_FROM,
    CLI_POSITION_FILE,
    CLI_REASON,
    CLI_ONLY,
    CLI_DAYS,
    CLI_DIRECTORY,
    CLI_DEEP,
    CLI_WATCH,
    CLI_MAIL,
    CLI_RUN,
    CLI_SYSLOG,
    CLI_DELAY,
    CLI_ALONE,
    CLI_STATE_FILE,
    CLI_WEBHOOK_FILE,
    CLI_ALERTS_DONE,
    CLI_CASE,
    CLI_WATCH_INDICATORS,
    CLI_KEEP,
    CLI_KEEP_IN,
    CLI_LOG_SERIAL,
    CLI_TIMEZONE,
    CLI_FORCE_TIMEZONE,
    CLI_YEAR,
    CLI_YES,
    CLI_DRY_RUN,
    CLI_RECOVERY_KEY_FILE,
    CLI_CONFIG,
    CLI_EXIT_CODE,
    CLI_SETUP_JOIN,
    CLI_SETUP_CLUSTER,
    CLI_SETUP_HOST,
    CLI_SETUP_SERIAL,
    CLI_SETUP_SYSLOG,
    CLI_SETUP_GATEWAY,
    CLI_SETUP_PAGE,
    CLI_SETUP_CERTIFICATE,
    CLI_SETUP_KEY,
    CLI_SETUP_ADMIN,
    CLI_SETUP_KEEP_MAIL,
    CLI_SETUP_KEEP_WEB,
    CLI_SETUP_NOTIFY,
    CLI_SETUP_RECOVERY_KEY,
    CLI_ACTOR,
    CLI_METHOD,
    CLI_KEEP_RECORDS,
    CLI_FORGET,
    CLI_HAND_OVER,
    CLI_SERIAL,
    CLI_AGAIN,
    CLI_CLOUD,
    CLI_TITLE,
    CLI_DESCRIPTION,
    CLI_TLP,
    CLI_TYPE,
    CLI_REMOVE,
    CLI_CSV,
    CLI_IN_CLOUD,
    CLI_ALL,
    CLI_BY,
    CLI_USE,
    CLI_IGNORE,
    CLI_CONTAIN,
    CLI_LEAVE,
    CLI_ARCHIVE_URL,
    CLI_ARCHIVE_USER,
    CLI_ARCHIVE_CA,
    CLI_ENTRY_HOST,
    CLI_ENTRY_SERIAL,
    CLI_ENTRY_USER,
    CLI_ENTRY_MACHINE,
    CLI_HOST_KEY,
    CLI_SHA1,
    CLI_NEW_KEY,
    CLI_ENTRY_CLUSTER,
    CLI_REST_URL,
    CLI_REST_USER,
    CLI_REST_CERTIFICATE,
    CLI_REST_CA,
    CLI_REST,
    CLI_TRANSCRIPT,
    CLI_UNCHECKED,
    CLI_DIRECTORY_URL,
    CLI_DIRECTORY_CA,
    CLI_DIRECTORY_USER,
    CLI_DIRECTORY_BASE,
    CLI_DIRECTORY_ATTRIBUTE,
    CLI_DIRECTORY_FILTER,
    CLI_ACTIVE_DIRECTORY,
    CLI_ADMINS,
    CLI_OPERATORS,
    CLI_VIEWERS,
    CLI_HELPDESK,
    CLI_RECHECK,
    CLI_ACCESS_ACTOR,
    CLI_ACCESS_ACTION,
    CLI_HELD_SENDER,
    CLI_HELD_RECIPIENT,
    CLI_HELD_GENERATION,
    CLI_HELD,
    CLI_GUESSED,
    CLI_BLOCK,
    CLI_FROM_HEADER,
    CLI_OPTION_COUNT,
};

__extension__ typedef unsigned __int128 cli_option_set;
#define CLI_TAKES(option) ((cli_option_set)1 << (option))
_Static_assert(CLI_OPTION_COUNT <= 128, "each option is a bit of cli_command.options");

struct cli;

struct cli_command {
    const char *words;     /* "cluster token create" */
    const char *arguments; /* "NAME", "[NAME]", "KEY VALUE"; NULL: none. */
    size_t arguments_min;
    size_t arguments_max;
    cli_option_set options; /* CLI_TAKES(...) | ... */
    const char *secret;     /* What a person might wrongly give as an argument: "a join token". */
    const char *summary;    /* One sentence. */
    int (*run)(struct cli *cli);
};

/* All commands in the order of the help, from 0; NULL after the last. */
const struct cli_command *cli_command_at(size_t index);

struct cli_option_row {
    const char *name;
    const char *argument; /* NULL: a flag. */
    const char *summary;
};
extern const struct cli_option_row cli_options[CLI_OPTION_COUNT];

/* One call of the tool. */
struct cli {
    const struct cli_command *command;
    const char *arguments[CLI_ARGUMENTS_MAX];
    size_t argument_count;
    const char *values[CLI_OPTION_COUNT]; /* NULL: not given; a flag that is given: "". */

    struct connection_options connect;
    uint64_t timeout_ms; /* 0: not given. */
    bool json;
    bool csv;  /* For lists; the rest is as without. */
    bool wide; /* Tables with all columns. */
    bool stale;
    const char *comment;

    bool terminal; /* stdout is one. */
    bool colours;
    /* Of all answers so far; `missing.reason` is not kept. */
    struct rpc_freshness freshness;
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

/* At the end of a command: say which period its answers lacked, if any. The exit code. */
int cli_explain_missing(const struct cli *cli, int exit_code);

/* Say on stderr what failed and what helps; the exit code. */
int cli_explain(const struct cli *cli, const struct connection_error *error);

/* The same of a failure on our side. */
int cli_explain_status(const struct cli *cli, struct status status);

/* A mistake in the words of the command line; CLI_EXIT_USAGE. */
int cli_usage(const struct cli *cli, const char *format, ...) PRINTF_LIKE(2, 3);

/* ---- Arguments ---- */

bool cli_has(const struct cli *cli, enum cli_option option);
struct slice cli_value(const struct cli *cli, enum cli_option option); /* Empty if not given. */
struct slice cli_argument(const struct cli *cli, size_t index);        /* Empty if not given. */

/* A number of an option; `otherwise` if not given. False, after saying so, if it is none. */
bool cli_number(const struct cli *cli, enum cli_option option, uint64_t otherwise, uint64_t *out);

/* The number of an "alert" or a "case". False, after saying so, if it is none. */
bool cli_listed_number(const struct cli *cli, const char *text, const char *what, uint64_t *out);

/* A span of an option, "90", "90s", "15m", "2h", "7d", in seconds. As above. */
bool cli_span_s(const struct cli *cli, enum cli_option option, uint64_t otherwise, uint64_t *out);

/* A time of an option: RFC 3339, a day or a time of day in local time, or a span before now. The end of a day for
 * CLI_UNTIL. As above. */
bool cli_time_ms(const struct cli *cli, enum cli_option option, uint64_t *out);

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
bool cli_secret(const struct cli *cli, enum cli_option file_option, const char *prompt,
                struct secret *out, int *exit_code);

#endif
