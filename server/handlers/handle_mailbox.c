/*
 * Handlers of mailbox.* and alert.read. The login and the folders are tried before the settings are stored. The overview
 * is in mailbox/collector.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/number.h"
#include "base/text.h"
#include "catalogue/alerts.h"
#include "catalogue/mailbox.h"
#include "handlers.h"
#include "mailbox/collector.h"
#include "mailbox/imap_text.h"
#include "mailbox/report_email.h"
#include "mailbox/report_fetch.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/view_text.h"
#include "protocol/alert_messages.h"
#include "protocol/schema/mailbox.h"
#include "reports/report_read.h"
#include "search/reads.h"
#include "store/command.h"

/* The link needs up to a second to notice its deadline. */
#define DEADLINE_LEAD_MS 1000U

_Static_assert(RPC_MAILBOX_CA_SIZE_MAX <= STORE_PEM_SIZE_MAX &&
                   RPC_TEXT_SIZE_MAX <= STORE_MAILBOX_TEXT_SIZE_MAX,
               "the state takes what a caller may give");

static struct rpc_mailbox_settings settings_of(const struct mailbox_place *place)
{
    return (struct rpc_mailbox_settings){.url = place->url,
                                         .user = place->user,
                                         .client_id = place->client_id,
                                         .token_url = place->token_url,
                                         .scope = place->scope,
                                         .folder = place->folder,
                                         .done_folder = place->done_folder,
                                         .aside_folder = place->aside_folder,
                                         .no_proxy = place->no_proxy,
                                         .ca = place->ca_pem};
}

struct status handle_mailbox_status(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    const struct collector *collector = call->daemon->collector;
    struct mailbox_view view;
    const struct status status = store_mailbox(call->daemon->store, &call->arena, &view);
    if (failed(status)) {
        return status;
    }
    struct rpc_mailbox answer = {
        .enabled = view.place.url.size > 0,
        .settings = settings_of(&view.place),
        .matched = view.matched,
        .not_junk = view.not_junk,
        .set_aside = view.set_aside,
        .freshness = daemon_freshness(call->daemon, call->options.stale),
    };
    if (collector->generation == view.generation) {
        answer.checked_ms = collector->checked_ms;
        answer.waiting = collector->waiting;
        answer.failure = coded_of_status(&call->arena, &collector->failure);
        answer.paused_until_ms = collector_paused_until_ms(collector);
    }
    return call_reply(call, &answer);
}

/* A pause also binds a caller, whose logins would lock the account just as the collector's would. */
static struct status find_usable_mailbox(struct call *call, struct mailbox_view *out)
{
    const struct status status = store_mailbox(call->daemon->store, &call->arena, out);
    if (failed(status)) {
        return status;
    }
    if (out->place.url.size == 0) {
        return fail_as(STATUS_REFUSED, CODED_MAILBOX_DISABLED());
    }
    const struct collector *collector = call->daemon->collector;
    const uint64_t until_ms = collector_paused_until_ms(collector);
    if (until_ms != 0 && collector->generation == out->generation) {
        return fail_as(STATUS_REFUSED, CODED_MAILBOX_PAUSED(until_ms, &collector->failure));
    }
    return OK;
}

struct status handle_mailbox_collect(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    struct mailbox_view view;
    const struct status status = find_usable_mailbox(call, &view);
    if (failed(status)) {
        return status;
    }
    call->daemon->collector->is_wanted = true;
    return call_done(call, "the check begins; `muster mailbox status` shows its result");
}

struct status handle_mailbox_disable(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    struct mailbox_view view;
    const struct status status = store_mailbox(call->daemon->store, &call->arena, &view);
    if (failed(status)) {
        return status;
    }
    if (view.place.url.size == 0) {
        return call_done(call, "no mailbox is enabled");
    }
    struct command command = {.type = COMMAND_MAILBOX_DISABLE,
                              .body.mailbox_disable = {view.generation}};
    return call_change(call, &command, "disabled; the alerts stay");
}

/* ---- Enabling ---- */

static struct slice given_or(struct slice given, const char *otherwise)
{
    return given.size > 0 ? given : slice_of(otherwise);
}

