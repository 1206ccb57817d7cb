/*
 * Records as CTIM sightings.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/sighting.h"

#include <assert.h>
#include <inttypes.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/hex.h"
#include "protocol/delivery.h"
#include "protocol/json_write.h"
#include "sighting_text.h"

/* How each kind of record appears in the cloud. */
static const struct reporter {
    const char *noun; /* Of a record without a MID. */
    const char *source;
    const char *sensor;
    const char *origin; /* Of its relations. */
} reporters[] = {
    /* The vocabulary has no word for a mail gateway. */
    [RECORD_MESSAGE] = {"Connection", "Email Security Appliance", "process.email-service", "ESA"},
    [RECORD_WEB] = {"Web request", "Web Security Appliance", "network.proxy", "WSA"},
};

/* Who may read it: the organisation itself. Without a word the cloud takes green, for all who share
 * with it; these are people's addresses and subjects. */
#define TLP "amber"

/* Room for the parts of a key with their sizes: serial, id, cluster id, two numbers. */
#define KEY_SIZE_MAX 512

/* ---- The key ---- */

void sighting_external_id(const struct sighting_key *key, char out[SIGHTING_ID_SIZE])
{
    char text[KEY_SIZE_MAX];
    uint8_t digest[SHA256_DIGEST_LENGTH];
    char digits[SIGHTING_DIGEST_DIGITS + 1];

    /* Each part with its size before it, so that no two keys give one text. */
    int size =
        snprintf(text, sizeof text, "%zu:%.*s,%" PRIu64 ",%zu:%.*s,%zu:%.*s,%" PRIu64,
                 key->cluster_id.size, SLICE_ARG(key->cluster_id), key->kind, key->serial.size,
                 SLICE_ARG(key->serial), key->id.size, SLICE_ARG(key->id), key->revision);
    assert(size > 0 && (size_t)size < sizeof text); /* The store's limits are below it. */
    (void)SHA256((const uint8_t *)text, (size_t)size, digest);
    hex_encode((struct slice){digest, sizeof digest}, digits);

    int shown = key->cluster_id.size < SIGHTING_CLUSTER_DIGITS ? (int)key->cluster_id.size
                                                               : SIGHTING_CLUSTER_DIGITS;
    (void)snprintf(out, SIGHTING_ID_SIZE, SIGHTING_PREFIX "%.*s-sighting-%s", shown,
                   (const char *)key->cluster_id.data, digits);
}

/* ---- Pieces ---- */

struct observable {
    const char *type;
    struct slice value;
};

static bool is_ascii(struct slice text)
{
    const unsigned char *bytes = text.data;
    size_t i = 0;
    while (i < text.size && bytes[i] < 0x80) {
        i++;
    }
    return i == text.size;
}

/* The cloud ignores the case of ASCII, so such an address can stay as it was logged. */
static struct slice spelling(struct observable observable, char room[RECORD_KEY_SIZE_MAX + 1])
{
    struct slice address;
    return strcmp(observable.type, "email") == 0 && !is_ascii(observable.value) &&
                   record_key_normalise(RECORD_KEY_SENDER, observable.value, room, &address)
               ? address
               : observable.value;
}

struct sighting_writer {
    struct json_writer json; /* First. Every writer of this file is one. */
    const struct sighting_options *options;
};

static void put_observable(struct json_writer *json, struct observable observable)
{
    const struct sighting_options *options = ((struct sighting_writer *)json)->options;
    char room[RECORD_KEY_SIZE_MAX + 1];
    const struct slice value = spelling(observable, room);
    json_open(json, '{');
    json_member(json, "type", slice_of(observable.type));
    json_member(json, "value", value);
    json_close(json, '}');
    if (options->on_named != NULL) {
        options->on_named(options->context, observable.type, value);
    }
}

/* Read it as "source <relation> related". Nothing if one side was not seen. */
static void put_relation_of(struct json_writer *json, enum record_kind kind,
                            struct observable source, const char *relation,
                            struct observable related)
{
    if (source.value.size == 0 || related.value.size == 0) {
        return;
    }
    json_open(json, '{');
    json_member(json, "origin", slice_of(reporters[kind].origin));
    json_member(json, "relation", slice_of(relation));
    json_key(json, "source");
    put_observable(json, source);
    json_key(json, "related");
    put_observable(json, related);
    json_close(json, '}');
}

static void put_relation(struct json_writer *json, struct observable source, const char *relation,
                         struct observable related)
{
    put_relation_of(json, RECORD_MESSAGE, source, relation, related);
}

