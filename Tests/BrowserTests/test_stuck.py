"""Why a workflow is stuck, what its history says, and the warnings before a restore or a purge."""

from typing import ClassVar

from cluster import eventually
from selenium.webdriver.common.keys import Keys
from test_texts import MARKUP
from workflow_case import WorkflowCase, child


class StuckTests(WorkflowCase):
    def test_the_descendant_that_fails_now_is_named_and_not_an_error_that_was_overcome(self):
        order = self.start("stuck", max_failures=20, max_failures_is_default=True)
        self.break_down(order, "card service down", 0)
        self.record(order, {"name": "charge"})
        self.show(f"jobs/{order}")
        self.expect(".why .failure.muted", ["Overcome: card service down"])
        [ship] = self.call(order, child("ship"))
        [label] = self.call(ship, child("label"), child_board="printers")
        self.break_down(label, "out of paper")
        self.find(".why .problem", "on printers has failed 1 time. The next try is at")
        self.expect(".why .failure:not(.muted)", ["out of paper"])
        self.find("dl", "0 of 20")
        self.look("stuck")
        self.press(".why .problem a", "label")
        self.find("h1", "label")
        self.expect(".why .failure:not(.muted)", ["out of paper"])
        self.show_list("stuck")
        self.expect("tbody .failure.muted", ["Overcome: card service down"])
        self.assertEqual(self.texts("tbody .late"), [])

    def test_a_running_job_names_its_failing_child_too(self):
        job = self.start("running")
        self.record(job, child("part"))
        self.break_down(f"running/{self.read(job)['steps'][0]['child']['uuid']}", "no disk")
        self.show(f"jobs/{job}")
        self.find(".why .problem", "no disk")

    def test_a_cycle_links_its_jobs(self):
        self.cluster.post("v1/boards/cycle/groups/set", {"pattern": "*", "order": "fifo"})
        one, other = (self.start("cycle", group=group) for group in "ab")
        self.call(one, child("ask b", group="b"))
        self.call(other, child("ask a", group="a"))
        self.show(f"jobs/{one}")
        self.find(".why .problem", "These jobs wait for each other")
        self.press(".why .problem a", other[6:14])
        self.find(".heading", other[6:])

    def test_a_hook_waits_for_the_cancelled_run_whose_late_step_is_in_the_history(self):
        job = self.start("late", on_trash={"name": "refund"})
        self.record(job, {"name": "reserve"})
        hook = self.send(job, "cancel")["on_trash_job"]
        self.send(job, "wind-up", who="w", steps=[{"name": "charge"}])
        self.show(f"jobs/late/{hook}")
        self.assertNotIn("in line", self.find(".why", "waits for a cancelled run").text)
        for page, place in [(f"jobs/{job}", ".timeline li"), ("events?board=late&show=Claimed", "tbody tr")]:
            self.show(page)
            self.assertIn("was cancelled, but had finished charge", self.find(place, "RECORDED LATE").text)

    def test_the_history_names_steps_and_explains_a_new_round_and_lost_signals(self):
        job = self.start("loop")
        self.record(job, {"name": "open"})
        self.call(job, {"name": "deposit", "kind": "signal"})
        for _ in range(2):
            self.send(job, "signal", name="deposit")
        self.run_once(job, "continue", details=[2])
        self.run_once(job, "consume")
        self.show(f"jobs/{job}")
        for text in ["recorded open", "waits for deposit", "woken by deposit", "started the job again", "unread signals"]:
            self.find(".timeline", text)
        self.assertIn("ran ", self.find(".timeline li", "CONSUMED").text)
        self.find(".why", "never received 1 signal")
        self.look("history")
        self.show("events?board=loop&show=Claimed,Missed")
        for text in ["CONTINUED", "SIGNALS LOST"]:
            self.find("tbody .what", text)


class MemoryTests(WorkflowCase):
    settings: ClassVar = {"nodes": 1, "memory_bytes": 64 << 20}

    def test_a_job_that_is_held_back_for_memory_says_so(self):
        held, *others = (self.start("full") for _ in range(80))
        while all(one["reason"] != "memory" for one in self.cluster.get(f"{self.path(held)}/explain")["reasons"]):
            self.record(others.pop(), {"name": "large", "value": "x" * 1_000_000})
        self.show(f"jobs/{held}")
        self.assertNotIn("in line", self.find(".why", "Memory is short").text)


class WarningTests(WorkflowCase):
    def test_each_way_to_restore_warns_of_a_step_that_keeps_its_error(self):
        job = self.start("kept")
        step = f"{MARKUP}\u202e"
        self.record(job, {"name": step, "kind": "error", "value": "declined"}, {"name": "$after"}, unhandled=[step])
        self.run_once(job, "trash", reason="declined")
        page, trash = f"jobs/{job}", "jobs?board=kept&filter=state%3Dtrashed"
        for address, place, label, warns in [
            (page, "main button", "Restore…", True),
            (page, "main button", "Restore afresh", False),
            (page, ".steps li:first-child button", "", False),
            (page, ".steps li:last-child button", "", True),
            (trash, ".tabs button", "Retry all", True),
            (trash, "tbody button", "Retry", True),
        ]:
            self.show(address)
            self.press(place, label)
            eventually("it can be confirmed", lambda: self.find("dialog button.main").is_enabled())
            self.assertEqual(f"{MARKUP}\\u202E' keeps its error" in self.find("dialog").text, warns, (place, label))
        self.check_page("restore-warning")
        self.assertEqual(self.read(job)["state"], "TRASHED")

    def test_a_restore_waits_for_its_warnings_and_is_then_confirmed_with_enter(self):
        order = self.start("undone", on_trash={"name": "refund"})
        [ship] = self.call(order, child("ship"))
        self.send(order, "cancel")
        self.show(f"jobs/{ship}")
        self.find(".heading .state", "Trashed")
        self.browser.execute_script("""const [usual, gate] = [fetch, Promise.withResolvers()];
            window.answer = gate.resolve;
            window.fetch = (path, rest) => (path.endsWith('/explain') ? gate.promise : Promise.resolve())
              .then(() => usual(path, rest));""")
        self.press("main button", "Restore…")
        self.assertFalse(self.find("dialog button.main").is_enabled())
        self.browser.execute_script("answer()")
        self.find("dialog .warnings", "was compensated")
        self.look("restore-warning")
        self.browser.switch_to.active_element.send_keys(Keys.ENTER)
        self.find(".heading .state", "Ready")

    def test_a_purge_names_the_job_that_needs_the_result_and_those_with_copies(self):
        order = self.start("purge")
        [ship] = self.call(order, child("ship"))
        [label] = self.call(ship, child("label"))
        self.run_once(label, "consume")
        self.run_once(ship, "consume", result="x" * 20_000)
        for page, buttons in [
            (f"jobs/{ship}", [("main button", "Purge")]),
            (
                "jobs?board=purge&filter=state%3Dcomplete+name%3Dship",
                [("tbody input", ""), (".choice-bar button", "Select everything"), (".choice-bar button", "Purge")],
            ),
        ]:
            self.show(page)
            for button in buttons:
                self.press(*button)
            text = self.find("dialog .warnings", "still needs its result").text
            self.assertEqual((text.count(f"its caller {order[6:]}"), text.count(label[6:])), (1, 1))
