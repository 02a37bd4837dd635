// This module has the buttons that roll back, scale and restart an app. Each says beforehand what will happen.
import { html, Button, formatTime, plural } from './ui.js';
import { findApp, state } from './store.js';
import { get, post } from './router.js';
import { isAdmin, isAnonymous } from './facts.js';
import { showDialog } from './dialog.js';
import { withNotice } from './notices.js';
import { namespec } from './apps.js';

/** @import { Deployment, Program } from './apps.js' */

const success = 80; // This is Supervisor's status SUCCESS.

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

/** @type {(d: Deployment, to?: Doc.Release) => string[]} */
function describeRollback({ rollout, current }, to) {
  if (rollout.state === 'running') {
    const before = rollout.rollback_to ? `version ${rollout.rollback_to}` : 'their previous state';
    return [`The deploy of version ${rollout.number} is cancelled. Nodes that have changed return to ${before}.`];
  }
  const target = `version ${to.number} (deployed ${formatTime(to.since)})`;
  return [
    rollout.state === 'back' && `Version ${rollout.number} is already withdrawn.`,
    current ? `Version ${current.number} is replaced by ${target} on ${current.nodes.join(', ')}.`
      : `The nodes change to ${target}.`,
    'The programs restart. Migrations are not undone, and the rollback stays even if programs fail.',
  ].filter(Boolean);
}

/** @type {(d: Deployment, to?: Doc.Release) => Promise<void>} */
async function rollBack(d, to) {
  const title = `Roll back ${d.name}`;
  const say = describeRollback(d, to || previousVersion(d));
  if (!await showDialog({ title: `${title}?`, say, danger: true, verb: 'Roll back' })) return;
  withNotice(title, async () => {
    // If the deploy has been withdrawn meanwhile, the same call would replace the good version.
    const latest = state.rollouts.get(d.name);
    if (latest.serial !== d.rollout.serial || latest.state !== d.rollout.state) {
      throw new Error('Nothing was done, because a roll-out has begun or ended meanwhile. Check the version in use.');
    }
    return awaitRollout(await post('ops/rollback', [d.name, { number: to?.number || 0 }]));
  });
}

/**
 * RollbackButton returns to the version to, or else to the previous good one.
 * @param {{ d: Deployment, to?: Doc.Release }} props
 */
export function RollbackButton({ d, to }) {
  if (isAnonymous || (d.needsAdmin && !isAdmin)) return null;
  let reason = '';
  if (d.rollout.state === 'running') {
    if (to || d.rollout.withdrawn) reason = 'A roll-out is running';
  } else if (!to && !previousVersion(d)) reason = 'No previous version is kept';
  return html`<${Button} mutates icon="undo" name=${to ? 'use' : 'rollback'} disabledBy=${reason}
    label=${to ? `Use ${to.number}` : 'Roll back'} onClick=${() => rollBack(d, to)} />`;
}

/** @param {Program} p */
async function scale(p) {
  const name = namespec(p.group, p.name);
  const answer = await showDialog({
    title: `Scale ${name}`,
    say: [`It has ${plural(p.replicas.length, 'replica')}. A higher count starts replicas on the nodes with the fewest.
      A lower count stops those with the highest numbers. The others keep running.`],
    fields: [{ name: 'count', label: 'Replicas', hint: '0 to 1000, or "default" for the count in the configuration' }],
    verb: 'Scale',
  });
  if (!answer) return;
  withNotice(`Scale ${name}`, async () => {
    const [scaled] = await post('ops/scale', [{ counts: [`${name}=${answer.count.trim()}`] }]);
    return `${name} went from ${scaled.before} to ${plural(scaled.count, 'replica')}.`;
  });
}

/** @param {Program} p */
async function restart(p) {
  const name = namespec(p.group, p.name);
  const isConfirmed = await showDialog({
    title: `Restart ${name}?`,
    say: ['All replicas stop and start again, so the program can be unavailable meanwhile. Stopped replicas start too.'],
    list: p.replicas.map((r) => `${r.name} ${r.node ? `on ${r.node}` : 'has no node'}`),
    danger: true,
    verb: 'Restart',
  });
  if (!isConfirmed) return;
  withNotice(`Restart ${name}`, async () => {
    const results = await post('ops/restart_replicas', [{ names: [name] }]);
    const failed = results.filter((r) => r.status !== success);
    if (failed.length) throw new Error(failed.map((r) => `${r.name}: ${r.description}`).join('; '));
    return `${plural(results.length, 'replica')} restarted.`;
  });
}

/** @param {{ p: Program }} props */
export const ProgramButtons = ({ p }) => !p.job && !findApp(p.group)?.partial && html`
  ${!p.all && html`<${Button} mutates icon="scale" name="scale" label="Scale" onClick=${() => scale(p)} />`}
  <${Button} mutates icon="redo" name="restart-replicas" label="Restart" onClick=${() => restart(p)}
    disabledBy=${p.replicas.length ? '' : 'It has no replicas'} />`;
