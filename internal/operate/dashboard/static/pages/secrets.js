// This module lists the names of an app's secrets, and sets them. No method returns their values.
import { html, Button, Icon, Panel, formatTime } from '../ui.js';
import { get, post } from '../router.js';
import { mayOperateApp } from '../facts.js';
import { showDialog } from '../dialog.js';
import { useLive } from '../live.js';
import { withNotice } from '../notices.js';

const fields = [
  { name: 'variable', label: 'Name', hint: 'Letters, digits and _, with no digit first', pattern: '[A-Za-z_]\\w*' },
  { name: 'value', label: 'Value', hint: 'It may have several lines. A final line end is dropped.', isSecret: true },
];

/** @type {(variable: string, change: Doc.SecretChange) => string} */
function describeEffect(variable, { deployed, covered }) {
  if (!deployed) return 'The next deploy uses it.';
  if (covered) return `The nodes serve it for ${covered.join(', ')}.`;
  if (variable === 'SUPVISORS_CERTIFICATE') return 'It covers no name that the app serves over HTTPS.';
  return 'Programs get it at their next start.';
}

async function setSecret(/** @type {string} */ app) {
  const title = `Set a secret of ${app}`;
  const say = ['It replaces a secret of the same name, and cannot be shown again. No program restarts.'];
  const answer = await showDialog({ title, say, fields, verb: 'Set' });
  if (!answer) return;
  withNotice(title, async () => {
    const change = await post('ops/secret_set', [app, answer.variable, answer.value.replace(/\n$/, '')]);
    return `${answer.variable} is set. ${describeEffect(answer.variable, change)}`;
  });
}

export function Secrets({ name }) {
  /** @type {{ value?: Doc.SecretInfo[], error?: string }} */
  const { value, error } = useLive(() => get('ops/secret_list', { name }), ['rollouts', 'notices'], [name]);
  // The daemon refuses an unencrypted value too, but only after the value has crossed the network.
  const blocker = isSecureContext ? '' : 'This connection is not encrypted. Use HTTPS, or run supervisorctl dashboard';
  const button = mayOperateApp(name) && html`<${Button} icon="key" name="set-secret" label="Set a secret"
    disabledBy=${blocker} onClick=${() => setSecret(name)} />`;
  return html`<${Panel} title="Secrets" error=${error} more=${button}>
    <ul class="rows">${value?.map((s) => html`<li key=${s.name}><${Icon} name="key" /><div class="grow">
      <code>${s.name}</code><br />
      <small>${formatTime(Date.parse(s.changed) / 1000)}${s.by && ` by ${s.by}`}</small></div></li>`)}</ul>
    ${value?.length === 0 && html`<p class="muted">The app has no secrets.</p>`}<//>`;
}
