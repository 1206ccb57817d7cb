/*
 * What `muster doctor` sees of this host beside its node: its services, and whether notices can be mailed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <unistd.h>

#include "doctor.h"
#include "setup/setup_unit.h"

#define NOTIFY_PATH "/etc/muster/notify.conf"
#define SYSTEMCTL_NOT_ACTIVE 3

static bool has_recipients(void)
{
    static const char name[] = "MAIL_TO=";
    char line[1024];
    bool is_set = false;
    FILE *file = fopen(NOTIFY_PATH, "re");
    while (file != NULL && fgets(line, sizeof line, file) != NULL) {
        if (strncmp(line, name, sizeof name - 1) == 0) {
            const char *value = line + sizeof name - 1;
            is_set = value[strspn(value, " \"'\r\n")] != '\0';
        }
    }
    if (file != NULL) {
        (void)fclose(file);
    }
    return is_set;
}

/* In the search path that systemd gives to a service. */
static const char *find_sendmail(void)
{
    static const char *const paths[] = {"/usr/local/sbin/sendmail", "/usr/local/bin/sendmail",
                                        "/usr/sbin/sendmail", "/usr/bin/sendmail"};
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        if (access(paths[i], X_OK) == 0) {
            return paths[i];
        }
    }
    return NULL;
}

static void look_at_notices(struct doctor *doctor)
{
    if (!has_recipients()) {
        return;
    }
    const char *sendmail = find_sendmail();
    if (sendmail != NULL) {
        doctor_add(doctor, "notices", DOCTOR_OK, "ok",
                   doctor_text(doctor, "mailed through %s", sendmail), slice_of(""));
        return;
    }
    doctor_add(doctor, "notices", DOCTOR_WARNING, "no-sendmail",
               slice_of("they cannot be mailed: this host has no sendmail"),
               slice_of("Install a mail server, such as Exim or Postfix, and try it with `muster "
                        "notify send test --mail ADDRESS`."));
}

static int ask_systemd(const char *question, const char *unit)
{
    char said[SETUP_OUTPUT_SIZE];
    return setup_unit_spawn((const char *[]){"systemctl", question, unit, NULL}, said);
}

static void look_at_services(struct doctor *doctor)
{
    static const char *const units[] = {SETUP_SYSLOG_UNIT, SETUP_PAGE_UNIT, SETUP_NOTICES_UNIT,
                                        SETUP_BACKUP_UNIT};
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (ask_systemd("is-enabled", units[i]) == 0 &&
            ask_systemd("is-active", units[i]) == SYSTEMCTL_NOT_ACTIVE) {
            doctor_add(doctor, "service", DOCTOR_WARNING, "stopped",
                       doctor_text(doctor, "%s is enabled, but is not running", units[i]),
                       doctor_text(doctor, "See `journalctl -u %s`, then run `systemctl start %s`.",
                                   units[i], units[i]));
        }
    }
    if (setup_is_syslog_outdated(doctor->cli)) {
        doctor_add(doctor, "syslog", DOCTOR_WARNING, "outdated",
                   slice_of("its gateways, time zones or ports were changed on another host"),
                   slice_of("Run `muster setup` on this host."));
    }
}

void doctor_look_at_host(struct doctor *doctor)
{
    if (doctor->cli->connect.address == NULL && access(SETUP_FOLDER, F_OK) == 0) {
        doctor->group = "host";
        look_at_services(doctor);
        look_at_notices(doctor);
    }
}
