"""Stored state that format 3 added: results, pins, purges, parents and batches.

A board with `keep_complete` 1 forgets a job when the next one is consumed. It is then only on disk, unless it is pinned.
"""

from stored_steps import CLAIMED, FORGOTTEN, NOT_FOUND, TRASHED, Board, Topic, job, names, total

ONE_IN_MEMORY = {"keep_complete": 1}
IN_MEMORY = {"shows": ['"state": "COMPLETE"', '"details": null']}


def on_disk(name):
    """Only the disk has the details of a complete job."""
    return {"shows": ['"state": "COMPLETE"', f'"details": {{"of": "{name}"}}']}


def results(board):
    return Topic(
        filling=[
            board.post("set", ONE_IN_MEMORY),
            board.add("disk", "pinned", "held", "memory", "other"),
            board.add(job("needs", ["pinned"]), job("holds", ["held"]), job("keeps", ["memory"])),
            board.trash("holds"),
            board.add("stepped"),
            board.claim("stepped"),
            board.act("stepped", "extend", {"who": "w1", "checkpoint": {"step": 2}}),
            board.consume("stepped"),
            *board.finish("disk", "pinned", "held", "memory"),
            # The leader finds this parent on its disk, and puts it into the command.
            board.add(job("late", ["disk"])),
        ],
        reads=[
            board.list(shows=names("pinned", "held", "memory")),
            board.read("disk", **on_disk("disk")),
            *(board.read(name, **IN_MEMORY) for name in ("pinned", "held", "memory")),
            board.read("stepped", "stored", shows=['"checkpoint": {"step": 2}']),
            board.read("memory", "stored", **on_disk("memory")),
            board.read("needs", "parents", shows=names("pinned")),
            board.read("late", "parents", shows=names("disk")),
            board.read("pinned", "dependants", shows=names("needs")),
            board.read("disk", "dependants", shows=names("late")),
        ],
        writes=[
            # Each pin holds until its dependant is consumed or purged.
            *board.finish("other"),
            board.list(shows=names("pinned", "held", "memory")),
            *board.finish("needs"),
            board.act("holds", "purge"),
            board.list(shows=names("memory")),
            board.read("pinned", **on_disk("pinned")),
            board.read("held", **on_disk("held")),
            board.add(job("new", ["disk"])),
            board.read("new", "parents", shows=names("disk")),
        ],
    )


def purges(board):
    """A purge hides a job wherever it is."""
    gone = ("from-disk", "from-memory", "by-log", "twice")
    return Topic(
        filling=[
            board.post("set", ONE_IN_MEMORY),
            board.add(*gone, "spare", "last"),
            *board.finish("from-disk", "by-log", "twice", "spare", "from-memory"),
            board.act("from-memory", "purge"),
            board.act("from-disk", "purge"),
            # The purge of a trashed job also hides the earlier one with its id.
            board.add("twice"),
            board.trash("twice"),
            board.act("twice", "purge"),
            *board.finish("last"),
        ],
        changes=[board.act("by-log", "purge")],
        reads=[board.list(), *(board.read(name, shows=[NOT_FOUND]) for name in gone), board.read("spare", **on_disk("spare"))],
        writes=[
            *(board.add(job("new", [name]), shows=[NOT_FOUND]) for name in gone),
            board.act("spare", "purge"),
            board.read("spare", shows=[NOT_FOUND]),
        ],
    )


def purge_all(board):
    """A purge of all complete jobs hides those that were only on disk, and no later ones."""
    return Topic(
        filling=[
            board.post("set", ONE_IN_MEMORY),
            board.add("below", "purged", "above", "last"),
            *board.finish("below", "purged"),
            board.post("bulk", {"action": "purge", "filter": "state=complete"}),
            board.bulk(until="DONE"),
            *board.finish("above", "last"),
        ],
        reads=[board.list(), board.read("below", shows=[NOT_FOUND]), board.read("above", **on_disk("above"))],
        writes=[board.add(job("new", ["below"]), shows=[NOT_FOUND]), board.add(job("new", ["above"]))],
    )


