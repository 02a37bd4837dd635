// This module shows the resource usage and the uptime that the nodes have recorded for programs and hosts.
import { useEffect, useState } from './vendor/standalone.module.js';
import { html, Button, Choice, Empty, ProcessLink, Table, megabytes, percent, formatDuration,
  formatTime } from './ui.js';
import { get, joinNames, updateQuery } from './router.js';
import { findProcess, state } from './store.js';
import { isJob, isServing } from './facts.js';
import { Chart, cpuUnit } from './chart.js';
import { useLimits, useMarks } from './marks.js';
import { RunStrip } from './runs.js';

export const periods = [['3600', '1 hour'], ['21600', '6 hours'], ['86400', '1 day'], ['604800', '7 days']];

/**
 * A Step describes a program during one interval. cpu and memory (in MB) are null if they were not measured.
 * up, missed and known are the seconds of uptime, of downtime, and for which any data exists.
 * @typedef {{ cpu: number | null, memory: number | null, peakCPU: number | null, peakMemory: number | null,
 *   up: number, missed: number, known: number }} Step
 * @typedef {{ times: number[], step: number, cores: number, programs: { name: string, steps: Step[] }[] }} Past
 */

const add = (values) => values.reduce((a, b) => a + b, 0);
const known = (values) => values.filter((v) => v != null && v >= 0);
const sum = (values) => (known(values).length ? add(known(values)) : null);
const mean = (values) => (known(values).length ? add(known(values)) / known(values).length : null);

// fixedNodes returns the nodes of a process that is not a replica. Anything else may have run on any node.
const fixedNodes = (name) => (findProcess(name)?.replica ? undefined : findProcess(name)?.at.map((c) => c.node));

// covers reports whether the name of a process, a program or an app stands for a recorded process.
function covers(name, recorded) {
  const [group] = recorded.split(':');
  return name === recorded || (!findProcess(name) && [group, `${group}:*`, recorded.replace(/_\d+$/, '')].includes(name));
}

/**
 * addSteps returns the total of several processes during one interval. Their peaks count as simultaneous.
 * @type {(steps: Step[]) => Step}
 */
const addSteps = (steps) => ({ cpu: sum(steps.map((s) => s.cpu)), memory: sum(steps.map((s) => s.memory)),
  peakCPU: sum(steps.map((s) => s.peakCPU)), peakMemory: sum(steps.map((s) => s.peakMemory)),
  up: add(steps.map((s) => s.up)), missed: add(steps.map((s) => s.missed)), known: Math.max(...steps.map((s) => s.known)) });

/**
 * mergeUsage combines the records of several nodes, because a program may have moved between them.
 * @param {Map<string, Doc.Usage>} nodes
 * @param {string[]} names
 * @returns {Past}
 */
function mergeUsage(nodes, names) {
  const all = [...nodes.values()];
  const [{ step, cores }] = all;
  const from = Math.max(...all.map((u) => u.from));
  const at = (u, t) => Math.round((t - u.from) / step); // The clocks of the nodes may differ by a step.
  const count = Math.min(...all.map((u) => u.known.length - at(u, from)));
  const steps = Array.from({ length: count }, (_, i) => from + i * step);
  const stepsOf = (name) => {
    const homes = fixedNodes(name)?.map((id) => nodes.get(id)) || all.filter((u) => u.programs[name]);
    return steps.map((t) => {
      // The means stand in for the peaks where a node has stored none.
      const column = (/** @type {keyof Doc.Series} */ k, fallback = k) =>
        homes.map((u) => (u?.programs[name]?.[k] ?? u?.programs[name]?.[fallback])?.[at(u, t)]);
      const up = Math.min(step, sum(column('up')) || 0);
      // A time counts as known only if all nodes have data, since the program may have run on any of them.
      return { cpu: sum(column('cpu')), memory: sum(column('memory')), up,
        peakCPU: sum(column('peak_cpu', 'cpu')), peakMemory: sum(column('peak_memory', 'memory')),
        missed: Math.min(step - up, sum(column('missed')) || 0),
        known: homes.length && Math.max(up, Math.min(...homes.map((u) => u?.known[at(u, t)] || 0))) };
    });
  };
  const recorded = all.flatMap((u) => Object.keys(u.programs));
  return { times: steps, step, cores, programs: names.map((name) => {
    const members = [...new Set([name, ...recorded.filter((other) => covers(name, other))])].map(stepsOf);
    return { name, steps: steps.map((_, i) => addSteps(members.map((member) => member[i]))) };
  }) };
}

/**
 * useUsage fetches the recorded usage of programs from their nodes, and refreshes it every minute while visible.
 * @param {string[]} names
 * @param {number} seconds
 */
