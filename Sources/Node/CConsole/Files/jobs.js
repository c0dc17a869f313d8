// The jobs of a board or of all: found by a filter that is part of the address, and acted on one by one, several or all at once.
import { useEffect, useRef, useState } from './preact-10.27.2-htm-3.1.1.min.js';
import { address, allBoards, boardLink, boardPath, caller, everyState, get, getBoards, getExactly, go, isPaused, isSuspended, linkTo, settings, stateLink, useBoards, useCell, useData } from './data.js';
import { clock, count, escaped, html, plural, words } from './format.js';
import { Age, BoardHeading, Empty, Failure, FilterBar, JobName, Loaded, Lost, Outdated, State, Table, brief, lossesOf, onDemand, short } from './ui.js';
import {
  allFailures, holdsOf, isOvercome, readyOf, suspendedOf, waitingOf, withState, withStates, withoutAttempts,
} from './states.js';
import { Operations, Retry, actions, openAction, openBulk, openPause, openPost, openResume, restoreAll, runNow } from './actions.js';

export const pageLength = 100;

// MARK: The state is a condition of the filter

/** As for a node, a quote is special only at the start of a value, and only the blanks of ASCII end a condition. */
const term = /[^ \t\r\n=^<>~"]*[=^<>~]+"(?:[^"\\]|\\.)*"|[^ \t\r\n]+/gs;
export const terms = (filter) => filter?.match(term) ?? [];
export const isState = (one) => /^state=/i.test(one);
/** Without a state, a condition on the end selects the finished jobs. */
export const stateOf = (filter) => terms(filter).find(isState)?.slice(6).toUpperCase()
  ?? (terms(filter).some((one) => /^finished[<>]/i.test(one)) ? 'TRASHED,COMPLETE' : undefined);
export const withoutState = (filter) => terms(filter).filter((one) => !isState(one) && one !== isSuspended).join(' ');

export const isOfDetails = (one) => /^details[.~]/i.test(one);
/** Such a filter makes the node read every job, and bulk operations refuse it. */
export const searchesDetails = (filter) => terms(filter).some(isOfDetails);
export const archiveLink = ({ board, filter }) => linkTo(['jobs'], { board, filter: withoutState(filter), stored: 'true' });

/** Jobs that have left the board are in no line, and the latest matter most. */
export const isNewestFirst = (filter) => /TRASHED|COMPLETE/.test(stateOf(filter));

/** How many jobs a board has in one of the states of the tabs. */
export const sizeOf = (board, state) => ({
  '': board.unclaimed + board.claimed, ready: readyOf(board), waiting: waitingOf(board), suspended: suspendedOf(board),
  held: board.held ?? 0,
  [everyState]: board.unclaimed + board.claimed + board.trashed + board.complete,
}[state] ?? board[state]);
const statesOf = ({ only, filter }) => (only ?? (terms(filter).includes(isSuspended) ? 'suspended' : stateOf(filter)) ?? '').toLowerCase();

const tabs = ['On the board', 'Ready', 'Waiting', 'Suspended', 'Held', 'Claimed', 'Trashed', 'Complete', 'All'];

const Tabs = ({ query, boards, children }) => html`
  <nav class="tabs" aria-label="State">
    ${tabs.map((label, index) => {
      const state = label === 'All' ? everyState : index ? label.toLowerCase() : '';
      const isRare = state === 'suspended' || state === 'held';
      if (isRare && state !== statesOf(query) && !boards?.some((board) => sizeOf(board, state))) return null;
      return html`
        <a href=${stateLink(query.board, state, withoutState(query.filter))} aria-current=${state === statesOf(query) && !query.stored ? 'true' : undefined}>
          ${label} <span class="muted">${boards && !withoutState(query.filter) && count(boards.reduce((sum, board) => sum + sizeOf(board, state), 0))}</span></a>`;
    })}
    <a href=${archiveLink(query)} aria-current=${query.stored ? 'true' : undefined}>Archive</a>
    ${children}
  </nav>`;

// MARK: Searching

/** Where few jobs match, a node answers with none and says where it stopped: the search goes on from there, for so long. */
const searchTime = 10000;
/** A list that has jobs already is shown after this many ms. */
const fillTime = 1000;
const mostBoards = 30;

export const isOnTab = (job, only) => (only === 'held' ? job.held : !job.suspended && (job.shown === 'READY') === (only === 'ready'));

export const listPath = (board, { filter, stored }) =>
  board === allBoards ? address('v1/jobs', { filter, fresh: false })
    : address(`${boardPath(board)}/jobs`, { filter, stored, order: isNewestFirst(filter) ? 'newest' : null, fresh: false });

async function searchBoard(board, { filter, only, cursor, stored }, signal) {
  const start = Date.now();
  const holds = await holdsOf(board, signal);
  const { status } = holds;
  // Nodes don't select ready, waiting or held jobs, but they count them, so the search ends with the last one.
  // Paused names and limited groups upset that count.
  const expected = only && status && !status.limited && !status.pauses.some((pause) => pause.name) ? sizeOf(status, only) : Infinity;
  const path = listPath(board, { filter, stored });
  const jobs = [];
  let page = { cursor }, limit = pageLength, lost = [];
  do {
    page = await getExactly(address(path, { cursor: page.cursor, limit }), signal);
    lost = lossesOf({ lost_ranges: lost }, page);
    jobs.push(...(await withStates(page.jobs, holds, signal)).filter((job) => !only || isOnTab(job, only)));
    if (jobs.length >= expected && jobs.length < pageLength) page.cursor = null;
    if (only && !jobs.length) limit = 1000;
  } while (page.cursor && jobs.length < pageLength && Date.now() - start < (jobs.length ? fillTime : searchTime));
  return { ...page, jobs, lost_ranges: lost };
}

/** Of all boards, those that may have jobs for a list. */
function boardsFor(boards, query) {
  const named = terms(query.filter).find((one) => /^board=/i.test(one))?.slice(6).replaceAll('"', '');
  return boards.filter((one) => (named ? one.board === named
    : query.stored || (query.only && one.paused_names) || statesOf(query).split(',').some((state) => sizeOf(one, state) !== 0)));
}

/** The boards that a search of all boards goes through. The archive has removed ones too, so it is read as a whole if it can be. */
export async function boardsToSearch(query, signal) {
  const isUnsupported = (error) => (error.code === 'unsupported' ? null : Promise.reject(error));
  if (query.stored && !caller.boards && await get('v1/jobs?limit=1&fresh=false', signal).catch(isUnsupported)) return { boards: [{ board: allBoards }] };
  const { boards, position } = await getBoards(signal);
  return { boards: boardsFor(boards, query), position };
}

/** One page of each board, merged. `more` has the boards with jobs that are not among these. */
async function searchAll(query, signal) {
  const { boards: wanted, position } = await boardsToSearch(query, signal);
  if (wanted[0]?.board === allBoards) return searchBoard(allBoards, query, signal);
  const pages = await Promise.all(wanted.slice(0, mostBoards).map((one) => searchBoard(one.board, query, signal)));
  const rank = (job) => ['VERY_HIGH', 'HIGH', 'NORMAL', 'LOW', 'VERY_LOW'].indexOf(job.priority);
  const jobs = pages.flatMap((page) => page.jobs)
    .sort(query.stored ? (one, other) => Date.parse(other.last_modified) - Date.parse(one.last_modified)
      : isNewestFirst(query.filter) ? (one, other) => other.position - one.position : (one, other) => rank(one) - rank(other) || one.position - other.position);
  const cut = new Set(jobs.splice(pageLength).map((job) => job.board));
  return { jobs, lost_ranges: lossesOf(...pages), position: position ?? pages[0]?.position, more: wanted.map((one) => one.board).filter((board, index) => !pages[index] || pages[index].cursor || cut.has(board)) };
}

/** The jobs of all boards whose uuid begins like this. */
async function searchUUID(start, signal) {
  const found = [];
  for (const { board } of (await getBoards(signal)).boards) {
    const path = `${boardPath(board)}/jobs?uuid_prefix=${start.slice(0, 8)}&state=UNCLAIMED,CLAIMED,COMPLETE,TRASHED&fresh=false`;
    for (let page; page?.cursor !== null;) {
      page = await get(address(path, { cursor: page?.cursor }), signal);
      found.push(...page.jobs.filter((job) => job.uuid.startsWith(start)));
    }
  }
  return found;
}

// MARK: The list

const oneLine = (text) => text && html`<code title=${escaped(text)}>${text}</code>`;

/** What a suspended job waits for, in a few words. */
function awaited({ step, count: number }) {
  if (number > 1) return html`<span class="awaited muted">for ${plural(number, 'step')}</span>`;
  const retry = step.kind === 'sleep' && withoutAttempts(step.name, 'retries ');
  if (retry && retry !== step.name) {
    return html`<span class="awaited muted">${short(retry)} in <${Age} at=${step.until} ahead /></span>`;
  }
  return html`<span class="awaited muted">${step.kind === 'sleep' ? html`wakes in <${Age} at=${step.until} ahead />`
    : short(step.signal ? `for signal ${step.signal}` : `for child ${step.name}`)}</span>`;
}

/** Since when a job is held, and when it is offered again. */
const holdTimes = ({ held, isDelayed, not_before: until, state }) => html`
  <span class="awaited muted">held for <${Age} at=${held.since} />${state === 'UNCLAIMED' && html`,
    ${' '}offered again ${isDelayed ? html`in <${Age} at=${until} ahead />` : 'now'}`}</span>`;

const columns = [
  ['Job', (job) => html`<${JobName} job=${job} />`, 'name'],
  ['State', (job) => html`<${State} state=${job.shown} />${job.shown === 'SUSPENDED' && awaited(job.suspended)}${
    job.held ? holdTimes(job) : job.isDelayed && html`
    <span class="next muted"> ${job.claims ? 'retry' : 'starts'} in <${Age} at=${job.not_before} ahead /></span>`}${job.claimed_on && html`
    <span class="next muted"> for <${Age} at=${job.claimed_on} /></span>`}`],
  // Lists have the results of complete jobs, but not their arguments, unless they were found by them.
  ['Arguments', (job) => oneLine(job.state === 'COMPLETE' && !job.isMatch ? brief(job.result).replace(/^(?=.)/, '→ ') : brief(job.details)), 'text arguments'],
  ['Group', ({ board, group }) => group && html`<a href=${linkTo(['groups'], { board, pattern: group })}>${short(group)}</a>`, 'wraps'],
  ['Owner', (job) => short(job.owner), 'wraps'],
  ['Priority', (job) => job.priority !== 'NORMAL' && words(job.priority)],
  ['Age', (job) => html`<${Age} at=${job.created_on} />`, 'number'],
  ['Failures', (job) => allFailures(job) > 0 && html`
    <span class=${isOvercome(job) ? 'muted' : 'late'}>${allFailures(job)}${!job.step_failures && job.max_failures && `/${job.max_failures}`}</span>`, 'number'],
  ['Last failure', (job) => (job.held ? html`<${Failure} text=${`Held: ${job.held.reason}`} />`
    : html`<${Failure} text=${job.last_failure} isPast=${isOvercome(job)} />`), 'text'],
];

const boardColumn = ['Board', (job) => html`<a href=${boardLink(job.board)}>${short(job.board)}</a>`, 'wraps'];
const withBoard = columns.toSpliced(1, 0, boardColumn);

/** Goes to the job whose uuid begins like this, or shows all that do. */
function Found({ query: { board, job: start } }) {
  const answer = useData(`uuid/${start}`, 0, (_, signal) => searchUUID(start, signal));
  const [first, second] = answer.data ?? [];
  useEffect(() => { if (first && !second) location.replace(linkTo(['jobs', first.board, first.uuid])); }, [answer.data]);
  return html`<${Loaded} from=${answer}>${(jobs) => (first
    ? html`<section class="panel"><${Table} columns=${withBoard} rows=${jobs.map((job) => withState(job))} id="uuid" /></section>` : html`
    <${Empty} title="${caller.boards ? 'None of your boards' : 'No board'} has a job whose uuid begins with ${start}"><p><a href=${boardLink(board, `name^=${start}`)}>Search names instead</a></p><//>`)}<//>`;
}

/** What can be done to the selected jobs, or to all that match the filter. */
function ChoiceBar({ chosen, boards, query, changed, clear }) {
  const [isAll, setAll] = useState(false);
  // Said in full, since each operation has states of its own that it takes without one.
  const filterFor = ({ bulk }) => (stateOf(query.filter) ? query.filter
    : `state=${bulk.states.includes('CLAIMED') ? 'unclaimed,claimed' : 'unclaimed'} ${query.filter ?? ''}`.trim());
  const states = (stateOf(query.filter) ?? 'UNCLAIMED').split(',');
  // An operation takes ready and waiting jobs alike, so these tabs offer only what does no harm to the others.
  const all = searchesDetails(query.filter) ? [] : query.only ? [runNow].filter(() => query.only === 'waiting')
    : actions.filter(({ bulk }) => bulk && states.every((state) => bulk.states.includes(state)));
  const fitting = (action) => chosen.filter(action.fits);
  return html`
    <div class="choice-bar" role="region" aria-label="Selected jobs">
      <b>${isAll ? 'Everything that matches' : `${plural(chosen.length, 'job')} selected`}</b>
      ${isAll ? all.map((action) => html`
        <button onClick=${() => openBulk(action, boards, filterFor(action), changed)}>${action.label}…</button>`)
        : actions.filter((action) => fitting(action).length).map((action) => html`
        <button onClick=${() => openAction(action, fitting(action), changed)}>
          ${action.label}${fitting(action).length < chosen.length && ` (${fitting(action).length})`}…</button>`)}
      ${!isAll && all.length > 0 && html`<button class="quiet" onClick=${() => setAll(true)}>Select everything that matches</button>`}
      <button class="quiet" onClick=${clear}>Clear</button>
    </div>`;
}

/** The jobs of an answer. `changed` is told which have been acted on, and `setStill` whether someone points at or has chosen any. */
export function Rows({ jobs, lost, query, boards, changed, setStill, children, empty }) {
  const [isHeld, setHeld] = useState(false);
  const [choice, setChoice] = useState(new Set());
  const area = useRef(null);
  const isStill = isHeld || choice.size > 0;
  useEffect(() => { setStill?.(isStill); }, [isStill]);
  const chosen = jobs.filter((job) => choice.has(job.uuid));
  const isWhole = chosen.length > 0 && chosen.length === jobs.length;
  const hold = () => setHeld(area.current?.matches(':hover, :focus-within') ?? false);
  const clear = () => setChoice(new Set());
  const after = (some) => () => {
    clear();
    changed(some);
  };
  const retry = ['', (job) => html`<${Retry} job=${job} changed=${after([job])} />`, 'retry', html`<span class="unseen">Retry</span>`];
  const box = ['', (job) => html`
    <input type="checkbox" checked=${choice.has(job.uuid)} aria-label="Select ${escaped(job.name)} ${job.uuid.slice(0, 8)}"
      onChange=${() => setChoice(choice.symmetricDifference(new Set([job.uuid])))} />`, 'choice', html`
    <input type="checkbox" checked=${isWhole} aria-label="Select all on this page"
      onChange=${() => setChoice(new Set(isWhole ? [] : jobs.map((job) => job.uuid)))} />`];
  const outdated = jobs.filter((job) => job.may_be_outdated).length;
  return html`
    <${Lost} ranges=${lost} />
    ${outdated > 0 && html`<${Outdated} subject="${count(outdated)} of these jobs" />`}
    ${jobs.length ? html`
      <section class="panel" ref=${area} onPointerEnter=${hold} onPointerLeave=${hold} onFocusIn=${hold} onFocusOut=${() => setTimeout(hold)}>
        <${Table} columns=${[box, ...(query.board === allBoards ? withBoard : columns), retry]} rows=${jobs} id="uuid" /></section>` : empty}
    ${children}
    ${chosen.length > 0 && html`<${ChoiceBar} chosen=${chosen} boards=${boards} query=${query.stored ? { filter: `state=complete ${withoutState(query.filter)}`.trim() } : query} changed=${after(chosen)} clear=${clear} />`}`;
}

/** Kept up to date, but it stands still while someone points at it or has chosen jobs: rows must not move under a finger. */
function List({ query, pauses, boards, ended, recount }) {
  const [isStill, setStill] = useState(false);
  const paused = useCell(isPaused);
  const isAll = query.board === allBoards;
  const search = (_, signal) => (isAll ? searchAll(query, signal) : searchBoard(query.board, query, signal));
  // A search of the archive reads the disk, so it is not repeated.
  const answer = useData(linkTo(['jobs'], query), isStill ? null : query.stored ? 0 : isAll || query.only ? 5 : 2, search);
  useEffect(() => { if (ended) answer.reload(); }, [ended]);
  if (!answer.data) return html`<${Loaded} from=${answer} />`;
  const { cursor, position, more = [] } = answer.data;
  const jobs = isAll ? answer.data.jobs : answer.data.jobs.map((job) => withState(job, pauses, job.shown === 'LIMITED'));
  const changed = () => {
    answer.reload();
    recount();
  };
  const empty = html`
    <${Empty} title=${cursor || more.length ? 'No job matches so far' : query.filter ? 'No job matches' : 'No jobs here'}>
      ${query.filter && !query.stored && !stateOf(query.filter) && html`<p><a href=${stateLink(query.board, everyState, query.filter)}>Include finished jobs</a></p>`}
      ${!query.stored && /COMPLETE/.test(stateOf(query.filter)) && html`<p><a href=${archiveLink(query)}>Search the archive</a></p>`}
      ${query.filter && html`<p><a href=${linkTo(['jobs'], { board: query.board })}>Show all jobs</a></p>`}<//>`;
  return html`<${Rows} jobs=${jobs} lost=${answer.data.lost_ranges} ...${{ query, boards, changed, setStill, empty }}>
    <p class="more">
      ${query.cursor && html`<a href=${linkTo(['jobs'], { ...query, cursor: null })}>First page</a>`}
      ${cursor && html`<a href=${linkTo(['jobs'], { ...query, cursor })}>${jobs.length ? 'Next page' : 'Keep searching'}</a>`}
      ${more.length > 0 && html`<span>More on</span>${more.map((board) => html`<a href=${linkTo(['jobs'], { ...query, board })}>${board}</a>`)}`}
      <span class="muted">${jobs.length > 0 && (query.stored ? 'Last finished first' : isNewestFirst(query.filter) ? 'Last posted first' : 'By priority, then posting order')}${isStill && !paused && `; as of position ${count(position)}, while you use the list`}</span>
    </p><//>`;
}

const DetailsSearch = onDemand('Search', 'search', () => import('./search.js'));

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
  const isAll = board === allBoards;
  const [ended, setEnded] = useState('');
  const status = useData(board && !isAll && `${boardPath(board)}?fresh=false`, 3);
  useEffect(() => {
    if (board) return settings.set('board', board);
    if (!boards.data) return undefined;
    if (settings.get('board') === allBoards) return location.replace(linkTo(['jobs'], { ...query, board: allBoards }));
    // Without one in the address, the last one that was looked at, or the board with the most to show.
    const rank = (one) => (one.board === settings.get('board') ? Infinity : one.unclaimed + one.claimed);
    const [first] = boards.data.boards.toSorted((one, other) => rank(other) - rank(one));
    return location.replace(linkTo(['jobs'], { ...query, board: first?.board ?? 'default' }));
  }, [board, boards.data]);
  if (!board) return html`<h1>Jobs</h1><${Loaded} from=${boards}>${() => null}<//>`;
  const pauses = status.data?.pauses ?? [];
  const counters = isAll ? boards.data?.boards : status.error?.code === 'not_found' ? [] : status.data && [status.data];
  const names = isAll ? boardsFor(counters ?? [], query).map((one) => one.board) : [board];
  const isSearch = searchesDetails(query.filter);
  const recount = (isAll ? boards : status).reload;
  function change(changes) {
    const next = { ...query, cursor: null, ...changes };
    const keepsTab = stateOf(next.filter) === (next.only === 'held' ? undefined : 'UNCLAIMED');
    if (next.job?.length === 36 && !caller.boards) go(['jobs', isAll ? 'default' : board, next.job]);
    else go(['jobs'], { ...next, only: keepsTab ? next.only : null });
  }
  return html`
    <${BoardHeading} title="Jobs" board=${board}>
      ${status.data && html`<button onClick=${() => openPause(board, status.reload)}>Pause…</button>`}
      <button class="main" onClick=${() => openPost(isAll ? {} : { board })}>Post a job</button><//>
    <${Pauses} board=${board} pauses=${pauses} changed=${status.reload} />
    <${Operations} board=${isAll ? null : board} ended=${setEnded} />
    <${FilterBar} boards=${boards.data?.boards ?? []} query=${query} change=${change}
      placeholder="details.order=4711  running>=10m  finished<1h  details~ann  name^=re  failures>=3  failure~timeout  owner=w1 … or a uuid">
      <option value=${allBoards}>${caller.boards ? 'All your boards' : 'All boards'}</option><//>
    <${Tabs} query=${query} boards=${counters}>
      ${stateOf(query.filter) === 'TRASHED' && !isSearch && counters?.some((one) => one.trashed) && html`
        <button onClick=${() => openBulk({ ...restoreAll, label: 'Retry' }, names, query.filter, recount)}>Retry all…</button>`}<//>
    <${query.job ? Found : isSearch ? DetailsSearch : List} query=${query} pauses=${pauses} boards=${names} ended=${ended} recount=${recount} key=${JSON.stringify(query)} />`;
}
