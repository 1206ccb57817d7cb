/*
 * Preloaded for ThreadSanitizer. libuv closes descriptors by syscall(), which the sanitizer does not see. It would then
 * report a race when another thread gets the same number from openat().
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <dlfcn.h>
#include <stdarg.h>
#include <sys/syscall.h>

#define ARGUMENT_COUNT 6

/* Not from unistd.h, whose parameters have reserved names. */
int close(int descriptor);
long syscall(long number, ...);

long syscall(long number, ...)
{
    long values[ARGUMENT_COUNT];
    va_list list;
    va_start(list, number);
    for (int i = 0; i < ARGUMENT_COUNT; i++) {
        values[i] = va_arg(list, long);
    }
    va_end(list);
    if (number == SYS_close) {
        return close((int)values[0]);
    }
    long (*real)(long, ...);
    *(void **)&real = dlsym(RTLD_NEXT, "syscall");
    return real(number, values[0], values[1], values[2], values[3], values[4], values[5]);
}
