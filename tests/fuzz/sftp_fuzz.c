/*
 * Fuzzing the answers of an SFTP server. A server's whole side of a dialogue is prepared, and the input changes it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <sys/socket.h>
#include <unistd.h>

#include "backup/sftp_copy.h"
#include "base/text.h"
#include "fuzz_input.h"

#define ANSWER_SIZE_MAX 512U
#define CONTENT "contents"

/* A packet without its size. The digits are octal, because an escape in hex has no end. */
#define ANSWER(text)                                                                               \
    {                                                                                              \
        (text), sizeof(text) - 1                                                                   \
    }
#define STATUS(id, result) ANSWER("\145\0\0\0" id "\0\0\0" result "\0\0\0\3why\0\0\0\0")
#define HANDLE(id) ANSWER("\146\0\0\0" id "\0\0\0\1h")

static const struct slice answers[] = {
    ANSWER("\2\0\0\0\3\0\0\0\21fsync@openssh.com\0\0\0\0011"),
    /* A listing, of one file with all kinds of attributes. */
    HANDLE("\4"),
    ANSWER("\150\0\0\0\5\0\0\0\1\0\0\0\6a.pack\0\0\0\1-\200\0\0\17\0\0\0\0\0\0\0\10\0\0\0\0\0\0\0\0"
           "\0\0\201\200\0\0\0\0\0\0\0\0\0\0\0\1\0\0\0\1k\0\0\0\1v"),
    STATUS("\6", "\1"),
    STATUS("\7", "\0"),
    /* A download, with a short read. */
    HANDLE("\10"),
    ANSWER("\147\0\0\0\11\0\0\0\4cont"),
    ANSWER("\147\0\0\0\12\0\0\0\4ents"),
    STATUS("\13", "\0"),
    /* An upload: write, sync and close, reading back, and a rename that needs the old file to make way. */
    HANDLE("\14"),
    STATUS("\15", "\0"),
    STATUS("\16", "\0"),
    STATUS("\17", "\0"),
    HANDLE("\20"),
    ANSWER("\147\0\0\0\21\0\0\0\10" CONTENT),
    STATUS("\22", "\1"),
    STATUS("\23", "\0"),
    STATUS("\24", "\4"),
    STATUS("\25", "\0"),
    STATUS("\26", "\0"),
    STATUS("\27", "\0"),
    STATUS("\30", "\0"),
};
#define ANSWER_COUNT (sizeof answers / sizeof answers[0])

/* Each answer is a message of its own, so the client gets the next one only when it waits for it. True if none was changed. */
static bool send_answers(struct fuzz_input *input, int fd)
{
    const size_t changed = fuzz_u8(input) % (ANSWER_COUNT + 1);
    const bool keeps_frame = fuzz_u8(input) % 4U != 0;
    for (size_t i = 0; i < ANSWER_COUNT; i++) {
        uint8_t packet[4 + ANSWER_SIZE_MAX] = {0, 0, 0, (uint8_t)answers[i].size};
        size_t size = answers[i].size;
        memcpy(packet + 4, answers[i].data, size);
        if (i == changed && keeps_frame) {
            fuzz_patches(input, packet + 4, &size, ANSWER_SIZE_MAX);
            packet[2] = (uint8_t)(size >> 8U);
            packet[3] = (uint8_t)size;
        }
        size += 4;
        if (i == changed && !keeps_frame) {
            fuzz_patches(input, packet, &size, sizeof packet);
        }
        fuzz_must(send(fd, packet, size, 0) == (ssize_t)size, "an answer is sent");
    }
    (void)shutdown(fd, SHUT_WR);
    return changed == ANSWER_COUNT;
}

static void check_status(struct status status, bool is_unchanged)
{
    fuzz_must(!is_unchanged || !failed(status), "the dialogue that was not changed succeeds");
    for (const char *at = status.message; *at != '\0'; at++) {
        fuzz_must(*at >= ' ' && *at <= '~', "a reason can be shown on a terminal");
    }
}

static void talk(struct sftp_link *link, bool is_unchanged)
{
    struct arena arena = {0};
    struct buffer bytes = {0};
    struct sftp_listing listing;
    const struct sftp_download download = {.path = "a", .size = sizeof CONTENT - 1};
    const struct sftp_upload upload = {.path = "b", .bytes = CONTENT, .size = sizeof CONTENT - 1};
    check_status(sftp_link_init(link), is_unchanged);
    check_status(sftp_list(link, "", &arena, &listing), is_unchanged);
    fuzz_must(!is_unchanged || (listing.count == 1 && listing.files[0].size == 8),
              "the file is listed");
    for (size_t i = 0; i < listing.count; i++) {
        const struct slice name = slice_of(listing.files[i].name);
        fuzz_must(name.size > 0 && name.size <= SFTP_NAME_SIZE_MAX &&
                      slice_before_any(name, "/\\ \r\n\033").size == name.size,
                  "a name stays within its folder, and can be shown");
    }
    check_status(sftp_download(link, &download, &bytes), is_unchanged);
    fuzz_must(bytes.size <= download.size, "no more comes than was asked for");
    check_status(sftp_upload(link, &upload), is_unchanged);
    buffer_release(&bytes);
    arena_release(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fuzz_input input = {.at = data, .left = size};
    int ends[2];
    fuzz_must(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends) == 0, "there is a socket");
    struct sftp_link link = {.fd = ends[0], .folder = "/vault"};
    talk(&link, send_answers(&input, ends[1]));
    sftp_link_release(&link);
    (void)close(ends[0]);
    (void)close(ends[1]);
    return 0;
}
