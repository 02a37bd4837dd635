// This is the first page. It says whether the programs are safe, what is wrong and why, where everything runs, and what
// happened in the last day.
import { html, Empty, Head, NodeLink, nodeNames, plural } from '../ui.js';
import { isStale, state, useStore } from '../store.js';
import { isServing } from '../facts.js';
import { describeRunning } from '../counts.js';
import { useDeployments, usePrograms } from '../apps.js';
import { LastDay, day, useActivity } from '../activity.js';
import { ClusterMap } from './nodes.js';
import { UnfinishedRollouts } from './sets.js';
import { LostNodes, Problems } from './wrong.js';

const maxAwaited = 10;

// The state has no colour, because a cluster is also in OPERATION while its programs fail.
const ClusterState = () => html`<span>Cluster <b>${state.cluster.state}</b></span>
  <span>${state.cluster.master ? html`Master <${NodeLink} id=${state.cluster.master} />` : 'no Master'}</span>`;

// Synchronization says what the cluster waits for.
function Synchronization() {
  const { awaited } = state.cluster;
  const more = awaited.length - maxAwaited;
  return html`<p class="note warn synchronization" role="status">${awaited.length
    ? html`The cluster waits for <b>${nodeNames(awaited.slice(0, maxAwaited))}</b>
      ${more > 0 && html` and <a href="ui/?view=nodes&q=awaited">${more} more</a>`}.`
    : 'The cluster has all required nodes.'}${' '}
    It elects a Master and places programs once one of the <code>synchro_options</code> is met.</p>`;
}

export function OverviewPage({ query }) {
  const { cluster, nodes, apps } = useStore('cluster');
  const { deployments } = useDeployments();
  const { value: programs = [], error } = usePrograms();
  const activity = useActivity(day);
  const summary = `${nodes.filter(isServing).length} of ${plural(nodes.length, 'node')} up, `
    + describeRunning([...state.processes.values()], [...state.counts]);
  return html`<${Head} title="Overview">${cluster.clustered && html`<${ClusterState} />`}
      <span class="muted">${isStale() && 'Last known: '}${summary}</span><//>
    <${LostNodes} deployments=${deployments} />
    ${cluster.state === 'SYNCHRONIZATION' && html`<${Synchronization} />`}
    <${UnfinishedRollouts} /><${Problems} deployments=${deployments} programs=${programs} />
    <${ClusterMap} query=${query} deployments=${deployments} programs=${programs} />
    ${error && html`<p class="note warn">${error}</p>`}
    <div class="panels">
      ${apps.length + state.counts.size === 0 && html`<${Empty}>${`No program is configured.
        Deploy an app, or add a [program:x] section to a node and choose Update on its page.`}<//>`}
      <${LastDay} ...${activity} /></div>`;
}
