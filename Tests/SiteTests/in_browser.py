"""The built site in Chromium. `Scripts/site check` runs this."""

import functools
import http.server
import os
import threading
from pathlib import Path

import pytest
from selenium import webdriver
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.wait import WebDriverWait

HERE = Path(__file__).parent
BUILT = HERE.parents[1] / ".build-site/html"
PAGES = {str(file.relative_to(BUILT)).removesuffix("index.html"): file.read_text() for file in sorted(BUILT.rglob("index.html"))}
REFERENCE = [page for page, html in PAGES.items() if '<article class="reference ' in html]
assert "GoReference/" in REFERENCE
ROWS = [line.split("|") for line in (HERE / "questions.txt").read_text().splitlines() if line and not line.startswith("#")]
ANSWERS = {question.strip(): answers.split() for question, answers in ROWS}


class QuietHandler(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


class Reader:
    def __init__(self, browser, url):
        self.browser, self.url = browser, url

    def open(self, page):
        self.browser.get(self.url + page)

    def resize(self, width):
        metrics = {"width": width, "height": 860, "deviceScaleFactor": 1, "mobile": False}
        self.browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", metrics)

    def find(self, selector):
        return self.browser.find_elements(By.CSS_SELECTOR, selector)

    def wait_for(self, condition):
        return WebDriverWait(self.browser, 120, 0.05).until(lambda _: condition())

    def screenshot(self, name):
        if folder := os.environ.get("SCREENSHOTS"):
            os.makedirs(folder, exist_ok=True)
            self.browser.save_screenshot(f"{folder}/{name.replace('/', '-')}.png")

    def search(self, question):
        """What the first three results show without being unfolded: a section each, or the top of a page."""
        (box,), (count,) = self.find(".md-search__input"), self.find(".md-search-result__meta")
        box.click()
        box.send_keys(Keys.CONTROL, "a", Keys.NULL, Keys.BACKSPACE)
        self.wait_for(lambda: count.get_attribute("textContent") == "Type to start searching")
        # All at once, so that no results for a part of the question appear. The theme searches when a key is released.
        self.browser.execute_cdp_cmd("Input.insertText", {"text": question})
        box.send_keys(Keys.END)
        self.wait_for(lambda: "matching" in count.get_attribute("textContent"))
        results = [item.find_elements(By.XPATH, "a")[:2][-1] for item in self.find(".md-search-result__item")[:3]]
        return [link.get_attribute("href").removeprefix(self.url).replace("/#", "#").rstrip("/") for link in results]


@pytest.fixture(scope="module")
def reader():
    options = webdriver.ChromeOptions()
    options.binary_location = os.environ.get("CHROMIUM", "/usr/bin/chromium")
    for argument in ["--headless=new", "--no-sandbox", "--disable-gpu", "--no-proxy-server", "--force-prefers-reduced-motion"]:
        options.add_argument(argument)
    # A request to another host fails, and so appears in the browser's log.
    options.add_argument("--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")
    options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
    service = webdriver.ChromeService(os.environ.get("CHROMEDRIVER", "/usr/bin/chromedriver"))
    # Below a path, as on GitHub Pages.
    handler = functools.partial(QuietHandler, directory=BUILT.parent)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server, webdriver.Chrome(options, service) as browser:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        reader = Reader(browser, f"http://127.0.0.1:{server.server_port}/{BUILT.name}/")
        reader.open("")
        yield reader
        server.shutdown()


@pytest.fixture(autouse=True)
def _wide_and_without_errors(reader):
    reader.resize(1280)
    yield
    assert reader.browser.get_log("browser") == []


@pytest.mark.parametrize("question", ANSWERS)
def test_one_search_answers_a_question(reader, question):
    found = reader.search(question)
    reader.screenshot(f"search {question}")
    if not set(found) & set(ANSWERS[question]):
        pytest.fail(f"found {' '.join(found) or 'nothing'}", pytrace=False)


def test_tabs_switch_together_and_the_language_is_remembered(reader):
    def shown():
        """For each group of tabs with Go, whether its code is visible."""
        return reader.browser.execute_script("""
            return [...document.querySelectorAll(".tabbed-set")].flatMap((tabs) => {
                const index = [...tabs.querySelectorAll("label")].findIndex((label) => label.textContent === "Go");
                return index < 0 ? [] : [tabs.querySelectorAll(".tabbed-block")[index].checkVisibility()];
            });""")

    first, second, *_ = sorted(PAGES, key=lambda page: -PAGES[page].count(">Go</label>"))
    reader.open(first)
    assert len(shown()) > 1 and not any(shown())
    label = next(each for each in reader.find(".tabbed-labels label") if each.text == "Go")
    reader.browser.execute_script("arguments[0].scrollIntoView({block: 'center'})", label)
    label.click()
    reader.wait_for(lambda: all(shown()) and reader.find(".tabbed-block [data-clipboard-target]"))
    reader.screenshot("tabs")
    reader.open(second)
    assert set(shown()) == {True}


def test_a_button_switches_between_light_and_dark(reader):
    reader.open("Comparison/")
    for mode, scheme in [("dark", "slate"), ("light", "default")]:
        reader.find(f"label[title='Switch to {mode} mode']")[0].click()
        reader.wait_for(functools.partial(reader.find, f"body[data-md-color-scheme={scheme}]"))
        reader.screenshot(mode)


@pytest.mark.parametrize("page", PAGES)
def test_no_page_scrolls_sideways(reader, page):
    reader.open(page)
    for width in (1280, 390):
        reader.resize(width)
        reader.screenshot(f"{page}{width}")
        # The theme cuts off what is too wide for the window, so the text is measured too.
        excess = reader.browser.execute_script(
            "return [...document.querySelectorAll('html, .md-content')].map((box) => box.scrollWidth - box.clientWidth)"
        )
        assert excess == [0, 0], f"at {width} px"


@pytest.mark.parametrize("page", REFERENCE)
def test_a_reference_page_is_not_cut_off(reader, page):
    """Elsewhere, a wide table or block of code may scroll."""
    reader.open(page)
    for width in (1280, 390):
        reader.resize(width)
        cut_off = reader.browser.execute_script("""
            return [...document.querySelectorAll("article :is(pre > code, .md-typeset__scrollwrap, table)")]
                .filter((box) => box.scrollWidth > box.clientWidth)
                .map((box) => `${box.scrollWidth - box.clientWidth} px of ${box.innerText.slice(0, 80)}`);""")
        assert cut_off == [], f"at {width} px"
