/*
 * Observables in pasted texts: what is found, defanged or not, and what is left alone.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/pasted_document.h"
#include "protocol/pivot.h"
#include "protocol/text_links.h"
#include "scratch.h"

#define DIGEST "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"
#define LINK(host, path) "url https://" host ".example/" path ";domain " host ".example;"
#define QUOTED "Content-Transfer-Encoding: quoted-printable\n\n"
#define BASE64 "Content-Transfer-Encoding: base64\n\n"
#define BROKEN "http://bank.test=\n.evil.example/a\n"
#define MENDED "url http://bank.test.evil.example/a;domain bank.test.evil.example;"

static const struct row {
    const char *text;
    const char
        *found; /* "type value;" of each, "!" after an internal one, "?" after a doubtful one. */
} rows[] = {
    {"", ""},
    {"nothing here, e.g. this; and 12:30 or v1.2.3", ""},
    {"192.0.2.1", "ip 192.0.2.1;"},
    {"from 192.0.2.1:443, then 10.0.0.5/24.", "ip 192.0.2.1;ip 10.0.0.5!;"},
    {"192[.]0[.]2[.]1 and 198.51.100[.]7", "ip 192.0.2.1;ip 198.51.100.7;"},
    {"[2001:DB8::1]:443 ::1", "ipv6 2001:db8::1;ipv6 ::1!;"},
    {"Sender.EXAMPLE sender.example sender[.]example", "domain sender.example;"},
    {"evil(dot)example evil[dot]test evil{.}invalid evil[.org",
     "domain evil.example;domain evil.test;domain evil.invalid;domain evil.org;"},
    {"hxxp://Evil[.]example/Path?a=1&b=(2)",
     "url http://evil.example/Path?a=1&b=(2);domain evil.example;"},
    {"hXXps[:]//evil[.]example/x.", "url https://evil.example/x;domain evil.example;"},
    {"(see https://evil.example/a), <http://192.0.2.9/b>",
     "url https://evil.example/a;domain evil.example;url http://192.0.2.9/b;ip 192.0.2.9;"},
    {"href=\"http://evil.example/a\"", "url http://evil.example/a;domain evil.example;"},
    {"http://10.1.2.3/admin", "url http://10.1.2.3/admin!;ip 10.1.2.3!;"},
    {"ann@sender.example, from:mx.sender.example",
     "domain sender.example;domain mx.sender.example;"},
    {"ann[at]sender[.]example", "domain sender.example;"},
    {"SHA256=" DIGEST ";", "sha256 " DIGEST ";"},
    {"invoice.pdf setup.exe notes.txt but invoice.zip", "domain invoice.zip?;"},
    {"「evil.example」、192.0.2.1。", "domain evil.example;ip 192.0.2.1;"},
    {"https://secure-web.cisco.com/1token/https%3A%2F%2Fa.example%2Fx", LINK("a", "x")},
    {"<a href=\"https://eur01.safelinks.protection.outlook.com/?url=https%3A%2F%2Fa.example%2Fx"
     "&amp;data=05\">",
     LINK("a", "x")},
    {"**hxxps://a[.]example/x**, ++https://a.example/x++ _https://a.example/x_", LINK("a", "x")},
    {"(BLOCKEDhttps://a[.]example/xBLOCKED)", LINK("a", "x")},
    {"see BLOCKEDlogin[.]pay[.]example/aBLOCKED. BLOCKED", "domain login.pay.example;"},
    {"Received: from mx.own.example (192.0.2.11) by post.own.example\r\n"
     " with Microsoft SMTP Server id 15.1.112.19; Fri, 30 Jan 2026 08:00:01 +0000\r\n"
     "Authentication-Results: mx.own.example; spf=Pass smtp.mailfrom=b@bulk.example;\r\n"
     "\tdmarc=fail header.from=bank.example header.i=none\r\n"
     "X-IronPort-AV: E=Sophos;i=\"6.11,200\"; d=\"scan.png\";a=\"5\"\r\n"
     "Received: from out.hobby.example ([203.0.113.5])\r\n  by mx.own.example with ESMTP\r\n"
     "Received: from forged.example ([198.51.100.1]) by out.hobby.example\r\n"
     "Message-ID: <1@host.internal>\r\nFrom: <it@bank.example>\r\n\r\nhttps://a.example/x",
     "domain bulk.example;domain out.hobby.example;ip 203.0.113.5;domain bank.example;" LINK("a",
                                                                                             "x")},
    {"Received: from relay.example by mx.own.example\nReceived: from a.example by relay.example\n",
     "domain a.example;"},
    {"Received-SPF: Pass (mx.own.example) client-ip=203.0.113.5; helo=b.example",
     "ip 203.0.113.5;"},
    {"Arc-welder wanted: a.example", "domain a.example;"},
    {"<!DOCTYPE html PUBLIC \"-//W3C//DTD XHTML 1.0//EN\"\n \"http://www.w3.org/TR/x.dtd\">"
     "<html xmlns=\"http://www.w3.org/1999/xhtml\"\n xmlns:m='http://schemas.example/m'>"
     "<STYLE>td.one, p.MsoNormal {}</style><a href=\"https://a.example/x\">",
     LINK("a", "x")},
    {"<style https://a.example/x?xmlns=1", LINK("a", "x?xmlns=1")},
    {"d41d8cd98f00b204e9800998ecf8427e", ""},
    {"type,value,comment\nurl,https://a.example/x,landing page\n", LINK("a", "x")},
    {"url;hxxps://a[.]example/x,y;192.0.2.1\r\n", LINK("a", "x,y") "ip 192.0.2.1;"},
    {"url,\"https://a.example/x,y\",landing", LINK("a", "x,y")},
    {"\"a b\",https://a.example/x;y,\"c\"", LINK("a", "x;y")},
    {"link,comment\r\nhttps://a.example/x,one\r\nhttps://b.example/y,two words\r\n",
     LINK("a", "x") LINK("b", "y")},
    {"link;note\n\"https://a.example/x;y\";one\nhttps://b.example/y,z;two",
     LINK("a", "x;y") LINK("b", "y,z")},
    {"https://a.example/x,bad\n192.0.2.1,worse", LINK("a", "x") "ip 192.0.2.1;"},
    {"https://a.example/x,https://b.example/y", LINK("a", "x") LINK("b", "y")},
    {"https://a.example/1,2\nhttps://a.example/3,4",
     LINK("a", "1") "url https://a.example/1,2;url https://a.example/3;url https://a.example/3,4;"},
    {"https://a.example/@1,2;v=3", LINK("a", "@1,2;v=3")},
    {"Ann, look at this,\nhttps://a.example/1,2\nand at https://b.example/3;4, too",
     LINK("a", "1,2") LINK("b", "3;4")},
    {"Content-Transfer-Encoding: Quoted-Printable\r\nContent-Type: text/html\r\n\r\n"
     "<a href=3D\"http://evil.exa=\r\nmple/?id=3D41\">=E9other=2Eexample=00=4",
     "url http://evil.example/?id=41;domain evil.example;domain other.example?;"},
    {"Content-Transfer-Encoding: quoted-printable\nX: http://evil.example/?a=41\n\ntext\n"
     "--next\nContent-Type: text/plain\n\nhttp://evil.example/?b=41",
     "url http://evil.example/?a=41;domain evil.example;url http://evil.example/?b=41;"},
    {QUOTED "go=C2=A0a.example=E2=80=89b.example=E2=80=AFnow",
     "domain a.example;domain b.example;"},
    {"&lt;http://evil.example/?a=1&amp;b=2&gt; http://evil.example/c&nbsp;now",
     "url http://evil.example/?a=1&b=2;domain evil.example;url http://evil.example/c;"},
    {"Content-Transfer-Encoding:\n quoted-printable\n\n" BROKEN, MENDED},
    {QUOTED "Content-Type: x\nContent-Transfer-Encoding: 7bit\n-- \n" BROKEN, MENDED},
    {"MIME-Version: 1.0\n" QUOTED "--b\nContent-Type: x\n\n" BROKEN, MENDED},
    {"--b\r\n" QUOTED "--bb\nContent-Type: x\n\n" BROKEN "--b--\na.example=41",
     MENDED "domain a.example;"},
    {"--b\nContent-Type:\n text/html\n" BASE64 "ZXZpbC\r\n5leGF!tcGxl\n--b\n" BASE64 "YS50ZXN0Lg==",
     "domain evil.example;domain a.test;"},
    {BASE64 "ZXZpbC5leGFtcGxl\nother.example", "domain evil.example;domain other.example;"},
    {"Content-Type: image/png\n" BASE64 "ZXZpbC5leGFtcGxl\n", ""},
    {"総務の佐藤さんがgift-card.exampleを見ました。接続先は192.0.2.1です。",
     "domain gift-card.example;ip 192.0.2.1;"},
    {"送信元IP203.0.113.77から、宛先ＩＰ１９２．０．２．１:25へ", "ip 203.0.113.77;ip 192.0.2.1;"},
    {"来源ip2001:db8::1，IPv62001:db8::2", "ipv6 2001:db8::1;ipv6 2001:db8::2;"},
    {"誘導先URLhxxps://a[.]example/xと添付のSHA256" DIGEST, LINK("a", "x") "sha256 " DIGEST ";"},
    {"Chrome120.0.0.0とv1.2.3.4でip192.0.2.1.a.exampleとurlscan.exampleを開く",
     "domain ip192.0.2.1.a.example;domain urlscan.example;"},
    {"値は" DIGEST "で、URLはhttps://a.example/xです", "sha256 " DIGEST ";" LINK("a", "x")},
    {"https://a.example/とhttps://b.exampleを遮断", LINK("a", "") LINK("b", "")},
    {"请勿访问a.example或163.example，来源是2001:db8::1的邮件",
     "domain a.example;domain 163.example;ipv6 2001:db8::1;"},
    {"김씨가a.example을 열었습니다.b.example에서 " DIGEST "입니다.감사합니다",
     "domain a.example;domain b.example;sha256 " DIGEST ";"},
    {"ＩＰ：１９２．０．２．１、【ｈｔｔｐｓ：／／ａ－ｂ［．］ｅｘａｍｐｌｅ／ｘ】",
     "ip 192.0.2.1;" LINK("a-b", "x")},
    {"差出人はeve＠a.example．次にb.example・c.example→以上",
     "domain a.example;domain b.example;domain c.example;"},
    {"確認しました．佐藤です．資料.pdfと1.概要を参照", ""},
    {"リンクはbücher.exampleです", "domain xn--bcher-kva.example;"},
    {"「日本語.jp」、例え.テストを開く",
     "domain xn--wgv71a119e.jp?;domain xn--r8jz45g.xn--zckzah?;"},
    {"先はhttp://日本語.jp/aです", "url http://xn--wgv71a119e.jp/a;domain xn--wgv71a119e.jp;"},
    {"https://a.example/2026年1月.pdfを開く",
     "url https://a.example/2026年1月.pdf?;domain a.example;"},
    {"https://a.example/b：Yamadaさん", "url https://a.example/b;domain a.example;"},
    {"東京abc.jp", "domain xn--abc-dm9di64i.jp?;domain abc.jp?;"},
    {"taro.yamada a[.]zip eve@b.zip c.zip http://c.zip/",
     "domain taro.yamada?;domain a.zip;domain b.zip;domain c.zip;url http://c.zip/;"},
    {"[https://a.example/x](https://b.example/y)", LINK("a", "x") LINK("b", "y")},
    {"go(https://a.example/(x))on [https://b.example/y]Pay", LINK("a", "(x)") LINK("b", "y")},
    {"b&uuml;cher.example b&#252;ro.example", "domain cher.example?;domain ro.example?;"},
    {"www.bl&aring;.no", "domain www.bl?;"},
    {"b\\'fccher.example", "domain fccher.example?;"},
    {"Content-Transfer-Encoding: quoted-printable\n\nhttp://b=FCcher.example/x a.example",
     "domain cher.example?;domain a.example;"},
    {"&lt;a.example&gt;&nbsp;b.example;c.example&d=1;",
     "domain a.example;domain b.example;domain c.example;"},
    {"://", ""},
    {"http://", ""},
    {"[.][.][.]", ""},
};

