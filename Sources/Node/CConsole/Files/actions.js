// What people can do from here. Each action is one request that a program could send as well, and one command.
import { useEffect, useRef, useState } from './preact-10.27.2-htm-3.1.1.min.js';
import { address, boardPath, caller, exactly, get, go, now, post, settings, useData } from './data.js';
import { commandLine, count, duration, escaped, html, milliseconds, plural, wholeNumber, words } from './format.js';
import { Command, Field, Lost, Problem, lossesOf, note, openDialog, options } from './ui.js';
import { hookFields, hookOf, hookWarning } from './hook.js';
import { handledFailure, isInStepBackoff } from './states.js';
import { Notices, tally, useWarnings, warningsOf } from './warnings.js';

// MARK: What is wrong with the text of a field, if anything

export const checkTime = (text) => milliseconds(text) === null && 'Give a duration such as 90s, 5m or 1h30m: no months, and at most 100 years.';
export const checkNumber = (text) => !wholeNumber(text) && 'Give a whole number of at least 1, such as 5 or 1500.';
export const checkName = (text) => (/\p{Cc}/u.test(text) ? 'Tabs and other control characters are not allowed.'
  : new Blob([text]).size > 255 && 'At most 255 bytes are allowed.');
const checkBoard = (text) => !/^(?!\.\.?$)[\w.-]{1,128}$/.test(text) && 'Use up to 128 of A-Z a-z 0-9 . _ - but not . or .. alone.';
const tagsOf = (text) => text?.match(/[^\s,]+/g) ?? undefined;
const checkTags = (text) => (tagsOf(text)?.length > 8 ? 'A job has at most 8 tags.'
  : tagsOf(text)?.some((tag) => !/^[\w.:=/-]{1,64}$/.test(tag)) && 'A tag has up to 64 of A-Z a-z 0-9 . _ : = / -');

export function checkJSON(text) {
  try {
    JSON.parse(text);
    return false;
  } catch (error) {
    return error.message;
  }
}

// MARK: Forms

/**
 * A form that says what will happen, asks for what is needed, and shows the command that does the same.
 *
 * `fields`: those of `Field`, and `name`, `initial`, `isOptional`, `isKept`: in this browser, `check`: says why a text won't do,
 *     `follows`: makes its text from what was typed into the others, until it is edited
 * `preview`: what to show below them, for their values
 */
export function Form({ label, fields = [], preview, command, send, isDangerous, isReady = true, close, children }) {
  const [typed, setTyped] = useState({});
  const [error, setError] = useState(null);
  const [progress, setProgress] = useState(null);
  const valueOf = ({ name, isKept, initial, follows }) => typed[name] ?? ((isKept && settings.get(name)) || initial
    || follows?.(Object.fromEntries(fields.filter((one) => !one.follows).map((one) => [one.name, valueOf(one)]))) || '');
  const button = useRef(null);
  useEffect(() => { if (isReady && !fields.length) button.current.focus(); }, [isReady]);
  const problemOf = (field) => valueOf(field) && field.check?.(valueOf(field));
  const isComplete = fields.every((field) => !problemOf(field) && (field.isOptional || valueOf(field)));
  const form = Object.fromEntries(fields.map((field) => [field.name, valueOf(field) || undefined]));
  async function submit(event) {
    event.preventDefault();
    setError(null);
    setProgress(`${label}…`);
    for (const field of fields) if (field.isKept) settings.set(field.name, valueOf(field));
    try {
      await send(form, setProgress);
      close();
    } catch (refusal) {
      setError(refusal);
      setProgress(null);
    }
  }
  return html`
    <form onSubmit=${submit}>
      ${children}
      <div class="fields">${fields.map((field) => html`
        <${Field} ...${field} hint=${field.hint ?? (field.isOptional && 'optional')} value=${valueOf(field)}
          set=${(value) => setTyped({ ...typed, [field.name]: value })} problem=${problemOf(field)} />`)}</div>
      ${preview?.(form)}
      <${Command} text=${command(form)} />
      ${error && html`<${Problem} error=${error} />`}
      <div class="buttons">
        <button type="button" onClick=${close}>${label.startsWith('Cancel') ? 'Back' : 'Cancel'}</button>
        <button ref=${button} class="main ${isDangerous ? 'danger' : ''}" autofocus=${!fields.length} disabled=${!isReady || !isComplete || progress}>
          ${progress ?? label}</button>
      </div>
    </form>`;
}

