/*
 * A library that outages.py preloads: it shifts the wall clock, so that days pass in seconds.
 *
 * The file that $SHIFTED_CLOCK names holds the shift in seconds, as an int64_t. It is mapped, so all
 * processes see a change at once. The monotonic clock, and with it every time-out, stays true
 * unless a second int64_t follows.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t *shift_s;

__attribute__((constructor)) static void map_shift(void)
{
    const char *path = getenv("SHIFTED_CLOCK");
    int file = path == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC);
    void *mapped = mmap(NULL, 2 * sizeof *shift_s, PROT_READ, MAP_SHARED, file, 0);
    if (mapped == MAP_FAILED) {
        abort();
    }
    close(file);
    shift_s = mapped;
}

static int shifted_clock_gettime(clockid_t clock, struct timespec *out)
{
    int result = (int)syscall(SYS_clock_gettime, clock, out);
    if (result == 0 && clock == CLOCK_REALTIME && shift_s != NULL) {
        out->tv_sec += shift_s[0];
    } else if (result == 0 && clock == CLOCK_MONOTONIC && shift_s != NULL) {
        out->tv_sec += shift_s[1];
    }
    return result;
}

static time_t shifted_time(time_t *out)
{
    struct timespec now = {0};
    (void)shifted_clock_gettime(CLOCK_REALTIME, &now);
    if (out != NULL) {
        *out = now.tv_sec;
    }
    return now.tv_sec;
}

__typeof__(clock_gettime) clock_gettime __attribute__((alias("shifted_clock_gettime")));
__typeof__(time) time __attribute__((alias("shifted_time")));
