/*
 * `muster case contain`: one plan and one confirmation for a case, its held copies and its blocks.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_case_contain.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/random.h"
#include "catalogue/appliance_calls.h"
#include "cli/cli_output.h"
#include "cli/cli_search.h"
#include "cli/cmd.h"
#include "cmd_records_search.h"
#include "protocol/sender_tag.h"
#include "protocol/wave.h"

/* A gateway may take 25 s, and a remedy may need it twice. */
#define PATIENCE_MS 65000U
#define RETRY_PAUSE_MS 250U

/* A former leader's request may still be with the gateway. */
#define GATEWAY_PATIENCE_MS 10000U
#define LOOK_PAUSE_MS 500U

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* Something that is to be done, or is left alone. */
struct item {
    /* block, delete or release. */
    struct slice what;
    /* An observable with its kind, or a held copy. */
    struct slice target;
    /* planned, left; then done, failed or unknown. */
    struct slice state;
    struct slice detail;
    /* Of the response action. */
    struct slice action;
    /* One of them is set. */
    const struct rpc_wave_block *block;
    const struct rpc_held_copy *copy;
};

static const struct codec_field item_fields[] = {
    CODEC_FIELD(struct item, 1, what, CODEC_TEXT, 0),
    CODEC_FIELD(struct item, 2, target, CODEC_TEXT, 0),
    CODEC_FIELD(struct item, 3, state, CODEC_TEXT, 0),
    CODEC_FIELD(struct item, 4, detail, CODEC_TEXT, 0),
    CODEC_FIELD(struct item, 5, action, CODEC_TEXT, 0),
};
static const struct codec item_codec = CODEC(struct item, "item", item_fields);

struct containment {
    struct slice casebook;
    struct rpc_wave_plan plan;
    struct codec_list items; /* struct item */
    /* delete, release or keep. */
    struct slice held;
    struct slice reason;
    /* The wave has more to block, of what was asked for, than the plan. */
    bool lacks_blocks;
};

static const struct codec_field containment_fields[] = {
    CASE_OPTIONAL(struct containment, 1),
    CODEC_NESTED(struct containment, 2, plan, CODEC_MESSAGE, 0, &rpc_wave_plan_codec),
    CODEC_NESTED(struct containment, 3, items, CODEC_LIST, 0, &item_codec),
};
static const struct codec containment_codec =
    CODEC(struct containment, "containment", containment_fields);

static const struct block_kind {
    const char *option;
    const char *type;
    const char *words;
} block_kinds[] = {
    {"sender", "email", "envelope sender"},
    {"from", "from", "From header"},
    {"domain", "domain", "sender domain"},
    {"link", "url", "link"},
};

static bool is(struct slice text, const char *word)
{
    return slice_equal(text, slice_of(word));
}

static const char *safe(struct cli *cli, struct slice text)
{
    return output_safe(&cli->arena, text);
}

/* ---- Choosing ---- */

static size_t find_kind(struct slice option, struct slice type)
{
    size_t i = 0;
    while (i < COUNT(block_kinds) && !is(option, block_kinds[i].option) &&
           !is(type, block_kinds[i].type)) {
        i++;
    }
    return i;
}

/* A bit for each of `block_kinds` that --block names. False if it has another word. */
static bool read_kinds(const struct cli *cli, unsigned *out)
{
    const char *text = cli_text(cli, "--block");
    *out = 0;
    if (text == NULL || strcmp(text, "none") == 0) {
        return true;
    }
    do {
        const struct slice word = {text, strcspn(text, ",")};
        const size_t kind = find_kind(word, (struct slice){0});
        if (kind == COUNT(block_kinds)) {
            return false;
        }
        *out |= 1U << kind;
        text += word.size;
    } while (*text++ == ',');
    return true;
}

