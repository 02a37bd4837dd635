// This page shows the logs of several programs, merged by time. The nodes filter and merge the lines, as they
// do for supervisorctl logs.
import { useEffect, useMemo, useState } from '../vendor/standalone.module.js';
import { html, Choice, Head, ProcessLink, plural, formatTime } from '../ui.js';
import { findNode, state, useStore } from '../store.js';
import { joinNames, splitNames, root, updateQuery } from '../router.js';
import { isServing } from '../facts.js';
import { useStartMarks } from '../logmarks.js';
import { Controls, QueryToggle, Lines, Pane, NoStreamWarning, escapeRegExp, searchPattern, drawDelay,
  useScroll } from '../pane.js';

const pageSize = 500; // One request fetches this many lines.
// maxLines is the number of lines kept while the logs are followed. Twice as many are kept while paused.
const maxLines = 4000;

const sleep = (ms) => new Promise((resolve) => { setTimeout(resolve, ms); });
const isoTime = (local) => local && new Date(local).toISOString();
const logsURL = (query) => new URL(`ops/logs?${new URLSearchParams(Object.entries(query).filter(([, v]) => v))}`,
  root).href;

// logParams converts the query of the page into the parameters of ops/logs.
const logParams = ({ p, app, node: where, channel, find, regex, since, until }) => ({
  names: p || (app && joinNames([`${app}:*`])), nodes: where || 'all', stdout: channel === 'stdout',
  stderr: channel === 'stderr',
  grep: find && `(?i)${regex ? find : escapeRegExp(find)}`, since: isoTime(since), until: isoTime(until),
});

let numbered = 0;
function parseLine(json) {
  const l = JSON.parse(json);
  return {
    ...l,
    key: `l${++numbered}`,
    channel: l.stream,
    mark: !l.name,
    text: l.name ? l.text : `${l.node} ${l.text}`,
  };
}

// readLines yields batches of unparsed JSON lines as the response arrives.
async function* readLines(query, signal) {
  const r = await fetch(logsURL({ ...query, format: 'json' }), { cache: 'no-store', signal });
  if (!r.ok) {
    throw Object.assign(new Error((await r.json().catch(() => ({}))).message || `The node answered ${r.status}`),
      { final: r.status < 500 });
  }
  const body = r.body.getReader(), decoder = new TextDecoder();
  yield [];
  for (let rest = '', got; !(got = await body.read()).done;) {
    const lines = (rest + decoder.decode(got.value, { stream: true })).split('\n');
    rest = lines.pop();
    yield lines.filter(Boolean);
  }
}

// MergedLog holds the loaded lines and the request that follows the logs.
class MergedLog {
  lines = [];
  ready = false;
  older = false; // If true, there may be more lines before the first one.
  newer = false; // If true, lines after the last one were skipped.
  error = '';
  aborter = new AbortController();

  constructor(query, scroll) {
    this.query = query;
    this.scroll = scroll;
  }

  stop() { this.aborter.abort(); }

  // follow streams the newest lines, and reconnects if the response breaks off.
  async follow() {
    this.stop();
    const { signal } = (this.aborter = new AbortController());
    while (!signal.aborted) {
      try {
        await this.receive(signal);
        if (this.query.until || this.newer) return;
        this.error = 'The node has ended the logs. The page tries again.';
      } catch (e) {
        if (signal.aborted) return;
        this.error = e.final ? e.message : 'The node does not answer. The page tries again.';
        if (e.final) this.stop();
      }
      this.scroll.draw();
      await sleep(1000);
    }
  }

  async receive(signal) {
    const n = Math.max(pageSize, Math.min(maxLines, this.lines.length));
    const lines = [];
    let count = 0;
    for await (const got of readLines({ ...this.query, n, follow: !this.query.until }, signal)) {
      signal.throwIfAborted();
      const history = this.lines !== lines;
      lines.push(...got.slice(-maxLines).map(parseLine));
      if (got.length || !this.ready) this.lines = lines;
      this.older ||= count < n && (count += got.length) >= n;
      this.newer = !this.scroll.isFollowing && lines.length > 2 * maxLines;
      if (this.scroll.isFollowing && lines.length > 1.25 * maxLines) {
        this.older = lines.splice(0, lines.length - maxLines).length > 0;
      }
      if (!this.scroll.isFollowing && !history) this.scroll.unseenLines += got.length;
      Object.assign(this, { ready: true, error: '' });
      this.scroll.draw();
      if (this.newer) return this.stop();
      if (got.length) await sleep(drawDelay);
    }
  }

