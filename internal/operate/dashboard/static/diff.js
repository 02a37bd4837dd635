// This module compares two lists of lines, and draws source text.
import { html } from './ui.js';

// Above this many pairs of lines, the part that differs is shown as replaced, so that the page stays responsive.
const maxPairs = 4e6;

// Source shows source lines. Each row is [gutter text, line text, CSS class].
export const Source = ({ rows }) =>
  html`<pre class="source">${rows.map(([mark, text, kind]) => html`<span class=${kind}><i>${mark}</i>
    <span>${text}</span></span>`)}</pre>`;

/**
 * editScript returns the shortest list of steps that turns a into b: "minus", "plus", or "" for a common element.
 * @type {(a: unknown[], b: unknown[]) => string[]}
 */
function editScript(a, b) {
  if (a.length * b.length > maxPairs) return [...a.map(() => 'minus'), ...b.map(() => 'plus')];
  // common[i][k] is the length of the longest common subsequence of a from i on and b from k on.
  const common = Array.from({ length: a.length + 1 }, () => new Uint16Array(b.length + 1));
  for (let i = a.length - 1; i >= 0; i--) {
    for (let k = b.length - 1; k >= 0; k--) {
      common[i][k] = a[i] === b[k] ? common[i + 1][k + 1] + 1 : Math.max(common[i + 1][k], common[i][k + 1]);
    }
  }
  const steps = [];
  for (let i = 0, k = 0; i < a.length || k < b.length;) {
    let step = 'plus';
    if (a[i] === b[k]) step = '';
    else if (k === b.length || (i < a.length && common[i + 1][k] >= common[i][k + 1])) step = 'minus';
    if (step !== 'plus') i++;
    if (step !== 'minus') k++;
    steps.push(step);
  }
  return steps;
}

/**
 * diffRows returns rows for Source, with added and removed lines marked. Two lines are equal if their IDs are.
 * @typedef {{ id: unknown, text: string }} Line
 * @type {(a: Line[], b: Line[], firstLine?: number) => string[][]}
 */
export function diffRows(a, b, firstLine = 1) {
  const shorter = Math.min(a.length, b.length);
  let head = 0, tail = 0;
  while (head < shorter && a[head].id === b[head].id) head++;
  while (head + tail < shorter && a.at(-1 - tail).id === b.at(-1 - tail).id) tail++;
  const middle = (/** @type {Line[]} */ lines) => lines.slice(head, lines.length - tail).map((line) => line.id);
  let i = 0, k = 0;
  return [...Array(head).fill(''), ...editScript(middle(a), middle(b)), ...Array(tail).fill('')].map((step) => {
    if (step === 'minus') return ['−', a[i++].text, step];
    if (!step) i++;
    return [`${firstLine + k} ${step ? '+' : ' '}`, b[k++].text, step];
  });
}
