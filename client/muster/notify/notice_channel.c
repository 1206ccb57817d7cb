/*
 * Writing notices, and handing them to syslog, sendmail, a relay, a command or a webhook.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "notice_channel.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <syslog.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "notice_smtp.h"
#include "notice_webhook.h"
#include "notices.h"
#include "protocol/json_write.h"

#define PROGRAM_PATIENCE_MS 60000U
#define PROGRAM_LOOK_MS 10U
#define SUBJECT_SIZE 400
#define SUBJECT_LETTERS_MAX 120U
#define SUBJECT_WHAT_SIZE_MAX 240U
/* Bytes of an encoded word, so that its line has at most 76 (RFC 2047). */
#define ENCODED_WORD_SIZE_MAX 18U

/* Teams takes a message of about 28 KB, and may count two bytes for a letter. */
#define CARD_SIZE_MAX 10000U
#define CARD_LINE_SIZE_MAX 2000U

/* Every mail server has this program (LSB), in a folder that is not in the PATH of ordinary users. */
#define SENDMAIL "PATH=\"$PATH:/usr/sbin\"; exec sendmail -i -t"

/* ---- Words ---- */

static int priority_of(const struct notice *notice)
{
    return notice->gone_ms != 0 ? LOG_NOTICE : notice->problem.severe ? LOG_ERR : LOG_WARNING;
}

static const char *level_of(const struct notice *notice)
{
    return notice->gone_ms != 0 ? "RESOLVED" : notice->problem.severe ? "FAILURE" : "WARNING";
}

static const struct notice *worst_of(const struct codec_list *notices)
{
    const struct notice *items = notices->items;
    const struct notice *worst = &items[0];
    for (size_t i = 1; i < notices->count; i++) {
        worst = priority_of(&items[i]) < priority_of(worst) ? &items[i] : worst;
    }
    return worst;
}

static struct slice cut_for_subject(struct slice text)
{
    const unsigned char *bytes = text.data;
    size_t size = 0;
    for (size_t letters = 0; size < text.size; size++) {
        letters += (bytes[size] & 0xC0U) != 0x80U;
        if (letters > SUBJECT_LETTERS_MAX) {
            break;
        }
    }
    return slice_cut(text, size < SUBJECT_WHAT_SIZE_MAX ? size : SUBJECT_WHAT_SIZE_MAX);
}

/* In UTF-8. */
static void make_subject(struct cli *cli, struct slice node, const struct codec_list *notices,
                         char out[SUBJECT_SIZE])
{
    char more[40] = "";
    const struct notice *worst = worst_of(notices);
    const struct slice name = slice_cut(slice_of(output_safe(&cli->arena, node)), 64);
    const struct slice what =
        cut_for_subject(slice_of(output_safe(&cli->arena, worst->problem.what)));
    if (notices->count > 1) {
        (void)snprintf(more, sizeof more, " (and %zu more)", notices->count - 1);
    }
    (void)snprintf(out, SUBJECT_SIZE, "[muster %.*s] %s: %.*s%s", SLICE_ARG(name), level_of(worst),
                   SLICE_ARG(what), more);
}

/* As it is if a header can hold it so, and no reader would decode it; else in encoded words (RFC 2047). */
static void write_subject(const char *subject, FILE *out)
{
    bool is_plain = strstr(subject, "=?") == NULL;
    for (const char *at = subject; *at != '\0'; at++) {
        is_plain = is_plain && (unsigned char)*at <= '~';
    }
    (void)fprintf(out, "Subject:%s%s", is_plain ? " " : "", is_plain ? subject : "");
    for (const char *at = subject; !is_plain && *at != '\0';) {
        const size_t size = slice_cut(slice_of(at), ENCODED_WORD_SIZE_MAX).size;
        const char *end = at + (size > 0 ? size : 1);
        (void)fprintf(out, "%s =?UTF-8?Q?", at == subject ? "" : "\n");
        for (; at < end; at++) {
            (void)fprintf(out, "=%02X", (unsigned char)*at);
        }
        (void)fprintf(out, "?=");
    }
    (void)fprintf(out, "\n");
}

static void write_headers(const struct cli *cli, const char *subject, FILE *out)
{
    (void)fprintf(out, "To: %s\n", cli_text(cli, "--mail"));
    write_subject(subject, out);
    (void)fprintf(out, "Auto-Submitted: auto-generated\nMIME-Version: 1.0\n"
                       "Content-Type: text/plain; charset=UTF-8\n");
}

