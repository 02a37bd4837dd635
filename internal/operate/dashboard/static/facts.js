// This module interprets states and decides which actions they allow. It neither draws nor sends requests.
import { state, findNode, nick, findApp, isStale, now } from './store.js';

// Each state has an icon as well as a colour, so that colour is never the only cue.
const stateStyles = {
  RUNNING: ['dot', 'good'], STARTING: ['half', 'busy'], BACKOFF: ['redo', 'warn'], STOPPING: ['half', 'busy'],
  STOPPED: ['square', 'idle'],
  EXITED: ['check', 'idle'], FATAL: ['cross', 'bad'], UNKNOWN: ['what', 'bad'], FLAPPING: ['redo', 'warn'],
  UNHEALTHY: ['alert', 'warn'],
  CHECKING: ['half', 'busy'], CHECKED: ['half', 'busy'], FAILED: ['cross', 'bad'], ISOLATED: ['cross', 'bad'],
  LOST: ['cross', 'bad'],
  DRAINING: ['half', 'warn'], DRAINED: ['square', 'warn'], succeeded: ['check', 'good'], stopped: ['square', 'idle'],
  unknown: ['what', 'idle'], skipped: ['square', 'idle'], missed: ['alert', 'bad'],
  delayed: ['alert', 'warn'],
  OPERATION: ['dot', 'good'], CONCILIATION: ['alert', 'warn'], RESTARTING: ['redo', 'warn'], RESTART: ['redo', 'warn'],
  SHUTTING_DOWN: ['square', 'warn'], SHUTDOWN: ['square', 'warn'], OFF: ['square', 'idle'],
  done: ['check', 'good'], failed: ['cross', 'bad'], running: ['half', 'busy'], asked: ['half', 'busy'],
  PAUSED: ['pause', 'warn'],
  SCHEDULED: ['clock', 'good'], BLOCKED: ['alert', 'warn'], back: ['undo', 'warn'], degraded: ['alert', 'warn'],
  ok: ['dot', 'good'], down: ['cross', 'bad'], deploying: ['half', 'busy'],
  starting: ['half', 'busy'], restarting: ['half', 'busy'],
  info: ['dot', 'idle'], good: ['check', 'good'], warn: ['alert', 'warn'], bad: ['cross', 'bad'],
};
export const stateStyle = (word) => stateStyles[word] || ['half', 'busy'];

export const meanings = {
  RUNNING: 'It is up', STARTING: 'It has been started and has not been up for startsecs yet',
  BACKOFF: 'It ended too early and will be started again', STOPPING: 'It has been asked to stop',
  STOPPED: 'It was stopped, or never started',
  EXITED: 'It has ended by itself', FATAL: 'It could not be started', UNKNOWN: 'The daemon has lost track of it',
  FLAPPING: 'The daemon has restarted it three times within ten minutes',
  UNHEALTHY: 'It is up and fails its alive_check',
  SCHEDULED: 'It is a job that waits for its next run',
  PAUSED: 'It is a job that begins no run until a user resumes it',
  BLOCKED: 'It is an exclusive job, and cannot run without a majority',
};

export const processStates = ['FATAL', 'UNKNOWN', 'FLAPPING', 'UNHEALTHY', 'BACKOFF', 'STARTING', 'STOPPING', 'RUNNING',
  'BLOCKED', 'PAUSED', 'SCHEDULED', 'EXITED', 'STOPPED'];
export const strategies = {
  CONFIG: 'the first node of the rules that has capacity', LESS_LOADED: 'the node with the lowest load',
  MOST_LOADED: 'the node with the highest load that has capacity', LOCAL: 'the node that serves this page',
  LESS_LOADED_NODE: 'as LESS_LOADED, on the machine with the lowest load',
  MOST_LOADED_NODE: 'as MOST_LOADED, on the machine with the highest load',
};
export const conciliations = {
  SENICIDE: 'keeps the youngest copy, stops the others', INFANTICIDE: 'keeps the oldest copy, stops the others',
  USER: 'leaves it to you',
  STOP: 'stops all copies', RESTART: 'stops all copies, then starts one where the rules say',
  RUNNING_FAILURE: 'stops all copies, then applies the running_failure_strategy',
};

export const isUp = (s) => s === 'RUNNING' || s === 'STARTING' || s === 'BACKOFF';
/** @type {(p: Doc.Process, id: string) => Doc.Copy | undefined} */
export const copyAt = (p, id) => p.at.find((c) => c.node === id);
/** @type {(p: Doc.Process) => Doc.Copy | undefined} */
export const mainCopy = (p) => copyAt(p, p.where) || p.at.find((c) => isUp(c.state)) || p.at[0];
export const isJob = (/** @type {Doc.Process} */ p) => p.at.some((c) => c.job);
export const appOf = (p) => findApp(p.name.split(':')[0]);

