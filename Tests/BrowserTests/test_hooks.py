"""A copy of a job, or an edited schedule, keeps its on_trash, whose details follow an edit."""

import json

from workflow_case import WorkflowCase

DEFAULT_LIMIT = {"max_failures": 20, "max_failures_is_default": True}


class HookTests(WorkflowCase):
    def copy_of(self, job: str) -> dict:
        board, uuid = job.split("/")
        [copy] = [one["uuid"] for one in self.jobs(board) if one["uuid"] != uuid]
        return self.read(f"{board}/{copy}")

    def hook_details(self):
        return json.loads(self.field("on_trash job").get_attribute("value"))

    def test_a_complete_job_runs_again_with_its_hook_and_the_edit(self):
        hook = {"name": "refund", "details": {"id": 7, "note": "a"}, **DEFAULT_LIMIT}
        job = self.start("again", details={"note": "a", "id": 7}, on_trash=hook, **DEFAULT_LIMIT)
        self.run_once(job, "consume")
        self.show(f"jobs/{job}")
        self.find(".panel", '"note"')
        self.press("main button", "Run again")
        self.fill("Details", '{"id": 12345678901234567890, "rush": true}')
        self.assertIn('"details":{"id":12345678901234567890,"rush":true}', self.offered())
        self.assertEqual(self.texts("dialog .problem, dialog .lost-hook"), [])
        self.look("run-again")
        self.confirm()
        copy = self.copy_of(job)
        self.assertEqual(copy["on_trash"], hook | {"details": copy["details"], "priority": "NORMAL"})
        self.assertTrue(copy["max_failures_is_default"])

    def test_other_details_of_a_hook_get_the_equal_parts_and_a_warning(self):
        hook = {"name": "refund", "details": {"id": 7, "why": "failed", "ref": "order 7"}}
        job = self.start("parts", details={"id": 7, "why": "gift"}, on_trash=hook, **DEFAULT_LIMIT)
        self.show(f"jobs/{job}")
        self.press("main button", "Post a copy")
        self.assertEqual((self.hook_details(), self.texts("dialog .problem")), (hook["details"], []))
        self.fill("Details", '{"id": 8, "why": "sale"}')
        self.find("dialog .problem", "Check that those of the on_trash job")
        self.assertEqual(self.hook_details(), {"id": 8, "why": "failed", "ref": "order 7"})
        self.fill("on_trash job", '{"ref": "order 8"}')
        self.fill("Failures allowed", "5")
        self.confirm()
        copy = self.copy_of(job)
        self.assertEqual((copy["on_trash"]["details"], copy.get("max_failures_is_default")), ({"ref": "order 8"}, None))

    def test_the_dialog_says_when_the_hook_is_not_known(self):
        self.post("unknown", name="keeps the board")
        self.show(f"jobs/unknown/{self.post('unknown', 'complete', details=['old'])}")
        self.find(".panel", '"old"')
        self.press("main button", "Run again")
        self.find("dialog .lost-hook", "finished before format 5")
        self.cluster.post("v1/boards/unknown/set", {"keep_complete": 0})
        job = self.start("unknown", on_trash={"name": "refund"}, **DEFAULT_LIMIT)
        self.start("unknown", "pins it", after=[job.split("/")[1]])
        self.run_once(job, "consume")
        self.show(f"jobs/{job}")
        self.find(".panel", "can't be read")
        self.press("main button", "Run again")
        self.find("dialog .lost-hook", "the copy lacks it")

    def test_the_hook_of_a_schedule_follows_an_edit(self):
        path = "v1/boards/timed/schedules/nightly"
        job = {"name": "bill", "details": [1], "on_trash": {"name": "undo", "details": [1]}}
        self.cluster.post(f"{path}/set", {"cron": "0 2 1 1 *", "job": job})
        for number, apply in [(2, self.confirm), (3, lambda: self.paste(self.offered()))]:
            self.show("schedules?board=timed")
            self.press("main button", "Edit")
            self.fill("Details", f"[{number}]")
            apply()
            self.assertEqual(self.cluster.get(path)["job"]["on_trash"]["details"], [number])
