// Feeds the replay transcripts to the core alone. Tests/Conformance/transcripts/replay/README.md describes them.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { JobboardError } from "jobboard";
import type { WireSignal, WireStep } from "#internal/net/wire.js";
import { digestOfText } from "#internal/values/digest.js";
import { digestOf, fingerprintOf } from "#internal/workflow/core/children.js";
import { called, type Member, timed } from "#internal/workflow/core/members.js";
import { Mismatch } from "#internal/workflow/core/mismatches.js";
import type { Plan } from "#internal/workflow/core/planner.js";
import { Replay } from "#internal/workflow/core/replay.js";
import { storedError } from "#internal/workflow/core/step-errors.js";
import { isMark, type NewStep } from "#internal/workflow/core/steps.js";
import type { Turn } from "#internal/workflow/core/turn-queue.js";

type Options = Record<string, string | undefined>;
type Case = { event: string; expected: string[] }[];

const folder = new URL("../../../../../../Tests/Conformance/transcripts/replay/", import.meta.url);
const ERRORS: Options = { step_failed: "kept", timeout: "timed_out", job_failed: "child_failed" };
const REFUSALS = { used_twice: /used twice/, unstored: /store/ };

function casesIn(files: string[]): Map<string, Case> {
  const cases = new Map<string, Case>();
  let last: Case = [];
  for (const line of files.flatMap((file) => readFileSync(new URL(file, folder), "utf8").split("\n"))) {
    if (line.startsWith("case ")) {
      assert.ok(!cases.has(line.slice(5)), `there is a second ${line}`);
      last = [];
      cases.set(line.slice(5), last);
    } else if (line.startsWith(" ")) last.at(-1)?.expected.push(line.trim());
    else if (line && !line.startsWith("#")) last.push({ event: line, expected: [] });
  }
  return new Map([...cases].map(([title, all]) => [title, all.map((each) => ({ ...each, expected: each.expected.sort() }))]));
}

function parsed(event: string): [verb: string, words: string[], options: Options] {
  const [verb = "", ...words] = event.split(" ");
  const options = Object.fromEntries(words.filter((word) => word.includes("=")).map((word) => word.split("=")));
  return [verb, words.filter((word) => !word.includes("=")), options];
}

const time = (seconds: number) => new Date(1000 * seconds).toISOString();
const valueIn = ({ value = "null" }: Options): unknown => JSON.parse(value);
const lasting = (kind: string, ms?: string, signal?: string) => timed(kind, () => (ms ? { ms: Number(ms) } : {}), signal);

function jobOf(word: string): { name: string; details: string } {
  const start = word.indexOf("{");
  return start < 0
    ? { name: "child", details: JSON.stringify(word) }
    : { name: word.slice(0, start), details: word.slice(start) };
}

function child(word: string): Member {
  const hashes = { digest: () => digestOf(jobOf(word)), fingerprint: () => fingerprintOf(jobOf(word)) };
  return called({ ...hashes, board: () => "b", text: () => "{}", detach: undefined });
}

function memberOf(word: string): Member {
  const [kind = "", what = ""] = word.split(/:(.*)/);
  return kind === "child" ? child(what) : kind === "sleep" ? lasting(kind, what) : lasting(kind, undefined, what);
}

function replayOf(claim: Case): Replay {
  const isUnordered = claim.some(({ event }) => event === "unordered");
  const steps: WireStep[] = [];
  const signals: WireSignal[] = [];
  const marks = new Map<string, WireStep>();
  for (const [verb, [name = "", kind, state = ""], options] of claim.map(({ event }) => parsed(event))) {
    if (verb === "inbox") signals.push({ name, value: valueIn(options) } as WireSignal);
    if (verb !== "has") continue;
    const began = Number(options.began ?? steps.length + 1);
    const digest = options.job && digestOf(jobOf(options.job));
    if (digest && options.checked) {
      const mark = { name: `$retry#parts:#calls:${digest}`, value: { [digest]: fingerprintOf(jobOf(options.job as string)) } };
      marks.set(digest, { ...mark, kind: "value", state: "done", started_on: time(0), ended_on: time(0) });
    }
    steps.push({
      ...({ name, kind, state } as WireStep),
      value: valueIn(options),
      started_on: time(began),
      ended_on: state === "pending" || state === "reopened" ? null : time(Number(options.ended ?? began + 0.5)),
      until: options.ms && time(began + Number(options.ms) / 1000),
      signal: kind === "signal" ? (options.signal ?? name.split("#")[0]) : null,
      digest: digest ?? (options.after && digestOfText(options.after)),
      race: options.race ? Number(options.race) : null,
      attempt_of: options.of,
      duration_ms: name?.startsWith("$version:") ? (options.old ? 1 : 2) : null,
      handled: options.handled === "yes",
    });
  }
  steps.unshift(...marks.values());
  const settled = isUnordered ? [] : steps.filter((step) => step.ended_on && step.state !== "withdrawn");
  settled.sort((a, b) => Date.parse(a.ended_on ?? "") - Date.parse(b.ended_on ?? ""));
  for (const [index, step] of settled.entries()) step.order = index + 1;
  return new Replay({ uuid: "u", board: "b", steps, signals, strict: claim[0]?.event === "unrecorded errors" ? null : "begun" });
}

