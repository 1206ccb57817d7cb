/*
 * The leader's chore that looks up the creators of API tokens in the directory.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "directory_tokens.h"

#include "base/array.h"
#include "base/log.h"
#include "base/text.h"
#include "directory_sessions.h"
#include "node/daemon.h"
#include "store/command.h"
#include "store/web_access.h"

#define LOOKUPS_MS 30000U
#define LOOK_MS 1000U

/* "anna" for "operator anna (directory)", as access_print_actor() writes it. Empty for any other creator. */
static struct slice creator_of(const struct api_token_view *token)
{
    static const char mark[] = " (directory)";
    struct slice name = token->created_by;
    return slice_skip(&name, "operator ") && slice_ends(name, mark)
               ? slice_part(name, 0, name.size - strlen(mark))
               : (struct slice){0};
}

static void on_looked_up(struct directory_job *job)
{
    struct directory_tokens *tokens = job->context;
    struct slice denied = slice_of("");
    for (size_t i = 0; i < job->user_count && !failed(job->status); i++) {
        denied = job->users[i].role != RPC_ROLE_ADMIN ? slice_of(job->users[i].name) : denied;
    }
    if (slice_is(denied, tokens->suspect)) {
        (void)slice_to_text(denied, tokens->former, sizeof tokens->former);
        denied = slice_of("");
    }
    (void)slice_to_text(denied, tokens->suspect, sizeof tokens->suspect);
    /* `muster status` reports a directory that fails. */
    chore_on_answer(&tokens->chore, OK);
}

static struct status look_up(struct directory_tokens *tokens, struct codec_list names,
                             uint64_t now_ms)
{
    struct chore *chore = &tokens->chore;
    struct directory_view view;
    if (names.count == 0 || failed(store_directory(chore->daemon->store, &chore->arena, &view))) {
        return OK;
    }
    const struct directory_question question = {.checks_place = tokens->suspect[0] != '\0',
                                                .names = names,
                                                .end_at_ms = now_ms + LOOKUPS_MS,
                                                .done = on_looked_up,
                                                .context = tokens};
    chore->next_at_ms = now_ms + view.place.recheck_s * 1000;
    if (!failed(directory_ask(&chore->daemon->directory->jobs, chore->daemon, &question))) {
        chore_wait(chore);
    }
    return OK;
}

static struct status begin(struct chore *chore, uint64_t now_ms)
{
    struct directory_tokens *tokens = chore->owner;
    union list_of_api_token_view list;
    const struct status status = store_api_tokens(chore->daemon->store, &chore->arena, &list);
    if (failed(status)) {
        return status;
    }
    const struct api_token_view *all = list.items;
    struct slice *names = arena_alloc(&chore->arena, list.count + 1, sizeof *names);
    size_t count = 0;
    for (size_t i = 0; i < list.count; i++) {
        const struct slice name = creator_of(&all[i]);
        if (name.size > 0 && slice_equal_caseless(name, slice_of(tokens->former))) {
            log_event(LOG_LEVEL_NOTICE,
                      "revoking an API token, because its creator is no longer an administrator",
                      log_slice("token", all[i].name), log_slice("operator", name));
            chore->next_at_ms = 0;
            return chore_propose(chore, &(struct command){.type = COMMAND_API_TOKEN_REVOKE,
                                                          .body.api_token_revoke = {all[i].name}});
        }
        if (name.size > 0 && !slices_have(names, count, name)) {
            names[count++] = name;
        }
    }
    tokens->former[0] = '\0';
    return look_up(tokens, (struct codec_list){names, count}, now_ms);
}

/* A node that leads again later must not act on what the directory said long ago. */
static void refresh(struct chore *chore, uint64_t now_ms)
{
    struct directory_tokens *tokens = chore->owner;
    (void)now_ms;
    if (!daemon_leads(chore->daemon)) {
        tokens->former[0] = '\0';
    }
}

void directory_tokens_init(struct directory_tokens *tokens, struct chore_runner *runner)
{
    static const struct chore_row row = {.name = "directory tokens",
                                         .needs_leader = true,
                                         .interval_ms = LOOK_MS,
                                         .retry_ms = LOOKUPS_MS,
                                         .refresh = refresh,
                                         .begin = begin};
    chore_init(&tokens->chore, &row, tokens, runner);
}
