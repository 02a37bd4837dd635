// This module runs user actions. It asks for confirmation if something may be lost, submits a job to the
// daemon, and shows the result in a toast.
import { html } from './vendor/standalone.module.js';
import { state, addJob, nick, findNode, findProcess, notify } from './store.js';
import { post } from './router.js';
import { actionsOf, startBlocker, conciliations, isAdmin, readOnly, strategies, disabledReason,
  appDisabledReason } from './facts.js';
import { describeClear, describeOutcomes, failureWarnings, onNode, summarizeOutcomes } from './forecast.js';
import { showDialog } from './dialog.js';
import { Message, addNotice } from './notices.js';
import { Button, Icon, plural, processPath } from './ui.js';

const verbs = {
  start: 'Start', stop: 'Stop', restart: 'Restart', signal: 'Signal', clear: 'Clear the logs of', enable: 'Enable',
  disable: 'Disable', run: 'Run', pause: 'Pause', resume: 'Resume',
  start_application: 'Start application', stop_application: 'Stop application',
  restart_application: 'Restart application',
  start_group: 'Start group', stop_group: 'Stop group', restart_group: 'Restart group',
  start_all: 'Start all on', stop_all: 'Stop all on', restart_node: 'Restart node', shutdown_node: 'Shut down node',
  update: 'Update',
  drain: 'Drain', undrain: 'Undrain',
  conciliate: 'Conciliate', keep: 'Keep', stop_copy: 'Stop',
  restart_sequence: 'Restart the start sequence', restart_cluster: 'Restart the cluster',
  shutdown_cluster: 'Shut down the cluster',
  end_sync: 'End the synchronization',
};

// requestTitle describes a request, for example "Start shop:web on node_b".
function requestTitle(r) {
  const verb = r.action === 'signal' ? `Send ${r.signal} to` : verbs[r.action] || r.action;
  const node = r.node ? nick(r.node) : '';
  const strategy = r.action === 'conciliate' ? ` by ${r.strategy}` : '';
  return [verb, r.target || node, r.target && node ? `on ${node}` : ''].filter(Boolean).join(' ') + strategy;
}

// For these actions, the user must type the name of the node or cluster to confirm.
const needsTypedName = new Set(['drain', 'restart_node', 'shutdown_node', 'restart_cluster', 'shutdown_cluster']);
const effects = {
  disable: `The program is not started again on this node until a user enables it. Other nodes can still run it, and take
    over its replicas.`,
  drain: 'The cluster moves the managed processes to other nodes. It starts nothing on this node until a user undrains it.',
  undrain: 'The cluster starts processes on this node again. Processes that have moved stay where they are.',
};
// These actions need no confirmation.
const needsNoConfirmation = new Set(['enable', 'signal', 'end_sync']);

// runAction submits the requests. It first asks for confirmation if the daemon has a note about them, if several
// processes are affected, if something stops or is lost, or if a process would stay down.
export async function runAction(...requests) {
  requests = requests.map((r) => ({ target: '', node: '', strategy: '', args: '', signal: '', ...r }));
  const [first] = requests;
  if (!first) return;
  const one = requests.length === 1;
  if (one && needsNoConfirmation.has(first.action)) {
    send(requests);
    return;
  }
  let forecast;
  try { forecast = await post('forecast', requests); } catch (e) { showFailure(requests, e.message); return; }
  const list = describeOutcomes(forecast);
  const word = needsTypedName.has(first.action) && ((first.node && nick(first.node)) || state.cluster.name
    || 'cluster');
  const wipes = first.action === 'clear';
  const isPlainStart = one && first.action === 'start' && !first.node; // If it cannot start, its result says why.
  const hasSideEffects = forecast.stops.length || list.length > 1 || forecast.leaves.length
    || forecast.starts.some((p) => p.why);
  if (word || wipes || effects[first.action] || !one || forecast.notes.length || (hasSideEffects && !isPlainStart)) {
    const name = one ? requestTitle(first)
      : `${verbs[first.action]} ${plural(requests.length, 'process', 'processes')}`;
    const paragraphs = [...forecast.notes, ...failureWarnings(forecast.stops)];
    if (first.action === 'conciliate') paragraphs.unshift(`${first.strategy}: ${conciliations[first.strategy]}.`);
    if (first.action.endsWith('_node') && first.node === state.cluster.self) {
      paragraphs.push('This node serves this page.');
    }
    if (effects[first.action]) paragraphs.unshift(effects[first.action]);
    if (wipes) paragraphs.push('These logs are erased permanently:');
    if (list.length) paragraphs.push(`${summarizeOutcomes(list)}:`);
    const confirmed = await showDialog({
      title: `${name}?`,
      say: paragraphs,
      list: wipes ? requests.map(describeClear) : list.map(([, s]) => s),
      typed: word,
      danger: wipes || forecast.stops.length > 0,
      verb: one && word ? verbs[first.action] : verbs[first.action].split(' ')[0],
    });
    if (!confirmed) return;
  }
  send(requests, forecast.starts);
}

