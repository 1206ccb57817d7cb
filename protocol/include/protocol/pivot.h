/*
 * The pivot menu's messages: what stands beside an observable. Verdicts, links and actions come from the
 * modules of the organisation's Threat Response account; the leader asks it. The methods stand in the table
 * of protocol.h.
 *
 * An observable in a question has a type (ip, ipv6, domain, url, sha256) and a value; answers repeat both as
 * they were asked. Texts of modules are others' text: cut, and without characters that a terminal obeys.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_PIVOT_H
#define PROTOCOL_PIVOT_H

#include "protocol/protocol.h"

#define PIVOT_TEXT_SIZE_MAX ((size_t)64 << 10) /* Bytes of a pasted text. */
#define PIVOT_FOUND_MAX 500                    /* Observables of it. */
#define PIVOT_OBSERVABLES_MAX 100              /* In one question for verdicts. */
#define PIVOT_ROWS_MAX 100        /* Links, actions, judgements ... of one answer, each. */
#define PIVOT_MODULE_SIZE_MAX 128 /* Bytes, as the next four. */
#define PIVOT_TITLE_SIZE_MAX 256
#define PIVOT_ABOUT_SIZE_MAX 512
#define PIVOT_URL_SIZE_MAX 2048
#define PIVOT_ACTION_SIZE_MAX 512
#define PIVOT_REQUEST_SIZE 16

/* ---- pivot.find ---- */

struct rpc_pivot_find {
    struct slice text;
    bool cloud; /* Ask the cloud, too: then the text leaves the cluster. */
};
extern const struct codec rpc_pivot_find_codec;

/* Why a value may not be what it looks like. It is not sent to the cloud before somebody has chosen it. */
#define PIVOT_DOUBT_FILE "file"     /* "invoice.zip" may be a file. */
#define PIVOT_DOUBT_ENDING "ending" /* "taro.yamada" has no usual top-level domain. */
#define PIVOT_DOUBT_WORDS "words"   /* "詳細は日本語.jp" may include words of its sentence. */

struct rpc_found {
    struct slice type;
    struct slice value;
    bool internal;      /* An address of no meaning outside: the cloud is never asked about it. */
    struct slice stood; /* In the text. */
    struct slice doubt; /* One of PIVOT_DOUBT_*, or empty. */
};
extern const struct codec rpc_found_codec;

struct rpc_pivot_found {
    struct codec_list found; /* rpc_found, in the order of the text. */
    bool more;               /* Than PIVOT_FOUND_MAX. */
};
extern const struct codec rpc_pivot_found_codec;

/* Find what the text names, defanged ("hxxp://evil[.]example") or not, each once. Texts of `*out` are
 * allocated from `arena`. Time and memory are linear in the text. */
void pivot_find(struct slice text, struct arena *arena, struct rpc_pivot_found *out);

/* "hxxp://evil[.]example" as "http://evil.example", in `arena`. */
struct slice pivot_refang(struct slice text, struct arena *arena);

/* An observable in the one form in which it is asked about. `internal`: it is an address of no meaning outside,
 * or the URL of one. STATUS_INVALID: the value is not of that type. */
MUST_USE struct status pivot_normalise(struct slice type, struct slice value, struct arena *arena,
                                       struct record_observable *out);

/* ---- pivot.verdicts ---- */

struct rpc_pivot_ask {
    struct codec_list observables; /* record_observable */
    bool again; /* A person wants them anew: before what is asked for rows on a screen. */
    bool links; /* A person has chosen them. Without this or `again`, no URL is sent. */
};
extern const struct codec rpc_pivot_ask_codec;

struct rpc_verdict {
    struct slice type;
    struct slice value;
    struct slice
        disposition;   /* malicious, suspicious, unknown, clean, common; empty: none, see `why`. */
    uint64_t say;      /* So many sources say that, */
    uint64_t sources;  /* of so many that have an opinion. */
    uint64_t at_ms;    /* When the cloud said so. */
    struct slice why;  /* waiting, quota, scope, failed, internal, withheld, off; or empty. */
    uint64_t until_ms; /* quota: not before. */
    struct slice what; /* One sentence about `why`; may be empty. */
    struct slice withheld; /* The omissions that keep it from being looked up automatically. */
};
extern const struct codec rpc_verdict_codec;

