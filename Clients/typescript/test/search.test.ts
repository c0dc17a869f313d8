// Finding jobs by their details, and by how long they have run.

import assert from "node:assert/strict";
import { test } from "node:test";
import { App, type SearchProgress } from "jobboard";
import { type Answerer, withMock } from "./mock.js";
import { setUp } from "./on-node.js";
import { all, hasCode } from "./support.js";

const filter = "details.order.id=4711";

test("jobs and count find jobs by their details, also among many others", async () => {
  const { app } = setUp();
  const jobs = await app.postAll(Array.from({ length: 4096 }, (_, index) => app.job("ship", { order: { id: 700 + index } })));
  let last: SearchProgress | undefined;
  const found = await all(app.jobs({ filter, onProgress: (progress) => (last = progress) }));
  assert.deepEqual([found.map(({ uuid }) => uuid), last], [[jobs[4011]?.uuid], { scanned: 4096, unreadable: 0 }]);
  await jobs[4011]?.cancel();
  assert.deepEqual([await app.count({ filter }), await app.count({ filter: "details~4711", state: "TRASHED" })], [0, 1]);
  await assert.rejects(all(app.watch({ filter })), hasCode("invalid_argument"));
});

const PAGES = [
  { jobs: [], cursor: "1", scanned: 10 },
  { jobs: [], cursor: "2", scanned: 10, unreadable: 2 },
  { jobs: [{ uuid: "a" }], cursor: "3", scanned: 10, unreadable: 1 },
  { jobs: [], cursor: null, scanned: 5 },
];
const pages: Answerer = (_, path) => [200, PAGES[Number(/cursor=(\d)/.exec(path)?.[1] ?? 0)] as object];

test("a search goes on over empty pages, and reports or warns of what it couldn't read", async () => {
  await withMock(pages, async (_, url) => {
    const [seen, warnings] = [[] as string[], [] as string[]];
    const app = new App({ url, tlsCa: "", tokenFile: "", logger: { warn: (text) => warnings.push(text), error() {} } });
    assert.equal(await app.count({ filter, onProgress: ({ scanned, unreadable }) => seen.push(`${scanned}/${unreadable}`) }), 1);
    assert.deepEqual([seen, warnings.length], [["10/0", "20/2", "30/3", "35/3"], 0]);
    assert.equal((await all(app.jobs({ filter }))).length, 1);
    assert.match(warnings.join("\n"), /^a search has skipped jobs .*$/);
  });
});

test("a search asks for no page after its signal is aborted", async () => {
  let requests = 0;
  const endless: Answerer = () => [200, { jobs: [], cursor: `${++requests}`, scanned: 1 }];
  await withMock(endless, async (app) => {
    const stop = new AbortController();
    let before = 0;
    const onProgress = ({ scanned }: SearchProgress) => {
      before = scanned;
      if (scanned === 3) stop.abort(new RangeError());
    };
    await assert.rejects(app.count({ filter, onProgress, signal: stop.signal }), RangeError);
    assert.equal(before, 3);
  });
});

test("a job has claimedOn while it is claimed", async () => {
  const { app, board } = setUp();
  const task = app.task("slow", async (_, run) => {
    const [listed] = await all(app.jobs({ filter: "running>=0s" }));
    assert.ok(run.job.claimedOn instanceof Date && run.job.claimedOn >= run.job.createdOn);
    assert.deepEqual(listed?.claimedOn, run.job.claimedOn);
    return await app.count({ filter: "running>=1h" });
  });
  const job = await task.post();
  assert.equal((await job.get()).claimedOn, undefined);
  await board.runUntilIdle();
  const { result, claimedOn, lastFailure } = await job.get();
  assert.deepEqual([lastFailure, result, claimedOn], [undefined, 0, undefined]);
});
