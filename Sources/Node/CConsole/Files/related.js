// Finds the workflow around a job: the jobs that it is tied to, and theirs in turn. Many jobs side by side become one box.
import { address, boardPath, everyState, get } from './data.js';
import { holdsOf, readGroup, readyIn, withStates } from './states.js';

/**
 * @typedef {object} Job as in `openapi.json`, with `shown`
 * @typedef {{id: string, job: Job}} Single
 * @typedef {object} Box
 * @property {string} id
 * @property {Job[]} members those that were read
 * @property {boolean} isWhole whether no further page has more of them
 * @property {?string} group
 * @property {?Job} fanIn the job that waits for the group
 * @property {?number} total
 * @property {Record<string, number>} counts by shown state
 * @typedef {{from: string, to: string, isFollowUp: boolean}} Edge
 * @typedef {{nodes: (Single | Box)[], edges: Edge[], isCut: boolean, problem: ?string}} Workflow
 */

/** More jobs than this side by side are one box. */
const maxSingles = 6;
/** These two bound the requests and the bytes for one picture, whatever the workflow's size. */
const maxNodes = 40, pageLength = 200;
/** A cursor behind all parents: the page has only their number, so it can't fail for one that is forgotten. */
const pastTheEnd = String(Number.MAX_SAFE_INTEGER);

/** @type {(job: Job) => string[]} The parents that are not parts of a fan-in. */
const listedParents = (job) => job.parents ?? (job.posted_by && !job.parent_group ? [job.posted_by] : []);

class Search {
  /** @type {Map<string, Single | Box>} */
  nodes = new Map();
  /** @type {Map<string, Edge>} */
  edges = new Map();
  /** @type {(Single | Box)[]} */
  unvisited = [];
  /** @type {{node: Single, found: (Single | Box)[]}[]} Jobs with more dependants than one page, and the nodes from that page. */
  unread = [];
  isCut = false;
  problem = null;

  /** @param {string} board @param {AbortSignal} signal */
  constructor(board, signal) {
    Object.assign(this, { board, signal });
  }

  /** @type {(uuid: string, tail?: string, query?: object) => Promise<?object>} Null for what is gone; the rest is still drawn. */
  read(uuid, tail = '', query = {}) {
    return get(address(`${boardPath(this.board)}/jobs/${uuid}${tail}`, query), this.signal).catch((error) => {
      if (error.code !== 'not_found') throw error;
      this.problem ??= error.message;
      return null;
    });
  }

  /** @type {(node: Single | Box) => ?(Single | Box)} The node with this id; null if there is no room for it. */
  add(node) {
    if (this.nodes.has(node.id)) return this.nodes.get(node.id);
    if (this.nodes.size >= maxNodes) {
      this.isCut = true;
      return null;
    }
    this.nodes.set(node.id, node);
    this.unvisited.push(node);
    return node;
  }

  /** @type {(job: Job) => ?Single} */
  single(job) {
    return this.add({ id: job.uuid, job });
  }

  /** @type {(members: Job[], isWhole: boolean, group: ?string) => ?Box} */
  box(members, isWhole, group) {
    // A group's name may be used for one fan-in after another.
    const same = [...this.nodes.values()].find((node) => node.members && node.group === group
      && (node.members.some(({ uuid }) => members.some((one) => one.uuid === uuid)) || (group && !(isWhole && node.isWhole))));
    const box = same ?? this.add({ id: `box ${this.nodes.size}`, members, isWhole, group });
    if (box && members.length > box.members.length) Object.assign(box, { members, isWhole });
    return box;
  }

  /** @type {(jobs: Job[], isWhole: boolean) => (Single | Box)[]} The nodes for jobs side by side. */
  gather(jobs, isWhole) {
    const groups = [...Map.groupBy(jobs, (job) => job.group)].filter(([group, members]) => group && members.length > maxSingles);
    const rest = jobs.filter((job) => !groups.some(([group]) => group === job.group));
    const isMany = rest.length > maxSingles;
    return [
      ...groups.map(([group, members]) => this.box(members, isWhole, group)),
      ...(isMany ? [this.box(rest, isWhole, null)] : rest.map((job) => this.single(job))),
    ].filter(Boolean);
  }

  /** @type {(from: ?(Single | Box), to: ?(Single | Box)) => void} */
  link(from, to) {
    if (!from || !to || from === to) return;
    const isFollowUp = (to.job ?? to.members[0])?.posted_by === from.id;
    this.edges.set(`${from.id} ${to.id}`, { from: from.id, to: to.id, isFollowUp });
  }

  /** @type {(node: Single | Box, job: Job) => Promise<void>} Adds the parts that a fan-in waits for. */
  async addParts(node, job) {
    const listed = listedParents(job).length;
    const total = ((await this.read(job.uuid, '/parents', { cursor: pastTheEnd }))?.total ?? listed) - listed;
    if (!total) return;
    const limit = Math.min(total, pageLength);
    const parts = (await this.read(job.uuid, '/parents', { cursor: String(listed), limit }))?.jobs ?? [];
    const isWhole = parts.length === total;
    const found = isWhole && total <= maxSingles ? parts.map((part) => this.single(part)) : [this.box(parts, isWhole, job.parent_group)];
    if (found[0]?.members) Object.assign(found[0], { total, fanIn: job });
    for (const part of found) this.link(part, node);
  }

