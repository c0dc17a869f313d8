import { defaultBoard } from "./net/credentials.js";
import type { JobOptions, StandardSchema, Validation } from "./options.js";
import { timestamp, toMilliseconds } from "./values/durations.js";
import { invalid } from "./values/error.js";
import { encode, members, parseJson, VALUE_BYTES, type Wire } from "./values/json.js";
import { boardName, checkKeys, shown, uuidText } from "./values/text.js";
import { handled } from "./values/waiting.js";

type Conversion = (value: Wire, option: string) => unknown;

const expecting =
  (kind: string, fits: (value: unknown) => boolean): Conversion =>
  (value, option) => {
    if (fits(value)) return value;
    throw invalid(`${option} must be ${kind}; got ${shown(value)}`);
  };
const text = expecting("a string", (value) => typeof value === "string");
const count = expecting("a whole number", Number.isSafeInteger);
const list = expecting("an array", Array.isArray) as (value: Wire, option: string) => Wire[];
const hook = expecting("a job or a task", (value) => value instanceof NewJob || typeof (value as Wire).job === "function");

/** For each option, its key in HTTP and how its value gets there. The cluster checks the rest. */
const FIELDS: Record<keyof JobOptions, [string, Conversion]> = {
  board: ["board", boardName],
  uuid: ["uuid", uuidText],
  priority: ["priority", text],
  delay: ["delay_ms", toMilliseconds],
  notBefore: ["not_before", timestamp],
  expiresAfter: ["expires_after_ms", toMilliseconds],
  lease: ["lease_ms", toMilliseconds],
  maxRun: ["max_run_ms", toMilliseconds],
  maxFailures: ["max_failures", count],
  maxLostClaims: ["max_lost_claims", count],
  tags: ["tags", (tags, option) => list(tags, option).map((tag) => text(tag, "a tag"))],
  key: ["key", text],
  keyUntil: ["key_until", timestamp],
  keyFor: ["key_for_ms", toMilliseconds],
  onConflict: ["on_conflict", text],
  maxDelay: ["max_delay_ms", toMilliseconds],
  book: ["book", (book) => ({ uuid: uuidText(book.uuid), name: text(book.name, "a book's name") })],
  traceparent: ["traceparent", text],
  group: ["group", text],
  after: ["after", (jobs, option) => list(jobs, option).map((job) => uuidText(job?.uuid ?? job))],
  afterGroup: ["after_group", text],
  afterFailed: ["after_failed", text],
  onTrash: ["on_trash", hook],
};

/** Either of these overrides a default for the other. */
const ALTERNATIVES = [
  ["delay", "notBefore"],
  ["keyUntil", "keyFor"],
] as const;

const JOB_OPTIONS = Object.keys(FIELDS);

/** @internal Checked job options, which can be used for many jobs. */
export class Settings {
  /** With the keys of HTTP. Null overrides a default. */
  readonly fields: Wire;
  /** Most of them as JSON, with the name. */
  readonly text: string;

  /** `others`: the options that the caller deals with. */
  constructor(
    readonly name: string,
    options: JobOptions,
    others: readonly string[] = [],
    defaults: object = {},
  ) {
    checkKeys(options, [...JOB_OPTIONS, ...others]);
    this.fields = { ...defaults };
    for (const pair of ALTERNATIVES) {
      if (pair.some((option) => options[option] !== undefined))
        for (const option of pair) this.fields[FIELDS[option][0]] = undefined;
    }
    for (const [option, value] of Object.entries(options)) {
      const field = FIELDS[option as keyof JobOptions];
      if (field && value !== undefined) this.fields[field[0]] = value === null ? null : field[1](value, option);
    }
    const { board: _board, uuid: _uuid, traceparent: _trace, on_trash: _hook, ...plain } = this.fields;
    for (const key in plain) plain[key] ??= undefined;
    this.text = `"name":${JSON.stringify(name)}${members(plain)}`;
  }
}

/** @internal The value that a schema makes of some details. It is a promise only if the schema is asynchronous. */
export function validated(schema: StandardSchema<unknown, unknown>, details: unknown, name: string): unknown {
  const read = (result: Validation<unknown>) => {
    if (!result.issues) return result.value;
    const problems = result.issues.slice(0, 5).map(({ message, path = [] }) => {
      const keys = Array.from(path, (part) => String(typeof part === "object" ? part.key : part));
      return keys.length ? `${keys.join(".")}: ${message}` : message;
    });
    throw invalid(`the details don't fit ${name}: ${problems.join("; ")}`);
  };
  const result = schema["~standard"].validate(details);
  return result instanceof Promise ? result.then(read) : read(result);
}

/** A job that has not been posted. `Task.job` and `App.job` make one. Later changes to its details have no effect. */
export class NewJob<Result = unknown> {
  /** Only for the compiler, which infers the job's result from it. */
  declare readonly "~result"?: Result;
  /** The job's name. */
  readonly name: string;
  /** @internal */
  readonly fields: Wire;
  /** @internal The board of its app, unless `fields` names one. */
  readonly home: string | undefined;
  /** @internal An asynchronous schema's verdict, which must be awaited before the job is sent. */
  readonly check: Promise<unknown> | undefined;
  readonly #text: string;
  readonly #hook: string;

  /** @internal */
  constructor(settings: Settings, details: unknown, home: string | undefined, schema?: StandardSchema<unknown, unknown>) {
    const json = encode(details, "the details", VALUE_BYTES, !schema);
    const given = settings.fields.on_trash;
    const hook: NewJob | undefined = given instanceof NewJob ? given : given?.job(details);
    if (hook?.fields.board) {
      const board = settings.fields.board ?? home ?? defaultBoard();
      if (hook.fields.board !== board) {
        throw invalid(`onTrash is posted to the job's board ${board}, but ${hook.name} is on ${hook.fields.board}`);
      }
    }
    // The schema gets what the worker will get.
    const verdict = schema && validated(schema, parseJson(json), settings.name);
    this.name = settings.name;
    this.fields = settings.fields;
    this.home = home;
    this.check = verdict instanceof Promise || hook?.check ? handled(Promise.all([verdict, hook?.check])) : undefined;
    this.#text = json === "null" ? settings.text : `${settings.text},"details":${json}`;
    this.#hook = hook ? `,"on_trash":{${hook.#text}}` : "";
  }

  /** @internal `uuid` and `trace` apply unless the job has its own. */
  encode(uuid: string | undefined, trace: string | undefined): string {
    const id = this.fields.uuid ?? uuid;
    const parent = this.fields.traceparent === undefined ? trace : this.fields.traceparent;
    const traced = parent ? `,"traceparent":${JSON.stringify(parent)}` : "";
    return `{${id ? `"uuid":"${id}",` : ""}${this.#text}${traced}${this.#hook}}`;
  }
}

/** @internal */
export function checkedJob(job: unknown): NewJob {
  if (job instanceof NewJob) return job;
  throw invalid(`expected a job from task.job(…) or app.job(…); got ${shown(job)}`);
}
