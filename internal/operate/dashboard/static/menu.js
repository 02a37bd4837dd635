// This module draws the menu. The pages for every day come first, and those that are seldom needed last.
import { html, Health, Icon, State } from './ui.js';
import { announceSignOut, state, useStore } from './store.js';
import { pagePath, useRoute } from './router.js';
import { countStates, currentUser, hasRules, isAdmin, isLost, nodeDisplayState } from './facts.js';
import { deployedNames, listApps } from './apps.js';

export const toggleMenu = (open) => document.documentElement.classList.toggle('menu', open);

const Item = ({ path, name, icon, isCurrent, children }) => html`<li>
  <a href=${pagePath(path)} aria-current=${isCurrent ? 'page' : null} onClick=${() => toggleMenu(false)}>
    <${Icon} name=${icon} /><span class="cut grow" title=${name}>${name}</span>${children}</a></li>`;

export function Menu() {
  useStore('cluster', 'sets', 'rollouts');
  const { page, args } = useRoute();
  const counts = countStates();
  const link = (path, name, icon, count = 0) => html`<${Item} path=${[path]} name=${name} icon=${icon}
    isCurrent=${(page === 'events' ? 'history' : page) === path && !args.length}>
    ${count > 0 && html`<span class="n muted">${count}</span>`}<//>`;
  const app = (/** @type {string} */ name) => html`<${Item} key=${name} path=${['apps', name]} name=${name} icon="box"
    isCurrent=${page === 'apps' && args[0] === name}><${Health} name=${name} /><//>`;
  const node = (/** @type {Doc.Node} */ n) => html`<${Item} key=${n.id} path=${['nodes', n.nick]} name=${n.nick}
    icon=${n.id === state.cluster.master ? 'star' : 'server'}
    isCurrent=${page === 'nodes' && [n.nick, n.id].includes(args[0])}>
    <${State} word=${nodeDisplayState(n)} kind=${isLost(n) ? ['cross', 'bad'] : null} />
    ${n.planned && html`<small class="by">${n.planned}</small>`}<//>`;
  return html`
    <ul>${link('', 'Overview', 'grid')}${link('processes', 'Processes', 'pulse', counts.all)}
      ${link('logs', 'Logs', 'log')}${link('history', 'History', 'clock')}</ul>
    <h2>Applications</h2>
    <ul class="many">${[...new Set([...listApps().map((a) => a.name), ...deployedNames()])].sort().map(app)}</ul>
    <h2>Nodes</h2>
    <ul class="many">${state.nodes.map(node)}</ul>
    <h2>Inspect</h2>
    <ul>${link('services', 'Services', 'globe')}${link('compare', 'Compare', 'chart')}
      ${hasRules() && html`${link('conflicts', 'Conflicts', 'alert', counts.conflicts)}
        ${link('rules', 'Rules', 'file')}${link('whatif', 'What if', 'fork')}`}</ul>
    <h2>Manage</h2>
    <ul>${state.sets.size > 0 && link('sets', 'Sets', 'layers')}${isAdmin && link('tokens', 'Tokens and users', 'key')}
      ${link('help', 'Help and settings', 'what')}</ul>
    ${currentUser.user && html`<ul class="account">
      <li class="me"><${Icon} name="user" /><span class="cut grow">${currentUser.user}: ${currentUser.may}</span></li>
      <li><a href="ui/api/signout" onClick=${announceSignOut}><${Icon} name="right" />Sign out</a></li></ul>`}`;
}
