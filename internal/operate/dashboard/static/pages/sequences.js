// This module draws the starts and stops of an application.
import { useLayoutEffect } from '../vendor/standalone.module.js';
import { html, ProcessLink, State, formatDuration, formatTime } from '../ui.js';
import { addSequence, nick, now, state, useStore } from '../store.js';
import { get } from '../router.js';
import { stateStyle } from '../facts.js';

/** Sequences shows the latest start or stop, and folds the earlier ones. @param {{ name: string }} props */
export function Sequences({ name }) {
  useStore('sequences');
  useLayoutEffect(() => {
    get('sequences', { app: name }).then((r) => r.sequences.forEach(addSequence), () => {});
  }, [name]);
  const [latest, ...earlier] = [...(state.sequences.get(name) || [])].reverse();
  const lanes = (/** @type {Doc.Sequence} */ q) => html`<${Lanes} key=${q.began} q=${q} />`;
  return latest && html`<h2>Starts and stops</h2>${lanes(latest)}
    ${earlier.length > 0 && html`<details class="lanes"><summary>Earlier ones: ${earlier.length}</summary>
      ${earlier.map(lanes)}</details>`}`;
}

// An EXITED step that has an explanatory text is shown as a failure.
const stepTone = (s) => stateStyle(s.state === 'EXITED' && s.text ? 'FATAL' : s.state);

// Lanes draws a start or stop sequence with one lane per sequence number. Each bar runs from the request to the
// resulting state.
function Lanes({ q }) {
  useStore(q.ended ? 'never' : 'clock');
  const end = q.ended || now();
  const width = Math.max(0.1, end - q.began);
  const x = (t) => `${Math.max(0, Math.min(100, ((t - q.began) / width) * 100))}%`;
  const lanes = [...new Set(q.steps.map((s) => s.number))].sort((a, b) => (q.kind === 'stop' ? b - a : a - b));
  const bad = q.steps.filter((s) => stepTone(s)[1] === 'bad').length;
  return html`<details class="lanes" open=${now() - end < 600}><summary>${q.kind === 'stop' ? 'Stop'
    : 'Start'} at ${formatTime(q.began)}, ${q.ended ? `took ${width.toFixed(1)} s`
      : `running for ${formatDuration(width)}`}
      ${bad > 0 && html` <${State} word="FATAL" as=${`${bad} failed`} />`}</summary>
    ${lanes.map((l) => html`<div class="lane"><b>${l}</b>
      <ol aria-label=${`Sequence number ${l}`}>${q.steps.filter((s) => s.number === l)
        .sort((s, t) => (s.began || end) - (t.began || end)).map((s) => html`<li key=${s.process}>
      <span class="what"><${ProcessLink} name=${s.process} as=${s.process.split(':')
        .pop()} /> ${s.node && html`<span class="muted">${nick(s.node)}</span>`}</span>
      <span class="track">${s.began ? html`<span class="step ${stepTone(s)[1]}" style=${{ left: x(s.began),
        right: `calc(100% - ${x(s.ended || end)})` }} />` : ''}</span>
      <span class="came"><${State} word=${s.began ? s.state : q.ended ? 'STOPPED' : 'asked'} kind=${s.began
        ? stepTone(s) : null} as=${s.began ? s.state : q.ended ? 'not started'
          : 'waiting'} /> ${s.began > 0 && html`<span class="n">${((s.ended || end) - s.began).toFixed(1)} s</span>`}
          ${s.retries > 0 && html` <span class="n">${s.retries + 1} tries</span>`}
          ${s.text && html` <span>${s.text}</span>`}</span></li>`)}</ol></div>`)}</details>`;
}
