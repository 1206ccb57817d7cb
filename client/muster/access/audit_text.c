/*
 * Entries of the audit log in words.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "audit_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "protocol/sighting.h"

/* Room for the longest target and the words around it. */
#define SENTENCE_SIZE 512

/* The first row that matches is used. What * matches in the target replaces * in the sentence. */
static const struct {
    const char *command;
    const char *target;
    const char *sentence;
} rows[] = {
    {"cluster_init", "*", "initialised the node *"},
    {"cluster_form", "*", "created the cluster *"},
    {"cluster_recover", "*", "recovered the cluster as *"},
    {"cluster_resume", "*", "resumed the cluster after a restore"},
    {"standing_set", "*", "set the node's state to *"},
    {"settings_set", "voters *", "set the number of voters to *"},
    {"level_raise", "level *", "raised the cluster level to *"},
    {"join_token_create", "*", "created the join token *"},
    {"join_token_revoke", "*", "revoked the join token *"},
    {"member_admit", "*", "added the member *"},
    {"join_refuse", "*", "refused the join of *"},
    {"member_set", "*", "updated the member *"},
    {"member_remove", "*", "removed the member *"},
    {"member_quarantine", "* (back)", "returned the member * to service"},
    {"member_quarantine", "*", "took a member out of service: *"},
    {"key_rotate", "key epoch *", "started the rotation to cluster key *"},
    {"key_give", "*", "sent the new cluster key to *"},
    {"key_hold", "*", "confirmed that * has the new cluster key"},
    {"key_reseal", "key epoch *", "re-encrypted the secrets with cluster key *"},
    {"recovery_key_take", "key epoch *", "retrieved the recovery key for cluster key *"},
    {"recovery_key_add", "*", "added the recovery key *"},
    {"recovery_key_replace", "*", "revoked all recovery keys but the new key *"},
    {"snapshot_take", "*", "took a backup on *"},
    {"audit_trim", "*", "trimmed the audit log *"},
    {"registration_enable", "*", "enabled the cloud service in *"},
    {"registration_disable", "*", "disabled the cloud service"},
    {"registration_choose", "*", "set the registration method to *"},
    {"registration_begin", "*", "started registering *"},
    {"registration_record", "*", "recorded the registration of *"},
    {"registration_complete", "*", "registered the cluster as device *"},
    {"registration_fail", "*", "could not register the cluster (*)"},
    {"registration_renew", "*", "renewed the device certificate"},
    {"registration_hand_over", "*", "handed the registration over to *"},
    {"registration_confirm", "*", "confirmed that the portal lists no other registration"},
    {"registration_forget", "*", "removed the registration without contacting Cisco XDR"},
    {"deregistration_begin", "appliance *", "recorded the deregistration of *"},
    {"deregistration_begin", "*", "started deregistering the cluster"},
    {"deregistration_complete", "*", "deregistered the cluster"},
    {"credential_put", "*", "saved the API client *"},
    {"credential_verified", "*", "tested the API client *"},
    {"credential_select", "*", "selected the API client *"},
    {"credential_remove", "*", "deleted the API client *"},
    {"operator_put", "*", "added or updated the user *"},
    {"operator_password", "*", "set the password for *"},
    {"operator_role", "*", "changed the role of *"},
    {"operator_remove", "*", "removed the user *"},
    {"alert_close", "alert *", "closed alert *"},
    {"alert_reopen", "alert *", "reopened alert *"},
    {"release_ask", "*", "asked for a release to *"},
    {"release_decline", "alert *", "declined the release of alert *"},
    {"mailbox_enable", "*", "enabled the mailbox at *"},
    {"mailbox_disable", "*", "disabled the mailbox"},
    {"watch_add", "*", "added the watch *"},
    {"watch_remove", "*", "removed the watch *"},
    {"api_token_create", "*", "created the API token *"},
    {"api_token_revoke", "*", "revoked the API token *"},
    {"proxy_enable", "*", "enabled the reverse proxy: *"},
    {"proxy_disable", "*", "disabled the reverse proxy"},
    {"setup_set", "*", "changed what the hosts are set up with"},
    {"export_consent", "enable", "enabled the export"},
    {"export_consent", "disable", "disabled the export"},
    {"export_select", "*", "enabled the export for * only"},
    {"cloud_probe", "check", "asked for a check of Cisco XDR"},
    {"cloud_probe", "leave", "asked for a check of Cisco XDR that leaves its test data"},
    {"cloud_probe", "clean", "asked to remove the test data from Cisco XDR"},
    {"export_pause", "pause", "paused the export"},
    {"export_pause", "resume", "resumed the export"},
    {"export_omit", "omitted *", "set the export to omit *"},
    {"pending_discard", "up to *", "discarded the pending records up to *"},
    {"dead_letter_retry", "record *", "retried dead letter *"},
    {"dead_letter_discard", "record *", "discarded dead letter *"},
    {"retention_set", "*", "set the retention: *"},
    {"deletion_confirm", "*", "confirmed the deletion of *"},
    {"records_undo", "*", "undid an import: *"},
    {"appliance_forget", "*", "forgot the appliance *"},
    {"entry_put", "*", "saved the access to the appliance *"},
    {"entry_remove", "*", "removed the access to the appliance *"},
    {"entry_see", "*", "recorded what it saw at the appliance *"},
    {"entry_note", "*", "recorded how the REST API answers at the appliance *"},
    {"entry_review", "*", "recorded the serial number and the filters of the appliance *"},
    {"entry_accept", "*", "confirmed as acceptable what was seen at the appliance *"},
    {"archive_enable", "*", "enabled the archive at *"},
    {"archive_disable", "*", "disabled the archive"},
    {"archive_repair", "*", "sent * to the archive again"},
    {"archive_retain", "days 0", "set the archive's retention to forever"},
    {"archive_retain", "days *", "set the archive's retention to * days"},
    {"archive_expire", "*", "deleted from the archive *"},
    {"archive_forget", "*", "discarded * that the archive has lost"},
    {"directory_enable", "*", "enabled the directory at *"},
    {"directory_disable", "*", "disabled the directory"},
    {"case_new", "*", "created the case \"*\""},
    {"case_contain", "*", "created the case \"*\" for a campaign"},
    {"case_add", "casebook *", "added observables to case *"},
    {"case_drop", "casebook *", "removed observables from case *"},
    {"case_edit", "casebook *", "edited case *"},
    {"case_note", "casebook *", "changed the notes of case *"},
    {"case_close", "casebook *", "closed case *"},
    {"case_reopen", "casebook *", "reopened case *"},
    {"case_assign", "casebook *", "changed the owner of case *"},
    {"own_domains_set", "*", "set the own domains to \"*\""},
    {"case_remove", "casebook *", "deleted case *"},
    {"case_mirror", "*", "mirrored the case \"*\" from Cisco XDR"},
    {"action_ask", "*", "requested the response action \"*\""},
    {"action_settle", "action *: done", "Response action * completed"},
    {"action_settle", "action *: failed", "Response action * failed"},
    {"action_settle", "action *: outcome unknown", "Response action * has an unknown outcome"},
    {"remedy_ask", "*", "requested the response action \"*\""},
    {"remedy_settle", "action *: done", "Response action * completed"},
    {"remedy_settle", "action *: failed", "Response action * failed"},
    {"remedy_settle", "action *: outcome unknown", "Response action * has an unknown outcome"},
};