static void check_found(const struct rpc_pivot_found *found, const char *expected)
{
    struct buffer said = {0};
    const struct rpc_found *one = found->found.items;
    for (size_t i = 0; i < found->found.count; i++) {
        CHECK(buffer_try_print(&said, "%.*s %.*s%s%s;", SLICE_ARG(one[i].type),
                               SLICE_ARG(one[i].value), one[i].internal ? "!" : "",
                               one[i].doubt.size > 0 ? "?" : ""));
    }
    CHECK_SLICE(buffer_slice(&said), slice_of(expected));
    CHECK(!found->more);
    buffer_release(&said);
}

static void test_rows(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct arena arena = {0};
        struct rpc_pivot_found found;
        check_row(rows[i].text);
        pivot_find(slice_of(rows[i].text), &arena, &found);
        check_found(&found, rows[i].found);
        arena_release(&arena);
    }
}

/* What stood there is the text's own words, so that a person finds it again. */
static void test_stood(void **state)
{
    struct arena arena = {0};
    struct rpc_pivot_found found;
    (void)state;
    pivot_find(slice_of("see hxxp://evil[.]example/x, 192[.]0.2.1!"), &arena, &found);
    const struct rpc_found *one = found.found.items;
    CHECK_U64(found.found.count, 3);
    CHECK_SLICE(one[0].stood, slice_of("hxxp://evil[.]example/x"));
    CHECK_SLICE(one[1].stood, slice_of("hxxp://evil[.]example/x"));
    CHECK_SLICE(one[2].stood, slice_of("192[.]0.2.1"));
    arena_release(&arena);
}

