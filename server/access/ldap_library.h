/*
 * OpenLDAP's libldap, loaded when a directory is first asked. It is not linked, because its file has
 * another name in Debian 12 than in Debian 13, and one package serves both.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_LDAP_LIBRARY_H
#define SERVER_LDAP_LIBRARY_H

#include <ldap.h>
#include <openldap.h>

#include "base/status.h"

#define LDAP_FUNCTIONS(ROW)                                                                        \
    ROW(bv2escaped_filter_value)                                                                   \
    ROW(count_entries)                                                                             \
    ROW(err2string)                                                                                \
    ROW(first_entry)                                                                               \
    ROW(free_urldesc)                                                                              \
    ROW(get_dn)                                                                                    \
    ROW(get_option)                                                                                \
    ROW(get_values_len)                                                                            \
    ROW(init_fd)                                                                                   \
    ROW(install_tls)                                                                               \
    ROW(memfree)                                                                                   \
    ROW(msgfree)                                                                                   \
    ROW(sasl_bind_s)                                                                               \
    ROW(search_ext_s)                                                                              \
    ROW(set_option)                                                                                \
    ROW(start_tls_s)                                                                               \
    ROW(unbind_ext_s)                                                                              \
    ROW(url_parse)                                                                                 \
    ROW(value_free_len)

struct ldap_library {
#define ROW(name) __typeof__(ldap_##name) *(name);
    LDAP_FUNCTIONS(ROW)
#undef ROW
};

/* Any thread. The library stays loaded. STATUS_UNREACHABLE if it is not installed. */
MUST_USE struct status ldap_library_load(const struct ldap_library **out);

#endif
