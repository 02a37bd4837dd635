// This module collapses repeated history entries, so that a restart loop does not fill the page.

const minRepeats = 3; // A series is collapsed if it has at least this many repeats.
const maxGap = 600; // A series ends after this many seconds without a repeat.

/**
 * foldRepeats groups entries, given newest first, into rows. A row holds either one entry or the earlier repeats
 * of the row above it. Repeats are process changes that no user caused, and rejected calls with the same text.
 * @param {Doc.Entry[]} list
 */
export function foldRepeats(list) {
  /** @type {Map<string, Doc.Entry[]>} */
  const open = new Map();
  const series = new Map(); // This maps each entry to its series.
  for (const e of list) {
    const key = `${e.node} ${e.kind === 'refused' ? e.text : e.process}`;
    if (e.kind !== 'refused' && (e.kind !== 'process' || e.user)) {
      open.delete(key);
      continue;
    }
    if (!open.has(key) || open.get(key).at(-1).time - e.time > maxGap) open.set(key, []);
    open.get(key).push(e);
    series.set(e, open.get(key));
  }
  const folded = new Set([...new Set(series.values())].filter((s) => countRepeats(s.slice(1)) >= minRepeats));
  return list.flatMap((e) => {
    const s = series.get(e);
    return !folded.has(s) ? [[e]] : e === s[0] ? [[e], s.slice(1)] : [];
  });
}

// countRepeats returns the number of starts among the repeats. If a filter has removed all starts, it counts
// the most frequent text instead.
/** @param {Doc.Entry[]} repeats */
function countRepeats(repeats) {
  return countStarts(repeats) || Math.max(0, ...[...Map.groupBy(repeats, (e) => e.text).values()]
    .map((same) => same.length));
}

export const countStarts = (repeats) => repeats.filter((e) => e.state === 'STARTING').length;
