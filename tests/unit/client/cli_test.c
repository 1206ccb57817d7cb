/*
 * The command line of `muster`: what the commands declare, how it is read, and the synonyms. No command
 * is run. A line that the tool refuses ends this program, with the tool's own words.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <string.h>
#include <wordexp.h>

#include "cli/cli_aliases.h"
#include "cli/cli_parse.h"
#include "scratch.h"

#define LINE_SIZE 256
#define ARGV_MAX 32
#define EXAMPLE_WIDTH_MAX 74 /* argp would break a longer line. */

struct parsed {
    wordexp_t words;
    struct cli cli;
};

/* As a shell and then the tool read it. */
static void parse(const char *line, struct parsed *out)
{
    char *argv[ARGV_MAX] = {0};
    *out = (struct parsed){0};
    CHECK(wordexp(line, &out->words, WRDE_NOCMD) == 0 && out->words.we_wordc < ARGV_MAX);
    memcpy(argv, out->words.we_wordv, out->words.we_wordc * sizeof argv[0]);
    cli_parse(&out->cli, (int)out->words.we_wordc, argv);
}

static void release(struct parsed *parsed)
{
    arena_release(&parsed->cli.arena);
    arena_release(&parsed->cli.values_arena);
    wordfree(&parsed->words);
}

static void check_examples(const struct cli_command *command)
{
    for (const char *at = command->example; at != NULL;) {
        const char *next = strstr(at, "\nmuster ");
        char line[LINE_SIZE];
        struct parsed parsed;
        (void)snprintf(line, sizeof line, "%.*s", next != NULL ? (int)(next - at) : LINE_SIZE - 1,
                       at);
        parse(line, &parsed);
        assert_string_equal(parsed.words.we_wordv[0], "muster");
        assert_string_equal(parsed.cli.command->words, command->words);
        release(&parsed);
        at = next != NULL ? next + 1 : NULL;
    }
}

static void test_each_command_takes_its_example(void **state)
{
    (void)state;
    for (size_t i = 0; cli_command_at(i) != NULL; i++) {
        const struct cli_command *command = cli_command_at(i);
        check_row(command->words);
        CHECK(command->summary != NULL && command->example != NULL && command->run != NULL);
        for (const char *at = command->example; at != NULL; at = strchr(at + 1, '\n')) {
            CHECK(strcspn(at + (*at == '\n'), "\n") <= EXAMPLE_WIDTH_MAX);
        }
        check_examples(command);
    }
}

static bool is_global(const char *name)
{
    for (const struct argp_option *row = cli_parse_global_options;
         row->name != NULL || row->doc != NULL; row++) {
        if (row->name != NULL && strcmp(row->name, name + strlen("--")) == 0) {
            return true;
        }
    }
    return false;
}

static void check_option(const struct cli_command *command, const struct cli_option *option)
{
    const char *synonym = cli_alias_synonym(option->name);
    CHECK(strncmp(option->name, "--", 2) == 0 && option->help != NULL);
    CHECK(cli_option_find(command, option->name) == option);
    CHECK(!is_global(option->name));
    CHECK(synonym == NULL || cli_option_find(command, synonym) == NULL);
}

static void test_each_name_has_one_meaning(void **state)
{
    (void)state;
    for (size_t i = 0; cli_command_at(i) != NULL; i++) {
        const struct cli_command *command = cli_command_at(i);
        check_row(command->words);
        CHECK(cli_command_find(command->words) == command);
        for (size_t k = 0; cli_option_at(command, k) != NULL; k++) {
            check_option(command, cli_option_at(command, k));
        }
    }
}

static void test_values(void **state)
{
    static const struct {
        const char *line;
        const char *option;
        const char *text;
    } rows[] = {
        {"muster case edit --title a --title b", "--title", "b"},
        {"muster case edit --title a", "--tlp", NULL},
        {"muster case edit --title a", "--yes", NULL},
        {"muster setup --gateway a=1 --gateway b=2", "--gateway", "a=1,b=2"},
        {"muster setup --serial a=1 --serial b=2", "--serial", "b=2"},
        {"muster try log --serial a=1 --serial b=2", "--serial", "a=1,b=2"},
        {"muster try log --serial 1 --serial 2", "--serial", "2"},
        {"muster cluster join --check", "--check", ""},
        {"muster cluster join --dry-run", "--check", ""},
        {"muster case contain from:eve --yes --dry-run", "--check", ""},
        {"muster cluster recover --yes --check", "--dry-run", ""},
        {"muster backup restore file --yes --check", "--dry-run", ""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct parsed parsed;
        check_row(rows[i].line);
        parse(rows[i].line, &parsed);
        arena_release(&parsed.cli.arena); /* As a command that watches does. */
        const char *text = cli_text(&parsed.cli, rows[i].option);
        CHECK((text == NULL) == (rows[i].text == NULL));
        CHECK_SLICE(slice_of(text), slice_of(rows[i].text));
        release(&parsed);
    }
}

static void test_synonyms_of_verbs(void **state)
{
    static const struct {
        const char *typed;
        const char *command; /* NULL: none. */
    } rows[] = {
        {"user create", "user add"},
        {"user delete", "user remove"},
        {"watch delete", "watch remove"},
        {"cluster token add", "cluster token create"},
        {"appliance login delete", "appliance login remove"},
        {"node saved remove", "node saved delete"},
        {"case remove", "case delete"},
        {"blocklist delete", "blocklist remove"},
        /* The two verbs are two commands. */
        {"case add", "case add"},
        {"case create", "case create"},
        /* The other verb suggests another action. */
        {"quarantine remove", NULL},
        {"cluster delete", NULL},
        {"blocklist create", NULL},
        {"records delete", NULL},
        {"delete", NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char words[LINE_SIZE];
        (void)snprintf(words, sizeof words, "%s", rows[i].typed);
        cli_alias_resolve(words, sizeof words);
        const struct cli_command *command = cli_command_find(words);
        check_row(rows[i].typed);
        CHECK_SLICE(slice_of(command != NULL ? command->words : NULL), slice_of(rows[i].command));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_command_takes_its_example),
        cmocka_unit_test(test_each_name_has_one_meaning),
        cmocka_unit_test(test_values),
        cmocka_unit_test(test_synonyms_of_verbs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
