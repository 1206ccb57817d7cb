/*
 * Problems of the web page: its certificates, and the directory that users sign in with. And what its
 * gateway is told of all problems.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/clock.h"
#include "base/text.h"
#include "problem_list.h"
#include "problems.h"
#include "store/web_access.h"

void problems_web(struct daemon *daemon, struct problem_list *list)
{
    struct codec_list certificates = {0};
    if (daemon->store == NULL ||
        failed(store_web_certificates(daemon->store, list->arena, clock_now_ms(), &certificates))) {
        return;
    }
    const struct web_certificate *all = certificates.items;
    for (size_t i = 0; i < certificates.count; i++) {
        const bool is_page = slice_is(slice_of(all[i].kind), "page");
        problem_certificate(
            list, is_page ? CODE_PROBLEM_PAGE_CERTIFICATE : CODE_PROBLEM_RELAY_CERTIFICATE,
            is_page ? "the web page on" : "the relay on", all[i].node, all[i].not_after_ms);
    }
    if (failed(daemon->directory_failure)) {
        topic(list, "directory");
        add(list, CODE_PROBLEM_DIRECTORY_FAILS,
            VALUES(.cause = coded_of_status(list->arena, &daemon->directory_failure)));
    }
}

/* The gateway needs only what tells it that a page's list of backups is out of date. */
static struct rpc_host withhold_host(const struct rpc_host *host, struct arena *arena)
{
    const struct rpc_kept_backup *kept = host->kept.backups.items;
    const size_t count = host->kept.backups.count;
    struct rpc_kept_backup *rows = count > 0 ? arena_alloc(arena, count, sizeof *rows) : NULL;
    for (size_t i = 0; i < count; i++) {
        rows[i] = (struct rpc_kept_backup){.read_back_at_ms = kept[i].read_back_at_ms,
                                           .state = kept[i].state};
    }
    return (struct rpc_host){.kept.backups = {.items = rows, .count = count}};
}

void problems_withhold_words(struct rpc_cluster_status *view, struct arena *arena)
{
    struct rpc_member *members = view->members.items;
    for (size_t i = 0; i < view->members.count; i++) {
        members[i].host = withhold_host(&members[i].host, arena);
    }
    view->events = (union list_of_rpc_problem){0};
    view->backup.copied_to = (struct slice){0};
    struct rpc_problem *all = view->problems.items;
    for (size_t i = 0; i < view->problems.count; i++) {
        const struct slice name = all[i].topic;
        const char *colon = name.size == 0 ? NULL : memchr(name.data, ':', name.size);
        all[i] = (struct rpc_problem){
            .about = all[i].about,
            .severe = all[i].severe,
            .topic = {name.data,
                      colon == NULL ? name.size : (size_t)(colon - (const char *)name.data)},
        };
    }
}
