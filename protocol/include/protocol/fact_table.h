/*
 * The facts of a message: one row for each.
 *
 * struct message_record and its codecs are made from these rows. Merging, inheriting, indexing, and storing for an
 * older cluster all walk them (record_fact.h). So a fact cannot exist without a row, and a row that leaves a column
 * open does not compile.
 *
 *     ROW(tag, member, shape, wire, level, merge, copy, gateway, size, key)
 *
 *     tag      Its number in stored records, for ever. Records are encoded in the order of the rows.
 *     shape    FLAG, NUMBER(largest), TEXT(bytes), TEXTS(count, bytes of each), LIST(struct, count) or STRUCT(struct).
 *     wire     REQUIRED, OPTIONAL, or HIDDEN, which is optional and not in message_view_codec.
 *     level    The feature level from which it is stored.
 *     merge    Which of two parts of a message are asked: enum fact_merge.
 *     copy     Whether a split or rewritten copy inherits it: enum fact_inherit.
 *     gateway  Whether the message at the site's next gateway inherits it: the same enum.
 *     size     KEEP, or DROP if a record that is too large is stored without it.
 *     key      NONE; NAME(K) if each of its texts is a value of the key K (key_table.h); or CODE(K) if record.c or
 *              record_derived.c works out K, and perhaps other keys, from it.
 *
 * For example, this row is all that the node needs to keep a country that the feed has read, and to find mail by it:
 *
 *     ROW(56, country, TEXT(64), OPTIONAL, 8, HOST, ALWAYS, OUTERMOST, DROP, NAME(COUNTRY))
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_FACT_TABLE_H
#define PROTOCOL_FACT_TABLE_H

/* clang-format off */
#define MESSAGE_FACTS(ROW)                                                                                             \
    ROW(1, serial, TEXT(RECORD_SERIAL_SIZE_MAX), REQUIRED, 1, IDENTITY, NO, NO, KEEP, CODE(SERIAL))                    \
    ROW(2, mid, NUMBER(RECORD_NUMBER_MAX), REQUIRED, 1, IDENTITY, NO, NO, KEEP, CODE(MID))                             \
    /* The time of the last line that added to it: see record.h. */                                                    \
    ROW(3, revision, NUMBER(RECORD_NUMBER_MAX), REQUIRED, 1, TIME, NO, NO, KEEP, NONE)                                 \
    /* UTC, of its first and its last line. */                                                                         \
    ROW(4, start_ms, NUMBER(RECORD_TIME_MAX_MS), REQUIRED, 1, CODE, NO, NO, KEEP, NONE)                                \
    ROW(5, last_ms, NUMBER(RECORD_TIME_MAX_MS), REQUIRED, 1, TIME, NO, NO, KEEP, NONE)                                 \
    /* Both its start and its finish were seen. */                                                                     \
    ROW(6, complete, FLAG, OPTIONAL, 1, CODE, NO, NO, KEEP, NONE)                                                      \
    /* A message_disposition_name(). */                                                                                \
    ROW(7, disposition, TEXT(RECORD_WORD_SIZE_MAX), REQUIRED, 1, CODE, NO, NO, KEEP, CODE(DISPOSITION))                \
    /* The last answer to a delivery, or why there was none. */                                                        \
    ROW(8, response, TEXT(MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 1, CODE, NO, NO, KEEP, CODE(REASON))                       \
    /* "incoming", "outgoing", or empty. */                                                                            \
    ROW(9, direction, TEXT(RECORD_WORD_SIZE_MAX), OPTIONAL, 1, CONNECTION, MISSING, CODE, KEEP, CODE(CLASS))           \
    /* 0 if the appliance made the message itself, or if it was not seen. */                                           \
    ROW(10, icid, NUMBER(RECORD_NUMBER_MAX), OPTIONAL, 1, ANY, MISSING, NO, KEEP, NONE)                                \
    /* As logged, without brackets. A bounce has none. */                                                              \
    ROW(11, sender, TEXT(MESSAGE_ADDRESS_SIZE_MAX), OPTIONAL, 1, ANY, MISSING, NO, KEEP, CODE(SENDER))                 \
    /* The first of `recipient_count` recipients. */                                                                   \
    ROW(12, recipients, TEXTS(MESSAGE_RECIPIENTS_MAX, MESSAGE_ADDRESS_SIZE_MAX), OPTIONAL, 1,                          \
        ANY, CODE, CODE, KEEP, CODE(RECIPIENT))                                                                        \
    ROW(13, recipient_count, NUMBER(RECORD_NUMBER_MAX), OPTIONAL, 1, ANY, CODE, CODE, KEEP, NONE)                      \
    ROW(14, subject, TEXT(MESSAGE_SUBJECT_SIZE_MAX), OPTIONAL, 1, SUBJECT, MISSING, NO, KEEP, CODE(WORD))              \
    /* With its angle brackets, as logged. */                                                                          \
    ROW(15, message_id, TEXT(MESSAGE_ID_SIZE_MAX), OPTIONAL, 1, ANY, MISSING, NO, KEEP, CODE(MESSAGE_ID))              \
    /* In bytes. */                                                                                                    \
    ROW(16, size, NUMBER(RECORD_NUMBER_MAX), OPTIONAL, 1, ANY, MISSING, NO, KEEP, CODE(SIZE))                          \
    /* The sending host: its canonical address, its reverse DNS name in lower case, and "-9.5" or "None". */           \
    ROW(17, sender_ip, TEXT(MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 1, HOST, ALWAYS, OUTERMOST, KEEP, CODE(IP))              \
    ROW(18, sender_host, TEXT(MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 1, HOST, ALWAYS, OUTERMOST, KEEP, CODE(DOMAIN))        \
    ROW(19, sender_host_verified, FLAG, OPTIONAL, 1, HOST, ALWAYS, OUTERMOST, KEEP, NONE)                              \
    ROW(20, sbrs, TEXT(RECORD_WORD_SIZE_MAX), OPTIONAL, 1, HOST, ALWAYS, OUTERMOST, KEEP, NONE)                        \
    /* "UNKNOWNLIST". */                                                                                               \
    ROW(21, sender_group, TEXT(MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 1,                                                    \
        CONNECTION, ALWAYS, OUTERMOST, KEEP, NAME(SENDER_GROUP))                                                       \
    /* "ACCEPT", "RELAY", "REJECT" or "TCPREFUSE". */                                                                  \
    ROW(22, sender_action, TEXT(RECORD_WORD_SIZE_MAX), OPTIONAL, 1, CONNECTION, ALWAYS, OUTERMOST, KEEP, NONE)         \
    /* "DEFAULT". */                                                                                                   \
    ROW(23, policy, TEXT(MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 1, ANY, MISSING, NO, KEEP, CODE(POLICY))                    \
    /* Of the incoming connection: "TLSv1.2 AES128-SHA". */                                                            \
    ROW(24, tls, TEXT(MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 1, CONNECTION, ALWAYS, OUTERMOST, KEEP, CODE(TLS_IN))          \
    /* "CASE spam positive". */                                                                                        \
    ROW(25, verdicts, TEXTS(MESSAGE_VERDICTS_MAX, MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 1,                                 \
        CODE, CODE, CODE, KEEP, CODE(VERDICT))                                                                         \
    ROW(26, attachments, LIST(message_attachment, MESSAGE_ATTACHMENTS_MAX), OPTIONAL, 1,                               \
        ANY, ALWAYS, ALWAYS, KEEP, CODE(FILE))                                                                         \
    ROW(27, deliveries, LIST(message_delivery, MESSAGE_DELIVERIES_MAX), OPTIONAL, 1, ANY, NO, NO, KEEP, NONE)          \
    ROW(28, relations, LIST(message_relation, MESSAGE_RELATIONS_MAX), OPTIONAL, 1, ANY, NO, CODE, KEEP, CODE(ORIGIN))  \
    /* The links are among them. */                                                                                    \
    ROW(29, observables, LIST(record_observable, RECORD_OBSERVABLES_MAX), OPTIONAL, 1,                                 \
        ANY, ALWAYS, ALWAYS, KEEP, CODE(URL))                                                                          \
    /* Something did not fit its limit. */                                                                             \
    ROW(30, cut, FLAG, OPTIONAL, 1, ANY, NO, NO, KEEP, CODE(NOT_STORED))                                               \
    /* One for each recipient, by number; and what last happened to the message as a whole. */                         \
    ROW(31, outcomes, LIST(message_outcome, MESSAGE_OUTCOMES_MAX), OPTIONAL, 2,                                        \
        CODE, CODE, CODE, KEEP, CODE(DISPOSITION))                                                                     \
    ROW(32, overall, STRUCT(message_outcome), OPTIONAL, 2, CODE, NO, NO, KEEP, CODE(QUARANTINE))                       \
    /* Its first line was seen, so `start_ms` is its beginning. */                                                     \
    ROW(33, started, FLAG, OPTIONAL, 2, CODE, NO, NO, KEEP, NONE)                                                      \
    /* Its end was seen. A release may follow all the same. */                                                         \
    ROW(34, finished, FLAG, OPTIONAL, 2, CODE, NO, NO, KEEP, NONE)                                                     \
    /* As logged, if the subject was decoded from it. */                                                               \
    ROW(35, subject_raw, TEXT(MESSAGE_SUBJECT_SIZE_MAX), OPTIONAL, 2, SUBJECT, ALWAYS, NO, KEEP, NONE)                 \
    /* The header's sender as people see it: "Ann <ann@x.test>". */                                                    \
    ROW(36, from, TEXT(MESSAGE_SUBJECT_SIZE_MAX), OPTIONAL, 2, ANY, MISSING, MISSING, KEEP, CODE(FROM))                \
    /* The machine between `sender_ip` and this gateway, if there was one. */                                          \
    ROW(37, relay_ip, TEXT(MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 2, CODE, ALWAYS, CODE, KEEP, CODE(IP))                    \
    /* The names of files and of the sender as logged, if they were decoded. */                                        \
    ROW(38, names_raw, TEXTS(MESSAGE_ATTACHMENTS_MAX, MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 2,                             \
        ANY, ALWAYS, ALWAYS, KEEP, NONE)                                                                               \
    /* Only a scanner's log told of the message, and that does not know what became of it. */                          \
    ROW(39, supplement, FLAG, OPTIONAL, 2, CODE, NO, NO, KEEP, CODE(NOT_STORED))                                       \
    /* Oldest first. It is empty until the message leaves a quarantine or enters a second one. */                      \
    ROW(41, quarantine_events, LIST(quarantine_event, MESSAGE_QUARANTINE_EVENTS_MAX), OPTIONAL, 2,                     \
        CODE, NO, NO, KEEP, CODE(QUARANTINE))                                                                          \
    /* The record_verdict_class() of the verdicts that a split or rewritten copy has inherited. */                     \
    ROW(42, passed_on, TEXTS(MESSAGE_VERDICTS_MAX, RECORD_WORD_SIZE_MAX), OPTIONAL, 2, ANY, NO, CODE, KEEP, NONE)      \
    /* The Reply-To header as logged. Mail logs name only its domain. */                                               \
    ROW(43, reply_to, TEXT(MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 4, ANY, MISSING, MISSING, KEEP, CODE(REPLY_TO))           \
    /* The protocol of each delivery whose connection was seen to begin: "TLSv1.2", or MESSAGE_WITHOUT_TLS. */         \
    ROW(44, tls_out, TEXTS(MESSAGE_PROTOCOLS_MAX, RECORD_WORD_SIZE_MAX), OPTIONAL, 4, ANY, NO, NO, KEEP, CODE(TLS_OUT)) \
    /* Of the From header, from the SDR line, which also tells whether there is a Reply-To. */                         \
    ROW(46, from_domain, TEXT(MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 4, ANY, MISSING, MISSING, KEEP, CODE(FROM_DOMAIN))     \
    /* All recipients, if `outcomes` cannot list them: see roster.h. */                                                \
    ROW(45, roster, TEXT(ROSTER_SIZE_MAX), HIDDEN, 4, CODE, CODE, NO, KEEP, CODE(RECIPIENT))                           \
    /* The leader sets it in each supplement: see message_scan_reach_ms(). Older supplements were not merged by */     \
    /* that rule when they were stored, so they must not be when they are read. */                                     \
    ROW(47, any_zone, FLAG, HIDDEN, 4, CODE, NO, NO, KEEP, NONE)                                                       \
    /* It is rarely set, and only by record_tls_set_plain(). */                                                        \
    ROW(48, tls_absence, TEXT(RECORD_WORD_SIZE_MAX), HIDDEN, 5, CODE, CODE, CODE, KEEP, CODE(TLS_IN))                  \
    /* Oldest first. */                                                                                                \
    ROW(49, actions, LIST(message_action, MESSAGE_ACTIONS_MAX), HIDDEN, 5, ANY, NO, NO, KEEP, CODE(DELIVERY))          \
    ROW(50, aliases, LIST(message_alias, MESSAGE_ALIASES_MAX), HIDDEN, 6, ANY, CODE, CODE, KEEP, NONE)                 \
    /* The newest judgement of an analyst: see record_judgement.h. */                                                  \
    ROW(62, judgements, LIST(message_judgement, 1), HIDDEN, 8, ANY, ALWAYS, ALWAYS, KEEP, CODE(VERDICT))               \
    /* The recipients from whose mailboxes it was removed: see record_removals.h. */                                   \
    ROW(51, removals, TEXT(REMOVALS_SIZE_MAX), HIDDEN, 7, CODE, NO, ALWAYS, DROP, CODE(DELIVERY))                      \
    /* What the email has met under its earlier MIDs: see server/merge/message_chain.h. */                             \
    ROW(52, earlier_policies, TEXTS(MESSAGE_CHAIN_NAMES_MAX, MESSAGE_TEXT_SIZE_MAX), HIDDEN, 8,                        \
        ANY, CODE, CODE, DROP, NAME(POLICY))                                                                           \
    ROW(53, earlier_filters, TEXTS(MESSAGE_CHAIN_NAMES_MAX, MESSAGE_TEXT_SIZE_MAX), HIDDEN, 8,                         \
        ANY, CODE, CODE, DROP, NAME(FILTER))                                                                           \
    /* Each of them has released the email. */                                                                         \
    ROW(54, earlier_quarantines, TEXTS(MESSAGE_CHAIN_NAMES_MAX, MESSAGE_TEXT_SIZE_MAX), HIDDEN, 8,                     \
        ANY, CODE, CODE, DROP, NAME(QUARANTINE))                                                                       \
    /* Of the host at `sender_ip`, as the gateway names it: "United States". */                                        \
    ROW(56, country, TEXT(MESSAGE_COUNTRY_SIZE_MAX), OPTIONAL, 8, HOST, ALWAYS, OUTERMOST, DROP, NAME(COUNTRY))        \
    /* The gateway logged that it could not sign it with DKIM. That it has signed it is among the verdicts. */         \
    ROW(57, dkim_unsigned, FLAG, OPTIONAL, 8, ANY, NO, NO, KEEP, CODE(DKIM_SIGNING))                                   \
    /* Why TLS failed on the connection of a delivery: "STARTTLS unexpected response". */                              \
    ROW(58, tls_failure, TEXT(MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 8, ANY, NO, NO, DROP, NAME(TLS_FAILURE))

/* The members of `request`, which are a web request's. Texts are as logged. */
#define REQUEST_FACTS(ROW)                                                                                             \
    /* Mail uses it for the account that logged in by SMTP AUTH. */                                                    \
    ROW(1, user, TEXT(MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 2, CODE, ALWAYS, MISSING, KEEP, NAME(USER))                    \
    ROW(2, method, TEXT(MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 2, NEWER, NO, NO, KEEP, CODE(WORD))                          \
    ROW(3, url, TEXT(RECORD_KEY_SIZE_MAX), OPTIONAL, 2, NEWER, NO, NO, KEEP, CODE(WORD))                               \
    /* Of the proxy's cache, such as "TCP_MISS", and of HTTP. */                                                       \
    ROW(4, result, TEXT(MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 2, NEWER, NO, NO, KEEP, NONE)                                \
    ROW(5, status, NUMBER(999), OPTIONAL, 2, NEWER, NO, NO, KEEP, NONE)                                                \
    /* The proxy's decision: "BLOCK_WEBCAT_12". */                                                                     \
    ROW(6, action, TEXT(MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 2, NEWER, NO, NO, KEEP, NONE)                                \
    /* The identification profile. */                                                                                  \
    ROW(7, identity, TEXT(MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 2, NEWER, NO, NO, KEEP, NONE)                              \
    /* Of the site: "IW_news" and "-6.5". */                                                                           \
    ROW(8, category, TEXT(MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 2, NEWER, NO, NO, KEEP, NAME(CATEGORY))                    \
    ROW(9, reputation, TEXT(RECORD_WORD_SIZE_MAX), OPTIONAL, 2, NEWER, NO, NO, KEEP, NONE)                             \
    /* As AMP names it. */                                                                                             \
    ROW(10, threat, TEXT(MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 2, NEWER, NO, NO, KEEP, CODE(THREAT))                       \
    /* What the logged content type says was fetched: a REQUEST_CONTENT_*, or empty if it does not tell. */            \
    ROW(11, content, TEXT(RECORD_WORD_SIZE_MAX), OPTIONAL, 7, NEWER, NO, NO, KEEP, NONE)                               \
    ROW(12, user_agent, TEXT(MESSAGE_TEXT_SIZE_MAX), OPTIONAL, 8, NEWER, NO, NO, DROP, CODE(USER_AGENT))
/* clang-format on */

#define FACT_TYPE_FLAG bool
#define FACT_TYPE_NUMBER(largest) uint64_t
#define FACT_TYPE_TEXT(size) struct slice
#define FACT_TYPE_TEXTS(count, size) union codec_texts
#define FACT_TYPE_LIST(of, count) union list_of_##of
#define FACT_TYPE_STRUCT(of) struct of
#define FACT_MEMBER(tag, member, shape, ...) FACT_TYPE_##shape member;

#endif
