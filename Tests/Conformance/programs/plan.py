"""Turns a program into the details of its jobs, and into an index for the harness and the judge."""

from dataclasses import dataclass, field, replace

from Conformance.programs.generator import Block, Json, parallel, step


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


class Plan:
    def __init__(self, program: Json, label: str) -> None:
        self.program, self.label = program, label
        self.places: dict[str, Place] = {}
        #: For each child, the call that posts it.
        self.children: dict[str, Place] = {}
        #: For each child's compensation, that child's call.
        self.hooks: dict[str, Place] = {}
        #: The instruction that differs in the old code. There is at most one.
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
            if given["do"] == "loop":
                for number in range(given["times"]):
                    result += self._block(given["body"], f"{at}.{number}", place)
                continue
            if given["do"] == "beside":
                given = parallel([step(hold=True, until=f"{at}.b1.1")], [step(hold=True, beside=f"{at}.b0.0"), given["wait"]])
            result.append(self._instruction(given | {"at": at}, place))
        return result

    def _instruction(self, given: Json, place: Place) -> Json:
        at, kind = given["at"], given["do"]
        self.places[at] = place = replace(place, given=given)
        given.setdefault("name", place.site if kind in ("sleep", "wait", "first") else at)
        if kind == "wait":
            given.setdefault("signal", f"{place.site}-signal")
        if "key" in given:
            given["key"] = f"{self.label}-{given['key']}"

        def inner(block: Block, name: str, member_of: str | None = None) -> Block:
            inside = replace(place, within=(*place.within, at), site=f"{place.site}.{name}", member_of=member_of)
            return self._block(block, f"{at}.{name}", inside)

        if "waits" in given:
            given["waits"] = inner(given["waits"], "w", member_of=at)
        if "catch" in given:
            given["catch"] = inner(given["catch"], "catch")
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
        if given.keys() & {"was", "renamed", "old"}:
            given["was"], self.change = self._old_code(given, place), place
        return given

    def _old_code(self, given: Json, place: Place) -> Json:
        at = f"{given['at']}.was"
        if "renamed" in given:
            return given | {"name": f"{given['name']}-was"}
        if "was" in given:
            return self._instruction(given["was"] | {"at": at, "name": given["name"]}, replace(place, site=f"{place.site}.was"))
        # Both races have the same labels for the same waits and sides.
        old, new = ({key: [given[key][index] for index in given[code]] for key in ("waits", "sides")} for code in ("old", "new"))
        given |= new
        self.places[at] = replace(place, given={"do": "first", "at": at, "name": given["name"], **old})
        return self.places[at].given

    def _child(self, job: Json, label: str, call: Place) -> Json:
        self.children[label] = call
        return {"at": label, "body": self._block(job["body"], label, Place(label, site="s"))}
