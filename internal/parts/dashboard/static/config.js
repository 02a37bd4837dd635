// The configuration of programs.
import { html, Act, Empty, Table, Where, useFetch } from './ui.js';
import { get } from './router.js';
import { copyAt } from './facts.js';
import { act } from './jobs.js';

export const Rules = ({ rules, of }) => html`<${Table} label=${`Rules of ${of}`} heads=${['Rule', 'Value', 'Given by']}>${rules.map((r) => html`<tr><th scope="row">${r.rule}</th><td>${String(r.value)}</td><td>${r.by}</td></tr>`)}<//>`;

export function Config({ p, id }) {
  const { value, error } = useFetch(() => get('config', { node: id, process: p.name }), [id, p.name]);
  if (error) return html`<${Empty}>${error}<//>`;
  if (!value) return html`<${Empty}>One moment…<//>`;
  const off = copyAt(p, id)?.disabled;
  return html`<div class="acts"><${Where} p=${p} id=${id} /><${Act} does label=${off ? 'Enable the program' : 'Disable the program'} danger=${!off} onClick=${() => act({ action: off ? 'enable' : 'disable', target: p.program, node: id })} /></div>
    ${value.notes.map((n) => html`<p class="note">${n}</p>`)}<h2>Program</h2>${value.file && html`<p>Configured at <code>${value.file}</code></p>`}
    <${Table} label="Program" heads=${['Option', 'Value']}>${value.program.map(([k, v]) => html`<tr><th scope="row">${k}</th><td><code>${v}</code></td></tr>`)}<//>
    ${value.rules.length > 0 && html`<h2>Rules</h2><${Rules} of=${p.name} rules=${value.rules} />`}`;
}
