/*
 * Wrapping: stdout, which the GNU C library lets a program assign, leads into memory for a while.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli_wrap.h"

#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <wchar.h>

#define WIDTH_MIN 40

static size_t find_width(const struct cli *cli)
{
    const char *columns = getenv("COLUMNS");
    struct winsize window = {0};
    const long named = columns != NULL ? strtol(columns, NULL, 10) : 0;
    if (named > 0) {
        return (size_t)named;
    }
    return cli->terminal && ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) == 0 ? window.ws_col : 0;
}

void cli_wrap_begin(const struct cli *cli, struct cli_wrap *wrap)
{
    *wrap = (struct cli_wrap){.width = cli->wide ? 0 : find_width(cli)};
    FILE *memory = wrap->width >= WIDTH_MIN ? open_memstream(&wrap->text, &wrap->size) : NULL;
    if (memory != NULL) {
        wrap->real = stdout;
        stdout = memory;
    }
}

/* Colours take none. */
static size_t columns_of(const char *text, size_t size)
{
    mbstate_t state = {0};
    size_t columns = 0;
    for (size_t at = 0; at < size;) {
        if (text[at] == '\033') {
            at += strcspn(text + at, "m") + 1;
            continue;
        }
        wchar_t letter = 0;
        const size_t taken = mbrtowc(&letter, text + at, size - at, &state);
        const bool is_valid = taken > 0 && taken <= size - at;
        columns += is_valid && wcwidth(letter) >= 0 ? (size_t)wcwidth(letter) : 1;
        at += is_valid ? taken : 1;
    }
    return columns;
}

static size_t word_size(const char *text, size_t room)
{
    const size_t plain = strcspn(text, " \n");
    const char *open = memchr(text, '`', plain);
    if (open == NULL || (open > text && open[-1] != '(')) {
        return plain;
    }
    const char *close = open + 1 + strcspn(open + 1, "`\n");
    const size_t whole = (size_t)(close - text) + strcspn(close, " \n");
    return *close == '`' && columns_of(text, whole) <= room ? whole : plain;
}

void cli_wrap_end(struct cli_wrap *wrap, size_t indent)
{
    if (wrap->real == NULL) {
        return;
    }
    (void)fclose(stdout);
    stdout = wrap->real;
    size_t column = 0;
    indent = indent < wrap->width / 2 ? indent : wrap->width / 2;
    for (const char *at = wrap->text; at != NULL && *at != '\0';) {
        size_t blanks = strspn(at, " ");
        const char *word = at + blanks;
        const size_t size = word_size(word, wrap->width - indent);
        const size_t columns = columns_of(word, size);
        if (column > indent && columns > 0 && column + blanks + columns > wrap->width) {
            (void)putchar('\n');
            column = 0;
            blanks = indent;
        }
        at = word + size + (word[size] == '\n');
        (void)printf("%*s%.*s", (int)blanks, "", (int)(at - word), word);
        column = word[size] == '\n' ? 0 : column + blanks + columns;
    }
    free(wrap->text);
    *wrap = (struct cli_wrap){0};
}
