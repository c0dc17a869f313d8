"""The Go and TypeScript libraries still offer what each release offered."""

import json
import posixpath

import library_apis
import pytest
from releases import RELEASES, ROOT, SINCE_0_4, load

pytestmark = pytest.mark.long

GO_SAMPLE = """package shop

import "context"

const Version = "1"
const Limit = 10

type State string

const New State = "NEW"

var ErrGone error

type Base struct{ ID string }

type Job struct {
	*Base
	Tries int `json:"tries,omitempty"`
}

type Store interface{ Save(job Job) error }

type Task[D, R any] struct{ name string }

func (t Task[D, R]) Post(ctx context.Context, details D, tags ...string) (result R, err error) { return }

type receipt struct{}

func (*receipt) Wait() {}

func Open(url string, each func(job *Job) error) *receipt { return nil }

func Step[T any](value T) {}
"""
# Each edit is a text and its replacement.
GO_COMPATIBLE = [
    ('Version = "1"', 'Version = "2"'),
    ("Tries int", "Group string\n\tTries int"),
    ("tries,omitempty", "tries"),
    ("(t Task[D, R]) Post(ctx context.Context, details D", "(t Task[In, R]) Post(c context.Context, in In"),
    ("each func(job *Job) error", "visit func(*Job) error"),
    ("{ name string }", "{ title, board string }"),
    ("(*receipt) Wait() {}", "(receipt) Wait() {}\nfunc (receipt) Cancel() {}\nfunc Close() {}"),
    ("[T any](value T)", "[V interface{}](value V)"),
]
# The third text is the start of the fact that is lost.
GO_BREAKING = [
    ("package shop", "package store", "package shop"),
    ("func Open", "func open", "func Open("),
    ("url string,", "url string, port int,", "func Open("),
    ("func(job *Job)", "func(job Job)", "func Open("),
    ("Limit = 10", "Limit = 11", "const Limit = 10"),
    ("Limit = 10", "Limit int = 10", "const Limit untyped int"),
    ("New State =", "New =", "const New State"),
    ("ErrGone error", "ErrGone *Job", "var ErrGone error"),
    ("type State string", "type State = string", "type State string"),
    ("Tries int", "Tries int64", "field Job.Tries int"),
    ("tries,omitempty", "attempts", "field Job.Tries has the JSON key tries"),
    ("\t*Base", "\tBase *Base", "field Job.Base embeds"),
    ("{ ID string }", "{ ID string; tags []string }", "type Base is comparable"),
    ("Save(job Job) error", "Save(job Job) error; Close()", "type Store interface"),
    ("(t Task[D, R])", "(t *Task[D, R])", "method (Task) Post"),
    ("tags ...string", "tags []string", "method (Task) Post"),
    ("result R", "result D", "method (Task) Post"),
    ("[T any]", "[T comparable]", "func Step["),
    ("Wait()", "Join()", "method (*receipt) Wait"),
]

# Edits of the declarations of 0.4.0. Each begins with the file's name.
TYPESCRIPT_COMPATIBLE = [
    ("app", "close(): Promise<void>;", "close(options?: CallOptions): Promise<void>; close(now: true): void; ping(): void;"),
    ("app", "use(middleware: Middleware)", "use(wrapper: Middleware | Middleware[])"),
    ("app", "handle<Result = unknown>(", "handle<Result = unknown, Extra = void>("),
    ("run", "step<Result>(name: string, work: () => Result, options?: StepOptions): Promise<Stored<Awaited<Result>>>",
     "step<T>(name: string, work: (signal: AbortSignal) => T, options?: StepOptions): Promise<Stored<Awaited<T>>>"),
    ("run", "readonly fence: number;", "readonly fence: number; readonly attempt: number;"),
    ("run", "traceparent: string | undefined", "traceparent: string"),
    ("options", "concurrency?: number", 'colour?: string; concurrency?: "auto" | number'),
    ("options", "export interface RepeatOptions extends CallOptions {", "export interface RepeatOptions { signal?: Abort;"),
    ("options", "export interface Logger", "type Abort = undefined | AbortSignal;\nexport interface Logger"),
    ("handle", "cancel(options?: CallOptions)", "cancel(options?: RepeatOptions)"),
    ("models", "endedOn?: Date", "endedOn: Date"),
    ("values/error", '"read_only"', '"read_only" | "frozen"'),
    ("values/json", "export declare function members(fields: object): string;", ""),
]
# The last text is the start of the expected complaint.
TYPESCRIPT_BREAKING = [
    ("index", "parseJson, ", "", "parseJson is gone"),
    ("run", "export interface Run {", "export interface Run<Input> {", "Run has other type parameters"),
    ("index", "export { App,", "export { type App,", "App is only a type"),
    ("testing", "export declare class TestNode", "declare class Node", "testing/TestNode is gone"),
    ("testing", "static start", "start", "TestNode.static start is gone"),
    ("app", "close(): Promise<void>;", "", "App.close is gone"),
    ("app", "close(): Promise<void>;", "private close;", "App.close is gone"),
    ("app", "close(): Promise<void>", "close(): void", "App.close() is void"),
    ("app", "close()", "close(now: boolean)", "App.close requires now"),
    ("app", "work(options?: WorkOptions)", "work()", "App.work(options) is gone"),
    ("app", "work(options?:", "work(options:", "App.work(options) is required"),
    ("app", "handle<Result = unknown>(", "handle<Result extends object = object>(", "App.handle has other type parameters"),
    ("app", "AsyncIterable<Job>", "AsyncIterable<Schedule>", "App.jobs().uuid is gone"),
    ("run", "call<Result>(name: string, task: Task<void, Result>): Promise<Result>;", "", "Run.call"),
    ("run", "time: Duration | Date", "time: Duration", "Run.sleep(time) can't be Date"),
    ("run", "(details: Details, run: Run)", "(details: Details)", "Handler(run) is gone"),
    ("run", "(details: Details, run: Run)", "(details: Result, run: Run)", "Handler(details) is Result"),
    ("run", "readonly fence: number", "readonly fence: number | bigint", "Run.fence may be bigint"),
    ("run", "readonly fence:", "readonly fence?:", "Run.fence is optional"),
    ("options", "concurrency?: number | undefined;", "", "WorkOptions.concurrency is gone"),
    ("options", "concurrency?:", "concurrency:", "WorkOptions.concurrency is required"),
    ("options", "concurrency?:", "readonly concurrency?:", "WorkOptions.concurrency is read-only"),
    ("options", "warn(message: string): void;", "warn(message: string): void; info(): void;", "Logger requires info"),
    ("options", "JobQuery extends BoardOptions", "JobQuery extends CallOptions", "JobQuery.board is gone"),
    ("options", "JobQuery extends BoardOptions", 'JobQuery extends Omit<BoardOptions, "board">', "JobQuery.board is gone"),
    ("models", "startedOn: Date", "startedOn: string", "Step.startedOn is string"),
    ("models", "? Json :", "? string :", "Stored is"),
    ("errors", "class Reject extends Error", "class Reject", "Reject does not extend Error"),
    ("errors", 'name = "Reject";', 'name = "Reject"; constructor(code: number);', "Reject requires constructor"),
    ("values/error", ' | "read_only"', "", 'ErrorCode can\'t be "read_only"'),
    ("values/durations", "Duration = number | string", "Duration = number", "Duration can't be string"),
]


