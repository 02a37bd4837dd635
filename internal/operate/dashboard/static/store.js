// This module holds the state of the page: a snapshot that one event stream per tab keeps up to date. Changed
// objects are replaced as a whole, so unchanged objects keep their identity and are not redrawn.
import { useLayoutEffect, useReducer, useEffect } from './vendor/standalone.module.js';
import { apiURL, getSnapshot, post } from './router.js';

/**
 * @type {{ ready: boolean, cluster: Doc.Cluster, nodes: Doc.Node[], apps: Doc.Application[],
 *   processes: Map<string, Doc.Process>, jobs: Map<number, Doc.Job>, moments: Doc.Moment[],
 *   sequences: Map<string, Doc.Sequence[]>, samples: Map<string, Doc.Stats[]>, sets: Map<string, Doc.Rollout>,
 *   rollouts: Map<string, Doc.Rollout>,
 *   problems: Doc.ProblemList, problemsByName: Map<string, Doc.ProblemRow[]>,
 *   health: Map<string, string>, counts: Map<string, Doc.ProgramCount>,
 *   connection: string, lastContact: number, skew: number }}
 */
export const state = {
  ready: false, cluster: /** @type {Doc.Cluster} */ ({}), nodes: [], apps: [], processes: new Map(), jobs: new Map(),
  moments: [], problems: { items: [], unknown: [], known: false }, sequences: new Map(),
  problemsByName: new Map(), // This holds the problems of each process and program.
  health: new Map(), // This holds the daemon's word for each application that has replicas.
  counts: new Map(), // This holds the serving and the desired replicas of each program.
  samples: new Map(), // This holds the latest samples of each node.
  sets: new Map(), // This holds the latest roll-out of each set, by name.
  rollouts: new Map(), // This holds the latest roll-out of each app and release, by name.
  // The status is live, polling or connecting while the state is current. Otherwise it is stale (the page is still
  // asking), lost (the node does not respond) or ended (the login has ended).
  connection: 'connecting',
  lastContact: Date.now(),
  skew: 0, // This is the daemon's clock minus the browser's clock, in seconds.
};

export const isStale = () => ['stale', 'lost', 'ended'].includes(state.connection);
const isConnected = () => ['live', 'polling'].includes(state.connection);

const maxMoments = 3000;
const maxSamples = 60;
const listeners = new Map();
const dirty = new Set();
let flushTimer = 0;
let lastFlush = 0;
// New counts wait here for the next flush. Otherwise a component that redraws by itself would show them before the others.
let latestCounts = state.counts;

// notify marks topics as changed. Their listeners are called at most ten times a second.
export function notify(...topics) {
  for (const t of topics) dirty.add(t);
  flushTimer ||= setTimeout(flush, Math.max(0, lastFlush + 100 - performance.now()));
}

function flush() {
  flushTimer = 0;
  lastFlush = performance.now();
  state.counts = latestCounts;
  const now = [...dirty];
  dirty.clear();
  for (const [redraw, topics] of listeners) if (now.some((t) => topics.includes(t))) redraw();
}

export function listen(topics, f) {
  listeners.set(f, topics);
  return () => listeners.delete(f);
}

// keepLoading calls load after first ms, and again whenever one of the topics changes. The calls are throttled
// and never overlap. It returns a function that stops the loading.
export function keepLoading(topics, load, first = 0) {
  let timer, busy = false, more = false;
  const soon = (wait = 300) => {
    more = busy;
    if (busy) return;
    busy = true;
    timer = setTimeout(() => load().then(() => { busy = false; if (more) soon(1000); }), wait);
  };
  soon(first);
  const stop = listen(topics, () => isConnected() && soon());
  return () => { stop(); clearTimeout(timer); more = false; };
}

export function useStore(...topics) {
  const [, redraw] = useReducer((n) => n + 1, 0);
  useLayoutEffect(() => listen(topics, redraw), []);
  return state;
}

