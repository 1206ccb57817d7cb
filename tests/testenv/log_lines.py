"""The writer of the log lines that tests feed: mail_logs, access logs, consolidated event logs and AMP logs.

    stamped(START_S, lines(7, "ann", DELIVERED))    a message, as a gateway logs it
    request(LINK, "ann")                            her click, as a proxy logs it

cef_line(), access_line() and amp_line() invent a line from a number, in the shape and length of a real one.
A line whose exact form is the subject of a test stands in that test.

SPDX-License-Identifier: Apache-2.0
"""
import hashlib
import time
from collections.abc import Iterable

START = 1_767_323_045  # 2026-01-02T03:04:05Z
START_S = int(time.time()) // 60 * 60 - 5 * 86400  # For tests that need recent mail.
SENDER, LINK, SUBJECT = "bounce@evil.example", "https://login.evil.example/sso", "Confirm | <b>your</b> `pay`"
HELD = 'MID {mid} quarantined to "Policy" (content filter:Review)'
DELIVERED = "Delivery start DCID {mid} MID {mid} to RID [0]\nMessage done DCID {mid} MID {mid} to RID [0]"


def stamp(at_s: float) -> str:
    """The time as an appliance writes it, in UTC. Unlike strftime(), asctime() does not follow the locale."""
    return time.asctime(time.gmtime(at_s))


def stamped(at_s: float, texts: str | Iterable[str]) -> str:
    """Each line of `texts` as a line of mail_logs with that time."""
    front = f"{stamp(at_s)} Info: "
    return "".join(f"{front}{text}\n" for text in (texts.splitlines() if isinstance(texts, str) else texts))


def bare_lines(mid: int) -> list[str]:
    """The least that makes a complete message: its first line and its last, without times."""
    return [f"Start MID {mid} ICID 0", f"Message finished MID {mid} done"]


def lines(mid: int, name: str, end: str, sender: str = SENDER, link: str = LINK, subject: str = SUBJECT) -> str:
    """An ordinary message to name@corp.example, without times. `end` tells what became of it, such as DELIVERED."""
    urls = "\n".join(f"MID {mid} URL {one} has reputation 0.0 matched Condition: URL Reputation Rule"
                     for one in link.split(" "))
    return f"""Start MID {mid} ICID {mid}
MID {mid} ICID {mid} From: <{sender}>
MID {mid} ICID {mid} RID 0 To: <{name}@corp.example>
MID {mid} Subject '{subject}'
{urls}
{end.format(mid=mid)}
Message finished MID {mid} done
"""


def scan_lines(sha256: str) -> str:
    """To stand before the `end` of lines(): a Message-ID, and a file that passes."""
    return ("MID {mid} Message-ID '<{mid}@mail.example>'\nResponse received for file reputation query from Cloud. "
            "File Name = 'a.doc', MID = {mid}, Disposition = FILE UNKNOWN, Malware = None, Analysis Score = 0, "
            f"sha256 = {sha256}, upload_action = 1\n")


def verdict_line(sha256: str, at_s: int, verdict: str = "MALICIOUS") -> str:
    """A file that has passed is convicted later, or cleared again."""
    return (f"Retrospective verdict received. SHA256: {sha256}, Timestamp: {at_s}.1, Verdict: {verdict}, "
            "Reputation Score: 1, Spyname: W32.Late")


def request(link: str, name: str = "", at_s: float = START_S + 300, *, result: str = "TCP_MISS/200",
            decision: str = "DEFAULT_CASE_12", category: str = "IW_comp") -> str:
    """A line of an access log. A name becomes CORP\\name@AD; without one, the proxy does not know the user."""
    user = f'"CORP\\{name}@AD"' if name else "-"
    return (f"{at_s:.3f} 97 10.0.0.7 {result} 8187 GET {link} {user} DIRECT/192.0.2.9 text/plain "
            f'{decision}-Policy-Identity-NONE-NONE-NONE-DefaultGroup <{category},6.9,-,"-",-,-,-,-> -\n')


def digest(number: int) -> str:
    return hashlib.sha256(str(number).encode()).hexdigest()


