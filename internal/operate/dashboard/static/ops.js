// This module shows diagnostics: the reason for a state, and the crash reports of a process.
import { useLayoutEffect, useRef } from './vendor/standalone.module.js';
import { html, Button, AppLink, Empty, Failure, NodeLink, ProcessLink, State, megabytes, formatDuration, formatTime,
  useFetch } from './ui.js';
import { findApp, nick, findNode, findProcess, notify, state, useStore } from './store.js';
import { get, joinNames, pagePath } from './router.js';
import { stateStyle, displayState, healthOf, isServing } from './facts.js';
import { stripAnsi } from './ansi.js';

/**
 * @typedef {{ id: number, time: string, node: string, kind: string, name: string, state: string,
 *   user: string, address: string, method: string, result: string, text: string }} Entry
 * @typedef {{ number: number, time: string, node: string, uptime: number, cpu: number, memory: number,
 *   core: string, output: string[], around: Entry[], text: string }} Crash
 */

// sanitize replaces control characters and bidirectional text marks with visible escapes.
export const sanitize = (/** @type {string} */ text) =>
  text.replace(/[\0-\x08\x0b-\x1f\x7f-\x9f\u200e\u200f\u202a-\u202e\u2066-\u2069]/g,
    (c) => `\\x${c.charCodeAt(0).toString(16).padStart(2, '0')}`);

const unixTime = (/** @type {{ time: string }} */ r) => Date.parse(r.time) / 1000;
const historyPath = (query) => pagePath(['history'], query);
export const UserLink = ({ user }) => html`<a href=${historyPath({ by: user })}>${user}</a>`;

// Caller names the source of an entry: the user with the client address as a tooltip, or only the address if the
// client did not log in.
const Caller = ({ user, login }) => html`<span class="muted caller" title=${user}>by ${login
  ? html`<${UserLink} user=${login} />` : user}</span>`;

const isFailure = (/** @type {Partial<Doc.Entry>} */ e) => e.kind === 'process' && ['bad', 'warn'].includes(e.level);

// HistoryEntry shows one entry of the history.
/** @param {{ e: Partial<Doc.Entry> }} props */
export const HistoryEntry = ({ e }) => html`<li class="moment"><span class="n when">${formatTime(e.time)}</span>
  <${State} word=${e.state || e.level} as=${e.state || (e.kind === 'job' ? 'action' : e.kind)}
    kind=${['bad', 'warn'].includes(e.level) && e.state !== 'BACKOFF' ? stateStyle(e.level) : null} />
  <span class="grow">${sanitize(e.text)}</span>
  <span class="links">${findProcess(e.process) ? html`<${ProcessLink} name=${e.process} />`
    : html`${isFailure(e) && html`<${ProcessLink} name=${e.process} as="crash reports" />`} ${findApp(e.app)
      && html`<${AppLink} name=${e.app} />`}`} ${findNode(e.node)
      && html`<${NodeLink} id=${e.node} />`} ${e.user && html`<${Caller} ...${e} />`}</span></li>`;

// Entries lists the history records that accompany an explanation or a crash report.
const Entries = ({ list }) =>
  html`<ol class="moments">${list.map((r) => html`<${HistoryEntry} key=${`${r.node} ${r.id} ${r.time}`}
  e=${{ ...r, time: unixTime(r), process: r.name, login: r.user, level: r.kind === 'refused' ? 'warn'
    : r.event === 'unexpected_exit' ? 'bad' : 'info' }} />`)}</ol>`;

// WhyButton opens a dialog that explains a state. The button is hidden if the state is healthy.
export const WhyButton = ({ name, word, colour = stateStyle(word)[1], full = false }) => colour !== 'good'
  && html`<${Button} bare=${!full} icon="what" name="why" label=${full ? 'Why?' : `Why is ${name} ${word}?`}
  onClick=${() => { subject = { name, word }; notify('why'); }} />`;

export const AppWhyButton = ({ a }) => healthOf(a.name) && html`<${WhyButton} name=${a.name} word=${healthOf(a.name)} />`;

/** @type {{ name: string, word: string } | null} */
let subject = null;

export function Reasons() {
  useStore('why');
  return subject && html`<${Reason} key=${subject} ...${subject} />`;
}

// The dialog explains at most this many processes of an application.
const maxExplained = 5;

function Reason({ name, word }) {
  const ref = useRef();
  useLayoutEffect(() => { ref.current.showModal(); }, []);
  const a = !findProcess(name) && !findNode(name) && findApp(name);
  const unhealthy = a ? a.processes.filter((p) => stateStyle(displayState(p))[1] !== 'good') : [];
  // For a deployed app, the dialog requests one explanation of the whole app instead of one for each process.
  const isDeployedApp = a && a.processes.some((p) => p.replica) && state.rollouts.has(name);
  const past = findProcess(name) ? { name } : a ? { app: name } : { node: name };
  return html`<dialog class="why" ref=${ref} aria-labelledby="why" onClose=${() => { subject = null; notify('why'); }}
    onClick=${(e) => e.target.closest('a') && ref.current.close()}>
    <h2 id="why">Why is ${name} ${word}?</h2>${a && !isDeployedApp ? html`${a.verdict && html`<p>${a.verdict}</p>`}
      ${unhealthy.slice(0, maxExplained).map((p) => html`<${Causes} key=${p.name} name=${p.name} />`)}
      ${unhealthy.length > maxExplained && html`<p>and ${unhealthy.length - maxExplained} more</p>`}`
      : html`<${Causes} name=${name} />`}
    <p class="answers"><a class="b" href=${historyPath(past)}>Full history</a>
    <button type="button" class="b primary" autofocus onClick=${() => ref.current.close()}>Close</button></p></dialog>`;
}

function Causes({ name }) {
  const { value, error, reload } = useFetch(() => get('ops/why', { name }), [name]);
  if (error) return html`<${Failure} error=${error} reload=${reload} />`;
  return value ? html`<p class="sentence">${sanitize(value.text.split('\n\n')[0])}</p>
    ${value.causes.length > 0 && html`<${Entries} list=${value.causes} />`}` : html`<p>Loading…</p>`;
}

// useCrashes fetches the crash reports of a process.
export const useCrashes = (p) => useFetch(() => get('ops/crashes', { names: joinNames([p.name]), nodes: 'all' }),
  [p.name], [p.at.map((c) => `${c.stopped} ${c.restarts}`), state.nodes.map(isServing)].join());

// Crashes lists crash reports, of which only one can be expanded at a time.
/** @param {{ list: Crash[] }} props */
export const Crashes = ({ list }) =>
  (list.length ? list.map((r) => html`<details class="lanes crash" name="crash" key=${`${r.node} ${r.time}`}><summary>
    ${formatTime(unixTime(r))} ${sanitize(r.text)}</summary>
    <p>${[nick(r.node), `up for ${formatDuration(r.uptime)}`, `${r.cpu.toFixed(1)} s of CPU time`,
      r.memory > 0 && `${megabytes(r.memory / 2 ** 20)} at most`, r.core && `core in ${r.core}`]
      .filter(Boolean).join(', ')}</p>
    ${r.output.length > 0 && html`<pre class="tail" tabindex="0">${r.output.map(stripAnsi).map(sanitize)
      .join('\n')}</pre>`}${r.around.length > 0 && html`<${Entries} list=${r.around} />`}</details>`)
  : html`<${Empty}>No crash is recorded${state.nodes.every(isServing) ? '' : ' on the nodes that are up'}.<//>`);
