// How the cluster stands: in the strip above all pages, as a banner where something is wrong, and node by node on a page of its own.
// And the way to another node when the one that served the page is gone.
import { useEffect, useState } from './preact-10.27.2-htm-3.1.1.min.js';
import { caller, known, lostSince, seesCluster, useCell, useRecent } from './data.js';
import { bytes, clock, count, html, plural, precise } from './format.js';
import { Empty, Facts, Skeleton } from './ui.js';
import { Chart } from './charts.js';

/** The node that leads, as far as it says so itself. Two may, for a moment: the newer term counts. */
export const leaderOf = (nodes) =>
  nodes.filter((node) => node.status?.role === 'leader').sort((one, other) => other.status.term - one.status.term)[0];

const archiveParts = [['finished', 'finished jobs'], ['events', 'events']];

const positions = (ranges) => `positions ${ranges.slice(0, 4).map(({ first, last }) => `${first} to ${last}`).join(', ')}`
  + (ranges.length > 4 ? ` and ${plural(ranges.length - 4, 'more range')}` : '');

/**
 * What is wrong with the cluster's archive, as a node sees it; the worst first.
 * @returns {{level: 'warning'|'bad', word: string, text: string}[]}
 */
export function archiveTroubles(status) {
  const parts = archiveParts.map(([key, name]) => ({ name, ...status?.archive?.[key] }));
  const each = (level, word, isSo, text) => parts.filter(isSo).map((part) => ({ level, word, text: text(part) }));
  const amount = (part, number) => `the ${part.name} of ${plural(number, 'position')}`;
  return [
    ...each('bad', 'Archive damaged', (part) => part.unacknowledged > 0, (part) => `No member has the ${part.name} of ${
      positions(part.lost_ranges)}. This is shown until you run 'jobboard acknowledge-loss'.`),
    ...each('bad', 'Archive full', (part) => part.cluster_short_of_space,
      (part) => `No reachable node has room to spare for ${part.name}, so posts will be refused.`),
    ...each('bad', 'Archive unavailable', (part) => part.unavailable > 0,
      (part) => `Only silent members may have ${amount(part, part.unavailable)}.`),
    ...each('warning', 'Overloaded', (part) => part.holds_back_writes,
      () => 'Posts and consumes are held back, since too few nodes can store the archive.').slice(0, 1),
    ...each('warning', 'Few copies', (part) => part.under_replicated > 0,
      (part) => `Fewer than a majority of the voters have ${amount(part, part.under_replicated)}.`),
  ];
}

/** Why a node is sick, as it says itself or else as the leader says; undefined if it isn't. */
function sicknessOf(node, leader) {
  const among = (status) => status?.sick?.find((sick) => sick.node === node.node)?.description;
  return among(node.status) ?? among(leader?.status);
}

/**
 * What the lamp shows.
 * @returns {{level: 'good'|'warning'|'bad', word: string, text: ?string}} `text`: for the banner
 */
export function health(members, since) {
  if (since !== null) return { level: 'bad', word: 'Disconnected' };
  if (!seesCluster()) return { level: 'good', word: '' };
  if (!members) return { level: 'warning', word: 'Connecting' };
  const nodes = members.filter((node) => node.voter);
  const working = nodes.filter((node) => node.status && node.status.role !== 'repairing');
  const leader = leaderOf(members);
  if (working.length * 2 <= nodes.length) {
    return {
      level: 'bad', word: 'No quorum',
      text: `Only ${working.length} of ${nodes.length} nodes ${working.length === 1 ? 'is up' : 'are up'}. Until there is a majority, jobs can't be posted, `
        + 'claimed or consumed; this page shows this node\'s data, which may be stale.',
    };
  }
  if (!leader) return { level: 'warning', word: 'No leader', text: 'The nodes are electing a leader. Requests wait until there is one.' };
  const memory = leader.status.memory;
  if (memory && memory.refused !== 'nothing') {
    return { level: 'bad', word: 'Read-only', text: `The memory is nearly used up: ${memory.summary}. To go on, ${memory.remedy}.` };
  }
  const [problem] = leader.status.backlog?.problems ?? [];
  if (problem) {
    const word = leader.status.backlog.refused === 'nothing' ? 'Jobs held' : 'Read-only';
    return { level: 'bad', word, text: `${problem[0].toUpperCase()}${problem.slice(1)}.` };
  }
  if (leader.status.read_only) {
    return {
      level: 'bad', word: 'Read-only',
      text: `Posts are refused because ${leader.status.short_of_memory ? 'memory' : 'disk space'} is nearly used up. `
        + 'Claims and consumes still work, and free up space.',
    };
  }
  const [trouble] = archiveTroubles(leader.status);
  if (trouble?.level === 'bad') return trouble;
  const sick = working.filter((node) => sicknessOf(node, leader));
  if (sick.length > 0) {
    return { level: 'warning', word: 'Degraded', text: sick.map((node) => `Node ${node.node} is sick: ${sicknessOf(node, leader)}.`).join(' ') };
  }
  const copying = working.find((node) => node.status.backlog?.missing > 0);
  if (copying) {
    const jobs = plural(copying.status.backlog.missing, 'job');
    return { level: 'warning', word: 'Degraded', text: `Node ${copying.node} is copying the arguments of ${jobs} from the other nodes.` };
  }
  if (working.length < nodes.length) {
    const others = nodes.filter((node) => !working.includes(node)).map((node) => node.node);
    return {
      level: 'warning', word: 'Degraded',
      text: `Node ${others.join(' and ')} ${others.length > 1 ? 'are' : 'is'} not participating. `
        + `The cluster works as long as ${plural(Math.floor(nodes.length / 2) + 1, 'node')} are up.`,
    };
  }
  return trouble ?? { level: 'good', word: 'OK' };
}

