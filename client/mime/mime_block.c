/*
 * Reading lines of "label: value", and finding the role of each.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mime_block.h"

#include <glib.h>

#include "base/array.h"
#include "base/text.h"
#include "mime_date.h"
#include "mime_text.h"

/* A line that is longer may have been wrapped by a mail program. */
#define WRAPPED_SIZE_MIN 60

#define LABEL_SIZE_MAX 64
#define LABEL_BLANKS_MAX 3

/* Of "Fwd" in any script. */
#define PREFIX_SIZE_MAX 24

/* Sender, date, recipient and subject. */
#define FULL_LINE_COUNT 4

enum role {
    ROLE_UNKNOWN,
    ROLE_FROM,
    ROLE_DATE,
    ROLE_RECIPIENTS,
    ROLE_SUBJECT,
    ROLE_REPLY_TO,
    /* Such as Message-ID, among pasted headers. */
    ROLE_OTHER,
};

/* These decide where they stand, since a subject can look like any other value. Each row ends with NULL. */
static const char *const labels[][20] = {
    [ROLE_FROM] = {"From", "Von", "De", "差出人", "送信者", "送信元"},
    [ROLE_DATE] = {"Sent", "Date", "Gesendet", "Datum", "Envoyé", "送信日時", "送信済み", "日付",
                   "日時"},
    [ROLE_RECIPIENTS] = {"To", "An", "À", "Pour", "宛先", "送信先", "Cc", "Kopie (CC)", "Kopie",
                         "Copie à"},
    [ROLE_SUBJECT] = {"Subject", "Betreff", "Objet", "Sujet", "件名"},
    [ROLE_REPLY_TO] = {"Reply-To", "Antwort an", "Répondre à", "返信先"},
    [ROLE_OTHER] = {"Received", "References", "Sender", "Organization", "Organisation", "組織"},
};

struct line {
    /* Empty if it has none; the value is then the line without the marks of quoting. */
    struct slice label;
    struct slice value;
    enum role role;
    const char *next;
};

struct lines {
    struct line items[MIME_BLOCK_LINES_MAX];
    size_t count;
    /* Blank lines stand between them, as paragraphs of HTML give. */
    bool is_spaced;
    const char *end;
};

/* ---- Values ---- */

/* Blanks, the marks of quoting and of writing direction, and the stars that Gmail puts around a label. */
static bool is_filler(const char *at)
{
    const gunichar character = g_utf8_get_char(at);
    return *at == '>' || *at == '*' || g_unichar_isspace(character) ||
           g_unichar_type(character) == G_UNICODE_FORMAT;
}

static const char *skip_filler(const char *at, const char *end)
{
    while (at < end && is_filler(at)) {
        at = g_utf8_find_next_char(at, NULL);
    }
    return at;
}

/* Whether the texts are the same, however they were wrapped. */
static bool is_same_text(struct slice one, struct slice other)
{
    const char *ends[] = {(const char *)one.data + one.size, (const char *)other.data + other.size};
    const char *left = skip_filler(one.data, ends[0]);
    const char *right = skip_filler(other.data, ends[1]);
    while (left < ends[0] && right < ends[1] && g_utf8_get_char(left) == g_utf8_get_char(right)) {
        left = skip_filler(g_utf8_find_next_char(left, NULL), ends[0]);
        right = skip_filler(g_utf8_find_next_char(right, NULL), ends[1]);
    }
    return left >= ends[0] && right >= ends[1];
}

/* What follows a subject's first prefix, such as "Fwd:" or "[EXT]"; empty if it has none. */
static struct slice after_prefix(struct slice subject)
{
    const char *text = subject.data;
    for (size_t i = 1; i < subject.size && i <= PREFIX_SIZE_MAX; i++) {
        if (text[i] == ':' || text[i] == ']' || text_begins_caseless(text + i, "：") ||
            text_begins_caseless(text + i, "】")) {
            return slice_between(g_utf8_find_next_char(text + i, NULL), text + subject.size);
        }
    }
    return (struct slice){0};
}

