// A task with atMostOnce, while its worker's process or the cluster's leader fails.

import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, get, type IncomingMessage } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";
import { after, test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { App, type JobHandle } from "jobboard";
import { node, setUp } from "./on-node.js";
import { all, hasCode, listen, quiet } from "./support.js";

const inherited = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(JOBBOARD_|NODE_TEST)/.test(name)));
const folder = mkdtempSync(join(tmpdir(), "jobboard-three-"));
const processes: ChildProcess[] = [];
after(async () => {
  await Promise.all(processes.map(kill));
  rmSync(folder, { recursive: true });
});

async function until(condition: () => unknown): Promise<void> {
  while (!(await condition())) await delay(20);
}

async function kill(child: ChildProcess): Promise<void> {
  if (child.kill("SIGKILL")) await once(child, "close");
}

function startPayer(url: string, board: string, ttl: string) {
  const program = fileURLToPath(new URL("programs/payer.js", import.meta.url));
  const env = { ...inherited, JOBBOARD_URL: url, JOBBOARD_BOARD: board };
  const child = spawn(process.execPath, [program, ttl], { env });
  const payer = { child, starts: [] as string[], log: "" };
  createInterface(child.stdout).on("line", (line) => payer.starts.push(line));
  child.stderr.on("data", (text) => {
    payer.log += text;
  });
  processes.push(child);
  return payer;
}

type Fault = (payer: ReturnType<typeof startPayer>, job: JobHandle) => Promise<unknown>;

const FAULTS: Record<string, Fault> = {
  killed: ({ child }) => kill(child),
  "stopped before its handler ends": async (payer) => {
    payer.child.kill("SIGTERM");
    await once(payer.child, "close");
    assert.match(payer.log, /has atMostOnce, so it goes to the trash/);
  },
  "frozen, and wakes with a result": async ({ child }, job) => {
    child.kill("SIGSTOP");
    child.stdin.end();
    await assert.rejects(job.result(), hasCode("job_failed"));
    child.kill("SIGCONT");
    child.kill("SIGTERM");
    await once(child, "close");
  },
};

test("the outcome is unknown, and only a restore starts the handler again", { concurrency: true }, async (context) => {
  const check = (title: string, fault: Fault) =>
    context.test(`if its worker is ${title}`, async () => {
      const { app, board } = setUp();
      let runs = 0;
      const job = await app.post("pay");
      const payer = startPayer(node.url, board.name, "5s");
      await until(() => payer.starts.length > 0);
      await fault(payer, job);
      await assert.rejects(job.result(), hasCode("job_failed", /in the trash: outcome unknown: /));
      app.task("pay", { atMostOnce: true }, () => ++runs);
      await board.runUntilIdle();
      assert.deepEqual([payer.starts, runs], [[job.uuid], 0]);
      await job.restore();
      await board.runUntilIdle();
      assert.equal(await job.result({ timeout: 0 }), 1);
    });
  await Promise.all(Object.entries(FAULTS).map((each) => check(...each)));
});

async function startThreeNodes() {
  const servers = Array.from({ length: 9 }, () => createServer());
  const ports = (await Promise.all(servers.map(listen))).map((address) => Number(address.split(":")[1]));
  await Promise.all(servers.map((server) => once(server.close(), "close")));
  const nodes = [1, 2, 3].map((id) => {
    return { id, host: "127.0.0.1", peer_port: ports.pop(), client_port: ports.pop(), http_port: ports.pop() };
  });
  const config = JSON.stringify({ cluster: "three", nodes, segment_bytes: 8 << 20 });
  writeFileSync(join(folder, "cluster.json"), config, { mode: 0o600 });
  const children = nodes.map(({ id }) => {
    const words = ["serve", "--config", "cluster.json", "--node", `${id}`, "--data", `data${id}`, "--bootstrap"];
    return spawn(process.env.JOBBOARD as string, words, { cwd: folder, env: inherited, stdio: "ignore" });
  });
  processes.push(...children);
  const urls = nodes.map(({ http_port: port }) => `http://127.0.0.1:${port}`);
  const killLeader = async () => {
    let leader: ChildProcess | undefined;
    while (!leader) {
      const [answer] = (await once(get(`${urls[0]}/v1/boards/default/count`), "response")) as [IncomingMessage];
      leader = children[Number(answer.resume().headers["jobboard-leader"]) - 1];
    }
    await kill(leader);
  };
  return { url: urls.join(), killLeader };
}

test("each handler starts once although the leader is killed among the marks and results", async () => {
  const { url, killLeader } = await startThreeNodes();
  const app = new App({ url, board: "default", timeout: "2m", logger: quiet, tlsCa: "", tokenFile: "" });
  const jobs = await app.postAll(Array.from({ length: 400 }, () => app.job("pay")));
  const payer = startPayer(url, "default", "2m");
  await until(() => payer.starts.length === 8);
  payer.child.stdin.end();
  await killLeader();
  await until(async () => (await app.count()) === 0);
  assert.deepEqual(await all(app.jobs({ state: "TRASHED" })), []);
  payer.child.kill("SIGTERM");
  await once(payer.child, "close");
  assert.deepEqual(payer.starts.sort(), jobs.map(({ uuid }) => uuid).sort());
});
