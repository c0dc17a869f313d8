// A job's steps in order, and the signals that no wait has taken yet.
import { useState } from './preact-10.27.2-htm-3.1.1.min.js';
import { clock, count, html, plural } from './format.js';
import { length } from './axis.js';
import { Age, Copy, Failure, JSONText, JobLink, Sign, brief } from './ui.js';
import { errorText, isEnvelope, isFinished, withAnswers } from './states.js';
import { openAction, restoreFrom } from './actions.js';

/**
 * @typedef {object} Job as in `openapi.json`
 * @typedef {object} Step as in `openapi.json`; one from a checkpoint has no times
 * @property {Step[]} [attempts] the sleeps after its failed attempts, once they are folded into it
 * @property {boolean} [isRetrying] it has attempts, but no outcome yet
 */

const pageLength = 50;
/** A value with a longer line than this opens to all of it. */
const longestLine = 80;

/** @type {(job: Job) => Step[]} Those in the checkpoint come first, as for a restore from a step. */
function stepsOf({ steps = [], checkpoint }) {
  const all = new Map(Object.entries(isEnvelope(checkpoint) ? checkpoint.$steps : {})
    .map(([name, value]) => [name, { name, value, kind: 'value', state: 'done' }]));
  for (const step of steps) all.set(step.name, step);
  return [...all.values()];
}

/** @type {(attempt: Step) => boolean} A restore withdraws attempts, so that they are counted from 0 again. */
const isCounted = ({ state }) => state !== 'withdrawn';

/** @type {(name: string, attempts: Step[]) => Step} Stands for a step that has only attempts so far. */
function retrying(name, attempts) {
  const last = attempts.at(-1);
  return {
    name, attempts, isRetrying: true, kind: 'value', state: isCounted(last) ? 'pending' : 'reopened', value: last.value,
    started_on: (attempts.find(isCounted) ?? last).started_on, until: last.state === 'pending' ? last.until : undefined,
  };
}

/** @type {(steps: Step[]) => Step[]} Each step keeps its place, which decides what a restore from it drops. */
export function foldAttempts(steps) {
  const attemptsOf = Map.groupBy(steps.filter((step) => step.attempt_of), (step) => step.attempt_of);
  const recorded = new Set(steps.map(({ name }) => name));
  return steps.flatMap((step) => {
    // The marks that runs leave for each other mean nothing to people.
    if (step.name.startsWith('$retry#parts:')) return [];
    const name = step.attempt_of ?? step.name, attempts = attemptsOf.get(name);
    if (!attempts) return step;
    if (step.attempt_of) return step === attempts.at(-1) && !recorded.has(name) ? retrying(name, attempts) : [];
    return step.state === 'reopened' && attempts.some(isCounted) ? retrying(name, attempts) : { ...step, attempts };
  });
}

/** @type {(step: Step) => string} The last error is recorded in the step itself. */
export function attemptsInWords({ attempts, state }) {
  const counted = attempts.filter(isCounted).length, withdrawn = attempts.length - counted;
  const kind = state === 'failed' ? 'earlier attempt' : 'failed attempt';
  if (!counted) return `${plural(withdrawn, kind)} before a restore`;
  return `${plural(counted, kind)}${withdrawn ? `, and ${count(withdrawn)} before a restore` : ''}`;
}

/** @param {{value: any}} properties A value may have a megabyte, so all of it is drawn only on demand. */
function Value({ value }) {
  const [isOpen, setOpen] = useState(false);
  const line = brief(value);
  if (line.length <= longestLine) return line && html`<code>${line}</code>`;
  return html`
    <details onToggle=${(event) => setOpen(event.target.open)}>
      <summary><code>${line}</code></summary>${isOpen && html`<${JSONText} value=${value} />`}</details>`;
}

/** @param {{value: any}} properties Its first line opens to the stack. */
const StepError = ({ value }) => (errorText(value) === null ? html`<${Value} value=${value} />`
  : html`<${Failure} text=${errorText(value)} /><${Value} value=${value.details} />`);

/** @param {{step: Step}} properties */
function Attempts({ step }) {
  const [isOpen, setOpen] = useState(false);
  const counted = step.attempts.filter(isCounted);
  return html`
    <details class="attempts" onToggle=${(event) => setOpen(event.target.open)}>
      <summary>${attemptsInWords(step)}</summary>
      ${isOpen && step.attempts.map((one) => html`
        <div class="attempt" key=${one.name}>
          <p class="muted">${isCounted(one) && `attempt ${counted.indexOf(one) + 1} `}failed at ${clock(one.started_on)}${
            one.duration_ms && `, after ${length(one.duration_ms)}`}${!isCounted(one) && ', before a restore'}</p>
          <${StepError} value=${one.value} />
        </div>`)}
    </details>`;
}

export const stepSigns = {
  pending: 'SUSPENDED', done: 'COMPLETE', failed: 'TRASHED', timed_out: 'WAITING', unstored: 'TRASHED', reopened: 'READY',
  withdrawn: 'WAITING',
};

/** @type {(wait: Step, job: Job) => boolean} The answer to a wait with a very long name has a digest in its own. */
function lacksAnswer({ name }, { steps }) {
  const answer = `$answer:${name}`;
  return new TextEncoder().encode(answer).length <= 255 && !steps.some((step) => step.name === answer);
}

