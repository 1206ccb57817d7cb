/*
 * `muster node report`: tells the node the facts of its host, which the node judges (server/health/host_duties.h).
 *
 * A service is a duty of this host if it is enabled, or if `muster setup` would enable it. A masked one is none.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/kept_backups.h"
#include "backup/snapshot_folder.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/program.h"
#include "base/typed_text.h"
#include "base/units.h"
#include "cli/cmd.h"
#include "protocol/methods.h"
#include "setup/setup_file.h"
#include "setup/setup_unit.h"

#define REPORT_EVERY_MS 5000U
#define UNITS_TEXT_SIZE 65536U
/* A backup that is dated further ahead comes from a wrong clock, and must not pass for the newest. */
#define FUTURE_MS HOUR_MS
#define BACKUP_FOLDER "/var/backups/muster"

/* ---- Services ---- */

static bool has_value(struct setup *setup, const char *properties, const char *name,
                      const char *beginning)
{
    const char *value = setup_file_value(setup, properties, name);
    return value != NULL && strncmp(value, beginning, strlen(beginning)) == 0;
}

/* NULL if the unit is no duty. One that keeps failing spends its time waiting for the next restart. */
static const char *state_of(struct setup *setup, const char *properties,
                            const struct setup_duty *duty)
{
    const bool is_enabled = has_value(setup, properties, "UnitFileState", "enabled");
    if (has_value(setup, properties, "UnitFileState", "masked")) {
        return NULL;
    }
    if (duty->is_wanted && !is_enabled) {
        return "missing";
    }
    if (has_value(setup, properties, "ActiveState", "active")) {
        return "running";
    }
    if (!is_enabled) {
        return duty->is_outdated ? "idle" : NULL;
    }
    if (has_value(setup, properties, "ActiveState", "failed") ||
        has_value(setup, properties, "SubState", "auto-restart")) {
        return "failed";
    }
    return "stopped";
}

/* In a full list, a service that does not run takes the place of one that does. */
static void add_service(struct setup *setup, const char *properties, const struct setup_duty *duty,
                        union list_of_rpc_service *list)
{
    struct rpc_service *services = list->items;
    const char *state = state_of(setup, properties, duty);
    if (state == NULL) {
        return;
    }
    const struct rpc_service service = {slice_cut(slice_of(duty->unit), RPC_NAME_SIZE_MAX),
                                        slice_of(state), duty->is_outdated};
    /* systemctl shows a unit again for a pattern that matches it. */
    for (size_t i = 0; i < list->count; i++) {
        if (slice_equal(services[i].unit, service.unit)) {
            return;
        }
    }
    if (list->count < RPC_HOST_SERVICES_MAX) {
        services[list->count++] = service;
        return;
    }
    for (size_t i = list->count; i-- > 0;) {
        if (slice_equal(services[i].state, slice_of(SERVICE_STATE_RUNNING)) &&
            !services[i].outdated) {
            services[i] = service;
            return;
        }
    }
}

/* Takes a unit's duty out of the list. */
static struct setup_duty take_duty(struct setup_duty duties[SETUP_DUTIES_MAX], const char *unit)
{
    struct setup_duty duty = {.unit = unit};
    for (size_t i = 0; i < SETUP_DUTIES_MAX; i++) {
        if (duties[i].unit != NULL && strcmp(duties[i].unit, unit) == 0) {
            duty = duties[i];
            duties[i].unit = NULL;
        }
    }
    return duty;
}

