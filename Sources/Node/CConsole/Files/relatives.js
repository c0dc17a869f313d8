// Reads a job's family as the rows of a tree: from the first caller down through steps, children and on_trash jobs.
import { ask, boardPath, caller } from './data.js';
import { withState } from './states.js';
import { foldAttempts } from './steps.js';

/**
 * @typedef {{board: string, uuid: string}} Link
 * @typedef {object} Job as in `openapi.json`; one that can't be read has only its link and `lack`, which says why
 * @typedef {object} Row a job, a step, a step with its child, or a fold of several steps
 * @property {string} id
 * @property {number} level how many calls are above it
 * @property {number} indent
 * @property {object[]} steps
 * @property {Job} [owner] the job of the steps
 * @property {Job} [job]
 * @property {boolean} canOpen
 * @property {boolean} isKin whether it is near enough to the page's job to open unasked
 * @property {Row[]} [rows] those below it, if it is open
 */

/** These bound one picture, whatever the family's size. Rows open unasked only up to `usualRows`. */
const usualRows = 60, maxRows = 400, maxLevels = 64, maxBytes = 16e6;
/** More steps than this are folded. */
const maxSingles = 12;
/** A complete job can only be purged, so it is read again after this many seconds. */
const completeSeconds = 60;

/** @type {(link: Link, signal: AbortSignal) => Promise<Job>} Without the values, which may be large. */
async function readJob({ board, uuid }, signal) {
  const path = `${boardPath(board)}/jobs/${uuid}`;
  if (caller.boards?.includes(board) === false) return { board, uuid, lack: 'not readable with your token' };
  try {
    let text = await ask(`${path}?fresh=false`, { signal }), job = JSON.parse(text), lack;
    if (job.state === 'COMPLETE') {
      job = JSON.parse(text = await ask(`${path}/stored`, { signal }).catch(() => (lack = 'steps not available') && text));
    }
    const steps = job.steps?.map((step) => ({ ...step, value: null }));
    return { ...withState(job), details: null, result: null, checkpoint: null, steps, lack, bytes: text.length };
  } catch (error) {
    if (signal.aborted || error.code === 'disconnected') throw error;
    return { board, uuid, lack: error.code === 'not_found' ? 'purged or no longer kept' : error.message };
  }
}

/** @type {(steps: object[], isSalient: Function, most: number) => object[][]} Leaves up to three salient steps single. */
function fold(steps, isSalient, most) {
  const size = steps.length <= most ? 1 : most > 1 ? 10 ** Math.ceil(Math.log10(steps.length) - 1) : Infinity;
  const single = new Set(steps.filter(isSalient).sort((one, other) => isSalient(other) - isSalient(one)).slice(0, 3));
  const parts = [];
  steps.forEach((step, index) => {
    if (index % size === 0 || single.has(step) || single.has(steps[index - 1])) parts.push([]);
    parts.at(-1).push(step);
  });
  return parts;
}

/**
 * @param {Job} own the job of the page
 * @param {object} memory
 * @param {Map<string, boolean>} memory.choices the rows that the user has opened or closed
 * @param {Map<string, {job: Job, at: number}>} memory.jobs those that were read before
 * @param {number} memory.seconds between two readings
 * @param {string[]} memory.failing the uuids of descendants that no fold should hide
 * @returns {Promise<{rows: Row[], isCut: boolean, bytes: number}>}
 */
export async function readFamily(own, { choices, jobs, seconds, failing }, signal) {
  let bytes = 0, isCut = false, size = 1;
  async function read(link) {
    if (link.uuid === own.uuid && link.board === own.board) return own;
    const key = `${link.board}/${link.uuid}`, old = jobs.get(key);
    if (old && Date.now() - old.at < 1000 * (old.job.state === 'COMPLETE' ? completeSeconds : seconds - 2)) return old.job;
    if (bytes > maxBytes) return old?.job ?? { ...link, lack: 'not read: the family is too large' };
    const job = await readJob(link, signal);
    bytes += job.bytes ?? 0;
    jobs.set(key, { job, at: Date.now() });
    return job;
  }
  const line = [own];
  for (let job = own; job.called_by ?? job.posted_by;) {
    const above = await read(job.called_by ?? { board: job.board, uuid: job.posted_by });
    // Only a complete job has follow-ups; any other has posted its on_trash job.
    if (!job.called_by && (above.state ?? 'COMPLETE') === 'COMPLETE') break;
    // The links can form a cycle if the id of a purged job is reused.
    if (line.some(({ uuid, board }) => uuid === above.uuid && board === above.board)) break;
    if ((isCut = line.length === maxLevels)) break;
    line.unshift(job = above);
  }
  const opened = new Set();
  /** The rows below a row, whose `job` is still a link. */
  function below({ id, job, owner, steps, level, indent }) {
    const parent = job ?? owner, place = line.findIndex(({ uuid }) => uuid === parent.uuid);
    const next = place >= 0 && line[place + 1];
    const leadsOn = (step) => next && step.child?.uuid === next.uuid;
    const salience = (step) =>
      (leadsOn(step) ? 4 : failing.includes(step.child?.uuid) ? 3 : { pending: 2, failed: 1 }[step.state] ?? 0);
    const isDistant = job && next && line.length - place > 3;
    const shared = { level: level + (job ? 1 : 0), indent: indent + 1, owner: parent };
    const rows = fold(job ? foldAttempts(job.steps ?? []) : steps, salience, isDistant ? 1 : maxSingles).map((part) => ({
      ...shared, id: `${parent.uuid} ${indent} ${part[0].name}`, steps: part, job: part.length === 1 && part[0].child,
    }));
    const hook = job?.on_trash_job && { board: job.board, uuid: job.on_trash_job };
    // A restore or `continue_with` may have cut the tie from above.
    const loose = job && next && next.uuid !== hook?.uuid && !job.steps?.some(leadsOn) && next;
    const others = [loose, hook].filter(Boolean).map((link) => ({ ...shared, id: `${id} ${link.uuid}`, steps: [], job: link }));
    return [...rows, ...others];
  }
  const root = { id: line[0].uuid, level: 0, indent: 0, steps: [], job: line[0] };
  // Level by level, so that the nearest relatives get the room.
  for (const queue = [root]; queue.length;) {
    const row = queue.shift(), { job } = row;
    const rows = (job ? !opened.has(job.uuid) : row.steps.length > 1) ? below(row) : [];
    const isOnLine = job && line.some(({ uuid }) => uuid === job.uuid);
    row.canOpen = rows.length > 0;
    const isUsual = job && (isOnLine || (row.isKin && size + rows.length <= usualRows));
    if (!row.canOpen || !(choices.get(row.id) ?? isUsual)) continue;
    if (size + rows.length > maxRows && !isOnLine) {
      isCut = true;
      continue;
    }
    size += rows.length;
    opened.add(job?.uuid);
    await Promise.all(rows.map(async (one) => {
      one.job &&= await read(one.job);
      one.isKin = job && (row.isKin || job === own || line.length <= 3);
    }));
    queue.push(...(row.rows = rows));
  }
  const flat = (row) => [row, ...row.rows?.flatMap(flat) ?? []];
  return { rows: flat(root), isCut, bytes };
}