static struct mailbox_place place_of(const struct rpc_mailbox_enable *in, struct arena *arena)
{
    const struct rpc_mailbox_settings *settings = &in->settings;
    struct mailbox_place place = {.url = slice_strip(settings->url, "", "/"),
                                  .ca_pem = settings->ca,
                                  .no_proxy = settings->no_proxy,
                                  .user = settings->user,
                                  .token_url = settings->token_url,
                                  .client_id = settings->client_id,
                                  .scope = settings->scope,
                                  .folder = given_or(settings->folder, "INBOX"),
                                  .done_folder = given_or(settings->done_folder, "Collected"),
                                  .aside_folder = given_or(settings->aside_folder, "Set aside")};
    /* INFERRED: these three have not been tried against Microsoft 365. */
    if (in->tenant.size > 0) {
        place.url = given_or(place.url, "outlook.office365.com");
        place.scope = given_or(place.scope, "https://outlook.office365.com/.default");
        place.token_url =
            given_or(place.token_url,
                     view_text(arena, "https://login.microsoftonline.com/%.*s/oauth2/v2.0/token",
                               SLICE_ARG(in->tenant))
                         .data);
    }
    if (place.url.size > 0 && !slice_has(place.url, "://")) {
        place.url = view_text(arena, "imaps://%.*s", SLICE_ARG(place.url));
    }
    return place;
}

static bool is_url(struct slice url, const char *scheme, const char *barred)
{
    return slice_skip(&url, scheme) && url.size > 0 && imap_text_is_plain(url) &&
           slice_before_any(url, barred).size == url.size;
}

/* No failure repeats a URL, which may have a password in it. */
static struct status check_place(const struct mailbox_place *place, struct slice password)
{
    if (!is_url(place->url, "imaps://", " /@?#;")) {
        return fail_as(STATUS_INVALID, CODED_MAILBOX_URL_INVALID());
    }
    if (place->user.size == 0 || password.size == 0 ||
        slice_before_any(place->user, "\r\n\1").size < place->user.size ||
        slice_before_any(password, "\r\n").size < password.size) {
        return fail_as(STATUS_INVALID, CODED_MAILBOX_LOGIN_INVALID());
    }
    if (place->client_id.size + place->token_url.size + place->scope.size > 0 &&
        (place->client_id.size == 0 || !is_url(place->token_url, "https://", " @?#"))) {
        return fail_as(STATUS_INVALID, CODED_MAILBOX_CLIENT_INVALID());
    }
    if (!imap_text_is_plain(place->folder) || !imap_text_is_plain(place->done_folder) ||
        !imap_text_is_plain(place->aside_folder)) {
        return fail_as(STATUS_INVALID, CODED_MAILBOX_FOLDER_INVALID());
    }
    return OK;
}

struct trial {
    struct read_job read; /* First. */
    struct imap_link link;
    /* The settings are to be stored. Otherwise nothing changes, not even at the mail server. */
    bool enables;
    uint64_t count;
};

static struct status try_mailbox(struct read_job *read)
{
    struct trial *trial = (struct trial *)read;
    struct status status = imap_link_open(&trial->link, &trial->count);
    if (!failed(status) && trial->enables) {
        status = imap_link_try_targets(&trial->link);
    }
    imap_link_close(&trial->link);
    return failed(status) ? fail_as(STATUS_REFUSED, CODED_MAILBOX_UNUSABLE(&status)) : OK;
}

static struct status store_place(struct call *call, const struct trial *trial)
{
    struct buffer sealed = {0};
    struct status status =
        call_seal(call, mailbox_seal_purpose(), secret_slice(&trial->link.password), &sealed);
    struct command command = {
        .type = COMMAND_MAILBOX_ENABLE,
        .body.mailbox_enable = {trial->link.place, call->daemon->identity.keys.epoch}};
    command.body.mailbox_enable.place.sealed_password = buffer_slice(&sealed);
    if (!failed(status)) {
        status =
            call_change(call, &command,
                        "enabled; the login works, and the folder has %llu message%s to collect",
                        (unsigned long long)trial->count, trial->count == 1 ? "" : "s");
    }
    buffer_release(&sealed);
    return status;
}

static struct status finish_trial(struct read_job *read)
{
    const struct trial *trial = (struct trial *)read;
    if (trial->enables) {
        return store_place(read->call, trial);
    }
    struct rpc_mailbox_trial answer = {settings_of(&trial->link.place), trial->count};
    return call_reply(read->call, &answer);
}

static void release_trial(struct read_job *read)
{
    imap_link_release(&((struct trial *)read)->link);
}

