/*
 * Running musterd on a backup.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "snapshot_proof.h"

#include "base/program.h"

#define ANSWER_SIZE_MAX ((size_t)2 * RPC_RESUMED_SETTINGS_MAX * RPC_RESUMED_VALUE_SIZE_MAX)

/* The exit code of musterd is the code of its status, and its output the message. */
static struct status read_verdict(int exit_code, struct slice said)
{
    if (exit_code == 0) {
        return OK;
    }
    if (exit_code < 0 || exit_code >= STATUS_CODE_COUNT || said.size == 0) {
        return fail(STATUS_IO, "musterd ended without a result; the backup is not verified");
    }
    if (exit_code == STATUS_REFUSED) {
        return fail(STATUS_REFUSED, "%.*s\n`muster backup status` shows which keys open it.",
                    SLICE_ARG(said));
    }
    return fail((enum status_code)exit_code, "%.*s", SLICE_ARG(said));
}

static struct slice next_input(void *reading)
{
    return backup_reading_next(reading);
}

/* `words` are musterd's option and its argument, if any. With `reading`, the pieces follow the front. */
static struct status ask(const char *const words[2], const struct backup_file *file,
                         struct slice key, struct backup_reading *reading, struct buffer *said)
{
    char musterd[PATH_MAX];
    char input[RECOVERY_KEY_TEXT_SIZE_MAX + SNAPSHOT_FRONT_SIZE] = "";
    const char *const argv[] = {musterd, words[0], words[1], NULL};
    const struct program program = {
        .argv = argv,
        .input = {input, words[1] != NULL ? RECOVERY_KEY_TEXT_SIZE_MAX : sizeof input},
        .next_input = reading != NULL ? next_input : NULL,
        .context = reading,
    };
    int exit_code = 0;
    if (key.size == 0 || key.size > RECOVERY_KEY_TEXT_SIZE_MAX) {
        return fail(STATUS_REFUSED, "not a recovery key: it is %s",
                    key.size > 0 ? "too long" : "empty");
    }
    memcpy(input, key.data, key.size);
    memcpy(input + RECOVERY_KEY_TEXT_SIZE_MAX, file->front.data, file->front.size);
    struct status status = program_find("musterd", musterd);
    if (!failed(status)) {
        status = program_ask(&program, ANSWER_SIZE_MAX, said, &exit_code);
    }
    secret_wipe(input, RECOVERY_KEY_TEXT_SIZE_MAX);
    return failed(status) ? status : read_verdict(exit_code, buffer_slice(said));
}

struct status snapshot_proof_key(const struct backup_file *file, struct slice key)
{
    struct buffer said = {0};
    const struct status status =
        ask((const char *[]){SNAPSHOT_TRY_KEY_OPTION, NULL}, file, key, NULL, &said);
    buffer_release(&said);
    return status;
}

struct status snapshot_proof_state(struct backup_file *file, struct slice key, struct arena *arena,
                                   struct rpc_resumed *out)
{
    struct backup_reading reading = {.file = file, .what = "Verifying"};
    struct buffer said = {0};
    const struct status verdict =
        file->header.pieces > 0
            ? ask((const char *[]){SNAPSHOT_VERIFY_PIECES_OPTION, NULL}, file, key, &reading, &said)
            : ask((const char *[]){SNAPSHOT_VERIFY_OPTION, file->path}, file, key, NULL, &said);
    /* If a piece could not be read, musterd knows only that the input has ended. */
    struct status status = backup_reading_end(&reading);
    if (!failed(status)) {
        status = verdict;
    }
    if (!failed(status)) {
        status = codec_decode(&rpc_resumed_codec, CODEC_NAMES,
                              arena_copy(arena, buffer_slice(&said)), arena, out);
    }
    buffer_release(&said);
    return status;
}
