// This module has the parts of the log viewer: a pane that follows the end of the log until the user
// scrolls up, and the controls above it.
import { Component, useLayoutEffect, useMemo, useReducer, useRef, useState } from './vendor/standalone.module.js';
import { html, Button, Search, Memo, Toggle } from './ui.js';
import { updateQuery } from './router.js';
import { useStore } from './store.js';
import { markMatches, stripAnsi, prettyJSON, parseAnsi } from './ansi.js';
import { levelOf } from './logmarks.js';

// drawDelay is the time in ms for which new lines are batched before they are drawn.
export const drawDelay = 250;
// typingDelay is the time in ms for which a search waits, because the user may still be typing.
export const typingDelay = 250;
// retryInterval is the time in ms between attempts to reopen a log that cannot be followed.
export const retryInterval = 1000;
// maxLines is the number of lines kept while a log is followed. Twice as many are kept while it is paused.
export const maxLines = 4000;

const escapeRegExp = (text) => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');

/** @typedef {{ find?: string, regex?: string, matchcase?: string }} Terms */

const expressionOf = (/** @type {Terms} */ { find, regex }) => (regex ? find : escapeRegExp(find));

// nodePattern returns the RE2 expression with which the nodes search, or '' if there is no text to find.
export const nodePattern = (/** @type {Terms} */ terms) =>
  (terms.find ? `(?${terms.matchcase ? '-i' : 'i'})${expressionOf(terms)}` : '');

// searchPattern returns the expression that highlights matches. It returns null if there is no text to find, or if it
// is not a valid regular expression in JavaScript.
export function searchPattern(/** @type {Terms} */ terms) {
  try { return terms.find ? new RegExp(expressionOf(terms), terms.matchcase ? 'g' : 'gi') : null; } catch { return null; }
}

const Line = ({ line, test, json, now, prefix }) => html`<div class=${`l ${line.channel}${now ? ' now' : ''}${line.mark
  ? ' mark' : ''}`} id=${line.key} data-level=${levelOf(line.text) || null}>${prefix?.(line)}${
  markMatches(parseAnsi(json ? prettyJSON(line.text) : line.text), test)
    .map((s) => html`<${s.hit ? 'mark' : 'span'} class=${s.kind} style=${s.color
      ? { color: `color-mix(in oklab, ${s.color}, var(--text) 60%)` } : null}>${s.text}<//>`)}${'\n'}</div>`;

const StartMark = ({ line }) => html`<div class="started" id=${line.key}>${line.text}</div>`;

// A Block is a group of lines that is redrawn and laid out only when they change. This keeps
// the cost of new lines independent of the length of the log.
class Block extends Component {
  shouldComponentUpdate({ lines, ...rest }) {
    return lines.length !== this.props.lines.length || lines.some((l, i) => l !== this.props.lines[i])
      || Object.keys(rest).some((k) => rest[k] !== this.props[k]);
  }

  render({ lines, now, ...rest }) {
    return lines.map((l) => html`<${Memo} key=${l.key} draw=${l.started ? StartMark : Line} line=${l}
      now=${l.key === now} ...${rest} />`);
  }
}

// HighlightedBlock highlights matches only while its lines are near the visible ones. Otherwise each key that is
// typed into the search field would redraw the whole log.
function HighlightedBlock({ test, ...rest }) {
  const ref = useRef(null);
  const [isNear, setNear] = useState(false);
  useLayoutEffect(() => {
    const observer = new IntersectionObserver((changes) => setNear(changes.at(-1).isIntersecting),
      { root: ref.current.parentNode, rootMargin: '50% 0px' });
    observer.observe(ref.current);
    return () => observer.disconnect();
  }, []);
  return html`<div class="block" ref=${ref}><${Block} test=${isNear ? test : null} ...${rest} /></div>`;
}

// Lines draws log lines in blocks. Each line is randomly chosen, once, to begin a block or not. Blocks
// therefore stay the same when lines are added or removed at either end.
export function Lines({ lines, ...rest }) {
  const blocks = [];
  for (const l of lines) {
    if ((l.begins ??= Math.random() < 1 / 40) || !blocks.length) blocks.push([]);
    blocks.at(-1).push(l);
  }
  return blocks.map((b) => html`<${HighlightedBlock} key=${b[0].key} lines=${b} ...${rest} />`);
}

