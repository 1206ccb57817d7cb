/*
 * Finding links and quoted headers in plain text.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mime_text.h"

#include <ctype.h>
#include <glib.h>
#include <stdio.h>
#include <strings.h>

#include "base/typed_text.h"
#include "mime_date.h"
#include "parse/encoded_words.h"
#include "protocol/link.h"
#include "protocol/pivot.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* A line that is longer may have been wrapped by a mail program. */
#define WRAPPED_SIZE_MIN 60

/* Of the line above a reply's quote: a date, a long name, and an address that may stand twice. */
#define ATTRIBUTION_SIZE_MAX 400

static struct slice between(const char *first, const char *end)
{
    return (struct slice){first, (size_t)(end - first)};
}

static bool begins(const char *text, const char *word)
{
    return strncasecmp(text, word, strlen(word)) == 0;
}

/* ---- The fields of a mail ---- */

static void *allocate(struct mime_reading *reading, size_t count, size_t size)
{
    void *memory = arena_try_alloc(reading->arena, count, size);
    if (memory == NULL) {
        reading->status = fail(STATUS_NO_MEMORY, "read the mail");
    }
    return memory;
}

struct rpc_reported_mail *mime_text_add_mail(struct mime_reading *reading, const char *form)
{
    if (reading->count == TRIAGE_MAILS_MAX) {
        return NULL;
    }
    struct rpc_reported_mail *mail = &reading->mails[reading->count];
    *mail = (struct rpc_reported_mail){
        .form = slice_of(form),
        .mids.items = allocate(reading, TRIAGE_MIDS_MAX, sizeof(struct slice)),
        .recipients.items = allocate(reading, TRIAGE_RECIPIENTS_MAX, sizeof(struct slice)),
        .links.items = allocate(reading, TRIAGE_LINKS_MAX, sizeof(struct slice)),
        .files.items =
            allocate(reading, MESSAGE_ATTACHMENTS_MAX, sizeof(struct message_attachment))};
    if (failed(reading->status)) {
        return NULL;
    }
    reading->count++;
    return mail;
}

struct slice mime_text_keep(struct mime_reading *reading, struct slice text, size_t size_max)
{
    size_t size = text.size < size_max ? text.size : size_max;
    char *copy = allocate(reading, size + 1, 1);
    if (copy == NULL || size == 0) {
        return slice_of("");
    }
    memcpy(copy, text.data, size);
    typed_text_blank(copy, size);
    while (size > 0 && isspace((unsigned char)copy[size - 1]) != 0) {
        copy[--size] = '\0';
    }
    return slice_of(copy + strspn(copy, " \t\r\n"));
}

bool mime_text_add(struct mime_reading *reading, struct codec_list *list, size_t count_max,
                   struct slice text)
{
    struct slice *items = list->items;
    for (size_t i = 0; i < list->count; i++) {
        if (slice_equal(items[i], text)) {
            return true;
        }
    }
    if (list->count == count_max) {
        return false;
    }
    items[list->count] = mime_text_keep(reading, text, CODEC_TEXTS_SIZE_MAX);
    list->count += items[list->count].size > 0;
    return true;
}

/* ---- Addresses ---- */

/* The next address of `*rest`, which moves past it; empty if there is none. */
static struct slice next_address(struct slice *rest, char buffer[RECORD_KEY_SIZE_MAX + 1])
{
    static const char marks[] = " \t\r\n<>[](),;:\"";
    const char *at = rest->data;
    const char *end = rest->size == 0 ? at : at + rest->size;
    struct slice address = {0};
    while (at < end && address.size == 0) {
        const char *first = at + (*at == '\'');
        while (at < end && strchr(marks, *at) == NULL) {
            at++;
        }
        const struct slice word = between(first, at - (at > first && at[-1] == '\''));
        if (word.size <= MESSAGE_ADDRESS_SIZE_MAX && memchr(word.data, '@', word.size) != NULL) {
            (void)record_key_normalise(RECORD_KEY_SENDER, word, buffer, &address);
        }
        at += at < end;
    }
    *rest = between(at, end);
    return address;
}

