/*
 * The probe's dialogue, line by line.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "dialogue.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "catalogue/appliance_calls.h"
#include "https/reason.h"

#define CAPITALS "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS "0123456789"
#define HOST_LETTERS CAPITALS DIGITS "abcdefghijklmnopqrstuvwxyz.-_"

static const char pager[] = "-Press Any Key For More-";
static const char menu_title[] = "Choose the operation you want to perform:";
static const char menu_prompt[] = "[]> ";
static const struct slice nothing;

/* What follows `start`; NULL if the text begins otherwise. */
static const char *after(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0 ? text + strlen(start) : NULL;
}

static void record(struct dialogue *dialogue, const char *mark, const char *text)
{
    static const char cut[] = "[cut]\n";
    char *end = dialogue->transcript + dialogue->transcript_size;
    const size_t space = sizeof dialogue->transcript - dialogue->transcript_size;
    if (strlen(mark) + strlen(text) + 1 + sizeof cut <= space) {
        dialogue->transcript_size += (size_t)snprintf(end, space, "%s%s\n", mark, text);
    } else if (space >= sizeof cut) {
        memcpy(end, cut, sizeof cut);
        dialogue->transcript_size = sizeof dialogue->transcript - 1;
    }
}

static void clear_line(struct dialogue *dialogue)
{
    dialogue->line_size = 0;
    dialogue->line[0] = '\0';
}

/* The first conclusion stands. */
static void conclude(struct dialogue *dialogue, enum sight sight, struct status detail)
{
    if (dialogue->sight == SIGHT_NONE) {
        dialogue->sight = sight;
        dialogue->detail = detail;
    }
}

static struct slice type_line(struct dialogue *dialogue, enum dialogue_step next, const char *text,
                              struct slice argument)
{
    char line[DIALOGUE_LINE_SIZE - 1];
    (void)snprintf(line, sizeof line, "%s%.*s", text, SLICE_ARG(argument));
    record(dialogue, "< ", dialogue->line);
    record(dialogue, "> ", line);
    clear_line(dialogue);
    (void)snprintf(dialogue->typed, sizeof dialogue->typed, "%s\n", line);
    dialogue->step = next;
    dialogue->question[0] = '\0';
    dialogue->is_command_unknown = false;
    dialogue->is_in_menu = false;
    return slice_of(dialogue->typed);
}

static struct slice type(struct dialogue *dialogue, enum dialogue_step next, const char *text)
{
    return type_line(dialogue, next, text, slice_of(""));
}

void dialogue_break(struct dialogue *dialogue, struct status reason)
{
    if (dialogue->step != DIALOGUE_OVER) {
        conclude(dialogue, SIGHT_UNKNOWN, reason);
        record(dialogue, "< ", dialogue->line);
        record(dialogue, "! ", reason.message);
        dialogue->step = DIALOGUE_OVER;
    }
}

/* ---- Whole lines ---- */

static void take_value(const char *line, const char *label, char *out, size_t out_size)
{
    const char *value = after(line, label);
    if (value != NULL) {
        (void)snprintf(out, out_size, "%s", value + strspn(value, " "));
    }
}

/* Any line but "- VERB - text", or the indented rest of one, ends the menu: the prompt that follows
 * then belongs to another question. */
static void take_menu_line(struct dialogue *dialogue, const char *line)
{
    const char *verb = after(line, "- ");
    const size_t size = verb == NULL ? 0 : strspn(verb, CAPITALS DIGITS "_");
    const size_t used = strlen(dialogue->verbs);
    if (strcmp(line, menu_title) == 0) {
        dialogue->is_in_menu = true;
        (void)snprintf(dialogue->verbs, sizeof dialogue->verbs, " ");
    } else if (size > 0 && after(verb + size, " - ") != NULL &&
               used + size + 1 < sizeof dialogue->verbs) {
        (void)snprintf(dialogue->verbs + used, sizeof dialogue->verbs - used, "%.*s ", (int)size,
                       verb);
    } else if (line[0] != '\0' && (line[0] != ' ' || line[strspn(line, " ")] == '-')) {
        dialogue->is_in_menu = false;
    }
}

