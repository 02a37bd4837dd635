// This module shows the latest alive_check results of a process on one node.
import { html, Button, plural, formatTime, useFetch } from './ui.js';
import { get } from './router.js';
import { Strip } from './strip.js';

// Nodes send no event for a single check. Checks therefore reloads the results when the health changes, and
// shows the time of the last check.
export function Checks({ p, c }) {
  const { value, reload } = useFetch(() => get('checks', { node: c.node, process: p.name }),
    [p.name, c.node], `${c.pid} ${c.unhealthy}`);
  const list = /** @type {Doc.Check[]} */ (value || []);
  if (!list.length) return null;
  const label = `${list.filter((k) => k.failure).length} of ${plural(list.length,
    'check')} failed, last at ${formatTime(list.at(-1).time)}`;
  return html`<div class="strip checks"><${Strip} label="Results of the alive_check"
    results=${list.map((k) => [k.failure ? 'bad' : 'good', `${formatTime(k.time)} ${k.failure || 'passed'}`])} />
    <span class="muted">${label}</span><${Button} bare icon="redo" name="checks"
      label=${`Read the checks of ${p.name} again`} onClick=${reload} /></div>`;
}
