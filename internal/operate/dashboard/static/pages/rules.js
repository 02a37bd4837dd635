// This module has two pages. The rules page shows the effective rules. The conflicts page shows the copies of a
// process and what each strategy would do to them.
import { html, Button, Choice, Empty, Failure, Head, State, Since, NodeLink, ProcessLink, nodeNames, percent, plural,
  formatTime, useFetch } from '../ui.js';
import { useStore, findNode, latestSample, state } from '../store.js';
import { formatMemory, useGauges } from '../gauges.js';
import { get, pagePath, updateQuery } from '../router.js';
import { conciliations, isRestricted, copyAt, readOnly, isServing } from '../facts.js';
import { runAction } from '../jobs.js';
import { LastLines } from '../log.js';
import { Rules } from '../config.js';

// rulesOf lists the rules of the application first, if the response separates them from those of the program.
const rulesOf = (p) => p.rules || [...p.application.map((r) => ({ ...r, rule: `application: ${r.rule}` })),
  ...p.program];

export function RulesPage({ query }) {
  useStore('cluster');
  const { value, error, reload } = useFetch(() => get('rules'), []);
  const name = query.app || '';
  const programs = (value?.programs || []).filter((p) => !query.app || p.app === query.app);
  return html`<${Head} title="Rules" acts=${html`<${Choice} label="Application"
    value=${name} options=${[['', 'all'], ...state.apps.filter((a) => a.managed).map((a) => [a.name])]}
      onChange=${(v) => updateQuery({ app: v })} />
      <a class="b primary" href=${pagePath(['whatif'], { app: name })}>What if…</a>`}>
    <span class="muted">The effective rules of each process, and their sources</span><//>
    ${error ? html`<${Failure} error=${error} reload=${reload} />` : value && html`
    ${value.files.length > 0
      && html`<p class="note">Read from ${value.files.map((f, i) => html`${i > 0 && ', '}<code>${f}</code>`)}</p>`}
    ${value.problems.map((p) => html`<p class="note warn">${p}</p>`)}
    ${programs.map((p) => html`<details class="lanes" key=${p.process} open=${programs.length < 6}><summary>${p.process} <span
      class="muted">${(p.program || p.rules).filter((r) => r.explicit)
        .map((r) => `${r.rule}=${r.value}`).join(', ')}</span></summary>
        ${(p.notes || []).map((n) => html`<p class="note">${n}</p>`)}
        <${Rules} of=${p.process} rules=${rulesOf(p)} /></details>`)}
    ${programs.length === 0 && html`<${Empty}>The rules match no program${query.app ? ' of this application'
      : ': rules_files in [rpcinterface:supvisors] names their files'}.<//>`}`}`;
}

// StartedBy names the user who started a copy. That is known only for starts that were requested through the
// dashboard of the node that serves this page.
/** @param {{ name: string, c: Doc.Copy }} copy */
function StartedBy({ name, c }) {
  useStore('moments');
  const m = state.moments.findLast((x) => x.process === name && x.asked === 'start' && (!x.node || x.node === c.node)
    && Math.abs(x.time - c.started) < 5);
  return m ? html`<p>${m.text}, at ${formatTime(m.time)}</p>` : null;
}

export function ConflictsPage() {
  useStore('cluster', 'stats');
  useGauges();
  const list = [...state.processes.values()].filter((p) => p.conflict);
  const { value } = useFetch(() => get('previews'), [list.map((p) => `${p.name} ${p.on}`).join()]);
  const preview = (p, s) => value?.previews.find((v) => v.process === p.name && v.strategy === s);
  const others = Object.keys(conciliations).filter((s) => s !== 'USER');
  const { conciliation_strategy: own, state: phase } = state.cluster;
  return html`<${Head} title="Conflicts" acts=${list.length > 0 && phase === 'CONCILIATION' && !readOnly
    && !isRestricted && html`<span>Resolve all with</span>
      ${others.map((s) => html`<${Button} mutates label=${s} danger onClick=${() =>
        runAction({ action: 'conciliate', strategy: s })} />`)}`}>
      <span>${list.length ? plural(list.length, 'conflict') : 'none'}</span>
      ${own && html`<span>conciliation_strategy is ${own}: ${conciliations[own]}</span>`}<//>
    ${phase === 'CONCILIATION'
      && html`<p class="note warn">
        While there are conflicts, Supvisors starts no processes, either automatically or on request.</p>`}
    ${list.length === 0
      ? html`<${Empty}>
        No process of a managed application runs more than once. If one does, this page compares its copies.<//>`
    : list.map((p) => html`<section class="card conflict" key=${p.name} aria-label=${`Conflict of ${p.name}`}><h2>
      <${ProcessLink} name=${p.name} /></h2>
      <div class="copies">${p.on.map((id) => {
        const c = copyAt(p, id);
        const use = latestSample(id)?.processes[p.name];
        return html`<div class="copy" key=${id}><b><${NodeLink} id=${id} /></b> <${State} word=${c.state} />
          <p>pid ${c.pid}, up for <${Since} t=${c.started} />, since ${formatTime(c.started)}</p>
          <p class="n">CPU ${percent(use?.[0])}, memory ${formatMemory(id, use?.[1])}</p>
          <${StartedBy} name=${p.name} c=${c} />
          <p><${ProcessLink} name=${p.name} as="Log of this copy" query=${{ node: id, tab: 'log' }} /></p>
          <div class="acts"><${Button} mutates label="Keep" primary onClick=${() =>
            runAction({ action: 'keep', target: p.name, node: id })} /><${Button} mutates label="Stop" danger
            onClick=${() => runAction({ action: 'stop_copy', target: p.name, node: id })} /></div>
          <div class="last">${isServing(findNode(id)) && html`<${LastLines} key=${c.started} node=${id}
            process=${p.name} channels=${['stdout', 'stderr'].filter((k) => c[k])} count=${5} />`}</div></div>`;
      })}</div>
      <ul class="ways">${others.map((s) => {
        const v = preview(p, s);
        const will = v && [v.stops.length && `stops ${nodeNames(v.stops)}`,
          v.keeps.length && `keeps ${nodeNames(v.keeps)}`, v.then].filter(Boolean).join(', ');
        return html`<li key=${s}>${readOnly || isRestricted ? html`<b>${s}</b>`
          : html`<${Button} label=${s} onClick=${() => runAction({ action: 'conciliate', target: p.name,
            strategy: s })} />`}<span>${conciliations[s]}.${will && html` <b>Here: ${will}.</b>`}</span></li>`;
      })}</ul></section>`)}`;
}
