/*
 * The syslog server: one loop, in a thread of its own, so that it receives while the cluster is waited for.
 *
 * Lines are collected during a turn of the loop and written at its end. A worker syncs them
 * after each tick.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "syslog_server.h"

#include <linux/sock_diag.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "base/gate.h"
#include "base/stream.h"
#include "base/text.h"
#include "parse/syslog.h"
#include "parse/text_scan.h"
#include "syslog_spool.h"
#include "syslog_tls.h"

#define TICK_MS 250
#define REPORT_EVERY_MS 10000
#define HALF_CLOSE_MS 2000               /* Before the end of the drain. */
#define UDP_BUFFER_SIZE (4 << 20)        /* Bytes that the system keeps for us, if it lets us. */
#define LINES_SIZE_MAX ((size_t)1 << 20) /* Bytes that wait for the end of a turn. */

struct door {
    struct syslog_server *server;
    struct listener *listener; /* NULL: UDP. */
    bool is_tls;
    uv_udp_t udp;
    uint32_t system_drops; /* Wraps, as the system's count does. */
};

struct sender {
    struct syslog_server *server;
    struct stream *stream;
    struct syslog_reader reader;
    struct sender *next;
    struct sender *before;
    uint64_t source;
    bool is_admitted;
    bool is_open;
    bool has_sent;      /* A whole message. */
    uint64_t read_tick; /* When bytes came last. */
    char host[ADDRESS_SIZE];
    /* The host in its lines; empty if they have several. */
    char line_host[SYSLOG_MARK_HOST_SIZE_MAX + 1];
    uint64_t handover; /* The number of that mark, if one has come since its last line. */
};

/* A kind of loss: its count, and how much of that was reported. */
struct loss {
    uint64_t count;
    uint64_t reported;
    uint64_t reported_ms;
    struct status last; /* Who and why; may be empty. */
};

struct syslog_server {
    uv_loop_t loop;
    uv_async_t stopper;
    uv_timer_t tick;
    uv_prepare_t turn;
    pthread_t thread;
    bool is_running;
    struct tls_context *tls;
    struct gate *gate;
    struct door doors[SYSLOG_DOORS_MAX];
    size_t door_count;
    struct sender *senders;
    size_t sender_count;
    struct syslog_spool spool;
    uv_fs_t sync;
    int sync_file; /* -1: no sync is in progress. */
    uint64_t ticks;
    uint64_t read_tick;      /* When a connection or bytes came last. */
    uint64_t datagram_tick;  /* When a datagram came last. */
    uint64_t drain_until_ms; /* 0: not stopping. */
    bool has_datagrams;      /* In this turn. */
    char datagram[65536];

    atomic_bool is_full; /* Read by other threads. */
    atomic_bool is_suspended;
    uint64_t messages;
    uint64_t cuts;
    struct loss unwritten;
    struct loss drops;
    struct loss broken;
    struct loss refused;
    struct loss failed_syncs;
    struct syslog_losses losses;
    uint64_t drops_noted; /* In `losses`. */
    bool is_dropping;     /* As in the last mark. */
    uint64_t marked_ms;   /* Monotonic: when losses were last marked. */
};

/* ---------------------------------------------------------------------------------------- losses */

static void count_loss(struct loss *loss, struct status last)
{
    loss->count++;
    loss->last = last;
}

static void report_loss(struct loss *loss, const char *what, bool is_last)
{
    uint64_t count = loss->count;
    uint64_t now_ms = clock_monotonic_ms();
    if (count > loss->reported && (is_last || now_ms - loss->reported_ms >= REPORT_EVERY_MS)) {
        (void)fprintf(stderr, "muster-feed: %llu syslog %s%s%s\n",
                      (unsigned long long)(count - loss->reported), what,
                      failed(loss->last) ? "; the last: " : "", loss->last.message);
        loss->reported = count;
        loss->reported_ms = now_ms;
    }
}

static void note_losses(struct syslog_server *server)
{
    const struct syslog_loss news = {.messages = server->drops.count - server->drops_noted,
                                     .failed_syncs =
                                         server->spool.failed_syncs - server->failed_syncs.count};
    syslog_losses_add(&server->losses, &news);
    server->drops_noted = server->drops.count;
    server->failed_syncs.count = server->spool.failed_syncs;
    server->failed_syncs.last = server->spool.last_failed_sync;
}

