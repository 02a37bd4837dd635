// This module shows where the data of a sticky app is.
import { html } from '../ui.js';
import { get } from '../router.js';
import { useLive } from '../live.js';

const refreshPause = 10000;

/** @param {{ name: string, initial: string }} props */
export function DataLine({ name, initial }) {
  // The size and the age of the copy cause no events, so they are polled.
  /** @type {{ value?: Doc.App[], error?: string }} */
  const { value, error } = useLive(() => get('ops/apps'), ['clock'], [], refreshPause);
  const line = value?.find((a) => a.name === name)?.data || initial;
  return html`<p class="note">${error ? 'the state of the data is unknown' : line}</p>`;
}
