// This page lists the processes, with filtering, sorting, grouping and bulk actions.
import { useLayoutEffect, useRef, useState, useReducer } from '../vendor/standalone.module.js';
import { html, optionsWithAll, Button, Head, State, Since, NodeLink, AppLink, ProcessLink, Choice, Search, Toggle,
  Spark, Memo, Empty, Icon, processPath, nodeNames, percent, plural, formatDuration, formatTime, useMedia,
  megabytes, wide } from '../ui.js';
import { useStore, findNode, nick, state } from '../store.js';
import { joinNames, splitNames, pagePath, updateQuery } from '../router.js';
import { countCopies, isFailed, isUp, processStyle, mainCopy, copyAt, processStates, disabledReason, displayState,
  actionsOf, activeProblems, narrowToCopy } from '../facts.js';
import { describeRunning } from '../counts.js';
import { ActionButtons, buttonStyles, runAction, promptSignal } from '../jobs.js';
import { megabytesOf, formatMemory, useGauges } from '../gauges.js';
import { WhyButton } from '../ops.js';

// If the list has more rows than this, only the visible rows are drawn.
const maxFullRows = 60;

const shownCopy = (p) => copyAt(p, p.on[0] || p.where) || mainCopy(p);
export const startTime = (p) => (isUp(p.state) && shownCopy(p)?.pid ? shownCopy(p).started : 0);
const sampleValue = (p, id, i) => state.samples.get(id)?.at(-1)?.processes[p.name]?.[i];
const total = (values) => (values.some((v) => v != null) ? values.reduce((sum, v) => sum + (v || 0), 0) : null);
const cpuOf = (p) => total(p.on.map((id) => sampleValue(p, id, 0)));
const memoryOf = (p) => total(p.on.map((id) => megabytesOf(id, sampleValue(p, id, 1))));
const memoryText = (p) => (p.on.length > 1 ? megabytes(memoryOf(p)) : formatMemory(p.on[0], sampleValue(p, p.on[0], 1)));
const countAll = (list) => list.reduce((sum, p) => sum + countCopies(p).all, 0);

// NodesOf names the node of a process, or the number of nodes if it has several copies.
export function NodesOf({ p }) {
  const { all } = countCopies(p);
  const id = p.on[0] || p.where;
  if (all === 1) return id ? html`<${NodeLink} id=${id} />` : null;
  return html`<a href=${pagePath(['apps', p.name.split(':')[0]], { copies: '1' })} title=${nodeNames(p.on)}>
    ${p.on.length < all && `${p.on.length} of `}${all} nodes</a>`;
}

// onNode narrows a process that runs on several nodes to one copy, for a row that belongs to that node.
function onNode(p, id) {
  const copy = p.on.length > 1 && !p.conflict && copyAt(p, id);
  return copy ? narrowToCopy(p, copy) : p;
}

// describeProcess returns the explanatory text that is shown beside the state of a process.
export function describeProcess(p) {
  const c = mainCopy(p);
  if (p.paused) return ['Paused', p.why].filter(Boolean).join('; ');
  if (isUp(p.state) || !c?.next_run) return remark(p, c);
  return [remark(p, c), c.stopped > c.started && !p.why && `took ${formatDuration(c.stopped - c.started)}`,
    `next run ${formatTime(c.next_run)}`].filter(Boolean).join(', ');
}

function remark(p, c) {
  if (p.why) return p.why;
  if (p.state === 'FATAL' || p.state === 'UNKNOWN') return 'The node reports no reason';
  if (isUp(p.state) || !c) return '';
  return c.stopped ? `${p.state === 'EXITED' ? 'Ended' : 'Stopped'} at ${formatTime(c.stopped)}` : 'Not started yet';
}

const sorts = {
  name: (p) => p.name, state: (p) => processStates.indexOf(displayState(p)), node: (p) => nick(p.where),
  uptime: (p) => -startTime(p) || 0,
  starts: (p) => -p.starts, cpu: (p) => -(cpuOf(p) || 0),
  mem: (p) => -(memoryOf(p) || 0),
};

const searchText = (p) =>
  `${p.name} ${p.program} ${p.on.map(nick).join(' ') || nick(p.where)} ${displayState(p)} ${p.state} ${p.why}`
    .toLowerCase();
const stateFilters = {
  failed: isFailed,
  conflict: (p) => p.conflict,
  starting: (p) => p.state === 'STARTING' || p.state === 'BACKOFF',
};

