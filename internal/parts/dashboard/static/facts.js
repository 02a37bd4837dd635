// What states mean to an operator, and what can be done in them. Nothing here draws or asks.
import { state, node, nick, app, now } from './store.js';

// Each state has an icon and a tone beside its word, so that colour is never alone.
const tones = {
  RUNNING: ['dot', 'good'], STARTING: ['half', 'busy'], BACKOFF: ['redo', 'warn'], STOPPING: ['half', 'busy'], STOPPED: ['square', 'idle'],
  EXITED: ['check', 'idle'], FATAL: ['cross', 'bad'], UNKNOWN: ['what', 'bad'], FLAPPING: ['redo', 'warn'], UNHEALTHY: ['alert', 'warn'],
  CHECKING: ['half', 'busy'], CHECKED: ['half', 'busy'], FAILED: ['cross', 'bad'], ISOLATED: ['cross', 'bad'], LOST: ['cross', 'bad'],
  DRAINING: ['half', 'warn'], DRAINED: ['square', 'warn'], succeeded: ['check', 'good'], stopped: ['square', 'idle'], unknown: ['what', 'idle'],
  OPERATION: ['dot', 'good'], CONCILIATION: ['alert', 'warn'], RESTARTING: ['redo', 'warn'], RESTART: ['redo', 'warn'],
  SHUTTING_DOWN: ['square', 'warn'], SHUTDOWN: ['square', 'warn'], OFF: ['square', 'idle'],
  done: ['check', 'good'], failed: ['cross', 'bad'], running: ['half', 'busy'], asked: ['half', 'busy'], back: ['redo', 'warn'],
  info: ['dot', 'idle'], good: ['check', 'good'], warn: ['alert', 'warn'], bad: ['cross', 'bad'],
};
export const tone = (word) => tones[word] || ['half', 'busy'];

export const meanings = {
  RUNNING: 'It is up', STARTING: 'It has been started and has not been up for startsecs yet',
  BACKOFF: 'It ended too early and will be started again', STOPPING: 'It has been told to stop', STOPPED: 'It was stopped, or never started',
  EXITED: 'It has ended by itself', FATAL: 'It could not be started', UNKNOWN: 'The daemon has lost track of it',
  FLAPPING: 'The daemon has restarted it three times within ten minutes',
  UNHEALTHY: 'It is up and does not answer its alive_check',
};

export const processStates = ['FATAL', 'UNKNOWN', 'FLAPPING', 'UNHEALTHY', 'BACKOFF', 'STARTING', 'STOPPING', 'RUNNING', 'EXITED', 'STOPPED'];
export const strategies = {
  CONFIG: 'the first node of the rules that has room', LESS_LOADED: 'the node with the lowest load',
  MOST_LOADED: 'the node with the highest load that has room', LOCAL: 'the node that answers',
  LESS_LOADED_NODE: 'as LESS_LOADED, on the machine with the lowest load',
  MOST_LOADED_NODE: 'as MOST_LOADED, on the machine with the highest load',
};
export const conciliations = {
  SENICIDE: 'keeps the youngest copy, stops the others', INFANTICIDE: 'keeps the oldest copy, stops the others', USER: 'leaves it to you',
  STOP: 'stops all copies', RESTART: 'stops all copies, then starts one where the rules say',
  RUNNING_FAILURE: 'stops all copies, then applies the running_failure_strategy',
};

export const isUp = (s) => s === 'RUNNING' || s === 'STARTING' || s === 'BACKOFF';
/** @type {(p: Doc.Process, id: string) => Doc.Copy | undefined} */
export const copyAt = (p, id) => p.at.find((c) => c.node === id);
/** @type {(p: Doc.Process) => Doc.Copy | undefined} */
export const mainCopy = (p) => copyAt(p, p.where) || p.at.find((c) => isUp(c.state)) || p.at[0];
export const isJob = (/** @type {Doc.Process} */ p) => p.at.some((c) => c.job);
export const appOf = (p) => app(p.name.split(':')[0]);

// The daemon decides what is wrong. wrong is what of it holds now: a process that flaps counts as well again when it has been up for long enough.
/** @type {(p: Doc.Process) => Doc.Trouble[]} */
export const wrong = (p) => p.wrong.filter((w) => !w.until || w.until > now());
/** @type {(p: Doc.Process, ...checks: string[]) => Doc.Trouble | undefined} */
const has = (p, ...checks) => wrong(p).find((w) => checks.includes(w.check));
export const failed = (p) => !!has(p, 'fatal', 'exited');
export const flapping = (p) => !!has(p, 'flapping');
export const unhealthy = (p) => !!has(p, 'unhealthy');

// copyWord and word are the states to show: RUNNING is not what an operator has to know of a process that flaps or does not work.
/** @type {(c: Doc.Copy) => string} */
export const copyWord = (c) => (c.flapping_until > now() ? 'FLAPPING' : c.unhealthy ? 'UNHEALTHY' : c.state);
/** @type {(p: Doc.Process) => string} */
export const word = (p) => has(p, 'flapping', 'unhealthy')?.check.toUpperCase() || p.state;
// copyLook and look are icon and tone where the word alone does not tell them: an end may be a failure.
/** @type {(c: Doc.Copy) => string[] | null} */
export const copyLook = (c) => (c?.state === 'EXITED' && !c.expected ? tones.FATAL : null);
/** @type {(p: Doc.Process) => string[] | null} */
export const look = (p) => (p.state === 'EXITED' && failed(p) ? tones.FATAL : null);

