// This module tracks the live CPU and memory use of all nodes and their processes.
import { useEffect } from './vendor/standalone.module.js';
import { megabytes, percent } from './ui.js';
import { state, notify, useWatch } from './store.js';
import { get } from './router.js';
import { isServing } from './facts.js';

// totalMemory holds each node's memory in MB. Samples give the memory of a process as a percentage of that.
const totalMemory = new Map();

export const megabytesOf = (id, share) => (share == null || !totalMemory.get(id) ? null
  : (share * totalMemory.get(id)) / 100);

// formatMemory falls back to a percentage for a node that has not measured its total memory yet.
export const formatMemory = (id, share) => (totalMemory.get(id) === 0 ? percent(share)
  : megabytes(megabytesOf(id, share)));

// hostSamples returns the samples of a node that include data about its host.
export const hostSamples = (id) => (state.samples.get(id) || []).filter((s) => s.cpu.length);

// useGauges subscribes to the samples of all nodes. It first fetches the latest sample of each node, because
// the next one may take a whole sampling period.
export function useGauges() {
  useWatch(() => ({ stats: ['*'] }));
  const nodes = state.cluster.clustered ? state.nodes.filter(isServing) : [];
  const fetchLatest = async ({ id }) => {
    // A failed request is harmless, because the event stream delivers the next sample.
    const got = /** @type {Doc.Samples} */ (await get('stats', { node: id, latest: 1 }).catch(() => null));
    if (!got) return;
    totalMemory.set(id, got.mb);
    state.samples.set(id, [...(state.samples.get(id) || []), ...got.samples.slice(-1)]);
    notify('stats');
  };
  // A node that has just started reports its total memory only after its first sample of a process.
  const unsized = nodes.filter((n) => !totalMemory.get(n.id)
    && Object.keys(state.samples.get(n.id)?.at(-1)?.processes || {}).length);
  useEffect(() => { nodes.forEach(fetchLatest); }, [nodes.map((n) => n.id).join()]);
  useEffect(() => { unsized.forEach(fetchLatest); }, [unsized.map((n) => n.id).join()]);
}
