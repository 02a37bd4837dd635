// This module finds the level of a log line, and the places in a log at which a process was started again.
import { useMemo } from './vendor/standalone.module.js';
import { formatTime } from './ui.js';
import { stripAnsi } from './ansi.js';
import { day, useActivity } from './activity.js';

const levels = {
  error: 'error', fatal: 'error', panic: 'error', critical: 'error', crit: 'error', erro: 'error', emerg: 'error',
  warning: 'warning', warn: 'warning', info: '', notice: '', debug: 'debug', debg: 'debug', trace: 'debug',
};
const words = Object.keys(levels).join('|');
// A word in lower case counts only in a field or in brackets, so that "no error" is no error.
const levelPattern = new RegExp(`\\b(${words.toUpperCase()})\\b|(?:(?:level|severity)"?[=:] ?"?|\\[)(${words})\\b`);

/** levelOf returns error, warning, debug or "", by the first level near the start of text. @param {string} text */
export function levelOf(text) {
  const match = levelPattern.exec(stripAnsi(text.slice(0, 160)));
  return match ? levels[(match[1] || match[2]).toLowerCase()] : '';
}

const timestamp = /^\D?(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)(?:[.,](\d+))?(Z|[+-]\d\d:?\d\d)?/;

// writtenAt returns the time of a line, or 0. A time without a fraction stands for the end of its second.
function writtenAt(line, utcOffset) {
  const [, date, clock, fraction = '999', zone] = timestamp.exec(line.time || line.text) || [];
  return date ? Date.parse(`${date}T${clock}.${fraction}${zone || 'Z'}`) / 1000 - (zone ? 0 : utcOffset) : 0;
}

/**
 * useStartMarks returns lines with a mark before the first line of each new run. If no line has a timestamp, it uses
 * the times at which they were read, and so marks only starts that happen while the page is open.
 * @param {any[]} lines
 * @param {{ name?: string, node?: string }} filter
 */
export function useStartMarks(lines, filter) {
  const { value } = useActivity(day, { ...filter, starts: 1 });
  const marks = useMemo(() => (value?.events || []).filter((e) => e.state === 'STARTING').map((e) =>
    ({ key: e.key, started: e.time, name: e.process, text: `${e.process} started at ${formatTime(e.time)}` })), [value]);
  if (!marks.length) return lines;
  for (const line of lines) line.written ??= writtenAt(line, value.utc_offset);
  const field = lines.some((line) => line.written) ? 'written' : 'read';
  const seen = new Set(); // A mark needs an earlier line of its process.
  const result = [];
  let next = 0;
  for (const line of lines) {
    for (; marks[next]?.started <= line[field]; next++) if (seen.has(marks[next].name)) result.push(marks[next]);
    if (line[field]) seen.add(line.name || filter.name);
    result.push(line);
  }
  return result;
}
