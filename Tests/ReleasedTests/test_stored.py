"""Data that a release wrote opens whole, with `--upgrade` if it is older than format 6, or is refused untouched."""

import itertools
import json
import lzma
import shutil
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from Harness.cluster import Cluster, contents, program
from jobboard._nodes import wait_for
from releases import COMPACTED, FORMATS, NUMBERED, SINCE_0_3, SINCE_0_4, SINCE_FORMAT_3, UNNUMBERED, data_format, load
from scenarios import get, post
from steps import Conversation

# The last release, unless a later format has been recorded since.
NEWEST = max([NUMBERED[-1], *FORMATS], key=data_format)
# A release has since recorded clusters of the same kinds in their format.
SUPERSEDED = [folder for folder in FORMATS if folder in COMPACTED and data_format(folder) <= data_format(NUMBERED[-1])]


def expected_of(archive):
    return load(archive.with_name(f"{archive.name.partition('.')[0]}.expected.json.xz"))


def holds_after_restore(step):
    """A restored cluster has its own members, and before format 4 no old events."""
    if step.get("lost_by_restore"):
        return False
    if "http" in step:
        return not step["http"][1].partition("?")[0].endswith(("/history", "/events"))
    return step["run"][0] not in ("history", "watch", "members", "upgrade")


def posts(dump):
    dump.check_returncode()
    return {(event["board"], event["uuid"]) for event in map(json.loads, dump.stdout.splitlines()) if event["event"] == "POSTED"}


def conversion(cluster, *nodes):
    return ["upgrade", "data", "--config", "cluster.json", *(f"n{node}" for node in nodes or cluster.nodes)]


def migrated(step):
    """As the changelog asks, a post says `same` or uses the name of its key's holder."""
    if step.get("run", [])[:3] == ["post", "again", "--key"]:
        return step | {"run": [*step["run"], "--on-conflict", "same"]}
    is_debounced = isinstance(step.get("body"), dict) and step["body"].get("key") == "debounce"
    return step | {"body": step["body"] | {"name": "debounced"}} if is_debounced else step


class StoredCase(unittest.TestCase):
    def check_answers(self, cluster, reads, writes, node=None):
        talk = Conversation(cluster, node and cluster.nodes[node]["http_port"])
        self.renew_sessions(talk, writes)
        with ThreadPoolExecutor(3) as pool:
            found = [line for lines in pool.map(talk.check, reads) for line in lines]
        found += [line for step in writes for line in talk.check(migrated(step))]
        self.assertEqual(len(found), 0, "\n" + "\n".join(found[:20]))

    def renew_sessions(self, talk, writes):
        """In an upgraded cluster they have under a minute left. A retry is logged, and so renews one, even if it is refused."""
        bodies = [step["body"] for step in writes if "/v1/exchange" in step.get("http", ()) and "sequence" in step["body"]]
        for session in {body["sequence"]["session"] for body in bodies}:
            sequence = {"session": session, "number": 9, "acknowledged": 0, "retry": True}
            refused = {"action": "signal", "board": "nowhere", "key": "nothing", "name": "renew"}
            answer = talk.perform(post("/v1/exchange", {"sequence": sequence, "operations": [refused]}, until="not_found"))
            self.assertEqual(answer["exit"], 200, answer)

    def check_whole(self, cluster, expected):
        if "mark" in expected:
            answer = Conversation(cluster).perform(get("/v1/boards", until="jobboard-cluster"))
            self.assertEqual(answer["fields"]["jobboard-cluster"].split(".")[:3], expected["mark"].split("."))
        self.check_answers(cluster, expected["reads"], expected["writes"])

    def check_restore(self, cluster, file, expected, first=()):
        done = cluster.run(["restore-backup", file, *cluster.serve_arguments(1)[1:]])
        self.assertEqual(done.returncode, 0, done)
        holding = {kind: list(filter(holds_after_restore, expected[kind])) for kind in ("reads", "writes")}
        self.check_answers(cluster.start(), first, [])
        self.check_whole(cluster, expected | holding)

    def check_stored_backups(self, releases):
        for archive in (release / "compacted.backup.xz" for release in releases):
            with self.subTest(archive=archive), Cluster(program()) as cluster:
                (cluster.folder / "stored.backup").write_bytes(lzma.decompress(archive.read_bytes()))
                expected = expected_of(archive)
                self.check_answers(cluster, expected["backup"], [])
                self.check_restore(cluster, "stored.backup", expected, expected.get("restored", []))

    def check_open_whole(self, releases, pattern="*.tar.xz"):
        for release in releases:
            archives = sorted(release.glob(pattern))
            self.assertTrue(archives, f"{release} has no stored cluster")
            for archive in archives:
                with self.subTest(release=release.name, cluster=archive.name), Cluster.stored(program(), archive) as cluster:
                    expected = expected_of(archive)
                    # Such a recorded answer names the format that the cluster leaves when it starts.
                    reads = [step for step in expected["reads"] if step.get("run", [""])[0] != "upgrade"]
                    self.check_whole(cluster.start(), expected | {"reads": reads})
                    found = json.loads(cluster.succeed("upgrade", "status", "-o", "json").stdout)["format"]
                    self.assertEqual(found, 6 if data_format(release) == 6 else 7)


