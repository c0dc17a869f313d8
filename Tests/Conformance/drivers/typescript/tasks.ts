import { setTimeout } from "node:timers/promises";
import { type App, type Batch, JobboardError, Reject, Retry, type Run } from "jobboard";
import { type Given, newJob, say } from "./spelling.js";

class Declined extends Error {}

async function hang(details: { progress?: unknown } | null, run: Run): Promise<void> {
  try {
    if (details?.progress !== undefined) await run.progress(details.progress);
    if (!run.signal.aborted) await new Promise((resolve) => run.signal.addEventListener("abort", resolve));
    throw run.signal.reason;
  } finally {
    say({ event: "stopped", uuid: run.job.uuid });
  }
}

function fail({ how, times, delay_ms = 0 }: Given, run: Run): string {
  if (run.job.claims > times) return "done";
  if (how === "retry") throw new Retry(delay_ms);
  if (how === "reject") throw new Reject("boom");
  throw how === "panic" ? "boom" : new Error("boom");
}

async function bulk(items: Given[], { jobs, signal }: Batch): Promise<unknown[]> {
  const uuids = jobs.map((job) => job.uuid);
  say({ event: "batch", uuids });
  await setTimeout(Math.max(...items.map((item) => item?.ms ?? 0)), null, { signal }).catch(() => {
    say({ event: "stopped", uuid: uuids[0] });
    throw signal.reason;
  });
  if (items.some((item) => item?.how === "throw")) throw new Error("boom");
  if (items.some((item) => item?.how === "throw_reject")) throw new Reject("boom");
  return items.map((item) =>
    item?.how === "error" ? new Error("boom") : item?.how === "reject" ? new Reject("boom") : item?.value,
  );
}

async function carryOut(app: App, run: Run, given: Given): Promise<unknown> {
  const { name } = given;
  const work = () => {
    say({ event: "step", uuid: run.job.uuid, name });
    if ("error" in given) throw new Declined(given.error);
    return given.value;
  };
  try {
    switch (given.do) {
      case "step":
        return await run.step(name, work, { keepIf: (error) => error instanceof Declined });
      case "sleep":
        return await run.sleep(name, given.ms);
      case "wait":
        return await run.waitFor(name, { signalName: given.signal, timeout: given.timeout_ms });
      case "call":
        return await run.call(name, newJob(app, given.job), { detach: given.detach });
      case "call_all":
        return await run.callAll(
          name,
          given.jobs.map((job: Given) => newJob(app, job)),
        );
      default:
        if (run.job.failures < given.times) throw new Error("boom");
        return null;
    }
  } catch (error) {
    if (!(error instanceof JobboardError)) throw error;
    if (error.code === "step_failed") return { kept: error.details.message };
    if (given.catch && error.code === "timeout") return { timed_out: true };
    if (given.catch && error.code === "job_failed") return { failed: true };
    throw error;
  }
}

export function defineTasks(app: App): void {
  app.task("echo", (details: Given) => details?.value);
  app.task("fail", fail);
  app.task("hang", hang);
  app.task("limited", { timeout: "1s" }, hang);
  app.task("pause", ({ ms }: Given, { signal }) => setTimeout(ms, ms, { signal }));
  app.task("block", ({ ms }: Given) => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
    return ms;
  });
  app.task("parents", async (_, run) => (await run.parents()).map((parent) => parent.result));
  app.task("follow", ({ jobs }: Given, run) => {
    for (const job of jobs) run.followUp(newJob(app, job));
  });
  app.task("checkpoint", async ({ value }: Given, run) => {
    if (run.checkpoint !== undefined) return run.checkpoint;
    await run.saveCheckpoint(value);
    throw new Error("boom");
  });
  app.task("bulk", { batch: 20, batchWait: 300 }, bulk);
  app.task("bulk_slow", { batch: 20, batchWait: "60s" }, bulk);
  app.task("trace", (_, run) => run.traceparent);
  app.task("flow", async ({ program }: Given, run) => {
    const results: unknown[] = [];
    for (const instruction of program) results.push(await carryOut(app, run, instruction));
    return results;
  });
}
