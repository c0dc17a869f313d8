import type { Cluster, Request } from "../net/cluster.js";
import { Pace } from "../net/pace.js";
import type { ClaimRules } from "../net/race.js";
import type { Answers } from "../net/wire.js";
import { now } from "../values/time.js";
import { abortable, ignore } from "../values/waiting.js";
import type { ClaimRequest } from "./core/actions.js";
import type { Session } from "./session.js";

type Answer = Answers["claimFromBoards"];

/** `wasRepeated`: an earlier attempt may have got jobs. */
interface ClaimReceiver {
  resolve(answer: Answer, wasRepeated: boolean): void;
  reject(error: unknown, wasRepeated: boolean): void;
  overdue(): void;
}

/** Sends a worker's claims that wait at a node, and measures how long their answers take. */
export class WaitingClaims {
  readonly #cluster: Cluster;
  readonly #signal: AbortSignal;
  readonly #stepsCache: string;
  /** The answer times of those that have brought jobs, and of the others, which need no disk. */
  readonly #pace = new Pace();
  readonly #emptyPace = new Pace();

  constructor(cluster: Cluster, signal: AbortSignal, stepsCache: string) {
    this.#cluster = cluster;
    this.#signal = signal;
    this.#stepsCache = stepsCache;
  }

  /** `members`: the body's, except for the wait. */
  async send(session: Session, claim: ClaimRequest, members: string, receiver: ClaimReceiver): Promise<void> {
    const { wait = 0, overtime } = claim;
    const body = (rest: number) => `{"wait_ms":${rest},${members}}`;
    const request: Request = {
      method: "POST",
      path: "/v1/claim",
      body,
      wait,
      signal: this.#signal,
      stepsCache: this.#stepsCache,
    };
    let isOverdue = false;
    const onOverdue = () => {
      isOverdue = true;
      receiver.overdue();
    };
    let arrived = ignore;
    let answer: Answer;
    try {
      if (claim.recovers) await abortable(session.recover(), this.#signal);
      const sent = now();
      const threshold = Math.max(this.#pace.threshold(sent), this.#emptyPace.threshold(sent));
      const rules: ClaimRules = { threshold, overtime, onOverdue: claim.mayBeOverdue ? onOverdue : undefined };
      request.claim = rules;
      // The jobs of an overdue claim count as strays only until its answer begins.
      arrived = session.ledger.expect(sent, () => !isOverdue || rules.progress?.isFlowing === true);
      answer = await this.#cluster.send<Answer>(request);
      if (answer.jobs?.length) this.#pace.sample(sent, Math.max(now() - wait, sent));
      else this.#emptyPace.sample(sent + wait, now());
    } catch (error) {
      return receiver.reject(error, request.wasRepeated === true);
    } finally {
      arrived();
    }
    receiver.resolve(answer, request.wasRepeated === true);
  }
}
