"""Notices through a mail relay, which is Debian's aiosmtpd on the loopback address.

SPDX-License-Identifier: Apache-2.0
"""
import concurrent.futures
import ctypes
import datetime
import email
import email.policy
import json
import os
import pathlib
import re
import ssl
import subprocess
import time
from typing import Any

import pytest
from aiosmtpd.controller import Controller
from aiosmtpd.smtp import SMTP, AuthResult, Envelope, LoginPassword, Session

from testenv.cluster import Node, World
from testenv.fake_node import Checker
from testenv.feed import Feed
from testenv.log_lines import bare_lines
from testenv.privileges import require
from testenv.wait import PATIENCE, check_equal, contains

PASSWORD = "p@ss: wörd"
CLONE_NEWNET = 0x40000000


class Relay:
    """It knows nobody called `gone`, and takes no mail with SPAM in it."""

    def __init__(self, world: World, port: int = 0, host: str = "127.0.0.1", **options: Any) -> None:
        self.mails: list[tuple[Envelope, bool]] = []  # And whether it came over TLS.
        self.logins: list[LoginPassword] = []
        self.greylisted: set[str] = set()
        port = port or world.free_port(host)
        self.address = f"{host}:{port}"
        server = Controller(self, host, port, server_hostname="relay.test", ready_timeout=30 * PATIENCE,
                            authenticator=self.authenticate, **options)
        server.start()
        world.cleanups.append(server.stop)

    def authenticate(self, *call: Any) -> AuthResult:
        self.logins.append(call[-1])
        return AuthResult(success=call[-1] == (b"ann", PASSWORD.encode()), handled=False)

    async def handle_RCPT(self, _server: SMTP, _session: Session, envelope: Envelope, address: str, _: list) -> str:
        if address.startswith("gone@"):
            return "550 5.1.1 User unknown"
        if address in self.greylisted:
            return "450 4.2.0 Greylisted"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server: SMTP, _session: Session, envelope: Envelope) -> str:
        if b"SPAM" in envelope.content:
            return "554 5.7.1 Looks like spam"
        self.mails.append((envelope, server.transport.get_extra_info("ssl_object") is not None))
        return "250 OK"


@pytest.fixture
def tls(world: World) -> ssl.SSLContext:
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", "/CN=relay", "-addext", "subjectAltName=IP:127.0.0.1,IP:127.0.0.2", "-keyout",
                    "relay.key", "-out", "relay.pem"], cwd=world.directory, check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"{world.directory}/relay.pem", f"{world.directory}/relay.key")
    return context


def sending(relay: str, *options: str, text: str = "x", to: str = "ops@example.com") -> list[str]:
    return ["notify", "send", text, f"--mail={to}", f"--smtp={relay}", *options]


def test_a_notice_arrives_as_it_was_written(world: World) -> None:
    c, relay = Checker(world), Relay(world)
    text = "給与明細のお知らせ =41\r\nBcc: eve@example.net\r\n.\r\n" + "." * 1200 + " "
    c.run("Japanese", sending(relay.address, text=text, to="ops@example.com, Bob <bob@example.org>"))
    ((envelope, _),) = relay.mails
    check_equal("the envelope", (envelope.mail_from, envelope.rcpt_tos),
                ("muster@example.com", ["ops@example.com", "bob@example.org"]))
    mail = email.message_from_bytes(envelope.content, policy=email.policy.default)
    contains(mail["Subject"], "WARNING: 給与明細のお知らせ =41??Bcc")
    check_equal("its headers", (mail["From"], mail["Bcc"], mail["Date"].defects, mail["Message-ID"].defects),
                ("muster@example.com", None, (), ()))
    check_equal("its text", mail.get_content().splitlines()[0], "WARNING: " + text.replace("\r\n", "??"))
    check_equal("lines that a relay could refuse", [line for line in envelope.content.split(b"\r\n")
                                                    if len(line) > 76 or b"\n" in line or not line.isascii()], [])
    c.run("a sender", sending(relay.address, "--mail-from=Logs <logs@example.org>"))
    check_equal("the sender", relay.mails[-1][0].mail_from, "logs@example.org")


def test_refusals_have_their_reason(world: World) -> None:
    c, relay = Checker(world), Relay(world)
    c.run("the text", sending(relay.address, text="SPAM"), code=1, err=["554 5.7.1 Looks like spam"])
    c.run("the recipient", sending(relay.address, to="gone@example.com"), code=1, err=["550 5.1.1 User unknown"])
    c.run("no TLS", sending(f"starttls://{relay.address}"), code=1, err=["does not offer STARTTLS"])
    for wrong in (f"http://{relay.address}", f"ann:hunter2@{relay.address}", f"{relay.address}/x", "[", "smtps://"):
        c.run(wrong, sending(wrong), code=2, err=["--smtp takes"], not_out=["hunter2"])
    for wrong in ("root", "a@example.com\r\nDATA", "a@example.com> NOTIFY=NEVER", "a@", "a@example.com,,"):
        c.run(wrong, sending(relay.address, to=wrong), code=2)
        c.run(wrong, sending(relay.address, f"--mail-from={wrong}"), code=2)
    check_equal("mails", relay.mails, [])


