// This module shows the configuration sections of programs as they are written in their files, and edits them.
import { useLayoutEffect, useRef, useState } from './vendor/standalone.module.js';
import { html, Button, Empty, Table, NodeChoice, formatTime, useFetch } from './ui.js';
import { get, navigate, currentRoute, pagePath, post, updateQuery } from './router.js';
import { nick, state } from './store.js';
import { copyAt, hasRules, subjectOf } from './facts.js';
import { usePrograms } from './apps.js';
import { Source, diffRows } from './diff.js';
import { DisabledPrograms, runAction } from './jobs.js';

export const Rules = ({ rules, of }) => html`<${Table} label=${`Rules of ${of}`} heads=${['Rule', 'Value', 'Source']}>
  ${rules.map((r) => html`<tr><th scope="row">${r.rule}</th><td>${String(r.value)}</td><td>${r.by}</td></tr>`)}<//>`;

const call = (node, method, ...args) => post(`config/${method}`, { node, args });
const errorSentence = (text) => text.replace(/^[A-Z_]+: /, '');
const splitLines = (text) => (text ? text.replace(/\n$/, '').split('\n') : []);
const nodePath = (id, program) => pagePath(['nodes', nick(id), 'config'], { program });

const comparable = (text) => splitLines(text).map((line) => ({ id: line, text: line }));
const diffLines = ({ before, after, line }) => diffRows(comparable(before), comparable(after), line);

function describeStep({ action, running, starts, options }) {
  const what = action === 'add' ? `is added${starts ? ' and starts' : ''}`
    : action === 'remove' ? `${running ? 'stops and ' : ''}is removed`
    : starts ? (running ? 'restarts' : 'changes and starts')
    : running ? 'stops, and does not start again without autostart' : 'changes';
  return options.length ? `${what} (${options.join(', ')})` : what;
}

let lastApply = Promise.resolve();

// whenApplied resolves as soon as the latest Apply of this tab has succeeded or failed.
export const whenApplied = () => lastApply.catch(() => {});

/** @type {Map<string, object>} drafts holds the changes whose text the user has edited, until Apply or Cancel. */
const drafts = new Map();
addEventListener('beforeunload', (e) => { if (drafts.size) e.preventDefault(); });

// Editor guides the user through one change: { action, program, version, text }. It calls done with the program
// name after Apply, and without arguments after Cancel. It passes each new text to edited.
function Editor({ id, change, edited, done }) {
  const [text, setText] = useState(change.text || '');
  const [{ preview, error, busy },
    set] = useState(/** @type {{ preview?: any, error?: string, busy?: string }} */ ({}));
  const ref = useRef();
  const writes = change.action === 'write';
  const program = change.program || text.match(/^\s*\[[a-z-]+:(.*)\]/)?.[1] || 'NAME';
  const attempt = async (label, work) => {
    if (busy) return;
    set({ preview, busy: label });
    try { await work(); } catch (e) { set({ error: errorSentence(e.message) }); }
  };
  const check = () => attempt('Checking…',
    async () => set({ preview: await call(id, 'check', program, change.action, change.version, text) }));
  const apply = () => attempt('Applying…', async () => {
    const page = location.pathname;
    lastApply = call(id, change.action, program, change.version, ...(writes ? [text] : []));
    await lastApply;
    done(page === location.pathname ? program : '', !preview.after);
  });
  useLayoutEffect(() => { if (!writes) check(); }, []);
  useLayoutEffect(() => { ref.current.querySelector(preview || !writes ? 'h2' : 'textarea').focus(); }, [preview]);
  const title = `${{ write: change.program ? 'Edit' : 'Add', remove: 'Remove',
    undo: 'Undo the last change of' }[change.action]} ${change.program || 'a program'} on ${nick(id)}`;
  return html`<section class="editor" ref=${ref} aria-label=${title}><h2 tabindex="-1">${title}</h2>
    ${preview && html`<p class="acts"><code>${preview.file}</code></p><${Source} rows=${diffLines(preview)} />`}
    ${writes && !preview?.valid && html`<textarea aria-label="Section of the program" rows=${Math.min(30,
      splitLines(text).length + 4)} spellcheck=${false} autocapitalize="off" readonly=${!!busy}
      value=${text} onInput=${(e) => { setText(e.target.value); edited(e.target.value); }} />`}
    <div role="status">${error && html`<p class="note bad">${error}</p>`}
      ${preview && html`<h2>Check</h2>
        ${preview.findings.map((f) => html`<p class="note ${{ error: 'bad', warning: 'warn' }[f.level]
          || ''}"><b>${f.level}:</b> ${f.text}</p>`)}
        ${preview.findings.length === 0 && html`<p>No problems.</p>`}`}
      ${preview?.valid && html`<h2>Plan</h2>
        ${preview.steps.length
          ? html`<ul>${preview.steps.map((s) => html`<li><b>${s.name}</b> ${describeStep(s)}</li>`)}</ul>`
          : html`<p>No process changes.</p>`}`}
      ${busy && html`<p class="muted">${busy}</p>`}</div>
    <p class="acts">${preview?.valid ? html`<${Button} key="apply" primary label="Apply" disabledBy=${busy}
      onClick=${apply} />
      ${writes && html`<${Button} label="Back to the editor" disabledBy=${busy} onClick=${() => set({})} />`}`
    : writes && html`<${Button} key="check" primary label="Check" disabledBy=${busy} onClick=${check} />`}
    <${Button} label="Cancel" disabledBy=${busy} onClick=${() => done()} /></p></section>`;
}

