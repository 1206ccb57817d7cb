"""What the manual adds to MkDocs: the RPC's fields, GitHub's anchors, blocks that scroll, and the text for the search.

Of the developers' pages, only the benchmarks are served.

SPDX-License-Identifier: Apache-2.0
"""
import collections
import html
import json
import os
import pathlib
import posixpath
import re

from markupsafe import Markup
from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import Files
from mkdocs.structure.pages import Page

HEADING = re.compile(r'<h[1-6] id="([^"]*)">(.*?)</h[1-6]>', re.S)
PAGE_LINK = re.compile(r"\[([^][]+)\]\(([\w./-]+\.md)(?:#[^)]*)?\)")

# The type Section of client/web/page/src/manual/ranking.ts.
sections: list[dict[str, str]] = []


def is_served(path: str) -> bool:
    return not path.startswith("developers/") or path == "developers/benchmarks.md"


def on_files(files: Files, **_: object) -> Files:
    return Files([file for file in files if is_served(file.src_uri)])


def on_page_read_source(page: Page, **_: object) -> str | None:
    # The build adds the tables of fields to the page of the RPC.
    if page.file.src_uri == "reference/rpc.md" and "RPC_PAGE" in os.environ:
        return pathlib.Path(os.environ["RPC_PAGE"]).read_text("utf-8")
    return None


def use_github_anchors(config: MkDocsConfig) -> None:
    """Name the page's anchors as GitHub does, so that one link works in both places."""
    seen: collections.Counter[str] = collections.Counter()

    def slugify(heading: str, _separator: str) -> str:
        anchor = re.sub(r"[^\w\- ]", "", html.unescape(heading).lower()).replace(" ", "-")
        repeats = seen[anchor]
        seen[anchor] += 1
        return f"{anchor}-{repeats}" if repeats else anchor

    config.mdx_configs["toc"]["slugify"] = slugify


def on_page_markdown(markdown: str, page: Page, config: MkDocsConfig, **_: object) -> str:
    """Replace each link to a page that is not served by the name of its file."""
    def replace(link: re.Match[str]) -> str:
        path = posixpath.normpath(posixpath.join(posixpath.dirname(page.file.src_uri), link[2]))
        return link[0] if is_served(path) else f"{link[1]} (`docs/{path}`)"

    use_github_anchors(config)
    return PAGE_LINK.sub(replace, markdown)


def collect_sections(content: str, page: Page) -> None:
    parts = [Markup(part).striptags() for part in HEADING.split(content.replace("</td>\n<td", " · <td"))]
    for index, (anchor, title, text) in enumerate(zip(parts[1::3], parts[2::3], parts[3::3])):
        sections.append({"path": page.url, "anchor": anchor if index else "", "kind": page.ancestors[-1].title,
                         "page": parts[2], "title": title, "text": text})


def on_page_content(content: str, page: Page, **_: object) -> str:
    # The table of contents would match nearly every search.
    if page.ancestors:
        collect_sections(content, page)
    # A block that is wider than the screen scrolls, also by keyboard.
    content = content.replace("<table>", '<div class="table" tabindex="0"><table>')
    return content.replace("</table>", "</table></div>").replace("<pre>", '<pre tabindex="0">')


def on_post_build(config: MkDocsConfig) -> None:
    pathlib.Path(config.site_dir, "sections.json").write_text(json.dumps(sections, ensure_ascii=False), "utf-8")
    # A sitemap has the date of the build, and no search engine reads it.
    for sitemap in pathlib.Path(config.site_dir).glob("sitemap.*"):
        sitemap.unlink()
