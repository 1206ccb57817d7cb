/*
 * The first step of finding observables: a text is written anew so that each value is a word in plain characters.
 *
 *     送信元は２０３．０．１１３．９です。hxxp://evil[.]example/aを開く
 *     送信元は 203.0.113.9 です http://evil.example/a を開く
 *
 * Full-width characters become ASCII, other punctuation becomes a blank, and defanging is undone. Japanese, Chinese,
 * Korean and Thai put no blank around a value, so one is added where the script changes. Letters of these "dense"
 * scripts stay in a value where they are a label of a name ("日本語.jp") or a part of a link's path.
 *
 * finding.h is the second step, which says what a word is.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PLAIN_TEXT_H
#define PLAIN_TEXT_H

#include "base/arena.h"
#include "base/slice.h"

struct plain_text {
    struct slice text;
    struct slice source;
    /* For each byte of `text`, and for its end, the offset in `source`. NULL if the two are the same. */
    const uint32_t *offsets;
};

/* `source` is UTF-8 below 4 GiB, and is borrowed. The result lies in `arena`. Time and memory are linear. */
struct plain_text plain_text_of(struct slice source, struct arena *arena);

/* How a part of `text` was written in the source. */
struct slice plain_text_source(const struct plain_text *plain, struct slice part);

/* The size up to the end of the last letter of a dense script; 0 if there is none. */
size_t plain_text_dense_end(struct slice text);

/* Up to the first kana among the dense letters at its end, or all: "https://a.example/給与を確認" may be a link and
 * the rest of its sentence. */
struct slice plain_text_before_sentence(struct slice word);

#endif
