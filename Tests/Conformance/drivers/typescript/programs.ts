// Interprets generated programs. Tests/Conformance/programs/README.md defines the instructions.

import { env } from "node:process";
import { setTimeout } from "node:timers/promises";
import { type App, JobboardError, type NewJob, Reject, type Run, type Task, Wait } from "jobboard";
import { type Given, say } from "./spelling.js";

/** The optional instructions that it knows. */
export const CALLS = ["first", "continue", "version"];
const IS_OLD_CODE = env.DRIVER_OLD_CODE === "1";
/** How often this process has printed `tried` for each instruction. */
const tries = new Map<string, number>();
const gates = new Map<string, (isRestored: boolean) => void>();

class Declined extends Error {}

export function openGate(name: string, isRestored: boolean): void {
  gates.get(name)?.(isRestored);
  gates.delete(name);
}

function rotated<T>(items: T[], turn: number): T[] {
  return [...items.slice(turn), ...items.slice(0, turn)];
}

/** Undefined for an error that a program can't catch. */
function outcomeOf(error: unknown): string | undefined {
  if (!(error instanceof JobboardError)) return undefined;
  if (error.code === "step_failed") return `kept:${error.details.message}`;
  if (error.code === "timeout") return "timed_out";
  return error.code === "job_failed" ? "failed" : undefined;
}

class Interpreter {
  readonly #app: App;
  readonly #task: Task<Given, string>;
  readonly #run: Run;

  constructor(app: App, task: Task<Given, string>, run: Run) {
    this.#app = app;
    this.#task = task;
    this.#run = run;
  }

