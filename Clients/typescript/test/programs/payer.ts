// A worker whose task has atMostOnce. It prints each start, and its handlers return once its standard input has ended.

import { once } from "node:events";
import process from "node:process";
import { App } from "jobboard";

const app = new App();
const released = once(process.stdin.resume(), "end");
const stop = new AbortController();
process.once("SIGTERM", () => stop.abort());

app.task("pay", { atMostOnce: true }, async (_, run) => {
  console.log(run.job.uuid);
  await released;
  return "paid";
});
await app.work({ ttl: process.argv[2] as string, grace: 50, signal: stop.signal });
process.exit();
