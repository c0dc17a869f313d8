"""Turns Markdown that is written for GitHub into pages of the site. Paths are relative to the repository's root."""

import itertools
import posixpath
import re
import textwrap
from collections.abc import Container
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]

# Each pattern matches code first, so that examples of the markup stay as they are.
_FENCE = r"^ *(?P<fence>`{3,})[^`\n]*\n(?s:.*?)^ *(?P=fence)$"
_SPAN = r"(?P<ticks>`+).+?(?P=ticks)"
_LINK = re.compile(rf"{_FENCE}|{_SPAN}|(?P<image>!?)\[(?P<text>(?:`[^`\n]*`|[^][`])*)\]\((?P<target>[^)\s]+)\)", re.M)
_TABS = re.compile(rf"{_FENCE}|^<!-- tabs -->\n(?P<tabs>(?s:.*?))^<!-- /tabs -->$|^ *(?P<stray><!-- /?tabs -->)", re.M)
_LABEL = re.compile(r"^(Python|TypeScript|Go|Swift|Shell):\n(?=\n)", re.M)
_ROW = re.compile(rf"{_FENCE}|^(?P<row> *\|.*)", re.M)


def site_path(path: str) -> str:
    return path.removeprefix("Docs/") if path.startswith("Docs/") else f"Project/{path}"


def with_links(markdown: str, page: str, published: Container[str], repository_url: str) -> str:
    """Points links at the site's pages, or at the repository. Without its URL, they become the file's path."""

    def replace(link: re.Match[str]) -> str:
        if not link["target"] or re.match(r"[#/]|\w+:", link["target"]):
            return link[0]
        text = link["text"]
        relative, mark, anchor = link["target"].partition("#")
        path = posixpath.normpath(posixpath.join(posixpath.dirname(page), relative))
        if f"{path}/README.md" in published:
            path += "/README.md"
        if path in published:
            target = posixpath.relpath(site_path(path), posixpath.dirname(site_path(page)) or ".")
            return f"{link['image']}[{text}]({target}{mark}{anchor})"
        if link["image"] or not (ROOT / path).exists():
            # MkDocs reports it.
            return link[0]
        if repository_url:
            kind = "tree" if (ROOT / path).is_dir() else "blob"
            return f"[{text}]({repository_url.rstrip('/')}/{kind}/main/{path}{mark}{anchor})"
        return f"`{path}`" if f"/{path}".endswith("/" + text.strip("`")) else f"{text} (`{path}`)"

    return _LINK.sub(replace, markdown)


def with_tabs(markdown: str) -> str:
    """Makes a tab of each language between `<!-- tabs -->` and `<!-- /tabs -->`."""

    def replace(group: re.Match[str]) -> str:
        if group["fence"]:
            return group[0]
        if group["stray"] or "<!-- tabs -->" in group["tabs"]:
            raise ValueError("<!-- tabs --> and <!-- /tabs --> must come in pairs, without indentation")
        before, *parts = _LABEL.split(group["tabs"])
        if before.strip() or not parts:
            raise ValueError("tabs must start with a language in a paragraph of its own, such as 'Python:'")
        tabs = [f'"{label}"\n{textwrap.indent(body, "    ")}' for label, body in zip(parts[::2], parts[1::2], strict=True)]
        # The exclamation mark starts a new group, even right after another.
        return "===! " + "=== ".join(tabs)

    return _TABS.sub(replace, markdown)


def with_plain_pipes(markdown: str) -> str:
    """In a table's code, GitHub needs a backslash before a pipe, and MkDocs would show it."""

    def replace(line: re.Match[str]) -> str:
        return re.sub(_SPAN, lambda code: code[0].replace("\\|", "|"), line[0]) if line["row"] else line[0]

    return _ROW.sub(replace, markdown)


def with_column_names(html: str) -> str:
    """Gives each cell its column's name, which style.css shows where a phone has no room for columns."""

    def replace(table: re.Match[str]) -> str:
        heads = itertools.cycle(re.sub(r'<.*?>|"', "", head) for head in re.findall(r"<th\b[^>]*>(.*)</th>", table[0]))
        return re.sub(r"<td\b", lambda _: f'<td data-column="{next(heads)}"', table[0])

    return re.sub(r"(?s)<table>.*?</table>", replace, html)
