// A board's groups with what holds them back, and the policies that limit them.
import { useEffect, useState } from './preact-10.27.2-htm-3.1.1.min.js';
import { address, boardLink, boardPath, get, go, linkTo, post, stateLink, useBoards, useData } from './data.js';
import { commandLine, count, duration, escaped, html, milliseconds, wholeNumber } from './format.js';
import { Age, BoardHeading, Empty, Failure, JobName, Loaded, State, Table, openDialog, options, short } from './ui.js';
import { readyIn } from './states.js';
import { Form, Retry, checkNumber, pauseFields, pauseTerms } from './actions.js';
import { listPath } from './jobs.js';

/**
 * @typedef {{count: number, per_ms: number, burst?: ?number}} Rate
 * @typedef {{pattern: string, running: ?number, rates: Rate[], weight: ?number, order: ?string, max_jobs: ?number, together?: true}} Policy
 * @typedef {{board: string, changed: () => void}} Page
 */

// MARK: Policies

/** @type {(pattern: string, name: string) => boolean} Whether a pattern matches a group, or all that another pattern does. */
const covers = (pattern, name) => (pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : pattern === name);

/** @type {(policies: Policy[], pattern?: string) => string} The order that the groups of a pattern have now. */
const orderOf = (policies, pattern = '') => policies.filter((one) => !one.together && covers(one.pattern, pattern))
  .sort((one, other) => (other.pattern === pattern) - (one.pattern === pattern) || other.pattern.length - one.pattern.length)[0]?.order ?? 'ready';

/** @type {(policy: Policy) => string} A pattern can have both kinds. */
const nameOf = ({ pattern, together }) => `${together ? 'shared limit' : 'policy'} ${pattern ?? ''}`.trim();

/** @type {(rate: Rate) => string} */
const pace = (rate) => `${rate.count}/${duration(rate.per_ms)}`;

/** @type {(rates: Rate[]) => string} */
const ratesText = (rates) => rates.map((rate) => pace(rate) + (rate.burst ? ` burst ${rate.burst}` : '')).join(', ');

/** @type {(text?: string) => ?Rate[]} The reverse of `ratesText`; null for other texts. */
function ratesOf(text) {
  const rates = (text?.split(',') ?? []).map((part) => {
    const [, claims, period = '', burst] = /^\s*(\d+)\s*\/\s*(.+?)(?:\s+burst\s+(\d+))?\s*$/.exec(part) ?? [];
    return { count: Number(claims), per_ms: milliseconds(period.replace(/^(?=[a-z]+$)/, '1')), burst: burst && Number(burst) };
  });
  // The command pairs bursts with the first rates.
  return rates.every((rate) => rate.count && rate.per_ms) ? rates.sort((one, other) => !one.burst - !other.burst) : null;
}

/** @type {(text: string) => string | false} */
const checkLimit = (text) => wholeNumber(text) === null && 'Give a whole number, such as 0 or 5.';

/** @type {(text?: string) => number | undefined} */
const numberOf = (text) => (text && wholeNumber(text)) ?? undefined;

