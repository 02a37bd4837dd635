// This module lists the problems that the daemon has found. The list is at the top of the start page.
import { useState } from '../vendor/standalone.module.js';
import { html, AppLink, Button, Icon, State } from '../ui.js';
import { nick, state } from '../store.js';
import { areProblemsKnown, awaitedNames, failures } from '../facts.js';
import { namespec } from '../apps.js';
import { RollbackButton } from '../appactions.js';
import { ProblemCard, UnknownProblems } from '../problem.js';
import { RolloutFacts } from '../rollout.js';
import { tallyReplicas } from './tally.js';

/** @import { Deployment, Program } from '../apps.js' */

const maxShown = 8, maxLostNodes = 2;

/** @param {{ d: Deployment }} props */
const RunningDeploy = ({ d }) => html`<div class="note progress">
  <${RolloutFacts} r=${d.rollout}
    title=${html`Roll-out of version ${d.rollout.number} of <${AppLink} name=${d.name} />`} />
  <${RollbackButton} d=${d} /></div>`;

const Awaited = ({ names }) => html`<p class="awaited"><${State} word="STARTING" as="Starting" />
  ${' '}${names.slice(0, maxShown).join(', ')}${names.length > maxShown && ` and ${names.length - maxShown} more`}</p>`;

/**
 * Cards shows the first problems, and all of them on request.
 * @param {{ problems: Doc.ProblemRow[], deployments: Deployment[], first?: number }} props
 */
function Cards({ problems, deployments, first = maxShown }) {
  const [limit, setLimit] = useState(first);
  return html`${problems.slice(0, limit).map((w) => html`<${ProblemCard} key=${w.key} w=${w} deployments=${deployments} />`)}
    ${problems.length > limit
      && html`<li><${Button} label=${`Show all ${problems.length}`} onClick=${() => setLimit(Infinity)} /></li>`}`;
}

/** NoFailure describes a cluster whose list has no failure. @param {{ programs: Program[] }} props */
function NoFailure({ programs }) {
  // A replica without a node has no process, so awaitedNames misses it. The counts that the map shows include it.
  const incomplete = programs.map(tallyReplicas).filter((t) => t.running < t.desired)
    .map((t) => namespec(t.group, t.name));
  const names = [...new Set([...awaitedNames(), ...incomplete])].sort();
  if (names.length) return html`<${Awaited} names=${names} />`;
  if (!areProblemsKnown() || state.cluster.no_majority || state.cluster.state === 'SYNCHRONIZATION') return null;
  return html`<p class="fine"><${State} word="good"
    as=${state.problems.items.length ? 'No errors' : 'Nothing is wrong'} /></p>`;
}

const isLostNick = (/** @type {string} */ name) => !!state.cluster.loss?.nodes.some((id) => nick(id) === name);
const isAboutLoss = (/** @type {Doc.ProblemRow} */ w) => !w.app && isLostNick(w.name);

/**
 * LostNodes says whether the programs of lost nodes are safe, and then why the nodes are lost and what to do.
 * @param {{ deployments: Deployment[] }} props
 */
export function LostNodes({ deployments }) {
  const { loss } = state.cluster;
  if (!loss) return null;
  const problems = failures().filter(isAboutLoss);
  const isHeaded = loss.nodes.length === 1 && problems.length === 1;
  return html`<section class="wrong loss ${loss.safe ? 'safe' : ''}" aria-label="Lost nodes">
    <h2><span class=${loss.safe ? 'warn' : 'bad'}><${Icon} name=${loss.safe ? 'alert' : 'cross'} /></span>${loss.text}</h2>
    <ul class="plain">${isHeaded ? html`<${ProblemCard} w=${problems[0]} deployments=${deployments} isHeaded />`
      : html`<${Cards} problems=${problems} deployments=${deployments} first=${maxLostNodes} />`}</ul></section>`;
}

/** @param {{ deployments: Deployment[], programs: Program[] }} props */
export function Problems({ deployments, programs }) {
  const warnings = state.problems.items.filter((w) => !w.failure);
  const running = deployments.filter((d) => d.rollout.state === 'running');
  const others = failures().filter((w) => !isAboutLoss(w));
  const isWrong = failures().length > 0 || !!state.cluster.loss;
  // The page already reports lost nodes, so it omits the note that their problems are unknown.
  const isOnlyLossUnknown = state.problems.known && state.problems.unknown.every(isLostNick);
  return html`${running.map((d) => html`<${RunningDeploy} key=${d.name} d=${d} />`)}
    ${!isWrong && !running.length && html`<${NoFailure} programs=${programs} />`}
    ${others.length > 0 && html`<section class="wrong" aria-label="What is wrong"><h2>What is wrong</h2><ul class="plain">
      <${Cards} problems=${others} deployments=${deployments} /></ul></section>`}
    ${!isOnlyLossUnknown && html`<${UnknownProblems} />`}
    ${warnings.length > 0 && html`<section class="warnings" aria-label="Warnings"><h2>Warnings</h2><ul class="plain">
      <${Cards} problems=${warnings} deployments=${deployments} /></ul></section>`}`;
}
