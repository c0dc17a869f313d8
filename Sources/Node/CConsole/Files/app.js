// The frame around all pages: the strip that says how the cluster stands, navigation, keys.
import { render, useEffect, useRef, useState } from './preact-10.27.2-htm-3.1.1.min.js';
import { allBoards, ask, caller, get, go, isLoggedIn, isPaused, known, linkTo, loginReason, lostSince, seesCluster, settings, useBoards, useCell, useData, useRoute } from './data.js';
import { commandLine, count, html, precise } from './format.js';
import { Command, Dialogs, Empty, Field, Icon, Loaded, Notes, Problem, copyWithNote, isDialogOpen, note, openDialog, options } from './ui.js';
import { Cluster, HealthBanner, LostBanner, health, leaderOf } from './cluster.js';
import { Boards, Overview } from './overview.js';
import { Jobs, isNewestFirst, searchesDetails, stateOf } from './jobs.js';
import { Job } from './job.js';
import { Workers } from './workers.js';
import { Events } from './events.js';
import { Groups } from './groups.js';
import { Schedules } from './schedules.js';

const pages = [
  { id: 'overview', title: 'Overview', key: 'o', icon: 'M2.5 2.5h4.5v4.5H2.5zM9 2.5h4.5v4.5H9zM2.5 9h4.5v4.5H2.5zM9 9h4.5v4.5H9z', view: Overview },
  { id: 'jobs', title: 'Jobs', key: 'j', icon: 'M3 4h10M3 8h10M3 12h6', view: Jobs },
  { id: 'boards', title: 'Boards', key: 'b', icon: 'M2.5 3h11v10h-11zM2.5 6.5h11M7 6.5V13', view: Boards, isRare: true },
  { id: 'groups', title: 'Groups', key: 'r', icon: 'M2.5 6h8v7.5h-8zM5.5 6V2.5h8V10h-3', view: Groups, isOfBoard: true, isRare: true },
  { id: 'schedules', title: 'Schedules', key: 's', icon: 'M8 2.5a5.5 5.5 0 1 0 0 11a5.5 5.5 0 1 0 0-11M8 5v3l2 1.5', view: Schedules, isOfBoard: true, isRare: true },
  { id: 'workers', title: 'Workers', key: 'w', icon: 'M8 7.5a2.5 2.5 0 1 0 0-5a2.5 2.5 0 1 0 0 5M3 13.5c0-3 2-4 5-4s5 1 5 4', view: Workers, isRare: true },
  { id: 'events', title: 'Events', key: 'e', icon: 'M2 8h3l2-5l3 10l2-5h2.5', view: Events },
  { id: 'cluster', title: 'Cluster', key: 'c', icon: 'M8 2v4M8 6L3.5 11.5M8 6l4.5 5.5M6.5 2h3v3h-3zM2 11h3v3H2zM11 11h3v3h-3z', view: Cluster },
];

// MARK: Settings

const themes = { system: 'System', light: 'Light', dark: 'Dark' };
const applyTheme = () => { document.documentElement.dataset.theme = settings.get('theme') ?? 'system'; };

/** A choice that this browser keeps; the first is the default. */
function Setting({ name, label, of }) {
  const [chosen, setChosen] = useState(settings.get(name) ?? Object.keys(of)[0]);
  const choose = (value) => {
    settings.set(name, value);
    setChosen(value);
    applyTheme();
  };
  return html`<${Field} label=${label} tag="select" value=${chosen} set=${choose}>${options(Object.entries(of))}<//>`;
}

// MARK: Keys

const keys = [
  ['/', 'Go to the filter'], ['g then o, j, b, r, s, w, e, c', 'Overview, jobs, boards, groups, schedules, workers, events, cluster'],
  ['j, k', 'Next and previous row'], ['Enter', 'Open the row'], ['x', 'Select the row'], ['p', 'Stop or resume live updates'],
  ['y', 'Copy the command for this page'], ['?', 'This list'],
];

const Help = ({ close }) => html`
  <dl class="keys">${keys.map(([key, text]) => html`<div><dt><kbd>${key}</kbd></dt><dd>${text}</dd></div>`)}</dl>
  <${Setting} name="keys" label="Shortcuts" of=${{ on: 'On', off: 'Off' }} />
  <${Setting} name="theme" label="Colours" of=${themes} />
  <p class="muted">Times are in this browser's time zone. <a href="openapi.json">HTTP API (OpenAPI)</a></p>
  <div class="buttons"><button class="main" onClick=${close}>Close</button></div>`;

