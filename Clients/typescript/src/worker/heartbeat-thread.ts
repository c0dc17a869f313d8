// Heartbeats from another thread, which go on while a handler blocks the event loop.

import { Worker as Thread } from "node:worker_threads";
import type { Cluster } from "../net/cluster.js";
import { LOOKUP_TIME } from "../net/names.js";
import type { Logger } from "../options.js";
import { messageOf } from "../values/text.js";
import { after } from "../values/time.js";
import { ignore } from "../values/waiting.js";

const LONGEST_START = 30_000;

/**
 * The thread's program. It is text, since bundlers lose separate files and rewrite functions.
 *
 * It doesn't wait for a node that is slow to answer, but asks the next one as well, on a new connection. Nor does it wait for
 * the look-up of a name, since it shares Node's thread pool with the handlers.
 */
const PROGRAM = `
const modules = ["worker_threads", "http", "https", "fs", "dns"].map((name) => import("node:" + name));
Promise.all(modules).then(([threads, http, https, fs, dns]) => {
  const agents = { "http:": new http.Agent({ keepAlive: true }), "https:": new https.Agent({ keepAlive: true }) };
  let orders, timer, url, confirmed, isOwed;

  function latest(path, pattern, known) {
    try {
      return (path && fs.readFileSync(path, "utf8").trim().match(pattern)?.join("\\n")) || known;
    } catch {
      return known;
    }
  }

  const [found, pending] = [new Map(), new Set()];
  function lookup(host, options, callback) {
    const known = orders?.addresses.get(host) ?? found.get(host);
    if (!known && pending.has(host)) return callback(new Error("the look-up is late"));
    const answer = (error, addresses) => {
      clearTimeout(timer);
      callback(addresses ? null : error, options.all ? addresses : addresses?.[0].address, addresses?.[0].family);
      callback = () => {};
    };
    const timer = known && setTimeout(answer, ${LOOKUP_TIME}, null, known);
    if (pending.has(host)) return;
    pending.add(host);
    dns.lookup(host, { ...options, all: true }, (error, addresses) => {
      pending.delete(host);
      if (!error) found.set(host, addresses);
      answer(error, error ? known : addresses);
    });
  }

  function beat(triesLeft) {
    if (!orders) return;
    const { urls, session, history, ttl } = orders;
    const sent = performance.now();
    if (isOwed || !url) url = urls[(urls.indexOf(url) + 1) % urls.length];
    for (const agent of isOwed ? Object.values(agents) : []) {
      for (const socket of Object.values(agent.freeSockets ?? {}).flat()) socket.destroy();
    }
    const shunsPool = isOwed && process.versions.bun;
    isOwed = true;
    const token = (orders.token = latest(orders.tokenFile, /^[!-~]{1,256}$/, orders.token));
    const ca = (orders.ca = latest(orders.caFile, /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g, orders.ca));
    const headers = { ...(token && { Authorization: "Bearer " + token }), ...(history && { "Jobboard-Cluster": history }) };
    const [asked, isSecure] = [url, url.startsWith("https:")];
    const options = { method: "PUT", headers, agent: agents[isSecure ? "https:" : "http:"], ...(ca && { ca }) };
    if (!process.versions.bun && !process.versions.deno) options.lookup = lookup;
    if (shunsPool) options.agent = false;
    let isOver = false;
    const end = (status, isSick) => {
      if (isOver) return;
      isOver = true;
      clearTimeout(limit);
      if (session !== orders?.session) return;
      if (status === 200) {
        [url, isOwed, confirmed] = [asked, isSick, Math.max(confirmed, sent)];
        threads.parentPort.postMessage({ session, age: performance.now() - sent });
      } else if (status !== "silent" && isOwed && triesLeft > 0) beat(triesLeft - 1);
    };
    const request = (isSecure ? https : http).request(url + "/v1/sessions/" + session, options, (response) => {
      response.on("error", () => {}).resume();
      end(response.statusCode, "jobboard-sick" in response.headers);
    });
    const limit = setTimeout(() => (end("silent"), request.destroy()), Math.min(ttl, 10000));
    request.on("error", () => end("failed")).end();
  }

  threads.parentPort.on("message", (given) => {
    const isNew = given?.session !== orders?.session;
    orders = given;
    if (!isNew) return;
    clearInterval(timer);
    [url, isOwed, confirmed] = [undefined, false, performance.now()];
    if (!orders) for (const agent of Object.values(agents)) agent.destroy();
    const check = () => performance.now() - confirmed >= orders.ttl / 4 && beat(orders.urls.length - 1);
    if (orders) timer = setInterval(check, Math.min(orders.ttl / 8, 1000));
  });
  threads.parentPort.postMessage("ready");
});
`;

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

  /** For the caller alone, until it calls `giveBack`. It doesn't keep the process alive. */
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
        // Without the process's options, which may load hooks and instrumentation.
        this.#thread = new Thread(PROGRAM, { eval: true, execArgv: [] });
        this.#thread.on("error", fail);
        this.#thread.on("message", (message) =>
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
    const [history, addresses] = [pin.history?.text, cluster.connections.names.known];
    this.#thread?.postMessage({ session, ttl, urls, history, addresses, token, ca: caFile?.content, ...files });
  }

  rest(): void {
    this.#thread?.postMessage(null);
  }

  giveBack(): void {
    this.rest();
    this.onAnswer = ignore;
    this.#log = undefined;
    if (this.#thread) idle.add(this);
  }
}
