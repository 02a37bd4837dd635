// This module has the buttons that roll back, scale and restart an app. Each says beforehand what will happen.
import { html, Button, formatTime, plural, useFetch } from './ui.js';
import { findApp } from './store.js';
import { get, post } from './router.js';
import { isAdmin, isAnonymous } from './facts.js';
import { showDialog } from './dialog.js';
import { runAction } from './jobs.js';
import { withNotice } from './notices.js';
import { namespec } from './apps.js';

/** @import { Deployment, Program } from './apps.js' */

const forceField = {
  name: 'force',
  label: 'If this version fails again',
  options: [['no', 'Return to the version in use'], ['yes', 'Force it, even if all replicas stop']],
};

const previousVersion = (/** @type {Deployment} */ d) => d.versions.find((v) => v.number === d.rollout.rollback_to);

/** awaitRollout returns the last line of a rollback, or throws if it has failed. @param {Doc.Rollout} begun */
async function awaitRollout(begun) {
  let r = begun, cursor = '';
  while (r.state === 'running') {
    ({ rollout: r, cursor } = await get('ops/rollout_output',
      { release: begun.name, serial: begun.serial, seen: r.lines.length, cursor }));
  }
  if (r.state !== (begun.withdrawn ? 'back' : 'done') || r.failing.length) throw new Error(r.text);
  return r.lines.at(-1);
}

/**
 * reload returns d with its present roll-out and versions. The page receives the two separately, so its own copies can
 * describe different moments.
 * @type {(d: Deployment) => Promise<Deployment>}
 */
async function reload(d) {
  /** @type {Doc.ReleaseStatus} */
  const { rollouts: [rollout], releases: versions } = await get('ops/releases', { names: d.name });
  return { ...d, rollout, versions, current: versions.find((v) => v.nodes.length > 0) };
}

/**
 * PastFailures warns about the processes that were failing when the version next was deployed.
 * @param {{ d: Deployment, next: Doc.Release }} props
 */
function PastFailures({ d, next }) {
  const until = new Date(next.since * 1000).toISOString();
  /** @type {{ value?: { moments: Doc.Entry[] }, error?: string }} */
  const { value, error } = useFetch(() => get('moments', { app: findApp(d.name)?.name, until, limit: 500 }), []);
  if (!value) return error ? `The history cannot be checked for failures: ${error}` : 'Checking the history…';
  const results = value.moments.filter((e) => ['RUNNING', 'EXITED', 'BACKOFF', 'FATAL'].includes(e.state));
  const failing = d.processes.filter((p) => {
    const last = results.findLast((e) => e.process === p.name);
    return last?.level === 'bad' || last?.state === 'BACKOFF';
  });
  if (!failing.length) return null;
  const subject = failing.length > 1 ? `and ${plural(failing.length - 1, 'other process', 'other processes')} were` : 'was';
  return html`<b class="bad" role="alert">
    ${failing[0].name} ${subject} failing before version ${next.number} was deployed, and may fail again.</b>`;
}

/** @type {(d: Deployment, to?: Doc.Release) => unknown[]} */
function describeRollback(d, to) {
  const { rollout, current } = d;
  const next = d.versions.findLast((v) => v.number > to?.number);
  const warning = next && html`<${PastFailures} d=${d} next=${next} />`;
  if (rollout.state === 'running') {
    const before = rollout.rollback_to ? `version ${rollout.rollback_to}` : 'their previous state';
    return [`The deploy of version ${rollout.number} is cancelled. Nodes that have changed return to ${before}.`, warning];
  }
  const target = `version ${to.number} (deployed ${formatTime(to.since)})`;
  return [
    rollout.state === 'back' && `Version ${rollout.number} is already rolled back.`,
    rollout.state === 'done' && `The roll-out of version ${rollout.number} has ended.`,
    current ? `Version ${current.number} is replaced by ${target} on all its nodes.` : `The nodes change to ${target}.`,
    'The programs restart. If they fail, the nodes return to the version in use. Migrations are not undone.',
    warning,
  ];
}

