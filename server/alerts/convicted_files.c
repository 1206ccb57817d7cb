/*
 * Looking up the verdicts on each file of a message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "convicted_files.h"

#include "base/array.h"
#include "merge/file_conviction.h"
#include "merge/file_withdrawal.h"
#include "protocol/record_names.h"
#include "protocol/search_terms.h"
#include "reports/malware.h"

/* Read for each file, the newest first. */
#define VERDICTS_MAX 16

static struct slice first_threat(const struct message_record *record)
{
    struct slice threats[RECORD_NAMES_MAX] = {0};
    (void)record_names(record, RECORD_NAME_THREAT, threats);
    return threats[0];
}

static bool has_verdict(const struct message_record *message, const struct message_record *verdict)
{
    return verdict->verdicts.count > 0 &&
           slices_have(message->verdicts.items, message->verdicts.count,
                       verdict->verdicts.items[0]);
}

static void remove_verdict(union codec_texts *verdicts, struct slice verdict)
{
    struct slice *all = verdicts->items;
    for (size_t i = 0; i < verdicts->count; i++) {
        if (slice_equal(all[i], verdict)) {
            all[i] = all[--verdicts->count];
            return;
        }
    }
}

static bool has_file(const struct convicted_files *files, struct slice sha256)
{
    bool found = false;
    for (size_t i = 0; i < files->count; i++) {
        found |= slice_equal(files->items[i].file.sha256, sha256);
    }
    return found;
}

static bool has_threat(const struct convicted_files *files, struct slice threat)
{
    bool found = false;
    for (size_t i = 0; i < files->count && threat.size > 0; i++) {
        found |= slice_equal(files->items[i].threat, threat);
    }
    return found;
}

bool convicted_files_include(const struct convicted_files *earlier,
                             const struct convicted_file *one)
{
    if (has_threat(earlier, one->threat)) {
        return true;
    }
    /* A later line may be the first to give the only file's digest. */
    return !earlier->is_guess &&
           (has_file(earlier, one->file.sha256) || has_file(earlier, (struct slice){0}));
}

/* Verdict records have no key of their own, but few messages share these two with them. */
static struct record_query query_verdicts(void)
{
    return (struct record_query){
        .keys = {{RECORD_KEY_DISPOSITION, slice_of(message_disposition_name(MESSAGE_FINISHED))},
                 {RECORD_KEY_VERDICT, slice_of("malware")}},
        .key_count = 2,
        .kind = RECORD_MESSAGE,
    };
}

bool convicted_files_may_be_newer(struct store *store, uint64_t since_ms, struct arena *arena)
{
    struct record_query query = query_verdicts();
    struct codec_list page = {0};
    uint64_t next = 0;
    query.since_ms = since_ms;
    return failed(store_find(store, arena, &query, 1, &page, &next)) || page.count > 0 || next != 0;
}

/* The file's withdrawn verdicts are taken out of `standing`. */
static struct status examine_file(struct store *store, const struct message_record *message,
                                  struct message_attachment file, struct arena *arena,
                                  union codec_texts *standing, struct convicted_files *out)
{
    struct record_query query = query_verdicts();
    /* The rarest key comes first. */
    query.keys[query.key_count++] = query.keys[0];
    query.keys[0] = (struct index_key){RECORD_KEY_SHA256, file.sha256};
    struct codec_list page = {0};
    struct record_position position = {0};
    struct status status = store_find_newest(store, arena, &query, VERDICTS_MAX, &page, &position);
    struct withdrawal_search withdrawal = {0};
    while (!failed(status) && page.count > 0 && withdrawal.state != WITHDRAWAL_KNOWN) {
        status = file_withdrawal_step(store, arena, file.sha256, &withdrawal);
    }
    for (size_t i = 0; !failed(status) && i < page.count; i++) {
        struct message_record record;
        status = codec_decode(&message_record_codec, CODEC_SHORT,
                              ((const struct record_view *)page.items)[i].body, arena, &record);
        if (failed(status) || !record_is_file_verdict(&record)) {
            continue;
        }
        if (file_withdrawal_holds(withdrawal.found) && record.verdicts.count > 0) {
            remove_verdict(standing, *record.verdicts.items);
            continue;
        }
        out->newest_ms = record.last_ms > out->newest_ms ? record.last_ms : out->newest_ms;
        if (has_verdict(message, &record) && !has_file(out, file.sha256) &&
            !has_threat(out, first_threat(&record))) {
            out->items[out->count++] = (struct convicted_file){file, first_threat(&record)};
        }
    }
    return status;
}

/* The first file that the message's own verdicts name; NULL if there is none. */
static const struct message_attachment *find_named(const struct message_record *message)
{
    for (size_t i = 0; i < message->attachments.count; i++) {
        const struct message_attachment *file = &message->attachments.items[i];
        if (file_is_convicted(message, file->sha256) ||
            file_conviction_shared(message, file->sha256).size > 0) {
            return file;
        }
    }
    return NULL;
}

struct status convicted_files_find(struct store *store, const struct message_record *message,
                                   struct arena *arena, struct convicted_files *out)
{
    const struct message_attachment *files = message->attachments.items;
    const size_t count = message->attachments.count;
    struct message_attachment likeliest = count == 1 ? files[0] : (struct message_attachment){0};
    struct status status = OK;
    struct slice verdicts[MESSAGE_VERDICTS_MAX];
    struct message_record standing = *message;
    standing.verdicts.items = verdicts;
    for (size_t i = 0; i < message->verdicts.count; i++) {
        verdicts[i] = message->verdicts.items[i];
    }
    *out = (struct convicted_files){0};
    for (size_t i = 0; i < count && i < MESSAGE_ATTACHMENTS_MAX && !failed(status); i++) {
        const uint64_t newest_ms = out->newest_ms;
        status = files[i].sha256.size > 0
                     ? examine_file(store, message, files[i], arena, &standing.verdicts, out)
                     : OK;
        likeliest = out->newest_ms > newest_ms ? files[i] : likeliest;
    }
    if (out->count == 0 && malware_finding_of(&standing) != NULL) {
        const struct message_attachment *named = find_named(message);
        out->is_guess = count > 1 && named == NULL;
        out->items[out->count++] =
            (struct convicted_file){named != NULL ? *named : likeliest, first_threat(&standing)};
    }
    return status;
}

void convicted_file_print(const struct convicted_file *one, const char *finding, struct buffer *out)
{
    const bool has_digest = one->file.sha256.size > 0;
    if (has_digest) {
        search_value_print(out, slice_of("sha256"), one->file.sha256);
    }
    if (one->threat.size > 0) {
        buffer_print(out, "%s", has_digest ? " or " : "");
        search_value_print(out, slice_of("threat"), one->threat);
    } else if (!has_digest) {
        buffer_print(out, "verdict:%s", finding);
    }
    buffer_print(out, " class:mail");
}
