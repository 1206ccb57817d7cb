"""Stands between sshd and OpenSSH's sftp-server, and brings about one fault: sftp_relay.py FAULT NTH MARKS SERVER...

The fault concerns the NTH file that the client opens for writing:

    refuse-write   The server refuses the file's first write, as when another program fills the disk for a moment.
    flip-bit       The server accepts that write, but stores it with a flipped bit.
    stall          The server gets no request after that write, so that the test can kill a program at this point.
    refuse-syncs   The server refuses to sync this file and every later one.

The relay makes the server refuse a request by giving it a handle that is not open. Each file that has met the fault
gets a hard link in the folder MARKS. Once there is one, only syncs go on failing. The packets are those of
draft-ietf-secsh-filexfer-02.

SPDX-License-Identifier: Apache-2.0
"""
import os
import struct
import subprocess
import sys
from collections.abc import Iterator

OPEN, WRITE, EXTENDED = 3, 6, 200
FOR_WRITING = 0x02
SYNC = struct.pack(">I", 17) + b"fsync@openssh.com"
HEAD_SIZE = 5  # The type and the number of a request.
NO_HANDLE = struct.pack(">II", 4, 0x7fffffff)  # OpenSSH's handles have four bytes.


def read_requests() -> Iterator[bytes]:
    while len(size := sys.stdin.buffer.read(4)) == 4:
        yield sys.stdin.buffer.read(struct.unpack(">I", size)[0])


def path_to_write(request: bytes) -> bytes | None:
    if request[0] != OPEN:
        return None
    (size,) = struct.unpack_from(">I", request, HEAD_SIZE)
    path, flags = struct.unpack_from(f">{size}sI", request, HEAD_SIZE + 4)
    return path if flags & FOR_WRITING else None


def without_handle(request: bytes, at: int) -> bytes:
    return request[:at] + NO_HANDLE + request[at + len(NO_HANDLE):]


def with_fault(requests: Iterator[bytes], fault: str, nth: int, marks: str) -> Iterator[bytes]:
    opened: list[bytes] = []

    def mark() -> None:
        os.link(opened[-1], os.path.join(marks, str(len(os.listdir(marks)))))

    for request in requests:
        if path := path_to_write(request):
            opened.append(path)
        is_sync = request[0] == EXTENDED and request.startswith(SYNC, HEAD_SIZE)
        is_due_write = request[0] == WRITE and len(opened) == nth and not os.listdir(marks)
        if fault == "refuse-syncs" and is_sync and len(opened) >= nth:
            mark()
            yield without_handle(request, HEAD_SIZE + len(SYNC))
        elif fault == "refuse-write" and is_due_write:
            mark()
            yield without_handle(request, HEAD_SIZE)
        elif fault == "flip-bit" and is_due_write:
            mark()
            yield request[:-1] + bytes([request[-1] ^ 1])
        elif fault == "stall" and is_due_write:
            yield request
            mark()
            sys.stdin.buffer.read()
        else:
            yield request


def main(fault: str, nth: str, marks: str, *argv: str) -> None:
    with subprocess.Popen(argv, stdin=subprocess.PIPE) as server:
        for request in with_fault(read_requests(), fault, int(nth), marks):
            server.stdin.write(struct.pack(">I", len(request)) + request)
            server.stdin.flush()


if __name__ == "__main__":
    main(*sys.argv[1:])
