/*
 * What the cloud's workers share. Private to cloud.c, cloud_loop.c, cloud_export.c,
 * cloud_registration.c, cloud_verify.c, cloud_trial.c, cloud_lookup.c, cloud_casebook.c, cloud_pivot.c and
 * cloud_action.c, cloud_connector.c, cloud_relay.c, which tie each machine to the store, the node and HTTPS.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_CLOUD_STATE_H
#define SERVER_CLOUD_STATE_H

#include <uv.h>

#include "casebook.h"
#include "cloud.h"
#include "cloud_pivot.h"
#include "cloud_reports.h"
#include "ctia.h"
#include "exporter.h"
#include "https/oauth.h"
#include "instance.h"
#include "registrar.h"
#include "verifier.h"

struct command;

#define CLOUD_LOOKUPS_MAX 8
#define CLOUD_TRIALS_MAX 4

/* Endpoints with their texts held by us. */
struct cloud_endpoints {
    struct endpoints row;
    char urls[FAMILY_COUNT][REGION_URL_SIZE];
    struct buffer ca_pem;
};

enum cloud_timer {
    CLOUD_TIMER_EXPORT,
    CLOUD_TIMER_REGISTRATION,
    CLOUD_TIMER_VERIFICATION,
    CLOUD_TIMER_DRAIN,
    CLOUD_TIMER_CALLS,
    CLOUD_TIMER_VERDICTS,
    CLOUD_TIMER_ACTIONS,
    CLOUD_TIMER_CASEBOOK,
    CLOUD_TIMER_CONNECTOR,
    CLOUD_TIMER_PROBE,
    CLOUD_TIMER_COUNT,
};

struct cloud_lookup {
    bool taken;
    bool begun;
    char serial[STORE_SERIAL_SIZE_MAX + 1];
    struct visibility_call page;
    struct instance_search search;
    struct cloud *cloud;
    cloud_lookup_done done;
    void *argument;
};

#define CLOUD_KEPT_MAX 64                       /* Answers about single observables, */
#define CLOUD_KEPT_SIZE_MAX ((size_t)128 << 10) /* each of at most so many bytes. */

struct cloud_kept {
    enum cloud_topic topic;
    struct verdict_key key;
    uint64_t at_ms;      /* Monotonic. */
    struct buffer bytes; /* The result, encoded; empty: none. */
};

struct cloud_pivot {
    struct verdicts verdicts;
    struct visibility_call batches[VERDICTS_AT_ONCE];
    struct cloud_ask *asks;
    struct cloud_kept kept[CLOUD_KEPT_MAX];
    uint64_t remaining; /* Calls of the organisation, as the cloud said; that counts */
    uint64_t remaining_until_ms;
    uint64_t rows_calls; /* For verdicts that nobody clicked, in the hour that ends */
    uint64_t rows_until_ms;
    struct cloud_trigger *triggers;
    bool settling; /* One outcome of an action is being written down. */
    uint64_t
        inherited; /* Actions up to this number were asked of earlier leaders; 0: all are settled. */
};

struct cloud_trial {
    struct oauth_grant grant;
    cloud_tried done; /* NULL: free. */
    void *argument;
};

/* What this machine does with its connector program: see cloud_connector.c. */
struct connector {
    uint64_t epoch; /* Of the registration that it is done for; 0: nothing to tell. */
    uint64_t state; /* Of that registration. */
    size_t at;      /* The step of the plan. */
    struct connector_answer answer;
    struct connector_answer refusal; /* The answer, once the context is deleted again. */
    uint64_t context_epoch;          /* The registration that is known to have made the context. */
    char guid[CONNECTOR_GUID_SIZE];
    struct connector_call call;
};

enum relay_step {
    RELAY_LIST,
    RELAY_READ_TYPE,
    RELAY_LIST_TYPES,
    RELAY_MAKE_TYPE,
    RELAY_MAKE,
    RELAY_READ,
    RELAY_READ_OWN_TYPE,
    RELAY_WRITE_TYPE,
    RELAY_WRITE,
    RELAY_PRUNE,
    RELAY_CHECK,
    RELAY_DELETE,
};

