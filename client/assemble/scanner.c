/*
 * Reading the logs of the AMP and anti-virus engines.
 *
 * A line with a digest or a finding becomes a supplement: a record with the message's MID and only what the line
 * says. The cluster folds it into the message, whichever of the two comes first. A verdict that names a file and
 * no message becomes a record of its own, see RECORD_DIRECTION_FILE.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "line_log.h"

#include "inner_files.h"
#include "mail_facts.h"

struct scanner {
    struct mail_facts facts;
    struct mail_draft draft;
    struct inner_files inner_files;
};

static struct status on_file_verdict(struct line_log *log, struct mail_draft *draft,
                                     const struct mail_event *event, uint64_t at_ms)
{
    mail_draft_file_verdict(draft, event, at_ms);
    return draft->record.icid == 0 ? line_log_other(log, log->line)
                                   : line_log_give(log, &draft->record);
}

static bool makes_record(const struct mail_event *event)
{
    return (event->kind == MAIL_FILE || event->kind == MAIL_FILE_VERDICT) &&
           (event->more.size > 0 || event->third.size > 0);
}

static struct status read_line(struct line_log *log, void *state, struct slice line)
{
    struct scanner *scanner = state;
    struct message_record *record = &scanner->draft.record;
    struct mail_frame frame;
    struct mail_event event = {0};
    uint64_t at_ms = 0;
    if (mail_frame_parse(line, &frame)) {
        event = mail_event_parse(frame.text);
        mail_appliances_continue(&log->appliances, &frame);
    }
    if (!event.by_scanner) {
        return line_log_other(log, line);
    }
    if (!makes_record(&event) && !event.is_unclear) {
        return OK;
    }
    log->written = frame.time;
    struct status status = line_log_from(log, frame.host);
    if (!failed(status) && !mail_frame_has_own_host(&frame)) {
        status = mail_appliances_apply_header(&log->appliances, log->position, &log->appliance);
    }
    if (failed(status)) {
        return status;
    }
    line_log_choose_zone(log, frame.host, (struct slice){0});
    if (!line_log_shown_time(log, frame.time, frame.last_time, &at_ms)) {
        return line_log_other(log, line);
    }
    if (event.is_unclear) {
        line_log_misread(log, slice_of(log->appliance->context.serial), frame.text);
    }
    if (!makes_record(&event) || !inner_files_admit(&scanner->inner_files, &event)) {
        return OK;
    }
    if (event.kind == MAIL_FILE_VERDICT) {
        return on_file_verdict(log, &scanner->draft, &event, at_ms);
    }
    const struct mail_event mark = {
        .kind = MAIL_VERDICT, .text = slice_of(MAIL_IMPLAUSIBLE_DATE), .by_scanner = true};
    buffer_clear(&scanner->facts.bytes);
    scanner->facts.cut = false;
    mail_facts_add(&scanner->facts, &event, at_ms);
    if (log->has_implausible_date) {
        mail_facts_add(&scanner->facts, &mark, at_ms);
    }
    mail_draft_build(&scanner->draft, &scanner->facts);
    record->mid = event.mid;
    record->start_ms = at_ms;
    record->last_ms = at_ms;
    record->revision = mail_supplement_revision(frame.text, at_ms);
    return line_log_give(log, record);
}

static void release(void *state)
{
    struct scanner *scanner = state;
    buffer_release(&scanner->facts.bytes);
    mail_draft_release(&scanner->draft);
}

const struct line_format scanner_format = {sizeof(struct scanner), read_line, release};
