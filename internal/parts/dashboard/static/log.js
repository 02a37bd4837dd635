// The log viewer: follows, pauses while you read, goes back through all files of the log, and searches in them.
import { useEffect, useLayoutEffect, useMemo, useReducer, useRef, useState } from './vendor/standalone.module.js';
import { html, Act, Choice, Empty, Search, Still, Toggle, Where, time, useFetch } from './ui.js';
import { address, get, view } from './router.js';
import { nick, node as nodeOf, useWatch, watching } from './store.js';
import { failed, flapping, serves } from './facts.js';
import { marked, plain, pretty, spans } from './ansi.js';
import { Found } from './search.js';
import { Text, byTime, same } from './text.js';

const Line = ({ line, test, json, now }) => html`<div class=${`l ${line.channel}${now ? ' now' : ''}${line.mark ? ' mark' : ''}`} id=${line.key}>${
  marked(spans(json ? pretty(line.text) : line.text), test).map((s) => html`<${s.hit ? 'mark' : 'span'} class=${s.kind} style=${s.color ? { color: `color-mix(in oklab, ${s.color}, var(--text) 60%)` } : null}>${s.text}<//>`)}${'\n'}</div>`;

// pattern marks on the page what the node finds; null for what a browser understands otherwise.
function pattern(q, regex) {
  try { return q ? new RegExp(regex ? q : q.replace(/[.*+?^${}()|[\]\\]/g, '\\$&'), 'gi') : null; } catch { return null; }
}

const seconds = (local) => (local ? Number(new Date(local)) / 1000 : '');

// useSearch searches in the whole log as soon as nothing is typed any more.
function useSearch(where, channels, { find, regex, since, until }, again) {
  const found = useRef(null);
  useEffect(() => {
    if (!find && !since && !until) return undefined;
    const later = setTimeout(() => { found.current = new Found(where, channels, { text: find, regex, since: seconds(since), until: seconds(until) }, again); }, 250);
    return () => {
      clearTimeout(later);
      found.current?.stop();
      found.current = null;
      again();
    };
  }, [find, regex, since, until]);
  return found.current;
}

// hold brings the lower end of a line to a height of the pane. Those around it get their true height when they are drawn, so that it takes some frames.
function hold(pane, line, height, frames = 5) {
  if (!line.isConnected) return;
  pane.scrollTop += line.getBoundingClientRect().bottom - pane.getBoundingClientRect().top - height;
  if (frames) requestAnimationFrame(() => hold(pane, line, height, frames - 1));
}

