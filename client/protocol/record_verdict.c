/*
 * What verdicts mean: the words of several engines and releases, in one word each.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "client/record.h"

const char *record_verdict_class(struct slice verdict)
{
    static const struct {
        const char *has;
        const char *class;
    } rows[] = {
        {"spam positive", "spam"},
        {"anti-spam: POSITIVE", "spam"},
        {"anti-spam: SUSPECT", "suspect"},
        {"anti-virus: POSITIVE", "virus"},
        {"graymail: POSITIVE", "marketing"},
        {"outbreak filter: POSITIVE", "outbreak"},
        {"DLP: VIOLATION", "dlp"},
        {"DKIM: fail", "dkim"},
        {"DMARC: fail", "dmarc"},
        {"Brightmail positive", "spam"},
        {"spam suspect", "suspect"},
        {"marketing", "marketing"},
        {"GRAYMAIL positive", "marketing"},
        {"antivirus positive", "virus"},
        {"antivirus repaired", "virus"},
        {" VIRAL", "virus"},
        {"MALICIOUS", "malware"},
        {"decision BLOCK_AMW", "malware"},
        {"decision BLOCK_AMP", "malware"},
        {"verdict : MALWARE", "malware"},
        {"detected malicious", "malware"},
        {"Phishing", "phishing"},
        {"Outbreak Filters: verdict positive", "outbreak"},
        {"DLP violation", "dlp"},
        {"Threat Level: Untrusted", "sender"},
        {"Threat Level: Questionable", "sender"},
        {"DMARC: Verification failed", "dmarc"},
        {"DMARC: Message from domain", "dmarc"},
        {"DKIM: permfail", "dkim"},
        {"DKIM: hardfail", "dkim"},
    };
    for (size_t i = 0; verdict.size > 0 && i < sizeof(rows) / sizeof(rows[0]); i++) {
        if (memmem(verdict.data, verdict.size, rows[i].has, strlen(rows[i].has)) != NULL) {
            return rows[i].class;
        }
    }
    bool is_spf = verdict.size > 5 && memcmp(verdict.data, "SPF: ", 5) == 0;
    return is_spf && memmem(verdict.data, verdict.size, "Fail", 4) != NULL ? "spf" : NULL;
}
