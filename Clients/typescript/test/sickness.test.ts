// Nodes that are silent, slow or sick, and proxies in the way.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { createServer, type ServerResponse } from "node:http";
import { json } from "node:stream/consumers";
import { test } from "node:test";
import { App } from "jobboard";
import { answerOf } from "#internal/net/answers.js";
import { Pin } from "#internal/net/history.js";
import type { Reply } from "#internal/net/http.js";
import { Nodes } from "#internal/net/nodes.js";
import { Pace } from "#internal/net/pace.js";
import { Progress } from "#internal/net/progress.js";
import { pauseAfter } from "#internal/net/race.js";
import { pause } from "#internal/values/waiting.js";
import { Ledger } from "#internal/worker/ledger.js";
import type { AnyJson } from "./mock.js";
import { type Answer, type Answerer, posted, refused, silence, withMock } from "./mock.js";
import { latch, listen, quiet, shut } from "./support.js";

test("copies wait for longer while the cluster is slow, but not after one election", () => {
  const pace = new Pace();
  for (let count = 0; count < 8; count++) pace.sample(count, 1000);
  assert.equal(pace.threshold(1000), 300);
  pace.sample(1000, 2000);
  pace.sample(2000, 3000);
  assert.deepEqual([pace.threshold(3000), pace.threshold(100_000)], [2000, 300]);
  assert.deepEqual(
    [2, 4, 5, 6].map((attempts) => pauseAfter(attempts, 300)),
    [225, 225, 450, 900],
  );
});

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

test("a silent exchange stays open beside its copies, which are marked as retries", async () => {
  const [copied, numbers] = [latch(), [] as AnyJson[]];
  const answer: Answerer = async (body, path) => {
    if (path.endsWith("/sessions")) return [201, { session: "token", ttl_ms: 600_000 }];
    if (body.operations[0].job.name !== "slow") return posted(body);
    if (numbers.push(body.sequence) === 1) return copied.then(() => posted(body));
    copied.open();
    return silence;
  };
  await withMock(answer, async (app) => {
    for (let count = 0; count < 17; count++) await app.post("busy");
    await app.post("slow");
    assert.deepEqual(
      numbers.slice(0, 2),
      [false, true].map((retry) => ({ ...numbers[0], retry })),
    );
  });
});

test("a refusal that a copy could overtake is asked for once more, and is certain only if the cluster has kept it", async () => {
  /** Answers the first request once its copy has come, and those that come after that. */
  const late = (first: Answer, later: Answer): Answerer => {
    const copied = latch();
    let [count, isOver] = [0, false];
    return async () => {
      if (isOver) return later;
      if (++count > 1) copied.open();
      await (count > 1 ? silence : copied);
      isOver = true;
      return first;
    };
  };
  const [refusal, expected] = [refused(409, "unclaimable"), { code: "unclaimable", outcome: "unknown" }];
  await withMock(late(refusal, refusal), (app) => assert.rejects(app.handle(randomUUID()).cancel(), expected));
  const inExchange: Answer = [200, { outcomes: [refusal?.[1]] }];
  await withMock(late(inExchange, inExchange), (app) => assert.rejects(app.post("a"), expected));
  const kept: Answer = [200, { outcomes: [refusal?.[1]] }, { "Idempotency-Replayed": "true" }];
  await withMock(late(inExchange, kept), (app) => assert.rejects(app.post("a"), { ...expected, outcome: "not_applied" }));
  await withMock(late(inExchange, posted({ operations: [{}] })), async (app) => void (await app.post("a")));
});

for (const fault of ["silent", "sick"]) {
  test(`a client leaves a node that is ${fault}`, async () => {
    const met: string[] = [];
    const node =
      (name: string): Answerer =>
      (body, path) => {
        const headers = { "Jobboard-Cluster": "1.5.77.0.9.3", "Jobboard-Node": name, "Jobboard-Leader": "a" };
        if (!path.endsWith("/exchange")) return [200, {}, headers];
        // On a slow machine, the survey may have chosen either.
        const isFaulty = name === (met[0] ?? name);
        met.push(name);
        if (isFaulty && fault === "silent") return silence;
        return [200, posted(body)?.[1] as object, { ...headers, ...(isFaulty && { "Jobboard-Sick": "slow_disk" }) }];
      };
    await withMock([node("a"), node("b")], async (app) => {
      await app.post("first");
      const before = met.length;
      await app.post("second");
      assert.notEqual(met[before], met[0]);
    });
  });
}

