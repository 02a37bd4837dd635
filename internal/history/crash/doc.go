// Package crash keeps reports of processes that have ended unexpectedly.
//
// Add never waits for the disk. Reports are in one file, a JSON object a line: the last ones of each process, over restarts of the daemon. A line that is
// cut is left out, and what a full disk does not take is held in memory for a while. Members may be added to a report by later releases.
package crash
