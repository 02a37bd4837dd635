// This module shows the progress and the result of actions that are calls of ops.* methods, and not jobs.
import { html, Button, State } from './ui.js';
import { notify, useStore } from './store.js';
import { sanitize } from './ops.js';

/** @type {Set<{ title: string, state: string, text: string }>} */
const notices = new Set();
const dismiss = (notice) => { notices.delete(notice); notify('notices'); };

/**
 * withNotice shows a notice while action runs, and then its result. A failure stays until the user dismisses it.
 * @param {string} title
 * @param {() => Promise<string>} action
 */
export async function withNotice(title, action) {
  const notice = { title, state: 'running', text: '' };
  notices.add(notice);
  notify('notices');
  try {
    Object.assign(notice, { text: await action(), state: 'done' });
    setTimeout(() => dismiss(notice), 6000);
  } catch (e) {
    Object.assign(notice, { text: e.message, state: 'failed' });
  }
  notify('notices');
}

export function Notices() {
  useStore('notices');
  return [...notices].map((n) => html`<section class="toast ${n.state}">
    <div class="row"><${State} word=${n.state} /><b class="grow">${n.title}</b>
      <${Button} bare icon="cross" label=${`Dismiss: ${n.title}`} onClick=${() => dismiss(n)} /></div>
    <p>${sanitize(n.text)}</p></section>`);
}
