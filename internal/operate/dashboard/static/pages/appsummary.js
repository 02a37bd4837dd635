// This module draws the summary at the top of an application's page. The summary says whether the application is
// served, and is the only place on that page that names the nodes that are down.
import { html, NodeLink, plural } from '../ui.js';
import { isStale, state } from '../store.js';
import { countCopies, describeOperationalStatus, healthOf, isIdleJob, isLost, isPaused, isNodeDown, isServing,
  stateStyle } from '../facts.js';
import { Commit } from '../commit.js';
import { UnknownProblems } from '../problem.js';

// These tables complete a sentence that begins with the name of an application. The keys are the results of healthOf.
const outcomes = {
  ok: 'is served', degraded: 'is served, but has a problem', down: 'is not served', stopped: 'is stopped',
  starting: 'is starting', restarting: 'is restarting', deploying: 'is changing its version',
  unknown: 'is in an unknown state, because the cluster is still forming',
};
// idleOutcomes applies while no process runs, for example between the runs of jobs, when "is served" would be wrong.
const idleOutcomes = { ...outcomes, ok: 'has nothing to run now', degraded: 'has a problem' };

/** @type {(running: number, processes: Doc.Process[]) => string} */
function describeCounts(running, processes) {
  const awaited = processes.filter((p) => p.awaited).length;
  const scheduled = processes.filter(isIdleJob).length;
  const paused = processes.filter(isPaused).length;
  return [
    running > 0 ? plural(running, 'process is running', 'processes are running') : 'No process is running',
    awaited > 0 && `${awaited} more should run`,
    scheduled > 0 && plural(scheduled, 'job is scheduled', 'jobs are scheduled'),
    paused > 0 && plural(paused, 'job is paused', 'jobs are paused'),
  ].filter(Boolean).join(', ');
}

// DownNodes names the nodes that are down, and warns that the page lacks their data.
function DownNodes() {
  const down = state.nodes.filter((n) => !isServing(n));
  if (!down.length) return null;
  const [verb, source] = down.length > 1 ? ['are', 'these nodes'] : ['is', 'that node'];
  return html`<p>${down.map((n, i) => html`${i > 0 && ', '}<${NodeLink} id=${n.id} />`)}
    ${` ${verb} ${down.every(isLost) ? 'lost' : 'down'}.`}
    ${` This page lacks the problems, events, requests and measurements of ${source}.`}</p>`;
}

/**
 * @param {{ name: string, a?: Doc.Application, processes: Doc.Process[], programs: Doc.AppProgram[],
 *   version?: Doc.Release }} props
 */
export function AppSummary({ name, a, processes, programs, version }) {
  if (isStale()) {
    return html`<section class="note appsummary" aria-label="State"><b>The state of ${name} is unknown.</b></section>`;
  }
  const health = healthOf(name);
  const running = processes.reduce((sum, p) => sum + countCopies(p).up, 0);
  const failure = a && describeOperationalStatus(a);
  // The health stays "ok" if a user has stopped the site or a required process, so the summary points out that case.
  const sites = programs.filter((p) => p.domains);
  const isSiteStopped = sites.length > 0 && sites.every((p) => p.desired === 0);
  const isPartlyStopped = health === 'ok' && (isSiteStopped || a?.major);
  let outcome = (running > 0 ? outcomes : idleOutcomes)[health], word = health || 'unknown';
  if (isPartlyStopped) [outcome, word] = ['is partly stopped', 'warn'];
  return html`<section class="note appsummary ${stateStyle(word)[1]}" aria-label="State">
      <p>${outcome && html`<b>${name} ${outcome}.</b> `}${describeCounts(running, processes)}.</p>
      ${a?.partial && html`<p>You may see only a part of this application, so its overall state is not shown.</p>`}
      ${isSiteStopped && html`<p>No process serves its domains.</p>`}
      ${failure && html`<p>${failure}.</p>`}
      <${DownNodes} />
      ${version && html`<p class="facts"><b class="version">version ${version.number}</b>
        <${Commit} commit=${version.commit} /></p>`}</section>
    <${UnknownProblems} isExplained=${isNodeDown} />`;
}
