// The driver of the TypeScript library. Tests/Conformance/README.md has its protocol.

import process from "node:process";
import { createInterface } from "node:readline";
import { App, parseJson, toMilliseconds } from "jobboard";
import { CALLS, definePrograms, openGate } from "./programs.js";
import { type Given, newJob, say, spelledAsInHttp, Unmapped } from "./spelling.js";
import { defineTasks } from "./tasks.js";
import { defineTracing, traceparent } from "./tracing.js";

const app = new App({ board: process.argv[2], timeout: Number(process.env.DRIVER_TIMEOUT_MS ?? 10_000), traceparent });
const shutdown = new AbortController();
const { signal } = shutdown;
let working: Promise<void> | undefined;

function described({ code, name, outcome = "not_applied", message }: Given): object {
  return { code: code ?? name, outcome, message };
}

function work({ who, concurrency, ttl_ms: ttl, grace_ms: grace, quiet, aliases = [] }: Given): void {
  for (const name of aliases) app.task(name, (details: Given) => details?.value);
  if (!quiet) {
    app.use((run, next) => {
      say({ event: "started", uuid: run.job.uuid, fence: run.fence });
      return next();
    });
  }
  working = app.work({ who, concurrency, ttl, grace, signal }).catch((error) => {
    say({ event: "worker_failed", error: described(error) });
    process.exitCode = 1;
    shutdown.abort();
  });
}

async function watch({ from, count }: Given): Promise<unknown> {
  const events: unknown[] = [];
  for await (const event of app.watch({ from, signal })) if (events.push(event) >= count) break;
  return spelledAsInHttp(events);
}

async function schedule({
  name,
  job,
  cron,
  tz,
  every_ms: every,
  overlap,
  catch_up: catchUp,
  jitter_ms: jitter,
  ...others
}: Given) {
  for (const key of Object.keys(others)) throw new Unmapped(key);
  await app.setSchedule(name, newJob(app, job), { cron, tz, every, overlap, catchUp, jitter, signal });
}

const OPERATIONS: Record<string, (keys: Given) => unknown> = {
  async post(keys) {
    const handles = await app.postAll(
      keys.jobs.map((job: Given) => newJob(app, job)),
      { signal },
    );
    return (handles as Given[]).map(({ uuid, duplicate }) => ({ uuid, duplicate }));
  },
  get: async ({ uuid }) => spelledAsInHttp(await app.handle(uuid).get({ signal })),
  result: ({ uuid, timeout_ms: timeout }) => app.handle(uuid).result({ timeout, signal }),
  cancel: ({ uuid }) => app.handle(uuid).cancel({ signal }),
  signal: ({ uuid, key, name, value }) =>
    key === undefined ? app.handle(uuid).signal(name, value, { signal }) : app.signalByKey(key, name, value, { signal }),
  schedule,
  get_schedule: async ({ name }) => spelledAsInHttp(await app.getSchedule(name, { signal })),
  unschedule: ({ name }) => app.deleteSchedule(name, { signal }),
  watch,
  duration: ({ text }) => toMilliseconds(text),
  calls: () => CALLS,
  open: ({ name, value }) => openGate(name, value),
  work,
};

async function answer({ id, op, ...keys }: Given): Promise<void> {
  try {
    const operation = OPERATIONS[op];
    if (!operation) throw new Unmapped(op);
    say({ id, ok: (await operation(keys)) ?? null });
  } catch (error) {
    say({ id, error: described(error) });
  }
}

defineTasks(app);
definePrograms(app);
if (process.env.DRIVER_TRACING) defineTracing(app);
const stop = () => shutdown.abort();
const lines = createInterface({ input: process.stdin })
  .on("line", (line) => void answer(parseJson(line)))
  .on("close", stop);
process.on("SIGTERM", stop);
await new Promise((resolve) => signal.addEventListener("abort", resolve));
await working;
await app.close();
// No process.exit, so that anything which the library leaves behind shows.
lines.close();
process.stdin.destroy();
