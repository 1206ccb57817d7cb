/*
 * Fuzzing the probe of `muster cloud check`, with a cloud that the input plays. Each run ends, its result can be
 * encoded, and it deletes nothing by an id that could leave its place in a path.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "cloud/probe.h"
#include "fuzz_input.h"

#define CALLS_MAX 30000 /* Far more than all pages of all tries. */
#define MARKED                                                                                     \
    "{\"id\":\"a/b\",\"result\":\"created\",\"external_ids\":[\"muster-check-0123abcd\"]}"

static struct probe_answer play_cloud(struct fuzz_input *input, struct slice text)
{
    static const unsigned codes[] = {200, 200, 200, 200, 204, 404, 503, 0};
    static const char *const bodies[] = {"[]", MARKED, "[" MARKED "]",
                                         "{\"results\":[" MARKED "]}"};
    unsigned choice = fuzz_u8(input);
    return (struct probe_answer){.code = codes[choice % 8U],
                                 .body = choice / 8U % 5U == 4 ? text
                                                               : slice_of(bodies[choice / 8U % 5U]),
                                 .reason = "no answer"};
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct probe probe;
    struct fuzz_input input = {.at = data, .left = size};
    const struct probe_facts facts = {
        .mode = (enum probe_mode)(fuzz_u8(&input) % 3U),
        .now_ms = UINT64_C(1800000000000),
        .cluster_id = slice_of("0123abcd"),
        .scopes = slice_of("private-intel casebook inspect enrich response integration"),
        .relay_id = slice_of("relay"),
        .portal = "https://portal.example"};
    const struct slice text = {data + size / 2, size - size / 2};
    struct probe_request request;
    struct arena arena = {0};
    struct rpc_probe view = {0};
    struct buffer encoded = {0};
    probe_init(&probe, &facts);
    for (size_t calls = 0; probe_next(&probe, &request); calls++) {
        const struct probe_answer answer = play_cloud(&input, text);
        fuzz_must(calls < CALLS_MAX, "the run ends");
        fuzz_must(strstr(request.path, "..") == NULL && strstr(request.path, "/?") == NULL,
                  "an id is plain, and not empty");
        buffer_release(&request.body);
        (void)probe_on_answer(&probe, &answer);
    }
    probe_view(&probe, &arena, &view);
    fuzz_ok(codec_encode(&rpc_probe_codec, CODEC_NAMES, &view, &encoded));
    buffer_release(&encoded);
    arena_release(&arena);
    return 0;
}