function select(all, query) {
  const words = (query.q || '').toLowerCase().split(/\s+/).filter(Boolean);
  const states = (query.state || '').split(',').filter(Boolean);
  const id = query.node && findNode(query.node)?.id;
  let list = all.filter((p) => (!query.node || p.on.includes(id) || p.where === id) && (!query.app
    || p.name.split(':')[0] === query.app)
    && (!states.length || states.some((s) => (stateFilters[s] ? stateFilters[s](p) : displayState(p) === s))));
  if (id) list = list.map((p) => onNode(p, id));
  if (words.length) list = list.filter((p) => { const t = searchText(p); return words.every((w) => t.includes(w)); });
  const [, down, by] = /^(-?)(.*)$/.exec(query.sort || 'name');
  const value = sorts[by] || sorts.name;
  const keys = new Map(list.map((p) => [p, value(p)]));
  const sign = down ? -1 : 1;
  list.sort((a, b) => {
    const x = keys.get(a), y = keys.get(b);
    return (x < y ? -1 : x > y ? 1 : 0) * sign || (a.name < b.name ? -1 : 1);
  });
  return list;
}

function grouped(list, by) {
  if (!by) return list.map((p) => ({ p }));
  const groups = new Map();
  for (const p of list) {
    const nodes = p.on.length ? p.on : [p.where || ''];
    for (const k of by === 'app' ? [p.name.split(':')[0]] : nodes) {
      groups.set(k, [...(groups.get(k) || []), by === 'app' ? p : onNode(p, k)]);
    }
  }
  return [...groups].sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([k, ps]) => [{ group: k, ps }, ...ps.map((p) => ({ p, group: k }))]);
}

export const crashNote = 'restarted after a crash';

const Row = ({ p, on, cpu, mem, history, toggle, now }) =>
  html`<tr data-row data-key=${p.name} class=${isFailed(p) ? 'isbad' : activeProblems(p).length ? 'iswarn' : ''}>
  <td class="c-sel"><label class="tick"><input type="checkbox" checked=${on} aria-label=${`Select ${p.name}`}
    data-do="select" onChange=${() => toggle(p.name)} /></label></td>
  <td class="c-state"><${State} word=${now} kind=${processStyle(p)} /><${WhyButton} name=${p.name} word=${now} /></td>
  <th scope="row" class="c-name"><${ProcessLink} name=${p.name} /></th>
  <td class="c-node">${p.conflict ? html`<a href="ui/conflicts" class="st warn" title=${nodeNames(p.on)}><${Icon}
    name="alert" />${nodeNames(p.on)}</a>` : html`<${NodesOf} p=${p} />`}</td>
  <td class="c-text"><span title=${describeProcess(p)}>${describeProcess(p)}</span></td>
  <td class="c-pid n">${startTime(p) && p.on.length < 2 ? shownCopy(p).pid : ''}</td>
  <td class="c-up"><${Since} t=${startTime(p)} /></td>
  <td class="c-starts n">${p.starts}${p.crashed && p.state === 'RUNNING' && html` <span class="st warn"
    title=${crashNote}><${Icon} name="alert" /><span class="sr">${crashNote}</span></span>`}</td>
  <td class="c-cpu n">${percent(cpu)}
  ${history && html`<${Spark} values=${history} label=${`CPU usage of ${p.name}`} />`}</td>
  <td class="c-mem n">${mem}</td>
  <td class="c-acts tools"><${ActionButtons} p=${p} id=${p.only} bare />
    <a class="b bare" data-do="log" href=${processPath(p.name,
    { tab: 'log', node: p.only && nick(p.only) })} title=${`Log of ${p.name}`} aria-label=${`Log of ${p.name}`}><${Icon} name="log" /></a></td>
</tr>`;

