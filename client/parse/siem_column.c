/*
 * The names of times and hosts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "siem_column.h"

#include <ctype.h>

#include "base/array.h"
#include "text_scan.h"

#define TITLE_SIZE_MAX 64

/* In both lists, earlier names win. */
static const char *const times[] = {
    "_time",
    "_source_realtime_timestamp", /* journald */
    "__realtime_timestamp",
    "@timestamp",
    "timestamp",
    "timereported",
    "isodate", /* syslog-ng */
    "time",
    "date",
};

static const char *const hosts[] = {
    "cisco_secure_email_gateway.log.host",
    "log.syslog.hostname",
    "observer.hostname",
    "predecoder.hostname",
    "_hostname",
    "hostname",
    "logsource", /* Logstash */
    "syslog_hostname",
    "syslog_host",
    "sysloghost",
    "log.source.address", /* Filebeat, whose "host" is the machine that it runs on. */
    "observer.name",
    "host",
    "host.hostname", /* Elastic's agents put their own name into the next. */
    "host.name",
    "host.ip",
    "computer",
    "source",
    "gl2_remote_ip",
    "location",
};

/* The letters of a last name, as in "labels.host", "_sourceHost" and "Log Source". */
static const char *const likely_hosts[] = {
    "host",     "hostname",     "hostip",    "sourcehost",    "fromhost", "sysloghost",
    "computer", "computername", "logsource", "logsourcename", "device",   "devicename",
    "dvc",      "dvchost",      "appliance", "gateway"};

/* The objects in which the interfaces of Splunk, Elasticsearch and Graylog put a row's columns, and what Graylog
 * puts before a title. */
static const char *const containers[] = {"result.", "_source.", "fields.", "message.", "field: "};

/* Elasticsearch's second index of a field has the same value. */
static struct slice without_keyword(struct slice name)
{
    const size_t size = strlen(".keyword");
    if (name.size > size &&
        memcmp((const char *)name.data + name.size - size, ".keyword", size) == 0) {
        name.size -= size;
    }
    return name;
}

/* OpenSearch Dashboards puts a backslash before the dots of a title. */
static struct slice without_backslashes(struct slice name, char room[TITLE_SIZE_MAX])
{
    const char *bytes = name.data;
    size_t size = 0;
    if (name.size > TITLE_SIZE_MAX || !slice_has(name, "\\")) {
        return name;
    }
    for (size_t i = 0; i < name.size; i++) {
        if (bytes[i] != '\\') {
            room[size++] = bytes[i];
        }
    }
    return (struct slice){room, size};
}

/* `count` for the first name, down to 1 for the last; 0 for any other. */
static unsigned rank_in(const char *name, const char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (name[0] == names[i][0] && strcmp(name, names[i]) == 0) {
            return (unsigned)(count - i);
        }
    }
    return 0;
}

static bool has(const char *name, const char *part)
{
    return strstr(name, part) != NULL;
}

static unsigned time_rank_of(const char *name, const char *letters)
{
    const unsigned rank = rank_in(name, times, COUNT(times));
    if (rank > 0) {
        return SIEM_TIME_FRONT + rank;
    }
    if (name[0] != '\0' && !has(letters, "time") && !has(letters, "date") &&
        strcmp(letters, "ts") != 0) {
        return SIEM_TIME_UNNAMED;
    }
    const bool is_arrival = has(letters, "recei") || has(letters, "ingest") ||
                            has(letters, "index") || has(letters, "observed");
    return is_arrival ? SIEM_TIME_OF_ARRIVAL : SIEM_TIME_NAMED;
}

static unsigned host_rank_of(const char *name, const char *letters)
{
    const unsigned rank = rank_in(name, hosts, COUNT(hosts));
    if (rank > 0) {
        return SIEM_HOST_LIKELY + rank;
    }
    const bool is_likely =
        rank_in(letters, likely_hosts, COUNT(likely_hosts)) > 0 || has(name, ".host.name");
    return is_likely && !has(name, "agent.") && !has(name, "beat.") ? SIEM_HOST_LIKELY : 0;
}

struct slice siem_column_last_name(struct slice name)
{
    struct slice front;
    while (scan_until(&name, ".", &front)) {
    }
    return name;
}

struct siem_column siem_column_of(struct slice name)
{
    char room[TITLE_SIZE_MAX] = "";
    char lower[SIEM_NAME_SIZE] = "";
    char letters[SIEM_NAME_SIZE] = "";
    size_t letter_count = 0;
    name = without_keyword(without_backslashes(name, room));
    for (size_t i = 0; i < COUNT(containers); i++) {
        (void)slice_skip(&name, containers[i]);
    }
    struct siem_column column = {.hash = scan_hash(name) | UINT64_C(1) << 63};
    (void)slice_to_text(slice_cut(name, SIEM_NAME_SIZE - 1), column.name, SIEM_NAME_SIZE);
    for (size_t i = 0; column.name[i] != '\0'; i++) {
        lower[i] = (char)tolower((unsigned char)column.name[i]);
        if (lower[i] == '.') {
            letter_count = 0;
        } else if (islower((unsigned char)lower[i])) {
            letters[letter_count++] = lower[i];
        }
    }
    letters[letter_count] = '\0';
    column.time_rank = time_rank_of(lower, letters);
    column.host_rank = host_rank_of(lower, letters);
    column.may_be_file = strcmp(lower, "source") == 0 || strcmp(lower, "location") == 0;
    column.is_sender = column.host_rank > 0 &&
                       (has(lower, "log.") || has(lower, "syslog") || has(lower, "predecoder."));
    column.is_original = has(letters, "raw") || has(letters, "original") || has(letters, "full");
    return column;
}
