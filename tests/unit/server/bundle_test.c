/*
 * Bundles: what is delivered and what becomes a dead letter, whatever the cloud cannot stand.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "bundle.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "outbox_rows.h"
#include "store/command.h"

/* A cloud that refuses every request with a poisoned entity in it: those of whose sequences are
 * multiples of `every`, from `first` to `last`. */
struct poison {
    uint64_t every;
    uint64_t first;
    uint64_t last;
};

static bool is_poisoned(const struct poison *poison, uint64_t sequence)
{
    return poison->every > 0 && sequence >= poison->first && sequence <= poison->last &&
           sequence % poison->every == 0;
}

static bool has_poison(const struct bundle *bundle, const struct poison *poison)
{
    const struct bundle_range *range = &bundle->ranges[bundle->range_count - 1];

    for (size_t i = range->first; i < range->end; i++) {
        if (!bundle->entities[i].settled && is_poisoned(poison, bundle->entities[i].sequence)) {
            return true;
        }
    }
    return false;
}

/* Send until it is settled or says that it cannot go on. */
static enum bundle_progress run(struct bundle *bundle, const struct poison *poison,
                                size_t *requests)
{
    enum bundle_progress progress = BUNDLE_GOES_ON;
    struct buffer request = {0};
    struct buffer answer = {0};

    *requests = 0;
    while (!bundle_settled(bundle) && progress == BUNDLE_GOES_ON) {
        bool poisoned = has_poison(bundle, poison);
        CHECK_OK(bundle_request(bundle, &request));
        ++*requests;
        if (poisoned) {
            progress = bundle_on_refused(bundle, fail(STATUS_IO, "refused"));
        } else {
            outbox_answer(buffer_slice(&request), "created", &answer);
            progress = bundle_on_taken(bundle, buffer_slice(&answer));
        }
    }
    buffer_release(&request);
    buffer_release(&answer);
    return progress;
}

static const struct {
    const char *name;
    size_t count;
    struct poison poison;
    enum bundle_progress progress;
    size_t rejects;
    size_t requests_max;
} rows[] = {
    {"none", 2000, {0, 0, 0}, BUNDLE_GOES_ON, 0, 1},
    {"one record, good", 1, {0, 0, 0}, BUNDLE_GOES_ON, 0, 1},
    {"one record, bad", 1, {1, 1, 1}, BUNDLE_GOES_ON, 1, 1},
    {"the first", 2000, {1, 1, 1}, BUNDLE_GOES_ON, 1, 24},
    {"the last", 2000, {1, 2000, 2000}, BUNDLE_GOES_ON, 1, 24},
    {"one in the middle", 1999, {1, 1000, 1000}, BUNDLE_GOES_ON, 1, 24},
    {"twenty neighbours", 2000, {1, 1, 20}, BUNDLE_GOES_ON, 20, 80},
    {"every hundredth", 2000, {100, 1, 2000}, BUNDLE_GOES_ON, 20, 350},
    {"all of ten", 10, {1, 1, 10}, BUNDLE_GOES_ON, 10, 20},
    {"all of two thousand", 2000, {1, 1, 2000}, BUNDLE_SYSTEMATIC, 0, 200},
    {"every second", 2000, {2, 1, 2000}, BUNDLE_EXHAUSTED, 0, 500},
};

static void check_all_poisoned(const union list_of_export_reject *rejects,
                               const struct poison *poison)
{
    const struct export_reject *items = rejects->items;
    for (size_t k = 0; k < rejects->count; k++) {
        CHECK(is_poisoned(poison, items[k].sequence));
        CHECK_SLICE(items[k].reason, slice_of("refused"));
    }
}

static void test_refused_whole(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct arena arena = {0};
        struct bundle bundle = {0};
        union list_of_export_reject rejects = {0};
        size_t requests = 0;
        check_row(rows[i].name);
        struct codec_list records = outbox_rows(&arena, 1, rows[i].count);
        CHECK_OK(bundle_fill(&bundle, slice_of(OUTBOX_CLUSTER), 0, &records));
        CHECK_U64(bundle.to, rows[i].count);
        enum bundle_progress progress = run(&bundle, &rows[i].poison, &requests);
        CHECK_U64(progress, rows[i].progress);
        CHECK(requests <= rows[i].requests_max);
        bundle_rejects(&bundle, &arena, &rejects);
        if (progress == BUNDLE_GOES_ON) {
            CHECK_U64(rejects.count, rows[i].rejects);
            check_all_poisoned(&rejects, &rows[i].poison);
        }
        if (progress == BUNDLE_SYSTEMATIC) {
            CHECK_U64(rejects.count, 0);
            CHECK_U64(bundle.settled_count, 0);
        }
        bundle_release(&bundle);
        arena_release(&arena);
    }
}

