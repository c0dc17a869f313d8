// Makes spans with the library's hooks, as a tracer would, prints them, and has the task `relay`.

import { AsyncLocalStorage } from "node:async_hooks";
import { randomBytes } from "node:crypto";
import type { App } from "jobboard";
import { type Given, say } from "./spelling.js";

const current = new AsyncLocalStorage<string>();

export const traceparent = () => current.getStore();

async function inSpan(outer: string | undefined, keys: object, next: () => Promise<void>): Promise<void> {
  const [, trace, parent] = outer?.split("-") ?? [];
  const span = randomBytes(8).toString("hex");
  const end = (error?: Error) => say({ event: "span", trace, span, parent, error: error?.message, ...keys });
  await current.run(`00-${trace}-${span}-01`, next).then(() => end(), end);
}

export function defineTracing(app: App): void {
  app.use((run, next) => inSpan(run.traceparent, {}, next));
  app.useForSteps(({ name, number }, next) => inSpan(traceparent(), { step: name, attempt: number }, next));
  const failed = new Set<string>();
  app.task("relay", async ({ boards: [board, ...boards] }: Given, run) => {
    await run.step("charge", () => {
      if (failed.has(run.job.uuid)) return;
      failed.add(run.job.uuid);
      throw new Error("boom");
    });
    if (board) await run.call("next", app.job("relay", { boards }, { board }));
  });
}
