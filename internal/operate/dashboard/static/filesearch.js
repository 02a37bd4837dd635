// This module searches a single log. The node reads the log backwards from its end and streams the matches.
import { apiURL } from './router.js';
import { readLines } from './ndjson.js';
import { nodePattern } from './pane.js';

// A node ends each request after a few seconds or a few hundred lines. The search pauses for the user after
// this many requests or matches.
const maxRequests = 6, maxMatches = 2000;

const seconds = (local) => (local ? Number(new Date(local)) / 1000 : '');

// fileLine returns the line that starts at an offset of a file.
export const fileLine = (channel, file, at, text) =>
  ({ id: `${file}/${at}`, key: `${file}/${at}`, channel, file, at, text });

// A FileSearch holds the matches that were found so far, in the order of the log.
export class FileSearch {
  lines = [];
  ids = new Set();
  ready = false;
  older = true;
  error = '';
  searchedSince = 0;
  rangeNote = 'The range uses the timestamps of the lines.';
  aborter = new AbortController();

  constructor(source, search, onChange) {
    const { find, regex, matchcase, since, until } = search;
    const terms = matchcase ? { text: nodePattern(search), regex: '1' } : { text: find, regex };
    this.query = { ...source, ...terms, since: seconds(since), until: seconds(until) };
    this.onChange = onChange;
  }

  stop() { this.aborter.abort(); }

  async loadOlder() {
    const enough = this.lines.length + maxMatches;
    this.ready = false;
    try {
      for (let n = 0; this.older && n < maxRequests && this.lines.length < enough; n++) await this.fetchMatches();
    } catch (e) {
      Object.assign(this, { error: e.message, older: false });
    }
    this.ready = true;
    this.onChange();
  }

  async fetchMatches() {
    let last;
    for await (const batch of readLines(apiURL('log/search', this.query), this.aborter.signal)) {
      for (const json of batch) this.addResult(last = JSON.parse(json));
      this.onChange();
    }
    if (!last) throw new Error('The node has ended the search');
    this.older = !last.end && !last.error;
    Object.assign(this.query, { file: last.file, before: last.offset });
  }

  /** @param {Doc.Found} found */
  addResult(found) {
    this.add(found.lines.reverse().map((l) => fileLine(this.query.channel, l.file, l.offset, l.text)), true);
    this.searchedSince = found.time;
    this.error = found.error || this.error;
    if (found.by_files) {
      this.rangeNote = 'The lines have no timestamps, so all files that were written in this range are shown.';
    }
  }

  // add adds matches and skips duplicates. If areOlder is set, they go in front.
  add(lines, areOlder = false) {
    const fresh = lines.filter((l) => !this.ids.has(l.id));
    for (const l of fresh) this.ids.add(l.id);
    if (fresh.length) this.lines = areOlder ? [...fresh, ...this.lines] : [...this.lines, ...fresh];
  }
}
