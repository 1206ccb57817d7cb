/*
 * Reading the lists of gateways and their zones.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "gateway_list.h"

#include "base/text.h"

bool gateway_list_next(struct slice *gateways, struct mail_serial *out)
{
    if (gateways->size == 0) {
        return false;
    }
    out->serial = slice_take_until(gateways, ",");
    out->host = slice_take_until(&out->serial, "=");
    out->serial = slice_before_any(out->serial, "@");
    return true;
}

struct gateway_zone gateway_list_zone(struct slice zones, const struct mail_serial *gateway)
{
    struct gateway_zone others = {0};
    while (zones.size > 0) {
        const struct slice item = slice_take_until(&zones, ",");
        const struct slice key = slice_before_any(item, "=");
        if (key.size == item.size) {
            others.name = item;
        } else if (mail_host_is_same(key, gateway->host) ||
                   slice_equal_caseless(key, gateway->serial)) {
            return (struct gateway_zone){key, slice_after_first(item, '=')};
        }
    }
    return others;
}
