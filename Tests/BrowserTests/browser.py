"""Chromium, and what tests of the console do with it."""

import os
import re
import unittest
import urllib.request

from selenium import webdriver
from selenium.common.exceptions import ElementNotInteractableException, ElementClickInterceptedException, StaleElementReferenceException
from selenium.webdriver.common.by import By

from cluster import Cluster, eventually

PROGRAM = os.environ.get("JOBBOARD", os.path.abspath(".build/debug/jobboard"))
SCREENSHOTS = os.environ.get("SCREENSHOTS")
# Leads to loopback, but the browser treats its pages like those of another machine.
OTHER_HOST = "board.test"


def open_browser(home=None):
    options = webdriver.ChromeOptions()
    options.binary_location = os.environ.get("CHROMIUM", "/usr/bin/chromium")
    for argument in ["--headless=new", "--no-sandbox", "--disable-gpu", "--hide-scrollbars",
                     "--no-proxy-server", f"--host-resolver-rules=MAP {OTHER_HOST} 127.0.0.1"]:
        options.add_argument(argument)
    options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
    environment = home and {**os.environ, "HOME": home, "XDG_DATA_HOME": f"{home}/.local/share"}
    service = webdriver.ChromeService(os.environ.get("CHROMEDRIVER", "/usr/bin/chromedriver"), env=environment)
    browser = webdriver.Chrome(options=options, service=service)
    # A machine with other work takes long for axe.
    browser.set_script_timeout(180)
    return browser


def read_axe(browser):
    """The source of axe-core, which looks for barriers. Chromium has it in its developer tools, for Lighthouse."""
    tools = f"http://{browser.capabilities['goog:chromeOptions']['debuggerAddress']}/devtools"
    with urllib.request.urlopen(f"{tools}/third_party/lighthouse/lighthouse-dt-bundle.js") as answer:
        bundle = answer.read().decode()
    text = re.compile(r"`(?:\\.|[^`\\])*`", re.DOTALL).match(bundle, bundle.index("`/*! axe v"))
    return browser.execute_script(f"return {text[0]}")


class BrowserCase(unittest.TestCase):
    """Tests that share a cluster and a browser."""

    settings = {}
    cluster_class = Cluster

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.cluster_class(PROGRAM, **cls.settings)
        cls.addClassCleanup(cls.cluster.close)
        cls.browser = open_browser(cls.cluster.browser_home)
        cls.addClassCleanup(cls.browser.quit)
        cls.axe = read_axe(cls.browser)

    def setUp(self):
        self.resize()
        self.show("overview")

    def tearDown(self):
        # The browser notes what the page's policy forbids, and what a script throws.
        bad = [entry["message"] for entry in self.browser.get_log("browser")
               if "Security Policy" in entry["message"] or "Uncaught" in entry["message"]]
        self.assertEqual(bad, [])

    def resize(self, width=1280, theme="light"):
        self.browser.execute_cdp_cmd(
            "Emulation.setDeviceMetricsOverride", {"width": width, "height": 860, "deviceScaleFactor": 1, "mobile": width < 600})
        self.browser.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": theme}]})

    def show(self, page):
        self.browser.get("about:blank")
        self.browser.get(f"{self.cluster.url()}#/{page}")

    def find(self, selector, text=""):
        """The first element with this text in it, as soon as it is there."""
        def look():
            try:
                return next((one for one in self.browser.find_elements(By.CSS_SELECTOR, selector) if text in one.text), None)
            except StaleElementReferenceException:
                return None
        return eventually(f"{selector} with {text!r}", look)

    def press(self, selector, text=""):
        """Clicks on an element as soon as nothing moves or covers it."""
        def click():
            try:
                self.find(selector, text).click()
                return True
            except (StaleElementReferenceException, ElementClickInterceptedException, ElementNotInteractableException):
                return False
        eventually(f"{selector} with {text!r} can be pressed", click)

    def take_picture(self, name):
        if SCREENSHOTS:
            self.browser.save_screenshot(f"{SCREENSHOTS}/{name}.png")

    def check_for_barriers(self):
        if not self.browser.execute_script("return 'axe' in window"):
            self.browser.execute_script(self.axe)
        found = self.browser.execute_async_script("axe.run({resultTypes: ['violations']}).then(arguments[0])")["violations"]
        self.assertEqual([(one["id"], one["nodes"][0]["html"], one["nodes"][0]["failureSummary"]) for one in found], [])

    def texts(self, selector):
        """Those of all elements; none while the page draws them again."""
        try:
            return [element.text for element in self.browser.find_elements(By.CSS_SELECTOR, selector)]
        except StaleElementReferenceException:
            return []

    def confirm(self):
        """Presses the button of the dialog as soon as it can be pressed."""
        eventually("it can be confirmed", lambda: self.find("dialog button.main").is_enabled())
        self.press("dialog button.main")
        eventually("the dialog closes", lambda: not self.browser.find_elements(By.CSS_SELECTOR, "dialog"))

    def do(self, action, *typed):
        """Presses a button of the page, fills in what its dialog asks for first, and confirms."""
        self.press("main button", action)
        if typed:
            self.find("dialog input").send_keys(*typed)
        self.find("dialog .command", f"--nodes={self.cluster.nodes[1]['host']}:{self.cluster.nodes[1]['client_port']}")
        self.confirm()
