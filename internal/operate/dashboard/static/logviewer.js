// This module is the log viewer of all pages. It follows a log, pauses while the user reads, pages through it, and
// searches it. It shows the lines in the order in which a reader delivers them: useMergedLog for several logs, and
// useFileLog for a single one.
import { useLayoutEffect, useMemo, useRef, useState } from './vendor/standalone.module.js';
import { html, Button, Toggle, formatTime } from './ui.js';
import { updateQuery } from './router.js';
import { Controls, QueryToggle, Lines, Pane, NoStreamWarning, searchPattern, useScroll } from './pane.js';
import { stripAnsi } from './ansi.js';
import { useStartMarks } from './logmarks.js';

/**
 * A Line has the same id in a log and among its matches. Its key names its element.
 * @typedef {{ id?: string, key: string, channel: string, text: string, mark?: boolean }} Line
 *
 * In a Range, older and newer say whether there may be more lines beyond each end. load goes to the newest lines.
 * @typedef {{ lines: Line[], ready: boolean, error: string, older: boolean, newer?: boolean, load?: () => unknown,
 *   loadOlder: () => Promise<void>, loadNewer?: () => Promise<void> }} Range
 *
 * In a Search, acceptsNew reports whether a line that has just been written is a match.
 * @typedef {import('./pane.js').Terms & { since: string, until: string, acceptsNew: (l: Line) => boolean }} Search
 *
 * A LogReader is a hook that returns a log, its matches if there is a search, and what could not be read.
 * @typedef {(source: any, search: Search | null, scroll: any, showsMatches: boolean) => {
 *   log: Range & { loadAround: (l: any) => Promise<void>, isShared?: boolean },
 *   matches: Range & { rangeNote: string, searchedSince?: number } | null, gaps?: string[] }} LogReader
 */

/**
 * LogViewer shows what useLog reads from source. Callers must change its key when useLog changes. starts selects the
 * processes whose starts are marked. If filters is set, a search hides the other lines by default. prefix draws the
 * origin of a line. children go into the toolbar, and more into its menu. onShared is called if the log is a file to
 * which several processes write.
 * @param {{ useLog: LogReader } & Record<string, any>} props
 */