def edited(text, old, new):
    assert text.count(old) == 1, old
    return text.replace(old, new)


def with_todays_path(record):
    """A publisher may have run Scripts/rename-go-module."""
    module = (ROOT / "Clients/go/go.mod").read_text().split()[1]
    return json.loads(json.dumps(record).replace(posixpath.commonpath(record), module))


def test_the_go_library_keeps_the_released_api():
    today = library_apis.go_facts(ROOT / "Clients/go")
    records = [with_todays_path(load(release / "go.json.xz")) for release in SINCE_0_4]
    assert "func NewClient(Config) (*Client, error)" in records[0]["jobboard.example/jobboard.git/Clients/go/jobboard"]
    assert [line for released in records for line in library_apis.go_breaks(released, today)] == []


def test_the_typescript_library_keeps_the_released_api():
    today = library_apis.typescript_declarations(ROOT / "Clients/typescript")
    found = [library_apis.typescript_breaks(load(release / "typescript.json.xz"), [today])[0] for release in SINCE_0_4]
    assert found and [line for lines in found for line in lines] == []


def test_only_incompatible_changes_of_a_go_package_are_breaks(tmp_path):
    compatible = GO_SAMPLE
    for old, new in GO_COMPATIBLE:
        compatible = edited(compatible, old, new)
    packages = {"released": GO_SAMPLE, "compatible": compatible, "internal/hidden": GO_SAMPLE}
    packages |= {f"breaking{number}": edited(GO_SAMPLE, old, new) for number, (old, new, _) in enumerate(GO_BREAKING)}
    (tmp_path / "go.mod").write_text("module sample\ngo 1.23\n")
    for name, text in packages.items():
        (tmp_path / name).mkdir(parents=True)
        (tmp_path / name / "shop.go").write_text(text)
    facts = library_apis.go_facts(tmp_path)

    def breaks(name):
        return library_apis.go_breaks({"shop": facts["sample/released"]}, {"shop": facts[f"sample/{name}"]})

    assert "sample/internal/hidden" not in facts and breaks("compatible") == []
    for number, (_, _, fact) in enumerate(GO_BREAKING):
        assert any(line.startswith(f"shop: {fact}") for line in breaks(f"breaking{number}")), fact
    assert "shop: package shop" in library_apis.go_breaks({"shop": facts["sample/released"]}, {})


def test_only_incompatible_changes_of_typescript_declarations_are_breaks():
    released = load(RELEASES / "0.4.0/typescript.json.xz")

    def with_edits(*edits):
        files = dict(released)
        for name, old, new, *_ in edits:
            files[f"dist/{name}.d.ts"] = edited(files[f"dist/{name}.d.ts"], old, new)
        return files

    later = [with_edits(*TYPESCRIPT_COMPATIBLE), *map(with_edits, TYPESCRIPT_BREAKING)]
    compatible, *breaking = library_apis.typescript_breaks(released, later)
    assert compatible == []
    pairs = zip((edit[-1] for edit in TYPESCRIPT_BREAKING), breaking, strict=True)
    assert [(complaint, found) for complaint, found in pairs if not any(line.startswith(complaint) for line in found)] == []