export const HealthBanner = ({ state }) => (state.text
  ? html`<div class="banner ${state.level}" role="status"><p><b>${state.word}.</b> ${state.text} <a href="#/cluster">Cluster</a></p></div>`
  : null);

// MARK: Another node

const consoleOf = (node) => (node.http_address && node.http_address !== location.host ? `${location.protocol}//${node.http_address}/` : null);

/** The first of the other nodes that answers. Its answer can't be read from here, and need not be. */
const findOther = (signal) => Promise.any(known.nodes.filter(consoleOf).map(async (node) => {
  await fetch(`${consoleOf(node)}livez`, { mode: 'no-cors', cache: 'no-store', signal });
  return node;
}));

/** Shown while the node does not answer: looks for another one, and continues there unless told not to. */
export function LostBanner() {
  const since = useCell(lostSince);
  const [other, setOther] = useState(null);
  const [seconds, setSeconds] = useState(null);
  useEffect(() => {
    setOther(null);
    setSeconds(null);
    if (since === null) return undefined;
    const abort = new AbortController();
    const look = async () => {
      try {
        setOther(await findOther(abort.signal));
        setSeconds(4);
      } catch {
        if (!abort.signal.aborted) setTimeout(look, 2000);
      }
    };
    // A node that restarts is back soon, and a single lost request means nothing.
    const timer = setTimeout(look, 1500);
    return () => {
      clearTimeout(timer);
      abort.abort();
    };
  }, [since]);
  const address = other && consoleOf(other) + location.hash;
  useEffect(() => {
    if (seconds === null) return undefined;
    if (seconds === 0) return void location.assign(address);
    const timer = setTimeout(setSeconds, 1000, seconds - 1);
    return () => clearTimeout(timer);
  }, [seconds]);
  if (since === null) return null;
  return html`
    <div class="banner bad" role="alert">
      <p>
        <b>This node has not responded since ${clock(since)}.</b> The data below is from that time.
        ${' '}${!other ? seesCluster() && 'Looking for another node…'
          : seconds === null ? html`<a href=${address}>Continue on node ${other.node}</a>`
          : html`Node ${other.node} is responding; switching to it in ${seconds} s.`}
      </p>
      ${other && seconds !== null && html`
        <button onClick=${() => setSeconds(0)}>Switch now</button>
        <button onClick=${() => setSeconds(null)}>Stay here</button>`}
    </div>`;
}

// MARK: The page

/** Budgets that are used by at least this part are shown. */
const highUse = 0.5;

