/*
 * The probe's dialogue with an appliance's command line: bytes in, what to type out. It only looks.
 *
 *   LOGIN --cluster or group prompt: "clustermode machine HOST"--> MODE
 *   LOGIN, MODE --prompt: "version"--> VERSION
 *   VERSION --prompt, right serial: "cloudserviceconfig"--> MENU
 *   MENU --no such command: "threatresponseconfig"--> OLDER_MENU
 *   MENU, OLDER_MENU --the menu's prompt: an empty line--> LEAVE --prompt: "exit"--> OVER
 *
 * The only other input is a blank for the pager. At any other question the dialogue is over without
 * an answer, because a default may change something.
 *
 * Prompts, pager and the form of menus follow published clients. The two commands and their verbs
 * are NOT confirmed by any public source, which is why an unfamiliar menu is SIGHT_UNKNOWN.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_DIALOGUE_H
#define SERVER_DIALOGUE_H

#include "store/values.h"

#define DIALOGUE_INPUT_SIZE_MAX 65536
#define DIALOGUE_LINE_SIZE 512
#define DIALOGUE_TRANSCRIPT_SIZE 8192
#define DIALOGUE_QUOTE_SIZE_MAX 160

enum dialogue_step {
    DIALOGUE_LOGIN,
    DIALOGUE_MODE,
    DIALOGUE_VERSION,
    DIALOGUE_MENU,
    DIALOGUE_OLDER_MENU,
    DIALOGUE_LEAVE,
    DIALOGUE_OVER,
};

/* Begins as zero but for the first two fields. All its texts are printable ASCII and line ends. */
struct dialogue {
    struct slice serial;
    /* Letters, digits and ".-_:" only: it is typed. */
    struct slice machine;

    enum dialogue_step step;
    enum sight sight;
    bool is_clustered;
    struct status detail;
    char release[STORE_ID_SIZE_MAX];
    /* It begins at the first prompt, because a banner and the last login may name people. */
    char transcript[DIALOGUE_TRANSCRIPT_SIZE];

    /* Private. */
    size_t transcript_size;
    size_t input_size;
    char line[DIALOGUE_LINE_SIZE];
    size_t line_size;
    bool is_returned;
    char prompt[DIALOGUE_LINE_SIZE];
    char question[DIALOGUE_QUOTE_SIZE_MAX + 1];
    char typed[DIALOGUE_LINE_SIZE];
    char product[80];
    char version[40];
    char serial_shown[STORE_SERIAL_SIZE_MAX + 2];
    bool is_command_unknown;
    bool is_in_menu;
    /* Each has a blank before and after it. */
    char verbs[DIALOGUE_LINE_SIZE];
};

/* Take what the appliance printed. Returns what to type now, valid until the next call; mostly
 * nothing. Close the connection after typing it if the step is DIALOGUE_OVER. */
struct slice dialogue_read(struct dialogue *dialogue, struct slice output);

/* No more output comes, for this reason. A sight that was reached stays. */
void dialogue_break(struct dialogue *dialogue, struct status reason);

#endif
