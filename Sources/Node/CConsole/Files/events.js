// The page of events: the latest that fit, or those from a position on.
import { address, allBoards, boardPath, caller, get, go, linkTo, useBoards, useData } from './data.js';
import { clock, count, html, wholeNumber } from './format.js';
import { Empty, Failure, FilterBar, JobName, Loaded, Table, short } from './ui.js';
import { withAnswers, withoutAttempts } from './states.js';
import { useNews } from './live.js';

const shown = 200, pageLength = 1000;
/** How many of the last events are searched for those that fit. */
const searched = 4000;
/** After this many ms without a look the list begins again with the latest: there may be more events than people read. */
const longestGap = 60000;

/** Events that fit the query of `path`: what is new after `last`, or else the latest. */
export async function readLatest(path, signal, last) {
  if (last?.at > Date.now() - longestGap) return readOn(path, signal, last);
  const { next } = await get(`${path.split('?')[0]}?limit=1`, signal);
  const among = (length) => readOn(path, signal, { events: [], next: Math.max(1, next - length) });
  const latest = await among(shown);
  return latest.events.length < shown ? among(searched) : latest;
}

async function readOn(path, signal, { events, next }) {
  for (let isFull = true; isFull;) {
    let page;
    try {
      page = await get(address(path, { from: next, limit: pageLength }), signal);
    } catch (error) {
      if (error.code !== 'compacted') throw error;
      page = await get(address(path, { from: '0', limit: pageLength }), signal);
    }
    isFull = page.events.length === pageLength;
    events = [...events, ...page.events].slice(-shown);
    next = page.next;
  }
  return { events, next, at: Date.now() };
}

/** Events in groups, since people don't look for one of so many kinds. */
const groups = {
  Posted: 'POSTED,REPLACED', Claimed: 'CLAIMED,EXTENDED,ABANDONED,CONTINUED,RECORDED_LATE',
  Consumed: 'CONSUMED', Failed: 'FAILED,LEASE_EXPIRED,TRASHED', Missed: 'MISSED,SIGNALS_LOST',
  Suspended: 'SUSPENDED,WOKEN,SIGNALLED', Manual: 'RESTORED,PURGED,CHANGED,PAUSED,RESUMED,BULK_STARTED,BULK_DONE',
};

export const Kind = ({ of }) => html`<span class="what ${of.toLowerCase()}">${of.replace('_', ' ')}</span>`;

const stepVerbs = { EXTENDED: 'recorded', SUSPENDED: 'waits for', WOKEN: 'woken by', RECORDED_LATE: 'was cancelled, but had finished' };

/** The text of an event is a failure, or names steps or a signal. */
export function EventText({ event: { event: kind, step, failure, uuid } }) {
  if (kind === 'CONTINUED') return 'started the job again with new details, without its steps';
  if (kind === 'SIGNALS_LOST') return html`<span class="late">The job ended with unread signals: ${failure}</span>`;
  if (kind === 'SIGNALLED') return short(failure && `signal ${failure}`);
  const attempt = kind === 'SUSPENDED' || kind === 'WOKEN' ? 'a retry of ' : 'a failed attempt of ';
  return step ? short(`${stepVerbs[kind] ?? 'step'} ${withAnswers(withoutAttempts(step, attempt))}`) : html`<${Failure} text=${failure} />`;
}

const columns = [
  ['Position', (event) => count(event.position), 'number muted'],
  ['Time', (event) => html`<time datetime=${event.at}>${clock(event.at, { milliseconds: true })}</time>`],
  ['Event', (event) => html`<${Kind} of=${event.event} />`],
  ['Board', (event) => short(event.board), 'wraps'],
  ['Job', (event) => (event.uuid ? html`<${JobName} job=${event} />`
    : html`<span class="muted">${short(event.name ? `jobs named ${event.name}` : event.group ? `group ${event.group}` : 'the whole board')}</span>`), 'name'],
  ['Owner', (event) => short(event.owner), 'wraps'],
  ['Step or failure', (event) => html`<${EventText} event=${event} />`, 'text'],
];

export function Events({ query }) {
  const { board, filter, job, from } = query;
  const chosen = new Set(query.show?.split(','));
  const kinds = [...chosen].flatMap((name) => groups[name] ?? []).join();
  const path = address(board ? `${boardPath(board)}/events` : 'v1/events', { filter, job, kinds, from, limit: from && shown });
  // With a position of its own the list stands still.
  const answer = useData(path, from ? 0 : 5, from ? get : readLatest);
  useNews(from ? null : { board, job }, answer.reload);
  const boards = useBoards().data?.boards ?? [];
  const change = (changes) => (changes.job?.length < 36 ? go(['jobs'], { board: allBoards, job: changes.job })
    : go(['events'], { ...query, ...(changes.job && !caller.boards && { board: null }), ...changes }));
  const startFrom = ({ target }) => {
    // This page writes positions with commas.
    const position = wholeNumber(target.value.replace(/,(?=\d{3})/g, ''));
    target.setCustomValidity(target.value && position === null ? 'Give a position such as 1500.' : '');
    if (target.reportValidity()) change({ from: position === null ? null : String(position) });
  };
  return html`
    <h1>Events</h1>
    <${FilterBar} boards=${boards} query=${query} change=${change} placeholder="name^=re  group=customer:7  tag=urgent  owner=w1  failure~timeout … or a uuid">
      ${!caller.boards && html`<option value="">All boards</option>`}<//>
    <div class="filter">
      <div class="chips" role="group" aria-label="Kinds of events">${Object.keys(groups).map((name) => html`
        <button aria-pressed=${chosen.has(name)}
          onClick=${() => change({ show: [...chosen.symmetricDifference(new Set([name]))].join() })}>${name}</button>`)}</div>
      <label><span class="unseen">From position</span>
        <input value=${from ?? ''} inputmode="numeric" placeholder="from position" autocomplete="off"
          onChange=${startFrom} />
      </label>
      ${from && html`<a href=${linkTo(['events'], { ...query, from: null })}>Show the latest</a>`}
    </div>
    <${Loaded} from=${answer}>${({ events }) => (events.length
      ? html`<section class="panel"><${Table} columns=${columns} rows=${from ? events : events.toReversed()} id="position" /></section>`
      : html`<${Empty} title="No events yet"><p>Job events appear here as they happen.</p><//>`)}
    <//>`;
}
