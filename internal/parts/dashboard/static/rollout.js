// This module shows the roll-out of a set or a release. Its texts quote program output and must be sanitized.
import { html, NodeLink, State } from './ui.js';
import { stateStyle } from './facts.js';
import { stripAnsi } from './ansi.js';
import { UserLink, sanitize } from './ops.js';

const words = { back: 'went back', failed: 'could not go back' };
export const cleanOutput = (/** @type {string} */ text) => text.split('\n').map(stripAnsi).map(sanitize).join('\n');

// failureCause returns "" for a healthy roll-out, whose text equals its last log line.
const failureCause = (/** @type {Doc.Rollout} */ r) => (r.text === r.lines.at(-1) ? '' : r.text);

/** @param {{ r: Doc.Rollout, title: unknown }} props */
export const RolloutFacts = ({ r, title }) => html`<p class="facts" role="status"><b>${title}</b>
  <${State} word=${r.state} as=${r.state === 'running' && failureCause(r) ? 'going back' : words[r.state] || r.state} />
  ${r.user && html`<span>by <${UserLink} user=${r.user} /></span>`}
  ${r.node && html`<span>${r.state !== 'running' || failureCause(r) ? 'failed on' : 'now on'} <${NodeLink}
    id=${r.node} /></span>`}</p>`;

/**
 * turnOf returns the style and the text for the progress of one node. A roll-out reports it only in its lines.
 * @type {(r: Doc.Rollout, node: string) => string[]}
 */
function turnOf(r, node) {
  const has = (step) => r.lines.includes(`${node}: ${step}`);
  if (r.lines.some((line) => line.startsWith(`warning: ${node} was lost`))) return ['warn', 'left out'];
  if (r.withdrawn && r.node === node) return ['failed', 'failed'];
  if (!has('changing')) return ['stopped', r.state === 'running' && !r.withdrawn ? 'waiting' : 'unchanged'];
  if (r.state === 'failed') return ['unknown', 'see below'];
  if (r.withdrawn) return ['back', words[r.state] || 'going back'];
  if (has('good')) return ['good', 'good'];
  return r.state === 'done' ? [r.failing.length ? 'warn' : 'good', 'changed'] : ['running', 'changing'];
}

/** @param {{ r: Doc.Rollout }} props */
function Turns({ r }) {
  const nodes = r.lines[0]?.split(' goes to ')[1]?.split(', ') || [];
  return html`<ol class="turns">${nodes.map((node) => {
    const [word, text] = turnOf(r, node);
    return html`<li class=${stateStyle(word)[1]}><b>${node}</b><${State} word=${word} as=${text} /></li>`;
  })}</ol>`;
}

const Output = ({ label, lines }) => lines.length > 0
  && html`<pre class="tail" tabindex="0" role="log" aria-label=${label}>${cleanOutput(lines.join('\n'))}</pre>`;

/** @param {{ r: Doc.Rollout, title: string, output?: Doc.OutputLine[] }} props */
export const Rollout = ({ r, title, output = [] }) => html`<div class="rollout">
  <${RolloutFacts} r=${r} title=${title} /><${Turns} r=${r} />
  ${failureCause(r) && html`<p class="note sentence ${r.state === 'failed' ? 'bad' : 'warn'}">
    ${cleanOutput(failureCause(r))}</p>`}
  <${Output} label=${title} lines=${r.lines} />
  <${Output} label="Output of the commands" lines=${output.map((line) => `${line.node} | ${line.text}`)} /></div>`;
