// The logs of several programs in one view, merged by time. The nodes filter and merge them, as for supervisorctl logs.
import { useEffect, useMemo, useState } from '../vendor/standalone.module.js';
import { html, Choice, Head, ProcessLink, plural, time } from '../ui.js';
import { node, state, useStore } from '../store.js';
import { listed, parts, root, view } from '../router.js';
import { serves } from '../facts.js';
import { Controls, Flip, Lines, Pane, Stale, literal, pattern, pause, useScroll } from '../pane.js';

const portion = 500; // lines of one request
const room = 4000; // lines that are kept while the logs are followed; twice as many for a reader who has paused

const sleep = (ms) => new Promise((resolve) => { setTimeout(resolve, ms); });
const moment = (local) => local && new Date(local).toISOString();
const address = (query) => new URL(`ops/logs?${new URLSearchParams(Object.entries(query).filter(([, v]) => v))}`, root).href;

// wanted turns the address of the page into the parameters of ops/logs.
const wanted = ({ p, app, node: where, channel, find, regex, since, until }) => ({
  names: p || (app && listed([`${app}:*`])), nodes: where || 'all', stdout: channel === 'stdout', stderr: channel === 'stderr',
  grep: find && `(?i)${regex ? find : literal(find)}`, since: moment(since), until: moment(until),
});

let numbered = 0;
function line(json) {
  const l = JSON.parse(json);
  return { ...l, key: `l${++numbered}`, channel: l.stream, mark: !l.name, text: l.name ? l.text : `${l.node} ${l.text}` };
}

// read yields the lines of an answer, still as JSON, as they come.
async function* read(query, signal) {
  const r = await fetch(address({ ...query, format: 'json' }), { cache: 'no-store', signal });
  if (!r.ok) throw Object.assign(new Error((await r.json().catch(() => ({}))).message || `The node answered ${r.status}`), { final: r.status < 500 });
  const body = r.body.getReader(), decoder = new TextDecoder();
  yield [];
  for (let rest = '', got; !(got = await body.read()).done;) {
    const lines = (rest + decoder.decode(got.value, { stream: true })).split('\n');
    rest = lines.pop();
    yield lines.filter(Boolean);
  }
}

// Merged is what the page has of the logs.
class Merged {
  lines = [];
  ready = false;
  older = false; // there may be more before the first line
  newer = false; // lines were left out behind the last one
  error = '';
  leaving = new AbortController();

  constructor(query, scroll) {
    this.query = query;
    this.scroll = scroll;
  }

  stop() { this.leaving.abort(); }

  // follow shows the newest lines and those that come, and begins anew if the answer breaks off.
  async follow() {
    this.stop();
    const { signal } = (this.leaving = new AbortController());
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
    const n = Math.max(portion, Math.min(room, this.lines.length));
    const lines = [];
    let count = 0;
    for await (const got of read({ ...this.query, n, follow: !this.query.until }, signal)) {
      signal.throwIfAborted();
      const history = this.lines !== lines;
      lines.push(...got.slice(-room).map(line));
      if (got.length || !this.ready) this.lines = lines;
      this.older ||= count < n && (count += got.length) >= n;
      this.newer = !this.scroll.follows && lines.length > 2 * room;
      if (this.scroll.follows && lines.length > 1.25 * room) this.older = lines.splice(0, lines.length - room).length > 0;
      if (!this.scroll.follows && !history) this.scroll.fresh += got.length;
      Object.assign(this, { ready: true, error: '' });
      this.scroll.draw();
      if (this.newer) return this.stop();
      if (got.length) await sleep(pause);
    }
  }

  // more adds older lines. The answer ends with those of the first moment, which the page has.
  async more() {
    this.scroll.follow(false);
    const until = this.lines.find((l) => l.time).time;
    const known = this.lines.filter((l) => l.time <= until).length;
    const got = [];
    try {
      for await (const some of read({ ...this.query, until, n: portion + known })) got.push(...some.map(line));
      this.scroll.stay();
      this.lines.unshift(...got.slice(0, Math.max(0, got.length - known)));
      this.older = got.length >= portion + known;
    } catch (e) { this.error = e.message; }
    this.scroll.draw();
  }
}

