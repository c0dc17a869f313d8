// One job: what it is, why it isn't running, what happened to it.
import { useEffect } from './preact-10.27.2-htm-3.1.1.min.js';
import { boardLink, boardPath, caller, getExactly, linkTo, now, useData, useRecent } from './data.js';
import { clock, count, html, plural, precise, rate, span, words } from './format.js';
import { Age, Copy, Empty, Facts, Failure, JSONText, JobLink, JobName, Loaded, Outdated, State, onDemand } from './ui.js';
import {
  allFailures, countedFailures, errorText, handledFailure, isEnvelope, isFinished, isOfStep, isOvercome, ownCheckpoint, withState,
} from './states.js';
import { EventText, Kind } from './events.js';
import { useNews } from './live.js';
import { actions, openAction, openPost } from './actions.js';

const groupLink = (board, group) => html`<a href=${linkTo(['groups'], { board, pattern: group })}>${group}</a>`;
/** `steps` know the boards of children. */
const jobLinks = (board, uuids, steps = []) => html`${uuids.slice(0, 5).map((uuid, index) => html`
  ${index > 0 && ', '}<${JobLink} to=${steps.find(({ child }) => child?.uuid === uuid)?.child ?? { board, uuid }} />`)}${uuids.length > 5 && ' and others'}`;

/** A reason in words. Those of newer nodes are shown by their names. */
function inWords({ reason, until, failures, text, jobs, waits_for: uuids, board: place, name }, job) {
  const { board } = job;
  const group = groupLink(board, text), others = uuids && html`: ${jobLinks(board, uuids, job.steps)}`;
  const sharers = text === '*' ? html`<a href=${linkTo(['groups'], { board })}>the whole board</a>` : html`the groups ${group}`;
  const wait = until && html`${clock(until)}, in <${Age} at=${until} ahead />`;
  switch (reason) {
    case 'delayed': return html`It was posted or abandoned with a delay, and can't be claimed before ${wait}.${
      job.claims > 2 && !job.failures && ' Workers keep putting it back, as they do if they have no task of this name.'}`;
    case 'backoff': return html`It is in backoff after ${plural(failures, 'failure or lost claim', 'failures or lost claims')}, until ${wait}.`;
    case 'paused': return html`Claims are paused${until && html` until ${wait}`}${text && `: ${text}`}.`;
    case 'group_limit': return html`Its group ${group} is at its limit, with ${plural(jobs, 'job')} running${others}.`;
    case 'group_rate': return html`Its group ${group} has used up its rate${wait && html` until ${wait}`}.`;
    case 'group_order': return html`Its group ${group} runs in order, and an older job goes first${others}.`;
    case 'group_paused': return html`Its group ${groupLink(board, name)} is paused${wait && html` until ${wait}`}${text && `: ${text}`}.`;
    case 'shared_limit': return html`The shared limit of ${sharers} is reached, with ${plural(jobs, 'job')} running.`;
    case 'shared_rate': return html`The shared rate of ${sharers} is used up${wait && html` until ${wait}`}.`;
    case 'older_version': return html`It waits until older versions with its key have ended, with their children and on_trash jobs${others}.`;
    case 'after':
      return text ? html`It waits for group ${group}, which has ${jobs ? `${plural(jobs, 'job')} left` : 'jobs in the trash'}${others}.`
        : html`It waits for jobs that are not complete${others}.`;
    case 'sleep': return html`It sleeps in step <b>${text}</b> until ${wait}.`;
    case 'step_backoff':
      return html`Step <b>${name}</b> has failed ${plural(failures, 'time')}. Its next attempt is at ${wait}.`;
    case 'signal': return html`It waits for the signal <b>${text}</b>${wait && html`, at most until ${wait}`}.`;
    case 'children': return html`It waits for ${plural(jobs, 'child', 'children')}${others}.`;
    case 'needs_newer_worker': return 'A worker has skipped it, since it is too old to see the steps. It needs a worker with a newer library.';
    case 'details_lost': return 'It is held, since no reachable node has its arguments. Start the nodes that are down, or cancel and purge it.';
    case 'descendant_failing':
      return html`Its descendant <${JobName} job=${{ board: place, uuid: uuids[0], name: name ?? 'job' }} />${place !== board && ` on ${place}`} has failed ${
        plural(failures, 'time')}. ${wait ? html`The next try is at ${wait}.` : 'It is running again, or waits for a worker.'}`;
    case 'descendant_unclaimed': return `Its descendant ${text}.`;
    case 'cycle':
      if (!uuids) return 'Jobs wait for each other, some on another board.';
      return html`These jobs wait for each other, so cancel one of them: ${[...uuids, uuids[0]].map((uuid, index) =>
        html`${index > 0 && ' → '}${jobLinks(board, [uuid], job.steps)}`)}.`;
    case 'cancelled_run': return html`It waits for a cancelled run to record its last steps and end, at most until ${wait}.`;
    case 'memory':
    case 'pinned_results': return `${text[0].toUpperCase()}${text.slice(1)}`;
    case 'no_claim_waits': return 'No worker is waiting for a job like this.';
    default: return html`It is ${words(reason)}${wait && html` until ${wait}`}${text && `: ${text}`}.`;
  }
}

