// This page shows an application, app or release: its state, replicas, versions, starts and stops, and processes.
import { useLayoutEffect } from '../vendor/standalone.module.js';
import { html, Head, Icon, State, Since, Strategy, Table, NodeLink, ProcessLink, Toggle, NotFound, nodeNames,
  Panel, formatDuration, formatTime } from '../ui.js';
import { useStore, findApp, nick, now, addSequence, state } from '../store.js';
import { get, pagePath, updateQuery } from '../router.js';
import { copyStyle, copyDisplayState, isFailed, appStatus, appProblem, isUp, processStyle, stateStyle,
  displayState, appDisplayState, hasRules, healthOf } from '../facts.js';
import { OwnProblems, UnknownProblems } from '../problem.js';
import { AppButtons, ActionButton } from '../jobs.js';
import { AppWhyButton, HistoryEntry, WhyButton } from '../ops.js';
import { Commit } from '../commit.js';
import { useLive } from '../live.js';
import { useDeployments, usePrograms } from '../apps.js';
import { RollbackButton, RollingRestartButton, isAppService } from '../appactions.js';
import { AppCharts } from './appcharts.js';
import { LatestRollout, problemsWithOutput } from './deployment.js';
import { Data } from './data.js';
import { Domains } from './domains.js';
import { Replicas } from './replicas.js';
import { Secrets } from './secrets.js';
import { AppFile, Versions, useVersions } from './versions.js';
import { NodesOf, describeProcess } from './processes.js';

export function ApplicationPage({ args: [name], query }) {
  useStore('cluster', 'sequences');
  const a = findApp(name);
  useLayoutEffect(() => {
    get('sequences', { app: name }).then((r) => r.sequences.forEach(addSequence), () => {});
  }, [name]);
  const { deployments, error } = useDeployments();
  const d = deployments.find((x) => x.name === name);
  const { versions, isApp, error: versionsError } = useVersions(d);
  const loaded = usePrograms();
  const programs = (loaded.value || []).filter((p) => p.group === name);
  if (!a && !d && !programs.length) return html`<${Missing} name=${name} programs=${loaded} />`;
  const rollback = d && html`<${RollbackButton} d=${d} />`;
  const version = d?.current && html`<b class="version">version ${d.current.number}</b>
    <${Commit} commit=${d.current.commit} />`;
  const panels = html`<${OwnProblems} problems=${problemsWithOutput(name, d?.rollout.failure)} /><${UnknownProblems} />
    ${loaded.error && html`<p class="note warn">${loaded.error}</p>`}
    ${programs.some((p) => p.domains) && html`<${Domains} name=${name} programs=${programs} />`}
    ${programs.length > 0 && html`<${Replicas} programs=${programs} />`}
    ${isApp && d && html`<div class="panels">
      ${programs.length > 0 && html`<${Data} d=${d} summary=${programs[0].data} />`}<${Secrets} name=${name} /></div>`}
    ${(isApp || programs.length > 0) && html`<${AppCharts} name=${name} a=${a} versions=${versions} query=${query} />`}
    ${d && html`<div class="panels">
      <${LatestRollout} d=${d} />
      <${Versions} d=${d} versions=${versions} error=${error || versionsError} /></div>`}
    ${isApp && versions.length > 0 && html`<${AppFile} d=${d} versions=${versions} query=${query} />`}`;
  // A release need not have a group of its name, and an app that is scaled to 0 has no processes.
  if (!a) {
    return html`<${Head} kind="beside" title=${name} acts=${rollback}>${version}
      ${healthOf(name) && html`<${State} word=${healthOf(name)} />`}<//>${panels}
      ${d?.processes.length > 0 && html`<${Processes} name=${name} processes=${d.processes} query=${query} />`}`;
  }
  const strategy = query.strategy || a.strategy;
  const clustered = state.cluster.clustered && a.managed;
  const unlisted = a.processes.filter((p) => !p.replica || (loaded.error && !programs.length));
  const sequences = unlisted.length ? [...(state.sequences.get(name) || [])].reverse() : [];
  const lanes = (q) => html`<${Lanes} key=${q.began} q=${q} />`;
  return html`<${Head} kind=${clustered ? '' : 'beside'} title=${a.name} acts=${html`${rollback}
    <${RollingRestartButton} name=${name} programs=${programs} />
    <${AppButtons} a=${a} strategy=${strategy} omitsRestart=${programs.some(isAppService)} />
    <a class="b" href=${pagePath(['logs'], { app: name })}>Logs</a>
    <a class="b" href=${pagePath(['history'], { app: name })}>History</a>
      ${clustered && html`<${Strategy} value=${strategy} own=${a.strategy} onChange=${(v) =>
        updateQuery({ strategy: v === a.strategy ? '' : v })} />
        <a class="b" href=${pagePath(['whatif'], { app: name, strategy })}>What if…</a>`}`}>
      ${version}<${AppState} a=${a} />
      ${!a.managed && hasRules() && !a.processes.some((p) => p.replica)
        && html`<span class="badge">not managed by the rules</span>`}<//>
    ${a.verdict && (!d || a.major || a.minor)
      && html`<p class="note ${a.major ? 'bad' : a.minor ? 'warn' : ''}">${a.verdict}</p>`}
    ${panels}
    ${clustered && html`<dl class="pairs panel">
      ${[['Status formula', a.formula || 'default'],
        ['Distribution', a.spread], ['Start, stop sequence', `${a.start}, ${a.stop}`],
      ['When a start fails', a.starting_failure_strategy], ['When a process crashes', a.running_failure_strategy]]
      .filter(([, v]) => v).map(([k, v]) => html`<div><dt>${k}</dt><dd>${v}</dd></div>`)}</dl>`}
    ${sequences.length > 0 && html`<h2>Starts and stops</h2>${sequences.slice(0, 1).map(lanes)}
      ${sequences.length > 1 && html`<details class="lanes"><summary>Earlier ones: ${sequences.length - 1}</summary>
        ${sequences.slice(1).map(lanes)}</details>`}`}
    ${unlisted.length > 0 && html`<${Processes} name=${name} processes=${unlisted} query=${query} />`}
    <${RecentEvents} app=${name} />`;
}

