/*
 * The C library's time zone.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "time_zone.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define ZONES "/usr/share/zoneinfo/"
#define NAME_SIZE_MAX 64
#define DAY_S 86400 /* More than any offset. */

/* "+09:00" or "-0330", as POSIX writes it: west of Greenwich is positive there. */
static bool fixed_offset(const char *name, char out[NAME_SIZE_MAX])
{
    unsigned hours = 0;
    unsigned minutes = 0;
    char sign = name[0];
    bool is_sound = (sign == '+' || sign == '-') &&
                    strspn(name + 1, "0123456789:") == strlen(name + 1) &&
                    (sscanf(name + 1, "%2u:%2u", &hours, &minutes) == 2 ||
                     sscanf(name + 1, "%2u%2u", &hours, &minutes) >= 1) &&
                    hours <= 18 && minutes < 60;
    if (is_sound) {
        (void)snprintf(out, NAME_SIZE_MAX, "<fixed>%c%02u:%02u", sign == '+' ? '-' : '+', hours,
                       minutes);
    }
    return is_sound;
}

struct status time_zone_set(const char *name)
{
    char zone[NAME_SIZE_MAX];
    char path[sizeof(ZONES) + NAME_SIZE_MAX];
    bool is_name = name[0] != '\0' && strlen(name) < NAME_SIZE_MAX && strstr(name, "..") == NULL &&
                   name[0] != '/' && name[0] != ':';
    (void)snprintf(path, sizeof(path), ZONES "%s", is_name ? name : "");
    if (is_name && strcmp(name, "UTC") == 0) {
        (void)snprintf(zone, sizeof(zone), "UTC0"); /* Known even without tzdata. */
    } else if (is_name && access(path, R_OK) == 0) {
        (void)snprintf(zone, sizeof(zone), "%s", name);
    } else if (!is_name || !fixed_offset(name, zone)) {
        return fail(STATUS_INVALID,
                    "this system knows no time zone '%s'; give a name such as Asia/Tokyo, or an "
                    "offset such as +09:00",
                    name);
    }
    if (setenv("TZ", zone, 1) != 0) {
        return fail(STATUS_NO_MEMORY, "set the time zone");
    }
    tzset();
    return OK;
}

/* The moment at which the wall shows `local_s`, by winter or by summer time. False if it never
 * does. */
static bool find_moment(int64_t local_s, int is_summer, time_t *out)
{
    struct tm shown;
    struct tm check;
    time_t local = (time_t)local_s;
    if (gmtime_r(&local, &shown) == NULL) {
        return false;
    }
    struct tm wanted = shown;
    wanted.tm_isdst = is_summer;
    *out = mktime(&wanted);
    return localtime_r(out, &check) != NULL && check.tm_hour == shown.tm_hour &&
           check.tm_min == shown.tm_min && check.tm_mday == shown.tm_mday;
}

static uint64_t distance(int64_t moment_s, uint64_t last_ms)
{
    int64_t apart = moment_s - (int64_t)(last_ms / 1000);
    return (uint64_t)(apart < 0 ? -apart : apart);
}

/* False near a change of the offset. This spares most calls of mktime(), which searches for long if it is asked for
 * summer time in winter. */
static bool find_steady_offset(int64_t local_s, int64_t *out_s)
{
    const time_t before = (time_t)(local_s - DAY_S);
    const time_t after = (time_t)(local_s + DAY_S);
    struct tm one;
    struct tm other;
    if (localtime_r(&before, &one) == NULL || localtime_r(&after, &other) == NULL) {
        return false;
    }
    *out_s = one.tm_gmtoff;
    return one.tm_gmtoff == other.tm_gmtoff;
}

int64_t time_zone_offset(int64_t local_ms, const uint64_t *last_ms, int64_t usual_s)
{
    int64_t local_s = local_ms / 1000;
    int64_t steady_s = 0;
    if (find_steady_offset(local_s, &steady_s)) {
        return steady_s;
    }
    time_t winter = 0;
    time_t summer = 0;
    bool has_winter = find_moment(local_s, 0, &winter);
    bool has_summer = find_moment(local_s, 1, &summer);
    if (has_winter && has_summer && winter != summer) {
        bool prefers_summer = last_ms != NULL
                                  ? distance(summer, *last_ms) <= distance(winter, *last_ms)
                                  : local_s - summer == usual_s;
        return local_s - (prefers_summer ? summer : winter);
    }
    /* An hour that spring leaves out is shown by no clock: as if it had not been left out. */
    return local_s - (has_summer && !has_winter ? summer : winter);
}

const char *time_zone_name(void)
{
    tzset();
    return tzname[0];
}
