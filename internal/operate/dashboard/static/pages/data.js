// This module shows the live data of an app and its kept states, and downloads them.
import { useRef, useState } from '../vendor/standalone.module.js';
import { html, Button, NodeLink, Panel, State, formatDuration } from '../ui.js';
import { get, postForArchive } from '../router.js';
import { healthOf, mayOperateApp } from '../facts.js';
import { useLive } from '../live.js';
import { withNotice } from '../notices.js';
import { sanitize } from '../ops.js';

/** @import { Deployment } from '../apps.js' */

// The sizes and copies of a sticky app cause no events, so they are polled. For a list, the node walks the data.
const summaryPause = 10000, listPause = 30000;

function formatSize(/** @type {number} */ bytes) {
  if (bytes < 0) return 'size unknown';
  if (bytes >= 2 ** 30) return `${(bytes / 2 ** 30).toFixed(1)} GB`;
  return bytes >= 2 ** 20 ? `${Math.round(bytes / 2 ** 20)} MB` : `${Math.round(bytes / 2 ** 10)} KB`;
}

/**
 * download saves a file only when the whole archive has arrived, so that no failure can pass for a backup.
 * @param {string} app @param {{ node?: string, from?: string }} source @param {() => void} [onDone]
 */
function download(app, source, onDone) {
  withNotice(`Download the data of ${app}`, async () => {
    const archive = await postForArchive(`ops/data/${encodeURIComponent(app)}/save`, source);
    const link = document.createElement('a');
    link.download = `${app}-${source.from || `${source.node}-${new Date().toISOString().slice(0, 10)}`}.tar.gz`;
    link.href = URL.createObjectURL(archive);
    link.click();
    onDone?.();
    setTimeout(() => URL.revokeObjectURL(link.href), 60000);
    return `The browser has received ${link.download}.`;
  });
}

function describeExport(/** @type {Doc.Data} */ data) {
  if (data.export_state === 'exported') return `last exported ${formatDuration(data.export_age)} ago`;
  return data.export_state === 'never' ? 'never exported' : 'last export unknown';
}

/** @param {{ data: Doc.Data, onExport: () => void }} props */
function LiveData({ data, onExport }) {
  const { app, node, state, size, copies: [copy] } = data;
  const isAway = state === 'lost' || state === 'moving';
  const word = data.absence ? 'offline' : state;
  const protection = copy ? `copy on ${copy.node}, ${formatDuration(copy.age)} old` : 'no copy';
  return html`<li><div class="grow"><b>Live data</b> on <${NodeLink} id=${node} />
      ${isAway && html` <${State} word=${word.toUpperCase()} as=${state} />`}<br />
      <small>${formatSize(size)}; ${state === 'free' ? 'not sticky' : protection}; ${describeExport(data)}</small></div>
    <${Button} icon="download" name="download" label="Download" disabledBy=${isAway && `The data is ${word}`}
      onClick=${() => download(app, { node }, onExport)} /></li>`;
}

/** @param {{ app: string, s: Doc.DataState }} props */
const KeptState = ({ app, s }) => html`<li><div class="grow"><code>${s.name}</code><br />
    <small>${formatDuration(s.age)} old, ${formatSize(s.size)}; ${sanitize(s.reason)}</small></div>
  <${Button} bare icon="download" name="download-state" label=${`Download ${s.name}`}
    onClick=${() => download(app, { from: s.name })} /></li>`;

/** @param {{ d: Deployment, summary?: string }} props */
function DataList({ d: { name, rollout }, summary }) {
  // A refused request is not repeated, because the history records each refusal.
  const refusal = useRef();
  const load = () => (refusal.current ? Promise.reject(refusal.current) : get('ops/data', { app: name }).catch((e) => {
    if (e.status === 403) refusal.current = e;
    throw e;
  }));
  const isSticky = !!summary;
  const [exportedAt, setExportedAt] = useState(0);
  const onExport = () => setExportedAt(Date.now());
  /** @type {{ value?: Doc.Data[], error?: string }} */
  const { value, error } = useLive(load, isSticky ? ['clock'] : [],
    [rollout.serial, rollout.state, isSticky, isSticky && healthOf(name) === 'down', exportedAt], listPause);
  if (!value) return html`<${Panel} title="Data" error=${error}><p>${summary || (!error && 'Loading…')}</p><//>`;
  const live = value.filter((data) => data.state !== 'free' || data.size !== 0);
  const states = value[0]?.states || [];
  return html`<${Panel} title="Data" error=${error}>
    ${[...new Set(value.flatMap((data) => data.warnings))].map((text) => html`<p class="note warn">${sanitize(text)}</p>`)}
    ${live.length === 0 && html`<p class="muted">The app has no data in shared paths or state folders.</p>`}
    <ul class="rows">${live.map((data) => html`<${LiveData} key=${data.node} data=${data} onExport=${onExport} />`)}
      ${states.map((s) => html`<${KeptState} key=${s.name} app=${name} s=${s} />`)}</ul>
    ${states.length > 0 && html`<p><small>
      To return to a kept state:<br /><code>supervisorctl data restore ${name} --from NAME</code></small></p>`}<//>`;
}

/** DataSummary shows the line that every reader of an app may see. @param {{ name: string, initial: string }} props */
function DataSummary({ name, initial }) {
  /** @type {{ value?: Doc.App[], error?: string }} */
  const { value, error } = useLive(() => get('ops/apps', { names: name }), ['clock'], [name], summaryPause);
  return html`<${Panel} title="Data"><p>${error ? 'the state of the data is unknown' : value?.[0].data || initial}</p><//>`;
}

/** @param {{ d: Deployment, summary?: string }} props Only a sticky app has a summary. */
export const Data = ({ d, summary }) => (mayOperateApp(d.name)
  ? html`<${DataList} key=${d.name} d=${d} summary=${summary} />`
  : summary && html`<${DataSummary} name=${d.name} initial=${summary} />`);