static struct slice explain_block(struct cli *cli, const struct rpc_wave_block *block)
{
    const struct slice earlier = block->earlier == UINT64_MAX
                                     ? slice_of("an unknown number")
                                     : record_text(cli, "%llu", (unsigned long long)block->earlier);
    return record_text(cli, "messages: %llu of the wave, %.*s before it%s%s%s%s",
                       (unsigned long long)block->messages, SLICE_ARG(earlier),
                       is(block->type, "email") && sender_is_tagged(block->value)
                           ? "; its tag changes, so block the From header or the domain"
                           : "",
                       block->outgoing ? "; it sent outgoing mail, so it may be your own" : "",
                       block->familiar_host ? "; its host was known before" : "",
                       block->unlike ? "; mail that may be unrelated has it or its host" : "");
}

static struct item choose_block(struct cli *cli, const struct rpc_wave_block *block, unsigned kinds)
{
    const size_t kind = find_kind((struct slice){0}, block->type);
    const bool is_chosen = cli_has(cli, "--block") ? (kinds >> kind & 1U) != 0 : block->suggested;
    return (struct item){
        .what = slice_of("block"),
        .target = record_text(cli, "%s %.*s",
                              kind < COUNT(block_kinds) ? block_kinds[kind].words : "value",
                              SLICE_ARG(block->value)),
        .state = slice_of(is_chosen && block->refusal.size == 0 ? "planned" : "left"),
        .detail = block->refusal.size > 0 ? block->refusal : explain_block(cli, block),
        .block = block,
    };
}

static const char *explain_guess(const struct rpc_held_copy *copy, bool is_chosen)
{
    if (copy->unlike) {
        return is_chosen ? "a guess: its sender, subject or content differs, so it may be unrelated"
                         : "its sender, subject or content differs, so it may be unrelated; "
                           "--guessed includes it";
    }
    return is_chosen ? "a guess: it only looks the same"
                     : "one there looks the same; --guessed includes it";
}

static bool stays_held(const struct item *item)
{
    return item->copy != NULL && item->copy->also_in.size > 0 && is(item->what, "release");
}

static struct slice explain_staying(struct cli *cli, const struct rpc_held_copy *copy)
{
    return record_text(cli, "it stays held: the quarantine %.*s has it too",
                       SLICE_ARG(copy->also_in));
}

static struct item choose_copy(struct cli *cli, const struct rpc_held_copy *copy, struct slice held)
{
    const bool is_guess = is(copy->state, "guessed");
    const bool is_chosen = is(copy->state, "found") || (is_guess && cli_has(cli, "--guessed"));
    struct item item = {
        .what = held,
        .target = record_text(
            cli, "MID %llu of %.*s in %.*s, to %.*s", (unsigned long long)copy->mid,
            SLICE_ARG(copy->appliance),
            SLICE_ARG(copy->quarantine.size > 0 ? copy->quarantine : slice_of("a quarantine")),
            SLICE_ARG(copy->recipient)),
        .state = slice_of(is_chosen && !is(held, "keep") ? "planned" : "left"),
        .detail = copy->error,
        .copy = copy,
    };
    if (copy->further && is(held, "delete")) {
        item.state = slice_of("left");
        item.detail = slice_of("deleting it from one quarantine is enough");
    } else if (is_chosen && stays_held(&item)) {
        item.detail = explain_staying(cli, copy);
    } else if (is_guess) {
        item.detail = slice_of(explain_guess(copy, is_chosen));
    } else if (is(copy->state, "gone")) {
        item.detail = slice_of("the quarantine no longer shows it");
    } else if (is(copy->state, "no_access")) {
        item.detail = slice_of(copy->quarantine.size > 0 ? "muster has no REST access there"
                                                         : "the log does not name the quarantine");
    }
    return item;
}

static bool lacks_blocks(const struct cli *cli, const struct containment *containment,
                         unsigned kinds)
{
    const struct rpc_wave_plan *plan = &containment->plan;
    const struct slice *types = plan->more_blocks.items;
    for (size_t i = 0; i < plan->more_blocks.count; i++) {
        if ((kinds >> find_kind((struct slice){0}, types[i]) & 1U) != 0) {
            return true;
        }
    }
    return plan->more_telling && !cli_has(cli, "--block") && !is(containment->held, "release");
}

