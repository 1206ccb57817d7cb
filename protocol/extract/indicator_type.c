/*
 * The table of stated types.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "indicator_type.h"

#include <ctype.h>

#include "base/array.h"
#include "text_span.h"

#define KIND(name) (1U << (unsigned)FINDING_##name)
/* These show by their form what they are. A domain may also be the name of a file. */
#define EVIDENT (KIND(IP) | KIND(NETWORK) | KIND(URL) | KIND(EMAIL) | KIND(SHA256))

static const char files[] =
    " filename filenames filepath path attachment emailattachment malwaresample process dateiname"
    " filepathname ファイル名 添付ファイル 添付ファイル名 ";

static const char remarks[] = " comment text link other datetime reference description ";

/* Publishers call a host a URL, a link a domain, and an IP address a sender. The first row with the name holds. */
static const struct {
    unsigned kinds;
    const char *names;
} rows[] = {
    {EVIDENT,
     " ip ipv4 ipv6 ipsrc ipdst ipaddr ipaddress ipv4addr ipv6addr ipv4address ipv6address ipport"
     " srcip dstip sourceip destinationip cidr ipアドレス "},
    {EVIDENT | KIND(DOMAIN) | KIND(BARE_LINK),
     " domain domainname domainport host hostname fqdn ドメイン ホスト名 url uri link other"
     " email emailsrc emailreplyto emailaddr emailaddress sender メールアドレス "},
    {KIND(SHA256), " sha256 sha256hash filesha256 filehashsha256 hash filehash file ハッシュ値 "},
    {0, " pdb mutex regkey registry registrykey useragent yara sigma snort subject emailsubject "
        "emaildst"
        " recipient messageid emailmessageid targetemail targetuser targetmachine username"
        " whoisregistrantemail dnssoaemail authentihash sha3256 sha512256 x509fingerprintsha256"
        " betreff 件名 "},
    {0, files},
    {0, remarks},
};

struct slice indicator_name(struct slice text, char out[INDICATOR_NAME_SIZE])
{
    size_t size = 0;
    while (slice_begins_caseless(text, "\uFEFF")) {
        text = slice_after(text, strlen("\uFEFF"));
    }
    for (size_t i = 0; i < text.size && size < INDICATOR_NAME_SIZE; i++) {
        const unsigned char byte = ((const unsigned char *)text.data)[i];
        if (isalnum(byte) || byte >= 0x80) {
            out[size++] = (char)tolower(byte);
        }
    }
    return (struct slice){out, size};
}

unsigned indicator_type_kinds(struct slice type)
{
    char buffer[INDICATOR_NAME_SIZE];
    const struct slice name = indicator_name(type, buffer);
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (is_listed(name, rows[i].names)) {
            return rows[i].kinds;
        }
    }
    return INDICATOR_KINDS_ANY;
}

unsigned indicator_type_kinds_behind(struct slice label)
{
    char buffer[INDICATOR_NAME_SIZE];
    const struct slice name = indicator_name(label, buffer);
    if (slice_has(label, ".") || is_listed(name, " text description ") ||
        indicator_type_kinds(name) != 0) {
        return INDICATOR_KINDS_ANY;
    }
    return is_listed(name, files) ? KIND(SHA256) | KIND(URL) : KIND(SHA256);
}

bool indicator_type_is_remark(struct slice type)
{
    return is_listed(type, remarks);
}

size_t indicator_type_split(struct typed_value whole, struct typed_value out[2])
{
    char buffer[INDICATOR_NAME_SIZE];
    struct typed_value halves[2] = {{slice_before_any(whole.type, "|"), whole.value}};
    size_t count = 0;
    if (slice_has(whole.type, "|") && slice_has(whole.value, "|")) {
        /* A file's name may have a bar too, but the second half never has. */
        const char *bar = memrchr(whole.value.data, '|', whole.value.size);
        halves[0].value.size = (size_t)(bar - (const char *)whole.value.data);
        halves[1] = (struct typed_value){slice_after(whole.type, halves[0].type.size + 1),
                                         slice_after(whole.value, halves[0].value.size + 1)};
    } else if (is_listed(indicator_name(halves[0].type, buffer), files) &&
               finding_of(whole.value).kind == FINDING_SHA256) {
        halves[0].type = slice_of("sha256");
    }
    for (size_t i = 0; i < 2; i++) {
        if (indicator_type_is_searchable(halves[i].type)) {
            out[count++] = halves[i];
        }
    }
    return count;
}
