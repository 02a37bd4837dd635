// This module shows the history as a list, newest first. The daemon applies the filter.
import { useEffect, useMemo, useRef, useState } from './vendor/standalone.module.js';
import { html, Button, Empty, Failure, State, Memo, MissingRecords, Icon, plural, formatDuration, formatTime } from './ui.js';
import { keepLoading, nick, findProcess, state, useStore } from './store.js';
import { get } from './router.js';
import { isJob, isServing } from './facts.js';
import { foldRepeats, countStarts } from './fold.js';
import { beganAt, rolloutCommand, separateDeploySteps } from './deploysteps.js';
import { separateFailoverSteps } from './failoversteps.js';
import { HistoryEntry, sanitize } from './ops.js';

/** @import { Failover } from './failoversteps.js' */

const pageSize = 300;
// Each update reads this many seconds again, because the clocks of the nodes differ.
const overlap = 60;
// Older entries load automatically until one of these limits is reached.
const minRows = 25, maxEntries = 3000;
const maxNames = 3; // The row of a failover names at most this many processes.
const levels = ['info', 'good', 'warn', 'bad'];
const iso = (t) => new Date(t * 1000).toISOString();

// useEntries loads the entries that match a filter, and keeps loading new ones unless paused. It sends one
// request at a time.
function useEntries(filter, paused) {
  const [got, set] = useState(/** @type {{ list?: Doc.Entry[], end?: boolean, error?: string }} */ ({}));
  const key = JSON.stringify([filter, state.nodes.map(isServing)]);
  const current = useRef(null);
  const load = useMemo(() => {
    let list = [], end = false, queue = Promise.resolve();
    const step = async (older) => {
      const since = !older && list.length ? Math.floor(list[0].time - overlap) : 0;
      const range = older ? { until: iso(list.at(-1).time + 0.001) }
        : since ? { since: iso(Math.max(since, list.at(-1).time - 0.001)) } : {};
      const fresh = (await get('moments', { ...filter, ...range, limit: pageSize })).moments.reverse();
      const known = new Set(list.map((e) => e.key)), isComplete = fresh.length < pageSize;
      if (older) {
        [list, end] = [[...list, ...fresh.filter((e) => !known.has(e.key))],
          isComplete || fresh.every((e) => known.has(e.key))];
      } else if (since && isComplete) {
        list = [...fresh, ...list.filter((e) => e.time < since)];
      } else if (since && known.has(fresh.at(-1).key)) {
        // The page is full, but no entry is missing between the page and the list. At such a rate, the list must not
        // grow without a limit.
        const merged = [...fresh, ...list.slice(list.findIndex((e) => e.key === fresh.at(-1).key) + 1)];
        list = merged.slice(0, Math.max(list.length, maxEntries));
        end &&= list.length === merged.length;
      } else {
        [list, end] = [fresh, isComplete];
      }
    };
    const next = (older = false) => {
      queue = queue.then(() => current.current === next && step(older && list.length > 0))
        .then(() => '', (e) => e.message).then((error) => {
        if (current.current === next) set({ list, end, error });
      });
      return queue;
    };
    return next;
  }, [key]);
  current.current = load;
  // A changed filter loads after a delay, because the user may still be typing.
  useEffect(() => keepLoading(paused ? [] : ['moments'], load, got.list ? 300 : 0), [load, paused]);
  return { ...got, load };
}

const countFailures = (/** @type {Doc.Entry[]} */ list) =>
  list.filter((e) => e.level === 'bad' || e.state === 'BACKOFF').length;

/**
 * Summary is a row that opens to the steps of a roll-out or a failover.
 * @param {{ kind: string, word: string, level: string, time: number, text: string, failures: number, facts: string[],
 *   steps: Doc.Entry[] }} props
 */
function Summary({ kind, word, level, time, text, failures, facts, steps }) {
  const [open, set] = useState(false);
  return html`<li class="fold summarized ${kind}"><details onToggle=${(x) => set(x.target.open)}><summary class="moment">
    <span class="n when">${formatTime(time)}</span><${State} word=${level} as=${word} />
    <span class="grow"><${Icon} name="right" />${sanitize(text)}</span>
    <span class="links">${failures > 0 && html`<span class="warn">${plural(failures, 'failure')}</span>`}
      <span class="muted">${facts.filter(Boolean).join(', ')}</span></span></summary>
    ${open && html`<ol>${steps.map((e) => html`<${Memo} key=${e.key} draw=${HistoryEntry} e=${e} />`)}</ol>`}
    </details></li>`;
}

/** @param {{ result: Doc.Entry, steps: Doc.Entry[] }} props */
function Rollout({ result, steps }) {
  const facts = [formatDuration(result.time - beganAt(result)), result.user && `by ${result.login || result.user}`];
  return html`<${Summary} kind=${rolloutCommand(result)} time=${result.time}
    word=${result.span.rollback ? 'rollback' : rolloutCommand(result)}
    level=${result.level === 'info' ? 'good' : result.level} text=${result.outcome} failures=${countFailures(steps)}
    facts=${facts} steps=${steps} />`;
}

/**
 * describeFailover summarizes a failover from the history alone. The current state of the processes may differ.
 * @param {Failover} failover
 */
function describeFailover({ loss, restarts, missing }) {
  const count = loss.loss.processes.length;
  const all = count === 1 ? 'its process' : `its ${count} processes`;
  const ran = restarts.some((e) => e.node === loss.node) ? 'ran again' : 'ran again elsewhere';
  const more = missing.length > maxNames ? ` and ${missing.length - maxNames} more` : '';
  return [
    `${nick(loss.node)} was lost`,
    restarts.length > 0 && `${missing.length ? `${restarts.length} of ` : ''}${all} ${ran}`,
    missing.length > 0 && `no new start is recorded for ${missing.slice(0, maxNames).join(', ')}${more}`,
  ].filter(Boolean).join('; ');
}

