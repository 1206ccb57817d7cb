/*
 * Records: what appliances have seen, as it is submitted, stored and exported.
 *
 * A record is known by (kind, serial, number, revision): the serial of the appliance, the MID of
 * the message, and the revision, which rises when more of the same message becomes known. The same
 * log gives the same identity and the same bytes, whatever the chunking and however often it is
 * read again, so submitting a record twice is harmless: the first one with its identity is kept.
 *
 * What is known of a message may be spread over several revisions. server/merge/ingest.h explains
 * how the cluster merges them.
 *
 * One table, fact_table.h, serves the dialects of base/codec.h: CODEC_SHORT for the stored body, and
 * CODEC_NAMES on the RPC.
 *
 * Reports count the copies of a split or rewritten message in its place (record_is_counted()). Recipients who were
 * rejected on arrival count with the last copy, which has the result `partial` once it is delivered. One rare case
 * counts twice: a feed restarts after reading the original, and the gateway then copies the copy again.
 *
 * The total of a search, a case or an indicator includes uncounted messages only if no other mail matches.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_RECORD_H
#define PROTOCOL_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/codec.h"
#include "base/slice.h"
#include "base/status.h"
#include "base/units.h"
#include "protocol/fact_table.h"
#include "protocol/key_table.h"
#include "protocol/schema/record_parts.h"

/* On the wire and in the store for ever: never renumbered. */
enum record_kind {
    RECORD_MESSAGE = 1, /* One tracked e-mail message. */
    RECORD_WEB = 2,     /* One web transaction. */
    RECORD_REPORT = 3,  /* One roll-up of counters. */
};

#define RECORD_SERIAL_SIZE_MAX 64 /* Bytes; appliances print two groups of digits, 33 in all. */
#define RECORD_NUMBER_MAX ((UINT64_C(1) << 53) - 1) /* Exact in every JSON reader. */
#define RECORD_WORD_SIZE_MAX 16 /* Bytes of short words: "quarantined", "generated_from". */
#define RECORD_TIME_MAX_MS UINT64_C(253402300799999) /* The end of the year 9999. */
#define RECORD_BODY_SIZE_MAX                                                                       \
    ((size_t)64 << 10) /* Bytes of one record without its roster, either dialect. */

/* ------------------------------------------------------------------------- observables and keys */

#define RECORD_KEY_SIZE_MAX 2048 /* Bytes: a URL of CODEC_TEXTS_SIZE_MAX. */

/* Of the cluster, from which on the keys of records have their one form. */
#define RECORD_KEYS_LEVEL 3

/* Of the cluster, from which on the target of a wrapped link (link.h) has keys, too, and so has
 * a sender's address without its BATV tag (sender_tag.h). */
#define RECORD_LINKS_LEVEL 4

/* Of the cluster, from which on records have keys for the extensions of their files and for the targets of more
 * links, and TLS that was not logged is told from no TLS (record_tls.h). */
#define RECORD_ANSWERS_LEVEL 5

/* Of the cluster, from which on records keep the members of aliases, and have the key `delivery` (delivery.h). */
#define RECORD_DELIVERY_LEVEL 6

/* From this feature level on, the messages of two gateways are joined (record_route.h), records keep every removal
 * from a mailbox (record_removals.h), and have keys for generated mail and the empty sender (record_making.h). */
#define RECORD_HAND_OVER_LEVEL 7

/* From this feature level on, the keys have the class "stopped", every finding of a verdict, and more reasons. */
#define RECORD_STOPPED_LEVEL 8

/* From this feature level on, records have the keys `delay`, `recipients`, `dmarc_policy` and `log_entry`. */
#define RECORD_AMOUNTS_LEVEL 9

/* The highest level at which records got other keys. Raising it has the stored ones indexed again. */
#define RECORD_KEYS_LEVEL_MAX 9

/* From this feature level on, records have the keys of record_details.h, and web requests have keys for their size. */
#define RECORD_DETAILS_LEVEL 8