static void put_mark(struct syslog_server *server, struct syslog_mark mark)
{
    mark.is_dropping = server->is_dropping;
    syslog_losses_mark(&server->losses, &mark, &server->spool.lines);
}

static void mark_losses(struct syslog_server *server, bool is_dropping)
{
    note_losses(server);
    server->is_dropping = is_dropping;
    server->marked_ms = clock_monotonic_ms();
    put_mark(server, (struct syslog_mark){.loss = syslog_losses_take(&server->losses)});
}

/* What the system dropped because its buffer was full. Returns whether datagrams wait there. */
static bool count_system_drops(struct door *door)
{
    uint32_t info[SK_MEMINFO_VARS] = {0};
    socklen_t size = sizeof(info);
    uv_os_fd_t file = -1;
    int waiting = 0;
    if (uv_fileno((uv_handle_t *)&door->udp, &file) != 0) {
        return false;
    }
    if (getsockopt(file, SOL_SOCKET, SO_MEMINFO, info, &size) == 0) {
        door->server->drops.count += info[SK_MEMINFO_DROPS] - door->system_drops;
        door->system_drops = info[SK_MEMINFO_DROPS];
    }
    return door->server->is_dropping && ioctl(file, FIONREAD, &waiting) == 0 && waiting > 0;
}

/* The system drops datagrams behind those that wait in its buffer. So the loss lies between the turn in which the count
 * rises and the turn in which the buffer is empty. */
static void mark_drops(struct syslog_server *server)
{
    const uint64_t before = server->drops.count;
    bool goes_on = server->is_dropping && atomic_load(&server->is_full);
    for (size_t i = 0; i < server->door_count; i++) {
        goes_on |= count_system_drops(&server->doors[i]);
    }
    goes_on |= server->drops.count != before;
    if (goes_on != server->is_dropping) {
        mark_losses(server, goes_on);
    }
}

static void report_losses(struct syslog_server *server, bool is_last)
{
    note_losses(server);
    report_loss(&server->failed_syncs, "spool syncs failed, and messages may be lost", is_last);
    report_loss(&server->unwritten, "messages were lost for lack of space", is_last);
    report_loss(&server->drops, "messages over UDP were dropped", is_last);
    report_loss(&server->broken, "connections were cut, and messages may be lost", is_last);
    report_loss(&server->refused, "connections were refused", is_last);
}

/* ---------------------------------------------------------------------------------------- the spool */

static void set_full(struct syslog_server *server, bool is_full, const char *why)
{
    if (atomic_exchange(&server->is_full, is_full) == is_full) {
        return;
    }
    (void)fprintf(stderr, "muster-feed: syslog %s%s\n",
                  is_full ? "over TCP waits, and over UDP is dropped: " : "is received again",
                  is_full ? why : "");
    for (struct sender *sender = server->senders; sender != NULL; sender = sender->next) {
        if (is_full) {
            stream_pause(sender->stream);
        } else {
            stream_resume(sender->stream);
        }
    }
}

/* The next run marks what these lines and their marks stand for. */
static void drop_lines(struct syslog_server *server)
{
    struct syslog_loss sum = {0};
    struct slice rest = buffer_slice(&server->spool.lines);
    struct slice line;
    while (scan_until(&rest, "\n", &line)) {
        struct syslog_mark mark = {.loss.messages = 1};
        server->unwritten.count += !syslog_mark_parse(line, &mark);
        syslog_loss_add(&sum, &mark.loss);
    }
    syslog_losses_add(&server->losses, &sum);
    buffer_clear(&server->spool.lines);
}

/* While stopping, nobody can wait: after the first failure, lines are only counted. */
static void write_lines(struct syslog_server *server)
{
    struct status status = failed(server->unwritten.last) ? server->unwritten.last
                                                          : syslog_spool_write(&server->spool);
    bool is_stopping = server->drain_until_ms != 0;
    if (is_stopping && failed(status)) {
        server->unwritten.last = status;
        drop_lines(server);
    }
    if (!failed(status) && atomic_load(&server->is_suspended)) {
        status = fail(STATUS_REFUSED, "the node has left its cluster");
    }
    set_full(server, failed(status) && !is_stopping, status.message);
}

