// This page shows the configuration sets of supervisorctl apply: the set of each node, and the roll-outs.
import { useEffect, useState } from '../vendor/standalone.module.js';
import { html, Empty, Failure, Head, Icon, NodeLink, State, Table, formatTime, plural } from '../ui.js';
import { keepLoading, state, useStore } from '../store.js';
import { get } from '../router.js';
import { isRestricted } from '../facts.js';
import { useLive } from '../live.js';
import { UserLink, sanitize } from '../ops.js';
import { Rollout, RolloutFacts } from '../rollout.js';

const title = (/** @type {Doc.Rollout} */ r) => `Roll-out of set ${r.number}${r.name === 'main' ? ''
  : ` of ${r.name}`}`;

const isUnfinished = (r) => ['running', 'failed'].includes(r?.state);

// UnfinishedRollouts lists the roll-outs that are running or have left nodes with different sets. It needs a
// live event stream, because only the stream reports their end.
export function UnfinishedRollouts() {
  useStore('sets', 'connection');
  return state.connection === 'live' && [...state.sets.values()].filter(isUnfinished)
    .map((r) => html`<div class="note" key=${r.name}><${RolloutFacts} r=${r}
      title=${html`<a href="ui/sets">${title(r)}</a>`} /></div>`);
}

/** @param {{ name: string, rows: Doc.NodeSet[] }} props */
const Nodes = ({ name, rows }) => html`<${Table} label=${`Nodes of the set ${name}`} kind="roomy"
  heads=${['Node', 'Set', 'Checksum', 'Since', 'Difference']}>
  ${rows.map((n) => html`<tr key=${n.node} data-row class=${n.differs && 'iswarn'}>
    <th scope="row"><${NodeLink} id=${n.node} /></th>
    <td class="n">${n.set ? html`<b class="version">${n.set}</b>` : '–'}</td>
    <td>${n.sum && html`<code class="n" title=${n.sum}>${n.sum.slice(0, 8)}</code>`}</td>
    <td>${n.set > 0 && formatTime(n.since)}${n.user && html` by <${UserLink} user=${n.user} />`}</td>
    <td>${sanitize(n.differs) || html`<span class="muted">none</span>`}</td></tr>`)}<//>`;

// Agreement says whether the nodes have the same set. It shows success only after the roll-out has ended.
/** @param {{ rows: Doc.NodeSet[], r?: Doc.Rollout }} props */
function Agreement({ rows, r }) {
  const differing = rows.filter((n) => n.differs).length;
  const nodes = plural(rows.length, 'node');
  if (differing) {
    return html`<small class="tally"><${State} word="warn" as=${`differs on ${differing} of ${nodes}`} /></small>`;
  }
  return !isUnfinished(r) && rows.length > 0 && rows.every((n) => n.set && n.set === rows[0].set)
    && html`<small class="tally"><${State} word="good" as=${`set ${rows[0].set} on ${nodes}`} /></small>`;
}

// MigratingRollout shows a roll-out with the output of its prepare_once commands.
/** @param {{ r: Doc.Rollout }} props */
function MigratingRollout({ r }) {
  /** @type {{ value?: Doc.RolloutOutput }} */
  const { value } = useLive(() => get('ops/rollout_output', { set: r.name }), ['output', 'sets'], [r.serial], 500);
  return html`<${Rollout} r=${r} title=${title(r)} output=${value?.output} />`;
}

export function SetsPage() {
  useStore('sets', 'connection');
  const [{ fleet, error }, set] = useState(/** @type {{ fleet?: Doc.FleetStatus, error?: string }} */ ({}));
  const load = () => get('ops/fleet').then((f) => set({ fleet: f }),
    (e) => set((was) => ({ ...was, error: e.message })));
  useEffect(() => (isRestricted ? undefined : keepLoading(['sets', 'moments'], load)), []);
  // Prefer the event stream, which delivers lines even while ops.fleet waits for a node. A tab without a stream
  // falls back to ops.fleet.
  const rollouts = new Map(state.sets), last = fleet?.rollout;
  if (last?.serial && (state.connection !== 'live' || !rollouts.has(last.name))) rollouts.set(last.name, last);
  const rows = fleet?.nodes || [];
  const names = [...new Set([...rollouts.keys(), ...rows.filter((n) => n.set).map((n) => n.name)])].sort();
  return html`<${Head} title="Sets">
    <span class="muted">The configuration that <code>supervisorctl apply</code> brings to each node</span><//>
    <${Failure} error=${error} reload=${load} />
    ${names.map((name) => {
    const r = rollouts.get(name), own = rows.filter((n) => n.name === name);
    return html`<section class="panel set" key=${name} aria-label=${`Set ${name}`}>
      <h2><${Icon} name="layers" />${name} <${Agreement} rows=${own} r=${r} /></h2>
      <div class="panels">${own.length > 0 && html`<${Nodes} name=${name} rows=${own} />`}
        ${r && (r.migrator ? html`<${MigratingRollout} r=${r} />`
    : html`<${Rollout} r=${r} title=${title(r)} />`)}</div></section>`;
  })}
    ${names.length === 0 && !error && html`<${Empty}>${isRestricted ? 'Only users with access to all programs can see sets.'
      : fleet ? 'No set was applied. supervisorctl apply brings a folder of configuration files to all nodes.'
      : 'Loading…'}<//>`}`;
}
