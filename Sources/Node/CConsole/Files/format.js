// Numbers, times and commands as text for people.
import { known } from './data.js';

const numbers = new Intl.NumberFormat('en-US');

export const count = (value) => (value === null || value === undefined ? '–' : numbers.format(value));

/** A number that may change with each look: 0.4, 12, 3,400. */
export function rate(value) {
  if (value === null || value === undefined) return '–';
  return value > 0 && value < 10 ? value.toFixed(1).replace('.0', '') : numbers.format(Math.round(value));
}

/** A length of time with one unit: 0.3 s, 41 s, 14 min, 3 h, 12 d. */
export function span(milliseconds) {
  if (milliseconds === null || milliseconds === undefined) return '–';
  const length = Math.max(0, milliseconds);
  for (const [unit, size, from] of [['d', 86400000, 1.5], ['h', 3600000, 1.5], ['min', 60000, 1]]) {
    if (length >= size * from) return `${Math.floor(length / size)} ${unit}`;
  }
  return length < 10000 ? `${(length / 1000).toFixed(1)} s` : `${Math.floor(length / 1000)} s`;
}

/** Milliseconds with as many digits as matter: 0.31 ms, 4.8 ms, 120 ms. */
export const precise = (milliseconds) =>
  (milliseconds === null || milliseconds === undefined ? '–' : `${Number(milliseconds.toPrecision(2))} ms`);

export function bytes(value) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, value)) / 10));
  const size = value / 1024 ** power;
  return `${power && size < 10 ? size.toFixed(1) : Math.round(size)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

const pad = (value, digits = 2) => String(value).padStart(digits, '0');

/** The time of day here, with the date when it is another one. */
export function clock(time, { milliseconds = false } = {}) {
  const date = new Date(time);
  const text = [date.getHours(), date.getMinutes(), date.getSeconds()].map((part) => pad(part)).join(':');
  const day = date.toDateString() === new Date().toDateString()
    ? '' : `${date.getFullYear()}-${pad(date.getMonth() + 1)}-${pad(date.getDate())} `;
  return day + text + (milliseconds ? `.${pad(date.getMilliseconds(), 3)}` : '');
}

export const plural = (number, one, many = `${one}s`) => `${count(number)} ${number === 1 ? one : many}`;

/** `VERY_HIGH` as `very high`. */
export const words = (constant) => constant.toLowerCase().replaceAll('_', ' ');

const quoted = (word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

/** Where the command looks by itself. */
const usualNode = '127.0.0.1:7201';

/** A command for a shell that does or shows the same; options without a value are left out. */
export function commandLine(verb, options = {}) {
  const nodes = known.nodes.map((node) => node.client_address).join();
  const all = { ...options, board: options.board !== 'default' && options.board, nodes: nodes !== usualNode && nodes };
  return ['jobboard', ...verb.filter(Boolean).map(quoted), ...Object.entries(all).filter(([, value]) => value)
    .map(([name, value]) => `--${name}${value === true ? '' : ` ${quoted(String(value))}`}`)].join(' ');
}
