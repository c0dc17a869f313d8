// What the page knows: its address, requests to the node that served it, and values that components watch.
import { useEffect, useReducer, useRef, useState } from './preact-10.27.2-htm-3.1.1.min.js';

/** A value that components can watch. */
export function cell(value) {
  const watchers = new Set();
  return {
    get value() { return value; },
    set(next) {
      if (next === value) return;
      value = next;
      for (const watcher of [...watchers]) watcher(value);
    },
    watch(watcher) {
      watchers.add(watcher);
      return () => watchers.delete(watcher);
    },
  };
}

/** Gives a function that draws the component again. */
const useDraw = () => useReducer((count) => count + 1, 0)[1];

/** The value of a cell; the component is drawn again when it changes. */
export function useCell(source) {
  const draw = useDraw();
  const { value } = source;
  useEffect(() => {
    // It may have changed since the component was drawn.
    if (source.value !== value) draw();
    return source.watch(draw);
  }, [source]);
  return value;
}

/** Since when the node has not answered, in ms since 1970; null while it answers. */
export const lostSince = cell(null);
/** Whether the user has stopped the page from updating itself. */
export const isPaused = cell(false);
/** The nodes of the cluster with their addresses, as last heard. */
export const known = { nodes: [] };
/** The answer of `v1/whoami`. Until there is one, the page assumes that everything is allowed. */
export const caller = { principal: null, roles: ['read'] };
export const isLoggedIn = () => ![null, 'anonymous'].includes(caller.principal);
export const seesCluster = () => caller.roles.includes('read') && !caller.boards;
/** Why the login form is shown; null while it isn't. */
export const loginReason = cell(null);

// MARK: Requests

/** An answer that is no success. `code` is that of the error's body, or `disconnected` when there was no answer. */
class Refusal extends Error {
  constructor(code, message, details) {
    super(message);
    Object.assign(this, { code, ...details });
  }

  static of({ status }, text) {
    try {
      const { error, request_id: requestID } = JSON.parse(text);
      return new Refusal(error.code, error.message, { requestID });
    } catch {
      return new Refusal('internal', `The server responded with status ${status}.`);
    }
  }
}

/** The error for a failed response. Missing or invalid credentials also bring up the login form. */
export function refusalOf(response, text) {
  const refusal = Refusal.of(response, text);
  if (refusal.code === 'unauthorized' && loginReason.value === null) loginReason.set(refusal.message);
  return refusal;
}

/** How far the cluster's clock is ahead of this one, in ms. The header field has whole seconds. */
let clockOffset = 0;

/** The time of the cluster, in ms since 1970. */
export const now = () => Date.now() + clockOffset;

/** Waits longer than the node does for its cluster, so that the node can say what is wrong. */
const answerTime = 15000;

/** Sends a request to a path such as `v1/boards`, and gives the text of the answer. */
export async function ask(path, { method, body, signal, credentials } = {}) {
  const signals = [AbortSignal.timeout(answerTime), ...(signal ? [signal] : [])];
  const headers = { Accept: 'application/json', ...(body && { 'Content-Type': 'application/json' }) };
  let response, text;
  try {
    response = await fetch(path, { method, headers, signal: AbortSignal.any(signals), cache: 'no-store', body, credentials });
    text = await response.text();
  } catch (error) {
    if (signal?.aborted) throw error;
    if (lostSince.value === null) lostSince.set(Date.now());
    throw new Refusal('disconnected', 'The node is not responding.');
  }
  const offset = Date.parse(response.headers.get('Date')) + 500 - Date.now();
  if (!Number.isNaN(offset)) clockOffset = Math.abs(offset) < 1500 ? 0 : offset;
  lostSince.set(null);
  if (!response.ok) throw refusalOf(response, text);
  return text;
}

/** Parses JSON; numbers that JavaScript would change are written again as they were, except by old browsers. */
export const exactly = (text) => JSON.parse(text, (_, value, { source } = {}) =>
  (source && typeof value === 'number' && String(value) !== source ? JSON.rawJSON(source) : value));

let hasWritten = false, caughtUp;

/** Pages read from their own node, which may not have applied yet what was just done through it. */
async function catchUp() {
  const path = `${caller.boards ? `${boardPath(caller.boards[0])}/jobs` : 'v1/boards'}?limit=1`;
  const { position } = JSON.parse(await ask(path));
  await ask(`${path}&fresh=false&min_position=${position}`);
}

