/*
 * From the properties of a .msg file to a GMime message.
 *
 * The file is a tree of storages: the message, and in it each recipient and attachment. A property with text or bytes
 * is a stream that is named by its number and type. The other properties of a storage share one stream.
 *
 * The message gets the headers with which it arrived. Mail that never left Exchange may have none, so properties fill
 * the gaps.
 *
 * The body is the HTML, which Outlook mostly keeps inside the RTF (mime_rtf.h). The plain body is read only without
 * one: Outlook makes it from the HTML, and writes the address of a picture there just as it writes a link.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mime_outlook.h"

#include <gsf/gsf.h>

#include "base/text.h"
#include "mime_parse.h"
#include "mime_rtf.h"
#include "parse/charset.h"
#include "protocol/triage.h"

#define NUMBERS_STREAM "__properties_version1.0"
#define NUMBER_SIZE 16
#define ATTACHED_MESSAGE "__substg1.0_3701000D"

/* The content of a signed mail is parsed as a message of its own. */
#define MESSAGES_MAX ((size_t)2 * TRIAGE_MAILS_MAX)

/* A time counts tenths of microseconds since 1601. */
#define TICKS_PER_S 10000000U
#define UNIX_EPOCH_S INT64_C(11644473600)

/* The numbers are those of MS-OXPROPS. */
enum property {
    PROPERTY_SUBJECT = 0x0037,
    PROPERTY_SUBMIT_TIME = 0x0039,
    PROPERTY_AUTHOR_ADDRESS = 0x0065,
    PROPERTY_HEADERS = 0x007D,
    PROPERTY_SENDER_ADDRESS = 0x0C1F,
    PROPERTY_BODY = 0x1000,
    PROPERTY_RTF = 0x1009,
    PROPERTY_HTML = 0x1013,
    PROPERTY_MESSAGE_ID = 0x1035,
    PROPERTY_REFERENCES = 0x1039,
    PROPERTY_IN_REPLY_TO = 0x1042,
    PROPERTY_ADDRESS = 0x3003,
    PROPERTY_FILE_DATA = 0x3701,
    PROPERTY_SHORT_FILE_NAME = 0x3704,
    PROPERTY_FILE_NAME = 0x3707,
    PROPERTY_FILE_PATH = 0x370D,
    PROPERTY_MEDIA_TYPE = 0x370E,
    PROPERTY_SMTP_ADDRESS = 0x39FE,
    PROPERTY_INTERNET_CODE_PAGE = 0x3FDE,
    PROPERTY_LOCALE = 0x3FF1,
    PROPERTY_CODE_PAGE = 0x3FFD,
    PROPERTY_SENDER_SMTP_ADDRESS = 0x5D01,
    PROPERTY_AUTHOR_SMTP_ADDRESS = 0x5D02,
};

enum property_type { TYPE_ANSI = 0x001E, TYPE_UNICODE = 0x001F, TYPE_BINARY = 0x0102 };

struct outlook_file {
    /* The bytes that no stream has given yet. Streams that share sectors could otherwise fill the memory. */
    size_t unread_size;
    size_t message_count;
    size_t attachment_count;
    bool is_cut;
    bool is_damaged;
};

struct storage {
    struct outlook_file *file;
    GsfInfile *children;
    /* The code page of TYPE_ANSI. */
    unsigned code_page;
};

/* ---- Code pages ---- */

/* The code pages that iconv does not call "CP" and their number, and the one in which Windows stores such text. */
static const struct code_page {
    unsigned number;
    unsigned ansi;
    const char *charset;
} code_pages[] = {
    {20127, 0, "CP1252"},        {20866, 1251, "KOI8-R"},     {21866, 1251, "KOI8-U"},
    {28591, 1252, "CP1252"},     {28592, 1250, "ISO-8859-2"}, {28595, 1251, "ISO-8859-5"},
    {28597, 1253, "ISO-8859-7"}, {28599, 1254, "CP1254"},     {28605, 1252, "ISO-8859-15"},
    {50220, 932, "ISO-2022-JP"}, {50221, 932, "ISO-2022-JP"}, {50222, 932, "ISO-2022-JP"},
    {51932, 932, "EUC-JP"},      {51949, 949, "CP949"},       {54936, 936, "GB18030"},
    {65001, 0, "UTF-8"},
};

