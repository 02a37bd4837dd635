// This page shows an application of any kind, or a release. Its sections always have the same order: actions, state,
// processes, charts, configuration and history. A section that does not apply is absent. The exception is a running
// roll-out, which is shown directly below the state.
import { html, Head, Health, Icon, State, Since, Strategy, Table, NodeLink, ProcessLink, Toggle, NotFound,
  nodeNames, Panel } from '../ui.js';
import { useStore, findApp, state } from '../store.js';
import { get, pagePath, updateQuery } from '../router.js';
import { copyStyle, copyDisplayState, isFailed, isUp, processStyle, displayState, hasRules } from '../facts.js';
import { OwnProblems } from '../problem.js';
import { AppButtons, ActionButtons, DisabledPrograms } from '../jobs.js';
import { AppWhyButton, HistoryEntry, WhyButton } from '../ops.js';
import { useLive } from '../live.js';
import { useDeployments, usePrograms } from '../apps.js';
import { RollbackButton } from '../appactions.js';
import { AppCharts } from './appcharts.js';
import { AppRules } from './apprules.js';
import { AppSummary } from './appsummary.js';
import { LatestRollout, problemsWithOutput } from './deployment.js';
import { Data } from './data.js';
import { Domains } from './domains.js';
import { Replicas } from './replicas.js';
import { Secrets } from './secrets.js';
import { Sequences } from './sequences.js';
import { AppFile, Versions, useVersions } from './versions.js';
import { NodesOf, describeProcess } from './processes.js';

const followsRules = (/** @type {Doc.Application} */ a) => state.cluster.clustered && a.managed;

// inSequence sorts processes by their start_sequence. Those without one come last.
const inSequence = (/** @type {Doc.Process[]} */ processes) =>
  processes.toSorted((p, q) => Number(q.start > 0) - Number(p.start > 0) || p.start - q.start);

export function ApplicationPage({ args: [name], query }) {
  useStore('cluster');
  // `a` is undefined for a release without a group of the same name, and for an app that is scaled to 0.
  const a = findApp(name);
  const { deployments, error } = useDeployments();
  const d = deployments.find((x) => x.name === name);
  const { versions, isApp, error: versionsError } = useVersions(d);
  const loaded = usePrograms();
  const programs = (loaded.value || []).filter((p) => p.group === name);
  if (!a && !d && !programs.length) return html`<${Missing} name=${name} programs=${loaded} />`;
  const processes = (a || d)?.processes || [];
  // Replicas have their own table, unless their programs could not be loaded.
  const unlisted = processes.filter((p) => !a || !p.replica || (loaded.error && !programs.length));
  const isRollingOut = d?.rollout.state === 'running';
  // The "Roll back" button depends on a later response. It comes last, so that it does not shift the other buttons.
  const acts = html`${a && html`<${Actions} a=${a} query=${query} />`}${d && html`<${RollbackButton} d=${d} />`}`;
  return html`<${Head} kind="application" title=${name} acts=${acts}>
      <${Health} name=${name} />${a && html`<${AppWhyButton} a=${a} />`}
      ${a && !a.managed && hasRules() && !processes.some((p) => p.replica)
        && html`<span class="badge">not managed by the rules</span>`}<//>
    <${AppSummary} name=${name} a=${a} processes=${processes} programs=${programs} version=${d?.current} />
    ${isRollingOut && html`<div class="panels"><${LatestRollout} d=${d} /></div>`}
    <${OwnProblems} problems=${problemsWithOutput(name, d?.rollout.failure)} />
    <${DisabledPrograms} where=${(p) => p.name.split(':')[0] === name} />
    ${loaded.error && html`<p class="note warn">${loaded.error}</p>`}
    ${unlisted.length > 0 && html`<${Processes} name=${name} processes=${inSequence(unlisted)} query=${query} />`}
    ${programs.length > 0 && html`<${Replicas} programs=${programs} />`}
    ${programs.some((p) => p.domains) && html`<${Domains} name=${name} programs=${programs} />`}
    ${(a || isApp || programs.length > 0)
      && html`<${AppCharts} name=${name} a=${a} versions=${versions} query=${query} />`}
    ${a && followsRules(a) && html`<${AppRules} a=${a} />`}
    ${isApp && d && html`<div class="panels">
      ${programs.length > 0 && html`<${Data} d=${d} summary=${programs[0].data} />`}<${Secrets} name=${name} /></div>`}
    ${d && html`<div class="panels">
      ${!isRollingOut && html`<${LatestRollout} d=${d} />`}
      <${Versions} d=${d} versions=${versions} error=${error || versionsError} /></div>`}
    ${isApp && versions.length > 0 && html`<${AppFile} d=${d} versions=${versions} query=${query} />`}
    ${a && unlisted.length > 0 && html`<${Sequences} name=${name} />`}
    ${a && html`<${RecentEvents} app=${name} />`}`;
}

