// Two kinds of charts as SVG: a small line beside a number, and series over the last hour.
import { html, useEffect, useRef, useState } from './preact-10.27.2-htm-3.1.1.min.js';
import { clock, rate } from './format.js';

/** The mean of each of at most `length` equal parts; null where a part has no value. */
function condensed(values, length) {
  if (values.length <= length) return values;
  const place = (index) => Math.floor((index * values.length) / length);
  return Array.from({ length }, (_, index) => {
    const known = values.slice(place(index), place(index + 1)).filter((value) => value !== null);
    return known.length ? known.reduce((sum, value) => sum + value, 0) / known.length : null;
  });
}

/** The path of a line through points, interrupted where there is no value. */
const line = (points) => points.map(([x, y], index) =>
  (y === null ? '' : `${index && points[index - 1][1] !== null ? 'L' : 'M'}${x.toFixed(1)} ${y.toFixed(1)}`)).join('');

/** The last hour of one series, without axes. The number beside it says how it stands. */
export function Sparkline({ values = [] }) {
  const parts = condensed(values, 60);
  const top = Math.max(...parts, 1e-9);
  const points = parts.map((value, index) => [(index * 100) / Math.max(1, parts.length - 1), value === null ? null : 22 - (value / top) * 20]);
  return html`
    <svg class="spark" viewBox="0 0 100 24" preserveAspectRatio="none" aria-hidden="true">
      <path class="line" d=${line(points)} />
    </svg>`;
}

/** Round numbers from 0 up to the first that is no less than the highest value. */
function scale(highest) {
  if (highest <= 0) return [0, 1];
  const power = 10 ** Math.floor(Math.log10(highest / 3));
  const step = [1, 2, 5, 10].map((factor) => factor * power).find((size) => size * 4 >= highest);
  return Array.from({ length: Math.ceil(highest / step) + 1 }, (_, index) => index * step);
}

const short = new Intl.NumberFormat('en-US', { notation: 'compact', maximumSignificantDigits: 3 });
const height = 150, left = 44, bottom = 20, top = 6;

/**
 * Series over time.
 * @param {{title: string, times: number[], isStacked: boolean,
 *          series: {label: string, state: string, isFilled: ?boolean, values: (?number)[]}[]}} chart `state` names the colour
 */
export function Chart({ title, times, series, isStacked = false }) {
  const element = useRef(null);
  const [width, setWidth] = useState(0);
  const [pointed, setPointed] = useState(null);
  useEffect(() => {
    const observer = new ResizeObserver(([entry]) => setWidth(Math.round(entry.contentRect.width)));
    observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  const most = Math.max(60, Math.floor(width / 3));
  const moments = condensed(times, most);
  let floor = moments.map(() => 0);
  const layers = series.map((one) => {
    const parts = condensed(one.values ?? [], most);
    const layer = { ...one, parts, floor, ceiling: isStacked ? parts.map((value, index) => value + floor[index]) : parts };
    if (isStacked) floor = layer.ceiling;
    return layer;
  });
  const marks = scale(Math.max(0, ...layers.flatMap((layer) => layer.ceiling)));
  const [begin, end] = [moments[0], moments.at(-1)];
  const x = (time) => left + ((time - begin) / Math.max(1, end - begin)) * (width - left - 2);
  const y = (value) => (value === null ? null : top + (1 - value / marks.at(-1)) * (height - top - bottom));
  const path = (values) => values.map((value, index) => [x(moments[index]), y(value)]);
  const area = ({ ceiling, floor: below }) => ceiling.length === 0 ? ''
    : `${line(path(ceiling.map((value) => value ?? 0)))}${line(path(below).reverse()).replace('M', 'L')}Z`;
  const at = pointed ?? moments.length - 1;
  const point = (event) => {
    const distances = moments.map((moment) => Math.abs(x(moment) - event.offsetX));
    setPointed(moments.length ? distances.indexOf(Math.min(...distances)) : null);
  };
  const pause = (end - begin > 1500000 ? 10 : end - begin > 300000 ? 5 : 1) * 60000;
  const minutes = [];
  for (let time = Math.ceil(begin / pause) * pause; time < end; time += pause) if (x(time) < width - 18) minutes.push(time);
  return html`
    <figure class="panel chart">
      <figcaption>
        <h2>${title}</h2>
        <span class="legend">
          ${layers.map((one) => html`<span class=${one.state}><i />${one.label} <b>${rate(one.parts[at])}</b></span>`)}
          ${moments[pointed] && html`<span>${clock(moments[pointed])}</span>`}
        </span>
      </figcaption>
      <div ref=${element}>
        <svg width=${width} height=${height} role="img" onPointerMove=${point} onPointerLeave=${() => setPointed(null)}
          aria-label="${title}, the last hour. Now: ${layers.map((one) => `${one.label} ${rate(one.parts.at(-1))}`).join(', ')}">
          ${marks.map((mark) => html`
            <path class="grid" d="M${left} ${y(mark)}H${width}" />
            <text x=${left - 6} y=${y(mark) + 4} text-anchor="end">${short.format(mark)}</text>`)}
          ${minutes.map((time) => html`
            <text x=${x(time)} y=${height - 4} text-anchor="middle">${clock(time).slice(-8, -3)}</text>`)}
          ${layers.map((layer) => html`
            <g class=${layer.state}>
              ${(isStacked || layer.isFilled) && html`<path class="area" d=${area(layer)} />`}
              <path class="line" d=${line(path(layer.ceiling))} />
            </g>`)}
          ${moments[pointed] && html`<path class="pointer" d="M${x(moments[pointed])} ${top}V${height - bottom}" />`}
        </svg>
      </div>
    </figure>`;
}
