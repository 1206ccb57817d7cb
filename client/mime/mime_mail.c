/*
 * From GMime's tree of parts to the mails that a file holds.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mime_mail.h"

#include <gmime/gmime.h>
#include <strings.h>

#include "base/hex.h"
#include "base/text.h"
#include "base/typed_text.h"
#include "catalogue/mail.h"
#include "mime_container.h"
#include "mime_header.h"
#include "mime_html.h"
#include "mime_outlook.h"
#include "mime_parse.h"
#include "mime_prose.h"
#include "mime_quote.h"
#include "mime_source.h"
#include "mime_text.h"
#include "parse/charset.h"
#include "parse/encoded_words.h"

struct walk {
    struct mime_reading reading;
    size_t part_count;
    /* A parse ended at its limit. */
    bool is_cut;
    /* The attached email that is asked for, or 0 for all; and how many so far have followed another in their mail. */
    size_t number;
    size_t sibling_count;
};

/* One mail, while its parts are read. */
struct body {
    struct walk *walk;
    struct rpc_reported_mail *mail;
    /* Strings: its own texts, in which a forwarded mail may stand. */
    GPtrArray *texts;
    /* What a mail program shows of those. */
    GString *shown;
    bool has_content;
    bool has_attached_mail;
};

static struct status refuse_zip(void)
{
    return fail_as(STATUS_INVALID, CODED_MAIL_ZIPPED());
}

/* ---- Headers ---- */

static struct slice header_of(GMimeMessage *message, const char *name)
{
    return slice_of(g_mime_object_get_header(GMIME_OBJECT(message), name));
}

static struct slice subject_of(struct mime_reading *reading, GMimeMessage *message)
{
    char *text = mime_header_subject(message);
    const struct slice subject = mime_text_keep(reading, slice_of(text), MESSAGE_SUBJECT_SIZE_MAX);
    g_free(text);
    return subject;
}

/* NULL for a group. */
static const char *address_at(InternetAddressList *list, int index)
{
    InternetAddress *address = internet_address_list_get_address(list, index);
    return address != NULL && INTERNET_ADDRESS_IS_MAILBOX(address)
               ? internet_address_mailbox_get_addr(INTERNET_ADDRESS_MAILBOX(address))
               : NULL;
}

/* Forgers write headers that are no list of addresses, but that mail programs show. */
static struct slice first_address(struct mime_reading *reading, GMimeMessage *message,
                                  GMimeAddressType type, const char *name)
{
    InternetAddressList *list = g_mime_message_get_addresses(message, type);
    const struct slice address = mime_text_address(reading, slice_of(address_at(list, 0)));
    return address.size > 0 ? address : mime_text_address(reading, header_of(message, name));
}

static void add_recipient(struct mime_reading *reading, struct rpc_reported_mail *mail,
                          struct slice text)
{
    (void)mime_text_add(reading, &mail->recipients, TRIAGE_RECIPIENTS_MAX,
                        mime_text_address(reading, text));
}

static void add_recipients(struct mime_reading *reading, struct rpc_reported_mail *mail,
                           InternetAddressList *list)
{
    for (int i = 0; i < internet_address_list_length(list) && i < TRIAGE_RECIPIENTS_MAX; i++) {
        add_recipient(reading, mail, slice_of(address_at(list, i)));
    }
}

/* What follows a mark in a header, up to one of the characters in `ends`. */
static struct slice value_after(const char *header, const char *mark, const char *ends)
{
    const char *found = strstr(header, mark);
    const char *first = found != NULL ? found + strlen(mark) : "";
    return (struct slice){first, strcspn(first, ends)};
}

static uint64_t time_of(GDateTime *time)
{
    const int64_t at_s = time != NULL ? g_date_time_to_unix(time) : 0;
    return at_s > 0 && (uint64_t)at_s < RECORD_TIME_MAX_MS / 1000 ? (uint64_t)at_s * 1000 : 0;
}

static uint64_t time_of_received(const char *value)
{
    const char *semicolon = strrchr(value, ';');
    GDateTime *time = semicolon != NULL ? g_mime_utils_header_decode_date(semicolon + 1) : NULL;
    const uint64_t at_ms = time_of(time);
    if (time != NULL) {
        g_date_time_unref(time);
    }
    return at_ms;
}

