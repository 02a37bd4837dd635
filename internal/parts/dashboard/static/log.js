// This module is the log viewer. It follows a log, pauses while the user reads, pages back through rotated
// files, and searches them.
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from './vendor/standalone.module.js';
import { html, Button, Choice, Empty, NodeChoice, formatTime, useFetch } from './ui.js';
import { apiURL, get, updateQuery } from './router.js';
import { nick, findNode, useWatch, syncSubscriptions } from './store.js';
import { isFailed, isFlapping, isServing } from './facts.js';
import { stripAnsi } from './ansi.js';
import { Controls, QueryToggle, Lines, Pane, NoStreamWarning, searchPattern, useScroll } from './pane.js';
import { useStartMarks } from './logmarks.js';
import { LogSearch } from './search.js';
import { LogBuffer, sortByTime, isSameLine } from './text.js';

const seconds = (local) => (local ? Number(new Date(local)) / 1000 : '');

// useSearch searches the whole log once the user has stopped typing.
function useSearch(where, channels, { find, regex, since, until }, redraw) {
  const found = useRef(null);
  useEffect(() => {
    if (!find && !since && !until) return undefined;
    const later = setTimeout(() => {
      found.current = new LogSearch(where, channels, { text: find, regex, since: seconds(since),
        until: seconds(until) }, redraw);
    }, 250);
    return () => {
      clearTimeout(later);
      found.current?.stop();
      found.current = null;
      redraw();
    };
  }, [find, regex, since, until]);
  return found.current;
}

// retryInterval is the time in ms between attempts to reopen a log that cannot be followed.
const retryInterval = 1000;

