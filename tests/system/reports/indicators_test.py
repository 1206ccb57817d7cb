"""Lists of indicators, in the forms in which people save them, against records whose contents the test has chosen.

SPDX-License-Identifier: Apache-2.0
"""
import csv
import json
import pathlib

import pytest

from testenv.cluster import PASSING, Cluster, Node, World
from testenv.ledger import START_MS, record
from testenv.rpc import RpcError
from testenv.wait import check, check_equal, wait_for

EXIT_USAGE = 2
HASH, MD5 = "ab" * 32, "cd" * 16
LINK = "https://pay.evil.example/a?b=1,2"
DAY_MS = 86_400_000

# A list, the values that it has, and how many of its lines cannot be looked up.
FORMS = [
    ("a.example\r\nB[.]EXAMPLE.\rc(.)example\n\n# d.example\na.example  # e.example", "a b c", 0),
    ("\ufeffa.example, b.example;c.example\t*.d.example\u00a0e.example\u3000f.example:8080", "a b c d e f", 0),
    ('["a.example","b.example"]\n- c.example\n0.0.0.0 d.example\nDomain: e.example\ndomain:f.example',
     "a b c d e f", 0),
    ("Indicator\na.example\n1.5\nnot one", "a", 2),
    ("Report of May\n\ntype,value,url\ndomain,a[.]example,https://reference.example/1\n"
     f'md5,{MD5},\ndomain,"b.example","see\nc.example"\nonly one cell\n,,\n', "a b", 3),
    ('sep=;\n"Comment";"Domain name"\n"x; c.example";"a.example"\n5" disk;b.example', "a b", 0),
    ("Domain,Reference URL\na.example,https://reference.example/", "a", 0),
    ("Domain,Source URL\na.example,b.example", "a b", 0),
    ("# id,url,link\n# a comment\n1,a.example,https://reference.example/", "a", 0),
    ("C2 server,Domain,MD5,File name\n" f"a.example,b.example,{MD5},invoice.zip", "a b", 0),
    ("\ufeff備考,ドメイン,参考URL\nb.example,a.example,https://reference.example/", "a", 0),
    ("Typ;Wert;Kommentar\nDomain;a.example;wie b.example", "a", 0),
    ("type,value\nhostname,PC-17\ndomain,a.example", "a", 1),
    ("domain,a.example\ndomain,b.example\n", "a b", 0),
    ("seen\tIOC\n2026-01-02\ta.example\nseen\tIOC\n2026-01-03\tb.example", "a b", 0),
]
VALUES = [
    ("hxxps://pay[.]evil[.]example/a?b=1,2", [LINK, LINK[:-2]]),
    (f'id,url\n1,"{LINK}"', [LINK]),
    ("http://a.example/,b.example", ["http://a.example/", "http://a.example/,b.example", "b.example"]),
    ("192.0.2[.]7 C2:a[.]example Payload=hxxp://b[.]example/c filename:d.zip HEUR:Trojan.Win.Generic",
     ["192.0.2.7", "a.example", "http://b.example/c"]),
    ("(tcp)://192[.]0.2.7:4444 udp://a.example:53", ["192.0.2.7", "a.example"]),
    ("evil.example/a", ["http://evil.example/a", "https://evil.example/a"]),
    ("192.0.2[.]7:443 [2001:DB8::1]:80 192.0.2.8/32 198.51.100.0/24",
     ["192.0.2.7", "192.0.2.8", "198.51.100.0/24", "2001:db8::1"]),
    (f"Eve[@]Evil.example <mailto:bob@evil.example> {HASH.upper()}", [HASH, "bob@evil.example", "eve@evil.example"]),
]


def look_up(node: Node, content: bytes, *options: str) -> dict:
    path = pathlib.Path(node.world.directory, "list")
    path.write_bytes(content)
    return json.loads(node.muster("-o", "json", "report", "indicators", str(path), *options))


def node_with_all_keys(world: World) -> Node:
    cluster = Cluster(world, 1)
    cluster.form()
    wait_for("it has all keys", lambda: cluster.leader().status()["level"] >= 4, 30, PASSING)
    return cluster.leader()


@pytest.fixture(scope="module")
def node(module_world: World) -> Node:
    """It has no records."""
    return node_with_all_keys(module_world)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16"])
@pytest.mark.parametrize("text, names, unread", FORMS, ids=[text.splitlines()[0] for text, _, _ in FORMS])
def test_a_form_of_list_is_read(node: Node, text: str, names: str, unread: int, encoding: str) -> None:
    found = look_up(node, text.encode(encoding))
    check_equal(f"{text!r} in {encoding}", ([one["value"] for one in found["indicators"]], found["unread_count"]),
                ([f"{name}.example" for name in names.split()], unread))


@pytest.mark.parametrize("text, values", VALUES, ids=[text.split()[0] for text, _ in VALUES])
def test_a_spelling_gives_its_values(node: Node, text: str, values: list[str]) -> None:
    check_equal(text, sorted(one["value"] for one in look_up(node, text.encode())["indicators"]), sorted(values))