static void look_at_unit(struct setup *setup, const char *properties,
                         struct setup_duty duties[SETUP_DUTIES_MAX], struct rpc_host *host)
{
    const char *unit = setup_file_value(setup, properties, "Id");
    const char *suffix = unit != NULL ? strrchr(unit, '.') : NULL;
    if (suffix == NULL) {
        return;
    }
    if (strcmp(suffix, ".service") == 0) {
        unit = setup_text(setup, "%.*s", (int)(suffix - unit), unit);
    }
    if (has_value(setup, properties, "ActiveState", "failed")) {
        host->backup_failed |= strcmp(unit, "muster-snapshot") == 0;
    }
    /* During another attempt, the result of the last one stands. */
    if (strcmp(unit, SETUP_COPY_UNIT) == 0 &&
        !has_value(setup, properties, "ActiveState", "activating")) {
        host->copy_failed = has_value(setup, properties, "ActiveState", "failed");
    }
    const struct setup_duty duty = take_duty(duties, unit);
    add_service(setup, properties, &duty, &host->services);
}

/* systemctl prints a paragraph for each unit. A pattern finds only those that are enabled or have run. */
static struct status look_at_services(struct setup *setup, struct rpc_host *host)
{
    static const char *const argv[] = {"systemctl",
                                       "show",
                                       "-a",
                                       "--property=Id,ActiveState,SubState,UnitFileState",
                                       SETUP_SYSLOG_UNIT,
                                       SETUP_PAGE_UNIT,
                                       SETUP_NOTICES_UNIT,
                                       SETUP_BACKUP_UNIT,
                                       "muster-snapshot",
                                       SETUP_COPY_UNIT,
                                       "muster-syslog@*",
                                       "muster-feed@*",
                                       NULL};
    struct setup_duty duties[SETUP_DUTIES_MAX] = {0};
    char *text = setup_text(setup, "%*s", (int)UNITS_TEXT_SIZE, "");
    if (program_capture(argv, text, UNITS_TEXT_SIZE) != 0) {
        return fail(STATUS_IO, "systemctl does not show the services: %.*s",
                    (int)strcspn(text, "\n"), text);
    }
    host->set_up = setup_list_duties(setup->cli, duties) > 0;
    while (text != NULL) {
        char *end = strstr(text, "\n\n");
        if (end != NULL) {
            *end++ = '\0';
        }
        look_at_unit(setup, text, duties, host);
        text = end;
    }
    for (size_t i = 0; i < SETUP_DUTIES_MAX; i++) {
        if (duties[i].unit != NULL) {
            add_service(setup, "", &duties[i], &host->services);
        }
    }
    return OK;
}

/* ---- Backups and the key ---- */

/* Empty if it cannot be read. */
static const char *text_of(struct setup *setup, const char *path)
{
    struct setup_file file;
    return failed(setup_file_read(setup, path, &file)) ? "" : file.text;
}

struct found_file {
    /* NULL: there is none. */
    const char *path;
    uint64_t written_ms;
};

static struct found_file find_newest_until(struct setup *setup, const char *pattern,
                                           uint64_t until_ms)
{
    struct found_file newest = {0};
    glob_t found = {0};
    const size_t count = glob(pattern, GLOB_NOCHECK, NULL, &found) == 0 ? found.gl_pathc : 0;
    for (size_t i = 0; i < count; i++) {
        struct stat facts;
        if (stat(found.gl_pathv[i], &facts) == 0 && S_ISREG(facts.st_mode) &&
            1000 * (uint64_t)facts.st_mtime >= newest.written_ms &&
            1000 * (uint64_t)facts.st_mtime <= until_ms) {
            newest = (struct found_file){setup_text(setup, "%s", found.gl_pathv[i]),
                                         1000 * (uint64_t)facts.st_mtime};
        }
    }
    globfree(&found);
    return newest;
}

static struct found_file find_newest(struct setup *setup, const char *pattern)
{
    return find_newest_until(setup, pattern, UINT64_MAX);
}

