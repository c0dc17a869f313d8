// Finds jobs by their details. The node reads every job for that, a part with each request, so a search runs once and can be stopped.
import { useEffect, useState } from './preact-10.27.2-htm-3.1.1.min.js';
import { address, allBoards, boardPath, getExactly, stateLink } from './data.js';
import { count, html, plural } from './format.js';
import { Empty, Problem, lossesOf, note } from './ui.js';
import { holdsOf, withState, withStates } from './states.js';
import {
  Rows, archiveLink, boardsToSearch, isOfDetails, isOnTab, isState, listPath, pageLength, sizeOf, stateOf, terms, withoutState,
} from './jobs.js';

/**
 * @typedef {object} Progress how far a search has come; it can go on from any of these
 * @property {?string[]} boards those that are left, beginning with the current one
 * @property {?string} cursor in the current board
 * @property {number} total how many jobs there are to examine; NaN if unknown
 */
const beginning = { boards: null, cursor: null, total: NaN, scanned: 0, unreadable: 0, lost_ranges: [] };

/** The boards to search, and their jobs if the boards' counters tell how many. */
async function plan(query, signal) {
  const isAll = query.board === allBoards;
  const counters = isAll ? (await boardsToSearch(query, signal)).boards : [(await holdsOf(query.board, signal)).status];
  const isCounted = !query.stored && counters.every(Boolean) && terms(query.filter).every((one) => isState(one) || isOfDetails(one));
  const states = (stateOf(query.filter) ?? '').toLowerCase().split(',');
  return {
    boards: isAll ? counters.map((one) => one.board) : [query.board],
    total: isCounted ? counters.flatMap((one) => states.map((state) => sizeOf(one, state))).reduce((sum, size) => sum + size, 0) : NaN,
  };
}

/** Goes on until the end or a page of matches, and reports the progress and the new matches after each request. */
async function scan(query, from, report, signal) {
  let progress = from.boards ? from : { ...from, ...await plan(query, signal) };
  let holds = null, found = 0;
  report(progress, []);
  while (progress.boards.length && found < pageLength) {
    const { boards, cursor, scanned, unreadable } = progress;
    holds ??= await holdsOf(boards[0], signal);
    const page = await getExactly(address(listPath(boards[0], query), { cursor, limit: pageLength }), signal);
    const jobs = (await withStates(page.jobs, holds, signal)).filter((job) => !query.only || isOnTab(job, query.only));
    if (!page.cursor) holds = null;
    found += jobs.length;
    progress = {
      ...progress, boards: page.cursor ? boards : boards.slice(1), cursor: page.cursor, lost_ranges: lossesOf(progress, page),
      scanned: scanned + (page.scanned ?? 0), unreadable: unreadable + (page.unreadable ?? 0),
    };
    report(progress, jobs);
  }
}

/** A match as it is now; null if it was purged. */
async function readAgain(job, pauses) {
  try {
    const current = await getExactly(`${boardPath(job.board)}/jobs/${job.uuid}?fresh=false`);
    return withState({ ...current, details: current.details ?? job.details }, pauses, job.shown === 'LIMITED');
  } catch (error) {
    if (error.code === 'not_found') return null;
    throw error;
  }
}

const keyOf = (job) => `${job.board}/${job.uuid}`;