static struct status write_body(struct cli *cli, const struct codec_list *notices, FILE *out)
{
    const struct notice *items = notices->items;
    for (size_t i = 0; i < notices->count; i++) {
        const struct notice *notice = &items[i];
        char room[OUTPUT_TEXT_SIZE];
        (void)fprintf(out, "%s: %s\n  %s %s", level_of(notice),
                      output_safe(&cli->arena, notice->problem.what),
                      notice->gone_ms != 0 ? "from" : "since", output_time(notice->since_ms, room));
        if (notice->gone_ms != 0) {
            (void)fprintf(out, " to %s", output_time(notice->gone_ms, room));
        } else if (notice->problem.remedy.size > 0) {
            (void)fprintf(out, "\n  %s", output_safe(&cli->arena, notice->problem.remedy));
        }
        (void)fprintf(out, "\n\n");
    }
    return fflush(out) == 0 ? OK : fail_errno(errno, "write the notice");
}

static void write_syslog(struct cli *cli, const struct codec_list *notices)
{
    const struct notice *items = notices->items;
    openlog("muster", 0, LOG_DAEMON);
    for (size_t i = 0; i < notices->count; i++) {
        const struct rpc_problem *problem = &items[i].problem;
        bool helps = items[i].gone_ms == 0 && problem->remedy.size > 0;
        syslog(priority_of(&items[i]), "%s: %s%s%s", level_of(&items[i]),
               output_safe(&cli->arena, problem->what), helps ? ". " : "",
               helps ? output_safe(&cli->arena, problem->remedy) : "");
    }
    closelog();
}

static uint64_t patience_ms_of(const struct cli *cli)
{
    return cli->timeout_ms != 0 ? cli->timeout_ms : PROGRAM_PATIENCE_MS;
}

/* ---- Programs ---- */

static void kill_group(pid_t pid)
{
    if (kill(-pid, SIGKILL) == 0) { /* A set-user-id sendmail may be out of our reach. */
        (void)waitpid(pid, NULL, 0);
    }
}

/* In a process group of its own, so that a pipeline that hangs can be killed as a whole. */
static struct status run(const char *command, int input, uint64_t patience_ms)
{
    pid_t pid = fork();
    if (pid < 0) {
        return fail_errno(errno, "start it");
    }
    (void)setpgid(pid, pid); /* By both, for either may run first. */
    if (pid == 0) {
        (void)signal(SIGPIPE, SIG_DFL);
        (void)dup2(input, STDIN_FILENO);
        (void)execl("/bin/sh", "sh", "-c", command, (char *)NULL);
        _exit(127);
    }
    int how = 0;
    uint64_t deadline_ms = clock_monotonic_ms() + patience_ms;
    while (waitpid(pid, &how, WNOHANG) == 0) {
        if (clock_monotonic_ms() > deadline_ms) {
            kill_group(pid);
            return fail(STATUS_IO, "it did not finish within %llu s",
                        (unsigned long long)patience_ms / 1000);
        }
        cmd_pause(PROGRAM_LOOK_MS);
    }
    if (!WIFEXITED(how)) {
        return fail(STATUS_IO, "it was ended by signal %d", WTERMSIG(how));
    }
    return WEXITSTATUS(how) == 0 ? OK
                                 : fail(STATUS_IO, "it ended with exit code %d", WEXITSTATUS(how));
}

/* The input is a file in memory: it needs no free disk, and a program that does not read it blocks nobody. */
static struct status send_by_program(struct cli *cli, bool mail, struct slice node,
                                     const struct codec_list *notices)
{
    char subject[SUBJECT_SIZE];
    make_subject(cli, node, notices, subject);
    if (setenv("MUSTER_SUBJECT", subject, 1) != 0 ||
        setenv("MUSTER_LEVEL", level_of(worst_of(notices)), 1) != 0) {
        return fail_errno(errno, "prepare the notice");
    }
    int fd = memfd_create("notice", MFD_CLOEXEC);
    FILE *input = fd < 0 ? NULL : fdopen(fd, "w");
    if (input == NULL) {
        struct status status = fail_errno(errno, "prepare the notice");
        if (fd >= 0) {
            (void)close(fd);
        }
        return status;
    }
    if (mail) {
        if (cli_value(cli, "--mail-from").size > 0) {
            (void)fprintf(input, "From: %s\n", cli_text(cli, "--mail-from"));
        }
        write_headers(cli, subject, input);
        (void)fprintf(input, "Content-Transfer-Encoding: 8bit\n\n");
    }
    struct status status = write_body(cli, notices, input);
    if (!failed(status)) {
        (void)lseek(fd, 0, SEEK_SET);
        status = run(mail ? SENDMAIL : cli_text(cli, "--run"), fd, patience_ms_of(cli));
    }
    (void)fclose(input);
    return failed(status)
               ? wrap(status, "send a notice through %s", mail ? "sendmail" : "the command")
               : OK;
}

