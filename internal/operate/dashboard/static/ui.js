// This module has the small components, hooks and formatters that all pages use.
import { html, useLayoutEffect, useReducer, useRef, useState, Component } from './vendor/standalone.module.js';
import { listen, now, nick, findNode, useStore } from './store.js';
import { pagePath, updateQuery } from './router.js';
import { healthOf, isServing, readOnly, strategies, stateStyle } from './facts.js';

export { html };

const twoDigits = (n) => String(Math.floor(n)).padStart(2, '0');

export function formatTime(t) {
  const d = new Date(t * 1000);
  const hour = `${twoDigits(d.getHours())}:${twoDigits(d.getMinutes())}:${twoDigits(d.getSeconds())}`;
  const day = `${d.getFullYear()}-${twoDigits(d.getMonth() + 1)}-${twoDigits(d.getDate())}`;
  return new Date(now() * 1000).toDateString() === d.toDateString() ? hour : `${day} ${hour}`;
}

export function formatDuration(s) {
  if (s < 60) return `${Math.max(0, Math.floor(s))} s`;
  if (s < 3600) return `${Math.floor(s / 60)} m ${twoDigits(s % 60)} s`;
  if (s < 86400) return `${Math.floor(s / 3600)} h ${twoDigits((s % 3600) / 60)} m`;
  return `${Math.floor(s / 86400)} d ${twoDigits((s % 86400) / 3600)} h`;
}

export const percent = (v) => (v == null ? '–' : `${v < 10 ? v.toFixed(1) : Math.round(v)}%`);
export const megabytes = (v) => (v == null ? '–' : `${v < 10 ? v.toFixed(1) : Math.round(v)} MB`);
export const plural = (n, one, many = one + 's') => `${n} ${n === 1 ? one : many}`;
export const nodeNames = (ids) => ids.map(nick).join(', ');

// Each icon is an SVG path in a 16 x 16 box. A leading "F" marks a filled path.
const icons = {
  dot: 'FM8 3a5 5 0 1 1 0 10 5 5 0 1 1 0-10', half: 'M8 3a5 5 0 1 1 0 10 5 5 0 1 1 0-10V13',
  redo: 'M12.5 5.5A5 5 0 1 0 13 8M13 2.5v3.5h-3.5',
  square: 'M4 4h8v8H4z', check: 'M3 8.5l3.5 3.5L13 4.5', cross: 'M4 4l8 8M12 4l-8 8',
  what: 'M5.5 6a2.5 2.5 0 1 1 3.5 2.3q-1 .5-1 1.7M8 12.5v.5',
  alert: 'M8 2.5L14 13H2zM8 6.5v3M8 11v.5', start: 'FM5 3l8 5-8 5z', stop: 'FM4 4h8v8H4z', log: 'M3 4h10M3 8h10M3 12h6',
  pause: 'FM4 3h3v10H4zM9 3h3v10H9z',
  menu: 'M2 4h12M2 8h12M2 12h12', download: 'M8 2v8M4.5 7L8 10.5 11.5 7M3 13.5h10',
  theme: 'M8 2.5a5.5 5.5 0 1 1 0 11 5.5 5.5 0 1 1 0-11V13.5',
  star: 'FM8 2l1.8 3.9 4.2.5-3.1 2.9.8 4.2L8 11.4l-3.7 2.1.8-4.2L2 6.4l4.2-.5z',
  loud: 'M2 6h3l4-3v10L5 10H2zM11 6q2 2 0 4M13 4q4 4 0 8', mute: 'M2 6h3l4-3v10L5 10H2zM11.5 6.5l3 3M14.5 6.5l-3 3',
  search: 'M7 3a4 4 0 1 1 0 8 4 4 0 1 1 0-8M10 10l4 4', right: 'M6 4l4 4-4 4',
  undo: 'M5.5 3L2.5 6l3 3M2.5 6H10a3.5 3.5 0 0 1 0 7H6', scale: 'M9 2.5h4.5V7M7 13.5H2.5V9M13 3L3 13',
  grid: 'M2 2h4.5v4.5H2zM9.5 2H14v4.5H9.5zM2 9.5h4.5V14H2zM9.5 9.5H14V14H9.5z', pulse: 'M1.5 8H4l2-5 4 10 2-5h2.5',
  clock: 'M8 2a6 6 0 1 1 0 12A6 6 0 1 1 8 2M8 5v3l2 1.5', box: 'M8 1.5l6 3v7l-6 3-6-3v-7zM2 4.5l6 3 6-3M8 7.5v7',
  server: 'M2 2.5h12v11H2zM2 8h12M4.5 5.2H5M4.5 10.8H5', chart: 'M2 2v12h12M5 10l3-4 2 2 3.5-4',
  globe: 'M8 2a6 6 0 1 1 0 12A6 6 0 1 1 8 2q-5 6 0 12 5-6 0-12M2 8h12', file: 'M3 2h7l3 3v9H3zM6 8h4M6 11h4',
  fork: 'M8 14V9L3 3M8 9l5-6M3 6V3h3M13 6V3h-3', layers: 'M8 2l6 3.5L8 9 2 5.5zM2 10l6 3.5 6-3.5',
  key: 'M5 8a3 3 0 1 1 0 6 3 3 0 1 1 0-6M7.2 8.8L13.5 2.5M11.5 4.5l2 2',
  user: 'M8 2a2.8 2.8 0 1 1 0 5.6A2.8 2.8 0 1 1 8 2M2.5 14q.5-4 5.5-4t5.5 4',
};

