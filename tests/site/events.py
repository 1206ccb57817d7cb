"""What can happen at the site, in the words of a mail administrator. Logs and truth are both written from these.

Times are seconds since 1970 by a correct clock.

SPDX-License-Identifier: Apache-2.0
"""
from __future__ import annotations

import dataclasses
import enum
import urllib.parse


@dataclasses.dataclass(frozen=True)
class Appliance:
    name: str
    serial: str
    address: str
    zone: str
    logs: tuple[str, ...]  # As muster-feed names their formats.
    clock_error_s: int = 0


@dataclasses.dataclass(frozen=True)
class Person:
    name: str
    address: str
    account: str  # At the proxies.
    computer: str


@dataclasses.dataclass(frozen=True)
class Host:
    address: str
    name: str = ""


@dataclasses.dataclass(frozen=True)
class File:
    name: str
    sha256: str


def host_of(url: str) -> str:
    return urllib.parse.urlsplit(url if "://" in url else f"//{url}").hostname or ""


@dataclasses.dataclass
class Mail:
    """What a sender hands to a gateway."""
    at: int
    fate: str  # A name in fates.FATES.
    host: Host
    sender: str
    from_name: str
    from_address: str
    recipients: list[str]
    subject: str
    message_id: str
    size: int
    links: list[str] = dataclasses.field(default_factory=list)
    files: list[File] = dataclasses.field(default_factory=list)
    threat: str = ""  # The name of what is in its last file, if the fate needs one.
    account: str = ""  # That the sender logs in with.
    gateway: Appliance | None = None  # None: any that can meet the fate.


class Found(enum.Enum):
    """What a scanner finds. Findings about a link or a file mean the last one of the mail."""
    SPAM = enum.auto()
    SUSPECT = enum.auto()
    MARKETING = enum.auto()
    VIRUS = enum.auto()
    VIRUS_REPAIRED = enum.auto()
    MALWARE = enum.auto()
    OUTBREAK = enum.auto()
    PHISHING_LINK = enum.auto()
    BAD_LINK = enum.auto()  # By its reputation.
    LISTED_LINK = enum.auto()  # By a threat feed.
    LINK_IN_FILE = enum.auto()
    FORGED_FROM = enum.auto()
    UNTRUSTED_SENDER = enum.auto()
    SPF_FAILED = enum.auto()
    DKIM_FAILED = enum.auto()
    DMARC_FAILED = enum.auto()
    DATA_LOSS = enum.auto()
    TOO_BIG_TO_SCAN = enum.auto()


class Action(enum.Enum):
    DELIVER = enum.auto()
    DELAY = enum.auto()
    BOUNCE = enum.auto()
    DROP = enum.auto()
    HOLD = enum.auto()
    HOLD_CENTRALLY = enum.auto()  # On the management appliance.
    HOLD_AS_SPAM = enum.auto()  # There, too.
    RELEASE = enum.auto()
    EXPIRE = enum.auto()
    REFUSE = enum.auto()  # During the SMTP conversation.
    HANG_UP = enum.auto()
    SPLIT = enum.auto()
    REWRITE = enum.auto()
    REMEDIATE = enum.auto()  # Taken out of the mailbox.


@dataclasses.dataclass
class Step:
    at: int
    action: Action
    rids: list[int]  # Places in Message.recipients.
    reason: str = ""
    quarantine: str = ""
    filter: str = ""
    copy: int = 0  # The MID that a split or a rewrite makes.


@dataclasses.dataclass
class Message:
    """A mail under one MID."""
    mail: Mail
    gateway: Appliance
    mid: int
    icid: int  # 0 if the gateway made it.
    at: int
    direction: str  # "incoming", "outgoing", or empty if no policy was applied.
    policy: str
    recipients: list[str]
    findings: list[Found] = dataclasses.field(default_factory=list)
    steps: list[Step] = dataclasses.field(default_factory=list)
    unknown_recipient: str = ""  # Rejected, as there is no such mailbox.
    malformed_recipient: str = ""  # Rejected for its syntax.
    alias: str = ""  # What the sender wrote, if the recipients are its members.
    is_received: bool = True  # The gateway has seen headers and body.
    is_scanned: bool = True  # Under this MID.
    original: Message | None = None
    bcc_of: int = 0  # The MID of the message that a filter copied for the archive.

    def did(self, *actions: Action) -> list[Step]:
        return [step for step in self.steps if step.action in actions]


@dataclasses.dataclass
class Refusal:
    """A connection that ends before there is a message."""
    at: int
    gateway: Appliance
    icid: int
    host: Host
    tls_error: str = ""  # Without one, the host's reputation is the reason.


@dataclasses.dataclass
class Conviction:
    """One gateway learns that a file which passed as unknown is malware."""
    at: int
    gateway: Appliance
    file: File
    threat: str


class Answer(enum.Enum):
    """What a proxy does with a request. The values are names for --without."""
    PASSED = "web-passed"
    TUNNELLED = "web-tunnelled"
    PASSED_UNOPENED = "web-transparent"
    LOGIN_REQUIRED = "web-login"
    BLOCKED_CATEGORY = "web-category"
    BLOCKED_PHISHING = "web-phishing"
    BLOCKED_DOWNLOAD = "web-download"
    BLOCKED_UPLOAD = "web-upload"
    FTP_DENIED = "web-ftp"
    NAME_UNKNOWN = "web-dns-failure"


@dataclasses.dataclass
class Request:
    at: float
    proxy: Appliance
    person: Person
    url: str  # As a browser shows it.
    server: str  # The site's IP address.
    category: str
    answer: Answer
    size: int
    file: File | None = None
    threat: str = ""


Event = Message | Refusal | Conviction | Request
