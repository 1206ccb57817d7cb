/*
 * The messages of cloud.check, by which the leader tries each call of the cloud that muster relies on.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_CLOUD_CHECK_H
#define PROTOCOL_CLOUD_CHECK_H

#include "protocol/protocol.h"
#include "protocol/schema/cloud_check.h"

#endif
