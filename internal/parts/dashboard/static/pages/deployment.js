// This module has the parts of an application's page that only apps and releases have.
import { html, Icon, NodeLink, Panel, State, Table, formatTime, plural, processPath } from '../ui.js';
import { findNode, findProcess } from '../store.js';
import { get } from '../router.js';
import { activeProblems, copyAt, copyDisplayState, copyStyle, displayState, isIdleJob, readOnly,
  stateStyle } from '../facts.js';
import { namespec } from '../apps.js';
import { ProgramButtons, RollbackButton } from '../appactions.js';
import { useLive } from '../live.js';
import { sanitize } from '../ops.js';
import { Rollout } from '../rollout.js';
import { Count, tallyReplicas } from './running.js';

/** @import { Deployment, Program } from '../apps.js' */

/** @param {{ group: string, r: Doc.AppReplica }} props */
function Replica({ group, r }) {
  const p = findProcess(namespec(group, r.name));
  const copy = p && copyAt(p, findNode(r.node)?.id);
  if (!copy) return html`<li>${r.name}: ${r.reason || r.state}</li>`;
  const word = isIdleJob(p) ? displayState(p) : copyDisplayState(copy);
  const [icon, colour] = (!isIdleJob(p) && copyStyle(copy)) || stateStyle(word);
  return html`<li><a class="chip ${colour}" title=${r.reason || word} href=${processPath(p.name, { node: r.node })}>
    <${Icon} name=${icon} /><span>${r.name}</span><span class="sr"> ${word}</span>
    ${r.version > 0 && html`<small>v${r.version}</small>`}</a></li>`;
}

/** Replicas shows the replicas of each program by node. @param {{ programs: Program[] }} props */
export function Replicas({ programs }) {
  const nodes = [...new Set(programs.flatMap((p) => p.replicas.map((r) => r.node)))].sort();
  const cell = (/** @type {Program} */ p, node) => {
    const here = p.replicas.filter((r) => r.node === node).map((r) => html`<${Replica} group=${p.group} r=${r} />`);
    return html`<td>${here.length > 0 && html`<ul class="chips">${here}</ul>`}</td>`;
  };
  const heads = ['Program', 'Running', ...nodes.map((n) => n || 'No node'), ...(readOnly ? [] : ['Actions'])];
  return html`<${Table} label="Replicas" kind="roomy" heads=${heads}>${programs.map((p) => html`<tr key=${p.name}>
    <th scope="row">${p.name}</th><td><${Count} ...${tallyReplicas(p)} /></td>${nodes.map((n) => cell(p, n))}
    ${!readOnly && html`<td class="tools"><${ProgramButtons} p=${p} /></td>`}</tr>`)}<//>`;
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
    <${Rollout} r=${rollout} title=${`Version ${rollout.number}`} output=${value?.output} isFailing=${failing > 0} />
    ${!isRunning && differences.map((x) => html`<p class="note warn">
      <${NodeLink} id=${x.node} />: ${sanitize(x.text)}</p>`)}<//>`;
}

/** @param {{ d: Deployment, error?: string }} props */
export const Versions = ({ d, error }) => html`<${Panel} title="Versions" error=${error}><ul class="rows">
  ${d.versions.map((v) => html`<li key=${`${v.number} ${v.sum}`}><b class="version">v${v.number}</b>
    <div class="grow">${formatTime(v.since)}${v.user && ` by ${v.user}`}<br />
      <small><code title=${v.sum}>${v.sum.slice(0, 8)}</code> ${sanitize(v.file)}
        ${v.nodes.length > 0 && ` on ${v.nodes.join(', ')}`}</small></div>
    ${v.nodes.length ? html`<${State} word="good" as="in use" />` : html`<${RollbackButton} d=${d} to=${v} />`}</li>`)}
  </ul><//>`;

// Secrets lists the names of an app's secrets. No method returns their values.
export function Secrets({ name }) {
  /** @type {{ value?: Doc.SecretInfo[], error?: string }} */
  const { value, error } = useLive(() => get('ops/secret_list', { name }), ['rollouts']);
  return html`<${Panel} title="Secrets" error=${error}>
    <ul class="rows">${value?.map((s) => html`<li key=${s.name}><${Icon} name="key" /><code class="grow">${s.name}</code>
      <small>${formatTime(Date.parse(s.changed) / 1000)}${s.by && ` by ${s.by}`}</small></li>`)}</ul>
    ${value?.length === 0 && html`<p class="muted">Add one with <code>supervisorctl secret set</code>.</p>`}<//>`;
}
