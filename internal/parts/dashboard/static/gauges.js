// The live load and memory of all nodes and their processes.
import { useEffect } from './vendor/standalone.module.js';
import { megabytes, percent } from './ui.js';
import { state, touch, useWatch } from './store.js';
import { get } from './router.js';
import { serves } from './facts.js';

const sizes = new Map(); // MB of each node: samples have the memory of a process in percent of it

export const megabytesOf = (id, share) => (share == null || !sizes.get(id) ? null : (share * sizes.get(id)) / 100);

// A node of an older release does not tell its size.
export const memory = (id, share) => (sizes.get(id) === 0 ? percent(share) : megabytes(megabytesOf(id, share)));

// hostSamples leaves out the samples that have only processes.
export const hostSamples = (id) => (state.samples.get(id) || []).filter((s) => s.cpu.length);

// useGauges follows the samples. It begins with the latest one of each node, because the next one comes only after a whole period.
export function useGauges() {
  useWatch(() => ({ stats: ['*'] }));
  const nodes = state.cluster.clustered ? state.nodes.filter(serves) : [];
  const ask = async ({ id }) => {
    const got = /** @type {Doc.Samples} */ (await get('stats', { node: id, latest: 1 }).catch(() => null)); // the stream brings the next sample
    if (!got) return;
    sizes.set(id, got.mb);
    state.samples.set(id, [...(state.samples.get(id) || []), ...got.samples.slice(-1)]);
    touch('stats');
  };
  // A node that has just started knows its size only with its first sample of a process.
  const unsized = nodes.filter((n) => !sizes.get(n.id) && Object.keys(state.samples.get(n.id)?.at(-1)?.processes || {}).length);
  useEffect(() => { nodes.forEach(ask); }, [nodes.map((n) => n.id).join()]);
  useEffect(() => { unsized.forEach(ask); }, [unsized.map((n) => n.id).join()]);
}
