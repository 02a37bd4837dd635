// This page shows where services can be reached, and which node owns each exclusive process.
import { html, Head, Icon, NodeLink, Panel, ProcessLink } from '../ui.js';
import { get } from '../router.js';
import { useLive } from '../live.js';

/**
 * useOwners returns the leases. It follows the clock, because no event announces that a lease begins or expires.
 * @returns {{ value?: Doc.Owner[], error?: string }}
 */
const useOwners = () => useLive(() => get('ops/owners'), ['clock'], [], 2000);
const hostPort = (/** @type {Doc.Endpoint} */ e) =>
  `${e.address.includes(':') ? `[${e.address}]` : e.address}:${e.port}`;
const Lease = ({ node, token }) => html`<span>owner <${NodeLink} id=${node} />, token <code>${token}</code></span>`;

// Owner shows the node that has the lease of a process, and its fencing token.
export function Owner({ name }) {
  const owner = useOwners().value?.find((o) => o.name === name);
  return owner?.node ? html`<${Lease} ...${owner} />` : null;
}

// Endpoints lists the endpoints of an application's services, or of all services.
export function Endpoints({ app = '' }) {
  /** @type {{ value?: Doc.Endpoint[], error?: string }} */
  const { value, error } = useLive(() => get('ops/services'), ['cluster']);
  const services = Map.groupBy((value || []).filter((e) => !app || e.name.split(':')[0] === app), (e) => e.service);
  return html`<${Panel} title="Endpoints" error=${error}>
    <ul class="rows">${[...services].map(([name, endpoints]) => html`<li key=${name}><b class="subject">${name}</b>
      <ul class="grow endpoints">${endpoints.map((e) => html`<li class="facts"><code>${hostPort(e)}</code>
        <small><${ProcessLink} name=${e.name} /> on <${NodeLink} id=${e.node} /></small></li>`)}</ul></li>`)}</ul>
    ${value && !services.size && html`<p class="muted">No program with <code>service=NAME</code> is running.</p>`}<//>`;
}

export function ServicesPage() {
  const { value, error } = useOwners();
  return html`<${Head} title="Services" /><div class="panels"><${Endpoints} />
    <${Panel} title="Owners of exclusive processes" error=${error}>
      <ul class="rows">${value?.map((o) => html`<li key=${o.name}><${Icon} name="key" />
        <div class="grow"><b><${ProcessLink} name=${o.name} /></b><br />
          ${o.node ? html`<${Lease} ...${o} />` : 'no owner'}</div></li>`)}</ul>
      ${value?.length === 0 && html`<p class="muted">No process has a lease.</p>`}<//></div>`;
}
