/*
 * Lists of commands that fit a terminal.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli_help.h"

#include <stdbool.h>
#include <string.h>

#include "base/array.h"
#include "cli.h"

#define LINE_WIDTH 79
#define SUMMARY_INDENT 8
#define TASK_INDENT 16
#define FAR 3U /* So many letters off is another word. */

enum task { CONNECT, INVESTIGATE, CONFIGURE, GIVE_ACCESS, KEEP_RUNNING, REPAIR, TASK_COUNT };

static const struct {
    const char *label;
    const char *heading;
} tasks[TASK_COUNT] = {
    [CONNECT] = {"Connect", "Form a cluster, and connect it to Cisco XDR"},
    [INVESTIGATE] = {"Investigate", "Investigate"},
    [CONFIGURE] = {"Configure", "Configure"},
    [GIVE_ACCESS] = {"Give access", "Give access"},
    [KEEP_RUNNING] = {"Keep running", "Keep running"},
    [REPAIR] = {"Repair", "Repair"},
};

/* The first words of the commands. system.status_text fails if one has no row. */
static const struct group {
    enum task task;
    const char *word;
    /* NULL: that of its first command. */
    const char *summary;
} groups[] = {
    {CONNECT, "setup", NULL},
    {CONNECT, "cluster", "Form, join, leave and recover a cluster; members and keys"},
    {CONNECT, "registration", "The cluster's one registration with Cisco XDR"},
    {CONNECT, "credentials", "API clients for Cisco XDR, shared by all nodes"},
    {CONNECT, "export", "The leader's export of records, and dead letters"},
    {CONNECT, "status", "Leader, members, registration, export and problems"},
    {CONNECT, "describe", NULL},
    {CONNECT, "cloud", "Try each call to Cisco XDR with test data"},
    {CONNECT, "cloudserviceconfig", "The registration, in the words of the appliances"},
    {INVESTIGATE, "try", NULL},
    {INVESTIGATE, "triage", NULL},
    {INVESTIGATE, "records", "Search messages and web requests"},
    {INVESTIGATE, "report", "Mail volume, top senders and web requests"},
    {INVESTIGATE, "case", "Cases: groups of related observables"},
    {INVESTIGATE, "pivot", "Verdicts on an observable, and response actions"},
    {INVESTIGATE, "delivery", "For the help desk: find mail, and ask for its release"},
    {INVESTIGATE, "alert", NULL},
    {INVESTIGATE, "watch", NULL},
    {INVESTIGATE, "mailbox", "Collect the mail that people report as phishing"},
    {INVESTIGATE, "quarantine", "Search, release and delete mail that the gateways hold"},
    {INVESTIGATE, "removal", "Follow and undo the removal of delivered mail from mailboxes"},
    {INVESTIGATE, "blocklist", "Block and unblock senders and URLs on the gateways"},
    {CONFIGURE, "appliance", "The appliances whose logs arrive, and muster's logins to them"},
    {CONFIGURE, "domain", "Your own domains, which nobody should block by mistake"},
    {CONFIGURE, "m365", "Connect Microsoft 365, to remove mail from mailboxes"},
    {CONFIGURE, "retention", "How long records are kept"},
    {CONFIGURE, "archive", "Keep records for longer, in OpenSearch"},
    {CONFIGURE, "completion", NULL},
    {GIVE_ACCESS, "user", "Users and their roles"},
    {GIVE_ACCESS, "directory", "Signing in with LDAP or Active Directory"},
    {GIVE_ACCESS, "sso", "Single sign-on through a reverse proxy"},
    {GIVE_ACCESS, "api", "Tokens for the HTTP API and for monitoring"},
    {GIVE_ACCESS, "audit", "The audit log: who changed what"},
    {GIVE_ACCESS, "access", "The access log: who looked at what"},
    {KEEP_RUNNING, "doctor", "Check this node, its cluster and its path to Cisco XDR"},
    {KEEP_RUNNING, "backup", "Back up the cluster; verify, copy and restore backups"},
    {KEEP_RUNNING, "notify", "Report problems by mail, syslog or a command"},
    {KEEP_RUNNING, "version", NULL},
    {REPAIR, "node", "This node: its disk, and records from before it joined"},
    {REPAIR, "digest", NULL},
};

#define GROUP_COUNT COUNT(groups)

bool cli_help_group_at(size_t index, struct cli_help_group *out)
{
    if (index >= GROUP_COUNT) {
        return false;
    }
    const struct group *group = &groups[index];
    *out = (struct cli_help_group){tasks[group->task].heading, group->word, group->summary};
    return true;
}

static size_t word_size(const char *words)
{
    return strcspn(words, " ");
}

/* The first command that help shows and that begins with the first of these words; NULL if there is none. */
static const struct cli_command *find_first(const char *words)
{
    for (size_t i = 0; cli_command_at(i) != NULL; i++) {
        const char *other = cli_command_at(i)->words;
        if (!cli_command_at(i)->is_hidden && word_size(other) == word_size(words) &&
            strncmp(other, words, word_size(words)) == 0) {
            return cli_command_at(i);
        }
    }
    return NULL;
}

