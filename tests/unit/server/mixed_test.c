/*
 * What a node keeps from a leader that may be of release 0.1.0, over a real store.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mixed.h"

#include "node/daemon.h"
#include "node/machine.h"
#include "protocol/alert_messages.h"
#include "protocol/mail_report.h"
#include "protocol/methods.h"
#include "protocol/record.h"
#include "protocol/rpc_frame.h"
#include "store/command.h"
#include "store_fixture.h"

#define TEXT(literal)                                                                              \
    {                                                                                              \
        literal, sizeof(literal) - 1                                                               \
    }

/* The fate of a call is one of these, or the number of its error. */
#define GOES_ON 0
#define OWN_COPY UINT64_MAX
#define REFUSED (RPC_REFUSED + REFUSAL_LEVEL)

static struct message_record mail_then_scan[] = {{.mid = 1, .started = true},
                                                 {.mid = 1, .supplement = true}};
static struct message_record web = {.direction = TEXT(RECORD_DIRECTION_WEB)};
static struct rpc_search_key mid = {.key = TEXT("mid"), .value = TEXT("1")};

static const struct row {
    const char *name;
    enum rpc_method method;
    uint64_t fate; /* On a follower at level 1. */
    const void *params;
} rows[] = {
    {"mail", RPC_RECORDS_SUBMIT, GOES_ON,
     &(struct rpc_submit){.records = {.items = mail_then_scan, .count = 1}}},
    {"a supplement", RPC_RECORDS_SUBMIT, RPC_BUSY,
     &(struct rpc_submit){.records = {.items = mail_then_scan, .count = 2}}},
    {"a web request", RPC_RECORDS_SUBMIT, RPC_BUSY,
     &(struct rpc_submit){.records = {.items = &web, .count = 1}}},
    {"an address", RPC_RECORDS_SEARCH, GOES_ON,
     &(struct rpc_search){.key = TEXT("sender"), .value = TEXT("ann@example.com")}},
    {"its start", RPC_RECORDS_SEARCH, OWN_COPY,
     &(struct rpc_search){.key = TEXT("sender"), .value = TEXT("ann")}},
    {"its domain", RPC_RECORDS_SEARCH, OWN_COPY,
     &(struct rpc_search){.key = TEXT("sender"), .value = TEXT("@example.com")}},
    {"a new key", RPC_RECORDS_SEARCH, OWN_COPY,
     &(struct rpc_search){.key = TEXT("subject"), .value = TEXT("invoice")}},
    {"two keys", RPC_RECORDS_SEARCH, OWN_COPY,
     &(struct rpc_search){.also = {.items = &mid, .count = 1}}},
    {"a serial", RPC_RECORDS_SEARCH, OWN_COPY, &(struct rpc_search){.serial = TEXT("S")}},
    {"following", RPC_RECORDS_SEARCH, OWN_COPY, &(struct rpc_search){.each_revision = true}},
    {"oldest first", RPC_AUDIT_LIST, GOES_ON, &(struct rpc_audit_query){.after = 1}},
    {"newest first", RPC_AUDIT_LIST, OWN_COPY, &(struct rpc_audit_query){.newest_first = true}},
    {"a way", RPC_REGISTRATION_ENABLE, REFUSED, &(struct rpc_enable){.through = TEXT("relay")}},
    {"a token without sse_url", RPC_REGISTRATION_REGISTER, REFUSED,
     &(struct rpc_register){.token = TEXT("0")}},
    {"a new client", RPC_CREDENTIALS_ADD, GOES_ON,
     &(struct rpc_credential_add){.name = TEXT("main")}},
    {"an untried client", RPC_CREDENTIALS_ADD, REFUSED,
     &(struct rpc_credential_add){.replace = true}},
    {"a certificate", RPC_OPERATOR_ADD, GOES_ON, &(struct rpc_operator_add){.name = TEXT("ann")}},
    {"a password", RPC_OPERATOR_ADD, REFUSED, &(struct rpc_operator_add){.web = TEXT("secret")}},
};

static void on_answer(struct call *call, struct slice bytes)
{
    struct rpc_frame frame;
    bool id_known;
    CHECK_OK(rpc_frame_parse(bytes, &frame, &id_known));
    *(uint64_t *)call->connection = frame.error;
}

static uint64_t fate_of(const struct row *row, struct store *store, bool leads)
{
    struct daemon daemon = {.store = store, .identity.node_id = NODE_A, .event.leader_id = NODE_B};
    struct buffer params = {0};
    uint64_t fate = GOES_ON;
    if (leads) {
        daemon.event =
            (struct consensus_event){.role = CONSENSUS_LEADER, .leader_id = NODE_A, .ready = true};
    }
    CHECK_OK(codec_encode(rpc_methods[row->method].params, CODEC_NAMES, row->params, &params));
    const struct rpc_frame frame = {.params = buffer_slice(&params)};
    struct call *call = call_create(&daemon, &frame, &(struct caller){0}, &fate, on_answer);
    call->row = &rpc_methods[row->method];
    const struct status status = mixed_check_call(call);
    const bool goes_on = !failed(status);
    call_fail_if(call, status);
    CHECK(goes_on != call->answered);
    fate = call->options.stale ? OWN_COPY : fate;
    call->answered = true;
    call_release(call);
    buffer_release(&params);
    return fate;
}

