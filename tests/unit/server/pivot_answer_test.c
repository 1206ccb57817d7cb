/*
 * What modules say: verdicts of several, links and actions that somebody hostile wrote, partial answers.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "pivot_answer.h"

#include "https/json_read.h"
#include "scratch.h"

#define SAYS(number)                                                                               \
    "{\"module\":\"m\",\"data\":{\"verdicts\":{\"docs\":[{\"disposition\":" number                 \
    ",\"observable\":{\"type\":\"domain\",\"value\":\"a.example\"},\"valid_time\":{\"end_time\":"  \
    "\"2030-01-01T00:00:00.000Z\"}}]}}}"

static void test_verdicts(void **state)
{
    static const struct {
        const char *answer;
        enum disposition disposition;
        unsigned say;
        unsigned sources;
    } rows[] = {
        {"{}", DISPOSITION_UNKNOWN, 0, 0},
        {"[]", DISPOSITION_UNKNOWN, 0, 0},
        {"{\"data\":{}}", DISPOSITION_UNKNOWN, 0, 0},
        {"{\"data\":[5,{\"data\":{}},{\"data\":{\"verdicts\":{\"docs\":[null]}}}]}",
         DISPOSITION_UNKNOWN, 0, 0},
        {"{\"data\":[" SAYS("1") "," SAYS("2") "," SAYS("5") "]}", DISPOSITION_MALICIOUS, 1, 3},
        {"{\"data\":[" SAYS("2") "," SAYS("2") "," SAYS("1") "]}", DISPOSITION_MALICIOUS, 2, 3},
        {"{\"data\":[" SAYS("5") "," SAYS("5") "]}", DISPOSITION_UNKNOWN, 2, 2},
        {"{\"data\":[" SAYS("5") "," SAYS("4") "," SAYS("1") "]}", DISPOSITION_CLEAN, 1, 3},
        {"{\"data\":[" SAYS("99") "]}", DISPOSITION_UNKNOWN, 1, 1},
    };
    const struct record_observable observable = {slice_of("domain"), slice_of("a.example"), false};
    const struct record_observable other = {slice_of("domain"), slice_of("b.example"), false};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct pivot_verdict verdict;
        json_t *answer = json_read(slice_of(rows[i].answer));
        check_row(rows[i].answer);
        pivot_read_verdict(answer, &observable, &verdict);
        CHECK_U64(verdict.disposition, rows[i].disposition);
        CHECK_U64(verdict.say, rows[i].say);
        CHECK_U64(verdict.sources, rows[i].sources);
        CHECK_U64(verdict.valid_until_ms,
                  rows[i].sources > 0 ? UINT64_C(1893456000000) : UINT64_MAX);
        pivot_read_verdict(answer, &other, &verdict);
        CHECK_U64(verdict.sources, 0);
        json_decref(answer);
    }
}

#define LINK(url) "{\"data\":[{\"module\":\"m\",\"title\":\"t\",\"url\":\"" url "\"}]}"

static void test_links(void **state)
{
    static const struct {
        const char *answer;
        bool taken;
    } rows[] = {
        {LINK("https://talos.example/lookup?search=a.example"), true},
        {LINK("HTTPS://talos.example"), true},
        {LINK("http://talos.example/"), false},
        {LINK("javascript:alert(1)"), false},
        {LINK("https://"), false},
        {LINK("https:///x"), false},
        {LINK("https://user@talos.example/"), false},
        {LINK("https://talos.example/\\u202egnp.exe"), false},
        {LINK("https://talos.example/\\u001b[2J"), false},
        {LINK("https://talos.example/a b"), false},
        {LINK("https://talos.example\\\\@evil.example/"), false},
        {LINK(""), false},
        {"{\"data\":[{\"module\":\"m\",\"url\":7}]}", false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct arena arena = {0};
        struct rpc_pivot_menu menu;
        json_t *answer = json_read(slice_of(rows[i].answer));
        check_row(rows[i].answer);
        CHECK(answer != NULL);
        CHECK_OK(pivot_read_links(answer, &arena, &menu));
        CHECK_U64(menu.links.count, rows[i].taken);
        CHECK_U64(menu.faults.count, !rows[i].taken); /* Named, not hidden. */
        json_decref(answer);
        arena_release(&arena);
    }
}