/* From this feature level on, records keep what differs between their parts, and have the marks of record_part.h. */
#define RECORD_PARTS_LEVEL 9

/* The class key of all mail. Web requests have neither this nor a class without their direction. */
#define RECORD_CLASS_MAIL "mail"

/*
 * Write the one form that a value has in the index, in questions, in cases and in the cloud:
 *
 *     IP address     canonical (RFC 5952)
 *     domain         lower case, "xn--" for international names, no trailing dot
 *     URL            scheme and host likewise; no password, no default port, "/" for an empty path
 *     mail address   lower case, composed letters (NFC), its domain likewise; no angle brackets
 *     Message-ID     no angle brackets
 *     words, names   unicode_fold()
 *
 * False, with `*out` empty, if the text is not of that kind, or if one key cannot stand for it (two
 * words, say): then record_question() has all of them. `*out` points into `room`.
 */
bool record_key_normalise(enum record_key_kind kind, struct slice text,
                          char room[RECORD_KEY_SIZE_MAX + 1], struct slice *out);

/*
 * The same for the form that a record holds: ports, paths and all letters above ASCII stay as they
 * were logged. It is the same in every release, so a log gives the same records to all of them.
 */
bool record_key_as_logged(enum record_key_kind kind, struct slice text,
                          char room[RECORD_KEY_SIZE_MAX + 1], struct slice *out);

/* The Unicode spelling of a domain; false if the text is no domain. `*out` points into `buffer`. */
bool record_domain_decode(struct slice text, char buffer[RECORD_KEY_SIZE_MAX + 1],
                          struct slice *out);

/* Whether a normalised address is of no meaning outside: private, shared, loopback, link-local,
 * unique local, unspecified or multicast (RFC 1918, 6598, 1122, 3927, 4193, 4291). */
bool record_ip_is_internal(struct slice ip);

/* The host of a URL, as written, without user and port; empty if there is none. Borrows. */
struct slice record_url_host(struct slice url);

/* What follows the last "@", as written; empty if there is none. Borrows. */
struct slice record_address_domain(struct slice address);

/* Whether the name is that domain or lies below it, ignoring ASCII case. */
bool record_is_in_domain(struct slice name, struct slice domain);

#define RECORD_OBSERVABLES_MAX 64

struct record_key {
    enum record_key_kind kind;
    struct slice value; /* Normalised, at most RECORD_KEY_SIZE_MAX bytes, never empty. */
    /* Of record_question(): the value that a record stored below RECORD_KEYS_LEVEL may have instead.
     * RECORD_KEY_OVERFLOW if any such record may answer; empty if its keys tell. */
    struct slice older;
};

struct record_key_list {
    struct record_key *items; /* No two are equal. Order of the record's fields. */
    size_t count;             /* At most RECORD_KEYS_MAX. */
};

/* Of the kinds above level 1; bytes as they are sent, so that the keys of
 * RPC_RECORDS_MAX records add no more than a frame's size to a command. */
#define RECORD_DERIVED_KEYS_MAX 88
#define RECORD_DERIVED_KEYS_SIZE_MAX 1000

/* If keys of a kind had to be left out, the record has one with this value instead. */
#define RECORD_KEY_OVERFLOW "*"

/* Whether the value only carries another of its kind, which the record has as a key too: a sender's address with a
 * BATV tag, a wrapped link, or KEY_ANY_FAILURE. Top lists leave it out, so a change needs a new FORMAT in summary_file.c. */
bool record_key_is_carrier(enum record_key_kind kind, struct slice value);

/* Whether a stored record can lack a key of this kind that a search should find it by: after an overflow, or
 * because release 0.1.0 stored it. */
bool record_key_may_be_missing(enum record_key_kind kind);

/* Observables, recipients, the sender with and without a tag, MID and Message-ID; the derived keys;
 * the targets of links, and the address and domain of every recipient. */