function useSearch(query) {
  const [progress, setProgress] = useState(beginning);
  // By key, since a job whose priority changes may be found twice.
  const [matches, setMatches] = useState(new Map());
  const [phase, setPhase] = useState('running');
  const [error, setError] = useState(null);
  useEffect(() => {
    if (phase !== 'running') return undefined;
    const abort = new AbortController();
    const report = (next, jobs) => {
      abort.signal.throwIfAborted();
      setProgress(next);
      if (jobs.length) setMatches((old) => new Map([...old, ...jobs.map((job) => [keyOf(job), job])]));
    };
    scan(query, progress, report, abort.signal).then(() => setPhase('paused'), (refusal) => {
      if (abort.signal.aborted) return;
      setError(refusal);
      setPhase('stopped');
    });
    return () => abort.abort();
  }, [phase]);
  const isOver = progress.boards?.length === 0;
  return {
    ...progress, error, phase: isOver ? 'over' : phase,
    jobs: [...matches.values()].filter(Boolean).map((job) => ({ ...job, isMatch: true })),
    stop: () => setPhase('stopped'),
    resume() {
      if (isOver) {
        setProgress(beginning);
        setMatches(new Map());
      }
      setError(null);
      setPhase('running');
    },
    /** Shows what an action did, without another search. */
    async refresh(jobs, pauses) {
      for (let start = 0; start < jobs.length; start += 6) {
        const part = await Promise.all(jobs.slice(start, start + 6).map(async (job) => [keyOf(job), await readAgain(job, pauses)]));
        setMatches((old) => new Map([...old, ...part.filter(([key]) => old.has(key))]));
      }
    },
  };
}

/** For each phase, its name and its button. */
const phases = {
  running: ['Searching…', 'Stop'], stopped: ['Stopped', 'Keep searching'], paused: ['There may be more', 'Keep searching'],
  over: ['Search finished', 'Search again'],
};

function Status({ search: { phase, jobs, boards, scanned, total, unreadable, stop, resume }, query }) {
  const isAll = query.board === allBoards;
  const [name, label] = phases[phase];
  // Jobs come and go during a search.
  const hasTotal = phase !== 'over' && total >= Math.max(1, scanned);
  return html`
    <section class="panel search" aria-label="Search">
      <div>
        <b role="status">${name}</b>
        <p class="muted small">
          ${plural(jobs.length, 'match', 'matches')} in ${hasTotal ? `${count(scanned)} of ${plural(total, 'job')}` : plural(scanned, 'job')} examined${
            isAll && boards?.length > 0 && `; at board ${boards[0]}${boards.length > 1 ? `, with ${count(boards.length - 1)} more to go` : ''}`}.
          ${unreadable > 0 && html`${' '}<span class="late">The details of ${plural(unreadable, 'job')} couldn't be read.</span>`}
          ${unreadable > 0 && /COMPLETE/.test(stateOf(query.filter)) && html`
            ${' '}Complete jobs have theirs only in <a href=${archiveLink(query)}>the archive</a>.`}
        </p>
      </div>
      <button onClick=${phase === 'running' ? stop : resume}>${label}</button>
      ${hasTotal ? html`<progress aria-label="Jobs examined" value=${scanned} max=${total} />`
        : phase === 'running' && html`<progress key="unknown" aria-label="Jobs examined" />`}
    </section>`;
}

const NoMatch = ({ query }) => html`
  <${Empty} title="No job matches">
    ${!query.stored && !/TRASHED/.test(stateOf(query.filter)) && html`
      <p><a href=${stateLink(query.board, 'trashed', withoutState(query.filter))}>Search the trash</a></p>`}
    ${!query.stored && html`<p><a href=${archiveLink(query)}>Search the archive</a>, which has the details of complete jobs</p>`}
  <//>`;

export function Search({ query, pauses, recount }) {
  const search = useSearch(query);
  const { phase, jobs, error } = search;
  const changed = (some) => {
    search.refresh(some, pauses).catch((refusal) => note(refusal.message, { isBad: true }));
    recount();
  };
  // The filter itself is wrong, so there is nothing to go on with.
  if (error?.code === 'invalid_argument' && !search.scanned) return html`<${Problem} error=${error} />`;
  return html`
    <${Status} search=${search} query=${query} />
    ${error && html`<${Problem} error=${error} />`}
    <${Rows} jobs=${jobs} lost=${search.lost_ranges} query=${query} changed=${changed}
      empty=${phase === 'over' && html`<${NoMatch} query=${query} />`}>
      ${jobs.length > 0 && html`<p class="more">
        ${phase === 'paused' && html`<button onClick=${search.resume}>Keep searching</button>`}
        <span class="muted">Matches are not kept up to date</span></p>`}
    <//>`;
}
