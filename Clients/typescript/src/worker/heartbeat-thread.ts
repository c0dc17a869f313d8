// Heartbeats from another thread, which go on while a handler blocks the event loop.

import process from "node:process";
import { Worker as Thread } from "node:worker_threads";
import type { Cluster } from "../net/cluster.js";
import { LOOKUP_TIME } from "../net/names.js";
import type { Logger } from "../options.js";
import { messageOf } from "../values/text.js";
import { after } from "../values/time.js";
import { ignore } from "../values/waiting.js";
import type { Orders, Report } from "./heartbeat-program.js";
import { PROGRAM_TEXT } from "./heartbeat-text.js";

const LONGEST_START = 30_000;

/** The options of Node that affect the thread's requests. Those for the whole process, like `--use-openssl-ca`, apply anyway. */
const NETWORK_OPTIONS = [
  /--(no-)?use-system-ca\b/g,
  /--tls-(min|max)-v[\d.]+/g,
  /--dns-result-order[= ]\w+/g,
  /--(no-)?(enable-)?network-family-autoselection(-attempt-timeout[= ]\d+)?/g,
  /--(insecure-http-parser|max-http-header-size[= ]\d+|no-warnings)\b/g,
];

/** Without the process's other options, since those may load the application's hooks and instrumentation a second time. */
function startThread(): Thread {
  if (process.versions.bun || process.versions.deno) return new Thread(PROGRAM_TEXT, { eval: true, execArgv: [] });
  const { NODE_OPTIONS = "", ...env } = process.env;
  const given = [NODE_OPTIONS, ...process.execArgv].join(" ");
  const execArgv = NETWORK_OPTIONS.flatMap((pattern) => given.match(pattern) ?? []).map((option) => option.replace(" ", "="));
  try {
    return new Thread(PROGRAM_TEXT, { eval: true, env, execArgv });
  } catch {
    // Some versions of Node have this one for the whole process, and refuse it for a thread.
    return new Thread(PROGRAM_TEXT, { eval: true, env, execArgv: execArgv.filter((option) => !option.endsWith("system-ca")) });
  }
}

/** The next worker uses one of these. Threads are never ended, since some builds of Bun crash at that. */
const idle = new Set<HeartbeatThread>();

/** Keeps one session alive at a time. It only extends the session; the main thread compares the claims. */
export class HeartbeatThread {
  /** Settles when the thread runs, or has failed to. */
  readonly ready: Promise<void>;
  /** Called with a session, and how long ago a heartbeat for it was sent that has been answered. */
  onAnswer: (session: string, age: number) => void = ignore;
  #log: Logger | undefined;
  #thread: Thread | undefined;

  /** For the caller alone, until it calls `release`. It doesn't keep the process alive. */
  static take(log: Logger): HeartbeatThread {
    const [thread = new HeartbeatThread(log)] = idle;
    idle.delete(thread);
    thread.#log = log;
    return thread;
  }

  private constructor(log: Logger) {
    this.#log = log;
    this.ready = new Promise((resolve) => {
      const stopWaiting = () => {
        cancelTimer();
        resolve();
      };
      const cancelTimer = after(LONGEST_START, stopWaiting);
      const fail = (error: unknown) => {
        const risk = "a handler that blocks for the ttl will lose all claims";
        this.#log?.warn(`there is no thread for heartbeats (${messageOf(error)}); ${risk}`);
        this.#thread = undefined;
        idle.delete(this);
        stopWaiting();
      };
      try {
        this.#thread = startThread();
        this.#thread.on("error", fail);
        this.#thread.on("message", (message: Report) =>
          message === "ready" ? stopWaiting() : this.onAnswer(message.session, message.age),
        );
        this.#thread.unref();
      } catch (error) {
        fail(error);
      }
    });
  }

  /** Call it again now and then, so that the thread learns what the client has. */
  keep(cluster: Cluster, session: string, ttl: number): void {
    const { nodes, pin, credentials } = cluster;
    const { token, tokenFile, caFile } = credentials;
    const urls = [...new Set([nodes.current, ...nodes.urls])];
    const files = { tokenFile: tokenFile?.lastingPath, caFile: caFile?.lastingPath };
    const history = pin.history?.text;
    const addresses = cluster.connections.names.known;
    const orders: Orders = {
      session,
      ttl,
      urls,
      history,
      addresses,
      lookupTime: LOOKUP_TIME,
      token,
      ca: caFile?.content,
      ...files,
    };
    this.#thread?.postMessage(orders);
  }

  rest(): void {
    this.#thread?.postMessage(null);
  }

  release(): void {
    this.rest();
    this.onAnswer = ignore;
    this.#log = undefined;
    if (this.#thread) idle.add(this);
  }
}