/** @type {(page: Page, from: Partial<Policy>, policies?: Policy[]) => void} A new one has no pattern, and starts with the order of `policies`. */
const openPolicy = ({ board, changed }, from, policies) => openDialog(`${from.pattern ? 'Edit' : 'Set a'} ${nameOf(from)}`, Form, {
  label: 'Set',
  children: html`<p>${from.together
    ? 'The limits hold for all matching groups in sum, besides their own policies, and with * for the whole board. They replace all that this pattern shares.'
    : 'The limits hold for each matching group separately, and replace all that this pattern has.'}</p>`,
  fields: [
    ...(from.pattern ? [] : [{ name: 'pattern', label: 'Pattern', hint: 'a group, or a prefix and *' }]),
    { name: 'running', label: 'Running at most', isOptional: true, check: checkLimit, initial: from.running?.toString() },
    {
      name: 'rates', label: 'Rates', hint: 'such as 30/1m burst 5', isOptional: true, initial: ratesText(from.rates ?? []),
      check: (text) => !ratesOf(text) && 'Give rates such as 30/1m or 1000/1d burst 100, with commas between them.',
    },
    ...(from.together ? [] : [
      { name: 'weight', label: 'Weight', isOptional: true, check: checkNumber, initial: from.weight?.toString() },
      {
        name: 'order', label: 'Order', tag: 'select', initial: from.pattern && (from.order ?? 'ready'), follows: (form) => orderOf(policies, form.pattern),
        children: options([['ready', 'ready: skip waiting jobs'], ['fifo', 'fifo: only the oldest job']]),
      },
      { name: 'jobs', label: 'Jobs at most', isOptional: true, check: checkLimit, initial: from.max_jobs?.toString() },
    ]),
  ],
  command: (form) => {
    const rates = ratesOf(form.rates) ?? [];
    const [running, weight, jobs] = [form.running, form.weight, form.jobs].map((text) => numberOf(text)?.toString());
    return commandLine(['group', 'set', from.pattern ?? form.pattern ?? 'PATTERN'], {
      together: from.together, running, rate: rates.map(pace), burst: rates.map((rate) => rate.burst), weight, order: form.order,
      'max-jobs': jobs, reset: true, board,
    });
  },
  send: (form) => post(`${boardPath(board)}/groups/set`, {
    pattern: from.pattern ?? form.pattern, together: from.together, running: numberOf(form.running), rates: ratesOf(form.rates),
    weight: numberOf(form.weight), order: form.order, max_jobs: numberOf(form.jobs), reset: true,
  }).then(changed),
});

/** @type {(page: Page, policy: Policy) => void} */
const openDelete = ({ board, changed }, { pattern, together }) => openDialog(`Delete ${nameOf({ pattern, together })}`, Form, {
  label: 'Delete', isDangerous: true,
  children: html`<p>Its groups ${together ? 'keep their own policies and other shared limits' : 'get the next best policy, or none'}. Their jobs stay.</p>`,
  command: () => commandLine(['group', 'delete', pattern], { together, yes: true, board }),
  send: () => post(`${boardPath(board)}/groups/delete`, { pattern, together }).then(changed),
});

/** @type {(page: Page) => Array[]} */
function policyColumns(page) {
  const number = (label, name) => [label, (policy) => policy[name] !== null && count(policy[name]), 'number'];
  return [
    ['Pattern', ({ pattern }) => html`<a href=${linkTo(['groups'], { board: page.board, pattern })}>${short(pattern)}</a>`, 'name'],
    ['Holds for', ({ pattern, together }) => (!together ? 'each group' : pattern === '*' ? 'the whole board' : 'the groups together')],
    number('Running at most', 'running'), number('Jobs at most', 'max_jobs'), number('Weight', 'weight'),
    ['Rates', ({ rates }) => rates.length > 0 && ratesText(rates)], ['Order', ({ order }) => order],
    ['', (policy) => Object.entries({ Edit: openPolicy, Delete: openDelete }).map(([label, open]) => html`
      <button class="quiet" aria-label="${label} ${escaped(nameOf(policy))}" onClick=${() => open(page, policy)}>${label}…</button>`),
    'row-actions', html`<span class="unseen">Actions</span>`],
  ];
}

/** The policies that may concern the groups of a pattern, the shared limits first. There can be thousands. */
function Policies({ page, policies, pattern = '*' }) {
  const [shown, setShown] = useState(20);
  const found = policies.filter((one) => covers(one.pattern, pattern) || covers(pattern, one.pattern))
    .sort((one, other) => !one.together - !other.together);
  return found.length > 0 && html`
    <section class="panel policies"><h2>Policies</h2>
      <${Table} columns=${policyColumns(page)} rows=${found.slice(0, shown).map((one) => ({ ...one, id: nameOf(one) }))} id="id" /></section>
    ${found.length > shown && html`<p class="more"><button onClick=${() => setShown(shown + 100)}>More policies</button>
      <span class="muted">${count(shown)} of ${count(found.length)} shown</span></p>`}`;
}