class StoredClusters(StoredCase):
    @pytest.mark.long
    def test_clusters_of_the_newest_format_open_whole(self):
        self.check_open_whole([NEWEST])

    @pytest.mark.long
    def test_workflows_and_fan_ins_of_the_newest_format_finish_after_finalizing(self) -> None:
        with Cluster.stored(program(), archive := NEWEST / "compacted.tar.xz") as cluster:
            cluster.start().succeed("upgrade", "finalize", "--yes")
            self.check_answers(cluster, [], expected_of(archive)["writes"])

    def test_the_backup_of_the_newest_format_verifies_and_restores(self):
        self.check_stored_backups([NEWEST])

    @pytest.mark.long
    def test_a_cluster_of_the_first_release_opens_whole(self) -> None:
        self.check_open_whole(NUMBERED[:1], "one-node-snapshot.tar.xz")

    @pytest.mark.long
    @pytest.mark.proof
    def test_all_clusters_of_the_first_release_open_whole(self) -> None:
        """Their records start the program for nearly every question."""
        self.check_open_whole(NUMBERED[:1])

    @pytest.mark.long
    @pytest.mark.proof
    def test_backups_of_stored_clusters_restore_to_the_same_jobs(self):
        for archive in [archive for release in NUMBERED + FORMATS for archive in sorted(release.glob("*.tar.xz"))]:
            with self.subTest(archive=archive), Cluster.stored(program(), archive) as old, Cluster(program()) as new:
                before, file = contents(old.folder), new.folder / "stored.backup"
                done = new.run(["backup", file, "--data", old.folder / "n1"])
                # These have lost finished jobs, and their format can't record an acknowledgement.
                has_loss = archive.name == "restored.tar.xz" and archive.parent.name in ("0.4.0", "format-4")
                self.assertEqual((done.returncode, "acknowledge-loss" in done.stderr), (int(has_loss), has_loss), done)
                self.assertEqual(contents(old.folder), before)
                self.check_restore(new, file, expected_of(archive))

    @pytest.mark.long
    def test_log_verify_misses_no_file_of_a_stored_cluster(self) -> None:
        for archive in [archive for release in NUMBERED + FORMATS for archive in sorted(release.glob("*.tar.xz"))]:
            with self.subTest(archive=archive), Cluster.stored(program(), archive) as cluster:
                for superblock in cluster.folder.glob("n*/superblock"):
                    done = cluster.run(["log", "verify", superblock.parent])
                    self.assertEqual((done.returncode, "missing:" in done.stdout), (0, False), done)

    def test_log_verify_misses_the_snapshots_of_a_compacted_log_once_the_last_is_gone(self) -> None:
        with Cluster.stored(program(), NEWEST / "compacted.tar.xz") as cluster:
            snapshots = sorted(cluster.folder.glob("n1/snapshot-*"))
            for snapshot in snapshots:
                snapshot.unlink()
                done, is_last = cluster.run(["log", "verify", "n1"]), snapshot == snapshots[-1]
                self.assertEqual((done.returncode, "missing: a snapshot with" in done.stdout), (int(is_last), is_last), done)
            self.assertTrue(snapshots)

    @pytest.mark.long
    def test_a_stopped_node_stays_stopped_until_it_is_resumed(self):
        for archive in (release / "stopped/node.tar.xz" for release in SINCE_0_3):
            with self.subTest(archive=archive), Cluster.stored(program(), archive) as cluster:
                self.check_answers(cluster, [], expected_of(archive))

    @pytest.mark.long
    @pytest.mark.skipif(not SINCE_0_4, reason="no recorded release has a retired generation")
    def test_a_retired_generation_stops_instead_of_the_cluster_that_it_was_to_replace(self):
        for archive in (release / "stopped/retired.tar.xz" for release in SINCE_0_4):
            with self.subTest(archive=archive), Cluster.stored(program(), archive) as cluster:
                kept, restored = cluster.start(1).running[1], cluster.launch(2)
                wait_for(lambda nodes=(kept, restored): any(node.poll() for node in nodes), "a node to stop")
                self.assertEqual((kept.poll(), restored.poll()), (None, 2))
                self.assertIn("retired", cluster.log(2))


