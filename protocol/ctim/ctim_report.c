/*
 * Hourly reports as CTIM sightings.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/ctim_report.h"

#include <stdio.h>

#include "base/array.h"
#include "base/clock.h"
#include "protocol/sighting.h"

static void put_column(struct json_writer *json, const char *name, const char *type)
{
    json_open(json, '{');
    json_member(json, "name", slice_of(name));
    json_member(json, "type", slice_of(type));
    json_close(json, '}');
}

static void put_row(struct json_writer *json, const char *name, const struct rpc_flow_step *step)
{
    const uint64_t counts[] = {step->clean,   step->graymail, step->spam,
                               step->refused, step->threat,   step->threat_delivered};
    json_open(json, '[');
    json_put(json, slice_of(name));
    for (size_t i = 0; i < COUNT(counts); i++) {
        json_put_u64(json, counts[i]);
    }
    json_close(json, ']');
}

static void put_table(struct json_writer *json, const struct ctim_report *report)
{
    static const char *const counts[] = {"clean",   "graymail", "spam",
                                         "refused", "threats",  "threats delivered"};
    json_key(json, "data");
    json_open(json, '{');
    json_key(json, "columns");
    json_open(json, '[');
    put_column(json, "direction", "string");
    for (size_t i = 0; i < COUNT(counts); i++) {
        put_column(json, counts[i], "integer");
    }
    json_close(json, ']');
    json_key(json, "rows");
    json_open(json, '[');
    put_row(json, "incoming", &report->incoming);
    put_row(json, "outgoing", &report->outgoing);
    put_row(json, "all", &report->all);
    json_close(json, ']');
    json_close(json, '}');
}

static void put_appliances(struct json_writer *json, const struct codec_list *serials)
{
    const struct slice *serial = serials->items;
    json_key(json, "observables");
    json_open(json, '[');
    for (size_t i = 0; i < serials->count; i++) {
        json_open(json, '{');
        json_member(json, "type", slice_of("serial_number"));
        json_member(json, "value", serial[i]);
        json_close(json, '}');
    }
    json_close(json, ']');
}

void ctim_report_write(struct json_writer *json, const struct ctim_report *report)
{
    char from[CLOCK_TEXT_SIZE];
    char until[CLOCK_TEXT_SIZE];
    char title[CLOCK_TEXT_SIZE + 64];
    char external_id[SIGHTING_ID_SIZE];
    const struct sighting_key key = {.cluster_id = report->cluster_id,
                                     .kind = RECORD_REPORT,
                                     .serial = slice_of("all"),
                                     .id = slice_of(clock_format(report->from_ms, from))};
    sighting_external_id(&key, external_id);
    (void)snprintf(title, sizeof title, "E-mail report for the hour from %s", from);

    json_open(json, '{');
    json_member(json, "type", slice_of("sighting"));
    json_key(json, "external_ids");
    json_open(json, '[');
    json_put(json, slice_of(external_id));
    json_close(json, ']');
    json_member(json, "source", slice_of("Email Security Appliance reports"));
    json_member(json, "tlp", slice_of("amber"));
    json_member(json, "title", slice_of(title));
    json_member(json, "sensor", slice_of("process.email-service"));
    json_member(json, "confidence", slice_of("High"));
    json_member(json, "severity", slice_of("Info"));
    json_key(json, "count");
    json_put_u64(json, report->messages);
    json_key(json, "internal");
    json_put_bool(json, true);
    json_key(json, "observed_time");
    json_open(json, '{');
    json_member(json, "start_time", slice_of(from));
    json_member(json, "end_time", slice_of(clock_format(report->until_ms, until)));
    json_close(json, '}');
    put_appliances(json, &report->serials);
    put_table(json, report);
    json_close(json, '}');
}