// LogView shows log channels of a process, or the daemon's log if process is "". Callers must change its key
// when the node, the process or the channels change.
export function LogView({ node, process, channels, query, children }) {
  const scroll = useScroll();
  const text = useRef(new LogBuffer());
  // broken maps each channel that cannot be followed to the error, or to '' if its file does not exist yet.
  const broken = useRef(new Map()).current;
  const [ready, setReady] = useState(false);
  const [error, setError] = useState('');
  const [at, setAt] = useState(null); // This is the selected search match.
  const { find = '', regex, only, json, nowrap, since, until } = query;
  const log = (channel, loadMore) => get('log', { node, process, channel, ...loadMore });
  const found = useSearch({ node, process }, channels, query, scroll.draw);
  const test = useMemo(() => searchPattern(find, regex), [find, regex]);
  const onLines = useRef(null);
  onLines.current = (lines) => found && test && !until && found.add(lines.filter((l) => l.text.search(test) >= 0));

  // load fetches and shows the end of the log.
  const load = async () => {
    const t = new LogBuffer();
    const got = await Promise.all(channels.map((channel) => log(channel)
      .catch((e) => ({ channel, error: e.message }))));
    broken.clear();
    for (const c of got) if (c.file) t.append(c); else broken.set(c.channel, c.error || '');
    if (channels.length > 1) t.lines = sortByTime(t.lines);
    text.current = t;
    setReady(true);
    scroll.draw();
    syncSubscriptions();
  };
  scroll.reload = load;
  scroll.isBehind = () => text.current.hasMore('newer');
  useLayoutEffect(() => { load(); }, []);
  const open = () => Object.entries(text.current.ends).filter(([channel, e]) => !e.newer && !broken.has(channel));
  useWatch(() => ({ logs: open().map(([channel, { to }]) => ({ node, process, channel, offset: to.at, file: to.file,
    time: to.time })) }), {
    log: (c) => {
      const t = text.current;
      if (c.node !== node || c.process !== process || !t.ends[c.channel] || t.ends[c.channel].newer) return;
      if (c.error) broken.set(c.channel, c.error);
      const lines = c.error ? [] : t.append(c);
      t.trim(scroll.isFollowing);
      if (c.error || t.hasMore('newer')) syncSubscriptions();
      onLines.current(lines);
      scroll.onLinesAdded(lines.length);
    },
  });
  // Retry broken channels until the node can read them. A channel resumes where it broke off, or at its end if
  // the page has none of its lines.
  useEffect(() => {
    if (!broken.size) return undefined;
    const timer = setInterval(() => broken.forEach(async (_, channel) => {
      const c = await log(channel, { limit: 4 }).catch((e) => ({ error: e.message }));
      if (!c.file) broken.set(channel, c.error || '');
      else if (!text.current.ends[channel]) await load();
      else broken.delete(channel);
      syncSubscriptions();
      scroll.draw();
    }), retryInterval);
    return () => clearInterval(timer);
  }, [broken.size > 0]);

  const hits = found?.lines || [];
  const list = found && only;

  // loadMore fetches 'older' or 'newer' lines, and keeps the visible lines in place.
  const loadMore = async (end) => {
    scroll.follow(false);
    const t = text.current;
    try {
      const pieces = await Promise.all(Object.entries(t.ends).filter(([, e]) => e[end])
        .map(([channel, e]) => log(channel,
        end === 'older' ? { file: e.from.file, before: e.from.at, limit: 131072 } : { file: e.to.file, after: e.to.at,
          limit: 131072 })));
      scroll.keepPosition();
      if (end === 'older') t.prepend(pieces);
      else pieces.forEach((c) => t.append(c));
      t.trim(end === 'newer', 8000);
      syncSubscriptions();
      setError('');
    } catch (e) { setError(e.message); }
    scroll.draw();
  };

  // showMatch scrolls to a match, either in the list of matches or among its surrounding log lines.
  const showMatch = async (hit, among = list) => {
    setAt(hit);
    scroll.follow(false);
    if (!among && !text.current.lines.some((l) => isSameLine(l, hit))) {
      const { channel, file } = hit;
      const around = await Promise.all([log(channel, { file, before: hit.at, limit: 32768 }),
        log(channel, { file, after: hit.at, limit: 32768 })]).catch((e) => setError(e.message));
      if (!around) return;
      text.current = new LogBuffer();
      around.forEach((c) => text.current.append(c));
      syncSubscriptions();
    }
    scroll.centre((among ? hits : text.current.lines).find((l) => isSameLine(l, hit))?.key);
    scroll.draw();
  };
  // openMatch switches from the list of matches to the log lines around the clicked match.
  const openMatch = (e) => {
    const hit = list && hits.find((l) => l.key === e.target.closest('.l')?.id);
    if (!hit || String(getSelection())) return;
    updateQuery({ only: '' });
    showMatch(hit, false);
  };
  const matchIndex = at ? hits.findIndex((l) => isSameLine(l, at)) : -1;
  const step = (by) => hits.length && showMatch(hits[matchIndex < 0 ? (by > 0 ? 0 : hits.length - 1)
    : (matchIndex + by + hits.length) % hits.length]);

  // Enter selects the newest match and then older ones; Shift-Enter moves forward. If there is no match yet,
  // the step waits for the first one.
  const pendingStep = useRef(0);
  useEffect(() => {
    if (!pendingStep.current || !hits.length) return;
    step(pendingStep.current);
    pendingStep.current = 0;
  });
  const enter = (e) => {
    if (e.key !== 'Enter') return;
    pendingStep.current = e.shiftKey ? 1 : -1;
    scroll.draw();
  };
  const shown = list ? hits : text.current.lines;
  const marked = useStartMarks(shown, { name: process, node });
  const range = since || until;
  const channelErrors = [...broken].filter(([, reason]) => reason).map(([channel, reason]) => `${channel}: ${reason}.`)
    .join(' ');
  const downloads = channels.map((channel) =>
    html`<a class="b" download href=${apiURL('log/file', { node, process, channel })}>Download ${channel}</a>`);

  // A time range without search text shows only the lines in that range.
  return html`<section class="log" aria-label="Log">
    <${Controls} scroll=${scroll} query=${query} lines=${shown} more=${downloads} onKeyDown=${enter} onFind=${() =>
      setAt(null)} onTime=${() => find || updateQuery({ only: '1' })}>${children}<//>
    ${(find || range) && html`<div class="acts"><span class="n" role="status">${searchSummary(found, matchIndex)}</span>
      <${Button} label="Previous" onClick=${() => step(-1)} /><${Button} label="Next" onClick=${() => step(1)} />
      <${QueryToggle} query=${query} name="regex">Regex<//><${QueryToggle} query=${query} name="only">Only matches<//>
      ${found?.pending.length > 0
        && !found.busy && html`<${Button} label="Search further back" onClick=${() => found.run()} />`}
      ${range && found && html`<span class="muted">${found.byFileTimes
        ? 'The lines have no timestamps, so all files that were written in this range are shown.'
        : 'The range uses the timestamps of the lines.'}</span>`}</div>`}
    ${(error || found?.error) && html`<p class="note bad">${error || found.error}</p>`}
    ${channelErrors && html`<p class="note bad">${channelErrors} The page tries again.</p>`}<${NoStreamWarning} />
    <${Pane} scroll=${scroll} kind=${`${nowrap ? 'nowrap' : ''} ${list ? 'found' : ''}`} onClick=${openMatch}>
      ${!list && text.current.hasMore('older') && html`<button type="button" class="b" onClick=${() =>
        loadMore('older')}>Load older lines</button>`}
      ${ready && !shown.length && html`<p class="empty">${list ? 'No line matches.'
        : 'Nothing has been written yet.'}</p>`}
      <${Lines} lines=${marked} test=${test} json=${json} now=${at && shown.find((l) => isSameLine(l, at))?.key} />
      ${!list && text.current.hasMore('newer') && html`<button type="button" class="b" onClick=${() =>
        loadMore('newer')}>Load newer lines</button>`}<//></section>`;
}

