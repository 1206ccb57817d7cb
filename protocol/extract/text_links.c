/*
 * Finding the web links of a text, passage by passage. A passage ends at a blank, a quote or an angle bracket.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/text_links.h"

#include "base/array.h"
#include "finding.h"
#include "plain_text.h"
#include "protocol/link.h"
#include "protocol/pivot.h"
#include "text_span.h"

#define PASSAGE_ENDS TEXT_BLANKS "\"<>"
/* Making a text plain takes many times its size, so a longer passage is read in overlapping pieces. */
#define PIECE_SIZE_MAX ((size_t)32 * LINK_SIZE_MAX)

struct finder {
    struct arena arena;
    void *context;
    text_links_take take;
};

static bool begins_link(struct slice text)
{
    return slice_begins_among(text, "hHwW") &&
           (slice_begins_caseless(text, "http://") || slice_begins_caseless(text, "https://") ||
            slice_begins_caseless(text, "www."));
}

/* From the first link on, or empty. The "www." of an address or of a longer name begins none. */
static struct slice skip_to_link(struct slice text)
{
    for (size_t at = 0; at < text.size; at++) {
        const struct slice rest = slice_after(text, at);
        const struct slice before = {text.data, at};
        if (begins_link(rest) &&
            (slice_begins_caseless(rest, "http") || slice_ends(before, FINDING_GATEWAY_MARK) ||
             !slice_ends_among(before, TEXT_LETTERS TEXT_DIGITS ".-_@/="))) {
            return rest;
        }
    }
    return (struct slice){0};
}

static void take_link(const struct finder *finder, struct slice link)
{
    struct buffer whole = {0};
    buffer_print(&whole, "%s%.*s", slice_begins_caseless(link, "http") ? "" : "http://",
                 SLICE_ARG(link));
    finder->take(finder->context, slice_cut(buffer_slice(&whole), LINK_SIZE_MAX - 1));
    buffer_release(&whole);
}

/* Takes the links that begin in the first `size` bytes. `is_label`: one that ends the piece is only shown. */
static void read_piece(struct finder *finder, struct slice piece, size_t size, bool is_label)
{
    const struct plain_text plain = plain_text_of(piece, &finder->arena);
    for (struct slice rest = skip_to_link(plain.text); rest.size > 0; rest = skip_to_link(rest)) {
        const struct slice word = finding_link_at(plain.text, plain.text.size - rest.size);
        const char *source = plain_text_source(&plain, word).data;
        rest = slice_strip(slice_after(rest, word.size), " )]", "");
        if (source >= (const char *)piece.data + size || (is_label && rest.size == 0)) {
            break;
        }
        const struct slice link = finding_trim_in(plain.text, word);
        const struct slice shorter = plain_text_before_sentence(link);
        take_link(finder, link);
        const struct slice tail = slice_after(shorter, strlen("https://"));
        const bool has_path = slice_before_any(tail, "/?#").size < tail.size;
        if (shorter.size < link.size && has_path) {
            take_link(finder, shorter);
        }
    }
    arena_release(&finder->arena);
}

static void read_passage(struct finder *finder, struct slice passage, bool is_label)
{
    while (passage.size > PIECE_SIZE_MAX) {
        size_t size = PIECE_SIZE_MAX - LINK_SIZE_MAX;
        /* The next piece begins with a whole character. */
        size += slice_cut(slice_after(passage, size), 4).size;
        read_piece(finder, (struct slice){passage.data, PIECE_SIZE_MAX}, size, false);
        passage = slice_after(passage, size);
    }
    read_piece(finder, passage, passage.size, is_label);
}

static bool take_enclosed(struct finder *finder, struct slice passage)
{
    const struct slice link = pivot_refang(slice_cut(passage, LINK_SIZE_MAX), &finder->arena);
    const bool is_link = begins_link(link);
    if (is_link) {
        take_link(finder, link);
    }
    arena_release(&finder->arena);
    return is_link;
}

/* Most passages have no link, and are not worth making plain. */
static bool may_have_link(struct slice passage)
{
    static const char *const signs[] = {"//", "/]", "\\/", "／", "ww", "WW", "ｗｗ"};
    bool found = false;
    for (size_t i = 0; i < COUNT(signs) && !found; i++) {
        found = passage.size > strlen("www.") && slice_has(passage, signs[i]);
    }
    return found;
}

void text_links_find(struct slice text, void *context, text_links_take take)
{
    struct finder finder = {.context = context, .take = take};
    for (bool is_enclosed = false; text.size > 0; text = slice_after(text, 1)) {
        const struct slice passage = slice_before_any(text, PASSAGE_ENDS);
        text = slice_after(text, passage.size);
        if (may_have_link(passage) && !(is_enclosed && take_enclosed(&finder, passage))) {
            /* Outlook writes a link as its label, and then its destination in angle brackets. */
            read_passage(&finder, passage, slice_begins_caseless(text, "<http"));
        }
        is_enclosed = slice_begins_caseless(text, "<");
    }
}
