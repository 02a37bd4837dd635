// This module has the keyboard shortcuts, the command palette, the user's settings and the help page.
import { html, useLayoutEffect, useRef, useState } from '../vendor/standalone.module.js';
import { Button, Choice, Head, State, Table, processPath } from '../ui.js';
import { nick, state, notify, useStore } from '../store.js';
import { navigate, pagePath } from '../router.js';
import { actionsOf, hasRules, isAdmin, isRestricted, meanings, readOnly, disabledReason,
  appDisabledReason } from '../facts.js';
import { listApps } from '../apps.js';
import { runAction } from '../jobs.js';

// Settings are stored in the browser's localStorage.
const loadSetting = (k, fallback) => {
  try { return localStorage.getItem('supvisors.' + k) || fallback; } catch { return fallback; }
};

export const settings = {
  theme: loadSetting('theme', 'system'),
  keys: loadSetting('keys', 'on'),
  sound: loadSetting('sound', 'off'),
};

export function saveSetting(k, v) {
  settings[k] = v;
  // If storage is unavailable, as in a private window, the setting lasts only for this page.
  try { localStorage.setItem('supvisors.' + k, v); } catch { /* ignored */ }
  applyTheme();
  if (k === 'sound' && v === 'on') beep(); // Browsers allow audio only after a click, so start it here.
  notify('settings');
}

let audio;

export function beep() {
  if (settings.sound !== 'on') return;
  audio ||= new AudioContext();
  const tone = audio.createOscillator();
  tone.connect(audio.destination);
  tone.start();
  tone.stop(audio.currentTime + 0.2);
}

export function applyTheme() {
  if (settings.theme === 'system') delete document.documentElement.dataset.theme;
  else document.documentElement.dataset.theme = settings.theme;
}

const dark = matchMedia('(prefers-color-scheme: dark)');
dark.addEventListener('change', () => notify('settings'));
export const isDark = () => (settings.theme === 'system' ? dark.matches : settings.theme === 'dark');

// A shortcut clicks an existing button, either in the focused row or for the object of the page.
const pageKeys = {
  m: 'ui/',
  n: 'ui/?view=nodes',
  a: 'ui/?view=apps',
  p: 'ui/processes',
  e: 'ui/history',
  c: 'ui/conflicts',
};
const actionKeys = { s: 'start', t: 'stop', r: 'restart', l: 'log', x: 'select', f: 'follow', w: 'wrap' };
let prefixTime = 0;

const main = () => document.getElementById('main');
const row = () => document.activeElement?.closest('[data-row]');

function moveFocus(by) {
  const rows = [...main().querySelectorAll('[data-row]')];
  const at = rows.indexOf(row());
  const next = rows[at < 0 ? 0 : Math.max(0, Math.min(rows.length - 1, at + by))];
  /** @type {HTMLElement} */ (next?.querySelector('th a, a'))?.focus();
  next?.scrollIntoView({ block: 'nearest' });
}

function onKeyDown(e) {
  const typing = e.target.closest?.('input:not([type=checkbox]), textarea, select');
  if ((e.ctrlKey || e.metaKey) && e.key === 'k') { e.preventDefault(); togglePalette(); return; }
  if (e.key === 'Escape' && typing) e.target.blur();
  if (typing || e.ctrlKey || e.metaKey || e.altKey || settings.keys === 'off'
    || document.querySelector('dialog[open]')) {
    return;
  }
  const k = e.key;
  if (performance.now() - prefixTime < 1500 && pageKeys[k]) {
    prefixTime = 0;
    navigate(pageKeys[k]);
  } else if (k === 'g') prefixTime = performance.now();
  else if (k === 'j' || k === 'k') moveFocus(k === 'j' ? 1 : -1);
  else if (k === '/') /** @type {HTMLElement} */ (main().querySelector('[data-search]')
    || document.querySelector('#top input'))?.focus();
  else if (k === ':') togglePalette();
  else if (k === '?') navigate('ui/help');
  else if (actionKeys[k]) /** @type {HTMLElement} */ ((row() || main()).querySelector(`[data-do="${actionKeys[k]}"]`)
    || (k === 'l' && main().querySelector('[data-do="log"]')))?.click();
  else return;
  e.preventDefault();
}