// ProcessLog shows stdout by default. Once the process has failed, it shows both channels, because the cause is
// usually on stderr. The user's choice of channel takes precedence.
export function ProcessLog({ p, c, query }) {
  const hasFailed = useRef(false);
  hasFailed.current ||= isFailed(p) || isFlapping(p) || p.state === 'BACKOFF';
  const has = ['stdout', 'stderr'].filter((k) => c[k]);
  const where = html`<${NodeChoice} p=${p} id=${c.node} />`;
  if (!has.length) {
    return html`<div class="acts">${where}</div>
      <${Empty}>It has no log: stdout_logfile and stderr_logfile are NONE.<//>`;
  }
  if (!isServing(findNode(c.node))) {
    return html`<div class="acts">${where}</div><${Empty}>${nick(c.node)} is not there, nor is its log.<//>`;
  }
  const wanted = query.channel || (hasFailed.current ? 'both' : '');
  const channels = has.includes(wanted) ? [wanted] : wanted === 'both' ? has : has.slice(0, 1);
  return html`<${LogView} key=${[p.name, c.node, ...channels].join()} node=${c.node} process=${p.name}
    channels=${channels} query=${query}>${where}
    <${Choice} label="Channel" value=${channels.length > 1 ? 'both' : channels[0]} options=${[...has.map((k) => [k]),
      ...(has.length > 1 ? [['both', 'both']] : [])]} onChange=${(v) => updateQuery({ channel: v })} /><//>`;
}

// searchSummary returns the number of matching lines and the progress of the search.
function searchSummary(found, matchIndex) {
  if (!found) return 'searching…';
  const lines = `${matchIndex < 0 ? '' : `${matchIndex + 1} of `}${found.lines.length} lines`;
  if (!found.busy && !found.pending.length) return lines;
  return `${lines}${found.since ? ` since ${formatTime(found.since)}` : ' so far'}${found.busy ? '…' : ''}`;
}

// LastLines shows the last lines of the first log channel that is not empty. It reads them again when run changes.
export function LastLines({ channels, count, run = '', ...where }) {
  const { value } = useFetch(async () => {
    for (const channel of channels) {
      const c = await get('log', { ...where, channel, limit: 4096 });
      if (c.text.trim()) return c;
    }
  }, [run]);
  return value ? html`<p class="muted">Last lines of ${value.channel}</p><pre class="tail" tabindex="0">
    ${value.text.trimEnd().split('\n').slice(-count).map(stripAnsi).join('\n')}</pre>` : null;
}
