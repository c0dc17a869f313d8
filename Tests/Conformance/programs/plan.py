"""Turns a program into the details of its jobs, and into an index for the harness and the judge."""

from dataclasses import dataclass, field, replace

from Conformance.programs.generator import Block, Json, parallel, step

#: In a wordy program, this lengthens signals and the results of plain steps, so that workers keep the job's steps.
PADDING = "-" + "x" * 2048


def label_of(details: Json) -> str:
    """A child of the task `echo` has its label as its value."""
    return str(details.get("at") or details["value"])


@dataclass(frozen=True)
class Place:
    """Where an instruction or a job is."""

    #: The label of its job; for a job, of its caller.
    job: str
    #: How often its job has continued before.
    round: int = 0
    #: The labels of the instructions that enclose it in its job, outermost first.
    within: tuple[str, ...] = ()
    #: The `race` or `first` that it is one of the waits of.
    member_of: str | None = None
    #: Its label if loops had one round. Waits are named after that.
    site: str = ""
    given: Json = field(default_factory=dict)
    #: The labels of the steps among those that enclose it.
    steps: tuple[str, ...] = ()
    #: The innermost branch or `catch` around it in its job, if any. What is emitted there has an order.
    strand: str = ""
    topic: str = "main"
    is_in_branch: bool = False


