/*
 * The order of the probe's calls, the removal of its test data, and what it can say of the open questions.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "probe.h"

#include <stdio.h>
#include <string.h>

#include "https/investigate.h"
#include "https/json_read.h"
#include "https/scopes.h"
#include "probe_steps.h"
#include "protocol/sighting.h"

#define TRIES_MAX 5   /* INFERRED: by then a search finds what was written. */
#define DELETED_MAX 8 /* Of one kind: a list may go on showing what was deleted. */
#define QUESTION_COUNT 5

static const struct kind_row {
    const char *removal; /* The name of its row. */
    const char *scope;   /* To write and to read: what is made must be found again. */
    const char *find;    /* NULL: in the list of modules. */
    const char *remove;
} kinds[PROBE_KIND_COUNT] = {
    [PROBE_SIGHTING] = {"remove the test sighting", "private-intel",
                        "/ctia/sighting/external_id/{mark}", "/ctia/sighting/{id}?wait_for=true"},
    [PROBE_CASEBOOK] = {"remove the test casebook", "casebook", "/ctia/casebook/external_id/{mark}",
                        "/ctia/casebook/{id}?wait_for=true"},
    [PROBE_MODULE] = {"remove the test module", SCOPE_RELAY, NULL, INSTANCE_PATH "/{id}"},
};

void probe_init(struct probe *probe, const struct probe_facts *facts)
{
    *probe = (struct probe){.facts = *facts,
                            .phase = facts->mode == PROBE_CLEAN ? PROBE_AFTER : PROBE_BEFORE,
                            .at = PROBE_SIGHTING};
    (void)snprintf(probe->mark, sizeof probe->mark, SIGHTING_PREFIX "check-%.*s",
                   SLICE_ARG(facts->cluster_id));
}

/* ---- Rows and requests ---- */

static struct probe_row *open_row(struct probe *probe)
{
    return &probe->rows[probe->row_count];
}

/* Without a name there is no row. The note may be NULL, or the row's own. */
static void end_step(struct probe *probe, const char *name, enum probe_outcome outcome,
                     const char *note)
{
    struct probe_row *row = open_row(probe);
    row->name = name;
    row->outcome = outcome;
    if (note != NULL && note != row->note) {
        (void)snprintf(row->note, sizeof row->note, "%s", note);
    }
    probe->row_count += name != NULL;
    *open_row(probe) = (struct probe_row){0};
    probe->tries = 0;
    probe->deleted = 0;
    probe->search = (struct instance_search){0};
    if (++probe->at == (probe->phase == PROBE_CALLS ? probe_step_count : PROBE_KIND_COUNT)) {
        bool leaves = probe->phase == PROBE_CALLS && probe->facts.mode == PROBE_LEAVE;
        probe->phase = leaves ? PROBE_DONE : probe->phase + 1;
        probe->at = probe->phase == PROBE_CALLS ? 0 : PROBE_SIGHTING;
    }
}

static bool has_scope(const struct probe *probe, const char *scope)
{
    return scope == NULL || scopes_cover(probe->facts.scopes, slice_of(scope)) ||
           (strcmp(scope, "casebook") == 0 &&
            scopes_cover(probe->facts.scopes, slice_of("private-intel/casebook")));
}

static const char *note_scope(struct probe *probe, const char *scope)
{
    char *note = open_row(probe)->note;
    (void)snprintf(note, PROBE_TEXT_SIZE, "the API client lacks the scope %.*s",
                   (int)strcspn(scope, "/:"), scope);
    return note;
}

static enum host_family family_of(const char *path)
{
    return strncmp(path, "/ctia/", strlen("/ctia/")) == 0 ? FAMILY_PRIVATE_INTEL
                                                          : FAMILY_VISIBILITY;
}

static void aim(const struct probe *probe, const char *method, const char *pattern, struct slice id,
                struct probe_request *out)
{
    const char *hole = pattern + strcspn(pattern, "{");
    struct slice filling = *hole == '\0' ? slice_of("") : id;
    if (strncmp(hole, "{mark}", strlen("{mark}")) == 0) {
        filling = slice_of(probe->mark);
    }
    out->method = method;
    out->family = family_of(pattern);
    (void)snprintf(out->path, sizeof out->path, "%.*s%.*s%s", (int)(hole - pattern), pattern,
                   SLICE_ARG(filling), *hole == '\0' ? "" : strchr(hole, '}') + 1);
}

