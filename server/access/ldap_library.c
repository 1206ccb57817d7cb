/*
 * Loading libldap.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "ldap_library.h"

#include <dlfcn.h>
#include <pthread.h>
#include <stddef.h>
#include <string.h>

#include "base/array.h"
#include "catalogue/directory.h"

static pthread_once_t once = PTHREAD_ONCE_INIT;
static struct ldap_library library;
static bool is_loaded;

static const struct {
    const char *name;
    size_t offset;
} functions[] = {
#define ROW(name) {"ldap_" #name, offsetof(struct ldap_library, name)},
    LDAP_FUNCTIONS(ROW)
#undef ROW
};

static void load(void)
{
    void *handle = dlopen("libldap.so.2", RTLD_NOW);
    handle = handle != NULL ? handle : dlopen("libldap-2.5.so.0", RTLD_NOW);
    bool good = handle != NULL;
    for (size_t i = 0; good && i < COUNT(functions); i++) {
        void *function = dlsym(handle, functions[i].name);
        memcpy((char *)&library + functions[i].offset, (const void *)&function, sizeof function);
        good = function != NULL;
    }
    /* The first call also initialises the library, which two threads must not do at once. */
    int version = 0;
    is_loaded = good && library.get_option(NULL, LDAP_OPT_PROTOCOL_VERSION, &version) == 0;
}

struct status ldap_library_load(const struct ldap_library **out)
{
    (void)pthread_once(&once, load);
    *out = &library;
    return is_loaded ? OK : fail_as(STATUS_UNREACHABLE, CODED_DIRECTORY_LIBRARY_MISSING());
}
