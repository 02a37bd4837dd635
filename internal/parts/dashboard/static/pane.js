// What all views of logs have in common: a pane of lines that stays at its end until the reader scrolls up, and the row of controls above it.
import { Component, useLayoutEffect, useMemo, useReducer } from './vendor/standalone.module.js';
import { html, Act, Search, Still, Toggle } from './ui.js';
import { view } from './router.js';
import { useStore } from './store.js';
import { marked, plain, pretty, spans } from './ansi.js';

// pause is how long new lines are gathered before they are drawn, in ms.
export const pause = 250;

export const literal = (text) => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');

// pattern marks on the page what the node finds; null for what a browser understands otherwise.
export function pattern(q, regex) {
  try { return q ? new RegExp(regex ? q : literal(q), 'gi') : null; } catch { return null; }
}

const Line = ({ line, test, json, now, prefix }) => html`<div class=${`l ${line.channel}${now ? ' now' : ''}${line.mark ? ' mark' : ''}`} id=${line.key}>${prefix?.(line)}${
  marked(spans(json ? pretty(line.text) : line.text), test).map((s) => html`<${s.hit ? 'mark' : 'span'} class=${s.kind} style=${s.color ? { color: `color-mix(in oklab, ${s.color}, var(--text) 60%)` } : null}>${s.text}<//>`)}${'\n'}</div>`;

// A Block is drawn only if its lines change, and the browser lays it out only if it is on the screen. So new lines cost the same in a long log as in a short one.
class Block extends Component {
  shouldComponentUpdate({ lines, ...rest }) {
    return lines.length !== this.props.lines.length || lines.some((l, i) => l !== this.props.lines[i]) || Object.keys(rest).some((k) => rest[k] !== this.props[k]);
  }

  render({ lines, now, ...rest }) {
    return html`<div class="block" style=${{ containIntrinsicHeight: `auto ${lines.length * 19}px` }}>${
      lines.map((l) => html`<${Still} key=${l.key} draw=${Line} line=${l} now=${l.key === now} ...${rest} />`)}</div>`;
  }
}

// Lines draws lines. Chance decides once for each line whether it begins a block: blocks then stay as they are when lines come or go at either end.
export function Lines({ lines, ...rest }) {
  const blocks = [];
  for (const l of lines) {
    if ((l.begins ??= Math.random() < 1 / 40) || !blocks.length) blocks.push([]);
    blocks.at(-1).push(l);
  }
  return blocks.map((b) => html`<${Block} key=${b[0].key} lines=${b} ...${rest} />`);
}

// hold brings the lower end of a line to a height of the pane. Those around it get their true height when they are drawn, so that it takes some frames.
function hold(pane, line, height, frames = 5) {
  if (!line.isConnected) return;
  pane.scrollTop += line.getBoundingClientRect().bottom - pane.getBoundingClientRect().top - height;
  if (frames) requestAnimationFrame(() => hold(pane, line, height, frames - 1));
}

// Scroll is where the reader is in a pane. The view sets behind, while the pane lacks the newest lines, and reload, which fetches them.
class Scroll {
  ref = { current: null };
  follows = true;
  fresh = 0; // lines that came since the reader paused
  behind = () => false;
  reload = () => {};
  held = null; // a line, and the height of the pane at which its lower end is to be
  touched = -1e9;
  due = 0;

  constructor(draw) { this.draw = draw; }

  // added has new lines drawn soon.
  added(count) {
    if (!this.follows) this.fresh += count;
    this.due ||= setTimeout(() => { this.due = 0; this.draw(); }, pause);
  }

  follow(on) {
    this.follows = on;
    this.touched = -1e9;
    if (on) this.fresh = 0;
    if (on && this.behind()) this.reload();
    this.draw();
  }