static void put_times(struct json_writer *json, uint64_t start_ms, uint64_t end_ms)
{
    char text[CLOCK_TEXT_SIZE];

    json_key(json, "observed_time");
    json_open(json, '{');
    json_member(json, "start_time", slice_of(clock_format(start_ms, text)));
    json_member(json, "end_time", slice_of(clock_format(end_ms, text)));
    json_close(json, '}');
}

static struct slice text_item(const union codec_texts *list, size_t i)
{
    return list->items[i];
}

/* ---- Messages ---- */

/* A message as it is written: with its MID as text, the centre of all relations. */
struct mail {
    const struct message_record *record;
    struct observable mid;
    const struct sighting_options *options;
    struct withheld withheld;
    bool is_web; /* A request: nobody wrote to anybody, and who asked is one of our own. */
};

/* An observable of the message, with an empty value if it is withheld. */
static struct observable sent(const struct mail *mail, const char *type, struct slice value)
{
    bool is_withheld = withheld_by(&mail->withheld, slice_of(type), value) != 0;
    return (struct observable){type, is_withheld ? (struct slice){0} : value};
}

static struct observable sent_recipient(const struct mail *mail, size_t index)
{
    if ((mail->withheld.omitted & SIGHTING_OMIT_RECIPIENTS) != 0) { /* Also one without an "@". */
        return (struct observable){"email", {0}};
    }
    return sent(mail, "email", text_item(&mail->record->recipients, index));
}

/* The value of one of the record's observables as it is sent: a URL has no "user:password@". Empty
 * if it is withheld, or if the record also has that very form, as of a link with and without its
 * default port. */
static struct slice sent_value(const struct mail *mail, size_t index,
                               char room[RECORD_KEY_SIZE_MAX + 1])
{
    const struct record_observable *items = mail->record->observables.items;
    struct slice value = items[index].value;
    bool is_url = slice_equal(items[index].type, slice_of("url"));
    if (is_url || slice_equal(items[index].type, slice_of("domain"))) {
        (void)record_key_normalise(is_url ? RECORD_KEY_URL : RECORD_KEY_DOMAIN, items[index].value,
                                   room, &value);
    }
    bool has_changed = !slice_equal(value, items[index].value);
    for (size_t i = 0; has_changed && i < mail->record->observables.count; i++) {
        if (slice_equal(items[i].value, value)) {
            return (struct slice){0};
        }
    }
    return withheld_by(&mail->withheld, items[index].type, value) == 0 ? value : (struct slice){0};
}

/* The list `observables`: the cloud's lookup matches nothing else of a sighting (KNOWN: ctia,
 * entity/sighting/es_store.clj). */
struct listing {
    struct json_writer *json;
    const struct sighting_options *options;
    bool has_asked;
};

static void list(struct listing *listing, struct observable observable)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    if (observable.value.size > 0) {
        put_observable(listing->json, observable);
        listing->has_asked |=
            slice_equal(listing->options->asked_type, slice_of(observable.type)) &&
            slice_equal(listing->options->asked_value, spelling(observable, room));
    }
}

/* The cloud compares whole values, and people type a Message-ID with or without its brackets. */
static void list_message_id(struct listing *listing, struct observable logged)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice bare;
    list(listing, logged);
    if (logged.value.size > 0 &&
        record_key_normalise(RECORD_KEY_MESSAGE_ID, logged.value, room, &bare) &&
        !slice_equal(bare, logged.value)) {
        list(listing, (struct observable){logged.type, bare});
    }
}

static void list_indicators(struct listing *listing, const struct mail *mail)
{
    const struct record_observable *items = mail->record->observables.items;
    char type[16];
    char room[RECORD_KEY_SIZE_MAX + 1];

    for (size_t i = 0; i < mail->record->observables.count; i++) {
        /* An address of no meaning outside would match other organisations' machines. */
        bool is_own = mail->is_web && slice_equal(items[i].value, mail->record->sender_ip);
        if (!items[i].internal && !is_own && slice_to_text(items[i].type, type, sizeof type)) {
            list(listing, (struct observable){type, sent_value(mail, i, room)});
        }
    }
}

static void list_file_names(struct listing *listing, const struct mail *mail)
{
    const struct message_attachment *items = mail->record->attachments.items;

    for (size_t i = 0; i < mail->record->attachments.count; i++) {
        size_t first = 0;
        while (!slice_equal(items[first].name, items[i].name)) {
            first++;
        }
        if (first == i) {
            list(listing, sent(mail, "file_name", items[i].name));
        }
    }
}

