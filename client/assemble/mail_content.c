/*
 * Choosing the verdicts and attachments that a record lists.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mail_content.h"

#include "parse/text_scan.h"
#include "protocol/record_details.h"
#include "protocol/record_verdict.h"

enum file_rank { FILE_NAMED, FILE_HASHED, FILE_HARMFUL, FILE_MALICIOUS };

/* The last harmless verdict of a full list that begins so, or NULL. */
static struct slice *find_harmless(struct slice verdicts[MESSAGE_VERDICTS_MAX], const char *start)
{
    for (size_t i = MESSAGE_VERDICTS_MAX; i > 0; i--) {
        if (slice_begins(verdicts[i - 1], start) && record_verdict_class(verdicts[i - 1]) == NULL) {
            return &verdicts[i - 1];
        }
    }
    return NULL;
}

/* In a full list: the last harmless verdict or, for a new class, the last that repeats one. Otherwise NULL. */
static struct slice *find_place(struct slice verdicts[MESSAGE_VERDICTS_MAX], const char *finding)
{
    struct slice *harmless = find_harmless(verdicts, "");
    if (harmless != NULL) {
        return harmless;
    }
    if (record_verdicts_have(verdicts, MESSAGE_VERDICTS_MAX, finding)) {
        return NULL;
    }
    for (size_t i = MESSAGE_VERDICTS_MAX - 1; i > 0; i--) {
        if (record_verdicts_have(verdicts, i, record_verdict_class(verdicts[i]))) {
            return &verdicts[i];
        }
    }
    return NULL;
}

void mail_content_add_verdict(struct mail_draft *draft, struct slice text)
{
    union codec_texts *list = &draft->record.verdicts;
    if (text.size == 0) {
        return;
    }
    for (size_t i = 0; i < list->count; i++) {
        if (slice_equal(draft->verdicts[i], text)) {
            return; /* The final verdict repeats the interim one. */
        }
    }
    if (list->count < MESSAGE_VERDICTS_MAX) {
        draft->verdicts[list->count++] = text;
        return;
    }
    draft->record.cut = true;
    const char *finding = record_verdict_class(text);
    /* A sender chooses the number of links, and must not hide a filter's log entry with them. */
    const bool matters = finding != NULL || slice_begins(text, RECORD_LOG_ENTRY);
    struct slice *place = matters ? find_harmless(draft->verdicts, "URL ") : NULL;
    if (place == NULL && finding != NULL) {
        place = find_place(draft->verdicts, finding);
    }
    if (place != NULL) {
        *place = text;
    }
}

void mail_content_add_link_verdict(struct mail_draft *draft, struct slice text)
{
    struct slice rest = text;
    struct slice link;
    struct slice category;
    if (slice_skip(&rest, "URL ") && scan_word(&rest, &link) &&
        slice_skip(&rest, "matched category ") && scan_until(&rest, " Condition:", &category)) {
        struct buffer usual = {0};
        char room[MESSAGE_TEXT_SIZE_MAX];
        buffer_print(&usual, "URL %.*s has category %.*s matched Condition:%.*s", SLICE_ARG(link),
                     SLICE_ARG(category), SLICE_ARG(rest));
        text = buffer_slice(&usual);
        text = arena_copy(&draft->arena,
                          text.size > sizeof room ? record_verdict_shorten(text, room) : text);
        buffer_release(&usual);
    }
    mail_content_add_verdict(draft, text);
}

static bool is_same_file(const struct message_attachment *known, struct slice name,
                         struct slice sha256)
{
    if (name.size == 0) {
        return slice_equal(known->sha256, sha256);
    }
    return slice_equal(known->name, name) &&
           (known->sha256.size == 0 || sha256.size == 0 || slice_equal(known->sha256, sha256));
}

static uint8_t rank_of(const struct mail_fact *fact, struct slice sha256)
{
    if (sha256.size > 0 && slice_is_caseless(fact->third, "MALICIOUS")) {
        return FILE_MALICIOUS;
    }
    if (mail_fact_finding(fact) != NULL) {
        return FILE_HARMFUL;
    }
    return sha256.size > 0 ? FILE_HASHED : FILE_NAMED;
}

static struct slice threat_of(const struct mail_fact *fact, uint8_t rank)
{
    return rank == FILE_MALICIOUS && !slice_ends(fact->fourth, ")")
               ? slice_cut(fact->fourth, RECORD_VERDICT_WORD_SIZE_MAX)
               : (struct slice){0};
}

static void complete_file(struct message_attachment *known, struct slice sha256,
                          struct slice threat)
{
    known->sha256 = sha256.size > 0 ? sha256 : known->sha256;
    known->threat = threat.size > 0 ? threat : known->threat;
}

void mail_content_add_file(struct mail_draft *draft, const struct mail_fact *fact,
                           struct slice sha256)
{
    union list_of_message_attachment *list = &draft->record.attachments;
    uint8_t *ranks = draft->attachment_ranks;
    uint8_t rank = rank_of(fact, sha256);
    const struct slice threat = threat_of(fact, rank);
    size_t place = 0;
    for (size_t i = 0; i < list->count; i++) {
        struct message_attachment *known = &draft->attachments[i];
        if (is_same_file(known, fact->text, sha256)) {
            complete_file(known, sha256, threat);
            ranks[i] = rank > ranks[i] ? rank : ranks[i];
            return;
        }
        place = ranks[i] <= ranks[place] ? i : place;
    }
    bool is_full = list->count == MESSAGE_ATTACHMENTS_MAX;
    draft->record.cut = draft->record.cut || is_full;
    if (!is_full) {
        place = list->count++;
    } else if (ranks[place] >= rank) {
        return;
    }
    draft->attachments[place] =
        (struct message_attachment){.name = fact->text, .sha256 = sha256, .threat = threat};
    ranks[place] = rank;
}

void mail_content_name_malicious_files(struct mail_draft *draft)
{
    const size_t count = draft->record.attachments.count;
    /* The verdict of a message with one file says it all. */
    if (count == 1 && !draft->record.cut && !draft->record.supplement) {
        draft->attachments[0].threat = (struct slice){0};
    }
    for (size_t i = 0; (count > 1 || draft->record.cut) && i < count; i++) {
        if (draft->attachment_ranks[i] == FILE_MALICIOUS) {
            struct buffer text = {0};
            buffer_print(&text, "MALICIOUS" RECORD_VERDICT_FILE_BEGIN "%.*s)",
                         SLICE_ARG(draft->attachments[i].sha256));
            mail_content_add_verdict(draft, arena_copy(&draft->arena, buffer_slice(&text)));
            buffer_release(&text);
        }
    }
}

void mail_content_join_files(struct mail_draft *draft)
{
    struct message_attachment *files = draft->attachments;
    size_t count = 0;
    for (size_t i = 0; i < draft->record.attachments.count; i++) {
        size_t place = 0;
        while (place < count && !is_same_file(&files[place], files[i].name, files[i].sha256)) {
            place++;
        }
        if (place == count || (files[i].name.size > 0 && files[i].sha256.size > 0)) {
            files[place] = files[i];
        }
        count += place == count;
    }
    draft->record.attachments.count = count;
}