/* How a sentence begins, and how it does after "tried to". The first row that matches is used. */
static const struct {
    const char *past;
    const char *infinitive;
} verbs[] = {
    {"added or updated", "add or update"},
    {"added", "add"},
    {"asked", "ask"},
    {"changed", "change"},
    {"closed", "close"},
    {"confirmed", "confirm"},
    {"could not register", "record a failure to register"},
    {"created", "create"},
    {"declined", "decline"},
    {"deleted", "delete"},
    {"deregistered", "deregister"},
    {"disabled", "disable"},
    {"discarded", "discard"},
    {"undid", "undo"},
    {"edited", "edit"},
    {"enabled", "enable"},
    {"forgot", "forget"},
    {"handed", "hand"},
    {"initialised", "initialise"},
    {"mirrored", "mirror"},
    {"paused", "pause"},
    {"raised", "raise"},
    {"re-encrypted", "re-encrypt"},
    {"recorded", "record"},
    {"recovered", "recover"},
    {"refused", "refuse"},
    {"registered", "register"},
    {"removed", "remove"},
    {"renewed", "renew"},
    {"reopened", "reopen"},
    {"requested", "request"},
    {"Response", "record that response"},
    {"resumed", "resume"},
    {"retried", "retry"},
    {"retrieved", "retrieve"},
    {"returned", "return"},
    {"revoked", "revoke"},
    {"saved", "save"},
    {"selected", "select"},
    {"sent", "send"},
    {"set", "set"},
    {"started", "start"},
    {"tested", "test"},
    {"took", "take"},
    {"trimmed", "trim"},
    {"updated", "update"},
};