// LogView shows channels of a process, or the log of the daemon for process "". Its key is what it shows.
export function LogView({ node, process, channels, query, children }) {
  const [, again] = useReducer((n) => n + 1, 0);
  const text = useRef(new Text());
  const pane = useRef();
  const stuck = useRef(true);
  const held = useRef(null); // a line, and the height of the pane at which its lower end is to be
  const touched = useRef(-1e9);
  const [ready, setReady] = useState(false);
  const [fresh, setFresh] = useState(0);
  const [error, setError] = useState('');
  const [at, setAt] = useState(null); // the match that is shown
  const { find = '', regex, only, json, nowrap, since, until } = query;
  const flip = (k) => view({ [k]: query[k] ? '' : '1' });
  const log = (channel, more) => get('log', { node, process, channel, ...more });
  const found = useSearch({ node, process }, channels, query, again);
  const test = useMemo(() => pattern(find, regex), [find, regex]);

  // load shows the end of the log.
  const load = async () => {
    const t = new Text();
    const got = await Promise.all(channels.map((channel) => log(channel).catch((e) => ({ channel, error: e.message }))));
    got.filter((c) => !c.error).forEach((c) => t.append(c));
    if (channels.length > 1) t.lines = byTime(t.lines);
    setError(got.filter((c) => c.error).map((c) => `${c.channel}: ${c.error}`).join('. '));
    text.current = t;
    setReady(true);
    again();
    watching();
  };
  useLayoutEffect(() => { load(); }, []);
  const open = () => Object.entries(text.current.ends).filter(([, e]) => !e.newer);
  useWatch(() => ({ logs: open().map(([channel, { to }]) => ({ node, process, channel, offset: to.at, file: to.file, time: to.time })) }), {
    log: (c) => {
      const t = text.current;
      if (c.node !== node || c.process !== process || !t.ends[c.channel] || t.ends[c.channel].newer) return;
      if (c.error) { setError(c.error); return; }
      const lines = t.append(c);
      t.trim(stuck.current);
      if (t.any('newer')) watching();
      if (!stuck.current) setFresh((n) => n + lines.length);
      if (found && test && !until) found.add(lines.filter((l) => l.text.search(test) >= 0));
      again();
    },
  });

  const hits = found?.lines || [];
  const list = found && only;
  useLayoutEffect(() => {
    const p = pane.current;
    const line = held.current && document.getElementById(held.current.id);
    if (line) hold(p, line, held.current.height);
    else if (stuck.current) p.scrollTop = p.scrollHeight;
    held.current = null;
  });

  const follow = (on) => {
    stuck.current = on;
    touched.current = -1e9;
    if (on) {
      setFresh(0);
      if (text.current.any('newer')) load();
    }
    again();
  };
  // Only a hand pauses: the height of lines that have not been on the screen is an estimate, so that the end itself moves.
  const hand = () => { touched.current = performance.now(); };
  const scrolled = () => {
    const p = pane.current;
    if (p.scrollHeight - p.scrollTop - p.clientHeight < 8) {
      if (!stuck.current && !text.current.any('newer')) follow(true);
    } else if (stuck.current) {
      if (performance.now() - touched.current < 1000) follow(false);
      else p.scrollTop = p.scrollHeight;
    }
  };

  // more reads what is before or behind the lines that are there. What is being read stays where it is.
  const more = async (end) => {
    follow(false);
    const t = text.current;
    try {
      const pieces = await Promise.all(Object.entries(t.ends).filter(([, e]) => e[end]).map(([channel, e]) => log(channel,
        end === 'older' ? { file: e.from.file, before: e.from.at, limit: 131072 } : { file: e.to.file, after: e.to.at, limit: 131072 })));
      const { top } = pane.current.getBoundingClientRect();
      const line = [...pane.current.querySelectorAll('.l')].find((l) => l.getBoundingClientRect().bottom > top);
      held.current = line && { id: line.id, height: line.getBoundingClientRect().bottom - top }; // it may begin further up from now on
      if (end === 'older') t.prepend(pieces);
      else pieces.forEach((c) => t.append(c));
      t.trim(end === 'newer', 8000);
      watching();
    } catch (e) { setError(e.message); }
    again();
  };

  // show brings a match on the screen, among the others or with the lines around it.
  const show = async (hit, among = list) => {
    setAt(hit);
    follow(false);
    if (!among && !text.current.lines.some((l) => same(l, hit))) {
      const { channel, file } = hit;
      const around = await Promise.all([log(channel, { file, before: hit.at, limit: 32768 }), log(channel, { file, after: hit.at, limit: 32768 })]).catch((e) => setError(e.message));
      if (!around) return;
      text.current = new Text();
      around.forEach((c) => text.current.append(c));
      watching();
    }
    held.current = { id: (among ? hits : text.current.lines).find((l) => same(l, hit))?.key, height: pane.current.clientHeight / 2 };
    again();
  };
  // pick leaves the matches for the lines around one of them.
  const pick = (e) => {
    const hit = list && hits.find((l) => l.key === e.target.closest('.l')?.id);
    if (!hit || String(getSelection())) return;
    view({ only: '' });
    show(hit, false);
  };
  const now = at ? hits.findIndex((l) => same(l, at)) : -1;
  const step = (by) => hits.length && show(hits[now < 0 ? (by > 0 ? 0 : hits.length - 1) : (now + by + hits.length) % hits.length]);

  // Enter goes to the newest match and from there back, with Shift forth. What was not found yet is awaited.
  const turn = useRef(0);
  useEffect(() => {
    if (!turn.current || !hits.length) return;
    step(turn.current);
    turn.current = 0;
  });
  const enter = (e) => {
    if (e.key !== 'Enter') return;
    turn.current = e.shiftKey ? 1 : -1;
    again();
  };
  // A time alone is looked at, not searched in.
  const when = (name, label) => html`<label class="choice"><span>${label}</span><input type="datetime-local" step="1" value=${query[name] || ''}
    onChange=${(e) => view({ [name]: e.target.value, only: find ? only : '1' })} /></label>`;
  const shown = list ? hits : text.current.lines;
  const range = since || until;

  return html`<section class="log" aria-label="Log"><div class="acts">${children}
      <${Search} label="Find in the log" value=${find} main onKeyDown=${enter} onInput=${(v) => { setAt(null); view({ find: v }); }} />
      <${Toggle} on=${stuck.current} name="follow" onClick=${() => follow(!stuck.current)}>Follow<//><${Toggle} on=${!nowrap} name="wrap" onClick=${() => flip('nowrap')}>Wrap<//>
      <${Toggle} on=${json} onClick=${() => flip('json')}>JSON<//>
      <${Act} label="Copy" onClick=${() => copy(shown.map((l) => plain(l.text)).join('\n'))} />
      ${channels.map((channel) => html`<a class="b" download href=${address('log/file', { node, process, channel })}>Download ${channel}</a>`)}
      ${when('since', 'From')}${when('until', 'to')}
      ${(find || range) && html`<div class="states"><span class="n" role="status">${summary(found, now)}</span>
      <${Act} label="Previous" onClick=${() => step(-1)} /><${Act} label="Next" onClick=${() => step(1)} />
      <${Toggle} on=${regex} onClick=${() => flip('regex')}>Regex<//><${Toggle} on=${only} onClick=${() => flip('only')}>Only matches<//>
      ${found?.rest.length > 0 && !found.busy && html`<${Act} label="Search further back" onClick=${() => found.go()} />`}</div>`}</div>
    ${range && found && html`<p class="muted">${found.files ? 'The lines do not begin with their times. So this has all files that were written in that time.' : 'By the times with which the lines begin.'}</p>`}
    ${(error || found?.error) && html`<p class="note bad">${error || found.error}</p>`}
    <div class="pane ${nowrap ? 'nowrap' : ''} ${list ? 'found' : ''}" ref=${pane} onScroll=${scrolled} onWheel=${hand} onTouchMove=${hand} onKeyDown=${hand} onPointerDown=${hand} onClick=${pick} role="log" aria-live="off" aria-label="Lines" tabindex="0">
      ${!list && text.current.any('older') && html`<button type="button" class="b" onClick=${() => more('older')}>Load older lines</button>`}
      ${ready && !shown.length && html`<p class="empty">${list ? 'No line matches.' : 'Nothing has been written yet.'}</p>`}
      ${shown.map((l) => html`<${Still} key=${l.key} draw=${Line} line=${l} test=${test} json=${json} now=${at && same(at, l)} />`)}
      ${!list && text.current.any('newer') && html`<button type="button" class="b" onClick=${() => more('newer')}>Load newer lines</button>`}</div>
    ${fresh > 0 && html`<button type="button" class="b primary fresh" onClick=${() => follow(true)}>${fresh} new lines</button>`}</section>`;
}