/** @type {(step: Step, job: Job) => any} What the sign and the value leave unsaid. */
function remark(step, job) {
  const { kind, state, until, signal, request, child, referenced, handled, isRetrying } = step;
  const isPending = state === 'pending';
  const end = isPending ? isFinished(job) && 'was pending when the job ended'
    : { withdrawn: 'lost its race, and was withdrawn', reopened: child ? 'will be called again' : 'will run again' }[state];
  if (end) return html`${child && html`child <${JobLink} to=${child} /> `}${end}`;
  if (isRetrying) {
    return until ? html`next attempt at ${clock(until)}, in <${Age} at=${until} ahead />` : 'next attempt is due or running';
  }
  if (job.strict && kind === 'value' && state === 'failed') return handled ? 'failed, and the job went on' : 'failed';
  switch (kind) {
    case 'sleep': return `${isPending ? 'sleeps' : 'slept'} until ${clock(until)}`;
    case 'signal':
      if (isPending) return `waits for the signal ${signal}${until ? `, until ${clock(until)}` : ''}`;
      if (request) return `got the request ${signal}${lacksAnswer(step, job) ? ', and has not answered it' : ''}`;
      return state === 'done' ? `got the signal ${signal}` : `timed out without the signal ${signal}`;
    case 'child':
      return html`child <${JobLink} to=${child} /> ${{ pending: 'has not ended', failed: 'was trashed' }[state]
        ?? (referenced ? 'has a large result' : 'is complete')}`;
    default: return { failed: 'failed with a kept error', unstored: 'ran, but its result could not be stored' }[state];
  }
}

/** @type {(step: Step, job: Job) => any} */
function times({ kind, started_on: start, ended_on: end, duration_ms: ran }, job) {
  if (!start) return null;
  const soFar = !isFinished(job) && html`<${Age} at=${start} /> so far`;
  const took = kind === 'value' ? ran && length(ran) : end ? length(Date.parse(end) - Date.parse(start)) : soFar;
  return html`
    <time datetime=${start} title=${clock(start, { milliseconds: true })}>${clock(start)}</time>${took && html`, ${took}`}`;
}

/**
 * One page of a list that the job's answer has in full.
 * @param {{items: object[], first?: number, children: (item: object) => any}} properties `first`: the item to open at
 */
function Pages({ items, first = 0, children }) {
  const [chosen, choose] = useState(null);
  const last = Math.ceil(items.length / pageLength) - 1;
  const page = Math.min(last, chosen ?? Math.floor(first / pageLength));
  const start = page * pageLength, shown = items.slice(start, start + pageLength);
  const turn = (label, to) => html`<button class="quiet" disabled=${to === page} onClick=${() => choose(to)}>${label}</button>`;
  return html`
    <ol start=${start + 1}>${shown.map((item, index) => html`<li key=${start + index}>${children(item)}</li>`)}</ol>
    ${last > 0 && html`
      <p class="more"><span class="muted">${count(start + 1)} to ${count(start + shown.length)} of ${count(items.length)}</span>
        <span>${turn('First', 0)}${turn('Previous', Math.max(0, page - 1))}${turn('Next', Math.min(last, page + 1))}${turn('Last', last)}</span></p>`}`;
}

/** @param {{job: Job, changed: () => void}} properties Opens at the first step that is pending. */
function Steps({ job, changed }) {
  const steps = foldAttempts(stepsOf(job));
  // Nodes know a step only once it has an outcome, and every restore repeats one that has none.
  const restore = ({ name, isRetrying }) => !isRetrying && html`
    <button class="quiet" onClick=${() => openAction(restoreFrom(name), [job], changed)}>Restore from here…</button>`;
  return steps.length > 0 && html`
    <section class="panel steps">
      <h2>Steps <${Copy} text=${() => JSON.stringify(stepsOf(job))} what="steps" /></h2>
      <${Pages} items=${steps} first=${Math.max(0, steps.findIndex(({ state }) => state === 'pending'))}>${(step) => html`
        <span><${Sign} state=${stepSigns[step.state] ?? 'WAITING'} /> ${withAnswers(step.name)}</span>
        <div><p>${remark(step, job)}</p><${step.isRetrying || step.state === 'failed' ? StepError : Value} value=${step.value} />
          ${step.attempts && html`<${Attempts} step=${step} />`}</div>
        <div class="when muted"><p>${times(step, job)}</p>${restoreFrom(step.name).fits(job) && restore(step)}</div>`}<//>
    </section>`;
}

/** @param {{signals?: object[]}} properties */
const Inbox = ({ signals }) => signals && html`
  <section class="panel inbox">
    <h2>Inbox <span class="muted">signals that no wait has taken</span></h2>
    <${Pages} items=${signals}>${({ name, value, request, sent_on: time }) => html`
      <span>${name}</span><div>${request && html`<p>a request, which waits for an answer</p>`}<${Value} value=${value} /></div>
      <time class="when muted" datetime=${time}>${clock(time)}</time>`}<//>
  </section>`;

/** @param {{job: Job, changed: () => void}} properties */
export const StepsAndInbox = ({ job, changed }) => html`<${Steps} job=${job} changed=${changed} /><${Inbox} signals=${job.signals} />`;
