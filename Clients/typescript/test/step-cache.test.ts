// A worker's cache of steps, alone and with a node.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { afterEach, test } from "node:test";
import type { App, JobHandle } from "jobboard";
import { parseJson } from "#internal/values/json.js";
import { StepCache } from "#internal/worker/step-cache.js";
import { type Answer, type Answerer, type AnyJson, refused, silence, withMock } from "./mock.js";
import { node } from "./on-node.js";
import { latch } from "./support.js";

const { size } = StepCache;
afterEach(() => {
  StepCache.size = size;
});

/** A job with a step for each letter. It leaves out those in upper case, as a node does if the cache seems to have them. */
function sentAs(uuid: string, letters: string): AnyJson {
  const checks = [...letters.toLowerCase()].map((letter, offset) => 2 ** 52 - letter.charCodeAt(0) * (offset + 1));
  const offsets = [...checks.keys()].filter((offset) => letters.charAt(offset) >= "a");
  const sum = Number(checks.reduce((total, check) => total + BigInt(check), 0n) % 2n ** 52n);
  const steps = offsets.map((offset) => ({ name: letters[offset], order: 1, value: JSON.parse('{"__proto__":[{"a":1}]}') }));
  const changes = { count: letters.length, sum, offsets, checks: offsets.map((offset) => checks[offset]) };
  return { uuid, board: "b", steps: steps.length > 0 ? steps : undefined, step_changes: changes };
}

const completed = (cache: StepCache, job: AnyJson) =>
  cache.complete(job) ? job.steps.map(({ name }: AnyJson) => name).join("") : "miss";

test("the cache holds only if all steps are there and their checks add up", () => {
  const cases = { ABC: "abc", AxCd: "axcd", AB: "ab", "": "", xy: "xy", AXC: "miss", ABCD: "miss", ABCDe: "miss" };
  for (const [letters, expected] of Object.entries(cases)) {
    const cache = new StepCache();
    completed(cache, sentAs("job", "abc"));
    assert.equal(completed(cache, sentAs("other", "ABC")), "miss");
    assert.equal(completed(cache, sentAs("job", letters)), expected, letters);
  }
});

test("the cache drops what was used least recently, and the jobs that have ended", () => {
  StepCache.size = 1000;
  const cache = new StepCache();
  const claims = (list: string) => list.split(" ").map((each) => completed(cache, sentAs(each.charAt(0), each.slice(1))));
  assert.deepEqual(claims("1ab 2ab 1AB 3ab 4abcde"), ["ab", "ab", "ab", "ab", "abcde"]);
  assert.deepEqual(claims("4ABCDE 2AB 1AB 3AB"), ["miss", "miss", "ab", "ab"]);
  cache.drop(sentAs("1", ""));
  assert.deepEqual(claims("1AB 3AB"), ["miss", "ab"]);
});

test("runs can't change each other's values", () => {
  const cache = new StepCache();
  const [first, second] = [sentAs("job", "a"), sentAs("job", "A")];
  cache.complete(first);
  (Object.values(first.steps[0].value) as AnyJson)[0][0].a = 2;
  cache.complete(second);
  assert.equal(JSON.stringify(second.steps), JSON.stringify(sentAs("job", "a").steps));
});

test("only integers beyond the safe ones become bigints", () => {
  const texts = ["4503599627370495", "9007199254740991", "9007199254740992", "-9007199254740992", "10000000000000000"];
  assert.deepEqual(
    texts.map((text) => typeof parseJson(text)),
    ["number", "number", "bigint", "bigint", "bigint"],
  );
});

const TURNS = 12;
const TEXT = "x".repeat(11_000);

interface Chat {
  readonly counts: { bytes: number; reads: number; steps: number };
  readonly job: JobHandle;
  /** Runs another job in the same worker. */
  other(): Promise<unknown>;
  stop(): Promise<void>;
}

/** `onRead` answers the worker's reads of the job, unless it gives undefined. `loses` drops an answer. */
interface Faults {
  onRead?(number: number): Answer | Promise<Answer>;
  loses?(answer: string): boolean;
}

