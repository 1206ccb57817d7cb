"""Records that have a chosen word in every field that the role helpdesk must not see.

SPDX-License-Identifier: Apache-2.0
"""


MARK = "zebra"
AT_MS = 1767323045000


def mail(mid: int, word: str, digit: str, outcomes: list[tuple[str, str, str]]) -> dict:
    """Each outcome is a recipient, a disposition and a response."""
    return {"serial": "ESA1", "mid": mid, "revision": 1, "start_ms": AT_MS + mid, "last_ms": AT_MS + mid,
            "disposition": outcomes[0][1], "response": outcomes[0][2], "direction": "incoming",
            "sender": "ann@example.org", "from": "Ann Lee <lee@example.org>", "message_id": f"<{mid}@example.org>",
            "recipients": [one[0] for one in outcomes], "recipient_count": len(outcomes),
            "outcomes": [{"rid": rid, "recipient": to, "disposition": what, "response": why, "at_ms": AT_MS + mid,
                          "host": f"192.0.2.{digit}"} for rid, (to, what, why) in enumerate(outcomes)],
            "reply_to": f"{word}@example.org",
            "subject": f"{word} salaries", "subject_raw": word, "names_raw": [word], "size": len(word),
            "sender_ip": f"198.51.100.{digit}", "sender_host": f"{word}.example", "relay_ip": f"192.0.2.{digit}",
            "sbrs": digit, "sender_group": word, "policy": word, "tls": word, "request": {"user": word},
            "verdicts": [f"antivirus positive '{word}'"],
            "attachments": [{"name": f"{word}.pdf", "sha256": digit * 64}],
            "deliveries": [{"address": f"192.0.2.{digit}", "response": word}],
            "relations": [{"relation": "generated_from", "mid": 900, "reason": word}],
            "observables": [{"type": "url", "value": f"https://{word}.example/"},
                            {"type": "domain", "value": f"{word}.example"}]}


def records(word: str, digit: str) -> list[dict]:
    """Four messages: delivered, bounced, dropped and quarantined."""
    def bounce(text: str) -> str:
        return ("Bounced by destination server with response: 5.1.0 - Unknown address error "
                f"('550', ['5.1.1 Refused by content filter {text}']) []")
    return [mail(1, word, digit, [("bob@example.com", "delivered", f"250 ok {word}")]),
            mail(2, word, digit, [("carla@example.com", "bounced", bounce(word)),
                                  ("dora@example.com", "bounced", bounce("plain"))]),
            mail(3, word, digit, [("bob@example.com", "dropped", "Dropped by antivirus")]),
            mail(4, word, digit, [("bob@example.com", "quarantined",
                                   f'quarantined to "Policy" (a filter:{word}.pdf)')])]