/* A header that a server has added. The newest comes first. */
static void read_trace(struct mime_reading *reading, struct rpc_reported_mail *mail,
                       const char *name, const char *value)
{
    struct slice mid = {0};
    if (strcasecmp(name, "X-IronPort-AV") == 0) {
        mid = value_after(value, "a=\"", ":\"");
    } else if (strcasecmp(name, "X-IronPort-MID") == 0) {
        mid = slice_of(value);
    } else if (strcasecmp(name, "Received") == 0 && mail->received_at_ms == 0) {
        mail->received_at_ms = time_of_received(value);
    } else if (strcasestr(name, "Authentication-Results") != NULL && mail->sender.size == 0) {
        mail->sender = mime_text_address(reading, value_after(value, "smtp.mailfrom=", "; \t"));
    } else if (strcasecmp(name, "Delivered-To") == 0 || strcasecmp(name, "X-Original-To") == 0) {
        add_recipient(reading, mail, slice_of(value));
    }
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    if (mid.size > 0 && record_key_normalise(RECORD_KEY_MID, mid, buffer, &mid)) {
        (void)mime_text_add(reading, &mail->mids, TRIAGE_MIDS_MAX, mid);
    }
}

/* The last of a header's Message-IDs, as it is written: gateways log it so, even if it is malformed. */
static struct slice message_id_in(struct mime_reading *reading, struct slice header)
{
    const char *open = header.size > 0 ? strrchr(header.data, '<') : NULL;
    return mime_text_keep(reading, open != NULL ? value_after(open, "<", ">") : header,
                          MESSAGE_ID_SIZE_MAX);
}

/* RFC 3834 and RFC 6522. A reporting button may write "auto-generated", or the report type "feedback-report". */
static bool is_automatic(GMimeMessage *message, struct slice from)
{
    GMimeObject *part = g_mime_message_get_mime_part(message);
    const struct slice type = slice_of(
        part != NULL ? g_mime_object_get_content_type_parameter(part, "report-type") : NULL);
    return slice_begins_caseless(header_of(message, "Auto-Submitted"), "auto-replied") ||
           slice_is_caseless(type, "delivery-status") ||
           slice_is_caseless(type, "disposition-notification") ||
           slice_begins_caseless(from, "mailer-daemon@");
}

static void read_headers(struct mime_reading *reading, GMimeMessage *message,
                         struct rpc_reported_mail *mail)
{
    GMimeHeaderList *headers = g_mime_object_get_header_list(GMIME_OBJECT(message));
    mail->message_id = message_id_in(reading, header_of(message, "Message-ID"));
    mail->sender = mime_text_address(reading, header_of(message, "Return-Path"));
    mail->from = first_address(reading, message, GMIME_ADDRESS_TYPE_FROM, "From");
    mail->reply_to = first_address(reading, message, GMIME_ADDRESS_TYPE_REPLY_TO, "Reply-To");
    mail->subject = subject_of(reading, message);
    char *from = mime_header_from(message);
    mail->from_name = mime_prose_name(reading, slice_of(from));
    g_free(from);
    mail->automatic = is_automatic(message, mail->from);
    mail->sent_at_ms = time_of(g_mime_message_get_date(message));
    for (int i = 0; i < g_mime_header_list_get_count(headers); i++) {
        GMimeHeader *header = g_mime_header_list_get_header_at(headers, i);
        const char *value = g_mime_header_get_value(header);
        read_trace(reading, mail, g_mime_header_get_name(header), value != NULL ? value : "");
    }
    add_recipients(reading, mail, g_mime_message_get_to(message));
    add_recipients(reading, mail, g_mime_message_get_cc(message));
}

/* ---- Parts ---- */

static void read_message(struct walk *walk, GMimeMessage *message, struct rpc_reported_mail *outer,
                         unsigned depth);

static bool is_a(GMimeObject *part, GType type)
{
    return g_type_check_instance_is_a((GTypeInstance *)part, type) != 0;
}

static bool has_type(GMimeObject *part, const char *type, const char *subtype)
{
    return g_mime_content_type_is_type(g_mime_object_get_content_type(part), type, subtype) != 0;
}

static void add_unread(struct mime_reading *reading, struct rpc_reported_mail *mail,
                       const char *format, const char *name)
{
    if (mail->unread.count < TRIAGE_UNREAD_MAX) {
        mail->unread.items[mail->unread.count++] = (struct rpc_unread_part){
            slice_of(format), mime_text_keep(reading, slice_of(name), MESSAGE_TEXT_SIZE_MAX)};
    }
}

