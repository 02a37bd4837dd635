// This module lists the problems that the daemon has found. The list is at the top of the start page.
import { html, AppLink, Button, Icon, State, Since, NodeLink, ProcessLink, formatTime, plural,
  processPath } from '../ui.js';
import { findNode, now, state } from '../store.js';
import { pagePath } from '../router.js';
import { copyAt, copyStyle, copyDisplayState, isFailed, isJob, isLost, mainCopy, nodeDisplayState, isServing,
  activeProblems, awaitedNames, disabledReason, subjectOf, troubledSubjects } from '../facts.js';
import { ActionButton, runAction } from '../jobs.js';
import { namespec } from '../apps.js';
import { Checks } from '../checks.js';
import { LastLines } from '../log.js';
import { WhyButton } from '../ops.js';
import { day } from '../activity.js';
import { RollbackButton } from '../appactions.js';
import { RolloutFacts, cleanOutput } from '../rollout.js';

/**
 * @import { Deployment, Program } from '../apps.js'
 * @import { Finding, Subject } from '../facts.js'
 * @import { Leak } from '../leaks.js'
 */

// The list shows at most this many problems of each kind, because each process costs a request for its log.
const maxShown = 8;
const remedies = {
  fatal: ['start'], exited: ['start'], missing: ['start'], needs: ['stop'], retrying: ['stop'],
  failing: ['start', 'stop'],
};
const remedyStyles = { start: ['Start', 'start'], stop: ['Stop', 'stop'], restart: ['Restart', 'redo'] };

/** @type {<T>(list: T[], key: (item: T) => string) => T[]} */
const distinct = (list, key) => [...Map.groupBy(list, key).values()].map(([first]) => first);

/**
 * RemedyButton acts on all processes of a row that allow the action.
 * @param {{ action: string, findings: Finding[] }} props
 */
function RemedyButton({ action, findings }) {
  const copies = distinct(findings, ({ p, w }) => `${p.name} ${w.node}`).map(({ p, w }) => {
    // If the process has a copy on another node too, the request must name the node.
    const needsNode = p.on.some((id) => id !== w.node) || p.wrong.some((t) => t.node && t.node !== w.node);
    return { p, id: needsNode ? w.node : '' };
  });
  const targets = copies.filter(({ p, id }) => !disabledReason(action, p, id));
  if (copies.length === 1 || !targets.length) return html`<${ActionButton} action=${action} ...${copies[0]} />`;
  const [verb, icon] = remedyStyles[action];
  return html`<${Button} mutates icon=${icon} name=${action} label=${`${verb} ${targets.length}`}
    onClick=${() => runAction(...targets.map(({ p, id }) => ({ action, target: p.name, node: id })))} />`;
}

/** describeCauses names each cause once, although its texts differ in nodes and numbers. @param {Subject} subject */
function describeCauses({ findings, shortfall }) {
  const lasting = findings.filter(({ w }, i) => i === 0 || !['retrying', 'flapping'].includes(w.check));
  const texts = distinct(lasting, ({ p, w }) => {
    const c = copyAt(p, w.node);
    return c?.how || c?.error || w.check;
  }).map(({ w }) => w.text);
  if (!texts.length || shortfall?.check === 'degraded') texts.push(shortfall.text);
  return [...new Set(texts)].slice(0, maxShown).join('; ');
}

/**
 * SubjectRow shows the problems of a process on all nodes, or those of all replicas of a program. Roll back is the last
 * button, so that it keeps its place while the others change.
 * @param {Subject & { suspect?: Deployment }} props
 */