setInterval(() => notify('clock'), 1000);
// now returns the daemon's time in seconds. It stands still while the state is stale, and so do all uptimes.
export const now = () => (isStale() ? state.lastContact : Date.now()) / 1000 + state.skew;

// findNode finds a node by its identifier or its nickname.
export const findNode = (id) => state.nodes.find((n) => n.id === id) || state.nodes.find((n) => n.nick === id);
export const nick = (id) => findNode(id)?.nick || id;
export const findApp = (name) => state.apps.find((a) => a.name === name);
export const findProcess = (name) => state.processes.get(name);
export const latestSample = (id) => state.samples.get(id)?.at(-1);

const sequenceKey = (j) => j.app + '\n' + j.began;

let flapTimer = 0;

// indexProcesses rebuilds state.processes. It also schedules a redraw for the next time that a process stops
// flapping, because the daemon sends no event for that.
function indexProcesses() {
  state.processes = new Map();
  for (const a of state.apps) for (const p of a.processes) state.processes.set(p.name, p);
  const ends = [...state.processes.values()].flatMap((p) => p.at.map((c) => c.flapping_until)).filter((t) => t > now());
  clearTimeout(flapTimer);
  if (ends.length) {
    flapTimer = setTimeout(() => { notify('cluster'); indexProcesses(); }, (Math.min(...ends) - now()) * 1000 + 100);
  }
}

// reuseUnchanged keeps the existing objects of unchanged processes, so that they are not redrawn.
/** @param {Doc.Application} a */
function reuseUnchanged(a) {
  const old = findApp(a.name);
  if (!old) return a;
  const before = new Map(old.processes.map((p) => [p.name, p]));
  a.processes = a.processes.map((p) => {
    const o = before.get(p.name);
    return o && JSON.stringify(o) === JSON.stringify(p) ? o : p;
  });
  return a;
}

/** @param {Doc.ProblemList} problems */
function setProblems(problems) {
  state.problems = problems;
  state.problemsByName = new Map();
  for (const w of problems.items) {
    for (const name of new Set([w.name, ...w.processes])) {
      state.problemsByName.set(name, [...state.problemsByName.get(name) || [], w]);
    }
  }
}

// Each node lists the others in the order in which it met them. Sorting gives the same pages on all nodes.
/** @type {(a: Doc.Node, b: Doc.Node) => number} */
const byNick = (a, b) => a.nick.localeCompare(b.nick, 'en', { numeric: true });

/** @param {Doc.Snapshot} s */
function applySnapshot(s) {
  state.ready = true;
  state.skew = s.now - Date.now() / 1000;
  state.cluster = s.cluster;
  state.nodes = s.nodes.sort(byNick);
  state.health = new Map(Object.entries(s.health || {}));
  latestCounts = new Map(Object.entries(s.counts || {}));
  setProblems(s.problems);
  state.apps = s.applications.map(reuseUnchanged);
  state.jobs = new Map(s.jobs.map((j) => [j.id, j]));
  state.moments = [];
  s.moments.forEach(addMoment);
  indexProcesses();
  notify('cluster', 'jobs', 'moments');
}

/** @param {Doc.Change} c */
function applyChange(c) {
  state.skew = c.now - Date.now() / 1000;
  if (c.cluster) state.cluster = c.cluster;
  if (c.problems) setProblems(c.problems);
  if (c.health) state.health = new Map(Object.entries(c.health));
  if (c.counts) latestCounts = new Map(Object.entries(c.counts));
  if (c.nodes) {
    const fresh = new Map(c.nodes.map((n) => [n.id, n]));
    state.nodes = state.nodes.map((n) => fresh.get(n.id) || n);
    state.nodes.push(...c.nodes.filter((n) => !state.nodes.includes(n)));
    state.nodes.sort(byNick);
  }
  if (c.applications || c.gone) {
    const fresh = new Map((c.applications || []).map((a) => [a.name, reuseUnchanged(a)]));
    state.apps = [...state.apps.filter((a) => !fresh.has(a.name) && !c.gone?.includes(a.name)), ...fresh.values()]
      .sort((a, b) => (a.name < b.name ? -1 : 1));
    indexProcesses();
  }
  notify('cluster');
}

