// This module collects the facts about each node that the views of the cluster map show, and draws them as a table.
import { html, Bar, Choice, Empty, NodeLink, Search, Since, State, Table, percent } from '../ui.js';
import { state } from '../store.js';
import { pagePath, updateQuery } from '../router.js';
import { hasRules, hostLoad, isFailed, isServing, nodeDisplayState, nodeRemark } from '../facts.js';
import { hostSamples } from '../gauges.js';
import { WhyButton } from '../ops.js';

const maxDraining = 3;

/** describeDrain names the processes that the drain of a node waits for. @param {Doc.Node} n */
export const describeDrain = ({ draining }) => `waits for ${draining.slice(0, maxDraining).join(', ')}`
  + `${draining.length > maxDraining ? ` and ${draining.length - maxDraining} more` : ''} to leave`;

/** @param {Doc.Node} n */
const describeNotes = (n) => [
  state.cluster.awaited.includes(n.id) && 'awaited',
  nodeRemark(n),
  n.draining.length > 0 && describeDrain(n),
  (n.drained || !n.planned) && n.missed,
  n.starting && 'starts in progress',
  n.stopping && 'stops in progress',
  n.locks.length > 0 && `update locks: ${n.locks.join(', ')}`,
].filter(Boolean).join('; ');

/** @param {Doc.Node[]} nodes */
export function buildRows(nodes) {
  const processes = [...state.processes.values()];
  const up = Map.groupBy(processes.flatMap((p) => p.on), (id) => id);
  const failed = Map.groupBy(processes.filter(isFailed), (p) => p.where);
  const hasSeveralBuilds = new Set(nodes.map((n) => n.commit).filter(Boolean)).size > 1;
  return nodes.map((n) => {
    const sample = isServing(n) ? hostSamples(n.id).at(-1) : null;
    return {
      n,
      word: nodeDisplayState(n),
      isMaster: n.id === state.cluster.master,
      cpu: sample?.cpu[0],
      memory: sample?.memory,
      up: up.get(n.id)?.length || 0,
      failed: failed.get(n.id)?.length || 0,
      release: hasSeveralBuilds && n.commit ? `${n.version} (${n.commit})` : n.version || 'unknown',
      notes: describeNotes(n),
    };
  });
}

/** @typedef {ReturnType<typeof buildRows>[number]} NodeRow */

// urgency puts lost nodes first, then other nodes that need attention, and then the Master.
/** @param {NodeRow} r */
function urgency(r) {
  if (r.n.lost) return 3;
  return r.word !== 'RUNNING' || r.failed > 0 || r.n.missed ? 2 : Number(r.isMaster);
}

/** @type {Record<string, (r: NodeRow) => number>} The row with the highest value comes first. */
const orders = {
  state: urgency, name: () => 0, CPU: (r) => r.cpu ?? -1, memory: (r) => r.memory ?? -1, processes: (r) => r.up,
};
const sortRows = (/** @type {NodeRow[]} */ rows, order) => rows.toSorted((a, b) => order(b) - order(a));

/**
 * mostUrgent returns the count most urgent rows. If there are at most count rows, it keeps their order.
 * @param {NodeRow[]} rows
 */
export const mostUrgent = (rows, count) => (rows.length > count ? sortRows(rows, urgency).slice(0, count) : rows);

/** ProcessCount links to the processes of a serving node. @param {NodeRow} props */
export const ProcessCount = ({ n, up, failed }) => html`<a href=${pagePath(['processes'], { node: n.nick })}>
  ${`${up} up`}</a>${failed > 0 && html`, <span class="bad">${failed} failed</span>`}`;

const Load = ({ label, value }) => html`<td class="n">${value != null
  && html`<${Bar} label=${label} value=${value} kind=${value > 90 ? 'bad' : ''} />`}${percent(value)}</td>`;

/** @param {{ rows: NodeRow[] }} props */
function NodeTable({ rows }) {
  const showsRules = hasRules();
  const heads = ['Node', 'State', 'Since', 'CPU', 'Memory',
    ...(showsRules ? ['Expected load'] : []), 'Processes', 'Release', 'Notes'];
  return html`<${Table} label="Nodes" kind="nodetable" heads=${heads}>${rows.map(({ n, ...r }) => html`
    <tr key=${n.id} data-row>
      <th scope="row"><${NodeLink} id=${n.id} />${r.isMaster && html` <span class="badge">Master</span>`}
        <br /><small>${n.host}:${n.port}</small></th>
      <td><${State} word=${r.word} /><${WhyButton} name=${n.nick} word=${r.word} /></td>
      <td><${Since} t=${n.since} /></td>
      <${Load} label="CPU" value=${r.cpu} /><${Load} label="Memory" value=${r.memory} />
      ${showsRules && html`<td class="n">${n.load}%${hostLoad(n) != null && `, host ${hostLoad(n)}%`}</td>`}
      <td class="n">${isServing(n) ? html`<${ProcessCount} n=${n} ...${r} />` : '–'}</td>
      <td class="n">${r.release}</td><td>${r.notes || null}</td></tr>`)}<//>`;
}

/** @param {{ nodes: Doc.Node[], query: Record<string, string> }} props */
export function AllNodes({ nodes, query: { q = '', sort } }) {
  const order = Object.hasOwn(orders, sort) ? sort : 'state';
  const rows = buildRows(nodes).filter((r) => [r.n.nick, r.n.id, r.word, r.release, r.notes, r.isMaster ? 'Master' : '']
    .some((text) => text.toLowerCase().includes(q.trim().toLowerCase())));
  return html`<div class="acts">
      <${Search} label="Name, state or release" value=${q} main onInput=${(text) => updateQuery({ q: text })} />
      <${Choice} label="Sort by" value=${order} options=${Object.keys(orders).map((name) => [name])}
        onChange=${(name) => updateQuery({ sort: name })} /></div>
    ${rows.length ? html`<${NodeTable} rows=${sortRows(rows, orders[order])} />`
      : html`<${Empty}>No node matches the filter.<//>`}`;
}
