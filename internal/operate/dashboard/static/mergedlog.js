// This module reads several logs as one. The nodes select the lines and put them in order, as they do for
// supervisorctl logs.
import { useEffect, useLayoutEffect, useMemo, useState } from './vendor/standalone.module.js';
import { announceLogStream, findNode, useStore } from './store.js';
import { root } from './router.js';
import { isServing } from './facts.js';
import { readLines } from './ndjson.js';
import { drawDelay, maxLines, nodePattern, retryInterval, typingDelay } from './pane.js';

const pageSize = 500; // One request fetches this many lines.

// Lines that no daemon has seen arrive, such as those that Supervisor has logged, have no time. They come before
// earliestTime.
const earliestTime = '1970-01-01T00:00:01Z', latestTime = '2200-01-01T00:00:00Z';

const sleep = (ms) => new Promise((resolve) => { setTimeout(resolve, ms); });
const isoTime = (local) => local && new Date(local).toJSON();
const logsURL = (query) => new URL(`ops/logs?${new URLSearchParams(Object.entries(query).filter(([, v]) => v))}`,
  root).href;

const searchParams = (search) =>
  ({ grep: nodePattern(search), since: isoTime(search.since), until: isoTime(search.until) });

// downloadURL returns the address of all lines that a search selects, as text.
export const downloadURL = (source, search) =>
  logsURL({ ...source, ...searchParams(search), until: isoTime(search.until) || latestTime });

let lastKey = 0;

// numberRepeats returns a function that sets the ids of consecutive lines. It numbers those that are equal in all
// respects.
function numberRepeats() {
  const counts = new Map();
  let time = '';
  return (l) => {
    if (l.time !== time || counts.size > 2 * maxLines) counts.clear();
    ({ time } = l);
    const content = [l.time, l.node, l.name, l.stream, l.text].join(' ');
    counts.set(content, (counts.get(content) || 0) + 1);
    l.id = `${counts.get(content)} ${content}`;
  };
}

// A MergedLog holds a contiguous range of the lines that a query of ops/logs selects.
class MergedLog {
  lines = [];
  ready = false;
  older = false;
  newer = false;
  error = '';
  notices = []; // The nodes report here what they could not read.
  rangeNote = 'The range uses the times at which the daemon read the lines.';
  aborter = new AbortController();
  /** @type {(lines: any[]) => void} */
  onLines = () => {};

  constructor(query, scroll) {
    this.query = query;
    this.scroll = scroll;
  }

  stop() { this.aborter.abort(); }

  // read yields batches of lines, and collects the notices among them.
  async* read(range, signal) {
    const setID = numberRepeats();
    for await (const batch of readLines(logsURL({ ...this.query, ...range, format: 'json' }), signal)) {
      const lines = [];
      for (const json of range.follow ? batch.slice(-2 * maxLines) : batch) {
        const l = JSON.parse(json);
        setID(l);
        if (l.name) this.notices = this.notices.filter((n) => n.node !== l.node || !n.unread);
        const text = l.name ? l.text : `${l.node} ${l.text}`;
        if (l.name || l.time) lines.push({ ...l, key: `l${++lastKey}`, channel: l.stream, mark: !l.name, text });
        else if (!this.notices.some((n) => n.text === text)) this.notices.push({ node: l.node, text, unread: l.unread });
      }
      yield lines;
    }
  }

  // load reads the newest lines and follows them. It reconnects if the response breaks off.
  async load(follow = !this.query.until) {
    this.stop();
    const { signal } = (this.aborter = new AbortController());
    if (follow) announceLogStream();
    while (!signal.aborted) {
      try {
        await this.receive(follow, signal);
        if (!follow || signal.aborted) return;
        this.error = 'The node has closed the log stream. The page tries again.';
      } catch (e) {
        if (signal.aborted) return;
        this.error = e.isFinal ? e.message : 'The node does not respond. The page tries again.';
        if (e.isFinal) this.stop();
      }
      this.scroll.draw();
      await sleep(retryInterval);
    }
  }

  async receive(follow, signal) {
    const n = Math.max(pageSize, Math.min(maxLines, this.lines.length));
    let count = 0;
    this.notices = [];
    for await (const got of this.read({ n, follow }, signal)) {
      // The lines of the previous response stay until this one has some.
      if (got.length) this.lines = count ? this.lines.concat(got) : got;
      if (!this.scroll.isFollowing && follow && count) this.scroll.unseenLines += got.length;
      this.older ||= count < n && count + got.length >= n;
      count += got.length;
      this.newer = !this.scroll.isFollowing && this.lines.length > 2 * maxLines;
      if (this.scroll.isFollowing && this.lines.length > 1.25 * maxLines) {
        Object.assign(this, { lines: this.lines.slice(-maxLines), older: true });
      }
      Object.assign(this, { ready: follow, error: '' });
      this.onLines(got);
      this.scroll.draw();
      if (this.newer) this.stop();
      if (follow && got.length) await sleep(drawDelay);
    }
    this.ready = true;
    this.scroll.draw();
  }

