"""Real nodes keep large details in files, repair those from each other, and say what they can't repair."""

import json
import shutil

import pytest
from backlog_proof import await_copies, drain, file_bytes, post
from burst_proof import Jobs
from decompressed import files_with
from flow import Flowing
from jobboard._nodes import wait_for
from results_proof import job_id

JOBS, COUNT, MIB = Jobs("default", 5000, 5000), 120, 1 << 20


def files(cluster, node):
    return sorted((cluster.folder / f"n{node}").glob("details-0*"))


def has(cluster, node, number):
    text = JOBS.details(number)["text"].encode()
    try:
        return any(text in path.read_bytes() for path in files(cluster, node))
    except FileNotFoundError:
        return has(cluster, node, number)


def fill(cluster):
    """Leaves the details in the files alone, since an erasure replaces the log by snapshots."""
    post(cluster.start(), JOBS, range(COUNT))
    cluster.succeed("erase-purged", "--yes")
    assert all(has(cluster, node, COUNT - 1) for node in cluster.nodes)
    return cluster


def damage(cluster, node, numbers):
    for path in files(cluster, node):
        contents = bytearray(path.read_bytes())
        for number in numbers:
            if (offset := contents.find(JOBS.details(number)["text"].encode())) >= 0:
                contents[offset + 100] ^= 1
        path.write_bytes(contents)


def test_a_backlog_survives_kills_a_backup_and_a_restore():
    with Flowing(1) as cluster:
        fill(cluster).kill()
        post(cluster.start(), JOBS, range(COUNT, COUNT + 10))
        assert "large details: " in cluster.succeed("status", "-o", "table").stdout
        cluster.succeed("backup", "live.backup")
        cluster.kill()
        assert "large details: " in cluster.succeed("log", "verify", "n1", "-o", "table").stdout
        cluster.succeed("backup", "folder.backup", "--data", "n1")
        for backup in ("live.backup", "folder.backup"):
            shutil.rmtree(cluster.folder / "n1")
            cluster.restore(backup)
            assert drain(cluster.start(), JOBS) == list(range(COUNT + 10))
            assert cluster.call(f"jobs/{job_id(3)}/stored")["details"] == JOBS.details(3)
            cluster.kill()


@pytest.mark.parametrize("has_snapshot", [False, True])
def test_a_folder_with_a_damaged_superblock_is_read_and_backed_up_whole(has_snapshot):
    with Flowing(1) as cluster:
        cluster.start().call("set", {"keep_complete": 1})
        post(cluster, JOBS, range(4))
        drain(cluster, JOBS)
        post(cluster, JOBS, range(4, COUNT))
        if has_snapshot:
            cluster.succeed("erase-purged", "--yes")
        cluster.kill()
        shutil.copytree(cluster.folder / "n1", cluster.folder / "intact")
        superblock = cluster.folder / "n1/superblock"
        superblock.write_bytes(b"x" * superblock.stat().st_size)

        checks = [json.loads(cluster.succeed("log", "verify", name, "-o", "json").stdout) for name in ("n1", "intact")]
        assert checks[0]["archive"] == checks[1]["archive"]
        assert cluster.succeed("log", "dump", "n1").stdout == cluster.succeed("log", "dump", "intact").stdout
        cluster.succeed("log", "diff", "n1", "intact")

        assert json.loads(cluster.succeed("backup", "folder.backup", "--data", "n1", "-o", "json").stdout)["archive"]
        shutil.rmtree(cluster.folder / "n1")
        cluster.restore("folder.backup")
        assert cluster.start().call(f"jobs/{job_id(0)}/stored")["details"] == JOBS.details(0)
        assert drain(cluster, JOBS) == list(range(4, COUNT))


@pytest.mark.long
def test_nodes_that_have_lost_different_records_heal_each_other():
    with Flowing(3) as cluster:
        fill(cluster).kill()
        damage(cluster, 1, range(0, 80))
        damage(cluster, 2, range(40, COUNT))
        damage(cluster, 3, [*range(40), *range(80, COUNT)])
        verify = cluster.run(["log", "verify", "n1", "-o", "table"])
        assert verify.returncode == 1 and "missing: the details of 80 jobs" in verify.stdout
        cluster.refuse(1, "the details of 80 jobs can't be read", "backup", "n1.backup", "--data", "n1")
        cluster.start()
        for node in cluster.nodes:
            wait_for(lambda node=node: not cluster.run(["log", "verify", f"n{node}"]).returncode, f"node {node} to heal")
        cluster.kill(3)
        shutil.rmtree(cluster.folder / "n3")
        cluster.launch(3, "--rejoin")
        await_copies(cluster.start())
        wait_for(lambda: all(has(cluster, 3, number) for number in range(COUNT)), "the new disk to fill")
        assert drain(cluster, JOBS) == list(range(COUNT))


