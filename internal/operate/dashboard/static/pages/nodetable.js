// This module draws the table of nodes. The overview has its first rows, and one of its views has all of them.
import { html, Bar, Button, Choice, Empty, NodeLink, Search, Since, State, Table, percent } from '../ui.js';
import { state } from '../store.js';
import { pagePath, updateQuery } from '../router.js';
import { hasRules, hostLoad, isFailed, isServing, nodeDisplayState, nodeRemark } from '../facts.js';
import { hostSamples } from '../gauges.js';
import { WhyButton } from '../ops.js';

const maxFirstRows = 8;

/** @param {Doc.Node} n */
const describeNotes = (n) => [
  state.cluster.awaited.includes(n.id) && 'awaited',
  nodeRemark(n),
  (n.drained || !n.planned) && n.missed,
  n.starting && 'starts in progress',
  n.stopping && 'stops in progress',
  n.locks.length > 0 && `update locks: ${n.locks.join(', ')}`,
].filter(Boolean).join('; ');

/** @param {Doc.Node[]} nodes */
function buildRows(nodes) {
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

const Load = ({ label, value }) => html`<td class="n">${value != null
  && html`<${Bar} label=${label} value=${value} kind=${value > 90 ? 'bad' : ''} />`}${percent(value)}</td>`;

/** @param {{ rows: NodeRow[], isDetailed?: boolean }} props */
function NodeTable({ rows, isDetailed }) {
  const showsRules = hasRules();
  const heads = ['Node', 'State', ...(isDetailed ? ['Since'] : []), 'CPU', 'Memory',
    ...(showsRules ? ['Expected load'] : []), 'Processes', 'Release', 'Notes'];
  return html`<${Table} label="Nodes" kind="nodetable" heads=${heads}>${rows.map(({ n, ...r }) => html`
    <tr key=${n.id} data-row=${isDetailed}>
      <th scope="row"><${NodeLink} id=${n.id} />${r.isMaster && html` <span class="badge">Master</span>`}
        ${isDetailed && html`<br /><small>${n.host}:${n.port}</small>`}</th>
      <td><${State} word=${r.word} /><${WhyButton} name=${n.nick} word=${r.word} /></td>
      ${isDetailed && html`<td><${Since} t=${n.since} /></td>`}
      <${Load} label="CPU" value=${r.cpu} /><${Load} label="Memory" value=${r.memory} />
      ${showsRules && html`<td class="n">${n.load}%${hostLoad(n) != null && `, host ${hostLoad(n)}%`}</td>`}
      <td class="n">${isServing(n) ? html`<a href=${pagePath(['processes'], { node: n.nick })}>${`${r.up} up`}</a>
        ${r.failed > 0 && html`, <span class="bad">${r.failed} failed</span>`}` : '–'}</td>
      <td class="n">${r.release}</td><td>${r.notes || null}</td></tr>`)}<//>`;
}

/** FirstNodes shows all nodes of a small cluster, or the most urgent ones. @param {{ nodes: Doc.Node[] }} props */
export function FirstNodes({ nodes }) {
  const rows = buildRows(nodes);
  const isCut = rows.length > maxFirstRows;
  return html`<div class="acts"><h2 class="grow">Nodes</h2>${isCut
    && html`<${Button} label=${`Show all ${rows.length} nodes`} onClick=${() => updateQuery({ view: 'nodes' })} />`}</div>
    <${NodeTable} rows=${isCut ? sortRows(rows, urgency).slice(0, maxFirstRows) : rows} />`;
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
    ${rows.length ? html`<${NodeTable} rows=${sortRows(rows, orders[order])} isDetailed />`
      : html`<${Empty}>No node matches the filter.<//>`}`;
}
