// What people call the state of a job. An unclaimed job that no worker can claim is suspended, held, waiting, paused or limited.
import { address, allBoards, boardPath, get, now } from './data.js';

/**
 * @typedef {object} Job as in `openapi.json`
 * @typedef {{all: number, own: number}} Room how many more jobs of a group are ready, and how many of those that haven't inherited it
 * @typedef {object} Holds what may hold back the jobs of a board
 * @property {object[]} pauses
 * @property {?object} status the board's counters
 * @property {Map<string, Room>} room only for groups that were read
 * @property {boolean} isFull whether the board's own shared limit leaves no job ready
 * @property {number} lookups how many more groups may be read one by one
 */

/** @type {(job: Job, pauses?: object[], isLimited?: boolean) => Job} */
export function withState(job, pauses = [], isLimited = false) {
  const isDelayed = job.state === 'UNCLAIMED' && Date.parse(job.not_before) > now();
  // A job has `after_failed` only while it waits for others, and is `partial` while its details are lost.
  const isWaiting = isDelayed || job.after_failed || job.partial;
  const isPaused = pauses.some((pause) => pause.out && [null, job.name].includes(pause.name));
  const unclaimed = job.suspended ? 'SUSPENDED' : job.held && isDelayed ? 'HELD'
    : isWaiting ? 'WAITING' : isPaused ? 'PAUSED' : isLimited ? 'LIMITED' : 'READY';
  return { ...job, isDelayed, shown: job.state === 'UNCLAIMED' ? unclaimed : job.state };
}

/** @type {(job: Job) => boolean} */
export const isFinished = (job) => ['COMPLETE', 'TRASHED'].includes(job.state);

/** @type {(failure: ?string) => boolean} Nodes write this for a step's failed attempt, which ends no claim. */
export const isOfStep = (failure) => /^step '.*': /s.test(failure ?? '');

/** @type {(job: Job) => boolean} Jobs in lists have only the first step that they wait for, without `attempt_of`. */
export const isInStepBackoff = (job) => job.state === 'UNCLAIMED'
  && (job.steps ?? [job.suspended?.step]).some((step) => step?.state === 'pending' && step.name.startsWith('$attempt:'));

/** @type {(job: Job) => boolean} Whether a step may have failed attempts, and no outcome yet. */
function mayBeRetrying(job) {
  if (!job.steps) return !job.suspended || job.suspended.count > 1 || isInStepBackoff(job);
  const settled = new Set(job.steps.filter(({ state }) => state !== 'reopened').map(({ name }) => name));
  return job.steps.some((step) => step.attempt_of && !settled.has(step.attempt_of));
}

/** @type {(job: Job) => boolean} Whether the job has got further since its last failure. */
export const isOvercome = (job) => job.state === 'COMPLETE' || (job.state !== 'TRASHED'
  && (job.step_failures && isOfStep(job.last_failure) ? !mayBeRetrying(job) : Boolean(job.suspended || job.overcome_failures >= job.failures)));

/** @type {(job: Job) => number} The failures that count towards its limit. */
export const countedFailures = (job) => job.failures - ((job.max_failures_is_default && job.overcome_failures) || 0);

/** @type {(job: Job) => number} With the failed attempts of its steps, which count towards no limit of the job. */
export const allFailures = (job) => countedFailures(job) + (job.step_failures ?? 0);

/** @type {(error: any) => ?string} A step's error as the libraries store it; null for any other value. */
export const errorText = (error) => (typeof error?.type === 'string' && typeof error.message === 'string'
  ? `${error.type}: ${error.message}${typeof error.stack === 'string' ? `\n${error.stack}` : ''}` : null);

/** @type {(job: Job) => ?object} A failed step that the job may have made up for. Jobs in lists lack their steps. */
export const handledFailure = (job) => job.strict && job.steps?.findLast((step) => step.state === 'failed' && step.handled);

/**
 * Events and suspensions have only the name of the sleep after a failed attempt, and events join several names.
 * @type {(names: string, prefix: string) => string} Each such name becomes the prefix and the name of its step.
 */
export const withoutAttempts = (names, prefix) =>
  names.replace(/(?<=^|, )\$attempt:(.*?):\d+(?=$|, | and \d+ more$)/gs, (_, step) => prefix + step);

