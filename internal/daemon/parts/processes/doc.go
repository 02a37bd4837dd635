// Package processes is the part of the daemon that creates the process manager and reaps its child processes.
// Start reading at [Part.Open].
package processes