const sizeOf = (pane) => `${pane.clientWidth} ${pane.clientHeight}`;

// Scroll holds the scroll state of a pane. The view supplies two callbacks: isBehind reports whether the pane
// lacks the newest lines, and reload fetches them.
class Scroll {
  ref = { current: null };
  isFollowing = true;
  unseenLines = 0; // This counts the lines that arrived since the user paused.
  isBehind = () => false;
  reload = () => {};
  // anchor is the line to keep in place at the next draw, as { id, height }, or null.
  anchor = null;
  // lastTop and lastSize are the position and the size of the pane after the latest draw or scroll.
  lastTop = 0;
  lastSize = '';
  drawTimer = 0;

  constructor(draw) { this.draw = draw; }

  // onLinesAdded counts new lines and schedules a redraw.
  onLinesAdded(count) {
    if (!this.isFollowing) this.unseenLines += count;
    this.drawTimer ||= setTimeout(() => { this.drawTimer = 0; this.draw(); }, drawDelay);
  }

  follow(on) {
    this.isFollowing = on;
    if (on) this.unseenLines = 0;
    if (on && this.isBehind()) this.reload();
    this.draw();
  }

  // keepPosition keeps the first visible line in place during the next draw.
  keepPosition() {
    if (!this.ref.current) return;
    const { top } = this.ref.current.getBoundingClientRect();
    const first = (list) => [...list].find((e) => e.getBoundingClientRect().bottom > top);
    const line = first(first(this.ref.current.querySelectorAll('.block'))?.children || []);
    this.anchor = line && { id: line.id, height: line.getBoundingClientRect().bottom - top };
  }

  // centre puts a line in the middle of the pane at the next draw.
  centre(id) { this.anchor = { id, height: this.ref.current?.clientHeight / 2 }; }

  afterDraw() {
    const p = this.ref.current;
    const line = this.anchor && document.getElementById(this.anchor.id);
    if (line) p.scrollTop += line.getBoundingClientRect().bottom - p.getBoundingClientRect().top - this.anchor.height;
    this.anchor = null;
    this.afterLayout();
  }

  afterLayout() {
    const p = this.ref.current;
    if (this.isFollowing) p.scrollTop = p.scrollHeight;
    this.lastTop = p.scrollTop;
    this.lastSize = sizeOf(p);
  }

  // onScroll pauses or resumes following. It ignores movements that a draw or a resize has caused.
  onScroll = () => {
    const p = this.ref.current;
    if (!p || sizeOf(p) !== this.lastSize) return;
    const distance = p.scrollTop - this.lastTop;
    const isAtEnd = p.scrollHeight - p.scrollTop - p.clientHeight < 8;
    this.lastTop = p.scrollTop;
    if (this.isFollowing && distance < 0 && !isAtEnd) this.follow(false);
    else if (!this.isFollowing && distance > 0 && isAtEnd && !this.isBehind()) this.follow(true);
  };

  // onWheel pauses at once, so that the next draw does not undo the start of a smooth scroll.
  onWheel = (e) => {
    if (this.isFollowing && -e.deltaY > Math.abs(e.deltaX) && this.lastTop > 0) this.follow(false);
  };
}

/** @returns {Scroll} */
export function useScroll() {
  const [, redraw] = useReducer((n) => n + 1, 0);
  return useMemo(() => new Scroll(redraw), []);
}

export function Pane({ scroll, kind = '', onClick, children }) {
  useLayoutEffect(() => {
    const sizes = new ResizeObserver(() => scroll.afterLayout());
    sizes.observe(scroll.ref.current);
    return () => { sizes.disconnect(); clearTimeout(scroll.drawTimer); };
  }, []);
  useLayoutEffect(() => scroll.afterDraw());
  return html`<div class="pane ${kind}" ref=${scroll.ref} onScroll=${scroll.onScroll} onWheel=${scroll.onWheel}
    onClick=${onClick} role="log" aria-live="off" aria-label="Lines" tabindex="0">${children}</div>
    ${scroll.unseenLines > 0 && html`<button type="button" class="b primary fresh" onClick=${() => scroll.follow(true)}>
      ${scroll.unseenLines} new lines</button>`}`;
}

