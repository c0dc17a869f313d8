"""Data that a release wrote opens whole, or is refused untouched."""

import hashlib
import unittest
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster
from releases import NUMBERED, UNNUMBERED, load, program
from steps import Conversation


def contents(folder):
    return {path: path.is_file() and hashlib.sha1(path.read_bytes()).digest() for path in folder.rglob("*")}


class StoredClusters(unittest.TestCase):
    def test_stored_clusters_open_whole(self):
        for release in NUMBERED:
            archives = sorted(release.glob("*.tar.xz"))
            self.assertTrue(archives, f"{release} has no stored cluster")
            for archive in archives:
                with self.subTest(release=release.name, cluster=archive.name), Cluster.stored(program(), archive) as cluster:
                    expected = load(archive.with_name(archive.name.replace(".tar.", ".expected.json.")))
                    talk = Conversation(cluster.start())
                    with ThreadPoolExecutor(3) as pool:
                        found = [line for lines in pool.map(talk.check, expected["reads"]) for line in lines]
                    found += [line for step in expected["writes"] for line in talk.check(step)]
                    self.assertEqual(len(found), 0, "\n" + "\n".join(found[:20]))

    def test_backups_of_stored_clusters_restore_to_the_same_jobs(self):
        for archive in [archive for release in NUMBERED for archive in sorted(release.glob("*.tar.xz"))]:
            with self.subTest(archive=archive), Cluster.stored(program(), archive) as old, Cluster(program()) as new:
                before, file = contents(old.folder), new.folder / "stored.backup"
                for command in [["backup", file, "--data", old.folder / "n1"], ["restore-backup", file, *new.serve_arguments(1)[1:]]]:
                    done = new.run(command)
                    self.assertEqual(done.returncode, 0, done)
                self.assertEqual(contents(old.folder), before)
                expected = load(archive.with_name(archive.name.replace(".tar.", ".expected.json.")))
                # Events are not restored.
                reads = [step for step in expected["reads"] if step["run"][0] not in ("history", "watch")]
                talk = Conversation(new.start())
                with ThreadPoolExecutor(3) as pool:
                    found = [line for lines in pool.map(talk.check, reads) for line in lines]
                found += [line for step in expected["writes"] for line in talk.check(step)]
                self.assertEqual(len(found), 0, "\n" + "\n".join(found[:20]))

    def test_folders_of_8e58e42_are_refused_unchanged(self):
        archives = sorted(UNNUMBERED.glob("*.tar.xz"))
        self.assertEqual(len(archives), 4)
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
