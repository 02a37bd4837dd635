// This module shows nodes. The cluster map shows where processes run, which are missing, and what happened to
// lost nodes. The node page shows the processes, host statistics and log of one node.
import { useLayoutEffect, useState } from '../vendor/standalone.module.js';
import { html, Button, Head, NotFound, State, Icon, Bar, Spark, Since, Table, Tabs, Toggle, NodeLink, AppLink,
  Health, ProcessLink, Choice, Empty, nodeNames, formatTime, formatDuration, plural, useMedia } from '../ui.js';
import { useStore, useWatch, findNode, now, findProcess, state } from '../store.js';
import { get, pagePath, updateQuery } from '../router.js';
import { isAdmin, isRestricted, copyAt, copyStyle, copyDisplayState, isFailedCopy, hostLoad, isUp,
  processStyle, isLost, isMissing, nodeDisplayState, readOnly, isServing, stateStyle,
  describeOperationalStatus, healthOf, hasRules, appOf, isBlockedJob,
  isActive, isIdleCopy, nodeRemark } from '../facts.js';
import { listApps, programsOf } from '../apps.js';
import { describeRest, describeRunning } from '../counts.js';
import { AppButtons, ActionButtons, DisabledPrograms, UndrainButton, runAction } from '../jobs.js';
import { Chart } from '../chart.js';
import { NodeConfig } from '../config.js';
import { DaemonLog } from '../log.js';
import { hostSamples, useGauges } from '../gauges.js';
import { AppWhyButton, WhyButton } from '../ops.js';
import { HistoryList } from '../past.js';
import { useMarks } from '../marks.js';
import { HostHistory } from '../usage.js';
import { Chips, shownOn } from './chips.js';
import { AllNodes, ProcessCount, buildRows, describeDrain, mostUrgent } from './nodetable.js';
import { Tallies, shortfallsOf } from './tally.js';

/**
 * @import { Deployment, Program } from '../apps.js'
 * @import { NodeRow } from './nodetable.js'
 */

const maxCards = 8; // The automatic view shows at most this many nodes as cards.
const maxUnusualApps = 12;

// describeFate says what has become of a process of a lost node. Failure strategies apply only to managed processes.
/** @param {Doc.Process} [p] */
function describeFate(p) {
  if (!p) return 'is not configured any more';
  if (p.on.length) return `is ${p.state === 'RUNNING' ? 'up' : p.state} on ${nodeNames(p.on)}`;
  if (p.replica || !appOf(p)?.managed) return 'runs nowhere';
  return html`<${State} word=${p.state}
    kind=${processStyle(p)} />, its running_failure_strategy is ${p.running_failure_strategy}`;
}

/**
 * describeUp returns a text such as "1 of 1 up, 1 job scheduled" for the copies on one node.
 * @type {(copies: Doc.Copy[], wordOf: (c: Doc.Copy) => string) => string}
 */
function describeUp(copies, wordOf) {
  const up = copies.filter((c) => isUp(c.state)).length, all = up + copies.filter(isFailedCopy).length;
  const rest = copies.filter((c) => !isUp(c.state) && !isFailedCopy(c));
  return [...(all > 0 ? [`${up} of ${all} up`] : []), ...describeRest(rest.map(wordOf))].join(', ');
}

// LostNode lists the processes that ran on a lost node, and where each of them is now.
const LostNode = ({ n }) => html`<div class="went">
  <p><b>Lost ${n.since > 0 && html`at ${formatTime(n.since)}, `}<${Since} t=${n.since} /> ago</b></p>
  ${n.missed && html`<p>${n.missed}</p>`}
  ${n.held.length === 0 ? html`<p>No process is known to have run there.</p>`
    : html`<p>It ran ${plural(n.held.length, 'process', 'processes')}:</p><ul>${n.held.map((name) =>
    html`<li key=${name}><${ProcessLink} name=${name} /> ${describeFate(findProcess(name))}</li>`)}</ul>`}</div>`;

// Meter shows a labelled percentage. If full is set, the bar turns red above 90%.
const Meter = ({ name, value, full, title, children }) =>
  html`<div class="row small meter" title=${title}><span>${name}</span><${Bar} value=${value} label=${name}
    kind=${full && value > 90 ? 'bad' : ''} />${children}<span class="n">${Math.round(value)}%</span></div>`;