/* The block list comes first: it stops what is still arriving. */
static bool choose(struct cli *cli, struct containment *containment, unsigned kinds)
{
    const struct rpc_wave_plan *plan = &containment->plan;
    const struct rpc_wave_block *blocks = plan->blocks.items;
    const struct rpc_held_copy *copies = plan->copies.items;
    const size_t count = plan->blocks.count + plan->copies.count;
    struct item *items = arena_try_alloc(&cli->arena, count, sizeof *items);
    for (size_t i = 0; items != NULL && i < count; i++) {
        items[i] = i < plan->blocks.count
                       ? choose_block(cli, &blocks[i], kinds)
                       : choose_copy(cli, &copies[i - plan->blocks.count], containment->held);
    }
    containment->items = (struct codec_list){items, count};
    containment->lacks_blocks = lacks_blocks(cli, containment, kinds);
    return items != NULL;
}

static size_t count_planned(const struct containment *containment, struct slice what)
{
    const struct item *items = containment->items.items;
    size_t count = 0;
    for (size_t i = 0; i < containment->items.count; i++) {
        count += slice_equal(items[i].what, what) && is(items[i].state, "planned");
    }
    return count;
}

/* ---- Showing ---- */

static void print_item(struct cli *cli, const struct item *item)
{
    (void)fprintf(
        stderr, "  %-7s %s%s%s\n", is(item->state, "planned") ? safe(cli, item->what) : "leave",
        safe(cli, item->target), item->detail.size > 0 ? ": " : "", safe(cli, item->detail));
}

static bool is_same_mail(const struct item *one, const struct item *other)
{
    return one->copy != NULL && slice_equal(one->copy->sender, other->copy->sender) &&
           slice_equal(one->copy->subject, other->copy->subject) &&
           slice_equal(one->copy->other_header, other->copy->other_header);
}

/* The copies with the sender, subject and author of this one, unless an earlier one has printed them. */
static void print_group(struct cli *cli, const struct codec_list *list, const struct item *first)
{
    const struct item *items = list->items;
    for (const struct item *item = items; item < first; item++) {
        if (is_same_mail(item, first)) {
            return;
        }
    }
    (void)fprintf(stderr, "Held, from <%s> with the subject \"%s\"%s%s:\n",
                  safe(cli, first->copy->sender), safe(cli, first->copy->subject),
                  first->copy->other_header.size > 0 ? " and another " : "",
                  safe(cli, first->copy->other_header));
    for (const struct item *item = first; item < items + list->count; item++) {
        if (is_same_mail(item, first)) {
            print_item(cli, item);
        }
    }
}

/* Its second line, if any, is the remedy. */
static void print_refusal(struct cli *cli, struct slice refusal)
{
    const char *end = memchr(refusal.data, '\n', refusal.size);
    const size_t size = end != NULL ? (size_t)(end - (const char *)refusal.data) : refusal.size;
    (void)fprintf(stderr, "Nothing can be done at the gateways: %s\n",
                  safe(cli, (struct slice){refusal.data, size}));
    if (end != NULL) {
        (void)fprintf(stderr, "  how to fix: %s\n",
                      safe(cli, (struct slice){end + 1, refusal.size - size - 1}));
    }
}

void cmd_contain_print_malware(struct cli *cli, FILE *stream, struct codec_list names)
{
    for (size_t i = 0; i < names.count; i++) {
        const struct slice name = ((const struct slice *)names.items)[i];
        (void)fprintf(stream, "%s%s%s", i == 0 ? "Threats found: " : "; ",
                      i + 1 < TRIAGE_MALWARE_MAX ? output_safe(&cli->arena, name) : "and others",
                      i + 1 == names.count ? "\n" : "");
    }
}

