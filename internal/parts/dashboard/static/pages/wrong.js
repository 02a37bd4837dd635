// This module lists the problems that the daemon has found. The list is at the top of the start page.
import { html, Icon, State, Since, NodeLink, ProcessLink, plural, processPath } from '../ui.js';
import { findNode, state } from '../store.js';
import { copyAt, copyStyle, copyDisplayState, isFailed, isJob, isLost, mainCopy, nodeDisplayState, isServing,
  activeProblems } from '../facts.js';
import { ActionButtons } from '../jobs.js';
import { Checks } from '../checks.js';
import { LastLines } from '../log.js';
import { WhyButton } from '../ops.js';

// The list shows at most this many problems of each kind, because each process costs a request for its log.
const maxShown = 8;
const remedies = { fatal: ['start'], exited: ['start'], missing: ['start'], needs: ['stop'] };

function Process({ p, found: [w, ...more] }) {
  const c = copyAt(p, w.node) || mainCopy(p);
  const now = w.node ? copyDisplayState(c) : p.state;
  // If the process runs on another node, the buttons must act only on the copy that has the problem.
  const elsewhere = p.on.length > 0 && !p.on.includes(w.node);
  // The logs of a lost node cannot be read.
  const channels = c && isServing(findNode(c.node)) ? ['stderr', 'stdout'].filter((k) => c[k]) : [];
  return html`<li data-row><${State} word=${now} kind=${copyStyle(c)} /><div class="grow"><b><${ProcessLink}
    name=${p.name} /></b>${p.required && html` <span class="badge">required</span>`}
      ${(w.node || p.where) && html` <span class="muted">on <${NodeLink} id=${w.node || p.where} /></span>`}
      <p>${[w, ...more].map((x) => x.text).join('; ')}</p>
      ${c?.unhealthy && html`<${Checks} p=${p} c=${c} />`}
      ${channels.length > 0 && html`<${LastLines} key=${`${c.stopped} ${c.restarts}`} node=${c.node} process=${p.name}
        channels=${channels} count=${1} />`}</div>
    <div class="tools"><${ActionButtons} p=${p} id=${elsewhere ? w.node : ''} actions=${remedies[w.check]
      || ['restart', 'stop']} />
      ${channels.length > 0 && html`<a class="b" data-do="log" href=${processPath(p.name, { tab: 'log',
        node: c.node })}><${Icon} name="log" />Log</a>`}
    ${isJob(p) && html`<a class="b" href=${processPath(p.name, { tab: 'runs' })}>Runs</a>`}
    <${WhyButton} name=${p.name} word=${now} full /></div></li>`;
}

const More = ({ n, what, href }) => n > maxShown && html`<p><a href=${href}>All ${n} ${what}</a></p>`;

export function Problems() {
  const withProblem = (/** @type {(w: Doc.Trouble) => boolean} */ which) => [...state.processes.values()]
    .map((p) => ({ p, found: activeProblems(p).filter(which) })).filter(({ found }) => found.length);
  const conflicts = withProblem((w) => w.check === 'conflict');
  const processes = withProblem((w) => w.check !== 'conflict')
    .sort(({ p: a }, { p: b }) => Number(b.required) - Number(a.required) || Number(isFailed(b)) - Number(isFailed(a)));
  const nodes = state.nodes.filter(isLost);
  if (!processes.length && !conflicts.length && !nodes.length && !state.replicaProblems.length) {
    return html`<p class="fine"><${State} word="good" as="Nothing is wrong" /></p>`;
  }
  return html`<section class="wrong" aria-label="What is wrong"><h2>What is wrong</h2><ul class="plain">
    ${nodes.slice(0, maxShown)
      .map((n) => html`<li key=${n.id}><${State} word=${nodeDisplayState(n)} kind=${['cross', 'bad']} />
        <div class="grow"><b><${NodeLink} id=${n.id} /></b><p>lost <${Since} t=${n.since} /> ago${n.missed
          && `: ${n.missed}`}${n.held.length > 0 && `; it held ${plural(n.held.length, 'process', 'processes')}`}</p>
          </div><div class="tools"><${WhyButton} name=${n.nick} word=${nodeDisplayState(n)} full /></div></li>`)}
    ${conflicts.slice(0, maxShown).map(({ p, found }) => html`<li key=${p.name}><${State} word="warn" as="conflict" />
      <div class="grow"><b><${ProcessLink} name=${p.name} /></b><p>${found[0].text}</p></div>
      <div class="tools"><a class="b" href="ui/conflicts">Solve</a></div></li>`)}
    ${state.replicaProblems.map((w) => html`<li><${State} word=${w.level} as=${w.check} />
      <div class="grow"><b>${w.program}</b><p>${w.text}</p></div></li>`)}
    ${processes.slice(0, maxShown).map(({ p, found }) => html`<${Process} key=${p.name} p=${p} found=${found} />`)}</ul>
    <${More} n=${nodes.length} what="lost nodes" href="ui/?view=nodes" /><${More} n=${conflicts.length} what="conflicts"
      href="ui/conflicts" />
    <${More} n=${processes.length} what="processes" href="ui/processes?state=failed,FLAPPING,UNHEALTHY,STARTING" />
    </section>`;
}
