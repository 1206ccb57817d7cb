/*
 * Ranking the packs that offer a piece.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "copy_plan.h"

#include <stdlib.h>

#include "base/number.h"

/* A pack has a piece that is not known to be damaged, at the destination or here. */
struct offer {
    uint8_t name[STORED_NAME_SIZE];
    uint32_t pack;
    /* 0 for a piece at the destination. */
    uint32_t local_size;
};

struct offers {
    const struct offer *items;
    size_t count;
};

static int order_by_name(const void *left, const void *right)
{
    const struct offer *one = left;
    const struct offer *other = right;
    const int order = memcmp(one->name, other->name, STORED_NAME_SIZE);
    return order != 0 ? order : number_compare(one->pack, other->pack);
}

static void add_offer(struct copy_survey *survey, const void *name, const struct copy_pack *pack,
                      uint32_t local_size)
{
    struct offer offer = {.pack = (uint32_t)(pack - survey->packs), .local_size = local_size};
    memcpy(offer.name, name, STORED_NAME_SIZE);
    buffer_append(&survey->offers, &offer, sizeof offer);
}

static void gather_offers(struct copy_survey *survey)
{
    const struct piece_index *local = survey->backup->pieces;
    for (size_t i = 0; i < survey->pack_count; i++) {
        const struct copy_pack *pack = &survey->packs[i];
        for (size_t at = 0; pack->is_there && at < pack->names.size; at += STORED_NAME_SIZE) {
            add_offer(survey, (const char *)pack->names.data + at, pack, 0);
        }
    }
    for (size_t i = 0; backup_file_is_night(survey->backup) && i < local->copy_count; i++) {
        const struct piece_copy *piece = &local->copies[i];
        if (!piece->is_damaged) {
            add_offer(survey, piece->name,
                      copy_survey_find_pack(survey, local->packs[piece->pack].id), piece->size);
        }
    }
    if (survey->offers.size > 0) {
        qsort(survey->offers.data, survey->offers.size / sizeof(struct offer), sizeof(struct offer),
              order_by_name);
    }
}

static struct offers find_offers(const struct copy_survey *survey, const uint8_t *name)
{
    const struct offer *all = (const void *)survey->offers.data;
    const size_t count = survey->offers.size / sizeof *all;
    size_t first = 0;
    for (size_t end = count; first < end;) {
        const size_t middle = first + (end - first) / 2;
        if (memcmp(all[middle].name, name, STORED_NAME_SIZE) < 0) {
            first = middle + 1;
        } else {
            end = middle;
        }
    }
    struct offers found = {first < count ? &all[first] : NULL, 0};
    while (first + found.count < count &&
           memcmp(all[first + found.count].name, name, STORED_NAME_SIZE) == 0) {
        found.count++;
    }
    return found;
}

/* For each pack: the share of its local bytes that the night can use. */
static double *measure_shares(const struct copy_survey *survey, const struct copy_file *copy,
                              struct arena *arena)
{
    double *shares = arena_alloc(arena, survey->pack_count, sizeof *shares);
    for (size_t at = 0; at < copy->names.size; at += STORED_NAME_SIZE) {
        const struct offers offers = find_offers(survey, (const uint8_t *)copy->names.data + at);
        for (size_t i = 0; i < offers.count; i++) {
            shares[offers.items[i].pack] += offers.items[i].local_size;
        }
    }
    for (size_t i = 0; i < survey->pack_count; i++) {
        if (shares[i] > 0) {
            shares[i] /= (double)survey->packs[i].local->size;
        }
    }
    return shares;
}

/* The place in the header's table; 0 if sending the pack has not brought the piece there. */
static unsigned rank(const struct copy_survey *survey, const struct copy_file *copy,
                     const struct offer *offer)
{
    const struct copy_pack *pack = &survey->packs[offer->pack];
    if (offer->local_size > 0) {
        if (pack->was_sent) {
            return 0;
        }
        return copy->is_new ? 2 : 3;
    }
    if (copy->is_new) {
        return pack->local != NULL ? 1 : 3;
    }
    return copy->is_named[offer->pack] ? 1 : 2;
}

/* NULL if the piece is lost. */
static const struct offer *choose(const struct copy_survey *survey, const struct copy_file *copy,
                                  struct offers offers, const double *shares)
{
    const struct offer *best = NULL;
    unsigned best_rank = 0;
    for (size_t i = 0; i < offers.count; i++) {
        const struct offer *offer = &offers.items[i];
        const unsigned place = rank(survey, copy, offer);
        if (place > 0 && (best == NULL || place < best_rank ||
                          (place == best_rank && shares[offer->pack] > shares[best->pack]))) {
            best = offer;
            best_rank = place;
        }
    }
    return best;
}

struct copy_plan copy_plan_make(struct copy_survey *survey, const struct copy_file *copy)
{
    struct arena arena = {0};
    struct copy_plan plan = {
        .packs = arena_alloc(&survey->arena, survey->pack_count, sizeof *plan.packs),
        .is_complete = copy->kind != COPY_UNREADABLE};
    if (survey->offers.size == 0) {
        gather_offers(survey);
    }
    const double *shares = measure_shares(survey, copy, &arena);
    for (size_t at = 0; at < copy->names.size; at += STORED_NAME_SIZE) {
        const uint8_t *name = (const uint8_t *)copy->names.data + at;
        const struct offer *best = choose(survey, copy, find_offers(survey, name), shares);
        if (best == NULL) {
            plan.lost_name = name;
        } else {
            plan.packs[best->pack].is_chosen = true;
            plan.packs[best->pack].must_be_sent |= best->local_size > 0;
        }
        plan.is_complete &= best != NULL && best->local_size == 0;
    }
    arena_release(&arena);
    return plan;
}