struct slice mime_text_address(struct mime_reading *reading, struct slice text)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice last = slice_of("");
    for (struct slice address; (address = next_address(&text, buffer)).size > 0;) {
        last = mime_text_keep(reading, address, MESSAGE_ADDRESS_SIZE_MAX);
    }
    return last;
}

static void add_recipients(struct mime_reading *reading, struct rpc_reported_mail *mail,
                           struct slice text)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    for (struct slice address; (address = next_address(&text, buffer)).size > 0;) {
        (void)mime_text_add(reading, &mail->recipients, TRIAGE_RECIPIENTS_MAX, address);
    }
}

/* ---- Links ---- */

void mime_text_add_link(struct mime_reading *reading, struct rpc_reported_mail *mail,
                        struct slice link)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    const struct slice *links = mail->links.items;
    struct slice url;
    /* Of a link that is too long for a search, the host still counts. */
    if (!link_unwrap(link, buffer, &url) &&
        !record_key_normalise(RECORD_KEY_URL, slice_cut(link, RECORD_KEY_SIZE_MAX - 1), buffer,
                              &url)) {
        mail->cut = mail->cut || record_url_host(link).size > 0;
        return;
    }
    size_t size = url.size;
    for (size_t i = 0; i < mail->links.count; i++) {
        size += slice_equal(links[i], url) ? 0 : links[i].size;
    }
    if (size > TRIAGE_LINKS_SIZE_MAX ||
        !mime_text_add(reading, &mail->links, TRIAGE_LINKS_MAX, url)) {
        mail->cut = true;
    }
}

/* Japanese puts no blank after a link. */
static bool ends_link(const char *at, bool is_enclosed)
{
    const unsigned char byte = (unsigned char)*at;
    if (byte <= ' ' || byte == '<' || byte == '>' || byte == '"') {
        return true;
    }
    return !is_enclosed && (byte == 0xE3 || byte == 0xEF || begins(at, "\u00A0") ||
                            begins(at, "”") || begins(at, "※"));
}

/* The first kanji of a sentence that follows a link's last letter or digit without a blank; else `end`. Kanji that
 * begin a part of the link, or stand before another part, belong to the link. */
static const char *find_sentence(const char *first, const char *end)
{
    const char *kanji = first;
    while (kanji < end && (unsigned char)*kanji < 0x80) {
        kanji++;
    }
    if (kanji == first || kanji == end || !g_ascii_isalnum(kanji[-1]) ||
        g_unichar_get_script(g_utf8_get_char_validated(kanji, end - kanji)) !=
            G_UNICODE_SCRIPT_HAN) {
        return end;
    }
    for (const char *at = kanji; at < end; at++) {
        if (strchr("./?=&#@", *at) != NULL) {
            return end;
        }
    }
    return kanji;
}

static bool begins_link(const char *text, const char *at)
{
    static const char *const schemes[] = {"http://", "https://", "hxxp://", "hxxps://"};
    bool found = begins(at, "www.") && (at == text || strchr(" \t\n(<", at[-1]) != NULL);
    for (size_t i = 0; i < COUNT(schemes) && !found && (*at == 'h' || *at == 'H'); i++) {
        found = begins(at, schemes[i]);
    }
    return found;
}

/* A browser decodes the percent signs of a host, folds its wide forms and drops what is invisible.
 * The caller frees the result. */
static char *with_plain_host(struct slice link)
{
    char *text = g_strndup(link.data, link.size);
    const struct slice host = record_url_host(slice_of(text));
    const char *first = host.data;
    char *decoded =
        host.size > 0 ? g_uri_unescape_segment(first, first + host.size, "/?#@:") : NULL;
    char *folded = decoded != NULL && g_utf8_validate(decoded, -1, NULL)
                       ? g_utf8_normalize(decoded, -1, G_NORMALIZE_NFKC)
                       : NULL;
    g_free(decoded);
    if (folded == NULL) {
        return text;
    }
    GString *plain = g_string_new_len(text, first - text);
    for (const char *at = folded; *at != '\0'; at = g_utf8_find_next_char(at, NULL)) {
        const gunichar character = g_utf8_get_char(at);
        if (g_unichar_type(character) != G_UNICODE_FORMAT) {
            g_string_append_unichar(plain, begins(at, "。") ? '.' : character);
        }
    }
    g_string_append(plain, first + host.size);
    g_free(folded);
    g_free(text);
    return g_string_free(plain, FALSE);
}