/** The error behind a `step_backoff`. The reason has it as JSON, which may be cut off. */
const lastError = ({ name, text }, { steps }) => errorText(steps?.findLast((step) => step.attempt_of === name)?.value) ?? text;

/** Reasons that lie further down in the workflow, and hold for a running job too. */
const isObstacle = ({ reason }) => ['descendant_failing', 'descendant_unclaimed', 'cycle'].includes(reason);

function Obstacles({ reasons = [], job }) {
  const failing = reasons.filter(({ reason }) => reason === 'descendant_failing');
  return html`
    ${reasons.filter(isObstacle).map((one) => html`
      <div class="problem"><p>${inWords(one, job)}</p>${failing.includes(one) && html`<${Failure} text=${one.text} />`}</div>`)}
    ${failing[0]?.jobs > failing.length && html`<p>In all, ${count(failing[0].jobs)} descendants are failing.</p>`}`;
}

const Suspension = ({ since, count: number, all }) => html`
  <p>It has been suspended since ${clock(since)}, for <${Age} at=${since} />, and holds no worker.${
    number > 1 && ` It wakes when ${all ? `all of ${count(number)} steps have` : `one of ${count(number)} steps has`} ended.`}</p>`;

/** The explanation's reason `held` says the same, but needs the leader. */
const Hold = ({ job: { held, state, isDelayed, not_before: until } }) => html`
  <p>It has been held since ${clock(held.since)}, for <${Age} at=${held.since} />, because a worker couldn't go on${
    held.count > 1 && `, ${count(held.count)} times in a row`}:</p>
  <pre class="failure">${held.reason}</pre>
  <p>${state === 'CLAIMED' ? 'A worker is trying again.'
    : isDelayed ? html`It is offered again at ${clock(until)}, in <${Age} at=${until} ahead />.`
    : 'It is offered again now.'}</p>`;

/** Why a job that no worker has isn't running, as the leader explains it. */
function Waiting({ from, job, consumed }) {
  if (!from.data) return html`<p class="muted">${from.error ? `Can't reach the leader: ${from.error.message}` : 'Asking the leader…'}</p>`;
  const { reasons, ahead, ahead_is_exact: isExact, last_claim: last } = from.data;
  // Its place in line says nothing while something else holds it back.
  const isHeld = job.suspended || job.shown === 'HELD'
    || reasons.some(({ reason }) => /^(after$|group_|shared_|older_version$|needs_newer_worker$|details_lost$|memory$|cancelled_run$)/.test(reason));
  return html`
    ${reasons.filter((one) => !isObstacle(one) && one.reason !== 'held').map((reason) => html`
      <p>${inWords(reason, job)}</p>${reason.reason === 'step_backoff' && html`<${Failure} text=${lastError(reason, job)} />`}`)}
    <p>
      ${isHeld ? '' : ahead ? `${isExact ? '' : 'At least '}${plural(ahead, 'job')} on this board ${ahead === 1 ? 'is' : 'are'} ahead of it. ` : 'It is first in line. '}
      ${!isHeld && ahead > 0 && consumed > 0.05 && `The cluster finishes ${rate(consumed)} jobs per second. `}
      ${last ? html`A job on this board was last claimed <${Age} at=${last} /> ago.` : 'No job on this board has been claimed yet.'}
    </p>`;
}

