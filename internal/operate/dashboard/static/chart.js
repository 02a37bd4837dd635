// This module draws time series on a canvas. All charts of a page share one cursor, so that they show the
// values of the same moment.
import { html, useLayoutEffect, useReducer, useRef } from './vendor/standalone.module.js';
import { listen, notify, useStore } from './store.js';
import { formatTime, plural } from './ui.js';

const palette = ['accent', 'good', 'warn', 'bad', 'busy', 'muted'];
const dashes = [[], [8, 3], [2, 3], [9, 3, 2, 3], [15, 4]];

// lineStyle returns the style of series i. Normally only the first line is bold. If the series are of equal
// rank, the first five are bold and have different dashes, so that they differ without colour too.
const lineStyle = (i, equal) => ({
  colour: palette[i % palette.length],
  width: i < (equal ? dashes.length : 1) ? 2 : 1,
  dash: equal ? dashes[i % dashes.length] : [],
});
const formatValue = (v) => (v == null ? '–' : v && v < 10 ? v.toFixed(v < 1 ? 2 : 1) : String(Math.round(v)));
const left = 48, bottom = 22, top = 8;
const steps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 21600, 43200, 86400];
let cursor = null; // cursor is the time under the pointer, or null.

// themeColour resolves a CSS colour variable in the current theme.
function themeColour(box, name) {
  box.style.color = `var(--${name})`;
  const c = getComputedStyle(box).color;
  box.style.color = '';
  return c;
}

const nearestIndex = (times, t) => {
  let i = times.findIndex((x) => x >= t);
  if (i < 0) i = times.length - 1;
  return i > 0 && t - times[i - 1] < times[i] - t ? i - 1 : i;
};

const bounds = (times) => [times[0], Math.max(times.at(-1), times[0] + 10)];

// ticks returns round axis values from 0 to at least max. The step is 1, 2 or 5 times a power of ten.
export function ticks(max) {
  const power = 10 ** Math.floor(Math.log10(max / 5));
  const step = [1, 2, 5, 10].map((k) => k * power).find((s) => s * 5 >= max);
  return Array.from({ length: Math.ceil(max / step) + 1 }, (_, i) => Number((i * step).toPrecision(3)));
}

const markStyles = {
  deploy: { colour: 'busy', width: 2, dash: [] },
  'failed deploy': { colour: 'bad', width: 2, dash: [2, 3] },
  restart: { colour: 'warn', width: 1, dash: [3, 3] },
  limit: { colour: 'bad', width: 1.5, dash: [6, 4] },
};

// paintMark draws a straight line from one point to another.
function paintMark(box, g, { colour, width, dash }, from, to) {
  g.strokeStyle = themeColour(box, colour);
  g.lineWidth = width;
  g.setLineDash(dash);
  g.stroke(new Path2D(`M${from}L${to}`));
}

// paintLabels draws the labels of marks as flags on their lines. Where two would overlap, the later mark wins.
function paintLabels(box, g, marks, columnOf) {
  g.textAlign = 'right';
  let free = Infinity;
  for (const m of marks.filter(({ label }) => label).reverse()) {
    const end = columnOf(m) - 4, begin = end - g.measureText(m.label).width;
    if (end > free || begin < left) continue;
    g.fillStyle = themeColour(box, markStyles[m.kind].colour);
    g.fillRect(begin - 4, 0, end - begin + 9, 17);
    g.fillStyle = themeColour(box, 'panel');
    g.fillText(m.label, end, 9);
    free = begin - 10;
  }
}

