// What an action would do to processes, in words. The daemon tells it, and its job then does the same.
import { state, nick, node, process } from './store.js';
import { serves } from './facts.js';
import { names, plural } from './ui.js';

// loss says what the applications lose while processes are down.
/** @param {Doc.Place[]} stops */
export function loss(stops) {
  const worse = new Map();
  for (const { process: name } of stops) {
    const p = process(name);
    const a = name.split(':')[0];
    if (p?.required && !worse.get(a)?.includes(p.process) && p.on.every((n) => stops.some((s) => s.process === name && s.node === n))) worse.set(a, [...(worse.get(a) || []), p.process]);
  }
  return [...worse].map(([a, list]) => `${a} will have a major failure meanwhile: ${list.join(', ')} ${list.length > 1 ? 'are' : 'is'} required.`);
}

// on names a node where there are several.
export const on = (id) => (state.cluster.clustered && id ? ` on ${nick(id)}` : '');

// fates says what becomes of each process, as [kind, sentence].
/** @param {Doc.Forecast} forecast */
export function fates({ stops, starts, leaves, stays }) {
  const open = [...starts];
  const take = (test) => { const i = open.findIndex(test); return i >= 0 && open.splice(i, 1)[0]; };
  return [
    ...stops.map((s) => [s, take((t) => t.process === s.process && t.node === s.node)]).map(([s, back]) => {
      if (back) return ['restarts', `${s.process} restarts${on(s.node)}`];
      const next = take((t) => t.process === s.process);
      return next ? ['moves', `${s.process} ends${on(s.node)} and starts${on(next.node)}`] : ['ends', `${s.process} ends${on(s.node)}${s.why && `: ${s.why}`}`];
    }),
    ...open.map((t) => ['starts', `${t.process} starts${on(t.node)}${t.why && `, though ${t.why}: that is a conflict`}`]),
    ...leaves.map((l) => ['stays down', `${l.process} stays down: ${l.why}`]),
    ...stays.map((s) => ['stays up', `${s.process} stays${on(s.node)}: ${s.why}`]),
  ];
}

// sum counts the fates: "3 running processes end, 1 process stays down".
export function sum(list) {
  const many = { restarts: 'restart', moves: 'move', ends: 'end', starts: 'start', 'stays down': 'stay down', 'stays up': 'stay up' };
  return Object.keys(many).map((k) => [k, list.filter(([kind]) => kind === k).length]).filter(([, n]) => n)
    .map(([k, n]) => `${k === 'ends' ? plural(n, 'running process', 'running processes') : plural(n, 'process', 'processes')} ${n === 1 ? k : many[k]}`).join(', ');
}

// erased says where the logs of a process are.
export const erased = (r) => `${r.target}${on(r.node) || ` on ${names(process(r.target)?.at.filter((c) => (c.stdout || c.stderr) && serves(node(c.node))).map((c) => c.node) || [])}`}`;
