/*
 * The observables of a pasted document, by the reader of lists of indicators.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/pasted_document.h"

#include "catalogue/indicators.h"
#include "protocol/indicators.h"
#include "text_span.h"

/* A mail, a web page and a log in JSON are refused as lists, but their words are what is meant here. */
static bool is_about_indicators(struct status refusal, struct slice text)
{
    static const char *const formats[] = {"STIX 1", "OpenIOC", "YARA", "Snort", "Sigma"};
    if (failed_as(refusal, CODE_INDICATORS_DAMAGED_JSON)) {
        return has(text, "\"indicator--") || has(text, "\"bundle--") || has(text, "\"to_ids\"");
    }
    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
        if (strstr(refusal.message, formats[i]) != NULL) {
            return true;
        }
    }
    return false;
}

static void add_unread(struct pasted_document *document, struct slice text)
{
    if (document->unread_count++ == 0) {
        document->first_unread = text;
    }
}

static void add(struct pasted_document *document, struct record_observable one, struct arena *arena)
{
    struct codec_list *list = &document->found.found;
    struct rpc_found *rows = list->items;
    if (!slice_equal(one.type, slice_of("email")) &&
        failed(pivot_normalise(one.type, one.value, arena, &one))) {
        add_unread(document, one.value);
        return;
    }
    for (size_t i = 0; i < list->count; i++) {
        if (slice_equal(rows[i].value, one.value)) {
            return;
        }
    }
    if (list->count == PIVOT_FOUND_MAX) {
        document->found.more = true;
        return;
    }
    rows[list->count++] = (struct rpc_found){
        .type = one.type, .value = one.value, .internal = one.internal, .stood = one.value};
}

static void read_table(struct slice table, struct arena *arena, struct pasted_document *out)
{
    struct indicator_list list = {.text = table};
    struct indicator_entry entry;
    out->found.found.items = arena_alloc(arena, PIVOT_FOUND_MAX, sizeof(struct rpc_found));
    while (!out->found.more && !failed(indicator_list_next(&list, arena, &entry))) {
        const struct record_observable *indicators = entry.indicators.items;
        for (size_t i = 0; i < entry.indicators.count; i++) {
            add(out, indicators[i], arena);
        }
        if (entry.unread.size > 0) {
            add_unread(out, entry.unread);
        }
    }
}

struct status pasted_document_read(struct slice text, struct arena *arena,
                                   struct pasted_document *out)
{
    struct buffer table = {0};
    const struct status status = indicator_format_convert(text, false, &table);
    *out = (struct pasted_document){.is_known = !failed(status) && table.size > 0};
    if (out->is_known) {
        read_table(arena_copy(arena, buffer_slice(&table)), arena, out);
    }
    buffer_release(&table);
    return status.code == STATUS_INVALID && !is_about_indicators(status, text) ? OK : status;
}
