// This module compares how many processes run with how many should. A process that is down as it should be is counted
// apart, so that a healthy cluster always reads "n of n".
import { plural } from './ui.js';
import { countCopies, displayState, isAtRest, subjectOf } from './facts.js';

/** @type {Record<string, (n: number) => string>} */
const restTexts = {
  SCHEDULED: (n) => `${plural(n, 'job')} scheduled`,
  BLOCKED: (n) => `${plural(n, 'job')} blocked`,
  PAUSED: (n) => `${plural(n, 'job')} paused`,
  EXITED: (n) => `${n} finished`,
};

/**
 * describeRest returns texts such as "1 job scheduled" and "2 stopped".
 * @param {string[]} words The displayed state of each process that is at rest.
 */
export const describeRest = (words) => [...Map.groupBy(words.toSorted(), (word) => word)]
  .map(([word, { length }]) => restTexts[word]?.(length) || `${length} ${word.toLowerCase()}`);

/**
 * describeRunning returns a text such as "3 of 4 processes running, 1 finished".
 * @param {Doc.Process[]} processes
 * @param {[string, Doc.ProgramCount][]} [programs] These counts replace the processes of their programs, because a
 *   replica without a node has no process.
 */
export function describeRunning(processes, programs = []) {
  const counts = new Map(programs.filter(([, count]) => count.desired + count.stopped > 0));
  let up = 0, all = 0;
  const rest = [];
  for (const { running, desired, stopped } of counts.values()) {
    up += running;
    all += desired;
    rest.push(...Array(stopped).fill('STOPPED'));
  }
  for (const p of processes.filter((x) => !x.replica || !counts.has(subjectOf(x)))) {
    if (isAtRest(p)) {
      rest.push(displayState(p));
    } else {
      up += countCopies(p).up;
      all += countCopies(p).all;
    }
  }
  const running = all > 0 || !rest.length ? [`${up} of ${plural(all, 'process', 'processes')} running`] : [];
  return [...running, ...describeRest(rest)].join(', ');
}
