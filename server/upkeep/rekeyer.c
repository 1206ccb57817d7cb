/*
 * Which keys an older record gets.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rekeyer.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/number.h"
#include "merge/message_story.h"
#include "protocol/record_route.h"
#include "retention/deletion_rules.h"
#include "store/command.h"

/* This runs on the loop: bytes of records that one command reads, and of keys that it carries. */
#define READ_SIZE_MAX ((size_t)2 << 20U)
#define KEYS_SIZE_MAX ((size_t)1 << 20U)

/* Of 256 sequences; beside those for the records that arrived since the previous command. */
#define STEPS 16
#define RECORDS_OF_STEP 256

_Static_assert(RECORD_KEYS_LEVEL == STORE_LEVEL_REKEY &&
                   RECORD_KEYS_LEVEL_MAX == STORE_KEY_LEVEL_MAX,
               "the store marks the records that have them");

/* ---- The keys of one record ---- */

struct key_set {
    struct index_key *items;
    size_t count;
    size_t count_max;
    /* A sorted copy of the first items: a large mailing has too many keys to compare each with each. */
    struct index_key *sorted;
    size_t sorted_count;
    /* The stored bodies tell each recipient's result. */
    bool knows_results;
    /* The message has come from another of the site's gateways, whose address is no key any more. */
    bool is_handed_over;
};

static int compare_keys(const void *left, const void *right)
{
    const struct index_key *one = left;
    const struct index_key *other = right;
    if (one->kind != other->kind) {
        return one->kind < other->kind ? -1 : 1;
    }
    return slice_compare(one->value, other->value);
}

static void sort_keys(struct key_set *set, struct arena *arena)
{
    set->sorted = arena_alloc(arena, set->count, sizeof *set->sorted);
    set->sorted_count = set->count;
    memcpy(set->sorted, set->items, set->count * sizeof *set->sorted);
    qsort(set->sorted, set->count, sizeof *set->sorted, compare_keys);
}

static bool has_key(const struct key_set *set, uint64_t kind, struct slice value)
{
    const struct index_key key = {.kind = kind, .value = value};
    if (bsearch(&key, set->sorted, set->sorted_count, sizeof key, compare_keys) != NULL) {
        return true;
    }
    for (size_t i = set->sorted_count; i < set->count; i++) {
        if (set->items[i].kind == kind && slice_equal(set->items[i].value, value)) {
            return true;
        }
    }
    return false;
}

/*
 * Whether the record keeps exactly its old keys of a kind. A count subtracts the keys of a replaced
 * record where its successor stands. The old runs still answer for the successor when the new ones
 * have reached the record, so a key that reports count by must be the same in both. Once a
 * web request has been through a pass, retention goes by these keys, too.
 */
static bool stays(const struct outdated_record *record, uint64_t kind)
{
    const bool is_retained_by_keys = record->level > 0 && record->view.kind == RECORD_WEB;
    bool is_result = kind == RECORD_KEY_DISPOSITION || kind == RECORD_KEY_VERDICT;
    return kind >= RECORD_KEY_KIND_END || ((record->is_replaced || is_retained_by_keys) &&
                                           (kind == RECORD_KEY_CLASS || kind == RECORD_KEY_SERIAL ||
                                            (is_result && !record->is_bare)));
}

/* An earlier leader found that copies count instead of the message, perhaps by fields that a
 * cluster of level 1 did not store. */
static bool was_left_uncounted(const struct outdated_record *record)
{
    for (size_t i = 0; i < record->keys.count; i++) {
        if (record->keys.items[i].kind == RECORD_KEY_CLASS) {
            return false;
        }
    }
    return !record->is_bare;
}

static void add_new_keys(struct key_set *set, const struct outdated_record *record,
                         const struct record_key_list *keys)
{
    bool is_uncounted = was_left_uncounted(record);
    for (size_t i = 0; i < keys->count && set->count < set->count_max; i++) {
        enum record_key_kind kind = keys->items[i].kind;
        if (!stays(record, kind) && !(is_uncounted && kind == RECORD_KEY_CLASS)) {
            set->items[set->count++] =
                (struct index_key){.kind = kind, .value = keys->items[i].value};
        }
    }
}

/* An old key can be of a field that a cluster of level 1 did not store, or of a record that was
 * trimmed. It is kept in its new form. Classes, verdicts and the TLS on arrival are judged anew instead,
 * and so are known results: below level 4, a retry could make a record with an earlier result current. */
