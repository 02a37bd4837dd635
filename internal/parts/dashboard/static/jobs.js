// Everything that acts: a question where something may be lost, then a job, then what came of it, as the daemon tells it.
import { html, useEffect } from './vendor/standalone.module.js';
import { state, enlist, nick, node, process, touch, useStore } from './store.js';
import { post } from './router.js';
import { blocked, conciliations, readOnly, strategies, whyNot, whyNotApp } from './facts.js';
import { erased, fates, loss, on, sum } from './forecast.js';
import { ask } from './dialog.js';
import { Act, Icon, State, plural, processPath } from './ui.js';

const verbs = {
  start: 'Start', stop: 'Stop', restart: 'Restart', signal: 'Signal', clear: 'Clear the logs of', enable: 'Enable', disable: 'Disable',
  start_application: 'Start application', stop_application: 'Stop application', restart_application: 'Restart application',
  start_group: 'Start group', stop_group: 'Stop group', restart_group: 'Restart group',
  start_all: 'Start all on', stop_all: 'Stop all on', restart_node: 'Restart node', shutdown_node: 'Shut down node', update: 'Update',
  drain: 'Drain', undrain: 'Let in again',
  conciliate: 'Conciliate', keep: 'Keep', stop_copy: 'Stop',
  restart_sequence: 'Restart the start sequence', restart_cluster: 'Restart the cluster', shutdown_cluster: 'Shut down the cluster',
  end_sync: 'End the synchronization',
};

// title says what a request is, "Start shop:web on node_b".
function title(r) {
  const verb = r.action === 'signal' ? `Send ${r.signal} to` : verbs[r.action] || r.action;
  const node = r.node ? nick(r.node) : '';
  if (r.action === 'undrain') return `Let ${node} in again`;
  const strategy = r.action === 'conciliate' ? ` by ${r.strategy}` : '';
  return [verb, r.target || node, r.target && node ? `on ${node}` : ''].filter(Boolean).join(' ') + strategy;
}

const typed = new Set(['drain', 'restart_node', 'shutdown_node', 'restart_cluster', 'shutdown_cluster']);
const effects = {
  disable: 'The program is not started again until a user enables it.',
  drain: 'The cluster moves the managed processes to other nodes. It starts nothing on this node until a user lets it in again.',
  undrain: 'The cluster starts processes on this node again. Processes that have moved stay where they are.',
};
const silent = new Set(['enable', 'signal', 'end_sync']); // ends nothing that could be missed

// act asks when more than one process is concerned, when something ends or is lost, or stays down all the same. Then it does it.
export async function act(...requests) {
  requests = requests.map((r) => ({ target: '', node: '', strategy: '', args: '', signal: '', ...r }));
  const [first] = requests;
  if (!first) return;
  const one = requests.length === 1;
  if (one && (silent.has(first.action) || (first.action === 'start' && !first.node))) { send(requests); return; }
  let f;
  try { f = await post('forecast', requests); } catch (e) { fail(requests, e.message); return; }
  const list = fates(f);
  const word = typed.has(first.action) && ((first.node && nick(first.node)) || state.cluster.name || 'cluster');
  const wipes = first.action === 'clear';
  if (word || wipes || effects[first.action] || !one || f.stops.length || list.length > 1 || f.leaves.length || f.starts.some((p) => p.why)) {
    const name = one ? title(first) : `${verbs[first.action]} ${plural(requests.length, 'process', 'processes')}`;
    const say = loss(f.stops);
    if (first.action === 'conciliate') say.unshift(`${first.strategy}: ${conciliations[first.strategy]}.`);
    if (first.action.endsWith('_node') && first.node === state.cluster.self) say.push('This node serves this page.');
    if (effects[first.action]) say.unshift(effects[first.action]);
    if (wipes) say.push('These logs are erased for good:');
    if (list.length) say.push(`${sum(list)}:`);
    if (!await ask({ title: `${name}?`, say, list: wipes ? requests.map(erased) : list.map(([, s]) => s), typed: word, danger: wipes || f.stops.length > 0, verb: one && (word || first.action === 'undrain') ? verbs[first.action] : verbs[first.action].split(' ')[0] })) return;
  }
  send(requests, f.starts);
}