const who = { name: 'who', label: 'Your name', isKept: true, initial: 'console', check: checkName };
const reason = { name: 'reason', label: 'Reason', isOptional: true };
const priorities = options(['VERY_HIGH', 'HIGH', 'NORMAL', 'LOW', 'VERY_LOW'].map((priority) => [priority, words(priority)]));
export const priority = { name: 'priority', label: 'Priority', tag: 'select', initial: 'HIGH', children: priorities };
export const priorityOption = (form) => ({ priority: form.priority.toLowerCase().replace('_', '-') });
const typing = (word) => ({
  name: 'sure', label: 'To confirm, type', hint: word,
  check: (text) => text.replace(/[\s,]/g, '').toLowerCase() !== word && `This is not ${word} yet.`,
});

// MARK: Jobs

const it = (jobs, one, many) => (jobs.length === 1 ? one : many);

/** After its on_trash job, or a handled failure, a job's steps may no longer hold, so a restore must say what becomes of them. */
const mayBeUndone = (job) => Boolean(job.on_trash_job || handledFailure(job));
const mayReturn = (job) => job.state === 'TRASHED' && !job.superseded;
const isRestorable = (job) => mayReturn(job) && !mayBeUndone(job);
/** A list doesn't show whether a job has handled a failure. */
const isUnsure = (job) => Boolean(job.strict && job.omitted_steps);

/** It was cancelled, or may have run already, so it must not come back by accident. */
const needsCare = (job) => job.state === 'TRASHED' && /^cancelled$|outcome unknown: /.test(job.last_failure ?? '');

const dependants = {
  name: 'dependants', label: 'Jobs that were trashed because of it', tag: 'select', initial: 'stay',
  children: options([['stay', 'stay in the trash'], ['return', 'are restored too']]),
};

/** A restore that says what becomes of the steps, in this key of the request. `drops`: how the warnings begin that it makes moot. */
const restoring = (label, [key, value], fits, effect, drops) => ({
  verb: 'restore-steps', command: 'restore', label, done: 'restored', effect, drops, fields: [dependants],
  fits: (job) => mayReturn(job) && fits(job),
  body: (job, form) => ({ [key]: value, with_dependants: form.dependants === 'return' }),
  options: (job, form) => ({ [key.replace('_', '-')]: value, 'with-dependants': form.dependants === 'return' }),
});

export const restoreFrom = (step) => restoring('Restore from a step', ['from_step', step], () => true,
  () => `It goes back to the board without the step ${step} and those after it, which will run again.`,
  ({ steps = [] }) => steps.slice(Math.max(0, steps.findIndex(({ name }) => name === step))).map(({ name }) => `step '${name}' `));

/**
 * What can be done to jobs, in the order of the buttons. A new action needs an entry here and nothing else.
 *
 * - `verb`: the last part of the path, and the command unless `command` is another one
 * - `fits`: whether it makes sense for a job
 * - `effect`: what will happen, for one job or several
 * - `fields`: those of its `Form`, or a function that makes them for the jobs
 * - `body`: of the request; `options`: those of the command, and `words`: its arguments after the uuid
 * - `bulk`: the same for all jobs that match a filter, with the states that it takes
 */
