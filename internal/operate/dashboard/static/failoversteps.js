// This module finds the history entries that belong to a failover, so that the history can show it as one row.

// The clocks of the nodes may differ by this many seconds.
const maxSkew = 2;
// The Master records a loss after its election, so the first steps may be this many seconds older than that record.
const maxElection = 15;
// A process that starts more than this many seconds after the loss is no longer a part of the failover.
const maxDuration = 600;

/**
 * @typedef {object} Failover
 * @property {Doc.Entry} loss The entry that reports the lost node.
 * @property {Doc.Entry[]} restarts For each process that ran again, the entry that says so.
 * @property {string[]} missing The names of the other processes.
 * @property {number} began The time at which the loss was first noticed.
 * @property {number} ended The time of the last restart, or of the loss if there is none.
 * @property {Doc.Entry[]} steps
 */

/** @type {(e: Doc.Entry, loss: Doc.Entry) => boolean} */
const isLostProcess = (e, loss) => e.node === loss.node && e.level === 'bad' && loss.loss.processes.includes(e.process);

/** @type {(loss: Doc.Entry, oldestFirst: Doc.Entry[]) => Failover} */
function traceFailover(loss, oldestFirst) {
  const starts = oldestFirst.filter((e) => e.kind === 'process' && e.level === 'good' && e.time <= loss.time + maxDuration
    && e.time >= loss.time - (e.node === loss.node ? 0 : maxSkew));
  const startsByProcess = Map.groupBy(starts, (e) => e.process);
  const restarts = loss.loss.processes.flatMap((name) => startsByProcess.get(name)?.[0] || []);
  const missing = loss.loss.processes.filter((name) => !startsByProcess.has(name));
  const firstFailure = oldestFirst.find((e) => e.time >= loss.time - maxElection && isLostProcess(e, loss));
  const began = Math.min(loss.time, firstFailure?.time ?? Infinity);
  const ended = Math.max(loss.time, ...restarts.map((e) => e.time));
  return { loss, restarts, missing, began, ended, steps: [] };
}

/**
 * isStepOf reports whether e belongs to a failover. A failure strategy may restart a whole application, so whatever
 * happens to an affected application during the failover counts, unless a user has asked for it.
 * @type {(e: Doc.Entry, failover: Failover) => boolean}
 */
function isStepOf(e, { loss, missing, began, ended }) {
  if (e.user || e.loss || e.span || e.time < began - maxSkew || e.time > loss.time + maxDuration) return false;
  if (e.kind === 'cluster' || e.event === 'master_changed') return e.time <= ended + maxSkew;
  if (isLostProcess(e, loss) && e.time <= loss.time + maxSkew) return true;
  return missing.includes(e.process)
    || (e.time <= ended && loss.loss.processes.some((name) => name.split(':')[0] === e.app));
}

/**
 * separateFailoverSteps removes the steps of failovers from list. It returns the remaining entries, and a map from each
 * entry about a lost node to its failover. That entry stays in the list, and is also one of the failover's steps.
 * Both arguments are sorted newest first.
 * @param {Doc.Entry[]} list
 * @param {Doc.Entry[]} all Also has the steps of deploys, because a deploy may restart a process of a lost node.
 */
export function separateFailoverSteps(list, all) {
  const oldestFirst = all.toReversed();
  const traced = list.filter((e) => e.loss).map((loss) => traceFailover(loss, oldestFirst));
  const failovers = new Map(traced.map((failover) => [failover.loss, failover]));
  const rest = [];
  for (const e of list) {
    const failover = failovers.get(e) || traced.find((f) => isStepOf(e, f));
    failover?.steps.push(e);
    if (!failover || failover.loss === e) rest.push(e);
  }
  return { rest, failovers };
}
