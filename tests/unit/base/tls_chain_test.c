/*
 * A stranger's chain of certificates: one that is costly to decode is refused before OpenSSL reads it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "tls_chain.h"

#include <openssl/core_names.h>
#include <openssl/err.h>

#include "pki.h"
#include "scratch.h"
#include "tls_context.h"

static X509 *certificate_of(EVP_PKEY *key)
{
    X509 *certificate = X509_new();
    CHECK(certificate != NULL && X509_set_pubkey(certificate, key) == 1);
    CHECK(X509_gmtime_adj(X509_getm_notBefore(certificate), 0) != NULL);
    CHECK(X509_gmtime_adj(X509_getm_notAfter(certificate), 3600) != NULL);
    CHECK(X509_sign(certificate, key, EVP_sha256()) > 0);
    return certificate;
}

/* With an ordinary certificate of its own, followed by `count` for that key. */
static SSL_CTX *make_stranger(EVP_PKEY *key, unsigned count)
{
    SSL_CTX *stranger = SSL_CTX_new(TLS_client_method());
    EVP_PKEY *own_key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    X509 *own = certificate_of(own_key);
    SSL_CTX_set_security_level(stranger, 0);
    CHECK(SSL_CTX_use_cert_and_key(stranger, own, own_key, NULL, 1) == 1);
    for (unsigned i = 0; i < count; i++) {
        CHECK(SSL_CTX_add0_chain_cert(stranger, certificate_of(key)) == 1);
    }
    X509_free(own);
    EVP_PKEY_free(own_key);
    return stranger;
}

/* OpenSSL's reason for refusing the stranger. */
static int shake_hands(SSL_CTX *node, SSL_CTX *stranger)
{
    SSL *server = SSL_new(node);
    SSL *client = SSL_new(stranger);
    BIO *ends[2];
    CHECK(BIO_new_bio_pair(&ends[0], 1U << 16U, &ends[1], 1U << 16U) == 1);
    SSL_set_bio(server, ends[0], ends[0]);
    SSL_set_bio(client, ends[1], ends[1]);
    CHECK(SSL_connect(client) < 0 && SSL_accept(server) < 0);
    CHECK(SSL_connect(client) == 1 && SSL_accept(server) < 0);
    int reason = ERR_GET_REASON(ERR_peek_last_error());
    ERR_clear_error();
    SSL_free(server);
    SSL_free(client);
    return reason;
}

static void test_chains(void **state)
{
    enum { READ = SSL_R_CERTIFICATE_VERIFY_FAILED, UNREAD = SSL_R_LENGTH_MISMATCH };
    static const struct {
        const char *name;
        const char *curve;
        const char *encoding;
        unsigned count;
        int reason;
    } rows[] = {
        {"as long as it may be", "P-256", "named_curve", TLS_CHAIN_COUNT_MAX - 1, READ},
        {"another usual key", "P-384", "named_curve", 1, READ},
        {"one too many", "P-256", "named_curve", TLS_CHAIN_COUNT_MAX, UNREAD},
        {"too large", "P-256", "named_curve", 50, SSL_R_EXCESSIVE_MESSAGE_SIZE},
        {"a costly curve", "P-224", "named_curve", 1, UNREAD},
        {"a curve of its own", "P-256", "explicit", 1, UNREAD},
    };
    struct pki_identity ca = {0};
    struct pki_identity node = {0};
    struct tls_context *tls = NULL;
    (void)state;
    pki_make(&ca, "CA");
    pki_issue_valid(&ca, "node", &node);
    const struct tls_options options = {.verify = TLS_VERIFY_REQUESTED,
                                        .ca_pem = buffer_slice(&ca.certificate),
                                        .certificate_pem = buffer_slice(&node.certificate),
                                        .key_pem = secret_slice(&node.key)};
    CHECK_OK(tls_context_create(&options, &tls));
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check_row(rows[i].name);
        EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", rows[i].curve);
        CHECK(EVP_PKEY_set_utf8_string_param(key, OSSL_PKEY_PARAM_EC_ENCODING, rows[i].encoding) ==
              1);
        SSL_CTX *stranger = make_stranger(key, rows[i].count);
        CHECK_U64((uint64_t)shake_hands(tls->ssl, stranger), (uint64_t)rows[i].reason);
        SSL_CTX_free(stranger);
        EVP_PKEY_free(key);
    }
    tls_context_destroy(tls);
    pki_release(&node);
    pki_release(&ca);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_chains)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
