/*
 * The admin RPC's method table: what can be asked, who may ask it, and who answers. The messages'
 * own tables stand by subject in protocol_common.c, protocol_cluster.c, protocol_service.c and
 * protocol_records.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "client/protocol.h"

#include "client/cases.h"
#include "client/cluster_key.h"
#include "client/mail_report.h"
#include "client/pivot.h"
#include "client/recovery.h"
#include "client/relay.h"

#define READ(name_, params_, result_, summary_)                                                    \
    {                                                                                              \
        .name = (name_), .params = &(params_), .result = &(result_), .role = RPC_ROLE_VIEWER,      \
        .routing = RPC_READ, .summary = (summary_)                                                 \
    }

#define CHANGE(role_, name_, params_, result_, summary_)                                           \
    {                                                                                              \
        .name = (name_), .params = &(params_), .result = &(result_), .role = (role_),              \
        .routing = RPC_LEADER, .summary = (summary_)                                               \
    }

#define HERE(role_, name_, params_, result_, summary_)                                             \
    {                                                                                              \
        .name = (name_), .params = &(params_), .result = &(result_), .role = (role_),              \
        .routing = RPC_HERE, .summary = (summary_)                                                 \
    }

const struct rpc_method_row rpc_methods[RPC_METHOD_COUNT] = {
    [RPC_CLUSTER_STATUS] = READ(
        "cluster.status", rpc_empty_codec, rpc_cluster_status_codec,
        "Leader, quorum, members, registration, export, and all problems with their remedies."),
    [RPC_CLUSTER_MEMBERS] = READ("cluster.members", rpc_empty_codec, rpc_members_codec,
                                 "The members with their roles, versions and addresses."),
    [RPC_CLUSTER_INIT] =
        HERE(RPC_ROLE_ADMIN, "cluster.init", rpc_cluster_init_codec, rpc_done_codec,
             "Form a cluster that begins with this standalone node."),
    [RPC_CLUSTER_TOKEN_CREATE] =
        {
            .name = "cluster.token.create",
            .params = &rpc_token_create_codec,
            .result = &rpc_token_created_codec,
            .role = RPC_ROLE_ADMIN,
            .routing = RPC_LEADER,
            .secret_result = true,
            .summary = "Create a token that admits one node, once, until it expires.",
        },
    [RPC_CLUSTER_TOKEN_LIST] = READ("cluster.token.list", rpc_empty_codec, rpc_tokens_codec,
                                    "The join tokens, without their secrets."),
    [RPC_CLUSTER_TOKEN_REVOKE] = CHANGE(RPC_ROLE_ADMIN, "cluster.token.revoke", rpc_token_id_codec,
                                        rpc_done_codec, "Revoke an unused join token."),
    [RPC_CLUSTER_JOIN] =
        {
            .name = "cluster.join",
            .params = &rpc_join_codec,
            .result = &rpc_joined_codec,
            .role = RPC_ROLE_ADMIN,
            .routing = RPC_HERE,
            .secret_params = true,
            .summary = "Join the cluster that created the token. With `check`: only list the "
                       "obstacles. This node must be standalone and not registered.",
        },
    [RPC_CLUSTER_ADMIT] =
        {
            .name = "cluster.admit",
            .params = &rpc_admit_codec,
            .result = &rpc_admitted_codec,
            .role = RPC_ROLE_ANYONE,
            .routing = RPC_LEADER,
            .secret_params = true,
            .secret_result = true,
            .summary = "Called by a joining node, with its token: admit it, and return a "
                       "certificate and the cluster key.",
        },
    [RPC_CLUSTER_STANDING] =
        {
            .name = "cluster.standing",
            .params = &rpc_node_id_codec,
            .result = &rpc_standing_codec,
            .role = RPC_ROLE_ANYONE,
            .routing = RPC_READ,
            .summary = "Called by an admitted node without a leader: whether it is still a member.",
        },
    [RPC_CLUSTER_LEAVE] = HERE(RPC_ROLE_ADMIN, "cluster.leave", rpc_empty_codec, rpc_done_codec,
                               "Take this node out of its cluster. It becomes standalone, without "
                               "registration and secrets."),
    [RPC_CLUSTER_RESET] =
        {
            .name = "cluster.reset",
            .params = &rpc_reset_codec,
            .result = &rpc_discarded_codec,
            .role = RPC_ROLE_ADMIN,
            .routing = RPC_HERE,
            .secret_params = true,
            .summary = "Make this node standalone after its cluster removed it, or was restored "
                       "without it. With `check`: only list what would be deleted.",
        },
    [RPC_CLUSTER_REMOVE] =
        CHANGE(RPC_ROLE_ADMIN, "cluster.remove", rpc_remove_codec, rpc_done_codec,
               "Remove another node. With `force`: without asking it."),
    [RPC_CLUSTER_TRANSFER] =
        CHANGE(RPC_ROLE_ADMIN, "cluster.transfer", rpc_name_codec, rpc_done_codec,
               "Transfer the leadership to the named voter, or to the best one."),
    [RPC_CLUSTER_SETTINGS] = READ("cluster.settings", rpc_empty_codec, rpc_settings_codec,
                                  "The settings of the cluster."),
    [RPC_CLUSTER_SET] =
        CHANGE(RPC_ROLE_ADMIN, "cluster.set", rpc_settings_set_codec, rpc_done_codec,
               "Change a setting of the cluster. The members follow step by step."),
    [RPC_CLUSTER_POSITION] =
        HERE(RPC_ROLE_VIEWER, "cluster.position", rpc_empty_codec, rpc_position_codec,
             "The end of this node's log, and its leader. Members compare these."),
    [RPC_CLUSTER_CERTIFICATES] =
        READ("cluster.certificates", rpc_empty_codec, rpc_certificates_codec,
             "The certificates of the CA, nodes and operators, with their expiry."),
    [RPC_CLUSTER_RECOVER] =
        HERE(RPC_ROLE_ADMIN, "cluster.recover", rpc_recover_codec, rpc_recovery_codec,
             "Continue with this node alone after the quorum is lost for good. Without `proceed`: "
             "only show what would happen."),
    [RPC_CLUSTER_RECOVERY_KEY] =
        {
            .name = "cluster.recovery_key",
            .params = &rpc_empty_codec,
            .result = &rpc_recovery_key_codec,
            .role = RPC_ROLE_ADMIN,
            .routing = RPC_LEADER,
            .secret_result = true,
            .summary = "Return the key that opens this cluster's snapshots. The audit records who "
                       "took it.",
        },
    [RPC_CLUSTER_KEY] = READ("cluster.key", rpc_empty_codec, rpc_cluster_key_codec,
                             "The cluster key in use, and the progress of a rotation."),
    [RPC_CLUSTER_ROTATE_KEY] =
        CHANGE(RPC_ROLE_ADMIN, "cluster.rotate_key", rpc_rotate_key_codec, rpc_cluster_key_codec,
               "Start to replace the cluster key. With `check`: only list the members that it "
               "would wait for."),
    [RPC_SNAPSHOT_BEGIN] =
        HERE(RPC_ROLE_ADMIN, "snapshot.begin", rpc_empty_codec, rpc_snapshot_begun_codec,
             "Start an encrypted snapshot of this node's state. Read it with `snapshot.read`."),
    [RPC_SNAPSHOT_NOTE] =
        CHANGE(RPC_ROLE_ADMIN, "snapshot.note", rpc_name_codec, rpc_noted_codec,
               "Record in the audit who takes a snapshot. `snapshot.begin` calls it."),
    [RPC_SNAPSHOT_READ] =
        HERE(RPC_ROLE_ADMIN, "snapshot.read", rpc_snapshot_read_codec, rpc_snapshot_part_codec,
             "One part of the snapshot, as soon as it is ready."),
    [RPC_SNAPSHOT_UPLOAD] = HERE(RPC_ROLE_ADMIN, "snapshot.upload", rpc_snapshot_upload_codec,
                                 rpc_snapshot_stored_codec,
                                 "Upload one part of a snapshot that this node will restore."),
    [RPC_SNAPSHOT_RESTORE] =
        {
            .name = "snapshot.restore",
            .params = &rpc_restore_codec,
            .result = &rpc_recovery_codec,
            .role = RPC_ROLE_ADMIN,
            .routing = RPC_HERE,
            .secret_params = true,
            .summary = "Continue a snapshot's cluster with this new node alone. Without `proceed`: "
                       "only show what would happen.",
        },

    [RPC_CLUSTER_REBUILD] =
        HERE(RPC_ROLE_ADMIN, "cluster.rebuild", rpc_rebuild_codec, rpc_done_codec,
             "Move this node's damaged data aside, and fetch it from the other members. With "
             "`check`: only show the plan."),
    [RPC_REGISTRATION_STATUS] = READ("registration.status", rpc_empty_codec, rpc_registration_codec,
                                     "The state of the registration, and the next attempt."),
    [RPC_REGISTRATION_ENABLE] =
        CHANGE(RPC_ROLE_ADMIN, "registration.enable", rpc_enable_codec, rpc_done_codec,
               "Enable the cloud service and choose or change its region."),
    [RPC_REGISTRATION_DISABLE] =
        CHANGE(RPC_ROLE_ADMIN, "registration.disable", rpc_disable_codec, rpc_done_codec,
               "Disable the cloud service. Refused while registered."),
    [RPC_REGISTRATION_REGISTER] =
        {
            .name = "registration.register",
            .params = &rpc_register_codec,
            .result = &rpc_registration_codec,
            .role = RPC_ROLE_ADMIN,
            .routing = RPC_LEADER,
            .secret_params = true,
            .summary = "Start to register the cluster as the node that the caller is connected to. "
                       "Follow it with `registration.status`.",
        },
    [RPC_REGISTRATION_DEREGISTER] = CHANGE(
        RPC_ROLE_ADMIN, "registration.deregister", rpc_deregister_codec, rpc_registration_codec,
        "Start to deregister the cluster. With `forget`: end the registration without asking the "
        "cloud, after the portal deleted the device."),
    [RPC_REGISTRATION_HAND_OVER] =
        CHANGE(RPC_ROLE_ADMIN, "registration.hand_over", rpc_name_codec, rpc_done_codec,
               "Make another member the registered machine, so that the current one can leave."),

    [RPC_RELAY_ASK] =
        {.name = "relay.ask",
         .params = &rpc_relay_question_codec,
         .result = &rpc_relay_answer_codec,
         .role = RPC_ROLE_GATEWAY,
         .routing = RPC_HERE,
         .secret_params = true,
         .summary =
             "Asked by the web gateway, with the relay's secret: the sightings of an observable."},

    [RPC_CREDENTIALS_LIST] = READ("credentials.list", rpc_empty_codec, rpc_credentials_codec,
                                  "The API clients, without their passwords."),
    [RPC_CREDENTIALS_ADD] =
        {
            .name = "credentials.add",
            .params = &rpc_credential_add_codec,
            .result = &rpc_credential_codec,
            .role = RPC_ROLE_ADMIN,
            .routing = RPC_LEADER,
            .secret_params = true,
            .summary =
                "Store an API client for all members. The first one is selected. One that "
                "works is only replaced by one that the cloud accepts, unless `force` is set.",
        },
    [RPC_CREDENTIALS_VERIFY] =
        CHANGE(RPC_ROLE_ADMIN, "credentials.verify", rpc_name_codec, rpc_credential_codec,
               "Test the named API client, or the selected one, and list what it may do."),
    [RPC_CREDENTIALS_SELECT] = CHANGE(RPC_ROLE_ADMIN, "credentials.select", rpc_name_codec,
                                      rpc_done_codec, "Use the named API client."),
    [RPC_CREDENTIALS_REMOVE] = CHANGE(RPC_ROLE_ADMIN, "credentials.remove", rpc_name_codec,
                                      rpc_done_codec, "Delete an API client that is not selected."),

    [RPC_RECORDS_SUBMIT] =
        CHANGE(RPC_ROLE_OPERATOR, "records.submit", rpc_submit_codec, rpc_submitted_codec,
               "Store records for search and export. Known ones are ignored."),
    [RPC_RECORDS_SEARCH] = READ("records.search", rpc_search_codec, rpc_records_codec,
                                "Find messages that fit all that is asked for, newest first."),
    [RPC_RECORDS_SHOW] =
        READ("records.show", rpc_message_codec, rpc_records_codec,
             "Tell all of a message, of what it was made of and what was made of it, "
             "in order of time."),
    [RPC_REPORT_COUNT] = READ("report.count", rpc_search_codec, rpc_count_codec,
                              "How many messages `records.search` finds in all."),
    [RPC_REPORT_FLOW] = READ("report.flow", rpc_flow_query_codec, rpc_flow_codec,
                             "Messages of each hour or day, by what they were."),
    [RPC_REPORT_TOP] = READ("report.top", rpc_top_query_codec, rpc_top_codec,
                            "Senders, recipients, addresses, URLs or files with the most messages, "
                            "or threats."),
    [RPC_EXPORT_STATUS] = READ("export.status", rpc_empty_codec, rpc_export_codec,
                               "The state and the counts of the export."),
    [RPC_EXPORT_ENABLE] = CHANGE(RPC_ROLE_ADMIN, "export.enable", rpc_empty_codec, rpc_done_codec,
                                 "Allow that metadata of mail is sent to the cloud."),
    [RPC_EXPORT_DISABLE] = CHANGE(RPC_ROLE_ADMIN, "export.disable", rpc_empty_codec, rpc_done_codec,
                                  "Send nothing to the cloud; records are kept."),
    [RPC_EXPORT_OMIT] =
        CHANGE(RPC_ROLE_ADMIN, "export.omit", rpc_omit_codec, rpc_done_codec,
               "Choose what of each message is kept back from the cloud: subjects, recipients, "
               "internal, or nothing."),
    [RPC_EXPORT_PAUSE] = CHANGE(RPC_ROLE_OPERATOR, "export.pause", rpc_pause_codec, rpc_done_codec,
                                "Pause the export. Records are kept."),
    [RPC_EXPORT_RESUME] = CHANGE(RPC_ROLE_OPERATOR, "export.resume", rpc_empty_codec,
                                 rpc_done_codec, "Resume the export."),
    [RPC_EXPORT_DEAD_LETTERS] = READ("export.dead_letters", rpc_page_codec, rpc_dead_letters_codec,
                                     "Records that the cloud refused for good, with the reason."),
    [RPC_EXPORT_RETRY] = CHANGE(RPC_ROLE_OPERATOR, "export.retry", rpc_sequence_codec,
                                rpc_done_codec, "Export one dead letter, or all, again."),
    [RPC_EXPORT_DISCARD] = CHANGE(RPC_ROLE_OPERATOR, "export.discard", rpc_sequence_codec,
                                  rpc_done_codec, "Discard one dead letter, or all."),

    [RPC_OPERATOR_ADD] =
        {
            .name = "operator.add",
            .params = &rpc_operator_add_codec,
            .result = &rpc_operator_added_codec,
            .role = RPC_ROLE_ADMIN,
            .routing = RPC_LEADER,
            .secret_params = true,
            .secret_result = true,
            .summary = "Create an operator with a role, and return its certificate and key.",
        },
    [RPC_OPERATOR_LIST] =
        READ("operator.list", rpc_empty_codec, rpc_operators_codec,
             "The operators with their roles and the expiry of their certificates."),
    [RPC_OPERATOR_REMOVE] = CHANGE(RPC_ROLE_ADMIN, "operator.remove", rpc_name_codec,
                                   rpc_done_codec, "Remove an operator and close its connections."),
    [RPC_OPERATOR_PASSWORD] =
        {
            .name = "operator.password",
            .params = &rpc_operator_password_codec,
            .result = &rpc_done_codec,
            .role = RPC_ROLE_ADMIN,
            .routing = RPC_LEADER,
            .secret_params = true,
            .summary = "Set an operator's password for the web page; operators may set their own.",
        },
    [RPC_SESSION_OPEN] =
        {
            .name = "session.open",
            .params = &rpc_session_open_codec,
            .result = &rpc_session_codec,
            .role = RPC_ROLE_GATEWAY,
            .routing = RPC_HERE,
            .secret_params = true,
            .secret_result = true,
            .summary = "Asked by the web gateway: check an operator's name and password, and begin "
                       "a session on this node.",
        },
    [RPC_SESSION_SHOW] = HERE(RPC_ROLE_VIEWER, "session.show", rpc_empty_codec, rpc_session_codec,
                              "Whose session the call was made with, and when it ends."),
    [RPC_SESSION_CONFIRM] =
        {
            .name = "session.confirm",
            .params = &rpc_password_codec,
            .result = &rpc_done_codec,
            .role = RPC_ROLE_VIEWER,
            .routing = RPC_HERE,
            .secret_params = true,
            .summary = "Give the session's password again, which some methods want every 10 "
                       "minutes.",
        },
    [RPC_SESSION_CLOSE] = HERE(RPC_ROLE_VIEWER, "session.close", rpc_empty_codec, rpc_done_codec,
                               "End the session that the call was made with."),
    [RPC_SESSION_LIST] = HERE(RPC_ROLE_ADMIN, "session.list", rpc_empty_codec, rpc_sessions_codec,
                              "The sessions on this node."),
    [RPC_PIVOT_FIND] =
        READ("pivot.find", rpc_pivot_find_codec, rpc_pivot_found_codec,
             "Find observables in a text, defanged ones too. The node that is asked does it, "
             "unless `cloud` asks Threat Response as well."),
    [RPC_PIVOT_VERDICTS] =
        READ("pivot.verdicts", rpc_pivot_ask_codec, rpc_verdicts_codec,
             "What Threat Response says of each observable, or why nothing is known."),
    [RPC_PIVOT_MENU] =
        READ("pivot.menu", rpc_pivot_one_codec, rpc_pivot_menu_codec,
             "Links and response actions for one observable, by the organisation's modules."),
    [RPC_PIVOT_OBSERVE] =
        READ("pivot.observe", rpc_pivot_one_codec, rpc_pivot_report_codec,
             "Judgements, sightings and indicators of one observable. May take 90 seconds."),
    [RPC_PIVOT_ACT] =
        CHANGE(RPC_ROLE_OPERATOR, "pivot.act", rpc_pivot_act_codec, rpc_pivot_answer_codec,
               "Have a module carry out a response action, at most once. The audit keeps the "
               "reason."),
    [RPC_PIVOT_ACTIONS] = READ("pivot.actions", rpc_page_codec, rpc_pivot_answers_codec,
                               "The response actions, newest first, and what became of them."),
    [RPC_AUDIT_LIST] = READ("audit.list", rpc_audit_query_codec, rpc_audit_codec,
                            "Who changed what, from where, when, and with what outcome."),
    [RPC_AUDIT_VERIFY] = READ("audit.verify", rpc_empty_codec, rpc_audit_verified_codec,
                              "Check that no line of the audit was changed or removed."),

    [RPC_NODE_VERSION] = HERE(RPC_ROLE_VIEWER, "node.version", rpc_empty_codec, rpc_version_codec,
                              "The versions of this node and its libraries, and its start time."),
    [RPC_NODE_STATUS] = HERE(RPC_ROLE_VIEWER, "node.status", rpc_empty_codec, rpc_node_status_codec,
                             "Whether this node takes part; otherwise the reason, the remedy and "
                             "the next attempt. Also its free disk space."),
    [RPC_NODE_RETRY] = HERE(RPC_ROLE_ADMIN, "node.retry", rpc_empty_codec, rpc_done_codec,
                            "Let this node check its disk now, if it is suspended."),
    [RPC_NODE_SAVED_LIST] =
        HERE(RPC_ROLE_VIEWER, "node.saved.list", rpc_empty_codec, rpc_saved_codec,
             "Folders with undelivered records from before this node joined."),
    [RPC_NODE_SAVED_SUBMIT] =
        HERE(RPC_ROLE_ADMIN, "node.saved.submit", rpc_lineage_codec, rpc_done_codec,
             "Submit the undelivered records of such a folder to the cluster, in the background."),
    [RPC_NODE_SAVED_DISCARD] = HERE(RPC_ROLE_ADMIN, "node.saved.discard", rpc_lineage_codec,
                                    rpc_done_codec, "Delete such a folder and its records."),
    [RPC_NODE_DIGEST] =
        HERE(RPC_ROLE_VIEWER, "node.digest", rpc_digest_codec, rpc_digest_view_codec,
             "The digest of this node's state at an index, to compare it with another's."),
    [RPC_NODE_CHECK] = HERE(RPC_ROLE_OPERATOR, "node.check", rpc_check_codec, rpc_findings_codec,
                            "Check this node and its connection to the cloud. Each finding has a "
                            "verdict and a remedy."),
    [RPC_DESCRIBE] = HERE(RPC_ROLE_VIEWER, "rpc.describe", rpc_empty_codec, rpc_description_codec,
                          "This table: every method with its fields and limits."),

    [RPC_CASE_LIST] = READ("case.list", rpc_case_query_codec, rpc_cases_codec,
                           "Cases, the last changed first: all, or those with a text in the title "
                           "or as an observable."),
    [RPC_CASE_SHOW] = READ("case.show", rpc_case_id_codec, rpc_case_codec,
                           "One case, or the caller's current one."),
    [RPC_CASE_NEW] = CHANGE(RPC_ROLE_OPERATOR, "case.new", rpc_case_new_codec,
                            rpc_case_change_codec, "Open a case."),
    [RPC_CASE_ADD] = CHANGE(RPC_ROLE_OPERATOR, "case.add", rpc_case_observables_codec,
                            rpc_case_change_codec, "Add observables to a case."),
    [RPC_CASE_DROP] = CHANGE(RPC_ROLE_OPERATOR, "case.drop", rpc_case_observables_codec,
                             rpc_case_change_codec, "Take observables out of a case."),
    [RPC_CASE_EDIT] =
        CHANGE(RPC_ROLE_OPERATOR, "case.edit", rpc_case_edit_codec, rpc_case_change_codec,
               "Set the description of a case, and its title and TLP if they are "
               "given. Refused if somebody edited them since `revision`."),
    [RPC_CASE_NOTE] = CHANGE(RPC_ROLE_OPERATOR, "case.note", rpc_case_note_codec,
                             rpc_case_change_codec, "Add a note to a case, or remove one."),
    [RPC_CASE_CURRENT] = CHANGE(RPC_ROLE_OPERATOR, "case.current", rpc_case_id_codec,
                                rpc_done_codec, "Make a case the caller's current one."),
    [RPC_CASE_REMOVE] =
        CHANGE(RPC_ROLE_OPERATOR, "case.remove", rpc_case_remove_codec, rpc_done_codec,
               "Remove a case. With `in_cloud`: its copy in the cloud, too."),
    [RPC_CASE_FIND] =
        CHANGE(RPC_ROLE_OPERATOR, "case.find", rpc_case_find_codec, rpc_cloud_cases_codec,
               "Find casebooks of the organisation in the cloud."),
    [RPC_CASE_MIRROR] =
        CHANGE(RPC_ROLE_OPERATOR, "case.mirror", rpc_case_mirror_codec, rpc_case_change_codec,
               "Make such a casebook a case of this cluster, which is kept the same as it."),
    [RPC_CASE_REFRESH] =
        READ("case.refresh", rpc_case_id_codec, rpc_case_codec,
             "Look at a case in the cloud now, and show it with what others changed there."),
#ifdef MUSTER_NEXT
    [RPC_NEXT_PROBE] = CHANGE(RPC_ROLE_ADMIN, "next.probe", rpc_name_codec, rpc_done_codec,
                              "Propose a command that the version before does not know."),
#endif
    [RPC_PEER_QUARANTINE] =
        HERE(RPC_ROLE_PEER, "peer.quarantine", rpc_quarantine_codec, rpc_quarantined_codec,
             "Called by a member whose data is damaged: announce it, take the member out of the "
             "voters, or let it in again."),
    [RPC_PEER_FORWARD] =
        {
            .name = "peer.forward",
            .params = &rpc_forward_codec,
            .result = NULL, /* The forwarded method's own. */
            .role = RPC_ROLE_PEER,
            .routing = RPC_HERE,
            .secret_params = true,
            .secret_result = true,
            .summary = "Called by a member to forward a call, with the original caller. Returns "
                       "the forwarded method's result.",
        },
    [RPC_PEER_ANNOUNCE] = HERE(
        RPC_ROLE_PEER, "peer.announce", rpc_announce_codec, rpc_announce_codec,
        "Called by a member to announce its addresses and version. Returns those of the others."),
    [RPC_PEER_CONNECTOR] = HERE(
        RPC_ROLE_PEER, "peer.connector", rpc_connector_question_codec, rpc_connector_answer_codec,
        "Called by the leader, on the machine that is registered through its connector "
        "program: how far it is."),
};

