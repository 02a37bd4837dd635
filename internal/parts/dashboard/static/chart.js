// Curves over time on a canvas. All charts of a page share the cursor, so that one look tells what happened at the same moment.
import { html, useLayoutEffect, useReducer, useRef } from './vendor/standalone.module.js';
import { listen, touch, useStore } from './store.js';
import { time } from './ui.js';

const palette = ['accent', 'good', 'warn', 'bad', 'busy', 'muted'];
const dashes = [[], [8, 3], [2, 3], [9, 3, 2, 3], [15, 4]];

// look is how a line is drawn: bold if it is the first one or, among equals, one of the first. Without colours, equals differ by their dashes.
const look = (i, equal) => ({ colour: palette[i % palette.length], width: i < (equal ? dashes.length : 1) ? 2 : 1, dash: equal ? dashes[i % dashes.length] : [] });
const digits = (v) => (v == null ? '–' : v && v < 10 ? v.toFixed(v < 1 ? 2 : 1) : String(Math.round(v)));
const left = 48, bottom = 22, top = 8;
const steps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 21600, 43200, 86400];
let cursor = null; // a time

// colour is what a variable of the style sheet comes to in the present theme.
function colour(box, name) {
  box.style.color = `var(--${name})`;
  const c = getComputedStyle(box).color;
  box.style.color = '';
  return c;
}

const nearest = (times, t) => {
  let i = times.findIndex((x) => x >= t);
  if (i < 0) i = times.length - 1;
  return i > 0 && t - times[i - 1] < times[i] - t ? i - 1 : i;
};

const bounds = (times) => [times[0], Math.max(times.at(-1), times[0] + 10)];

// ticks are the round values of an axis from 0 to at least most: multiples of 1, 2 or 5 times a power of ten.
export function ticks(most) {
  const power = 10 ** Math.floor(Math.log10(most / 5));
  const step = [1, 2, 5, 10].map((k) => k * power).find((s) => s * 5 >= most);
  return Array.from({ length: Math.ceil(most / step) + 1 }, (_, i) => Number((i * step).toPrecision(3)));
}

function paint(box, [times, ...series], max, equal) {
  const canvas = box.firstChild;
  const width = box.clientWidth, height = box.clientHeight, ratio = devicePixelRatio;
  canvas.width = width * ratio;
  canvas.height = height * ratio;
  const g = canvas.getContext('2d');
  g.scale(ratio, ratio);
  g.font = '13px system-ui, sans-serif';
  const [from, to] = bounds(times);
  const marks = ticks(max || Math.max(1, ...series.flat())), high = marks.at(-1);
  const x = (t) => left + ((t - from) / (to - from)) * (width - left);
  const y = (v) => height - bottom - (v / high) * (height - bottom - top);
  g.fillStyle = colour(box, 'muted');
  g.strokeStyle = colour(box, 'line');
  g.textAlign = 'right';
  g.textBaseline = 'middle';
  for (const v of marks) {
    g.strokeRect(left, y(v), width - left, 0);
    g.fillText(String(v), left - 6, y(v));
  }
  g.textAlign = 'center';
  const step = steps.find((s) => ((to - from) / s) * 80 < width - left) || 86400;
  const zone = new Date(from * 1000).getTimezoneOffset() * 60; // days begin at midnight
  for (let t = Math.ceil((from - zone) / step) * step + zone; t < to; t += step) {
    g.strokeRect(x(t), top, 0, height - top - bottom);
    if (x(t) > left + 30 && x(t) < width - 30) g.fillText(step < 86400 ? time(t).slice(-8, step < 60 ? undefined : -3) : new Date(t * 1000).toLocaleDateString([], { weekday: 'short', day: 'numeric' }), x(t), height - 9);
  }
  series.forEach((values, i) => {
    const line = look(i, equal);
    g.strokeStyle = colour(box, line.colour);
    g.lineWidth = line.width;
    g.setLineDash(line.dash);
    g.beginPath();
    let on = false;
    values.forEach((v, k) => {
      if (v != null) g[on ? 'lineTo' : 'moveTo'](x(times[k]), y(v));
      if (v != null && !on && values[k + 1] == null) g.arc(x(times[k]), y(v), 1.5, 0, 7); // a single value makes no line
      on = v != null;
    });
    g.stroke();
  });
  g.setLineDash([]);
  if (cursor != null && cursor >= from && cursor <= to) {
    g.lineWidth = 1;
    g.strokeStyle = colour(box, 'muted');
    g.strokeRect(x(times[nearest(times, cursor)]), top, 0, height - top - bottom);
  }
}

const Key = ({ colour, width, dash }) => html`<svg class="key ${colour}" viewBox="0 0 26 4" aria-hidden="true"><path d="M0 2h26" stroke-width=${width} stroke-dasharray=${dash.join(' ')} /></svg>`;

export const cpuUnit = (cores) => (cores > 1 ? `% of ${cores} cores` : '% of a core');

// Chart draws data: the times, then the values of each name. The first one stands out, unless they are equal.
export function Chart({ title, names, data, unit, max, equal = false }) {
  useStore('cursor');
  const box = useRef();
  const [, again] = useReducer((n) => n + 1, 0);
  useLayoutEffect(() => { paint(box.current, data, max, equal); });
  useLayoutEffect(() => {
    const size = new ResizeObserver(again);
    size.observe(box.current);
    const theme = listen(['settings'], again);
    return () => { size.disconnect(); theme(); };
  }, []);
  const times = data[0];
  const move = (e) => {
    const { left: l, width } = box.current.getBoundingClientRect();
    const [from, to] = bounds(times);
    cursor = from + ((e.clientX - l - left) / (width - left)) * (to - from);
    touch('cursor');
  };
  const at = cursor == null ? times.length - 1 : nearest(times, cursor);
  const facts = names.map((name, i) => {
    const v = data[i + 1].filter((x) => x != null);
    return [name, digits(data[i + 1][at]), ...(v.length ? [v.reduce((a, b) => a + b, 0) / v.length, Math.max(...v)] : [null, null]).map(digits)];
  });
  return html`<figure class="chart"><figcaption><b>${title}</b> ${unit}${cursor != null && html` <span class="muted n">at ${time(times[at])}</span>`}</figcaption>
    <div ref=${box} class="plot" role="img" aria-label=${`${title}, ${unit}`} onPointerMove=${move} onPointerLeave=${() => { cursor = null; touch('cursor'); }}><canvas /></div>
    <ul class="keys">${facts.map(([name, value, mean, most], i) => html`<li><${Key} ...${look(i, equal)} />${name} <b class="n">${value}</b>
      <span class="muted n"> mean ${mean}, max ${most}</span></li>`)}</ul></figure>`;
}
