// The list of processes: filtered as you type, sorted, grouped, with many at once.
import { useLayoutEffect, useRef, useState, useReducer } from '../vendor/standalone.module.js';
import { html, any, Act, Head, State, Since, NodeLink, AppLink, ProcessLink, Choice, Search, Toggle, Spark, Still, Empty, Icon, processPath, names, percent, plural, span, time, useMedia, wide } from '../ui.js';
import { useStore, node, nick, state } from '../store.js';
import { listed, parts, path, view } from '../router.js';
import { failed, isUp, look, mainCopy, copyAt, processStates, whyNot, word, wrong } from '../facts.js';
import { Deeds, act, signal } from '../jobs.js';
import { megabytesOf, memory, useGauges } from '../gauges.js';
import { Why } from '../ops.js';

const virtual = 60; // of more rows only those are drawn that are on the screen

const at = (p) => copyAt(p, p.on[0] || p.where) || mainCopy(p);
export const began = (p) => (isUp(p.state) && at(p)?.pid ? at(p).started : 0);
const cell = (p, i) => state.samples.get(p.on[0])?.at(-1)?.processes[p.name]?.[i];

// description is what is worth a sentence beside the state.
export function description(p) {
  const c = mainCopy(p);
  if (isUp(p.state) || !c?.next_run) return remark(p, c);
  return [remark(p, c), c.stopped > c.started && !p.why && `took ${span(c.stopped - c.started)}`, `next run ${time(c.next_run)}`].filter(Boolean).join(', ');
}

function remark(p, c) {
  if (p.why) return p.why;
  if (p.state === 'FATAL' || p.state === 'UNKNOWN') return 'The node reports no reason';
  if (isUp(p.state) || !c) return '';
  return c.stopped ? `${p.state === 'EXITED' ? 'Ended' : 'Stopped'} at ${time(c.stopped)}` : 'Not started yet';
}

const sorts = {
  name: (p) => p.name, state: (p) => processStates.indexOf(word(p)), node: (p) => nick(p.where), uptime: (p) => -began(p) || 0,
  starts: (p) => -p.starts, cpu: (p) => -(cell(p, 0) || 0), mem: (p) => -(megabytesOf(p.on[0], cell(p, 1)) || 0),
};

const text = (p) => `${p.name} ${p.on.map(nick).join(' ') || nick(p.where)} ${word(p)} ${p.state} ${p.why}`.toLowerCase();
const special = { failed, conflict: (p) => p.conflict, starting: (p) => p.state === 'STARTING' || p.state === 'BACKOFF' };

function select(all, query) {
  const words = (query.q || '').toLowerCase().split(/\s+/).filter(Boolean);
  const states = (query.state || '').split(',').filter(Boolean);
  const id = query.node && node(query.node)?.id;
  let list = all.filter((p) => (!query.node || p.on.includes(id) || p.where === id) && (!query.app || p.name.split(':')[0] === query.app)
    && (!states.length || states.some((s) => (special[s] ? special[s](p) : word(p) === s))));
  if (words.length) list = list.filter((p) => { const t = text(p); return words.every((w) => t.includes(w)); });
  const [, down, by] = /^(-?)(.*)$/.exec(query.sort || 'name');
  const value = sorts[by] || sorts.name;
  const keys = new Map(list.map((p) => [p, value(p)]));
  const sign = down ? -1 : 1;
  list.sort((a, b) => { const x = keys.get(a), y = keys.get(b); return (x < y ? -1 : x > y ? 1 : 0) * sign || (a.name < b.name ? -1 : 1); });
  return list;
}

function grouped(list, by) {
  if (!by) return list.map((p) => ({ p }));
  const groups = new Map();
  for (const p of list) {
    const k = by === 'app' ? p.name.split(':')[0] : p.on[0] || p.where || '';
    groups.set(k, [...(groups.get(k) || []), p]);
  }
  return [...groups].sort(([a], [b]) => (a < b ? -1 : 1)).flatMap(([k, ps]) => [{ group: k, ps }, ...ps.map((p) => ({ p }))]);
}

export const crashed = 'came back after a crash';

const Row = ({ p, on, cpu, mem, history, toggle, now }) => html`<tr data-row data-key=${p.name} class=${failed(p) ? 'isbad' : wrong(p).length ? 'iswarn' : ''}>
  <td class="c-sel"><label class="tick"><input type="checkbox" checked=${on} aria-label=${`Select ${p.name}`} data-do="select" onChange=${() => toggle(p.name)} /></label></td>
  <td class="c-state"><${State} word=${now} kind=${look(p)} /><${Why} name=${p.name} word=${now} /></td>
  <th scope="row" class="c-name"><${ProcessLink} name=${p.name} /></th>
  <td class="c-node">${p.conflict ? html`<a href="ui/conflicts" class="st warn" title=${names(p.on)}><${Icon} name="alert" />${names(p.on)}</a>` : p.where ? html`<${NodeLink} id=${p.where} />` : ''}</td>
  <td class="c-text"><span title=${description(p)}>${description(p)}</span></td>
  <td class="c-pid n">${began(p) ? at(p).pid : ''}</td>
  <td class="c-up"><${Since} t=${began(p)} /></td>
  <td class="c-starts n">${p.starts}${p.crashed && p.state === 'RUNNING' && html` <span class="st warn" title=${crashed}><${Icon} name="alert" /><span class="sr">${crashed}</span></span>`}</td>
  <td class="c-cpu n">${percent(cpu)}${history && html`<${Spark} values=${history} label=${`Processor load of ${p.name}`} />`}</td>
  <td class="c-mem n">${mem}</td>
  <td class="c-acts tools"><${Deeds} p=${p} bare /><a class="b bare" data-do="log" href=${processPath(p.name, { tab: 'log' })} title=${`Log of ${p.name}`} aria-label=${`Log of ${p.name}`}><${Icon} name="log" /></a></td>
</tr>`;