document.addEventListener('keydown', onKeyDown);

// The command palette lists every page, node, application and process, and the available actions.
let open = false;
export function togglePalette() { open = !open; notify('palette'); }
const closePalette = () => { open = false; notify('palette'); };

/** @returns {[string, string | (() => void)][]} */
function commands() {
  /** @type {[string, string | (() => void)][]} */
  const list = [['Overview', 'ui/'], ['Processes', 'ui/processes'], ['History', 'ui/history'], ['Services', 'ui/services'],
    ...(isAdmin ? [/** @type {[string, string]} */ (['Tokens', 'ui/tokens'])] : []), ['Help and settings', 'ui/help'],
    ['Switch the theme', () => saveSetting('theme', isDark() ? 'light' : 'dark')]];
  if (hasRules()) list.push(['Conflicts', 'ui/conflicts'], ['Rules', 'ui/rules'], ['What if', 'ui/whatif']);
  if (state.sets.size) list.push(['Sets', 'ui/sets']);
  for (const n of state.nodes) {
    list.push([`Node ${n.nick}`, pagePath(['nodes', n.nick])], [`Host of ${n.nick}`,
      pagePath(['nodes', n.nick, 'host'])]);
  }
  if (!isRestricted) for (const n of state.nodes) list.push([`Log of ${n.nick}`, pagePath(['nodes', n.nick, 'log'])]);
  for (const { name } of listApps()) list.push([`Application ${name}`, pagePath(['apps', name])]);
  for (const name of state.counts.keys()) {
    if (name.includes(':')) list.push([`Program ${name}`, pagePath(['apps', name.split(':')[0]])]);
  }
  for (const a of state.apps) {
    for (const k of ['start', 'stop', 'restart']) {
      if (!readOnly && !a.partial && !appDisabledReason(`${k}_application`, a)) {
        list.push([`${k[0].toUpperCase()}${k.slice(1)} application ${a.name}`,
          () => runAction({ action: `${k}_application`, target: a.name })]);
      }
    }
  }
  for (const p of state.processes.values()) {
    list.push([`Process ${p.name}`, processPath(p.name)], [`Log of ${p.name}`, processPath(p.name, { tab: 'log' })]);
    for (const k of actionsOf(p)) {
      if (!readOnly && !disabledReason(k, p)) {
        list.push([`${k[0].toUpperCase()}${k.slice(1)} ${p.name}`, () => runAction({ action: k, target: p.name })]);
      }
    }
  }
  return list;
}

// findCommands ranks commands by whole-word matches, then by shortness. For example, "stop web" finds the
// process before the application of the same name.
function findCommands(words) {
  const all = commands().map((c) => /** @type {const} */ ([c, c[0].toLowerCase()]))
    .filter(([, name]) => words.every((w) => name.includes(w)));
  if (!words.length) return all.map(([c]) => c);
  const misses = (name) => words.filter((w) => !name.split(/[\s:]/).includes(w)).length;
  return all.sort(([, a], [, b]) => misses(a) - misses(b) || a.length - b.length).map(([c]) => c);
}

export function Palette() {
  useStore('palette');
  return open && html`<${PaletteDialog} />`;
}