// MARK: Groups

/** @type {(page: Page, group: string) => void} */
const openPause = ({ board, changed }, group) => openDialog(`Pause group ${group}`, Form, {
  label: 'Pause', children: html`<p>No worker gets a job of this group. Posts and claimed jobs go on, and its limits stay.</p>`,
  fields: pauseFields, command: (form) => commandLine(['group', 'pause', group], { ...form, board }),
  send: (form) => post(`${boardPath(board)}/groups/pause`, { group, ...pauseTerms(form) }).then(changed),
});

/** @type {(page: Page, group: string) => void} */
const openResume = ({ board, changed }, group) => openDialog(`Resume group ${group}`, Form, {
  label: 'Resume', children: html`<p>Workers get its jobs again, within its limits.</p>`,
  command: () => commandLine(['group', 'resume', group], { board }),
  send: () => post(`${boardPath(board)}/groups/resume`, { group }).then(changed),
});

const limits = {
  group_paused: html`<${State} state="PAUSED" />`, group_limit: 'At its running limit', group_rate: 'Rate used up',
  shared_limit: 'At a shared running limit', shared_rate: 'Shared rate used up', group_order: 'Waits for its oldest job',
};

/** @type {(name: string) => string} */
const inGroup = (name) => `group=${JSON.stringify(name)}`;

/** @type {(page: Page) => Array[]} */
function groupColumns(page) {
  const { board } = page;
  const number = (label, value) => [label, (group) => (value(group)
    ? html`<a href=${stateLink(board, label.toLowerCase(), inGroup(group.group))}>${count(value(group))}</a>`
    : html`<span class="muted">0</span>`), 'number'];
  return [
    ['Group', ({ group }) => html`<a href=${linkTo(['groups'], { board, pattern: group })}>${short(group)}</a>`, 'name'],
    number('Ready', readyIn), number('Waiting', (group) => group.unclaimed - readyIn(group)),
    ...['Claimed', 'Complete', 'Trashed'].map((label) => number(label, (group) => group[label.toLowerCase()])),
    ['Limited', ({ limited_by: kind, limited_until: until, pause_reason: reason }) => kind && html`
      ${limits[kind] ?? kind}${until && html` for <${Age} at=${until} ahead />`}${reason && html`: ${short(reason)}`}`, 'wraps'],
    ['Policy', ({ policy }) => short(policy?.pattern), 'wraps'],
    ['', ({ group, limited_by: kind }) => {
      const [label, open] = kind === 'group_paused' ? ['Resume', openResume] : ['Pause', openPause];
      return html`<button class="quiet" aria-label="${label} ${escaped(group)}" onClick=${() => open(page, group)}>${label}…</button>`;
    }, 'number corner', html`<span class="unseen">Pause</span>`],
  ];
}

const shownFailures = 10;
/** No index has a group's trash, so the board's is searched, in at most this many requests. */
const mostSearches = 10;

/** @type {(path: string, signal: AbortSignal) => Promise<object[]>} */
async function readTrash(path, signal) {
  const jobs = [];
  for (let page, left = mostSearches; left && jobs.length < shownFailures && page?.cursor !== null; left -= 1) {
    page = await get(address(path, { cursor: page?.cursor, limit: shownFailures - jobs.length }), signal);
    jobs.push(...page.jobs);
  }
  return jobs;
}