export const Icon = ({ name }) => html`<svg class=${icons[name][0] === 'F' ? 'i f' : 'i'} viewBox="0 0 16 16"
  aria-hidden="true"><path
  d=${icons[name].replace('F', '')} /></svg>`;

// State shows the name of a state with its icon and colour.
export const State = ({ word, as = word, kind }) => {
  const [icon, colour] = kind || stateStyle(word);
  return html`<span class="st ${colour}"><${Icon} name=${icon} />${as}</span>`;
};

// Health shows the health of an application, such as "ok" or "degraded".
export const Health = ({ name }) => healthOf(name) && html`<${State} word=${healthOf(name)} />`;

// Button draws a button. If mutates is set, the button changes the cluster and is hidden from read-only users.
// If disabledBy gives a reason, the button is inactive and shows the reason, but can still get the focus.
export function Button({ icon, label, disabledBy, onClick, bare, danger, name, primary, mutates, hint }) {
  if (mutates && readOnly) return null;
  const kind = `b${bare ? ' bare' : ''}${danger ? ' danger' : ''}${primary ? ' primary' : ''}`;
  const title = disabledBy ? `${label}: ${disabledBy}` : bare ? label : null;
  return html`<button type="button" class=${kind} data-do=${name} aria-disabled=${disabledBy ? 'true' : null}
    title=${title}
    aria-label=${bare || disabledBy ? title : null} onPointerEnter=${hint} onClick=${(e) =>
      (disabledBy ? e.preventDefault() : onClick(e))}>
    ${icon && html`<${Icon} name=${icon} />`}${bare ? '' : html`<span>${label}</span>`}</button>`;
}

// Since shows the time elapsed since t. It updates itself every second without redrawing its parent.
export function Since({ t }) {
  const [, redraw] = useReducer((n) => n + 1, 0);
  useLayoutEffect(() => listen(['clock'], redraw), []);
  return t ? html`<span class="n" title=${formatTime(t)}>${formatDuration(now() - t)}</span>` : null;
}

export const NodeLink = ({ id, tab }) =>
  html`<a href=${pagePath(['nodes', findNode(id)?.nick || id, ...(tab ? [tab] : [])])}>${nick(id)}</a>`;
export const AppLink = ({ name }) => html`<a href=${pagePath(['apps', name])}>${name}</a>`;
export function processPath(name, query) {
  const [group, process = group] = name.split(':');
  return pagePath(['processes', group, process], query);
}
export const ProcessLink = ({ name, as = name, query }) => html`<a href=${processPath(name, query)}>${as}</a>`;

export const Empty = ({ children }) => html`<p class="empty">${children}</p>`;

// Panel is a box with a title. It shows more beside the title, and error if its data could not be loaded.
export const Panel = ({ title, more, error, children }) => html`<section class="panel" aria-label=${title}>
  <div class="row"><h2 class="grow">${title}</h2>${more}</div>
  ${error && html`<p class="note warn">${error}</p>`}${children}</section>`;

// Examples is a panel that lists commands or addresses, each given as [label, code].
export const Examples = ({ title, list }) => html`<${Panel} title=${title}><ul class="rows">${list.map(([label, code]) =>
  html`<li><div class="grow"><small>${label}</small><br /><code>${code}</code></div></li>`)}</ul><//>`;

/**
 * MissingRecords names the nodes that are down, in a view that reads the records of all nodes.
 * @param {{ what: string }} props
 */
export function MissingRecords({ what }) {
  const down = useStore('cluster').nodes.filter((n) => !isServing(n)).map((n) => n.nick);
  return down.length > 0 && html`<p class="note warn">${`The ${what} of ${down.join(', ')} are missing: `
    + `the ${down.length > 1 ? 'nodes are' : 'node is'} down.`}</p>`;
}

// Failure reports a request of useFetch that has failed.
export const Failure = ({ error, reload }) =>
  error && html`<p class="note bad" role="alert">${error} <${Button} label="Try again" onClick=${reload} /></p>`;

// NotFound replaces the page of an object that does not exist.
export const NotFound = ({ what, name, href = 'ui/' }) => html`<${Head} title=${name} />
  <${Empty}>There is no ${what} of this name. <a href=${href}>Show all</a><//>`;

// Head is the heading of a page, with its title, key facts and action buttons.
export const Head = ({ title, children, acts, kind = '' }) => html`<header class="head ${kind}" data-subject>
  <h1 tabindex="-1">${title}</h1><div class="facts">${children}</div>${acts && html`<div class="acts">${acts}</div>`}
</header>`;