// ProcessLog shows stdout first; both channels from a failure on, the reason of which is on stderr. What a reader has chosen stays.
export function ProcessLog({ p, c, query }) {
  const trouble = useRef(false);
  trouble.current ||= failed(p) || flapping(p) || p.state === 'BACKOFF';
  const has = ['stdout', 'stderr'].filter((k) => c[k]);
  const where = html`<${Where} p=${p} id=${c.node} />`;
  if (!has.length) return html`<div class="acts">${where}</div><${Empty}>It has no log: stdout_logfile and stderr_logfile are NONE.<//>`;
  if (!serves(nodeOf(c.node))) return html`<div class="acts">${where}</div><${Empty}>${nick(c.node)} is not there, nor is its log.<//>`;
  const wanted = query.channel || (trouble.current ? 'both' : '');
  const channels = has.includes(wanted) ? [wanted] : wanted === 'both' ? has : has.slice(0, 1);
  return html`<${LogView} key=${[p.name, c.node, ...channels].join()} node=${c.node} process=${p.name} channels=${channels} query=${query}>${where}
    <${Choice} label="Channel" value=${channels.length > 1 ? 'both' : channels[0]} options=${[...has.map((k) => [k]), ...(has.length > 1 ? [['both', 'both']] : [])]} onChange=${(v) => view({ channel: v })} /><//>`;
}

// summary tells how many lines match, and how far the search has come.
function summary(found, now) {
  if (!found) return 'searching…';
  const lines = `${now < 0 ? '' : `${now + 1} of `}${found.lines.length} lines`;
  if (!found.busy && !found.rest.length) return lines;
  return `${lines}${found.since ? ` since ${time(found.since)}` : ' so far'}${found.busy ? '…' : ''}`;
}

// LastLines is the end of what a process wrote, on the first of its channels that has anything.
export function LastLines({ channels, count, ...where }) {
  const { value } = useFetch(async () => {
    for (const channel of channels) {
      const c = await get('log', { ...where, channel, limit: 4096 });
      if (c.text.trim()) return c;
    }
  }, []);
  return value ? html`<p class="muted">Last lines of ${value.channel}</p><pre class="tail" tabindex="0">${value.text.trimEnd().split('\n').slice(-count).map(plain).join('\n')}</pre>` : null;
}

// copy also works where the page came over plain HTTP, where there is no clipboard.
function copy(text) {
  if (navigator.clipboard) { navigator.clipboard.writeText(text); return; }
  const t = document.body.appendChild(document.createElement('textarea'));
  t.value = text;
  t.select();
  document.execCommand('copy');
  t.remove();
}
