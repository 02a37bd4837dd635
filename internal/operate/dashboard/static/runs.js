// This module shows the past runs of a scheduled process.
import { html, Empty, Failure, NodeLink, State, Table, plural, formatDuration, formatTime, useFetch } from './ui.js';
import { get } from './router.js';
import { state } from './store.js';
import { isServing, stateStyle } from './facts.js';
import { stripAnsi } from './ansi.js';
import { sanitize } from './ops.js';
import { Strip } from './strip.js';

/** @type {(p: Doc.Process, lines?: number) => { value?: Doc.Run[], error?: string }} */
const useRuns = (p, lines) => useFetch(() => get('runs', { process: p.name, lines }),
  [p.name], [p.at.map((c) => `${c.state} ${c.started} ${c.pid} ${c.next_run}`), state.nodes.map(isServing)].join());

const formatRunTime = (r) => (!r.ended ? '' : r.ended - r.began < 10 ? `${(r.ended - r.began).toFixed(1)} s`
  : formatDuration(r.ended - r.began));

const Results = ({ runs }) => html`<div class="strip"><${Strip} label="Results of the runs"
  results=${runs.map((r) => [stateStyle(r.result)[1], `${formatTime(r.began)} ${r.result}`]).reverse()} />
  <span class="muted">${runs.filter((r) => r.result === 'failed').length} of ${plural(runs.length,
    'run')} failed${runs.some((r) => r.result === 'missed') && ', some were missed'}</span></div>`;

export function RunStrip({ p }) {
  const { value } = useRuns(p);
  return value?.length > 0 && html`<${Results} runs=${value} />`;
}

export function Runs({ p }) {
  const got = useRuns(p, 1), runs = got.value, { clustered } = state.cluster;
  if (!runs) return html`<${Failure} ...${got} />`;
  if (!runs.length) return html`<${Empty}>The history has no run of this job.<//>`;
  return html`<div class="acts"><${Results} runs=${runs} /></div>
    <${Table} label="Runs" kind="runs" heads=${['Time', 'Result', 'Duration', 'Started by',
      ...(clustered ? ['Node'] : []), 'Last line']}>${runs.map((r) => html`<tr key=${`${r.node} ${r.began} ${r.result}`}>
      <th scope="row" class="n">${formatTime(r.began)}</th><td><${State} word=${r.result} />${r.result !== 'succeeded'
        && html` <span class="muted">${r.how}</span>`}</td><td class="n">${formatRunTime(r)}</td><td>${r.by}</td>
      ${clustered && html`<td><${NodeLink} id=${r.node} /></td>`}
      <td>${r.line && html`<code>${sanitize(stripAnsi(r.line)).slice(0, 300)}</code>`}</td></tr>`)}<//>`;
}
