// This page shows a process: its state, log, statistics, history and configuration.
import { useLayoutEffect, useReducer, useRef } from '../vendor/standalone.module.js';
import { html, Button, Empty, Failure, Head, Icon, MissingRecords, State, Since, Tabs, NodeLink, AppLink, NotFound,
  nodeNames, processPath, useFetch } from '../ui.js';
import { useStore, findNode, findProcess, state } from '../store.js';
import { pagePath } from '../router.js';
import { actionsOf, appOf, copyAt, isFailed, isJob, isUp, processStyle, mainCopy, disabledReason, displayState,
  activeProblems, isNodeDown, narrowToCopy, problemsOf } from '../facts.js';
import { OwnProblems } from '../problem.js';
import { ActionButtons, describePlacement, promptStart } from '../jobs.js';
import { Chart, cpuUnit } from '../chart.js';
import { Config, whenApplied } from '../config.js';
import { DayAvailability, UsageHistory } from '../usage.js';
import { ProcessLog } from '../log.js';
import { Crashes, WhyButton, useCrashes } from '../ops.js';
import { HistoryList } from '../past.js';
import { Checks } from '../checks.js';
import { Runs, RunStrip } from '../runs.js';
import { useLimits, useMarks } from '../marks.js';
import { Owner } from './services.js';
import { useSamples } from './nodes.js';
import { startTime, crashNote, describeProcess } from './processes.js';

// useProcess still returns a process for one second after its removal from the cluster or from the chosen node. A
// configuration update removes and adds the process, which must not close what the user has open. If the update
// is the user's own, that second begins when the update is over.
function useProcess(group, name, node) {
  const last = useRef();
  const found = findProcess(`${group}:${name}`) || findProcess(name);
  const hasLeftNode = found && last.current && copyAt(last.current.p, node) && !copyAt(found, node);
  const p = hasLeftNode ? null : found;
  const [, redraw] = useReducer((n) => n + 1, 0);
  if (p) last.current = { p, group, name };
  useLayoutEffect(() => {
    let isMissing = !p;
    const forget = () => {
      if (!isMissing) return;
      last.current = null;
      redraw();
    };
    if (isMissing) whenApplied().then(() => setTimeout(forget, 1000));
    return () => { isMissing = false; };
  }, [!p]);
  return last.current?.group === group && last.current.name === name ? last.current.p : null;
}

export function ProcessPage({ args: [group, name = group], query }) {
  useStore('cluster');
  const p = useProcess(group, name, findNode(query.node)?.id);
  return p ? html`<${Process} p=${p} group=${group} query=${query} />`
    : html`<${UnknownProcess} group=${group} name=${name} />`;
}

/**
 * UnknownProcess shows the crash reports that a removed process has left, such as the spare of a failed deploy.
 * @param {{ group: string, name: string }} props
 */
function UnknownProcess({ group, name }) {
  const namespec = group === name ? name : `${group}:${name}`;
  const { value: crashes } = useCrashes({ name: namespec, at: [] });
  if (!crashes?.length) return html`<${NotFound} what="process" name=${name} href="ui/processes" />`;
  return html`<${Head} title=${namespec}><span>This process no longer exists.</span>
      <a href=${pagePath(['history'], { name: namespec })}>History</a><//>
    <h2>Crashes</h2><${Crashes} list=${crashes} />`;
}

// problemsAboveLog leaves room for the log. It omits a failure that the note and the log describe already, unless a
// change may have caused it.
const problemsAboveLog = (p) => problemsOf(p.name).filter((w) => !w.failure || w.change || !describeProcess(p));

// hasIndependentCopies reports whether a process is meant to run on several nodes at once, under one name.
const hasIndependentCopies = (/** @type {Doc.Process} */ p) =>
  p.at.length > 1 && !isJob(p) && (p.replica || !appOf(p)?.managed);

/**
 * Heading shows the state and the buttons of a process. If p is narrowed to one copy, both concern only that copy.
 * @param {{ p: Doc.Process & { only?: string }, c?: Doc.Copy, group: string, tab: string }} props
 */
