// This module finds the history entries that belong to a deploy, so that the history can show it as one row.

// An entry that names its roll-out may lie this many seconds outside of it, because the clocks of the nodes differ.
const maxSkew = 30;

// rolloutCommand returns the supervisorctl command for the kind of roll-out that the history entry result reports.
export const rolloutCommand = (/** @type {Doc.Entry} */ result) => (result.subject === 'set' ? 'apply' : 'deploy');

export const beganAt = (/** @type {Doc.Entry} */ result) => Date.parse(result.span.began) / 1000;

/** @type {(e: Doc.Entry, result: Doc.Entry) => number} */
const secondsOutside = (e, result) => Math.max(0, beganAt(result) - e.time, e.time - result.time);

/**
 * isStepOf reports whether e belongs to the deploy that has ended with result. The Master places replicas without
 * naming a roll-out, so whatever happens to an app during its deploy counts, unless another user has asked for it.
 * @type {(e: Doc.Entry, result: Doc.Entry) => boolean}
 */
function isStepOf(e, result) {
  const { id, app, versions } = result.span;
  if (e.span) return e.span.id === id;
  if (versions.includes(e.rollout)) {
    // The entries of a process still name the roll-out that started it after the deploy has ended. They get no
    // allowance for clock skew, so that a crash after the deploy has its own row.
    return secondsOutside(e, result) <= (e.kind === 'process' ? 0 : maxSkew);
  }
  const isUnrelated = e.kind === 'refused' || (e.login && e.login !== result.login);
  return !!app && e.app === app && !isUnrelated && secondsOutside(e, result) === 0;
}

/**
 * separateDeploySteps takes the steps of finished deploys out of a list. It returns the remaining entries, and the
 * steps of each result among them. The steps include the result itself.
 * @param {Doc.Entry[]} list
 */
export function separateDeploySteps(list) {
  const results = [...new Map(list.filter((e) => e.span).map((e) => [e.span.id, e])).values()];
  const steps = new Map(results.map((result) => [result, /** @type {Doc.Entry[]} */ ([])]));
  const rest = [];
  for (const e of list) {
    const [result] = results.filter((r) => isStepOf(e, r)).sort((a, b) => secondsOutside(e, a) - secondsOutside(e, b));
    steps.get(result)?.push(e);
    if (!result || result === e) rest.push(e);
  }
  return { rest, steps };
}
