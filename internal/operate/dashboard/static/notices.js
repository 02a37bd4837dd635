// This module shows the progress and the results of the user's actions in a corner of the page.
import { useEffect, useState } from './vendor/standalone.module.js';
import { html, Button, State, Toggle, formatTime, plural } from './ui.js';
import { notify, now, useStore } from './store.js';
import { sanitize } from './ops.js';

/**
 * @typedef {{ title: string, state: string, body?: unknown }} Content The state is asked, running, done or failed.
 * @typedef {{ describe: () => Content, began: number, isFolded?: boolean }} Notice
 */

const maxNotices = 20;

/** @type {Notice[]} The newest comes first. */
let notices = [];

function dismiss(/** @type {Notice[]} */ ...some) {
  notices = notices.filter((n) => !some.includes(n));
  notify('jobs');
}

/**
 * addNotice shows the progress of an action. A failure stays until the user dismisses it, but the next action folds
 * it away, so that old failures do not cover the page.
 * @param {() => Content} describe
 */
export function addNotice(describe) {
  for (const n of notices) n.isFolded = n.describe().state === 'failed';
  notices = [{ describe, began: now() }, ...notices].slice(0, maxNotices);
  notify('jobs');
}

// faultWords replaces the names of RPC faults. It drops those whose details are a whole explanation.
const faultWords = {
  ABNORMAL_TERMINATION: '', INCORRECT_PARAMETERS: '', FAILED: '', BUSY: '', NO_FILE: '', NOT_EXECUTABLE: '',
  BAD_NAME: 'unknown name: ', ALREADY_STARTED: 'already started: ', NOT_RUNNING: 'not running: ',
  SPAWN_ERROR: 'cannot start: ', FORBIDDEN: 'not allowed: ', BAD_SUPVISORS_STATE: 'the cluster is not ready: ',
};

// Message shows a text of the daemon. A long text scrolls.
export const Message = ({ text }) => text && html`<p class="message" tabindex="0">
  ${sanitize(text).replace(/(?<=^|[:;] )([A-Z_]+): /gm, (all, name) => faultWords[name] ?? all)}</p>`;

/**
 * withNotice shows a notice while action runs, and then its result.
 * @param {string} title
 * @param {() => Promise<string>} action
 */
export async function withNotice(title, action) {
  let state = 'running', text = '';
  addNotice(() => ({ title, state, body: html`<${Message} text=${text} />` }));
  try {
    text = await action();
    state = 'done';
  } catch (e) {
    text = e.message;
    state = 'failed';
  }
  notify('notices');
}

/** @param {{ notice: Notice }} props */
function Toast({ notice }) {
  const { title, state, body } = notice.describe();
  useEffect(() => {
    const timer = state === 'done' && setTimeout(() => dismiss(notice), 6000);
    return () => clearTimeout(timer);
  }, [state]);
  return html`<section class="toast ${state}"><div class="row"><${State} word=${state} /><b class="grow">${title}</b>
    ${state === 'failed' && html`<small class="n">${formatTime(notice.began)}</small>`}
    <${Button} bare icon="cross" label=${`Dismiss: ${title}`} onClick=${() => dismiss(notice)} /></div>
    ${body}</section>`;
}

const toasts = (/** @type {Notice[]} */ list) => list.map((n) => html`<${Toast} key=${n} notice=${n} />`);

function EarlierFailures({ list }) {
  const [isOpen, setOpen] = useState(false);
  return html`<div class="row earlier">
    <${Toggle} on=${isOpen} onClick=${() => setOpen(!isOpen)}>${plural(list.length, 'earlier failure')}<//>
    <${Button} label="Dismiss" onClick=${() => dismiss(...list)} /></div>${isOpen && toasts(list)}`;
}

export function Notices() {
  useStore('notices', 'jobs', 'cluster');
  const folded = notices.filter((n) => n.isFolded);
  return html`${toasts(notices.filter((n) => !n.isFolded))}
    ${folded.length > 0 && html`<${EarlierFailures} key=${folded[0]} list=${folded} />`}`;
}