/* A question begins with a capital letter. Its choices and its prompt, "[1]> ", follow on other lines. */
static void extend_question(struct dialogue *dialogue)
{
    const struct slice line = slice_strip(slice_of(dialogue->line), " ", " ");
    const size_t used = slice_begins_among(line, CAPITALS) ? 0 : strlen(dialogue->question);
    (void)snprintf(dialogue->question + used, sizeof dialogue->question - used, "%s%.*s",
                   used > 0 && line.size > 0 ? " " : "", SLICE_ARG(line));
}

static void take_line(struct dialogue *dialogue)
{
    const char *line = dialogue->line;
    while (dialogue->line_size > 0 && line[dialogue->line_size - 1] == ' ') {
        dialogue->line[--dialogue->line_size] = '\0';
    }
    if (dialogue->step != DIALOGUE_LOGIN) {
        record(dialogue, "< ", line);
        extend_question(dialogue);
    }
    if (dialogue->step == DIALOGUE_VERSION) {
        take_value(line, "Product:", dialogue->product, sizeof dialogue->product);
        take_value(line, "Version:", dialogue->version, sizeof dialogue->version);
        take_value(line, "Serial #:", dialogue->serial_shown, sizeof dialogue->serial_shown);
    } else {
        dialogue->is_command_unknown |= after(line, "Unknown command") != NULL;
        take_menu_line(dialogue, line);
    }
    clear_line(dialogue);
}

/* What follows a lone carriage return replaces the line: so the pager erases itself. */
static void take_byte(struct dialogue *dialogue, char byte)
{
    if (byte == '\n') {
        take_line(dialogue);
    } else if (byte != '\r') {
        if (dialogue->is_returned) {
            clear_line(dialogue);
        }
        if (dialogue->line_size + 1 < sizeof dialogue->line) {
            dialogue->line[dialogue->line_size++] = (char)(byte >= ' ' && byte <= '~' ? byte : '?');
            dialogue->line[dialogue->line_size] = '\0';
        }
    }
    dialogue->is_returned = byte == '\r';
}

/* ---- Prompts ---- */

static bool is_prompt_of(const char *line, const char *level)
{
    const char *name = after(line, level);
    return name != NULL && name[0] != ')' && strcmp(name + strcspn(name, ")"), ")> ") == 0;
}

static bool is_prompt(const char *line)
{
    const size_t size = strspn(line, HOST_LETTERS);
    return (size > 0 && strcmp(line + size, "> ") == 0) || is_prompt_of(line, "(Machine ") ||
           is_prompt_of(line, "(Cluster ") || is_prompt_of(line, "(Group ");
}

static size_t count_of(const char *text, const char *part)
{
    size_t count = 0;
    for (const char *at = strstr(text, part); at != NULL; at = strstr(at + 1, part)) {
        count++;
    }
    return count;
}

static enum sight sight_of(const char *verbs)
{
    if (count_of(verbs, " DEREGISTER ") + count_of(verbs, " REREGISTER ") > 0) {
        return SIGHT_REGISTERED;
    }
    /* Another verb about registering, such as UNREGISTER, might end one. */
    if (count_of(verbs, "REGIST") >
        count_of(verbs, " REGISTER ") + count_of(verbs, " AUTOREGISTER ")) {
        return SIGHT_UNKNOWN;
    }
    if (count_of(verbs, " REGISTER ") > 0) {
        return SIGHT_NOT_REGISTERED;
    }
    return count_of(verbs, " ENABLE ") > 0 ? SIGHT_OFF : SIGHT_UNKNOWN;
}

static struct slice leave_menu(struct dialogue *dialogue)
{
    const enum sight sight = sight_of(dialogue->verbs);
    dialogue->verbs[strlen(dialogue->verbs) - 1] = '\0';
    const struct slice verbs = slice_cut(slice_of(dialogue->verbs), DIALOGUE_QUOTE_SIZE_MAX);
    conclude(dialogue, sight,
             reason_of(sight == SIGHT_UNKNOWN ? CODED_DIALOGUE_MENU_UNKNOWN(verbs)
                                              : CODED_DIALOGUE_MENU(verbs)));
    return type(dialogue, DIALOGUE_LEAVE, "");
}