  // add appends those lines that are newer than the range.
  add(lines) {
    const ids = new Set(this.lines.map((l) => l.id)), time = this.lines.at(-1)?.time || '';
    this.lines = this.lines.concat(lines.filter((l) => l.time >= time && !ids.has(l.id)));
  }

  // readBefore returns a page of the lines before the given ones. Many lines can have the same time, so it asks for
  // more and more until it has passed the first line.
  async readBefore(lines) {
    const first = lines.find((l) => !l.mark);
    const known = lines.filter((l) => !l.mark && l.time <= first.time).length;
    const hasAllOfThatTime = !this.newer || lines.at(-1).time > first.time;
    for (let n = known + pageSize; ; n *= 2) {
      let got = [];
      for await (const some of this.read({ until: first.time || earliestTime, n })) got = got.concat(some);
      const end = hasAllOfThatTime ? got.length - known : got.findIndex((l) => l.id === first.id);
      if (end > 0 || got.length < n) {
        return { page: got.slice(0, Math.max(0, end)).slice(-pageSize), older: end > pageSize || got.length >= n };
      }
    }
  }

  // readFrom returns a line and a page of those after it.
  async readFrom(line) {
    const page = [];
    for await (const some of this.read({ since: line.time, until: this.query.until || latestTime })) {
      for (const l of some) if (page.length || l.id === line.id || l.time > line.time) page.push(l);
      if (page.length > pageSize) break;
    }
    return page.slice(0, pageSize + 1);
  }

  async loadOlder() {
    const [first] = this.lines;
    const { page, older } = await this.readBefore(this.lines);
    if (first !== this.lines[0]) return;
    this.scroll.keepPosition();
    Object.assign(this, { lines: page.concat(this.lines), older });
    this.lines.forEach(numberRepeats());
  }

  async loadNewer() {
    const last = this.lines.at(-1);
    const page = (await this.readFrom(last)).filter((l) => l.id !== last.id);
    if (last !== this.lines.at(-1)) return;
    this.lines = this.lines.concat(page);
    if (!page.length) this.scroll.follow(true);
  }

  async loadAround(line) {
    const lines = await this.readFrom(line);
    if (!lines.length) throw new Error('The line is no longer in the log.');
    this.stop();
    this.newer = true;
    const { page, older } = await this.readBefore(lines);
    Object.assign(this, { lines: page.concat(lines), older, ready: true });
  }
}

function useVisible() {
  const [visible, set] = useState(!document.hidden);
  useEffect(() => {
    const update = () => set(!document.hidden);
    document.addEventListener('visibilitychange', update);
    return () => document.removeEventListener('visibilitychange', update);
  }, []);
  return visible;
}

/**
 * useMergedLog reads the logs that source selects with the parameters of ops/logs.
 * @type {import('./logviewer.js').LogReader}
 */
export function useMergedLog(source, search, scroll, showsMatches) {
  const { connection, nodes } = useStore('cluster', 'connection');
  const log = useMemo(() => new MergedLog(source, scroll), [JSON.stringify(source)]);
  const matches = useMemo(() => search && new MergedLog({ ...source, ...searchParams(search) }, scroll), [log, search]);
  const shown = showsMatches ? matches : log;
  log.onLines = (lines) => matches?.ready && matches.add(lines.filter(search.acceptsNew));
  // Following needs a second connection, which a background tab releases. The request is repeated when a node
  // returns, to include that node.
  const isLive = useVisible() && connection !== 'polling';
  const selected = source.nodes === 'all' ? nodes : [findNode(source.nodes)].filter(Boolean);
  useLayoutEffect(() => {
    const start = () => {
      if (!isLive && !shown.ready) shown.load(false);
      else if (isLive && (!shown.newer || scroll.isFollowing)) shown.load();
    };
    const timer = setTimeout(start, showsMatches ? typingDelay : 0);
    return () => { clearTimeout(timer); shown.stop(); };
  }, [shown, isLive, selected.filter(isServing).map((n) => n.since).join()]);
  useLayoutEffect(() => {
    if (!matches || showsMatches || matches.ready) return undefined;
    const timer = setTimeout(() => matches.load(false), typingDelay);
    return () => { clearTimeout(timer); matches.stop(); };
  }, [matches, showsMatches]);

  const down = selected.filter((n) => !isServing(n)).map((n) => n.nick);
  const gaps = shown.notices.filter((n) => !down.includes(n.node)).map((n) => n.text);
  if (down.length) {
    gaps.unshift(`The logs of ${down.join(', ')} are missing: the ${down.length > 1 ? 'nodes are' : 'node is'} down.`);
  }
  return { log, matches, gaps };
}