/* Returns its end. */
static const char *read_link(struct mime_reading *reading, struct rpc_reported_mail *mail,
                             const char *first, bool is_enclosed)
{
    char link[LINK_SIZE_MAX];
    struct arena arena = {0};
    const char *end = first;
    while (!ends_link(end, is_enclosed)) {
        end++;
    }
    /* Outlook writes a link as its text, and then its destination in angle brackets. */
    if (begins(end, "<http")) {
        return end;
    }
    const char *last = end;
    const bool has_bracket = memchr(first, '(', (size_t)(end - first)) != NULL;
    while (!is_enclosed && last > first &&
           strchr(has_bracket ? ".,;:!?'*]" : ".,;:!?'*])", last[-1]) != NULL) {
        last--;
    }
    if (!is_enclosed) {
        last = find_sentence(first, last);
    }
    (void)snprintf(link, sizeof link, "%s%.*s", begins(first, "www.") ? "http://" : "",
                   SLICE_ARG(slice_cut(between(first, last), sizeof link - sizeof "http://")));
    char *plain = with_plain_host(pivot_refang(slice_of(link), &arena));
    mime_text_add_link(reading, mail, slice_of(plain));
    g_free(plain);
    arena_release(&arena);
    return end;
}

void mime_text_find_links(struct mime_reading *reading, struct rpc_reported_mail *mail,
                          const char *text)
{
    for (const char *at = text; *at != '\0';) {
        at = begins_link(text, at) ? read_link(reading, mail, at, at > text && at[-1] == '<')
                                   : at + 1;
    }
}

/* ---- Quoted mail ---- */

enum field {
    FIELD_FROM,
    FIELD_SENT,
    FIELD_TO,
    FIELD_CC,
    FIELD_SUBJECT,
    FIELD_REPLY_TO,
    FIELD_OTHER,
    FIELD_COUNT,
};

static const char *const labels[FIELD_COUNT][20] = {
    [FIELD_FROM] = {"From", "Von", "De", "差出人", "送信者", "送信元"},
    [FIELD_SENT] = {"Sent", "Date", "Gesendet", "Datum", "Envoyé", "送信日時", "送信済み", "日付",
                    "日時"},
    [FIELD_TO] = {"To", "An", "À", "Pour", "宛先", "送信先"},
    [FIELD_CC] = {"Cc", "Kopie (CC)", "Kopie", "Copie à"},
    [FIELD_SUBJECT] = {"Subject", "Betreff", "Objet", "Sujet", "件名"},
    [FIELD_REPLY_TO] = {"Reply-To", "Antwort an", "Répondre à", "返信先"},
    [FIELD_OTHER] = {"Importance", "Attachments", "Organization", "Priorität", "Wichtigkeit",
                     "Anlagen", "重要度", "添付ファイル", "Organisation", "組織", "Bcc", "Sender",
                     "References", "Received", "Pièces jointes", "Cci"},
};

struct line {
    /* Without the marks of quoting. */
    const char *first;
    const char *end;
    const char *next;
    /* FIELD_COUNT if it has no label; otherwise `first` is after that. */
    enum field field;
};

/* Where the value begins; NULL if the line does not have this label. Gmail puts stars around it. */
static const char *after_label(const char *at, const char *label)
{
    at += *at == '*';
    if (!begins(at, label)) {
        return NULL;
    }
    at += strlen(label);
    at += strspn(at, " *");
    at += begins(at, "\u00A0") ? strlen("\u00A0") : 0;
    at += begins(at, "\u202F") ? strlen("\u202F") : 0;
    if (*at != ':' && !begins(at, "：")) {
        return NULL;
    }
    at += *at == ':' ? 1 : strlen("：");
    return at + (*at == '*');
}

static const char *after_labels(const char *at, enum field field)
{
    const char *value = NULL;
    for (const char *const *label = labels[field]; *label != NULL && value == NULL; label++) {
        value = after_label(at, *label);
    }
    return value;
}

