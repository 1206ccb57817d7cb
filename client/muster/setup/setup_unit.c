/*
 * Calling systemctl, and bringing a unit and its file into the wanted state.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "setup_unit.h"

#include <errno.h>
#include <unistd.h>

#include "base/program.h"
#include "setup_address.h"
#include "setup_file.h"

int setup_unit_spawn(const char *const argv[], char said[SETUP_OUTPUT_SIZE])
{
    const int code = program_capture(argv, said, SETUP_OUTPUT_SIZE);
    said[strcspn(said, "\n")] = '\0';
    return code;
}

struct status setup_unit_control(struct setup *setup, const char *verb, const char *name)
{
    char said[SETUP_OUTPUT_SIZE];
    const int code = setup_unit_spawn((const char *[]){"systemctl", verb, name, NULL}, said);
    if (code < 0) {
        return fail(STATUS_NOT_FOUND, "systemctl cannot be run\nWithout systemd, set up by hand: "
                                      "see docs/reference/formats.md#set-up-a-host-by-hand.");
    }
    const char *remedy = setup_text(setup, "See `journalctl -u %s`, then run setup again.", name);
    return code == 0 ? OK : fail(STATUS_IO, "systemctl %s: %.130s\n%s", verb, said, remedy);
}

static bool is(struct setup *setup, const char *question, const struct setup_unit *unit)
{
    return !failed(setup_unit_control(setup, question, unit->name));
}

/* systemd calls a unit started before its program has opened a port. `own` is the file that the unit runs with. */
static struct status check_ports(struct setup *setup, const struct setup_unit *unit,
                                 const char *own)
{
    struct slice ports = slice_of(unit->ports);
    struct slice port;
    while (setup_next_item(&ports, &port)) {
        const char *number =
            setup_text(setup, ":%.*s", (int)port.size - 4, (const char *)port.data + 4);
        if (strstr(own, number) == NULL && setup_address_is_taken(port)) {
            return fail(
                STATUS_REFUSED,
                "%s cannot listen on %.*s: another program does\nStop that one (`ss -ltunp` "
                "names it), or choose another port for all hosts.",
                unit->name, SLICE_ARG(port));
        }
    }
    return OK;
}

static struct status start(struct setup *setup, const struct setup_unit *unit, bool is_running)
{
    /* In a plan, a unit whose files change has not been stopped yet. */
    const bool is_restart = !is_running && is(setup, "is-active", unit);
    if ((is_running && is(setup, "is-enabled", unit)) ||
        !setup_will(setup,
                    is_restart ? "restart %s, and start it at every boot"
                               : "start %s, now and at every boot",
                    unit->name)) {
        return OK;
    }
    const struct status status = setup_unit_control(setup, "enable", unit->name);
    return failed(status) ? status : setup_unit_control(setup, "start", unit->name);
}

static struct status change_file(struct setup *setup, const struct setup_unit *unit)
{
    const bool is_due =
        setup_will(setup, "%s %s", unit->text != NULL ? "write" : "remove", unit->path);
    setup_file_show(setup, unit->text != NULL ? unit->text : "");
    const struct status status = is_due ? setup_unit_control(setup, "stop", unit->name) : OK;
    if (!is_due || failed(status)) {
        return status;
    }
    if (unit->text != NULL) {
        return setup_file_write(setup, unit->path, "muster", unit->text);
    }
    return unlink(unit->path) == 0 ? OK : fail_errno(errno, "remove %s", unit->path);
}

/* Ports are checked before the unit is stopped, and its own ones after that. */
static struct status renew_file(struct setup *setup, const struct setup_unit *unit,
                                const struct setup_file *file, bool is_active)
{
    /* Without a file, a unit that runs has ports that are not known here. */
    const bool knows_ports = !is_active || file->origin == SETUP_OURS;
    struct status status = knows_ports ? check_ports(setup, unit, is_active ? file->text : "") : OK;
    if (!failed(status)) {
        status = change_file(setup, unit);
    }
    return failed(status) || setup->is_plan ? status : check_ports(setup, unit, "");
}

bool setup_unit_is_enabled(struct setup *setup, const struct setup_unit *unit)
{
    return is(setup, "is-enabled", unit);
}

int setup_unit_provide(struct setup *setup, const struct setup_unit *unit)
{
    struct setup_file file = {.origin = SETUP_MISSING, .text = ""};
    const char *text = unit->text != NULL ? unit->text : "";
    bool is_running = is(setup, "is-active", unit);
    struct status status = unit->path != NULL ? setup_file_read(setup, unit->path, &file) : OK;
    if (failed(status)) {
        return setup_result(setup, status);
    }
    if (file.origin == SETUP_FOREIGN) {
        setup_file_leave(setup, &file, text, unit->former, unit->is_asked);
    } else if (strcmp(file.text, text) != 0) {
        status = renew_file(setup, unit, &file, is_running);
        is_running = false;
    } else if (!is_running) {
        status = check_ports(setup, unit, "");
    }
    return setup_result(
        setup, failed(status) ? status : start(setup, unit, is_running && !unit->is_stopped));
}

int setup_unit_configure(struct setup *setup, const struct setup_unit *unit)
{
    struct setup_file file;
    const char *text = unit->text != NULL ? unit->text : "";
    struct status status = setup_file_read(setup, unit->path, &file);
    if (!failed(status) && file.origin == SETUP_FOREIGN) {
        setup_file_leave(setup, &file, text, unit->former, unit->is_asked);
    } else if (!failed(status) && strcmp(file.text, text) != 0) {
        status = change_file(setup, unit);
        /* A failure with the former file no longer counts. */
        if (!setup->is_plan) {
            (void)is(setup, "reset-failed", unit);
        }
    }
    return setup_result(setup, status);
}

int setup_unit_withdraw(struct setup *setup, const struct setup_unit *unit)
{
    struct setup_file file;
    struct status status = setup_file_read(setup, unit->path, &file);
    if (!failed(status) && file.origin == SETUP_FOREIGN && unit->is_asked) {
        setup_file_leave(setup, &file, setup_text(setup, "(nothing, and disabled %s)", unit->name),
                         unit->former, true);
    }
    if (failed(status) || file.origin != SETUP_OURS) {
        return setup_result(setup, status);
    }
    if (setup_will(setup, "stop and disable %s", unit->name)) {
        status = setup_unit_control(setup, "disable", unit->name);
    }
    if (!failed(status)) {
        status = change_file(setup, &(struct setup_unit){.name = unit->name, .path = unit->path});
    }
    return setup_result(setup, status);
}
