// A time axis on which milliseconds stay visible beside months, since it shortens long stretches in which nothing happens.
import { span } from './format.js';

const maxCuts = 4;
/** A stretch is shortened if it has a second, and this many times the length of all shorter ones together. */
const ratio = 4;
const units = [86400000, 3600000, 60000, 1000, 1];

/** @type {(milliseconds: number) => string} */
export const length = (milliseconds) => (milliseconds < 1000 ? `${Math.round(milliseconds)} ms` : span(milliseconds));

/**
 * @param {number[]} times all moments at which something happens
 * @returns {{x: (time: number) => number, cuts: number[][], labels: [number, string][]}} positions go from 0 to 100
 */
export function axisOf(times, start, end) {
  const sorted = Float64Array.from([start, end, ...times.filter((time) => time > start && time < end)]).sort();
  const gaps = Array.from(sorted.slice(1), (to, index) => [sorted[index], to])
    .sort((one, other) => other[1] - other[0] - (one[1] - one[0])).slice(0, maxCuts);
  let cuts = [], kept = end - start, rest = kept;
  gaps.forEach(([from, to], index) => {
    rest -= to - from;
    if (rest > 0 && to - from >= Math.max(1000, ratio * rest)) [cuts, kept] = [gaps.slice(0, index + 1), rest];
  });
  const width = kept / (cuts.length + 1), total = kept + width * cuts.length || 1;
  const passed = (time, [from, to]) => Math.min(1, Math.max(0, (time - from) / (to - from))) * (to - from - width);
  const x = (time) => (100 * cuts.reduce((sum, cut) => sum - passed(time, cut), time - start)) / total;
  if (cuts.length) {
    const edges = [start, ...cuts.flat().sort((one, other) => one - other), end];
    const labels = edges.slice(1).map((to, index) => [edges[index], to]).filter(([from, to]) => x(to) - x(from) > 10)
      .map(([from, to]) => [(x(from) + x(to)) / 2, length(to - from)]);
    return { x, cuts: cuts.map((cut) => cut.map(x)), labels };
  }
  const unit = units.find((one) => total >= 3 * one) ?? 1, power = 10 ** Math.floor(Math.log10(Math.max(1, total / unit / 5)));
  const step = unit * power * [1, 2, 5, 10].find((factor) => 5 * unit * power * factor >= total);
  const name = ['d', 'h', 'min', 's', 'ms'][units.indexOf(unit)];
  const labels = [1, 2, 3, 4].map((index) => [x(start + index * step), `+${(index * step) / unit} ${name}`]);
  return { x, cuts, labels: labels.filter(([place]) => place < 94) };
}
