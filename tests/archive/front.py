"""What stands before a real OpenSearch in these tests: TLS and a password, as its security plug-in has them (the
package of conda-forge lacks it), and faults on request.

SPDX-License-Identifier: Apache-2.0
"""
import base64
import dataclasses
import http.client
import http.server
import pathlib
import secrets
import ssl
import subprocess
import threading
from collections.abc import Callable

USER, PASSWORD = "muster", "a password of the archive: 5e1f"


@dataclasses.dataclass(frozen=True)
class Request:
    method: str
    path: str
    body: bytes
    connection: ssl.SSLSocket | None = dataclasses.field(default=None, compare=False, repr=False)  # The caller's.


# A code and a body. None: the connection is closed instead.
Answer = tuple[int, bytes] | None


def make_certificate(folder: pathlib.Path, name: str = "IP:127.0.0.1") -> pathlib.Path:
    """Its own CA. The key lies beside it."""
    path = folder / f"{secrets.token_hex(4)}.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", "/CN=archive", "-addext", f"subjectAltName={name}", "-days", "999", "-out", path,
                    "-keyout", path.with_suffix(".key")], check=True, capture_output=True)
    return path


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "Front"

    def answer(self) -> None:
        request = Request(self.command, self.path, self.rfile.read(int(self.headers.get("Content-Length", 0))),
                          self.connection)
        expected = "Basic " + base64.b64encode(f"{USER}:{self.server.password}".encode()).decode()
        found = self.server.fault(request) if self.headers["Authorization"] == expected else (401, b"Unauthorized")
        if found is None:
            self.close_connection = True
            return
        self.send_response(found[0])
        self.send_header("Content-Length", str(len(found[1])))
        self.end_headers()
        self.wfile.write(found[1])

    do_DELETE = do_GET = do_POST = do_PUT = answer

    def log_message(self, *_arguments: object) -> None:
        pass


class Front(http.server.ThreadingHTTPServer):
    """`fault` answers each request; `forward` is what it does normally."""

    def __init__(self, port: int, certificate: pathlib.Path) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.port = port
        self.password = PASSWORD
        self.fault: Callable[[Request], Answer] = self.forward
        self.url = f"https://127.0.0.1:{self.server_address[1]}"
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, certificate.with_suffix(".key"))
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def forward(self, request: Request) -> Answer:
        link = http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)
        try:
            link.request(request.method, request.path, request.body or None, {"Content-Type": "application/json"})
            answer = link.getresponse()
            return answer.status, answer.read()
        except OSError:
            return None
        finally:
            link.close()

    def handle_error(self, *_arguments: object) -> None:
        """Clients hang up: they distrust the certificate, or are killed."""