export const actions = [
  {
    verb: 'signal', label: 'Send signal', done: 'signalled',
    fits: (job) => ['UNCLAIMED', 'CLAIMED'].includes(job.state) && Boolean(job.suspended ?? job.steps ?? job.signals ?? job.omitted_steps),
    effect: (jobs) => `${it(jobs, "The job's", "Each job's")} oldest wait for this name takes the signal. If there is none, it stays in the inbox.`,
    fields: ([job]) => [
      {
        name: 'name', label: 'Signal', check: checkName,
        initial: job.suspended?.step.signal ?? job.steps?.find((step) => step.state === 'pending' && step.signal)?.signal,
      },
      { name: 'value', label: 'Value', hint: 'JSON, optional', isOptional: true, tag: 'textarea', check: checkJSON, input: { rows: 3, spellcheck: false } },
    ],
    body: (job, { name, value }) => ({ name, value: value && exactly(value) }),
    words: (form) => [form.name ?? 'NAME'], options: (job, { value }) => ({ value }),
  },
  {
    verb: 'claim', label: 'Claim', done: 'claimed', fits: (job) => job.shown === 'READY',
    effect: () => 'You own the job until the lease expires; no worker can claim it in the meantime.',
    fields: [{ ...who, label: 'Claim as' }, { name: 'lease', label: 'Lease', initial: '15m', check: checkTime }],
    body: (job, form) => ({ who: form.who, lease_ms: milliseconds(form.lease) }), options: (job, form) => form,
  },
  {
    verb: 'force-release', command: 'release', label: 'Release', done: 'released', fits: (job) => job.state === 'CLAIMED',
    effect: (jobs) => `${it(jobs, `${jobs[0].owner} loses the claim`, 'Their owners lose the claims')}, and another worker can claim `
      + `${it(jobs, 'the job', 'the jobs')}. A worker that is still running finds out on its next request.`,
    fields: [{ ...reason, isOptional: false, initial: 'released manually' }], body: (job, form) => form, options: (job, form) => ({ ...form, yes: true }),
  },
  {
    verb: 'consume', label: 'Mark as done', done: 'done', fits: (job) => job.state === 'CLAIMED',
    effect: (jobs) => `${it(jobs, 'The job leaves', 'The jobs leave')} the board permanently, as if the work had been done.`,
    body: ({ owner, fence }) => ({ who: owner, fence }), options: ({ owner, fence }) => ({ who: owner, fence }),
  },
  {
    verb: 'set', label: 'Run now', done: 'ready', fits: (job) => job.isDelayed || isInStepBackoff(job),
    bulk: { action: 'set', states: ['UNCLAIMED'] },
    effect: (jobs) => `${it(jobs, 'Its delay or backoff ends', 'Delays and backoffs end')} immediately. Dependencies and limits of groups still hold.`,
    body: () => ({ not_before: new Date(0).toISOString() }), options: () => ({ now: true }),
  },
  {
    verb: 'set', label: 'Priority', done: 'changed', fits: (job) => job.state === 'UNCLAIMED', bulk: { action: 'set', states: ['UNCLAIMED'] },
    effect: () => 'Higher priorities are claimed first.',
    fields: [priority], body: (job, form) => form, options: (job, form) => priorityOption(form),
  },
  {
    verb: 'cancel', label: 'Cancel job', done: 'cancelled', fits: (job) => ['UNCLAIMED', 'CLAIMED'].includes(job.state),
    bulk: { action: 'cancel', command: 'cancel-jobs', states: ['UNCLAIMED', 'CLAIMED'] },
    effect: (jobs) => `${it(jobs, 'It goes', 'They go')} to the trash, and can be restored from there. A worker that is running `
      + `${it(jobs, 'it', 'one')} is told to stop. By default, dependants are trashed too.`,
    body: () => undefined, options: () => ({}),
  },
  {
    verb: 'trash', label: 'Trash', done: 'in the trash', fits: (job) => job.state === 'UNCLAIMED', bulk: { action: 'trash', states: ['UNCLAIMED'] },
    effect: (jobs) => `Workers can no longer claim ${it(jobs, 'it', 'them')}. ${it(jobs, 'It', 'They')} can be restored from the trash.`,
    fields: [who, reason], body: (job, form) => form, options: (job, form) => form,
  },
  {
    verb: 'restore', label: 'Restore', done: 'restored', fits: isRestorable, bulk: { action: 'restore', states: ['TRASHED'] },
    effect: (jobs) => `${it(jobs, 'It goes', 'They go')} back to the board, without any delay or backoff.`,
    body: () => undefined, options: () => ({}),
  },
  {
    verb: 'restore-with-dependants', command: 'restore', label: 'Restore with dependants', done: 'restored', fits: isRestorable,
    bulk: { action: 'restore', states: ['TRASHED'], withDependants: true },
    effect: (jobs) => `${it(jobs, 'It goes', 'They go')} back to the board, and so do the jobs that were trashed because of ${it(jobs, 'it', 'them')}.`,
    body: () => undefined, options: () => ({ 'with-dependants': true }),
  },
  restoring('Restore with its steps', ['keep_steps', true], (job) => mayBeUndone(job) || isUnsure(job),
    (jobs) => `Finished steps will not run again${
      jobs.some((job) => job.on_trash_job) ? ', although the on_trash job may have undone them' : ''}.${
      jobs.some((job) => job.strict) ? ' A step whose failure was handled stays failed.' : ''}`),
  restoring('Restore afresh', ['afresh', true], (job) => Boolean(job.on_trash_job ?? job.steps ?? job.omitted_steps ?? job.checkpoint),
    () => 'The steps, the checkpoint and the last progress are dropped, so all work is done again.', () => ["step '"]),
  {
    verb: 'purge', label: 'Purge', done: 'purged', isDangerous: true, fits: (job) => ['TRASHED', 'COMPLETE'].includes(job.state),
    bulk: { action: 'purge', states: ['TRASHED', 'COMPLETE'] },
    effect: (jobs) => `${it(jobs, 'The job is', 'The jobs are')} deleted permanently, including details and result. This can't be undone.`,
    fields: [typing('purge')], body: () => undefined, options: () => ({ yes: true }),
  },
];

