/*
 * What `muster doctor` sees of this host beside its node: whether notices can be mailed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <unistd.h>

#include "doctor.h"

#define NOTIFY_PATH "/etc/muster/notify.conf"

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

void doctor_look_at_host(struct doctor *doctor)
{
    if (doctor->cli->connect.address != NULL || !has_recipients()) {
        return;
    }
    const char *sendmail = find_sendmail();
    doctor->group = "host";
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