static bool is_success(const struct probe_answer *answer)
{
    return answer->code == 200 || answer->code == 201 || answer->code == 204;
}

/* The cloud has understood the call and declines it; the same one will not succeed later. */
static bool is_refusal(const struct probe_answer *answer)
{
    return answer->code >= 300 && answer->code < 500 && answer->code != 401 &&
           answer->code != 408 && answer->code != 429;
}

static const char *describe_failure(const struct probe_answer *answer)
{
    if (answer->code == 0) {
        return "no answer";
    }
    return is_refusal(answer) ? "Cisco XDR refuses the call" : "Cisco XDR answers with an error";
}

/* ---- Removing test data ---- */

static void end_removal(struct probe *probe, enum probe_outcome outcome, const char *note)
{
    struct probe_item *item = &probe->items[probe->at];
    bool tells = outcome != PROBE_OK || probe->deleted > 0 || probe->phase == PROBE_AFTER;
    if (outcome == PROBE_OK) {
        item->findable = true;
        item->left = item->unsure = false;
        note = probe->deleted == 0 ? "there is none" : NULL;
    }
    if (outcome == PROBE_OK && probe->phase == PROBE_BEFORE) {
        note = "an earlier run left it";
    }
    item->left = item->left || (outcome != PROBE_OK && probe->facts.mode == PROBE_CLEAN);
    item->id[0] = item->removed[0] = '\0';
    end_step(probe, tells ? kinds[probe->at].removal : NULL, outcome, note);
}

/* False: there is nothing to ask, and the probe has moved on. */
static bool next_removal(struct probe *probe, struct probe_request *out)
{
    const struct kind_row *kind = &kinds[probe->at];
    const struct probe_item *item = &probe->items[probe->at];
    bool cleans = probe->facts.mode == PROBE_CLEAN;
    if (cleans && !has_scope(probe, kind->scope)) {
        end_step(probe, kind->removal, PROBE_SKIPPED, note_scope(probe, kind->scope));
        return false;
    }
    if (!has_scope(probe, kind->scope) ||
        (probe->phase == PROBE_AFTER && !cleans && !item->findable)) {
        end_step(probe, NULL, PROBE_SKIPPED, NULL);
        return false;
    }
    if (item->id[0] != '\0') {
        aim(probe, "DELETE", kind->remove, slice_of(item->id), out);
    } else {
        char page[INSTANCE_PATH_SIZE];
        instance_search_path(&probe->search, page);
        aim(probe, "GET", kind->find != NULL ? kind->find : page, slice_of(""), out);
    }
    return true;
}

/* True: pause, and ask again. */
static bool retry_removal(struct probe *probe, enum probe_outcome outcome, const char *note)
{
    probe->search = (struct instance_search){0};
    if (++probe->tries < TRIES_MAX) {
        return true;
    }
    end_removal(probe, outcome, note);
    return false;
}

static bool on_looked_up(struct probe *probe, const char *found)
{
    struct probe_item *item = &probe->items[probe->at];
    if (found[0] == '\0' && item->unsure) {
        return retry_removal(probe, PROBE_OK, NULL);
    }
    if (found[0] == '\0') {
        end_removal(probe, PROBE_OK, NULL);
        return false;
    }
    item->left = true;
    if (strcmp(found, item->removed) == 0 || probe->deleted == DELETED_MAX) {
        return retry_removal(probe, PROBE_DIFFERS, "it is still listed after it was deleted");
    }
    (void)snprintf(item->id, sizeof item->id, "%s", found);
    item->unsure = false;
    probe->search = (struct instance_search){0};
    return false;
}

static bool on_listed(struct probe *probe, const json_t *list)
{
    const struct instance_filter filter = {.cluster_id = slice_of(probe->mark)};
    char found[INSTANCE_ID_SIZE] = "";
    const json_t *marked = probe_find_marked(probe, list);
    bool is_module = probe->at == PROBE_MODULE;
    if (!json_is_array(list) || (marked != NULL && !probe_read_id(marked, found)) ||
        (is_module && failed(instance_search_read(&probe->search, &filter, list)))) {
        end_removal(probe, PROBE_DIFFERS, "the look-up gives no list that can be read");
        return false;
    }
    if (is_module && !probe->search.ended) {
        return false;
    }
    return on_looked_up(probe, is_module ? probe->search.found : found);
}

