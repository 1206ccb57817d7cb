/*
 * The work that a caller can cause, counted and not timed: headers of messages, keys, signatures and rows
 * that the daemon looks at. The counters stand in memory that it shares with the test, and are moved by
 * functions that the linker puts before the real ones.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/skim.h"
#include "base/stream.h"
#include "daemon_harness.h"
#include "protocol/mail_report.h"
#include "protocol/methods.h"
#include "protocol/rpc_frame.h"
#include "search/search_hits.h"
#include "store/refusal.h"
#include "store/store.h"

#define LOOP_ROWS_MAX 80 /* For one search or report; most read more than that on their worker. */

static struct work {
    atomic_ullong headers;     /* Of MessagePack values, skimmed on the way in. */
    atomic_ullong keys;        /* Signing requests and public keys that were parsed. */
    atomic_ullong checks;      /* Signatures that were verified. */
    atomic_ullong rows;        /* Of the state, read on the loop's thread. */
    atomic_ullong worker_rows; /* The same, on other threads. */
    atomic_ullong finds;       /* Searches for records, on any thread. */
    atomic_ullong shed;        /* Connections that were closed for lack of room. */
    atomic_ullong scale;       /* Not 0: an unsent byte counts for so many. */
} * work;

/* ---- What counts ---- */

/* The linker's names. NOLINTBEGIN(*-reserved-identifier,readability-identifier-naming) */

enum skim_result __real_skim_continue(struct skim *skim, struct slice bytes,
                                      const struct skim_limits *limits, size_t *size);
enum skim_result __wrap_skim_continue(struct skim *skim, struct slice bytes,
                                      const struct skim_limits *limits, size_t *size);
X509_REQ *__real_PEM_read_bio_X509_REQ(BIO *bio, X509_REQ **out, pem_password_cb *ask, void *word);
X509_REQ *__wrap_PEM_read_bio_X509_REQ(BIO *bio, X509_REQ **out, pem_password_cb *ask, void *word);
EVP_PKEY *__real_PEM_read_bio_PUBKEY(BIO *bio, EVP_PKEY **out, pem_password_cb *ask, void *word);
EVP_PKEY *__wrap_PEM_read_bio_PUBKEY(BIO *bio, EVP_PKEY **out, pem_password_cb *ask, void *word);
int __real_X509_REQ_verify(X509_REQ *request, EVP_PKEY *key);
int __wrap_X509_REQ_verify(X509_REQ *request, EVP_PKEY *key);

/* Called for each row that a scan reads. */
struct txn;
bool __real_txn_unseal(struct txn *txn, unsigned table, struct slice key, struct slice *value);
bool __wrap_txn_unseal(struct txn *txn, unsigned table, struct slice key, struct slice *value);
__typeof__(search_hits_find) __real_search_hits_find, __wrap_search_hits_find;

void __real_stream_close_because(struct stream *stream, struct status reason);
void __wrap_stream_close_because(struct stream *stream, struct status reason);

size_t __real_stream_unsent_size(const struct stream *stream);
size_t __wrap_stream_unsent_size(const struct stream *stream);

size_t __wrap_stream_unsent_size(const struct stream *stream)
{
    size_t scale = (size_t)atomic_load(&work->scale);
    return __real_stream_unsent_size(stream) * (scale == 0 ? 1 : scale);
}

void __wrap_stream_close_because(struct stream *stream, struct status reason)
{
    (void)atomic_fetch_add(&work->shed, reason.code == STATUS_BUSY ? 1 : 0);
    __real_stream_close_because(stream, reason);
}

bool __wrap_txn_unseal(struct txn *txn, unsigned table, struct slice key, struct slice *value)
{
    (void)atomic_fetch_add(gettid() == getpid() ? &work->rows : &work->worker_rows, 1);
    return __real_txn_unseal(txn, table, key, value);
}

struct status __wrap_search_hits_find(const struct hit_query *query, struct arena *arena,
                                      struct codec_list *out, struct record_position *position)
{
    /* The looks for an answer's notes add terms of their own. */
    (void)atomic_fetch_add(&work->finds, query->plan->terms.count == 0);
    return __real_search_hits_find(query, arena, out, position);
}

