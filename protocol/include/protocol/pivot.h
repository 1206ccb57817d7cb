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
#include "protocol/schema/pivot.h"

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

/* Why a value may not be what it looks like. It is not sent to the cloud before somebody has chosen it. */
#define PIVOT_DOUBT_FILE "file"     /* "invoice.zip" may be a file. */
#define PIVOT_DOUBT_ENDING "ending" /* "taro.yamada" has no usual top-level domain. */
#define PIVOT_DOUBT_WORDS "words"   /* "詳細は日本語.jp" may include words of its sentence. */

/* Find what the text names, defanged ("hxxp://evil[.]example") or not, each once. Texts of `*out` are
 * allocated from `arena`. Time and memory are linear in the text. */
void pivot_find(struct slice text, struct arena *arena, struct rpc_pivot_found *out);

/* "hxxp://evil[.]example" as "http://evil.example", in `arena`. */
struct slice pivot_refang(struct slice text, struct arena *arena);

/* An observable in the one form in which it is asked about. `internal`: it is an address of no meaning outside,
 * or the URL of one. STATUS_INVALID: the value is not of that type. */
MUST_USE struct status pivot_normalise(struct slice type, struct slice value, struct arena *arena,
                                       struct record_observable *out);

#endif