static struct code_page code_page_of(unsigned number)
{
    for (size_t i = 0; i < G_N_ELEMENTS(code_pages); i++) {
        if (code_pages[i].number == number) {
            return code_pages[i];
        }
    }
    return (struct code_page){.number = number, .ansi = number};
}

/* The caller frees the result. */
static char *charset_of(unsigned number)
{
    const char *charset = code_page_of(number).charset;
    return charset != NULL ? g_strdup(charset) : g_strdup_printf("CP%u", number);
}

/* ---- Properties ---- */

/* NULL if the storage has no such stream. The caller frees the result. */
static GByteArray *read_stream(const struct storage *storage, const char *name)
{
    struct outlook_file *file = storage->file;
    GsfInput *input = gsf_infile_child_by_name(storage->children, name);
    if (input == NULL) {
        return NULL;
    }
    const size_t size = (size_t)gsf_input_size(input);
    GByteArray *bytes = g_byte_array_new();
    if (size > file->unread_size) {
        file->is_damaged = true;
    } else if (size > 0) {
        file->unread_size -= size;
        (void)g_byte_array_set_size(bytes, (guint)size);
        file->is_damaged |= gsf_input_read(input, size, bytes->data) == NULL;
    }
    g_object_unref(input);
    if (file->is_damaged || size == 0) {
        g_byte_array_unref(bytes);
        return NULL;
    }
    return bytes;
}

static GByteArray *read_bytes(const struct storage *storage, enum property property,
                              enum property_type type)
{
    char name[sizeof ATTACHED_MESSAGE];
    (void)g_snprintf(name, sizeof name, "__substg1.0_%04X%04X", property, type);
    return read_stream(storage, name);
}

/* Zero bytes and wrong characters are dropped, so that they hide nothing behind them. The caller frees the result. */
static char *convert_text(const GByteArray *bytes, const char *charset, size_t unit_size)
{
    struct buffer converted = {0};
    if (charset_convert(NULL, charset, (struct slice){bytes->data, bytes->len}, unit_size,
                        &converted) == CHARSET_UNKNOWN) {
        return g_utf8_make_valid((const char *)bytes->data, bytes->len);
    }
    GString *text = g_string_new("");
    for (size_t i = 0; i < converted.size; i++) {
        g_string_append_len(text, &converted.data[i], converted.data[i] != '\0');
    }
    buffer_release(&converted);
    return g_string_free(text, FALSE);
}

/* The text in UTF-8, or NULL. The caller frees it. */
static char *read_text(const struct storage *storage, enum property property)
{
    GByteArray *wide = read_bytes(storage, property, TYPE_UNICODE);
    GByteArray *bytes = wide != NULL ? wide : read_bytes(storage, property, TYPE_ANSI);
    if (bytes == NULL) {
        return NULL;
    }
    char *charset = charset_of(storage->code_page);
    char *text =
        wide != NULL ? convert_text(bytes, "UTF-16LE", 2) : convert_text(bytes, charset, 1);
    g_free(charset);
    g_byte_array_unref(bytes);
    return text;
}

/* 0 if the property is missing. An entry has the type, the number, flags and the value. */
static uint64_t find_number(struct slice entries, enum property property)
{
    for (; entries.size >= NUMBER_SIZE; entries = slice_after(entries, NUMBER_SIZE)) {
        const uint8_t *entry = entries.data;
        if ((entry[2] | (unsigned)entry[3] << 8U) == property) {
            return gsf_le_get_guint64(entry + 8);
        }
    }
    return 0;
}

