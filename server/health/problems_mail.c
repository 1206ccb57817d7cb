/*
 * Problems of the mail itself: malware that was delivered before its verdict came.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/clock.h"
#include "merge/file_verdicts.h"
#include "problem_list.h"

#define LISTED_MAX 20U

void problems_mail(struct daemon *daemon, struct problem_list *list)
{
    struct file_alert alerts[LISTED_MAX];
    size_t count =
        daemon->file_verdicts == NULL
            ? 0
            : file_verdicts_alerts(daemon->file_verdicts, clock_now_ms(), alerts, LISTED_MAX);
    for (size_t i = 0; i < count && i < LISTED_MAX; i++) {
        topic_of(list, "malware", alerts[i].sha256);
        add_told(list, view_text(list->arena, "%.*s", SLICE_ARG(alerts[i].text)),
                 view_text(list->arena,
                           "Remove it from their mailboxes. `muster records search sha256 %.*s` "
                           "lists all messages with this file.",
                           SLICE_ARG(alerts[i].sha256)));
    }
    if (count > LISTED_MAX) {
        topic(list, "malware");
        add(list,
            view_text(list->arena, "%zu more malicious files were delivered", count - LISTED_MAX),
            "`muster records search verdict malware result delivered` lists the messages.");
    }
}
