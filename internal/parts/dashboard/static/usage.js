// What programs and hosts have used, and when the programs were up, as their nodes have kept it.
import { useEffect, useState } from './vendor/standalone.module.js';
import { html, Act, Choice, Empty, ProcessLink, Table, megabytes, percent, span, time } from './ui.js';
import { get, listed, view } from './router.js';
import { node, process } from './store.js';
import { isJob, serves } from './facts.js';
import { Chart, cpuUnit } from './chart.js';
import { RunStrip } from './runs.js';

const times = [['3600', '1 hour'], ['21600', '6 hours'], ['86400', '1 day'], ['604800', '7 days']];

/**
 * A program in one step: its load and its MB, null where they were not measured, and the seconds in which it was up, in which it was missed, and of which
 * anything is known.
 * @typedef {{ cpu: number | null, memory: number | null, up: number, missed: number, known: number }} Moment
 * @typedef {{ times: number[], step: number, cores: number, programs: { name: string, steps: Moment[] }[] }} Past
 */

const add = (values) => values.reduce((a, b) => a + b, 0);
const known = (values) => values.filter((v) => v != null && v >= 0);
const sum = (values) => (known(values).length ? add(known(values)) : null);
const mean = (values) => (known(values).length ? add(known(values)) / known(values).length : null);

/**
 * together brings what several nodes have kept of some programs into one, as a program may have moved.
 * @param {Map<string, Doc.Usage>} nodes
 * @param {string[]} names
 * @returns {Past}
 */
function together(nodes, names) {
  const all = [...nodes.values()];
  const [{ step, cores }] = all;
  const from = Math.max(...all.map((u) => u.from));
  const at = (u, t) => Math.round((t - u.from) / step); // clocks may differ by a step
  const count = Math.min(...all.map((u) => u.known.length - at(u, from)));
  const steps = Array.from({ length: count }, (_, i) => from + i * step);
  return { times: steps, step, cores, programs: names.map((name) => {
    const homes = (process(name)?.at || []).map((c) => nodes.get(c.node));
    return { name, steps: steps.map((t) => {
      const column = (/** @type {keyof Doc.Series} */ k) => homes.map((u) => u?.programs[name]?.[k][at(u, t)]);
      const up = Math.min(step, sum(column('up')) || 0);
      // While one node is not there, the program may have been up there.
      return { cpu: sum(column('cpu')), memory: sum(column('memory')), up, missed: Math.min(step - up, sum(column('missed')) || 0),
        known: Math.max(up, Math.min(...homes.map((u) => u?.known[at(u, t)] || 0))) };
    }) };
  }) };
}

/**
 * usePast asks the nodes of some programs, and again while the page is seen.
 * @param {string[]} names
 * @param {number} seconds
 */
function usePast(names, seconds) {
  const [got, set] = useState(/** @type {{ past?: Past, error?: string }} */ ({}));
  const wanted = listed(names);
  useEffect(() => {
    set({});
    if (!wanted) return undefined;
    let mine = true;
    const ask = async () => {
      const ids = new Set(names.flatMap((name) => (process(name)?.at || []).map((c) => c.node)));
      const nodes = new Map();
      let error = '';
      await Promise.all([...ids].filter((id) => serves(node(id))).map((id) => get('usage', { node: id, process: wanted, seconds })
        .then((u) => nodes.set(id, u), (e) => { error = e.message; })));
      if (mine) set({ past: nodes.size ? together(nodes, names) : undefined, error });
    };
    ask();
    const again = setInterval(() => document.hidden || ask(), 60000);
    return () => { mine = false; clearInterval(again); };
  }, [wanted, seconds]);
  return got;
}

/** @param {Moment[]} steps */
function availability(steps) {
  const up = add(steps.map((s) => s.up)), missed = add(steps.map((s) => s.missed));
  if (!up && !missed) return { share: '–', missed: '' };
  // What was missed must not be rounded away.
  return { share: `${Math.floor((up / (up + missed)) * 10000) / 100}%`, missed: missed ? (missed < 1 ? 'less than 1 s' : span(Math.round(missed))) : '' };
}

// Uptime is a bar of when a program was up. Its height tells as much as its colour: all of it for up, the lower half for missed, a line for not wanted.
// Of what is hatched, nothing is known.
function Uptime({ name, steps, times }) {
  const parts = [];
  steps.forEach((s, i) => {
    const kind = s.missed ? (s.up ? 'both' : 'missed') : s.up ? 'up' : s.known ? 'idle' : '';
    if (parts.at(-1)?.kind === kind) parts.at(-1).n++;
    else parts.push({ kind, i, n: 1 });
  });
  const { share, missed } = availability(steps);
  const least = steps.length / 200; // what lasted for a moment is seen all the same
  const bar = (colour, height, i, n) => html`<rect class=${colour} x=${i} width=${n} y=${10 - height} height=${height} />`;
  return html`<svg class="uptime" viewBox="0 0 ${steps.length} 10" preserveAspectRatio="none" role="img" aria-label=${`${name}: available ${share}${missed && `, missed for ${missed}`}`}>
    ${parts.map(({ kind, i, n }) => html`${(kind === 'up' || kind === 'both') && bar('r1', 10, i, n)}${kind === 'idle' && bar('r0', 1, i, n)}`)}
    ${parts.map(({ kind, i, n }) => (kind === 'missed' || kind === 'both') && html`<g><title>${`missed at ${time(times[i])}`}</title>${bar('r3', 5, i, Math.max(n, least))}</g>`)}</svg>`;
}