export const Tabs = ({ label, tabs }) => html`<nav class="tabs" aria-label=${label}>${tabs.map(([name, href, on]) =>
  html`<a href=${href} aria-current=${on ? 'page' : null}>${name}</a>`)}</nav>`;

// Toggle is a button that switches an option on or off.
export const Toggle = ({ on, onClick, children, name, title }) =>
  html`<button type="button" class="b" aria-pressed=${String(!!on)} data-do=${name}
  title=${title} onClick=${onClick}>${children}</button>`;

export const Choice = ({ label, value, options, onChange }) => html`<label class="choice"><span>${label}</span>
  <select value=${value} onChange=${(e) => onChange(e.target.value)}>${options.map(([v, text = v]) =>
  html`<option value=${v} selected=${v === value}>${text}</option>`)}</select></label>`;

// NodeChoice selects one of the nodes on which a process is configured.
export function NodeChoice({ p, id }) {
  const isWide = useMedia(wide);
  const options = p.at.map((c) => [c.node, isWide ? `${nick(c.node)}: ${c.state}` : nick(c.node)]);
  return options.length > 1 && html`<${Choice} label="Node" value=${id} options=${options}
    onChange=${(v) => updateQuery({ node: nick(v) })} />`;
}

export const Strategy = ({ value, own, onChange }) => html`<${Choice} label="Strategy" value=${value}
  options=${Object.keys(strategies).map((k) => [k, k === own ? `${k} (default)` : k])}
  onChange=${onChange} /><span class="muted">${strategies[value]}</span>`;

export const optionsWithAll = (names) => [['', 'all'], ...names.map((n) => [n])];

export const Search = ({ label, placeholder = label, value, onInput, onKeyDown, main }) =>
  html`<input type="search" class="search" aria-label=${label} placeholder=${placeholder}
  value=${value} data-search=${main} spellcheck=${false} autocomplete="off" onInput=${(e) => onInput(e.target.value)}
    onKeyDown=${onKeyDown} />`;

export function Spark({ values, max, label }) {
  const top = Math.max(max || 0, ...values, 1e-9);
  const points = values.map((v, i) =>
    `${((i / Math.max(1, values.length - 1)) * 60).toFixed(1)},${(15 - (v / top) * 14).toFixed(1)}`).join(' ');
  return html`<svg class="spark" viewBox="0 0 60 16" role="img" aria-label=${label}><polyline
    points=${points} /></svg>`;
}

export const Bar = ({ value, label, kind = '' }) => html`<span class="bar ${kind}" role="img"
  aria-label=${`${label} ${Math.round(value)}%`} title=${`${label} ${Math.round(value)}%`}><span
  style=${{ width: `${Math.min(100, value)}%` }} /></span>`;

// Memo calls draw again only when one of its props has changed.
export class Memo extends Component {
  shouldComponentUpdate(next) {
    for (const k in next) if (k !== 'children' && next[k] !== this.props[k]) return true;
    return false;
  }

  render({ draw, ...rest }) { return draw(rest); }
}

// useFetch calls request whenever args or revision change. It drops late responses to earlier args. A response to an earlier
// revision is shown until a newer one arrives, because a crash loop may change the revision faster than the server responds.
/**
 * @param {() => Promise<any>} request
 * @param {unknown[]} args
 * @param {string} [revision]
 */
export function useFetch(request, args, revision) {
  const [got, set] = useState(/** @type {{ value?: any, error?: string }} */ ({}));
  const [tries, reload] = useReducer((n) => n + 1, 0);
  const requests = useRef({ sent: 0, superseded: 0 }).current;
  useLayoutEffect(() => () => { requests.superseded = requests.sent; }, [...args, tries]);
  useLayoutEffect(() => {
    const number = ++requests.sent;
    const show = (result) => {
      if (number <= requests.superseded) return;
      requests.superseded = number;
      set(result);
    };
    request().then((value) => show({ value }), (error) => show({ error: error.message }));
  }, [...args, tries, revision]);
  return { ...got, reload };
}

// useMedia reports whether a media query matches, and redraws the component when that changes.
export function useMedia(query) {
  const [, redraw] = useReducer((n) => n + 1, 0);
  useLayoutEffect(() => {
    const m = matchMedia(query);
    m.addEventListener('change', redraw);
    return () => m.removeEventListener('change', redraw);
  }, [query]);
  return matchMedia(query).matches;
}

export const wide = '(min-width: 721px)';

// Table draws a labelled table that scrolls sideways if it is too wide. On a narrow screen, each row becomes a
// block in which every cell is preceded by its column heading.
export function Table({ label, heads, children, kind = '' }) {
  const body = useRef();
  useLayoutEffect(() => {
    if (heads.length > 2) {
      for (const row of body.current.rows) {
        if (row.cells.length === heads.length) [...row.cells].forEach((cell, i) => { cell.dataset.head = heads[i]; });
      }
    }
  });
  return html`<div class="wide" tabindex="0" role="region" aria-label=${label}><table class="list ${kind}">
    <thead><tr>${heads.map((h) => html`<th scope="col">${h}</th>`)}</tr></thead>
    <tbody ref=${body}>${children}</tbody></table></div>`;
}
