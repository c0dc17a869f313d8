"""Groups, schedules and dependencies in the console."""

from cluster import eventually
from console_case import ConsoleCase
from selenium.webdriver.support.select import Select


class FlowTests(ConsoleCase):
    def test_a_policy_holds_a_job_back_until_it_is_deleted(self) -> None:
        group = 'to:<b>"x"</b>\u202e'
        running = self.post("limits", "claimed", group=group)
        held = self.post("limits", group=group)
        self.show_list("limits")
        self.press(".heading a", "Groups")
        self.press("main button", "Set a policy")
        for label, text in {"Pattern": "to:*", "Running": "1", "Rates": "30/m, 1000/1d burst 100", "Jobs": "0"}.items():
            self.fill(label, text)
        command = self.offered()
        self.confirm()
        self.find(".groups tr", "At its running limit")
        self.expect(".groups tbody th", ['to:<b>"x"</b>\\u202E'])
        self.look("groups")
        policies = self.cluster.get("v1/boards/limits/groups")["policies"]
        self.do("Edit")
        self.assertEqual(self.cluster.get("v1/boards/limits/groups")["policies"], policies)
        self.paste(command)
        self.assertEqual(self.cluster.get("v1/boards/limits/groups")["policies"], policies)
        self.press(".groups tbody th a")
        self.press(".more a", "Its jobs")
        self.expect(".job", ["claimed", "ready"])
        self.expect("tbody .state", ["● Claimed", "◑ Limited"])
        self.show_list("limits")
        self.find(".tabs a", "Ready 0")
        self.press(".tabs a", "Waiting 1")
        self.expect(".job", ["ready"])
        self.show(f"jobs/limits/{held}")
        self.find(".why", f"is at its limit, with 1 job running: {running[:8]}.")
        self.press(".why a", "to:")
        self.do("Delete")
        self.expect(".policies", [])

    def test_a_schedule_is_previewed_set_run_paused_and_deleted(self) -> None:
        self.show("schedules?board=timed")
        self.press("main button", "Set a schedule")
        self.fill("Schedule", "yearly")
        self.fill("When", "61 2 1 1 *")
        self.find(".next-times .late", "minute")
        self.fill("When", "0 2 1 1 *")
        self.fill("Details", '{"id": 12345678901234567890}')
        self.find(".next-times", "Next runs")
        self.look("schedule-form")
        command = self.offered()
        self.confirm()
        schedule = self.cluster.get("v1/boards/timed/schedules/yearly")
        self.do("Edit")
        self.paste(command)
        self.assertEqual(self.cluster.get("v1/boards/timed/schedules/yearly"), schedule)
        self.do("Run")
        self.do("Pause")
        self.find("tbody tr", "Paused")
        self.look("schedules")
        [job] = self.jobs("timed")
        self.assertEqual(job["details"], {"id": 12345678901234567890})
        self.show(f"jobs/timed/{job['uuid']}")
        self.press("dd a", "yearly")
        self.do("Resume")
        self.do("Delete")
        self.find(".empty", "Schedule not found")

    def test_a_schedule_that_fails_or_piles_up_says_so_and_leads_to_its_runs(self) -> None:
        for name, runs in [("fails", 1), ("piles", 3), ("works", 1)]:
            path = f"v1/boards/health/schedules/{name}"
            self.cluster.post(f"{path}/set", {"cron": "0 2 29 2 *", "job": {"name": name, "details": {"n": 1}}})
            self.addCleanup(self.cluster.post, f"{path}/delete", {})
            job = [self.cluster.post(f"{path}/run", {}) for _ in range(runs)][-1]
            path = f"v1/boards/health/jobs/{job['uuid']}"
            self.cluster.post(f"{path}/claim", {"who": "w"})
            failure = {"failure": "no", "delay_ms": 3_600_000} if name == "fails" else {}
            self.cluster.post(f"{path}/{'consume' if name == 'works' else 'abandon'}", {"who": "w", **failure})
        self.show("overview")
        self.find(".attention", "schedule fails is failing")
        self.find(".attention", "schedule piles is piling up")
        self.press(".pages a", "Schedules")
        Select(self.find(".heading select")).select_by_value("health")
        self.expect("tbody .state", ["✕ Failing", "✕ Piling up", "✓ Complete"])
        self.look("schedule-health")
        self.press("tbody th a", "works")
        self.expect("tbody .state", ["✓ Complete"])
        self.show_list("health", filter="name=fails")
        self.find("tbody tr", "retry in 59 min")
        self.expect("tbody .arguments", ["n=1"])

    def test_skipped_runs_are_events(self) -> None:
        self.cluster.post("v1/boards/busy/schedules/poll/set", {"every_ms": 1000, "overlap": "skip", "job": {"name": "poll"}})
        self.addCleanup(self.cluster.post, "v1/boards/busy/schedules/poll/delete", {})
        self.show("events?board=busy&show=Missed")
        self.find("tbody tr", "schedule poll left out")
        self.look("missed")

    def test_the_archive_has_the_jobs_that_left_memory(self) -> None:
        self.cluster.post("v1/boards/done/set", {"keep_complete": 1})
        for name in ("first", "second", "third"):
            job = self.post("done", name=name)
            for action in ("claim", "consume"):
                self.cluster.post(f"v1/boards/done/jobs/{job}/{action}", {"who": "me"})
        self.show_list("done", filter="state=complete")
        self.expect(".job", ["third"])
        self.press("a[href*='stored=true']", "Archive")
        self.expect(".job", ["third", "second", "first"])
        self.find("footer", "--stored")
        self.look("archive")

    def test_the_archive_of_all_boards_has_those_that_were_removed(self) -> None:
        self.cluster.post("v1/boards/left/set", {"keep_complete": 1})
        for name in ("farewell", "last"):
            job = self.post("left", name=name, details={"to": name})
            for action in ("claim", "consume"):
                self.cluster.post(f"v1/boards/left/jobs/{job}/{action}", {"who": "me"})
        self.cluster.post(f"v1/boards/left/jobs/{job}/purge", {})
        self.cluster.post("v1/boards/left/set", {"reset": True})
        for wanted in ("name=farewell", "details.to=farewell"):
            self.show_list("*", filter=wanted, stored="true")
            self.expect(".job", ["farewell"])

    def test_a_dependant_waits_and_is_restored_with_its_dependency(self) -> None:
        first = self.post("chain", name="build")
        second = self.post("chain", name="deploy", after=[first])
        self.show_list("chain", filter="state=unclaimed", only="waiting")
        self.expect(".job", ["deploy"])
        self.show(f"jobs/chain/{second}")
        self.find(".why", f"It waits for jobs that are not complete: {first[:8]}.")
        self.expect(".heading .buttons button", ["Priority…", "Cancel job…", "Trash…", "Post a copy…"])
        self.look("dependant")
        self.cluster.post(f"v1/boards/chain/jobs/{first}/trash", {"who": "me"})
        self.find(".why", "A job that it waited for was trashed.")
        self.show(f"jobs/chain/{first}")
        self.do("Restore with dependants")
        eventually("both are back", lambda: [job["state"] for job in self.jobs("chain")] == ["UNCLAIMED"] * 2)