def cef_line(serial: str, mid: int) -> str:
    """Every fourth message has a file."""
    at, domain, address = START + mid // 12, f"shop{mid % 97}.test", f"203.0.113.{mid % 250 + 1}"
    files = "" if mid % 4 else (
        f"ESAAttachmentDetails={{'invoice.pdf': {{'AMP': {{'Verdict': 'FILE UNKNOWN', 'fileHash': '{digest(mid)}'}}, "
        "'BodyScanner': {}}} ")
    return (
        f"{stamp(at + 2)}: CEF:0|Cisco|C300V Secure Email Gateway Virtual|15.5.1-055|ESA_CONSOLIDATED_LOG_EVENT|"
        f"Consolidated Log Event|5|deviceExternalId={serial} ESAMID={mid} ESAICID={mid + 7} ESADCID={mid + 9} "
        "ESAAMPVerdict=SKIPPED ESAASVerdict=NEGATIVE ESAAVVerdict=NEGATIVE ESACFVerdict=NO_MATCH "
        f"end={stamp(at + 2)} ESADKIMVerdict=pass ESADLPVerdict=NOT_EVALUATED dvc=192.0.2.1 {files}"
        f"ESAFriendlyFrom=Ann Lee <ann@{domain}> ESAGMVerdict=NEGATIVE start={stamp(at)} "
        f"deviceInboundInterface=Incoming deviceDirection=0 ESAMailFlowPolicy=ACCEPT suser=ann@{domain} "
        "cs1Label=MailPolicy cs1=DEFAULT cs2Label=SenderCountry cs2=Japan ESAMFVerdict=NOT_EVALUATED act=DELIVERED "
        f"cs4Label=ExternalMsgID cs4='<{digest(mid)[:32]}@{domain}>' ESAMsgSize={mid % 9000 + 900} "
        f"ESAOFVerdict=NEGATIVE duser=u{mid % 50}@corp.test ESAHeloDomain=mx.{domain} ESAHeloIP={address} "
        "cfp1Label=SBRSScore cfp1=3.4 ESASDRDomainAge=30 days (or greater) cs3Label=SDRThreatCategory cs3=N/A "
        f"cs6Label=SDRRepScore cs6=Neutral ESASPFVerdict={{'mailfrom': {{'result': 'Pass', 'sender': 'ann@{domain}'}}}}"
        f" shost=mx.{domain} ESASenderGroup=UNKNOWNLIST src={address} msg='Your order {mid}' "
        "ESATLSInCipher=ECDHE-RSA-AES256-GCM-SHA384 ESATLSInConnStatus=Success ESATLSInProtocol=TLSv1.2\n")


def access_line(number: int) -> str:
    """Every tenth request is blocked for its file."""
    host = f"www.site{number % 97}.test"
    result, action, file = ("TCP_MISS/200", "DEFAULT_CASE_12", '-,"-",-,-,"-","-"') if number % 10 else (
        "TCP_DENIED/403", "BLOCK_AMP_RESP_12", f'37,"W32.Test",33,0,"setup.exe","{digest(number)}"')
    return (
        f"{START + number // 100}.{number % 100:02}0 35 10.0.{number % 7}.{number % 250 + 1} {result} {number % 9000} "
        f'GET https://{host}:443/news/{number}/index.html "CORP\\user{number % 50}@realm" DIRECT/{host} text/html '
        f'{action}-Staff-Office-NONE-NONE-NONE-DefaultGroup-NONE <"IW_news",5.0,1,"-",-,-,-,-,"-",-,-,-,"-",-,-,"-",'
        f'"-",-,-,"IW_news",-,"-","News","-","Unknown","Unknown","-","-",21.20,0,-,"-","-",{file},-,-,"-",-,-> - -\n')


def amp_line(mid: int, file: int) -> str:
    """The scanner's log convicts a file of that message."""
    return stamped(START, f"Response received for file reputation query from Cloud. File Name = '{file}.exe', "
                          f"MID = {mid}, Disposition = MALICIOUS, Malware = W32.Test, Reputation Score = 1, "
                          f"sha256 = {digest(file)}, upload_action = 1")