/* On stderr, as the question that follows it. */
static void print_plan(struct cli *cli, const struct containment *containment)
{
    const struct rpc_wave_plan *plan = &containment->plan;
    const struct rpc_wave *wave = &plan->wave;
    const struct rpc_wave_list *lists = wave->lists.items;
    const struct item *items = containment->items.items;
    char first[OUTPUT_TEXT_SIZE];
    char last[OUTPUT_TEXT_SIZE];
    (void)fflush(stdout);
    (void)fprintf(stderr, "Messages: %llu%s, from %s to %s\n",
                  (unsigned long long)wave->message_count, wave->complete ? "" : " or more",
                  output_time(wave->first_ms, first), output_time(wave->last_ms, last));
    cmd_contain_print_malware(cli, stderr, wave->malware);
    for (size_t i = 0; i < wave->lists.count; i++) {
        (void)fprintf(stderr, "%s: %llu\n", safe(cli, wave_list_title(lists[i].list)),
                      (unsigned long long)lists[i].people);
    }
    for (size_t i = 0; i < containment->items.count; i++) {
        if (items[i].copy == NULL) {
            print_item(cli, &items[i]);
        } else {
            print_group(cli, &containment->items, &items[i]);
        }
    }
    for (size_t i = 0; i < plan->more_blocks.count; i++) {
        const size_t kind =
            find_kind((struct slice){0}, ((const struct slice *)plan->more_blocks.items)[i]);
        (void)fprintf(
            stderr,
            "The wave has more %ss than one step lists. Contain the rest with a narrower search.\n",
            kind < COUNT(block_kinds) ? block_kinds[kind].words : "value");
    }
    if (plan->more_copies) {
        (void)fprintf(stderr, "More copies are held than one step takes. Run it again once the "
                              "logs have these, or with an earlier --until.\n");
    }
    if (plan->no_actions.size > 0) {
        print_refusal(cli, plan->no_actions);
    } else if (plan->gateways.count == 0) {
        (void)fprintf(stderr, "No gateway has REST access, so there is no block list.\n");
    }
}

static bool confirm(struct cli *cli, const struct containment *containment, int *exit_code)
{
    const size_t blocks = count_planned(containment, slice_of("block"));
    const size_t copies = count_planned(containment, containment->held);
    const struct slice listing =
        record_text(cli, " Add %zu %s to the block list of %zu %s.", blocks,
                    blocks == 1 ? "entry" : "entries", containment->plan.gateways.count,
                    containment->plan.gateways.count == 1 ? "gateway" : "gateways");
    const struct slice acting = record_text(cli, " %s %zu held %s; muster cannot undo that.",
                                            is(containment->held, "release") ? "Release" : "Delete",
                                            copies, copies == 1 ? "copy" : "copies");
    return cli_confirm(cli, exit_code, "Create the case \"%s\".%s%s",
                       safe(cli, slice_cut(containment->plan.title, 100)),
                       blocks > 0 ? safe(cli, listing) : "", copies > 0 ? safe(cli, acting) : "");
}

static int print_outcomes(struct cli *cli, const struct containment *containment)
{
    static const struct column columns[] = {
        {"WHAT", "what", COLUMN_TEXT},
        {"TARGET", "target", COLUMN_TEXT},
        {"STATE", "state", COLUMN_TEXT},
        {"DETAIL", "detail", COLUMN_TEXT},
    };
    int exit_code = 0;
    if (output_json(cli, &containment_codec, containment, &exit_code) ||
        containment->casebook.size == 0) {
        return exit_code;
    }
    if (!cli->csv) {
        (void)printf("created: case %s, %s\n", safe(cli, containment->casebook),
                     safe(cli, containment->plan.title));
    }
    return output_list(cli, &item_codec, &containment->items, columns, COUNT(columns),
                       "Nothing was done at the gateways.");
}

/* ---- Acting ---- */

static struct slice new_request_id(struct cli *cli)
{
    uint8_t id[PIVOT_REQUEST_SIZE];
    random_bytes(id, sizeof id);
    return arena_try_copy(&cli->arena, (struct slice){id, sizeof id});
}

