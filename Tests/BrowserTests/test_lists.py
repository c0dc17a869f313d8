"""Finding jobs in the console: by state, on all boards, by uuid, and those that failed."""

import json
from typing import ClassVar

from cluster import eventually
from console_case import ConsoleCase
from selenium.webdriver.common.keys import Keys

TRACE = 'Traceback (most recent call last):\n  File "send.py", line 7, in <module>\n    send()\nTimeoutError: no answer'


class ListTests(ConsoleCase):
    settings: ClassVar = {"nodes": 1}

    def search(self, text, page="jobs?board=default"):
        self.show(page)
        self.find("#filter").send_keys(text, Keys.ENTER)

    def test_ready_and_waiting_jobs_have_tabs_of_their_own(self):
        self.cluster.post("v1/boards/tabs/jobs", [{"name": "ready"}] * 1500)
        self.post("tabs", "waiting")
        self.post("tabs", "backoff")
        self.show_list("tabs")
        self.press(".tabs a", "Waiting 2")
        self.expect(".job", ["waiting", "backoff"])
        self.assertEqual(self.texts(".more a"), [])
        self.press("thead input")
        self.press(".choice-bar button", "everything that matches")
        self.expect(".choice-bar button", ["Run now…", "Clear"])
        self.press(".tabs a", "Ready 1,500")
        self.expect(".job", ["ready"] * 100)
        self.post("tabs", name="halted")
        self.cluster.post("v1/boards/tabs/pause", {"out": True, "name": "halted"})
        self.press(".tabs a", "Waiting")
        self.expect(".job", ["waiting", "backoff", "halted"])
        self.show_list("unknown", filter="state=unclaimed", only="waiting")
        self.find(".empty", "No job matches")

    def test_complete_and_trashed_jobs_come_newest_first_on_one_board_and_on_all(self):
        for state in ["complete", "trashed"]:
            for number, priority in enumerate(["HIGH", "LOW", "NORMAL", "HIGH"]):
                self.post(f"order-{number % 2}", state, name=f"order{number}", priority=priority)
            for board, numbers in [("order-0", "20"), ("*", "3210")]:
                with self.subTest(state=state, board=board):
                    names = [f"order{number}" for number in numbers]
                    self.show_list(board, filter=f"state={state} name^=order")
                    self.expect(".job", names)
                    listed = [json.loads(line)["name"] for line in self.paste(self.offered("footer")).splitlines()]
                    self.assertEqual(sorted(listed, reverse=True) if board == "*" else listed, names)

    def test_the_list_of_all_boards_names_those_that_have_more(self):
        self.cluster.post("v1/boards/crowded/jobs", [{"name": "crowd"}] * 101)
        self.post("calm", name="crowd", priority="HIGH")
        self.show_list("*", filter="name=crowd")
        self.find("tbody tr:first-child", "calm")
        self.assertEqual(self.texts(".more a"), ["crowded"])

    def test_each_tile_leads_to_its_jobs(self):
        self.post("tiles")
        for label in ["Ready", "Waiting", "Claimed", "Trashed"]:
            self.show("overview")
            self.press("a.figure", label)
            self.find(".tabs [aria-current]", label)
            self.assertEqual(self.find(".filter select").get_attribute("value"), "*")

    def test_what_failed_last_is_retried_with_two_clicks(self):
        self.post("daily", "trashed", name="earlier")
        uuid = self.post("daily", "trashed", name="latest")
        self.show("overview")
        self.press("a.figure", "Trashed")
        self.find("tbody tr:first-child", "latest")
        self.press("tbody button", "Retry")
        self.find("tbody tr:first-child", "earlier")
        self.assertEqual(self.cluster.get(f"v1/jobs/{uuid}")["state"], "UNCLAIMED")

    def test_a_job_in_backoff_is_retried_from_its_row(self):
        self.post("again", "backoff")
        self.show_list("again")
        self.press("tbody button", "Retry")
        self.expect("tbody .state", ["○ Ready"])

    def test_the_matching_trash_of_all_boards_is_retried_at_once(self):
        uuids = [self.post(board, "trashed", failure="no route") for board in ["east", "west"]]
        other = self.post("east", "trashed")
        self.show_list("*", filter="state=trashed failure~route")
        self.press(".tabs button", "Retry all")
        self.find("dialog", "2 jobs of east, west match")
        self.confirm()
        self.find(".empty", "No job matches")
        states = [self.cluster.get(f"v1/jobs/{uuid}")["state"] for uuid in [*uuids, other]]
        self.assertEqual(states, ["UNCLAIMED", "UNCLAIMED", "TRASHED"])

    def test_a_retry_of_all_leaves_cancelled_jobs(self):
        cancelled = self.post("revived", "trashed", name="one", failure="cancelled")
        failed = self.post("revived", "trashed", name="two", failure="broken")
        self.show_list("revived", filter="state=trashed")
        self.press(".tabs button", "Retry all")
        self.find("dialog", "1 job of revived matches")
        self.find("dialog", "was cancelled")
        self.confirm()
        eventually("the retry", lambda: self.cluster.get(f"v1/jobs/{failed}")["state"] == "UNCLAIMED")
        self.assertEqual(self.cluster.get(f"v1/jobs/{cancelled}")["state"], "TRASHED")

    def test_a_uuid_is_found_on_any_board(self):
        uuid = self.post("far", "complete", name="sought")
        for text in [uuid, f"{{{uuid.upper()}}}", uuid.replace("-", "")]:
            self.search(text)
            self.find("h1", "sought")
            self.assertIn(f"#/jobs/far/{uuid}", self.browser.current_url)
        self.search(uuid, "events?board=default")
        self.find("tbody", "sought")
        self.search("00000000-0000-4000-8000-000000000000")
        self.find(".empty", "No board has it")

    def test_the_beginning_of_a_uuid_is_found_on_any_board(self):
        self.cluster.post("v1/boards/deep/jobs", [{"name": "hay"}] * 4000)
        self.post("deep", name="first", uuid="abcdef01-1111-4000-8000-000000000000")
        self.search("ABCDEF01")
        self.find("h1", "first")
        self.post("shallow", "trashed", name="second", uuid="abcdef01-2222-4000-8000-000000000000")
        self.search("abcdef01")
        self.expect(".job", ["first", "second"])
        self.search("abcdef01-2")
        self.find("h1", "second")
        self.post("default", name="20270105-report")
        self.search("20270105")
        self.press(".empty a", "Search names")
        self.expect(".job", ["20270105-report"])

    def test_a_stack_trace_keeps_its_lines(self):
        uuid = self.post("traces", "trashed", failure=TRACE)
        for page in ["overview", "jobs?board=traces&filter=state%3Dtrashed", "events?board=traces", f"jobs/traces/{uuid}"]:
            with self.subTest(page=page):
                self.show(page)
                self.press("summary", "TimeoutError: no answer")
                eventually("it opens", lambda: set(self.texts("details[open] pre, .why pre")) == {TRACE})
