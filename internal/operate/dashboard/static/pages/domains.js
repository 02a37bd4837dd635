// This module shows the URLs of an app, with their certificates and their recent requests.
import { html, Panel } from '../ui.js';
import { get } from '../router.js';
import { useLive } from '../live.js';
import { sanitize } from '../ops.js';
import { FailingPaths, RequestCharts, describeTraffic } from './requests.js';

const refreshPause = 4000;

/** @param {{ d: Doc.Domain }} props */
function Domain({ d }) {
  const expiry = d.expires > 0 && `certificate until ${new Date(d.expires * 1000).toISOString().slice(0, 10)}`;
  const isWildcard = d.url.includes('://*.');
  const url = d.port ? d.url.replace(/:\/\/[^/]+/, `$&:${d.port}`) : d.url;
  return html`<div>${isWildcard ? url : html`<a href=${url} target="_blank" rel="noreferrer">${url}</a>`}${' '}
    <small class=${d.problem && 'warn'}>${sanitize(d.problem) || expiry}</small></div>`;
}

/** @param {{ name: string, programs: Doc.AppProgram[] }} props */
export function Domains({ name, programs }) {
  // Requests cause no events, so their numbers are polled.
  /** @type {{ value?: Doc.App[], error?: string }} */
  const { value, error } = useLive(() => get('ops/apps', { names: name, history: true }), ['clock'], [name], refreshPause);
  const latest = value?.find((a) => a.name === name)?.programs || programs;
  const served = latest.filter((p) => p.domains);
  return html`<div class="panels domains"><${Panel} title="Domains" error=${error}><ul class="rows">
    ${served.map((p) => html`<li key=${p.name}><b>${p.name}</b>
      <div>${p.domains.map((d) => html`<${Domain} d=${d} />`)}</div>
      <span>${error ? 'the requests are unknown' : describeTraffic(p.traffic)}</span>
      ${!error && html`<${FailingPaths} paths=${p.traffic.failing_paths} />`}</li>`)}</ul><//></div>
    ${!error && html`<${RequestCharts} programs=${served} />`}`;
}