export function LogViewer({ useLog, source, query, starts, filters, prefix, more, onShared, children }) {
  const { find = '', regex, matchcase, json, nowrap, since, until } = query;
  const scroll = useScroll();
  const test = useMemo(() => searchPattern(query), [find, regex, matchcase]);
  const acceptsNew = (l) => !until && (!find || (test && [l.text, stripAnsi(l.text)].some((t) => t.search(test) >= 0)));
  const search = useMemo(() => (find || since || until ? { find, regex, matchcase, since, until, acceptsNew } : null),
    [find, regex, matchcase, since, until]);
  const showsMatches = Boolean(search && (query.only ? query.only !== '0' : filters));
  const showOnlyMatches = (on) => updateQuery({ only: on ? '1' : filters && '0' });
  const { log, matches, gaps = [] } = useLog(source, search, scroll, showsMatches);
  const shown = showsMatches ? matches : log;
  useLayoutEffect(() => { if (log.isShared) onShared(); }, [log.isShared]);
  scroll.isBehind = () => shown.newer;
  scroll.reload = () => shown.load();

  // browse pauses the log and runs an action that loads other lines.
  const [browseError, setBrowseError] = useState('');
  const browse = async (action) => {
    scroll.follow(false);
    setBrowseError('');
    await action().catch((e) => setBrowseError(e.message));
    scroll.draw();
  };

  const [selected, setSelected] = useState(''); // This is the id of the selected match.
  const select = (match, inContext) => browse(async () => {
    setSelected(match.id);
    if (inContext && (showsMatches || !log.lines.some((l) => l.id === match.id))) await log.loadAround(match);
    if (inContext && showsMatches) showOnlyMatches(false);
    if (scroll.isFollowing && log.newer) await log.load(); // The user has resumed following during the request.
    scroll.centre((inContext ? log : matches).lines.find((l) => l.id === match.id)?.key);
  });
  const openMatch = (e) => {
    const match = showsMatches && matches.lines.find((l) => l.key === e.target.closest('.l')?.id);
    if (match && !e.target.closest('a') && !String(getSelection())) select(match, true);
  };
  const hits = matches?.lines || [];
  const index = hits.findIndex((l) => l.id === selected);
  const step = (by) => hits.length
    && select(hits.at(index < 0 ? Math.min(by, 0) : (index + by) % hits.length), !showsMatches);
  const onKeyDown = useEnterKey(step, hits.length > 0, scroll.draw);

  const error = browseError || matches?.error || shown.error;
  const lines = useStartMarks(shown.lines, starts);
  const noMatch = matches?.ready && !hits.length && !error && describeNoMatch(matches, gaps);
  const emptyText = showsMatches ? noMatch : !error && !gaps.length && 'Nothing has been written yet.';
  const loadButton = (label, load) => html`<${Button} label=${label} onClick=${() => browse(load)} />`;
  return html`<section class="log" aria-label="Log">
    <${Controls} scroll=${scroll} query=${query} lines=${shown.lines} more=${more} onKeyDown=${onKeyDown}
      onFind=${() => setSelected('')} onTime=${() => find || showOnlyMatches(true)}>${children}<//>
    ${matches && html`<div class="acts"><span class="n" role="status">${summary(matches, index)}</span>
      <${Button} label="Previous" onClick=${() => step(-1)} /><${Button} label="Next" onClick=${() => step(1)} />
      <${QueryToggle} query=${query} name="regex">Regex<//>
      <${Toggle} on=${!matchcase} name="ignorecase" onClick=${() => updateQuery({ matchcase: matchcase ? '' : '1' })}>
        Ignore case<//>
      <${Toggle} on=${showsMatches} onClick=${() => showOnlyMatches(!showsMatches)}>Only matches<//>
      ${matches.ready && matches.older && loadButton('Search further back', () => matches.loadOlder())}
      ${noMatch && !showsMatches && html`<span class="warn">${noMatch}</span>`}
      ${(since || until) && html`<span class="muted">${matches.rangeNote}</span>`}</div>`}
    ${gaps.length > 0 && html`<p class="note warn">${gaps.join(' ')}</p>`}
    ${error && html`<p class="note bad">${error}</p>`}<${NoStreamWarning} />
    <${Pane} scroll=${scroll} kind=${`${nowrap ? 'nowrap' : ''} ${showsMatches ? 'found' : ''}`} onClick=${openMatch}>
      ${shown.ready && shown.older && loadButton('Load older lines', () => shown.loadOlder())}
      ${shown.ready && !lines.length && emptyText && html`<p class="empty">${emptyText}</p>`}
      <${Lines} lines=${lines} test=${test} json=${json} prefix=${prefix}
        now=${selected && lines.find((l) => l.id === selected)?.key} />
      ${shown.newer && loadButton('Load newer lines', () => shown.loadNewer())}<//></section>`;
}

// useEnterKey returns the key handler of the search field. Enter steps back and Shift-Enter forward. If there is no
// match yet, the step waits for the first one.
function useEnterKey(step, hasMatches, redraw) {
  const pending = useRef(0);
  useLayoutEffect(() => {
    if (!pending.current || !hasMatches) return;
    step(pending.current);
    pending.current = 0;
  });
  return (e) => {
    if (e.key !== 'Enter') return;
    pending.current = e.shiftKey ? 1 : -1;
    redraw();
  };
}

// describeNoMatch returns the sentence for a search that has ended without a match.
const describeNoMatch = (/** @type {Range} */ { older }, /** @type {string[]} */ gaps) =>
  (older || gaps.length ? 'No line matches in what was searched.' : 'No line matches.');

// summary returns the number of matches and the progress of the search.
function summary({ lines, ready, error, older, searchedSince = 0 }, index) {
  const count = `${index < 0 ? '' : `${index + 1} of `}${lines.length} lines`;
  if (error || (ready && !older)) return count;
  return `${count}${searchedSince ? ` since ${formatTime(searchedSince)}` : ' so far'}${ready ? '' : '…'}`;
}