/* Few files state the code page. The mail's own character set suggests it, or else the language of the Outlook. */
static unsigned find_code_page(struct slice numbers, unsigned inherited)
{
    const unsigned stated = (unsigned)find_number(numbers, PROPERTY_CODE_PAGE);
    const unsigned locale = (unsigned)find_number(numbers, PROPERTY_LOCALE);
    const unsigned suggested =
        code_page_of((unsigned)find_number(numbers, PROPERTY_INTERNET_CODE_PAGE)).ansi;
    if (stated != 0) {
        return stated;
    }
    if (suggested != 0) {
        return suggested;
    }
    return locale != 0 ? (unsigned)gsf_msole_lid_to_codepage(locale) : inherited;
}

/* ---- Headers ---- */

/* Exchange names its own users by a path in its directory, which is no address. */
static bool add_address(const struct storage *storage, enum property property,
                        InternetAddressList *list)
{
    char *text = read_text(storage, property);
    const bool is_address = text != NULL && text[0] != '/' && strchr(text, '@') != NULL;
    if (is_address && internet_address_list_length(list) < TRIAGE_RECIPIENTS_MAX) {
        InternetAddress *address = internet_address_mailbox_new(NULL, text);
        (void)internet_address_list_add(list, address);
        g_object_unref(address);
    }
    g_free(text);
    return is_address;
}

static bool lacks_header(GMimeMessage *message, const char *name)
{
    return g_mime_object_get_header(GMIME_OBJECT(message), name) == NULL;
}

static void fill_header(const struct storage *storage, enum property property,
                        GMimeMessage *message, const char *name)
{
    char *text = lacks_header(message, name) ? read_text(storage, property) : NULL;
    if (text != NULL) {
        g_mime_object_set_header(GMIME_OBJECT(message), name, text, "UTF-8");
    }
    g_free(text);
}

static void fill_headers(const struct storage *storage, struct slice numbers, GMimeMessage *message)
{
    static const enum property authors[] = {PROPERTY_AUTHOR_SMTP_ADDRESS, PROPERTY_AUTHOR_ADDRESS,
                                            PROPERTY_SENDER_SMTP_ADDRESS, PROPERTY_SENDER_ADDRESS};
    fill_header(storage, PROPERTY_SUBJECT, message, "Subject");
    fill_header(storage, PROPERTY_MESSAGE_ID, message, "Message-ID");
    fill_header(storage, PROPERTY_IN_REPLY_TO, message, "In-Reply-To");
    fill_header(storage, PROPERTY_REFERENCES, message, "References");
    for (size_t i = 0; i < G_N_ELEMENTS(authors) && lacks_header(message, "From"); i++) {
        (void)add_address(storage, authors[i], g_mime_message_get_from(message));
    }
    const int64_t sent_at_s =
        (int64_t)(find_number(numbers, PROPERTY_SUBMIT_TIME) / TICKS_PER_S) - UNIX_EPOCH_S;
    GDateTime *date = sent_at_s > 0 && lacks_header(message, "Date")
                          ? g_date_time_new_from_unix_utc(sent_at_s)
                          : NULL;
    if (date != NULL) {
        g_mime_message_set_date(message, date);
        g_date_time_unref(date);
    }
}

static GMimeMessage *read_headers(const struct storage *storage)
{
    char *text = read_text(storage, PROPERTY_HEADERS);
    struct slice headers = slice_strip(slice_of(text), " \r\n", "");
    if (slice_begins(headers, "Microsoft Mail Internet Headers")) {
        headers = slice_after_first(headers, '\n');
    }
    GMimeMessage *message = headers.size > 0 ? mime_parse(headers, &storage->file->is_cut) : NULL;
    g_free(text);
    return message != NULL ? message : g_mime_message_new(FALSE);
}

/* ---- Parts ---- */

/* The new part owns `bytes`, and `parts` owns the part. */
static GMimeObject *add_part(GMimeMultipart *parts, const char *media_type, GByteArray *bytes)
{
    GMimeContentType *type = g_mime_content_type_parse(NULL, media_type);
    GMimeObject *part = g_mime_content_type_is_type(type, "text", "*")
                            ? GMIME_OBJECT(g_mime_text_part_new())
                            : GMIME_OBJECT(g_mime_part_new());
    GMimeStream *stream = g_mime_stream_mem_new_with_byte_array(bytes);
    GMimeDataWrapper *content =
        g_mime_data_wrapper_new_with_stream(stream, GMIME_CONTENT_ENCODING_BINARY);
    g_mime_object_set_content_type(part, type);
    g_mime_part_set_content(GMIME_PART(part), content);
    g_mime_multipart_add(parts, part);
    g_object_unref(content);
    g_object_unref(stream);
    g_object_unref(type);
    g_object_unref(part);
    return part;
}