/** @param {{ row: NodeRow }} props */
function NodeHead({ row }) {
  const { n } = row;
  const s = hostSamples(n.id).at(-1);
  const cpu = hostSamples(n.id).map((x) => x.cpu[0]);
  return html`<div class="nodehead"><div class="row">${n.id === state.cluster.master
    && html`<span title="Master"><${Icon} name="star" /><span class="sr">Master</span></span>`}
    <b class="grow cut" title=${n.nick}><${NodeLink} id=${n.id} /></b><${State} word=${nodeDisplayState(n)} />
    <${WhyButton} name=${n.nick} word=${nodeDisplayState(n)} /></div>
    ${!isLost(n) && row.notes && html`<span class="badge">${row.notes}</span>`} <${UndrainButton} n=${n} />
    ${isServing(n) && html`<div class="meters">${s && html`<${Meter} name="CPU" value=${s.cpu[0]} full><${Spark} values=${cpu} max=${100}
      label="CPU usage of the last minutes" /><//>
      <${Meter} name="Memory" value=${s.memory} full />`}
      ${hasRules() && html`<${Meter} name="Expected load" value=${n.load}
        title="The sum of expected_loading of its running processes, as the rules give it" />`}
      ${hostLoad(n) > 0 && html`<${Meter} name="Host total" value=${hostLoad(n)} full
        title="The expected load of all nodes on this host. A start that would take it over 100% is refused" />`}</div>
      <div class="row small"><span class="grow"><${ProcessCount} ...${row} /></span>
        <span class="muted" title="The release of Supvisors">release ${row.release}</span></div>`}
    </div>`;
}

/** @param {{ a: Doc.Application, deployments: Deployment[], programs: Program[] }} props */
function AppHead({ a, deployments, programs }) {
  const d = deployments.find((x) => x.processes.some((p) => a.processes.includes(p)));
  return html`<div class="subject"><b class="cut"><${AppLink} name=${a.name} /></b>
    <span><${Health} name=${a.name} /><${AppWhyButton} a=${a} /></span>
    ${d?.current && html`<small>version ${d.current.number}${d.name !== a.name && ` of ${d.name}`}</small>`}
    ${d?.rollout.state === 'back' && html`<small class="warn">version ${d.rollout.number} rolled back</small>`}
    <${Tallies} tallies=${shortfallsOf(a, programs)} /></div>`;
}

// UnusualApps lists the applications that the cards of the nodes do not describe well enough: those that are not ok,
// lack processes, were rolled back, or are on no card.
function UnusualApps({ rows, apps, deployments, programs }) {
  const unusual = apps.filter((a) => (healthOf(a.name) || 'ok') !== 'ok' || shortfallsOf(a, programs).length > 0
    || deployments.some((d) => d.name === a.name && d.rollout.state === 'back')
    || !rows.some(({ n }) => shownOn(a, n).length));
  const urgency = (/** @type {Doc.Application} */ a) => ['warn', 'bad'].indexOf(stateStyle(healthOf(a.name))[1]);
  unusual.sort((a, b) => urgency(b) - urgency(a));
  return unusual.length > 0 && html`<ul class="card rows unusual" aria-label="Applications">
    ${unusual.slice(0, maxUnusualApps).map((a) =>
    html`<li key=${a.name}><${AppHead} a=${a} deployments=${deployments} programs=${programs} /></li>`)}
    ${unusual.length > maxUnusualApps && html`<li><a href="ui/?view=apps">All ${apps.length} applications</a></li>`}</ul>`;
}

const columnWidth = 160; // This is the width of a node's column in pixels.

const Matrix = ({ nodes, rows, apps, deployments, programs }) => html`<div class="wide" tabindex="0" role="region"
  aria-label="Applications by nodes"><table class="map" style=${{ minWidth: `${150 + nodes.length * columnWidth}px` }}>
  <thead><tr><th scope="col">Application</th>
  ${rows.map((row) => html`<th scope="col" key=${row.n.id}><${NodeHead} row=${row} /></th>`)}</tr></thead>
  <tbody>${apps.map((a, i) => html`<tr key=${a.name}><th scope="row">
    <${AppHead} a=${a} deployments=${deployments} programs=${programs} /></th>
    ${nodes.map((n) => (!isLost(n)
    ? html`<td key=${n.id}><${Chips} a=${a} n=${n} /></td>`
    : i === 0 && html`<td key=${n.id} rowspan=${apps.length} class="hatch"><${LostNode} n=${n} /></td>`))}</tr>`)}
    </tbody></table></div>`;