/**
 * narrowToCopy returns a process as if it had only one of its copies. The field `only` names that copy's node.
 * @type {(p: Doc.Process, copy: Doc.Copy) => Doc.Process & { only: string }}
 */
export function narrowToCopy(p, copy) {
  const id = copy.node;
  const failure = isFailedCopy(copy) ? [copy.error, copy.how].filter(Boolean).join('; ') : '';
  const why = p.where === id ? p.why : failure;
  const on = p.on.filter((x) => x === id);
  return { ...p, only: id, on, where: id, at: [copy], state: copy.state, real: copy.state, why };
}

// The following functions only select from the daemon's list of problems.
export const failures = () => state.problems.items.filter((w) => w.failure);
export const problemsOf = (/** @type {string} */ name) => state.problemsByName.get(name) || [];
export const problemsOfApp = (/** @type {string} */ name) => state.problems.items.filter((w) => w.app === name);
export const activeProblems = (/** @type {Doc.Process} */ p) => problemsOf(p.name).filter((w) => w.failure);
export const areProblemsKnown = () => state.problems.known && !state.problems.unknown.length && !isStale();

/** @type {(c: Doc.Copy) => boolean} */
export const isFailedCopy = (c) => c.state === 'FATAL' || c.state === 'UNKNOWN' || (c.state === 'EXITED' && !c.expected);
/** @type {(p: Doc.Process, word: string) => boolean} */
const hasCopyIn = (p, word) => p.at.some((c) => (c.node === p.where || p.on.includes(c.node)) && copyDisplayState(c) === word);
export const isFlapping = (p) => hasCopyIn(p, 'FLAPPING');
const isUnhealthy = (p) => hasCopyIn(p, 'UNHEALTHY');
// isFailed reports whether a process has a problem, and is down because of it.
/** @type {(p: Doc.Process) => boolean} */
export const isFailed = (p) => activeProblems(p).length > 0 && !isFlapping(p)
  && (p.state === 'FATAL' || p.at.some((c) => isFailedCopy(c) && (c.node === p.where || !appOf(p)?.managed)));

// subjectOf returns the name under which the problems of a process are listed. Replicas share their program's name.
/** @param {Doc.Process} p */
export function subjectOf(p) {
  const [group] = p.name.split(':');
  if (!p.replica) return p.name;
  return group === p.program ? group : `${group}:${p.program}`;
}

// awaitedNames returns the processes and replicated programs that do not fully run yet, with or without a problem.
export const awaitedNames = () => [...new Set([...state.processes.values()].filter((p) => p.awaited).map(subjectOf))];

// isIdleJob reports whether a process is a job that waits for its next run, and whose last run has not failed.
/** @type {(p: Doc.Process) => boolean} */
export const isIdleJob = (p) => ['STOPPED', 'EXITED'].includes(p.state) && p.at.some((c) => c.next_run > 0)
  && !isFailed(p);
// isIdleCopy is like isIdleJob, for one node.
/** @type {(c: Doc.Copy) => boolean} */
export const isIdleCopy = (c) => ['STOPPED', 'EXITED'].includes(c.state) && c.next_run > 0 && !isFailedCopy(c);
// isPaused reports whether a job, or its copy on one node, is paused and has no run left.
export const isPaused = (/** @type {Doc.Process | Doc.Copy} */ x) => x.paused && !isUp(x.state) && x.state !== 'STOPPING';
// isBlockedJob reports whether an idle job could not run now, because no majority can grant its lease.
export const isBlockedJob = (/** @type {Doc.Process} */ p) => p.exclusive && !!state.cluster.no_majority && isIdleJob(p);

// healthOf returns the health of an application: ok, degraded, down, stopped, starting, restarting, deploying or
// unknown. It returns undefined if the user may access only a part of the application.
export const healthOf = (/** @type {string} */ name) => state.health.get(name);

// describeImpact returns the impact of a problem. If the impact is a count of replicas, it uses the latest count, so
// that all counts on a page agree.
/** @param {Doc.ProblemRow} w */
export function describeImpact(w) {
  const count = w.impact_is_count && state.counts.get(w.name);
  return count ? `${count.serving} of ${count.desired} replicas serve` : w.impact;
}