/* The key that setup has noted comes first, because one in the usual places may be an earlier cluster's. No key is read. */
static const char *find_key(struct setup *setup, const char *folder)
{
    char *lines = setup_text(setup, "%s", text_of(setup, SETUP_FOLDER "/recovery-key.path"));
    for (const char *line = strsep(&lines, "\n"); line != NULL; line = strsep(&lines, "\n")) {
        if (line[0] == '/' && find_newest(setup, line).path != NULL &&
            !snapshot_folder_is_remote(line)) {
            return line;
        }
    }
    const char *const folders[] = {"/root", SETUP_FOLDER, folder};
    for (size_t i = 0; i < COUNT(folders); i++) {
        const char *first = setup_text(setup, "%s/muster-recovery.key", folders[i]);
        const char *path = find_newest(setup, first).path;
        if (path == NULL) {
            path = find_newest(setup, setup_text(setup, "%s.[0-9]*", first)).path;
        }
        if (path != NULL) {
            return path;
        }
    }
    return find_newest(setup, setup_text(setup, "%s/*.key", folder)).path;
}

static void look_at_backups(struct setup *setup, struct rpc_host *host)
{
    const char *named =
        setup_file_value(setup, text_of(setup, SETUP_FOLDER "/snapshot.conf"), "FOLDER");
    const char *folder = named != NULL ? named : BACKUP_FOLDER;
    const char *pattern = setup_text(setup, "%s/muster-*.snapshot", folder);
    host->backup_at_ms = find_newest_until(setup, pattern, clock_now_ms() + FUTURE_MS).written_ms;
    kept_backups_report(setup->cli, folder);
    host->backup_failed |= access(SETUP_BACKUP_FAILED_PATH, F_OK) == 0;
    host->copy_failed |=
        access(SETUP_COPY_FAILED_PATH, F_OK) == 0 && access(SETUP_COPY_PATH, F_OK) == 0;
    host->backup_remote = snapshot_folder_is_remote(folder);
    const char *key = find_key(setup, folder);
    if (key != NULL) {
        char *path = setup_text(setup, "%s", key);
        typed_text_blank(path, strlen(path));
        host->key_file = slice_cut(slice_of(path), RPC_HOST_TEXT_SIZE_MAX);
    }
}

/* ---- The command ---- */

/* The exit code. With `is_quiet`, a failure is not explained. */
static int report(struct cli *cli, bool is_quiet, bool *copy_failed)
{
    struct setup setup = {.cli = cli};
    struct rpc_service services[RPC_HOST_SERVICES_MAX];
    struct rpc_host host = {.services.items = services, .copy_failed = *copy_failed};
    struct rpc_done done;
    struct connection_error error;
    const struct status status = look_at_services(&setup, &host);
    if (failed(status)) {
        return is_quiet ? CLI_EXIT_ERROR : cli_explain_status(cli, status);
    }
    *copy_failed = host.copy_failed;
    look_at_backups(&setup, &host);
    if (!cli_has(cli, "--watch")) {
        return cli_call(cli, RPC_NODE_REPORT, &host, NULL);
    }
    if (failed(cli_try(cli, RPC_NODE_REPORT, &host, &done, &error))) {
        return is_quiet ? CLI_EXIT_ERROR : cli_explain(cli, &error);
    }
    return 0;
}

static int run_node_report(struct cli *cli)
{
    struct setup setup = {.cli = cli};
    const char *const named = cli->connect.socket_path;
    bool copy_failed = false;
    for (int exit_code = 0;; cmd_pause(REPORT_EVERY_MS)) {
        if (named == NULL) {
            cli->connect.socket_path =
                setup_file_value(&setup, text_of(&setup, SETUP_FOLDER "/musterd.conf"), "socket");
        }
        exit_code = report(cli, exit_code != 0, &copy_failed);
        if (!cli_has(cli, "--watch")) {
            return exit_code;
        }
        connection_close(cli->connection);
        cli->connection = NULL;
        arena_release(&cli->arena);
    }
}

const struct cli_command node_report_commands[] = {
    {
        .words = "node report",
        .is_hidden = true,
        .summary = "Tell the node of this host's services and backups, as muster-duties does",
        .example = "muster node report",
        .options = CLI_OPTIONS(CLI_FLAG("--watch", "Report again every five seconds")),
        .run = run_node_report,
    },
    {0},
};
