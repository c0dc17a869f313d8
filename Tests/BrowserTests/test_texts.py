"""Users' text stays text in the console's pages and in the commands that it offers, however hostile or long it is."""

import json
from typing import ClassVar

from console_case import ConsoleCase

PERSIAN = "\u0645\u06cc\u200c\u062e\u0648\u0627\u0647\u0645"
EMOJI = "\U0001f469\u200d\U0001f4bb \u2764\ufe0f 1\ufe0f\u20e3"
HEBREW = "\u05e9\u05dc\u05d5\u05dd"
HIDDEN = "a\u202eb\u2066c\u200bd\u200de\U000e0041f\u2028g"
MARKUP = "<img src=x onerror=alert(1)>"
NAMES = [
    "--from=FILE", "-h", "--help", "--", "-", "@file", "~", "help", "it's $(touch x) `id` !! \\n \"q\"", "two  spaces ",
    "no\u00a0break", f"it's \\ ! {HIDDEN}", PERSIAN, EMOJI, HEBREW, MARKUP,
]
LONG_BOARD = "B" * 128
LONG = "W" * 200 + HIDDEN
FAILURE = f"{'org.example.' + 'Very' * 40}Exception: {HIDDEN} {MARKUP}\x1b[31m\n" + f"\tat {'x' * 300}\n" * 19


class TextTests(ConsoleCase):
    settings: ClassVar = {"nodes": 1}

    def test_the_offered_command_posts_the_same_job(self):
        for index, name in enumerate(NAMES):
            with self.subTest(name=name):
                self.show(f"jobs/names/{self.post('names', name=name, key=name, tags=['-t'], details=[name])}")
                self.press("main button", "Post a copy")
                self.fill("Board", f"copy-{index}")
                self.paste(self.offered())
                [job] = self.jobs(f"copy-{index}")
                self.assertEqual([job["name"], job["key"], job["tags"], job["details"]], [name, name, ["-t"], [name]])

    def test_owners_reasons_and_filters_survive_the_shell(self):
        name = f"--board=x {HIDDEN}"
        self.show(f"jobs/shell/{self.post('shell', 'claimed', name=name, who=name)}")
        self.press("main button", "Mark as done")
        self.paste(self.offered())
        self.show_list("shell", filter=f'state=complete name="{name}"')
        self.assertEqual(json.loads(self.paste(self.offered("footer")))["name"], name)
        self.press("main button", "Pause")
        self.fill("Only jobs named", name)
        self.fill("Reason", "-1\tday")
        self.paste(self.offered(), "sh")
        [pause] = self.cluster.get("v1/boards/shell")["pauses"]
        self.assertEqual((pause["name"], pause["reason"]), (name, "-1\tday"))
        self.press("dialog button", "Cancel")
        self.press("main button", "Resume")
        self.paste(self.offered())
        self.assertEqual(self.cluster.get("v1/boards/shell")["pauses"], [])
        self.show_list("shell", filter="--config=FILE")
        self.assertTrue(self.offered("footer").endswith(" -- '--config=FILE'"))

    def test_invisible_characters_are_escapes_unless_they_belong_to_the_spelling(self):
        for name in [HIDDEN, PERSIAN, EMOJI, MARKUP]:
            self.post("spelling", name=name)
        self.show_list("spelling")
        self.find(".job")
        shown = self.browser.execute_script("return [...document.querySelectorAll('.job')].map((one) => one.textContent)")
        self.assertEqual(shown, [r"a\u202Eb\u2066c\u200Bd\u200De\uDB40\uDC41f\u2028g", PERSIAN, EMOJI, MARKUP])

    def test_a_name_from_right_to_left_is_isolated_from_its_sentence(self):
        self.show(f"jobs/hebrew/{self.post('hebrew', 'claimed', who=HEBREW)}")
        self.press("main button", "Release")
        self.find("dialog p > bdi", HEBREW)

    def test_long_and_hostile_texts_neither_widen_nor_reorder_any_page(self):
        fields = {"name": LONG, "who": LONG, "failure": FAILURE, "details": {LONG: LONG * 5}, "tags": ["t" * 64, "u" * 64]}
        trashed = self.post(LONG_BOARD, "trashed", key=LONG, **fields)
        claimed = self.post(LONG_BOARD, "claimed", **fields)
        self.post(LONG_BOARD, "backoff", **fields)
        self.post("usual", "trashed", name=f"{PERSIAN} 12", failure="C" * 61)
        self.cluster.post(f"v1/boards/{LONG_BOARD}/pause", {"out": True, "name": LONG, "reason": LONG})
        self.cluster.post(f"v1/boards/{LONG_BOARD}/pause", {"out": True, "reason": LONG})
        self.cluster.post(f"v1/boards/{LONG_BOARD}/bulk", {"action": "restore", "filter": f'owner="{LONG}"', "reason": LONG})
        for name, page, selector in [
            ("overview", "overview", ".failures li"), ("jobs", f"jobs?board={LONG_BOARD}", ".job"),
            ("trash", "jobs?board=*&filter=state%3Dtrashed", ".job"), ("boards", "boards", "tbody tr"),
            ("workers", "workers", ".job"), ("events", f"events?board={LONG_BOARD}", ".job"),
            ("job", f"jobs/{LONG_BOARD}/{trashed}", ".timeline"),
        ]:
            self.show(page)
            self.find(selector)
            self.check_page(name)
        self.show(f"jobs/{LONG_BOARD}/{claimed}")
        for button in ["Release", "Mark as done", "Post a copy"]:
            self.press("main button", button)
            self.find("dialog .command")
            self.check_page(button.split()[0].lower())
            self.press("dialog button", "Cancel")
        self.do("Post a copy")
        self.find(".notes", "posted")
        self.check_page("note")
        self.show_list(LONG_BOARD)
        self.browser.execute_script("arguments[0].querySelector('button').click()", self.find(".pause", "jobs named"))
        self.find("dialog h2", "Resume")
        self.check_page("resume")
