// This module finds the restarts, deploys and limits that charts show beside their values.
import { findProcess } from './store.js';
import { get } from './router.js';
import { mainCopy } from './facts.js';
import { useLive } from './live.js';
import { useActivity } from './activity.js';

/** @typedef {{ time: number, kind: 'deploy' | 'failed deploy' | 'restart', label?: string }} Mark */

/**
 * useMarks returns the deploys and restarts that concern some processes. The record of a set or a release names no
 * application, so it counts for all. Without names, the result has all deploys.
 * @type {(names: string[], seconds: number) => Mark[]}
 */
export function useMarks(names, seconds) {
  const concerns = (/** @type {Doc.ActivityEvent} */ e) => (e.class === 'deploy'
    ? !e.app || !names.length || names.some((name) => name.split(':')[0] === e.app) : names.includes(e.process));
  return (useActivity(seconds).value?.events || []).filter(concerns)
    .map((e) => ({ time: e.time, kind: e.class === 'deploy' ? 'deploy' : 'restart' }));
}

/**
 * useLimits returns the limits of a process in the units of its charts, in which 100% are so many cores.
 * @type {(name: string, cores?: number) => { cpu: Doc.Limit[], memory: Doc.Limit[] }}
 */
export function useLimits(name, cores) {
  const p = findProcess(name);
  const { node, pid } = (p && mainCopy(p)) || {};
  // New limits take effect with a restart, which changes the PID.
  const { value } = useLive(async () => node && get('config', { node, process: name }), [], [name, node, pid]);
  /** @type {Doc.Limit[]} */
  const limits = value?.limits || [];
  return {
    cpu: limits.filter((l) => l.option === 'cpu_max').map((l) => ({ ...l, value: l.value / (cores || 1) })),
    memory: limits.filter((l) => l.option !== 'cpu_max'),
  };
}
