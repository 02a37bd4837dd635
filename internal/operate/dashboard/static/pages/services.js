// This page shows where services can be reached, and which node owns each exclusive process.
import { useEffect } from '../vendor/standalone.module.js';
import { html, Examples, Head, Icon, NodeLink, Panel, ProcessLink, Since, State, Table, plural } from '../ui.js';
import { findNode, findProcess, notify, state, useStore } from '../store.js';
import { get, root } from '../router.js';
import { copyAt, copyDisplayState, displayState, isIdleJob, nodeDisplayState } from '../facts.js';
import { useLive } from '../live.js';

/**
 * useOwners returns the lease of one process, or all leases. It reloads them when the cluster changes. A lease can
 * also expire without an event, so they are reloaded at the earliest expiry too.
 * @returns {{ value?: Doc.Owner[], error?: string }}
 */
function useOwners(name = '') {
  const load = async () => (await get('ops/owners')).filter((o) => !name || o.name === name);
  const owners = useLive(load, ['cluster', 'leases'], [name]);
  useEffect(() => {
    if (!owners.value?.length) return undefined;
    const timer = setTimeout(() => notify('leases'), 1000 * Math.min(...owners.value.map((o) => o.until)));
    return () => clearTimeout(timer);
  }, [owners]);
  return owners;
}

/** @returns {{ value?: Doc.Endpoint[], error?: string }} */
export const useEndpoints = () => useLive(() => get('ops/services'), ['cluster']);

export const hostPort = (host, port) => `${host.includes(':') ? `[${host}]` : host}:${port}`;

const Lease = ({ node, token }) => html`<span>owner <${NodeLink} id=${node} />, token <code>${token}</code></span>`;

// Owner shows the node that has the lease of a process, and its fencing token.
export function Owner({ name }) {
  const owner = useOwners(name).value?.[0];
  return owner ? html`<${Lease} ...${owner} />` : null;
}

/** @param {Doc.Endpoint} props */
function Endpoint({ service, address, port, name, node }) {
  const p = findProcess(name);
  const copy = p && copyAt(p, findNode(node)?.id);
  return html`<tr><th scope="row">${service}</th>
    <td><code>${hostPort(address, port)}</code></td>
    <td>${copy && html`<${State} word=${copyDisplayState(copy)} />`}</td>
    <td><${ProcessLink} name=${name} /></td><td><${NodeLink} id=${node} /></td>
    <td><${Since} t=${copy?.started} /></td></tr>`;
}

/** @param {{ value?: Doc.Endpoint[], error?: string }} props */
const EndpointsPanel = ({ value, error }) => html`<div class="panels"><${Panel} title="Endpoints" error=${error}>
  ${value?.length > 0 && html`<${Table} label="Endpoints by service" kind="roomy"
    heads=${['Service', 'Address', 'State', 'Process', 'Node', 'Uptime']}>
    ${value.map((e) => html`<${Endpoint} ...${e} />`)}<//>`}
  ${value?.length === 0 && html`<p class="muted">No program with <code>service=NAME:PORT</code> is running.</p>`}
  <//></div>`;

/** @param {{ p: Doc.Process }} props */
const Unowned = ({ p }) => html`<li><${Icon} name="key" />
  <div class="grow"><b><${ProcessLink} name=${p.name} /></b><br />no known owner${p.why && `; ${p.why}`}</div>
  <${State} word=${displayState(p)} /></li>`;

function Owners() {
  const { value, error } = useOwners();
  const unowned = value || error ? [...state.processes.values()]
    .filter((p) => p.exclusive && !isIdleJob(p) && !value?.some((o) => o.name === p.name)) : [];
  return html`<${Panel} title="Exclusive processes" error=${error}>
    <ul class="rows">${value?.map((o) => html`<li key=${o.name}><${Icon} name="key" />
      <div class="grow"><b><${ProcessLink} name=${o.name} /></b><br /><${Lease} ...${o} /></div>
      ${findProcess(o.name) && html`<${State} word=${displayState(findProcess(o.name))} />`}</li>`)}
      ${unowned.map((p) => html`<${Unowned} key=${p.name} p=${p} />`)}</ul>
    ${value?.length === 0 && !unowned.length && html`<p class="muted">No process has a lease.</p>`}<//>`;
}

function Voters() {
  /** @type {{ value?: Doc.Voting, error?: string }} */
  const { value, error } = useLive(() => get('ops/voters'), ['cluster']);
  if (!value?.voters.length && !error) return null;
  return html`<${Panel} title="Lease voters" error=${error}><ul class="rows">
    ${value?.voters.map((name) => html`<li key=${name}><${Icon} name="server" />
      <span class="grow"><${NodeLink} id=${name} /></span>
      <${State} word=${findNode(name) ? nodeDisplayState(findNode(name)) : 'UNKNOWN'} /></li>`)}</ul>
    <p class="legend">An exclusive process runs only while its node reaches a majority of the voters.</p><//>`;
}

// clientRoot returns the URL at which other machines reach the API. A page on a loopback address may come through a
// tunnel or through `supervisorctl dashboard`, whose private address is of no use to them.
function clientRoot() {
  if (!/^((.+\.)?localhost|127\.[\d.]+|\[::1\])$/.test(location.hostname)) return root;
  const { host, port } = findNode(state.cluster.self) || {};
  return `${'tls' in document.documentElement.dataset ? 'https' : 'http'}://${port ? hostPort(host, port) : 'HOST:PORT'}/`;
}

const Discovery = ({ service = 'NAME' }) => html`<${Examples} title="How clients find a service" list=${[
  ['Command line', `supervisorctl services ${service}`],
  ['HTTP', `${clientRoot()}ops/services?names=${service}`],
  ['Prometheus', `${clientRoot()}ops/services?format=prometheus`],
  ['DNS, if [dns_server] is configured with the default domain', `${service}.service.supvisors`],
]} />`;

export function ServicesPage() {
  useStore('cluster');
  const { value, error } = useEndpoints();
  const names = [...new Set(value?.map((e) => e.service))];
  return html`<${Head} title="Services">
      ${value && html`<span class="muted">${plural(names.length, 'service')}, ${plural(value.length, 'endpoint')}</span>`}
    <//>
    <${EndpointsPanel} value=${value} error=${error} />
    <div class="panels"><div class="stack"><${Owners} /><${Voters} /></div><${Discovery} service=${names[0]} /></div>`;
}