static void on_turn(uv_prepare_t *prepare)
{
    struct syslog_server *server = prepare->data;
    if (server->has_datagrams || server->is_dropping) {
        mark_drops(server);
    }
    server->has_datagrams = false;
    if (!atomic_load(&server->is_full) && server->spool.lines.size > 0) {
        write_lines(server);
    }
}

static void on_synced(uv_fs_t *request)
{
    struct syslog_server *server = request->data;
    if (request->result < 0) {
        server->spool.last_failed_sync =
            fail_errno((int)-request->result, "sync %s", server->spool.folder);
        server->spool.failed_syncs++;
    }
    uv_fs_req_cleanup(request);
    close(server->sync_file);
    server->sync_file = -1;
}

/* Not on the loop: datagrams would be dropped meanwhile. */
static void start_sync(struct syslog_server *server)
{
    if (server->sync_file >= 0) {
        return;
    }
    server->sync_file = syslog_spool_take_unsynced(&server->spool);
    server->sync.data = server;
    if (server->sync_file >= 0) {
        /* Fails only without a request. */
        (void)uv_fs_fdatasync(&server->loop, &server->sync, server->sync_file, on_synced);
    }
}

/* Returns the message's line, which is valid until the spool changes. */
static struct slice take_message(struct syslog_server *server, const char *host,
                                 struct slice message)
{
    struct buffer *lines = &server->spool.lines;
    const size_t before = lines->size;
    server->messages++;
    syslog_write_line(message, host, clock_now_ms(), lines);
    return (struct slice){.data = lines->data + before, .size = lines->size - before};
}

static struct slice host_in(struct slice line)
{
    return slice_cut(syslog_line_host(line), SYSLOG_MARK_HOST_SIZE_MAX);
}

/* -------------------------------------------------------------------------------------- UDP */

/* Of "192.0.2.1:514", "[2001:db8::1]:514" or a bare address; of version 4 if it is one in disguise. */
static void host_of(const char *address, char out[ADDRESS_SIZE])
{
    bool is_bracketed = address[0] == '[';
    const char *begin = address + is_bracketed;
    const char *colon = strchr(begin, ':');
    const char *end = is_bracketed ? strchr(begin, ']') : colon;
    if (end == NULL || (!is_bracketed && strchr(colon + 1, ':') != NULL)) {
        end = begin + strlen(begin);
    }
    begin += strncmp(begin, "::ffff:", 7) == 0 && strchr(begin, '.') != NULL ? 7 : 0;
    (void)snprintf(out, ADDRESS_SIZE, "%.*s", (int)(end - begin), begin);
}

static void on_datagram(uv_udp_t *socket, ssize_t size, const uv_buf_t *bytes,
                        const struct sockaddr *address, unsigned flags)
{
    struct door *door = socket->data;
    struct syslog_server *server = door->server;
    char name[ADDRESS_SIZE];
    char host[ADDRESS_SIZE];
    (void)flags;
    if (size <= 0 || address == NULL || uv_ip_name(address, name, sizeof(name)) != 0) {
        return;
    }
    host_of(name, host);
    server->read_tick = server->datagram_tick = server->ticks;
    server->has_datagrams = true;
    struct slice message = {.data = bytes->base, .size = (size_t)size};
    if (server->spool.lines.size > LINES_SIZE_MAX) {
        write_lines(server);
    }
    if (!atomic_load(&server->is_full)) {
        syslog_losses_note_udp_host(&server->losses, host_in(take_message(server, host, message)));
        return;
    }
    server->drops.count++;
    if (!server->is_dropping) {
        mark_losses(server, true);
    }
}

static void on_datagram_room(uv_handle_t *socket, size_t suggested, uv_buf_t *out)
{
    struct door *door = socket->data;
    (void)suggested;
    *out = uv_buf_init(door->server->datagram, sizeof(door->server->datagram));
}

