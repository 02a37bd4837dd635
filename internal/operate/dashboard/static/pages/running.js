// This module compares, for each program, how many processes run with how many should.
import { html, AppLink, Health, Panel, State } from '../ui.js';
import { findProcess, state } from '../store.js';
import { activeProblems, healthOf, isBlockedJob, isFailed, isFailedCopy, isIdleJob, isUp,
  problemsOf, stateStyle } from '../facts.js';
import { namespec } from '../apps.js';

/**
 * @import { Deployment, Program } from '../apps.js'
 * @typedef {{ name: string, group?: string, running: number, desired: number, processes: Doc.Process[],
 *   replicas?: Doc.AppReplica[] }} Tally
 */

const maxApps = 12, maxPrograms = 8;

/** @type {(p: Program) => Tally} */
export const tallyReplicas = (p) =>
  ({ ...p, processes: p.replicas.flatMap((r) => findProcess(namespec(p.group, r.name)) || []) });

/**
 * tallyProcesses counts a program without replicas. A process that no rule manages can run on several nodes.
 * @type {(a: Doc.Application, name: string, processes: Doc.Process[]) => Tally}
 */
function tallyProcesses(a, name, processes) {
  let running = 0, desired = 0;
  for (const p of processes) {
    const copies = p.at.filter((c) => c.state === 'RUNNING' && p.on.includes(c.node)).length;
    running += a.managed ? Math.min(1, copies) : copies;
    const hasProblem = (/** @type {Doc.Copy} */ c) => isFailed(p) && isFailedCopy(c);
    desired += a.managed ? 1 : Math.max(1, p.at.filter((c) => isUp(c.state) || hasProblem(c)).length);
  }
  const isAtRest = processes.every((p) => !isUp(p.state) && !p.awaited && !activeProblems(p).length);
  return { name, running, desired: isAtRest ? 0 : desired, processes };
}

/** Count shows a text such as "3 of 3". @param {Tally} props */
export function Count({ group, name, running, desired, processes, replicas = [] }) {
  const hasProblem = processes.some((p) => activeProblems(p).length)
    || problemsOf(namespec(group, name)).some((w) => w.failure);
  if (desired > 0) {
    let level = running === desired ? 'good' : 'STARTING';
    if (hasProblem || (running === 0 && healthOf(group) === 'down')) level = running > 0 ? 'warn' : 'bad';
    return html`<${State} word=${level} as=${`${running} of ${desired}`} />`;
  }
  if (processes.some(isFailed)) return html`<${State} word="failed" />`;
  if (processes.some(isBlockedJob)) return html`<${State} word="BLOCKED" as="blocked" />`;
  if (hasProblem) return html`<${State} word="failed" />`;
  if (replicas.length > 0 && replicas.every((r) => r.state === 'PENDING')) return html`<${State} word="pending" />`;
  const word = processes.some(isIdleJob) ? 'SCHEDULED' : processes[0]?.state || 'STOPPED';
  return html`<${State} word=${word} as=${word.toLowerCase()} />`;
}

/** @param {{ a: Doc.Application, programs: Program[], d?: Deployment }} props */
function Row({ a, programs, d }) {
  const plain = Map.groupBy(a.processes.filter((p) => !p.replica), (p) => p.program || p.process);
  const tallies = [...programs.map(tallyReplicas), ...[...plain].map(([name, all]) => tallyProcesses(a, name, all))];
  return html`<li><div class="subject"><b><${AppLink} name=${a.name} /></b>
      <small><${Health} name=${a.name} /></small>
      ${d?.current && html`<small>version ${d.current.number}${d.name !== a.name && ` of ${d.name}`}</small>`}
      ${d?.rollout.state === 'back' && html`<small class="warn">version ${d.rollout.number} rolled back</small>`}</div>
    <div class="tallies">${tallies.slice(0, maxPrograms).map((t) =>
      html`<span class="tally"><span class="cut">${t.name}</span> <${Count} ...${t} /></span>`)}
      ${tallies.length > maxPrograms && html`<small>and ${tallies.length - maxPrograms} more</small>`}</div></li>`;
}

/** @param {{ deployments: Deployment[], programs: Program[], error?: string }} props */
export function Running({ deployments, programs, error }) {
  const urgency = (/** @type {Doc.Application} */ a) => ['warn', 'bad'].indexOf(stateStyle(healthOf(a.name))[1]);
  const apps = state.apps.toSorted((a, b) => urgency(b) - urgency(a));
  const more = html`<a href="ui/processes">${apps.length > maxApps ? `All ${apps.length}` : 'All processes'}</a>`;
  return html`<${Panel} title="What is running" error=${error} more=${more}><ul class="rows">
    ${apps.slice(0, maxApps).map((a) => html`<${Row} key=${a.name} a=${a}
      programs=${programs.filter((p) => p.group === a.name)}
      d=${deployments.find((d) => d.processes.some((p) => a.processes.includes(p)))} />`)}</ul><//>`;
}
