// Deadlines for the cluster's answers count only the time in which this thread could have read them.

const TICK = 100;
/** A longer gap between two readings means that the event loop was blocked. */
const LONGEST_GAP = 150;
const LONGEST_TIMER = 2 ** 31 - 1;

let lastReading = performance.now();
let awake = 0;
let timers = 0;
let ticker: ReturnType<typeof setInterval> | undefined;

/** Milliseconds on a clock that nearly stands still while the event loop is blocked and a timer of `after` is set. */
export function now(): number {
  const reading = performance.now();
  awake += ticker ? Math.min(reading - lastReading, LONGEST_GAP) : reading - lastReading;
  lastReading = reading;
  return awake;
}

function tick(): void {
  now();
  if (timers > 0) return;
  clearInterval(ticker);
  ticker = undefined;
}

function timer(clock: () => number, milliseconds: number, action: () => void): () => void {
  const due = clock() + milliseconds;
  const check = () => {
    const rest = due - clock();
    if (rest <= 0) action();
    else pending = setTimeout(check, Math.min(rest, LONGEST_TIMER));
  };
  let pending = setTimeout(check, Math.min(milliseconds, LONGEST_TIMER));
  return () => clearTimeout(pending);
}

/** A timer by the ordinary clock, of any length. Returns a function that cancels it. */
export function afterRealTime(milliseconds: number, action: () => void): () => void {
  return timer(() => performance.now(), milliseconds, action);
}

/** A timer by the clock of `now`. Returns a function that cancels it. */
export function after(milliseconds: number, action: () => void): () => void {
  let isSet = true;
  const cancel = () => {
    if (isSet) timers--;
    isSet = false;
    clear();
  };
  const clear = timer(now, milliseconds, () => {
    cancel();
    action();
  });
  timers++;
  if (!ticker) {
    ticker = setInterval(tick, TICK);
    ticker.unref?.();
  }
  return cancel;
}

export function backoff(failures: number, longest = 1000): number {
  return Math.min(longest, 20 * 2 ** failures) * (0.5 + Math.random() / 2);
}
