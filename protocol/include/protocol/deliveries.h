/*
 * Messages of delivery.* and release.*, the only methods by which the role helpdesk learns anything of mail.
 *
 * These structs are the list of what that role is shown. They embed no message of another method, so a
 * field that records gain stays hidden until it is added here.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_DELIVERIES_H
#define PROTOCOL_DELIVERIES_H

#include "protocol/protocol.h"
#include "protocol/record_result.h"
#include "protocol/schema/deliveries.h"

#endif
