"""Users' texts keep to the glossary's terms, and every audited command has a sentence: terms.py TREE

The checks are first run on texts that are wrong, to show that they can fail.

SPDX-License-Identifier: Apache-2.0
"""
import pathlib
import re
import sys
from collections.abc import Iterable, Iterator

RETIRED = {
    r"what helps": "how to fix",
    r"under way": "in progress, or pending",
    r"given up": "discarded",
    r"\w undelivered|undelivered \w|last delivery|delivered \+": "exported: only mail is delivered",
    r"may fail|can lose": "tolerates N failures",
    r"kept aside": "set aside",
    r"in this time\b": "in this period",
    r"muster snapshot\b": "muster backup",
    r"(?-i:(^|\| )(OUTCOME|Outcome)($| \|))": "RESULT",
}
RETIRED_JAPANESE = {
    r"辞書|ディクショナリー": "ディクショナリ",
    r"インジケータ(?!ー)": "インジケーター",
    r"保持(する)?(期間|期限|日数)|保管期間": "保存期間",
    r"ログアウト|ログオン|(muster|画面|ノード) ?(に|へ)ログイン": "サインイン, サインアウト",
    r"(アプライアンス|ゲートウェイ)(に|へ|への)サインイン": "ログイン",
    r"監視対象|オブザーバブル": "観測対象",
    r"事例集": "ケースブック",
    r"リージョン": "地域",
    r"(?<![ァ-ー])ロール(?![ァ-ー])": "権限",
    r"一連のメール": "キャンペーン",
    r"^受信済み$": "配信済み",
    r"^処理中$": "配信待ち",
    r"影響を受けた人": "影響を受けたユーザー",
    r"最終( |$)": "最終確認",
    r"悪質|有害": "悪意あり, 悪意のある",
    r"検疫": "隔離",
    r"クォーラム": "定足数",
    r"(クラスタ|サーバ|フィルタ|フォルダ|オペレータ|コネクタ|ブラウザ)ー": "it without the last ー",
    r"(ユーザ|ヘッダ|メンバ)(?!ー)": "it with a last ー",
}
RETIRED_IN_CATALOGUE = {
    r"\bthe cloud\b(?! service)|クラウド[がでとにのはへを]": "Cisco XDR",
    r"(?<!muster-)\bsnapshots?\b(?! of OpenSearch|\.[a-z])|(?<!OpenSearch の)スナップショット": "backup, バックアップ",
}
# The `en` of these areas is stored, so it stays as it was released.
STORED_AREAS = ("audit", "stored", "stored_records")
SOURCES = ("client/muster/**/*.c", "client/web/*.c", "server/handlers/*.c", "server/health/*.c",
           "protocol/include/protocol/method_table.h")
AUDIT = "catalogue/audit.txt"
PAGE = "client/web/page/src/words/sentences.ts"
C_TOKEN = re.compile(r"""/\*.*?\*/|'(?:\\.|[^'\\])'|((?:"(?:\\.|[^"\\\n])*"[\s\\]*)+)""", re.DOTALL)


def c_texts(source: str) -> list[str]:
    """The string literals, with adjacent ones joined."""
    return ["".join(re.findall(r'"((?:\\.|[^"\\])*)"', run)) for run in C_TOKEN.findall(source) if run]


def page_texts(source: str) -> list[str]:
    """Both languages."""
    return re.findall(r": \[\s*'([^']*)'", source) + re.findall(r"'([^'\n]*)',?\s*\]", source)


def changeable_sentences(area: str, source: str) -> Iterator[str]:
    """The sentences of a catalogue file, without the English that programs depend on."""
    for key, sentence in re.findall(r"^ +([a-z ]+): (.*)", source, re.MULTILINE):
        if key not in ("en", "stored") or area not in STORED_AREAS:
            yield sentence


def retired(texts: Iterable[str], terms: dict[str, str] = RETIRED | RETIRED_JAPANESE) -> Iterator[str]:
    for text in texts:
        for pattern, instead in terms.items():
            if re.search(pattern, text, re.IGNORECASE):
                yield f'"{text}": say "{instead}"'


def unworded(commands: str, audit: str) -> Iterator[str]:
    worded = re.findall(r"^did_(\w+)", audit, re.MULTILINE)
    for name, target in re.findall(r"ROW\(COMMAND_\w+, +\d+, (\w+), +\d+, \w+, +(\w+),", commands):
        if target != "NONE" and name != "next_probe" and name not in worded:
            yield f"{name} has no row in {AUDIT}"


def can_fail() -> bool:
    wrong = c_texts('/* "given up" */ f("it is under "\n  "way", \'"\', "fine", "muster snapshot save");')
    wrong += page_texts("a: ['What helps', '保持期間'], b: ['Scroll', 'スクロール'],")
    rows = "ROW(COMMAND_A, 1, a, 1, ORDER, TEXT, name) ROW(COMMAND_B, 2, b, 1, FACT, NONE, -)"
    row = ("a(b)\n  en: The cloud is down\n  en help: Save a snapshot.\n  ja: スナップショット\n"
           "  page help: Enable the cloud service, and run `muster backup save`.\n")
    checks = [retired(wrong), unworded(rows, "did_ab(target)")]
    checks += [retired(changeable_sentences(area, row), RETIRED_IN_CATALOGUE) for area in ("problems", "stored")]
    return [len(list(found)) for found in checks] == [4, 1, 3, 2]


def main(tree: pathlib.Path) -> int:
    def read(path: str | pathlib.Path) -> str:
        return (tree / path).read_text(encoding="utf-8")

    found = [] if can_fail() else ["the checks miss what is wrong"]
    for pattern in SOURCES:
        paths = sorted(tree.glob(pattern))
        found += [] if paths else [f"no file matches {pattern}"]
        found += [f"{path}: {what}" for path in paths for what in retired(c_texts(read(path)))]
    found += [f"{PAGE}: {what}" for what in retired(page_texts(read(PAGE)))]
    for path in sorted(tree.glob("catalogue/*.txt")):
        found += [f"{path}: {what}" for what in retired(re.findall(r"^ +[a-z ]+: (.*)", read(path), re.MULTILINE))]
        sentences = changeable_sentences(path.stem, read(path))
        found += [f"{path}: {what}" for what in retired(sentences, RETIRED_IN_CATALOGUE)]
    found += unworded(read("store/include/store/command_table.h"), read(AUDIT))
    print("\n".join(found))
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1]).resolve()))
