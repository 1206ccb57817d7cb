"""Each figure that links to the benchmarks stands in the section that the link names.

SPDX-License-Identifier: Apache-2.0
"""
import re

from fixed_demo import ROOT

NUMBER = re.compile(r"\d+(?:[.,]\d+)*")
LINK = re.compile(r"\[([^]]*)\]\([^)]*benchmarks\.md#([\w-]+)\)")


def unmeasured(page: str, benchmarks: str) -> list[str]:
    sections = {section.partition("\n")[0].lower().replace(" ", "-"): NUMBER.findall(section)
                for section in re.split(r"^#+ ", benchmarks, flags=re.M)}
    return [number for words, anchor in LINK.findall(page) for number in NUMBER.findall(words)
            if number not in sections[anchor]]


def test_the_figures_are_measured() -> None:
    benchmarks = (ROOT / "docs/developers/benchmarks.md").read_text()
    assert LINK.search((ROOT / "README.md").read_text())
    for page in (ROOT / "README.md", *ROOT.glob("docs/**/*.md")):
        assert not unmeasured(page.read_text(), benchmarks), page


def test_a_figure_of_another_section_is_noticed() -> None:
    page = "[19,000 records from 256 writers](benchmarks.md#writes)"
    assert unmeasured(page, "## Writes\n256: 10,468\n## Reads\n19,000\n") == ["19,000"]