/** @param {{ failover: Failover }} props */
function FailoverRow({ failover }) {
  const { loss, restarts, missing, ended, steps } = failover;
  return html`<${Summary} kind="failover" word="failover" time=${loss.time} level=${missing.length ? 'bad' : 'warn'}
    text=${describeFailover(failover)} failures=${countFailures(steps.filter((e) => e.node !== loss.node))}
    facts=${[restarts.length > 0 && formatDuration(ended - loss.time)]} steps=${steps} />`;
}

/** @param {{ list: Doc.Entry[] }} props */
function Repeats({ list }) {
  const [open, set] = useState(false);
  const [e] = list, n = countStarts(list), failures = countFailures(list);
  const job = findProcess(e.process) && isJob(findProcess(e.process));
  const what = !n ? (e.kind === 'refused' ? `${sanitize(e.text)}: ${list.length} more times`
    : `${e.process} changed ${list.length} times`)
    : job ? `${e.process} ran ${n} times${failures ? ` with ${plural(failures, 'failure')}` : ''}`
    : `${e.process} restarted ${n} times`;
  return html`<li class="fold"><details onToggle=${(x) => set(x.target.open)}><summary><${State} word=""
    kind=${['redo', failures || !job ? 'warn' : 'idle']}
    as=${`${what}${state.cluster.clustered && e.node ? ` on ${nick(e.node)}`
      : ''}, ${formatTime(list.at(-1).time)} to ${formatTime(e.time)}`} /></summary>
    ${open && html`<ol>${list.map((x) => html`<${HistoryEntry} key=${x.key} e=${x} />`)}</ol>`}</details></li>`;
}

// Density draws a histogram of the entries over time, with the most severe level on top.
function Density({ list }) {
  const from = list.at(-1).time, width = Math.max(1, list[0].time - from);
  const bins = Array.from({ length: 80 }, () => [0, 0, 0, 0]);
  for (const e of list) bins[Math.min(79, Math.floor(((e.time - from) / width) * 80))][levels.indexOf(e.level)]++;
  const top = Math.max(...bins.map((b) => b[0] + b[1] + b[2] + b[3]));
  const bar = (b, i) => {
    let y = 30;
    return b.map((n, r) => {
      const h = (n / top) * 30;
      y -= h;
      return n > 0 && html`<rect class=${`r${r}`} x=${i * 10} y=${y} width="8" height=${h} />`;
    });
  };
  return html`<div class="density"><svg viewBox="0 0 800 30" preserveAspectRatio="none" role="img"
    aria-label=${`${plural(list.length, 'event')} from ${formatTime(from)} to ${formatTime(list[0].time)}`}>
    ${bins.map(bar)}</svg>
    <div class="row small muted"><span class="grow n">${formatTime(from)}</span>
    <span class="n">${formatTime(list[0].time)}</span></div></div>`;
}

// useFoldKey returns a function that gives a row of repeats its key. The key stays the same while the row grows at
// either end, so that an expanded row stays open.
function useFoldKey() {
  const used = useRef(new Set()).current;
  return (/** @type {Doc.Entry[]} */ row) => {
    const { key } = row.find((e) => used.has(e.key)) || row[0];
    used.add(key);
    return `fold ${key}`;
  };
}

/**
 * buildRows collapses each roll-out, each failover and each series of repeated entries into one row.
 * @param {Doc.Entry[]} list
 */
function buildRows(list, filter) {
  const deploys = separateDeploySteps(list);
  // Failovers are not collapsed in a filtered list, because the filter may hide the restarts that show their outcome.
  const isFiltered = Object.entries(filter).some(([name, value]) => value && name !== 'since');
  const { rest, failovers } = isFiltered ? { rest: deploys.rest, failovers: new Map() }
    : separateFailoverSteps(deploys.rest, list);
  return { rows: foldRepeats(rest), steps: deploys.steps, failovers };
}

export function HistoryList({ filter, density = false, paused = false }) {
  useStore('cluster');
  const { list, end, error, load } = useEntries(filter, paused);
  const { rows, steps, failovers } = useMemo(() => buildRows(list || [], filter), [list]);
  const foldKey = useFoldKey();
  const drawRow = (/** @type {Doc.Entry[]} */ row) => {
    const [e] = row;
    if (steps.has(e)) return html`<${Rollout} key=${e.span.id} result=${e} steps=${steps.get(e)} />`;
    if (failovers.has(e)) return html`<${FailoverRow} key=${e.key} failover=${failovers.get(e)} />`;
    return row.length > 1 ? html`<${Repeats} key=${foldKey(row)} list=${row} />`
      : html`<${Memo} key=${e.key} draw=${HistoryEntry} e=${e} />`;
  };
  const more = !end && !error && rows.length > 0;
  useEffect(() => { if (more && rows.length < minRows && list.length < maxEntries) load(true); }, [list]);
  const isComplete = state.nodes.every(isServing);
  return html`<${MissingRecords} what="records" />
    <${Failure} error=${error} reload=${() => load()} />
    ${density && rows.length > 1 && html`<${Density} list=${list} />`}
    ${rows.length ? html`<ol class="moments">${rows.map(drawRow)}</ol>`
    : list && !error && html`<${Empty}>No entry matches the filter.<//>`}
    ${more ? html`<${Button} label="Load older entries" onClick=${() => load(true)} />`
      : end && html`<p class="muted">There are no older entries${isComplete ? '' : ' on the nodes that are up'}.</p>`}`;
}