/* A part without a name is called by its media type. */
static void add_unread_part(struct body *body, GMimeObject *part, const char *format)
{
    const char *name = g_mime_part_get_filename(GMIME_PART(part));
    char *type = g_mime_content_type_get_mime_type(g_mime_object_get_content_type(part));
    add_unread(&body->walk->reading, body->mail, format, name != NULL ? name : type);
    g_free(type);
}

static void note_container(struct body *body, GMimeObject *part, const char *name,
                           struct slice content)
{
    char *type = g_mime_content_type_get_mime_type(g_mime_object_get_content_type(part));
    const char *format = mime_container_format(content, type, name);
    if (format != NULL) {
        add_unread_part(body, part, format);
        body->mail->cut = true;
    }
    g_free(type);
}

static void add_file(struct body *body, const char *name, struct slice content)
{
    struct mime_reading *reading = &body->walk->reading;
    union list_of_message_attachment *files = &body->mail->files;
    if (files->count == MESSAGE_ATTACHMENTS_MAX) {
        body->mail->cut = true;
        return;
    }
    char *digest = g_compute_checksum_for_data(G_CHECKSUM_SHA256, content.data, content.size);
    files->items[files->count++] = (struct message_attachment){
        .name = mime_text_keep(reading, slice_of(name), MESSAGE_TEXT_SIZE_MAX),
        .sha256 = mime_text_keep(reading, slice_of(digest), strlen(digest))};
    g_free(digest);
}

static void add_filter(GMimeStream *stream, GMimeFilter *filter)
{
    (void)g_mime_stream_filter_add(GMIME_STREAM_FILTER(stream), filter);
    g_object_unref(filter);
}

/* The bytes that the gateway saw. A mail travels with CR LF, however it was saved. GMime's base64 drops an end without
 * padding, and what follows padding. The caller frees the result. */
static GByteArray *decode_content(GMimeDataWrapper *wrapper)
{
    const GMimeContentEncoding encoding = g_mime_data_wrapper_get_encoding(wrapper);
    const bool is_base64 = encoding == GMIME_CONTENT_ENCODING_BASE64;
    GByteArray *bytes = g_byte_array_new();
    GMimeStream *memory = g_mime_stream_mem_new_with_byte_array(bytes);
    GMimeStream *source = g_mime_stream_filter_new(g_mime_data_wrapper_get_stream(wrapper));
    g_mime_stream_mem_set_owner(GMIME_STREAM_MEM(memory), FALSE);
    if (!is_base64 && encoding != GMIME_CONTENT_ENCODING_BINARY) {
        if (encoding != GMIME_CONTENT_ENCODING_UUENCODE) {
            add_filter(source, g_mime_filter_unix2dos_new(FALSE));
        }
        add_filter(source, g_mime_filter_basic_new(encoding, FALSE));
    }
    (void)g_mime_stream_reset(source);
    (void)g_mime_stream_write_to_stream(source, memory);
    g_object_unref(source);
    g_object_unref(memory);
    if (is_base64) {
        const size_t size = base64_decode_mime(
            &(struct base64_decoder){0}, (struct slice){bytes->data, bytes->len}, bytes->data);
        (void)g_byte_array_set_size(bytes, (guint)size);
    }
    return bytes;
}

/* What mail programs take it for. In iconv's own Shift_JIS, the "~" of a link is an overline. */
static const char *charset_of(GMimeObject *part)
{
    const char *name = g_mime_object_get_content_type_parameter(part, "charset");
    const char *known = name != NULL ? text_charset(name, strlen(name)) : NULL;
    return known != NULL || name == NULL ? known : g_mime_charset_iconv_name(name);
}

