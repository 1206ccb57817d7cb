/*
 * Messages of the admin RPC about the pause after a restore.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_RESUME_MESSAGES_H
#define PROTOCOL_RESUME_MESSAGES_H

#include "protocol/protocol.h"
#include "protocol/schema/resume.h"

#endif
