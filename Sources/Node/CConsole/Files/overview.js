// How things stand at a glance, what needs attention, and all boards with their counters.
import { allBoards, boardLink, caller, isLoggedIn, linkTo, stateLink, useBoards, useData, useRecent, waitOf } from './data.js';
import { count, html, plural, rate, span } from './format.js';
import { Chart, Sparkline } from './charts.js';
import { Age, Command, Empty, Failure, JobName, Loaded, Sign, Table } from './ui.js';
import { readyOf, suspendedOf, waitingOf } from './states.js';
import { readTroubles } from './schedules.js';
import { readLatest } from './events.js';
import { openPause, openPost, openResume } from './actions.js';

/** Above this age of the oldest ready job a board is marked: its workers can't keep up, or there are none. */
const longWait = 300000;
const shownBoards = 12;

// MARK: Boards

const pauseText = ({ paused }) => paused && `${paused.in && paused.out ? 'posts and claims' : paused.in ? 'posts' : 'claims'} paused`;

const number = (label, value) => [
  label, (board) => (value(board) ? html`<a href=${stateLink(board.board, label.toLowerCase())}>${count(value(board))}</a>` : html`<span class="muted">0</span>`),
  `number ${label.toLowerCase()}`,
];

const columnsFor = (boards) => [
  ['Board', (board) => html`
    <a href=${boardLink(board.board)}>${board.board}</a>
    ${board.paused && html` <span class="state paused"><${Sign} state="PAUSED" /> ${pauseText(board)}</span>`}
    ${board.paused_names > 0 && html` <a class="state paused" href=${boardLink(board.board)}><${Sign} state="PAUSED" /> ${plural(board.paused_names, 'name')} paused</a>`}
    ${board.held > 0 && html` <a class="state held" href=${stateLink(board.board, 'held')}>
      <${Sign} state="HELD" /> ${count(board.held)} held</a>`}`, 'name'],
  number('Ready', readyOf),
  number('Waiting', waitingOf),
  ...(boards.some(suspendedOf) ? [number('Suspended', suspendedOf)] : []),
  number('Claimed', (board) => board.claimed),
  number('Trashed', (board) => board.trashed),
  ['Oldest ready', (board) => html`<span class=${waitOf(board) > longWait ? 'late' : ''}>${span(waitOf(board))}</span>`, 'number'],
  ['Posted/s', (board) => rate(board.posted), 'number'],
  ['Consumed/s', (board) => rate(board.consumed), 'number'],
];

const flowColumns = ['Groups', 'Schedules'].map((label) => [label, (board) => {
  const page = label.toLowerCase(), total = count(board[page] ?? 0);
  return html`<a href=${linkTo([page], { board: board.board })} aria-label="${total} ${page} of ${board.board}">${total}</a>`;
}, 'number']);

export function Boards({ query }) {
  const answer = useBoards(query.cursor);
  const flow = ['', ({ board, paused }) => html`
    <button class="quiet" aria-label="${paused ? 'Resume' : 'Pause'} ${board}"
      onClick=${() => (paused ? openResume(board, null, answer.reload) : openPause(board, answer.reload))}>${paused ? 'Resume…' : 'Pause…'}</button>`,
  'number corner', html`<span class="unseen">Pause</span>`];
  return html`
    <div class="heading"><h1>Boards</h1><button class="main" onClick=${() => openPost()}>Post a job</button></div>
    <${Loaded} from=${answer}>${({ boards, cursor }) => (boards.length
      ? html`<section class="panel"><${Table} columns=${[...columnsFor(boards), ...flowColumns, flow]} rows=${boards} id="board" /></section>
        ${cursor && html`<p class="more"><a href=${linkTo(['boards'], { cursor })}>More boards</a></p>`}`
      : html`<${Empty} title="There are no boards yet"><p>A board is created when its first job is posted.</p><//>`)}
    <//>`;
}

// MARK: Overview

/**
 * What a person should look at, the most urgent first.
 * @returns {{text: string, detail: string, href: string}[]}
 */