/** Runs a worker until it has completed the job. `claim` answers its waiting claims. Returns what it has asked for. */
async function work(
  claim: (job: object, asked: string[], response: ServerResponse) => Answer | Promise<Answer>,
  isClaimed: (asked: string[]) => boolean | Promise<boolean>,
  { timeout, ...options }: { timeout?: string; untilIdle?: number } = {},
) {
  const [asked, stop] = [[] as string[], new AbortController()];
  const job = {
    uuid: randomUUID(),
    board: "default",
    name: "job",
    fence: 1,
    details: null,
    claims: 1,
    failures: 0,
    steps_version: 3,
  };
  const answer: Answerer = async (body, path, _request, response) => {
    if (path === "/v1/sessions") return [201, { token: "token" }];
    if (path === "/v1/claim") {
      asked.push(`wait ${body.wait_ms > 0}`);
      return claim(job, asked, response);
    }
    if (path === "/v1/sessions/token") {
      asked.push("heartbeat");
      return [200, (await isClaimed(asked)) ? { fences: [1], claims: [job] } : { fences: [], claims: [] }];
    }
    for (const { action } of body.operations ?? []) if (action !== "claim_next") asked.push(action);
    if (asked.includes("consume")) stop.abort();
    return [200, { outcomes: body.operations?.map(() => ({ jobs: [] })) }];
  };
  const use = async (app: App) => {
    app.task("job", () => null);
    await app.work({ ttl: "1h", signal: stop.signal, ...options });
  };
  await withMock(answer, use, timeout);
  return [...new Set(asked)];
}

test("a job that a silent node has claimed is abandoned before the next claim", async () => {
  const claim = (job: object, asked: string[]): Answer | Promise<Answer> =>
    asked.length === 1 ? silence : [200, { jobs: [{ ...job, fence: 2 }] }];
  const asked = await work(claim, (asked) => !asked.includes("abandon"));
  assert.deepEqual(asked.slice(0, 4), ["wait true", "heartbeat", "abandon", "wait false"]);
});

test("the jobs of a claim that is merely slow are run", async () => {
  const next = latch();
  const claim = async (job: object, asked: string[]): Promise<Answer> => {
    if (asked.length === 1) return next.then(() => [200, { jobs: [job] }]);
    next.open();
    return silence;
  };
  assert.ok(!(await work(claim, () => false)).includes("abandon"));
});

test("a claim may take far longer than its slice and the limit of an attempt", async () => {
  const claim = (job: object) => pause(1500).then((): Answer => [200, { jobs: [job] }]);
  assert.ok((await work(claim, () => false, { timeout: "1500ms" })).includes("consume"));
});

test("the jobs of an overdue claim are kept while its answer arrives", async () => {
  const [overdue, begun, next] = [latch(), latch(), latch()];
  const claim = async (job: object, asked: string[], response: ServerResponse): Promise<Answer> => {
    if (asked.length > 1) {
      next.open();
      return [200, { jobs: asked.includes("abandon") ? [{ ...job, fence: 2 }] : [] }];
    }
    await overdue;
    // More than the buffers take, so the client has read some.
    response.write(" ".repeat(16 << 20), () => begun.open());
    await next;
    response.end(JSON.stringify({ jobs: [job] }));
    return silence;
  };
  const isClaimed = () => {
    overdue.open();
    return begun.then(() => true);
  };
  assert.ok(!(await work(claim, isClaimed)).includes("abandon"));
});

test("on a link with a long delay, a worker still finds that it is idle", async () => {
  const claim = () => pause(600).then((): Answer => [200, { jobs: [] }]);
  assert.ok((await work(claim, () => false, { untilIdle: 200 })).includes("wait false"));
});

test("transfers that flow outlast the timeout, and are not sent again", async () => {
  let count = 0;
  const answer: Answerer = async (body, _path, _request, response) => {
    count++;
    // As if the body were still in a buffer.
    if (body.operations) return pause(1200).then(() => posted(body));
    for (let part = 0; part < 60; part++) await pause(20).then(() => response.write(" ".repeat(16 << 10)));
    response.end("{}");
    return silence;
  };
  const use = async (app: App) => {
    await Promise.all([app.post("large", "x".repeat(900_000)), app.handle(randomUUID()).get()]);
    assert.equal(count, 2);
  };
  // A slow machine may stall for an attempt's limit, but only a faulty library fails every time.
  for (let round = 1; ; round++) {
    count = 0;
    const error = await withMock(answer, use, "1s").catch((error) => error);
    if (!error) break;
    if (round === 20) throw error;
  }
});

