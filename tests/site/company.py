"""Larkfield, the invented company: its appliances, domains and people. They are the same for every seed.

SPDX-License-Identifier: Apache-2.0
"""
import unicodedata

from events import Appliance, Host, Person

MX1 = Appliance("mx1", "564D0A1B2C3D-MX1", "192.0.2.11", "Europe/Berlin", ("mail_logs",))
MX2 = Appliance("mx2", "564D0A1B2C3E-MX2", "192.0.2.12", "America/New_York", ("mail_logs", "cef"), clock_error_s=-247)
MX3 = Appliance("mx3", "564D0A1B2C3F-MX3", "192.0.2.13", "Europe/Berlin", ("cef",))
PROXY1 = Appliance("proxy1", "564D0A1B2C4A-WEB1", "192.0.2.21", "Europe/Berlin", ("access",))
PROXY2 = Appliance("proxy2", "564D0A1B2C4B-WEB2", "192.0.2.22", "America/New_York", ("access",))
GATEWAYS = (MX1, MX2, MX3)
PROXIES = (PROXY1, PROXY2)
MANAGEMENT_ADDRESS = "192.0.2.30"  # Keeps the central quarantines.

DOMAINS = ("larkfield.example", "us.larkfield.example", "larkfield-labs.test")
MAIL_SERVER = Host("10.0.0.25", "mail.larkfield.example")
INTRANET = "wiki.internal"

FIRST_NAMES = """Anna Ben Carla David Elif Farid Greta Hugo Ida Jonas Keiko Lars Maya Nils Olga Pavel Rosa Samir
    Tara Umar Vera Wim Ximena Yusuf Zoë André Björn Chloé Dmitri Emma Felix Hana Ivan Jürgen Lena Mateo Noor Oscar
    Priya Renée Sofia Tomás Ulla Viktor Wen Annika Benedikt""".split()
LAST_NAMES = """Berg Costa Dahl Eriksen Fischer García Haddad Ito Jansen Kowalski Lind Müller Novak Okafor Petrov Quinn
    Rossi Sato Tanaka Ueda Varga Weber Young Zhang Almeida Brandt Chen Dubois Engel Fontaine Gupta Holm Iversen Jensen
    Kim Larsen Moreau Nguyen Olsen Patel Reyes Silva Torres Vogel Walsh Yilmaz Zeller Acar Bauer Cruz Demir Falk
    Horvat""".split()


def mailbox_of(name: str) -> str:
    """"Zoë Müller" has zoe.muller."""
    return unicodedata.normalize("NFD", name).encode("ascii", "ignore").decode().lower().replace(" ", ".")


def name_of(number: int) -> str:
    """The lengths of the lists have no common factor, so names repeat only when all are used."""
    return f"{FIRST_NAMES[number % len(FIRST_NAMES)]} {LAST_NAMES[number % len(LAST_NAMES)]}"


def employee(number: int) -> Person:
    name = name_of(number)
    domain = DOMAINS[(0, 0, 0, 1, 0, 1, 2)[number % 7]]
    return Person(name, f"{mailbox_of(name)}@{domain}", mailbox_of(name), f"10.1.{number // 200}.{number % 200 + 20}")


PEOPLE = [employee(number) for number in range(2400)]
BY_ADDRESS = {person.address: person for person in PEOPLE}
ALIASES = {f"{name}@{DOMAINS[0]}": [person.address for person in PEOPLE[30 + 5 * i:32 + 6 * i]]
           for i, name in enumerate(("sales", "support", "jobs"))}


def proxy_of(person: Person) -> Appliance:
    return PROXY2 if person.address.endswith(DOMAINS[1]) else PROXY1
