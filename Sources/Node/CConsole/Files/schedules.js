// A board's schedules: when they run, what they have left out, and the forms that change them.
import { address, boardLink, boardPath, everyState, exactly, get, getExactly, linkTo, now, post, useBoards, useData } from './data.js';
import { clock, commandLine, count, duration, html, milliseconds, plural } from './format.js';
import { Age, BoardHeading, Empty, Loaded, Sign, State, Table, note, openDialog, options, short } from './ui.js';
import { Form, checkName, checkTime, detailsField, priority, priorityOption } from './actions.js';
import { hookFields, hookOf, hookWarning } from './hook.js';

/**
 * @typedef {object} Schedule as in `openapi.json`
 * @typedef {{cron?: string, tz?: string, every_ms?: number}} Timing
 */

/** @type {(board: string, name: string) => string} */
const pathOf = (board, name) => `${boardPath(board)}/schedules/${encodeURIComponent(name)}`;

/** @type {(form: {when?: string, tz?: string}) => Timing} No cron expression is also a duration. */
function timingOf({ when = '', tz }) {
  const interval = milliseconds(when);
  return interval === null ? { cron: when, tz } : { every_ms: interval };
}

/** @param {{board: string, timing: Timing}} properties */
function NextTimes({ board, timing }) {
  const { data, error } = useData(timing.cron !== '' && address(`${boardPath(board)}/schedule-times?count=5`, timing));
  return html`
    <div class="next-times small" role="status">
      ${error ? html`<p class="late">${error.message}</p>` : data && html`
        <p><b>Next runs</b>, in this browser's time zone: ${data.times.map((time) => clock(time)).join(', ') || 'none'}</p>
        ${data.warning && html`<p class="late">${data.warning}</p>`}`}
    </div>`;
}

/** @type {(name: string, label: string, choices: Record<string, string>, initial?: string) => object} The first is the default. */
const choice = (name, label, choices, initial = Object.keys(choices)[0]) =>
  ({ name, label, tag: 'select', initial, children: options(Object.entries(choices)) });

/** @type {(board: string, changed: () => void, from?: Schedule) => void} Fields of the job that the form lacks are kept. */
function openSchedule(board, changed, from) {
  const job = from?.job ?? {};
  const nameOf = (form) => from?.schedule ?? form.schedule ?? 'NAME';
  openDialog(from ? `Schedule ${from.schedule}` : 'Set a schedule', Form, {
    label: 'Set', children: !from && html`<p>It replaces a schedule of the same name.</p>`,
    fields: [
      ...(from ? [] : [{
        name: 'schedule', label: 'Schedule',
        check: (text) => !/^(?!\.)[\w.:-]{1,128}$/.test(text) && 'Use up to 128 of A-Z a-z 0-9 . _ : - but no dot at the start.',
      }]),
      { name: 'when', label: 'When', hint: 'such as 0 2 * * * or 90s', initial: from?.cron ?? duration(from?.every_ms) },
      { name: 'tz', label: 'Time zone', hint: 'of cron; default: UTC', isOptional: true, initial: from?.tz },
      choice('overlap', 'While an earlier job has not ended', { allow: 'post anyway', skip: 'skip', queue_one: 'queue one' }, from?.overlap),
      choice('late', 'Of late runs, post', { once: 'the latest', none: 'none', all: 'all, up to 100' }, from?.catch_up),
      { name: 'jitter', label: 'Jitter', isOptional: true, check: checkTime, initial: duration(from?.jitter_ms) },
      { name: 'name', label: 'Job name', hint: 'default: the schedule', isOptional: true, check: checkName, initial: job.name },
      { ...priority, initial: job.priority ?? 'NORMAL' },
      { name: 'group', label: 'Group', isOptional: true, initial: job.group },
      detailsField(job.details, 2), ...hookFields(job, detailsField(null, 2)),
    ],
    preview: (form) => html`${hookWarning(job, form)}<${NextTimes} board=${board} timing=${timingOf(form)} />`,
    command: (form) => {
      const { cron, tz, every_ms: interval } = timingOf(form);
      return commandLine(['schedule', 'set', nameOf(form)], {
        cron, tz, every: duration(interval), overlap: form.overlap !== 'allow' && form.overlap, 'catch-up': form.late !== 'once' && form.late,
        jitter: form.jitter, name: form.name, ...(form.priority !== 'NORMAL' && priorityOption(form)), group: form.group,
        details: form.details, tag: job.tags, 'expires-after': duration(job.expires_after_ms), lease: duration(job.lease_ms),
        'max-run': duration(job.max_run_ms), 'max-failures': job.max_failures?.toString(), 'max-lost-claims': job.max_lost_claims?.toString(),
        'on-trash': job.on_trash && JSON.stringify(hookOf(job, form)), board,
      });
    },
    send: (form) => post(`${pathOf(board, nameOf(form))}/set`, {
      ...timingOf(form), overlap: form.overlap, catch_up: form.late, jitter_ms: form.jitter && milliseconds(form.jitter),
      job: {
        ...job, name: form.name ?? nameOf(form), priority: form.priority, group: form.group,
        details: form.details && exactly(form.details), on_trash: hookOf(job, form),
      },
    }).then(changed),
  });
}

/** What each button does. In lower case, its label is the command and the last part of the path. */
const effects = {
  Run: 'Its job is posted now, if its overlap rule allows.', Pause: 'It posts no jobs until it is resumed. Those runs are not caught up.',
  Resume: 'It runs again from its next time.', Delete: 'It posts no more jobs. Those that it has posted stay.',
};

