// What a worker asks of the cluster before it claims.

import { hostname } from "node:os";
import process from "node:process";
import type { Cluster } from "../net/cluster.js";
import type { Answers } from "../net/wire.js";
import { now } from "../values/time.js";
import { ignore } from "../values/waiting.js";
import { Session, type SessionOwner } from "./session.js";
import type { WorkerSettings } from "./settings.js";

type Deno = { permissions: { querySync(permission: object): { state: string } } };

/** Without the permission, Deno would stop at a question to the terminal. */
function host(): string {
  const { Deno: deno } = globalThis as { Deno?: Deno };
  try {
    return !deno || deno.permissions.querySync({ name: "sys", kind: "hostname" }).state === "granted" ? hostname() : "worker";
  } catch {
    return "worker";
  }
}

/** The host name and process id, after the prefix that the token requires. */
export async function defaultName(cluster: Cluster, signal: AbortSignal): Promise<string> {
  const ask = () => cluster.send<Answers["getCaller"]>({ method: "GET", path: "/v1/whoami", signal });
  const prefix = (cluster.credentials.token && (await ask()).who_prefix) || "";
  const name = `${host()}:${process.pid}`;
  return name.startsWith(prefix) ? name : prefix + name;
}

export async function openSession(
  owner: SessionOwner,
  who: string,
  settings: WorkerSettings,
  signal: AbortSignal,
): Promise<Session> {
  const { cluster, ttl } = owner;
  let sent = now();
  const body = (_wait: number, isCopy: boolean) => {
    // The attempt before a copy may still be the one that is answered.
    if (!isCopy) sent = now();
    return JSON.stringify({ who, ttl_ms: ttl });
  };
  const { token } = await cluster.send<Answers["openSession"]>({ method: "POST", path: "/v1/sessions", body, signal });
  const session = new Session(owner, token, sent);
  // The console lists it for as long as the session is open. The worker can do without that.
  const boards = settings.boards.map(({ board }) => board);
  const details = { host: host(), pid: process.pid, boards, concurrency: settings.concurrency };
  const entity = JSON.stringify({ session: token, board: boards.length === 1 ? boards[0] : undefined, details });
  await cluster
    .send({ method: "PUT", path: `/v1/entities/worker/${encodeURIComponent(who)}`, body: entity, signal })
    .catch(ignore);
  return session;
}
