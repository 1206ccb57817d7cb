/*
 * One bundle of hourly reports on its way. Whoever sent it tries again after a failure.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cloud_reports.h"

#include <assert.h>

#include "cloud_state.h"
#include "https/json_read.h"
#include "https/reason.h"

bool cloud_takes_reports(struct cloud *cloud)
{
    struct exporter_gate gate;
    return cloud->leading && !failed(cloud_exporter_ops.gate(cloud, &gate)) &&
           gate.hold == EXPORTER_HOLD_NONE;
}

static void finish(struct cloud_reports *call, struct status status)
{
    cloud_verify_done done = call->done;
    call->done = NULL;
    buffer_release(&call->request);
    done(call->argument, status);
}

/* The cloud also answers 200 when it stored only some of them, or none. */
static struct status check_results(struct slice body, size_t count)
{
    json_t *value = json_read(body);
    const json_t *results = json_object_get(value, "results");
    size_t stored = 0;
    for (size_t i = 0; i < json_array_size(results); i++) {
        struct slice result = json_text(json_array_get(results, i), "result");
        stored +=
            slice_equal(result, slice_of("created")) || slice_equal(result, slice_of("exists"));
    }
    json_decref(value);
    return stored == count
               ? OK
               : fail(STATUS_REFUSED, "Cisco XDR confirmed %zu of %zu reports", stored, count);
}

static void on_answer(struct ctia_call *import, const struct ctia_answer *answer)
{
    struct cloud *cloud = import->context;
    cloud_count_call(cloud);
    if (answer->result == CTIA_LIMITED) {
        unsigned delay_s = answer->retry_after_s > 0 ? answer->retry_after_s : HTTP_LIMITED_S;
        cloud_propose_pause(cloud, cloud_now_ms(cloud) + (uint64_t)delay_s * 1000, answer->reason);
    } else if (answer->result == CTIA_CREDENTIALS) {
        cloud_credentials_refused(cloud, answer->reason);
    }
    finish(&cloud->reports, answer->result == CTIA_TAKEN
                                ? check_results(answer->body, cloud->reports.count)
                                : reason_as(STATUS_UNREACHABLE, answer->reason));
}

static struct status write_bundle(const struct ctim_report *reports, size_t count,
                                  struct buffer *out)
{
    struct json_writer json = {.out = out};
    json_open(&json, '{');
    json_member(&json, "source", slice_of("muster"));
    json_key(&json, "sightings");
    json_open(&json, '[');
    for (size_t i = 0; i < count; i++) {
        ctim_report_write(&json, &reports[i]);
    }
    json_close(&json, ']');
    json_close(&json, '}');
    return json.failed ? fail(STATUS_NO_MEMORY, "write reports") : OK;
}

struct status cloud_send_reports(struct cloud *cloud, const struct ctim_report *reports,
                                 size_t count, cloud_verify_done done, void *argument)
{
    struct cloud_reports *call = &cloud->reports;
    struct authorised_target target;
    assert(call->done == NULL);
    if (!cloud_takes_reports(cloud)) {
        return fail(STATUS_BUSY, "the export is on hold");
    }
    struct status status = cloud_aim_ctia(cloud, &target);
    if (!failed(status)) {
        status = write_bundle(reports, count, &call->request);
    }
    if (!failed(status)) {
        call->import.context = cloud;
        status = ctia_import(&call->import, &target, buffer_slice(&call->request), on_answer);
    }
    if (failed(status)) {
        buffer_release(&call->request);
        return status;
    }
    call->count = count;
    call->done = done;
    call->argument = argument;
    return OK;
}

void cloud_end_reports(struct cloud *cloud)
{
    if (cloud->reports.done != NULL) {
        ctia_cancel(&cloud->reports.import);
        finish(&cloud->reports, fail_as(STATUS_NOT_LEADER, CODED_LINK_LEADER_CHANGED()));
    }
}
