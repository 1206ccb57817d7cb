/*
 * A call: one request from its arrival to its answer.
 *
 * It is answered exactly once, whatever happens: by its handler, by its deadline, or by the loss of
 * what it waited for. It lives on until everything it started has come back (`pending`), even when
 * its connection is gone, because a proposal that is under way cannot be taken back.
 *
 * A handler, and each step that continues it, returns a status. OK means that the call is answered, or
 * that something holds it and will answer. A failure becomes the answer, so a handler simply returns
 * it. An error that does not fit a status, such as a refusal, is sent by a function of this file, which
 * returns a failure to end the handler: `return call_refuse(call, REFUSAL_LEVEL);`. Only the first
 * answer is sent.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_CALL_H
#define SERVER_CALL_H

#include "base/arena.h"
#include "consensus/consensus.h"
#include "protocol/protocol.h"
#include "protocol/rpc_frame.h"
#include "store/refusal.h"
#include "store/seal.h"
#include "store/store.h"

struct rpc_method_row;
struct command;
struct call;
struct daemon;

/* Who asks. */
struct caller {
    enum rpc_role role;
    char actor[96];   /* "uid 0", "operator anna", "node mx1"; for the audit. */
    char origin[128]; /* Address, or "local on" this node. */
    uint64_t node_id; /* The node that the caller is connected to. */
    uint64_t peer_id; /* Of RPC_ROLE_PEER: the member at the other end, as its certificate says. */
    uint8_t binding[RPC_BINDING_SIZE]; /* Of a stranger's TLS connection: stream_binding(). */
    char reason[STATUS_MESSAGE_SIZE];  /* Why it is nobody, and what helps, if that is known. */
    bool is_local;                     /* At this node's UNIX socket. */
};

/* Where the answer goes. */
typedef void (*call_answer)(struct call *call, struct slice frame);

/* Continues a call, and returns as a handler does. */
typedef struct status (*call_step)(struct call *call);

/* A serial number that the cluster does not know, and the answer unless the archive knows it. */
struct unknown_serial {
    struct slice serial;
    struct status refusal;
};

struct call {
    struct daemon *daemon;
    struct call *next; /* In the daemon's list of calls. */
    struct call *previous;
    struct call *next_lost;  /* The forwarder's. */
    struct call *next_early; /* In the daemon's early_calls. */
    void *connection;        /* The answer's way; NULL once it is gone. */
    call_answer answer;
    uint32_t id;
    const struct rpc_method_row *row;
    struct caller caller;
    struct buffer params;  /* Owned; wiped at the end, for it may hold a secret. */
    size_t params_counted; /* In the daemon's calls_size. */
    /* The params, decoded for the handler. They live as long as the call. */
    const void *in;
    /* Of struct unknown_serial, in the params. A read checks them before it runs (search/reads.h). */
    struct codec_list unknown_serials;
    struct rpc_options options;
    /* Of call_read_options(). Handlers change `options`, and a repeated call begins with these again. */
    struct rpc_options sent_options;
    bool has_sent_options;
    struct arena arena;      /* For the handler. */
    uint64_t deadline_at_ms; /* On the monotonic clock. */
    bool answered;
    bool changing;     /* Proposed: a time-out means "outcome unknown". */
    bool part_done;    /* Of what it changes: a failure means "outcome unknown", too. */
    bool is_passed_on; /* By another member, to this one. */
    bool retried;      /* Forwarded a second time. */
    bool
        awaits_repeat; /* It was overtaken, or met a new cluster key, and is held for call_sweep(). */
    unsigned repeats;
    call_step route_again; /* The dispatcher's. */
    unsigned pending;      /* Started and not yet come back. */

