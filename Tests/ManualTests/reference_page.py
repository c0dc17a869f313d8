"""Lays out a library's reference. The programs in `declarations` print its entries, as JSON."""

import re
import textwrap
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import TypedDict

#: The characters of code that fit the site's column at 1280 px.
WIDTH = 80
_CLOSING = {"(": ")", "[": "]", "{": "}", "<": ">"}
_NAME = r"[A-Za-z]\w*(?:\.\w+)*"
#: In a comment: code, one of Go's links, quoted text, a variable of the environment, a word, or a character of Markdown.
_TOKEN = re.compile(
    rf'`(?P<code>[^`]+)`|(?<![\w\]])\[(?P<link>\*?[\w./]+)\]|(?P<plain>"[^"]*"|\b[A-Z]+_\w*)|(?P<word>{_NAME})|(?P<mark>[*<])'
)


class Form(TypedDict):
    """A declaration or overload with its comment. Either may be empty."""

    code: str
    doc: str


class Row(TypedDict):
    """A field, or else a constant, whose `type` holds its value."""

    name: str
    type: str
    doc: str


class Constants(TypedDict):
    doc: str
    rows: list[Row]


class Choices(TypedDict):
    """Members of a union of strings."""

    doc: str
    texts: list[str]


class Entry(TypedDict, total=False):
    """What gets a heading. `bases` are the types that it extends or embeds, and `members` its functions."""

    name: str
    forms: list[Form]
    bases: list[str]
    fields: list[Row]
    values: list[Constants]
    choices: list[Choices]
    members: list["Entry"]


def anchor(heading: str) -> str:
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def one_line(code: str) -> str:
    return re.sub(r"(?<=\() |,? (?=\))|^\| ", "", " ".join(code.split()))


def _outermost(code: str) -> Iterator[tuple[int, str]]:
    """The characters outside all brackets, with the brackets themselves."""
    expected: list[str] = []
    for at, character in enumerate(code):
        if expected and character == expected[-1] and code[at - 1 : at + 1] != "=>":
            expected.pop()
        if not expected:
            yield at, character
        if character in _CLOSING:
            expected.append(_CLOSING[character])


def split(code: str, separators: str) -> list[str]:
    """Each part keeps its separator."""
    ends = [at + 1 for at, character in _outermost(code) if character in separators]
    return [part for start, end in zip([0, *ends], [*ends, len(code)], strict=True) if (part := code[start:end].strip())]


def wrapped(code: str, indent: str = "") -> str:
    """If a line is too long, each item of its longest list of parameters or members gets its own."""
    outside = [at for at, _ in _outermost(code)]
    pairs = [(start, end) for start, end in pairwise(outside) if code[start] in "({"]
    if len(indent + code) <= WIDTH or not pairs:
        return indent + code
    start, end = max(pairs, key=lambda pair: pair[1] - pair[0])
    items = split(code[start + 1 : end] + ("," if code[start] == "(" else ""), ",;")
    return "\n".join([indent + code[: start + 1], *(wrapped(item, indent + "    ") for item in items), indent + code[end:]])


def either(items: Sequence[str]) -> str:
    return " or ".join(filter(None, [", ".join(items[:-1]), items[-1]]))


