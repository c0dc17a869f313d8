"""The stages of a job, and the functions with which they begin."""

import re
from collections.abc import Sequence
from functools import cache

OTHER = "other"
#: Callgrind makes a job fifty times as long, and so multiplies the share of what a node does by the clock. All that these
#: functions call counts for this stage, which the total leaves out.
TIMERS = "timers and scrubbing"
#: In the order of a job's way. An instruction belongs to the innermost function on its stack that matches. A function that the
#: compiler has inlined counts for its caller.
STAGES = {
    "calls and tasks": r"JobboardClient\.|Outbox\.|ClientLoop\.|ClientStateMachine|swift_job_run|swift_task|swift_continuation",
    "sockets and turns": r"SelectableEventLoop\.run|EngineLoop\.|Engine\.step|Channel\b|PeerLink\.",
    "decode": r"(Command|Client)Codec\.(decode|request|response|read)|AppliedState\.commands\(in",
    "admit": r"Engine\.takeWrite|Engine\.takeExchange",
    "encode": r"(Command|Client)Codec\.append\(_:",
    "replicate": r"Replica\.step|PeerCodec\.|RecordCode\.",
    "compress and hash": r"BlockCodec\.(seal|parse|verify|payload)",
    "write the log": r"DiskWorker\.",
    "validate": r"CommandValidator\.",
    "plan": r"BoardMachine\.plan\(checked",
    "apply": r"Engine\.apply\(through|BoardMachine\.(apply|replay|exchange|commit)\(",
    "events": r"BoardMachine\.emit|RecentEvents\.append|EventPage\.append|AppliedState\.end",
    "answer": r"BoardMachine\.(outcome\(of|claimedJob)|ClientTable\.reply",
    "archive": r"Archive(Service|Worker)\.|Engine\.(recordEvents|storeFinished)|BoardMachine\.keepOnDisk",
    "snapshots": r"Snapshot(Worker|Service|Encoder)\.",
    "the load": r"Bench(Round|Level|Recorder)\.",
    OTHER: r"(?!)",
    TIMERS: r"(Engine|EngineLoop)\.(tick|tendArchive)\(|runIdleChecks|\.scrub\(|ArchiveService\.tend\(|HealthCheck",
}


@cache
def begun_by(function: str) -> str | None:
    return next((stage for stage, pattern in reversed(STAGES.items()) if re.search(pattern, function)), None)


def stage_of(stack: Sequence[str]) -> str:
    """`stack`: the names of functions, from the innermost one on."""
    begun = [stage for stage in map(begun_by, stack) if stage]
    return TIMERS if TIMERS in begun else next(iter(begun), OTHER)