/** What a job does that is claimed or has left the board. */
function summary(job) {
  const at = (time) => Date.parse(time);
  switch (job.state) {
    case 'CLAIMED':
      return job.session ? `${job.owner} owns it for as long as session ${job.session} stays open.`
        : at(job.lease_until) < now() ? `${job.owner} owns it. The lease has expired; the job is about to return to the board.`
        : html`${job.owner} owns it. Unless it is extended, the lease expires in <${Age} at=${job.lease_until} ahead />.`;
    case 'TRASHED':
      if (job.last_failure === 'dependency failed') return 'A job that it waited for was trashed. To retry both, restore that job with its dependants.';
      if (job.last_failure === 'cancelled') return 'It was cancelled.';
      if (job.last_failure === 'superseded') return 'It was superseded.';
      if (job.max_failures && countedFailures(job) >= job.max_failures) {
        return `It failed ${plural(countedFailures(job), 'time')}, which is its limit.`;
      }
      return job.strict && job.steps?.some((step) => step.state === 'failed' && !step.handled)
        ? 'A step failed, or it was trashed manually.'
        : `It expired${job.schedule ? ', gave way to a later run,' : ''} or was trashed manually.`;
    default:
      return `Finished at ${clock(job.last_modified)}, ${span(at(job.last_modified) - at(job.created_on))} after it was posted`
        + `${job.claims > 1 ? `, with claim number ${job.claims}` : ''}.`;
  }
}

const headings = { CLAIMED: 'It is running', TRASHED: 'Why is it in the trash?', COMPLETE: 'It is done' };

/** What a job does after an event, for the column of lengths. */
const phases = { CLAIMED: 'ran', EXTENDED: 'ran', SUSPENDED: 'suspended', CONSUMED: '', TRASHED: '' };
/** These change nothing about what the job does. */
const isAside = ({ event, failure }) =>
  ['SIGNALLED', 'RECORDED_LATE', 'SIGNALS_LOST'].includes(event) || (event === 'FAILED' && isOfStep(failure));

const Timeline = ({ events, isWhole, mayBeOutdated }) => html`
  <section class="panel">
    <h2>Timeline</h2>
    ${mayBeOutdated && html`<${Outdated} subject="It" />`}
    <ol class="timeline">
      ${!isWhole && html`<li class="muted">Earlier events are no longer kept.</li>`}
      ${events.map((event, index) => {
        const before = events.findLast((one, place) => place < index && !isAside(one));
        const phase = before && !isAside(event) && (phases[before.event] ?? 'waited');
        const length = before && Date.parse(event.at) - Date.parse(before.at);
        return html`<li key=${event.position}>
          <time title="Position ${event.position}">${clock(event.at, { milliseconds: true })}</time>
          <${Kind} of=${event.event} />
          <div>
            ${event.owner && html`<b>${event.owner}</b> `}
            ${event.event === 'CLAIMED' && html`<span class="muted">fence ${count(event.fence)}</span>`}
            <${EventText} event=${event} />
          </div>
          <span class="muted number">${phase && `${phase} ${length < 1000 ? precise(length) : span(length)}`}</span>
        </li>`;
      })}
    </ol>
  </section>`;

const facts = (job) => [
  ['Board', html`<a href=${boardLink(job.board)}>${job.board}</a>`],
  ['Priority', words(job.priority)],
  ['Posted', html`${clock(job.created_on)} <span class="muted">(<${Age} at=${job.created_on} /> ago)</span>`],
  ['Position', count(job.position)],
  job.owner && ['Owner', job.owner],
  job.claimed_on && ['Claimed', html`${clock(job.claimed_on)} <span class="muted">(<${Age} at=${job.claimed_on} /> ago)</span>`],
  job.fence !== null && ['Fence', count(job.fence)],
  job.lease_until && ['Lease until', clock(job.lease_until)],
  job.run_until ? ['Time limit', clock(job.run_until)] : job.max_run_ms && ['Time limit', span(job.max_run_ms)],
  job.isDelayed && ['Not before', clock(job.not_before)],
  job.expires_on && ['Expires', clock(job.expires_on)],
  job.group && ['Group', html`${groupLink(job.board, job.group)}${job.group_inherited && html` <span class="muted">(inherited from its caller)</span>`}`],
  job.schedule && ['Schedule', html`<a href=${linkTo(['schedules'], { board: job.board, name: job.schedule })}>${job.schedule}</a>`],
  job.scheduled_for && ['Scheduled for', clock(job.scheduled_for)],
  job.after && ['After', jobLinks(job.board, job.after)],
  job.after_group && ['After group', groupLink(job.board, job.after_group)],
  job.after_failed && ['If a dependency fails', job.after_failed],
  job.called_by && ['Called by', html`<${JobLink} to=${job.called_by} />`],
  job.on_trash && ['On trash', job.on_trash.name],
  job.key && ['Key', job.key],
  job.tags?.length > 0 && ['Tags', job.tags.join(', ')],
  job.book && ['Book', `${job.book.name} (${job.book.uuid})`],
  // Nodes don't count a claim that ends in a wait or a hold, so 0 doesn't mean that the job has never run.
  job.claims > 0 && ['Claims', count(job.claims)
    + (job.steps?.some(({ kind }) => kind !== 'value') ? ', plus any that ended in a wait' : '')],
  job.step_failures && ['Failures', `${count(allFailures(job))}, with ${count(job.step_failures)} in steps`],
  [job.step_failures ? 'Outside steps' : 'Failures', `${countedFailures(job)}${job.max_failures ? ` of ${job.max_failures}` : ''}`],
  job.overcome_failures && ['Failures overcome', count(job.overcome_failures)],
  job.lost_claims > 0 && ['Lost claims', `${job.lost_claims}${job.max_lost_claims ? ` of ${job.max_lost_claims}` : ''}`],
];

