/*
 * Binding appliances to addresses. A binding is stored as "sender HOST SERIAL ADDRESSES UNTIL_MS", with tabs between.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed_senders.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "parse/text_scan.h"

/* Anybody can invent serial numbers, so these get no more than half of the places. */
#define UNNAMED_MAX (FEED_BINDINGS_MAX / 2)

bool feed_senders_parse_addresses(struct slice list, struct buffer *out)
{
    for (size_t count = 0; slice_skip(&list, "@"); count++) {
        char text[INET6_ADDRSTRLEN];
        struct in6_addr bytes;
        const struct slice address = slice_before_any(list, "@");
        const int family = slice_has(address, ":") ? AF_INET6 : AF_INET;
        if (count == FEED_SENDER_ADDRESSES_MAX || !slice_to_text(address, text, sizeof text) ||
            inet_pton(family, text, &bytes) != 1) {
            return false;
        }
        buffer_print(out, "@%s", inet_ntop(family, &bytes, text, sizeof text));
        list = slice_after(list, address.size);
    }
    return list.size == 0;
}

/* If all places are taken, the oldest binding that has ended makes room. */
static struct feed_binding *add(struct feed_senders *senders, const struct feed_binding *binding)
{
    if (senders->count == FEED_BINDINGS_MAX) {
        size_t at = 0;
        while (at + 1 < senders->count && senders->items[at].until_ms == 0) {
            at++;
        }
        senders->count--;
        memmove(&senders->items[at], &senders->items[at + 1],
                (senders->count - at) * sizeof *binding);
    }
    senders->items[senders->count] = *binding;
    senders->is_changed = true;
    return &senders->items[senders->count++];
}

static bool take_serial(struct feed_binding *binding, struct slice serial)
{
    return serial.size > 0 && text_is_clean(serial) &&
           slice_to_text(serial, binding->serial, sizeof binding->serial);
}

/* An appliance that only its log has named keeps its address when the options name it. */
static struct feed_binding *find_earlier(struct feed_senders *senders,
                                         const struct feed_binding *wanted, uint64_t start_ms)
{
    struct feed_binding *found = NULL;
    for (size_t i = 0; i < senders->count; i++) {
        struct feed_binding *one = &senders->items[i];
        if (one->until_ms == start_ms && one->host[0] != '\0' &&
            mail_host_is_same(slice_of(one->host), slice_of(wanted->host))) {
            return one;
        }
        if (one->host[0] == '\0' && strcmp(one->serial, wanted->serial) == 0) {
            found = one;
        }
    }
    return found;
}

static void configure_one(struct feed_senders *senders, struct mail_serial given,
                          struct slice addresses, uint64_t start_ms)
{
    struct feed_binding wanted = {0};
    struct buffer stated = {0};
    (void)slice_to_text(slice_cut(given.host, MAIL_HOST_SIZE_MAX), wanted.host, sizeof wanted.host);
    if (!take_serial(&wanted, given.serial)) {
        return; /* The reader is about to refuse the options. */
    }
    struct feed_binding *earlier = find_earlier(senders, &wanted, start_ms);
    (void)feed_senders_parse_addresses(addresses, &stated);
    (void)slice_to_text(stated.size == 0 && earlier != NULL ? slice_of(earlier->addresses)
                                                            : buffer_slice(&stated),
                        wanted.addresses, sizeof wanted.addresses);
    buffer_release(&stated);
    if (earlier != NULL && strcmp(earlier->serial, wanted.serial) == 0 &&
        (earlier->host[0] == '\0' || strcmp(earlier->addresses, wanted.addresses) == 0)) {
        *earlier = wanted;
    } else {
        (void)add(senders, &wanted);
    }
}

