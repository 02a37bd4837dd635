// This module is the entry point. It draws the header, and selects the page for the URL.
import { html, render, useLayoutEffect } from './vendor/standalone.module.js';
import { Button, Icon, State, Search, plural } from './ui.js';
import { isStale, listen, start, state, useStore, nick } from './store.js';
import { useRoute, currentRoute, navigate, pagePath } from './router.js';
import { areProblemsKnown, awaitedNames, countStates, failures, readOnly, subjectOf } from './facts.js';
import { ConnectionBanner, ConnectionLamp } from './connection.js';
import { Menu, toggleMenu } from './menu.js';
import { Notices } from './notices.js';
import { Dialogs } from './dialog.js';
import { Reasons } from './ops.js';
import { OverviewPage } from './pages/overview.js';
import { ServicesPage } from './pages/services.js';
import { NodePage } from './pages/nodes.js';
import { ProcessesPage } from './pages/processes.js';
import { ApplicationPage } from './pages/application.js';
import { ProcessPage } from './pages/process.js';
import { LogsPage } from './pages/logs.js';
import { ComparePage } from './pages/compare.js';
import { HistoryPage } from './pages/history.js';
import { ConflictsPage, RulesPage } from './pages/rules.js';
import { SetsPage } from './pages/sets.js';
import { TokensPage } from './pages/tokens.js';
import { WhatIfPage } from './pages/whatif.js';
import { HelpPage, Palette, applyTheme, beep, isDark, togglePalette, saveSetting, settings } from './pages/help.js';

const pages = {
  '': [OverviewPage, 'Overview'], processes: [ProcessesPage, 'Processes'], nodes: [NodePage, 'Node'],
  apps: [ApplicationPage, 'Application'], conflicts: [ConflictsPage, 'Conflicts'], services: [ServicesPage, 'Services'],
  logs: [LogsPage, 'Logs'], compare: [ComparePage, 'Compare'], events: [HistoryPage, 'History'],
  history: [HistoryPage, 'History'], rules: [RulesPage, 'Rules'], whatif: [WhatIfPage, 'What if'],
  sets: [SetsPage, 'Sets'], tokens: [TokensPage, 'Tokens'], help: [HelpPage, 'Help'],
};

function Page() {
  const route = useRoute();
  const [View] = route.page === 'processes' && route.args.length ? [ProcessPage] : pages[route.page] || pages[''];
  useLayoutEffect(updateAlarm);
  return html`<${NoMajorityBanner} /><${View} key=${[route.page, ...route.args.slice(0, 2)]
    .join('/')} ...${route} />`;
}

let iconColour = '';
let lastFailureCount = Infinity; // The initial value keeps failures that exist at page load from causing a beep.
let failedNames = new Set();

// countRetries returns the number of failed processes that are starting again. The cluster tries a failed start on
// each node in turn, and these attempts must cause only one beep.
/** @param {Set<string>} troubled The names that count as problems already. */
function countRetries(troubled) {
  const retries = new Set([...state.processes.values()].filter((p) => !['RUNNING', 'STOPPED'].includes(p.state)).map(subjectOf)
    .filter((name) => failedNames.has(name) && !troubled.has(name)));
  failedNames = new Set([...troubled, ...retries]);
  return retries.size;
}

// updateAlarm shows the number of failures in the title and the favicon, where they are visible from other
// tabs. It beeps when the number grows.
function updateAlarm() {
  const { page, args } = currentRoute();
  const troubled = new Set(failures().map((w) => w.name || w.key));
  const bad = troubled.size;
  const unresolved = bad + countRetries(troubled);
  if (unresolved > lastFailureCount) beep();
  if (state.problems.known) lastFailureCount = unresolved;
  const subject = page === 'processes' && args.length ? args.filter((x, i) => x !== args[i - 1]).join(':')
    : args[0] || pages[page]?.[1] || 'Overview';
  const tab = page === 'nodes' && args[1] ? ` ${args[1]}` : '';
  const mark = isStale() ? '(?) ' : bad ? `(${bad}!) ` : '';
  document.title = `${mark}${subject}${tab} · ${state.cluster.name || 'Supvisors'}`;
  const calm = awaitedNames().length || state.cluster.no_majority ? '%234263d7' : '%232e7d32';
  const colour = bad && !isStale() ? '%23c62828' : areProblemsKnown() ? calm : '%23888';
  if (iconColour === colour) return;
  iconColour = colour;
  let link = /** @type {HTMLLinkElement} */ (document.querySelector('link[rel~=icon]'));
  if (!link) document.head.append(link = Object.assign(document.createElement('link'), { rel: 'icon' }));
  link.type = 'image/svg+xml';
  link.href = `data:image/svg+xml,<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><circle cx="8" cy="8" r="7" fill="${colour}"/>${bad ? '<path d="M8 3v6M8 11v2" stroke="white" stroke-width="2"/>' : ''}</svg>`;
}

function NoMajorityBanner() {
  useStore('cluster');
  return state.cluster.no_majority
    ? html`<p class="note bad" role="alert">Exclusive processes cannot run here: ${state.cluster.no_majority}.</p>`
    : null;
}