/** Does it to one job after another, a few at a time. */
async function run(action, jobs, form, progress) {
  const failures = [], rest = [...jobs];
  let done = 0;
  await Promise.all(Array.from({ length: 6 }, async () => {
    while (rest.length) {
      const job = rest.shift();
      try {
        await post(`${boardPath(job.board)}/jobs/${job.uuid}/${action.verb}`, action.body(job, form));
        done += 1;
      } catch (error) {
        failures.push(error);
      }
      if (jobs.length > 1) progress(`${done + failures.length} of ${jobs.length}…`);
    }
  }));
  if (!done) throw failures[0];
  if (failures.length) note(`${plural(failures.length, 'job')} refused: ${failures[0].message}`, { isBad: true });
  note(`${plural(done, 'job')} ${action.done}`);
}

/** A retry also brings back the jobs that were trashed because of these. */
export const [runNow, restoreAll] = ['Run now', 'Restore with dependants']
  .map((label) => actions.find((action) => action.label === label));

/** One click and no question: it only lets a job that has failed run again. If that needs care, or has a warning, it asks. */
export function Retry({ job, changed }) {
  const action = [restoreAll, (job.held || job.failures + job.lost_claims > 0 || isInStepBackoff(job)) && runNow].find((one) => one && one.fits(job));
  const mustAsk = () => needsCare(job) || (action !== runNow && warningsOf(action, job).then((all) => all.length, () => true));
  // The job's page has the choices.
  const mustChoose = () => action !== runNow && isUnsure(job)
    && get(`${boardPath(job.board)}/jobs/${job.uuid}`).then(handledFailure, () => false);
  const retry = async () => (await mustChoose() ? go(['jobs', job.board, job.uuid])
    : await mustAsk() ? openAction(action, [job], changed)
    : run(action, [job]).catch((error) => note(error.message, { isBad: true })).then(changed));
  return action && html`<button class="quiet" aria-label="Retry ${job.uuid.slice(0, 8)}" onClick=${retry}>Retry</button>`;
}

function ActionForm({ action, jobs, left, changed, close }) {
  const [job] = jobs;
  const command = (form) =>
    commandLine([action.command ?? action.verb, job.uuid, ...action.words?.(form) ?? []], { ...action.options(job, form), board: job.board });
  const fields = typeof action.fields === 'function' ? action.fields(jobs) : action.fields;
  const send = async (form, progress) => {
    try { await run(action, jobs, form, progress); } finally { changed(); }
  };
  const { isChecked, warnings } = useWarnings(action, jobs);
  return html`
    <${Form} ...${action} fields=${fields} command=${command} send=${send} isReady=${isChecked} close=${close}>
      ${warnings}
      ${left > 0 && html`<p>This leaves ${plural(left, 'job')} in the trash, cancelled or with an unknown outcome. Select only those to restore them.</p>`}
      <p>${action.effect(jobs)}${jobs.length > 1 && ' The command for the first job:'}</p><//>`;
}