// useVisibleRows returns the range of rows to draw, and the heights of the rows before and after it. Rows vary
// in height, so it remembers the height of each drawn row and assumes guess for the others.
function useVisibleRows(keys, guess, ref) {
  const [, redraw] = useReducer((n) => n + 1, 0);
  const sizes = useRef(new Map()).current;
  const on = keys.length > maxFullRows;
  useLayoutEffect(() => {
    if (!on) return undefined;
    const f = () => requestAnimationFrame(redraw);
    const onResize = () => { sizes.clear(); f(); };
    addEventListener('scroll', f, { passive: true });
    addEventListener('resize', onResize);
    redraw();
    return () => { removeEventListener('scroll', f); removeEventListener('resize', onResize); };
  }, [on]);
  useLayoutEffect(() => {
    if (on) {
      for (const row of ref.current?.rows || []) if (row.dataset.key) sizes.set(row.dataset.key, row.offsetHeight);
    }
  });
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

const columns = [['state', 'State'], ['name', 'Name'], ['node', 'Node'], ['', 'Description', 'c-text'],
  ['', 'PID', 'c-pid'], ['uptime', 'Uptime', 'c-up'], ['starts', 'Starts', 'c-starts'],
  ['cpu', 'CPU', 'c-cpu'], ['mem', 'Memory', 'c-mem']];

// columnWidth returns a CSS width that fits the longest name.
const columnWidth = (list) => `${Math.max(5, ...list.map((name) => name.length)) * 9 + 22}px`;

function Column({ by, name, kind, sort }) {
  const now = sort.replace('-', '') === by;
  const order = now ? (sort[0] === '-' ? 'descending' : 'ascending') : null;
  return html`<th scope="col" class=${kind} aria-sort=${by ? order || 'none' : null}>${by
    ? html`<button type="button" class="sort" onClick=${() =>
      updateQuery({ sort: sort === by ? `-${by}` : by === 'name' ? '' : by })}>${name}
      ${now && html`<span aria-hidden="true">${order === 'ascending' ? ' ▲' : ' ▼'}</span>`}</button>` : name}</th>`;
}

export function ProcessesPage({ query }) {
  useStore('cluster', 'stats');
  useGauges();
  const [q, setQ] = useState(query.q || '');
  useLayoutEffect(() => { if ((query.q || '') !== q) setQ(query.q || ''); }, [query.q]);
  const body = useRef();
  const isWide = useMedia(wide);
  const all = [...state.processes.values()];
  const list = select(all, query);
  const rows = grouped(list, query.group);
  const [from, to, before, after] = useVisibleRows(rows.map((x) => (x.p ? x.p.name : `group ${x.group}`)), isWide ? 37
    : 61, body);
  const chosen = new Set(splitNames(query.sel).filter((s) => state.processes.has(s)));
  const pick = (set) => updateQuery({ sel: joinNames(set) });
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
  for (const p of all) tally.set(displayState(p), (tally.get(displayState(p)) || 0) + Math.max(1, countCopies(p).up));
  const states = (query.state || '').split(',').filter(Boolean);
  const flip = (s) =>
    updateQuery({ state: (states.includes(s) ? states.filter((x) => x !== s) : [...states, s]).join(',') });
  const draw = (x) =>
    (x.p ? html`<${Memo} key=${`${x.p.name} ${x.group}`} draw=${Row} p=${x.p} on=${chosen.has(x.p.name)} cpu=${cpuOf(x.p)}
      mem=${memoryText(x.p)} toggle=${stable.current} now=${displayState(x.p)} problems=${activeProblems(x.p).length}
      phase=${state.cluster.state} history=${x.p.on.length === 1 && cpuOf(x.p) != null ? cpuHistory(x.p) : null} />`
    : html`<tr class="group" key=${`group ${x.group}`} data-key=${`group ${x.group}`}><th colspan="5" scope="rowgroup">
      ${query.group === 'app' ? html`<${AppLink} name=${x.group} />` : x.group ? html`<${NodeLink} id=${x.group} />`
        : 'nowhere yet'}
      <span class="muted"> ${describeRunning(x.ps)}</span></th>
      ${columns.slice(4).map(([, , kind]) => html`<td class=${kind} />`)}<td /></tr>`);
  const gap = (key, height) => height > 0 && html`<tr key=${key} aria-hidden="true" class="gap"><td colspan="5"
    style=${{ height: `${height}px` }} /></tr>`;
  const nodeLabels = [...state.nodes.map((n) => n.nick), countAll(all) > all.length ? '2 of 3 nodes' : ''];
  const filters = ['q', 'state', 'node', 'app'].some((k) => query[k]);

  return html`<${Head} title="Processes" acts=${html`<${Search} label="Filter: name, node, state, reason" value=${q}
    main onInput=${(v) => { setQ(v); updateQuery({ q: v }); }} />
      <${Choice} label="Node" value=${query.node || ''} options=${optionsWithAll(state.nodes.map((n) => n.nick))}
      onChange=${(v) => updateQuery({ node: v })} />
      <${Choice} label="Application" value=${query.app || ''} options=${optionsWithAll(state.apps.map((a) => a.name))}
      onChange=${(v) => updateQuery({ app: v })} />
      <${Choice} label="Group by" value=${query.group || ''} options=${[['', 'nothing'], ['app', 'application'],
        ['node', 'node']]} onChange=${(v) => updateQuery({ group: v })} />`}>
      <span class="n" role="status">${countAll(list) === countAll(all) ? plural(countAll(all), 'process', 'processes')
        : `${countAll(list)} of ${countAll(all)}`}</span>
      <div class="states" role="group" aria-label="States">
      ${['failed', 'starting', 'conflict'].filter((s) => states.includes(s))
        .concat(processStates.filter((s) => tally.has(s) || states.includes(s))).map((s) =>
        html`<${Toggle} key=${s} on=${states.includes(s)} onClick=${() => flip(s)}><${State}
          word=${s === 'conflict' ? 'warn' : s === 'starting' ? 'STARTING' : s} as=${s}
            kind=${all.filter((p) => displayState(p) === s).map(processStyle)
              .find(Boolean)} /> ${tally.get(s) ?? ''}<//>`)}</div><//>
    ${list.length === 0
      ? html`<${Empty}>${all.length
        ? html`Nothing matches. ${filters && html`<button type="button" class="b" onClick=${() => updateQuery({ q: '',
          state: '', node: '', app: '' })}>Show all</button>`}` : 'No program is configured.'}<//>` : html`
    <table class="list procs ${state.cluster.clustered ? '' : 'alone'}"
      style=${{ '--name': columnWidth(all.map((p) => p.name)), '--node': columnWidth(nodeLabels) }}>
        <thead><tr><th scope="col" class="c-sel"><label class="tick"><input type="checkbox"
          aria-label="Select all that are shown" checked=${list.every((p) => chosen.has(p.name))}
      onChange=${(e) => pick(e.target.checked ? new Set(list.map((p) => p.name)) : new Set())} /></label></th>
      ${columns.map(([by, name, kind]) => html`<${Column} by=${by} name=${name} kind=${kind || `c-${by}`}
        sort=${query.sort || 'name'} />`)}<th scope="col">Actions</th></tr></thead>
    <tbody ref=${body}>${gap('above', before)}
      ${rows.slice(from, to).map(draw)}
      ${gap('below', after)}</tbody></table>`}
    ${chosen.size > 0 && html`<${BulkActions} list=${[...chosen].map((s) => state.processes.get(s))} clear=${() =>
      pick(new Set())} />`}`;
}

// cpuHistory caches its result until the next sample, so that unchanged rows are not redrawn.
const histories = new WeakMap();
function cpuHistory(p) {
  const samples = state.samples.get(p.on[0]);
  let of = histories.get(samples);
  if (!of) histories.set(samples, of = new Map());
  if (!of.has(p.name)) of.set(p.name, samples.slice(-30).map((s) => s.processes[p.name]?.[0] || 0));
  return of.get(p.name);
}

function BulkActions({ list, clear }) {
  const button = (/** @type {string} */ action, subjects = list.filter((p) => actionsOf(p).includes(action))) => {
    if (!subjects.length) return null;
    const [label, icon] = buttonStyles[action];
    const eligible = subjects.filter((p) => !disabledReason(action, p));
    const run = () => (action === 'signal' ? promptSignal(eligible.map((p) => p.name))
      : runAction(...eligible.map((p) => ({ action, target: p.name }))));
    return html`<${Button} mutates icon=${icon} name=${action} label=${`${label} ${eligible.length}`}
      disabledBy=${eligible.length ? '' : disabledReason(action, subjects[0])} onClick=${run} />`;
  };
  return html`<section class="bulk" aria-label="Selection"><b>${list.length} selected</b>
    ${['start', 'stop', 'restart', 'run', 'pause', 'resume'].map((action) => button(action))}
    <a class="b" href=${pagePath(['logs'], { p: joinNames(list.map((p) => p.name)) })}>Logs</a>
    <a class="b" href=${pagePath(['compare'], { p: joinNames(list.map((p) => p.name)) })}>Compare</a>
    ${button('clear', list)}${button('signal', list)}
    <button type="button" class="b" onClick=${clear}>Select none</button></section>`;
}
