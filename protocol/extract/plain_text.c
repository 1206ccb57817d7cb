/*
 * Making a text plain, in three passes: fold the characters, undo the defanging, and separate the scripts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "plain_text.h"

#include "base/array.h"
#include "protocol/pivot.h"
#include "record/unicode_fold.h"
#include "text_span.h"

#define ALPHANUMERIC TEXT_LETTERS TEXT_DIGITS
#define FULL_WIDTH_SHIFT 0xFEE0U
#define KANA_FIRST 0x3041U
#define KANA_LAST 0x30FFU

/* No name is longer, and the bound keeps the time linear. */
#define LOOKAHEAD_SIZE_MAX 256
/* In one part of a path; a date with its time has six. */
#define NUMBERS_MAX 6

/* A pass takes bytes off `rest`, and writes bytes that keep their offsets in the source. */
struct pass {
    struct slice rest;
    const uint32_t *rest_offsets;
    struct buffer text;
    struct buffer offsets;
};

static void replace(struct pass *pass, size_t size, const char *text)
{
    for (; *text != '\0'; text++) {
        buffer_append(&pass->text, text, 1);
        buffer_append(&pass->offsets, pass->rest_offsets, sizeof(uint32_t));
    }
    pass->rest = slice_after(pass->rest, size);
    pass->rest_offsets += size;
}

static void copy(struct pass *pass, size_t size)
{
    buffer_append(&pass->text, pass->rest.data, size);
    buffer_append(&pass->offsets, pass->rest_offsets, size * sizeof(uint32_t));
    replace(pass, size, "");
}

/* ---- Characters ---- */

struct range {
    uint32_t first;
    uint32_t last;
};

static bool is_in(uint32_t letter, const struct range *ranges, size_t count)
{
    for (size_t i = 0; i < count && letter >= ranges[i].first; i++) {
        if (letter <= ranges[i].last) {
            return true;
        }
    }
    return false;
}

/* Thai, Hangul, kana and Han. */
static bool is_dense(uint32_t letter)
{
    static const struct range ranges[] = {{0x0E00, 0x0E7F}, {0x1100, 0x11FF},  {0x3005, 0x3007},
                                          {0x3041, 0x9FFF}, {0xAC00, 0xD7FF},  {0xF900, 0xFAFF},
                                          {0xFF66, 0xFFDC}, {0x20000, 0x3FFFF}};
    return is_in(letter, ranges, COUNT(ranges));
}

/* Spaces, quotes, brackets, arrows and bullets, and the full-width signs that only a sentence has. */
static bool is_separator(uint32_t letter)
{
    static const struct range ranges[] = {
        {0x007F, 0x00A0}, {0x00AB, 0x00AB}, {0x00BB, 0x00BB}, {0x061C, 0x061C}, {0x2000, 0x200A},
        {0x200E, 0x200F}, {0x2014, 0x206F}, {0x2190, 0x21FF}, {0x2460, 0x25FF}, {0x2605, 0x2606},
        {0x3000, 0x3004}, {0x3008, 0x303F}, {0x30FB, 0x30FB}, {0xFEFF, 0xFF01}, {0xFF08, 0xFF09},
        {0xFF0C, 0xFF0C}, {0xFF1B, 0xFF1B}, {0xFF5F, 0xFF65}};
    return is_in(letter, ranges, COUNT(ranges));
}

/* The ASCII character that the text begins with, in either width; else 0. */
static char narrow(struct slice text)
{
    uint32_t letter = 0;
    (void)unicode_next(&text, &letter);
    if (letter > 0xFF00 && letter < 0xFF5F) {
        letter -= FULL_WIDTH_SHIFT;
    }
    return (char)(letter < 0x80 ? letter : 0);
}

