/*
 * Regions, scopes, Retry-After, sightings, and what the cloud's answers mean: rows.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <string.h>

#include "base/hex.h"
#include "base/secret.h"
#include "ctia.h"
#include "json_read.h"
#include "oauth_grant.h"
#include "outbox_rows.h"
#include "protocol/sighting.h"
#include "region.h"
#include "scopes.h"
#include "store/command.h"

static void test_regions(void **state)
{
    static const struct {
        const char *name;
        enum status_code code;
        enum region region;
    } rows[] = {
        {"AMERICAS", STATUS_OK, REGION_AMERICAS},
        {"europe", STATUS_OK, REGION_EUROPE},
        {"nam", STATUS_OK, REGION_AMERICAS},
        {"eu", STATUS_OK, REGION_EUROPE},
        {"APJC", STATUS_OK, REGION_APJC},
        {"mars", STATUS_INVALID, 0},
        {"", STATUS_INVALID, 0},
    };
    static const struct {
        const char *url;
        enum status_code code;
    } urls[] = {
        {"https://127.0.0.1:4711", STATUS_OK},      {"https://relay.example", STATUS_OK},
        {"http://relay.example", STATUS_INVALID},   {"https://", STATUS_INVALID},
        {"https://a.example/path", STATUS_INVALID}, {"https://me@a.example", STATUS_INVALID},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        enum region region = REGION_COUNT;
        check_row(rows[i].name);
        CHECK_CODE(region_parse(slice_of(rows[i].name), &region), rows[i].code);
        CHECK(rows[i].code != STATUS_OK || region == rows[i].region);
    }
    for (size_t i = 0; i < sizeof urls / sizeof urls[0]; i++) {
        check_row(urls[i].url);
        CHECK_CODE(region_url_check(urls[i].url), urls[i].code);
    }
    struct endpoints endpoints = {.ctia_url = "https://127.0.0.1:1"};
    CHECK_SLICE(slice_of(region_url(REGION_EUROPE, FAMILY_PRIVATE_INTEL, &endpoints)),
                slice_of("https://127.0.0.1:1"));
    CHECK_SLICE(slice_of(region_url(REGION_EUROPE, FAMILY_EXCHANGE, &endpoints)),
                slice_of("https://api.eu.sse.itd.cisco.com"));
}

static void test_scopes(void **state)
{
    static const struct {
        const char *granted;
        const char *wanted;
        bool covered;
    } rows[] = {
        {"enrich:read", "enrich/observables/observe:read", true},
        {"enrich", "enrich:read", true},
        {"integration:rw", "integration", true},
        {"response", "response/trigger:write", true},
        {"private-intel:write", "private-intel:read", false},
        {"private-intel:read private-intel:write", "private-intel", true},
        {"private-intel/sighting", "private-intel:write", false},
        {"enrichment", "enrich:read", false},
        {"casebook", "case", false},
        {"a  b", "b:read", true},
        {"", "a:read", false},
    };
    static const struct {
        enum feature feature;
        const char *granted;
        const char *missing;
    } features[] = {
        {FEATURE_CASEBOOK, "casebook private-intel inspect", ""},
        {FEATURE_CASEBOOK, "casebook enrich", "private-intel inspect:read"},
        {FEATURE_PIVOT_MENU, "enrich:read response", ""},
        {FEATURE_PIVOT_MENU, "response:read", "enrich:read response"},
        {FEATURE_RELAY, "integration", ""},
        {FEATURE_RELAY, "integration:read", "integration/module-instance"},
        {FEATURE_EXPORT, "private-intel", ""},
        {FEATURE_EXPORT, "private-intel:read", "private-intel:write"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check_row(rows[i].granted);
        CHECK_U64(scopes_cover(slice_of(rows[i].granted), slice_of(rows[i].wanted)),
                  rows[i].covered);
    }
    for (size_t i = 0; i < sizeof features / sizeof features[0]; i++) {
        char missing[FEATURE_MISSING_SIZE];
        check_row(features[i].granted);
        CHECK_U64(feature_available(features[i].feature, slice_of(features[i].granted), missing),
                  features[i].missing[0] == '\0');
        CHECK_SLICE(slice_of(missing), slice_of(features[i].missing));
    }
}

static void test_retry_after(void **state)
{
    static const struct {
        const char *value;
        unsigned seconds;
    } rows[] = {
        {"30", 30},
        {"3172s", 3172},
        {"2.128", 3},
        {"2.000", 2},
        {"0.5", 1},
        {"2.", 0},
        {"2.5x", 0},
        {"0", 1},
        {"99999999999999999999", 0},
        {"7200", 3600},
        {"", 0},
        {"soon", 0},
        {"12x", 0},
        {"-5", 0},
        {"Fri, 02 Jan 2026 03:05:05 GMT", 60},
        {"Fri, 02 Jan 2026 03:00:00 GMT", 1},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check_row(rows[i].value);
        CHECK_U64(http_retry_after(slice_of(rows[i].value), UINT64_C(1767323045000)),
                  rows[i].seconds);
    }
}

/* A sighting is JSON, the same each time, and says who it is. */
static void test_sightings(void **state)
{
    struct arena arena = {0};
    struct buffer first = {0};
    struct buffer second = {0};
    char id[SIGHTING_ID_SIZE];
    struct sighting_key key = {
        .cluster_id = slice_of(OUTBOX_CLUSTER),
        .kind = 1,
        .serial = slice_of("SA"),
        .id = slice_of("7"),
        .revision = 5,
    };
    (void)state;

    sighting_external_id(&key, id);
    CHECK_SLICE(slice_of(id),
                slice_of("muster-01234567-sighting-"
                         "5157e62c9dba718c9084783a805d1388e6e44d454b256e2d4c83f21cdac94002"));
    CHECK_OK(sighting_write(&key, NULL, outbox_body(&arena, 7), &first));
    CHECK_OK(sighting_write(&key, NULL, outbox_body(&arena, 7), &second));
    CHECK_SLICE(buffer_slice(&first), buffer_slice(&second));
    json_t *value = json_loadb(first.data, first.size, JSON_REJECT_DUPLICATES, NULL);
    assert_non_null(value);
    CHECK_SLICE(
        slice_of(json_string_value(json_array_get(json_object_get(value, "external_ids"), 0))),
        slice_of(id));
    CHECK_SLICE(slice_of(json_string_value(
                    json_object_get(json_object_get(value, "observed_time"), "start_time"))),
                slice_of("2026-01-02T03:04:05.000Z"));
    json_decref(value);
    key.kind = 9;
    CHECK_CODE(sighting_write(&key, NULL, outbox_body(&arena, 7), &second), STATUS_INVALID);
    CHECK_U64(second.size, first.size);
    buffer_release(&first);
    buffer_release(&second);
    arena_release(&arena);
}