static struct status begin_trial(struct call *call, const struct rpc_mailbox_enable *in,
                                 bool enables)
{
    /* Like a question to the archive, the trial waits for another server, and must not hold up searches. */
    static const struct read_kind kind = {
        .run = try_mailbox, .done = finish_trial, .release = release_trial, .asks_archive = true};
    const struct mailbox_place place = place_of(in, &call->arena);
    const struct status status = check_place(&place, in->password);
    if (failed(status)) {
        return status;
    }
    struct trial *trial = reads_create(call, &kind, sizeof *trial);
    trial->enables = enables;
    trial->link =
        (struct imap_link){.place = place,
                           .proxy = call->daemon->config.proxy,
                           .cloud_ca_file = call->daemon->config.cloud_ca_file,
                           .gate = call->daemon->write_gate,
                           .is_stopping = &call->daemon->collector->is_stopping,
                           .end_at_ms = number_minus(reads_end_at_ms(call), DEADLINE_LEAD_MS)};
    return reads_begin(&trial->read, secret_copy(&trial->link.password, in->password));
}

struct status handle_mailbox_try(struct call *call, const struct rpc_mailbox_enable *in)
{
    return begin_trial(call, in, false);
}

struct status handle_mailbox_enable(struct call *call, const struct rpc_mailbox_enable *in)
{
    return begin_trial(call, in, true);
}

/* ---- Reading an email ---- */

struct reading {
    struct read_job read; /* First. */
    struct report report;
    uint64_t number;
    struct imap_link link;
    struct rpc_email_text answer;
    /* The mail server has refused the login, or is busy. */
    bool needs_pause;
};

static struct status find_source(struct reading *reading, struct rpc_mail_source *out)
{
    struct rpc_triage_query stored = {.alert = reading->number};
    struct alert_view alert;
    const struct status status = report_sorter_load(&reading->report, &stored, &alert);
    const struct rpc_reported_mail *mails = stored.mails.items;
    for (size_t i = 0; i < stored.mails.count; i++) {
        if (mails[i].source.digest.size > 0) {
            *out = mails[i].source;
            return OK;
        }
    }
    return failed(status) ? status
                          : fail_as(STATUS_NOT_FOUND, CODED_REPORT_PLACE_UNKNOWN(reading->number));
}

static struct status fetch_text(struct read_job *read)
{
    struct reading *reading = (struct reading *)read;
    struct rpc_mail_source source;
    struct status status = find_source(reading, &source);
    if (failed(status)) {
        return status;
    }
    status = report_fetch_text(&reading->link, &source, read->arena, &reading->answer);
    imap_link_close(&reading->link);
    reading->needs_pause =
        status.code == STATUS_UNAUTHORIZED || failed_as(status, CODE_MAILBOX_BUSY);
    if (status.code == STATUS_NOT_FOUND) {
        return fail_as(STATUS_NOT_FOUND, CODED_REPORT_GONE(reading->number));
    }
    return failed(status) ? fail_as(STATUS_REFUSED, CODED_REPORT_UNREAD(&status)) : OK;
}

static struct status reply_text(struct read_job *read)
{
    struct reading *reading = (struct reading *)read;
    /* The collector then meets the same refusal, and begins its pause. */
    read->call->daemon->collector->is_wanted |= reading->needs_pause;
    if (read->call->answered) {
        return OK;
    }
    return failed(read->status) ? read->status : call_reply(read->call, &reading->answer);
}

static void release_reading(struct read_job *read)
{
    imap_link_release(&((struct reading *)read)->link);
}

struct status handle_alert_read(struct call *call, const struct rpc_alert_number *in)
{
    static const struct read_kind kind = {.run = fetch_text,
                                          .done = reply_text,
                                          .release = release_reading,
                                          .asks_archive = true,
                                          .is_always_done = true};
    struct alert_view alert;
    struct mailbox_view view;
    struct status status = store_alert(call->daemon->store, &call->arena, in->number, &alert);
    if (status.code == STATUS_NOT_FOUND) {
        return fail_as(STATUS_NOT_FOUND, CODED_ALERT_UNKNOWN(in->number));
    }
    if (!failed(status)) {
        status = alert.has_mails ? find_usable_mailbox(call, &view)
                                 : fail_as(STATUS_NOT_FOUND, CODED_ALERT_HAS_NO_MAIL(in->number));
    }
    if (failed(status)) {
        return status;
    }
    struct reading *reading = reads_create(call, &kind, sizeof *reading);
    report_read_init(&reading->report, &reading->read);
    reading->number = in->number;
    reading->link.end_at_ms = number_minus(reads_end_at_ms(call), DEADLINE_LEAD_MS);
    return reads_begin(&reading->read,
                       collector_prepare_link(call->daemon, &view.place, &reading->link));
}
