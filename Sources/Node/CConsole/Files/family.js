// The picture of a job's family: each job with its steps, all on one time axis.
import { useEffect, useMemo, useRef, useState } from './preact-10.27.2-htm-3.1.1.min.js';
import { linkTo, now, useData } from './data.js';
import { clock, count, escaped, html, words } from './format.js';
import { Failure, State } from './ui.js';
import { isFinished, isOvercome, withAnswers } from './states.js';
import { attemptsInWords, stepSigns } from './steps.js';
import { axisOf, length } from './axis.js';
import { readFamily } from './relatives.js';

/** @typedef {import('./relatives.js').Row} Row */

/** @type {(row: Row, time: number) => {look: string, from: number, to: number}[]} What is pending lasts until `time`. */
function marksOf({ steps, job, owner }, time) {
  const endOf = (one) => (isFinished(one) ? Date.parse(one.last_modified) : time);
  const mark = (look, from, to) => ({ look: look.toLowerCase(), from, to: Math.max(from, to) });
  if (!steps.length) return job.state ? [mark(`child ${job.shown}`, Date.parse(job.created_on), endOf(job))] : [];
  const lookOf = ({ kind, state }) => `${kind} ${stepSigns[state]} is-${state}`;
  const startOf = (step) => Date.parse(step.started_on);
  const stopOf = (step) => (step.ended_on ? Date.parse(step.ended_on) : endOf(owner));
  // A function has run before its step was recorded.
  const ranFrom = (step) => startOf(step) - (step.duration_ms ?? 0);
  return steps.flatMap((step) => [
    ...(step.attempts ?? []).flatMap((one) =>
      [mark(lookOf(one), startOf(one), stopOf(one)), mark('value trashed is-failed', ranFrom(one), startOf(one))]),
    ...(step.isRetrying ? [] : [mark(lookOf(step), ranFrom(step), stopOf(step))]),
  ]);
}

/** @type {(row: Row) => string} Says in words what the marks show. */
function remark({ steps, job, owner }) {
  const [step] = steps;
  if (!step) return owner ? (job.called_by ? 'child' : 'on_trash') : '';
  if (steps.length > 1) {
    return [...Map.groupBy(steps, ({ state }) => state)].map(([state, all]) => `${count(all.length)} ${words(state)}`).join(', ');
  }
  const race = { pending: 'in a race', reopened: 'in a race', withdrawn: 'lost the race' }[step.state] ?? 'won the race';
  return [
    step.signal && step.signal !== step.name ? `signal ${step.signal}` : /^(sleep|signal)$/.test(step.kind) && step.kind,
    step.race && race,
    step.state !== 'done' && !(job?.state && /^(pending|failed)$/.test(step.state)) && words(step.state),
    step.attempts && attemptsInWords(step),
  ].filter(Boolean).join(', ');
}

/** One path for each look, without the marks that would cover each other: a row may have thousands. Those done lie below. */
function Track({ marks, axis: { x, cuts } }) {
  const place = (time) => Math.round(4 * Math.min(100, Math.max(0, x(time)))) / 4;
  const looks = Map.groupBy(marks.filter(({ from, to }) => x(to) > -0.01 && x(from) < 100.01), ({ look }) => look);
  return html`
    <svg viewBox="0 0 100 2" preserveAspectRatio="none" aria-hidden="true">
      ${cuts.map(([from, to]) => html`<rect x=${from} width=${to - from} height="2" />`)}
      ${[...looks].sort(([one], [other]) => other.endsWith('done') - one.endsWith('done')).map(([look, all]) => html`
        <path class=${look} d=${[...new Set(all.map(({ from, to }) => `M${place(from)} 1H${place(to)}`))].join('')} />`)}
    </svg>`;
}

