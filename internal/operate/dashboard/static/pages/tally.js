// This module compares, for each program, how many processes run with how many should.
import { html, State } from '../ui.js';
import { findProcess, state } from '../store.js';
import { activeProblems, healthOf, isAtRest, isBlockedJob, isFailed, isFailedCopy, isIdleJob, isPaused, isUp,
  problemsOf } from '../facts.js';
import { namespec } from '../apps.js';

/**
 * @import { Program } from '../apps.js'
 * @typedef {{ name: string, group?: string, running: number, desired: number, stopped?: number,
 *   processes: Doc.Process[], replicas?: Doc.AppReplica[] }} Tally
 */

const maxPrograms = 8;

/** @type {(p: Program) => Tally} */
export function tallyReplicas(p) {
  // The stream has no count if the user may access only single replicas.
  const { serving, desired, stopped } = state.counts.get(namespec(p.group, p.name))
    || { serving: p.running, desired: p.desired, stopped: 0 };
  const processes = p.replicas.flatMap((r) => findProcess(namespec(p.group, r.name)) || []);
  return { ...p, running: serving, desired, stopped, processes };
}

/**
 * tallyProcesses counts a program without replicas. A process that no rule manages can run on several nodes.
 * @type {(a: Doc.Application, name: string, processes: Doc.Process[]) => Tally}
 */
function tallyProcesses(a, name, processes) {
  let running = 0, desired = 0;
  for (const p of processes.filter((x) => !isAtRest(x))) {
    const copies = p.at.filter((c) => c.state === 'RUNNING' && p.on.includes(c.node)).length;
    running += a.managed ? Math.min(1, copies) : copies;
    const hasProblem = (/** @type {Doc.Copy} */ c) => isFailed(p) && isFailedCopy(c);
    desired += a.managed ? 1 : Math.max(1, p.at.filter((c) => isUp(c.state) || hasProblem(c)).length);
  }
  return { name, running, desired, processes };
}

/** @param {Tally} t */
const hasProblem = ({ group, name, processes }) => processes.some((p) => activeProblems(p).length)
  || problemsOf(namespec(group, name)).some((w) => w.failure);
/** @param {Tally} t */
const isPending = ({ replicas = [] }) => replicas.length > 0 && replicas.every((r) => r.state === 'PENDING');

/** @param {Tally} t */
const isScaledToZero = ({ replicas }) => replicas?.length === 0;

/** Count shows a text such as "3 of 3". @param {Tally} t */
export function Count(t) {
  const { group, running, desired, stopped, processes } = t;
  if (desired > 0) {
    let level = running === desired ? 'good' : 'STARTING';
    if (hasProblem(t) || (running === 0 && healthOf(group) === 'down')) level = running > 0 ? 'warn' : 'bad';
    return html`<${State} word=${level} as=${`${running} of ${desired}`} />${stopped > 0
      && html`<span class="muted"> ${stopped} stopped</span>`}`;
  }
  if (processes.some(isFailed)) return html`<${State} word="failed" />`;
  if (processes.some(isBlockedJob)) return html`<${State} word="BLOCKED" as="blocked" />`;
  if (hasProblem(t)) return html`<${State} word="failed" />`;
  if (isScaledToZero(t)) return html`<${State} word="stopped" as="no replicas" />`;
  if (isPending(t)) return html`<${State} word="pending" />`;
  const word = (processes.some(isIdleJob) && 'SCHEDULED') || (processes.some(isPaused) && 'PAUSED')
    || processes[0]?.state || 'STOPPED';
  return html`<${State} word=${word} as=${word.toLowerCase()} />`;
}

/** @param {Tally} t */
const fallsShort = (t) => hasProblem(t) || t.running < t.desired || t.processes.some(isBlockedJob) || isPending(t)
  || isScaledToZero(t) || (t.desired > 0 && t.stopped > 0);

/**
 * shortfallsOf returns the tallies of the programs that have a problem or lack processes, even on purpose. The map
 * cannot show a replica that has no node, nor how many processes should run.
 * @type {(a: Doc.Application, programs: Program[]) => Tally[]}
 */
export function shortfallsOf(a, programs) {
  const plain = Map.groupBy(a.processes.filter((p) => !p.replica), (p) => p.program || p.process);
  return [...programs.filter((p) => p.group === a.name).map(tallyReplicas),
    ...[...plain].map(([name, all]) => tallyProcesses(a, name, all))].filter(fallsShort);
}

/** @param {{ tallies: Tally[] }} props */
export const Tallies = ({ tallies }) => tallies.length > 0 && html`<div class="tallies">
  ${tallies.slice(0, maxPrograms).map((t) =>
    html`<span class="tally"><span class="cut" title=${t.name}>${t.name}</span> <${Count} ...${t} /></span>`)}
  ${tallies.length > maxPrograms && html`<small>and ${tallies.length - maxPrograms} more</small>`}</div>`;
