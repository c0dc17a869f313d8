// Runs as an ES module and as CommonJS. `other` is a second installed copy, and each copy uses the other's objects.

import * as own from "jobboard";
import { TestNode } from "jobboard/testing";
import * as other from "other";

type Copy = Pick<typeof own, "App" | "JobboardError" | "Reject" | "Retry" | "Suspended">;

function check(what: string, found: unknown, expected: unknown): void {
  if (JSON.stringify(found) !== JSON.stringify(expected)) throw new Error(`${what}: ${JSON.stringify(found)}`);
}

function checkClasses(host: Copy, guest: Copy): void {
  class Special extends host.Reject {}
  class Reject extends Error {
    override name = "Reject";
  }
  check("an app", new guest.App() instanceof host.App, true);
  check("a suspension", new guest.Suspended() instanceof host.Suspended, true);
  check("a subclass", [new Special() instanceof guest.Reject, new Special() instanceof Special], [true, true]);
  check("no subclass", [new guest.Reject() instanceof Special, new host.Reject() instanceof Special], [false, false]);
  check("other classes", [new guest.Retry() instanceof host.Reject, new Reject() instanceof host.Reject], [false, false]);
}

async function checkWork(node: TestNode, host: Copy, guest: Copy): Promise<void> {
  const logger = { warn() {}, error() {} };
  const [app, foreign] = [new host.App({ logger }), new guest.App({ logger })];
  const board = node.use(app);
  const double = foreign.task<number, number>("double");
  app.task("double", (value: number) => value * 2);
  const flow = app.task("flow", async (value: number, run) => {
    if (run.job.claims === 1) throw new guest.Retry(0);
    run.followUp(double.job(1));
    return [await run.call("task", double, value), ...(await run.callAll("jobs", [double.job(3)]))];
  });
  const reject = app.task("reject", (_: number) => Promise.reject(new guest.Reject("no")));
  const invalid = app.task("invalid", () => double.job(Number.NaN).name);
  const [flowing, posted, rejected, refused] = await app.postAll([
    flow.job(2),
    double.job(4),
    reject.job(5, { onTrash: double }),
    invalid.job(),
  ]);
  await board.runUntilIdle();
  check("a workflow", [await flowing.result({ timeout: 0 }), (await flowing.get()).failures], [[4, 6], 0]);
  check("a job", await posted.result({ timeout: 0 }), 8);
  const { state, lastFailure, onTrashJob = "" } = await rejected.get();
  check("a rejection", [state, lastFailure, await app.handle(onTrashJob).result({ timeout: 0 })], ["TRASHED", "no", 10]);
  const error = await refused.result({ timeout: 0 }).catch((error: unknown) => error);
  check("an error that would recur", error instanceof guest.JobboardError && error.code, "job_failed");
}

async function main(): Promise<void> {
  const node = await TestNode.start();
  // One of the last two is the other build of this copy, and one is the same.
  const pairs: [Copy, Copy][] = [
    [own, other],
    [other, own],
    [own, (await import("./required.cjs")).library],
    [own, await import("jobboard")],
  ];
  try {
    for (const [host, guest] of pairs.filter(([host, guest]) => host.App !== guest.App)) {
      checkClasses(host, guest);
      await checkWork(node, host, guest);
      console.log("passed");
    }
  } finally {
    await node.stop();
  }
}

void main();