static bool repeats_subject(struct slice value, struct slice subject)
{
    for (size_t i = 0; i < TRIAGE_MAILS_MAX && subject.size > 0; i++) {
        if (is_same_text(value, subject)) {
            return true;
        }
        subject = after_prefix(subject);
    }
    return false;
}

/* "Ann <ann@example.com>" or "Ann [mailto:ann@example.com]", which people seldom type. */
static bool is_mailbox(struct slice value)
{
    const char *sign = memchr(value.data, '@', value.size);
    const struct slice front = slice_between(value.data, sign != NULL ? sign : value.data);
    return slice_has(front, "<") || slice_has(front, "[mailto:");
}

/* Not a sentence with an address in it. */
static bool is_addresses(struct slice value)
{
    const char *sign = memchr(value.data, '@', value.size);
    const struct slice front = slice_between(value.data, sign != NULL ? sign : value.data);
    return sign != NULL && (is_mailbox(value) || !slice_has(front, " ") || slice_has(front, ";"));
}

/* ---- Lines ---- */

static bool is_among(struct slice label, const char *const *known)
{
    while (*known != NULL && slice_compare_caseless(label, slice_of(*known)) != 0) {
        known++;
    }
    return *known != NULL;
}

static enum role role_of_label(struct slice label)
{
    for (size_t role = 0; role < COUNT(labels); role++) {
        if (is_among(label, labels[role])) {
            return (enum role)role;
        }
    }
    return slice_has(label, "-") && !slice_has(label, " ") ? ROLE_OTHER : ROLE_UNKNOWN;
}

/* A label is a few words before a colon. Returns that colon, or NULL. */
static const char *read_label(const char *first, const char *end, struct slice *out)
{
    const char *last = first;
    size_t blank_count = 0;
    for (const char *at = first;
         at < end && at - first < LABEL_SIZE_MAX && blank_count <= LABEL_BLANKS_MAX;
         at = g_utf8_find_next_char(at, NULL)) {
        const gunichar character = g_utf8_get_char(at);
        if (last > first && (*at == ':' || text_begins_caseless(at, "：")) &&
            !text_begins_caseless(at, "://")) {
            *out = slice_between(first, last);
            return at;
        }
        if (g_unichar_isalpha(character) || g_unichar_ismark(character) ||
            (at > first && strchr(blank_count == 0 ? "-().0123456789" : "-().", *at) != NULL)) {
            last = g_utf8_find_next_char(at, NULL);
        } else if (is_filler(at)) {
            blank_count += *at == ' ';
        } else {
            break;
        }
    }
    return NULL;
}

static struct line read_line(const char *at)
{
    const char *end = strchrnul(at, '\n');
    const char *first = skip_filler(at, end);
    struct line line = {.next = end + (*end == '\n')};
    const char *colon = read_label(first, end, &line.label);
    if (colon != NULL) {
        line.role = role_of_label(line.label);
        first = g_utf8_find_next_char(colon, NULL);
        first += *first == '*';
        first += strspn(first, " \t\r");
    }
    line.value = slice_between(first, end);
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
    return previous.size >= WRAPPED_SIZE_MIN || text[size - 1] == '<' ||
           text_begins_caseless(line->value.data, "<") ||
           text_begins_caseless(line->value.data, "=?");
}

/* Read a line with its continuation lines. */
static struct line read_folded(const char *at)
{
    struct line line = read_line(at);
    while (line.label.size > 0) {
        const struct line more = read_line(line.next);
        if (more.label.size > 0 || more.value.size == 0 ||
            !continues(slice_between(at, line.next - 1), &more)) {
            break;
        }
        line.value =
            slice_between(line.value.data, (const char *)more.value.data + more.value.size);
        at = line.next;
        line.next = more.next;
    }
    return line;
}

static bool is_second(const struct lines *lines, const struct line *line)
{
    const bool is_single = line->role != ROLE_UNKNOWN && line->role != ROLE_RECIPIENTS;
    for (size_t i = 0; i < lines->count; i++) {
        if (slice_equal(lines->items[i].label, line->label) ||
            (is_single && lines->items[i].role == line->role)) {
            return true;
        }
    }
    return false;
}