static void test_fates(void **state)
{
    struct fixture at_level[3]; /* 0: a node that joins and has applied nothing yet. */
    (void)state;
    for (size_t level = 0; level < 3; level++) {
        struct command init = cluster_init_command();
        init.body.cluster_init.member.level = level;
        fixture_open(&at_level[level]);
        CHECK(level == 0 || fixture_apply(&at_level[level], init) == REFUSAL_NONE);
    }
    for (const struct row *row = rows; row < rows + sizeof rows / sizeof rows[0]; row++) {
        check_row(row->name);
        CHECK_U64(fate_of(row, at_level[0].store, false),
                  row->fate == GOES_ON ? GOES_ON : RPC_NO_QUORUM);
        CHECK_U64(fate_of(row, at_level[1].store, false), row->fate);
        CHECK_U64(fate_of(row, at_level[1].store, true),
                  row->fate == RPC_BUSY ? RPC_BUSY : GOES_ON);
        CHECK_U64(fate_of(row, at_level[2].store, false), GOES_ON);
    }
    struct message_record connection = {.icid = 7, .disposition = TEXT("rejected")};
    const struct row refused = {.method = RPC_RECORDS_SUBMIT,
                                .params = &(struct rpc_submit){.records = {&connection, 1}}};
    check_row("a refused connection");
    CHECK_U64(fate_of(&refused, at_level[1].store, false), RPC_BUSY);
    CHECK_U64(fate_of(&refused, at_level[1].store, true), GOES_ON);
    CHECK_U64(fate_of(&refused, at_level[2].store, false), GOES_ON);
    for (size_t level = 0; level < 3; level++) {
        fixture_close(&at_level[level]);
    }
}

/* A leader of release 0.2.0 would refuse these searches, or miss records. */
static void test_keys_of_level_3(void **state)
{
    static const struct {
        const char *key;
        const char *value;
        uint64_t fate;
    } searches[] = {
        {"file", "a.pdf", OWN_COPY},
        {"query", "to:ann", OWN_COPY},
        {"url", "https://a.example/x", OWN_COPY},
        {"domain", "xn--bcher-kva.example", OWN_COPY},
        {"domain", "a.example", GOES_ON},
    };
    (void)state;
    for (uint64_t level = 2; level <= RECORD_KEYS_LEVEL; level++) {
        struct fixture fixture;
        struct command init = cluster_init_command();
        init.body.cluster_init.member.level = level;
        fixture_open(&fixture);
        CHECK_U64(fixture_apply(&fixture, init), REFUSAL_NONE);
        for (size_t i = 0; i < sizeof searches / sizeof searches[0]; i++) {
            const struct rpc_search search = {.key = slice_of(searches[i].key),
                                              .value = slice_of(searches[i].value)};
            const struct row row = {.method = RPC_REPORT_COUNT, .params = &search};
            check_row(searches[i].value);
            CHECK_U64(fate_of(&row, fixture.store, false), level == 2 ? searches[i].fate : GOES_ON);
            CHECK_U64(fate_of(&row, fixture.store, true), GOES_ON);
        }
        fixture_close(&fixture);
    }
}

/* A leader of release 0.3.0 would ignore the search of a report, and join lines by "and". */
static void test_questions_of_level_4(void **state)
{
    const struct rpc_search dmarc = {.key = TEXT("query"), .value = TEXT("verdict:dmarc")};
    const struct row questions[] = {
        {"a flow", RPC_REPORT_FLOW, GOES_ON, &(struct rpc_flow_query){.until_ms = 1}},
        {"of a search", RPC_REPORT_FLOW, OWN_COPY, &(struct rpc_flow_query){.search = dmarc}},
        {"a top list", RPC_REPORT_TOP, GOES_ON, &(struct rpc_top_query){.kind = TEXT("ip")}},
        {"by a new key", RPC_REPORT_TOP, OWN_COPY, &(struct rpc_top_query){.kind = TEXT("file")}},
        {"of a search", RPC_REPORT_TOP, OWN_COPY,
         &(struct rpc_top_query){.kind = TEXT("ip"), .search = dmarc}},
        {"a text", RPC_RECORDS_SEARCH, GOES_ON, &dmarc},
        {"lines", RPC_REPORT_HELD, OWN_COPY,
         &(struct rpc_search){.key = TEXT("query"), .value = TEXT("a.pdf\nb.pdf")}},
    };
    (void)state;
    for (uint64_t level = 3; level <= 4; level++) {
        struct fixture fixture;
        struct command init = cluster_init_command();
        init.body.cluster_init.member.level = level;
        fixture_open(&fixture);
        CHECK_U64(fixture_apply(&fixture, init), REFUSAL_NONE);
        for (size_t i = 0; i < sizeof questions / sizeof questions[0]; i++) {
            check_row(questions[i].name);
            CHECK_U64(fate_of(&questions[i], fixture.store, false),
                      level == 3 ? questions[i].fate : GOES_ON);
        }
        fixture_close(&fixture);
    }
}