def table(heads: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    """Without its empty columns."""
    columns = [column for column in zip(heads, *rows, strict=True) if any(column[1:])]
    head, *lines = ("| " + " | ".join(cell.replace("|", r"\|") for cell in row) + " |" for row in zip(*columns, strict=True))
    return "\n".join([head, "|---" * len(columns) + "|", *lines])


class Page:
    """`sections` has each entry with the prefix that its package's names have on this page, such as "outbox."."""

    def __init__(self, language: str, sections: Sequence[tuple[str, Entry]]) -> None:
        self.language, self.sections = language, sections
        #: The heading under which each name is described.
        self.headings: dict[str, str] = {}
        titles = []
        for prefix, section in sections:
            for entry in section, *section.get("members", []):
                titles.append(title := self._title(prefix, entry))
                names = [f"{title}.{field['name'].rstrip('?')}" for field in entry.get("fields", [])]
                names += [prefix + row["name"] for group in entry.get("values", []) for row in group["rows"]]
                self.headings |= dict.fromkeys([title, *names], title)
        repeated = [each for each, count in Counter(map(anchor, titles)).items() if count > 1]
        assert not repeated, f"several headings have the anchors {repeated}"
        self._prefix = self._heading = ""

    @staticmethod
    def _title(prefix: str, entry: Entry) -> str:
        return entry["name"] if " " in entry["name"] else prefix + entry["name"]

    def text(self, introduction: str) -> str:
        """The sections to which the introduction links come first, and the others follow by name."""
        first = re.findall(r"\]\(#(.*?)\)", introduction)

        def rank(section: tuple[str, Entry]) -> tuple[str, int, str]:
            name = anchor(self._title(*section))
            return section[0], first.index(name) if name in first else len(first), name

        blocks = [introduction]
        for prefix, section in sorted(self.sections, key=rank):
            self._prefix = prefix
            blocks += self._entry("##", section)
            for member in section.get("members", []):
                blocks += self._entry("###", member)
        return "\n\n".join(filter(None, blocks)) + "\n"

    def _find(self, name: str) -> str | None:
        name = name.lstrip("*")
        return self.headings.get(self._prefix + name) or self.headings.get(name.removeprefix("jobboard."))

    def _link(self, text: str, heading: str | None) -> str:
        return f"[`{text}`](#{anchor(heading)})" if heading and heading != self._heading else f"`{text}`"

    def _types(self, code: str) -> list[str]:
        """The headings of the other types that a declaration names. A type parameter may be spelled like a function."""
        types = {self._title(*section) for section in self.sections} - {self._heading}
        return [each for each in dict.fromkeys(map(self._find, re.findall(_NAME, code))) if each and each in types]

    def _type(self, code: str) -> str:
        code = one_line(code)
        # A function's result may be a union too.
        parts = [code] if "=>" in "".join(each for _, each in _outermost(code)) else split(code, "|")
        parts = [re.sub(r"^\((.*=>.*)\)$", r"\1", part.rstrip(" |")) for part in parts]
        # A link from a whole object to the type of one member would mislead.
        return either([self._link(part, None if "{" in part else next(iter(self._types(part)), None)) for part in parts])

    def _inline(self, comment: str) -> str:
        def replace(token: re.Match[str]) -> str:
            text = token[str(token.lastgroup)]
            heading = self._find(text)
            match token.lastgroup:
                case "mark":
                    return "&lt;" if text == "<" else r"\*"
                case "link":
                    is_foreign = re.match(r"\*?(?!jobboard\.)[a-z]", text)
                    assert heading or is_foreign, f"{self._heading} has a link to {text}, which is not exported"
                case "word" if not (heading and re.search(r"[a-z][A-Z]|\.", text)):
                    # A single word, such as Delay, may just be English.
                    return text
                case "word" | "code" if self._heading.endswith(f".{text}"):
                    # The method itself, and not a function of the same name.
                    heading = None
                case "word" | "code":
                    heading = self.headings.get(f"{self._heading}.{text}", heading)
            return self._link(text, heading)

        return _TOKEN.sub(replace, " ".join(comment.split()))

    def _meaning(self, row: Row) -> str:
        """Without the name with which Go's comments begin, since the row has it already."""
        return self._inline(re.sub(rf"^{re.escape(row['name'])} (?:is |are )?(.)", lambda rest: rest[1].upper(), row["doc"]))

    def _prose(self, comment: str) -> Iterator[str]:
        for block in re.split(r"\n\s*?\n", comment):
            if block.startswith("\t"):
                yield f"```{self.language}\n{textwrap.dedent(block).strip()}\n```"
            else:
                yield "\n".join(self._inline(item) for item in re.split(r"\n(?= *- )", block))

    def _entry(self, level: str, entry: Entry) -> Iterator[str]:
        self._heading = self._title(self._prefix, entry)
        forms = entry.get("forms", [])
        assert not forms or forms[0]["doc"].strip(), f"{self._heading} has no doc comment"
        yield f"{level} {self._heading}"
        for form in forms:
            if form["code"]:
                yield f"```{self.language}\n{wrapped(one_line(form['code']))}\n```"
            # Go's comments begin with the name.
            own = entry["name"].rpartition(".")[2]
            yield from self._prose(re.sub(rf"^{own}(?= )", f"`{own}`", form["doc"]))
        if bases := entry.get("bases"):
            yield f"It {'embeds' if self.language == 'go' else 'extends'} {' and '.join(map(self._type, bases))}."
        if types := self._types(" ".join(form["code"] for form in forms)):
            # A method's own type is the section that it is in.
            others = [self._link(each, each) for each in types if not self._heading.startswith(f"{each}.")]
            yield f"Types: {', '.join(others)}" if others else ""
        if fields := entry.get("fields"):
            rows = [(f"`{each['name']}`", self._type(each["type"]), self._meaning(each)) for each in fields]
            yield table(("name", "type", "meaning"), rows)
        for group in entry.get("values", []):
            yield from self._prose(group["doc"])
            rows = [(f"`{row['name']}`", row["type"] and f"`{row['type']}`", self._meaning(row)) for row in group["rows"]]
            yield table(("name", "value", "meaning"), rows) if len(rows) > 1 else self._inline(group["rows"][0]["doc"])
        for choices in entry.get("choices", []):
            texts = either([f"`{text}`" for text in choices["texts"]])
            yield f"{texts}: {self._inline(choices['doc'])}" if choices["doc"] else f"It can be {texts}."
