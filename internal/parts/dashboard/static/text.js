// This module holds the lines of a log that the page has loaded. The range can grow at both ends.

// maxLines is the number of lines kept while the log is followed. Twice as many are kept while it is paused.
const maxLines = 4000;

/**
 * A Line records its file and its start offset. Its key does not change when more of the line arrives.
 * @typedef {{ key: string, channel: string, file: string, at: number, text: string, read?: number,
 *   mark?: boolean }} Line
 * @type {(c: Doc.LogChunk, at: number, text: string) => Line}
 */
const line = (c, at, text) =>
  ({ key: `${c.channel}/${c.file}/${at}`, channel: c.channel, file: c.file, at, text, read: c.time });
const restartMarker = (c) => ({
  ...line(c, c.from, 'The log has begun anew'),
  key: `${c.channel}/${c.file}/${c.from}/anew`,
  mark: true,
});

/** splitChunk returns the lines of a chunk. The last is unterminated and may be empty. @param {Doc.LogChunk} c */
const splitChunk = (c) => c.text.split('\n').map((text, i) => line(c, c.from + (i && c.lines[i - 1]), text));

export const isSameLine = (a, b) => a.at === b.at && a.file === b.file && a.channel === b.channel;

/**
 * sortByTime merges the lines of several channels by their leading timestamps. A line without a timestamp stays
 * after the line before it.
 * @param {Line[]} lines
 */
export function sortByTime(lines) {
  const times = lines.map((l) => /^\D?(\d{4}-\d\d-\d\d[ T][\d:.,]+)/.exec(l.text)?.[1]);
  if (!times.some(Boolean)) return lines;
  let last = '';
  const timed = lines.map((l, i) => ({ l, t: last = times[i] || last }));
  return timed.sort((a, b) => (a.t < b.t ? -1 : Number(a.t > b.t))).map(({ l }) => l);
}

/** @typedef {{ file: string, at: number, time?: number }} Position time is when the log was read up to here. */
export class LogBuffer {
  /** @type {Line[]} */
  lines = [];
  /**
   * ends describes the loaded range of each channel. from and to are its bounds, older and newer say whether the
   * log has more lines beyond them, and open is the last line while it is unterminated.
   * @type {Record<string, { from: Position, to?: Position, older: boolean, newer?: boolean, open?: Line }>}
   */
  ends = {};

  hasMore(end) { return Object.values(this.ends).some((e) => e[end]); }

  /** append adds the next chunk and returns the lines that it completes. @param {Doc.LogChunk} c */
  append(c) {
    const first = !this.ends[c.channel];
    const end = (this.ends[c.channel] ||= { from: { file: c.file, at: c.from }, older: c.older });
    // Ignore a chunk that was delivered twice.
    if (!first && !c.rotated && c.file === end.to.file && c.from < end.to.at) return [];
    if (!first && (c.rotated || c.file !== end.to.file)) {
      this.lines.push(restartMarker(c));
      end.open = null;
      if (c.file === end.to.file) end.from = { file: c.file, at: 0 }; // The file was truncated.
    }
    const complete = [];
    const pieces = splitChunk(c);
    pieces.forEach((l, i) => {
      if (end.open) {
        const at = this.lines.lastIndexOf(end.open);
        l = { ...end.open, text: end.open.text + l.text };
        if (at >= 0) this.lines[at] = l;
      } else if (l.text || i < pieces.length - 1) this.lines.push(l);
      else l = null;
      end.open = i === pieces.length - 1 ? l : null;
      if (!end.open && l) complete.push(l);
    });
    end.to = { file: c.file, at: c.to, time: c.time };
    end.newer = c.newer;
    return complete;
  }

  /** prepend adds earlier chunks, at most one for each channel. @param {Doc.LogChunk[]} pieces */
  prepend(pieces) {
    const before = pieces.map((c) => {
      const end = this.ends[c.channel];
      const lines = splitChunk(c);
      const rest = lines.pop();
      if (c.file !== end.from.file) lines.push(...(rest.text ? [rest] : []),
        restartMarker({ ...c, ...end.from, from: end.from.at }));
      else if (rest.text) {
        const i = this.lines.findIndex((l) => l.channel === c.channel && !l.mark);
        const complete = i >= 0 && { ...this.lines[i], at: rest.at, text: rest.text + this.lines[i].text };
        if (end.open && end.open === this.lines[i]) end.open = complete;
        if (complete) this.lines[i] = complete;
        else lines.push(rest);
      }
      Object.assign(end, { from: { file: c.file, at: c.from }, older: c.older });
      return lines;
    });
    this.lines = [...(before.length > 1 ? sortByTime(before.flat()) : before.flat()), ...this.lines];
  }

  // trim drops lines from the beginning or the end of the buffer when it holds too many.
  trim(beginning, limit = beginning ? maxLines : 2 * maxLines) {
    if (this.lines.length <= limit * 1.25) return;
    const dropped = beginning ? this.lines.splice(0, this.lines.length - limit) : this.lines.splice(limit);
    for (const [channel, end] of Object.entries(this.ends)) {
      const next = (beginning ? this.lines : dropped).find((l) => l.channel === channel && !l.mark);
      const position = next ? { file: next.file, at: next.at } : end.to;
      if (beginning) Object.assign(end, { from: position, older: true });
      else Object.assign(end, { to: position, newer: true, open: null });
    }
  }
}
