// Folds the repeats in a history, so that a restart loop does not push everything else off the page.

const least = 3; // repeats that make a fold
const pause = 600; // seconds without a repeat that end a fold

/**
 * fold returns the rows for entries that come newest first. A row is a list: one entry, or the repeats that came before the row above it.
 * Repeats are the changes of a process that no user has caused, and refusals with the same text.
 * @param {Doc.Entry[]} list
 */
export function fold(list) {
  /** @type {Map<string, Doc.Entry[]>} */
  const open = new Map();
  const series = new Map(); // of each entry
  for (const e of list) {
    const key = `${e.node} ${e.kind === 'refused' ? e.text : e.process}`;
    if (e.kind !== 'refused' && (e.kind !== 'process' || e.user)) {
      open.delete(key);
      continue;
    }
    if (!open.has(key) || open.get(key).at(-1).time - e.time > pause) open.set(key, []);
    open.get(key).push(e);
    series.set(e, open.get(key));
  }
  const folded = new Set([...new Set(series.values())].filter((s) => times(s.slice(1)) >= least));
  return list.flatMap((e) => {
    const s = series.get(e);
    return !folded.has(s) ? [[e]] : e === s[0] ? [[e], s.slice(1)] : [];
  });
}

// times counts the starts among repeats, or else the most frequent text: a filter may leave no starts.
/** @param {Doc.Entry[]} repeats */
export function times(repeats) {
  return starts(repeats) || Math.max(0, ...[...Map.groupBy(repeats, (e) => e.text).values()].map((same) => same.length));
}

export const starts = (repeats) => repeats.filter((e) => e.state === 'STARTING').length;
