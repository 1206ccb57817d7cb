/*
 * Problems of the mail itself: malware that was delivered before its verdict came.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive/archiver.h"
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
    const struct status *recalled = &daemon->archiver->recall.status;
    for (size_t i = 0; i < count && i < LISTED_MAX; i++) {
        const bool is_partial = alerts[i].is_unasked && failed(*recalled);
        topic_of(list, "malware", alerts[i].sha256);
        add_told(list, view_text(list->arena, "%.*s", SLICE_ARG(alerts[i].text)),
                 view_text(list->arena,
                           "Remove it from their mailboxes.%s `muster records search sha256 %.*s` "
                           "lists all messages with this file.",
                           is_partial ? " Archived mail has not been searched yet." : "",
                           SLICE_ARG(alerts[i].sha256)));
    }
    if (failed(*recalled)) {
        topic(list, "archive_verdicts");
        add(list,
            view_text(list->arena, "archived mail has not been searched for malicious files: %s",
                      recalled->message),
            "More recipients may have them. See `muster archive status`; the search is repeated.");
    }
    if (count > LISTED_MAX) {
        topic(list, "malware");
        add(list,
            view_text(list->arena, "%zu more malicious files were delivered", count - LISTED_MAX),
            "`muster records search verdict malware result delivered` lists the messages.");
    }
}