function SubjectRow({ name, findings, shortfall, suspect }) {
  const { p, w } = findings.at(0) || {};
  const nodes = [...new Set(findings.map((f) => f.w.node || f.p.where))].filter(Boolean).sort();
  const c = p && (copyAt(p, w.node) || mainCopy(p));
  const word = w?.node ? copyDisplayState(c) : p?.state;
  // The logs of a lost node cannot be read.
  const channels = c && isServing(findNode(c.node)) ? ['stderr', 'stdout'].filter((k) => c[k]) : [];
  const actions = remedies[shortfall?.check] || remedies[w?.check] || ['restart', 'stop'];
  let badge = html`<${State} word=${word} kind=${copyStyle(c)} />`;
  if (shortfall) badge = html`<${State} word=${shortfall.level} as=${shortfall.check} />`;
  else if (w.check === 'retrying') badge = html`<${State} word="BACKOFF" as="retrying" />`;
  const href = shortfall || findings.some((f) => f.p !== p) ? pagePath(['apps', name.split(':')[0]])
    : processPath(p.name);
  const version = suspect?.current;
  return html`<li data-row>${badge}<div class="grow"><b><a href=${href}>${name}</a></b>
      ${p?.required && html` <span class="badge">required</span>`}
      ${nodes.length > 0 && html` <span class="muted">on ${nodes.map((id, i) =>
        html`${i > 0 && ', '}<${NodeLink} id=${id} />`)}</span>`}
      ${(shortfall || version) && html`<p>${[shortfall?.summary, version && `version ${version.number} was deployed
        at ${formatTime(version.since)}${version.user && ` by ${version.user}`}`].filter(Boolean).join('; ')}</p>`}
      <p>${describeCauses({ name, findings, shortfall })}</p>
      ${c?.unhealthy && html`<${Checks} p=${p} c=${c} />`}
      ${channels.length > 0 && html`<${LastLines} run=${`${c.stopped} ${c.restarts}`} node=${c.node} process=${p.name}
        channels=${channels} count=${1} />`}</div>
    <div class="tools">
      ${p && actions.map((action) => html`<${RemedyButton} key=${action} action=${action} findings=${findings} />`)}
      ${channels.length > 0 && html`<a class="b" data-do="log" href=${processPath(p.name, { tab: 'log',
        node: c.node })}><${Icon} name="log" />Log</a>`}
      ${p && isJob(p) && html`<a class="b" href=${processPath(p.name, { tab: 'runs' })}>Runs</a>`}
      ${p && html`<${WhyButton} name=${p.name} word=${word} full />`}
      ${suspect && html`<${RollbackButton} key="rollback" d=${suspect} />`}</div></li>`;
}

const More = ({ n, what, href }) => n > maxShown && html`<p><a href=${href}>All ${n} ${what}</a></p>`;

/** @type {(d: Deployment) => boolean} */
const hasPreviousVersion = (d) => d.versions.some((v) => v.number === d.rollout.rollback_to);
/** @type {(d: Deployment) => boolean} */
const hasFailed = ({ rollout }) => rollout.state === 'failed' || (rollout.state === 'running' && rollout.withdrawn);

/**
 * isSuspect reports whether a deploy of the last day may have caused a subject's problems, and can be rolled back.
 * @type {(d: Deployment, subject: Subject) => boolean}
 */
function isSuspect(d, { name, findings, shortfall }) {
  const isRecent = ['done', 'degraded'].includes(d.rollout.state) && d.current && now() - d.current.since <= day;
  return isRecent && hasPreviousVersion(d) && (findings.length > 0 || shortfall.check === 'failing')
    && (d.name === shortfall?.degrades || d.processes.some((p) => subjectOf(p) === name));
}

/** @param {{ d: Deployment }} props */
const BadDeploy = ({ d }) => html`<li><${State} word="warn" as="deploy" />
  <div class="grow"><b><${AppLink} name=${d.name} /></b><p>${cleanOutput(d.rollout.text)}</p></div>
  <div class="tools">${hasPreviousVersion(d) && html`<${RollbackButton} d=${d} />`}</div></li>`;

/** @param {{ d: Deployment }} props */
const RunningDeploy = ({ d }) => html`<div class="note progress">
  <${RolloutFacts} r=${d.rollout}
    title=${html`Roll-out of version ${d.rollout.number} of <${AppLink} name=${d.name} />`} />
  <${RollbackButton} d=${d} /></div>`;

/** @param {Leak} props */
const LeakHint = ({ name, text }) => html`<li><${State} word="warn" as="memory" />
  <div class="grow"><b><${ProcessLink} name=${name} /></b><p>may leak memory: it ${text}</p></div>
  <div class="tools"><a class="b" data-do="memory" href=${processPath(name, { tab: 'stats', time: day })}>
    <${Icon} name="chart" />Show memory</a></div></li>`;