function useUsage(names, seconds) {
  const [got, set] = useState(/** @type {{ past?: Past, error?: string }} */ ({}));
  const wanted = joinNames(names);
  useEffect(() => {
    set({});
    if (!wanted) return undefined;
    let isCurrent = true;
    const refresh = async () => {
      const homes = state.nodes.filter((n) => names.some((name) => fixedNodes(name)?.includes(n.id) ?? true));
      const nodes = new Map();
      const errors = new Set(homes.filter((n) => !isServing(n)).map((n) => `The records of ${n.nick} cannot be read`));
      await Promise.all(homes.filter(isServing).map(({ id }) => get('usage', { node: id, process: wanted, seconds })
        .then((u) => nodes.set(id, u), (e) => errors.add(e.message))));
      const error = [...errors].join('. ');
      if (isCurrent) set({ past: nodes.size ? mergeUsage(nodes, names) : undefined, error });
    };
    refresh();
    const timer = setInterval(() => document.hidden || refresh(), 60000);
    return () => { isCurrent = false; clearInterval(timer); };
  }, [wanted, seconds]);
  return got;
}

/** @param {Step[]} steps */
function availability(steps) {
  const up = add(steps.map((s) => s.up)), missed = add(steps.map((s) => s.missed));
  if (!up && !missed) return { share: '–', missed: '' };
  // Round down, so that any downtime gives less than 100%.
  return { share: `${Math.floor((up / (up + missed)) * 10000) / 100}%`, missed: missed ? (missed < 1 ? 'less than 1 s'
    : formatDuration(Math.round(missed))) : '' };
}

// Uptime draws a timeline of a program. A full bar means up, a half bar means downtime, and a thin line means
// stopped on purpose. Periods without data are hatched.
function Uptime({ name, steps, times }) {
  const parts = [];
  steps.forEach((s, i) => {
    const kind = s.missed ? (s.up ? 'both' : 'missed') : s.up ? 'up' : s.known ? 'idle' : '';
    if (parts.at(-1)?.kind === kind) parts.at(-1).n++;
    else parts.push({ kind, i, n: 1 });
  });
  const { share, missed } = availability(steps);
  const minWidth = steps.length / 200; // A minimum width keeps short outages visible.
  const bar = (colour, height, i, n) => html`<rect class=${colour} x=${i} width=${n} y=${10 - height}
    height=${height} />`;
  return html`<svg class="uptime" viewBox="0 0 ${steps.length} 10" preserveAspectRatio="none" role="img"
    aria-label=${`${name}: available ${share}${missed && `, down for ${missed}`}`}>
    ${parts.map(({ kind, i, n }) => html`${(kind === 'up' || kind === 'both') && bar('r1', 10, i, n)}
      ${kind === 'idle' && bar('r0', 1, i, n)}`)}
    ${parts.map(({ kind, i, n }) => (kind === 'missed'
      || kind === 'both') && html`<g><title>${`down at ${formatTime(times[i])}`}</title>
        ${bar('r3', 5, i, Math.max(n, minWidth))}</g>`)}</svg>`;
}

// DayAvailability shows the uptime of a program over the last day. It reserves its space while loading, so that
// the buttons below it do not move.
export function DayAvailability({ name }) {
  const { past, error } = useUsage([name], 86400);
  const row = (bar, text) => html`<div class="row minor"><span class="n muted">Last day</span>${bar}
    <span class="n share">${text}</span></div>`;
  if (!past) return error === undefined ? row(html`<span class="uptime" />`) : null;
  const { steps } = past.programs[0];
  const { share, missed } = availability(steps);
  return row(html`<${Uptime} name=${name} steps=${steps} times=${past.times} />`, html`${share}
    ${missed && `, down for ${missed}`}`);
}

// UsageTable shows the data of the charts as a table, reduced to at most 24 intervals.
/** @param {{ past: Past }} props */
function UsageTable({ past }) {
  const [open, set] = useState(false);
  const n = Math.ceil(past.times.length / 24);
  const rows = () => past.times.filter((_, i) => i % n === 0).flatMap((t, i) => past.programs.map(({ name, steps }) => {
    const part = steps.slice(i * n, (i + 1) * n);
    const memory = mean(part.map((s) => s.memory)), { share, missed } = availability(part);
    return html`<tr><th scope="row">${formatTime(t)}</th><td>${name}</td>
      <td class="n">${percent(mean(part.map((s) => s.cpu)))}</td><td class="n">${megabytes(memory)}</td>
      <td class="n">${share}</td><td class="n">${missed}</td></tr>`;
  }));
  return html`<details class="lanes" onToggle=${(e) => set(e.target.open)}><summary>Values as a table</summary>
    ${open && html`<${Table} label="Values" heads=${['From', 'Process', 'CPU', 'Memory', 'Availability',
      'Downtime']}>${rows()}<//>`}</details>`;
}

/**
 * shorterPeriod returns the shortest period below seconds that holds all measurements, if there is one. Shorter periods
 * have finer steps, and do not squeeze a young process against the edge of the chart.
 * @type {(past: Past, seconds: number) => string[] | undefined}
 */
function shorterPeriod({ times, step, programs }, seconds) {
  const first = times.findIndex((_, i) => programs.some((p) => p.steps[i].memory != null));
  if (first < 0) return undefined;
  return periods.find(([length]) => Number(length) < seconds && Number(length) >= (times.length - first) * step);
}

