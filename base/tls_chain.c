/*
 * Finding the kinds of keys in a Certificate message (RFC 8446, 4.4.2; RFC 5280, 4.1).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "tls_chain.h"

#include <stdint.h>
#include <string.h>

#include "base/array.h"

#define HANDSHAKE_HEADER_SIZE 4
#define DER_VERSION 0xA0    /* The tag of the optional first field of a certificate. */
#define FIELDS_BEFORE_KEY 5 /* Serial number, signature, issuer, validity, subject. */

#define BYTES(text)                                                                                \
    {                                                                                              \
        .data = (text), .size = sizeof(text) - 1                                                   \
    }

/* Contents of an AlgorithmIdentifier. muster uses only the first. The others are cheap to decode, and a
 * person who shows one by mistake should learn that its CA is the wrong one. */
static const struct slice usual_keys[] = {
    BYTES(
        "\x06\x07\x2a\x86\x48\xce\x3d\x02\x01\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07"), /* P-256 */
    BYTES("\x06\x07\x2a\x86\x48\xce\x3d\x02\x01\x06\x05\x2b\x81\x04\x00\x22"),           /* P-384 */
    BYTES("\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x01\x01\x05\x00"),                       /* RSA */
    BYTES("\x06\x03\x2b\x65\x70"), /* Ed25519 */
};

/* Take bytes off the front. If there are too few, the result and the rest are empty. */
static struct slice take(struct slice *rest, size_t size)
{
    if (size > rest->size || rest->size == 0) {
        *rest = (struct slice){0};
        return *rest;
    }
    const struct slice taken = {.data = rest->data, .size = size};
    *rest = (struct slice){.data = (const char *)rest->data + size, .size = rest->size - size};
    return taken;
}

static size_t take_number(struct slice *rest, size_t size)
{
    const struct slice bytes = take(rest, size);
    size_t number = 0;
    for (size_t i = 0; i < bytes.size; i++) {
        number = number << 8U | ((const uint8_t *)bytes.data)[i];
    }
    return number;
}

static struct slice take_vector(struct slice *rest, size_t length_size)
{
    size_t size = take_number(rest, length_size);
    return take(rest, size);
}

/* The contents of a DER value. OpenSSL also reads long tags and open lengths; they end the reading here,
 * so that both never see different keys. */
static struct slice take_value(struct slice *rest)
{
    size_t tag = take_number(rest, 1);
    size_t length = take_number(rest, 1);
    if ((tag & 0x1FU) == 0x1FU || length == 0x80 || length > 0x82) {
        return take(rest, SIZE_MAX);
    }
    return length < 0x80 ? take(rest, length) : take_vector(rest, length - 0x80);
}

static bool has_usual_key(struct slice der)
{
    struct slice certificate = take_value(&der);
    struct slice fields = take_value(&certificate);
    if (fields.size > 0 && *(const uint8_t *)fields.data == DER_VERSION) {
        (void)take_value(&fields);
    }
    for (int i = 0; i < FIELDS_BEFORE_KEY; i++) {
        (void)take_value(&fields);
    }
    struct slice key = take_value(&fields);
    const struct slice algorithm = take_value(&key);
    for (size_t i = 0; i < COUNT(usual_keys); i++) {
        if (slice_equal(algorithm, usual_keys[i])) {
            return true;
        }
    }
    return false;
}

bool tls_chain_is_usual(struct slice body)
{
    (void)take_vector(&body, 1); /* The context of the request. */
    struct slice list = take_vector(&body, 3);
    for (unsigned count = 0; list.size > 0; count++) {
        if (count == TLS_CHAIN_COUNT_MAX || !has_usual_key(take_vector(&list, 3))) {
            return false;
        }
        (void)take_vector(&list, 2); /* Extensions. */
    }
    return true;
}

/* This is OpenSSL's only call between receiving a message and decoding it, and it has no result. So a chain
 * is refused by wiping it, which OpenSSL answers with a decode_error; tls_chain_test holds it to that. */
/* NOLINTNEXTLINE(readability-function-size): OpenSSL's parameters. */
static void on_message(int sent, int version, int type, const void *bytes, size_t size, SSL *ssl,
                       void *argument)
{
    (void)version;
    (void)ssl;
    (void)argument;
    if (sent || type != SSL3_RT_HANDSHAKE || size <= HANDSHAKE_HEADER_SIZE ||
        *(const uint8_t *)bytes != SSL3_MT_CERTIFICATE) {
        return;
    }
    struct slice body = {.data = bytes, .size = size};
    (void)take(&body, HANDSHAKE_HEADER_SIZE);
    if (!tls_chain_is_usual(body)) {
        memset((void *)(uintptr_t)body.data, 0, body.size);
    }
}

void tls_chain_screen(SSL_CTX *ssl)
{
#ifdef SSL_OP_NO_RX_CERTIFICATE_COMPRESSION /* From OpenSSL 3.2 on; it would hide the chain. */
    (void)SSL_CTX_set_options(ssl, SSL_OP_NO_RX_CERTIFICATE_COMPRESSION);
#endif
    SSL_CTX_set_max_cert_list(ssl, TLS_CHAIN_SIZE_MAX);
    SSL_CTX_set_msg_callback(ssl, on_message);
}
