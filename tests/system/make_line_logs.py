"""Invented lines of consolidated event logs, access logs and AMP logs, in the shapes and lengths of real ones.

SPDX-License-Identifier: Apache-2.0
"""
import hashlib

from make_mail_log import stamp

START = 1_767_323_045  # 2026-01-02T03:04:05Z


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
    return (f"{stamp(START)} Info: Response received for file reputation query from Cloud. File Name = '{file}.exe', "
            f"MID = {mid}, Disposition = MALICIOUS, Malware = W32.Test, Reputation Score = 1, sha256 = {digest(file)}, "
            "upload_action = 1\n")
