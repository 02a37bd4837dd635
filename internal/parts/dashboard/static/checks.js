// The latest results of the alive_check of a process on one node.
import { html, Act, plural, time, useFetch } from './ui.js';
import { get } from './router.js';
import { Strip } from './strip.js';

// Nodes do not announce single checks. So the strip is read when the health changes, and names the time of its last check.
export function Checks({ p, c }) {
  const { value, again } = useFetch(() => get('checks', { node: c.node, process: p.name }), [p.name, c.node, c.pid, c.unhealthy]);
  const list = /** @type {Doc.Check[]} */ (value || []);
  if (!list.length) return null;
  const label = `${list.filter((k) => k.failure).length} of ${plural(list.length, 'check')} failed, last at ${time(list.at(-1).time)}`;
  return html`<div class="strip checks"><${Strip} label="Results of the alive_check" results=${list.map((k) => [k.failure ? 'bad' : 'good', `${time(k.time)} ${k.failure || 'passed'}`])} />
    <span class="muted">${label}</span><${Act} bare icon="redo" name="checks" label=${`Read the checks of ${p.name} again`} onClick=${again} /></div>`;
}
