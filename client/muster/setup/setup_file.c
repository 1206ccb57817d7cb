/*
 * Reading, judging and writing the files of `muster setup`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "setup_file.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/file.h"

#define FILE_SIZE_MAX 1048576
#define BLANKS " \t\r"
#define WORD_ENDS " \t\r\n\"',="

static const char *mark_of(struct setup *setup, const char *text)
{
    return setup_text(setup, SETUP_FILE_MARK " (%08x), which leaves it alone once edited.\n",
                      crc32c(0, slice_of(text)));
}

static struct status read_text(struct setup *setup, int fd, const char *path, struct slice *out)
{
    struct stat facts;
    if (fstat(fd, &facts) != 0) {
        return fail_errno(errno, "read %s", path);
    }
    if (!S_ISREG(facts.st_mode) || facts.st_size > FILE_SIZE_MAX) {
        return fail(STATUS_INVALID, "%s is not a file of at most 1 MiB", path);
    }
    char *text = setup_text(setup, "%*s", (int)facts.st_size, "");
    *out = (struct slice){text, (size_t)facts.st_size};
    errno = EIO;
    return read(fd, text, out->size) == facts.st_size ? OK : fail_errno(errno, "read %s", path);
}

struct status setup_file_read(struct setup *setup, const char *path, struct setup_file *out)
{
    struct stat facts;
    struct slice whole = slice_of("");
    *out = (struct setup_file){.path = path, .origin = SETUP_MISSING, .text = ""};
    if (lstat(path, &facts) != 0) {
        return errno == ENOENT ? OK : fail_errno(errno, "read %s", path);
    }
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return fail_errno(errno, "read %s", path);
    }
    const struct status status = read_text(setup, fd, path, &whole);
    (void)close(fd);
    const char *text = whole.data;
    const char *rest = strchr(text, '\n');
    const char *mark = mark_of(setup, rest != NULL ? rest + 1 : "");
    const bool is_ours = rest != NULL && S_ISREG(facts.st_mode) && strlen(text) == whole.size &&
                         strncmp(text, mark, strlen(mark)) == 0;
    out->origin = is_ours ? SETUP_OURS : SETUP_FOREIGN;
    out->text = is_ours ? rest + 1 : text;
    return status;
}

struct status setup_file_write(struct setup *setup, const char *path, const char *group,
                               const char *text)
{
    const struct group *readers = getgrnam(group);
    if (readers == NULL) {
        return fail(STATUS_NOT_FOUND, "there is no group %s\nRun systemd-sysusers.", group);
    }
    const struct slice whole = slice_of(setup_text(setup, "%s%s", mark_of(setup, text), text));
    /* A file such as musterd.conf.new may be the administrator's. */
    const struct file_options options = {.readers = &readers->gr_gid,
                                         .draft = SETUP_FOLDER "/.setup"};
    return file_replace(path, whole, &options);
}

static const char *next_line(const char *line)
{
    line += strcspn(line, "\n");
    return line + (*line == '\n');
}

const char *setup_file_value(struct setup *setup, const char *text, const char *name)
{
    const char *value = NULL;
    for (const char *line = text; *line != '\0'; line = next_line(line)) {
        const char *at = line + strspn(line, BLANKS);
        if (strncmp(at, name, strlen(name)) != 0) {
            continue;
        }
        at += strlen(name);
        at += strspn(at, BLANKS);
        if (*at == '=') {
            at += 1 + strspn(at + 1, BLANKS "\"'");
            value = setup_text(setup, "%.*s", (int)strcspn(at, "\r\n\"'#"), at);
        }
    }
    return value;
}

/* Outside of comments. It may be a pair, such as HOST=SERIAL. */
static bool has_word(const char *text, struct slice word)
{
    for (const char *at = text; *at != '\0';) {
        const struct slice found = {at, strcspn(at, WORD_ENDS)};
        if (strncmp(at, word.data, word.size) == 0 && strcspn(at + word.size, WORD_ENDS) == 0) {
            return true;
        }
        at = *at == '#' ? next_line(at) : at + found.size + (found.size == 0);
    }
    return false;
}

static bool has_words(const char *text, const char *words)
{
    for (const char *at = words; *at != '\0';) {
        const struct slice word = {at, strcspn(at, WORD_ENDS)};
        if (word.size > 0 && !has_word(text, word)) {
            return false;
        }
        at += word.size + (word.size == 0);
    }
    return true;
}

static bool has_outdated_item(const char *present, const char *wanted, struct slice former)
{
    struct slice item;
    while (setup_next_item(&former, &item)) {
        if (item.size > 0 && has_word(present, item) && !has_word(wanted, item)) {
            return true;
        }
    }
    return false;
}

static void print_indented(FILE *out, const char *text)
{
    for (const char *line = text; *line != '\0'; line = next_line(line)) {
        (void)fprintf(out, "        %.*s\n", (int)strcspn(line, "\n"), line);
    }
}

void setup_file_leave(struct setup *setup, const struct setup_file *file, const char *text,
                      struct slice former, bool is_asked)
{
    if (has_words(file->text, text) && !has_outdated_item(file->text, text, former)) {
        return;
    }
    setup->has_ignored |= is_asked;
    if (setup->is_plan || setup->is_blind) {
        (void)fflush(stdout);
        (void)fprintf(stderr, "%s: somebody wrote %s, so it stays. Setup would have written:\n",
                      is_asked ? "warning" : "note", file->path);
        print_indented(stderr, text[0] != '\0' ? text : "(nothing)");
    }
}

void setup_file_show(const struct setup *setup, const char *text)
{
    if (setup->is_plan || setup->is_blind) {
        print_indented(stdout, text);
    }
}
