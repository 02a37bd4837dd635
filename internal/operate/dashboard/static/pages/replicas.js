// This module lists the replicas of an application, each once and below its program.
import { html, Icon, NodeLink, Since, State, Table, processPath } from '../ui.js';
import { findNode, findProcess } from '../store.js';
import { copyAt, copyDisplayState, copyStyle, displayState, isIdleJob, isUp, readOnly, stateStyle } from '../facts.js';
import { namespec } from '../apps.js';
import { ProgramButtons } from '../appactions.js';
import { ActionButtons } from '../jobs.js';
import { WhyButton, sanitize } from '../ops.js';
import { describeProcess } from './processes.js';
import { hostPort, useEndpoints } from './services.js';
import { Count, tallyReplicas } from './tally.js';

/** @import { Program } from '../apps.js' */

/** @param {{ program: Program, r: Doc.AppReplica, endpoints: Doc.Endpoint[] }} props */
function Replica({ program, r, endpoints }) {
  const name = namespec(program.group, r.name);
  const p = findProcess(name);
  const copy = p && copyAt(p, findNode(r.node)?.id);
  if (!copy) {
    return html`<tr><th scope="row"><span class="chip idle"><${Icon} name="half" /><span>${r.name}</span></span></th>
      <td><${State} word=${r.state} /></td><td>${r.node}</td><td colspan=${readOnly ? 3 : 4}>${sanitize(r.reason)}</td></tr>`;
  }
  const word = isIdleJob(p) ? displayState(p) : copyDisplayState(copy);
  const [icon, colour] = (!isIdleJob(p) && copyStyle(copy)) || stateStyle(word);
  const own = endpoints.filter((e) => e.name === name && findNode(e.node)?.id === copy.node);
  // The copies of replicas=all share one process, whose description is about the latest copy.
  const details = (program.all && !program.job && p.where !== copy.node ? copy.unhealthy || copy.error : describeProcess(p));
  return html`<tr data-row><th scope="row"><a class="chip ${colour}" href=${processPath(name, { node: r.node })}>
      <${Icon} name=${icon} /><span>${r.name}</span>${r.version > 0 && html`<small>v${r.version}</small>`}
      ${r.spare && html`<small>spare</small>`}</a></th>
    <td><span class="st ${colour}">${word}</span><${WhyButton} name=${name} word=${word} /></td>
    <td><${NodeLink} id=${copy.node} /></td>
    <td>${own.map((e) => html`<code title=${`service ${e.service}`}>${hostPort(e.address, e.port)}</code> `)}
      ${!own.length && r.port > 0 && html`<span class="muted">port ${r.port}</span>`}</td>
    <td>${isUp(copy.state) && html`<${Since} t=${copy.started} />`}</td>
    <td>${sanitize(details || r.reason) || null}</td>
    ${!readOnly && html`<td class="tools"><${ActionButtons} p=${p} id=${program.all ? copy.node : ''} bare /></td>`}</tr>`;
}

/** @param {{ programs: Program[] }} props */
export function Replicas({ programs }) {
  const { value: endpoints = [], error } = useEndpoints();
  const heads = ['Replica', 'State', 'Node', 'Endpoint', 'Uptime', 'Details', ...(readOnly ? [] : ['Actions'])];
  return html`${error && html`<p class="note warn">The endpoints are unknown: ${error}</p>`}
    <${Table} label="Replicas" kind="replicas" heads=${heads}>${programs.flatMap((p) => [
      html`<tr key=${p.name} class="group"><th scope="row">${p.name}</th>
        <td colspan="5"><${Count} ...${tallyReplicas(p)} /></td>
        ${!readOnly && html`<td class="tools"><${ProgramButtons} p=${p} /></td>`}</tr>`,
      ...p.replicas.map((r) => html`<${Replica} key=${`${r.name} ${r.node}`} program=${p} r=${r} endpoints=${endpoints} />`),
    ])}<//>`;
}
