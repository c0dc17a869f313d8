"""How Markdown for GitHub becomes a page of the site."""

import markdown
import pages
import pytest

PUBLISHED = {"Docs/Jobs.md", "Docs/Design/Time.md", "SECURITY.md", "Benchmarks/chart.svg", "Examples/Shop/README.md"}
TABS = "<!-- tabs -->\n\nPython:\n\n```python\none\n\ntwo\n```\n\nShell:\n\n```sh\nthree\n```\n\n<!-- /tabs -->\n\n"


@pytest.mark.parametrize(
    ("page", "written", "shown"),
    [
        ("Docs/Design/Time.md", "[a](../../SECURITY.md#b)", "[a](../Project/SECURITY.md#b)"),
        ("SECURITY.md", "`x` [`a[0]`](Docs/Jobs.md) `y`", "`x` [`a[0]`](../Jobs.md) `y`"),
        ("Docs/Jobs.md", "![a](../Benchmarks/chart.svg)", "![a](Project/Benchmarks/chart.svg)"),
        ("Docs/Jobs.md", "[a](../Examples/Shop)", "[a](Project/Examples/Shop/README.md)"),
        ("Docs/Jobs.md", "[the rules](../Deploy/alerts.yml)", "the rules (`Deploy/alerts.yml`)"),
        ("Docs/Jobs.md", "[`alerts.yml`](../Deploy/alerts.yml)", "`Deploy/alerts.yml`"),
    ],
)
def test_a_link_leads_to_a_page_or_names_its_file(page, written, shown):
    assert pages.with_links(written, page, PUBLISHED, "") == shown


def test_links_to_sources_lead_to_the_repository_if_it_has_an_address():
    shown = pages.with_links("[a](../Deploy) [b](../LICENSE#L2)", "Docs/Jobs.md", PUBLISHED, "https://git.test/r/")
    assert shown == "[a](https://git.test/r/tree/main/Deploy) [b](https://git.test/r/blob/main/LICENSE#L2)"


@pytest.mark.parametrize("text", ["[a](#b)", "[a](https://a.test)", "[a](gone.py)", "`F[T](Docs)`", "```go\nF[T](Docs)\n```"])
def test_code_and_other_links_stay_and_so_do_dead_ones_for_the_build_to_report(text):
    assert pages.with_links(text, "SECURITY.md", PUBLISHED, "https://git.test/r") == text


def test_each_group_of_languages_becomes_a_set_of_tabs():
    html = markdown.markdown(pages.with_tabs(TABS * 2 + "After."), extensions=["pymdownx.superfences", "pymdownx.tabbed"])
    assert [html.count(each) for each in ("tabbed-set", ">Python</label>", ">Shell</label>", "<pre")] == [2, 2, 2, 4]
    assert html.endswith("</div>\n<p>After.</p>")


def test_an_example_of_tabs_stays():
    example = f"````markdown\n{TABS}````\n"
    assert pages.with_tabs(example) == example


@pytest.mark.parametrize("lacking", ["<!-- tabs -->", "<!-- /tabs -->", "Python:"])
def test_broken_tabs_are_an_error(lacking):
    with pytest.raises(ValueError, match="must"):
        pages.with_tabs(TABS.replace(lacking, "") + TABS)


def test_only_code_in_tables_loses_the_backslash_before_a_pipe():
    rest = " c \\| d |\n\n`e\\|f`\n\n```sh\n| `g\\|h`\n```"
    assert pages.with_plain_pipes("| `a \\| b` |" + rest) == "| `a | b` |" + rest


def test_each_cell_gets_the_name_of_its_column():
    head = "<table>\n<thead>\n<th>name</th>\n<th>in <code>JSON</code></th>\n</thead>"
    html = pages.with_column_names(f"{head}<td>a</td><td></td><td>b</td></table>")
    cells = '<td data-column="name">a</td><td data-column="in JSON"></td><td data-column="name">b</td>'
    assert html == f"{head}{cells}</table>"