const Document = ({ title, value }) => value !== null && value !== undefined && html`
  <section class="panel"><h2>${title} <${Copy} text=${() => JSON.stringify(value)} what=${title.toLowerCase()} /></h2><${JSONText} value=${value} /></section>`;

const Family = onDemand('Family', "see the job's family", () => import('./family.js'));
const Workflow = onDemand('Workflow', "see the job's dependencies", () => import('./workflow.js'));
const Output = onDemand('Output', "see the job's output and log", () => import('./output.js'));
const StepsAndInbox = onDemand('StepsAndInbox', "see the job's steps", () => import('./steps.js'));

/** Workers count crashes in the progress. */
const ownProgress = (value) => (typeof value?.$crashes === 'number' ? value.progress : value);

export function Job({ board, id }) {
  const path = `${boardPath(board)}/jobs/${encodeURIComponent(id)}`;
  const answer = useData(`${path}?fresh=false`, 5, getExactly);
  const history = useData(`${path}/history?limit=500&fresh=false`, 5);
  const explanation = useData((answer.data?.state === 'UNCLAIMED' || (answer.data?.state === 'CLAIMED' && answer.data.steps)) && `${path}/explain`, 5);
  // The board drops the arguments and steps of a complete job, and the disks keep them.
  const stored = useData(answer.data?.state === 'COMPLETE' && `${path}/stored`, 0, getExactly);
  const recent = useRecent();
  const reload = () => {
    for (const one of [answer, history, explanation]) one.reload();
  };
  useNews({ board, job: id }, reload);
  const isMissing = answer.error?.code === 'not_found';
  const elsewhere = useData(isMissing && !caller.boards && `v1/jobs/${encodeURIComponent(id)}?fresh=false`, 5);
  const home = !elsewhere.error && elsewhere.data?.board;
  useEffect(() => { if (home && home !== board) location.replace(linkTo(['jobs', home, id])); }, [home]);
  if (isMissing && !caller.boards && elsewhere.error?.code !== 'not_found') return html`<${Loaded} from=${{ ...elsewhere, data: null }} />`;
  if (isMissing) {
    return html`<h1 class="unseen">Job</h1>
      <${Empty} title="Job not found"><p>${caller.boards ? 'It is not on this board' : 'No board has it'}; it may have been deleted. <a href=${boardLink(board)}>Jobs on ${board}</a></p><//>
      ${history.data?.events.length > 0 && html`<${Timeline} events=${history.data.events} isWhole=${history.data.complete} mayBeOutdated=${history.data.may_be_outdated} />`}`;
  }
  return html`<${Loaded} from=${answer}>${(plain) => {
    const has = (kinds) => explanation.data?.reasons.some(({ reason }) => kinds.test(reason));
    const job = withState(stored.data?.position === plain.position ? stored.data : plain, has(/^paused$/) ? [{ out: true, name: null }] : [], has(/^(group|shared)_/));
    // Its delay is only the time when the node looks again.
    if (job.state === 'UNCLAIMED' && has(/^older_version$/)) Object.assign(job, { shown: 'WAITING', isDelayed: false });
    // A job that is trashed without a reason keeps its old failure.
    const isPast = isOvercome(job) || (job.state === 'TRASHED' && job.overcome_failures >= job.failures
      && history.data?.events.findLast(({ event }) => event === 'TRASHED')?.failure === null);
    const reasons = (job.state === 'UNCLAIMED' && explanation.data?.reasons) || [];
    const isExplained = isOfStep(job.last_failure) && reasons.some(({ reason }) => reason === 'step_backoff');
    const failing = explanation.data?.reasons.filter(isObstacle).flatMap((one) => one.waits_for) ?? [];
    const progress = ownProgress(job.progress) ?? null;
    const lack = job.partial ? 'No reachable node has its arguments.' : job.details === null && stored.error
      && `Its arguments can't be read: ${stored.error.message}.`;
    return html`
      <div class="heading">
        <h1>${job.name}</h1>
        <${State} state=${job.shown} />
        <span class="id"><code>${job.uuid}</code><${Copy} text=${job.uuid} what="uuid" /></span>
        <span class="buttons">
          ${actions.filter((action) => action.fits(job)).map((action) => html`
            <button onClick=${() => openAction(action, [job], reload)}>${action.label}…</button>`)}
          <button disabled=${job.state === 'COMPLETE' && !stored.data && !stored.error}
            onClick=${() => openPost(job, { title: isFinished(job) ? 'Run again, as a new job' : 'Post a copy', warning: lack })}>
            ${isFinished(job) ? 'Run again…' : 'Post a copy…'}</button>
        </span>
      </div>
      ${job.may_be_outdated && html`<${Outdated} subject="This job" />`}
      <section class="panel why ${job.shown.toLowerCase()}">
        <h2>${job.claimed_on ? html`<span>It has been running for <${Age} at=${job.claimed_on} /></span>`
          : headings[job.state] ?? 'Why is it not running?'}</h2>
        ${!isFinished(job) && html`<${Obstacles} reasons=${explanation.data?.reasons} job=${job} />`}
        ${job.held && html`<${Hold} job=${job} />`}
        ${job.shown === 'SUSPENDED' && html`<${Suspension} ...${job.suspended} />`}
        ${job.state === 'UNCLAIMED' ? html`<${Waiting} from=${explanation} job=${job} consumed=${recent.consumed?.at(-1)} />` : html`<p>${summary(job)}</p>`}
        ${job.superseded && job.state !== 'COMPLETE' && html`<p>A newer job has taken its key, so it ${
          job.state === 'TRASHED' ? "can't be restored" : 'will not be retried if it fails'}.</p>`}
        ${job.on_trash_job && html`<p>Its on_trash job was posted: ${jobLinks(board, [job.on_trash_job])}.</p>`}
        ${job.state === 'TRASHED' && !job.superseded && handledFailure(job) && html`
          <p>It went on after step <b>${handledFailure(job).name}</b> failed, and may have made up for that.
            ${' '}Restore it with its steps, afresh, or from a step below.</p>`}
        ${job.lost_signals && html`<p class="late">It never received ${plural(job.lost_signals, 'signal')} in its inbox.</p>`}
        ${job.last_failure && !['cancelled', 'superseded'].includes(job.last_failure) && !isExplained && (isPast ? html`<${Failure} text=${job.last_failure} isPast />`
          : html`<p class="muted">Last failure:</p><pre class="failure">${job.last_failure}</pre>`)}
      </section>
      ${(job.steps ?? job.called_by ?? job.posted_by ?? job.on_trash_job) && html`<${Family} job=${job} failing=${failing} />`}
      <${Workflow} job=${job} />
      <div class="columns">
        <div>
          <${Document} title="Arguments" value=${job.details} />
          ${lack && html`<section class="panel"><h2>Arguments</h2><p class="muted">${lack}</p></section>`}
          <${Document} title="Result" value=${job.result} />
          <${Document} title=${progress === null ? 'Last progress' : 'Progress'} value=${progress ?? ownProgress(job.last_progress)} />
          <${Output} job=${job} key=${job.position} />
          ${(job.steps ?? job.signals ?? isEnvelope(job.checkpoint)) && html`<${StepsAndInbox} job=${job} changed=${reload} />`}
          <${Document} title="Checkpoint" value=${ownCheckpoint(job)} />
          ${history.data && html`<${Timeline} events=${history.data.events} isWhole=${history.data.complete} mayBeOutdated=${history.data.may_be_outdated} />`}
        </div>
        <section class="panel"><h2>Facts</h2><${Facts} of=${facts(job)} /></section>
      </div>`;
  }}<//>`;
}
