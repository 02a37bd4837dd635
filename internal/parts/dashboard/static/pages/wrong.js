// This module lists the problems that the daemon has found. The list is at the top of the start page.
import { html, AppLink, Icon, State, Since, NodeLink, ProcessLink, formatTime, plural, processPath } from '../ui.js';
import { findNode, now, state } from '../store.js';
import { copyAt, copyStyle, copyDisplayState, isFailed, isJob, isLost, mainCopy, nodeDisplayState, isServing,
  activeProblems } from '../facts.js';
import { ActionButtons } from '../jobs.js';
import { Checks } from '../checks.js';
import { LastLines } from '../log.js';
import { WhyButton } from '../ops.js';
import { day } from '../activity.js';
import { RollbackButton } from '../appactions.js';
import { RolloutFacts, cleanOutput } from '../rollout.js';

/**
 * @import { Deployment } from '../apps.js'
 * @import { Leak } from '../leaks.js'
 */

// The list shows at most this many problems of each kind, because each process costs a request for its log.
const maxShown = 8;
const remedies = { fatal: ['start'], exited: ['start'], missing: ['start'], needs: ['stop'] };

// Process shows the problems of a process on all nodes. peers are other replicas of its program with the same problem.
function Process({ p, found, peers }) {
  const [w] = found;
  const nodes = [...new Set([{ p, found }, ...peers].flatMap((x) => x.found.map((t) => t.node || x.p.where)))]
    .filter(Boolean).sort();
  // The texts of flapping differ only in their numbers, so one stands for all nodes.
  const texts = new Set([...found, ...peers.flatMap((x) => x.found)]
    .filter((t, i, all) => t.check !== 'flapping' || all.findIndex((u) => u.check === t.check) === i).map((t) => t.text));
  const c = copyAt(p, w.node) || mainCopy(p);
  const word = w.node ? copyDisplayState(c) : p.state;
  // If the process runs on another node, the buttons must act only on the copy that has the problem.
  const elsewhere = p.on.length > 0 && !p.on.includes(w.node);
  // The logs of a lost node cannot be read.
  const channels = c && isServing(findNode(c.node)) ? ['stderr', 'stdout'].filter((k) => c[k]) : [];
  return html`<li data-row><${State} word=${word} kind=${copyStyle(c)} /><div class="grow"><b><${ProcessLink}
    name=${p.name} /></b>${p.required && html` <span class="badge">required</span>`}
      ${peers.length > 0 && ` and ${plural(peers.length, 'other replica')}`}
      ${nodes.length > 0 && html` <span class="muted">on ${nodes.map((id, i) =>
        html`${i > 0 && ', '}<${NodeLink} id=${id} />`)}</span>`}
      <p>${[...texts].slice(0, maxShown).join('; ')}</p>
      ${c?.unhealthy && html`<${Checks} p=${p} c=${c} />`}
      ${channels.length > 0 && html`<${LastLines} run=${`${c.stopped} ${c.restarts}`} node=${c.node} process=${p.name}
        channels=${channels} count=${1} />`}</div>
    <div class="tools"><${ActionButtons} p=${p} id=${elsewhere ? w.node : ''} actions=${remedies[w.check]
      || ['restart', 'stop']} />
      ${channels.length > 0 && html`<a class="b" data-do="log" href=${processPath(p.name, { tab: 'log',
        node: c.node })}><${Icon} name="log" />Log</a>`}
    ${isJob(p) && html`<a class="b" href=${processPath(p.name, { tab: 'runs' })}>Runs</a>`}
    <${WhyButton} name=${p.name} word=${word} full /></div></li>`;
}

const More = ({ n, what, href }) => n > maxShown && html`<p><a href=${href}>All ${n} ${what}</a></p>`;

/** deployProblem says what is wrong with an app's latest deploy, or returns "". @param {Deployment} d */
function deployProblem({ rollout, current, processes }) {
  if (rollout.state === 'failed' || (rollout.state === 'running' && rollout.withdrawn)) return cleanOutput(rollout.text);
  if (!['done', 'degraded'].includes(rollout.state) || !current || now() - current.since > day) return '';
  const failing = processes.filter((p) => activeProblems(p).length > 0);
  return failing.length ? `${plural(failing.length, 'process has', 'processes have')} problems with version
    ${current.number}, deployed at ${formatTime(current.since)}${current.user && ` by ${current.user}`}` : '';
}