@pytest.mark.long
def test_a_record_that_is_damaged_everywhere_holds_only_its_job_and_is_reported():
    with Flowing(3) as cluster:
        fill(cluster).kill()
        for node in cluster.nodes:
            damage(cluster, node, [7])
        assert drain(cluster.start(), JOBS) == [number for number in range(COUNT) if number != 7]
        check = cluster.run(["check", "details"])
        assert check.returncode == 2 and f"1 job is held, since no reachable node has its details: {job_id(7)}" in check.stdout
        assert job_id(7) in cluster.succeed("status", "-o", "table").stdout
        assert "details_lost" in cluster.succeed("explain", job_id(7), "-o", "table").stdout
        (job,) = cluster.ask("list", "--state", "unclaimed")
        assert (job["uuid"], job["partial"], job["claims"]) == (job_id(7), True, 0)
        assert "its lost details" in cluster.succeed("list", "--state", "unclaimed", "-o", "table").stdout
        (cluster.folder / "held.jsonl").write_text(json.dumps(job))
        refused = cluster.run(["post", "--board", "copy", "--from", "held.jsonl"])
        assert refused.returncode and f'job {job_id(7)} is "partial"' in refused.stderr
        (cluster.folder / "ended.jsonl").write_text(json.dumps({**job, "state": "COMPLETE"}))
        cluster.succeed("post", "--board", "copy", "--from", "ended.jsonl")
        assert "\njobboard_jobs_held{" in (metrics := cluster.get(cluster.leader(), "/metrics")[1])
        assert next(line for line in metrics.splitlines() if line.startswith("jobboard_jobs_held")).endswith(" 1")
        backup = cluster.run(["backup", "held.backup"])
        assert backup.returncode == 1 and job_id(7) in backup.stderr and "lacks the details of 1 job " in backup.stderr
        cluster.succeed("cancel", job_id(7))
        cluster.succeed("purge", job_id(7), "--yes")
        wait_for(lambda: cluster.run(["check", "details"]).returncode == 0, "the check to pass")


@pytest.mark.long
def test_held_jobs_are_listed_while_a_node_is_down():
    with Flowing(3) as cluster:
        fill(cluster).kill()
        for node in cluster.nodes:
            damage(cluster, node, range(COUNT))
        cluster.start().kill(next(node for node in cluster.nodes if node != cluster.leader()))
        wait_for(lambda: f"{COUNT} jobs are held" in cluster.run(["check", "details"]).stdout, "the holds")
        assert [job["partial"] for job in cluster.ask("list")] == [True] * COUNT
        assert f"details of {COUNT} jobs missing" in cluster.run(["status", "-o", "table"]).stdout


@pytest.mark.long
def test_a_returning_node_is_not_removed_before_its_only_copies_are_fetched():
    with Flowing(3) as cluster:
        fill(cluster).kill()
        for node in (1, 2):
            damage(cluster, node, range(10))
        cluster.start(1, 2).prepare(4)
        replacing = cluster.begin("members", "replace", 3, 4, "--yes")
        wait_for(lambda: "10 jobs are held" in cluster.run(["check", "details"]).stdout, "the holds")
        wait_for(lambda: "declare-lost" in cluster.run(["members", "list", "-o", "json"]).stdout, "the change to wait")
        cluster.launch(3)
        cluster.forget(3)
        replacing.communicate()
        assert all(any(has(cluster, node, number) for node in cluster.nodes) for number in range(10))


def test_the_archive_returns_details_that_it_has_copied_compressed():
    rows = [{"uuid": job_id(number), "name": "job", "details": f"{number} " * (300 * number)} for number in range(1, 40)]
    with Flowing(1) as cluster:
        cluster.start().call("jobs", rows)
        cluster.succeed("erase-purged", "--yes")
        cluster.kill()
        cluster.start().succeed("work", "--who", "w", "--until-idle", "1s", "--", "true")
        cluster.succeed("purge", job_id(9), "--yes")
        del rows[8]
        cluster.succeed("erase-purged", "--yes")
        cluster.succeed("backup", "all.backup")
        cluster.kill()
        shutil.rmtree(cluster.folder / "n1")
        cluster.restore("all.backup")
        cluster.start()
        assert [cluster.call(f"jobs/{row['uuid']}/stored")["details"] for row in rows] == [row["details"] for row in rows]


@pytest.mark.long
def test_erase_purged_leaves_no_file_with_a_purged_jobs_details():
    with Flowing(3) as cluster:
        fill(cluster).succeed("cancel", job_id(7))
        cluster.succeed("purge", job_id(7), "--yes")
        cluster.succeed("erase-purged", "--yes")
        text = JOBS.details(7)["text"].encode()[20:60]
        cluster.kill()
        assert [name for node in cluster.nodes for name in files_with(text, cluster.folder / f"n{node}")] == []
        assert len(drain(cluster.start(), JOBS)) == COUNT - 1


@pytest.mark.long
def test_backlog_bytes_limits_large_details_in_place_of_the_memory_and_the_space_comes_back():
    jobs = Jobs("default", 200_000, 200_000)
    with Flowing(1, memory_bytes=64 * MIB, backlog_bytes=400 * MIB) as cluster:
        post(cluster.start(), jobs, range(1850))
        new = [{"name": "job", "details": jobs.details(number)} for number in range(10)]
        status, answer = wait_for(
            lambda: (got := cluster.request(1, "/v1/boards/default/jobs", new))[0] not in (201, 429) and got, "a refusal"
        )
        assert (status, answer["error"]["code"]) == (507, "read_only") and "backlog_bytes" in json.dumps(answer)
        assert cluster.run(["check", "details"]).returncode == 2
        cluster.call("jobs", {"name": "small"}, "other")
        cluster.succeed("bulk", "cancel-jobs", "--all", "--yes")
        cluster.succeed("bulk", "purge", "--all", "--yes")
        cluster.call("jobs", new)
        cluster.succeed("erase-purged", "--yes")
        wait_for(lambda: file_bytes(cluster) < 10 * MIB, "the files to shrink")
