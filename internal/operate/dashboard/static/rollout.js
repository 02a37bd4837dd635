// This module shows the roll-out of a set or a release. Its texts quote program output and must be sanitized.
import { html, NodeLink, State } from './ui.js';
import { useStore } from './store.js';
import { isNodeDown, stateStyle } from './facts.js';
import { stripAnsi } from './ansi.js';
import { UserLink, sanitize } from './ops.js';

const words = { back: 'rolled back', failed: 'rollback failed' };
export const cleanOutput = (/** @type {string} */ text) => text.split('\n').map(stripAnsi).map(sanitize).join('\n');

/** @param {{ r: Doc.Rollout, title: unknown }} props */
export const RolloutFacts = ({ r, title }) => html`<p class="facts" role="status"><b>${title}</b>
  <${State} word=${r.state} as=${r.state === 'running' && r.withdrawn ? 'rolling back' : words[r.state] || r.state} />
  ${r.user && html`<span>by <${UserLink} user=${r.user} /></span>`}
  ${r.node && html`<span>${r.state !== 'running' || r.cause ? 'failed on' : 'now on'} <${NodeLink}
    id=${r.node} /></span>`}</p>`;

// nodeStyles maps the state of a node in a roll-out to a word that stateStyle knows.
const nodeStyles = {
  waiting: 'stopped', changing: 'running', healthy: 'good', changed: 'good', left_out: 'warn', failed: 'failed',
  unchanged: 'stopped', rolling_back: 'back', rolled_back: 'back', unknown: 'unknown',
};

/**
 * Progress shows what the roll-out did on each node. A success is past, so it is green only while the node is up and
 * nothing is failing.
 * @param {{ r: Doc.Rollout, isFailing: boolean }} props
 */
function Progress({ r, isFailing }) {
  useStore('cluster');
  return html`<ol class="turns">${r.progress.map(({ node, state }) => {
    const isDown = isNodeDown(node);
    const [icon, tone] = stateStyle(state === 'changed' && r.failing.length ? 'warn' : nodeStyles[state]);
    const colour = tone === 'good' && (isDown || isFailing) ? 'idle' : tone;
    return html`<li class=${colour}><b>${node}</b>
      <${State} word=${state === 'healthy' ? 'passed' : state.replace('_', ' ')} kind=${[icon, colour]} />
      ${isDown && r.state === 'running' && html` <${State} word="bad" as="now down" />`}</li>`;
  })}</ol>`;
}

const Output = ({ label, lines }) => lines.length > 0
  && html`<pre class="tail" tabindex="0" role="log" aria-label=${label}>${cleanOutput(lines.join('\n'))}</pre>`;

/**
 * remarks returns the notes to show in addition to Progress: warnings, results, and what each node is still waiting
 * for. The notes that an early release has stored have no kind, so they appear only in the log.
 * @param {Doc.Rollout} r
 */
function remarks(r) {
  const notes = r.notes || [];
  const isCurrent = (/** @type {Doc.Note} */ n) => r.state === 'running' && n === notes.findLast((x) => x.node === n.node);
  const line = (/** @type {string} */ node, /** @type {string} */ text) => (node ? `${node}: ${text}` : text);
  return notes.filter((n) => n.kind === 'message' || (['wait', 'failed_check'].includes(n.kind) && isCurrent(n)))
    .filter((n) => line(n.node, n.text) !== r.cause).map((n) => line(n.node, n.display || n.text));
}

/** @param {{ failure: Doc.Failure, tone: string }} props */
const FailureNote = ({ failure: { cause, output, advice }, tone }) => html`<div class="note sentence ${tone}">
  <p>${cleanOutput(cause)}</p>
  ${output.length > 0 && html`<pre class="evidence">${cleanOutput(output.join('\n'))}</pre>`}
  ${advice.map((text) => html`<p>${cleanOutput(text)}</p>`)}</div>`;

/**
 * Rollout shows one roll-out. failure has the parts of its failure that the page does not show elsewhere, or is null.
 * @param {{ r: Doc.Rollout, title: string, failure?: Doc.Failure, output?: Doc.OutputLine[], isFailing?: boolean }} props
 */
export const Rollout = ({ r, title, failure = r.failure, output = [], isFailing }) => html`<div class="rollout">
  <${RolloutFacts} r=${r} title=${title} /><${Progress} r=${r} isFailing=${isFailing} />
  ${failure && html`<${FailureNote} failure=${failure} tone=${r.state === 'failed' ? 'bad' : 'warn'} />`}
  ${remarks(r).map((text) => html`<p class="remark">${cleanOutput(text)}</p>`)}
  <${Output} label="Output of the commands" lines=${output.map((line) => `${line.node} | ${line.text}`)} />
  ${r.lines.length > 0 && html`<details><summary>Technical log</summary>
    <${Output} label=${title} lines=${r.lines.filter((line) => line !== r.cause)} /></details>`}</div>`;
