// This module shows which requests to an app fail, and charts the requests of the last hour.
import { html, plural } from '../ui.js';
import { isNodeDown } from '../facts.js';
import { Chart } from '../chart.js';

const minMinutes = 10;
const statusAbandoned = 499;

const formatLatency = (/** @type {number} */ s) => (s >= 1 ? `${s.toFixed(1)} s` : `${Math.ceil(1000 * s)} ms`);

/**
 * describeTraffic summarizes the requests to a program. The page does not use the daemon's summary, because that text
 * would repeat the name of a lost node for each program.
 * @param {Doc.Traffic} t
 */
export function describeTraffic(t) {
  const period = `in the last ${t.seconds >= 60 ? `${Math.round(t.seconds / 60)} min` : `${t.seconds} s`}`;
  const isPartial = t.unknown?.length > 0;
  if (!t.requests) return isPartial ? 'no requests are known' : `no requests ${period}`;
  return [
    `${isPartial ? 'at least ' : ''}${plural(t.requests, 'request')} ${period}`,
    `${t.failed} failed (${(100 * t.failed / t.requests).toFixed(1)}%)`,
    `median ${formatLatency(t.median)}`,
    `95% within ${formatLatency(t.p95)}`,
    t.abandoned > 0 && `${t.abandoned} abandoned without a response`,
  ].filter(Boolean).join(', ');
}

/** FailingPaths shows text from visitors, which must never become a link. @param {{ paths?: Doc.FailingPath[] }} props */
export function FailingPaths({ paths }) {
  return paths?.length > 0 && html`<table class="failing">
    <thead><tr><th>Failed most often</th><th>Status</th><th>Times</th></tr></thead>
    <tbody>${paths.map((p) => html`<tr><td><code>${p.method} ${p.path}</code></td>
      <td>${p.status === statusAbandoned ? 'abandoned' : p.status}</td><td>${p.count}</td></tr>`)}</tbody></table>`;
}

/** @param {{ programs: Doc.AppProgram[] }} props */
export function RequestCharts({ programs }) {
  const histories = programs.map((p) => p.traffic.history);
  if (!histories.length || !histories.every(Boolean)) return null;
  const length = Math.max(minMinutes, ...histories.map((h) => h.minutes.length));
  const times = Array.from({ length }, (_, i) => Date.now() / 1000 - 60 * (length - 1 - i));
  const series = (/** @type {(m: Doc.TrafficMinute) => number} */ pick) =>
    histories.map((h) => [...Array(length - h.minutes.length).fill(null), ...h.minutes.map(pick)]);
  const latency = (/** @type {'median' | 'p95'} */ kind) => series((m) => (m.requests ? 1000 * m[kind] : null));
  const names = (suffix = '') => programs.map((p) => p.name + suffix);
  const unknown = [...new Set(histories.flatMap((h) => h.unknown || []))].filter((node) => !isNodeDown(node));
  return html`<section class="requestcharts" aria-label="Requests">
    ${unknown.length > 0 && html`<p class="note warn">The charts lack the requests at ${unknown.join(', ')}.</p>`}
    <div class="charts">
      <${Chart} equal title="Requests" unit="per minute" names=${names()} data=${[times, ...series((m) => m.requests)]} />
      <${Chart} equal title="Failures" unit="per minute" names=${names()} data=${[times, ...series((m) => m.failed)]} />
      <${Chart} equal title="Latency" unit="ms" names=${[...names(' median'), ...names(' 95%')]}
        data=${[times, ...latency('median'), ...latency('p95')]} /></div></section>`;
}
