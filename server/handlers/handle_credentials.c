/*
 * Handlers of credentials.*: API clients shared by the cluster. A password comes in once, is sealed
 * before it is proposed, and never goes out again.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/secret.h"
#include "catalogue/cloud.h"
#include "handlers.h"
#include "health/views.h"
#include "https/region.h"
#include "https/scopes.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/view_text.h"
#include "store/command.h"
#include "store/seal.h"

static union list_of_rpc_feature view_features(struct call *call,
                                               const struct credential_view *credential)
{
    struct rpc_feature *features = arena_alloc(&call->arena, FEATURE_COUNT, sizeof *features);
    for (int feature = 0; feature < FEATURE_COUNT; feature++) {
        char missing[FEATURE_MISSING_SIZE] = ""; /* Of those that are refused it is not known. */
        bool available = credential->verified &&
                         feature_available((enum feature)feature, credential->scopes, missing);
        features[feature] = (struct rpc_feature){
            .feature = slice_of(feature_name((enum feature)feature)),
            .available = available,
            .missing = arena_copy(&call->arena, slice_of(missing)),
        };
    }
    return (union list_of_rpc_feature){.items = features, .count = FEATURE_COUNT};
}

static void view_credential(struct call *call, const struct credential_view *view,
                            struct rpc_credential *out)
{
    *out = (struct rpc_credential){
        .name = view->name,
        .client_id = view->client_id,
        .region = view->region,
        .selected = view->selected,
        .verified = view->verified,
        .verified_at_ms = view->verified_at_ms,
        .scopes = view->scopes,
        .error = view->error,
        .error_coded = view->error_coded,
        .put_at_ms = view->put_at_ms,
    };
    if (organisation_is_known(view->organisation)) {
        out->organisation = view->organisation;
    }
    if (view->verified_at_ms != 0) {
        out->features = view_features(call, view);
    }
}

struct status handle_credentials_list(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    union list_of_credential_view credentials;
    const struct status status = store_credentials(call->daemon->store, &call->arena, &credentials);
    if (failed(status)) {
        return status;
    }
    const struct credential_view *all = credentials.items;
    struct rpc_credential *rows = arena_alloc(&call->arena, credentials.count, sizeof *rows);
    for (size_t i = 0; i < credentials.count; i++) {
        view_credential(call, &all[i], &rows[i]);
    }
    const struct rpc_credentials view = {
        .credentials = {.items = rows, .count = credentials.count},
        .freshness = daemon_freshness(call->daemon, call->options.stale),
        .portal_url = slice_of(call->daemon->config.portal_url),
    };
    return call_reply(call, &view);
}

/* Answer with the credentials of this name as they are now. */
static struct status reply_credential(struct call *call, struct slice name)
{
    struct credential_view view;
    struct rpc_credential answer;
    struct status status = store_credential(call->daemon->store, &call->arena, name, &view);
    if (failed(status)) {
        return status;
    }
    view_credential(call, &view, &answer);
    return call_reply(call, &answer);
}

static void on_verified(void *argument, struct status status)
{
    struct call *call = argument;
    const struct rpc_name *in = call->in;
    if (!failed(status) && !call->answered) {
        status = reply_credential(call, in->name);
    }
    call_fail_if(call, status);
    call_release(call);
}

/* ---- Changing the organisation ---- */

/* Where the cloud does not tell organisations, only regions differ. */
static bool may_change_organisation(const struct credential_view *present,
                                    const struct credential_view *next)
{
    if (!slice_equal(present->region, next->region)) {
        return present->verified || present->organisation.size > 0;
    }
    return organisation_is_known(present->organisation) &&
           !slice_equal(present->client_id, next->client_id) &&
           !slice_equal(present->organisation, next->organisation);
}

static struct slice organisation_words(struct arena *arena, const struct credential_view *client)
{
    return organisation_is_known(client->organisation)
               ? view_text(arena, "the organisation %.*s in %.*s", SLICE_ARG(client->organisation),
                           SLICE_ARG(client->region))
               : view_text(arena, "an unknown organisation in %.*s", SLICE_ARG(client->region));
}

