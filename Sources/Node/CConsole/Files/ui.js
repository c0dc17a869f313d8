// Pieces that all pages use.
import { useEffect, useRef, useState } from './preact-10.27.2-htm-3.1.1.min.js';
import { allBoards, cell, go, linkTo, useCell, useData, useNow } from './data.js';
import { clock, count, escaped, html, span, uuidStart } from './format.js';

/** Each state with its sign, so that colour is never all that tells them apart. */
const states = {
  READY: ['○', 'Ready'], WAITING: ['◔', 'Waiting'], PAUSED: ['‖', 'Paused'], LIMITED: ['◑', 'Limited'], CLAIMED: ['●', 'Claimed'],
  SUSPENDED: ['◇', 'Suspended'], HELD: ['△', 'Held'], COMPLETE: ['✓', 'Complete'], TRASHED: ['✕', 'Trashed'],
};

export const Sign = ({ state }) => html`<span class="sign ${state.toLowerCase()}" aria-hidden="true">${states[state][0]}</span>`;

export const State = ({ state }) => html`<span class="state ${state.toLowerCase()}"><${Sign} state=${state} /> ${states[state][1]}</span>`;

/** A link to a job, with its uuid: shortened for the eye, whole for a selection. */
export const JobName = ({ job }) => html`
  <a class="job" href=${linkTo(['jobs', job.board, job.uuid])} title=${escaped(job.name)}>${job.name}</a> <code class="uuid" title=${job.uuid}>${job.uuid}</code>`;

/** A link to a job of which only the board and the uuid are known. */
export const JobLink = ({ to: { board, uuid } }) => html`
  <a href=${linkTo(['jobs', board, uuid])} title="${uuid} on ${board}"><code>${uuid.slice(0, 8)}</code></a>`;

/** At most two lines of a name, so that one row can't fill the screen. */
export const short = (text) => text && html`<span class="short" title=${escaped(text)}>${text}</span>`;

/** One line of a failure, which opens to all of it. Python's traceback has the error in its last line that isn't indented. */
export function Failure({ text, isPast }) {
  if (!text) return null;
  const lines = text.trim().split(/\r?\n/);
  const summary = text.startsWith('Traceback (most recent call last)') ? lines.findLast((line) => /^\S/.test(line)) : lines[0];
  const [look, start] = isPast ? ['failure muted', 'Overcome: '] : ['failure'];
  return lines.length === 1 && text.length < 60 ? html`<span class=${look}>${start}${text}</span>` : html`
    <details class=${look}><summary>${start}${summary}</summary><pre>${text}</pre></details>`;
}

/** How long ago something was, or how long it still takes; goes on by itself. */
export function Age({ at, ahead = false }) {
  const time = useNow();
  if (!at) return '–';
  const moment = Date.parse(at);
  return html`<time datetime=${at} title=${clock(moment, { milliseconds: true })}>${span(ahead ? moment - time : time - moment)}</time>`;
}

export const Icon = ({ path }) => html`<svg class="icon" viewBox="0 0 16 16" aria-hidden="true"><path d=${path} /></svg>`;

export async function copyWithNote(text) {
  try {
    if (navigator.clipboard) await navigator.clipboard.writeText(text);
    else {
      // Pages that came by plain HTTP from another machine have no clipboard.
      const field = document.createElement('textarea');
      field.value = text;
      (document.querySelector('dialog[open]') ?? document.body).append(field);
      field.select();
      document.execCommand('copy');
      field.remove();
    }
    note('Copied');
  } catch {
    note('The browser blocked access to the clipboard', { isBad: true });
  }
}

/** `text` may be a function, if it is costly to make. */
export const Copy = ({ text, what }) => html`
  <button type="button" class="quiet" aria-label="Copy ${what}" title="Copy" onClick=${() => copyWithNote(typeof text === 'function' ? text() : text)}>
    <${Icon} path="M5.5 5.5V3h7.5v7.5h-2.5M3 5.5h7.5V13H3z" /></button>`;

export const Command = ({ text }) => html`<div class="command"><code>${text}</code><${Copy} text=${text} what="command" /></div>`;

/** Colours take an element for each word, which is too slow for a longer text. */
const longestColoured = 100000;

