// This module finds processes that may leak memory.
import { megabytes, plural, formatDuration } from './ui.js';
import { findProcess, now, state } from './store.js';
import { get, joinNames } from './router.js';
import { copyAt, isServing } from './facts.js';
import { useLive } from './live.js';
import { day } from './activity.js';

/** @typedef {{ name: string, text: string }} Leak */

const minUptime = 3600;
const namesPerRequest = 100;
const refreshPause = 600_000; // The usage of a day has one value for each ten minutes.

/**
 * isGrowing reports whether memory, in MB, has risen by 20% and 10 MB, and in each part of the period. It compares
 * the minimums of the quarters, so that peaks, garbage collection and a warm-up do not count.
 * @param {number[]} memory
 */
export function isGrowing(memory) {
  if (memory.length < 4) return false;
  const lows = [0, 1, 2, 3].map((i) => Math.min(...memory.slice(i * memory.length / 4, (i + 1) * memory.length / 4)));
  const growth = lows[3] - lows[0];
  return growth >= Math.max(10, lows[0] / 5) && lows.slice(1).every((low, i) => low - lows[i] >= growth / 10);
}

/** findGrowing examines the current runs on a node. @type {(n: Doc.Node) => Promise<Leak[]>} */
async function findGrowing({ id, nick }) {
  const waiting = [...state.processes.values()]
    .filter((p) => p.on.includes(id) && now() - copyAt(p, id)?.started > minUptime);
  const leaks = [];
  while (waiting.length) {
    const batch = waiting.splice(0, namesPerRequest);
    /** @type {Doc.Usage} */
    const usage = await get('usage', { node: id, process: joinNames(batch.map((p) => p.name)), seconds: day });
    for (const p of batch) {
      const memory = (usage.programs[p.name]?.memory || [])
        .filter((v, i) => v >= 0 && usage.from + i * usage.step >= copyAt(p, id).started);
      if (!isGrowing(memory)) continue;
      const change = `from ${megabytes(memory[0])} to ${megabytes(memory.at(-1))}`;
      leaks.push({ name: p.name, text: `grew ${change} in ${formatDuration(memory.length * usage.step)} on ${nick}` });
    }
  }
  return leaks;
}

/**
 * useLeaks returns the processes whose memory grows, and those that memory_restart has restarted.
 * @type {(activity?: Doc.Activity) => Leak[]}
 */
export function useLeaks(activity) {
  // A node that records no usage answers with an error, and gives no hints.
  const load = () => Promise.all(state.nodes.filter(isServing).map((n) => findGrowing(n).catch(() => [])));
  const { value: growing = [] } = useLive(load, ['clock'], [], refreshPause);
  const stops = Map.groupBy(activity?.events.filter((e) => e.class === 'memory') || [], (e) => e.process);
  const restarted = [...stops].map(([name, events]) =>
    ({ name, text: `exceeded memory_restart ${plural(events.length, 'time')} in the last 24 hours` }));
  return [...Map.groupBy([...restarted, ...growing.flat()], (leak) => leak.name)]
    .filter(([name]) => findProcess(name))
    .map(([name, all]) => ({ name, text: all.map((leak) => leak.text).join('; ') }));
}