// UsageHistory compares programs over a period that the user chooses. The drop callback removes a program.
export function UsageHistory({ names, query, drop = undefined, children }) {
  const seconds = query.time || '3600';
  const { past, error } = useUsage(names, Number(seconds));
  const [zoom, zoomName] = (past && shorterPeriod(past, Number(seconds))) || [];
  const charted = useUsage(zoom ? names : [], Number(zoom || 0)).past || past;
  const marks = useMarks(names, Number(seconds));
  const limits = useLimits(names.length === 1 ? names[0] : '', past?.cores);
  const data = (/** @type {keyof Step} */ k) =>
    [charted.times, ...charted.programs.map((p) => p.steps.map((s) => s[k]))];
  return html`<div class="acts">${children}<${Choice} label="Time" value=${seconds} options=${periods} onChange=${(v) =>
    updateQuery({ time: v })} /></div>
    ${error && html`<p class="note bad">${error}</p>`}
    ${past && html`<${Table} label="Availability" heads=${['Process', 'Up', 'Availability', 'Downtime']}>
      ${past.programs.map(({ name, steps }) => {
      const { share, missed } = availability(steps);
      return html`<tr key=${name} data-row><th scope="row">${findProcess(name) ? html`<${ProcessLink} name=${name} />` : name}
        ${drop && html` <${Button} bare icon="cross" label=${`Remove ${name}`} onClick=${() => drop(name)} />`}</th>
        ${findProcess(name) && isJob(findProcess(name))
          ? html`<td colspan="3"><${RunStrip} p=${findProcess(name)} /></td>`
        : html`<td class="grow"><${Uptime} name=${name} steps=${steps} times=${past.times} /></td>
          <td class="n">${share}</td><td class="n">${missed}</td>`}</tr>`;
    })}<//>
    <p class="legend">
      A full bar means up, half a bar downtime, and a line a stopped process. Hatched periods have no data.
      ${zoom && charted !== past && ` The charts show ${zoomName}, because nothing was measured earlier.`}</p>
    ${past.programs.some((p) => p.steps.some((s) => s.cpu != null)) ? html`<div class="charts"><${Chart} equal
      title="CPU" unit=${cpuUnit(past.cores)} names=${names} data=${data('peakCPU')} means=${data('cpu')} marks=${marks}
        limits=${limits.cpu} step=${charted.step} />
      <${Chart} equal title="Memory" unit="MB" names=${names} data=${data('peakMemory')} means=${data('memory')}
        marks=${marks} limits=${limits.memory} step=${charted.step} /></div>
      <${UsageTable} past=${past} />`
    : html`<${Empty}>
      There are no measurements in this period. The daemon measures running processes once a minute.<//>`}`}`;
}

// HostHistory shows the recorded processor load, memory and disk space of a node's host, over a period that the
// user chooses.
export function HostHistory({ id, query }) {
  const seconds = query.time || '86400';
  const marks = useMarks([], Number(seconds));
  const [{ usage, error }, set] = useState(/** @type {{ usage?: Doc.Usage, error?: string }} */ ({}));
  useEffect(() => {
    set({});
    let isCurrent = true;
    const refresh = () => get('usage', { node: id, seconds }).then((u) => isCurrent && set({ usage: u }),
      (e) => isCurrent && set({ error: e.message }));
    refresh();
    const timer = setInterval(() => document.hidden || refresh(), 60000);
    return () => { isCurrent = false; clearInterval(timer); };
  }, [id, seconds]);
  return html`<h2>Recorded</h2><div class="acts"><${Choice} label="Time" value=${seconds} options=${periods}
    onChange=${(v) => updateQuery({ time: v })} /></div>
    ${error && html`<${Empty}>${error}<//>`}${usage && html`<${HostCharts} usage=${usage} marks=${marks} />`}`;
}

/** @param {{ usage: Doc.Usage, marks: import('./marks.js').Mark[] }} props */
function HostCharts({ usage: { host, from, step }, marks }) {
  if (!known(host.memory).length) {
    return html`<${Empty}>There are no measurements in this period. The daemon measures its host once a minute.<//>`;
  }
  const data = (...series) => [host.memory.map((_, i) => from + i * step),
    ...series.map((values) => values.map((v) => (v < 0 ? null : v)))];
  const disks = Object.keys(host.disks).sort();
  return html`<div class="charts"><${Chart} title="CPU usage" unit="% of the host" max=${100} names=${['average']}
    data=${data(host.peak_cpu ?? host.cpu)} means=${data(host.cpu)} marks=${marks} step=${step} />
    <${Chart} title="Memory in use" unit="% of the host" max=${100} names=${['used']} means=${data(host.memory)}
      data=${data(host.peak_memory ?? host.memory)} marks=${marks} step=${step} />
    ${disks.length > 0 && html`<${Chart} equal title="Disk space in use" unit="%" max=${100} names=${disks}
      data=${data(...disks.map((k) => (host.peak_disks ?? host.disks)[k]))}
      means=${data(...disks.map((k) => host.disks[k]))} step=${step} />`}</div>`;
}