function addToast(requests, starts = []) {
  const toast = { requests, starts, ids: new Map(), errors: new Map() };
  addNotice(() => describeToast(toast));
  return toast;
}

function showFailure(requests, reason) {
  const toast = addToast(requests);
  for (const r of requests) toast.errors.set(r, reason);
}

async function send(requests, starts) {
  const toast = addToast(requests, starts);
  try {
    /** @type {Doc.Job[]} */
    const jobs = await post('batch', requests);
    jobs.forEach((job, i) => {
      toast.ids.set(requests[i], job.id);
      if (!state.jobs.has(job.id)) addJob(job); // Events about the job may have arrived before the response.
    });
  } catch (e) {
    for (const r of requests) toast.errors.set(r, e.message);
  }
  notify('jobs');
}

/**
 * CancelButton offers the action with which the daemon cancels a running job. A stop applies to those of starts that
 * are still starting.
 * @param {{ job: Doc.Job, starts: Doc.Place[] }} props
 */
function CancelButton({ job: { cancel: action, node }, starts }) {
  const requests = action !== 'stop' ? [{ action, target: '', node }]
    : starts.filter((s) => ['STARTING', 'BACKOFF'].includes(findProcess(s.process)?.state))
      .map((s) => ({ action, target: s.process, node }));
  if (!action || !requests.length) return null;
  const subject = requests.length > 1 ? plural(requests.length, 'process', 'processes') : requests[0].target || nick(node);
  return html`<${Button} mutates name="cancel" label=${`Cancel: ${action} ${subject}`} onClick=${() => runAction(...requests)} />`;
}

function result(t, r) {
  if (t.errors.has(r)) return { ...r, state: 'failed', text: t.errors.get(r), tail: '' };
  return state.jobs.get(t.ids.get(r)) || { ...r, state: 'asked', text: '', tail: '' };
}

function describeToast(t) {
  const results = t.requests.map((r) => result(t, r));
  const bad = results.filter((r) => r.state === 'failed');
  const open = results.filter((r) => r.state === 'running' || r.state === 'asked');
  const all = open.length ? (results.length > 1 || open[0].state === 'running' ? 'running' : 'asked')
    : bad.length ? 'failed' : 'done';
  const one = results.length === 1;
  const head = one ? requestTitle(results[0])
    : `${verbs[t.requests[0].action]}: ${results.length - open.length - bad.length} of ${results.length} done`;
  const body = html`${one ? html`<${Outcome} job=${results[0]} />`
      : bad.slice(0, 5).map((r) => html`<p><b>${r.target}</b></p><${Outcome} job=${r} />`)}
    ${bad.length > 5 && !one && html`<p>and ${bad.length - 5} more</p>`}
    ${open.length > 0 && html`<${CancelButton} job=${open[0]} starts=${t.starts} />`}`;
  return { title: head, state: all, body };
}

// Outcome shows the result of a job, with the end of stderr if a start failed.
function Outcome({ job }) {
  const p = findProcess(job.target);
  const href = p && job.state === 'failed' && processPath(p.name, { tab: 'log', node: job.node || p.where });
  return html`<${Message} text=${job.text} />
    ${job.tail && html`<pre class="tail" tabindex="0">${job.tail}</pre>`}
    ${href && html`<p><a href=${href}>Open the log of ${p.name}</a></p>`}`;
}

// The following actions ask the user for parameters.
const signals = ['HUP', 'USR1', 'USR2', 'TERM', 'INT', 'QUIT', 'CONT', 'STOP', 'KILL'];

export async function promptSignal(targets, id = '') {
  const got = await showDialog({
    title: targets.length === 1 ? `Signal to ${targets[0]}`
      : `Signal to ${plural(targets.length, 'process', 'processes')}`,
    list: targets.length > 1 ? targets : [],
    fields: [{ name: 'signal', label: 'Signal', options: signals.map((s) => [s]) }], verb: 'Send',
  });
  if (got) send(targets.map((target) => ({
    action: 'signal',
    target,
    node: id,
    strategy: '',
    args: '',
    signal: got.signal,
  })));
}

