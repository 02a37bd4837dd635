// This page lists, creates and revokes API tokens. The node allows that only for admins.
import { useLayoutEffect, useReducer, useRef, useState } from '../vendor/standalone.module.js';
import { html, Button, Empty, Examples, Head, Panel, Table, formatDuration, formatTime, useFetch } from '../ui.js';
import { now, useStore } from '../store.js';
import { get, post, root } from '../router.js';
import { showDialog, formField } from '../dialog.js';
import { UserLink } from '../ops.js';
import { isAdmin } from '../facts.js';
import { Roles, Users } from './users.js';

/**
 * @typedef {{ name: string, role: string, programs: string, expires: string, created: string, by: string,
 *   unmatched: string, uses: number }} Token
 */

const fields = [
  { name: 'name', label: 'Name' },
  { name: 'role', label: 'Role', options: [['read', 'read: view only'],
    ['operate', 'operate: also start and stop'], ['admin', 'admin: everything']] },
  { name: 'programs', label: 'Programs', hint: 'Such as web:*, shop:db. Empty: all' },
  { name: 'expires', label: 'Expires after', hint: 'Such as 12h or 30d. Empty: never' },
];

// errorSentence strips a leading fault name from an error message and capitalizes the rest.
const errorSentence = (text) => text.replace(/^[A-Z_]+: /, '').replace(/^./, (c) => c.toUpperCase());
const problem = (e, name) => ({ 404: `There is no token ${name}`, 409: `There is a token ${name} already` })[e.status]
  || errorSentence(e.message);

const unixTime = (text) => Date.parse(text) / 1000;

function TimeLeft({ t }) {
  useStore('clock');
  return html`<span class="muted">${t > now() ? `${formatDuration(t - now())} left` : 'expired'}</span>`;
}

// NewToken shows the secret of a new token, which is stored nowhere else. It copies with execCommand, because
// navigator.clipboard requires TLS.
function NewToken({ name, secret }) {
  const ref = useRef();
  const [copied, set] = useState('');
  const pick = () => { ref.current.focus(); ref.current.select(); };
  const copy = () => { pick(); set(document.execCommand('copy') ? 'Copied' : 'Press Ctrl-C'); };
  useLayoutEffect(pick, []);
  return html`<section class="note" aria-label="New token"><label class="field"><span>The token <b>
    ${name}</b>. Copy it now, because it is shown only once</span>
      <input class="secret" readonly value=${secret} ref=${ref} autocomplete="off" /></label>
    <p class="acts"><${Button} primary label="Copy" onClick=${copy} /><span role="status">${copied}</span></p></section>`;
}

/** @param {{ list: Token[], revoke: (name: string) => void }} props */
const TokenTable = ({ list, revoke }) => html`<${Table} label="List of tokens" kind="roomy"
  heads=${['Name', 'Role', 'Programs', 'Expires', 'Created', 'By', 'Actions']}>${list.map((t) => html`<tr key=${t.name}>
    <th scope="row">${t.name}</th><td><span class="badge">${t.role}</span></td>
    <td>${t.uses ? `admits ${t.uses} more` : t.programs || 'all'}${t.unmatched
      && html` <span class="muted">(no process matches ${t.unmatched})</span>`}</td>
    <td>${t.expires ? html`${formatTime(unixTime(t.expires))} <${TimeLeft} t=${unixTime(t.expires)} />` : 'never'}</td>
    <td>${t.created && formatTime(unixTime(t.created))}</td><td>${t.by && html`<${UserLink} user=${t.by} />`}</td>
    <td class="tools"><${Button} danger label="Revoke" name="revoke" onClick=${() => revoke(t.name)} /></td></tr>`)}<//>`;

const TokenExamples = () => html`<${Examples} title="How scripts use a token" list=${[
  ['Command line', 'SUPVISORS_TOKEN=$TOKEN supervisorctl status'],
  ['HTTP', `curl -H "Authorization: Bearer $TOKEN" ${root}supervisor/getState`],
  ['Any client of Supervisor', `${root}RPC2`.replace('://', '://token:$TOKEN@')],
]} />`;

export function TokensPage() {
  const [n, reload] = useReducer((/** @type {number} */ x) => x + 1, 0);
  const [newToken, setNewToken] = useState(/** @type {{ name: string, secret: string } | null} */ (null));
  const [message, setMessage] = useState({ text: '', kind: '' });
  const { value, error } = useFetch(() => get('ops/token_list'), [n]);
  const status = useRef();
  // A long list of tokens can separate the form from its message.
  useLayoutEffect(() => { if (message.text) status.current.scrollIntoView({ block: 'center' }); }, [message]);
  const call = async (method, name, ...more) => {
    try {
      return await post(`ops/token_${method}`, [name, ...more]);
    } catch (e) { setMessage({ text: problem(e, name), kind: 'bad' }); return null; } finally { reload(); }
  };
  const create = async (e) => {
    e.preventDefault();
    const form = e.target;
    const { name, ...options } = Object.fromEntries(new FormData(form));
    const secret = await call('create', name, options);
    if (!secret) return;
    form.reset();
    setMessage({ text: '', kind: '' });
    setNewToken({ name: String(name), secret });
  };
  const revoke = async (name) => {
    const confirmed = await showDialog({
      title: `Revoke the token ${name}?`,
      say: ['The node refuses all clients that use it, and closes their streams. Its join tokens are revoked too.'],
      danger: true,
      verb: 'Revoke',
    });
    const report = confirmed && await call('revoke', name, { report: true });
    if (!report) return;
    const others = report.join_tokens.filter((other) => other !== name);
    const revoked = `The token ${name} is revoked${others.length > 0 ? `, with ${others.join(', ')}` : ''}`;
    setMessage({ text: [revoked, ...report.warnings.map(errorSentence)].join('. '), kind: '' });
    if (newToken?.name === name) setNewToken(null);
  };
  return html`<${Head} title="Tokens and users"><span class="muted">Logins for scripts and people</span><//>
    ${newToken && html`<${NewToken} key=${newToken.secret} ...${newToken} />`}
    <div role="status" ref=${status}>${message.text && html`<p class="note ${message.kind}">${message.text}</p>`}</div>
    ${error ? html`<${Empty}>${errorSentence(error)}<//>` : value && html`
      <${Panel} title="Tokens">${value.length > 0 ? html`<${TokenTable} list=${value} revoke=${revoke} />`
        : html`<${Empty}>There are no tokens yet. A token lets a script log in without a password.<//>`}<//>
      <div class="panels"><${Panel} title="Create a token">
        <form class="fields" onSubmit=${create}>${fields.map(formField)}<button class="b primary">Create</button></form>
      <//><${TokenExamples} /></div>`}
    ${isAdmin && html`<div class="panels"><${Users} /><${Roles} /></div>`}`;
}