// addMoment appends a timeline event. It ignores duplicates, which a replay of the stream can deliver.
function addMoment(m) {
  if (m.id <= (state.moments.at(-1)?.id ?? -1)) return;
  state.moments.push(m);
  if (state.moments.length > maxMoments) state.moments.splice(0, maxMoments / 10);
  notify('moments');
}

export function addJob(j) { state.jobs.set(j.id, j); notify('jobs'); }

export function addSequence(q) {
  const list = (state.sequences.get(q.app) || []).filter((o) => sequenceKey(o) !== sequenceKey(q));
  list.push(q);
  state.sequences.set(q.app, list.sort((a, b) => a.began - b.began).slice(-10));
  notify('sequences');
}

// addSample stores a statistics sample. A sample covers only some processes, so the others keep their previous
// values.
function addSample(s) {
  for (const f of onStats) f(s);
  const list = state.samples.get(s.node) || [];
  state.samples.set(s.node, [...list.slice(1 - maxSamples),
    { ...s, processes: { ...list.at(-1)?.processes, ...s.processes } }]);
  notify('stats');
}

const onStats = new Set();
const onLog = new Set();

// Subscriptions to statistics and logs are functions rather than values, because log offsets advance and a new
// stream needs the current ones.
const subscriptions = new Set();
let conn = '';
const noSubscription = '{"stats":[],"logs":[]}';
let lastSent = noSubscription; // The current stream was last sent this subscription.
let sendTimer = 0;

export function syncSubscriptions() { sendTimer ||= setTimeout(sendSubscriptions, 30); }

async function sendSubscriptions() {
  sendTimer = 0;
  const all = [...subscriptions].map((w) => w());
  const nodes = new Set(all.flatMap((w) => w.stats || []));
  const body = { stats: nodes.has('*') ? ['*'] : [...nodes], logs: all.flatMap((w) => w.logs || []) };
  const text = JSON.stringify(body);
  if (!conn || text === lastSent) return;
  lastSent = text;
  await post('stream/' + conn, body).catch((e) => { if (e.status === 404) reconnect(); });
}

/**
 * @param {() => { stats?: string[], logs?: Doc.LogWatch[] }} subscription
 * @param {{ stats?: (s: Doc.Stats) => void, log?: (c: Doc.LogChunk) => void }} [handlers]
 * @param {unknown[]} [deps]
 */
export function useWatch(subscription, { stats, log } = {}, deps = []) {
  useEffect(() => {
    subscriptions.add(subscription);
    if (stats) onStats.add(stats);
    if (log) onLog.add(log);
    syncSubscriptions();
    return () => { subscriptions.delete(subscription); onStats.delete(stats); onLog.delete(log); syncSubscriptions(); };
  }, deps);
}

// With HTTP/1.1, a browser opens at most six connections per server. When a fifth tab opens an event stream,
// the tab with the oldest stream closes it and polls every five seconds until it regains the focus.
let stream = null;
let hiddenTimer = 0;
let lastEventId = ''; // A new stream resumes after this event.
const tabs = new BroadcastChannel('streams');
const tabId = Math.random();
const newerTabs = new Set();
tabs.onmessage = (e) => {
  if (newerTabs.add(e.data).size > 3
    && /** @type {PerformanceResourceTiming} */ (performance.getEntriesByType('navigation')[0])?.nextHopProtocol === 'http/1.1') {
    close();
  }
};

// announceLogStream makes the other tabs count the connection on which this tab follows merged logs.
export const announceLogStream = () => tabs.postMessage(`${tabId} logs`);