/* Where SENDMAIL looks for it. */
static bool has_sendmail(void)
{
    char path[PATH_MAX];
    for (const char *at = getenv("PATH"); at != NULL && *at != '\0';) {
        const int size = (int)strcspn(at, ":");
        if (snprintf(path, sizeof path, "%.*s/sendmail", size, at) < PATH_MAX &&
            access(path, X_OK) == 0) {
            return true;
        }
        at += size + (at[size] == ':');
    }
    return access("/usr/sbin/sendmail", X_OK) == 0;
}

/* ---- The relay ---- */

static struct status send_by_relay(struct cli *cli, struct slice node,
                                   const struct codec_list *notices)
{
    char subject[SUBJECT_SIZE];
    char *text = NULL;
    size_t size = 0;
    FILE *stream = open_memstream(&text, &size);
    if (stream == NULL) {
        return fail_errno(errno, "prepare the notice");
    }
    make_subject(cli, node, notices, subject);
    write_headers(cli, subject, stream);
    (void)fflush(stream);
    const size_t headers_size = size;
    struct status status = write_body(cli, notices, stream);
    if (!failed(status)) {
        status = notice_smtp_send(&(struct notice_smtp){
            .relay = cli_value(cli, "--smtp"),
            .login_path = cli_text(cli, "--smtp-login-file"),
            .from = cli_value(cli, "--mail-from"),
            .to = cli_value(cli, "--mail"),
            .headers = {text, headers_size},
            .body = {text + headers_size, size - headers_size},
            .patience_ms = patience_ms_of(cli),
        });
    }
    (void)fclose(stream);
    free(text);
    return failed(status) ? wrap(status, "send a notice through %.80s", cli_text(cli, "--smtp"))
                          : OK;
}

/* ---- Webhooks ---- */

/* In the arena. Its `data` is NULL after a failure. */
static struct slice make_chat_text(struct cli *cli, const struct codec_list *notices)
{
    char *body = NULL;
    size_t size = 0;
    struct slice text = {0};
    FILE *stream = open_memstream(&body, &size);
    if (stream != NULL && !failed(write_body(cli, notices, stream))) {
        /* Without the blank line at its end. */
        text = arena_try_copy(&cli->arena, (struct slice){body, size > 2 ? size - 2 : 0});
    }
    if (stream != NULL) {
        (void)fclose(stream);
    }
    free(body);
    return text;
}

/* Chat services read markup in it, so a sender's subject could otherwise mention everybody or hide a link. */
static void put_chat_text(struct slice plain, struct json_writer *json)
{
    const char *body = plain.data;
    struct buffer text = {0};
    bool done = true;
    for (size_t at = 0; done && at < plain.size; at++) {
        const char *entity = strchr("&<>", body[at]);
        static const char *const entities[] = {['&'] = "&amp;", ['<'] = "&lt;", ['>'] = "&gt;"};
        done = entity != NULL && *entity != '\0'
                   ? buffer_try_print(&text, "%s", entities[(unsigned char)*entity])
                   : buffer_try_append(&text, &body[at], 1);
    }
    json_member(json, "text", buffer_slice(&text));
    json->failed |= !done;
    buffer_release(&text);
}

/* Unlike a TextBlock, a TextRun is not read as Markdown. */
static void put_card_line(struct slice line, struct json_writer *json)
{
    json_open(json, '{');
    json_member(json, "type", slice_of("RichTextBlock"));
    json_key(json, "inlines");
    json_open(json, '[');
    json_open(json, '{');
    json_member(json, "type", slice_of("TextRun"));
    json_member(json, "text", line);
    json_close(json, '}');
    json_close(json, ']');
    json_close(json, '}');
}