@pytest.mark.parametrize("command", ["report indicators", "pivot find", "watch add list --indicators"])
def test_every_command_reads_a_file_alike(node: Node, command: str) -> None:
    path = pathlib.Path(node.directory, "list.txt")
    text = "a.example\r\nbücher-shop.example\r\n"
    for content, words in ((text.encode("cp1252"), "line 2 is not in UTF-8"),
                           (text.encode("utf-16-le"), "UTF-16 without a byte-order mark"),
                           (text.encode("utf-16")[:-1], "begins in UTF-16, but is damaged")):
        path.write_bytes(content)
        said = node.muster(*command.split(), str(path), expect=EXIT_USAGE)
        check(words in said and "cher-shop" not in said, said)
    for number, encoding in enumerate(("utf-8", "utf-16-le", "utf-16-be")):
        path.write_bytes(f"\ufeff{text}".encode(encoding))
        said = node.muster(*command.replace("list", f"list{number}").split(), str(path), "-o", "json")
        check("2 indicators" in said if "watch" in command else "xn--bcher-shop-9db.example" in said, said)


def test_what_cannot_be_read_is_named(node: Node) -> None:
    for text, words in (("", "no indicator"), (MD5, "no indicator"), ("PK\x03\x04", "workbook")):
        said = node.muster("report", "indicators", "-", secret=text, expect=EXIT_USAGE)
        check(words in said, said)


def test_an_unread_defanged_value_is_shown_first(node: Node) -> None:
    found = look_up(node, b"a.example\n" + b"Some prose\n" * 12 + b"ev*l[.]example\n")
    check_equal("the examples", found["unread"], ["ev*l[.]example"] + ["Some prose"] * 9)


def test_an_unread_defanged_value_is_named_beside_another(node: Node) -> None:
    found = look_up(node, b"a[.]example and ev*l[.]example\n")
    check_equal("both", ([one["value"] for one in found["indicators"]], found["unread"]),
                (["a.example"], ["ev*l[.]example"]))


def test_marked_values_are_looked_up_but_not_watched(node: Node) -> None:
    text = json.dumps([
        *({"type": "domain", "value": f"{name}.example", "to_ids": flag} for name, flag in zip("aab", (1, 0, 0))),
        {"type": "indicator", "id": "indicator--1", "pattern": "[domain-name:value = 'c.example']",
         "valid_until": "2019-01-01T00:00:00Z"}])
    table = csv.DictReader(node.muster("-o", "csv", "report", "indicators", "-", secret=text).splitlines())
    check_equal("the CSV", [(row["VALUE"], row["MARK"]) for row in table],
                [("a.example", ""), ("b.example", "unflagged"), ("c.example", "expired")])
    check_equal("the page", [row.get("mark") for row in node.call("report.indicators", {"document": text})["rows"]],
                [None, "unflagged", "unflagged", "expired"])
    for said in (node.call("watch.add", {"name": "marked", "indicators": text})["message"],
                 node.muster("watch", "add", "typed", "--indicators", "-", secret=text)):
        check("1 indicator; 3 lines" in said, said)


def test_long_lists_are_answered_whole(world: World) -> None:
    """They take many calls, which end in the middle of a row or of a line."""
    node = node_with_all_keys(world)

    def mail(mid: int, day: int, **more: object) -> dict:
        at_ms = START_MS + day * DAY_MS
        return {**record("S", mid), "start_ms": at_ms, "last_ms": at_ms, **more}

    node.call("records.submit", {"feed": "test", "records": [
        mail(1, 0, sender="eve@evil.example"), mail(2, 2, sender="eve@evil.example"),
        mail(3, 1, observables=[{"type": "domain", "value": "pay.evil.example"}, {"type": "sha256", "value": HASH}]),
        mail(4, 3, observables=[{"type": "ip", "value": "198.51.100.77"}]),
        mail(5, 4, sender="x@notevil.example")]})
    hits = ["198.51.100.0/24", "eve@evil.example", HASH]
    values = [f"harmless-{i}.example" for i in range(10_000 - len(hits))]
    for at, value in zip((9_990, 5_000, 0), hits):
        values.insert(at, value)
    table = "note,ioc\r\n" + "".join(f'"line one\r\nof {i}, é.example",{value}\r\n' for i, value in enumerate(values))
    for text in (table, ",".join(values)):
        found = look_up(node, text.encode())
        check_equal("all are answered", sorted(one["value"] for one in found["indicators"]), sorted(values))
        check_equal("the hits, the latest first", [(one["value"], one["messages"]) for one in found["indicators"][:4]],
                    [*zip(hits, (1, 2, 1)), ("harmless-0.example", 0)])
        check_equal("the totals", (found["hits"], found["unread_count"]), (3, 0))
    for period, expected in (({}, (3, START_MS + 2 * DAY_MS)),
                             ({"until_ms": START_MS + DAY_MS}, (2, START_MS + DAY_MS)),
                             ({"since_ms": START_MS + 3 * DAY_MS}, (0, 0))):
        (row,) = node.call("report.indicators", {"text": "evil[.]example", **period})["rows"]
        check_equal(f"a domain in {period}", (row["messages"], row.get("last_seen_ms", 0)), expected)