/** JSON with line breaks and colours. */
export function JSONText({ value }) {
  const text = JSON.stringify(value, null, 2);
  return html`
    <pre class="json" tabindex="0">${text.length > longestColoured ? text : text.split(/("(?:[^"\\]|\\.)*":?|[\w.+-]+)/).map((part, index) =>
      (index % 2 ? html`<span class=${part[0] !== '"' ? 'word' : part.endsWith(':') ? 'key' : 'string'}>${part}</span>` : part))}</pre>`;
}

/**
 * A table; on a phone each row is a card.
 * @param {[string, (row: object) => any, ?string, ?any][]} columns each with its name, what its cells show, their class (`name`: it
 *     names the row), and what its heading shows in place of the name
 * @param {string} id the field that tells rows apart
 */
export const Table = ({ columns, rows, id }) => html`
  <table class="cards">
    <thead><tr>${columns.map(([name, , kind, heading = name]) => html`<th scope="col" class=${kind}>${heading}</th>`)}</tr></thead>
    <tbody>${rows.map((row) => html`
      <tr key=${row[id]}>${columns.map(([name, cellOf, kind]) => (kind === 'name'
        ? html`<th scope="row">${cellOf(row)}</th>` : html`<td class=${kind} data-label=${name}>${cellOf(row)}</td>`))}</tr>`)}
    </tbody>
  </table>`;

/** Names with their values; entries that are no pair are left out. A third value of true marks what is bad. */
export const Facts = ({ of }) => html`
  <dl>${of.filter(Boolean).map(([name, value, isBad]) => html`<div><dt>${name}</dt><dd class=${isBad ? 'late' : ''}>${value}</dd></div>`)}</dl>`;

/** Chooses among boards, and the one of the page even if it does not exist. `children` are further options. */
function BoardChoice({ boards, board, choose, children }) {
  const names = new Set([...(board && board !== allBoards ? [board] : []), ...boards.map((one) => one.board)]);
  return html`
    <label><span class="unseen">Board</span>
      <select value=${board ?? ''} onChange=${(event) => choose(event.target.value)}>
        ${children}${[...names].map((name) => html`<option key=${name} value=${name} selected=${name === board}>${name}</option>`)}
      </select>
    </label>`;
}

/** The heading of a page about one board, with links to the board's other pages. With `boards`, another can be chosen. */
export const BoardHeading = ({ title, board, boards, children }) => html`
  <div class="heading">
    <h1>${title}</h1>
    ${boards && html`<${BoardChoice} boards=${boards} board=${board} choose=${(name) => go([title.toLowerCase()], { board: name })} />`}
    ${board !== allBoards && ['Jobs', 'Groups', 'Schedules'].filter((page) => page !== title).map((page) => html`
      <a href=${linkTo([page.toLowerCase()], { board })}>${page}</a>`)}
    <span class="buttons">${children}</span>
  </div>`;

/** A job's arguments or result in one line. */
export function brief(value) {
  const isObject = value?.constructor === Object;
  const text = isObject ? Object.entries(value).map(([key, one]) => `${key}=${JSON.stringify(one)}`).join(', ') : JSON.stringify(value);
  return value === null || value === undefined ? '' : text.slice(0, 300).toWellFormed();
}

/** Rows in place of data that is late: not at once, since most answers take less. */
export function Skeleton() {
  const [isLate, setLate] = useState(false);
  useEffect(() => {
    const timer = setTimeout(setLate, 150, true);
    return () => clearTimeout(timer);
  }, []);
  return html`<div class="skeleton" role="status" aria-label="Loading">${isLate && Array.from({ length: 8 }, () => html`<i />`)}</div>`;
}

export const Empty = ({ title, children }) => html`<div class="empty"><p class="title">${title}</p>${children}</div>`;

export const Problem = ({ error, retry }) => html`
  <div class="problem" role="alert">
    <p>${error.message} <span class="muted">${error.code}${error.requestID && `, request ${error.requestID}`}</span></p>
    ${retry && html`<button onClick=${retry}>Try again</button>`}
  </div>`;

/** The parts of the archive that a search or a purge skips. */
export const Lost = ({ ranges = [] }) => ranges.length > 0 && html`
  <p class="problem">Some finished jobs are lost, and can't be searched: positions ${
    ranges.slice(0, 5).map(({ first, last }) => `${count(first)} to ${count(last)}`).join(', ')}${ranges.length > 5 && ' and others'}.</p>`;

export const Outdated = ({ subject }) => html`
  <p class="problem">${subject} may be outdated: a lost part of the archive may have had a later run or a purge.</p>`;