const openHelp = () => openDialog('Keys and settings', Help);

function moveRow(step) {
  const links = [...document.querySelectorAll('main tbody th a:first-of-type')];
  const row = document.activeElement?.closest('tbody tr');
  const index = links.findIndex((link) => link.closest('tr') === row);
  links[index < 0 ? 0 : Math.min(links.length - 1, Math.max(0, index + step))]?.focus();
}

/** The command that shows the same as a page. */
function commandOf({ page, rest, query: { board, filter, from, job, pattern, name, stored } }) {
  const isAll = board === allBoards;
  if (job) return commandLine([page === 'jobs' ? 'show' : 'history', job], { board: !isAll && board });
  if (page === 'jobs' && rest.length) return commandLine(['show', rest[1]], { board: rest[0] });
  if (page === 'jobs') return commandLine(['list', filter], { stored: Boolean(stored), newest: !stored && isNewestFirst(filter), 'all-boards': isAll, board: !isAll && board });
  if (page === 'events') return commandLine(['watch', filter], { board, 'all-boards': !board, from });
  if (page === 'groups') return commandLine(['group', 'list', pattern], { board });
  if (page === 'schedules') return commandLine(['schedule', name ? 'show' : 'list', name], { board });
  return commandLine({ workers: ['entities'], cluster: ['status'] }[page] ?? ['board', 'list']);
}

/** Stands in for bulk operations, which refuse to search details. It is kept apart from the page's command, which changes nothing. */
function Pipe({ page, query: { board, filter, only, stored } }) {
  const state = stateOf(filter) ?? '';
  const verb = state === 'TRASHED' ? 'restore' : !/TRASHED|COMPLETE/.test(state) && 'cancel';
  // It would take more jobs than the tabs with `only` show.
  if (page !== 'jobs' || !searchesDetails(filter) || !verb || only || stored) return null;
  // Lines of JSON name each job's board.
  const [from, format, to] = board === allBoards ? [{ 'all-boards': true }, 'jsonl', {}] : [{ board }, 'id', { board }];
  return html`<span class="muted">To ${verb} every match</span>
    <${Command} text="${commandLine(['list', filter], from)} -o ${format} | ${commandLine([verb], to)} -" />`;
}

/** Single keys, unless something is being typed. None of them changes a job. */
function useKeys(route) {
  const current = useRef(route);
  current.current = route;
  useEffect(() => {
    let isGoing = false;
    const press = (event) => {
      const { target, key } = event;
      const types = target.closest('input:not([type=checkbox]), textarea, select');
      if (key === 'Escape' && types) return target.blur();
      if (event.ctrlKey || event.metaKey || event.altKey || types || isDialogOpen() || settings.get('keys') === 'off') return undefined;
      const page = isGoing && pages.find((one) => one.key === key);
      isGoing = key === 'g';
      const actions = {
        '/': () => document.getElementById('filter')?.focus(), j: () => moveRow(1), k: () => moveRow(-1),
        x: () => target.closest('tr')?.querySelector('input[type=checkbox]')?.click(),
        p: () => isPaused.set(!isPaused.value), y: () => copyWithNote(commandOf(current.current)), '?': openHelp,
      };
      const action = page ? () => go([page.id]) : actions[key];
      if (!action) return undefined;
      event.preventDefault();
      return action();
    };
    document.addEventListener('keydown', press);
    return () => document.removeEventListener('keydown', press);
  }, []);
}

// MARK: Login. The page reloads when the caller changes, so that none of the previous caller's data remains.

const logOut = () => ask('v1/logout', { method: 'POST' }).then(() => location.reload(), (error) => note(error.message, { isBad: true }));

async function logIn(token) {
  const { principal } = JSON.parse(await ask('v1/login', { method: 'POST', body: JSON.stringify({ token }) }));
  const kept = await get('v1/whoami').catch((error) => { if (error.code !== 'unauthorized') throw error; });
  if (kept?.principal !== principal) throw new Error('The browser did not keep the login cookie. Allow cookies, and use https.');
  location.reload();
}

