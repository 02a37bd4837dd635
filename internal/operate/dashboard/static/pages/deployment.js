// This module has the parts of an application's page that only apps and releases have.
import { html, NodeLink, Panel, formatTime, plural } from '../ui.js';
import { get } from '../router.js';
import { activeProblems, isNodeDown, problemsOfApp } from '../facts.js';
import { useLive } from '../live.js';
import { sanitize } from '../ops.js';
import { Rollout } from '../rollout.js';

/** @import { Deployment } from '../apps.js' */

/**
 * problemsWithOutput returns the problems of an app. That of a failed deploy has the whole output instead of an excerpt,
 * because the page shows the output nowhere else.
 * @type {(name: string, failure?: Doc.Failure) => Doc.ProblemRow[]}
 */
export const problemsWithOutput = (name, failure) => problemsOfApp(name).map((w) =>
  (w.quoted && failure ? { ...w, evidence: [...failure.output, ...w.evidence.slice(w.quoted)] } : w));

/**
 * untoldFailure returns the parts of a failure that the app's problems lack, or null. A problem shortens a long cause.
 * @type {(name: string, failure?: Doc.Failure) => Doc.Failure}
 */
function untoldFailure(name, failure) {
  const problem = problemsOfApp(name).find((w) => w.check === 'deploy');
  if (!problem || !failure) return failure || null;
  return problem.text.endsWith(failure.cause) ? null : { ...failure, output: [], advice: [] };
}

/** @param {{ d: Deployment }} props */
export function LatestRollout({ d: { name, rollout, differences, versions, processes } }) {
  const isRunning = rollout.state === 'running';
  /** @type {{ value?: Doc.RolloutOutput, error?: string }} */
  const { value, error } = useLive(() => get('ops/rollout_output', { release: name }), ['output', 'rollouts'],
    [rollout.serial], 500);
  const version = versions.find((v) => v.number === rollout.number);
  const failing = isRunning ? 0 : processes.filter((p) => activeProblems(p).length).length;
  return html`<${Panel} title="Roll-out" error=${error}
    more=${version && html`<small>version first deployed ${formatTime(version.since)}</small>`}>
    ${failing > 0 && html`<p class="note warn">
      This roll-out has ended. ${plural(failing, 'process has', 'processes have')} a problem now.</p>`}
    <${Rollout} r=${rollout} title=${`Version ${rollout.number}`} output=${value?.output} isFailing=${failing > 0}
      failure=${untoldFailure(name, rollout.failure)} />
    ${!isRunning && differences.filter((x) => !isNodeDown(x.node)).map((x) => html`<p class="note warn">
      <${NodeLink} id=${x.node} />: ${sanitize(x.text)}</p>`)}<//>`;
}