const Cards = ({ rows, apps, deployments, programs }) =>
  html`<${UnusualApps} rows=${rows} apps=${apps} deployments=${deployments} programs=${programs} />
  <div class="cards nodecards">${rows.map(({ n }, i) =>
    html`<section class="card" key=${n.id} aria-label=${n.nick}><${NodeHead} row=${rows[i]} />
  ${isLost(n) ? html`<div class="hatch"><${LostNode} n=${n} /></div>`
    : html`<dl>${apps.filter((a) => shownOn(a, n).length).map((a) =>
    html`<dt key=${a.name}><${AppLink} name=${a.name} /></dt><dd><${Chips} a=${a} n=${n} /></dd>`)}</dl>`}</section>`)}
    </div>`;

const AppTable = ({ apps }) => html`<${Table} label="Applications" heads=${['Application', 'State', 'Status', 'Processes',
  'Actions']}>${apps.map((a) => html`<tr key=${a.name} data-row><th scope="row"><${AppLink} name=${a.name} /></th>
    <td><${Health} name=${a.name} /><${AppWhyButton} a=${a} /></td>
    <td>${describeOperationalStatus(a)}</td>
    <td class="n">${describeRunning(a.processes, programsOf(a.name))}</td>
    <td class="tools">${a.processes.length > 0 && html`<${AppButtons} a=${a} bare />`}</td></tr>`)}<//>`;

const views = [['', 'Automatic'], ['map', 'Map'], ['cards', 'Nodes as cards'], ['nodes', 'Table of nodes'],
  ['apps', 'Table of applications']];

export function ClusterMap({ query, deployments, programs }) {
  useStore('cluster', 'stats', 'rollouts');
  useGauges();
  const { nodes } = state, apps = listApps();
  const isWide = useMedia(`(min-width: ${420 + nodes.length * columnWidth}px)`);
  const v = query.view || (isWide ? 'map' : 'cards');
  const View = { nodes: AllNodes, apps: AppTable, cards: Cards }[v] || Matrix;
  const rows = mostUrgent(buildRows(nodes), !query.view && !isWide ? maxCards : Infinity);
  const hasDashes = apps.some((a) => a.processes.some(isMissing));
  return html`<div class="acts where"><h2 class="grow">Where it runs</h2>
      <a href="ui/processes">All processes</a>
      ${rows.length < nodes.length && html`<${Button} label=${`Show all ${nodes.length} nodes`}
        onClick=${() => updateQuery({ view: 'nodes' })} />`}
      <${Choice} label="Show" value=${query.view || ''} options=${views} onChange=${(view) => updateQuery({ view })} />
    </div>
    <${View} nodes=${nodes} rows=${rows} apps=${apps} deployments=${deployments} programs=${programs} query=${query} />
    ${(v === 'map' || v === 'cards') && hasDashes
      && html`<p class="legend">
        A dashed process should run but is down. The map shows it on its last node, or on the first node of its rules.
        </p>`}`;
}

// nodeDisabledReason returns the reason why a node has nothing to start, stop or restart, or "" if it has.
/** @type {(action: string, list: Doc.Process[], id: string) => string} */
function nodeDisabledReason(action, list, id) {
  const copies = list.map((p) => copyAt(p, id));
  if (action === 'start') return copies.every(isActive) ? 'All processes are running' : '';
  return copies.some((c) => (action === 'stop' ? isActive(c) : isUp(c.state))) ? '' : 'No process is running';
}

