// A process: its state with the reason, and its log, statistics, history and configuration.
import { useLayoutEffect, useReducer, useRef } from '../vendor/standalone.module.js';
import { html, Act, Empty, Failure, Head, Icon, State, Since, Tabs, NodeLink, AppLink, Nothing, names, processPath, useFetch } from '../ui.js';
import { useStore, node, process, state } from '../store.js';
import { path } from '../router.js';
import { appOf, copyAt, failed, isJob, isUp, look, mainCopy, whyNot, word, wrong } from '../facts.js';
import { Deeds, place, startWith } from '../jobs.js';
import { Chart, cpuUnit } from '../chart.js';
import { Config } from '../config.js';
import { Available, History } from '../usage.js';
import { ProcessLog } from '../log.js';
import { Crashes, Why, useCrashes } from '../ops.js';
import { Past } from '../past.js';
import { Checks } from '../checks.js';
import { Runs, RunStrip } from '../runs.js';
import { useHistory } from './nodes.js';
import { began, crashed, description } from './processes.js';

// useProcess keeps a process for a second after it has gone. An update removes and adds it, and must not close what a reader has open.
function useProcess(group, name) {
  const p = process(`${group}:${name}`) || process(name);
  const last = useRef();
  const [, again] = useReducer((n) => n + 1, 0);
  if (p) last.current = { p, group, name };
  useLayoutEffect(() => {
    const timer = !p && setTimeout(() => { last.current = null; again(); }, 1000);
    return () => clearTimeout(timer);
  }, [!p]);
  return last.current?.group === group && last.current.name === name ? last.current.p : null;
}

export function ProcessPage({ args: [group, name = group], query }) {
  useStore('cluster');
  const p = useProcess(group, name);
  return p ? html`<${Process} p=${p} group=${group} query=${query} />` : html`<${Nothing} what="process" name=${name} href="ui/processes" />`;
}

function Process({ p, group, query }) {
  const crashes = useCrashes(p);
  const c = (query.node && copyAt(p, node(query.node)?.id)) || mainCopy(p);
  const id = c?.node || '';
  const tab = query.tab || (isJob(p) ? 'runs' : 'log');
  const tabs = [...(isJob(p) ? [['Runs', 'runs']] : []), ['Log', 'log'], [`Crashes${crashes.value?.length ? ` (${crashes.value.length})` : ''}`, 'crashes'], ['Statistics', 'stats'], ['History', 'events'], ['Configuration', 'config']];
  return html`<${Head} kind="tight" title=${p.name} acts=${html`<${Deeds} p=${p} actions=${['start', 'stop', 'restart', 'signal', 'clear']} />
      <${Act} does label="Start with…" why=${isUp(p.state) ? `It is ${p.state} already` : ''} onClick=${() => startWith(p, appOf(p)?.strategy)} />`}>
      <span class="big"><${State} word=${word(p)} kind=${look(p)} /></span><${Why} name=${p.name} word=${word(p)} full />${p.conflict ? html`<a class="st warn" href="ui/conflicts"><${Icon} name="alert" />conflict: on ${names(p.on)}</a>` : p.where && html`<span>on <${NodeLink} id=${p.where} /></span>`}
      ${began(p) > 0 && html`<span class="minor">pid ${copyAt(p, p.on[0])?.pid}, up for <${Since} t=${began(p)} /></span>`}<span class="minor">application <${AppLink} name=${group} /></span>
      ${state.cluster.clustered && !whyNot('start', p) && html`<${Would} p=${p} />`}
      ${p.starts > 0 && html`<span class="minor">came up ${p.starts === 1 ? 'once' : `${p.starts} times`}</span>`}${p.crashed && !p.why && p.state === 'RUNNING' && html`<span class="st warn"><${Icon} name="alert" />${crashed}</span>`}${p.real !== p.state && html`<span>the nodes say ${p.real}</span>`}${p.extra_args && html`<span>extra arguments: <code>${p.extra_args}</code></span>`}
      ${c?.state === 'RUNNING' && html`<${Checks} p=${p} c=${c} />`}${isJob(p) ? tab !== 'runs' && html`<${RunStrip} p=${p} />` : tab !== 'stats' && html`<${Available} name=${p.name} />`}<//>
    ${description(p) && html`<p class="note slim ${failed(p) ? 'bad' : wrong(p).length ? 'warn' : ''}">${description(p)}</p>`}
    <${Tabs} label="Views of the process" tabs=${tabs.map(([label, t]) => [label, processPath(p.name, { node: query.node, tab: t }), t === tab])} />
    ${!c ? html`<${Empty}>No node has it configured.<//>` : tab === 'stats' ? html`<${History} names=${[p.name]} query=${query}><a class="b" href=${path(['compare'], { p: p.name, time: query.time })}>Compare with others…</a><//>
      ${state.cluster.clustered && html`<h2>At this moment</h2><${Curves} key=${id} id=${id} name=${p.name} />`}` : tab === 'events' ? html`<${Past} filter=${{ name: p.name }} />`
    : tab === 'runs' ? html`<${Runs} p=${p} />` : tab === 'crashes' ? html`<${Failure} ...${crashes} />${crashes.value && html`<${Crashes} list=${crashes.value} />`}`
    : tab === 'config' ? html`<${Config} p=${p} id=${id} />` : html`<${ProcessLog} key=${id} p=${p} c=${c} query=${query} />`}`;
}

// Would tells where a start would put a process that is down.
function Would({ p }) {
  const { value } = useFetch(() => place(p), [p.name, state.cluster.state]);
  return value ? html`<span>would start${value}</span>` : null;
}

function Curves({ id, name }) {
  const { samples, error, mb, cores } = useHistory(id, name);
  if (error) return html`<${Empty}>${error}. Statistics come with stats_enabled in [rpcinterface:supvisors].<//>`;
  const mine = samples.filter((s) => s.processes?.[name]);
  if (!mine.length) return html`<${Empty}>There is no sample of it yet.<//>`;
  const column = (i, scale) => [mine.map((s) => s.time), mine.map((s) => s.processes[name][i] * scale)];
  return html`<div class="charts"><${Chart} title="Processor" unit=${cpuUnit(cores)} names=${[name]} data=${column(0, 1)} />
    <${Chart} title="Memory" unit=${mb ? 'MB' : '% of the host'} names=${[name]} data=${column(1, mb / 100 || 1)} /></div>`;
}