#define RECORD_KEYS_MAX                                                                            \
    (RECORD_OBSERVABLES_MAX + MESSAGE_RECIPIENTS_MAX + 4 + RECORD_DERIVED_KEYS_MAX +               \
     2 * (RECORD_OBSERVABLES_MAX + MESSAGE_RECIPIENTS_MAX + MESSAGE_OUTCOMES_MAX +                 \
          ROSTER_COUNT_MAX))

/*
 * The keys that a record has if it answers a question, such as "word: invoice July", "network:
 * 192.0.2.64/26", "sender: ann" or "recipient: @example.com". All of them must be there; that they are does not yet make it an answer:
 * record_answers() decides. `*out` is empty if the text is no question of that kind.
 */
void record_question(enum record_key_kind kind, struct slice text, struct arena *arena,
                     struct record_key_list *out);

/* Whether it is looked up by single Japanese letters, as "第3回" is. Inside a longer word, records have
 * those keys only from RECORD_LINKS_LEVEL on. */
bool record_question_needs_letters(enum record_key_kind kind, struct slice text);

#define RECORD_NARROW_KEY_COUNT 3

/*
 * The question "sender: @example.com" or "recipient: @example.com" shares its key with links and web
 * requests, which the help desk must not notice. From MESSAGE_ROUTE_LEVEL on, a record that answers it
 * also has one of these narrow keys, which only addresses give:
 *
 *     sender_domain or recipient_domain "example.com"
 *     mailbox "@example.com"     an address is in a subdomain
 *     mailbox "@"                the record has too many addresses to tell
 *
 * So most records need no key for this alone. `*out` is empty for any other question.
 */
void record_narrow_keys(enum record_key_kind kind, struct slice text, struct arena *arena,
                        struct record_key_list *out);

/* --------------------------------------------------------------------------- messages (mail) */

#define MESSAGE_RECIPIENTS_MAX 100
#define MESSAGE_VERDICTS_MAX 32
#define MESSAGE_ATTACHMENTS_MAX 32
#define MESSAGE_DELIVERIES_MAX 32
#define MESSAGE_RELATIONS_MAX 32
#define MESSAGE_PROTOCOLS_MAX 8
#define MESSAGE_CHAIN_NAMES_MAX 16
#define MESSAGE_COUNTRY_SIZE_MAX 64
#define MESSAGE_WITHOUT_TLS "none"
#define MESSAGE_ADDRESS_SIZE_MAX 320  /* RFC 5321: 64 + "@" + 255. */
#define MESSAGE_ID_SIZE_MAX 998       /* RFC 5322: a line. */
#define MESSAGE_SUBJECT_SIZE_MAX 1024 /* Bytes; the title limit of the cloud. */
#define MESSAGE_TEXT_SIZE_MAX 256     /* A verdict, a response, a policy, a file name. */

/* The verdict that stands for remediations for which a feed had no room. */
#define MESSAGE_REMEDIATIONS_CUT "Mailbox remediation: further actions are not listed"

#define MESSAGE_OUTCOMES_MAX MESSAGE_RECIPIENTS_MAX

/* Of a roster (roster.h): its recipients, its bytes, and the bytes of its addresses with their domains. */
#define ROSTER_COUNT_MAX 8000
#define ROSTER_SIZE_MAX ((size_t)127 << 10)
#define ROSTER_SPELLED_SIZE_MAX ((size_t)200 << 10)

#define MESSAGE_ALIASES_MAX 32

/* The envelope, the From header, the From domain that a scanner logged, and Reply-To. */
#define MESSAGE_LOOKALIKES_MAX 4

#define MESSAGE_QUARANTINE_EVENTS_MAX 16

#define MESSAGE_ACTIONS_MAX MESSAGE_RECIPIENTS_MAX

/* What only a web request has. fact_table.h lists the members. */
struct proxy_request {
    REQUEST_FACTS(FACT_MEMBER)
};
#define REQUEST_CONTENT_PICTURE "picture"
#define REQUEST_CONTENT_OTHER "other"