/* The new part owns `text`. False, with `text` freed, if it is NULL or blank. */
static bool add_text(char *text, const char *media_type, GMimeMultipart *parts)
{
    if (text == NULL || text[strspn(text, " \r\n")] == '\0') {
        g_free(text);
        return false;
    }
    (void)add_part(parts, media_type, g_byte_array_new_take((guint8 *)text, strlen(text)));
    return true;
}

static void add_body(const struct storage *storage, struct slice numbers, GMimeMultipart *parts)
{
    GByteArray *html = read_bytes(storage, PROPERTY_HTML, TYPE_BINARY);
    if (html != NULL) {
        char *charset = charset_of((unsigned)find_number(numbers, PROPERTY_INTERNET_CODE_PAGE));
        g_mime_object_set_content_type_parameter(add_part(parts, "text/html", html), "charset",
                                                 charset);
        g_free(charset);
        return;
    }
    if (add_text(read_text(storage, PROPERTY_HTML), "text/html", parts)) {
        return;
    }
    GByteArray *rtf = read_bytes(storage, PROPERTY_RTF, TYPE_BINARY);
    char *inner = rtf != NULL ? mime_rtf_html((struct slice){rtf->data, rtf->len}) : NULL;
    const bool has_text = add_text(inner, "text/html", parts) ||
                          add_text(read_text(storage, PROPERTY_BODY), "text/plain", parts);
    if (rtf != NULL && has_text) {
        g_byte_array_unref(rtf);
    } else if (rtf != NULL) {
        /* A body that exists only as RTF will be named as unread. */
        (void)add_part(parts, "application/rtf", rtf);
    }
}

/* Outlook keeps the content of a signed mail as one attachment, in MIME. */
static bool add_signed(struct outlook_file *file, const GByteArray *bytes, GMimeMultipart *parts)
{
    GMimeMessage *message = ++file->message_count <= MESSAGES_MAX
                                ? mime_parse((struct slice){bytes->data, bytes->len}, &file->is_cut)
                                : NULL;
    if (message == NULL) {
        return false;
    }
    g_mime_multipart_add(parts, g_mime_message_get_mime_part(message));
    g_object_unref(message);
    return true;
}

static void add_file(const struct storage *storage, GMimeMultipart *parts)
{
    GByteArray *bytes = read_bytes(storage, PROPERTY_FILE_DATA, TYPE_BINARY);
    if (bytes == NULL) {
        /* A file that is shared from OneDrive is only a link. */
        (void)add_text(read_text(storage, PROPERTY_FILE_PATH), "text/plain", parts);
        return;
    }
    char *type = read_text(storage, PROPERTY_MEDIA_TYPE);
    char *name = read_text(storage, PROPERTY_FILE_NAME);
    if (name == NULL) {
        name = read_text(storage, PROPERTY_SHORT_FILE_NAME);
    }
    if (slice_begins_caseless(slice_of(type), "multipart/signed") &&
        add_signed(storage->file, bytes, parts)) {
        g_byte_array_unref(bytes);
    } else {
        GMimeObject *part =
            add_part(parts, type != NULL ? type : "application/octet-stream", bytes);
        g_mime_object_set_disposition(part, GMIME_DISPOSITION_ATTACHMENT);
        if (name != NULL) {
            g_mime_part_set_filename(GMIME_PART(part), name);
        }
    }
    g_free(name);
    g_free(type);
}

/* ---- Messages ---- */

static GMimeMessage *read_message(struct storage storage);