/** Stands in for the shell around a core, and notes what that answers. */
class Player {
  readonly #replay: Replay;
  readonly #running = new Set<string>();
  readonly #inner = new Set<string>();
  readonly #showsMarks: boolean;
  readonly #noted: string[] = [];
  /** As in the shell, the core is asked for each version once. */
  readonly #versions = new Map<string, ReturnType<Replay["version"]>>();
  #isStopping = false;
  /** How far the handler had come when it began its branches. */
  #fork: number | undefined;

  constructor(replay: Replay, showsMarks: boolean) {
    this.#showsMarks = showsMarks;
    this.#replay = replay;
  }

  /** The shared cases expect a mismatch at its request, and not only when the run ends. */
  play(event: string, isShared: boolean): string[] {
    const { turns, planner } = this.#replay;
    try {
      this.#tell(...parsed(event));
      while (!turns.isEmpty) turns.next()?.();
    } catch (error) {
      const [reason] = Object.entries(REFUSALS).find(([, pattern]) => pattern.test(String(error))) ?? [];
      if (error instanceof Mismatch && isShared) this.#noted.push("hold");
      else if (error instanceof Mismatch) this.#replay.hold ??= error.message;
      else this.#noted.push(`refuse ${reason ?? assert.fail(error as Error)}`);
    }
    return [...this.#noted.splice(0), ...planner.warnings.splice(0).map(({ subject }) => `warn ${subject}`)].sort();
  }

  #tell(verb: string, [name = "", ...words]: string[], options: Options): void {
    const replay = this.#replay;
    const { planner, journal } = replay;
    const facts = { now: 0, hasOtherBranches: this.#running.size > 0 || replay.hasWaits, skipped: {} };
    if (options.inside) this.#inner.add(name);
    if (verb === "step") this.#step(name, words);
    else if (verb === "return") this.#noted.push(replay.returned() ? `hold ${replay.hold}` : "consume");
    else if (verb === "stop") this.#isStopping = true;
    else if (verb === "attempt_failed") {
      replay.attempts.fail(name, { error: storedError(new Error("own"), false), duration: 1, delay: undefined }, 0);
      this.#running.delete(name);
      this.#attempt(name);
    } else if (verb === "returned" || verb === "raised" || verb === "refused") this.#end(verb, name, valueIn(options));
    else if (verb === "sleep" || verb === "wait_for") {
      const member = verb === "sleep" ? lasting(verb, options.ms) : lasting("signal", options.ms, options.signal ?? name);
      const ask = (hasYielded: boolean) => planner.single(name, member, facts, hasYielded);
      this.#advance(ask(false) ?? (ask(true) as Plan));
    } else if (verb === "call") this.#advance(planner.call((at) => (at === 0 ? name : undefined), words.map(child), facts));
    else if (verb === "call_all") this.#advance(planner.call((at) => `${name}[${at}]`, words.map(child), facts, name));
    else if (verb === "first") this.#advance(planner.first(name, words.map(memberOf), facts));
    else if (verb === "version") this.#version(name);
    else if (verb === "settled") {
      journal.settle({ ...journal.recorded(name), state: words[0], value: valueIn(options) } as WireStep);
      this.#record([]);
    } else if (verb === "continue" || verb === "busy" || verb === "idle") {
      if (verb === "continue") replay.next = "null";
      for (const released of replay.takeReleased()) this.#attempt(released);
      const answer = replay.idle(verb === "busy", true);
      if (answer === "attend") this.#record(replay.missing);
      if (answer === "suspend") this.#suspend();
    } else {
      assert.equal(verb, "branch");
      // Branches that begin together make their first requests before any of them gets an outcome.
      this.#fork ??= replay.turns.position;
      if (journal.lacksErrors) Object.assign(replay.turns, { position: this.#fork, reached: this.#fork });
    }
  }

  #step(name: string, words: string[]): void {
    const answer = this.#replay.step(name, words.includes("late"), this.#inner.has(name));
    if (answer.kind === "replay") this.#give([name], answer.turn, () => [this.#replay.replayed(answer.step)]);
    else if (answer.kind === "run") this.#attempt(name);
    else this.#noted.push(`${answer.kind === "defer" ? "wait" : "postpone"} ${name}`);
  }

  #attempt(name: string): void {
    const { attempts, journal } = this.#replay;
    const pause = attempts.pause(name);
    if (pause) this.#advance(pause);
    if (pause || !this.#replay.mayBegin(this.#isStopping)) return;
    if (journal.raised.size > 0 && attempts.count(name) === 0) this.#noted.push(`handled ${[...journal.raised].join(" ")}`);
    this.#record(this.#replay.marksBefore(name, this.#inner.has(name)));
    this.#running.add(name);
    this.#noted.push(`run ${name}`);
  }

  #end(verb: string, name: string, value: unknown): void {
    const replay = this.#replay;
    const refusal = verb === "refused" ? new JobboardError("too_large", "can't be stored") : undefined;
    const step = refusal
      ? replay.unrecorded(name, refusal)
      : replay.record(name, verb === "raised" ? "error" : "value", value).step;
    if (step) this.#record([...(this.#inner.has(name) ? replay.innerMark(name, verb === "raised") : []), step]);
    this.#running.delete(name);
    replay.ended(name);
    if (refusal) throw refusal;
  }

  #version(given: string): void {
    const replay = this.#replay;
    let { name, isNew } = this.#versions.get(given) ?? replay.version(given);
    if (isNew === undefined) {
      const question = replay.decideVersion(name);
      let next = question.next();
      while (!next.done) next = question.next();
      isNew = next.value;
      this.#record([...(this.#inner.has(given) ? replay.innerMark(name) : []), replay.record(name, "value", isNew).step]);
    }
    this.#versions.set(given, { name, isNew });
    this.#give([name], replay.turnOfVersion(name, isNew), () => [isNew]);
  }