function facts(node, leader) {
  const { status } = node;
  const { repair, members } = status;
  const lag = leader && leader.status.commit - status.applied;
  const silent = members.filter((member) => !member.reachable);
  const noDatagrams = members.filter((member) => member.reachable && !member.datagrams);
  const list = (some) => `node ${some.map((member) => member.node).join(', ')}`;
  const parts = Object.values(status.archive ?? {});
  const lacking = status.backlog ? status.backlog.missing + status.backlog.lost : 0;
  const damage = [repair.missing_blocks && plural(repair.missing_blocks, 'block'), lacking && `details of ${plural(lacking, 'job')}`]
    .filter(Boolean).join(' and ');
  const archive = [['backlogged', 'disk behind or failing'], ['short_of_space', 'short of space'], ['missing', 'copying']]
    .filter(([key]) => parts.some((part) => part[key])).map(([, words]) => words);
  const sickness = sicknessOf(node, leader);
  return [
    sickness !== undefined && ['Sick', sickness, true],
    ['Log applied', count(status.applied)],
    // What is in flight at this moment is no lag.
    node !== leader && ['Behind the leader', lag === undefined ? 'unknown' : lag > 100 ? plural(lag, 'entry', 'entries') : 'no', lag > 1000],
    ['Log on disk', `${bytes(status.stored_bytes)} in ${bytes(status.disk_bytes)}`],
    ['Snapshot', status.snapshot_index ? `up to entry ${count(status.snapshot_index)}` : 'none yet'],
    ['Disk space', status.headroom, status.headroom !== 'ample'],
    ['Slowest syncs (p99)', precise(status.sync_p99_microseconds / 1000), status.sync_p99_microseconds > 100000],
    ['Damage', damage ? `${damage} missing` : 'none', Boolean(damage)],
    archive.length > 0 && ['Archive', archive.join(', '), true],
    repair.repaired_blocks > 0 && ['Repaired', plural(repair.repaired_blocks, 'block')],
    silent.length > 0 && ['No contact with', list(silent), true],
    noDatagrams.length > 0 && ['No datagrams from', list(noDatagrams), true],
    ...Object.entries(status.budgets).filter(([, { used, limit }]) => limit && used / limit >= highUse)
      .map(([name, { used, limit }]) => [name, `${Math.round((100 * used) / limit)} % used`, true]),
  ];
}

function Node({ node, leader }) {
  const { status } = node;
  const role = status?.role === 'follower' && !node.voter ? 'not voting' : status?.role ?? 'no answer';
  const origin = consoleOf(node);
  return html`
    <section class="panel node ${role.replace(' ', '-')}">
      <h2>Node ${node.node} <span class="role">${role === 'leader' && html`<span aria-hidden="true">★ </span>`}${role}</span></h2>
      <p class="muted">${node.client_address}${origin && html` · <a href="${origin}#/cluster">its console</a>`}</p>
      ${!status ? html`<p class="late">Not reachable from this node.</p>`
        : role === 'repairing' ? html`
          <p class="late">${status.repair.reason ?? 'Repairing its data before it rejoins.'}</p>
          <p>${plural(status.repair.missing_blocks, 'block')} missing${status.repair.awaiting_peers.length > 0 && `, waits for node ${status.repair.awaiting_peers.join(', ')}`}</p>`
        : html`<${Facts} of=${facts(node, leader)} />`}
    </section>`;
}

/** Why there is another leader than before. */
const reasons = {
  transfer: 'the previous leader transferred leadership', slow_disk: 'the disk of the previous leader was too slow',
  lost_quorum: 'the previous leader lost its quorum', disconnected: 'the previous leader disconnected, for example because it was killed',
  silence: 'the previous leader timed out', newer_term: 'the other nodes elected it', start: 'the first known leader',
};

const Changes = ({ changes }) => html`
  <section class="panel">
    <h2>Leader changes</h2>
    <ol class="timeline">${changes.toReversed().map((change) => html`
      <li><time>${clock(change.at)}</time><span class="what">Node ${change.leader}</span>
        <span>${reasons[change.reason] ?? change.reason}</span><span class="muted number">term ${count(change.term)}</span></li>`)}
    </ol>
  </section>`;

export function Cluster({ cluster }) {
  const recent = useRecent();
  if (caller.boards) {
    return html`<h1>Cluster</h1>
      <${Empty} title="The cluster's status is not available"><p>It needs access to all boards.</p><//>`;
  }
  if (!cluster) return html`<h1>Cluster</h1><${Skeleton} />`;
  const { nodes } = cluster;
  const leader = leaderOf(nodes);
  const change = leader?.status.member_change;
  return html`
    <h1>Cluster</h1>
    ${change && html`<p role="status">Changing the voters to ${change.voters.join(', ')}${change.waits_for && `; waiting because ${change.waits_for}`}.</p>`}
    ${archiveTroubles(leader?.status).map(({ text }) => html`<p class="late">${text}</p>`)}
    <div class="nodes">${nodes.map((node) => html`<${Node} key=${node.node} node=${node} leader=${leader} />`)}</div>
    <div class="charts two">
      <${Chart} title="Slowest writes (p99), ms" times=${recent.at} series=${[
        { label: 'commit', state: 'ready', values: recent.commit_p99_ms }, { label: 'sync to disk', state: 'claimed', values: recent.sync_p99_ms },
      ]} />
      <${Changes} changes=${cluster.leader_changes} />
    </div>`;
}
