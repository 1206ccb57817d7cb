/*
 * Cases as files.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/ctim_casebook.h"
#include "scratch.h"

static void test_files(void **state)
{
    struct rpc_case_observable observables[] = {
        {.type = slice_of("domain"), .value = slice_of("a.example"), .messages = 5, .requests = 2},
        {.type = slice_of("file_name"), .value = slice_of("=1+\"1\""), .messages = UINT64_MAX},
    };
    struct rpc_case_remark note = {.text = slice_of("a\nnote")};
    const struct rpc_case casebook = {
        .title = slice_of("T\""),
        .tlp = slice_of("amber"),
        .observables = {.items = observables, .count = 2},
        .notes = {.items = &note, .count = 1},
    };
    struct buffer out = {0};
    (void)state;
    CHECK_OK(case_file_csv(&casebook, &out));
    CHECK_SLICE(buffer_slice(&out),
                slice_of("\xEF\xBB\xBFtype,value,messages,last seen,added by,added,requests\r\n"
                         "\"domain\",\"a.example\",3,\"\",\"\",\"\",2\r\n"
                         "\"file_name\",\"'=1+\"\"1\"\"\",,\"\",\"\",\"\",\r\n"));
    buffer_clear(&out);
    CHECK_OK(case_file_json(&casebook, &out));
    CHECK_SLICE(buffer_slice(&out),
                slice_of("{\"type\":\"casebook\",\"title\":\"T\\\"\",\"tlp\":\"amber\","
                         "\"observables\":[{\"type\":\"domain\",\"value\":\"a.example\"},"
                         "{\"type\":\"file_name\",\"value\":\"=1+\\\"1\\\"\"}],"
                         "\"texts\":[{\"type\":\"text\",\"text\":\"a\\u000anote\"}]}\n"));
    buffer_release(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