static void put_card_lines(struct slice text, struct json_writer *json)
{
    const size_t size_max = json->out->size + CARD_SIZE_MAX;
    const char *at = text.data;
    const char *end = at + text.size;
    while (at < end && json->out->size < size_max) {
        const char *line_end = memchr(at, '\n', (size_t)(end - at));
        const struct slice line = {at, (size_t)((line_end != NULL ? line_end : end) - at)};
        if (line.size > 0) {
            put_card_line(slice_cut(line, CARD_LINE_SIZE_MAX), json);
        }
        at = line_end != NULL ? line_end + 1 : end;
    }
    if (at < end) {
        put_card_line(slice_of("... and more: see `muster status` and `muster alert list`."), json);
    }
}

/* The workflows that Teams offers post only an Adaptive Card, and answer 202 without one, too. */
static void put_card(struct slice text, struct json_writer *json)
{
    json_member(json, "type", slice_of("message"));
    json_key(json, "attachments");
    json_open(json, '[');
    json_open(json, '{');
    json_member(json, "contentType", slice_of("application/vnd.microsoft.card.adaptive"));
    json_key(json, "content");
    json_open(json, '{');
    json_member(json, "type", slice_of("AdaptiveCard"));
    json_member(json, "version", slice_of("1.2"));
    json_key(json, "body");
    json_open(json, '[');
    put_card_lines(text, json);
    json_close(json, ']');
    json_close(json, '}');
    json_close(json, '}');
    json_close(json, ']');
}

static void put_notice(struct cli *cli, const struct notice *notice, struct json_writer *json)
{
    char time[CLOCK_TEXT_SIZE];
    const struct rpc_problem *problem = &notice->problem;
    json_open(json, '{');
    json_member(json, "level", slice_of(level_of(notice)));
    json_member(json, "topic", slice_of(output_safe(&cli->arena, problem->topic)));
    json_member(json, "what", slice_of(output_safe(&cli->arena, problem->what)));
    json_member(json, "remedy", slice_of(output_safe(&cli->arena, problem->remedy)));
    json_member(json, "since", slice_of(clock_format(notice->since_ms, time)));
    if (notice->gone_ms != 0) {
        json_member(json, "until", slice_of(clock_format(notice->gone_ms, time)));
    }
    json_close(json, '}');
}

/* False when memory runs out. */
static bool write_json(struct cli *cli, struct slice node, const struct codec_list *notices,
                       bool has_card, struct buffer *out)
{
    char subject[SUBJECT_SIZE];
    struct json_writer json = {.out = out};
    const struct slice text = make_chat_text(cli, notices);
    if (text.data == NULL) {
        return false;
    }
    make_subject(cli, node, notices, subject);
    json_open(&json, '{');
    put_chat_text(text, &json);
    json_member(&json, "subject", slice_of(subject));
    json_member(&json, "level", slice_of(level_of(worst_of(notices))));
    json_member(&json, "node", slice_of(output_safe(&cli->arena, node)));
    json_key(&json, "notices");
    json_open(&json, '[');
    for (size_t i = 0; i < notices->count; i++) {
        put_notice(cli, (const struct notice *)notices->items + i, &json);
    }
    json_close(&json, ']');
    if (has_card) {
        put_card(text, &json);
    }
    json_close(&json, '}');
    return !json.failed;
}

static struct status send_by_webhook(struct cli *cli, struct slice node,
                                     const struct codec_list *notices)
{
    struct buffer plain = {0};
    struct buffer with_card = {0};
    struct status status = fail(STATUS_NO_MEMORY, "write it");
    if (write_json(cli, node, notices, false, &plain) &&
        write_json(cli, node, notices, true, &with_card)) {
        status = notice_webhook_post(cli_text(cli, "--webhook-file"), buffer_slice(&plain),
                                     buffer_slice(&with_card), patience_ms_of(cli));
    }
    buffer_release(&plain);
    buffer_release(&with_card);
    return failed(status) ? wrap(status, "send a notice to the webhook") : OK;
}

/* ---- Channels ---- */

static bool is_header_value(struct slice text)
{
    bool good = text.size <= NOTICE_ADDRESSES_SIZE_MAX;
    for (size_t at = 0; at < text.size && good; at++) {
        unsigned code;
        good = slice_control_at(text, at, &code) == 0;
    }
    return good;
}

