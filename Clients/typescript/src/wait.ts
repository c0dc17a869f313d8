import { checkedJob, type NewJob } from "./new-job.js";
import type { Duration } from "./values/durations.js";
import { withFinalErrors } from "./values/error.js";
import { checkKeys } from "./values/text.js";

/** The options of `Run.call`, `Run.callAll` and `Wait.call`. */
export interface ChildOptions {
  /** Let the child go on if this job is trashed, continues, or ends a race without it. By default, it is cancelled. */
  detach?: boolean | undefined;
}

/** One of the things that `Run.first` waits for. Making it starts nothing. */
export type Wait<Value = unknown> = {
  /** Only for the compiler, which infers the winner's value from it. */
  readonly "~value"?: [Value];
} & (
  | { readonly kind: "signal"; readonly signal: string }
  | { readonly kind: "sleep"; readonly time: Duration | Date }
  | { readonly kind: "child"; readonly job: NewJob; readonly detach?: boolean | undefined }
);

/** The position of the wait that has won, and its value. A check of `index` narrows the type of `value`. */
export type Winner<Waits extends readonly Wait[]> = {
  [Index in keyof Waits]: {
    index: Index extends `${infer Position extends number}` ? Position : number;
    value: NonNullable<Waits[Index]["~value"]>[0];
  };
}[number];

/** Makes the waits of `Run.first`. */
export const Wait = {
  /** The next signal of this name. Its value is not checked. */
  signal<Value = unknown>(name: string): Wait<Value> {
    return { kind: "signal", signal: name };
  },

  /** A duration, or a time. */
  sleep(time: Duration | Date): Wait<undefined> {
    return { kind: "sleep", time };
  },

  /** The end of a child, from `Task.job` or `App.job`. */
  call<Result>(job: NewJob<Result>, options: ChildOptions = {}): Wait<Result> {
    return withFinalErrors(() => ({ kind: "child", job: checkedJob(job), detach: checkKeys(options, ["detach"]).detach }));
  },
};
