// This module loads what the cluster knows about apps and releases: their replicas, versions and roll-outs.
import { findApp, state, useStore } from './store.js';
import { get } from './router.js';
import { useLive } from './live.js';

/**
 * @typedef {Doc.AppProgram & { group: string, job: boolean, all: boolean, isInApp: boolean, data: string }} Program
 * @typedef {object} Deployment An app or a release.
 * @property {string} name
 * @property {Doc.Rollout} rollout The latest roll-out.
 * @property {Doc.Release[]} versions The newest comes first.
 * @property {Doc.Release} [current] The newest version that a node uses.
 * @property {Doc.ReleaseDifference[]} differences
 * @property {Doc.Process[]} processes
 * @property {boolean} needsAdmin
 */

/** @returns {Promise<Program[]>} */
async function loadPrograms() {
  /** @type {Doc.ReplicatedProgram[]} */
  const programs = await get('ops/replicas');
  /** @type {Doc.App[]} */
  const apps = programs.length ? await get('ops/apps') : [];
  return programs.flatMap(({ group, name, job, all, bare_name: isInApp }) => {
    const app = apps.find((a) => a.name === group);
    const counts = app?.programs.find((p) => p.name === name);
    return counts ? [{ ...counts, group, job, all, isInApp, data: app.data }] : [];
  });
}

// usePrograms returns the programs that have replicas.
export const usePrograms = () => useLive(loadPrograms, ['cluster', 'rollouts', 'notices']);

/** @returns {Promise<[Doc.ReleaseStatus?, Doc.ReleaseSection[]?]>} */
const loadReleases = async () => (state.rollouts.size ? Promise.all([get('ops/releases'), get('releases')]) : []);

// deployedNames returns the names of all apps and releases. The roll-out that removes an app has no version.
export const deployedNames = () => [...state.rollouts.values()].filter((r) => r.number > 0).map((r) => r.name);

// programsOf returns the names and the counts of the programs with replicas in an application.
export const programsOf = (/** @type {string} */ app) => [...state.counts].filter(([name]) => name.split(':')[0] === app);

/**
 * listApps returns all applications by name, including those without a process, whose programs are scaled to 0.
 * @returns {Doc.Application[]}
 */
export function listApps() {
  const empty = new Set([...state.counts.keys()].map((name) => name.split(':')[0]).filter((name) => !findApp(name)));
  return [...state.apps, ...[...empty].map((name) => /** @type {Doc.Application} */ ({ name, processes: [] }))]
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** @returns {{ deployments: Deployment[], error?: string }} */
export function useDeployments() {
  useStore('rollouts', 'connection');
  const { value: [status, sections] = [], error } = useLive(loadReleases, ['rollouts', 'cluster'], [], 500);
  const deployments = deployedNames().map((name) => {
    const isOwn = (/** @type {{ name: string }} */ x) => x.name === name;
    const versions = status?.releases.filter(isOwn) || [];
    const section = sections?.find(isOwn);
    return {
      name,
      rollout: (state.connection !== 'live' && status?.rollouts.find(isOwn)) || state.rollouts.get(name),
      versions,
      current: versions.find((v) => v.nodes.length > 0),
      differences: status?.differences.filter(isOwn) || [],
      processes: section?.processes.flatMap((p) => state.processes.get(p) || []) || findApp(name)?.processes || [],
      needsAdmin: !!section?.needs_admin,
    };
  });
  return { deployments, error };
}

// namespec returns the full name of a process or a program.
export const namespec = (group, name) => (group === name ? name : `${group}:${name}`);