/* NULL if the options are usable. No value is quoted, for it may hold a secret by mistake. */
static const char *find_misuse(const struct cli *cli)
{
    const struct slice to = cli_value(cli, "--mail");
    const struct slice from = cli_value(cli, "--mail-from");
    const struct slice relay = cli_value(cli, "--smtp");
    _Static_assert(NOTICE_ADDRESSES_SIZE_MAX == 900, "the sentence names it");
    if (!is_header_value(to)) {
        return "--mail takes one line of addresses, up to 900 bytes";
    }
    if (from.size > 0 && (!is_header_value(from) || notice_smtp_count_addresses(from) != 1)) {
        return "--mail-from takes one address, such as muster@example.com";
    }
    if (relay.size > 0 && !notice_smtp_is_relay(relay)) {
        return "--smtp takes HOST[:PORT], alone or after starttls:// or smtps://; a login belongs "
               "into --smtp-login-file";
    }
    if (cli_has(cli, "--webhook-file") && strstr(cli_text(cli, "--webhook-file"), "://") != NULL) {
        return "--webhook-file takes a file that holds the URL, which is a secret";
    }
    if (relay.size > 0 && !cli_has(cli, "--mail")) {
        return "--smtp needs the recipients in --mail";
    }
    return NULL;
}

bool notice_channel_check(const struct cli *cli)
{
    const char *misuse = find_misuse(cli);
    if (misuse != NULL) {
        (void)cli_usage(cli, "%s", misuse);
    }
    return misuse == NULL;
}

struct slice notice_channel_name(enum notice_channel channel)
{
    static const char *const names[NOTICE_CHANNEL_COUNT] = {[NOTICE_SYSLOG] = "syslog",
                                                            [NOTICE_MAIL] = "mail",
                                                            [NOTICE_COMMAND] = "command",
                                                            [NOTICE_WEBHOOK] = "webhook"};
    return slice_of(names[channel]);
}

struct status notice_channel_inspect(const struct cli *cli, enum notice_channel channel)
{
    if (channel != NOTICE_MAIL) {
        return OK;
    }
    if (cli_value(cli, "--smtp").size == 0) {
        return has_sendmail() ? OK : fail(STATUS_IO, NOTICE_NO_SENDMAIL);
    }
    return notice_smtp_count_addresses(cli_value(cli, "--mail")) > 0
               ? OK
               : fail(STATUS_INVALID,
                      "a relay needs each recipient with a domain, such as ann@example.com");
}

static struct status send_by_mail(struct cli *cli, struct slice node,
                                  const struct codec_list *notices)
{
    const struct status status = notice_channel_inspect(cli, NOTICE_MAIL);
    if (failed(status)) {
        return wrap(status, "send a notice from this host");
    }
    return cli_value(cli, "--smtp").size > 0 ? send_by_relay(cli, node, notices)
                                             : send_by_program(cli, true, node, notices);
}

/* An empty value chooses nothing: the units pass variables that may not be set. */
bool notice_channel_is_chosen(const struct cli *cli, enum notice_channel channel)
{
    bool mail = cli_value(cli, "--mail").size > 0;
    bool command = cli_value(cli, "--run").size > 0;
    bool webhook = cli_value(cli, "--webhook-file").size > 0;
    switch (channel) {
    case NOTICE_SYSLOG: return cli_has(cli, "--syslog");
    case NOTICE_MAIL: return mail;
    case NOTICE_COMMAND: return command;
    case NOTICE_WEBHOOK: return webhook;
    case NOTICE_STDOUT: break;
    }
    return !mail && !command && !webhook && !cli_has(cli, "--syslog");
}

struct status notice_channel_send(struct cli *cli, enum notice_channel channel, struct slice node,
                                  const struct codec_list *notices)
{
    switch (channel) {
    case NOTICE_SYSLOG: write_syslog(cli, notices); return OK;
    case NOTICE_MAIL: return send_by_mail(cli, node, notices);
    case NOTICE_COMMAND: return send_by_program(cli, false, node, notices);
    case NOTICE_WEBHOOK: return send_by_webhook(cli, node, notices);
    case NOTICE_STDOUT: break;
    }
    return write_body(cli, notices, stdout);
}
