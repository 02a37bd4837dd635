// This module searches a whole log. The node reads the log backwards from its end and streams the matches.
import { apiURL } from './router.js';
import { sortByTime } from './text.js';

/** @import { Line } from './text.js' */

// A node ends each request after a few seconds or a few hundred lines. The search pauses for the user after
// this many requests or matches.
const maxRequests = 6, maxMatches = 2000;

export class LogSearch {
  /** @type {Line[]} */
  lines = []; // The matches are kept in log order.
  seenKeys = new Set();
  busy = false;
  error = '';
  // The log has been searched back to this time. It is 0 if the lines have no timestamps.
  since = 0;
  // byFileTimes is true if the lines have no timestamps, so that the node selected whole files by their times.
  byFileTimes = false;

  // source names the node and the process, criteria says what to find, and onChange is called after each
  // change.
  constructor(source, channels, criteria, onChange) {
    this.pending = channels.map((channel) => ({ ...source, ...criteria, channel }));
    this.onChange = onChange;
    this.run();
  }

  stop() { this.aborter.abort(); }

  async run() {
    const enough = this.lines.length + maxMatches;
    this.aborter = new AbortController();
    this.busy = true;
    this.onChange();
    try {
      for (let n = 0; this.pending.length && n < maxRequests && this.lines.length < enough; n++) {
        await this.fetchMatches(this.pending[0]);
      }
    } catch (e) {
      if (e.name === 'AbortError') return;
      this.error = e.message;
      this.pending = [];
    }
    this.busy = false;
    this.onChange();
  }

  async fetchMatches(query) {
    const r = await fetch(apiURL('log/search', query), { cache: 'no-store', signal: this.aborter.signal });
    if (!r.ok) throw new Error((await r.json().catch(() => ({}))).message || `The node answered ${r.status}`);
    const text = r.body.pipeThrough(new TextDecoderStream()).getReader();
    let rest = '', last;
    for (let got; !(got = await text.read()).done;) {
      const pieces = (rest + got.value).split('\n');
      rest = pieces.pop();
      for (const piece of pieces) this.addResult(query.channel, last = JSON.parse(piece));
      this.onChange();
    }
    if (!last) throw new Error('The node has ended the search');
    if (last.end || last.error) this.pending.shift();
    else Object.assign(query, { file: last.file, before: last.offset });
  }

  /**
   * @param {string} channel
   * @param {Doc.Found} piece
   */
  addResult(channel, piece) {
    this.add(piece.lines.reverse().map((l) => ({ channel, file: l.file, at: l.offset, text: l.text })), true);
    this.since = piece.time;
    this.byFileTimes ||= piece.by_files;
    if (piece.error) this.error = `${channel}: ${piece.error}`;
  }

  // add merges matching lines into the result and skips duplicates. If older is set, they go in front.
  add(lines, older) {
    const fresh = lines.map((l) => ({ ...l, key: `${l.channel}/${l.file}/${l.at}` }))
      .filter((l) => !this.seenKeys.has(l.key));
    for (const l of fresh) this.seenKeys.add(l.key);
    if (fresh.length) this.lines = sortByTime(older ? [...fresh, ...this.lines] : [...this.lines, ...fresh]);
  }
}
