// This module draws a row of results, oldest first. Bars differ in height as well as colour: a failure is a
// full bar.
import { html } from './ui.js';

const bars = { good: ['r1', 9], bad: ['r3', 16] };

/** @param {{ label: string, results: [string, string][] }} props Each result is a colour name and a tooltip. */
export const Strip = ({ label, results }) => html`<svg viewBox="0 0 ${results.length * 6} 16"
  width=${results.length * 6} role="img" aria-label=${label}>${results.map(([colour, text], i) => {
  const [kind, height] = bars[colour] || ['r0', 4];
  return html`<rect class=${kind} x=${i * 6} y=${16 - height} width="4" height=${height} rx="1"><title>
    ${text}</title></rect>`;
})}</svg>`;