/** Runs a workflow whose requests pass a proxy. */
async function withChat({ onRead, loses }: Faults, use: (chat: Chat) => Promise<void>): Promise<void> {
  const counts = { bytes: 0, reads: 0, steps: 0 };
  const proxy: Answerer = async ({ key: _key, ...fields }, path, { method, headers: given }) => {
    const isCached = "jobboard-steps-cache" in given;
    const own = isCached && method === "GET" && ++counts.reads > 0 && (await onRead?.(counts.reads));
    if (own) return own;
    const headers = Object.entries(given).filter(([name]) => /^(jobboard|idempotency|content-type)/.test(name)) as AnyJson;
    const body = Object.keys(fields).length > 0 ? JSON.stringify(fields) : undefined;
    const response = await (globalThis as AnyJson).fetch(node.url + path, { method, headers, body }).catch(() => undefined);
    const text = await response?.text();
    if (isCached) counts.bytes += text?.length;
    return !response || (isCached && loses?.(text)) ? undefined : [response.status, JSON.parse(text || "{}")];
  };
  await withMock(proxy, async (app: App) => {
    const board = randomUUID();
    const other = app.task("other", { board }, () => {});
    const chat = app.task("chat", { board }, async (_: null, run) => {
      for (let turn = 0; turn < TURNS; turn++) {
        const reply = await run.step(`turn ${turn}`, () => [TEXT, ++counts.steps]);
        assert.deepEqual(reply.splice(0), [TEXT, turn + 1]);
        await run.sleep("pause", 1);
      }
      return [run.job.steps?.length, run.job.failures, "stepChanges" in run.job];
    });
    const stopping = new AbortController();
    const working = app.work({ signal: stopping.signal });
    const stop = () => {
      stopping.abort();
      return working;
    };
    await use({ counts, job: await chat.post(null), other: async () => (await other.post()).result(), stop }).finally(stop);
    await app.close();
  });
}

async function ended({ job, counts }: Chat): Promise<Chat["counts"]> {
  assert.deepEqual(await job.result(), [2 * TURNS, 0, false]);
  assert.equal(counts.steps, TURNS);
  return counts;
}

test("a worker gets each step once", () =>
  withChat({}, async (chat) => {
    const { reads, bytes } = await ended(chat);
    assert.deepEqual([reads, Math.floor(bytes / TURNS / TEXT.length)], [0, 1]);
  }));

test("a worker reads the steps that it has dropped", async () => {
  StepCache.size = (TURNS - 2) * TEXT.length;
  await withChat({}, async (chat) => assert.ok((await ended(chat)).reads > 0));
});

test("a workflow goes on after its new steps were lost", async () => {
  let seen = 0;
  await withChat({ loses: (answer) => answer.includes('"name":"turn 3"') && ++seen === 1 }, async (chat) => {
    await ended(chat);
    assert.ok(seen > 1);
  });
});

test("a job whose steps can't be read goes back without a failure", async () => {
  StepCache.size = (TURNS - 2) * TEXT.length;
  const onRead = (number: number) => (number === 1 ? refused(403, "forbidden") : undefined);
  await withChat({ onRead }, async (chat) => assert.ok((await ended(chat)).reads > 1));
});

test("a slow read holds up neither other jobs nor a stop", async () => {
  StepCache.size = 0;
  const reading = latch();
  const onRead = () => {
    reading.open();
    return silence;
  };
  await withChat({ onRead }, async ({ job, other, stop }) => {
    await reading;
    await other();
    await stop();
    const { state, failures } = await job.get();
    assert.deepEqual([state, failures], ["UNCLAIMED", 0]);
  });
});

test("a job that is cancelled before its steps are read doesn't run", async () => {
  StepCache.size = 0;
  const [reading, cancelled] = [latch(), latch<undefined>()];
  const onRead = () => {
    reading.open();
    return cancelled;
  };
  await withChat({ onRead }, async ({ job, counts, other, stop }) => {
    await reading;
    const { steps } = counts;
    await job.cancel();
    cancelled.open(undefined);
    await other();
    await stop();
    assert.equal(counts.steps, steps);
  });
});