function paint(box, [times, ...series], { max, equal, marks, limits }) {
  const canvas = box.firstChild;
  const width = box.clientWidth, height = box.clientHeight, ratio = devicePixelRatio;
  canvas.width = width * ratio;
  canvas.height = height * ratio;
  const g = canvas.getContext('2d');
  g.scale(ratio, ratio);
  g.font = '13px system-ui, sans-serif';
  const [from, to] = bounds(times);
  const peak = Math.max(1, ...series.flat());
  // A limit far above the values would flatten their line, so only the legend has it.
  const nearLimits = limits.map((l) => l.value).filter((v) => v <= 5 * peak);
  const axis = ticks(max || Math.max(peak, ...nearLimits)), high = axis.at(-1);
  const x = (t) => left + ((t - from) / (to - from)) * (width - left);
  const y = (v) => height - bottom - (v / high) * (height - bottom - top);
  g.fillStyle = themeColour(box, 'muted');
  g.strokeStyle = themeColour(box, 'line');
  g.textAlign = 'right';
  g.textBaseline = 'middle';
  for (const v of axis) {
    g.strokeRect(left, y(v), width - left, 0);
    g.fillText(String(v), left - 6, y(v));
  }
  g.textAlign = 'center';
  const step = steps.find((s) => ((to - from) / s) * 80 < width - left) || 86400;
  const zone = new Date(from * 1000).getTimezoneOffset() * 60; // The offset aligns day ticks with local midnight.
  for (let t = Math.ceil((from - zone) / step) * step + zone; t < to; t += step) {
    g.strokeRect(x(t), top, 0, height - top - bottom);
    if (x(t) > left + 30 && x(t) < width - 30) {
      g.fillText(step < 86400 ? formatTime(t).slice(-8, step < 60 ? undefined : -3)
        : new Date(t * 1000).toLocaleDateString([], { weekday: 'short', day: 'numeric' }), x(t), height - 9);
    }
  }
  const columnOf = (m) => Math.round(Math.min(x(m.time), width - 2));
  for (const [kind, same] of Map.groupBy(marks, (m) => m.kind)) {
    const columns = new Set(same.map(columnOf));
    for (const at of columns) paintMark(box, g, markStyles[kind], [at, top], [at, y(0)]);
  }
  for (const v of nearLimits) paintMark(box, g, markStyles.limit, [left, y(v)], [width, y(v)]);
  series.forEach((values, i) => {
    const line = lineStyle(i, equal);
    g.strokeStyle = themeColour(box, line.colour);
    g.lineWidth = line.width;
    g.setLineDash(line.dash);
    g.beginPath();
    let on = false;
    values.forEach((v, k) => {
      if (v != null) g[on ? 'lineTo' : 'moveTo'](x(times[k]), y(v));
      // An isolated value cannot form a line, so it is drawn as a dot.
      if (v != null && !on && values[k + 1] == null) g.arc(x(times[k]), y(v), 1.5, 0, 7);
      on = v != null;
    });
    g.stroke();
  });
  paintLabels(box, g, marks, columnOf);
  g.setLineDash([]);
  if (cursor != null && cursor >= from && cursor <= to) {
    g.lineWidth = 1;
    g.strokeStyle = themeColour(box, 'muted');
    g.strokeRect(x(times[nearestIndex(times, cursor)]), top, 0, height - top - bottom);
  }
}

const Key = ({ colour, width, dash }) => html`<svg class="key ${colour}" viewBox="0 0 26 4" aria-hidden="true"><path
  d="M0 2h26" stroke-width=${width} stroke-dasharray=${dash.join(' ')} /></svg>`;

export const cpuUnit = (cores) => (cores > 1 ? `% of ${cores} cores` : '% of a core');

// Chart draws data, which holds the times followed by one series for each name. The first series is emphasized
// unless equal is set. marks become vertical lines, and limits horizontal ones. For recorded data, step is the
// number of seconds that each value covers, data has the peak of each step, and means has its mean.
export function Chart({ title, names, data, means = data, unit, max, equal = false, marks: allMarks = [], limits = [],
  step = 0 }) {
  const marks = allMarks.filter((m) => m.time >= data[0][0]);
  useStore('cursor');
  const box = useRef();
  const [, redraw] = useReducer((n) => n + 1, 0);
  useLayoutEffect(() => { paint(box.current, data, { max, equal, marks, limits }); });
  useLayoutEffect(() => {
    const size = new ResizeObserver(redraw);
    size.observe(box.current);
    const unsubscribe = listen(['settings'], redraw);
    return () => { size.disconnect(); unsubscribe(); };
  }, []);
  const times = data[0];
  const move = (e) => {
    const { left: l, width } = box.current.getBoundingClientRect();
    const [from, to] = bounds(times);
    cursor = from + ((e.clientX - l - left) / (width - left)) * (to - from);
    notify('cursor');
  };
  // Recorded data ends with up to two steps that the daemon has not measured yet.
  const measured = times.findLastIndex((_, i) => data.slice(1).some((values) => values[i] != null));
  const latest = step > 0 ? Math.max(measured, times.length - 3, 0) : times.length - 1;
  const at = cursor == null ? latest : nearestIndex(times, cursor);
  const facts = names.map((name, i) => {
    const [v, m] = [data, means].map((all) => all[i + 1].filter((x) => x != null));
    return [name, formatValue(data[i + 1][at]), ...(v.length ? [m.reduce((a, b) => a + b, 0) / m.length, Math.max(...v)]
      : [null, null]).map(formatValue)];
  });
  return html`<figure class="chart"><figcaption><b>${title}</b> ${unit}${step > 60 && `, ${step / 60}-minute peaks`}
    ${cursor != null && html` <span class="muted n">at ${formatTime(times[at])}</span>`}</figcaption>
    <div ref=${box} class="plot" role="img" aria-label=${`${title}, ${unit}`} onPointerMove=${move}
      onPointerLeave=${() => { cursor = null; notify('cursor'); }}><canvas /></div>
    <ul class="keys">${facts.map(([name, value, mean, most], i) => html`<li><${Key} ...${lineStyle(i, equal)} />
      ${name} <b class="n">${value}</b>
      <span class="muted n"> mean ${mean}, max ${most}</span></li>`)}
      ${[...Map.groupBy(marks, (m) => m.kind)].map(([kind, same]) =>
        html`<li><${Key} ...${markStyles[kind]} />${plural(same.length, kind)}</li>`)}
      ${limits.map((l) => html`<li><${Key} ...${markStyles.limit} />${l.option} ${formatValue(l.value)}</li>`)}</ul></figure>`;
}
