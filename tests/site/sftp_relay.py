"""Stands between sshd and OpenSSH's sftp-server, and brings about one fault: sftp_relay.py FAULT NTH MARK SERVER

    write   The server refuses the NTH write, as when another program fills the disk for a moment.
    sync    The server refuses every sync.
    stall   The server gets no request from the NTH write on, so that the test can kill a program at that point.

The relay makes the server refuse a request by giving it a handle that is not open. It creates the file MARK when the
fault has been met. After that, only syncs go on failing. The packets are those of draft-ietf-secsh-filexfer-02.

SPDX-License-Identifier: Apache-2.0
"""
import os
import struct
import subprocess
import sys

WRITE = bytes([6])
EXTENDED = bytes([200])
SYNC = struct.pack(">I", 17) + b"fsync@openssh.com"
HEAD_SIZE = 5  # The type and the number of a request.
NO_HANDLE = struct.pack(">II", 4, 0x7fffffff)  # OpenSSH's handles have four bytes.


def without_handle(request: bytes, at: int) -> bytes:
    return request[:at] + NO_HANDLE + request[at + len(NO_HANDLE):]


def relay(fault: str, nth: int, mark: str, server: subprocess.Popen) -> None:
    client, writes = sys.stdin.buffer, 0
    while len(size := client.read(4)) == 4:
        request = changed = client.read(struct.unpack(">I", size)[0])
        writes += request.startswith(WRITE)
        is_due = request.startswith(WRITE) and writes == nth and not os.path.exists(mark)
        if fault == "sync" and request.startswith(EXTENDED) and request.startswith(SYNC, HEAD_SIZE):
            changed = without_handle(request, HEAD_SIZE + len(SYNC))
        elif fault != "sync" and is_due:
            changed = without_handle(request, HEAD_SIZE)
        if changed != request:
            open(mark, "wb").close()
        if fault == "stall" and is_due:
            client.read()
            return
        server.stdin.write(size + changed)
        server.stdin.flush()


if __name__ == "__main__":
    with subprocess.Popen(sys.argv[4:], stdin=subprocess.PIPE) as started:
        relay(sys.argv[1], int(sys.argv[2]), sys.argv[3], started)
