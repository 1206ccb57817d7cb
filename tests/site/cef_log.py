"""Messages as lines of a gateway's consolidated event log (CEF).

SPDX-License-Identifier: Apache-2.0
"""
from collections.abc import Iterator

from company import MAIL_SERVER
from events import Action, Found, Message
from fates import FATES
from log_files import Line, clock_text
from mail_log import as_typed, dcid_of, from_header, header_text

HEAD = ("CEF:0|Cisco|C300V Secure Email Gateway Virtual|15.5.1-055|ESA_CONSOLIDATED_LOG_EVENT|"
        "Consolidated Log Event|5|")
NOTHING_FOUND = {"ESAAMPVerdict": "SKIPPED", "ESAASVerdict": "NEGATIVE", "ESAAVVerdict": "NEGATIVE",
                 "ESAGMVerdict": "NEGATIVE", "ESAOFVerdict": "NEGATIVE", "ESADLPVerdict": "NOT_EVALUATED"}
FINDINGS = {
    Found.SPAM: {"ESAASVerdict": "POSITIVE"},
    Found.SUSPECT: {"ESAASVerdict": "SUSPECT"},
    Found.MARKETING: {"ESAGMVerdict": "POSITIVE"},
    Found.VIRUS_REPAIRED: {"ESAAVVerdict": "REPAIRED"},
    Found.MALWARE: {"ESAAMPVerdict": "MALICIOUS"},
    Found.OUTBREAK: {"ESAOFVerdict": "POSITIVE"},
    Found.PHISHING_LINK: {},  # Said with the link.
    Found.BAD_LINK: {},
    Found.SPF_FAILED: {"ESASPFVerdict": "{'mailfrom': {'result': 'Fail'}}"},
    Found.DKIM_FAILED: {"ESADKIMVerdict": "permfail"},
    Found.DMARC_FAILED: {"ESADMARCVerdict": "failure"},
    Found.DATA_LOSS: {"ESADLPVerdict": "VIOLATION"},
}
ACTS = {Action.DELIVER: "DELIVERED", Action.DROP: "DROPPED", Action.BOUNCE: "BOUNCED", Action.HOLD: "QUARANTINED"}


def is_in_cef(message: Message) -> bool:
    """No sample at hand shows the line of a message with a longer history, so none is invented."""
    return "cef" in message.gateway.logs and FATES[message.mail.fate].fits_cef


def content(message: Message) -> dict[str, object]:
    mail, fields = message.mail, {}
    if mail.files:
        harmful = mail.files[-1] if Found.MALWARE in message.findings else None
        fields["ESAAMPVerdict"] = "UNKNOWN"
        # The appliance writes each byte of a name that is not ASCII as an escape.
        fields["ESAAttachmentDetails"] = ascii({file.name.encode().decode("latin-1"): {
            "AMP": {"Verdict": "MALICIOUS" if file == harmful else "FILE UNKNOWN", "fileHash": file.sha256},
            "BodyScanner": {}} for file in mail.files})
    if mail.links:
        details = {"Category": "Phishing"} if Found.PHISHING_LINK in message.findings else {}
        details |= {"WbrsScore": -9.4 if Found.BAD_LINK in message.findings else 0.0}
        fields["ESAURLDetails"] = {link: details for link in mail.links}
    return fields


def message_lines(message: Message) -> Iterator[Line]:
    mail, gateway, (step,) = message.mail, message.gateway, message.steps
    is_relayed = mail.host == MAIL_SERVER
    fields = {"deviceExternalId": gateway.serial, "ESAMID": message.mid, "ESAICID": message.icid,
              **NOTHING_FOUND, **content(message),
              "start": clock_text(gateway, message.at), "end": clock_text(gateway, step.at), "dvc": gateway.address,
              "ESAFriendlyFrom": from_header(mail), "deviceDirection": int(message.direction == "outgoing"),
              "ESAMailFlowPolicy": "RELAY" if is_relayed else "ACCEPT", "suser": as_typed(mail.sender, message),
              "cs1Label": "MailPolicy", "cs1": message.policy, "act": ACTS[step.action],
              "cs4Label": "ExternalMsgID", "cs4": f"'<{mail.message_id}>'", "ESAMsgSize": mail.size,
              "duser": ";".join(as_typed(address, message) for address in message.recipients),
              "cfp1Label": "SBRSScore", "cfp1": "rfc1918" if is_relayed else "2.1",
              "ESASenderGroup": "RELAYLIST" if is_relayed else "UNKNOWNLIST", "src": mail.host.address,
              "shost": mail.host.name or "unknown", "msg": repr(header_text(mail.subject))}
    for finding in message.findings:
        fields.update(FINDINGS[finding])
    if step.action is Action.DELIVER:
        fields["ESADCID"] = dcid_of(message, step)
    elif step.action is Action.HOLD:
        fields["ESAFinalActionDetails"] = f"To {step.quarantine.upper()}"
    elif step.action is Action.BOUNCE:
        fields["ESAFinalActionDetails"] = f"5.1.0 - Unknown address error ('550', ['{step.reason}'])"
    yield step.at, HEAD + " ".join(key + "=" + str(value).replace("=", r"\=") for key, value in fields.items())
