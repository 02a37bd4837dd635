// The log viewer: follows, pauses while you read, goes back through all files of the log, and searches in them.
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from './vendor/standalone.module.js';
import { html, Act, Choice, Empty, Where, time, useFetch } from './ui.js';
import { address, get, view } from './router.js';
import { nick, node as nodeOf, useWatch, watching } from './store.js';
import { failed, flapping, serves } from './facts.js';
import { plain } from './ansi.js';
import { Controls, Flip, Lines, Pane, Stale, pattern, useScroll } from './pane.js';
import { Found } from './search.js';
import { Text, byTime, same } from './text.js';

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

// retry is how long the page waits before it asks again for a log that cannot be followed, in ms.
const retry = 1000;

// LogView shows channels of a process, or the log of the daemon for process "". Its key is what it shows.
export function LogView({ node, process, channels, query, children }) {
  const scroll = useScroll();
  const text = useRef(new Text());
  const broken = useRef(new Map()).current; // the channels that cannot be followed, with the reason; '' if there is no file yet
  const [ready, setReady] = useState(false);
  const [error, setError] = useState('');
  const [at, setAt] = useState(null); // the match that is shown
  const { find = '', regex, only, json, nowrap, since, until } = query;
  const log = (channel, more) => get('log', { node, process, channel, ...more });
  const found = useSearch({ node, process }, channels, query, scroll.draw);
  const test = useMemo(() => pattern(find, regex), [find, regex]);
  const onLines = useRef(null);
  onLines.current = (lines) => found && test && !until && found.add(lines.filter((l) => l.text.search(test) >= 0));

  // load shows the end of the log.
  const load = async () => {
    const t = new Text();
    const got = await Promise.all(channels.map((channel) => log(channel).catch((e) => ({ channel, error: e.message }))));
    broken.clear();
    for (const c of got) if (c.file) t.append(c); else broken.set(c.channel, c.error || '');
    if (channels.length > 1) t.lines = byTime(t.lines);
    text.current = t;
    setReady(true);
    scroll.draw();
    watching();
  };
  scroll.reload = load;
  scroll.behind = () => text.current.any('newer');
  useLayoutEffect(() => { load(); }, []);
  const open = () => Object.entries(text.current.ends).filter(([channel, e]) => !e.newer && !broken.has(channel));
  useWatch(() => ({ logs: open().map(([channel, { to }]) => ({ node, process, channel, offset: to.at, file: to.file, time: to.time })) }), {
    log: (c) => {
      const t = text.current;
      if (c.node !== node || c.process !== process || !t.ends[c.channel] || t.ends[c.channel].newer) return;
      if (c.error) broken.set(c.channel, c.error);
      const lines = c.error ? [] : t.append(c);
      t.trim(scroll.follows);
      if (c.error || t.any('newer')) watching();
      onLines.current(lines);
      scroll.added(lines.length);
    },
  });
  // A channel is followed again as soon as its node can read it: from where it broke off, or from its end if the page has nothing of it.
  useEffect(() => {
    if (!broken.size) return undefined;
    const timer = setInterval(() => broken.forEach(async (_, channel) => {
      const c = await log(channel, { limit: 4 }).catch((e) => ({ error: e.message }));
      if (!c.file) broken.set(channel, c.error || '');
      else if (!text.current.ends[channel]) await load();
      else broken.delete(channel);
      watching();
      scroll.draw();
    }), retry);
    return () => clearInterval(timer);
  }, [broken.size > 0]);

  const hits = found?.lines || [];
  const list = found && only;

  // more reads what is before or behind the lines that are there. What is being read stays where it is.
  const more = async (end) => {
    scroll.follow(false);
    const t = text.current;
    try {
      const pieces = await Promise.all(Object.entries(t.ends).filter(([, e]) => e[end]).map(([channel, e]) => log(channel,
        end === 'older' ? { file: e.from.file, before: e.from.at, limit: 131072 } : { file: e.to.file, after: e.to.at, limit: 131072 })));
      scroll.stay();
      if (end === 'older') t.prepend(pieces);
      else pieces.forEach((c) => t.append(c));
      t.trim(end === 'newer', 8000);
      watching();
      setError('');
    } catch (e) { setError(e.message); }
    scroll.draw();
  };

  // show brings a match on the screen, among the others or with the lines around it.
  const show = async (hit, among = list) => {
    setAt(hit);
    scroll.follow(false);
    if (!among && !text.current.lines.some((l) => same(l, hit))) {
      const { channel, file } = hit;
      const around = await Promise.all([log(channel, { file, before: hit.at, limit: 32768 }), log(channel, { file, after: hit.at, limit: 32768 })]).catch((e) => setError(e.message));
      if (!around) return;
      text.current = new Text();
      around.forEach((c) => text.current.append(c));
      watching();
    }
    scroll.centre((among ? hits : text.current.lines).find((l) => same(l, hit))?.key);
    scroll.draw();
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
    scroll.draw();
  };
  const shown = list ? hits : text.current.lines;
  const range = since || until;
  const trouble = [...broken].filter(([, why]) => why).map(([channel, why]) => `${channel}: ${why}.`).join(' ');
  const downloads = channels.map((channel) => html`<a class="b" download href=${address('log/file', { node, process, channel })}>Download ${channel}</a>`);

  // A time alone is looked at, not searched in.
  return html`<section class="log" aria-label="Log">
    <${Controls} scroll=${scroll} query=${query} lines=${shown} more=${downloads} onKeyDown=${enter} onFind=${() => setAt(null)} onTime=${() => find || view({ only: '1' })}>${children}<//>
    ${(find || range) && html`<div class="acts"><span class="n" role="status">${summary(found, now)}</span>
      <${Act} label="Previous" onClick=${() => step(-1)} /><${Act} label="Next" onClick=${() => step(1)} />
      <${Flip} query=${query} name="regex">Regex<//><${Flip} query=${query} name="only">Only matches<//>
      ${found?.rest.length > 0 && !found.busy && html`<${Act} label="Search further back" onClick=${() => found.go()} />`}
      ${range && found && html`<span class="muted">${found.files ? 'The lines do not begin with their times. So this has all files that were written in that time.' : 'By the times with which the lines begin.'}</span>`}</div>`}
    ${(error || found?.error) && html`<p class="note bad">${error || found.error}</p>`}${trouble && html`<p class="note bad">${trouble} The page tries again.</p>`}<${Stale} />
    <${Pane} scroll=${scroll} kind=${`${nowrap ? 'nowrap' : ''} ${list ? 'found' : ''}`} onClick=${pick}>
      ${!list && text.current.any('older') && html`<button type="button" class="b" onClick=${() => more('older')}>Load older lines</button>`}
      ${ready && !shown.length && html`<p class="empty">${list ? 'No line matches.' : 'Nothing has been written yet.'}</p>`}
      <${Lines} lines=${shown} test=${test} json=${json} now=${at && shown.find((l) => same(l, at))?.key} />
      ${!list && text.current.any('newer') && html`<button type="button" class="b" onClick=${() => more('newer')}>Load newer lines</button>`}<//></section>`;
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
