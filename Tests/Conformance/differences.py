"""Where a library may differ from the others, and why. An entry that is no longer true fails the suite."""

#: Fields of /openapi.json that no driver's answer can show.
UNSEEN = {
    "Job.duplicate": "only the answer to a post has it, which test_posts.py checks",
    "Job.partial": "only a replayed answer has it",
    "Job.gone": "only a replayed answer has it",
    "Job.may_be_outdated": "it needs a loss of the archive; each library has a test of its own",
    "Job.omitted_steps": "only lists have it",
    "Job.step_changes": "only a worker's cache sees it, which test_warm_workers.py checks",
    "Job.warnings": "only the answer to a restore or purge has it, and the libraries log it",
    "Event.job": "it is the same as uuid",
    "Schedule.problem": "it needs a node that lacks the time zone",
    "Schedule.warning": "only the answer to setting a schedule has it",
}

#: Swift's driver reads posts with the server's own table.
_FOR_COPIES = {"NewJob.group_inherited": "it is only for copying jobs"}

#: Fields of /openapi.json that a library doesn't map.
OMITTED = {
    "python": {
        **_FOR_COPIES,
        "Job.after_unknown_group": "the post logs a warning instead",
    },
    "swift": {},
    "typescript": _FOR_COPIES,
    "go": _FOR_COPIES,
}

#: Behaviour that isn't shared. The tests expect the difference.
BEHAVIOUR = {
    "python": {
        "copies a waiting claim": "its claim is a call with one answer, so no later claim can begin beside an overdue one",
    },
    "typescript": {
        "repeats a request that a proxy refuses": "as released",
    },
    "swift": {
        "speaks no HTTP": "it has the binary protocol, so its own tests play an older cluster",
        "reads no durations": "it takes a Duration",
        "claims only known names": "its claims list the registered names",
        "gives tasks no key": "it registers only handlers, and each job has its own options",
        "has slots for each handler": "its concurrency is that of one name, so a batch delays no other task",
        "passes no trace on": "it sends only the traceparent that a job is given",
    },
}

#: Where the workers' cores decide differently. The transcripts show each under its name. Swift doesn't run them.
DECISIONS = {
    "python": {
        "claims ahead": "a round trip for each slot would limit its short tasks",
        "has a quarantine": "one task can kill its process, and all claims with it",
        "delays unknown names in Django's worker and in run_until_idle": "Django's tasks can't be listed, and tests expect it",
        "reports a run whose claim is lost": "the cluster refuses that, and the worker then warns that the job may run again",
        "keeps the claim of a stuck handler that keeps its slot": "only the worker's command can end it, as released",
        "stops if a consume is forbidden": "as released",
        "ends at any outage in which it could be idle": "as released",
        "interrupts no handler at the end of the grace period": "it can't interrupt a thread; closing the loop cancels the rest",
        "gives its last reports 2 s instead of 5 s": "as released",
    },
    "typescript": {
        "frees the slot of a handler that is stuck after losing its claim": "a promise that never settles costs nothing",
        "reports a stuck handler that keeps its slot": "it frees as many slots as it has, and another worker may run the job",
        "fails a job whose earlier run is stuck": "its freed slot would take the job again and again",
        "repeats its reports sooner, and claims meanwhile": "its reports are separate calls, which take no slot",
        "backs off up to 2 s, and starts over only after 20 s without an error": "as released",
        "keeps the outcome of a forbidden consume": "the role for its follow-ups may yet be granted",
    },
    "go": {
        "keeps the slot of a stuck handler": "its goroutine may still use a processor; Python and TypeScript free the slot",
        "abandons a job whose earlier run is stuck": "another worker can run it; Python starts it again",
        "abandons each job at the end of the grace period": "the others leave that to closing the session",
        "repeats a claim that meets a quota or a read-only cluster": "as released",
        "outlasts an outage when it runs until it is idle": "only tests run it so, and their context ends it",
    },
}

#: Where the replay cores decide differently. A library's differences.txt shows each under its name, beside a shared case.
REPLAY = {
    "swift": {
        "records a wait early only beside a working step": "without one, the suspension follows at once",
        "refuses a longer list at once": "it leaves a mark when it calls a list in parts",
        "takes a failed attempt to have passed a race": "the job has gone on from the winner, which it keeps",
        "refuses an unstored step again in the same way": "as released",
        "matches the waits of one name by their order": "it refuses a name that two branches share",
        "lists the awaited steps in the order of the requests": "any of them wakes the job",
        "starts each branch at the job's beginning": "it can't tell which task has started another",
    },
    "typescript": {
        "tells equal waits apart by their recorded order": "its branches get their outcomes in that order",
        "gives back no signal for a wait that is not recorded": "such a wait has taken none",
    },
    "go": {
        "refuses a longer list at once": "it gives the other branches their time before the request",
        "suspends a job without branches at once": "nothing else can have work",
        "keeps a signal that an earlier run has gone on after": "that run has received it",
        "hands out settled waits in their recorded order": "the branches then go on as they did at first",
        "holds a job for a wait that followed an unrecorded error": "it can't tell that from a changed signal",
    },
}


def differs(language, behaviour):
    assert any(behaviour in each for each in BEHAVIOUR.values()), f"no library differs in: {behaviour}"
    return behaviour in BEHAVIOUR.get(language, ())
