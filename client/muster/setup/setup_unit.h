/*
 * The systemd units that `muster setup` runs, each with its file.
 *
 * A unit is stopped before its file changes. So whatever interrupts setup, a unit that runs has read the file that is there,
 * and one that does not run is started by the next setup.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SETUP_UNIT_H
#define SETUP_UNIT_H

#include "setup.h"

#define SETUP_SYSLOG_UNIT "muster-syslog@mail"
#define SETUP_PAGE_UNIT "muster-web"
#define SETUP_NOTICES_UNIT "muster-notify"
#define SETUP_COPY_UNIT "muster-copy"
#define SETUP_BACKUP_UNIT "muster-snapshot.timer"

struct setup_unit {
    const char *name;
    /* Its configuration; NULL if it has none. */
    const char *path;
    /* NULL: it is to have no such file. */
    const char *text;
    /* The answers for the file that the cluster kept before this run, with commas. */
    struct slice former;
    /* An option of this run belongs into the file. */
    bool is_asked;
    /* The plan has stopped it for another file. */
    bool is_stopped;
    /* Where it listens by `text`, such as "tcp:514,udp:514"; NULL if there is nothing to check. */
    const char *ports;
};

/* Write its file, unless somebody else did, and have it enabled and running. The exit code. */
int setup_unit_provide(struct setup *setup, const struct setup_unit *unit);

/* Only write or remove the file, of a unit that another one starts. The exit code. */
int setup_unit_configure(struct setup *setup, const struct setup_unit *unit);

/* If setup wrote its file: disable and stop it, and remove the file. The exit code. */
int setup_unit_withdraw(struct setup *setup, const struct setup_unit *unit);

/* `systemctl VERB UNIT`. */
MUST_USE struct status setup_unit_control(struct setup *setup, const char *verb, const char *name);

#define SETUP_OUTPUT_SIZE 160

/* Run a program of $PATH to its end. Its exit code, or less than 0; `said` gets the first line of its output. */
int setup_unit_spawn(const char *const argv[], char said[SETUP_OUTPUT_SIZE]);

/* Whether the unit starts at every boot. */
bool setup_unit_is_enabled(struct setup *setup, const struct setup_unit *unit);

#endif
