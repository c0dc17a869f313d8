"""Jobs that wait for a time, a signal or their children, and their steps."""

from typing import ClassVar

from cluster import eventually
from console_case import ConsoleCase
from test_texts import HEBREW, HIDDEN, LONG, MARKUP


class StepTests(ConsoleCase):
    settings: ClassVar = {"nodes": 1}

    def record(self, board, steps, *, job=None, suspend=None, child_board=None, **fields):
        """Returns the uuid of a job with these steps."""
        job = job or self.post(board, "claimed", **{"name": "order", **fields})
        body = {"who": "worker", "steps": steps, "suspend": suspend, "child_board": child_board}
        self.cluster.post(f"v1/boards/{board}/jobs/{job}/record", body)
        return job

    def read(self, board, job):
        return self.cluster.get(f"v1/boards/{board}/jobs/{job}")

    def test_a_suspended_job_shows_what_it_waits_for_and_takes_a_signal(self):
        steps = [
            {"name": "charge", "value": {"id": 7}},
            {"name": "notify", "kind": "error", "value": {"type": "OSError", "message": "no route " * 20}},
            {"name": "check", "kind": "signal", "timeout_ms": 0},
            {"name": "ask", "kind": "signal", "signal": "approval", "timeout_ms": 259_200_000},
            {"name": "cool-off", "kind": "sleep", "delay_ms": 3_600_000},
            {"name": "pack", "kind": "child", "job": {"name": "packing"}},
        ]
        wait = {"any": ["ask", "cool-off", "pack"]}
        job = self.record("shop", steps, suspend=wait, child_board="store", on_trash={"name": "refund"})
        self.cluster.post(f"v1/boards/shop/jobs/{job}/signal", {"name": "note", "value": "fragile"})
        self.show(f"jobs/shop/{job}")
        for text in ["suspended since", "one of 3 steps", "signal approval, at most until", "sleeps in step cool-off", "1 child"]:
            self.find(".why", text)
        self.expect(".steps li > span", ["✓ charge", "✕ notify", "◔ check", "◇ ask", "◇ cool-off", "◇ pack"])
        self.find(".inbox li", '"fragile"')
        self.find(".timeline", "signal note")
        self.look("suspended")
        self.press(".steps summary")
        self.find(".steps pre", "OSError: no route")
        self.press(".steps li a")
        self.find("h1", "packing")
        self.press("dd a", job[:8])
        self.press("main button", "Send signal")
        self.assertEqual(self.field("Signal").get_attribute("value"), "approval")
        self.fill("Value", '{"order": 12345678901234567890}')
        self.look("signal")
        self.confirm()
        self.find(".heading .state", "Ready")
        self.assertEqual(self.read("shop", job)["steps"][3]["value"], {"order": 12345678901234567890})
        self.press("main button", "Send signal")
        self.fill("Signal", "-x y")
        self.fill("Value", "[1]")
        self.paste(self.offered())
        self.assertEqual([(one["name"], one["value"]) for one in self.read("shop", job)["signals"]][1:], [("-x y", [1])])

    def test_a_cancelled_job_no_longer_waits(self):
        job = self.record("over", [{"name": "go", "kind": "signal"}], suspend={"all": ["go"]})
        self.cluster.post(f"v1/boards/over/jobs/{job}/cancel", {})
        self.show(f"jobs/over/{job}")
        self.find(".steps li", "was pending when the job ended")

    def test_lists_and_counts_keep_suspended_jobs_apart_from_those_that_wait(self):
        self.post("apart", "waiting")
        self.record("apart", [{"name": "nap", "kind": "sleep", "delay_ms": 7_000_000}], suspend={"all": ["nap"]}, name="sleeper")
        self.record("apart", [{"name": "go", "kind": "signal"}], suspend={"all": ["go"]}, name="listener")
        self.show("overview")
        self.find("a.figure", "Suspended")
        self.find(".charts span.suspended", "suspended")
        self.look("overview-suspended")
        self.show_list("apart")
        self.press(".tabs a", "Waiting 1")
        self.expect("tbody .job", ["waiting"])
        self.press(".tabs a", "Suspended 2")
        self.expect("tbody .job", ["sleeper", "listener"])
        self.find(".tabs [aria-current]", "Suspended")
        self.find(".awaited", "wakes in")
        self.find(".awaited", "for signal go")
        self.look("list-suspended")
        self.press(".tabs a", "On the board 3")
        self.show("events?board=apart&show=Posted,Claimed,Consumed,Failed,Missed,Suspended,Manual")
        self.find("tbody .what", "SUSPENDED")

    def test_steps_come_in_pages_also_when_the_job_is_complete(self):
        job = self.record("long", [{"name": f"step {number}", "value": number} for number in range(120)])
        self.record("long", [{"name": "last", "kind": "signal"}], job=job)
        self.show(f"jobs/long/{job}")
        self.find(".steps .more", "101 to 121 of 121")
        self.cluster.post(f"v1/boards/long/jobs/{job}/consume", {"who": "worker"})
        self.show(f"jobs/long/{job}")
        self.find(".heading .state", "Complete")
        self.find(".steps li", "was pending when the job ended")
        self.press(".steps button", "First")
        self.press(".steps button", "Next")
        self.expect(".steps li > span", [f"✓ step {number}" for number in range(50, 100)])

    def test_after_on_trash_a_job_is_restored_with_all_some_or_none_of_its_steps(self):
        for label, kept in [("Restore with its steps", 3), ("Restore from here", 1), ("Restore afresh", 0)]:
            for by_command in (False, True):
                job = self.record("undo", [{"name": name} for name in "abc"], on_trash={"name": "refund", "details": [1]})
                hook = self.cluster.post(f"v1/boards/undo/jobs/{job}/cancel", {})["on_trash_job"]
                self.show(f"jobs/undo/{job}")
                self.find(".why a", hook[:8])
                self.assertNotIn("Restore…", self.texts("main button"))
                if kept == 1 and not by_command:
                    self.look("trashed-steps")
                self.press(".steps li:nth-child(2) button" if kept == 1 else "main button", label)
                self.paste(self.offered()) if by_command else self.confirm()
                restored = self.read("undo", job)
                self.assertEqual((restored["state"], len(restored.get("steps", []))), ("UNCLAIMED", kept))

    def test_a_copy_has_the_same_on_trash(self):
        job = self.post("copies", on_trash={"name": "refund", "details": [1]})
        self.show(f"jobs/copies/{job}")
        self.press("main button", "Post a copy")
        self.paste(self.offered())
        self.confirm()
        eventually("three jobs", lambda: len(self.jobs("copies")) == 3)
        self.assertEqual([self.read("copies", one["uuid"])["on_trash"]["details"] for one in self.jobs("copies")], [[1]] * 3)

    def test_names_and_values_stay_text(self):
        names = [MARKUP, HEBREW, "x" * 255, "a\u202eb\u200b"]
        steps = [{"name": name, "kind": "signal"} for name in names] + [{"name": "v", "value": [MARKUP, HIDDEN, LONG]}]
        job = self.record("hostile", steps, suspend={"all": names}, on_trash={"name": MARKUP})
        self.record("hostile", [{"name": "x" * 255, "kind": "signal"}], suspend={"all": ["x" * 255]})
        self.record("hostile", [{"name": names[3], "kind": "signal"}], suspend={"all": [names[3]]})
        for name in names:
            self.cluster.post(f"v1/boards/hostile/jobs/{job}/signal", {"name": name[1:], "value": HIDDEN})
        self.show(f"jobs/hostile/{job}")
        for place in (".why", ".steps"):
            self.find(place, MARKUP)
        self.press(".steps summary")
        self.find(".timeline", "SIGNALLED")
        self.check_page("steps")
        self.cluster.post(f"v1/boards/hostile/jobs/{job}/cancel", {})
        # The driver would leave it under the strip at the top.
        self.browser.execute_script("scrollTo(0, 0)")
        self.press(".steps li:nth-child(4) button")
        self.find("dialog", "a\\u202Eb")
        self.check_page("restore-from")
        self.show_list("hostile")
        self.find(".awaited", "a\\u202Eb")
        self.check_page("suspended-list")
