// Package readiness decides whether the command wait and the method ops.wait succeed. Start with [Check].
//
// Package doctor decides whether a program is healthy, as it does for the command apps. This package asks it about one
// program at a time, and passes it no problems, because the list of problems lags in both directions. It adds three
// conditions for scripts that patch one host after another: the nodes are up, no roll-out or move is in progress, and no
// process has just been restarted after an exit.
package readiness