function findings(boards, nodes, state, recent, schedules) {
  const found = [];
  const add = (text, detail, href = '#/cluster') => found.push({ text, detail, href });
  if (state.level !== 'good') add(state.word, 'see the status of each node');
  for (const { node, status } of nodes) {
    if (!status) continue;
    const missing = status.repair.missing_blocks;
    if (missing) add(`Node ${node} is repairing its log`, `${plural(missing, 'block')} missing`);
    if (status.headroom !== 'ample') add(`The disk of node ${node} is filling up`, `disk space: ${status.headroom}`);
    const silent = status.members.filter((member) => member.reachable && !member.datagrams);
    if (silent.length) add(`No datagrams reach node ${node}`, `from node ${silent.map((member) => member.node).join(', ')}; elections are slower`);
  }
  for (const board of boards.filter((one) => one.paused).slice(0, 5)) {
    add(`${board.board}: ${pauseText(board)}`, `${plural(board.unclaimed, 'job')} unclaimed`, boardLink(board.board));
  }
  for (const { board, held } of boards.filter((one) => one.held).slice(0, 5)) {
    add(`${board}: ${plural(held, 'job')} held`, "workers can't go on", stateLink(board, 'held'));
  }
  for (const board of boards.filter((one) => waitOf(one) > longWait).sort((one, other) => waitOf(other) - waitOf(one)).slice(0, 5)) {
    add(`${board.board}: a job has been ready for ${span(waitOf(board))}`,
      board.paused_names > 0 ? `${plural(board.paused_names, 'job name')} paused`
        : board.claimed ? `${plural(board.claimed, 'job')} claimed` : 'no job on this board is claimed', stateLink(board.board, 'ready'));
  }
  found.push(...schedules);
  const trashed = Math.round((recent.trashed ?? []).reduce((total, value) => total + value, 0) * recent.pause / 1000);
  if (trashed) {
    add(`${plural(trashed, 'job')} trashed in the last hour`, 'they failed too often, expired, or were trashed manually', stateLink(allBoards, 'trashed'));
  }
  return found;
}

const Attention = ({ items }) => html`
  <section class="panel attention">
    <h2>Needs attention</h2>
    ${items.length
      ? html`<ul>${items.map((item) => html`<li><a href=${item.href}>${item.text}</a><span class="muted">${item.detail}</span></li>`)}</ul>`
      : html`<p class="muted"><${Sign} state="COMPLETE" /> Nothing. Jobs move${!caller.boards && ', all nodes are well'}.</p>`}
  </section>`;

function Figures({ boards, recent }) {
  const sum = (value) => count(boards.reduce((total, board) => total + value(board), 0));
  const latest = (name) => rate(caller.boards ? boards.reduce((total, board) => total + board[name], 0) : recent[name]?.at(-1));
  const waits = boards.map(waitOf).filter((wait) => wait !== null);
  const figures = [
    ['Ready', sum(readyOf), recent.jobs_ready, 'Jobs that can be claimed now'],
    ['Waiting', sum(waitingOf), recent.jobs_waiting, 'Delayed, paused, in backoff, limited by their groups, or waiting for other jobs'],
    ...(boards.some(suspendedOf) ? [['Suspended', sum(suspendedOf), recent.jobs_suspended, 'Waiting for a time, a signal or their children']] : []),
    ['Claimed', sum((board) => board.claimed), recent.jobs_claimed, 'Jobs that workers have claimed'],
    ['Trashed', sum((board) => board.trashed), recent.jobs_trashed, 'Failed too often, expired, or trashed manually'],
    ['Posted/s', latest('posted'), recent.posted, 'Jobs posted per second', '#/events?show=Posted'],
    ['Consumed/s', latest('consumed'), recent.consumed, 'Jobs consumed per second', stateLink(allBoards, 'complete')],
    ['Oldest ready', span(waits.length ? Math.max(...waits) : null), recent.oldest_ready_ms, 'How long the first job in line has been ready', '#/boards'],
  ];
  const states = figures.findIndex(([label]) => label === 'Posted/s');
  return html`
    <section class="figures" aria-label="Jobs on all boards">
      ${figures.map(([label, value, values, title, href = stateLink(allBoards, label.toLowerCase())], index) => html`
        <a class="figure ${index < states ? label.toLowerCase() : 'muted'}" href=${href} title=${title}>
          <span class="label">${index < states && html`<${Sign} state=${label.toUpperCase()} />`} ${label}</span>
          <span class="value">${value}</span>
          <${Sparkline} values=${values} />
        </a>`)}
    </section>`;
}