let toasts = [];
let number = 0;

function notice(requests, starts = []) {
  const toast = { key: ++number, requests, starts, ids: new Map(), errors: new Map() };
  toasts = [...toasts, toast];
  touch('jobs');
  return toast;
}

function fail(requests, why) {
  const toast = notice(requests);
  for (const r of requests) toast.errors.set(r, why);
}

async function send(requests, starts = requests.filter((r) => r.action === 'start').map((r) => ({ process: r.target }))) {
  const toast = notice(requests, starts);
  for (const r of requests) {
    try {
      const job = await post('jobs', r);
      toast.ids.set(r, job.id);
      if (!state.jobs.has(job.id)) enlist(job); // its events may have been faster
    } catch (e) {
      toast.errors.set(r, e.message);
    }
    touch('jobs');
  }
}

const dismiss = (t) => { toasts = toasts.filter((o) => o !== t); touch('jobs'); };

function result(t, r) {
  if (t.errors.has(r)) return { ...r, state: 'failed', text: t.errors.get(r), tail: '' };
  return state.jobs.get(t.ids.get(r)) || { ...r, state: 'asked', text: '', tail: '' };
}

export const Toasts = () => {
  useStore('jobs', 'cluster');
  return toasts.slice(-6).map((t) => html`<${Toast} key=${t.key} t=${t} />`);
};

function Toast({ t }) {
  const results = t.requests.map((r) => result(t, r));
  const bad = results.filter((r) => r.state === 'failed');
  const open = results.filter((r) => r.state === 'running' || r.state === 'asked');
  // What is on its way up can be stopped, as by its own button.
  const starts = open.length ? t.starts.filter((s) => ['STARTING', 'BACKOFF'].includes(process(s.process)?.state)).map((s) => ({ action: 'stop', target: s.process })) : [];
  const all = open.length ? (results.length > 1 || open[0].state === 'running' ? 'running' : 'asked') : bad.length ? 'failed' : 'done';
  useEffect(() => {
    if (all !== 'done') return undefined;
    const timer = setTimeout(() => dismiss(t), 6000);
    return () => clearTimeout(timer);
  }, [all]);
  const one = results.length === 1;
  const head = one ? title(results[0]) : `${verbs[t.requests[0].action]}: ${results.length - open.length - bad.length} of ${results.length} done`;
  return html`<section class="toast ${all}">
    <div class="row"><${State} word=${all} /><b class="grow">${head}</b>
      <button type="button" class="b bare" aria-label=${`Dismiss: ${head}`} onClick=${() => dismiss(t)}><${Icon} name="cross" /></button></div>
    ${one ? html`<${Outcome} job=${results[0]} />` : bad.slice(0, 5).map((r) => html`<p><b>${r.target}</b></p><${Outcome} job=${r} />`)}
    ${bad.length > 5 && !one && html`<p>and ${bad.length - 5} more</p>`}
    ${starts.length > 0 && html`<${Act} does label=${`Cancel: stop ${starts.length > 1 ? plural(starts.length, 'process', 'processes') : starts[0].target}`} onClick=${() => act(...starts)} />`}</section>`;
}

// Outcome is what came of a job, with the end of stderr when a start failed.
function Outcome({ job }) {
  const p = process(job.target);
  const href = p && job.state === 'failed' && processPath(p.name, { tab: 'log', node: job.node || p.where });
  return html`${job.text && html`<p>${job.text}</p>`}${job.tail && html`<pre class="tail" tabindex="0">${job.tail}</pre>`}
    ${href && html`<p><a href=${href}>Open the log of ${p.name}</a></p>`}`;
}

// Requests that need to know more.
const signals = ['HUP', 'USR1', 'USR2', 'TERM', 'INT', 'QUIT', 'CONT', 'STOP', 'KILL'];