static struct slice compare_serial(struct dialogue *dialogue)
{
    const char *shown = dialogue->serial_shown;
    if (shown[0] == '\0' || dialogue->version[0] == '\0') {
        conclude(dialogue, SIGHT_UNKNOWN, reason_of(CODED_DIALOGUE_NO_SERIAL()));
    } else if (!entry_serials_equal(dialogue->serial, slice_of(shown))) {
        conclude(dialogue, SIGHT_UNREACHABLE, reason_of(CODED_VISIT_OTHER_SERIAL(shown)));
    } else {
        (void)snprintf(dialogue->release, sizeof dialogue->release, "%s%s%s", dialogue->product,
                       dialogue->product[0] == '\0' ? "" : " ", dialogue->version);
        dialogue->is_clustered = dialogue->prompt[0] == '(';
        return type(dialogue, DIALOGUE_MENU, "cloudserviceconfig");
    }
    return type(dialogue, DIALOGUE_OVER, "exit");
}

static struct slice answer_prompt(struct dialogue *dialogue)
{
    const enum dialogue_step step = dialogue->step;
    const bool is_machine = dialogue->line[0] != '(' || is_prompt_of(dialogue->line, "(Machine ");
    memcpy(dialogue->prompt, dialogue->line, sizeof dialogue->prompt);
    if (step == DIALOGUE_LOGIN && !is_machine) {
        return type_line(dialogue, DIALOGUE_MODE, "clustermode machine ", dialogue->machine);
    }
    if (step <= DIALOGUE_MODE && is_machine) {
        return type(dialogue, DIALOGUE_VERSION, "version");
    }
    if (step == DIALOGUE_VERSION) {
        return compare_serial(dialogue);
    }
    if (step == DIALOGUE_MENU && dialogue->is_command_unknown) {
        return type(dialogue, DIALOGUE_OLDER_MENU, "threatresponseconfig");
    }
    conclude(dialogue, SIGHT_UNKNOWN,
             step == DIALOGUE_MODE ? reason_of(CODED_DIALOGUE_NO_MACHINE_MODE())
                                   : reason_of(CODED_DIALOGUE_NO_MENU()));
    return type(dialogue, DIALOGUE_OVER, "exit");
}

static struct slice answer(struct dialogue *dialogue)
{
    const char *line = dialogue->line;
    const bool awaits_menu =
        dialogue->step == DIALOGUE_MENU || dialogue->step == DIALOGUE_OLDER_MENU;
    if (strcmp(line, pager) == 0) {
        record(dialogue, "< ", line);
        record(dialogue, "> ", "[a blank]");
        clear_line(dialogue);
        return slice_of(" ");
    }
    if (dialogue->step <= DIALOGUE_MODE ? is_prompt(line) : strcmp(line, dialogue->prompt) == 0) {
        return answer_prompt(dialogue);
    }
    if (awaits_menu && dialogue->is_in_menu && strcmp(line, menu_prompt) == 0) {
        return leave_menu(dialogue);
    }
    if (slice_ends(slice_of(line), "]> ")) {
        extend_question(dialogue);
        conclude(dialogue, SIGHT_UNKNOWN, reason_of(CODED_DIALOGUE_QUESTION(dialogue->question)));
        dialogue_break(dialogue, fail(STATUS_IO, "not answered"));
    }
    return nothing;
}

struct slice dialogue_read(struct dialogue *dialogue, struct slice output)
{
    if (output.size > DIALOGUE_INPUT_SIZE_MAX - dialogue->input_size) {
        dialogue_break(dialogue, reason_of(CODED_DIALOGUE_ENDLESS()));
    }
    if (dialogue->step == DIALOGUE_OVER) {
        return nothing;
    }
    dialogue->input_size += output.size;
    for (size_t i = 0; i < output.size; i++) {
        take_byte(dialogue, ((const char *)output.data)[i]);
    }
    return dialogue->is_returned ? nothing : answer(dialogue);
}