/** @param {() => void} changed called afterwards */
export function openAction(action, selected, changed) {
  const jobs = action.verb.startsWith('restore') && !selected.every(needsCare) ? selected.filter((job) => !needsCare(job)) : selected;
  const title = jobs.length === 1 ? action.label : `${action.label}: ${plural(jobs.length, 'job')}`;
  return openDialog(title, ActionForm, { action, jobs, left: selected.length - jobs.length, changed });
}

// MARK: All jobs that match a filter

/** More jobs than this are changed only if their number is typed. */
const mostUnconfirmed = 100;

/** Counts what would change: the leader looks at the jobs in parts, so this goes on until it has seen all. */
function usePreview(boards, body) {
  const [preview, setPreview] = useState({ number: 0, skipped: 0, examined: 0, expected: 0, boards: [], sample: [], warnings: [], refusals: [] });
  useEffect(() => {
    let isOver = false, sum = preview;
    async function look(board, cursor) {
      const part = await post(`${boardPath(board)}/bulk`, { ...body, dry_run: true, cursor });
      const found = part.matched - part.skipped;
      sum = {
        number: sum.number + found, skipped: sum.skipped + part.skipped, examined: sum.examined + part.examined, expected: sum.expected + (cursor ? 0 : part.expected),
        position: sum.position ?? part.position, boards: [...new Set([...sum.boards, ...(found ? [board] : [])])],
        sample: [...sum.sample, ...part.sample].slice(0, 100), lost_ranges: lossesOf(sum, part),
        warnings: tally(sum.warnings, part.warnings), refusals: tally(sum.refusals, part.refusals),
      };
      setPreview(sum);
      if (part.cursor && !isOver) await look(board, part.cursor);
    }
    (async () => {
      for (const board of boards) if (!isOver) await look(board);
      setPreview({ ...sum, isComplete: true });
    })().catch((error) => setPreview({ ...sum, error }));
    return () => { isOver = true; };
  }, []);
  return preview;
}

function BulkForm({ action, boards, filter, changed, close }) {
  const isChange = action.bulk.action === 'set';
  const body = ({ priority: chosen }) => ({
    action: action.bulk.action, filter, with_dependants: action.bulk.withDependants,
    changes: isChange ? action.body(null, { priority: chosen }) : undefined,
  });
  const preview = usePreview(boards, body({ priority: priority.initial }));
  const { number } = preview;
  const isCounted = preview.isComplete;
  const affected = number ? preview.boards : boards.slice(0, 1);
  const place = number || boards.length === 1 ? affected.join(', ') : 'any board';
  // What is posted from now on is no part of what the count showed.
  const counted = filter.includes('position<=') ? filter : `${filter} position<=${preview.position ?? 0}`;
  const fields = [
    ...(action.fields ?? []).filter((field) => field.name === 'priority'), reason,
    { name: 'rate', label: 'At most', hint: 'jobs per second, optional', isOptional: true, check: checkNumber },
    ...(action.isDangerous || number > mostUnconfirmed ? [typing(String(number))] : []),
  ];
  const rest = (form) => ({ rate: form.rate && wholeNumber(form.rate), reason: form.reason, who: settings.get('who') ?? 'console' });
  const command = (form) => affected.map((board) =>
    commandLine(['bulk', action.bulk.command ?? action.bulk.action, counted], {
      ...((isChange || action.bulk.withDependants) && action.options(null, form)), ...rest(form), board,
    })).join(' &&\n');
  const send = async (form) => {
    for (const board of affected) await post(`${boardPath(board)}/bulk`, { ...body(form), ...rest(form), filter: counted });
    changed();
  };
  if (preview.error) return html`<${Problem} error=${preview.error} /><div class="buttons"><button onClick=${close}>Close</button></div>`;
  return html`
    <${Form} label=${action.label} isDangerous=${action.isDangerous} isReady=${isCounted && number > 0} fields=${fields}
      command=${command} send=${send} close=${close}>
      <p role="status">
        ${isCounted ? html`<b>${plural(number, 'job')}</b> of ${place} ${number === 1 ? 'matches' : 'match'} <code>${filter}</code>${preview.skipped ? `, besides ${count(preview.skipped)} that ${preview.skipped === 1 ? 'is' : 'are'} skipped` : ''}. ` : html`
          Counting: <b>${count(number)}</b> so far${preview.examined < preview.expected ? `, ${Math.floor((100 * preview.examined) / preview.expected)} % scanned` : ''}. `}
        ${action.effect({ length: number })}
      </p>
      <${Lost} ranges=${preview.lost_ranges} />
      <${Notices} warnings=${preview.warnings} refusals=${preview.refusals} /><//>`;
}

