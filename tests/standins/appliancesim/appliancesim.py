#!/usr/bin/python3
"""A simulated appliance: its command line behind a real SSH server, and its REST API (rest_api.py), on loopback.
It shares no code with muster.

Banner, prompts, pager, `version` and the form of menus follow published transcripts and clients. The commands
`cloudserviceconfig` and `threatresponseconfig` and their verbs are INFERRED: no public source confirms them.

    appliancesim.py --directory FOLDER --serial SERIAL [--host NAME]

FOLDER/endpoints.json then has `ssh`, `host_key`, `rest`, `certificate` (its pin), `ca` (a file), `plain_rest`,
`anonymous_rest` and `admin`. At the URL `admin`, GET returns the fields of `State`, and POST sets those that its JSON
names. That is how an appliance registers or joins a cluster unannounced.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import asyncio
import contextlib
import dataclasses
import glob
import http
import json
import os
import ssl
import warnings

from certificates import Certificates
from rest_api import Refusal, RestApi, RestState

with warnings.catch_warnings():
    warnings.simplefilter("ignore")  # Of ciphers that asyncssh knows and nobody here uses.
    import asyncssh

PAGER = "-Press Any Key For More-"
VERBS = {
    "off": ["ENABLE"],
    "not_registered": ["DISABLE", "REGISTER", "SETTRS"],
    "registered": ["DISABLE", "DEREGISTER", "SETTRS"],
}
QUESTIONS = {
    "yes_no": "Do you want to enable the service? [Y]> ",
    "numbered": "What would you like to do?\n1. Switch modes to edit at the cluster.\n2. Start anew here.\n[1]> ",
    "text": "Choose the operation you want to perform:\n- REGISTER - Register.\nEnter the token:\n[]> ",
}


def owner_of(port: int, own_port: int) -> int:
    """The process that connects from this port, as the kernel says; 0 if it has gone. Only root sees a musterd."""
    with open("/proc/net/tcp", encoding="ascii") as file:
        sockets = {f"socket:[{row[9]}]" for row in map(str.split, file)
                   if row[1].endswith(f":{port:04X}") and row[2].endswith(f":{own_port:04X}")}
    for path in glob.iglob("/proc/[0-9]*/fd/*"):
        with contextlib.suppress(OSError):
            if os.readlink(path) in sockets:
                return int(path.split("/")[2])
    return 0


@dataclasses.dataclass
class State(RestState):
    registration: str = "not_registered"  # A key of VERBS.
    command: str = "cloudserviceconfig"  # The one that it knows.
    user_key: str = ""  # Of the user "muster".
    banner: str = ""  # Before the welcome.
    page_lines: int = 0  # 0: no pager.
    split: bool = False  # Each byte in a packet of its own.
    delay_s: float = 0  # That each request to the REST API takes.

    # Faults.
    verbs: list[str] = dataclasses.field(default_factory=list)  # Instead of those of `registration`.
    fault: str = ""  # Instead of the menu: a key of QUESTIONS, cut, silence or endless.
    host_key: str = "first"  # Or second, or sha1: an RSA key with the signature ssh-rsa only.
    user_signatures: str = ""  # sha1: it takes only ssh-rsa from users, whatever its host key. Set with `host_key`.
    hangs_up: bool = False  # At a wrong key it disconnects instead of refusing.
    # An HTTP status, html or silence, without an effect; ignored: success without an effect; lost, cut, endless or
    # late_500: after the effect.
    rest_fault: str = ""
    rest_fault_on: str = ""  # The start of the `requests` that it hits.
    rest_body: str = ""  # Instead of the reply's own; in Latin-1, so that it can be any bytes.
    rest_certificate: str = "first"  # See Certificates.
    # Wait here until the field changes: "login", "shell", "pager", a typed line, "before POST", "after GET", ...
    # The request for the serial number, with which a new login begins, is "tracking" instead of "GET".
    hold_at: str = ""
    notes_callers: bool = False

    # What happened.
    held: int = 0
    connections: int = 0
    keys_offered: int = 0
    typed: list[str] = dataclasses.field(default_factory=list)  # Lines; "pager:X" for a key at the pager.
    requests: list[str] = dataclasses.field(default_factory=list)  # "GET health"; without the query.
    callers: list[tuple[str, int]] = dataclasses.field(default_factory=list)  # "ssh" or "rest", and the process.

    def note_caller(self, kind: str, connection: asyncssh.SSHServerConnection | asyncio.StreamWriter) -> None:
        if self.notes_callers:
            self.callers.append((kind, owner_of(*(connection.get_extra_info(end)[1]
                                                  for end in ("peername", "sockname")))))

    async def reach(self, step: str) -> None:
        if self.hold_at and self.hold_at == step:
            self.held += 1
            while self.hold_at == step:
                await asyncio.sleep(0.02)


class Terminal:
    """One login."""

    def __init__(self, state: State, process: asyncssh.SSHServerProcess) -> None:
        self.state = state
        self.process = process
        self.mode = state.mode

    async def write(self, text: str) -> None:
        output = text.replace("\n", "\r\n").encode()
        for part in [output[i:i + 1] for i in range(len(output))] if self.state.split else [output]:
            self.process.stdout.write(part)
            await self.process.stdout.drain()
            await asyncio.sleep(0)

    async def read_key(self) -> str:
        key = await self.process.stdin.read(1)
        if not key:
            raise EOFError
        return key.decode("latin-1")

    async def print(self, text: str) -> None:
        for number, line in enumerate(text.splitlines(keepends=True)):
            if self.state.page_lines and number and number % self.state.page_lines == 0:
                await self.write(PAGER)
                self.state.typed.append("pager:" + await self.read_key())
                await self.state.reach("pager")
                await self.write("\r" + " " * len(PAGER) + "\r")
            await self.write(line)

    async def ask(self, prompt: str) -> str:
        await self.print(prompt)
        line = ""
        try:
            while (key := await self.read_key()) not in "\r\n":
                line += key
        except (EOFError, asyncssh.Error):
            if line:
                self.state.typed.append(line)
            raise
        self.state.typed.append(line)
        await self.state.reach(line or "empty line")
        await self.write(line + "\n")
        return line

    def prompt(self) -> str:
        name = self.state.host if self.mode == "Machine" else "Main_" + self.mode
        return f"{self.state.host}> " if self.mode == "standalone" else f"({self.mode} {name})> "

    async def menu(self) -> None:
        state = self.state
        lines = "".join(f"- {verb} - See Network > Cloud Service Settings.\n"
                        for verb in state.verbs or VERBS[state.registration])
        menu = "\nChoose the operation you want to perform:\n" + lines
        if state.fault in QUESTIONS:
            await self.ask(QUESTIONS[state.fault])
        elif state.fault == "cut":
            await self.print(menu)
            raise EOFError
        elif state.fault == "silence":
            await self.ask("")
        elif state.fault == "endless":
            while True:
                await self.write(menu * 100)
        else:
            await self.ask(menu + "[]> ")

    async def run(self) -> None:
        state = self.state
        await state.reach("shell")
        await self.print(f"{state.banner}AsyncOS {state.release} for Cisco C100V\n\n"
                         "Welcome to this simulated appliance\n")
        while (line := await self.ask("\n" + self.prompt())) != "exit":
            if line == "version":
                await self.print("\nCurrent Version\n===============\nProduct: Cisco C100V Secure Email Gateway\n"
                                 f"Model: C100V\nVersion: {state.release}\nSerial #: {state.serial}\n")
            elif line == state.command:
                await self.menu()
            elif line == f"clustermode machine {state.host}" and self.mode != "standalone":
                self.mode = "Machine"
            elif line:
                await self.print(f"\nUnknown command or missing feature key: {line.split()[0]}\n")


class Logins(asyncssh.SSHServer):
    def __init__(self, state: State) -> None:
        self.state = state

    def connection_made(self, conn: asyncssh.SSHServerConnection) -> None:
        self.state.connections += 1
        self.state.note_caller("ssh", conn)
        self.connection = conn

    def begin_auth(self, username: str) -> bool:
        self.connection.send_auth_banner("For authorised users only.\nnot-a-prompt> ")
        return True

    def public_key_auth_supported(self) -> bool:
        return True

    async def validate_public_key(self, username: str, key: asyncssh.SSHKey) -> bool:
        self.state.keys_offered += 1
        await self.state.reach("login")
        offered = key.export_public_key().decode().split()[:2]
        is_known = username == "muster" and offered == self.state.user_key.split()[:2]
        if not is_known and self.state.hangs_up:
            self.connection.disconnect(asyncssh.DISC_NO_MORE_AUTH_METHODS_AVAILABLE, "Too many failures")
        return is_known


async def read_request(reader: asyncio.StreamReader) -> tuple[str, str, dict[str, str], bytes]:
    first, *lines = (await reader.readuntil(b"\r\n\r\n")).decode("latin-1").strip().split("\r\n")
    method, target, _ = first.split(" ")
    headers = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in lines)}
    return method, target, headers, await reader.readexactly(int(headers.get("content-length", 0)))


def head_of(code: int, size: int, kind: str = "application/json") -> bytes:
    return (f"HTTP/1.1 {code} {http.HTTPStatus(code).phrase}\r\nContent-Type: {kind}\r\nContent-Length: {size}\r\n"
            "Connection: close\r\n\r\n").encode()


class RestServer:
    """One request a connection, and the faults."""

    def __init__(self, state: State, certificates: Certificates) -> None:
        self.state = state
        self.api = RestApi(state)
        contexts = certificates.contexts
        # OpenSSL calls this even for a client that names no server.
        contexts["first"].sni_callback = lambda tls, *_: setattr(tls, "context", contexts[state.rest_certificate])

    async def respond(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        state = self.state
        state.note_caller("rest", writer)
        method, target, headers, content = await read_request(reader)
        state.requests.append(f"{method} {target.removeprefix(state.base()).partition('?')[0]}")
        fault = state.rest_fault if state.requests[-1].startswith(state.rest_fault_on) else ""
        step = "tracking" if "message-tracking" in state.requests[-1] else method
        await state.reach("before " + step)
        await asyncio.sleep(state.delay_s)
        if fault == "silence":
            await reader.read()
            return
        if fault == "html":
            page = b"<html><body>Please sign in</body></html>"
            writer.write(head_of(200, len(page), "text/html") + page)
            return
        if fault.isdigit():
            code, reply = Refusal(int(fault), "A simulated fault.").reply
        elif fault == "ignored":
            code, reply = 200, {"data": {"message": "Done"}}
        else:
            code, reply = self.api.answer(method, target, headers, content)
        await state.reach("after " + step)
        body = (state.rest_body or json.dumps(reply)).encode("latin-1")
        if fault == "endless":
            writer.write(head_of(code, 1 << 40))
            while True:
                writer.write(b" " * 65536)
                await writer.drain()
                await asyncio.sleep(0)
        elif fault != "lost":
            writer.write(head_of(500 if fault == "late_500" else code, len(body) + (fault == "cut")) + body)

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            await self.respond(reader, writer)
        except (EOFError, OSError, ValueError):
            pass
        writer.close()

    async def listen(self, tls: ssl.SSLContext | None) -> str:
        server = await asyncio.start_server(self.serve, "127.0.0.1", 0, ssl=tls)
        return f"{'https' if tls else 'http'}://127.0.0.1:{server.sockets[0].getsockname()[1]}"


class Appliance:
    def __init__(self, state: State) -> None:
        self.state = state
        self.keys = {name: asyncssh.generate_private_key("ssh-ed25519") for name in ("first", "second")}
        self.port = 0
        self.server: asyncssh.SSHAcceptor | None = None

    async def serve(self, process: asyncssh.SSHServerProcess) -> None:
        try:
            if process.term_type and process.command is None:
                await Terminal(self.state, process).run()
        except (EOFError, OSError, asyncssh.Error):
            pass
        process.exit(0)

    async def listen(self) -> None:
        """Again on the same port, with the host key that the state names."""
        name = self.state.host_key
        if name not in self.keys:
            self.keys[name] = asyncssh.generate_private_key("ssh-rsa", key_size=2048)
        pairs = asyncssh.load_keypairs([self.keys[name]])
        old = {}
        if name == "sha1":
            pairs[0].host_key_algorithms = [b"ssh-rsa"]
        if "sha1" in (name, self.state.user_signatures):
            old = {"signature_algs": ["ssh-rsa"]}
        if self.server:
            self.server.close()
        self.server = await asyncssh.listen("127.0.0.1", self.port, server_factory=lambda: Logins(self.state),
                                            server_host_keys=pairs, process_factory=self.serve, encoding=None,
                                            line_editor=False, gss_host=None, config=None, reuse_address=True, **old)
        self.port = self.server.sockets[0].getsockname()[1]

    async def administer(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        changes = json.loads((await read_request(reader))[-1] or "{}")
        known = changes.keys() <= vars(self.state).keys()
        if known:
            vars(self.state).update(changes)
        if known and "dictionaries" in changes:
            self.state.save_cluster()
        self.state.load_cluster()
        if known and "host_key" in changes:
            await self.listen()
        body = json.dumps({**vars(self.state), "fingerprint": self.keys[self.state.host_key].get_fingerprint()})
        writer.write(f"HTTP/1.0 {'200 OK' if known else '400 Unknown field'}\r\n\r\n{body}".encode())
        writer.close()


async def main() -> None:
    parser = argparse.ArgumentParser(description="A simulated appliance.")
    parser.add_argument("--directory", required=True)
    parser.add_argument("--serial", required=True)
    parser.add_argument("--host", default="esa.example")
    options = parser.parse_args()
    appliance = Appliance(State(options.serial, options.host))
    await appliance.listen()
    certificates = Certificates(options.directory)
    rest = RestServer(appliance.state, certificates)
    admin = await asyncio.start_server(appliance.administer, "127.0.0.1", 0)
    path = os.path.join(options.directory, "endpoints.json")
    with open(path + ".new", "w", encoding="utf-8") as file:
        json.dump({"ssh": f"127.0.0.1:{appliance.port}", "host_key": appliance.keys["first"].get_fingerprint(),
                   "rest": await rest.listen(certificates.contexts["first"]), "plain_rest": await rest.listen(None),
                   "anonymous_rest": await rest.listen(certificates.anonymous),
                   "certificate": certificates.pins["first"], "ca": certificates.ca_path,
                   "admin": f"http://127.0.0.1:{admin.sockets[0].getsockname()[1]}"}, file)
    os.rename(path + ".new", path)
    await admin.serve_forever()


if __name__ == "__main__":
    asyncio.run(main())
