/*
 * Frames: how bytes on a connection between nodes are cut into pieces.
 *
 *     u32 size of what follows the header, u8 kind, 3 zero bytes          (little-endian)
 *
 * A reader knows which kinds may come now; any other, and any size over the kind's limit, is
 * refused before memory is reserved for it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PEER_FRAME_H
#define PEER_FRAME_H

#include <stddef.h>
#include <stdint.h>

#include "base/slice.h"
#include "base/status.h"

#define FRAME_HEADER_SIZE 8U
#define FRAME_IMAGE_SIZE_MAX 65536U /* Bytes of a transfer in one frame. */
#define FRAME_TEXT_SIZE_MAX 200U    /* Bytes of a refusal's words. */

enum frame_kind {
    FRAME_NONE,
    FRAME_HELLO,      /* First in both directions: struct frame_hello. */
    FRAME_REFUSED,    /* u8 enum frame_refusal, then words for an operator. The last one. */
    FRAME_PING,       /* Empty; answered by PONG. */
    FRAME_PONG,       /* Empty. */
    FRAME_MESSAGE,    /* raft_wire.h. */
    FRAME_IMAGE_DATA, /* Some bytes of a backlog (backlog.h). */
    FRAME_IMAGE_END,  /* SHA-256 of all of them, u64 their size. */
    FRAME_IMAGE_ASK,  /* 40 bytes that are sent as zeros and ignored. It asks for pieces. */
    /* As IMAGE_ASK, then u64 index applied, u64 index needed. It accepts a backlog, too. Kind 9 is
     * of earlier versions. */
    FRAME_CATCH_UP_ASK = 10,
    FRAME_BACKLOG_BEGIN, /* u64 zero, u64 size of the backlog. IMAGE_DATA and IMAGE_END follow. */
    /* After PIECES_BEGIN the opener sends PIECES_HELD, and gets PROGRESS and DATA, and then END. */
    FRAME_PIECES_BEGIN,    /* Empty. */
    FRAME_PIECES_HELD,     /* Some bytes that say what the opener holds. Empty: that was all. */
    FRAME_PIECES_PROGRESS, /* u64 bytes of the state that are done, u64 its size. */
    FRAME_PIECES_DATA,     /* Some bytes of the machine's sender. */
    FRAME_PIECES_END,      /* Empty. */
    /* From the opener, after PIECES_BEGIN: u8 its attempts that failed in a row, words about the last. */
    FRAME_FAILURES,
    FRAME_KIND_COUNT,
};

#define FRAME_BIT(kind) (1U << (unsigned)(kind))

enum frame_purpose {
    PURPOSE_MESSAGES = 1, /* The opener sends raft messages. */
    PURPOSE_IMAGE,        /* The opener is sent the state, or a backlog. */
};

enum frame_refusal {
    REFUSAL_NOT_MEMBER = 1,
    REFUSAL_VERSION,
    REFUSAL_BUSY,
    REFUSAL_NO_IMAGES,
    REFUSAL_FAILED, /* The state could not be read or written. */
};

/* u32 magic, u16 version, u8 purpose, u8 size of the address, the address without zero byte. */
#define FRAME_HELLO_SIZE 8U
#define FRAME_HELLO_MAGIC 0x7274736dU /* "mstr" */
/* The opener's is the highest it speaks. The acceptor answers with the one that is spoken then: the
 * opener's or its own highest, whichever is less. */
#ifdef MUSTER_NEXT /* See store/command.h. */
#define FRAME_HELLO_VERSION 4U
#else
#define FRAME_HELLO_VERSION 3U
#endif
#define FRAME_HELLO_VERSION_MIN 3U
#define FRAME_PROGRESS_SIZE 16U
#define FRAME_CATCH_UP_ASK_SIZE 56U
#define FRAME_DIGEST_SIZE 32U
#define FRAME_IMAGE_END_SIZE 40U
#define FRAME_IMAGE_ASK_SIZE 40U

struct frame_hello {
    unsigned version;
    enum frame_purpose purpose;
    char address[128]; /* What the opener wants to be called back at. */
};

struct frame_ask {
    uint64_t applied_index;
    uint64_t needed_index; /* 0: it is an IMAGE_ASK. */
};

struct frame {
    enum frame_kind kind;
    void *bytes; /* From raft_malloc; the taker's. NULL if size is 0. */
    size_t size;
};

/* Zero-initialised is at the beginning of a connection. */
struct frame_reader {
    uint8_t header[FRAME_HEADER_SIZE];
    size_t header_size;
    struct frame frame; /* Being filled. */
    size_t filled;
};

/*
 * Consume `*input` up to the end of one frame at most. `out->kind` is FRAME_NONE while more bytes
 * are needed. `allowed` has the FRAME_BIT of each kind that may come.
 * STATUS_INVALID (says what is wrong) or STATUS_NO_MEMORY: the connection is of no more use.
 */
MUST_USE struct status frame_read(struct frame_reader *reader, unsigned allowed,
                                  struct slice *input, struct frame *out);

void frame_reader_release(struct frame_reader *reader);
void frame_release(struct frame *frame);

/* A frame's header. */
void frame_header(enum frame_kind kind, size_t size, uint8_t out[FRAME_HEADER_SIZE]);

/* Whole frames, appended; false when memory runs out. */
bool frame_put_hello(struct buffer *out, unsigned version, enum frame_purpose purpose,
                     const char *address);
bool frame_put_ask(struct buffer *out, const struct frame_ask *ask);
bool frame_put_refused(struct buffer *out, enum frame_refusal refusal, const char *words);
bool frame_put_failures(struct buffer *out, unsigned count, const char *words);

/* The bytes of a FRAME_PIECES_PROGRESS or FRAME_BACKLOG_BEGIN. */
void frame_put_progress(uint8_t out[FRAME_PROGRESS_SIZE], uint64_t done_size, uint64_t total_size);

/* The bytes of a frame of that kind. */
MUST_USE struct status frame_get_hello(const struct frame *frame, struct frame_hello *out);

/* The same for the acceptor's, whose version must be one that is spoken here. */
MUST_USE struct status frame_get_welcome(const struct frame *frame, struct frame_hello *out);
MUST_USE struct status frame_get_ask(const struct frame *frame, struct frame_ask *out);
MUST_USE struct status frame_get_progress(const struct frame *frame, uint64_t *done_size,
                                          uint64_t *total_size);
MUST_USE struct status frame_get_failures(const struct frame *frame, unsigned *count,
                                          struct status *reason);

/* A refusal as the status that it means to the refused. */
MUST_USE struct status frame_get_refused(const struct frame *frame, enum frame_refusal *refusal);

#endif
