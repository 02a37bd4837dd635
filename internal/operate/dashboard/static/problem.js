// This module draws problems of the daemon's list, with their remedies. It has no rules of its own about health.
import { html, Button, Icon, State, Since, NodeLink, formatTime, processPath } from './ui.js';
import { findApp, findNode, findProcess, state } from './store.js';
import { pagePath } from './router.js';
import { copyAt, copyDisplayState, describeImpact, disabledReason, isFailedCopy, isJob, isServing, isUp, mainCopy,
  nodeDisplayState, problemsOf } from './facts.js';
import { ActionButton, UndrainButton, buttonStyles, runAction } from './jobs.js';
import { useDeployments } from './apps.js';
import { day } from './activity.js';
import { Checks } from './checks.js';
import { WhyButton } from './ops.js';
import { RollbackButton, ScaleBackButton } from './appactions.js';

/**
 * @import { Deployment } from './apps.js'
 * @typedef {{ p: Doc.Process, c: Doc.Copy }} Affected A process on one node.
 */

const actionsByCheck = {
  fatal: ['start'], exited: ['start'], missing: ['start'], missed: ['start'], needs: ['stop'],
  degraded: ['start', 'stop'], flapping: ['restart', 'stop'], unhealthy: ['restart', 'stop'],
};
const jobActions = { start: 'run', stop: 'pause' };

/** actionsOf returns the actions that repair a problem. No start may pass a step. @param {Doc.ProblemRow} w */
const actionsOf = (w) => (actionsByCheck[w.check] || []).filter((action) => action !== 'start' || !w.behind_step);

/** affectedCopies returns the processes on which the buttons of a problem act. @type {(w: Doc.ProblemRow) => Affected[]} */
function affectedCopies(w) {
  const isSick = (/** @type {Doc.Copy} */ c) => isFailedCopy(c) || (isUp(c.state) && copyDisplayState(c) !== 'RUNNING');
  return [...new Set([w.name, ...w.processes])].flatMap((name) => findProcess(name) || []).flatMap((p) => {
    if (!p.replica && copyAt(p, w.at)) return [{ p, c: copyAt(p, w.at) }];
    // A managed process runs once, however many nodes it has failed on.
    const isSingle = p.exclusive || (!p.replica && findApp(w.app)?.managed);
    const sick = isSingle ? [] : p.at.filter((c) => isServing(findNode(c.node)) && isSick(c));
    return (sick.length ? sick : [mainCopy(p)]).filter(Boolean).map((c) => ({ p, c }));
  });
}

/**
 * RemedyButton acts on all affected processes that allow the action.
 * @param {{ action: string, affected: Affected[] }} props
 */
function RemedyButton({ action, affected }) {
  const copies = affected.map(({ p, c }) => {
    // If the process has a copy on another node too, the request must name the node.
    const needsNode = p.on.some((id) => id !== c.node) || affected.some((other) => other.p === p && other.c !== c)
      || problemsOf(p.name).some((w) => !p.replica && w.at && w.at !== c.node);
    return { p, id: needsNode ? c.node : '' };
  });
  const targets = copies.filter(({ p, id }) => !disabledReason(action, p, id));
  if (copies.length === 1 || !targets.length) return html`<${ActionButton} action=${action} ...${copies[0]} />`;
  const [verb, icon] = buttonStyles[action];
  return html`<${Button} mutates icon=${icon} name=${action} label=${`${verb} ${targets.length}`}
    onClick=${() => runAction(...targets.map(({ p, id }) => ({ action, target: p.name, node: id })))} />`;
}

/** @param {{ w: Doc.ProblemRow, affected: Affected[] }} props */
function ProcessTools({ w, affected }) {
  const [{ p, c }] = affected;
  const hasLog = isServing(findNode(c.node)) && (c.stdout || c.stderr);
  return html`${actionsOf(w).map((action) =>
      html`<${RemedyButton} key=${action} action=${(p.scheduled && jobActions[action]) || action}
        affected=${affected} />`)}
    ${hasLog && html`<a class="b" data-do="log" href=${processPath(p.name, { tab: 'log', node: c.node })}>
      <${Icon} name="log" />Log</a>`}
    ${w.check === 'leak' && html`<a class="b" data-do="memory" href=${processPath(p.name, { tab: 'stats', time: day })}>
      <${Icon} name="chart" />Show memory</a>`}
    ${isJob(p) && html`<a class="b" href=${processPath(p.name, { tab: 'runs' })}>Runs</a>`}
    <${WhyButton} name=${p.name} word=${copyDisplayState(c)} full />`;
}

/**
 * UndoButton offers the next command of a problem, if that command repairs the last change.
 * @param {{ w: Doc.ProblemRow, deployments: Deployment[] }} props
 */
function UndoButton({ w, deployments }) {
  const [, verb, target] = w.command.split(' ');
  switch (verb) {
    case 'rollback': case 'deploy': { // A release returns with deploy --back.
      const d = deployments.find((x) => x.name === target);
      return d && html`<${RollbackButton} d=${d} />`;
    }
    case 'undrain':
      return html`<${UndrainButton} n=${findNode(w.name)} />`;
    case 'secret':
      return html`<a class="b" data-do="secrets" href=${pagePath(['apps', w.app])}><${Icon} name="key" />Secrets</a>`;
    case 'scale':
      return html`<${ScaleBackButton} name=${w.name} count=${target.split('=').at(-1)} />`;
    default:
      return null;
  }
}

