import type { Cluster } from "../net/cluster.js";
import type { WireJob } from "../net/wire.js";
import { after } from "../values/time.js";
import { ignore } from "../values/waiting.js";
import type { Host } from "../workflow/host.js";
import type { ClaimName } from "./ledger.js";

/** The cluster waits this long for a cancelled run. */
const BOUND = 60_000;
/** A worker that stops waits this long for the cluster. */
const CLOSING_TIME = 3000;

/** Whether an `onTrash` job may have to undo what the run is doing. A child counts as a step of its callers. */
export async function mayBeCompensated({ claimed, link }: Host, hasOpenStep: boolean): Promise<boolean> {
  if (claimed.on_trash && hasOpenStep) return true;
  // The links can form a cycle if the id of a purged job is reused.
  const seen = new Set<string>();
  for (let next = claimed.called_by; next; ) {
    const path = `/v1/boards/${next.board}/jobs/${next.uuid}`;
    if (seen.has(path)) break;
    seen.add(path);
    const caller = await link.send<WireJob>({ method: "GET", path }).catch(ignore);
    // One that can't be read may have such a job.
    if (!caller || caller.on_trash) return true;
    next = caller.called_by;
  }
  return false;
}

/** A worker's requests about runs whose jobs may have been cancelled. Their compensation waits for these. */
export class WindUps {
  /** The worker's name. */
  who = "";
  readonly #cluster: Cluster;
  readonly #inFlight = new Map<AbortController, Promise<unknown>>();
  readonly #deferred: [claim: ClaimName, result: string][] = [];
  #timeout = BOUND;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** `members`: the body's others, each after a comma. */
  send({ board, uuid, fence }: ClaimName, members: string): Promise<unknown> {
    const controller = new AbortController();
    const path = `/v1/boards/${board}/jobs/${uuid}/wind-up`;
    const body = `{"who":${JSON.stringify(this.who)},"fence":${fence}${members}}`;
    const request = this.#cluster.send({ method: "POST", path, body, timeout: this.#timeout, signal: controller.signal });
    this.#inFlight.set(controller, request);
    return request.finally(() => this.#inFlight.delete(controller));
  }

  /** `isHeld`: closing the session ends the claim, and the job can be cancelled until then. `result`: a member, if any. */
  ended(claim: ClaimName, isHeld: boolean, result = ""): void {
    if (isHeld && this.#timeout === BOUND) this.#deferred.push([claim, result]);
    else this.send(claim, `,"ended":true${result}`).catch(ignore);
  }

  /** To be called after the session is closed. */
  async close(): Promise<void> {
    this.#timeout = CLOSING_TIME;
    for (const [claim, result] of this.#deferred.splice(0)) this.ended(claim, false, result);
    if (this.#inFlight.size === 0) return;
    const requests = new Map(this.#inFlight);
    const cancelTimer = after(CLOSING_TIME, () => {
      for (const controller of requests.keys()) controller.abort();
    });
    await Promise.allSettled(requests.values());
    cancelTimer();
  }
}
