// This module reads a single log by byte offset, together with its rotated files. It needs no times, so it also
// reads the daemon's log and what other programs have written to the file. It never merges logs.
import { useEffect, useMemo } from './vendor/standalone.module.js';
import { get } from './router.js';
import { useWatch, syncSubscriptions } from './store.js';
import { FileSearch, fileLine } from './filesearch.js';
import { maxLines, retryInterval, typingDelay } from './pane.js';

// One request reads pageBytes when the user asks for more lines, and contextBytes on each side of a match.
const pageBytes = 128 << 10, contextBytes = 32 << 10;

const rotationMark = (channel, file, at) =>
  ({ key: `${file}/${at}/anew`, channel, text: 'The log was cleared or rotated', mark: true });

/** splitChunk returns the lines of a chunk. The last is unterminated and may be empty. @param {Doc.LogChunk} c */
const splitChunk = (c) => c.text.split('\n').map((text, i) =>
  ({ ...fileLine(c.channel, c.file, c.from + (i && c.lines[i - 1]), text), read: c.time }));

// A FileLog holds a contiguous range of a log. The range can grow at both ends.
class FileLog {
  lines = [];
  ready = false;
  older = false;
  newer = false;
  error = '';
  isBroken = false; // If true, the log cannot be followed, or has no file yet.
  isShared = false; // If true, other processes write to the file too.
  // from and to are the bounds of the range, as { file, at }. to also has the time at which it was read.
  from = null;
  to = null;
  endsMidLine = false;

  constructor(source, scroll) {
    this.source = source;
    this.scroll = scroll;
  }

  /** @returns {Promise<Doc.LogChunk>} */
  read(range) { return get('log', { ...this.source, ...range }); }

  subscriptions() {
    return !this.to || this.newer || this.isBroken ? []
      : [{ ...this.source, offset: this.to.at, file: this.to.file, time: this.to.time }];
  }

  fail(reason) {
    this.isBroken = true;
    this.error = `The log cannot be read: ${reason}. The page tries again.`;
  }

  // load reads the end of the log. If resumes is set, the lines that the page has are continued instead.
  async load(resumes = false) {
    try {
      const c = await this.read();
      if (c.file && !(resumes && this.to)) this.replace([c]);
      Object.assign(this, { isBroken: !c.file, isShared: Boolean(c.shared), error: '' });
    } catch (e) { this.fail(e.message); }
    this.ready = true;
    syncSubscriptions();
    this.scroll.draw();
  }

  async loadOlder() {
    const { from } = this;
    const c = await this.read({ file: from.file, before: from.at, limit: pageBytes });
    if (from !== this.from) return;
    this.scroll.keepPosition();
    this.prepend(c);
    this.dropNewest(2 * maxLines);
    syncSubscriptions();
  }

  async loadNewer() {
    const { to } = this;
    const c = await this.read({ file: to.file, after: to.at, limit: pageBytes });
    if (to !== this.to) return;
    this.scroll.keepPosition();
    this.append(c);
    this.dropOldest(2 * maxLines);
    syncSubscriptions();
  }

  async loadAround({ file, at }) {
    this.replace(await Promise.all([this.read({ file, before: at, limit: contextBytes }),
      this.read({ file, after: at, limit: contextBytes })]));
    syncSubscriptions();
  }

  /** receive takes a chunk of the event stream and returns the lines that it completes. @param {Doc.LogChunk} c */
  receive(c) {
    if (!this.to || this.newer || Object.keys(this.source).some((k) => c[k] !== this.source[k])) return [];
    if (c.error) this.fail(c.error);
    const lines = c.error ? [] : this.append(c);
    if (this.scroll.isFollowing) this.dropOldest(maxLines);
    else this.dropNewest(2 * maxLines);
    if (c.error || this.newer) syncSubscriptions();
    this.scroll.onLinesAdded(lines.length);
    return lines;
  }

  /** @param {Doc.LogChunk[]} chunks */
  replace(chunks) {
    const from = { file: chunks[0].file, at: chunks[0].from };
    Object.assign(this, { lines: [], endsMidLine: false, from, to: from, older: chunks[0].older });
    for (const c of chunks) this.append(c);
  }

  /** append adds the next chunk and returns the lines that it completes. @param {Doc.LogChunk} c */
  append(c) {
    if (c.rotated || c.file !== this.to.file) {
      this.lines.push(rotationMark(c.channel, c.file, c.from));
      this.endsMidLine = false;
      if (c.file === this.to.file) this.from = { file: c.file, at: 0 }; // The file was truncated.
    } else if (c.from < this.to.at) return []; // The chunk was delivered twice.
    const lines = splitChunk(c);
    if (this.endsMidLine) {
      const start = this.lines.pop();
      lines[0] = { ...start, text: start.text + lines[0].text };
    }
    const rest = lines.pop();
    this.endsMidLine = rest.text !== '';
    this.lines = this.lines.concat(lines, this.endsMidLine ? [rest] : []);
    this.to = { file: c.file, at: c.to, time: c.time };
    this.newer = c.newer;
    return lines;
  }

  /** @param {Doc.LogChunk} c */
  prepend(c) {
    /** @type {import('./logviewer.js').Line[]} */
    const lines = splitChunk(c);
    const rest = lines.pop();
    const [first] = this.lines;
    const isSameFile = c.file === this.from.file;
    if (rest.text && isSameFile && first && !first.mark) {
      this.lines[0] = { ...rest, key: first.key, text: rest.text + first.text };
    } else if (rest.text) lines.push(rest);
    if (!isSameFile) lines.push(rotationMark(c.channel, this.from.file, this.from.at));
    Object.assign(this, { lines: lines.concat(this.lines), from: { file: c.file, at: c.from }, older: c.older });
  }

  // dropOldest and dropNewest cut the range to limit lines once it exceeds them by a quarter.
  dropOldest(limit) {
    if (this.lines.length <= limit * 1.25) return;
    this.lines = this.lines.slice(-limit);
    const { file, at } = this.lines.find((l) => !l.mark) || this.to;
    Object.assign(this, { from: { file, at }, older: true });
  }

  dropNewest(limit) {
    if (this.lines.length <= limit * 1.25) return;
    const { file, at } = this.lines.splice(limit).find((l) => !l.mark) || this.to;
    Object.assign(this, { to: { file, at }, newer: true, endsMidLine: false });
  }
}

/**
 * useFileLog reads the log that source names by node, process and channel.
 * @type {import('./logviewer.js').LogReader}
 */
export function useFileLog(source, search, scroll) {
  const log = useMemo(() => new FileLog(source, scroll), [JSON.stringify(source)]);
  const matches = useMemo(() => search && new FileSearch(source, search, scroll.draw), [log, search]);
  useEffect(() => { log.load(); }, [log]);
  useEffect(() => {
    const timer = log.isBroken && setInterval(() => log.load(true), retryInterval);
    return () => clearInterval(timer);
  }, [log, log.isBroken]);
  useEffect(() => {
    const timer = setTimeout(() => matches?.loadOlder(), typingDelay);
    return () => { clearTimeout(timer); matches?.stop(); };
  }, [matches]);
  useWatch(() => ({ logs: log.subscriptions() }), {
    log: (c) => {
      const lines = log.receive(c);
      matches?.add(lines.filter(search.acceptsNew));
    },
  }, [log, matches]);
  return { log, matches };
}
