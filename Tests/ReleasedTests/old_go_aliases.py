"""Gives a release's Go tests from inside the package jobboard today's private names, for old_clients.py.

Much of what they use is now in internal packages. Go has no alias for a field or a method, so each test moves to the package of
its subject, and its text gets today's names.
"""

import re
from collections import defaultdict
from pathlib import Path

INTERNAL = "jobboard.example/jobboard.git/Clients/go/internal"
NOT_CODE = r"""(`[^`]*`|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\])'|//.*)"""

#: The package of each file or test that has moved, or that stays although its file has moved.
FOLDERS = {
    "core_test.go": "internal/worker",
    "TestOnlyAnOpenStepOfAJobWithOnTrashHoldsUpItsCompensation": "jobboard",
    "TestALostChildReportsItsEndForItsCallersCompensation": "jobboard",
    "silence_test.go": "internal/transport",
    "TestAClaimIsNoStrayWhileARequestThatMayBringItIsInFlight": "jobboard",
    "TestCallsBeginAtTheLeaderUnlessItIsSilentOrHasFailed": "internal/transport",
    "TestOnlyABusyClientOpensASequenceAndARefusalStopsIt": "internal/transport",
    "TestStepsAreSplitByBoardAndCountWithChildrenFirst": "internal/replay",
    "TestChildrenWithoutAMatchTakeTheStepsThatAreLeft": "internal/replay",
    "TestAReplayWaitsOnlyOnceForResultsThatNoBranchAsksFor": "internal/replay",
}

CORE_NAMES = (
    "action|boardsDelay|claimAnswer|claimRequest|consume|doClaim|doEnd|doGather|doReport|doStart|doStopClaims|ending|fail|"
    "finishedRun|reportAnswer|reportRequest|suspend|tickInterval|work"
)
CORE_MEMBERS = (
    "action|body|cause|claim|claimErr|claimFailed|claimed|concurrency|count|delay|endings|errs|failures|finished|gathered|"
    "grace|hasTask|isOver|job|kind|lost|names|next|reported|sent|stop|taskNames|tick|timedOut|untilIdle|work|works"
)
STEP_FIELDS = r"\b(name|board|race|body)(?=: )"