const skipTo = (e, selector) => {
  e.preventDefault();
  (document.querySelector(selector) || document.querySelector('main h1'))?.focus();
};

function Header() {
  useStore('cluster', 'connection', 'settings');
  const { page, args } = useRoute();
  const { cluster } = state;
  const c = countStates();
  const problems = failures().length;
  const down = [...state.health.values()].filter((word) => word === 'down').length;
  let alarm = null;
  if (isStale()) alarm = ['what', 'idle', 'unknown'];
  else if (cluster.no_majority) alarm = ['cross', 'bad', 'no majority'];
  else if (problems && down) alarm = ['cross', 'bad', `${plural(down, 'app')} down`];
  else if (problems) alarm = ['alert', 'warn', 'degraded'];
  else if (!areProblemsKnown()) alarm = ['what', 'idle', 'unknown'];
  else if (awaitedNames().length) alarm = ['half', 'busy', 'starting'];
  // The usual state of Supvisors says nothing about health, so a plain word takes its place.
  const isOperating = cluster.state === 'OPERATION';
  const count = (n, text, href, colour) => n > 0 && html`<a class="count ${colour}" href=${href}>${text}</a>`;
  return html`<a class="skip" href="#main" onClick=${(e) => skipTo(e, 'main h1')}>Skip to the content</a>
    <a class="skip" href="#main" onClick=${(e) =>
      skipTo(e, 'main .acts :is(a,button,input,select), main .tools :is(a,button)')}>Skip to the actions</a>
    <${ConnectionBanner} />
    <button type="button" class="b bare burger" aria-label="Menu" onClick=${() => toggleMenu()}><${Icon}
      name="menu" /></button>
    <a class="name" href="ui/">${cluster.icon ? html`<img src=${cluster.icon} alt="" height="22" />`
      : html`<${Icon} name="layers" />`}
    <b class="cut">${cluster.name || 'Supvisors'}</b></a>
    <span class="pill" hidden=${isOperating}><${State} word=${cluster.state} kind=${alarm} /></span>
    ${isOperating && html`<span class="pill"><${State} word=${cluster.state} kind=${alarm}
      as=${alarm?.[2] || 'healthy'} /></span>`}
    ${cluster.clustered && html`<span class="master"><${Icon} name="star" />
      ${cluster.master ? `Master ${nick(cluster.master)}` : 'no Master'}</span>`}
    <div class="counts">${count(problems, plural(problems, 'problem'), 'ui/', 'bad')}
    ${count(c.failed, `${c.failed} failed`, 'ui/processes?state=failed', 'bad')}
    ${count(c.flapping, `${c.flapping} flapping`, 'ui/processes?state=FLAPPING', 'warn')}
    ${count(c.unhealthy, `${c.unhealthy} unhealthy`, 'ui/processes?state=UNHEALTHY', 'warn')}
    ${count(c.starting, `${c.starting} starting`, 'ui/processes?state=starting', 'busy')}
      ${count(c.lost, `${plural(c.lost, 'node')} lost`, 'ui/?view=nodes', 'bad')}
      ${count(c.conflicts, plural(c.conflicts, 'conflict'), 'ui/conflicts', 'warn')}</div>
    ${(page !== 'processes'
      || args.length > 0)
      && html`<form role="search"
        onSubmit=${(e) => { e.preventDefault(); navigate(pagePath(['processes'],
          { q: e.target.elements[0].value })); }}><${Search} label="Find a process" value=""
          onInput=${() => {}} /></form>`}
    ${readOnly && html`<span class="pill">read only</span>`}<${ConnectionLamp} />
    <${Button} bare icon="search" label="Commands (Ctrl-K)" onClick=${togglePalette} />
    <${Button} bare icon=${settings.sound === 'on' ? 'loud' : 'mute'} label=${settings.sound === 'on' ? 'Mute the alarm'
      : 'Play a sound on failure'} onClick=${() => saveSetting('sound', settings.sound === 'on' ? 'off' : 'on')} />
    <${Button} bare icon="theme" label=${isDark() ? 'Light theme' : 'Dark theme'} onClick=${() =>
      saveSetting('theme', isDark() ? 'light' : 'dark')} />`;
}

function Root() {
  useStore('cluster', 'connection');
  if (!state.ready) return null;
  return html`<${Page} />`;
}

// mountPoint returns the emptied element with the given id. It creates the element if the page lacks it.
function mountPoint(tag, id) {
  let e = document.getElementById(id);
  if (!e) {
    e = Object.assign(document.createElement(tag), { id });
    document.body.append(e);
  }
  e.replaceChildren();
  return e;
}

applyTheme();
start();
const unsubscribe = listen(['cluster'], () => {
  unsubscribe();
  document.querySelector('body > .skip')?.remove(); // Header draws its own skip links.
  render(html`<${Header} />`, mountPoint('header', 'top'));
  render(html`<${Menu} />`, mountPoint('nav', 'nav'));
  render(html`<${Root} />`, mountPoint('main', 'main'));
  render(html`<${Notices} />`, mountPoint('div', 'toasts'));
  render(html`<${Dialogs} /><${Palette} /><${Reasons} />`, mountPoint('div', 'dialogs'));
});