// useWindow is the part of the rows that is on the screen, and how high the rest is. Names and reasons may need several lines: a row that was
// drawn is as high as it was, the others are taken for as high as guess.
function useWindow(keys, guess, ref) {
  const [, again] = useReducer((n) => n + 1, 0);
  const sizes = useRef(new Map()).current;
  const on = keys.length > virtual;
  useLayoutEffect(() => {
    if (!on) return undefined;
    const f = () => requestAnimationFrame(again);
    const anew = () => { sizes.clear(); f(); };
    addEventListener('scroll', f, { passive: true });
    addEventListener('resize', anew);
    again();
    return () => { removeEventListener('scroll', f); removeEventListener('resize', anew); };
  }, [on]);
  useLayoutEffect(() => { if (on) for (const row of ref.current?.rows || []) if (row.dataset.key) sizes.set(row.dataset.key, row.offsetHeight); });
  if (!on) return [0, keys.length, 0, 0];
  const size = (k) => sizes.get(k) || guess;
  const margin = 4 * guess;
  const top = -(ref.current?.getBoundingClientRect().top ?? 0) - margin;
  let from = 0, before = 0;
  while (from < keys.length - 1 && before + size(keys[from]) < top) before += size(keys[from++]);
  let to = from, seen = before;
  while (to < keys.length && seen < top + innerHeight + 2 * margin) seen += size(keys[to++]);
  return [from, to, before, keys.slice(to).reduce((sum, k) => sum + size(k), 0)];
}

const columns = [['state', 'State'], ['name', 'Name'], ['node', 'Node'], ['', 'Description', 'c-text'], ['', 'PID', 'c-pid'], ['uptime', 'Uptime', 'c-up'], ['starts', 'Starts', 'c-starts'],
  ['cpu', 'CPU', 'c-cpu'], ['mem', 'Memory', 'c-mem']];

// width fits a column to its longest name.
const width = (list) => `${Math.max(5, ...list.map((name) => name.length)) * 9 + 22}px`;

function Column({ by, name, kind, sort }) {
  const now = sort.replace('-', '') === by;
  const order = now ? (sort[0] === '-' ? 'descending' : 'ascending') : null;
  return html`<th scope="col" class=${kind} aria-sort=${by ? order || 'none' : null}>${by
    ? html`<button type="button" class="sort" onClick=${() => view({ sort: sort === by ? `-${by}` : by === 'name' ? '' : by })}>${name}${now && html`<span aria-hidden="true">${order === 'ascending' ? ' ▲' : ' ▼'}</span>`}</button>` : name}</th>`;
}