export async function promptStart(p, preset) {
  const here = p.at.filter((c) => findNode(c.node)?.state === 'RUNNING' && !c.disabled);
  const got = await showDialog({
    title: `Start ${p.name} with…`, verb: 'Start', fields: [
      { name: 'node', label: 'Where', options: [['', 'where the rules say'],
        ...here.map((c) => [c.node, `on ${nick(c.node)}`])],
        hint: 'On a node that you choose the rules do not apply.' },
      state.cluster.clustered && {
        name: 'strategy',
        label: 'Strategy',
        value: preset,
        options: Object.entries(strategies).map(([k, v]) => [k, `${k}: ${v}`]),
      },
      { name: 'args', label: 'Extra arguments', value: p.args, hint: 'Appended to the command of the program.' },
    ].filter(Boolean),
  });
  if (got) runAction({ action: 'start', target: p.name, ...got });
}

// conflictsLink replaces a button that conflicts block with a link to the conflicts page.
const conflictsLink = (label, icon, bare, name) => !readOnly && html`<a class=${bare ? 'b bare' : 'b'} data-do=${name}
  href="ui/conflicts" title=${`${label}: there are conflicts to resolve first`}
  aria-label=${`${label}: there are conflicts to resolve first`}><${Icon} name=${icon} />
  ${bare ? '' : html`<span>${label}</span>`}</a>`;

const isBlockedByConflicts = (reason) => reason && reason === startBlocker() && state.cluster.state === 'CONCILIATION';

export const buttonStyles = {
  start: ['Start', 'start'], stop: ['Stop', 'stop'], restart: ['Restart', 'redo'], signal: ['Signal', 'right'],
  clear: ['Clear logs', 'square'], run: ['Run now', 'start'], pause: ['Pause', 'pause'], resume: ['Resume', 'clock'],
};

// describePlacement returns a phrase that says where a process would start now, or why it would not start.
export async function describePlacement(p, strategy = '') {
  const f = await post('forecast', [{ action: 'start', target: p.name, strategy }]).catch(() => null);
  return !f ? '' : f.starts.length ? onNode(f.starts[0].node) : `: ${f.leaves[0]?.why}`;
}

// ActionButton is the button for one action on a process. With a node id, it acts on the copy on that node.
export function ActionButton({ action, p, id = '', bare, strategy = '', as }) {
  const [word, icon] = buttonStyles[action];
  const label = bare ? requestTitle({ action, target: p.name, node: id }) : as || word;
  const reason = disabledReason(action, p, id);
  if (isBlockedByConflicts(reason)) return conflictsLink(label, icon, bare, action);
  const run = () => (action === 'signal' ? promptSignal([p.name], id) : runAction({
    action,
    target: p.name,
    node: id,
    strategy: action === 'start' ? strategy : '',
  }));
  const hint = action === 'start' && !id && !reason && state.cluster.clustered && (async (e) => {
    const b = e.currentTarget;
    b.title = `${requestTitle({ action, target: p.name })}${await describePlacement(p, strategy)}`;
  });
  return html`<${Button} mutates icon=${icon} label=${label} bare=${bare} disabledBy=${reason} name=${action}
    onClick=${run} hint=${hint} />`;
}

export const ActionButtons = ({ p, id, actions = actionsOf(p), ...rest }) => actions.map((action) =>
  html`<${ActionButton} key=${action} action=${action} p=${p} id=${id} ...${rest} />`);

export function AppButtons({ a, strategy = '', bare }) {
  return !a.partial && ['start', 'stop', 'restart'].map((k) => {
    const action = `${k}_application`;
    const [word, icon] = buttonStyles[k];
    const label = bare ? `${word} application ${a.name}` : word;
    const reason = appDisabledReason(action, a);
    if (isBlockedByConflicts(reason)) return conflictsLink(label, icon, bare, k);
    return html`<${Button} mutates key=${k} icon=${icon} label=${label} bare=${bare} disabledBy=${reason} name=${k}
      onClick=${() => runAction({ action, target: a.name, strategy: k === 'stop' ? '' : strategy })} />`;
  });
}

/** UndrainButton appears only for a drained node, and only for an admin. @param {{ n: Doc.Node }} props */
export const UndrainButton = ({ n }) => n?.drained && isAdmin && html`<${Button} mutates icon="undo" name="undrain"
  label="Undrain" onClick=${() => runAction({ action: 'undrain', node: n.id })} />`;

/**
 * DisabledPrograms lists the disabled programs that pass a filter, each with the button that enables it.
 * @param {{ where: (p: Doc.DisabledProgram) => boolean }} props
 */
export const DisabledPrograms = ({ where }) => state.cluster.disabled.filter(where).map((p) =>
  html`<p class="note acts" key=${`${p.name} ${p.node}`}><span><b>${p.name}</b> is disabled on ${nick(p.node)}.</span>
    <${Button} mutates name="enable" label="Enable"
      onClick=${() => runAction({ action: 'enable', target: p.target, node: p.node })} /></p>`);
