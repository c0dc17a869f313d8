"""An operator who makes the mistakes that a seed draws, under load, and repairs each as the nodes and the runbooks say.

The verdict rests on what the nodes do, not on what they print, so that any version can be judged.

Each seed creates a second cluster. Once the two can reach each other, the wrong one must stop or join within 60 s, or raise
an alert where it can't know. After the runbook's steps, every voter must list every acknowledged job, and fences must have
risen. A seed fixes the steps, but not their timing. To repeat one:

    MISTAKE_FIRST_SEED=17 MISTAKE_SEEDS=1 Scripts/check-python -m long Tests/MemberTests/test_mistakes.py
"""

import json
import os
import random
from contextlib import contextmanager, nullcontext, suppress

from Harness.machines import JOBS
from Harness.surroundings import HOUR, YEAR, clock_ahead
from jobboard._nodes import Failure, wait_for
from MemberTests.restores import abandon_restore, list_rehearsal

#: Seconds for which two sides that can reach each other may both serve, even on an overloaded machine.
MEETING = int(os.environ.get("MISTAKE_SECONDS", 60))


class Operator:
    """Before and after each step, the cluster has three running voters with the same file."""

    def __init__(self, cluster, load, seed):
        self.cluster, self.load, self.random = cluster, load, random.Random(seed)
        #: Claims before this one may have been undone by a restore.
        self.first_claim = 0
        #: The voters before the last change, and the first node with a copy of its folder from when it was the only one.
        self.former_voters, self.sole_copy = [1], None

    def run(self):
        mistakes = [self.first_file, self.old_sole_voter, self.returning_nodes, self.rehearsal, self.abandoned_restore]
        others = [self.stale_file, self.emptied_disk, self.old_copy, self.leftover_bootstrap, self.wrong_clock]
        changes = [self.replace, self.shrink_and_grow, self.restore]
        # Each seed has at least one mistake that makes two sides.
        steps = [self.random.choice(kind) for kind in (mistakes, others, changes)]
        self.random.shuffle(steps)
        self.cluster.start()
        for step in [self.grow, *steps]:
            print(f"{step.__name__}, with voters {self.voters}")
            step()
            self.cluster.start()
            self.load.await_claim()
            self.judge()

    # Choices

    @property
    def voters(self):
        return sorted(self.cluster.nodes)

    def draw(self, name, *choices):
        choice = self.random.choice(choices or (True, False))
        print(f"  {name}: {choice}")
        return choice

    def victim(self):
        """A voter, and the other two."""
        node = self.draw("node", *self.voters)
        return node, [other for other in self.voters if other != node]

    def new_ids(self, count):
        return [max(self.cluster.machines) + 1 + offset for offset in range(count)]

    def any_clock(self):
        seconds = self.draw("clock", 0, 0, -9 * HOUR, YEAR)
        return clock_ahead(self.cluster, seconds) if seconds else nullcontext()

    @contextmanager
    def away(self, nodes):
        """These nodes hang, or are down."""
        if self.draw("the others hang"):
            with self.cluster.paused(*nodes):
                yield
        else:
            self.cluster.kill(*nodes)
            yield
            for node in nodes:
                self.cluster.launch(node)

    # The verdict

    def missing(self, node):
        """The acknowledged jobs that this node's side lacks, with the nodes that took them."""
        posts = dict(self.load.posts)
        present = self.cluster.jobs_through(node)
        return {job: through for job, through in posts.items() if job not in present}

    def judge(self):
        claims = self.load.claims[self.first_claim :]
        for node in self.voters:
            assert not (lost := self.missing(node)), f"node {node} lacks the acknowledged jobs {lost}"
        jobs = self.cluster.jobs_through(self.voters[0])
        for job, fence in claims:
            assert jobs[job].get("fence") == fence, f"the claim with fence {fence} is gone: {jobs[job]}"
        self.load.check_fences()

    def await_verdict(self, wrong, right, or_alert=False, unless=lambda: False):
        """Each `wrong` node must end or join the side of the `right` ones, which must not end."""
        cluster = self.cluster
        proof = cluster.post_through(right[0])

        def is_harmless(node):
            cluster.check(*right)
            if cluster.running[node].poll() is not None or (or_alert and cluster.has_rivals(node)) or unless():
                return True
            # Its gateway might use a node of the other side, so its own status must agree too.
            own, theirs = (json.loads(cluster.call(each, "/v1/cluster", seconds=1) or "{}") for each in (node, right[0]))
            is_with_them = own.get("leader") in cluster.nodes and own["leader"] == theirs.get("leader")
            return is_with_them and cluster.call(node, f"{JOBS}/{proof}", seconds=1)

        for node in wrong:
            with suppress(Failure):
                wait_for(lambda node=node: is_harmless(node), seconds=MEETING)
                continue
            cluster.check(*right)
            raise AssertionError(f"node {node} still runs beside nodes {right}, and takes posts: {self.takes_posts(node)}")
        cluster.check(*right)

    def takes_posts(self, node):
        return bool(self.cluster.call(node, JOBS, {"name": "probe"}, seconds=10))

    def clear_away(self, wrong, right):
        """Recovers the jobs of the `wrong` nodes, by their own steps if they have stopped, and moves their folders away."""
        cluster = self.cluster
        lines = {node: cluster.await_stop(node) for node in wrong if cluster.running[node].poll() is not None}
        for node in set(wrong) - set(lines):
            cluster.kill(node)
        self.load.rest()
        for node in wrong:
            if self.missing(right[0]):
                cluster.follow_steps(lines[node]) if node in lines else cluster.copy_jobs(cluster.back_up(f"n{node}"))
            cluster.move_away(node)

    # Changes

    def grow(self):
        cluster, (first,), new = self.cluster, self.voters, self.new_ids(2)
        self.load.await_claim()
        self.former_voters, self.sole_copy = [first], (first, cluster.copy_folder(first))
        cluster.grow(*new)

    def shrink_and_grow(self):
        _, others = self.victim()
        self.cluster.insist("members", "remove", *others, "--yes")
        self.cluster.forget(*others)
        self.grow()

    def replace(self):
        cluster, (node, _), (new,) = self.cluster, self.victim(), self.new_ids(1)
        self.former_voters = self.voters
        if is_dead := self.draw("it is dead, and returns later"):
            cluster.kill(node)
        cluster.prepare(new)
        cluster.insist("members", "replace", node, new, "--yes")
        cluster.forget(node)
        if is_dead:
            cluster.launch(node, *cluster.file_of(*self.former_voters))
            self.await_verdict([node], self.voters)
            cluster.kill(node)

    def restore(self):
        with self.load.resting():
            file = self.back_up()
            self.cluster.kill()
        for node in self.voters:
            self.cluster.move_away(node)
        self.restore_from(file)

    def back_up(self):
        file = f"before-{len(self.load.posts)}.backup"
        self.cluster.insist("backup", file)
        return file

    def restore_from(self, file):
        seconds = self.draw("the clock of the restore", 0, 0, 9 * HOUR)
        with clock_ahead(self.cluster, seconds) if seconds else nullcontext():
            self.cluster.restore(file)
        self.load.rest()
        self.first_claim = len(self.load.claims)

    # Mistakes that make two sides

    def lead_alone(self, node, listed):
        """Starts a node whose folder makes it a sole voter. Its file may be corrected before it meets the others."""
        cluster, others = self.cluster, [other for other in self.voters if other != node]
        with self.load.split():
            is_cut_off = self.draw("cut off at first", True, True, False)
            with self.away(others) if is_cut_off else nullcontext(), self.any_clock():
                cluster.launch(node, *cluster.file_of(*listed))
                if is_cut_off:
                    self.load.post_through(node)
                if is_cut_off and self.draw("restarted with the current file"):
                    cluster.kill(node)
                    cluster.launch(node, *cluster.file_of(node, *others))
            self.await_verdict([node], others)
            assert set(self.missing(others[0]).values()) <= {node}, "a healthy node's gateway has used the wrong side"
            self.clear_away([node], others)

    def first_file(self):
        """An emptied disk, and a file that lists only this node."""
        first = self.sole_copy[0]
        node = first if first in self.voters else self.victim()[0]
        self.cluster.move_away(node)
        self.lead_alone(node, [node])

    def old_sole_voter(self):
        node, copy = self.sole_copy
        if node not in self.voters:
            self.shrink_and_grow()
            node, copy = self.sole_copy
        self.cluster.put_back(node, copy)
        self.lead_alone(node, self.draw("its file", [node], self.voters))

    def returning_nodes(self):
        """Two nodes are lost, and return after a restore onto the third: alone, or with two new ones."""
        cluster, (kept, lost), file = self.cluster, self.victim(), self.back_up()
        self.load.post_through(kept)
        old_file, self.former_voters = cluster.file_of(*self.voters), self.voters
        cluster.kill()
        folder = cluster.move_away(kept)
        is_alone = self.draw("restored onto one node", True, False, False)
        cluster.nodes = {kept: cluster.nodes[kept]}
        cluster.list_nodes(*self.new_ids(0 if is_alone else 2))
        cluster.write_file()
        self.restore_from(file)
        cluster.start()
        self.load.await_claim()
        with self.load.split():
            is_cut_off = self.draw("cut off at first")
            with self.away(self.voters) if is_cut_off else nullcontext():
                for node in lost:
                    cluster.launch(node, *old_file)
                if is_cut_off:
                    self.load.post_through(lost[0])
            self.await_verdict(lost, self.voters, or_alert=is_alone)
            self.clear_away(lost, self.voters)
        if self.missing(kept):
            cluster.copy_jobs(cluster.back_up(folder))
        if is_alone:
            self.grow()

    def rehearsal(self):
        (node, _), new = self.victim(), self.new_ids(2)
        ids = self.draw("its ids", [node, *new], self.voters + new)
        listed = self.draw("listed", new[:1], new, [node])
        list_rehearsal(self.cluster, self.back_up(), ids, listed, self.draw("restart"), self.draw("they get the file too"))

    def abandoned_restore(self):
        node, others = self.victim()
        new = self.draw("the other restored ids", others, self.new_ids(2))
        abandon_restore(self.cluster, self.back_up(), node, new, self.draw("it stops the old nodes"), self.draw("a new disk"))

    def leftover_bootstrap(self):
        """One emptied node with the option founds nothing. Two found a cluster while the third is away."""
        cluster, (kept, others) = self.cluster, self.victim()
        if self.draw("on two nodes"):
            self.bootstrap_two(kept, others)
            return
        cluster.move_away(kept)
        with self.away(others) if self.draw("cut off at first") else nullcontext():
            cluster.launch(kept, "--bootstrap")
            wait_for(lambda: cluster.call(kept, "/livez"), "the emptied node")

        def is_refused():
            """If it could ask no peer at its start, it waits for a new cluster, leads nothing, and the others raise the alert."""
            own = json.loads(cluster.call(kept, "/v1/cluster", seconds=1) or "{}")
            return own.get("last_index") == 0 and own["role"] != "repairing" and all(map(cluster.has_rivals, others))

        self.await_verdict([kept], others, unless=is_refused)
        if cluster.running[kept].poll() is not None or is_refused():
            self.clear_away([kept], others)

    def bootstrap_two(self, kept, emptied):
        cluster = self.cluster
        with self.load.split():
            # What only the emptied disks had would be gone.
            with self.load.resting():
                cluster.await_agreement()
                cluster.kill()
            for node in emptied:
                cluster.move_away(node)
                cluster.launch(node, "--bootstrap")
            self.load.post_through(emptied[0])
            cluster.launch(kept)
            self.await_verdict([kept], emptied, or_alert=True)
            cluster.kill()
            old, *new = (cluster.move_away(node) for node in (kept, *emptied))
            self.restore_from(cluster.back_up(old))
            cluster.start()
            for folder in new:
                if self.missing(kept):
                    cluster.copy_jobs(cluster.back_up(folder))

    # Mistakes that must do no harm

    def stale_file(self):
        cluster = self.cluster
        node = self.draw("node", *(set(self.former_voters) & set(self.voters) or self.voters))
        cluster.kill(node)
        cluster.launch(node, *cluster.file_of(*sorted({node, *self.former_voters})))
        wait_for(lambda: cluster.running[node].poll() is not None or cluster.call(node, "/livez"), "the node")
        self.load.await_claim()
        cluster.kill(node)

    def emptied_disk(self):
        node, others = self.victim()
        self.cluster.move_away(node)
        with self.away(others):
            self.cluster.launch(node)
            wait_for(lambda: self.cluster.call(node, "/livez"), "the emptied node")

    def old_copy(self):
        cluster, (node, others) = self.cluster, self.victim()
        copy = cluster.copy_folder(node)
        # A copy from the node's last run is not recognised.
        cluster.kill(node)
        cluster.start()
        self.load.post_through(node)
        cluster.put_back(node, copy)
        with self.away(others) if self.draw("cut off at first") else nullcontext():
            cluster.launch(node)
            wait_for(lambda: cluster.call(node, "/livez"), "the old copy")

    def wrong_clock(self):
        cluster, (node, others) = self.cluster, self.victim()
        cluster.kill(node)
        with clock_ahead(cluster, self.draw("clock", YEAR, -YEAR)):
            cluster.start()
        cluster.insist("transfer-leader", node)
        self.load.await_claim()
        if cluster.run(["members", "remove", *others, "--yes"]).returncode == 0:
            raise AssertionError(f"the wrong clock of node {node} has become the only one")
        cluster.kill(node)