/* The text below a block may begin with "Note:" or "Link:", and its links must be read. */
static bool belongs(const struct lines *lines, const struct line *line, bool follows_blank,
                    struct slice subject)
{
    if (is_second(lines, line)) {
        return false;
    }
    if (line->role != ROLE_UNKNOWN && line->role != ROLE_OTHER &&
        (!follows_blank || lines->items[0].role != ROLE_UNKNOWN)) {
        return true;
    }
    if (lines->count == 0 && (line->role == ROLE_OTHER || line->value.size == 0)) {
        return false;
    }
    if (line->label.size == 0 || (lines->count > 1 && follows_blank != lines->is_spaced)) {
        return false;
    }
    return !(slice_has(line->value, "://") ||
             (line->role == ROLE_UNKNOWN && slice_has(line->value, "www."))) ||
           repeats_subject(line->value, subject);
}

static void read_lines(const char *at, struct slice subject, struct lines *out)
{
    bool follows_blank = false;
    while (*at != '\0' && out->count < MIME_BLOCK_LINES_MAX) {
        const struct line line = read_folded(at);
        at = line.next;
        if (out->count > 0 && line.label.size + line.value.size == 0) {
            follows_blank = true;
            continue;
        }
        if (!belongs(out, &line, follows_blank, subject)) {
            return;
        }
        if (out->count == 1) {
            out->is_spaced = follows_blank;
        }
        if (line.role != ROLE_OTHER) {
            out->items[out->count++] = line;
        }
        out->end = at;
        follows_blank = false;
    }
}

/* ---- Roles ---- */

/* The first line with this role, or NULL. */
static struct line *find(struct lines *lines, enum role role)
{
    for (size_t i = 0; i < lines->count; i++) {
        if (lines->items[i].role == role) {
            return &lines->items[i];
        }
    }
    return NULL;
}

static void assign_by_value(struct lines *lines, struct slice subject)
{
    /* From the end, since a sender's name may be the subject, too. */
    for (size_t i = lines->count; i > 0 && find(lines, ROLE_SUBJECT) == NULL; i--) {
        struct line *line = &lines->items[i - 1];
        if (line->role == ROLE_UNKNOWN && repeats_subject(line->value, subject)) {
            line->role = ROLE_SUBJECT;
        }
    }
    for (size_t i = 1; i < lines->count && find(lines, ROLE_DATE) == NULL; i++) {
        struct line *line = &lines->items[i];
        if (line->role == ROLE_UNKNOWN && mime_date_find_end(line->value) != NULL) {
            line->role = ROLE_DATE;
        }
    }
}

/* The sender comes first, but Thunderbird writes subject, date, sender and recipients. */
static void assign_addresses(struct lines *lines)
{
    struct line *items = lines->items;
    if (find(lines, ROLE_SUBJECT) == NULL && lines->count >= FULL_LINE_COUNT &&
        items[0].role == ROLE_UNKNOWN && !is_addresses(items[0].value) &&
        items[1].role == ROLE_DATE && is_addresses(items[2].value) &&
        is_addresses(items[lines->count - 1].value)) {
        items[0].role = ROLE_SUBJECT;
    }
    for (size_t i = 0; i < lines->count; i++) {
        if (items[i].role == ROLE_UNKNOWN && find(lines, ROLE_FROM) == NULL) {
            items[i].role = ROLE_FROM;
        } else if (items[i].role == ROLE_UNKNOWN && is_addresses(items[i].value)) {
            items[i].role = ROLE_RECIPIENTS;
        }
    }
}

/* If the reporter has changed the subject, it is the first line left that does not name recipients. Outlook writes
 * mere names after the date, with semicolons between them. */
static void assign_subject(struct lines *lines)
{
    struct line *subject = NULL;
    for (size_t i = 1; i < lines->count; i++) {
        if (lines->items[i].role == ROLE_UNKNOWN &&
            (subject == NULL || subject[-1].role == ROLE_DATE || slice_has(subject->value, ";"))) {
            subject = &lines->items[i];
        }
    }
    if (subject != NULL && find(lines, ROLE_SUBJECT) == NULL) {
        subject->role = ROLE_SUBJECT;
    }
}