/** rollbackBlocker says why a rollback is impossible, or returns "". @type {(d: Deployment, to?: Doc.Release) => string} */
function rollbackBlocker(d, to) {
  if (d.rollout.state === 'running') return to || d.rollout.withdrawn ? 'A roll-out is running' : '';
  return to || previousVersion(d) ? '' : 'No previous version is kept';
}

/** @type {(shown: Deployment, to?: Doc.Release) => Promise<void>} */
async function rollBack(shown, to) {
  const title = `Roll back ${shown.name}`;
  let d = shown;
  try {
    d = await reload(shown);
    const blocker = rollbackBlocker(d, to);
    if (blocker) throw new Error(blocker);
  } catch (e) {
    withNotice(title, () => Promise.reject(e));
    return;
  }
  const say = describeRollback(d, to || previousVersion(d)).filter(Boolean);
  const hasFailedBefore = d.rollout.withdrawn && d.rollout.number === (to || previousVersion(d))?.number;
  const fields = hasFailedBefore ? [forceField] : undefined;
  const answer = await showDialog({ title: `${title}?`, say, fields, danger: true, verb: 'Roll back' });
  if (!answer) return;
  withNotice(title, async () => {
    // If the deploy has been withdrawn meanwhile, the same call would replace the good version.
    const { rollout: latest } = await reload(d);
    if (latest.serial !== d.rollout.serial || latest.state !== d.rollout.state) {
      throw new Error('Nothing was done, because a roll-out has begun or ended meanwhile. Check the version in use.');
    }
    // After a failed deploy, the daemon goes further back only to a version that is named.
    const target = to || (latest.withdrawn ? previousVersion(d) : undefined);
    return awaitRollout(await post('ops/rollback', [d.name, { number: target?.number || 0, force: answer.force === 'yes' }]));
  });
}

/**
 * RollbackButton returns to the version to, or else to the previous good one.
 * @param {{ d: Deployment, to?: Doc.Release }} props
 */
export function RollbackButton({ d, to }) {
  if (isAnonymous || (d.needsAdmin && !isAdmin)) return null;
  return html`<${Button} mutates icon="undo" name=${to ? 'use' : 'rollback'} disabledBy=${rollbackBlocker(d, to)}
    label=${to ? `Use ${to.number}` : 'Roll back'} onClick=${() => rollBack(d, to)} />`;
}

/** @param {Program} p */
async function scale(p) {
  const name = namespec(p.group, p.name);
  const answer = await showDialog({
    title: `Scale ${name}`,
    say: [`It has ${plural(p.replicas.length, 'replica')}. A higher count starts replicas on the nodes with the fewest.
      A lower count stops those with the highest numbers. The others keep running.`],
    fields: [{
      name: 'count',
      label: 'Replicas',
      hint: '0 to 1000, or "default" for the count in the configuration',
      pattern: ' *([0-9]{1,3}|1000|default) *',
    }],
    verb: 'Scale',
  });
  if (answer) setCount(name, answer.count.trim());
}

/** @param {string} name @param {string | number} count */
function setCount(name, count) {
  withNotice(`Scale ${name}`, async () => {
    const [scaled] = await post('ops/scale', [{ counts: [`${name}=${count}`] }]);
    return `${name} went from ${scaled.before} to ${plural(scaled.count, 'replica')}.`;
  });
}

/** ScaleBackButton returns a program to its count before the last scale. @param {{ name: string, count: string }} props */
export function ScaleBackButton({ name, count }) {
  const scaleBack = async () => {
    const say = [`The count of its replicas returns to ${count}.`];
    if (await showDialog({ title: `Scale ${name} back?`, say, verb: 'Scale back' })) setCount(name, count);
  };
  return html`<${Button} mutates icon="undo" name="scale-back" label="Scale back" onClick=${scaleBack} />`;
}

/** @param {{ p: Program }} props */
export const ProgramButtons = ({ p }) => !p.job && !findApp(p.group)?.partial && html`
  ${!p.all && html`<${Button} mutates icon="scale" name="scale" label="Scale" onClick=${() => scale(p)} />`}
  <${Button} mutates icon="redo" name="restart-replicas" label="Restart"
    onClick=${() => runAction({ action: 'restart', target: namespec(p.group, p.name) })}
    disabledBy=${p.replicas.length ? '' : 'It has no replicas'} />`;