/** @type {(names: string) => string} The answer to a request is a step that is named after the wait. */
export const withAnswers = (names) => names.replace(/(?<=^|, )\$answer:/g, 'answer to ');

/** @type {(checkpoint: any) => boolean} */
export const isEnvelope = (checkpoint) => checkpoint?.$steps?.constructor === Object;

/** @type {(job: Job) => any} Without the steps that older workers keep in it. */
export const ownCheckpoint = ({ checkpoint }) => (isEnvelope(checkpoint) ? checkpoint.$checkpoint : checkpoint);

/** @type {(group: object) => number} How many of a group's ready jobs its limits allow now, whatever its order. */
function allowedIn({ ready, claimed, limited_by: reason, policy }) {
  if (reason || !policy) return reason ? 0 : ready;
  // The default burst is the claims of 50 ms.
  const bursts = policy.rates.map((rate) => rate.burst ?? Math.max(1, Math.floor((50 * rate.count) / rate.per_ms)));
  return Math.max(0, Math.min(ready, (policy.running ?? Infinity) - claimed, ...bursts));
}

/** @type {(group: object) => number} How many of a group's jobs workers could claim now. Under fifo, inherited ones may add to that. */
export const readyIn = (group) => Math.min(allowedIn(group), group.policy?.order === 'fifo' ? 1 : Infinity);

/** @type {(group: object) => Room} Unlimited unless it holds jobs back, since more may have been posted meanwhile. */
function roomIn(group) {
  const [all, own] = [allowedIn(group), readyIn(group)].map((number) => (number < group.ready ? number : Infinity));
  return { all, own };
}

/** @type {(board: string, name: string, signal: AbortSignal) => Promise<object>} */
export const readGroup = async (board, name, signal) =>
  (await get(address(`${boardPath(board)}/groups?fresh=false`, { pattern: name }), signal)).groups[0];

/** @type {(board: string, signal: AbortSignal) => Promise<Holds>} */
export async function holdsOf(board, signal) {
  // A board without jobs is not found.
  const status = board === allBoards ? null : await get(`${boardPath(board)}?fresh=false`, signal).catch(() => null);
  const page = status?.limited > 0 ? await get(`${boardPath(board)}/groups?fresh=false&limit=1000`, signal) : { groups: [], policies: [] };
  const room = new Map(page.groups.map((group) => [group.group, roomIn(group)]));
  const isFull = page.policies.some(({ pattern, together }) => together && pattern === '*') && !readyOf(status);
  return { status, pauses: status?.pauses ?? [], room, isFull, lookups: page.cursor ? 20 : 0 };
}

/** @type {(jobs: Job[], holds: Holds, signal: AbortSignal) => Promise<Job[]>} A group's first jobs take its room. */
export async function withStates(jobs, holds, signal) {
  const unread = new Set(jobs.filter((job) => job.group && !holds.room.has(job.group) && withState(job).shown === 'READY')
    .map((job) => job.group));
  const names = [...unread].slice(0, holds.lookups);
  holds.lookups -= names.length;
  await Promise.all(names.map(async (name) => holds.room.set(name, roomIn(await readGroup(jobs[0].board, name, signal)))));
  return jobs.map((job) => {
    const shown = withState(job, holds.pauses);
    if (shown.shown !== 'READY') return shown;
    const { all = Infinity, own = Infinity } = holds.room.get(job.group) ?? {};
    if (holds.isFull || all < 1 || (own < 1 && !job.group_inherited)) return withState(job, holds.pauses, true);
    if (holds.room.has(job.group)) holds.room.set(job.group, { all: all - 1, own: job.group_inherited ? own : own - 1 });
    return shown;
  });
}

/** @type {(board: {ready: number, limited?: number}) => number} Nodes count the jobs that groups hold back as ready. */
export const readyOf = (board) => Math.max(0, board.ready - (board.limited ?? 0));

/** @type {(board: {suspended?: number}) => number} */
export const suspendedOf = (board) => board.suspended ?? 0;

/** @type {(board: {unclaimed: number, ready: number}) => number} The unclaimed jobs that are neither ready nor suspended. */
export const waitingOf = (board) => board.unclaimed - readyOf(board) - suspendedOf(board);
