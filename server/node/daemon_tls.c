/*
 * This node's TLS contexts, and their renewal.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/tls.h"
#include "base/x509.h"
#include "daemon.h"

/*
 * Both contexts of the admin RPC. Times are ignored: a member is who its key is, and an operator's time
 * is looked up in the state (docs/developers/adr/0004-identity.md).
 */
static struct status make_tls(struct daemon *daemon, struct slice certificate,
                              struct tls_context **server, struct tls_context **client)
{
    const struct identity *identity = &daemon->identity;
    struct buffer chain = {0};
    /* The CA stands last in the chain, for joining nodes that know only its fingerprint. */
    buffer_append(&chain, certificate.data, certificate.size);
    buffer_append(&chain, identity->ca_certificate.data, identity->ca_certificate.size);
    struct tls_options options = {
        .verify = TLS_VERIFY_REQUESTED,
        .times_ignored = true,
        .ca_pem = buffer_slice(&identity->ca_certificate),
        .certificate_pem = buffer_slice(&chain),
        .key_pem = secret_slice(&identity->node_key),
    };
    struct status status = tls_context_create(&options, server);
    if (!failed(status)) {
        options.verify = TLS_VERIFY_REQUIRED;
        options.key_fits = daemon_key_fits; /* At the server's door rpc_caller.c asks. */
        options.context = daemon;
        status = tls_context_create(&options, client);
    }
    buffer_release(&chain);
    return status;
}

struct status daemon_open_tls(struct daemon *daemon)
{
    return make_tls(daemon, buffer_slice(&daemon->identity.certificate), &daemon->tls_server,
                    &daemon->tls_client);
}

struct status daemon_renew_tls(struct daemon *daemon, struct slice certificate)
{
    struct identity *identity = &daemon->identity;
    struct tls_context *server = NULL;
    struct tls_context *client = NULL;
    struct slice ca = buffer_slice(&identity->ca_certificate);
    struct status status = x509_check_issuer(certificate, ca);
    if (!failed(status)) {
        status = make_tls(daemon, certificate, &server, &client);
    }
    if (!failed(status)) {
        status =
            consensus_renew(daemon->consensus, ca, certificate, secret_slice(&identity->node_key));
    }
    if (failed(status)) {
        tls_context_destroy(server);
        tls_context_destroy(client);
        return status;
    }
    tls_context_destroy(daemon->tls_server); /* Connections that are open keep what they use. */
    tls_context_destroy(daemon->tls_client);
    daemon->tls_server = server;
    daemon->tls_client = client;
    return identity_renew(daemon->config.data_directory, daemon->config.root_secret_file, identity,
                          certificate);
}
