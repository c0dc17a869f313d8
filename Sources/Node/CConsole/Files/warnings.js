// What a restore or a purge would mean for a job's workflow, to be read before it is confirmed.
import { useEffect, useState } from './preact-10.27.2-htm-3.1.1.min.js';
import { boardPath, get } from './data.js';
import { count, html } from './format.js';

/** Each takes a request. */
const maxChecked = 20;

/** @type {(action: object, job: object) => Promise<string[]>} */
export async function warningsOf({ verb, drops }, job) {
  const read = (tail) => get(`${boardPath(job.board)}/jobs/${job.uuid}/${tail}`).catch((error) => {
    if (error.code !== 'not_found') throw error;
    return {};
  });
  const { restore_warnings: restoring = [], purge_warnings: purging = [] } = await read('explain');
  if (verb !== 'purge') return restoring.filter((warning) => !drops?.(job).some((start) => warning.startsWith(start)));
  // The explanation of a complete job lacks its children, and an archived job has none.
  const { called_by: above, posted_by: poster, steps = [] } = job.state === 'COMPLETE' ? await read('stored') : {};
  const relatives = { caller: above?.uuid, poster, 'first child': steps.find(({ child }) => child)?.child.uuid };
  return [...purging, ...Object.entries(relatives).filter(([, uuid]) => uuid && !purging.join().includes(uuid))
    .map(([kind, uuid]) => `its ${kind} ${uuid} may have a copy of its details; purge that too`)];
}

/** Adds the notices of a dry run's next part. Like the nodes, it keeps ten of each kind, and counts the others. */
export const tally = (kept, next = []) => next.reduce((all, notice) => {
  const tenth = all.filter(({ kind }) => kind === notice.kind)[9];
  return tenth ? all.map((one) => (one === tenth ? { ...one, more: one.more + 1 + notice.more } : one)) : [...all, notice];
}, kept);

/** The warnings and refusals that a dry run has found among all jobs that match. */
export const Notices = ({ warnings, refusals }) => html`
  <div class="warnings" role="status">${[[warnings, ''], [refusals, ' is skipped']].map(([notices, fate]) => notices.map(({ uuid, text, more }) => html`
    <p class="problem">Job <code>${uuid.slice(0, 8)}</code>${fate}: ${text}.${more > 0 && ` There are ${count(more)} more of this kind.`}</p>`))}</div>`;

/**
 * @param {object[]} jobs
 * @returns {{isChecked: boolean, warnings: any}} `warnings`: what to show
 */
export function useWarnings(action, jobs) {
  const isNeeded = /^(restore|purge)/.test(action.verb);
  const [found, setFound] = useState(null);
  useEffect(() => {
    if (!isNeeded) return;
    Promise.all(jobs.slice(0, maxChecked).map(async (job) => (await warningsOf(action, job)
      .catch((error) => [`its workflow could not be checked: ${error.message}`])).map((text) => ({ job, text }))))
      .then((lists) => setFound(lists.flat()));
  }, []);
  return {
    isChecked: !isNeeded || Boolean(found),
    warnings: isNeeded && html`
      <div class="warnings" role="status">${found ? found.map(({ job, text }) => html`
        <p class="problem">Job <code>${job.uuid.slice(0, 8)}</code>: ${text}.</p>`)
        : html`<p class="muted">Checking workflows…</p>`}
        ${jobs.length > maxChecked && html`<p class="muted">Only the first ${maxChecked} jobs are checked for warnings.</p>`}</div>`,
  };
}
