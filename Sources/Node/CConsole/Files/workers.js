// Who works here: workers that have announced themselves, idle ones too, and all who hold claims.
import { boardLink, boardPath, caller, get, getBoards, now, useData } from './data.js';
import { count, html, plural } from './format.js';
import { Age, Empty, JobName, Loaded, Table } from './ui.js';

/** Boards and claims that are looked at, so that the page stays quick however many there are. */
const mostBoards = 20, mostClaims = 1000, shownJobs = 3;

const unique = (values) => [...new Set(values.filter(Boolean))].sort();

async function readWorkers(_, signal) {
  const [{ boards }, { entities }, { sessions = [] } = {}] = await Promise.all([getBoards(signal),
    ...(caller.boards ? ['entities'] : ['entities', 'sessions']).map((name) => get(`v1/${name}?limit=1000&fresh=false`, signal))]);
  const busy = boards.filter((board) => board.claimed).sort((one, other) => other.claimed - one.claimed);
  const pages = await Promise.all(busy.slice(0, mostBoards).map(({ board }) =>
    get(`${boardPath(board)}/jobs?state=CLAIMED&limit=${mostClaims}&fresh=false`, signal)));
  // The longest running first, so that one that hangs is among those shown.
  const began = (job) => Date.parse(job.claimed_on) || 0;
  const claims = Map.groupBy(pages.flatMap((page) => page.jobs).sort((one, other) => began(one) - began(other)), (job) => job.owner);
  const announced = Map.groupBy(entities, (entity) => entity.name);
  const silence = new Map(sessions.map((session) => [session.session, session.silent_ms]));
  return unique([...claims.keys(), ...announced.keys()]).map((name) => {
    const [jobs, own] = [claims.get(name) ?? [], announced.get(name) ?? []];
    // Who has a session gives signs of life by it, others by claiming and extending.
    const heard = [
      ...[...own, ...jobs].map(({ session }) => silence.get(session)).filter(Number.isFinite).map((silent) => now() - silent),
      ...jobs.map((job) => Date.parse(job.last_modified)),
    ];
    return {
      name, jobs, kind: unique(own.map((entity) => entity.kind)).join(', '), heard: heard.length ? new Date(Math.max(...heard)).toISOString() : null,
      boards: unique([...own, ...jobs].map(({ board }) => board)), lease: unique(jobs.map((job) => job.lease_until))[0],
      slots: own.reduce((sum, entity) => sum + (entity.details?.concurrency ?? 0), 0),
    };
  });
}

const columns = [
  ['Worker', ({ name }) => name, 'name'],
  ['Claims', ({ jobs, slots }) => (jobs.length ? html`${count(jobs.length)}${slots > 0 && html`<span class="muted"> of ${count(slots)}</span>`}`
    : html`<span class="muted">idle</span>`), 'number'],
  ['Boards', ({ name, boards }) => boards.map((board, index) => html`
    ${index > 0 && ', '}<a href=${boardLink(board, `owner=${JSON.stringify(name)}`)}>${board}</a>`), 'wraps'],
  ['Jobs', ({ jobs }) => html`
    ${jobs.slice(0, shownJobs).map((job) => html`<span class="owned"><${JobName} job=${job} />${job.claimed_on && html`
      <span class="next muted"> for <${Age} at=${job.claimed_on} /></span>`}</span>`)}
    ${jobs.length > shownJobs && html`<span class="muted">and ${count(jobs.length - shownJobs)} more</span>`}`, 'wraps'],
  ['Last seen', ({ heard }) => html`<${Age} at=${heard} />`, 'number'],
  ['Lease ends in', ({ lease, jobs }) => (lease ? html`<${Age} at=${lease} ahead />` : jobs.length > 0 && 'with its session'), 'number'],
];

export function Workers() {
  const answer = useData('workers', 3, readWorkers);
  return html`
    <h1>Workers</h1>
    <${Loaded} from=${answer}>${(workers) => (workers.length
      ? html`<section class="panel"><${Table} columns=${columns} rows=${workers} id="name" /></section>
        <p class="more muted">${plural(workers.length, 'worker')}, ${count(workers.filter(({ jobs }) => !jobs.length).length)} idle</p>`
      : html`<${Empty} title="No workers"><p>Workers appear here: <code>jobboard work</code>, and any other program that claims jobs.</p><//>`)}
    <//>`;
}