void feed_senders_configure(struct feed_senders *senders, const struct mail_logs_options *options,
                            const struct slice *addresses, uint64_t start_ms)
{
    for (size_t i = 0; i < senders->count; i++) {
        struct feed_binding *one = &senders->items[i];
        if (one->until_ms == 0 && one->host[0] != '\0') {
            one->until_ms = start_ms;
        }
    }
    for (size_t i = 0; i < options->serial_count; i++) {
        configure_one(senders, options->serials[i], addresses[i], start_ms);
    }
    if (options->serial != NULL) {
        configure_one(senders,
                      (struct mail_serial){slice_of(FEED_ANY_HOST), slice_of(options->serial)},
                      slice_of(""), start_ms);
    }
    senders->is_changed = true;
}

struct feed_binding *feed_senders_named(struct feed_senders *senders, struct slice host)
{
    for (size_t i = 0; i < senders->count && host.size > 0; i++) {
        struct feed_binding *one = &senders->items[i];
        if (one->until_ms == 0 && mail_host_is_same(slice_of(one->host), host)) {
            return one;
        }
    }
    return NULL;
}

/* Another host that states a known serial number gets that appliance's binding, and no binding of its own. */
struct feed_binding *feed_senders_find(struct feed_senders *senders, const struct mail_claim *claim)
{
    struct feed_binding *found = NULL;
    size_t unnamed_count = 0;
    for (size_t i = 0; i < senders->count; i++) {
        struct feed_binding *one = &senders->items[i];
        unnamed_count += one->host[0] == '\0';
        if (one->until_ms != 0 || !slice_is(claim->serial, one->serial)) {
            continue;
        }
        if (mail_host_is_same(slice_of(one->host), slice_cut(claim->host, MAIL_HOST_SIZE_MAX))) {
            return one;
        }
        if (found == NULL || strcmp(one->host, FEED_ANY_HOST) == 0) {
            found = one;
        }
    }
    if (found != NULL || unnamed_count >= UNNAMED_MAX) {
        return found;
    }
    struct feed_binding binding = {0};
    return take_serial(&binding, claim->serial) ? add(senders, &binding) : NULL;
}

/* A binding without an address takes this one. */
static bool has_address(struct feed_senders *senders, struct feed_binding *binding,
                        const char *address)
{
    if (address[0] == '\0') {
        return true;
    }
    if (binding->addresses[0] == '\0') {
        (void)snprintf(binding->addresses, sizeof binding->addresses, "@%s", address);
        senders->is_changed = true;
    }
    for (struct slice rest = slice_of(binding->addresses + 1); rest.size > 0;) {
        if (slice_is(slice_take_until(&rest, "@"), address)) {
            return true;
        }
    }
    return strcmp(binding->host, address) == 0;
}

const struct feed_binding *feed_senders_admit(struct feed_senders *senders,
                                              struct feed_binding *binding,
                                              const struct syslog_stamp *stamp)
{
    for (size_t i = 0; i < senders->count; i++) {
        struct feed_binding *earlier = &senders->items[i];
        if (earlier->until_ms > stamp->arrival_ms &&
            mail_host_is_same(slice_of(earlier->host), slice_of(binding->host)) &&
            has_address(senders, earlier, stamp->address)) {
            return earlier;
        }
    }
    return has_address(senders, binding, stamp->address) ? binding : NULL;
}

void feed_senders_write(const struct feed_senders *senders, struct buffer *out)
{
    for (size_t i = 0; i < senders->count; i++) {
        const struct feed_binding *one = &senders->items[i];
        buffer_print(out, "sender\t%s\t%s\t%s\t%" PRIu64 "\n", one->host, one->serial,
                     one->addresses, one->until_ms);
    }
}

void feed_senders_read(struct feed_senders *senders, struct slice line)
{
    struct feed_binding one = {0};
    if (slice_skip(&line, "sender\t") &&
        slice_to_text(slice_take_until(&line, "\t"), one.host, sizeof one.host) &&
        slice_to_text(slice_take_until(&line, "\t"), one.serial, sizeof one.serial) &&
        slice_to_text(slice_take_until(&line, "\t"), one.addresses, sizeof one.addresses) &&
        scan_number(&line, INT64_MAX, &one.until_ms)) {
        (void)add(senders, &one);
    }
}
