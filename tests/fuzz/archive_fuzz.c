/*
 * Fuzzing the archive: any valid record makes a document that is one line of JSON and gives its
 * bytes back; a changed document, census or bulk answer is refused or read, and never moves the mark too far.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive_bulk.h"
#include "archive_ledger.h"
#include "base/hex.h"
#include "fuzz_input.h"
#include "json_read.h"
#include "store/command.h"

#define BYTES_MAX 4096

static void fuzz_bulk(struct fuzz_input *input)
{
    uint8_t text[BYTES_MAX] = "{\"items\":[{\"index\":{\"status\":201}},{\"index\":{\"status\":429,"
                              "\"error\":{\"type\":\"t\",\"reason\":\"r\",\"root_cause\":[{}]}}}]}";
    size_t size = strlen((const char *)text);
    const struct record_view record = {
        .serial = slice_of("S"), .id = slice_of("1"), .observed_at_ms = fuzz_u64(input)};
    struct archive_bulk bulk = {.prefix = "muster"};
    uint64_t through = 9;
    archive_bulk_vacate(&bulk, (struct archive_action){3, 1}, &record);
    archive_bulk_vacate(&bulk, (struct archive_action){5, 1}, &record);
    fuzz_patches(input, text, &size, sizeof text);
    json_t *answer = json_read((struct slice){text, size});
    const struct status status = archive_bulk_read(&bulk, answer, &through);
    fuzz_must(failed(status) ? through == 2 || through == 4 : through == 9, "the mark fits");
    fuzz_must(slice_is_text(slice_of(status.message)), "the reason can be stored");
    json_decref(answer);
    archive_bulk_release(&bulk);
}

static void fuzz_census(struct fuzz_input *input, struct arena *arena)
{
    uint8_t text[BYTES_MAX] =
        "{\"aggregations\":{\"indices\":{\"buckets\":["
        "{\"key\":\"m-mail-2025.03\",\"doc_count\":2,\"last\":{\"value\":7.0}},"
        "{\"key\":\"m-web-2025.01-x\",\"doc_count\":1,\"last\":{\"value\":3}}]}}}";
    size_t size = strlen((const char *)text);
    union list_of_archive_month list;
    fuzz_patches(input, text, &size, sizeof text);
    fuzz_must(archive_answer_is_bounded((struct slice){text, size}), "a short answer is parsed");
    json_t *answer = json_read((struct slice){text, size});
    if (!failed(archive_ledger_read("m", answer, arena, &list))) {
        const struct archive_month *months = list.items;
        for (size_t i = 0; i < list.count; i++) {
            fuzz_must(archive_month_of(archive_month_start_ms(months[i].month)) == months[i].month,
                      "it is a month of the archive");
        }
    }
    json_decref(answer);
}

/* Takes the source over. False if the document is refused. */
static bool read_back(json_t *source, struct arena *arena, struct message_story *out)
{
    struct codec_list hits;
    json_t *answer =
        json_pack("{s:{s:[{s:o,s:[i,i]}]}}", "hits", "hits", "_source", source, "sort", 1, 1);
    const bool is_read = !failed(archive_query_read_hits(answer, arena, &hits));
    json_decref(answer);
    if (is_read) {
        fuzz_ok(archive_hit_story(hits.items, arena, out));
    }
    return is_read;
}

static void fuzz_stored(struct fuzz_input *input, struct slice stored, struct arena *arena)
{
    struct buffer bytes = {0};
    struct buffer text = {0};
    struct message_story story;
    fuzz_ok(base64url_decode(stored, &bytes));
    fuzz_patches(input, (uint8_t *)bytes.data, &bytes.size, bytes.capacity);
    fuzz_must(base64url_encode(buffer_slice(&bytes), &text) && buffer_try_append(&text, "", 1),
              "memory");
    (void)read_back(json_pack("{s:{s:s}}", "muster", "stored", text.data), arena, &story);
    buffer_release(&bytes);
    buffer_release(&text);
}

static void fuzz_document(struct fuzz_input *input, struct arena *arena)
{
    struct message_attachment file = {.name = fuzz_bytes(input, 40)};
    struct slice recipient = fuzz_bytes(input, 40);
    struct message_record record = {.serial = slice_of("S"),
                                    .mid = 1,
                                    .disposition = slice_of("delivered"),
                                    .attachments = {{&file, 1}},
                                    .recipients = {{&recipient, 1}},
                                    .recipient_count = 1};
    record.start_ms = record.last_ms = fuzz_u64(input);
    record.sender = fuzz_bytes(input, 40);
    record.from = fuzz_bytes(input, 40);
    record.subject = fuzz_bytes(input, 40);
    struct buffer body = {0};
    struct buffer text = {0};
    if (!failed(codec_encode(&message_record_codec, CODEC_SHORT, &record, &body)) &&
        !failed(message_record_check(&record))) {
        const struct record_view view = {
            .kind = 1, .serial = record.serial, .id = slice_of("1"), .body = buffer_slice(&body)};
        struct message_story story = {.whole = record, .revision_count = 1};
        archive_document_write(&(struct json_writer){.out = &text}, &story, &view);
        json_t *source = json_read(buffer_slice(&text));
        fuzz_must(source != NULL && memchr(text.data, '\n', text.size) == NULL, "one line of JSON");
        fuzz_stored(input, json_text(json_object_get(source, "muster"), "stored"), arena);
        fuzz_must(read_back(source, arena, &story) && slice_equal(story.newest.body, view.body),
                  "the record comes back");
    }
    buffer_release(&body);
    buffer_release(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fuzz_input input = {.at = data, .left = size};
    struct arena arena = {0};
    const unsigned target = fuzz_u8(&input) % 4;
    if (target == 0) {
        fuzz_bulk(&input);
    } else if (target == 2) {
        fuzz_census(&input, &arena);
    } else {
        fuzz_document(&input, &arena);
    }
    arena_release(&arena);
    return 0;
}