/* In UTF-8, and without zero bytes, which would end it early. The caller frees it. */
static char *decode_text(struct body *body, GMimeObject *part, struct slice content)
{
    const bool is_wide = content.size >= 2 && (memcmp(content.data, "\xFF\xFE", 2) == 0 ||
                                               memcmp(content.data, "\xFE\xFF", 2) == 0);
    const char *charset = is_wide ? "UTF-16" : charset_of(part);
    unsigned char *shifted = g_malloc(content.size);
    const size_t shifted_size = text_jis_to_cp932(charset, content, shifted);
    if (shifted_size > 0) {
        charset = "CP932";
        content = (struct slice){shifted, shifted_size};
    }
    struct buffer converted = {0};
    if (charset != NULL &&
        charset_convert(NULL, charset, content, is_wide ? 2 : 1, &converted) != CHARSET_UNKNOWN) {
        content = buffer_slice(&converted);
    }
    char *text = g_malloc0(content.size + 1);
    size_t size = 0;
    for (size_t i = 0; i < content.size && size < MIME_TEXT_SIZE_MAX; i++) {
        text[size] = ((const char *)content.data)[i];
        size += text[size] != '\0';
    }
    body->mail->cut = body->mail->cut || size == MIME_TEXT_SIZE_MAX;
    buffer_release(&converted);
    g_free(shifted);
    typed_text_blank(text, size);
    return text;
}

/* It frees `text`, and the caller frees the result. */
static char *replace_all(char *text, const char *pattern, const char *replacement)
{
    GRegex *regex = g_regex_new(pattern, G_REGEX_RAW, 0, NULL);
    char *result = g_regex_replace_literal(regex, text, -1, 0, replacement, 0, NULL);
    g_regex_unref(regex);
    if (result == NULL) {
        return text;
    }
    g_free(text);
    return result;
}

/* A file is opened by its name, whatever type the mail gives it. The list ends with NULL. */
static bool has_ending(GMimeObject *part, const char *const *endings)
{
    const struct slice name = slice_of(g_mime_part_get_filename(GMIME_PART(part)));
    while (*endings != NULL && !slice_ends_caseless(name, *endings)) {
        endings++;
    }
    return *endings != NULL;
}

/* A shortcut of macOS is XML, and is read like a page. */
static bool is_page(GMimeObject *part)
{
    static const char *const endings[] = {".html", ".htm", ".shtml",  ".xhtml",
                                          ".hta",  ".svg", ".webloc", NULL};
    return has_type(part, "text", "html") || has_type(part, "image", "svg+xml") ||
           has_type(part, "application", "xhtml+xml") || has_ending(part, endings);
}

/* These have a line such as "URL=https://example.com/". */
static bool is_shortcut(GMimeObject *part)
{
    return has_ending(part, (const char *const[]){".url", ".website", ".desktop", NULL});
}

static bool is_calendar(GMimeObject *part)
{
    return has_type(part, "text", "calendar") ||
           slice_ends_caseless(slice_of(g_mime_part_get_filename(GMIME_PART(part))), ".ics");
}

/* The text of a page. It frees `html`, and the caller frees the result. */
static char *replace_page(struct body *body, GMimeObject *part, char *html, bool is_file)
{
    struct buffer plain = {0};
    bool has_script;
    if (!mime_html_text(html, &plain, &has_script)) {
        body->walk->reading.status = fail(STATUS_NO_MEMORY, "read the mail");
    }
    /* A browser runs the script of an attached page. No mail program runs that of a body. */
    if (has_script && is_file) {
        add_unread_part(body, part, "script");
    }
    char *text = g_strndup(plain.size > 0 ? plain.data : "", plain.size);
    buffer_release(&plain);
    g_free(html);
    return text;
}

static void read_text(struct body *body, GMimeObject *part, struct slice content, bool is_file)
{
    struct mime_reading *reading = &body->walk->reading;
    const char *delsp = g_mime_object_get_content_type_parameter(part, "delsp");
    char *text = decode_text(body, part, content);
    if (is_page(part)) {
        text = replace_page(body, part, text, is_file);
    } else if (is_shortcut(part)) {
        /* Only the target counts, and not the icon. A target on a file server is no link. */
        text = replace_all(text, "(?im)^(?!\\h*URL\\h*=).*$", "");
        if (strcasestr(text, "http") == NULL) {
            add_unread_part(body, part, "shortcut");
        }
    } else if (is_calendar(part)) {
        /* RFC 5545: folded lines (3.1), and escapes (3.3.11). */
        text = replace_all(replace_all(text, "\\r?\\n[ \\t]|\\\\(?=[,;])", ""), "\\\\[nN]", "\n");
    } else if (delsp != NULL && strcasecmp(delsp, "yes") == 0) {
        /* RFC 3676: a line that ends with a space continues on the next line, even in mid-word. */
        text = replace_all(text, " \\r?\\n>* ?", "");
    }
    mime_text_find_links(reading, body->mail, text);
    if (!is_file && !is_calendar(part) && body->shown->len < MIME_TEXT_SIZE_MAX) {
        g_string_append_printf(body->shown, "%s\n\n", text);
    }
    if (is_file && !has_type(part, "text", "plain")) {
        g_free(text);
    } else {
        g_ptr_array_add(body->texts, text);
    }
}

