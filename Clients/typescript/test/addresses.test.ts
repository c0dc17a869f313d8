// One host name has two addresses, and the node at the first is frozen: it accepts connections, but never answers.

import assert from "node:assert/strict";
import dns from "node:dns";
import { once } from "node:events";
import { createServer } from "node:http";
import { after, test } from "node:test";
import { Worker } from "node:worker_threads";
import { App } from "jobboard";
import { PROGRAM_TEXT } from "#internal/worker/heartbeat-text.js";
import { node } from "./on-node.js";
import { listen, quiet, shut } from "./support.js";

const ADDRESSES = ["127.0.0.2", "127.0.0.1"].map((address) => ({ address, family: 4 }));

/** Returns the URL of both. */
async function frozenBeside(address: string): Promise<string> {
  const port = Number(address.split(":").at(-1));
  const frozen = createServer(() => {});
  after(() => shut(frozen));
  await once(frozen.listen(port, "127.0.0.2"), "listening");
  return `http://localhost:${port}`;
}

test("a call tries the other address", async (context) => {
  const url = await frozenBeside(node.url);
  context.mock.method(dns, "lookup", (_: string, __: object, answer: (...all: unknown[]) => void) => answer(null, ADDRESSES));
  const app = new App({ url, logger: quiet });
  const job = await app.post("mail");
  assert.equal((await job.get()).name, "mail");
});

const slowly = (answer: (...all: unknown[]) => void) => setTimeout(answer, 400, null, ADDRESSES.slice(1));

test("a call follows a name that has moved, although look-ups are slow", async (context) => {
  const url = await frozenBeside(node.url);
  const lookup = context.mock.method(dns, "lookup", (_: string, __: object, answer: () => void) => slowly(answer));
  lookup.mock.mockImplementationOnce((_: string, __: object, answer: (...all: unknown[]) => void) =>
    setTimeout(answer, 0, null, ADDRESSES.slice(0, 1)),
  );
  assert.equal((await new App({ url, logger: quiet }).post("mail")).duplicate, false);
});

const LOOKUPS = [
  ["tries the other address", `answer(null, ${JSON.stringify(ADDRESSES)})`, []],
  [
    "follows a name that has moved, although look-ups are slow",
    `setTimeout(answer, 400, null, ${JSON.stringify(ADDRESSES.slice(1))})`,
    [["localhost", ADDRESSES.slice(0, 1)]],
  ],
] as const;

for (const [title, answer, known] of LOOKUPS) {
  test(`the heartbeat thread ${title}`, { timeout: 60_000 }, async () => {
    const server = createServer((_, response) => response.end("{}"));
    const url = await frozenBeside(await listen(server));
    const lookup = `require("node:dns").lookup = (host, options, answer) => ${answer};`;
    const thread = new Worker(`${lookup} require("node:module").syncBuiltinESMExports(); ${PROGRAM_TEXT}`, { eval: true });
    after(() => thread.terminate().then(() => shut(server)));
    await once(thread, "message");
    thread.postMessage({ session: "s", ttl: 2000, urls: [url], addresses: new Map<string, unknown>(known), lookupTime: 100 });
    assert.equal((await once(thread, "message"))[0].session, "s");
  });
}
