// A job's output and its log, as they grow.
//
// It polls, and never waits for entries: a browser opens at most six connections to a node, and each open page would keep one.
import { useEffect, useRef } from './preact-10.27.2-htm-3.1.1.min.js';
import { address, boardPath, getExactly, useData } from './data.js';
import { clock, commandLine, html } from './format.js';
import { Command } from './ui.js';

/**
 * @typedef {object} Entry as in `openapi.json`
 * @typedef {object} Item what the page keeps of a value or a drop
 * @property {Entry} entry without its value
 * @property {number} size in characters
 * @property {any} [view] made once, so that drawing skips it later
 * @property {boolean} [isVoid]
 */

/** The log and the output each keep this much, so that tokens don't displace log lines. */
const maxItems = 2000, maxCharacters = 250000;
/** Enough pages for all that a job keeps. After that many, the page shows what it has, even if the job is faster. */
const maxPages = 40;
/** A full page has more characters than this. */
const fullPage = 64000;
/** Parallel steps take turns, so a step goes on in its block after a gap of up to this many ms. */
const longestGap = 1000;

const asText = (value) => (typeof value === 'string' ? value : JSON.stringify(value) ?? '');

/** @param {{text: string, isText: boolean}} properties Strings run on, since they may be the tokens of one text. */
const Value = ({ text, isText }) => (isText ? html`<span>${text}</span>` : html`<code>${text}</code>`);

/** @param {{time: string, level: string, text: string, more: string, stack: string}} properties */
const Line = ({ time, level, text, more, stack }) => html`
  <div class="log-line" data-level=${level}>
    <time class="muted" datetime=${time}>${clock(time, { milliseconds: true })}</time>
    <b>${level}</b>
    <div>${text}${more && html` <span class="muted">${more}</span>`}${
      stack && html`<details><summary>stack</summary><pre>${stack}</pre></details>`}</div>
  </div>`;

/** @type {(entry: Entry) => object} Over HTTP, a program can send any value to the log. */
function lineOf({ time, value }) {
  const { level, message, logger, fields, stack } = value?.message === undefined ? { message: value } : value;
  const more = [logger, fields].filter(Boolean).map(asText).join(' ');
  return { time, level: asText(level ?? ''), text: asText(message), more, stack: asText(stack ?? '') };
}

/** The latest items of the log or of the output. */
class Tail {
  /** @type {Item[]} */
  items = [];
  size = 0;
  isCut = false;

  /** @type {(entry: Entry, component: Function, properties: object) => void} */
  add({ value: _, ...entry }, component, properties) {
    const size = Object.values(properties).reduce((sum, part) => sum + (part.length ?? 0), 0);
    this.items.push({ entry, size, view: html`<${component} key=${entry.position} ...${properties} />` });
    this.size += size;
  }

  /** @param {Entry} entry */
  addDrop(entry) {
    if (this.items.at(-1)?.entry.kind !== 'dropped') this.items.push({ entry, size: 0 });
  }

  /** @param {Entry} entry */
  strikeOut({ topic, step, from }) {
    for (const item of this.items) item.isVoid ||= item.entry.position >= from && item.entry.topic === topic && item.entry.step === step;
  }

  trim() {
    let start = 0;
    for (; this.items.length - start > maxItems || this.size > maxCharacters; start += 1) this.size -= this.items[start].size;
    this.items.splice(0, start);
    this.isCut ||= start > 0;
  }

  hasValues() {
    return this.isCut || this.items.some(({ view }) => view);
  }

  /** @returns {Item[][]} The values of one topic and attempt are a block, and so is each drop. */
  blocks() {
    const blocks = [], latest = new Map();
    for (const item of this.items) {
      const { kind, topic, step, attempt, time } = item.entry;
      if (kind === 'dropped') latest.clear();
      const key = JSON.stringify([topic, step, attempt, Boolean(item.isVoid)]), block = latest.get(key);
      if (block && (block === blocks.at(-1) || (step && Date.parse(time) - Date.parse(block.at(-1).entry.time) <= longestGap))) {
        block.push(item);
      } else {
        blocks.push([item]);
        latest.set(key, blocks.at(-1));
      }
    }
    return blocks;
  }
}

/** @type {(path: string, kept: {cursor: number, output: Tail, log: Tail}, signal: AbortSignal) => Promise<void>} */
async function readOn(path, kept, signal) {
  const { output, log } = kept;
  for (let pages = 0, isFull = true; isFull && pages < maxPages; pages += 1) {
    const { entries, cursor } = await getExactly(address(path, { after: kept.cursor, limit: 4096 }), signal);
    // The request that replaces this one reads the same entries.
    signal.throwIfAborted();
    for (const entry of entries) {
      const { kind, topic, value } = entry;
      if (kind === 'void') output.strikeOut(entry);
      else if (kind === 'dropped') for (const tail of [output, log]) tail.addDrop(entry);
      else if (topic === '$log') log.add(entry, Line, lineOf(entry));
      else if (kind === 'value') output.add(entry, Value, { text: asText(value), isText: typeof value === 'string' });
    }
    for (const tail of [output, log]) tail.trim();
    kept.cursor = cursor;
    isFull = JSON.stringify(entries).length > fullPage;
  }
}

/** @param {{items: Item[]}} properties */
function Block({ items }) {
  const [{ entry: { kind, topic, step, attempt, time }, isVoid }] = items;
  if (kind === 'dropped') return html`<li class="late">Entries may be missing here: the worker or the cluster has dropped some.</li>`;
  return html`
    <li>
      <p class="muted">${topic !== '$log' && html`${clock(time)} <b>${topic}</b>, `}${
        step === null ? 'outside steps' : html`step <b>${step}</b>`}, attempt ${attempt}${isVoid && html`, <span class="late">void</span>`}</p>
      <${isVoid ? 'del' : 'div'} class="values">${items.map(({ view }) => view)}<//>
    </li>`;
}

/** @param {{title: string, tail: Tail, command: string}} properties */
const Panel = ({ title, tail, command }) => html`
  <section class="panel output ${title === 'Log' ? 'log' : 'emitted'}">
    <h2>${title}</h2>
    ${tail.isCut && html`<p class="muted small">This shows only the latest entries. For all that the job keeps:</p><${Command} text=${command} />`}
    <div class="frame" tabindex="0" role="group" aria-label=${title}>
      <ol>${tail.blocks().map((items) => html`<${Block} key=${items[0].entry.position} items=${items} />`)}</ol>
    </div>
  </section>`;

/** @param {{job: object}} properties Nothing for a job that has neither emitted nor logged. */
export function Output({ job: { board, uuid, state, last_modified: modified } }) {
  // Not in the answer of `useData`, which would keep it after the page is left.
  const kept = useRef({ cursor: 0, output: new Tail(), log: new Tail() }).current;
  const { output, log } = kept;
  const seconds = state !== 'CLAIMED' ? 5 : kept.cursor ? 0.25 : 1;
  const { error, reload } = useData(`${boardPath(board)}/jobs/${uuid}/output`, seconds, (path, signal) => readOn(path, kept, signal));
  useEffect(reload, [state, modified]);
  const hasOutput = output.hasValues() || (output.items.length > 0 && !log.hasValues());
  return html`
    ${hasOutput && html`<${Panel} title="Output" tail=${output} command=${commandLine(['follow', uuid], { board })} />`}
    ${log.hasValues() && html`<${Panel} title="Log" tail=${log} command=${commandLine(['logs', uuid], { board })} />`}
    ${error && error.code !== 'unsupported' && html`<p class="late small">The output and the log are not up to date: ${error.message}</p>`}`;
}
