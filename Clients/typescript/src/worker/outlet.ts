import type { Link } from "../link.js";
import { inFormat7 } from "../net/formats.js";
import { hasCode, isLoss, isTransient } from "../values/error.js";
import { messageOf } from "../values/text.js";
import { backoff } from "../values/time.js";
import { ignore, onAbort, pause, Semaphore } from "../values/waiting.js";
import type { ClaimName } from "./ledger.js";

/** With the app's own requests, that stays below the 256 beyond which Bun would queue the heartbeats. */
const MAX_IN_FLIGHT = 32;
/** The pause of a job that is beyond its rate. */
const THROTTLE = 100;

/** Carries the output of a worker's runs to the cluster. No run fails because that doesn't work. */
export class Outlet {
  /** The worker's name. */
  who = "";
  readonly #link: Link;
  readonly #requests = new Semaphore(MAX_IN_FLIGHT);
  readonly #closing = new AbortController();
  #hasWarned = false;

  constructor(link: Link) {
    this.#link = link;
  }

  /** Tries until `claim` is aborted, and aborts it if no later values can be delivered. `members`: each after a comma. */
  async send({ board, uuid, fence }: ClaimName, members: string, claim: AbortController): Promise<void> {
    if (this.#closing.signal.aborted) claim.abort();
    const { signal } = claim;
    const path = `/v1/boards/${board}/jobs/${uuid}/emit`;
    const body = `{"who":${JSON.stringify(this.who)},"fence":${fence}${members}}`;
    const request = () => this.#link.cluster.send({ method: "POST", path, body, hasOwnRate: true, signal });
    const stopListening = onAbort(this.#closing.signal, () => claim.abort());
    const attempt = () => inFormat7(this.#requests.pass(signal, request)).then(ignore, (error: unknown) => error);
    let error = await attempt();
    while (isTransient(error)) {
      await pause(hasCode(error, "overloaded") ? THROTTLE : backoff(5), signal).catch(ignore);
      error = await attempt();
    }
    stopListening();
    if (isLoss(error) || hasCode(error, "not_found")) claim.abort();
    if (!error || signal.aborted) return;
    if (!this.#hasWarned) this.#link.log.warn(`emitted values and log lines are dropped: ${messageOf(error)}`);
    this.#hasWarned = true;
    if (hasCode(error, "unsupported")) claim.abort();
  }

  /** Ends all requests, also later ones. */
  close(): void {
    this.#closing.abort();
  }
}
