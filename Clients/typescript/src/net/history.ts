// Tells clusters apart by the header Jobboard-Cluster, and decides which one a client uses. All clients share these rules.

import type { Logger } from "../options.js";

export interface History {
  /** A hash of the cluster's name. */
  name: bigint;
  /** When the cluster was created, and a random number. A restore keeps both. They are 0 before format 3. */
  began: bigint;
  mark: bigint;
  generation: bigint;
  /** The index of the last committed configuration, and its number of voters. */
  configuration: bigint;
  voters: number;
  text: string;
}

/** What an address has answered. */
export interface Observation {
  url: string;
  history: History;
  hasLeader: boolean;
}

/** The answers of one cluster. */
type Side = readonly Observation[];

export function parseHistory(text: string | undefined): History | undefined {
  if (!text || !/^\d{1,20}(\.\d{1,20}){5}(\.[!-~]*)?$/.test(text)) return undefined;
  const [name = 0n, began = 0n, mark = 0n, generation = 0n, configuration = 0n, voters] = text.split(".", 6).map(BigInt);
  return { name, began, mark, generation, configuration, voters: Number(voters), text };
}

const birth = (history: History) => Math.max(Number(history.began), Number(history.generation >> 20n) * 1000);
const identity = (history: History) => `${history.name}.${history.mark}.${history.generation}`;
const areRelated = (a: History, b: History) => (a.mark && b.mark ? a.mark === b.mark : a.name === b.name);
const isRestoreOf = (a: History, b: History) => areRelated(a, b) && a.generation > b.generation;
const areSame = (a: History, b: History) => admits(a, b) && admits(b, a);

/** Whether `other` is the same cluster, which may have grown since. */
function admits(own: History, other: History): boolean {
  const isOldSoleVoter = own.voters > 1 && other.voters === 1 && other.configuration < own.configuration;
  const keepsMark = other.mark !== 0n || own.mark === 0n;
  return own.name === other.name && own.generation === other.generation && keepsMark && areRelated(own, other) && !isOldSoleVoter;
}

/** Whether `other` could be the same cluster, re-created. */
function mayReplace(other: History, own: History): boolean {
  const areMarked = other.mark !== 0n && own.mark !== 0n;
  if ((areMarked && other.mark === own.mark) || other.voters < own.voters) return false;
  return birth(other) > birth(own) || (own.voters === 1 && areMarked);
}

const latest = (side: Side) => side.map((each) => each.history).reduce((a, b) => (b.configuration > a.configuration ? b : a));
const hasMajority = (side: Side) => 2 * side.length > latest(side).voters;
const isAlive = (side: Side) => side.length > 0 && (hasMajority(side) || side.some((each) => each.hasLeader));

function outranks(side: Side, rival: Side): boolean {
  const own = latest(side);
  const other = latest(rival);
  const isRestore = areRelated(own, other) && own.generation !== other.generation;
  const isStrong = (each: Side) => (isRestore ? isAlive(each) : hasMajority(each) && latest(each).voters > 1);
  if (isStrong(side) !== isStrong(rival)) return isStrong(side);
  return own.voters === other.voters ? isRestore && own.generation > other.generation : own.voters > other.voters;
}

/** The best cluster's answers. Of equals, the first wins. */
function choose(observations: readonly Observation[]): Side {
  const sides: Observation[][] = [];
  for (const each of observations) {
    const side = sides.find((known) => areSame(latest(known), each.history));
    if (side) side.push(each);
    else sides.push([each]);
  }
  return sides.reduce((best, side) => (outranks(side, best) ? side : best));
}

/** Whether all answers are of one living cluster with several voters, which the missing ones can't outrank. */
export function isSettled(side: Side, missing: number): boolean {
  if (!isAlive(side)) return false;
  const history = latest(side);
  if (history.voters === 1 || !side.every((each) => areSame(each.history, history))) return false;
  return missing === 0 || (hasMajority(side) && 2 * missing <= history.voters);
}

/** Whether `other` is probably a node without a history yet: the cluster has just been created, or the node was emptied. */
function isNewNode(own: History, other: History, wasMember: boolean): boolean {
  const isEmptied = wasMember && other.name === own.name && birth(other) === 0 && other.configuration === 0n;
  return isEmptied || (Date.now() < Number(own.began) + 1000 && other.mark === 0n && admits(other, own));
}

/** The cluster that a client stays with. */
export class Pin {
  history: History | undefined;
  /** Addresses that have answered for it. */
  readonly members = new Set<string>();
  /** Addresses whose latest answer was for another cluster. */
  readonly strangers = new Set<string>();
  readonly #rehearsals = new Set<string>();
  readonly #log: Logger;

  constructor(log: Logger) {
    this.#log = log;
  }

  /** Records an answer's header, and returns its history if that is another cluster's. The first one is pinned. */
  meet(url: string, text: string | undefined): History | undefined {
    const history = text === this.history?.text ? this.history : parseHistory(text);
    if (!history) return undefined;
    const pinned = this.history ?? history;
    if (history !== pinned && !admits(pinned, history)) {
      if (!this.strangers.has(url) && !isNewNode(pinned, history, this.members.has(url))) {
        this.#log.warn(`${url} belongs to another cluster (${text}; ours is ${pinned.text})`);
      }
      this.strangers.add(url);
      return history;
    }
    this.history = history.configuration >= pinned.configuration ? history : pinned;
    this.members.add(url);
    this.strangers.delete(url);
    return undefined;
  }

  /** Whether the client would move to this other cluster if its own no longer answered. */
  mayFollow(url: string, history: History): boolean {
    if (!this.history) return true;
    if (isRestoreOf(history, this.history)) return this.members.has(url) || !this.#rehearsals.has(identity(history));
    return this.members.has(url) && mayReplace(history, this.history);
  }

  /**
   * Takes the answers of all addresses, and returns one to use, if there is any.
   * `askedFor`: the pin before they were asked. If another call has changed it since, they are too old to move it.
   */
  decide(observations: readonly Observation[], askedFor: History | undefined): string | undefined {
    const before = this.history;
    const left = observations.filter((each) => before && admits(before, each.history));
    let candidates = observations.filter((each) => this.mayFollow(each.url, each.history));
    // A restore with one voter stops no node, and may well be a rehearsal.
    if (before && left.length)
      candidates = candidates.filter(({ history }) => isRestoreOf(history, before) && history.voters > 1);
    if (candidates.length && !isAlive(left) && before?.text === askedFor?.text) {
      this.history = latest(choose(candidates));
      this.members.clear();
      if (before)
        this.#log.warn(`the cluster was ${isRestoreOf(this.history, before) ? "restored" : "re-created"}; following it`);
    }
    const own = observations.filter((each) => !this.meet(each.url, each.history.text));
    for (const each of isAlive(own) ? observations : []) {
      if (!this.members.has(each.url)) this.#rehearsals.add(identity(each.history));
    }
    return own[0]?.url;
  }
}