/* "esa2: it has no dictionary muster_senders", for each gateway that has something to say. */
static struct slice detail_of(struct cli *cli, const struct rpc_pivot_answer *answer)
{
    const struct rpc_action_outcome *outcomes = answer->outcomes.items;
    struct slice text = slice_of("");
    for (size_t i = 0; i < answer->outcomes.count; i++) {
        struct slice said = outcomes[i].error;
        if (said.size == 0 && is(outcomes[i].state, "done") && !is(answer->state, "done")) {
            said = slice_of("completed");
        }
        if (said.size > 0) {
            text = record_text(cli, "%.*s%s%.*s: %.*s", SLICE_ARG(text), text.size > 0 ? "; " : "",
                               SLICE_ARG(outcomes[i].appliance), SLICE_ARG(said));
        }
    }
    return text;
}

static struct status send_item(struct cli *cli, const struct containment *containment,
                               const struct item *item, struct slice request_id,
                               struct rpc_pivot_answer *answer, struct connection_error *error)
{
    if (item->block != NULL) {
        const struct rpc_dictionary_change change = {
            .observable = {.type = item->block->type, .value = item->block->value},
            .reason = containment->reason,
            .request_id = request_id,
            .casebook = containment->casebook};
        return cli_try_patiently(cli, RPC_DICTIONARY_ADD, &change, answer, error);
    }
    const struct rpc_quarantine_act act = {.search = item->copy->search,
                                           .id = item->copy->id,
                                           .generation = item->copy->generation,
                                           .reason = containment->reason,
                                           .request_id = request_id,
                                           .casebook = containment->casebook};
    return cli_try_patiently(
        cli, is(item->what, "release") ? RPC_QUARANTINE_RELEASE : RPC_QUARANTINE_DELETE, &act,
        answer, error);
}

/* Who did not answer. */
enum silence { SILENCE_NONE, SILENCE_APPLIANCE, SILENCE_CLUSTER };

static enum silence silence_of(struct status status)
{
    if (status.code != STATUS_UNREACHABLE && status.code != STATUS_UNKNOWN &&
        status.code != STATUS_NO_QUORUM) {
        return SILENCE_NONE;
    }
    return failed_as(status, CODE_AT_APPLIANCE) ? SILENCE_APPLIANCE : SILENCE_CLUSTER;
}

enum presence { PRESENCE_UNKNOWN, PRESENCE_HELD, PRESENCE_GONE };

static enum presence presence_of(struct cli *cli, const struct rpc_held_copy *copy)
{
    struct rpc_quarantine_messages found = {0};
    struct connection_error error = {0};
    if (failed(cli_try_patiently(cli, RPC_QUARANTINE_SEARCH, &copy->search, &found, &error))) {
        return PRESENCE_UNKNOWN;
    }
    const struct rpc_quarantine_message *messages = found.messages.items;
    for (size_t i = 0; i < found.messages.count; i++) {
        if (messages[i].id == copy->id) {
            return PRESENCE_HELD;
        }
    }
    return found.more || found.faults.count > 0 ? PRESENCE_UNKNOWN : PRESENCE_GONE;
}

/* The cluster does not know whether the gateway took the request, and never sends it again. */
static void look_for_copy(struct cli *cli, struct item *item)
{
    const uint64_t deadline_ms = clock_monotonic_ms() + GATEWAY_PATIENCE_MS;
    enum presence presence = presence_of(cli, item->copy);
    while (presence == PRESENCE_HELD && clock_monotonic_ms() < deadline_ms) {
        cmd_pause(LOOK_PAUSE_MS);
        presence = presence_of(cli, item->copy);
    }
    if (presence == PRESENCE_GONE) {
        /* It stays unknown: somebody else may have released or deleted the copy. */
        item->detail = slice_of("the answer was lost, but the quarantine no longer has it");
    } else if (presence == PRESENCE_HELD) {
        item->state = slice_of("failed");
        item->detail = slice_of("the answer was lost, and the quarantine still has it");
    }
}

