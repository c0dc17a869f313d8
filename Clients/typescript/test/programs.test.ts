// Whole programs. TEST_RUNTIME is the command that runs them; by default, this Node.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createPlainServer } from "node:http";
import { createServer } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { after, before, describe, test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { TestNode } from "jobboard/testing";
import { makeCertificates } from "./certificates.js";
import { type Answerer, posted, silence, withMock } from "./mock.js";
import { latch, listen, shut } from "./support.js";

const [runtime = process.execPath, ...runtimeOptions] = process.env.TEST_RUNTIME?.split(" ") ?? [];
const inherited = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(JOBBOARD_|NODE_TEST)/.test(name)));
const built = (path: string) => fileURLToPath(new URL(`../../../${path}`, import.meta.url));

function execute(command: string, words: string[], variables: object = {}, cwd = built("")) {
  return promisify(execFile)(command, words, {
    cwd,
    env: { ...inherited, ...variables },
    timeout: 240_000,
    killSignal: "SIGKILL",
  });
}

function start(program: string, words: string[], variables: object) {
  return execute(runtime, [...runtimeOptions, program, ...words], variables);
}

describe("programs", () => {
  const folder = mkdtempSync(join(tmpdir(), "jobboard-programs-"));
  let node: TestNode;
  before(async () => {
    node = await TestNode.start();
  });
  after(async () => {
    await node.stop();
    rmSync(folder, { recursive: true });
  });

  test("the example ships an order; its client ends without close, and its worker at SIGTERM", async () => {
    const variables = { JOBBOARD_URL: node.url };
    const worker = start(built("Examples/TypeScript/worker.js"), [], variables);
    try {
      const { stdout } = await start(built("Examples/TypeScript/order.js"), ["tea", "cups"], variables);
      assert.equal(stdout, "shipped: box of tea, box of cups\n");
    } finally {
      worker.child.kill();
    }
    assert.match((await worker).stdout, /^charged \S+\n$/);
  });

  test("neither calls nor heartbeats go to HTTP_PROXY", async () => {
    const proxied: unknown[] = [];
    const done = join(folder, "direct");
    const proxy = createPlainServer(({ url }, response) => proxied.push(url) && response.end("{}"));
    const direct = createPlainServer((_, response) => response.end("{}", () => writeFileSync(done, "")));
    try {
      const variables = { HTTP_PROXY: `http://${await listen(proxy)}`, NO_PROXY: "", no_proxy: "" };
      const post = 'import("jobboard").then(({ App }) => new App().post("mail", "x".repeat(500_000)))';
      writeFileSync(built("proxied.mjs"), post);
      await start(built("proxied.mjs"), [], { ...variables, JOBBOARD_URL: node.url });
      await start(built("Clients/typescript/test/programs/blocked.js"), [done], {
        ...variables,
        JOBBOARD_URL: await listen(direct),
      });
      assert.deepEqual(proxied, []);
    } finally {
      [proxy, direct].forEach(shut);
    }
  });

  test("on Deno, a worker needs only the manual's flags", { skip: runtime !== "deno" }, async () => {
    const [program, log] = [built("idle.mjs"), join(folder, "permissions")];
    const work = 'const app = new App(); app.task("mail", () => {}); await app.work({ signal: AbortSignal.timeout(1000) });';
    writeFileSync(program, `import { App } from "jobboard"; ${work}`);
    // Without a terminal it asks no question, but it lists each permission that it checks.
    await execute("deno", ["run", "--allow-net", "--allow-env", program], {
      JOBBOARD_URL: node.url,
      DENO_AUDIT_PERMISSIONS: log,
    });
    assert.deepEqual([...new Set(readFileSync(log, "utf8").match(/(?<="permission":")\w+/g))].sort(), ["env", "net"]);
  });

  test("CommonJS can require the package", async () => {
    const program = 'console.log(typeof require("jobboard").App, typeof require("jobboard/testing").TestNode)';
    assert.equal((await execute(process.execPath, ["--input-type=commonjs", "-e", program])).stdout, "function function\n");
  });

  test("of the pooled connections that fall silent, one is tried", async () => {
    const [pooled, tried, full] = [new Set<unknown>(), new Set<unknown>(), latch()];
    const names: string[] = [];
    const answer: Answerer = async (body, path, { socket }) => {
      if (!path.endsWith("/exchange")) {
        if (pooled.add(socket).size === 8) full.open();
        return full.then(() => [200, {}]);
      }
      if (pooled.has(socket)) return tried.add(socket) && silence;
      names.push(body.operations[0].job.name);
      return posted(body);
    };
    await withMock(answer, async (_, [url]) => {
      await start(built("Clients/typescript/test/programs/pooled.js"), [], { JOBBOARD_URL: url });
    });
    assert.deepEqual([...new Set(names)], ["first", "second"]);
    // Bun's pool can't be emptied, so each call may meet one.
    assert.ok(tried.size <= (runtime === "bun" ? 2 : 1), `${tried.size} were tried`);
  });

  test("calls and heartbeats find a host while Node's thread pool is full", { skip: runtime !== process.execPath }, async () => {
    const pipe = join(folder, "pipe");
    await execute("mkfifo", [pipe]);
    await withMock(
      () => [200, {}, { Connection: "close" }],
      async (_, [url = ""]) => {
        const variables = { JOBBOARD_URL: url.replace("127.0.0.1", "localhost"), UV_THREADPOOL_SIZE: "1" };
        const { stdout } = await start(built("Clients/typescript/test/programs/crowded.js"), [pipe], variables);
        assert.equal(stdout, "answered for session\n");
      },
    );
  });

  test("while the event loop is blocked, heartbeats pass a silent and a failing node, and use a new token", async () => {
    const file = (name: string) => join(folder, name);
    writeFileSync(file("token"), "old\n");
    const tls = await makeCertificates(folder);
    const healthy = createServer(tls, ({ method, url, headers }, response) => {
      const isNew = `${method} ${url} ${headers.authorization}` === "PUT /v1/sessions/session Bearer new";
      writeFileSync(file(isNew ? "done" : "next"), "new\n");
      if (!isNew) renameSync(file("next"), file("token"));
      response.end("{}");
    });
    const servers = [createServer(tls), createServer(tls, (_, response) => response.writeHead(503).end()), healthy];
    try {
      const urls = await Promise.all(servers.map(listen));
      const variables = { JOBBOARD_URL: urls.join(), JOBBOARD_TLS_CA: file("ca.pem"), JOBBOARD_TOKEN_FILE: file("token") };
      let program = built("Clients/typescript/test/programs/blocked.js");
      if (runtime === "bun") {
        await execute("bun", ["build", "--minify", "--target=node", "--format=cjs", `--outfile=${file("bundle.cjs")}`, program]);
        program = file("bundle.cjs");
      }
      assert.equal((await start(program, [file("done")], variables)).stdout, "answered for session\n");
    } finally {
      servers.forEach(shut);
    }
  });
});
