// This is the first page. It says what is wrong and why, whether everything runs, and what happened in the last day.
import { html, Empty, Head, plural } from '../ui.js';
import { state, useStore } from '../store.js';
import { countStates, isIdleJob, isServing } from '../facts.js';
import { useDeployments, usePrograms } from '../apps.js';
import { LastDay, day, useActivity } from '../activity.js';
import { ClusterMap } from './nodes.js';
import { Running } from './running.js';
import { UnfinishedRollouts } from './sets.js';
import { Problems } from './wrong.js';

export function OverviewPage({ query }) {
  const { nodes, apps } = useStore('cluster');
  const { deployments } = useDeployments();
  const { value: programs = [], error } = usePrograms();
  const activity = useActivity(day);
  const { up, all } = countStates();
  const idle = [...state.processes.values()].filter(isIdleJob).length;
  const summary = [
    `${nodes.filter(isServing).length} of ${plural(nodes.length, 'node')} up`,
    `${up} of ${plural(all - idle, 'process', 'processes')} running`,
    idle > 0 && `${plural(idle, 'job')} scheduled`,
  ];
  return html`<${Head} title="Overview"><span class="muted">${summary.filter(Boolean).join(', ')}</span><//>
    <${UnfinishedRollouts} /><${Problems} deployments=${deployments} programs=${programs} />
    <div class="panels">
      ${apps.length > 0 ? html`<${Running} deployments=${deployments} programs=${programs} error=${error} />`
        : html`<${Empty}>${`No program is configured.
        Deploy an app, or add a [program:x] section to a node and choose Update on its page.`}<//>`}
      <${LastDay} ...${activity} /></div>
    <${ClusterMap} query=${query} />`;
}