static void take_answer(struct cli *cli, const struct rpc_pivot_answer *answer, struct item *item)
{
    item->action = answer->id;
    item->state = is(answer->state, "asked") ? slice_of("unknown") : answer->state;
    item->detail = detail_of(cli, answer);
    if (is(item->state, "done") && stays_held(item)) {
        const struct slice staying = explain_staying(cli, item->copy);
        item->detail = record_text(cli, "%.*s%s%.*s", SLICE_ARG(staying),
                                   item->detail.size > 0 ? "; " : "", SLICE_ARG(item->detail));
    }
    if (item->copy != NULL && is(answer->state, "unknown")) {
        look_for_copy(cli, item);
    }
}

/* A change of leader is waited out. The request keeps its id, so nothing is done twice. */
static enum silence carry_out(struct cli *cli, const struct containment *containment,
                              struct item *item)
{
    const struct slice request_id = new_request_id(cli);
    const uint64_t deadline_ms = clock_monotonic_ms() + cli->timeout_ms;
    bool may_be_done = false;
    for (;;) {
        struct rpc_pivot_answer answer = {0};
        struct connection_error error = {0};
        const struct status status = send_item(cli, containment, item, request_id, &answer, &error);
        const bool is_late = clock_monotonic_ms() >= deadline_ms;
        /* A repeated request is answered at once, also while the new leader is still at work. */
        if (!failed(status) && (is_late || !is(answer.state, "asked"))) {
            take_answer(cli, &answer, item);
            return SILENCE_NONE;
        }
        const enum silence silence = silence_of(status);
        may_be_done = may_be_done || !failed(status) || status.code == STATUS_UNKNOWN;
        if (failed(status) && (silence != SILENCE_CLUSTER || is_late)) {
            item->state = slice_of(may_be_done ? "unknown" : "failed");
            item->detail =
                record_text(cli, "%.*s", (int)strcspn(error.message, "\n"), error.message);
            return silence;
        }
        cmd_pause(RETRY_PAUSE_MS);
    }
}

/* Each further item would wait for the silent appliance or cluster again. */
static void leave_others(struct containment *containment, const struct item *failed_item,
                         enum silence silence)
{
    struct item *items = containment->items.items;
    for (size_t i = 0; i < containment->items.count; i++) {
        if (is(items[i].state, "planned") &&
            (silence == SILENCE_CLUSTER ||
             (items[i].copy != NULL &&
              slice_equal(items[i].copy->search.appliance, failed_item->copy->search.appliance)))) {
            items[i].state = slice_of("failed");
            items[i].detail = slice_of(silence == SILENCE_CLUSTER
                                           ? "not sent, because the cluster did not answer"
                                           : "not sent, because an earlier copy was not reached");
        }
    }
}

static void act(struct cli *cli, struct containment *containment)
{
    struct item *items = containment->items.items;
    char last[CMD_PROGRESS_SIZE] = "";
    for (size_t i = 0; i < containment->items.count; i++) {
        if (!is(items[i].state, "planned")) {
            continue;
        }
        if (cli->terminal) {
            cmd_progress(last, "item %zu of %zu", i + 1, containment->items.count);
        }
        const enum silence silence = carry_out(cli, containment, &items[i]);
        if (silence != SILENCE_NONE) {
            leave_others(containment, &items[i], silence);
        }
    }
    cmd_progress_end(last);
}

static bool may_be_left(const struct item *item)
{
    if (item->copy == NULL || (item->copy->further && is(item->what, "delete"))) {
        return false;
    }
    return stays_held(item) || (is(item->state, "left") && !is(item->copy->state, "gone"));
}

static int exit_of(const struct containment *containment)
{
    const struct item *items = containment->items.items;
    const bool wants_copies = !is(containment->held, "keep");
    bool has_failed = false;
    bool is_left = containment->lacks_blocks || (wants_copies && containment->plan.more_copies);
    for (size_t i = 0; i < containment->items.count; i++) {
        if (is(items[i].state, "unknown")) {
            return CLI_EXIT_UNKNOWN;
        }
        has_failed = has_failed || is(items[i].state, "failed");
        is_left = is_left || (wants_copies && may_be_left(&items[i]));
    }
    if (containment->plan.no_actions.size > 0) {
        return CLI_EXIT_REFUSED;
    }
    if (has_failed) {
        return CLI_EXIT_ERROR;
    }
    return is_left || !containment->plan.wave.complete ? CLI_EXIT_WARNING : 0;
}

