// This module draws the processes of one application on one node, for the cluster map. A chip is a small label with a
// name and a state. The processes of a program share a chip only if they have the same state, so a process in trouble
// always stands out.
import { html, Icon, processPath } from '../ui.js';
import { pagePath } from '../router.js';
import { copyAt, copyDisplayState, displayState, exclusiveJobNode, isIdleJob, isJob, isMissing, isServing, isUp,
  plannedNode, processStyle, stateStyle } from '../facts.js';

/** @typedef {{ p: Doc.Process, word: string, kind: string, style: string[] }} Shown A process as a node shows it. */

const maxChips = 30; // The map shows at most this many chips per application and node.

/**
 * shownOn returns the processes of an application that run on a node, should run there, are scheduled or paused there,
 * or were stopped there although they start with the application.
 * @type {(a: Doc.Application, n: Doc.Node) => Shown[]}
 */
export const shownOn = (a, n) => a.processes.flatMap((p) => {
  const c = copyAt(p, n.id);
  const show = (word, kind) =>
    ({ p, word, kind, style: kind === 'conflict' ? ['alert', 'warn'] : processStyle(p) || stateStyle(word) });
  if (isServing(n) && c && (isUp(c.state) || c.state === 'STOPPING')) {
    return show(copyDisplayState(c), p.conflict ? 'conflict' : '');
  }
  if (plannedNode(p) === n.id && isMissing(p)) return show(p.state, 'hollow');
  if (c?.next_run > 0 && isIdleJob(p) && (!p.exclusive || exclusiveJobNode(p) === n.id)) return show(displayState(p), '');
  if (c?.paused && !p.on.length && (!p.exclusive || plannedNode(p) === n.id)) return show('PAUSED', '');
  const isStoppedHere = p.replica ? c?.state === 'STOPPED' : p.state === 'STOPPED' && p.start > 0 && plannedNode(p) === n.id;
  return isStoppedHere && !isJob(p) ? show('STOPPED', '') : [];
});

/**
 * Chip links to its process, or to the list of its processes.
 * @param {{ a: Doc.Application, n: Doc.Node, members: Shown[] }} props
 */
function Chip({ a, n, members }) {
  const [{ p, word, kind, style: [icon, colour] }] = members;
  const isSingle = members.length === 1;
  // The list's filter by node would omit a process that has never run there, so the link then has no such filter.
  const node = members.every((m) => m.p.on.includes(n.id) || m.p.where === n.id) ? n.nick : '';
  const href = isSingle ? processPath(p.name, { node: n.nick })
    : pagePath(['processes'], { app: a.name, node, q: p.program });
  const title = `${members.map((m) => m.p.name).join(', ')}: ${kind === 'conflict' ? 'conflict, ' : ''}${word}`;
  return html`<li><a class="chip ${colour} ${kind}" href=${href} title=${isSingle && p.why ? `${title}. ${p.why}` : title}>
    <${Icon} name=${icon} /><span>${isSingle ? p.process : p.program}</span>
    ${!isSingle && html`<b>×${members.length}</b>`}
    <span class="sr"> ${word}${kind ? ` ${kind === 'hollow' ? 'should run here' : kind}` : ''}</span></a></li>`;
}

/** @param {{ a: Doc.Application, n: Doc.Node }} props */
export function Chips({ a, n }) {
  const chips = [...Map.groupBy(shownOn(a, n), (m) => [m.p.program || m.p.name, m.word, m.kind, m.style].join())];
  const omitted = chips.slice(maxChips).flatMap(([, members]) => members).length;
  return html`<ul class="chips">${chips.slice(0, maxChips).map(([key, members]) =>
    html`<${Chip} key=${key} a=${a} n=${n} members=${members} />`)}${omitted > 0
    && html`<li><a href=${pagePath(['processes'], { app: a.name, node: n.nick })}>and ${omitted} more</a></li>`}</ul>`;
}
