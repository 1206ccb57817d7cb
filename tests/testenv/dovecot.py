"""Debian's Dovecot on loopback with one mailbox, a mock of a token service, and mail for both the logs and the mailbox.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import grp
import http.server
import imaplib
import itertools
import json
import os
import pathlib
import pwd
import shutil
import socket
import ssl
import subprocess
import threading
import time
import urllib.parse
from collections.abc import Iterator

from testenv.cluster import PASSING, Cluster, World
from testenv.slapd import make_certificate
from testenv.wait import check_equal, wait_for

USER, PASSWORD = "phishing@corp.example", 'the box\'s "pass" 5e1c 合言葉'
CLIENT, SECRET, SCOPE = "client-41", "a secret~&=+ of 100%41", "https://mail.corp.example/.default"
TOKEN = "t0k-" * 450  # Microsoft's are about so long.

COMMON = """
base_dir = {folder}/run
state_dir = {folder}/state
log_path = {folder}/imap.log
listen = 127.0.0.1
protocols = imap
ssl = required
default_login_user = {user}
default_internal_user = {user}
default_internal_group = {group}
mail_uid = {user}
mail_gid = {group}
first_valid_uid = 1
mail_fsync = never
maildir_very_dirty_syncs = yes
auth_mechanisms = plain xoauth2
auth_failure_delay = 0
service anvil {{
  chroot =
  unix_listener anvil-auth-penalty {{
    mode = 0
  }}
}}
service imap-login {{
  chroot =
  inet_listener imap {{
    port = 0
  }}
  inet_listener imaps {{
    port = {port}
  }}
}}
namespace inbox {{
  inbox = yes
  separator = .
  prefix = {prefix}
}}
"""
VERSIONS = {"2.3": """
ssl_cert = <{folder}/server.crt
ssl_key = <{folder}/server.key
mail_location = maildir:{folder}/mail
passdb {{
  driver = passwd-file
  mechanisms = plain
  args = {folder}/users
}}
passdb {{
  driver = oauth2
  mechanisms = xoauth2
  args = {folder}/oauth2
}}
userdb {{
  driver = static
  args = allow_all_users=yes
}}
""", "2.4": """dovecot_config_version = 2.4.0
dovecot_storage_version = 2.4.0
ssl_server_cert_file = {folder}/server.crt
ssl_server_key_file = {folder}/server.key
mail_driver = maildir
mail_path = {folder}/mail
passdb passwd-file {{
  passwd_file_path = {folder}/users
}}
oauth2 {{
{oauth2}
}}
userdb static {{
  allow_all_users = yes
}}
"""}


class TokenService(http.server.BaseHTTPRequestHandler):
    """Gives muster its token, and tells Dovecot whose it is."""

    def do_POST(self) -> None:
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        answer: dict = {"error": "invalid_client", "error_description": f"AADSTS7000215: {form.get('client_secret')}"}
        if form == {"grant_type": "client_credentials", "client_id": CLIENT, "client_secret": SECRET, "scope": SCOPE}:
            answer = {"access_token": TOKEN, "expires_in": 3599}
        elif form.get("token") == TOKEN:
            answer = {"email": USER}
        body = json.dumps(answer).encode()
        self.send_response(401 if "error" in answer else 200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *arguments: object) -> None:
        pass


class Dovecot:
    """Its certificate is for 127.0.0.1. With `capabilities` it announces only those."""

    def __init__(self, world: World, prefix: str = "", capabilities: str = "") -> None:
        self.world, self.port, self.numbers = world, world.free_port(), itertools.count(1)
        self.folder = pathlib.Path(world.directory, f"d{self.port}")
        self.owner = pwd.getpwnam("nobody") if os.geteuid() == 0 else pwd.getpwuid(os.geteuid())
        for name in ("mail", "mail/new", "mail/cur", "mail/tmp"):
            (self.folder / name).mkdir(parents=True)
            shutil.chown(self.folder / name, self.owner.pw_uid, self.owner.pw_gid)
        os.chmod(world.directory, 0o711)
        self.ca = make_certificate(str(self.folder), "ca")
        make_certificate(str(self.folder), "server", "-CA", "ca.crt", "-CAkey", "ca.key", "-addext",
                         "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE")
        self.url, self.token_port = f"imaps://127.0.0.1:{self.port}", self._serve_tokens(True)
        self.options = ["--url", self.url, "--user", USER, "--mailbox-ca", self.ca, "--password-file", "-"]
        self.oauth = ["--client-id", CLIENT, "--scope", SCOPE, "--token-url", f"https://127.0.0.1:{self.token_port}/t"]
        oauth2 = f"introspection_mode = post\nintrospection_url = http://127.0.0.1:{self._serve_tokens(False)}/\n"
        (self.folder / "oauth2").write_text(oauth2)
        self.set_password(PASSWORD)
        version = subprocess.check_output(["/usr/sbin/dovecot", "--version"], text=True)[:3]
        config = (VERSIONS[version] + COMMON).format(
            folder=self.folder, port=self.port, prefix=prefix, oauth2=oauth2, user=self.owner.pw_name,
            group=grp.getgrgid(self.owner.pw_gid).gr_name)
        (self.folder / "conf").write_text(config + (f"imap_capability = {capabilities}\n" if capabilities else ""))
        self.process = world.spawn(["/usr/sbin/dovecot", "-F", "-c", self.folder / "conf"], self.folder / "imap.log")
        wait_for("Dovecot listens", lambda: socket.create_connection(("127.0.0.1", self.port)), 30, (OSError,)).close()

    def _serve_tokens(self, with_tls: bool) -> int:
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), TokenService)
        if with_tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(self.folder / "server.crt", self.folder / "server.key")
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return server.server_port

    def set_password(self, password: str) -> None:
        (self.folder / "users").write_bytes(f"{USER}:{{PLAIN}}{password}\n".encode())

    def deliver(self, message: str, at_s: float | None = None) -> None:
        """As a mail server writes to a Maildir. By default the message arrived ten minutes ago."""
        draft = self.folder / f"mail/tmp/{1_700_000_000 + next(self.numbers)}.test"
        draft.write_bytes(message.encode())
        shutil.chown(draft, self.owner.pw_uid, self.owner.pw_gid)
        os.utime(draft, (at_s or time.time() - 600,) * 2)
        draft.rename(self.folder / "mail/new" / draft.name)

    @contextlib.contextmanager
    def session(self) -> Iterator[imaplib.IMAP4]:
        with imaplib.IMAP4_SSL("127.0.0.1", self.port) as imap:
            imap.authenticate("PLAIN", lambda _: f"\0{USER}\0{PASSWORD}".encode())
            yield imap

    def counts(self, *folders: str) -> list[int]:
        """The messages in each folder, without those that are flagged as deleted."""
        with self.session() as imap:
            return [len(imap.search(None, "UNDELETED")[1][0].split()) if imap.select(f'"{name}"')[0] == "OK" else 0
                    for name in folders or ("INBOX", "Collected", "Set aside")]

    def move_back(self, folder: str) -> None:
        with self.session() as imap:
            imap.select(f'"{folder}"')
            check_equal("the move", imap.uid("MOVE", "1:*", "INBOX")[0], "OK")


def original(campaign: str, mid: int, subject: str = "") -> str:
    return (f"From: it@{campaign}.example\nTo: u{mid}@corp.example\nSubject: {subject or f'About {campaign}'}\n"
            f"Message-ID: <{mid}@{campaign}.example>\n\nA private sentence. https://login.{campaign}.example/sso\n")


# Between two emails that are attached to one report().
NEXT_ATTACHED = "\n--B\nContent-Type: message/rfc822\n\n"


def report(reporter: str, attached: str, subject: str = "3|Look at this") -> str:
    """All reports have the same Message-ID."""
    return (f"From: {reporter}@corp.example\nTo: {USER}\nSubject: {subject}\nMessage-ID: <same@corp.example>\n"
            "MIME-Version: 1.0\nContent-Type: multipart/mixed; boundary=B\n\n--B\n\nIs this real?\n"
            f"--B\nContent-Type: message/rfc822\n\n{attached}\n--B--\n")


def logged(campaign: str, mid: int, ago_s: int = 1200, result: str = "delivered", **more: object) -> dict:
    """The record of original()."""
    at_ms, to = int(time.time() - ago_s) * 1000, f"u{mid}@corp.example"
    return {"serial": "ESA-1", "mid": mid, "revision": at_ms, "start_ms": at_ms, "last_ms": at_ms, "complete": True,
            "started": True, "finished": True, "disposition": result, "direction": "incoming",
            "sender": f"it@{campaign}.example", "recipients": [to], "recipient_count": 1,
            "outcomes": [{"rid": 0, "recipient": to, "disposition": result, "at_ms": at_ms}],
            "subject": f"About {campaign}", "message_id": f"<{mid}@{campaign}.example>", **more}


def collect(cluster: Cluster, deadline_s: float = 90) -> dict:
    """The mailbox's status after a whole check that began after this call."""
    since_ms = time.time() * 1000

    def checked() -> dict | None:
        status = cluster.call("mailbox.status")
        if status.get("checked_ms", 0) > since_ms:
            return status
        cluster.call("mailbox.collect")
        return None
    return wait_for("the mailbox is checked", checked, deadline_s, PASSING, 0.2)