/* The largest texts: many values, one endless word, only brackets. */
static void test_limits(void **state)
{
    static const char *const parts[] = {"many hosts", "a", "[(.", "http://a.example/", "a.b/年1"};
    (void)state;
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        struct arena arena = {0};
        struct buffer text = {0};
        struct rpc_pivot_found found;
        check_row(parts[i]);
        for (unsigned number = 0; text.size < PIVOT_TEXT_SIZE_MAX; number++) {
            CHECK(i == 0 ? buffer_try_print(&text, "host%05u.example ", number)
                         : buffer_try_print(&text, "%s", parts[i]));
        }
        pivot_find(buffer_slice(&text), &arena, &found);
        CHECK(found.found.count <= PIVOT_FOUND_MAX);
        CHECK_U64(found.more, i == 0);
        struct buffer encoded = {0};
        CHECK_OK(codec_encode(&rpc_pivot_found_codec, CODEC_NAMES, &found, &encoded));
        buffer_release(&encoded);
        buffer_release(&text);
        arena_release(&arena);
    }
}

static void test_normalise(void **state)
{
    struct arena arena = {0};
    struct record_observable one;
    (void)state;
    CHECK_OK(pivot_normalise(slice_of("ip"), slice_of("FE80::1"), &arena, &one));
    CHECK_SLICE(one.type, slice_of("ipv6"));
    CHECK(one.internal);
    CHECK_OK(pivot_normalise(slice_of("url"), slice_of("HTTP://Evil.example/A"), &arena, &one));
    CHECK_SLICE(one.value, slice_of("http://evil.example/A"));
    CHECK(!one.internal);
    CHECK_CODE(pivot_normalise(slice_of("mid"), slice_of("5"), &arena, &one), STATUS_INVALID);
    CHECK_CODE(pivot_normalise(slice_of("sha256"), slice_of("5"), &arena, &one), STATUS_INVALID);
    arena_release(&arena);
}