async function readText(path, signal) {
  if (hasWritten) caughtUp = catchUp().catch(() => { /* Old data is better than none. */ });
  hasWritten = false;
  await caughtUp;
  return ask(path, { signal });
}

export const get = async (path, signal) => JSON.parse(await readText(path, signal));
export const getExactly = async (path, signal) => exactly(await readText(path, signal));

export async function post(path, body) {
  const text = await ask(path, { method: 'POST', body: JSON.stringify(body) });
  hasWritten ||= !body?.dry_run;
  return JSON.parse(text);
}

/** Sets parameters in the query of a path; what is empty is left out. */
export function address(path, query = {}) {
  const [start, given] = path.split('?');
  const all = new URLSearchParams(given);
  for (const [name, value] of Object.entries(query)) if (value || value === false) all.set(name, value);
  return all.size ? `${start}?${all}` : start;
}

/** The last answers, so that a page that is opened again shows at once what it had. */
const answers = new Map();
const mostAnswers = 60;

/**
 * Keeps the answer to a GET request up to date: one request at a time, less often after failures, none while the page is hidden.
 * What is there stays until there is something newer.
 * @param {?string} path nothing is asked without one
 * @param {?number} seconds between an answer and the next request; 0: ask once; null: keep the answer that there is
 * @param {(path: string, signal: AbortSignal, last: ?object) => Promise} read how to ask; `last` is the answer before
 */
export function useData(path, seconds = 0, read = get) {
  const draw = useDraw();
  const state = useRef({});
  const reload = useRef(null);
  // A reload must outlast a change of `seconds`, which ends its request.
  const isDue = useRef(false);
  if (state.current.path !== path) state.current = { path, ...answers.get(path) };
  useEffect(() => {
    if (!path) return undefined;
    const abort = new AbortController();
    let timer, isAsking = false, isLate = false, failures = 0;
    async function load() {
      clearTimeout(timer);
      // What this answer does not know yet may be why it is called.
      isLate = isAsking;
      if (isAsking || document.hidden) return;
      isAsking = true;
      try {
        const answer = { data: await read(path, abort.signal, state.current.data), at: Date.now() };
        if (abort.signal.aborted) return;
        failures = 0;
        isDue.current &&= isLate;
        answers.delete(path);
        answers.set(path, answer);
        if (answers.size > mostAnswers) answers.delete(answers.keys().next().value);
        state.current = { path, ...answer };
      } catch (error) {
        if (abort.signal.aborted) return;
        failures += 1;
        state.current = { ...state.current, error };
      }
      isAsking = false;
      draw();
      if (isLate) load();
      else if (seconds && !isPaused.value) timer = setTimeout(load, Math.min(60, seconds * 2 ** Math.min(failures, 6)) * 1000);
    }
    reload.current = load;
    // What is asked only once is still missing if the page was opened in the background.
    const resume = () => { if (seconds ? !isPaused.value : !isAsking && !state.current.data) load(); };
    const ends = [isPaused.watch(resume), lostSince.watch((since) => { if (since === null && failures) load(); })];
    document.addEventListener('visibilitychange', resume);
    const { data, at = 0 } = state.current;
    // Coming back to a page, or to a list that stood still, what is fresh is not asked for again.
    if (isDue.current) load();
    else if (seconds !== null || !data) timer = setTimeout(load, Date.now() - at < 1000 ? 1000 : 0);
    return () => {
      abort.abort();
      clearTimeout(timer);
      for (const end of ends) end();
      document.removeEventListener('visibilitychange', resume);
    };
  }, [path, seconds]);
  return {
    ...state.current,
    reload() {
      isDue.current = true;
      reload.current?.();
    },
  };
}

const second = cell(0);
setInterval(() => { if (!document.hidden) second.set(Date.now()); }, 1000);

/** The time of the cluster; the component is drawn again every second. */
export function useNow() {
  useCell(second);
  return now();
}

/** What is kept in this browser. Some browsers refuse. */
export const settings = {
  get(name) { try { return localStorage.getItem(`jobboard.${name}`); } catch { return null; } },
  set(name, value) { try { localStorage.setItem(`jobboard.${name}`, value); } catch { /* It lasts as long as the page. */ } },
};

// MARK: The page's address behind `#`, such as `#/jobs/default/UUID`. It works below any path, and filters can be bookmarked.

function decoded(part) {
  try { return decodeURIComponent(part); } catch { return part; }
}