test("a large post passes a proxy that refuses Expect", async () => {
  for (const answers of [true, false]) {
    const proxy = createServer(async (request, response) => {
      response.end(JSON.stringify(posted((await json(request)) as AnyJson)?.[1]));
    });
    proxy.on("checkContinue", (_, response) => (answers ? response.writeHead(417).end() : response.destroy()));
    const app = new App({ url: await listen(proxy), timeout: "2m", logger: quiet, tlsCa: "", tokenFile: "" });
    await app.post("large", "x".repeat(100_000)).finally(() => shut(proxy));
  }
});

test("a first large post tries one of the pooled connections that fall silent", async () => {
  const [pooled, tried, full] = [new Set<unknown>(), new Set<unknown>(), latch()];
  const proxy = createServer(async (request, response) => {
    if (request.method === "GET" && pooled.add(request.socket).size >= 4) full.open();
    await full;
    if (request.method === "POST" && pooled.has(request.socket)) return void tried.add(request.socket);
    response.end(request.method === "GET" ? "{}" : JSON.stringify(posted((await json(request)) as AnyJson)?.[1]));
  });
  proxy.on("checkContinue", (request, response) => proxy.emit("request", request, response));
  const app = new App({ url: await listen(proxy), timeout: "2m", logger: quiet, tlsCa: "", tokenFile: "" });
  await Promise.all([1, 2, 3, 4].map(() => app.handle(randomUUID()).get()));
  await app.post("large", "x".repeat(900_000)).finally(() => shut(proxy));
  assert.ok(tried.size <= 1);
});

for (const hasEvents of [true, false]) {
  test(`many waits for results share connections, ${hasEvents ? "by" : "also without"} their board's events`, async () => {
    const uuids = Array.from({ length: 200 }, () => randomUUID());
    const [read, waiting, ended] = [new Set<string>(), new Set<string>(), latch()];
    const answer: Answerer = async (_, path) => {
      const { pathname, searchParams } = new URL(path, "http://node");
      const page = (events: object[], cursor: string): Answer => [200, { events, cursor }];
      if (pathname.endsWith("/events")) {
        if (!hasEvents) return refused(403, "forbidden");
        if (!searchParams.has("from")) return page([], "before");
        return searchParams.get("from") === "before"
          ? ended.then(() =>
              page(
                uuids.map((uuid) => ({ uuid })),
                "after",
              ),
            )
          : silence;
      }
      const isOver = read.size === uuids.length;
      if (read.add(pathname).size === uuids.length) ended.open();
      if (!searchParams.has("wait_ms")) return [200, { state: isOver ? "COMPLETE" : "CLAIMED", result: 7 }];
      assert.ok(Number(searchParams.get("wait_ms")) < 5000);
      if (!isOver) waiting.add(pathname);
      return ended.then(() => [200, { state: "COMPLETE", result: 7 }]);
    };
    await withMock(answer, async (app) => {
      assert.deepEqual(new Set(await Promise.all(uuids.map((uuid) => app.handle(uuid).result()))), new Set([7]));
      if (hasEvents) assert.equal(waiting.size, 32);
    });
  });
}

test("a proxy's answer is named, and no redirect is followed", async () => {
  const causes = {
    301: /redirects to "\/elsewhere"/,
    308: /redirects to/,
    401: /proxy.*401/,
    404: /proxy.*404/,
    504: /read timeout/,
  };
  for (const [status, message] of Object.entries(causes)) {
    let isAnswered = false;
    const answer: Answerer = (body, path) =>
      path === "/elsewhere" ? posted(body) : [Number(status), {}, { Location: "/elsewhere" }];
    // The last attempt may run out of time.
    while (!isAnswered) {
      await withMock(
        answer,
        async (app) => {
          const error = await app.post("a").then(
            () => assert.fail("it was posted"),
            (error) => error,
          );
          isAnswered = error.message.includes("HTTP status");
          if (isAnswered) assert.match(`${error.code}: ${error.message}`, new RegExp(`^unavailable: .*${message.source}`));
        },
        "200ms",
      );
    }
  }
});

test("a redirect is named without a session's token", () => {
  const reply = { status: 308, body: "", location: "https://x/v1/sessions/secret?next=secret" } as Reply;
  assert.match((answerOf("a", reply) as Error).message, /"https:..x.v1.sessions.<token>"/);
});