/* A leader of release 0.8.0 would export everything, and replace the omissions. */
static void test_changes_of_the_export(void **state)
{
    const struct row changes[] = {
        {"no choice", RPC_EXPORT_ENABLE, REFUSED, &(struct rpc_export_enable){0}},
        {"all", RPC_EXPORT_ENABLE, GOES_ON, &(struct rpc_export_enable){.all = true}},
        {"another word", RPC_EXPORT_OMIT, REFUSED, &(struct rpc_omit){TEXT("internal")}},
        {"a longer list", RPC_EXPORT_OMIT, GOES_ON, &(struct rpc_omit){TEXT("subjects,internal")}},
        {"nothing", RPC_EXPORT_OMIT, GOES_ON, &(struct rpc_omit){TEXT("nothing")}},
    };
    const struct command subjects = {.type = COMMAND_EXPORT_OMIT, .body.export_omit.omitted = 1};
    (void)state;
    for (uint64_t level = 8; level <= 9; level++) {
        struct fixture fixture;
        struct command init = cluster_init_command();
        init.body.cluster_init.member.level = level;
        fixture_open(&fixture);
        CHECK_U64(fixture_apply(&fixture, init), REFUSAL_NONE);
        CHECK_U64(fixture_apply(&fixture, subjects), REFUSAL_NONE);
        for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
            check_row(changes[i].name);
            CHECK_U64(fate_of(&changes[i], fixture.store, false),
                      level == 8 ? changes[i].fate : GOES_ON);
        }
        fixture_close(&fixture);
    }
}

/* A leader of release 0.4.0 would find nothing, or too much. */
static void test_questions_of_level_5(void **state)
{
    const struct row questions[] = {
        {"a version", RPC_RECORDS_SEARCH, GOES_ON,
         &(struct rpc_search){.key = TEXT("tls_in"), .value = TEXT("1.2")}},
        {"no TLS", RPC_RECORDS_SEARCH, OWN_COPY,
         &(struct rpc_search){.key = TEXT("tls_in"), .value = TEXT("none")}},
        {"a wildcard", RPC_REPORT_COUNT, OWN_COPY,
         &(struct rpc_search){.key = TEXT("query"), .value = TEXT("to:*@x.test")}},
        {"a new key", RPC_REPORT_TOP, OWN_COPY, &(struct rpc_top_query){.kind = TEXT("extension")}},
        {"a recipient's result", RPC_RECORDS_SEARCH, OWN_COPY,
         &(struct rpc_search){.key = TEXT("query"), .value = TEXT("to:ann result:delivered")}},
        {"a watch", RPC_WATCH_ADD, REFUSED,
         &(struct rpc_watch_add){.name = TEXT("macros"), .search = TEXT("*.docm")}},
    };
    (void)state;
    for (uint64_t level = 4; level <= 5; level++) {
        struct fixture fixture;
        struct command init = cluster_init_command();
        init.body.cluster_init.member.level = level;
        fixture_open(&fixture);
        CHECK_U64(fixture_apply(&fixture, init), REFUSAL_NONE);
        for (size_t i = 0; i < sizeof questions / sizeof questions[0]; i++) {
            check_row(questions[i].name);
            CHECK_U64(fate_of(&questions[i], fixture.store, false),
                      level == 4 ? questions[i].fate : GOES_ON);
        }
        fixture_close(&fixture);
    }
}

static void test_entries_are_compressed_from_level_4(void **state)
{
    (void)state;
    for (uint64_t level = 1; level <= 4; level++) {
        struct fixture fixture;
        struct command init = cluster_init_command();
        init.body.cluster_init.member.level = level;
        fixture_open(&fixture);
        CHECK_U64(fixture_apply(&fixture, init), REFUSAL_NONE);
        struct daemon daemon = {.store = fixture.store};
        CHECK(machine_of(&daemon).allows_compression(&daemon) == (level == 4));
        fixture_close(&fixture);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_fates),
                                       cmocka_unit_test(test_keys_of_level_3),
                                       cmocka_unit_test(test_questions_of_level_4),
                                       cmocka_unit_test(test_questions_of_level_5),
                                       cmocka_unit_test(test_changes_of_the_export),
                                       cmocka_unit_test(test_entries_are_compressed_from_level_4)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
