/*
 * Recognising the format of a file of indicators by its beginning.
 *
 * Structured text that is read as words gives its references and namespaces as indicators, and loses the real ones.
 * So a format is either read by its structure, or refused by its name.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "catalogue/indicators.h"
#include "indicator_json.h"
#include "protocol/indicators.h"
#include "text_span.h"

/* The smallest part that a client sends, so that all of them see the same. */
#define HEAD_SIZE 32768
#define NAME_BYTES TEXT_LETTERS TEXT_DIGITS "_-"

static struct slice after_line(struct slice text)
{
    return trim(after(text, before(text, "\r\n").size), TEXT_BLANKS, "");
}

/* Without byte-order marks, blanks and comments. */
static struct slice content_of(struct slice text)
{
    while (begins(text, "\uFEFF")) {
        text = after(text, strlen("\uFEFF"));
    }
    text = trim(text, TEXT_BLANKS, "");
    while (begins(text, "#") || begins(text, "//")) {
        text = after_line(text);
    }
    return text;
}

/* An array of strings is not meant: it is a list of words, and is read as one. */
static bool is_json(struct slice text)
{
    text = trim(slice_cut(text, 256), TEXT_BLANKS "[", "");
    return begins(text, "{") && begins_among(trim(after(text, 1), TEXT_BLANKS, ""), "\"'}");
}

/* "<eve@evil.example>" and "<https://evil.example>" are no tags, and a heading such as "<URL>" is never closed. */
static const char *markup_name(struct slice text)
{
    const bool is_tag = begins_among(after(text, 1), TEXT_LETTERS) &&
                        begins_among(trim(after(text, 1), NAME_BYTES ":", ""), TEXT_BLANKS ">") &&
                        (has(text, "</") || has(text, "/>") || has(text, "=\""));
    if (!begins(text, "<") || !(is_tag || begins_among(after(text, 1), "?!"))) {
        return NULL;
    }
    if (has(text, "STIX_Package")) {
        return "STIX 1 (XML)";
    }
    if (has(text, "<ioc ") || has(text, "<OpenIOC")) {
        return "OpenIOC (XML)";
    }
    return has(text, "<html") || has(text, "<HTML") || begins(text, "<!DOCTYPE html") ? "HTML"
                                                                                      : "XML";
}

static bool has_line(struct slice text, const char *start)
{
    while (text.size > 0 && !begins(text, start)) {
        text = after_line(text);
    }
    return text.size > 0;
}

/* Only a file that begins as rules do. An advisory may quote a rule below its indicators. */
static const char *rules_name(struct slice text)
{
    const struct slice word = before(text, TEXT_BLANKS);
    if ((is_listed(word, " rule private global import include ") || begins(text, "/*")) &&
        (has(text, "condition:") || has(text, "strings:"))) {
        return "YARA";
    }
    if (is_listed(word, " alert drop reject block pass ") && has(text, "sid:")) {
        return "Snort/Suricata";
    }
    if (has_line(text, "logsource:") && has_line(text, "detection:") && ends_among(word, ":-")) {
        return "Sigma (YAML)";
    }
    if (ends(word, ":") && has_line(text, "MIME-Version:")) {
        return "MIME (.eml)";
    }
    return has_line(text, "- type: ") && has_line(text, "value: ") ? "YAML" : NULL;
}

struct status indicator_format_check(struct slice bytes)
{
    static const char *const signatures[][2] = {
        {"%PDF-", "PDF"},     {"{\\rtf", "RTF"},   {"%YAML", "YAML"},  {"\x1F\x8B", "gzip"},
        {"7z\xBC\xAF", "7z"}, {"Rar!\x1A", "RAR"}, {"\x89PNG", "PNG"}, {"\xFF\xD8\xFF", "JPEG"}};
    if (begins(bytes, "PK\x03\x04") || begins(bytes, "\xD0\xCF\x11\xE0")) {
        return fail_as(STATUS_INVALID, CODED_INDICATORS_WORKBOOK());
    }
    for (size_t i = 0; i < sizeof signatures / sizeof signatures[0]; i++) {
        if (begins(bytes, signatures[i][0])) {
            return fail_as(STATUS_INVALID, CODED_INDICATORS_FORMAT(signatures[i][1]));
        }
    }
    return OK;
}

/* Returns whether a title or the like hides a document, which is then neither words nor JSON. */
static bool has_json_below(struct slice text)
{
    while (text.size > 0 && !is_json(text)) {
        text = after_line(text);
    }
    return has(text, "\"pattern\"") || has(text, "\"to_ids\"") || has(text, "\"objects\"");
}

struct status indicator_format_convert(struct slice text, bool more, struct buffer *table)
{
    const struct slice content = content_of(text);
    const struct slice head = slice_cut(content, HEAD_SIZE);
    const char *name = begins(head, "<") ? markup_name(head) : rules_name(head);
    if (is_json(head) || (name == NULL && has_json_below(head))) {
        return more ? fail_as(STATUS_INVALID, CODED_INDICATORS_JSON_IN_PARTS())
                    : indicator_json_to_table(content, table);
    }
    return name != NULL ? fail_as(STATUS_INVALID, CODED_INDICATORS_FORMAT(name))
                        : indicator_format_check(head);
}