const pollSeconds = 5, hiddenPollSeconds = 60, staleSeconds = 10;
// silentChecks counts the seconds for which the page has waited for its node. Unlike the age of the last contact, it
// does not grow while the computer sleeps.
let silentChecks = 0;
let isPolling = false;

function setConnection(status) {
  if (state.connection === status || state.connection === 'ended') return;
  state.connection = status;
  document.documentElement.classList.toggle('stale', isStale());
  notify('connection');
}

/** @param {'live' | 'polling'} status */
function noteContact(status) {
  state.lastContact = Date.now();
  silentChecks = 0;
  setConnection(status);
}

function onEvent(kind, f) {
  stream.addEventListener(kind, (e) => {
    lastEventId = e.lastEventId;
    noteContact('live');
    f(JSON.parse(e.data));
  });
}

function connect() {
  close();
  newerTabs.clear();
  tabs.postMessage(tabId);
  stream = new EventSource(apiURL('stream', { last: lastEventId }));
  onEvent('hello', (h) => {
    conn = h.conn;
    lastSent = noSubscription;
    if (h.snapshot) applySnapshot(h.snapshot);
    syncSubscriptions();
  });
  onEvent('heartbeat', () => {});
  onEvent('change', applyChange);
  onEvent('moment', addMoment);
  onEvent('job', addJob);
  onEvent('sequence', addSequence);
  onEvent('set', (r) => { state.sets.set(r.name, r); notify('sets'); });
  onEvent('rollout', (r) => { state.rollouts.set(r.name, r); notify('rollouts'); });
  onEvent('output', () => notify('output'));
  onEvent('stats', addSample);
  onEvent('log', (c) => { for (const f of onLog) f(c); });
  onEvent('resync', () => { lastEventId = ''; reconnect(); });
  stream.onerror = () => { conn = ''; if (state.connection === 'live') setConnection('connecting'); };
}

function close() { stream?.close(); stream = null; conn = ''; }
function reconnect() {
  if (state.connection === 'ended') return;
  if (isConnected()) setConnection('connecting');
  connect();
}
const resume = () => stream || reconnect();

// endLogin stops all requests, because each would count as a wrong password. Only a new page load logs in again.
function endLogin() {
  close();
  setConnection('ended');
}

// A stream outlives the browser's memory of the password, so the tab that signs out tells the others.
const signOuts = new BroadcastChannel('signout');
signOuts.onmessage = endLogin;
export const announceSignOut = () => signOuts.postMessage(null);

// poll fetches a snapshot in place of a stream that is closed or silent, and replaces a silent stream.
async function poll() {
  const { lastContact } = state;
  isPolling = true;
  try {
    const snapshot = await getSnapshot(staleSeconds);
    if (state.lastContact !== lastContact || state.connection === 'ended') return;
    applySnapshot(snapshot);
    noteContact('polling');
    if (stream) connect();
  } catch (e) {
    if (e.isLoginRefused) endLogin();
  } finally {
    isPolling = false;
  }
}

// checkConnection runs every second, and decides whether the state is current. An old state is stale as soon as the
// node has missed one chance to renew it, but the node is lost only after the page has waited in vain for staleSeconds.
// A background tab without a stream polls once a minute, to keep its title current.
function checkConnection() {
  const age = (Date.now() - state.lastContact) / 1000;
  if (state.connection === 'ended' || (!stream && document.hidden && age < hiddenPollSeconds)) return;
  silentChecks++;
  if (silentChecks >= staleSeconds) setConnection('lost');
  else if (silentChecks > 1 && age >= staleSeconds) setConnection('stale');
  if (!isPolling && Math.max(age, silentChecks) >= pollSeconds) poll();
}

export function start() {
  connect();
  setInterval(checkConnection, 1000);
  document.addEventListener('visibilitychange', () => {
    clearTimeout(hiddenTimer);
    // A background tab closes its stream, because browsers allow only six connections per server.
    if (document.hidden) hiddenTimer = setTimeout(close, 30000);
    else resume();
  });
  addEventListener('focus', resume);
}