static void put_message_observables(struct json_writer *json, const struct mail *mail)
{
    const struct message_record *record = mail->record;
    struct listing listing = {.json = json, .options = mail->options};

    json_key(json, "observables");
    json_open(json, '[');
    list(&listing, mail->mid);
    list(&listing, sent(mail, "email", record->sender));
    list_message_id(&listing, sent(mail, "email_messageid", record->message_id));
    list_indicators(&listing, mail);
    for (size_t i = 0; i < record->recipients.count; i++) {
        struct observable recipient = sent_recipient(mail, i);
        if (!slice_equal(recipient.value, record->sender)) {
            list(&listing, recipient);
        }
    }
    list(&listing, sent(mail, "email_subject", record->subject));
    list_file_names(&listing, mail);
    if (mail->options->asked_value.size > 0 && !listing.has_asked) {
        json_open(json, '{');
        json_member(json, "type", mail->options->asked_type);
        json_member(json, "value", mail->options->asked_value);
        json_close(json, '}');
    }
    json_close(json, ']');
}

static void put_attachment_relations(struct json_writer *json, const struct mail *mail)
{
    const struct message_attachment *items = mail->record->attachments.items;

    for (size_t i = 0; i < mail->record->attachments.count; i++) {
        struct observable name = sent(mail, "file_name", items[i].name);
        struct observable digest = {"sha256", items[i].sha256};
        put_relation(json, name, "Attached_To", mail->mid);
        put_relation(json, digest, "Attached_To", mail->mid); /* INFERRED */
        put_relation_of(json, record_form_of(mail->record)->kind, name, "File_Name_Of", digest);
    }
}

static void put_content_relations(struct json_writer *json, const struct mail *mail)
{

    for (size_t i = 0; i < mail->record->observables.count; i++) {
        if (slice_equal(mail->record->observables.items[i].type, slice_of("url"))) {
            char room[RECORD_KEY_SIZE_MAX + 1];
            struct slice url = sent_value(mail, i, room);
            put_relation(json, (struct observable){"url", url}, "Contained_Within",
                         mail->mid); /* INFERRED */
        }
    }
}

static bool is_version_6(struct slice ip)
{
    return ip.size > 0 && memchr(ip.data, ':', ip.size) != NULL;
}

static void put_relations(struct json_writer *json, const struct mail *mail)
{
    const struct message_record *record = mail->record;
    struct observable ip = {is_version_6(record->sender_ip) ? "ipv6" : "ip", record->sender_ip};
    struct observable host = sent(mail, "domain", record->sender_host);

    json_key(json, "relations");
    json_open(json, '[');
    if (mail->is_web) {
        put_attachment_relations(json, mail);
        json_close(json, ']');
        return;
    }
    put_relation(json, sent(mail, "email_messageid", record->message_id), "Related_To", mail->mid);
    put_relation(json, sent(mail, "email_subject", record->subject), "Related_To",
                 mail->mid); /* INFERRED */
    put_relation(json, sent(mail, "email", record->sender), "Sent", mail->mid);
    if (record->sender_ip.size > 0 && !record_ip_is_internal(record->sender_ip)) {
        put_relation(json, mail->mid, "Received_From", ip); /* INFERRED */
        if (record->sender_host_verified) {
            put_relation(json, host, "FQDN_Of", ip); /* INFERRED */
        }
    }
    for (size_t i = 0; i < record->recipients.count; i++) {
        put_relation(json, mail->mid, "Sent_To", sent_recipient(mail, i));
    }
    put_attachment_relations(json, mail);
    put_content_relations(json, mail);
    json_close(json, ']');
}

static void put_targets(struct json_writer *json, const struct mail *mail)
{
    const struct message_record *record = mail->record;

    if (record->recipients.count == 0 || (mail->withheld.omitted & SIGHTING_OMIT_RECIPIENTS) != 0) {
        return;
    }
    json_key(json, "targets");
    json_open(json, '[');
    for (size_t i = 0; i < record->recipients.count; i++) {
        struct observable recipient = sent_recipient(mail, i);
        if (recipient.value.size == 0) {
            continue;
        }
        json_open(json, '{');
        json_member(json, "type", slice_of("email"));
        json_key(json, "observables");
        json_open(json, '[');
        put_observable(json, recipient);
        json_close(json, ']');
        put_times(json, record->start_ms, record->last_ms);
        json_close(json, '}');
    }
    json_close(json, ']');
}

/* INFERRED: the vocabulary's words for what an appliance did. NULL where none fits. */
static const char *resolution_of(struct slice disposition)
{
    static const struct {
        enum message_disposition disposition;
        const char *resolution;
    } rows[] = {
        {MESSAGE_DELIVERED, "allowed"},     {MESSAGE_PARTIAL, "allowed"},
        {MESSAGE_DROPPED, "blocked"},       {MESSAGE_REJECTED, "blocked"},
        {MESSAGE_QUARANTINED, "contained"},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        if (slice_equal(disposition, slice_of(message_disposition_name(rows[i].disposition)))) {
            return rows[i].resolution;
        }
    }
    return NULL;
}

