// This page shows the logs of an app, a node, some processes or the whole cluster, merged by time.
import { html, Choice, Head, ProcessLink, plural, formatTime } from '../ui.js';
import { state, useStore } from '../store.js';
import { joinNames, splitNames, updateQuery } from '../router.js';
import { LogViewer } from '../logviewer.js';
import { downloadURL, useMergedLog } from '../mergedlog.js';

// sourceOf converts the query of the page into the parameters of ops/logs.
const sourceOf = ({ p, app, node, channel }) => ({
  names: p || (app && joinNames([`${app}:*`])),
  nodes: node || 'all',
  stdout: channel === 'stdout',
  stderr: channel === 'stderr',
});

// nameColour maps a name to one of five colour classes, always the same one.
const nameColour = (name) => `f${2 + ([...name].reduce((sum, c) => (sum * 31 + c.charCodeAt(0)) % 9973, 0) % 5)}`;

// A name such as worker:* or mailer,web stands for the processes that share a file, and has no page.
const author = (l) => /[*,]/.test(l.name) ? l.name : html`<${ProcessLink} name=${l.name} query=${{ node: l.node }} />`;

const prefix = (l) => l.name && html`<span class="by">${l.time ? formatTime(Date.parse(l.time) / 1000)
  : '--:--:--'} ${state.cluster.clustered && `${l.node} `}<span
  class=${nameColour(l.name)}>${author(l)}</span> </span>`;

export function LogsPage({ query }) {
  const { nodes, apps, cluster } = useStore('cluster');
  const source = sourceOf(query);
  const chosen = splitNames(query.p);
  const pick = (label, name, options) => html`<${Choice} label=${label} value=${query[name] || ''} options=${options}
    onChange=${(v) => updateQuery({ [name]: v })} />`;
  const more = html`${pick('Channel', 'channel', [['', 'both'], ['stdout'], ['stderr']])}
    <a class="b" download="logs.txt" href=${downloadURL(source, query)}>Download</a>`;
  return html`<${Head} title="Logs">${chosen.length > 0 && html`<span>${chosen.length > 5
    ? plural(chosen.length, 'process', 'processes') : chosen.join(', ')}</span>
      <button type="button" class="b" onClick=${() => updateQuery({ p: '' })}>Show all</button>`}<//>
    <${LogViewer} useLog=${useMergedLog} source=${source} query=${query} starts=${{ node: query.node }} filters
      prefix=${prefix} more=${more}>
      ${!chosen.length && pick('Application', 'app', [['', 'all apps'], ...apps.map((a) => [a.name])])}
      ${cluster.clustered && pick('Node', 'node', [['', 'all nodes'], ...nodes.map((n) => [n.nick])])}<//>`;
}
