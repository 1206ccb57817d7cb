/*
 * Facts: what the lines of one message said, packed one after the other, and the record made of
 * them.
 *
 * An open message is a list of facts and nothing else; what they add up to is worked out once, when
 * the message is given out. So a message costs little more memory than its lines, and the record is
 * a pure function of them.
 *
 * A message's facts have a budget in bytes, which mail_facts.c divides among their kinds. What a sender can repeat at
 * will, such as harmless links and files, stops early, so that findings and outcomes still fit.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MAIL_FACTS_H
#define MAIL_FACTS_H

#include "parse/encoded_words.h"
#include "parse/mail_logs_line.h"
#include "protocol/record.h"

/* Bytes of all outcomes of a record, which repeat addresses and answers; numbers and names of fields
 * counted as MAIL_OUTCOME_COST. */
#define MAIL_OUTCOMES_SIZE_MAX ((size_t)14 << 10)
#define MAIL_OUTCOME_COST 64

/* Bytes of the lines whose aliases a record keeps with their members. */
#define MAIL_ALIASES_SIZE_MAX ((size_t)3 << 10)

/* Zero-initialised is empty. */
struct mail_facts {
    struct buffer bytes;
    uint64_t recipient_count; /* Also of those that are not kept. */
    uint64_t cut_alias_count; /* The members of the aliases that are too long to keep. */
    uint64_t release_count;   /* Of recipients who released it from the spam quarantine. */
    uint64_t inherited_count; /* Recipients of the message that this one was rewritten from. */
    uint64_t rid_end;         /* Above the highest number of a recipient. */
    size_t extra_size;        /* Bytes of the extra facts. */
    bool has_delays;
    bool is_large;           /* A recipient has a number that no outcome may be listed for. */
    bool cut;                /* A fact, or a part of one, did not fit. */
    bool lacks_remediations; /* Then a fact says MESSAGE_REMEDIATIONS_CUT. */
    bool has_rejections;     /* Of single recipients. */
    bool has_scan;           /* A scanner said something. */
    bool has_other;          /* Something else did. */
};

/* Add what an event said at `at_ms`, with its texts cut to what a record holds. */
void mail_facts_add(struct mail_facts *facts, const struct mail_event *event, uint64_t at_ms);

/* Add what a message made out of another one has in common with it: where it came from, and what is
 * in it. It gets every class of finding. Its own lines count more. */
void mail_facts_inherit(struct mail_facts *facts, const struct mail_facts *origin);

/* Add the recipients that were rejected when `origin` arrived. */
void mail_facts_inherit_rejections(struct mail_facts *facts, const struct mail_facts *origin);

/* Add the recipients that `original`, which is expanded (protocol/roster.h), still had when it was rewritten. They count only if the new
 * message names none itself. */
void mail_facts_inherit_recipients(struct mail_facts *facts, const struct message_record *original,
                                   uint64_t at_ms);

/* Put the facts of a connection before those of its message. */
void mail_facts_prepend(struct mail_facts *facts, const struct mail_facts *earlier);

/*
 * The revision of a supplement made of `text` at `at_ms`. It lies up to a day before that time, so the mail log's
 * record stays the newest, and is the one that reports count. It depends on the text, so that the files of one
 * message, scanned in one second, are not taken for each other.
 */
uint64_t mail_supplement_revision(struct slice text, uint64_t at_ms);

/* One fact, unpacked. */
struct mail_fact {
    enum mail_event_kind kind;
    uint64_t id;
    uint64_t number;
    uint64_t at_ms;
    bool flag;
    bool is_inherited;
    /* Of a large mailing, beyond the limits: it says only what became of which recipients. */
    bool is_extra;
    struct slice text;
    struct slice more;
    struct slice third;
    struct slice fourth;
};

/* Take the first fact off the packed ones; false if there is none. Texts borrow from them. */
bool mail_facts_next(struct slice *rest, struct mail_fact *out);

/* record_verdict_class() of its verdict; NULL if it has none. */
const char *mail_fact_finding(const struct mail_fact *fact);

/* Set a text of a record to what a fact says; one that was inherited only fills a gap. */
void mail_fact_fill(struct slice *field, const struct mail_fact *fact, struct slice text);

/* Room for one record: large, so one is enough for a whole log. */
struct mail_draft {
    struct message_record record;
    struct slice recipients[MESSAGE_RECIPIENTS_MAX];
    struct slice verdicts[MESSAGE_VERDICTS_MAX];
    struct message_attachment attachments[MESSAGE_ATTACHMENTS_MAX];
    uint8_t attachment_ranks[MESSAGE_ATTACHMENTS_MAX]; /* The lowest makes way. */
    struct slice names_raw[MESSAGE_ATTACHMENTS_MAX];
    struct message_delivery deliveries[MESSAGE_DELIVERIES_MAX];
    struct message_relation relations[MESSAGE_RELATIONS_MAX];
    struct record_observable observables[RECORD_OBSERVABLES_MAX];
    struct message_outcome outcomes[MESSAGE_OUTCOMES_MAX + 1]; /* One to spare, until it is cut. */
    struct quarantine_event quarantine_events[MESSAGE_QUARANTINE_EVENTS_MAX];
    struct slice passed_on[MESSAGE_VERDICTS_MAX];
    struct slice tls_out[MESSAGE_PROTOCOLS_MAX];
    char sender_ip[64];
    char relay_ip[64];
    char sender_host[256];
    struct arena arena; /* TLS, digests, decoded texts, normalised observables. */
    struct text_decoder decoder;
    /* Of struct message_outcome, see mail_roster.h. */
    struct buffer noted;
    /* The removal_of() each recipient from whose mailbox the message was removed. */
    struct buffer removals;
    /* The aliases of the original, and the bytes of all lines about aliases. */
    union list_of_message_alias inherited_aliases;
    size_t aliases_size;
    bool is_large;
    unsigned quarantines;    /* That hold the message. */
    bool lists_events;       /* It has left one of them, or been in several. */
    uint64_t repeated_count; /* Recipients that were told twice. */
    uint64_t named_count;    /* Recipients that the message's own lines name. */
    /* The next deliveries go to a quarantine on another appliance: all, or those of one DCID. */
    bool is_in_transfer;
    uint64_t transfer_dcid;
    /* `record.overall` before the last rewrite. */
    struct message_outcome before_rewrite;
    bool has_returned;         /* From a central quarantine. */
    bool subject_is_printable; /* It may be quoted-printable. */
};

/* Make `draft->record` the record of a MAIL_FILE_VERDICT, all but its serial. Its number is 0 if the
 * digest is none. It borrows from `draft`. */
void mail_draft_file_verdict(struct mail_draft *draft, const struct mail_event *event,
                             uint64_t at_ms);

/* The same for a MAIL_DCID_TLS_FAILED whose connection carried no message: see record_is_failed_connection(). It also
 * borrows from the event. */
void mail_draft_tls_failure(struct mail_draft *draft, const struct mail_event *event,
                            uint64_t at_ms);

void mail_draft_release(struct mail_draft *draft);

/*
 * Work the facts out into `draft->record`, all but serial, mid, revision and times, which the caller
 * knows. Everything in it borrows from `draft` and `facts`.
 */
void mail_draft_build(struct mail_draft *draft, const struct mail_facts *facts);

#endif