def test_a_bundle_is_read_by_every_client(node: Node) -> None:
    """It has more indicators than one answer has rows."""
    names = [f"host-{i}.example" for i in range(2500)]
    objects = [{"type": "indicator", "id": f"indicator--{i}", "pattern": f"[domain-name:value = '{name}']",
                "revoked": i == 0, "description": "See https://cert.example/"} for i, name in enumerate(names)]
    bundle = json.dumps({"type": "bundle", "objects": objects}, indent=1)
    found = look_up(node, bundle.encode("utf-16"))
    check_equal("the terminal", (sorted(one["value"] for one in found["indicators"]), found["unread_count"]),
                (sorted(names[1:]), 1))

    answers = [node.call("report.indicators", {"document": bundle})]
    while answers[-1].get("layout"):
        answers.append(node.call("report.indicators", {"document": bundle, "layout": answers[-1]["layout"]}))
    check_equal("the page", [row["value"] for answer in answers for row in answer["rows"]], names[1:])
    (row,) = node.call("report.indicators", {"text": json.dumps(objects[1])})["rows"]
    check_equal("a client that knows only texts", row["value"], names[1])

    for said in (node.call("watch.add", {"name": "page", "indicators": bundle})["message"],
                 node.muster("watch", "add", "terminal", "--indicators", "-", secret=bundle)):
        check("2499 indicators" in said and "revoked" in said, said)


@pytest.mark.parametrize("method, params, words", [
    ("report.indicators", {"text": "<a>a.example</a>"}, "is XML"),
    ("report.indicators", {"text": '{"type": "bundle", ', "more": True}, "in parts"),
    ("watch.add", {"name": "other", "indicators": '{"hosts": ["a.example"]}'}, "is JSON")])
def test_the_node_refuses_other_formats(node: Node, method: str, params: dict[str, object], words: str) -> None:
    with pytest.raises(RpcError, match=words):
        node.call(method, params)


def test_a_case_takes_no_doubtful_value_from_a_sentence(node: Node) -> None:
    node.muster("case", "create", "Pasted")
    node.muster("case", "add", "-", secret="taro.yamadaさんがa.exampleでslip.zipを開き、山田さんは例.jpへ。\nlisted.zip\n")
    node.muster("case", "add", "日本語.jp")
    check_equal("the case", sorted(one["value"] for one in node.call("case.show")["observables"]),
                ["a.example", "listed.zip", "xn--wgv71a119e.jp"])


PASTED_STIX = json.dumps({"type": "bundle", "id": "bundle--7", "objects": [
    {"type": "indicator", "id": f"indicator--{number}", "pattern_type": "stix", "pattern": f"[{path} = '{value}']",
     "external_references": [{"url": "https://publisher.example/advisory"}]}
    for number, (path, value) in enumerate((("domain-name:value", "a.zip"), ("email-addr:value", "eve@free.example"),
                                            ("file:hashes.MD5", MD5), ("ipv4-addr:value", "192.0.2.0/24")))]})
PASTED_MISP = json.dumps({"Event": {"info": "See https://publisher.example/", "Attribute": [
    {"type": kind, "value": value, "to_ids": True} for kind, value in (
        ("domain", "a.zip"), ("email-src", "eve@free.example"), ("md5", MD5), ("ip-src", "192.0.2.0/24"))]}})


@pytest.mark.parametrize("text", (PASTED_STIX, PASTED_MISP), ids=("stix", "misp"))
def test_a_pasted_document_is_read_by_its_types(node: Node, text: str) -> None:
    node.muster("case", "create", "Document")
    node.muster("case", "add", "-", secret=text)
    said = node.world.cli_outputs[-1][2]
    check("2 indicators were left out" in said and MD5 in said, said)
    for found in (node.call("case.show")["observables"], node.call("pivot.find", {"text": text})["found"]):
        check_equal("the observables", sorted((one["type"], one["value"]) for one in found),
                    [("domain", "a.zip"), ("email", "eve@free.example")])


@pytest.mark.parametrize("text, words", [
    (PASTED_STIX[:-9], "cut short"), ('<ioc xmlns="http://publisher.example/">a.example</ioc>', "OpenIOC"),
    ('<stix:STIX_Package xmlns:stix="http://publisher.example/"/>', "STIX 1"),
    ('rule a { meta: see = "http://publisher.example/" condition: true }', "YARA")],
    ids=("cut", "openioc", "stix1", "yara"))
def test_a_pasted_document_is_refused_by_name(node: Node, text: str, words: str) -> None:
    check(words in node.muster("case", "add", "-", secret=text, expect=EXIT_USAGE), "the terminal names it")
    with pytest.raises(RpcError, match=words):
        node.call("pivot.find", {"text": text})


def test_a_pasted_log_or_page_is_read_as_words(node: Node) -> None:
    for text in ('{"host": "a.example"}', '{"host": "a.example", "po', "<html><p>a.example</p></html>"):
        check_equal(text, [one["value"] for one in node.call("pivot.find", {"text": text})["found"]], ["a.example"])
