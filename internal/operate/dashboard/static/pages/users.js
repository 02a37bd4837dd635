// This module lists the users of the node with their roles. The node allows that only for admins.
import { html, Icon, Panel } from '../ui.js';
import { get } from '../router.js';
import { useLive } from '../live.js';
import { UserLink } from '../ops.js';

export function Users() {
  /** @type {{ value?: Doc.User[], error?: string }} */
  const { value, error } = useLive(() => get('users'), []);
  return html`<${Panel} title="Users" error=${error}>
    <ul class="rows">${value?.map((u) => html`<li key=${u.name}><${Icon} name="user" />
      <b class="subject"><${UserLink} user=${u.name} /></b>
      <small class="grow">${u.programs.join(', ') || 'all programs'} on ${u.nodes.join(', ') || 'all nodes'}</small>
      <span class="badge">${u.role}</span></li>`)}</ul>
    ${value?.length === 0 && html`<p class="muted">This node has no <code>[user:NAME]</code> section.</p>`}<//>`;
}

const roles = [
  ['read', 'Sees processes, logs, history and metrics'],
  ['operate', 'Also starts, stops and signals processes, and deploys releases'],
  ['admin', 'Also changes the configuration, manages tokens and shuts nodes down'],
];

export const Roles = () => html`<${Panel} title="Roles"><ul class="rows">${roles.map(([role, rights]) => html`<li>
  <span class="subject"><span class="badge">${role}</span></span><span class="grow">${rights}</span></li>`)}</ul><//>`;