/* Whether the text matches the pattern; `*part` gets what its * stands for. */
static bool matches(const char *pattern, struct slice text, struct slice *part)
{
    const char *bytes = text.size > 0 ? text.data : "";
    const char *star = strchr(pattern, '*');
    *part = slice_of("");
    if (star == NULL) {
        return slice_equal(text, slice_of(pattern));
    }
    size_t before = (size_t)(star - pattern);
    size_t after = strlen(star + 1);
    if (text.size < before + after || memcmp(bytes, pattern, before) != 0 ||
        memcmp(bytes + text.size - after, star + 1, after) != 0) {
        return false;
    }
    *part = (struct slice){.data = bytes + before, .size = text.size - before - after};
    return true;
}

/* "subjects,web-urls" for "9". */
static struct slice omission_names(struct slice number, char out[SIGHTING_OMITTED_SIZE])
{
    char digits[24];
    if (!slice_to_text(number, digits, sizeof digits)) {
        return number;
    }
    return slice_of(sighting_omitted_words(strtoull(digits, NULL, 10), out));
}

static struct slice fill(struct arena *arena, const char *sentence, struct slice part)
{
    char text[SENTENCE_SIZE];
    const char *star = strchr(sentence, '*');
    if (star == NULL) {
        return arena_copy(arena, slice_of(sentence));
    }
    (void)snprintf(text, sizeof text, "%.*s%.*s%s", (int)(star - sentence), sentence,
                   SLICE_ARG(part), star + 1);
    return arena_copy(arena, slice_of(text));
}

/* "tried to delete case *" for "deleted case *". */
static const char *attempt(const char *sentence, char out[SENTENCE_SIZE])
{
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        size_t size = strlen(verbs[i].past);
        if (strncmp(sentence, verbs[i].past, size) == 0) {
            (void)snprintf(out, SENTENCE_SIZE, "tried to %s%s", verbs[i].infinitive,
                           sentence + size);
            return out;
        }
    }
    return "*";
}

/* Every other outcome is the name of a refusal. */
static bool is_refusal(struct slice outcome)
{
    return outcome.size > 0 && !slice_equal(outcome, slice_of("done")) &&
           !slice_equal(outcome, slice_of("failed"));
}

struct slice audit_outcome(struct arena *arena, struct slice outcome)
{
    return is_refusal(outcome) ? fill(arena, "refused [*]", outcome) : outcome;
}

struct slice audit_sentence(struct arena *arena, struct slice command, struct slice target,
                            struct slice outcome)
{
    char tried[SENTENCE_SIZE];
    char names[SIGHTING_OMITTED_SIZE];
    struct slice part;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (slice_equal(command, slice_of(rows[i].command)) &&
            matches(rows[i].target, target, &part)) {
            bool omits = slice_equal(command, slice_of("export_omit"));
            const char *sentence =
                is_refusal(outcome) ? attempt(rows[i].sentence, tried) : rows[i].sentence;
            return fill(arena, sentence, omits ? omission_names(part, names) : part);
        }
    }
    return target;
}