/* NOLINTNEXTLINE(misc-no-recursion): bounded by message_count. */
static void add_attachment(const struct storage *storage, GMimeMultipart *parts)
{
    struct storage inner = *storage;
    inner.children = GSF_INFILE(gsf_infile_child_by_name(storage->children, ATTACHED_MESSAGE));
    if (inner.children == NULL) {
        add_file(storage, parts);
        return;
    }
    /* An OLE object, such as a picture in an RTF body, has the same place but is no message. */
    GMimeMessage *message = read_message(inner);
    if (message != NULL) {
        GMimeMessagePart *part = g_mime_message_part_new_with_message("rfc822", message);
        g_mime_multipart_add(parts, GMIME_OBJECT(part));
        g_object_unref(part);
        g_object_unref(message);
    }
    g_object_unref(inner.children);
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by message_count. */
static void add_children(const struct storage *storage, GMimeMessage *message,
                         GMimeMultipart *parts)
{
    struct outlook_file *file = storage->file;
    InternetAddressList *to = g_mime_message_get_to(message);
    const int count = gsf_infile_num_children(storage->children);
    for (int i = 0; i < count && !file->is_damaged; i++) {
        const struct slice name = slice_of(gsf_infile_name_by_index(storage->children, i));
        const bool is_attachment = slice_begins(name, "__attach_");
        if (!is_attachment && !slice_begins(name, "__recip_")) {
            continue;
        }
        if (is_attachment && ++file->attachment_count > MIME_PARTS_MAX) {
            file->is_cut = true;
            return;
        }
        struct storage child = *storage;
        child.children = GSF_INFILE(gsf_infile_child_by_index(storage->children, i));
        if (child.children == NULL) {
            file->is_damaged = true;
            return;
        }
        if (is_attachment) {
            add_attachment(&child, parts);
        } else if (!add_address(&child, PROPERTY_SMTP_ADDRESS, to)) {
            (void)add_address(&child, PROPERTY_ADDRESS, to);
        }
        g_object_unref(child.children);
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by message_count. */
static GMimeMessage *read_message(struct storage storage)
{
    struct outlook_file *file = storage.file;
    if (file->message_count >= MESSAGES_MAX) {
        file->is_cut = true;
        return NULL;
    }
    GByteArray *stream = read_stream(&storage, NUMBERS_STREAM);
    if (stream == NULL) {
        return NULL;
    }
    /* The stream's own header is shorter in an attached message (MS-OXMSG, 2.4.1). */
    const size_t header_size = file->message_count++ == 0 ? 32 : 24;
    const struct slice numbers =
        slice_after((struct slice){stream->data, stream->len}, header_size);
    storage.code_page = find_code_page(numbers, storage.code_page);
    GMimeMessage *message = read_headers(&storage);
    GMimeMultipart *parts = g_mime_multipart_new();
    fill_headers(&storage, numbers, message);
    add_body(&storage, numbers, parts);
    add_children(&storage, message, parts);
    g_mime_message_set_mime_part(message, GMIME_OBJECT(parts));
    g_object_unref(parts);
    g_byte_array_unref(stream);
    return message;
}

/* libgsf leaves out an entry that it cannot read, and says so only in its log. */
static void on_warning(const char *domain, GLogLevelFlags level, const char *text, void *context)
{
    struct outlook_file *file = context;
    (void)level;
    (void)text;
    file->is_damaged |= slice_begins(slice_of(domain), "libgsf");
}

void mime_outlook_init(void)
{
    gsf_init();
}

GMimeMessage *mime_outlook_parse(struct slice bytes, bool *is_cut)
{
    struct outlook_file file = {.unread_size = bytes.size};
    const GLogFunc handler = g_log_set_default_handler(on_warning, &file);
    GsfInput *input = gsf_input_memory_new(bytes.data, (gsf_off_t)bytes.size, FALSE);
    GsfInfile *root = gsf_infile_msole_new(input, NULL);
    GMimeMessage *message = NULL;
    if (root != NULL) {
        message =
            read_message((struct storage){.file = &file, .children = root, .code_page = 1252});
        g_object_unref(root);
    }
    g_object_unref(input);
    (void)g_log_set_default_handler(handler, NULL);
    if (message != NULL && file.is_damaged) {
        g_object_unref(message);
        return NULL;
    }
    *is_cut |= file.is_cut;
    return message;
}