enum skim_result __wrap_skim_continue(struct skim *skim, struct slice bytes,
                                      const struct skim_limits *limits, size_t *size)
{
    uint64_t before = skim->steps;
    enum skim_result result = __real_skim_continue(skim, bytes, limits, size);
    (void)atomic_fetch_add(&work->headers, skim->steps - before);
    return result;
}

X509_REQ *__wrap_PEM_read_bio_X509_REQ(BIO *bio, X509_REQ **out, pem_password_cb *ask, void *word)
{
    (void)atomic_fetch_add(&work->keys, 1);
    return __real_PEM_read_bio_X509_REQ(bio, out, ask, word);
}

EVP_PKEY *__wrap_PEM_read_bio_PUBKEY(BIO *bio, EVP_PKEY **out, pem_password_cb *ask, void *word)
{
    (void)atomic_fetch_add(&work->keys, 1);
    return __real_PEM_read_bio_PUBKEY(bio, out, ask, word);
}

int __wrap_X509_REQ_verify(X509_REQ *request, EVP_PKEY *key)
{
    (void)atomic_fetch_add(&work->checks, 1);
    return __real_X509_REQ_verify(request, key);
}

/* NOLINTEND(*-reserved-identifier,readability-identifier-naming) */

/* ---- A stranger ---- */

static struct daemon_harness node;

struct stranger {
    int fd;
    SSL_CTX *context;
    SSL *tls;
};

/* TLS without a certificate, to the daemon's own port. */
static void open_stranger(struct stranger *stranger)
{
    unsigned port = (unsigned)strtoul(strrchr(node.config.rpc_listen, ':') + 1, NULL, 10);
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)port),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int yes = 1;
    stranger->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    CHECK(connect(stranger->fd, (struct sockaddr *)&address, sizeof address) == 0);
    CHECK(setsockopt(stranger->fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes) == 0);
    stranger->context = SSL_CTX_new(TLS_client_method());
    stranger->tls = SSL_new(stranger->context);
    CHECK(SSL_set_fd(stranger->tls, stranger->fd) == 1 && SSL_connect(stranger->tls) == 1);
}

static void close_stranger(struct stranger *stranger)
{
    SSL_free(stranger->tls);
    SSL_CTX_free(stranger->context);
    (void)close(stranger->fd);
}

/* Send a whole message and read the answer's error. */
static uint64_t ask_as_stranger(struct stranger *stranger, struct slice message)
{
    static const struct skim_limits limits = {
        .size_max = RPC_FRAME_SIZE_MAX, .depth_max = RPC_DEPTH_MAX, .values_max = RPC_VALUES_MAX};
    struct buffer in = {0};
    struct rpc_frame frame = {0};
    size_t size = 0;
    bool id_known;
    CHECK(SSL_write(stranger->tls, message.data, (int)message.size) == (int)message.size);
    while (skim_value(buffer_slice(&in), &limits, &size) != SKIM_COMPLETE) {
        CHECK(buffer_try_reserve(&in, 4096));
        int got = SSL_read(stranger->tls, in.data + in.size, 4096);
        CHECK(got > 0);
        in.size += (size_t)got;
    }
    CHECK_OK(rpc_frame_parse(buffer_slice(&in), &frame, &id_known));
    uint64_t error = frame.error;
    buffer_release(&in);
    return error;
}

/* ---- Tests ---- */

/* A message that comes a byte a record is read once, not from its beginning at each record. */
static void test_dripping(void **state)
{
    enum { VALUES = 6000 };
    static const char prefix[] =
        "\x94\x00\x01\xA1x\x91\x81\xA1v\xDC\x17\x70"; /* {v: [6,000 values]} */
    struct stranger stranger;
    struct buffer message = {0};
    (void)state;
    CHECK(buffer_try_append(&message, prefix, sizeof prefix - 1));
    for (size_t i = 0; i < VALUES; i++) {
        CHECK(buffer_try_append(&message, "\x01", 1));
    }
    open_stranger(&stranger);
    uint64_t before = atomic_load(&work->headers);
    for (size_t i = 0; i + 1 < message.size; i++) {
        CHECK(SSL_write(stranger.tls, message.data + i, 1) == 1);
    }
    struct slice last = {.data = message.data + message.size - 1, .size = 1};
    CHECK_U64(ask_as_stranger(&stranger, last), RPC_UNKNOWN_METHOD);
    /* Each header once, and once more where a piece ended before it. */
    CHECK(atomic_load(&work->headers) - before <= 2 * message.size);
    close_stranger(&stranger);
    buffer_release(&message);
}