/** @param {{ a: Doc.Application, query: Record<string, string> }} props */
function Actions({ a, query }) {
  const strategy = query.strategy || a.strategy;
  return html`<${AppButtons} a=${a} strategy=${query.strategy} />
    <a class="b" href=${pagePath(['logs'], { app: a.name })}>Logs</a>
    <a class="b" href=${pagePath(['history'], { app: a.name })}>History</a>
    ${followsRules(a) && html`<a class="b" href=${pagePath(['whatif'], { app: a.name, strategy })}>What if…</a>
      <${Strategy} value=${strategy} own=${a.strategy}
        onChange=${(v) => updateQuery({ strategy: v === a.strategy ? '' : v })} />`}`;
}

// Missing reports an unknown name, but only after the node has confirmed that it is no app or release either.
function Missing({ name, programs }) {
  /** @type {{ value?: Doc.ReleaseStatus, error?: string }} */
  const releases = useLive(() => get('ops/releases'), ['rollouts']);
  const error = releases.error || programs.error;
  if (error) return html`<${Head} title=${name} /><p class="note bad" role="alert">${error}</p>`;
  const isAbsent = programs.value && releases.value?.rollouts.every((r) => r.name !== name || !r.number);
  return isAbsent ? html`<${NotFound} what="application" name=${name} />` : html`<${Head} title=${name}>Loading…<//>`;
}

function RecentEvents({ app }) {
  // Each request reads the history of all nodes, so it is repeated slowly.
  const { value, error } = useLive(() => get('moments', { app, limit: 8 }), ['moments'], [app], 5000);
  return html`<div class="panels"><${Panel} title="Recent events" error=${error}>
    <ol class="moments">${value?.moments.toReversed().map((e) => html`<${HistoryEntry} key=${e.key} e=${e} />`)}</ol>
    ${value?.moments.length === 0 && html`<p class="muted">No events are recorded.</p>`}<//></div>`;
}

/** @param {{ name: string, processes: Doc.Process[], query: Record<string, string> }} props */
function Processes({ name, processes, query }) {
  return html`<div class="acts"><h2>Processes</h2><${Toggle} on=${query.copies} onClick=${() =>
      updateQuery({ copies: query.copies ? '' : '1' })}>On each node<//></div>
    <${Table} label=${`Processes of ${name}`} heads=${['Process', 'State', 'Node', 'Details',
      ...(hasRules() ? ['Sequence', 'Load'] : []), 'Actions']}>${processes.flatMap((p) => [
      html`<tr key=${p.name} data-row class=${p.conflict ? 'iswarn' : ''}><th scope="row"><${ProcessLink} name=${p.name}
        as=${p.process} />${p.required && html` <span class="badge">required</span>`}</th>
        <td><${State} word=${displayState(p)} kind=${processStyle(p)} />
        <${WhyButton} name=${p.name} word=${displayState(p)} /></td>
        <td>${p.conflict
          ? html`<a class="st warn" href="ui/conflicts"><${Icon} name="alert" />conflict: ${nodeNames(p.on)}</a>`
          : html`<${NodesOf} p=${p} />`}</td><td>${describeProcess(p)}</td>
        ${hasRules() && html`<td class="n">${p.start || ''}${p.wait_exit ? ' waits for its exit' : ''}</td>
        <td class="n">${p.load ? `${p.load}%` : ''}</td>`}
        <td class="tools"><${ActionButtons} p=${p} strategy=${query.strategy} bare /></td></tr>`,
      ...(query.copies || p.conflict || isFailed(p) ? p.at : []).map((c) =>
        html`<tr key=${`${p.name} ${c.node}`} class="sub"><td></td><td><${State} word=${copyDisplayState(c)}
          kind=${copyStyle(c)} /></td><td><${NodeLink} id=${c.node} /></td>
        <td>${[c.error, c.disabled && 'disabled', isUp(c.state) && c.pid && `pid ${c.pid}, up for `].filter(Boolean)
          .join(', ')}${isUp(c.state) && html`<${Since} t=${c.started} />`}</td>${hasRules() && html`<td></td><td></td>`}
        <td class="tools"><${ActionButtons} p=${p} id=${c.node} bare
          actions=${p.scheduled ? undefined : [isUp(c.state) ? 'stop' : 'start']} /></td></tr>`)])}<//>`;
}
