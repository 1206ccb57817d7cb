/*
 * Copying or making the page's certificate.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "setup_certificate.h"

#include <arpa/inet.h>
#include <limits.h>
#include <netdb.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/random.h"
#include "base/units.h"
#include "base/x509.h"
#include "setup_address.h"
#include "setup_file.h"
#include "setup_unit.h"

#define LIFE_MS (824 * DAY_MS) /* Apple's browsers refuse more than 825 days. */
#define RENEWAL_MS (60 * DAY_MS)
#define EARLIER_MS HOUR_MS /* For a browser whose clock is behind. */
#define SELF_SIGNED "# Self-signed for "
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-"

struct pair {
    struct setup_file certificate;
    struct setup_file key;
};

static struct status read_pair(struct setup *setup, const char *certificate, const char *key,
                               struct pair *out)
{
    const struct status status = setup_file_read(setup, certificate, &out->certificate);
    return failed(status) ? status : setup_file_read(setup, key, &out->key);
}

static struct status check_pair(const struct pair *pair)
{
    if (failed(x509_check_key(slice_of(pair->certificate.text), slice_of(pair->key.text)))) {
        return fail(
            STATUS_INVALID,
            "%.60s and %.60s are not a certificate and its key\nBoth must exist, as PEM; the "
            "key without a password.",
            pair->certificate.path, pair->key.path);
    }
    return OK;
}

static struct status read_given(struct setup *setup, struct pair *out)
{
    const struct status status = read_pair(setup, cli_text(setup->cli, "--page-certificate"),
                                           cli_text(setup->cli, "--page-key"), out);
    return failed(status) ? status : check_pair(out);
}

struct status setup_certificate_check(struct setup *setup)
{
    struct pair given;
    return cli_has(setup->cli, "--page-certificate") ? read_given(setup, &given) : OK;
}

/* ---- A self-signed one ---- */

static bool is_self_signed(const struct setup_file *certificate)
{
    return certificate->origin == SETUP_OURS &&
           strncmp(certificate->text, SELF_SIGNED, strlen(SELF_SIGNED)) == 0;
}

static bool is_host_name(const char *name)
{
    return name != NULL && name[0] != '\0' && name[strspn(name, NAME_CHARACTERS)] == '\0';
}

