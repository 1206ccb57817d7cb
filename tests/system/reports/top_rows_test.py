"""Which rows a top list has, and which messages count for a person.

SPDX-License-Identifier: Apache-2.0
"""
from testenv.cluster import Node
from testenv.feed import Feed
from testenv.log_lines import START_S, digest, stamped
from testenv.wait import check_equal, wait_for

ANN, DIRK, NOBODY = "ann@corp.example", "dirk@mail.old.example", "nobody@corp.example"
VIRUS = ("MID {mid} antivirus positive 'Troj/A'", "Message aborted MID {mid} Dropped by antivirus")


def mail(mid: int, recipients: list[str], *lines: str, rejected: tuple[str, ...] = (), ip: str = "192.0.2.7") -> str:
    return stamped(START_S + mid, [
        f"New SMTP ICID {mid} interface Data (192.0.2.1) address {ip} reverse dns host unknown verified no",
        f"Start MID {mid} ICID {mid}", f"MID {mid} ICID {mid} From: <mia@partner.test>",
        *(f"MID {mid} ICID {mid} To: <{one}> Rejected by RAT" for one in rejected),
        *(f"MID {mid} ICID {mid} RID {rid} To: <{one}>" for rid, one in enumerate(recipients)),
        *(line.format(mid=mid) for line in lines), f"Message finished MID {mid} done"])


def file(name: str) -> str:
    return (f"Response received for file reputation query from Cloud. File Name = '{name}', MID = {{mid}}, "
            f"Disposition = CLEAN, Malware = None, Analysis Score = 0, sha256 = {digest(len(name))}, upload_action = 1")


def link(url: str) -> str:
    return f"MID {{mid}} URL {url} has reputation 0.0 matched Condition: URL Reputation Rule"


def top(node: Node, key: str, text: str, **more: int) -> list[dict]:
    told = wait_for(f"{text} by {key} is exact", lambda: (answer := node.call("report.top", {
        "kind": key, "from_ms": START_S * 1000, "until_ms": (START_S + 9000) * 1000,
        "search": {"key": "query", "value": text}, **more})).get("exact") and answer)
    return told.get("values", [])


def check_rows(node: Node, *cases: tuple[str, str, dict[str, int]]) -> None:
    for key, text, rows in cases:
        check_equal(f"{text} by {key}", {row["value"]: row["messages"] for row in top(node, key, text)}, rows)


def test_a_criterion_limits_the_rows(node: Node, feed: Feed) -> None:
    feed.read("MX1", mail(1, [ANN, DIRK, "eve@far.test"], file("logo.png"), file("Setup.EXE"), file("all.tar.gz"),
                          file("other-one.gz"), link("http://www.a.test/1"), link("http://b.test/2"),
                          link("http://198.51.100.9/3"), "MID {mid} using engine: CASE spam positive", *VIRUS))
    check_rows(node,
               ("recipient", "to:@old.example", {DIRK: 1}), ("recipient", "to:dirk", {DIRK: 1}),
               ("recipient", "to:ANN@corp.example", {ANN: 1}), ("recipient", "to:ann to:dirk", {ANN: 1, DIRK: 1}),
               ("recipient", "recipient_domain:corp.example", {ANN: 1}),
               ("recipient", "to:dirk result:dropped", {DIRK: 1}),
               ("recipient", "to:ann or from:mia", {ANN: 1, DIRK: 1, "eve@far.test": 1}),
               ("recipient_domain", "to:@old.example", {"mail.old.example": 1}),
               ("recipient_domain", f"to:{ANN}", {"corp.example": 1}),
               ("file", "extension:exe", {"setup.exe": 1}), ("file", "file:*.EXE", {"setup.exe": 1}),
               ("file", "extension:tar.gz", {"all.tar.gz": 1}), ("file", "file:Logo.png", {"logo.png": 1}),
               ("extension", "extension:exe or png", {"exe": 1, "png": 1}), ("extension", "file:logo.png", {"png": 1}),
               ("sha256", f"sha256:{digest(8)}", {digest(8): 1}),
               ("url", "url:http://b.test/2", {"http://b.test/2": 1}), ("domain", "domain:a.test", {"www.a.test": 1}),
               ("ip", "ip:192.0.2.0/24", {"192.0.2.7": 1}), ("network", "ip:192.0.2.7", {"192.0.2.0/24": 1}),
               ("network", "network:198.51.0.0/16", {"198.51.100.0/24": 1}), ("verdict", "verdict:spam", {"spam": 1}),
               ("class", "class:mail", {"threat": 1}))


def test_rejected_addresses_have_no_row(node: Node, feed: Feed) -> None:
    """The mail with forty rejected addresses has no keys for them, and is read."""
    guesses = tuple(f"a{number}@corp.example" for number in range(40))
    feed.read("MX1", "".join([
        *(mail(mid, [DIRK], *VIRUS, rejected=(NOBODY,)) for mid in (1, 2, 3)),
        *(mail(mid, [DIRK], *VIRUS, rejected=guesses) for mid in (4, 5)),
        mail(6, [], rejected=(NOBODY,)), mail(7, [], "Message aborted MID {mid} Receiving aborted", rejected=(NOBODY,)),
        mail(8, [ANN], *VIRUS), mail(9, [DIRK], *VIRUS, rejected=(ANN,))]))
    check_rows(node, ("recipient", "class:mail", {DIRK: 6, ANN: 1}), ("recipient", "class:threat", {DIRK: 6, ANN: 1}),
               ("recipient", "to:nobody result:rejected", {NOBODY: 5}),
               ("recipient", "class:rejected mid:6", {NOBODY: 1}))
    check_equal("shares", [(row["value"], row["threats"], row["total"])
                           for row in top(node, "recipient", "class:threat", limit=2)], [(DIRK, 6, 6), (ANN, 1, 1)])


def test_a_large_mailing_counts_for_those_who_have_no_copy(node: Node, feed: Feed) -> None:
    crowd, released = [f"p{number}x@crowd.example" for number in range(40)], range(0, 40, 3)
    held = mail(10, crowd, "MID {mid} using engine: CASE spam positive", "ISQ: Quarantined MID {mid}")
    feed.read("MX1", held + "".join(
        stamped(START_S + 100 + rid, [f"ISQ: Reinjected MID 10 as MID {100 + rid}",
                                      f"MID {100 + rid} ICID 0 RID 0 To: <{crowd[rid]}>",
                                      f"Message done DCID 1 MID {100 + rid} to RID [0]",
                                      f"Message finished MID {100 + rid} done"]) for rid in released))
    for text, rids in ("class:spam", range(40)), ("class:spam mid:10", set(range(40)) - set(released)):
        check_equal(f"a large mailing, {text}",
                    {row["value"]: row["messages"] for row in top(node, "recipient", text, limit=100)},
                    {crowd[rid]: 1 for rid in rids})