  note(event: string, { at }: Given, value = ""): void {
    say({ event, at, uuid: this.#run.job.uuid, fence: this.#run.fence, value });
  }

  async block(instructions: Given[]): Promise<void> {
    for (const instruction of instructions) {
      const given = (IS_OLD_CODE && instruction.was) || instruction;
      if (given.do === "parallel") await Promise.all(given.branches.map((branch: Given[]) => this.block(branch)));
      else if (given.do === "continue") await this.#run.continueWith(given.job);
      else if (given.do === "post") await this.#post(given);
      else if (given.do === "emit") {
        this.note("emitted", given);
        this.#run.emit(given.topic, this.#token(given));
        this.#run.log.info(this.#token(given));
        if (given.progress) await this.#run.progress(this.#token(given));
      } else if (given.do === "block") {
        this.note("passed", given);
        await this.block(given.body);
      } else if (given.do !== "reject") await this.#observe(given);
      else if (!(given.once && (await this.hold(given)))) {
        this.note("rejected", given);
        throw new Reject("as planned");
      }
    }
  }

  async #observe(given: Given): Promise<void> {
    let outcome: string;
    try {
      outcome = await this.#perform(given);
    } catch (error) {
      const seen = outcomeOf(error);
      if (seen !== undefined) this.note("saw", given, seen);
      else if (given.emits) this.#run.emit("unwinding", this.#token(given));
      if (seen === undefined || !given.catch) throw error;
      await this.block(given.catch);
      if (given.rethrow) throw error;
      return;
    }
    this.note("saw", given, outcome);
    if (given.sides) await this.block(given.sides[Number(outcome)]);
  }

  async #perform(given: Given): Promise<string> {
    const [run, name] = [this.#run, given.name];
    const options = { keepIf: (error: unknown) => error instanceof Declined, attempts: given.attempts };
    if (given.do === "step") return await run.step(name, () => this.#work(given), options);
    if (given.do === "version") return (await run.version(name)) ? "1" : "0";
    this.note("asked", given);
    switch (given.do) {
      case "sleep":
        await run.sleep(name, given.ms);
        return "slept";
      case "wait": {
        const timeout = given.once && (await this.hold(given)) ? undefined : given.timeout_ms;
        if (given.request) return await this.#request(given);
        return await run.waitFor<string>(name, { signalName: given.signal, timeout });
      }
      case "call":
        return String(await run.call(name, this.#child(given.job, given), { detach: given.detach }));
      case "call_all": {
        const jobs: NewJob[] = given.jobs.map((details: Given) => this.#child(details, given));
        const turn = given.shuffle ? Number(run.fence) % jobs.length : 0;
        return rotated(await run.callAll(name, rotated(jobs, turn)), -turn).join(",");
      }
      case "race":
        return String(await this.#race(given));
      case "first":
        return String(await this.#first(given));
      default:
        throw new Reject(`unknown instruction ${given.do}`);
    }
  }

  async #request(given: Given): Promise<string> {
    const request = await this.#run.nextRequest<string>(given.name, { timeout: given.timeout_ms });
    if (!request) throw new JobboardError("timeout", "no request has come");
    const reply = `${request.value} ${request.number} ${this.#token(given)}`;
    this.note("answering", given, reply);
    if (given.request !== "ignore") await request[given.request as "answer" | "refuse"](reply);
    return request.value;
  }

  async #first({ name, waits }: Given): Promise<number> {
    const waitOf = (wait: Given): Wait => {
      if (wait.do === "call") return Wait.call(this.#child(wait.job, wait), { detach: wait.detach });
      return wait.do === "sleep" ? Wait.sleep(wait.ms) : Wait.signal(wait.signal);
    };
    const { index, value } = await this.#run.first(name, ...(waits as Given[]).map(waitOf));
    this.note("saw", waits[index], waits[index].do === "sleep" ? "slept" : String(value));
    return index;
  }

  async #race({ waits, errors }: Given): Promise<number> {
    const members: Promise<void>[] = waits.map((wait: Given) => this.#observe(wait));
    if (!errors) return await Promise.race(members.map((member, index) => member.then(() => index)));
    try {
      await Promise.all(members.map((member, index) => member.catch((error) => Promise.reject({ error, index }))));
    } catch (first) {
      const { error, index } = first as Given;
      if (outcomeOf(error) === "failed") return index;
      throw error;
    }
    throw new Reject("no child has failed");
  }

  async #work(given: Given): Promise<string> {
    if (given.opening) await this.block(given.opening);
    if (given.broken && !(await this.hold(given))) this.#fail("broken", given);
    if (given.flaky && (tries.get(given.at) ?? 0) < given.flaky) this.#fail("flaky", given);
    if (given.body) await this.block(given.body);
    if (given.ms) await setTimeout(given.ms);
    if (given.hold) await this.hold(given);
    this.note("effect", given);
    if (given.keep) throw new Declined(this.#token(given));
    return this.#token(given);
  }

  #fail(how: string, given: Given): never {
    tries.set(given.at, (tries.get(given.at) ?? 0) + 1);
    this.note("tried", given, this.#token(given));
    throw new Error(`${how} ${this.#token(given)}`);
  }

  async #post(given: Given): Promise<void> {
    const post = async () => {
      await this.#task.post(given.job);
      this.note("effect", given, this.#token(given));
    };
    try {
      await post();
    } catch (error) {
      if (!(error instanceof JobboardError && error.code === "invalid_argument")) throw error;
      await this.#run.step(given.name, post);
    }
  }

  #token({ at }: Given): string {
    return `${at}@${this.#run.fence}`;
  }

  hold(given: Given): Promise<boolean> {
    return new Promise((resolve) => {
      gates.set(this.#token(given), resolve);
      this.note("held", given);
    });
  }

  #child(details: Given, { task, key, hook, slow_hook: hold }: Given): NewJob {
    if (task) return this.#app.job(task, details);
    return this.#task.job(details, { key, onTrash: hook ? this.#app.job("compensate", { at: hook, hold }) : undefined });
  }
}

export function definePrograms(app: App): void {
  const timeout = env.DRIVER_TIMEOUT_MS ? Number(env.DRIVER_TIMEOUT_MS) : undefined;
  const task: Task<Given, string> = app.task("program", { timeout }, async (details: Given, run) => {
    const interpreter = new Interpreter(app, task, run);
    interpreter.note("began", details, String(run.job.lastProgress ?? ""));
    await interpreter.block(details.body);
    return details.at;
  });
  app.task("compensate", async (details: Given, run) => {
    const interpreter = new Interpreter(app, task, run);
    const steps = (await run.parents()).flatMap((parent) => parent.steps ?? []).filter((step) => !step.attemptOf);
    if (details.hold) await interpreter.hold(details);
    interpreter.note("undoes", details, steps.map(({ name, state }) => `${name}=${state}`).join(","));
    interpreter.note("compensated", details, steps.map(({ name }) => name).join(","));
  });
}
