"""Many customers on one board: paused groups, shared limits, many policies, inherited groups and versions."""

from typing import ClassVar

from console_case import ConsoleCase
from selenium.webdriver.common.keys import Keys


class CustomerTests(ConsoleCase):
    settings: ClassVar[dict[str, int]] = {"nodes": 1}

    def set_policy(self, board: str, pattern: str, **limits: object) -> None:
        self.cluster.post(f"v1/boards/{board}/groups/set", {"pattern": pattern, **limits})

    def policies(self, board: str) -> list[tuple[str, bool, int | None, str | None]]:
        found = self.cluster.get(f"v1/boards/{board}/groups/policies")["policies"]
        return [(one["pattern"], "together" in one, one["running"], one["order"]) for one in found]

    def test_a_group_shows_its_counts_and_failures_and_is_paused_and_resumed(self) -> None:
        def pause() -> tuple[str | None, str | None, bool]:
            [group] = self.cluster.get("v1/boards/hooks/groups?pattern=end:7")["groups"]
            return group["limited_by"], group["pause_reason"], bool(group["limited_until"])

        for state in ("complete", "complete", "trashed"):
            self.post("hooks", state, group="end:7", failure="answers 503")
        self.post("hooks", "trashed", group="end:8", failure="of another group")
        ready = self.post("hooks", group="end:7")
        self.show("groups?board=hooks")
        self.press(".groups tbody th a", "end:7")
        self.expect(".groups td.number:not(.corner)", ["1", "0", "0", "2", "1"])
        self.expect(".trash .failure", ["answers 503"])
        self.post("hooks", "trashed", group="end:7", failure="timed out")
        self.expect(".trash .failure", ["timed out", "answers 503"])
        self.press("main button", "Pause")
        self.fill("For", "1h")
        self.fill("Reason", "it's down")
        command = self.offered()
        self.confirm()
        self.find(".groups tr", "Paused for 59 min")
        self.assertEqual(pause(), ("group_paused", "it's down", True))
        self.look("paused-group")
        self.press("main button", "Resume")
        self.paste(self.offered())
        self.assertEqual(pause(), (None, None, False))
        self.paste(command)
        self.assertEqual(pause(), ("group_paused", "it's down", True))
        self.show(f"jobs/hooks/{ready}")
        self.find(".why", ": it's down.")
        self.press(".why a", "end:7")
        self.do("Resume")
        self.assertEqual(pause(), (None, None, False))

    def test_a_pattern_has_a_shared_limit_besides_its_policy(self) -> None:
        self.set_policy("shared", "t:*", running=5)
        self.post("shared", "claimed", group="t:1")
        held = self.post("shared", group="t:2")
        self.show("groups?board=shared")
        self.press("main button", "Set a shared limit")
        self.fill("Pattern", "t:*")
        self.fill("Running", "1")
        command = self.offered()
        self.confirm()
        self.find(".groups tr", "At a shared running limit")
        self.expect(".policies [data-label='Holds for']", ["the groups together", "each group"])
        self.look("shared-limit")
        self.do("Edit")
        both = [("t:*", False, 5, None), ("t:*", True, 1, None)]
        self.assertEqual(self.policies("shared"), both)
        self.do("Delete")
        self.expect(".policies [data-label='Holds for']", ["each group"])
        self.paste(command)
        self.assertEqual(self.policies("shared"), both)
        self.show(f"jobs/shared/{held}")
        self.find(".why", "The shared limit of the groups t:* is reached, with 1 job running.")

    def test_a_rate_of_the_whole_board_holds_back_jobs_without_a_group(self) -> None:
        self.set_policy("whole", "*", together=True, rates=[{"count": 1, "per_ms": 3_600_000}])
        self.post("whole", "complete")
        self.post("whole")
        self.show_list("whole", filter="state=unclaimed", only="waiting")
        self.expect("tbody .state", ["◑ Limited"])
        self.press(".job")
        self.find(".why", "The shared rate of the whole board is used up until")
        self.show_list("*", filter="board=whole finished<1h")
        self.expect(".job", ["complete"])

    def test_among_many_policies_one_is_found_and_a_new_one_keeps_or_drops_fifo_as_shown(self) -> None:
        self.set_policy("many", "c:*", order="fifo")
        for number in range(64):
            self.set_policy("many", f"d:{number}", running=number)
        self.show("groups?board=many")
        self.find(".more", "20 of 65 shown")
        self.press("main button", "More policies")
        self.find(".policies th", "d:9")
        self.find("#filter").send_keys("c:*", Keys.ENTER)
        self.expect(".policies tbody th", ["c:*"])
        self.do("Set a policy", "c:7")
        self.expect(".policies [data-label=Order]", ["fifo", "fifo"])
        self.press("[aria-label='Edit policy c:7']")
        self.fill("Order", "ready")
        self.paste(self.offered())
        self.assertIn(("c:7", False, None, "ready"), self.policies("many"))
        self.confirm()
        self.expect(".policies [data-label=Order]", ["fifo", "ready"])

    def test_an_inherited_group_is_marked_and_does_not_wait_for_the_oldest_job(self) -> None:
        self.set_policy("family", "t:1", order="fifo")
        for name in ("first", "second"):
            self.post("family", name=name, group="t:1")
        self.post("family", name="child", group="t:1", group_inherited=True)
        self.show_list("family")
        self.expect("tbody .state", ["○ Ready", "◑ Limited", "○ Ready"])
        self.press(".job", "child")
        self.find("dd", "t:1 (inherited from its caller)")

    def test_a_new_version_waits_for_the_superseded_job_which_cannot_be_restored(self) -> None:
        old = self.post("versions", "claimed", name="sync", key="k")
        new = self.post("versions", name="sync", key="k", on_conflict="supersede")
        self.show(f"jobs/versions/{new}")
        self.find(".why", f"older versions with its key have ended, with their children and on_trash jobs: {old[:8]}.")
        self.expect(".heading .state", ["◔ Waiting"])
        self.press(".why a", old[:8])
        self.find(".why", "so it can't be restored")
        self.expect(".heading .buttons button", ["Purge…", "Run again…"])