/* A key update is 27 bytes, costs a key derivation, and never reaches the limits on requests. */
static void test_key_updates(void **state)
{
    static const char message[] = "\x94\x00\x01\xA1x\x91\x80";
    char answer[512];
    struct stranger stranger;
    unsigned answered = 0;
    (void)state;
    open_stranger(&stranger);
    (void)signal(SIGPIPE, SIG_IGN);
    while (answered < 100 && SSL_key_update(stranger.tls, SSL_KEY_UPDATE_NOT_REQUESTED) == 1 &&
           SSL_write(stranger.tls, message, sizeof message - 1) > 0 &&
           SSL_read(stranger.tls, answer, sizeof answer) > 0) {
        answered++;
    }
    CHECK_U64(answered, 8);
    close_stranger(&stranger);
}

/* Append a request to join with this key. */
static void put_admission(struct buffer *out, const char *token_id, const char *name,
                          struct slice key)
{
    static const char zeros[RPC_SECRET_SIZE];
    const struct rpc_admit admit = {
        .token_id = slice_of(token_id),
        .secret = {.data = zeros, .size = sizeof zeros},
        .name = slice_of(name),
        .serial = slice_of("SERIAL-x"),
        .version = slice_of("1"),
        .peer_address = slice_of("192.0.2.1:7671"),
        .rpc_address = slice_of("192.0.2.1:7670"),
        .request = key,
        .registration = slice_of("disabled"),
        .stated_at_ms = 1,
        .signature = {.data = zeros, .size = sizeof zeros},
    };
    CHECK(rpc_frame_begin_request(out, 1, rpc_methods[RPC_CLUSTER_ADMIT].name));
    CHECK_OK(codec_encode(&rpc_admit_codec, CODEC_NAMES, &admit, out));
}

/* The dearest kind of key that fits, which nobody is to look at without a good token. */
static void test_key_before_token(void **state)
{
    struct stranger stranger;
    struct buffer message = {0};
    EVP_PKEY *key = EVP_RSA_gen(2048);
    BIO *bio = BIO_new(BIO_s_mem());
    char *pem = NULL;
    (void)state;
    CHECK(key != NULL && PEM_write_bio_PUBKEY(bio, key) == 1);
    size_t size = (size_t)BIO_get_mem_data(bio, &pem);
    put_admission(&message, "0000000000000000", "x", (struct slice){.data = pem, .size = size});
    open_stranger(&stranger);
    uint64_t keys = atomic_load(&work->keys);
    uint64_t checks = atomic_load(&work->checks);
    CHECK_U64(ask_as_stranger(&stranger, buffer_slice(&message)),
              RPC_REFUSED + REFUSAL_TOKEN_UNKNOWN);
    CHECK_U64(atomic_load(&work->keys) - keys, 0);
    CHECK_U64(atomic_load(&work->checks) - checks, 0);
    close_stranger(&stranger);
    buffer_release(&message);
    BIO_free(bio);
    EVP_PKEY_free(key);
}

/* A stranger who does not stop asking is told to wait, from a member's own address, too. */
static void test_strangers_wait(void **state)
{
    struct stranger stranger;
    struct buffer message = {0};
    uint64_t error = 0;
    (void)state;
    CHECK(rpc_frame_begin_request(&message, 1, "no.such"));
    CHECK(buffer_try_append(&message, "\x80", 1));
    open_stranger(&stranger);
    uint64_t start_ms = daemon_harness_now_ms();
    size_t asked = 0;
    for (; error != RPC_BUSY && asked < 100000; asked++) {
        error = ask_as_stranger(&stranger, buffer_slice(&message));
        CHECK(error == RPC_UNKNOWN_METHOD || error == RPC_BUSY);
    }
    /* 200 at once and 50 a second: the bucket decides, not this machine's speed. */
    CHECK_U64(error, RPC_BUSY);
    CHECK(asked <= 200 + 2 + (daemon_harness_now_ms() - start_ms) / 20);
    close_stranger(&stranger);
    buffer_release(&message);
}

/* ---- A viewer ---- */