    /* Operations that a call may have under way, one of each. */
    struct proposal proposal;
    struct read_barrier barrier;
    struct membership_change change;
    call_step applied;
    uint32_t applied_value; /* Of the outcome of the command that was applied last. */
    const void *result;     /* Of call_change_reply(). */
    /* Optional: a command that was proposed has failed or was refused. The call is answered. */
    void (*not_applied)(struct call *call);
    /* Optional, instead of call_repeat(): the command was overtaken, and the call is not answered. This step reads again
     * and proposes again; `not_applied` is not called. A call that has changed something already needs one. */
    call_step overtaken;
    /* Optional: a result goes out to the caller; these are its bytes. */
    void (*on_result)(struct call *call, struct slice result);
    uint32_t forward_id;
    void *state; /* The handler's own, in the arena. */
};

/* ---- For the dispatcher and the doors ---- */

#define CALLS_SIZE_MAX (256U << 20U) /* Bytes of params of all calls that are not gone. */

/* A call for this request, whose params are copied, held once. NULL when memory runs out. */
struct call *call_create(struct daemon *daemon, const struct rpc_frame *frame,
                         const struct caller *caller, void *connection, call_answer answer);

/* The options among the params, which must not be empty. To find them takes a pass over all params, so they are kept. */
MUST_USE struct status call_read_options(struct call *call, struct rpc_options *out);

/* Decode the params by the method's codec, into `in`. */
MUST_USE struct status call_decode(struct call *call);

/* A connection is gone: its calls go on, but nobody is answered. */
void call_detach_all(struct daemon *daemon, const void *connection);

/* Answer every call whose deadline passed, and repeat those that wait for that. */
void call_sweep(struct daemon *daemon, uint64_t now_ms);

/* ---- For handlers ---- */

/* Answer with a struct of the method's result codec. This and call_done() return OK. */
struct status call_reply(struct call *call, const void *result);

/* Answer {message: ...}. The method's result must be rpc_done. */
struct status call_done(struct call *call, const char *format, ...) PRINTF_LIKE(2, 3);

/* Answer with a failure that cannot be returned, as in a callback. call_fail_if() ignores OK. */
void call_fail(struct call *call, struct status status);
void call_fail_if(struct call *call, struct status status);

/* Answer with an error, and return a failure. Unchanged: nothing was, and the message says so. */
struct status call_fail_unchanged(struct call *call, struct status status);
struct status call_refuse(struct call *call, enum refusal refusal);
struct status call_error(struct call *call, uint64_t error, struct slice message);
struct status call_named_error(struct call *call, uint64_t error, struct slice message,
                               struct coded_failure failure);

/* The same for a code whose English may be longer than a status holds. */
struct status call_error_as(struct call *call, uint64_t error, const struct coded_draft *draft);

/* Answer with the bytes of a result as another node gave it. */
void call_relay(struct call *call, struct slice result);

/*
 * Propose a command; the stamp is filled in. `applied` is called when it was applied and the state
 * did not refuse; an overtaken call is repeated, and every other outcome is answered here. The command's slices
 * are not needed after.
 */
struct status call_propose(struct call *call, struct command *command, call_step applied);

/* What the handler has read no longer holds. It runs again from its beginning with the next tick, as often as the
 * call's deadline allows. Returns as a handler does. */
struct status call_repeat(struct call *call);

/* Propose a command, and once it is applied, answer as call_done() does. */
struct status call_change(struct call *call, struct command *command, const char *format, ...)
    PRINTF_LIKE(3, 4);

/* The same, but answer with `result`, which lies in the call's arena. */
struct status call_change_reply(struct call *call, struct command *command, const void *result);

/* Encrypt a secret for a command, with the cluster key in use. An empty secret leaves `out` empty. */
MUST_USE struct status call_seal(const struct call *call, struct seal_purpose purpose,
                                 struct slice plain, struct buffer *out);

/* How long leadership may be tried to be handed over, so that the call is still answered in time. */
uint64_t call_patience_ms(const struct call *call);

/* Something was started, or came back; the call may be gone after call_release(). */
void call_hold(struct call *call);
void call_release(struct call *call);

#endif