export async function signal(targets, id = '') {
  const got = await ask({
    title: targets.length === 1 ? `Signal to ${targets[0]}` : `Signal to ${plural(targets.length, 'process', 'processes')}`,
    list: targets.length > 1 ? targets : [], fields: [{ name: 'signal', label: 'Signal', options: signals.map((s) => [s]) }], verb: 'Send',
  });
  if (got) send(targets.map((target) => ({ action: 'signal', target, node: id, strategy: '', args: '', signal: got.signal })));
}

export async function startWith(p, preset) {
  const here = p.at.filter((c) => node(c.node)?.state === 'RUNNING' && !c.disabled);
  const got = await ask({
    title: `Start ${p.name} with…`, verb: 'Start', fields: [
      { name: 'node', label: 'Where', options: [['', 'where the rules say'], ...here.map((c) => [c.node, `on ${nick(c.node)}`])],
        hint: 'On a node that you choose the rules do not apply.' },
      state.cluster.clustered && { name: 'strategy', label: 'Strategy', value: preset, options: Object.entries(strategies).map(([k, v]) => [k, `${k}: ${v}`]) },
      { name: 'args', label: 'Extra arguments', value: p.args, hint: 'Appended to the command of the program.' },
    ].filter(Boolean),
  });
  if (got) send([{ action: 'start', target: p.name, signal: '', strategy: '', ...got }]);
}

// The buttons of a process and of an application.

// What conflicts keep from being started leads to them.
const toConflicts = (label, icon, bare, name) => !readOnly && html`<a class=${bare ? 'b bare' : 'b'} data-do=${name} href="ui/conflicts" title=${`${label}: there are conflicts to solve first`}
  aria-label=${`${label}: there are conflicts to solve first`}><${Icon} name=${icon} />${bare ? '' : html`<span>${label}</span>`}</a>`;

const stuck = (why) => why && why === blocked() && state.cluster.state === 'CONCILIATION';

const kinds = {
  start: ['Start', 'start'], stop: ['Stop', 'stop'], restart: ['Restart', 'redo'], signal: ['Signal', 'right'], clear: ['Clear logs', 'square'],
};

// place tells where a start would put a process now.
export async function place(p, strategy = '') {
  const f = await post('forecast', [{ action: 'start', target: p.name, strategy }]).catch(() => null);
  return !f ? '' : f.starts.length ? on(f.starts[0].node) : `: ${f.leaves[0]?.why}`;
}

// Deed is one action on a process; with a node id, on the copy there.
export function Deed({ action, p, id = '', bare, strategy = '', as }) {
  const [word, icon] = kinds[action];
  const label = bare ? title({ action, target: p.name, node: id }) : as || word;
  const why = whyNot(action, p, id);
  if (stuck(why)) return toConflicts(label, icon, bare, action);
  const run = () => (action === 'signal' ? signal([p.name], id) : act({ action, target: p.name, node: id, strategy: action === 'start' ? strategy : '' }));
  const hint = action === 'start' && !id && !why && state.cluster.clustered && (async (e) => { const b = e.currentTarget; b.title = `${title({ action, target: p.name })}${await place(p, strategy)}`; });
  return html`<${Act} does icon=${icon} label=${label} bare=${bare} why=${why} name=${action} onClick=${run} hint=${hint} />`;
}

export const Deeds = ({ p, id, actions = ['start', 'stop', 'restart'], ...rest }) => actions.map((action) =>
  html`<${Deed} key=${action} action=${action} p=${p} id=${id} ...${rest} />`);

export function AppDeeds({ a, strategy = '', bare }) {
  return !a.partial && ['start', 'stop', 'restart'].map((k) => {
    const action = `${k}_application`;
    const [word, icon] = kinds[k];
    const label = bare ? `${word} application ${a.name}` : word;
    const why = whyNotApp(action, a);
    if (stuck(why)) return toConflicts(label, icon, bare, k);
    return html`<${Act} does key=${k} icon=${icon} label=${label} bare=${bare} why=${why} name=${k}
      onClick=${() => act({ action, target: a.name, strategy: k === 'stop' ? '' : strategy })} />`;
  });
}