function useVisible() {
  const [visible, set] = useState(!document.hidden);
  useEffect(() => {
    const look = () => set(!document.hidden);
    document.addEventListener('visibilitychange', look);
    return () => document.removeEventListener('visibilitychange', look);
  }, []);
  return visible;
}

// colour gives a name one of five colours, always the same.
const colour = (name) => `f${2 + ([...name].reduce((sum, c) => (sum * 31 + c.charCodeAt(0)) % 9973, 0) % 5)}`;

const prefix = (l) => l.name && html`<span class="by">${l.time ? time(Date.parse(l.time) / 1000) : '--:--:--'} ${state.cluster.clustered && `${l.node} `}<span
  class=${colour(l.name)}><${ProcessLink} name=${l.name} query=${{ node: l.node }} /></span> </span>`;

export function LogsPage({ query }) {
  const { lamp, nodes, apps, cluster } = useStore('cluster', 'lamp');
  const scroll = useScroll();
  const want = wanted(query);
  const logs = useMemo(() => new Merged(want, scroll), [JSON.stringify(want)]);
  const test = useMemo(() => pattern(query.find, query.regex), [query.find, query.regex]);
  scroll.behind = () => logs.newer;
  scroll.reload = () => logs.follow();
  // The answer takes a second connection, which a tab in the background gives back. A node that comes back must be asked again.
  const on = useVisible() && lamp !== 'polling';
  useEffect(() => {
    if (!on) return undefined;
    const later = setTimeout(() => logs.follow(), query.find ? 250 : 0); // the user may still be typing
    return () => { clearTimeout(later); logs.stop(); };
  }, [logs, on, nodes.filter(serves).map((n) => n.since).join()]);

  const chosen = parts(query.p);
  const away = (query.node ? [node(query.node)] : nodes).filter((n) => n && !serves(n)).map((n) => n.nick);
  const pick = (label, name, options) => html`<${Choice} label=${label} value=${query[name] || ''} options=${options} onChange=${(v) => view({ [name]: v })} />`;
  const more = html`<${Flip} query=${query} name="regex">Regex<//>${pick('Channel', 'channel', [['', 'both'], ['stdout'], ['stderr']])}<a class="b" download="logs.txt" href=${address({ ...want, since: want.since || '1970-01-01T00:00:00Z' })}>Download</a>`;
  return html`<${Head} title="Logs">${chosen.length > 0 && html`<span>${chosen.length > 5 ? plural(chosen.length, 'process', 'processes') : chosen.join(', ')}</span>
      <button type="button" class="b" onClick=${() => view({ p: '' })}>Show all</button>`}<//>
    <section class="log" aria-label="Logs">
      <${Controls} scroll=${scroll} query=${query} lines=${logs.lines} more=${more}>${!chosen.length && pick('Application', 'app', [['', 'all apps'], ...apps.map((a) => [a.name])])}
        ${cluster.clustered && pick('Node', 'node', [['', 'all nodes'], ...nodes.map((n) => [n.nick])])}<//>
      ${away.length > 0 && html`<p class="note warn">The logs of ${away.join(', ')} are missing: ${away.length > 1 ? 'the nodes are' : 'the node is'} down.</p>`}
      ${logs.error && html`<p class="note bad">${logs.error}</p>`}<${Stale} />
      <${Pane} scroll=${scroll} kind=${query.nowrap ? 'nowrap' : ''}>
        ${logs.older && logs.lines.some((l) => l.time) && html`<button type="button" class="b" onClick=${() => logs.more()}>Load older lines</button>`}
        ${logs.ready && !logs.lines.length && html`<p class="empty">${want.grep || want.since || want.until ? 'No line matches.' : 'Nothing has been written yet.'}</p>`}
        <${Lines} lines=${logs.lines} test=${test} json=${query.json} prefix=${prefix} />
        ${logs.newer && html`<button type="button" class="b" onClick=${() => scroll.follow(true)}>Go to the newest lines</button>`}<//></section>`;
}
