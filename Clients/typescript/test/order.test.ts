// A worker that serves its boards in order.

import assert from "node:assert/strict";
import { test } from "node:test";
import { type Answerer, type AnyJson, refused, withMock } from "./mock.js";
import { setUp } from "./on-node.js";
import { hasCode } from "./support.js";

const options = { boards: ["urgent", "bulk"], inOrder: true, untilIdle: 0 };

test("a later board is served only while the earlier ones have no ready job, whatever the priorities", async () => {
  const { app } = setUp();
  const ran: string[] = [];
  app.task("note", async (text: string) => {
    if (ran.push(text) === 25) await app.post("note", "late", { board: "urgent" });
  });
  await app.postAll(Array.from({ length: 20 }, () => app.job("note", "bulk", { board: "bulk", priority: "VERY_HIGH" })));
  await app.postAll(Array.from({ length: 20 }, () => app.job("note", "urgent", { board: "urgent" })));
  await app.work({ ...options, concurrency: 1 });
  assert.deepEqual(ran, [...Array(20).fill("urgent"), ...Array(5).fill("bulk"), "late", ...Array(15).fill("bulk")]);
});

test("inOrder needs a list of boards", async () => {
  const { app } = setUp();
  app.task("note", () => {});
  for (const boards of [undefined, { urgent: 3, bulk: 1 }])
    await assert.rejects(app.work({ ...options, boards }), hasCode("invalid_argument", /a list without weights/));
  await app.work({ ...options, boards: ["urgent"] });
});

test("an older node's refusal stops the worker", async () => {
  const error = { code: "invalid_argument", message: "unknown key", key: "operations[0].in_order", outcome: "not_applied" };
  const older: Answerer = (body, path) => {
    if (JSON.stringify(body).includes("in_order")) return [400, { error }];
    if (path.startsWith("/v1/sessions")) return [200, { token: "token", fences: [] }];
    if (path === "/v1/claim") return [200, { jobs: [] }];
    return body.operations ? [200, { outcomes: body.operations.map((_: AnyJson) => ({ jobs: [] })) }] : refused(404, "not_found");
  };
  await withMock(older, async (app) => {
    app.task("note", () => {});
    await assert.rejects(app.work(options), hasCode("unsupported", /older than format 6/));
  });
});