static const char *list_names(struct setup *setup, const char *host)
{
    const struct addrinfo hints = {.ai_flags = AI_CANONNAME, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    const char *names =
        setup_text(setup, "%s:%s", setup_address_is_own(setup->host) ? "IP" : "DNS", setup->host);
    struct slice shared;
    for (struct slice rest = setup->page_names; setup_next_item(&rest, &shared);) {
        const char *name = setup_text(setup, "%.*s", SLICE_ARG(shared));
        names =
            setup_text(setup, "%s,%s:%s", names,
                       inet_pton(AF_INET, name, &(struct in_addr){0}) == 1 ? "IP" : "DNS", name);
    }
    if (!is_host_name(host)) {
        return names;
    }
    names = setup_text(setup, "%s,DNS:%s", names, host);
    if (getaddrinfo(host, NULL, &hints, &found) == 0) {
        if (is_host_name(found->ai_canonname) && strcmp(found->ai_canonname, host) != 0) {
            names = setup_text(setup, "%s,DNS:%s", names, found->ai_canonname);
        }
        freeaddrinfo(found);
    }
    return names;
}

/* The issuer's key signs nothing else and is not kept, so a browser may trust the issuer. */
static struct status issue(struct setup *setup, struct slice issuer_key, struct slice key,
                           struct buffer *issuer, struct buffer *out)
{
    char host[HOST_NAME_MAX + 1] = "";
    uint8_t serial[16];
    struct buffer request = {0};
    (void)gethostname(host, sizeof host - 1);
    random_bytes(serial, sizeof serial);
    serial[0] = (uint8_t)(serial[0] >> 1U | 1U);
    struct x509_subject subject = {
        .common_name = slice_of(setup_text(setup, "muster setup on %.40s", host)),
        .serial = {.data = serial, .size = sizeof serial},
        .not_before_ms = clock_now_ms() - EARLIER_MS,
        .not_after_ms = clock_now_ms() + LIFE_MS,
    };
    struct status status = x509_make_ca(issuer_key, &subject, issuer);
    serial[1] ^= 1U; /* Another serial number than its issuer's. */
    subject.common_name = slice_of(host);
    subject.alternative_name = slice_of(list_names(setup, host));
    if (!failed(status)) {
        status = x509_make_request(key, subject.common_name, &request);
    }
    if (!failed(status)) {
        status =
            x509_issue(buffer_slice(issuer), issuer_key, buffer_slice(&request), &subject, out);
    }
    buffer_release(&request);
    return status;
}

/* A certificate is made anew when this line changes. */
static const char *compose_first_line(struct setup *setup)
{
    return setup_text(setup, SELF_SIGNED "%s%s%.*s\n", setup->host,
                      setup->page_names.size > 0 ? "," : "", SLICE_ARG(setup->page_names));
}

static struct status make_pair(struct setup *setup, struct pair *out)
{
    struct secret issuer_key = {0};
    struct secret key = {0};
    struct buffer issuer = {0};
    struct buffer certificate = {0};
    struct status status = x509_make_key(&issuer_key);
    if (!failed(status)) {
        status = x509_make_key(&key);
    }
    if (!failed(status)) {
        status = issue(setup, secret_slice(&issuer_key), secret_slice(&key), &issuer, &certificate);
    }
    if (!failed(status)) {
        out->certificate.text =
            setup_text(setup, "%s%.*s%.*s", compose_first_line(setup),
                       SLICE_ARG(buffer_slice(&certificate)), SLICE_ARG(buffer_slice(&issuer)));
        out->key.text = setup_text(setup, "%.*s", SLICE_ARG(secret_slice(&key)));
    }
    secret_release(&issuer_key);
    secret_release(&key);
    buffer_release(&issuer);
    buffer_release(&certificate);
    return status;
}

static bool needs_new_pair(struct setup *setup, const struct pair *present)
{
    const char *text = present->certificate.text;
    const char *first_line = compose_first_line(setup);
    uint64_t not_after_ms = 0;
    if (!is_self_signed(&present->certificate)) {
        return present->certificate.origin == SETUP_MISSING;
    }
    return failed(check_pair(present)) || strncmp(text, first_line, strlen(first_line)) != 0 ||
           failed(x509_not_after_ms(slice_of(text), &not_after_ms)) ||
           not_after_ms < clock_now_ms() + RENEWAL_MS;
}

/* ---- The files ---- */

static struct status write_pair(struct setup *setup, const char *unit, const struct pair *pair)
{
    struct status status = setup_unit_control(setup, "stop", unit);
    if (!failed(status)) {
        status = setup_file_write(setup, SETUP_KEY_PATH, "muster-web", pair->key.text);
    }
    return failed(status) ? status
                          : setup_file_write(setup, SETUP_CERTIFICATE_PATH, "muster-web",
                                             pair->certificate.text);
}

struct status setup_certificate_provide(struct setup *setup, const char *unit, bool *is_changed)
{
    const bool is_given = cli_has(setup->cli, "--page-certificate");
    struct pair present;
    struct pair wanted;
    struct status status = read_pair(setup, SETUP_CERTIFICATE_PATH, SETUP_KEY_PATH, &present);
    if (!failed(status) && is_given) {
        status = read_given(setup, &wanted);
    }
    if (failed(status)) {
        return status;
    }
    const bool is_foreign =
        present.certificate.origin == SETUP_FOREIGN || present.key.origin == SETUP_FOREIGN;
    const bool differs = is_given
                             ? strcmp(wanted.certificate.text, present.certificate.text) != 0 ||
                                   strcmp(wanted.key.text, present.key.text) != 0
                             : !is_foreign && needs_new_pair(setup, &present);
    if (differs && is_foreign) {
        setup_file_leave(setup, &present.certificate, "(the certificate of --page-certificate)",
                         (struct slice){0}, true);
    }
    if (!differs || is_foreign) {
        return check_pair(&present);
    }
    *is_changed = true;
    if (!setup_will(setup, "%s " SETUP_CERTIFICATE_PATH " and web.key",
                    is_given ? "copy the page's certificate to"
                             : "make a self-signed certificate:")) {
        return OK;
    }
    status = is_given ? OK : make_pair(setup, &wanted);
    return failed(status) ? status : write_pair(setup, unit, &wanted);
}

const char *setup_certificate_name(struct setup *setup)
{
    struct setup_file file;
    char name[X509_COMMON_NAME_SIZE_MAX + 1];
    if (failed(setup_file_read(setup, SETUP_CERTIFICATE_PATH, &file)) || is_self_signed(&file) ||
        failed(x509_common_name(slice_of(file.text), name, sizeof name)) || !is_host_name(name)) {
        return NULL;
    }
    return setup_text(setup, "%s", name);
}

void setup_certificate_explain(struct setup *setup)
{
    struct setup_file file;
    uint8_t hash[X509_HASH_SIZE];
    if (failed(setup_file_read(setup, SETUP_CERTIFICATE_PATH, &file)) || !is_self_signed(&file) ||
        failed(x509_fingerprint(slice_of(file.text), hash))) {
        return;
    }
    (void)printf(
        "Browsers warn about its self-signed certificate, whose SHA-256 fingerprint is\n  ");
    for (size_t i = 0; i < sizeof hash; i++) {
        (void)printf("%02x", hash[i]);
    }
    (void)printf("\n");
}
