// This module shows in the header whether the page is current, and what to do if it is not.
import { html, State, formatDuration, formatTime } from './ui.js';
import { nick, now, state, useStore } from './store.js';
import { root } from './router.js';
import { isServing } from './facts.js';

const maxOtherNodes = 5;

/** @type {Record<string, string[]>} Each status of the connection has an icon, a colour and a text. */
const lamps = {
  live: ['dot', 'good', 'live'],
  polling: ['half', 'warn', 'every 5 s'],
  connecting: ['half', 'busy', 'connecting'],
  stale: ['half', 'busy', 'connecting'],
  lost: ['cross', 'bad', 'stale for'],
  ended: ['key', 'bad', 'signed out'],
};

export function ConnectionLamp() {
  const { connection, lastContact } = useStore('connection', 'clock');
  return html`<span class="lamp" role="status"><${State} word="" kind=${lamps[connection]} as=${lamps[connection][2]} />
    ${connection === 'lost' && html` <span class="n">${formatDuration((Date.now() - lastContact) / 1000)}</span>`}</span>`;
}

// OtherNodes links to the current page on other nodes.
function OtherNodes() {
  const others = state.nodes.filter((n) => n.id !== state.cluster.self && isServing(n) && n.port);
  return others.length > 0 && html`<p>Continue on another node: ${others.slice(0, maxOtherNodes).map((n) =>
    html`<a class="b" href=${`${location.protocol}//${n.host}:${n.port}/${location.href.slice(root.length)}`}>
      ${n.nick}</a> `)}</p>`;
}

// ConnectionBanner appears if the node that serves the page does not respond, or if the login has ended.
export function ConnectionBanner() {
  const { connection, cluster } = useStore('connection');
  if (connection !== 'lost' && connection !== 'ended') return null;
  const isLost = connection === 'lost';
  return html`<div class="note bad banner" role="alert">
    <p><b>${isLost ? `${nick(cluster.self) || 'The node'} does not respond.` : 'Your login has ended.'}</b>
      ${` The page shows the state of ${formatTime(now())}.`}</p>
    ${isLost ? html`<${OtherNodes} />` : html`<a class="b" href=${location.href} target="_self">Sign in again</a>`}</div>`;
}