// Available is the last day of one program. It holds its place until the nodes answer, so that the buttons below it do not move.
export function Available({ name }) {
  const { past, error } = usePast([name], 86400);
  const row = (bar, text) => html`<div class="row minor"><span class="n muted">Last day</span>${bar}<span class="n share">${text}</span></div>`;
  if (!past) return error === undefined ? row(html`<span class="uptime" />`) : null;
  const { steps } = past.programs[0];
  const { share, missed } = availability(steps);
  return row(html`<${Uptime} name=${name} steps=${steps} times=${past.times} />`, html`${share}${missed && `, missed for ${missed}`}`);
}

// Values are those of the curves and bars as a table, in no more than 24 times.
/** @param {{ past: Past }} props */
function Values({ past }) {
  const [open, set] = useState(false);
  const n = Math.ceil(past.times.length / 24);
  const rows = () => past.times.filter((_, i) => i % n === 0).flatMap((t, i) => past.programs.map(({ name, steps }) => {
    const part = steps.slice(i * n, (i + 1) * n);
    const memory = mean(part.map((s) => s.memory)), { share, missed } = availability(part);
    return html`<tr><th scope="row">${time(t)}</th><td>${name}</td><td class="n">${percent(mean(part.map((s) => s.cpu)))}</td><td class="n">${megabytes(memory)}</td>
      <td class="n">${share}</td><td class="n">${missed}</td></tr>`;
  }));
  return html`<details class="lanes" onToggle=${(e) => set(e.target.open)}><summary>Values as a table</summary>
    ${open && html`<${Table} label="Values" heads=${['From', 'Process', 'Processor', 'Memory', 'Available', 'Missed']}>${rows()}<//>`}</details>`;
}

// History compares programs over a time that the reader chooses. drop takes one away.
export function History({ names, query, drop = undefined, children }) {
  const seconds = query.time || '3600';
  const { past, error } = usePast(names, Number(seconds));
  const data = (/** @type {'cpu' | 'memory'} */ k) => [past.times, ...past.programs.map((p) => p.steps.map((s) => s[k]))];
  return html`<div class="acts">${children}<${Choice} label="Time" value=${seconds} options=${times} onChange=${(v) => view({ time: v })} /></div>
    ${error && html`<p class="note bad">${error}</p>`}
    ${past && html`<${Table} label="Availability" heads=${['Process', 'Up', 'Available', 'Missed']}>${past.programs.map(({ name, steps }) => {
      const { share, missed } = availability(steps);
      return html`<tr key=${name} data-row><th scope="row"><${ProcessLink} name=${name} />${drop && html` <${Act} bare icon="cross" label=${`Leave out ${name}`} onClick=${() => drop(name)} />`}</th>
        ${process(name) && isJob(process(name)) ? html`<td colspan="3"><${RunStrip} p=${process(name)} /></td>`
        : html`<td class="grow"><${Uptime} name=${name} steps=${steps} times=${past.times} /></td><td class="n">${share}</td><td class="n">${missed}</td>`}</tr>`;
    })}<//>
    <p class="legend">A full bar means up, half a bar downtime, and a line a stopped process. Hatched periods have no data.</p>
    ${past.programs.some((p) => p.steps.some((s) => s.cpu != null)) ? html`<div class="charts"><${Chart} equal title="Processor" unit=${cpuUnit(past.cores)} names=${names} data=${data('cpu')} />
      <${Chart} equal title="Memory" unit="MB" names=${names} data=${data('memory')} /></div><${Values} past=${past} />`
    : html`<${Empty}>There are no measurements in this period. The daemon measures running processes once a minute.<//>`}`}`;
}

// HostHistory shows the recorded processor load, memory and disk space of a node's host, over a period that the reader chooses.
export function HostHistory({ id, query }) {
  const seconds = query.time || '3600';
  const [{ usage, error }, set] = useState(/** @type {{ usage?: Doc.Usage, error?: string }} */ ({}));
  useEffect(() => {
    set({});
    let mine = true;
    const ask = () => get('usage', { node: id, seconds }).then((u) => mine && set({ usage: u }), (e) => mine && set({ error: e.message }));
    ask();
    const again = setInterval(() => document.hidden || ask(), 60000);
    return () => { mine = false; clearInterval(again); };
  }, [id, seconds]);
  return html`<h2>Recorded</h2><div class="acts"><${Choice} label="Time" value=${seconds} options=${times} onChange=${(v) => view({ time: v })} /></div>
    ${error && html`<${Empty}>${error}<//>`}${usage && html`<${HostCharts} usage=${usage} />`}`;
}

/** @param {{ usage: Doc.Usage }} props */
function HostCharts({ usage: { host, from, step } }) {
  if (!host) return html`<${Empty}>This node runs an earlier release, which does not record its host.<//>`;
  if (!known(host.memory).length) return html`<${Empty}>There are no measurements in this period. The daemon measures its host once a minute.<//>`;
  const data = (...series) => [host.memory.map((_, i) => from + i * step), ...series.map((values) => values.map((v) => (v < 0 ? null : v)))];
  const disks = Object.keys(host.disks).sort();
  return html`<div class="charts"><${Chart} title="Processor load" unit="% of the host" max=${100} names=${['average']} data=${data(host.cpu)} />
    <${Chart} title="Memory in use" unit="% of the host" max=${100} names=${['used']} data=${data(host.memory)} />
    ${disks.length > 0 && html`<${Chart} equal title="Disk space in use" unit="%" max=${100} names=${disks} data=${data(...disks.map((k) => host.disks[k]))} />`}</div>`;
}
