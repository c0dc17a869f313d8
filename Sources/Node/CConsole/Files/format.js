// Numbers, times and commands as text for people, and back.
import { h, html as template } from './preact-10.27.2-htm-3.1.1.min.js';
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

/** An exact length of time as people type it: 90s, 2h. Nothing for none. */
export function duration(length) {
  const [unit, size] = Object.entries({ d: 86400000, h: 3600000, m: 60000, s: 1000 }).find(([, one]) => length % one === 0) ?? ['ms', 1];
  return length ? `${length / size}${unit}` : undefined;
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

// MARK: What people type, in the grammar of the command line. Each gives null for anything else.

const units = [
  ['w|wk|weeks?', 604800000], ['d|days?', 86400000], ['h|hrs?|hours?', 3600000], ['m|mins?|minutes?', 60000], ['s|secs?|seconds?', 1000],
  ['ms|msec|milliseconds?', 1],
];
const amount = '(\\d+(?:\\.\\d+)?|\\.\\d+)';
/** Each form has a group for each unit. */
const durations = [
  units.map(([names]) => `(?:${amount}\\s*(?:${names})\\s*)?`).join(''), `()()()()${amount}`, '()()(\\d+):([0-5]?\\d):([0-5]?\\d(?:\\.\\d+)?)',
  'P(?:#W)?(?:#D)?(?:T(?=.)(?:#H)?(?:#M)?(?:#S)?)?'.replaceAll('#', amount),
].map((form) => new RegExp(`^${form}$`, 'i'));
const hundredYears = 3155760000000;

/** A duration in ms. A leading `5M` may mean months. Refuses what would be rounded to zero. */
export function milliseconds(typed) {
  const text = typed.trim();
  const amounts = durations.map((form) => form.exec(text)).find(Boolean)?.slice(1);
  if (!amounts?.some(Boolean) || /^[\d.]+\s*M(?![a-zA-Z])/.test(text)) return null;
  const length = amounts.reduce((sum, one, index) => sum + Math.round((one ?? 0) * units[index][1]), 0);
  return length <= hundredYears && (length > 0 || !amounts.some(Number)) ? length : null;
}

/** `1,500` and `1.500` are left out: each is one and a half in some countries. */
export function wholeNumber(text) {
  const match = /^(\d+|\d{1,3}(?:\s\d{3})+|\d{1,3}(?:,\d{3}){2,})(?:\.(?!000$)0+)?$/.exec(text.trim());
  return match && Number(match[1].replace(/\D/g, ''));
}

/** A uuid, or at least its first 8 digits, as nodes write it. */
export function uuidStart(text) {
  const digits = /^(?:urn:uuid:)?\{?([\da-f]{8}[\da-f-]*)\}?$/.exec(text.trim().toLowerCase())?.[1].replaceAll('-', '');
  return digits?.length <= 32 ? digits.match(/(.{8})(.{0,4})(.{0,4})(.{0,4})(.*)/).slice(1).filter(Boolean).join('-') : null;
}

// MARK: Users' text

const invisible = /[[\p{Cc}\p{Cs}\p{DI}\u2028\u2029\ufff9-\ufffb]--[\n\t]]/v;
/** Where such characters belong: in flags, keycaps, other emoji, scripts such as Persian, and the line ends of Windows. */
const spelling = [
  /\u{1f3f4}[\u{e0061}-\u{e007a}]{5}\u{e007f}|[\d#*]\ufe0f\u20e3|\p{ExtPict}\p{EMod}?[\ufe0e\ufe0f]?(?:\u200d(?=\p{ExtPict}))?/v,
  /[[\p{L}\p{M}]--[\p{sc=Latn}\p{sc=Cyrl}\p{sc=Grek}\p{DI}]][\u200c\u200d\p{VS}]|\r\n/v,
];
const hidden = new RegExp(`${spelling.map(({ source }) => source).join('|')}|(${invisible.source})`, 'gv');
const asJSON = (character) => character.replace(/[^]/g, (unit) => `\\u${pad(unit.charCodeAt().toString(16).toUpperCase(), 4)}`);

/** The text with its invisible characters as escapes, by default those of JSON. */
export const escaped = (text, escape = asJSON) =>
  (text && invisible.test(text) ? text.replace(hidden, (all, character) => (character ? escape(character) : all)) : text);

const rightToLeft = '[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]';
const phrase = new RegExp(`(${rightToLeft}(?:[^a-z'"\\n]*${rightToLeft})?)`, 'iu');

/** Phrases that run from right to left are isolated, or they would take numbers and punctuation around them along. */
const isolated = (text) => text.split(phrase).map((part, index) => (index % 2 ? h('bdi', null, part) : part));

/** Templates in which no text can hide or reorder anything. Attributes stay as they are: a title needs `escaped`. */
export const html = (strings, ...values) => template(strings, ...values.map((value, index) => {
  if (typeof value !== 'string' || !/[^ -~]/.test(value) || /<[^>]*$/.test(strings.slice(0, index + 1).join(''))) return value;
  const text = escaped(value);
  return phrase.test(text) ? isolated(text) : text;
}));

// MARK: Commands

const asOctal = (character) => [...new TextEncoder().encode(character)].map((byte) => `\\${pad(byte.toString(8), 3)}`).join('');

function quoted(word) {
  if (/^\w[\w@%+=:,./-]*$/.test(word)) return word;
  // Copying and pasting changes tabs, line ends and unusual spaces.
  const spaces = /[^\S ]/g;
  if (escaped(word) === word && !word.match(spaces)) return `'${word.replaceAll("'", "'\\''")}'`;
  // Not all shells know $'…'. A substitution drops the line feeds at its end, so those come from the default IFS.
  const [, start, feeds] = /^(.*?)(\n*)$/s.exec(word);
  const format = escaped(start.replace(/^-|['"\\%!]/g, asOctal).replace(spaces, asOctal), asOctal);
  return `"$(printf '${format}')${'${IFS#??}'.repeat(feeds.length)}"`;
}

/** Where the command looks by itself. */
const usualNode = '127.0.0.1:7201';

/** A command for a shell that does or shows the same; options without a value are left out, and lists repeat theirs. */
export function commandLine(verb, options = {}) {
  const nodes = known.nodes.map((node) => node.client_address).filter(Boolean).join();
  const all = { ...options, board: options.board !== 'default' && options.board, nodes: nodes !== usualNode && nodes };
  const given = Object.entries(all).flatMap(([name, values]) =>
    [values].flat().filter(Boolean).map((value) => `--${name}${value === true ? '' : `=${quoted(String(value))}`}`));
  const { first = [], last } = Object.groupBy(verb.filter(Boolean), (word) => (word.startsWith('-') ? 'last' : 'first'));
  return ['jobboard', ...first.map(quoted), ...given, ...(last ? ['--', ...last.map(quoted)] : [])].join(' ');
}