/** @param {{ w: Doc.ProblemRow }} props */
function Subject({ w }) {
  if (findProcess(w.name)) return html`<a href=${processPath(w.name)}>${w.name}</a>`;
  if (w.app) return html`<a href=${pagePath(['apps', w.app])}>${w.name || w.app}</a>`;
  const name = w.name || w.node;
  return findNode(name) ? html`<${NodeLink} id=${name} />` : name;
}

/**
 * ProblemCard is a list item for one problem. The remedy for the last change is the last button, so that it keeps its
 * place while the others change. isBare omits the buttons that the page of a process has anyway. isHeaded omits the
 * subject and the impact, because the heading above the card states them.
 * @param {{ w: Doc.ProblemRow, deployments: Deployment[], isBare?: boolean, isHeaded?: boolean }} props
 */
export function ProblemCard({ w, deployments, isBare, isHeaded }) {
  const affected = affectedCopies(w);
  const nodes = w.node && w.name ? [w.node] : [...new Set(affected.map(({ c }) => c.node))].sort();
  const node = !w.app && findNode(w.name);
  const unhealthy = !isBare && affected.find(({ c }) => c.unhealthy);
  // The Start button of a step does not start the programs after it.
  const areButtonsEnough = w.command && affected.length > 0 && actionsOf(w).length > 0 && w.change?.kind !== 'secret'
    && !affected.some(({ p }) => p.wait_exit);
  const subject = html`<b><${Subject} w=${w} /></b>
    ${affected.some(({ p }) => p.required) && html` <span class="badge">required</span>`}
    ${nodes.length > 0 && html` <span class="muted">on ${nodes.map((id, i) =>
      html`${i > 0 && ', '}<${NodeLink} id=${id} />`)}</span>`}
    ${w.since > 0 && html` <span class="muted">for <${Since} t=${w.since} /></span>`}`;
  const label = w.check === 'drained' && node ? nodeDisplayState(node) : w.check.toUpperCase();
  const text = html`<p>${w.text}</p>`;
  const impact = w.impact && html`<p><span class="muted">Impact:</span> ${describeImpact(w)}</p>`;
  // For a node, the impact on its programs comes first, because the text gives only the technical reason.
  const description = node ? [subject, impact, text] : [subject, text, impact];
  return html`<li data-row>${!isHeaded && html`<${State} word=${w.failure ? 'bad' : 'warn'} as=${label} />`}
    <div class="grow">${isHeaded ? text : description}
      ${unhealthy && html`<${Checks} ...${unhealthy} />`}</div>
    <div class="diagnosis">
      ${w.evidence.length > 0 && html`<pre class="evidence">${w.evidence.join('\n')}</pre>`}
      ${w.change && html`<p><span class="muted">Last change, at ${formatTime(w.change.time)}:</span>
        ${' '}${w.change.summary}</p>`}
      ${!areButtonsEnough && html`<p class="muted">${w.hint}</p>`}
      ${w.command && html`<p><span class="muted">Next:</span> <code class="command">${w.command}</code></p>`}</div>
    <div class="tools">
      ${w.check === 'conflict' && html`<a class="b" href="ui/conflicts">Resolve</a>`}
      ${!isBare && affected.length > 0 && html`<${ProcessTools} w=${w} affected=${affected} />`}
      ${node && html`<${WhyButton} name=${node.nick} word=${nodeDisplayState(node)} full />`}
      <${UndoButton} key="undo" w=${w} deployments=${deployments} /></div></li>`;
}

/**
 * UnknownProblems says which part of the list is not known, if any. It omits the nodes that the page explains elsewhere.
 * @param {{ isExplained?: (node: string) => boolean }} props
 */
export function UnknownProblems({ isExplained }) {
  const { known } = state.problems;
  const unknown = state.problems.unknown.filter((node) => !isExplained?.(node));
  if (known && !unknown.length) return null;
  return html`<p class="note unknown"><${State} word="unknown" as="Unknown" />${' '}
    ${known ? `There may be further problems on ${unknown.join(', ')}.` : 'The checks have not finished yet.'}</p>`;
}

/** @param {{ problems: Doc.ProblemRow[], isBare?: boolean }} props */
function ProblemSection({ problems, isBare }) {
  const { deployments } = useDeployments();
  return html`<section class=${problems.some((w) => w.failure) ? 'wrong' : 'warnings'} aria-label="Problems">
    <ul class="plain">${problems.map((w) =>
      html`<${ProblemCard} key=${w.key} w=${w} deployments=${deployments} isBare=${isBare} />`)}</ul></section>`;
}

/** OwnProblems lists problems on the page of their subject. @param {{ problems: Doc.ProblemRow[], isBare?: boolean }} props */
export const OwnProblems = (props) => props.problems.length > 0 && html`<${ProblemSection} ...${props} />`;
