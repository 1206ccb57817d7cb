/*
 * Reading the stored revisions of one serial and MID, from the highest down.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "revision_walk.h"

#include "message_merge.h"
#include "protocol/record_email.h"
#include "protocol/roster.h"

bool revision_reader_continues(const struct revision_reader *reader,
                               const struct message_record *earlier,
                               const struct message_record *later)
{
    uint64_t level = 0;
    return message_continues(earlier, later) &&
           (!message_replaces_held(earlier, later) || failed(store_level(reader->store, &level)) ||
            level < RECORD_EMAIL_LEVEL);
}

void revision_walk_init(struct revision_walk *walk, struct revision_reader *reader,
                        const struct message_record *record, size_t steps_max)
{
    *walk = (struct revision_walk){.reader = reader, .steps_left = steps_max};
    walk->query = (struct story_query){.kind = record_form_of(record)->kind,
                                       .serial = record->serial,
                                       .id = slice_of(message_record_id(record, walk->id)),
                                       .below = UINT64_MAX,
                                       .time_ms = record->start_ms};
}

/* Late parts, and other messages with the MID, can have come between an interim record and its base. */
static struct status read_base(struct revision_walk *walk, uint64_t start_ms)
{
    struct revision_reader *reader = walk->reader;
    const struct record_query late = {.keys = {STORE_KEY_LATE}, .key_count = 1};
    struct story_query query = walk->query;
    struct record_view view = {.revision = query.below};
    struct message_record base = {0};
    struct status status = OK;
    query.after_sequence = 0;
    query.fits = &late;
    query.skips_interim = true;
    bool is_found = false;
    for (size_t i = 0; !failed(status) && !is_found && view.revision > 0 && i < MESSAGE_PARTS_MAX;
         i++) {
        query.below = view.revision;
        status = store_earlier(reader->store, reader->arena, &query, &view);
        reader->read_size += failed(status) ? 0 : view.body.size;
        if (!failed(status) && !view.fits) {
            status =
                codec_decode(&message_record_codec, CODEC_SHORT, view.body, reader->arena, &base);
            is_found = !failed(status) && base.start_ms == start_ms && base.roster.size > 0;
        }
    }
    walk->base_revision = view.revision;
    walk->base_start_ms = start_ms;
    walk->base_roster = is_found ? base.roster : (struct slice){0};
    return status.code == STATUS_NOT_FOUND ? OK : status;
}

static struct status complete_roster(struct revision_walk *walk, struct message_record *record)
{
    if (walk->interim == 0) {
        walk->base_revision = walk->query.below;
        walk->base_start_ms = record->start_ms;
        walk->base_roster = record->roster;
        return OK;
    }
    const bool has_base = walk->base_revision != 0 && walk->base_revision < walk->query.below &&
                          walk->base_start_ms == record->start_ms;
    const struct status status = has_base ? OK : read_base(walk, record->start_ms);
    if (!roster_update(walk->base_roster, record->roster, walk->reader->arena, &record->roster)) {
        walk->base_roster = (struct slice){0};
    }
    return status;
}

struct status revision_walk_next(struct revision_walk *walk, struct message_record *out)
{
    struct revision_reader *reader = walk->reader;
    if (walk->steps_left == 0 || walk->query.below == 0 || revision_reader_is_spent(reader)) {
        return fail(STATUS_NOT_FOUND, "there is no further revision");
    }
    struct record_view view;
    struct status status = store_earlier(reader->store, reader->arena, &walk->query, &view);
    if (failed(status)) {
        return status;
    }
    walk->steps_left--;
    walk->query.below = view.revision;
    walk->sequence = view.sequence;
    walk->fits = view.fits;
    walk->is_out_of_order = view.is_out_of_order;
    walk->interim = view.interim;
    reader->read_size += view.body.size;
    status = codec_decode(&message_record_codec, CODEC_SHORT, view.body, reader->arena, out);
    return failed(status) ? status : complete_roster(walk, out);
}
