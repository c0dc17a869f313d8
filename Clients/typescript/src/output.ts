// Reads what a job has emitted.

import type { Link } from "./link.js";
import { modelOf } from "./model-of.js";
import { WAIT_SLICE } from "./net/cluster.js";
import { inFormat7 } from "./net/formats.js";
import type { Answers } from "./net/wire.js";
import type { CallOptions } from "./options.js";
import { invalid } from "./values/error.js";
import { checkedName, shown } from "./values/text.js";

/** A value that a job has emitted. */
export interface OutputValue<Value = unknown> {
  /** Tells it from the other entries. */
  kind: "value";
  /** Pass it as `after` to continue after this entry. */
  position: number;
  /** When the cluster got it. */
  time: Date;
  /** What it was emitted on. */
  topic: string;
  /** The step that has emitted it, if any. */
  step?: string;
  /** The attempt that has emitted it, from 1. */
  attempt: number;
  /** It is not checked. */
  value: Value;
}

/** Takes back the values of an attempt that has failed or lost its claim. The next attempt emits its own. */
export interface OutputVoid {
  /** Tells it from the other entries. */
  kind: "void";
  /** Pass it as `after` to continue after this entry. */
  position: number;
  /** When they became void. */
  time: Date;
  /** The topic of those values. */
  topic: string;
  /** Their step, if any. */
  step?: string;
  /** The position from which they are void. */
  from: number;
  /** Whether it takes back this entry. */
  covers(entry: OutputEntry): boolean;
}

/** Earlier values may be missing, since the job has emitted more than is kept. */
export interface OutputDrop {
  /** Tells it from the other entries. */
  kind: "dropped";
  /** Pass it as `after` to continue after this entry. */
  position: number;
}

/** What a reader of a job's output gets. Check its `kind`. */
export type OutputEntry<Value = unknown> = OutputValue<Value> | OutputVoid | OutputDrop;

/** How a job has ended whose output was followed. */
export interface OutputEnd {
  /** Whether it has succeeded. */
  state: "COMPLETE" | "TRASHED";
  /** The id of the job that has taken over its key and its unread signals, if any. */
  successor?: string;
}

/** A job's output. Each loop over it starts at `after`, and holds one page at a time. */
export interface JobOutput<Value = unknown> extends AsyncIterable<OutputEntry<Value>> {
  /** Set once a loop has reached the job's end. */
  readonly end: OutputEnd | undefined;
}

/** The options of `JobHandle.follow`. */
export interface FollowOptions extends CallOptions {
  /** The `position` of the last entry seen. Default: the start. */
  after?: number | undefined;
}

function covers(this: OutputVoid, entry: OutputEntry): boolean {
  if (entry.kind !== "value" || entry.topic !== this.topic || entry.step !== this.step) return false;
  return entry.position >= this.from && entry.position < this.position;
}

/** @internal `path`: the job's. Unless it `waits`, a loop ends with the entries that are there. */
export function outputOf<Value>(
  link: Link,
  path: string,
  topic: string | undefined,
  { after: start = 0, signal }: FollowOptions,
  waits: boolean,
): JobOutput<Value> {
  if (topic !== undefined) checkedName(topic, "a topic");
  if (!Number.isSafeInteger(start) || start < 0) throw invalid(`after must be an entry's position; got ${shown(start)}`);
  const read = (after: number) => {
    const request = { path: `${path}/output`, query: { topic, after, limit: 1000 }, wait: waits ? WAIT_SLICE : 0, signal };
    return inFormat7(link.send<Answers["followJob"]>({ method: "GET", ...request }));
  };
  const output = {
    end: undefined as OutputEnd | undefined,
    async *[Symbol.asyncIterator](): AsyncGenerator<OutputEntry<Value>, void> {
      for (let page = await read(start); waits || page.entries.length > 0; page = await read(page.cursor)) {
        for (const wire of page.entries) {
          signal?.throwIfAborted();
          if (wire.kind === "end") {
            output.end = modelOf({ state: wire.state, successor: wire.successor ?? null });
            return;
          }
          const entry = modelOf<OutputEntry<Value>>(wire);
          yield entry.kind === "void" ? Object.defineProperty(entry, "covers", { value: covers }) : entry;
        }
      }
    },
  };
  return output;
}
