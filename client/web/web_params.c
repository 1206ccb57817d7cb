/*
 * Unknown fields of requests, and the options that name the caller.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "web_params.h"

#include <stdio.h>

#include "catalogue/web.h"
#include "client/json_params.h"

static struct status check_fields(const struct web_request *request, const struct codec *codec)
{
    const bool is_posted = strcmp(request->verb, "POST") == 0;
    struct arena arena = {0};
    struct rpc_options options;
    const size_t known = (size_t)(request->params.data != NULL) + (request->zone != NULL);
    if (request->argument_count > (is_posted ? 0 : known)) {
        return fail_as(STATUS_INVALID,
                       is_posted ? CODED_WEB_ARGUMENT_NOT_BODY() : CODED_WEB_ARGUMENT_NOT_PARAMS());
    }
    void *params = arena_alloc(&arena, 1, codec->size);
    const struct status status =
        json_request(codec, is_posted ? &rpc_web_options_codec : NULL,
                     is_posted ? request->body : request->params, &arena, params, &options);
    arena_wipe(&arena);
    arena_release(&arena);
    return status;
}

struct status web_params_check(const struct web_request *request, const struct codec *codec,
                               struct web_answer *answer)
{
    const struct status status = check_fields(request, codec);
    if (status.code != STATUS_INVALID || request->has_token) {
        return status;
    }
    (void)snprintf(answer->ignored, sizeof answer->ignored, "%.*s",
                   (int)strcspn(status.message, "\n"), status.message);
    return OK;
}

struct rpc_options web_params_caller(const struct web_request *request)
{
    return (struct rpc_options){
        .session = request->session,
        .client_address = request->has_token ? slice_of(request->address) : (struct slice){0},
    };
}