/* A full-width colon between half-width text and a word belongs to the sentence: "https://a.example/b：Yamada". */
static bool is_at_wide_colon(const struct pass *pass, struct slice next)
{
    return slice_begins_caseless(pass->rest, "：") && pass->text.size > 0 &&
           ((const unsigned char *)pass->rest.data)[-1] < 0x80 &&
           slice_begins_among(next, TEXT_LETTERS);
}

static void fold(struct pass *pass)
{
    while (pass->rest.size > 0) {
        struct slice next = pass->rest;
        uint32_t letter = 0;
        (void)unicode_next(&next, &letter);
        const struct slice bytes = {pass->rest.data, pass->rest.size - next.size};
        const char ascii[] = {narrow(bytes), '\0'};
        if (letter == 0xAD || letter == 0x200B || letter == 0x2060) {
            /* These invisible characters only say where a line may break. */
            replace(pass, bytes.size, "");
        } else if (is_separator(letter) || is_at_wide_colon(pass, next) ||
                   (letter < ' ' && !byte_is_among(ascii[0], TEXT_BLANKS))) {
            replace(pass, bytes.size, " ");
        } else if (ascii[0] != '\0') {
            replace(pass, bytes.size, ascii);
        } else if (is_listed(bytes, " \u2010 \u2011 \u2212 ー ") &&
                   slice_ends_among(buffer_slice(&pass->text), ALPHANUMERIC) &&
                   byte_is_among(narrow(next), ALPHANUMERIC)) {
            /* Word processors and Japanese keyboards give these for a hyphen. */
            replace(pass, bytes.size, "-");
        } else {
            copy(pass, bytes.size);
        }
    }
}

/* ---- Defanging ---- */

/* What was put for a character in HTML or JSON, or so that nobody follows a link. Returns its size, or 0. */
static size_t fang_size(struct slice text, const char **plain)
{
    static const char *const rows[][2] = {
        {"[.]", "."},   {"(.)", "."},     {"{.}", "."},   {"[dot]", "."}, {"(dot)", "."},
        {"{dot}", "."}, {"[://]", "://"}, {"[:]", ":"},   {"[:/]", ":/"}, {"[/]", "/"},
        {"[@]", "@"},   {"[at]", "@"},    {"(at)", "@"},  {"(@)", "@"},   {"[.", "."},
        {"\\.", "."},   {"\\/", "/"},     {"&amp;", "&"},
    };
    for (size_t i = 0; slice_begins_among(text, "[({\\&") && i < COUNT(rows); i++) {
        if (slice_begins_caseless(text, rows[i][0])) {
            *plain = rows[i][1];
            return strlen(rows[i][0]);
        }
    }
    return 0;
}

static bool begins_with_defanged_scheme(struct slice text)
{
    if (!slice_begins_among(text, "hH")) {
        return false;
    }
    const struct slice scheme = slice_before_any(slice_cut(text, sizeof "https"), ":[");
    return is_listed(scheme, " hxxp hxxps hxtp hxtps htxp htxps ") &&
           (slice_begins_caseless(slice_after(text, scheme.size), ":") ||
            slice_begins_caseless(slice_after(text, scheme.size), "[:"));
}

static size_t blank_entity_size(struct slice text)
{
    static const char *const entities[] = {"&nbsp;", "&lt;", "&gt;", "&quot;"};
    for (size_t i = 0; slice_begins_among(text, "&") && i < COUNT(entities); i++) {
        if (slice_begins_caseless(text, entities[i])) {
            return strlen(entities[i]);
        }
    }
    return 0;
}

static void refang(struct pass *pass)
{
    while (pass->rest.size > 0) {
        const char *plain = " ";
        const size_t size = fang_size(pass->rest, &plain) + blank_entity_size(pass->rest);
        if (size > 0) {
            replace(pass, size, plain);
        } else if (begins_with_defanged_scheme(pass->rest)) {
            replace(pass, strlen("http"), "http");
        } else {
            copy(pass, 1);
        }
    }
}

