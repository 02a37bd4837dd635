// Package crash stores reports about processes that exited unexpectedly.
//
// A [Store] keeps the latest reports of each process in one file, one JSON object per line, across daemon
// restarts. Add never waits for the disk. Truncated lines are skipped, and a limited number of reports stay in
// memory while the disk is full. Later releases may add fields to a [Report].
package crash