/* Such as "Message-ID:". A line with a link counts as text, so that the link is read. */
static bool is_other_header(const struct line *line)
{
    const char *at = line->first;
    while (g_ascii_isalnum(*at) || *at == '-') {
        at++;
    }
    return *at == ':' && memchr(line->first, '-', (size_t)(at - line->first)) != NULL &&
           memmem(at, (size_t)(line->end - at), "://", strlen("://")) == NULL;
}

static struct line read_line(const char *at)
{
    struct line line = {.first = at + strspn(at, "> \t\r"), .field = FIELD_COUNT};
    line.end = strchrnul(line.first, '\n');
    line.next = line.end + (*line.end == '\n');
    for (enum field field = 0; field < FIELD_COUNT; field++) {
        const char *value = after_labels(line.first, field);
        if (value != NULL) {
            return (struct line){value, line.end, line.next, field};
        }
    }
    if (is_other_header(&line)) {
        line.field = FIELD_OTHER;
    }
    return line;
}

/* Gmail wraps a line before a long address, on either side of its bracket. */
static bool continues(struct slice previous, const struct line *line)
{
    const char *text = previous.data;
    size_t size = previous.size;
    while (size > 1 && g_ascii_isspace(text[size - 1])) {
        size--;
    }
    return previous.size >= WRAPPED_SIZE_MIN || text[size - 1] == '<' || *line->first == '<' ||
           begins(line->first, "=?");
}

/* Read a block of headers, each with its continuation lines. Returns the end of the block. */
static const char *read_block(const char *at, struct slice values[FIELD_COUNT])
{
    enum field open = FIELD_COUNT;
    struct slice previous = slice_of(" ");
    while (*at != '\0') {
        const struct line line = read_line(at);
        if (line.field != FIELD_COUNT &&
            (values[line.field].data == NULL || line.field == FIELD_OTHER)) {
            open = line.field;
            values[open] = between(line.first, line.end);
        } else if (line.field == FIELD_COUNT && line.first == line.end) {
            open = FIELD_COUNT;
        } else if (line.field == FIELD_COUNT && open != FIELD_COUNT && continues(previous, &line)) {
            values[open] = between(values[open].data, line.end);
        } else {
            break;
        }
        previous = between(at, line.end);
        at = line.next;
    }
    return at;
}

/* A value in one line, with plain blanks. Pasted headers still have their encoded words. */
static struct slice unfold(struct mime_reading *reading, struct slice value, size_t size_max)
{
    char text[MESSAGE_SUBJECT_SIZE_MAX];
    const char *at = value.data;
    const char *end = at + value.size;
    size_t size = 0;
    while (at < end && size < sizeof text) {
        size_t blank = begins(at, "\u00A0") ? strlen("\u00A0") : 0;
        if (*at == '\r' || *at == '\n') {
            blank = strspn(at, "\r\n> \t");
        }
        text[size++] = *(blank > 0 ? " " : at);
        at += blank > 0 ? blank : 1;
    }
    struct text_decoder decoder = {0};
    struct slice decoded;
    if (!text_decode_words(&decoder, (struct slice){text, size}, &decoded)) {
        reading->status = fail(STATUS_NO_MEMORY, "read the mail");
    }
    const struct slice kept = mime_text_keep(reading, decoded, size_max);
    text_decoder_release(&decoder);
    return kept;
}

/*
 * The attribution line above the quote in a reply, which may be wrapped twice:
 *
 *     On DATE, NAME wrote:      Am DATE schrieb NAME:      DATE、NAMEのメール:
 *     NAME wrote on DATE:       NAME schrieb am DATE:      DATE NAME <ADDRESS>:
 *
 * The date ends with its time of day, so that no name is taken for a month.
 */
#define WRAPPED ".*?(?:\\n.*?){0,2}?"
#define GAP "[\\s>]{1,8}+"
#define CLOCK "\\d:\\d\\d(?::\\d\\d)?+(?:(?: |\u00A0|\u202F)?[AaPp][Mm]\\b)?+(?: [-+]\\d{4})?+"
static const char attribution_pattern[] =
    "(?:\uFEFF)?(?|"
    "((?:On |Am |Le |\\d{4})(?>.{4,50}?" CLOCK "))"
    "((?: Uhr)?,? schrieb" WRAPPED "|" WRAPPED "(?:wrote|écrit|のメール|書きました|>))"
    "|(?=(?>.+?" GAP "(?:wrote" GAP "on|schrieb" GAP "am))((?s:.{4,50}?)" CLOCK "))"
    "((?s:.+?))\\1"
    ")(?: |\u00A0|\u202F)?(?::|：)[ \\r]*$";

