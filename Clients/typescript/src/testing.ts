// Real nodes for the tests of an application.

import { type ChildProcess, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import process from "node:process";
import type { App } from "./app.js";
import { Link } from "./link.js";
import { Connections } from "./net/http.js";
import { Progress } from "./net/progress.js";
import type { WorkOptions } from "./options.js";
import { type Duration, toMilliseconds } from "./values/durations.js";
import { variable } from "./values/environment.js";
import { invalid, JobboardError } from "./values/error.js";
import { checkKeys } from "./values/text.js";
import { now } from "./values/time.js";
import { pause } from "./values/waiting.js";
import { Worker } from "./worker/worker.js";

/** Anything that takes longer is stuck, even on an overloaded machine. */
const TIMEOUT = 120_000;

/** The options of `TestBoard.runUntilIdle`. */
export interface IdleOptions extends Pick<WorkOptions, "concurrency" | "signal"> {
  /** How long to wait for jobs that are delayed, or backing off after a failure. Default: not at all. */
  idle?: WorkOptions["untilIdle"];
  /** End the sleeps that begin during this call at once. In a `first`, the earliest wins, unless a signal was sent before. */
  skipSleeps?: boolean | undefined;
  /** Let the waits with a time limit that begin during this call time out at once, unless their signal was sent before. */
  skipTimeouts?: boolean | undefined;
}

/** Empty boards that stand in for those of an app. `TestNode.use` makes one. */
export interface TestBoard {
  /** The board that stands in for the app's own. */
  readonly name: string;
  /** Runs jobs, follow-ups and children until none is ready, by default one at a time. It sees each `ask` made before it. */
  runUntilIdle(options?: IdleOptions): Promise<void>;
  /** Moves the node's clock on, and runs the jobs that become ready at each timer on the way. Needs `testClock`. */
  advance(duration: Duration, options?: Pick<IdleOptions, "concurrency" | "signal">): Promise<void>;
  /** The node's time, which keeps running between jumps. `Date` doesn't follow it. Needs `testClock`. */
  now(): Promise<Date>;
}

/** The options of `TestNode.start`. */
export interface NodeOptions {
  /** Default: `JOBBOARD_PROGRAM`, `JOBBOARD`, or `jobboard` on the PATH. */
  program?: string | undefined;
  /** Gives the node a clock that `TestBoard.advance` moves, for all its boards. */
  testClock?: boolean | undefined;
}

async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer());
  await Promise.all(
    servers.map((server) => new Promise((done, fail) => server.on("error", fail).listen(0, "127.0.0.1", () => done(0)))),
  );
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => new Promise((done) => server.close(done))));
  return ports;
}

/** A node on free loopback ports, with its data in a temporary folder. */
export class TestNode {
  /** Its HTTP address. */
  readonly url: string;
  readonly #folder = mkdtempSync(join(tmpdir(), "jobboard-"));
  readonly #process: ChildProcess;
  readonly #exited: Promise<void>;
  readonly #links = new Map<App, Link>();
  readonly #hasTestClock: boolean;
  #log = "";
  #hasExited = false;