function PaletteDialog() {
  const ref = useRef();
  const [q, setQ] = useState('');
  const [at, setAt] = useState(0);
  useLayoutEffect(() => { ref.current.showModal(); }, []);
  useLayoutEffect(() => { ref.current.querySelector('[aria-selected=true]')?.scrollIntoView({ block: 'nearest' }); });
  const list = findCommands(q.toLowerCase().split(/\s+/).filter(Boolean)).slice(0, 50);
  const run = (c) => {
    ref.current.close();
    if (!c) return;
    if (typeof c[1] === 'string') navigate(c[1]);
    else c[1]();
  };
  const press = (e) => {
    const by = { ArrowDown: 1, ArrowUp: -1 }[e.key];
    if (by) setAt((at + by + list.length) % Math.max(1, list.length));
    else if (e.key === 'Enter') run(list[at]);
    else return;
    e.preventDefault();
  };
  return html`<dialog class="palette" ref=${ref} aria-label="Commands" onClose=${closePalette}><input type="search"
    role="combobox" aria-expanded="true" aria-controls="commands" aria-activedescendant=${`c${at}`}
      aria-label="Command" placeholder="Go to, start, stop…" autocomplete="off" value=${q}
      onInput=${(e) => { setQ(e.target.value); setAt(0); }} onKeyDown=${press} />
    <ul id="commands" role="listbox" aria-label="Commands">${list.map((c, i) => html`<li role="option" id=${`c${i}`}
      key=${c[0]} aria-selected=${String(i === at)} onClick=${() => run(c)}>${c[0]}</li>`)}</ul></dialog>`;
}

const shortcuts = [['/', 'filter or search'], ['j, k', 'next, previous row'], ['x', 'select the row'],
  ['s, t, r', 'start, stop, restart: the row, or the object of the page'], ['l', 'log'],
  ['f, w', 'follow, wrap a log'], ['g m, g n, g a', 'go to the map, the nodes, the applications'],
  ['g p, g e, g c', 'go to the processes, history, conflicts'], [': or Ctrl-K', 'all commands'], ['?', 'this page'],
  ['Escape', 'leave']];

export function HelpPage() {
  useStore('settings', 'cluster');
  const { version, clustered, self } = state.cluster;
  const clusterButton = (action, label) =>
    html`<${Button} mutates label=${label} danger onClick=${() => runAction({ action })} />`;
  return html`<${Head} title="Help and settings" acts=${html`<${Choice} label="Theme" value=${settings.theme}
    options=${[['system', 'system'], ['light', 'light'], ['dark', 'dark']]} onChange=${(v) =>
      saveSetting('theme', v)} />
      <${Choice} label="Single-key shortcuts" value=${settings.keys} options=${[['on', 'on'], ['off', 'off']]}
      onChange=${(v) => saveSetting('keys', v)} />
      <${Choice} label="Sound on failure" value=${settings.sound} options=${[['off', 'off'], ['on', 'on']]}
      onChange=${(v) => saveSetting('sound', v)} />`}><span>Supvisors ${version}, served by ${nick(self)}</span><//>
    <div class="columns"><section><h2>Keyboard</h2><${Table} label="Shortcuts" heads=${['Key', 'Action']}>
    ${shortcuts.map(([k, v]) => html`<tr><th scope="row"><kbd>${k}</kbd></th><td>${v}</td></tr>`)}<//></section>
    <section><h2>States</h2><${Table} label="States of processes" heads=${['State', 'Meaning']}>${Object.entries(meanings)
      .map(([k, v]) => html`<tr><th scope="row"><${State} word=${k} /></th><td>${v}</td></tr>`)}<//></section></div>
    <h2>APIs</h2><ul><li><a href="metrics" target="_blank">Metrics</a> for Prometheus</li>
    <li><a href="swagger/" target="_blank">REST interface</a> with its description</li>
      <li><a href="ui/api/snapshot"
      target="_blank">ui/api/snapshot</a>: the state of this page as JSON; ui/api/stream sends its changes</li></ul>
    ${clustered && !readOnly && !isRestricted && html`<h2>Cluster actions</h2>
      <div class="acts">${clusterButton('restart_sequence', 'Restart the start sequence')}
      ${isAdmin && [clusterButton('restart_cluster', 'Restart the cluster'),
        clusterButton('shutdown_cluster', 'Shut down the cluster')]}
      ${isAdmin && state.cluster.state === 'SYNCHRONIZATION'
        && clusterButton('end_sync', 'End the synchronization')}</div>`}`;
}
