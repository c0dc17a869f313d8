import type { Book } from "./models.js";
import { type JobFields, type JobSettings, NewJob } from "./new-job.js";
import type { JobOptions } from "./options.js";
import { timestamp, toMilliseconds } from "./values/durations.js";
import { invalid } from "./values/error.js";
import { members } from "./values/json.js";
import { boardName, checkKeys, shown, uuidText } from "./values/text.js";

/** It checks its value, since the caller may have had no compiler. */
type Conversion = (value: never, option: string) => unknown;

const expecting =
  (kind: string, fits: (value: unknown) => boolean) =>
  <T>(value: T, option: string): T => {
    if (fits(value)) return value;
    throw invalid(`${option} must be ${kind}; got ${shown(value)}`);
  };
const text = expecting("a string", (value) => typeof value === "string");
const count = expecting("a whole number", Number.isSafeInteger);
const flag = expecting("true or false", (value) => typeof value === "boolean");
const list = expecting("an array", Array.isArray);
const hook = expecting(
  "a job or a task",
  (value) => value instanceof NewJob || typeof (value as { job?: unknown }).job === "function",
);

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
  tags: ["tags", (tags: string[], option) => list(tags, option).map((tag) => text(tag, "a tag"))],
  key: ["key", text],
  keyUntil: ["key_until", timestamp],
  keyFor: ["key_for_ms", toMilliseconds],
  onConflict: ["on_conflict", text],
  maxDelay: ["max_delay_ms", toMilliseconds],
  book: ["book", (book: Book) => ({ uuid: uuidText(book.uuid), name: text(book.name, "a book's name") })],
  traceparent: ["traceparent", text],
  group: ["group", text],
  // Clusters before format 7 don't know the key.
  inherit: ["inherit", (value: boolean, option) => (flag(value, option) ? null : false)],
  after: [
    "after",
    (jobs: string[], option) => list(jobs, option).map((job) => uuidText((job as { uuid?: string })?.uuid ?? job)),
  ],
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

/** @internal */
export class Settings implements JobSettings {
  readonly fields: JobFields;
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
      if (field && value !== undefined) this.fields[field[0]] = value === null ? null : field[1](value as never, option);
    }
    if (options.maxFailures !== undefined) this.fields.max_failures_is_default = undefined;
    const { board: _board, uuid: _uuid, traceparent: _trace, on_trash: _hook, ...plain } = this.fields;
    for (const key in plain) plain[key] ??= undefined;
    this.text = `"name":${JSON.stringify(name)}${members(plain)}`;
  }
}