function Heading({ p, c, group, tab }) {
  return html`<${Head} kind="tight" title=${p.name} acts=${html`<${ActionButtons} p=${p} id=${p.only}
    actions=${[...actionsOf(p), 'signal', 'clear']} />
      <${Button} mutates label="Start with…" disabledBy=${isUp(p.state) ? `It is ${p.state} already`
        : ''} onClick=${() => promptStart(p, appOf(p)?.strategy)} />`}>
      <span class="big"><${State} word=${displayState(p)} kind=${processStyle(p)} /></span>
      <${WhyButton} name=${p.name} word=${displayState(p)} full />
      ${p.conflict ? html`<a class="st warn" href="ui/conflicts"><${Icon} name="alert" />conflict: on ${nodeNames(p.on)}
        </a>` : p.where && html`<span>on <${NodeLink} id=${p.where} /></span>`}
      ${state.cluster.clustered && html`<${Owner} name=${p.name} />`}
      ${startTime(p) > 0 && html`<span class="minor">pid ${copyAt(p, p.on[0])?.pid}, up for <${Since}
        t=${startTime(p)} /></span>`}<span class="minor">application <${AppLink} name=${group} /></span>
      ${state.cluster.clustered && !p.only && !disabledReason('start', p) && html`<${PlacementHint} p=${p} />`}
      ${p.starts > 0 && !p.only
        && html`<span class="minor">started ${p.starts === 1 ? 'once' : `${p.starts} times`}</span>`}
      ${p.crashed && !p.why && p.state === 'RUNNING' && html`<span class="st warn"><${Icon} name="alert" />
        ${crashNote}</span>`}${p.real !== p.state && html`<span>the nodes say ${p.real}</span>`}
    ${p.extra_args && html`<span>extra arguments: <code>${p.extra_args}</code></span>`}
      ${c?.state === 'RUNNING' && html`<${Checks} p=${p} c=${c} />`}
      ${isJob(p) ? tab !== 'runs' && html`<${RunStrip} p=${p} />`
        : tab !== 'stats' && html`<${DayAvailability} name=${p.name} />`}<//>
    ${describeProcess(p) && html`<p class="note slim ${isFailed(p) ? 'bad' : activeProblems(p).length ? 'warn'
      : ''}">${describeProcess(p)}</p>`}`;
}

function Process({ p, group, query }) {
  const crashes = useCrashes(p);
  const chosen = query.node && copyAt(p, findNode(query.node)?.id);
  const c = chosen || mainCopy(p);
  const id = c?.node || '';
  const tab = query.tab || (isJob(p) ? 'runs' : 'log');
  const tabs = [...(isJob(p) ? [['Runs', 'runs']] : []), ['Log', 'log'],
    [`Crashes${crashes.value?.length ? ` (${crashes.value.length})` : ''}`, 'crashes'], ['Statistics', 'stats'],
    ['History', 'events'], ['Configuration', 'config']];
  return html`<${Heading} p=${chosen && hasIndependentCopies(p) ? narrowToCopy(p, chosen) : p} c=${c} group=${group}
      tab=${tab} />
    <${Tabs} label="Views of the process"
      tabs=${tabs.map(([label, t]) => [label, processPath(p.name, { node: query.node, tab: t }), t === tab])} />
    <${OwnProblems} problems=${tab === 'log' ? problemsAboveLog(p) : problemsOf(p.name)} isBare />
    ${!c ? html`<${Empty}>No node has it configured.<//>`
      : tab === 'stats' ? html`<${UsageHistory} names=${[p.name]} query=${query}><a class="b"
        href=${pagePath(['compare'], { p: p.name, time: query.time })}>Compare with others…</a><//>
      ${state.cluster.clustered && html`<h2>Live</h2><${LiveCharts} key=${id} id=${id} name=${p.name} />`}`
      : tab === 'events' ? html`<${HistoryList} filter=${{ name: p.name }} />`
    : tab === 'runs' ? html`<${MissingRecords} what="runs" /><${Runs} p=${p} />`
    : tab === 'crashes' ? html`<${MissingRecords} what="crash reports" />
      ${p.at.some((x) => !isNodeDown(x.node)) && html`<${Failure} ...${crashes} />`}
      ${crashes.value && html`<${Crashes} list=${crashes.value} />`}`
    : tab === 'config' ? html`<${Config} p=${p} id=${id} />`
      : html`<${ProcessLog} key=${id} p=${p} c=${c} query=${query} />`}`;
}

// PlacementHint shows where a stopped process would start.
function PlacementHint({ p }) {
  const { value } = useFetch(() => describePlacement(p), [p.name, state.cluster.state]);
  return value ? html`<span>would start${value}</span>` : null;
}

function LiveCharts({ id, name }) {
  const { samples, error, mb, cores } = useSamples(id, name);
  const marks = useMarks([name], 3600);
  const limits = useLimits(name, cores);
  if (error) return html`<${Empty}>${error}. To collect statistics, set stats_enabled in [rpcinterface:supvisors].<//>`;
  const mine = samples.filter((s) => s.processes?.[name]);
  if (!mine.length) return html`<${Empty}>There are no samples yet.<//>`;
  const column = (i, scale) => [mine.map((s) => s.time), mine.map((s) => s.processes[name][i] * scale)];
  return html`<div class="charts"><${Chart} title="CPU" unit=${cpuUnit(cores)} names=${[name]}
    data=${column(0, 1)} marks=${marks} limits=${limits.cpu} />
    <${Chart} title="Memory" unit=${mb ? 'MB' : '% of the host'} names=${[name]} data=${column(1,
      mb / 100 || 1)} marks=${marks} limits=${mb ? limits.memory : []} /></div>`;
}