/* A bundle that needed too many requests goes on where it stopped, and comes to its end. */
static void test_exhausted_goes_on(void **state)
{
    struct arena arena = {0};
    struct bundle bundle = {0};
    union list_of_export_reject rejects = {0};
    const struct poison poison = {2, 1, 2000};
    size_t requests = 0;
    (void)state;

    struct codec_list records = outbox_rows(&arena, 1, 500);
    CHECK_OK(bundle_fill(&bundle, slice_of(OUTBOX_CLUSTER), 0, &records));
    for (unsigned i = 0; i < 10 && !bundle_settled(&bundle); i++) {
        (void)run(&bundle, &poison, &requests);
    }
    CHECK(bundle_settled(&bundle));
    bundle_rejects(&bundle, &arena, &rejects);
    CHECK_U64(rejects.count, 250);
    bundle_release(&bundle);
    arena_release(&arena);
}

static void test_answers(void **state)
{
    static const struct {
        const char *name;
        const char *body;
        enum bundle_progress progress;
    } answers[] = {
        {"nothing", "", BUNDLE_UNREADABLE},
        {"a page", "<html></html>", BUNDLE_UNREADABLE},
        {"half of an answer", "{\"results\":[{\"resu", BUNDLE_UNREADABLE},
        {"another shape", "{\"results\":{}}", BUNDLE_UNREADABLE},
        {"an array", "[]", BUNDLE_UNREADABLE},
        {"no results", "{\"results\":[]}", BUNDLE_UNNAMED},
        {"results that name nobody", "{\"results\":[{\"result\":\"created\"},{},7,null]}",
         BUNDLE_UNNAMED},
        {"ids of others",
         "{\"results\":[{\"result\":\"created\",\"external_ids\":[\"x\",1,null]}]}",
         BUNDLE_UNNAMED},
    };
    struct arena arena = {0};
    struct bundle bundle = {0};
    struct buffer request = {0};
    (void)state;

    struct codec_list records = outbox_rows(&arena, 1, 3);
    CHECK_OK(bundle_fill(&bundle, slice_of(OUTBOX_CLUSTER), 0, &records));
    for (size_t i = 0; i < sizeof answers / sizeof answers[0]; i++) {
        check_row(answers[i].name);
        CHECK_OK(bundle_request(&bundle, &request));
        CHECK_U64(bundle_on_taken(&bundle, slice_of(answers[i].body)), answers[i].progress);
    }
    CHECK_U64(bundle.settled_count, 0);
    buffer_release(&request);
    bundle_release(&bundle);
    arena_release(&arena);
}

/* Errors inside a 200, for all of a large bundle: not the records' fault. */
static void test_all_in_error(void **state)
{
    struct arena arena = {0};
    struct bundle bundle = {0};
    struct buffer request = {0};
    struct buffer answer = {0};
    (void)state;

    struct codec_list records = outbox_rows(&arena, 1, BUNDLE_REJECTS_ALONE_MAX);
    CHECK_OK(bundle_fill(&bundle, slice_of(OUTBOX_CLUSTER), 0, &records));
    CHECK_OK(bundle_request(&bundle, &request));
    outbox_answer(buffer_slice(&request), "error", &answer);
    CHECK_U64(bundle_on_taken(&bundle, buffer_slice(&answer)), BUNDLE_SYSTEMATIC);
    CHECK_U64(bundle.settled_count, 0);
    outbox_answer(buffer_slice(&request), "exists", &answer);
    CHECK_U64(bundle_on_taken(&bundle, buffer_slice(&answer)), BUNDLE_GOES_ON);
    CHECK(bundle_settled(&bundle));
    buffer_release(&request);
    buffer_release(&answer);
    bundle_release(&bundle);
    arena_release(&arena);
}