  /** @type {(uuids: string[]) => Promise<Job[]>} */
  async jobs(uuids) {
    return (await Promise.all(uuids.map((uuid) => this.nodes.get(uuid)?.job ?? this.read(uuid)))).filter(Boolean);
  }

  /** @type {(node: Single) => Promise<void>} */
  async visitSingle(node) {
    const { job } = node;
    const listed = listedParents(job);
    const page = listed.length > maxSingles && await this.read(job.uuid, '/parents', { limit: listed.length });
    const parents = page ? page.jobs : await this.jobs(listed);
    for (const parent of this.gather(parents, !page || parents.length === listed.length)) this.link(parent, node);
    if (job.posted_by) for (const poster of await this.jobs([job.posted_by])) this.link(this.single(poster), node);
    if (job.parent_group) await this.addParts(node, job);
    const after = !job.gone && await this.read(job.uuid, '/dependants', { limit: pageLength });
    if (!after) return;
    const found = this.gather(after.jobs, !after.cursor);
    for (const next of found) this.link(node, next);
    if (after.cursor) this.unread.push({ node, found });
  }

  /** @type {(box: Box) => Promise<void>} Follows only the ties that its members share. */
  async visitBox(box) {
    const [first] = box.members;
    if (!first) return;
    const shared = listedParents(first).filter((uuid) => box.members.every((job) => listedParents(job).includes(uuid)));
    for (const parent of this.gather(await this.jobs(shared), true)) this.link(parent, box);
    if (first.parent_group && box.members.every((job) => job.parent_group === first.parent_group)) await this.addParts(box, first);
    const after = !first.gone && await this.read(first.uuid, '/dependants', { limit: pageLength });
    if (!after) return;
    const isShared = (job) => (box.group && job.parent_group === box.group)
      || box.members.filter(({ uuid }) => job.parents?.includes(uuid)).length > 1;
    const shown = after.jobs.filter(isShared);
    this.isCut ||= Boolean(after.cursor) || shown.length < after.jobs.length;
    for (const next of this.gather(shown, !after.cursor)) this.link(box, next);
  }

  /** @type {(rest: {node: Single, found: (Single | Box)[]}) => Promise<void>} Adds the dependants that were posted after the parts of a large fan-in. */
  async visitRest({ node, found }) {
    const { fanIn, group } = found.findLast((one) => one.fanIn && one.total > one.members.length) ?? {};
    const last = fanIn && await get(address(`${boardPath(this.board)}/jobs?order=newest&limit=1&state=${everyState}`, {
      filter: `group=${JSON.stringify(group)} position<=${fanIn.position}`,
    }), this.signal);
    const after = last?.jobs[0] && await this.read(node.id, '/dependants', { cursor: String(last.jobs[0].position), limit: pageLength });
    this.isCut ||= !after || Boolean(after.cursor);
    for (const next of this.gather(after?.jobs ?? [], !after?.cursor)) this.link(node, next);
  }

  /** @type {(box: Box) => Promise<void>} A group that is too large to read is counted by the node. */
  async count(box) {
    if (box.total > box.members.length) box.isWhole = false;
    if (box.isWhole || !box.group) {
      const states = Map.groupBy(box.members, (job) =>
        (['PAUSED', 'LIMITED', 'SUSPENDED', 'HELD'].includes(job.shown) ? 'WAITING' : job.shown));
      box.counts = Object.fromEntries([...states].map(([state, jobs]) => [state, jobs.length]));
      box.total = box.isWhole ? box.members.length : null;
      return;
    }
    const group = await readGroup(this.board, box.group, this.signal);
    const ready = readyIn(group);
    // Once the fan-in no longer waits, the group's other jobs belong to a later one.
    const isOver = box.fanIn && (box.fanIn.claims > 0 || (box.fanIn.state === 'UNCLAIMED' && !box.fanIn.after_failed));
    box.counts = { TRASHED: group.trashed, ...(!isOver && { CLAIMED: group.claimed, READY: ready, WAITING: group.unclaimed - ready }) };
    if (box.total) box.counts.COMPLETE = Math.max(0, Object.values(box.counts).reduce((left, some) => left - some, box.total));
  }
}

/** @type {(board: string, uuid: string, signal: AbortSignal) => Promise<Workflow>} */
export async function readWorkflow(board, uuid, signal) {
  const search = new Search(board, signal);
  for (const job of await search.jobs([uuid])) search.single(job);
  // One after another, so that the same workflow gives the same picture each time.
  while (search.unvisited.length || search.unread.length) {
    const node = search.unvisited.shift();
    await (!node ? search.visitRest(search.unread.shift()) : node.job ? search.visitSingle(node) : search.visitBox(node));
  }
  const nodes = [...search.nodes.values()];
  if (nodes.length > 1) {
    const holds = await holdsOf(board, signal);
    for (const node of nodes) {
      // A job may stand both alone and in a box, so each node starts with all of a group's room.
      const jobs = await withStates(node.members ?? [node.job], { ...holds, room: new Map(holds.room), lookups: Math.min(1, holds.lookups) }, signal);
      if (node.job) [node.job] = jobs; else await search.count(Object.assign(node, { members: jobs }));
    }
  }
  return { nodes, edges: [...search.edges.values()], isCut: search.isCut, problem: search.problem };
}
