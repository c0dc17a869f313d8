"""Every action of the console on one job, on several and on all that match, the commands offered for them, and the forms."""

import json
from pathlib import Path

from cluster import eventually
from console_case import ConsoleCase

# The button, the state that it takes, the text that shows a job as changed, and whether it takes all that match.
ACTIONS = [
    ("Claim", "ready", "CLAIMED NORMAL", False),
    ("Release", "claimed", "UNCLAIMED NORMAL", False),
    ("Mark as done", "claimed", "COMPLETE NORMAL", False),
    ("Run now", "waiting", "UNCLAIMED NORMAL", True),
    ("Run now", "backoff", "UNCLAIMED NORMAL", True),
    ("Priority", "ready", "UNCLAIMED HIGH", True),
    ("Trash", "ready", "TRASHED NORMAL", True),
    ("Restore", "trashed", "UNCLAIMED NORMAL", True),
    ("Purge", "trashed", None, True),
    ("Purge", "complete", None, True),
]


class ActionTests(ConsoleCase):
    def cases(self, way, only_bulk=False):
        for index, (button, state, outcome, is_bulk) in enumerate(ACTIONS):
            if is_bulk or not only_bulk:
                yield f"{way}-{index}", button, state, outcome

    def expect_outcome(self, board, outcome, number):
        def is_there():
            jobs = self.jobs(board)
            if not outcome:
                return not jobs
            counters = self.cluster.get(f"v1/boards/{board}")
            found = [f"{job['state']} {job['priority']}" for job in jobs]
            return found == [outcome] * number and counters["ready"] == counters["unclaimed"]

        eventually(f"the jobs of {board} are {outcome}", is_there)

    def select_two(self, board, state):
        for _ in range(2):
            self.post(board, state)
        self.show_list(board, filter=f"state={state if state in ('claimed', 'trashed', 'complete') else 'unclaimed'}")
        self.expect(".job", [state] * 2)
        self.press("thead input")

    def open_bulk(self, board, button, state):
        self.select_two(board, state)
        self.press(".choice-bar button", "everything that matches")
        self.press(".choice-bar button", button)
        self.find("dialog", f"2 jobs of {board} match")

    def test_each_action_changes_one_job_and_so_does_its_command(self):
        for board, button, state, outcome in self.cases("one"):
            with self.subTest(button=button, state=state):
                self.show(f"jobs/{board}/{self.post(board, state)}")
                self.do(button, *(["purge"] if button == "Purge" else []))
                self.expect_outcome(board, outcome, 1)
                self.show(f"jobs/{board}-shell/{self.post(f'{board}-shell', state)}")
                self.press("main button", button)
                self.paste(self.offered())
                self.expect_outcome(f"{board}-shell", outcome, 1)

    def test_each_action_changes_the_selected_jobs(self):
        for board, button, state, outcome in self.cases("several"):
            with self.subTest(button=button, state=state):
                self.select_two(board, state)
                self.do(button, *(["purge"] if button == "Purge" else []))
                self.expect_outcome(board, outcome, 2)

    def test_each_action_changes_everything_that_matches_and_so_does_its_command(self):
        for board, button, state, outcome in self.cases("all", only_bulk=True):
            with self.subTest(button=button, state=state):
                self.open_bulk(board, button, state)
                if button == "Purge":
                    self.fill("To confirm", "2")
                self.confirm()
                self.find(".operation", "2 jobs changed")
                self.expect_outcome(board, outcome, 2)
                self.open_bulk(f"{board}-shell", button, state)
                self.paste(f"{self.offered()} --yes")
                self.expect_outcome(f"{board}-shell", outcome, 2)

    def test_a_slow_operation_is_cancelled(self):
        self.cluster.post("v1/boards/slow/jobs", [{"name": "slow"}] * 100)
        self.show_list("slow")
        self.press("thead input")
        self.press(".choice-bar button", "everything that matches")
        self.press(".choice-bar button", "Trash")
        self.fill("At most", "1")
        self.confirm()
        self.press(".operation button", "Cancel")
        self.find(".operation", "cancelled")

    def test_a_stopped_list_on_a_follower_shows_what_an_action_did(self):
        follower = next(one["node"] for one in self.cluster.get("v1/cluster/nodes")["nodes"] if one["status"]["role"] != "leader")
        self.post("behind")
        self.browser.get(f"{self.cluster.url(follower)}#/jobs?board=behind")
        self.expect("tbody .state", ["○ Ready"])
        self.press("header .live")
        for button, shown in [("Claim", "● Claimed"), ("Release", "○ Ready")] * 3:
            self.press("thead input")
            self.do(button)
            self.expect("tbody .state", [shown])

    def test_a_refused_field_says_why(self):
        self.show_list("form")
        self.press("main button", "Post a job")
        for label, text, why, good in [
            ("Name", "é" * 128, "255 bytes", "a"), ("Name", "a\tb", "control characters", "a"),
            ("Board", "my board", "up to 128 of", "form"), ("Details", "{width: 1}", "position 1", ""),
            ("Delay", "soon", "such as 90s", ""), ("Failures", "1,500", "whole number", ""), ("Key", "k" * 256, "255 bytes", ""),
            ("Tags", "süß", "A tag has", ""), ("Tags", "a b c d e f g h i", "at most 8", ""),
        ]:
            with self.subTest(label=label, text=text):
                self.fill(label, text)
                self.find("dialog [aria-invalid=true] + .late", why)
                self.assertFalse(self.find("dialog button.main").is_enabled())
                self.fill(label, good)
        self.fill("Delay", "5M")
        self.find("dialog .late", "no months")
        self.check_for_barriers()

    def test_durations_numbers_and_uuids_are_read_as_the_command_reads_them(self):
        uuid = "0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21"
        forms = {
            "milliseconds": json.loads((Path(__file__).parents[1] / "durations.json").read_text()),
            "wholeNumber": {
                "1500": 1500, "1500.0": 1500, "1 500": 1500, "1,500,000": 1_500_000,
                **dict.fromkeys(["1,500", "1.500", "1.000", "1.5", "15 00", "-1", ""]),
            },
            "uuidStart": {
                **dict.fromkeys([uuid.upper(), uuid.replace("-", ""), f"{{{uuid}}}", f"urn:uuid:{uuid}", f" {uuid}\r"], uuid),
                "0192F0C1": uuid[:8], uuid[:13]: uuid[:13], "0192f0c": None, f"{uuid}0": None,
            },
        }
        for name, expected in forms.items():
            found = self.browser.execute_async_script(
                "const [name, texts, done] = arguments;"
                "import('./console/format.js').then((format) => done(texts.map((text) => format[name](text))))",
                name, list(expected))
            self.assertEqual(dict(zip(expected, found, strict=True)), expected)

    def test_a_copy_keeps_what_the_job_was_posted_with_and_a_taken_key_is_named(self):
        kept = {
            "name": "bill", "key": "invoice 7", "tags": ["customer:7", "urgent"], "priority": "LOW", "details": {"n": 1},
            "max_failures": 3, "max_lost_claims": 0, "book": {"uuid": "0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21", "name": "a book"},
        }
        self.show(f"jobs/original/{self.post('original', **kept)}")
        self.do("Post a copy")
        self.find(".notes", "Nothing was posted: bill holds this key")
        self.press("main button", "Post a copy")
        self.fill("Delay", "1h 30 min")
        self.fill("Board", "pasted")
        self.paste(self.offered())
        self.fill("Board", "copied")
        self.confirm()
        for board in ["pasted", "copied"]:
            [job] = self.jobs(board)
            self.assertEqual({name: job[name] for name in kept}, kept)
            self.assertIsNotNone(job["not_before"])