@pytest.mark.long
class EveryRecord(StoredCase):
    def chosen(self, folders: list[Path]) -> list[Path]:
        return [folder for folder in folders if folder not in SUPERSEDED]

    def test_earlier_clusters_open_whole(self):
        self.check_open_whole(folder for folder in self.chosen(NUMBERED[1:] + FORMATS) if folder != NEWEST)

    def test_other_stored_backups_verify_and_restore(self):
        self.check_stored_backups(release for release in self.chosen(COMPACTED) if release != NEWEST)

    def test_a_node_without_the_finished_jobs_gets_them_from_another(self):
        for archive in (release / "compacted.tar.xz" for release in self.chosen(SINCE_FORMAT_3)):
            with self.subTest(archive=archive), Cluster.stored(program(), archive) as cluster:
                self.check_answers(cluster.start(), expected_of(archive)["reads"], [], node=4)

    def test_upgraded_clusters_open_whole_from_their_snapshot_of_the_earlier_format(self):
        """The nodes then replay the entry that finalizes the upgrade, and all that follows it."""
        for archive in (release / "upgraded.tar.xz" for release in self.chosen(SINCE_FORMAT_3)):
            with self.subTest(archive=archive), Cluster.stored(program(), archive) as cluster:
                for node in cluster.nodes:
                    older, newer = sorted(cluster.folder.glob(f"n{node}/snapshot-*"))
                    self.assertIn(b"jsnp%c" % (data_format(archive.parent) - 1), older.read_bytes()[:32])
                    newer.unlink()
                self.check_whole(cluster.start(), expected_of(archive))

    def test_compacted_clusters_have_lost_the_start_of_their_logs(self):
        """So the answers about the boards `snapshot…` come from a snapshot, and those about `log…` from the entries after it."""
        for archive in (release / "compacted.tar.xz" for release in self.chosen(COMPACTED)):
            with self.subTest(archive=archive), Cluster.stored(program(), archive) as cluster:
                pages = [page for step in expected_of(archive)["reads"] for page in step["out"] if "jobs" in page]
                jobs = [job for page in pages for job in page["jobs"]]
                for board, key in itertools.product(("snapshot", "log"), ("group", "schedule", "after", "after_group")):
                    self.assertTrue(any(job["board"] == board and job.get(key) for job in jobs), f"{board} has no {key}")
                late = {(job["board"], job["uuid"]) for job in jobs if job["board"].startswith("log")}
                for node in cluster.nodes:
                    snapshots = sorted(cluster.folder.glob(f"n{node}/snapshot-*"))
                    dump = ["log", "dump", f"n{node}", "--all"]
                    logged = posts(cluster.run([*dump, "--from", int(snapshots[-1].name[-8:]) + 1]))
                    # Later records also log jobs that were purged, which no read lists.
                    if archive.parent not in SINCE_FORMAT_3:
                        self.assertEqual(logged, late)
                    # The reads don't list purged jobs.
                    self.assertLessEqual(late, logged)
                    self.assertEqual({board for board, _ in logged}, {board for board, _ in late})
                    self.assertEqual({post for post in posts(cluster.run(dump)) if post[0] != "filler"}, logged)
                    for path in snapshots:
                        path.unlink()
                    self.assertEqual(cluster.run(dump).returncode, 1)


@pytest.mark.proof
class SupersededRecords(EveryRecord):
    def chosen(self, folders: list[Path]) -> list[Path]:
        return [folder for folder in folders if folder in SUPERSEDED]


