/*
 * A look at the other side's certificates before OpenSSL reads them.
 *
 * OpenSSL decodes the key of every certificate that it is sent before it verifies any. Some keys take
 * milliseconds (a compressed point of P-224), and a key that brings its own curve may take much longer.
 * A stranger could hold the loop with a few such handshakes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef TLS_CHAIN_H
#define TLS_CHAIN_H

#include <openssl/ssl.h>

#include "base/slice.h"

#define TLS_CHAIN_COUNT_MAX 4   /* Ours have two: a node's or an operator's, and the CA's. */
#define TLS_CHAIN_SIZE_MAX 8192 /* Bytes. */

/* Does the body of a Certificate message have few enough certificates, with keys of usual kinds? */
bool tls_chain_is_usual(struct slice body);

/* Let handshakes fail whose chain is too large or not usual. For TLS 1.3 only. */
void tls_chain_screen(SSL_CTX *ssl);

#endif
