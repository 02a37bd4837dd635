// Package problems is the part of the daemon that keeps the list of problems. It runs the checks of package doctor.
// Start reading at [Part.Refresh].
package problems
