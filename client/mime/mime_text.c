/*
 * Keeping the links and addresses of a mail.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mime_text.h"

#include <ctype.h>
#include <glib.h>

#include "base/text.h"
#include "base/typed_text.h"
#include "protocol/link.h"
#include "protocol/text_links.h"

#define IDEOGRAPHIC_FULL_STOP 0x3002U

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
    reading->texts[reading->count] = slice_of("");
    *mail = (struct rpc_reported_mail){
        .form = slice_of(form),
        .mids.items = allocate(reading, TRIAGE_MIDS_MAX, sizeof(struct slice)),
        .recipients.items = allocate(reading, TRIAGE_RECIPIENTS_MAX, sizeof(struct slice)),
        .links.items = allocate(reading, TRIAGE_LINKS_MAX, sizeof(struct slice)),
        .unread.items = allocate(reading, TRIAGE_UNREAD_MAX, sizeof(struct rpc_unread_part)),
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

bool mime_text_add(struct mime_reading *reading, union codec_texts *list, size_t count_max,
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
        const struct slice word = slice_between(first, at - (at > first && at[-1] == '\''));
        if (word.size <= MESSAGE_ADDRESS_SIZE_MAX && memchr(word.data, '@', word.size) != NULL) {
            (void)record_key_normalise(RECORD_KEY_SENDER, word, buffer, &address);
        }
        at += at < end;
    }
    *rest = slice_between(at, end);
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

void mime_text_add_recipients(struct mime_reading *reading, struct rpc_reported_mail *mail,
                              struct slice text)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    for (struct slice address; (address = next_address(&text, buffer)).size > 0;) {
        (void)mime_text_add(reading, &mail->recipients, TRIAGE_RECIPIENTS_MAX, address);
    }
}

bool mime_text_is_internal(const struct rpc_reported_mail *mail)
{
    bool found = false;
    for (size_t i = 0; i < mail->recipients.count && !found; i++) {
        found = slice_equal(record_address_domain(mail->from),
                            record_address_domain(mail->recipients.items[i]));
    }
    return found;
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
            g_string_append_unichar(plain, character == IDEOGRAPHIC_FULL_STOP ? '.' : character);
        }
    }
    g_string_append(plain, first + host.size);
    g_free(folded);
    g_free(text);
    return g_string_free(plain, FALSE);
}

struct link_target {
    struct mime_reading *reading;
    struct rpc_reported_mail *mail;
};

static void take_link(void *context, struct slice link)
{
    const struct link_target *target = context;
    char *plain = with_plain_host(link);
    mime_text_add_link(target->reading, target->mail, slice_of(plain));
    g_free(plain);
}

static gboolean append_unbroken(const GMatchInfo *match, GString *out, void *context)
{
    (void)context;
    char *link = g_match_info_fetch(match, 0);
    for (const char *at = link; *at != '\0'; at++) {
        if (strchr(" \t\r\n>", *at) == NULL || at[1] == '\0') {
            (void)g_string_insert_c(out, -1, *at);
        }
    }
    g_free(link);
    return FALSE;
}

void mime_text_find_links(struct mime_reading *reading, struct rpc_reported_mail *mail,
                          const char *text)
{
    /* RFC 3986, appendix C: a link in angle brackets may be broken across lines, here also across quoted ones. */
    static const char broken_link[] =
        "<https?://[^<>\\s]*+(?:\\h*+\\r?\\n[> \\t]*+[^<>\\s]++){1,40}+>";
    GRegex *regex = g_regex_new(broken_link, G_REGEX_RAW | G_REGEX_CASELESS, 0, NULL);
    char *unbroken = g_regex_replace_eval(regex, text, -1, 0, 0, append_unbroken, NULL, NULL);
    text_links_find(slice_of(unbroken != NULL ? unbroken : text),
                    &(struct link_target){reading, mail}, take_link);
    g_free(unbroken);
    g_regex_unref(regex);
}

void mime_text_add_carried_links(struct mime_reading *reading, struct rpc_reported_mail *mail)
{
    const size_t count = mail->links.count;
    const bool was_cut = mail->cut;
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    for (size_t i = 0; i < count; i++) {
        struct slice link = mail->links.items[i];
        for (size_t k = 0; k < LINK_CARRIED_MAX && link_find_carried(link, buffer, &link); k++) {
            mime_text_add_link(reading, mail, link);
        }
    }
    mail->carried = mail->links.count - count;
    /* The node finds those that had no space in their carriers. */
    mail->cut = was_cut;
}