static struct status refuse_organisation(struct call *call, const struct credential_view *present,
                                         const struct credential_view *next)
{
    const struct slice from = organisation_words(&call->arena, present);
    const struct slice to = organisation_words(&call->arena, next);
    return call_error(
        call, RPC_REFUSED + (uint64_t)REFUSAL_OTHER_ORGANISATION,
        view_text(&call->arena,
                  "[%s] The API client in use belongs to %.*s, and this one to %.*s. Pending "
                  "and new records would be exported there. What was exported, the "
                  "casebooks and the registration stay where they are.\n%s",
                  refusal_name(REFUSAL_OTHER_ORGANISATION), SLICE_ARG(from), SLICE_ARG(to),
                  refusal_remedy(REFUSAL_OTHER_ORGANISATION)));
}

/* ---- Adding and replacing ---- */

/* What is to be stored, from what was asked for and what is there. */
struct addition {
    struct rpc_credential_add params;
    struct credential_view present; /* Generation 0: none of this name. */
    struct credential_view next;
    struct buffer sealed;
};

static struct status choose_region(struct call *call, struct addition *addition)
{
    struct registration_view registration;
    struct slice wanted = addition->params.region;
    enum region region;
    struct status status = OK;
    if (wanted.size == 0) {
        wanted = addition->present.region;
    }
    if (wanted.size == 0) {
        status = store_registration(call->daemon->store, &call->arena, &registration);
        wanted = registration.region;
    }
    if (!failed(status) && wanted.size == 0) {
        status = fail_as(STATUS_INVALID, CODED_REGION_NEEDED());
    }
    if (!failed(status)) {
        status = region_parse(wanted, &region);
    }
    if (!failed(status)) {
        addition->next.region = slice_of(region_name(region));
    }
    return status;
}

static struct status find_present(struct call *call, struct addition *addition)
{
    const struct rpc_credential_add *params = &addition->params;
    struct status status =
        store_credential(call->daemon->store, &call->arena, params->name, &addition->present);
    if (status.code == STATUS_NOT_FOUND) {
        addition->present = (struct credential_view){0};
        return OK;
    }
    if (!failed(status) && !params->replace) {
        return fail_as(STATUS_REFUSED, CODED_CREDENTIAL_EXISTS(params->name, params->name));
    }
    return status;
}

static struct status seal_password(struct call *call, struct addition *addition)
{
    const struct credential_view *next = &addition->next;
    return call_seal(call, seal_purpose_of_credential(next->name, next->generation),
                     addition->params.password, &addition->sealed);
}

/* The password, sealed, is to be released in any case. */
static struct status prepare(struct call *call, const struct rpc_credential_add *params,
                             struct addition *addition)
{
    *addition = (struct addition){.params = *params};
    struct status status = params->name.size == 0
                               ? fail_as(STATUS_INVALID, CODED_CREDENTIAL_NAME_EMPTY())
                               : find_present(call, addition);
    if (!failed(status)) {
        addition->next = (struct credential_view){
            .name = params->name,
            .client_id =
                params->client_id.size > 0 ? params->client_id : addition->present.client_id,
            .generation = addition->present.generation + 1,
        };
        status = choose_region(call, addition);
    }
    if (!failed(status) && (addition->next.client_id.size == 0 || params->password.size == 0)) {
        status = fail_as(STATUS_INVALID, CODED_CREDENTIAL_EMPTY());
    }
    if (!failed(status)) {
        status = seal_password(call, addition);
        addition->next.sealed_password = buffer_slice(&addition->sealed);
    }
    return status;
}

static struct status on_added(struct call *call)
{
    const struct rpc_credential_add *in = call->in;
    return reply_credential(call, in->name);
}

static struct status store_addition(struct call *call, const struct addition *addition)
{
    const struct credential_view *next = &addition->next;
    struct command command = {
        .type = COMMAND_CREDENTIAL_PUT,
        .body.credential_put =
            {
                .name = next->name,
                .client_id = next->client_id,
                .sealed_password = next->sealed_password,
                .region = next->region,
                .generation = next->generation,
                .key_epoch = call->daemon->identity.keys.epoch,
            },
    };
    return call_propose(call, &command, on_added);
}