/* False if the attached email is to be skipped. If a single one is asked for, each takes the place of the one before. */
static bool begin_attached(struct body *body)
{
    struct walk *walk = body->walk;
    walk->sibling_count += body->has_attached_mail;
    body->has_attached_mail = true;
    if (walk->number > walk->sibling_count) {
        walk->reading.count = (size_t)(body->mail - walk->reading.mails) + 1;
    }
    return walk->number == 0 || walk->number > walk->sibling_count;
}

/* This frees `source`, which may be NULL. */
static GMimeMessage *parse_source(struct walk *walk, GString *source)
{
    if (source == NULL) {
        return NULL;
    }
    GMimeMessage *message = mime_parse((struct slice){source->str, source->len}, &walk->is_cut);
    (void)g_string_free(source, TRUE);
    return message;
}

static GMimeMessage *parse_attached(struct body *body, struct slice bytes)
{
    if (body->walk->reading.count == TRIAGE_MAILS_MAX) {
        body->mail->cut = true;
        return NULL;
    }
    if (mime_container_is_compound(bytes)) {
        return mime_outlook_parse(bytes, &body->walk->is_cut);
    }
    struct buffer converted = {0};
    const struct slice text = charset_follow_mark(bytes, &converted);
    GMimeMessage *message = text.size > 0 ? mime_parse(text, &body->walk->is_cut) : NULL;
    buffer_release(&converted);
    return message;
}

/* Outlook's formatted body is RTF. */
static bool is_body(GMimeObject *part)
{
    return is_a(part, GMIME_TYPE_TEXT_PART) ||
           (has_type(part, "application", "rtf") && !g_mime_part_is_attachment(GMIME_PART(part)));
}