// NoStreamWarning explains that no new lines arrive because this tab has no event stream.
export function NoStreamWarning() {
  const { connection } = useStore('connection');
  return connection === 'polling'
    && html`<p class="note warn">Live updates are paused in this tab. Click the page to resume them.</p>`;
}

// QueryToggle is a toggle button whose state is stored in the URL.
export const QueryToggle = ({ query, name, children }) =>
  html`<${Toggle} on=${query[name]} onClick=${() => updateQuery({ [name]: query[name] ? '' : '1' })}>${children}<//>`;

const periods = [{ label: 'Last hour', hours: 1 }, { label: 'Last day', hours: 24 }];

// localTimeAgo returns the value of a datetime-local field for a time some hours ago.
function localTimeAgo(/** @type {number} */ hours) {
  const then = new Date(Date.now() - hours * 3600e3);
  return new Date(then.getTime() - then.getTimezoneOffset() * 60e3).toISOString().slice(0, 19);
}

// useMenu returns whether the toolbar's menu is open, and its setter. Escape and a click elsewhere close the menu.
function useMenu() {
  const [isOpen, setOpen] = useState(false);
  useLayoutEffect(() => {
    const listeners = new AbortController();
    const options = { signal: listeners.signal, capture: true };
    if (isOpen) {
      document.addEventListener('keydown', (e) => e.key === 'Escape' && setOpen(false), options);
      document.addEventListener('click', (e) => /** @type {Element} */ (e.target).closest('.more') || setOpen(false),
        options);
    }
    return () => listeners.abort();
  }, [isOpen]);
  return { isOpen, setOpen };
}

// Controls is the toolbar above a pane. Its menu holds the rarely used controls and those passed in more.
export function Controls({ scroll, query, lines, onFind, onKeyDown, onTime, more, children }) {
  const { isOpen, setOpen } = useMenu();
  const setRange = (range) => { updateQuery(range); onTime?.(); };
  const when = (name, label) => html`<label class="choice"><span>${label}</span><input type="datetime-local" step="1"
    value=${query[name] || ''} onChange=${(e) => setRange({ [name]: e.target.value })} /></label>`;
  const hasRange = Boolean(query.since || query.until);
  return html`<div class="acts controls">${children}
    <${Search} label="Find in the log" placeholder="Find" value=${query.find || ''} main onKeyDown=${onKeyDown}
      onInput=${(v) => { onFind?.(); updateQuery({ find: v }); }} />
    <${Toggle} on=${scroll.isFollowing} name="follow" onClick=${() => scroll.follow(!scroll.isFollowing)}>Follow<//>
    <button type="button" class="b more" aria-expanded=${String(isOpen)} onClick=${() => setOpen(!isOpen)}>
      ${hasRange ? 'Time range' : 'More'}</button></div>
    <div class="acts more" hidden=${!isOpen}>${periods.map(({ label, hours }) => html`<${Button} label=${label}
        onClick=${() => setRange({ since: localTimeAgo(hours), until: '' })} />`)}
      ${when('since', 'From')}${when('until', 'To')}
      ${hasRange && html`<${Button} label="Any time" onClick=${() => updateQuery({ since: '', until: '' })} />`}
      <${Toggle} on=${!query.nowrap} name="wrap" onClick=${() =>
        updateQuery({ nowrap: query.nowrap ? '' : '1' })}>Wrap<//><${QueryToggle} query=${query} name="json">JSON<//>
      <${Button} label="Copy" onClick=${() =>
        copyToClipboard(lines.map((l) => (l.name ? `${l.name} | ` : '') + stripAnsi(l.text)).join('\n'))} />
    ${more}</div>`;
}

// copyToClipboard also works over plain HTTP, where navigator.clipboard does not exist.
function copyToClipboard(text) {
  if (navigator.clipboard) { navigator.clipboard.writeText(text); return; }
  const t = document.body.appendChild(document.createElement('textarea'));
  t.value = text;
  t.select();
  document.execCommand('copy');
  t.remove();
}
