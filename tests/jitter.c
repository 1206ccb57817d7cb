/*
 * The library that tests/jitter preloads: it delays syncs, and loops that have just woken up.
 * The delays are sleeps, so they widen the window of a race without using processor time.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <dlfcn.h>
#include <errno.h>
#include <poll.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

/* The function that a program would have called without this library. */
#define REAL(name) ((__typeof__(&(name)))dlsym(RTLD_NEXT, #name))

#define STALL_EVERY_MS 7000

struct delay {
    uint32_t short_one_in;
    uint32_t short_us;
    uint32_t long_one_in;
    uint32_t long_us;
    double strength;
};

static struct delay disk = {1, 30000, 100, 400000, 0};
static struct delay loop = {20, 20000, 1000, 300000, 0};
static long stall_ms;

static uint32_t random_below(uint32_t limit)
{
    uint32_t number = 0;
    return getrandom(&number, sizeof number, 0) == sizeof number ? number % limit : 0;
}

/* Some processes stay fast: most races need one side to overtake the other. */
__attribute__((constructor)) static void choose_strengths(void)
{
    static const double shares[] = {0, 0.3, 1, 1};
    const char *text = getenv("JITTER");
    double strength = text == NULL ? 1 : strtod(text, NULL);

    text = getenv("JITTER_STALL_MS");
    stall_ms = text == NULL ? 0 : strtol(text, NULL, 10);
    disk.strength = strength * shares[random_below(sizeof shares / sizeof *shares)];
    loop.strength = strength * shares[random_below(sizeof shares / sizeof *shares)];
}

static void sleep_us(long us)
{
    if (us > 0) {
        (void)nanosleep(&(struct timespec){us / 1000000, us % 1000000 * 1000}, NULL);
    }
}

/* By the clock, so that it hits all processes at once, as a shared disk does. */
static void stall(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    sleep_us(1000 * (stall_ms - (now.tv_sec * 1000 + now.tv_nsec / 1000000) % STALL_EVERY_MS));
}

static int delayed(const struct delay *delay, int result)
{
    int error = errno;
    uint32_t drawn_us = 0;

    if (random_below(delay->long_one_in) == 0) {
        drawn_us = random_below(delay->long_us);
    } else if (random_below(delay->short_one_in) == 0) {
        drawn_us = random_below(delay->short_us);
    }
    sleep_us((long)(drawn_us * delay->strength));
    errno = error;
    return result;
}

static int woken(int ready)
{
    return ready > 0 ? delayed(&loop, ready) : ready;
}

int fsync(int fd)
{
    stall();
    return delayed(&disk, REAL(fsync)(fd));
}

int fdatasync(int fildes)
{
    stall();
    return delayed(&disk, REAL(fdatasync)(fildes));
}

int poll(struct pollfd *fds, nfds_t nfds, int timeout)
{
    return woken(REAL(poll)(fds, nfds, timeout));
}

int epoll_wait(int epfd, struct epoll_event *events, int maxevents, int timeout)
{
    return woken(REAL(epoll_wait)(epfd, events, maxevents, timeout));
}

int epoll_pwait(int epfd, struct epoll_event *events, int maxevents, int timeout,
                const sigset_t *ss)
{
    return woken(REAL(epoll_pwait)(epfd, events, maxevents, timeout, ss));
}
