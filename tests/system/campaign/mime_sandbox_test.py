"""The confinement of muster-mime, and that it still reads every character set.

SPDX-License-Identifier: Apache-2.0
"""
import base64
import os
import pathlib
import subprocess
from typing import Any

import msgpack
import pytest

from testenv.cluster import World
from testenv.wait import check, check_equal, wait_for

HEAD = b"From: ann@example.org\nMessage-ID: <1@example.org>\n"


def read(world: World, mail: bytes) -> tuple[dict[str, Any], int]:
    """What was read, and how many pages of memory that touched."""
    with subprocess.Popen([world.program("muster-mime")], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          env={}) as reader:
        assert reader.stdin is not None and reader.stdout is not None
        reader.stdin.write(mail)
        reader.stdin.close()
        return msgpack.unpackb(reader.stdout.read())["mails"][0], os.wait4(reader.pid, 0)[2].ru_minflt


@pytest.mark.parametrize("charset, text", [
    ("iso-2022-jp", "請求書"), ("iso-2022-jp-2", "請求書"), ("shift_jis", "請求書"), ("euc-jp", "請求書"),
    ("utf-7", "請求書"), ("euc-kr", "송장"), ("big5", "發票"), ("koi8-r", "Счёт"), ("ibm500", "Grüße")])
def test_character_sets(world: World, charset: str, text: str) -> None:
    subject, body = (base64.b64encode(one.encode(charset)).decode() for one in (text, f"{text} https://a.example/b "))
    mail = read(world, HEAD + (f"Subject: =?{charset}?B?{subject}?=\nContent-Type: text/plain; charset={charset}\n"
                               f"Content-Transfer-Encoding: base64\n\n{body}\n").encode())[0]
    check_equal("subject and link", (mail["subject"], mail["links"]), (text, ["https://a.example/b"]))


def test_it_is_confined_before_it_reads(world: World) -> None:
    with subprocess.Popen([world.program("muster-mime")], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
                          env={}) as reader:
        def facts(pid: int) -> dict[str, list[str]]:
            lines = pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()
            return {line.split(":")[0]: line.split()[1:] for line in lines}
        wait_for("its filter", lambda: facts(reader.pid)["Seccomp_filters"] != facts(os.getpid())["Seccomp_filters"])
        seen = facts(reader.pid)
        check("0" not in seen["Uid"] + seen["Gid"] and int(seen["CapPrm"][0], 16) == 0, seen)


def test_it_reads_nothing_as_root(world: World) -> None:
    if os.geteuid() != 0:
        pytest.skip("needs root")
    said = subprocess.run(["setpriv", "--bounding-set=-setuid", "--inh-caps=-setuid", world.program("muster-mime")],
                          input=HEAD, capture_output=True, check=False)
    check(said.returncode != 0 and said.stdout.startswith(b"mail_reader_unconfined\n"), said)


@pytest.mark.parametrize("piece", [b"\n--b\n", b"\n--b\nContent-Type: image/png\n", b"X-A: b\n"])
def test_limits_apply_while_parsing(world: World, piece: bytes) -> None:
    start = HEAD + b"Content-Type: multipart/mixed; boundary=b\n\n--b\n\nhttps://a.example/b\n--b\n"
    few_pages = read(world, start + piece * 25_000 + b"-" * len(piece) * 275_000)[1]
    mail, pages = read(world, start + piece * 300_000)
    check_equal("what was read", (mail["links"], mail["cut"]), (["https://a.example/b"], True))
    check(pages < 2 * few_pages, f"{pages} pages, and {few_pages} for a twelfth of the pieces")


def test_dashes_are_no_parts(world: World) -> None:
    mail = read(world, HEAD + b"\n" + b"--b\n" * 5000 + b"https://a.example/b\n")[0]
    check_equal("what was read", (mail["links"], mail.get("cut", False)), (["https://a.example/b"], False))