static int read_options(struct cli *cli, struct containment *containment, unsigned *kinds)
{
    containment->held = cli_has(cli, "--held") ? cli_value(cli, "--held") : slice_of("delete");
    containment->reason = cli_value(cli, "--reason");
    if (!is(containment->held, "delete") && !is(containment->held, "release") &&
        !is(containment->held, "keep")) {
        return cli_usage(cli, "--held takes delete, release or keep");
    }
    if (!read_kinds(cli, kinds)) {
        return cli_usage(cli, "--block takes none, or some of sender,from,domain,link");
    }
    const char *reason = cli_has(cli, "--reason") ? cli_text(cli, "--reason") : "";
    if (!cli_has(cli, "--check") && reason[strspn(reason, " \t\n")] == '\0') {
        return cli_usage(cli, "a response action needs --reason, for the audit log");
    }
    return containment->reason.size <= RPC_TEXT_SIZE_MAX
               ? 0
               : cli_usage(cli, "--reason has at most %d bytes", RPC_TEXT_SIZE_MAX);
}

int cmd_contain_check_options(struct cli *cli)
{
    unsigned kinds = 0;
    return read_options(cli, &(struct containment){0}, &kinds);
}

int cmd_contain(struct cli *cli, struct rpc_wave_query query)
{
    struct containment containment = {0};
    query.title = cli_value(cli, "--title");
    struct rpc_case_change change = {0};
    unsigned kinds = 0;
    int exit_code = read_options(cli, &containment, &kinds);
    cli->timeout_ms = cli->timeout_ms == 0 ? PATIENCE_MS : cli->timeout_ms;
    if (exit_code == 0) {
        exit_code = cli_call(cli, RPC_CASE_PLAN, &query, &containment.plan);
    }
    if (exit_code != 0) {
        return exit_code;
    }
    /* Released mail is wanted, so suggest no block for it. */
    for (size_t i = 0; is(containment.held, "release") && i < containment.plan.blocks.count; i++) {
        ((struct rpc_wave_block *)containment.plan.blocks.items)[i].suggested = false;
    }
    if (!choose(cli, &containment, kinds)) {
        return cli_explain_status(cli, fail(STATUS_NO_MEMORY, "contain a wave"));
    }
    if (!cli->json || (!cli_has(cli, "--yes") && !cli_has(cli, "--check"))) {
        print_plan(cli, &containment);
    }
    if (cli_has(cli, "--check")) {
        return print_outcomes(cli, &containment);
    }
    if (!confirm(cli, &containment, &exit_code)) {
        return exit_code;
    }
    query.search.until_ms = containment.plan.until_ms;
    query.request_id = new_request_id(cli);
    exit_code = cli_call(cli, RPC_CASE_CONTAIN, &query, &change);
    if (exit_code != 0) {
        return exit_code;
    }
    containment.casebook = change.casebook.id;
    act(cli, &containment);
    exit_code = print_outcomes(cli, &containment);
    return exit_code != 0 ? exit_code : exit_of(&containment);
}

/* ---- Commands ---- */

static int run_case_contain(struct cli *cli)
{
    struct rpc_search search;
    return record_search_read(cli, &search)
               ? cmd_contain(cli, (struct rpc_wave_query){.search = search})
               : CLI_EXIT_USAGE;
}

const struct cli_command contain_commands[] = {
    {
        .words = "case contain",
        .arguments = {"TEXT...", 1, CLI_ARGUMENTS_MAX},
        .summary =
            "Make a case of the mail that a search finds, delete its held copies, and block it",
        .example = "muster case contain sender:bounce@evil.example --reason phishing",
        .options = CLI_OPTIONS(CLI_SEARCH_OPTIONS, CMD_CONTAIN_OPTIONS),
        .run = run_case_contain,
    },
    {0},
};