struct slice pivot_refang(struct slice text, struct arena *arena)
{
    char *out = arena_alloc(arena, text.size + 1, 1);
    size_t used = 0;
    while (text.size > 0) {
        const char *plain = text.data;
        const size_t size = fang_size(text, &plain);
        const struct slice piece = size > 0 ? slice_of(plain) : (struct slice){plain, 1};
        memcpy(out + used, piece.data, piece.size);
        used += piece.size;
        text = slice_after(text, size > 0 ? size : 1);
    }
    if (begins_with_defanged_scheme((struct slice){out, used})) {
        out[1] = out[2] = 't';
    }
    return (struct slice){out, used};
}

/* ---- Where the script changes ---- */

/* How much of a value the current word has been so far. */
enum place {
    PLACE_WORD,
    /* After "://", "www." or "@", where a name must follow. */
    PLACE_FIRST_LABEL,
    /* After a dot, where the value may be complete. */
    PLACE_NAME,
    PLACE_PATH,
};

/* A run of dense letters, with the text on either side. */
struct run {
    struct slice left;
    struct slice letters;
    struct slice right;
};

struct joins {
    /* So many bytes of the run belong to the word on its left. */
    size_t left_size;
    bool right;
};

static size_t dense_size(struct slice text)
{
    size_t size = 0;
    uint32_t letter;
    for (struct slice rest = text; unicode_next(&rest, &letter) && is_dense(letter);) {
        size = text.size - rest.size;
    }
    return size;
}

size_t plain_text_dense_end(struct slice text)
{
    size_t end = 0;
    uint32_t letter;
    for (struct slice rest = text; unicode_next(&rest, &letter);) {
        end = is_dense(letter) ? text.size - rest.size : end;
    }
    return end;
}

struct slice plain_text_before_sentence(struct slice word)
{
    size_t size = word.size;
    size_t at = 0;
    uint32_t letter;
    for (struct slice rest = word; unicode_next(&rest, &letter); at = word.size - rest.size) {
        if (!is_dense(letter)) {
            size = word.size;
        } else if (size == word.size && letter >= KANA_FIRST && letter <= KANA_LAST) {
            size = at;
        }
    }
    return (struct slice){word.data, size};
}

/* The size of the longest top-level domain in a dense script that the text begins with, or 0. */
static size_t top_domain_size(struct slice text)
{
    static const char names[] =
        " 中国 中國 香港 澳門 澳门 台灣 台湾 新加坡 한국 ไทย コム みんな セール ストア ポイント "
        "クラウド"
        " ファッション アマゾン グーグル 家電 通販 書籍 食品 닷컴 닷넷 삼성 คอม 公司 网络 网址 "
        "网站 网店"
        " 在线 中文网 商城 商店 商标 集团 企业 信息 手机 移动 游戏 娱乐 购物 时尚 新闻 健康 招聘 "
        "餐厅"
        " 世界 公益 慈善 政府 政务 机构 组织机构 广东 佛山 我爱你 八卦 点看 大拿 微博 联通 中信 "
        "谷歌"
        " 亚马逊 飞利浦 淡马锡 香格里拉 嘉里 嘉里大酒店 電訊盈科 天主教 テスト 测试 測試 테스트 ";
    struct slice name = {text.data, dense_size(slice_cut(text, strlen("ファッション")))};
    while (name.size > 0 && !is_listed(name, names)) {
        name = slice_cut(name, name.size - 1);
    }
    return name.size;
}

/* Japanese and Korean put one of these after a noun. Each has three bytes. */
static bool is_particle(struct slice text)
{
    return is_listed(slice_cut(text, 3),
                     " を に へ で は が と の か も や よ ら 에 을 를 은 는 로 와 ");
}

static struct slice last_letter(struct slice letters)
{
    return slice_after(letters, slice_cut(letters, letters.size - 1).size);
}

static struct slice ascii_name(struct slice text)
{
    return (struct slice){text.data, text.size - slice_strip(text, ALPHANUMERIC "-.", "").size};
}

