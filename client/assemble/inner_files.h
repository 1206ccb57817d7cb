/*
 * The limit on the files inside a message's archives. Without it, one zip of many files would push the message's own
 * attachments and links out of its record.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef INNER_FILES_H
#define INNER_FILES_H

#include "parse/mail_logs_line.h"
#include "protocol/record.h"
#include "protocol/record_verdict.h"

#define INNER_FILES_MAX 20U
/* The scanner interleaves the lines of a few messages, whose MIDs are close together. */
#define INNER_FILES_MESSAGES 256U

/* Zero-initialised, no file was seen. */
struct inner_files {
    uint64_t mids[INNER_FILES_MESSAGES];
    uint64_t counts[INNER_FILES_MESSAGES];
};

/* Whether to keep the event. A file with a finding is always kept. The first file past the limit becomes a verdict that
 * marks the list as cut. */
static inline bool inner_files_admit(struct inner_files *files, struct mail_event *event)
{
    if (!event->is_inner_file || event->is_unclear || record_verdict_class(event->third) != NULL) {
        return true;
    }
    const size_t slot = event->mid % INNER_FILES_MESSAGES;
    files->counts[slot] = files->mids[slot] == event->mid ? files->counts[slot] + 1 : 1;
    files->mids[slot] = event->mid;
    if (files->counts[slot] > INNER_FILES_MAX) {
        event->text = event->more = event->fourth = (struct slice){0};
        event->third = slice_of(RECORD_VERDICT_FILES_CUT);
    }
    return files->counts[slot] <= INNER_FILES_MAX + 1;
}

#endif