  private constructor(program: string, [peer, client, http]: number[], hasTestClock: boolean) {
    const node = { id: 1, host: "127.0.0.1", peer_port: peer, client_port: client, http_port: http };
    // Small segments, since a node allocates two in advance.
    writeFileSync(
      join(this.#folder, "cluster.json"),
      JSON.stringify({ cluster: "test", nodes: [node], segment_bytes: 8 << 20 }),
      { mode: 0o600 },
    );
    const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("JOBBOARD_")));
    const command = ["serve", "--config", "cluster.json", "--node", "1", "--data", "data"];
    if (hasTestClock) command.push("--test-clock");
    this.#hasTestClock = hasTestClock;
    this.url = `http://127.0.0.1:${http}`;
    this.#process = spawn(program, command, { cwd: this.#folder, env, stdio: ["ignore", "ignore", "pipe"] });
    const note = (text: unknown) => {
      this.#log = `${this.#log}${text}`.slice(-2000);
    };
    this.#process.stderr?.on("data", note);
    this.#exited = new Promise<void>((done) => {
      this.#process.on("close", () => done());
      this.#process.on("error", (error) => done(note(`${error.message}; put jobboard on the PATH, or set JOBBOARD_PROGRAM`)));
    }).then(() => {
      this.#hasExited = true;
    });
    process.on("exit", this.#remove);
  }

  /** Starts a node and waits until it serves. */
  static async start(options: NodeOptions = {}): Promise<TestNode> {
    const program = options.program ?? variable("JOBBOARD_PROGRAM") ?? variable("JOBBOARD") ?? "jobboard";
    // Another process may take a port before the node does.
    for (let tries = 1; ; tries++) {
      const node = new TestNode(
        program.includes("/") ? resolve(program) : program,
        await freePorts(3),
        options.testClock === true,
      );
      if (await node.#becomesReady()) return node;
      const mayPass = node.#hasExited && tries < 3;
      await node.stop();
      if (!mayPass) throw new JobboardError("unavailable", `can't start ${program}: ${node.#log.trim()}`);
    }
  }

  /** Points the app and its tasks to new, empty boards on this node, until the next `use` or `stop`. Call it in each test. */
  use(app: App): TestBoard {
    if (this.#hasExited) throw invalid("the test node has stopped");
    const prefix = `test-${randomUUID().slice(0, 8)}.`;
    const boards = new Set<string>();
    const rename = (board: string) => {
      const name = board.startsWith(prefix) ? board : (prefix + board).slice(0, 128);
      boards.add(name);
      return name;
    };
    const link = new Link(
      { ...app.options, url: this.url, timeout: TIMEOUT, tlsCa: "", tokenFile: "", token: undefined },
      rename,
    );
    this.#links.get(app)?.cluster.close();
    this.#links.set(app, link);
    app.redirect(link);
    const runUntilIdle = async (given: IdleOptions = {}) => {
      checkKeys(given, ["idle", "concurrency", "signal", "skipSleeps", "skipTimeouts"]);
      const { idle = 0, concurrency = 1, signal, skipSleeps, skipTimeouts } = given;
      for (const { board } of app.tasks.values()) link.board(board);
      await Promise.allSettled(link.unsentRequests);
      // A task may post to a board that was not known before.
      for (let served = 0; served < boards.size; ) {
        served = boards.size;
        const options = { boards: [...boards], concurrency, untilIdle: idle, ttl: TIMEOUT, signal };
        await new Worker(app, options, { sleeps: skipSleeps, timeouts: skipTimeouts }).run();
      }
    };
    const advance: TestBoard["advance"] = async (duration, options = {}) => {
      checkKeys(options, ["concurrency", "signal"]);
      let target: object = { by_ms: toMilliseconds(duration) };
      for (let isReached = false; !isReached; ) {
        await runUntilIdle(options);
        const answer = await this.#askClock<{ target: string; reached: boolean }>(link, target, options.signal);
        target = { to: answer.target };
        isReached = answer.reached;
      }
      await runUntilIdle(options);
    };
    const time = async () => new Date((await this.#askClock<{ now: string }>(link)).now);
    return { name: link.board(undefined), runUntilIdle, advance, now: time };
  }

  /** Ends the node, deletes its data, and points the apps back to their own cluster. */
  async stop(): Promise<void> {
    for (const [app, link] of this.#links) {
      link.cluster.close();
      app.redirect(undefined);
    }
    this.#links.clear();
    this.#process.kill("SIGKILL");
    await this.#exited;
    process.off("exit", this.#remove);
    this.#remove();
  }

  /** With a target, it moves the clock towards that. */
  #askClock<Answer>(link: Link, target?: object, signal?: AbortSignal): Promise<Answer> {
    if (!this.#hasTestClock) throw invalid("the node has no test clock; start it with TestNode.start({ testClock: true })");
    if (!target) return link.send({ method: "GET", path: "/v1/clock" });
    return link.send({ method: "POST", path: "/v1/clock/advance", body: JSON.stringify(target), signal });
  }

  readonly #remove = (): void => {
    this.#process.kill("SIGKILL");
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 3 });
  };

  async #becomesReady(): Promise<boolean> {
    const connections = new Connections();
    const attempt = { url: this.url, method: "GET", target: "/readyz", headers: {}, ca: undefined, isCopy: false };
    try {
      for (const end = now() + TIMEOUT; !this.#hasExited && now() < end; await pause(20)) {
        const { reply } = connections.send({ ...attempt, progress: new Progress(now(), 0, 10_000) });
        if ((await reply).status === 200) return true;
      }
      return false;
    } finally {
      connections.close();
    }
  }
}
