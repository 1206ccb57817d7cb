"""Requests as lines of a proxy's access log, in the style Squid.

SPDX-License-Identifier: Apache-2.0
"""
from collections.abc import Iterator

from events import Answer, Request, host_of
from log_files import Line

# The result, the method and the decision.
ANSWERS = {
    Answer.PASSED: ("TCP_MISS/200", "GET", "DEFAULT_CASE_12"),
    Answer.TUNNELLED: ("TCP_MISS/200", "CONNECT", "PASSTHRU_WEBCAT_7"),
    Answer.PASSED_UNOPENED: ("TCP_MISS/200", "TCP_CONNECT", "PASSTHRU_WEBCAT_7"),
    Answer.LOGIN_REQUIRED: ("TCP_DENIED/407", "GET", "OTHER"),
    Answer.BLOCKED_CATEGORY: ("TCP_DENIED/403", "GET", "BLOCK_WEBCAT_12"),
    Answer.BLOCKED_PHISHING: ("TCP_DENIED/403", "GET", "BLOCK_WBRS_12"),
    Answer.BLOCKED_DOWNLOAD: ("TCP_DENIED/403", "GET", "BLOCK_AMP_RESP_12"),
    Answer.BLOCKED_UPLOAD: ("TCP_DENIED/403", "POST", "BLOCK_AMW_REQ_12"),
    Answer.FTP_DENIED: ("FTP_DENIED/530", "RETR", "OTHER"),
    Answer.NAME_UNKNOWN: ("NONE/503", "GET", "OTHER"),
}
POLICY = "Browsing"


def logged_user(request: Request) -> str:
    return "" if request.answer is Answer.LOGIN_REQUIRED else f"LARKFIELD\\{request.person.account}@AD"


def logged_url(request: Request) -> str:
    """A proxy writes the port of HTTPS, and sees no more than host or address of what it does not decrypt."""
    host = host_of(request.url)
    if request.answer is Answer.TUNNELLED:
        return f"tunnel://{host}:443/"
    if request.answer is Answer.PASSED_UNOPENED:
        return f"{request.server}:443"
    return request.url.replace(f"https://{host}", f"https://{host}:443")


def scan_results(request: Request) -> str:
    is_phishing = request.answer is Answer.BLOCKED_PHISHING
    upload = f'"Virus","{request.threat}"' if request.answer is Answer.BLOCKED_UPLOAD else '"-","-"'
    file = (f'37,"{request.threat}",33,0,"{request.file.name}","{request.file.sha256}"' if request.file else
            '-,"-",-,-,"-","-"')
    category = f'"IW_{request.category}"'
    return (f'<{category},{-9.1 if is_phishing else 4.1},-,"-",-,-,-,-,"-",-,-,-,"-",-,-,"-","-",-,-,{category},-,"-",'
            f'"{"phishing" if is_phishing else "-"}","-","Unknown","Unknown","-","-",2.50,0,-,{upload},{file},'
            '-,-,"-",-,->')


def request_lines(request: Request) -> Iterator[Line]:
    result, method, decision = ANSWERS[request.answer]
    user = f'"{logged_user(request)}"' if logged_user(request) else "-"
    source = f"DIRECT/{host_of(request.url)}" if result.endswith("/200") else "NONE/-"
    yield request.at, (f"{request.at:.3f} {request.size % 900} {request.person.computer} {result} {request.size} "
                       f"{method} {logged_url(request)} {user} {source} text/html "
                       f"{decision}-{POLICY}-Office-NONE-NONE-NONE-DefaultGroup-NONE {scan_results(request)} - -")
