// This module shows the roll-out of a set or a release. Its texts quote program output and must be sanitized.
import { html, NodeLink, State } from './ui.js';
import { stripAnsi } from './ansi.js';
import { UserLink, sanitize } from './ops.js';

const words = { back: 'went back', failed: 'could not go back' };
const clean = (/** @type {string} */ text) => text.split('\n').map(stripAnsi).map(sanitize).join('\n');

// failureCause returns "" for a healthy roll-out, whose text equals its last log line.
const failureCause = (/** @type {Doc.Rollout} */ r) => (r.text === r.lines.at(-1) ? '' : r.text);

/** @param {{ r: Doc.Rollout, title: unknown }} props */
export const RolloutFacts = ({ r, title }) => html`<p class="facts" role="status"><b>${title}</b>
  <${State} word=${r.state} as=${r.state === 'running' && failureCause(r) ? 'going back' : words[r.state] || r.state} />
  ${r.user && html`<span>by <${UserLink} user=${r.user} /></span>`}
  ${r.node && html`<span>${r.state !== 'running' || failureCause(r) ? 'failed on' : 'now on'} <${NodeLink}
    id=${r.node} /></span>`}</p>`;

/** @param {{ r: Doc.Rollout, title: string }} props */
export const Rollout = ({ r, title }) => html`<div class="rollout"><${RolloutFacts} r=${r} title=${title} />
  ${failureCause(r) && html`<p class="note sentence ${r.state === 'failed' ? 'bad'
    : 'warn'}">${clean(failureCause(r))}</p>`}
  <pre class="tail" tabindex="0" role="log" aria-label=${title}>${r.lines.map(clean).join('\n')}</pre></div>`;
