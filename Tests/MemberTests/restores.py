"""Mistakes with a restore that is not meant to replace the cluster. Each leaves the cluster's three voters as they were."""

from Harness.machines import Machines
from jobboard._nodes import wait_for


def list_rehearsal(cluster: Machines, file: str, ids: list[int], listed: list[int], restart: bool, is_shared: bool) -> None:
    """The `listed` machines of a rehearsal with these `ids` get into the cluster file. `is_shared`: they get that file too."""
    with Machines(ids) as rehearsal:
        rehearsal.restore(cluster.folder / file)
        rehearsal.start().post_through(ids[0])
        for side in (cluster, rehearsal):
            side.await_notes(*side.nodes)
        entries = cluster.nodes | {node: rehearsal.nodes[node] for node in listed}
        misled = [node for node in cluster.nodes if node not in listed]
        if is_shared:
            rehearsal.use_entries(rehearsal.nodes | entries, *listed)
        cluster.use_entries(entries, *misled, restart=restart)
        for node in misled:
            cluster.await_rivals(node, listed)
        job = cluster.post_through(misled[0])
        cluster.use_entries(cluster.nodes, *misled)
        assert all(job in cluster.jobs_through(node) for node in cluster.nodes)


def abandon_restore(cluster: Machines, file: str, shared: int, new: list[int], has_met: bool, loses_disk: bool) -> None:
    """A restore onto the machine `shared` and two `new` ones is given up, and those reboot later."""
    others = [node for node in cluster.nodes if node != shared]
    cluster.kill()
    with Machines([shared, *new]) as restored:
        restored.nodes[shared] = restored.machines[shared] = cluster.nodes[shared]
        restored.write_file()
        generation = restored.restore(cluster.folder / file)
        restored.start().post_through(shared)
        for node in others if has_met else []:
            cluster.launch(node)
            cluster.await_stop(node)
        restored.kill()
        if has_met:
            cluster.refuse(2, f"by generation {generation}", "retire-generation", int(generation) + 1, f"n{others[0]}", "--yes")
            assert f"jobboard retire-generation {generation} " in cluster.succeed("resume-node", f"n{others[0]}").stderr
        # The only node that the restored machines can reach has to learn it from its peers.
        for node in others:
            cluster.succeed("retire-generation", generation, f"n{node}", "--yes")
        if loses_disk:
            cluster.move_away(shared)
        cluster.start()
        wait_for((cluster.folder / f"n{shared}/retired-{generation}").exists, "the note")
        cluster.kill()
        for node in new:
            restored.launch(node)
        restored.start(*new)
        cluster.launch(shared)
        for node in new:
            assert "was retired" in restored.await_stop(node)
        cluster.start()
