/*
 * The commands on the mailbox for reported mail, from level 6 on. The overview is in server/mailbox/collector.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_MAILBOX_COMMANDS_H
#define STORE_MAILBOX_COMMANDS_H

#include "base/coded.h"
#include "store/alert_commands.h"
#include "store/schema/alerts.h"
#include "store/schema/mailbox.h"

#endif