  // loadOlder prepends older lines. The response ends with lines that the page already has, which are dropped.
  async loadOlder() {
    this.scroll.follow(false);
    const until = this.lines.find((l) => l.time).time;
    const known = this.lines.filter((l) => l.time <= until).length;
    const got = [];
    try {
      for await (const some of readLines({ ...this.query, until, n: pageSize + known })) {
        got.push(...some.map(parseLine));
      }
      this.scroll.keepPosition();
      this.lines.unshift(...got.slice(0, Math.max(0, got.length - known)));
      this.older = got.length >= pageSize + known;
    } catch (e) { this.error = e.message; }
    this.scroll.draw();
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

// nameColour maps a name to one of five colour classes, always the same one.
const nameColour = (name) => `f${2 + ([...name].reduce((sum, c) => (sum * 31 + c.charCodeAt(0)) % 9973, 0) % 5)}`;

const prefix = (l) => l.name && html`<span class="by">${l.time ? formatTime(Date.parse(l.time) / 1000)
  : '--:--:--'} ${state.cluster.clustered && `${l.node} `}<span
  class=${nameColour(l.name)}><${ProcessLink} name=${l.name} query=${{ node: l.node }} /></span> </span>`;

export function LogsPage({ query }) {
  const { connection, nodes, apps, cluster } = useStore('cluster', 'connection');
  const scroll = useScroll();
  const want = logParams(query);
  const logs = useMemo(() => new MergedLog(want, scroll), [JSON.stringify(want)]);
  const test = useMemo(() => searchPattern(query.find, query.regex), [query.find, query.regex]);
  scroll.isBehind = () => logs.newer;
  scroll.reload = () => logs.follow();
  // Following needs a second connection, which a background tab releases. The request is repeated when a node
  // returns, to include that node.
  const on = useVisible() && connection !== 'polling';
  useEffect(() => {
    if (!on) return undefined;
    // Delay a search, because the user may still be typing.
    const later = setTimeout(() => logs.follow(), query.find ? 250 : 0);
    return () => { clearTimeout(later); logs.stop(); };
  }, [logs, on, nodes.filter(isServing).map((n) => n.since).join()]);

  const marked = useStartMarks(logs.lines, { node: query.node });
  const chosen = splitNames(query.p);
  const downNodes = (query.node ? [findNode(query.node)] : nodes).filter((n) => n && !isServing(n)).map((n) => n.nick);
  const pick = (label, name, options) => html`<${Choice} label=${label} value=${query[name] || ''} options=${options}
    onChange=${(v) => updateQuery({ [name]: v })} />`;
  const more = html`<${QueryToggle} query=${query} name="regex">Regex<//>
    ${pick('Channel', 'channel', [['', 'both'], ['stdout'], ['stderr']])}<a class="b" download="logs.txt"
      href=${logsURL({ ...want, since: want.since || '1970-01-01T00:00:00Z' })}>Download</a>`;
  return html`<${Head} title="Logs">${chosen.length > 0 && html`<span>${chosen.length > 5
    ? plural(chosen.length, 'process', 'processes') : chosen.join(', ')}</span>
      <button type="button" class="b" onClick=${() => updateQuery({ p: '' })}>Show all</button>`}<//>
    <section class="log" aria-label="Logs">
      <${Controls} scroll=${scroll} query=${query} lines=${logs.lines} more=${more}>${!chosen.length
        && pick('Application', 'app', [['', 'all apps'], ...apps.map((a) => [a.name])])}
        ${cluster.clustered && pick('Node', 'node', [['', 'all nodes'], ...nodes.map((n) => [n.nick])])}<//>
      ${downNodes.length > 0
        && html`<p class="note warn">The logs of ${downNodes.join(', ')} are missing: ${downNodes.length > 1
          ? 'the nodes are' : 'the node is'} down.</p>`}
      ${logs.error && html`<p class="note bad">${logs.error}</p>`}<${NoStreamWarning} />
      <${Pane} scroll=${scroll} kind=${query.nowrap ? 'nowrap' : ''}>
        ${logs.older && logs.lines.some((l) => l.time) && html`<button type="button" class="b" onClick=${() =>
          logs.loadOlder()}>Load older lines</button>`}
        ${logs.ready && !logs.lines.length && html`<p class="empty">${want.grep || want.since || want.until
          ? 'No line matches.' : 'Nothing has been written yet.'}</p>`}
        <${Lines} lines=${marked} test=${test} json=${query.json} prefix=${prefix} />
        ${logs.newer && html`<button type="button" class="b" onClick=${() =>
          scroll.follow(true)}>Go to the newest lines</button>`}<//></section>`;
}
