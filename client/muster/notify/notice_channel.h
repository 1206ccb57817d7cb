/*
 * How notices reach a person: on stdout, in syslog, by mail, through a command, or by webhook.
 *
 * A problem may quote the cloud. Its words lose their control characters, and never stand in a command line.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef NOTICE_CHANNEL_H
#define NOTICE_CHANNEL_H

#include "cli/cli.h"

enum notice_channel {
    NOTICE_STDOUT, /* If no other one is chosen. */
    NOTICE_SYSLOG,
    NOTICE_MAIL,
    NOTICE_COMMAND,
    NOTICE_WEBHOOK,
};
#define NOTICE_CHANNEL_COUNT 5

/* Whether the options of the channels are usable; says why not. */
bool notice_channel_check(const struct cli *cli);

bool notice_channel_is_chosen(const struct cli *cli, enum notice_channel channel);

/* Send one or more of struct notice as one message from `node`. A program or a webhook gets --timeout, or a
 * minute. */
MUST_USE struct status notice_channel_send(struct cli *cli, enum notice_channel channel,
                                           struct slice node, const struct codec_list *notices);

#endif
