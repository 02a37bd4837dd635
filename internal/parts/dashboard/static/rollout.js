// One roll-out of a set or a release. Its texts quote the output of programs.
import { html, NodeLink, State } from './ui.js';
import { plain } from './ansi.js';
import { UserLink, shown } from './ops.js';

const words = { back: 'went back', failed: 'could not go back' };
const clean = (/** @type {string} */ text) => text.split('\n').map(plain).map(shown).join('\n');

// The text of a roll-out is its last line, unless something went wrong.
const cause = (/** @type {Doc.Rollout} */ r) => (r.text === r.lines.at(-1) ? '' : r.text);

/** @param {{ r: Doc.Rollout, title: unknown }} props */
export const RolloutFacts = ({ r, title }) => html`<p class="facts" role="status"><b>${title}</b><${State} word=${r.state} as=${r.state === 'running' && cause(r) ? 'going back' : words[r.state] || r.state} />
  ${r.user && html`<span>by <${UserLink} user=${r.user} /></span>`}${r.node && html`<span>${r.state !== 'running' || cause(r) ? 'failed on' : 'now on'} <${NodeLink} id=${r.node} /></span>`}</p>`;

/** @param {{ r: Doc.Rollout, title: string }} props */
export const Rollout = ({ r, title }) => html`<div class="rollout"><${RolloutFacts} r=${r} title=${title} />
  ${cause(r) && html`<p class="note sentence ${r.state === 'failed' ? 'bad' : 'warn'}">${clean(cause(r))}</p>`}
  <pre class="tail" tabindex="0" role="log" aria-label=${title}>${r.lines.map(clean).join('\n')}</pre></div>`;