export function NodePage({ args: [id, tab = ''], query }) {
  useStore('cluster', 'rollouts');
  const n = findNode(id);
  if (!n) return html`<${NotFound} what="node" name=${id} />`;
  const downReason = isServing(n) ? '' : `${n.nick} is down`;
  const here = [...state.processes.values()].filter((p) => copyAt(p, n.id));
  const button = (action, label, danger, reason) => html`<${Button} mutates label=${label} danger=${danger}
    disabledBy=${downReason || reason} onClick=${() => runAction({ action, node: n.id })} />`;
  const tabs = [['Processes', ''], ['Host', 'host'], ...(isRestricted ? [] : [['Log', 'log']]), ['History', 'history'],
    ['Configuration', 'config']];
  const drain = state.cluster.clustered && (n.drained ? button('undrain', 'Undrain')
    : button('drain', 'Drain', true));
  return html`<${Head} title=${n.nick} acts=${html`${isAdmin && button('update', 'Update')}
    ${button('start_all', 'Start all', false, nodeDisabledReason('start', here, n.id))}
    ${button('stop_all', 'Stop all', true, nodeDisabledReason('stop', here, n.id))}
    ${isAdmin && [drain, button('restart_node', 'Restart', true), button('shutdown_node', 'Shut down', true)]}
    <a class="b" href=${pagePath(['logs'], { node: n.nick })}>Program logs</a>`}>
      <${State} word=${nodeDisplayState(n)} /><${WhyButton} name=${n.nick} word=${nodeDisplayState(n)} full />
      ${!n.drained && html`<span>for <${Since} t=${n.since} /></span>`}${n.id === state.cluster.master
        && html`<span>Master</span>`}${nodeRemark(n) && html`<span class="badge">${nodeRemark(n)}</span>`}
      ${n.draining.length > 0 && html`<span>${describeDrain(n)}</span>`}
      ${!isLost(n) && (n.drained || !n.planned) && n.missed && html`<span>${n.missed}</span>`}
      <span>${n.host}:${n.port}</span>${n.id !== n.nick && n.id !== `${n.host}:${n.port}` && html`<span>${n.id}</span>`}
      ${hasRules() && html`<span>expected load ${n.load}%${hostLoad(n) != null
        && `, host total ${hostLoad(n)}%`}</span>`}
      ${n.core && html`<span>core</span>`}
      ${n.stereotypes.length > 0 && html`<span>stereotypes: ${n.stereotypes.join(', ')}</span>`}
      ${isServing(n) && n.tick > 0 && html`<span>clock ${formatTime(n.tick)}</span>`}
      ${n.locks.length > 0 && html`<span class="st warn"><${Icon} name="alert" />update locks: ${n.locks.join(', ')}
        </span>`}
    ${n.failure && html`<span class="st warn"><${Icon} name="alert" />a process has crashed here</span>`}<//>
    <${Tabs} label="Views of the node"
      tabs=${tabs.map(([name, t]) => [name, pagePath(['nodes', n.nick, ...(t ? [t] : [])]), t === tab])} />
    ${isLost(n) && html`<div class="hatch note"><${LostNode} n=${n} /></div>`}
    <${DisabledPrograms} where=${(p) => p.node === n.id} />
    ${tab === 'host' ? html`<${Host} key=${n.id} id=${n.id} query=${query} />
      <${HostHistory} id=${n.id} query=${query} />`
    : tab === 'config' ? html`<${NodeConfig} key=${n.id} n=${n} />`
    : tab === 'log' ? html`<${DaemonLog} key=${n.id} node=${n.id} query=${query} />`
      : tab === 'history' ? html`<${HistoryList} filter=${{ node: n.nick }} />`
      : html`<${NodeProcesses} n=${n} away=${downReason} />`}`;
}

function NodeProcesses({ n, away: downReason }) {
  const apps = state.apps.map((a) => /** @type {const} */ ([a, a.processes.filter((p) => copyAt(p, n.id))]))
    .filter(([, list]) => list.length);
  if (!apps.length) {
    return html`<${Empty}>No program is configured here. Add one to its configuration, then choose Update.<//>`;
  }
  const isIdle = (/** @type {Doc.Process} */ p) => isServing(n) && isIdleCopy(copyAt(p, n.id));
  const group = (a, list, k, label, icon) =>
    html`<${Button} mutates bare icon=${icon} label=${`${label} group ${a.name} on ${n.nick}`} disabledBy=${downReason
      || nodeDisabledReason(k, list, n.id)} onClick=${() => runAction({ action: `${k}_group`, target: a.name,
        node: n.id })} />`;
  return html`${state.cluster.clustered
    && !readOnly && html`<p class="note">The buttons of this page start and stop processes on ${n.nick}, even if the
      rules would choose another node. A start of several processes follows their start sequence, and halts if a required
      step fails.</p>`}
    <${Table} label=${`Processes of ${n.nick}`} heads=${['Process', 'State', 'PID', 'Uptime', 'Details', 'Actions']}>
    ${apps.flatMap(([a, list]) => [
      html`<tr class="group" key=${a.name}><th scope="rowgroup" colspan="5"><${AppLink} name=${a.name} /> <span
        class="muted">${describeUp(list.map((p) => copyAt(p, n.id)),
          (c) => (isServing(n) && isIdleCopy(c) ? 'SCHEDULED' : copyDisplayState(c)))}</span></th>
        <td class="tools">${group(a, list, 'start', 'Start', 'start')}${group(a, list, 'stop', 'Stop', 'stop')}
        ${group(a, list, 'restart', 'Restart', 'redo')}</td></tr>`,
      ...list.map((p) => {
        const c = copyAt(p, n.id);
        const word = isIdle(p) ? (isBlockedJob(p) ? 'BLOCKED' : 'SCHEDULED') : copyDisplayState(c);
        return html`<tr key=${p.name} data-row><th scope="row"><${ProcessLink} name=${p.name} as=${p.process}
          query=${{ node: n.nick }} /></th><td><${State} word=${word} kind=${copyStyle(c)} />
          <${WhyButton} name=${p.name} word=${`${word} on ${n.nick}`} colour=${(copyStyle(c)
            || stateStyle(word))[1]} /></td><td class="n">${c.pid || ''}</td>
          <td><${Since} t=${isUp(c.state) ? c.started : 0} /></td>
          <td>${[c.error, c.how, c.restarts > 0 && `restarted automatically ${plural(c.restarts, 'time')}`,
            c.disabled && 'disabled', p.conflict && isUp(c.state) && 'conflict'].filter(Boolean).join(', ')}</td>
          <td class="tools"><${ActionButtons} p=${p} id=${n.id} bare /></td></tr>`;
      })])}<//>`;
}

