/*
 * Reading and raising the claim.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive_claim.h"

#include <stdio.h>

#include "catalogue/opensearch.h"
#include "https/json_read.h"

#define TEXT_SIZE 320

struct status archive_claim_read(struct archive_link *link, uint64_t *out)
{
    char path[TEXT_SIZE];
    json_t *answer = NULL;
    (void)snprintf(path, sizeof path,
                   "/_index_template/%s.owner?filter_path=*.index_template.version",
                   archive_link_prefix(link));
    const struct archive_request request = {.method = "GET", .path = path};
    const struct status status = archive_link_call(link, &request, &answer);
    const json_t *found = json_array_get(json_object_get(answer, "index_templates"), 0);
    *out = json_number(json_object_get(found, "index_template"), "version", 0);
    json_decref(answer);
    return status.code == STATUS_NOT_FOUND ? OK : status;
}

static struct status put_claim(struct archive_link *link, uint64_t claim)
{
    char path[TEXT_SIZE];
    char body[TEXT_SIZE];
    json_t *answer = NULL;
    (void)snprintf(path, sizeof path, "/_index_template/%s.owner", archive_link_prefix(link));
    (void)snprintf(body, sizeof body,
                   "{\"index_patterns\":[\"%s.owner\"],\"priority\":100,\"version\":%llu}",
                   archive_link_prefix(link), (unsigned long long)claim);
    const struct archive_request request = {.method = "PUT", .path = path, .body = slice_of(body)};
    const struct status status = archive_link_call(link, &request, &answer);
    json_decref(answer);
    return failed(status) ? fail_as(status.code, CODED_OPENSEARCH_ADOPTION(&status)) : OK;
}

static struct status compare(uint64_t found, uint64_t own)
{
    return found <= own ? OK : fail_as(STATUS_REFUSED, CODED_OPENSEARCH_ADOPTED());
}

struct status archive_claim_check(struct archive_link *link, uint64_t own)
{
    uint64_t found = 0;
    const struct status status = archive_claim_read(link, &found);
    return failed(status) ? status : compare(found, own);
}

struct status archive_claim_renew(struct archive_link *link, uint64_t own)
{
    uint64_t found = 0;
    const struct status status = archive_claim_read(link, &found);
    if (failed(status)) {
        return status;
    }
    return found < own ? put_claim(link, own) : compare(found, own);
}