/* The one in use stays: say why, and what else can be done. */
static struct status keep_present(struct call *call, struct status status)
{
    if (status.code == STATUS_REFUSED) {
        return call_error_as(call, RPC_REFUSED, CODED_CREDENTIAL_KEPT(&status));
    }
    return call_error_as(call, RPC_UNREACHABLE, CODED_CREDENTIAL_NOT_TRIED(&status));
}

static struct status judge_trial(struct call *call, const struct addition *addition,
                                 struct status status)
{
    const struct credential_view *present = &addition->present;
    if (failed(status) && present->verified) {
        return keep_present(call, status);
    }
    if (status.code != STATUS_REFUSED && present->selected &&
        !addition->params.other_organisation && may_change_organisation(present, &addition->next)) {
        return refuse_organisation(call, present, &addition->next);
    }
    return store_addition(call, addition);
}

static void on_tried(void *argument, struct status outcome, const char *organisation)
{
    struct call *call = argument;
    /* Its deadline may have passed meanwhile, and the present one may be another by now. */
    if (!call->answered) {
        struct addition addition;
        const struct status status = prepare(call, call->in, &addition);
        addition.next.organisation = slice_of(organisation);
        call_fail_if(call, failed(status) ? status : judge_trial(call, &addition, outcome));
        buffer_release(&addition.sealed);
    }
    call_release(call);
}

static void try_addition(struct call *call, struct addition *addition)
{
    call_hold(call);
    struct status status = cloud_try(call->daemon->cloud, &addition->next, on_tried, call);
    if (failed(status)) {
        on_tried(call, status, "");
    }
}

struct status handle_credentials_add(struct call *call, const struct rpc_credential_add *in)
{
    struct addition addition;
    struct status status = prepare(call, in, &addition);
    if (!failed(status)) {
        const struct credential_view *present = &addition.present;
        const bool is_worth_trial =
            present->verified ||
            (present->selected && may_change_organisation(present, &addition.next));
        if (is_worth_trial && !addition.params.force) {
            try_addition(call, &addition);
        } else {
            status = store_addition(call, &addition);
        }
    }
    buffer_release(&addition.sealed);
    return status;
}

struct status handle_credentials_verify(struct call *call, const struct rpc_name *in)
{
    call_hold(call);
    cloud_verify(call->daemon->cloud, in->name, on_verified, call);
    return OK;
}

/* The end of a sentence about what works with the one and not with the other. */
static struct slice features_lost(struct arena *arena, const struct credential_view *before,
                                  const struct credential_view *after)
{
    struct slice words = slice_of("");
    char missing[FEATURE_MISSING_SIZE];
    for (int i = 0; i < FEATURE_COUNT && before->verified && after->verified_at_ms != 0; i++) {
        const enum feature feature = (enum feature)i;
        if (feature_available(feature, before->scopes, missing) &&
            !feature_available(feature, after->scopes, missing)) {
            words = view_text(arena, "%.*s%s%s", SLICE_ARG(words),
                              words.size == 0 ? "; no longer available: " : ", ",
                              feature == FEATURE_PIVOT_MENU ? "pivot menu" : feature_name(feature));
        }
    }
    return words;
}

struct status handle_credentials_select(struct call *call, const struct rpc_credential_select *in)
{
    struct credential_view present;
    struct credential_view next;
    struct store *store = call->daemon->store;
    struct slice lost = slice_of("");
    /* The state refuses a name that does not exist. */
    if (!failed(store_credential(store, &call->arena, (struct slice){0}, &present)) &&
        !failed(store_credential(store, &call->arena, in->name, &next))) {
        if (!in->other_organisation && may_change_organisation(&present, &next)) {
            return refuse_organisation(call, &present, &next);
        }
        lost = features_lost(&call->arena, &present, &next);
    }
    struct command command = {
        .type = COMMAND_CREDENTIAL_SELECT,
        .body.credential_select = {.name = in->name, .audit_seen = store_audit_last(store)},
    };
    return call_change(call, &command, "selected%.*s", SLICE_ARG(lost));
}

struct status handle_credentials_remove(struct call *call, const struct rpc_name *in)
{
    struct command command = {
        .type = COMMAND_CREDENTIAL_REMOVE,
        .body.credential_remove = {.name = in->name},
    };
    return call_change(call, &command, "removed");
}
