"""The picture of a job's family on a time axis."""

from cluster import eventually
from selenium.webdriver.common.keys import Keys
from test_login import SecureCase
from test_texts import FAILURE, HEBREW, MARKUP
from workflow_case import WorkflowCase, child

DAY = 86_400_000


class FamilyCase(WorkflowCase):
    def labels(self) -> list[str]:
        script = "return [...document.querySelectorAll('.family .label')].map((one) => one.innerText)"
        return [" ".join(text.split()) for text in self.browser.execute_script(script)]

    def expect_rows(self, *rows: str) -> None:
        try:
            eventually("the rows", lambda: self.labels() == list(rows))
        finally:
            self.assertEqual(self.labels(), list(rows))

    def toggle(self, text: str) -> None:
        self.find(".family .label", text).find_element("tag name", "button").send_keys(Keys.ENTER)


class FamilyTests(FamilyCase):
    def test_each_member_shows_the_whole_family(self):
        order = self.start("shop", on_trash={"name": "refund"})
        self.record(order, {"name": "charge", "value": 7}, {"name": "check", "kind": "signal", "timeout_ms": 0})
        ask = {"name": "ok[0]", "kind": "signal", "signal": "approval"}
        self.call(order, ask, {"name": "ok[1]", "kind": "sleep", "delay_ms": DAY}, first=True)
        self.send(order, "signal", name="approval")
        pack, ship = self.call(order, child("pack", "packing"), child("ship", "shipping"), child_board="store")
        self.record(pack, {"name": "weigh", "value": 2})
        self.run_once(pack, "consume")
        [label] = self.call(ship, child("label", "printing"))
        self.break_down(label, "out of paper")
        rows = [
            "charge",
            "check signal, timed out",
            "ok[0] signal approval, won the race",
            "ok[1] sleep, lost the race, withdrawn",
            "▾ pack packing ✓ Complete on store",
            "weigh",
            "▾ ship shipping ◇ Suspended on store",
        ]
        for job, name in [(label, "printing"), (pack, "packing"), (order, "order")]:
            self.show(f"jobs/{job}")
            self.find(".family [aria-current]", name)
            # Only other jobs show their boards and failures.
            top = "▾ order ◇ Suspended" + " on shop" * (job != order)
            self.expect_rows(top, *rows, "label printing ◔ Waiting" + " out of paper" * (job != label))
        self.find(".steps li", "lost its race, and was withdrawn")
        self.look("family")
        self.send(order, "cancel")
        self.press(".family a", "refund")
        self.find("h1", "refund")
        self.find(".family [aria-current]", "on_trash")
        self.assertIn("order ✕ Trashed", self.labels()[0])

    def test_marks_lie_on_one_axis_and_pending_steps_reach_its_end(self):
        job = self.start("marks")
        self.call(job, {"name": "nap", "kind": "sleep", "delay_ms": 50})
        eventually("it wakes", lambda: "suspended" not in self.read(job))
        self.call(job, {"name": "go", "kind": "signal"})
        self.show(f"jobs/{job}")
        self.find(".family", "to now")

        def ends(kind: str) -> tuple[float, float]:
            start, end = self.find(f".family path.{kind}").get_attribute("d")[1:].split(" 1H")
            return float(start), float(end)

        self.assertEqual((ends("child"), ends("signal")[1]), ((0, 100), 100))
        self.assertTrue(ends("sleep")[0] < ends("sleep")[1] <= ends("signal")[0])
        self.find(".family li", "nap").find_element("tag name", "button").send_keys(Keys.ENTER)
        eventually("the sleep fills the axis", lambda: ends("sleep") == (0, 100))

    def test_the_axis_keeps_milliseconds_apart_beside_months(self):
        def axis(*times: int) -> dict:
            script = """const [times, done] = arguments;
                import('./console/axis.js').then(({ axisOf }) => axisOf(times, times[0], times.at(-1)))
                  .then(({ x, labels }) => done({ places: times.map(x).map(Math.round), labels: labels.map((one) => one[1]) }))"""
            return self.browser.execute_async_script(script, times)

        months = axis(0, 20, 40, 90 * DAY + 40, 90 * DAY + 80)
        self.assertEqual(months, {"places": [0, 17, 33, 67, 100], "labels": ["40 ms", "90 d", "40 ms"]})
        self.assertEqual(axis(0, 45 * DAY, 90 * DAY), {"places": [0, 50, 100], "labels": [f"+{n} d" for n in (20, 40, 60, 80)]})
        self.assertEqual(axis(5, 5), {"places": [0, 0], "labels": []})

    def test_ten_thousand_steps_are_folded_and_open_with_the_keyboard(self):
        job = self.start("long")
        for start in range(0, 9999, 1000):
            self.record(job, *({"name": f"s{number}"} for number in range(start, min(start + 1000, 9999))))
        self.call(job, {"name": "last", "kind": "signal"})
        self.show(f"jobs/{job}")
        self.find(".family", "last")
        self.assertEqual(len(self.labels()), 12)
        for fold in ["s3000 … s3999", "s3400 … s3499", "s3450 … s3459"]:
            self.toggle(fold)
        self.find(".family .label", "s3456")
        self.assertEqual(len(self.labels()), 42)
        self.look("family-10000")
        self.toggle("s3000 … s3999")
        eventually("it closes", lambda: len(self.labels()) == 12)

    def test_of_a_thousand_children_only_those_shown_are_read(self):
        job = self.start("wide")
        children = self.call(job, *(child(f"resize[{number}]", "resize") for number in range(1000)))
        self.run_once(children[555], "consume")
        self.show(f"jobs/{children[555]}")
        self.find(".family [aria-current]", "resize[555]")
        self.assertLess(len(self.labels()), 20)
        asked = self.browser.execute_script("return performance.getEntriesByType('resource').map((one) => one.name).join()")
        self.assertEqual(sum(one.split("/")[1] in asked for one in children), 3)
        self.break_down(children[777], "no disk")
        self.show(f"jobs/{job}")
        self.assertIn("resize[777]", self.find(".family .label", "no disk").text)
        self.look("family-1000")

    def test_fifty_levels_are_drawn_from_either_end(self):
        line = [self.start("deep", "level 0")]
        for level in range(1, 51):
            line += self.call(line[-1], child("down", f"level {level}"))
        for job in (line[0], line[-1]):
            self.show(f"jobs/{job}")
            eventually("all levels", lambda: len(self.labels()) == 51)
        self.look("family-50")

    def test_purged_relatives_leave_the_rest(self):
        top = self.start("gaps", "top")
        [middle] = self.call(top, child("middle"))
        gone, kept = self.call(middle, child("gone"), child("kept"))
        for job in (gone, kept, middle, top):
            self.run_once(job, "consume")
        for job in (gone, top):
            self.send(job, "purge")
        self.show(f"jobs/{kept}")
        self.expect_rows(
            f"▾ {top[5:13]} purged or no longer kept",
            "▾ middle ✓ Complete child",
            f"gone {gone[5:13]} purged or no longer kept",
            "kept kept ✓ Complete",
        )

    def test_a_child_with_the_id_of_a_purged_caller_is_drawn_once(self):
        top = self.start("reuse", "top")
        [middle] = self.call(top, {**child("middle"), "detach": True})
        self.send(top, "cancel")
        self.send(top, "purge")
        self.call(middle, child("bottom", uuid=top.split("/")[1]))
        self.show(f"jobs/{top}")
        self.expect_rows("▾ middle ◇ Suspended", "bottom bottom ○ Ready")
        self.assertNotIn("There is more", self.find(".family").text)

    def test_archived_relatives_are_drawn(self):
        self.post("old", name="keeps the board")
        self.cluster.post("v1/boards/old/set", {"keep_complete": 1})
        top = self.start("old", "top")
        [below] = self.call(top, child("call", "below"))
        self.record(below, {"name": "work"})
        for job in (below, top):
            self.run_once(job, "consume")
        eventually("only the archive has them", lambda: self.post("old", "complete") and len(self.jobs("old")) == 2)
        self.show(f"jobs/{below}")
        self.expect_rows("▾ top ✓ Complete", "▾ call below ✓ Complete", "work")
        self.press("main button", "Purge")
        self.find("dialog .warnings", f"its caller {top[4:]}")

    def test_users_texts_stay_text(self):
        names = [MARKUP, HEBREW, "x" * 255, "a\u202eb\u200b"]
        job = self.start("hostile", MARKUP)
        self.record(job, {"name": MARKUP + "\u2066"})
        waits = [{"name": name[1:], "kind": "signal", "signal": name} for name in names]
        for failing in self.call(job, *waits, *map(child, names)):
            self.break_down(failing, FAILURE)
        self.show(f"jobs/{job}")
        for place in (".why", ".family", ".timeline"):
            self.find(place, MARKUP)
        self.find(".family", "signal a\\u202Eb")
        self.press(".why summary")
        self.press(".family summary")
        self.check_page("family")
        self.show("events?board=hostile")
        self.find("tbody", f"recorded {MARKUP}\\u2066")
        self.check_page("step-events")


class LimitedFamilyTests(SecureCase, FamilyCase):
    def test_relatives_on_other_boards_are_named_but_not_read(self):
        top = self.start("payroll", "secret")
        [own] = self.call(top, child("mail"), child_board="mail")
        [below] = self.call(own, child("book", "secret"), child_board="payroll")
        self.log_in(self.cluster.add("mailer", "--roles=read", "--boards=mail"), f"jobs/{own}")
        self.expect_rows(
            f"▾ {top[8:16]} on payroll, not readable with your token",
            "▾ mail ◇ Suspended child, on mail",
            f"book {below[8:16]} pending, on payroll, not readable with your token",
        )
        self.assertEqual(self.requests(403), [])