class Plan:
    def __init__(self, program: Json, label: str) -> None:
        self.program, self.label = program, label
        self.padding = PADDING if program.get("wordy") else ""
        self.places: dict[str, Place] = {}
        #: For each child, the call that posts it.
        self.children: dict[str, Place] = {}
        #: For each child's compensation, that child's call.
        self.hooks: dict[str, Place] = {}
        #: The instruction that differs in the old code. There is at most one, except for one that is added before it.
        self.change: Place | None = None
        self.details = {"at": label, "body": self._block(program["body"], label, Place(label, site="s"))}
        #: The label and details of a job that calls the same child.
        self.rival_label = f"{label}.rival"
        calls = [place.given | {"at": f"{self.rival_label}.0"} for place in self.places.values() if "key" in place.given]
        self.places |= {each["at"]: Place(self.rival_label, given=each) for each in calls}
        self.rival = {"at": self.rival_label, "body": calls} if calls else None

    def calls_above(self, job: str) -> list[Place]:
        """The calls that lead to a job, innermost first."""
        return [self.children[job], *self.calls_above(self.children[job].job)] if job in self.children else []

    def _block(self, block: Block, prefix: str, outer: Place) -> Block:
        result = []
        for index, given in enumerate(block):
            at, place = f"{prefix}.{index}", replace(outer, site=f"{outer.site}.{index}")
            if "shared" in given:
                at, place = f"{prefix.rpartition('.')[0]}.{given['shared']}", replace(outer, site=given["shared"])
            if "emits" in given:
                result.append(self._instruction({"do": "emit", "at": f"{at}.e"}, place))
            if given["do"] == "loop":
                for number in range(given["times"]):
                    result += self._block(given["body"], f"{at}.{number}", place)
                continue
            if given["do"] == "beside":
                given = parallel([step(hold=True, until=f"{at}.b1.1")], [step(hold=True, beside=f"{at}.b0.0"), given["wait"]])
            is_plain = given["do"] == "step" and given.keys() <= {"do", "ms", "emits"}
            result.append(self._instruction(given | ({"at": at + self.padding, "name": at} if is_plain else {"at": at}), place))
        return result

    def _instruction(self, given: Json, place: Place) -> Json:
        at, kind = given["at"], given["do"]
        self.places[at] = place = replace(place, given=given)
        given.setdefault("name", place.site if kind in ("sleep", "wait", "first") else at)
        if kind == "wait":
            given.setdefault("signal", given["name"] if "request" in given else f"{place.site}-signal")
        if kind == "emit":
            # Waiting for the cluster outside a step would give the branches another order in each run.
            given |= {"topic": place.topic, "progress": not place.is_in_branch}
        if "key" in given:
            given["key"] = f"{self.label}-{given['key']}"

        def inner(block: Block, name: str, member_of: str | None = None) -> Block:
            inside = replace(place, within=(*place.within, at), site=f"{place.site}.{name}", member_of=member_of)
            if name in ("opening", "body") and kind == "step":
                # A step that only one code has runs when that code gets the job, which may have gone further by then.
                strand = at if given.keys() & {"added", "removed"} else place.strand
                inside = replace(inside, steps=(*place.steps, at), strand=strand)
            elif name == "catch" or kind == "parallel":
                # After a restore, a job may not come to a `catch` again.
                topic = place.topic if "one_topic" in given else f"{at}.{name}"
                inside = replace(inside, strand=f"{at}.{name}", topic=topic, is_in_branch=place.is_in_branch or name != "catch")
            return self._block(block, f"{at}.{name}", inside)

        if "streams" in given:
            given["opening"] = inner([{"do": "emit"}] * 2, "opening")
        if "waits" in given:
            given["waits"] = inner(given["waits"], "w", member_of=at)
        for key in ("body", "catch"):
            if key in given:
                given[key] = inner(given[key], key)
        for key in ("branches", "sides"):
            if key in given:
                given[key] = [inner(block, f"{key[0]}{index}") for index, block in enumerate(given[key])]
        if kind == "continue":
            onward = Place(place.job, place.round + 1, site=f"{place.site}.next")
            given["job"] = {"at": place.job, "body": self._block(given["job"]["body"], f"{at}.next", onward)}
        elif kind == "call":
            given["job"] = self._child(given["job"], f"{at}.j", place)
        elif kind == "post":
            given["job"] = {"at": f"{at}.j", "body": []}
        elif kind == "call_all":
            given["jobs"] = [self._child(job, f"{at}.j{index}", place) for index, job in enumerate(given["jobs"])]
        if given.get("hook"):
            given["hook"], self.hooks[f"{at}.hook"] = f"{at}.hook", place
        if given.keys() & {"was", "renamed", "old", "extra", "added", "removed"}:
            self.change = place
            return self._in_both_codes(given, place)
        return given

    def _in_both_codes(self, given: Json, place: Place) -> Json:
        """Returns the instruction of the new code, whose `was` is that of the old code."""
        if "added" in given or "removed" in given:
            absent = {"do": "block", "at": given["at"], "body": given.get("sides", [[], []])["removed" in given]}
            return given | {"was": absent} if "added" in given else absent | {"was": given}
        given["was"] = self._old_code(given, place)
        return _with_extra(given) if "extra" in given else given

    def _old_code(self, given: Json, place: Place) -> Json:
        at = f"{given['at']}.was"
        if "renamed" in given:
            return given | {"name": f"{given['name']}-was"}
        if "was" in given:
            return self._instruction(given["was"] | {"at": at, "name": given["name"]}, replace(place, site=f"{place.site}.was"))
        if "old" not in given:
            return dict(given)
        # Both codes have the same labels for the same members and sides.
        keys = [key for key in ("waits", "sides", "jobs") if key in given]
        old, new = ({key: [given[key][index] for index in given[code]] for key in keys} for code in ("old", "new"))
        given |= new
        self.places[at] = replace(place, given={"do": given["do"], "at": at, "name": given["name"], **old})
        return self.places[at].given

    def _child(self, job: Json, label: str, call: Place) -> Json:
        self.children[label] = call
        if "task" in call.given:
            return {"value": label}
        return {"at": label, "body": self._block(job["body"], label, Place(label, site="s"))}


def _with_extra(given: Json) -> Json:
    """Its children get one more argument."""
    if "waits" in given:
        return given | {"waits": [_with_extra(each) for each in given["waits"]]}
    if "jobs" in given:
        return given | {"jobs": [job | {"extra": True} for job in given["jobs"]]}
    return given | {"job": given["job"] | {"extra": True}}
