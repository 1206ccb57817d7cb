"""Four incidents with names, in the last two days of every site. The demo shows them.

SPDX-License-Identifier: Apache-2.0
"""
import random
from collections.abc import Iterator

import outside
from company import DOMAINS, GATEWAYS, MAIL_SERVER, MX1, MX2, PEOPLE, proxy_of
from events import Answer, Conviction, Host, Mail, Request, host_of
from fates import HOUR

PAYROLL_LINK = "https://login.pay-roll.example/sso?u=1"
TERMS = outside.file_named("delivery-terms.docm")
SUPPLIER = "orders@tin-works.example"
Happening = Mail | Request | Conviction


def payroll_phishing(_chance: random.Random, end: int) -> Iterator[Happening]:
    """Six of nine messages get through. Two people reach the site; the proxy stops a third."""
    begin, victims = end - 5 * HOUR, PEOPLE[100:109]
    for i, person in enumerate(victims):
        fate = ("phishing-delivered", "phishing-rewritten")[i in (3, 4)] if i < 6 else "phishing-held"
        yield Mail(begin + 97 * i, fate, Host("203.0.113.66", "out.pay-roll.example"), "bounce@mailer.pay-roll.example",
                   "Larkfield Payroll", f"payroll@{DOMAINS[0]}", [person.address],
                   "Action required: confirm your payroll details", f"wave{i}@pay-roll.example", 18_200 + i,
                   links=[PAYROLL_LINK], gateway=GATEWAYS[i % 3])
    for minutes, person, answer in ((21, victims[0], Answer.PASSED), (38, victims[3], Answer.PASSED),
                                    (95, victims[5], Answer.BLOCKED_PHISHING)):
        yield Request(begin + 60 * minutes + 0.25, proxy_of(person), person, PAYROLL_LINK,
                      outside.address_of(host_of(PAYROLL_LINK)), "fnnc", answer, 5120)


def late_conviction(_chance: random.Random, end: int) -> Iterator[Happening]:
    """All three gateways deliver a file. A day later one of them learns that it is malware."""
    begin = end - 30 * HOUR
    for i, person in enumerate(PEOPLE[200:205]):
        yield Mail(begin + 410 * i, "delivered", Host("203.0.113.24", "mx.swift-cargo.example"),
                   "dispatch@swift-cargo.example", "Swift Cargo", "dispatch@swift-cargo.example", [person.address],
                   "Updated delivery terms", f"terms{i}@swift-cargo.example", 88_400 + i, files=[TERMS],
                   gateway=GATEWAYS[i % 3])
    yield Conviction(begin + 24 * HOUR, MX1, TERMS, "W32.TermsDropper.A")


def greylisted_supplier(_chance: random.Random, end: int) -> Iterator[Happening]:
    """The supplier's server keeps putting off the orders of a buyer. They are still waiting at the end."""
    buyer = PEOPLE[12]
    for i in range(4):
        yield Mail(end - 7 * HOUR + 2900 * i, "given-up", MAIL_SERVER, buyer.address, buyer.name, buyer.address,
                   [SUPPLIER], f"Purchase order {8841 + i}", f"po{8841 + i}@{DOMAINS[0]}", 41_000 + i,
                   files=[outside.file_named(f"order-{8841 + i}.pdf")], gateway=MX1)


def abused_account(chance: random.Random, end: int) -> Iterator[Happening]:
    """Somebody logs in from outside with the password of a printer, and writes in the name of the director."""
    for i in range(40):
        yield Mail(end - 20 * HOUR + 11 * i, "logged-in", Host("198.51.100.77"), f"director@{DOMAINS[0]}",
                   "Office of the Director", f"director@{DOMAINS[0]}",
                   [f"billing@{outside.firm_domain(chance.randrange(40, 900))}"], "Our bank details have changed",
                   f"notice{i}@{DOMAINS[0]}", 6100 + i, account="printer07", gateway=MX2)


STORIES = {"payroll-phishing": payroll_phishing, "late-conviction": late_conviction,
           "greylisted-supplier": greylisted_supplier, "abused-account": abused_account}
