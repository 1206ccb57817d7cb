/*
 * Problems with certificates, callers, API clients and the cluster key.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/clock.h"
#include "base/text.h"
#include "base/units.h"
#include "base/x509.h"
#include "catalogue/safeguards.h"
#include "cluster/doubt.h"
#include "cluster/key_rotation.h"
#include "cluster/renewal.h"
#include "https/scopes.h"
#include "problem_list.h"
#include "store/web_access.h"
#include "views.h"

#define KEY_PATIENCE_MS 60000U /* For a rotation of the cluster key. */
#define TOKENS_LISTED_MAX 10U

static const char *end_of(unsigned days)
{
    if (days == 0) {
        return CODE_PHRASE_HAS_ENDED;
    }
    return days == 1 ? CODE_PHRASE_ENDS_IN_A_DAY : CODE_PHRASE_ENDS_IN_DAYS;
}

void problem_certificate(struct problem_list *list, const char *code, const char *kind,
                         struct slice name, uint64_t not_after_ms)
{
    unsigned days = renewal_warning_days(not_after_ms, clock_now_ms());
    if (not_after_ms != 0 && days != RENEWAL_FAR) {
        list->topic = view_text(list->arena, "certificate:%s %.*s", kind, SLICE_ARG(name));
        add(list, code,
            VALUES(.name = name, .part = end_of(days), .days = days, .until = not_after_ms));
    }
}

/* A token that was made for a week is no problem on its first day, nor one that nobody has missed for a week. */
static void add_ending_tokens(struct daemon *daemon, struct problem_list *list)
{
    union list_of_api_token_view tokens = {0};
    const uint64_t now_ms = clock_now_ms();
    const size_t end = list->count + TOKENS_LISTED_MAX;
    if (failed(store_api_tokens(daemon->store, list->arena, &tokens))) {
        return;
    }
    for (size_t i = 0; i < tokens.count && list->count < end; i++) {
        const struct api_token_view *token = tokens.items + i;
        const uint64_t until_ms = token->expires_at_ms;
        const unsigned days = renewal_warning_days(until_ms, now_ms);
        const bool is_early = days > 1 && token->created_at_ms + 2 * DAY_MS * days > until_ms;
        if (days != RENEWAL_FAR && !is_early && now_ms < until_ms + 7 * DAY_MS) {
            topic_of(list, "api_token", token->name);
            add(list, CODE_PROBLEM_API_TOKEN_ENDS,
                VALUES(.name = token->name, .part = end_of(days), .days = days, .until = until_ms));
        }
    }
}

/* Those that nobody renews by himself. */
void problems_certificates(struct daemon *daemon, struct problem_list *list)
{
    struct cluster_view cluster;
    union list_of_operator_view operators;
    uint64_t not_after_ms = 0;
    if (daemon->store == NULL) {
        return;
    }
    if (!failed(store_cluster(daemon->store, list->arena, &cluster)) &&
        !failed(x509_not_after_ms(cluster.ca_certificate, &not_after_ms))) {
        problem_certificate(list, CODE_PROBLEM_CA_CERTIFICATE, "the CA of", cluster.name,
                            not_after_ms);
    }
    if (!failed(store_operators(daemon->store, list->arena, &operators))) {
        const struct operator_view *row = operators.items;
        for (size_t i = 0; i < operators.count; i++) {
            problem_certificate(list, CODE_PROBLEM_USER_CERTIFICATE, "operator", row[i].name,
                                row[i].not_after_ms);
        }
    }
    add_ending_tokens(daemon, list);
}

bool problem_unknown_caller(struct daemon *daemon, struct problem_list *list)
{
    struct member caller;
    const uint64_t node_id = daemon->doubt == NULL ? 0 : doubt_refused_caller(daemon->doubt);
    if (node_id == 0) {
        return false;
    }
    const bool is_known = !failed(store_member(daemon->store, list->arena, node_id, &caller));
    const struct slice who =
        is_known ? caller.name : view_text(list->arena, "%016llx", (unsigned long long)node_id);
    add(list, CODE_PROBLEM_UNKNOWN_CALLER,
        VALUES(.part = is_known ? CODE_PHRASE_CALLER_REMOVED : CODE_PHRASE_CALLER_UNKNOWN,
               .node = slice_of(daemon->config.name), .other = who));
    severe(list);
    return true;
}

/* Where the export is enabled it needs an API client; credentials that are refused help nobody. */
void problems_credentials(struct daemon *daemon, struct problem_list *list,
                          const struct rpc_cluster_status *view)
{
    struct credential_view credential = {0};
    char missing[FEATURE_MISSING_SIZE];
    bool enabled = !slice_is(view->export.enabled, EXPORT_ENABLED_NO);
    if (daemon->store == NULL) {
        return;
    }
    struct status status =
        store_credential(daemon->store, list->arena, (struct slice){0}, &credential);
    topic(list, "credentials");
    if (status.code == STATUS_NOT_FOUND && enabled) {
        add(list, CODE_PROBLEM_NO_CLIENT, NULL);
    }
    if (failed(status) || credential.verified_at_ms == 0) {
        return;
    }
    if (!credential.verified) {
        add(list, CODE_PROBLEM_CLIENT_REFUSED,
            VALUES(.name = credential.name,
                   .cause = coded_field_join(credential.error, credential.error_coded)));
        severe(list);
    } else if (enabled && !feature_available(FEATURE_EXPORT, credential.scopes, missing)) {
        add(list, CODE_PROBLEM_CLIENT_LACKS_SCOPE,
            VALUES(.name = credential.name, .scope = slice_of(missing)));
    }
}

/* A member that left knows what the members knew: the rotation is the cluster's own, the rest is a person's. */
void problems_key(struct daemon *daemon, struct problem_list *list)
{
    struct key_rotation_view rotation = {0};
    struct store *store = daemon->store;
    if (store == NULL) {
        return;
    }
    topic(list, "key");
    if (daemon->key->problem[0] != '\0') {
        add(list, CODE_PROBLEM_CLUSTER_KEY, VALUES(.reason = slice_of(daemon->key->problem)));
    }
    topic(list, "rotation");
    if (!failed(store_key_rotation(store, list->arena, &rotation)) &&
        clock_now_ms() > rotation.began_at_ms + KEY_PATIENCE_MS) {
        add(list, CODE_PROBLEM_ROTATION_WAITS, NULL);
    }
    problems_exposed(daemon, list);
}
