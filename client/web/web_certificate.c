/*
 * The gateway's certificate.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "web_certificate.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/random.h"
#include "base/units.h"
#include "base/x509.h"

#define LIFE_MS (90 * DAY_MS)
#define EARLIER_MS HOUR_MS /* For a browser whose clock is behind. */

static struct status read_file(const char *path, struct buffer *out)
{
    const struct status status = file_read(path, X509_PEM_SIZE_MAX, out);
    if (status.code == STATUS_INVALID || (!failed(status) && out->size == 0)) {
        return fail(STATUS_INVALID, "%s is not a PEM file", path);
    }
    return status;
}

struct status web_certificate_read(const char *certificate_path, const char *key_path,
                                   struct buffer *certificate, struct secret *key)
{
    struct buffer bytes = {0};
    buffer_reserve(&bytes, X509_PEM_SIZE_MAX + 8192);
    struct status status = read_file(certificate_path, certificate);
    if (!failed(status)) {
        status = read_file(key_path, &bytes);
    }
    if (!failed(status)) {
        status = secret_copy(key, buffer_slice(&bytes));
    }
    secret_wipe_buffer(&bytes);
    return status;
}

static struct status issue(struct slice ca_key, struct slice key, struct buffer *out)
{
    uint8_t serial[16];
    uint64_t now_ms = clock_now_ms();
    struct buffer ca = {0};
    struct buffer request = {0};
    random_bytes(serial, sizeof serial);
    serial[0] = (uint8_t)(serial[0] >> 1U | 1U);
    const struct x509_subject maker = {
        .common_name = slice_of("muster-web on this machine"),
        .serial = {.data = serial, .size = sizeof serial},
        .not_before_ms = now_ms - EARLIER_MS,
        .not_after_ms = now_ms + LIFE_MS,
    };
    struct x509_subject subject = maker;
    subject.common_name = slice_of("localhost");
    subject.alternative_name = slice_of("DNS:localhost,IP:127.0.0.1,IP:::1");
    struct status status = x509_make_ca(ca_key, &maker, &ca);
    if (!failed(status)) {
        status = x509_make_request(key, subject.common_name, &request);
    }
    if (!failed(status)) {
        serial[1] ^= 1U; /* Another serial number than its issuer's. */
        status = x509_issue(buffer_slice(&ca), ca_key, buffer_slice(&request), &subject, out);
    }
    if (!failed(status)) {
        buffer_append(out, ca.data, ca.size);
    }
    buffer_release(&ca);
    buffer_release(&request);
    return status;
}

struct status web_certificate_make(struct buffer *certificate, struct secret *key)
{
    struct secret ca_key = {0};
    struct status status = x509_make_key(&ca_key);
    if (!failed(status)) {
        status = x509_make_key(key);
    }
    if (!failed(status)) {
        status = issue(secret_slice(&ca_key), secret_slice(key), certificate);
    }
    secret_release(&ca_key); /* Nothing else is ever signed with it. */
    return status;
}

bool web_certificate_is_old(struct slice certificate, uint64_t now_ms)
{
    uint64_t not_after_ms = 0;
    return !failed(x509_not_after_ms(certificate, &not_after_ms)) &&
           now_ms + LIFE_MS / 3 > not_after_ms;
}

bool web_certificate_was_renewed(struct slice certificate, const char *certificate_path,
                                 const char *key_path)
{
    struct buffer found = {0};
    struct secret key = {0};
    struct status status = web_certificate_read(certificate_path, key_path, &found, &key);
    const bool differs = !slice_equal(buffer_slice(&found), certificate);
    if (!failed(status) && differs) {
        status = x509_check_key(buffer_slice(&found), secret_slice(&key));
    }
    if (failed(status)) {
        log_event(LOG_LEVEL_WARNING, "the certificate's files cannot be used; the old one stays",
                  log_text("file", certificate_path), log_text("error", status.message));
    }
    const bool renewed = !failed(status) && differs;
    buffer_release(&found);
    secret_release(&key);
    return renewed;
}
