import { type StandardSchema, validated } from "./schema.js";
import { shareClass } from "./values/copies.js";
import { defaultBoard } from "./values/environment.js";
import { invalid } from "./values/error.js";
import { encode, parseJson, VALUE_BYTES } from "./values/json.js";
import { shown } from "./values/text.js";
import { handled } from "./values/waiting.js";

/** @internal A job's options, with the keys of HTTP. Null overrides a default. */
export interface JobFields {
  board?: string | null;
  uuid?: string | null;
  traceparent?: string | null;
  key?: string | null;
  on_trash?: NewJob | { job(details: unknown): NewJob } | null;
  [key: string]: unknown;
}

/** @internal Checked job options, which can be used for many jobs. */
export interface JobSettings {
  readonly name: string;
  readonly fields: JobFields;
  /** Most of the fields as JSON, with the name. */
  readonly text: string;
}

/** A job that has not been posted. `Task.job` and `App.job` make one. Later changes to its details have no effect. */
export class NewJob<Result = unknown> {
  /** Only for the compiler, which infers the job's result from it. */
  declare readonly "~result"?: Result;
  /** The job's name. */
  readonly name: string;
  /** @internal */
  readonly fields: JobFields;
  /** @internal The board of its app, unless `fields` names one. */
  readonly home: string | undefined;
  /** @internal An asynchronous schema's verdict, which must be awaited before the job is sent. */
  readonly check: Promise<unknown> | undefined;
  /** @internal Its name, options and details as JSON members. Other copies of the package read it too. */
  readonly text: string;
  /** @internal Its details as JSON. */
  readonly details: string;
  /** @internal It has the key of all its task's jobs, and nothing says that it may be merged with those. */
  declare hasConstantKey?: boolean;
  readonly #hook: string;

  /** @internal */
  constructor(settings: JobSettings, details: unknown, home: string | undefined, schema?: StandardSchema) {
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
    this.details = json;
    this.check = verdict instanceof Promise || hook?.check ? handled(Promise.all([verdict, hook?.check])) : undefined;
    this.text = json === "null" ? settings.text : `${settings.text},"details":${json}`;
    this.#hook = hook ? `,"on_trash":{${hook.text}}` : "";
  }

  /** @internal `uuid` and `trace` apply unless the job has its own. */
  encode(uuid: string | undefined, trace: string | undefined): string {
    const parent = this.fields.traceparent === undefined ? trace : this.fields.traceparent;
    const traced = parent ? `,"traceparent":${JSON.stringify(parent)}` : "";
    const members = `${this.text}${traced}${this.#hook}`;
    // The node looks in its archive only for a uuid that is the job's last member.
    if (this.fields.uuid) return `{${members},"uuid":"${this.fields.uuid}"}`;
    return uuid ? `{"uuid":"${uuid}",${members}}` : `{${members}}`;
  }
}

shareClass(NewJob, "NewJob");

/** @internal */
export const KEY_ADVICE = 'write key: (details) => …, or merge them with onConflict: "same"';

/** @internal Takes details as JSON. */
export const isEmpty = (details: string): boolean => details === "null" || details === "{}" || details === "[]";

/** @internal Only a post can compare its details with those of the key's holder. */
export function unkeyable({ name }: NewJob, role: string): Error {
  return invalid(
    `all jobs of ${name} have the same key, so this ${role} could be merged with one that has other details; ${KEY_ADVICE}`,
  );
}

/** @internal */
export function checkedJob(job: unknown): NewJob {
  if (job instanceof NewJob) return job;
  throw invalid(`expected a job from task.job(…) or app.job(…); got ${shown(job)}`);
}
