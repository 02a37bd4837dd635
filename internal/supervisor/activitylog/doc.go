// Package activitylog writes the daemon's own log, which Supervisor calls the activity log. The output of programs has
// its own logs.
//
// A slow destination does not stop the daemon. Logging never blocks on a terminal or a pipe, and waits only briefly for
// a hanging disk. If a destination falls too far behind, the log drops lines and later says how many.
//
// Start reading at [Open] in log.go. handler.go formats the lines, and lines.go queues them for each destination.
package activitylog