/* Requests of one kind, without params, on a connection that is given them all at once; its answers are read. */
static void ask_many(enum rpc_method method, size_t count)
{
    struct connection *connection = daemon_harness_connect(&node);
    const struct connection_request request = {.method = method, .params = &(struct rpc_empty){0}};
    struct connection_reply reply;
    uint32_t id;
    size_t sent = 0;
    for (size_t answered = 0; answered < count; answered++) {
        for (; sent < count && sent < answered + CONNECTION_IN_FLIGHT_MAX; sent++) {
            CHECK_OK(connection_send(connection, &request, &id));
        }
        CHECK_OK(connection_receive(connection, PATIENCE_MS, &reply));
        CHECK_U64(reply.error, 0);
    }
    connection_close(connection);
}

/* Whatever the state holds, one question has the loop look at so many rows of it. */
static void test_rows_of_a_question(void **state)
{
    enum { ROWS_MAX = STORE_AUDIT_LOOK_MAX + 500 };
    (void)state;
    ask_many(RPC_EXPORT_RESUME, STORE_AUDIT_LOOK_MAX + 2000); /* Each is a line of the audit. */
    struct connection *connection = daemon_harness_connect(&node);
    for (int method = 0; method < RPC_METHOD_COUNT; method++) {
        struct arena arena = {0};
        const struct rpc_audit_query nobody = {.actor = slice_of("nobody")};
        const struct connection_request request = {
            .method = (enum rpc_method)method,
            .params = method == RPC_AUDIT_LIST
                          ? (const void *)&nobody
                          : arena_alloc(&arena, 1, rpc_methods[method].params->size),
        };
        struct connection_reply reply;
        uint32_t id;
        if (rpc_methods[method].role <= RPC_ROLE_VIEWER) {
            check_row(rpc_methods[method].name);
            uint64_t before = atomic_load(&work->rows);
            CHECK_OK(connection_send(connection, &request, &id));
            CHECK_OK(connection_receive(connection, PATIENCE_MS, &reply));
            CHECK(atomic_load(&work->rows) - before <= ROWS_MAX);
        }
        arena_release(&arena);
    }
    connection_close(connection);
}

static void submit_large_records(void)
{
    enum { COUNT = 300 };
    static char subject[1000];
    static struct message_record records[COUNT];
    memset(subject, 'x', sizeof subject);
    for (size_t i = 0; i < COUNT; i++) {
        records[i] = (struct message_record){.serial = slice_of("SERIAL-a"),
                                             .mid = 1 + i,
                                             .revision = 1700000000000,
                                             .start_ms = 1700000000000,
                                             .last_ms = 1700000000000,
                                             .disposition = slice_of("delivered"),
                                             .sender = slice_of("ann@example.com"),
                                             .subject = {.data = subject, .size = sizeof subject}};
    }
    const struct rpc_submit params = {.feed = slice_of("test"),
                                      .records = {.items = records, .count = COUNT}};
    const struct connection_request request = {
        .method = RPC_RECORDS_SUBMIT, .params = &params, .options.deadline_ms = PATIENCE_MS};
    CHECK_U64(daemon_harness_ask(&node, &request, NULL, NULL, NULL), 0);
}

/* The fewest rows that the loop reads for a request in several tries: its regular work may fall into some. */
static uint64_t rows_on_loop(const struct connection_request *request)
{
    uint64_t fewest = UINT64_MAX;
    for (int i = 0; i < 200 && fewest > LOOP_ROWS_MAX; i++) {
        uint64_t before = atomic_load(&work->rows);
        CHECK_U64(daemon_harness_ask(&node, request, NULL, NULL, NULL), 0);
        uint64_t rows = atomic_load(&work->rows) - before;
        fewest = rows < fewest ? rows : fewest;
    }
    return fewest;
}