// missing: the rules start it with its application, and it is not there.
/**
 * @param {Doc.Process} p
 * @param {Doc.Application} a
 */
export function missing(p, a) {
  return a.managed && p.start > 0 && (p.state === 'STOPPED' || p.state === 'UNKNOWN' || failed(p));
}

// planned is the node in whose column a process that is not up stands.
/** @param {Doc.Process} p */
export function planned(p) {
  return p.where || (p.allowed.includes('*') ? p.at[0]?.node : p.allowed.map(node).find(Boolean)?.id) || p.at[0]?.node || '';
}

/** @type {(n: Doc.Node) => boolean} */
export const serves = (n) => n?.state === 'RUNNING';
/** @type {(n: Doc.Node) => boolean} */
export const lost = (n) => n.lost;
/** @param {Doc.Node} n */
export function nodeWord(n) {
  if (n.drained) return state.apps.some((a) => a.managed && a.processes.some((p) => p.on.includes(n.id))) ? 'DRAINING' : 'DRAINED';
  return lost(n) && n.state === 'STOPPED' ? 'LOST' : n.state;
}

// hostLoad is the expected load of all nodes on the host of a node, null if the node has the host to itself. The limit of 100 % applies to this sum.
/** @param {Doc.Node} n */
export function hostLoad(n) {
  const all = state.nodes.filter((o) => n.machine && o.machine === n.machine);
  return all.length > 1 ? all.reduce((sum, o) => sum + o.load, 0) : null;
}

// trouble is what is wrong with an application as [icon, tone, sentence], null when nothing is.
/** @param {Doc.Application} a */
export function trouble(a) {
  const bad = a.processes.filter(failed).length, again = a.processes.filter(flapping).length, sick = a.processes.filter(unhealthy).length;
  if (a.major) return ['cross', 'bad', 'major failure'];
  if (bad) return a.minor ? ['alert', 'warn', 'minor failure'] : ['cross', 'bad', `${bad} failed`];
  if (again) return ['redo', 'warn', `${again} flapping`];
  return sick ? ['alert', 'warn', `${sick} unhealthy`] : a.minor ? ['alert', 'warn', 'minor failure'] : null;
}

// health sums an application up.
/** @type {(a: Doc.Application) => string[]} */
export const health = (a) => trouble(a) || [...tone(a.state), a.state === 'RUNNING' ? 'operational' : ''];

export function counts() {
  const c = { up: 0, all: 0, failed: 0, flapping: 0, unhealthy: 0, starting: 0, conflicts: 0, lost: state.nodes.filter(lost).length };
  for (const p of state.processes.values()) {
    c.all++;
    if (p.state === 'RUNNING') c.up++;
    if (failed(p)) c.failed++;
    if (unhealthy(p)) c.unhealthy++;
    if (flapping(p)) c.flapping++;
    else if (p.state === 'STARTING' || p.state === 'BACKOFF') c.starting++;
    if (p.conflict) c.conflicts++;
  }
  return c;
}

// me is the user of the page and the role; user is "" without a login.
export const me = { user: document.documentElement.dataset.user || '', may: document.documentElement.dataset.may || '' };

export const readOnly = 'readOnly' in document.documentElement.dataset;
export const admin = !readOnly && ['', 'admin'].includes(me.may);

// confined: the user has only some programs.
export const confined = 'confined' in document.documentElement.dataset;

// blocked is why nothing can be started by the rules at the moment, "" when it can.
export function blocked() {
  const { clustered, state: s } = state.cluster;
  if (!clustered || s === 'OPERATION') return '';
  return s === 'CONCILIATION' ? 'There are conflicts to solve first' : `Supvisors is in ${s}`;
}

// whyNot is the reason for which an action makes no sense now, "" when it does. With a node it is about the copy there.
/**
 * @param {string} action
 * @param {Doc.Process} p
 */
export function whyNot(action, p, id = '') {
  const copy = id ? copyAt(p, id) : mainCopy(p);
  const s = id ? copy?.state : p.state;
  if (id && !copy) return `Not configured on ${nick(id)}`;
  if (id && !serves(node(id))) return `${nick(id)} is down`;
  switch (action) {
    case 'start':
      if (isUp(s)) return `It is ${s} already`;
      if (s === 'STOPPING') return 'It is being stopped';
      if (id ? copy.disabled : p.at.length > 0 && p.at.every((c) => c.disabled)) return 'The program is disabled';
      return id ? '' : blocked();
    case 'stop': case 'restart':
      if (s === 'STOPPING') return 'It is being stopped already';
      return isUp(s) ? '' : `It is not up: ${s}`;
    case 'signal':
      return s === 'RUNNING' || s === 'STARTING' || s === 'STOPPING' ? '' : `It is not up: ${s}`;
    case 'clear':
      return copy?.stdout || copy?.stderr ? '' : 'It has no log';
    default:
      return '';
  }
}

// startsWith are the processes that start with their application: those with a start_sequence, or all where the rules give none.
/** @param {Doc.Application} a */
function startsWith(a) {
  const list = a.managed ? a.processes.filter((p) => p.start > 0) : [];
  return list.length ? list : a.processes;
}

/**
 * @param {string} action
 * @param {Doc.Application} a
 */
export function whyNotApp(action, a) {
  if (action === 'start_application') return startsWith(a).every((p) => isUp(p.state)) ? 'All that starts with it is up' : blocked();
  if (!a.processes.some((p) => isUp(p.state))) return 'Nothing of it is up';
  return action === 'stop_application' ? '' : blocked();
}