export function ProcessesPage({ query }) {
  useStore('cluster', 'stats');
  useGauges();
  const [q, setQ] = useState(query.q || '');
  useLayoutEffect(() => { if ((query.q || '') !== q) setQ(query.q || ''); }, [query.q]);
  const body = useRef();
  const roomy = useMedia(wide);
  const all = [...state.processes.values()];
  const list = select(all, query);
  const rows = grouped(list, query.group);
  const [from, to, before, after] = useWindow(rows.map((x) => (x.p ? x.p.name : `group ${x.group}`)), roomy ? 37 : 61, body);
  const chosen = new Set(parts(query.sel).filter((s) => state.processes.has(s)));
  const pick = (set) => view({ sel: listed(set) });
  const toggle = (name) => {
    const set = new Set(toggle.chosen);
    if (!set.delete(name)) set.add(name);
    pick(set);
  };
  const stable = useRef();
  stable.current ||= (name) => stable.current.now(name);
  stable.current.now = toggle;
  toggle.chosen = chosen;

  const tally = new Map();
  for (const p of all) tally.set(word(p), (tally.get(word(p)) || 0) + 1);
  const states = (query.state || '').split(',').filter(Boolean);
  const flip = (s) => view({ state: (states.includes(s) ? states.filter((x) => x !== s) : [...states, s]).join(',') });
  const draw = (x) => (x.p ? html`<${Still} key=${x.p.name} draw=${Row} p=${x.p} on=${chosen.has(x.p.name)} cpu=${cell(x.p, 0)} mem=${memory(x.p.on[0], cell(x.p, 1))} toggle=${stable.current} now=${word(x.p)}
      phase=${state.cluster.state} history=${x.p.on.length && cell(x.p, 0) != null ? history(x.p) : null} />`
    : html`<tr class="group" key=${`group ${x.group}`} data-key=${`group ${x.group}`}><th colspan="5" scope="rowgroup">${query.group === 'app' ? html`<${AppLink} name=${x.group} />` : x.group ? html`<${NodeLink} id=${x.group} />` : 'nowhere yet'}
      <span class="muted"> ${x.ps.filter((p) => p.state === 'RUNNING').length} of ${x.ps.length} running</span></th>${columns.slice(4).map(([, , kind]) => html`<td class=${kind} />`)}<td /></tr>`);
  const gap = (key, height) => height > 0 && html`<tr key=${key} aria-hidden="true" class="gap"><td colspan="5" style=${{ height: `${height}px` }} /></tr>`;
  const filters = ['q', 'state', 'node', 'app'].some((k) => query[k]);

  return html`<${Head} title="Processes" acts=${html`<${Search} label="Filter: name, node, state, reason" value=${q} main onInput=${(v) => { setQ(v); view({ q: v }); }} />
      <${Choice} label="Node" value=${query.node || ''} options=${any(state.nodes.map((n) => n.nick))} onChange=${(v) => view({ node: v })} />
      <${Choice} label="Application" value=${query.app || ''} options=${any(state.apps.map((a) => a.name))} onChange=${(v) => view({ app: v })} />
      <${Choice} label="Group by" value=${query.group || ''} options=${[['', 'nothing'], ['app', 'application'], ['node', 'node']]} onChange=${(v) => view({ group: v })} />`}>
      <span class="n" role="status">${list.length === all.length ? plural(all.length, 'process', 'processes') : `${list.length} of ${all.length}`}</span>
      <div class="states" role="group" aria-label="States">${['failed', 'starting', 'conflict'].filter((s) => states.includes(s)).concat(processStates.filter((s) => tally.has(s) || states.includes(s))).map((s) =>
        html`<${Toggle} key=${s} on=${states.includes(s)} onClick=${() => flip(s)}><${State} word=${s === 'conflict' ? 'warn' : s === 'starting' ? 'STARTING' : s} as=${s} kind=${all.filter((p) => word(p) === s).map(look).find(Boolean)} /> ${tally.get(s) ?? ''}<//>`)}</div><//>
    ${list.length === 0 ? html`<${Empty}>${all.length ? html`Nothing matches. ${filters && html`<button type="button" class="b" onClick=${() => view({ q: '', state: '', node: '', app: '' })}>Show all</button>`}` : 'No program is configured.'}<//>` : html`
    <table class="list procs ${state.cluster.clustered ? '' : 'alone'}" style=${{ '--name': width(all.map((p) => p.name)), '--node': width(state.nodes.map((n) => n.nick)) }}><thead><tr><th scope="col" class="c-sel"><label class="tick"><input type="checkbox" aria-label="Select all that are shown" checked=${list.every((p) => chosen.has(p.name))}
      onChange=${(e) => pick(e.target.checked ? new Set(list.map((p) => p.name)) : new Set())} /></label></th>
      ${columns.map(([by, name, kind]) => html`<${Column} by=${by} name=${name} kind=${kind || `c-${by}`} sort=${query.sort || 'name'} />`)}<th scope="col">Actions</th></tr></thead>
    <tbody ref=${body}>${gap('above', before)}
      ${rows.slice(from, to).map(draw)}
      ${gap('below', after)}</tbody></table>`}
    ${chosen.size > 0 && html`<${Bulk} list=${[...chosen].map((s) => state.processes.get(s))} clear=${() => pick(new Set())} />`}`;
}

// history changes with each sample only.
const histories = new WeakMap();
function history(p) {
  const samples = state.samples.get(p.on[0]);
  let of = histories.get(samples);
  if (!of) histories.set(samples, of = new Map());
  if (!of.has(p.name)) of.set(p.name, samples.slice(-30).map((s) => s.processes[p.name]?.[0] || 0));
  return of.get(p.name);
}

function Bulk({ list, clear }) {
  const deed = (action, label, icon) => {
    const able = list.filter((p) => !whyNot(action, p));
    const run = () => (action === 'signal' ? signal(able.map((p) => p.name)) : act(...able.map((p) => ({ action, target: p.name }))));
    return html`<${Act} does icon=${icon} label=${`${label} ${able.length}`} why=${able.length ? '' : whyNot(action, list[0]) || 'None of them can'} onClick=${run} />`;
  };
  return html`<section class="bulk" aria-label="What is selected"><b>${list.length} selected</b>${deed('start', 'Start', 'start')}${deed('stop', 'Stop', 'stop')}${deed('restart', 'Restart', 'redo')}
    <a class="b" href=${path(['logs'], { p: listed(list.map((p) => p.name)) })}>Logs</a><a class="b" href=${path(['compare'], { p: listed(list.map((p) => p.name)) })}>Compare</a>${deed('clear', 'Clear logs', 'square')}${deed('signal', 'Signal', 'right')}<button type="button" class="b" onClick=${clear}>Select none</button></section>`;
}