/** @type {(board: string, changed: () => void, schedule: Schedule, label: string) => void} */
function openChange(board, changed, { schedule }, label) {
  const verb = label.toLowerCase();
  openDialog(`${label} schedule ${schedule}`, Form, {
    label, isDangerous: verb === 'delete', children: html`<p>${effects[label]}</p>`,
    command: () => commandLine(['schedule', verb, schedule], { yes: verb === 'delete', board }),
    send: async () => {
      const { uuid, name } = await post(`${pathOf(board, schedule)}/${verb}`);
      if (uuid) note(`${name} posted`, { href: linkTo(['jobs', board, uuid]), link: 'show it' });
      changed();
    },
  });
}

/** Jobs pile up if this many are unfinished, and none has succeeded for as many intervals. */
const pile = 3;

/** @type {(schedule: Schedule) => ?string} What is wrong with its runs. Workers put off jobs that they have no task for, without failing. */
function troubleOf({ last_outcome: outcome, live, next, last_run: last, last_success: success }) {
  if (['failed', 'trashed'].includes(outcome?.kind)) return 'Failing';
  const hasSucceeded = now() - Date.parse(success) < pile * (Date.parse(next) - Date.parse(last));
  return live >= pile && !hasSucceeded ? 'Piling up' : null;
}

/** @type {(boards: object[], signal: AbortSignal) => Promise<{text: string, detail: string, href: string}[]>} For the overview. */
export async function readTroubles(boards, signal) {
  const pages = await Promise.all(boards.slice(0, 12).map(async ({ board }) =>
    (await get(`${boardPath(board)}/schedules?fresh=false&limit=200`, signal)).schedules.map((one) => ({ ...one, board }))));
  return pages.flat().filter((one) => !one.paused && troubleOf(one)).slice(0, 5).map((one) => ({
    text: `${one.board}: schedule ${one.schedule} is ${troubleOf(one).toLowerCase()}`,
    detail: `${one.live ? `${plural(one.live, 'unfinished job')}; ` : ''}${one.last_success ? `last success at ${clock(one.last_success)}` : 'no success yet'}`,
    href: linkTo(['schedules'], { board: one.board, name: one.schedule }),
  }));
}

/** @param {{board: string, schedule: Schedule}} properties */
function Outcome({ board, schedule }) {
  const { last_outcome: outcome } = schedule;
  const trouble = troubleOf(schedule);
  const isSuccess = outcome?.kind === 'complete';
  const word = trouble ? html`<span class="state trashed"><${Sign} state="TRASHED" /> ${trouble}</span>` : html`<${State} state="COMPLETE" />`;
  return outcome && !(trouble && isSuccess) ? html`<a href=${linkTo(['jobs', board, outcome.job])}>${word}</a>` : trouble && word;
}

/** @type {(board: string, changed: () => void) => Array[]} */
const columns = (board, changed) => [
  ['Schedule', ({ schedule, problem }) => html`
    <a href=${boardLink(board, `state=${everyState} schedule=${schedule}`)}>${schedule}</a>${problem && html`<span class="failure">${problem}</span>`}`, 'name'],
  ['When', ({ cron, tz, every_ms: interval }) => (cron ? html`<code>${cron}</code> ${tz}` : `every ${duration(interval)}`), 'wraps'],
  ['Job', ({ job }) => short(job.name), 'wraps'],
  ['Next run in', ({ paused, next }) => (paused ? html`<${State} state="PAUSED" />` : html`<${Age} at=${next} ahead />`), 'number'],
  ['Outcome', (one) => html`<${Outcome} board=${board} schedule=${one} />`],
  ['Last run', ({ last_run: last }) => last && html`<${Age} at=${last} /> ago`, 'number'],
  ['Last success', ({ last_success: last, runs }) => (last ? html`<${Age} at=${last} /> ago` : runs > 0 && 'none'), 'number'],
  ...Object.entries({ Posted: 'runs', Unfinished: 'live', Missed: 'missed', Skipped: 'skipped' }).map(([label, name]) =>
    [label, (one) => html`<span class=${!one[name] ? 'muted' : name === 'missed' ? 'late' : ''}>${count(one[name])}</span>`, 'number']),
  ['', (one) => ['Run', one.paused ? 'Resume' : 'Pause', 'Edit', 'Delete'].map((label) => html`
    <button class="quiet" aria-label="${label} ${one.schedule}"
      onClick=${() => (label === 'Edit' ? openSchedule : openChange)(board, changed, one, label)}>${label}…</button>`),
  'row-actions', html`<span class="unseen">Actions</span>`],
];

/** @param {{query: {board: string, name?: string, cursor?: string}}} properties with `name`, only that schedule is shown */
export function Schedules({ query: { board, name, cursor } }) {
  const answer = useData(address(name ? pathOf(board, name) : `${boardPath(board)}/schedules`, { cursor, fresh: false }), 2, getExactly);
  const isGone = answer.error?.code === 'not_found';
  return html`
    <${BoardHeading} title="Schedules" board=${board} boards=${useBoards().data?.boards ?? []}>
      <button class="main" onClick=${() => openSchedule(board, answer.reload)}>Set a schedule</button><//>
    <${Loaded} from=${isGone ? { data: { schedules: [] } } : answer}>${({ schedules = [answer.data], cursor: next }) => html`
      ${schedules.length
        ? html`<section class="panel"><${Table} columns=${columns(board, answer.reload)} rows=${schedules} id="schedule" /></section>`
        : html`<${Empty} title=${name ? 'Schedule not found' : 'No schedules'}><p>A schedule posts a job at regular times.</p><//>`}
      <p class="more">
        ${(name || cursor) && html`<a href=${linkTo(['schedules'], { board })}>All schedules</a>`}
        ${next && html`<a href=${linkTo(['schedules'], { board, cursor: next })}>Next page</a>`}
      </p>`}<//>`;
}