/* What the leader does for a relay: see cloud_relay.c. */
struct relay {
    enum relay_step step;
    char id[INSTANCE_ID_SIZE]; /* Of the cluster's instance, or until there is one, of its type. */
    char type_id[INSTANCE_ID_SIZE]; /* Of that instance, if it is not the generic one. */
    struct instance_search search;
    unsigned pruned;        /* In this round. */
    bool disabled;          /* In the portal, as this round has read. */
    uint64_t written_epoch; /* What this node knows the instance to have; 0: nothing. */
    uint64_t written_edition;
    bool omits_tiles; /* In the last write: the cloud had refused the one with them. */
    struct visibility_call call;
};

/* An answer to a question that could not even begin; given at the end of the turn. */
struct cloud_deferred {
    struct cloud_deferred *next;
    cloud_verify_done verified; /* One of the two. */
    cloud_lookup_done looked_up;
    void *argument;
    struct status status;
};

struct cloud {
    struct cloud_context context;
    struct cloud_endpoints endpoints[REGION_COUNT];
    struct http_client *http;
    bool leading;
    bool was_paused; /* Since a restore, at the last look. */
    bool closing;
    size_t proposals; /* Not answered yet. */
    size_t handles;   /* uv handles that are not closed yet, and the HTTPS client. */

    uv_timer_t timers[CLOUD_TIMER_COUNT];
    uv_prepare_t look; /* Runs once before the loop waits, after something was applied. */

    uint64_t
        calls_untold; /* That count: bundles answered, tokens asked for; not written down yet, */
    uint64_t calls_telling; /* or on their way into the state. */
    uint64_t quota_limit;   /* Calls an hour, as the cloud told this leader last; 0: not yet. */
    struct oauth oauth;     /* Of the selected credentials. */
    struct oauth_grant token_grant;
    uint64_t account; /* Which credentials these are, see cloud_account(). */

    struct exporter exporter;
    struct ctia_call imports[EXPORTER_WINDOW];
    struct cloud_reports reports;
    struct registrar registrar;
    struct connector connector;
    bool connector_due; /* The registrar asks this machine's own. */
    struct relay relay;
    struct verifier verifier;
    struct oauth_grant verify_grant;
    struct cloud_lookup lookups[CLOUD_LOOKUPS_MAX];
    struct cloud_trial trials[CLOUD_TRIALS_MAX];
    struct cloud_deferred *deferred;
    struct cloud_pivot pivot;
    struct probe_run *probe; /* The latest; NULL: none. */

    bool exports_drained;
    struct casebook casebook;
    struct ctia_call casebook_call;
    struct cloud_question *questions;

    void (*drained)(void *context);
    void *drained_context;
    void (*closed)(void *context);
    void *closed_context;
};

/* ---- Helpers for all ---- */

uint64_t cloud_now_ms(void *context);

/* Stamp and propose. `done` is called with the cloud; NULL: nobody needs the answer. */
typedef void (*cloud_done)(struct cloud *cloud, bool applied);
MUST_USE struct status cloud_propose(struct cloud *cloud, const struct command *command,
                                     cloud_done done);
/* The organisation must not call for a while; unanswered. */
void cloud_propose_pause(struct cloud *cloud, uint64_t until_ms, struct status reason);

/* STATUS_BUSY, with the words, while the organisation must not call: whoever leads, since it stands in
 * the state. */
MUST_USE struct status cloud_open_to_us(struct cloud *cloud);

const struct endpoints *cloud_endpoints(const struct cloud *cloud, enum region region);

/* Where calls of CTIA go: to the region of the shared credentials. */
MUST_USE struct status cloud_aim_ctia(struct cloud *cloud, struct authorised_target *out);

/* On the leader: call the registered machine's connector. */
MUST_USE struct status cloud_call_connector(struct cloud *cloud,
                                            const struct registration_view *intent);
/* Cancel that call. */
void cloud_cancel_connector(struct cloud *cloud);
void cloud_answer_connector(
    struct cloud *cloud); /* At the end of a turn: when it is this machine. */
void cloud_continue_connector(struct cloud *cloud); /* After a pause. */
void cloud_end_connector(struct cloud *cloud);      /* This node is stopping. */

/* One round for the relay. OK: one registrar_on_answer(), later. */
MUST_USE struct status cloud_call_relay(struct cloud *cloud,
                                        const struct registration_view *intent);

/* The region of the API client, if there is one and it has this scope. */
MUST_USE struct status cloud_check_client(struct cloud *cloud, const char *scope,
                                          enum region *region);

