/*
 * What all steps of `muster setup` use: announcements, texts, and calls of other commands.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "setup.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>

bool setup_will(struct setup *setup, const char *format, ...)
{
    if (setup->is_plan && setup->change_count == 0) {
        (void)printf("Setup will:\n");
    }
    setup->change_count++;
    setup->is_changed |= !setup->is_plan || cli_has(setup->cli, "--check");
    va_list arguments;
    va_start(arguments, format);
    (void)printf(setup->is_plan ? "  - " : "==> ");
    (void)vprintf(format, arguments);
    va_end(arguments);
    (void)printf("\n");
    (void)fflush(stdout);
    return !setup->is_plan;
}

char *setup_text(struct setup *setup, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    const int size = vsnprintf(NULL, 0, format, arguments);
    va_end(arguments);
    assert(size >= 0);
    char *text = arena_alloc(&setup->cli->arena, (size_t)size + 1, 1);
    va_start(arguments, format);
    (void)vsnprintf(text, (size_t)size + 1, format, arguments);
    va_end(arguments);
    return text;
}

int setup_result(const struct setup *setup, struct status status)
{
    (void)fflush(stdout);
    return failed(status) ? cli_explain_status(setup->cli, status) : 0;
}

struct cli setup_begin_call(const struct setup *setup, const char *words, const char *argument)
{
    const struct cli *cli = setup->cli;
    struct cli call = {
        .command = cli_command_find(words),
        .arguments = {argument},
        .argument_count = argument != NULL,
        .connect = cli->connect,
        .timeout_ms = cli->timeout_ms,
        .comment = cli->comment,
        .terminal = cli->terminal,
        .colours = cli->colours,
    };
    assert(call.command != NULL);
    cli_set(&call, "--yes", "");
    return call;
}

int setup_end_call(struct cli *call, int exit_code)
{
    connection_close(call->connection);
    arena_wipe(&call->arena);
    arena_release(&call->values_arena);
    (void)fflush(stdout);
    return exit_code;
}

int setup_run(const struct setup *setup, const char *words, const char *argument)
{
    struct cli call = setup_begin_call(setup, words, argument);
    return setup_end_call(&call, call.command->run(&call));
}

bool setup_next_item(struct slice *list, struct slice *item)
{
    if (list->size == 0) {
        return false;
    }
    const char *text = list->data;
    const char *comma = memchr(text, ',', list->size);
    *item = (struct slice){text, comma == NULL ? list->size : (size_t)(comma - text)};
    *list =
        comma == NULL ? (struct slice){0} : (struct slice){comma + 1, list->size - item->size - 1};
    return true;
}