// useSamples returns the statistics samples that a node has stored, and appends new ones as they arrive.
export function useSamples(id, process = '') {
  const [got, set] = useState(/** @type {{ samples: Doc.Stats[], period?: number, mb?: number, cores?: number,
    error?: string }} */ ({ samples: [] }));
  useLayoutEffect(() => {
    let isCurrent = true;
    get('stats', { node: id, process }).then((h) => isCurrent && set(h),
      (e) => isCurrent && set({ samples: [], error: e.message }));
    return () => { isCurrent = false; };
  }, [id, process]);
  useWatch(() => ({ stats: [id] }), {
    stats: (s) => s.node === id
      && set((h) => (h.error ? h : { ...h, samples: [...h.samples.filter((o) => o.time < s.time).slice(-1499), s] })),
  }, [id]);
  return got;
}

const keys = (samples, field) => [...new Set(samples.slice(-5).flatMap((s) => Object.keys(s[field] || {})))].sort();

function Host({ id, query }) {
  const { samples, error, period } = useSamples(id);
  const marks = useMarks([], 3600);
  if (error) return html`<${Empty}>${error}. To collect statistics, set stats_enabled in [rpcinterface:supvisors].<//>`;
  if (!samples.length) return html`<${Empty}>Waiting for the first sample…<//>`;
  const times = samples.map((s) => s.time);
  const latest = samples.at(-1);
  // Dividing by 8192 converts Kibit/s to MB/s.
  const pair = (field, k) =>
    [times, ...[0, 1].map((i) => samples.map((s) => (s[field]?.[k] ? s[field][k][i] / 8192 : null)))];
  const minor = (k) => /^(loop|ram|lo$|zram)/.test(k);
  const some = (list) => list.filter((k) => query.all || !minor(k));
  const nets = keys(samples, 'network'), disks = keys(samples, 'disk');
  const hidden = [...nets, ...disks].filter(minor).length;
  return html`<div class="acts">${hidden > 0 && html`<${Toggle} on=${query.all} onClick=${() =>
    updateQuery({ all: query.all ? '' : '1' })}>Show ${hidden} loop devices<//>`}
      <span class="muted">${plural(samples.length, 'sample')}${period ? `, one every ${formatDuration(period)}`
        : ''}, the latest ${formatDuration(now() - latest.time)} ago</span></div>
    <div class="charts"><${Chart} title="CPU" unit="% of the host" max=${100} names=${['average',
      ...latest.cpu.slice(1).map((_, i) => `core ${i}`)]} data=${[times,
        ...latest.cpu.map((_, i) => samples.map((s) => s.cpu[i] ?? null))]} marks=${marks} />
      <${Chart} title="Memory" unit="% of the host" max=${100} names=${['used']}
      data=${[times, samples.map((s) => s.memory)]} marks=${marks} />
      ${some(nets).map((k) => html`<${Chart} key=${`n${k}`} title=${`Network ${k}`} unit="MB/s"
        names=${['received', 'sent']} data=${pair('network', k)} />`)}
      ${some(disks).map((k) => html`<${Chart} key=${`d${k}`} title=${`Disk ${k}`} unit="MB/s"
        names=${['read', 'written']} data=${pair('disk', k)} />`)}</div>
    ${keys(samples, 'usage').length > 0 && html`<h2>File systems</h2>
      <ul class="usage">${Object.entries(latest.usage).sort()
        .map(([k, v]) => html`<li><span class="cut">${k}</span><${Bar} value=${v} label=${k} kind=${v > 90 ? 'bad'
          : ''} /><span class="n">${Math.round(v)}%</span></li>`)}</ul>`}`;
}