def test_a_refused_recipient_costs_the_others_nothing(world: World, node: Node) -> None:
    relay = Relay(world)
    node.muster("export", "pause")
    look = ["notify", "once", "--delay=0", f"--state-file={world.directory}/state", f"--smtp={relay.address}",
            "--mail=gone@example.com,ops@example.com"]
    for _ in range(4):
        world.muster(node, *look)
    check_equal("notices of the pause", [mail.rcpt_tos for mail, _ in relay.mails if b"paused" in mail.content],
                [["ops@example.com"]])
    contains(node.muster("status"), "did not reach all its recipients", "550 5.1.1 User unknown")


def test_a_deferred_recipient_gets_the_notice_later(world: World, node: Node) -> None:
    relay, state = Relay(world), pathlib.Path(world.directory, "state")
    ann, bob, ops = everybody = ["ann@example.com", "bob@example.com", "joann@example.com"]

    def look(*greylisted: str) -> list[list[str]]:
        relay.greylisted = set(greylisted)
        for _ in range(3):
            node.muster("notify", "once", "--delay=0", f"--state-file={state}", f"--smtp={relay.address}",
                        f"--mail={','.join(everybody)}")
        return [mail.rcpt_tos for mail, _ in relay.mails if b"paused" in mail.content]
    node.muster("export", "pause")
    check_equal("at first", look(ann, bob), [[ops]])
    check_equal("a warning at once", "recipients" in node.muster("status"), False)
    books = json.loads(state.read_text())
    earlier = datetime.datetime.now(datetime.UTC) - datetime.timedelta(hours=2)
    books["channels"][2]["deferred"][0]["reported"] = f"{earlier:%FT%T}.000Z"
    state.write_text(json.dumps(books))
    check_equal("two hours later", look(ann), [[ops], [bob]])
    contains(node.muster("status"), f"keeps deferring <{ann}>")
    check_equal("at last", look(), [[ops], [bob], [ann]])
    check_equal("a warning afterwards", "recipients" in node.muster("status"), False)


def test_the_manuals_weekly_report(world: World, node: Node, tls: ssl.SSLContext) -> None:
    relay = Relay(world, tls_context=tls)
    Feed(node).mail("A", bare_lines(1), time.time() - 3600)
    guide = pathlib.Path(__file__).parents[3] / "docs/guides/notices.md"
    (script,) = re.findall(r"^#!/bin/sh\n.*?(?=^```)", guide.read_text(), re.M | re.S)
    path = f"{os.path.dirname(world.program('muster'))}:{os.defpath}"
    subprocess.run(["sh", "-c", script.replace("relay.example.com", relay.address)], check=True,
                   env={**world.environment(), "PATH": path, "MUSTER_SOCKET": node.socket, "no_proxy": "*",
                        "CURL_CA_BUNDLE": f"{world.directory}/relay.pem"})
    ((envelope, _),) = relay.mails
    mail = email.message_from_bytes(envelope.content, policy=email.policy.default)
    check_equal("its head", (envelope.rcpt_tos, mail["Subject"]), (["ops@example.com"], "Weekly mail report"))
    contains(mail.get_content(), "Mail flow", time.strftime("%Y-%m-%d", time.localtime(time.time() - 3600)),
             "Senders of threats")


def test_only_optional_tls_is_given_up(world: World, tls: ssl.SSLContext) -> None:
    tls.maximum_version = ssl.TLSVersion.TLSv1_2
    tls.set_ciphers("aRSA")  # Its key is of another kind, so no handshake succeeds.
    c, relay = Checker(world), Relay(world, tls_context=tls, auth_require_tls=False)
    file = pathlib.Path(world.directory, "login")
    file.write_text("ann\nhunter2\n")
    for arguments in (sending(f"starttls://{relay.address}"), sending(relay.address, f"--smtp-login-file={file}")):
        c.run("required", arguments, code=1, not_out=["SSL connect error"])
    check_equal("mails and logins", (relay.mails, relay.logins), ([], []))
    c.run("optional", sending(relay.address))
    check_equal("over TLS", [is_secure for _, is_secure in relay.mails], [False])


def test_tls(world: World, tls: ssl.SSLContext) -> None:
    c, starting, wrapped = Checker(world), Relay(world, tls_context=tls), Relay(world, ssl_context=tls)
    trusting = {"SSL_CERT_FILE": f"{world.directory}/relay.pem"}
    c.run("any certificate", sending(starting.address))
    for url in (f"starttls://{starting.address}", f"smtps://{wrapped.address}"):
        c.run("an unknown CA", sending(url), code=1, err=["certificate"])
        c.run("a trusted one", sending(url), environment=trusting)
    check_equal("over TLS", [is_secure for _, is_secure in starting.mails + wrapped.mails], [True] * 3)