/* -------------------------------------------------------------------------------------- TCP, TLS */

/* Whether a line is "TIME HOST -STAMP: TEXT". This is faster than syslog_line_host(), which reads the time. */
static bool has_host(struct slice line, const char *host)
{
    const size_t size = strlen(host);
    const char *end = memmem(line.data, line.size, " -/", 3);
    return end != NULL && (size_t)(end - (const char *)line.data) > size &&
           *(end - size - 1) == ' ' && memcmp(end - size, host, size) == 0;
}

/* Before a connection's first line. The older connections of its host, or of its relay, may be dead. */
static void begin_lines(struct sender *sender, struct slice message)
{
    struct syslog_server *server = sender->server;
    struct buffer line = {0};
    syslog_write_line(message, sender->host, clock_now_ms(), &line);
    (void)slice_to_text(host_in(buffer_slice(&line)), sender->line_host, sizeof sender->line_host);
    buffer_release(&line);
    for (struct sender *old = server->senders; old != NULL; old = old->next) {
        if (old->has_sent && old->handover == 0 &&
            (old->line_host[0] == '\0' ? strcmp(old->host, sender->host) == 0
                                       : strcmp(old->line_host, sender->line_host) == 0)) {
            put_mark(server,
                     (struct syslog_mark){.is_handover = true, .host = slice_of(old->line_host)});
            old->handover = server->losses.number;
        }
    }
}

static void on_message(void *context, struct slice message)
{
    struct sender *sender = context;
    if (!sender->has_sent) {
        begin_lines(sender, message);
    }
    const struct slice line = take_message(sender->server, sender->host, message);
    if (sender->has_sent && sender->line_host[0] != '\0' && !has_host(line, sender->line_host)) {
        sender->line_host[0] = '\0';
    }
    sender->handover = 0;
    sender->has_sent = true;
}

static void on_open(struct stream *stream, void *context)
{
    struct sender *sender = context;
    sender->is_open = true;
    if (atomic_load(&sender->server->is_full)) {
        stream_pause(stream);
    }
}

static void on_read(struct stream *stream, void *context, struct slice bytes)
{
    struct sender *sender = context;
    uint64_t cuts = sender->reader.cuts;
    (void)stream;
    sender->read_tick = sender->server->read_tick = sender->server->ticks;
    syslog_read(&sender->reader, bytes, sender, on_message);
    sender->server->cuts += sender->reader.cuts - cuts;
    if (sender->server->spool.lines.size > LINES_SIZE_MAX) {
        write_lines(sender->server);
    }
}

static void forget(struct sender *sender)
{
    struct syslog_server *server = sender->server;
    if (sender->is_admitted) {
        gate_leave(server->gate, sender->source);
    }
    syslog_release(&sender->reader);
    free(sender);
}

/*
 * The beginning of a cut message is dropped: it would be read as another message ("MID 12" for
 * "MID 123"), and counted beside the whole one that a second receiver has. Only a sender that makes a
 * connection for each message need not end it.
 */
static struct status finish_sender(struct sender *sender, struct status reason)
{
    struct slice rest = scan_trim(buffer_slice(&sender->reader.bytes));
    struct slice text = rest;
    uint64_t size = 0;
    bool is_counted = scan_number(&text, UINT32_MAX, &size) && slice_begins(text, " <");
    if (failed(reason) || rest.size == 0) {
        return reason;
    }
    if (sender->has_sent || is_counted) {
        return fail(STATUS_IO, "it ended within a message");
    }
    syslog_finish(&sender->reader, sender, on_message);
    return OK;
}

static void on_close(struct stream *stream, void *context, struct status reason)
{
    struct sender *sender = context;
    struct syslog_server *server = sender->server;
    (void)stream;
    reason = finish_sender(sender, reason);
    if (sender->has_sent) {
        put_mark(server, (struct syslog_mark){.loss.connections = failed(reason),
                                              .since = sender->handover,
                                              .host = slice_of(sender->line_host)});
    }
    if (failed(reason)) {
        count_loss(sender->is_open ? &server->broken : &server->refused,
                   wrap(reason, "from %s", sender->host));
    }
    *(sender->before != NULL ? &sender->before->next : &server->senders) = sender->next;
    if (sender->next != NULL) {
        sender->next->before = sender->before;
    }
    server->sender_count--;
    forget(sender);
}