/* Whether a dot and more of a name follow. In "열었습니다.evil.example", the dot ends a sentence. */
static bool is_label(const struct run *run)
{
    const struct slice next = slice_after(run->right, 1);
    const struct slice name = slice_strip(ascii_name(next), "", ".");
    if (!slice_begins_caseless(run->right, ".")) {
        return slice_begins_caseless(run->right, "@") ||
               (slice_begins_caseless(run->right, "-") && dense_size(next) > 0);
    }
    if (dense_size(next) > 0) {
        const struct slice beyond = slice_after(next, dense_size(next));
        return top_domain_size(next) > 0 ||
               (slice_begins_caseless(beyond, ".") &&
                (slice_begins_among(slice_after(beyond, 1), TEXT_LETTERS) ||
                 top_domain_size(slice_after(beyond, 1)) > 0));
    }
    const bool ends_sentence =
        is_listed(last_letter(run->letters), " す た 다 요 ") && slice_has(name, ".");
    return slice_begins_among(name, TEXT_LETTERS) && !ends_sentence &&
           !slice_begins_caseless(slice_after(next, name.size), "://");
}

/* "東京abc.jp" on a line of its own may be one name. */
static bool fills_line(const struct run *run)
{
    const struct slice name = ascii_name(run->right);
    const struct slice rest = slice_after(run->right, name.size);
    return (run->left.size == 0 || slice_ends_among(run->left, "\r\n")) &&
           (rest.size == 0 || slice_begins_among(rest, "\r\n")) &&
           slice_begins_among(name, ALPHANUMERIC "-") && slice_has(name, ".") &&
           slice_ends_among(name, TEXT_LETTERS) && !slice_begins_caseless(name, "www.") &&
           !is_particle(last_letter(run->letters));
}

static struct joins joins_in_name(const struct run *run, enum place place)
{
    const bool goes_on =
        is_label(run) || fills_line(run) ||
        (place == PLACE_FIRST_LABEL && slice_begins_among(run->right, ALPHANUMERIC "-") &&
         !is_particle(last_letter(run->letters)));
    if (!goes_on) {
        const size_t size = slice_ends_caseless(run->left, ".") ? top_domain_size(run->letters) : 0;
        return (struct joins){size,
                              size == run->letters.size && slice_begins_among(run->right, "/:?")};
    }
    const bool follows_value = slice_ends_among(run->left, ALPHANUMERIC) &&
                               (place == PLACE_NAME || is_particle(run->letters));
    return (struct joins){follows_value ? 0 : run->letters.size, true};
}

/* Letters that begin a part of a path, or stand before another part, belong to the link: "/2025年6月.pdf". */
static struct joins joins_in_path(const struct run *run)
{
    struct slice next = slice_strip(run->right, TEXT_DIGITS, "");
    for (size_t i = 0; i < NUMBERS_MAX && dense_size(next) > 0; i++) {
        next = slice_strip(slice_after(next, dense_size(next)), TEXT_DIGITS, "");
    }
    const bool goes_on = slice_begins_among(next, "/=&_%") ||
                         (slice_begins_among(next, "?#-") &&
                          slice_begins_among(slice_after(next, 1), ALPHANUMERIC)) ||
                         is_label(&(struct run){run->left, run->letters, next});
    /* A number does not end the letters that are in the part already: "/給与1月". */
    const struct slice stem = slice_strip(run->left, "", TEXT_DIGITS);
    const bool begins_part =
        (slice_ends_among(run->left, "/=#_-+") || dense_size(last_letter(stem)) > 0) &&
        !is_particle(run->letters);
    return (struct joins){goes_on || begins_part ? run->letters.size : 0,
                          goes_on || (begins_part && !is_particle(last_letter(run->letters)))};
}