static bool on_removal_answer(struct probe *probe, const struct probe_answer *answer,
                              const json_t *body)
{
    struct probe_item *item = &probe->items[probe->at];
    bool deletes = item->id[0] != '\0';
    if (deletes && (is_success(answer) || answer->code == 404)) {
        memcpy(item->removed, item->id, sizeof item->removed);
        item->id[0] = '\0';
        probe->deleted++;
        return false;
    }
    if (is_success(answer)) {
        return on_listed(probe, body);
    }
    if (is_refusal(answer)) {
        end_removal(probe, PROBE_DIFFERS,
                    deletes ? "Cisco XDR refuses to delete it" : "Cisco XDR refuses the look-up");
        return false;
    }
    return retry_removal(probe, PROBE_FAILED, describe_failure(answer));
}

/* ---- The calls ---- */

static const char *why_skipped(struct probe *probe, const struct probe_step *step)
{
    const struct probe_item *item = &probe->items[step->kind];
    const char *scope = step->scope != NULL ? step->scope : kinds[step->kind].scope;
    if (!has_scope(probe, scope)) {
        return note_scope(probe, scope);
    }
    switch (step->use) {
    case PROBE_MAKES:
        if (step->kind == PROBE_MODULE && !probe->has_generic_type) {
            return "there is no generic type to make it of";
        }
        return item->findable ? NULL : "it could not be removed again";
    case PROBE_USES:
    case PROBE_FINDS: return item->id[0] != '\0' ? NULL : "there is no test data for it";
    case PROBE_RELAY:
    case PROBE_INQUIRY:
        return probe->facts.relay_id.size > 0 ? NULL : "the cluster is not registered as a relay";
    case PROBE_PLAIN:
    case PROBE_CURIOUS: break;
    }
    return NULL;
}

static bool next_call(struct probe *probe, struct probe_request *out)
{
    const struct probe_step *step = &probe_steps[probe->at];
    struct probe_item *item = &probe->items[step->kind];
    const char *why = why_skipped(probe, step);
    if (why == NULL && step->write != NULL && !step->write(probe, &out->body)) {
        buffer_release(&out->body);
        why = "memory ran out";
    }
    if (why != NULL) {
        end_step(probe, step->name, PROBE_SKIPPED, why);
        return false;
    }
    aim(probe, step->method, step->path,
        step->use == PROBE_RELAY ? probe->facts.relay_id : slice_of(item->id), out);
    out->once = step->use == PROBE_MAKES;
    if (step->use == PROBE_MAKES) {
        item->left = item->unsure = true;
    }
    return true;
}

static const char *judge(struct probe *probe, const struct probe_step *step, const json_t *body)
{
    if (body == NULL) {
        return "the answer is not JSON";
    }
    return step->judge != NULL ? step->judge(probe, body) : NULL;
}

static bool on_call_answer(struct probe *probe, const struct probe_answer *answer,
                           const json_t *body)
{
    const struct probe_step *step = &probe_steps[probe->at];
    struct probe_item *item = &probe->items[step->kind];
    enum host_family family = family_of(step->path);
    enum probe_outcome outcome = is_refusal(answer) ? PROBE_DIFFERS : PROBE_FAILED;
    const char *note = describe_failure(answer);
    if (is_success(answer)) {
        probe->successes[family]++;
        probe->with_remaining[family] += answer->has_remaining;
        note = judge(probe, step, body);
        outcome = note == NULL ? PROBE_OK : PROBE_DIFFERS;
    } else if (step->use == PROBE_INQUIRY || step->use == PROBE_CURIOUS) {
        outcome = PROBE_SKIPPED;
        note = "not answered; muster does not rely on it";
    }
    if (step->use == PROBE_FINDS && is_success(answer) && outcome == PROBE_DIFFERS &&
        ++probe->tries < TRIES_MAX) {
        return true;
    }
    if (step->use == PROBE_MAKES && (item->id[0] != '\0' || is_refusal(answer))) {
        item->unsure = false;
    }
    end_step(probe, step->name, outcome, note);
    return false;
}

bool probe_next(struct probe *probe, struct probe_request *out)
{
    *out = (struct probe_request){0};
    while (probe->phase != PROBE_DONE) {
        if (probe->phase == PROBE_CALLS ? next_call(probe, out) : next_removal(probe, out)) {
            return true;
        }
    }
    return false;
}