// describeOperationalStatus returns the failure that the rules define for an application, or "" if it has none. The
// rules also count a required process that waits for its turn, which is no failure here.
export const describeOperationalStatus = (/** @type {Doc.Application} */ a) =>
  (a.verdict && !['starting', 'restarting'].includes(healthOf(a.name))
    ? `${a.major ? 'Major' : 'Minor'} failure: ${a.verdict}` : '');

// copyDisplayState and displayState return the state to show. FLAPPING and UNHEALTHY take precedence over
// RUNNING.
/** @type {(c: Doc.Copy) => string} */
export const copyDisplayState = (c) => (c.flapping_until > now() && 'FLAPPING') || (c.unhealthy && 'UNHEALTHY')
  || (isPaused(c) && 'PAUSED') || c.state;
/** @type {(p: Doc.Process) => string} */
export const displayState = (p) => (isFlapping(p) && 'FLAPPING') || (isUnhealthy(p) && 'UNHEALTHY')
  || (isPaused(p) && 'PAUSED') || (isBlockedJob(p) && 'BLOCKED') || (isIdleJob(p) ? 'SCHEDULED' : p.state);
// copyStyle and processStyle return the icon and colour of FATAL for an unexpected exit, and otherwise null.
/** @type {(c: Doc.Copy) => string[] | null} */
export const copyStyle = (c) => (c?.state === 'EXITED' && !c.expected ? stateStyles.FATAL : null);
/** @type {(p: Doc.Process) => string[] | null} */
export const processStyle = (p) => (p.state === 'EXITED' && isFailed(p) ? stateStyles.FATAL : null);

// isMissing reports whether a process is down although it should run.
export const isMissing = (/** @type {Doc.Process} */ p) => !p.on.length && (p.awaited || isFailed(p));
// isAtRest reports whether a process is down as it should be: it is stopped, has finished, or waits for its schedule.
export const isAtRest = (/** @type {Doc.Process} */ p) => !isUp(p.state) && !p.awaited && !activeProblems(p).length
  && !['FATAL', 'UNKNOWN'].includes(p.state);

// plannedNode returns the node in whose column the cluster map shows a process that is down.
/** @param {Doc.Process} p */
export function plannedNode(p) {
  return p.where || (p.allowed.includes('*') ? p.at[0]?.node : p.allowed.map(findNode).find(Boolean)?.id)
    || p.at[0]?.node || '';
}

// exclusiveJobNode returns the one node on which to show an exclusive job, although each node has its schedule. As in
// `supervisorctl apps`, that is the node of the latest run.
/** @param {Doc.Process} p */
export function exclusiveJobNode(p) {
  const isPlanned = (/** @type {Doc.Copy} */ c) => Number(!p.replica && c.node === plannedNode(p));
  return p.at.filter((c) => c.next_run > 0 && isServing(findNode(c.node)))
    .sort((a, b) => b.started - a.started || isPlanned(b) - isPlanned(a) || (nick(a.node) < nick(b.node) ? -1 : 1))
    .at(0)?.node;
}

/** @type {(n: Doc.Node) => boolean} */
export const isServing = (n) => n?.state === 'RUNNING';
/** @type {(n: Doc.Node) => boolean} */
export const isLost = (n) => n.lost;
// isNodeDown takes a nick or an identifier. It returns false for a node that is not in the cluster.
export const isNodeDown = (/** @type {string} */ name) => !!findNode(name) && !isServing(findNode(name));
/** @param {Doc.Node} n */
export function nodeDisplayState(n) {
  if (n.drained) return n.draining.length ? 'DRAINING' : 'DRAINED';
  return isLost(n) && n.state === 'STOPPED' ? 'LOST' : n.state;
}

// nodeRemark names the user who drained or stopped a node. Otherwise it returns the node's availability, unless
// that is SERVING.
export const nodeRemark = (n) => n.planned || (n.standing === 'SERVING' ? '' : n.standing);

// hasRules reports whether the cluster has rules. Without them, the pages and figures about rules are hidden.
export const hasRules = () => state.cluster.clustered && (state.cluster.has_rules || state.apps.some((a) => a.managed));

// countCopies returns how many processes p stands for, and how many of them are RUNNING. A program with replicas=all or
// without rules runs on several nodes under one name.
/** @param {Doc.Process} p */
export function countCopies(p) {
  const hasCrashed = (/** @type {Doc.Copy} */ c) => c.state === 'FATAL' || (c.state === 'EXITED' && !c.expected);
  const copies = appOf(p)?.managed || isJob(p) ? []
    : p.at.filter((c) => p.on.includes(c.node) || (isServing(findNode(c.node)) && (p.replica || hasCrashed(c))));
  return copies.length > 1 ? { all: copies.length, up: copies.filter((c) => c.state === 'RUNNING').length }
    : { all: 1, up: Number(p.state === 'RUNNING') };
}

