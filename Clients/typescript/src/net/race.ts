import { after, now } from "../values/time.js";
import { ignore } from "../values/waiting.js";
import type { Attempt, Connections, NoReply, Reply } from "./http.js";
import type { Nodes } from "./nodes.js";
import { Pace } from "./pace.js";
import type { Progress } from "./progress.js";

/** This many attempts follow each other at a steady pace. After that, each pause is twice the one before. */
const PROMPT_ATTEMPTS = 4;

export interface Rules {
  /** Only such requests wait for a disk. */
  isWrite: boolean;
  claim: ClaimRules | undefined;
  /** Sends a copy. */
  copy(url: string): Attempt;
  /** Whether the answer is the cluster's, so that no other node would give a better one. */
  isUsable(attempt: Attempt, reply: Reply | NoReply): boolean;
}

/** A claim gets no copies, which would claim other jobs. */
export interface ClaimRules {
  /** The least silence after which `onOverdue` is called. */
  threshold: number;
  /** It is added to the time that an attempt has until its answer begins. */
  overtime: number;
  /** The attempt stays open, but is the last. */
  onOverdue: (() => void) | undefined;
  /** Set by `run`: that of the latest attempt. */
  progress?: Progress;
}

export interface Finish {
  /** The one with the first usable answer, or else the first one. */
  attempt: Attempt;
  reply: Reply | NoReply;
  /** The others, each with what it has ended with. */
  losers: [Attempt, Reply | NoReply][];
  isOverdue: boolean;
}

/** The time between that many attempts and the next. */
function pauseAfter(attempts: number, threshold: number): number {
  return threshold * 0.75 * 2 ** Math.max(attempts - PROMPT_ATTEMPTS, 0);
}

/** Sends copies of a request while its first attempt is silent. That stays open, since the cluster may only be slow. */
export class Races {
  readonly #connections: Connections;
  readonly #nodes: Nodes;
  readonly #readPace = new Pace();
  readonly #writePace = new Pace();
  /** That of the last large upload, in bytes per millisecond. */
  #uploadRate = 0;

  constructor(connections: Connections, nodes: Nodes) {
    this.#connections = connections;
    this.#nodes = nodes;
  }

  async run(first: Attempt, rules: Rules): Promise<Finish> {
    const { claim } = rules;
    if (claim) claim.progress = first.progress;
    const pace = rules.isWrite ? this.#writePace : this.#readPace;
    const threshold = Math.max(pace.threshold(now()), claim?.threshold ?? 0);
    const attempts = [first];
    const open = new Set([first]);
    const endings: Promise<[Attempt, Reply | NoReply]>[] = [];
    let winner: Attempt | undefined;
    let isOverdue = false;
    let cancelTimer = ignore;

    const finish = (attempt: Attempt, reply: Reply | NoReply): [Attempt, Reply | NoReply] => {
      open.delete(attempt);
      if (!winner && rules.isUsable(attempt, reply)) winner = attempt;
      if (winner || attempt === first) {
        cancelTimer();
        // If the first has failed, only copies whose bytes flow are awaited.
        for (const other of open) if (winner || !other.progress.isFlowing) other.cancel();
      }
      return [attempt, reply];
    };
    const check = () => {
      const flowing = [...open].filter((each) => each !== first && each.progress.isFlowing);
      const dues = flowing.map((each) => each.progress.suspectFrom(threshold));
      const rest = Math.max(first.progress.suspectFrom(threshold, this.#uploadRate), ...dues) - now();
      if (rest > 0) cancelTimer = after(rest, check);
      if (rest > 0 || now() >= first.progress.deadline) return;
      // Behind one address, the idle connections may lead to the same node.
      this.#connections.close();
      for (const each of open) each.suspect();
      this.#nodes.silent(first.url);
      if (claim) {
        isOverdue = claim.onOverdue !== undefined;
        return claim.onOverdue?.();
      }
      const tried = attempts.map((each) => each.url);
      const copy = rules.copy(this.#nodes.forCopy(tried, now()));
      open.add(copy);
      endings.push(copy.reply.then((reply) => finish(copy, reply)));
      cancelTimer = after(pauseAfter(attempts.push(copy), threshold), check);
    };

    cancelTimer = after(first.progress.wait + threshold, check);
    const ended = [finish(first, await first.reply)];
    if (endings.length > 0) ended.push(...(await Promise.all(endings)));
    const [attempt, reply] = ended.splice(attempts.indexOf(winner ?? first), 1)[0] as [Attempt, Reply | NoReply];
    const { began, isLarge, size, firstByte = began } = attempt.progress;
    if (winner && isLarge) this.#uploadRate = size / Math.max(now() - began, 1);
    else if (winner && !claim && !first.progress.wait) pace.sample(began, firstByte);
    // It may have timed out before a copy was due, and the idle connections may lead to the same node.
    if (!winner && isLarge && !first.progress.isFlowing) this.#connections.close();
    if (attempt !== first) this.#nodes.overtaken(first.url, attempt.url, now());
    return { attempt, reply, losers: ended, isOverdue };
  }
}
