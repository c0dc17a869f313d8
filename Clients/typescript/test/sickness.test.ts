// The parts that judge silent, slow and sick nodes. Tests/Conformance has the scenarios that all libraries share.

import assert from "node:assert/strict";
import { test } from "node:test";
import { answerOf } from "#internal/net/answers.js";
import { Pin } from "#internal/net/history.js";
import type { Reply } from "#internal/net/http.js";
import { Nodes } from "#internal/net/nodes.js";
import { Progress } from "#internal/net/progress.js";
import { pause } from "#internal/values/waiting.js";
import { Ledger } from "#internal/worker/ledger.js";
import { type Answerer, withMock } from "./mock.js";
import { quiet } from "./support.js";

test("an attempt lasts while its bytes flow, but not if they trickle", () => {
  const [flowing, trickling, upload] = [0, 0, 0].map(() => new Progress(0, 600, 3000)) as [Progress, Progress, Progress];
  assert.deepEqual([flowing.suspectFrom(300), flowing.deadline], [900, 3600]);
  for (let time = 0; time <= 30_000; time += 1000) {
    flowing.receive(250_000, time);
    trickling.receive(8, time);
  }
  assert.deepEqual([flowing.suspectFrom(300), flowing.deadline, trickling.deadline], [33_000, 33_000, 3031]);
  upload.size = upload.backlog = 4e6;
  assert.deepEqual([upload.suspectFrom(300), upload.deadline], [20_900, 3600]);
  upload.owesInterim = true;
  assert.equal(upload.suspectFrom(300), 900);
  upload.acceptedAt = 0;
  assert.deepEqual([upload.suspectFrom(300), upload.suspectFrom(300, 1e5), upload.deadline], [20_300, 460, 65_500]);
});

test("a sick node is avoided for a while, unless the others fail", () => {
  const nodes = new Nodes(["a", "b", "c"], new Pin(quiet));
  for (const url of nodes.urls) nodes.answered(url, url, "a");
  nodes.sick("a", 20_000);
  assert.deepEqual([nodes.shortcut(21_000), nodes.usual(21_000), nodes.next("c", 21_000)], [undefined, "b", "b"]);
  assert.deepEqual(
    [["c"], ["c", "b"], ["c", "b", "a"]].map((tried) => nodes.forCopy(tried, 21_000)),
    ["b", "a", "b"],
  );
  assert.equal(nodes.shortcut(31_000), "a");
  for (const url of ["b", "c"]) nodes.failed(url, 22_000);
  assert.deepEqual([nodes.next("c", 22_000), nodes.usual(22_000)], ["a", "a"]);
});

test("a claim isn't a stray while a request that may bring it is in flight", () => {
  const [ledger, named] = [new Ledger(), [{ board: "b", uuid: "u", fence: 1 }]];
  const arrived = ledger.expect(0);
  assert.deepEqual([ledger.takeStrays(named, 1, 0), ledger.takeStrays(named, 30_000, 6000)], [[], []]);
  arrived();
  ledger.expect(30_000);
  assert.equal(ledger.takeStrays(named, 31_000, 6000).length, 1);
});

test("on a link with a long delay, a worker still finds that it is idle", async () => {
  const waits: number[] = [];
  const answer: Answerer = async (body, path) => {
    if (path === "/v1/sessions") return [201, { token: "token" }];
    if (path === "/v1/sessions/token") return [200, { fences: [], claims: [] }];
    if (path !== "/v1/claim") return [200, { outcomes: body.operations?.map(() => ({ jobs: [] })) }];
    waits.push(body.wait_ms ?? 0);
    await pause(600);
    return [200, { jobs: [] }];
  };
  await withMock(answer, async (app) => {
    app.task("job", () => null);
    await app.work({ ttl: "1h", untilIdle: 200 });
  });
  assert.ok(waits.includes(0));
});

test("a proxy that cuts a request short is named", () => {
  assert.match((answerOf("a", { status: 504, body: "" } as Reply) as Error).message, /read timeout/);
});

test("a redirect is named without a session's token", () => {
  const reply = { status: 308, body: "", location: "https://x/v1/sessions/secret?next=secret" } as Reply;
  assert.match((answerOf("a", reply) as Error).message, /"https:..x.v1.sessions.<token>"/);
});
