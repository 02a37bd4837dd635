// This module shows the modal dialog that confirms an action and asks for its parameters.
import { html, useLayoutEffect, useRef, useState } from './vendor/standalone.module.js';
import { notify, useStore } from './store.js';

let question = null;

// showDialog resolves to the values of the fields, or to null if the user cancels. If q.typed is set, the user
// must type that word to confirm.
export function showDialog(q) {
  return new Promise((resolve) => {
    question?.resolve(null);
    question = { ...q, resolve };
    notify('dialog');
  });
}

function closeDialog(value) {
  question?.resolve(value);
  question = null;
  notify('dialog');
}

export function Dialogs() {
  useStore('dialog');
  return question && html`<${Question} key=${question} q=${question} />`;
}

// formField draws one form field. If f has no value, typed input survives a redraw. The browser refuses to submit
// input that does not match f.pattern. A secret gets a masked text area, because a password field drops line ends.
export const formField = (f) => html`<label class="field"><span>${f.label}</span>${f.options
  ? html`<select name=${f.name}>
    ${f.options.map(([v, text = v]) => html`<option value=${v} selected=${v === f.value}>${text}</option>`)}</select>`
  : f.isSecret ? html`<textarea class="secret masked" name=${f.name} required autocomplete="off" autocapitalize="off"
    autocorrect=${false} spellcheck=${false} />`
  : html`<input name=${f.name} value=${f.value} autocomplete="off" spellcheck=${false}
    ...${f.pattern && { pattern: f.pattern, required: true, title: f.hint }} />`}
  ${f.hint && html`<small>${f.hint}</small>`}</label>`;

function Question({ q }) {
  const ref = useRef();
  const [word, setWord] = useState('');
  // showModal focuses the autofocus element. The form ignores a repeating Enter key, so a held key cannot
  // confirm.
  useLayoutEffect(() => { ref.current.showModal(); }, []);
  const submit = (e) => {
    e.preventDefault();
    if (q.typed && word !== q.typed) return;
    const values = Object.fromEntries(new FormData(e.target));
    ref.current.close();
    closeDialog(values);
  };
  return html`<dialog ref=${ref} aria-labelledby="question" onClose=${() => question === q && closeDialog(null)}>
    <form onSubmit=${submit} onKeyDown=${(e) => e.repeat && e.key === 'Enter' && e.preventDefault()}>
      <h2 id="question">${q.title}</h2>
      ${(q.say || []).map((s) => html`<p>${s}</p>`)}
      ${q.list?.length > 0 && html`<ul class="scroll" tabindex="0" aria-label="Subject">
        ${q.list.map((s) => html`<li>${s}</li>`)}</ul>`}
      ${(q.fields || []).map(formField)}
      ${q.typed && html`<label class="field"><span>Type <b>${q.typed}</b> to go on</span>
        <input autofocus value=${word} autocomplete="off" spellcheck=${false} onInput=${(e) =>
          setWord(e.target.value)} /></label>`}
      <p class="answers"><button type="button" class="b" onClick=${() => ref.current.close()}>Cancel</button>
        <button autofocus=${!q.typed && !q.fields} class="b ${q.danger ? 'danger solid' : 'primary'}"
      aria-disabled=${q.typed && word !== q.typed ? 'true' : null}>${q.verb}</button></p>
    </form></dialog>`;
}