/* Whether it is a mere text, a colleague's mail, or has the block's subject after a prefix such as "Fwd:". */
static bool may_be_report(const struct rpc_reported_mail *outer, bool is_repeated)
{
    return outer->form.size == 0 || (is_repeated && after_prefix(outer->subject).size > 0) ||
           (!slice_equal(outer->form, slice_of(TRIAGE_FORM_INLINE)) &&
            mime_text_is_internal(outer));
}

static bool has_two_signs(struct lines *lines, const struct line *from, bool is_repeated,
                          const struct rpc_reported_mail *outer)
{
    const struct line *date = find(lines, ROLE_DATE);
    const bool is_full = date != NULL && lines->count >= FULL_LINE_COUNT;
    const bool is_in_report = may_be_report(outer, is_repeated);
    if (is_mailbox(from->value)) {
        return is_repeated || is_full ||
               (is_in_report && (date != NULL || find(lines, ROLE_UNKNOWN) == NULL));
    }
    if (is_addresses(from->value)) {
        return (is_in_report && (is_repeated || is_full)) ||
               (is_full && find(lines, ROLE_RECIPIENTS) != NULL);
    }
    /* Only Outlook leaves out the sender's address, and it writes the date next. */
    return is_full && date == from + 1 && (is_in_report || is_repeated);
}

/* "Email: ann@example.com" right above a block looks like its sender. The true sender then stands between it and the date,
 * where a few programs write the recipients, so two more signs are needed. */
static bool is_signature(const struct lines *lines, const struct line *from,
                         const struct line *date, struct slice reporter)
{
    bool has_rival = false;
    bool has_later_recipients = false;
    if (date == NULL || role_of_label(from->label) == ROLE_FROM) {
        return false;
    }
    for (const struct line *line = from + 1; line < lines->items + lines->count; line++) {
        has_rival |= line < date && line->role != ROLE_SUBJECT;
        has_later_recipients |= line > date && line->role == ROLE_RECIPIENTS;
    }
    const bool is_own = reporter.size > 0 && slice_contains_caseless(from->value, reporter);
    return has_rival && is_own + !is_mailbox(from->value) + has_later_recipients >= 2;
}

static bool is_of_mail(struct lines *lines, const struct rpc_reported_mail *outer)
{
    const struct line *from = find(lines, ROLE_FROM);
    const struct line *subject = find(lines, ROLE_SUBJECT);
    const struct line *date = find(lines, ROLE_DATE);
    const struct line *first = lines->items;
    if (from == NULL || is_signature(lines, from, date, outer->from)) {
        return false;
    }
    /* Any other line above the sender is the reporter's. */
    if (first != from && first != subject && role_of_label(first->label) == ROLE_UNKNOWN) {
        return false;
    }
    if (subject == NULL) {
        return is_mailbox(from->value) && date != NULL && find(lines, ROLE_RECIPIENTS) != NULL &&
               after_prefix(outer->subject).size > 0;
    }
    if (role_of_label(from->label) == ROLE_FROM && role_of_label(subject->label) == ROLE_SUBJECT) {
        return true;
    }
    return has_two_signs(lines, from, repeats_subject(subject->value, outer->subject), outer);
}

bool mime_block_read(const char *line, const struct rpc_reported_mail *outer,
                     struct mime_block *out)
{
    struct lines lines = {0};
    read_lines(line, outer->subject, &lines);
    assign_by_value(&lines, outer->subject);
    assign_addresses(&lines);
    assign_subject(&lines);
    if (!is_of_mail(&lines, outer)) {
        return false;
    }
    *out = (struct mime_block){.subject = after_prefix(outer->subject), .end = lines.end};
    for (size_t i = 0; i < lines.count; i++) {
        const struct slice value = lines.items[i].value;
        switch (lines.items[i].role) {
        case ROLE_FROM: out->from = value; break;
        case ROLE_DATE: out->date = value; break;
        case ROLE_RECIPIENTS: out->recipients[out->recipient_count++] = value; break;
        case ROLE_SUBJECT: out->subject = value; break;
        case ROLE_REPLY_TO: out->reply_to = value; break;
        case ROLE_UNKNOWN:
        case ROLE_OTHER: break;
        }
    }
    return true;
}
