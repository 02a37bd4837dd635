// This module loads the roll-outs, restarts and lost nodes of a period, and summarizes those of the last day.
import { html, Icon, Panel, formatTime, nodeNames, plural, processPath } from './ui.js';
import { now } from './store.js';
import { get, pagePath } from './router.js';
import { useLive } from './live.js';
import { rolloutCommand } from './deploysteps.js';
import { sanitize } from './ops.js';

export const day = 86400;
const maxRows = 5;
const kinds = [
  { classes: ['deploy'], one: 'deploy', icon: 'box', colour: 'accent' },
  { classes: ['apply'], one: 'apply', many: 'applies', icon: 'layers', colour: 'accent', isOptional: true },
  { classes: ['restart', 'memory'], one: 'restart', icon: 'redo', colour: 'warn' },
  { classes: ['lost'], one: 'lost node', icon: 'server', colour: 'bad' },
];
/** @param {Doc.ActivityEvent} e */
const kindOf = (e) => kinds.find((k) => k.classes.includes(e.class === 'deploy' ? rolloutCommand(e) : e.class));

/**
 * useActivity returns the events of the last seconds that pass a filter of the history. Each request reads the
 * history of all nodes, so it is repeated slowly.
 * @returns {{ value?: Doc.Activity, error?: string }}
 */
export const useActivity = (seconds, filter = {}) => useLive(() => get('activity', { since: `${seconds}s`, ...filter }),
  ['moments', 'rollouts'], [seconds, JSON.stringify(filter)], 5000);

/** Hours draws one cell for each hour, filled if it has an event. @param {{ events: Doc.ActivityEvent[] }} props */
function Hours({ events }) {
  const ages = new Set(events.map((e) => Math.max(0, Math.floor((now() - e.time) / 3600))));
  return html`<span class="hours" aria-hidden="true">
    ${Array.from({ length: 24 }, (_, i) => html`<i class=${ages.has(23 - i) ? 'on' : ''} />`)}</span>`;
}

/** Row shows one event, or all restarts of a process, newest first. @param {{ events: Doc.ActivityEvent[] }} props */
function Row({ events }) {
  const [e] = events;
  const { one, icon, colour } = kindOf(e);
  const nodes = nodeNames([...new Set(events.map((x) => x.node))]);
  const [href, text] = one === 'restart'
    ? [processPath(e.process, { tab: 'events' }), `${e.process} restarted ${plural(events.length, 'time')} on ${nodes}`]
    : [pagePath(e.app ? ['apps', e.app] : [one === 'apply' ? 'sets' : 'history']), sanitize(e.text)];
  return html`<li><span class=${colour}><${Icon} name=${icon} /></span>
    <span class="grow oneline" title=${text}>
      <a href=${href}>${text}</a>${e.login && html` <small>by ${e.login}</small>`}</span>
    <small class="n">${formatTime(e.time).slice(-8, -3)}</small></li>`;
}

/** @param {{ value?: Doc.Activity, error?: string }} props */
export function LastDay({ value, error }) {
  const events = value?.events || [];
  const rows = [...Map.groupBy(events.toReversed(), (e) => (kindOf(e).one === 'restart' ? e.process : e.key)).values()];
  const total = (kind) => {
    const own = events.filter((e) => kindOf(e) === kind);
    if (kind.isOptional && !own.length) return null;
    return html`<li class=${kind.colour}><b>${value ? plural(own.length, kind.one, kind.many) : '…'}</b>
      <${Hours} events=${own} /></li>`;
  };
  return html`<${Panel} title="Last 24 hours" error=${error} more=${html`<a href="ui/history?since=1d">History</a>`}>
    <ul class="totals">${kinds.map(total)}</ul>
    <ul class="rows">${rows.slice(0, maxRows).map((row) => html`<${Row} key=${row[0].key} events=${row} />`)}</ul>
    ${value?.missing.length > 0 && html`<p class="legend gap">
      Events may be missing, because the history of ${nodeNames(value.missing)} is unavailable.</p>`}
    ${value?.truncated && html`<p class="legend">Only events since ${formatTime(events[0].time)} are counted.</p>`}<//>`;
}
