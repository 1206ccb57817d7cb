#!/usr/bin/env python3
"""A connector program, simulated: the five calls of the vendor's, on loopback, and what may go wrong with them.

    connectorsim.py --directory DIR [--port N]

DIR must exist. The program writes its URL to DIR/url when it listens, keeps its context in DIR/context.json, as the
real one keeps it over a restart, and ends with SIGTERM. README.md says what of it is known.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import hashlib
import http.server
import json
import os
import signal
import socket
import struct
import sys
import threading
import time

CONTEXT_KEYS = {"clientInfo": {"version", "description", "name", "guid", "type", "ip"},
                "settings": {"client", "exchange"}}
NAMES = {("GET", "/v1/contexts"): "look", ("POST", "/v1/contexts/"): "create",
         ("POST", "/v1/contexts/default/activations"): "activate", ("DELETE", "/v1/contexts/default"): "delete",
         ("POST", "/v1/action?type=reset"): "reset", ("POST", "/v1/action?type=shutdown"): "shutdown"}


class Connector:
    """What the program remembers, and what the cloud behind it has seen."""

    def __init__(self, directory):
        self.path = os.path.join(directory, "context.json")
        self.lock = threading.Lock()
        self.faults = []
        self.calls = []  # Names, in order.
        self.kept = {"context": None, "registered": False, "used_tokens": [], "registrations": 0, "resets": 0}
        if os.path.exists(self.path):
            with open(self.path, encoding="utf-8") as file:
                self.kept = json.load(file)

    def keep(self):
        with open(self.path + ".new", "w", encoding="utf-8") as file:
            json.dump(self.kept, file)
        os.replace(self.path + ".new", self.path)

    def take_fault(self, name):
        for fault in self.faults:
            if fault["call"] == name and fault["count"] > 0:
                fault["count"] -= 1
                fault["fired"] += 1
                return fault
        return None

    # ---- The calls: status and text ----

    def look(self, _body):
        return 200, ""

    def create(self, body):
        if self.kept["context"] is not None:
            return 409, "context exists"
        for part, keys in CONTEXT_KEYS.items():
            if not isinstance(body, dict) or set(body.get(part, {})) != keys:
                return 400, f"{part}: wrong keys"
        self.kept["context"] = body
        return 201, '{"id":"default"}'

    def activate(self, body):
        token = body.get("token") if isinstance(body, dict) else None
        if self.kept["context"] is None:
            return 404, "no such context"
        if self.kept["registered"]:
            return 409, "already registered"
        if not isinstance(token, str) or not 1 <= len(token) <= 32:
            return 400, "no token"
        digest = hashlib.sha256(token.encode()).hexdigest()  # Tests look for tokens in every file.
        if digest in self.kept["used_tokens"]:
            return 400, f"token {token} was used already"
        self.kept["used_tokens"].append(digest)
        self.kept["registered"] = True
        self.kept["registrations"] += 1
        return 200, "registered"

    def delete(self, _body):
        if self.kept["context"] is None:
            return 404, "no such context"
        self.kept.update(context=None, registered=False)
        return 204, ""

    def reset(self, _body):
        self.kept["resets"] += 1
        return 200, ""

    def carry_out(self, name, body):
        with self.lock:
            answer = getattr(self, name)(body)
            self.keep()
            return answer


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        """Tokens are in no log."""

    def answer(self, status, text):
        body = text.encode()
        self.send_response(status)
        if status != 204:
            self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body if status != 204 else b"")

    def cut(self):
        """End the connection without an answer."""
        self.close_connection = True
        self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.connection.close()

    def read_body(self):
        text = self.rfile.read(int(self.headers.get("Content-Length", "0")))
        try:
            return json.loads(text) if text else None
        except ValueError:
            return text.decode(errors="replace")

    def serve(self):
        body = self.read_body()
        if self.path.startswith("/sim/"):
            self.administer(body)
            return
        connector = self.server.connector
        name = NAMES.get((self.command, self.path))
        if name is None:
            self.answer(404, "404 page not found")
            return
        with connector.lock:
            connector.calls.append(name)
            fault = connector.take_fault(name)
        if fault is not None and fault["delay_s"]:
            time.sleep(fault["delay_s"])
        if fault is not None and fault["action"] == "status":
            self.answer(fault["status"], fault["text"])
        elif fault is not None and fault["action"] == "close":
            self.cut()
        elif name == "shutdown":
            self.cut()
            os.kill(os.getpid(), signal.SIGTERM)
        else:
            status, text = connector.carry_out(name, body)
            if fault is not None and fault["action"] == "close_after":
                self.cut()
            else:
                self.answer(status, fault["text"] if fault is not None and fault["text"] else text)

    def administer(self, body):
        """The test's side: GET /sim/state, POST and DELETE /sim/faults."""
        connector = self.server.connector
        with connector.lock:
            if self.command == "POST" and self.path == "/sim/faults":
                connector.faults.append({"action": "status", "status": 500, "text": "", "count": 1, "delay_s": 0,
                                         "fired": 0, **body})
            elif self.command == "DELETE" and self.path == "/sim/faults":
                connector.faults = []
            state = {**connector.kept, "used_tokens": len(connector.kept["used_tokens"]), "calls": connector.calls,
                     "fired": sum(fault["fired"] for fault in connector.faults)}
        self.answer(200, json.dumps(state))

    do_GET = do_POST = do_DELETE = serve


def main():
    parser = argparse.ArgumentParser(description="A simulated connector program, for tests and demonstrations only.")
    parser.add_argument("--directory", required=True)
    parser.add_argument("--port", type=int, default=0, help="default: the kernel chooses")
    options = parser.parse_args()
    server = http.server.ThreadingHTTPServer(("127.0.0.1", options.port), Handler)
    server.daemon_threads = True
    server.connector = Connector(options.directory)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    path = os.path.join(options.directory, "url")
    with open(path + ".new", "w", encoding="utf-8") as file:
        file.write(f"http://127.0.0.1:{server.server_port}")
    os.replace(path + ".new", path)
    server.serve_forever()


if __name__ == "__main__":
    main()
