// Package failover makes the processes that would fail over end with their daemon.
//
// The port of a killed daemon closes, so the other nodes start its processes at once. The part keeps a
// fence.FailoverWatchdog informed of those processes, which cluster.View.LocalFailovers selects. The watchdog runs only
// while there is such a process. Start reading at Part.Run.
package failover
