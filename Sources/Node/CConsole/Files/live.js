// Tells views when something happens to their jobs, so that they load their data again at once.
//
// There is one stream of events for all tabs of this browser, since a browser opens at most six connections to a node. The tab that
// holds a lock reads it and tells the others. Where there are no locks (pages that came by plain HTTP from another machine), views
// learn of changes when they next ask.
import { useEffect } from './preact-10.27.2-htm-3.1.1.min.js';
import { address, boardPath, caller, isPaused, refusalOf } from './data.js';

/** @typedef {{board: ?string, job: ?string}} Wish whose events are wanted */

const channel = 'locks' in navigator && 'BroadcastChannel' in globalThis ? new BroadcastChannel('jobboard.events') : null;
const tab = Math.random();
/** The views of this tab: their wishes, and what to call. */
const views = new Set();
/** What the other tabs want, by tab. */
const others = new Map();
let lock = null;
let reading = null;
/** Between two calls of a view, in ms, however much happens. */
const shortestPause = 250;

/**
 * Calls `reload` when something may have happened that fits, unless the user has paused the page.
 * @param {?Wish} wish null: never
 */
export function useNews(wish, reload) {
  const { board = null, job = null } = wish ?? {};
  useEffect(() => {
    if (!wish) return undefined;
    let timer = null;
    const view = {
      wish: { board, job },
      tell: () => {
        timer ??= setTimeout(() => {
          timer = null;
          if (!isPaused.value) reload();
        }, shortestPause);
      },
    };
    views.add(view);
    settle();
    return () => {
      clearTimeout(timer);
      views.delete(view);
      settle();
    };
  }, [board, job, !wish]);
}

/** The parts of the wishes in which all agree. */
function common(wishes) {
  const same = (name) => (wishes.every((wish) => wish[name] === wishes[0][name]) ? wishes[0][name] : null);
  return { board: same('board'), job: same('job') };
}

const ownWish = () => (document.hidden || !views.size ? null : common([...views].map(({ wish }) => wish)));

/** Called when what this tab wants has changed. */
function settle() {
  const wish = ownWish();
  channel?.postMessage({ tab, wish });
  if (!wish) return stop();
  if (!channel) return undefined;
  if (lock) return lock.release ? follow() : undefined;
  const request = { abort: new AbortController(), release: null };
  lock = request;
  navigator.locks.request('jobboard.events', { signal: request.abort.signal }, () => new Promise((release) => {
    if (lock !== request) return release();
    request.release = release;
    channel.postMessage({ asks: true });
    return follow();
  })).catch(() => { /* No longer wanted. */ });
  return undefined;
}

function stop() {
  reading?.abort.abort();
  reading = null;
  lock?.release?.();
  lock?.abort.abort();
  lock = null;
}

/** Reads what this tab and the others want. */
function follow() {
  const own = ownWish();
  if (!own) return;
  const shared = common([own, ...others.values()]);
  // A limited caller can't watch all boards, so tabs on other boards have to poll.
  const wish = caller.boards && !shared.board ? own : shared;
  if (reading && reading.wish.board === wish.board && reading.wish.job === wish.job) return;
  reading?.abort.abort();
  reading = { wish, abort: new AbortController() };
  read(wish, reading.abort.signal);
}

async function read({ board, job }, signal) {
  const path = address(board ? `${boardPath(board)}/events` : 'v1/events', { job });
  for (let failures = 0; !signal.aborted; failures += 1) {
    try {
      const response = await fetch(path, { headers: { Accept: 'application/x-ndjson' }, signal });
      if (!response.ok) throw refusalOf(response, await response.text());
      failures = 0;
      // What happened before the stream began is in no event of it.
      tell(null);
      const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
      let rest = '';
      for (let part = await reader.read(); !part.done; part = await reader.read()) {
        const lines = (rest + part.value).split('\n');
        rest = lines.pop();
        tell(lines.map(JSON.parse).filter((event) => event.position).map((event) => ({ board: event.board, job: event.uuid })));
      }
    } catch { /* The node ended, or this is no longer wanted. */ }
    await new Promise((end) => { setTimeout(end, Math.min(30000, 500 * 2 ** failures)); });
  }
}

/** @param {?Wish[]} events of these; null: anything may have happened */
function tell(events, isOwn = true) {
  if (isOwn) channel.postMessage({ events });
  for (const { wish, tell: call } of views) {
    if (!events || events.some((event) => ['board', 'job'].every((name) => wish[name] === null || wish[name] === event[name]))) call();
  }
}

channel?.addEventListener('message', ({ data }) => {
  if ('events' in data) return tell(data.events, false);
  if (data.asks) return channel.postMessage({ tab, wish: ownWish() });
  if (data.wish) others.set(data.tab, data.wish); else others.delete(data.tab);
  return lock?.release ? follow() : undefined;
});
document.addEventListener('visibilitychange', settle);
addEventListener('pagehide', () => {
  channel?.postMessage({ tab, wish: null });
  stop();
});
addEventListener('pageshow', (event) => { if (event.persisted) settle(); });