/* The place after the last byte of `text`. */
static enum place advance(enum place place, struct slice text)
{
    if (slice_ends_among(text, TEXT_BLANKS "\"<>")) {
        return PLACE_WORD;
    }
    if (place == PLACE_PATH || !slice_ends_among(text, "/?#.@,;|()")) {
        return place;
    }
    if (slice_ends_caseless(text, "://") || slice_ends_caseless(text, "www.") ||
        slice_ends_caseless(text, "@")) {
        return PLACE_FIRST_LABEL;
    }
    if (slice_ends_caseless(text, ".")) {
        return PLACE_NAME;
    }
    return place == PLACE_NAME && slice_ends_among(text, "/?#") ? PLACE_PATH : PLACE_WORD;
}

/* Returns whether the word goes on through the run. */
static bool separate_run(struct pass *pass, size_t size, enum place place)
{
    const struct run run = {buffer_slice(&pass->text),
                            {pass->rest.data, size},
                            slice_cut(slice_after(pass->rest, size), LOOKAHEAD_SIZE_MAX)};
    const struct joins joins =
        place == PLACE_PATH ? joins_in_path(&run) : joins_in_name(&run, place);
    copy(pass, joins.left_size);
    replace(pass, 0, joins.left_size < size ? " " : "");
    copy(pass, size - joins.left_size);
    replace(pass, 0, joins.right ? "" : " ");
    return joins.left_size == size && joins.right;
}

static void separate(struct pass *pass)
{
    enum place place = PLACE_WORD;
    while (pass->rest.size > 0) {
        struct slice next = pass->rest;
        uint32_t letter = 0;
        (void)unicode_next(&next, &letter);
        if (!is_dense(letter)) {
            copy(pass, pass->rest.size - next.size);
            place = advance(place, buffer_slice(&pass->text));
        } else if (!separate_run(pass, dense_size(pass->rest), place)) {
            place = PLACE_WORD;
        }
    }
}

/* ---- The whole text ---- */

static void release(struct pass *pass)
{
    buffer_release(&pass->text);
    buffer_release(&pass->offsets);
}

static bool is_plain(struct slice text)
{
    for (; text.size > 0; text = slice_after(text, 1)) {
        const unsigned char byte = *(const unsigned char *)text.data;
        const char *plain;
        if (byte > '~' || (byte < ' ' && !slice_begins_among(text, TEXT_BLANKS)) ||
            begins_with_defanged_scheme(text) ||
            (!isalnum(byte) && fang_size(text, &plain) + blank_entity_size(text) > 0)) {
            return false;
        }
    }
    return true;
}

struct plain_text plain_text_of(struct slice source, struct arena *arena)
{
    static void (*const steps[])(struct pass *) = {fold, refang, separate};
    struct pass last = {0};
    /* Most lines of a list are plain already. */
    if (is_plain(source)) {
        return (struct plain_text){source, source, NULL};
    }
    buffer_append(&last.text, source.data, source.size);
    for (uint32_t at = 0; at <= source.size; at++) {
        buffer_append(&last.offsets, &at, sizeof at);
    }
    for (size_t i = 0; i < COUNT(steps); i++) {
        struct pass pass = {.rest = buffer_slice(&last.text),
                            .rest_offsets = (const void *)last.offsets.data};
        steps[i](&pass);
        buffer_append(&pass.offsets, pass.rest_offsets, sizeof(uint32_t));
        release(&last);
        last = pass;
    }
    uint32_t *offsets = arena_alloc(arena, last.text.size + 1, sizeof *offsets);
    memcpy(offsets, last.offsets.data, last.offsets.size);
    const struct plain_text plain = {arena_copy(arena, buffer_slice(&last.text)), source, offsets};
    release(&last);
    return plain;
}

struct slice plain_text_source(const struct plain_text *plain, struct slice part)
{
    if (plain->offsets == NULL) {
        return part;
    }
    const uint32_t *first =
        plain->offsets + ((const char *)part.data - (const char *)plain->text.data);
    return (struct slice){slice_after(plain->source, *first).data, first[part.size] - *first};
}