static void carry_over(struct key_set *set, const struct index_key *old, struct arena *arena)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice value;
    if (old->kind == RECORD_KEY_CLASS || old->kind == RECORD_KEY_VERDICT ||
        old->kind == RECORD_KEY_TLS_IN ||
        ((old->kind == RECORD_KEY_DISPOSITION || old->kind == RECORD_KEY_REASON) &&
         set->knows_results) ||
        ((old->kind == RECORD_KEY_IP || old->kind == RECORD_KEY_NETWORK) && set->is_handed_over) ||
        set->count == set->count_max || has_key(set, old->kind, old->value) ||
        slice_equal(old->value, slice_of(RECORD_KEY_OVERFLOW)) ||
        !record_key_normalise((enum record_key_kind)old->kind, old->value, buffer, &value) ||
        has_key(set, old->kind, value)) {
        return;
    }
    set->items[set->count++] =
        (struct index_key){.kind = old->kind, .value = arena_copy(arena, value)};
}

static void choose_keys(struct key_set *set, const struct outdated_record *record,
                        const struct record_key_list *keys, struct arena *arena)
{
    const struct index_key *old = record->keys.items;
    for (size_t i = 0; i < record->keys.count && set->count < set->count_max; i++) {
        if (stays(record, old[i].kind)) {
            set->items[set->count++] = old[i];
        }
    }
    add_new_keys(set, record, keys);
    sort_keys(set, arena);
    for (size_t i = 0; i < record->keys.count; i++) {
        if (!stays(record, old[i].kind)) {
            carry_over(set, &old[i], arena);
        }
    }
}

/* What reads the other records of messages. */
struct reader {
    struct store *store;
    struct arena *arena;
    /* Of the keys that they get. */
    uint64_t level;
    size_t read_size;
};

/* The newest revisions with this record's serial and id, oldest first. */
static struct status read_revisions(struct reader *reader, const struct record_view *own,
                                    struct codec_list *out)
{
    struct record_view *views = arena_alloc(reader->arena, STORY_REVISIONS_MAX, sizeof *views);
    struct story_query query = {
        .kind = own->kind, .serial = own->serial, .id = own->id, .below = UINT64_MAX};
    struct status status = OK;
    *out = (struct codec_list){0};
    while (!failed(status) && out->count < STORY_REVISIONS_MAX && query.below > 0) {
        struct record_view *view = &views[STORY_REVISIONS_MAX - 1 - out->count];
        status = store_earlier(reader->store, reader->arena, &query, view);
        if (!failed(status)) {
            query.below = view->revision;
            reader->read_size += view->body.size;
            *out = (struct codec_list){.items = view, .count = out->count + 1};
        }
    }
    return status.code == STATUS_NOT_FOUND ? OK : status;
}

/* Replace `*whole` by the message that a search shows for this record. */
static struct status read_message(struct reader *reader, const struct record_view *own,
                                  struct message_record *whole)
{
    struct codec_list revisions;
    struct codec_list list = {0};
    struct status status = read_revisions(reader, own, &revisions);
    if (!failed(status) && revisions.count > 0 &&
        ((const struct record_view *)revisions.items)->revision <= own->revision) {
        status = message_stories_group(&revisions, reader->arena, &list);
    }
    const struct message_story *stories = list.items;
    for (size_t i = 0; !failed(status) && i < list.count; i++) {
        if (stories[i].newest.revision >= own->revision) {
            *whole = stories[i].whole;
            break;
        }
    }
    return status;
}

/* A body that does not decode gives no keys; the record then keeps its old ones. */
static struct status read_keys(struct reader *reader, const struct outdated_record *record,
                               struct record_key_list *out, struct key_set *set)
{
    struct message_record whole;
    struct status status =
        codec_decode(&message_record_codec, CODEC_SHORT, record->view.body, reader->arena, &whole);
    *out = (struct record_key_list){0};
    if (!failed(status) && record->has_others) {
        status = read_message(reader, &record->view, &whole);
    }
    if (!failed(status)) {
        /* A pass that an earlier release began ends with the present keys. The next pass then finds
         * that these records keep their keys. */
        record_keys_at_level(&whole, number_max(reader->level, STORE_LEVEL_MIN), reader->arena,
                             out);
    }
    set->knows_results = !failed(status) && whole.outcomes.count > 0;
    set->is_handed_over = !failed(status) && message_count_relations(&whole, MESSAGE_HANDED_BY) > 0;
    return status.code == STATUS_INVALID ? OK : status;
}

static bool is_unchanged(const struct key_set *set, const struct outdated_record *record)
{
    const struct index_key *old = record->keys.items;
    bool is_same = set->count == record->keys.count;
    for (size_t i = 0; is_same && i < record->keys.count; i++) {
        is_same = has_key(set, old[i].kind, old[i].value);
    }
    return is_same;
}