function readRoute() {
  const [path, query] = location.hash.replace(/^#\/?/, '').split(/\?(.*)/);
  const [page = '', ...rest] = path.split('/').map(decoded);
  return { page: page || 'overview', rest, query: Object.fromEntries(new URLSearchParams(query)) };
}

export function useRoute() {
  const [route, setRoute] = useState(readRoute);
  useEffect(() => addEventListener('hashchange', () => setRoute(readRoute())), []);
  return route;
}

export const linkTo = (parts, query) => `#${address(`/${parts.map(encodeURIComponent).join('/')}`, query)}`;
export const go = (parts, query) => { location.hash = linkTo(parts, query); };
/** In place of a board's name. */
export const allBoards = '*';
/** For a filter, which otherwise leaves out finished jobs. */
export const everyState = 'unclaimed,claimed,trashed,complete';

/** @param {?string} only `ready` or `waiting`, which filters can't tell apart */
export const boardLink = (board, filter, only) => linkTo(['jobs'], { board, filter, only });

/** The condition that selects suspended jobs. */
export const isSuspended = 'waits_for=*';

/** The list of the jobs that are ready, waiting, suspended, held, claimed, trashed or complete. */
export function stateLink(board, state, filter = '') {
  if (state === 'suspended') return boardLink(board, `state=unclaimed ${isSuspended} ${filter}`.trim());
  // A job stays held while a worker tries it again.
  if (state === 'held') return boardLink(board, filter, state);
  const only = ['ready', 'waiting'].includes(state) && state;
  return boardLink(board, `${state ? `state=${only ? 'unclaimed' : state}` : ''} ${filter}`.trim(), only || null);
}

// MARK: What several pages ask for

export const boardPath = (board) => `v1/boards/${encodeURIComponent(board)}`;

/** Calls `read` for each board of a limited caller, a few at a time. */
async function readOwnBoards(read) {
  const all = [];
  while (all.length < caller.boards.length) all.push(...await Promise.all(caller.boards.slice(all.length, all.length + 6).map(read)));
  return all;
}

/** A page of boards. A limited caller may not list them, so it asks for each of its own. */
export async function getBoards(signal, path = 'v1/boards?limit=1000&fresh=false') {
  if (!caller.boards) return get(path, signal);
  return {
    boards: await readOwnBoards((board) => get(`${boardPath(board)}?fresh=false`, signal).catch((error) => {
      if (error.code !== 'not_found') throw error;
      return { board, unclaimed: 0, ready: 0, claimed: 0, complete: 0, trashed: 0 };
    })),
  };
}

/** Rates come from how the counters changed over this many ms. */
const rateTime = 15000;

/** Boards, each with how many jobs are `posted` and `consumed` a second. */
async function readBoards(path, signal, last) {
  const page = await getBoards(signal, path);
  const at = Date.now();
  const looks = [...(last?.looks ?? []).filter((look) => look.at > at - rateTime), { at, boards: new Map(page.boards.map((one) => [one.board, one])) }];
  const [first] = looks;
  const all = (one) => one.unclaimed + one.claimed + one.trashed + one.complete;
  const boards = page.boards.map((one) => {
    const before = first.boards.get(one.board);
    const rate = (count) => (at > first.at ? Math.max(0, count(one) - (before ? count(before) : 0)) / ((at - first.at) / 1000) : null);
    return { ...one, posted: rate(all), consumed: rate(({ complete }) => complete) };
  });
  return { ...page, boards, looks };
}

export const useBoards = (cursor) => useData(address('v1/boards?limit=1000&fresh=false', { cursor }), 2, readBoards);

/** How long the first ready job of a board has been waiting, in ms; null when there is none. */
export const waitOf = (board) => (board.ready_since ? Math.max(0, now() - Date.parse(board.ready_since)) : null);

const hour = 3600000;

/** Of the last hour, as this node remembers it, only the new samples are fetched. */
async function readRecent(path, signal, last) {
  const page = await get(address(path, { since: last?.at.at(-1) }), signal);
  const columns = page.series.map((name, index) => [name, [...(last?.[name] ?? []), ...page.samples.map((sample) => sample[index])]]);
  const [[, times]] = columns;
  const start = times.findIndex((time) => time > times.at(-1) - hour);
  return { ...Object.fromEntries(columns.map(([name, values]) => [name, values.slice(Math.max(0, start))])), pause: page.every_ms };
}

/** The last hour in columns: `at` has the times, the others a value for each, or null. */
export const useRecent = () => useData(seesCluster() && 'v1/metrics/recent', 5, readRecent).data ?? { at: [] };