@pytest.mark.long
class Conversions(StoredCase):
    @pytest.mark.proof
    def test_clusters_of_8e58e42_open_whole_after_their_conversion(self):
        for archive in sorted(UNNUMBERED.glob("*.tar.xz")):
            with self.subTest(cluster=archive.name), Cluster.stored(program(), archive) as cluster:
                before = {node: contents(cluster.folder / f"n{node}") for node in cluster.nodes}
                for _ in range(2):
                    done = cluster.run(conversion(cluster))
                    self.assertEqual(done.returncode, 0, done)
                expected = expected_of(archive)
                self.check_answers(cluster.start(), expected["reads"], expected["writes"])
                self.assertEqual({node: contents(cluster.folder / f"n{node}.8e58e42") for node in cluster.nodes}, before)

    def test_a_conversion_needs_all_folders_or_a_majority_and_consent(self):
        archive = UNNUMBERED / "three-nodes-snapshot.tar.xz"
        with Cluster.stored(program(), archive) as cluster:
            shutil.rmtree(cluster.folder / "n3")
            before = contents(cluster.folder)
            for command, cause in [
                (conversion(cluster, 1, 2), "--allow-missing"),
                ([*conversion(cluster, 1), "--allow-missing"], "folders of 2 nodes"),
                (conversion(cluster, 1, 2, 1), "twice"),
                (conversion(cluster), "no such folder"),
                (["upgrade", "data", "n1"], "--config"),
            ]:
                done = cluster.run(command)
                self.assertTrue(done.returncode > 0 and len(done.stderr.splitlines()) == 1 and cause in done.stderr, done)
            self.assertEqual(contents(cluster.folder), before)
            done = cluster.run([*conversion(cluster, 1, 2), "--allow-missing"])
            self.assertEqual(done.returncode, 0, done)
            expected = expected_of(archive)
            self.check_answers(cluster.start(), expected["reads"], expected["writes"])
            cluster.stop(2)
            shutil.rmtree(cluster.folder / "n2")
            done = cluster.run([*conversion(cluster, 1, 2), "--allow-missing"])
            self.assertIn("start node 2 with an empty folder", done.stderr)

    def test_folders_of_different_histories_are_not_converted_together(self):
        with (
            Cluster.stored(program(), UNNUMBERED / "three-nodes-snapshot.tar.xz") as cluster,
            Cluster.stored(program(), UNNUMBERED / "three-nodes.tar.xz") as other,
        ):
            mixed = cluster.run([*conversion(cluster, 1, 2), other.folder / "n3"])
            self.assertTrue(mixed.returncode > 0 and "different histories" in mixed.stderr, mixed)
            self.assertEqual(other.run(conversion(other)).returncode, 0)
            (cluster.folder / "n1").rename(cluster.folder / "n1.8e58e42")
            shutil.move(other.folder / "n1", cluster.folder)
            before = contents(cluster.folder)
            done = cluster.run(conversion(cluster))
            self.assertTrue(done.returncode > 0 and "converted with other folders" in done.stderr, done)
            self.assertEqual(contents(cluster.folder), before)

    def test_a_conversion_continues_behind_a_link_that_leads_nowhere(self):
        with Cluster.stored(program(), UNNUMBERED / "one-node.tar.xz") as cluster:
            (cluster.folder / "n1").rename(cluster.folder / "real.8e58e42")
            (cluster.folder / "n1").symlink_to("real")
            done = cluster.run(conversion(cluster))
            self.assertEqual(done.returncode, 0, done)
            self.assertTrue((cluster.folder / "n1/superblock").exists())

    def test_folders_of_8e58e42_are_refused_unchanged(self):
        archives = sorted(UNNUMBERED.glob("*.tar.xz"))
        self.assertGreaterEqual(len(archives), 4)
        for archive in archives:
            with self.subTest(cluster=archive.name), Cluster.stored(program(), archive) as cluster:
                before = contents(cluster.folder)
                for node in cluster.nodes:
                    serve, data, other = cluster.serve_arguments(node), f"n{node}", f"n{node % len(cluster.nodes) + 1}"
                    logs = [["log", "verify", data], ["log", "dump", data], ["log", "diff", data, other]]
                    logs.append(["backup", "old.backup", "--data", data])
                    for command in [*logs, [*serve, "--check"], serve]:
                        done = cluster.run(command)
                        self.assertGreater(done.returncode, 0, done)
                        self.assertEqual(len(done.stderr.splitlines()), 1, done)
                        self.assertIn("8e58e42", done.stderr, done)
                        self.assertIn("jobboard upgrade data", done.stderr, done)
                self.assertEqual(contents(cluster.folder), before)
