// A process: its state with the reason, and its log, statistics, history and configuration.
import { html, Act, Empty, Head, Icon, State, Since, Tabs, NodeLink, AppLink, Nothing, names, processPath, useFetch } from '../ui.js';
import { useStore, node, process, state } from '../store.js';
import { path } from '../router.js';
import { appOf, copyAt, failed, isUp, look, mainCopy, whyNot, word, wrong } from '../facts.js';
import { Deeds, place, startWith } from '../jobs.js';
import { Chart } from '../chart.js';
import { Config } from '../config.js';
import { Available, History } from '../usage.js';
import { LastLines, ProcessLog } from '../log.js';
import { Crashes, Past, Why } from '../ops.js';
import { useHistory } from './nodes.js';
import { began, crashed, description } from './processes.js';

const tabs = [['Log', 'log'], ['Statistics', 'stats'], ['History', 'events'], ['Configuration', 'config']];

export function ProcessPage({ args: [group, name = group], query }) {
  useStore('cluster');
  const p = process(`${group}:${name}`) || process(name);
  if (!p) return html`<${Nothing} what="process" name=${name} href="ui/processes" />`;
  const c = (query.node && copyAt(p, node(query.node)?.id)) || mainCopy(p);
  const id = c?.node || '';
  const tab = query.tab || 'log';
  return html`<${Head} title=${p.name} acts=${html`<${Deeds} p=${p} actions=${['start', 'stop', 'restart', 'signal', 'clear']} />
      <${Act} does label="Start with…" why=${isUp(p.state) ? `It is ${p.state} already` : ''} onClick=${() => startWith(p, appOf(p)?.strategy)} />`}>
      <span class="big"><${State} word=${word(p)} kind=${look(p)} /></span><${Why} name=${p.name} word=${word(p)} full />${p.conflict ? html`<a class="st warn" href="ui/conflicts"><${Icon} name="alert" />conflict: on ${names(p.on)}</a>` : p.where && html`<span>on <${NodeLink} id=${p.where} /></span>`}
      ${began(p) > 0 && html`<span>pid ${copyAt(p, p.on[0])?.pid}, up for <${Since} t=${began(p)} /></span>`}<span>application <${AppLink} name=${group} /></span>
      ${state.cluster.clustered && !whyNot('start', p) && html`<${Would} p=${p} />`}
      ${p.starts > 0 && html`<span>came up ${p.starts === 1 ? 'once' : `${p.starts} times`}</span>`}${p.crashed && p.state === 'RUNNING' && html`<span class="st warn"><${Icon} name="alert" />${crashed}</span>`}${p.real !== p.state && html`<span>the nodes say ${p.real}</span>`}${p.extra_args && html`<span>extra arguments: <code>${p.extra_args}</code></span>`}<//>
    ${description(p) && html`<p class="note ${failed(p) ? 'bad' : wrong(p).length ? 'warn' : ''}">${description(p)}</p>`}
    ${wrong(p).length > 0 && c && html`<${LastLines} key=${`${p.name} ${c.stopped} ${c.restarts}`} node=${id} process=${p.name} channels=${['stderr', 'stdout'].filter((k) => c[k])} count=${20} />`}
    <${Crashes} key=${`crashes of ${p.name}`} p=${p} />
    ${tab !== 'stats' && html`<${Available} key=${p.name} name=${p.name} />`}
    <${Tabs} label="Views of the process" tabs=${tabs.map(([label, t]) => [label, processPath(p.name, { node: query.node, tab: t }), t === tab])} />
    ${!c ? html`<${Empty}>No node has it configured.<//>` : tab === 'stats' ? html`<${History} names=${[p.name]} query=${query}><a class="b" href=${path(['compare'], { p: p.name, time: query.time })}>Compare with others…</a><//>
      ${state.cluster.clustered && html`<h2>At this moment</h2><${Curves} key=${id} id=${id} name=${p.name} />`}` : tab === 'events' ? html`<${Past} filter=${{ name: p.name }} />`
    : tab === 'config' ? html`<${Config} p=${p} id=${id} />` : html`<${ProcessLog} key=${id} p=${p} c=${c} query=${query} />`}`;
}

// Would tells where a start would put a process that is down.
function Would({ p }) {
  const { value } = useFetch(() => place(p), [p.name, state.cluster.state]);
  return value ? html`<span>would start${value}</span>` : null;
}

function Curves({ id, name }) {
  const { samples, error } = useHistory(id, name);
  if (error) return html`<${Empty}>${error}. Statistics come with stats_enabled in [rpcinterface:supvisors].<//>`;
  const mine = samples.filter((s) => s.processes?.[name]);
  if (!mine.length) return html`<${Empty}>There is no sample of it yet.<//>`;
  const column = (i) => [mine.map((s) => s.time), mine.map((s) => s.processes[name][i])];
  return html`<div class="charts"><${Chart} title="Processor" unit="% of a core" names=${['CPU']} data=${column(0)} /><${Chart} title="Memory" unit="%" names=${['MEM']} data=${column(1)} /></div>`;
}
