// This module charts the CPU and memory of an application's programs, wherever their processes have run.
import { html, Choice } from '../ui.js';
import { findProcess, state } from '../store.js';
import { get, joinNames, updateQuery } from '../router.js';
import { isJob, isServing } from '../facts.js';
import { useActivity } from '../activity.js';
import { Chart, cpuUnit } from '../chart.js';
import { useLive } from '../live.js';
import { periods } from '../usage.js';

/** @import { Version } from './versions.js' */

const maxNames = 100; // A request may name this many processes.
const minSteps = 10;
const refreshPause = 30000;

/**
 * loadUsage asks all nodes, because any may have held a replica.
 * @type {(names: string[], seconds: number) => Promise<{ usages: Doc.Usage[], failures: string[] }>}
 */
async function loadUsage(names, seconds) {
  const usages = [], failures = [];
  const process = joinNames(names.slice(0, maxNames));
  await Promise.all(state.nodes.filter(isServing).map((n) => get('usage', { node: n.id, process, seconds })
    .then((u) => usages.push(u), (e) => failures.push(e.message))));
  return { usages, failures };
}

/**
 * sumByProgram returns the names of the programs, and the data of the two charts.
 * @param {Doc.Usage[]} usages
 * @param {string[]} programs The present programs, which are listed even without measurements.
 */
export function sumByProgram(usages, programs) {
  const [{ from, step, known }] = usages;
  const times = known.map((_, i) => from + i * step);
  const processes = [...new Set(usages.flatMap((u) => Object.keys(u.programs)))].map((name) => {
    const p = findProcess(name), short = name.split(':').pop();
    const program = p?.program || (programs.includes(short) ? short : short.replace(/_\d+$/, ''));
    return { name, program, isNumberedReplica: short !== program && (!p || p.replica) };
  });
  const names = [...new Set([...programs, ...processes.map((p) => p.program)])].sort();
  const data = (/** @type {'cpu' | 'memory'} */ kind) => [times, ...names.map((program) => {
    const own = processes.filter((p) => p.program === program);
    return times.map((t) => {
      const values = own.flatMap(({ name, isNumberedReplica }) => {
        const onNodes = usages.map((u) => (u.programs[name]?.[kind][Math.round((t - u.from) / step)] ?? -1)
          * (kind === 'cpu' ? u.cores : 1)).filter((v) => v >= 0);
        // Two nodes have measured a replica in the step in which it has moved, but it counts once.
        return isNumberedReplica && onNodes.length > 1 ? [Math.max(...onNodes)] : onNodes;
      });
      return values.length ? values.reduce((a, b) => a + b) : null;
    });
  })];
  return { names, step, cpu: data('cpu'), memory: data('memory') };
}

/**
 * deployMarks returns a mark for the end of each roll-out. The first one after a version's upload gets its number.
 * @type {(events: Doc.ActivityEvent[], versions: Version[]) => import('../marks.js').Mark[]}
 */
function deployMarks(events, versions) {
  const waiting = versions.toSorted((a, b) => a.since - b.since || a.number - b.number);
  return events.map(({ time }) => {
    const v = waiting[0]?.since <= time ? waiting.shift() : undefined;
    return { time, kind: v?.failure ? 'failed deploy' : 'deploy', label: v && `v${v.number}` };
  });
}

// fitTimes drops the time before the first value or mark, which would squeeze a young app against the edge of the chart.
// It appends the end of the current step, so that the latest marks have room.
function fitTimes([times, ...series], marks, step) {
  const first = times.findIndex((t, i) => t + step > marks[0]?.time || series.some((values) => values[i] != null));
  const from = Math.max(0, Math.min(first - 1, times.length - minSteps));
  return [[...times.slice(from), times.at(-1) + step], ...series.map((values) => [...values.slice(from), null])];
}

/** @param {{ name: string, a?: Doc.Application, versions: Version[], query: Record<string, string> }} props */
export function AppCharts({ name, a, versions, query }) {
  const [period] = periods.find(([length]) => length === query.time) || periods[0];
  const processes = a?.processes || [];
  // The wildcard includes former replicas.
  const names = a?.partial ? processes.map((p) => p.name) : [`${name}:*`];
  const { value } = useLive(() => loadUsage(names, Number(period)), ['clock'], [period], refreshPause);
  const deploys = useActivity(Number(period), { app: name }).value?.events.filter((e) => e.class === 'deploy') || [];
  const programs = processes.filter((p) => !isJob(p)).map((p) => p.program);
  const sums = value?.usages.length > 0 && sumByProgram(value.usages, programs);
  const marks = sums && deployMarks(deploys, versions.filter((v) => v.since >= value.usages[0].from));
  const gaps = value?.failures || [];
  const chart = (title, unit, data) => html`<${Chart} equal title=${title} unit=${unit} names=${sums.names}
    data=${fitTimes(data, marks, sums.step)} marks=${marks} step=${sums.step} />`;
  return html`<section class="appcharts" aria-label="Usage"><div class="row"><h2>Usage</h2>
      <small class="grow">of each program on all nodes, measured once a minute</small>
      <${Choice} label="Time" value=${period} options=${periods} onChange=${(time) => updateQuery({ time })} /></div>
    ${gaps.length > 0 && html`<p class="note warn">Measurements are missing: ${gaps.join('; ')}.</p>`}
    ${!value && html`<div class="chart"><p class="plot muted">Loading…</p></div>`}
    ${sums && html`<div class="charts">${chart('CPU', cpuUnit(1), sums.cpu)}${chart('Memory', 'MB', sums.memory)}</div>`}
  </section>`;
}
