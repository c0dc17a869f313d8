"""The console tells of trouble with the archive."""

from typing import ClassVar

from browser import BrowserCase
from cluster import eventually


class LostArchiveTests(BrowserCase):
    settings: ClassVar = {"nodes": 1, "snapshot_bytes": 1 << 16}

    def finish_a_job(self) -> None:
        self.cluster.post("v1/boards/default/jobs", {"name": "small"})
        (job,) = self.cluster.post("v1/boards/default/claim", {"who": "w"})["jobs"]
        self.cluster.post(f"v1/boards/default/jobs/{job['uuid']}/consume", {"who": "w", "fence": job["fence"]})

    def test_a_loss_is_shown_until_it_is_acknowledged(self) -> None:
        def status() -> dict:
            return self.cluster.get("v1/cluster/nodes")["nodes"][0]["status"]

        self.finish_a_job()
        applied = status()["applied"]
        eventually("a snapshot", lambda: self.finish_a_job() or status()["snapshot_index"] > applied, 120)
        self.cluster.stop(1)
        for file in (self.cluster.folder / "n1").glob("finished-0*"):
            file.unlink()
        self.cluster.start()
        self.show("cluster")
        self.find(".lamp", "Archive damaged")
        self.find("p.late", "No member has the finished jobs of positions 1 to ")
        self.check_for_barriers()
        self.cluster.succeed("acknowledge-loss", "--config=cluster.json", "--yes")
        self.find(".lamp", "OK")