/** The lost ranges of several answers, each once. */
export const lossesOf = (...answers) => [...new Map(answers.flatMap((one) => one.lost_ranges ?? []).map((range) => [range.first, range])).values()]
  .sort((one, other) => one.first - other.first);

/** What is shown for `useData`: the data once there is any, however old. */
export function Loaded({ from, children }) {
  if (from.data) return children(from.data);
  return from.error ? html`<${Problem} error=${from.error} retry=${from.reload} />` : html`<${Skeleton} />`;
}

/**
 * A component whose code is loaded when it is first drawn, to keep the first visit short. `Scripts/check-console` lists such files.
 * @param {string} name its name in the module that `load` imports
 * @param {string} purpose what the user can't do without it
 */
export const onDemand = (name, purpose, load) => function Deferred(properties) {
  const { data, error } = useData(`code/${name}`, null, load);
  return data ? html`<${data[name]} ...${properties} />` : error && html`<p class="late small">Reload the page to ${purpose}.</p>`;
};

// MARK: Notes

const notes = cell([]);

/** Shows a line for a few seconds. */
export function note(text, { isBad, href, link } = {}) {
  const item = { text, isBad, href, link };
  notes.set([...notes.value.slice(-3), item]);
  setTimeout(() => notes.set(notes.value.filter((other) => other !== item)), isBad ? 10000 : 5000);
}

export const Notes = () => html`
  <div class="notes" role="status" aria-live="polite">
    ${useCell(notes).map((item) => html`
      <p class=${item.isBad ? 'bad' : ''}>${item.text}${item.href && html` <a href=${item.href}>${item.link}</a>`}</p>`)}
  </div>`;

// MARK: Dialogs

const dialog = cell(null);

/** Opens a dialog; `content` is a component that gets `close` and the other properties. */
export const openDialog = (title, content, properties) => dialog.set({ title, content, properties });
export const isDialogOpen = () => dialog.value !== null;

export function Dialogs() {
  const shown = useCell(dialog);
  const element = useRef(null);
  useEffect(() => { if (shown) element.current.showModal(); }, [shown]);
  if (!shown) return null;
  const close = () => dialog.set(null);
  return html`
    <dialog ref=${element} aria-labelledby="dialog-title" onClose=${close}
      onMouseDown=${(event) => { if (event.target === element.current) close(); }}>
      <div class="sheet"><h2 id="dialog-title">${shown.title}</h2><${shown.content} close=${close} ...${shown.properties} /></div>
    </dialog>`;
}

// MARK: Fields

/** A field of a form with its label; `input` are the attributes of the element. */
export const Field = ({ label, hint, problem, value, set, tag = 'input', input, children }) => html`
  <label class="field ${tag}">
    <span>${label}${hint && html` <span class="muted">${hint}</span>`}</span>
    <${tag} value=${value} onInput=${(event) => set(event.target.value)} autocomplete="off" aria-invalid=${Boolean(problem)}
      ...${input}>${children}<//>
    <span class=${problem ? 'late' : 'muted'} aria-live="polite">${problem || (escaped(value) !== value && `Has invisible characters: ${value}`)}</span>
  </label>`;

/** @param {[value: string, label: string][]} of */
export const options = (of) => of.map(([value, label]) => html`<option value=${value}>${label}</option>`);

/** The board of a page, and its filter or job. They are part of its address. */
export function FilterBar({ boards, query, change, placeholder, children }) {
  const given = query.filter ?? query.job ?? '';
  const [text, setText] = useState(given);
  useEffect(() => setText(given), [given]);
  const submit = (event) => {
    event.preventDefault();
    const wanted = text.trim();
    const job = uuidStart(wanted);
    // A word alone is the beginning of a name.
    const named = (word) => `name^=${/^[\w.-]+$/.test(word) ? word : JSON.stringify(word)}`;
    change({ job, filter: job ? null : wanted.replace(/^[^\s=<>~"]+$/, named) });
  };
  return html`
    <form class="filter" onSubmit=${submit} role="search">
      <${BoardChoice} boards=${boards} board=${query.board} choose=${(board) => change({ board })}>${children}<//>
      <label class="wide"><span class="unseen">Filter</span>
        <input id="filter" type="search" value=${text} onInput=${(event) => setText(event.target.value)} autocomplete="off"
          spellcheck=${false} placeholder=${placeholder} onSearch=${submit} />
      </label>
    </form>`;
}