#: For each folder, patterns for the whole text and what replaces them.
SUBSTITUTIONS = {
    "internal/replay": {"StepInfo": "Step", "&JobInfo": "Claim", "stepBatches": "Batches"},
    "internal/transport": {r"\bp pace\b": "p pace.Pace", "shortestSilence": "pace.ShortestSilence"},
    "internal/worker": {
        "newWorkerCore": "NewCore", "workerCore": "Core", "workerSettings": "Settings", "JobInfo": "Job",
        r"&Error\{Code: Err": "&wire.Error{Code: wire.", r"\*Error\b": "*wire.Error", "ErrClosed": "wire.ErrClosed",
        r"\br\.err\b": "r.Err", r"\{true, err\}": "{true, err.Public()}",
        r"\[\]NewJob\{.*After.*": "[]FollowUp{{HasParents: true}}",
        # The test of the core's purity lists its files and their imports. The core has since taken in its errors.
        "core_(?=claims|names|outcomes|reports)": "", 'ending pace"': 'ending refusals ../pace/pace"', r"\\\.run\\": r"\\.Run\\",
        r"\.\*/jsontext": "cmp|context|errors|fmt|.*/(jsontext|pace|replay|wire)",
    },
    "jobboard": {
        r"&Error\{Code: Err": "&wire.Error{Code: wire.", r"&Error\{Code: Code": "&wire.Error{Code: wire.Code",
        r"&Error\{Code: each\.code": "&wire.Error{Code: wire.Code(each.code)", r"(\]|\) )\*Error\b": r"\1*wire.Error",
        r'\(&reply\{status: 200, body: (.*)\}\)\.read\("", beat\), .*': r"json.Unmarshal(\1, beat), nil)",
        r'(job := |suspend\()&JobInfo(?=\{Board: "b"\}|\{\})': r"\1&worker.Job",
        r"(\[\]NewJob\{NewTask.*\})\)\n": r"followUpsOf(\1))\n", "stepBatches": "replay.Batches",
        r"&run\{(job: .*)\}(?=\n|, now)": r"oldRun{\1}.today()", r"\[\]\*run\{": "[]oldRun{",
        r"r\.holdsUp": "r.today().flow.holdsUp", r"r\.owesEnd": "r.flow.owesEnd",
        r"work\{job: job, run: r,": "work{Job: &r.held, Run: r, Kept: keptOutcome(job),", r"\.run\.": ".Run.(*run).",
        r"finishedRun\{each, ": "finishedRun{Work: each, Ending: ",
        r"h\.delay\(failures\)": "h.backoff(failures+1, nil)",
        r"a\.claim\.pause\(\)": "claimPause(a.claim)", r"\.core\.err\b": ".core.Err", r"\.report\)": ".Report)",
        r"w\.core\.settings\.grace": "lastSettings.Grace", r"\bworkerCore": "worker.Core", "workerSettings": "worker.Settings",
    },
}
#: For each folder, patterns for the names that are now exported, and the package that they need in front.
EXPORTED = {
    "internal/replay": {rf"{STEP_FIELDS}|\b(newStep|maxStepsAtOnce)\b": ""},
    "internal/transport": {r"\b(sample|threshold)\b": ""},
    "internal/worker": {
        rf"\b({CORE_NAMES}|{CORE_MEMBERS}|claimOverdue|cleanUp|closed|holdsUpCompensation|maxOverdue|mayBeOverdue|otherwise|"
        r"overtime|recoversStrays|report|sessionIs|wait|windUpTime)\b": "",
    },
    "jobboard": {
        rf"(?<![.\w])({CORE_NAMES})\b(?! \*)": "worker.",
        r"\b(newStep|versionPrefix)\b": "replay.",
        # Of these, a run and the tests' own types still have some in lower case.
        rf"(?<=\.)(?<!\b[hrw]\.)({CORE_MEMBERS})\b|(?<=\br\.)(count|endings|names)\b": "",
        rf"{STEP_FIELDS}|\b(claimErr|concurrency|errs|grace|hasTask|sent|taskNames|untilIdle|works)(?=: )": "",
    },
}
#: What each folder with tests gets in a file of its own.
HELPERS = """
var quiet = testing_aids.Quiet

var expect = testing_aids.Equal
"""
ALIASES = """
type openStep struct{}

// oldRun has the fields that are now in the parts of a run.
type oldRun struct {
    job *JobInfo
    loop *workerLoop
    handler *handler
    openSteps map[string]openStep
    isUnreported bool
}

func (o oldRun) today() *run {
    r := &run{claim: claim{job: o.job, loop: o.loop, held: o.job.forCore()}, handler: o.handler}
    r.flow.claim = &r.claim
    r.flow.isUnreported = o.isUnreported
    for name := range o.openSteps {
        r.flow.makeCore()
        r.flow.core.RunStep(&r.flow.root.own, name, "", time.Time{})
    }
    return r
}

var lastSettings worker.Settings

func newWorkerCore(settings worker.Settings, log *slog.Logger) *worker.Core {
    lastSettings = settings
    return worker.NewCore(settings, log)
}
"""
IMPORTS = {name: f'"{INTERNAL}/{name}"' for name in ("pace", "replay", "wire", "worker")}
IMPORTS |= {"testing_aids": f'testing_aids "{INTERNAL}/expect"', "json": '"encoding/json"', "slog": '"log/slog"'}
IMPORTS |= {"time": '"time"'}


def with_todays_names(text: str, folder: str) -> str:
    for old, new in SUBSTITUTIONS[folder].items():
        text = re.sub(old, new, text)
    # The even pieces are code.
    pieces = re.split(NOT_CODE, text)
    for pattern, package in EXPORTED[folder].items():
        for index in range(0, len(pieces), 2):
            pieces[index] = re.sub(pattern, lambda name, front=package: front + name[0][0].upper() + name[0][1:], pieces[index])
    return "".join(pieces)


def write_file(file: Path, code: str, paths: list[str]) -> None:
    """`paths`: the imports of the file that the code comes from."""
    known = IMPORTS | {path.removesuffix("/v2").rpartition("/")[2]: f'"{path}"' for path in paths}
    used = set(re.findall(r"(?<![\w.])(\w+)\.[A-Z]", re.sub(NOT_CODE, "", code)))
    imports = "".join(f"import {known[name]}\n" for name in sorted(used & known.keys()))
    file.write_text(f"package {file.parent.name}\n\n{imports}{code}")


def adapt_inside_tests(module: Path) -> None:
    for file in sorted(module.glob("jobboard/*_test.go")):
        header, *declarations = re.split(r"(?m)^(?=(?:func|type|var|const) )", file.read_text())
        if not re.search(r"(?m)^package jobboard$", header) or file.name == "export_test.go":
            continue
        file.unlink()
        parts: dict[str, str] = defaultdict(str)
        for declaration in declarations:
            name = re.split(r"\W+", declaration)[1]
            if name not in ("quiet", "expect"):
                parts[FOLDERS.get(name) or FOLDERS.get(file.name, "jobboard")] += declaration
        for folder, code in parts.items():
            write_file(module / folder / file.name, with_todays_names(code, folder), re.findall(r'"(.*)"', header))
            write_file(module / folder / "aliases_test.go", HELPERS + (ALIASES if folder == "jobboard" else ""), [])
