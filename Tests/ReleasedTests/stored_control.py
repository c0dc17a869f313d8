"""Stored state that format 3 added: cancelled jobs, time limits, checkpoints, outcomes of schedules, and kept answers."""

from scenarios import DETAILS, HOUR, get
from session_commands import cancel, consume, together
from stored_steps import CLAIMED, DAY, LOST, TRASHED, Board, Topic, id_of, job, names

# Long enough for the recorder to have a snapshot taken meanwhile, also on a busy machine.
SECONDS = 12
BULK_JOBS = [f"job-{number}" for number in range(SECONDS + 1)]
RAN_TOO_LONG = "max_run exceeded"


def cancelled(board):
    return Topic(
        filling=[
            board.add("runs", "root", job("returns", ["root"]), job("stays", ["root"]), job("also", ["returns"])),
            board.claim("runs"),
            *(board.act(name, "cancel") for name in ("runs", "root", "stays")),
        ],
        reads=[board.list(shows=['"cancelled"', '"dependency failed"'])],
        writes=[
            board.consume("runs", shows=["not_claimed"]),
            board.act("root", "restore-with-dependants"),
            board.read("stays", shows=[TRASHED]),
            *board.finish("root", "returns", "also"),
        ],
    )


def limits(board):
    return Topic(
        filling=[
            board.add(job("short", max_run_ms=1000, max_failures=1), job("long", max_run_ms=12 * HOUR)),
            board.add(job("ends", max_run_ms=SECONDS * 1000, max_failures=1)),
            board.claim("long"),
        ],
        starts=[board.claim("ends")],
        pending=[board.read("ends", shows=[CLAIMED])],
        settled=[board.read("ends", until=RAN_TOO_LONG)],
        reads=[board.list(shows=['"max_run_ms"', '"run_until"', RAN_TOO_LONG])],
        writes=[
            board.act("long", "extend", {"who": "w1", "lease_ms": 2 * DAY}, shows=['"run_until"']),
            board.claim("short", varies=["run_until"]),
            board.get(f"jobs/{id_of('short')}?wait_ms=30000", shows=[TRASHED, RAN_TOO_LONG]),
        ],
    )


def checkpoints(board):
    def save(name, value):
        return board.act(name, "extend", {"who": "w1", "lease_ms": DAY, "checkpoint": value})

    saved = {"shows": ['"checkpoint": {"words"']}
    return Topic(
        filling=[
            board.add("runs", "failed", "replaced"),
            board.claim_all(),
            *(save(name, DETAILS) for name in ("runs", "failed", "replaced")),
            board.act("failed", "abandon", {"who": "w1", "failure": "broke", "delay_ms": 0}),
        ],
        changes=[save("replaced", 2)],
        reads=[
            board.list(),
            *(board.read(name, **saved) for name in ("runs", "failed")),
            board.read("replaced", shows=['"checkpoint": 2']),
        ],
        writes=[board.act("runs", "abandon", {"who": "w1"}), board.claim("runs", **saved), board.claim("failed", **saved)],
    )


def turns(board):
    """A job that has failed keeps its turn at a later delay, and so comes before one that was posted since."""
    return Topic(
        filling=[
            board.post("set", {"retry_order": "last"}),
            board.add("keeps", "before"),
            board.claim("keeps"),
            board.act("keeps", "abandon", {"who": "w1", "failure": "broke", "delay_ms": 0}),
            get(board.path, until='"ready": 2'),
            board.add("behind"),
            board.claim("keeps"),
        ],
        starts=[board.act("keeps", "abandon", {"who": "w1", "delay_ms": SECONDS * 1000})],
        pending=[get(board.path, shows=['"ready": 2'])],
        settled=[get(board.path, until='"ready": 3')],
        reads=[board.list()],
        writes=[board.post("claim", {"who": "w1"}, shows=names(name)) for name in ("before", "keeps", "behind")],
    )