function Login({ reason }) {
  const [error, setError] = useState(null);
  const [isBusy, setBusy] = useState(false);
  const field = useRef(null);
  const allowsAnonymous = useData('anonymous', 0, () => ask('v1/whoami', { credentials: 'omit' })).data;
  useEffect(() => {
    document.title = 'Log in · jobboard';
    field.current?.focus();
  }, []);
  async function submit(event) {
    event.preventDefault();
    setError(null);
    setBusy(true);
    await logIn(field.current.value.trim()).catch(setError);
    field.current.value = '';
    field.current.focus();
    setBusy(false);
  }
  return html`
    <main class="login">
      <form class="panel sheet" method="post" onSubmit=${submit}>
        <h1>Log in to jobboard</h1>
        ${isLoggedIn() && html`<p role="status">You were logged out: ${reason}</p>`}
        ${isSecureContext ? html`
          <input hidden autocomplete="username" value="jobboard" />
          <label class="field"><span>Token</span>
            <input ref=${field} type="password" name="password" autocomplete="current-password" required /></label>
          ${error && html`<${Problem} error=${error} />`}
          <button class="main" disabled=${isBusy}>Log in</button>
          <p class="muted">An operator creates tokens with <code>jobboard tokens add</code>.</p>` : html`
          <p>Login needs https, because this connection would expose your token.
            ${' '}<a href=${location.href.replace('http:', 'https:')}>Open this page with https</a></p>`}
        ${allowsAnonymous && html`<button type="button" onClick=${logOut}>Continue without logging in</button>`}
      </form>
    </main>
    <${Notes} />`;
}

const Account = () => (isLoggedIn()
  ? html`<b class="principal" title="${caller.principal}: ${caller.roles.join(', ')}">${caller.principal}</b>
    <button class="quiet" onClick=${logOut}>Log out</button>`
  : caller.principal && html`<button class="quiet" onClick=${() => loginReason.set('')}>Log in</button>`);

/** Follows who the caller is: another tab may log in, and an operator may change the roles. */
function Identified() {
  const first = useRef(null);
  const { data, error } = useData('v1/whoami', first.current?.principal === null ? null : 5);
  first.current ??= data;
  Object.assign(caller, first.current);
  useEffect(() => { if (JSON.stringify(data) !== JSON.stringify(first.current)) location.reload(); }, [data]);
  return (data || error) && html`<${App} key=${Boolean(data)} />`;
}

/** The form replaces everything else, which ends all polling and streams. */
function Root() {
  const reason = useCell(loginReason);
  return reason === null ? html`<${Identified} />` : html`<${Login} reason=${reason} />`;
}

// MARK: The frame