static void test_omitted_words(void **state)
{
    static const char *const unknown[] = {
        "", ",", "subject", "subjects,", ",subjects", "subjects,nothing", "subjects recipients"};
    char words[SIGHTING_OMITTED_SIZE];
    uint64_t omitted = 0;
    (void)state;

    for (uint64_t i = 0; i <= EXPORT_OMITTED_MAX; i++) {
        CHECK(sighting_omitted_parse(slice_of(sighting_omitted_words(i, words)), &omitted));
        CHECK_U64(omitted, i);
    }
    CHECK(sighting_omitted_parse(slice_of("internal,subjects"), &omitted));
    CHECK_U64(omitted, SIGHTING_OMIT_INTERNAL | SIGHTING_OMIT_SUBJECTS);
    for (size_t i = 0; i < sizeof unknown / sizeof unknown[0]; i++) {
        check_row(unknown[i]);
        CHECK(!sighting_omitted_parse(slice_of(unknown[i]), &omitted));
    }
}

static struct http_response response_of(unsigned code, const char *body)
{
    return (struct http_response){
        .status = OK, .code = code, .body = slice_of(body), .quota_remaining = UINT64_MAX};
}

static void test_import_answers(void **state)
{
    static const struct {
        unsigned code;
        const char *body;
        enum ctia_result result;
        const char *words;
    } rows[] = {
        {200, "{}", CTIA_TAKEN, ""},
        {400, "Bundle max nb of entities: 2000", CTIA_REFUSED, "max nb"},
        {400, "{\"errors\":{\"x\":\"disallowed-key\"}}", CTIA_REFUSED, "disallowed-key"},
        {400, "{\"error\":\"E\",\"message\":\"M\",\"entity\":{\"title\":\"SECRET\"}}", CTIA_REFUSED,
         "M"},
        {413, "<html>", CTIA_REFUSED, "413"},
        {401, "{\"error\":\"jwt_expired\"}", CTIA_UNAUTHORIZED, "token"},
        {403, "{\"message\":\"Missing capability\",\"error\":\"missing_capability\"}",
         CTIA_FORBIDDEN, "scope private-intel"},
        {403, "{\"message\":\"Not allowed\"}", CTIA_FORBIDDEN, "HTTP status 403: Not allowed"},
        {403, "<html>", CTIA_FORBIDDEN, "HTTP status 403"},
        {403, "", CTIA_FORBIDDEN, "HTTP status 403"},
        {404, "<html>", CTIA_MISROUTED, "endpoints"},
        {429, "{\"error\": \"Too Many Requests\"}", CTIA_LIMITED, "quota"},
        {500, "{\"type\":\"unknown-exception\"}", CTIA_FAILED, "500"},
        {502, "<html>", CTIA_FAILED, "502"},
        {302, "", CTIA_FAILED, "302"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct http_response response = response_of(rows[i].code, rows[i].body);
        struct ctia_answer answer;
        check_row(rows[i].body);
        ctia_answer_read(&response, "https://x", &answer);
        CHECK_U64(answer.result, rows[i].result);
        CHECK(strstr(answer.reason.message, rows[i].words) != NULL);
        CHECK(strstr(answer.reason.message, "SECRET") == NULL);
    }
}

static void test_token_answers(void **state)
{
    static const struct {
        unsigned code;
        const char *body;
        enum oauth_result result;
        unsigned lifetime_s;
    } rows[] = {
        {200, "{\"access_token\":\"t\",\"expires_in\":60,\"scope\":\"a b\"}", OAUTH_GRANTED, 60},
        {200, "{\"access_token\":\"t\"}", OAUTH_GRANTED, 600},
        {200, "{\"access_token\":\"t\",\"expires_in\":999999}", OAUTH_GRANTED, 3600},
        {200, "{\"access_token\":\"t\",\"expires_in\":0}", OAUTH_FAILED, 0},
        {200, "{}", OAUTH_FAILED, 0},
        {200, "{\"access_token\":\"t\\r\\nX-Other: 1\"}", OAUTH_FAILED, 0},
        {200, "{\"access_token\":\"a b\"}", OAUTH_FAILED, 0},
        {200, "<html>", OAUTH_FAILED, 0},
        {400, "{\"error\":\"invalid_client\"}", OAUTH_REFUSED, 0},
        {400, "<html>", OAUTH_REFUSED, 0},
        {429, "{\"error\": \"Too Many Requests\"}", OAUTH_LIMITED, 0},
        {503, "", OAUTH_FAILED, 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct http_response response = response_of(rows[i].code, rows[i].body);
        struct oauth_answer answer;
        json_t *value = json_read(response.body);
        check_row(rows[i].body);
        oauth_answer_read(&response, value, REGION_EUROPE, &answer);
        CHECK_U64(answer.result, rows[i].result);
        CHECK_U64(answer.lifetime_s, rows[i].lifetime_s);
        CHECK(rows[i].result != OAUTH_REFUSED || strstr(answer.reason.message, "EUROPE") != NULL);
        CHECK(!scopes_cover(answer.scopes, slice_of("casebook"))); /* None are said here. */
        json_decref(value);
    }
}

static void test_organisation_of_a_token(void **state)
{
#define CLAIM "{\"https://schemas.cisco.com/iroh/identity/claims/org/id\":"
    static const char *const rows[][2] = {
        {CLAIM "\"org-7\"}", "org-7"},
        {CLAIM "7}", ORGANISATION_UNKNOWN},
        {CLAIM "\"a\\nb\"}", ORGANISATION_UNKNOWN},
        {"{}", ORGANISATION_UNKNOWN},
        {"not JSON", ORGANISATION_UNKNOWN},
        {"", ORGANISATION_UNKNOWN},
    };
    const struct http_response response = response_of(200, "");
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct buffer token = {0};
        struct oauth_answer answer;
        CHECK(buffer_try_append(&token, "head.", 5) &&
              base64url_encode(slice_of(rows[i][0]), &token) &&
              buffer_try_append(&token, ".signature", 10));
        json_t *value = json_pack("{s:s%}", "access_token", token.data, token.size);
        oauth_answer_read(&response, value, REGION_EUROPE, &answer);
        CHECK_U64(answer.result, OAUTH_GRANTED);
        CHECK_SLICE(slice_of(answer.organisation), slice_of(rows[i][1]));
        json_decref(value);
        buffer_release(&token);
    }
}

/* What could not be written down is not believed: the log would refuse it again and again. */
static void test_answers_too_long(void **state)
{
    static char many[STORE_SCOPES_SIZE_MAX + 2];
    const struct http_response response = response_of(200, "");
    struct oauth_answer granted;
    (void)state;
    memset(many, 'a', sizeof many - 1);
    for (size_t size = STORE_SCOPES_SIZE_MAX; size <= STORE_SCOPES_SIZE_MAX + 1; size++) {
        json_t *value = json_pack("{s:s, s:s%}", "access_token", "t", "scope", many, size);
        oauth_answer_read(&response, value, REGION_EUROPE, &granted);
        CHECK_U64(granted.result, size > STORE_SCOPES_SIZE_MAX ? OAUTH_FAILED : OAUTH_GRANTED);
        json_decref(value);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_regions),
        cmocka_unit_test(test_scopes),
        cmocka_unit_test(test_retry_after),
        cmocka_unit_test(test_sightings),
        cmocka_unit_test(test_omitted_words),
        cmocka_unit_test(test_import_answers),
        cmocka_unit_test(test_token_answers),
        cmocka_unit_test(test_answers_too_long),
        cmocka_unit_test(test_organisation_of_a_token),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