function Failures() {
  const { data } = useData('v1/events?kinds=FAILED,LEASE_EXPIRED,TRASHED', 5, readLatest);
  return html`
    <section class="panel">
      <h2>Latest failures <a href=${stateLink(allBoards, 'trashed')}>Retry from the trash</a></h2>
      ${data?.events.length ? html`
        <ul class="failures">${data.events.slice(-8).reverse().map((event) => html`
          <li key=${event.position}>
            <span><${JobName} job=${event} /></span> <span class="muted"><${Age} at=${event.at} /></span>
            <${Failure} text=${event.event === 'LEASE_EXPIRED' ? `lease of ${event.owner} expired` : event.failure ?? 'trashed'} />
          </li>`)}
        </ul>` : data && html`<p class="muted">No recent failures.</p>`}
    </section>`;
}

function Welcome() {
  const needsToken = isLoggedIn() || (caller.principal && !['post', 'work'].every((role) => caller.roles.includes(role)));
  const isSecure = needsToken || location.protocol === 'https:';
  const base = `${isSecure ? 'https' : 'http'}://${location.host}${location.pathname}v1/boards/default`;
  const credentials = `${isSecure ? '--cacert ca.pem ' : ''}${needsToken ? "-H @<(sed 's/^/Authorization: Bearer /' my.token) " : ''}`;
  const send = (verb, body) => `curl -s ${credentials}-H 'Content-Type: application/json' -d '${body}' ${base}/${verb}`;
  return html`
    <section class="panel welcome">
      <h1>The board is empty</h1>
      <p>Post a job, claim it, and consume it when the work is done:</p>
      <ol>
        <li><${Command} text=${send('jobs', '{"name": "resize", "details": {"width": 640}}')} /></li>
        <li><${Command} text=${send('claim', '{"who": "me", "lease_ms": 600000}')} /></li>
        <li><${Command} text=${send('jobs/UUID/consume', '{"who": "me"}')} /></li>
      </ol>
      ${isSecure && html`<p class="muted"><code>ca.pem</code> is the cluster's certificate authority.
        ${needsToken && html` <code>my.token</code> is a file with a token that has the roles post and work.`}</p>`}
      <p><button class="main" onClick=${() => openPost()}>Post a job from here</button></p>
    </section>`;
}

export function Overview({ cluster, state }) {
  const answer = useBoards();
  const recent = useRecent();
  const timed = answer.data?.boards.filter((one) => one.schedules) ?? [];
  const schedules = useData(timed.length > 0 && `troubles/${timed.map((one) => one.board)}`, 10, (_, signal) => readTroubles(timed, signal)).data ?? [];
  return html`
    <${Loaded} from=${answer}>${({ boards, position }) => {
      if (!boards.length && !position) return html`<${Welcome} />`;
      const shown = boards.toSorted((one, other) => (waitOf(other) ?? -1) - (waitOf(one) ?? -1) || other.claimed - one.claimed).slice(0, shownBoards);
      // Rows that change places would be hard to read.
      if (boards.length <= shownBoards) shown.sort((one, other) => (one.board < other.board ? -1 : 1));
      const attention = html`<${Attention} items=${findings(boards, cluster?.nodes ?? [], state, recent, schedules)} />`;
      return html`
        <h1 class="unseen">Overview</h1>
        <${Figures} boards=${boards} recent=${recent} />
        ${!caller.boards && html`<div class="charts">
          <${Chart} title="Jobs per second" times=${recent.at} series=${[
            { label: 'posted', state: 'ready', isFilled: true, values: recent.posted },
            { label: 'consumed', state: 'complete', values: recent.consumed },
            { label: 'failed', state: 'trashed', values: recent.failed },
          ]} />
          <${Chart} title="Jobs on the boards" times=${recent.at} isStacked series=${[
            { label: 'claimed', state: 'claimed', values: recent.jobs_claimed },
            { label: 'ready', state: 'ready', values: recent.jobs_ready },
            { label: 'waiting', state: 'waiting', values: recent.jobs_waiting },
            ...(recent.jobs_suspended?.some(Boolean) ? [{ label: 'suspended', state: 'suspended', values: recent.jobs_suspended }] : []),
          ]} />
          ${attention}
        </div>`}
        <div class="columns">
          <section class="panel">
            <h2>Boards ${boards.length > shownBoards && html`<span class="muted">${shownBoards} of ${count(boards.length)}, longest wait first</span>`}</h2>
            <${Table} columns=${columnsFor(boards)} rows=${shown} id="board" />
          </section>
          ${caller.boards ? attention : html`<${Failures} />`}
        </div>`;
    }}<//>`;
}
