"""Where a library may differ from the others, and why. An entry that is no longer true fails the suite."""

#: Fields of /openapi.json that no driver's answer can show.
UNSEEN = {
    "Job.duplicate": "only the answer to a post has it, which test_posts.py checks",
    "Job.partial": "only a replayed answer has it",
    "Job.gone": "only a replayed answer has it",
    "Job.may_be_outdated": "it needs a loss of the archive; each library has a test of its own",
    "Job.omitted_steps": "only lists have it",
    "Event.job": "it is the same as uuid",
    "Schedule.problem": "it needs a node that lacks the time zone",
    "Schedule.warning": "only the answer to setting a schedule has it",
}

#: Fields of /openapi.json that a library doesn't map.
OMITTED = {
    "python": {
        "Job.after_unknown_group": "the post logs a warning instead",
    },
    "swift": {},
    "typescript": {},
    "go": {},
}

#: Behaviour that was released before the suite. The tests expect the difference.
RELEASED = {
    "python": {
        "works before format 4": "it is older than format 4",
    },
    "swift": {
        "works before format 4": "it is older than format 4",
        "reads no durations": "it takes a Duration",
        "claims only known names": "its claims list the registered names",
        "passes no trace on": "it sends only the traceparent that a job is given",
    },
}


def differs(language, behaviour):
    assert any(behaviour in each for each in RELEASED.values()), f"no library differs in: {behaviour}"
    return behaviour in RELEASED.get(language, ())
