// The picture of a job's workflow: each job stands behind those that it waits for.
import { useEffect, useLayoutEffect, useRef, useState } from './preact-10.27.2-htm-3.1.1.min.js';
import { boardLink, everyState, linkTo, useData } from './data.js';
import { count, escaped, html } from './format.js';
import { Sign, State } from './ui.js';
import { readWorkflow } from './related.js';

/**
 * @typedef {import('./related.js').Workflow} Workflow
 * @typedef {import('./related.js').Single | import('./related.js').Box} Node
 */

/** In the order of the bar. */
const states = ['COMPLETE', 'TRASHED', 'CLAIMED', 'READY', 'WAITING'];

/** @type {(workflow: Workflow) => Node[][]} Each node comes after its parents. Jobs may wait for each other's groups in a circle. */
function stagesOf({ nodes, edges }) {
  const depths = new Map();
  function depthOf(id) {
    if (!depths.has(id)) {
      depths.set(id, -1);
      depths.set(id, 1 + Math.max(-1, ...edges.filter(({ to }) => to === id).map(({ from }) => depthOf(from))));
    }
    return depths.get(id);
  }
  const position = (node) => (node.job ?? node.members[0])?.position ?? 0;
  const stages = [];
  for (const node of nodes.toSorted((one, other) => position(one) - position(other))) (stages[depthOf(node.id)] ??= []).push(node);
  return stages.filter(Boolean);
}

/** @type {(node: Node) => string} */
function titleOf({ job, group, members }) {
  if (job) return job.name ?? 'a purged job';
  return group ?? (members.every(({ name }) => name === members[0].name) ? members[0].name : 'several kinds');
}

/** @param {{counts: Record<string, number>}} properties */
function Bar({ counts }) {
  const total = states.reduce((sum, state) => sum + (counts[state] ?? 0), 0);
  let end = 0;
  return html`
    <svg class="bar" role="img" aria-label="${count(counts.COMPLETE ?? 0)} of ${count(total)} complete">
      ${states.filter((state) => counts[state]).map((state) => {
        const [start, width] = [end, (100 * counts[state]) / total];
        end += width;
        return html`<rect class=${state.toLowerCase()} x="${start}%" width="${width}%" height="100%" />`;
      })}
    </svg>`;
}

/** @param {{board: string, box: import('./related.js').Box, own: ?object}} properties `own`: the job of the page */
function BoxContent({ board, box, own }) {
  const { group, total, counts, members } = box;
  const title = titleOf(box);
  const list = (state) => boardLink(board, `state=${state} group=${JSON.stringify(group)}`);
  // No filter selects just the jobs of a box without a group.
  const trashed = group ? [] : members.filter(({ state }) => state === 'TRASHED').slice(0, 4);
  const hasOwn = members.some(({ uuid }) => uuid === own?.uuid) || (group && !box.isWhole && own?.group === group && !own.group_inherited);
  const label = (state) => `${count(counts[state])} ${state.toLowerCase()}`;
  return html`
    <${group ? 'a' : 'b'} class="job" href=${group ? list(everyState) : undefined} title=${escaped(title)}>${title}<//>
    <span class="muted">${total ? `${count(counts.COMPLETE ?? 0)} of ${count(total)} complete`
      : group ? 'the unfinished jobs of this group' : `the first ${count(members.length)} of more jobs`}${hasOwn && ', counting this job'}</span>
    <${Bar} counts=${counts} />
    <span class="counts">${states.filter((state) => counts[state] && !(total && state === 'COMPLETE')).map((state) => html`
      <span><${Sign} state=${state} /> ${group && state === 'TRASHED' ? html`<a href=${list('trashed')}>${label(state)}</a>` : label(state)}</span>`)}</span>
    ${trashed.map(({ uuid }) => html`<a class="member" href=${linkTo(['jobs', board, uuid])}><${Sign} state="TRASHED" /> ${uuid.slice(0, 8)}</a>`)}`;
}

