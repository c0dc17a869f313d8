// Apps on one real node, which a file's tests share.

import assert from "node:assert/strict";
import { after } from "node:test";
import { App, type JobHandle, type StandardSchema } from "jobboard";
import { TestNode } from "jobboard/testing";
import { Connections, isReply } from "#internal/net/http.js";
import { Progress } from "#internal/net/progress.js";
import { now } from "#internal/values/time.js";
import { all, latch } from "./support.js";

export const node = await TestNode.start();
const connections = new Connections();
after(() => node.stop());

/** `said` settles once a warning matches. */
export function setUp(errors: string[] = []) {
  const warnings: string[] = [];
  let changed = latch();
  const warn = (text: string) => {
    warnings.push(text);
    changed.open();
    changed = latch();
  };
  const said = async (pattern: RegExp) => {
    while (!warnings.some((text) => pattern.test(text))) await changed;
  };
  const app = new App({ logger: { warn, error: (text) => errors.push(text) } });
  return { app, board: node.use(app), warnings, said };
}

/** Lets the app define its tasks again, as a deployment does. */
export function forgetTasks(app: App): void {
  (app as unknown as { tasks: Map<string, unknown> }).tasks.clear();
}

/** For what the library doesn't offer. The path follows `/v1/boards/`. Without fields, it reads. */
export async function ask(path: string, fields?: object) {
  const request = { url: node.url, method: fields ? "POST" : "GET", target: `/v1/boards/${path}`, body: JSON.stringify(fields) };
  const headers = { "Jobboard-Steps": "1", "Jobboard-Steps-Version": "3" };
  const progress = new Progress(now(), 0, 120_000);
  const reply = await connections.send({ ...request, headers, ca: undefined, isCopy: false, progress }).reply;
  assert.ok(isReply(reply) && reply.status < 300, JSON.stringify(reply));
  return JSON.parse(reply.body);
}

export const pathOf = (job: JobHandle) => `${job.board}/jobs/${job.uuid}`;

export async function stepsOf(job: JobHandle) {
  return Object.fromEntries((await all(job.steps())).map((step) => [step.name, step]));
}

export async function kindsOf(job: JobHandle): Promise<string[]> {
  return (await ask(`${pathOf(job)}/history`)).events.map(({ event }: { event: string }) => event);
}

async function earlierRun(job: JobHandle, write: object): Promise<void> {
  for (const [action, fields] of Object.entries({ claim: {}, ...write, abandon: {} }))
    await ask(`${pathOf(job)}/${action}`, { who: "earlier", ...fields });
}

/** Makes an unclaimed job look as if an earlier run had recorded these steps, and by default also its errors. */
export const leftBy = (job: JobHandle, steps: object[], recordsErrors = true) =>
  earlierRun(job, { record: { steps, strict: recordsErrors } });

/** Likewise, as if it had saved this checkpoint. */
export const leftWith = (job: JobHandle, checkpoint: object) => earlierRun(job, { extend: { checkpoint } });

/** A Standard Schema. If `convert` throws, the details don't fit. */
export function schemaOf<Input, Output>(convert: (input: Input) => Output): StandardSchema<Input, Output> {
  const validate = (input: unknown) => {
    try {
      return { value: convert(input as Input) };
    } catch (error) {
      return { issues: [{ message: String(error) }] };
    }
  };
  return { "~standard": { version: 1, vendor: "test", validate } };
}