  // stay keeps the first line on the screen where it is at the next drawing.
  stay() {
    const { top } = this.ref.current.getBoundingClientRect();
    const first = (list) => [...list].find((e) => e.getBoundingClientRect().bottom > top);
    const line = first(first(this.ref.current.querySelectorAll('.block'))?.children || []);
    this.held = line && { id: line.id, height: line.getBoundingClientRect().bottom - top };
  }

  centre(id) { this.held = { id, height: this.ref.current.clientHeight / 2 }; }

  drawn() {
    const p = this.ref.current;
    const line = this.held && document.getElementById(this.held.id);
    if (line) hold(p, line, this.held.height);
    else if (this.follows) p.scrollTop = p.scrollHeight;
    this.held = null;
  }

  // Only a hand pauses: the height of lines that have not been on the screen is an estimate, so that the end itself moves.
  hand = () => { this.touched = performance.now(); };

  scrolled = () => {
    const p = this.ref.current;
    if (p.scrollHeight - p.scrollTop - p.clientHeight < 8) {
      if (!this.follows && !this.behind()) this.follow(true);
    } else if (this.follows) {
      if (performance.now() - this.touched < 1000) this.follow(false);
      else p.scrollTop = p.scrollHeight;
    }
  };
}

/** @returns {Scroll} */
export function useScroll() {
  const [, again] = useReducer((n) => n + 1, 0);
  return useMemo(() => new Scroll(again), []);
}

export function Pane({ scroll, kind = '', onClick, children }) {
  useLayoutEffect(() => {
    const sizes = new ResizeObserver(() => scroll.drawn());
    sizes.observe(scroll.ref.current);
    return () => { sizes.disconnect(); clearTimeout(scroll.due); };
  }, []);
  useLayoutEffect(() => scroll.drawn());
  return html`<div class="pane ${kind}" ref=${scroll.ref} onScroll=${scroll.scrolled} onWheel=${scroll.hand} onTouchMove=${scroll.hand} onKeyDown=${scroll.hand} onPointerDown=${scroll.hand}
    onClick=${onClick} role="log" aria-live="off" aria-label="Lines" tabindex="0">${children}</div>
    ${scroll.fresh > 0 && html`<button type="button" class="b primary fresh" onClick=${() => scroll.follow(true)}>${scroll.fresh} new lines</button>`}`;
}

// Stale says why no line can come.
export function Stale() {
  const { lamp } = useStore('lamp');
  return lamp === 'polling' && html`<p class="note warn">New lines do not come: this tab has no stream of events. Click in it to get one.</p>`;
}

// Flip is a switch that is kept in the address.
export const Flip = ({ query, name, children }) => html`<${Toggle} on=${query[name]} onClick=${() => view({ [name]: query[name] ? '' : '1' })}>${children}<//>`;

// Controls is the one row above a pane. What is seldom needed is in a menu, with more of the view.
export function Controls({ scroll, query, lines, onFind, onKeyDown, onTime, more, children }) {
  const when = (name, label) => html`<label class="choice"><span>${label}</span><input type="datetime-local" step="1" value=${query[name] || ''}
    onChange=${(e) => { view({ [name]: e.target.value }); onTime?.(); }} /></label>`;
  return html`<div class="acts controls">${children}
    <${Search} label="Find in the log" value=${query.find || ''} main onKeyDown=${onKeyDown} onInput=${(v) => { onFind?.(); view({ find: v }); }} />
    <${Toggle} on=${scroll.follows} name="follow" onClick=${() => scroll.follow(!scroll.follows)}>Follow<//>
    <details class="more"><summary class="b">${query.since || query.until ? 'Time range' : 'More'}</summary><div class="acts">${when('since', 'From')}${when('until', 'To')}
      <${Toggle} on=${!query.nowrap} name="wrap" onClick=${() => view({ nowrap: query.nowrap ? '' : '1' })}>Wrap<//><${Flip} query=${query} name="json">JSON<//>
      <${Act} label="Copy" onClick=${() => copy(lines.map((l) => (l.name ? `${l.name} | ` : '') + plain(l.text)).join('\n'))} />${more}</div></details></div>`;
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
