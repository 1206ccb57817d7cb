/*
 * Why the state says no: names for programs, sentences for operators.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "store/command.h"

static const struct refusal_row {
    const char *name;
    const char *reason;
    const char *remedy;
} refusals[REFUSAL_COUNT] = {
    [REFUSAL_NONE] = {"done", "Nothing was refused.", "Nothing needs to be done."},
    [REFUSAL_ALREADY_INITIALISED] = {"already_initialised",
                                     "This node already belongs to a cluster.",
                                     "Leave that cluster first: muster cluster leave."},
    [REFUSAL_ALREADY_MEMBER] = {"already_member", "The node is already in a cluster.",
                                "Find out which one: muster cluster status. To join another, leave "
                                "it first: muster cluster leave."},
    [REFUSAL_NOT_STANDALONE] = {"not_standalone", "The node is not standalone: it is in a cluster.",
                                "Leave that cluster first: muster cluster leave."},
    [REFUSAL_NOT_IN_CLUSTER] = {"not_in_cluster", "This node is standalone, not in a cluster.",
                                "Form a cluster on it first: muster cluster init NAME."},
    [REFUSAL_REGISTERED] = {"registered", "The appliance is registered with the cloud on its own.",
                            "Deregister it first: muster registration deregister."},
    [REFUSAL_REGISTRATION_IN_DOUBT] =
        {"registration_in_doubt",
         "A registration or deregistration of the appliance has not finished.",
         "Wait until it has, and check the result: muster registration status."},
    [REFUSAL_CLOUD_LISTS_SERIAL] =
        {"cloud_lists_serial", "The cloud still lists the appliance's serial number as registered.",
         "Deregister it where it is registered (muster registration deregister), or delete the "
         "device or module in the cloud's portal."},
    [REFUSAL_TOKEN_UNKNOWN] = {"token_unknown", "This cluster has no such join token.",
                               "List them: muster cluster token list. Create a new one on a "
                               "member: muster cluster token create."},
    [REFUSAL_TOKEN_EXPIRED] = {"token_expired", "The join token has expired.",
                               "Create a new one on a member: muster cluster token create."},
    [REFUSAL_TOKEN_USED] = {"token_used",
                            "The join token was already used; each can be used only once.",
                            "Create a new one on a member: muster cluster token create."},
    [REFUSAL_TOKEN_REVOKED] = {"token_revoked", "The join token was revoked.",
                               "Create a new one on a member: muster cluster token create."},
    [REFUSAL_TOKEN_FOR_OTHER] =
        {"token_for_other", "The join token is for a node with another name.",
         "Create one for this node on a member: muster cluster token create --for NAME."},
    [REFUSAL_TOKENS_FULL] = {"tokens_full",
                             "The cluster has the maximum number of unused join tokens.",
                             "Revoke one that you do not need: muster cluster token revoke ID."},
    [REFUSAL_NODE_EXISTS] = {"node_exists", "The cluster already lists a node with this key.",
                             "List the members: muster cluster members. A node whose join does not "
                             "finish is removed automatically."},
    [REFUSAL_NAME_EXISTS] = {"name_exists", "This name or key is already in use.",
                             "Choose another one. A node's name is the option `name` in its "
                             "configuration. To replace a lost node, first remove it: muster "
                             "cluster remove NODE --force."},
    [REFUSAL_SERIAL_EXISTS] =
        {"serial_exists", "The cluster already has a member with this serial number.",
         "If that node is permanently lost, remove it: muster cluster remove NODE --force."},
    [REFUSAL_MEMBERS_FULL] = {"members_full", "The cluster has the maximum number of members.",
                              "Remove one first: muster cluster remove NODE."},
    [REFUSAL_MEMBER_UNKNOWN] = {"member_unknown", "No member of the cluster has this id.",
                                "List the members: muster cluster members."},
    [REFUSAL_LAST_MEMBER_REGISTERED] =
        {"last_member_registered",
         "This is the cluster's last node, and the cluster is registered with the cloud.",
         "Deregister the cluster first: muster registration deregister."},
    [REFUSAL_REGISTERED_MACHINE] = {"registered_machine",
                                    "The node to be removed is the cluster's registered machine.",
                                    "Make another member the registered machine first (muster "
                                    "registration hand-over NODE), or "
                                    "deregister the cluster (muster registration deregister)."},
    [REFUSAL_NOT_MACHINE_MODE] =
        {"not_machine_mode",
         "In a cluster only a single appliance can be registered, never the cluster or a group.",
         "Register in machine mode: muster registration register --mode machine."},
    [REFUSAL_OTHER_MACHINE] = {"other_machine",
                               "The node and the serial number belong to different appliances.",
                               "Repeat the command on the appliance that you want to register."},
    [REFUSAL_DISABLED] = {"disabled", "The cloud service is not enabled.",
                          "Enable it first: muster registration enable REGION."},
    [REFUSAL_ALREADY_ENABLED] = {"already_enabled",
                                 "The cloud service is already enabled with this region.",
                                 "Nothing needs to be done. To check: muster registration status."},
    [REFUSAL_REGION_FIXED] = {"region_fixed",
                              "The region cannot be changed while a registration exists.",
                              "Deregister first: muster registration deregister."},
    [REFUSAL_REGISTRATION_EXISTS] =
        {"registration_exists",
         "The cluster is registered, or is registering; there can be only one registration.",
         "To replace it, deregister first: muster registration deregister."},
    [REFUSAL_NOT_REGISTERED] = {"not_registered",
                                "The registration is not in a state that allows this.",
                                "See its state: muster registration status."},
    [REFUSAL_EPOCH] = {"epoch", "The registration changed in the meantime.",
                       "Check it, and repeat the command if you still need it: "
                       "muster registration status."},
    [REFUSAL_STANDING_JOINING] = {"standing_joining",
                                  "The node is locked: it is joining a cluster.",
                                  "Wait until it has finished: muster cluster status."},
    [REFUSAL_CREDENTIAL_UNKNOWN] = {"credential_unknown", "There is no API client with this name.",
                                    "List them: muster credentials list."},
    [REFUSAL_CREDENTIAL_SELECTED] = {"credential_selected",
                                     "This API client is in use, and others exist.",
                                     "Select another one first: muster credentials select NAME."},
    [REFUSAL_CREDENTIAL_CHANGED] =
        {"credential_changed", "The API client was replaced in the meantime.",
         "Check it, and repeat the command if you still need it: muster credentials list."},
    [REFUSAL_OTHER_ORGANISATION] =
        {"other_organisation",
         "The API client belongs to another organisation than the one in use.",
         "If the cluster's records are to go there, repeat the command with --yes."},
    [REFUSAL_CREDENTIALS_FULL] = {"credentials_full",
                                  "The cluster has the maximum number of API clients.",
                                  "Remove one first: muster credentials remove NAME."},
    [REFUSAL_OUTBOX_FULL] =
        {"outbox_full", "The export queue is full; records were refused.",
         "Keep the records and try again later. To see what holds them up: muster status. If the "
         "pending records need not be exported: muster export "
         "discard-pending."},
    [REFUSAL_MARK_MOVED] = {"mark_moved", "The export has already continued from another position.",
                            "Nothing needs to be done. To check: muster export status."},
    [REFUSAL_DEAD_LETTER_UNKNOWN] = {"dead_letter_unknown",
                                     "There is no dead letter with this sequence number.",
                                     "List them: muster export dead-letters list."},
    [REFUSAL_OPERATOR_UNKNOWN] = {"operator_unknown", "There is no user with this name.",
                                  "List them: muster user list."},
    [REFUSAL_OPERATORS_FULL] = {"operators_full", "The cluster has the maximum number of users.",
                                "Remove one first: muster user remove NAME."},
    [REFUSAL_FIELD] = {"field", "A value in the request is not valid here.",
                       "Correct the value and repeat the command."},
    [REFUSAL_LAST_REPLICA] = {"last_replica", "No other member is known to have intact data.",
                              "Bring another member back first, or restore a snapshot."},
    [REFUSAL_OTHER_REBUILD] = {"other_rebuild", "This step does not belong to the current rebuild.",
                               "Check its progress (muster cluster status), then start it again: "
                               "muster cluster rebuild."},
    [REFUSAL_VOTERS] = {"voters", "The number of voters must be 1, 3, 5 or 7.",
                        "Choose one of these: muster cluster set voters 3."},
    [REFUSAL_QUORUM_AT_RISK] =
        {"quorum_at_risk",
         "Too few other voters answer: without this node the cluster would lose its quorum.",
         "Find the nodes that are down: muster cluster status. Wait until standbys have replaced "
         "them, bring them back, or remove them with muster cluster remove NODE --force."},
    [REFUSAL_LEVEL] = {"level", "Some members run a version that does not support this.",
                       "Upgrade the members with the older version, or end the hold of the level "
                       "(muster status shows both), then repeat the command."},
    [REFUSAL_STILL_MEMBER] =
        {"still_member",
         "The cluster has not removed this node, or no member can be reached to ask.",
         "If the cluster was restored or recovered elsewhere, join it: muster cluster join, with a "
         "token from there. Otherwise leave normally: muster cluster leave. Only if all other "
         "members are lost and nothing was restored: muster cluster recover."},
    [REFUSAL_SAVED_FULL] =
        {"saved_full", "The node keeps unexported records from too many earlier clusters.",
         "See them: muster node saved list. Then submit them (muster node saved submit) or delete "
         "them (muster node saved delete LINEAGE)."},
    [REFUSAL_OLD_VERSION] = {"old_version",
                             "The node runs an older version than the cluster requires.",
                             "Install the version of the other members on it "
                             "(muster status on a member shows it)."},
    [REFUSAL_ROTATION_UNDER_WAY] = {"rotation_under_way",
                                    "The cluster key is already being rotated.",
                                    "See which members it waits for: muster cluster key."},
    [REFUSAL_KEY_CHANGED] =
        {"key_changed", "The cluster key, or a secret that it encrypts, changed in the meantime.",
         "Nothing was changed; repeat the command."},
    [REFUSAL_KEY_NOT_HELD] =
        {"key_not_held", "Not every member holds the new cluster key yet.",
         "Find them with muster cluster key; bring them back, or remove them."},
    [REFUSAL_OWN_REGISTRATION] =
        {"own_registration",
         "The registration belongs to its machine; another one cannot take it over.",
         "Deregister: muster registration deregister (an appliance that registered itself: in its "
         "own interface first). Then register the other machine, with a new token."},
    [REFUSAL_CASE_UNKNOWN] = {"case_unknown", "There is no such case.",
                              "List them: muster case list."},
    [REFUSAL_CASE_CHANGED] = {"case_changed", "Somebody else has edited the case in the meantime.",
                              "Review it (muster case show), then repeat the change."},
    [REFUSAL_CASE_FULL] = {"case_full",
                           "The case has reached its limit of observables, notes or text.",
                           "Remove what it no longer needs (muster case drop), or create another "
                           "case: muster case create."},
    [REFUSAL_CASES_FULL] = {"cases_full", "The cluster has the maximum number of cases.",
                            "Delete one that you no longer need: muster case delete CASE. Its copy "
                            "in the cloud stays."},
    [REFUSAL_REINDEXING] = {"reindexing",
                            "This cannot be done while older records are indexed again "
                            "after an upgrade.",
                            "Try again in a few minutes."},
    [REFUSAL_SEEN_REGISTERED] = {"seen_registered",
                                 "The appliance's own menu shows muster that it is registered.",
                                 "Deregister it in its own interface, then try again."},
    [REFUSAL_SEEN_UNREGISTERED] =
        {"seen_unregistered", "The appliance's own menu shows muster that it is not registered.",
         "Register it in its own interface, then try again."},
    [REFUSAL_SECOND_REGISTRATION] =
        {"second_registration", "The menu of an appliance shows a registration of its own.",
         "Find it: muster appliance login list. Deregister it in its own interface, or accept it: "
         "muster appliance login accept NAME --reason TEXT."},
    [REFUSAL_APPLIANCE_UNSEEN] = {"appliance_unseen",
                                  "It could not be seen whether an appliance is registered.",
                                  "See why: muster appliance login check NAME. To go on anyway, "
                                  "join with --unchecked REASON; to "
                                  "register or deregister, use muster appliance login accept."},
    [REFUSAL_APPLIANCE_CHANGED] = {"appliance_changed",
                                   "An appliance was added, changed or removed meanwhile.",
                                   "Look at them, then try again: muster appliance login list."},
    [REFUSAL_APPLIANCES_FULL] = {"appliances_full", "The maximum number of appliances was added.",
                                 "Remove one: muster appliance login remove NAME."},
    [REFUSAL_MESSAGE_TAKEN] = {"message_taken",
                               "This message is being released or deleted already.",
                               "See what became of it: muster pivot actions."},
};

static const struct refusal_row *row_of(enum refusal refusal)
{
    static const struct refusal_row unknown = {
        "unknown", "The request was refused for a reason that this version does not know.",
        "Upgrade muster on this machine."};
    return (unsigned)refusal < REFUSAL_COUNT ? &refusals[refusal] : &unknown;
}

const char *refusal_name(enum refusal refusal)
{
    return row_of(refusal)->name;
}

const char *refusal_reason(enum refusal refusal)
{
    return row_of(refusal)->reason;
}

const char *refusal_remedy(enum refusal refusal)
{
    return row_of(refusal)->remedy;
}