/** A group's newest jobs in the trash, with their last failures. */
function Trash({ page: { board, changed }, group: { group, trashed } }) {
  const answer = useData(listPath(board, { filter: `state=trashed ${inGroup(group)}` }), 30, readTrash);
  useEffect(answer.reload, [trashed]);
  const columns = [
    ['Job', (job) => html`<${JobName} job=${job} />`, 'name'],
    ['Trashed', (job) => html`<${Age} at=${job.last_modified} /> ago`, 'number'],
    ['Last failure', (job) => html`<${Failure} text=${job.last_failure} />`, 'text'],
    ['', (job) => html`<${Retry} job=${job} changed=${changed} />`, 'number corner', html`<span class="unseen">Retry</span>`],
  ];
  return html`
    <section class="panel trash"><h2>In the trash <a href=${stateLink(board, 'trashed', inGroup(group))}>All ${count(trashed)}</a></h2>
      <${Loaded} from=${answer}>${(jobs) => (jobs.length ? html`<${Table} columns=${columns} rows=${jobs} id="uuid" />`
        : html`<p class="muted">None is among the board's newest trashed jobs.</p>`)}<//></section>`;
}

/** @param {{board: string, pattern?: string}} properties */
function PatternField({ board, pattern = '' }) {
  const [text, setText] = useState(pattern);
  useEffect(() => setText(pattern), [pattern]);
  const submit = (event) => {
    event.preventDefault();
    go(['groups'], { board, pattern: text });
  };
  return html`
    <form class="filter" onSubmit=${submit} role="search">
      <label class="wide"><span class="unseen">Pattern</span>
        <input id="filter" type="search" value=${text} onInput=${(event) => setText(event.target.value)} autocomplete="off"
          spellcheck=${false} placeholder="a group, or a prefix and *" onSearch=${submit} />
      </label>
    </form>`;
}

/** @param {{query: {board: string, pattern?: string, cursor?: string}}} properties with a group's name as the pattern, its failures too */
export function Groups({ query: { board, pattern, cursor } }) {
  const answer = useData(address(`${boardPath(board)}/groups?fresh=false`, { pattern, cursor }), 2);
  const { policies: given = [], policy_count: total } = answer.data ?? {};
  // Of many policies, a page has only those with exactly its pattern. All of them can take megabytes, so they are read less often.
  const all = useData(total > given.length && `${boardPath(board)}/groups/policies?fresh=false`, 60);
  const policies = [...given, ...all.data?.policies.filter((one) => one.pattern !== (pattern ?? '*')) ?? []];
  const page = { board, changed: answer.reload };
  const policyPage = { board, changed: () => [answer, all].forEach((one) => one.reload()) };
  const isOne = pattern && !pattern.endsWith('*');
  return html`
    <${BoardHeading} title="Groups" board=${board} boards=${useBoards().data?.boards ?? []}>
      <button onClick=${() => openPolicy(policyPage, { together: true })}>Set a shared limit</button>
      <button class="main" onClick=${() => openPolicy(policyPage, {}, policies)}>Set a policy</button><//>
    <${PatternField} board=${board} pattern=${pattern} />
    <${Loaded} from=${answer}>${({ groups, cursor: next }) => html`
      <${Policies} page=${policyPage} policies=${policies} pattern=${pattern} key="${board} ${pattern}" />
      ${all.path && html`<${Loaded} from=${all}>${() => null}<//>`}
      ${groups.length ? html`
        <section class="panel groups"><h2>${isOne ? 'Group' : pattern ? `Groups that match ${pattern}` : 'Groups'}</h2>
          <${Table} columns=${groupColumns(page)} rows=${groups} id="group" /></section>` : html`
        <${Empty} title=${pattern ? 'No group matches' : 'No groups'}><p>A group is listed while it has jobs or is paused.</p><//>`}
      ${isOne && groups[0]?.trashed > 0 && html`<${Trash} page=${page} group=${groups[0]} />`}
      <p class="more">
        ${isOne && html`<a href=${boardLink(board, inGroup(pattern))}>Its jobs</a>
          <a href=${boardLink(board, `${inGroup(pattern)} failures>=1`)}>Its failing jobs</a>`}
        ${(pattern || cursor) && html`<a href=${linkTo(['groups'], { board })}>All groups</a>`}
        ${next && html`<a href=${linkTo(['groups'], { board, pattern, cursor: next })}>Next page</a>`}
      </p>`}<//>`;
}
