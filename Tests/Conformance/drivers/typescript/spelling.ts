// Between the keys of HTTP, which the suite uses, and those of the library.

import { stdout } from "node:process";
import { type App, type JobOptions, type NewJob, stringifyJson, type Task } from "jobboard";

// biome-ignore lint/suspicious/noExplicitAny: the suite's requests have no types.
export type Given = any;

export class Unmapped extends Error {
  readonly code = "unmapped";
}

const OPTIONS: Record<string, keyof JobOptions> = {
  uuid: "uuid",
  priority: "priority",
  delay_ms: "delay",
  not_before: "notBefore",
  expires_after_ms: "expiresAfter",
  lease_ms: "lease",
  max_run_ms: "maxRun",
  max_failures: "maxFailures",
  max_lost_claims: "maxLostClaims",
  tags: "tags",
  key: "key",
  key_until: "keyUntil",
  key_for_ms: "keyFor",
  on_conflict: "onConflict",
  max_delay_ms: "maxDelay",
  book: "book",
  traceparent: "traceparent",
  group: "group",
  inherit: "inherit",
  after: "after",
  after_group: "afterGroup",
  after_failed: "afterFailed",
  on_trash: "onTrash",
};
/** Their content is the user's. */
const VALUES = ["details", "result", "progress", "lastProgress", "checkpoint", "value"];

export function say(line: object): void {
  stdout.write(`${stringifyJson(line)}\n`);
}

let report: Task | undefined;

export function newJob(app: App, { name, details, ...keys }: Given): NewJob {
  const options = Object.entries<Given>(keys).map(([key, value]) => {
    if (!Object.hasOwn(OPTIONS, key)) throw new Unmapped(key);
    if (key === "on_trash") return ["onTrash", newJob(app, value)];
    return [OPTIONS[key], (key === "not_before" || key === "key_until") && /^\d/.test(value) ? new Date(value) : value];
  });
  if (name !== "report") return app.job(name, details, Object.fromEntries(options));
  report ??= app.task("report", { key: "report" }, () => null);
  return report.job(details, Object.fromEntries(options));
}

export function spelledAsInHttp(model: unknown): unknown {
  if (typeof model !== "object" || model === null || model instanceof Date) return model;
  if (Array.isArray(model)) return model.map(spelledAsInHttp);
  const snake = (key: string) => key.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
  return Object.fromEntries(
    Object.entries(model).map(([key, value]) => [snake(key), VALUES.includes(key) ? value : spelledAsInHttp(value)]),
  );
}