const Awaited = ({ names }) => html`<p class="awaited"><${State} word="STARTING" as="Starting" />
  ${' '}${names.slice(0, maxShown).join(', ')}${names.length > maxShown && ` and ${names.length - maxShown} more`}</p>`;

/** urgency ranks a row by facts that stay the same during retries. @param {Subject & { suspect?: Deployment }} row */
function urgency({ findings, shortfall, suspect }) {
  if (suspect && !findings.some(({ p }) => isJob(p))) return 3;
  if (shortfall || findings.some(({ p }) => p.required)) return 2;
  return Number(findings.some(({ p, w }) => isFailed(p) || w.check === 'retrying'));
}

/** @param {{ deployments: Deployment[], programs: Program[], leaks: Leak[] }} props */
export function Problems({ deployments, programs, leaks }) {
  const conflicts = [...state.processes.values()]
    .flatMap((p) => activeProblems(p).filter((w) => w.check === 'conflict').map((w) => ({ p, w })));
  const nodes = state.nodes.filter(isLost);
  const rows = troubledSubjects().map((s) => ({ ...s, suspect: deployments.find((d) => isSuspect(d, s)) }))
    .sort((a, b) => urgency(b) - urgency(a));
  const settings = state.replicaProblems.filter((w) => !w.degrades);
  const deploys = deployments.filter(hasFailed);
  const running = deployments.filter((d) => d.rollout.state === 'running' && !d.rollout.withdrawn)
    .map((d) => html`<${RunningDeploy} key=${d.name} d=${d} />`);
  if ([rows, conflicts, nodes, settings, deploys, leaks].every((list) => !list.length)) {
    // The counts of "What is running" arrive later than the event stream, and the verdict must agree with both.
    const incomplete = programs.filter((p) => p.running < p.desired).map((p) => namespec(p.group, p.name));
    const names = [...new Set([...awaitedNames(), ...incomplete])].sort();
    if (names.length && !running.length) return html`<${Awaited} names=${names} />`;
    return running.length || state.cluster.no_majority ? running
      : html`<p class="fine"><${State} word="good" as="Nothing is wrong" /></p>`;
  }
  return html`${running}<section class="wrong" aria-label="What is wrong"><h2>What is wrong</h2><ul class="plain">
    ${nodes.slice(0, maxShown)
      .map((n) => html`<li key=${n.id}><${State} word=${nodeDisplayState(n)} kind=${['cross', 'bad']} />
        <div class="grow"><b><${NodeLink} id=${n.id} /></b><p>lost <${Since} t=${n.since} /> ago${n.missed
          && `: ${n.missed}`}${n.held.length > 0 && `; it ran ${plural(n.held.length, 'process', 'processes')}`}</p>
          </div><div class="tools"><${WhyButton} name=${n.nick} word=${nodeDisplayState(n)} full /></div></li>`)}
    ${deploys.map((d) => html`<${BadDeploy} key=${d.name} d=${d} />`)}
    ${conflicts.slice(0, maxShown).map(({ p, w }) => html`<li key=${p.name}><${State} word="warn" as="conflict" />
      <div class="grow"><b><${ProcessLink} name=${p.name} /></b><p>${w.text}</p></div>
      <div class="tools"><a class="b" href="ui/conflicts">Resolve</a></div></li>`)}
    ${settings.map((w) => html`<li><${State} word=${w.level} as=${w.check} />
      <div class="grow"><b>${w.program}</b><p>${w.text}</p></div></li>`)}
    ${rows.slice(0, maxShown).map((row) => html`<${SubjectRow} key=${row.name} ...${row} />`)}
    ${leaks.slice(0, maxShown).map((leak) => html`<${LeakHint} key=${leak.name} ...${leak} />`)}</ul>
    <${More} n=${nodes.length} what="lost nodes" href="ui/?view=nodes" /><${More} n=${conflicts.length} what="conflicts"
      href="ui/conflicts" />
    <${More} n=${rows.length} what="problems" href="ui/processes?state=failed,FLAPPING,UNHEALTHY,STARTING,BACKOFF" />
    </section>`;
}
