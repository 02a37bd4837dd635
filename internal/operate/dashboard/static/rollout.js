// This module shows the roll-out of a set or a release. Its texts quote program output and must be sanitized.
import { html, NodeLink, State } from './ui.js';
import { findNode, useStore } from './store.js';
import { isServing, stateStyle } from './facts.js';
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
    const isDown = findNode(node) && !isServing(findNode(node));
    const [icon, tone] = stateStyle(state === 'changed' && r.failing.length ? 'warn' : nodeStyles[state]);
    const colour = tone === 'good' && (isDown || isFailing) ? 'idle' : tone;
    return html`<li class=${colour}><b>${node}</b>
      <${State} word=${state === 'healthy' ? 'passed' : state.replace('_', ' ')} kind=${[icon, colour]} />
      ${isDown && html` <${State} word="bad" as="now down" />`}</li>`;
  })}</ol>`;
}

const Output = ({ label, lines }) => lines.length > 0
  && html`<pre class="tail" tabindex="0" role="log" aria-label=${label}>${cleanOutput(lines.join('\n'))}</pre>`;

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
  <${Output} label=${title} lines=${r.lines.filter((line) => line !== r.cause)} />
  <${Output} label="Output of the commands" lines=${output.map((line) => `${line.node} | ${line.text}`)} /></div>`;