const char *rpc_role_name(enum rpc_role role)
{
    switch (role) {
    case RPC_ROLE_ANYONE: return "anyone";
    case RPC_ROLE_VIEWER: return "viewer";
    case RPC_ROLE_OPERATOR: return "operator";
    case RPC_ROLE_ADMIN: return "admin";
    case RPC_ROLE_PEER: return "peer";
    case RPC_ROLE_GATEWAY: return "gateway";
    }
    return "unknown";
}

const char *rpc_routing_name(enum rpc_routing routing)
{
    switch (routing) {
    case RPC_HERE: return "here";
    case RPC_READ: return "read";
    case RPC_LEADER: return "leader";
    }
    return "unknown";
}

bool rpc_role_allows(enum rpc_role caller, enum rpc_method method)
{
    enum rpc_role needed = rpc_methods[method].role;
    if (needed == RPC_ROLE_ANYONE) {
        return true;
    }
    if (caller == RPC_ROLE_PEER) {
        return needed == RPC_ROLE_PEER || method == RPC_NODE_DIGEST || method == RPC_NODE_STATUS ||
               method == RPC_CLUSTER_POSITION;
    }
    if (needed ==
        RPC_ROLE_GATEWAY) { /* Administrators, for a gateway that runs as the daemon's user. */
        return caller == RPC_ROLE_GATEWAY || caller == RPC_ROLE_ADMIN;
    }
    if (caller == RPC_ROLE_GATEWAY) {
        return method == RPC_CLUSTER_STATUS || method == RPC_NODE_STATUS;
    }
    return needed != RPC_ROLE_PEER && caller >= needed;
}

enum rpc_method rpc_method_find(struct slice name)
{
    for (size_t i = 0; i < RPC_METHOD_COUNT; i++) {
        if (slice_equal(name, slice_of(rpc_methods[i].name))) {
            return (enum rpc_method)i;
        }
    }
    return RPC_METHOD_COUNT;
}
