"""The durations and attempts of steps, holds, restores after a handled failure, and what a job emits, logs and answers."""

from cluster import eventually
from test_texts import FAILURE, HEBREW, HIDDEN, MARKUP
from workflow_case import WorkflowCase, child

HOUR = 3_600_000
MISFIT = "step 'ship' was recorded as a step, but the code now calls a child"


def error(message: str) -> dict:
    return {"type": "CarrierDown", "message": message, "stack": f"at book (carrier.py:7)\nat {MARKUP}"}


class AttemptTests(WorkflowCase):
    steps_version = "3"

    def record(self, job: str, *steps: dict, **body) -> None:
        super().record(job, *steps, strict=True, **body)

    def attempt(self, job: str, step: str, number: int, message: str, delay_ms: int = 0) -> None:
        name = f"$attempt:{step[:200]}:{number}"
        fields = {"attempt_of": step, "value": error(message), "duration_ms": 20 * number, "delay_ms": delay_ms}
        self.call(job, {"name": name, "kind": "attempt", **fields})

    def start_held(self, board: str, reason: str = MISFIT, name: str = "order") -> str:
        job = self.start(board, name)
        self.cluster.post(f"v1/boards/{board}/set", {"first_backoff_ms": HOUR, "longest_backoff_ms": HOUR})
        self.record(job, {"name": "ship", "duration_ms": 5}, hold=reason)
        return job

    def start_refunded(self, board: str) -> str:
        job = self.start(board)
        self.record(job, {"name": "charge", "duration_ms": 310})
        self.attempt(job, "ship", 1, "no route")
        self.record(job, {"name": "ship", "kind": "error", "value": error("no route"), "duration_ms": 40})
        self.record(job, {"name": "refund", "duration_ms": 120}, handled=["ship"])
        self.run_once(job, "trash", reason="the mail server is down")
        return job

    def check_for_internal_names(self) -> None:
        self.assertNotRegex(self.browser.page_source, r"\$(attempt|answer|retry)")

    def test_a_step_shows_its_duration_and_its_attempts(self):
        job = self.start("shop")
        self.record(job, {"name": "charge", "value": {"id": 7}, "duration_ms": 340})
        self.attempt(job, "label", 1, "out of paper", 1)
        eventually("it wakes", lambda: "suspended" not in self.read(job))
        self.record(job, {"name": "label", "value": "DHL", "duration_ms": 2500})
        self.attempt(job, "ship", 1, "no route")
        self.attempt(job, "ship", 2, "503 from the carrier", HOUR)
        self.show(f"jobs/{job}")
        self.expect(".steps li > span", ["✓ charge", "✓ label", "◇ ship"])
        self.assertEqual([text.partition(", ")[2] for text in self.texts(".steps .when")], ["340 ms", "2.5 s", ""])
        self.find(".steps li:last-child", "next attempt at")
        self.find(".why", "Step ship has failed 2 times. Its next attempt is at")
        self.find(".why .failure", "CarrierDown: 503 from the carrier")
        self.press(".attempts summary", "2 failed attempts")
        self.find(".attempt", "after 20 ms\nCarrierDown: no route")
        self.find(".attempt:last-child", "attempt 2 failed at")
        self.press(".attempt summary", "503 from the carrier")
        self.find(".attempt pre", "at book (carrier.py:7)")
        self.find("dd", "3, with 3 in steps")
        self.expect(".family .step", ["charge", "label", "ship"])
        self.find(".timeline", "waits for a retry of ship")
        self.assertNotIn("Claims", self.texts("dt"))
        self.check_for_internal_names()
        self.look("attempts")
        self.show_list("shop")
        self.find(".awaited", "retries ship in")
        self.check_for_internal_names()
        self.expect("[data-label=Failures] .late", ["3"])
        self.find("tbody .failure:not(.muted)", "step 'ship': CarrierDown: 503")
        self.press("tbody button", "Retry")
        eventually("its backoff is over", lambda: "suspended" not in self.read(job))
        self.record(job, {"name": "ship", "duration_ms": 1})
        self.call(job, {"name": "delivered", "kind": "signal"})
        self.show_list("shop")
        self.find("tbody .failure.muted", "Overcome: step 'ship'")
        self.assertNotIn("Retry", self.texts("tbody button"))
        self.show("overview")
        self.find(".failures", "step 'ship': CarrierDown: 503")
        self.show("events?board=shop")
        self.find("tbody", "woken by a retry of label")
        self.check_for_internal_names()

    def emit(self, job: str, first: int, *values: tuple[str, str | None, object], **body) -> None:
        """Each value has its topic and its step before it."""
        items = [{"topic": topic, "step": step, "value": value} for topic, step, value in values]
        fence = self.read(job)["fence"]
        self.cluster.post(f"{self.path(job)}/emit", {"who": "w", "fence": fence, "first": first, "values": items, **body})

    def test_output_and_log_appear_live_by_step_and_attempt(self):
        job = self.start("chat")
        self.send(job, "signal", name="say", value="hello", request="first")
        self.record(job, {"name": "say", "kind": "signal"})
        self.show(f"jobs/{job}")
        self.find(".steps li", "got the request say, and has not answered it")
        line = {"level": "warning", "message": f"slow {MARKUP} {HIDDEN}", "fields": {"ms": 900}, "stack": MARKUP}
        self.emit(job, 0, ("status", None, {"id": 2**64}), ("tokens", "think", "Hel"), ("$log", "think", line))
        self.expect(".emitted .values", ['{"id":18446744073709551616}', "Hel"])
        self.attempt(job, "think", 1, "cut off")
        self.record(job, {"name": "pause"})
        self.emit(job, 0, ("tokens", "think", "Hello "), ("tokens", "think", f"{MARKUP} {HIDDEN}"), ("$log", "think", [7]))
        self.find(".emitted div.values", f"Hello {MARKUP} a\\u202Eb")
        self.expect(".emitted del", ["Hel"])
        self.expect(".log li > p", ["step think, attempt 1", "step think, attempt 2"])
        for text in [f"slow {MARKUP}", '{"ms":900}', "[7]"]:
            self.find(".log div.values", text)
        self.assertEqual(self.texts(".output li.late"), [])
        self.emit(job, 9, ("status", None, "!"), counts={"status": 2})
        self.find(".emitted li:nth-last-child(2)", "may be missing")
        self.send(job, "extend", who="w", lease_ms=HOUR, progress={"turn": 1})
        self.record(job, {"name": "think"}, {"name": "$answer:say", "value": "done", "answers": "first"})
        self.call(job, {"name": "approve", "kind": "signal"})
        self.send(job, "signal", name="say", value="again", request="second")
        self.find(".steps li", 'answer to say\n"done"')
        self.find(".inbox li", "a request")
        self.find(".panel", 'Last progress\n{\n  "turn": 1')
        self.assertNotIn("has not answered", self.find(".steps").text)
        self.check_for_internal_names()
        self.check_page("output")
        self.look("output")

    def test_pages_keep_only_the_latest_output_and_hold_no_connection(self):
        job = self.start("flood")
        self.record(job, {"name": "start"})
        self.emit(job, 0, ("$log", None, {"level": "info", "message": "started"}))
        for first in range(1, 12_000, 4000):
            self.emit(job, first, *(("n", None, number) for number in range(first, first + 4000)))
        self.show(f"jobs/{job}")
        self.find(".emitted .values > :last-child", "12000")
        self.assertEqual(self.browser.execute_script("return document.querySelectorAll('.emitted .values > *').length"), 2000)
        for first in range(12_001, 12_009):
            self.emit(job, first, ("n", None, f"{'word ' * 12_000}{first}"))
        count = "return [...document.querySelectorAll('.emitted .values > *')].map((one) => one.textContent.slice(-5))"
        eventually("it has the last four", lambda: self.browser.execute_script(count) == ["12005", "12006", "12007", "12008"])
        self.find(".emitted", "only the latest")
        self.expect(".log-line div", ["started"])
        requests = self.browser.execute_script("return performance.getEntriesByType('resource').map(({ name }) => name)")
        self.assertEqual({"wait_ms" in one for one in requests if "/output?" in one}, {False})

    def test_a_restore_starts_the_count_of_attempts_again(self):
        job = self.start("again")
        self.attempt(job, "ship", 1, "no route")
        self.record(job, {"name": "ship", "kind": "error", "value": error("no route"), "duration_ms": 1})
        self.run_once(job, "trash", reason="step 'ship' failed")
        self.show_list("again", filter="state=trashed")
        self.press("tbody button", "Retry")
        eventually("it is restored", lambda: self.read(job)["state"] == "UNCLAIMED")
        self.show(f"jobs/{job}")
        self.find(".steps li", "will run again")
        self.expect(".attempts summary", ["1 failed attempt before a restore"])
        self.attempt(job, "ship", 2, "still no route", HOUR)
        self.expect(".attempts summary", ["1 failed attempt, and 1 before a restore"])
        self.find(".steps li", "next attempt at")

    def test_a_complete_job_keeps_its_durations_and_attempts(self):
        job = self.start("over")
        self.attempt(job, "ship", 1, "no route")
        self.record(job, {"name": "ship", "duration_ms": 70})
        self.run_once(job, "consume")
        self.show(f"jobs/{job}")
        self.expect(".attempts summary", ["1 failed attempt"])
        self.find(".steps .when", "70 ms")
        self.check_for_internal_names()

    def test_a_held_job_says_why_and_its_board_lists_it(self):
        job = self.start_held("deployed")
        self.post("deployed", "waiting")
        self.show("overview")
        self.find(".attention", "deployed: 1 job held")
        self.look("overview-held")
        self.press("tr:has([href$='=deployed']) a.held")
        self.find(".tabs [aria-current]", "Held 1")
        self.expect("tbody .job", ["order"])
        for text in ["held for", "offered again in", MISFIT[:30]]:
            self.find("tbody tr", text)
        self.look("list-held")
        self.press("tbody .job")
        self.find(".heading .state", "Held")
        for text in ["held since", MISFIT, "offered again at", "last claimed"]:
            self.find(".why", text)
        self.assertNotIn("Claims", self.texts("dt"))
        self.look("held")
        self.do("Run now")
        self.find(".why", "offered again now")
        self.record(job, {"name": "mail", "duration_ms": 1})
        self.find(".heading .state", "Claimed")
        self.assertNotIn("held", self.find(".why").text)

    def test_after_a_handled_failure_a_restore_must_say_what_becomes_of_the_steps(self):
        choices = [
            ("Restore with its steps", ["charge", "ship", "refund"]),
            ("Restore from here", ["charge"]),
            ("Restore afresh", []),
        ]
        for label, kept in choices:
            job = self.start_refunded("refunded")
            self.show_list("refunded", filter="state=trashed")
            self.press("tbody input")
            self.find(".choice-bar", "Restore with its steps")
            self.press("tbody button", "Retry")
            self.find(".why", "It went on after step ship failed")
            self.find(".steps li", "failed, and the job went on")
            self.assertEqual(
                [text for text in self.texts(".heading button") if "Restore" in text],
                ["Restore with its steps…", "Restore afresh…"],
            )
            if len(kept) == 3:
                self.look("handled-failure")
            self.press(".steps li:nth-child(2) button" if len(kept) == 1 else "main button", label)
            self.confirm()
            restored = self.read(job)
            names = [step["name"] for step in restored.get("steps", []) if "attempt_of" not in step]
            self.assertEqual((restored["state"], names), ("UNCLAIMED", kept))

    def test_names_errors_and_reasons_stay_text(self):
        names = [MARKUP, f"{HEBREW}\u200f, a:1", "x" * 255, "a\u202eb $& $1"]
        job = self.start("hostile")
        self.start_held("hostile", FAILURE[:1000], HEBREW)
        (below,) = self.call(self.start("hostile"), child("pack"))
        self.record(below, hold=f"{HEBREW} {HIDDEN} {MARKUP}")
        for name in names:
            self.attempt(job, name, 1, FAILURE[:1000], HOUR if name == names[-1] else 0)
        self.show(f"jobs/{job}")
        self.find(".why b", "a\\u202Eb $& $1")
        self.find(".family .step", MARKUP)
        self.find(".timeline", f"a retry of {MARKUP}")
        self.press(".attempts summary")
        self.press(".attempt summary")
        self.find(".attempt pre", MARKUP)
        self.check_for_internal_names()
        self.browser.execute_script("scrollTo(0, 0)")
        self.check_page("attempts")
        self.show_list("hostile")
        self.find(".awaited", "retries a\\u202Eb $& $1")
        self.check_for_internal_names()
        self.check_page("held-list")
        self.press("tbody .job", HEBREW)
        self.find(".why pre", MARKUP)
        self.check_page("held")
        self.show(f"jobs/hostile/{self.read(below)['called_by']['uuid']}")
        self.find(".family .failure", "a\\u202Eb")
        self.check_page("held-child")