/* INFERRED: the class that reports count by, and whether a threat got through. */
static const char *severity_of(const struct message_record *record)
{
    const char *class = record_class(record);
    if (!record_is_threat(record)) {
        return strcmp(class, "spam") == 0 ? "Low" : "Info";
    }
    /* A threat counts as stopped only where the record says so. */
    const char *resolution = resolution_of(record->disposition);
    bool is_stopped = resolution != NULL && strcmp(resolution, "allowed") != 0;
    return is_stopped || !record_is_harmful(record) ? "Medium" : "High";
}

static void put_texts(struct json_writer *json, const struct mail *mail)
{
    struct buffer text = {0};
    sighting_describe(&mail->withheld, &text);
    json_member(json, "description", buffer_slice(&text));
    if (mail->options->page_url.size > 0) {
        buffer_clear(&text);
        sighting_link(&mail->withheld, mail->options->page_url, &text);
        json_member(json, "source_uri", buffer_slice(&text));
    }
    buffer_release(&text);
}

static bool put_message(struct json_writer *json, const char *external_id,
                        const struct sighting_options *options, const struct message_record *record)
{
    char number[24];
    char title[192];
    bool is_connection = record->mid == 0; /* Refused before there was a message to relate to. */
    enum record_kind kind = record_form_of(record)->kind;
    (void)snprintf(number, sizeof number, "%" PRIu64, is_connection ? record->icid : record->mid);
    const char *noun = record_is_file_verdict(record) ? "File verdict" : reporters[kind].noun;
    (void)snprintf(title, sizeof title, "%s %s of %.*s: %.*s", is_connection ? noun : "Message",
                   number, SLICE_ARG(record->serial), SLICE_ARG(sighting_state(record)));
    struct mail mail = {record,
                        {"cisco_mid", is_connection ? (struct slice){0} : slice_of(number)},
                        options,
                        {options->omitted, record},
                        kind == RECORD_WEB};
    const char *resolution =
        sighting_is_challenge(record) ? NULL : resolution_of(record->disposition);

    json_open(json, '{');
    json_member(json, "type", slice_of("sighting"));
    json_key(json, "external_ids");
    json_open(json, '[');
    json_put(json, slice_of(external_id));
    json_close(json, ']');
    json_member(json, "source", slice_of(reporters[kind].source));
    json_member(json, "tlp", slice_of(TLP));
    json_member(json, "title", slice_of(title));
    put_texts(json, &mail);
    json_member(json, "sensor", slice_of(reporters[kind].sensor));
    json_member(json, "confidence", slice_of("High")); /* INFERRED: the appliance's own log. */
    json_member(json, "severity", slice_of(severity_of(record)));
    json_key(json, "count");
    json_put_u64(json, 1);
    json_key(json, "internal");
    json_put_bool(json, true);
    if (resolution != NULL) {
        json_member(json, "resolution", slice_of(resolution));
    }
    put_times(json, record->start_ms, record->last_ms);
    put_message_observables(json, &mail);
    put_relations(json, &mail);
    put_targets(json, &mail);
    json_close(json, '}');
    return !json->failed;
}

struct status sighting_write_message(const struct sighting_key *key,
                                     const struct sighting_options *options,
                                     const struct message_record *record, struct buffer *out)
{
    char external_id[SIGHTING_ID_SIZE];
    struct sighting_writer writer = {{.out = out},
                                     options != NULL ? options : &(struct sighting_options){0}};
    size_t size_before = out->size;

    sighting_external_id(key, external_id);
    if (!put_message(&writer.json, external_id, writer.options, record)) {
        out->size = size_before;
        return fail(STATUS_NO_MEMORY, "write a sighting");
    }
    return OK;
}

struct status sighting_write(const struct sighting_key *key, const struct sighting_options *options,
                             struct slice body, struct buffer *out)
{
    struct arena arena = {0};
    struct message_record record;

    if (key->kind == 0 || key->kind >= COUNT(reporters)) {
        return fail(STATUS_INVALID, "records of kind %" PRIu64 " have no form in Cisco XDR",
                    key->kind);
    }
    struct status status = codec_decode(&message_record_codec, CODEC_SHORT, body, &arena, &record);
    if (failed(status)) {
        status = wrap(status, "stored record not readable");
    } else {
        status = sighting_write_message(key, options, &record, out);
    }
    arena_release(&arena);
    return status;
}