bool probe_on_answer(struct probe *probe, const struct probe_answer *answer)
{
    struct probe_row *row = open_row(probe);
    json_t *body = is_success(answer) ? json_read(answer->body) : NULL;
    row->status = answer->code;
    row->took_ms += answer->took_ms;
    row->detail[0] = '\0';
    if (answer->code == 0) {
        json_quote(slice_of(answer->reason), row->detail);
    } else if (!is_success(answer)) {
        json_error_text(answer->body, row->detail);
    }
    bool pauses = probe->phase == PROBE_CALLS ? on_call_answer(probe, answer, body)
                                              : on_removal_answer(probe, answer, body);
    json_decref(body);
    return pauses;
}

/* ---- The view ---- */

static struct rpc_probe_row question(const char *name, bool answered, struct slice note)
{
    return (struct rpc_probe_row){
        .name = slice_of(name),
        .outcome = slice_of(answered ? PROBE_OUTCOME_ANSWERED : PROBE_OUTCOME_OPEN),
        .note = note};
}

static void view_questions(const struct probe *probe, struct arena *arena,
                           struct rpc_probe_row out[QUESTION_COUNT])
{
    const struct investigated domain = {slice_of("domain"), slice_of(PROBE_DOMAIN)};
    bool leaves = probe->facts.mode == PROBE_LEAVE;
    const char *look = leaves ? "Open the link, and tell us." : "Run with --leave for a link.";
    const unsigned *with = probe->with_remaining;
    const unsigned *all = probe->successes;
    char text[PROBE_TEXT_SIZE];

    out[0] =
        question("Does the portal open a casebook by /investigate?spid=", false, slice_of(look));
    out[1] = question("Does /investigate?q= show the test sighting, with a link or an image in its "
                      "description?",
                      false, slice_of(look));
    if (leaves) {
        out[0].detail = investigate_casebook(probe->facts.portal,
                                             slice_of(probe->items[PROBE_CASEBOOK].id), arena);
        out[1].detail = investigate_observables(probe->facts.portal, &domain, 1, arena);
    }
    out[2] = question("Does Cisco XDR show the relay's tiles?",
                      probe->tiles != NULL && strcmp(probe->tiles, PROBE_TILES_SHOWN) == 0,
                      slice_of(probe->tiles != NULL ? probe->tiles : "Nothing was learned."));
    (void)snprintf(text, sizeof text, "Visibility: %u of %u. Private intelligence: %u of %u.",
                   with[FAMILY_VISIBILITY], all[FAMILY_VISIBILITY], with[FAMILY_PRIVATE_INTEL],
                   all[FAMILY_PRIVATE_INTEL]);
    out[3] = question("Do successful answers carry X-Ratelimit-Org-Remaining?",
                      all[FAMILY_VISIBILITY] + all[FAMILY_PRIVATE_INTEL] > 0,
                      arena_copy(arena, slice_of(text)));
    (void)snprintf(text, sizeof text, "At least %llu days: the oldest one has that age.",
                   (unsigned long long)probe->oldest_days);
    out[4] = question("How long are private sightings kept?", false,
                      probe->oldest_days > 0 ? arena_copy(arena, slice_of(text))
                                             : slice_of("None older than a day was found."));
}

void probe_view(const struct probe *probe, struct arena *arena, struct rpc_probe *out)
{
    static const char *const outcomes[] = {[PROBE_OK] = "ok",
                                           [PROBE_DIFFERS] = "differs",
                                           [PROBE_FAILED] = "failed",
                                           [PROBE_SKIPPED] = "skipped"};
    struct rpc_probe_row *rows =
        arena_alloc(arena, probe->row_count + QUESTION_COUNT, sizeof *rows);
    for (size_t i = 0; i < probe->row_count; i++) {
        const struct probe_row *row = &probe->rows[i];
        rows[i] = (struct rpc_probe_row){.name = slice_of(row->name),
                                         .outcome = slice_of(outcomes[row->outcome]),
                                         .note = slice_of(row->note),
                                         .detail = slice_of(row->detail),
                                         .status = row->status,
                                         .took_ms = row->took_ms};
    }
    out->calls = (union list_of_rpc_probe_row){.items = rows, .count = probe->row_count};
    out->done = probe->phase == PROBE_DONE;
    if (out->done && probe->facts.mode != PROBE_CLEAN) {
        view_questions(probe, arena, rows + probe->row_count);
        out->questions = (union list_of_rpc_probe_row){.items = rows + probe->row_count,
                                                       .count = QUESTION_COUNT};
    }
    for (size_t i = 0; i < PROBE_KIND_COUNT; i++) {
        out->data_left = out->data_left || probe->items[i].left;
    }
}
