// The TypeScript load of Benchmarks/breadth. Benchmarks/Python/breadth/load_python.py describes the requests and tasks.

import { randomBytes } from "node:crypto";
import { env, stdin, stdout } from "node:process";
import { createInterface } from "node:readline";
import { App, type NewJob, type Run } from "jobboard";

interface Details {
  value: number;
  count: number;
}

interface Job {
  name: string;
  details: Details;
  key?: string;
  group?: string;
  after_group?: string;
  delay_ms?: number;
  max_failures?: number;
}

interface Request extends Record<"op" | "uuid" | "name" | "filter" | "from", string> {
  jobs: Job[];
  job: Job;
  value: unknown;
  count: number;
  every_ms: number;
}

const app = new App({ board: env.JOBBOARD_BOARD });
const range = (count: number) => Array.from({ length: count }, (_, index) => index);
const sum = (numbers: number[]) => numbers.reduce((total, number) => total + number, 0);

const echo = app.task("echo", ({ value }: { value: number }) => value);
app.task("bulk", { batch: 20, batchWait: 300 }, (items: Details[]) => items.map((item) => item.value));
app.task("parents", async (_, run) => (await run.parents()).map((parent) => parent.result));
app.task("fail", (_, run) => {
  if (run.job.claims === 1) throw new Error("boom");
  return "done";
});
app.task("call_all", ({ value, count }: Details, run) => {
  const jobs = range(count).map((turn) => echo.job({ value: value + turn }));
  return run.callAll("all", jobs);
});
app.task("gather", ({ count }: Details, run) => {
  const branch = async (turn: number) => {
    const text = String(await run.call(`call ${turn}`, app.job("gate", turn)));
    return await run.step(`step ${turn}`, () => text.length);
  };
  return Promise.all(range(count).map(branch));
});
app.task("output", ({ value, count }: Details, run) =>
  run.step("emit", () => {
    for (const turn of range(count)) run.emit("values", value + turn);
    return 0;
  }),
);

const signal = (run: Run, turn: number) => run.waitFor<number>(`wait ${turn}`, { signalName: "say" });
const TURNS: Record<string, (run: Run, turn: number, value: number) => Promise<number>> = {
  steps: (run, turn, value) => run.step(`step ${turn}`, () => value + turn),
  sleeps: (run, turn) => run.sleep(`sleep ${turn}`, 1).then(() => 0),
  signals: signal,
  children: (run, turn, value) => run.call(`call ${turn}`, echo.job({ value: value + turn })),
  async chat(run, turn, value) {
    const text = await run.step(`step ${turn}`, () => randomBytes(value / 2).toString("hex"));
    return text.length + (await signal(run, turn));
  },
  async ask(run) {
    const request = await run.nextRequest("say");
    await request?.answer(request.value);
    return 0;
  },
};
for (const [name, take] of Object.entries(TURNS)) {
  app.task(name, async ({ value, count }: Details, run) => {
    const outcomes: number[] = [];
    for (let turn = 0; turn < count; turn++) outcomes.push(await take(run, turn, value));
    return sum(outcomes);
  });
}

function newJob({ name, details, key, group, ...job }: Job): NewJob {
  return app.job(name, details, { key, group, afterGroup: job.after_group, delay: job.delay_ms, maxFailures: job.max_failures });
}

async function collect<T>(items: AsyncIterable<T>, pick: (item: T) => unknown, count = Infinity): Promise<unknown[]> {
  const found: unknown[] = [];
  for await (const item of items) if (found.push(pick(item)) >= count) break;
  return found;
}

const OPERATIONS: Record<string, (request: Request) => unknown> = {
  work: () => void app.work({ concurrency: 16 }),
  post: async ({ jobs }) => (await app.postAll(jobs.map(newJob))).map(({ uuid }) => ({ uuid })),
  result: ({ uuid }) => app.handle(uuid).result(),
  signal: ({ uuid, name, value }) => app.handle(uuid).signal(name, value),
  ask: ({ uuid, name, value }) => app.handle(uuid).ask(name, value),
  schedule: ({ name, job, every_ms: every }) => app.setSchedule(name, newJob(job), { every }).then(() => null),
  list: ({ filter }) => collect(app.jobs({ filter }), (job) => job.uuid),
  watch: ({ from, count }) => collect(app.watch({ from }), ({ uuid }) => ({ uuid }), count),
  follow: ({ uuid }) => collect(app.handle(uuid).follow("values"), (entry) => ("value" in entry ? entry.value : null)),
};

for await (const line of createInterface({ input: stdin })) {
  const request: Request = JSON.parse(line);
  stdout.write(`${JSON.stringify({ ok: (await OPERATIONS[request.op]?.(request)) ?? null })}\n`);
}
