"""Has a program write the stored nodes with what format 6 added for unusual cases. Each is a cluster of its own.

`crowded` has been short of memory, so results have moved to the archive.

`unusual/held` has lost large details, which the folder `lost` still has. `unusual/test-clock` has a test clock. They are in a
folder of their own, since the tests of all other clusters back them up, and these refuse that.
"""

import lzma
import re
import shutil
from pathlib import Path

from Harness.cluster import Cluster
from jobboard._nodes import wait_for
from record_restored import ERASE
from record_stored import CLOCK, SETTINGS, WRITTEN, Writer, put_clock_ahead, record_writes
from releases import save
from scenarios import HOUR, get, post, run
from stored_boards import BALLAST
from stored_details import archived, large_job, text, whole
from stored_steps import CLAIMED, DAY, Board, Topic, job, names, phase

# Only `erase-purged` causes snapshots.
QUIET = {key: value for key, value in SETTINGS.items() if key not in ("snapshot_bytes", "finished_bytes")}
# The least that is allowed. Without `backlog_bytes`, large details count against it.
MEMORY = 64 << 20
# The results of a board that has less than 1 % of the memory stay.
RESULTS = {"short": 100, "long": 700_000}
PLACES = ("snapshot", "log")


def moved_results(board: Board) -> Topic:
    results = {name: text(board.name, f"result of {name}", length) for name, length in RESULTS.items()}
    return Topic(
        filling=[
            board.add(*results),
            board.claim_all(),
            *(board.act(name, "consume", {"who": "w1", "result": result}) for name, result in results.items()),
        ],
        reads=[board.list(shows=list(results.values())), board.read("short", shows=[results["short"]])],
        writes=[
            board.add("short", shows=['"duplicate": true']),
            board.add(job("dependant", ["short"])),
            board.read("dependant", "parents", shows=[results["short"]]),
            board.act("long", "purge"),
            board.list(),
        ],
    )


def results_in_memory(writer: Writer) -> int:
    lines = "\n".join(map(str, writer.perform(get("/metrics"))["out"]))
    return int(re.search(r'^jobboard_memory_used_bytes\{.*part="complete.*\} (\d+)', lines, re.MULTILINE)[1])


def record_crowded(program: Path, folder: Path) -> None:
    archive, ballast, packed = folder / "crowded.tar.xz", Board("ballast"), archived(Board("packed"))
    early, late = (moved_results(Board(place)) for place in PLACES)
    # With these, memory is full enough for results to move, and not so full that posts are refused.
    weights = [f"ballast-{number}" for number in range(int(0.875 * MEMORY) // len(BALLAST) + 1)]
    with Cluster(program, memory_bytes=MEMORY, **QUIET) as cluster:
        put_clock_ahead(cluster, CLOCK)
        writer = Writer(cluster.start())
        writer.do(*packed.filling, *(ballast.add(job(name, details=BALLAST)) for name in weights))
        writer.do(*early.filling)
        wait_for(lambda: results_in_memory(writer) < RESULTS["long"], "the first results to move")
        writer.do(ERASE)
        # This empties the cache, so the archive copies the next details compressed from their file.
        cluster.stop(1)
        cluster.start()
        writer.do(*packed.changes, *late.filling)
        wait_for(lambda: results_in_memory(writer) < RESULTS["long"], "the other results to move")
        writer.do(*(ballast.act(name, action) for name in weights for action in ("cancel", "purge")))
        writer.do(run("backup stored.backup"))
        expected = writer.record_reads([early, late, packed], about_nodes=[])
        writer.store(archive, (1,))
        (folder / "crowded.backup.xz").write_bytes(lzma.compress((cluster.folder / "stored.backup").read_bytes()))
    expected["writes"] = record_writes(program, archive, expected["reads"], [early, late, packed])
    save(folder / "crowded.expected.json.xz", expected)


def record_held(program: Path, folder: Path) -> None:
    """One job is held in the snapshot, and one by the log. The writes are for a node that has the lost files again."""
    archive, boards = folder / "held.tar.xz", list(map(Board, PLACES))
    topics = [
        Topic(
            reads=[board.list(shows=['"partial": true']), board.read("lost", "explain", shows=["details_lost"])],
            writes=[board.claim("lost", until=CLAIMED, **whole(board, "lost")), board.consume("lost")],
        )
        for board in boards
    ]
    with Cluster(program, **QUIET) as cluster:
        put_clock_ahead(cluster, CLOCK)
        writer, lost = Writer(cluster.start()), cluster.folder / "lost"
        lost.mkdir()
        for board in boards:
            # This drops the log. It may then refuse to go on, because of the job that is lost already.
            writer.do(board.add(large_job(board, "lost")), ERASE | {"shows": []})
            cluster.stop(1)
            for path in cluster.folder.glob("n1/details-0*"):
                # The node uses the numbers again.
                path.rename(lost / f"details-{100 + len(list(lost.iterdir())):08}")
            cluster.start()
            writer.do(board.read("lost", "explain", until="details_lost"))
        expected = writer.record_reads(topics, about_nodes=[])
        writer.store(archive, (1,), "lost")
    with Cluster.stored(program, archive) as cluster:
        writer = Writer(with_lost_files(cluster).start())
        expected["writes"] = [writer.record(step | {"varies": WRITTEN}) for step in phase("writes", topics)]
    save(folder / "held.expected.json.xz", expected)


def record_test_clock(program: Path, folder: Path) -> None:
    """The clock jumps past the end of a lease and of `max_run`, so the log prolongs both."""
    archive, board = folder / "test-clock.tar.xz", Board("log")
    jump = post("/v1/clock/advance", {"by_ms": 2 * DAY}, until='"reached": true')
    topic = Topic(reads=[board.list(shows=[CLAIMED, '"run_until"'])], writes=[board.consume("runs")])
    with Cluster(program, **QUIET) as cluster:
        put_clock_ahead(cluster, CLOCK)
        cluster.options.append("--test-clock")
        writer = Writer(cluster.start())
        writer.do(board.add(job("runs", max_run_ms=12 * HOUR)), board.claim_all(shows=names("runs")), jump)
        expected = writer.record_reads([topic], about_nodes=[])
        writer.store(archive, (1,))
    with Cluster.stored(program, archive) as cluster:
        cluster.options.append("--test-clock")
        writer = Writer(cluster.start())
        writer.confirm(expected["reads"])
        expected["writes"] = [writer.record(step | {"varies": WRITTEN}) for step in topic.writes]
    save(folder / "test-clock.expected.json.xz", expected)


def with_lost_files(cluster: Cluster) -> Cluster:
    shutil.copytree(cluster.folder / "lost", cluster.folder / "n1", dirs_exist_ok=True, copy_function=shutil.copy)
    return cluster


def record(program: Path, folder: Path) -> None:
    record_crowded(program, folder)
    (folder / "unusual").mkdir()
    record_held(program, folder / "unusual")
    record_test_clock(program, folder / "unusual")