static bool is_mail_part(GMimeObject *part, struct slice content, bool is_file)
{
    return slice_ends_caseless(slice_of(g_mime_part_get_filename(GMIME_PART(part))), ".eml") ||
           has_type(part, "message", "rfc822") || has_type(part, "message", "global") ||
           has_type(part, "text", "rfc822-headers") || mime_container_is_outlook(content) ||
           (is_file && !is_page(part) && mime_source_begins(content));
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by MIME_DEPTH_MAX. */
static void read_leaf(struct body *body, GMimeObject *object, unsigned depth)
{
    GMimePart *part = GMIME_PART(object);
    GMimeDataWrapper *wrapper = g_mime_part_get_content(part);
    mime_header_decode_filename(object);
    const char *name = g_mime_part_get_filename(part);
    if (wrapper == NULL) {
        return;
    }
    GByteArray *bytes = decode_content(wrapper);
    const struct slice content = {bytes->data, bytes->len};
    const bool is_file = name != NULL || !is_body(object);
    /* Shorter ones are the empty lines after headers. */
    const bool has_content = content.size > strlen("\r\n\r\n");
    const bool is_mail = has_content && is_mail_part(object, content, is_file);
    if (is_mail && !begin_attached(body)) {
        g_byte_array_unref(bytes);
        return;
    }
    const struct slice first = mime_source_first_of_mbox(content);
    GMimeMessage *message = is_mail ? parse_attached(body, first) : NULL;
    body->has_content = body->has_content || has_content;
    if (message == NULL) {
        note_container(body, object, name, content);
    } else if (first.size < content.size) {
        add_unread(&body->walk->reading, body->mail, "mbox", name);
    }
    if (is_file && has_content) {
        add_file(body, name, content);
    }
    if (message == NULL && content.size > 0 &&
        (is_a(object, GMIME_TYPE_TEXT_PART) || is_page(object) || is_calendar(object) ||
         is_shortcut(object))) {
        read_text(body, object, content, is_file);
    }
    g_byte_array_unref(bytes);
    if (message != NULL) {
        read_message(body->walk, message, body->mail, depth + 1);
        g_object_unref(message);
    }
}

static void read_part(struct body *body, GMimeObject *part, unsigned depth);

/* NOLINTNEXTLINE(misc-no-recursion): bounded by MIME_DEPTH_MAX. */
static void read_multipart(struct body *body, GMimeMultipart *parts, unsigned depth)
{
    const size_t start = body->shown->len;
    /* If the boundary never comes, mail programs show what stands before it. */
    const char *prologue = g_mime_multipart_get_prologue(parts);
    if (prologue != NULL && g_mime_multipart_get_count(parts) == 0) {
        mime_text_find_links(&body->walk->reading, body->mail, prologue);
        (void)g_string_append(body->shown, prologue);
    }
    for (int i = 0; i < g_mime_multipart_get_count(parts); i++) {
        const size_t end = body->shown->len;
        read_part(body, g_mime_multipart_get_part(parts, i), depth + 1);
        /* The recipient saw the last alternative, and a sender may write something harmless into the others. */
        if (has_type(GMIME_OBJECT(parts), "multipart", "alternative") &&
            body->shown->str[end + strspn(body->shown->str + end, " \t\r\n")] != '\0') {
            (void)g_string_erase(body->shown, (gssize)start, (gssize)(end - start));
        }
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by MIME_DEPTH_MAX. */
static void read_part(struct body *body, GMimeObject *part, unsigned depth)
{
    struct walk *walk = body->walk;
    if (part == NULL || failed(walk->reading.status)) {
        return;
    }
    if (depth > MIME_DEPTH_MAX || ++walk->part_count > MIME_PARTS_MAX) {
        body->mail->cut = true;
    } else if (is_a(part, GMIME_TYPE_MULTIPART)) {
        read_multipart(body, GMIME_MULTIPART(part), depth);
    } else if (is_a(part, GMIME_TYPE_MESSAGE_PART)) {
        body->has_content = true;
        if (begin_attached(body)) {
            read_message(walk, g_mime_message_part_get_message(GMIME_MESSAGE_PART(part)),
                         body->mail, depth + 1);
        }
    } else if (is_a(part, GMIME_TYPE_PART)) {
        read_leaf(body, part, depth);
    }
}

/* ---- Mails ---- */

static void add_links_of(struct mime_reading *reading, const struct rpc_reported_mail *from,
                         struct rpc_reported_mail *to)
{
    for (size_t i = 0; i < from->links.count; i++) {
        mime_text_add_link(reading, to, from->links.items[i]);
    }
}

/* Read the source that the first such text has, and cut it off that text. NULL if no text has one. */
static GMimeMessage *take_pasted(struct body *body)
{
    for (unsigned i = 0; i < body->texts->len; i++) {
        char *text = body->texts->pdata[i];
        size_t start;
        GMimeMessage *message =
            parse_source(body->walk, mime_source_in_text(slice_of(text), &start));
        if (message != NULL) {
            text[start] = '\0';
            /* The other texts are mostly the same in another form. */
            g_ptr_array_set_size(body->texts, (int)i + 1);
            (void)g_ptr_array_remove_range(body->texts, 0, i);
            return message;
        }
    }
    return NULL;
}

/* A mail in plain text and in HTML quotes the same mail twice, perhaps with other links. */
static void read_quoted(struct body *body, GMimeMessage *message)
{
    struct mime_reading *reading = &body->walk->reading;
    GDateTime *date = g_mime_message_get_date(message);
    const int offset_s = date != NULL ? (int)(g_date_time_get_utc_offset(date) / 1000000) : 0;
    const struct slice parent = header_of(message, "In-Reply-To");
    const struct mime_quoting quoting = {
        .mail = body->mail, .offset_s = offset_s, .is_reply = parent.size > 0};
    const size_t first = reading->count;
    for (unsigned i = 0; i < body->texts->len && first < TRIAGE_MAILS_MAX; i++) {
        struct mime_reading other = {.arena = reading->arena};
        mime_quote_find(reading->count == first ? reading : &other, body->texts->pdata[i], quoting);
        for (size_t k = 0; k < other.count && first + k < reading->count; k++) {
            add_links_of(reading, &other.mails[k], &reading->mails[first + k]);
        }
    }
    for (size_t i = first; i < reading->count; i++) {
        reading->mails[i].files = body->mail->files;
    }
    if (reading->count > first) {
        reading->mails[first].message_id =
            message_id_in(reading, parent.size > 0 ? parent : header_of(message, "References"));
    }
}

/* Read a pasted source as the last of the mails that the body quotes. A web mailer shows a summary above the source, and
 * the reporter may have forwarded the same mail too. The source takes the place of such mails from its sender. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by MIME_DEPTH_MAX. */
static void read_pasted(struct body *body, GMimeMessage *message, unsigned depth)
{
    struct mime_reading *reading = &body->walk->reading;
    const struct slice from = first_address(reading, message, GMIME_ADDRESS_TYPE_FROM, "From");
    struct rpc_reported_mail replaced[TRIAGE_MAILS_MAX];
    size_t replaced_count = 0;
    while (&reading->mails[reading->count - 1] != body->mail &&
           slice_equal(reading->mails[reading->count - 1].from, from)) {
        replaced[replaced_count++] = reading->mails[--reading->count];
    }
    const size_t number = reading->count;
    read_message(body->walk, message, &reading->mails[number - 1], depth + 1);
    if (reading->count == number) {
        return;
    }
    struct rpc_reported_mail *pasted = &reading->mails[number];
    pasted->form = slice_of(TRIAGE_FORM_INLINE);
    if (pasted->files.count == 0) {
        pasted->files = body->mail->files;
    }
    for (size_t i = 0; i < replaced_count; i++) {
        add_links_of(reading, &replaced[i], pasted);
    }
    for (struct rpc_reported_mail *mail = body->mail; mail < pasted; mail++) {
        add_links_of(reading, pasted, mail);
    }
}

static void read_comment(struct mime_reading *reading, size_t index)
{
    size_t source_start = SIZE_MAX;
    char *preface = mime_quote_preface(reading->texts[index].data,
                                       (struct mime_quoting){.mail = &reading->mails[index]});
    GString *source = mime_source_in_text(reading->texts[index], &source_start);
    mime_prose_set_comment(reading, index,
                           slice_cut(slice_of(preface), source != NULL ? source_start : SIZE_MAX));
    if (source != NULL) {
        (void)g_string_free(source, TRUE);
    }
    g_free(preface);
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by MIME_DEPTH_MAX. */
static void read_message(struct walk *walk, GMimeMessage *message, struct rpc_reported_mail *outer,
                         unsigned depth)
{
    struct mime_reading *reading = &walk->reading;
    const char *form = outer != NULL ? TRIAGE_FORM_ATTACHED : TRIAGE_FORM_WHOLE;
    struct body body = {.walk = walk,
                        .mail = message != NULL ? mime_text_add_mail(reading, form) : NULL};
    const size_t count = reading->count;
    if (body.mail == NULL) {
        if (outer != NULL) {
            outer->cut = true;
        }
        return;
    }
    if (outer != NULL) {
        add_recipient(reading, body.mail, outer->from);
    }
    read_headers(reading, message, body.mail);
    body.texts = g_ptr_array_new_with_free_func(g_free);
    body.shown = g_string_new("");
    read_part(&body, g_mime_message_get_mime_part(message), depth);
    reading->texts[count - 1] = mime_prose_keep(reading, slice_of(body.shown->str));
    if (reading->count == count) {
        GMimeMessage *pasted = take_pasted(&body);
        read_quoted(&body, message);
        if (pasted != NULL) {
            read_pasted(&body, pasted, depth);
            g_object_unref(pasted);
        }
    }
    g_ptr_array_unref(body.texts);
    (void)g_string_free(body.shown, TRUE);
    if (reading->count > count) {
        read_comment(reading, count - 1);
    }
    /* The outer mail may be the bait itself, which hides its link in an attached one. */
    if (outer != NULL) {
        add_links_of(reading, body.mail, outer);
    } else if (!body.has_content && !body.mail->cut) {
        body.mail->form = slice_of(TRIAGE_FORM_HEADERS);
    }
}

/* ---- The file ---- */

static void read_file(struct walk *walk, struct slice file)
{
    /* Old programs on a Mac end their lines with CR alone. */
    char *copy = NULL;
    if (file.size > 0 && memchr(file.data, '\n', file.size - 1) == NULL) {
        copy = g_strdelimit(g_strndup(file.data, file.size), "\r", '\n');
        file = slice_of(copy);
    }
    const struct slice first = mime_source_first_of_mbox(file);
    GMimeMessage *message = parse_source(walk, mime_source_of_file(first));
    if (message != NULL) {
        read_message(walk, message, NULL, 0);
        g_object_unref(message);
    } else {
        mime_quote_find_saved(&walk->reading, slice_cut(first, MIME_TEXT_SIZE_MAX));
    }
    if (first.size < file.size && walk->reading.count > 0) {
        add_unread(&walk->reading, &walk->reading.mails[0], "mbox", "");
    }
    g_free(copy);
}

static void read_saved_file(struct walk *walk, struct slice file)
{
    struct buffer converted = {0};
    const struct slice text = charset_follow_mark(file, &converted);
    if (text.size > 0) {
        read_file(walk, text);
    }
    buffer_release(&converted);
}

static void read_outlook_file(struct walk *walk, struct slice file)
{
    GMimeMessage *message = mime_outlook_parse(file, &walk->is_cut);
    if (message == NULL) {
        walk->reading.status = fail_as(STATUS_INVALID, CODED_MAIL_OUTLOOK());
        return;
    }
    read_message(walk, message, NULL, 0);
    g_object_unref(message);
}

/* Whether all that was read is a colleague's report, whose mail is attached in this format. */
static bool is_report_of(const struct mime_reading *reading, const char *format)
{
    const struct rpc_reported_mail *mail = &reading->mails[0];
    bool found = false;
    for (size_t i = 0; i < mail->unread.count && !found; i++) {
        found = slice_equal(mail->unread.items[i].format, slice_of(format));
    }
    return found && reading->count == 1 && mime_text_is_internal(mail);
}

void mime_mail_init(void)
{
    mime_parse_init();
    mime_outlook_init();
}

static struct status read_mails(struct walk *walk, struct slice file, size_t number,
                                struct arena *arena)
{
    if (walk == NULL) {
        return fail(STATUS_NO_MEMORY, "read the mail");
    }
    if (mime_container_is_zip(file)) {
        return refuse_zip();
    }
    struct mime_reading *reading = &walk->reading;
    reading->arena = arena;
    walk->number = number;
    if (mime_container_is_compound(file)) {
        read_outlook_file(walk, file);
    } else {
        read_saved_file(walk, file);
    }
    for (size_t i = 0; i < reading->count; i++) {
        mime_text_add_carried_links(reading, &reading->mails[i]);
        reading->mails[i].cut |= walk->is_cut;
        if (i > 0 && slice_is(reading->mails[i - 1].form, TRIAGE_FORM_INLINE) &&
            slice_is(reading->mails[i].form, TRIAGE_FORM_INLINE)) {
            read_comment(reading, i - 1);
        }
    }
    reading->mails[0].holds_more = walk->sibling_count > 0 && walk->sibling_count >= number;
    if (failed(reading->status)) {
        return reading->status;
    }
    if (is_report_of(reading, "msg")) {
        return fail_as(STATUS_INVALID, CODED_MAIL_OUTLOOK());
    }
    if (is_report_of(reading, "zip")) {
        return refuse_zip();
    }
    return reading->count > 0 ? OK : fail_as(STATUS_INVALID, CODED_MAIL_UNKNOWN());
}

struct status mime_mail_read(struct slice file, size_t number, struct arena *arena,
                             union list_of_rpc_reported_mail *out)
{
    struct walk *walk = arena_try_alloc(arena, 1, sizeof *walk);
    const struct status status = read_mails(walk, file, number, arena);
    if (!failed(status)) {
        *out = (union list_of_rpc_reported_mail){.items = walk->reading.mails,
                                                 .count = walk->reading.count};
    }
    return status;
}

struct status mime_mail_read_text(struct slice file, size_t number, size_t index,
                                  struct arena *arena, struct rpc_email_text *out)
{
    struct walk *walk = arena_try_alloc(arena, 1, sizeof *walk);
    const struct status status = read_mails(walk, file, number, arena);
    if (failed(status)) {
        return status;
    }
    if (index >= walk->reading.count) {
        return fail_as(STATUS_INVALID, CODED_MAIL_DAMAGED());
    }
    const struct slice text = walk->reading.texts[index];
    *out = (struct rpc_email_text){.text = slice_cut(text, TRIAGE_TEXT_SIZE_MAX),
                                   .cut = text.size > TRIAGE_TEXT_SIZE_MAX,
                                   .from = walk->reading.mails[index].from,
                                   .subject = walk->reading.mails[index].subject};
    return OK;
}