/** @param {{ d: Deployment }} props */
const BadDeploy = ({ d }) => html`<li><${State} word="warn" as="deploy" />
  <div class="grow"><b><${AppLink} name=${d.name} /></b><p>${deployProblem(d)}</p></div>
  <div class="tools"><${RollbackButton} d=${d} /></div></li>`;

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

// problemKey is equal for the replicas of a program that have the same kind of problem.
const problemKey = ({ p, found }) => (p.replica ? `${p.name.split(':')[0]} ${p.program} ${found[0].check}` : p.name);

/** @param {{ deployments: Deployment[], leaks: Leak[] }} props */
export function Problems({ deployments, leaks }) {
  const withProblem = (/** @type {(w: Doc.Trouble) => boolean} */ which) => [...state.processes.values()]
    .map((p) => ({ p, found: activeProblems(p).filter(which) })).filter(({ found }) => found.length);
  const conflicts = withProblem((w) => w.check === 'conflict');
  const processes = withProblem((w) => w.check !== 'conflict')
    .sort(({ p: a }, { p: b }) => Number(b.required) - Number(a.required) || Number(isFailed(b)) - Number(isFailed(a)));
  const nodes = state.nodes.filter(isLost);
  const rows = [...Map.groupBy(processes, problemKey).values()];
  const deploys = deployments.filter(deployProblem);
  const running = deployments.filter((d) => d.rollout.state === 'running' && !d.rollout.withdrawn)
    .map((d) => html`<${RunningDeploy} key=${d.name} d=${d} />`);
  if ([processes, conflicts, nodes, state.replicaProblems, deploys, leaks].every((list) => !list.length)) {
    return running.length || state.cluster.no_majority ? running
      : html`<p class="fine"><${State} word="good" as="Nothing is wrong" /></p>`;
  }
  return html`${running}<section class="wrong" aria-label="What is wrong"><h2>What is wrong</h2><ul class="plain">
    ${deploys.map((d) => html`<${BadDeploy} key=${d.name} d=${d} />`)}
    ${nodes.slice(0, maxShown)
      .map((n) => html`<li key=${n.id}><${State} word=${nodeDisplayState(n)} kind=${['cross', 'bad']} />
        <div class="grow"><b><${NodeLink} id=${n.id} /></b><p>lost <${Since} t=${n.since} /> ago${n.missed
          && `: ${n.missed}`}${n.held.length > 0 && `; it ran ${plural(n.held.length, 'process', 'processes')}`}</p>
          </div><div class="tools"><${WhyButton} name=${n.nick} word=${nodeDisplayState(n)} full /></div></li>`)}
    ${conflicts.slice(0, maxShown).map(({ p, found }) => html`<li key=${p.name}><${State} word="warn" as="conflict" />
      <div class="grow"><b><${ProcessLink} name=${p.name} /></b><p>${found[0].text}</p></div>
      <div class="tools"><a class="b" href="ui/conflicts">Resolve</a></div></li>`)}
    ${state.replicaProblems.map((w) => html`<li><${State} word=${w.level} as=${w.check} />
      <div class="grow"><b>${w.program}</b><p>${w.text}</p></div></li>`)}
    ${rows.slice(0, maxShown).map(([first, ...peers]) =>
      html`<${Process} key=${first.p.name} ...${first} peers=${peers} />`)}
    ${leaks.slice(0, maxShown).map((leak) => html`<${LeakHint} key=${leak.name} ...${leak} />`)}</ul>
    <${More} n=${nodes.length} what="lost nodes" href="ui/?view=nodes" /><${More} n=${conflicts.length} what="conflicts"
      href="ui/conflicts" />
    <${More} n=${processes.length} what="processes" href="ui/processes?state=failed,FLAPPING,UNHEALTHY,STARTING" />
    </section>`;
}
