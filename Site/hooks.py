"""MkDocs calls these functions while it builds the site."""

import os
import re
from pathlib import Path

import pages
from mkdocs.config.defaults import MkDocsConfig
from mkdocs.exceptions import PluginError
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

_THEME_WORKER = re.compile(r"assets/javascripts/workers/search\.\w+\.min\.js")
_WORKER = "assets/search.js"

#: The repository's paths of the pages and images on the site.
_published: set[str] = set()


def _path(file: File) -> str:
    return os.path.relpath(os.path.realpath(str(file.abs_src_path)), pages.ROOT)


def _publish(pattern: str) -> list[str]:
    found = sorted((pages.ROOT / "Docs").glob(pattern), key=lambda file: (file.name != "README.md", file))
    if not found:
        raise PluginError(f"mkdocs.yml names {pattern}, which does not exist")
    paths = [os.path.relpath(file, pages.ROOT) for file in found]
    _published.update(paths)
    return [pages.site_path(path) for path in paths]


def _expand(nav: object) -> object:
    if isinstance(nav, dict):
        return {title: _expand(entry) for title, entry in nav.items()}
    if isinstance(nav, list):
        return [each for entry in nav for each in (_publish(entry) if isinstance(entry, str) else [_expand(entry)])]
    return _publish(str(nav))[0]


def on_config(config: MkDocsConfig) -> None:
    _published.clear()
    config["nav"] = _expand(config.nav)
    _expand(config.extra["images"])
    config.watch += [str(pages.ROOT / path) for path in _published if not path.startswith("Docs/")]
    if url := config.extra["repository_url"]:
        config.extra["social"] = [{"icon": "fontawesome/brands/git-alt", "link": url, "name": "Source code"}]


def on_files(files: Files, config: MkDocsConfig) -> None:
    inside = {_path(file) for file in files if file.src_dir == config.docs_dir}
    for path in sorted(_published - inside):
        files.append(File.generated(config, pages.site_path(path), abs_src_path=str(pages.ROOT / path)))
    _published.update(inside)

    here = Path(__file__).parent
    files.append(File.generated(config, "assets/style.css", abs_src_path=str(here / "style.css")))
    (theme_worker,) = (file.src_uri for file in files if _THEME_WORKER.fullmatch(file.src_uri))
    script = (here / "search.js").read_text().replace("@THEME_WORKER@", f"../{theme_worker}")
    files.append(File.generated(config, _WORKER, content=script))


def on_page_markdown(markdown: str, page: Page, config: MkDocsConfig, files: Files) -> str:
    path, weights = _path(page.file), config.extra["search_weights"]
    keys = [path, *(section.title for section in page.ancestors)]
    page.meta["search"] = {"boost": next((weights[key] for key in keys if key in weights), 1)}
    markdown = pages.with_links(markdown, path, _published, config.extra["repository_url"])
    try:
        return pages.with_tabs(pages.with_plain_pipes(markdown))
    except ValueError as error:
        raise PluginError(f"{path}: {error}") from None


def on_page_content(html: str, **_: object) -> str:
    """Search results would show the tabs' labels as one long word."""
    return html.replace('<label for="__tabbed', '<label data-search-exclude="true" for="__tabbed')


def on_post_page(html: str, page: Page | None = None, **_: object) -> str:
    if page and any(section.title == "Reference" for section in page.ancestors):
        html = pages.with_column_names(html).replace('<article class="', '<article class="reference ', 1)
    return _THEME_WORKER.sub(_WORKER, html)


# For the page that says "not found".
on_post_template = on_post_page
