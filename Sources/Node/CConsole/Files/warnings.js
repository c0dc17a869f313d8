// What a restore or a purge would mean for a job's workflow, to be read before it is confirmed.
import { useEffect, useState } from './preact-10.27.2-htm-3.1.1.min.js';
import { boardPath, get } from './data.js';
import { html } from './format.js';

/** Each takes a request. */
const maxChecked = 20;

/** @type {(action: object, job: object) => Promise<string[]>} */
export async function warningsOf({ verb, drops }, job) {
  const read = (tail) => get(`${boardPath(job.board)}/jobs/${job.uuid}/${tail}`).catch((error) => {
    if (error.code !== 'not_found' && error.code !== 'unsupported') throw error;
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

/**
 * @param {?object[]} jobs null until they are known
 * @param {number} [total] how many jobs the action is for
 * @returns {{isChecked: boolean, warnings: any}} `warnings`: what to show
 */
export function useWarnings(action, jobs, total = jobs.length) {
  const isNeeded = /^(restore|purge)/.test(action.verb);
  const [found, setFound] = useState(null);
  useEffect(() => {
    if (!isNeeded || !jobs) return;
    Promise.all(jobs.slice(0, maxChecked).map(async (job) => (await warningsOf(action, job)
      .catch((error) => [`its workflow could not be checked: ${error.message}`])).map((text) => ({ job, text }))))
      .then((lists) => setFound(lists.flat()));
  }, [!jobs]);
  return {
    isChecked: !isNeeded || Boolean(found),
    warnings: isNeeded && html`
      <div class="warnings" role="status">${found ? found.map(({ job, text }) => html`
        <p class="problem">Job <code>${job.uuid.slice(0, 8)}</code>: ${text}.</p>`)
        : html`<p class="muted">Checking workflows…</p>`}
        ${total > maxChecked && html`<p class="muted">Only the first ${maxChecked} jobs are checked for warnings.</p>`}</div>`,
  };
}