/** @type {(from: DOMRect, to: DOMRect, origin: DOMRect, isDown: boolean) => string} A curve with an arrowhead. */
function curve(from, to, origin, isDown) {
  const point = (x, y) => `${Math.round(x - origin.x)} ${Math.round(y - origin.y)}`;
  if (isDown) {
    const [start, end, middle] = [from.x + from.width / 2, to.x + to.width / 2, to.top - 22];
    return `M${point(start, from.bottom)}V${Math.round(middle - 14 - origin.y)}C${point(start, middle + 6)} ${point(end, middle - 6)} `
      + `${point(end, to.top - 7)}v6m-4-5l4 5l4-5`;
  }
  const [start, end, middle] = [from.y + from.height / 2, to.y + to.height / 2, to.left - 26];
  return `M${point(from.right, start)}H${Math.round(middle - 18 - origin.x)}C${point(middle + 6, start)} ${point(middle - 6, end)} `
    + `${point(to.left - 7, end)}h6m-5-4l5 4l-5 4`;
}

/** @param {{board: string, uuid: string, workflow: Workflow}} properties */
function Picture({ board, uuid, workflow }) {
  const area = useRef(null);
  const [paths, setPaths] = useState([]);
  // The style sheet places the nodes, across or down, and the arrows follow them.
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() => {
      const places = new Map([...area.current.querySelectorAll('li')].map((item) => [item.dataset.id, item.getBoundingClientRect()]));
      const [origin, isDown] = [area.current.getBoundingClientRect(), getComputedStyle(area.current).flexDirection === 'column'];
      setPaths(workflow.edges.map((edge) => ({ ...edge, path: curve(places.get(edge.from), places.get(edge.to), origin, isDown) })));
    });
    observer.observe(area.current);
    return () => observer.disconnect();
  }, [workflow]);
  useEffect(() => {
    const [frame, own] = [area.current.parentElement, area.current.querySelector('[aria-current]')];
    frame.scrollLeft = (own?.offsetLeft ?? 0) + (own?.offsetWidth ?? 0) / 2 - frame.clientWidth / 2;
  }, []);
  const parentsOf = (node) => workflow.edges.filter(({ to }) => to === node.id)
    .map(({ from }) => titleOf(workflow.nodes.find(({ id }) => id === from))).join(', ');
  return html`
    <div class="frame" tabindex="0" role="group" aria-label="Jobs, each after those that it waits for">
      <div class="stages" ref=${area}>
        <svg class="arrows" aria-hidden="true">${paths.map((edge) => html`<path class=${edge.isFollowUp ? 'follow-up' : ''} d=${edge.path} />`)}</svg>
        ${stagesOf(workflow).map((stage) => html`<ul>${stage.map((node) => html`
          <li key=${node.id} data-id=${node.id} class=${node.job?.shown.toLowerCase() ?? 'box'} aria-current=${node.id === uuid ? 'true' : undefined}>
            ${node.job ? html`
              <a class="job" href=${linkTo(['jobs', board, node.id])} title=${escaped(titleOf(node))}>${titleOf(node)}</a>
              <span class="counts"><${State} state=${node.job.shown} /><code class="muted">${node.id.slice(0, 8)}</code></span>`
              : html`<${BoxContent} board=${board} box=${node} own=${workflow.nodes.find(({ id }) => id === uuid)?.job} />`}
            ${parentsOf(node) && html`<span class="unseen">after ${parentsOf(node)}</span>`}
          </li>`)}</ul>`)}
      </div>
    </div>`;
}

/** @param {{job: object}} properties Nothing for a job that stands alone. */
export function Workflow({ job }) {
  const { board, uuid, shown } = job;
  const { data, error, reload } = useData(`workflow/${board}/${uuid}`, 5, (_, signal) => readWorkflow(board, uuid, signal));
  useEffect(() => { if (data) reload(); }, [shown]);
  if (!data && error && (job.after_failed || job.parents || job.parent_group || job.posted_by)) {
    return html`<p class="muted small">The workflow can't be drawn: ${error.message}</p>`;
  }
  if (!data || (data.nodes.length < 2 && !data.problem)) return null;
  return html`
    <section class="panel workflow">
      <h2>Workflow ${data.edges.some((edge) => edge.isFollowUp) && html`<span class="muted">dashed: posted as a follow-up</span>`}</h2>
      ${data.nodes.length > 1 && html`<${Picture} board=${board} uuid=${uuid} workflow=${data} />`}
      ${data.isCut && html`<p class="muted small">The workflow may have more jobs. Open one at its edge, or in a box, to see its neighbours.</p>`}
      ${data.problem && html`<p class="muted small">Some jobs are missing: ${data.problem}.</p>`}
      ${error && html`<p class="late small">The picture is not up to date: ${error.message}</p>`}
    </section>`;
}