def test_another_host_needs_verified_tls(world: World, tls: ssl.SSLContext) -> None:
    """muster takes only 127.0.0.1 for this host."""
    c, trusting = Checker(world), {"SSL_CERT_FILE": f"{world.directory}/relay.pem"}
    plain, relay = Relay(world, host="127.0.0.2"), Relay(world, host="127.0.0.2", tls_context=tls)
    misnamed = Relay(world, host="127.0.0.3", tls_context=tls)
    for form in ("", "smtp://"):
        c.run("no TLS", sending(form + plain.address), code=1, err=["does not offer STARTTLS"])
    c.run("an unknown CA", sending(relay.address), code=1, err=["certificate is not trusted"])
    c.run("another name", sending(misnamed.address), code=1, err=["certificate is not trusted"], environment=trusting)
    c.run("a trusted one", sending(relay.address), environment=trusting)
    check_equal("over TLS", [is_secure for _, is_secure in plain.mails + misnamed.mails + relay.mails], [True])


def test_status_names_a_relay_before_a_notice_fails(world: World, node: Node, tls: ssl.SSLContext) -> None:
    """No problem lasts for the delay, so no notice is due."""
    plain, relay = Relay(world, host="127.0.0.2"), Relay(world, host="127.0.0.2", tls_context=tls)

    def status_after_look(name: str, address: str, **environment: str) -> str:
        subprocess.run([world.program("muster"), "notify", "once", "--delay=1d", "--mail=ops@example.com",
                        f"--state-file={world.directory}/{name}", f"--smtp={address}", f"--socket={node.socket}"],
                       env={**world.environment(), **environment}, check=True)
        return " ".join(node.muster("status").split())
    contains(status_after_look("plain", plain.address), "does not offer STARTTLS")
    contains(status_after_look("unknown", relay.address), "certificate is not trusted", "SSL_CERT_FILE")
    told = status_after_look("trusted", relay.address, SSL_CERT_FILE=f"{world.directory}/relay.pem")
    check_equal("a problem, and mails", ("SSL_CERT_FILE" in told, plain.mails + relay.mails), (False, []))


def test_port_465_means_tls(world: World, tls: ssl.SSLContext) -> None:
    def send_in_own_network() -> Relay:
        """The network belongs to this thread and to what it starts, so the machine's own port stays untouched."""
        check_equal("unshare()", ctypes.CDLL(None).unshare(CLONE_NEWNET), 0)
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        c, relay = Checker(world), Relay(world, 465, ssl_context=tls)
        c.run("an unknown CA", sending("127.0.0.1:465"), code=1, err=["certificate"])
        c.run("a trusted one", sending("127.0.0.1:465"), environment={"SSL_CERT_FILE": f"{world.directory}/relay.pem"})
        return relay
    require("network namespaces")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        mails = pool.submit(send_in_own_network).result().mails
    check_equal("over TLS", [is_secure for _, is_secure in mails], [True])


def test_a_password_goes_only_to_a_trusted_relay(world: World, tls: ssl.SSLContext) -> None:
    c, file = Checker(world), pathlib.Path(world.directory, "login")
    plain, relay = Relay(world, auth_require_tls=False), Relay(world, tls_context=tls, auth_required=True)
    exchange = Relay(world, tls_context=tls, auth_required=True, auth_exclude_mechanism=["PLAIN"])
    trusting, login = {"SSL_CERT_FILE": f"{world.directory}/relay.pem"}, f"--smtp-login-file={file}"
    file.write_text(f"ann\r\n{PASSWORD}\r\n", encoding="utf-8")
    c.run("no TLS", sending(plain.address, login), code=1, err=["STARTTLS"])
    c.run("an unknown CA", sending(relay.address, login), code=1, err=["certificate"])
    c.run("no login", sending(relay.address), code=1, err=["530"])
    check_equal("logins", plain.logins + relay.logins, [])
    for one in (relay, exchange):
        ran = c.run("a login", sending(one.address, login), environment=trusting)
        check_equal("mails and output", (len(one.mails), ran.stdout + ran.stderr), (1, ""))
    modern = Relay(world, tls_context=tls, auth_exclude_mechanism=["PLAIN", "LOGIN"])
    c.run("no method fits", sending(modern.address, login), code=1, err=["no login by password"], environment=trusting)
    for text, code, words in (("ann\nhunter2", 1, "refused the login: 535 5.7.8"), ("ann:hunter2\n", 2, "two lines")):
        file.write_text(text)
        c.run(words, sending(relay.address, login), code=code, err=[words], not_out=["hunter2"], environment=trusting)