/* Broken between words. The line has `column` columns already, and the text stands after `indent`. */
static void print_summary(FILE *out, size_t column, size_t indent, const char *text)
{
    for (const char *at = text; *at != '\0';) {
        const size_t size = strcspn(at, " ");
        if (column + 1 + size > LINE_WIDTH) {
            (void)fprintf(out, "\n");
            column = 0;
        }
        const size_t blanks = column < indent ? indent - column : 1;
        (void)fprintf(out, "%*s%.*s", (int)blanks, "", (int)size, at);
        column += blanks + size;
        at += size + strspn(at + size, " ");
    }
    (void)fprintf(out, "\n");
}

static void print_task(FILE *out, enum task task)
{
    struct buffer words = {0};
    for (const struct group *group = groups; group < groups + GROUP_COUNT; group++) {
        if (group->task == task && find_first(group->word) != NULL) {
            buffer_print(&words, "%s ", group->word);
        }
    }
    buffer_append(&words, "", 1);
    (void)fprintf(out, "  %s", tasks[task].label);
    print_summary(out, strlen("  ") + strlen(tasks[task].label), TASK_INDENT,
                  buffer_slice(&words).data);
    buffer_release(&words);
}

void cli_help_overview(FILE *out)
{
    (void)fputs("  muster status                              Is everything working?\n"
                "  muster records search from:kim to:ann      What became of an email?\n"
                "  muster report flow --since 7d              How much mail, and how much spam?\n"
                "  muster alert list                          What needs attention?\n"
                "  muster triage reported.eml                 Who else got this phishing email?\n"
                "  muster records import logs.zip             Read older logs\n\n"
                "All commands begin with one of these words:\n",
                out);
    for (enum task task = 0; task < TASK_COUNT; task++) {
        print_task(out, task);
    }
    (void)fputs("\nMore: muster help cluster, muster help all, or muster triage --help\n"
                "For the manual, choose Help in the web interface.\n",
                out);
}

void cli_help_list(FILE *out, const char *words)
{
    size_t size = strlen(words);
    const bool lists_hidden = find_first(words) == NULL;
    for (size_t i = 0; cli_command_at(i) != NULL; i++) {
        const struct cli_command *command = cli_command_at(i);
        if (strncmp(command->words, words, size) == 0 && (lists_hidden || !command->is_hidden)) {
            (void)fprintf(out, "  muster %s%s%s\n", command->words,
                          command->arguments.usage != NULL ? " " : "",
                          command->arguments.usage != NULL ? command->arguments.usage : "");
            print_summary(out, 0, SUMMARY_INDENT, command->summary);
        }
    }
}

size_t cli_help_distance(const char *left, struct slice word)
{
    const char *right = word.data;
    const size_t right_size = word.size;
    if (right_size >= CLI_HELP_WORD_SIZE) {
        return SIZE_MAX;
    }
    size_t row[CLI_HELP_WORD_SIZE + 1];
    for (size_t j = 0; j <= right_size; j++) {
        row[j] = j;
    }
    for (size_t i = 1; left[i - 1] != '\0'; i++) {
        size_t corner = row[0];
        row[0] = i;
        for (size_t j = 1; j <= right_size; j++) {
            size_t changed = corner + (left[i - 1] != right[j - 1]);
            corner = row[j];
            size_t added = (row[j] < row[j - 1] ? row[j] : row[j - 1]) + 1;
            row[j] = changed < added ? changed : added;
        }
    }
    return row[right_size];
}

/* Words that people try first, and the commands that they mean. */
static const char *const meanings[][2] = {
    {"block", "blocklist add"},
    {"unblock", "blocklist remove"},
};

static void guess_by_spelling(const char *words, const char *typed, char out[CLI_HELP_WORD_SIZE])
{
    size_t size = strlen(words);
    size_t nearest = FAR;
    out[0] = '\0';
    for (size_t i = 0; cli_command_at(i) != NULL && strlen(typed) < CLI_HELP_WORD_SIZE; i++) {
        const char *next = cli_command_at(i)->words;
        if (size > 0 && (strncmp(next, words, size) != 0 || next[size] != ' ')) {
            continue;
        }
        next += size > 0 ? size + 1 : 0;
        size_t next_size = word_size(next);
        size_t off = cli_help_distance(typed, (struct slice){next, next_size});
        if (off < nearest) {
            nearest = off;
            (void)snprintf(out, CLI_HELP_WORD_SIZE, "%.*s", (int)next_size, next);
        }
        const char *last = strrchr(next, ' ');
        if (nearest > 1 && last != NULL && strcmp(last + 1, typed) == 0) { /* `muster join` */
            nearest = 1;
            (void)snprintf(out, CLI_HELP_WORD_SIZE, "%s", next);
        }
    }
}

void cli_help_guess(const char *words, const char *typed, char out[CLI_HELP_WORD_SIZE])
{
    for (size_t i = 0; words[0] == '\0' && i < COUNT(meanings); i++) {
        if (strcmp(typed, meanings[i][0]) == 0) {
            (void)snprintf(out, CLI_HELP_WORD_SIZE, "%s", meanings[i][1]);
            return;
        }
    }
    guess_by_spelling(words, typed, out);
}
