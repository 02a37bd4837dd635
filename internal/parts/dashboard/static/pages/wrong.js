// What is wrong, and why, as the daemon has found it: it stands first on the first page.
import { html, Icon, State, Since, NodeLink, ProcessLink, plural, processPath } from '../ui.js';
import { node, state } from '../store.js';
import { copyAt, copyLook, copyWord, failed, isJob, lost, mainCopy, nodeWord, serves, wrong } from '../facts.js';
import { Deeds } from '../jobs.js';
import { Checks } from '../checks.js';
import { LastLines } from '../log.js';
import { Why } from '../ops.js';

const most = 8; // of each kind: the last line of a process costs a look into its log
const cures = { fatal: ['start'], exited: ['start'], missing: ['start'], needs: ['stop'] };

function Process({ p, found: [w, ...more] }) {
  const c = copyAt(p, w.node) || mainCopy(p);
  const now = w.node ? copyWord(c) : p.state;
  const elsewhere = p.on.length > 0 && !p.on.includes(w.node); // then the action is one on this node
  const channels = c && serves(node(c.node)) ? ['stderr', 'stdout'].filter((k) => c[k]) : []; // none of a lost node
  return html`<li data-row><${State} word=${now} kind=${copyLook(c)} /><div class="grow"><b><${ProcessLink} name=${p.name} /></b>${p.required && html` <span class="badge">required</span>`}
      ${(w.node || p.where) && html` <span class="muted">on <${NodeLink} id=${w.node || p.where} /></span>`}<p>${[w, ...more].map((x) => x.text).join('; ')}</p>
      ${c?.unhealthy && html`<${Checks} p=${p} c=${c} />`}
      ${channels.length > 0 && html`<${LastLines} key=${`${c.stopped} ${c.restarts}`} node=${c.node} process=${p.name} channels=${channels} count=${1} />`}</div>
    <div class="tools"><${Deeds} p=${p} id=${elsewhere ? w.node : ''} actions=${cures[w.check] || ['restart', 'stop']} />${channels.length > 0 && html`<a class="b" data-do="log" href=${processPath(p.name, { tab: 'log', node: c.node })}><${Icon} name="log" />Log</a>`}${isJob(p) && html`<a class="b" href=${processPath(p.name, { tab: 'runs' })}>Runs</a>`}<${Why} name=${p.name} word=${now} full /></div></li>`;
}

const More = ({ n, what, href }) => n > most && html`<p><a href=${href}>All ${n} ${what}</a></p>`;

export function Wrong() {
  const those = (/** @type {(w: Doc.Trouble) => boolean} */ which) => [...state.processes.values()].map((p) => ({ p, found: wrong(p).filter(which) })).filter(({ found }) => found.length);
  const conflicts = those((w) => w.check === 'conflict');
  const processes = those((w) => w.check !== 'conflict').sort(({ p: a }, { p: b }) => Number(b.required) - Number(a.required) || Number(failed(b)) - Number(failed(a)));
  const nodes = state.nodes.filter(lost);
  if (!processes.length && !conflicts.length && !nodes.length) return html`<p class="fine"><${State} word="good" as="Nothing is wrong" /></p>`;
  return html`<section class="wrong" aria-label="What is wrong"><h2>What is wrong</h2><ul class="plain">
    ${nodes.slice(0, most).map((n) => html`<li key=${n.id}><${State} word=${nodeWord(n)} kind=${['cross', 'bad']} /><div class="grow"><b><${NodeLink} id=${n.id} /></b><p>lost <${Since} t=${n.since} /> ago${n.missed && `: ${n.missed}`}${n.held.length > 0 && `; it held ${plural(n.held.length, 'process', 'processes')}`}</p></div><div class="tools"><${Why} name=${n.nick} word=${nodeWord(n)} full /></div></li>`)}
    ${conflicts.slice(0, most).map(({ p, found }) => html`<li key=${p.name}><${State} word="warn" as="conflict" /><div class="grow"><b><${ProcessLink} name=${p.name} /></b><p>${found[0].text}</p></div><div class="tools"><a class="b" href="ui/conflicts">Solve</a></div></li>`)}
    ${processes.slice(0, most).map(({ p, found }) => html`<${Process} key=${p.name} p=${p} found=${found} />`)}</ul>
    <${More} n=${nodes.length} what="lost nodes" href="ui/?view=nodes" /><${More} n=${conflicts.length} what="conflicts" href="ui/conflicts" />
    <${More} n=${processes.length} what="processes" href="ui/processes?state=failed,FLAPPING,UNHEALTHY,STARTING" /></section>`;
}
