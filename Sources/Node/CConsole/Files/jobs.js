// The jobs of a board: found by a filter that is part of the address, and acted on one by one, several or all at once.
import { useEffect, useRef, useState } from './preact-10.27.2-htm-3.1.1.min.js';
import { address, boardPath, get, go, isPaused, linkTo, settings, useBoards, useCell, useData } from './data.js';
import { clock, count, escaped, html, plural, words } from './format.js';
import { Age, Empty, Failure, FilterBar, JobName, Loaded, State, Table, withState } from './ui.js';
import { Operations, actions, openAction, openBulk, openPause, openPost, openResume } from './actions.js';

const pageLength = 100;

/** Where few jobs match, a node answers with none and says where it stopped: the search goes on from there, for so long. */
const searchTime = 10000;

async function search(path, signal) {
  const end = Date.now() + searchTime;
  let page = await get(path, signal);
  while (!page.jobs.length && page.cursor && Date.now() < end) page = await get(address(path, { cursor: page.cursor }), signal);
  return page;
}

// MARK: The state is a condition of the filter

const term = /(?:[^\s"]|"(?:[^"\\]|\\.)*")+/g;
const terms = (filter = '') => filter.match(term) ?? [];
const isState = (one) => /^state=/i.test(one);
const stateOf = (filter) => terms(filter).find(isState)?.slice(6).toUpperCase();
const withoutState = (filter) => terms(filter).filter((one) => !isState(one)).join(' ');

const tabs = [
  [undefined, 'On the board', (board) => board.unclaimed + board.claimed], ['UNCLAIMED', 'Unclaimed', (board) => board.unclaimed],
  ['CLAIMED', 'Claimed', (board) => board.claimed], ['TRASHED', 'Trashed', (board) => board.trashed],
  ['COMPLETE', 'Complete', (board) => board.complete],
];

const Tabs = ({ query, board }) => html`
  <nav class="tabs" aria-label="State">
    ${tabs.map(([state, label, number]) => html`
      <a href=${linkTo(['jobs'], { board: query.board, filter: `${state ? `state=${words(state)} ` : ''}${withoutState(query.filter)}`.trim() })}
        aria-current=${state === stateOf(query.filter) ? 'true' : undefined}>
        ${label} <span class="muted">${board && count(number(board))}</span></a>`)}
  </nav>`;

// MARK: The list

const columns = [
  ['Job', (job) => html`<${JobName} job=${job} />`, 'name'],
  ['State', (job) => html`<${State} state=${job.shown} />`],
  ['Owner', (job) => job.owner, 'wraps'],
  ['Priority', (job) => job.priority !== 'NORMAL' && words(job.priority)],
  ['Age', (job) => html`<${Age} at=${job.created_on} />`, 'number'],
  ['Failures', (job) => job.failures > 0 && html`<span class="late">${job.failures}${job.max_failures && `/${job.max_failures}`}</span>`, 'number'],
  ['Last failure', (job) => html`<${Failure} text=${job.last_failure} />`, 'text'],
];

/** What can be done to the selected jobs, or to all that match the filter. */
function ChoiceBar({ chosen, canAll, query, changed, clear }) {
  const [isAll, setAll] = useState(false);
  // Said in full, since each operation has states of its own that it takes without one.
  const filter = stateOf(query.filter) ? query.filter : `state=unclaimed ${query.filter ?? ''}`.trim();
  const states = stateOf(filter).split(',');
  const all = actions.filter(({ bulk }) => bulk && states.every((state) => bulk.states.includes(state)));
  const fitting = (action) => chosen.filter(action.fits);
  return html`
    <div class="choice-bar" role="region" aria-label="Selected jobs">
      <b>${isAll ? 'Everything that matches' : `${plural(chosen.length, 'job')} selected`}</b>
      ${isAll ? all.map((action) => html`
        <button onClick=${() => openBulk(action, query.board, filter, changed)}>${action.label}…</button>`)
        : actions.filter((action) => fitting(action).length).map((action) => html`
        <button onClick=${() => openAction(action, fitting(action), changed)}>
          ${action.label}${fitting(action).length < chosen.length && ` (${fitting(action).length})`}…</button>`)}
      ${!isAll && canAll && all.length > 0 && html`<button class="quiet" onClick=${() => setAll(true)}>Select everything that matches</button>`}
      <button class="quiet" onClick=${clear}>Clear</button>
    </div>`;
}

/** Kept up to date, but it stands still while someone points at it or has chosen jobs: rows must not move under a finger. */
function List({ query, pauses }) {
  const [isHeld, setHeld] = useState(false);
  const [choice, setChoice] = useState(new Set());
  const area = useRef(null);
  const isStill = isHeld || choice.size > 0;
  const paused = useCell(isPaused);
  const answer = useData(address(`${boardPath(query.board)}/jobs`, { ...query, board: null, limit: pageLength, fresh: false }), isStill ? null : 2, search);
  if (!answer.data) return html`<${Loaded} from=${answer} />`;
  const { cursor, position } = answer.data;
  const jobs = answer.data.jobs.map((job) => withState(job, pauses));
  const chosen = jobs.filter((job) => choice.has(job.uuid));
  const isWhole = chosen.length > 0 && chosen.length === jobs.length;
  const hold = () => setHeld(area.current?.matches(':hover, :focus-within') ?? false);
  const clear = () => setChoice(new Set());
  const changed = () => {
    clear();
    answer.reload();
  };
  const box = ['', (job) => html`
    <input type="checkbox" checked=${choice.has(job.uuid)} aria-label="Select ${escaped(job.name)} ${job.uuid.slice(0, 8)}"
      onChange=${() => setChoice(choice.symmetricDifference(new Set([job.uuid])))} />`, 'choice', html`
    <input type="checkbox" checked=${isWhole} aria-label="Select all on this page"
      onChange=${() => setChoice(new Set(isWhole ? [] : jobs.map((job) => job.uuid)))} />`];
  return html`
    ${jobs.length ? html`
      <section class="panel" ref=${area} onPointerEnter=${hold} onPointerLeave=${hold} onFocusIn=${hold} onFocusOut=${() => setTimeout(hold)}>
        <${Table} columns=${[box, ...columns]} rows=${jobs} id="uuid" /></section>` : html`
      <${Empty} title=${cursor ? 'No job matches so far' : query.filter ? 'No job matches' : 'No jobs here'}>
        ${query.filter && html`<p><a href=${linkTo(['jobs'], { board: query.board })}>Show all jobs on this board</a></p>`}<//>`}
    <p class="more">
      ${query.cursor && html`<a href=${linkTo(['jobs'], { ...query, cursor: null })}>First page</a>`}
      ${cursor && html`<a href=${linkTo(['jobs'], { ...query, cursor })}>${jobs.length ? 'Next page' : 'Keep searching'}</a>`}
      <span class="muted">${jobs.length > 0 && 'By priority, then posting order'}${isStill && !paused && `; as of position ${count(position)}, while you use the list`}</span>
    </p>
    ${chosen.length > 0 && html`<${ChoiceBar} chosen=${chosen} canAll=${cursor || query.cursor} query=${query} changed=${changed} clear=${clear} />`}`;
}

/** What is paused on a board, and the way to let it go on. */
const Pauses = ({ board, pauses, changed }) => pauses.map((pause) => html`
  <p class="pause" key=${pause.name}>
    <span><b>${pause.in && pause.out ? 'Posts and claims' : pause.in ? 'Posts' : 'Claims'}${pause.name && ` of jobs named ${pause.name}`} are paused</b>
      ${' '}since ${clock(pause.since)}${pause.until && ` until ${clock(pause.until)}`}${pause.reason && `: ${pause.reason}`}</span>
    <button onClick=${() => openResume(board, pause.name, changed)}>Resume…</button>
  </p>`);

export function Jobs({ query }) {
  const boards = useBoards();
  const { board } = query;
  const status = useData(board && `${boardPath(board)}?fresh=false`, 3);
  useEffect(() => {
    if (board) return settings.set('board', board);
    if (!boards.data) return undefined;
    // Without one in the address, the last one that was looked at, or the board with the most to show.
    const rank = (one) => (one.board === settings.get('board') ? Infinity : one.unclaimed + one.claimed);
    const [first] = boards.data.boards.toSorted((one, other) => rank(other) - rank(one));
    return location.replace(linkTo(['jobs'], { ...query, board: first?.board ?? 'default' }));
  }, [board, boards.data]);
  if (!board) return html`<h1>Jobs</h1><${Loaded} from=${boards}>${() => null}<//>`;
  const pauses = status.data?.pauses ?? [];
  const change = ({ job, ...changes }) => (job ? go(['jobs', board, job]) : go(['jobs'], { ...query, cursor: null, ...changes }));
  return html`
    <div class="heading">
      <h1>Jobs</h1>
      <span class="buttons">
        ${status.data && html`<button onClick=${() => openPause(board, status.reload)}>Pause…</button>`}
        <button class="main" onClick=${() => openPost({ board })}>Post a job</button>
      </span>
    </div>
    <${Pauses} board=${board} pauses=${pauses} changed=${status.reload} />
    <${Operations} board=${board} />
    <${FilterBar} boards=${boards.data?.boards ?? []} query=${query} change=${change}
      placeholder="name^=re  failures>=3  failure~timeout  owner=w1 … or a uuid" />
    <${Tabs} query=${query} board=${status.data} />
    <${List} query=${query} pauses=${pauses} key=${JSON.stringify(query)} />`;
}
