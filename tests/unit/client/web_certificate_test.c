/*
 * When the gateway changes its certificate.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/units.h"
#include "web_certificate.h"

#include <stdio.h>

#include "base/clock.h"
#include "pki.h"
#include "scratch.h"

static void put(const char *path, struct slice bytes)
{
    FILE *file = fopen(path, "w");
    CHECK(file != NULL && fwrite(bytes.data, bytes.size, 1, file) == 1 && fclose(file) == 0);
}

static void test_renewal(void **state)
{
    struct pki_identity old = {0};
    struct pki_identity new = {0};
    char folder[SCRATCH_PATH_SIZE];
    char certificate[SCRATCH_PATH_SIZE + 8];
    char key[SCRATCH_PATH_SIZE + 8];
    (void)state;
    scratch_make(folder);
    (void)snprintf(certificate, sizeof certificate, "%s/crt", folder);
    (void)snprintf(key, sizeof key, "%s/key", folder);
    CHECK_OK(web_certificate_make(&old.certificate, &old.key));
    CHECK_OK(web_certificate_make(&new.certificate, &new.key));
    const struct slice served = buffer_slice(&old.certificate);

    check_row("its own");
    CHECK(!web_certificate_is_old(served, clock_now_ms() + 59 * DAY_MS));
    CHECK(web_certificate_is_old(served, clock_now_ms() + 61 * DAY_MS));

    check_row("the files are missing, the same, half written, renewed");
    CHECK(!web_certificate_was_renewed(served, certificate, key));
    put(certificate, served);
    put(key, secret_slice(&old.key));
    CHECK(!web_certificate_was_renewed(served, certificate, key));
    put(certificate, buffer_slice(&new.certificate));
    CHECK(!web_certificate_was_renewed(served, certificate, key));
    put(key, secret_slice(&new.key));
    CHECK(web_certificate_was_renewed(served, certificate, key));
    pki_release(&old);
    pki_release(&new);
    scratch_remove(folder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_renewal)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