/* Searches, stories and reports that do find records read them on a worker. */
static void test_rows_of_searches(void **state)
{
    const uint64_t from_ms = 1700000000000;
    const uint64_t until_ms = from_ms + 86400000;
    const struct rpc_search by_part = {.key = slice_of("sender"),
                                       .value = slice_of("@example.com")};
    const struct rpc_search by_result = {
        .key = slice_of("result"), .value = slice_of("delivered"), .since_ms = from_ms};
    const struct rpc_message message = {.mid = 7};
    const struct rpc_flow_query flow = {.from_ms = from_ms, .until_ms = until_ms};
    const struct rpc_top_query top = {
        .kind = slice_of("sender"), .from_ms = from_ms, .until_ms = until_ms};
    struct connection_request requests[] = {
        {.method = RPC_RECORDS_SEARCH, .params = &by_part},
        {.method = RPC_RECORDS_SEARCH, .params = &by_result},
        {.method = RPC_RECORDS_SHOW, .params = &message},
        {.method = RPC_REPORT_COUNT, .params = &by_result},
        {.method = RPC_REPORT_FLOW, .params = &flow},
        {.method = RPC_REPORT_TOP, .params = &top},
    };
    (void)state;
    submit_large_records();
    for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
        uint64_t before = atomic_load(&work->worker_rows);
        check_row(rpc_methods[requests[i].method].name);
        requests[i].options.deadline_ms = PATIENCE_MS;
        CHECK(rows_on_loop(&requests[i]) <= LOOP_ROWS_MAX);
        /* One message takes only a few rows, once the index is converted. */
        uint64_t least = requests[i].method == RPC_RECORDS_SHOW ? 0 : LOOP_ROWS_MAX;
        CHECK(atomic_load(&work->worker_rows) - before > least);
    }
}

/* Who asks and does not read is not answered on: a page has 300 KB, and 1 MiB may wait. */
static void test_unread_answers(void **state)
{
    enum { PAGES = 60, PAGES_WAITING = 8 };
    const struct rpc_search search = {.limit = 300};
    const struct connection_request request = {.method = RPC_RECORDS_SEARCH, .params = &search};
    struct connection_reply reply;
    uint32_t id;
    (void)state;
    submit_large_records();
    struct connection *connection = daemon_harness_connect(&node);
    uint64_t before = atomic_load(&work->finds);
    for (size_t i = 0; i < PAGES; i++) {
        CHECK_OK(connection_send(connection, &request, &id));
    }
    for (size_t i = 0; i < 10; i++) { /* Others are answered meanwhile. */
        ask_many(RPC_CLUSTER_MEMBERS, 20);
        CHECK(atomic_load(&work->finds) - before <= PAGES_WAITING);
    }
    for (size_t i = 0; i < PAGES; i++) {
        CHECK_OK(connection_receive(connection, PATIENCE_MS, &reply));
        CHECK_U64(reply.error, 0);
    }
    CHECK_U64(atomic_load(&work->finds) - before, PAGES);
    connection_close(connection);
}

/* Many who do not read have 64 MiB together; then one of them goes, and everybody else is served. */
static void test_unread_answers_of_all(void **state)
{
    enum { CALLERS = 20, PAGES = 2 };
    static struct connection *callers[CALLERS];
    const struct rpc_search search = {.limit = 300};
    const struct connection_request request = {.method = RPC_RECORDS_SEARCH, .params = &search};
    uint64_t deadline_ms = daemon_harness_now_ms() + PATIENCE_MS;
    uint32_t id;
    (void)state;
    uint64_t before = atomic_load(&work->shed);
    atomic_store(&work->scale, 64); /* So that it takes no time to fill. */
    for (size_t i = 0; i < CALLERS; i++) {
        callers[i] = daemon_harness_connect(&node);
        for (size_t page = 0; page < PAGES; page++) {
            CHECK_OK(connection_send(callers[i], &request, &id));
        }
    }
    while (atomic_load(&work->shed) == before) {
        ask_many(RPC_CLUSTER_MEMBERS, 20);
        CHECK(daemon_harness_now_ms() < deadline_ms);
    }
    for (size_t i = 0; i < CALLERS; i++) {
        connection_close(callers[i]);
    }
    atomic_store(&work->scale, 0);
}

static int set_up(void **state)
{
    (void)state;
    work = mmap(NULL, sizeof *work, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    CHECK(work != MAP_FAILED);
    daemon_harness_make(&node, "a");
    daemon_harness_start(&node);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    CHECK_U64((uint64_t)daemon_harness_stop(&node), 0);
    daemon_harness_release(&node);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_dripping),         cmocka_unit_test(test_key_updates),
        cmocka_unit_test(test_key_before_token), cmocka_unit_test(test_strangers_wait),
        cmocka_unit_test(test_unread_answers),   cmocka_unit_test(test_unread_answers_of_all),
        cmocka_unit_test(test_rows_of_searches), cmocka_unit_test(test_rows_of_a_question),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