def parents(board):
    """This board shares the memory for complete jobs."""
    children = ("child", "follow-up", "joins", "follows-key", "anyway")
    return Topic(
        filling=[
            board.add("done", "runs", "poster", "erased", "bad", job("holder", key="k")),
            board.add(job("child", ["runs", "done"]), job("orphan", ["erased"]), job("anyway", ["bad"], after_failed="run")),
            board.add(job("duplicate", key="k"), job("follows-key", ["duplicate"])),
            *board.finish("done", "erased"),
            board.claim("runs"),
            board.claim("poster"),
            board.act("poster", "consume", {"who": "w1", "result": 7, "post": [job("follow-up"), job("joins", ["runs"])]}),
            board.act("erased", "purge"),
            board.trash("bad"),
            board.act("bad", "purge"),
        ],
        reads=[
            board.list(shows=['"posted_by"', '"parents"']),
            board.read("done", **IN_MEMORY),
            *(board.read(name, "parents") for name in children),
            board.read("orphan", "parents", shows=[FORGOTTEN]),
            board.read("runs", "dependants", shows=names("child", "joins")),
            board.read("poster", "dependants", shows=names("follow-up", "joins")),
        ],
        writes=[
            board.claim_all(shows=names("follow-up", "anyway", "orphan", "holder")),
            board.consume("runs"),
            board.consume("holder"),
            board.claim_all(shows=names("child", "joins", "follows-key")),
            # Without a memory, the board has only the pinned jobs left.
            board.post("set", {"keep_complete": 0}),
            board.list(shows=names("done", "poster")),
            *(board.read(name, "parents") for name in children),
        ],
    )


def batches(board):
    def parts(group, *numbers):
        return [job(f"{group}-{number}", group=group) for number in numbers]

    def after(group, name=None):
        return job(name or f"after-{group}", after_group=group)

    return Topic(
        filling=[
            board.post("set", ONE_IN_MEMORY),
            board.add(*parts("closed", 1, 2), *parts("idle", 1), *parts("open", 1), *parts("broken", 1, 2), *parts("retried", 1)),
            *board.finish("closed-1", "closed-2", "idle-1", "open-1"),
            board.add(after("closed"), after("open", "earlier"), after("broken"), after("retried"), after("unknown")),
            # The group's second batch, which is open.
            board.add(*parts("open", 2, 3), after("open"), "last"),
            *board.finish("open-2", "last"),
            board.trash("broken-1"),
            board.act("broken-1", "purge"),
            # A part that was purged does not count against a dependant that was restored since.
            board.trash("retried-1"),
            board.add(*parts("retried", 2)),
            board.act("retried-1", "purge"),
            board.act("after-retried", "restore"),
        ],
        reads=[
            board.list(shows=['"parent_group"', '"after_unknown_group": true', *names("open-1", "open-2")]),
            board.read("after-closed", "parents", shows=[total(2), *names("closed-1", "closed-2")]),
            board.read("earlier", "parents", shows=[total(1), *names("open-1")]),
            board.read("after-open", "parents", shows=[total(2), *names("open-2", "open-3")]),
            board.read("after-broken", "parents", shows=[total(2), '"gone": true']),
            board.read("after-unknown", "parents", shows=[total(0)]),
            board.read("open-2", "dependants", shows=names("after-open")),
        ],
        writes=[
            # A new part begins a batch in `closed`, and joins those of `open` and `idle`.
            board.add(*parts("closed", 3), *parts("open", 4), *parts("idle", 2), after("closed", "next"), after("idle")),
            board.read("next", "parents", shows=[total(1), *names("closed-3")]),
            board.read("after-idle", "parents", shows=[total(2), *names("idle-1", "idle-2")]),
            *board.finish("open-3"),
            board.claim("after-open", shows=['"reason": "after"']),
            *board.finish("open-4", "broken-2", "retried-2"),
            board.claim("after-open"),
            board.read("after-open", "parents", shows=[total(3)]),
            board.read("after-broken", shows=[TRASHED, "dependency failed"]),
            board.claim("after-retried", shows=[CLAIMED]),
        ],
    )


def topics(place):
    return [topic(Board(f"{place}-{topic.__name__}")) for topic in (results, purges, purge_all, parents, batches)]