/*
 * One tracked message. Texts are UTF-8 without NUL (bytes that are not are replaced by U+FFFD when
 * the log is read), cut at a character, and `cut` is set if anything did not fit. Empty text, zero
 * and false mean "not seen". fact_table.h lists the members.
 */
struct message_record {
    MESSAGE_FACTS(FACT_MEMBER)

    /* RECORD_WEB only. Of the fields above it uses serial, revision, times, disposition, direction, icid (its
     * number), sender_ip (the client), size, policy, verdicts, attachments and observables.
     * Mail uses `request.user` for the account that logged in by SMTP AUTH. */
    struct proxy_request request;
};

CODEC_LIST_OF(list_of_message_record, struct message_record);
extern const struct codec message_record_codec;
extern const struct codec message_view_codec; /* The same, with only the user of `request`. */

/* What became of a message. */
enum message_disposition {
    MESSAGE_PENDING,     /* No end was seen. */
    MESSAGE_DELIVERED,   /* To every recipient, as far as was seen. */
    MESSAGE_PARTIAL,     /* To some recipients and not, or not yet, to others. */
    MESSAGE_DROPPED,     /* By a verdict or a filter. */
    MESSAGE_QUARANTINED, /* Held, here or on the external quarantine. */
    MESSAGE_BOUNCED,
    MESSAGE_REJECTED, /* Recipients or content refused during the SMTP conversation. */
    MESSAGE_ABORTED,  /* The sender gave up, or the appliance did. */
    MESSAGE_SPLIT,    /* Went on as other messages, see relations. */
    MESSAGE_FINISHED, /* An end was seen, but not what it was. */
    MESSAGE_DISPOSITION_COUNT,
};

/* "pending", "delivered", ... in lower case. Never NULL. */
const char *message_disposition_name(enum message_disposition disposition);

/* The reverse; false for any other text. */
bool message_disposition_parse(struct slice name, enum message_disposition *out);

#define RECORD_ID_SIZE 32

/*
 * What the state knows a record by, beside its serial and revision: the MID. A connection that was
 * refused before there was a message has MID 0 and is "icid N"; a web request is "request N", and a
 * verdict on a file "verdict N".
 */
const char *message_record_id(const struct message_record *record, char out[RECORD_ID_SIZE]);

#define RECORD_DIRECTION_WEB "web" /* The `direction` of every web request. */

/* The `direction` of a verdict that came after the scan of a file. Such a record has no MID: `icid`
 * is its number, its one attachment has the digest, and its one verdict names the threat. */
#define RECORD_DIRECTION_FILE "file"

bool record_is_file_verdict(const struct message_record *record);

/* Whether it is an outgoing connection whose TLS failed before it carried a message. Such a record has no MID. Its
 * `icid` is RECORD_DCID_BASE plus the DCID, which no ICID reaches. */
bool record_is_failed_connection(const struct message_record *record);
#define RECORD_DCID_BASE UINT64_C(1000000000000)

/* What differs between kinds of records. All kinds travel and are stored as struct message_record. */
struct record_form {
    enum record_kind kind;
    const char *direction;    /* That marks records of this kind; NULL: any other. */
    const char *id_prefix;    /* Before the number of a record that has no MID. */
    const struct codec *view; /* The fields that it uses, under the names that users see. */
};

#define RECORD_FORM_COUNT 3
extern const struct record_form record_forms[RECORD_FORM_COUNT];

/* Never NULL. */
const struct record_form *record_form_of(const struct message_record *record);

/* For lists of mixed kinds: fill `from`, `subject`, `response`, `sbrs` and `sender_group` of a web request with its
 * user, URL, result, reputation and identity, and `subject` of a verdict on a file with that
 * verdict. */
void record_add_caption(struct message_record *record, struct arena *arena);

/* The feature level that added the facts of a message's route: see fact_table.h. */
#define MESSAGE_ROUTE_LEVEL 4

