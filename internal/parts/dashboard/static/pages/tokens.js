// Tokens for scripts: which there are, a new one, and the end of one. The node refuses users that are no admins.
import { useLayoutEffect, useReducer, useRef, useState } from '../vendor/standalone.module.js';
import { html, Act, Empty, Head, Table, span, time, useFetch } from '../ui.js';
import { now, useStore } from '../store.js';
import { get, post, root } from '../router.js';
import { ask, field } from '../dialog.js';
import { UserLink } from '../ops.js';

/** @typedef {{ name: string, role: string, programs: string, expires: string, created: string, by: string }} Token */

const fields = [
  { name: 'name', label: 'Name' },
  { name: 'role', label: 'Role', options: [['read', 'read: look at everything'], ['operate', 'operate: start and stop, too'], ['admin', 'admin: everything']] },
  { name: 'programs', label: 'Programs', hint: 'Such as web:*, shop:db. Empty: all' },
  { name: 'expires', label: 'Expires after', hint: 'Such as 12h or 30d. Empty: never' },
];

// sentence makes one of an error, whose first word may be the name of a fault.
const sentence = (text) => text.replace(/^[A-Z_]+: /, '').replace(/^./, (c) => c.toUpperCase());
const problem = (e, name) => ({ 404: `There is no token ${name}`, 409: `There is a token ${name} already` })[e.status] || sentence(e.message);

const at = (text) => Date.parse(text) / 1000;

function Left({ t }) {
  useStore('clock');
  return html`<span class="muted">${t > now() ? `${span(t - now())} left` : 'over'}</span>`;
}

// Made shows a token, which only this part of the page knows. The clipboard of navigator is there with TLS only.
function Made({ name, secret }) {
  const ref = useRef();
  const [copied, set] = useState('');
  const pick = () => { ref.current.focus(); ref.current.select(); };
  const copy = () => { pick(); set(document.execCommand('copy') ? 'Copied' : 'Press Ctrl-C'); };
  useLayoutEffect(pick, []);
  return html`<section class="note" aria-label="New token"><label class="field"><span>The token <b>${name}</b>. It is not kept: copy it now</span>
      <input class="secret" readonly value=${secret} ref=${ref} autocomplete="off" /></label>
    <p class="acts"><${Act} primary label="Copy" onClick=${copy} /><span role="status">${copied}</span></p>
    <p>With the token in <code>TOKEN</code>: <code>curl -H "Authorization: Bearer $TOKEN" ${root}supervisor/getState</code></p></section>`;
}

export function TokensPage() {
  const [n, again] = useReducer((/** @type {number} */ x) => x + 1, 0);
  const [made, show] = useState(/** @type {{ name: string, secret: string } | null} */ (null));
  const [said, say] = useState({ text: '', kind: '' });
  const { value, error } = useFetch(() => get('ops/token_list'), [n]);
  const call = async (method, name, ...more) => {
    try { return await post(`ops/token_${method}`, [name, ...more]); } catch (e) { say({ text: problem(e, name), kind: 'bad' }); return null; } finally { again(); }
  };
  const create = async (e) => {
    e.preventDefault();
    const form = e.target;
    const { name, ...options } = Object.fromEntries(new FormData(form));
    const secret = await call('create', name, options);
    if (!secret) return;
    form.reset();
    say({ text: '', kind: '' });
    show({ name: String(name), secret });
  };
  const revoke = async (name) => {
    if (!await ask({ title: `Revoke the token ${name}?`, say: ['The node refuses all clients that use it, and closes their streams.'], danger: true, verb: 'Revoke' }) || !await call('revoke', name)) return;
    say({ text: `The token ${name} is revoked`, kind: '' });
    if (made?.name === name) show(null);
  };
  const list = /** @type {Token[]} */ (value || []);
  return html`<${Head} title="Tokens" />${made && html`<${Made} key=${made.secret} ...${made} />`}
    ${error ? html`<${Empty}>${sentence(error)}<//>` : value && html`<form class="acts fields" aria-label="New token" onSubmit=${create}>${fields.map(field)}<button class="b primary">Create</button></form>`}
    <div role="status">${said.text && html`<p class="note ${said.kind}">${said.text}</p>`}</div>
    ${list.length > 0 ? html`<${Table} label="Tokens" heads=${['Name', 'Role', 'Programs', 'Expires', 'Created', 'By', 'Actions']}>${list.map((t) => html`<tr key=${t.name}><th scope="row">${t.name}</th><td>${t.role}</td><td>${t.programs || 'all'}</td>
      <td>${t.expires ? html`${time(at(t.expires))} <${Left} t=${at(t.expires)} />` : 'never'}</td><td>${time(at(t.created))}</td><td>${t.by && html`<${UserLink} user=${t.by} />`}</td>
      <td class="tools"><${Act} danger label="Revoke" name="revoke" onClick=${() => revoke(t.name)} /></td></tr>`)}<//>` : value && html`<${Empty}>With a token a script logs in without the password of a user.<//>`}`;
}