  #advance(plan: Plan): void {
    const answer = this.#replay.advance(plan);
    if (answer === "record") this.#record(this.#replay.stepsOf([plan]));
    if (answer === "wait") this.#noted.push(`wait ${plan.names.join(" ")}`);
    else this.#resume(plan);
  }

  #resume(plan: Plan): void {
    const replay = this.#replay;
    const index = plan.kind === "race" ? replay.winnerOf(plan) : undefined;
    const values = () =>
      replay.outcome(plan).map(({ name, kind, value }) => {
        if (kind === "signal") replay.journal.receipts.add(name);
        return value;
      });
    const winners = plan.names.filter((name) => replay.journal.recorded(name).state !== "withdrawn");
    this.#give(index === undefined ? plan.names : winners, replay.turnOf(plan).turn, values, index);
  }

  #give(names: string[], turn: Turn | undefined, outcome: () => unknown[], index?: number): void {
    const give = () => {
      try {
        const values = outcome().flatMap((value) => (value === null ? [] : JSON.stringify(value)));
        const words = [...names, index !== undefined && `index=${index}`, values.length > 0 && `value=${values}`];
        this.#noted.push(["replay", ...words].filter(Boolean).join(" "));
      } catch (error) {
        const kind = ERRORS[(error as JobboardError).code];
        if (!kind) throw error;
        this.#noted.push(`replay ${names.join(" ")} error=${kind}`);
      }
    };
    if (turn) this.#replay.turns.add(turn, give);
    else give();
  }

  #record(steps: readonly NewStep[]): void {
    const { journal } = this.#replay;
    for (const { name, kind, value } of steps.map(({ text }) => JSON.parse(text))) {
      if (!isMark({ name }))
        this.#noted.push(`record ${name} ${kind}${kind === "value" ? ` value=${JSON.stringify(value)}` : ""}`);
      else if (this.#showsMarks)
        this.#noted.push(value === true ? `mark ${name}` : `mark $retry#parts:#calls value=${Object.values(value)}`);
    }
    for (const { name, handled } of steps) if (handled) this.#noted.push(`handled ${handled.join(" ")} with ${name}`);
    journal.add(steps);
    journal.number(steps);
    for (const plan of this.#replay.takeEnded()) this.#resume(plan);
  }

  #suspend(): void {
    const { continuation, hold, isCutShort } = this.#replay;
    if (hold || isCutShort) {
      this.#noted.push(hold ? `hold ${hold}` : "abandon");
      return;
    }
    if (continuation) {
      this.#noted.push(["continue", ...(JSON.parse(`{${continuation.members.slice(1)}}`).unread ?? [])].join(" "));
      return;
    }
    const suspension = this.#replay.suspension();
    let next = suspension.next();
    for (; !next.done; next = suspension.next(true)) this.#record(next.value);
    const { steps, names, needsAll } = next.value;
    this.#record(steps);
    this.#noted.push(`suspend ${names.length === 1 ? "" : needsAll ? "all " : "any "}${names.join(" ")}`);
  }
}

const shared = casesIn(readdirSync(folder).filter((name) => name.endsWith(".txt")));
const differences = casesIn(["typescript/differences.txt"]);
const own = casesIn(["typescript/own.txt", "typescript/attempts-and-holds.txt"]);

test("each difference replaces a shared case with another, and no case of our own does", () => {
  for (const [title, lines] of differences) assert.notDeepEqual(lines, shared.get(title) ?? lines, title);
  for (const title of own.keys()) assert.ok(!shared.has(title), title);
});

for (const [title, lines] of new Map([...shared, ...differences, ...own])) {
  test(title, () => {
    const start = lines.findIndex(({ event }) => !/^(unrecorded errors$|unordered$|show marks$|(has|inbox) )/.test(event));
    const player = new Player(
      replayOf(lines.slice(0, start)),
      lines.some(({ event }) => event === "show marks"),
    );
    for (const { event, expected } of lines.slice(start)) {
      // The reasons differ between the libraries, so the shared cases have none.
      const isShared = shared.has(title);
      const answers = player.play(event, isShared).map((answer) => (isShared ? answer.replace(/^hold .*/, "hold") : answer));
      assert.deepEqual([event, ...answers], [event, ...expected]);
    }
  });
}
