/*
 * Fuzzing files as people give them: layers of compression and archives, and the exports in them. No content makes
 * staging fail, the text consists of whole lines, and what is reported can be printed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "fuzz_input.h"
#include "line_reader.h"
#include "log_ends.h"
#include "log_stage.h"
#include "log_survey.h"

static void on_skip(void *context, const char *path, enum log_skip skip, const char *why)
{
    (void)context;
    (void)skip;
    if (!text_is_clean(slice_of(path)) || why[0] == '\0' || !text_is_clean(slice_of(why))) {
        abort();
    }
}

static struct status on_part(void *context, const struct log_part *part)
{
    (void)context;
    (void)log_ends_read_head(part->sample);
    return OK;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct log_stage_options options = {.kind = LOG_KIND_MAIL, .on_skip = on_skip};
    struct log_stage *stage = NULL;
    char last = '\n';
    size_t got = 0;
    const int file = memfd_create("log", MFD_CLOEXEC);
    if (file < 0 || write(file, data, size) != (ssize_t)size) {
        abort();
    }
    (void)log_survey_kind(file, NULL, NULL);
    if (failed(log_survey_parts(file, NULL, on_part)) ||
        failed(log_stage_create(file, &options, &stage)) ||
        failed(log_stage_read(stage, log_stage_size(stage) - 1, &last, 1, &got)) || last != '\n') {
        abort();
    }
    log_stage_destroy(stage);
    close(file);
    return 0;
}
