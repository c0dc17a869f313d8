// A mock of a node that has lost a part of its archive.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { createServer } from "node:http";
import { test } from "node:test";
import { App, type LostRange } from "jobboard";
import { all, listen, shut } from "./support.js";

test("lost ranges go to onLost or the log, and an outdated result is logged", async () => {
  const job = { uuid: randomUUID(), name: "n", state: "COMPLETE", result: 1, may_be_outdated: true };
  const page = { jobs: [job], cursor: null, lost_ranges: [{ first: 16, last: 30 }] };
  const server = createServer((request, response) => {
    response.writeHead(200, { "content-type": "application/json" });
    response.end(JSON.stringify(request.url?.includes(job.uuid) ? job : page));
  });
  const [warnings, lost] = [[] as string[], [] as LostRange[]];
  const logger = { warn: (text: string) => void warnings.push(text), error() {} };
  const app = new App({ url: await listen(server), logger, tlsCa: "", tokenFile: "" });
  try {
    const jobs = await all(app.jobs({ stored: true, onLost: (ranges) => void lost.push(...ranges) }));
    assert.deepEqual([jobs[0]?.mayBeOutdated, lost, warnings.length], [true, page.lost_ranges, 0]);
    await all(app.jobs({ stored: true }));
    assert.equal(await app.handle(job.uuid).result(), 1);
    assert.match(warnings.join("\n"), /positions 16 to 30\n.*may be outdated/);
  } finally {
    shut(server);
  }
});
