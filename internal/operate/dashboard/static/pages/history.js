// This page shows the history of the cluster, with filters and exports. ui/events is an alias for it.
import { html, Choice, Head, Search, Toggle } from '../ui.js';
import { state, useStore } from '../store.js';
import { apiURL, updateQuery } from '../router.js';
import { HistoryList } from '../past.js';

const kinds = [['process', 'processes'], ['command', 'API calls'], ['job', 'dashboard actions'],
  ['refused', 'refused calls'], ['master', 'Master decisions'],
  ['cluster', 'cluster'], ['node', 'nodes'], ['conflict', 'conflicts'], ['config', 'configuration'],
  ['daemon', 'daemons']];
const levels = [['warn', 'warnings and failures'], ['bad', 'failures']];
const times = [['1h', 'last hour'], ['1d', 'last day'], ['7d', 'last 7 days']];

export function HistoryPage({ query }) {
  useStore('cluster');
  const { paused, ...filter } = query;
  const search = (label, k) => html`<${Search} label=${label} value=${query[k] || ''} main=${k === 'q' || null}
    onInput=${(v) => updateQuery({ [k]: v })} />`;
  const pick = (label, k, options) => html`<${Choice} label=${label} value=${query[k] || ''}
    options=${[['', 'all'], ...options]} onChange=${(v) => updateQuery({ [k]: v })} />`;
  return html`<${Head} title="History" acts=${html`${search('Search', 'q')}${search('Process', 'name')}
    ${search('User', 'by')}
      ${pick('Application', 'app', state.apps.map((a) => [a.name]))}
      ${pick('Node', 'node', state.nodes.map((n) => [n.nick]))}${pick('Kind', 'kind', kinds)}
      ${pick('Level', 'level', levels)}${pick('Time', 'since', times)}`}>
      <div class="row"><${Toggle} on=${!paused} name="follow" onClick=${() =>
        updateQuery({ paused: paused ? '' : '1' })}>Follow<//>
        <a class="b" download="history.json" href=${apiURL('moments', filter)}>JSON</a>
    <a class="b" download="history.csv" href=${apiURL('moments', { ...filter, format: 'csv' })}>CSV</a></div><//>
    <${HistoryList} filter=${filter} density paused=${paused} />`;
}
