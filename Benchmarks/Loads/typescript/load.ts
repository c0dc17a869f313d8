// The TypeScript load of Benchmarks/clients: load.js IN_FLIGHT [TEXTS]
//
// It runs a worker until SIGTERM. With TEXTS, a file with a JSON array of strings, it also posts the jobs.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { App } from "jobboard";

const inFlight = Number(process.argv[2]);
const textsFile = process.argv[3];
const texts: string[] = textsFile ? JSON.parse(readFileSync(textsFile, "utf8")) : [];

let posted = 0;
let handled = 0;
// Handler calls that no loop has taken yet, and loops that wait for one.
let spare = 0;
const waiting: (() => void)[] = [];
let isPosting = true;

const app = new App({ board: "default" });
app.task("nothing", (_details: { number: number }) => {});
const bench = app.task("bench", (_details: { text: string }) => {
  handled++;
  const wake = waiting.pop();
  if (wake) wake();
  else spare++;
});

async function keepPosting(): Promise<void> {
  while (isPosting) {
    await bench.post({ text: texts[Math.floor(Math.random() * texts.length)] as string });
    posted++;
    if (spare > 0) spare--;
    else await new Promise<void>((resolve) => waiting.push(resolve));
  }
}

async function postUntilTerminated(stopWorker: AbortController): Promise<void> {
  const terminated = once(process, "SIGTERM").then(() => {
    isPosting = false;
  });
  await Promise.all([terminated, ...Array.from({ length: texts.length > 0 ? inFlight : 0 }, keepPosting)]);
  stopWorker.abort();
}

const stopWorker = new AbortController();
await Promise.all([app.work({ concurrency: inFlight, signal: stopWorker.signal }), postUntilTerminated(stopWorker)]);
await app.close();
console.log(`posted=${posted} handled=${handled}`);