/* Nothing if the record keeps its keys, as most web requests do: it then stays compressed. */
static struct status pack_keys(struct reader *reader, const struct outdated_record *record,
                               struct buffer *out)
{
    const struct record_put put = {
        .serial = record->view.serial, .id = record->view.id, .body = record->view.body};
    struct record_key_list keys;
    struct key_set set = {0};
    /* The revision below an interim record gets the keys of the whole message. */
    if (record->view.interim != 0) {
        return OK;
    }
    struct status status = read_keys(reader, record, &keys, &set);
    if (failed(status)) {
        return wrap(status, "record %llu", (unsigned long long)record->view.sequence);
    }
    const size_t count = keys.count + record->keys.count;
    set.items = arena_alloc(reader->arena, count, sizeof *set.items);
    set.count_max = number_min(count, STORE_RECORD_KEYS_MAX);
    bool done = true;
    choose_keys(&set, record, &keys, reader->arena);
    if (reader->level > STORE_LEVEL_REKEY && is_unchanged(&set, record)) {
        set.count = 0;
    }
    for (size_t i = 0;
         done && i < set.count && out->size + STORE_KEY_SIZE_MAX + 3 <= STORE_KEYS_SIZE_MAX; i++) {
        done = record_put_pack_key(&put, &set.items[i], out);
    }
    return done ? OK : fail(STATUS_NO_MEMORY, "index older records");
}

/* ---- The command ---- */

/* Of as many of the records as fit. */
static struct status make_command(struct store *store, struct arena *arena,
                                  const struct rekey_work *work, struct index_rekey *out)
{
    const struct outdated_record *records = work->records.items;
    struct record_rekey *rekeys = arena_alloc(arena, work->records.count, sizeof *rekeys);
    struct status status = OK;
    struct buffer packed = {0};
    size_t read_size = 0;
    size_t keys_size = 0;
    size_t count = 0;
    for (; count < work->records.count && read_size < READ_SIZE_MAX && keys_size < KEYS_SIZE_MAX &&
           !failed(status);
         count++) {
        struct arena scratch = {0};
        struct reader reader = {.store = store,
                                .arena = &scratch,
                                .level = work->level != 0 ? work->level : STORE_LEVEL_REKEY};
        buffer_clear(&packed);
        status = pack_keys(&reader, &records[count], &packed);
        rekeys[count] =
            (struct record_rekey){.sequence = records[count].view.sequence,
                                  .packed_keys = arena_copy(arena, buffer_slice(&packed))};
        read_size += reader.read_size;
        keys_size += packed.size;
        arena_release(&scratch);
    }
    buffer_release(&packed);
    *out = (struct index_rekey){
        .after = work->after,
        .through = count < work->records.count ? records[count].view.sequence - 1 : work->through,
        .records = {.items = rekeys, .count = count},
        .level = work->level,
    };
    return status;
}

/* Records grow by their new keys, so wait while retention is making space. */
static bool has_space(struct rekeyer *rekeyer, struct store *store)
{
    struct store_size size;
    store_size(store, &size);
    bool is_short = size.used > size.max / 100 * RETENTION_FULL_PERCENT;
    if (is_short && !rekeyer->lacks_space) {
        log_event(LOG_LEVEL_WARNING, "older records wait to be indexed: the store is nearly full",
                  log_u64("used", size.used), log_u64("max", size.max));
    }
    rekeyer->lacks_space = rekeyer->lacks_space || is_short;
    return !is_short;
}

struct status rekeyer_next(struct rekeyer *rekeyer, struct store *store, struct arena *arena,
                           struct index_rekey *out)
{
    struct export_view export;
    struct rekey_work work;
    struct status status = store_rekey_work(store, arena, 0, 0, &work);
    if (failed(status) || !has_space(rekeyer, store)) {
        return failed(status) ? status : (struct status){.code = STATUS_NOT_FOUND};
    }
    status = store_rekey_work(store, arena, STORE_REKEY_MAX, READ_SIZE_MAX, &work);
    status = failed(status) ? status : store_export(store, arena, &export);
    status = failed(status) ? status : make_command(store, arena, &work, out);
    if (failed(status)) {
        return status;
    }
    if (work.records.count > 0 && !rekeyer->has_begun) {
        rekeyer->has_begun = true;
        log_event(LOG_LEVEL_INFO, "indexing older records", log_u64("after", work.after),
                  log_u64("last", export.last_sequence));
    }
    uint64_t arrived =
        rekeyer->last_sequence == 0 ? 0 : export.last_sequence - rekeyer->last_sequence;
    uint64_t steps = STEPS + arrived / RECORDS_OF_STEP;
    out->steps = steps < STORE_CONVERT_MAX ? steps : STORE_CONVERT_MAX;
    rekeyer->last_sequence = export.last_sequence;
    return OK;
}

void rekeyer_note(struct rekeyer *rekeyer, bool is_done)
{
    if (is_done && rekeyer->has_begun) {
        rekeyer->has_begun = false;
        log_event(LOG_LEVEL_INFO, "older records are indexed", log_u64("level", STORE_LEVEL));
    }
}