/** @param {() => void} changed called when it has begun */
export const openBulk = (action, boards, filter, changed) =>
  openDialog(`${action.label}: everything that matches`, BulkForm, { action, boards, filter, changed });

const shownAfterwards = 60000;

/** The operations on all matching jobs that run on a board or on all, or have just ended; `ended` is told which. */
export function Operations({ board, ended }) {
  const answer = useData(address('v1/bulk', { board, fresh: false }), 2);
  const operations = (answer.data?.operations ?? []).filter((one) => !one.ended_on || now() - Date.parse(one.ended_on) < shownAfterwards);
  const over = operations.filter((one) => one.ended_on).map((one) => one.id).join();
  useEffect(() => ended(over), [over]);
  const cancel = async ({ id }) => {
    try { await post(`v1/bulk/${id}/cancel`); } catch (error) { note(error.message, { isBad: true }); }
    answer.reload();
  };
  return operations.map((one) => html`
    <section class="panel operation" key=${one.id}>
      <b>${words(one.action)}</b> <code>${one.filter || 'all jobs'}</code> ${!board && `on ${one.board}`}
      ${!one.ended_on && html`<progress aria-label="Jobs scanned" value=${one.examined} max=${Math.max(one.expected, one.examined, 1)} />`}
      <${Lost} ranges=${one.lost_ranges} />
      <span class="muted">${one.ended_on && `${words(one.state)}: `}${plural(one.changed, 'job')} changed${one.skipped > 0 && `, ${count(one.skipped)} skipped`}</span>
      ${!one.ended_on && html`<button onClick=${() => cancel(one)}>Cancel</button>`}
    </section>`);
}

// MARK: Boards

const flows = { out: 'Claims: no worker gets a job', in: 'Posts: new jobs are refused', both: 'Claims and posts' };

/** What the pauses of boards and groups have in common. */
export const pauseFields = [{ name: 'for', label: 'For', hint: 'such as 30m, optional', isOptional: true, check: checkTime }, reason];
export const pauseTerms = (form) => ({ reason: form.reason, for_ms: form.for && milliseconds(form.for) });

export const openPause = (board, changed) => openDialog(`Pause ${board}`, Form, {
  label: 'Pause', children: html`<p>Claimed jobs keep running. Nothing is lost.</p>`,
  fields: [
    { name: 'flow', label: 'What to pause', tag: 'select', initial: 'out', children: options(Object.entries(flows)) },
    { name: 'name', label: 'Only jobs named', isOptional: true, check: checkName },
    ...pauseFields,
  ],
  command: ({ flow, ...form }) => commandLine(['board', 'pause', board], { in: flow !== 'out', out: flow !== 'in', ...form }),
  send: async ({ flow, name, ...form }) => {
    await post(`${boardPath(board)}/pause`, { in: flow !== 'out', out: flow !== 'in', name, ...pauseTerms(form) });
    changed();
  },
});

export const openResume = (board, name, changed) => openDialog(`Resume ${name ? `jobs named ${name}` : board}`, Form, {
  label: 'Resume', children: html`<p>Waiting workers get their jobs immediately.</p>`,
  command: () => commandLine(['board', 'resume', board], { name }),
  send: async () => {
    await post(`${boardPath(board)}/resume`, { name: name ?? undefined });
    changed();
  },
});

// MARK: Posting

const parentsOf = (job) => job.parents ?? job.after ?? (job.posted_by && !job.parent_group ? [job.posted_by] : undefined);

