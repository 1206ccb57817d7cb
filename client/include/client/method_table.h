/*
 * The list of the admin RPC's methods: the only one. The constants, the handlers' declarations, dispatch and
 * what a browser may call are made from it; what a row lacks does not compile or link.
 *
 *   method   its constant in enum rpc_method
 *   handler  handle_HANDLER() in server/rpc/handle_*.c answers it
 *   web      WEB: the web gateway passes it on, with the rights of the operator who is signed in. Methods that only
 *            members or joining nodes call, and those for snapshots and keys, are never WEB. The gateway passes on
 *            operator.add only with a password: without one, the answer would contain a key
 *
 * What it takes and answers, who may call it and who answers stand in its row in protocol.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLIENT_METHOD_TABLE_H
#define CLIENT_METHOD_TABLE_H

/* clang-format off */
#ifdef MUSTER_NEXT /* A program that pretends to be the next one: tests/system/upgrade_test.py. */
#define RPC_METHODS_NEXT(ROW) \
    ROW(RPC_NEXT_PROBE,              next_probe,              NO)
#else
#define RPC_METHODS_NEXT(ROW)
#endif

#define RPC_METHODS(ROW) \
    ROW(RPC_CLUSTER_STATUS,          cluster_status,          WEB) \
    ROW(RPC_CLUSTER_MEMBERS,         cluster_members,         WEB) \
    ROW(RPC_CLUSTER_INIT,            cluster_init,            NO)  \
    ROW(RPC_CLUSTER_TOKEN_CREATE,    token_create,            WEB) \
    ROW(RPC_CLUSTER_TOKEN_LIST,      token_list,              WEB) \
    ROW(RPC_CLUSTER_TOKEN_REVOKE,    token_revoke,            WEB) \
    ROW(RPC_CLUSTER_JOIN,            cluster_join,            NO)  \
    ROW(RPC_CLUSTER_ADMIT,           cluster_admit,           NO)  \
    ROW(RPC_CLUSTER_STANDING,        cluster_standing,        NO)  \
    ROW(RPC_CLUSTER_LEAVE,           cluster_leave,           NO)  \
    ROW(RPC_CLUSTER_RESET,           cluster_reset,           NO)  \
    ROW(RPC_CLUSTER_REMOVE,          cluster_remove,          WEB) \
    ROW(RPC_CLUSTER_TRANSFER,        cluster_transfer,        WEB) \
    ROW(RPC_CLUSTER_SETTINGS,        cluster_settings,        WEB) \
    ROW(RPC_CLUSTER_SET,             cluster_set,             WEB) \
    ROW(RPC_CLUSTER_POSITION,        cluster_position,        NO)  \
    ROW(RPC_CLUSTER_CERTIFICATES,    cluster_certificates,    WEB) \
    ROW(RPC_CLUSTER_RECOVER,         cluster_recover,         NO)  \
    ROW(RPC_CLUSTER_RECOVERY_KEY,    recovery_key,            NO)  \
    ROW(RPC_CLUSTER_KEY,             cluster_key,             NO)  \
    ROW(RPC_CLUSTER_ROTATE_KEY,      rotate_key,              NO)  \
    ROW(RPC_SNAPSHOT_BEGIN,          snapshot_begin,          NO)  \
    ROW(RPC_SNAPSHOT_NOTE,           snapshot_note,           NO)  \
    ROW(RPC_SNAPSHOT_READ,           snapshot_read,           NO)  \
    ROW(RPC_SNAPSHOT_UPLOAD,         snapshot_upload,         NO)  \
    ROW(RPC_SNAPSHOT_RESTORE,        snapshot_restore,        NO)  \
    ROW(RPC_CLUSTER_REBUILD,         cluster_rebuild,         NO)  \
    ROW(RPC_REGISTRATION_STATUS,     registration_status,     WEB) \
    ROW(RPC_REGISTRATION_ENABLE,     registration_enable,     WEB) \
    ROW(RPC_REGISTRATION_DISABLE,    registration_disable,    WEB) \
    ROW(RPC_REGISTRATION_REGISTER,   registration_register,   WEB) \
    ROW(RPC_REGISTRATION_DEREGISTER, registration_deregister, WEB) \
    ROW(RPC_REGISTRATION_HAND_OVER,  registration_hand_over,  WEB) \
    ROW(RPC_RELAY_ASK,               relay_ask,               NO)  \
    ROW(RPC_CREDENTIALS_LIST,        credentials_list,        WEB) \
    ROW(RPC_CREDENTIALS_ADD,         credentials_add,         WEB) \
    ROW(RPC_CREDENTIALS_VERIFY,      credentials_verify,      WEB) \
    ROW(RPC_CREDENTIALS_SELECT,      credentials_select,      WEB) \
    ROW(RPC_CREDENTIALS_REMOVE,      credentials_remove,      WEB) \
    ROW(RPC_RECORDS_SUBMIT,          records_submit,          NO)  \
    ROW(RPC_RECORDS_SEARCH,          records_search,          WEB) \
    ROW(RPC_RECORDS_SHOW,            records_show,            WEB) \
    ROW(RPC_REPORT_COUNT,            report_count,            WEB) \
    ROW(RPC_REPORT_FLOW,             report_flow,             WEB) \
    ROW(RPC_REPORT_TOP,              report_top,              WEB) \
    ROW(RPC_EXPORT_STATUS,           export_status,           WEB) \
    ROW(RPC_EXPORT_ENABLE,           export_enable,           NO)  \
    ROW(RPC_EXPORT_DISABLE,          export_disable,          NO)  \
    ROW(RPC_EXPORT_OMIT,             export_omit,             NO)  \
    ROW(RPC_EXPORT_PAUSE,            export_pause,            WEB) \
    ROW(RPC_EXPORT_RESUME,           export_resume,           WEB) \
    ROW(RPC_EXPORT_DEAD_LETTERS,     dead_letters,            WEB) \
    ROW(RPC_EXPORT_RETRY,            dead_letter_retry,       WEB) \
    ROW(RPC_EXPORT_DISCARD,          dead_letter_discard,     WEB) \
    ROW(RPC_OPERATOR_ADD,            operator_add,            WEB) \
    ROW(RPC_OPERATOR_LIST,           operator_list,           WEB) \
    ROW(RPC_OPERATOR_REMOVE,         operator_remove,         WEB) \
    ROW(RPC_OPERATOR_PASSWORD,       operator_password,       WEB) \
    ROW(RPC_SESSION_OPEN,            session_open,            NO)  \
    ROW(RPC_SESSION_SHOW,            session_show,            NO)  \
    ROW(RPC_SESSION_CONFIRM,         session_confirm,         WEB) \
    ROW(RPC_SESSION_CLOSE,           session_close,           NO)  \
    ROW(RPC_SESSION_LIST,            session_list,            WEB) \
    ROW(RPC_PIVOT_FIND,              pivot_find,              WEB) \
    ROW(RPC_PIVOT_VERDICTS,          pivot_verdicts,          WEB) \
    ROW(RPC_PIVOT_MENU,              pivot_menu,              WEB) \
    ROW(RPC_PIVOT_OBSERVE,           pivot_observe,           WEB) \
    ROW(RPC_PIVOT_ACT,               pivot_act,               WEB) \
    ROW(RPC_PIVOT_ACTIONS,           pivot_actions,           WEB) \
    ROW(RPC_AUDIT_LIST,              audit_list,              WEB) \
    ROW(RPC_AUDIT_VERIFY,            audit_verify,            WEB) \
    ROW(RPC_NODE_VERSION,            node_version,            WEB) \
    ROW(RPC_NODE_STATUS,             node_status,             WEB) \
    ROW(RPC_NODE_RETRY,              node_retry,              NO)  \
    ROW(RPC_NODE_SAVED_LIST,         saved_list,              NO)  \
    ROW(RPC_NODE_SAVED_SUBMIT,       saved_submit,            NO)  \
    ROW(RPC_NODE_SAVED_DISCARD,      saved_discard,           NO)  \
    ROW(RPC_NODE_DIGEST,             node_digest,             NO)  \
    ROW(RPC_NODE_CHECK,              node_check,              WEB) \
    ROW(RPC_DESCRIBE,                describe,                NO)  \
    ROW(RPC_CASE_LIST,               case_list,               WEB) \
    ROW(RPC_CASE_SHOW,               case_show,               WEB) \
    ROW(RPC_CASE_NEW,                case_new,                WEB) \
    ROW(RPC_CASE_ADD,                case_add,                WEB) \
    ROW(RPC_CASE_DROP,               case_drop,               WEB) \
    ROW(RPC_CASE_EDIT,               case_edit,               WEB) \
    ROW(RPC_CASE_NOTE,               case_note,               WEB) \
    ROW(RPC_CASE_CURRENT,            case_current,            WEB) \
    ROW(RPC_CASE_REMOVE,             case_remove,             WEB) \
    ROW(RPC_CASE_FIND,               case_find,               WEB) \
    ROW(RPC_CASE_MIRROR,             case_mirror,             WEB) \
    ROW(RPC_CASE_REFRESH,            case_refresh,            WEB) \
    ROW(RPC_PEER_QUARANTINE,         peer_quarantine,         NO)  \
    ROW(RPC_PEER_ANNOUNCE,           announce,                NO)  \
    ROW(RPC_PEER_CONNECTOR,          connector,               NO)  \
    RPC_METHODS_NEXT(ROW)
/* clang-format on */

#endif
