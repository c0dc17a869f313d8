"""A job whose large details no node has any more."""

from typing import ClassVar

from cluster import eventually
from console_case import ConsoleCase


class HeldJobTests(ConsoleCase):
    settings: ClassVar = {"nodes": 1}

    def test_the_cluster_names_a_held_job_and_its_page_says_what_to_do(self):
        config = ("--config", "cluster.json")
        job = self.post("mail", name="send", details="x" * 2000)
        # This replaces the log, which has the details too.
        self.cluster.succeed("erase-purged", "--yes", *config)
        self.cluster.kill()
        for path in (self.cluster.folder / "n1").glob("details-*"):
            path.unlink()
        self.cluster.start()
        eventually("the hold", lambda: "1 job is held" in self.cluster.run(["check", "details", *config]).stdout)
        self.show("cluster")
        self.find("body", f"1 job is held, since no reachable node has its details: {job} on board mail")
        self.find("main", "details of 1 job missing")
        self.look("held-cluster")
        self.show(f"jobs/mail/{job}")
        self.find(".heading", "Waiting")
        self.find(".why", "cancel and purge it")
        self.find(".panel", "No reachable node has its arguments.")
        self.look("held-job")
