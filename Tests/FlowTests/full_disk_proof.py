"""Fills real small disks with a backlog until posts are refused. Workers with results of 100 KB must then drain it, no result may
be lost, and the space must come back. `Scripts/prove backlog` runs it. It needs root, and 10 GB of disk space:

    Scripts/check-python run Tests/FlowTests/full_disk_proof.py PROGRAM
"""

import os
import shutil
import subprocess
import sys
from contextlib import ExitStack

from backlog_proof import JOBS, Limited, file_bytes, small_job
from burst_proof import Jobs, end
from jobboard._nodes import wait_for
from results_proof import job_id

RESULTS = Jobs("default", 100_000, 1000, "result")


def mount_disks(cluster: Limited, mounts: ExitStack) -> None:
    for node in cluster.nodes:
        image, folder = cluster.folder / f"disk{node}", cluster.folder / f"n{node}"
        folder.mkdir()
        for command in (["truncate", "-s", "3G", image], ["mkfs.ext4", "-q", image], ["mount", "-o", "loop", image, folder]):
            subprocess.run(list(map(str, command)), check=True)
        mounts.callback(subprocess.run, ["umount", "--lazy", folder], check=True)


def fill(cluster: Limited) -> int:
    count = 0
    while True:
        new = [{"uuid": job_id(n), "name": "job", "details": JOBS.details(n)} for n in range(count, count + 10)]
        status, answer = cluster.request(1, "/v1/boards/default/jobs", new)
        if status == 507:
            print(f"after {count} jobs: {answer['error']['message']}", flush=True)
            return count
        assert status in (201, 429, 503), answer
        count += 10 * (status == 201)


def main() -> None:
    os.environ["JOBBOARD"] = os.path.abspath(sys.argv[1])
    with Limited(3) as cluster, ExitStack() as mounts:
        mount_disks(cluster, mounts)
        # The disks' limit is the one to meet.
        cluster.settings["finished_bytes"] = 4 << 30
        cluster.write_file()
        cluster.start().position()
        count = fill(cluster)
        small_job(cluster)
        full = shutil.disk_usage(cluster.folder / "n1").free
        while jobs := cluster.call("claim", {"who": "w", "count": 30, "lease_ms": 3_600_000})["jobs"]:
            assert all(job["details"] == JOBS.details(job["details"]["n"]) for job in jobs)
            claims = [{"uuid": j["uuid"], "fence": j["fence"], "result": RESULTS.details(j["details"]["n"])} for j in jobs]
            end(cluster, [{"board": "default", "action": "consume"} | claim for claim in claims])
        wait_for(lambda: file_bytes(cluster) <= 256 << 20, "the files to shrink")
        for number in range(count):
            stored = cluster.call(f"jobs/{job_id(number)}/stored")
            assert (stored["details"], stored["result"]) == (JOBS.details(number), RESULTS.details(number)), f"job {number}"
        cluster.call("jobs", {"name": "later", "details": JOBS.details(0)})
        print(
            f"all {count} results and stored details are intact; the details files take {file_bytes(cluster) >> 20} MiB; node 1 "
            f"had {full >> 20} MiB free, and now has {shutil.disk_usage(cluster.folder / 'n1').free >> 20} MiB beside the archive"
        )
        cluster.kill()


if __name__ == "__main__":
    main()