static bool admit(void *context, uint64_t source)
{
    struct sender *sender = context;
    sender->source = source;
    sender->is_admitted =
        gate_enter(sender->server->gate, source, clock_monotonic_ms()) == GATE_OPEN;
    return sender->is_admitted;
}

static void on_connection(struct listener *listener, void *context)
{
    static const struct stream_handlers handlers = {
        .on_open = on_open, .on_read = on_read, .on_close = on_close};
    struct door *door = context;
    struct syslog_server *server = door->server;
    if (server->sender_count >= SYSLOG_CONNECTIONS_MAX) {
        count_loss(&server->refused, fail(STATUS_FULL, "%zu are open", server->sender_count));
        listener_refuse(listener);
        return;
    }
    struct sender *sender = alloc_zeroed(1, sizeof(*sender));
    sender->server = server;
    const struct stream_options options = {
        .loop = &server->loop, .handlers = &handlers, .context = sender, .admit = admit};
    struct status status =
        stream_accept_tls(listener, door->is_tls ? server->tls : NULL, &options, &sender->stream);
    if (failed(status)) {
        count_loss(&server->refused, status);
        forget(sender);
        return;
    }
    char address[ADDRESS_SIZE];
    stream_peer_address(sender->stream, address);
    host_of(address, sender->host);
    server->read_tick = server->ticks;
    sender->next = server->senders;
    if (sender->next != NULL) {
        sender->next->before = sender;
    }
    server->senders = sender;
    server->sender_count++;
}

/* -------------------------------------------------------------------------------------- the loop */

static void close_handle(uv_handle_t *handle)
{
    if (handle->type != UV_UNKNOWN_HANDLE && !uv_is_closing(handle)) {
        uv_close(handle, NULL);
    }
}

/* Nothing came for a whole tick, in which the loop has polled every socket. */
static bool is_idle(const struct syslog_server *server, uint64_t read_tick)
{
    return server->ticks > read_tick + 1;
}

static void close_listeners(struct syslog_server *server)
{
    for (size_t i = 0; i < server->door_count; i++) {
        struct door *door = &server->doors[i];
        if (door->listener != NULL) {
            listener_close(door->listener, NULL, NULL);
            door->listener = NULL;
        }
    }
}

static void close_all(struct syslog_server *server)
{
    close_listeners(server);
    for (size_t i = 0; i < server->door_count; i++) {
        close_handle((uv_handle_t *)&server->doors[i].udp);
    }
    /* Datagrams that have come without a pause go on coming. */
    if (server->datagram_tick != 0 && !is_idle(server, server->datagram_tick)) {
        syslog_losses_add(&server->losses, &(struct syslog_loss){.connections = 1});
    }
    for (struct sender *sender = server->senders; sender != NULL; sender = sender->next) {
        struct status reason = OK;
        if (!is_idle(server, sender->read_tick)) {
            reason = fail(STATUS_TIMEOUT, "it was still sending when muster-feed stopped");
        }
        stream_close_because(sender->stream, reason);
    }
    close_handle((uv_handle_t *)&server->tick);
    close_handle((uv_handle_t *)&server->turn);
    close_handle((uv_handle_t *)&server->stopper);
}