static struct slice group_of(const GMatchInfo *match, const char *text, int number)
{
    int first = 0;
    int end = 0;
    (void)g_match_info_fetch_pos(match, number, &first, &end);
    return between(text + first, text + end);
}

/* Returns the end of the attribution, or the next line if this line begins none. */
static const char *read_attribution(const GRegex *pattern, const struct line *line,
                                    struct slice values[FIELD_COUNT])
{
    const size_t size = strnlen(line->first, ATTRIBUTION_SIZE_MAX);
    const char *end = line->next;
    GMatchInfo *match = NULL;
    if (line->first < line->end && memchr(line->first, ':', size) != NULL &&
        g_regex_match_full(pattern, line->first, (gssize)size, 0, 0, &match, NULL)) {
        values[FIELD_SENT] = group_of(match, line->first, 1);
        values[FIELD_FROM] = group_of(match, line->first, 2);
        end = line->first + group_of(match, line->first, 0).size;
    }
    g_match_info_free(match);
    return end;
}

void mime_text_find_quoted(struct mime_reading *reading, const char *text,
                           const struct rpc_reported_mail *outer, int offset_s)
{
    GRegex *attribution = g_regex_new(
        attribution_pattern,
        G_REGEX_RAW | G_REGEX_ANCHORED | G_REGEX_MULTILINE | G_REGEX_NEWLINE_LF, 0, NULL);
    for (const char *at = text; *at != '\0';) {
        struct slice values[FIELD_COUNT] = {0};
        const struct line line = read_line(at);
        if (line.field != FIELD_COUNT) {
            at = read_block(at, values);
        } else if (reading->count + 1 < TRIAGE_MAILS_MAX) {
            /* The last place is kept for a forwarded mail below a long discussion. */
            at = read_attribution(attribution, &line, values);
            values[FIELD_SUBJECT] = outer->subject;
        } else {
            at = line.next;
        }
        if (values[FIELD_FROM].data == NULL || values[FIELD_SUBJECT].data == NULL) {
            continue;
        }
        struct rpc_reported_mail *mail = mime_text_add_mail(reading, TRIAGE_FORM_INLINE);
        if (mail == NULL) {
            break;
        }
        mail->from = mime_text_address(reading, values[FIELD_FROM]);
        mail->reply_to = mime_text_address(reading, values[FIELD_REPLY_TO]);
        mail->subject = unfold(reading, values[FIELD_SUBJECT], MESSAGE_SUBJECT_SIZE_MAX);
        if (values[FIELD_SENT].size > 0) {
            mail->sent_at_ms = mime_date_parse(values[FIELD_SENT], offset_s);
        }
        add_recipients(reading, mail, outer->from);
        add_recipients(reading, mail, values[FIELD_TO]);
        add_recipients(reading, mail, values[FIELD_CC]);
        mime_text_find_links(reading, mail, at);
        /* The sender of this mail received the next quoted mail. */
        outer = mail;
    }
    g_regex_unref(attribution);
}

void mime_text_find_saved(struct mime_reading *reading, struct slice file)
{
    static const char subject_in_cp932[] = "\x8C\x8F\x96\xBC";
    char *converted = NULL;
    if (!g_utf8_validate_len(file.data, file.size, NULL)) {
        const bool is_japanese =
            memmem(file.data, file.size, subject_in_cp932, strlen(subject_in_cp932)) != NULL;
        converted = g_convert(file.data, (gssize)file.size, "UTF-8",
                              is_japanese ? "CP932" : "WINDOWS-1252", NULL, NULL, NULL);
    }
    const struct slice text =
        mime_text_keep(reading, converted != NULL ? slice_of(converted) : file, SIZE_MAX);
    g_free(converted);
    mime_text_find_quoted(reading, text.data, &(struct rpc_reported_mail){0}, 0);
}
