#!/usr/bin/python3 -BIS
"""A stand-in for ssh: it leads to OpenSSH's SFTP server on this machine, by a line that can have faults.

It appends "login" to the file $SFTP_LOG, and a line "VERB PATH" for each request, followed by offset and size for a
read or write. Besides SFTP's verbs there is "resume", which opens a file for writing without emptying it.
$SFTP_FAULTS is JSON:

    "refuse": [VERB, PATTERN, SKIP, COUNT]   after SKIP such requests, refuse the next COUNT
    "flip": PATTERN                          change a bit of what is written to such a file
    "cut": N                                 end the connection in place of request N
    "room": [FOLDER, BYTES]                  refuse writes beyond this size of the folder
    "awkward": true                          give half of what a read asks for, and answer in reverse order
    "without": "REQUEST,..."                 sftp-server's -P
    "greeting": TEXT                         print this first, as a shell's profile may

SPDX-License-Identifier: Apache-2.0
"""
import fnmatch
import json
import os
import pathlib
import select
import struct
import subprocess
import sys

VERBS = {3: "open", 4: "close", 5: "read", 6: "write", 11: "list", 12: "readdir", 13: "remove", 14: "mkdir",
         18: "rename"}
EXTENSIONS = {b"fsync@openssh.com": "sync", b"posix-rename@openssh.com": "rename"}
STATUS, HANDLE, EXTENDED, FAILURE, WRITE, TRUNCATE = 101, 102, 200, 4, 0x02, 0x10


def read_packet(fd: int) -> bytes:
    def read(size: int) -> bytes:
        data = b""
        while len(data) < size:
            data += os.read(fd, size - len(data)) or sys.exit(0)
        return data
    return read(int.from_bytes(read(4), "big"))


def write_packet(file, packet: bytes) -> None:
    file.write(struct.pack(">I", len(packet)) + packet)
    file.flush()


def split(fields: bytes) -> tuple[bytes, bytes]:
    """The first string, and the fields after it."""
    end = 4 + int.from_bytes(fields[:4], "big")
    return fields[4:end], fields[end:]


class Line:
    def __init__(self) -> None:
        self.faults = json.loads(os.environ.get("SFTP_FAULTS", "{}"))
        without = ["-P", self.faults["without"]] if "without" in self.faults else []
        self.server = subprocess.Popen(["/usr/lib/openssh/sftp-server", *without], stdin=subprocess.PIPE,
                                       stdout=subprocess.PIPE)
        self.log = open(os.environ["SFTP_LOG"], "a", buffering=1)
        self.paths: dict[bytes, str] = {}
        self.matches = 0

    def ask(self, request: bytes) -> bytes:
        write_packet(self.server.stdin, request)
        return read_packet(self.server.stdout.fileno())

    def refuses(self, verb: str, path: str, size: int) -> bool:
        if verb == "write" and "room" in self.faults:
            folder, room = self.faults["room"]
            return size + sum(file.stat().st_size for file in pathlib.Path(folder).rglob("*") if file.is_file()) > room
        refused, pattern, skip, count = self.faults.get("refuse", ["", "", 0, 0])
        if verb != refused or not fnmatch.fnmatch(path, pattern):
            return False
        self.matches += 1
        return skip < self.matches <= skip + count

    def answer(self, request: bytes) -> bytes:
        verb, (subject, rest) = VERBS.get(request[0]), split(request[5:])
        if request[0] == EXTENDED:
            verb, (subject, rest) = EXTENSIONS[subject], split(rest)
        if verb == "open" and rest[3] & (WRITE | TRUNCATE) == WRITE:
            verb = "resume"
        path = self.paths.get(subject) or subject.decode()
        place = struct.unpack(">QI", rest[:12]) if verb in ("read", "write") else ()
        print(verb, path, *place, file=self.log)
        if self.refuses(verb, path, place[1] if place else 0):
            return struct.pack(">B4sII7sI", STATUS, request[1:5], FAILURE, 7, b"refused", 0)
        if verb == "write" and fnmatch.fnmatch(path, self.faults.get("flip", "")):
            request = request[:-1] + bytes([request[-1] ^ 1])
        if verb == "read" and self.faults.get("awkward"):
            request = request[:-4] + struct.pack(">I", place[1] if place[1] < 4096 else place[1] // 2)
        answer = self.ask(request)
        if answer[0] == HANDLE:
            self.paths[split(answer[5:])[0]] = path
        return answer

    def serve(self) -> None:
        print("login", file=self.log)
        sys.stdout.buffer.write(self.faults.get("greeting", "").encode())
        write_packet(sys.stdout.buffer, self.ask(read_packet(0)))
        answers = []
        for _ in range(self.faults.get("cut", sys.maxsize)):
            answers.append(self.answer(read_packet(0)))
            while answers and not (self.faults.get("awkward") and select.select([0], [], [], 0)[0]):
                write_packet(sys.stdout.buffer, answers.pop())


if __name__ == "__main__":
    line = Line()
    try:
        line.serve()
    finally:
        line.server.stdin.close()
        line.server.wait()