function Navigation({ page }) {
  const [isOpen, setOpen] = useState(false);
  useEffect(() => setOpen(false), [page]);
  const link = (one) => html`
    <a href=${`#/${one.id}`} class=${one.isRare ? 'rare' : ''} aria-current=${one.id === page ? 'page' : undefined} title="g ${one.key}">
      <${Icon} path=${one.icon} /><span>${one.title}</span></a>`;
  return html`
    <nav class="pages ${isOpen ? 'open' : ''}" aria-label="Pages">
      ${pages.map(link)}
      <button class="more-pages" aria-expanded=${isOpen} onClick=${() => setOpen(!isOpen)}>
        <${Icon} path="M3 8h.01M8 8h.01M13 8h.01" /><span>More</span></button>
    </nav>`;
}

function Strip({ nodes, commit, state, page }) {
  const paused = useCell(isPaused);
  const leader = nodes && leaderOf(nodes);
  return html`
    <header>
      <a class="name" href="#/overview">${nodes?.find((node) => node.status)?.status.cluster ?? 'jobboard'}</a>
      ${state.word && html`<a class="lamp ${state.level}" href="#/cluster"><i aria-hidden="true" />${state.word}</a>`}
      <${Navigation} page=${page} />
      <span class="facts muted">
        ${leader && html`<span>leader <b>${leader.node}</b></span><span>term ${count(leader.status.term)}</span>`}
        ${commit && html`<span title="Write latency: the 99th percentile over the last few seconds">commit ${precise(commit)}</span>`}
      </span>
      <button class="quiet live ${paused ? 'paused' : state.word === 'Disconnected' ? 'old' : ''}" aria-pressed=${paused} onClick=${() => isPaused.set(!paused)}
        title=${paused ? 'Live updates are off (p)' : 'Live updates are on (p)'}>
        <span aria-hidden="true">${paused ? '‖' : '●'}</span> ${paused ? 'Stopped' : 'Live'}</button>
      <button class="quiet" aria-label="Keys and settings" title="Keys and settings (?)" onClick=${openHelp}>?</button>
      <${Account} />
    </header>`;
}

/** What each page leaves out for a caller that is limited to boards. */
const omissions = {
  overview: 'Charts, the latest failures and the cluster\'s health need access to all boards.', boards: 'Other boards are not listed.',
  workers: 'Heartbeats need access to all boards, so "Last seen" counts only claims.', events: 'Events are shown for one board at a time.',
};

const Limits = ({ page }) => html`
  <p class="muted limits">${caller.principal} is limited to ${caller.boards.length > 5 ? `${count(caller.boards.length)} boards` : caller.boards.join(', ')}.
    ${' '}${omissions[page]}</p>`;

const NoRead = () => html`
  <h1 class="unseen">No access</h1>
  <${Empty} title="${caller.principal} may not read">
    <p>The console needs the role <code>read</code> or <code>admin</code>. Log in with a token that has one of them.</p><//>`;

/** Goes on to the last board that was looked at if it has groups or schedules, or else to the one with the most. */
function FirstBoard({ page, query }) {
  const answer = useBoards();
  useEffect(() => {
    const rank = (one) => (one[page.id] && one.board === settings.get('board') ? Infinity : one[page.id] ?? 0);
    const [first] = answer.data?.boards.toSorted((one, other) => rank(other) - rank(one)) ?? [];
    if (answer.data) location.replace(linkTo([page.id], { ...query, board: first?.board ?? 'default' }));
  }, [answer.data]);
  return html`<h1>${page.title}</h1><${Loaded} from=${answer}>${() => null}<//>`;
}

function App() {
  const route = useRoute();
  if (route.page === 'events' && caller.boards) route.query.board ||= caller.boards[0];
  const mayRead = caller.roles.includes('read');
  // The other pages' commands involve all boards.
  const hasCommand = seesCluster() || (mayRead && ['jobs', 'events', 'groups', 'schedules'].includes(route.page) && route.query.board !== allBoards);
  const since = useCell(lostSince);
  const cluster = useData(seesCluster() && 'v1/cluster/nodes', 2).data;
  const nodes = cluster?.nodes;
  const main = useRef(null);
  useKeys(route);
  if (nodes) known.nodes = nodes;
  const state = health(nodes, since);
  const page = pages.find((one) => one.id === route.page);
  const isJob = route.page === 'jobs' && route.rest.length === 2;
  const place = isJob ? route.rest.join('/') : route.page;
  useEffect(() => {
    document.title = `${isJob ? `Job ${route.rest[1].slice(0, 8)}` : page?.title ?? 'Not found'} · jobboard`;
    scrollTo(0, 0);
    // So that the next Tab leads into the new page, and a screen reader begins there.
    if (main.current !== document.activeElement && place !== 'overview') main.current.focus({ preventScroll: true });
  }, [place]);
  return html`
    <a class="skip" href="#main" onClick=${(event) => { event.preventDefault(); main.current.focus(); }}>Skip to content</a>
    <${Strip} nodes=${nodes} commit=${cluster?.commit_p99_ms} state=${state} page=${route.page} />
    <${LostBanner} />
    <${HealthBanner} state=${state} />
    <main id="main" tabindex="-1" ref=${main} class=${since === null ? '' : 'old'}>
      ${mayRead && caller.boards && html`<${Limits} page=${route.page} />`}
      ${!mayRead ? html`<${NoRead} />` : isJob ? html`<${Job} key=${place} board=${route.rest[0]} id=${route.rest[1]} />`
        : page ? html`<${page.isOfBoard && !route.query.board ? FirstBoard : page.view} page=${page} key=${page.id} query=${route.query} cluster=${cluster} state=${state} />`
        : html`<${Empty} title="Page not found"><p><a href="#/overview">Overview</a></p><//>`}
      ${hasCommand && html`<footer><span class="muted">Equivalent command <kbd>y</kbd></span><${Command} text=${commandOf(route)} />
        <${Pipe} ...${route} />
        ${isLoggedIn() && html`<span class="muted">Commands need <code>JOBBOARD_TLS_CA</code> and <code>JOBBOARD_TOKEN_FILE</code>.</span>`}</footer>`}
    </main>
    <${Notes} />
    <${Dialogs} />`;
}

applyTheme();
render(html`<${Root} />`, document.getElementById('app'));
