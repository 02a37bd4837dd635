// This module lists the versions of an app or a release, and compares the files of two versions of an app.
import { useMemo } from '../vendor/standalone.module.js';
import { html, Choice, Failure, Panel, State, Toggle, formatTime, plural, useFetch } from '../ui.js';
import { get, updateQuery } from '../router.js';
import { RollbackButton } from '../appactions.js';
import { Commit } from '../commit.js';
import { Source, diffRows } from '../diff.js';
import { useLive } from '../live.js';
import { sanitize } from '../ops.js';
import { cleanOutput } from '../rollout.js';

/**
 * @import { Deployment } from '../apps.js'
 * @typedef {(Doc.Release | Doc.FailedVersion) & { kept?: Doc.Release, failure?: Doc.FailedVersion }} Version
 */

// A comparison shows this many lines around each change.
const contextLines = 3;

/**
 * useVersions returns the kept and the failed versions, newest first. Only apps have a list of failed ones.
 * @type {(d?: Deployment) => { versions: Version[], isApp: boolean, error?: string }}
 */
export function useVersions(d) {
  /** @type {{ value?: Doc.FailedVersion[], error?: string }} */
  const { value, error } = useLive(async () => d && get('app/failed', { app: d.name }), ['rollouts'], [d?.name], 500);
  const versions = new Map((d?.versions || []).map((v) => [`${v.number} ${v.sum}`, /** @type {Version} */ ({ ...v, kept: v })]));
  for (const v of value || []) {
    const key = `${v.number} ${v.sum}`;
    versions.set(key, { ...v, kept: versions.get(key)?.kept, failure: v });
  }
  return { versions: [...versions.values()].sort((a, b) => b.number - a.number), isApp: !!value, error };
}

/** statusOf returns a label and the word for its style, or nothing. @type {(v: Version) => string[]} */
function statusOf({ kept, failure }) {
  if (kept?.nodes.length) return ['in use', failure ? 'warn' : 'good'];
  if (failure) return failure.cancelled ? ['cancelled', 'back'] : ['failed', 'bad'];
  return kept.former_number ? ['displaced', 'warn'] : [];
}

/** @param {{ d: Deployment, v: Version }} props */
function VersionRow({ d, v }) {
  const [label, style] = statusOf(v);
  const nodes = v.kept?.nodes || [];
  const isExplainedAbove = d.rollout.failure && d.rollout.number === v.number;
  return html`<li><b class="version ${v.failure ? 'withdrawn' : ''}">v${v.number}</b>
    <div class="grow">${formatTime(v.since)}${v.user && ` by ${v.user}`}<br />
      <${Commit} commit=${v.commit} />
      <small><code title=${v.sum}>${v.sum.slice(0, 8)}</code> ${sanitize(v.file)}
        ${nodes.length > 0 && ` on ${nodes.join(', ')}`}
        ${v.kept?.former_number > 0 && `, deployed as v${v.kept.former_number} during a network split`}</small></div>
    ${label && html`<${State} word=${style} as=${label} />`}
    ${v.kept && !nodes.length && html`<${RollbackButton} d=${d} to=${v.kept} />`}
    ${v.failure && !isExplainedAbove && html`<details><summary>${cleanOutput(v.failure.cause.split('\n')[0])}</summary>
      <pre class="tail" tabindex="0">${cleanOutput(v.failure.cause)}</pre></details>`}</li>`;
}

/** @param {{ d: Deployment, versions: Version[], error?: string }} props */
export const Versions = ({ d, versions, error }) => html`<${Panel} title="Versions" error=${error}>
  <ul class="rows versions">${versions.map((v) => html`<${VersionRow} key=${`${v.number} ${v.sum}`} d=${d} v=${v} />`)}
  </ul><//>`;

/** foldUnchanged keeps the changes, their context and the section headers. @type {(rows: string[][]) => string[][]} */
function foldUnchanged(rows) {
  const isShown = rows.map(([, text], i) => text.startsWith('[')
    || rows.slice(Math.max(0, i - contextLines), i + contextLines + 1).some(([, , change]) => change));
  return rows.flatMap((row, i) => {
    if (isShown[i]) return [row];
    return i === 0 || isShown[i - 1] ? [['', '…', 'muted']] : [];
  });
}

/** @param {{ name: string, shown: Version, base?: Version, isFolded: boolean }} props */
function FileText({ name, shown, base, isFolded }) {
  const versions = [base?.number, shown.number].filter(Boolean).join();
  /** @type {{ value?: Doc.FileLine[][], error?: string, reload: Function }} */
  const { value, error, reload } = useFetch(() => get('app/files', { app: name, versions }), []);
  const rows = useMemo(() => value && diffRows(value[0], value.at(-1))
    .map(([mark, text, change]) => [mark, sanitize(text), change]), [value]);
  if (!rows) return error ? html`<${Failure} error=${error} reload=${reload} />` : html`<p class="muted">Loading…</p>`;
  const [added, removed] = ['plus', 'minus'].map((kind) => rows.filter(([, , change]) => change === kind).length);
  const summary = base && (added + removed > 0
    ? `From v${base.number} to v${shown.number}: ${plural(added, 'line')} added, ${removed} removed.`
    : `The file is the same in v${base.number} and v${shown.number}.`);
  return html`<p class="legend" role="status">${summary} Possible secrets are masked.</p>
    <${Source} rows=${isFolded && added + removed > 0 ? foldUnchanged(rows) : rows} />`;
}

/**
 * AppFile shows the file of a version. By default, it compares the version in use with the good one before it.
 * @param {{ d: Deployment, versions: Version[], query: Record<string, string> }} props
 */
export function AppFile({ d, versions, query }) {
  const find = (number) => versions.find((v) => v.number === Number(number));
  const shown = find(query.version) || find(d.current?.number) || versions[0];
  const base = query.base ? find(query.base) : versions.find((v) => v.number < shown.number && !v.failure);
  const option = (/** @type {Version} */ v) => [String(v.number), [`v${v.number}`, ...statusOf(v).slice(0, 1)].join(', ')];
  const choices = html`<${Choice} label="Version" value=${String(shown.number)} options=${versions.map(option)}
      onChange=${(version) => updateQuery({ version, base: '' })} />
    <${Choice} label="Compare with" value=${String(base?.number || 'none')} onChange=${(v) => updateQuery({ base: v })}
      options=${[['none'], ...versions.filter((v) => v !== shown).map(option)]} />
    ${base && html`<${Toggle} on=${query.changes} name="changes"
      onClick=${() => updateQuery({ changes: query.changes ? '' : '1' })}>Changes only<//>`}`;
  return html`<div class="panels appfile"><${Panel} title="supvisors.conf" more=${choices}>
    <${FileText} key=${[shown.number, shown.sum, base?.number, d.rollout.state].join()} name=${d.name} shown=${shown}
      base=${base} isFolded=${!!query.changes} /><//></div>`;
}
