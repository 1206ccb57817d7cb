/*
 * Messages of the admin RPC about the pause after a restore.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_RESUME_MESSAGES_H
#define PROTOCOL_RESUME_MESSAGES_H

#include "protocol/protocol.h"

#define RPC_RESUMED_SETTINGS_MAX 32
#define RPC_RESUMED_VALUE_SIZE_MAX 2048

struct rpc_resume {
    /* Change nothing, and only list the settings. */
    bool trial;
};
extern const struct codec rpc_resume_codec;

struct rpc_resumed_setting {
    /* export, export_pending, export_only, export_omitted, archive, archive_prefix, archive_days, mail_days,
     * blocked_days, web_days, appliances, users, administrators, directory, api_tokens, proxy or recovery_keys. */
    struct slice name;
    /* Empty for a list without names. */
    struct slice value;
};
extern const struct codec rpc_resumed_setting_codec;

struct rpc_resumed {
    /* Before this call. */
    bool was_paused;
    /* rpc_resumed_setting */
    struct codec_list settings;
};
extern const struct codec rpc_resumed_codec;

#endif
