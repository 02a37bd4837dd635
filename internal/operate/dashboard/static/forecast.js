// This module puts into words the daemon's forecast of what an action would do to processes.
import { state, nick, findNode, findProcess } from './store.js';
import { isServing } from './facts.js';
import { nodeNames, plural } from './ui.js';

// failureWarnings returns a sentence for each application that the stops would leave without a required
// process.
/** @param {Doc.Place[]} stops */
export function failureWarnings(stops) {
  const requiredByApp = new Map();
  for (const { process: name } of stops) {
    const p = findProcess(name);
    const a = name.split(':')[0];
    if (p?.required && !requiredByApp.get(a)?.includes(p.process)
      && p.on.every((n) => stops.some((s) => s.process === name && s.node === n))) {
      requiredByApp.set(a, [...(requiredByApp.get(a) || []), p.process]);
    }
  }
  return [...requiredByApp]
    .map(([a, list]) => `${a} will have a major failure meanwhile: ${list.join(', ')} ${list.length > 1 ? 'are'
      : 'is'} required.`);
}

// onNode returns " on NODE" in a cluster, and "" for a standalone daemon.
export const onNode = (id) => (state.cluster.clustered && id ? ` on ${nick(id)}` : '');

// onNextNode names the node to which a process moves. The node of a replica cannot be promised, because the Master
// chooses it only when the replica's turn comes.
const onNextNode = (/** @type {Doc.Place} */ p) => (findProcess(p.process)?.replica ? ' on another node' : onNode(p.node));

// describeOutcomes returns the outcome for each affected process as [kind, sentence].
/** @param {Doc.Forecast} forecast */
export function describeOutcomes({ stops, starts, leaves, stays, jobs }) {
  const open = [...starts];
  const take = (test) => { const i = open.findIndex(test); return i >= 0 && open.splice(i, 1)[0]; };
  return [
    ...stops.map((s) => [s, take((t) => t.process === s.process && t.node === s.node)]).map(([s, restart]) => {
      if (restart) return ['restarts', `${s.process} restarts${onNode(s.node)}`];
      const next = take((t) => t.process === s.process);
      return next ? ['moves', `${s.process} ends${onNode(s.node)} and starts${onNextNode(next)}`]
        : ['ends', `${s.process} ends${onNode(s.node)}${s.why && `: ${s.why}`}`];
    }),
    ...open.map((t) =>
      ['starts', `${t.process} starts${onNode(t.node)}${t.why && `, though ${t.why}: that is a conflict`}`]),
    ...jobs.map((j) => ['moves', `${j.process} has its next run on another node, if one can take it`]),
    ...leaves.map((l) => ['stays down', `${l.process} stays down: ${l.why}`]),
    ...stays.map((s) => ['stays up', `${s.process} stays${onNode(s.node)}: ${s.why}`]),
  ];
}

// summarizeOutcomes counts the outcomes by kind: "3 running processes end, 1 process stays down".
export function summarizeOutcomes(list) {
  const many = {
    restarts: 'restart',
    moves: 'move',
    ends: 'end',
    starts: 'start',
    'stays down': 'stay down',
    'stays up': 'stay up',
  };
  return Object.keys(many).map((k) => [k, list.filter(([kind]) => kind === k).length]).filter(([, n]) => n)
    .map(([k, n]) => `${k === 'ends' ? plural(n, 'running process', 'running processes')
      : plural(n, 'process', 'processes')} ${n === 1 ? k : many[k]}`).join(', ');
}

// describeClear names the process and the nodes whose logs a clear request erases.
export const describeClear = (r) =>
  `${r.target}${onNode(r.node)
    || ` on ${nodeNames(findProcess(r.target)?.at.filter((c) => (c.stdout || c.stderr) && isServing(findNode(c.node)))
      .map((c) => c.node) || [])}`}`;