/** Only in format 5 does the stored copy of a complete job keep its on_trash, and only there do jobs get these marks. */
const mayLackHook = (job) => job.state === 'COMPLETE' && !job.on_trash && !job.max_failures_is_default && !job.steps?.some((step) => step.order);

export const detailsField = (details, rows) => ({
  name: 'details', label: 'Details', hint: 'JSON, optional', isOptional: true, tag: 'textarea', check: checkJSON,
  initial: details === null ? '' : escaped(JSON.stringify(details)), input: { rows, spellcheck: false },
});

/**
 * @param {object} from a job to begin with
 * @param {{title?: string, warning?: string}} texts
 */
export const openPost = (from = {}, { title = 'Post a job', warning } = {}) => openDialog(title, Form, {
  label: 'Post',
  children: html`
    ${warning && html`<p class="late">${warning}</p>`}
    ${from.state === 'COMPLETE' && (warning || mayLackHook(from)) && html`<p class="lost-hook">If it had an on_trash job, the copy ${
      warning ? 'lacks it' : 'may lack it: jobs that finished before format 5 are stored without it'}.</p>`}
    ${from.parent_group && html`<p class="late">The jobs of group ${from.parent_group} will not be its parents.
      If it adds up their results, it will find none, and may succeed with a wrong result.</p>`}
    ${parentsOf(from) && html`<p>It gets the same ${from.parent_group ? 'other ' : ''}parents, and waits for those that are not complete.</p>`}`,
  fields: [
    { name: 'name', label: 'Name', initial: from.name, check: checkName },
    { name: 'board', label: 'Board', initial: from.board ?? caller.boards?.[0] ?? 'default', check: checkBoard },
    detailsField(from.details, 5), ...hookFields(from, detailsField(null, 3)),
    { ...priority, initial: from.priority ?? 'NORMAL' },
    { name: 'delay', label: 'Delay', hint: 'such as 5m', isOptional: true, check: checkTime },
    { name: 'failures', label: 'Failures allowed', isOptional: true, check: checkNumber, initial: from.max_failures && String(from.max_failures) },
    { name: 'key', label: 'Key', hint: 'against duplicates, optional', isOptional: true, check: checkName, initial: from.key },
    { name: 'tags', label: 'Tags', hint: 'such as urgent, customer:7', isOptional: true, check: checkTags, initial: from.tags?.join(', ') },
    { name: 'group', label: 'Group', isOptional: true, initial: from.group },
  ],
  preview: (form) => hookWarning(from, form),
  command: (form) => commandLine(['post', form.name ?? 'NAME'], {
    details: form.details, ...(form.priority !== 'NORMAL' && priorityOption(form)), delay: form.delay, key: form.key, tag: tagsOf(form.tags),
    'max-failures': form.failures && wholeNumber(form.failures), 'max-lost-claims': from.max_lost_claims?.toString(),
    book: from.book && `${from.book.uuid}:${from.book.name}`, group: form.group, lease: duration(from.lease_ms),
    'max-run': duration(from.max_run_ms), after: parentsOf(from), 'after-failed': parentsOf(from) && from.after_failed,
    'on-trash': from.on_trash && JSON.stringify(hookOf(from, form)), board: form.board,
  }),
  send: async (form) => {
    const job = await post(`${boardPath(form.board)}/jobs`, {
      name: form.name, priority: form.priority, details: form.details && exactly(form.details), delay_ms: form.delay && milliseconds(form.delay),
      key: form.key, tags: tagsOf(form.tags), max_failures: form.failures && wholeNumber(form.failures), max_lost_claims: from.max_lost_claims,
      book: from.book, group: form.group, lease_ms: from.lease_ms, max_run_ms: from.max_run_ms,
      after: parentsOf(from), after_failed: parentsOf(from) && from.after_failed, on_trash: hookOf(from, form),
      max_failures_is_default: form.failures === String(from.max_failures) ? from.max_failures_is_default : undefined,
    });
    note(job.duplicate ? `Nothing was posted: ${job.name} holds this key` : `${job.name} posted`,
      { isBad: job.duplicate, href: `#/jobs/${job.board}/${job.uuid}`, link: 'show it' });
  },
});
