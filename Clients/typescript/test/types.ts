// What the compiler must infer and refuse. This is compiled, and never run.

import { App, type JobHandle, type Run, type StandardSchema, type TaskConfig, type TaskOptions, Wait } from "jobboard";

type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false;
declare function is<Expected>(): <Actual>(value: Actual, ...proof: Same<Actual, Expected> extends true ? [] : [never]) => void;
declare const Day: StandardSchema<{ day: string }, { day: Date }>;

export async function check(run: Run): Promise<void> {
  const app = new App();
  const plain = app.task("plain", async ({ id }: { id: number }) => ({ id, at: new Date(), tags: ["a"] }));
  const bare = app.task("bare", { maxFailures: 1 }, () => {});
  const remote = app.task<{ url: string }, number>("remote");
  const checked = app.task("checked", { schema: Day }, (details) => {
    is<{ day: Date }>()(details);
    return 1n;
  });

  is<{ id: number; at: string; tags: string[] }>()(await (await plain.post({ id: 1 })).result());
  is<JobHandle<null>>()(await bare.post());
  is<JobHandle<bigint>>()(await checked.post({ day: "2027-01-05" }));
  is<[JobHandle<number>, JobHandle<null>]>()(await app.postAll([remote.job({ url: "" }), bare.job()]));
  is<JobHandle<number>[]>()(await app.postAll([""].map((url) => remote.job({ url }))));
  is<string>()(await run.step("now", async () => new Date()));
  is<number>()(await run.call("a", remote, { url: "" }, { detach: true, priority: "HIGH" }));
  is<number>()(await run.call("b", remote.job({ url: "" })));
  is<[number, bigint]>()(await run.callAll("c", [remote.job({ url: "" }), checked.job({ day: "" })]));

  const winner = await run.first("e", Wait.signal<string>("ok"), Wait.sleep("1d"), Wait.call(remote.job({ url: "" })));
  is<0 | 1 | 2>()(winner.index);
  if (winner.index === 0) is<string>()(winner.value);
  else if (winner.index === 1) is<undefined>()(winner.value);
  else is<number>()(winner.value);
  is<{ index: number; value: null }>()(await run.first("f", ...[1].map(() => Wait.call(bare.job()))));
  const loop = app.task("loop", async ({ n }: { n: number }, run) => (n > 9 ? "done" : await run.continueWith({ n: n + 1 })));
  is<string>()(await (await loop.post({ n: 0 })).result());
  app.task("next day", { schema: Day }, (_, run) => run.continueWith({ day: "2027-01-06" }));
  is<JobHandle<number>>()(await app.task("untyped run", ({ n }: { n: number }, _: Run) => n).post({ n: 1 }));

  type Order = { id: string; total: number };
  const keyed = app.task("keyed", { key: (order) => order.id }, (order: Order) => order.total);
  is<JobHandle<number>>()(await keyed.post({ id: "a", total: 1 }));
  // If the compiler has to infer the type of `run`, it doesn't look at the handler before the key.
  const fenced = app.task("fenced", { key: (order: Order) => order.id }, (order, run) => order.total + run.fence);
  is<JobHandle<number>>()(await fenced.post({ id: "a", total: 1 }));
  app.task("by day", { schema: Day, key: ({ day }) => day }, ({ day }, run) => day.getDay() + run.fence);
  app.task<Order, number>("declared", { key: ({ id }) => id });
  const shared: TaskConfig = { key: "all", backoff: ["1m", 5000] };
  await app.post("plain", null, shared);
  app.task("shared", shared, (order: Order, run) => order.total + run.fence);
  // Programs read this option, so its type can't gain forms.
  const older: TaskOptions = { backoff: { first: "1s", longest: "1m" } };
  app.task("older", older, () => (typeof older.backoff === "object" ? older.backoff.longest : older.backoff));

  const totals = app.task("totals", { batch: 9 }, async (all: Order[]) => all.map(({ total }) => total || new Error("empty")));
  is<JobHandle<number>>()(await totals.post({ id: "a", total: 1 }));
  const days = app.task("days", { batch: 9, schema: Day, key: ({ day }) => day }, (all, { jobs }) => {
    is<{ day: Date }[]>()(all);
    is<string | undefined>()(jobs[0]?.group);
  });
  is<JobHandle<null>>()(await days.post({ day: "2027-01-05" }));
  const notes = app.task("notes", { batch: 9, key: (id) => id }, (ids: string[]) => ids.map((name) => ({ name, message: "" })));
  is<JobHandle<{ name: string; message: string }>>()(await notes.post("a"));

  // @ts-expect-error: a batch's handler takes an array
  app.task("single", { batch: 9 }, (order: Order) => [order.total]);
  // @ts-expect-error: and returns one
  app.task("count", { batch: 9 }, (all: Order[]) => all.length);
  // @ts-expect-error: a batch has no steps
  app.task("stepping", { batch: 9 }, (all: Order[], batch) => batch.step("a", () => all));
  // @ts-expect-error: a key is text
  app.task("wrong key", { key: (order) => order.total }, (order: Order) => order.id);
  // @ts-expect-error: the key is of other details
  app.task<Order>("other key", { key: ({ name }: { name: string }) => name });
  // @ts-expect-error: the next round needs the task's details
  app.task("wrong loop", ({ n }: { n: number }, run) => run.continueWith({ m: n }));
  // @ts-expect-error: the details are missing
  await plain.post();
  // @ts-expect-error: a post takes the schema's input
  await checked.post({ day: new Date() });
  // @ts-expect-error: the details are another task's
  await run.call("d", remote, { id: 1 });
  // @ts-expect-error: the handler doesn't take the schema's output
  app.task("wrong", { schema: Day }, (details: { day: string }) => details.day);
  // @ts-expect-error: there is no such option
  await plain.post({ id: 1 }, { retries: 3 });
}

app.task("hasty", (_, run) => {
  const needy = app.task<{ id: number }>("needy");
  // @ts-expect-error: only a task without details can do without them
  return run.call("needy", needy);
});