/* Take off what members of a cluster of this level, which is at least 8, cannot read. New lists lie in `arena`. */
void message_record_reduce(struct message_record *record, uint64_t level, struct arena *arena);

/* A delivery or an end that comes so long after a message has ended is that of another one. It is more
 * than two logs in different time zones are apart. */
#define MESSAGE_ENDING_MAX_MS (2 * DAY_MS)

#define MESSAGE_SILENCE_MAX_MS (90 * DAY_MS) /* Beyond any retry, or quarantine. */

/* No appliance uses a MID or an ICID again so soon. */
#define MESSAGE_SKEW_MAX_MS 30000U

/*
 * Whether a decoded record is one that muster-feed could have made: serial not empty, disposition
 * and observable types known, every observable and address normalised, times in order. For records
 * from outside. STATUS_INVALID names the field.
 */
MUST_USE struct status message_record_check(const struct message_record *record);

/*
 * The search keys of a record that passed message_record_check(). Values borrow from the record or
 * are allocated from `arena`.
 */
void record_keys(const struct message_record *record, struct arena *arena,
                 struct record_key_list *out);

/* The keys to store in a cluster of this level, which is at least 8: those that all its members ask for. */
void record_keys_at_level(const struct message_record *record, uint64_t level, struct arena *arena,
                          struct record_key_list *out);

/* The same without the keys of a large mailing's addresses, which are most of the work. `addresses` gets those as they
 * are, one on each line; with NULL they become keys as usual. */
void record_keys_beside_roster(const struct message_record *record, uint64_t level,
                               struct arena *arena, struct record_key_list *out,
                               struct buffer *addresses);

/* Whether the text is a question although it has no key, as `delay:<5m` is. Any message may answer it. */
bool record_question_is_keyless(enum record_key_kind kind, struct slice text);

/* Whether a record answers a question, see record_question(). */
bool record_answers(const struct message_record *record, enum record_key_kind kind,
                    struct slice text);

/* What a message was: "generated", "threat", "spam", "refused", "graymail", "unclear", "stopped" or "clean", the first
 * that it can be called. Generated mail can also be a threat. */
const char *record_class(const struct message_record *record);
bool record_is_threat(const struct message_record *record);

/* Whether `passed_on` lists this record_verdict_class(). */
bool record_has_passed_on(const struct message_record *record, struct slice finding);

/* Whether reports count its copies, or the next gateway's message, instead of this one: they have all the recipients
 * that it accepted, and all the findings that decide a class. Such a record has no class keys. */
bool record_is_replaced(const struct message_record *record);

/* Whether reports count it, by its class keys: it is not replaced, not generated by a gateway, not a verdict on a
 * file, and not just the end of a quarantine. */
bool record_is_counted(const struct message_record *record);

/* What a verdict, as logged, found: "spam", "suspect", "marketing", "virus", "malware", "phishing",
 * "outbreak", "link" (of bad reputation), "dlp", "spf", "dkim", "dmarc", "sender", "forged",
 * "unscanned" or "unclear". NULL: nothing. */
const char *record_verdict_class(struct slice verdict);

/* The From domain that a DMARC verdict names, as logged. Empty for other verdicts. */
struct slice record_verdict_from_domain(struct slice verdict);

/* The From domain that SDR logged, or else DMARC; empty if neither did. */
struct slice record_logged_from_domain(const struct message_record *record);

/* Whether one of the verdicts has this record_verdict_class(), which is not NULL. */
bool record_verdicts_have(const struct slice *verdicts, size_t count, const char *finding);

#define RECORD_VERDICT_WORD_SIZE_MAX 128

/* Fit a long verdict into `room` without changing its class: long words, such as links, are shortened before the
 * end is cut. */
struct slice record_verdict_shorten(struct slice verdict, char room[MESSAGE_TEXT_SIZE_MAX]);

/* In `passed_on`: a copy was made, but the reader had not seen the message start. The leader then passes on what is
 * stored from before. */
#define MESSAGE_PASSED_ON_EARLIER "earlier"

#endif
