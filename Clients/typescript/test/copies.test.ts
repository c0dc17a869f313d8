// Plays the shared transcripts of copies to the transport, in virtual time. Tests/Conformance/README.md describes them.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { Cluster } from "#internal/net/cluster.js";
import type { NoReply, Reply } from "#internal/net/http.js";
import { now } from "#internal/values/time.js";
import { ignore } from "#internal/values/waiting.js";
import { quiet } from "./support.js";

interface Call {
  kind: "read" | "write" | "claim";
  after?: number;
  wait?: number;
  together?: number;
  takes: number;
  copies: number[];
}

const STEP = 5;
const file = new URL("../../../../../../Tests/Conformance/transcripts/copies.json", import.meta.url);
const timers = new Map<() => void, number>();
let time = Math.ceil(performance.now());

function schedule(action: () => void, delay: number): () => void {
  const timer = () => action();
  timers.set(timer, time + Math.round(delay));
  return timer;
}

function step(): void {
  time += STEP;
  // The library's clock takes a long gap between two readings for a blocked event loop.
  now();
  for (const [timer, due] of timers) if (due <= time && timers.delete(timer)) timer();
}

/** Answers only the first attempts, and returns when the others were sent. */
async function play(cluster: Cluster, { kind, after = 0, wait = 0, together = 1, takes }: Call): Promise<number[]> {
  const began = time + after;
  const copies: number[] = [];
  while (time < began) step();
  cluster.connections.send = ({ url, isCopy, progress }) => {
    let cancel = ignore;
    const reply = new Promise<Reply | NoReply>((resolve) => {
      cancel = () => resolve({ status: 0, reason: "cancelled", wasSent: true });
      if (isCopy) return void copies.push(time - began);
      schedule(() => {
        progress.receive(2, now());
        resolve({ status: 200, body: "{}" } as Reply);
      }, takes);
    });
    return { url, isCopy, progress, reply, cancel, suspect: ignore };
  };
  const rules = kind === "claim" ? { claim: { threshold: 0, overtime: 0, onOverdue: undefined } } : {};
  const send = () => cluster.send({ method: kind === "read" ? "GET" : "POST", path: "/x", wait, ...rules });
  const answers = Promise.all(Array.from({ length: together }, send));
  await setImmediate();
  while (time < began + takes) step();
  await answers;
  return copies;
}

// Each file of tests has a process of its own.
Object.assign(performance, { now: () => time });
Object.assign(globalThis, { setTimeout: schedule, clearTimeout: (timer: () => void) => timers.delete(timer) });

for (const [title, calls] of Object.entries<Call[]>(JSON.parse(readFileSync(file, "utf8")))) {
  test(title, async () => {
    const cluster = new Cluster({ url: "http://a", tlsCa: "", tokenFile: "" }, quiet);
    for (const call of calls) {
      const expected = call.copies.flatMap((each) => Array(call.together ?? 1).fill(each));
      assert.deepEqual(await play(cluster, call), expected, JSON.stringify(call));
    }
  });
}
