"""What the tests of actions, lists and texts share: jobs in each state, forms, and a shell for the offered commands."""

import os
import re
import subprocess
from pathlib import Path
from urllib.parse import urlencode

from browser import PROGRAM, BrowserCase
from cluster import eventually
from selenium.webdriver.common.by import By

ALL_STATES = "UNCLAIMED,CLAIMED,COMPLETE,TRASHED"


class ConsoleCase(BrowserCase):
    def post(self, board, state="ready", failure="it broke", who="worker", **fields):
        """Posts a job, brings it to a state (ready, waiting, backoff, claimed, complete or trashed), and returns its uuid."""
        extra = {"waiting": {"delay_ms": 3_600_000}, "trashed": {"max_failures": 1}}.get(state, {})
        uuid = self.cluster.post(f"v1/boards/{board}/jobs", {"name": state, **extra, **fields})["uuid"]
        path = f"v1/boards/{board}/jobs/{uuid}"
        if state not in ("ready", "waiting"):
            self.cluster.post(f"{path}/claim", {"who": who, "lease_ms": 3_600_000})
        if state == "complete":
            self.cluster.post(f"{path}/consume", {"who": who})
        if state in ("backoff", "trashed"):
            self.cluster.post(f"{path}/abandon", {"who": who, "failure": failure, "delay_ms": 3_600_000})
        return uuid

    def jobs(self, board):
        return self.cluster.get(f"v1/boards/{board}/jobs?state={ALL_STATES}")["jobs"]

    def show_list(self, board, **query):
        self.show(f"jobs?{urlencode({'board': board, **query})}")

    def expect(self, selector, texts):
        eventually(f"{selector} are {texts}", lambda: self.texts(selector) == texts)

    def field(self, label):
        return self.find("dialog label", label).find_element(By.CSS_SELECTOR, "input, textarea, select")

    def fill(self, label, text):
        """As a paste does it: the driver can't type all characters."""
        self.browser.execute_script(
            "arguments[0].value = arguments[1]; arguments[0].dispatchEvent(new Event('input'))", self.field(label), text)

    def offered(self, place="dialog"):
        """The command as a selection copies it."""
        return self.browser.execute_script(
            "getSelection().selectAllChildren(arguments[0]); return getSelection().toString()",
            self.find(f"{place} .command", "--nodes=").find_element(By.TAG_NAME, "code"))

    def paste(self, command, shell="bash"):
        """Runs a command in a shell, in the locale that understands least, and returns its output."""
        with_program = Path(self.cluster.folder, "jobboard")
        if not with_program.exists():
            with_program.symlink_to(Path(PROGRAM).resolve())
        environment = {"PATH": f"{with_program.parent}:{os.environ['PATH']}", "LC_ALL": "C"}
        done = subprocess.run(
            [shell], input=command, env=environment, cwd=with_program.parent, capture_output=True, encoding="utf-8", timeout=60)
        self.assertEqual(done.returncode, 0, f"{command}\n{done.stderr}")
        return done.stdout

    def look(self, name: str) -> None:
        for width, theme in [(390, "dark"), (1280, "light")]:
            self.resize(width, theme)
            self.check_for_barriers()
            self.take_picture(f"{name}-{theme}-{width}")
            self.assertLessEqual(self.browser.execute_script("return document.documentElement.scrollWidth"), width)

    def check_page(self, name):
        for width in [1280, 390]:
            with self.subTest(page=name, width=width):
                self.resize(width)
                self.browser.execute_async_script("requestAnimationFrame(() => requestIdleCallback(arguments[0]))")
                self.take_picture(f"hostile-{name}-{width}")
                page, too_wide = self.browser.execute_script(
                    "return [document.body.outerHTML, [...document.querySelectorAll('html, dialog, .panel, .notes p')]"
                    ".filter((one) => one.scrollWidth > Math.min(one.clientWidth + 1, arguments[0])).map((one) => one.tagName)]",
                    width)
                self.assertEqual(too_wide, [])
                self.assertIsNone(re.search("[\u202e\u2066\u200b\U000e0041\u2028\x1b]|<img src=\"", page))
        self.resize()
