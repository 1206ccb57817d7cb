/*
 * The gateways and time zones that `muster setup` keeps in the cluster, for syslog receivers and imports alike.
 *
 *     gateways   esa1=SERIAL,esa2=SERIAL@192.0.2.1@192.0.2.2
 *     zones      Europe/Berlin,esa2=Asia/Tokyo
 *
 * A zone names its gateway by host or serial number. The zone without a name holds for the other gateways.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef GATEWAY_LIST_H
#define GATEWAY_LIST_H

#include "mail_appliances.h"

/* Take the next gateway off the list, without its addresses. False at the end. */
bool gateway_list_next(struct slice *gateways, struct mail_serial *out);

struct gateway_zone {
    struct slice key;  /* The name under which the list has the gateway; empty if it has not. */
    struct slice name; /* Empty if no zone holds for the gateway. */
};

struct gateway_zone gateway_list_zone(struct slice zones, const struct mail_serial *gateway);

#endif
