// This module shows the rules of an application, and says what its failure strategies do.
import { html, Panel } from '../ui.js';
import { pagePath } from '../router.js';

const maxNames = 5;

const startingFailures = {
  ABORT: 'The start sequence ends, and the processes that it has started keep running.',
  STOP: 'The cluster stops the application.',
  CONTINUE: 'The start sequence continues.',
};

const leftToAutorestart = 'Its own node restarts it, if its autorestart option says so.';
const always = (/** @type {string} */ text) => ({ crash: text, loss: text });
const runningFailures = {
  CONTINUE: { crash: leftToAutorestart, loss: 'It stays down until a node that may run it returns, or until you start it.' },
  RESTART_PROCESS: { crash: leftToAutorestart, loss: 'The cluster starts it on another node that its rules allow.' },
  STOP_APPLICATION: always('The cluster stops the whole application.'),
  RESTART_APPLICATION: always('The cluster restarts the whole application.'),
  RESTART: always('The whole cluster restarts.'),
  SHUTDOWN: always('The whole cluster shuts down.'),
};

/** @param {{ list: string[][] }} props Each item is a label and its value. */
const Pairs = ({ list }) => html`<dl class="pairs">
  ${list.map(([label, value]) => html`<div><dt>${label}</dt><dd>${value}</dd></div>`)}</dl>`;

/** @param {Doc.Process[]} processes */
function listNames(processes) {
  const more = processes.length - maxNames;
  return processes.slice(0, maxNames).map((p) => p.process).join(', ') + (more > 0 ? ` and ${more} more` : '');
}

/**
 * AppRules lists the running failure strategies by process, because a program may override that of its application.
 * @param {{ a: Doc.Application }} props
 */
export function AppRules({ a }) {
  const byStrategy = Map.groupBy(a.processes.filter((p) => !p.replica), (p) => p.running_failure_strategy);
  const more = html`<a href=${pagePath(['rules'], { app: a.name })}>All rules</a>`;
  return html`<div class="panels apprules"><${Panel} title="Rules" more=${more}>
    <${Pairs} list=${[
      ['Status formula', a.formula || 'default'],
      ['Distribution', a.spread],
      ['Start, stop sequence', `${a.start}, ${a.stop}`],
      [`When a required process fails to start (${a.starting_failure_strategy})`,
        startingFailures[a.starting_failure_strategy]],
    ]} />
    ${[...byStrategy].map(([strategy, processes]) => html`<${Pairs} key=${strategy} list=${[
      [strategy, byStrategy.size > 1 ? listNames(processes) : 'all processes'],
      ['When a process crashes', runningFailures[strategy].crash],
      ['When its node is lost', runningFailures[strategy].loss],
    ]} />`)}<//></div>`;
}