/* Texts that would make a terminal do things, and that are too long, are shown without that. */
static void test_titles(void **state)
{
    struct arena arena = {0};
    struct rpc_pivot_menu menu;
    struct buffer text = {0};
    (void)state;
    CHECK(buffer_try_print(&text,
                           "{\"data\":[{\"module\":\"m\\u001b[2J\",\"url\":\"https://a.example/\","
                           "\"title\":\"\\u202eabc\\n\",\"description\":\""));
    for (unsigned i = 0; i < 10000; i++) {
        CHECK(buffer_try_print(&text, "é"));
    }
    CHECK(buffer_try_print(
        &text, "\"}],\"errors\":[{\"module\":\"Umbrella\",\"message\":\"a\\ttime-out\"},"
               "{\"code\":\"client-error\"},{}]}"));
    json_t *answer = json_read(buffer_slice(&text));
    CHECK_OK(pivot_read_links(answer, &arena, &menu));
    const struct rpc_pivot_link *link = menu.links.items;
    const struct rpc_pivot_fault *faults = menu.faults.items;
    CHECK_SLICE(link->module, slice_of("m [2J"));
    CHECK_SLICE(link->title, slice_of(" abc"));
    CHECK_U64(link->about.size, PIVOT_ABOUT_SIZE_MAX);
    CHECK(slice_is_text(link->about));
    CHECK_U64(menu.faults.count, 3);
    CHECK_SLICE(faults[0].what, slice_of("a time-out"));
    CHECK_SLICE(faults[1].what, slice_of("client-error"));
    struct buffer encoded = {0};
    CHECK_OK(codec_encode(&rpc_pivot_menu_codec, CODEC_NAMES, &menu, &encoded));
    buffer_release(&encoded);
    buffer_release(&text);
    json_decref(answer);
    arena_release(&arena);
}

#define ACTION(id, url)                                                                            \
    "{\"data\":[{\"module\":\"m\",\"module_instance_id\":\"i-1\",\"id\":\"" id                     \
    "\",\"title\":\"t\",\"url\":\"" url "\"}]}"

/* The action's name is our own path: no host, and no other observable, than a person chose. */
static void test_actions(void **state)
{
    static const struct {
        const char *answer;
        const char *action; /* NULL: left out. */
    } rows[] = {
        {ACTION("block", "/respond/trigger/i-1/block?observable_type=domain&observable_value=x"),
         "i-1/block"},
        {ACTION("block it", "/x?observable_value=x&list=7&note=a%20b"),
         "i-1/block%20it?list=7&note=a%20b"},
        {ACTION("../../admin?x=1", ""), "i-1/..%2F..%2Fadmin%3Fx%3D1"},
        {ACTION("a", "https://evil.example/?list=\\r\\nHost: x"), "i-1/a?list=%0D%0AHost%3A%20x"},
        {ACTION("a", "/x?&&"), "i-1/a"},
        {ACTION("", "/x"), NULL},
        {ACTION("..", "/x"), NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct arena arena = {0};
        struct rpc_pivot_menu menu;
        json_t *answer = json_read(slice_of(rows[i].answer));
        check_row(rows[i].answer);
        CHECK(answer != NULL);
        CHECK_OK(pivot_read_actions(answer, &arena, &menu));
        const struct rpc_pivot_action *action = menu.actions.items;
        CHECK_U64(menu.actions.count, rows[i].action != NULL);
        CHECK_U64(menu.faults.count, rows[i].action == NULL);
        if (menu.actions.count > 0) {
            CHECK_SLICE(action->action, slice_of(rows[i].action));
        }
        json_decref(answer);
        arena_release(&arena);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_verdicts),
        cmocka_unit_test(test_links),
        cmocka_unit_test(test_titles),
        cmocka_unit_test(test_actions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
