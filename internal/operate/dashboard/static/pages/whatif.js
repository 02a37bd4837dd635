// This page previews where the processes of an application would start, and compares the starting strategies.
import { html, AppLink, Bar, Button, Choice, Empty, Failure, Head, Panel, ProcessLink, State, Strategy, Table, Toggle,
  useFetch } from '../ui.js';
import { findApp, findNode, nick, state, useStore } from '../store.js';
import { get, navigate, pagePath, updateQuery } from '../router.js';
import { isServing, strategies } from '../facts.js';

/** @returns {Promise<Doc.Plan>} */
const fetchPlan = (app, strategy, down) =>
  get('plan', { app, strategy, down: down.map((name) => findNode(name)?.id || name).join() });

// Score shows the expected load of a candidate node, and why the node was chosen or not.
const Score = ({ node, load, reason, isChosen }) => html`<li class=${isChosen ? 'chosen' : reason && 'rejected'}>
  <div class="row"><b class="grow cut">${nick(node)}</b><span class="n">load ${load}%</span></div>
  <${Bar} value=${load} label="Expected load" /><small>${reason || (isChosen ? 'chosen' : 'eligible')}</small></li>`;

/** @param {Doc.Plan} props */
const Steps = ({ steps }) => html`<${Table} label="Plan"
  heads=${['Sequence', 'Process', 'Node', 'Outcome', 'Candidate nodes']}>${steps.map((s) => html`<tr key=${s.process}>
    <td class="n">${s.number}</td><th scope="row"><${ProcessLink} name=${s.process} /></th>
    <td>${s.node ? html`<b>${nick(s.node)}</b>` : 'none'}</td><td><${State} word=${s.state} /> ${s.reason}</td>
    <td><ul class="scores">${s.scores.map((x) => html`<${Score} ...${x} isChosen=${x.node === s.node} />`)}</ul></td>
  </tr>`)}<//>`;

// Placement lists the nodes of a plan with their processes. It counts the processes if a node has more than three.
/** @param {Doc.Plan} props */
const Placement = ({ steps }) => html`<div class="tallies">${[...Map.groupBy(steps, (s) => s.node)].map(([node, own]) =>
  html`<span class="tally cut"><b class=${node ? '' : 'bad'}>${node ? nick(node) : 'no node'}</b>
    ${own.length > 3 ? `${own.length} processes` : own.map((s) => s.process.split(':').at(-1)).join(', ')}</span>`)}</div>`;

// Alternative shows the result of one strategy, and links to its full plan.
function Alternative({ app, strategy, down, isChosen }) {
  const { value, error } = useFetch(() => fetchPlan(app, strategy, down), [app, down.join(), isChosen]);
  const href = pagePath(['whatif'], { app, strategy, down: down.join() });
  return html`<li class=${isChosen ? 'chosen' : ''}>
    <b><a href=${href} aria-current=${isChosen ? 'true' : null}>${strategy}</a></b><small>${strategies[strategy]}</small>
    ${value ? html`<${Placement} ...${value} />` : html`<span>${error || 'Loading…'}</span>`}</li>`;
}

function Simulation({ a, query }) {
  const strategy = query.strategy || a.strategy;
  const down = (query.down || '').split(',').filter(Boolean);
  const { value, error, reload } = useFetch(() => fetchPlan(a.name, strategy, down), [a.name, strategy, query.down]);
  const toggle = (n) => updateQuery({ down: (down.includes(n) ? down.filter((d) => d !== n) : [...down, n]).join() });
  return html`<div class="panel scenario"><div class="acts">
      <${Strategy} value=${strategy} own=${a.strategy} onChange=${(v) => updateQuery({ strategy: v })} />
      <${Button} label="Use this strategy" primary disabledBy=${down.length ? 'These nodes are not down' : ''}
        onClick=${() => navigate(pagePath(['apps', a.name], { strategy }))} /></div>
      <div class="acts"><span class="muted">Simulate an outage of</span>${state.nodes.map((n) => html`<${Toggle}
        on=${down.includes(n.nick) || !isServing(n)} onClick=${() => toggle(n.nick)}>${n.nick}<//>`)}</div></div>
    <${Failure} error=${error} reload=${reload} />
    ${value?.steps.length === 0
      && html`<${Empty}>Nothing would start. Check the start_sequence of the processes of <${AppLink} name=${a.name} />.<//>`}
    ${value?.steps.length > 0 && html`<${Panel} title="Start plan"><${Steps} ...${value} /><//>
      <div class="panels"><${Panel} title="Compare strategies"><ul class="scores strategies">
        ${Object.keys(strategies).map((s) => html`<${Alternative} key=${s} app=${a.name} strategy=${s} down=${down}
          isChosen=${s === strategy} />`)}</ul><//></div>`}`;
}

export function WhatIfPage({ query }) {
  useStore('cluster');
  const managed = state.apps.filter((a) => a.managed);
  // The default is an application with a start sequence, because the plans of the others are empty.
  const a = query.app ? findApp(query.app) : managed.find((m) => m.processes.some((p) => p.start > 0)) || managed[0];
  const options = [...(a ? [] : [['', 'none']]), ...managed.map((m) => [m.name])];
  return html`<${Head} title="What if" kind="beside" acts=${html`
      <${Choice} label="Application" value=${a?.name || ''} options=${options} onChange=${(app) => updateQuery({ app })} />
      <a class="b" href=${pagePath(['rules'], { app: a?.name || '' })}>Rules</a>`}>
      <span class="muted">A dry run that shows where each process would start</span><//>
    ${a ? html`<${Simulation} a=${a} query=${query} />`
      : html`<${Empty}>Choose an application to see where its processes would start.<//>`}`;
}