function Label({ row, own, toggle }) {
  const { steps, job, level, indent } = row;
  const [first, last] = [steps[0], steps.at(-1)].map((step) => step && withAnswers(step.name));
  const name = steps.length > 1 ? html`${first} … ${last}` : first;
  const title = escaped(first ?? job.name ?? job.uuid);
  return html`
    <div class="label" style=${{ '--indent': Math.min(indent, 8) }}>
      ${row.canOpen && html`<button class="quiet" aria-expanded=${Boolean(row.rows)} onClick=${toggle}
        aria-label="Steps ${job ? 'of' : 'from'} ${title}">${row.rows ? '▾' : '▸'}</button>`}
      ${name && html`<span class="step" title=${title}>${name}</span>`}
      ${job && html`<a href=${linkTo(['jobs', job.board, job.uuid])}>${job.name ?? job.uuid.slice(0, 8)}</a>`}
      ${job?.state && html`<${State} state=${job.shown} />`}
      <span class="muted short">${[remark(row), job && job.board !== (row.owner ?? own).board && `on ${job.board}`, job?.lack,
        job && indent > 8 && `level ${level}`].filter(Boolean).join(', ')}</span>
      ${job && job !== own && html`<${Failure} text=${job.held?.reason ?? (!isOvercome(job) && job.last_failure)} />`}
    </div>`;
}

function Picture({ rows, time, own, toggle }) {
  const [zoomed, zoom] = useState(null);
  const frame = useRef(null);
  useEffect(() => { frame.current.scrollTop = (frame.current.querySelector('[aria-current]')?.offsetTop ?? 0) - 200; }, []);
  const { lines, axis, start, end } = useMemo(() => {
    const lines = rows.map((row) => {
      const marks = marksOf(row, time), times = marks.flatMap(({ from, to }) => [from, to]);
      return { row, marks, times, from: Math.min(...times), to: Math.max(...times) };
    });
    const scope = [lines.find(({ row }) => row.id === zoomed) ?? lines].flat();
    const [start, end] = [Math.min(...scope.map(({ from }) => from)), Math.max(...scope.map(({ to }) => to))];
    return { lines, start, end, axis: axisOf(lines.flatMap(({ times }) => times), start, end) };
  }, [rows, zoomed]);
  return html`
    <p class="muted small">
      ${clock(start, { milliseconds: true })} to ${end === time ? 'now' : clock(end, { milliseconds: true })}.
      ${axis.cuts.length > 0 && ' Shaded stretches are shortened.'} Press a duration to zoom to it, and again to see all.</p>
    <ol ref=${frame}>
      <li class="axis" aria-hidden="true">
        <svg>${axis.labels.map(([place, text]) => html`<text x="${place}%" y="14">${text}</text>`)}</svg></li>
      ${lines.map(({ row, marks, from, to }) => html`
        <li key=${row.id} class=${row.steps.length === 1 && row.steps[0].race ? 'race' : ''}
          aria-current=${row.job?.uuid === own.uuid ? 'true' : undefined}>
          <${Label} row=${row} own=${own} toggle=${() => toggle(row)} />
          <${Track} marks=${marks} axis=${axis} />
          ${to > from && html`<button class="quiet" aria-pressed=${row.id === zoomed} title="Zoom to this, from ${clock(from)}"
            onClick=${() => zoom(row.id === zoomed ? null : row.id)}>${length(to - from)}</button>`}
        </li>`)}
    </ol>`;
}

/** @param {{job: object, failing: string[]}} properties Nothing for a job without steps or relatives. */
export function Family({ job, failing }) {
  const memory = useRef({ choices: new Map(), jobs: new Map(), seconds: 5 }).current;
  Object.assign(memory, { own: job, failing });
  const { data, error, reload } = useData(`family/${job.board}/${job.uuid}`, memory.seconds, async (_, signal) => (
    { own: memory.own, ...await readFamily(memory.own, memory, signal), time: now() }));
  // A family with large steps is read less often.
  if (data?.bytes > 2e6) memory.seconds = 30;
  useEffect(() => { if (data) reload(); }, [job.last_modified, job.shown, job.steps?.length, failing.join()]);
  const toggle = (row) => {
    memory.choices.set(row.id, !row.rows);
    reload();
  };
  return (data?.rows.length > 1 || data?.rows[0].canOpen || (error && (job.steps ?? job.called_by))) && html`
    <section class="panel family">
      <h2>Family</h2>
      ${data && html`<${Picture} ...${data} toggle=${toggle} />`}
      ${data?.isCut && html`<p class="muted small">There is more. Close some rows, or go to a job at the edge.</p>`}
      ${error && html`<p class="late small">The family is not up to date: ${error.message}</p>`}
    </section>`;
}