def schedules(board):
    def claim(name, **more):
        return board.post("claim", {"who": "w1", "lease_ms": DAY, "name": name, "wait_ms": 30_000}, shows=[CLAIMED], **more)

    def run(name, action, **body):
        end = board.post(f"jobs/{{uuid}}/{action}", {"who": "w1", **body})
        return [board.post(f"schedules/{name}/run", {}), claim(name), end]

    fail = board.post("jobs/{uuid}/abandon", {"who": "w1", "failure": "broke", "delay_ms": DAY})
    pause, resume = (board.post(f"schedules/often/{verb}", {}, varies=["out"]) for verb in ("pause", "resume"))
    kinds = ("complete", "failed", "trashed")
    return Topic(
        filling=[
            *(board.post(f"schedules/{name}/set", {"cron": "@yearly", "job": {"name": name}}) for name in kinds),
            *run("complete", "consume"),
            *run("failed", "consume"),
            *run("failed", "abandon", failure="broke", delay_ms=DAY),
            *run("trashed", "trash"),
            # The second run supersedes the first, and then fails too.
            board.post("schedules/often/set", {"every_ms": 1000, "overlap": "skip", "job": {"name": "often"}}),
            claim("often"), fail, claim("often"), pause,
            board.get("jobs?state=CLAIMED&name=often"), fail,
        ],
        reads=[board.list(shows=["superseded"]), board.get("schedules", shows=[f'"kind": "{kind}"' for kind in kinds])],
        writes=[
            resume,
            claim("often", varies=["uuid", "scheduled_for"]),
            board.get("schedules/often", shows=['"kind": "trashed"'], varies=["time", "next?", "last_run", "missed", "skipped"]),
        ],
    )


def slow_bulk(board, filling, request, pending, shows, writes):
    """It changes one job a second, so the entries after the snapshot need what the snapshot says about it."""
    return Topic(
        filling=filling,
        starts=[board.post("bulk", {"filter": "name^=job", "rate": 1, **request})],
        pending=[pending],
        settled=[board.bulk(until="DONE")],
        reads=[board.list(), board.bulk(shows=[shows])],
        writes=writes,
    )


def bulk_retry(board):
    dependants = [job(f"after-{name}", [name]) for name in BULK_JOBS]
    last = dependants[-1]["name"]
    return slow_bulk(
        board,
        filling=[board.add(*BULK_JOBS, *dependants), *map(board.trash, BULK_JOBS)],
        request={"action": "retry", "with_dependants": True},
        pending=board.read(last, shows=[TRASHED]),
        shows='"with_dependants": true',
        writes=board.finish(BULK_JOBS[-1], last),
    )


def bulk_cancel(board):
    return slow_bulk(
        board,
        filling=[board.add(*BULK_JOBS), board.claim_all()],
        request={"action": "cancel"},
        pending=board.read(BULK_JOBS[-1], shows=[CLAIMED]),
        shows='"action": "cancel"',
        writes=[board.consume(BULK_JOBS[-1], shows=["not_claimed"])],
    )


def repeats(board):
    """A request that is repeated gets its first answer, although it would get another one now."""

    def key(name):
        return {"headers": {"Idempotency-Key": f"{board.name}-{name}"}}

    keyed = [
        board.post("jobs", {"name": "once"}, **key("post")),
        board.act("stopped", "cancel", **key("cancel")),
        board.act("saved", "extend", {"who": "w1", "lease_ms": DAY, "checkpoint": 1}, **key("extend")),
    ]
    # A refusal is logged and kept only if the leader could not foresee it.
    session, too_late = id_of(board.name), cancel(board.name, id_of("raced"))
    return Topic(
        filling=[
            board.add("stopped", "saved", "raced"),
            board.claim_all(),
            *keyed,
            board.act("stopped", "restore"),
            board.act("saved", "extend", {"who": "w1", "lease_ms": DAY, "checkpoint": 2}),
            together(session, consume(board.name, id_of("raced"), "w1", "1"), too_late, shows=["unclaimable"]),
            board.act("raced", "purge"),
        ],
        reads=[board.list()],
        writes=[
            *(step | {"shows": ['"idempotency-replayed": "true"']} for step in keyed),
            board.post("jobs", {"name": "other"}, shows=["idempotency_key_reused"], **key("post")),
            board.list(),
            board.read("saved", shows=['"checkpoint": 2']),
            together(session, too_late, sequence=2, repeated=True, shows=["unclaimable"], **LOST),
        ],
    )


def topics(place):
    kinds = (cancelled, limits, checkpoints, turns, schedules, bulk_retry, bulk_cancel, repeats)
    return [topic(Board(f"{place}-{topic.__name__}")) for topic in kinds]
