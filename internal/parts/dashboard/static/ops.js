// What operators ask where something is wrong: the reason for a state, and the crashes of a process.
import { useLayoutEffect, useRef } from './vendor/standalone.module.js';
import { html, Act, AppLink, Empty, Failure, NodeLink, ProcessLink, State, megabytes, span, time, useFetch } from './ui.js';
import { app, nick, node, process, touch, useStore } from './store.js';
import { get, listed, path } from './router.js';
import { health, tone, trouble, word as wordOf } from './facts.js';
import { plain } from './ansi.js';

/**
 * @typedef {{ id: number, time: string, node: string, kind: string, name: string, state: string, user: string, address: string, method: string, result: string, text: string }} Entry
 * @typedef {{ number: number, time: string, node: string, uptime: number, cpu: number, memory: number, core: string, output: string[], around: Entry[], text: string }} Crash
 */

// shown has control characters, and those that turn the direction of a text, be seen.
export const shown = (/** @type {string} */ text) => text.replace(/[\0-\x08\x0b-\x1f\x7f-\x9f\u200e\u200f\u202a-\u202e\u2066-\u2069]/g, (c) => `\\x${c.charCodeAt(0).toString(16).padStart(2, '0')}`);

const at = (/** @type {{ time: string }} */ r) => Date.parse(r.time) / 1000;
const historyPath = (query) => path(['history'], query);
export const UserLink = ({ user }) => html`<a href=${historyPath({ by: user })}>${user}</a>`;

// Line is one entry of a history.
/** @param {{ e: Partial<Doc.Entry> }} props */
export const Line = ({ e }) => html`<li class="moment"><span class="n when">${time(e.time)}</span>
  <${State} word=${e.state || e.level} as=${e.state || (e.kind === 'job' ? 'action' : e.kind)} kind=${['bad', 'warn'].includes(e.level) && e.state !== 'BACKOFF' ? tone(e.level) : null} />
  <span class="grow">${shown(e.text)}${e.user && !e.text.includes(e.login || e.user) && html` <span class="muted">by ${e.user}</span>`}</span>
  <span class="links">${process(e.process) ? html`<${ProcessLink} name=${e.process} />` : app(e.app) && html`<${AppLink} name=${e.app} />`} ${e.login && html`<${UserLink} user=${e.login} />`} ${node(e.node) && html`<${NodeLink} id=${e.node} />`}</span></li>`;

// legacyEvent derives the event of a record that a node of an earlier release has sent. The text is a frozen copy.
const legacyEvent = (r) => (r.state === 'EXITED' && r.text.includes('not expected') ? 'unexpected_exit' : 'other');
const eventOf = (r) => r.event || legacyEvent(r);

// Entries are the records that come with a reason or a crash.
const Entries = ({ list }) => html`<ol class="moments">${list.map((r) => html`<${Line} key=${`${r.node} ${r.id} ${r.time}`}
  e=${{ ...r, time: at(r), process: r.name, login: r.user, level: r.kind === 'refused' ? 'warn' : eventOf(r) === 'unexpected_exit' ? 'bad' : 'info' }} />`)}</ol>`;

// Why stands beside a state, and opens the reason for it, unless all is well. The state may be that on one node.
export const Why = ({ name, word, colour = tone(word)[1], full = false }) => colour !== 'good' && html`<${Act} bare=${!full} icon="what" name="why" label=${full ? 'Why?' : `Why is ${name} ${word}?`}
  onClick=${() => { asked = { name, word }; touch('why'); }} />`;

export const AppWhy = ({ a }) => html`<${Why} name=${a.name} word=${a.state + (trouble(a) ? ` (${trouble(a)[2]})` : '')} colour=${health(a)[1]} />`;

/** @type {{ name: string, word: string } | null} */
let asked = null;

export function Reasons() {
  useStore('why');
  return asked && html`<${Reason} key=${asked} ...${asked} />`;
}

const most = 5; // processes of an application that are told of

function Reason({ name, word }) {
  const ref = useRef();
  useLayoutEffect(() => { ref.current.showModal(); }, []);
  const a = !process(name) && !node(name) && app(name);
  const wrong = a ? a.processes.filter((p) => tone(wordOf(p))[1] !== 'good') : [];
  const past = process(name) ? { name } : a ? { app: name } : { node: name };
  return html`<dialog class="why" ref=${ref} aria-labelledby="why" onClose=${() => { asked = null; touch('why'); }} onClick=${(e) => e.target.closest('a') && ref.current.close()}>
    <h2 id="why">Why is ${name} ${word}?</h2>${a ? html`${a.verdict && html`<p>${a.verdict}</p>`}${wrong.slice(0, most).map((p) => html`<${Causes} key=${p.name} name=${p.name} />`)}
      ${wrong.length > most && html`<p>and ${wrong.length - most} more</p>`}` : html`<${Causes} name=${name} />`}
    <p class="answers"><a class="b" href=${historyPath(past)}>All of its history</a><button type="button" class="b primary" autofocus onClick=${() => ref.current.close()}>Close</button></p></dialog>`;
}

function Causes({ name }) {
  const { value, error, again } = useFetch(() => get('ops/why', { name }), [name]);
  if (error) return html`<${Failure} error=${error} again=${again} />`;
  return value ? html`<p class="sentence">${shown(value.text.split('\n\n')[0])}</p>${value.causes.length > 0 && html`<${Entries} list=${value.causes} />`}` : html`<p>One moment…</p>`;
}

// useCrashes asks for the reports of the unexpected ends of a process.
export const useCrashes = (p) => useFetch(() => get('ops/crashes', { names: listed([p.name]), nodes: 'all' }), [p.name, p.at.map((c) => `${c.stopped} ${c.restarts}`).join()]);

// Crashes opens one report at a time.
/** @param {{ list: Crash[] }} props */
export const Crashes = ({ list }) => (list.length ? list.map((r) => html`<details class="lanes crash" name="crash" key=${`${r.node} ${r.time}`}><summary>${time(at(r))} ${shown(r.text)}</summary>
    <p>${[nick(r.node), `up for ${span(r.uptime)}`, `${r.cpu.toFixed(1)} s of processor time`, `${megabytes(r.memory / 2 ** 20)} at most`, r.core && `core in ${r.core}`].filter(Boolean).join(', ')}</p>
    ${r.output.length > 0 && html`<pre class="tail" tabindex="0">${r.output.map(plain).map(shown).join('\n')}</pre>`}${r.around.length > 0 && html`<${Entries} list=${r.around} />`}</details>`)
  : html`<${Empty}>No crash is recorded.<//>`);