/* Ask the token endpoint with these credentials, whose password is opened for as long as that
 * takes. STATUS_INVALID, _REFUSED (region), _CORRUPT (not sealed for this), _BUSY (cloud_open_to_us()). */
MUST_USE struct status cloud_grant(struct cloud *cloud, struct oauth_grant *grant,
                                   const struct credential_view *credential, oauth_grant_done done);

/* The selected credentials were refused for good: write it down. `context` is the cloud. */
void cloud_credentials_refused(void *context, struct status reason);

/* One call more of the organisation's quota; write down those that came together; a leader no more. */
void cloud_count_call(struct cloud *cloud);
void cloud_tell_calls(struct cloud *cloud);
void cloud_forget_calls(struct cloud *cloud);

/* With those that are not written down yet. */
void cloud_view_calls(struct cloud *cloud, struct calls_view *out);

/* A number that changes whenever tokens of these credentials must not be used any more. */
uint64_t cloud_account(const struct credential_view *credential);

/* ---- The loop's side: cloud_loop.c, or a simulated one ---- */

uint64_t cloud_monotonic_ms(void *context);
uint64_t cloud_random(void *context);
void cloud_start_timer(struct cloud *cloud, enum cloud_timer timer, uint64_t delay_ms);
void cloud_stop_timer(struct cloud *cloud, enum cloud_timer timer);
void cloud_look_later(struct cloud *cloud); /* One cloud_look() at the end of this turn. */

/* Timers and HTTPS client. Closing brings `handles` to 0, later, with cloud_finish_closing() each
 * time that it changes. */
MUST_USE struct status cloud_open_loop(struct cloud *cloud, const struct cloud_context *context);
void cloud_close_loop(struct cloud *cloud);

/* What it calls. */
void cloud_on_timer(struct cloud *cloud, enum cloud_timer timer);
void cloud_look(struct cloud *cloud);
void cloud_finish_closing(struct cloud *cloud);

/* ---- Workers ---- */

extern const struct oauth_ops cloud_oauth_ops;
extern const struct exporter_ops cloud_exporter_ops;
extern const struct registrar_ops cloud_registrar_ops;
extern const struct verifier_ops cloud_verifier_ops;
extern const struct casebook_ops cloud_casebook_ops;

/* Answer all of cloud_ask_casebooks() with this. */
void cloud_end_questions(struct cloud *cloud, struct status reason);

/* Forget the token if the selected credentials are other ones by now. */
void cloud_follow_account(struct cloud *cloud);

/* Lookups: begin those that were asked for; answer all of them as unreachable. */
void cloud_begin_lookups(struct cloud *cloud);
void cloud_end_lookups(struct cloud *cloud, struct status reason);

/* The pivot menu's questions: begin those that were asked for; give up all, and what is kept of their answers. */
void cloud_init_pivot(struct cloud *cloud);
void cloud_begin_asks(struct cloud *cloud);
void cloud_on_verdicts_timer(struct cloud *cloud);
void cloud_end_pivot(struct cloud *cloud);
void cloud_forget_answers(struct cloud *cloud);

/* Response actions: settle those of earlier leaders; end our own without knowing. */
void cloud_inherit_actions(struct cloud *cloud);
void cloud_on_actions_timer(struct cloud *cloud);
void cloud_end_actions(struct cloud *cloud);

/* One call of the visibility service with the selected API client. Fails as cloud_ask() answers. */
MUST_USE struct status cloud_start_call(struct cloud *cloud, struct visibility_call *call,
                                        const char *scope, const struct visibility_request *request,
                                        visibility_done done);

/* Is less than a twentieth of the organisation's calls left, as the cloud said lately? */
bool cloud_is_scarce(const struct cloud *cloud);

/* What an answer says of the quota; and as a status. */
void cloud_note_answer(struct cloud *cloud, const struct visibility_answer *answer);
MUST_USE struct status cloud_status_of(const struct visibility_answer *answer);
void cloud_end_trials(struct cloud *cloud, struct status reason);

/* Answer a question later, with this failure. */
void cloud_defer(struct cloud *cloud, struct cloud_deferred answer);
void cloud_answer_deferred(struct cloud *cloud);

/* Nothing is under way any more, or the time for it is over; the same, if exporter and actions are done. */
void cloud_on_drained(struct cloud *cloud);
void cloud_tell_drained(struct cloud *cloud);

#endif
