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

void problems_withhold_words(struct rpc_cluster_status *view)
{
    struct rpc_member *members = view->members.items;
    for (size_t i = 0; i < view->members.count; i++) {
        members[i].host = (struct rpc_host){0};
    }
    view->events = (struct codec_list){0};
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