// useEditor returns a counter that grows whenever the editor closes, the open editor, and a function that opens
// an editor. If the user has left an edited text of the subject behind, the editor opens with that text.
function useEditor(id, subject, after) {
  const key = `${id} ${subject}`;
  const [{ n, change }, set] = useState({ n: 0, change: drafts.get(key) });
  const edited = (/** @type {string} */ text) => drafts.set(key, { ...change, text });
  const done = (program, removed) => {
    drafts.delete(key);
    set({ n: n + 1, change: null });
    if (program) after(program, removed);
  };
  return /** @type {const} */ ([n, change && html`<${Editor} id=${id} change=${change} edited=${edited} done=${done} />`,
    (c) => set({ n, change: c })]);
}

const Undos = ({ list, open }) =>
  html`<div role="status">${list.map((u) => html`<p class="note acts"><span>${u.user || 'A user'} ${u.action} <b>
    ${u.program}</b> at ${formatTime(Date.parse(u.time) / 1000)}.</span>
  <${Button} label="Undo" onClick=${() => open({ action: 'undo', program: u.program, version: u.version })} /></p>`)}
  </div>`;

// Section shows the configuration section of a program. After a removal it goes to the node page, which offers
// Undo.
function Section({ id, program, changed = () => {} }) {
  const [n, editor, open] = useEditor(id, program, (_, removed) => (removed ? navigate(nodePath(id)) : changed()));
  // Pin the node in the URL while the editor is open. Otherwise the page would follow a process that moves.
  useLayoutEffect(() => {
    if (editor && currentRoute().page === 'processes') updateQuery({ node: nick(id) });
  }, [!editor]);
  const { value, error } = useFetch(() => call(id, 'section', program), [n]);
  if (error || !value) return html`<${Empty}>${error ? errorSentence(error) : 'Loading…'}<//>`;
  const openEditor = (action) => open({
    action,
    program,
    version: value.version,
    text: action === 'write' ? value.parts[0].text : '',
  });
  return editor || html`<${Undos} list=${value.undo} open=${open} />
    ${value.parts.map((part) => html`<p class="acts"><code>${part.file}:${part.line}</code>
      ${!value.locked && html`<${Button} label="Edit" onClick=${() => openEditor('write')} />
        <${Button} danger label="Remove" onClick=${() => openEditor('remove')} />`}</p>
      <${Source} rows=${splitLines(part.text).map((text, i) => [part.line + i, text])} />`)}
    ${value.locked && html`<p class="note">${value.locked}</p>`}`;
}

// ReplicaSection is the Section of a replica. The program of an app is named APP:PROGRAM, since other apps may use its name.
function ReplicaSection({ group, program, ...rest }) {
  const { value, error } = usePrograms();
  if (!value) return html`<${Empty}>${error || 'Loading…'}<//>`;
  const isInApp = value.some((p) => p.group === group && p.isInApp);
  return html`<${Section} program=${isInApp ? `${group}:${program}` : program} ...${rest} />`;
}

export function Config({ p, id }) {
  const [n, count] = useState(0);
  const { value, error } = useFetch(() => get('config', { node: id, process: p.name }), [id, p.name, n]);
  const off = copyAt(p, id)?.disabled;
  return html`<div class="acts"><${NodeChoice} p=${p} id=${id} />${state.cluster.clustered && html`<${Button} mutates
      label=${`${off ? 'Enable' : 'Disable'} the program on ${nick(id)}`} danger=${!off}
      onClick=${() => runAction({ action: off ? 'enable' : 'disable', target: p.target, node: id })} />`}</div>
    <${DisabledPrograms} where=${(other) => other.name === subjectOf(p) && other.node !== id} />
    ${value?.notes.map((note) => html`<p class="note">${note}</p>`)}
    <${p.replica ? ReplicaSection : Section} key=${`${id} ${p.program}`} id=${id} group=${p.name.split(':')[0]}
      program=${p.program} changed=${() => count(n + 1)} />
    ${error && html`<${Empty}>${error}<//>`}${value && html`<details><summary>Effective values, with defaults</summary>
      <${Table} label="Program" heads=${['Option', 'Value']}>
      ${value.program.map(([k, v]) => html`<tr><th scope="row">${k}</th><td><code>${v}</code></td></tr>`)}<//></details>
    ${hasRules() && !p.replica && value.rules.length > 0
      && html`<h2>Rules</h2><${Rules} of=${p.name} rules=${value.rules} />`}`}`;
}

function Files({ id }) {
  const [n, editor, open] = useEditor(id, '', (program, removed) => removed || navigate(nodePath(id, program)));
  const { value, error } = useFetch(() => call(id, 'files'), [n]);
  if (error || !value) return html`<${Empty}>${error ? errorSentence(error) : 'Loading…'}<//>`;
  return editor || html`<${Undos} list=${value.undo} open=${open} />
    ${value.locked ? html`<p class="note">${value.locked}</p>`
      : html`<p class="acts"><${Button} primary label="Add a program" onClick=${() =>
        open({ action: 'write', version: '', text: '[program:NAME]\ncommand=\n' })} /></p>`}
    <${Table} label="Configuration files" heads=${['File', 'Programs']}>${value.files.map((f) =>
      html`<tr><th scope="row"><code>${f.file}</code>${f.set && html` <span class="badge n">set ${f.set}</span>`}</th>
      <td><span class="programs">${f.problem}
      ${f.programs.map((x) => html`<a href=${nodePath(id, x.name)} title=${`line ${x.line}`}>${x.name}</a>`)}</span>
        </td></tr>`)}<//>`;
}

// NodeConfig lists the configuration files of a node, or shows the program that the URL names.
export function NodeConfig({ n }) {
  const { program } = currentRoute().query;
  return program ? html`<p class="acts"><a href=${nodePath(n.id)}>All files</a></p>
    <${Section} key=${program} id=${n.id} program=${program} />` : html`<${Files} id=${n.id} />`;
}
