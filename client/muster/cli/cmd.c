/*
 * What several commands do: watch a read, show progress, wait, keep a file.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "cli_output.h"

void cmd_pause(uint64_t pause_ms)
{
    (void)poll(NULL, 0, (int)pause_ms);
}

static int show(struct cli *cli, enum rpc_method method, const void *result, bool compact,
                cmd_show *words)
{
    int exit_code = 0;
    const struct codec *codec = rpc_methods[method].result;
    bool done = compact ? output_json_line(cli, codec, result, &exit_code)
                        : output_json(cli, codec, result, &exit_code);
    return done ? exit_code : words(cli, result, compact);
}

/* One round of watching. A node that is away for a while is no reason to stop. */
static void watch_once(struct cli *cli, enum rpc_method method, void *result, cmd_show *words)
{
    struct rpc_empty empty = {0};
    struct connection_error error;
    bool redraw = cli->terminal && !cli->json;
    struct status status = cli_try(cli, method, &empty, result, &error);
    if (redraw) {
        (void)printf("\033[H\033[J");
    }
    if (failed(status)) {
        (void)fflush(stdout); /* Or the screen would be cleared after the error. */
        (void)cli_explain(cli, &error);
    }
    if (failed(status) && method == RPC_CLUSTER_STATUS && !cli->json && !cli->stale) {
        cli->stale = true; /* Where no leader answers, the node's own view says why. */
        status = cli_try(cli, method, &empty, result, &error);
        cli->stale = false;
    }
    if (!failed(status)) {
        (void)show(cli, method, result, !redraw, words);
    }
    (void)fflush(stdout);
}

int cmd_read(struct cli *cli, enum rpc_method method, void *result, cmd_show *words)
{
    struct rpc_empty empty = {0};
    if (!cli_has(cli, "--watch")) {
        int exit_code = cli_call(cli, method, &empty, result);
        return exit_code != 0 ? exit_code : show(cli, method, result, false, words);
    }
    size_t size = rpc_methods[method].result->size;
    while (ferror(stdout) == 0) {
        memset(result, 0, size);
        watch_once(cli, method, result, words);
        arena_release(&cli->arena);
        cmd_pause(CLI_WATCH_MS);
    }
    return 0;
}

void cmd_progress(char last[CMD_PROGRESS_SIZE], const char *format, ...)
{
    char text[CMD_PROGRESS_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    if (strcmp(text, last) == 0) {
        return;
    }
    if (isatty(STDERR_FILENO) != 0) {
        (void)fprintf(stderr, "\r\033[K%s", text);
    } else {
        (void)fprintf(stderr, "%s\n", text);
    }
    (void)fflush(stderr);
    memcpy(last, text, sizeof(text));
}

void cmd_progress_end(const char last[CMD_PROGRESS_SIZE])
{
    if (last[0] != '\0' && isatty(STDERR_FILENO) != 0) {
        (void)fprintf(stderr, "\n");
    }
}

struct status cmd_write_all(int fd, struct slice bytes)
{
    const struct status status = file_write_all(fd, bytes);
    if (status.code == STATUS_FULL) {
        return fail(STATUS_FULL,
                    "the file's disk is full\nfree space there, or choose another folder");
    }
    return status;
}

struct status cmd_read_input(const char *path, size_t size_max, struct buffer *out)
{
    const bool is_stdin = strcmp(path, "-") == 0;
    FILE *file = is_stdin ? stdin : fopen(path, "re");
    if (file == NULL) {
        return fail(STATUS_NOT_FOUND, "%s cannot be read: %s", path, strerror(errno));
    }
    size_t size = 1;
    while (size > 0 && out->size <= size_max && buffer_try_reserve(out, BUFSIZ)) {
        size = fread(out->data + out->size, 1, BUFSIZ, file);
        out->size += size;
    }
    const bool is_read = ferror(file) == 0 && (size == 0 || out->size > size_max);
    const int error = errno;
    if (!is_stdin) {
        (void)fclose(file);
    }
    return is_read ? OK : fail(STATUS_IO, "%s cannot be read: %s", path, strerror(error));
}

struct status cmd_read_ca(const char *path, char *room, size_t room_size, struct slice *out)
{
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return fail_errno(errno, "open %s", path);
    }
    *out = (struct slice){room, fread(room, 1, room_size, file)};
    (void)fclose(file);
    if (out->size == room_size) {
        return fail(STATUS_INVALID, "%s has more than %zu bytes", path, room_size - 1);
    }
    room[out->size] = '\0';
    /* The text is stored unencrypted. */
    return strstr(room, "BEGIN CERTIFICATE") != NULL && strstr(room, "PRIVATE KEY") == NULL
               ? OK
               : fail(STATUS_INVALID, "%s must have certificates as PEM, and no key", path);
}

bool cmd_wants_all(const struct cli *cli)
{
    return cli_has(cli, "--limit") ? slice_equal(cli_value(cli, "--limit"), slice_of("all"))
                                   : cli->csv;
}

bool cmd_read_page_size(const struct cli *cli, uint64_t *out)
{
    *out = RPC_LIST_MAX;
    return (cli->csv && cmd_wants_all(cli)) || cli_number(cli, "--limit", 0, out);
}

void cmd_append_rows(struct cli *cli, struct codec_list *rows, struct codec_list page,
                     size_t row_size)
{
    for (size_t i = 0; i < page.count; i++) {
        /* The room doubles whenever the count is a power of two. */
        if ((rows->count & (rows->count - 1)) == 0) {
            void *room = arena_alloc(&cli->arena, 2 * rows->count + 1, row_size);
            rows->items =
                rows->count > 0 ? memcpy(room, rows->items, rows->count * row_size) : room;
        }
        memcpy((char *)rows->items + rows->count++ * row_size,
               (const char *)page.items + i * row_size, row_size);
    }
}