/* What cannot be sent at all never holds up the rest. */
static void test_records_without_a_form(void **state)
{
    struct arena arena = {0};
    struct bundle bundle = {0};
    union list_of_export_reject rejects = {0};
    struct buffer request = {0};
    (void)state;

    struct codec_list records = outbox_rows(&arena, 7, 4);
    struct record_view *rows_of = records.items;
    rows_of[0].kind = 99;
    rows_of[2].body = slice_of("not a record");
    CHECK_OK(bundle_fill(&bundle, slice_of(OUTBOX_CLUSTER), 6, &records));
    CHECK_OK(bundle_request(&bundle, &request));
    CHECK_U64(outbox_count(buffer_slice(&request)), 2);
    bundle_rejects(&bundle, &arena, &rejects);
    CHECK_U64(rejects.count, 2);
    CHECK_U64(rejects.items[1].sequence, 9);
    buffer_release(&request);
    bundle_release(&bundle);
    arena_release(&arena);
}

/* Answer a request so that its first entity is taken, and the others fare as `result` says: "" leaves them
 * out. */
static void answer_first(struct slice request, const char *result, struct buffer *out)
{
    json_t *value = json_loadb(request.data, request.size, 0, NULL);
    const json_t *sightings = json_object_get(value, "sightings");
    buffer_clear(out);
    CHECK(buffer_try_print(out, "{\"results\":["));
    for (size_t i = 0; i < json_array_size(sightings) && (i == 0 || result[0] != '\0'); i++) {
        char *ids = json_dumps(json_object_get(json_array_get(sightings, i), "external_ids"), 0);
        CHECK(buffer_try_print(out, "%s{%s,\"external_ids\":%s}", i == 0 ? "" : ",",
                               i == 0 ? "\"result\":\"exists\"" : result, ids));
        free(ids);
    }
    CHECK(buffer_try_print(out, "]}"));
    json_decref(value);
}

/* What becomes of two records that are not taken while a third one is, answer after answer. */
static void test_left_over(void **state)
{
    static const struct {
        const char *name;
        const char *result;
        size_t answers; /* Until both are settled; 0: never. */
    } fates[] = {
        {"left out", "", BUNDLE_LEFT_OUT_MAX},
        {"not valid", "\"result\":\"error\",\"error\":\"Entity validation Error\"", 1},
        {"of no form for the index",
         "\"result\":\"error\",\"error\":{\"type\":\"mapper_parsing_exception\"}", 1},
        {"an error that nobody knows", "\"result\":\"error\",\"error\":{\"type\":\"new\"}",
         BUNDLE_LEFT_OUT_MAX},
        {"a full queue",
         "\"result\":\"error\",\"error\":{\"type\":\"es_rejected_execution_exception\"}", 0},
        {"a read-only index",
         "\"result\":\"error\",\"error\":{\"type\":\"cluster_block_exception\"}", 0},
    };
    (void)state;

    for (size_t i = 0; i < sizeof fates / sizeof fates[0]; i++) {
        struct arena arena = {0};
        struct bundle bundle = {0};
        struct buffer request = {0};
        struct buffer answer = {0};
        size_t answers = 0;
        check_row(fates[i].name);
        struct codec_list records = outbox_rows(&arena, 1, 3);
        CHECK_OK(bundle_fill(&bundle, slice_of(OUTBOX_CLUSTER), 0, &records));
        for (; answers < 50 && !bundle_settled(&bundle); answers++) {
            CHECK_OK(bundle_request(&bundle, &request));
            CHECK_U64(outbox_count(buffer_slice(&request)),
                      3); /* With a witness from the second on. */
            answer_first(buffer_slice(&request), fates[i].result, &answer);
            (void)bundle_on_taken(&bundle, buffer_slice(&answer));
        }
        CHECK_U64(answers, fates[i].answers == 0 ? 50 : fates[i].answers);
        CHECK_U64(bundle.settled_count, fates[i].answers == 0 ? 1 : 3);
        buffer_release(&request);
        buffer_release(&answer);
        bundle_release(&bundle);
        arena_release(&arena);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_refused_whole), cmocka_unit_test(test_exhausted_goes_on),
        cmocka_unit_test(test_answers),       cmocka_unit_test(test_all_in_error),
        cmocka_unit_test(test_left_over),     cmocka_unit_test(test_records_without_a_form),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