struct rpc_verdicts {
    struct codec_list verdicts; /* rpc_verdict, in the order asked. */
};
extern const struct codec rpc_verdicts_codec;

/* ---- pivot.menu and pivot.observe ---- */

struct rpc_pivot_one {
    struct record_observable observable;
    bool unless_withheld; /* pivot.menu: do not send what `export omit` withholds, but say so. */
};
extern const struct codec rpc_pivot_one_codec;

struct rpc_pivot_link {
    struct slice module;
    struct slice title;
    struct slice about;
    struct slice url; /* https, printable ASCII. */
};
extern const struct codec rpc_pivot_link_codec;

struct rpc_pivot_action {
    struct slice module;
    struct slice action; /* For pivot.act: the module's instance and its action. */
    struct slice title;
    struct slice about;
};
extern const struct codec rpc_pivot_action_codec;

/* A module that did not answer, or not wholly. */
struct rpc_pivot_fault {
    struct slice module;
    struct slice what;
    struct coded what_coded;
};
extern const struct codec rpc_pivot_fault_codec;

struct rpc_pivot_menu {
    struct codec_list links;   /* rpc_pivot_link */
    struct codec_list actions; /* rpc_pivot_action */
    struct codec_list faults;  /* rpc_pivot_fault */
    struct slice no_actions;   /* Why none could be asked for. */
    struct slice investigate_url;
    struct slice
        withheld; /* With unless_withheld: these omissions held it back; nothing was asked. */
    struct coded no_actions_coded;
};
extern const struct codec rpc_pivot_menu_codec;

struct rpc_judgement {
    struct slice module;
    struct slice disposition;
    struct slice reason;
    uint64_t at_ms;
};
extern const struct codec rpc_judgement_codec;

struct rpc_pivot_sighting {
    struct slice module;
    struct slice title;
    uint64_t count;
    uint64_t at_ms;
};
extern const struct codec rpc_pivot_sighting_codec;

struct rpc_indicator {
    struct slice module;
    struct slice title;
};
extern const struct codec rpc_indicator_codec;

struct rpc_pivot_report {
    struct codec_list judgements; /* rpc_judgement */
    struct codec_list sightings;  /* rpc_pivot_sighting */
    struct codec_list indicators; /* rpc_indicator */
    struct codec_list faults;     /* rpc_pivot_fault */
};
extern const struct codec rpc_pivot_report_codec;

/* ---- pivot.act and pivot.actions ---- */

struct rpc_pivot_act {
    struct record_observable observable;
    struct slice module;
    struct slice action;     /* As pivot.menu gave it. */
    struct slice reason;     /* For the audit. Not empty. */
    struct slice request_id; /* PIVOT_REQUEST_SIZE bytes: the same again gives the first answer. */
};
extern const struct codec rpc_pivot_act_codec;

/* Of an action at the gateways (remedy.h): what became of it at one of them. */
struct rpc_action_outcome {
    struct slice appliance;
    struct slice state;
    struct slice error;
    struct coded error_coded;
};
extern const struct codec rpc_action_outcome_codec;

struct rpc_pivot_answer {
    struct slice id;
    struct slice state; /* asked, done, failed, unknown */
    uint64_t at_ms;
    struct slice by;
    struct slice module;
    struct slice action;
    struct slice title;
    struct slice type;
    struct slice value;
    struct slice reason;
    struct slice error;
    struct codec_list outcomes; /* rpc_action_outcome; none for an action of the cloud. */
    /* Of a release or a deletion: the quarantine, and its number for the message. */
    struct slice quarantine;
    uint64_t number;
    /* The gateway's MID, or 0; and that gateway's host name if a management appliance held the message. */
    uint64_t mid;
    struct slice gateway;
    struct coded error_coded;
    /* Of a listing that expires, and of the unlisting that its expiry causes. */
    uint64_t expires_ms;
    /* Of an item of a batch (remedy_batch.h). */
    struct slice batch;
    /* Only in the first answer of quarantine.release: see record_danger.h. The title names it for good. */
    struct coded danger;
};
extern const struct codec rpc_pivot_answer_codec;

struct rpc_pivot_answers {
    struct codec_list actions; /* rpc_pivot_answer, newest first. */
    bool more;
    struct rpc_freshness freshness;
};
extern const struct codec rpc_pivot_answers_codec;

#endif