// hostLoad returns the expected load of all nodes on the same host as n, or null if n is the only one. The
// limit of 100 % applies to this sum.
/** @param {Doc.Node} n */
export function hostLoad(n) {
  const all = state.nodes.filter((o) => n.machine && o.machine === n.machine);
  return all.length > 1 ? all.reduce((sum, o) => sum + o.load, 0) : null;
}

export function countStates() {
  const c = {
    all: 0,
    failed: 0,
    flapping: 0,
    unhealthy: 0,
    starting: 0,
    conflicts: 0,
    lost: state.nodes.filter(isLost).length,
  };
  for (const p of state.processes.values()) {
    c.all += countCopies(p).all;
    if (isFailed(p)) c.failed++;
    if (isUnhealthy(p)) c.unhealthy++;
    if (isFlapping(p)) c.flapping++;
    else if (p.state === 'STARTING' || p.state === 'BACKOFF') c.starting++;
    if (p.conflict) c.conflicts++;
  }
  return c;
}

// currentUser holds the name and the role of the logged-in user. The name is "" without a login.
export const currentUser = { user: document.documentElement.dataset.user || '',
  may: document.documentElement.dataset.may || '' };

export const readOnly = 'readOnly' in document.documentElement.dataset;
export const isAnonymous = 'anonymous' in document.documentElement.dataset;
export const isAdmin = !readOnly && ['', 'admin'].includes(currentUser.may);

// isRestricted is true if the user has access to only some programs.
export const isRestricted = 'confined' in document.documentElement.dataset;

// mayOperateApp reports whether the user has the role, the login and the access that an app's data and secrets need.
export const mayOperateApp = (/** @type {string} */ name) => !readOnly && !isAnonymous && !findApp(name)?.partial;

// startBlocker returns the reason why the cluster cannot start processes at the moment, or "" if it can.
export function startBlocker() {
  const { clustered, effective_state: s } = state.cluster;
  if (!clustered || s === 'OPERATION') return '';
  return s === 'CONCILIATION' ? 'There are conflicts to resolve first' : `Supvisors is in ${s}`;
}

// actionsOf returns the actions of the main buttons of a process.
/** @type {(p: Doc.Process) => string[]} */
export const actionsOf = (p) => (p.scheduled ? ['run', 'pause', 'resume'] : ['start', 'stop', 'restart']);

// isActive reports whether a stop would change a copy, because it is up or has an active schedule.
export const isActive = (/** @type {Doc.Copy} */ c) => isUp(c.state) || c.next_run > 0;

// disabledReason returns the reason why an action on a process is unavailable, or "" if it is available. With a
// node id, it looks only at the copy on that node.
/**
 * @param {string} action
 * @param {Doc.Process} p
 */
export function disabledReason(action, p, id = '') {
  const copy = id ? copyAt(p, id) : mainCopy(p);
  const s = id ? copy?.state : p.state;
  if (id && !copy) return `Not configured on ${nick(id)}`;
  if (id && !isServing(findNode(id))) return `${nick(id)} is down`;
  const copies = id ? [copy] : p.at;
  switch (action) {
    case 'pause':
      return copies.some(isActive) ? '' : 'Its schedule is not active';
    case 'resume':
      return copies.some((c) => c.paused) ? '' : 'It is not paused';
    case 'start': case 'run':
      if (isUp(s)) return `It is ${s} already`;
      if (s === 'STOPPING') return 'It is being stopped';
      if (id ? copy.disabled : p.at.length > 0 && p.at.every((c) => c.disabled)) return 'The program is disabled';
      return id || p.replica ? '' : startBlocker();
    case 'stop': case 'restart':
      if (s === 'STOPPING') return 'It is being stopped already';
      return isUp(s) || (action === 'stop' && p.pending) ? '' : `It is not up: ${s}`;
    case 'signal':
      return s === 'RUNNING' || s === 'STARTING' || s === 'STOPPING' ? '' : `It is not up: ${s}`;
    case 'clear':
      return copy?.stdout || copy?.stderr ? '' : 'It has no log';
    default:
      return '';
  }
}

/**
 * @param {string} action
 * @param {Doc.Application} a
 */
export function appDisabledReason(action, a) {
  if (action === 'start_application') return a.can_start ? startBlocker() : 'It is fully started';
  if (action === 'stop_application' && a.processes.some((p) => p.pending || p.at.some(isActive))) return '';
  if (!a.processes.some((p) => isUp(p.state))) return 'No process is running';
  return action === 'stop_application' ? '' : startBlocker();
}