static void test_tables(void **state)
{
    static const struct row tables[] = {
        {"ioc,reference\r\na.example,https://blog.example/1\r\nb.example,",
         "domain a.example;domain b.example;"},
        {"# "
         "https://blog.example/"
         "terms\n種別\t値\t備考\nファイル名\tc.com\t\nip\t192.0.2.1\tb.example",
         "ip 192.0.2.1;"},
        {"type,value,to_ids\ndomain,a.example,0\n", ""},
        {"domain;owner\na.example;taro.yamada\n日本語.jp;\n",
         "domain a.example;domain taro.yamada?;domain xn--wgv71a119e.jp?;"},
        {"See b.example\nnote,ioc\n\"x.example,\nseen\",a.example\n\nand c.example",
         "domain a.example;domain b.example;domain c.example;"},
        {"type,value\r\ndomain,a.example\r\nWe saw b.example, c.example\r\n",
         "domain a.example;domain b.example;domain c.example;"},
        {"domain,note\na.example,new\n\nAlso, block b.example",
         "domain a.example;domain b.example;"},
        {"domain,note\na.example,new\nb[.]example, see blog.example",
         "domain a.example;domain b.example;"},
        {"note, ioc\nnew, a.example\nsee blog.example, b.example",
         "domain a.example;domain b.example;"},
        {"ioc,note\nsee [https://a.example/x](https://b.example/y),new",
         "url https://a.example/x;url https://b.example/y;"},
        {"Block this IP, domain, and link:\n192.0.2.1 a.example\n", NULL},
        {"a.example,b.example\nc.example,d.example\n", NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++) {
        struct arena arena = {0};
        struct pasted_document document;
        check_row(tables[i].text);
        CHECK_OK(pasted_document_read(slice_of(tables[i].text), &arena, &document));
        CHECK(document.is_known == (tables[i].found != NULL));
        check_found(&document.found, document.is_known ? tables[i].found : "");
        arena_release(&arena);
    }
}

static void print_link(void *context, struct slice link)
{
    buffer_print(context, "%.*s ", SLICE_ARG(link));
}

static void check_links(struct slice text, const char *expected)
{
    struct buffer said = {0};
    text_links_find(text, &said, print_link);
    CHECK_SLICE(buffer_slice(&said), slice_of(expected));
    buffer_release(&said);
}

static void test_links_of_a_mail(void **state)
{
    static const struct row mails[] = {
        {"詳細はhttps://a.example/xとwww.b.exampleへ", "https://a.example/x http://www.b.example "},
        {"https://a.example/x에서 请看https://b.example/y，谢谢",
         "https://a.example/x https://b.example/y "},
        {"ｈｔｔｐｓ：／／ａ．ｅｘａｍｐｌｅ／ｘです", "https://a.example/x "},
        {"http://例え.テスト/ログイン/a", "http://例え.テスト/ログイン/a "},
        {"https://a.example/ご確認ください",
         "https://a.example/ご確認ください https://a.example/ "},
        {"https://a.example/給与1月を確認",
         "https://a.example/給与1月を確認 https://a.example/給与1月 "},
        {"(*hxxps[:]//a[.]example/x|y,z_*).", "https://a.example/x|y,z_ "},
        {"https://shown.example<https://a.example/（ｘ）.>", "https://a.example/（ｘ）. "},
        {"[at https://a.example/x](https://b.example/y)",
         "https://a.example/x https://b.example/y "},
        {"https://a.example/1,2;https://b.example/y", "https://a.example/1,2 https://b.example/y "},
        {"go(https://a.example/(x))on [https://b.example/?y[]=1]Pay",
         "https://a.example/(x) https://b.example/?y[]=1 "},
        {"[https://shown.example/]<https://a.example/> https://b.example/x)y",
         "https://a.example/ https://b.example/x)y "},
        {"ann@www.a.example b.example/x ftp://c.example/", ""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof mails / sizeof mails[0]; i++) {
        check_row(mails[i].text);
        check_links(slice_of(mails[i].text), mails[i].found);
    }
}

/* Pieces have 256 KiB, and overlap by 8. */
static void test_a_link_between_pieces(void **state)
{
    (void)state;
    for (int kib = 248; kib <= 256; kib += 4) {
        struct buffer text = {0};
        buffer_print(&text, "%0*dhttps://a.example/x。%020000d", kib * 1024 - 12, 0, 0);
        check_links(buffer_slice(&text), "https://a.example/x ");
        buffer_release(&text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rows),
        cmocka_unit_test(test_stood),
        cmocka_unit_test(test_tables),
        cmocka_unit_test(test_links_of_a_mail),
        cmocka_unit_test(test_a_link_between_pieces),
        cmocka_unit_test(test_limits),
        cmocka_unit_test(test_normalise),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