// AppState shows the health of an app, or else the state and the status of an application. An application is RUNNING
// while any of its processes runs, so a problem takes the place of that state.
function AppState({ a }) {
  if (healthOf(a.name)) return html`<${State} word=${healthOf(a.name)} /><${AppWhyButton} a=${a} />`;
  const status = appStatus(a);
  const word = appDisplayState(a);
  const badge = status[2] && html`<${State} word="" kind=${status} as=${status[2]} />`;
  if (word === 'RUNNING' && appProblem(a)) return html`${badge}<${AppWhyButton} a=${a} />`;
  return html`<${State} word=${word} /><${AppWhyButton} a=${a} />
    ${a.since > 0 && word !== 'DEPLOYING' && html`<span>for <${Since} t=${a.since} /></span>`}${badge}`;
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
        <td class="tools">${['start', 'stop', 'restart']
          .map((x) => html`<${ActionButton} action=${x} p=${p} strategy=${query.strategy} bare />`)}</td></tr>`,
      ...(query.copies || p.conflict || isFailed(p) ? p.at : []).map((c) =>
        html`<tr key=${`${p.name} ${c.node}`} class="sub"><td></td><td><${State} word=${copyDisplayState(c)}
          kind=${copyStyle(c)} /></td><td><${NodeLink} id=${c.node} /></td>
        <td>${[c.error, c.disabled && 'disabled', isUp(c.state) && c.pid && `pid ${c.pid}, up for `].filter(Boolean)
          .join(', ')}${isUp(c.state) && html`<${Since} t=${c.started} />`}</td>${hasRules() && html`<td></td><td></td>`}
        <td class="tools">${isUp(c.state) ? html`<${ActionButton} action="stop" p=${p} id=${c.node} bare />`
          : html`<${ActionButton} action="start" p=${p} id=${c.node} bare />`}</td></tr>`)])}<//>`;
}

// An EXITED step that has an explanatory text is shown as a failure.
const stepTone = (s) => stateStyle(s.state === 'EXITED' && s.text ? 'FATAL' : s.state);

// Lanes draws a start or stop sequence with one lane per sequence number. Each bar runs from the request to the
// resulting state.
function Lanes({ q }) {
  useStore(q.ended ? 'never' : 'clock');
  const end = q.ended || now();
  const width = Math.max(0.1, end - q.began);
  const x = (t) => `${Math.max(0, Math.min(100, ((t - q.began) / width) * 100))}%`;
  const lanes = [...new Set(q.steps.map((s) => s.number))].sort((a, b) => (q.kind === 'stop' ? b - a : a - b));
  const bad = q.steps.filter((s) => stepTone(s)[1] === 'bad').length;
  return html`<details class="lanes" open=${now() - end < 600}><summary>${q.kind === 'stop' ? 'Stop'
    : 'Start'} at ${formatTime(q.began)}, ${q.ended ? `took ${width.toFixed(1)} s`
      : `running for ${formatDuration(width)}`}
      ${bad > 0 && html` <${State} word="FATAL" as=${`${bad} failed`} />`}</summary>
    ${lanes.map((l) => html`<div class="lane"><b>${l}</b>
      <ol aria-label=${`Sequence number ${l}`}>${q.steps.filter((s) => s.number === l)
        .sort((s, t) => (s.began || end) - (t.began || end)).map((s) => html`<li key=${s.process}>
      <span class="what"><${ProcessLink} name=${s.process} as=${s.process.split(':')
        .pop()} /> ${s.node && html`<span class="muted">${nick(s.node)}</span>`}</span>
      <span class="track">${s.began ? html`<span class="step ${stepTone(s)[1]}" style=${{ left: x(s.began),
        right: `calc(100% - ${x(s.ended || end)})` }} />` : ''}</span>
      <span class="came"><${State} word=${s.began ? s.state : q.ended ? 'STOPPED' : 'asked'} kind=${s.began
        ? stepTone(s) : null} as=${s.began ? s.state : q.ended ? 'not started'
          : 'waiting'} /> ${s.began > 0 && html`<span class="n">${((s.ended || end) - s.began).toFixed(1)} s</span>`}
          ${s.retries > 0 && html` <span class="n">${s.retries + 1} tries</span>`}
          ${s.text && html` <span>${s.text}</span>`}</span></li>`)}</ol></div>`)}</details>`;
}