static void drain(struct syslog_server *server)
{
    const uint64_t now_ms = clock_monotonic_ms();
    if (is_idle(server, server->read_tick) || now_ms >= server->drain_until_ms) {
        close_all(server);
    } else if (now_ms + HALF_CLOSE_MS >= server->drain_until_ms) {
        close_listeners(server);
        for (struct sender *sender = server->senders; sender != NULL; sender = sender->next) {
            stream_half_close(sender->stream);
        }
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct syslog_server *server = timer->data;
    server->ticks++;
    mark_drops(server);
    report_losses(server, false);
    /* A full spool is not filled further with a mark at each tick. */
    if (!syslog_loss_is_none(&server->losses.unmarked) &&
        (!atomic_load(&server->is_full) ||
         clock_monotonic_ms() - server->marked_ms >= REPORT_EVERY_MS)) {
        mark_losses(server, server->is_dropping);
    }
    write_lines(server);
    start_sync(server);
    if (server->drain_until_ms != 0) {
        drain(server);
    }
}

static void on_stop(uv_async_t *async)
{
    struct syslog_server *server = async->data;
    server->drain_until_ms = clock_monotonic_ms() + SYSLOG_DRAIN_MAX_MS;
    /* Paused connections are read again only in the turn after this one. */
    server->read_tick = server->ticks + 1;
    syslog_spool_relax(&server->spool);
    write_lines(server);
}

static void *work(void *context)
{
    struct syslog_server *server = context;
    (void)uv_run(&server->loop, UV_RUN_DEFAULT);
    write_lines(server); /* What came with the last turn. */
    syslog_spool_close(&server->spool);
    report_losses(server, true);
    return NULL;
}

/* -------------------------------------------------------------------------------------- starting */

/* Of "192.0.2.1:514"; -1 if there is no number behind the last colon. */
static long port_of(const char *address)
{
    const char *colon = strrchr(address, ':');
    if (colon == NULL || colon[1] == '\0' || colon[1 + strspn(colon + 1, "0123456789")] != '\0') {
        return -1;
    }
    return strtol(colon + 1, NULL, 10);
}

/* "192.0.2.1:514" or "[::]:514". */
static struct status open_udp(struct door *door, const char *address)
{
    struct sockaddr_storage numeric = {0};
    char host[ADDRESS_SIZE];
    int size = UDP_BUFFER_SIZE;
    long number = port_of(address);
    host_of(address, host);
    if (number < 0 || number > 65535 ||
        (uv_ip4_addr(host, (int)number, (struct sockaddr_in *)&numeric) != 0 &&
         uv_ip6_addr(host, (int)number, (struct sockaddr_in6 *)&numeric) != 0)) {
        return fail(STATUS_INVALID, "%s is not a numeric address and port", address);
    }
    int error = uv_udp_init(&door->server->loop, &door->udp);
    door->udp.data = door;
    error = error != 0 ? error : uv_udp_bind(&door->udp, (struct sockaddr *)&numeric, 0);
    if (error == 0) {
        (void)uv_recv_buffer_size((uv_handle_t *)&door->udp, &size);
        error = uv_udp_recv_start(&door->udp, on_datagram_room, on_datagram);
    }
    return error == 0 ? OK
                      : fail(error == UV_EADDRINUSE ? STATUS_BUSY : STATUS_IO,
                             "listen on udp:%s: %s", address, uv_strerror(error));
}

static struct status open_door(struct syslog_server *server, const char *text)
{
    struct door *door = &server->doors[server->door_count];
    char address[ADDRESS_SIZE];
    const char *where = strchr(text, ':');
    bool is_udp = strncmp(text, "udp:", 4) == 0;
    door->server = server;
    door->is_tls = strncmp(text, "tls:", 4) == 0;
    if (where == NULL || (!is_udp && !door->is_tls && strncmp(text, "tcp:", 4) != 0)) {
        return fail(STATUS_INVALID, "--listen must be udp:PORT, tcp:PORT or tls:PORT, not %s",
                    text);
    }
    (void)snprintf(address, sizeof(address), "%s%s",
                   strchr(where + 1, ':') == NULL ? "0.0.0.0:" : "", where + 1);
    server->door_count++;
    return is_udp ? open_udp(door, address)
                  : listener_open_tcp(&server->loop, address, on_connection, door, &door->listener);
}

bool syslog_options_have_port(const struct syslog_options *options, bool is_tls)
{
    for (size_t i = 0; i < options->door_count; i++) {
        if ((strncmp(options->doors[i], "tls:", 4) == 0) == is_tls) {
            return true;
        }
    }
    return false;
}

static void recover_spool(struct syslog_server *server)
{
    const bool has_run =
        syslog_losses_open(&server->losses, server->spool.folder, &server->spool.lines);
    struct syslog_loss *loss = &server->losses.unmarked;
    if (syslog_spool_recover(&server->spool) > 0) {
        loss->unclean_ends = 1;
        (void)fputs("muster-feed: the spool ended within a line, as after a power cut; the last "
                    "syslog messages before that are lost\n",
                    stderr);
    } else if (loss->unclean_ends > 0) {
        (void)fputs("muster-feed: the last run did not end in order; syslog messages may be lost\n",
                    stderr);
    }
    if (has_run || !syslog_loss_is_none(loss)) {
        mark_losses(server, false);
    }
}

static struct status open_all(struct syslog_server *server, const struct syslog_options *options,
                              const char *folder)
{
    const struct gate_options one = {.sources_max = SYSLOG_CONNECTIONS_MAX,
                                     .open_max = SYSLOG_CONNECTIONS_OF_ONE_MAX,
                                     .burst = 1};
    struct status status =
        syslog_spool_open(folder, options->spool_size_max, options->disk_reserve, &server->spool);
    if (!failed(status)) {
        status = gate_create(&one, &server->gate);
    }
    if (!failed(status) && syslog_options_have_port(options, true)) {
        status = syslog_tls_create(options, &server->tls);
    }
    for (size_t i = 0; !failed(status) && i < options->door_count; i++) {
        status = open_door(server, options->doors[i]);
    }
    if (!failed(status)) { /* With the ports ours, no other process writes to the spool. */
        recover_spool(server);
    }
    return status;
}

/* Signals are for the thread that reads. */
static struct status start_thread(struct syslog_server *server)
{
    sigset_t all;
    sigset_t before;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    int error = pthread_create(&server->thread, NULL, work, server);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    server->is_running = error == 0;
    return error == 0 ? OK : fail_errno(error, "start a thread for syslog");
}

struct status syslog_server_start(const struct syslog_options *options, const char *folder,
                                  struct syslog_server **out)
{
    struct syslog_server *server = alloc_zeroed(1, sizeof(*server));
    if (uv_loop_init(&server->loop) != 0) {
        free(server);
        return fail(STATUS_NO_MEMORY, "receive syslog");
    }
    server->spool.file = -1;
    server->sync_file = -1;
    server->losses.file = -1;
    (void)uv_timer_init(&server->loop, &server->tick); /* These cannot fail, but for the first. */
    (void)uv_prepare_init(&server->loop, &server->turn);
    int error = uv_async_init(&server->loop, &server->stopper, on_stop);
    server->tick.data = server;
    server->turn.data = server;
    server->stopper.data = server;
    struct status status = error == 0 ? open_all(server, options, folder)
                                      : fail(STATUS_IO, "receive syslog: %s", uv_strerror(error));
    if (!failed(status)) {
        (void)uv_timer_start(&server->tick, on_tick, TICK_MS, TICK_MS);
        (void)uv_prepare_start(&server->turn, on_turn);
        status = start_thread(server);
    }
    if (failed(status)) {
        syslog_server_stop(server, &(struct syslog_counts){0});
        return status;
    }
    *out = server;
    return OK;
}

void syslog_server_stop(struct syslog_server *server, struct syslog_counts *out)
{
    if (server == NULL) {
        return;
    }
    if (server->is_running) {
        (void)uv_async_send(&server->stopper);
        (void)pthread_join(server->thread, NULL);
    } else {
        close_all(server);
        (void)uv_run(&server->loop, UV_RUN_DEFAULT);
        drop_lines(server);
    }
    *out = (struct syslog_counts){
        .messages = server->messages,
        .drops = server->drops.count,
        .cuts = server->cuts,
        .broken = server->broken.count,
        .refused = server->refused.count,
        .unwritten = server->unwritten.count,
        .failed_syncs = server->failed_syncs.count,
    };
    (void)uv_loop_close(&server->loop);
    syslog_spool_close(&server->spool);
    syslog_losses_close(&server->losses);
    tls_context_destroy(server->tls);
    gate_destroy(server->gate);
    free(server);
}

void syslog_server_suspend(struct syslog_server *server, bool is_suspended)
{
    atomic_store(&server->is_suspended, is_suspended);
}

bool syslog_server_is_full(const struct syslog_server *server)
{
    return atomic_load(&server->is_full);
}
